//! Tests of the values of variables, and of the error messages for invalid ones.

use super::*;

/// Returns the errors of a configuration with one number, without the name of its folder.
fn read_errors(files: &[(&str, &str)], inputs: &VariableInputs) -> Vec<String> {
    let dir = tempfile::tempdir().unwrap();
    let declared = "variable \"size\" {\n  type = number\n}\n";
    std::fs::write(dir.path().join("main.tf"), declared).unwrap();
    for (name, text) in files {
        std::fs::write(dir.path().join(name), text).unwrap();
    }
    let error = crate::read(dir.path(), inputs).unwrap_err().to_string();
    let folder = format!("{}/", dir.path().display());
    error
        .lines()
        .map(|line| line.replace(&folder, ""))
        .collect()
}

#[test]
fn errors_in_values_name_the_line_or_the_option() {
    let none = VariableInputs::default();
    let expected = "variable `size`: expected a number";
    for (name, text, place) in [
        (
            "a.auto.tfvars",
            "# x\n  size = \"much\"\n",
            "a.auto.tfvars:2:3: ",
        ),
        ("a.auto.tfvars", "size = = 1\n", "a.auto.tfvars:1:8: "),
        (
            "a.auto.tfvars.json",
            "{\"a\": {\"size\": 1},\n \"size\": \"much\"}",
            "a.auto.tfvars.json:2:2: ",
        ),
        (
            "a.auto.tfvars.json",
            "{\n  \"size\": }",
            "a.auto.tfvars.json:2:11: ",
        ),
    ] {
        let errors = read_errors(&[(name, text)], &none);
        assert!(errors[0].starts_with(place), "{errors:?}");
    }
    assert_eq!(
        read_errors(&[], &none),
        ["main.tf:1:1: variable `size` has no value: expected `number`"]
    );
    let by_option = VariableInputs {
        vars: vec![("size".to_owned(), "much".to_owned())],
        ..VariableInputs::default()
    };
    let by_option = read_errors(&[], &by_option);
    assert!(
        by_option[0].starts_with(&format!("--var size: {expected}")),
        "{by_option:?}"
    );
    let by_environment = VariableInputs {
        environment: BTreeMap::from([("size".to_owned(), "much".to_owned())]),
        ..VariableInputs::default()
    };
    let by_environment = read_errors(&[], &by_environment);
    assert!(
        by_environment[0].starts_with("TF_VAR_size: "),
        "{by_environment:?}"
    );
    let not_declared = VariableInputs {
        vars: vec![
            ("size".to_owned(), "1".to_owned()),
            ("sise".to_owned(), "1".to_owned()),
        ],
        ..VariableInputs::default()
    };
    let not_declared = read_errors(&[], &not_declared);
    assert!(
        not_declared[0].ends_with("no variable `sise` is declared (did you mean `size`?)"),
        "{not_declared:?}"
    );
}

#[test]
fn the_last_option_wins() {
    let dir = tempfile::tempdir().unwrap();
    let declared =
        "variable \"size\" {\n  type = number\n}\noutput \"size\" {\n  value = var.size\n}\n";
    std::fs::write(dir.path().join("main.tf"), declared).unwrap();
    let file = dir.path().join("prod.tfvars");
    std::fs::write(&file, "size = 5\n").unwrap();
    let var = VariableOption::Var("size".to_owned(), "2".to_owned());
    let file = VariableOption::File(file);
    for (options, size) in [([&var, &file], "5"), ([&file, &var], "2")] {
        let inputs = VariableInputs {
            vars: vec![("size".to_owned(), "9".to_owned())],
            options: options.into_iter().cloned().collect(),
            ..VariableInputs::default()
        };
        let read = crate::read(dir.path(), &inputs).unwrap();
        assert_eq!(read.outputs["size"].to_text().as_deref(), Some(size));
    }
}

#[test]
fn logical_operators_do_not_evaluate_the_right_side_if_the_left_side_decides() {
    let validation_error = |condition: &str| {
        let text = format!(
            "variable \"vpc\" {{\n  type    = object({{ ids = list(string) }})\n  default = null\n  \
             validation {{\n    condition     = {condition}\n    error_message = \"no subnets\"\n  }}\n}}\n"
        );
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("main.tf"), text).unwrap();
        let read = crate::read(dir.path(), &VariableInputs::default());
        read.err().map(|error| error.to_string())
    };
    assert_eq!(
        validation_error("var.vpc == null || length(var.vpc.ids) > 0"),
        None
    );
    assert_eq!(
        validation_error("!(var.vpc != null && length(var.vpc.ids) == 0)"),
        None
    );
    for undecided in [
        "var.vpc != null || length(var.vpc.ids) > 0",
        "var.vpc == null && length(var.vpc.ids) > 0",
        "length(var.vpc.ids) > 0 || var.vpc == null",
    ] {
        let error = validation_error(undecided).expect(undecided);
        assert!(error.contains("`var.vpc` is null"), "{error}");
    }
}

#[test]
fn a_short_type_is_shown_with_its_members() {
    let tag = "object({\n  key   = string\n  value = string\n})";
    assert_eq!(
        shorten_type(tag),
        "object({ key = string, value = string })"
    );
    assert_eq!(shorten_type("list(string)"), "list(string)");
    let long = format!("list(object({{\n{}}}))", "  member = string\n".repeat(9));
    assert_eq!(shorten_type(&long), "list(object({ ... }))");
}

/// Returns the errors for values that are set with `--var`.
fn errors_with_vars(text: &str, vars: &[(&str, &str)]) -> String {
    let dir = tempfile::tempdir().unwrap();
    std::fs::write(dir.path().join("main.tf"), text).unwrap();
    let owned = |(name, value): &(&str, &str)| ((*name).to_owned(), (*value).to_owned());
    let inputs = VariableInputs {
        vars: vars.iter().map(owned).collect(),
        ..VariableInputs::default()
    };
    let read = crate::read(dir.path(), &inputs);
    read.map_or_else(|error| error.to_string(), |_| String::new())
}

#[test]
fn an_invalid_count_or_for_each_is_reported_with_its_variable() {
    let counted = |sensitive: bool| {
        format!(
            "variable \"number\" {{\n  default = 1\n  sensitive = {sensitive}\n}}\nresource \"aws_instance\" \"a\" {{\n  \
             count = var.number\n}}\nmodule \"none\" {{\n  source = \"./none\"\n  count  = 0\n}}\n"
        )
    };
    assert_eq!(errors_with_vars(&counted(false), &[("number", "2")]), "");
    let error = errors_with_vars(&counted(false), &[("number", "abc")]);
    let expected = "`count` must be a whole number, but `var.number` is `abc`: variable `number` gets \
                    this value from --var number";
    assert!(error.ends_with(expected), "{error}");
    assert!(error.contains("main.tf:6:3: "), "{error}");
    let error = errors_with_vars(&counted(true), &[("number", "abc")]);
    assert!(
        error.contains("`var.number` is a string") && !error.contains("abc"),
        "{error}"
    );
    let each = "variable \"names\" {\n  type = list(string)\n}\nresource \"aws_instance\" \"a\" {\n  for_each = var.names\n}\n";
    let error = errors_with_vars(each, &[("names", "[\"a\"]")]);
    assert!(
        error.contains("`for_each` must be a map or a set of strings, but `var.names` is a list"),
        "{error}"
    );
}

#[test]
fn errors_show_how_to_write_a_list_set_or_object() {
    for (kind, text, expected) in [
        (
            "list(string)",
            "abc",
            "an expression for a list, with strings in quotes, e.g. `[\"abc\"]`",
        ),
        ("set(number)", "[1", "an expression for a set"),
        (
            "object({ a = string })",
            "abc",
            "an expression for an object, with strings in quotes, e.g. `{ key = \"abc\" }`",
        ),
        ("map(string)", "a-b", "an expression for a map"),
    ] {
        let declared = format!("variable \"parts\" {{\n  type = {kind}\n}}\n");
        let error = errors_with_vars(&declared, &[("parts", text)]);
        assert!(
            error.starts_with("--var parts: variable `parts`: its value must be "),
            "{error}"
        );
        assert!(error.contains(expected), "{error}");
        assert_eq!(error.lines().count(), 1, "{error}");
    }
}
