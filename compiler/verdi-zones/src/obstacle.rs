//! What keeps zones from deciding a check.

use crate::network::unusual_rule;
use std::fmt::{self, Display, Formatter};
use verdi_core::{PacketStore, Program, Span};

/// A reason why zones do not apply, with its place.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Obstacle {
    /// The code that causes it, or else the clause `clocks`.
    pub span: Span,
    /// What is in the way.
    pub reason: Reason,
}

/// What is in the way of zones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reason {
    /// A term would have two added or two subtracted variables.
    Sum,
    /// A term is multiplied.
    Multiple,
    /// A term is in a set, or in the key of a map.
    Key,
    /// The size of a term in a message matters.
    Size,
    /// An instant is a constant.
    FixedInstant,
    /// The machine itself compares or orders values with instants.
    HiddenComparison,
    /// Packets have times, and a rule handles them in a way that the library's networks do not.
    UnusualRule,
    /// The check has `bound depth`.
    Depth,
    /// The check's `constraint` depends on time.
    Constraint,
    /// A first world has a runtime error.
    FailedStart,
    /// A duration is out of range.
    Range,
    /// A world has too many instants.
    TooManyInstants,
    /// A rule or a claim has too many paths in one shape.
    TooManyPaths,
    /// The search keeps learning new tests.
    Unsettled,
    /// Urgent steps may follow each other forever.
    Standstill,
    /// The machine has refused a run.
    NoRun,
    /// A run of the machine has a world that no zone covers.
    Uncovered,
}

/// A clause that can follow "because".
impl Display for Reason {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Sum => "a measured duration is combined with another measurement or instant",
            Self::Multiple => "a measured duration is multiplied",
            Self::Key => "an instant or a measured duration is in a set, or is the key of a map",
            Self::Size => "`take_bytes` measures values with instants",
            Self::FixedInstant => "a machine gets its time from a transformer",
            Self::HiddenComparison => "packets or answers with instants are compared or ordered",
            Self::UnusualRule => "a rule does more with packets than deliver, drop, duplicate or filter them",
            Self::Depth => "`bound depth` counts ticks",
            Self::Constraint => "the `constraint` depends on time",
            Self::FailedStart => "an initial world has a runtime error",
            Self::Range => "a duration is too long, or not a multiple of the tick",
            Self::TooManyInstants => "a world has too many instants, timers and packets",
            Self::TooManyPaths => "a step or a claim has too many outcomes",
            Self::Unsettled => "instants are compared at ever greater distances",
            Self::Standstill => "steps that are due at once may follow each other forever",
            Self::NoRun => "a run found with zones could not be replayed",
            Self::Uncovered => "a random run has a world that no zone covers",
        })
    }
}

/// An obstacle that is known before the search of a program with clocks.
pub fn obstacle_in(program: &Program) -> Option<Obstacle> {
    let clocks = program.clocks.as_ref()?;
    if let Some((span, _)) = clocks.needs_all_instants {
        let reason = if clocks.has_fixed_instant { Reason::FixedInstant } else { Reason::HiddenComparison };
        return Some(Obstacle { span, reason });
    }

    let store = program.ordered.as_ref().map_or(program.network.packets, |ordered| ordered.declared);
    let sends_times = program.types.contains(program.special.message, |ty| program.types.is_time(ty));
    // A set would merge packets whose instants are equal.
    if store == PacketStore::Set && sends_times && program.keeps_instants() {
        return Some(Obstacle { span: clocks.span, reason: Reason::HiddenComparison });
    }
    if (sends_times || program.has_packet_ages())
        && let Some(rule) = unusual_rule(program)
    {
        return Some(Obstacle { span: rule.span, reason: Reason::UnusualRule });
    }

    program.depth_max.map(|_| Obstacle { span: clocks.span, reason: Reason::Depth })
}
