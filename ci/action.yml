# docs/pull-requests.md and docs/in-ci.md have workflows that use this action.
name: rehearse
description: Installs rehearse, and tests your jobs, or lists, runs or merges the cells of your matrix.hcl
inputs:
  command:
    description: >-
      `test` your jobs; `list` the cells, `run` one of them, or `merge` their reports; or only `install` rehearse,
      and after your own steps `save` the releases that they downloaded
    default: list
  jobs:
    description: >-
      For `test`, the file or the folder with your jobs. In a pull request or a merge queue, only what
      changes is tested
    default: jobs
  var:
    description: For `test`, values of the jobs' variables, one NAME=VALUE per line
    default: ""
  old-var:
    description: >-
      For `test` in a pull request or a merge queue, values for the old versions only, such as the image that runs
      today. One NAME=VALUE per line
    default: ""
  allow-commands:
    description: For `test`. With `true`, the command of `render` in `rehearse.hcl` may run
    default: "false"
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
    - if: ${{ inputs.command != 'save' }}
      id: version
      shell: bash
      env:
        ARCHIVE: ${{ inputs.archive }}
      run: |
        key=$("$GITHUB_ACTION_PATH/install.sh" --key "$ARCHIVE")
        echo "key=$key" >>"$GITHUB_OUTPUT"
    # `actions/cache` would save only if the whole job succeeds.
    - if: ${{ inputs.command != 'save' }}
      id: program
      uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ~/.cache/rehearse/program
        key: rehearse-${{ steps.version.outputs.key }}
    - if: ${{ inputs.command != 'save' }}
      shell: bash
      env:
        ARCHIVE: ${{ inputs.archive }}
        REF: ${{ github.action_ref }}
      run: |
        "$GITHUB_ACTION_PATH/install.sh" ~/.cache/rehearse/program "$ARCHIVE" "$REF"
        echo ~/.cache/rehearse/program >>"$GITHUB_PATH"
    - if: ${{ inputs.command != 'save' && steps.program.outputs['cache-hit'] != 'true' }}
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
    # GitHub never changes an entry, so the key ends with a hash of the releases in it. They are not known yet, so this
    # takes the newest entry. Another `rehearse` starts with none, which drops the versions that are no longer used.
    - if: ${{ inputs.command != 'save' }}
      id: releases
      uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ~/.cache/rehearse/releases
        key: rehearse-releases-${{ fromJSON(inputs.cell).name || inputs.command }}-${{ steps.version.outputs.key }}-
        restore-keys: rehearse-releases-${{ fromJSON(inputs.cell).name || inputs.command }}-${{ steps.version.outputs.key }}-
    # `save` is another use of this action, which cannot see the outputs of this one.
    - if: ${{ inputs.command != 'save' }}
      shell: bash
      env:
        PREFIX: rehearse-releases-${{ fromJSON(inputs.cell).name || inputs.command }}-${{ steps.version.outputs.key }}-
        RESTORED: ${{ steps.releases.outputs['cache-matched-key'] }}
      run: printf '%s\n' "$PREFIX" "$RESTORED" >"$RUNNER_TEMP/rehearse-releases"
    - id: rehearse
      shell: bash
      env:
        ALLOW_COMMANDS: ${{ inputs['allow-commands'] == 'true' && 'yes' || '' }}
        COMMAND: ${{ inputs.command }}
        CELL: ${{ fromJSON(inputs.cell).name }}
        JOBS: ${{ inputs.jobs }}
        OLD_VARS: ${{ inputs['old-var'] }}
        QUEUE_BASE: ${{ github.event.merge_group.base_sha }}
        VARS: ${{ inputs.var }}
        WHEN: ${{ inputs.when }}
      run: |
        values=()
        add_values() {
          while IFS= read -r line; do
            line=${line%$'\r'}
            [ -z "$line" ] || values+=("$1=$line")
          done <<<"$2"
        }
        case $COMMAND in
          install | save) ;;
          test)
            since=${QUEUE_BASE:-${GITHUB_BASE_REF:+origin/$GITHUB_BASE_REF}}
            add_values --var "$VARS"
            [ -z "$since" ] || add_values --old-var "$OLD_VARS"
            rehearse job test ${since:+"--since=$since"} ${values[@]+"${values[@]}"} \
              ${ALLOW_COMMANDS:+--allow-commands} --report target/rehearsals -- "$JOBS"
            ;;
          list)
            cells=$(rehearse matrix --github ${WHEN:+"--when=$WHEN"})
            echo "cells=$cells" >>"$GITHUB_OUTPUT"
            ;;
          *) rehearse matrix "$COMMAND" ${CELL:+"$CELL"} ${WHEN:+"--when=$WHEN"} --report target/rehearsals ;;
        esac
    # An entry belongs to its branch, so no later run could read one from the temporary branch of a merge queue.
    - if: ${{ !cancelled() && (inputs.command == 'test' || inputs.command == 'run' || inputs.command == 'save') && github.event_name != 'merge_group' }}
      id: downloads
      shell: bash
      run: |
        if [ ! -f "$RUNNER_TEMP/rehearse-releases" ]; then
          echo "::warning::No releases are saved, because this job has not installed rehearse."
          exit 0
        fi
        { read -r prefix; read -r restored; } <"$RUNNER_TEMP/rehearse-releases"
        hash=$("$GITHUB_ACTION_PATH/releases-key.sh" ~/.cache/rehearse/releases)
        if [ -n "$hash" ] && [ "$prefix$hash" != "$restored" ]; then
          echo "key=$prefix$hash" >>"$GITHUB_OUTPUT"
        fi
    - if: ${{ !cancelled() && steps.downloads.outputs.key }}
      uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ~/.cache/rehearse/releases
        key: ${{ steps.downloads.outputs.key }}
    - if: ${{ !cancelled() && (inputs.command == 'test' || inputs.command == 'run' || inputs.command == 'merge') }}
      uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
      with:
        name: rehearse-${{ inputs.command }}-${{ fromJSON(inputs.cell).name || 'all' }}
        path: target/rehearsals
        overwrite: true
