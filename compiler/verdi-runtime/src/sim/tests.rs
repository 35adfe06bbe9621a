use super::{Clients, Cluster, Failure, Outcome, Settings, What, write_history};
use crate::testing::{Add, Answer, FORBIDDEN, Numbers};
use std::collections::BTreeMap;
use std::time::Duration;

fn settings<const KEEPS: bool>(seed: u64) -> Settings<Numbers<KEEPS>> {
    let mut clients = Clients::new(4, (0..10_000).map(Add));
    clients.refused = |answer| *answer == Answer::AskAnother;
    Settings::new(seed, clients)
}

/// What was acknowledged must be at its place at the leader, and what was asked for after an answer behind it.
fn wrong<const KEEPS: bool>(outcome: &Outcome<Numbers<KEEPS>>) -> Option<String> {
    let Some(leader) = &outcome.states[0] else { return None };
    let (mut open, mut greatest) = (BTreeMap::new(), -1);
    for moment in &outcome.history {
        match &moment.what {
            What::Invoke(Add(number)) => {
                open.insert(moment.process, (*number, greatest));
            }
            What::Ok(Answer::Added { place }) => {
                let (number, before) = open[&moment.process];
                if leader.numbers.get(*place) != Some(&number) {
                    return Some(format!("{number} was acknowledged at {place}, and is not there"));
                }
                if *place <= before {
                    return Some(format!("{number} is at {place}, and {before} was acknowledged before"));
                }
                greatest = greatest.max(*place);
            }
            _ => {}
        }
    }
    None
}

#[test]
#[ignore = "long"]
fn a_right_system_is_never_found_wrong() {
    never_wrong(0..30);
}

#[test]
#[ignore = "soak"]
fn a_right_system_is_never_found_wrong_in_thousands_of_runs() {
    never_wrong(30..5_000);
}

fn never_wrong(seeds: std::ops::Range<u64>) {
    let (mut failures, mut acknowledged) = (BTreeMap::new(), 0);
    let enough = (seeds.end - seeds.start) as usize * 500;
    for seed in seeds {
        let outcome = Cluster::new(settings::<true>(seed)).run();
        assert_eq!(wrong(&outcome), None, "seed {seed}");
        for (failure, count) in outcome.failures {
            *failures.entry(failure).or_insert(0) += count;
        }
        acknowledged += outcome.history.iter().filter(|moment| matches!(moment.what, What::Ok(_))).count();
    }
    assert_eq!(failures.len(), Failure::SURVIVABLE.len(), "{failures:?}");
    assert!(acknowledged > enough, "{acknowledged}");
}

#[test]
#[ignore = "long"]
fn damage_after_any_stop_loses_nothing() {
    let mut refusals = 0;
    for seed in 0..100 {
        let failures = vec![(Failure::Damage, Duration::from_millis(500))];
        let outcome =
            Cluster::new(Settings { failures, time: Duration::from_secs(4), ..settings::<true>(seed) }).run();
        assert_eq!(wrong(&outcome), None, "seed {seed}");
        for stopped in outcome.stopped.iter().flatten() {
            assert!(stopped.reason.contains("is damaged"), "seed {seed}: {}", stopped.reason);
            refusals += 1;
        }
    }
    assert!(refusals > 30, "{refusals}");
}

#[test]
fn state_that_is_not_durable_is_found() {
    assert!((0..100).any(|seed| wrong(&Cluster::new(settings::<false>(seed)).run()).is_some()));
}

#[test]
fn effects_before_the_disk_has_their_cause_are_found() {
    let hasty = |seed| Settings { hasty: true, ..settings::<true>(seed) };
    assert!((0..100).any(|seed| wrong(&Cluster::new(hasty(seed)).run()).is_some()));
}

#[test]
#[ignore = "long"]
fn a_backup_has_what_was_acknowledged_before() {
    let run = |seed, forgetful| {
        let mut settings = Settings { forgetful, ..settings::<true>(seed) };
        settings.failures.push((Failure::Restore, Duration::from_secs(10)));
        Cluster::new(settings).run()
    };
    let mut restored = 0;
    for seed in 0..30 {
        let outcome = run(seed, false);
        assert_eq!(wrong(&outcome), None, "seed {seed}");
        restored += outcome.failures.get(&Failure::Restore).copied().unwrap_or_default();
    }
    assert!(restored > 5, "{restored}");
    assert!(
        (0..30).any(|seed| wrong(&run(seed, true)).is_some()),
        "one that replaces a single node is found"
    );
}

#[test]
#[ignore = "long"]
fn a_disk_that_lies_is_found() {
    let lied_to = |seed| {
        let mut settings = settings::<true>(seed);
        settings.failures =
            vec![(Failure::Lie, Duration::from_secs(5)), (Failure::PowerCut, Duration::from_secs(5))];
        settings
    };
    // Few seeds find it, and 65 is one. The later ones are for changes of the simulator.
    assert!((65..300).any(|seed| wrong(&Cluster::new(lied_to(seed)).run()).is_some()));
}

#[test]
fn a_seed_decides_everything() {
    let run = |seed| {
        let outcome = Cluster::new(Settings { events: true, ..settings::<true>(seed) }).run();
        let mut history = Vec::new();
        write_history(&outcome.history, &mut history).unwrap();
        (history, outcome.events, outcome.failures, outcome.states)
    };
    assert!(run(1) == run(1) && run(1) != run(2));
}

#[test]
fn nodes_agree_when_all_is_calm() {
    agree_when_calm(0..4);
}

#[test]
#[ignore = "long"]
fn nodes_agree_when_all_is_calm_in_more_runs() {
    agree_when_calm(4..20);
}

fn agree_when_calm(seeds: std::ops::Range<u64>) {
    for seed in seeds {
        let mut settings = settings::<true>(seed);
        settings.failures.retain(|(failure, _)| *failure != Failure::Damage);
        // Disk failures that are still pending strike one after another, and each restart takes up to 4 s.
        settings.calm = Duration::from_secs(25);

        let outcome = Cluster::new(settings).run();
        let lengths: Vec<i64> = outcome.states.iter().flatten().map(|state| state.numbers.len()).collect();
        assert_eq!((lengths.len(), &outcome.stopped), (3, &vec![None; 3]), "seed {seed}");
        assert!(lengths.iter().all(|len| lengths[0] - len < 8), "seed {seed}: {lengths:?}");
    }
}

#[test]
fn an_input_that_faults_fails_and_stops_no_node() {
    let mut settings = Settings { failures: Vec::new(), ..settings::<true>(1) };
    settings.clients.inputs = (0..100).map(|number| Add(if number == 0 { FORBIDDEN } else { 1 })).collect();
    let outcome = Cluster::new(settings).run();
    assert_eq!(outcome.stopped, vec![None; 3]);
    assert_eq!((wrong(&outcome), &outcome.wrong), (None, &None));
    assert!(outcome.history.iter().filter(|moment| matches!(moment.what, What::Fail)).count() > 10);
}
