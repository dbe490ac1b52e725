use nomad_harness::scenario::built_in;

use super::table::WITHOUT_RULE;
use super::*;
use crate::Cli;
use crate::command_line::{repeat, settings};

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
        if !has_rule && !needs_none {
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
fn parse(file: &str, line: &str) -> Invocation {
    static SCENARIOS: std::sync::LazyLock<Vec<Scenario>> = std::sync::LazyLock::new(built_in);
    let (command, settings) = settings::without_environment(file);
    let words = std::iter::once("rehearse").chain(line.split(' '));
    let matches = command.try_get_matches_from(words).expect(line);
    let named = SCENARIOS
        .iter()
        .filter(|scenario| is_in(line, &scenario.name));
    Invocation::new(&matches, &settings).with_scenarios(named)
}

#[test]
fn an_option_without_effect_is_refused_only_if_it_is_typed() {
    for (line, option, value) in [
        ("run --list", "seed", "1"),
        ("run --on a", "servers", "5"),
        ("run --target aws", "set", "a=1"),
        ("run --target aws", "from", "a"),
        ("run", "workers", "2"),
        ("run", "var-file", "a"),
        ("run job-rollout --on a", "from", "a"),
        ("run job-rollout --from a", "datacenter", "b"),
        ("run job-rollout", "agent-config", "a"),
        ("run job-rollout", "snapshot", "a"),
        ("run job-rollout", "upgrade-to", "1.11.3"),
        ("run leader-failover --job a", "new-version", "b"),
        ("run cluster-upgrade --from a", "only-region", "b"),
        ("soak --shrink a", "seed", "1"),
        ("soak --for 1m --fleet", "on", "a"),
        ("conformance --on a", "engine", "binary"),
        ("up", "var", "a=1"),
        ("up --engine binary", "image", "a"),
        ("plan -", "var", "a=1"),
        ("lint", "download", "a=b"),
        ("compare a b", "var", "a=1"),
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
    assert!(parse("from = \"a\"\n", "up --servers 5").check().is_err());
}

#[test]
fn options_with_an_effect_are_accepted() {
    for line in [
        "run job-rollout --from a --static-join --var-file b --repeat 2 --job c --new-version d",
        "run cluster-upgrade --from a --servers 1 --snapshot b --agent-config c --upgrade-to 1.11.3",
        "run cluster-upgrade --from a --on b",
        "run --target aws --attach a --yes --job b --job-var c=1 --request d --check e --strict --keep-failed --seed 1",
    ] {
        parse("", line).check().expect(line);
    }
}

#[test]
fn a_configuration_for_all_commands_is_not_booted_by_a_run() {
    let block = "run {\n  from = \"a\"\n}\n";
    for (file, line, boots) in [
        ("from = \"a\"\n", "run job-rollout", false),
        (block, "run job-rollout", true),
        (block, "run job-rollout --on b", false),
        (block, "run job-rollout --target aws", false),
        ("", "run job-rollout --from a", true),
        ("", "run cluster-upgrade --from a", false),
    ] {
        let given = parse(file, line);
        assert_eq!(given.boots_for(&given.scenarios[0]), boots, "{file}{line}");
    }
}

#[test]
fn the_command_that_repeats_a_run_has_no_option_that_is_refused() {
    let file = "servers = 5\nfrom = \"a\"\nstatic_join = true\nupgrade_to = \"1.11.3\"\n";
    for (line, expected) in [
        ("run job-rollout", " --servers 5"),
        ("run job-rollout --on b", " --on b"),
        ("run job-rollout --from c", " --from c --static-join"),
    ] {
        assert_eq!(repeat::options(&parse(file, line)), expected);
    }
}
