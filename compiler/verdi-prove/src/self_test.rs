//! A second opinion on a proof: random runs of the interpreter, in larger instances than those that the proof looked at.
//!
//! It uses nothing of the translation to formulas. Its amount is fixed and its choices are seeded, so it always has the same result.

use crate::arguments::{Arguments, constant, set_argument, sizes};
use crate::instance::{argument, int, is_of_limit, next, set_numbers, unbounded};
use crate::structure::claims_of;
use crate::timing::lower_timed;
use smol_str::SmolStr;
use verdi_core::{PropertyId, PropertyKind};
use verdi_hir::hir::{self, Check, NetworkId};
use verdi_hir::lower;
use verdi_interp::Interp;
use verdi_logic::Time;
use verdi_machine::{Choice, Fault, Fired, Machine, Model, World};

/// The numbers in the inputs of each instance.
const NUMBERS: [[i64; 4]; 4] = [[0, 1, 2, 3], [1, -1, 0, 100], [2, 1 << 40, -7, 1], [-(1 << 40), 0, 5, 6]];
/// How many nodes the largest kind of an instance has.
const NODES: std::ops::RangeInclusive<usize> = 5..=8;
/// How many choices of arguments are tried. Most may violate what the system requires.
const TRIES: usize = 24;
/// The runs of an instance, and their length.
const RUNS: usize = 6;
const STEPS: usize = 48;
/// The runs of an instance end once they have listed so many choices. An input with many fields has thousands in every world.
const CHOICES_MAX: usize = 200_000;
const PACKETS_MAX: u64 = 64;
/// How likely a rule is in a run, compared with the others. One run floods the network, and another delivers everything at once.
const WEIGHTS: [usize; 3] = [1, 6, 36];

/// What a proof claims.
#[derive(Clone, Copy, Debug)]
pub struct Claimed<'a> {
    /// The program.
    pub program: &'a hir::Program,
    /// A check of the system, with the arguments of the proof.
    pub check: &'a Check,
    /// The network.
    pub network: NetworkId,
    /// The arguments that the proof is for. Other values are tried for the other parameters.
    pub arguments: &'a Arguments,
    /// How time passes in the proof.
    pub time: Time<'a>,
    /// The names of the invariants.
    pub invariants: &'a [&'a str],
    /// What a proof by hand leaves out.
    pub limits: &'a Limits,
}

/// The runs that a proof by hand is limited to.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Limits {
    /// The parameters that it requires something of. They keep the arguments of the check.
    pub params: Vec<SmolStr>,
    /// The inputs that it leaves out.
    pub without: Vec<SmolStr>,
}

/// The result of [`self_test`].
pub enum Tested {
    /// No run violates an invariant.
    Passed,
    /// One does, so the proof is wrong.
    Refuted(Box<Refutation>),
    /// The caller stopped the test.
    Stopped,
}

/// A run that violates an invariant.
pub struct Refutation {
    /// The instance, as a check.
    pub check: Check,
    /// Its transition system.
    pub machine: Machine,
    /// The invariant.
    pub property: PropertyId,
    /// The steps.
    pub choices: Vec<Choice>,
    /// The fault of the invariant, if it has no value in the last world.
    pub fault: Option<Fault>,
}

/// Looks for a run that violates what was proved, until `stop` is true.
pub fn self_test(claimed: Claimed<'_>, stop: &dyn Fn() -> bool) -> Tested {
    let mut random = 1;
    for (check, machine) in claimed.instances(&mut random) {
        let mut listed = 0;
        for _ in 0..RUNS {
            if listed > CHOICES_MAX {
                break;
            }
            let (choices, violated) = run(&machine, &mut random, &mut listed, stop);
            if let Some((property, fault)) = violated {
                return Tested::Refuted(Box::new(Refutation { check, machine, property, choices, fault }));
            }
            if stop() {
                return Tested::Stopped;
            }
        }
    }
    Tested::Passed
}

impl Claimed<'_> {
    /// An instance for each row of [`NUMBERS`]. If too few fulfil the requirements, that of the check takes the place of the others.
    fn instances(&self, random: &mut u64) -> Vec<(Check, Machine)> {
        let Some(system) = self.program.system_of(&self.check.subject) else { return Vec::new() };
        let system = &self.program.systems[system];
        let has_sizes = !sizes(self.program, system).is_empty();
        let mut instances = Vec::new();
        for attempt in 0..TRIES {
            let Some(numbers) = NUMBERS.get(instances.len()) else { break };
            let check = self.with_other_arguments(system, NODES.clone().rev().nth(attempt), random);
            instances.extend(self.instance(system, check, numbers).filter(|(_, machine)| {
                let counts = machine.program().kinds.values().map(|kind| kind.nodes.len());
                !has_sizes || counts.max().is_some_and(|most| NODES.contains(&most))
            }));
        }
        let left = NUMBERS[instances.len()..].iter();
        instances.extend(left.filter_map(|numbers| self.instance(system, unbounded(self.check), numbers)));
        instances
    }

    /// The check with other values for the parameters that the proof leaves open. Those that count nodes are `count`, or random.
    pub(crate) fn with_other_arguments(
        &self,
        system: &hir::System,
        count: Option<usize>,
        random: &mut u64,
    ) -> Check {
        let mut check = unbounded(self.check);
        let sizes = sizes(self.program, system);
        for (position, param) in system.params.iter().enumerate() {
            let is_size = sizes.contains(&position);
            let number = count.filter(|_| is_size).unwrap_or_else(|| 1 + next(random, *NODES.end()));
            if self.arguments.get(position).is_none()
                && !self.limits.params.contains(&param.name)
                && let Some(value) = argument(system, &param.ty, (number, self.time.unit_us), is_size, random)
            {
                set_argument(self.program, &mut check.subject, position, value);
            }
        }
        check
    }

    /// The instance of a check, with these numbers in its inputs. `None` if there is none, or if it lacks a kind of nodes.
    fn instance(&self, system: &hir::System, mut check: Check, numbers: &[i64]) -> Option<(Check, Machine)> {
        check.claims = claims_of(&system.members, check.span, |name, _| self.invariants.contains(&name));
        check.clients = Some(constant(int(system, 2)));
        set_numbers(system, &mut check, numbers);
        let options = lower::Options {
            network: Some(self.network),
            packets_max: Some(PACKETS_MAX),
            without: self.limits.without.clone(),
            ..lower::Options::default()
        };
        let program = lower_timed(self.program, &check, self.time, options)?.program;
        let has_nodes = program.kinds.values().all(|kind| !kind.nodes.is_empty());
        has_nodes.then(|| (check, Machine::without_keys(Interp::new(program))))
    }
}

/// An invariant that is false, or that faults.
pub(crate) type Violated = (PropertyId, Option<Fault>);

/// The steps of a random run, and the invariant that ends it. `listed` counts the choices that were enabled.
pub(crate) fn run(
    machine: &Machine,
    random: &mut u64,
    listed: &mut usize,
    stop: &dyn Fn() -> bool,
) -> (Vec<Choice>, Option<Violated>) {
    let mut taken: Vec<Choice> = Vec::new();
    let Ok(mut world) = machine.initial() else { return (taken, None) };
    let rules = machine.program().network.rules.keys();
    let weights: Vec<usize> = rules.map(|_| WEIGHTS[next(random, WEIGHTS.len())]).collect();
    // A step that is taken again and again makes many copies of a packet, and large counts.
    let repeats = next(random, 3) == 0;
    let mut enabled = verdi_infer::sampled_choices(machine, &world, *random);
    let mut found = violated(machine, &world);
    for _ in 0..STEPS {
        *listed += enabled.len();
        if found.is_some() || *listed > CHOICES_MAX || stop() {
            break;
        }
        let again = taken.last().filter(|last| repeats && next(random, 6) > 0 && enabled.contains(last));
        let Some(choice) = again.or_else(|| choose(&enabled, &weights, random)).cloned() else { break };
        // Proofs say nothing of a step that faults.
        if let Fired::World(after) = machine.fire(&world, &choice) {
            world = after;
            taken.push(choice);
            (enabled, found) = (machine.choices(&world).enabled, violated(machine, &world));
        }
    }
    (taken, found)
}

/// A rule by its weight, and then any of its choices.
fn choose<'c>(enabled: &'c [Choice], weights: &[usize], random: &mut u64) -> Option<&'c Choice> {
    let by_rule = enabled.chunk_by(|one, other| one.rule == other.rule);
    let lots: Vec<&[Choice]> =
        by_rule.flat_map(|all| std::iter::repeat_n(all, weights[all[0].rule.as_u32() as usize])).collect();
    let choices = lots.get(next(random, lots.len()))?;
    choices.get(next(random, choices.len()))
}

pub(crate) fn violated(machine: &Machine, world: &World) -> Option<Violated> {
    let properties = machine.program().properties.iter();
    let mut invariants = properties.filter(|(_, property)| property.kind == PropertyKind::Invariant);
    invariants.find_map(|(id, _)| match machine.holds(id, world) {
        Ok(true) => None,
        Ok(false) if machine.failure(world, id).is_some_and(|it| is_of_limit(&it)) => None,
        Ok(false) => Some((id, None)),
        Err(fault) if is_of_limit(&fault) => None,
        Err(fault) => Some((id, Some(fault))),
    })
}
