//! The agent program as a separate binary, for architectures that the harness is not built for.

fn main() -> std::process::ExitCode {
    agent::main(&rehearse_tools::tools::arguments())
}
