use crate::machine::chooser::Chooser;
use crate::{Env, Event, Fault, Machine, NodeEvent, PacketMove, World};
use std::cell::RefCell;
use verdi_core::{Value, VarId};
use verdi_values::List;

/// The environment of a rule's body, which changes a world.
pub(crate) struct RuleEnv<'a, 'c> {
    chooser: &'a mut Chooser<'c>,
    machine: &'a Machine,
    world: &'a mut World,
    /// Whether the rule may mean any copy of a packet that keeps its order. One that delivers means the first.
    picks_copies: bool,
    /// Whether an event runs its handler, or is only recorded.
    runs_handlers: bool,
    /// The variables, once one of them was written.
    written: Option<Vec<Value>>,
    moved: Vec<PacketMove>,
    ran: Vec<NodeEvent>,
    /// The new requests that reuse a released ticket, as the rule has read them after its event. Each may
    /// equal an old request, so it has an allocation of its own and is recognized by its address.
    new_requests: RefCell<Vec<Value>>,
}

impl<'a, 'c> RuleEnv<'a, 'c> {
    pub(crate) fn new(
        machine: &'a Machine,
        world: &'a mut World,
        chooser: &'a mut Chooser<'c>,
        picks_copies: bool,
    ) -> Self {
        Self {
            chooser,
            machine,
            world,
            picks_copies,
            runs_handlers: true,
            written: None,
            moved: Vec::new(),
            ran: Vec::new(),
            new_requests: RefCell::default(),
        }
    }

    pub(crate) fn without_handlers(self) -> Self {
        Self { runs_handlers: false, ..self }
    }

    /// Stores the written variables in the world. Returns the packets that the rule moved and the events at
    /// nodes.
    pub(crate) fn finish(mut self) -> (Vec<PacketMove>, Vec<NodeEvent>) {
        self.store_written();
        (self.moved, self.ran)
    }

    fn store_written(&mut self) {
        if let Some(vars) = self.written.take() {
            self.world.vars = self.machine.tables.interner.vars(vars);
        }
    }

    fn read_packets(&self, packets: List) -> Value {
        if self.ran.is_empty() || self.machine.program().calls.is_none() {
            return Value::List(packets);
        }
        Value::list(packets.iter().map(|packet| self.read_after_event(packet)).collect())
    }

    /// The releases have been applied to all older packets, so one that they would change is a new request.
    fn read_after_event(&self, packet: &Value) -> Value {
        if self.after_releases(packet.clone()).as_ref() == Some(packet) {
            return packet.clone();
        }

        let request = Value::data(packet.tag(), packet.fields().to_vec());
        self.new_requests.borrow_mut().push(request.clone());
        request
    }

    /// What has become of a packet that the rule drew before its event. One that it has read since then is up
    /// to date.
    fn after_releases(&self, packet: Value) -> Option<Value> {
        if self.new_requests.borrow().iter().any(|new| std::ptr::eq(new.fields(), packet.fields())) {
            return Some(packet);
        }

        self.ran
            .iter()
            .try_fold(packet, |packet, ran| self.machine.after_releases(ran.node, &ran.effects, packet))
    }

    fn copy_in_order(&mut self, packet: &Value) -> Option<usize> {
        self.picks_copies.then(|| self.machine.copy_in_order(self.world, packet, self.chooser)).flatten()
    }

    fn run_event(&mut self, node: u32, event: Event) -> Result<(), Fault> {
        // The ghost code of a proof may write variables, too.
        self.store_written();
        let unhandled =
            |event| NodeEvent { node, event, handler: None, effects: Vec::new(), chosen: Vec::new() };
        if !self.runs_handlers {
            self.ran.push(unhandled(event));
            return Ok(());
        }

        match self.machine.run_event(self.world, node, event.clone(), self.chooser) {
            Ok(ran) => self.ran.push(ran),
            Err(fault) => {
                // A report names the event whose handler faulted.
                self.ran.push(unhandled(event));
                self.chooser.has_handler_failed = true;
                return Err(fault);
            }
        }
        Ok(())
    }
}

impl Env for RuleEnv<'_, '_> {
    fn is_trial(&self) -> bool {
        self.chooser.is_trial
    }

    fn timers(&self, node: u32) -> Value {
        self.machine.tables.armed(self.world.node(node).armed())
    }

    fn inputs(&self, node: u32) -> Value {
        self.machine.tables.available_inputs(node, &self.world.observers.value)
    }

    fn var(&self, var: VarId) -> Value {
        self.written.as_ref().unwrap_or(&self.world.vars.value)[var.as_u32() as usize].clone()
    }

    fn packets(&self) -> Value {
        self.read_packets(self.world.packets.all())
    }

    fn distinct_packets(&self) -> Value {
        self.read_packets(self.world.packets.distinct())
    }

    fn heads(&self) -> Value {
        self.read_packets(self.world.packets.heads())
    }

    fn store_var(&mut self, var: VarId, value: Value) {
        self.written.get_or_insert_with(|| self.world.vars.value.to_vec())[var.as_u32() as usize] = value;
    }

    fn add_packet(&mut self, packet: Value) {
        let Some(packet) = self.after_releases(packet) else { return };
        let before = self.world.packet_count();
        match self.copy_in_order(&packet) {
            Some(place) => {
                let (packet, id) = self.machine.tables.interner.packet(packet.clone());
                self.world.packets.insert(place, packet, id);
            }
            None => self.machine.put(self.world, packet.clone()),
        }
        if self.world.packet_count() > before {
            self.moved.push(PacketMove::Added(packet));
        }
    }

    fn remove_packet(&mut self, packet: &Value) {
        let Some(packet) = &self.after_releases(packet.clone()) else { return };
        let before = self.world.packet_count();
        match self.copy_in_order(packet) {
            Some(place) => self.world.packets.remove_at(place, packet),
            None => self.world.packets.remove(packet),
        }
        if self.world.packet_count() < before {
            self.moved.push(PacketMove::Removed(packet.clone()));
        }
    }

    fn fire_input(&mut self, invocation: Value, at: u32) -> Result<(), Fault> {
        self.run_event(at, input(&invocation))
    }

    fn fire_deliver(&mut self, packet: Value) -> Result<(), Fault> {
        let (node, event) = delivery(&packet);
        self.run_event(node, event)
    }

    fn fire_timeout(&mut self, timer: Value, at: u32) -> Result<(), Fault> {
        self.run_event(at, Event::Timeout(timer.tag()))
    }

    fn fire_crash(&mut self, node: u32) -> Result<(), Fault> {
        self.run_event(node, Event::Crash)
    }

    fn fire_reboot(&mut self, node: u32) -> Result<(), Fault> {
        self.run_event(node, Event::Reboot)
    }
}

/// The event that an invocation causes.
pub(crate) fn input(invocation: &Value) -> Event {
    let [caller, body] = [0, 1].map(|field| &invocation.fields()[field]);
    Event::Input { caller: caller.as_caller(), body: body.clone() }
}

/// The event that the delivery of a packet causes, and its node.
pub(crate) fn delivery(packet: &Value) -> (u32, Event) {
    let [src, dst, body] = [0, 1, 2].map(|field| &packet.fields()[field]);
    (dst.as_node(), Event::Message { src: src.as_node(), body: body.clone() })
}
