//! Reads the header of a Linux program: its architecture, its loader, and the names of its libraries.

use std::fs::File;
use std::path::{Path, PathBuf};

use object::elf::{
    DT_NEEDED, DT_RPATH, DT_RUNPATH, DT_STRTAB, DynamicTag, EM_AARCH64, EM_S390, EM_X86_64,
    FileHeader64, Machine, PT_LOAD,
};
use object::read::elf::{Dyn as _, FileHeader as _, ProgramHeader as _};
use object::{Endianness, ReadCache, ReadRef as _};
use rehearse_nomad::spec::Arch;

/// Why a program cannot run in a container.
#[derive(Debug, thiserror::Error)]
pub enum ElfError {
    #[error("it cannot be read")]
    Read(#[from] std::io::Error),
    #[error("it is not a 64-bit Linux program (ELF): {0}")]
    NotElf(String),
    #[error("its library `{library}` is not on this machine (looked in {looked})")]
    Missing { library: String, looked: String },
}

/// The facts in a program's header.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Elf {
    /// Its architecture, or its name if it is not supported.
    pub(super) machine: Result<Arch, String>,
    /// The loader; `None` if the program is linked statically.
    pub(super) interpreter: Option<PathBuf>,
    pub(super) needed: Vec<String>,
    pub(super) run_path: Vec<String>,
    /// How many bytes of the file are loaded. The rest is for debuggers.
    pub(super) loaded: u64,
}

/// Reads a program's header.
pub(super) fn read(path: &Path) -> Result<Elf, ElfError> {
    let cache = ReadCache::new(File::open(path)?);
    let header = FileHeader64::<Endianness>::parse(&cache).map_err(not_elf)?;
    let endian = header.endian().map_err(not_elf)?;
    let segments = header.program_headers(endian, &cache).map_err(not_elf)?;
    let mut elf = Elf {
        machine: machine(header.e_machine(endian)),
        interpreter: None,
        needed: Vec::new(),
        run_path: Vec::new(),
        loaded: 0,
    };
    for segment in segments {
        let end = segment
            .p_offset(endian)
            .saturating_add(segment.p_filesz(endian));
        elf.loaded = elf.loaded.max(end);
        if let Some(name) = segment.interpreter(endian, &cache).map_err(not_elf)? {
            elf.interpreter = Some(PathBuf::from(String::from_utf8_lossy(name).into_owned()));
        }
        let Some(entries) = segment.dynamic(endian, &cache).map_err(not_elf)? else {
            continue;
        };
        let tagged = |tag: DynamicTag| {
            entries
                .iter()
                .filter(move |entry| entry.d_tag(endian) == tag)
                .map(move |entry| entry.d_val(endian))
        };
        let Some(strings) = tagged(DT_STRTAB).next() else {
            continue;
        };
        // The table is given by its address in memory. The segments tell where that is in the file.
        let in_file = segments.iter().find_map(|load| {
            let start = load.p_vaddr(endian);
            let inside = load.p_type(endian) == PT_LOAD
                && (start..start.saturating_add(load.p_filesz(endian))).contains(&strings);
            inside.then(|| load.p_offset(endian).saturating_add(strings - start))
        });
        let Some(table) = in_file else { continue };
        elf.needed = tagged(DT_NEEDED)
            .filter_map(|offset| string_at(&cache, table.saturating_add(offset)))
            .collect();
        elf.run_path = tagged(DT_RUNPATH)
            .chain(tagged(DT_RPATH))
            .filter_map(|offset| string_at(&cache, table.saturating_add(offset)))
            .flat_map(|paths| paths.split(':').map(str::to_owned).collect::<Vec<_>>())
            .collect();
    }
    Ok(elf)
}

/// Reads a string that ends with a zero byte.
fn string_at(cache: &ReadCache<File>, start: u64) -> Option<String> {
    let limit = start.saturating_add(4096);
    let end = cache.len().unwrap_or(limit).min(limit);
    let bytes = cache.read_bytes_at_until(start..end, 0).ok()?;
    Some(String::from_utf8_lossy(bytes).into_owned())
}

fn not_elf(error: object::read::Error) -> ElfError {
    ElfError::NotElf(error.to_string())
}

fn machine(number: Machine) -> Result<Arch, String> {
    match number {
        EM_X86_64 => Ok(Arch::Amd64),
        EM_AARCH64 => Ok(Arch::Arm64),
        EM_S390 => Ok(Arch::S390x),
        other => Err(format!("ELF machine {}", other.0)),
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn a_script_and_a_missing_file_are_different_errors() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("nomad");
        std::fs::write(&path, "#!/bin/sh\n").unwrap();
        assert!(matches!(read(&path), Err(ElfError::NotElf(_))));
        assert!(matches!(
            read(Path::new("/nonexistent")),
            Err(ElfError::Read(_))
        ));
    }

    #[test]
    fn a_big_endian_program_is_read() {
        // The first 64 bytes of an s390x program: identification, type, machine, no segments.
        let mut head = vec![0x7f, b'E', b'L', b'F', 2, 2, 1];
        head.resize(64, 0);
        head[17] = 2;
        head[19] = 22;
        head[23] = 1;
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("agent");
        std::fs::write(&path, head).unwrap();
        assert_eq!(read(&path).unwrap().machine, Ok(Arch::S390x));
    }
}
