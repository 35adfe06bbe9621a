//! What the commands `migrate` and `replace` do to the data folders of stopped nodes. Each returns the lines
//! of its report.

mod migration;
mod replacement;

pub(crate) use migration::{migrate, migrate_at_start, migrate_back};
pub(crate) use replacement::{Survivor, check_replaceable, replace};
