//! `--target aws` from end to end. The moto server on this machine simulates EC2 and STS. The tests simulate what
//! moto does not have: Systems Manager, and errors.

mod credentials;
mod discovery;
mod fake_aws;
mod fake_nomad;
mod inventory;
mod moto;
#[path = "../needs/mod.rs"]
mod needs;
mod nightly_check;
mod slow_ec2;
#[path = "../../../images/tools/src/test_ports.rs"]
mod test_ports;

use std::os::unix::fs::PermissionsExt as _;
use std::time::Duration;

use nomad_harness::Failure;
use rehearse_nomad::poll::{self, PollOutcome};
use rehearse_nomad::spec::AgentName;

use fake_aws::FakeAws;
use moto::Moto;
use slow_ec2::SlowEc2;

crate::tests! {
    without_yes_the_actions_are_shown_and_nothing_is_changed: [Moto],
    the_projects_terraform_is_applied_and_its_outputs_can_be_attached: [Moto, Terraform, Providers, Nightly],
    a_stopped_machine_is_in_the_journal_until_it_is_started: [Moto, Variant],
    a_machine_that_was_healed_and_stopped_again_by_others_stays_stopped: [Moto, Variant],
    start_waits_for_a_machine_that_is_changing_its_state: [Moto, Variant],
    heal_waits_until_ec2_shows_a_stop_that_was_just_made: [Moto, Variant],
    faults_of_a_crashed_process_are_healed_and_healing_twice_does_no_harm: [Moto],
    a_terminated_machine_is_reported_and_the_others_are_healed: [Moto, Variant],
    only_machines_with_the_clusters_tag_are_changed: [Moto],
    the_journal_keeps_the_fault_of_a_machine_that_must_not_be_touched_any_more: [Moto],
    the_journal_keeps_the_fault_of_an_existing_machine_that_is_not_in_the_outputs: [Moto, Variant],
    healing_a_reboot_starts_a_stopped_machine: [Moto, Variant],
    a_wrong_region_gives_a_clear_error: [Moto, Variant],
    scripts_are_in_the_journal_before_they_run_and_stay_there_if_refused: [Moto],
    without_nomad_no_fault_is_allowed_but_each_undo: [Moto],
    heal_undoes_a_fault_whose_process_was_killed_while_making_it: [Moto],
    a_script_that_fails_on_the_machine_is_reported_with_its_output: [Moto, Variant],
    expired_credentials_give_an_error_with_a_hint: [],
}

const SOON: Duration = Duration::from_secs(30);
const TICK: Duration = Duration::from_millis(50);

fn agent(name: &str) -> AgentName {
    AgentName(name.to_owned())
}

fn main() {
    needs::run([
        tests(),
        credentials::tests(),
        discovery::tests(),
        inventory::tests(),
        nightly_check::tests(),
    ])
}

async fn without_yes_the_actions_are_shown_and_nothing_is_changed() {
    let moto = Moto::start().await;
    let (code, out, err) = moto.run(&["run", "leader-failover"]).await;
    assert_eq!(code, 2, "{out}{err}");
    assert!(err.contains("cannot read the CA's certificate"), "{err}");
    for shown in [
        "cluster  `demo`, Nomad 1.8.3, in us-east-2",
        "account  123456789012",
        "may be touched",
        "absent   kill, pause, isolate: cannot find out which machines Systems Manager can reach",
        "there is no `ssh` on PATH",
    ] {
        assert!(out.contains(shown), "{shown}\n{out}");
    }
    let out = moto.run_ok(&["lever", "start", "server-1"]).await;
    assert!(out.contains("would    start `server-1`"), "{out}");
    assert!(out.contains("dry run: nothing was changed"), "{out}");
    assert!(moto.states().await.iter().all(|state| state == "running"));
}

async fn the_projects_terraform_is_applied_and_its_outputs_can_be_attached() {
    let moto = Moto::start().await;
    moto.apply_ours().await;
    let (code, out, err) = moto.run(&["run", "leader-failover"]).await;
    assert_eq!(code, 2, "{out}{err}");
    assert!(err.contains("hint: scripts/bootstrap-acl.sh"), "{err}");
    assert!(out.contains("in eu-central-1"), "{out}");
    assert_eq!(out.matches("may be touched").count(), 6, "{out}");
    moto.stop("server-2").await;
    let out = moto.run_ok(&["heal", "--yes"]).await;
    assert!(out.contains("healed   `server-2`"), "{out}");
    // The machines of the other cluster in the account are unchanged.
    assert!(moto.states().await.iter().all(|state| state == "running"));
}

async fn a_stopped_machine_is_in_the_journal_until_it_is_started() {
    let moto = Moto::start().await;
    let before = moto.public_ip(1).await;
    moto.stop("server-2").await;
    assert_eq!(moto.states().await[1], "stopped");
    let journal = moto.journal();
    let text = std::fs::read_to_string(&journal).unwrap();
    assert!(
        text.contains("\"do\":\"stop\"") && text.contains(&moto.ids[1]),
        "{text}"
    );
    let mode = std::fs::metadata(&journal).unwrap().permissions().mode();
    assert_eq!(mode & 0o777, 0o600);

    // Meanwhile no run starts.
    let (code, _, err) = moto.run(&["run", "leader-failover", "--yes"]).await;
    assert_eq!(code, 2, "{err}");
    assert!(err.contains("rehearse heal --target aws"), "{err}");

    let out = moto.run_ok(&["lever", "start", "server-2", "--yes"]).await;
    let after = moto.public_ip(1).await;
    assert_ne!(before, after, "moto gives a new address, as AWS does");
    assert!(out.contains(&after), "{out}");
    assert_eq!(std::fs::read_to_string(&journal).unwrap(), "");

    moto.machines().reboot(&agent("server-2")).await.unwrap();
    assert_eq!(std::fs::read_to_string(&journal).unwrap(), "");
}

async fn start_waits_for_a_machine_that_is_changing_its_state() {
    let mut moto = Moto::start().await;
    for (state, expected) in [("pending", &[][..]), ("stopping", &["StartInstances"])] {
        if state == "stopping" {
            let id = moto.ids[1].clone();
            moto.ec2("StopInstances", &[("InstanceId.1", &id)]).await;
        }
        // The first request finds the machine, the second one is made while waiting.
        let ec2 = SlowEc2::reporting(&moto, 1, state, 2).await;
        moto = moto.with_ec2(&ec2);
        moto.run_ok(&["lever", "start", "server-2", "--yes"]).await;
        assert_eq!(ec2.looks_left(), 0, "{state}: it did not wait");
        assert_eq!(ec2.actions(), expected, "{state}");
        assert_eq!(moto.states().await[1], "running");
    }
}

async fn heal_waits_until_ec2_shows_a_stop_that_was_just_made() {
    let moto = Moto::start().await;
    moto.stop("server-2").await;
    let ec2 = SlowEc2::reporting(&moto, 1, "running", 2).await;
    let moto = moto.with_ec2(&ec2);
    moto.run_ok(&["heal", "--yes"]).await;
    assert_eq!(moto.states().await[1], "running");
}

async fn faults_of_a_crashed_process_are_healed_and_healing_twice_does_no_harm() {
    let moto = Moto::start().await;
    // The process died after it stopped one machine, and before it stopped another.
    moto.stop("client-1").await;
    moto.add_to_journal(1, "server-2", "\"do\":\"stop\"");
    moto.damage_journal();
    let (code, out, err) = moto.run(&["heal"]).await;
    assert_eq!(code, 0, "{out}{err}");
    assert_eq!(out.matches("would    ").count(), 2, "{out}");
    assert_eq!(moto.states().await[3], "stopped", "a dry run");

    let out = moto.run_ok(&["heal", "--yes"]).await;
    assert_eq!(out.matches("healed   ").count(), 2, "{out}");
    assert!(moto.states().await.iter().all(|state| state == "running"));
    let out = moto.run_ok(&["heal", "--yes"]).await;
    assert!(out.contains("no faults to undo"), "{out}");

    moto.ec2("StopInstances", &[("InstanceId.1", &moto.ids[4])])
        .await;
    let out = moto.run_ok(&["heal", "--yes"]).await;
    assert!(out.starts_with("kept     `client-2` is stopped"), "{out}");
    assert_eq!(moto.states().await[4], "stopped");
}

async fn a_terminated_machine_is_reported_and_the_others_are_healed() {
    let moto = Moto::start().await;
    for agent in ["server-1", "server-2"] {
        moto.stop(agent).await;
    }
    moto.ec2("TerminateInstances", &[("InstanceId.1", &moto.ids[1])])
        .await;
    let (code, out, _) = moto.run(&["heal", "--yes"]).await;
    assert_eq!(code, 31, "{out}");
    assert!(out.contains("healed   `server-1`"), "{out}");
    assert!(
        out.contains("left     `server-2`") && out.contains("is terminated"),
        "{out}"
    );
    let (code, _, err) = moto.run(&["lever", "stop", "server-2", "--yes"]).await;
    assert_eq!(code, 2, "{err}");
    assert!(err.contains("is terminated"), "{err}");
    // `heal` still works for the others, but no scenario starts.
    let out = moto.run_ok(&["heal", "--yes", "--forget"]).await;
    assert!(out.contains("forget: `server-2`"), "{out}");
    let (code, _, err) = moto.run(&["run", "leader-failover", "--yes"]).await;
    assert_eq!(code, 2, "{err}");
    assert!(err.contains("refusing to change cluster `demo`"), "{err}");
}

async fn only_machines_with_the_clusters_tag_are_changed() {
    let moto = Moto::start().await;
    moto.tag(1, "rehearse-cluster", "another").await;
    for (action, agent, why) in [
        ("stop", "server-2", "refusing to change cluster `demo`"),
        ("start", "server-2", "no longer has the cluster's tag"),
        ("stop", "server-9", "no agent `server-9`"),
    ] {
        let (code, out, err) = moto.run(&["lever", action, agent, "--yes"]).await;
        assert_eq!(code, 2, "{out}{err}");
        assert!(err.contains(why), "{err}");
    }
    // The tag may also change after the guard has looked.
    assert!(moto.machines().stop(&agent("server-2")).await.is_err());
    let (_, out, _) = moto.run(&["run", "leader-failover"]).await;
    assert!(
        out.contains("has the tag `rehearse-cluster=another`, expected `demo`"),
        "{out}"
    );
    assert!(moto.states().await.iter().all(|state| state == "running"));
}

async fn the_journal_keeps_the_fault_of_a_machine_that_must_not_be_touched_any_more() {
    let moto = Moto::start().await;
    moto.stop("server-1").await;
    moto.tag(0, "rehearse-cluster", "another").await;
    let (code, out, err) = moto.run(&["heal", "--yes", "--forget"]).await;
    assert_eq!(code, 31, "{out}{err}");
    assert!(out.contains("expected `demo`"), "{out}");
    let journal = std::fs::read_to_string(moto.journal()).unwrap();
    assert!(journal.contains("\"do\":\"stop\""), "{journal}");
}

async fn the_journal_keeps_the_fault_of_an_existing_machine_that_is_not_in_the_outputs() {
    let mut moto = Moto::start().await;
    moto.stop("server-2").await;
    let id = std::mem::replace(&mut moto.ids[1], "i-0123456789abcdef0".to_owned());
    moto.write_outputs("us-east-2");
    let (code, out, err) = moto.run(&["heal", "--yes", "--forget"]).await;
    assert_eq!(code, 31, "{out}{err}");
    assert!(out.contains(&format!("was the machine `{id}`")), "{out}");
    moto.ec2("TerminateInstances", &[("InstanceId.1", &id)])
        .await;
    let out = moto.run_ok(&["heal", "--yes", "--forget"]).await;
    assert!(out.contains("forget: `server-2`"), "{out}");
}

async fn a_machine_that_was_healed_and_stopped_again_by_others_stays_stopped() {
    let moto = Moto::start().await;
    for server in ["server-1", "server-2"] {
        moto.stop(server).await;
    }
    // Both stops were long ago, and a colleague has healed the second one.
    let journal = std::fs::read_to_string(moto.journal()).unwrap();
    let old = regex::regex!(r#""at":"\d{4}"#).replace_all(&journal, r#""at":"2020"#);
    std::fs::write(moto.journal(), &*old).unwrap();
    let tag = [
        ("ResourceId.1", &*moto.ids[1]),
        ("Tag.1.Key", "rehearse:stopped"),
    ];
    moto.ec2("DeleteTags", &tag).await;

    let out = moto.run_ok(&["heal", "--yes"]).await;
    assert!(
        out.contains("`server-2` is stopped, and no journal says why"),
        "{out}"
    );
    assert_eq!(moto.states().await[..2], ["running", "stopped"]);
}

async fn healing_a_reboot_starts_a_stopped_machine() {
    let moto = Moto::start().await;
    moto.machines().reboot(&agent("server-2")).await.unwrap();
    moto.add_to_journal(1, "server-2", "\"do\":\"reboot\"");
    let id = moto.ids[1].clone();
    moto.ec2("StopInstances", &[("InstanceId.1", &id)]).await;
    let out = moto.run_ok(&["heal", "--yes"]).await;
    assert_eq!(out.matches("healed   ").count(), 1, "{out}");
    assert!(moto.states().await.iter().all(|state| state == "running"));
}

async fn a_wrong_region_gives_a_clear_error() {
    let moto = Moto::start().await;
    moto.write_outputs("eu-west-3");
    let (code, out, err) = moto.run(&["lever", "stop", "server-1", "--yes"]).await;
    assert_eq!(code, 2, "{out}{err}");
    assert!(err.contains("`server-1`: AWS has no `i-"), "{err}");
    assert!(err.contains("hint: terraform plan"), "{err}");
    assert!(
        err.contains(
            "using the region `eu-west-3` of the cluster, not `us-east-2` from AWS_REGION"
        ),
        "{err}"
    );
}

async fn scripts_are_in_the_journal_before_they_run_and_stay_there_if_refused() {
    let moto = Moto::start().await;
    let ssm = FakeAws::systems_manager(&moto.ids, Some(moto.journal())).await;
    let moto = moto.with_ssm(&ssm);
    let peers = [[10, 0, 0, 1].into()];
    moto.machines()
        .isolate(&agent("server-3"), &peers)
        .await
        .unwrap();
    // The first script of a fault is its permit.
    let (script, journal) = (ssm.scripts().remove(1).0, ssm.scripts().remove(0).1);
    assert!(
        script.contains("table inet rehearse") && script.contains("10."),
        "{script}"
    );
    assert!(
        journal.contains("\"do\":\"isolate\""),
        "it was written first: {journal}"
    );
    moto.machines().kill(&agent("client-2")).await.unwrap();
    assert!(ssm.scripts()[3].0.contains("signal=KILL"));
    let out = moto.run_ok(&["heal", "--yes"]).await;
    assert!(
        out.contains("`client-2`") && out.contains("`server-3`"),
        "{out}"
    );
    let mut scripts = ssm.scripts();
    scripts.drain(..scripts.len() - 2);
    assert!(
        scripts[0].0.contains("systemctl start nomad"),
        "the newest first: {scripts:?}"
    );
    assert!(
        scripts[1].0.contains("delete table inet rehearse"),
        "{scripts:?}"
    );

    ssm.refuse(
        "AccessDeniedException",
        "User is not authorized to perform: ssm:SendCommand",
    );
    let refused = moto.machines().pause(&agent("server-1")).await;
    let err = Failure::from(refused.unwrap_err()).to_string();
    assert!(
        err.contains("needs the permission `ssm:SendCommand`"),
        "{err}"
    );
    let (code, out, _) = moto.run(&["heal", "--yes"]).await;
    assert_eq!(code, 31, "{out}");
    assert!(out.contains("left     `server-1`"), "{out}");
}

async fn without_nomad_no_fault_is_allowed_but_each_undo() {
    let moto = Moto::start().await;
    let ssm = FakeAws::systems_manager(&moto.ids, None).await;
    let moto = moto.with_ssm(&ssm);
    for fault in ["stop", "reboot", "terminate", "kill", "pause", "isolate"] {
        let (code, out, err) = moto.run(&["lever", fault, "server-1", "--yes"]).await;
        assert_eq!(code, 2, "{out}{err}");
        assert!(err.contains("cannot read the CA's certificate"), "{err}");
    }
    assert_eq!(ssm.scripts(), []);
    assert!(moto.states().await.iter().all(|state| state == "running"));

    for undo in ["start", "resume", "rejoin"] {
        moto.run_ok(&["lever", undo, "server-1", "--yes"]).await;
    }
    assert_eq!(ssm.scripts().len(), 3);
}

async fn heal_undoes_a_fault_whose_process_was_killed_while_making_it() {
    let moto = Moto::start().await;
    let ssm = FakeAws::systems_manager(&moto.ids, None).await;
    let moto = moto.with_ssm(&ssm);
    ssm.hang(true);
    let machines = moto.machines();
    let process = tokio::spawn(async move {
        let peers = [[10, 0, 0, 1].into()];
        machines.isolate(&agent("server-1"), &peers).await
    });
    poll::eventually(SOON, TICK, "the script is sent", || async {
        match ssm.scripts().len() {
            0 => PollOutcome::NotYet("none".to_owned()),
            _ => PollOutcome::Done(()),
        }
    })
    .await
    .unwrap();
    // Meanwhile other commands are refused.
    let (code, _, err) = moto.run(&["heal", "--yes"]).await;
    assert_eq!(code, 2, "{err}");
    assert!(
        err.contains("another process is changing this cluster"),
        "{err}"
    );
    process.abort();
    assert!(process.await.unwrap_err().is_cancelled());
    ssm.hang(false);
    let out = moto.run_ok(&["heal", "--yes"]).await;
    assert!(out.contains("healed   `server-1`"), "{out}");
    let last = ssm.scripts().pop().unwrap().0;
    assert!(last.contains("delete table inet rehearse"), "{last}");
}

async fn a_script_that_fails_on_the_machine_is_reported_with_its_output() {
    let moto = Moto::start().await;
    let ssm = FakeAws::systems_manager(&moto.ids, None).await;
    let moto = moto.with_ssm(&ssm);
    ssm.fail(5, "Unit nomad.service not loaded.");
    let refused = moto.machines().pause(&agent("server-1")).await;
    let err = Failure::from(refused.unwrap_err()).to_string();
    assert!(
        err.contains("exit code 5: Unit nomad.service not loaded."),
        "{err}"
    );
}

async fn expired_credentials_give_an_error_with_a_hint() {
    let folder = tempfile::tempdir().unwrap();
    let outputs = moto::outputs(&["i-1".to_owned(), "i-2".to_owned()], &[], "us-east-2");
    let file = folder.path().join("cluster.json");
    std::fs::write(&file, outputs.to_string()).unwrap();
    let fake = FakeAws::refusing(
        "ExpiredToken",
        "The security token included in the request is expired",
    )
    .await;
    let mut command = moto::rehearse(folder.path());
    command
        .args(["heal", "--target", "aws", "--attach"])
        .arg(&file)
        .env("AWS_ENDPOINT_URL", fake.address());
    let output = command.output().await.unwrap();
    let err = String::from_utf8_lossy(&output.stderr).into_owned();
    assert_eq!(output.status.code(), Some(10), "{err}");
    assert!(
        err.contains("ExpiredToken") && err.contains("hint: the credentials have expired"),
        "{err}"
    );
}
