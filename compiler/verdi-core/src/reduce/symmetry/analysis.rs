//! The abstract interpretation of functions for the nodes of one kind, and what it keeps on its way.

use super::Hazard;
use super::domain::{ANY_BITS, AbstractValue, Cell, Dependence, Distinct, OrderCause, Update, then};
use super::renaming::{Renamed, Renaming, names};
use super::writes::{EFFECT_CELLS, Outside, Writes};
use crate::reduce::Reason;
use crate::*;
use cranelift_entity::{EntityRef, SecondaryMap};
use std::collections::BTreeSet;

/// What is known about every cell at a point of a path.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct State {
    pub(super) cells: Vec<AbstractValue>,
}

/// Where a path continues.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Jump {
    /// After the scope or loop of this label.
    Label(Label),
    /// In the caller.
    Return,
}

/// A path that leaves a loop early.
pub(super) struct Exit {
    pub(super) to: Jump,
    pub(super) state: State,
    pub(super) value: Option<AbstractValue>,
}

/// A loop over a shuffled list, which the analysis is inside of.
pub(super) struct ShuffledLoop {
    pub(super) span: Span,
    /// The cells that it may write.
    pub(super) written: BTreeSet<Cell>,
    pub(super) exits: Vec<Exit>,
    /// The first place in it that may fault.
    pub(super) fault: Option<Reason>,
    /// The maps from which a round reads the value of its own key.
    pub(super) own_reads: Vec<Cell>,
    /// The number of calls around it.
    pub(super) frame: usize,
}

/// An enclosing scope or loop.
pub(super) struct Target {
    pub(super) label: Label,
    /// The number of shuffled loops around it.
    pub(super) loops: usize,
    /// The state of the paths that have left it early.
    pub(super) state: Option<State>,
}

/// A function that is being followed.
pub(super) struct Frame<'a> {
    pub(super) function: &'a Function,
    /// The number of shuffled loops around the call.
    pub(super) loops: usize,
    pub(super) targets: Vec<Target>,
    /// The state of the paths that have returned, and their result.
    pub(super) returned: Option<State>,
    pub(super) value: Option<AbstractValue>,
}

/// The analysis of a program for renamings of some nodes of one kind.
pub(super) struct Analysis<'a> {
    pub(super) program: &'a Program,
    pub(super) renaming: Renaming<'a>,
    writes: &'a Writes,
    /// The name of the kind.
    pub(super) name: &'a str,
    /// Whether a fault that occurs in some orders of the nodes only is accepted with a proviso, rather than refused.
    pub(super) lenient: bool,
    /// Whether the [arguments](super::cases) of the function that the machine calls may name any nodes.
    pub(super) takes_arguments: bool,
    pub(super) provisos: Vec<Reason>,
    pub(super) hazards: Vec<Hazard>,
    /// Some of the nodes, of which each constant that was refused names all or none.
    pub(super) alike: Vec<u32>,
    /// How often such a constant was refused.
    pub(super) singled_out: usize,
    /// The number of fields or variables that the functions can store to.
    pub(super) places: usize,
    /// The types of these.
    place_tys: Vec<TyId>,
    pub(super) loops: Vec<ShuffledLoop>,
    pub(super) frames: Vec<Frame<'a>>,
    constants: SecondaryMap<ConstId, Option<Renamed>>,
    pub(super) steps: u64,
    pub(super) nesting: usize,
}

impl<'a> Analysis<'a> {
    pub(super) fn new(program: &'a Program, writes: &'a Writes, kind: KindId, nodes: &'a [u32]) -> Self {
        Self {
            program,
            renaming: Renaming::new(program, kind, nodes),
            writes,
            name: &program.kinds[kind].name,
            lenient: false,
            takes_arguments: false,
            provisos: Vec::new(),
            hazards: Vec::new(),
            alike: nodes.to_vec(),
            singled_out: 0,
            places: 0,
            place_tys: Vec::new(),
            loops: Vec::new(),
            frames: Vec::new(),
            constants: SecondaryMap::new(),
            steps: 0,
            nesting: 0,
        }
    }

    /// Analyses a function that the machine calls, for equivariant arguments. Returns what is known about its result.
    /// `draws` says that the result is a list whose order does not matter.
    pub(super) fn root(&mut self, func: FuncId, draws: bool) -> Result<Option<AbstractValue>, Reason> {
        let function = &self.program.functions[func];
        let places: Vec<TyId> = match function.context {
            Context::Node(kind) => self.program.kinds[kind].fields.values().map(|field| field.ty).collect(),
            Context::Pure | Context::Rule | Context::World => {
                self.program.network.vars.values().map(|var| var.ty).collect()
            }
        };
        (self.places, self.steps, self.nesting) = (places.len(), 0, 0);
        self.loops.clear();
        self.frames.clear();
        let done = std::iter::repeat_n(AbstractValue::equivariant(false), EFFECT_CELLS);
        let mut state = State { cells: places.iter().map(|ty| self.renamed(*ty)).chain(done).collect() };
        self.place_tys = places;
        let params = function.locals.values().take(function.params);
        let args = params.map(|local| self.renamed(local.ty)).collect();
        let value = self.call(function.span, func, args, &mut state)?;
        if !self.program.properties.values().any(|property| property.kind == PropertyKind::NoDeadlock) {
            state.cells.remove(Outside::Outputs.cell(self.places).0);
        }
        for cell in state.cells {
            self.check_settled(function.span, cell)?;
        }
        let Some(value) = value else { return Ok(None) };
        self.check_settled(function.span, value)?;
        if draws { Ok(Some(value)) } else { self.check_not_shuffled(function.span, value).map(Some) }
    }

    /// A value of a type that comes from outside of the function: it is renamed with the world.
    pub(super) fn renamed(&mut self, ty: TyId) -> AbstractValue {
        AbstractValue::equivariant(self.renaming.holds_nodes(ty))
    }

    pub(super) fn refuse<T>(&self, span: Span, text: impl Into<String>) -> Result<T, Reason> {
        Err(Reason::new(span, text))
    }

    /// Checks that a value does not depend on the order of the nodes. A shuffled list is accepted.
    pub(super) fn check_settled(&self, span: Span, value: AbstractValue) -> Result<AbstractValue, Reason> {
        match value.dependence {
            Dependence::OnOrder(at, OrderCause::Rounds) => self.refuse(
                at,
                format!("the result of this code depends on the order of the nodes of `{}`", self.name),
            ),
            Dependence::OnOrder(at, OrderCause::List) => {
                self.check_not_shuffled(at, value.with(Dependence::Shuffled(Distinct::No)))
            }
            Dependence::OnOrder(at, OrderCause::Sum) => self.refuse(
                at,
                format!("whether this sum overflows may depend on the order of the nodes of `{}`", self.name),
            ),
            Dependence::Accumulated(..) => self.refuse(
                span,
                format!(
                    "this depends on an earlier iteration of a loop, and so on the order of the nodes of `{}`",
                    self.name
                ),
            ),
            Dependence::Unset | Dependence::Constant(_) | Dependence::EmptyList => Ok(value),
            Dependence::Equivariant | Dependence::Drawn(_) | Dependence::DrawnPair(_) => Ok(value),
            Dependence::MadeOfDraws(..) | Dependence::Shuffled(_) => Ok(value),
        }
    }

    pub(super) fn frame(&mut self) -> &mut Frame<'a> {
        let last = self.frames.len() - 1;
        &mut self.frames[last]
    }

    /// Whether a cell is a field or a variable.
    pub(super) fn is_place(&self, cell: Cell) -> bool {
        cell.0 < self.places
    }

    /// The cell of a local.
    pub(super) fn local(&self, local: LocalId) -> Cell {
        Cell(self.places + EFFECT_CELLS + local.index())
    }

    /// Whether a cell may ever contain nodes of the kind, judged by its type.
    pub(super) fn may_have_nodes(&mut self, cell: Cell) -> bool {
        let ty = match cell.0.checked_sub(self.places + EFFECT_CELLS) {
            Some(local) => Some(self.frame().function.locals[LocalId::new(local)].ty),
            None => self.place_tys.get(cell.0).copied(),
        };
        ty.is_some_and(|ty| self.renaming.holds_nodes(ty))
    }

    /// What is known about an operand.
    pub(super) fn operand(
        &mut self,
        span: Span,
        operand: Operand,
        state: &State,
    ) -> Result<AbstractValue, Reason> {
        let id = match operand {
            Operand::Local(local) => return Ok(state.cells[self.local(local).0]),
            Operand::Const(id) => id,
        };
        let renamed = match self.constants[id] {
            Some(known) => known,
            None => *self.constants[id].insert(self.renaming.constant(id)),
        };
        let value = &self.program.consts[id].value;
        let has_nodes = self.renaming.named(value).is_some();
        let known = |dependence| AbstractValue { dependence, has_nodes, bits: bits_of(value) };
        match renamed {
            Renamed::Fixed => Ok(known(Dependence::Constant(id))),
            Renamed::Shuffled(distinct) => Ok(known(Dependence::Shuffled(distinct))),
            Renamed::Names(node) => {
                self.single_out(value);
                let node = self.program.node_name(node);
                self.refuse(span, format!("this is `{node}` and no other node of `{}`", self.name))
            }
        }
    }

    /// Keeps those of [`Self::alike`] that a value names, or the others, whichever are more.
    pub(super) fn single_out(&mut self, value: &Value) {
        let (named, others): (Vec<u32>, _) = self.alike.iter().partition(|node| names(value, **node));
        self.alike = if named.len() > others.len() { named } else { others };
        self.singled_out += 1;
    }

    /// What is known about an operand, which must be renamed with the world.
    pub(super) fn equivariant(
        &mut self,
        span: Span,
        operand: Operand,
        state: &State,
    ) -> Result<AbstractValue, Reason> {
        let known = self.operand(span, operand, state)?;
        let known = self.check_settled(span, known)?;
        self.check_not_shuffled(span, known)
    }

    /// Checks that a value is no shuffled list.
    fn check_not_shuffled(&self, span: Span, known: AbstractValue) -> Result<AbstractValue, Reason> {
        if matches!(known.dependence, Dependence::Shuffled(_)) {
            return self.refuse(
                span,
                format!("this is a list in the order of the nodes of `{}`, and the order is kept", self.name),
            );
        }
        Ok(known)
    }

    /// The cells that the body of a loop may write.
    pub(super) fn written(&self, body: &Block) -> BTreeSet<Cell> {
        self.writes.cells(body, self.places)
    }

    /// Records a place that may fault in some rounds of the enclosing loops only.
    pub(super) fn may_fault(&mut self, span: Span, text: &str) {
        for shuffle in &mut self.loops {
            shuffle.fault.get_or_insert_with(|| Reason::new(span, text));
        }
    }

    /// Updates something outside of the function, in one round of each enclosing loop.
    pub(super) fn update(&mut self, span: Span, outside: Outside, update: Update, state: &mut State) {
        let cell = outside.cell(self.places);
        let known = state.cells[cell.0];
        if let Dependence::Accumulated(at, of, before) = known.dependence {
            state.cells[cell.0].dependence = match then(before, update) {
                Some(update) => Dependence::Accumulated(at, of, update),
                None => Dependence::OnOrder(span, OrderCause::Rounds),
            };
        }
    }

    /// The element of the shuffled loop of a number.
    pub(super) fn drawn(at: usize, distinct: Distinct) -> Dependence {
        match distinct {
            Distinct::No => Dependence::Equivariant,
            Distinct::Elements => Dependence::Drawn(at as u8),
            Distinct::Keys => Dependence::DrawnPair(at as u8),
        }
    }
}

/// The most bits that the ints of a constant need.
fn bits_of(value: &Value) -> u8 {
    match value {
        Value::Int(int) => (u64::BITS - int.unsigned_abs().leading_zeros()) as u8,
        Value::List(items) => items.iter().map(bits_of).max().unwrap_or(0),
        _ => ANY_BITS,
    }
}
