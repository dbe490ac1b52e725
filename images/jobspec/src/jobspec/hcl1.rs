//! Converts HCL 1, the format of job files before Nomad 1.0, to HCL 2.
//!
//! HCL 1 has fewer rules. It allows commas between arguments, several arguments in a line, quoted
//! names, and `=` before a block. The node or the task always replaces its `${...}`.

use rehearse_hcl::without_templates;

use super::fields::{Form, fields};
use super::types::Type;
use crate::hcl1_tokens::{Token, Tokens};

/// The maximum depth of blocks and lists.
const MAX_DEPTH: usize = 30;

/// Converts a file from HCL 1; `None` if it is not valid. Each argument stays in its line, if HCL 2 allows that.
pub fn from_hcl1(text: &str) -> Option<String> {
    let mut writer = Writer {
        tokens: Tokens::new(text),
        out: String::new(),
        line: 1,
    };
    writer.write_items(&mut vec!["file".to_owned()], true)?;
    (writer.tokens.peek() == Token::End).then_some(writer.out)
}

/// Returns a text in quotes. Those that it contains inside of `${...}` are escaped.
fn quoted(text: &str) -> String {
    let (mut out, mut is_escaped) = (String::from('"'), false);
    for c in without_templates(text).chars() {
        if c == '"' && !is_escaped {
            out.push('\\');
        }
        out.push(c);
        is_escaped = c == '\\' && !is_escaped;
    }
    out + "\""
}

fn is_in_name(c: char) -> bool {
    c.is_alphanumeric() || matches!(c, '_' | '-')
}

struct Writer<'a> {
    tokens: Tokens<'a>,
    out: String,
    /// The current line of the output.
    line: usize,
}

impl Writer<'_> {
    fn write(&mut self, text: &str) {
        self.line += text.matches('\n').count();
        self.out.push_str(text);
    }

    /// Begins a new line. Adds empty lines so that line numbers stay the same.
    fn begin_line(&mut self) {
        if !self.out.is_empty() && !self.out.ends_with('\n') {
            self.write("\n");
        }
        while self.line < self.tokens.line {
            self.write("\n");
        }
    }

    /// Converts the content of a block or an object up to its end.
    fn write_items(&mut self, path: &mut Vec<String>, in_block: bool) -> Option<()> {
        if path.len() > MAX_DEPTH {
            return None;
        }
        while !matches!(self.tokens.peek(), Token::End | Token::Sign('}')) {
            self.begin_line();
            self.write_item(path, in_block)?;
            self.tokens.skip(',');
        }
        Some(())
    }

    fn write_item(&mut self, path: &mut Vec<String>, in_block: bool) -> Option<()> {
        let (Token::Word(name) | Token::Text(name)) = self.tokens.take() else {
            return None;
        };
        let is_name = name.starts_with(|c: char| c.is_alphabetic() || c == '_')
            && name.chars().all(is_in_name);
        if !in_block {
            let key = if is_name { name } else { &quoted(name) };
            self.write(&format!("{key} = "));
            self.tokens.skip('=');
            return self.write_value(path, None);
        }
        if !is_name {
            return None;
        }
        let mut labels = String::new();
        while let Token::Text(label) = self.tokens.peek() {
            self.tokens.take();
            labels.push_str(&format!(" {}", quoted(label)));
        }
        let has_equals = self.tokens.skip('=');
        let is_object = self.tokens.peek() == Token::Sign('{');
        // The table does not contain the options of drivers.
        let in_driver_config = path.iter().any(|name| name == "config");
        let names: Vec<&str> = path.iter().map(String::as_str).collect();
        let form = fields(&names).filter(|_| !in_driver_config);
        let form = form
            .and_then(|known| known.get(name))
            .map(|field| &field.form);
        let is_block = match form {
            Some(Form::Block { .. }) => true,
            Some(Form::Attribute { .. }) => false,
            Some(Form::Keys { .. }) => !self.has_invalid_names(),
            None => !has_equals && !self.has_invalid_names(),
        };
        if is_object && is_block {
            self.tokens.take();
            self.write(&format!("{name}{labels} {{\n"));
            path.push(name.to_owned());
            self.write_items(path, true)?;
            path.pop();
            self.begin_line();
            self.write("}\n");
            return self.tokens.skip('}').then_some(());
        }
        if !labels.is_empty() || !has_equals && !is_object {
            return None;
        }
        self.write(&format!("{name} = "));
        let wanted = match form {
            Some(Form::Attribute { value, .. }) => Some(*value),
            _ => None,
        };
        self.write_value(path, wanted)
    }

    /// Returns whether the following object has keys that are not valid names.
    fn has_invalid_names(&self) -> bool {
        let (mut ahead, mut depth) = (self.tokens.clone(), 0);
        loop {
            match ahead.take() {
                Token::Sign('{') => depth += 1,
                Token::Sign('}') => depth -= 1,
                Token::Word(name) | Token::Text(name)
                    if depth == 1
                        && !name.chars().all(is_in_name)
                        && ahead.peek() == Token::Sign('=') =>
                {
                    return true;
                }
                _ => {}
            }
            if depth <= 0 || ahead.rest.is_empty() {
                return false;
            }
        }
    }

    fn write_value(&mut self, path: &mut Vec<String>, wanted: Option<Type>) -> Option<()> {
        let token = self.tokens.take();
        // HCL 1 accepts a single text as a list.
        let needs_brackets = matches!(wanted, Some(Type::Texts)) && token != Token::Sign('[');
        if needs_brackets {
            self.write("[");
        }
        match token {
            Token::Word(word @ ("true" | "false")) => self.write(word),
            Token::Word(word) if word.parse::<f64>().is_ok() => self.write(word),
            Token::Word(text) | Token::Text(text) => self.write(&quoted(text)),
            Token::Heredoc { mark, lines } => {
                let (mark, lines) = (mark.trim(), without_templates(lines));
                let name = mark.trim_start_matches('-');
                self.write(&format!("<<{mark}\n{lines}{name}\n"));
            }
            Token::Sign('[') if path.len() <= MAX_DEPTH => {
                path.push("config".to_owned());
                self.write("[");
                while !self.tokens.skip(']') {
                    self.write_value(path, None)?;
                    let more = self.tokens.skip(',');
                    // A text with several lines must be followed by a line break.
                    self.write(if more { ", " } else { "" });
                    if !more && self.tokens.peek() != Token::Sign(']') {
                        return None;
                    }
                }
                path.pop();
                self.write("]");
            }
            Token::Sign('{') => {
                self.write("{\n");
                path.push("config".to_owned());
                self.write_items(path, false)?;
                path.pop();
                self.begin_line();
                self.write("}");
                if !self.tokens.skip('}') {
                    return None;
                }
            }
            Token::Sign(_) | Token::Invalid(_) | Token::End => return None,
        }
        if needs_brackets {
            self.write("]");
        }
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::super::parse;
    use super::*;

    #[test]
    fn deep_lists_do_not_overflow_the_stack() {
        assert_eq!(from_hcl1(&format!("a = {}", "[".repeat(100_000))), None);
    }

    #[test]
    fn hcl_1_files_are_converted() {
        let text = r#"
job "old" {
  datacenters = "dc1"
  type = "service", priority = 70
  update = { max_parallel = 1 }
  "meta" { "a" = "b" }
  group "g" {
    count = 2 restart { attempts = 1 mode = "fail" }
    task "t" {
      driver = "docker"
      config {
        image = "redis:${meta.tag}"
        port_map { db = 6379 }
        labels { "com.example.a" = "1" }
        args = ["-a", "${env["HOME"]}",]
      }
      template {
        destination = "local/a"
        data = <<EOF
x ${not.ours} {{ env "A" }}
EOF
      }
      env { "REDIS_OPTS" = "x" }
      resources { cpu = 100, memory = 64 }
    }
  }
}
"#;
        let newer = from_hcl1(text).expect("it is HCL 1");
        let job =
            parse(&newer, &BTreeMap::new()).unwrap_or_else(|errors| panic!("{errors:#?}\n{newer}"));
        assert_eq!(
            (job.priority, job.datacenters),
            (70, Some(vec!["dc1".to_owned()]))
        );
        let group = &job.task_groups[0];
        assert_eq!(
            (
                group.count,
                group.restart_policy.as_ref().map(|policy| policy.attempts)
            ),
            (2, Some(1))
        );
        let task = &group.tasks[0];
        let config = task.config.as_ref().expect("it has one");
        assert_eq!(config["image"], "redis:${meta.tag}");
        assert_eq!(config["args"][1], "${env[\"HOME\"]}");
        assert_eq!(config["port_map"][0]["db"], 6379);
        assert_eq!(config["labels"]["com.example.a"], "1");
        assert_eq!(
            task.templates.as_ref().expect("one")[0].embedded_tmpl,
            "x ${not.ours} {{ env \"A\" }}\n"
        );
        let line = |text: &str| text.lines().position(|line| line.contains("driver"));
        assert!(line(&newer) >= line(text));
        for wrong in ["job {{ .name }} {", "job \"a\" {", "a = [1 2]", "x ${y}"] {
            assert_eq!(
                from_hcl1(wrong).filter(|text| !text.trim().is_empty()),
                None,
                "{wrong}"
            );
        }
    }
}
