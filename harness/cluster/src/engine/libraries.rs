//! Finds the libraries of a program as this machine's loader does, and chooses their places in an image.
//!
//! The image has no `ld.so.cache` and no `LD_LIBRARY_PATH`, so each library must be where the loader looks by itself:
//! in the program's run path, or in a folder that is built into the loader.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::path::{Component, Path, PathBuf};

use rehearse_nomad::spec::Arch;

use super::elf::{Elf, ElfError, read};

/// How many libraries a program may need, as a limit for damaged files.
const LIBRARIES_MAX: usize = 64;
/// The folder for the machine's own libraries. The loaders of Debian, Ubuntu, Arch and Alpine search it.
pub(super) const SHARED: &str = "/usr/lib";
/// The loaders of Fedora and openSUSE search only this one. It gets links.
pub(super) const SHARED_64: &str = "/usr/lib64";
/// A program that finds its libraries relative to itself, e.g. one of conda, keeps its own path below this folder.
const MOVED: &str = "/usr/lib/rehearse/host";

/// What a program needs in an image.
#[derive(Debug)]
pub(super) struct Needs {
    /// The path of the program in the image.
    pub(super) program: PathBuf,
    /// The loader and the libraries: path in the image, and file on this machine.
    pub(super) files: BTreeMap<PathBuf, PathBuf>,
}

/// Finds everything that a program needs, including the libraries of its libraries. `at` is its preferred path.
pub(super) fn needs(program: &Path, elf: &Elf, at: &Path) -> Result<Needs, ElfError> {
    let real = program.canonicalize()?;
    let moved = Path::new(MOVED).join(real.strip_prefix("/").unwrap_or(&real));
    let mut found = Needs {
        program: at.to_owned(),
        files: BTreeMap::new(),
    };
    let Some(interpreter) = &elf.interpreter else {
        return Ok(found);
    };
    if !interpreter.is_file() {
        return Err(ElfError::Missing {
            library: interpreter
                .file_name()
                .unwrap_or_default()
                .to_string_lossy()
                .into_owned(),
            looked: folder_of(interpreter).display().to_string(),
        });
    }
    found.files.insert(normal(interpreter), interpreter.clone());
    let usual = usual_folders(interpreter);
    let mut open = vec![(real, moved.clone(), elf.clone())];
    while let Some((file, inside, head)) = open.pop() {
        for library in &head.needed {
            let name = Some(OsStr::new(library));
            if found.files.keys().any(|path| path.file_name() == name) {
                continue;
            }
            let own = head
                .run_path
                .iter()
                .map(|path| (expand(path, &file), normal(&expand(path, &inside))));
            let folders: Vec<_> = own
                .filter(|(here, _)| here.is_absolute())
                .chain(usual.clone())
                .collect();
            let (path, place, inner) = find(library, &folders, &elf.machine)?;
            if place.starts_with(MOVED) {
                found.program.clone_from(&moved);
            }
            found.files.insert(place.clone(), path.clone());
            open.push((path, place, inner));
            if found.files.len() > LIBRARIES_MAX {
                return Err(ElfError::NotElf("it needs too many libraries".to_owned()));
            }
        }
    }
    Ok(found)
}

/// Returns a library's file, its path in the image, and its header. Each folder comes with its path in the image.
fn find(
    library: &str,
    folders: &[(PathBuf, PathBuf)],
    machine: &Result<Arch, String>,
) -> Result<(PathBuf, PathBuf, Elf), ElfError> {
    for (here, inside) in folders {
        let path = here.join(library);
        if let Ok(elf) = read(&path)
            && elf.machine == *machine
        {
            return Ok((path, normal(&inside.join(library)), elf));
        }
    }
    let looked: Vec<_> = folders
        .iter()
        .map(|(here, _)| here.display().to_string())
        .collect();
    Err(ElfError::Missing {
        library: library.to_owned(),
        looked: looked.join(", "),
    })
}

fn folder_of(file: &Path) -> &Path {
    file.parent().unwrap_or(Path::new("/"))
}

/// Replaces the loader's variable for the folder of a program or library.
fn expand(path: &str, file: &Path) -> PathBuf {
    let origin = folder_of(file).display().to_string();
    PathBuf::from(
        path.replace("${ORIGIN}", &origin)
            .replace("$ORIGIN", &origin),
    )
}

/// Removes `..` from a path, which archives do not accept.
fn normal(path: &Path) -> PathBuf {
    let mut normal = PathBuf::new();
    for part in path.components() {
        match part {
            Component::ParentDir => drop(normal.pop()),
            part => normal.push(part),
        }
    }
    normal
}

/// Returns the folders that this machine's loader searches, in its order, each with its path in the image.
fn usual_folders(interpreter: &Path) -> Vec<(PathBuf, PathBuf)> {
    let beside = folder_of(interpreter);
    let is_of_system = ["/lib", "/lib64", SHARED, SHARED_64]
        .iter()
        .any(|root| beside.starts_with(root));
    // A loader from somewhere else, e.g. from Nix's store, searches its own folder.
    let own = (!is_of_system).then(|| (beside.to_owned(), normal(beside)));
    let mut folders = Vec::new();
    read_loader_config(Path::new("/etc/ld.so.conf"), &mut folders, 0);
    folders.push(beside.to_owned());
    for root in ["/lib", "/usr/lib"] {
        for triplet in ["x86_64-linux-gnu", "aarch64-linux-gnu", "s390x-linux-gnu"] {
            folders.push(Path::new(root).join(triplet));
        }
        folders.extend([format!("{root}64").into(), root.into()]);
    }
    let shared = folders.into_iter().map(|folder| (folder, SHARED.into()));
    own.into_iter().chain(shared).collect()
}

/// Reads a configuration file of the loader. `include` accepts a pattern with `*` in its last part.
fn read_loader_config(path: &Path, folders: &mut Vec<PathBuf>, depth: usize) {
    let Ok(text) = std::fs::read_to_string(path) else {
        return;
    };
    for line in text.lines() {
        let line = line.split('#').next().unwrap_or("").trim();
        let Some(pattern) = line.strip_prefix("include ") else {
            if line.starts_with('/') {
                folders.push(PathBuf::from(line));
            }
            continue;
        };
        let pattern = Path::new(pattern.trim());
        let (Some(folder), Some(name)) = (pattern.parent(), pattern.file_name()) else {
            continue;
        };
        let name = name.to_string_lossy();
        let (head, tail) = name.split_once('*').unwrap_or((&name, ""));
        let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
        let mut files: Vec<PathBuf> = entries
            .filter(|entry| {
                let file = entry.file_name().to_string_lossy().into_owned();
                file.starts_with(head) && file.ends_with(tail)
            })
            .map(|entry| entry.path())
            .collect();
        files.sort();
        for file in files {
            if depth < 4 {
                read_loader_config(&file, folders, depth + 1);
            }
        }
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    /// Returns this program, its header, and its C library.
    fn this() -> (PathBuf, Elf, PathBuf) {
        let program = std::env::current_exe().unwrap();
        let elf = read(&program).unwrap();
        let found = needs(&program, &elf, Path::new("/usr/bin/a")).unwrap();
        assert_eq!(found.program, Path::new("/usr/bin/a"));
        let library = found.files[Path::new("/usr/lib/libc.so.6")].clone();
        (program, elf, library)
    }

    #[test]
    fn the_needs_of_the_running_program_are_found() {
        let (program, elf, _) = this();
        assert_eq!(elf.machine.clone().ok(), Arch::host());
        let found = needs(&program, &elf, Path::new("/a")).unwrap();
        assert!(found.files.contains_key(&elf.interpreter.unwrap()));
        assert!(found.files.values().all(|file| file.exists()), "{found:?}");
    }

    #[test]
    fn libraries_in_a_run_path_keep_their_place() {
        let (_, mut elf, library) = this();
        let folder = tempfile::tempdir().unwrap();
        let root = folder.path().canonicalize().unwrap();
        for name in ["bin", "lib"] {
            std::fs::create_dir(root.join(name)).unwrap();
        }
        std::fs::write(root.join("bin/a"), "").unwrap();
        std::os::unix::fs::symlink(library, root.join("lib/libc.so.6")).unwrap();
        let mut needs_with = |run_path: String| {
            elf.run_path = vec![run_path];
            needs(&root.join("bin/a"), &elf, Path::new("/usr/bin/a")).unwrap()
        };
        let of_nix = needs_with(format!("{}/lib", root.display()));
        assert!(of_nix.files.contains_key(&root.join("lib/libc.so.6")));
        assert_eq!(of_nix.program, Path::new("/usr/bin/a"));
        let of_conda = needs_with("$ORIGIN/../lib".to_owned());
        let moved = PathBuf::from(format!("{MOVED}{}", root.display()));
        assert!(of_conda.files.contains_key(&moved.join("lib/libc.so.6")));
        assert_eq!(of_conda.program, moved.join("bin/a"));
    }

    #[test]
    fn a_missing_loader_is_a_missing_library() {
        let (program, mut elf, _) = this();
        elf.interpreter = Some("/lib/ld-none.so.1".into());
        let error = needs(&program, &elf, Path::new("/a")).unwrap_err();
        assert!(matches!(error, ElfError::Missing { .. }), "{error}");
    }
}
