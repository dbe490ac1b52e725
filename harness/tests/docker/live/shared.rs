//! A run beside other people, who go on working.
use serde_json::{Value, json};

use super::machines::Machines;
use super::team::{FAULTS, SECRET, job, until};
use super::{AWS, guard};

crate::tests! {
    other_peoples_work_is_left_as_it_was_on_nomad_itself: [Nomad, Docker, Namespaces, Machines, Variant],
    the_machines_own_settings_are_respected_on_nomad_itself: [Nomad, Docker, Namespaces, Machines, Nightly],
    a_run_without_names_stops_no_allocation_of_others_on_nomad_itself: [Nomad, Docker, Namespaces, Machines, Nightly],
}

const NOMAD: &str = "--target nomad";

async fn other_peoples_work_is_left_as_it_was_on_nomad_itself() {
    let mut machines = Machines::unmarked(&[]).await;
    let before = machines.state().await;
    guard::a_fault_needs_the_mark_and_a_dry_run(&machines).await;
    guard::a_fault_of_lever_stays_and_anybody_may_undo_it(&machines).await;
    machines.returns_to(&before).await;
    a_name_stays_with_its_machine(&machines).await;
    a_second_run_is_refused_and_anybody_can_stop_the_first(&machines).await;
    a_loss_that_was_not_announced_stops_the_run(&machines).await;
    a_colleagues_drain_stays(&machines).await;
    a_dead_runs_change_is_healed_once_without_its_lease(&machines).await;
    heal_names_a_node_with_our_mark_that_no_journal_lists(&machines).await;
    machines.returns_to(&before).await;
    a_hotfix_stays(&machines).await;

    a_job_that_would_evict_others_is_skipped(&machines).await;
    a_run_without_names_takes_the_free_node(&machines).await;
    no_fault_begins_while_a_node_is_down(&machines).await;
    guard::lever_terminates_no_second_server(&machines).await;
    machines.remove().await;
}

async fn no_fault_begins_while_a_node_is_down(machines: &Machines) {
    machines.on(5..6, "systemctl stop nomad").await;
    until(true, async || {
        machines
            .get("nodes")
            .await
            .to_string()
            .contains(r#""Status":"down""#)
    })
    .await;
    let kill = machines
        .scenario(
            "needs { clients = 1 }\ninject \"kill\" { on = follower }",
            AWS,
        )
        .await;
    let expected = ["the cluster is not healthy enough for a fault: the node `"];
    machines.expect(&kill, 31, &expected).await;
    let lever = format!("rehearse lever kill server-1 {AWS}");
    machines.expect(&lever, 2, &expected).await;

    machines.on(5..6, "systemctl start nomad").await;
    until(3, async || {
        let nodes = machines.get("nodes").await.to_string();
        nodes.matches(r#""Status":"ready""#).count()
    })
    .await;
}

async fn a_job_that_would_evict_others_is_skipped(machines: &Machines) {
    let node = machines
        .get(&format!("node/{}", machines.node_ids().await[0]))
        .await;
    let memory = node["NodeResources"]["Memory"]["MemoryMB"]
        .as_u64()
        .unwrap()
        - 40;
    let task = format!(
        "task \"t\" {{\ndriver = \"raw_exec\"\nconfig {{ command = \"true\" }}\nresources {{ memory = {memory} }}\n}}"
    );
    let job = format!("job \"big\" {{\ntype = \"system\"\npriority = 90\n{task}\n}}\n");
    machines.write("big.nomad.hcl", &job);
    let run = machines
        .scenario(r#"submit { job = "big.nomad.hcl" }"#, NOMAD)
        .await;
    let expected = [
        "to place the job `big`, Nomad would evict",
        "(namespace `team`)",
    ];
    machines.expect(&run, 31, &expected).await;
}

/// Leaves a system job on all nodes, a database on two, and a batch job with a sticky disk on the first.
async fn free_the_second_node(machines: &Machines) {
    // A job is stopped only after its deployment, whose end writes the job again.
    until(true, async || {
        let deployments = machines.get("deployments?namespace=team").await;
        let mut deployments = deployments.as_array().into_iter().flatten();
        deployments.all(|deployment| deployment["Status"] != "running")
    })
    .await;
    for job in ["api", "db-2"] {
        let stop = format!("nomad job stop -detach -namespace team {job}");
        machines.expect(&stop, 0, &[]).await;
    }
    let mut queue = job("team", "queue", "batch", 1);
    let node = &machines.node_ids().await[0];
    queue["Job"]["Constraints"] =
        json!([{ "LTarget": "${node.unique.id}", "Operand": "=", "RTarget": node }]);
    queue["Job"]["TaskGroups"][0]["EphemeralDisk"] = json!({ "Sticky": true, "SizeMB": 110 });
    machines.put("jobs", queue).await;
    // Their number is also reached while the stopped jobs end.
    let expected = ["db-1", "db-3", "logs", "logs", "logs", "queue"];
    until(expected, async || {
        let mut lines = machines.running_ids("team").await;
        lines.extend(machines.running_ids("default").await);
        let jobs = lines.iter().filter_map(|line| line.split('"').nth(7));
        Vec::from_iter(jobs.map(str::to_owned))
    })
    .await;
}

async fn a_run_without_names_stops_no_allocation_of_others_on_nomad_itself() {
    let mut machines = Machines::private(&[]).await;
    free_the_second_node(&machines).await;
    let allocations = async || {
        let mut lines = machines.running_ids("team").await;
        lines.retain(|line| !line.contains(r#""logs""#));
        lines
    };
    let before = allocations().await;
    assert_eq!(before.len(), 3, "{before:?}");
    let run = format!("rehearse run {AWS}");
    let expected = [
        "run `client-loss`",
        "run `node-drain`",
        "run `leader-failover`",
    ];
    machines.expect(&run, 0, &expected).await;
    // This takes longer than `expect` waits.
    let mut run = machines.command(&format!("{run} --yes"));
    let ended = run.envs(crate::needs::MUST_PASS).status().await.unwrap();
    assert!(ended.success(), "{ended}");
    assert_eq!(allocations().await, before);
    machines.remove().await;
}

async fn a_run_without_names_takes_the_free_node(machines: &Machines) {
    machines.expect("nomad job stop -detach web", 0, &[]).await;
    free_the_second_node(machines).await;
    let expected = [
        "run `node-drain`",
        "It drains client-2.",
        "One allocation would stop or move, of these other jobs: `logs`",
    ];
    let plan = machines
        .expect(&format!("rehearse run {NOMAD}"), 0, &expected)
        .await;
    assert!(!plan.contains("These may"), "{plan}");
    let expected = ["These may lose the data on a sticky disk: `queue` (namespace `team`)."];
    machines
        .expect(&format!("rehearse run node-drain {NOMAD}"), 0, &expected)
        .await;
}

async fn a_name_stays_with_its_machine(machines: &Machines) {
    let eligibility = format!("node/{}/eligibility", machines.node_ids().await[0]);
    machines
        .put(&eligibility, json!({ "Eligibility": "ineligible" }))
        .await;
    let lever = format!("rehearse lever terminate client-1 {AWS}");
    machines
        .expect(&lever, 2, &["`client-1`, or it is down or not eligible"])
        .await;
    let drain = machines
        .scenario("needs { clients = 1 }\ndrain { on = \"client-1\" }", NOMAD)
        .await;
    machines
        .expect(
            &drain,
            31,
            &["it needs `client-1`, which is down, not eligible"],
        )
        .await;
    machines
        .put(&eligibility, json!({ "Eligibility": "eligible" }))
        .await;
}

async fn a_second_run_is_refused_and_anybody_can_stop_the_first(machines: &Machines) {
    let run = machines
        .run_until_after(r#"inject "ineligible" { on = "client-1" }"#, NOMAD)
        .await;
    for line in [
        format!("run job-rollout {NOMAD} --report second"),
        format!("heal {NOMAD}"),
        format!("lever kill server-1 {AWS}"),
    ] {
        let second = machines.colleague(&format!("rehearse {line} --yes"));
        machines
            .expect_of(
                second,
                2,
                &["another run is using this cluster: `rehearse run` of "],
            )
            .await;
    }
    machines
        .expect("nomad var purge rehearse/lease", 0, &[])
        .await;
    run.ends_by_itself(31, "somebody has removed its lease")
        .await;
}

async fn a_loss_that_was_not_announced_stops_the_run(machines: &Machines) {
    let run = machines
        .run_until_after(r#"inject "pause" { on = "client-1" }"#, AWS)
        .await;
    let other = format!("node/{}/drain", machines.node_ids().await[1]);
    machines
        .put(&other, json!({ "DrainSpec": { "Deadline": -1 } }))
        .await;
    until(["active"; 6], async || machines.on(0..6, FAULTS).await).await;
    machines.put(&other, json!({ "MarkEligible": true })).await;
    run.ends_by_itself(
        31,
        "other jobs: `db-2` (namespace `team`) lost 1 allocation on client-2",
    )
    .await;
}

async fn a_colleagues_drain_stays(machines: &Machines) {
    let run = machines
        .run_until_after(r#"inject "drain" { on = "client-1" }"#, NOMAD)
        .await;
    let node = machines.node_ids().await.remove(0);
    machines
        .expect(
            &format!("nomad node drain -enable -detach -yes {node}"),
            0,
            &[],
        )
        .await;
    run.finish(
        31,
        "somebody else has taken the node of `client-1` out of use",
    )
    .await;
    assert_eq!(
        machines.get(&format!("node/{node}")).await["SchedulingEligibility"],
        "ineligible"
    );
    machines
        .put(
            &format!("node/{node}/drain"),
            json!({ "MarkEligible": true }),
        )
        .await;
}

async fn a_dead_runs_change_is_healed_once_without_its_lease(machines: &Machines) {
    let run = machines.run_until_after(r#"inject "ineligible" { on = "client-1" }"#, NOMAD);
    run.await.kill().await;
    machines
        .expect("nomad var purge rehearse/lease", 0, &[])
        .await;
    let heal = format!("rehearse heal {NOMAD} --yes");
    let healed = ["`client-1`: make the node eligible"];
    machines
        .expect_of(machines.colleague(&heal), 0, &healed)
        .await;

    // The run's own computer still lists the node.
    let node = format!("node/{}", machines.node_ids().await[0]);
    let eligibility = format!("{node}/eligibility");
    machines
        .put(&eligibility, json!({ "Eligibility": "ineligible" }))
        .await;
    machines.expect(&heal, 0, &[]).await;
    assert_eq!(
        machines.get(&node).await["SchedulingEligibility"],
        "ineligible"
    );
    machines
        .put(&eligibility, json!({ "Eligibility": "eligible" }))
        .await;
}

async fn heal_names_a_node_with_our_mark_that_no_journal_lists(machines: &Machines) {
    let drain = format!("node/{}/drain", machines.node_ids().await[0]);
    let spec = json!({ "DrainSpec": { "Deadline": -1 }, "Meta": { "message": "rehearse" } });
    machines.put(&drain, spec).await;
    let heal = format!("rehearse heal {NOMAD} --yes");
    let out = machines
        .expect(&heal, 0, &["a run was the last to drain it"])
        .await;
    assert!(!out.contains("no faults to undo"), "{out}");
    machines.put(&drain, json!({ "MarkEligible": true })).await;
}

async fn a_hotfix_stays(machines: &Machines) {
    let deploy = async |release: &str| {
        let mut web = job("default", "web", "service", 1);
        web["Job"]["Meta"] = json!({ "release": release });
        machines.put("jobs", web).await;
        until(true, async || {
            machines.get("job/web").await["Stable"].take()
        })
        .await;
    };
    let release = async || machines.get("job/web").await["Meta"]["release"].take();
    let task = "task \"t\" {\ndriver = \"raw_exec\"\nconfig {\ncommand = \"/bin/sleep\"\nargs = [\"600\"]\n}\n}";
    machines.write("web.nomad.hcl", &format!("job \"web\" {{\n{task}\n}}\n"));
    let replace = || {
        machines.run_until_after(
            r#"submit { job = "web.nomad.hcl" }"#,
            "--target nomad --replace-job web",
        )
    };
    let heal = "rehearse heal --target nomad --yes";

    deploy("monday").await;
    let run = replace().await;
    assert_eq!(release().await, Value::Null);
    let lease = machines.get("var/rehearse/lease").await.to_string();
    assert!(lease.contains("web") && !lease.contains(SECRET), "{lease}");
    run.kill().await;
    machines.lose_state_folder();
    machines.expect(heal, 0, &["healed   the job `web`"]).await;
    assert_eq!(release().await, "monday");

    let run = replace().await;
    deploy("hotfix").await;
    run.finish(31, "somebody else has changed the job `web`")
        .await;
    assert_eq!(release().await, "hotfix");

    replace().await.kill().await;
    deploy("second hotfix").await;
    machines
        .expect(
            heal,
            0,
            &["kept     somebody else has changed the job `web`"],
        )
        .await;
    assert_eq!(release().await, "second hotfix");
}

async fn the_machines_own_settings_are_respected_on_nomad_itself() {
    let mut machines = Machines::private(&["-var", "health_check=ELB"]).await;
    let before = machines.state().await;
    machines.set_drain_on_shutdown().await;
    let expected = [
        "skip `all-clients-restart`: `client-1` has `drain_on_shutdown`",
        "On client-1..3, `drain_on_shutdown` empties the node",
        "The autoscaling group `batch-workers` uses a load balancer's health check",
    ];
    machines
        .expect(
            &format!("rehearse run all-clients-restart cluster-stop-start {AWS}"),
            0,
            &expected,
        )
        .await;

    an_agent_that_a_script_has_started_gets_the_faults(&machines).await;
    assert_eq!(machines.state().await, before);
    machines
        .run_until_after(r#"inject "stop" { on = "client-2" }"#, AWS)
        .await
        .kill()
        .await;
    machines.lose_state_folder();
    machines
        .expect(
            &format!("rehearse heal {AWS} --yes"),
            0,
            &["`client-2`: make the node eligible"],
        )
        .await;
    machines.returns_to(&before).await;

    let run = machines
        .run_until_after(r#"inject "kill" { on = "client-1" }"#, AWS)
        .await;
    machines.set_trouble("expired_keys", true).await;
    run.finish(0, "1 passed").await;
    machines.set_trouble("expired_keys", false).await;

    let run = machines
        .run_until_after(r#"inject "kill" { on = "client-1" }"#, AWS)
        .await;
    machines.on(3..6, "systemctl start nomad").await;
    run.finish(31, "it was over too early").await;
    machines.returns_to(&before).await;

    a_balancer_may_end_tls(&machines).await;
    one_machine_without_scripts_costs_only_its_own_faults(&machines).await;
    no_fault_hits_a_cluster_that_has_lost_a_server(&machines).await;
    machines.remove().await;
}

async fn an_agent_that_a_script_has_started_gets_the_faults(machines: &Machines) {
    machines
        .on(3..6, "sed -i 's/^exec //' /usr/bin/nomad")
        .await;
    // The first restart brings the script, and the second must get past it.
    let restart = machines
        .scenario(
            "restart { on = all(client) }\nrestart { on = \"client-1\" }",
            AWS,
        )
        .await;
    machines
        .expect(
            &restart,
            0,
            &[
                "other jobs: 5 of 5 lost an allocation",
                "client-3 came back ineligible",
            ],
        )
        .await;
    let faults = "inject \"kill\" { on = \"client-1\" }\ninject \"pause\" { on = \"client-2\" }";
    let run = machines.run_until_after(faults, AWS).await;
    let mut agents = machines
        .on(
            3..6,
            "pgrep -cf '^/machine/nomad agent'; pgrep -r T -cf '^/machine/nomad agent'",
        )
        .await;
    agents.sort();
    assert_eq!(agents, ["0\n0", "1\n0", "1\n1"]);
    run.finish(0, "1 passed").await;
}

async fn a_balancer_may_end_tls(machines: &Machines) {
    let script = "cd /root; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=balancer \
                  -addext subjectAltName=IP:10.77.1.100 -addext basicConstraints=CA:FALSE -keyout tls.pem.key -out tls.pem; \
                  printf 'listen api\\n bind :443 ssl crt tls.pem\\n server agent 127.0.0.1:4646\\n' > balancer.cfg; \
                  haproxy -n 100 -D -f balancer.cfg && cat tls.pem";
    machines.write("balancer.pem", &machines.on(0..1, script).await[0]);
    let mut run = machines.command(
        &machines
            .scenario("inject \"pause\" { on = follower }", AWS)
            .await,
    );
    run.envs([
        ("NOMAD_ADDR", "https://10.77.1.100"),
        ("NOMAD_CACERT", "balancer.pem"),
    ]);
    machines.expect_of(run, 0, &["1 passed"]).await;
}

async fn one_machine_without_scripts_costs_only_its_own_faults(machines: &Machines) {
    machines.on(5..6, "rm /etc/sudoers.d/*").await;
    let expected = [
        "run `leader-failover`",
        "skip `client-loss`: it needs `kill`: no script runs as root on",
    ];
    machines
        .expect(
            &format!("rehearse run leader-failover client-loss {AWS}"),
            0,
            &expected,
        )
        .await;
}

async fn no_fault_hits_a_cluster_that_has_lost_a_server(machines: &Machines) {
    let lever = format!("rehearse lever kill server-2 {AWS}");
    let lever = machines.after_dry_run(&lever).await;
    let steps = "exec {\non = \"server-3\"\ncommand = [\"systemctl\", \"stop\", \"nomad\"]\n}\ninject \"kill\" { on = \"server-2\" }";
    let refusal = "the fault was not injected, because the cluster is not healthy: `server-3` does not respond";
    machines
        .expect(&machines.scenario(steps, AWS).await, 31, &[refusal])
        .await;
    machines.expect(&lever, 2, &["cannot kill server-2"]).await;
    assert_eq!(machines.on(0..2, FAULTS).await, ["active"; 2]);
}
