//! `refines … by { … }` agrees with a direct comparison of two generated transition tables.

use std::collections::BTreeSet;
use std::fmt::Write;
use verdi_driver::options::CheckOptions;
use verdi_runtime::Random;
use verdi_tests::run::check_text;
use verdi_tests::{assert_reached, seeds};

/// The numbers of states of a specification and of a design. Both begin in state 0.
const ABSTRACT_STATES: usize = 3;
const CONCRETE_STATES: usize = 5;

/// The inputs that both systems have. Each system has one more, which comes after these.
const SHARED: [&str; 2] = ["Left", "Right"];

#[derive(Clone, Copy)]
struct Transition {
    from: usize,
    input: usize,
    to: usize,
    /// The value of the output, or 0 if there is none.
    output: usize,
}

#[derive(PartialEq)]
enum Event {
    Input(usize),
    Output(usize),
}

impl Transition {
    fn random(random: &mut Random, states: usize) -> Self {
        let [from, input, to, output] = [states, SHARED.len() + 1, states, 3].map(|end| below(random, end));
        Self { from, input, to, output }
    }

    fn events(self) -> Vec<Event> {
        let input = (self.input < SHARED.len()).then_some(Event::Input(self.input));
        input.into_iter().chain((self.output > 0).then_some(Event::Output(self.output))).collect()
    }
}

fn below(random: &mut Random, end: usize) -> usize {
    (random.draw() % end as u64) as usize
}

struct Pair {
    specification: Vec<Transition>,
    design: Vec<Transition>,
    /// The state of the specification for each state of the design.
    mapping: Vec<usize>,
    steps: usize,
}

impl Pair {
    /// Most transitions of the design are drawn until they fit, so that both verdicts are common.
    fn random(seed: u64) -> Self {
        let random = &mut Random::new(seed);
        let specification = (0..14).map(|_| Transition::random(random, ABSTRACT_STATES)).collect();
        let mut mapping = Vec::from_iter((0..CONCRETE_STATES).map(|_| below(random, ABSTRACT_STATES)));
        mapping[0] = usize::from(random.chance(0.05));

        let mut pair = Self { specification, design: Vec::new(), mapping, steps: 1 + below(random, 3) };
        while pair.design.len() < 9 {
            let transition = Transition::random(random, CONCRETE_STATES);
            if pair.fits(transition) || random.chance(0.04) {
                pair.design.push(transition);
            }
        }
        pair
    }

    fn fits(&self, transition: Transition) -> bool {
        let [from, to] = [transition.from, transition.to].map(|state| self.mapping[state]);
        self.has_path(from, to, &transition.events(), self.steps)
    }

    /// Whether the specification gets from one state to another with exactly these events.
    fn has_path(&self, from: usize, to: usize, events: &[Event], steps: usize) -> bool {
        let begins_path = |first: &Transition| {
            let rest = events.strip_prefix(first.events().as_slice());
            first.from == from && rest.is_some_and(|rest| self.has_path(first.to, to, rest, steps - 1))
        };
        from == to && events.is_empty() || steps > 0 && self.specification.iter().any(begins_path)
    }

    fn refines(&self) -> bool {
        let mut reached = BTreeSet::from([0]);
        for _ in 0..CONCRETE_STATES {
            for transition in &self.design {
                if reached.contains(&transition.from) {
                    reached.insert(transition.to);
                }
            }
        }
        self.mapping[0] == 0 && self.design.iter().all(|it| !reached.contains(&it.from) || self.fits(*it))
    }

    fn text(&self) -> String {
        let Self { specification, design, mapping, steps } = self;
        let systems = system_text("Spec", "Act", specification) + &system_text("Design", "Hidden", design);
        let claim = format!("refines Spec under async by {{ N.x = {mapping:?}[N.x]; steps = {steps} }}");
        format!("{systems}check \"pair\" Design {{ under async; {claim} }}\n")
    }
}

fn system_text(name: &str, own_input: &str, transitions: &[Transition]) -> String {
    let inputs = [SHARED[0], SHARED[1], own_input];
    let mut text = format!("system {name} {{ node N {{\ninput {}\n", inputs.join(" | "));
    text += "output Shown(value: int)\nstate x: int = 0\n";

    for (at, input) in inputs.iter().enumerate() {
        let own = Vec::from_iter(transitions.iter().filter(|it| it.input == at));
        if own.is_empty() {
            continue;
        }
        let sources = Vec::from_iter(own.iter().map(|it| it.from));
        let table = Vec::from_iter(own.iter().map(|it| (it.from, it.to, it.output)));
        let _ = writeln!(
            text,
            "on input {input} when x in {sources:?} {{
               choose (target, value) in [(b, v) for (a, b, v) in {table:?} if a == x]
               x := target
               if value > 0 {{ output Shown(value) }}
             }}"
        );
    }
    text + "} }\n"
}

#[test]
fn generated_designs_refine_their_specifications_exactly_if_their_tables_do() {
    let mut counts = [0, 0];
    for seed in seeds(240) {
        let pair = Pair::random(seed);
        let text = pair.text();
        let checked = check_text(&text, &CheckOptions::default());

        let mut rows = checked.report.checks.iter().flat_map(|check| &check.rows);
        let verdict = rows.find(|row| row.property.starts_with("refines")).map(|row| row.verdict.name());
        let expected = if pair.refines() { "exhaustive" } else { "violated" };
        assert_eq!(verdict, Some(expected), "seed {seed}:\n{text}\n{}", checked.rendered);
        counts[usize::from(pair.refines())] += 1;
    }

    assert_reached("designs that do not refine", counts[0], 3);
    assert_reached("designs that refine", counts[1], 3);
}
