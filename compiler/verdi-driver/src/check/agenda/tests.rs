//! Which jobs a check has. No search is wasted, and none has to wait for one that has no end.

use super::*;
use crate::check::prepare::{bound_options, prepare};
use crate::check::request::Request;
use crate::fs::Memory;
use crate::options::CheckOptions;
use crate::reporter::SilentReporter;
use crate::session::Session;

/// Decides the last check of a text, and calls `observe` after each turn.
fn observe(text: &str, worlds_max: Option<u64>, observe: &mut dyn FnMut(&Board)) {
    let session = Session::load(&Memory::new().with("a.verdi", text), &["a.verdi".into()]);
    let [.., check] = &session.program.checks[..] else { panic!("{:?}", session.diagnostics) };
    let options = CheckOptions { worlds_max, workers: Some(1), ..CheckOptions::default() };
    let lowered = prepare(&session, check, &bound_options(&options)).unwrap().lowered;
    let program = Arc::new(lowered.program);

    let request = &Request { has_rounds: true, ..Request::new(&options, &SilentReporter) };
    let reductions = Reductions::of(&program, request, request.reductions, check.span).unwrap();
    let search =
        Search { request, check, files: &session.files, title: "it", network: "any", with_clocks: None };
    let mut reporter = SilentReporter;
    let monitor = Monitor::new(&mut reporter);
    assert!(
        Agenda::new((search, &program, &reductions), &lowered.refinements, &monitor).run(observe).is_ok()
    );
}

/// The methods of the check's own jobs, in the order in which they have left the agenda.
fn ended(text: &str, worlds_max: Option<u64>) -> Vec<Method> {
    let mut ended = Vec::new();
    let mut before: Vec<Job> = Vec::new();
    observe(text, worlds_max, &mut |board| {
        let now = Vec::from_iter(board.entries.iter().map(|entry| entry.job));
        ended.extend(
            before.iter().filter(|job| job.scope == Scope::Check && !now.contains(job)).map(|it| it.method),
        );
        before = now;
    });
    ended
}

#[test]
fn an_endless_refinement_lets_the_other_claims_go_first() {
    let text = "
        system Takings {
          node Book {
            input Sell
            state total: int = 0
            on input Sell { total += 1 }
          }
        }
        system Kiosk {
          node Book {
            input Sell
            state total: int = 0
            on input Sell when total < 1 { total += 1 }
          }
        }
        system Tills {
          node Till[2] {
            input Sell
            state part: int = 0
            on input Sell { part += 1 }
          }
          invariant level: Till[0].part <= Till[1].part + 1
        }
        check \"the tills keep one book\" Tills {
          under async
          holds level
          refines Takings under async by { Book.total = sum(t.part for t in Till) }
          refines Kiosk under async by { Book.total = sum(t.part for t in Till) }
        }";
    let ended = ended(text, Some(200_000));
    let position = |method| ended.iter().position(|it| *it == method).unwrap();
    assert!(position(Method::Worlds) < position(Method::Refinement(0)), "{ended:?}");
    assert!(position(Method::Refinement(1)) < position(Method::Refinement(0)), "{ended:?}");
}

/// A random run takes the dials to grow, so the check also has a round, which ends with the search of worlds.
#[test]
fn the_early_graph_grows_into_the_final_one() {
    let text = "
        system Dials {
          node Dial[2] {
            input Turn
            state at: int = 0
            on input Turn when at < 160 { yield; at := min(at + 1, 160) }
          }
          liveness stuck: eventually always Dial[0].at <= Dial[1].at
        }
        check \"dials\" Dials { under async; constraint forall d in Dial: waiting(d) <= 2; violates stuck }";

    let mut sizes = Vec::new();
    let mut was_early = false;
    observe(text, Some(1_000_000), &mut |board| {
        let size = board.headway(Scope::Check, Method::Graph).map(|headway| headway.work);
        was_early |= size.is_some() && board.check.stage == Stage::Exploring;
        sizes.extend(size);
    });
    assert!(was_early && sizes.is_sorted(), "{sizes:?}");

    let ended = ended(text, Some(1_000_000));
    let count = |method| ended.iter().filter(|it| **it == method).count();
    assert_eq!([count(Method::Worlds), count(Method::Graph)], [1, 1], "{ended:?}");
}

#[test]
fn rounds_share_their_code() {
    let text = "
        system Readings {
          message Reading | Confirmed
          node Sensor {
            state is_confirmed: bool = false
            timer again every 1s
            on timeout again { send Reading to Hub }
            on message Confirmed { is_confirmed := true; stop again }
          }
          node Hub {
            state has_reading: bool = false
            on message Reading { has_reading := true; send Confirmed to Sensor }
          }
          liveness confirmed: eventually Sensor.is_confirmed
          invariant stored: settled ==> Hub.has_reading
        }
        check \"beside a claim about settled worlds\" Readings { under timed; holds confirmed, stored }";
    let mut rounds = Vec::new();
    observe(text, Some(10_000), &mut |board| {
        let Some(setup) = board.round.as_ref().and_then(|round| round.setup.as_ref()) else { return };
        let limit = setup.program.bounds.last().unwrap().limit;
        if rounds.last().is_none_or(|(last, _)| *last != limit) {
            // Only the code of an earlier round can have run before this one has had a turn.
            rounds.push((limit, !setup.recording.as_ref().unwrap().milestones.passed().is_empty()));
        }
    });
    assert_eq!(rounds[..3], [(1, false), (2, true), (3, true)]);
}

#[test]
fn nothing_goes_on_once_zones_have_decided_all_claims() {
    let text = "
        use std.services.{Cache}
        system Lease {
          node Redis = Cache<string, Worker>(evicts: false)
          node Worker[3] {
            timer job every 1s
            state until: Time = now
            on timeout job {
              let asked = now
              if await Redis.SetIfAbsentFor(\"lock\", self, 60s) { until := asked + 60s }
            }
          }
          invariant one_holder: count(w in Worker if w.now < w.until) <= 1
        }
        check \"exclusive\" Lease { under async; clocks(tick: 1s); holds one_holder }";

    let mut work = Vec::new();
    observe(text, None, &mut |board| {
        let all: u64 = board.entries.iter().map(Entry::work).sum();
        work.extend(board.check.ledger.have_zones_won().then_some(all));
    });
    assert!(work.len() > 1 && work.iter().rev().is_sorted(), "{work:?}");
}
