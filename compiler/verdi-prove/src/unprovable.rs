//! Runs that show that an invariant has no proof. A proof covers more runs than a check. If one of them
//! violates an invariant, no supporting invariant can help, and the search for one can be skipped.
//!
//! The runs are random, with fixed seeds. Each drops one assumption of the check, which reports then name.
//!
//! If only timing excludes such a run, `verdic prove` points the user to `verdic check`. It does the same for
//! a system that is too large (`verdi-logic/src/size.rs`), and for claims that it does not try
//! (`verdi-driver/src/prove/skipped.rs`).

use crate::arguments::constant;
use crate::instance::{add_texts, evaluate, int, set_numbers, with_slips_only};
use crate::self_test::{Claimed, Refutation, Violated, run, violated};
use crate::structure::claims_of;
use crate::timing::{limit_first_clocks, lower_timed};
use std::borrow::Cow;
use verdi_core::PacketStore;
use verdi_hir::hir::{Check, System, Ty};
use verdi_hir::lower;
use verdi_interp::Interp;
use verdi_logic::uses_packet_order;
use verdi_machine::{Choice, Fired, Machine, Model};

/// The numbers in the inputs of each instance with other inputs.
const NUMBERS: [[i64; 4]; 2] = [[1, 2, 0, 3], [-1, 100, 0, 1]];
/// The nodes of each kind, in each instance with other arguments.
const NODES: [usize; 4] = [2, 3, 1, 4];
const PACKETS_MAX: u64 = 16;

/// A check that assumes a timing or an order usually needs it, so these get more runs.
const LIKELY_FACTOR: usize = 16;
/// The choices that a run may list on average. An input with many fields has thousands in every world.
const CHOICES_PER_RUN: usize = 1_000;

/// What a check assumes and a proof ignores, besides bounds, constraints and `ordered`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ignored {
    /// `tick`, `delay`, `late`, the number of slips, and the durations of timers and waits.
    Timing,
    /// The order of the packets in the queues of its network, if no invariant describes it.
    Order,
    /// Its numbers of nodes, and the other arguments that the proof leaves open.
    Arguments,
    /// Its domains, `only` and `clients`.
    Inputs,
}

/// Finds at most one violation of each invariant, in about so many `runs` for each assumption. A run without
/// an [`Ignored`] assumption only goes beyond the bounds, constraints and `ordered` of the check.
pub fn find_unprovable(
    claimed: Claimed<'_>,
    runs: usize,
    stop: &dyn Fn() -> bool,
) -> Vec<(Option<Ignored>, Refutation)> {
    let Some(system) = claimed.program.system_of(&claimed.check.subject) else { return Vec::new() };
    let system = &claimed.program.systems[system];
    let mut search = Search { claimed, system, open: claimed.invariants.to_vec(), random: 1, stop };
    let mut found = Vec::new();

    for ignored in
        [None, Some(Ignored::Timing), Some(Ignored::Order), Some(Ignored::Arguments), Some(Ignored::Inputs)]
    {
        let checks = search.checks_without(ignored);
        let factor =
            if matches!(ignored, Some(Ignored::Timing | Ignored::Order)) { LIKELY_FACTOR } else { 1 };
        for check in &checks {
            while let Some(refutation) = search.refute_one(check, ignored, runs * factor / checks.len()) {
                found.push(match ignored.and_then(|_| search.with_all_assumptions(&refutation)) {
                    Some(own) => (None, own),
                    None => (ignored, refutation),
                });
            }
        }
    }
    found
}

struct Search<'a> {
    claimed: Claimed<'a>,
    system: &'a System,
    /// The invariants that no run has violated yet.
    open: Vec<&'a str>,
    random: u64,
    stop: &'a dyn Fn() -> bool,
}

impl Search<'_> {
    /// The instances in which to try runs without an assumption. None if the check does not make it.
    fn checks_without(&mut self, ignored: Option<Ignored>) -> Vec<Check> {
        let Claimed { program, check, network, arguments, time, .. } = self.claimed;
        let own = with_slips_only(check);
        let network = &program.networks[network];
        let ignores_order =
            network.packets == PacketStore::Fifo && !uses_packet_order(program, self.system, network);
        match ignored {
            None => vec![own],
            Some(Ignored::Timing) if time.clocks.is_some() => vec![own],
            Some(Ignored::Order) if ignores_order => vec![own],
            Some(Ignored::Arguments)
                if (0..self.system.params.len()).any(|at| arguments.get(at).is_none()) =>
            {
                let with =
                    |count| self.claimed.with_other_arguments(self.system, Some(count), &mut self.random);
                NODES.map(with).into()
            }
            Some(Ignored::Inputs) if !self.system.members.inputs.is_empty() => {
                NUMBERS.iter().map(|numbers| self.with_other_inputs(own.clone(), numbers)).collect()
            }
            _ => Vec::new(),
        }
    }

    fn with_other_inputs(&self, mut check: Check, numbers: &[i64]) -> Check {
        check.clients = Some(constant(int(self.system, 2)));
        set_numbers(self.system, &mut check, numbers);
        add_texts(&mut check);

        // An input that `only` leaves out may have no domains.
        let allowed = (0..).zip(&self.system.members.inputs).filter(|(at, input)| {
            !check.leaves_out(*at) || input.fields.iter().all(|(_, ty)| matches!(ty, Ty::Int | Ty::Bool))
        });
        check.only = Some(allowed.map(|(at, _)| at).collect());
        check
    }

    /// A run that violates an open invariant, which is then no longer open.
    fn refute_one(&mut self, check: &Check, ignored: Option<Ignored>, runs: usize) -> Option<Refutation> {
        if self.open.is_empty() || (self.stop)() {
            return None;
        }
        let claims = claims_of(&self.system.members, check.span, |name, _| self.open.contains(&name));
        let check = Check { claims, ..check.clone() };
        let machine = self.machine(&check, ignored)?;

        let mut choices_left = runs * CHOICES_PER_RUN;
        for _ in 0..runs {
            let mut listed = 0;
            let (choices, found) = run(&machine, &mut self.random, &mut listed, self.stop);

            // The machine also has the monitors that an open invariant reads.
            if let Some(found) = found
                && let Some(at) =
                    self.open.iter().position(|it| machine.program().properties[found.0].name == *it)
            {
                self.open.remove(at);
                let (choices, (property, fault)) = shorten(&machine, choices, found, self.stop);
                return Some(Refutation { check, machine, property, choices, fault });
            }
            choices_left = choices_left.checked_sub(listed).filter(|_| !(self.stop)())?;
        }
        None
    }

    /// Repeats a run in the instance of the check. A run that was free to break an assumption may not have
    /// done so, and then the assumption is not to blame.
    fn with_all_assumptions(&self, other: &Refutation) -> Option<Refutation> {
        let check = Check { claims: other.check.claims.clone(), ..with_slips_only(self.claimed.check) };
        let machine = self.machine(&check, None)?;

        // The two instances may number their rules differently.
        let own_choice = |choice: &Choice| {
            let name = &other.machine.program().network.rules[choice.rule].name;
            let (rule, _) = machine.program().network.rules.iter().find(|(_, it)| it.name == *name)?;
            Some(Choice { rule, args: choice.args.clone() })
        };
        let choices = Vec::from_iter(other.choices.iter().filter_map(own_choice));
        let (choices, (property, fault)) = replay(&machine, choices)?;

        let name = &other.machine.program().properties[other.property].name;
        let is_same = machine.program().properties[property].name == *name;
        is_same.then_some(Refutation { check, machine, property, choices, fault })
    }

    /// `None` if the check has no instance that a proof covers.
    fn machine(&self, check: &Check, ignored: Option<Ignored>) -> Option<Machine> {
        let Claimed { program, network, time, limits, .. } = self.claimed;
        let mut program = Cow::Borrowed(program);
        if ignored == Some(Ignored::Order) {
            program.to_mut().networks[network].packets = PacketStore::Bag;
        }

        let options = lower::Options {
            network: Some(network),
            packets_max: Some(PACKETS_MAX),
            without: limits.without.clone(),
            ignores_durations: ignored == Some(Ignored::Timing),
            ..lower::Options::default()
        };
        let mut lowered = match ignored {
            Some(Ignored::Timing) => lower_timed(&program, check, time, options)?.program,
            _ => lower::lower_check(&program, check, &options, &evaluate).ok()?.program,
        };
        limit_first_clocks(&mut lowered);

        let has_nodes = lowered.kinds.values().all(|kind| !kind.nodes.is_empty());
        has_nodes.then(|| Machine::without_keys(Interp::new(lowered)))
    }
}

/// Leaves out one step after another, as long as the run still violates its invariant.
fn shorten(
    machine: &Machine,
    mut choices: Vec<Choice>,
    mut found: Violated,
    stop: &dyn Fn() -> bool,
) -> (Vec<Choice>, Violated) {
    let mut at = 0;
    while at < choices.len() && !stop() {
        let others = [&choices[..at], &choices[at + 1..]].concat();
        match replay(machine, others).filter(|(_, again)| again.0 == found.0) {
            Some(shorter) => (choices, found) = shorter,
            None => at += 1,
        }
    }
    (choices, found)
}

/// Takes those of some steps that are enabled, up to the first violation. `None` if there is no violation.
fn replay(machine: &Machine, choices: Vec<Choice>) -> Option<(Vec<Choice>, Violated)> {
    let mut world = machine.initial().ok()?;
    let mut taken = Vec::new();
    for choice in choices {
        if machine.is_enabled(&world, &choice)
            && let Fired::World(after) = machine.fire(&world, &choice)
        {
            world = after;
            taken.push(choice);
            if let Some(found) = violated(machine, &world) {
                return Some((taken, found));
            }
        }
    }
    None
}
