//! What the services of version 0.4.0 and earlier have stored, and later ones have not. `verdi-emit` compiles
//! this file too.
//!
//! The former `Database` kept its connections in other fields. An upgrade ends all connections, as a crash
//! does. Its rows and its sequence stay, and so do the handles that clients have yet to give back.

/// The field that only the later `Database` has.
pub(crate) const HANDLE_COUNTER: &str = "_issued";

/// Whether a node was the former `Database`, and is the later one. The arguments say whether each program has
/// a durable field, by its name in the source.
pub(crate) fn replaces_database(was_stored: impl Fn(&str) -> bool, is_wanted: impl Fn(&str) -> bool) -> bool {
    ["rows", "sequence"].iter().all(|name| was_stored(name) && is_wanted(name))
        && is_wanted(HANDLE_COUNTER)
        && !was_stored(HANDLE_COUNTER)
}

/// Whether an upgrade discards a field, by its name in the source.
pub(crate) fn is_obsolete(name: &str, is_of_former_database: bool) -> bool {
    let is_about_connections =
        name == "session_locks" || name.starts_with('_') && !["_saved", "_lent"].contains(&name);
    is_of_former_database && is_about_connections || name == "_has_fetched_nothing"
}
