# Runs the cells of ci/matrix.hcl for a change or for the night (the input `when`), each as a separate job. Then
# compares their results.
name: cells
on:
  workflow_call:
    inputs:
      when:
        required: true
        type: string
permissions:
  contents: read
env:
  REHEARSE_FILE: ci/matrix.hcl
jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    outputs:
      cells: ${{ steps.list.outputs.cells }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - id: list
        uses: ./ci
        with:
          when: ${{ inputs.when }}
  cell:
    needs: list
    name: ${{ matrix.name }}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix: ${{ fromJSON(needs.list.outputs.cells) }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./ci
        with:
          command: run
          cell: ${{ toJSON(matrix) }}
  merge:
    needs: cell
    if: ${{ !cancelled() }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./ci
        with:
          command: merge
          when: ${{ inputs.when }}
