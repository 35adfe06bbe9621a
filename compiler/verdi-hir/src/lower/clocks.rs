//! The clause `clocks`: its arguments, its rules, the clocks of nodes, and the step in which time passes.

use super::function::FunctionBuilder;
use super::{ClockArguments, Lowering, Options};
use crate::hir::{self, Code, Expr, ExprKind, Fire, Stmt, StmtKind, TestStepKind, Ty};
use crate::visit::{TreeNode, preorder, preorder_with_calls};
use rustc_hash::FxHashMap;
use std::collections::BTreeMap;
use verdi_core::{
    self as core, Ambient, Context, FieldId, FieldRole, FuncId, KindId, Micros, Operand, PacketStore,
    RuleAction, RuleId, Rvalue, Span, TyId,
};
use verdi_diagnostics::{Diagnostic, codes};

/// The step of a check in which no duration is written.
const SECOND: i64 = 1_000_000;

/// What a [`Lowering`] knows of time.
#[derive(Default)]
pub(super) struct TimeInLowering<'a> {
    pub(super) clause: Option<&'a hir::Clocks>,
    /// Whether the nodes are deployed, so that they have clocks without a clause.
    pub(super) is_real: bool,
    /// Whether those that never read their clocks have them too; see [`Options::recorded_clocks`].
    pub(super) is_recorded: bool,
    /// See [`Options::ignores_durations`].
    pub(super) ignores_durations: bool,
    /// The argument `tick`.
    tick: Option<i64>,
    /// Whether the program has the rule `slip`.
    slips: bool,
    /// The durations that are written, each with its first place.
    pub(super) durations: BTreeMap<i64, Span>,
    /// The greatest number by which a duration is multiplied, as far as that is known.
    pub(super) factor: i64,
    /// The first place at which a clock is read although there are none.
    pub(super) without_clocks: Option<Span>,
    pub(super) packet_uses: super::forgetting::PacketUses,
    /// The functions that test values of a type for forgotten instants.
    pub(super) tests: FxHashMap<(super::time::Test, TyId), FuncId>,
}

/// Whether a check needs the rule `slip`: it has a bound on it, or begins with a test that has such a step.
pub(super) fn may_slip(program: &hir::Program, check: &hir::Check, options: &Options) -> bool {
    let steps = check.from.iter().flat_map(|from| program.test_of(from)).flat_map(|test| &test.steps);
    let stepped = steps.filter_map(|step| match &step.kind {
        TestStepKind::Rule { rule, .. } => Some(rule),
        _ => None,
    });
    let bounded = check.bounds.iter().map(|it| &it.rule).chain(options.bounds.iter().map(|it| &it.rule));
    bounded.chain(stepped).any(|rule| rule == core::SLIP)
}

/// The note for a verdict without `clocks`, if a user's service in the system reads `now`. The library's
/// services need none: they are written so that their timers stand in for the time.
pub fn stopped_clocks(program: &hir::Program, system: hir::SystemId) -> Option<String> {
    let is_stopped =
        |read: Span| program.library_clocks.contains(&read) && !program.library_files.contains(&read.file);
    let kinds = program.systems[crate::innermost(program, system)].members.kinds.values();
    let stopped = kinds.filter(|kind| crate::reads::clock_read_by(kind).is_some_and(is_stopped));
    let names: Vec<String> = stopped.map(|kind| format!("`{}`", kind.name)).collect();
    (!names.is_empty())
        .then(|| format!("`now` stands still in {}; add `clocks` to let time pass", names.join(" and ")))
}

/// The positions of the binders with the node and the timer, if a rule fires a timer that it draws.
pub fn fired_timer(rule: &hir::Rule) -> Option<[usize; 2]> {
    let binder = |it: &Expr| {
        rule.body.params.iter().position(|param| matches!(it.kind, ExprKind::Local(local) if local == *param))
    };
    let mut found = None;
    preorder(&rule.body.body, |node| {
        if let TreeNode::Stmt(Stmt { kind: StmtKind::Fire(Fire::Timeout { timer, at }), .. }) = node {
            found = binder(at).zip(binder(timer)).map(Into::into);
        }
    });
    found
}

impl<'a> Lowering<'a> {
    /// Evaluates the clause, if there is one. [`Self::finish_clocks`] finds the step.
    pub(super) fn define_clocks(
        &mut self,
        clause: Option<&'a hir::Clocks>,
        given: ClockArguments,
        slips: bool,
    ) {
        let Some(clause) = clause else { return };
        let mut argument = |name: &str, given: Option<i64>, code: &'a Option<Code>, least: i64| {
            self.time.durations.extend(given.map(|us| (us, clause.span)));
            given.or_else(|| self.constant_duration(code.as_ref()?, &format!("`{name}`"), least))
        };
        let tick = argument("tick", given.tick, &clause.tick, 1);
        let skew = argument("skew", given.skew, &clause.skew, 0).unwrap_or(0);
        let delay = argument("delay", given.delay, &clause.delay, 1);
        let late = argument("late", given.late, &clause.late, 0);
        (self.time.clause, self.time.tick, self.time.slips) = (Some(clause), tick, slips);
        self.core.clocks = Some(core::Clocks {
            span: clause.span,
            step: SECOND,
            skew,
            delay,
            late,
            longest: 0,
            tick: RuleId::from_u32(0),
            slip: None,
            memory: None,
            needs_all_instants: None,
            has_fixed_instant: false,
        });
        let core::SpecialTypes { node, message, int, packet, .. } = self.core.special;
        if delay.is_some() {
            let ctor =
                core::Ctor::new("packet", &[("src", node), ("dst", node), ("body", message), ("#age", int)]);
            self.define(packet, "Packet".into(), core::DataStyle::Named, vec![ctor]);
        }
    }

    /// The value of a duration without parameters, which must be `least` microseconds or more.
    pub(super) fn constant_duration(&mut self, code: &'a Code, what: &str, least: i64) -> Option<i64> {
        let ty = self.ty(&Ty::Duration);
        let value = Micros::of(&self.constant_value(code, ty)?);
        if value.us < least {
            let label = if least > 0 { "must be more than 0s" } else { "must be 0s or more" };
            let error = Diagnostic::error(codes::V0721, code.body.span, format!("{what} cannot be {value}"));
            self.diagnostics.push(error.label(label));
            return None;
        }
        self.time.durations.entry(value.us).or_insert(code.body.span);
        Some(value.us)
    }

    /// Adds `tick`, and `timeout` and `slip` if they are needed.
    pub(super) fn define_clock_rules(&mut self) {
        let Some(clause) = self.time.clause else { return };
        self.refuse_timeless_network(clause.span);
        let own = &self.hir.networks[self.network].rules;
        let needs = [self.lacks_timeouts(), true, self.time.slips];
        let [_, tick, slip] = [0, 1, 2].map(|at| {
            let rule = needs[at].then_some(&clause.rules[at])?;
            if let Some(namesake) = own.iter().find(|own| own.name == rule.name) {
                let error = Diagnostic::error(codes::V0526, namesake.span, "this rule needs another name");
                self.diagnostics.push(error.also(clause.span, format!("this adds a rule `{}`", rule.name)));
            }
            let rule = self.rule(rule, &Vec::from_iter(&rule.guards));
            Some(self.core.network.rules.push(rule))
        });
        if let (Some(clocks), Some(tick)) = (&mut self.core.clocks, tick) {
            (clocks.tick, clocks.slip) = (tick, slip);
        }
    }

    /// Whether the system has timers, and the network fires none.
    fn lacks_timeouts(&self) -> bool {
        self.core.timers.iter().any(|timer| !timer.role.has_own_rule())
            && self.hir.networks[self.network].rules.iter().all(|rule| fired_timer(rule).is_none())
    }

    /// Adds what stands for the clause if the times come from a log.
    pub(super) fn define_recorded_time(&mut self, options: &'a Options) {
        if options.steps_name_times {
            self.core.time_of_steps = Some(self.ty(&Ty::Time));
        }
        if let Some(rule) = options.timeout_rule.as_ref().filter(|_| self.lacks_timeouts()) {
            let rule = self.rule(rule, &Vec::from_iter(&rule.guards));
            self.core.network.rules.push(rule);
        }
    }

    /// Reports a network of which it is not clear when it fires a timer, or how old its packets are.
    fn refuse_timeless_network(&mut self, clause: Span) {
        let network = &self.hir.networks[self.network];
        let rules = || self.core.network.rules.values().take(network.rules.len());
        let unclear =
            |is_meant| rules().find(|rule| self.fires_unclearly(rule, is_meant)).map(|rule| rule.span);
        let removes_another = |rule: &&core::Rule| {
            let is_drawn = |local: &core::LocalId| (local.as_u32() as usize) < rule.binders.len();
            let stmts = || self.core.functions[rule.body].body.walk();
            let is_walked = |local: &core::LocalId| {
                stmts().any(|it| matches!(it.kind, core::StmtKind::For { element, .. } if element == *local))
            };
            crate::waits::hides_packets(self.hir, network)
                && stmts().any(|it| {
                    matches!(&it.kind, core::StmtKind::Rule(RuleAction::RemovePacket(packet))
                        if !matches!(packet, Operand::Local(local) if is_drawn(local) || is_walked(local)))
                })
        };
        let of_timers = unclear(|fire| matches!(fire, core::Fire::Timeout { .. }))
            .map(|rule| (rule, "`clocks` needs a network whose rules either always fire the timer that they draw, or never fire one"));
        let of_packets = [
            (network.packets == PacketStore::Set).then_some((network.span, "`delay` needs a network whose packets are not a set")),
            network.vars.iter().find(|var| crate::waits::has_packets(self.hir, &var.ty))
                .map(|var| (var.span, "`delay` needs a network that keeps no packets in its variables")),
            unclear(|fire| matches!(fire, core::Fire::Deliver(_)))
                .map(|rule| (rule, "`delay` needs a network whose rules either always deliver the packet that they draw, or never deliver")),
            rules().find(removes_another).map(|rule| (rule.span, "`delay` needs a network whose rules only remove packets that they draw")),
        ];
        let of_packets = of_packets.into_iter().flatten().find(|_| self.core.has_packet_ages());
        let error = |(place, message)| {
            Diagnostic::error(codes::V0526, clause, message).also(place, "this does not meet the requirement")
        };
        self.diagnostics.extend(of_timers.or(of_packets).map(error));
    }

    pub(super) fn has_clocks(&self) -> bool {
        self.time.clause.is_some()
    }

    /// Whether the nodes of a kind have a field for their clock, which follows the declared fields.
    fn has_clock(&self, kind: &hir::Kind) -> bool {
        self.has_clocks()
            || self.time.is_recorded
            || self.time.is_real && crate::reads::clock_read_by(kind).is_some()
    }

    /// Adds the clock and the countdowns of a kind.
    pub(super) fn clock_fields(&mut self, id: KindId, kind: &hir::Kind) {
        if !self.has_clock(kind) {
            return;
        }
        let time = self.ty(&Ty::Time);
        self.hidden_field(
            id,
            ("#now", FieldRole::Clock, core::Durability::Durable),
            time,
            Micros::exact(0).into(),
        );
        if self.has_clocks() {
            self.countdown_field(id, FieldRole::Countdowns, self.core.special.timer);
        }
    }

    pub(super) fn hidden_field(
        &mut self,
        kind: KindId,
        (name, role, durability): (&str, FieldRole, core::Durability),
        ty: TyId,
        first: core::Value,
    ) -> FieldId {
        let init = self.constant_function(self.members().kinds[kind].span, Context::Node(kind), ty, first);
        self.core.kinds[kind].fields.push(core::Field {
            name: name.into(),
            role,
            depth: 0,
            ty,
            durability,
            init,
            is_chosen: false,
        })
    }

    /// The field that is so many places after the declared ones.
    pub(super) fn field_after_declared(&self, kind: KindId, places: usize) -> FieldId {
        FieldId::from_u32((self.members().kinds[kind].fields.len() + places) as u32)
    }

    /// Finds the step of time, once all code of the check or test at `span` is lowered. Without `clocks`, reports that one is read.
    pub(super) fn finish_clocks(&mut self, span: Span, is_check: bool) {
        let Some(clause) = self.time.clause else {
            let end = Span { start: span.end.saturating_sub(1), end: span.end.saturating_sub(1), ..span };
            let error = self
                .missing_clocks()
                .map(|error| error.also(Span { end: span.start + 4, ..span }, "this has no `clocks`"));
            return self.diagnostics.extend(error.map(|error| match is_check {
                true => error.fix("add `clocks` to the check", end, "  clocks\n"),
                false => error.note("write `clocks` in the first line of a test"),
            }));
        };
        self.note_unused_durations();
        let written = || self.time.durations.keys().map(|us| us.saturating_abs());
        let step = self
            .time
            .tick
            .or(written().reduce(greatest_common_divisor).filter(|it| *it > 0))
            .unwrap_or(SECOND);
        if let Some((us, place)) = self.time.durations.iter().find(|(us, _)| **us % step != 0) {
            let [us, step] = [*us, step].map(Micros::exact);
            let timer =
                self.core.timers.iter().find(|it| [it.from_us, it.to_us].contains(&us.us.unsigned_abs()));
            let (place, whose) = match timer.filter(|_| *place == Span::default()) {
                Some(timer) => (clause.span, format!(" of the timer `{}`", timer.name)),
                None => (*place, String::new()),
            };
            let message = format!("the duration {us}{whose} is not a multiple of the tick, which is {step}");
            let note = "without `tick:`, the tick is the greatest common divisor of all durations";
            self.diagnostics.push(Diagnostic::error(codes::V0527, place, message).note(note));
        }
        let obstacle = self.obstacle_to_forgetting();
        let Some(clocks) = &mut self.core.clocks else { return };
        // A timer limits the age of an instant only if it cannot be late forever.
        let limits = self
            .time
            .durations
            .iter()
            .filter(|(_, place)| **place != Span::default() || clocks.late.is_some());
        (clocks.step, clocks.longest) = (step, limits.map(|(us, _)| us.saturating_abs()).max().unwrap_or(0));
        clocks.longest = clocks.longest.saturating_mul(self.time.factor.max(1));
        clocks.needs_all_instants = clocks.needs_all_instants.take().or(obstacle);
        if is_check
            && let Some(rule) = clocks.slip
            && self.core.bounds_on(rule).next().is_none()
        {
            if let Some(partial) = self.core.bounds.iter().find(|bound| bound.rule == rule) {
                let message = "this leaves the slips of other nodes without a bound";
                let error = Diagnostic::error(codes::V0526, partial.span, message);
                self.diagnostics.push(error.note("add a bound on all of them, such as `bound slip <= 1`"));
            }
            self.core.bounds.push(core::Bound {
                rule,
                only: None,
                limit: 0,
                per_node: false,
                span: clause.span,
            });
        }
    }

    /// The error for code that reads a clock although there are none.
    pub(super) fn missing_clocks(&mut self) -> Option<Diagnostic> {
        let place = self.time.without_clocks.take()?;
        Some(Diagnostic::error(codes::V0528, place, "this reads a clock, but no time passes"))
    }

    /// Notes the durations of timers, and of properties that the check does not name: its step does not depend on what it claims.
    fn note_unused_durations(&mut self) {
        let members = self.members();
        let timers = self.core.timers.iter().flat_map(|timer| [timer.from_us, timer.to_us]);
        for us in timers.map(|us| i64::try_from(us).unwrap_or(i64::MAX)) {
            self.time.durations.entry(us).or_default();
        }
        let claims = members.properties.iter().flat_map(|property| match &property.kind {
            hir::PropertyKind::Invariant { code, .. }
            | hir::PropertyKind::Settled { code, .. }
            | hir::PropertyKind::Eventually(_, _, code) => {
                vec![&code.body]
            }
            hir::PropertyKind::LeadsTo(_, trigger, goal) => vec![&trigger.body, &goal.body],
        });
        preorder_with_calls(self.hir, claims, |node| {
            if let TreeNode::Expr(Expr { kind: ExprKind::Duration(us), span, .. }) = node {
                self.time.durations.entry(*us).or_insert(*span);
            }
        });
    }
}

impl<'a> FunctionBuilder<'_, 'a> {
    /// `now`, or `n.now`.
    pub(super) fn now(&mut self, span: Span, node: Option<&'a Expr>) -> Operand {
        let (ty, node) = (self.ty(&Ty::Time), node.map(|node| self.expr(node)));
        let zero = self.constant(ty, Micros::exact(0).into());
        if !self.lowering.has_clocks() && !self.lowering.time.is_real {
            if !self.lowering.hir.library_clocks.contains(&span) {
                self.lowering.time.without_clocks.get_or_insert(span);
            }
            return zero;
        }
        let Some(node) = node else {
            let Context::Node(kind) = self.context else { return zero };
            return self.assign(
                span,
                ty,
                Rvalue::Read(Ambient::Field(self.lowering.field_after_declared(kind, 0))),
            );
        };
        self.needs_world(span);
        let result = self.temp(ty);
        self.set(span, result, Rvalue::Use(zero));
        self.by_kind(span, node, |builder, kind| {
            if builder.lowering.has_clock(&builder.lowering.members().kinds[kind]) {
                let field = builder.lowering.field_after_declared(kind, 0);
                builder.set(span, result, Rvalue::Read(Ambient::NodeField(node, kind, field)));
            }
        });
        Operand::Local(result)
    }

    /// Emits code for each kind that a node may be of.
    pub(super) fn by_kind(&mut self, span: Span, node: Operand, mut write: impl FnMut(&mut Self, KindId)) {
        for kind in self.lowering.members().kinds.keys() {
            let is_of_kind = self.assign(span, self.lowering.core.special.bool, Rvalue::NodeIs(node, kind));
            self.when(span, is_of_kind, |builder| write(builder, kind));
        }
    }
}

fn greatest_common_divisor(a: i64, b: i64) -> i64 {
    if b == 0 { a } else { greatest_common_divisor(b, a % b) }
}
