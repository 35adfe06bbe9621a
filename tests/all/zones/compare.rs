//! Compares zones with ticks on one check. A search that is complete must have all that the other has found.

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::sync::Arc;

use verdi_core::{Program, PropertyKind};
use verdi_explore::{Answer, Coverage, Outcome};
use verdi_interp::Interp;
use verdi_machine::Machine;
use verdi_zones::{Reason, Request, Strategy, obstacle_in};

use super::ticks::{Fact, Ticks};
use super::view::View;
use super::{groups_of, milestones_of, search};

/// The limits of each search.
#[derive(Clone, Copy)]
pub(super) struct Effort {
    pub(super) worlds_max: usize,
    pub(super) work_max: u64,
}

/// How much was compared.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Extent {
    /// No search with zones is complete.
    #[default]
    Little,
    /// Zones are complete, and ticks have covered a part.
    Part,
    /// Ticks and exact zones are complete.
    Whole,
}

#[derive(Default)]
pub(super) struct Comparison {
    pub(super) extent: Extent,
    pub(super) differences: Vec<String>,
}

#[derive(Clone, Copy, Debug)]
struct Variant {
    strategy: Strategy,
    has_symmetry: bool,
}

pub(super) fn compare(program: &Program, effort: Effort) -> Comparison {
    let mut all = Comparison::default();
    if obstacle_in(program).is_some() {
        return all;
    }

    let has_symmetry = !groups_of(program).is_empty();
    let variants = [
        Variant { strategy: Strategy::Exact, has_symmetry: false },
        Variant { strategy: Strategy::Approximate, has_symmetry },
        Variant { strategy: Strategy::Auto, has_symmetry },
    ];
    let ticks = Ticks::search(program, effort.worlds_max);
    for variant in variants {
        let own = compare_variant(program, &ticks, variant, effort.work_max);
        all.extent = all.extent.max(own.extent);
        all.differences.extend(own.differences.iter().map(|it| format!("{variant:?}: {it}")));
    }
    all
}

fn compare_variant(program: &Program, ticks: &Ticks, variant: Variant, work_max: u64) -> Comparison {
    let milestones = milestones_of(program);
    let possible = Arc::new(milestones.blank_copy());
    let request = Request {
        possible: Some(Arc::clone(&possible)),
        groups: if variant.has_symmetry { groups_of(program) } else { Vec::new() },
        strategy: variant.strategy,
        visits_all: variant.strategy != Strategy::Auto,
        ..Request::new(milestones)
    };
    let (report, _) = search(&request, work_max);
    let facts = facts_of(program, &report.outcome);
    let views: Option<BTreeSet<View>> = (variant.strategy == Strategy::Exact).then(|| {
        let machine = Machine::new(Interp::new(program.clone()));
        report.worlds.iter().map(|world| View::of(&machine, world)).collect()
    });

    let mut differences = Vec::new();
    if report.obstacle.is_some_and(|it| it.reason == Reason::NoRun) {
        differences.push("the machine has refused a run".to_owned());
    }
    if report.obstacle.is_some_and(|it| it.reason == Reason::Uncovered) {
        differences.push("a real run has left the zones".to_owned());
    }
    if ticks.is_complete {
        differences.extend(surplus("zones", &facts, &ticks.facts));
        differences.extend(views.as_ref().and_then(|views| surplus("zones", views, &ticks.views)));
        differences.extend(surplus("zones", &request.milestones.passed(), &ticks.milestones));
    }

    let Coverage::Complete(limits) = &report.outcome.coverage else {
        return Comparison { extent: Extent::Little, differences };
    };
    differences.extend(surplus("ticks", &ticks.facts, &facts));
    // Ticks may record the code of a step that a bound holds back.
    let holds_back_code = |at: &usize| !program.passes_time(program.bounds[*at].rule);
    if !limits.held_back.iter().any(holds_back_code) {
        differences.extend(surplus("ticks", &ticks.milestones, &possible.passed()));
    }
    differences.extend(views.as_ref().and_then(|views| surplus("ticks", &ticks.views, views)));
    if ticks.time_stops && !limits.time_may_stop {
        differences.push("only ticks find that time stops".to_owned());
    }
    let extent = if ticks.is_complete && views.is_some() { Extent::Whole } else { Extent::Part };
    Comparison { extent, differences }
}

/// Describes what one search has found and the other has not.
fn surplus<T: Ord + Debug>(finder: &str, own: &BTreeSet<T>, other: &BTreeSet<T>) -> Option<String> {
    let mut only = own.difference(other);
    let first = only.next()?;
    Some(format!("only {finder} find {first:?}, and {} more", only.count()))
}

fn facts_of(program: &Program, outcome: &Outcome) -> BTreeSet<Fact> {
    let mut facts = BTreeSet::new();
    facts.extend(outcome.has_fault(program).then_some(Fact::Fault));
    for (property, answer) in program.properties.values().zip(&outcome.answers) {
        let is_answered = property.kind != PropertyKind::NoFault && matches!(answer, Answer::Found(_));
        if is_answered {
            facts.insert(Fact::Answered(property.name.to_string()));
        }
        if is_answered || *answer == Answer::FAULTS {
            facts.insert(Fact::AnsweredOrFaulty(property.name.to_string()));
        }
    }

    if let Coverage::Complete(limits) = &outcome.coverage {
        facts.extend(limits.held_back.iter().copied().map(Fact::Bound));
        facts.extend(limits.packets.then_some(Fact::TooManyPackets));
        facts.extend(limits.constraint.then_some(Fact::Constraint));
        facts.extend(limits.error.map(|_| Fact::ErrorHorizon));
    }
    facts
}
