//! Evaluation of expressions.

use verdi_syntax::ast::{
    Arg, ArmBody, BinaryOp, Clauses, CollectionKind, Condition, ElseBranch, Expr, ExprKind, FoldKind,
    QuantifierKind, UnaryOp,
};

use super::constructors::{is_capital, is_name};
use super::evaluator::{Access, Callee, Evaluator};
use super::methods::method;
use super::value::{ConstructorType, Outcome, Value, fault, unsupported};
use super::world::{heads, queued};

/// The book's limit on the elements of a collection.
const ELEMENTS_MAX: usize = 4_194_304;

impl<'a> Evaluator<'a> {
    pub(super) fn value(&mut self, e: &'a Expr) -> Outcome {
        self.value_as(e, &[])
    }

    /// Evaluates an expression whose type has constructors of these types. They select among constructors with the same
    /// name.
    pub(super) fn value_as(&mut self, e: &'a Expr, types: &[ConstructorType]) -> Outcome {
        let place = [e.span.start as usize, e.span.end as usize];
        let value = self.at_place(place, |evaluator| evaluator.evaluate(e, types))?;
        // It may be an operand of an expression that waits for another one.
        self.run.iter_mut().for_each(|run| run.context.push(value.clone()));
        Ok(value)
    }

    fn evaluate(&mut self, e: &'a Expr, types: &[ConstructorType]) -> Outcome {
        Ok(match &e.kind {
            ExprKind::Int(int) => Value::Int(*int),
            ExprKind::Duration(us) => Value::Int(*us as i64),
            ExprKind::Bool(truth) => Value::Bool(*truth),
            ExprKind::Str(text) => Value::Str(text.clone()),
            ExprKind::Name(name) => self.name(&name.text, types)?,
            ExprKind::Tuple(parts) => Value::Tuple(self.all(parts, types)?),
            ExprKind::List(parts) => Value::List(self.all(parts, types)?),
            ExprKind::Set(parts) => Value::Set(self.all(parts, types)?.into_iter().collect()),
            ExprKind::Map(pairs) => {
                let pairs =
                    pairs.iter().map(|(k, v)| Ok((self.value_as(k, types)?, self.value_as(v, types)?)));
                Value::Map(pairs.collect::<Outcome<_>>()?)
            }
            ExprKind::Comprehension(kind, body, clauses) => {
                let found = self.collect(clauses, |evaluator| evaluator.value_as(body, types))?;
                match kind {
                    CollectionKind::List => Value::List(found),
                    CollectionKind::Set => Value::Set(found.into_iter().collect()),
                }
            }
            ExprKind::MapComprehension(key, body, clauses) => {
                let entry = |evaluator: &mut Self| {
                    Ok((evaluator.value_as(key, types)?, evaluator.value_as(body, types)?))
                };
                Value::Map(self.collect(clauses, entry)?.into_iter().collect())
            }
            ExprKind::Count(clauses) => Value::Int(self.collect(clauses, |_| Ok(()))?.len() as i64),
            ExprKind::Fold(kind, body, clauses) => {
                let found = self.collect(clauses, |evaluator| evaluator.value(body))?;
                fold(*kind, found)?
            }
            ExprKind::Quantifier(kind, clauses, body) => self.quantifier(*kind, clauses, body)?,
            ExprKind::Unary(UnaryOp::Not, a) => Value::Bool(!self.value(a)?.as_bool()?),
            ExprKind::Unary(UnaryOp::Neg, a) => match self.value(a)?.as_int()?.checked_neg() {
                Some(int) => Value::Int(int),
                None => return fault("an int overflowed"),
            },
            ExprKind::Binary(op, _, a, b) => self.binary(*op, a, b, e)?,
            ExprKind::Is(..) => Value::Bool(self.scoped(|evaluator| evaluator.test(e))?),
            ExprKind::Field(a, name) => self.field(a, &name.text)?,
            ExprKind::Index(a, at) => {
                let (a, at) = (self.value(a)?, self.value(at)?);
                element(&a, &at)?
            }
            ExprKind::Call(callee, args) => self.called(callee, args, types)?,
            ExprKind::If(condition, then, other) => {
                let then = self.scoped(|evaluator| match evaluator.condition(condition)? {
                    true => evaluator.block(then, types).map(Some),
                    false => Ok(None),
                })?;
                match (then, other.as_deref()) {
                    (Some(value), _) => value,
                    (None, Some(ElseBranch::Block(block))) => self.block(block, types)?,
                    (None, Some(ElseBranch::If(e))) => self.value_as(e, types)?,
                    (None, None) => Value::unit(),
                }
            }
            ExprKind::Match(a, arms) => {
                let subject = self.value(a)?;
                for arm in arms {
                    let found = self.scoped(|evaluator| {
                        match (evaluator.matches(&arm.pattern, &subject), &arm.body) {
                            (false, _) => Ok(None),
                            (true, ArmBody::Expr(e)) => evaluator.value_as(e, types).map(Some),
                            (true, ArmBody::Block(block)) => evaluator.block(block, types).map(Some),
                        }
                    })?;
                    if let Some(value) = found {
                        return Ok(value);
                    }
                }
                return unsupported("a `match` without an arm for the value");
            }
            ExprKind::Block(block) => self.block(block, types)?,
            ExprKind::Await { quorum, call, within } => {
                self.awaited(quorum.as_deref(), call, within.as_deref())?
            }
            ExprKind::Function(literal) => self.literal(e.span, literal, types),
            ExprKind::Error | ExprKind::Lambda(..) => return unsupported("what could not be parsed"),
        })
    }

    pub(super) fn all(&mut self, parts: &'a [Expr], types: &[ConstructorType]) -> Outcome<Vec<Value>> {
        parts.iter().map(|part| self.value_as(part, types)).collect()
    }

    // ---- conditions ----

    /// Whether a condition is true. The variables that `is` binds in it stay in scope.
    pub(super) fn test(&mut self, e: &'a Expr) -> Outcome<bool> {
        match &e.kind {
            ExprKind::Binary(BinaryOp::And, _, a, b) => Ok(self.test(a)? && self.test(b)?),
            ExprKind::Is(a, pattern) => {
                let value = self.value(a)?;
                Ok(self.matches(pattern, &value))
            }
            _ => self.value(e)?.as_bool(),
        }
    }

    pub(super) fn condition(&mut self, condition: &'a Condition) -> Outcome<bool> {
        match condition {
            Condition::Expr(e) => self.test(e),
            Condition::Let(pattern, e) => {
                let value = self.value(e)?;
                Ok(self.matches(pattern, &value))
            }
        }
    }

    // ---- binders ----

    /// Calls `run` for all values of the binders until it returns `false`.
    fn each(
        &mut self,
        clauses: &'a Clauses,
        from: usize,
        run: &mut dyn FnMut(&mut Self) -> Outcome<bool>,
    ) -> Outcome<bool> {
        let Some((pattern, domain)) = clauses.binders.get(from) else {
            return self.scoped(|evaluator| match &clauses.filter {
                Some(filter) => Ok(!evaluator.test(filter)? || run(evaluator)?),
                None => run(evaluator),
            });
        };
        for value in self.value(domain)?.elements()? {
            let continues = self.scoped(|evaluator| {
                evaluator.matches(pattern, &value);
                evaluator.each(clauses, from + 1, run)
            })?;
            if !continues {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn collect<T>(
        &mut self,
        clauses: &'a Clauses,
        make: impl Fn(&mut Self) -> Outcome<T>,
    ) -> Outcome<Vec<T>> {
        let mut found = Vec::new();
        self.each(clauses, 0, &mut |evaluator| {
            found.push(make(evaluator)?);
            Ok(true)
        })?;
        Ok(found)
    }

    fn quantifier(&mut self, kind: QuantifierKind, clauses: &'a Clauses, body: &'a Expr) -> Outcome {
        let for_all = kind == QuantifierKind::Forall;
        let undecided =
            self.each(clauses, 0, &mut |evaluator| Ok(evaluator.value(body)?.as_bool()? == for_all))?;
        Ok(Value::Bool(undecided == for_all))
    }

    // ---- operators ----

    fn binary(&mut self, op: BinaryOp, a: &'a Expr, b: &'a Expr, whole: &'a Expr) -> Outcome {
        let truth = match op {
            BinaryOp::And => self.scoped(|evaluator| evaluator.test(whole))?,
            BinaryOp::Or => self.value(a)?.as_bool()? || self.value(b)?.as_bool()?,
            BinaryOp::Implies => {
                self.scoped(|evaluator| Ok(!evaluator.test(a)? || evaluator.value(b)?.as_bool()?))?
            }
            BinaryOp::In | BinaryOp::NotIn if self.may_have_effects(whole) => {
                let one = self.value(a)?;
                contains(&self.value(b)?, &one)? == (op == BinaryOp::In)
            }
            BinaryOp::In | BinaryOp::NotIn => {
                let all = self.value(b)?;
                let one = self.value_as(a, &all.constructor_types())?;
                contains(&all, &one)? == (op == BinaryOp::In)
            }
            _ => {
                let (a, b) = self.operands(a, b)?;
                return operate(op, a, b);
            }
        };
        Ok(Value::Bool(truth))
    }

    /// Evaluates both operands. The value of one may determine the type of a constructor in the other.
    fn operands(&mut self, a: &'a Expr, b: &'a Expr) -> Outcome<(Value, Value)> {
        if is_constructor(a) && !is_constructor(b) && !self.may_have_effects(a) && !self.may_have_effects(b) {
            let b = self.value(b)?;
            return Ok((self.value_as(a, &b.constructor_types())?, b));
        }
        let a = self.value(a)?;
        let b = self.value_as(b, &a.constructor_types())?;
        Ok((a, b))
    }

    /// Whether the order of operands matters more than the type of a constructor among them.
    fn may_have_effects(&self, e: &Expr) -> bool {
        let text = self.system.program.text(e.span);
        let has_effect = |word: &str| {
            ["await", "return", "break", "continue", "inner"].contains(&word)
                || matches!(self.callee(word), Some(Callee::Proc(_)))
        };
        [":=", "+=", "-=", ";"].iter().any(|sign| text.contains(sign))
            || text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_').any(has_effect)
    }

    // ---- fields and calls ----

    fn field(&mut self, a: &'a Expr, name: &'a str) -> Outcome {
        if let ExprKind::Name(qualifier) = &a.kind
            && is_capital(&qualifier.text)
            && is_capital(name)
        {
            return self.construct(Some(&qualifier.text), name, &[], &[]);
        }
        if let ExprKind::Name(monitor) = &a.kind
            && let Some(at) = self.system.monitors.iter().position(|it| it.1.name.text == monitor.text)
            && let Some(state) = self.world.monitors.get(at)
            && self.locals.iter().all(|(known, _)| *known != monitor.text)
        {
            let value = state.as_ref().and_then(|fields| fields.get(name));
            return value.cloned().map_or_else(|| fault("the monitor has failed"), Ok);
        }
        let value = self.value(a)?;
        if let Value::Node(node) = value {
            if name == "index" {
                return Ok(Value::Int(self.system.nodes[node].index as i64));
            }
            let layer = self.layer();
            if name == "inner" && layer + 1 < self.system.layers.len() {
                return Ok(self.state(node, layer + 1));
            }
            let state = self.state(node, layer);
            let clock = (name == "now").then(|| Value::Int(self.world.nodes[node].clock));
            return state
                .field(name)
                .cloned()
                .or(clock)
                .map_or_else(|| unsupported(format!("the field {name}")), Ok);
        }
        value.field(name).cloned().map_or_else(|| unsupported(format!("the field {name}")), Ok)
    }

    fn called(&mut self, callee: &'a Expr, args: &'a [Arg], types: &[ConstructorType]) -> Outcome {
        match &callee.kind {
            ExprKind::Name(name) if is_capital(&name.text) => self.construct(None, &name.text, args, types),
            ExprKind::Name(name) => self.named_call(&name.text, args),
            ExprKind::Field(receiver, name) => {
                if let ExprKind::Name(qualifier) = &receiver.kind {
                    if is_capital(&qualifier.text) && is_capital(&name.text) {
                        return self.construct(Some(&qualifier.text), &name.text, args, types);
                    }
                    let is_local = self.locals.iter().any(|(known, _)| *known == qualifier.text);
                    if qualifier.text == "inner" && !is_local && self.frame.access == Access::Node {
                        return self.inner(&name.text, args);
                    }
                    if qualifier.text == "packets" && name.text == "heads" {
                        return Ok(Value::List(heads(&self.world.packets)));
                    }
                    if qualifier.text == "packets" && name.text == "queued" {
                        let Value::List(packets) = self.value(receiver)? else { unreachable!("a list") };
                        return Ok(Value::List(queued(&packets)));
                    }
                }
                let receiver = self.value(receiver)?;
                let types = receiver.constructor_types();
                let args =
                    args.iter().map(|arg| self.value_as(&arg.value, &types)).collect::<Outcome<_>>()?;
                method(receiver, &name.text, args)
            }
            _ => unsupported("a call of an expression"),
        }
    }

    fn named_call(&mut self, name: &str, args: &'a [Arg]) -> Outcome {
        if let Some(closure) = self.function_parameter(name) {
            return self.call_closure(closure, args);
        }
        if name == "_may_crash" {
            let mut bodies =
                self.system.network.rules().map(|(_, rule)| self.system.program.text(rule.body.span));
            return Ok(Value::Bool(bodies.any(|body| verdi_syntax::names(body).any(|word| word == "crash"))));
        }
        if let Some(callee) = self.callee(name) {
            let values = self.arguments(&callee, args)?;
            return self.call(&callee, values);
        }
        if let ("is_concurrent", [call], Some(node)) = (name, args, self.frame.node) {
            return Ok(Value::Bool(
                self.system.is_concurrent(node, self.system.program.text(call.value.span)),
            ));
        }
        match (name, args, self.frame.node) {
            ("is_down", [_], Some(node)) => return self.is_down(node),
            ("has_queues", [], _) => return Ok(Value::Bool(self.system.network.packets() == "fifo")),
            ("has_timeout", [call], Some(node)) => {
                return Ok(Value::Bool(
                    self.system.has_timeout(node, self.system.program.text(call.value.span)),
                ));
            }
            _ => {}
        }
        if let ("is_given" | "is_called", [param], Some(node)) = (name, args, self.frame.node) {
            let given = &self.system.nodes[node].given;
            return Ok(Value::Bool(given.iter().any(|known| is_name(&param.value, known))));
        }

        let mut values: Vec<Value> = args.iter().map(|arg| self.value(&arg.value)).collect::<Outcome<_>>()?;
        match (name, values.as_slice()) {
            ("max", [a, b]) => Ok(a.max(b).clone()),
            ("min", [a, b]) => Ok(a.min(b).clone()),
            ("inputs", [node]) => Ok(Value::List(self.allowed_inputs(node.as_node()?))),
            ("timers", [node]) => Ok(Value::List(self.world.nodes[node.as_node()?].due_timers())),
            ("waiting", [node]) => Ok(Value::Int(self.world.nodes[node.as_node()?].waits.len() as i64)),
            ("packet", [src, dst, _]) => {
                let (src, dst) = (src.as_node()?, dst.as_node()?);
                Ok(Value::packet(src, dst, values.remove(2)))
            }
            _ => unsupported(format!("the function {name}")),
        }
    }
}

/// Whether an expression is a constructor, whose type may depend on the context.
fn is_constructor(e: &Expr) -> bool {
    match &e.kind {
        ExprKind::Name(name) => is_capital(&name.text),
        ExprKind::Call(callee, _) => is_constructor(callee),
        _ => false,
    }
}

fn fold(kind: FoldKind, values: Vec<Value>) -> Outcome {
    let found = match kind {
        FoldKind::Sum => {
            let add = |sum, value| operate(BinaryOp::Add, sum, value);
            return values.into_iter().try_fold(Value::Int(0), add);
        }
        FoldKind::Max => values.into_iter().max(),
        FoldKind::Min => values.into_iter().min(),
    };
    found.map_or_else(|| fault("the maximum or minimum of an empty collection"), Ok)
}

pub(super) fn element(collection: &Value, at: &Value) -> Outcome {
    match (collection, at) {
        (Value::List(list), Value::Int(at)) => {
            let found = usize::try_from(*at).ok().and_then(|at| list.get(at));
            found.cloned().map_or_else(|| fault("an index out of range"), Ok)
        }
        (Value::Map(map), key) => map.get(key).cloned().map_or_else(|| fault("a missing key"), Ok),
        _ => unsupported(format!("an element of {collection:?}")),
    }
}

pub(super) fn contains(collection: &Value, element: &Value) -> Outcome<bool> {
    match collection {
        Value::List(list) => Ok(list.contains(element)),
        Value::Set(set) => Ok(set.contains(element)),
        Value::Map(map) => Ok(map.contains_key(element)),
        _ => unsupported(format!("an element of {collection:?}")),
    }
}

pub(super) fn operate(op: BinaryOp, a: Value, b: Value) -> Outcome {
    let int =
        |result: Option<i64>| result.map_or_else(|| fault("an int overflowed"), |int| Ok(Value::Int(int)));
    match (op, a, b) {
        (BinaryOp::Eq, a, b) => Ok(Value::Bool(a == b)),
        (BinaryOp::Ne, a, b) => Ok(Value::Bool(a != b)),
        (BinaryOp::Lt, a, b) => Ok(Value::Bool(a < b)),
        (BinaryOp::Le, a, b) => Ok(Value::Bool(a <= b)),
        (BinaryOp::Gt, a, b) => Ok(Value::Bool(a > b)),
        (BinaryOp::Ge, a, b) => Ok(Value::Bool(a >= b)),
        (BinaryOp::Div | BinaryOp::Rem, _, Value::Int(0)) => fault("a division by zero"),
        (BinaryOp::Add, Value::Int(a), Value::Int(b)) => int(a.checked_add(b)),
        (BinaryOp::Sub, Value::Int(a), Value::Int(b)) => int(a.checked_sub(b)),
        (BinaryOp::Mul, Value::Int(a), Value::Int(b)) => int(a.checked_mul(b)),
        (BinaryOp::Div, Value::Int(a), Value::Int(b)) => int(a.checked_div(b)),
        (BinaryOp::Rem, Value::Int(a), Value::Int(b)) => Ok(Value::Int(a.wrapping_rem(b))),
        (BinaryOp::Range, Value::Int(a), Value::Int(b)) => range(a..b),
        (BinaryOp::RangeInclusive, Value::Int(a), Value::Int(b)) => range(a..=b),
        (BinaryOp::Concat, Value::List(a), Value::List(b)) => Ok(Value::List([a, b].concat())),
        (BinaryOp::Concat, Value::Str(a), Value::Str(b)) => Ok(Value::Str(format!("{a}{b}").into())),
        (BinaryOp::Union, Value::Set(a), Value::Set(b)) => Ok(Value::Set(&a | &b)),
        (BinaryOp::Intersect, Value::Set(a), Value::Set(b)) => Ok(Value::Set(&a & &b)),
        (BinaryOp::Sub, Value::Set(a), Value::Set(b)) => Ok(Value::Set(&a - &b)),
        (op, a, b) => unsupported(format!("{a:?} {} {b:?}", op.symbol())),
    }
}

fn range(ints: impl Iterator<Item = i64> + Clone) -> Outcome {
    if ints.clone().nth(ELEMENTS_MAX).is_some() {
        return fault("a range with too many elements");
    }
    Ok(Value::List(ints.map(Value::Int).collect()))
}
