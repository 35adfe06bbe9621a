//! The numbers of worlds agree with those of other tools.

use verdi_explore::{Answer, Coverage, Go, Options, Outcome, explore, explore_indexed};
use verdi_interp::Interp;
use verdi_machine::{IndexedMachine, Machine};
use verdi_tests::{agree, models, root};

/// A check of a model that other tools were run on.
fn peer(file: &str, title: &str) -> Machine {
    Machine::new(Interp::new(models::peer(file, title)))
}

/// The counts of a complete search.
fn counts(outcome: &Outcome) -> (u128, u128, u64) {
    assert_eq!(outcome.coverage, Coverage::Complete(Default::default()), "nothing bounds it");
    (outcome.stats.distinct, outcome.stats.transitions, outcome.stats.levels)
}

fn count_fast(machine: &Machine, workers: usize) -> (u128, u128, u64) {
    let options = Options { count_all: true, workers, ..Options::default() };
    counts(&explore_indexed(|| IndexedMachine::new(machine), &options, &mut |_| Go::On))
}

/// The number of distinct worlds of a check. All searches must agree on it, and on the other counts.
fn distinct(file: &str, title: &str) -> u128 {
    let machine = peer(file, title);
    let options = Options { count_all: true, ..Options::default() };
    let reference = counts(&explore(&machine, &options, &mut |_| Go::On));
    assert_eq!(count_fast(&machine, 1), reference, "{title}");
    assert_eq!(count_fast(&machine, 2), reference, "{title} with two workers");
    reference.0
}

#[test]
fn two_phase_commit_has_the_published_counts() {
    assert_eq!(distinct("two_phase.verdi", "2pc(3)"), 288);
    assert_eq!(distinct("two_phase.verdi", "2pc(5)"), 8_832);
}

#[test]
fn raft_has_the_published_counts() {
    assert_eq!(distinct("raft.verdi", "raft(1, 0, 0)"), 2_524);
    assert_eq!(distinct("raft.verdi", "raft(1, 0, 1)"), 3_379);
}

#[test]
fn lock_servers_have_the_published_counts() {
    assert_eq!(distinct("lock.verdi", "lock(2, 2)"), 306);
    assert_eq!(distinct("lock.verdi", "lock(3, 2)"), 6_318);
}

#[test]
fn a_run_is_the_same_if_further_workers_join_on_the_way() {
    let server = std::fs::read_to_string(root().join("tests/suite/peers/lock.verdi")).expect("it is there");
    // In words, in records, and with symmetry.
    for (locks, symmetric) in [(2, vec![]), (2, vec![vec![]]), (3, vec![vec![1, 2, 3]])] {
        let text = format!(
            "{server}check \"last\" LockServer(clients: 3, locks: {locks}) {{
               under async
               reaches last: Server.queue.len() == 1 && forall c in Client: c.left == 0
             }}"
        );
        let machine = Machine::new(Interp::new(models::of_text(&text).pop().expect("it has checks").1));
        let parents_max = if locks == 2 { 1 << 11 } else { 1 << 13 };
        let search = |workers| {
            let options =
                Options { workers, symmetric: symmetric.clone(), parents_max, ..Options::default() };
            let outcome = explore_indexed(|| IndexedMachine::new(&machine), &options, &mut |_| Go::On);
            (outcome.answers, outcome.stats.visited(), outcome.stats.transitions)
        };
        let alone = search(1);
        assert!(alone.0.iter().any(|answer| matches!(answer, Answer::Found(_))));
        assert!(alone.1 > 2 * parents_max, "{} worlds", alone.1);
        for workers in [2, 5] {
            assert_eq!(search(workers), alone, "{workers} workers, {symmetric:?}");
        }
    }
}

/// Checks that take the fast search several seconds, with their numbers of distinct worlds and of levels.
const LARGE: [(&str, &str, u128, u64); 10] = [
    ("lock.verdi", "lock(4, 2)", 184_464, 41),
    ("lock.verdi", "lock(3, 4)", 3_360_735, 61),
    ("lock.verdi", "lock(5, 2)", 8_078_616, 51),
    ("two_phase.verdi", "2pc(7)", 296_448, 23),
    ("two_phase.verdi", "2pc(8)", 1_745_408, 26),
    ("two_phase.verdi", "2pc(9)", 10_340_352, 29),
    ("raft.verdi", "raft(1, 1, 0)", 53_956, 23),
    ("raft.verdi", "raft(1, 1, 1)", 117_664, 19),
    ("raft.verdi", "raft(1, 2, 0)", 3_720_655, 33),
    ("raft.verdi", "raft(1, 2, 1)", 8_250_043, 30),
];

#[test]
#[ignore = "long"]
fn large_models_have_the_published_counts() {
    for (file, title, worlds, levels) in LARGE {
        let machine = peer(file, title);
        let counted = count_fast(&machine, 1);
        assert_eq!((counted.0, counted.2), (worlds, levels), "{title}");
        assert_eq!(count_fast(&machine, 2), counted, "{title} with two workers");
    }
}

#[test]
fn spent_inputs_are_not_run_and_still_reach_their_bound() {
    // After the first bid, only the last few inputs are enabled.
    let text = "system Auction {
      node House {
        state price: int = 0
        input Bid(price: int)
        on input Bid(offer) {
          choose fee in if price == 0 || offer > 295 { [0, 1] } else { [] }
          price := offer + fee
        }
      }
    }
    check \"it\" Auction { under async; bound input <= 1; domain Bid.price = 1..300 }";
    let (_, program) = models::of_text(text).remove(0);
    let reference = agree::reference_search(&program, 1_000, true).expect("it is small");
    assert_ne!(reference.coverage, Coverage::Complete(Default::default()));
    agree::assert_fast_search("an auction", &program, &reference);
}
