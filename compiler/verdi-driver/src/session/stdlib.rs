//! The standard library, which is embedded in the binary.

use std::collections::BTreeSet;

/// A module of the library, or one of its files.
#[derive(Clone, Copy, Debug)]
pub struct LibraryModule {
    /// The name in a `use`, such as `std.network`.
    pub name: &'static str,
    /// The path in diagnostics.
    pub path: &'static str,
    /// The text.
    pub text: &'static str,
    /// Which programs see it without a `use`.
    pub visibility: Visibility,
}

/// Which programs see a module of the library without a `use`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Visibility {
    /// All programs.
    Everywhere,
    /// All programs. The module is loaded only if one of these names occurs.
    Named(&'static [&'static str]),
    /// None.
    Nowhere,
}

macro_rules! module {
    ($name:literal, $path:literal, $visibility:expr) => {
        LibraryModule {
            name: $name,
            path: concat!("stdlib/", $path),
            text: include_str!(concat!(env!("VERDI_STDLIB"), "/", $path)),
            visibility: $visibility,
        }
    };
}

/// Every module of the library, with a row for each of its files. Their order is that of its declarations.
pub const MODULES: &[LibraryModule] = &[
    module!("std.network", "network.verdi", Visibility::Everywhere),
    module!("std.machines", "machines.verdi", Visibility::Nowhere),
    module!("std.services", "services/common.verdi", Visibility::Nowhere),
    module!("std.services", "services/object_store.verdi", Visibility::Nowhere),
    module!("std.services", "services/broker.verdi", Visibility::Nowhere),
    module!("std.services", "services/database_types.verdi", Visibility::Nowhere),
    module!("std.services", "services/database_history.verdi", Visibility::Nowhere),
    module!("std.services", "services/database_locks.verdi", Visibility::Nowhere),
    module!("std.services", "services/database_pools.verdi", Visibility::Nowhere),
    module!("std.services", "services/database_queries.verdi", Visibility::Nowhere),
    module!("std.services", "services/database_transactions.verdi", Visibility::Nowhere),
    module!("std.services", "services/database.verdi", Visibility::Nowhere),
    module!("std.services", "services/cache.verdi", Visibility::Nowhere),
    module!("std.services", "services/watched.verdi", Visibility::Nowhere),
    module!("std.services", "services/log.verdi", Visibility::Nowhere),
    module!("std.generic", "generic.verdi", Visibility::Nowhere),
    module!(
        "std.transformers.seq_num",
        "transformers/seq_num.verdi",
        Visibility::Named(&["seq_num", "duplicating"])
    ),
    module!(
        "std.transformers.reliable",
        "transformers/reliable.verdi",
        // `logged` needs the network `restarts`.
        Visibility::Named(&["reliable", "reliable_durable", "restarts", "logged"])
    ),
    module!(
        "std.transformers.primary_backup",
        "transformers/primary_backup.verdi",
        Visibility::Named(&["primary_backup", "primary_backup_durable"])
    ),
    module!("std.transformers.raft", "transformers/raft.verdi", Visibility::Named(&["raft"])),
    module!("std.transformers.sessions", "transformers/sessions.verdi", Visibility::Named(&["sessions"])),
    module!("std.transformers.ghost", "transformers/ghost.verdi", Visibility::Named(&["ghost"])),
    module!(
        "std.transformers.in_order",
        "transformers/in_order.verdi",
        Visibility::Named(&["in_order", "timed_sync"])
    ),
    module!("std.transformers.logged", "transformers/logged.verdi", Visibility::Named(&["logged"])),
];

/// The proofs of the library's transformers. No program can import them.
pub const PROOFS: &[LibraryModule] = &[
    module!("std.proofs.raft", "proofs/raft.verdi", Visibility::Named(&["raft"])),
    module!("std.proofs.raft_members", "proofs/raft_members.verdi", Visibility::Named(&["raft"])),
    module!("std.proofs.raft_safety", "proofs/raft_safety.verdi", Visibility::Named(&["raft"])),
    module!("std.proofs.raft_answers", "proofs/raft_answers.verdi", Visibility::Named(&["raft"])),
    module!("std.proofs.raft_reads", "proofs/raft_reads.verdi", Visibility::Named(&["raft"])),
    module!("std.proofs.raft_properties", "proofs/raft_properties.verdi", Visibility::Named(&["raft"])),
    module!("std.proofs.raft_trace", "proofs/raft_trace.verdi", Visibility::Named(&["raft"])),
    module!(
        "std.proofs.primary_backup",
        "proofs/primary_backup.verdi",
        Visibility::Named(&["primary_backup"])
    ),
    module!(
        "std.proofs.primary_backup_durable",
        "proofs/primary_backup_durable.verdi",
        Visibility::Named(&["primary_backup_durable"])
    ),
    module!("std.proofs.sessions", "proofs/sessions.verdi", Visibility::Named(&["sessions"])),
];

/// The hints for the proof of a transformer under a network, such as `raft.crash`. Most have none.
pub fn hints(proof: &str) -> &'static str {
    match proof {
        "raft.crash" => include_str!(concat!(env!("VERDI_STDLIB"), "/proofs/raft.crash.hints")),
        _ => "",
    }
}

/// The modules whose names are in scope without a `use`. Their texts are the first files of every session, in this
/// order.
pub fn in_scope() -> impl Iterator<Item = &'static LibraryModule> {
    MODULES.iter().filter(|module| module.visibility != Visibility::Nowhere)
}

/// Whether a program in which these names occur needs a module.
pub fn is_needed(module: &LibraryModule, names: &BTreeSet<&str>) -> bool {
    match module.visibility {
        Visibility::Everywhere => true,
        Visibility::Named(declared) => declared.iter().any(|name| names.contains(name)),
        Visibility::Nowhere => false,
    }
}

/// The names of the library's transformers.
pub fn transformers() -> impl Iterator<Item = &'static str> {
    MODULES.iter().filter_map(|module| module.name.strip_prefix("std.transformers."))
}

/// The files of the module with a full name.
pub fn files_of(name: &str) -> impl Iterator<Item = &'static LibraryModule> {
    MODULES.iter().filter(move |module| module.name == name)
}

/// The module with a full name as one valid file: its files without their imports from each other.
pub fn text_of(name: &str) -> String {
    let own_import = format!("use {name}.");
    let texts = files_of(name).map(|file| {
        let imports = file.text.split_inclusive('\n').take_while(|line| line.starts_with(&own_import));
        file.text[imports.map(str::len).sum::<usize>()..].trim_start()
    });
    texts.collect::<Vec<_>>().join("\n")
}

/// The first file of the module of a name, with or without `std.`.
pub fn find(name: &str) -> Option<&'static LibraryModule> {
    MODULES.iter().find(|module| module.name == name || module.name.strip_prefix("std.") == Some(name))
}
