//! Notes on time and liveness.

use super::Line;

/// Strings are the names of things in the program, unless a variant says otherwise.
#[derive(Clone, Debug, PartialEq)]
#[expect(missing_docs, reason = "the text of a note says what it means")]
pub enum TimeNote {
    NoZones { line: Line, reason: verdi_zones::Reason },
    DecidedByZones { verdicts: Vec<String> },
    ZonesDidNotEnd,
    RunsOfZones,
    OnlyTicksDecide,
    BoundStopsTime { bound: String, limit: &'static str },
    LivenessNotBegun,
    NeedsFairInputs { property: String, network: String, inputs: Option<String> },
    NeedsDisconnect { property: String },
    Vacuous { property: String },
    TimeoutsUnlimited,
}

impl TimeNote {
    pub(super) fn text(&self) -> String {
        match self {
            Self::BoundStopsTime { bound, limit } => format!(
                "`bound {bound}` can stop time, because `{limit}` waits for the step that it forbids: \
                 use `reaches` to confirm that the check gets far enough"
            ),
            Self::LivenessNotBegun => {
                "liveness is decided after the search: with `--max-worlds 100000`, verdic looks for a violation in the first 100,000 worlds"
                    .into()
            }
            Self::NeedsFairInputs { property, network, inputs } => format!(
                "`{property}` depends on the fairness of inputs under `{network}`: it fails if clients may stop \
                 sending {}",
                inputs.as_deref().unwrap_or("them")
            ),
            Self::NeedsDisconnect { property } => format!(
                "`{property}` depends on the timer `disconnect`, which rolls back every transaction that stays \
                 open: a real database does so if the client has crashed, but waits forever for a client that is still running"
            ),
            Self::NoZones { line, reason } => format!("zones do not apply because of {line}: {reason}"),
            Self::DecidedByZones { verdicts } => format!(
                "zones have found that {}. The rest is searched tick by tick, which may take long. For a report \
                 now, stop the search (Ctrl-C) or use `--zones only`",
                verdicts.join(", ")
            ),
            Self::ZonesDidNotEnd => "a search with zones did not end either; `--zones only` lets it run longer".into(),
            Self::RunsOfZones => "runs found with zones may not be the shortest".into(),
            Self::OnlyTicksDecide => {
                "liveness, `settled` and `deadlock free` are searched tick by tick: claim them in another check, \
                 whose durations are a few ticks"
                    .into()
            }
            Self::Vacuous { property } => {
                format!("`{property}` claims nothing: the left side of its `~>` is true in no world")
            }
            Self::TimeoutsUnlimited => "timeouts are not limited for liveness properties".into(),
        }
    }
}
