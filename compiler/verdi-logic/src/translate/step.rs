//! The first world, and the steps that a network allows.

use super::statement::Slot;
use super::types::first_caller;
use super::world::States;
use super::{Running, Translator, World};
use crate::logic::{Term, all, give_up};
use crate::value::{Case, Part, Type, Value};
use verdi_hir::hir::{Durability, Event, EventClass, Expr, Fire, Handler, Kind, KindId, Rule};

/// Some of the ways to reach a world.
pub(crate) struct Step {
    /// Which they are, in words.
    pub(crate) title: String,
    pub(crate) given: Term,
    pub(crate) after: World,
}

/// Splits a rule into cases: it runs once for each combination of alternatives.
#[derive(Default)]
pub(super) struct Cases {
    /// The alternatives of this run, each with their number, and how many of them it has reached.
    chosen: Vec<(usize, usize)>,
    reached: usize,
    /// What holds in this case.
    given: Vec<Term>,
    /// For each binder, the values of the variables of the part that it draws from.
    pub(super) drawn: Vec<Vec<Term>>,
    words: Vec<String>,
}

impl Cases {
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

    pub(super) fn is_given(&self, formula: Term) -> bool {
        formula.conjuncts().iter().all(|it| self.given.contains(it))
    }
}

impl<'p> Translator<'p> {
    pub(crate) fn start(&mut self) -> Step {
        self.begin(&World { trace: self.trace_type().filler(), ..World::empty() });
        self.world.vars = self
            .problem
            .network
            .vars
            .iter()
            .map(|var| self.call(&var.init, Vec::new(), Vec::new()))
            .collect();
        for (id, kind) in &self.problem.system.members.kinds {
            let (nodes, trace) = (self.any_node(id), self.world.trace.clone());
            let state = self.for_all(&nodes, |this| {
                this.node = Some(Running {
                    kind: id,
                    node: nodes.element.clone(),
                    caller: first_caller(),
                    state: Vec::new(),
                });
                let mut state: Vec<Value> =
                    kind.fields.values().map(|it| this.call(&it.init, Vec::new(), Vec::new())).collect();
                state.extend(
                    (0..)
                        .zip(&this.problem.system.members.timers)
                        .map(|(at, it)| Value::from(Term::bool(it.every && kind.timers.contains(&at)))),
                );
                this.node.iter_mut().for_each(|running| running.state.clone_from(&state));
                this.handle(kind, EventClass::Start, None, &[], false);
                this.node.take().map_or(state, |running| running.state)
            });
            if self.world.trace != trace && !nodes.variables.is_empty() {
                self.world.trace = self.unknown(&self.trace_type(), "trace");
            }
            self.world.nodes.push(States { variables: nodes.variables, state });
        }
        Step { title: "at the start".to_owned(), given: Term::TRUE, after: self.world.clone() }
    }

    /// All steps from a world that do not fault.
    pub(crate) fn steps(&mut self, before: &World) -> Vec<Step> {
        let mut steps = Vec::new();
        for rule in &self.problem.network.rules {
            let mut next = Some(Cases::default());
            while let Some(cases) = next {
                self.begin(before);
                self.cases = cases;
                self.run_rule(rule);
                let given = all(self.cases.given.iter().copied()) & !self.faults.certain;
                if given != Term::FALSE {
                    let title = format!("after `{}`{}", rule.name, self.cases.words.concat());
                    steps.push(Step { title, given, after: self.world.clone() });
                }
                next = std::mem::take(&mut self.cases).next();
            }
        }
        steps
    }

    /// Leaves the cases in which a formula is false to another run. The path is true, unless this case is impossible.
    fn assume(&mut self, formula: Term) {
        self.cases.given.extend(formula.conjuncts());
        if formula == Term::FALSE {
            self.path = Term::FALSE;
        }
    }

    fn run_rule(&mut self, rule: &Rule) {
        let mut args = Vec::new();
        for domain in &rule.domains {
            // A `return` in it would be missed.
            let parts = match super::loops::Writes::of(self, &domain.body).are_none() {
                true => {
                    self.in_frame(domain, args.clone(), Vec::new(), |this| this.elements(&domain.body, false))
                }
                false => Self::parts(&self.call(domain, args.clone(), Vec::new()), &domain.body.ty),
            };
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
            self.cases.drawn.push(values);
            args.push(element);
        }
        for guard in &rule.guards {
            let holds = self.call(guard, args.clone(), Vec::new()).term();
            self.assume(holds);
        }
        self.invoke(&rule.body, args, Vec::new());
    }

    pub(super) fn fire(&mut self, event: &Fire<Expr>) {
        let members = &self.problem.system.members;
        match event {
            Fire::Input { invocation, at } => {
                let (invocation, node) = (self.expr(invocation), self.expr(at));
                let args = [invocation.field(0), invocation.field(1)];
                self.add_to_trace(Value::data(0, [std::slice::from_ref(&node), &args].concat()));
                self.at_node(&node, &args[0], &|this, kind| {
                    this.handle(kind, EventClass::Input, None, &args, true)
                });
            }
            Fire::Deliver(packet) => {
                let packet = self.expr(packet);
                let args = [packet.field(0), packet.field(2)];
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
                    for (id, field) in
                        kind.fields.iter().filter(|(_, field)| field.durability == Durability::Volatile)
                    {
                        let value = this.call(&field.init, Vec::new(), Vec::new());
                        this.assign(Slot::State(id.as_u32() as usize), &value);
                    }
                    (0..members.timers.len() as u32)
                        .for_each(|timer| this.assign(this.timer_slot(timer), &Term::FALSE.into()));
                });
            }
            Fire::Reboot(node) => {
                let node = self.expr(node);
                self.at_node(&node, &first_caller(), &|this, kind| {
                    for timer in kind.timers.iter().filter(|timer| members.timers[**timer as usize].every) {
                        this.assign(this.timer_slot(*timer), &Term::TRUE.into());
                    }
                    this.handle(kind, EventClass::Reboot, None, &[], true);
                });
            }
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

    fn at_node(&mut self, node: &Value, caller: &Value, run: &dyn Fn(&mut Self, &'p Kind)) {
        self.in_each_case(node, &|this, case| {
            let (id, at) = (KindId::from_u32(case.tag), case.tag as usize);
            let kind = &this.problem.system.members.kinds[id];
            let before: Vec<Value> = (0..).map_while(|field| this.world.read(case, field)).collect();
            let node = Value::data(case.tag, case.fields.clone());
            this.node = Some(Running { kind: id, node, caller: caller.clone(), state: before.clone() });
            if this.path == Term::TRUE {
                this.cases.words.push(format!(" at `{}`", kind.name));
            }
            run(this, kind);
            let (after, States { variables, state }) =
                (this.node.take().map(|it| it.state), &mut this.world.nodes[at]);
            let is_own =
                all(variables.iter().zip(&case.fields).map(|(variable, id)| variable.equals(id.term())));
            for ((stored, before), after) in state.iter_mut().zip(before).zip(after.unwrap_or_default()) {
                if after != before {
                    *stored = Value::select(is_own, &after, stored);
                }
            }
        });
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
            Event::Input(pattern) | Event::Message(pattern, None) => self.bind(pattern, &args[1]),
            Event::Message(pattern, Some(from)) => {
                args[0].case(from.as_u32()).map_or(Term::FALSE, |it| it.when) & self.bind(pattern, &args[1])
            }
            Event::Start | Event::Timeout(_) | Event::Reboot => Term::TRUE,
        };
        fits & handler.guard.as_ref().map_or(Term::TRUE, |guard| self.when(fits, |this| this.test(guard)))
    }
}
