//! Execution of statements.

use smol_str::SmolStr;
use verdi_syntax::ast::{
    Arg, ArmBody, BinaryOp, Block, Condition, ElseBranch, Expr, ExprKind, NodeItem, Pattern, Stmt, StmtKind,
    Type,
};

use super::constructors::is_name;
use super::evaluator::{Access, Evaluator, Namespace};
use super::methods::change;
use super::time::Deadline;
use super::value::{ConstructorType, Outcome, Stop, Value, fault, unsupported};
use super::waits::End;
use super::world::add_packet;

/// A place that is assigned to or changed: a variable, and the path to a part of its value.
struct Place {
    root: Root,
    steps: Vec<Step>,
}

enum Root {
    Local(usize),
    /// A field of the current node or monitor.
    Own(SmolStr),
    /// A variable of the network.
    Var(SmolStr),
}

enum Step {
    Field(SmolStr),
    Index(Value),
}

impl<'a> Evaluator<'a> {
    /// Runs a block and discards its value.
    pub(super) fn run(&mut self, block: &'a Block) -> Outcome<()> {
        self.scoped(|evaluator| {
            block.stmts.iter().try_for_each(|stmt| evaluator.statement(stmt))?;
            block.result.as_deref().map_or(Ok(()), |result| evaluator.run_expression(result))
        })
    }

    /// Runs a block and returns its value.
    pub(super) fn block(&mut self, block: &'a Block, types: &[ConstructorType]) -> Outcome {
        self.scoped(|evaluator| {
            block.stmts.iter().try_for_each(|stmt| evaluator.statement(stmt))?;
            block
                .result
                .as_deref()
                .map_or_else(|| Ok(Value::unit()), |result| evaluator.value_as(result, types))
        })
    }

    fn statement(&mut self, stmt: &'a Stmt) -> Outcome<()> {
        self.at_place([stmt.span.start as usize, stmt.span.end as usize], |evaluator| evaluator.execute(stmt))
    }

    fn execute(&mut self, stmt: &'a Stmt) -> Outcome<()> {
        let layer = self.layer();
        match &stmt.kind {
            StmtKind::AwaitUntil(e) => self.await_until(e)?,
            StmtKind::Sleep(e) => {
                let deadline = self.deadline_after(e, None)?;
                self.wait(Some((End::Sleep, deadline)), None)?;
            }
            StmtKind::Choose(pattern, domain, filter) => self.choice(pattern, domain, filter.as_ref())?,
            StmtKind::Let(pattern, ty, e) => {
                let value = self.typed(ty.as_ref(), e)?;
                self.matches(pattern, &value);
            }
            StmtKind::LetElse(pattern, ty, e, otherwise) => {
                let value = self.typed(ty.as_ref(), e)?;
                if !self.matches(pattern, &value) {
                    self.run(otherwise)?;
                    return unsupported("an `else` of `let` that does not leave");
                }
            }
            StmtKind::Var(name, ty, e) => {
                let value = self.typed(ty.as_ref(), e)?;
                self.locals.push((name.text.clone(), value));
            }
            StmtKind::Assign(place, e) => self.assign(place, e)?,
            StmtKind::Expr(e) => self.run_expression(e)?,
            StmtKind::Send(body, to) => {
                let body = self.value_as(body, &[ConstructorType::Message(layer)])?;
                let to = self.value(to)?.as_node()?;
                self.effects.sends.push((body, to));
            }
            StmtKind::Broadcast(body, to) => {
                let body = self.value_as(body, &[ConstructorType::Message(layer)])?;
                for to in self.value(to)?.elements()? {
                    if Some(to.as_node()?) != self.frame.node {
                        self.effects.sends.push((body.clone(), to.as_node()?));
                    }
                }
            }
            StmtKind::Output(body, to) => {
                let body = self.value_as(body, &[ConstructorType::Output(layer)])?;
                let to = to.as_ref().map(|to| self.value(to)?.as_caller()).transpose()?;
                self.output(body, to)?;
            }
            StmtKind::Start(timer) => {
                if let Some(node) = self.frame.node {
                    self.arm(node, [(layer, timer.text.clone())])?;
                }
            }
            StmtKind::StartAfter(timer, e) => {
                let deadline = self.deadline_after(e, None)?;
                if let Some(node) = self.frame.node {
                    self.world.nodes[node].timers.insert((layer, timer.text.clone()), deadline);
                }
            }
            StmtKind::Stop(timer) => {
                if let Some(node) = self.frame.node {
                    self.world.nodes[node].timers.remove(&(layer, timer.text.clone()));
                }
            }
            StmtKind::For(pattern, domain, body) => {
                for (round, value) in self.value(domain)?.elements()?.into_iter().enumerate() {
                    let ended = self.scoped(|evaluator| {
                        evaluator.matches(pattern, &value);
                        evaluator.at_place([body.span.start as usize, round], |evaluator| evaluator.run(body))
                    });
                    if !goes_on(ended)? {
                        break;
                    }
                }
            }
            StmtKind::Loop(condition, body) => while goes_on(self.round(condition.as_ref(), body))? {},
            StmtKind::Spawn(call) => self.spawn(call)?,
            StmtKind::Assert(e, why) => {
                if !self.value(e)?.as_bool()? {
                    return fault(why.as_deref().unwrap_or("an assertion failed"));
                }
            }
            StmtKind::Proof(_) => {}
            StmtKind::Return(e) => {
                let value = e.as_ref().map_or_else(|| Ok(Value::unit()), |e| self.value(e))?;
                return Err(Stop::Return(value));
            }
            StmtKind::FireInput(..)
            | StmtKind::FireDeliver(_)
            | StmtKind::FireTimeout(..)
            | StmtKind::FireCrash(_)
            | StmtKind::FireReboot(_) => self.event(&stmt.kind)?,
            StmtKind::Compound(place, sign, e) => {
                let op = if self.system.program.text(*sign) == "+=" { BinaryOp::Add } else { BinaryOp::Sub };
                let place = self.place(place)?;
                let before = self.resolve(&place.root, &place.steps)?.clone();
                // The other operand may wait.
                self.run.iter_mut().for_each(|run| run.context.push(before.clone()));
                let value = super::expressions::operate(op, before, self.value(e)?)?;
                *self.resolve(&place.root, &place.steps)? = value;
            }
            StmtKind::Error => return unsupported("what could not be parsed"),
        }
        Ok(())
    }

    fn await_until(&mut self, condition: &'a Expr) -> Outcome<()> {
        self.wait(Some((End::Resume, Deadline::default())), None)?;

        let before = self.locals.len();
        let is_ready = self.test(condition);
        if is_ready.is_err() {
            // Time does not wait for a thread whose condition faults.
            self.is_urgent = false;
            self.resumed = None;
        }
        if !is_ready? {
            return Err(Stop::Disabled);
        }

        // A name that was in scope before keeps its meaning.
        let mut bound = self.locals.split_off(before);
        bound.retain(|(name, _)| !self.is_in_scope(name));
        self.locals.extend(bound);
        Ok(())
    }

    /// One round of a `loop` or `while`.
    fn round(&mut self, condition: Option<&'a Condition>, body: &'a Block) -> Outcome<()> {
        self.scoped(|evaluator| match condition.map_or(Ok(true), |it| evaluator.condition(it))? {
            true => evaluator.run(body),
            false => Err(Stop::Break),
        })
    }

    fn choice(&mut self, pattern: &Pattern, domain: &'a Expr, filter: Option<&'a Expr>) -> Outcome<()> {
        let mut among = Vec::new();
        for value in self.value(domain)?.elements()? {
            let fits = self.scoped(|evaluator| {
                Ok(evaluator.matches(pattern, &value)
                    && filter.map_or(Ok(true), |filter| evaluator.test(filter))?)
            })?;
            among.extend(fits.then_some(value));
        }
        let chosen = self.choose(&among)?;
        self.matches(pattern, &chosen);
        Ok(())
    }

    fn typed(&mut self, ty: Option<&Type>, e: &'a Expr) -> Outcome {
        let types = self.types_in_frame(self.frame, ty);
        self.value_as(e, &types)
    }

    /// Runs an expression that is a statement.
    fn run_expression(&mut self, e: &'a Expr) -> Outcome<()> {
        match &e.kind {
            ExprKind::If(condition, then, other) => {
                let taken = self.scoped(|evaluator| match evaluator.condition(condition)? {
                    true => evaluator.run(then).map(|()| true),
                    false => Ok(false),
                })?;
                match other.as_deref() {
                    Some(ElseBranch::Block(block)) if !taken => self.run(block),
                    Some(ElseBranch::If(e)) if !taken => self.run_expression(e),
                    _ => Ok(()),
                }
            }
            ExprKind::Match(a, arms) => {
                let subject = self.value(a)?;
                for arm in arms {
                    let taken = self.scoped(|evaluator| {
                        match (evaluator.matches(&arm.pattern, &subject), &arm.body) {
                            (false, _) => Ok(false),
                            (true, ArmBody::Expr(e)) => evaluator.run_expression(e).map(|()| true),
                            (true, ArmBody::Block(block)) => evaluator.run(block).map(|()| true),
                        }
                    })?;
                    if taken {
                        return Ok(());
                    }
                }
                unsupported("a `match` without an arm for the value")
            }
            ExprKind::Block(block) => self.run(block),
            ExprKind::Call(callee, args) => match &callee.kind {
                ExprKind::Field(place, method) if !is_name(place, "inner") => {
                    self.change(place, &method.text, args)
                }
                _ => self.value(e).map(drop),
            },
            _ => self.value(e).map(drop),
        }
    }

    // ---- places ----

    fn change(&mut self, place: &'a Expr, method: &str, args: &'a [Arg]) -> Outcome<()> {
        let in_flight = is_name(place, "packets") && self.frame.access == Access::Rule;
        if in_flight {
            let args: Vec<Value> = args.iter().map(|arg| self.value(&arg.value)).collect::<Outcome<_>>()?;
            return self.change_packets(method, args);
        }
        let place = self.place(place)?;
        let types = self.types_at(&place)?;
        let args = args.iter().map(|arg| self.value_as(&arg.value, &types)).collect::<Outcome<_>>()?;
        change(self.resolve(&place.root, &place.steps)?, method, args)
    }

    fn change_packets(&mut self, method: &str, args: Vec<Value>) -> Outcome<()> {
        let kind = self.system.network.packets();
        let packets = &mut self.world.packets;
        match (method, args.into_iter().next()) {
            ("add", Some(packet)) => add_packet(kind, packets, packet),
            ("remove", Some(packet)) => {
                if let Some(at) = packets.iter().position(|other| *other == packet) {
                    packets.remove(at);
                }
            }
            _ => return unsupported(format!("packets.{method}")),
        }
        Ok(())
    }

    fn assign(&mut self, place: &'a Expr, e: &'a Expr) -> Outcome<()> {
        let place = self.place(place)?;
        let types = self.types_at(&place)?;
        let value = self.value_as(e, &types)?;
        // A key may be new.
        if let Some((Step::Index(key), before)) = place.steps.split_last()
            && let Value::Map(map) = self.resolve(&place.root, before)?
        {
            map.insert(key.clone(), value);
            return Ok(());
        }
        *self.resolve(&place.root, &place.steps)? = value;
        Ok(())
    }

    fn place(&mut self, e: &'a Expr) -> Outcome<Place> {
        match &e.kind {
            ExprKind::Name(name) => {
                let name = &name.text;
                let local = self.locals.iter().rposition(|(known, _)| known == name);
                let root = match local {
                    Some(at) => Root::Local(at),
                    None if self.own_fields().is_some_and(|own| own.contains_key(name)) => {
                        Root::Own(name.clone())
                    }
                    None => Root::Var(name.clone()),
                };
                Ok(Place { root, steps: Vec::new() })
            }
            ExprKind::Field(a, name) => {
                let mut place = self.place(a)?;
                place.steps.push(Step::Field(name.text.clone()));
                Ok(place)
            }
            ExprKind::Index(a, at) => {
                let mut place = self.place(a)?;
                place.steps.push(Step::Index(self.value(at)?));
                Ok(place)
            }
            _ => unsupported("a place of another form"),
        }
    }

    /// The types with constructors in the declared type of a place. Without a declaration, those in its value.
    fn types_at(&mut self, place: &Place) -> Outcome<Vec<ConstructorType>> {
        if let (Root::Own(name), Namespace::Layer(layer), Some(node)) =
            (&place.root, self.frame.namespace, self.frame.node)
        {
            let items = self.system.declaration(layer, node).map_or(&[][..], |decl| &decl.items);
            let ty = items.iter().find_map(|item| match item {
                NodeItem::State(field) if field.name.text == *name => field.ty.as_ref(),
                _ => None,
            });
            return Ok(self.types_in_frame(self.frame, ty));
        }
        Ok(self.resolve(&place.root, &[])?.constructor_types())
    }

    fn resolve(&mut self, root: &Root, steps: &[Step]) -> Outcome<&mut Value> {
        let found = match root {
            Root::Local(at) => self.locals.get_mut(*at).map(|(_, value)| value),
            Root::Own(name) => self.own_fields().and_then(|own| own.get_mut(name)),
            Root::Var(name) => self.world.vars.get_mut(name),
        };
        let Some(mut value) = found else { return unsupported("an unknown place") };
        for step in steps {
            let part = match (value, step) {
                (Value::Data(data), Step::Field(name)) => {
                    data.fields.iter_mut().find(|(label, _)| label == name).map(|(_, value)| value)
                }
                (Value::List(list), Step::Index(Value::Int(at))) => {
                    usize::try_from(*at).ok().and_then(|at| list.get_mut(at))
                }
                (Value::Map(map), Step::Index(key)) => map.get_mut(key),
                _ => return unsupported("a part of a place"),
            };
            value = part.map_or_else(|| fault("an index out of range, or a missing key"), Ok)?;
        }
        Ok(value)
    }
}

/// Whether a loop goes on after a round that has ended in this way.
fn goes_on(round: Outcome<()>) -> Outcome<bool> {
    match round {
        Ok(()) | Err(Stop::Continue) => Ok(true),
        Err(Stop::Break) => Ok(false),
        Err(other) => Err(other),
    }
}
