//! Generated systems with calls and clocks, and a judge that decides their claims by brute force.
//!
//! The judge follows the semantics in the book, and uses no crate of `verdic`. Every packet and every wait
//! has a number of its own, and fairness is owed to these, so no reduction of a search can affect a verdict.
//!
//! - `family` describes systems as data, `generate` draws one, and `print` writes it as a program;
//! - `world`, `handlers` and `steps` are the semantics;
//! - `graph` lists all worlds, `fair` looks for fair runs in them, and `deadlock` for deadlocks;
//! - `judge` turns these findings into verdicts.
//!
//! The family has no slips, skew, quorums, choices or transformers.
//!
//! [`with_clients`] and [`services`] are larger systems without a judge, for the reductions of the search.

mod deadlock;
mod fair;
mod family;
mod generate;
mod graph;
mod handlers;
mod judge;
mod print;
mod services;
mod steps;
mod world;

use std::collections::BTreeSet;

use graph::Graph;
use judge::Judge;
pub use services::{services, services_with_threads};

/// A system with fewer worlds shows nothing.
const WORLDS_MIN: usize = 5;

/// A system with more worlds takes too long, or has infinitely many.
const WORLDS_MAX: usize = 300;

/// The program of a seed with some number of clients. Its first check claims liveness.
pub fn with_clients(seed: u64, clients: usize) -> String {
    print::program(&family::System { clients, ..generate::system(seed) })
}

/// What a check can say about a property.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Verdict {
    /// It holds, and no bound has held anything back.
    Exhaustive,
    /// It holds within the bounds.
    Bounded,
    /// Time stops, or a run reaches a horizon while the property awaits something.
    Inconclusive,
    /// A run violates it.
    Violated,
}

/// The kind of a property.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PropertyKind {
    /// An `invariant`.
    Invariant,
    /// A `liveness` property.
    Liveness,
    /// `deadlock free`.
    Deadlock,
}

/// What the judge says about one property in one check.
#[derive(Clone, Debug)]
pub struct Ruling {
    /// The title of the check.
    pub check: String,
    /// Whether the check has `bound tick`.
    pub has_bound_on_ticks: bool,
    /// The name of the property.
    pub property: String,
    /// The kind of the property.
    pub kind: PropertyKind,
    /// The right verdicts. There are several only under `bound tick`, where it matters which worlds a search
    /// counts as one, and for the deadlocks that the book leaves open.
    pub allowed: BTreeSet<Verdict>,
}

/// A program with its right verdicts.
#[derive(Clone, Debug)]
pub struct Case {
    /// The program.
    pub text: String,
    /// A ruling for each property of each check.
    pub rulings: Vec<Ruling>,
    /// What happens in its reachable worlds, such as `equal calls`.
    pub features: Vec<&'static str>,
}

impl Case {
    /// The case of a seed, or `None` if its system has too few or too many worlds.
    pub fn of(seed: u64) -> Option<Self> {
        let system = generate::system(seed);
        let graph = Graph::of(&system, WORLDS_MAX).filter(|graph| graph.vertices.len() >= WORLDS_MIN)?;
        let judge = Judge::new(&system, &graph);
        Some(Self { text: print::program(&system), rulings: judge.rulings(), features: judge.features() })
    }
}
