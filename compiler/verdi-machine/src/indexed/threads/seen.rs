//! What properties, monitors and the rules of the network see of a world. A quiet step changes none of it.

use super::network::{armed_at, origin, users};
use super::touches::{Parts, field_bit};
use verdi_core::reduce::Reason;
use verdi_core::{
    Ambient, FieldRole, Fire, FuncId, Function, KindId, LocalId, Observer, ObserverKind, Op, Operand,
    Program, PropertyKind, Rule, Rvalue, Span, StmtKind, Value,
};

/// The search whose properties count.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Readers {
    /// The fast search, when it takes lazy steps.
    Lazy,
    /// The fast search, when it takes eager steps. These keep all deadlocks.
    Eager,
    /// The graph, for infinite runs and settled worlds.
    Graph,
}

/// What is seen.
pub(super) struct Seen {
    /// By kind of node: its fields, and whether the number of its waits is.
    kinds: Vec<(Parts, bool)>,
    /// Whether an invariant or a `reaches` asks if any packet is in flight. These look at one world, so it is enough
    /// that the answer is the same without the quiet steps at the end of a run.
    pub(super) emptiness: bool,
    /// Whether anything but the rules reads a variable of the network.
    pub(super) vars: bool,
}

impl Seen {
    /// # Errors
    /// Something sees what every step may change.
    pub(super) fn of(program: &Program, readers: Readers) -> Result<Self, Reason> {
        let mut seen = Self { kinds: vec![(0, false); program.kinds.len()], emptiness: false, vars: false };
        for property in program.properties.values() {
            let who = format!("`{}`", property.name);
            let parts = property.parts.iter().map(|part| part.func);
            match property.kind {
                kind if kind.needs_graph() != (readers == Readers::Graph) => {}
                PropertyKind::NoFault => {}
                PropertyKind::NoDeadlock if readers == Readers::Eager => {}
                PropertyKind::NoDeadlock => {
                    return Err(refusal(property.span, &who, "depends on which steps are enabled"));
                }
                PropertyKind::Invariant | PropertyKind::Reach => seen.add(program, parts, &who, true)?,
                PropertyKind::LeadsTo
                | PropertyKind::Eventually(_)
                | PropertyKind::SettledInvariant
                | PropertyKind::SettledReach => seen.add(program, parts, &who, false)?,
            }
        }
        seen.add(program, program.constraint, "the constraint", false)?;
        for observer in program.observers.values() {
            let who = format!("`{}`", observer.name);
            seen.add(program, observer.functions(), &who, false)?;
        }

        let vars = seen.vars;
        for rule in program.network.rules.values() {
            let domains = (0..).zip(&rule.binders).filter(|(at, _)| !draws_its_cause(program, rule, *at));
            let functions = domains.map(|(_, binder)| binder.domain).chain(rule.guard).chain([rule.body]);
            seen.add(program, functions, &format!("`{}`", rule.name), false)?;
        }
        Ok(Self { vars, ..seen })
    }

    /// Whether a step at a node of a kind is seen.
    pub(super) fn is_changed(&self, kind: KindId, changed: Parts, changes_count_of_waits: bool) -> bool {
        let (fields, counts_waits) = self.kinds[kind.as_u32() as usize];
        fields & changed != 0 || counts_waits && changes_count_of_waits
    }

    fn add(
        &mut self,
        program: &Program,
        functions: impl IntoIterator<Item = FuncId>,
        who: &str,
        may_ask_emptiness: bool,
    ) -> Result<(), Reason> {
        for function in program.with_callees(functions).into_iter().map(|func| &program.functions[func]) {
            for stmt in function.body.walk() {
                let StmtKind::Assign(local, Rvalue::Read(read)) = &stmt.kind else { continue };
                match read {
                    Ambient::NodeField(_, kind, field) => {
                        let (fields, counts_waits) = &mut self.kinds[kind.as_u32() as usize];
                        match program.kinds[*kind].fields[*field].is_own(FieldRole::Waits) {
                            true if only_counts(function, *local) => *counts_waits = true,
                            true => return Err(refusal(stmt.span, who, "reads the threads of a node")),
                            false => *fields |= field_bit(*field),
                        }
                    }
                    Ambient::Packets if may_ask_emptiness && asks_emptiness(program, function, *local) => {
                        self.emptiness = true;
                    }
                    Ambient::Packets | Ambient::DistinctPackets | Ambient::Heads => {
                        return Err(refusal(stmt.span, who, "reads the packets in flight"));
                    }
                    Ambient::Timers(_) => {
                        return Err(refusal(stmt.span, who, "reads which timers are armed"));
                    }
                    Ambient::Var(var) => self.vars |= !program.is_start_flag(*var),
                    // A quiet step changes neither the history nor the state of a monitor.
                    Ambient::Trace | Ambient::Monitor(_) | Ambient::Inputs(_) => {}
                    Ambient::SelfNode | Ambient::Field(_) => {}
                }
            }
        }
        Ok(())
    }
}

/// The first monitor with `on step`.
pub(super) fn step_monitor(program: &Program) -> Option<&Observer> {
    let mut observers = program.observers.values();
    observers.find(|it| matches!(&it.kind, ObserverKind::Monitor(monitor) if monitor.on_step.is_some()))
}

fn refusal(span: Span, who: &str, what: &str) -> Reason {
    Reason { span, text: format!("{who} {what}") }
}

/// Whether the binder at a position draws the packet that drives its rule, or the timer that the rule always fires.
/// A search follows both.
fn draws_its_cause(program: &Program, rule: &Rule, at: u32) -> bool {
    let (body, binder) = (&program.functions[rule.body], Operand::Local(LocalId::from_u32(at)));
    let fires_it = body.body.stmts.iter().any(|stmt| match &stmt.kind {
        StmtKind::Rule(verdi_core::RuleAction::Fire(Fire::Timeout { timer, .. })) => {
            origin(body, *timer) == binder
        }
        _ => false,
    });
    let domain = program.functions[rule.binders[at as usize].domain].sole_value();
    at == 0 && matches!(domain, Some(Rvalue::Read(Ambient::DistinctPackets)))
        || fires_it && armed_at(program, rule, binder).is_some()
}

/// Whether a function uses some waits as `waiting(n)` does. `threads(n)` also reads their tickets.
fn only_counts(function: &Function, waits: LocalId) -> bool {
    users(function, waits)
        .all(|it| matches!(it, StmtKind::Assign(_, Rvalue::Op(Op::MapLen | Op::MapValues, _))))
}

/// Whether all that a function does with a list is to ask if it is empty.
fn asks_emptiness(program: &Program, function: &Function, list: LocalId) -> bool {
    let is = |operand: &Operand, number: i64| matches!(operand, Operand::Const(id) if program.consts[*id].value == Value::Int(number));
    let compares_with_none = |user: &StmtKind| match user {
        StmtKind::Assign(_, Rvalue::Op(Op::Eq | Op::Ne, args)) => args.iter().any(|it| is(it, 0)),
        StmtKind::Assign(_, Rvalue::Op(Op::Gt | Op::Le, args)) => is(&args[1], 0) || is(&args[0], 1),
        StmtKind::Assign(_, Rvalue::Op(Op::Lt | Op::Ge, args)) => is(&args[0], 0) || is(&args[1], 1),
        _ => false,
    };
    users(function, list).all(|user| match user {
        StmtKind::Assign(_, Rvalue::Op(Op::ListIsEmpty, _)) => true,
        StmtKind::Assign(count, Rvalue::Op(Op::ListLen, _)) => {
            users(function, *count).all(compares_with_none)
        }
        _ => false,
    })
}
