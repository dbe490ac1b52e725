use super::{Mistake, ScriptWords, ShellScript};

fn programs(text: &str) -> String {
    let script = ShellScript::read(text);
    assert_eq!(script.mistake, None, "{text}");
    let programs: Vec<&str> = script.commands().map(|command| command.program()).collect();
    programs.join(" ").trim().to_owned()
}

#[test]
fn commands_are_found_wherever_bash_runs_them() {
    for (text, expected) in [
        ("a; b & c && d ||\n e |& f", "a b c d e f"),
        ("b \"$(a \")\")\" '$(x)' \\; x#y # z", "a b"),
        ("d `a` <(b) ${x:-$(c)} $((1 << 2)) $'\\''", "a b c d"),
        ("b $(case $1 in x) a;; esac)", "a b"),
        ("b $( # it's\na)", "a b"),
        ("f() { a; }; function g {\nb\n}", "a b"),
        (
            "for ((i = 0; i < 2; i++)); do a; done; until b; do c; done",
            "a b c",
        ),
        ("[[ $x =~ ^(a|b)$ && 1 < 2 ]] && a", "[[ a"),
        ("x=(1 # (\n2) sudo -u b env A=1 /bin/a", "a"),
        ("a <<A <<-'B'\nx\nA\n\ty\n\tB\nb <<< x", "a b"),
        ("a <join(\",\", b.c)> <in >out; b", "a b"),
        ("false && a; true || b", "false true"),
        ("if [ '<a.b>' = c ]; then a; else b; fi", "[ a b"),
        ("case a in a) a;& b) b;; esac", "a b"),
    ] {
        assert_eq!(programs(text), expected, "{text}");
    }
}

#[test]
fn variables_that_are_assigned_one_constant_are_known() {
    let script = [
        "CONFIGDIR=/etc/nomad.d",
        "export FILE=\"$CONFIGDIR\"/nomad.hcl; OTHER='/srv'",
        "if a; then DATA=/a; else DATA=/b; fi",
        "HOST=$(hostname)",
        "TWICE=/a; TWICE=/a",
        "LIST=a; LIST+=b",
        "KEY=x; read -r KEY",
        "run --with NOT=/here",
        "for file in $CONFIGDIR/a.hcl /b.hcl; do cat $file; done",
    ];
    for (text, expected) in [
        ("$CONFIGDIR/x '$FILE'", "/etc/nomad.d/x $FILE"),
        ("${FILE}", "/etc/nomad.d/nomad.hcl"),
        ("${OTHER}_x $CONFIGDIRS", "/srv_x $CONFIGDIRS"),
        ("$DATA $HOST $LIST $KEY $NOT", "$DATA $HOST $LIST $KEY $NOT"),
        ("$TWICE", "/a"),
        ("cat $file", "cat /etc/nomad.d/a.hcl /b.hcl"),
        ("${CONFIGDIR:-/x}", "${CONFIGDIR:-/x}"),
    ] {
        let expanded = ShellScript::read(&format!("{}\n{text}", script.join("\n"))).expanded();
        assert_eq!(expanded.lines().last(), Some(expected));
    }
}

#[test]
fn a_mistake_has_the_line_of_what_stays_open_and_earlier_commands_are_kept() {
    for (text, missing) in [
        ("if b; then", "fi"),
        ("b '", "'"),
        ("b <<END\n  END", "END"),
    ] {
        let script = ShellScript::read(&format!("a\n{text}\nc\n"));
        assert_eq!(
            script.mistake,
            Some((2, Mistake::Missing(missing.to_owned())))
        );
        assert_eq!(script.pipelines[0].text, "a");
    }
}

#[rustfmt::skip]
const TOKENS: [&str; 36] = [
    "( ", "((", ")", "{ ", "}", "$(", "${", "$((", "\"$(", "\"", "'", "`", "\\", "\n", ";", ";;", "|", "&&", "<", "<(",
    "<<E", "#", "é", "a=(", "f()", "function ", "if ", "if false; then ", " fi", "for ", "while ", "case a in a) ",
    "[[ ", "! ", "sh -c ", "sh <<E\n",
];

#[test]
fn no_text_makes_it_panic_or_hang() {
    for first in TOKENS {
        ShellScript::read(&first.repeat(2000));
        for second in TOKENS {
            for third in TOKENS {
                ScriptWords::of_script(&[first, second, third].concat());
            }
        }
    }
    ShellScript::read(&"sh -c $(".repeat(50));
    let doubling: Vec<String> = (0..100).map(|n| format!("a{}=$a{n}$a{n}", n + 1)).collect();
    assert!(
        ShellScript::read(&format!("a0=x;{}", doubling.join(";")))
            .expanded()
            .len()
            < 10_000
    );
}

#[test]
fn a_printed_text_only_counts_if_something_reads_it() {
    for (text, counts) in [
        ("echo x # x", false),
        ("echo x >&2; echo x | tee -a /var/log/a", false),
        ("f() { echo x; }; f 2>&1 | tee /var/log/a", false),
        ("cat > a <<E\n# x\nb // x\nE", false),
        ("cat > a <<E\n#!/bin/sh\necho x\nE", false),
        ("cat > a <<E\nb = \"c # x\"\nE", true),
        ("echo x > a", true),
        ("echo x | sh", true),
        ("printf -v a x", true),
        ("{ echo x; } > a", true),
        ("for a in b; do echo x; done | tee a", true),
        ("for a in $b x; do c $a; done", true),
        ("f() { echo x; }; a=$(f)", true),
        ("a )\nx", true),
    ] {
        assert_eq!(
            ScriptWords::of_script(text).mention(&["x"]),
            counts,
            "{text}"
        );
    }
}

#[test]
fn an_option_is_a_whole_word() {
    let has = |text| ScriptWords::of_script(text).have_option(&["servers"]);
    for text in [
        "a '-servers' b",
        "a --servers=b",
        "A=-servers=b",
        "A=(-servers)",
    ] {
        assert!(has(text), "{text}");
    }
    assert!(!has(
        "a nomad-servers ${b}-servers <c.d>-servers --dns-servers -servers-e"
    ));
}
