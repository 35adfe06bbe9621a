//! Notes on refinements and proofs.

use crate::numbers::{amount, grouped};

/// Strings are the names of things in the program, unless a variant says otherwise.
#[derive(Clone, Debug, PartialEq)]
#[expect(missing_docs, reason = "the text of a note says what it means")]
pub enum ProofNote {
    Refines {
        steps: u128,
        system: String,
        subject: String,
        network: String,
        is_machine: bool,
        /// Whether the subject has `on down`.
        watches: bool,
    },
    SharedEvents {
        specification: String,
        /// The names, in backticks.
        shared: Vec<String>,
    },
    UnneededHandlers {
        specification: String,
        /// Each with its kind, as it is shown.
        handlers: Vec<String>,
    },
    SubjectTooLarge {
        subject: String,
        network: String,
        worlds: u64,
    },
    InvariantsFound {
        count: usize,
        file: String,
    },
    Unvalidated {
        places: String,
    },
    ProofBasis {
        scope: &'static str,
        basis: String,
    },
}

impl ProofNote {
    pub(super) fn text(&self) -> String {
        match self {
            Self::Refines { steps, system, subject, network, is_machine, watches } => {
                let same = match is_machine {
                    true => "(`linearizable as` compares the answers)",
                    false => "with the same inputs and outputs",
                };
                let proviso = match watches {
                    true => {
                        ", if it still holds when `on down` runs for each of several crashes; a check of the \
                             subject counts them as one"
                    }
                    false => "",
                };
                format!(
                    "each of the {} steps of {system} corresponds to steps of {subject} under \
                     {network} {same}: whatever holds in every world of {subject} under {network}, regardless of \
                     the order and number of its packets, also holds in the lifted worlds here{proviso}",
                    grouped(*steps)
                )
            }
            Self::SharedEvents { specification, shared } if shared.is_empty() => {
                format!(
                    "{specification} shares no input or output with the design, so only states were compared"
                )
            }
            Self::SharedEvents { specification, shared } => {
                format!(
                    "the inputs and outputs that were compared with {specification}: {}",
                    shared.join(", ")
                )
            }
            Self::UnneededHandlers { specification, handlers } => {
                format!("no step needed these handlers of {specification}: {}", handlers.join(", "))
            }
            Self::SubjectTooLarge { subject, network, worlds } => format!(
                "{subject} under {network} has more than {worlds} worlds without bounds, so nothing follows from \
                 the refinement: its invariants were checked in the lifted worlds"
            ),
            Self::InvariantsFound { count, file } => format!(
                "proofs use {}, which `verdic prove {file} --write` adds to the file",
                amount(*count as u64, "more invariant")
            ),
            Self::Unvalidated { places } => {
                format!(
                    "the translation for proofs is not validated for code that no small world has run: {places}"
                )
            }
            Self::ProofBasis { scope, basis } => format!("proofs hold {scope}, {basis}"),
        }
    }
}
