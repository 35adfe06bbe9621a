//! What never happened in a search, and the words for it.

use std::fmt::{self, Display};

/// The most gaps that a note names, and the most bounds.
const GAPS_MAX: usize = 3;
const BOUNDS_MAX: usize = 2;

/// Something that happened in no run of a check. A `place` is a line of the source.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[expect(missing_docs, reason = "the text of a gap says what it means")]
pub enum Gap {
    Handler { name: String, kind: String, place: Option<String> },
    Timer { name: String, kind: String },
    Faults { what: &'static str, service: String },
    Wait { source: String, place: String, gap: WaitGap },
    Rule(String),
    Overlap,
}

/// What a wait never did.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[expect(missing_docs, reason = "the text of a gap says what it means")]
pub enum WaitGap {
    NeverBegan,
    NeverEnded,
    NeverAnswered,
    NeverTimedOut,
}

/// The part of a check that causes some gaps, or that may do so.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Cause {
    /// No rule fires timers.
    NoTimeouts {
        /// The name of the network.
        network: String,
    },
    /// A transformer does not pass timeouts on to its subject.
    NoInnerTimeouts,
    /// This argument of `clocks` may keep timers from becoming due.
    ShortTime(&'static str),
    /// The check has no clause `clients`.
    OneCaller,
    /// The bounds on these have prevented steps.
    Bounds(Vec<String>),
    /// The constraint has prevented steps.
    Constraint,
}

/// The text of a note on some gaps.
pub(super) fn text(gaps: &[Gap], cause: Option<&Cause>) -> String {
    let faults = gaps.iter().map(|gap| match gap {
        Gap::Faults { what, service } => Some(format!("{what} `{service}`")),
        _ => None,
    });
    if let (Some(faults), Some(Cause::NoTimeouts { .. })) = (faults.collect::<Option<Vec<String>>>(), cause) {
        return format!("not covered: {}; to include them, write `under timed`", faults.join(", "));
    }

    let named: Vec<String> = gaps.iter().take(GAPS_MAX).map(Gap::to_string).collect();
    let more = match gaps.len() - named.len() {
        0 => String::new(),
        count => format!(", and {count} more"),
    };
    format!("{}{more}{}", named.join(", "), cause.map(advice).unwrap_or_default())
}

/// What follows the gaps. It begins with a colon if the cause is certain.
fn advice(cause: &Cause) -> String {
    match cause {
        Cause::NoTimeouts { network } => {
            format!(": `{network}` fires no timers; use `under timed`")
        }
        Cause::NoInnerTimeouts => ": the transformer needs `on timeout inner t`".into(),
        Cause::ShortTime(argument) => format!("; a longer `{argument}` may change that"),
        Cause::Constraint => "; a weaker `constraint` may change that".into(),
        Cause::OneCaller => ": there is one caller; add `clients 2`".into(),
        Cause::Bounds(bounds) if bounds.len() > BOUNDS_MAX => "; larger bounds may change that".into(),
        Cause::Bounds(bounds) => {
            let clauses: Vec<String> = bounds.iter().map(|bound| format!("`bound {bound}`")).collect();
            format!("; a larger {} may change that", clauses.join(" or "))
        }
    }
}

impl Display for Gap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Handler { name, kind, place: None } => write!(f, "`{name}` of `{kind}` never ran"),
            Self::Handler { name, kind, place: Some(place) } => {
                write!(f, "`{name}` of `{kind}` ({place}) never ran")
            }
            Self::Timer { name, kind } => write!(f, "the timer `{name}` of `{kind}` never had an effect"),
            Self::Faults { what, service } => write!(f, "{what} `{service}` never happened"),
            Self::Wait { source, place, gap } => {
                let never = match gap {
                    WaitGap::NeverBegan => "began",
                    WaitGap::NeverEnded => "ended",
                    WaitGap::NeverAnswered => "ended with an answer",
                    WaitGap::NeverTimedOut => "timed out",
                };
                write!(f, "`{source}` ({place}) never {never}")
            }
            Self::Rule(name) => write!(f, "the rule `{name}` never fired"),
            Self::Overlap => f.write_str("no operations overlapped"),
        }
    }
}
