//! Which steps of a node or an answer are eager, and in which worlds.

use std::collections::BTreeSet;
use verdi_machine::{
    Cause, Choice, EagerAnalysis, Firing, IndexedModel, IndexedWorld, Quiet, StepClass, Update,
};

/// The claims that a search has to keep.
pub(crate) enum Claims<'a> {
    /// Those about single worlds. Some run is known to reach each of these bounds.
    Worlds(BTreeSet<u32>),
    /// Those about single worlds, with `deadlock free` among them.
    Deadlocks,
    /// Those about fair runs, settled worlds and hangs. A run may leave out the fair firings that the
    /// function accepts.
    FairRuns(Box<dyn Fn(&Choice) -> bool + Sync + 'a>),
}

/// The counters of a firing, each after the position of its bound.
pub(super) type Counters = Vec<(u32, u32)>;

/// A step that is eager in the worlds that meet its conditions.
#[derive(Debug, Default)]
pub(crate) struct EagerStep {
    pub(super) node: u32,
    /// For each way in which its handler can choose, the choice and its effect.
    pub(super) outcomes: Vec<(u32, Update)>,
    /// The ticket of the wait that it ends.
    pub(super) ticket: Option<u32>,
    /// Whether it starts a declared timer.
    pub(super) arms_timer: bool,
    /// The firings that could take its place. A bound must hold back each of them.
    pub(super) competitors: Vec<Counters>,
    /// The counters of each input that touches the same fields, and of each crash that it would outlast. One
    /// of each must be 0.
    pub(super) rivals: Vec<Vec<u32>>,
}

/// The steps of a node in one state that no packet drives.
#[derive(Debug, Default)]
pub(super) struct NodeSteps {
    pub(super) eager: Vec<EagerStep>,
    /// Whether an answer to the node can be eager.
    takes_answers: bool,
    /// The cause and the counters of each timeout. They compete with the answers for the same waits.
    timeouts: Vec<(Cause, Counters)>,
    /// The counters of each way in which the node may still crash.
    crashes: Vec<Vec<u32>>,
}

/// An outcome of a firing.
struct Classified {
    firing: Firing,
    update: Update,
    cause: Cause,
    quiet: Option<Quiet>,
}

/// Decides which steps of a model are eager. All workers of a search share it.
pub(crate) struct EagerRules<'a> {
    pub(super) model: &'a dyn IndexedModel,
    pub(super) analysis: EagerAnalysis<'a>,
    claims: Claims<'a>,
    pub(super) removes_reads: bool,
    /// Whether only a crash takes a node down, so that it has no threads then.
    begins_up: bool,
    loses_requests: bool,
}

impl<'a> EagerRules<'a> {
    /// `None` if the model can have no eager step.
    pub(crate) fn of(model: &'a dyn IndexedModel, claims: Claims<'a>) -> Option<Self> {
        let analysis = model.tickets().threads().eager(matches!(claims, Claims::FairRuns(_)))?;
        let removes_reads = analysis.bounds_on_packets().is_some_and(|bounds| match &claims {
            // A verdict names the bounds that some run reaches.
            Claims::Worlds(reached) => bounds.iter().all(|bound| reached.contains(bound)),
            // A world is no deadlock while a request in it can be copied.
            Claims::Deadlocks => false,
            Claims::FairRuns(_) => true,
        });

        let first = model.initial().ok()?;
        let begins_up = (0..first.nodes.len() as u32).all(|node| !analysis.is_halted(first.vars, node));
        // Reports say what settled worlds have shown, so all of these must be real.
        let has_settled = model.shape().properties.iter().any(|kind| kind.is_settled());
        let loses_requests = matches!(claims, Claims::FairRuns(_)) && !has_settled && analysis.may_crash();
        Some(Self { model, analysis, claims, removes_reads, begins_up, loses_requests })
    }

    /// Whether any node can crash.
    pub(crate) fn may_crash(&self) -> bool {
        self.analysis.may_crash()
    }

    /// Whether the search must let each crash lose the requests of eager steps.
    pub(crate) fn loses_requests(&self) -> bool {
        self.loses_requests
    }

    /// The steps of a node in a world. They depend only on its state and the variables.
    #[cold]
    pub(super) fn steps_of(&self, world: &IndexedWorld, node: u32) -> Option<NodeSteps> {
        let firings = self.undriven(world.vars, node, world.nodes[node as usize])?;
        let reboots: Vec<&Firing> = firings.iter().filter(|it| self.analysis.is_reboot(it)).collect();
        match reboots[..] {
            [] => self.timeouts(world, node, &firings),
            [reboot] => {
                Some(NodeSteps { eager: vec![self.reboot(world, node, reboot)?], ..NodeSteps::default() })
            }
            _ => None,
        }
    }

    /// The delivery of an answer for the wait with a ticket, at a node with some other steps.
    #[cold]
    pub(super) fn delivery(
        &self,
        world: &IndexedWorld,
        (answer, ticket): (u32, u32),
        node: u32,
        steps: &NodeSteps,
    ) -> Option<EagerStep> {
        let driven = self.model.driven(world.vars, answer, true);
        if !steps.takes_answers || !driven.faults.is_empty() {
            return None;
        }

        let (deliveries, mut others): (Vec<&Firing>, Vec<_>) =
            driven.firings.iter().partition(|firing| firing.target.is_some());
        let [delivery] = deliveries[..] else { return None };
        let outcomes = self.classified(world, delivery, node)?;

        if let Claims::Worlds(reached) = &self.claims {
            others.retain(|other| other.counters.iter().any(|(bound, _)| !reached.contains(bound)));
        }
        let cause = Cause::Wait(ticket);
        let timeouts = steps.timeouts.iter().filter(|(it, _)| *it == cause).map(|(_, it)| it.clone());
        let competitors = others.into_iter().map(|it| it.counters.clone()).chain(timeouts).collect();
        self.eager_step((node, cause), &Vec::from_iter(&outcomes), competitors, &steps.crashes)
    }

    /// The firings at a node that no packet drives. `None` if a rule faults.
    fn undriven(&self, vars: u32, node: u32, state: u32) -> Option<Vec<Firing>> {
        let anchored = self.model.anchored(vars, node, state);
        let free = self.model.free(vars);
        let own = anchored.firings.iter().chain(&free.firings).filter(|it| it.target == Some(node));
        (anchored.faults.is_empty() && free.faults.is_empty()).then(|| own.cloned().collect())
    }

    /// The counters of each way in which a node with some firings may crash.
    fn crashes(&self, firings: &[Firing]) -> Vec<Vec<u32>> {
        if !self.analysis.lists_all_crashes() {
            return vec![Vec::new()];
        }
        let crashes = firings.iter().filter(|it| self.analysis.crashed_by(it.choice).is_some());
        crashes.map(|crash| crash.counters.iter().map(|(_, counter)| *counter).collect()).collect()
    }

    fn reboot(&self, world: &IndexedWorld, node: u32, reboot: &Firing) -> Option<EagerStep> {
        if !self.begins_up || !self.analysis.is_halted(world.vars, node) || !self.is_owed(reboot) {
            return None;
        }

        let state = world.nodes[node as usize];
        let mut step = EagerStep { node, ..EagerStep::default() };
        for outcome in self.model.outcomes(reboot.id, state).ok()? {
            let update = outcome.update.ok().filter(|it| self.analysis.is_quiet_reboot(node, state, it))?;
            let chosen = Firing { choice: outcome.choice, ..reboot.clone() };
            let vars = update.vars.filter(|vars| !self.analysis.is_halted(*vars, node))?;
            let after = self.undriven(vars, node, update.state.unwrap_or(state))?;
            let may_starve =
                matches!(self.claims, Claims::FairRuns(_)) && self.crashes(&after).iter().any(Vec::is_empty);
            if may_starve || !self.is_owed(&chosen) {
                return None;
            }
            step.outcomes.push((outcome.choice, update));
        }
        (!step.outcomes.is_empty()).then_some(step)
    }

    fn timeouts(&self, world: &IndexedWorld, node: u32, firings: &[Firing]) -> Option<NodeSteps> {
        let mut outcomes = Vec::new();
        for firing in firings.iter().filter(|it| self.analysis.is_timeout(it)) {
            outcomes.extend(self.classified(world, firing, node)?);
        }

        let mut steps =
            NodeSteps { takes_answers: true, crashes: self.crashes(firings), ..NodeSteps::default() };
        for outcome in &outcomes {
            let cause = outcome.cause;
            let id = outcome.firing.id;
            let is_first = steps.timeouts.iter().all(|(known, _)| *known != cause);
            steps.timeouts.push((cause, outcome.firing.counters.clone()));
            if is_first && is_progress(outcome, world.nodes[node as usize]) {
                let alike = outcomes.iter().filter(|it| it.cause == cause);
                let (own, others): (Vec<&Classified>, Vec<_>) = alike.partition(|it| it.firing.id == id);
                let competitors = others.into_iter().map(|it| it.firing.counters.clone()).collect();
                steps.eager.extend(self.eager_step((node, cause), &own, competitors, &steps.crashes));
            }
        }
        Some(steps)
    }

    /// The outcomes of a firing at a node. `None` if one of them faults.
    fn classified(&self, world: &IndexedWorld, firing: &Firing, node: u32) -> Option<Vec<Classified>> {
        let state = world.nodes[node as usize];
        let mut all = Vec::new();
        for outcome in self.model.outcomes(firing.id, state).ok()? {
            let firing = Firing { choice: outcome.choice, ..firing.clone() };
            let update = outcome.update.ok()?;
            let (cause, quiet) = self.analysis.classify(world.vars, &firing, state, &update);
            all.push(Classified { firing, update, cause, quiet });
        }
        Some(all)
    }

    /// The step with some outcomes, if all of them are quiet and owed.
    fn eager_step(
        &self,
        (node, cause): (u32, Cause),
        outcomes: &[&Classified],
        competitors: Vec<Counters>,
        crashes: &[Vec<u32>],
    ) -> Option<EagerStep> {
        let ticket = if let Cause::Wait(ticket) = cause { Some(ticket) } else { None };
        let mut step = EagerStep { node, ticket, competitors, ..EagerStep::default() };
        for Classified { firing, update, quiet, .. } in outcomes {
            let quiet = quiet.as_ref().filter(|_| self.is_owed(firing))?;
            step.outcomes.push((firing.choice, update.clone()));
            step.arms_timer |= !quiet.armed.is_empty();
            step.rivals.extend(quiet.rivals.iter().cloned());
            if !self.may_precede_crash(quiet) {
                step.rivals.extend_from_slice(crashes);
            }
        }

        let is_hopeless = step.rivals.iter().any(Vec::is_empty) || step.competitors.iter().any(Vec::is_empty);
        (!outcomes.is_empty() && !is_hopeless).then_some(step)
    }

    /// Whether no bound counts a firing, and a run that the claims are about cannot leave it out forever.
    fn is_owed(&self, firing: &Firing) -> bool {
        let is_fair = || self.model.inspection().class(firing.choice) == StepClass::Own;
        firing.counters.is_empty()
            && match &self.claims {
                Claims::Worlds(_) => true,
                Claims::Deadlocks => is_fair(),
                Claims::FairRuns(is_optional) => is_fair() && !is_optional(&self.model.choice(firing.choice)),
            }
    }

    /// Whether it does no harm to add a quiet step before a crash of its node.
    fn may_precede_crash(&self, quiet: &Quiet) -> bool {
        !quiet.lasts
            && match self.claims {
                Claims::Worlds(_) => true,
                _ if self.loses_requests => quiet.sent.iter().all(|packet| self.analysis.is_losable(*packet)),
                Claims::Deadlocks | Claims::FairRuns(_) => quiet.sent.is_empty(),
            }
    }
}

/// Whether a timeout ends a wait or makes a call. Others tend to repeat forever, and gain nothing by coming
/// first.
fn is_progress(timeout: &Classified, state: u32) -> bool {
    let is_change = timeout.update.state.is_some_and(|after| after != state);
    match timeout.cause {
        Cause::Wait(_) => is_change,
        Cause::Timer(_) => {
            timeout.quiet.as_ref().is_some_and(|it| it.begins.is_some() && !it.sent.is_empty())
        }
        Cause::Other | Cause::Crash(_) | Cause::Disruption(_) => false,
    }
}
