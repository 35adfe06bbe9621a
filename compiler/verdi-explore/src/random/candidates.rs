use crate::hash::{splitmix64, stable_hash};
use crate::vec_map::{entry, entry_or};
use rustc_hash::FxHashMap;
use verdi_core::RuleId;
use verdi_machine::{Fault, Firing, Firings, IndexedModel, Needs, Outcome, Update};

/// The absence of an id.
pub(super) const NONE: u32 = u32::MAX;

/// A step that may happen next.
#[derive(Clone, Copy, Debug)]
pub struct Candidate {
    /// The id of its choice, for [`IndexedModel::choice`].
    pub choice: u32,
    /// The number of the rule.
    pub(crate) rule: u32,
    /// The hash of the choice's arguments.
    pub(super) hash: u64,
    /// The hash of the rule together with the node or the channel where it acts.
    pub(crate) driver: u64,
    /// The id of the firing, for [`IndexedModel::update`]; [`NONE`] for a world rule.
    pub(super) firing: u32,
    /// The node where the event happens, or [`NONE`]. For a world rule, the position among the world's moves.
    pub(super) target: u32,
    /// Where its counters are in [`CandidateCache::counters`].
    pub(super) counters: (u32, u32),
    /// The position in [`CandidateCache::needs`]; [`NONE`] if it has none.
    pub(super) needs: u32,
    /// The position of its update, if that has depended on what its handler chose. Otherwise [`NONE`].
    pub(super) update: u32,
}

/// The outcomes of a firing in a state: their positions in [`CandidateCache::outcomes`], or the fault of its rule.
pub(super) type Outcomes = Result<(u32, u32), Box<Fault>>;

/// The candidates of one node, or of one packet.
#[derive(Debug, Default)]
pub(super) struct Row {
    pub(super) candidates: Box<[Candidate]>,
    pub(super) faults: Box<[(RuleId, Fault)]>,
}

/// The candidates that one worker knows.
#[derive(Debug, Default)]
pub(super) struct CandidateCache {
    pub(super) rows: Vec<Row>,
    /// The counters of all candidates.
    pub(super) counters: Vec<u32>,
    pub(super) needs: Vec<Needs>,
    /// The positions in `rows`, by variables, node and state.
    at_nodes: FxHashMap<(u32, u32, u32), u32>,
    /// The positions in `rows`, by variables, packet and whether it is the first of its queue.
    driven: FxHashMap<(u32, u32, bool), u32>,
    /// The most recent lookup of each node, and of each packet. It is usually the next one as well.
    last_at_nodes: Vec<(u32, u32, u32)>,
    last_driven: Vec<(u32, u32)>,
    /// The positions in `updates`, by firing and state.
    effects: FxHashMap<(u32, u32), u32>,
    /// By firing: the most recent state, and the position of its update.
    last_effects: Vec<(u32, u32)>,
    updates: Vec<Result<Update, Fault>>,
    /// By firing and state.
    outcomes_at: FxHashMap<(u32, u32), Outcomes>,
    /// For each outcome: its choice, the hash of its arguments, and the position of its update.
    pub(super) outcomes: Vec<(u32, u64, u32)>,
    /// The rule and the hash of the arguments, by choice.
    choices: Vec<Option<(u32, u64)>>,
    candidates: u64,
}

impl CandidateCache {
    /// The candidates at a node that no packet drives; `node` is one past the last for those at no node.
    #[inline]
    pub(super) fn at_node(&mut self, model: &dyn IndexedModel, vars: u32, node: u32, state: u32) -> usize {
        let last = entry_or(&mut self.last_at_nodes, node as usize, || (NONE, NONE, 0));
        if (last.0, last.1) == (vars, state) {
            return last.2 as usize;
        }
        let row = match self.at_nodes.get(&(vars, node, state)) {
            Some(row) => *row,
            None => self.learn_node(model, vars, node, state),
        };
        self.last_at_nodes[node as usize] = (vars, state, row);
        row as usize
    }

    #[cold]
    fn learn_node(&mut self, model: &dyn IndexedModel, vars: u32, node: u32, state: u32) -> u32 {
        let found = model.undriven(vars, node as usize, state);
        let row = self.row(model, u64::from(node), &found);
        self.at_nodes.insert((vars, node, state), row);
        row
    }

    /// The candidates that a packet drives.
    #[inline]
    pub(super) fn driven(&mut self, model: &dyn IndexedModel, vars: u32, packet: u32, head: bool) -> usize {
        let site = packet as usize * 2 + usize::from(head);
        let last = entry_or(&mut self.last_driven, site, || (NONE, 0));
        if last.0 == vars {
            return last.1 as usize;
        }
        let row = match self.driven.get(&(vars, packet, head)) {
            Some(row) => *row,
            None => self.learn_driven(model, vars, packet, head),
        };
        self.last_driven[site] = (vars, row);
        row as usize
    }

    #[cold]
    fn learn_driven(&mut self, model: &dyn IndexedModel, vars: u32, packet: u32, head: bool) -> u32 {
        let found = model.driven(vars, packet, head);
        let (src, dst) = model.ends(packet);
        let site = 1 << 63 | u64::from(src) << 32 | u64::from(dst);
        let row = self.row(model, site, &found);
        self.driven.insert((vars, packet, head), row);
        row
    }

    fn row(&mut self, model: &dyn IndexedModel, site: u64, Firings { firings, faults }: &Firings) -> u32 {
        let candidates: Box<[Candidate]> =
            firings.iter().map(|firing| self.candidate(model, site, firing)).collect();
        self.candidates += candidates.len() as u64;
        self.rows.push(Row { candidates, faults: faults[..].into() });
        self.rows.len() as u32 - 1
    }

    fn candidate(&mut self, model: &dyn IndexedModel, site: u64, firing: &Firing) -> Candidate {
        let (rule, hash) = self.choice(model, firing.choice);
        let first = self.counters.len() as u32;
        self.counters.extend(firing.counters.iter().map(|(_, counter)| *counter));
        let needs = if firing.needs.are_none() { NONE } else { self.needs.len() as u32 };
        self.needs.extend((needs != NONE).then_some(firing.needs));
        Candidate {
            choice: firing.choice,
            rule,
            hash,
            driver: splitmix64(site ^ splitmix64(u64::from(rule))),
            firing: firing.id,
            target: firing.target.unwrap_or(NONE),
            counters: (first, self.counters.len() as u32),
            needs,
            update: NONE,
        }
    }

    /// The candidate for a step of a world rule.
    pub(super) fn world_move(&mut self, model: &dyn IndexedModel, choice: u32, at: usize) -> Candidate {
        let (rule, hash) = self.choice(model, choice);
        let driver = splitmix64(!u64::from(rule));
        let target = at as u32;
        Candidate {
            choice,
            rule,
            hash,
            driver,
            firing: NONE,
            target,
            counters: (0, 0),
            needs: NONE,
            update: NONE,
        }
    }

    /// The rule of a choice, and the hash of its arguments.
    fn choice(&mut self, model: &dyn IndexedModel, choice: u32) -> (u32, u64) {
        let known = entry(&mut self.choices, choice as usize);
        *known.get_or_insert_with(|| {
            let choice = model.choice(choice);
            (choice.rule.as_u32(), stable_hash(&choice.args))
        })
    }

    /// The outcomes of a firing in a state of its target, for a model that chooses.
    pub(super) fn outcomes(&mut self, model: &dyn IndexedModel, firing: u32, state: u32) -> Outcomes {
        if let Some(known) = self.outcomes_at.get(&(firing, state)) {
            return known.clone();
        }
        let found = model.outcomes(firing, state).map_err(Box::new).map(|outcomes| {
            let first = self.outcomes.len() as u32;
            for Outcome { choice, update } in outcomes {
                let (_, hash) = self.choice(model, choice);
                self.outcomes.push((choice, hash, self.updates.len() as u32));
                self.updates.push(update);
            }
            (first, self.outcomes.len() as u32)
        });
        self.outcomes_at.entry((firing, state)).or_insert(found).clone()
    }

    /// The position of a firing's update in a state of its target. The firing runs when this is first called.
    pub(super) fn update(&mut self, model: &dyn IndexedModel, firing: u32, state: u32) -> usize {
        let last = entry_or(&mut self.last_effects, firing as usize, || (NONE, 0));
        if last.0 == state {
            return last.1 as usize;
        }
        let updates = &mut self.updates;
        let at = *self.effects.entry((firing, state)).or_insert_with(|| {
            updates.push(model.update(firing, state));
            updates.len() as u32 - 1
        });
        *last = (state, at);
        at as usize
    }

    /// The update at a position.
    pub(super) fn updated(&self, at: usize) -> &Result<Update, Fault> {
        &self.updates[at]
    }

    /// The approximate size in bytes.
    pub(super) fn bytes(&self) -> u64 {
        let rows = self.rows.len() * (size_of::<Row>() + 2 * 24) + self.updates.len() * 192;
        let places = (self.last_driven.len() + self.last_effects.len()) * 8
            + self.outcomes_at.capacity() * 25
            + size_of_val(self.outcomes.as_slice())
            + self.choices.len() * 24
            + size_of_val(self.needs.as_slice());
        (rows + places) as u64 + self.candidates * size_of::<Candidate>() as u64
    }
}
