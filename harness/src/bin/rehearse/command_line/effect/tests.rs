use rehearse_scenario::scenario::built_in;

use super::table::{AGENTS, COMPANIONS, PROGRAM, SHAPE};
use super::*;
use crate::Cli;
use crate::command_line::{repeat, settings};

/// The options that need no rule: they always take effect, or `clap` or the command itself refuses them.
const WITHOUT_RULE: &[(&str, &str)] = &[
    ("tour", "yes target"),
    ("up", "target timeout from snapshot keep strict job-network"),
    (
        "up",
        "job job-var job-var-file accept nomad-var acl-policy fact job-timeout",
    ),
    ("up", AGENTS),
    ("up", PROGRAM),
    ("up", COMPANIONS),
    ("run", "var list yes seed repeat strict report fleet share"),
    ("run", "restart-engine-with allow-commands"),
    ("run", "job job-var job-var-file accept"),
    (
        "run",
        "request request-header request-expect require-requests check aim",
    ),
    ("soak", "shrink report timeout share job-network"),
    (
        "conformance",
        "filter list cluster parallel patience timeout job-network",
    ),
    ("compare", "gate tolerance slack html"),
    ("inventory", "target report plain-values"),
    ("report serve", "port"),
    ("scenario check", "var"),
    ("scenario show", "source"),
    ("scenario new", "folder job"),
    ("scenario fmt", "check"),
    (
        "job check",
        "nomad-version nomad-binary drivers with with-var with-var-file var var-file",
    ),
    (
        "job run",
        "cluster var var-file timeout nomad-var host-volume acl-policy fact accept",
    ),
    ("job run", "client-files"),
    ("job test", AGENTS),
    ("job test", PROGRAM),
    ("job test", COMPANIONS),
    ("job test", SHAPE),
    ("job test", "like"),
    (
        "job test",
        "job-var job-var-file nomad-var client-files host-volume acl-policy fact accept",
    ),
    (
        "job test",
        "new-version since old-var skip-job request request-header request-expect check aim",
    ),
    (
        "job test",
        "job-network var var-file seed jobs strict report timeout render allow-commands cluster keep",
    ),
    ("job status", "cluster"),
    ("job logs", "cluster task follow tail"),
    ("job promote", "cluster"),
    ("job stop", "cluster purge"),
    ("status", "cluster"),
    ("top", "cluster once"),
    ("proxy", "cluster command"),
    ("ui", "cluster no-browser"),
    ("env", "cluster"),
    ("logs", "cluster follow tail"),
    ("exec", "cluster"),
    ("stop", "cluster"),
    ("start", "cluster add-client timeout"),
    ("down", "cluster"),
    ("sweep", "images"),
    ("plan", "run boot-image timeout once"),
    ("lint", "job boot-image sarif validate rules fail-on"),
    ("lever", "target attach attach-tag ssh-config yes"),
    ("inject", "cluster"),
    ("heal", "target yes forget"),
    ("matrix", "file when gitlab"),
    ("matrix run", "seed report"),
    ("matrix merge", "report"),
    ("config show", "all"),
    ("pki create", "dir region tfvars operator-cidr"),
    ("pki show", "dir region"),
    ("pki rotate", "dir region tfvars"),
    ("pki verify", "dir region"),
];

/// Returns the arguments of all commands, each with the name of its command.
fn arguments(command: &Command, path: &str) -> Vec<(String, Arg)> {
    let mut all = Vec::new();
    for below in command.get_subcommands() {
        let name = format!("{path}{}", below.get_name());
        all.extend(below.get_arguments().map(|arg| (name.clone(), arg.clone())));
        all.extend(arguments(below, &format!("{name} ")));
    }
    all
}

fn unclassified(cli: &Command) -> Vec<String> {
    let mut missing = Vec::new();
    for (command, arg) in arguments(cli, "") {
        let Some(option) = arg.get_long() else {
            continue;
        };
        let has_rule = RULES.iter().any(|rule| {
            matches!(rule.options, Options::These(_))
                && rule.commands.contains(&command.as_str())
                && rule.options.contains(option)
        });
        let needs_none = WITHOUT_RULE
            .iter()
            .any(|(name, list)| *name == command && is_in(list, option));
        if !has_rule && !needs_none && option != "verbose" {
            missing.push(format!("{command} --{option}"));
        }
    }
    missing
}

#[test]
fn every_option_is_classified() {
    let missing = unclassified(&Cli::command());
    assert!(
        missing.is_empty(),
        "say in effect/table.rs when these have no effect: {missing:?}"
    );
    let extended = Cli::command().mut_subcommand("run", |run| run.arg(Arg::new("new").long("new")));
    assert_eq!(unclassified(&extended), ["run --new"]);
}

#[test]
fn the_rules_name_only_options_that_exist() {
    let all = arguments(&Cli::command(), "");
    for rule in RULES {
        let list = match rule.options {
            Options::These(lists) => lists.join(" "),
            Options::AllExcept(list) => list.to_owned(),
        };
        for option in list.split(' ').filter(|option| *option != "format") {
            let exists = all.iter().any(|(command, arg)| {
                rule.commands.contains(&command.as_str()) && name_of(arg) == option
            });
            assert!(exists, "{:?} --{option}", rule.commands);
        }
    }
}

/// Parses a command line with the text of a `rehearse.hcl`.
fn parse(file: &str, line: &str) -> CommandInvocation {
    static SCENARIOS: std::sync::LazyLock<Vec<Scenario>> = std::sync::LazyLock::new(built_in);
    let command = settings::tests::without_environment(file);
    let words = std::iter::once("rehearse").chain(line.split(' '));
    let matches = command.try_get_matches_from(words).expect(line);
    let named = SCENARIOS
        .iter()
        .filter(|scenario| is_in(line, &scenario.name));
    CommandInvocation::new(&matches).with_scenarios(named)
}

#[test]
fn an_option_without_effect_is_refused_only_if_it_is_typed() {
    for (line, option, value) in [
        ("run --list", "seed", "1"),
        ("run --cluster a", "servers", "5"),
        ("run --target aws", "set", "a=1"),
        ("run --target aws", "from", "a"),
        ("run", "workers", "2"),
        ("run", "var-file", "a"),
        ("run job-rollout --cluster a", "from", "a"),
        ("run job-rollout --from a", "datacenter", "b"),
        ("run job-rollout", "agent-config", "a"),
        ("run job-rollout", "snapshot", "a"),
        ("run job-rollout", "upgrade-to", "1.11.3"),
        ("run leader-failover --job a", "new-version", "b"),
        ("run cluster-upgrade --from a", "only-region", "b"),
        ("soak --shrink a", "seed", "1"),
        ("conformance --cluster a", "engine", "binary"),
        ("up", "var", "a=1"),
        ("run job-rollout --from a", "servers", "1"),
        ("up --engine simulator", "nomad-binary", "a"),
        ("plan -", "var", "a=1"),
        ("lint", "download", "a=b"),
        ("pki create", "format", "json"),
    ] {
        let typed = format!("{line} --{option} {value}");
        let message = parse("", &typed).check().expect_err(&typed).text();
        assert!(
            message.contains(&format!("`--{option}")),
            "{typed}: {message}"
        );
        let file = format!("{} = \"{value}\"\n", option.replace('-', "_"));
        parse(&file, line).check().expect(&typed);
    }
}

#[test]
fn an_option_that_would_mislead_is_refused() {
    for (line, option) in [
        ("soak --for 1m --fleet", "--cluster=a"),
        ("run job-rollout --fleet", "--from=a"),
        ("up --engine binary", "--image=a"),
        ("up --engine release", "--nomad-binary=a"),
        ("up", "--target=aws"),
        ("up", "--real-packages"),
        ("up --from a", "--host-volume=a=all"),
        ("run --cluster a", "--client-files=a=b"),
        ("run", "--attach-tag=a=b"),
        ("run --target nomad", "--attach=a"),
        ("inventory --target nomad", "--attach=a"),
        ("inventory --attach a", "--cluster=b"),
        ("run --target aws --job a", "--nomad-var=a:b=c"),
    ] {
        parse("", line).check().expect(line);
        let failure = parse("", &format!("{line} {option}"))
            .check()
            .expect_err(option);
        let name = option.split('=').next().unwrap();
        assert!(
            failure.text().contains(&format!("`{name}` cannot be used")),
            "{failure}"
        );
    }
}

#[test]
fn options_with_an_effect_are_accepted() {
    for line in [
        "run job-rollout --from a --static-join --var-file b --repeat 2 --job c --new-version d",
        "run cluster-upgrade --from a --servers 1 --snapshot b --agent-config c --upgrade-to 1.11.3",
        "run cluster-upgrade --from a --cluster b",
        "job test a --engine binary --releases b",
        "run --list --verbose",
        "up --verbose --quiet",
        "up --host-volume a=all --client-files a=b",
        "run job-rollout --host-volume a=all --client-files a=b",
        "run --target aws --attach a --yes --job b --job-var c=1 --request d --check e --strict --keep --seed 1",
    ] {
        parse("", line).check().expect(line);
    }
}

#[test]
fn a_run_boots_a_preset_configuration_unless_it_asks_for_another_cluster() {
    let top = "from = \"a\"\n";
    let block = "run {\n  from = \"a\"\n}\n";
    for (file, line, boots) in [
        (top, "run job-rollout", true),
        (top, "run job-rollout --like b", false),
        (top, "run job-rollout --target process", false),
        (top, "run cluster-upgrade", false),
        (block, "run job-rollout", true),
        (block, "run job-rollout --cluster b", false),
        (block, "run job-rollout --target aws", false),
        ("", "run job-rollout --from a", true),
        ("", "run cluster-upgrade --from a", false),
    ] {
        let given = parse(file, line);
        assert_eq!(given.boots_for(&given.scenarios[0]), boots, "{file}{line}");
    }
}

#[test]
fn the_command_that_repeats_a_run_has_no_option_without_effect() {
    let file = "servers = 5\nfrom = \"a\"\nstatic_join = true\nupgrade_to = \"1.11.3\"\n";
    for (line, expected) in [
        ("run job-rollout", " --from a --static-join"),
        (
            "run job-rollout --target process",
            " --target process --servers 5",
        ),
        ("run job-rollout --cluster b", " --cluster b"),
        ("run job-rollout --from c", " --from c --static-join"),
    ] {
        assert_eq!(repeat::options(&parse(file, line)), expected);
    }
}

#[test]
fn an_option_is_not_repeated_without_the_one_that_gave_it_an_effect() {
    let line = "run job-rollout --engine binary --upgrade-to 1.11.3 --releases a";
    let options = repeat::options(&parse("", line));
    assert_eq!(options, " --engine binary");
}

#[test]
fn a_preset_without_effect_is_dropped_before_the_command_gets_it() {
    for (file, line, expected) in [
        ("attach = \"infra\"", "run leader-failover", &["attach"][..]),
        (
            "attach = \"infra\"",
            "run leader-failover --target aws",
            &[],
        ),
        (
            "run { jobs = 2 }",
            "run leader-failover --target nomad",
            &["jobs"],
        ),
        ("run { jobs = 2 }", "run leader-failover", &[]),
        // `fact` would have no effect only on the live cluster, which gives way.
        (
            "target = \"aws\"\nfact = [\"a\"]",
            "run app --job a --cluster mine",
            &["target"],
        ),
    ] {
        let dropped = parse(file, line).presets_without_effect();
        assert_eq!(dropped, expected, "{file}: {line}");

        let command = settings::tests::without_environment(file);
        let command = settings::without_presets(command, "run", &dropped);
        let words = std::iter::once("rehearse").chain(line.split(' '));
        let rest = CommandInvocation::new(&command.try_get_matches_from(words).unwrap());
        assert!(
            expected.iter().all(|option| !rest.has(option)),
            "{file}: {line}"
        );
    }
}
