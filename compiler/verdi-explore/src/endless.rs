//! Ends searches in which equal packets pile up or serials keep rising.
//!
//! An *abstract* world stands for all worlds that differ from it only in the sizes of their piles and in the
//! wide gaps between their serials. A search of abstract worlds finds all that can happen, and perhaps more.
//! So it proves passes, and a finding counts only with a run of the model itself.
//!
//! | module | job |
//! | --- | --- |
//! | `growth` | random runs that look for a loop in which worlds grow |
//! | `proof` | the search in turns, from its first world to its outcome |
//! | `rounds` | searches that keep more and more, until no finding is spurious |
//! | `search`, `store`, `steps` | one of these searches |
//! | `abstraction`, `piles`, `serials`, `symmetry` | from a world to its abstract worlds |
//! | `runs` | from a path of abstract worlds to a run |
//! | `guard` | tests a pass against real runs |
//! | `time` | whether time goes on in all worlds that an abstract one stands for |
//! | `alone` | the abstract search without the fast one, for tests |
//!
//! The fast search cannot end on such a model. The abstract search forgets the sizes of piles and renumbers
//! serials. It stores whole worlds of ids, because fingerprints cannot show that one world covers another.
//! `verdi-core/src/reduce/piles.rs`, `verdi-core/src/reduce/serials.rs` and
//! `verdi-core/src/reduce/change_logs.rs` decide what may be forgotten.
//!
//! The search begins when a random run finds a loop in which the world grows. It then takes turns with the
//! fast search, on one thread. If both have a run, the run of the fast search is reported.
//!
//! An abstract world may stand for no reachable world. A spurious finding therefore starts a round with
//! larger piles and gaps. For the same reason, the milestones of abstract worlds are recorded apart from real
//! ones (`verdi-driver/src/check/search/recording.rs`).
//!
//! `liveness/endless.rs` decides liveness with piles. `verdi-driver/src/check/search/endless.rs` makes the
//! notes of the search.

mod abstraction;
mod alone;
mod growth;
mod guard;
pub(crate) mod piles;
mod proof;
mod rounds;
mod runs;
mod search;
mod serials;
mod steps;
mod store;
mod symmetry;
mod time;

use crate::Options;
pub use alone::explore_abstract;
pub use growth::{Growth, find_growth};
pub use proof::explore_endless;
use verdi_core::Program;
use verdi_core::reduce::{PacketUses, Serial, Serials, packet_uses, serials};
use verdi_machine::{IndexedModel, Machine};

/// What a search needs in case it turns out to be endless.
#[derive(Clone, Copy)]
pub struct IfEndless<'a> {
    /// A program with the same runs, choice by choice.
    pub program: &'a Program,
    /// Makes its reference machine.
    pub reference: &'a dyn Fn() -> Machine,
    /// Whether the real models have passed every milestone that the abstract search has.
    pub are_witnesses_real: &'a dyn Fn() -> bool,
}

/// What the abstract search has forgotten.
#[derive(Clone, Debug)]
pub struct Forgotten {
    /// Whether there were piles.
    pub piles: bool,
    /// The serials that it has renumbered.
    pub serials: Vec<Serial>,
}

/// What the analyses say of a program.
struct Analysis {
    packets: PacketUses,
    serials: Serials,
}

impl Analysis {
    fn of(program: &Program) -> Self {
        Self { packets: packet_uses(program), serials: serials(program) }
    }
}

/// The parts of an abstract search.
#[derive(Clone, Copy)]
struct Context<'a> {
    question: IfEndless<'a>,
    options: &'a Options,
    analysis: &'a Analysis,
    /// A model that is asked only about worlds that can be reached, so that its milestones are real. It is
    /// made when it is first needed.
    real: &'a dyn Fn() -> &'a dyn IndexedModel,
    /// The model for abstract worlds.
    scratch: &'a dyn IndexedModel,
    groups: &'a [Vec<u32>],
}
