//! Plays the steps of tests and scripts. A step selects one firing of a rule; an expectation is evaluated in the world
//! that the steps before it have reached.

use crate::check::evidence::facts;
use crate::check::time::differ_only_in_time;
use crate::internal::assert_verified;
use crate::results::TestOutcome;
use crate::session::Session;
use crate::trace::{Builder, Layer, Trace, fault_text, list};
use verdi_core::{
    ColdSort, Expect, Fire, FuncId, Property, PropertyId, PropertyKind, PropertyPart, RuleId, Span, Value,
};
use verdi_hir::lower::{LoweredTest, StepKind};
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
            StepKind::Fire { .. } => None,
        })
        .collect();
    let machine = Machine::new(Interp::new(program));
    let mut player = Player { session, machine: &machine, builder: Builder::new(&machine), adds_down };
    // Where a test says nothing, it takes the first element.
    let first = player
        .builder
        .world()
        .filter(|world| !machine.has_started(world))
        .map(|world| machine.choices(world));
    first.iter().flat_map(|choices| choices.enabled.first()).for_each(|start| player.builder.step(start));
    if let Some(fault) = player.builder.trace().steps.first().and_then(|step| step.fault.clone()) {
        let span = lowered.steps.first().map_or(Span::default(), |step| step.span);
        let message = format!("the initial world cannot be computed: {fault}");
        let outcome = TestOutcome::Failed { span, message, details: Vec::new() };
        return (outcome, player.builder.finish(layer));
    }
    for (step, expectation) in lowered.steps.iter().zip(expectations) {
        let result = match (&step.kind, expectation) {
            (StepKind::Fire { rule, select }, _) => player.fire(*rule, *select, &step.choosing),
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
fn keep_oldest(program: &verdi_core::Program, choices: &mut Vec<&Choice>) {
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
type Failure = (String, Vec<String>);

struct Player<'a> {
    session: &'a Session,
    machine: &'a Machine,
    builder: Builder<'a>,
    adds_down: bool,
}

impl Player<'_> {
    fn world(&self) -> Result<World, Failure> {
        self.builder
            .world()
            .cloned()
            .ok_or_else(|| ("the previous step had a runtime error".to_owned(), Vec::new()))
    }

    fn expect(&mut self, property: PropertyId) -> Result<(), Failure> {
        let world = self.world()?;
        let source = one_line(self.session.files.slice(self.machine.program().properties[property].span));
        let source = source.strip_prefix("expect ").unwrap_or(&source);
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

    /// Takes the one enabled firing of a rule for which `select` is true.
    fn fire(&mut self, rule: RuleId, select: FuncId, choosing: &[FuncId]) -> Result<(), Failure> {
        if let Some(down) = self.implied_down(rule, select) {
            self.take(&down)?;
        }

        let world = self.world()?;
        let choices = self.machine.choices(&world);
        let enabled: Vec<Choice> = choices.enabled.into_iter().filter(|choice| choice.rule == rule).collect();
        let mut selected: Vec<&Choice> = Vec::new();
        let program = self.machine.program();
        let value = |func: FuncId, args: &[Value]| {
            let faults = |fault: Fault| ("the step has a runtime error".to_owned(), vec![fault_text(&fault)]);
            self.machine.evaluate(&world, func, args).map_err(faults)
        };
        let wanted: Vec<Value> = choosing.iter().map(|func| value(*func, &[])).collect::<Result<_, _>>()?;
        for choice in &enabled {
            let chosen = choice.chosen(program).filter(|(ty, _)| !program.is_ticket(*ty));
            let chosen = chosen.map(|(ty, it)| if program.is_notice(ty) { &it.fields()[0] } else { it });
            if value(select, choice.drawn(program))? == Value::Bool(true)
                && chosen.take(wanted.len()).eq(&wanted)
            {
                selected.push(choice);
            }
        }
        keep_oldest(program, &mut selected);
        match selected.as_slice() {
            [choice] => self.take(choice),
            [] => {
                let mut details = vec![if enabled.is_empty() {
                    format!("no `{}` is possible here", program.network.rules[rule].name)
                } else {
                    format!("possible here: {}", list(program, &enabled))
                }];
                if !wanted.is_empty() {
                    details.push(
                        "a handler must be able to choose the values after `choosing`, in their order".into(),
                    );
                }
                let faults = choices.faults.iter().filter(|(id, _)| *id == rule);
                details.extend(faults.map(|(_, fault)| fault_text(fault)));
                Err(("this step is not possible here".to_owned(), details))
            }
            several => {
                let several: Vec<Choice> = several.iter().copied().cloned().collect();
                Err((
                    format!("this matches {} possible steps: specify which one", several.len()),
                    vec![format!("it could be {}", list(program, &several))],
                ))
            }
        }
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

    fn take(&mut self, choice: &Choice) -> Result<(), Failure> {
        self.builder.step(choice);
        let fault = self.builder.trace().steps.last().and_then(|step| step.fault.clone());
        fault.map_or(Ok(()), |fault| Err((format!("this step has a runtime error: {fault}"), Vec::new())))
    }
}
