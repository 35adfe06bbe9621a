use verdi_core::PropertyId;
use verdi_explore::ErrorHorizon;

/// Something that a search reports if any run comes to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Finding {
    /// An invariant is false, or a `reaches` is true.
    Claim(PropertyId),
    /// A step, a guard or the constraint has a runtime error.
    Error(ErrorHorizon),
    /// A property has a runtime error.
    ClaimError(PropertyId),
    /// The bound at this position holds back a step.
    Bound(usize),
    /// `bound packets` holds back a step.
    TooManyPackets,
    /// The constraint is false.
    Constraint,
    /// The flag of a milestone is set.
    Milestone(usize),
    /// A claim sets the flag of a milestone in a world that has changed.
    AfterChange(usize),
}

impl Finding {
    /// Whether a verdict depends on it. Other findings only change notes.
    pub(crate) fn affects_verdict(self) -> bool {
        !matches!(self, Self::Milestone(_) | Self::AfterChange(_))
    }

    pub(crate) fn is_error(self) -> bool {
        matches!(self, Self::Error(_) | Self::ClaimError(_))
    }

    /// Whether a report may show its run.
    pub(crate) fn has_run(self) -> bool {
        self.is_error() || matches!(self, Self::Claim(_))
    }
}
