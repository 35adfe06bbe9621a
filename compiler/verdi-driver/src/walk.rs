//! `verdic explore`: a walk through the worlds of a check, one step at a time.
//!
//! A [`Path`] says which of the possible steps was taken in each world. It identifies a world, is short enough for an
//! address, and is all that a client has to remember.

mod endings;
mod evaluation;
mod formula;
mod growth;
mod numbering;
mod opening;
mod reasons;
mod refinement;
mod rounds;
mod state_ids;
mod step_text;
mod test_text;
mod view;
mod world;

pub use growth::growth;
pub use opening::{Opening, opening, path_of_row, run_of_row};
pub use test_text::Expectation;

use crate::Error;
use crate::check::prepare::{Prepared, lowering_options, prepare};
use crate::options::{BoundFlag, CheckOptions, ClocksFlag};
use crate::session::Session;
use crate::trace::choice_from;
use anyhow::Context;
use refinement::Claim;
use serde_json::Value as Json;
use std::fmt;
use std::sync::Arc;
use verdi_hir::{hir, lower};
use verdi_interp::Interp;
use verdi_machine::{Choice, Machine, Model, World};

/// For each step, its position among the steps that were possible. A leap, and one of very many starts, has a
/// number beyond all positions.
pub type Path = [usize];

/// The error for a path with a step that cannot be taken, because it is from another version of the program.
#[derive(Clone, Copy, Debug)]
pub struct ImpossibleStep {
    /// The position of the step in the path, from 0. The steps before it are possible.
    pub position: usize,
}

impl fmt::Display for ImpossibleStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "step {} is not possible any more", self.position + 1)
    }
}

impl std::error::Error for ImpossibleStep {}

/// A check, and what replaces its network, bounds and clocks, as `--under`, `--bound` and `--clocks` do.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Variant {
    /// The position of the check among those of the session.
    pub check: usize,
    /// The name of another network.
    pub under: Option<String>,
    /// Other bounds.
    pub bounds: Vec<BoundFlag>,
    /// Other arguments of `clocks`.
    pub clocks: Option<ClocksFlag>,
}

impl From<usize> for Variant {
    fn from(check: usize) -> Self {
        Self { check, ..Self::default() }
    }
}

/// The steps of a path, taken.
struct Followed {
    choices: Vec<Choice>,
    /// The first world, and the one after each step. A step that faults has none.
    worlds: Vec<Option<World>>,
}

impl Followed {
    fn last_world(&self) -> Option<&World> {
        self.worlds.last()?.as_ref()
    }
}

/// The model of a check, to walk through.
pub struct Walkable {
    session: Arc<Session>,
    check: hir::Check,
    /// The only run, if it comes from a log. Its steps need not be among those that the check lists.
    logged: Option<Vec<Choice>>,
    lowering: lower::Options,
    machine: Machine,
    claims: Vec<Claim>,
    /// The name of the network.
    network: String,
}

impl Walkable {
    /// The model of a check.
    ///
    /// # Errors
    /// There is no such check or network.
    pub fn new(session: Arc<Session>, variant: impl Into<Variant>) -> Result<Self, Error> {
        let Variant { check, under, bounds, clocks } = variant.into();
        let options = CheckOptions { under, bounds, clocks, ..CheckOptions::default() };
        let lowering = lowering_options(&session, &options)?;
        let found = session.checks().nth(check).context("there is no such check")?;
        Self::of_check(Arc::clone(&session), found.clone(), lowering)
    }

    /// The model in which a log was explained. Each path stands for as many steps of `run` as it has.
    ///
    /// # Errors
    /// The check cannot be lowered.
    pub fn of_log(
        session: Arc<Session>,
        check: hir::Check,
        lowering: lower::Options,
        run: Vec<Choice>,
    ) -> Result<Self, Error> {
        Ok(Self { logged: Some(run), ..Self::of_check(session, check, lowering)? })
    }

    fn of_check(session: Arc<Session>, check: hir::Check, lowering: lower::Options) -> Result<Self, Error> {
        let Prepared { lowered, network, .. } = prepare(&session, &check, &lowering)?;
        let claims = lowered.refinements.into_iter().map(Claim::new).collect();
        let machine = Machine::new(Interp::new(crate::check::time::for_infinite_runs(lowered.program)));
        Ok(Self { session, check, logged: None, lowering, machine, claims, network })
    }

    /// Takes the steps of a path.
    ///
    /// # Errors
    /// [`ImpossibleStep`].
    fn follow(&self, path: &Path) -> anyhow::Result<Followed> {
        self.follow_in(&self.machine, path)
    }

    /// Like [`Self::follow`], in another machine of the same check.
    fn follow_in(&self, machine: &Machine, path: &Path) -> anyhow::Result<Followed> {
        let mut run = Followed { choices: Vec::new(), worlds: vec![machine.initial().ok()] };
        for (position, &at) in path.iter().enumerate() {
            let taken = run.last_world().and_then(|world| {
                let choice = match &self.logged {
                    Some(logged) => logged.get(position)?.clone(),
                    None => numbering::choice_of(machine, world, at)?,
                };
                Some((machine.step(world, &choice).after.ok(), choice))
            });
            let (after, choice) = taken.ok_or(ImpossibleStep { position })?;
            run.choices.push(choice);
            run.worlds.push(after);
        }
        Ok(run)
    }

    /// The path of a run, given as the rules and arguments of its steps, as traces have them. It ends before the first
    /// step that is not possible.
    pub fn path_of(&self, steps: &[Json]) -> Vec<usize> {
        let mut world = self.machine.initial().ok();
        let mut path = Vec::new();
        for step in steps {
            let Some(before) = world else { break };
            let rule = step["rule"].as_str().unwrap_or_default();
            let args = step["args"].as_array().map(Vec::as_slice).unwrap_or_default();
            let Ok(choice) = choice_from(self.machine.program(), rule, args) else { break };
            let Some((at, choice)) = numbering::find(&self.machine, &before, choice) else { break };
            path.push(at);
            world = self.machine.step(&before, &choice).after.ok();
        }
        path
    }
}
