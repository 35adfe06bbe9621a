//! Statements of handlers and rules.

use super::Needs;
use super::subject_use::changes_world;
use super::totals::Effect;
use super::{Evaluator, Result};
use crate::bit::Bit;
use crate::value::{Key, Node, OneOf, Value};
use verdi_core::{Op, Span};
use verdi_hir::hir::{
    Condition, EventClass, Expr, ExprKind, Fire, LocalId, Pattern, PatternKind, Place, PlaceRoot, PlaceStep,
    PlaceStepKind, Stmt, StmtKind, Ty,
};
use verdi_hir::visit::{TreeNode, preorder};

impl Evaluator<'_> {
    pub(crate) fn statement(&mut self, stmt: &Stmt) -> Result<()> {
        let span = stmt.span;
        if changes_world(stmt) {
            self.refuse_after_effects(span)?;
        }
        match &stmt.kind {
            StmtKind::Let(pattern, value) => {
                let value = self.expr(value)?;
                self.matches(pattern, &value)?;
            }
            StmtKind::Assign(place, value) => {
                self.refuse_late_keys(place, [value])?;
                let value = self.expr(value)?;
                match place.root {
                    // The fields of a machine are variables that get their first value in this way.
                    PlaceRoot::Local(local)
                        if place.path.is_empty() && self.locals[local.as_u32() as usize].is_none() =>
                    {
                        self.bind(local, value)
                    }
                    _ => self.change(place, false, span, |_, _| Ok(value))?,
                }
            }
            StmtKind::Update(place, op, args) => {
                self.refuse_late_keys(place, args)?;
                let args: Vec<Value> = args.iter().map(|arg| self.expr(arg)).collect::<Result<_>>()?;
                let ty = place.path.last().map_or(&place.ty, |step| &step.ty).clone();
                self.change(place, true, span, |this, before| {
                    let args: Vec<Value> = [before.clone()].into_iter().chain(args).collect();
                    this.apply(*op, &args, span, &ty)
                })?;
            }
            StmtKind::Expr(expr) => {
                self.expr(expr)?;
            }
            StmtKind::Send(message, to) => {
                let message = self.expr(message)?;
                let Value::Node(to) = self.expr(to)? else { return self.refuse(span, "this destination") };
                self.send(&message, &to.0);
            }
            StmtKind::Broadcast(message, to) => {
                if matches!(to.ty, Ty::List(_)) && !matches!(to.kind, ExprKind::Nodes(_)) {
                    return self.refuse(span, "a `broadcast` to a list, which may have a node twice,");
                }
                let message = self.expr(message)?;
                let drawn = self.draw(to)?;
                let mut nodes: OneOf<Node> = OneOf::nothing();
                for (node, there) in drawn.elements {
                    let Value::Node(choice) = node else { return self.refuse(span, "this destination") };
                    for (node, when) in choice.0.into_iter().filter(|(node, _)| Some(*node) != self.node) {
                        let here = self.circuit.and(there, when);
                        nodes.add(&mut self.circuit, node, here);
                    }
                }
                self.send(&message, &nodes.0);
                let here = self.circuit.and(self.path, drawn.others);
                match drawn.needs.kinds.as_slice() {
                    [kind] => {
                        let other = Node { kind: *kind, at: None };
                        self.note_sent(&message, other, here, Effect::SentToOthers);
                    }
                    _ => self.note_any_sent(here),
                }
            }
            // Nothing that a step or a property reads depends on outputs, unless they change something on the way.
            StmtKind::Output(body, to) => {
                for part in [Some(body), to.as_ref()].into_iter().flatten().filter(|part| has_effects(part)) {
                    self.expr(part)?;
                }
            }
            StmtKind::Start(timer) | StmtKind::Stop(timer) => {
                if let Some(node) = self.node {
                    self.arm(node, *timer, Bit::constant(matches!(stmt.kind, StmtKind::Start(_))));
                }
            }
            StmtKind::For(_, Expr { kind: ExprKind::EffectsField(effects, field), .. }, _) => {
                self.expr(effects)?;
                self.take_effects(*field);
            }
            StmtKind::For(pattern, collection, body) => self.repeat(pattern, collection, body)?,
            StmtKind::Assert(condition, _) => {
                let holds = self.expr(condition)?.as_bool();
                self.fault_if(!holds);
            }
            StmtKind::Return(value) => {
                let value = match value {
                    Some(value) => self.expr(value)?,
                    None => Value::data(0, Vec::new()),
                };
                let here = self.path;
                self.result = Some(match self.result.take() {
                    Some(before) => Value::select(&mut self.circuit, here, &value, &before),
                    None => value,
                });
                self.returned = self.circuit.or(self.returned, here);
                self.path = Bit::FALSE;
            }
            StmtKind::AddPacket(packet) | StmtKind::RemovePacket(packet) => {
                let position = self.position_of(packet)?;
                let here = self.path;
                if matches!(stmt.kind, StmtKind::AddPacket(_)) {
                    self.add_copy(position, here);
                } else {
                    self.remove_copy(position, here);
                }
            }
            StmtKind::Fire(Fire::Input { invocation: input, at: node }) => {
                let (input, node) = (self.expr(input)?, self.single_node(node)?);
                let (Some(caller), Some(body)) = (self.field(&input, 0, 0), self.field(&input, 0, 1)) else {
                    return self.refuse(span, "this input");
                };
                self.event(node, EventClass::Input, None, vec![caller, body])?;
            }
            StmtKind::Fire(Fire::Deliver(packet)) => {
                let position = self.position_of(packet)?;
                let packet = self.world.packets[position].value();
                let parts = [0, 1, 2].map(|field| self.field(&packet, 0, field));
                let [Some(src), Some(Value::Node(dst)), Some(body)] = parts else {
                    return self.refuse(span, "this packet");
                };
                let Some(dst) = dst.single().copied() else { return self.refuse(span, "this packet") };
                self.event(dst, EventClass::Message, None, vec![src, body])?;
            }
            StmtKind::Fire(Fire::Timeout { timer, at: node }) => {
                let (timer, node) = (self.expr(timer)?, self.single_node(node)?);
                let Value::Data(timer) = timer else { return self.refuse(span, "this timer") };
                let Some((timer, _)) = timer.single() else { return self.refuse(span, "this timer") };
                self.expire(node, *timer)?;
            }
            StmtKind::Fire(Fire::Crash(node)) => {
                let node = self.single_node(node)?;
                self.crash(node)?;
            }
            StmtKind::Fire(Fire::Reboot(node)) => {
                let node = self.single_node(node)?;
                self.reboot(node)?;
            }
        }
        Ok(())
    }

    /// A node that is the same in all worlds: a binder of a rule.
    fn single_node(&mut self, expr: &Expr) -> Result<Node> {
        match self.expr(expr)? {
            Value::Node(nodes) if nodes.single().is_some_and(|node| node.at.is_some()) => Ok(nodes.0[0].0),
            _ => self.refuse(expr.span, "an event at a node that the rule does not draw"),
        }
    }

    /// The position of a packet that a rule draws.
    fn position_of(&mut self, expr: &Expr) -> Result<usize> {
        let packet = self.expr(expr)?;
        for (position, known) in std::rc::Rc::clone(&self.world.packets).iter().enumerate() {
            let body = Key::Data(known.message, known.fields.clone());
            let known = Key::Data(0, vec![Key::Node(known.src), Key::Node(known.dst), body]);
            if packet == known.value() {
                return Ok(position);
            }
        }
        self.refuse(expr.span, "a packet that the rule does not draw")
    }

    fn repeat(&mut self, pattern: &Pattern, collection: &Expr, body: &Expr) -> Result<()> {
        let is_value = matches!(collection.ty, Ty::List(_))
            && !matches!(
                collection.kind,
                ExprKind::Nodes(_) | ExprKind::List(_) | ExprKind::Op(Op::Range | Op::RangeInclusive, _)
            );
        if is_value {
            return self.refuse(collection.span, "a `for` over a list, which may have an element twice,");
        }
        let drawn = self.draw(collection)?;
        // The order of elements is known only for types without nodes and numbers.
        let is_known = drawn.others == Bit::FALSE && (self.exact || drawn.needs == Needs::default());
        if !is_known && !only_sends(pattern, &collection.ty, body) {
            return self.refuse(
                collection.span,
                "a `for` over any number of elements that does more than to send a message about each",
            );
        }
        if !is_known {
            self.note_any_sent(self.path);
        }
        for (element, there) in drawn.elements {
            let matches = self.matches(pattern, &element)?;
            let here = self.circuit.and(there, matches);
            if here != Bit::FALSE {
                self.when(here, |this| this.expr(body))?;
            }
        }
        Ok(())
    }

    /// Keys are evaluated before values, which matters if a value changes something.
    fn refuse_late_keys<'e>(&self, place: &Place, values: impl IntoIterator<Item = &'e Expr>) -> Result<()> {
        match values.into_iter().find(|value| has_effects(value)) {
            Some(value) if keys(place).next().is_some() => {
                self.refuse(value.span, "an assignment with a key whose value changes something")
            }
            _ => Ok(()),
        }
    }

    /// Changes the value of a place where this statement is reached. If its value before is not read, it may not be there.
    fn change(
        &mut self,
        place: &Place,
        reads: bool,
        span: Span,
        f: impl FnOnce(&mut Self, &Value) -> Result<Value>,
    ) -> Result<()> {
        if keys(place).any(has_effects) {
            return self.refuse(span, "an assignment with a key that changes something");
        }
        let before = match &place.root {
            PlaceRoot::Local(local) => self.locals[local.as_u32() as usize].clone(),
            PlaceRoot::Field(field) => {
                let state = self.node.and_then(|node| self.world.node(node));
                state.map(|state| state.fields[field.as_u32() as usize].clone())
            }
            PlaceRoot::NetVar(name) => {
                let position = self.network.vars.iter().position(|var| var.name == *name);
                position.map(|position| self.world.vars[position].clone())
            }
        };
        let Some(before) = before else { return self.refuse(span, "this assignment") };
        for ty in place.path.iter().map(|step| &step.ty).chain([&place.ty]) {
            self.note_collections(ty, span)?;
        }
        let after = self.change_part(&before, &place.path, reads, f)?;
        let path = self.path;
        match &place.root {
            PlaceRoot::Local(local) => {
                let after = Value::select(&mut self.circuit, path, &after, &before);
                self.bind(*local, after);
            }
            PlaceRoot::Field(field) => {
                if let Some(node) = self.node {
                    self.write_field(node, field.as_u32() as usize, &after);
                }
            }
            PlaceRoot::NetVar(name) => {
                let position = self.network.vars.iter().position(|var| var.name == *name);
                if let Some(position) = position {
                    self.world.vars[position] = Value::select(&mut self.circuit, path, &after, &before);
                }
            }
        }
        Ok(())
    }

    fn change_part(
        &mut self,
        value: &Value,
        path: &[PlaceStep],
        reads: bool,
        f: impl FnOnce(&mut Self, &Value) -> Result<Value>,
    ) -> Result<Value> {
        let Some((step, rest)) = path.split_first() else { return f(self, value) };
        match (&step.kind, value) {
            (PlaceStepKind::Field(ctor, field), Value::Data(constructors)) => {
                let tag = ctor.tag();
                let Some(part) = self.field(value, tag, *field as usize) else {
                    return self.refuse(step.span, "this assignment");
                };
                let part = self.change_part(&part, rest, reads, f)?;
                let mut result = constructors.clone();
                for ((it, fields), _) in &mut result.0 {
                    if *it == tag {
                        fields[*field as usize] = part.clone();
                    }
                }
                Ok(Value::Data(result))
            }
            (PlaceStepKind::MapKey(key), Value::Map(map)) => {
                let key = self.expr(key)?;
                let part = if rest.is_empty() && !reads {
                    let before = self.nonsense(&step.ty, step.span)?;
                    f(self, &before)?
                } else {
                    let before =
                        self.apply(Op::MapIndex, &[value.clone(), key.clone()], step.span, &step.ty)?;
                    self.change_part(&before, rest, reads, f)?
                };
                Ok(Value::Map(self.with_entry(map, &key, &part)))
            }
            (PlaceStepKind::ListIndex(index), Value::List(list)) => {
                let index = self.expr(index)?;
                let before =
                    self.apply(Op::ListIndex, &[value.clone(), index.clone()], step.span, &step.ty)?;
                let part = self.change_part(&before, rest, reads, f)?;
                let Value::Int(index) = index else { return self.refuse(step.span, "this position") };
                Ok(Value::list(self.with_element_at(list, &index, &part)))
            }
            _ => self.refuse(step.span, "this assignment"),
        }
    }
}

/// The keys and positions in a place.
pub(crate) fn keys(place: &Place) -> impl Iterator<Item = &Expr> {
    place.path.iter().filter_map(|step| match &step.kind {
        PlaceStepKind::MapKey(key) | PlaceStepKind::ListIndex(key) => Some(key),
        PlaceStepKind::Field(..) => None,
    })
}

/// Whether the body of a loop only sends messages that say which element each is about, as their destination or in their fields.
/// Then no message between nodes that are considered is about an element that is not.
fn only_sends(pattern: &Pattern, collection: &Ty, body: &Expr) -> bool {
    let key = match (collection, &pattern.kind) {
        (Ty::Map(..), PatternKind::Tuple(parts)) => &parts[0],
        _ => pattern,
    };
    variables(key).is_some_and(|variables| sends_about(&variables, body))
}

/// Whether a body only sends messages that name some variables.
fn sends_about(variables: &[LocalId], body: &Expr) -> bool {
    let ExprKind::Block(stmts, None) = &body.kind else { return false };
    stmts.iter().all(|stmt| match &stmt.kind {
        StmtKind::Send(message, to) => {
            let fields = if let ExprKind::Make(_, fields) = &message.kind { fields.as_slice() } else { &[] };
            let names = |variable: &LocalId| {
                let mut parts = fields.iter().chain([to]);
                parts.any(|part| matches!(&part.kind, ExprKind::Local(local) if local == variable))
            };
            !has_effects(message) && !has_effects(to) && variables.iter().all(names)
        }
        StmtKind::Expr(Expr { kind: ExprKind::If(condition, yes, no), .. }) => {
            let (Condition::Expr(value) | Condition::Let(_, value)) = condition;
            !has_effects(value)
                && [Some(yes), no.as_ref()].into_iter().flatten().all(|it| sends_about(variables, it))
        }
        _ => false,
    })
}

/// The variables of a pattern, if their values determine the whole value.
fn variables(pattern: &Pattern) -> Option<Vec<LocalId>> {
    match &pattern.kind {
        PatternKind::Bind(local) => Some(vec![*local]),
        PatternKind::Tuple(parts) | PatternKind::Ctor(_, parts) => {
            let parts: Option<Vec<Vec<LocalId>>> = parts.iter().map(variables).collect();
            Some(parts?.concat())
        }
        PatternKind::Int(_) | PatternKind::Bool(_) | PatternKind::Str(_) => Some(Vec::new()),
        PatternKind::Wildcard | PatternKind::Or(_) | PatternKind::List(..) | PatternKind::Error => None,
    }
}

/// Whether an expression does more than to compute a value.
pub(crate) fn has_effects(expr: &Expr) -> bool {
    let mut found = false;
    preorder(expr, |it| {
        found |= match it {
            TreeNode::Expr(expr) => matches!(expr.kind, ExprKind::CallProc(..) | ExprKind::InnerHandler(..)),
            TreeNode::Stmt(stmt) => !matches!(stmt.kind, StmtKind::Let(..) | StmtKind::Expr(_)),
            TreeNode::Pattern(_) | TreeNode::Place(_) => false,
        }
    });
    found
}
