//! Invariants that a refinement carries over: if one holds in every world of the subject, it holds for the lifted
//! worlds.

use crate::notes::{Note, ProofNote};
use crate::results::Limit;
use smol_str::SmolStr;
use std::sync::Arc;
use verdi_core::{Expect, reduce::reads_packets};
use verdi_explore::{Answer, Coverage, Go, Options, Order, Stats, StopReason};
use verdi_hir::lower::Refinement;
use verdi_search::Searcher;

/// The carried invariants, each with the reason why it holds; and a note if there are none because the
/// subject is too large.
pub(in crate::check) type Carried = (Vec<(SmolStr, String)>, Option<Note>);

/// What the search that has decided a refinement has covered.
#[derive(Default)]
pub(in crate::check) struct Extent {
    pub(super) worlds: u128,
    pub(super) limits: Vec<Limit>,
}

/// The invariants that a refinement carries to a system, which has a name and a network.
///
/// A lifted run may be any run of the subject, so the subject is searched without bounds. This search stops when the
/// subject has more worlds than the transformed system: then no invariant is carried.
pub(in crate::check) fn invariants(
    refinement: &Refinement,
    (name, network): (&str, &str),
    Extent { worlds, limits }: &Extent,
    base: &Options,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> Carried {
    let Some(program) = &refinement.with_invariants else { return (Vec::new(), None) };
    // The history of inputs and outputs is not part of the lifted world.
    if program.notes_events() {
        return (Vec::new(), None);
    }
    let program = Arc::new(program.clone());
    let most = base.worlds_max.unwrap_or(u64::MAX).min(u64::try_from(*worlds).unwrap_or(u64::MAX));
    let options =
        Options { search: Order::BreadthFirst, worlds_max: Some(most), count_all: true, ..base.clone() };
    let outcome = Searcher::new(&program).fast(&options, progress);
    let (of, under) = (&refinement.subject.name, &refinement.network);
    if !matches!(&outcome.coverage, Coverage::Complete(limits) if limits.none()) {
        let note = Note::Proof(ProofNote::SubjectTooLarge {
            subject: of.to_string(),
            network: under.to_string(),
            worlds: most,
        });
        return (Vec::new(), (outcome.coverage == Coverage::Stopped(StopReason::Worlds)).then_some(note));
    }
    let within = match limits.as_slice() {
        [] => String::new(),
        limits => format!("{}; ", Limit::list(limits)),
    };
    let reason = format!(
        "by refinement: {name} under {network} refines {of} under {under} ({within}{} worlds), and it holds in all {} \
         worlds of {of} under {under}",
        worlds, outcome.stats.distinct,
    );
    // The two networks may order and count packets differently, so an invariant that reads packets is not carried.
    let properties = program.properties.iter().filter(|(id, property)| {
        property.expect == Expect::Holds
            && !reads_packets(&program, *id)
            && outcome.answers[id.as_u32() as usize] == Answer::NotFound
    });
    (properties.map(|(_, property)| (property.name.clone(), reason.clone())).collect(), None)
}
