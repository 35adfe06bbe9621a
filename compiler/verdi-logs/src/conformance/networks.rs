//! The networks of the library. A check of logs skips runs only under these, and never reads the rules of a
//! user's network to find out whether it may.
//!
//! In each of them, a packet in flight prevents no step, except that of a later packet in its queue. A step
//! of one node changes nothing for another, except through the packets that it sends.

use verdi_core::{Program, RuleId};
use verdi_driver::session::Session;

/// Each network of `stdlib/network.verdi`, with its rules that lose and copy a packet.
const NETWORKS: [(&str, Option<&str>, Option<&str>); 6] = [
    ("sync", None, None),
    ("async", None, None),
    ("timed", None, None),
    ("flaky", Some("drop"), None),
    ("busy", Some("drop"), Some("duplicate")),
    ("crash", Some("drop"), Some("duplicate")),
];

#[derive(Clone, Copy)]
pub(super) struct LibraryNetwork {
    pub(super) loss: Option<RuleId>,
    pub(super) copy: Option<RuleId>,
}

/// `None` for a user's network, even if it extends one of the library, or has its name.
pub(super) fn of_library(session: &Session, program: &Program) -> Option<LibraryNetwork> {
    let network = &program.network;
    let mut namesakes = session.program.networks.values().filter(|it| it.name == network.name);
    let is_of_library = namesakes.all(|it| session.program.library_files.contains(&it.span.file));
    let (_, loss, copy) =
        NETWORKS.iter().find(|(name, ..)| network.name == *name).filter(|_| is_of_library)?;

    let rule = |name: &str| network.rules.iter().find(|(_, rule)| rule.name == name).map(|(id, _)| id);
    Some(LibraryNetwork { loss: loss.and_then(rule), copy: copy.and_then(rule) })
}
