//! The fields and timers that the code of a kind of node may read and write: in one step, and in all that follows.
//!
//! Those for waits are left out. Each thread touches only its own entries of them, and the numbers of tickets mean
//! nothing to a program.

use crate::States;
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::reduce::Reason;
use verdi_core::{
    Ambient, Block, Durability, FieldId, FieldRole, FuncId, Function, Kind, KindId, Label, LocalId,
    NodeAction, Op, Operand, Program, Rvalue, StmtKind, Ty, TyId, Value,
};

/// The most places that are analysed. Each takes a pass over the handlers of all.
const PLACES_MAX: usize = 1_000;

/// Fields and timers, a bit for each. If there are very many, some share one and seem to conflict.
pub(super) type Parts = u128;

pub(super) fn field_bit(field: FieldId) -> Parts {
    1 << (field.as_u32() % Parts::BITS)
}

fn timer_bit(timer: u32) -> Parts {
    1 << (Parts::BITS - 1 - timer % Parts::BITS)
}

/// What some code may read and write.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Touches {
    pub(super) reads: Parts,
    pub(super) writes: Parts,
}

impl Touches {
    fn and(self, other: Self) -> Self {
        Self { reads: self.reads | other.reads, writes: self.writes | other.writes }
    }
}

/// Where the code of a step begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Entry {
    /// The handlers of the input with this constructor.
    Input(u32),
    /// Those of the timer at this position.
    Timer(u32),
    /// Those of all messages and requests.
    Message,
    /// The code after the wait with this constructor, and its condition.
    Place(u32),
}

/// The code of one step.
#[derive(Clone, Debug, Default)]
pub(super) struct StepCode {
    pub(super) touches: Touches,
    /// The waits that it may begin, and the timers that it may start.
    pub(super) leads_to: BTreeSet<Entry>,
    /// Whether it may choose among several values other than tickets. Only a heuristic reads this.
    pub(super) chooses: bool,
}

impl StepCode {
    fn add(&mut self, other: &Self) {
        self.touches = self.touches.and(other.touches);
        self.leads_to.extend(&other.leads_to);
        self.chooses |= other.chooses;
    }
}

/// The code of a kind of node.
pub(super) struct KindCode {
    /// The first step from each entry, and what it touches together with all steps that it may lead to.
    entries: BTreeMap<Entry, (StepCode, Touches)>,
    /// The bit of each field and timer; 0 for those of waits.
    pub(super) fields: Vec<Parts>,
    pub(super) timers: Vec<Parts>,
    /// The fields that a crash keeps.
    pub(super) lasting: Parts,
}

impl KindCode {
    /// # Errors
    /// There are too many places.
    pub(super) fn of(program: &Program, id: KindId) -> Result<Self, Reason> {
        let kind = &program.kinds[id];
        let is_of_waits =
            |field: FieldId| kind.fields[field].role.holds_threads() && kind.fields[field].depth == 0;
        let fields = kind.fields.keys().map(|it| if is_of_waits(it) { 0 } else { field_bit(it) }).collect();
        let timers =
            (0..).zip(&program.timers).map(|(at, it)| if it.ends_waits() { 0 } else { timer_bit(at) });
        let kept = kind.fields.iter().filter(|(_, field)| field.durability != Durability::Volatile);
        let lasting = kept.fold(0, |all, (field, _)| all | field_bit(field));
        let mut code = Self { entries: BTreeMap::new(), fields, timers: timers.collect(), lasting };

        let place = kind.own_field(FieldRole::Waits).and_then(|field| {
            match program.types.get(kind.fields[field].ty) {
                Ty::Map(_, place) => Some(*place),
                _ => None,
            }
        });
        let count = |ty: TyId| program.types.as_data(ty).map_or(0, |(_, data)| data.ctors.len());
        if let Some(handler) = kind.handlers.first().filter(|_| place.map_or(0, count) > PLACES_MAX) {
            let text = format!("the system waits at more than {PLACES_MAX} places");
            return Err(Reason { span: handler.span, text });
        }
        let all = (0..count(program.special.input) as u32)
            .map(Entry::Input)
            .chain(kind.timers.iter().copied().map(Entry::Timer))
            .chain([Entry::Message])
            .chain((0..place.map_or(0, count) as u32).map(Entry::Place));
        let mut walk = Walk { program, kind, code: &code, place, callees: BTreeMap::new() };
        let steps: Vec<(Entry, StepCode)> = all.map(|entry| (entry, walk.entry(entry))).collect();
        code.entries = steps.into_iter().map(|(entry, step)| (entry, (step, Touches::default()))).collect();
        code.add_later_steps();
        Ok(code)
    }

    fn add_later_steps(&mut self) {
        let entries: Vec<Entry> = self.entries.keys().copied().collect();
        let mut has_grown = true;
        while std::mem::take(&mut has_grown) {
            for entry in entries.iter().rev() {
                let step = self.step(*entry);
                let all =
                    step.leads_to.iter().map(|later| self.thread(*later)).fold(step.touches, Touches::and);
                self.entries
                    .entry(*entry)
                    .and_modify(|known| has_grown |= std::mem::replace(&mut known.1, all) != all);
            }
        }
    }

    /// The first step from an entry.
    pub(super) fn step(&self, entry: Entry) -> &StepCode {
        &self.entries[&entry].0
    }

    /// What that step touches, together with the rest of its thread and the threads of the timers that they start.
    pub(super) fn thread(&self, entry: Entry) -> Touches {
        self.entries[&entry].1
    }

    /// Whether messages leave alone all that some wait or timer of the node touches.
    pub(super) fn may_have_quiet_steps(&self) -> bool {
        let written = self.thread(Entry::Message).writes;
        self.entries.iter().any(|(entry, (step, _))| {
            matches!(entry, Entry::Place(_) | Entry::Timer(_))
                && written & (step.touches.reads | step.touches.writes) == 0
        })
    }

    /// The places at which a thread may wait after it has waited before, or after a timeout.
    pub(super) fn later_places(&self) -> BTreeSet<u32> {
        let mut places = BTreeSet::new();
        for (entry, (step, _)) in &self.entries {
            for later in &step.leads_to {
                if let (Entry::Place(_) | Entry::Timer(_), Entry::Place(place)) = (entry, later) {
                    places.insert(*place);
                }
            }
        }
        places
    }

    /// The constructors of inputs.
    pub(super) fn inputs(&self) -> impl Iterator<Item = u32> {
        self.entries.keys().filter_map(|entry| if let Entry::Input(tag) = entry { Some(*tag) } else { None })
    }

    /// The fields and timers in which two states of the kind differ.
    pub(super) fn changes(&self, states: &dyn States, kind: u32, one: u32, other: u32) -> Parts {
        let mut changed = 0;
        for field in states.differing_fields(kind, one, other) {
            changed |= self.fields[field.as_u32() as usize];
        }

        let [one, other] = [one, other].map(|state| states.armed(kind, state));
        for timer in one.iter().chain(&other).filter(|timer| one.contains(timer) != other.contains(timer)) {
            changed |= self.timers[*timer as usize];
        }
        changed
    }
}

/// Goes through the code that can run from an entry.
struct Walk<'a> {
    program: &'a Program,
    kind: &'a Kind,
    code: &'a KindCode,
    /// The type of waits, which has a constructor for each place.
    place: Option<TyId>,
    callees: BTreeMap<FuncId, StepCode>,
}

/// A pass over one function.
struct Pass<'a> {
    function: &'a Function,
    /// Whether a local has a constructor, if that follows from the entry.
    has_ctor: &'a dyn Fn(&Function, LocalId, u32) -> Option<bool>,
    /// The scopes that can be left.
    left: BTreeSet<Label>,
    found: StepCode,
}

fn is_answer(program: &Program, tag: u32) -> bool {
    program
        .calls
        .as_ref()
        .is_some_and(|it| (it.first..it.release).contains(&tag) && (tag - it.first) % 2 == 1)
}

/// Whether a local of a dispatch function is its event, which is the last parameter.
fn is_event(function: &Function, local: LocalId) -> bool {
    local.as_u32() as usize + 1 == function.params
}

impl Walk<'_> {
    fn entry(&mut self, entry: Entry) -> StepCode {
        let kind = self.kind;
        let place = self.place;
        let program = self.program;
        let is_answer = |tag: u32| is_answer(program, tag);
        match entry {
            Entry::Input(own) => self.function(kind.on_input, &|function, local, tag| {
                is_event(function, local).then_some(tag == own)
            }),
            Entry::Timer(own) => {
                let has_ctor =
                    |function: &Function, local, tag| is_event(function, local).then_some(tag == own);
                let (step, bit) = (self.function(kind.on_timeout, &has_ctor), self.code.timers[own as usize]);
                // It needs its timer, and disarms it.
                let writes = if self.program.timers[own as usize].every { 0 } else { bit };
                StepCode { touches: step.touches.and(Touches { reads: bit, writes }), ..step }
            }
            Entry::Message => self.function(kind.on_message, &|function, local, tag| {
                (is_event(function, local) && is_answer(tag)).then_some(false)
            }),
            Entry::Place(own) => {
                let (mut step, timers) = (StepCode::default(), &self.program.timers);
                let ends_waits = |tag: u32| timers[tag as usize].ends_waits();
                let ways: [(_, &dyn Fn(u32) -> bool); 2] =
                    [(kind.on_message, &is_answer), (kind.on_timeout, &ends_waits)];
                for (func, may_end_it) in ways {
                    step.add(&self.function(func, &|function, local, tag| match is_event(function, local) {
                        true => (!may_end_it(tag)).then_some(false),
                        false => (Some(function.locals[local].ty) == place).then_some(tag == own),
                    }));
                }
                step
            }
        }
    }

    fn function(
        &mut self,
        func: Option<FuncId>,
        has_ctor: &dyn Fn(&Function, LocalId, u32) -> Option<bool>,
    ) -> StepCode {
        let Some(function) = func.map(|func| &self.program.functions[func]) else {
            return StepCode::default();
        };
        let mut pass = Pass { function, has_ctor, left: BTreeSet::new(), found: StepCode::default() };
        self.block(&mut pass, &function.body);
        pass.found
    }

    /// Returns whether the end of the block can be reached.
    fn block(&mut self, pass: &mut Pass<'_>, block: &Block) -> bool {
        // The result of the statement before, if it is a test that the entry decides.
        let mut decided: Option<(Operand, bool)> = None;
        for stmt in &block.stmts {
            let before = decided.take();
            if let Some(callee) = stmt.callee() {
                if !self.callees.contains_key(&callee) {
                    let code = self.function(Some(callee), &|_, _, _| None);
                    self.callees.insert(callee, code);
                }
                pass.found.add(&self.callees[&callee]);
            }
            let goes_on = match &stmt.kind {
                StmtKind::Assign(local, Rvalue::Is(Operand::Local(tested), tag)) => {
                    decided =
                        (pass.has_ctor)(pass.function, *tested, *tag).map(|it| (Operand::Local(*local), it));
                    true
                }
                // That is how a timer is tested.
                StmtKind::Assign(local, Rvalue::Op(Op::Eq, args)) => {
                    if let [Operand::Local(tested), Operand::Const(id)] = args[..]
                        && self.program.consts[id].ty == self.program.special.timer
                    {
                        let tag = self.program.consts[id].value.tag();
                        decided = (pass.has_ctor)(pass.function, tested, tag)
                            .map(|it| (Operand::Local(*local), it));
                    }
                    true
                }
                StmtKind::If(test, then, other) => match before.filter(|(known, _)| known == test) {
                    Some((_, holds)) => self.block(pass, if holds { then } else { other }),
                    None => self.block(pass, then) | self.block(pass, other),
                },
                StmtKind::For { body, .. } => {
                    self.block(pass, body);
                    true
                }
                StmtKind::Scope(label, body) => self.block(pass, body) || pass.left.contains(label),
                StmtKind::Leave(label) => {
                    pass.left.insert(*label);
                    false
                }
                StmtKind::Return(_) => false,
                StmtKind::Assign(local, value) => {
                    self.value(pass, *local, value);
                    true
                }
                StmtKind::Node(action) => {
                    self.action(&mut pass.found, action);
                    true
                }
                StmtKind::Call(..) | StmtKind::Assert(..) | StmtKind::Rule(_) => true,
            };
            if !goes_on {
                return false;
            }
        }
        true
    }

    fn value(&self, pass: &mut Pass<'_>, local: LocalId, value: &Rvalue) {
        match value {
            Rvalue::Read(Ambient::Field(field)) => {
                pass.found.touches.reads |= self.code.fields[field.as_u32() as usize]
            }
            Rvalue::Make(tag, _) if Some(pass.function.locals[local].ty) == self.place => {
                pass.found.leads_to.insert(Entry::Place(*tag));
            }
            Rvalue::Choose(among) if !self.program.is_ticket(pass.function.locals[local].ty) => {
                pass.found.chooses |= match among {
                    Operand::Const(id) => {
                        matches!(&self.program.consts[*id].value, Value::List(items) if items.len() > 1)
                    }
                    Operand::Local(_) => true,
                };
            }
            _ => {}
        }
    }

    fn action(&self, found: &mut StepCode, action: &NodeAction) {
        match action {
            NodeAction::StoreField(field, _) => {
                found.touches.writes |= self.code.fields[field.as_u32() as usize]
            }
            NodeAction::StartTimer(timer) | NodeAction::StopTimer(timer) => {
                let may_be = |at: &&u32| match timer {
                    Operand::Const(id) => self.program.consts[*id].value.tag() == **at,
                    Operand::Local(_) => true,
                };
                for &at in self.kind.timers.iter().filter(may_be) {
                    let bit = self.code.timers[at as usize];
                    found.touches.writes |= bit;
                    if bit != 0 && matches!(action, NodeAction::StartTimer(_)) {
                        found.leads_to.insert(Entry::Timer(at));
                    }
                }
            }
            NodeAction::Send { .. } | NodeAction::Output { .. } => {}
        }
    }
}
