//! Internal to `nomad-harness`: any release may change this crate.
//!
//! The conformance suite: checks whether a cluster behaves like Nomad.
//!
//! A *law* is a statement that holds on every Nomad cluster, such as `a_stopped_job_is_dead`. A case is an async
//! function with the name of its law. It is listed in `CASES` of its file, and each file is about one part of Nomad.
//! A case should create its own jobs, tokens and namespaces. They are removed when it ends, whether it succeeds or
//! not. Cases that change something for the whole cluster, such as the scheduler's configuration, run [alone].
//!
//! If real Nomad breaks a law for its version, the case is wrong. If a simulated agent answers HTTP 501, the law
//! counts as not simulated. If an agent ends, the remaining laws are [not checked](ConformanceAborted).
//!
//! Not covered: federation, CSI, Consul, Vault, and the features of Nomad Enterprise.
//!
//! [alone]: ConformanceCase::alone

mod answer;
mod case;
mod fixture;
mod run;
mod sample_jobs;
mod score;
mod watch;

mod acl;
mod agent;
mod allocations;
mod blocking;
mod child_jobs;
mod consistency;
mod deployments;
mod drains;
mod encoding;
mod evaluations;
mod events;
mod failures;
mod files;
mod jobs;
mod keyrings;
mod namespaces;
mod nodes;
mod operator;
mod parsing;
mod placement;
mod plans;
mod roles;
mod scaling;
mod scheduler;
mod search;
mod services;
mod status;
mod system;
mod tls;
mod variables;
mod versions;

pub use case::{ConformanceCase, ConformanceFailure, ConformanceResult};
pub use run::{ConformanceAborted, ConformanceOptions, check};
pub use score::{CaseOutcome, CaseVerdict, ConformanceScore, Counts};

/// Returns all cases, grouped by the part of Nomad that they are about.
pub fn cases() -> Vec<ConformanceCase> {
    [
        status::CASES,
        agent::CASES,
        operator::CASES,
        encoding::CASES,
        consistency::CASES,
        blocking::CASES,
        tls::CASES,
        acl::CASES,
        roles::CASES,
        namespaces::CASES,
        nodes::CASES,
        parsing::CASES,
        jobs::CASES,
        versions::CASES,
        plans::CASES,
        scaling::CASES,
        child_jobs::CASES,
        placement::CASES,
        failures::CASES,
        scheduler::CASES,
        deployments::CASES,
        allocations::CASES,
        files::CASES,
        evaluations::CASES,
        system::CASES,
        drains::CASES,
        events::CASES,
        search::CASES,
        services::CASES,
        variables::CASES,
        keyrings::CASES,
    ]
    .concat()
}

#[cfg(test)]
mod tests;
