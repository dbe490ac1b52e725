//! `rehearse man`.

use std::path::PathBuf;
use std::process::ExitCode;

use nomad_harness::failure::Failure;

use crate::command_line::help;
use crate::print::output;

/// Write manual pages to a directory: `rehearse.1`, and one for each command.
#[derive(clap::Args)]
pub struct ManArgs {
    /// The directory; it is created if missing.
    dir: PathBuf,
}

/// Runs the command.
pub fn run(args: &ManArgs) -> Result<ExitCode, Failure> {
    let shown = args.dir.display();
    let made = std::fs::create_dir_all(&args.dir);
    let written = made.and_then(|()| clap_mangen::generate_to(help::complete_command(), &args.dir));
    written.map_err(|error| Failure::input(format!("cannot write to `{shown}`: {error}")))?;
    output::text(&format!(
        "wrote rehearse.1 and a page for each command to `{shown}`"
    ));
    Ok(ExitCode::SUCCESS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn there_is_a_page_for_every_command() {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path().join("man/man1");
        let code = run(&ManArgs {
            dir: folder.clone(),
        });
        assert_eq!(code.unwrap(), ExitCode::SUCCESS);
        let cli = help::command();
        for command in cli.get_subcommands().filter(|sub| !sub.is_hide_set()) {
            let page = folder.join(format!("rehearse-{}.1", command.get_name()));
            let text = std::fs::read_to_string(&page).unwrap();
            assert!(text.contains(".SH NAME"), "{text}");
        }
        // `run --help` leaves out this option.
        let run = std::fs::read_to_string(folder.join("rehearse-run.1")).unwrap();
        assert!(run.contains("Number of workers"), "{run}");
    }
}
