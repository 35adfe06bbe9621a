//! Searches that leave out drops and duplicates find the same results, and their counterexamples are runs of
//! the original program.

use std::path::{Path, PathBuf};
use verdi_driver::commands::{check_all, replay_trace};
use verdi_driver::fs::{Disk, FileSystem, Memory};
use verdi_driver::notes::{Note, ReductionNote};
use verdi_driver::options::{CheckOptions, CollapseUse, SearchOrder};
use verdi_driver::report::{CheckReport, Report, Row, Verdict};
use verdi_driver::{Session, SilentReporter, replay};
use verdi_explore::{DeadPacketUse, Go, Options, explore_indexed};
use verdi_interp::Interp;
use verdi_machine::{IndexedMachine, Machine};
use verdi_tests::run::check_text;
use verdi_tests::{assert_reached, models, on_all_cores, root, sample, shown};

/// The maximum number of worlds of a search.
const WORLDS: u64 = 30_000;

fn options(collapse: CollapseUse) -> CheckOptions {
    CheckOptions {
        collapse,
        worlds_max: Some(WORLDS),
        tests: false,
        count_all: true,
        ..CheckOptions::default()
    }
}

fn session(fs: &dyn FileSystem, path: &Path) -> Session {
    Session::load(fs, &[path.to_owned()])
}

/// The reports of all checks; `None` if a check is rejected.
fn checks(session: &Session, options: &CheckOptions) -> Option<Vec<CheckReport>> {
    let found = check_all(session, options, &mut SilentReporter).expect("no check and no network is named");
    found.diagnostics.is_empty().then_some(found.report.checks)
}

/// Whether the search left out steps.
fn is_collapsed(check: &CheckReport) -> bool {
    check.notes.iter().any(|note| {
        matches!(
            note,
            Note::Reduction(ReductionNote::DropsLeftOut { .. })
                | Note::Reduction(ReductionNote::DuplicatesLeftOut { .. })
        )
    })
}

fn reached_limit(check: &CheckReport) -> bool {
    check.rows.iter().any(|row| row.reason.as_ref().is_some_and(|reason| reason.contains("limit on worlds")))
}

fn steps(row: &Row) -> Option<usize> {
    row.trace.as_ref().map(|trace| trace.steps.len())
}

fn found(row: &Row) -> bool {
    matches!(row.verdict, Verdict::Violated | Verdict::Reached)
}

/// Replays each counterexample in the original program. Returns their number.
fn assert_replays(place: &str, session: &Session, check: &CheckReport) -> usize {
    let mut replayed = 0;
    for row in check.rows.iter().filter(|row| row.trace.is_some()) {
        let text = replay::trace_file(check, row).to_string();
        let again = replay_trace(session, &text, &CheckOptions::default(), &mut SilentReporter);
        let again = again.unwrap_or_else(|why| panic!("{place}: {}: {why:#}", row.property));
        let Report { checks, .. } = again.report;
        let same = checks[0].rows.iter().find(|again| again.property == row.property);
        // A replay reports a fault only if a step of the run faults, not if a guard or a property does.
        let ending = row.trace.as_ref().map_or("", |trace| trace.ending.headline.as_str());
        if row.property != "no_fault" || ending.starts_with("the last step") {
            let same = same.is_some_and(|again| again.verdict == row.verdict);
            assert!(same, "{place}: {} by {text}", row.property);
        }
        replayed += 1;
    }
    replayed
}

/// What a comparison with full searches has found.
#[derive(Debug, Default)]
struct Comparison {
    checks: usize,
    replayed: usize,
    /// The number of worlds with all steps, and without those that are left out.
    worlds: [u128; 2],
}

/// Compares the searches of a program's checks under a network.
fn compare(session: &Session, place: &str, under: Option<&str>) -> Comparison {
    let mut compared = Comparison::default();
    // With clocks, no step is left out.
    if session.checks().all(|check| check.clocks.is_some()) {
        return compared;
    }
    let with = |collapse| CheckOptions {
        under: under.map(str::to_owned),
        bounds: match under {
            None => Vec::new(),
            Some(_) => ["input=1", "timeout=1", "drop=1", "duplicate=1", "crash=1"]
                .iter()
                .map(|bound| bound.parse().expect("a bound"))
                .filter(|bound: &verdi_driver::options::BoundFlag| {
                    under == Some("crash") || !["duplicate", "crash"].contains(&bound.rule.as_str())
                })
                .collect(),
        },
        ..options(collapse)
    };
    let Some(collapsed) = checks(session, &with(CollapseUse::Auto)) else { return compared };
    if !collapsed.iter().any(is_collapsed) {
        return compared;
    }
    let full =
        checks(session, &with(CollapseUse::Off)).expect("a search that leaves out nothing is never rejected");
    for (full, collapsed) in full.iter().zip(&collapsed).filter(|(_, collapsed)| is_collapsed(collapsed)) {
        if reached_limit(full) {
            continue;
        }
        let place = format!("{place}: {} under {}", collapsed.name, collapsed.network);
        assert!(collapsed.work.distinct <= full.work.distinct, "{place}");
        for (full, collapsed) in full.rows.iter().zip(&collapsed.rows) {
            assert_eq!((&full.property, found(full)), (&collapsed.property, found(collapsed)), "{place}");
            assert_eq!(steps(full), steps(collapsed), "{place}: {}", full.property);
        }
        compared.checks += 1;
        compared.worlds[0] += full.work.distinct;
        compared.worlds[1] += collapsed.work.distinct;
        compared.replayed += assert_replays(&place, session, collapsed);
    }
    compared
}

#[test]
#[ignore = "long"]
fn leaving_out_drops_changes_no_verdict_and_no_length() {
    let folders = ["examples", "tests/suite/lang", "tests/suite/net", "tests/suite/peers"];
    let paths: Vec<PathBuf> = folders.into_iter().flat_map(sample).collect();
    let compared = on_all_cores(&paths, |path| {
        let session = session(&Disk, path);
        [None, Some("flaky"), Some("crash")].map(|under| compare(&session, &shown(path), under))
    });
    let compared = compared.into_iter().flatten().fold(Comparison::default(), |sum, one| Comparison {
        checks: sum.checks + one.checks,
        replayed: sum.replayed + one.replayed,
        worlds: [sum.worlds[0] + one.worlds[0], sum.worlds[1] + one.worlds[1]],
    });
    println!("{compared:?}");
    let Comparison { checks, replayed, worlds: [all, fewer] } = compared;
    assert_reached("checks without drops", checks, 2);
    assert_reached("replayed runs", replayed, 1);
    assert!(fewer < all, "{compared:?}");
}

/// An example without its bounds on faults and inputs.
fn unbounded(name: &str) -> (Session, PathBuf) {
    let path = root().join(format!("examples/{name}.verdi"));
    let text = std::fs::read_to_string(&path).expect("an example");
    let own = |line: &&str| {
        !["drop", "duplicate", "input"].iter().any(|rule| line.trim().starts_with(&format!("bound {rule} ")))
    };
    let text = text.lines().filter(own).collect::<Vec<_>>().join("\n");
    let path = PathBuf::from("example.verdi");
    (session(&Memory::new().with("example.verdi", text), &path), path)
}

#[test]
fn leaving_out_duplicates_changes_no_verdict() {
    let (mut compared, mut replayed) = (0, 0);
    for (name, inputs) in [
        ("two_phase_commit", 1),
        ("two_phase_commit_bug", 1),
        ("ping_pong", 1),
        ("ping_pong_bug", 1),
        ("paxos", 1),
        ("paxos_bug", 2),
        ("token_ring", 1),
        ("token_ring_bug", 1),
        ("ring_election_bug", 2),
    ] {
        let (session, _) = unbounded(name);
        let bounds = |more: &str| {
            let all = format!("input={inputs} timeout=1 {more}");
            all.split_whitespace().map(|bound| bound.parse().expect("a bound")).collect::<Vec<_>>()
        };
        let with = |collapse, more: &str| CheckOptions {
            under: Some("busy".into()),
            bounds: bounds(more),
            ..options(collapse)
        };
        let Some(collapsed) = checks(&session, &with(CollapseUse::Duplicates, "")) else { continue };
        let full = checks(&session, &with(CollapseUse::Off, "packets=4"))
            .expect("a search that leaves out nothing is never rejected");
        for (full, collapsed) in full.iter().zip(&collapsed).filter(|(_, collapsed)| is_collapsed(collapsed))
        {
            let place = format!("{name}: {}", collapsed.name);
            for (full, collapsed) in full.rows.iter().zip(&collapsed.rows) {
                // The bound on packets may hide results of the full search, but cannot add any.
                assert!(!found(full) || found(collapsed), "{place}: {}", full.property);
                let reached = [Verdict::Violated, Verdict::Reached, Verdict::Inconclusive];
                assert!(
                    !reached.contains(&collapsed.verdict) || found(collapsed),
                    "{place}: {}",
                    collapsed.property
                );
            }
            compared += 1;
            replayed += assert_replays(&place, &session, collapsed);
        }
    }
    println!("{compared} checks compared, {replayed} runs replayed");
    assert!(compared >= 6 && replayed >= 5, "{compared} {replayed}");
}

const PAIR: &str = "system Pair {
  message Word
  node A {
    input Say
    on input Say { send Word to B }
  }
  node B {
    state heard: int = 0
    on message Word { heard := heard + 1 }
  }
  invariant few: B.heard < 3
  invariant none_lost: packets.len() + B.heard == 0 || packets.len() > 0
}
";

fn of_pair(check: &str, collapse: CollapseUse) -> verdi_tests::run::Checked {
    let options = CheckOptions { collapse, tests: false, ..CheckOptions::default() };
    check_text(&format!("{PAIR}check \"it\" Pair {{\n{check}\n}}\n"), &options)
}

#[test]
fn unsound_collapses_are_rejected_with_all_reasons() {
    for (check, collapse, reasons) in [
        (
            "under flaky\nbound input <= 1\nholds none_lost",
            CollapseUse::Drops,
            vec!["`none_lost` reads the packets"],
        ),
        (
            "under flaky\nbound input <= 1\ndeadlock free",
            CollapseUse::Drops,
            vec!["asks whether a rule such as `drop`"],
        ),
        (
            "under busy\nbound duplicate <= 1\nbound packets <= 3\nholds few",
            CollapseUse::Duplicates,
            vec!["`bound packets` counts", "`duplicate` is bounded"],
        ),
        (
            "under flaky\nbound input <= 1\nbound packets <= 3\nholds none_lost\ndeadlock free",
            CollapseUse::Dead,
            vec![
                "`none_lost` reads the packets",
                "asks whether a packet can be delivered",
                "`bound packets` counts what `deliver` draws",
            ],
        ),
        ("under sync\nbound input <= 1\nholds few", CollapseUse::Dead, vec!["in a queue"]),
    ] {
        let checked = of_pair(check, collapse);
        let refused = &checked.diagnostics[..];
        assert_eq!(refused.len(), 1, "{check}: {refused:?}");
        assert_eq!(refused[0].code, "V0705", "{refused:?}");
        for reason in reasons {
            assert!(refused[0].message.contains(reason), "{check}: {}", refused[0].message);
        }
        // Without an explicit request, the search falls back to taking all steps.
        let automatic = of_pair(check, CollapseUse::Auto);
        assert!(automatic.diagnostics.iter().all(|reported| reported.severity != "error"), "{check}");
    }
}

#[test]
fn runs_contain_only_the_duplicates_that_they_need() {
    let checked = of_pair("under busy\nbound input <= 1\nholds few", CollapseUse::Duplicates);
    let row = &checked.report.checks[0].rows[0];
    let rules: Vec<&str> =
        row.trace.iter().flat_map(|trace| &trace.steps).map(|step| step.rule.as_str()).collect();
    assert_eq!(row.verdict, Verdict::Violated);
    assert_eq!(rules.iter().filter(|rule| **rule == "duplicate").count(), 2, "{rules:?}");
    assert_eq!(rules.iter().filter(|rule| **rule == "deliver").count(), 3, "{rules:?}");
    assert!(checked.diagnostics.is_empty(), "there are no worlds without end: {:?}", checked.diagnostics);
}

#[test]
fn packets_without_effect_are_taken_out_of_flight() {
    let session = session(&Disk, &root().join("tests/suite/peers/raft.verdi"));
    let with = |reduce, collapse| {
        let check = Some("raft(1, 0, 0)".to_owned());
        checks(&session, &CheckOptions { check, reduce, ..options(collapse) }).expect("it is sound").remove(0)
    };
    let few = with(false, CollapseUse::Off).work.distinct / 3;
    for (reduce, collapse, flag) in
        [(false, CollapseUse::Dead, "--collapse dead"), (true, CollapseUse::Off, "--reduce")]
    {
        let reduced = with(reduce, collapse);
        assert!(reduced.work.distinct < few, "{:?}", reduced.work);
        assert!(
            reduced.notes.iter().any(|note| matches!(note, Note::Reduction(ReductionNote::DeadPackets(1..)))),
            "{:?}",
            reduced.notes
        );
        assert!(reduced.again.contains(flag), "{}", reduced.again);
        assert!(reduced.rows.iter().all(|row| row.verdict == Verdict::Exhaustive), "{flag}");
    }
}

#[test]
fn a_packet_that_is_first_ignored_late_is_taken_out_too() {
    let text = "system Late {
      message Word
      node A {
        input Say
        state said: int = 0
        on input Say when said < 40 {
          said := said + 1
          if said >= 30 { send Word to B }
        }
      }
      node B {
        on message Word {}
      }
      invariant few: A.said <= 40
    }
    check \"late\" Late { under async; holds few }";
    let machine = Machine::new(Interp::new(models::of_text(text).swap_remove(0).1));
    let worlds = |dead_packets| {
        let options = Options { dead_packets, ..Options::default() };
        explore_indexed(|| IndexedMachine::new(&machine), &options, &mut |_| Go::On).stats.distinct
    };
    // From the 30th input on, any number of the words so far may be in flight.
    assert_eq!(worlds(DeadPacketUse::Keep), 30 + (2..=12).sum::<u128>());
    assert_eq!(worlds(DeadPacketUse::TakeOut), 41);
    assert_eq!(worlds(DeadPacketUse::TakeOutIfWorthwhile), 41);
}

#[test]
fn every_search_order_leaves_out_drops() {
    for search in [SearchOrder::Bfs, SearchOrder::Dfs, SearchOrder::RANDOM] {
        let collapse = CollapseUse::Drops;
        let options = CheckOptions { collapse, search, tests: false, ..CheckOptions::default() };
        let text = format!(
            "{PAIR}check \"it\" Pair {{\nunder flaky\nbound input <= 2\nbound drop <= 1\nholds few\n}}\n"
        );
        let checked = check_text(&text, &options);
        let check = &checked.report.checks[0];
        assert!(is_collapsed(check), "{search:?}: {:?}", check.notes);
        assert!(check.again.contains("--collapse drops"), "{}", check.again);
        assert!(!found(&check.rows[0]), "{search:?}");
    }
}
