//! Whether the result of a function is monotone in the packets in flight: whether adding packets to a world can change
//! it in one direction only.
//!
//! The analysis follows two runs of the function at once, one on a world and one on the same world with more packets.
//! For each local it tracks how its values in the two runs compare. Where the runs may take different branches, each
//! path records which of the two may be on it without the other. Where paths join, the values that such runs bring are
//! compared.

use crate::walk::is_closed;
use crate::*;
use cranelift_entity::{EntityRef, SecondaryMap};
use std::collections::BTreeSet;

/// How a value in the run with more packets compares with the value in the other run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Change {
    /// They are equal.
    Equal,
    /// They are bools, and the value is only `true` if the other is.
    Decreasing,
    /// They are bools, and the value is `true` if the other is.
    Increasing,
    /// They are lists of packets, and the value has all elements of the other.
    MorePackets,
    /// In a loop over packets, they are what earlier rounds may have assigned.
    OtherRounds,
    /// Nothing is known.
    Unknown,
}

impl Change {
    /// What is known about a value that compares in one way or in the other.
    fn or(self, other: Self) -> Self {
        match (self, other) {
            (a, b) if a == b => a,
            (Self::Equal, change @ (Self::Decreasing | Self::Increasing))
            | (change @ (Self::Decreasing | Self::Increasing), Self::Equal) => change,
            _ => Self::Unknown,
        }
    }
}

/// What is known about a local.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct AbstractValue {
    change: Change,
    /// Its value in both runs, if it is a bool and known.
    value: Option<bool>,
}

const EQUAL: AbstractValue = AbstractValue { change: Change::Equal, value: None };
const UNKNOWN: AbstractValue = AbstractValue { change: Change::Unknown, value: None };

/// The run with fewer packets may be on a path without the other.
const FEWER: u8 = 1;
/// The run with more packets may be on a path without the other.
const MORE: u8 = 2;
/// The path has left a loop over packets early. The other run may have left it too, but in another round.
const LEFT: u8 = 4;

/// What is known at a point of a path. The last cell is the result of the function.
#[derive(Clone, Debug, PartialEq)]
struct State {
    cells: Vec<AbstractValue>,
    /// Some of `FEWER`, `MORE` and `LEFT`.
    alone: u8,
}

/// A place that paths jump to.
struct Target {
    /// `None` is the end of the function.
    label: Option<Label>,
    arrivals: Vec<State>,
}

/// An enclosing loop over packets.
struct PacketLoop {
    /// The number of targets around it.
    targets: usize,
    /// The locals that it assigns.
    written: BTreeSet<usize>,
    /// The target of the paths that leave it early.
    exit: Option<usize>,
}

/// The most statements that are followed before the analysis gives up.
const STEPS_MAX: u32 = 500_000;

/// The deepest nesting of blocks and calls that is followed.
const NESTING_MAX: u32 = 1000;

/// The most rounds of a loop that are followed until what is known stays the same.
const ROUNDS_MAX: usize = 8;

/// The analysis of the functions of a program. Results are kept.
pub(super) struct Monotonicity<'a> {
    program: &'a Program,
    known: SecondaryMap<FuncId, Option<Change>>,
    steps: u32,
    nesting: u32,
}

impl<'a> Monotonicity<'a> {
    pub(super) fn new(program: &'a Program) -> Self {
        Self { program, known: SecondaryMap::new(), steps: 0, nesting: 0 }
    }

    /// How the result of a function changes when packets are added and its arguments stay equal.
    pub(super) fn result(&mut self, func: FuncId) -> Change {
        if let Some(known) = self.known[func] {
            return known;
        }
        let function = &self.program.functions[func];
        let mut walk = Walk { analysis: self, function, targets: Vec::new(), packet_loops: Vec::new() };
        let nesting = walk.analysis.nesting;
        let result = walk.function().unwrap_or(Change::Unknown);
        self.nesting = nesting;
        self.known[func] = Some(result);
        result
    }
}

struct Walk<'g, 'a> {
    analysis: &'g mut Monotonicity<'a>,
    function: &'a Function,
    targets: Vec<Target>,
    packet_loops: Vec<PacketLoop>,
}

/// The analysis gave up on a function: nothing is known about it.
struct GaveUp;

/// The state after a statement; `None` if no path continues there.
type Path = Result<Option<State>, GaveUp>;

impl<'a> Walk<'_, 'a> {
    fn function(&mut self) -> Option<Change> {
        let cells = vec![EQUAL; self.function.locals.len() + 1];
        self.targets.push(Target { label: None, arrivals: Vec::new() });
        let end = self.block(&self.function.body, State { cells, alone: 0 }).ok()?;
        let written = (0..=self.function.locals.len()).collect();
        let end = self.close(end, &written, Some(0));
        end.and_then(|state| state.cells.last().map(|known| known.change))
    }

    fn known(&self, operand: Operand, state: &State) -> AbstractValue {
        match operand {
            Operand::Local(local) => state.cells[local.index()],
            Operand::Const(id) => match self.analysis.program.consts[id].value {
                Value::Bool(value) => AbstractValue { change: Change::Equal, value: Some(value) },
                _ => EQUAL,
            },
        }
    }

    fn block(&mut self, block: &'a Block, start: State) -> Path {
        self.analysis.nesting += 1;
        if self.analysis.nesting > NESTING_MAX {
            return Err(GaveUp);
        }
        let mut state = Some(start);
        for stmt in &block.stmts {
            let Some(now) = state else { break };
            self.analysis.steps += 1;
            if self.analysis.steps > STEPS_MAX {
                return Err(GaveUp);
            }
            state = self.stmt(&stmt.kind, now)?;
        }
        self.analysis.nesting -= 1;
        Ok(state)
    }

    fn stmt(&mut self, stmt: &'a StmtKind, mut state: State) -> Path {
        match stmt {
            StmtKind::Assign(local, value) => {
                state.cells[local.index()] = self.value(value, &state);
                Ok(Some(state))
            }
            StmtKind::If(cond, then, other) => self.branch(*cond, then, other, state),
            StmtKind::Scope(label, body) => {
                let (written, before) =
                    (written(body), begin_region(&mut state, is_closed(body.walk(), Some(*label))));
                self.targets.push(Target { label: Some(*label), arrivals: Vec::new() });
                let end = self.block(body, state)?;
                Ok(self.close(end, &written, before))
            }
            StmtKind::For { label, element, list, body } => match self.known(*list, &state).change {
                Change::Equal => self.in_order(*label, *element, body, state),
                Change::MorePackets => self.over_packets(*label, *element, body, state),
                Change::Decreasing | Change::Increasing | Change::OtherRounds | Change::Unknown => {
                    Err(GaveUp)
                }
            },
            StmtKind::Leave(label) => self.leave(Some(*label), state).map(|()| None),
            StmtKind::Return(value) => {
                let known = value.map_or(EQUAL, |value| self.known(value, &state));
                if let Some(last) = state.cells.last_mut() {
                    *last = known;
                }
                self.leave(None, state).map(|()| None)
            }
            StmtKind::Call(..) | StmtKind::Assert(..) => Ok(Some(state)),
            // World functions do not contain these.
            StmtKind::Node(_) | StmtKind::Rule(_) => Err(GaveUp),
        }
    }

    fn branch(&mut self, cond: Operand, then: &'a Block, other: &'a Block, mut state: State) -> Path {
        let (on_true, on_false) = match self.known(cond, &state).change {
            Change::Equal => (0, 0),
            Change::Decreasing => (FEWER, MORE),
            Change::Increasing => (MORE, FEWER),
            Change::MorePackets | Change::OtherRounds | Change::Unknown => return Err(GaveUp),
        };
        let before = begin_region(&mut state, is_closed(then.walk(), None) && is_closed(other.walk(), None));
        let side = |alone: u8, value: bool| {
            let mut side = state.clone();
            side.alone |= alone;
            if let Operand::Local(local) = cond {
                side.cells[local.index()].value = Some(value);
            }
            side
        };
        let (yes, no) = (side(on_true, true), side(on_false, false));
        let all = &written(then) | &written(other);
        self.targets.push(Target { label: None, arrivals: Vec::new() });
        // Both branches arrive at the innermost target. It has no label, so no statement can name it.
        let here = self.targets.len() - 1;
        let end = self.block(then, yes)?;
        self.targets[here].arrivals.extend(end);
        let end = self.block(other, no)?;
        Ok(self.close(end, &all, before))
    }

    fn leave(&mut self, label: Option<Label>, mut state: State) -> Result<(), GaveUp> {
        let to = match label {
            None => 0,
            Some(_) => self.targets.iter().rposition(|target| target.label == label).ok_or(GaveUp)?,
        };
        for packets in self.packet_loops.iter_mut().filter(|packets| to < packets.targets) {
            if *packets.exit.get_or_insert(to) != to {
                return Err(GaveUp);
            }
            state.alone |= MORE | LEFT;
            // The two runs may leave the loop at different packets.
            let result = (to == 0).then(|| state.cells.len() - 1);
            for cell in packets.written.iter().copied().chain(result) {
                if state.cells[cell].value.is_none() {
                    state.cells[cell] = UNKNOWN;
                }
            }
        }
        self.targets[to].arrivals.push(state);
        Ok(())
    }

    /// Joins the paths that arrive at the innermost target. `before` is the value of `alone` before the region that
    /// ends there, if the region is closed.
    fn close(&mut self, end: Option<State>, written: &BTreeSet<usize>, before: Option<u8>) -> Option<State> {
        let mut arrivals = self.targets.pop().map_or_else(Vec::new, |target| target.arrivals);
        arrivals.extend(end);
        let mut merged = arrivals.first()?.clone();
        for cell in 0..merged.cells.len() {
            let parted = written.contains(&cell) || cell + 1 == merged.cells.len();
            merged.cells[cell] = join(&arrivals, cell, parted);
        }
        let alone = arrivals.iter().fold(0, |alone, state| alone | state.alone);
        merged.alone = before.unwrap_or(alone & !LEFT);
        Some(merged)
    }

    /// Follows a loop over a list that is equal in both runs.
    fn in_order(&mut self, label: Label, element: LocalId, body: &'a Block, mut state: State) -> Path {
        let written = &written(body) | &BTreeSet::from([element.index()]);
        let before = begin_region(&mut state, is_closed(body.walk(), Some(label)));
        let mut head = state;
        for _ in 0..ROUNDS_MAX {
            self.targets.push(Target { label: Some(label), arrivals: Vec::new() });
            let mut start = head.clone();
            start.cells[element.index()] = EQUAL;
            let Some(end) = self.block(body, start)? else {
                return Ok(self.close(Some(head), &written, before));
            };
            let mut next = head.clone();
            let both = [head.clone(), end];
            for cell in 0..next.cells.len() {
                next.cells[cell] = join(&both, cell, written.contains(&cell));
            }
            next.alone |= both[1].alone;
            if next == head {
                return Ok(self.close(Some(head), &written, before));
            }
            self.targets.pop();
            head = next;
        }
        Err(GaveUp)
    }

    /// Follows a loop over packets, of which one run has more. A single round stands for all of them, so what other
    /// rounds assigned is unknown.
    fn over_packets(&mut self, label: Label, element: LocalId, body: &'a Block, mut state: State) -> Path {
        let written = &written(body) | &BTreeSet::from([element.index()]);
        let before = begin_region(&mut state, is_closed(body.walk(), Some(label)));
        self.targets.push(Target { label: Some(label), arrivals: Vec::new() });
        let targets = self.targets.len();
        let mut start = state.clone();
        for cell in &written {
            start.cells[*cell] = AbstractValue { change: Change::OtherRounds, value: None };
        }
        start.cells[element.index()] = EQUAL;
        self.packet_loops.push(PacketLoop { targets, written: written.clone(), exit: None });
        let end = self.block(body, start)?;
        let exits = self.packet_loops.pop().is_some_and(|packets| packets.exit.is_some());
        let mut after = state;
        for cell in &written {
            // If no round that reaches its end assigns the local, it is as it was before the loop.
            let untouched = end.as_ref().is_none_or(|end| end.cells[*cell].change == Change::OtherRounds);
            after.cells[*cell] = if untouched { after.cells[*cell] } else { UNKNOWN };
        }
        after.alone |= end.map_or(0, |end| end.alone) | if exits { FEWER } else { 0 };
        Ok(self.close(Some(after), &written, before))
    }

    fn value(&mut self, value: &Rvalue, state: &State) -> AbstractValue {
        let operands = value.operands();
        let all: Vec<AbstractValue> = operands.iter().map(|operand| self.known(*operand, state)).collect();
        let same = all.iter().all(|known| known.change == Change::Equal);
        let first = all.first().map_or(Change::Equal, |known| known.change);
        let equal = if same { Change::Equal } else { Change::Unknown };
        let change = match value {
            // That mark also says that a local was not assigned.
            Rvalue::Use(_) if first == Change::OtherRounds => Change::Unknown,
            Rvalue::Use(_) => return all[0],
            Rvalue::Read(Ambient::Packets | Ambient::DistinctPackets) => Change::MorePackets,
            Rvalue::Read(Ambient::Heads) | Rvalue::Choose(_) => Change::Unknown,
            Rvalue::Call(func, _) if same => self.analysis.result(*func),
            Rvalue::Op(Op::Not, _) if first == Change::Decreasing => Change::Increasing,
            Rvalue::Op(Op::Not, _) if first == Change::Increasing => Change::Decreasing,
            Rvalue::Op(Op::ListIsEmpty, _) if first == Change::MorePackets => Change::Decreasing,
            Rvalue::Op(Op::ListContains, _)
                if first == Change::MorePackets && all[1].change == Change::Equal =>
            {
                Change::Increasing
            }
            // These depend on their operands, and on parts of the world that adding packets does not change.
            Rvalue::Op(..) | Rvalue::List(_) | Rvalue::Make(..) | Rvalue::Is(..) | Rvalue::Get(..) => equal,
            Rvalue::Call(..) | Rvalue::NodeIs(..) => equal,
            Rvalue::Read(Ambient::SelfNode | Ambient::Field(_) | Ambient::NodeField(..)) => equal,
            Rvalue::Read(Ambient::Timers(_) | Ambient::Inputs(_)) => equal,
            Rvalue::Read(Ambient::Var(_) | Ambient::Trace | Ambient::Monitor(_)) => equal,
        };
        AbstractValue { change, value: None }
    }
}

/// Begins a region of the function. Two runs that part inside a closed region meet again at its end, so that `alone`
/// has the same value after the region as before. That value is returned.
fn begin_region(state: &mut State, closed: bool) -> Option<u8> {
    closed.then(|| std::mem::take(&mut state.alone))
}

/// What is known about a cell where paths join. `parted` says that runs which parted may have assigned it.
fn join(arrivals: &[State], cell: usize, parted: bool) -> AbstractValue {
    let of = |state: &State| state.cells[cell];
    let Some(first) = arrivals.first().map(of) else { return UNKNOWN };
    let mut change = arrivals.iter().fold(first.change, |change, state| change.or(of(state).change));
    // Two runs that left a loop early may arrive on the same path, but from different rounds.
    let with = |which: u8| arrivals.iter().filter(move |state| parted && state.alone & which != 0);
    for (one, other) in [(FEWER, MORE), (LEFT, LEFT)] {
        for fewer in with(one) {
            for more in with(other) {
                change = change.or(compared(of(fewer).value, of(more).value));
            }
        }
    }
    let same = arrivals.iter().all(|state| of(state).value == first.value);
    AbstractValue { change, value: first.value.filter(|_| same) }
}

/// How the values of two runs that parted compare, given what is known of each.
fn compared(fewer: Option<bool>, more: Option<bool>) -> Change {
    match (fewer, more) {
        (Some(a), Some(b)) if a == b => Change::Equal,
        (_, Some(false)) | (Some(true), _) => Change::Decreasing,
        (_, Some(true)) | (Some(false), _) => Change::Increasing,
        (None, None) => Change::Unknown,
    }
}

/// The locals that a block assigns.
fn written(block: &Block) -> BTreeSet<usize> {
    block.walk().filter_map(Stmt::assigns).map(LocalId::index).collect()
}
