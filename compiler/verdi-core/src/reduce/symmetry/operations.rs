//! The transfer functions of primitive operations.

use super::Hazard;
use super::analysis::{Analysis, State};
use super::domain::{
    ANY_BITS, AbstractValue, Dependence, Distinct, OrderCause, Pushed, SAFE_BITS, TERM_BITS, Update, then,
};
use super::shuffled::sum_bits;
use crate::reduce::Reason;
use crate::*;

/// The most bits that the size of a collection needs.
const SIZE_BITS: u8 = usize::BITS as u8 - verdi_values::COLLECTION_MAX.leading_zeros() as u8;

impl<'a> Analysis<'a> {
    pub(super) fn op(
        &mut self,
        stmt: &'a Stmt,
        op: Op,
        operands: &[Operand],
        ty: TyId,
        state: &State,
    ) -> Result<AbstractValue, Reason> {
        use Op::*;
        let span = stmt.span;
        let args = operands.iter().map(|arg| self.operand(span, *arg, state));
        let args: Vec<AbstractValue> = args.collect::<Result<_, _>>()?;
        let accumulated = args.iter().position(|arg| matches!(arg.dependence, Dependence::Accumulated(..)));
        if let Some(at) = accumulated {
            return self.accumulate(stmt, op, &args, at);
        }
        for arg in &args {
            self.check_settled(span, *arg)?;
        }
        if let Some(known) = self.comparison(op, &args) {
            return Ok(known);
        }
        if let Some(element) = self.picked(op, operands, &args) {
            if !self.renaming.touches(element) {
                return Ok(AbstractValue::equivariant(self.renaming.named(element).is_some()));
            }
            self.single_out(element);
        }
        self.faults(span, op, &args, operands);
        let has_nodes = args.iter().any(|arg| arg.has_nodes) && self.renamed(ty).has_nodes;
        let known = AbstractValue { dependence: Dependence::Equivariant, has_nodes, bits: bits(op, &args) };
        if args.iter().any(|arg| matches!(arg.dependence, Dependence::Shuffled(_))) {
            return Ok(known.with(self.of_shuffled(span, op, &args)?));
        }
        let listed = |known: AbstractValue, distinct| match args[0].has_nodes {
            true => known.with(Dependence::Shuffled(distinct)),
            false => known,
        };
        let keys = |analysis: &mut Self| {
            let Ty::Map(key, _) = analysis.program.types.get(analysis.ty(operands[0])) else { return true };
            analysis.renaming.holds_nodes(*key)
        };
        if op.info().ordered && args[0].has_nodes {
            return self.refuse(span, format!("this puts the nodes of `{}` in order", self.name));
        }
        match op {
            NodeIndex if args[0].has_nodes => {
                self.refuse(span, format!("`.index` tells the nodes of `{}` apart", self.name))
            }
            SetToList => Ok(if has_nodes { listed(known, Distinct::Elements) } else { known }),
            MapToList => Ok(if keys(self) { listed(known, Distinct::Keys) } else { known }),
            MapValues => Ok(if keys(self) { listed(known, Distinct::No) } else { known }),
            ListClear => Ok(known.with(Dependence::EmptyList)),
            // The result is renamed with the operands.
            Add | Sub | Mul | Div | Rem | Neg | Not | Eq | Ne | Lt | Le | Gt | Ge | Min | Max | Range
            | RangeInclusive | NodeIndex | StrLen | StrIsEmpty | StrConcat | ListLen | ListIsEmpty
            | ListFirst | ListLast | ListGet | ListIndex | ListSlice | ListTake | ListDrop
            | ListTakeBytes | ListContains | ListIndexOf | ListReverse | ListSorted | ListConcat
            | ListPush | ListPop | ListPopFront | ListSet | ListMax | ListMin | SetLen | SetIsEmpty
            | SetContains | SetInsert | SetRemove | SetClear | SetSubsets | SetIsSubset | SetUnion
            | SetIntersect | SetDifference | SetOf | MapIndex | MapGet | MapGetOr | MapKeys | MapLen
            | MapIsEmpty | MapContains | MapInsert | MapRemove | MapClear | MapOf | OptionOr => Ok(known),
        }
    }

    /// The result of a comparison of constants, such as a system's parameters. Code that they switch off cannot
    /// distinguish nodes.
    fn comparison(&self, op: Op, args: &[AbstractValue]) -> Option<AbstractValue> {
        let constant = |at: usize| match args.get(at)?.dependence {
            Dependence::Constant(id) => Some(&self.program.consts[id].value),
            _ => None,
        };
        let holds = match (op, constant(0)?, constant(1)) {
            (Op::Not, Value::Bool(b), _) => !b,
            (Op::Eq, a, Some(b)) => a == b,
            (Op::Ne, a, Some(b)) => a != b,
            (Op::Lt, Value::Int(a), Some(Value::Int(b))) => a < b,
            (Op::Le, Value::Int(a), Some(Value::Int(b))) => a <= b,
            (Op::Gt, Value::Int(a), Some(Value::Int(b))) => a > b,
            (Op::Ge, Value::Int(a), Some(Value::Int(b))) => a >= b,
            _ => return None,
        };
        let (id, _) = self.program.consts.iter().find(|(_, known)| known.value == Value::Bool(holds))?;
        Some(AbstractValue { dependence: Dependence::Constant(id), has_nodes: false, bits: ANY_BITS })
    }

    /// The element that a constant position picks from a constant shuffled list, as in `Server[0]`.
    fn picked(&self, op: Op, operands: &[Operand], args: &[AbstractValue]) -> Option<&'a Value> {
        let (Op::ListIndex, [Operand::Const(list), _], [of, at]) = (op, operands, args) else { return None };
        let (Dependence::Shuffled(_), Dependence::Constant(at)) = (of.dependence, at.dependence) else {
            return None;
        };
        let Value::Int(at) = self.program.consts[at].value else { return None };
        self.program.consts[*list].value.as_list().get(usize::try_from(at).ok()?)
    }

    /// The value of a condition, if it is always the same.
    pub(super) fn decided(&self, cond: AbstractValue) -> Option<bool> {
        let Dependence::Constant(id) = cond.dependence else { return None };
        match self.program.consts[id].value {
            Value::Bool(holds) => Some(holds),
            _ => None,
        }
    }

    fn ty(&mut self, operand: Operand) -> TyId {
        match operand {
            Operand::Local(local) => self.frame().function.locals[local].ty,
            Operand::Const(id) => self.program.consts[id].ty,
        }
    }

    /// An operation on a shuffled list. It must not depend on the order of the list, unless its result is a shuffled
    /// list again. Operations that are not listed are refused.
    fn of_shuffled(&mut self, span: Span, op: Op, args: &[AbstractValue]) -> Result<Dependence, Reason> {
        use Op::*;
        let first = args[0].dependence;
        match (op, first) {
            (ListLen | ListIsEmpty | SetOf | ListMax | ListMin | ListSorted, _) => {
                Ok(Dependence::Equivariant)
            }
            (ListContains, Dependence::Shuffled(_)) if args[1].is_equivariant() => {
                Ok(Dependence::Equivariant)
            }
            (MapOf, Dependence::Shuffled(Distinct::Keys)) => Ok(Dependence::Equivariant),
            (MapOf, _) => self.refuse(
                span,
                format!(
                    "which of several equal keys wins depends on the order of the nodes of `{}`",
                    self.name
                ),
            ),
            (ListReverse, dependence) => Ok(dependence),
            (ListConcat, _) => Ok(Dependence::Shuffled(Distinct::No)),
            (ListPush, Dependence::Shuffled(_)) if args[1].is_equivariant() => {
                Ok(Dependence::Shuffled(Distinct::No))
            }
            (ListClear, _) => Ok(Dependence::EmptyList),
            (
                ListFirst | ListLast | ListGet | ListIndex | ListIndexOf | ListSlice | ListTake | ListDrop
                | ListTakeBytes,
                _,
            ) => self.refuse(
                span,
                format!("this depends on the position of a node among those of `{}`", self.name),
            ),
            _ => self.refuse(span, format!("this sees a list in the order of the nodes of `{}`", self.name)),
        }
    }

    /// An operation on what the rounds of a loop have made so far of a cell. It must be an update whose order does not
    /// matter. Operations that are not listed are refused.
    fn accumulate(
        &mut self,
        stmt: &'a Stmt,
        op: Op,
        args: &[AbstractValue],
        at: usize,
    ) -> Result<AbstractValue, Reason> {
        use Op::*;
        let span = stmt.span;
        let Dependence::Accumulated(number, cell, before) = args[at].dependence else {
            return Ok(AbstractValue::UNSET);
        };
        let other = args.get(1 - at.min(1)).copied();
        let plain = args.iter().enumerate().all(|(i, arg)| i == at || arg.is_equivariant());
        let key = args.get(1).is_some_and(|key| key.dependence == Dependence::Drawn(number));
        let own = matches!(before, Update::Untouched) || before == Update::Put(number);
        if matches!(op, MapIndex | MapGet | MapGetOr | MapContains) && at == 0 && plain && key && own {
            if op == MapIndex {
                self.may_fault(span, "a key may be missing here");
            }
            self.loops[number as usize].own_reads.push(cell);
            return Ok(AbstractValue::equivariant(true));
        }
        let update = match (op, at) {
            (Add, _) | (Sub, 0) if plain => {
                let step = match other.map(|term| term.dependence) {
                    Some(Dependence::Constant(id)) => Some((id, op == Sub)),
                    _ => None,
                };
                Update::Sum(other.map_or(ANY_BITS, |term| term.bits), step)
            }
            (Max, _) if plain => Update::Max,
            (Min, _) if plain => Update::Min,
            (ListPush, 0) if plain => self.pushed(stmt, number, other),
            (ListConcat, 0)
                if other.is_some_and(|other| {
                    !matches!(other.dependence, Dependence::Accumulated(..) | Dependence::OnOrder(..))
                }) =>
            {
                Update::Push(Pushed { whole: 0, key: 0, site: 0 })
            }
            (SetInsert, 0) | (SetUnion, _) if plain => Update::Insert,
            (SetRemove | SetDifference | MapRemove, 0) | (SetIntersect, _) if plain => Update::Narrow,
            (MapInsert, 0) if plain && key => Update::Put(number),
            _ => return self.check_settled(span, args[at]),
        };
        if let Update::Sum(bits, _) = update
            && sum_bits(args[at].bits, bits) > SAFE_BITS
        {
            self.may_fault(span, "this may overflow");
            self.hazards.extend((self.lenient && bits > TERM_BITS).then_some(Hazard::Term(span, 1 - at)));
        }
        let dependence = match then(before, update) {
            Some(update) => Dependence::Accumulated(number, cell, update),
            None => Dependence::OnOrder(span, OrderCause::Rounds),
        };
        Ok(args[at].with(dependence))
    }

    /// An element that is added to a list. Elements are only known to differ if the function that contains the loop
    /// adds them.
    fn pushed(&mut self, stmt: &'a Stmt, number: u8, element: Option<AbstractValue>) -> Update {
        let (whole, key) = element.map_or((0, 0), AbstractValue::draws);
        let here = self.loops[number as usize].frame == self.frames.len();
        // The address serves to distinguish statements only.
        let site = std::ptr::from_ref(stmt).addr();
        Update::Push(if here { Pushed { whole, key, site } } else { Pushed { whole: 0, key: 0, site } })
    }

    /// Records an operation that may fault for some values. Limits on size and work do not count.
    fn faults(&mut self, span: Span, op: Op, args: &[AbstractValue], operands: &[Operand]) {
        for fault in op.info().faults {
            let text = match fault {
                FaultKind::Overflow if bits(op, args) > SAFE_BITS => "this may overflow",
                FaultKind::DivisionByZero if !self.is_not_zero(operands) => "this may divide by zero",
                FaultKind::IndexOutOfRange => "an index may be out of range here",
                FaultKind::MissingKey => "a key may be missing here",
                FaultKind::Empty | FaultKind::NothingToChoose => "this may be empty",
                FaultKind::Overflow | FaultKind::DivisionByZero => continue,
                FaultKind::TooLarge | FaultKind::Assert | FaultKind::OutOfFuel => continue,
            };
            self.may_fault(span, text);
        }
    }

    fn is_not_zero(&self, operands: &[Operand]) -> bool {
        matches!(operands.get(1), Some(Operand::Const(id)) if self.program.consts[*id].value != Value::Int(0))
    }
}

/// The most bits that the result of an operation needs, if it is an int or a list of ints.
fn bits(op: Op, args: &[AbstractValue]) -> u8 {
    use Op::*;
    let of = |at: usize| args.get(at).map_or(ANY_BITS, |arg| arg.bits);
    let bits = match op {
        Add | Sub => of(0).max(of(1)).saturating_add(1),
        Mul => of(0).saturating_add(of(1)),
        Div | Neg => of(0),
        Rem => of(1),
        Min | Max | Range | RangeInclusive => of(0).max(of(1)),
        NodeIndex => u32::BITS as u8,
        ListLen | SetLen | MapLen => SIZE_BITS,
        ListIndex | ListReverse | ListSorted | ListTake | ListDrop | ListTakeBytes | ListSlice | ListMax
        | ListMin => of(0),
        Not | Eq | Ne | Lt | Le | Gt | Ge | StrLen | StrIsEmpty | StrConcat | ListIsEmpty | ListFirst
        | ListLast | ListGet | ListContains | ListIndexOf | ListConcat | ListPush | ListPop
        | ListPopFront | ListClear | ListSet | SetIsEmpty | SetContains | SetInsert | SetRemove
        | SetClear | SetSubsets | SetIsSubset | SetUnion | SetIntersect | SetDifference | SetOf
        | SetToList | MapIndex | MapGet | MapGetOr | MapKeys | MapValues | MapIsEmpty | MapContains
        | MapInsert | MapRemove | MapClear | MapOf | MapToList | OptionOr => ANY_BITS,
    };
    bits.min(ANY_BITS)
}
