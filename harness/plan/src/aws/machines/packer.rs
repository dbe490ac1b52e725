//! Reads the Packer template of an image, if it is stored near the configuration, to find out what its
//! provisioners `file` and `shell` do. Packer itself is not needed. Provisioners of other types are listed.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use regex::Regex;
use serde_json::Value as Json;

use super::packer_hcl;
use super::setup::{self, Setup};
use crate::aws::Machine;
use crate::spec::PLACEHOLDER;
use crate::terraform::value::Value;

/// The number of folders that are searched for a template.
const FOLDERS_MAX: usize = 500;
/// The depth of the search.
const DEPTH_MAX: usize = 4;
/// The number of levels up to the root folder of a repository, including that folder.
const PARENT_FOLDERS_MAX: usize = 5;
/// Files that are usually in the root folder of a repository.
const REPOSITORY_FILES: &[&str] = &[".gitignore", "LICENSE", "README.md"];
/// Folders beside a configuration that usually contain templates.
const IMAGE_FOLDERS: &[&str] = &["ami", "image", "images", "packer", "packer.json"];
/// The number of parts in a path such as `/home/me`. Folders at this level are not searched.
const HOME_DEPTH: usize = 3;
/// The maximum size of a template, in bytes.
const TEMPLATE_MAX: u64 = 256 * 1024;

/// An image, as defined by its template.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Image {
    /// The template, or the folder with its files.
    pub template: PathBuf,
    /// The steps that change the machine before the image is created.
    pub setup: Vec<Setup>,
    /// Types of provisioners that are not supported here.
    pub unread: Vec<String>,
    /// The path of its template, and the names of its sources.
    pub(crate) names: String,
}

impl Image {
    /// Finds templates of images with Nomad in the configuration's folder and its parents. Returns
    /// those of the nearest folder that contains any.
    #[must_use]
    pub fn find_near(dir: &Path) -> Vec<Arc<Self>> {
        let Some(dir) = std::path::absolute(dir).ok().filter(|dir| dir.is_dir()) else {
            return Vec::new();
        };
        let mut folders_left = FOLDERS_MAX;
        let root = repository_root(&dir);
        let places = dir.ancestors().take_while(|place| place.starts_with(root));
        for place in places {
            let mut images = Vec::new();
            search_folder(place, 0, &mut folders_left, &mut images);
            if !images.is_empty() {
                return images;
            }
        }
        Vec::new()
    }

    /// Returns whether the image seems to contain a configuration of Nomad's agent, and not only the program.
    #[must_use]
    pub fn configures_agent(&self) -> bool {
        let ways = ["/etc/nomad", "nomad.d", "nomad agent", "nomad.service"];
        let text = format!("{:?}", self.setup);
        !self.unread.is_empty() || ways.iter().any(|way| text.contains(way))
    }

    /// Returns whether a machine certainly needs the image: it has no user data, or its user data uses
    /// files from the template.
    #[must_use]
    pub fn is_needed(&self, user_data: &str) -> bool {
        let targets = self.setup.iter().filter_map(|step| match step {
            Setup::File { to, .. } | Setup::Files { to, .. } => Some(to.trim_end_matches('/')),
            Setup::Script(_) => None,
        });
        let mut targets = targets.filter(|to| to.len() > 1 && !to.starts_with("/tmp"));
        let words = crate::aws::words_of(user_data);
        user_data.is_empty() || targets.any(|to| words.mention(&[&format!("{to}/")]))
    }

    /// Returns the image that a machine most likely uses: the one that contains most of the files that its user data
    /// names. Of several, this is the one whose template has the most words in common with the machine's names, or
    /// the first.
    #[must_use]
    pub fn of(images: &[Arc<Self>], machine: &Machine) -> Option<Arc<Self>> {
        let role = machine.role.map(|role| role.to_string());
        let machine_words = [machine.address.clone(), machine.image.to_string()];
        let machine_words = words(&format!(
            "{} {}",
            machine_words.join(" "),
            role.unwrap_or_default()
        ));
        let user_data = machine.user_data.words();
        let shared = |image: &Arc<Self>| {
            let named = image.files_named_in(user_data.as_str());
            let words = words(&image.names);
            (named, words.intersection(&machine_words).count())
        };
        let most = images.iter().map(shared).max()?;
        let mut images = images.iter();
        images.find(|image| shared(image) == most).cloned()
    }

    /// Returns how many of the files that the template copies are named in a text.
    fn files_named_in(&self, text: &str) -> usize {
        self.setup
            .iter()
            .flat_map(Setup::targets)
            .filter(|path| !path.starts_with("/tmp") && text.contains(path.as_str()))
            .count()
    }
}

/// Returns the root folder of the configuration's repository. Without `.git`, this is the highest folder with
/// files that are typical for one. So other projects, home folders and temporary folders are not searched.
pub(crate) fn repository_root(dir: &Path) -> &Path {
    if let Some(repository) = dir.ancestors().find(|folder| folder.join(".git").exists()) {
        return repository;
    }
    let parents: Vec<&Path> = dir
        .ancestors()
        .take_while(|folder| folder.components().count() > HOME_DEPTH)
        .take(PARENT_FOLDERS_MAX)
        .collect();
    parents
        .iter()
        .rfind(|folder| contains_any(folder, REPOSITORY_FILES))
        .or_else(|| {
            parents
                .iter()
                .find(|folder| contains_any(folder, IMAGE_FOLDERS))
        })
        .copied()
        .unwrap_or(dir)
}

fn contains_any(folder: &Path, names: &[&str]) -> bool {
    names.iter().any(|name| folder.join(name).exists())
}

/// Returns the words of a name, without those that do not help to distinguish machines.
fn words(text: &str) -> BTreeSet<String> {
    const COMMON_WORDS: &[&str] = &[
        "aws", "ami", "hcl", "image", "instance", "json", "nomad", "packer", "pkr",
    ];
    let parts = text.split(|c: char| !c.is_ascii_alphabetic());
    let parts = parts.map(|part| part.to_lowercase());
    // `servers` is the same as `server`.
    let parts = parts.map(|part| part.strip_suffix('s').map_or(part.clone(), str::to_owned));
    parts
        .filter(|part| part.len() > 2 && !COMMON_WORDS.contains(&part.as_str()))
        .collect()
}

fn search_folder(
    folder: &Path,
    depth: usize,
    folders_left: &mut usize,
    found: &mut Vec<Arc<Image>>,
) {
    let Some(remaining) = folders_left.checked_sub(1) else {
        return;
    };
    *folders_left = remaining;
    let Ok(entries) = std::fs::read_dir(folder) else {
        return;
    };
    let mut entries: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
    entries.sort();
    let mut images = Vec::new();
    if entries
        .iter()
        .any(|path| path.to_string_lossy().ends_with(".pkr.hcl"))
    {
        images.extend(packer_hcl::images(folder));
    }
    for path in &entries {
        if path.to_string_lossy().ends_with(".json")
            && path.metadata().is_ok_and(|file| file.len() <= TEMPLATE_MAX)
        {
            images.extend(read_json_template(path));
        }
    }
    images.retain(|image| image.setup.iter().any(Setup::mentions_nomad));
    found.extend(images.into_iter().map(Arc::new));
    for path in &entries {
        if is_searched(path) && depth < DEPTH_MAX {
            search_folder(path, depth + 1, folders_left, found);
        }
    }
}

/// Returns whether a path is a folder that may contain files of the repository.
pub(crate) fn is_searched(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    path.is_dir() && !path.is_symlink() && !name.starts_with('.') && name != "node_modules"
}

/// Reads a template in the old JSON format.
fn read_json_template(path: &Path) -> Option<Image> {
    let text = std::fs::read_to_string(path).ok()?;
    let template: Json = serde_json::from_str(&text).ok()?;
    let provisioners = template.get("provisioners")?.as_array()?;
    template.get("builders")?;
    let folder = path.parent()?;
    let variable = Regex::new(r#"\{\{\s*user\s*[`"']([^`"']+)[`"']\s*\}\}"#).ok()?;
    // The default of a variable may come from the environment, which is empty here.
    let environment = Regex::new(r"\{\{\s*env\s[^}]*\}\}").ok()?;
    let with_variables = |text: &str| {
        let text = variable.replace_all(text, |call: &regex::Captures<'_>| {
            let value = template.get("variables").and_then(|all| all.get(&call[1]));
            let value = value.and_then(Json::as_str).unwrap_or_default();
            environment.replace_all(value, "").into_owned()
        });
        let own = folder.to_string_lossy();
        text.replace("{{template_dir}}", &own)
            .replace("{{ template_dir }}", &own)
    };
    let mut image = Image::empty(path);
    for provisioner in provisioners {
        let kind = provisioner
            .get("type")
            .and_then(Json::as_str)
            .unwrap_or_default();
        let mut arguments = BTreeMap::new();
        for (name, json) in provisioner.as_object()? {
            let value = match json {
                Json::Array(all) => {
                    let texts = all.iter().filter_map(Json::as_str).map(with_variables);
                    Value::Tuple(texts.map(Value::string).collect())
                }
                other => Value::string(with_variables(other.as_str().unwrap_or_default())),
            };
            arguments.insert(name.clone(), value);
        }
        image.add_provisioner(kind, &arguments, folder);
    }
    Some(image)
}

impl Image {
    pub(crate) fn empty(template: &Path) -> Self {
        Self {
            template: template.to_owned(),
            setup: Vec::new(),
            unread: Vec::new(),
            names: template.display().to_string(),
        }
    }

    pub(crate) fn add_provisioner(
        &mut self,
        kind: &str,
        arguments: &BTreeMap<String, Value>,
        folder: &Path,
    ) {
        // Paths are relative to the folder in which Packer is started, usually this one, or one above or below.
        let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
        let below = entries.map(|entry| entry.path()).find(|path| path.is_dir());
        let above = folder.ancestors().take(3).map(Path::to_owned);
        let mut places = above.chain(below);
        match places.find_map(|place| setup::from_provisioner(kind, arguments, &place)) {
            Some(change) => self.setup.push(change),
            None => match missing_file(kind, arguments) {
                Some(file) => self.setup.push(file),
                None => self.unread.push(kind.to_owned()),
            },
        }
    }
}

/// Returns a placeholder for a missing file. For example, users often do not commit their public keys.
fn missing_file(kind: &str, arguments: &BTreeMap<String, Value>) -> Option<Setup> {
    if kind != "file" {
        return None;
    }
    let source = arguments.get("source")?.to_text()?;
    let name = source
        .rsplit('/')
        .next()
        .filter(|name| name.contains('.'))?;
    Some(Setup::File {
        name: name.to_owned(),
        text: format!("{PLACEHOLDER} for {name}\n"),
        to: arguments.get("destination")?.to_text()?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::terraform::{Inputs, read};

    const HCL: &str = r##"
variable "version" { default = "1.8.3" }
source "amazon-ebs" "a" { ami_name = "x-${timestamp()}" }
build {
  sources = ["source.amazon-ebs.a"]
  provisioner "shell" {
    inline           = ["sudo mkdir /ops", "echo nomad $VERSION"]
    environment_vars = ["VERSION=${var.version}"]
  }
  provisioner "file" {
    source      = "${path.root}/shared"
    destination = "/ops"
  }
  provisioner "file" {
    source      = "../id.pub"
    destination = "/tmp/id.pub"
  }
  provisioner "ansible" { playbook_file = "x.yml" }
}
"##;
    const JSON: &str = r#"{"variables": {"version": "1.8.3{{env `EDITION`}}"}, "builders": [], "provisioners": [
        {"type": "shell", "inline": ["sudo mkdir /ops", "echo nomad $VERSION"],
         "environment_vars": ["VERSION={{user `version`}}"]},
        {"type": "file", "source": "{{template_dir}}/shared", "destination": "/ops"},
        {"type": "file", "source": "../id.pub", "destination": "/tmp/id.pub"},
        {"type": "ansible", "playbook_file": "x.yml"}]}"#;

    #[test]
    fn a_template_near_the_configuration_is_read_in_both_formats() {
        for (name, text) in [("a.pkr.hcl", HCL), ("a.json", JSON)] {
            let root = tempfile::tempdir().unwrap();
            let folder = |name: &str| {
                let folder = root.path().join(name);
                std::fs::create_dir_all(&folder).unwrap();
                folder
            };
            folder(".git");
            let (configuration, packer) = (folder("env/prod"), folder("packer"));
            std::fs::write(folder("packer/shared").join("run.sh"), "run\n").unwrap();
            // Other files are ignored.
            std::fs::write(packer.join("package.json"), "{}").unwrap();
            assert_eq!(Image::find_near(&configuration), []);
            std::fs::write(packer.join(name), text).unwrap();
            let image = Image::find_near(&configuration).remove(0);
            let script =
                "#!/bin/sh -e\nexport VERSION='1.8.3'; sudo mkdir /ops\necho nomad $VERSION\n";
            let files = vec![("shared/run.sh".to_owned(), "run\n".to_owned())];
            let to = "/ops".to_owned();
            let key = Setup::File {
                name: "id.pub".to_owned(),
                text: "stand-in for id.pub\n".to_owned(),
                to: "/tmp/id.pub".to_owned(),
            };
            let script = Setup::Script(script.to_owned());
            assert_eq!(image.setup, [script, Setup::Files { files, to }, key]);
            assert_eq!(image.unread, ["ansible"]);
            assert!(image.is_needed("bash /ops/shared/run.sh") && image.is_needed(""));
            assert!(!image.is_needed("bash /opt/run.sh"));
        }
    }

    #[test]
    fn other_projects_are_not_searched() {
        let root = tempfile::tempdir().unwrap();
        let projects = root.path().join("home/me/projects");
        for name in ["other/packer", "mine/aws"] {
            std::fs::create_dir_all(projects.join(name)).unwrap();
        }
        std::fs::write(projects.join("other/packer/packer.json"), JSON).unwrap();
        let mine = projects.join("mine");
        assert_eq!(Image::find_near(&mine.join("aws")), []);
        std::fs::write(mine.join("README.md"), "").unwrap();
        assert_eq!(Image::find_near(&mine.join("aws")), []);
        std::fs::create_dir(mine.join("packer")).unwrap();
        std::fs::write(mine.join("packer/packer.json"), JSON).unwrap();
        assert_eq!(Image::find_near(&mine.join("aws")).len(), 1);
    }

    #[test]
    fn a_machine_gets_the_image_with_the_files_that_its_user_data_names() {
        let root = tempfile::tempdir().unwrap();
        for name in ["old", "new"] {
            std::fs::create_dir_all(root.path().join(name).join(name)).unwrap();
            std::fs::write(root.path().join(name).join(name).join("run.sh"), "nomad").unwrap();
            let template = format!(
                r#"{{"builders": [], "provisioners": [{{"type": "file", "source": "{name}", "destination": "/ops/"}}]}}"#
            );
            std::fs::write(root.path().join(name).join("server.json"), template).unwrap();
        }
        let text =
            r##"resource "aws_instance" "server" { user_data = "#!/bin/sh\n/ops/old/run.sh" }"##;
        std::fs::write(root.path().join("main.tf"), text).unwrap();
        let images = Image::find_near(root.path());
        let configuration = read(root.path(), &Inputs::default()).unwrap();
        let machines = crate::aws::AwsCluster::of(&configuration, root.path()).machines;
        let image = Image::of(&images, &machines[0]).unwrap();
        assert!(image.template.ends_with("old/server.json"), "{image:?}");
    }

    #[test]
    fn each_machine_gets_the_image_with_the_most_similar_name() {
        let root = tempfile::tempdir().unwrap();
        for name in ["packer/client", "packer/server", "aws", ".git"] {
            std::fs::create_dir_all(root.path().join(name)).unwrap();
        }
        for name in ["client", "server"] {
            let template = root.path().join(format!("packer/{name}/packer.json"));
            std::fs::write(template, JSON).unwrap();
        }
        let text = "resource \"aws_instance\" \"client\" {}\nresource \"aws_instance\" \"nomad_servers\" {}\n\
                    resource \"aws_instance\" \"b\" {}\n";
        let dir = root.path().join("aws");
        std::fs::write(dir.join("main.tf"), text).unwrap();
        let images = Image::find_near(&dir);
        let configuration = read(&dir, &Inputs::default()).unwrap();
        let machines = crate::aws::AwsCluster::of(&configuration, &dir).machines;
        let template_of = |name: &str| {
            let mut all = machines.iter();
            let machine = all.find(|machine| machine.address.ends_with(name)).unwrap();
            let template = Image::of(&images, machine).unwrap().template.clone();
            template
                .strip_prefix(root.path().join("packer"))
                .unwrap()
                .display()
                .to_string()
        };
        assert_eq!(template_of(".nomad_servers"), "server/packer.json");
        assert_eq!(
            (template_of(".client"), template_of(".b")),
            ("client/packer.json".into(), "client/packer.json".into())
        );
    }
}
