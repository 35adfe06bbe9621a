//! What a stored field holds. The compiler's own fields have had the same labels in every release.

use super::migration::INNER;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Role<'l> {
    /// A field of the source.
    Declared,
    /// The handlers that wait, by their tickets.
    Waits,
    /// Whether the timer with this name is armed.
    Armed(&'l str),
    /// While the handler of this timer waits: whether the timer is to be armed afterwards.
    Held(&'l str),
    /// In the data of version 0.4.0: the durations of this timer, or of its waits.
    Durations(&'l str),
    /// The number of tickets, restarts or transactions so far. Other nodes may remember its values.
    Counter,
    /// What only the code that the compiler adds has a use for, such as the restarts that `on down` has seen.
    Bookkeeping,
}

impl<'l> Role<'l> {
    pub(super) fn of(label: &'l str) -> Self {
        let name = label.trim_start_matches(INNER);
        match (name, name.split_once('_')) {
            ("#waits", _) => Self::Waits,
            ("#tickets" | "#process" | "#_issued", _) => Self::Counter,
            ("#processes" | "#crashed" | "#running", _) => Self::Bookkeeping,
            (_, Some(("#armed", timer))) if ends_waits(timer) => Self::Bookkeeping,
            (_, Some(("#armed", timer))) => Self::Armed(timer),
            (_, Some(("#held", timer))) => Self::Held(timer),
            (_, Some(("#durations", timer))) => Self::Durations(timer),
            _ => Self::Declared,
        }
    }

    /// Whether only `logged` stores such a field.
    pub(super) fn is_of_logged(self) -> bool {
        matches!(self, Self::Waits | Self::Armed(_) | Self::Held(_) | Self::Durations(_))
    }
}

/// Whether the timer with a name is armed exactly if a wait needs it.
pub(super) fn ends_waits(timer: &str) -> bool {
    matches!(timer.trim_start_matches(INNER), "sleep" | "within")
}

/// The label of a declared field as the source spells it. The compiler hides an internal one, such as
/// `_rows`.
pub(super) fn spelled(label: &str) -> String {
    label.replacen("#_", "_", 1)
}

/// The name of a declared field in the source, whatever transformers are around its node.
pub(super) fn in_source(label: &str) -> String {
    spelled(label.trim_start_matches(INNER))
}
