//! Planted defects: each of them changes the simulator's behaviour in one wrong way, to check that a
//! scenario really detects such a problem.
//!
//! `REHEARSE_PLANT=name` enables a defect for the whole lifetime of an agent. By default, there is
//! none. A defect is clearly shown in the log and in `agent/self`, and only the simulator supports it.

mod table;

use std::sync::OnceLock;

pub use table::Plant;
use table::{Planted, TABLE};

/// The environment variable with the name of the defect.
pub const VARIABLE: &str = "REHEARSE_PLANT";

/// There is no defect with this name.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("there is no defect `{name}` to plant (expected one of {known})")]
pub struct UnknownPlant {
    name: String,
    known: String,
}

static PLANTED: OnceLock<Plant> = OnceLock::new();

impl Plant {
    /// Returns the defect with a name.
    ///
    /// Fails if there is none. The error contains the known names.
    pub fn named(name: &str) -> Result<Self, UnknownPlant> {
        let known = TABLE.iter().find(|row| row.name == name);
        known.map(|row| row.plant).ok_or_else(|| UnknownPlant {
            name: name.to_owned(),
            known: Self::names().collect::<Vec<_>>().join(", "),
        })
    }

    /// Returns the names of all defects.
    pub fn names() -> impl Iterator<Item = &'static str> {
        TABLE.iter().map(|row| row.name)
    }

    fn row(self) -> &'static Planted {
        let row = TABLE.iter().find(|row| row.plant == self);
        row.expect("all defects are in the table")
    }

    pub fn name(self) -> &'static str {
        self.row().name
    }

    pub fn effect(self) -> &'static str {
        self.row().effect
    }
}

/// Enables a defect permanently. It must only be called once, at the start.
pub fn plant(plant: Plant) {
    PLANTED
        .set(plant)
        .expect("a defect is planted once, before anything runs");
}

/// Returns the enabled defect, if there is one.
pub fn planted() -> Option<Plant> {
    if let Some(plant) = trial::PLANTED.get() {
        return Some(plant);
    }
    PLANTED.get().copied()
}

/// Returns whether this defect is enabled.
pub fn is(plant: Plant) -> bool {
    planted() == Some(plant)
}

/// Enables defects during a test, only on its thread. The tests of other crates use it too.
pub mod trial {
    use std::cell::Cell;

    use super::Plant;

    thread_local! {
        pub(super) static PLANTED: Cell<Option<Plant>> = const { Cell::new(None) };
    }

    /// Disables the defect when it is dropped.
    pub struct Planted(());

    /// Enables a defect.
    pub fn plant(plant: Plant) -> Planted {
        PLANTED.set(Some(plant));
        Planted(())
    }

    impl Drop for Planted {
        fn drop(&mut self) {
            PLANTED.set(None);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_of_defects_are_unique() {
        for row in TABLE {
            assert_eq!(Plant::named(row.name), Ok(row.plant));
            assert_eq!(
                (row.plant.name(), row.plant.effect()),
                (row.name, row.effect)
            );
        }
        let error = Plant::named("slow-disk").unwrap_err().to_string();
        assert!(
            error.contains("`slow-disk`") && error.contains("acl-open"),
            "{error}"
        );
    }

    #[test]
    fn by_default_there_is_no_defect() {
        assert_eq!(planted(), None);
        let planted = trial::plant(Plant::AclOpen);
        assert!(is(Plant::AclOpen) && !is(Plant::LostWrite));
        drop(planted);
        assert!(!is(Plant::AclOpen));
    }
}
