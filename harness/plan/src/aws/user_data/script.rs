//! Finds the files that a script writes with here-documents, and the commands that change them later.
//!
//! Variables in their content are not replaced. This is sufficient to find the agent's configuration.

use rehearse_shell::{Pipeline, SHELLS, ShellCommand, ShellScript};
use serde::Serialize;

/// A file that a script writes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct WrittenFile {
    /// Its path, as written in the script. Variables that are set once to a constant are replaced.
    pub path: String,
    #[serde(skip)]
    pub content: String,
    /// Line of the script that contains the first line of the content, from 1.
    pub first_line: usize,
    /// Whether the shell replaces `$NAME` and `$(command)` in the content.
    pub expands: bool,
    /// Whether it is appended to an existing file.
    pub appends: bool,
    /// Its mode, if the command that writes it sets one.
    pub mode: Option<String>,
    /// Line of a later command that changes it.
    pub edited: Option<usize>,
    /// Whether only the machine knows if it is written.
    #[serde(skip)]
    pub is_conditional: bool,
}

/// Programs that change a file in place if they get `-i`.
const IN_PLACE: &[&str] = &["sed", "gsed", "perl", "ruby", "yq"];
const EDITORS: &[&str] = &["ed", "ex", "patch", "crudini", "augtool"];
/// Other programs that print a changed version of their input.
const FILTERS: &[&str] = &[
    "envsubst",
    "awk",
    "gawk",
    "python",
    "python3",
    "jq",
    "gomplate",
    "consul-template",
];
/// Programs whose last argument is the file that they write.
const COPIERS: &[&str] = &["mv", "cp", "install", "rsync"];

/// Returns the files that a shell script writes with here-documents.
pub fn written_files(script: &str) -> Vec<WrittenFile> {
    files_and_commands(script, |line| line).0
}

fn written_file(pipeline: &Pipeline) -> Option<WrittenFile> {
    let start = pipeline
        .commands
        .iter()
        .position(|command| command.document.is_some())?;
    let commands = &pipeline.commands[start..];
    let document = commands[0].document.as_ref()?;
    let output = commands.iter().flat_map(ShellCommand::outputs).next();
    let (path, mode) = match &output {
        Some(output) => (output.path.as_str(), None),
        None => commands.iter().find_map(path_and_mode)?,
    };
    Some(WrittenFile {
        path: pipeline.absolute(path),
        content: document.content.clone(),
        first_line: document.first_line,
        expands: document.expands,
        appends: output.as_ref().is_some_and(|output| output.appends),
        mode: mode
            .filter(|mode| u32::from_str_radix(mode, 8).is_ok())
            .map(str::to_owned),
        edited: None,
        is_conditional: pipeline.context.is_conditional,
    })
}

/// Reads `install -m MODE /dev/stdin FILE`, and the call of a function such as `place FILE MODE`.
fn path_and_mode(command: &ShellCommand) -> Option<(&str, Option<&str>)> {
    if command.runs(SHELLS) || command.runs(EDITORS) {
        return None;
    }
    let mut operands = command.operands().skip_while(|word| !word.starts_with('/'));
    match operands.next()? {
        "/dev/stdin" => Some((operands.next()?, command.option('m', "--mode"))),
        path => Some((path, operands.next())),
    }
}

/// Returns the files of a script, and the commands that may change them. `place` converts the numbers of its lines.
pub(super) fn files_and_commands(
    script: &str,
    place: impl Fn(usize) -> usize,
) -> (Vec<WrittenFile>, Vec<Pipeline>) {
    let (mut files, mut commands) = (Vec::new(), Vec::new());
    for mut pipeline in ShellScript::read(script).pipelines {
        if let Some(mut file) = written_file(&pipeline) {
            file.first_line = place(file.first_line);
            files.push(file);
        } else {
            pipeline.line = place(pipeline.line);
            commands.push(pipeline);
        }
    }
    (files, commands)
}

/// Returns whether a pipeline changes a file: in place, by writing a changed copy of it, or by overwriting it.
/// A choice among files counts, too.
pub(crate) fn edits(pipeline: &Pipeline, path: &str) -> bool {
    let (mut is_named, mut is_filtered) = (false, false);
    for command in &pipeline.commands {
        is_named |= command
            .words
            .iter()
            .chain(&command.redirected)
            .any(|word| pipeline.may_name(word, path));
        is_filtered |= is_named && (command.runs(FILTERS) || command.runs(IN_PLACE));
        let writes = command
            .outputs()
            .iter()
            .any(|output| is_filtered || pipeline.may_name(&output.path, path));
        let replaces = command.runs(COPIERS)
            && command
                .words
                .last()
                .is_some_and(|word| pipeline.may_name(word, path));
        if writes
            || replaces
            || (is_named && works_in_place(command))
            || chooses(pipeline, command, path)
        {
            return true;
        }
    }
    false
}

/// Returns whether only the machine knows if a command takes or removes this file, as in `cp /tmp/$ROLE.hcl ...`.
fn chooses(pipeline: &Pipeline, command: &ShellCommand, path: &str) -> bool {
    if !(command.runs(COPIERS) || command.runs(&["ln", "rm"]) || command.has(&["agent"])) {
        return false;
    }
    command.words.iter().any(|word| {
        let word = word.strip_prefix("-config=").unwrap_or(word);
        let pattern = regex::regex!(r"\$[{(]?\w+[)}]?([\w-]*\.(?:hcl|json))$").replace(word, "*$1");
        (pipeline.context.is_conditional || pattern != word) && pipeline.may_name(&pattern, path)
    })
}

fn works_in_place(command: &ShellCommand) -> bool {
    let has_option = command.has_flag('i')
        || command
            .words
            .iter()
            .any(|word| word.starts_with("--in-place") || word == "--inplace");
    command.runs(EDITORS) || (command.runs(IN_PLACE) && has_option)
}

#[cfg(test)]
mod tests {
    use super::{files_and_commands, written_files};

    fn edits(script: &str, path: &str) -> bool {
        files_and_commands(script, |line| line)
            .1
            .iter()
            .any(|pipeline| super::edits(pipeline, path))
    }

    #[test]
    fn commands_that_change_a_file_are_recognised() {
        let path = "/etc/nomad.d/server.hcl";
        for command in [
            "sed -i \"s/COUNT/3/g\" /etc/nomad.d/server.hcl",
            "sed -e s/a/b/ --in-place /etc/nomad.d/server.hcl",
            "cd /etc/nomad.d && sed -Ei 's/a/b/' server.hcl",
            "sed -i s/a/b/ /etc/nomad.d/*.hcl",
            "perl -pi -e 's/a/b/' /etc/nomad.d/server.hcl",
            "echo 'x = 1' >> /etc/nomad.d/server.hcl",
            "echo x | sudo tee -a /etc/nomad.d/server.hcl > /dev/null",
            "envsubst < /etc/nomad.d/server.hcl > /etc/nomad.d/real.hcl",
            "sed s/a/b/ /etc/nomad.d/server.hcl > /tmp/x && mv /tmp/x /etc/nomad.d/server.hcl",
            "mv /tmp/other.hcl /etc/nomad.d/server.hcl",
            "sed -i \"s/a/b; s/c/d/\" \"/etc/nomad.d\"/server.hcl",
            "bash -c 'cd /etc/nomad.d; sed -i s/a/b/ server.hcl'",
            "sed -i \"s/HOSTN/$HOSTNAME/\" $DIR/server.hcl",
            "sed -i s/a/b/ \"${DIR}/server.hcl\"",
            "sed -i s/a/b/ $DIR/*.hcl",
        ] {
            assert!(edits(command, path), "{command}");
        }
        for command in [
            "chown nomad /etc/nomad.d/server.hcl",
            "sed -n 1p /etc/nomad.d/server.hcl",
            "cat /etc/nomad.d/server.hcl 2> /dev/null",
            "sed -i s/a/b/ /etc/hosts && chmod 0640 /etc/nomad.d/server.hcl",
            "cp /etc/nomad.d/server.hcl /root/backup",
            "nomad agent -config /etc/nomad.d/server.hcl > /var/log/nomad.log 2>&1 &",
            "echo x > /etc/nomad.d/client.hcl",
            "sed -i s/a/b/ $DIR/client.hcl",
            "sed -i s/a/b/ /etc/other/server.hcl",
        ] {
            assert!(!edits(command, path), "{command}");
        }
    }

    #[test]
    fn commands_do_not_include_the_content_of_here_documents() {
        let script = "#!/bin/sh\ncat > /etc/a <<EOF\nsed -i x /etc/a\nEOF\nsed -i \\\n  s/a/b/ /etc/a\ntrue\n";
        let lines: Vec<(usize, String)> = files_and_commands(script, |line| line)
            .1
            .into_iter()
            .map(|pipeline| (pipeline.line, pipeline.text))
            .collect();
        assert_eq!(
            lines,
            [
                (5, "sed -i s/a/b/ /etc/a".to_owned()),
                (7, "true".to_owned())
            ]
        );
    }

    #[test]
    fn the_usual_ways_to_write_a_file_are_recognised() {
        let script = "#!/bin/bash\ncat << EOF > /etc/a\none $X\nEOF\nsudo tee -a /etc/b <<'EOT' > /dev/null\ntwo\nEOT\ncat > /etc/c <<-\"X\"\n\tthree\n\tX\nplace /etc/d 0640 nomad << END\nfour\nEND\nread x <<< \"/etc/e\"\n";
        let files = written_files(script);
        let seen: Vec<_> = files
            .iter()
            .map(|file| {
                (
                    file.path.as_str(),
                    file.content.as_str(),
                    file.expands,
                    file.appends,
                    file.first_line,
                )
            })
            .collect();
        assert_eq!(
            seen,
            [
                ("/etc/a", "one $X\n", true, false, 3),
                ("/etc/b", "two\n", false, true, 6),
                ("/etc/c", "three\n", false, false, 9),
                ("/etc/d", "four\n", true, false, 12),
            ]
        );
        assert_eq!(files[3].mode.as_deref(), Some("0640"));
    }

    #[test]
    fn constant_variables_in_paths_are_replaced() {
        let script = "#!/bin/sh\nDIR=/etc/nomad.d\ncat > \"$DIR\"/a.hcl <<EOF\nEOF\ntee ${DIR}/b.hcl <<EOF\nEOF\ncat > $OTHER/c.hcl <<EOF\nEOF\n";
        let files = written_files(script);
        let paths: Vec<&str> = files.iter().map(|file| file.path.as_str()).collect();
        assert_eq!(
            paths,
            ["/etc/nomad.d/a.hcl", "/etc/nomad.d/b.hcl", "$OTHER/c.hcl"]
        );
    }

    #[test]
    fn files_that_install_writes_from_standard_input_are_found() {
        for command in [
            "install -m 0600 /dev/stdin /etc/nomad.d/a.hcl <<EOF",
            "sudo install -D -o nomad -m600 /dev/stdin \"/etc/nomad.d/a.hcl\" <<'EOF' && true",
            "cat <<EOF | install --mode=0600 /dev/stdin /etc/nomad.d/a.hcl",
            "install /dev/stdin /etc/nomad.d/a.hcl -Dm 0600 <<EOF > /dev/null",
        ] {
            let files = written_files(&format!("#!/bin/sh\n{command}\nx\nEOF\n"));
            let file = files.first().expect(command);
            assert_eq!(file.path, "/etc/nomad.d/a.hcl", "{command}");
            let mode = file.mode.as_deref().map(|mode| format!("{mode:0>4}"));
            assert_eq!(mode.as_deref(), Some("0600"), "{command}");
            assert_eq!(file.content, "x\n");
        }
    }
}
