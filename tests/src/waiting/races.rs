//! Tiny systems in which two threads of one client race on a field or a timer that no property reads.
//!
//! Each thread reports to a store, which logs the reports in their order, and each log has a claim. A step
//! that is wrongly put off loses a log: the one in which the other thread overtakes its report.

mod threads;
mod twists;

use std::collections::{BTreeMap, BTreeSet};

use crate::mutate::Random;
use threads::{Sink, Thread};
use twists::Twist;

/// The most reports that the store logs. It takes three to tell which of two writes was the later one.
const LOG_MAX: usize = 3;

/// The nodes that threads may need besides the store, each with the text that uses it.
const HELPERS: &[(&str, &str)] = &[
    ("Replica.", "node Replica[2] { on call Get { } }"),
    ("Laggard.", "node Laggard[2] { on call Get { yield } }"),
    ("message Wake", "node Waker { on start { yield; send Wake to Client } }"),
];

/// The program of a seed. The seeds take the twists in turn, and some get a second one.
pub(super) fn write(seed: u64) -> String {
    let mut race = Race::new(seed);
    let twist = Twist::IN_TURN[seed as usize % Twist::IN_TURN.len()];
    if race.one_in(5) {
        let other = race.pick(Twist::IN_TURN);
        if std::mem::discriminant(&other) != std::mem::discriminant(&twist) {
            race.apply(other);
        }
    }
    race.apply(twist);
    race.program(seed)
}

/// The parts of a program.
struct Race {
    random: Random,
    threads: [Thread; 2],
    sink: Sink,
    /// The statements of `on start`, besides those of the two threads.
    start: Vec<String>,
    /// Further members of the client, of the system, of the network and of the check.
    members: Vec<String>,
    declarations: Vec<String>,
    rules: Vec<String>,
    clauses: Vec<String>,
    /// The limit of each bound.
    bounds: BTreeMap<&'static str, usize>,
    /// A condition that claims ask about together with the log.
    view: Option<&'static str>,
    /// For each report that a run can make, the numbers that it can have.
    reports: Vec<Vec<usize>>,
}

impl Race {
    fn new(seed: u64) -> Self {
        let mut random = Random::new(seed);
        Self {
            threads: Thread::pair(&mut random),
            sink: *random.pick(&[Sink::Call, Sink::Call, Sink::Message]),
            start: Vec::new(),
            members: Vec::new(),
            declarations: Vec::new(),
            rules: Vec::new(),
            clauses: Vec::new(),
            bounds: BTreeMap::from([("drop", 0)]),
            view: None,
            reports: Vec::new(),
            random,
        }
    }

    fn program(mut self, seed: u64) -> String {
        let client = block("node Client", &self.client(), 1);
        let store = [
            "durable state log: List<int> = []".to_owned(),
            "on call Get { }".to_owned(),
            format!("on call Put(n: int) {{ if log.len() < {LOG_MAX} {{ log.push(n) }} }}"),
            format!("on message Note(n) {{ if log.len() < {LOG_MAX} {{ log.push(n) }} }}"),
        ];
        let mut system = vec!["message Note(n: int) | Wake".to_owned(), block("node Store", &store, 1)];
        let helpers = HELPERS.iter().filter(|(usage, _)| client.contains(usage));
        system.extend(helpers.map(|(_, node)| (*node).to_owned()));
        system.push(client);
        system.append(&mut self.declarations);
        // One property passes, so that the search is complete and reports bounds and what never happened.
        system.push("invariant passes: true".to_owned());

        let mut check = vec!["under custom".to_owned()];
        check.extend(self.bounds.iter().map(|(rule, limit)| format!("bound {rule} <= {limit}")));
        check.append(&mut self.clauses);
        check.extend(self.claims().iter().enumerate().map(|(at, claim)| format!("reaches r{at}: {claim}")));
        format!(
            "{}\n\n{}\n\n{}\n",
            self.network(),
            block("system Generated", &system, 0),
            block(&format!("check \"seed {seed}\" Generated"), &check, 0),
        )
    }

    /// The network, which has the faults that have a bound, and timeouts.
    fn network(&self) -> String {
        let bases = [("crash", "crash"), ("duplicate", "busy"), ("drop", "flaky")];
        let is_bounded = |rule: &str| self.bounds.keys().any(|bound| bound.starts_with(rule));
        let base = bases.into_iter().find(|(rule, _)| is_bounded(rule)).map_or("async", |(_, base)| base);
        let mut rules = self.rules.clone();
        if base == "async" {
            rules.insert(0, "fair rule timeout(n in nodes, t in timers(n)) { timeout t at n }".to_owned());
        }
        block(&format!("network custom extends {base}"), &rules, 0)
    }

    /// A condition for each log, and for each length, which several runs compete to reach first.
    fn claims(&self) -> Vec<String> {
        let length_max = if self.view.is_some() { LOG_MAX - 1 } else { LOG_MAX };
        let logs = logs(&self.reports, length_max).into_iter().map(|log| format!("Store.log == {log:?}"));
        let lengths = (1..=LOG_MAX).map(|length| format!("Store.log.len() == {length}"));
        let with_view = |claim: String| match self.view {
            Some(view) => vec![format!("{claim} && {view}"), format!("{claim} && !({view})")],
            None => vec![claim],
        };
        logs.chain(lengths).flat_map(with_view).collect()
    }

    fn one_in(&mut self, count: usize) -> bool {
        self.random.below(count) == 0
    }

    fn pick<T: Copy>(&mut self, things: &[T]) -> T {
        *self.random.pick(things)
    }
}

/// The logs up to a length in which each report occurs at most once.
fn logs(reports: &[Vec<usize>], length_max: usize) -> BTreeSet<Vec<usize>> {
    let mut all = BTreeSet::from([Vec::new()]);
    if length_max == 0 {
        return all;
    }
    for at in 0..reports.len() {
        let mut others = reports.to_vec();
        let numbers = others.remove(at);
        for rest in logs(&others, length_max - 1) {
            all.extend(numbers.iter().map(|first| [&[*first], &rest[..]].concat()));
        }
    }
    all
}

/// A declaration with a member in each line, inside `depth` others.
fn block(head: &str, members: &[String], depth: usize) -> String {
    let indent = "  ".repeat(depth);
    let lines: Vec<String> = members.iter().map(|member| format!("{indent}  {member}\n")).collect();
    format!("{head} {{\n{}{indent}}}", lines.concat())
}
