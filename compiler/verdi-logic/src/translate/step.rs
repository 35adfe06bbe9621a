//! The first world, and the steps that a network allows.

use super::machine::OF_MACHINE;
use super::statement::Slot;
use super::types::first_caller;
use super::world::States;
use super::{Notes, Running, Translator, World};
use crate::logic::{Term, all, give_up};
use crate::value::{Case, Part, Type, Value};
use verdi_hir::hir::{
    Arm, Code, Durability, Event, EventClass, Expr, ExprKind, Fire, FiredEvent, Handler, Kind, KindId, Rule,
    SubjectTy, Ty,
};

/// The most places of a timer that each get a case. Every case translates the conditions of all of them.
const PLACE_CASES_MAX: usize = 32;

/// Some of the ways to reach a world.
pub(crate) struct Step {
    /// Which they are, in words.
    pub(crate) title: String,
    /// The position of the world in which the invariants held last: 0 for that before the step, others for those after cuts. `None` at the start.
    pub(crate) since: Option<usize>,
    pub(crate) given: Term,
    pub(crate) after: World,
    pub(crate) notes: Notes,
}

/// Splits a rule into cases: it runs once for each combination of alternatives.
#[derive(Default)]
pub(super) struct Cases {
    /// The alternatives of this run, each with their number, and how many of them it has reached.
    chosen: Vec<(usize, usize)>,
    reached: usize,
    /// What holds in this case.
    pub(super) given: Vec<Term>,
    words: Vec<String>,
    pub(super) notes: Notes,
}

impl Cases {
    /// The only case of something that is called so.
    pub(super) fn titled(title: String) -> Self {
        Self { words: vec![title], ..Self::default() }
    }

    fn choose(&mut self, alternatives: usize) -> usize {
        if self.reached == self.chosen.len() {
            self.chosen.push((0, alternatives));
        }
        if self.chosen[self.reached].1 != alternatives {
            give_up("a rule whose cases differ from run to run");
        }
        self.reached += 1;
        self.chosen[self.reached - 1].0
    }

    /// The next combination, if there is one.
    fn next(mut self) -> Option<Self> {
        while self.chosen.pop_if(|(chosen, alternatives)| *chosen + 1 >= *alternatives).is_some() {}
        self.chosen.last_mut()?.0 += 1;
        Some(Self { chosen: self.chosen, ..Self::default() })
    }

    pub(super) fn title(&self) -> String {
        self.words.concat()
    }

    pub(super) fn is_given(&self, formula: Term) -> bool {
        formula.conjuncts().iter().all(|it| self.given.contains(it))
    }
}

impl<'p> Translator<'p> {
    pub(crate) fn start(&mut self) -> Step {
        self.begin(&World { trace: self.trace_type().filler(), ..World::empty() });
        (self.is_start, self.cases) = (true, Cases::titled("at the start".to_owned()));
        self.known.assumes_nothing = true;
        self.world.vars = self.variables.clone().iter().map(|var| self.initial(&var.init)).collect();
        for (id, kind) in &self.problem.system.members.kinds {
            let (nodes, World { trace, vars, .. }) = (self.any_node(id), self.world.clone());
            let state = self.for_all(&nodes, |this| {
                // Initial values read no state but the clock.
                let clock = Vec::from_iter(this.first_clock(id, &nodes.variables).map(Value::from));
                this.node = Some(Running {
                    kind: id,
                    node: nodes.element.clone(),
                    caller: first_caller(),
                    state: clock.clone(),
                });
                let mut state: Vec<Value> = kind.fields.values().map(|it| this.initial(&it.init)).collect();
                state.extend(
                    (0..)
                        .zip(&this.problem.system.members.timers)
                        .map(|(at, it)| Value::from(Term::bool(it.every && kind.timers.contains(&at)))),
                );
                state.extend(clock);
                this.node.iter_mut().for_each(|running| running.state.clone_from(&state));
                this.handle(kind, EventClass::Start, None, &[], false);
                this.node.take().map_or(state, |running| running.state)
            });
            if self.world.vars != vars && !nodes.variables.is_empty() {
                give_up("ghost state of a proof that `on start` changes at several nodes");
            }
            if self.world.trace != trace && !nodes.variables.is_empty() {
                self.world.trace = self.unknown(&self.trace_type(), "trace");
            }
            self.world.nodes.push(States { variables: nodes.variables, state });
        }
        self.is_start = false;
        self.start_monitors();
        let (cases, given) = (std::mem::take(&mut self.cases), all(self.known.facts.iter().copied()));
        Step { title: cases.title(), since: None, given, after: self.world.clone(), notes: cases.notes }
    }

    /// An initial value. Its faults are not taken to end the run, because it may be one of a proof's ghost state.
    fn initial(&mut self, code: &Code) -> Value {
        let (faults, value) = (self.faults, self.call(code, Vec::new(), Vec::new()));
        self.faults = faults;
        value
    }

    /// The rules of the network, and those that waits and clocks add.
    pub(crate) fn rules(&self) -> impl Iterator<Item = &'p Rule> + use<'p> {
        let crate::Problem { system, network, .. } = self.problem;
        let added = system.added_rules(network).map(|(rule, _)| rule);
        network.rules.iter().chain(added).chain(self.timeout_of_clocks())
    }

    /// All steps from a world that do not fault.
    pub(crate) fn steps(&mut self, before: &World) -> Vec<Step> {
        let mut steps = self.steps_of_rules(before);
        if self.has_subject() {
            self.add_origins_of_rounds(before, &mut steps);
        }
        steps
    }

    pub(super) fn steps_of_rules(&mut self, before: &World) -> Vec<Step> {
        let mut steps = Vec::new();
        for (at, rule) in self.rules().enumerate() {
            let mut next = Some(Cases::default());
            while let Some(cases) = next {
                self.begin(before);
                self.cases = cases;
                self.cases.words.push(format!("after `{}`", rule.name));
                self.is_in_rule = true;
                self.run_rule(at, rule);
                self.is_in_rule = false;
                self.path = Term::TRUE;
                self.notify_monitors();
                steps.extend(self.steps_so_far(""));
                next = std::mem::take(&mut self.cases).next();
            }
        }
        if let Some(later) = self.later(before) {
            self.begin(&later);
            self.notify_monitors();
            steps.extend(self.steps_so_far("after time passes"));
        }
        if self.is_sketch() { self.sketched(steps, before) } else { steps }
    }

    /// Leaves the cases in which a formula is false to another run. The path is true, unless this case is impossible.
    pub(super) fn assume(&mut self, formula: Term) {
        self.cases.given.extend(formula.conjuncts());
        if formula == Term::FALSE {
            self.path = Term::FALSE;
        }
    }

    fn run_rule(&mut self, position: usize, rule: &Rule) {
        let mut args = Vec::new();
        let packets = rule.domains.iter().position(|it| is_packets(&it.body));
        for (at, domain) in rule.domains.iter().enumerate() {
            self.sees_calls = packets == Some(at);
            // A `return` in it would be missed.
            let parts = match super::loops::Writes::of(self, &domain.body).are_none() {
                true => {
                    self.in_frame(domain, args.clone(), Vec::new(), |this| this.elements(&domain.body, false))
                }
                false => Self::parts(&self.call(domain, args.clone(), Vec::new()), &domain.body.ty),
            };
            self.sees_calls = false;
            let Some(part) = parts.get(self.cases.choose(parts.len())) else {
                return self.assume(Term::FALSE);
            };
            let values: Vec<Term> = part
                .variables
                .iter()
                .map(|it| Type::Atom(it.sort()).unknown("drawn", &[]).0.term())
                .collect();
            let Part { guard, element, .. } = part.at(&values);
            self.assume(guard);
            self.cases.notes.drawn.push(values);
            args.push(element);
        }

        let crate::Problem { system, network, .. } = self.problem;
        let added =
            position.checked_sub(network.rules.len()).and_then(|at| system.added_rules(network).nth(at));
        let guards =
            added.map_or_else(|| Vec::from_iter(system.guards_of(rule)), |(_, it)| Vec::from_iter(it));
        for guard in guards {
            let holds = self.call(guard, args.clone(), Vec::new()).term();
            self.assume(holds);
        }
        self.cases.notes.rule = Some((position, args.clone()));
        self.invoke(&rule.body, args, Vec::new());
    }

    pub(super) fn fire(&mut self, event: &Fire<Expr>) {
        let members = &self.problem.system.members;
        match event {
            Fire::Input { invocation, at } => {
                let (invocation, node) = (self.expr(invocation), self.expr(at));
                let args = [invocation.field(0), invocation.field(1)];
                self.note_event(FiredEvent::Input, &[&node, &args[1], &args[0]]);
                self.note_input(&args[0], &args[1]);
                self.add_to_trace(Value::data(0, [std::slice::from_ref(&node), &args].concat()));
                self.at_node(&node, &args[0], &|this, kind| {
                    this.handle(kind, EventClass::Input, None, &args, true)
                });
            }
            Fire::Deliver(packet) => {
                let packet = self.expr(packet);
                let args = [packet.field(0), packet.field(2)];
                self.note_event(FiredEvent::Deliver, &[&packet]);
                self.at_node(&packet.field(1), &first_caller(), &|this, kind| {
                    this.handle(kind, EventClass::Message, None, &args, true)
                });
            }
            Fire::Timeout { timer, at } => {
                let (timer, node) = (self.expr(timer), self.expr(at));
                self.at_node(&node, &first_caller(), &|this, kind| {
                    this.in_each_case(&timer, &|this, Case { tag, .. }| {
                        if members.timers.get(*tag as usize).is_some_and(|timer| !timer.every) {
                            this.assign(this.timer_slot(*tag), &Term::FALSE.into());
                        }
                        this.handle(kind, EventClass::Timeout, Some(*tag), &[], true);
                    });
                });
            }
            Fire::Crash(node) => {
                let node = self.expr(node);
                self.at_node(&node, &first_caller(), &|this, kind| {
                    this.reset_volatile_fields(kind, |_| true);
                    (0..members.timers.len() as u32)
                        .for_each(|timer| this.assign(this.timer_slot(timer), &Term::FALSE.into()));
                });
            }
            Fire::Reboot(node) => {
                let node = self.expr(node);
                self.note_event(FiredEvent::Reboot, &[]);
                self.at_node(&node, &first_caller(), &|this, kind| {
                    if this.problem.time.clocks.is_some() {
                        this.reset_volatile_fields(kind, |init| verdi_hir::reads_clock(&init.body));
                    }
                    for timer in kind.timers.iter().filter(|timer| members.timers[**timer as usize].every) {
                        this.assign(this.timer_slot(*timer), &Term::TRUE.into());
                    }
                    this.handle(kind, EventClass::Reboot, None, &[], true);
                });
            }
        }
    }

    /// Gives some volatile fields of the running node their initial values.
    fn reset_volatile_fields(&mut self, kind: &'p Kind, is_reset: fn(&Code) -> bool) {
        let network = self.problem.network;
        let fields = kind.fields.iter();
        let volatile =
            fields.filter(|(_, field)| kind.durability_under(field, network) == Durability::Volatile);
        for (id, field) in volatile.filter(|(_, field)| is_reset(&field.init)) {
            let value = self.call(&field.init, Vec::new(), Vec::new());
            self.assign(Slot::State(id.as_u32() as usize), &value);
        }
    }

    /// Runs code for the constructor that a value has. If the code runs anyway, each constructor is a case of the rule.
    fn in_each_case(&mut self, value: &Value, run: &dyn Fn(&mut Self, &Case)) {
        if self.path != Term::TRUE {
            return value.cases().iter().for_each(|case| self.when(case.when, |this| run(this, case)));
        }
        let case = &value.cases()[self.cases.choose(value.cases().len())];
        self.assume(case.when);
        run(self, case);
    }

    /// Whether a `match` runs anyway, and continues a thread from one of several places. As one step, all
    /// these continuations would be in each formula about threads.
    pub(super) fn ends_any_wait(&self, whole: &Expr, value: &Expr, arms: &[Arm]) -> bool {
        let wait = self.problem.system.written.as_ref().map(|it| it.wait);
        let is_of_wait = matches!(value.ty, Ty::Data(id, _) if Some(id) == wait);
        let runs_anyway = self.is_in_rule && self.path == Term::TRUE && self.scope.is_empty();
        is_of_wait
            && runs_anyway
            && whole.ty == Ty::Tuple(Vec::new())
            && (3..=PLACE_CASES_MAX + 1).contains(&arms.len())
            && !self.has_subject()
    }

    /// Runs a `match` without a value so that each arm is a case of the rule. A `match` is exhaustive, so the
    /// cases together have all its runs.
    pub(super) fn in_each_arm(&mut self, value: &Expr, arms: &[Arm]) -> Value {
        let value = self.expr(value);
        let chosen = self.cases.choose(arms.len());
        for (at, arm) in arms[..=chosen].iter().enumerate() {
            let fits = self.bind(&arm.pattern, &value);
            self.assume(if at == chosen { fits } else { !fits });
        }
        self.expr(&arms[chosen].body);
        Value::unit()
    }

    fn at_node(&mut self, node: &Value, caller: &Value, run: &dyn Fn(&mut Self, &'p Kind)) {
        self.in_each_case(node, &|this, case| {
            let id = KindId::from_u32(case.tag);
            let kind = &this.problem.system.members.kinds[id];
            let node = Value::data(case.tag, case.fields.clone());
            this.fault_if(!this.has_nodes(id));
            this.node = Some(Running { kind: id, node, caller: caller.clone(), state: Vec::new() });
            this.load_node();
            if this.path == Term::TRUE {
                this.cases.words.push(format!(" at `{}`", kind.name));
            }
            run(this, kind);
            this.store_node();
            this.node = None;
        });
    }

    /// Gives the node that runs the state that the world has for it. Returns the values of its fields before and after.
    pub(super) fn load_node(&mut self) -> Vec<(Value, Value)> {
        let Some(Running { node, state, .. }) = &mut self.node else { return Vec::new() };
        let loaded: Vec<Value> = (0..).map_while(|field| self.world.read(&node.cases()[0], field)).collect();
        std::mem::replace(state, loaded.clone()).into_iter().zip(loaded).collect()
    }

    /// Gives the world the state of the node that runs.
    pub(super) fn store_node(&mut self) {
        let Some(case) = self.node.as_ref().map(|it| it.node.cases()[0].clone()) else { return };
        let changes = self.load_node();
        let States { variables, state } = &mut self.world.nodes[case.tag as usize];
        let is_own = all(variables.iter().zip(&case.fields).map(|(variable, id)| variable.equals(id.term())));
        for (stored, (own, _)) in state.iter_mut().zip(changes).filter(|(_, (own, stored))| own != stored) {
            *stored = Value::select(is_own, &own, stored);
        }
        self.load_node();
    }

    /// Runs the first handler that takes an event. If it `may_split`, and one runs anyway, each handler is a case of the rule, and so is none.
    fn handle(
        &mut self,
        kind: &Kind,
        class: EventClass,
        timer: Option<u32>,
        args: &[Value],
        may_split: bool,
    ) {
        let is_for_event = |handler: &&Handler| match handler.event {
            Event::Timeout(own) => class == EventClass::Timeout && own == timer,
            _ => handler.event.class() == class,
        };
        let handlers: Vec<&Handler> = kind.handlers.iter().filter(is_for_event).collect();
        let chosen = (may_split && self.path == Term::TRUE).then(|| self.cases.choose(handlers.len() + 1));
        let mut none_yet = Term::TRUE;
        for (at, handler) in
            handlers.into_iter().enumerate().take_while(|(at, _)| chosen.is_none_or(|chosen| *at <= chosen))
        {
            let takes = self.when(none_yet, |this| {
                this.in_frame(&handler.code, args.to_vec(), Vec::new(), |this| {
                    let takes = this.takes(handler, args);
                    match chosen {
                        None => _ = this.branch(takes, &handler.code.body),
                        Some(chosen) if at < chosen => this.assume(!takes),
                        Some(_) => {
                            this.assume(takes);
                            this.cases.words.push(format!(", `{}`", handler.name));
                            this.expr(&handler.code.body);
                        }
                    }
                    takes
                })
            });
            none_yet = if chosen.is_none() { none_yet & !takes } else { Term::TRUE };
        }
    }

    fn takes(&mut self, handler: &Handler, args: &[Value]) -> Term {
        let fits = match &handler.event {
            Event::Input(pattern) if pattern.ty == Ty::Subject(SubjectTy::Input) => {
                args[1].case(OF_MACHINE).map_or(Term::FALSE, |it| it.when & self.bind(pattern, &it.fields[0]))
            }
            Event::Input(pattern) | Event::Message(pattern, None) => self.bind(pattern, &args[1]),
            Event::Message(pattern, Some(from)) => {
                args[0].case(from.as_u32()).map_or(Term::FALSE, |it| it.when) & self.bind(pattern, &args[1])
            }
            Event::Start | Event::Timeout(_) | Event::Reboot | Event::Down(_) => Term::TRUE,
        };
        fits & handler.guard.as_ref().map_or(Term::TRUE, |guard| self.when(fits, |this| this.test(guard)))
    }
}

/// Whether an expression is nothing but packets in flight.
fn is_packets(expr: &Expr) -> bool {
    match &expr.kind {
        ExprKind::Block(statements, Some(last)) => statements.is_empty() && is_packets(last),
        kind => matches!(kind, ExprKind::Packets | ExprKind::DistinctPackets | ExprKind::Heads),
    }
}
