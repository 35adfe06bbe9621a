//! Notes on a check and its flags. Lowering words its own.

use super::words::feature_name;
use crate::numbers::amount;
use verdi_explore::Feature;

/// Strings are the names of things in the program, unless a variant says otherwise.
#[derive(Clone, Debug, PartialEq)]
#[expect(missing_docs, reason = "the text of a note says what it means")]
pub enum SetupNote {
    Lowering(String),
    BeganAfterTest { title: String, is_quiet: bool },
    ClauseReduceOverridden,
    IdleBound { rule: String },
    NeedsQueues { property: String, network: String },
    LeftOut { features: Vec<Feature>, obstacle: Feature, reason: &'static str },
    Replayed { steps: usize },
}

impl SetupNote {
    pub(super) fn text(&self) -> String {
        match self {
            Self::Lowering(text) => text.clone(),
            Self::BeganAfterTest { title, is_quiet } => {
                let packets = if *is_quiet { ", without the packets that it leaves in flight" } else { "" };
                format!(
                    "the search began at the end of the test \"{title}\"{packets}; other worlds were not explored"
                )
            }
            Self::ClauseReduceOverridden => {
                "the clause `reduce` is overridden by `--symmetry` and `--collapse`".into()
            }
            Self::IdleBound { rule } => {
                let what = if rule.contains(' ') { "bound" } else { "rule" };
                format!("`--bound` has no effect on `{rule}`: this check has no such {what}")
            }
            Self::NeedsQueues { property, network } => format!(
                "`{property}` is not checked, because it reads the order of packets and `{network}` has no \
                 queues; `sync` has them"
            ),
            Self::LeftOut { features, obstacle, reason } => {
                let features: Vec<&str> = features.iter().copied().map(feature_name).collect();
                format!(
                    "with {}, the search runs without {}: {reason}",
                    feature_name(*obstacle),
                    features.join(" or ")
                )
            }
            Self::Replayed { steps } => format!("replayed {}", amount(*steps as u64, "step")),
        }
    }
}
