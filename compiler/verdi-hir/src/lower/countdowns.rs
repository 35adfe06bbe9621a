//! When timers and waits are due. With `clocks`, each has a [countdown](core::Countdown) in a field of its node.
//!
//! A crash clears the countdowns, apart from those of the timers and waits that `durable inner` keeps.

use super::Lowering;
use super::function::FunctionBuilder;
use crate::hir::{self, Countdown, Delay, Event, Expr, ExprKind, Fairness, SystemId};
use verdi_core::{
    self as core, Ambient, Context, Durability, FieldId, FieldRole, KindId, Label, NodeAction, Op, Operand,
    Rvalue, Span, StmtKind, TimerRole, Ty, TyId, Value,
};
use verdi_diagnostics::{Diagnostic, codes};

/// The timers of a kind that only `unfair` handlers take. One stays unfair when a transformer wraps its kind,
/// although the transformer's handler takes it then.
pub(super) fn unfair_timers(program: &hir::Program, system: SystemId, kind: &hir::Kind) -> Vec<u32> {
    // `is_given` and its siblings decide some guards for a whole instance.
    let can_run = |it: &&hir::Handler| !matches!(it.guard, Some(Expr { kind: ExprKind::Bool(false), .. }));
    let is_unfair = |timer: u32| {
        let takes_it = |it: &&hir::Handler| matches!(it.event, Event::Timeout(Some(own)) if own == timer);
        let mut handlers = kind.handlers.iter().filter(takes_it).filter(can_run).peekable();
        handlers.peek().is_some() && handlers.all(|it| it.fairness == Some(Fairness::None))
    };

    let inherited = wrapped_unfair_timers(program, system, kind).unwrap_or_default();
    kind.timers.iter().copied().filter(|timer| inherited.contains(timer) || is_unfair(*timer)).collect()
}

/// The unfair timers of the kind that a kind wraps, by their positions in the transformed system.
pub(super) fn wrapped_unfair_timers(
    program: &hir::Program,
    system: SystemId,
    kind: &hir::Kind,
) -> Option<Vec<u32>> {
    let (transformer, subject) = program.systems[system].transformed?;
    // The timers of a replicated machine are data.
    let transformer = Some(&program.transformers[transformer]).filter(|it| !it.machine)?;
    let wrapped = program.systems[subject].members.kinds.values().find(|it| it.name == kind.name)?;

    let first = transformer.members.timers.len() as u32;
    Some(unfair_timers(program, subject, wrapped).into_iter().map(|timer| first + timer).collect())
}

impl Lowering<'_> {
    /// Adds the timers, with the values of their durations.
    pub(super) fn define_timers(&mut self) {
        for timer in &self.members().timers {
            let delays = timer.delays.unwrap_or([Delay::Fixed(0); 2]);
            let mut place = None;
            let mut value = |delay: Delay| match delay {
                Delay::Fixed(us) => us,
                Delay::Computed(constant) => {
                    let code = &self.hir.fns[constant].code;
                    place = Some(code.body.span);
                    self.constant_duration(code, "the duration of a timer", 0).map_or(0, i64::unsigned_abs)
                }
            };
            let from_us = value(delays[0]);
            let to_us = if delays[0] == delays[1] { from_us } else { value(delays[1]) };
            if let Some(place) = place.filter(|_| from_us > to_us) {
                let message = format!("the range of the timer `{}` ends before it begins", timer.name);
                self.diagnostics.push(Diagnostic::error(codes::V0324, place, message));
            }
            self.core.timers.push(core::Timer {
                name: timer.name.clone(),
                every: timer.every,
                from_us,
                to_us: to_us.max(from_us),
                role: timer.role,
            });
        }
    }

    fn countdown_ty(&mut self) -> TyId {
        self.tuple(vec![self.core.special.int; 3])
    }

    fn countdowns_ty(&mut self, key: TyId) -> TyId {
        let countdown = self.countdown_ty();
        self.core.types.intern(Ty::Map(key, countdown))
    }

    /// A field that maps keys to countdowns. It is added if it is new.
    pub(super) fn countdown_field(&mut self, kind: KindId, role: FieldRole, key: TyId) -> FieldId {
        let name = match role {
            FieldRole::Countdowns => "#countdowns",
            FieldRole::Deadlines => "#deadlines",
            FieldRole::Pauses => "#pauses",
            FieldRole::Notices => "#notices",
            _ => unreachable!("{role:?} holds no countdowns"),
        };

        let (known, ty) = (self.core.kinds[kind].own_field(role), self.countdowns_ty(key));
        let is_kept = |field: &core::Field| match role {
            FieldRole::Countdowns => matches!(field.role, FieldRole::Armed(_)),
            _ => field.role == FieldRole::Waits && field.durability == Durability::Durable,
        };
        let survives = role == FieldRole::Notices || self.core.kinds[kind].fields.values().any(is_kept);
        let durability = if survives { Durability::Durable } else { Durability::Volatile };
        known.unwrap_or_else(|| self.hidden_field(kind, (name, role, durability), ty, Value::map(Vec::new())))
    }

    /// The fields with countdowns that survive a crash, if `late` limits these.
    pub(super) fn kept_countdowns(&self, kind: KindId) -> Vec<FieldId> {
        let kind = &self.core.kinds[kind];
        let is_limited = self.core.clocks.as_ref().is_some_and(|clocks| clocks.late.is_some());
        let roles = [FieldRole::Countdowns, FieldRole::Deadlines, FieldRole::Pauses];
        let fields = roles.into_iter().filter_map(|role| kind.own_field(role));
        fields.filter(|field| is_limited && kind.fields[*field].durability == Durability::Durable).collect()
    }
}

impl<'a> FunctionBuilder<'_, 'a> {
    pub(super) fn countdown(&mut self, span: Span, timer: u32, change: &'a Countdown) {
        if let Countdown::Set(duration) = change {
            self.lowering.core.restarted_timers.insert(timer);
            if !self.lowering.has_clocks() {
                return self.restart_without_clocks(span, timer, duration);
            }
        }

        let mut operands = change.operands();
        // Without clocks, a literal must not add the type of durations: deployed nodes know each other by their types.
        operands.retain(|it| self.lowering.has_clocks() || !matches!(it.kind, ExprKind::Duration(_)));
        let operands: Vec<Operand> = operands.into_iter().map(|it: &'a Expr| self.expr(it)).collect();
        let (Some(clocks), Context::Node(kind)) = (&self.lowering.core.clocks, self.context) else { return };
        let info = &self.lowering.core.timers[timer as usize];
        let notice = clocks.delay.map(|delay| core::Countdown { left: 0, slack: delay, over: 0 });
        let own = clocks.countdown(&self.lowering.core.kinds[kind], &self.lowering.core.timers, timer);
        let is_pause = info.role == TimerRole::Resume;
        let (role, key) = match change {
            _ if info.role == TimerRole::Down && notice.is_none() => return,
            _ if info.role == TimerRole::Down => (FieldRole::Notices, operands[0]),
            Countdown::Set(_) | Countdown::Begin | Countdown::Clear if info.ends_waits() => return,
            Countdown::Set(_) | Countdown::Begin | Countdown::Clear => {
                (FieldRole::Countdowns, self.timer(timer))
            }
            Countdown::Require(_) if is_pause => return,
            _ if is_pause && clocks.late.is_none() => return,
            _ => (if is_pause { FieldRole::Pauses } else { FieldRole::Deadlines }, operands[0]),
        };
        let field = self.lowering.countdown_field(kind, role, self.operand_ty(key));
        let (ty, countdown) = (self.lowering.core.kinds[kind].fields[field].ty, self.lowering.countdown_ty());
        let all = self.assign(span, ty, Rvalue::Read(Ambient::Field(field)));
        let own =
            self.constant(countdown, notice.filter(|_| role == FieldRole::Notices).unwrap_or(own).into());
        let changed = match change {
            Countdown::BeginWait(..) if role == FieldRole::Notices => {
                Rvalue::Op(Op::MapInsert, vec![all, key, own])
            }
            Countdown::Set(_) | Countdown::BeginWait(..) => {
                let (left, zero) = (self.time_to_wait(span, operands[operands.len() - 1]), self.int(0));
                Rvalue::Op(
                    Op::MapInsert,
                    vec![all, key, self.assign(span, countdown, Rvalue::Make(0, vec![left, zero, zero]))],
                )
            }
            Countdown::Begin => {
                let running = self.assign(span, countdown, Rvalue::Op(Op::MapGetOr, vec![all, key, own]));
                Rvalue::Op(Op::MapInsert, vec![all, key, running])
            }
            Countdown::Clear | Countdown::EndWait(_) => Rvalue::Op(Op::MapRemove, vec![all, key]),
            Countdown::Require(_) => {
                let is_due = self.is_due(span, all, key);
                return self.unless(span, is_due, |builder| builder.disable_step(span));
            }
        };
        let changed = self.assign(span, ty, changed);
        self.emit(span, StmtKind::Node(NodeAction::StoreField(field, changed)));
    }

    /// Computes the duration of a `start … after`; see [`core::Program::restarts`].
    fn restart_without_clocks(&mut self, span: Span, timer: u32, duration: &'a Expr) {
        let us = match duration.kind {
            ExprKind::Duration(us) => Rvalue::Use(self.int(us)),
            _ => {
                let ty = self.ty(&hir::Ty::Duration);
                let value = self.expr(duration);
                Rvalue::Get(self.fit(value, ty), 0, 0)
            }
        };
        self.assign(span, self.lowering.core.special.int, us);
        self.lowering.core.restarts.insert((span, timer));
    }

    /// At a reboot: lets `late` count from now for what has become due while the node was down.
    pub(super) fn forgive_lateness(&mut self, span: Span, kind: KindId) {
        for field in self.lowering.kept_countdowns(kind) {
            // A type that nothing needs would change the number that identifies an emitted protocol.
            let countdown_ty = self.lowering.countdown_ty();
            let ty = self.lowering.core.kinds[kind].fields[field].ty;
            let Ty::Map(key_ty, _) = *self.lowering.core.types.get(ty) else { continue };
            let entry_ty = self.lowering.tuple(vec![key_ty, countdown_ty]);
            let entries_ty = self.lowering.list_of(entry_ty);

            let before = self.assign(span, ty, Rvalue::Read(Ambient::Field(field)));
            let entries = self.op(span, entries_ty, Op::MapToList, vec![before]);
            self.for_each(span, entries, |builder, entry| {
                let [key, countdown] = [0, 1].map(|at| builder.get(span, Operand::Local(entry), 0, at));
                let is_due = builder.is_due(span, before, key);
                builder.when(span, is_due, |builder| {
                    let (slack, zero) = (builder.get(span, countdown, 0, 1), builder.int(0));
                    let due_now =
                        builder.assign(span, countdown_ty, Rvalue::Make(0, vec![zero, slack, zero]));
                    let all = builder.assign(span, ty, Rvalue::Read(Ambient::Field(field)));
                    let changed = builder.op(span, ty, Op::MapInsert, vec![all, key, due_now]);
                    builder.emit(span, StmtKind::Node(NodeAction::StoreField(field, changed)));
                });
            });
        }
    }

    /// Whether no time is left of the countdown of a key, or it has none.
    fn is_due(&mut self, span: Span, countdowns: Operand, key: Operand) -> Operand {
        if self.lowering.time.ignores_durations {
            let bool = self.lowering.core.special.bool;
            return self.constant(bool, Value::Bool(true));
        }

        let ty = self.lowering.countdown_ty();
        let over = self.constant(ty, core::Countdown { left: 0, slack: 0, over: 0 }.into());
        let countdown = self.assign(span, ty, Rvalue::Op(Op::MapGetOr, vec![countdowns, key, over]));
        let (left, zero) = (self.get(span, countdown, 0, 0), self.int(0));
        self.test(span, Op::Eq, vec![left, zero])
    }

    /// Chooses from nothing.
    pub(super) fn disable_step(&mut self, span: Span) {
        let bool = self.lowering.core.special.bool;
        let list = self.lowering.list_of(bool);
        let nothing = self.constant(list, Value::list(Vec::new()));
        self.assign(span, bool, Rvalue::Choose(nothing));
    }

    /// In the guard of a rule: leaves a scope if a timer of a node is not due.
    pub(super) fn leave_unless_due(&mut self, span: Span, (node, timer): (Operand, Operand), fails: Label) {
        let ty = self.lowering.countdowns_ty(self.lowering.core.special.timer);
        self.by_kind(span, node, |builder, kind| {
            let field = builder.lowering.field_after_declared(kind, 1);
            let all = builder.assign(span, ty, Rvalue::Read(Ambient::NodeField(node, kind, field)));
            let is_due = builder.is_due(span, all, timer);
            builder.leave_unless(span, is_due, fails);
        });
    }
}
