//! The parts of a model that a drive has not compared with the program.
//!
//! `agrees` names them, and `confirmed` requires that the violation depends on none of them.

use smol_str::SmolStr;
use std::fmt::{self, Display, Formatter};
use verdi_core::Program;

/// A field, call, input or output of a kind of node.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Member {
    pub(crate) kind: SmolStr,
    pub(crate) name: SmolStr,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Uncompared {
    /// No request has reached the real node while the guard of this call was false.
    Guard(Member),
    /// The input was not sent where the model ignores it.
    IgnoredInput(Member),
    Field(Member, Unread),
    /// The rule of this call leaves out an argument.
    Argument(Member),
    /// The rule of this call does not distinguish its answers.
    Answer(Member),
    Output(Member),
    /// A real node has gone on where a limit of the check stops the model.
    Horizon,
    /// Only some ways to pair equal requests with their calls were tried.
    Pairings,
    /// No connection to a real database was broken during a request.
    Breaks,
}

/// Why the real value of a field is not known.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Unread {
    /// Its `state` rule was skipped in every run.
    Never(Skip),
    Sometimes(Skip),
    /// Its `state` rule has not read the value that a violation depends on.
    AtViolation,
    NoRule,
    /// It has no rule, and no compared output shows that the process got as far as writing it.
    NoOutput,
    /// It has its value from a write that was undone, changed nothing, or was put right before its commit.
    Uncommitted,
}

/// Why a `state` rule was skipped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Skip {
    Busy,
    UnknownDatabase,
    Horizon,
}

impl Member {
    pub(crate) fn new(program: &Program, node: usize, name: &str) -> Self {
        Self { kind: program.kind_of(node as u32).name.clone(), name: name.into() }
    }
}

impl Uncompared {
    /// Its `kind` in JSON.
    pub(crate) fn kind(&self) -> &'static str {
        match self {
            Self::Guard(_) => "guard",
            Self::IgnoredInput(_) => "input",
            Self::Field(..) => "field",
            Self::Argument(_) => "argument",
            Self::Answer(_) => "answer",
            Self::Output(_) => "output",
            Self::Horizon => "horizon",
            Self::Pairings => "pairings",
            Self::Breaks => "breaks",
        }
    }

    pub(crate) fn member(&self) -> Option<&Member> {
        match self {
            Self::Guard(member)
            | Self::IgnoredInput(member)
            | Self::Field(member, _)
            | Self::Argument(member)
            | Self::Answer(member)
            | Self::Output(member) => Some(member),
            Self::Horizon | Self::Pairings | Self::Breaks => None,
        }
    }

    /// Whether a reader of the rules would assume that it was compared, so that `agrees` must deny that.
    pub(crate) fn qualifies_agreement(&self) -> bool {
        matches!(self, Self::Guard(_) | Self::IgnoredInput(_) | Self::Field(_, Unread::Never(_)))
    }

    /// The change of the rules or the model that gets it compared.
    pub(crate) fn advice(&self) -> Option<String> {
        Some(match self {
            Self::Field(Member { kind, name }, Unread::NoRule) => {
                format!("add `state {name} = \"…\"` to `{kind}`, or make it `ghost` if only the model has it")
            }
            Self::Field(Member { kind, .. }, Unread::NoOutput) => {
                format!("let `{kind}` give an output there, and add `output` rules for its responses")
            }
            Self::Field(_, Unread::Uncommitted) => {
                "compare the write's answer, and let the model's writes take effect at the commit".to_owned()
            }
            Self::Argument(Member { name, .. }) => format!("name it in braces in `call {name}(…) = \"…\"`"),
            Self::Answer(Member { name, .. }) => format!("give `call {name}` a pattern for each answer"),
            Self::Output(Member { kind, name }) => {
                format!("add `output {name} = \"…\"` to `{kind}`, with its values in braces")
            }
            Self::Pairings => "let the rules tell them apart, or send fewer at once".to_owned(),
            Self::Guard(_) | Self::IgnoredInput(_) | Self::Field(..) | Self::Horizon | Self::Breaks => {
                return None;
            }
        })
    }
}

impl Display for Member {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.kind, self.name)
    }
}

impl Display for Skip {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Busy => "its process was down or still waiting",
            Self::UnknownDatabase => "its database was not known yet",
            Self::Horizon => "a limit of the check cut the run short",
        })
    }
}

impl Display for Uncompared {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Guard(call) => write!(f, "the guard of `{call}` was not tested"),
            Self::Breaks => write!(f, "no connection was broken during a request"),
            Self::IgnoredInput(input) => write!(f, "`{input}` was not sent where the model ignores it"),
            Self::Field(field, Unread::Never(why)) => write!(f, "`{field}` was never read, because {why}"),
            Self::Field(field, Unread::Sometimes(why)) => write!(f, "`{field}` was not read when {why}"),
            Self::Field(field, Unread::AtViolation) => {
                write!(f, "`{field}` could not be read while it had the value that matters")
            }
            Self::Field(field, Unread::NoRule) => write!(f, "no rule reads `{field}`"),
            Self::Field(field, Unread::NoOutput) => {
                write!(f, "no compared response shows that the process went on to change `{field}`")
            }
            Self::Field(field, Unread::Uncommitted) => {
                write!(f, "`{field}` has its value from a write that no other client could see")
            }
            Self::Argument(call) => write!(f, "one of the arguments of `{call}` is in no pattern"),
            Self::Answer(call) => write!(f, "no pattern compares the answer of `{call}`"),
            Self::Output(output) => write!(f, "no pattern compares the output `{output}`"),
            Self::Horizon => f.write_str("the program went on beyond a limit of the check"),
            Self::Pairings => f.write_str("the pairing of equal requests with their calls was cut short"),
        }
    }
}
