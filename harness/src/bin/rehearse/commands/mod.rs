//! One module for each command. No command uses the code of another.

mod compare;
mod completions;
mod config;
mod conformance;
mod doctor;
mod down;
mod env;
mod exec;
mod heal;
pub mod inject;
mod inventory;
mod job;
mod lever;
mod lint;
mod logs;
mod ls;
mod man;
mod matrix;
mod pki;
mod plan;
mod proxy;
mod report;
mod run;
mod scenario;
mod soak;
mod start;
mod status;
mod stop;
mod sweep;
mod top;
mod tour;
mod ui;
mod up;

use std::process::ExitCode;

use clap::Subcommand;
use nomad_harness::failure::Failure;

use crate::context::Context;

#[derive(Subcommand)]
pub enum Command {
    Tour(tour::Args),
    Up(up::Args),
    Run(Box<run::Args>),
    Soak(soak::Args),
    Inventory(inventory::Args),
    Compare(compare::Args),
    Report(report::Args),
    Scenario(scenario::Args),
    Job(job::Args),
    Conformance(conformance::Args),
    Status(status::Args),
    Top(top::Args),
    Ui(ui::Args),
    Env(env::Args),
    Proxy(proxy::Args),
    Logs(logs::Args),
    Exec(exec::Args),
    Stop(stop::Args),
    Start(start::Args),
    Down(down::Args),
    Ls(ls::Args),
    Sweep(sweep::Args),
    Doctor(doctor::Args),
    Plan(plan::Args),
    Lint(lint::Args),
    Lever(lever::Args),
    Inject(inject::Args),
    Heal(heal::Args),

    Matrix(matrix::Args),
    Config(config::Args),
    Pki(pki::Args),
    Completions(completions::Args),
    Man(man::Args),
}

pub async fn dispatch(command: Command, context: &Context) -> Result<ExitCode, Failure> {
    match command {
        Command::Tour(args) => tour::run(args, context).await,
        Command::Up(args) => up::run(args, context).await,
        Command::Run(args) => run::run(*args, context).await,
        Command::Soak(args) => soak::run(args, context).await,
        Command::Inventory(args) => inventory::run(args, context).await,
        Command::Compare(args) => compare::run(&args, context).await,
        Command::Report(args) => report::run(args).await,
        Command::Scenario(args) => scenario::run(args, context),
        Command::Job(args) => job::run(args, context).await,
        Command::Conformance(args) => conformance::run(args, context).await,
        Command::Status(args) => status::run(args, context).await,
        Command::Top(args) => top::run(args, context).await,
        Command::Proxy(args) => proxy::run(args, context).await,
        Command::Ui(args) => ui::run(args, context).await,
        Command::Env(args) => env::run(args, context).await,
        Command::Logs(args) => logs::run(args, context).await,
        Command::Exec(args) => exec::run(args, context).await,
        Command::Stop(args) => stop::run(args, context).await,
        Command::Start(args) => start::run(args, context).await,
        Command::Down(args) => down::run(args, context).await,
        Command::Ls(args) => ls::run(args, context).await,
        Command::Sweep(args) => sweep::run(args, context).await,
        Command::Doctor(args) => doctor::run(args, context).await,
        Command::Plan(args) => plan::run(&args, context).await,
        Command::Lint(args) => lint::run(&args, context),
        Command::Lever(args) => lever::run(args, context).await,
        Command::Inject(args) => inject::run(args, context).await,
        Command::Heal(args) => heal::run(args, context).await,
        Command::Matrix(args) => matrix::run(&args, context).await,
        Command::Config(args) => config::run(&args, context),
        Command::Pki(args) => pki::run(&args, context),
        Command::Completions(args) => completions::run(&args, context),
        Command::Man(args) => man::run(&args),
    }
}
