# Runs every night: each part of ci/nightly.sh, and the cells of ci/matrix.hcl for the night. The cells include
# several minor versions of Nomad on amd64 and arm64, and the simulator on emulated s390x.
name: nightly
on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        part:
          - tests
          - ignored-tests
          - nomad-tests
          - recordings
          - variants
          - s390x
          - scenarios-1.7.7
          - scenarios-1.9.7
          - scenarios-1.11.3
          - conformance-1.7.7
          - conformance-1.9.7
          - conformance-1.11.3
          - upgrade-1.7.7-1.9.7
          - upgrade-1.9.7-1.11.3
          - vault-2.0.1
          - capacity
          - packages
          - recipes
          - versions
          - live
          - library
          - features
          - testcontainers
          - bollard
          - shop
          - terraform
          - macos
          - vm
          - vm-live
          - units
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      - uses: ./.github/actions/rust
        with:
          cache: nightly-${{ contains(matrix.part, '.') && 'command' || matrix.part }} # parts with a version build only that
      - if: ${{ matrix.part == 's390x' }}
        uses: docker/setup-qemu-action@96fe6ef7f33517b61c61be40b68a1882f3264fb8 # v4.2.0
        with:
          image: tonistiigi/binfmt:qemu-v10.2.3-68
          platforms: s390x
      - env:
          PART: ${{ matrix.part }}
          REHEARSE_REQUIRE: netem
        run: sudo --preserve-env env PATH="$PATH" ci/nightly.sh "$PART"
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: nightly-${{ matrix.part }}
          path: target/rehearsals
  cells:
    uses: ./.github/workflows/cells.yml
    with:
      when: nightly
