//! Asks a model a question again, with renamed nodes. The new answer must be the renamed first one.
//!
//! Traces are not renamed, because the search does not rename them either: they must be the same whichever node is which.

use super::renamings::Renaming;
use crate::Asymmetry;
use verdi_core::{FaultKind, PacketStore, PropertyKind, RuleId};
use verdi_machine::{
    Fault, Firings, Guard, IndexedModel, IndexedWorld, Mover, Outcome, PacketOp, Predicate, Release, Update,
    WorldMoves,
};

type Verdict = Result<(), Asymmetry>;

/// An update in a form in which those with the same effect are equal.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Effect(Update);

/// Compares the answers of a model with those under a renaming. Each method takes a question and the first answer.
#[derive(Clone, Copy)]
pub(super) struct Comparison<'a> {
    pub(super) model: &'a dyn IndexedModel,
    pub(super) renaming: &'a Renaming,
}

impl Comparison<'_> {
    pub(super) fn initial(self, world: &IndexedWorld) -> Verdict {
        require(self.world(world) == *world)
    }

    pub(super) fn anchored(self, vars: u32, node: u32, state: u32, firings: &Firings) -> Verdict {
        self.firings(firings, &self.model.anchored(self.vars(vars), self.node(node), self.state(node, state)))
    }

    pub(super) fn free(self, vars: u32, firings: &Firings) -> Verdict {
        self.firings(firings, &self.model.free(self.vars(vars)))
    }

    pub(super) fn driven(self, vars: u32, packet: u32, head: bool, firings: &Firings) -> Verdict {
        self.firings(firings, &self.model.driven(self.vars(vars), self.packet(packet), head))
    }

    pub(super) fn update(self, firing: u32, state: u32, first: &Result<Update, Fault>) -> Verdict {
        let (target, renamed_firing) = self.firing(firing, first.as_ref().err())?;
        let second = self.model.update(renamed_firing, self.state_of(target, state));
        let Some((first, second)) = both(first.as_ref(), second)? else { return Ok(()) };
        require(self.renamed_effect(target, first) == self.effect(second))
    }

    /// Handlers may choose in the order of the nodes, so outcomes are compared as a set, and only by their effects.
    pub(super) fn outcomes(self, firing: u32, state: u32, first: &Result<Vec<Outcome>, Fault>) -> Verdict {
        fn fault_in(outcomes: &[Outcome]) -> Option<&Fault> {
            outcomes.iter().find_map(|outcome| outcome.update.as_ref().err())
        }
        let fault = first.as_ref().map_or_else(Some, |outcomes| fault_in(outcomes));
        let (target, renamed_firing) = self.firing(firing, fault)?;
        let second = self.model.outcomes(renamed_firing, self.state_of(target, state));
        let Some((first, second)) = both(first.as_ref(), second)? else { return Ok(()) };
        let asymmetry = fault.or(fault_in(&second)).map_or(Asymmetry::Distinguished, asymmetry_of);
        let mut renamed: Vec<Option<Effect>> =
            first.iter().map(|it| Some(self.renamed_effect(target, it.update.as_ref().ok()?))).collect();
        let mut others: Vec<_> = second.into_iter().map(|it| Some(self.effect(it.update.ok()?))).collect();
        renamed.sort_unstable();
        others.sort_unstable();
        (renamed == others).then_some(()).ok_or(asymmetry)
    }

    /// The target of a firing, and the renamed firing. `fault` is one that the firing has.
    fn firing(self, firing: u32, fault: Option<&Fault>) -> Result<(Option<u32>, u32), Asymmetry> {
        let (model, renaming) = (self.model, self.renaming);
        let (target, (renamed, renamed_target)) = renaming.firings.get_or(firing, || {
            let renamed = model.renaming().renamed_firing(&renaming.names, firing);
            (model.renaming().target(firing), (renamed, model.renaming().target(renamed)))
        });
        match target.map(|node| self.node(node)) == renamed_target {
            true => Ok((target, renamed)),
            false => Err(fault.map_or(Asymmetry::Distinguished, asymmetry_of)),
        }
    }

    fn state_of(self, target: Option<u32>, state: u32) -> u32 {
        target.map_or(state, |node| self.state(node, state))
    }

    fn renamed_effect(self, target: Option<u32>, update: &Update) -> Effect {
        let op = |op: &PacketOp| match *op {
            PacketOp::Add(packet) => PacketOp::Add(self.packet(packet)),
            PacketOp::Remove(packet) => PacketOp::Remove(self.packet(packet)),
        };
        let release = |release: &Release| Release {
            asker: self.node(release.asker),
            peer: release.peer.map(|peer| self.node(peer)),
            ticket: release.ticket.map(|id| self.model.tickets().renamed(&self.renaming.names, id)),
        };
        self.effect(Update {
            vars: update.vars.map(|vars| self.vars(vars)),
            state: update.state.map(|state| self.state_of(target, state)),
            packets: update.packets.iter().map(op).collect(),
            events: update.events.iter().map(|event| self.event(*event)).collect(),
            releases: update.releases.iter().map(release).collect(),
            ..*update
        })
    }

    fn effect(self, mut update: Update) -> Effect {
        let (before, after) = update.packets.split_at_mut(update.before_releases as usize);
        self.normalize(before);
        self.normalize(after);
        update.releases.sort_unstable();
        update.outputs &= self.do_outputs_matter();
        Effect(update)
    }

    pub(super) fn history(self, trace: u32, event: u32, after: u32) -> Verdict {
        require(self.model.renaming().traces_agree(after, self.model.history(trace, self.event(event))))
    }

    pub(super) fn observe(self, world: &IndexedWorld, events: &[u32], after: u32) -> Verdict {
        let events: Vec<u32> = events.iter().map(|event| self.event(*event)).collect();
        require(self.model.renaming().traces_agree(after, self.model.observe(&self.world(world), &events)))
    }

    pub(super) fn evaluate(
        self,
        predicate: u32,
        world: &IndexedWorld,
        first: &Result<bool, Fault>,
    ) -> Verdict {
        let predicate = self.model.renaming().renamed_predicate(&self.renaming.names, predicate);
        let Predicate { nodes, vars, packets, counters, .. } =
            &self.model.shape().predicates[predicate as usize];
        let mut renamed = if *counters { self.world(world) } else { world.clone() };
        nodes.iter().for_each(|node| renamed.nodes[*node as usize] = self.state_named(*node, world));
        if *vars {
            renamed.vars = self.vars(world.vars);
        }
        if *packets {
            renamed.packets = self.packets(&world.packets);
        }
        match (first, self.model.evaluate(predicate, &renamed)) {
            (Ok(first), Ok(second)) => require(*first == second),
            (Err(_), Err(_)) => Ok(()),
            (Ok(_), Err(_)) | (Err(_), Ok(_)) => Err(Asymmetry::Faults),
        }
    }

    pub(super) fn guard_holds(
        self,
        guard: Guard,
        world: &IndexedWorld,
        first: &Result<bool, Fault>,
    ) -> Verdict {
        let second =
            self.model.guard_holds(Guard { choice: self.choice(guard.choice), ..guard }, &self.world(world));
        require(both(first.as_ref(), second)?.is_none_or(|(first, second)| *first == second))
    }

    /// `ask` asks the model for the moves of a world.
    pub(super) fn moves(
        self,
        world: &IndexedWorld,
        first: &WorldMoves,
        ask: impl Fn(&IndexedWorld) -> WorldMoves,
    ) -> Verdict {
        // The world before the first step is its own image, and its many moves are interpreted.
        let image = self.world(world);
        let mut second = if image == *world { first.clone() } else { ask(&image) };
        faults_agree(&first.faults, &second.faults)?;
        let mut moves: Vec<_> =
            first.moves.iter().map(|(choice, after)| (self.choice(*choice), after)).collect();
        // Handlers may choose in the order of the nodes, so the steps of one firing are told apart by where they lead.
        let same: Vec<u32> = (0..world.nodes.len() as u32).collect();
        second
            .moves
            .iter_mut()
            .for_each(|(choice, _)| *choice = self.model.renaming().renamed_choice(&same, *choice));
        let order =
            |after: IndexedWorld| (after.nodes, after.vars, after.remaining, after.packets, after.trace);
        moves.sort_by_cached_key(|(choice, after)| {
            (*choice, after.as_ref().ok().map(|it| order(self.world(it))))
        });
        second.moves.sort_by_cached_key(|(choice, after)| (*choice, after.clone().ok().map(order)));
        require(moves.len() == second.moves.len() && first.held_back == second.held_back)?;
        for ((choice, after), (other_choice, other)) in moves.into_iter().zip(second.moves) {
            require(choice == other_choice)?;
            // A step that faults may have given some of its outputs.
            let Some((after, other)) = both(after.as_ref(), other)? else {
                second.outputs = first.outputs;
                continue;
            };
            require(self.model.renaming().traces_agree(after.trace, other.trace))?;
            require(IndexedWorld { trace: other.trace, ..self.world(after) } == other)?;
        }
        require(first.outputs == second.outputs || !self.do_outputs_matter())
    }

    fn firings(self, first: &Firings, second: &Firings) -> Verdict {
        faults_agree(&first.faults, &second.faults)?;
        let mut renamed: Vec<u32> = first.firings.iter().map(|firing| self.choice(firing.choice)).collect();
        let mut choices: Vec<u32> = second.firings.iter().map(|firing| firing.choice).collect();
        renamed.sort_unstable();
        choices.sort_unstable();
        require(renamed == choices)
    }

    /// Whether a step gives any output matters only to deadlocks. Observers see the outputs as events.
    fn do_outputs_matter(self) -> bool {
        self.model.shape().properties.contains(&PropertyKind::NoDeadlock)
    }

    /// Sorts changes of packets as far as their order has no effect: it has only for one packet, or for one queue.
    fn normalize(self, ops: &mut [PacketOp]) {
        let packet = |op: &PacketOp| {
            let (PacketOp::Add(packet) | PacketOp::Remove(packet)) = *op;
            packet
        };
        if self.model.shape().packets != PacketStore::Fifo {
            return ops.sort_by_key(packet);
        }
        ops.sort_by_key(|op| self.model.ends(packet(op)));
        let queue = |op: &PacketOp| matches!(op, PacketOp::Remove(_)).then(|| self.model.ends(packet(op)));
        let removals = ops.chunk_by_mut(|one, next| queue(one).is_some() && queue(one) == queue(next));
        removals.for_each(|removals| removals.sort_by_key(packet));
    }

    fn world(self, world: &IndexedWorld) -> IndexedWorld {
        let mut remaining = world.remaining.clone();
        for (counter, node) in self.model.counter_nodes().into_iter().enumerate() {
            if let Some(node) = node {
                remaining[counter - node as usize + self.node(node) as usize] = world.remaining[counter];
            }
        }
        IndexedWorld {
            nodes: (0..world.nodes.len() as u32).map(|node| self.state_named(node, world)).collect(),
            vars: self.vars(world.vars),
            trace: world.trace,
            remaining,
            packets: self.packets(&world.packets),
        }
    }

    /// The state of the node that has this name in the renamed world.
    fn state_named(self, name: u32, world: &IndexedWorld) -> u32 {
        let node = self.renaming.inverse[name as usize];
        self.state(node, world.nodes[node as usize])
    }

    fn packets(self, packets: &[u32]) -> Vec<u32> {
        let mut renamed: Vec<u32> = packets.iter().map(|packet| self.packet(*packet)).collect();
        match self.model.shape().packets {
            PacketStore::Bag | PacketStore::Set => renamed.sort_unstable(),
            PacketStore::Fifo => renamed.sort_by_key(|packet| self.model.ends(*packet)),
        }
        Mover::default().restore_order(self.model, &mut renamed, 0);
        renamed
    }

    fn node(self, node: u32) -> u32 {
        self.renaming.names[node as usize]
    }

    fn state(self, node: u32, state: u32) -> u32 {
        let kind = self.model.shape().kinds[node as usize];
        self.renaming
            .states
            .get_or((kind, state), || self.model.renaming().renamed_state(&self.renaming.names, kind, state))
    }

    fn vars(self, vars: u32) -> u32 {
        if self.model.shape().has_vars {
            self.model.renaming().renamed_vars(&self.renaming.names, vars)
        } else {
            vars
        }
    }

    fn packet(self, packet: u32) -> u32 {
        self.model.renaming().renamed_packet(&self.renaming.names, packet)
    }

    fn event(self, event: u32) -> u32 {
        self.model.renaming().renamed_event(&self.renaming.names, event)
    }

    fn choice(self, choice: u32) -> u32 {
        self.renaming
            .choices
            .get_or(choice, || self.model.renaming().renamed_choice(&self.renaming.names, choice))
    }
}

fn require(is_same: bool) -> Verdict {
    is_same.then_some(()).ok_or(Asymmetry::Distinguished)
}

/// Both results, or none if both fault. Which of several faults comes first may depend on the order of the nodes.
fn both<A, B>(first: Result<A, &Fault>, second: Result<B, Fault>) -> Result<Option<(A, B)>, Asymmetry> {
    match (first, second) {
        (Ok(first), Ok(second)) => Ok(Some((first, second))),
        (Err(_), Err(_)) => Ok(None),
        (Err(fault), Ok(_)) => Err(asymmetry_of(fault)),
        (Ok(_), Err(fault)) => Err(asymmetry_of(&fault)),
    }
}

/// The same rules must fault in their domains or guards.
fn faults_agree(first: &[(RuleId, Fault)], second: &[(RuleId, Fault)]) -> Verdict {
    let is_in = |faults: &[(RuleId, Fault)], rule: RuleId| faults.iter().any(|(other, _)| *other == rule);
    let one_sided =
        first.iter().chain(second).find(|(rule, _)| !is_in(first, *rule) || !is_in(second, *rule));
    one_sided.map_or(Ok(()), |(_, fault)| Err(asymmetry_of(fault)))
}

/// What it means if a step faults in only one order of the nodes.
fn asymmetry_of(fault: &Fault) -> Asymmetry {
    match fault.kind {
        FaultKind::OutOfFuel | FaultKind::TooLarge => Asymmetry::Faults,
        _ => Asymmetry::Distinguished,
    }
}
