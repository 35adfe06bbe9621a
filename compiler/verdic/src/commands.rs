//! One module for each command: its options, and what it does.

pub(crate) mod check;
pub(crate) mod completions;
pub(crate) mod drive;
pub(crate) mod emit;
pub(crate) mod explain;
pub(crate) mod explore;
pub(crate) mod fmt;
pub(crate) mod guide;
pub(crate) mod history;
pub(crate) mod lsp;
pub(crate) mod man;
pub(crate) mod new;
pub(crate) mod prove;
pub(crate) mod replay;
pub(crate) mod run;
pub(crate) mod simulate;
pub(crate) mod stdlib;
pub(crate) mod torture;
pub(crate) mod trace_check;
pub(crate) mod watch;
pub(crate) mod worker;
