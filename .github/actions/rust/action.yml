name: rust
description: Installs the Rust of our CI, and keeps compiled dependencies between runs
inputs:
  cache:
    description: Jobs with the same name here compile the same things
    required: true
runs:
  using: composite
  steps:
    # Warnings are errors, and each new clippy has new ones.
    - shell: bash
      run: |
        rustup toolchain install 1.100.1 --profile minimal --component clippy,rustfmt
        rustup default 1.100.1
    - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: |
          ~/.cargo/registry
          target/*/build
          target/static
        key: rust-${{ inputs.cache }}-${{ runner.arch }}-${{ hashFiles('Cargo.*', '.github/actions/rust/action.yml') }}
