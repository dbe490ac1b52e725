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
jobs:
  matrix:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    outputs:
      cells: ${{ steps.cells.outputs.cells }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: |
            ~/.cargo/registry
            target
          key: matrix-${{ runner.arch }}-${{ hashFiles('Cargo.lock') }}
      - id: cells
        env:
          WHEN: ${{ inputs.when }}
        run: |
          cells=$(ci/matrix.sh "$WHEN")
          echo "cells=$cells" >>"$GITHUB_OUTPUT"
  cell:
    needs: matrix
    name: ${{ matrix.name }}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix: ${{ fromJSON(needs.matrix.outputs.cells) }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: |
            ~/.cargo/registry
            target
          key: cell-${{ runner.arch }}-${{ matrix.arch }}-${{ hashFiles('Cargo.lock') }}
      - if: matrix.emulated
        uses: docker/setup-qemu-action@96fe6ef7f33517b61c61be40b68a1882f3264fb8 # v4.2.0
        with:
          # A fixed tag, because `latest` was broken before. With older versions, Go programs cannot list network
          # interfaces.
          image: tonistiigi/binfmt:qemu-v10.2.3-68
          platforms: ${{ matrix.arch }}
      - env:
          ARCH: ${{ matrix.arch }}
          ENGINE: ${{ matrix.engine }}
          VERSION: ${{ matrix.version || '-' }}
          SCENARIOS: ${{ join(matrix.scenarios, ' ') }}
        run: read -ra names <<<"$SCENARIOS" && ci/cell.sh "$ARCH" "$ENGINE" "$VERSION" "${names[@]}"
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: cell-${{ matrix.name }}
          path: target/rehearsals
          if-no-files-found: ignore
  comparison:
    needs: cell
    if: ${{ !cancelled() }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          path: cells
          pattern: cell-*
      - run: ci/compare-cells.sh cells
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: comparison
          path: cells/comparison.*
