//! Which values belong together: those that are assigned to each other, compared or added, wherever and in whatever order that happens.
//!
//! This is unification, as in Steensgaard's analysis of pointers. It keeps clauses from comparing a ballot with an amount of money.

use rustc_hash::FxHashMap;
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::{Op, Value};
use verdi_hir::hir::{
    Clauses, Code, Condition, CtorRef, Event, Expr, ExprKind, FieldId, FoldKind, KindId, LocalId,
    MonitorEvent, Pattern, PatternKind, Place, PlaceRoot, PlaceStepKind, Program, PropertyKind, Stmt,
    StmtKind, System, Ty,
};

/// Values that belong together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Class(usize);

/// A part of a value, or of the whole system.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Part {
    /// By the tag of its constructor and its position.
    Field(u32, usize),
    /// The elements of a map are pairs.
    Element,
    /// The length of a collection, and the positions in a list.
    Size,
    Param(usize),
    State(KindId, usize),
    Nodes(KindId),
    Index(KindId),
    Message,
    Input,
    Output,
    /// By its position among [those of the monitors](verdi_hir::hir::Members::monitor_variables).
    OfMonitor(usize),
    /// The clocks of all nodes.
    Clock,
}

/// What the code does with a class.
#[derive(Clone, Debug, Default)]
pub(crate) struct Uses {
    pub(crate) constants: BTreeSet<Value>,
    /// The constants that are durations, in microseconds.
    pub(crate) durations: BTreeSet<i64>,
    /// The constants that it is multiplied with or divided by.
    pub(crate) factors: BTreeSet<i64>,
    /// Whether the code mentions it.
    pub(crate) is_used: bool,
    pub(crate) is_ordered: bool,
    /// Whether a constant is added to it, and whether anything else is.
    pub(crate) is_counter: bool,
    pub(crate) is_added: bool,
    /// Whether a remainder of it is taken.
    pub(crate) is_cyclic: bool,
    /// Whether the code names one of its constructors.
    pub(crate) is_inspected: bool,
}

#[derive(Default)]
struct Node {
    merged_into: Option<Class>,
    parts: BTreeMap<Part, Class>,
    uses: Uses,
}

pub(crate) struct Flows<'p> {
    program: &'p Program,
    system: &'p System,
    nodes: Vec<Node>,
    kind: Option<KindId>,
    /// The monitor of the current code, by position.
    monitor: Option<u32>,
    /// The variables of the current code, and its result.
    locals: FxHashMap<LocalId, Class>,
    result: Class,
    /// The ints and strings in the code.
    pub(crate) constants: BTreeSet<Value>,
    /// The durations in the code, in microseconds.
    pub(crate) durations: BTreeSet<i64>,
    /// The variables of the network and the global ghost state, by name.
    variables: FxHashMap<String, Class>,
    /// How many more calls are followed.
    calls_left: usize,
}

/// The class whose parts are those of the system.
pub(crate) const SYSTEM: Class = Class(0);

const CALLS_MAX: usize = 2_000;

impl<'p> Flows<'p> {
    pub(crate) fn of(program: &'p Program, system: &'p System, arguments: &[Option<&Code>]) -> Self {
        let mut this = Self {
            program,
            system,
            nodes: vec![Node::default()],
            kind: None,
            monitor: None,
            locals: FxHashMap::default(),
            result: SYSTEM,
            constants: BTreeSet::new(),
            durations: BTreeSet::new(),
            variables: FxHashMap::default(),
            calls_left: CALLS_MAX,
        };
        for (at, code) in arguments.iter().enumerate().filter_map(|(at, it)| Some((at, (*it)?))) {
            this.initialize(&[Part::Param(at)], code);
        }
        for (id, kind) in &system.members.kinds {
            this.kind = Some(id);
            kind.count.iter().for_each(|code| this.initialize(&[Part::Nodes(id), Part::Size], code));
            for (at, field) in kind.fields.values().enumerate() {
                this.initialize(&[Part::State(id, at)], &field.init);
            }
            for handler in &kind.handlers {
                (this.locals, this.result) = (FxHashMap::default(), this.fresh());
                if let Event::Input(pattern) | Event::Message(pattern, _) = &handler.event {
                    let part =
                        if matches!(handler.event, Event::Input(_)) { Part::Input } else { Part::Message };
                    let event = this.part(SYSTEM, part);
                    this.bind(pattern, event);
                }
                handler.guard.iter().chain([&handler.code.body]).for_each(|it| _ = this.expr(it));
            }
        }
        this.add_monitors();
        system.members.requires.iter().for_each(|code| _ = this.call(code, Vec::new()));
        for property in &system.members.properties {
            if let PropertyKind::Invariant { code, .. } = &property.kind {
                this.call(code, Vec::new());
            }
        }
        this
    }

    fn add_monitors(&mut self) {
        let members = &self.system.members;
        for (at, variable) in members.monitor_variables().iter().enumerate() {
            self.initialize(&[Part::OfMonitor(at)], &variable.init);
        }
        for (at, handler) in
            (0..).zip(&members.monitors).flat_map(|(at, it)| it.handlers.iter().map(move |it| (at, it)))
        {
            (self.monitor, self.locals, self.result) = (Some(at), FxHashMap::default(), self.fresh());
            match &handler.event {
                MonitorEvent::Input(pattern, _) => self.bind_part(pattern, SYSTEM, Part::Input),
                MonitorEvent::Output(pattern, _) => self.bind_part(pattern, SYSTEM, Part::Output),
                MonitorEvent::Step => {}
            }
            handler.guard.iter().chain([&handler.code.body]).for_each(|it| _ = self.expr(it));
        }
        self.monitor = None;
    }

    fn initialize(&mut self, path: &[Part], code: &Code) {
        let (place, value) = (self.path(SYSTEM, path), self.call(code, Vec::new()));
        self.merge(place, value);
    }

    pub(crate) fn variable(&mut self, name: &str) -> Class {
        let class = self.variables.get(name).copied().unwrap_or_else(|| self.fresh());
        self.variables.insert(name.to_owned(), class);
        self.root(class)
    }

    pub(crate) fn fresh(&mut self) -> Class {
        self.nodes.push(Node::default());
        Class(self.nodes.len() - 1)
    }

    fn root(&self, mut class: Class) -> Class {
        while let Some(next) = self.nodes[class.0].merged_into {
            class = next;
        }
        class
    }

    pub(crate) fn uses(&mut self, class: Class) -> &mut Uses {
        let root = self.root(class);
        &mut self.nodes[root.0].uses
    }

    pub(crate) fn part(&mut self, class: Class, part: Part) -> Class {
        let root = self.root(class);
        let known = self.nodes[root.0].parts.get(&part).copied().unwrap_or_else(|| self.fresh());
        self.nodes[root.0].parts.insert(part, known);
        self.root(known)
    }

    pub(crate) fn path(&mut self, class: Class, path: &[Part]) -> Class {
        path.iter().fold(class, |class, part| self.part(class, *part))
    }

    fn merge(&mut self, a: Class, b: Class) -> Class {
        let (a, b) = (self.root(a), self.root(b));
        let (kept, other) = if a.0 < b.0 { (a, b) } else { (b, a) };
        if kept != other {
            let merged = Node { merged_into: Some(kept), ..Node::default() };
            let Node { parts, uses, .. } = std::mem::replace(&mut self.nodes[other.0], merged);
            let own = self.uses(kept);
            own.constants.extend(uses.constants);
            own.durations.extend(uses.durations);
            own.factors.extend(uses.factors);
            own.is_used |= uses.is_used;
            own.is_ordered |= uses.is_ordered;
            own.is_counter |= uses.is_counter;
            own.is_added |= uses.is_added;
            own.is_cyclic |= uses.is_cyclic;
            own.is_inspected |= uses.is_inspected;
            parts.into_iter().for_each(|(part, class)| self.put(kept, &[part], class));
        }
        kept
    }

    /// Merges a part of a class with another class.
    fn put(&mut self, whole: Class, path: &[Part], value: Class) {
        let part = self.path(whole, path);
        self.merge(part, value);
    }

    /// A new class with such a part.
    fn with(&mut self, path: &[Part], value: Class) -> Class {
        let whole = self.fresh();
        self.put(whole, path, value);
        whole
    }

    fn constant(&mut self, value: Value) -> Class {
        let class = self.fresh();
        self.constants.insert(value.clone());
        self.uses(class).constants.insert(value);
        class
    }

    fn call(&mut self, code: &Code, args: Vec<Class>) -> Class {
        let result = self.fresh();
        if self.calls_left > 0 {
            self.calls_left -= 1;
            let locals = std::mem::replace(&mut self.locals, code.params.iter().copied().zip(args).collect());
            let outer = std::mem::replace(&mut self.result, result);
            self.flow(&code.body, result);
            (self.locals, self.result) = (locals, outer);
        }
        result
    }

    fn local(&mut self, local: LocalId) -> Class {
        let class = self.locals.get(&local).copied().unwrap_or_else(|| self.fresh());
        self.locals.insert(local, class);
        class
    }

    fn bind(&mut self, pattern: &Pattern, class: Class) {
        let own = match &pattern.kind {
            PatternKind::Bind(local) => self.local(*local),
            PatternKind::Int(number) => self.constant(Value::Int(*number)),
            PatternKind::Str(text) => self.constant(Value::text(text)),
            PatternKind::Ctor(_, fields) | PatternKind::Tuple(fields) => {
                let tag = if let PatternKind::Ctor(ctor, _) = pattern.kind { ctor.tag() } else { 0 };
                self.uses(class).is_inspected = true;
                return fields
                    .iter()
                    .enumerate()
                    .for_each(|(at, it)| self.bind_part(it, class, Part::Field(tag, at)));
            }
            PatternKind::List(first, rest) => {
                first.iter().for_each(|it| self.bind_part(it, class, Part::Element));
                rest.flatten().map_or(class, |rest| self.local(rest))
            }
            PatternKind::Or(alternatives) => return alternatives.iter().for_each(|it| self.bind(it, class)),
            PatternKind::Wildcard | PatternKind::Bool(_) | PatternKind::Error => return,
        };
        self.merge(own, class);
    }

    fn bind_part(&mut self, pattern: &Pattern, whole: Class, part: Part) {
        let part = self.part(whole, part);
        self.bind(pattern, part);
    }

    fn clauses(&mut self, clauses: &Clauses) {
        for (pattern, source) in &clauses.binders {
            let source = self.expr(source);
            self.bind_part(pattern, source, Part::Element);
        }
        clauses.filter.iter().for_each(|it| _ = self.expr(it));
    }

    /// The value of an expression goes to a class.
    fn flow(&mut self, expr: &Expr, to: Class) {
        self.flow_into(expr, to, &[]);
    }

    fn flow_into(&mut self, expr: &Expr, whole: Class, path: &[Part]) {
        let value = self.expr(expr);
        self.put(whole, path, value);
    }

    fn exprs(&mut self, exprs: &[Expr]) -> Vec<Class> {
        exprs.iter().map(|it| self.expr(it)).collect()
    }

    fn expr(&mut self, expr: &Expr) -> Class {
        let (own, program, system) = (self.fresh(), self.program, self.system);
        let class = match &expr.kind {
            ExprKind::Int(number) => self.constant(Value::Int(*number)),
            ExprKind::Str(text) => self.constant(Value::text(text)),
            ExprKind::Duration(us) => {
                self.durations.insert(*us);
                self.uses(own).durations.insert(*us);
                own
            }
            ExprKind::Now(node) => {
                node.iter().for_each(|it| _ = self.expr(it));
                let clock = self.part(SYSTEM, Part::Clock);
                self.uses(clock).is_ordered = true;
                clock
            }
            ExprKind::Local(local) => self.local(*local),
            ExprKind::NetVar(name) => self.variable(name),
            ExprKind::Param(at) => self.part(SYSTEM, Part::Param(*at as usize)),
            ExprKind::Field(field) => self.own_state(*field),
            ExprKind::Monitor(at, field) => {
                self.part(SYSTEM, Part::OfMonitor(system.members.monitor_variable(*at, *field)))
            }
            ExprKind::NodeField(node, kind, field) => {
                self.expr(node);
                self.state(Some(*kind), field.as_u32())
            }
            ExprKind::Nodes(Some(kind)) => self.part(SYSTEM, Part::Nodes(*kind)),
            ExprKind::Get(_, CtorRef::Packet, 2) => self.part(SYSTEM, Part::Message),
            ExprKind::Get(value, ctor, at) => {
                let value = self.expr(value);
                self.part(value, Part::Field(ctor.tag(), *at as usize))
            }
            ExprKind::Call(id, _, args) => {
                let args = self.exprs(args);
                self.call(&program.fns[*id].code, args)
            }
            ExprKind::CallProc(id, args) if let Some(kind) = self.kind => {
                let args = self.exprs(args);
                self.call(&system.members.kinds[kind].procs[*id].code, args)
            }
            ExprKind::Op(Op::NodeIndex, args) => {
                self.exprs(args);
                let kinds = system.members.kinds.keys();
                for kind in kinds.filter(|it| !matches!(args[0].ty, Ty::Kind(_, only) if only != *it)) {
                    self.put(SYSTEM, &[Part::Index(kind)], own);
                }
                own
            }
            ExprKind::Op(op, args) => {
                let classes = self.exprs(args);
                let literal =
                    |it: &Expr| if let ExprKind::Int(number) = it.kind { Some(number) } else { None };
                self.operation(*op, &classes, &args.iter().map(literal).collect::<Vec<_>>())
            }
            _ => {
                self.compose(expr, own);
                own
            }
        };
        self.uses(class).is_used = true;
        class
    }

    fn own_state(&mut self, field: FieldId) -> Class {
        match self.monitor {
            Some(at) => {
                self.part(SYSTEM, Part::OfMonitor(self.system.members.monitor_variable(at, Some(field))))
            }
            None => self.state(self.kind, field.as_u32()),
        }
    }

    fn state(&mut self, kind: Option<KindId>, field: u32) -> Class {
        match kind {
            Some(kind) => self.part(SYSTEM, Part::State(kind, field as usize)),
            None => self.fresh(),
        }
    }

    /// An expression whose value has a class of its own.
    fn compose(&mut self, expr: &Expr, own: Class) {
        match &expr.kind {
            ExprKind::Make(_, fields) | ExprKind::Tuple(fields) => {
                let tag = if let ExprKind::Make(ctor, _) = expr.kind { ctor.tag() } else { 0 };
                fields
                    .iter()
                    .enumerate()
                    .for_each(|(at, it)| self.flow_into(it, own, &[Part::Field(tag, at)]));
                self.uses(own).is_inspected = true;
                if expr.ty == Ty::Message {
                    self.put(SYSTEM, &[Part::Message], own);
                }
            }
            ExprKind::Copy(ctor, base, changes) => {
                self.flow(base, own);
                changes
                    .iter()
                    .for_each(|(at, it)| self.flow_into(it, own, &[Part::Field(ctor.tag(), *at as usize)]));
            }
            ExprKind::List(all) | ExprKind::Set(all) => {
                all.iter().for_each(|it| self.flow_into(it, own, &[Part::Element]));
            }
            ExprKind::Map(entries) => entries.iter().for_each(|(key, value)| self.entry(key, value, own)),
            ExprKind::Comprehension(element, clauses) => {
                self.clauses(clauses);
                self.flow_into(element, own, &[Part::Element]);
            }
            ExprKind::MapComprehension(key, value, clauses) => {
                self.clauses(clauses);
                self.entry(key, value, own);
            }
            ExprKind::Count(clauses) => self.clauses(clauses),
            ExprKind::Fold(kind, element, clauses) => {
                self.clauses(clauses);
                self.flow(element, own);
                self.uses(own).is_ordered = true;
                self.uses(own).is_added |= *kind == FoldKind::Sum;
            }
            ExprKind::Quantifier(_, clauses, body) => {
                self.clauses(clauses);
                self.expr(body);
            }
            ExprKind::And(a, b) | ExprKind::Or(a, b) | ExprKind::Implies(a, b) => {
                _ = [a, b].map(|it| self.expr(it))
            }
            ExprKind::Is(value, pattern) => self.test(pattern, value),
            ExprKind::If(condition, yes, no) => {
                match condition {
                    Condition::Expr(test) => _ = self.expr(test),
                    Condition::Let(pattern, value) => self.test(pattern, value),
                }
                [yes].into_iter().chain(no).for_each(|it| self.flow(it, own));
            }
            ExprKind::Match(value, arms) => {
                let value = self.expr(value);
                for arm in arms {
                    self.bind(&arm.pattern, value);
                    self.flow(&arm.body, own);
                }
            }
            ExprKind::Choose(among) => {
                let among = self.expr(among);
                self.put(among, &[Part::Element], own);
            }
            ExprKind::Scope(_, body) => _ = self.expr(body),
            ExprKind::Block(statements, last) => {
                statements.iter().for_each(|it| self.statement(it));
                let proof = self.system.members.proof.as_deref();
                let ghost_code = proof.and_then(|it| it.annotations.statements.get(&expr.span));
                for (_, statement) in ghost_code.into_iter().flatten() {
                    self.statement(statement);
                }
                last.iter().for_each(|it| self.flow(it, own));
            }
            _ => {}
        }
    }

    fn entry(&mut self, key: &Expr, value: &Expr, map: Class) {
        self.flow_into(key, map, &KEY);
        self.flow_into(value, map, &VALUE);
    }

    fn test(&mut self, pattern: &Pattern, value: &Expr) {
        let value = self.expr(value);
        self.bind(pattern, value);
    }

    fn statement(&mut self, statement: &Stmt) {
        match &statement.kind {
            StmtKind::Let(pattern, value) => self.test(pattern, value),
            StmtKind::Assign(place, value) => {
                let place = self.place(place);
                self.flow(value, place);
            }
            StmtKind::Update(place, op, args) => {
                let args = [vec![self.place(place)], self.exprs(args)].concat();
                self.operation(*op, &args, &[]);
            }
            StmtKind::Send(message, to) | StmtKind::Broadcast(message, to) => {
                self.flow_into(message, SYSTEM, &[Part::Message]);
                self.expr(to);
            }
            StmtKind::For(pattern, source, body, ..) => {
                let source = self.expr(source);
                self.bind_part(pattern, source, Part::Element);
                self.expr(body);
            }
            StmtKind::Return(Some(value)) => self.flow(value, self.result),
            // Only a monitor relates one output to another.
            StmtKind::Output(output, _) if !self.system.members.monitors.is_empty() => {
                self.flow_into(output, SYSTEM, &[Part::Output]);
            }
            StmtKind::Expr(expr) | StmtKind::Assert(expr, _) | StmtKind::Output(expr, _) => {
                _ = self.expr(expr)
            }
            _ => {}
        }
    }

    fn place(&mut self, place: &Place) -> Class {
        let root = match place.root {
            PlaceRoot::Local(local) => self.local(local),
            PlaceRoot::Field(field) => self.own_state(field),
            PlaceRoot::NetVar(ref name) => self.variable(name),
        };
        place.path.iter().fold(root, |class, step| match &step.kind {
            PlaceStepKind::Field(ctor, at) => self.part(class, Part::Field(ctor.tag(), *at as usize)),
            PlaceStepKind::ListIndex(index) => {
                self.flow_into(index, class, &[Part::Size]);
                self.part(class, Part::Element)
            }
            PlaceStepKind::MapKey(key) => {
                self.flow_into(key, class, &KEY);
                self.path(class, &VALUE)
            }
        })
    }

    /// `literals` has the arguments that are written as numbers.
    fn operation(&mut self, op: Op, args: &[Class], literals: &[Option<i64>]) -> Class {
        use Op::*;
        let (element, size): (&[Part], &[Part]) = (&[Part::Element], &[Part::Size]);
        let literal = literals.iter().flatten().next().copied();
        let first = args[usize::from(matches!(literals, [Some(_), None]))];
        // The part of the first argument that each of the others is.
        let others: &[&[Part]] = match op {
            Add | Sub | Mul | Div | Rem if literal.is_some() => &[],
            Add | Sub | Eq | Ne | Lt | Le | Gt | Ge | Min | Max | Range | RangeInclusive | ListConcat
            | SetIsSubset | SetUnion | SetIntersect | SetDifference => &[&[]],
            ListGet | ListIndex | ListSet => &[size, element],
            ListSlice | ListTake | ListDrop => &[size, size],
            ListContains | ListIndexOf | ListPush | SetContains | SetInsert | SetRemove => &[element],
            MapContains | MapInsert | MapRemove | MapIndex | MapGet | MapGetOr => &[&KEY, &VALUE],
            OptionOr => &[&SOME],
            _ => &[],
        };
        others.iter().zip(&args[1..]).for_each(|(path, arg)| self.put(args[0], path, *arg));
        let uses = self.uses(first);
        uses.is_ordered |= matches!(op, Add | Sub | Lt | Le | Gt | Ge | Min | Max | Range | RangeInclusive);
        uses.is_counter |= matches!(op, Add | Sub) && literal.is_some();
        uses.is_added |= matches!(op, Add | Sub) && literal.is_none();
        uses.is_cyclic |= op == Rem;
        uses.factors.extend(literal.filter(|_| matches!(op, Mul | Div)));
        // The part of the first argument that the result has, and where.
        let (from, to): (&[Part], &[Part]) = match op {
            Eq | Ne | Lt | Le | Gt | Ge | Not | ListIsEmpty | SetIsEmpty | MapIsEmpty | StrIsEmpty
            | StrLen | ListContains | SetContains | MapContains | SetIsSubset => return self.fresh(),
            Range | RangeInclusive | SetSubsets => (&[], element),
            ListLen | SetLen | MapLen => (size, &[]),
            ListFirst | ListLast | ListGet => (element, &SOME),
            ListIndex => (element, &[]),
            ListIndexOf => (size, &SOME),
            MapIndex | MapGetOr => (&VALUE, &[]),
            MapGet => (&VALUE, &SOME),
            MapKeys => (&KEY, element),
            MapValues => (&VALUE, element),
            OptionOr => (&SOME, &[]),
            _ => (&[], &[]),
        };
        let part = self.path(first, from);
        self.with(to, part)
    }
}

/// The ways to the keys and values of a map, and to the value of an option.
pub(crate) const KEY: [Part; 2] = [Part::Element, Part::Field(0, 0)];
pub(crate) const VALUE: [Part; 2] = [Part::Element, Part::Field(0, 1)];
const SOME: [Part; 1] = [Part::Field(1, 0)];
