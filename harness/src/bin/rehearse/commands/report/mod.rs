//! `rehearse report`.

mod serve;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Subcommand;
use nomad_harness::failure::Failure;
use rehearse_scenario::files::PAGE;

use crate::print::{browser, output};

/// The page about several runs.
const INDEX: &str = "index.html";

/// Show the reports of runs.
#[derive(clap::Args)]
pub struct ReportArgs {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Open a report in the browser, or print its path if there is no browser.
    Open {
        /// The directory of a run, or of all runs.
        #[arg(value_name = "DIR", default_value = nomad_harness::runs::DEFAULT_REPORT_FOLDER)]
        dir: PathBuf,
    },
    /// Serve the reports to browsers on this machine, until you press Ctrl-C.
    Serve {
        /// The directory of a run, or of all runs.
        #[arg(value_name = "DIR", default_value = nomad_harness::runs::DEFAULT_REPORT_FOLDER)]
        dir: PathBuf,
        /// Port; 0 chooses a free one.
        #[arg(long, default_value_t = 0)]
        port: u16,
    },
}

pub async fn run(args: ReportArgs) -> Result<ExitCode, Failure> {
    match args.command {
        Command::Open { dir } => open(&page_of(&dir)?).await,
        Command::Serve { dir, port } => {
            let page = page_of(&dir)?;
            serve::serve(&dir, &page, port).await?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns the page in a folder: about one run, or about all.
fn page_of(dir: &Path) -> Result<PathBuf, Failure> {
    let pages = [PAGE, INDEX].map(|name| dir.join(name));
    pages
        .into_iter()
        .find(|page| page.is_file())
        .ok_or_else(|| {
            let problem = format!(
                "no report in `{}` (expected `{PAGE}` or `{INDEX}`)",
                dir.display()
            );
            Failure::input(problem).hint("rehearse run")
        })
}

/// Opens a page in the browser. Also prints its path, in case there is no browser.
async fn open(page: &Path) {
    let page = page.canonicalize().unwrap_or_else(|_| page.to_owned());
    output::line(&page.display().to_string());
    if !browser::show(&page).await {
        output::message("no browser found: open this file in one");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_without_a_page_is_an_error() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        assert!(page_of(folder.path()).is_err());
        std::fs::write(folder.path().join(INDEX), "").expect("it can be written");
        assert!(page_of(folder.path()).is_ok_and(|page| page.ends_with(INDEX)));
    }
}
