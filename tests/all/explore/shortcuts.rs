//! The analysis of symmetry, its guard and its hashes, on programs that were written to break them. The plain search is the judge.

use std::panic::catch_unwind;
use std::sync::Arc;
use verdi_core::{Program, reduce};
use verdi_explore::{Asymmetry, Coverage, Go, Options, Outcome, StopReason, explore_indexed};
use verdi_interp::Interp;
use verdi_jit::{CompiledMachine, Jit};
use verdi_machine::Machine;
use verdi_tests::shortcuts::{with_jumps_in_loops, with_loops_over_nodes, with_nearly_equal_values};
use verdi_tests::{agree, models, on_all_cores, root, seeds};

const CAUGHT: Coverage = Coverage::Stopped(StopReason::Asymmetry(Asymmetry::Distinguished));

/// Searches of one program that count all its worlds.
struct Searches {
    machine: Machine,
    jit: Arc<Jit>,
}

impl Searches {
    fn of(program: &Program) -> Self {
        // Compiling would take longer than these searches.
        let jit = Arc::new(Jit::compiling_after(u32::MAX, program.clone()));
        Self { machine: Machine::new(Interp::new(program.clone())), jit }
    }

    fn with(&self, options: Options) -> Outcome {
        let model = || CompiledMachine::new(&self.machine, Arc::clone(&self.jit));
        explore_indexed(model, &Options { count_all: true, ..options }, &mut |_| Go::On)
    }

    /// A search that takes all nodes of each kind to be interchangeable from the start, whatever the analysis says.
    fn trusting(&self, few_renamings: u64) -> Outcome {
        let kinds = self.machine.program().kinds.values().filter(|kind| kind.nodes.len() > 1);
        let interchangeable =
            kinds.map(|kind| kind.nodes.iter().map(|node| node.as_u32()).collect()).collect();
        self.with(Options { interchangeable, large_from: 0, few_renamings, ..Options::default() })
    }
}

/// Tests the program of each seed, and lists all that fail.
fn for_seeds<T: Send>(
    seeds: impl IntoIterator<Item = u64>,
    write: fn(u64) -> String,
    test: fn(&Program) -> T,
) -> Vec<T> {
    let seeds: Vec<u64> = seeds.into_iter().collect();
    let results = on_all_cores(&seeds, |seed| {
        catch_unwind(|| test(&models::of_text(&write(*seed)).pop().expect("there is a check").1))
            .map_err(|_| *seed)
    });
    let failed: Vec<u64> = results.iter().filter_map(|result| result.as_ref().err().copied()).collect();
    assert!(failed.is_empty(), "seeds {failed:?} fail. The first one is\n{}", write(failed[0]));
    results.into_iter().flatten().collect()
}

#[test]
fn the_guard_alone_catches_what_depends_on_the_order_of_nodes() {
    for name in ["sum_hides_order", "own_key_hides_order", "deadlock_sees_outputs", "history_switched_off"] {
        let (_, program) = models::of(&root().join(format!("tests/suite/shortcuts/{name}.verdi"))).remove(0);
        assert_eq!(Searches::of(&program).trusting(24).coverage, CAUGHT, "{name}");
    }
}

#[test]
fn the_guard_still_notices_a_rare_step_late_in_a_search() {
    let text = "system Late {
      node Peer[4] { }
      node Boss {
        input Tick | Prefer(peer: Peer) | Choose
        state ticks: int = 0
        state preferred: Option<Peer> = None
        state is_first: bool = false
        on input Tick when ticks < 3000 { ticks := ticks + 1 }
        on input Prefer(peer) { preferred := Some(peer) }
        on input Choose when ticks == 3000 { is_first := preferred == Peer.first() }
      }
    }
    check \"late\" Late { under async }";
    let (_, program) = models::of_text(text).remove(0);
    assert_eq!(Searches::of(&program).trusting(24).coverage, CAUGHT);
}

/// Whether the analysis accepts the loops of a program, and whether the guard does.
fn judge_loops(program: &Program) -> (bool, bool) {
    let searches = Searches::of(program);
    let (is_accepted, trusting) = (!reduce::symmetry(program).groups.is_empty(), searches.trusting(24));
    if trusting.coverage == CAUGHT {
        assert!(!is_accepted, "the analysis accepts what the guard refutes");
        return (false, false);
    }
    agree::assert_same("the guard has noticed nothing", &trusting, &searches.with(Options::default()));
    (is_accepted, true)
}

fn compare_loops(seeds: impl IntoIterator<Item = u64>, write: fn(u64) -> String) {
    let judged = for_seeds(seeds, write, judge_loops);
    for sort in [(true, true), (false, true), (false, false)] {
        let count = judged.iter().filter(|judged| **judged == sort).count();
        assert!(count * 10 > judged.len(), "only {count} programs are {sort:?}");
    }
}

#[test]
fn loops_over_nodes_fool_neither_the_analysis_nor_the_guard() {
    compare_loops(0..600, with_loops_over_nodes);
}

#[test]
fn break_and_continue_fool_neither_the_analysis_nor_the_guard() {
    compare_loops(seeds(1_600), with_jumps_in_loops);
}

fn compare_values(program: &Program) {
    let searches = Searches::of(program);
    let plain = searches.with(Options::default());
    for few_renamings in [0, u64::MAX] {
        let trusting = searches.trusting(few_renamings);
        agree::assert_same("with interchangeable nodes", &trusting, &plain);
    }
}

#[test]
fn nearly_equal_values_are_told_apart() {
    for_seeds(0..40, with_nearly_equal_values, compare_values);
}

#[test]
#[ignore = "soak"]
fn thousands_of_programs_agree_with_the_plain_search() {
    compare_loops(seeds(20_000), with_loops_over_nodes);
    for_seeds(seeds(2_000), with_nearly_equal_values, compare_values);
}
