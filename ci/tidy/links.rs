//! Messages, help texts, comments and the Markdown files point only to pages and headings that exist.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use regex::regex;

#[test]
fn every_link_and_every_pointer_to_the_docs_leads_somewhere() {
    let top = crate::root();
    let mut checked = 0;
    let mut broken = Vec::new();
    for file in project_files(top) {
        // Pictures and archives are not text.
        let Ok(text) = fs::read_to_string(&file) else {
            continue;
        };
        let (base, targets) = if file.extension().is_some_and(|ending| ending == "md") {
            (file.parent().unwrap(), links(&text))
        } else {
            (top, pointers(&text))
        };
        for target in targets {
            checked += 1;
            if !leads_somewhere(&target, &file, base) {
                let name = file.strip_prefix(top).unwrap().display();
                broken.push(format!("{name}: {target}"));
            }
        }
    }
    assert!(checked > 200, "only {checked} links were found");
    assert!(broken.is_empty(), "broken:\n{}", broken.join("\n"));
}

/// Returns the files below a directory, without what tools have put there.
fn project_files(directory: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(directory).unwrap() {
        let entry = entry.unwrap();
        let name = entry.file_name().to_string_lossy().into_owned();
        let is_hidden = name.starts_with('.') && name != ".ci" && name != ".github";
        if is_hidden || name == "target" {
            continue;
        }
        let kind = entry.file_type().unwrap();
        if kind.is_dir() {
            found.extend(project_files(&entry.path()));
        } else if kind.is_file() {
            found.push(entry.path());
        }
    }
    found
}

/// Returns the pages of the manual that a source file names.
fn pointers(source: &str) -> Vec<String> {
    let source = regex!(r"https?://\S+").replace_all(source, "");
    let pages = regex!(r"\bdocs/[\w./-]+\.md\b(#[\w-]+)?").find_iter(&source);
    pages.map(|page| page.as_str().to_owned()).collect()
}

/// Returns the relative targets of the links and pictures in a Markdown file.
fn links(page: &str) -> Vec<String> {
    let page = without_code_blocks(page);
    let prose = regex!(r"`[^`\n]*`").replace_all(&page, "");
    let found =
        regex!(r#"(?m)(?:\]\(|\b(?:src|href)="|^\[[^\]\n]+\]: )([^\s)"]+)"#).captures_iter(&prose);
    let targets = found.map(|found| found[1].to_owned());
    // Addresses and the Rust paths of rustdoc have a colon.
    targets.filter(|target| !target.contains(':')).collect()
}

fn without_code_blocks(page: &str) -> String {
    let block = regex!(r"(?ms)^ *```.*?^ *```$");
    block.replace_all(page, "").into_owned()
}

/// A path starts at `base`. An anchor without a path is one of `file`.
fn leads_somewhere(target: &str, file: &Path, base: &Path) -> bool {
    let Some((path, anchor)) = target.split_once('#') else {
        return base.join(target).exists();
    };
    let page = if path.is_empty() {
        file.to_owned()
    } else {
        base.join(path)
    };
    fs::read_to_string(page).is_ok_and(|text| anchors(&text).contains(anchor))
}

/// Returns the anchors that GitHub gives to the headings of a page.
fn anchors(page: &str) -> BTreeSet<String> {
    let mut anchors = BTreeSet::new();
    for heading in regex!(r"(?m)^#+ (.+)").captures_iter(&without_code_blocks(page)) {
        let words = regex!(r"\]\([^)]*\)|[^\w -]").replace_all(heading[1].trim(), "");
        let plain = words.to_lowercase().replace(' ', "-");
        let mut anchor = plain.clone();
        let mut repeats = 0;
        while anchors.contains(&anchor) {
            repeats += 1;
            anchor = format!("{plain}-{repeats}");
        }
        anchors.insert(anchor);
    }
    anchors
}
