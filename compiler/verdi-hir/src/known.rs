//! What the compiler expects of the library. Code that treats a declaration of `stdlib/` specially takes its
//! name from here.
//!
//! Transformers and services are known by name, and only if a file of the library declares them. [`raft`] and
//! [`sessions`] are also recognized by their declarations, so that users can deploy changed copies. So are
//! brokers, transactions and the test of an `Update`.

pub mod raft;

/// The transformer that drops duplicated messages.
pub const SEQ_NUM: &str = "seq_num";
/// The transformer that restores the order of messages.
pub const IN_ORDER: &str = "in_order";
/// The transformer that hides crashes.
pub const LOGGED: &str = "logged";
/// The transformer that resends lost messages.
pub const RELIABLE: &str = "reliable";
/// The variant of [`RELIABLE`] that survives crashes.
pub const RELIABLE_DURABLE: &str = "reliable_durable";
/// The transformer that runs a machine on a primary and a backup.
pub const PRIMARY_BACKUP: &str = "primary_backup";
/// The variant of [`PRIMARY_BACKUP`] that survives crashes.
pub const PRIMARY_BACKUP_DURABLE: &str = "primary_backup_durable";
/// The transformer that applies each request of a client once.
pub const SESSIONS: &str = "sessions";

/// The transformers that pass each input to their subject, and output only what the subject does.
pub const TRANSPARENT: [&str; 5] = [SEQ_NUM, IN_ORDER, LOGGED, RELIABLE, RELIABLE_DURABLE];

/// The function with which the [`TRANSPARENT`] transformers add a number to those that have arrived.
pub const WITH_NUMBER: &str = "with";
/// The position of the statement in [`WITH_NUMBER`] that only saves time.
pub const SHORTCUT_POSITION: usize = 1;

/// The durable fields of [`RELIABLE_DURABLE`]: the next numbers, the packets that are kept, and what has
/// arrived.
pub const CHANNEL_FIELDS: [&str; 3] = ["next", "unacked", "had"];
/// The durable fields of [`PRIMARY_BACKUP_DURABLE`]: the machine, its number of inputs, and the queue.
pub const REPLICA_FIELDS: [&str; 3] = ["machine", "applied", "waiting"];

/// The inputs and outputs of the transformer `sessions`.
pub mod sessions {
    /// The input that opens a session.
    pub const REGISTER: &str = "Register";
    /// The input that carries an input of the machine.
    pub const REQUEST: &str = "Request";
    /// The fields of [`REQUEST`].
    pub const REQUEST_FIELDS: [&str; 4] = ["client", "number", "done", "input"];
    /// The answer to [`REGISTER`].
    pub const REGISTERED: &str = "Registered";
    /// The fields of [`REGISTERED`].
    pub const REGISTERED_FIELDS: [&str; 1] = ["client"];
    /// The answer to a request whose session has ended.
    pub const EXPIRED: &str = "Expired";
}

/// The declarations of `std.services`.
pub mod services {
    /// The name of the module.
    pub const MODULE: &str = "std.services";
    /// The folder with the module's files.
    pub const FOLDER: &str = "stdlib/services/";

    /// A node that declares a function of this name loses its unused calls, like those of the library.
    pub const DROPS_UNUSED_CALLS: &str = "_drops_unused_calls";

    /// The waiting handlers of a node that declares a function of this name go on after its crash.
    pub const KEEPS_WAITS: &str = "_keeps_waits";

    /// A function of this name in a node is false in a check whose network has no crashes.
    pub const MAY_CRASH: &str = "_may_crash";

    /// The proc with which a node makes the handle of a new transaction. `waits/handles.rs` may replace it.
    pub const FRESH_HANDLE: &str = "_fresh_handle";
    /// The calls after which such a node forgets a handle.
    pub const ENDS_OF_TRANSACTIONS: [&str; 3] = ["Commit", "TryCommit", "Rollback"];
    /// What a timer of the database chooses to break a connection during a later request.
    pub const LATER_BREAKS: [&str; 2] = ["InNextRequest", "InNextSingleStatement"];

    /// A function of a node whose name begins like this states an invariant of the node.
    pub const INVARIANT: &str = "_invariant_";
    /// The parameter of an [`INVARIANT`] that says whether the node has crashed and not yet rebooted.
    pub const IS_DOWN: &str = "is_down";
    /// The parameter of an [`INVARIANT`] that has the node's `now`.
    pub const CLOCK: &str = "clock";

    /// The node that models a store with watches.
    pub const WATCHED: &str = "Watched";
    /// The store's log. [`verdi_core::reduce::with_compacted_logs`] depends on how the store uses it.
    pub const CHANGES: &str = "changes";
    /// The store's map from a client and the name of an informer to the version that this has reached.
    pub const INFORMERS: &str = "informers";
    /// The store's calls that read from an informer. Its name is their first argument.
    pub const INFORMER_READS: [&str; 2] = ["InformerList", "InformerGet"];

    /// The calls of `Broker` that deliver a message.
    pub const RECEIVES: [&str; 2] = ["Receive", "TryReceive"];

    /// The parameter by which an instance can leave out the rare faults of a service.
    pub const STRICT: &str = "strict";

    /// The node that models a database.
    pub const DATABASE: &str = "Database";
    /// The node that models a cache.
    pub const CACHE: &str = "Cache";
    /// The type of the database's answers that may be `Aborted`.
    pub const REPLY: &str = "Reply";
    /// The database's call that begins a transaction.
    pub const BEGIN: &str = "Begin";
    /// The database's calls that commit one.
    pub const COMMITS: [&str; 2] = ["Commit", "TryCommit"];
    /// The database's call that undoes one.
    pub const ROLLBACK: &str = "Rollback";
    /// The database's calls that change rows in a transaction.
    pub const WRITES: [&str; 8] =
        ["Write", "Insert", "Delete", "Upsert", "UpdateWhere", "DeleteWhere", "Update", "UpdateAll"];
    /// The timers of services, each with the faults that it causes.
    pub const FAULT_TIMERS: [(&str, &str); 16] = [
        ("disconnect", "lost connections to"),
        ("cut_statement", "lost connections to"),
        ("reap", "the end of a crashed client's transactions in"),
        ("evict", "evictions from"),
        ("expire_entries", "expired entries of"),
        ("age_entries", "expired entries of"),
        ("snapshot", "snapshots of"),
        ("redeliver", "repeated deliveries from"),
        ("repeat", "repeated deliveries from"),
        ("expel", "members that are expelled from"),
        ("bury", "members that are expelled from"),
        ("stall", "stalls of"),
        ("recover", "the end of a stall of"),
        ("reverse_tags", "tags that do not rise at"),
        ("catch_up", "caches that catch up with"),
        ("stay_behind", "caches that lag behind"),
    ];
    /// The database's calls that answer with a map of rows, and lock none of them.
    pub const UNORDERED_READS: [&str; 4] = ["Scan", "SelectWhere", "GetAll", "GetWhere"];
    /// The database's calls that keep a row locked until their transaction ends.
    pub const ROW_LOCKS: [&str; 11] = [
        "ReadForUpdate",
        "Write",
        "Delete",
        "SelectForUpdate",
        "Update",
        "UpdateAll",
        "ReadLocked",
        "LockWhere",
        "UpdateWhere",
        "DeleteWhere",
        "Upsert",
    ];
    /// The database's calls by which transactions can take turns.
    pub const ADVISORY_LOCKS: [&str; 4] =
        ["AdvisoryLock", "TryAdvisoryLock", "SessionLock", "TrySessionLock"];

    /// The database's function that looks for a row in the map of an `Update`.
    pub const IS_AMONG: &str = "is_among";
    /// The parameters of [`IS_AMONG`].
    pub const IS_AMONG_PARAMS: [&str; 2] = ["value", "changes"];

    /// The constructor of the handle of a database's transaction.
    pub const TRANSACTION: &str = "Transaction";
    /// The fields of [`TRANSACTION`].
    pub const TRANSACTION_FIELDS: [&str; 2] = ["client", "connection"];
}
