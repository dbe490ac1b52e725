//! What a fault needs, whether it comes from a scenario or from `lever`. `shared.rs` runs these steps.

use serde_json::json;

use super::AWS;
use super::machines::Machines;
use super::team::{FAULTS, until};

const MARK: &str = "nomad namespace apply -description 'servers ";

/// Leaves the cluster marked.
pub async fn a_fault_needs_the_mark_and_a_dry_run(machines: &Machines) {
    let before = machines.running_ids("team").await;
    let drain = "rehearse run node-drain --target nomad";
    let terminate = format!("rehearse lever terminate client-1 {AWS}");

    // A federation replicates the marks of other regions.
    machines.mark("global").await;
    let plan = [
        MARK,
        "It deletes the machine of client-1",
        "`db-1` (namespace `team`)",
    ];
    machines.expect(&terminate, 0, &plan).await;
    for line in [drain, &terminate] {
        machines.expect(&format!("{line} --yes"), 2, &[MARK]).await;
    }

    let refused = machines.command(&format!("{drain} --yes"));
    let (_, _, err) = machines.sandbox.texts(refused).await;
    let hint = err[err.find(MARK).expect(&err)..].lines().next();
    machines.expect(hint.unwrap(), 0, &[]).await;
    let other_agent = terminate.replace("client-1", "client-2");
    let other_fault = terminate.replace("terminate", "stop");
    for line in [drain, &other_agent, &other_fault] {
        machines
            .expect(&format!("{line} --yes"), 2, &["needs a dry run"])
            .await;
    }
    assert_eq!(machines.running_ids("team").await, before);
    assert_eq!(terminations(machines), 0);
}

pub async fn a_fault_of_lever_stays_and_anybody_may_undo_it(machines: &Machines) {
    let kill = format!("rehearse lever kill server-2 {AWS}");
    let kill = machines.after_dry_run(&kill).await;
    machines.expect(&kill, 0, &["kill: `server-2`"]).await;
    let faults = machines.on(0..3, FAULTS).await;
    let hit = Vec::from_iter(faults.iter().filter(|faults| *faults != "active"));
    assert_eq!(hit.len(), 1, "{faults:?}");
    // A timer would end it.
    assert!(!hit[0].contains(".timer"), "{faults:?}");

    machines.lose_state_folder();
    let start = format!("rehearse lever start server-2 {AWS} --yes");
    machines.expect(&start, 0, &["start: `server-2`"]).await;
    until(["active"; 6], async || machines.on(0..6, FAULTS).await).await;
}

pub async fn lever_terminates_no_second_server(machines: &Machines) {
    let line = |server| format!("rehearse lever terminate {server} {AWS}");
    // A colleague's journal does not have the first termination.
    let folder = machines.sandbox.folder.path().join("colleague");
    let of_colleague = |line: &str| {
        let mut command = machines.command(line);
        command.env("XDG_STATE_HOME", &folder);
        command
    };
    let second = machines.after_dry_run(&line("server-2")).await;
    machines
        .expect_of(of_colleague(&line("server-2")), 0, &[])
        .await;

    let first = machines.after_dry_run(&line("server-3")).await;
    machines.expect(&first, 0, &["terminate: `server-3`"]).await;
    for command in [of_colleague(&second), machines.command(&second)] {
        let (code, out, err) = machines.sandbox.texts(command).await;
        // Nomad may be electing a leader.
        assert!([2, 10].contains(&code), "{code}\n{out}{err}");
    }

    // Autopilot removes the dead server, and calls the others healthy.
    until((json!(true), Some(2)), async || {
        let health = machines.get("operator/autopilot/health").await;
        let servers = health["Servers"].as_array().map(Vec::len);
        (health["Healthy"].clone(), servers)
    })
    .await;
    machines
        .expect_of(of_colleague(&second), 2, &["cannot terminate server-2"])
        .await;
    assert_eq!(terminations(machines), 1);
}

fn terminations(machines: &Machines) -> usize {
    let calls = machines.read("calls.jsonl");
    calls.matches("TerminateInstances").count()
}
