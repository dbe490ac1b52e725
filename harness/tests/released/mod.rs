//! Commands and files of every release must keep working. `flags.txt` has a paragraph for version 0.1.0, and one for
//! what was added up to commit 80a7fefd. Do not change it or `stored/`; only add to them after a release.

pub mod flags;
pub mod stored;
