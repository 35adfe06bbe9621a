//! What the jobs of a scope search, whatever their attempt.

use super::recording::{Code, Recording};
use crate::check::plan;
use crate::check::reductions::Reductions;
use crate::check::request::Request;
use crate::check::rules::bound_name;
use crate::check::time::has_many_offsets;
use crate::notes::{Line, Note, ReductionNote, RestartNote, SetupNote, TimeNote};
use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use verdi_core::{Expect, Program, Property, PropertyId, PropertyKind, Span};
use verdi_diagnostics::Files;
use verdi_explore::{Feature, GRACE, Phase, Plan, StopReason};
use verdi_hir::hir;
use verdi_machine::platform::Instant;
use verdi_machine::{Budget, Milestone};
use verdi_zones::{Obstacle, Reason, decides};

/// The check that is searched.
#[derive(Clone, Copy)]
pub(crate) struct Search<'a> {
    pub(crate) request: &'a Request,
    pub(crate) check: &'a hir::Check,
    /// The sources, at which notes point.
    pub(crate) files: &'a Files,
    /// The title for progress reports.
    pub(crate) title: &'a str,
    pub(crate) network: &'a str,
    /// Lowers the check again with other assumptions on time, if it has rounds.
    pub(crate) with_clocks: Option<&'a dyn Fn(Retiming) -> Option<Program>>,
}

/// The tick and the lateness with which a check is lowered, in microseconds.
pub(crate) struct Retiming {
    pub(crate) tick: i64,
    pub(crate) late: i64,
}

/// The program of a check or of a round, and how it is to be searched.
#[derive(Clone)]
pub(in crate::check) struct Target {
    pub(in crate::check) program: Arc<Program>,
    pub(in crate::check) request: Request,
    pub(in crate::check) plan: Plan,
    /// The reductions that the request means for the program.
    pub(in crate::check) requested: Reductions,
    /// Where the check is declared.
    pub(in crate::check) span: Span,
    /// The `no_fault` that the check does not name.
    pub(in crate::check) implicit: Option<PropertyId>,
    /// In a round: how many of the last bounds of the program it has added.
    pub(in crate::check) added_bounds: usize,
    /// The code that the last round has compiled.
    pub(in crate::check) code_of_rounds: Rc<RefCell<Option<Code>>>,
}

impl Target {
    pub(in crate::check) fn new(
        search: Search<'_>,
        program: Arc<Program>,
        request: Request,
        requested: Reductions,
    ) -> Self {
        Self {
            plan: plan::of(&program, &request),
            implicit: implicit_no_fault(&program, search.check),
            span: search.check.span,
            added_bounds: 0,
            code_of_rounds: Rc::default(),
            program,
            request,
            requested,
        }
    }

    /// This target as that of a round, which has added some bounds to those of its check.
    pub(in crate::check) fn into_round_of(self, check: &Self, added_bounds: usize) -> Self {
        Self { added_bounds, code_of_rounds: Rc::clone(&check.code_of_rounds), ..self }
    }

    /// This target with a program that has the same properties, but evaluates fewer.
    pub(in crate::check) fn with_program(&self, program: Arc<Program>) -> Self {
        Self { program, ..self.clone() }
    }

    /// The properties of whole runs and of settled worlds.
    pub(in crate::check) fn graph_claims(&self) -> impl Iterator<Item = PropertyId> {
        self.program.properties.iter().filter(|(_, property)| property.kind.needs_graph()).map(|(id, _)| id)
    }

    pub(in crate::check) fn has_zones(&self) -> bool {
        has_zones(&self.program, self.implicit, &self.plan)
    }

    pub(in crate::check) fn is_all_for_zones(&self) -> bool {
        self.program.properties.values().all(|property| decides(property.kind))
    }

    /// Whether nothing may list the first worlds before zones have had a turn.
    pub(in crate::check) fn defers_first_worlds(&self) -> bool {
        self.has_zones() && has_many_offsets(&self.program)
    }
}

/// Whether zones take part in the search of a program.
fn has_zones(program: &Program, implicit: Option<PropertyId>, plan: &Plan) -> bool {
    let has_claim = program.properties.iter().any(|(id, it)| decides(it.kind) && Some(id) != implicit);
    let decides_all = program.properties.values().all(|property| decides(property.kind));
    plan.uses(Feature::ZonesOnly) && plan.uses(Feature::Clocks)
        || plan.uses(Feature::Zones) && (has_claim || decides_all)
}

/// See [`Target::defers_first_worlds`].
pub(in crate::check) fn defers_first_worlds(
    program: &Program,
    check: &hir::Check,
    request: &Request,
) -> bool {
    has_many_offsets(program)
        && has_zones(program, implicit_no_fault(program, check), &plan::of(program, request))
}

/// Why a budget is used up, whatever its memory.
pub(in crate::check) fn overdue(budget: &Budget) -> Option<StopReason> {
    if budget.is_interrupted() {
        return Some(StopReason::Interrupted);
    }
    budget.until.is_some_and(|until| Instant::now() > until).then_some(StopReason::Time)
}

/// A moment more than a budget that is used up.
pub(in crate::check) fn grace(budget: &Budget) -> Budget {
    Budget { until: Some(Instant::now() + GRACE / 2), interrupt: Arc::default(), ..budget.clone() }
}

impl Search<'_> {
    pub(in crate::check) fn obstacle_note(self, obstacle: Obstacle) -> Note {
        if obstacle.reason == Reason::Uncovered {
            return Note::Restart(RestartNote::ZonesMissedWorld);
        }
        Note::Time(TimeNote::NoZones {
            line: Line::of(self.files, obstacle.span, self.check.span),
            reason: obstacle.reason,
        })
    }

    /// The note on code in the check's file that only abstract worlds have come to.
    pub(in crate::check) fn unconfirmed_note(self, program: &Program, recording: &Recording) -> Option<Note> {
        let mut spans =
            Vec::from_iter(recording.unconfirmed().into_iter().filter_map(|it| span_of(program, it)));
        spans.retain(|span| span.file == self.check.span.file);
        spans.sort_unstable();

        let mut lines =
            Vec::from_iter(spans.into_iter().map(|span| Line::of(self.files, span, self.check.span)));
        lines.dedup();
        (!lines.is_empty()).then_some(Note::Reduction(ReductionNote::Unconfirmed { lines }))
    }
}

fn span_of(program: &Program, milestone: Milestone) -> Option<Span> {
    match milestone {
        Milestone::Handled(kind, handler) => Some(program.kinds[kind].handlers[handler].span),
        Milestone::WaitBegan(span) | Milestone::WaitAnswered(span) | Milestone::WaitResumed(span) => {
            Some(span)
        }
        Milestone::GuardHeld(rule) | Milestone::RuleRan(rule) => Some(program.network.rules[rule].span),
        Milestone::Ran(stmt) => Some(program.functions[stmt.func].body.walk().nth(stmt.position)?.span),
        Milestone::Overlap | Milestone::OperationAnswered => {
            let observer = program.observers.values().find(|observer| observer.specification().is_some())?;
            Some(program.properties[observer.property].span)
        }
        Milestone::Tick => Some(program.clocks.as_ref()?.span),
        Milestone::Started(..) | Milestone::Crashed(_) | Milestone::DeadlockLimit => None,
    }
}

/// Whether a check claims that there is a finite run that answers a property.
pub(in crate::check) fn is_expected_run(property: &Property) -> bool {
    !property.kind.needs_graph()
        && (property.kind == PropertyKind::Reach) == (property.expect == Expect::Holds)
}

/// A note for each `--bound` on a rule that the check lacks. It is no error, because the flag is for all
/// checks and networks.
pub(in crate::check) fn idle_bounds(program: &Program, request: &Request) -> Vec<Note> {
    let is_rule = |name: &str| program.network.rules.values().any(|rule| rule.name == name);
    let idle = request.bounds.iter().filter(|bound| match bound.is_selective() {
        true => program.bounds.iter().all(|own| bound_name(program, own) != bound.rule),
        false => bound.is_on_rule() && bound.limit > 0 && !is_rule(&bound.rule),
    });
    idle.map(|bound| Note::Setup(SetupNote::IdleBound { rule: bound.rule.to_string() })).collect()
}

/// The title for progress reports: that of the check, and what the search does at the moment.
pub(in crate::check) fn phase_title(title: &str, program: &Program, phase: Phase) -> String {
    let retrace = |id: PropertyId| {
        let property = &program.properties[id];
        let found = if property.kind == PropertyKind::Reach { "reached" } else { "violated" };
        format!("{title}: `{}` is {found}; reconstructing the run", property.name)
    };
    match phase {
        Phase::Search => title.to_owned(),
        Phase::Retrace(property) => property
            .map_or_else(|| format!("{title}: a step has a runtime error; reconstructing the run"), retrace),
        Phase::Liveness => format!("{title}: liveness"),
        Phase::Round => format!("{title}: trying small runs"),
        Phase::Bursts => format!("{title}: trying random runs"),
        Phase::Standstill => format!("{title}: can time stop?"),
        Phase::Hangs => format!("{title}: does a thread hang?"),
        Phase::Reconnect => format!("{title}: waiting for a worker that was lost"),
    }
}

/// The `no_fault` that lowering adds to a check that does not name it.
pub(crate) fn implicit_no_fault(program: &Program, check: &hir::Check) -> Option<PropertyId> {
    let mut properties = program.properties.iter();
    let implicit = properties.find(|(_, property)| {
        property.kind == PropertyKind::NoFault
            && property.expect == Expect::Holds
            && property.span == check.span
    });
    implicit.map(|(id, _)| id)
}
