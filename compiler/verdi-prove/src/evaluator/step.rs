//! The steps that a network allows.

use super::quantifier::Drawn;
use super::statement::has_effects;
use super::subject_use::SubjectUse;
use super::world::World;
use super::{Evaluator, Result};
use crate::arithmetic::Linear;
use crate::bit::Bit;
use crate::value::{Key, Node, Value};
use smol_str::SmolStr;
use std::cell::Cell;
use verdi_hir::hir::{self, Code, Event, Expr, ExprKind, LocalId, Rule, Stmt, StmtKind, Ty};
use verdi_hir::visit::Visitor;

/// A firing of a rule in any world.
#[derive(Clone, Debug)]
pub(crate) struct Step {
    pub(crate) rule: SmolStr,
    /// The values of its binders, the same in all worlds.
    pub(crate) args: Vec<Value>,
    /// Whether it is possible.
    pub(crate) possible: Bit,
    /// Whether it faults.
    pub(crate) faults: Bit,
    /// See [`Evaluator::exceeded`].
    pub(crate) exceeded: Bit,
    pub(crate) after: World,
}

/// The nodes and ints that the binders of a firing have, so that equal firings with other names are left out.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Used {
    pub(crate) nodes: Vec<u32>,
    pub(crate) ints: usize,
}

impl Evaluator<'_> {
    /// All firings in a world. `distinct` leaves out those that differ only in the names of nodes.
    pub(crate) fn steps(&mut self, before: &World, distinct: bool) -> Result<Vec<Step>> {
        self.chosen_steps(before, distinct, None)
    }

    /// One of them, given by its position.
    pub(crate) fn step(&mut self, before: &World, distinct: bool, position: usize) -> Result<Option<Step>> {
        Ok(self.chosen_steps(before, distinct, Some(position))?.pop())
    }

    fn chosen_steps(&mut self, before: &World, distinct: bool, only: Option<usize>) -> Result<Vec<Step>> {
        self.skipped_steps = only;
        let mut steps = Vec::new();
        let network = self.network;
        for rule in &network.rules {
            // Two inputs may differ in nothing but their callers, which are not always told apart.
            if rule.binders.iter().filter(|(_, ty)| *ty == Ty::Invocation).count() > 1 {
                return self.refuse(rule.span, "a rule that draws two inputs");
            }
            let used = Used { nodes: vec![0; self.kinds.len()], ints: 0 };
            self.firings(before, rule, Vec::new(), Bit::TRUE, distinct.then_some(used), &mut steps)?;
        }
        Ok(steps)
    }

    fn firings(
        &mut self,
        before: &World,
        rule: &Rule,
        args: Vec<Value>,
        possible: Bit,
        used: Option<Used>,
        steps: &mut Vec<Step>,
    ) -> Result<()> {
        let Some(domain) = rule.domains.get(args.len()) else {
            return self.fire(before, rule, args, possible, steps);
        };
        self.world.clone_from(before);
        // A fault of one firing leaves the others possible.
        let drawn =
            self.without_faults(|this| this.when(possible, |this| this.draw_binder(domain, &args)))?;
        for (value, there) in drawn.elements {
            let possible = self.circuit.and(possible, there);
            if possible == Bit::FALSE {
                continue;
            }
            let used = match &used {
                None => None,
                Some(used) => match self.use_in_order(used, &value) {
                    Some(used) => Some(used),
                    None => continue,
                },
            };
            let args = args.iter().cloned().chain([value]).collect();
            self.firings(before, rule, args, possible, used, steps)?;
        }
        Ok(())
    }

    fn fire(
        &mut self,
        before: &World,
        rule: &Rule,
        args: Vec<Value>,
        possible: Bit,
        steps: &mut Vec<Step>,
    ) -> Result<()> {
        self.world.clone_from(before);
        let mut possible = possible;
        for guard in &rule.guards {
            let holds =
                self.without_faults(|this| this.when(possible, |this| this.code(guard, args.clone())));
            let holds = holds?.as_bool();
            possible = self.circuit.and(possible, holds);
        }
        if possible == Bit::FALSE {
            return Ok(());
        }
        match &mut self.skipped_steps {
            None => {}
            Some(0) => self.skipped_steps = Some(usize::MAX),
            Some(left) => {
                *left -= 1;
                return Ok(());
            }
        }
        self.subject = SubjectUse::default();
        let outer = std::mem::replace(&mut self.path, possible);
        let fault = std::mem::replace(&mut self.fault, Bit::FALSE);
        self.exceeded = Bit::FALSE;
        let ran = self.code(&rule.body, args.clone());
        self.path = outer;
        let faults = std::mem::replace(&mut self.fault, fault);
        ran?;
        let after = std::mem::take(&mut self.world);
        let exceeded = self.exceeded;
        steps.push(Step { rule: rule.name.clone(), args, possible, faults, exceeded, after });
        Ok(())
    }

    /// The values of a binder.
    fn draw_binder(&mut self, domain: &Code, args: &[Value]) -> Result<Drawn> {
        let outer = std::mem::replace(&mut self.locals, vec![None; domain.locals.len()]);
        for (param, arg) in domain.params.iter().zip(args) {
            self.bind(*param, arg.clone());
        }
        let drawn = self.draw_events(&domain.body);
        self.locals = outer;
        drawn
    }

    fn draw_events(&mut self, expr: &Expr) -> Result<Drawn> {
        let members = &self.system.members;
        let node = match &expr.kind {
            ExprKind::Inputs(node) | ExprKind::Timers(node) => match self.expr(node)? {
                Value::Node(nodes) => nodes.single().copied(),
                _ => None,
            },
            ExprKind::Block(stmts, Some(last)) if stmts.is_empty() => return self.draw_events(last),
            // The order in queues is not considered, so any packet may be the first.
            ExprKind::Heads => return Ok(self.draw_packets()),
            _ => return self.draw(expr),
        };
        let Some(node) = node else {
            return self.refuse(expr.span, "events of a node that the rule does not draw");
        };
        let kind = &members.kinds[node.kind];
        let mut elements = Vec::new();
        if matches!(expr.kind, ExprKind::Timers(_)) {
            for timer in &kind.timers {
                let armed = self.world.node(node).map_or(Bit::FALSE, |state| state.armed[*timer as usize]);
                elements.push((Value::data(*timer, Vec::new()), armed));
            }
        } else {
            // Only callers that a handler looks at are told apart.
            let callers = match reads_caller(kind) {
                true => self.universe(&Ty::Caller, expr.span)?.to_vec(),
                false => vec![Key::Int(Linear::constant(0))],
            };
            for input in &kind.inputs {
                let variant = &members.inputs[*input as usize];
                for row in self.field_values(variant)? {
                    let exists = self.all_exist(&row);
                    let body = Key::Data(*input, row).value();
                    let invocation = |caller: &Key| Value::data(0, vec![caller.value(), body.clone()]);
                    elements.extend(callers.iter().map(|caller| (invocation(caller), exists)));
                }
            }
        }
        Ok(Drawn::all(elements))
    }

    fn all_exist(&mut self, keys: &[Key]) -> Bit {
        let mut nodes: Vec<Node> = Vec::new();
        keys.iter().for_each(|key| key.nodes(&mut |node| nodes.push(node)));
        let exist: Vec<Bit> = nodes.into_iter().map(|node| self.exists(node)).collect();
        self.circuit.all(exist)
    }

    /// What is used after a value, if its nodes and ints are those that were used before or the next ones. `None` if
    /// they are not: then the same firing stands elsewhere with other names.
    pub(crate) fn use_in_order(&self, used: &Used, value: &Value) -> Option<Used> {
        let mut used = used.clone();
        self.walk_in_order(&mut used, value).then_some(used)
    }

    fn walk_in_order(&self, used: &mut Used, value: &Value) -> bool {
        match value {
            Value::Node(nodes) => {
                let Some(Node { kind, at: Some(at) }) = nodes.single() else { return true };
                let next = &mut used.nodes[kind.as_u32() as usize];
                *next += u32::from(at == next);
                at < next
            }
            Value::Data(constructors) => {
                let Some((_, fields)) = constructors.single() else { return true };
                fields.iter().all(|field| self.walk_in_order(used, field))
            }
            Value::Int(choice) if !self.exact => {
                let Some(at) = choice.single().and_then(|value| self.position_of_int(value)) else {
                    return true;
                };
                used.ints += usize::from(at == used.ints);
                at < used.ints
            }
            // A value that differs between worlds names nothing.
            _ => true,
        }
    }

    /// What the binders of a step use up.
    pub(crate) fn used_by(&self, step: &Step) -> Used {
        let mut used = Used { nodes: vec![0; self.kinds.len()], ints: 0 };
        step.args.iter().for_each(|arg| {
            self.walk_in_order(&mut used, arg);
        });
        used
    }

    /// The rule and the values of its binders, where ints that are considered are named by their positions. `None` if there are others.
    pub(crate) fn key(&self, step: &Step) -> Option<(SmolStr, Vec<Value>)> {
        let known = Cell::new(true);
        let int = |value: &Linear| {
            let position = self.position_of_int(value).map(|position| Linear::variable(position as u32));
            known.set(known.get() && (position.is_some() || value.constant_value().is_some()));
            position.unwrap_or_else(|| value.clone())
        };
        let args = step.args.iter().map(|arg| arg.map(&|bit| bit, &int)).collect();
        known.get().then(|| (step.rule.clone(), args))
    }

    /// The step in words, such as `deliver Lock from Client[0] to Server`.
    pub(crate) fn describe(&self, step: &Step) -> String {
        let rule = self.network.rules.iter().find(|rule| rule.name == step.rule);
        let types = rule.map(|rule| rule.binders.iter().map(|(_, ty)| ty)).into_iter().flatten();
        let args: Vec<String> = step.args.iter().zip(types).map(|(arg, ty)| self.show(arg, ty)).collect();
        format!("{} {}", step.rule, args.join(" "))
    }
}

/// Whether the handlers of a kind do more with the callers of inputs than to answer them.
pub(crate) fn reads_caller(kind: &hir::Kind) -> bool {
    struct Reads(LocalId, bool);
    impl Visitor for Reads {
        fn visit_local(&mut self, local: &LocalId) {
            self.1 |= *local == self.0;
        }

        fn visit_stmt(&mut self, stmt: &Stmt) {
            match &stmt.kind {
                StmtKind::Output(body, to) if !has_effects(body) && !to.as_ref().is_some_and(has_effects) => {
                }
                _ => self.walk_stmt(stmt),
            }
        }
    }
    kind.handlers.iter().filter(|handler| matches!(handler.event, Event::Input(_))).any(|handler| {
        let Some(caller) = handler.code.params.first() else { return false };
        let mut reads = Reads(*caller, false);
        reads.visit_expr(&handler.code.body);
        handler.guard.iter().for_each(|guard| reads.visit_expr(guard));
        reads.1
    })
}
