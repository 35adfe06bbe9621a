//! Which events a handler takes, and whether a check lets them happen.

use verdi_core::{
    Bound, ColdSort, Fire, FuncId, KindId, Op, Operand, Program, RuleId, Rvalue, Selector, Stmt, StmtKind,
    TyId,
};
use verdi_machine::{Milestone, Milestones};

/// An event at a node. Inputs, messages and timers are given by their positions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::check) enum Event {
    Start,
    Input(u32),
    Message(u32),
    Timeout(u32),
    Reboot,
}

/// A handler, as its dispatch function has it.
pub(super) struct HandlerCode<'p> {
    pub(super) kind: KindId,
    /// Its position in its kind.
    pub(super) position: usize,
    pub(super) dispatch: FuncId,
    /// The statement that tests the event, and runs the guard and the body.
    pub(super) code: &'p Stmt,
    pub(super) events: Vec<Event>,
    /// Whether it takes any of several inputs or messages, and names none.
    pub(super) is_fallback: bool,
}

impl HandlerCode<'_> {
    pub(super) fn milestone(&self) -> Milestone {
        Milestone::Handled(self.kind, self.position)
    }

    /// Whether it does more than ignore its event.
    pub(super) fn acts(&self) -> bool {
        inside(self.code).any(|stmt| {
            stmt.callee().is_some() || matches!(stmt.kind, StmtKind::Node(_) | StmtKind::Assert(..))
        })
    }
}

fn inside(stmt: &Stmt) -> impl Iterator<Item = &Stmt> {
    stmt.blocks().flat_map(|block| block.walk())
}

/// The handlers of a program, by kind and in the order of their declarations. Those of a dispatch function
/// that is split because of its size are left out.
pub(super) fn handlers(milestones: &Milestones) -> Vec<HandlerCode<'_>> {
    let program: &Program = milestones.program();
    let mut found = Vec::new();
    for kind in program.kinds.values() {
        let dispatchers = [kind.on_start, kind.on_input, kind.on_message, kind.on_timeout, kind.on_reboot];
        for dispatch in dispatchers.into_iter().flatten() {
            for code in &program.functions[dispatch].body.stmts {
                let end = inside(code).find_map(|stmt| match milestones.at(dispatch, stmt) {
                    Some(Milestone::Handled(kind, position)) => Some((kind, position)),
                    _ => None,
                });
                let Some((kind, position)) = end else { continue };
                let (events, is_fallback) = events_of(program, kind, dispatch, code);
                found.push(HandlerCode { kind, position, dispatch, code, events, is_fallback });
            }
        }
    }
    found.cold_sort_by_key(HandlerCode::milestone);
    found
}

/// The events of a handler, and whether it is a fallback.
fn events_of(program: &Program, kind: KindId, dispatch: FuncId, code: &Stmt) -> (Vec<Event>, bool) {
    let kind = &program.kinds[kind];
    if kind.on_input == Some(dispatch) {
        named_events(program, program.special.input, Event::Input, code)
    } else if kind.on_message == Some(dispatch) {
        named_events(program, program.special.message, Event::Message, code)
    } else if kind.on_timeout == Some(dispatch) {
        let timer = inside(code).find_map(|stmt| compared_timer(program, stmt));
        (timer.into_iter().map(Event::Timeout).collect(), false)
    } else if kind.on_reboot == Some(dispatch) {
        (vec![Event::Reboot], false)
    } else {
        (vec![Event::Start], false)
    }
}

/// The inputs or messages for which a handler tests the second parameter of its function, or else all.
fn named_events(program: &Program, ty: TyId, event: fn(u32) -> Event, code: &Stmt) -> (Vec<Event>, bool) {
    let named = inside(code).filter_map(|stmt| match &stmt.kind {
        StmtKind::Assign(_, Rvalue::Is(Operand::Local(tested), tag)) if tested.as_u32() == 1 => Some(*tag),
        _ => None,
    });
    let named: Vec<Event> = named.map(event).collect();
    if !named.is_empty() {
        return (named, false);
    }
    let count = program.types.as_data(ty).map_or(0, |(_, data)| data.ctors.len() as u32);
    ((0..count).map(event).collect(), count > 1)
}

/// The timer with which a statement compares the parameter of its function.
fn compared_timer(program: &Program, stmt: &Stmt) -> Option<u32> {
    let StmtKind::Assign(_, Rvalue::Op(Op::Eq, operands)) = &stmt.kind else { return None };
    match operands.as_slice() {
        [Operand::Local(tested), Operand::Const(timer)] if tested.as_u32() == 0 => {
            Some(program.consts[*timer].value.tag())
        }
        _ => None,
    }
}

/// Whether a check lets an event happen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::check) enum Support {
    Allowed,
    /// Every rule that causes it has the bound 0 for it.
    Excluded,
    /// The network has no rule that causes it.
    Missing,
}

/// Whether a check lets an event happen at the nodes of a kind.
pub(in crate::check) fn support(program: &Program, kind: KindId, event: Event) -> Support {
    let of = |causes: &dyn Fn(RuleId) -> bool| {
        let rules: Vec<RuleId> = program.network.rules.keys().filter(|rule| causes(*rule)).collect();
        let is_excluded = |rule: &RuleId| {
            program.bounds.iter().any(|bound| bound.rule == *rule && forbids(program, bound, kind, event))
        };
        if rules.is_empty() {
            Support::Missing
        } else if rules.iter().all(is_excluded) {
            Support::Excluded
        } else {
            Support::Allowed
        }
    };
    match event {
        Event::Start => Support::Allowed,
        Event::Input(_) => of(&|rule| program.fires(rule, |fire| matches!(fire, Fire::Input { .. }))),
        Event::Message(_) => of(&|rule| delivers(program, rule)),
        Event::Timeout(timer) => of(&|rule| {
            program.fires(rule, |fire| matches!(fire, Fire::Timeout { .. }))
                && program.own_timer(rule)
                    == Some(program.timers[timer as usize].role).filter(|it| it.has_own_rule())
        }),
        Event::Reboot => match of(&|rule| program.fires(rule, |fire| matches!(fire, Fire::Crash(_)))) {
            Support::Excluded => Support::Excluded,
            Support::Allowed | Support::Missing => {
                of(&|rule| program.fires(rule, |fire| matches!(fire, Fire::Reboot(_))))
            }
        },
    }
}

/// Whether a rule delivers packets.
pub(super) fn delivers(program: &Program, rule: RuleId) -> bool {
    program.fires(rule, |fire| matches!(fire, Fire::Deliver(_)))
}

/// Whether a bound allows no firing of its rule that causes an event at the nodes of a kind.
fn forbids(program: &Program, bound: &Bound, kind: KindId, event: Event) -> bool {
    bound.limit == 0
        && bound.only.as_ref().is_none_or(|only| match (only.by, event) {
            (Selector::Input(_), Event::Input(at))
            | (Selector::Message(_), Event::Message(at))
            | (Selector::Timer(_), Event::Timeout(at)) => only.among.contains(&at),
            (Selector::Node(_), _) => {
                program.kinds[kind].nodes.iter().all(|node| only.among.contains(&node.as_u32()))
            }
            _ => false,
        })
}

/// Whether a check forbids some or all firings of a rule.
pub(super) fn has_zero_bound(program: &Program, rule: RuleId) -> bool {
    program.bounds.iter().any(|bound| bound.rule == rule && bound.limit == 0)
}
