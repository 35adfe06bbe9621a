//! Reads and writes of the context: the state of nodes, variables, packets, and records of what a call does.

use super::{Address, Emit, Words};
use crate::context::{at, record};
use cranelift_codegen::ir::condcodes::IntCC;
use cranelift_codegen::ir::{self, InstBuilder};
use verdi_core::{Context, FieldId, Fire, KindId, Operand, VarId};

impl Emit<'_, '_> {
    /// The words of a field of the own state.
    pub(super) fn own_field(&mut self, field: FieldId) -> Words {
        let Context::Node(kind) = self.function.context else { return Words::new() };
        let (from, words) = self.shared.field(kind, field);
        let state = self.load(self.ctx, at::STATE);
        self.load_words(state, from, words)
    }

    /// The words of a field of any node of a kind.
    pub(super) fn node_field(&mut self, node: Operand, kind: KindId, field: FieldId) -> Words {
        self.require_kind(node, kind);
        let (from, words) = self.shared.field(kind, field);
        let state = self.of_node(at::NODES, node);
        self.load_words(state, from, words)
    }

    /// Whether a node is of a kind.
    pub(super) fn node_is(&mut self, node: Operand, kind: KindId) -> ir::Value {
        let found = self.kind(node);
        let wanted = self.int(i64::from(kind.as_u32()));
        self.icmp(IntCC::Equal, found, wanted)
    }

    /// The words of a variable of the network.
    pub(super) fn var(&mut self, var: VarId) -> Words {
        let (from, words) = self.shared.var(var);
        let vars = self.load(self.ctx, at::VARS);
        self.load_words(vars, from, words)
    }

    fn kind(&mut self, node: Operand) -> ir::Value {
        let table = Address::NodeKind(self.shared.node_kind.as_ptr() as usize);
        self.look_up(table, node)
    }

    /// Fails if a node is of another kind, whose fields lie elsewhere.
    fn require_kind(&mut self, node: Operand, kind: KindId) {
        if self.shared.program.kinds.len() > 1 {
            let found = self.kind(node);
            let wanted = self.int(i64::from(kind.as_u32()));
            let is = self.b.ins().icmp(IntCC::Equal, found, wanted);
            self.require(is);
        }
    }

    /// The word of a node in a table of the context.
    fn of_node(&mut self, table: i32, node: Operand) -> ir::Value {
        let (table, node) = (self.load(self.ctx, table), self.read_word(node));
        self.word_of(table, node)
    }

    /// The timers or the inputs of a node.
    pub(super) fn list_of_node(&mut self, table: i32, node: Operand) -> ir::Value {
        self.forbid_stale();
        self.of_node(table, node)
    }

    /// A list of packets in flight.
    pub(super) fn packets(&mut self, list: i32) -> ir::Value {
        self.forbid_stale();
        self.load(self.ctx, list)
    }

    /// The lists of the context do not show what a rule itself did to the world.
    fn forbid_stale(&mut self) {
        if self.function.context == Context::Rule {
            let stale = self.load(self.ctx, at::STALE);
            self.forbid(stale);
        }
    }

    pub(super) fn store_field(&mut self, field: FieldId, value: Operand) {
        let Context::Node(kind) = self.function.context else { return };
        let words = self.read_canonical(value);
        let (from, _) = self.shared.field(kind, field);
        let state = self.load(self.ctx, at::STATE);
        self.store_words(&words, state, from);
    }

    pub(super) fn store_var(&mut self, var: VarId, value: Operand) {
        let words = self.read_canonical(value);
        let (from, _) = self.shared.var(var);
        let vars = self.load(self.ctx, at::VARS);
        self.store_words(&words, vars, from);
        let mut stored = vec![self.int(i64::from(var.as_u32()))];
        stored.extend(words);
        self.record_words(record::STORE_VAR, &stored);
    }

    pub(super) fn output(&mut self, to: Option<Operand>, body: Operand) {
        let (given, to) = match to {
            Some(to) => (self.int(1), self.read_word(to)),
            None => (self.int(0), self.int(0)),
        };
        let mut words = vec![given, to];
        words.extend(self.read(body));
        self.record_words(record::OUTPUT, &words);
    }

    pub(super) fn fire(&mut self, fire: &Fire) {
        match fire {
            Fire::Input { invocation, at } => self.move_packets(record::INPUT, &[*at, *invocation]),
            Fire::Deliver(packet) => self.move_packets(record::DELIVER, &[*packet]),
            Fire::Timeout { timer, at } => {
                let mut words = self.read(*at);
                words.push(self.timer(*timer));
                self.record_words(record::TIMEOUT, &words);
                self.set_stale();
            }
            Fire::Crash(node) => self.move_packets(record::CRASH, &[*node]),
            Fire::Reboot(node) => self.move_packets(record::REBOOT, &[*node]),
        }
    }

    /// Records a change of the packets in flight.
    pub(super) fn move_packets(&mut self, kind: u64, operands: &[Operand]) {
        self.record(kind, operands);
        self.set_stale();
    }

    fn set_stale(&mut self) {
        let one = self.int(1);
        self.store(one, self.ctx, at::STALE);
    }

    /// The position of a timer among the program's.
    fn timer(&mut self, timer: Operand) -> ir::Value {
        self.tag(timer).unwrap_or_else(|| self.int(0))
    }

    pub(super) fn record_timer(&mut self, kind: u64, timer: Operand) {
        let timer = self.timer(timer);
        self.record_words(kind, &[timer]);
    }

    pub(super) fn record(&mut self, kind: u64, operands: &[Operand]) {
        let mut words = Words::new();
        for operand in operands {
            words.extend(self.read(*operand));
        }
        self.record_words(kind, &words);
    }

    /// Adds a record of what the call does. Every recorded type is a scalar or a data type, whose words are canonical.
    fn record_words(&mut self, kind: u64, words: &[ir::Value]) {
        let taken = words.len() as i64 + 1;
        let from = self.load(self.ctx, at::EFFECT_WORDS);
        let to = self.b.ins().iadd_imm_s(from, taken);
        let capacity = self.load(self.ctx, at::EFFECT_CAPACITY);
        let fits = self.b.ins().icmp(IntCC::UnsignedLessThanOrEqual, to, capacity);
        let [grow, go_on] = [(); 2].map(|()| self.b.create_block());
        self.b.set_cold_block(grow);
        self.b.ins().brif(fits, go_on, &[], grow, &[]);
        self.enter(grow);
        let helper = self.address(Address::GrowEffects);
        let zero = self.int(0);
        self.b.ins().call_indirect(self.signatures.one, helper, &[self.ctx, zero]);
        self.b.ins().jump(go_on, &[]);
        self.enter(go_on);
        let base = self.load(self.ctx, at::EFFECTS);
        let offset = self.b.ins().ishl_imm_u(from, 3);
        let place = self.b.ins().iadd(base, offset);
        let kind = self.int(kind as i64);
        self.store(kind, place, 0);
        self.store_words(words, place, 1);
        self.store(to, self.ctx, at::EFFECT_WORDS);
    }
}
