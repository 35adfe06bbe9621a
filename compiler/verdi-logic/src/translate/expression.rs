//! Expressions.

use super::Translator;
use super::loops::Writes;
use super::subject::Use;
use super::types::{first_caller, string};
use crate::logic::total::total;
use crate::logic::{Family, Term, all, any, exists, forall, give_up, solved, take_work};
use crate::value::{List, Part, Table, Type, Value, contains, size};
use verdi_hir::hir::{
    Arm, Clauses, Condition, Expr, ExprKind, FnRole, FoldKind, KindId, MachineOp, Pattern, Ty,
};

/// What is computed for each combination of the binders of a quantifier or comprehension.
type Body<'b, 'p> = &'b dyn Fn(&mut Translator<'p>) -> Value;

impl<'p> Translator<'p> {
    pub(super) fn expr(&mut self, expr: &Expr) -> Value {
        self.problem.work.add(take_work());
        if !self.problem.work.step() {
            give_up("so much work");
        }
        if self.path == Term::FALSE {
            return self.ty(&expr.ty).filler();
        }
        self.enter(expr.span);
        let value = self.evaluate(expr);
        self.place.set(expr.span);
        // A value that is not used, or a block that ends with `return`.
        let has_none = expr.ty == Ty::Tuple(Vec::new()) || matches!(expr.kind, ExprKind::Block(_, None));
        if has_none || self.path == Term::FALSE { self.ty(&expr.ty).filler() } else { value }
    }

    pub(super) fn exprs(&mut self, exprs: &[Expr]) -> Vec<Value> {
        exprs.iter().map(|expr| self.expr(expr)).collect()
    }

    pub(super) fn test(&mut self, expr: &Expr) -> Term {
        self.expr(expr).term()
    }

    /// The value of an expression that is evaluated if a condition holds. `None` if its end is never reached.
    pub(super) fn branch(&mut self, condition: Term, expr: &Expr) -> Option<Value> {
        self.when(condition, |this| {
            let value = this.expr(expr);
            (this.path != Term::FALSE).then_some(value)
        })
    }

    fn evaluate(&mut self, expr: &Expr) -> Value {
        let Self { problem, .. } = *self;
        match &expr.kind {
            ExprKind::Int(number) => Term::int(*number).into(),
            ExprKind::Duration(us) => self.duration(*us).into(),
            ExprKind::Bool(truth) => Term::bool(*truth).into(),
            ExprKind::Str(text) => string(text),
            ExprKind::FirstCaller => first_caller(),
            ExprKind::Local(local) => Self::known(self.frame.locals[local.as_u32() as usize].clone()),
            ExprKind::Param(at) => Self::known(self.params.get(*at as usize).cloned()),
            ExprKind::SelfNode => Self::known(self.node.as_ref().map(|it| it.node.clone())),
            ExprKind::Field(field) if let Some(monitor) = self.monitor => {
                self.monitor_value(monitor, Some(*field))
            }
            ExprKind::Monitor(monitor, field) => self.read_monitor(*monitor, *field),
            ExprKind::Field(field) => {
                self.use_node(Use::Read(field.as_u32() as usize));
                let state = self.node.as_ref().and_then(|it| it.state.get(field.as_u32() as usize));
                self.on_path(Self::known(state.cloned()))
            }
            ExprKind::NetVar(name) => {
                self.on_path(Self::known(self.net_var(name).and_then(|at| self.world.vars.get(at).cloned())))
            }
            ExprKind::NodeField(node, kind, field) => match self.expr(node).case(kind.as_u32()) {
                Some(node) => Self::known(self.world.read(node, field.as_u32() as usize)),
                None => self.ty(&expr.ty).filler(),
            },
            ExprKind::NodeIs(node, kind) => {
                self.expr(node).case(kind.as_u32()).map_or(Term::FALSE, |it| it.when).into()
            }
            ExprKind::SingleNode(kind) => Value::data(kind.as_u32(), Vec::new()),
            ExprKind::Nodes(Some(kind)) => self.nodes(*kind).into(),
            ExprKind::Nodes(None) => {
                let all = problem
                    .system
                    .members
                    .kinds
                    .keys()
                    .map(|kind| self.nodes(kind))
                    .reduce(|a, b| a.concat(&b));
                Self::known(all.map(Value::from))
            }
            ExprKind::Packets | ExprKind::DistinctPackets | ExprKind::Heads => {
                self.packet_list(&expr.kind).into()
            }
            ExprKind::Queued(packets) => self.queued(expr, packets),
            // For rules, `Allowed` says what follows from the missing timers of the subject.
            ExprKind::Timers(_) if self.has_subject() && !self.is_in_rule => {
                give_up("the timers of any system\nKeep what the transformer needs to know in a field.")
            }
            ExprKind::Timers(node) => {
                let node = self.expr(node);
                self.armed_timers(&node).into()
            }
            ExprKind::Inputs(node) => {
                let node = self.expr(node);
                self.inputs(&node)
            }
            ExprKind::Choose(among) => {
                let among = self.elements(among, false);
                let is_possible = any(among.iter().map(|it| exists(&it.variables, it.guard)));
                let ty = among.iter().fold(self.ty(&expr.ty), |all, it| all.join(&it.element.ty()));
                let (chosen, family) = ty.unknown("chosen", &self.scope);
                family.add_fact(is_possible.implies(contains(&among, &chosen)));
                // Like a step that faults, one without a choice leads to no world.
                self.fault_if(!is_possible);
                // Ghost code ignores faults, but it may rely on this: the thread that resumes was due.
                // If none is due, the step is not enabled, so no run reaches the assertions that follow.
                if self.proof().is_some() && problem.program.is_ticket(&expr.ty) {
                    self.known.facts.push(self.path.implies(is_possible));
                }
                chosen
            }
            ExprKind::Now(node) => self.now(expr.span, node.as_deref()),
            ExprKind::Apply(..) => give_up("a function argument that is not translated"),
            ExprKind::Wait(..) => give_up("a wait that is not rewritten"),
            ExprKind::Waiting(_) if self.has_subject() => {
                give_up("the waits of any system\nKeep what the transformer needs to know in a field.")
            }
            ExprKind::Waiting(node) => self.expr(node).by_case(|node| {
                let waits = problem.system.members.kinds[KindId::from_u32(node.tag)].waits();
                let waits = waits.map(|it| Self::known(self.world.read(node, it.as_u32() as usize)));
                waits.map_or(Term::ZERO, |it| size(&it.table().keys())).into()
            }),
            ExprKind::Trace if self.has_subject() => {
                give_up("the history of any system\nKeep what the transformer needs to know in a field.")
            }
            // The nodes of a kind start at once here, so each would miss the outputs of the others.
            ExprKind::Trace if self.is_start && self.node.is_some() => give_up("`trace` in `on start`"),
            ExprKind::Trace => self.on_path(self.world.trace.clone()),
            ExprKind::Tuple(fields) => Value::tuple(self.exprs(fields)),
            ExprKind::Make(ctor, _) if self.unmade.contains(*ctor) => {
                give_up("a call that seemed never to be made")
            }
            ExprKind::Make(ctor, fields) => Value::data(ctor.tag(), self.exprs(fields)),
            ExprKind::List(elements) => List::of(&self.element_type(&expr.ty), &self.exprs(elements)).into(),
            ExprKind::Set(elements) => {
                let parts: Vec<Part> =
                    self.exprs(elements).into_iter().map(|it| Part::single(Term::TRUE, it)).collect();
                Table::set_of(&self.element_type(&expr.ty), &parts).into()
            }
            ExprKind::Map(entries) => entries.iter().fold(self.ty(&expr.ty).filler(), |map, (key, value)| {
                map.table().with(&self.expr(key), Some(&self.expr(value))).into()
            }),
            ExprKind::Get(value, ctor, at) => match self.expr(value).case(ctor.tag()) {
                Some(case) => case.fields[*at as usize].clone(),
                None => self.ty(&expr.ty).filler(),
            },
            ExprKind::Copy(ctor, base, changes) => {
                let Some(mut case) =
                    self.expr(base).case(ctor.tag()).cloned().filter(|it| it.when == Term::TRUE)
                else {
                    give_up("a copy of a value that may have another constructor");
                };
                changes.iter().for_each(|(at, value)| case.fields[*at as usize] = self.expr(value));
                Value::data(case.tag, case.fields)
            }
            ExprKind::Op(op, args) => {
                let args = self.exprs(args);
                self.place.set(expr.span);
                self.operation(*op, &args)
            }
            ExprKind::And(a, b) => {
                let a = self.test(a);
                (a & self.when(a, |this| this.test(b))).into()
            }
            ExprKind::Or(a, b) => {
                let a = self.test(a);
                (a | self.when(!a, |this| this.test(b))).into()
            }
            ExprKind::Implies(a, b) => {
                let a = self.test(a);
                a.implies(self.when(a, |this| this.test(b))).into()
            }
            ExprKind::Is(value, pattern) => {
                let value = self.expr(value);
                self.bind(pattern, &value).into()
            }
            ExprKind::If(condition, yes, no) => self.conditional(expr, condition, yes, no.as_deref()),
            ExprKind::Match(value, arms) if self.ends_any_wait(expr, value, arms) => {
                self.in_each_arm(value, arms)
            }
            ExprKind::Match(value, arms) => self.arms(expr, value, arms),
            ExprKind::Scope(label, body) => {
                self.in_scope(*label, body);
                Value::unit()
            }
            ExprKind::Block(statements, last) => {
                for (position, statement) in statements.iter().enumerate() {
                    self.ghost_code(expr.span, position);
                    self.statement(statement);
                }
                self.ghost_code(expr.span, statements.len());
                last.as_ref().map_or_else(Value::unit, |last| self.expr(last))
            }
            ExprKind::Call(id, types, args) => {
                let function = &problem.program.fns[*id];
                let types =
                    function.type_params.iter().copied().zip(types.iter().map(|ty| self.ty(ty))).collect();
                let args = self.exprs(args);
                let sees_calls = self.sees_calls || function.role == FnRole::ThreadPackets;
                let outer = std::mem::replace(&mut self.sees_calls, sees_calls);
                let result = self.call(&function.code, args, types);
                self.sees_calls = outer;
                result
            }
            ExprKind::CallProc(id, args) => {
                let args = self.exprs(args);
                let called = self.node.as_ref().map(|it| &problem.system.members.kinds[it.kind].procs[*id]);
                Self::known(called.map(|called| self.call_proc(called, args, expr.span)))
            }
            ExprKind::Quantifier(..)
            | ExprKind::Count(_)
            | ExprKind::Fold(..)
            | ExprKind::Comprehension(..)
            | ExprKind::MapComprehension(..)
                if let Some(writes) = Some(Writes::of(self, expr)).filter(|it| !it.are_none()) =>
            {
                self.skip(&writes);
                self.unknown(&self.ty(&expr.ty), "skipped")
            }
            ExprKind::Quantifier(is_forall, clauses, body) => {
                let parts = self.draw(clauses, false, &|this| this.expr(body));
                let claim = |it: &Part| it.element.term().equals(Term::bool(*is_forall));
                let holds = all(parts.iter().map(|it| forall(&it.variables, it.guard.implies(claim(it)))));
                holds.equals(Term::bool(*is_forall)).into()
            }
            ExprKind::Count(clauses) => size(&self.draw(clauses, true, &|_| Value::unit())).into(),
            ExprKind::Fold(FoldKind::Sum, summand, clauses) => {
                let parts = self.draw(clauses, true, &|this| this.expr(summand));
                let totals = parts
                    .iter()
                    .map(|it| (1, total(&it.variables, it.guard.select(it.element.term(), Term::ZERO))));
                Term::sum(totals, 0).into()
            }
            ExprKind::Fold(kind, element, clauses) => {
                let parts = self.draw(clauses, false, &|this| this.expr(element));
                self.extreme(&self.ty(&expr.ty), &parts, *kind == FoldKind::Max)
            }
            ExprKind::Comprehension(element, clauses) => self.comprehension(expr, element, clauses),
            ExprKind::MapComprehension(key, value, clauses) => {
                let parts =
                    self.draw(clauses, false, &|this| Value::tuple([this.expr(key), this.expr(value)]));
                self.map_of(&self.ty(&expr.ty), &parts)
            }
            ExprKind::Machine(MachineOp::Now, _) if self.has_machine() => self.now(expr.span, None),
            ExprKind::Machine(op, args) if self.has_machine() => {
                let args = self.exprs(args);
                self.machine_operation(*op, &args, &expr.ty)
            }
            ExprKind::InnerHandler(class, args) if self.has_subject() => self.call_subject(*class, args),
            ExprKind::EffectsField(..)
            | ExprKind::InnerState(_)
            | ExprKind::InnerHandler(..)
            | ExprKind::Machine(..)
            | ExprKind::Error => give_up(
                "this use of a transformer's subject\n\
                 Only call its handlers, and loop over `effects.sends` and `effects.outputs` in a handler or proc.",
            ),
        }
    }

    fn known(value: Option<Value>) -> Value {
        value.unwrap_or_else(|| give_up("a name that has no value here"))
    }

    fn element_type(&self, ty: &Ty) -> Type {
        ty.parts().next().map_or_else(Type::unit, |ty| self.ty(ty))
    }

    fn conditional(&mut self, expr: &Expr, condition: &Condition, yes: &Expr, no: Option<&Expr>) -> Value {
        let holds = match condition {
            Condition::Expr(test) => self.test(test),
            Condition::Let(pattern, value) => {
                let value = self.expr(value);
                self.bind(pattern, &value)
            }
        };
        let holds = match no {
            _ if self.never_runs(holds, yes) => Term::FALSE,
            Some(no) if self.never_runs(!holds, no) => Term::TRUE,
            _ => holds,
        };
        if let Some(translated) = self.translated.as_mut().filter(|_| no.is_none() && holds != Term::TRUE) {
            translated.skipped.insert(expr.span);
        }
        let first = self.branch(holds, yes).filter(|_| yes.ty != Ty::Tuple(Vec::new()));
        let second = no.and_then(|no| self.branch(!holds, no).filter(|_| no.ty != Ty::Tuple(Vec::new())));
        self.first_of(expr, vec![(holds, first), (Term::TRUE, second)])
    }

    fn arms(&mut self, expr: &Expr, value: &Expr, arms: &[Arm]) -> Value {
        let (value, mut none_yet, mut results) = (self.expr(value), Term::TRUE, Vec::new());
        for Arm { pattern, body } in arms {
            let matches = self.bind(pattern, &value);
            results.push((
                matches,
                self.branch(none_yet & matches, body).filter(|_| body.ty != Ty::Tuple(Vec::new())),
            ));
            none_yet = none_yet & !matches;
        }
        self.first_of(expr, results)
    }

    /// The value of the first branch whose condition holds. It does not matter if this has none.
    fn first_of(&self, expr: &Expr, branches: Vec<(Term, Option<Value>)>) -> Value {
        let values = branches.into_iter().rev().filter_map(|(holds, value)| Some((holds, value?)));
        let values = values.filter(|_| expr.ty != Ty::Tuple(Vec::new()));
        let first = values.reduce(|(_, later), (holds, own)| (holds, Value::select(holds, &own, &later)));
        first.map_or_else(|| self.ty(&expr.ty).filler(), |it| it.1)
    }

    /// The elements of a collection, as a loop gets them.
    pub(super) fn parts(value: &Value, ty: &Ty) -> Vec<Part> {
        match ty {
            Ty::Set(_) => value.table().keys(),
            Ty::Map(..) => value.table().parts(|key, value| Value::tuple([key, value.clone()])),
            _ => value.list().parts(),
        }
    }

    /// The same of an expression. Unless they are `counted`, some may occur more often than they do.
    pub(super) fn elements(&mut self, source: &Expr, counted: bool) -> Vec<Part> {
        match &source.kind {
            ExprKind::Block(statements, Some(last)) if statements.is_empty() => self.elements(last, counted),
            ExprKind::Packets | ExprKind::DistinctPackets if !counted => self.seen_packets(),
            ExprKind::Call(id, _, args) if self.is_thread_view(*id) => {
                self.elements_of_view(*id, args, counted)
            }
            _ => Self::parts(&self.expr(source), &source.ty),
        }
    }

    /// The values of a body for all combinations of some binders. It has no effects.
    pub(super) fn draw(&mut self, clauses: &Clauses, counted: bool, body: Body<'_, 'p>) -> Vec<Part> {
        self.draw_binders(&clauses.binders, clauses.filter.as_deref(), counted, body)
    }

    pub(super) fn draw_binders(
        &mut self,
        binders: &[(Pattern, Expr)],
        filter: Option<&Expr>,
        counted: bool,
        body: Body<'_, 'p>,
    ) -> Vec<Part> {
        let Some(((pattern, source), others)) = binders.split_first() else {
            let passes = filter.map_or(Term::TRUE, |filter| self.test(filter));
            return vec![Part::single(passes, self.when(passes, body))];
        };
        let parts = self.elements(source, counted);
        let drawn = |part: Part| {
            self.draw_part(pattern, &part, |this| this.draw_binders(others, filter, counted, body))
        };
        parts.iter().map(Part::opened).flat_map(drawn).collect()
    }

    /// What some code draws for each element of a part that matches a pattern. The variables of the part are fresh.
    pub(super) fn draw_part(
        &mut self,
        pattern: &Pattern,
        part: &Part,
        draw: impl FnOnce(&mut Self) -> Vec<Part>,
    ) -> Vec<Part> {
        let part = part.only_if(self.bind(pattern, &part.element));
        let inner =
            if self.path & part.guard == Term::FALSE { Vec::new() } else { self.for_all(&part, draw) };
        let variables = |inner: &Part| [&part.variables[..], &inner.variables].concat();
        inner.iter().map(|inner| Part { variables: variables(inner), ..inner.only_if(part.guard) }).collect()
    }

    fn comprehension(&mut self, expr: &Expr, element: &Expr, clauses: &Clauses) -> Value {
        let (ty, is_list) = (self.element_type(&expr.ty), matches!(expr.ty, Ty::List(_)));
        let parts = self.draw(clauses, is_list, &|this| this.expr(element));
        if !is_list {
            return Table::set_of(&ty, &parts).into();
        }
        // If no element of a list is left out, each keeps its position.
        if let ([(pattern, source @ Expr { ty: Ty::List(_), .. })], None) =
            (clauses.binders.as_slice(), &clauses.filter)
        {
            let list = self.expr(source).list();
            let part = list.by_position().opened();
            if self.bind(pattern, &part.element) == Term::TRUE {
                let value = self.for_all(&part, |this| this.expr(element));
                let mapped =
                    List::new(list.start(), list.end(), |at| value.replace(&[(part.variables[0], at)]));
                return if list.has_parts() { mapped.with_parts(parts) } else { mapped }.into();
            }
        }
        List::unordered(&ty, parts, &self.scope).into()
    }

    /// The map of some pairs. Of those with the same key, it is not known which one is the last.
    fn map_of(&self, ty: &Type, pairs: &[Part]) -> Value {
        let filler = ty.filler().table();
        let keys: Vec<Part> =
            pairs.iter().map(|it| Part { element: it.element.field(0), ..it.clone() }).collect();
        let value_type = pairs.iter().fold(filler.value_type(), |ty, it| ty.join(&it.element.field(1).ty()));
        let key_type = keys.iter().fold(filler.key.clone(), |ty, it| ty.join(&it.element.ty()));
        Value::from(Table::new(&key_type, |key, variables| {
            let has = contains(&keys, key);
            if let [only] = pairs {
                let only = only.opened();
                let values = solved(&only.variables, only.element.field(0).equals(key));
                if values.len() == only.variables.len() {
                    return (has, only.element.field(1).replace(&values));
                }
            }
            let (value, family) = value_type.unknown("value", &[&self.scope, variables].concat());
            family.add_fact(has.implies(contains(pairs, &Value::tuple([key.clone(), value.clone()]))));
            (has, value)
        }))
    }

    /// The greatest or the least of some values.
    pub(super) fn extreme(&mut self, ty: &Type, parts: &[Part], is_greatest: bool) -> Value {
        self.fault_if(!any(parts.iter().map(|it| exists(&it.variables, it.guard))));
        // It is a function of the variables around it, and the same one wherever the values are the same.
        let parts = Vec::from_iter(parts.iter().map(Part::opened));
        let own = Vec::from_iter(parts.iter().flat_map(|it| it.variables.iter().copied()));
        let all =
            Value::tuple(Vec::from_iter(parts.iter().flat_map(|it| [it.guard.into(), it.element.clone()])));
        let args = Vec::from_iter(all.free_variables().into_iter().filter(|it| !own.contains(it)));
        let numbered = Vec::from_iter(
            args.iter().chain(&own).zip(0..).map(|(it, at)| (*it, Term::numbered_variable(at, it.sort()))),
        );
        let parameters = Vec::from_iter(numbered[..args.len()].iter().map(|it| it.1));
        let counts = Vec::from_iter(parts.iter().map(|it| it.variables.len()));
        let name =
            format!("extreme {is_greatest} {ty:?} {parameters:?} {counts:?} {:?}", all.replace(&numbered));
        let (family, is_new) = Family::named(&name, &parameters);
        if is_new {
            let parts = Vec::from_iter(parts.iter().map(|it| it.replace(&numbered[..args.len()])));
            Self::define_extreme(family, &ty.arbitrary(family, "", &parameters), &parts, is_greatest);
        }
        ty.arbitrary(family, "", &args)
    }

    fn define_extreme(family: Family, result: &Value, parts: &[Part], is_greatest: bool) {
        let has_any = any(parts.iter().map(|it| exists(&it.variables, it.guard)));
        family.add_fact(has_any.implies(contains(parts, result)));
        for Part { variables, guard, element } in parts.iter().map(Part::opened) {
            let (low, high) = if is_greatest { (&element, result) } else { (result, &element) };
            family.add_fact(forall(&variables, guard.implies(!super::operation::precedes(high, low))));
        }
    }
}
