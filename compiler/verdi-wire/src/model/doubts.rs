//! Whether a run has shown its violation, or has only not contradicted it.
//!
//! This is mutation testing of the run. One value that a real node stores or sends is replaced, and the model
//! replays the rest. If no rule would have noticed the difference and the property now holds, the program may
//! be correct: that value is a *doubt*. The replay follows the value through functions, ghost state, monitors
//! and the history.
//!
//! Only some values are tried, one at a time. So a field that the property itself reads is also a doubt if no
//! mutation of its last value is noticed, and `dependence` doubts the unknown values that may matter.

mod ambiguity;
mod decisions;
mod dependence;
mod mutator;
mod replay;
mod uncommitted;
mod variants;

pub(crate) use uncommitted::Uncommitted;

use super::steps::Message;
use super::{EdgeId, Graph};
use crate::rules::{NodeId, Rules};
use crate::uncompared::{Member, Uncompared, Unread};
use crate::watch::Halt;
use dependence::Dependence;
use mutator::{Mutation, Target, Write};
use replay::{Influence, Replay, Trial};
use std::collections::BTreeSet;
use variants::Variants;
use verdi_core::{FieldId, PropertyId, PropertyKind, Value};
use verdi_lines::term::Term;
use verdi_machine::Source;

/// A `state` rule has read a field after so many transitions of a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Reading {
    pub(crate) transitions: usize,
    pub(crate) node: NodeId,
    pub(crate) field: FieldId,
}

/// A value of the run that could be different in the program.
struct Site {
    step: usize,
    /// Its position among the writes of the step. The initial value of a field has none.
    position: Option<usize>,
    write: Write,
    /// What a report calls it if it is a doubt.
    name: Uncompared,
    trials: Vec<Trial>,
}

impl Graph<'_, '_> {
    /// What the first violation of a property on a path depends on, and a run along that path does not show.
    pub(crate) fn doubts(
        &self,
        property: PropertyId,
        path: &[EdgeId],
        readings: &[Reading],
    ) -> Result<BTreeSet<Uncompared>, Halt> {
        let Some(violation) = self.violating_step(path, property) else {
            unreachable!("only a violation is doubted")
        };
        let replay = Replay::new(self, property, path, readings);
        let mut sites = self.sites(&replay, violation.min(replay.last_forced));
        self.mutate(&replay, &mut sites)?;

        let mut suspects: Vec<&Site> =
            sites.iter().filter(|site| site.trials.iter().any(|trial| trial.avoids_violation)).collect();
        let explanation = replay.world_after(violation).and_then(|it| replay.machine.explain(property, it));
        for read in explanation.iter().flat_map(|it| &it.reads) {
            let Source::Field(node, _, field) = read.source else { continue };
            let last =
                sites.iter().rfind(|it| it.write.node == node && it.write.target == Target::Field(field));
            let is_read = readings.iter().any(|it| it.node == node as usize && it.field == field);
            suspects.extend(last.filter(|site| !(site.is_noticed() || site.trials.is_empty() && is_read)));
        }

        let is_bookkeeping = |site: &Site| site.is_bookkeeping(&sites, &replay, self.translator.rules);
        let is_derived = |site: &Site| {
            site.is_shown_by_its_step(&sites)
                || (site.is_ghost() || is_bookkeeping(site)) && site.is_attested(&sites, &replay)
        };
        suspects.retain(|site| !is_derived(site));
        let mut doubts: BTreeSet<Uncompared> = suspects.iter().map(|site| site.name.clone()).collect();
        if doubts.is_empty() {
            let (derived, others): (Vec<&Site>, Vec<&Site>) = sites.iter().partition(|site| is_derived(site));
            let dependence = Dependence {
                graph: self,
                replay: &replay,
                violation,
                explanation,
                sites: &sites,
                derived,
                others,
            };
            doubts = dependence.doubts()?;
        }

        for site in sites.iter().filter(|site| is_bookkeeping(site)) {
            if let Some(Uncompared::Field(field, _)) = doubts.take(&site.name) {
                doubts.insert(Uncompared::Field(field, Unread::NoOutput));
            }
        }

        // These properties fail only where nothing can go on, which a request that is held does not show.
        let kind = self.machine.program().properties[property].kind;
        if matches!(kind, PropertyKind::NoDeadlock | PropertyKind::SettledInvariant)
            && let Some(rest) = replay.rest
        {
            doubts.extend(self.refused_calls(rest).iter().map(|(_, call)| self.translator.guard_of(call)));
        }
        Ok(doubts)
    }

    /// The fields of processes that a violated property reads, and that no rule does. If the violation is
    /// confirmed, they are bookkeeping.
    pub(crate) fn trusted_fields(&self, property: PropertyId, path: &[EdgeId]) -> BTreeSet<Member> {
        let Some(violation) = self.violating_step(path, property) else { return BTreeSet::new() };
        let replay = Replay::new(self, property, path, &[]);
        let explanation = replay.world_after(violation).and_then(|it| replay.machine.explain(property, it));

        let mut fields = BTreeSet::new();
        for read in explanation.iter().flat_map(|it| &it.reads) {
            let Source::Field(node, _, field) = read.source else { continue };
            let node = node as usize;
            if self.translator.is_ghost_of_process(node, field) {
                fields.insert(self.translator.member(node, field));
            } else if self.translator.rules.nodes[node].is_process()
                && self.translator.rules.nodes[node].calls.is_empty()
                && !self.translator.has_state_rule(node, field)
            {
                fields.extend(self.translator.real_field(node, field));
            }
        }
        fields
    }

    /// The number of the step at which a property first fails on a path.
    fn violating_step(&self, path: &[EdgeId], property: PropertyId) -> Option<usize> {
        let (transition, choices) = self.violation(path, property)?;
        Some(self.steps_before(path, transition) + choices)
    }

    fn steps_before(&self, path: &[EdgeId], transition: usize) -> usize {
        path.iter().take(transition).map(|id| self.edges[*id].choices.len()).sum()
    }

    /// The sites up to a step, in order, without their trials.
    fn sites(&self, replay: &Replay<'_, '_, '_>, last: usize) -> Vec<Site> {
        let mut sites = Vec::new();
        let mut add = |step: usize, position: Option<usize>, write: Write| {
            if let Some(name) = self.site_name(&write) {
                sites.push(Site { step, position, write, name, trials: Vec::new() });
            }
        };

        let Some(initial) = replay.world_after(0) else {
            unreachable!("a model that cannot start is refused")
        };
        for node in 0..initial.node_count() {
            for field in self.machine.program().kind_of(node).fields.keys() {
                let target = Target::Field(field);
                let at_start =
                    replay.steps[0].writes.iter().find(|it| it.node == node && it.target == target);
                let value =
                    at_start.and_then(|it| it.old.as_ref()).unwrap_or(initial.node(node).field(field));
                add(0, None, Write { node, target, value: value.clone(), old: None, is_update: false });
            }
        }

        for (step, replayed) in replay.steps[..=last].iter().enumerate() {
            for (position, write) in replayed.writes.iter().enumerate() {
                add(step, Some(position), write.clone());
            }
        }
        sites
    }

    /// `None` if the write exists only in the model.
    fn site_name(&self, write: &Write) -> Option<Uncompared> {
        let program = self.machine.program();
        let nodes = &self.translator.rules.nodes;
        let id = write.node as usize;
        match write.target {
            Target::Field(field) if self.translator.is_ghost_of_process(id, field) => {
                Some(Uncompared::Field(self.translator.member(id, field), Unread::NoOutput))
            }
            Target::Field(field) => {
                let member = self.translator.real_field(id, field)?;
                let has_rule = self.translator.has_state_rule(id, field);
                Some(Uncompared::Field(member, if has_rule { Unread::AtViolation } else { Unread::NoRule }))
            }
            Target::Message { to } => {
                let is_release = program.calls.as_ref().is_some_and(|it| write.value.tag() == it.release);
                if is_release || nodes[id].is_played() && nodes[to as usize].is_played() {
                    return None;
                }
                Some(match self.translator.message(write.node, to, &write.value)? {
                    Message::Request(call) => {
                        Uncompared::Argument(Member::new(program, call.service, call.request.name()))
                    }
                    Message::Answer(reply) => Uncompared::Answer(Member::new(program, id, &reply.call)),
                })
            }
            Target::Output if nodes[id].is_played() => None,
            Target::Output => {
                let output = Term::of(program, program.special.output, &write.value);
                Some(Uncompared::Output(Member::new(program, id, output.name())))
            }
        }
    }

    /// Runs the trials of all sites.
    fn mutate(&self, replay: &Replay<'_, '_, '_>, sites: &mut [Site]) -> Result<(), Halt> {
        let program = self.machine.program();
        let mut variants = Variants::new(program);
        for site in sites.iter() {
            variants.learn(&site.write.value);
        }

        for site in sites {
            self.watch.tick(|| "finding what the violation depends on".to_owned())?;
            let write = &site.write;
            let values = match write.target {
                Target::Field(field) => {
                    variants.of(program.kind_of(write.node).fields[field].ty, &write.value)
                }
                Target::Message { .. } => variants.of_fields(program.special.message, &write.value),
                Target::Output => variants.of(program.special.output, &write.value),
            };
            let arrival = replay.arrival(site.step, write).filter(|_| site.is_answer());
            let mutations = site.mutations(values).into_iter();
            site.trials = mutations.map(|it| replay.trial(site.step, it, arrival.unwrap_or(0))).collect();
        }
        Ok(())
    }
}

impl Site {
    fn mutations(&self, variants: Vec<Value>) -> Vec<Mutation> {
        let Write { node, target, value: own, old, .. } = &self.write;
        let mut values: BTreeSet<Value> = variants.into_iter().chain(old.clone()).collect();
        values.remove(own);

        // The entries that a write leaves alone belong to the writes that have made them.
        if let (Some(Value::Map(old)), Value::Map(new)) = (old, own)
            && old != new
        {
            values.retain(|it| new.iter().all(|entry| !old.contains(entry) || it.as_map().contains(entry)));
        }

        match (self.position, *target) {
            (Some(position), _) => {
                let omission = (*target == Target::Output).then_some(None);
                let all = values.into_iter().map(Some).chain(omission);
                all.map(|value| Mutation::Write { position, value }).collect()
            }
            (None, Target::Field(field)) => {
                values.into_iter().map(|value| Mutation::Initial { node: *node, field, value }).collect()
            }
            (None, _) => unreachable!("only a field has an initial value"),
        }
    }

    fn is_answer(&self) -> bool {
        matches!(self.name, Uncompared::Answer(_))
    }

    /// Whether it belongs to ghost state of a process, which no rule can read.
    fn is_ghost(&self) -> bool {
        matches!(self.name, Uncompared::Field(_, Unread::NoOutput))
    }

    fn is_noticed(&self) -> bool {
        self.trials.iter().any(|trial| trial.refuted_at.is_some())
    }

    /// Whether some mutation of this site changes the write of another site in a certain way.
    fn influences(&self, other: &Self, is_wanted: impl Fn(&Influence) -> bool) -> bool {
        let mut all = self.trials.iter().flat_map(|trial| &trial.influences);
        all.any(|it| it.step == other.step && Some(it.position) == other.position && is_wanted(it))
    }

    /// Whether the value varies with the compared traffic of its own step, as in `missed := !found; found`.
    /// That a write has happened at all tells the value only of a flag.
    fn is_shown_by_its_step(&self, sites: &[Self]) -> bool {
        let is_flag = matches!(self.write.value, Value::Bool(_));
        sites.iter().any(|cause| cause.influences(self, |it| it.is_shown && (is_flag || !it.is_skipped)))
    }

    /// Whether the real process has shown that it got to this write. After an answer, it may have stopped for
    /// a reason that changes no request, such as a row count. Only its response tells, unless the write
    /// merely copies that answer.
    fn is_attested(&self, sites: &[Self], replay: &Replay<'_, '_, '_>) -> bool {
        let is_copied = |answer: &Self| {
            answer.is_answer()
                && replay.arrival(answer.step, &answer.write) == Some(self.step)
                && answer.influences(self, |it| !it.is_skipped)
        };
        self.position.is_none()
            || self.is_ghost() && !replay.ends_wait(self.step)
            || replay.is_reported(self.step, self.write.node as usize)
            || sites.iter().any(is_copied)
    }

    /// Whether it belongs to a field that only records the traffic of a process, and that the real process
    /// need not have. Such a field marks a place in the code, copies an answer, or counts compared events.
    fn is_bookkeeping(&self, sites: &[Self], replay: &Replay<'_, '_, '_>, rules: &Rules) -> bool {
        let id = self.write.node as usize;
        if !rules.nodes[id].is_process() || !matches!(self.name, Uncompared::Field(_, Unread::NoRule)) {
            return false;
        }
        let own: Vec<&Self> = sites.iter().filter(|it| it.write.has_same_target(&self.write)).collect();
        let Some((initial, writes)) = own.split_first() else { return false };
        if writes.is_empty() {
            return rules.nodes[id].calls.is_empty();
        }

        writes.iter().all(|site| {
            let effects = &replay.steps[site.step].effects;
            if replay.serves_call(site.step, id) {
                false
            } else if site.write.is_update && can_accumulate(&site.write.value) {
                let is_compared = effects.iter().any(|effect| effect.sender() == Some(id))
                    || sites.iter().any(|cause| cause.is_answer() && cause.influences(site, |_| true));
                is_compared && is_zero(&initial.write.value)
            } else {
                // An assignment may write back what the handler has read before a wait.
                !can_accumulate(&site.write.value)
                    || !own.iter().any(|cause| cause.influences(site, |it| !it.is_skipped))
            }
        })
    }
}

fn can_accumulate(value: &Value) -> bool {
    match value {
        Value::Int(_) | Value::List(_) | Value::Set(_) | Value::Map(_) => true,
        Value::Data(_, fields) => fields.iter().any(can_accumulate),
        Value::Bool(_) | Value::Str(_) | Value::Node(_) | Value::Caller(_) => false,
    }
}

/// Whether a value has counted and collected nothing yet.
fn is_zero(value: &Value) -> bool {
    match value {
        Value::Int(number) => *number == 0,
        Value::List(items) | Value::Set(items) => items.is_empty(),
        Value::Map(entries) => entries.iter().all(|(_, item)| is_zero(item)),
        Value::Data(_, fields) => fields.iter().all(is_zero),
        Value::Bool(_) | Value::Str(_) | Value::Node(_) | Value::Caller(_) => true,
    }
}
