//! Each scenario for Consul and Vault passes, and fails without what protects the cluster.

use rehearse_scenario::report::{Report, Verdict};

use crate::Sandbox;
use crate::needs::{Need, Test};

/// A scenario, the options that take its protection away, and a part of the reason why it fails then.
pub const UNPROTECTED: [(&str, &str, &str); 5] = [
    ("consul-leader-lost", "--servers 1", "no Consul server runs"),
    (
        "consul-quorum-lost",
        "--set client.template.max_stale=0s --set client.template.consul_retry.attempts=1",
        "`whoami`",
    ),
    (
        "consul-agent-restarts",
        "--set client.template.consul_retry.attempts=1",
        "the same 3 allocations",
    ),
    (
        "vault-away",
        "--set client.template.vault_retry.attempts=1",
        "the same 3 allocations",
    ),
    (
        "secret-changes",
        "--var change_mode=restart",
        "service_gap_ms",
    ),
];

pub(crate) fn tests() -> Vec<Test> {
    let needs = [
        Need::Docker,
        Need::Nomad,
        Need::Consul,
        Need::Vault,
        Need::Nightly,
    ];
    let test = |(name, options, why)| {
        Test::new(
            &format!("companions::{name}_needs_its_protection_on_nomad_itself"),
            &needs,
            move || async move {
                assert_ends(name, "", Verdict::Passed, "").await;
                assert_ends(name, options, Verdict::Failed, why).await;
            },
        )
    };
    UNPROTECTED.map(test).into()
}

async fn assert_ends(name: &str, options: &str, verdict: Verdict, why: &str) {
    let sandbox = Sandbox::new().await;
    let mut run = super::with_both(&sandbox, &format!("run {name} {options} --format=json"));
    run.arg("--report")
        .arg(sandbox.folder.path().join("report"));
    let (_, out, log) = sandbox.texts(run).await;
    let [report]: [Report; 1] = serde_json::from_str(&out).expect(&log);
    let reason = report.reason.unwrap_or_default();
    assert!(
        report.verdict == verdict && reason.contains(why),
        "{reason}\n{log}"
    );
}
