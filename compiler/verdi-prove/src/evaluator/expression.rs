//! Expressions and patterns.

use super::{Evaluator, Result, TOO_MUCH_WORK};
use crate::arithmetic::Linear;
use crate::bit::Bit;
use crate::value::{Key, Node, OneOf, Rest, Set, Value};
use verdi_core::Span;
use verdi_hir::hir::{Code, Condition, CtorRef, Expr, ExprKind, FoldKind, LocalId, Pattern, PatternKind, Ty};

/// How deep calls may nest.
const CALLS_MAX: usize = 32;

impl Evaluator<'_> {
    /// The value of a body with these arguments.
    pub(crate) fn code(&mut self, code: &Code, args: Vec<Value>) -> Result<Value> {
        if self.calls == CALLS_MAX {
            return self.refuse(code.body.span, "a recursive function");
        }
        let mut locals = vec![None; code.locals.len()];
        for (param, arg) in code.params.iter().zip(args) {
            locals[param.as_u32() as usize] = Some(arg);
        }
        let outer = std::mem::replace(&mut self.locals, locals);
        let returned = std::mem::replace(&mut self.returned, Bit::FALSE);
        let result = self.result.take();
        let path = self.path;
        self.calls += 1;
        let value = self.expr(&code.body);
        // A body that ends in no value returns one on every path.
        let ended = self.path == Bit::FALSE || code.body.ty == Ty::Tuple(Vec::new());
        self.calls -= 1;
        let early = std::mem::replace(&mut self.result, result);
        let returned = std::mem::replace(&mut self.returned, returned);
        self.resume(path);
        self.locals = outer;
        let value = value?;
        Ok(match early {
            Some(early) if ended => early,
            Some(early) => Value::select(&mut self.circuit, returned, &early, &value),
            None => value,
        })
    }

    pub(crate) fn bind(&mut self, local: LocalId, value: Value) {
        self.locals[local.as_u32() as usize] = Some(value);
    }

    pub(crate) fn expr(&mut self, expr: &Expr) -> Result<Value> {
        let span = expr.span;
        if !self.circuit.work.step() {
            return self.refuse(span, TOO_MUCH_WORK);
        }
        self.note_collections(&expr.ty, span)?;
        self.at = span;
        let positive = std::mem::take(&mut self.positive);
        Ok(match &expr.kind {
            ExprKind::Int(value) => Value::int(*value),
            ExprKind::Bool(value) => Value::Bool(Bit::constant(*value)),
            ExprKind::Str(text) => Value::Text(OneOf::only(text.clone())),
            ExprKind::Local(local) => match &self.locals[local.as_u32() as usize] {
                Some(value) => value.clone(),
                // It is bound only where a pattern matches, and this place is not reached.
                None => self.nonsense(&expr.ty, span)?,
            },
            ExprKind::Param(position) => match &self.params[*position as usize] {
                Some(value) => value.clone(),
                None if self.node_list(expr).is_some() => {
                    return self.refuse(span, "this use of a list with an element for each node");
                }
                None => return self.refuse(span, "a parameter that depends on another one"),
            },
            ExprKind::SelfNode => match self.node {
                Some(node) => Value::node(node),
                None => return self.refuse(span, "`self` here"),
            },
            ExprKind::Field(field) => {
                self.refuse_after_effects(span)?;
                let state = self.node.and_then(|node| self.world.node(node));
                match state {
                    Some(state) => state.fields[field.as_u32() as usize].clone(),
                    None => return self.refuse(span, "the state of a monitor"),
                }
            }
            ExprKind::NodeField(node, kind, field) => {
                let Value::Node(nodes) = self.expr(node)? else { return self.refuse(span, "this node") };
                self.field_of(&nodes, *kind, field.as_u32() as usize, expr)?
            }
            ExprKind::FirstCaller => Value::int(0),
            ExprKind::NodeIs(..) => return self.refuse(span, "the kind of a node"),
            ExprKind::SingleNode(kind) => Value::node(Node { kind: *kind, at: Some(0) }),
            ExprKind::NetVar(name) => {
                let position = self.network.vars.iter().position(|var| var.name == *name);
                match position.and_then(|position| self.world.vars.get(position)) {
                    Some(value) => value.clone(),
                    None => return self.refuse(span, "a variable that this network does not have"),
                }
            }
            ExprKind::Tuple(parts) => {
                Value::data(0, parts.iter().map(|part| self.expr(part)).collect::<Result<_>>()?)
            }
            ExprKind::Make(CtorRef::Packet, fields) | ExprKind::Make(CtorRef::SubjectPacket, fields) => {
                Value::data(0, fields.iter().map(|field| self.expr(field)).collect::<Result<_>>()?)
            }
            ExprKind::Make(ctor, fields) => {
                Value::data(ctor.tag(), fields.iter().map(|field| self.expr(field)).collect::<Result<_>>()?)
            }
            ExprKind::Copy(ctor, base, changes) => {
                let mut record = self.expr(base)?;
                for (field, value) in changes {
                    let value = self.expr(value)?;
                    if let Value::Data(constructors) = &mut record {
                        for ((it, fields), _) in &mut constructors.0 {
                            if *it == ctor.tag() {
                                fields[*field as usize] = value.clone();
                            }
                        }
                    }
                }
                record
            }
            ExprKind::Get(record, ctor, field) => {
                let record = self.expr(record)?;
                match self.field(&record, ctor.tag(), *field as usize) {
                    Some(value) => value,
                    None => self.nonsense(&expr.ty, span)?,
                }
            }
            ExprKind::List(parts) => self.list_of(parts, expr)?,
            ExprKind::Set(parts) => self.set_of(parts, expr)?,
            ExprKind::Map(entries) => self.map_of(entries, expr)?,
            ExprKind::Op(op, args) => self.operation(*op, args, expr)?,
            ExprKind::And(a, b) => {
                self.positive = positive;
                let a = self.expr(a)?.as_bool();
                if a == Bit::FALSE {
                    return Ok(Value::Bool(a));
                }
                self.positive = positive;
                let b = self.when(a, |this| this.expr(b))?.as_bool();
                Value::Bool(self.circuit.and(a, b))
            }
            ExprKind::Or(a, b) => {
                let a = self.expr(a)?.as_bool();
                if a == Bit::TRUE {
                    return Ok(Value::Bool(a));
                }
                let b = self.when(!a, |this| this.expr(b))?.as_bool();
                Value::Bool(self.circuit.or(a, b))
            }
            ExprKind::Implies(a, b) => {
                let a = self.expr(a)?.as_bool();
                if a == Bit::FALSE {
                    return Ok(Value::Bool(Bit::TRUE));
                }
                self.positive = positive;
                let b = self.when(a, |this| this.expr(b))?.as_bool();
                Value::Bool(self.circuit.or(!a, b))
            }
            ExprKind::Is(value, pattern) => {
                let value = self.expr(value)?;
                Value::Bool(self.matches(pattern, &value)?)
            }
            ExprKind::If(condition, yes, no) => {
                let holds = match condition {
                    Condition::Expr(condition) => self.expr(condition)?.as_bool(),
                    Condition::Let(pattern, value) => {
                        let value = self.expr(value)?;
                        self.matches(pattern, &value)?
                    }
                };
                let yes = self.branch(holds, yes)?;
                let no = match no {
                    Some(no) => self.branch(!holds, no)?,
                    None => None,
                };
                match (yes, no) {
                    (Some(yes), Some(no)) => Value::select(&mut self.circuit, holds, &yes, &no),
                    (Some(value), None) | (None, Some(value)) => value,
                    (None, None) => self.no_value(&expr.ty, span)?,
                }
            }
            ExprKind::Match(value, arms) => {
                let value = self.expr(value)?;
                let mut open = Bit::TRUE;
                let mut result = None;
                for arm in arms {
                    let matches = self.matches(&arm.pattern, &value)?;
                    let taken = self.circuit.and(open, matches);
                    open = self.circuit.and(open, !matches);
                    let arm = self.branch(taken, &arm.body)?;
                    result = match (result, arm) {
                        (Some(before), Some(arm)) => {
                            Some(Value::select(&mut self.circuit, taken, &arm, &before))
                        }
                        (before, arm) => arm.or(before),
                    };
                }
                match result {
                    Some(value) => value,
                    None => self.no_value(&expr.ty, span)?,
                }
            }
            ExprKind::Block(stmts, last) => {
                for stmt in stmts {
                    if self.path == Bit::FALSE {
                        break;
                    }
                    self.statement(stmt)?;
                }
                match last {
                    Some(last) if self.path != Bit::FALSE => self.expr(last)?,
                    _ => self.no_value(&expr.ty, span)?,
                }
            }
            ExprKind::Call(function, types, args) => {
                let args = args.iter().map(|arg| self.expr(arg)).collect::<Result<_>>()?;
                let function = &self.program.fns[*function];
                let types = types.iter().map(|ty| self.resolve(ty));
                let types = function.type_params.iter().copied().zip(types).collect();
                let outer = std::mem::replace(&mut self.ty_args, types);
                let value = self.code(&function.code, args);
                self.ty_args = outer;
                value?
            }
            ExprKind::CallProc(procedure, args) => {
                let args = args.iter().map(|arg| self.expr(arg)).collect::<Result<_>>()?;
                let Some(node) = self.node else { return self.refuse(span, "a `proc` here") };
                let system = self.system;
                self.code(&system.members.kinds[node.kind].procs[*procedure].code, args)?
            }
            ExprKind::Quantifier(all, clauses, body) => {
                self.positive = positive;
                Value::Bool(self.quantifier(*all, clauses, body)?)
            }
            ExprKind::Count(clauses) => self.count(clauses, expr)?,
            ExprKind::Nodes(_) => return self.refuse(span, "a list of nodes as a value"),
            ExprKind::Packets | ExprKind::DistinctPackets | ExprKind::Heads => {
                return self.refuse(span, "a list of packets as a value");
            }
            ExprKind::Timers(_) | ExprKind::Inputs(_) => {
                return self.refuse(span, "a property of timers or inputs");
            }
            ExprKind::Trace => return self.refuse(span, "a property of the history"),
            ExprKind::Comprehension(element, clauses) => self.selection(element, clauses, expr)?,
            ExprKind::MapComprehension(..) => return self.refuse(span, "a comprehension of a map"),
            ExprKind::Fold(FoldKind::Sum, element, clauses) => {
                Value::Int(self.sum_of(element, clauses, expr)?)
            }
            ExprKind::Fold(FoldKind::Max, element, clauses) => self.extreme(false, element, clauses, expr)?,
            ExprKind::Fold(FoldKind::Min, element, clauses) => self.extreme(true, element, clauses, expr)?,
            ExprKind::InnerHandler(class, args) => self.call_subject(*class, args)?,
            ExprKind::EffectsField(..) | ExprKind::InnerState(_) => {
                return self.refuse(span, "this use of the subject");
            }
            ExprKind::Machine(..) => return self.refuse(span, "a machine that is a parameter"),
            ExprKind::Error => return self.refuse(span, "an expression with an error"),
        })
    }

    /// The value of a branch, if its end can be reached.
    fn branch(&mut self, taken: Bit, body: &Expr) -> Result<Option<Value>> {
        if taken == Bit::FALSE || self.circuit.and(self.path, taken) == Bit::FALSE {
            return Ok(None);
        }
        self.when(taken, |this| {
            let value = this.expr(body)?;
            Ok((this.path != Bit::FALSE).then_some(value))
        })
    }

    /// The value of an expression whose end is not reached.
    fn no_value(&mut self, ty: &Ty, span: Span) -> Result<Value> {
        if matches!(ty, Ty::Tuple(parts) if parts.is_empty()) {
            return Ok(Value::data(0, Vec::new()));
        }
        self.nonsense(ty, span)
    }

    /// A field of other nodes, or of the same one, as properties read it.
    fn field_of(
        &mut self,
        nodes: &OneOf<Node>,
        kind: verdi_core::KindId,
        field: usize,
        expr: &Expr,
    ) -> Result<Value> {
        let mut result: Option<Value> = None;
        for (node, when) in nodes.0.iter().filter(|(node, _)| node.kind == kind) {
            let known = self.world.node(*node).map(|state| state.fields[field].clone());
            let value = match known {
                Some(value) => value,
                None => self.when(*when, |this| this.any(&expr.ty, expr.span, 0))?,
            };
            result = Some(match result {
                None => value,
                Some(before) => Value::select(&mut self.circuit, *when, &value, &before),
            });
        }
        match result {
            Some(value) => Ok(value),
            None => self.nonsense(&expr.ty, expr.span),
        }
    }

    /// A field of the values with a certain constructor.
    pub(crate) fn field(&mut self, value: &Value, tag: u32, field: usize) -> Option<Value> {
        let Value::Data(constructors) = value else { return None };
        let found = constructors.0.iter().find(|((it, _), _)| *it == tag);
        found.map(|((_, fields), _)| fields[field].clone())
    }

    // ---- patterns ----

    /// Whether a value matches. Binds the variables of the pattern.
    pub(crate) fn matches(&mut self, pattern: &Pattern, value: &Value) -> Result<Bit> {
        Ok(match (&pattern.kind, value) {
            (PatternKind::Wildcard, _) => Bit::TRUE,
            (PatternKind::Bind(local), value) => {
                self.bind(*local, value.clone());
                Bit::TRUE
            }
            (PatternKind::Int(wanted), value) => self.same(value, &Value::int(*wanted))?,
            (PatternKind::Bool(wanted), value) => {
                let value = value.as_bool();
                if *wanted { value } else { !value }
            }
            (PatternKind::Str(text), Value::Text(choice)) => choice.is(text),
            (PatternKind::Ctor(ctor, patterns), Value::Data(constructors)) => {
                let wanted = ctor.tag();
                let Some(((_, fields), when)) = constructors.0.iter().find(|((tag, _), _)| *tag == wanted)
                else {
                    return Ok(Bit::FALSE);
                };
                let (fields, mut all) = (fields.clone(), *when);
                for (pattern, field) in patterns.iter().zip(&fields) {
                    let matches = self.matches(pattern, field)?;
                    all = self.circuit.and(all, matches);
                }
                all
            }
            (PatternKind::Tuple(patterns), Value::Data(constructors)) => {
                let fields =
                    constructors.0.first().map(|((_, fields), _)| fields.clone()).unwrap_or_default();
                let mut all = Bit::TRUE;
                for (pattern, field) in patterns.iter().zip(&fields) {
                    let matches = self.matches(pattern, field)?;
                    all = self.circuit.and(all, matches);
                }
                all
            }
            (PatternKind::Or(alternatives), value) => {
                let mut any = Bit::FALSE;
                let mut bound: Option<Vec<Option<Value>>> = None;
                for alternative in alternatives {
                    let matches = self.matches(alternative, value)?;
                    let new = self.circuit.and(matches, !any);
                    any = self.circuit.or(any, matches);
                    if let Some(before) = bound {
                        for (local, before) in self.locals.iter_mut().zip(before) {
                            *local = match (local.take(), before) {
                                (Some(now), Some(before)) => {
                                    Some(Value::select(&mut self.circuit, new, &now, &before))
                                }
                                (now, before) => now.or(before),
                            };
                        }
                    }
                    bound = Some(self.locals.clone());
                }
                any
            }
            (PatternKind::List(..), _) => return self.refuse(pattern.span, "a pattern for lists"),
            _ => return self.refuse(pattern.span, "this pattern"),
        })
    }

    // ---- equality ----

    /// Whether a value is a certain one.
    pub(crate) fn is_key(&mut self, value: &Value, key: &Key) -> Bit {
        match (value, key) {
            (Value::Bool(value), Key::Bool(wanted)) => {
                if *wanted {
                    *value
                } else {
                    !*value
                }
            }
            (Value::Int(choice), Key::Int(wanted)) => {
                let mut same = Bit::FALSE;
                for (value, when) in &choice.0 {
                    let equal = self.equal_ints(value, wanted);
                    let equal = self.circuit.and(equal, *when);
                    same = self.circuit.or(same, equal);
                }
                same
            }
            (Value::Text(choice), Key::Text(wanted)) => choice.is(wanted),
            (Value::Node(choice), Key::Node(wanted)) => choice.is(wanted),
            (Value::Data(constructors), Key::Data(wanted, keys)) => {
                let Some(((_, fields), when)) = constructors.0.iter().find(|((tag, _), _)| tag == wanted)
                else {
                    return Bit::FALSE;
                };
                let mut same = *when;
                for (field, key) in fields.iter().zip(keys) {
                    if same == Bit::FALSE {
                        break;
                    }
                    let equal = self.is_key(field, key);
                    same = self.circuit.and(same, equal);
                }
                same
            }
            (value, key) => unreachable!("equal types are compared: {value:?} and {key:?}"),
        }
    }

    /// Whether two values are equal.
    pub(crate) fn same(&mut self, a: &Value, b: &Value) -> Result<Bit> {
        Ok(match (a, b) {
            (Value::Bool(a), Value::Bool(b)) => self.circuit.iff(*a, *b),
            (Value::Int(a), Value::Int(b)) => self.compare(a, b, Self::equal_ints),
            (Value::Text(a), Value::Text(b)) => self.equal_choices(a, b),
            (Value::Node(a), Value::Node(b)) => {
                let mut same = self.equal_choices(a, b);
                // Two of the others may be the same node.
                for (node, when) in a.0.iter().filter(|(node, _)| node.at.is_none()) {
                    let both = self.circuit.and(*when, b.is(node));
                    if both != Bit::FALSE {
                        let equal = self.circuit.fresh();
                        same = self.circuit.select(both, equal, same);
                    }
                }
                same
            }
            (Value::Data(a), Value::Data(b)) => {
                let mut same = Bit::FALSE;
                for ((tag, fields), when) in &a.0 {
                    let Some(((_, others), other)) = b.0.iter().find(|((it, _), _)| it == tag) else {
                        continue;
                    };
                    let mut equal = self.circuit.and(*when, *other);
                    for (field, other) in fields.iter().zip(others) {
                        if equal == Bit::FALSE {
                            break;
                        }
                        let fields = self.same(field, other)?;
                        equal = self.circuit.and(equal, fields);
                    }
                    same = self.circuit.or(same, equal);
                }
                same
            }
            (Value::Set(a), Value::Set(b)) => {
                self.refuse_other_elements(&a.elements, &b.elements)?;
                let pairs: Vec<(Bit, Bit)> = a.has.iter().copied().zip(b.has.iter().copied()).collect();
                let mut same = self.same_rest(&a.rest, &b.rest);
                for (a, b) in pairs {
                    let equal = self.circuit.iff(a, b);
                    same = self.circuit.and(same, equal);
                }
                same
            }
            (Value::Map(a), Value::Map(b)) => {
                self.refuse_other_elements(&a.keys, &b.keys)?;
                let (rest, entries) =
                    (self.same_rest(&a.rest, &b.rest), self.same_entries(&a.entries, &b.entries)?);
                self.circuit.and(rest, entries)
            }
            (Value::List(a), Value::List(b)) => {
                let mut same = self.same_entries(&a.first, &b.first)?;
                let more = self.circuit.iff(a.more, b.more);
                same = self.circuit.and(same, more);
                let tail = self.equal_choices(&a.tail, &b.tail);
                let unknown = if tail == Bit::TRUE { tail } else { self.free_if(a.more) };
                let following = self.circuit.any([!a.more, tail, unknown]);
                let at_positions = self.same_positions(a, b)?;
                self.circuit.all([same, following, at_positions])
            }
            (a, b) => unreachable!("equal types are compared: {a:?} and {b:?}"),
        })
    }

    /// Collections say by position what they contain, so only those of the same elements can be compared.
    pub(crate) fn refuse_other_elements(&self, one: &[Key], other: &[Key]) -> Result<()> {
        match one == other {
            true => Ok(()),
            false => self.refuse(self.at, "an operation on collections of two kinds of nodes"),
        }
    }

    /// Whether the same places are taken, with the same values.
    fn same_entries(&mut self, a: &[(Bit, Option<Value>)], b: &[(Bit, Option<Value>)]) -> Result<Bit> {
        let mut same = Bit::TRUE;
        for ((a_has, a), (b_has, b)) in a.iter().zip(b) {
            let both = self.circuit.iff(*a_has, *b_has);
            same = self.circuit.and(same, both);
            if let (Some(a), Some(b)) = (a, b) {
                let equal = self.same(a, b)?;
                let equal = self.circuit.or(!*a_has, equal);
                same = self.circuit.and(same, equal);
            }
        }
        Ok(same)
    }

    pub(crate) fn equal_choices<T: PartialEq + Clone>(&mut self, a: &OneOf<T>, b: &OneOf<T>) -> Bit {
        let mut same = Bit::FALSE;
        for (value, when) in &a.0 {
            let both = self.circuit.and(*when, b.is(value));
            same = self.circuit.or(same, both);
        }
        same
    }

    /// Compares every alternative of one int with every one of another.
    pub(crate) fn compare(
        &mut self,
        a: &OneOf<Linear>,
        b: &OneOf<Linear>,
        holds: impl Fn(&mut Self, &Linear, &Linear) -> Bit,
    ) -> Bit {
        let mut result = Bit::FALSE;
        for (a, when) in &a.0 {
            for (b, other) in &b.0 {
                let both = self.circuit.and(*when, *other);
                if both != Bit::FALSE {
                    let here = holds(self, a, b);
                    let here = self.circuit.and(both, here);
                    result = self.circuit.or(result, here);
                }
            }
        }
        result
    }

    pub(crate) fn same_rest(&mut self, a: &OneOf<Rest>, b: &OneOf<Rest>) -> Bit {
        let equal = self.equal_choices(a, b);
        if equal == Bit::TRUE {
            return equal;
        }
        let (a, b) = (self.is_occupied(a), self.is_occupied(b));
        let both = self.circuit.and(a, b);
        let unknown = self.free_if(both);
        let neither = self.circuit.and(!a, !b);
        let other = self.circuit.or(neither, unknown);
        self.circuit.or(equal, other)
    }

    /// For each of some elements whether a value is it, and whether it is none of them.
    pub(crate) fn locate(&mut self, value: &Value, elements: &[Key]) -> (Vec<Bit>, Bit) {
        let at: Vec<Bit> = elements.iter().map(|element| self.is_key(value, element)).collect();
        let found = if at.contains(&Bit::TRUE) { Bit::TRUE } else { self.circuit.any(at.iter().copied()) };
        // An alternative with a node that is considered, and no number, is always found.
        let elsewhere = if found == Bit::TRUE || is_found(value) { Bit::FALSE } else { !found };
        (at, elsewhere)
    }

    /// Whether an element is in a set.
    pub(crate) fn contains(&mut self, set: &Set, value: &Value) -> Bit {
        let (at, elsewhere) = self.locate(value, &set.elements);
        let mut has = Bit::FALSE;
        for (at, there) in at.into_iter().zip(&set.has) {
            let here = self.circuit.and(at, *there);
            has = self.circuit.or(has, here);
        }
        let occupied = self.is_occupied(&set.rest);
        let possible = self.circuit.and(elsewhere, occupied);
        let unknown = self.is_in_rest(&set.rest, value, possible);
        self.circuit.or(has, unknown)
    }

    /// Whether a value is in a part of a set or list that is not considered. That is only `possible` under a condition.
    pub(crate) fn is_in_rest(&mut self, rest: &OneOf<Rest>, value: &Value, possible: Bit) -> Bit {
        let alternatives = value.alternatives();
        let is_known = possible != Bit::FALSE && alternatives.iter().all(|(value, _)| value.is_precise());
        let Some(Rest::Some(rest)) = rest.single().filter(|_| is_known) else {
            return self.free_if(possible);
        };
        let mut is_there = Bit::FALSE;
        for (value, when) in alternatives {
            let known = self.memberships.entry(*rest).or_default();
            let here = match known.iter().find(|(known, _)| *known == value) {
                Some((_, known)) => *known,
                None => {
                    let new = self.circuit.fresh();
                    known.push((value, new));
                    new
                }
            };
            let here = self.circuit.and(here, when);
            is_there = self.circuit.or(is_there, here);
        }
        self.circuit.and(is_there, possible)
    }
}

/// Whether a value consists only of things that are considered one by one.
fn is_found(value: &Value) -> bool {
    match value {
        Value::Bool(_) => true,
        Value::Node(choice) => choice.0.iter().all(|(node, _)| node.at.is_some()),
        Value::Data(constructors) => {
            constructors.0.iter().all(|((_, fields), _)| fields.iter().all(is_found))
        }
        Value::Int(_) | Value::Text(_) | Value::Set(_) | Value::Map(_) | Value::List(_) => false,
    }
}
