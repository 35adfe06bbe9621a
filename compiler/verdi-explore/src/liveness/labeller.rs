//! Gives the steps of a model their labels.

use super::labels::{Label, Labels, NONE};
use rustc_hash::FxHashMap;
use std::borrow::Cow;
use verdi_core::Fairness;
use verdi_machine::{Choice, Ending, IndexedModel, IndexedWorld, Mover, PacketOp, Release, Update};

pub(super) struct Labeller<'a> {
    model: &'a dyn IndexedModel,
    /// By choice: its label if it ends nothing, or [`NONE`].
    plain: Vec<u32>,
    /// By a label and an ending: the label that has this ending as well.
    extended: FxHashMap<(u32, Ending), u32>,
    promises: FxHashMap<(Choice, bool), u32>,
    endings: FxHashMap<Ending, u32>,
    /// Whether it matters what steps end.
    follows_singles: bool,
    /// By choice: whether it may remove packets.
    removes: FxHashMap<u32, bool>,
    /// By packet: its stream, if it is an answer.
    answers: FxHashMap<u32, Option<u32>>,
    /// By a label and that of an eager step: the label of both. [`NONE`] stands for the loss of requests.
    joined: FxHashMap<(u32, u32), u32>,
    owed: Owed,
    mover: Mover,
}

/// Which promises a run has to keep. Fewer promises leave more fair runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Owed {
    All,
    /// Nothing is owed to streams, since one may be empty only in the worlds that eager steps skip. Only the
    /// promise to a single packet or wait stays strong: eager steps may repeatedly enable a timer early.
    NoStreams,
    /// Moreover, no promise is strong. An eager step may send a packet before each of its node's crashes.
    NoStreamsAndOnlyWeak,
}

impl<'a> Labeller<'a> {
    pub(super) fn new(model: &'a dyn IndexedModel, owed: Owed) -> Self {
        let (plain, extended, promises, endings, removes, answers, joined, mover) = Default::default();
        let follows_singles = model.promises().are_for_singles();
        Self {
            model,
            plain,
            extended,
            promises,
            endings,
            follows_singles,
            removes,
            answers,
            joined,
            owed,
            mover,
        }
    }

    /// The label of the steps of a label, followed by an eager step.
    pub(super) fn with_eager(&mut self, labels: &mut Labels, label: u32, eager: u32) -> u32 {
        *self.joined.entry((label, eager)).or_insert_with(|| {
            let [first, last] = [label, eager].map(|it| &labels.labels[it as usize]);
            let endings = first.endings.iter().chain(&last.endings).copied().collect();
            let eager = first.eager.iter().copied().chain([eager]).collect();
            labels.labels.push(Label { endings, eager, ..*first });
            labels.len() as u32 - 1
        })
    }

    /// The label of a crash that also loses requests.
    pub(super) fn with_loss(&mut self, labels: &mut Labels, label: u32) -> u32 {
        *self.joined.entry((label, NONE)).or_insert_with(|| {
            labels.labels.push(Label { is_lossy: true, ..labels.labels[label as usize].clone() });
            labels.len() as u32 - 1
        })
    }

    /// Whether the label of a choice may have to say that it removes a packet.
    pub(super) fn may_end_packets(&mut self, choice: u32) -> bool {
        self.follows_singles
            && *self.removes.entry(choice).or_insert_with(|| self.model.promises().may_remove(choice))
    }

    /// The label of a choice that removes some packets and has some releases, apart from the answers that
    /// leave with these.
    #[inline]
    pub(super) fn label(
        &mut self,
        labels: &mut Labels,
        choice: u32,
        removed: impl IntoIterator<Item = u32>,
        releases: &[Release],
    ) -> u32 {
        let plain = self.plain(labels, choice);
        if !self.follows_singles {
            return plain;
        }
        let endings =
            removed.into_iter().map(Ending::Packet).chain(releases.iter().copied().map(Ending::from));
        endings.fold(plain, |label, ending| self.with_ending(labels, label, ending))
    }

    /// The label of a choice in a world. `update` is its effect there, if that is at hand.
    pub(super) fn label_in(
        &mut self,
        labels: &mut Labels,
        world: &IndexedWorld,
        choice: u32,
        update: Option<&Update>,
    ) -> u32 {
        let plain = self.plain(labels, choice);
        if !self.follows_singles || labels.is_tick(plain) {
            return plain;
        }
        let update =
            update.map_or_else(|| Cow::Owned(self.model.promises().removals(world, choice)), Cow::Borrowed);
        let removed = update.packets.iter().filter_map(|op| match *op {
            PacketOp::Remove(packet) => Some(packet),
            PacketOp::Add(_) => None,
        });
        let label = self.label(labels, choice, removed, &update.releases);
        self.with_answers(labels, label, &update.releases, &world.packets)
    }

    /// Adds to a label that those of some packets leave which answer the waits that its releases end.
    pub(super) fn with_answers(
        &mut self,
        labels: &mut Labels,
        mut label: u32,
        releases: &[Release],
        packets: &[u32],
    ) -> u32 {
        let model = self.model;
        for &packet in packets.iter().filter(|_| !releases.is_empty()) {
            if self
                .mover
                .ticket(model, packet)
                .is_some_and(|ticket| releases.iter().any(|it| it.covers(ticket)))
                && let Some(stream) =
                    *self.answers.entry(packet).or_insert_with(|| model.promises().stream_of_answer(packet))
            {
                label = self.with_ending(labels, label, Ending::Answer(stream));
            }
        }
        label
    }

    /// The label of a choice that ends nothing.
    #[inline]
    fn plain(&mut self, labels: &mut Labels, choice: u32) -> u32 {
        match self.plain.get(choice as usize) {
            Some(&label) if label != NONE => label,
            _ => self.add_plain(labels, choice),
        }
    }

    #[cold]
    fn add_plain(&mut self, labels: &mut Labels, choice: u32) -> u32 {
        let mut promises = [NONE; 2];
        let all = self.model.promises().of_choice(choice);
        let has_stream = all.len() == 2;
        for (id, promise) in promises.iter_mut().zip(all) {
            let next = labels.fairness.len() as u32;
            *id = *self.promises.entry((promise.firing.clone(), promise.is_single)).or_insert(next);
            if *id != next {
                continue;
            }
            if self.model.shape().tick == Some(promise.firing.rule) {
                labels.tick = Some(next);
            }
            for ending in promise.kept_by {
                let ending = self.ending(labels, ending);
                labels.kept[ending as usize].push(next);
            }
            labels.fairness.push(match self.owed {
                Owed::All => promise.fairness,
                _ if has_stream && !promise.is_single => Fairness::None,
                Owed::NoStreams if promise.is_single => promise.fairness,
                _ if promise.fairness == Fairness::Strong => Fairness::Weak,
                _ => promise.fairness,
            });
            labels.declared.push(promise.fairness);
            labels.firings.push(promise.firing);
            labels.origins.push(labels.labels.len() as u32);
        }
        self.plain.resize(self.plain.len().max(choice as usize + 1), NONE);
        self.plain[choice as usize] = labels.len() as u32;
        labels.labels.push(Label::plain(choice, promises));
        self.plain[choice as usize]
    }

    /// The label of a step that does what another label says, and also has this ending.
    fn with_ending(&mut self, labels: &mut Labels, label: u32, ending: Ending) -> u32 {
        if let Some(known) = self.extended.get(&(label, ending)) {
            return *known;
        }
        let id = self.ending(labels, ending);
        let Label { choice, promises, ref endings, .. } = labels.labels[label as usize];
        let mut extended = label;
        if !endings.contains(&id) {
            let endings = endings.iter().copied().chain([id]).collect();
            extended = labels.len() as u32;
            labels.labels.push(Label { endings, ..Label::plain(choice, promises) });
        }
        self.extended.insert((label, ending), extended);
        extended
    }

    fn ending(&mut self, labels: &mut Labels, ending: Ending) -> u32 {
        *self.endings.entry(ending).or_insert_with(|| {
            labels.kept.push(Vec::new());
            labels.kept.len() as u32 - 1
        })
    }
}
