//! Ends searches in which equal packets pile up or serials keep rising.
//!
//! An *abstract* world stands for all worlds that differ from it only in the sizes of their piles and in the
//! wide gaps between their serials. A search of abstract worlds finds all that can happen, and perhaps more.
//! So it proves passes, and a finding counts only with a run of the model itself.
//!
//! | module | job |
//! | --- | --- |
//! | `rival` | when the abstract search runs beside the fast one, and when it takes over |
//! | `growth` | random runs that look for a loop in which worlds grow |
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
mod rival;
mod rounds;
mod runs;
mod search;
mod serials;
mod steps;
mod store;
mod symmetry;
mod time;

use crate::bfs::explore_with_rivals;
use crate::progress::{Go, Progress};
use crate::reduce::symmetry_guard::SymmetryGuard;
use crate::turns::{Rival, followed_by};
use crate::{Coverage, Options, Outcome, Stats, StopReason};
pub use alone::explore_abstract;
use rival::AbstractRival;
use std::cell::{LazyCell, OnceCell};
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
    /// Whether a rule without a bound adds packets.
    pub is_likely: bool,
    /// Whether the real models have passed every milestone that the abstract search has.
    pub are_witnesses_real: &'a dyn Fn() -> bool,
    /// Whether the caller would begin again with more reductions after [`StopReason::Endless`].
    pub may_reduce: &'a dyn Fn() -> bool,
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

/// The parts of an abstract search, which are made when they are first needed.
#[derive(Clone, Copy)]
struct Context<'a> {
    question: IfEndless<'a>,
    options: &'a Options,
    analysis: &'a dyn Fn() -> &'a Analysis,
    /// A model that is asked only about worlds that can be reached, so that its milestones are real.
    real: &'a dyn Fn() -> &'a dyn IndexedModel,
    /// The model for abstract worlds.
    scratch: &'a dyn Fn() -> &'a dyn IndexedModel,
    groups: &'a [Vec<u32>],
}

/// The fast search, with an abstract one that takes over if it is endless. `make_real` and `make_scratch`
/// return models of the question's program, which record different milestones.
pub fn explore_to_end<'m, M: IndexedModel + 'm>(
    make: impl Fn() -> M,
    make_real: impl Fn() -> M,
    make_scratch: impl Fn() -> M,
    question: IfEndless<'_>,
    rivals: &mut [&mut dyn Rival],
    options: &Options,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> (Outcome, Option<Forgotten>) {
    explore_boxed(
        &|| Box::new(make()),
        &|| Box::new(make_real()),
        &|| Box::new(make_scratch()),
        question,
        rivals,
        options,
        progress,
    )
}

fn explore_boxed<'m>(
    make: &dyn Fn() -> Box<dyn IndexedModel + 'm>,
    make_real: &dyn Fn() -> Box<dyn IndexedModel + 'm>,
    make_scratch: &dyn Fn() -> Box<dyn IndexedModel + 'm>,
    question: IfEndless<'_>,
    rivals: &mut [&mut dyn Rival],
    options: &Options,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> (Outcome, Option<Forgotten>) {
    let program = question.program;
    let groups = if options.symmetric.is_empty() { options.groups_for_records() } else { &options.symmetric };
    let analysis = LazyCell::new(|| Analysis { packets: packet_uses(program), serials: serials(program) });
    let real = LazyCell::new(make_real);
    let scratch = LazyCell::new(make_scratch);
    let guard = OnceCell::new();
    let context = Context {
        question,
        options,
        analysis: &|| &analysis,
        real: &|| &**real,
        scratch: &|| guard.get_or_init(|| SymmetryGuard::new(&**scratch, groups, options)).model(),
        groups,
    };

    let mut rival = AbstractRival::new(context);
    let fast = explore_with_rivals(make, &mut followed_by(Some(&mut rival), rivals), options, progress);
    let (mut outcome, forgotten) = rival.into_outcome(fast, &mut Progress::new(options, progress));
    if let Some(asymmetry) = guard.get().and_then(SymmetryGuard::asymmetry).filter(|_| forgotten.is_some()) {
        outcome.coverage = Coverage::Stopped(StopReason::Asymmetry(asymmetry));
    }
    (outcome, forgotten)
}
