//! Tests of the built-in scripts, and of invalid scripts.

use std::collections::BTreeMap;
use std::path::Path;

use super::*;
use crate::fault::{Fault, Victims};
use crate::grammar::{ArgumentSyntax, ArgumentType};
use crate::pick::PICKS;
use crate::probe::PROBES;
use crate::step::{FORMS, Heal, Inject, Submit};
use crate::workload::WORKLOADS;

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .ancestors()
        .nth(2)
        .expect("the package lies in the workspace")
}

/// Parses a script with these steps after a submit of `whoami`. It needs two regions.
fn with_steps(steps: &str) -> Result<Scenario, ScriptError> {
    let text = format!(
        "scenario \"test\" {{\n  description = \"a law\"\n  submit {{\n    job = builtin.whoami\n  \
         }}\n{steps}\n  needs {{ regions = [\"east\", \"west\"] }}\n}}\n"
    );
    read("t.hcl", &text, None, &BTreeMap::new())
}

/// Returns the problems of steps that begin on line 6, without the file's name.
fn problems_of(steps: &str) -> Vec<String> {
    let error = with_steps(steps).expect_err("something is wrong");
    let cut =
        |problem: &ScenarioProblem| problem.to_string().trim_start_matches("t.hcl:").to_owned();
    error.problems.iter().map(cut).collect()
}

#[track_caller]
fn assert_starts(problems: &[String], expected: &[&str]) {
    assert_eq!(problems.len(), expected.len(), "{problems:#?}");
    for (line, start) in problems.iter().zip(expected) {
        assert!(line.starts_with(start), "{line}\nexpected {start}");
    }
}

#[test]
fn every_built_in_script_is_valid_formatted_and_listed_once() {
    let carried = built_in_scripts();
    let mut files: Vec<_> = std::fs::read_dir(root().join("scenarios"))
        .expect("the library's folder")
        .map(|entry| {
            entry
                .expect("an entry")
                .file_name()
                .to_string_lossy()
                .into_owned()
        })
        .collect();
    files.retain(|name| name != "app" && name != "bugs");
    files.sort();
    let listed = super::scripts(&root().join("no-such-folder")).expect("the built-in ones");
    let mut known: Vec<_> = listed
        .iter()
        .map(|script| format!("{}{ENDING}", script.name))
        .collect();
    known.sort();
    assert_eq!(known, files, "every file is in the table, once");
    for script in carried {
        let scenario = script.read(&BTreeMap::new());
        let scenario = scenario.unwrap_or_else(|error| panic!("{error}"));
        assert_eq!(scenario.name, script.name);
        assert!(!scenario.steps.is_empty(), "{}", script.name);
        let formatted = format(&script.file, &script.text).expect("it was read");
        assert_eq!(
            formatted, script.text,
            "rehearse scenario fmt {}",
            script.name
        );
    }
}

#[test]
fn every_job_in_the_folder_is_built_in() {
    let mut files: Vec<_> = std::fs::read_dir(root().join("jobs"))
        .expect("the jobs' folder")
        .map(|entry| {
            entry
                .expect("an entry")
                .file_name()
                .to_string_lossy()
                .into_owned()
        })
        .collect();
    files.retain(|name| name.ends_with(".hcl"));
    files.sort();
    let mut known: Vec<_> = library::job_names()
        .map(|name| format!("{name}.nomad.hcl"))
        .collect();
    known.sort();
    assert_eq!(known, files);
}

#[test]
fn built_in_scenarios_heal_their_faults() {
    for scenario in built_in() {
        let all = flatten(&scenario.steps);
        for (place, step) in all.iter().enumerate() {
            if let Step::Inject(Inject { fault, .. }) = step {
                let healed = all[place..].iter().any(
                    |later| matches!(later, Step::Heal(Heal { fault: healed, .. }) if healed == fault),
                );
                assert!(healed, "{}: {fault} is never healed", scenario.name);
            }
        }
    }
}

/// Returns the steps, including those inside other steps.
fn flatten(steps: &[Step]) -> Vec<&Step> {
    steps
        .iter()
        .flat_map(|step| std::iter::once(step).chain(flatten(step.inner())))
        .collect()
}

#[test]
fn the_json_of_a_step_has_its_name_and_its_own_arguments() {
    let scenario = with_steps("expect \"node\" {\non = \"client-1\"\nwithin = \"10s\"\n}").unwrap();
    let json = serde_json::json!(scenario.steps.last());
    assert_eq!(json["step"], "expect");
    assert_eq!(json["when"], "within");
    assert_eq!(json["time"], 10.0);
    assert!(json["that"]["node"].is_object(), "{json}");
}

#[test]
fn every_word_is_documented_and_every_example_is_valid() {
    let reference = reference::reference();
    for form in FORMS {
        let word = format!("`{}", form.name);
        assert!(reference.contains(&word), "{}", form.name);
        // Some examples need earlier steps.
        let before = match form.name {
            "stop" => "start \"leader_watch\" {}\n",
            "heal" => "inject \"kill\" {\n  on = leader\n}\n",
            "restore" => "snapshot {}\n",
            "measure" => "start \"leader_watch\" {}\nstop {}\n",
            _ => "",
        };
        let after = if form.name == "start" {
            "stop {}\n"
        } else {
            ""
        };
        let steps = format!("{before}{}\n{after}", form.example);
        let read = match form.name {
            "cluster" => read(
                "t.hcl",
                &format!("scenario \"t\" {{\ndescription = \"a\"\n{steps}snapshot {{}}\n}}"),
                None,
                &BTreeMap::new(),
            ),
            _ => with_steps(&steps),
        };
        let scenario = read.unwrap_or_else(|error| panic!("{}: {error}", form.name));
        assert!(scenario.steps.len() >= 2);
        let json = serde_json::json!(scenario);
        let steps = json["steps"].as_array().unwrap();
        assert!(steps.iter().any(|step| step["step"] == form.name), "{json}");
        if form
            .args
            .iter()
            .any(|arg| matches!(arg.of, ArgumentType::Job | ArgumentType::JobFile))
        {
            assert_eq!(
                scenario.steps[1].jobs(),
                ["whoami"],
                "`{}`: check its `Action::jobs`",
                form.name
            );
        }
        let formatted = format("x", form.example).expect("it is HCL");
        assert_eq!(formatted.trim_end(), form.example, "{}", form.name);
    }
    let names = PROBES
        .iter()
        .map(|word| word.name)
        .chain(WORKLOADS.iter().map(|word| word.name))
        .chain(PICKS.iter().map(|word| word.name))
        .chain(Fault::all().map(Fault::name));
    for name in names {
        assert!(reference.contains(&format!("`{name}")), "{name}");
    }
}

/// Returns lines that give each argument a valid value.
fn sample_arguments(args: &[ArgumentSyntax]) -> String {
    let line = |arg: &ArgumentSyntax| {
        let value = match arg.of {
            ArgumentType::Count | ArgumentType::ExactCount { .. } | ArgumentType::Rate => {
                "3".to_owned()
            }
            ArgumentType::Flag => "true".to_owned(),
            ArgumentType::Duration => "\"1s\"".to_owned(),
            ArgumentType::Text if arg.name == "path" => "\"/a\"".to_owned(),
            ArgumentType::Text => "\"a\"".to_owned(),
            ArgumentType::Texts => "{ a = \"b\" }".to_owned(),
            ArgumentType::Job => "\"whoami\"".to_owned(),
            ArgumentType::Agents => "leader".to_owned(),
            ArgumentType::Port => "\"http\"".to_owned(),
            ArgumentType::Choice(words) => format!("\"{}\"", words[0]),
            other => panic!("add a sample value for {other:?}"),
        };
        format!("{} = {value}\n", arg.name)
    };
    args.iter().map(line).collect()
}

#[test]
fn every_probe_that_counts_takes_bounds() {
    let is_count = |arg: &&ArgumentSyntax| matches!(arg.of, ArgumentType::ExactCount { .. });
    let mut counting = 0;
    for word in PROBES {
        let Some(count) = word.args.iter().find(is_count) else {
            continue;
        };
        let exact = format!("{} = 3", count.name);
        let args = sample_arguments(word.args).replace(&exact, "at_least = 2\nat_most = 4");
        let scenario = with_steps(&format!("expect \"{}\" {{\n{args}}}", word.name)).unwrap();
        let step = scenario.steps[1].to_string();
        assert!(step.contains("2 to 4 "), "{step}");
        counting += 1;
    }
    assert_eq!(counting, 13);
}

#[test]
fn bounds_that_cannot_pass_or_cannot_fail_are_rejected() {
    for (probe, args, expected) in [
        ("nodes", "ready = 1\nat_most = 2", "is an exact number"),
        ("nodes", "at_least = 0", "is always true"),
        ("versions", "at_least = 1", "is always true"),
        ("drained", "at_least = 3\nat_most = 2", "is never true"),
        ("drained", "", "needs `nodes`"),
        ("leader", "at_least = 1", "unknown argument `at_least`"),
    ] {
        let problems = problems_of(&format!("expect \"{probe}\" {{\n{args}\n}}"));
        assert!(
            matches!(&problems[..], [only] if only.contains(expected)),
            "{problems:?}"
        );
    }
}

#[test]
fn only_a_loop_takes_zones() {
    let kill = |on: &str| format!("inject \"kill\" {{\non = {on}\n}}");
    with_steps(&format!(
        "for_each {{\nagents = zones\n{}\n}}",
        kill("each")
    ))
    .unwrap();
    assert!(problems_of(&kill("zones"))[0].contains("only works in `for_each"));
    assert!(problems_of(&kill("node_pool"))[0].contains("`node_pool(\"NAME\")`"));
    assert!(problems_of("tolerates = \"rack\"")[0].contains("`tolerates` takes"));
}

#[test]
fn every_probe_workload_fault_and_pick_can_be_parsed() {
    for word in PROBES {
        let args = sample_arguments(word.args);
        let steps = format!("expect \"{}\" {{\n{args}within = \"1s\"\n}}", word.name);
        let scenario = with_steps(&steps).unwrap_or_else(|error| panic!("{}: {error}", word.name));
        let has_job = word.args.iter().any(|arg| arg.of == ArgumentType::Job);
        assert_eq!(
            scenario.steps[1].jobs() == ["whoami"],
            has_job,
            "`{}`: check its `jobs`",
            word.name
        );
    }
    for word in WORKLOADS {
        let args = sample_arguments(word.args);
        let steps = format!("start \"{}\" {{\n{args}}}\nstop {{}}", word.name);
        with_steps(&steps).unwrap_or_else(|error| panic!("{}: {error}", word.name));
    }
    for fault in Fault::all() {
        let on = match fault.victims() {
            Victims::Servers(_) => "any(server)",
            Victims::Everyone => "everyone",
            Victims::Vault => "vault",
            Victims::Agents | Victims::Processes | Victims::Clients(_) => "any(client)",
        };
        let steps = format!("inject \"{fault}\" {{\non = {on}\n}}\nheal \"{fault}\" {{}}");
        with_steps(&steps).unwrap_or_else(|error| panic!("{fault}: {error}"));
    }
    for pick in [
        "leader",
        "follower",
        "followers",
        "any(server)",
        "all(client)",
        "minority",
        "majority",
        "everyone",
        "node_running(\"whoami\")",
        "last",
        "\"server-3\"",
        "[\"server-1\", \"client-2\"]",
    ] {
        let steps = format!("restart {{\non = leader\n}}\nrestart {{\non = {pick}\n}}");
        with_steps(&steps).unwrap_or_else(|error| panic!("{pick}: {error}"));
    }
}

#[test]
fn unknown_words_are_reported_with_a_suggestion() {
    let steps = "injct \"kill\" {}\ninject \"kil\" {\non = leader\n}\nexpect \"leadr\" {\nwithin = \
                 \"1s\"\n}\nstart \"lode\" {}\ninject \"kill\" {\non = leadr\n}\ninject \"kill\" \
                 {\non = leader\nto = 1\n}\nexpect \"leader\" {\nwithin = var.x\n}";
    assert_starts(
        &problems_of(steps),
        &[
            "6:1: unknown step `injct` (did you mean `inject`?)",
            "7:8: unknown fault `kil` (did you mean `kill`?)",
            "10:8: unknown probe `leadr` (did you mean `leader`?)",
            "13:7: unknown workload `lode` (did you mean `load`?)",
            "15:6: unknown pick `leadr` (did you mean `leader`?)",
            "19:1: unknown argument `to` of `inject \"kill\"` (expected `on`)",
            "22:10: unknown variable `x` (there is none)",
        ],
    );
}

#[test]
fn missing_arguments_and_invalid_values_are_reported() {
    let steps = "inject \"kill\" {}\nexpect \"leader\" {\nwithin = 15\n}\nexpect \"leader\" \
                 {\nwithin = \"15sec\"\n}\nexpect \"leader\" {\n}\nexpect \"leader\" {\nwithin = \
                 \"1s\"\nnever = \"1s\"\n}\nexpect \"nodes\" {\nready = \"3\"\nwithin = \
                 \"1s\"\n}\nstart \"writer\" {\nrate = 0\n}\nstop {}\nmeasure \"write_gap_ms\" \
                 {\nat_most = 5\n}\nmeasure \"writes_failed\" {\nat_most = \"5s\"\n}\nhold {\nlasting \
                 = \"0s\"\n}";
    assert_starts(
        &problems_of(steps),
        &[
            "6:1: `inject \"kill\"` needs `on`, which takes agents",
            "8:10: `within` is a duration and needs a unit (did you mean `\"15s\"`?)",
            "11:10: `sec` is not a unit of time (did you mean `s`?)",
            "15:1: `expect` takes only one of `within`, `never`",
            "20:9: `ready` takes a whole number from 0, but this is a string",
            "24:8: `rate` takes a whole number from 1, but this is a number",
            "28:11: the measurement is a time, so `at_most` needs a unit (did you mean `\"5ms\"`?)",
            "31:11: the measurement is not a time",
            "34:11: `lasting` must be longer than 0",
        ],
    );
}

#[test]
fn contradictions_to_earlier_steps_are_reported() {
    let steps = "expect \"deployment\" {\njob = \"whoamy\"\nwithin = \"9s\"\n}\nscale {\njob = \
                 \"whoami\"\ngroup = \"wep\"\ncount = 1\n}\nstart \"load\" {\njob = \
                 \"whoami\"\nport = \"htpp\"\nrate = 1\n}\nmeasure \"requests_lost\" {\nat_most = \
                 0\n}\nheal \"pause\" {}\nmeasure \"leaderless\" {\nat_most = 1\n}\nrestart {\non = \
                 each\n}\ninject \"drain\" {\non = leader\n}";
    assert_starts(
        &problems_of(steps),
        &[
            "7:7: no earlier step submits the job `whoamy` (did you mean `whoami`?)",
            "12:9: job `whoami` has no group `wep` (did you mean `web`?)",
            "15:7: this is never stopped and checked",
            "17:8: job `whoami` has no port `htpp` (did you mean `http`?)",
            "20:9: `requests_lost` is measured at `stop`, which must be before this",
            "23:1: no earlier step injects `pause`",
            "24:9: no earlier step measures `leaderless` (there is none)",
            "28:6: `each` can only be used inside `for_each`",
            "31:6: `drain` is for clients",
        ],
    );
}

#[test]
fn a_region_must_be_in_needs_and_prefixes_its_measurements() {
    let in_west = |steps: &str| format!("region \"west\" {{\n{steps}\n}}");
    let watched = in_west("start \"leader_watch\" {}") + "\nstop {}\n";
    let measure = |name: &str| format!("{watched}measure \"{name}\" {{\nat_most = 1\n}}");
    let scenario = with_steps(&measure("west_leader_changes")).expect("it is right");
    assert_eq!(scenario.regions, ["east", "west"]);
    assert!(scenario.needs().contains(&Capability::Federation));
    assert_starts(
        &problems_of(&measure("leader_changes")),
        &["10:9: no earlier step measures `leader_changes` (expected `west_leader_changes`, "],
    );
    assert_starts(
        &problems_of(
            "region \"wets\" {\nstop {}\n}\nsubmit {\njob = builtin.whoami\nto = \"north\"\n}",
        ),
        &[
            "6:8: `needs` has no region `wets` (did you mean `west`?)",
            "11:6: `needs` has no region `north` (expected `east`, `west`)",
        ],
    );
    assert_starts(
        &problems_of(&in_west(&in_west("restart {\non = leader\n}"))),
        &["7:1: `region` cannot be inside another `region`"],
    );
    with_steps("restart {\non = \"west-server-3\"\n}").expect("there is one");
    assert_starts(
        &problems_of("restart {\non = \"west-server-4\"\n}\nrestart {\non = \"east-server-1\"\n}"),
        &[
            "7:6: `west-server-4` may not exist",
            "10:6: `east-server-1` is not the name of an agent",
        ],
    );
    assert_starts(
        &problems_of("inject \"drain\" {\non = \"west-server-1\"\n}"),
        &["7:6: `drain` is for clients"],
    );
}

#[test]
fn invalid_regions_are_reported() {
    let problems_of = |regions: &str| {
        let text = format!(
            "scenario \"t\" {{\n  description = \"d\"\n  needs {{\n    regions = {regions}\n  }}\n  \
             snapshot {{}}\n}}\n"
        );
        let read = read("t.hcl", &text, None, &BTreeMap::new());
        read.expect_err("something is wrong").to_string()
    };
    assert!(problems_of("[]").starts_with("t.hcl:4:15: `regions` takes a list of names"));
    assert!(problems_of("[1]").starts_with("t.hcl:4:15: `regions` takes a list of names"));
    let message = problems_of("[\"a.b\", \"West\", \"x\", \"x\"]");
    for part in [
        "t.hcl:4:15: invalid region `a.b`",
        "t.hcl:4:15: invalid additional region `West`",
        "t.hcl:4:15: invalid additional region `x`",
    ] {
        assert!(message.contains(part), "{part}\n{message}");
    }
}

#[test]
fn a_misplaced_cluster_or_saved_value_is_reported() {
    let steps = "cluster {\nclients = 1\n}\ncall {\npath = \"/v1/${saved.id}\"\nsave = { id = \"[\" }\n}\nhold {\nlasting = saved.id\n}";
    let problems = problems_of(steps).join("\n");
    for part in [
        "must be the first step",
        "no earlier step saves `id`",
        "a `[` without `]`",
        "only `call` and `exec`",
    ] {
        assert!(problems.contains(part), "{problems}");
    }
}

#[test]
fn agents_that_cannot_exist_are_reported() {
    let steps = "restart {\non = \"server-9\"\n}\nrestart {\non = \"leader\"\n}\nrestart {\non = \
                 \"srv1\"\n}\nrestart {\non = any\n}\nrestart {\non = any(servr)\n}\nrestart {\non = \
                 node_running(\"web\")\n}";
    assert_starts(
        &problems_of(steps),
        &[
            "7:6: `server-9` may not exist: the scenario needs 3 servers and 3 clients",
            "10:6: `leader` is a word, not a name: write it without quotes",
            "13:6: `srv1` is not the name of an agent",
            "16:6: `any` takes `server` or `client`: `any(server)`",
            "19:10: unknown role `servr` (did you mean `server`?)",
            "22:19: no earlier step submits the job `web`",
        ],
    );
}

#[test]
fn job_files_are_read_relative_to_the_scripts_folder() {
    let folder = tempfile::tempdir().expect("a folder of our own");
    let write = |name: &str, text: &str| {
        std::fs::write(folder.path().join(name), text).expect("it can be written");
    };
    write("web.nomad.hcl", "job \"web\" {\n");
    write("none.nomad.hcl", "# nothing\n");
    write(
        "good.nomad.hcl",
        "variable \"v\" {\n  type = string\n}\njob \"good\" {\n  group \"g\" {}\n}\n",
    );
    let script = |steps: &str| {
        let text = format!("scenario \"t\" {{\ndescription = \"d\"\n{steps}\n}}\n");
        read("t.hcl", &text, Some(folder.path()), &BTreeMap::new())
    };
    let problems_of = |steps: &str| script(steps).expect_err("something is wrong").to_string();
    let message = problems_of("submit {\njob = \"wep.nomad.hcl\"\n}");
    assert!(message.starts_with("t.hcl:4:7: job file `"), "{message}");
    assert!(
        message.ends_with("does not exist (did you mean `web.nomad.hcl`?)"),
        "{message}"
    );
    let message = problems_of("submit {\njob = \"web.nomad.hcl\"\n}\nscale {\njob = \"x\"\n}");
    assert!(message.contains("web.nomad.hcl:1:"), "{message}");
    assert!(
        !message.contains("submits job"),
        "what follows from it is not reported: {message}"
    );
    let message = problems_of("submit {\njob = \"none.nomad.hcl\"\n}");
    assert!(message.contains("expected one `job \"NAME\""), "{message}");
    let message = problems_of("submit {\njob = \"good.nomad.hcl\"\n}");
    assert!(
        message.contains("good.nomad.hcl:1:1: job variable `v` has no default"),
        "{message}"
    );
    let message = problems_of("submit {\njob = \"good.nomad.hcl\"\nvariables = { w = 1 }\n}");
    assert!(
        message.contains("has no variable `w` (expected `v`)"),
        "{message}"
    );
    let message = problems_of("submit {\njob = builtin.whoam\n}");
    assert!(
        message.contains("unknown built-in job `whoam` (did you mean `whoami`?)"),
        "{message}"
    );
    let read = script("submit {\njob = \"good.nomad.hcl\"\nvariables = { v = \"2\" }\n}");
    let Some(Step::Submit(Submit { name, hcl, .. })) = read.expect("it is right").steps.pop()
    else {
        panic!("a submit");
    };
    assert_eq!(name, "good");
    assert!(hcl.contains("default = \"2\""), "{hcl}");
}

#[test]
fn variables_have_types_and_can_be_set_by_the_caller() {
    let text = "scenario \"t\" {\n  description = \"d\"\n  hold {\n    lasting = var.time\n  }\n  \
                start \"writer\" {\n    rate = var.rate * 2\n  }\n  stop {}\n}\nvariable \"time\" \
                {\n  type = duration\n  default = \"1s\"\n}\nvariable \"rate\" {\n  type = number\n  \
                default = 5\n}\n";
    let given = |pairs: &[(&str, &str)]| -> BTreeMap<String, String> {
        let pairs = pairs.iter();
        pairs
            .map(|(k, v)| ((*k).to_owned(), (*v).to_owned()))
            .collect()
    };
    let scenario = read("t.hcl", text, None, &given(&[("time", "3s")])).expect("it is right");
    assert_eq!(scenario.steps[0].to_string(), "wait 3 s");
    assert_eq!(
        scenario.steps[1].to_string(),
        "start 10 writes/s through all servers"
    );
    let error = read("t.hcl", text, None, &given(&[("time", "3"), ("rate", "x")]));
    let error = error.expect_err("both are wrong").to_string();
    assert!(error.contains("`3` has no unit"), "{error}");
    assert!(error.contains("`x` is not a number"), "{error}");
}

#[test]
fn a_script_without_steps_or_with_invalid_needs_is_refused() {
    let problems_of = |text: &str| {
        let read = read("t.hcl", text, None, &BTreeMap::new());
        read.expect_err("something is wrong").to_string()
    };
    assert!(problems_of("").contains("expected `scenario \"NAME\""));
    assert!(problems_of("scenario \"x\" {").starts_with("t.hcl:1:"));
    let text = "scenario \"x\" {\n  description = \"d\"\n}\n";
    assert!(problems_of(text).contains("no step"));
    assert!(
        problems_of("scenario \"X y\" {\n  hold {\n    lasting = \"1s\"\n  }\n}\n")
            .contains("lower-case")
    );
    let text = "scenario \"a\" {\n description = \"d\"\n needs {\n  severs = 3\n  capabilities = \
                [\"paus\"]\n  nomad = \"new\"\n  max_time_scale = 0\n }\n stop {}\n}\n";
    let message = problems_of(text);
    for part in [
        "did you mean `servers`?",
        "did you mean `pause`?",
        "`nomad` takes a version",
        "`max_time_scale` takes a whole number from 1 to 100",
        "there is nothing to stop here",
    ] {
        assert!(message.contains(part), "{part}\n{message}");
    }
}

#[test]
fn an_incident_needs_a_description_and_a_link() {
    let steps =
        "  incident {\n    what = \"all was lost\"\n    link = \"https://example.org\"\n  }";
    let read = with_steps(&format!("{steps}\n  snapshot {{}}")).unwrap();
    let incident = RealIncident {
        what: "all was lost".to_owned(),
        link: "https://example.org".to_owned(),
    };
    assert_eq!((read.incidents, read.steps.len()), (vec![incident], 2));
    let wrong = "  incident \"x\" {\n    what = \"\"\n    lnik = \"https://example.org\"\n  }";
    assert_starts(
        &problems_of(wrong),
        &[
            "6:3: `incident` lacks `link`, where to read about it",
            "6:12: `incident` takes no label",
            "7:12: `what` takes a quoted string",
            "8:5: unknown argument `lnik` of `incident` (did you mean `link`?)",
        ],
    );
    let script = "  incident {\n    what = \"x\"\n    link = \"javascript:alert(1)\"\n  }";
    assert_starts(
        &problems_of(script),
        &["8:12: `link` takes an address that begins"],
    );
}

#[test]
fn the_reference_in_the_docs_is_up_to_date() {
    const BEGIN: &str = "<!-- reference: begin -->\n";
    const END: &str = "<!-- reference: end -->";
    let path = root().join("docs/scenario-reference.md");
    let text = std::fs::read_to_string(&path).expect("the document is there");
    let (head, rest) = text
        .split_once(BEGIN)
        .expect("it marks the reference's begin");
    let (shown, tail) = rest.split_once(END).expect("it marks the reference's end");
    let of_tests = regex::Regex::new(r"### `test_log`[^#]*|\| `test-crash`.*\n").unwrap();
    let wanted = of_tests
        .replace_all(&reference::reference(), "")
        .into_owned();
    if std::env::var_os("REHEARSE_UPDATE_DOCS").is_some() {
        let whole = format!("{head}{BEGIN}{wanted}{END}{tail}");
        std::fs::write(&path, whole).expect("it can be written");
    } else {
        assert_eq!(
            shown, wanted,
            "REHEARSE_UPDATE_DOCS=1 cargo test -p rehearse-scenario reference"
        );
    }
}

#[test]
fn restart_engine_must_affect_every_agent() {
    let on = |pick: &str| format!("  inject \"restart-engine\" {{\n    on = {pick}\n  }}");
    let message = "7:10: `restart-engine` affects every agent: use `on = everyone`";
    for pick in ["leader", "all(server)", "\"client-1\""] {
        assert_starts(&problems_of(&on(pick)), &[message]);
    }
    let scenario = with_steps(&on("everyone")).unwrap();
    assert!(scenario.needs().contains(&Capability::RestartEngine));
    assert_eq!(scenario.data_size(), None);
    let fills = with_steps("  inject \"full-disk\" {\n    on = leader\n  }").unwrap();
    assert_eq!(fills.data_size(), Some(DataSize::USUAL));
}

#[test]
fn a_check_without_a_server_to_ask_is_reported() {
    let problems = |steps: &str| {
        let text = format!("scenario \"test\" {{\n  description = \"a law\"\n{steps}\n}}\n");
        match read("t.hcl", &text, None, &BTreeMap::new()) {
            Ok(_) => Vec::new(),
            Err(error) => error.problems.iter().map(ToString::to_string).collect(),
        }
    };
    let expect = "expect \"no_leader\" { within = \"5s\" }";
    for (on, fault, heal, expected) in [
        ("all(server)", "kill", "", true),
        ("everyone", "pause", "heal \"pause\" { of = client }", true),
        (
            "[\"server-1\", \"server-2\", \"server-3\"]",
            "stop",
            "",
            true,
        ),
        ("all(server)", "kill", "heal \"kill\" {}", false),
        ("majority", "kill", "", false),
        // The HTTP API of these servers still works.
        ("all(server)", "block-rpc", "", false),
    ] {
        let steps = format!("inject \"{fault}\" {{ on = {on} }}\n{heal}\n{expect}");
        let found = problems(&steps);
        let is_reported = found
            .iter()
            .any(|problem| problem.contains("none can be asked"));
        assert_eq!(is_reported, expected, "{steps}: {found:?}");
        assert_eq!(found.len(), usize::from(expected), "{steps}: {found:?}");
    }
}

#[test]
fn a_probe_that_needs_no_server_is_accepted_while_all_are_down() {
    let tasks = "job = \"whoami\"\nrunning = 1";
    for (probe, args, is_accepted) in [
        ("consul_leader", String::new(), true),
        ("log", "on = last\ncontains = \"a\"".to_owned(), true),
        ("log", "on = leader\ncontains = \"a\"".to_owned(), false),
        ("client_tasks", format!("{tasks}\non = all(client)"), true),
        (
            "client_tasks",
            format!("{tasks}\non = node_running(\"whoami\")"),
            false,
        ),
        ("client_tasks", tasks.to_owned(), false),
    ] {
        let text = format!(
            "scenario \"a\" {{\ndescription = \"a\"\nsubmit {{ job = builtin.whoami }}\n\
             inject \"kill\" {{ on = all(server) }}\nexpect \"{probe}\" {{\n{args}\nwithin = \"5s\"\n}}\n}}"
        );
        let scenario = read("a.scenario.hcl", &text, None, &BTreeMap::new());
        assert_eq!(scenario.is_ok(), is_accepted, "{text}: {scenario:?}");
    }
}

#[test]
fn a_key_with_dots_is_told_to_get_quotes() {
    for key in ["server.x", "client.meta.rack", "Servers[0].Voter"] {
        let problems = problems_of(&format!(
            "configure {{\non = leader\nset = {{\n# why\n{key} = \"1\"\n}}\n}}"
        ));
        assert_eq!(
            problems,
            [format!("10:1: the key `{key}` needs quotes: `\"{key}\"`")]
        );
    }
    let problems = problems_of("configure {\non = leader\nset = { var.x = \"1\" }\n}");
    assert_starts(&problems, &["8:9: unknown variable `x`"]);
}

#[test]
fn the_keys_types_and_roles_of_settings_are_checked_at_their_lines() {
    let script = |setting: &str| ScenarioSource {
        name: "a".to_owned(),
        file: "a".to_owned(),
        text: format!(
            "scenario \"a\" {{\ndescription = \"a\"\nconfigure {{\non = leader\nset = {{\n{setting}\n}}\n}}\n}}\n"
        ),
        folder: None,
    };
    for (setting, expected) in [
        (
            r#""server.heartbeat_grase" = "5s""#,
            "did you mean `server.heartbeat_grace`",
        ),
        (r#""tls.htp" = true"#, "did you mean `tls.http`"),
        (r#""server.heartbeat_grace" = 5"#, "expected a duration"),
    ] {
        // A run may skip the scenario, and must then run the others.
        script(setting).read(&BTreeMap::new()).unwrap();
        let wrong = script(setting).parse(&BTreeMap::new()).wrong_settings;
        assert_eq!(wrong, script(setting).parse(&BTreeMap::new()).warnings);
        let error = wrong[0].to_string();
        assert!(
            error.starts_with("a:6:1: ") && error.contains(expected),
            "{error}"
        );
    }
    for (setting, warnings) in [
        (r#""acl.enabled" = false"#, 0),
        (r#""client.node_pool" = "green""#, 1),
    ] {
        script(setting).read(&BTreeMap::new()).unwrap();
        assert_eq!(
            script(setting).parse(&BTreeMap::new()).warnings.len(),
            warnings
        );
    }
}

#[test]
fn the_first_server_beyond_the_last_address_gets_a_warning() {
    for (added, expected) in [(6, 0), (7, 1), (10, 1)] {
        let parsed = with_warnings(&"add_server {}\n".repeat(added));
        parsed.scenario.unwrap();
        assert_eq!(parsed.warnings.len(), expected, "{added}");
        for warning in parsed.warnings.iter().map(ToString::to_string) {
            assert!(warning.starts_with("a:9:1: ") && warning.contains("`server-9`"));
        }
    }
}

fn with_warnings(steps: &str) -> super::ParsedScript {
    let script = ScenarioSource {
        name: "a".to_owned(),
        file: "a".to_owned(),
        text: format!("scenario \"a\" {{\ndescription = \"a\"\n{steps}}}\n"),
        folder: None,
    };
    script.parse(&BTreeMap::new())
}

#[test]
fn a_second_network_fault_of_an_agent_gets_a_warning() {
    let (one, two) = ("\"server-1\"", "\"server-2\"");
    for (first, between, second, expected) in [
        (one, "", one, 1),
        (one, "", two, 0),
        ("leader", "", "last", 1),
        ("leader", "", one, 1),
        ("each", "", "each", 1),
        ("any(client)", "", one, 0),
        ("leader", "", "leader", 0),
        ("leader", "restart { on = follower }", "last", 0),
        (one, "heal \"isolate\" {}", one, 0),
        ("everyone", "heal \"isolate\" { of = client }", one, 1),
    ] {
        let steps = format!(
            "for_each {{\nagents = follower\ninject \"isolate\" {{ on = {first} }}\n{between}\ninject \"mute\" {{ on = {second} }}\nheal \"isolate\" {{}}\nheal \"mute\" {{}}\n}}\n"
        );
        let parsed = with_warnings(&steps);
        parsed.scenario.unwrap();
        assert_eq!(parsed.warnings.len(), expected, "{steps}");
    }
    for (agents, on, expected) in [
        ("followers", one, 1),
        ("followers", "each", 0),
        (one, "each", 0),
        ("followers", "any(client)", 0),
    ] {
        let steps =
            format!("for_each {{\nagents = {agents}\ninject \"isolate\" {{ on = {on} }}\n}}\n");
        assert_eq!(with_warnings(&steps).warnings.len(), expected, "{steps}");
    }
    for script in super::built_in_scripts() {
        let warnings = format!("{:?}", script.parse(&BTreeMap::new()).warnings);
        assert!(!warnings.contains("network fault"), "{warnings}");
    }
}

#[test]
fn a_label_in_the_place_of_a_step_leads_to_its_step() {
    for (word, step) in [
        ("kill", "inject \"kill\""),
        ("voters", "expect \"voters\""),
        ("leader_watch", "start \"leader_watch\""),
        ("sleep", "hold"),
    ] {
        let error = with_warnings(&format!("{word} {{}}\n"))
            .scenario
            .unwrap_err();
        let text = error.problems[0].to_string();
        assert!(
            text.ends_with(&format!("(did you mean `{step}`?)")),
            "{text}"
        );
    }
}
