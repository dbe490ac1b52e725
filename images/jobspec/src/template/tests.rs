use serde_json::json;

use super::*;
use crate::SECRET_PLACEHOLDER;

fn template(text: &str) -> Template {
    Template {
        embedded_tmpl: text.to_owned(),
        ..Template::default()
    }
}

fn env(name: &str) -> Option<String> {
    (name == "WHO").then(|| "World".to_owned())
}

fn render_text(text: &str) -> Result<String, String> {
    match render(&template(text), &env, &Answers::new())? {
        Outcome::Text(text) => Ok(text),
        Outcome::NeedsData(wanted) => Err(format!("{wanted:?}")),
    }
}

#[test]
fn templates_render_as_in_go() {
    for (text, expected) in [
        ("plain", "plain"),
        ("Hello, {{ env \"WHO\" }}!", "Hello, World!"),
        ("{{ env \"WHO\" | toUpper }}", "WORLD"),
        ("[{{ env \"NONE\" }}]", "[]"),
        ("{{ envOrDefault \"NONE\" \"x\" }}", "x"),
        ("{{ or (env \"NONE\") \"y\" }}", "y"),
        ("{{ \"a\\\"b\" | toJSON }}", "\"a\\\"b\""),
        ("a  {{- /* none */ -}}  b", "ab"),
        ("a {{/* }} */}} b", "a  b"),
        ("{{ `raw` | base64Encode }}", "cmF3"),
        ("${env} $x }}", "${env} $x }}"),
        ("{{ if env \"WHO\" }}yes{{ else }}no{{ end }}", "yes"),
        (
            "{{ if env \"NONE\" }}a{{ else if eq 1 1 }}b{{ else }}c{{ end }}",
            "b",
        ),
        ("{{ with env \"WHO\" }}{{ . }}{{ end }}", "World"),
        (
            "{{ range $i, $x := split \",\" \"a,b\" }}{{ $i }}{{ $x }}{{ end }}",
            "0a1b",
        ),
        (
            "{{ range loop 3 }}{{ if eq . 1 }}{{ continue }}{{ end }}{{ . }}{{ end }}",
            "02",
        ),
        ("{{ range loop 0 }}x{{ else }}none{{ end }}", "none"),
        (
            "{{ $x := \"a\" }}{{ if true }}{{ $x = \"b\" }}{{ end }}{{ $x }}",
            "b",
        ),
        (
            "{{ define \"t\" }}<{{ . }}>{{ end }}{{ template \"t\" \"x\" }}",
            "<x>",
        ),
        ("{{ (`{\"a\":{\"b\":[1,2]}}` | parseJSON).a.b }}", "[1 2]"),
        (
            "{{ with parseJSON `{\"a-b\":\"c\"}` }}{{ index . \"a-b\" }}{{ .none }}{{ end }}",
            "c<no value>",
        ),
        ("{{ printf \"%s-%03d %q\" \"a\" 7 \"b\" }}", "a-007 \"b\""),
        ("{{ 5 | subtract 2 }} {{ add 1 2 }}", "3 3"),
        ("{{ \"a.b\" | replaceAll \".\" \"-\" }}", "a-b"),
        ("{{ \"x\" | regexMatch \"^[xy]$\" }}", "true"),
    ] {
        assert_eq!(render_text(text).as_deref(), Ok(expected), "{text}");
    }
}

#[test]
fn errors_and_unsupported_functions_are_named() {
    for (text, name) in [
        ("{{ env \"A", "unclosed"),
        ("{{ mustEnv \"NONE\" }}", "NONE"),
        ("{{ if true }}", "`if` without `end`"),
        ("{{ launch }}", "\"launch\" not defined"),
        ("{{ .a.b-c }}", "bad number"),
        ("{{ $x }}", "undefined variable"),
        (
            "{{ define \"t\" }}{{ template \"t\" }}{{ end }}{{ template \"t\" }}",
            "maximum template depth",
        ),
        (
            "{{ range loop 9999 }}{{ range loop 9999 }}{{ . }}{{ end }}{{ end }}",
            "too much",
        ),
    ] {
        let error = render_text(text).expect_err(text);
        assert!(error.contains(name), "{text}: {error}");
    }
    let deep = format!("{{{{ {}1{} }}}}", "(".repeat(1000), ")".repeat(1000));
    assert!(render_text(&deep).is_err());
    for (text, name) in [
        ("{{ with secret \"a\" }}{{ end }}", Some("`secret`")),
        ("{{ if false }}{{ key \"a/b\" }}{{ end }}", Some("`key`")),
        (
            "{{ range nomadService \"a\" }}{{ .Address }}{{ end }}",
            None,
        ),
    ] {
        let found = not_simulated(&template(text));
        assert_eq!(
            found
                .as_deref()
                .map(|what| what.contains(name.unwrap_or("?"))),
            name.map(|_| true)
        );
    }
}

#[test]
fn delimiters_can_be_changed() {
    let template = Template {
        left_delim: "[[".to_owned(),
        right_delim: "]]".to_owned(),
        ..template("{{ kept }} [[ env \"WHO\" ]]")
    };
    let text = render(&template, &|_| Some("me".to_owned()), &Answers::new());
    assert_eq!(text, Ok(Outcome::Text("{{ kept }} me".to_owned())));
}

#[test]
fn a_template_waits_for_the_answers_of_the_servers() {
    let text = "{{ with nomadVar \" nomad/jobs/web \" }}{{ .user }}:{{ .password.Value }}{{ range .Tuples }} {{ .K }}{{ end }}{{ end }}\
                {{ range nomadService \"db\" }} {{ .Address }}:{{ .Port }}{{ end }}\
                {{ if nomadVarExists \"none\" }}?{{ end }}";
    let variable = Question::Variable("nomad/jobs/web".to_owned());
    let service = Question::Service("db".to_owned());
    let none = Question::Variable("none".to_owned());
    let mut answers = Answers::new();
    let first = render(&template(text), &env, &answers).expect("it is right");
    let all = BTreeSet::from([variable.clone(), service.clone(), none.clone()]);
    assert_eq!(first, Outcome::NeedsData(all));
    answers.insert(none, None);
    answers.insert(
        service,
        Some(json!([{ "Address": "10.0.0.1", "Port": 5432 }])),
    );
    answers.insert(variable.clone(), None);
    let second = render(&template(text), &env, &answers).expect("it is right");
    assert_eq!(
        second,
        Outcome::NeedsData(BTreeSet::from([variable.clone()])),
        "a missing variable is waited for"
    );
    answers.insert(variable, Some(json!({ "user": "u", "password": "p" })));
    let last = render(&template(text), &env, &answers);
    assert_eq!(
        last,
        Ok(Outcome::Text("u:p password user 10.0.0.1:5432".to_owned()))
    );
}

#[test]
fn placeholders_have_the_form_that_a_template_needs() {
    let placeholders = |text: &str| -> Vec<(String, Vec<String>, serde_json::Value)> {
        let calls = survey(&template(text), &env).expect("it is a template");
        let calls = calls.into_iter();
        calls
            .map(|call| {
                assert!(
                    text[call.span.clone()].starts_with(&call.function),
                    "{call:?}"
                );
                (call.function, call.arguments, call.answer)
            })
            .collect()
    };
    let one = |text: &str| placeholders(text).remove(0).2;
    assert_eq!(
        one(
            "{{ with secret \"kv/web\" }}{{ .Data.data.password }}{{ if .Data.data.port }}{{ .Data.data.port }}{{ end }}{{ end }}"
        ),
        json!({ "Data": { "data": { "password": SECRET_PLACEHOLDER, "port": "8080" } } })
    );
    assert_eq!(
        one("{{ (key \"a\" | parseJSON).b }}"),
        json!(json!({ "b": SECRET_PLACEHOLDER }).to_string())
    );
    assert_eq!(
        one("{{ with secret \"a\" }}{{ .Data.file | base64Decode }}{{ end }}"),
        json!({ "Data": { "file": "ZmFjYWRlMDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODk=" } })
    );
    assert_eq!(
        one(
            "{{ with secret \"a\" }}{{ range $k, $v := .Data.data }}{{ $k }}={{ $v }}{{ end }}{{ end }}"
        ),
        json!({ "Data": { "data": { "EXAMPLE": SECRET_PLACEHOLDER } } })
    );
    assert_eq!(
        one("{{ with nomadVar (printf \"a/%s\" (env \"WHO\")) }}{{ index . \"b-c\" }}{{ end }}"),
        json!({ "b-c": SECRET_PLACEHOLDER })
    );
    let several = placeholders(
        "{{ range service \"db\" }}{{ .Port }}{{ end }}{{ range $s := services | byTag }}{{ key $s.Name }}{{ end }}",
    );
    let names: Vec<_> = several.iter().map(|call| call.0.as_str()).collect();
    assert_eq!(names, ["service", "services", "key"]);
    let all = "{{ services | byTag }}";
    let call = survey(&template(all), &env)
        .expect("it is a template")
        .remove(0);
    assert_eq!(
        &all[call.span], "services | byTag",
        "no other function returns the input of `byTag`"
    );
}

#[test]
fn an_env_template_sets_variables() {
    let found = variables("# note\nA=1\nexport B = \"two words\"\n\nC=x=y").expect("variables");
    let shown: Vec<_> = found
        .iter()
        .map(|(k, v)| (k.as_str(), v.as_str()))
        .collect();
    assert_eq!(shown, [("A", "1"), ("B", "two words"), ("C", "x=y")]);
    assert!(variables("nonsense").is_err());
}
