//! Limits the size of the result. Otherwise a single line such as `count = 1000000000` could use all memory.

use std::cell::Cell;

/// The maximum number of instances of all resources and modules together.
const INSTANCES_MAX: usize = 100_000;

/// The number of instances so far.
#[derive(Debug, Default)]
pub(super) struct InstanceCounter {
    instances: Cell<usize>,
    /// Whether a limit was exceeded.
    pub(super) exceeded: Cell<bool>,
}

impl InstanceCounter {
    /// Counts instances before they are created.
    ///
    /// Fails if there are too many.
    pub(super) fn add(&self, instances: usize) -> Result<(), String> {
        let total = self.instances.get().saturating_add(instances);
        if total > INSTANCES_MAX {
            return Err(format!(
                "this creates {total} instances, but at most {INSTANCES_MAX} are supported"
            ));
        }
        self.instances.set(total);
        Ok(())
    }
}

/// The maximum number of blocks and arguments in one resource. Nested `dynamic` blocks multiply them.
const FIELDS_MAX: usize = 500_000;

/// Checks the number of blocks and arguments of a resource.
///
/// Fails if there are too many.
pub(super) fn check_fields(fields: usize) -> Result<(), String> {
    if fields > FIELDS_MAX {
        Err(format!(
            "`dynamic` would create more than {FIELDS_MAX} blocks and arguments"
        ))
    } else {
        Ok(())
    }
}
