use std::fmt;
use std::panic::Location;

/// The fault of a handler. Its node must stop, unless it [has rolled back](crate::Node::has_rolled_back).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault {
    /// The kind of fault.
    pub kind: FaultKind,
    /// The place in the handlers where it occurred.
    pub at: &'static Location<'static>,
}

/// A kind of fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultKind {
    /// An int left the range of 64 bits.
    Overflow,
    /// A division or remainder by zero.
    DivisionByZero,
    /// A list was indexed outside its length.
    IndexOutOfRange,
    /// A map was indexed with a key it does not have.
    MissingKey,
    /// The greatest or least element of an empty collection.
    Empty,
    /// A range of ints or the subsets of a set that would not fit into memory, or a value that is
    /// [nested](crate::data::nested) too deeply.
    TooLarge,
    /// An `assert` failed. The text is its reason, or its source.
    Assert(&'static str),
    /// A `choose` had no elements. It stops a node only in `on start` and `on reboot`.
    NothingToChoose,
}

impl FaultKind {
    /// A fault of this kind, at the location of the caller.
    #[track_caller]
    pub fn here(self) -> Fault {
        Fault { kind: self, at: Location::caller() }
    }
}

impl Fault {
    /// The fault with its line in the `.verdi` file, if the program knows it.
    pub(crate) fn describe<P: crate::Process>(&self) -> String {
        P::source_of(self.at).map_or_else(|| self.to_string(), |source| format!("{} at {source}", self.kind))
    }
}

impl fmt::Display for FaultKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Overflow => "an int overflowed",
            Self::DivisionByZero => "a division by zero",
            Self::IndexOutOfRange => "an index out of range",
            Self::MissingKey => "a key that the map does not have",
            Self::Empty => "the max or min of nothing",
            Self::TooLarge => "a collection grew too large",
            Self::NothingToChoose => "nothing to choose from",
            Self::Assert(reason) => return write!(f, "an assertion failed: {reason}"),
        })
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} at {}:{}", self.kind, self.at.file(), self.at.line())
    }
}

impl std::error::Error for Fault {}
