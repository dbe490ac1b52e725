# Runs for every change: lints, tests, the tests with real Nomad, and the cells of ci/matrix.hcl for changes.
name: change
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: change-${{ github.ref }}
  cancel-in-progress: true
jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      - uses: ./.github/actions/rust
        with:
          cache: check
      - env:
          REHEARSE_REQUIRE: all
        run: ci/check.sh
      - run: ci/checks/deny.sh
      - run: ci/checks/resolve.sh
  test:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04]
        job: [quick, simulated, s390x, nomad, variants]
        include:
          - { runner: ubuntu-24.04-arm, job: quick }
          # The tests of Terraform run only on amd64.
          - { runner: ubuntu-24.04-arm, job: simulated, except: ",-terraform" }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      - uses: ./.github/actions/rust
        with:
          cache: ${{ matrix.job == 's390x' && 's390x' || 'tests' }}
      - if: ${{ matrix.job == 's390x' }}
        uses: docker/setup-qemu-action@96fe6ef7f33517b61c61be40b68a1882f3264fb8 # v4.2.0
        with:
          image: tonistiigi/binfmt:qemu-v10.2.3-68
          platforms: s390x
      - env:
          JOB: ${{ matrix.job }}
          REHEARSE_REQUIRE: netem${{ matrix.except }}
        run: sudo --preserve-env env PATH="$PATH" ci/test.sh "$JOB"
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: tests-${{ matrix.runner }}-${{ matrix.job }}
          path: target/nextest
  cells:
    uses: ./.github/workflows/cells.yml
    with:
      when: change
