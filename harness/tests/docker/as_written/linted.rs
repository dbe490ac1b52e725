//! `lint` and `up --from` agree. The boots are recordings, so no test here needs a container.

use nomad_harness::failure::Failure;
use rehearse_first_boot::from_terraform::{ClusterDraft, FromError, FromOptions};
use rehearse_nomad::spec::{Arch, ClusterSpec};
use rehearse_plan::aws::AwsCluster;
use rehearse_plan::lint::{self, LintFinding, LintImpact, LintSeverity};
use rehearse_terraform::VariableInputs;

use super::mistakes::{DOUBTFUL, HEALTHY, OF_FILES, OF_JOINING, OF_SCRIPTS};
use super::{CLIENT, DATA, Edit, MAIN, SERVER, configuration};
use crate::recordings;

crate::tests! {
    lint_contradicts_no_recorded_boot: [],
    what_keeps_agents_apart_is_reported_before_they_start_at_the_line_of_lint: [],
    a_setting_that_an_option_or_a_download_may_give_is_not_called_missing: [],
    a_static_join_removes_only_its_own_obstacles: [],
    a_file_that_only_the_shell_completes_is_not_taken_for_empty: [],
    only_a_certain_obstacle_overrules_a_doubt: [],
    a_failing_search_beside_a_right_address_is_no_obstacle: [],
    a_guess_of_lint_does_not_fail_a_boot: [],
}

const ADDRESS: &str = "${server}";
const LOOPBACK: Edit<'_> = (CLIENT, ADDRESS, "127.0.0.1");
const REGION: Edit<'_> = (CLIENT, DATA, "@region = \"eu\"\n");
const THREE: Edit<'_> = (SERVER, "bootstrap_expect = 1", "bootstrap_expect = 3");
const ONLY_UDP: Edit<'_> = (MAIN, "\"-1\"", "\"udp\"");
const SEARCH: Edit<'_> = (CLIENT, ADDRESS, "provider=aws tag_key=a tag_value=b");
const FAR_SEARCH: Edit<'_> = (
    CLIENT,
    ADDRESS,
    "provider=aws tag_key=a tag_value=b region=us-east-1",
);
const PROFILE: Edit<'_> = (MAIN, "\"client\" {", "@\n  iam_instance_profile = \"a\"");

/// What both commands say about one configuration.
#[derive(Debug)]
struct Verdicts {
    /// The errors of `lint` that say that the cluster does not start.
    errors: Vec<LintFinding>,
    exit: i32,
    /// The error of `up`, with its hint.
    text: String,
}

type SetOption = fn(&mut FromOptions<'_>);

fn verdicts(edits: &[Edit<'_>], recording: &str, set_option: SetOption) -> Verdicts {
    let folder = configuration(edits);
    let dir = folder.path();
    let configuration = rehearse_terraform::read(dir, &VariableInputs::default()).unwrap();
    let aws = AwsCluster::of(&configuration, dir);
    let mut errors = lint::check(&configuration, &aws, &[]);
    errors.retain(|finding| {
        finding.severity == LintSeverity::Error && finding.effect == LintImpact::Start
    });
    let mut options = FromOptions {
        dir,
        inputs: Some(VariableInputs::default()),
        leave_out: &[],
        only_region: None,
        static_join: false,
        has_consul: false,
    };
    set_option(&mut options);
    let draft = ClusterDraft::new(configuration, aws, Vec::new(), options).unwrap();
    let recording = serde_json::from_str(recording).unwrap();
    let outcome = draft.judge(recording, &mut ClusterSpec::new("recorded", Arch::Amd64));
    let (exit, text) = outcome.err().map(exit_and_text).unwrap_or_default();
    Verdicts { errors, exit, text }
}

fn exit_and_text(error: FromError) -> (i32, String) {
    let text = format!("{error}\n{}", error.hint().unwrap_or_default());
    (Failure::from(error).code() as i32, text)
}

/// Changes the agents' settings both in the scripts of a recorded case, and on the disks of its recording.
fn changed(case: &str, edits: &[Edit<'_>], set_option: SetOption) -> Verdicts {
    let escaped = |text: &str| text.escape_default().to_string();
    let mut recording = recordings::read(&format!("boots/{case}"));
    for (file, old, new) in edits {
        if let Some(name) = file.strip_suffix(".sh") {
            let [old, new] = [*old, &new.replace('@', old)]
                .map(|text| escaped(&text.replace(ADDRESS, "192.0.2.10")));
            let machine = &mut recording["machines"][format!("aws_instance.{name}")];
            let text = machine.to_string();
            assert!(text.contains(&old), "{old}");
            *machine = text.replace(&old, &new).parse().unwrap();
        }
    }
    let mut cases = HEALTHY.iter().chain(DOUBTFUL);
    let (_, own, _) = cases.find(|(name, ..)| *name == case).unwrap();
    verdicts(&[own, edits].concat(), &recording.to_string(), set_option)
}

/// `lint` may miss what only a boot shows. But if it says that a cluster does not start, the boot must fail.
fn lint_contradicts_no_recorded_boot() {
    let mut same_line = Vec::new();
    for (name, edits, _) in [HEALTHY, OF_SCRIPTS, OF_FILES, OF_JOINING, DOUBTFUL].concat() {
        let recording = recordings::read(&format!("boots/{name}")).to_string();
        let seen = verdicts(edits, &recording, |_| {});
        assert!(
            seen.errors.is_empty() || seen.exit == 20,
            "{name}: {seen:#?}"
        );
        if seen.name_the_same_line() {
            same_line.push(name);
        }
    }
    for name in ["no-licence", "other-region", "role-for-rds", "unknown-key"] {
        assert!(same_line.contains(&name), "{name}: {same_line:?}");
    }
}

impl Verdicts {
    fn name_the_same_line(&self) -> bool {
        let words: Vec<&str> = self.text.split_whitespace().collect();
        self.errors
            .iter()
            .any(|error| words.contains(&error.site.to_string().as_str()))
    }
}

fn what_keeps_agents_apart_is_reported_before_they_start_at_the_line_of_lint() {
    let cases: [(&[Edit<'_>], _, _); 7] = [
        (
            &[ONLY_UDP],
            "clients-cannot-reach-servers",
            "allow that port",
        ),
        (&[LOOPBACK], "join-address-wrong", "--static-join"),
        (&[REGION], "region-without-servers", "the same `region`"),
        (&[THREE], "expect-mismatch", "set `bootstrap_expect`"),
        (&[SEARCH], "discovery-without-role", "--static-join"),
        (&[SEARCH, PROFILE], "join-tag-missing", "--static-join"),
        (
            &[FAR_SEARCH, PROFILE],
            "join-region-differs",
            "--static-join",
        ),
    ];
    for (edits, rule, hint) in cases {
        let mut seen = changed("healthy", edits, |_| {});
        seen.errors.retain(|error| error.rule == rule);
        assert!(
            seen.exit == 20 && seen.name_the_same_line() && seen.text.contains(hint),
            "{rule}: {seen:#?}"
        );
    }
}

fn a_static_join_removes_only_its_own_obstacles() {
    for (edit, expected) in [(LOOPBACK, 0), (SEARCH, 0), (ONLY_UDP, 20), (THREE, 20)] {
        let seen = changed("healthy", &[edit], |options| options.static_join = true);
        assert_eq!(seen.exit, expected, "{edit:?}");
    }
}

fn only_a_certain_obstacle_overrules_a_doubt() {
    for (edit, exit) in [
        (LOOPBACK, 31),
        (REGION, 31),
        (ONLY_UDP, 20),
        (THREE, 20),
        (SEARCH, 20),
    ] {
        let seen = changed("downloaded-script", &[edit], |_| {});
        assert_eq!(seen.exit, exit, "{edit:?}: {seen:#?}");
    }
}

fn a_failing_search_beside_a_right_address_is_no_obstacle() {
    let both = (CLIENT, ADDRESS, "@\", \"provider=aws tag_key=a tag_value=b");
    let seen = changed("healthy", &[both, PROFILE], |_| {});
    assert_eq!(seen.exit, 0, "{seen:#?}");
}

/// A subnet without a route to the internet.
const NO_ROUTE: [Edit<'_>; 2] = [
    (
        MAIN,
        "resource \"aws_instance\" \"server\" {",
        "@\n  subnet_id = aws_subnet.a.id",
    ),
    (
        MAIN,
        "resource \"aws_instance\"",
        "resource \"aws_vpc\" \"a\" {}\nresource \"aws_subnet\" \"a\" {\n  vpc_id = aws_vpc.a.id\n}\n@",
    ),
];

fn a_guess_of_lint_does_not_fail_a_boot() {
    let seen = changed("healthy", &NO_ROUTE, |_| {});
    let rules = Vec::from_iter(seen.errors.iter().map(|error| error.rule));
    assert!(rules == ["no-way-out"] && seen.exit == 0, "{seen:#?}");
}

fn a_setting_that_an_option_or_a_download_may_give_is_not_called_missing() {
    let options = "echo 'FLAGS=-bootstrap-expect=1 -servers=a' > /etc/default/nomad\n@";
    let download = "aws s3 sync s3://a /etc/nomad.d/\n@";
    for (command, expected) in [("@", 2), (options, 0), (download, 0)] {
        let folder = configuration(&[
            (SERVER, "bootstrap_expect = 1", ""),
            (CLIENT, "servers = [\"${server}\"]", ""),
            (SERVER, "systemctl", command),
            (CLIENT, "systemctl", command),
        ]);
        let configuration =
            rehearse_terraform::read(folder.path(), &VariableInputs::default()).unwrap();
        let aws = AwsCluster::of(&configuration, folder.path());
        let mut findings = lint::check(&configuration, &aws, &[]);
        findings.retain(|finding| ["expect-mismatch", "join-absent"].contains(&finding.rule));
        assert_eq!(findings.len(), expected, "{command}: {findings:?}");
    }
}

fn a_file_that_only_the_shell_completes_is_not_taken_for_empty() {
    let edits = [
        (
            SERVER,
            "server {",
            "END\nN=$(echo 1)\ncat >> /etc/nomad.d/nomad.hcl <<END\n@",
        ),
        (SERVER, "expect = 1", "expect = $N"),
    ];
    let seen = verdicts(
        &edits,
        &recordings::read("boots/healthy").to_string(),
        |_| {},
    );
    assert!(seen.errors.is_empty() && seen.exit == 0, "{seen:#?}");
}
