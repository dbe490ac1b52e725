# docs/in-ci.md has a workflow that uses this action.
name: rehearse
description: Installs rehearse, and tests your jobs, or lists, runs or merges the cells of your matrix.hcl
inputs:
  command:
    description: >-
      `test` your jobs; `list` the cells, `run` one of them, or `merge` their reports; or only `install` rehearse
    default: list
  jobs:
    description: For `test`, the file or the folder with your jobs. In a pull request, only what it changes is tested
    default: jobs
  fail-on:
    description: For `test`, `untested` also fails if a changed job was not tested
    default: ""
  cell:
    description: For `run`, one of the cells of `list`, as JSON
    default: "{}"
  when:
    description: For `list` and `merge`, only the cells for a `change`, or the `nightly` ones
    default: ""
  archive:
    description: >-
      The path or URL of a release archive, with its `.sha256` beside it. By default, the tag of a release gets its own
      archive, and any other commit is compiled
    default: ""
outputs:
  cells:
    description: The result of `list`, for `strategy.matrix`
    value: ${{ steps.rehearse.outputs.cells }}
runs:
  using: composite
  steps:
    - id: version
      shell: bash
      env:
        ARCHIVE: ${{ inputs.archive }}
      run: |
        key=$("$GITHUB_ACTION_PATH/install.sh" --key "$ARCHIVE")
        echo "key=$key" >>"$GITHUB_OUTPUT"
    # `actions/cache` would save only if the whole job succeeds.
    - id: program
      uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ~/.cache/rehearse/program
        key: rehearse-${{ steps.version.outputs.key }}
    - shell: bash
      env:
        ARCHIVE: ${{ inputs.archive }}
        REF: ${{ github.action_ref }}
      run: |
        "$GITHUB_ACTION_PATH/install.sh" ~/.cache/rehearse/program "$ARCHIVE" "$REF"
        echo ~/.cache/rehearse/program >>"$GITHUB_PATH"
    - if: ${{ steps.program.outputs['cache-hit'] != 'true' }}
      uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ~/.cache/rehearse/program
        key: rehearse-${{ steps.version.outputs.key }}
    - if: ${{ fromJSON(inputs.cell).emulated }}
      uses: docker/setup-qemu-action@96fe6ef7f33517b61c61be40b68a1882f3264fb8 # v4.2.0
      with:
        # With older versions, Go programs cannot list network interfaces.
        image: tonistiigi/binfmt:qemu-v10.2.3-68
        platforms: ${{ fromJSON(inputs.cell).arch }}
    - if: ${{ fromJSON(inputs.cell).emulated }}
      id: agent
      uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ~/.cache/rehearse/program/rehearse-agent-${{ fromJSON(inputs.cell).arch }}
        key: rehearse-agent-${{ fromJSON(inputs.cell).arch }}-${{ steps.version.outputs.key }}
    - if: ${{ fromJSON(inputs.cell).emulated }}
      shell: bash
      env:
        ARCH: ${{ fromJSON(inputs.cell).arch }}
      # An archive has the agent already. If it cannot be built, `rehearse` says whether the cell needs it.
      run: |
        agent=~/.cache/rehearse/program/rehearse-agent-$ARCH
        if [ ! -x "$agent" ] && "$GITHUB_ACTION_PATH/build-static.sh" "$ARCH"; then
          cp "$GITHUB_ACTION_PATH/../target/static/$ARCH/rehearse-agent" "$agent"
        fi
    - if: ${{ fromJSON(inputs.cell).emulated && steps.agent.outputs['cache-hit'] != 'true' }}
      uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ~/.cache/rehearse/program/rehearse-agent-${{ fromJSON(inputs.cell).arch }}
        key: rehearse-agent-${{ fromJSON(inputs.cell).arch }}-${{ steps.version.outputs.key }}
    - if: ${{ inputs.command == 'merge' }}
      uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
      with:
        path: target/rehearsals
        pattern: rehearse-run-*
        merge-multiple: true
    - id: releases
      uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ~/.cache/rehearse/releases
        key: rehearse-releases-${{ fromJSON(inputs.cell).name || inputs.command }}-${{ steps.version.outputs.key }}
    - id: rehearse
      shell: bash
      env:
        COMMAND: ${{ inputs.command }}
        CELL: ${{ fromJSON(inputs.cell).name }}
        FAIL_ON: ${{ inputs['fail-on'] }}
        JOBS: ${{ inputs.jobs }}
        WHEN: ${{ inputs.when }}
      run: |
        case $COMMAND in
          install) ;;
          test)
            rehearse job test ${GITHUB_BASE_REF:+"--since=origin/$GITHUB_BASE_REF"} ${FAIL_ON:+"--fail-on=$FAIL_ON"} \
              --report target/rehearsals -- "$JOBS"
            ;;
          list)
            cells=$(rehearse matrix --github ${WHEN:+"--when=$WHEN"})
            echo "cells=$cells" >>"$GITHUB_OUTPUT"
            ;;
          *) rehearse matrix "$COMMAND" ${CELL:+"$CELL"} ${WHEN:+"--when=$WHEN"} --report target/rehearsals ;;
        esac
    - if: ${{ !cancelled() && (inputs.command == 'test' || inputs.command == 'run') && steps.releases.outputs['cache-hit'] != 'true' }}
      uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ~/.cache/rehearse/releases
        key: rehearse-releases-${{ fromJSON(inputs.cell).name || inputs.command }}-${{ steps.version.outputs.key }}
    - if: ${{ !cancelled() && (inputs.command == 'test' || inputs.command == 'run' || inputs.command == 'merge') }}
      uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
      with:
        name: rehearse-${{ inputs.command }}-${{ fromJSON(inputs.cell).name || 'all' }}
        path: target/rehearsals
        overwrite: true
