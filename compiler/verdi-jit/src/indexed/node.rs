//! The effects of events at nodes, computed by native handlers.

use super::CompiledMachine;
use crate::compile::Entry;
use crate::context::{Context, record};
use crate::layout::Data;
use crate::object::Object;
use crate::shared::Shared;
use std::cell::RefCell;
use verdi_core::{Durability, FieldId, FuncId, KindId, TyId, Value};
use verdi_machine::{Event, Fault, IndexedModel as _, NodeState, PacketOp, Script, Update};

/// The layout of the states of a kind of node.
pub(super) struct KindLayout {
    id: KindId,
    /// The number of words of the fields. After them follows a bit for each of the program's timers.
    fields: usize,
    timer_words: usize,
    /// The words of the volatile fields, as pairs of offset and length.
    volatile: Vec<(usize, usize)>,
}

impl KindLayout {
    pub(super) fn new(shared: &Shared, id: KindId) -> Self {
        let fields = shared.program.kinds[id].fields.iter();
        let volatile = fields.filter(|(_, field)| field.durability == Durability::Volatile);
        Self {
            id,
            fields: shared.fields_words(id),
            timer_words: shared.program.timers.len().div_ceil(64),
            volatile: volatile.map(|(field, _)| shared.field(id, field)).collect(),
        }
    }

    /// The size of a state in words.
    pub(super) fn width(&self) -> usize {
        self.fields + self.timer_words
    }

    /// Converts a state to words.
    pub(super) fn words(&self, shared: &Shared, state: &NodeState) -> Vec<u64> {
        let mut words = Vec::with_capacity(self.width());
        for (field, info) in &shared.program.kinds[self.id].fields {
            shared.push_words(info.ty, state.field(field), &mut words);
        }
        words.resize(self.width(), 0);
        state.armed().iter().for_each(|timer| self.arm(&mut words, u64::from(*timer)));
        words
    }

    /// Converts words to a state.
    pub(super) fn value(&self, shared: &Shared, words: &[u64]) -> NodeState {
        let field = |(id, info): (FieldId, &verdi_core::Field)| -> Value {
            let (from, count) = shared.field(self.id, id);
            // SAFETY: these are the words of this field; see `indexed`.
            unsafe { shared.to_value(info.ty, &words[from..from + count]) }
        };
        let fields = shared.program.kinds[self.id].fields.iter().map(field).collect();
        NodeState::new(fields, self.armed(words).collect())
    }

    /// The armed timers, ascending.
    pub(super) fn armed(&self, words: &[u64]) -> impl Iterator<Item = u32> {
        let bits = words[self.fields..].iter().zip(0..);
        bits.flat_map(|(word, at)| {
            (0..64).filter(move |bit| word >> bit & 1 == 1).map(move |bit| at * 64 + bit)
        })
    }

    fn arm(&self, words: &mut [u64], timer: u64) {
        words[self.fields + timer as usize / 64] |= 1 << (timer % 64);
    }

    fn disarm(&self, words: &mut [u64], timer: u64) {
        words[self.fields + timer as usize / 64] &= !(1 << (timer % 64));
    }
}

/// The effect of a firing, prepared for execution.
pub(super) enum Reaction {
    /// Without an event; the effect is constant.
    NoNode(Update),
    Node(Box<NodeReaction>),
    /// It always faults, or has no native implementation.
    Fallback,
}

/// An event at a node.
pub(super) struct NodeReaction {
    node: u32,
    kind: u32,
    handler: Option<FuncId>,
    /// The arguments of the handler, as words.
    args: Vec<u64>,
    /// The receiver of outputs that name no caller.
    caller: u64,
    before_handler: BeforeHandler,
    /// The client event of an input, if the model needs it.
    input_event: Option<u32>,
    packets_before: Vec<PacketOp>,
    packets_after: Vec<PacketOp>,
    vars: Option<u32>,
    /// Whether it has no effect but those of its handler.
    is_only_handler: bool,
}

/// What reactions in one state of a node have in common.
struct Batch<'a> {
    context: &'a mut Context,
    state: u32,
    /// The words of the state, once a reaction has said which kind it is of.
    before: Option<&'a [u64]>,
    /// A copy of them that a handler may change, and room for a value that it sends.
    words: &'a mut Vec<u64>,
    value_words: &'a mut Vec<u64>,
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
        SCRATCH.with_borrow_mut(|(words, value_words)| {
            self.jit.with_context(|context| {
                let mut batch = Batch { context, state, before: None, words, value_words, entry: None };
                for (number, firing) in firings {
                    let update = match self
                        .reactions
                        .get_or(firing, || self.reaction(&self.indexed.id_to_script(firing)))
                    {
                        Reaction::NoNode(update) => Some(update.clone()),
                        Reaction::Node(at) => match self.run(at, &mut batch) {
                            Some(false) => continue,
                            Some(true) => Some(self.finish(at, &mut batch)),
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
            });
        });
    }

    fn reaction(&self, script: &Script) -> Reaction {
        if script.result.is_err() {
            return Reaction::Fallback;
        }
        let Some((node, event)) = &script.event else {
            let packets = [script.before.as_slice(), &script.after].concat();
            return Reaction::NoNode(Update { vars: script.vars, packets, ..Update::default() });
        };
        self.at_node(script, *node, event).map_or(Reaction::Fallback, |at| Reaction::Node(Box::new(at)))
    }

    fn at_node(&self, script: &Script, node: u32, event: &Event) -> Option<NodeReaction> {
        let shared = &self.jit.shared;
        let (program, special) = (&shared.program, &shared.program.special);
        // These also change countdowns.
        if program.clocks.is_some() && matches!(event, Event::Timeout(_) | Event::Crash | Event::Reboot) {
            return None;
        }
        let kind = program.kind_of(node);
        let kind_id = self.shape().kinds[node as usize];
        let fresh =
            || Some(self.states.kinds[kind_id as usize].words(shared, &*self.indexed.initial_state(node)?));
        let mut at = NodeReaction {
            node,
            kind: kind_id,
            handler: None,
            args: Vec::new(),
            caller: 0,
            before_handler: BeforeHandler::Nothing,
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
        at.is_only_handler = script.before.is_empty()
            && script.after.is_empty()
            && at.vars.is_none()
            && at.input_event.is_none();
        Some(at)
    }

    /// Runs the handler of a reaction. Returns whether the firing may have an effect; `None` if it faults or has no native code.
    #[inline(always)]
    fn run<'a>(&'a self, at: &NodeReaction, batch: &mut Batch<'a>) -> Option<bool> {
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
            BeforeHandler::Crash(fresh) => {
                for (from, count) in &kind.volatile {
                    words[*from..from + count].copy_from_slice(&fresh[*from..from + count]);
                }
                words[kind.fields..].fill(0);
            }
            BeforeHandler::Arm(timers) => timers.iter().for_each(|timer| kind.arm(words, *timer)),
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

    /// The effect of the reaction that has just run.
    #[inline(never)]
    fn finish(&self, at: &NodeReaction, batch: &mut Batch<'_>) -> Update {
        let mut update = Update { vars: at.vars, ..Update::default() };
        update.packets.extend_from_slice(&at.packets_before);
        update.events.extend(at.input_event);
        if at.handler.is_some() {
            self.apply(at, batch.context, batch.words, batch.value_words, &mut update);
        }
        if batch.before != Some(batch.words) {
            update.state =
                Some(self.states.id_of(at.kind, batch.words)).filter(|after| *after != batch.state);
            batch.before = None;
        }
        update.packets.extend_from_slice(&at.packets_after);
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
