//! The lines that the waits of `std.services` had when the module was one file.
//!
//! They are part of public names in emitted crates, such as `Wait::Line582`, and of the digests in older
//! checkpoints. The tables keep these names while the library's text moves. A new wait needs no entry.

/// For each call with `when`: its service, its handler, and its line.
const GUARDS: &[(&str, &str, u32)] = &[
    ("Broker", "on call Receive", 83),
    ("Database", "on call Begin", 267),
    ("Database", "on call Read", 277),
    ("Database", "on call ReadForUpdate", 282),
    ("Database", "on call Scan", 287),
    ("Database", "on call Write", 292),
    ("Database", "on call Insert", 298),
    ("Database", "on call Delete", 303),
    ("Database", "on call Commit", 308),
    ("Database", "on call Select", 393),
    ("Database", "on call SelectForUpdate", 398),
    ("Database", "on call Update", 409),
    ("Database", "on call UpdateAll", 415),
    ("Database", "on call AdvisoryLock", 421),
    ("Database", "on call TryAdvisoryLock", 426),
    ("Database", "on call SessionLock", 431),
    ("Database", "on call TrySessionLock", 436),
    ("Database", "on call SessionUnlock", 441),
    ("Watched", "on call ListCached", 1073),
    ("Watched", "on call Watch", 1079),
];

/// For each handler or proc that waits: its service, its name, and the lines of its waits in order.
const WAITS: &[(&str, &str, &[u32])] = &[
    ("Database", "on call ReadForUpdate", &[283]),
    ("Database", "on call Write", &[293]),
    ("Database", "on call Insert", &[299]),
    ("Database", "on call Delete", &[304]),
    ("Database", "on call Put", &[344]),
    ("Database", "on call PutIfAbsent", &[351]),
    ("Database", "on call Remove", &[359]),
    ("Database", "on call CompareAndSet", &[368]),
    ("Database", "on call Modify", &[385]),
    ("Database", "on call SelectForUpdate", &[404]),
    ("Database", "on call Update", &[411]),
    ("Database", "on call UpdateAll", &[417]),
    ("Database", "on call AdvisoryLock", &[422]),
    ("Database", "on call SessionLock", &[432]),
    ("Database", "lock_row", &[506]),
    ("Database", "write", &[519, 521]),
    ("Database", "insert", &[531]),
    ("Database", "delete", &[543]),
    ("Database", "acquire", &[582]),
    ("Database", "lock_first", &[635, 638]),
    ("Database", "update", &[654]),
    ("Database", "update_all", &[673, 676]),
    ("Database", "pause", &[690]),
];

/// The line of the wait for the guard of a call.
pub(crate) fn of_guard(service: &str, handler: &str) -> Option<u32> {
    GUARDS.iter().find(|row| row.0 == service && row.1 == handler).map(|row| row.2)
}

/// The line of the wait at a position in a handler or proc. A guard is not counted.
pub(crate) fn of_wait(service: &str, owner: &str, position: usize) -> Option<u32> {
    WAITS.iter().find(|row| row.0 == service && row.1 == owner)?.2.get(position).copied()
}
