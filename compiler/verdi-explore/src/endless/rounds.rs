//! Abstract searches with more and more precision, until every finding has a real run.

use super::guard::covers_real_runs;
use super::piles::Piles;
use super::search::{AbstractSearch, Precision};
use super::serials::{Families, Gaps, Obstacle};
use super::steps::Stepper;
use super::{Context, Forgotten};
use crate::findings::Findings;
use crate::progress::Progress;
use crate::tuning::{REFINEMENT_WORK, RISING_FROM, SPURIOUS_MAX, WITNESS_WORK};
use crate::{Answer, Coverage, Outcome, StopReason, Unknown};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow::{self, Break, Continue};
use verdi_core::PropertyKind;
use verdi_core::reduce::PacketUse;

/// Each refinement doubles the sizes of piles and of wide gaps.
const REFINEMENTS_MAX: u32 = 12;

/// One in so many worlds is asked for serials that keep rising.
const WORLDS_PER_SAMPLE: u32 = 16;

/// The work between two questions whether all witnesses are real.
const WORK_PER_QUESTION: u64 = 1 << 10;

pub(super) struct Rounds<'a> {
    context: Context<'a>,
    pub(super) search: AbstractSearch<'a>,
    families: Families,
    refinements: u32,
    /// What the searches that may prove a pass keep of packets.
    packet_use: PacketUse,
    /// By property: whether the fast search has a run for it.
    pub(super) answered: Vec<bool>,
    pub(super) findings: Findings,
    /// By property: how many of its findings had no real run. No search is complete while there are any.
    spurious: BTreeMap<usize, u32>,
    /// The properties that called for the last refinement.
    refined_for: BTreeSet<usize>,
    /// The properties that are left undecided, because they would need too much precision.
    abandoned: BTreeSet<usize>,
    /// The work before the first refinement, and before the current search.
    unrefined_work: u64,
    earlier_work: u64,
}

impl<'a> Rounds<'a> {
    pub(super) fn new(context: Context<'a>, families: Families) -> Option<Self> {
        let model = context.scratch;
        let packet_use = context.analysis.packets.steps;
        let precision =
            Precision { piles: Piles::for_use(packet_use, 0), patience: 0, families: families.clone() };
        Some(Self {
            context,
            search: AbstractSearch::new(model, context, precision)?,
            families,
            refinements: 0,
            packet_use,
            answered: vec![false; model.shape().properties.len()],
            findings: Findings::new(&model.shape().properties),
            spurious: BTreeMap::new(),
            refined_for: BTreeSet::new(),
            abandoned: BTreeSet::new(),
            unrefined_work: 0,
            earlier_work: 0,
        })
    }

    pub(super) fn work(&self) -> u64 {
        self.earlier_work + self.search.work()
    }

    fn kinds(&self) -> &'a [PropertyKind] {
        &self.context.scratch.shape().properties
    }

    /// Whether no search has a run for a property.
    pub(super) fn is_open(&self, property: usize) -> bool {
        !self.answered[property] && self.findings.answers[property].is_none()
    }

    /// Whether the current search would find an answer to a property if there is one.
    pub(super) fn decides(&self, property: usize) -> bool {
        if self.abandoned.contains(&property) {
            return false;
        }

        let kind = self.kinds()[property];
        // The test for a stuck world looks several steps ahead, but a wide gap is wide only for one step.
        let looks_ahead = kind == PropertyKind::NoDeadlock && self.context.scratch.shape().may_get_stuck;
        if kind.needs_graph() || looks_ahead && self.search.abstraction.serials.is_approximate() {
            return false;
        }

        let has_all_packets = !self.search.abstraction.piles.covers() && !self.search.has_piles;
        has_all_packets || self.context.analysis.packets.properties[property] <= self.packet_use
    }

    /// What the steps and the open properties need of packets. A property that counts them is decided only if
    /// there are no piles, which is possible if serials are what grows.
    fn needed_use(&self) -> PacketUse {
        let uses = &self.context.analysis.packets;
        let open =
            (0..uses.properties.len()).filter(|it| self.is_open(*it) && !self.kinds()[*it].needs_graph());
        let needs = open.filter_map(|property| match uses.properties[property] {
            PacketUse::Count => (!self.families.is_empty()).then_some(PacketUse::Presence),
            other => Some(other),
        });
        needs.fold(uses.steps, Ord::max)
    }

    /// Expands one world. It breaks with what was covered, or with `None` if no precision is enough.
    pub(super) fn advance(&mut self) -> ControlFlow<Option<Coverage>> {
        if self.is_overdue() && self.has_doubts() && self.abandon_demanding()
            || self.needed_use() != self.packet_use
        {
            return self.begin_proof();
        }
        let id = match self.search.advance() {
            Ok(Some(id)) => id,
            Ok(None) => return self.end_round(),
            Err(Obstacle::TooManyNumberings) => return Break(None),
            Err(Obstacle::SourceBehind(family)) => {
                let serial = &self.context.analysis.serials.families[family];
                self.families.insert(family, Gaps::beyond_stride(serial));
                return self.begin_proof();
            }
        };

        if self.search.tally.has_findings() {
            self.confirm_findings(id);
            let options = self.context.options;
            let has_fault = self.findings.answers.iter().flatten().any(|run| run.fault.is_some());
            if options.ends_at_fault && has_fault
                || options.is_decided(self.answered.len(), |it| !self.is_open(it))
            {
                return Break(Some(Coverage::Decided));
            }
            let is_hopeless = self.spurious.values().any(|count| *count >= SPURIOUS_MAX);
            if is_hopeless || self.seeks_runs() && !self.has_doubts() {
                return self.end_round();
            }
        }
        if id.is_multiple_of(WORLDS_PER_SAMPLE) && self.add_rising_family(id) {
            return self.begin_proof();
        }
        Continue(())
    }

    fn seeks_runs(&self) -> bool {
        matches!(self.search.abstraction.piles, Piles::Truncated(_))
    }

    /// Whether refinements have cost much more than the searches before them.
    fn is_overdue(&self) -> bool {
        self.refinements > 0 && self.work() > REFINEMENT_WORK + 16 * self.unrefined_work
    }

    fn has_doubts(&self) -> bool {
        self.spurious.keys().any(|property| self.is_open(*property))
    }

    fn confirm_findings(&mut self, id: u32) {
        for (property, kind) in self.kinds().iter().enumerate() {
            // A runtime error hides the worlds behind it from all properties.
            let matters = self.decides(property) || *kind == PropertyKind::NoFault;
            if self.search.tally.answers[property].is_some() && self.is_open(property) && matters {
                match self.search.run_to(id, property) {
                    Some(run) => self.findings.answers[property] = Some(run),
                    None => *self.spurious.entry(property).or_default() += 1,
                }
            }
        }
    }

    /// Renumbers one more family from now on, if it has risen far in a world.
    fn add_rising_family(&mut self, id: u32) -> bool {
        let numbers = self.search.abstraction.serials.numbers(&self.search.store.world(id));
        let mut exact = numbers.iter().filter(|number| !self.families.contains_key(&number.family));
        let rising = exact.find_map(|number| {
            let serial = &self.context.analysis.serials.families[number.family];
            let gaps = Gaps::least(serial)?;
            (number.value > serial.floor + RISING_FROM * serial.stride).then_some((number.family, gaps))
        });
        self.families.extend(rising);
        rising.is_some()
    }

    /// Goes on after a search that is complete, has too many spurious findings, or has the runs that it
    /// sought.
    fn end_round(&mut self) -> ControlFlow<Option<Coverage>> {
        if !self.has_doubts() {
            let is_proof = !self.seeks_runs() && self.search.store.queued() == 0;
            return if is_proof {
                Break(Some(Coverage::Complete(self.search.tally.limits())))
            } else {
                self.begin_proof()
            };
        }
        if matches!(self.search.abstraction.piles, Piles::Covered(_)) && self.search.has_piles {
            self.spurious.values_mut().for_each(|count| *count = 0);
            return self.begin(Piles::Truncated(2 << self.refinements));
        }

        let is_last = self.refinements == REFINEMENTS_MAX;
        if (is_last || self.is_overdue()) && self.abandon_demanding() {
            return self.begin_proof();
        }
        if is_last {
            return Break(None);
        }
        if self.refinements == 0 {
            self.unrefined_work = self.work();
        }

        self.refinements += 1;
        self.refined_for = self.spurious.keys().copied().collect();
        for gaps in self.families.values_mut() {
            if let Gaps::WideFrom(size) = gaps {
                *size *= 2;
            }
        }
        self.begin_proof()
    }

    /// Returns to the least precision without the properties that need more, if others are waiting for a
    /// verdict.
    fn abandon_demanding(&mut self) -> bool {
        self.abandon(self.spurious.keys().copied().collect())
    }

    /// Gives up a refinement for which there is no room. Returns whether a search of the other properties has
    /// begun.
    pub(super) fn abandon_refinement(&mut self) -> bool {
        self.refinements > 0 && self.abandon(self.refined_for.clone()) && self.begin_proof().is_continue()
    }

    fn abandon(&mut self, demanding: BTreeSet<usize>) -> bool {
        let mut others =
            self.context.options.awaited(self.answered.len()).filter(|it| !demanding.contains(it));
        let has_fault = demanding.iter().any(|property| self.kinds()[*property] == PropertyKind::NoFault);
        if has_fault || !others.any(|it| self.is_open(it) && self.decides(it)) {
            return false;
        }

        self.abandoned.extend(demanding);
        self.refinements = 0;
        for (family, gaps) in self.families.iter_mut().filter(|(_, gaps)| **gaps != Gaps::Ignored) {
            *gaps = Gaps::beyond_stride(&self.context.analysis.serials.families[*family]);
        }
        true
    }

    fn begin_proof(&mut self) -> ControlFlow<Option<Coverage>> {
        self.spurious.clear();
        self.packet_use = self.needed_use();
        self.begin(Piles::for_use(self.packet_use, self.refinements))
    }

    fn begin(&mut self, piles: Piles) -> ControlFlow<Option<Coverage>> {
        let precision =
            Precision { piles, patience: (1 << self.refinements) - 1, families: self.families.clone() };
        let Some(search) = AbstractSearch::new(self.context.scratch, self.context, precision) else {
            return Break(None);
        };
        self.earlier_work = self.work();
        self.search = search;
        Continue(())
    }

    /// Searches only worlds that are real, until they have passed the milestones of the abstract ones.
    pub(super) fn confirm_witnesses(&self, progress: &mut Progress<'_>) {
        if let Some(mut stepper) = Stepper::new((self.context.real)()) {
            self.findings.answers.iter().flatten().for_each(|run| stepper.follow(run));
        }

        let mut families = self.families.clone();
        families.retain(|_, gaps| *gaps == Gaps::Ignored);
        let piles = match self.search.abstraction.piles {
            Piles::Covered(size) => Piles::Truncated(size),
            _ => Piles::Exact,
        };

        // Breadth first finds what needs many copies, and covering what needs many steps.
        for piles in [piles].into_iter().chain(piles.covers().then_some(Piles::Exact)) {
            let precision = Precision { piles, patience: 0, families: families.clone() };
            let Some(mut search) = AbstractSearch::new((self.context.real)(), self.context, precision) else {
                return;
            };
            let mut next_question = 0;
            while search.work() < WITNESS_WORK + 2 * self.search.work() {
                if search.work() >= next_question {
                    next_question = search.work() + WORK_PER_QUESTION;
                    if (self.context.question.are_witnesses_real)() {
                        return;
                    }
                }
                if !matches!(search.advance(), Ok(Some(_)))
                    || progress.tick(|| self.search.stats()).is_break()
                {
                    break;
                }
            }
        }
    }

    /// The outcome of the last round. It has no runs for the properties that the fast search has answered.
    pub(super) fn outcome(&mut self, coverage: Coverage) -> (Outcome, Forgotten) {
        let Context { scratch, question, .. } = self.context;
        let mut outcome = self.untested_outcome(coverage);
        if matches!(outcome.coverage, Coverage::Complete(_))
            && !covers_real_runs(&mut self.search, &outcome.answers, scratch, &(question.reference)())
        {
            outcome = self.untested_outcome(Coverage::Stopped(StopReason::Uncovered));
        }

        let serials = &self.context.analysis.serials.families;
        let serials = self.families.keys().map(|family| serials[*family].clone()).collect();
        (outcome, Forgotten { piles: self.search.has_piles, serials })
    }

    fn untested_outcome(&self, coverage: Coverage) -> Outcome {
        let mut findings = self.findings.clone();
        findings.undecided.clone_from(&self.search.tally.undecided);
        let mut outcome = findings.into_outcome(coverage, self.search.stats());
        for (property, answer) in outcome.answers.iter_mut().enumerate() {
            if *answer == Answer::NotFound && (self.answered[property] || !self.decides(property)) {
                *answer = Answer::Unknown(Unknown::Stopped(StopReason::Endless));
            }
        }
        outcome
    }
}
