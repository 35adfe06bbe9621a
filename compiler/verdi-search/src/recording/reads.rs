//! Identifies equal calls by what they read.

use super::counts::CountedEvent;
use std::cell::RefCell;
use std::hash::{DefaultHasher, Hash, Hasher};
use verdi_core::{FieldId, FuncId, KindId, LocalId, Value, VarId};
use verdi_machine::{Effect, Env, Fault};

/// Forwards all calls and records what a function reads, in order. Two calls with the same arguments that read the same
/// values do the same.
pub(super) struct RecordingEnv<'a> {
    env: &'a mut dyn Env,
    read: RefCell<Bytes>,
    happened: Vec<CountedEvent>,
}

/// The hashed bytes, one value after another.
#[derive(Default)]
struct Bytes(Vec<u8>);

impl Hasher for Bytes {
    fn write(&mut self, bytes: &[u8]) {
        self.0.extend_from_slice(bytes);
    }

    fn finish(&self) -> u64 {
        self.after(0)
    }
}

impl Bytes {
    fn after(&self, seed: u8) -> u64 {
        let mut hasher = DefaultHasher::new();
        hasher.write_u8(seed);
        hasher.write(&self.0);
        hasher.finish()
    }

    /// A 128-bit fingerprint.
    fn fingerprint(&self) -> u128 {
        u128::from(self.after(0)) << 64 | u128::from(self.after(1))
    }
}

impl<'a> RecordingEnv<'a> {
    pub(super) fn new(func: FuncId, args: &[Value], env: &'a mut dyn Env) -> Self {
        let reads = Self { env, read: RefCell::default(), happened: Vec::new() };
        reads.note(&func);
        reads.note(&args);
        reads
    }

    /// A fingerprint of what the call read, and the events that it caused.
    pub(super) fn finish(self) -> (u128, Vec<CountedEvent>) {
        (self.read.borrow().fingerprint(), self.happened)
    }

    fn note(&self, what: &impl Hash) {
        what.hash(&mut *self.read.borrow_mut());
    }

    fn read(&self, value: Value) -> Value {
        self.note(&value);
        value
    }

    /// Records an event. A rule learns only whether the handler faulted.
    fn fired(&mut self, event: CountedEvent, result: Result<(), Fault>) -> Result<(), Fault> {
        self.note(&result.is_err());
        self.happened.push(event);
        result
    }
}

impl Env for RecordingEnv<'_> {
    fn self_node(&self) -> u32 {
        let node = self.env.self_node();
        self.note(&node);
        node
    }

    fn field(&self, field: FieldId) -> Value {
        self.read(self.env.field(field))
    }

    fn choose(&mut self, ty: verdi_core::TyId, among: &[Value], fuel: u64) -> Option<Value> {
        let chosen = self.env.choose(ty, among, fuel);
        self.note(&chosen);
        chosen
    }

    fn store_field(&mut self, field: FieldId, value: Value) {
        self.env.store_field(field, value);
    }

    fn effect(&mut self, effect: Effect) {
        match &effect {
            Effect::Send { body, .. } => self.happened.push(CountedEvent::Sent(body.tag())),
            Effect::Output { body, .. } => self.happened.push(CountedEvent::Output(body.tag())),
            Effect::StartTimer(_) | Effect::StopTimer(_) | Effect::Release { .. } => {}
        }
        self.env.effect(effect);
    }

    fn node_field(&self, node: u32, kind: KindId, field: FieldId) -> Value {
        self.read(self.env.node_field(node, kind, field))
    }

    fn timers(&self, node: u32) -> Value {
        self.read(self.env.timers(node))
    }

    fn inputs(&self, node: u32) -> Value {
        self.read(self.env.inputs(node))
    }

    fn monitor(&self, observer: verdi_core::ObserverId) -> Value {
        self.read(self.env.monitor(observer))
    }

    fn var(&self, var: VarId) -> Value {
        self.read(self.env.var(var))
    }

    fn packets(&self) -> Value {
        self.read(self.env.packets())
    }

    fn distinct_packets(&self) -> Value {
        self.read(self.env.distinct_packets())
    }

    fn heads(&self) -> Value {
        self.read(self.env.heads())
    }

    fn trace(&self) -> Value {
        self.read(self.env.trace())
    }

    fn store_var(&mut self, var: VarId, value: Value) {
        self.env.store_var(var, value);
    }

    fn add_packet(&mut self, packet: Value) {
        self.env.add_packet(packet);
    }

    fn remove_packet(&mut self, packet: &Value) {
        self.env.remove_packet(packet);
    }

    fn fire_input(&mut self, invocation: Value, at: u32) -> Result<(), Fault> {
        let given = CountedEvent::Given(invocation.fields()[1].tag());
        let result = self.env.fire_input(invocation, at);
        self.fired(given, result)
    }

    fn fire_deliver(&mut self, packet: Value) -> Result<(), Fault> {
        let delivered = CountedEvent::Delivered(packet.fields()[2].tag());
        let result = self.env.fire_deliver(packet);
        self.fired(delivered, result)
    }

    fn fire_timeout(&mut self, timer: Value, at: u32) -> Result<(), Fault> {
        let timeout = CountedEvent::Timeout(timer.tag());
        let result = self.env.fire_timeout(timer, at);
        self.fired(timeout, result)
    }

    fn fire_crash(&mut self, node: u32) -> Result<(), Fault> {
        let result = self.env.fire_crash(node);
        self.fired(CountedEvent::Crash, result)
    }

    fn fire_reboot(&mut self, node: u32) -> Result<(), Fault> {
        let result = self.env.fire_reboot(node);
        self.fired(CountedEvent::Reboot, result)
    }

    fn enter_loop(&mut self, func: FuncId, element: LocalId, value: &Value) {
        self.env.enter_loop(func, element, value);
    }

    fn exit_loop(&mut self, left: bool) {
        self.env.exit_loop(left);
    }
}
