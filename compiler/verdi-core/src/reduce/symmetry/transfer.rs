//! The transfer functions of values that are assigned, and of statements that act on the world.

use super::analysis::{Analysis, State};
use super::domain::{ANY_BITS, AbstractValue, Dependence, Distinct, Update};
use super::writes::Outside;
use crate::reduce::Reason;
use crate::*;
use cranelift_entity::packed_option::ReservedValue;

impl<'a> Analysis<'a> {
    /// What is known about a value that is assigned to a local of type `ty`.
    pub(super) fn value(
        &mut self,
        stmt: &'a Stmt,
        value: &Rvalue,
        ty: TyId,
        state: &mut State,
    ) -> Result<AbstractValue, Reason> {
        let span = stmt.span;
        match value {
            Rvalue::Use(operand) => self.operand(span, *operand, state),
            Rvalue::Op(op, args) => self.op(stmt, *op, args, ty, state),
            Rvalue::List(items) => self.list(span, items, state),
            Rvalue::Make(_, fields) => self.make(span, fields, state),
            Rvalue::Choose(list) => self.choose(span, *list, ty, state),
            Rvalue::Is(operand, _) | Rvalue::NodeIs(operand, _) | Rvalue::Read(Ambient::Timers(operand)) => {
                self.equivariant(span, *operand, state)?;
                Ok(AbstractValue::equivariant(false))
            }
            Rvalue::Get(operand, _, field) => {
                let known = self.equivariant(span, *operand, state)?;
                let dependence = match known.dependence {
                    Dependence::DrawnPair(at) if *field == 0 => Dependence::Drawn(at),
                    _ => Dependence::Equivariant,
                };
                Ok(AbstractValue {
                    dependence,
                    has_nodes: known.has_nodes && self.renamed(ty).has_nodes,
                    bits: ANY_BITS,
                })
            }
            Rvalue::Call(func, args) => {
                let args = args.iter().map(|arg| self.operand(span, *arg, state));
                let args = args.collect::<Result<_, _>>()?;
                let known = self.call(span, *func, args, state)?.unwrap_or(AbstractValue::UNSET);
                // Two calls may make the same value of different draws.
                Ok(match known.dependence {
                    Dependence::MadeOfDraws(whole, key, _) => {
                        known.with(Dependence::MadeOfDraws(whole, key, span))
                    }
                    _ => known,
                })
            }
            Rvalue::Read(Ambient::SelfNode) => {
                let Context::Node(kind) = self.frame().function.context else {
                    return Ok(AbstractValue::equivariant(true));
                };
                Ok(AbstractValue::equivariant(self.program.kinds[kind].name == self.name))
            }
            Rvalue::Read(Ambient::Field(field)) => {
                Ok(state.cells[Outside::Place(field.as_u32()).cell(self.places).0])
            }
            Rvalue::Read(Ambient::Var(var)) => {
                Ok(state.cells[Outside::Place(var.as_u32()).cell(self.places).0])
            }
            Rvalue::Read(Ambient::NodeField(node, ..)) => {
                self.equivariant(span, *node, state)?;
                Ok(self.renamed(ty))
            }
            Rvalue::Read(Ambient::Inputs(node)) => {
                self.equivariant(span, *node, state)?;
                let known = self.renamed(ty);
                Ok(if known.has_nodes { known.with(Dependence::Shuffled(Distinct::No)) } else { known })
            }
            Rvalue::Read(Ambient::Packets) => self.packets(span, Distinct::No, state),
            Rvalue::Read(Ambient::DistinctPackets | Ambient::Heads) => {
                self.packets(span, Distinct::Elements, state)
            }
            // The functions of the monitor are analysed themselves.
            Rvalue::Read(Ambient::Monitor(_)) => Ok(self.renamed(ty)),
            Rvalue::Read(Ambient::Trace) => {
                self.refuse(span, "this reads the history, in which nodes are not renamed")
            }
        }
    }

    fn list(&mut self, span: Span, items: &[Operand], state: &State) -> Result<AbstractValue, Reason> {
        if items.is_empty() {
            return Ok(AbstractValue { dependence: Dependence::EmptyList, has_nodes: false, bits: 0 });
        }
        let items = self.all(span, items, state)?;
        let bits = items.iter().map(|item| item.bits).max().unwrap_or(0);
        Ok(AbstractValue { bits, ..AbstractValue::equivariant(items.iter().any(|item| item.has_nodes)) })
    }

    /// The order of the list does not matter, since each element is tried. That of several choices does: a step names them in order.
    fn choose(
        &mut self,
        span: Span,
        list: Operand,
        ty: TyId,
        state: &State,
    ) -> Result<AbstractValue, Reason> {
        if !self.loops.is_empty() {
            return self
                .refuse(span, format!("this chooses for the nodes of `{}` in their order", self.name));
        }
        let known = self.operand(span, list, state)?;
        if !matches!(known.dependence, Dependence::Shuffled(_)) {
            self.equivariant(span, list, state)?;
        }
        Ok(AbstractValue::equivariant(self.renamed(ty).has_nodes))
    }

    fn make(&mut self, span: Span, fields: &[Operand], state: &State) -> Result<AbstractValue, Reason> {
        let fields = self.all(span, fields, state)?;
        let whole = fields.iter().fold(0, |draws, field| draws | field.draws().0);
        let key = fields.first().map_or(0, |field| field.draws().0);
        let made = AbstractValue::equivariant(fields.iter().any(|field| field.has_nodes));
        Ok(if whole == 0 { made } else { made.with(Dependence::MadeOfDraws(whole, key, span)) })
    }

    fn packets(&self, span: Span, distinct: Distinct, state: &State) -> Result<AbstractValue, Reason> {
        self.check_settled(span, state.cells[Outside::Packets.cell(self.places).0])?;
        Ok(AbstractValue::equivariant(true).with(Dependence::Shuffled(distinct)))
    }

    /// What is known about several operands, which must be renamed with the world.
    fn all(&mut self, span: Span, operands: &[Operand], state: &State) -> Result<Vec<AbstractValue>, Reason> {
        operands.iter().map(|operand| self.equivariant(span, *operand, state)).collect()
    }

    /// Follows an action of a node.
    pub(super) fn node_action(
        &mut self,
        span: Span,
        action: &NodeAction,
        state: &mut State,
    ) -> Result<(), Reason> {
        match action {
            NodeAction::StoreField(field, value) => self.store(span, field.as_u32(), *value, state)?,
            NodeAction::Send { to, body } => {
                let to = self.equivariant(span, *to, state)?;
                self.equivariant(span, *body, state)?;
                self.sent(span, to, state)?;
            }
            NodeAction::StartTimer(timer) => {
                self.equivariant(span, *timer, state)?;
                self.update(span, Outside::Timers, Update::Start, state);
            }
            NodeAction::StopTimer(timer) => {
                self.equivariant(span, *timer, state)?;
                self.update(span, Outside::Timers, Update::Stop, state);
            }
            NodeAction::Output { .. } => {
                self.all(span, &action.operands(), state)?;
                if self.program.tells_events() && !self.loops.is_empty() {
                    return self.refuse_order(span, "clients get this");
                }
                // A step that gives any output ends a deadlock. This is like setting a flag to a constant.
                let is_given = Dependence::Constant(ConstId::reserved_value());
                state.cells[Outside::Outputs.cell(self.places).0].dependence = is_given;
            }
        }
        Ok(())
    }

    /// Follows an action of a rule.
    pub(super) fn rule_action(
        &mut self,
        span: Span,
        action: &RuleAction,
        state: &mut State,
    ) -> Result<(), Reason> {
        match action {
            RuleAction::StoreVar(var, value) => self.store(span, var.as_u32(), *value, state)?,
            RuleAction::AddPacket(packet) => {
                self.equivariant(span, *packet, state)?;
                self.sent(span, AbstractValue::equivariant(true), state)?;
            }
            RuleAction::RemovePacket(packet) => {
                self.equivariant(span, *packet, state)?;
                self.update(span, Outside::Packets, Update::Take, state);
            }
            RuleAction::Fire(_) => drop(self.all(span, &action.operands(), state)?),
        }
        Ok(())
    }

    /// Stores a value in a field or variable. The value may be made of what earlier rounds stored there.
    fn store(&mut self, span: Span, at: u32, value: Operand, state: &mut State) -> Result<(), Reason> {
        let mut known = self.operand(span, value, state)?;
        if !matches!(known.dependence, Dependence::Accumulated(..)) {
            known = self.equivariant(span, value, state)?;
        }
        state.cells[Outside::Place(at).cell(self.places).0] = known;
        Ok(())
    }

    /// Refuses what happens in the order of a shuffled list.
    fn refuse_order<T>(&self, span: Span, what: &str) -> Result<T, Reason> {
        self.refuse(
            span,
            format!("the order in which {what} depends on the order of the nodes of `{}`", self.name),
        )
    }

    /// Adds packets. In queues, the order of the packets between two nodes matters.
    fn sent(&mut self, span: Span, to: AbstractValue, state: &mut State) -> Result<(), Reason> {
        let queues = self.program.network.packets == PacketStore::Fifo;
        let one_each = self.loops.len() == 1 && to.dependence == Dependence::Drawn(0);
        if queues && !self.loops.is_empty() && !one_each {
            return self.refuse_order(span, "this is sent");
        }
        self.update(span, Outside::Packets, Update::Send, state);
        Ok(())
    }
}
