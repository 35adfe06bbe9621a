//! Plays the steps of tests and scripts. A step selects one firing of a rule; an expectation is evaluated in the world
//! that the steps before it have reached.

use crate::check::evidence::{explain_run, facts};
use crate::check::settled;
use crate::check::time::differ_only_in_time;
use crate::internal::assert_verified;
use crate::numbers::amount;
use crate::results::TestOutcome;
use crate::session::Session;
use crate::trace::{Builder, Layer, Trace, fault_text, list, rule_name};
use verdi_core::{
    ColdSort, Expect, Fire, FuncId, Property, PropertyId, PropertyKind, PropertyPart, RuleId, Span, Value,
};
use verdi_explore::Run;
use verdi_hir::lower::{LoweredTest, Step, StepKind};
use verdi_interp::Interp;
use verdi_machine::{Choice, Fault, Machine, Model, World};
use verdi_syntax::one_line;

/// Plays lowered steps until one fails. The trace has the steps that were taken.
pub(crate) fn play(session: &Session, lowered: LoweredTest, layer: Layer) -> (TestOutcome, Trace) {
    play_steps(session, lowered, layer, false)
}

/// Like [`play`], but with a step of `down` before each delivery that implies one, as a check needs it.
pub(crate) fn play_for_check(session: &Session, lowered: LoweredTest) -> (TestOutcome, Trace) {
    play_steps(session, lowered, Layer::All, true)
}

fn play_steps(
    session: &Session,
    lowered: LoweredTest,
    layer: Layer,
    adds_down: bool,
) -> (TestOutcome, Trace) {
    let mut program = lowered.program;
    assert_verified(&program);
    // A failed expectation is explained like a violated invariant, so each expectation becomes one.
    let expectations: Vec<Option<PropertyId>> = lowered
        .steps
        .iter()
        .map(|step| match step.kind {
            StepKind::Expect(func) => Some(program.properties.push(expectation(func, step.span))),
            StepKind::Claim { .. } | StepKind::Start | StepKind::Fire { .. } => None,
        })
        .collect();
    let machine = Machine::new(Interp::new(program));
    let mut player = Player { adds_down, ..Player::new(session, &machine, &lowered.steps) };

    if let Some(fault) = player.builder.trace().steps.first().and_then(|step| step.fault.clone()) {
        let span = lowered.steps.first().map_or(Span::default(), |step| step.span);
        let message = format!("the initial world cannot be computed: {fault}");
        let outcome = TestOutcome::Failed { span, message, details: Vec::new() };
        return (outcome, player.builder.finish(layer));
    }
    for (step, expectation) in lowered.steps.iter().zip(expectations) {
        let result = match (&step.kind, expectation) {
            (StepKind::Start | StepKind::Fire { .. }, _) => player.fire(step),
            (StepKind::Claim { properties, holds }, _) => player.expect_claim(step.span, properties, *holds),
            (StepKind::Expect(_), Some(property)) => player.expect(property),
            (StepKind::Expect(_), None) => Ok(()),
        };
        if let Err((message, details)) = result {
            let outcome = TestOutcome::Failed { span: step.span, message, details };
            return (outcome, player.builder.finish(layer));
        }
    }
    (TestOutcome::Passed, player.builder.finish(layer))
}

/// Leaves one of the choices that differ only in their wait or in what they choose: the oldest wait, and the first elements.
pub(crate) fn keep_oldest(program: &verdi_core::Program, choices: &mut Vec<&Choice>) {
    let wait = |choice: &Choice| {
        choice.chosen(program).next().filter(|(ty, _)| program.is_ticket(*ty)).map(|(_, it)| it.clone())
    };
    if choices.iter().all(|choice| wait(choice).is_some()) {
        *choices = choices.iter().copied().min_by_key(|choice| wait(choice)).into_iter().collect();
    }
    // No pattern tells packets apart by their instants or ages. The oldest is taken.
    if program.clocks.is_some()
        && choices.windows(2).all(|pair| differ_only_in_time(program, pair[0], pair[1]))
    {
        let age = |choice: &Choice| match (choice.drawn(program), program.network.rules[choice.rule].acts_on)
        {
            (args, Some(verdi_core::ActsOn::PacketDst(at))) => args[at].fields().get(3).cloned(),
            _ => None,
        };
        choices.cold_sort_by_key(|choice| std::cmp::Reverse(age(choice)));
        choices.truncate(1);
    }
    let mut seen = std::collections::BTreeSet::new();
    choices.retain(|choice| !program.chooses_or_releases() || seen.insert(choice.without_tickets(program)));
}

fn expectation(func: FuncId, span: Span) -> Property {
    Property {
        name: "the expectation".into(),
        span,
        kind: PropertyKind::Invariant,
        expect: Expect::Holds,
        parts: vec![PropertyPart { func, span, bindings: None }],
    }
}

/// Why a step fails, in one line, and further lines that help to understand it.
pub(crate) type Failure = (String, Vec<String>);

/// A test that is being played.
pub(crate) struct Player<'a> {
    session: &'a Session,
    machine: &'a Machine,
    builder: Builder<'a>,
    adds_down: bool,
}

impl<'a> Player<'a> {
    /// A player before the first of some steps. Unless that is `start`, the nodes have chosen their first
    /// elements.
    pub(crate) fn new(session: &'a Session, machine: &'a Machine, steps: &[Step]) -> Self {
        let mut builder = Builder::new(machine);
        let has_start: bool = steps.first().is_some_and(|step| matches!(step.kind, StepKind::Start));
        let unstarted: Option<&World> = builder.world().filter(|it| !has_start && !machine.has_started(it));
        if let Some(start) = unstarted.and_then(|world| machine.choices(world).enabled.into_iter().next()) {
            builder.step(&start);
        }
        Self { session, machine, builder, adds_down: false }
    }

    /// The run so far.
    pub(crate) fn run(&self) -> &Builder<'a> {
        &self.builder
    }

    fn world(&self) -> Result<World, Failure> {
        self.builder
            .world()
            .cloned()
            .ok_or_else(|| ("the previous step had a runtime error".to_owned(), Vec::new()))
    }

    fn expect(&mut self, property: PropertyId) -> Result<(), Failure> {
        let world = self.world()?;
        let source: String = self.expected(self.machine.program().properties[property].span);
        match self.machine.holds(property, &world) {
            Ok(true) => Ok(()),
            Ok(false) => {
                let explanation = self.machine.explain(property, &world);
                let details = explanation
                    .map(|it| facts(self.machine, &self.session.files, property, &world, &it))
                    .unwrap_or_default();
                Err((format!("this does not hold: {source}"), details))
            }
            Err(fault) => Err((format!("this has a runtime error: {source}"), vec![fault_text(&fault)])),
        }
    }

    /// The source of an expectation, without its keyword.
    fn expected(&self, span: Span) -> String {
        let source: String = one_line(self.session.files.slice(span));
        source.strip_prefix("expect ").unwrap_or(&source).to_owned()
    }

    /// Requires that all of some properties hold in the current world, or that not all do.
    fn expect_claim(&self, span: Span, properties: &[PropertyId], holds: bool) -> Result<(), Failure> {
        let source: String = self.expected(span);
        let mut broken: Option<PropertyId> = None;
        for &property in properties {
            if !self.truth(property, &source)? {
                broken.get_or_insert(property);
            }
        }
        if broken.is_none() == holds {
            return Ok(());
        }

        let run = Run { choices: self.builder.choices().to_vec(), fault: None };
        let ending = broken.and_then(|it| explain_run(self.machine, &self.session.files, it, &run));
        Err((format!("this does not hold: {source}"), ending.map(|it| it.details).unwrap_or_default()))
    }

    /// Whether a property holds in the current world. `source` is how the test names it.
    fn truth(&self, property: PropertyId, source: &str) -> Result<bool, Failure> {
        let world = self.world()?;
        let value: Result<bool, Fault> = match self.machine.program().properties[property].kind {
            PropertyKind::NoDeadlock => Ok(!self.machine.is_dead(&world, &self.machine.choices(&world))),
            PropertyKind::SettledInvariant => {
                settled::value_after(self.machine, property, self.builder.choices(), &world).ok_or_else(
                    || {
                        let reason = "too many worlds follow this one to tell whether it is settled";
                        (format!("this cannot be decided: {source}"), vec![reason.to_owned()])
                    },
                )?
            }
            _ => self.machine.holds(property, &world),
        };
        value.map_err(|fault| (format!("this has a runtime error: {source}"), vec![fault_text(&fault)]))
    }

    /// Takes the one firing that a step means.
    pub(crate) fn fire(&mut self, step: &Step) -> Result<(), Failure> {
        if let StepKind::Fire { rule, select } = step.kind
            && let Some(down) = self.implied_down(rule, select)
        {
            self.take(&down)?;
        }

        let program = self.machine.program();
        let matching: Vec<Choice> = self.matching(step)?;
        if let Some(position) = step.alternative {
            let all: Vec<Choice> = self.oldest_first(matching);
            let too_few = || {
                let message = format!("this matches only {}", amount(all.len() as u64, "possible step"));
                (message, vec![format!("possible here: {}", list(program, &all))])
            };
            return self.take(all.get(position).ok_or_else(too_few)?);
        }

        let mut selected: Vec<&Choice> = matching.iter().collect();
        keep_oldest(program, &mut selected);
        if let [choice] = selected.as_slice() {
            return self.take(choice);
        }
        let several: Vec<Choice> = selected.into_iter().cloned().collect();
        Err((
            format!("this matches {} possible steps: specify which one", several.len()),
            vec![
                format!("it could be {}", list(program, &several)),
                "if no pattern tells them apart, `choosing alternative(1)` takes the oldest".to_owned(),
            ],
        ))
    }

    /// The enabled firings that fit a step and its values after `choosing`. There is at least one.
    pub(crate) fn matching(&self, step: &Step) -> Result<Vec<Choice>, Failure> {
        let program = self.machine.program();
        let (rule, select): (RuleId, Option<FuncId>) = match (&step.kind, program.start) {
            (StepKind::Fire { rule, select }, _) => (*rule, Some(*select)),
            (_, Some(start)) => (start, None),
            (_, None) => return Err(("this system has only one initial world".to_owned(), Vec::new())),
        };

        let world = self.world()?;
        let choices = self.machine.choices(&world);
        let enabled: Vec<Choice> = choices.enabled.into_iter().filter(|choice| choice.rule == rule).collect();
        let value = |func: FuncId, args: &[Value]| {
            let faults = |fault: Fault| ("the step has a runtime error".to_owned(), vec![fault_text(&fault)]);
            self.machine.evaluate(&world, func, args).map_err(faults)
        };
        let wanted: Vec<Value> =
            step.choosing.iter().map(|func| value(*func, &[])).collect::<Result<_, _>>()?;

        let mut selected: Vec<Choice> = Vec::new();
        for choice in &enabled {
            let chosen = choice.chosen(program).filter_map(|(ty, it)| match program.is_notice(ty) {
                true => it.fields().first(),
                false => (!program.is_hidden_ty(ty)).then_some(it),
            });
            let fits: Option<Value> = select.map(|func| value(func, choice.drawn(program))).transpose()?;
            if fits != Some(Value::Bool(false)) && chosen.take(wanted.len()).eq(&wanted) {
                selected.push(choice.clone());
            }
        }
        if !selected.is_empty() {
            return Ok(selected);
        }

        let mut details = vec![if enabled.is_empty() {
            format!("no `{}` is possible here", rule_name(program, rule))
        } else {
            format!("possible here: {}", list(program, &enabled))
        }];
        if !wanted.is_empty() {
            details
                .push("a handler must be able to choose the values after `choosing`, in their order".into());
        }
        let faults = choices.faults.iter().filter(|(id, _)| *id == rule);
        details.extend(faults.map(|(_, fault)| fault_text(fault)));
        Err(("this step is not possible here".to_owned(), details))
    }

    /// Firings in the order in which `alternative` counts them: that in which their packets were sent, or
    /// their waits began.
    pub(crate) fn oldest_first(&self, mut choices: Vec<Choice>) -> Vec<Choice> {
        choices.cold_sort_by_key(|choice| {
            let sent: Option<usize> = self.builder.drawn_packet(choice).map(|packet| packet.id);
            (sent, choice.ticket(self.machine.program()).cloned())
        });
        choices
    }

    /// The step of `down` that a request of a new process waits for, if this step delivers one.
    fn implied_down(&self, rule: RuleId, select: FuncId) -> Option<Choice> {
        let program = self.machine.program();
        let calls = program.calls.as_ref().filter(|_| self.adds_down)?;
        let draws_packet =
            matches!(&program.network.rules[rule].binders[..], [it] if it.ty == program.special.packet);
        if !draws_packet || !program.fires(rule, |fire| matches!(fire, Fire::Deliver(_))) {
            return None;
        }

        let world = self.builder.world()?;
        let is_selected = |packet: &&Value| {
            calls.has_living_sender(packet)
                && self.machine.evaluate(world, select, std::slice::from_ref(packet)) == Ok(Value::Bool(true))
        };
        let packets = world.packets();
        let [caller, watcher, ..] = packets.iter().find(is_selected)?.fields() else { return None };

        self.machine.choices(world).enabled.into_iter().find(|choice| {
            let mut notices = choice.chosen(program).filter(|(ty, _)| program.is_notice(*ty));
            notices.any(|(_, notice)| notice.fields()[0] == *caller) && choice.args[0] == *watcher
        })
    }

    /// Takes a step, which must not have a runtime error.
    pub(crate) fn take(&mut self, choice: &Choice) -> Result<(), Failure> {
        self.builder.step(choice);
        let fault = self.builder.trace().steps.last().and_then(|step| step.fault.clone());
        fault.map_or(Ok(()), |fault| Err((format!("this step has a runtime error: {fault}"), Vec::new())))
    }
}
