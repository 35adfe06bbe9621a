//! The effects of events at nodes, computed by native handlers.

use super::CompiledMachine;
use crate::compile::Entry;
use crate::context::{Context, canonical, record};
use crate::layout::Data;
use crate::object::Object;
use crate::shared::Shared;
use std::cell::RefCell;
use std::sync::Arc;
use verdi_core::{FieldId, FuncId, KindId, TyId, Value};
use verdi_machine::{
    Choice, Event, Fault, IndexedModel as _, Outcome, PacketOp, Release, Script, TooManyAlternatives, Update,
};

/// The effect of a firing, prepared for execution.
pub(super) enum Reaction {
    /// Without an event; the effect is constant.
    NoNode(Box<Update>),
    Node(Box<NodeReaction>),
    /// It always faults, or has no native implementation.
    Fallback,
}

/// An event at a node.
pub(super) struct NodeReaction {
    node: u32,
    kind: u32,
    /// The id of the firing's choice.
    choice: u32,
    handler: Option<FuncId>,
    /// The arguments of the handler, as words.
    args: Vec<u64>,
    /// The receiver of outputs that name no caller.
    caller: u64,
    before_handler: BeforeHandler,
    /// The fields whose values are chosen after that.
    chosen_fields: Vec<FieldId>,
    /// Whether it is a fault if there is nothing to choose from.
    is_forced: bool,
    /// Whether it ends all waits of the node.
    releases_all: bool,
    /// The client event of an input, if the model needs it.
    input_event: Option<u32>,
    packets_before: Vec<PacketOp>,
    packets_after: Vec<PacketOp>,
    vars: Option<u32>,
    /// Whether it has no effect but those of its handler.
    is_only_handler: bool,
}

/// What reactions in one state of a node have in common.
struct Batch<'a, 'b> {
    context: &'b mut Context,
    state: u32,
    /// The words of the state, once a reaction has said which kind it is of.
    before: Option<&'a [u64]>,
    /// A copy of them that a handler may change, and room for a value that it sends.
    words: &'b mut Vec<u64>,
    value_words: &'b mut Vec<u64>,
    /// The handler that ran last.
    entry: Option<(FuncId, Entry)>,
}

/// The change of the state before the handler runs.
enum BeforeHandler {
    Nothing,
    Disarm(u64),
    /// Resets volatile fields and timers to these words.
    Crash(Vec<u64>),
    /// Arms these timers.
    Arm(Vec<u64>),
    /// Countdowns and clocks change too, which the machine does on values.
    Timed(Event),
}

thread_local! {
    /// Buffers for the words of a state and of a sent value, reused between steps.
    static SCRATCH: RefCell<(Vec<u64>, Vec<u64>)> = const { RefCell::new((Vec::new(), Vec::new())) };
}

impl CompiledMachine<'_> {
    /// Reports the effects of firings whose targets have this state, unless they have none. Each firing comes with its number in the report.
    ///
    /// Most inputs are declined, so that case costs little more than the call of the handler.
    #[inline(always)]
    pub(super) fn react(
        &self,
        firings: impl Iterator<Item = (usize, u32)>,
        state: u32,
        report: &mut dyn FnMut(usize, Result<Update, Fault>),
    ) {
        self.with_batch(
            state,
            #[inline(always)]
            |batch| {
                for (number, firing) in firings {
                    let update = match self.reaction_of(firing) {
                        Reaction::NoNode(update) => Some(Update::clone(update)),
                        Reaction::Node(at) => match self.run(at, batch) {
                            Some(false) => continue,
                            Some(true) => Some(self.finish(at, batch)),
                            None => {
                                batch.before = None;
                                None
                            }
                        },
                        Reaction::Fallback => None,
                    };
                    // The fallback repeats the whole computation. That is rare: only faults need it.
                    let update = update.map_or_else(|| self.indexed.update(firing, state), Ok);
                    if update != Ok(Update::default()) {
                        report(number, update);
                    }
                }
            },
        );
    }

    /// See [`IndexedModel::outcomes`](verdi_machine::IndexedModel::outcomes).
    pub(super) fn find_outcomes(&self, firing: u32, state: u32) -> Result<Vec<Outcome>, Fault> {
        let Reaction::Node(at) = self.reaction_of(firing) else {
            return self.indexed.outcomes(firing, state);
        };
        let found = self.with_batch(state, |batch| {
            batch.context.chooser.alternatives.restart();
            batch.context.chooser.is_enumerating = true;
            let found = self.enumerate(at, batch);
            batch.context.chooser.is_enumerating = false;
            found
        });
        match found {
            Ok(Some(outcomes)) => Ok(outcomes),
            Ok(None) => self.indexed.outcomes(firing, state).inspect(|outcomes| {
                if let Some(handler) = at.handler {
                    self.jit.count_calls(handler, outcomes.len().saturating_sub(1));
                }
            }),
            Err(TooManyAlternatives) => {
                Err(self.indexed.machine().chooses_too_much(self.choice(at.choice).rule))
            }
        }
    }

    /// Runs a reaction once for each sequence of values that it can choose. `None` if a run faults or has no native code.
    fn enumerate<'a>(
        &'a self,
        at: &NodeReaction,
        batch: &mut Batch<'a, '_>,
    ) -> Result<Option<Vec<Outcome>>, TooManyAlternatives> {
        let mut outcomes = Vec::new();
        loop {
            batch.context.chooser.chosen.clear();
            batch.context.chooser.chosen.push(at.choice.into());
            let has_ended = self.run(at, batch).is_some();
            let alternatives = &batch.context.chooser.alternatives;
            if has_ended && !alternatives.is_counting() {
                let choice = self.choice_id(&batch.context.chooser.chosen);
                outcomes.push(Outcome { choice, update: Ok(self.finish(at, batch)) });
            } else if !has_ended && (at.is_forced || !alternatives.is_put_off()) {
                return Ok(None);
            } else {
                batch.before = None;
            }
            if !batch.context.chooser.alternatives.advance(self.indexed.machine().budget())? {
                return Ok(Some(outcomes));
            }
        }
    }

    /// The id of a choice: `words` are the id of its firing's choice, and then [what was chosen](crate::chooser::Chooser::chosen).
    fn choice_id(&self, words: &[u64]) -> u32 {
        let (shared, drawn, mut rest) = (&self.jit.shared, words[0] as u32, &words[1..]);
        if rest.is_empty() {
            return drawn;
        }
        self.choices.id(shared, words, || {
            let values = std::iter::from_fn(|| {
                let ty = TyId::from_u32(*rest.split_off_first()? as u32);
                // SAFETY: these are the words of an element of this type; see `indexed`.
                Some(Choice::typed(ty, unsafe { shared.to_value(ty, rest.split_off(..shared.words(ty))?) }))
            });
            self.indexed.choosing(drawn, &values.collect::<Vec<_>>())
        })
    }

    #[inline(always)]
    fn with_batch<'a, T>(&'a self, state: u32, work: impl FnOnce(&mut Batch<'a, '_>) -> T) -> T {
        SCRATCH.with_borrow_mut(|(words, value_words)| {
            self.jit.with_context(|context| {
                work(&mut Batch { context, state, before: None, words, value_words, entry: None })
            })
        })
    }

    #[inline(always)]
    fn reaction_of(&self, firing: u32) -> &Reaction {
        self.reactions.get_or(firing, || self.reaction(&self.indexed.id_to_script(firing)))
    }

    fn reaction(&self, script: &Script) -> Reaction {
        if script.result.is_err() {
            return Reaction::Fallback;
        }
        let Some((node, event)) = &script.event else {
            let packets = [script.before.as_slice(), &script.after].concat();
            return Reaction::NoNode(Box::new(Update { vars: script.vars, packets, ..Update::default() }));
        };
        self.at_node(script, *node, event).map_or(Reaction::Fallback, |at| Reaction::Node(Box::new(at)))
    }

    fn at_node(&self, script: &Script, node: u32, event: &Event) -> Option<NodeReaction> {
        let shared = &self.jit.shared;
        let (program, special) = (&shared.program, &shared.program.special);
        let kind = program.kind_of(node);
        let kind_id = self.shape().kinds[node as usize];
        let fresh =
            || Some(self.states.kinds[kind_id as usize].words(shared, &*self.indexed.initial_state(node)?));
        let mut at = NodeReaction {
            node,
            kind: kind_id,
            choice: script.choice,
            handler: None,
            args: Vec::new(),
            caller: 0,
            before_handler: BeforeHandler::Nothing,
            chosen_fields: self.indexed.machine().fields_chosen_at(node, event).collect(),
            is_forced: event.is_forced(),
            releases_all: *event == Event::Crash && self.shape().has_tickets,
            input_event: None,
            packets_before: script.before.clone(),
            packets_after: script.after.clone(),
            vars: script.vars,
            is_only_handler: false,
        };
        match event {
            Event::Start => at.handler = kind.on_start,
            Event::Input { caller, body } => {
                (at.handler, at.caller) = (kind.on_input, u64::from(*caller));
                at.args.push(u64::from(*caller));
                shared.push_words(special.input, body, &mut at.args);
                if self.shape().has_events {
                    let fields = vec![Value::Node(node), Value::Caller(*caller), body.clone()];
                    let event = shared.to_words(special.event, &Value::data(INPUT, fields));
                    at.input_event = Some(self.event_id(&event));
                }
            }
            Event::Message { src, body } => {
                at.handler = kind.on_message;
                at.args.push(u64::from(*src));
                shared.push_words(special.message, body, &mut at.args);
            }
            Event::Timeout(timer) => {
                at.handler = kind.on_timeout;
                shared.push_words(special.timer, &Value::unit(*timer), &mut at.args);
                if !program.timers[*timer as usize].every {
                    at.before_handler = BeforeHandler::Disarm(u64::from(*timer));
                }
            }
            Event::Crash => at.before_handler = BeforeHandler::Crash(fresh()?),
            Event::Reboot => {
                at.handler = kind.on_reboot;
                let fresh = fresh()?;
                let armed = self.states.kinds[kind_id as usize].armed(&fresh).map(u64::from).collect();
                at.before_handler = BeforeHandler::Arm(armed);
            }
        }
        if program.clocks.is_some() && matches!(event, Event::Timeout(_) | Event::Crash | Event::Reboot) {
            at.before_handler = BeforeHandler::Timed(event.clone());
        }
        at.is_only_handler = script.before.is_empty()
            && !at.releases_all
            && script.after.is_empty()
            && at.vars.is_none()
            && at.input_event.is_none();
        Some(at)
    }

    /// Runs the handler of a reaction. Returns whether the firing may have an effect; `None` if it faults or has no native code.
    #[inline(always)]
    fn run<'a>(&'a self, at: &NodeReaction, batch: &mut Batch<'a, '_>) -> Option<bool> {
        let Batch { context, words, .. } = batch;
        let before = match batch.before {
            Some(before) => before,
            None => {
                let before = self.states.words(at.kind, batch.state);
                before.clone_into(words);
                batch.before.insert(before)
            }
        };
        let kind = &self.states.kinds[at.kind as usize];
        match &at.before_handler {
            BeforeHandler::Nothing => {}
            BeforeHandler::Disarm(timer) => kind.disarm(words, *timer),
            BeforeHandler::Crash(fresh) => kind.crash(words, fresh),
            BeforeHandler::Arm(timers) => timers.iter().for_each(|timer| kind.arm(words, *timer)),
            BeforeHandler::Timed(event) => self.before_timed_handler(at, event, words)?,
        }
        if !at.chosen_fields.is_empty() {
            self.choose_fields(at, context, words)?;
        }
        if let Some(handler) = at.handler {
            let entry = match batch.entry {
                Some((last, entry)) if last == handler => entry,
                _ => batch.entry.insert((handler, self.jit.entry(handler)?)).1,
            };
            context.begin(&self.jit.shared);
            context.self_node = u64::from(at.node);
            context.state = words.as_mut_ptr();
            context.run(entry.code, entry.stack, &at.args, &mut [0])?;
        }
        let differences = words.iter().zip(before).fold(0, |all, (word, before)| all | (word ^ before));
        Some(!at.is_only_handler || differences != 0 || at.handler.is_some() && !context.effects().is_empty())
    }

    #[inline(never)]
    fn before_timed_handler(&self, at: &NodeReaction, event: &Event, words: &mut Vec<u64>) -> Option<()> {
        let (shared, kind) = (&self.jit.shared, &self.states.kinds[at.kind as usize]);
        let mut state = Arc::new(kind.value(shared, words));
        self.indexed.machine().before_handler(at.node, event, &mut state).ok()?;
        *words = kind.words(shared, &state);
        Some(())
    }

    #[inline(never)]
    fn choose_fields(&self, at: &NodeReaction, context: &mut Context, words: &mut [u64]) -> Option<()> {
        let (shared, kind) = (&self.jit.shared, KindId::from_u32(at.kind));
        for &id in &at.chosen_fields {
            let (field, (from, count)) = (&shared.program.kinds[kind].fields[id], shared.field(kind, id));
            let (entry, mut value) = (self.jit.entry(field.init)?, vec![0; count]);
            context.begin(shared);
            (context.self_node, context.state) = (u64::from(at.node), words.as_mut_ptr());
            context.run(entry.code, entry.stack, &[], &mut value)?;
            if shared.layouts.is_collection(field.ty) {
                // SAFETY: the call has returned this collection, and the context still has its objects.
                unsafe { canonical(shared, &mut value[0]) };
            }
            words[from..from + count].copy_from_slice(&value);
        }
        Some(())
    }

    /// The effect of the reaction that has just run.
    #[inline(never)]
    fn finish(&self, at: &NodeReaction, batch: &mut Batch<'_, '_>) -> Update {
        let mut update = Update { vars: at.vars, ..Update::default() };
        update.packets.extend_from_slice(&at.packets_before);
        update.events.extend(at.input_event);
        if at.handler.is_some() {
            self.apply(at, batch.context, batch.words, batch.value_words, &mut update);
        }
        if at.releases_all {
            update.release(&self.indexed, at.packets_before.len(), Release::all_of(at.node));
        }
        if batch.before != Some(batch.words) {
            update.state =
                Some(self.states.id_of(at.kind, batch.words)).filter(|after| *after != batch.state);
            batch.before = None;
        }
        if !at.packets_after.is_empty() {
            update.extend_released(&self.indexed, &at.packets_after);
        }
        update
    }

    /// Applies the effects of a handler.
    fn apply(
        &self,
        at: &NodeReaction,
        context: &Context,
        words: &mut [u64],
        value_words: &mut Vec<u64>,
        update: &mut Update,
    ) {
        let (shared, special) = (&self.jit.shared, &self.jit.shared.program.special);
        let kind = &self.states.kinds[at.kind as usize];
        let (message, output) = (shared.words(special.message), shared.words(special.output));
        let (effects, mut next) = (context.effects(), 0);
        while next < effects.len() {
            let rest = &effects[next + 1..];
            next += 1 + match effects[next] {
                record::SEND if self.is_release(&rest[1..=message]) => {
                    let (peer, ticket) = (Some(rest[0] as u32), self.released_ticket(&rest[1..=message]));
                    update.release(
                        &self.indexed,
                        at.packets_before.len(),
                        Release { asker: at.node, peer, ticket },
                    );
                    1 + message
                }
                record::SEND => {
                    value_words.clear();
                    value_words.extend([u64::from(at.node), rest[0]]);
                    value_words.extend_from_slice(&rest[1..=message]);
                    value_words.extend(shared.program.has_packet_ages().then_some(0));
                    shared.box_if_needed(special.packet, 0, value_words);
                    update.packets.push(PacketOp::Add(self.packet_id(value_words)));
                    1 + message
                }
                record::OUTPUT => {
                    update.outputs = true;
                    if self.shape().has_events {
                        let to = if rest[0] == 0 { at.caller } else { rest[1] };
                        value_words.clear();
                        value_words.extend([u64::from(at.node), to]);
                        value_words.extend_from_slice(&rest[2..2 + output]);
                        shared.box_if_needed(special.event, u64::from(OUTPUT), value_words);
                        update.events.push(self.event_id(value_words));
                    }
                    2 + output
                }
                record::START_TIMER => {
                    kind.arm(words, rest[0]);
                    1
                }
                _ => {
                    kind.disarm(words, rest[0]);
                    1
                }
            };
        }
    }

    /// Whether the words of a message stand for a release.
    #[inline]
    fn is_release(&self, message: &[u64]) -> bool {
        let shared = &self.jit.shared;
        shared.program.calls.as_ref().is_some_and(|calls| {
            let tag = match shared.layouts.data(shared.program.special.message) {
                Some((data, _)) if !data.tagged => 0,
                // SAFETY: this is the word of a boxed message; see `indexed`.
                Some((_, true)) => unsafe { Object::of(message[0]) }.words()[0],
                _ => message[0],
            };
            tag == u64::from(calls.release)
        })
    }

    /// The id of the ticket of such a message; `None` if it releases all.
    fn released_ticket(&self, message: &[u64]) -> Option<u32> {
        let shared = &self.jit.shared;
        // 0 stands for all tickets.
        let id = self.releases.id(shared, message, || {
            // SAFETY: these are the words of a message; see `indexed`.
            let release = unsafe { shared.to_value(shared.program.special.message, message) };
            release.fields()[0].fields().first().map_or(0, |ticket| self.indexed.ticket_to_id(ticket) + 1)
        });
        id.checked_sub(1)
    }

    /// The source and the destination of a packet.
    pub(super) fn packet_ends(&self, words: &[u64]) -> (u64, u64) {
        let shared = &self.jit.shared;
        match shared.layouts.data(shared.program.special.packet) {
            Some((_, true)) => {
                // SAFETY: this is the word of a boxed packet; see `indexed`.
                let inside = unsafe { Object::of(words[0]) }.words();
                (inside[1], inside[2])
            }
            _ => (words[0], words[1]),
        }
    }
}

/// The constructors of the program's event type.
const INPUT: u32 = 0;
const OUTPUT: u32 = 1;

impl Shared {
    /// Converts the fields of a constructor to the representation of the type: adds the tag, pads to the
    /// common size, and boxes the result if necessary.
    fn box_if_needed(&self, ty: TyId, tag: u64, words: &mut Vec<u64>) {
        let Some((data, is_boxed)) = self.layouts.data(ty) else { return };
        let Data { tagged, words: count, .. } = data;
        if *tagged {
            words.insert(0, tag);
        }
        words.resize(*count, 0);
        if is_boxed {
            // SAFETY: the words are the fields of this constructor; see `indexed`.
            let word = unsafe { self.make_box(data, words) };
            words.clear();
            words.push(word);
        }
    }
}
