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
      - env:
          REHEARSE_REQUIRE: all
        run: ci/check.sh
      - run: ci/deny.sh
  oldest:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: ci/oldest.sh
  test:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
        part: [1/2, 2/2]
        include:
          # Terraform's tests run only on amd64.
          - { runner: ubuntu-24.04-arm, except: ",-terraform,-providers" }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      - run: ci/moto.sh
      - if: ${{ !matrix.except }}
        run: ci/terraform.sh
      - env:
          PART: ${{ matrix.part }}
          # A test that cannot run fails, with these exceptions: the job does not run as root, the kernel may have no
          # netem, and agents on s390x run in the cells.
          REHEARSE_REQUIRE: all,-namespaces,-netem,-emulation,-machines${{ matrix.except }}
        run: ci/test.sh "$PART"
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: tests-${{ matrix.runner }}-${{ strategy.job-index }}
          path: target/nextest
  nomad:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      - env:
          REHEARSE_REQUIRE: all,-consul,-vault,-machines # ci/consul.sh needs Debian, and ci/machines.sh root
        run: REHEARSE_NOMAD_BINARY=$(ci/nomad.sh) ci/test.sh nomad
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: tests-nomad
          path: target/nextest
  cells:
    uses: ./.github/workflows/cells.yml
    with:
      when: change
