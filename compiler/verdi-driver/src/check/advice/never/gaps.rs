//! Selects what is worth mentioning of all that a search has not passed.
//!
//! Code is *expected* if a handler that has run leads to it, in a way that neither a constant nor the check
//! excludes. Only expected code is mentioned. So the check's own restrictions cause no note, and neither do
//! the consequences of what is mentioned already.

use super::Record;
use super::events::{Event, HandlerCode, Support, delivers, handlers, has_zero_bound, support};
use super::live::{Known, LiveCode};
use crate::notes::{Cause, Gap, Line, WaitGap};
use crate::session::Session;
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::{
    Ambient, ColdSort, Fairness, Fire, KindId, Program, Rule, RuleAction, RuleId, Rvalue, Span, StmtKind,
    TimerRole, Value,
};
use verdi_hir::hir::{self, ExprKind, Wait, WaitFor};
use verdi_hir::known::services::{FAULT_TIMERS, ROLLBACK};
use verdi_hir::visit::{TreeNode, preorder};
use verdi_machine::Milestone;

/// The longest source of a wait that is quoted in full, in characters.
const QUOTED_MAX: usize = 40;

/// A gap, and its cause if that is more specific than the limits of the check.
pub(super) type Found = (Gap, Option<Cause>);

/// The gaps in the code of a program: its waits, its handlers, and its rules.
pub(super) fn find(session: &Session, check: &hir::Check, record: &Record<'_>) -> Vec<Found> {
    let program: &Program = record.milestones.program();
    let handlers = handlers(record.milestones);
    let mut expected = LiveCode::new(record.milestones, &record.passed);
    for handler in handlers.iter().filter(|handler| record.passed.contains(&handler.milestone())) {
        // A search may run a handler to find out what a bound of 0 holds back.
        if handler.events.iter().any(|event| support(program, handler.kind, *event) == Support::Allowed) {
            expected.enter_handler(handler.dispatch, handler.code);
        }
    }
    let gaps = Gaps { session, check, program, record, handlers: &handlers, expected: &expected };
    let mut trial = LiveCode::new(record.milestones, &record.passed);
    let mut found = gaps.of_waits();
    found.extend(handlers.iter().filter_map(|handler| gaps.of_handler(handler, &mut trial)));
    found.extend(gaps.of_inner_timers());
    found.extend(program.network.rules.iter().filter_map(|(id, rule)| gaps.of_rule(id, rule, &mut trial)));
    found
}

struct Gaps<'a> {
    session: &'a Session,
    check: &'a hir::Check,
    program: &'a Program,
    record: &'a Record<'a>,
    handlers: &'a [HandlerCode<'a>],
    expected: &'a LiveCode<'a>,
}

impl Gaps<'_> {
    fn of_handler(&self, handler: &HandlerCode<'_>, trial: &mut LiveCode<'_>) -> Option<Found> {
        let kind = &self.program.kinds[handler.kind];
        if !self.record.has_missed(handler.milestone()) || handler.is_fallback || !handler.acts() {
            return None;
        }
        let declared = &kind.handlers[handler.position];
        let is_own = !self.session.is_library(declared.span.file);
        if verdi_core::is_hidden(&declared.name) || is_own && self.has_copy_that_ran(declared.span) {
            return None;
        }
        // Of the library's handlers, only those matter that leave a running timer without any effect.
        let event = handler.events.iter().copied().find(|event| {
            self.is_expected(handler.kind, *event, trial)
                && (is_own || self.unhandled_timer(handler.kind, *event).is_some())
        })?;
        if !trial.enter_handler(handler.dispatch, handler.code) {
            return None;
        }
        let cause = self.unhandled_timer(handler.kind, event).and_then(|it| self.cause(handler.kind, it));
        if let (false, Event::Timeout(timer)) = (is_own, event)
            && let Some((_, what)) =
                FAULT_TIMERS.iter().find(|it| self.program.timers[timer as usize].name == it.0)
        {
            return Some((Gap::Faults { what, service: kind.name.to_string() }, cause));
        }

        let place = is_own.then(|| self.place(declared.span));
        Some((Gap::Handler { name: declared.name.to_string(), kind: kind.name.to_string(), place }, cause))
    }

    /// Whether a handler with this source may have run. A transformer has its handlers at every kind.
    fn has_copy_that_ran(&self, span: Span) -> bool {
        self.handlers.iter().any(|other| {
            self.program.kinds[other.kind].handlers[other.position].span == span
                && !self.record.has_missed(other.milestone())
        })
    }

    /// Whether expected code or a client leads to an event. Those that end waits or belong to calls are left
    /// to [`Self::of_wait`].
    fn is_expected(&self, kind: KindId, event: Event, trial: &mut LiveCode<'_>) -> bool {
        let program = self.program;
        if program.kinds[kind].nodes.is_empty() {
            return false;
        }
        match (event, support(program, kind, event)) {
            (Event::Timeout(timer), Support::Allowed | Support::Missing) => {
                !program.timers[timer as usize].ends_waits() && self.may_start(kind, timer)
            }
            (_, Support::Excluded | Support::Missing) => false,
            (Event::Start | Event::Reboot, Support::Allowed) => true,
            (Event::Input(input), Support::Allowed) => {
                let Some(Known::Value(offered)) = trial.enter_function(program.kinds[kind].inputs) else {
                    return false;
                };
                offered.as_list().iter().any(|invocation| invocation.fields()[1].tag() == input)
            }
            (Event::Message(message), Support::Allowed) => {
                let has_ticket = program
                    .types
                    .as_data(program.special.message)
                    .is_some_and(|(_, data)| data.ctors[message as usize].role.has_ticket());
                !has_ticket && self.expected.messages.contains(&message)
            }
        }
    }

    fn may_start(&self, kind: KindId, timer: u32) -> bool {
        self.program.timers[timer as usize].every || self.expected.timers.contains(&(kind, timer))
    }

    fn has_started(&self, kind: KindId, timer: u32) -> bool {
        self.program.timers[timer as usize].every
            || self.record.passed.contains(&Milestone::Started(kind, timer))
    }

    fn handlers_of(&self, kind: KindId, event: Event) -> Vec<Milestone> {
        let takers = self.handlers.iter().filter(|it| it.kind == kind && it.events.contains(&event));
        takers.map(HandlerCode::milestone).collect()
    }

    /// The timer of an event, if it was started and none of its handlers has run.
    fn unhandled_timer(&self, kind: KindId, event: Event) -> Option<u32> {
        let Event::Timeout(timer) = event else { return None };
        let is_unhandled = self.handlers_of(kind, event).into_iter().all(|it| self.record.has_missed(it));
        (is_unhandled && self.has_started(kind, timer)).then_some(timer)
    }

    /// Whether a timer belongs to the subject of a transformer that has no handler for it.
    fn is_lost(&self, kind: KindId, timer: u32) -> bool {
        self.program.transformed.as_ref().is_some_and(|it| timer >= it.timers_from)
            && self.handlers_of(kind, Event::Timeout(timer)).is_empty()
    }

    /// Why a timer that was started may have had no effect.
    fn cause(&self, kind: KindId, timer: u32) -> Option<Cause> {
        if self.is_lost(kind, timer) {
            return Some(Cause::NoInnerTimeouts);
        }
        if support(self.program, kind, Event::Timeout(timer)) == Support::Missing {
            return Some(Cause::NoTimeouts { network: self.program.network.name.to_string() });
        }
        let clocks = self.program.clocks.as_ref()?;
        if self.program.timers[timer as usize].role.has_own_rule() {
            return None;
        }
        clocks.delay.map(|_| "delay").or(clocks.late.map(|_| "late")).map(Cause::ShortTime)
    }

    /// The declared timers of a subject that its transformer does not pass on.
    fn of_inner_timers(&self) -> Vec<Found> {
        let mut found = Vec::new();
        for (id, kind) in &self.program.kinds {
            for &timer in &kind.timers {
                let event = Event::Timeout(timer);
                let declared = &self.program.timers[timer as usize];
                if self.is_lost(id, timer)
                    && !declared.ends_waits()
                    && !kind.nodes.is_empty()
                    && self.has_started(id, timer)
                    && support(self.program, id, event) != Support::Excluded
                {
                    let gap = Gap::Timer { name: declared.name.to_string(), kind: kind.name.to_string() };
                    found.push((gap, Some(Cause::NoInnerTimeouts)));
                }
            }
        }
        found
    }

    /// The gaps in the user's waits.
    fn of_waits(&self) -> Vec<Found> {
        if self.expected.waits.is_empty() {
            return Vec::new();
        }
        let written = written_waits(&self.session.program);
        let own = self.expected.waits.iter().filter(|(span, _)| !self.session.is_library(span.file));
        let found = own.filter_map(|(span, kind)| {
            let (gap, cause) = self.of_wait(*span, *kind, *written.get(span)?)?;
            Some((Gap::Wait { source: self.quoted(*span), place: self.place(*span), gap }, cause))
        });
        let mut found: Vec<Found> = found.collect();
        // A note names only its first gaps, and a wait that is stuck matters more than a branch not taken.
        found.cold_sort_by_key(|(gap, _)| matches!(gap, Gap::Wait { gap: WaitGap::NeverBegan, .. }));
        found
    }

    fn of_wait(&self, span: Span, kind: KindId, wait: Wait) -> Option<(WaitGap, Option<Cause>)> {
        let program = self.program;
        if self.record.has_missed(Milestone::WaitBegan(span)) {
            // A rollback is the answer to a fault, which has a note of its own.
            let call = self.session.files.slice(span).split(['.', '(']).nth(1);
            if call == Some(ROLLBACK) {
                return None;
            }

            // All handlers of a subject are one handler of its transformer, so all of them seem to have run.
            return program.transformed.is_none().then_some((WaitGap::NeverBegan, None));
        }
        if !self.record.passed.contains(&Milestone::WaitBegan(span)) {
            return None;
        }
        let lacks_answer = self.record.has_missed(Milestone::WaitAnswered(span));
        let lacks_timeout = self.record.has_missed(Milestone::WaitResumed(span));
        let may_be_answered = matches!(wait.until, WaitFor::Answer(_) | WaitFor::Answers(..))
            && !program.network.rules.keys().any(|it| delivers(program, it) && has_zero_bound(program, it));
        let timer = timer_of(program, kind, wait)
            .filter(|timer| support(program, kind, Event::Timeout(*timer)) != Support::Excluded);
        match timer {
            _ if may_be_answered && lacks_answer && !lacks_timeout => Some((WaitGap::NeverAnswered, None)),
            Some(timer) if lacks_timeout => {
                let gap = if lacks_answer { WaitGap::NeverEnded } else { WaitGap::NeverTimedOut };
                Some((gap, self.cause(kind, timer)))
            }
            None if may_be_answered && lacks_answer => Some((WaitGap::NeverEnded, None)),
            Some(_) | None => None,
        }
    }

    /// The gap of a fault, which is a rule without fairness. Handlers stand for the rules of inputs and
    /// timers.
    fn of_rule(&self, id: RuleId, rule: &Rule, trial: &mut LiveCode<'_>) -> Option<Found> {
        let program = self.program;
        let is_missed = self.record.has_missed(Milestone::RuleRan(id))
            || rule.guard.is_some() && self.record.has_missed(Milestone::GuardHeld(id));
        let is_fault = rule.fairness == Fairness::None
            && !program.passes_time(id)
            && !program.fires(id, |fire| matches!(fire, Fire::Input { .. } | Fire::Timeout { .. }));
        if !is_missed || !is_fault || has_zero_bound(program, id) || waits_for_excluded_rule(program, rule) {
            return None;
        }
        let draws_nothing = rule.binders.iter().any(|binder| {
            binder.ty == program.special.packet && self.expected.messages.is_empty()
                || trial.enter_function(binder.domain).is_none_or(|domain| domain.is_empty_list())
        });
        let is_off = rule.guard.is_some_and(|guard| {
            trial.enter_function(guard).is_none_or(|holds| holds == Known::Value(Value::Bool(false)))
        });
        (!draws_nothing && !is_off).then(|| (Gap::Rule(rule.name.to_string()), None))
    }

    /// The line of some source, with its file if that is not the file of the check.
    fn place(&self, span: Span) -> String {
        Line::of(&self.session.files, span, self.check.span).to_string()
    }

    /// The source of a wait. A long one is cut before its arguments, or after its keyword.
    fn quoted(&self, span: Span) -> String {
        let text = verdi_syntax::one_line(self.session.files.slice(span));
        let cuts = [Some(text.as_str()), text.split('(').next(), text.split(' ').next()];
        let short = cuts.into_iter().flatten().find(|cut| cut.chars().count() <= QUOTED_MAX);
        short.unwrap_or(text.as_str()).trim_end().to_owned()
    }
}

/// The waits of all systems as they are written, by their sources. A proc that is spawned waits at its name.
fn written_waits(program: &hir::Program) -> BTreeMap<Span, Wait> {
    let mut waits = BTreeMap::new();
    for written in program.systems.values().filter_map(|system| system.written.as_deref()) {
        let mut codes: Vec<&hir::Code> = written.members.calls.iter().map(|call| &call.code).collect();
        for (id, kind) in &written.members.kinds {
            waits.extend(written.members.spawned_procs(id).map(|(proc, wait)| (proc.span, wait)));
            codes.extend(kind.handlers.iter().map(|handler| &handler.code));
            codes.extend(kind.procs.values().map(|proc| &proc.code));
        }
        for code in codes {
            preorder(&code.body, |node| {
                if let TreeNode::Expr(expr) = node
                    && let ExprKind::Wait(wait, _) = &expr.kind
                {
                    waits.insert(expr.span, *wait);
                }
            });
        }
    }
    waits
}

/// A timer of a kind that ends waits like this one. Bounds treat all timers of one name alike.
fn timer_of(program: &Program, kind: KindId, wait: Wait) -> Option<u32> {
    let role = match (wait.until, wait.timeout_us) {
        (WaitFor::Step, Some(_)) => TimerRole::Sleep,
        (WaitFor::Step | WaitFor::Condition, None) => TimerRole::Resume,
        (_, Some(_)) => TimerRole::Within,
        (_, None) => return None,
    };
    program.kinds[kind].timers.iter().copied().find(|timer| program.timers[*timer as usize].role == role)
}

/// Whether the domains or the guard of a rule read a variable that a rule with the bound 0 would change.
fn waits_for_excluded_rule(program: &Program, rule: &Rule) -> bool {
    let mut changed = BTreeSet::new();
    for (_, excluded) in program.network.rules.iter().filter(|(id, _)| has_zero_bound(program, *id)) {
        for stmt in program.functions[excluded.body].body.walk() {
            if let StmtKind::Rule(RuleAction::StoreVar(var, _)) = &stmt.kind {
                changed.insert(*var);
            }
        }
    }
    let readers = program.with_callees(rule.binders.iter().map(|binder| binder.domain).chain(rule.guard));
    let mut stmts = readers.into_iter().flat_map(|func| program.functions[func].body.walk());
    stmts.any(|stmt| match &stmt.kind {
        StmtKind::Assign(_, Rvalue::Read(Ambient::Var(var))) => changed.contains(var),
        _ => false,
    })
}
