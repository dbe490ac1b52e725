//! The versions of Nomad that this project has been tested with. Everything about other versions comes
//! from reading Nomad's source. `docs/nomad-versions.md` lists them for users.

use rehearse_nomad::companion::Product;
use semver::Version;

/// The release that runs if the user names no Nomad, and nothing needs a newer one.
pub const DEFAULT_VERSION: Version = Version::new(2, 1, 1);

/// All versions that the scenarios and the conformance suite have run with.
pub(crate) const TESTED: &[Version] = &[
    Version::new(1, 1, 2),
    Version::new(1, 6, 5),
    Version::new(1, 7, 7),
    Version::new(1, 9, 7),
    Version::new(1, 11, 3),
    Version::new(2, 0, 5),
    Version::new(2, 1, 1),
];

/// Versions with which only the conformance suite has run.
const LAWS_CHECKED: &[Version] = &[
    Version::new(1, 3, 14),
    Version::new(1, 4, 9),
    Version::new(1, 5, 6),
    Version::new(1, 6, 3),
];

/// Returns a note that says whether this project has been run on a version.
pub(crate) fn tested_text(version: &Version) -> String {
    if is_among(version, TESTED) {
        return format!("rehearse has been run on Nomad {version}");
    }
    if is_among(version, LAWS_CHECKED) {
        return format!("only the conformance suite of rehearse has been run on Nomad {version}");
    }
    let versions: Vec<String> = TESTED.iter().map(ToString::to_string).collect();
    format!(
        "rehearse has not been run on Nomad {version} yet, only on {}; other versions were read, not run",
        versions.join(", ")
    )
}

/// Returns a version that has run: the newest one before this one, if there is any.
pub(crate) fn tested_instead_of(version: &Version) -> &'static Version {
    let older = TESTED.iter().rfind(|tested| *tested < version);
    older.or(TESTED.last()).expect("some version has run")
}

/// Returns whether this project has run on a version of Nomad, and on one of Consul or Vault.
pub(crate) fn have_run(nomad: &Version, product: Product, version: &Version) -> bool {
    let tested: &[Version] = match product {
        Product::Consul => &[Version::new(1, 8, 7)],
        Product::Vault => &[Version::new(1, 21, 4), Version::new(2, 0, 1)],
    };
    is_among(nomad, TESTED) && is_among(version, tested)
}

/// Suffixes such as `+ent` do not count.
fn is_among(version: &Version, list: &[Version]) -> bool {
    list.contains(&Version::new(version.major, version.minor, version.patch))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_version_has_run() {
        assert!(TESTED.contains(&DEFAULT_VERSION));
    }

    #[test]
    fn an_enterprise_build_counts_as_its_version() {
        let text = tested_text(&"1.6.5+ent".parse().unwrap());
        assert_eq!(text, "rehearse has been run on Nomad 1.6.5+ent");
        let text = tested_text(&Version::new(2, 0, 6));
        assert!(
            text.contains("not been run on Nomad 2.0.6 yet, only on 1.1.2, 1.6.5, 1.7.7"),
            "{text}"
        );
    }

    #[test]
    fn the_docs_list_the_same_versions() {
        let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/nomad-versions.md");
        let page = std::fs::read_to_string(page).unwrap();
        let listed = |what: &str| -> Vec<Version> {
            let rows = page.lines().filter_map(|line| {
                let (versions, rest) = line.strip_prefix("| ")?.split_once(" | ")?;
                rest.starts_with(what).then_some(versions)
            });
            let versions = rows.flat_map(|versions| versions.split(", "));
            versions.map(|version| version.parse().unwrap()).collect()
        };
        assert_eq!(listed("all scenarios"), TESTED);
        assert_eq!(listed("the conformance suite"), LAWS_CHECKED);
    }
}
