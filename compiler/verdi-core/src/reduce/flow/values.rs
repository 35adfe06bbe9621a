//! Operands and assignments.

use super::{Effect, Flow, Frame, Operation, Place, Raise, Walk, WorldPlace};
use crate::reduce::fold::fold;
use crate::{Ambient, Durability, LocalId, Operand, Part, Rvalue, SigTy, Span, Ty, TyId, Value};

impl<'p> Flow<'p> {
    /// The value of an operand, if it is always the same.
    pub(super) fn known(&self, frame: &Frame<'_>, operand: Operand) -> Option<Value> {
        match operand {
            Operand::Local(local) => frame.known.get(&local).cloned(),
            Operand::Const(id) => Some(self.program.consts[id].value.clone()),
        }
    }

    pub(super) fn all_known(&self, frame: &Frame<'_>, operands: &[Operand]) -> Vec<Option<Value>> {
        operands.iter().map(|operand| self.known(frame, *operand)).collect()
    }

    fn ty(&self, frame: &Frame<'_>, operand: Operand) -> TyId {
        match operand {
            Operand::Local(local) => frame.function.locals[local].ty,
            Operand::Const(id) => self.program.consts[id].ty,
        }
    }

    fn is_scalar(&self, ty: TyId) -> bool {
        matches!(self.program.types.get(ty), Ty::Bool | Ty::Int | Ty::Str | Ty::Node | Ty::Caller)
    }

    /// The place of an operand. Each use of a constant has its own, so that constants join nothing.
    pub(super) fn operand(&mut self, frame: &Frame<'_>, operand: Operand) -> Place {
        let program = self.program;
        let value = match operand {
            Operand::Local(local) => match frame.known.get(&local) {
                Some(value) => value,
                None if self.walk == Walk::ByUse && self.is_scalar(self.ty(frame, operand)) => {
                    let own = self.places.fresh();
                    self.scalar_uses.push((own, frame.locals[local]));
                    return own;
                }
                None => return frame.locals[local],
            },
            Operand::Const(id) => &program.consts[id].value,
        };

        let place = self.typed_place(self.ty(frame, operand));
        self.constants.push((place, value.clone()));
        place
    }

    fn evaluate(&self, frame: &Frame<'_>, value: &Rvalue) -> Option<Value> {
        let all = |operands: &[Operand]| -> Option<Vec<Value>> {
            operands.iter().map(|operand| self.known(frame, *operand)).collect()
        };
        match value {
            Rvalue::Is(operand, tag)
                if self.unused_constructors.contains(&(self.ty(frame, *operand), *tag)) =>
            {
                Some(Value::Bool(false))
            }
            _ if self.walk == Walk::ByUse => None,
            Rvalue::Use(operand) => self.known(frame, *operand),
            Rvalue::Op(op, operands) => fold(*op, &all(operands)?),
            Rvalue::Make(tag, fields) if fields.is_empty() => Some(Value::unit(*tag)),
            Rvalue::Is(operand, tag) => Some(Value::Bool(self.known(frame, *operand)?.tag() == *tag)),
            _ => None,
        }
    }

    /// Follows an assignment whose operands are at `args`.
    pub(super) fn assign(
        &mut self,
        frame: &mut Frame<'_>,
        local: LocalId,
        value: &'p Rvalue,
        args: &[Place],
        span: Span,
    ) -> Option<Effect> {
        let to = frame.locals[local];
        if self.walk != Walk::ByFunction
            && let Some(constant) = self.evaluate(frame, value)
        {
            self.constants.push((to, constant.clone()));
            self.origins.add_opaque(to, &[]);
            frame.learn(local, constant);
            return None;
        }

        match value {
            Rvalue::Use(_) => self.copy(to, args[0]),
            Rvalue::Call(callee, operands) => {
                let instance = self.call(*callee, args, &self.all_known(frame, operands));
                self.copy(to, instance.result);
                if let Some(constant) = &instance.constant {
                    frame.learn(local, constant.clone());
                }
                return Some(Effect::Call(instance.body));
            }
            Rvalue::Op(op, operands) => {
                let known = self.all_known(frame, operands);
                let args = args.to_vec();
                return self
                    .apply(Operation { func: frame.func, op: *op, operands, args, known, result: to }, span);
            }
            Rvalue::Read(ambient) => self.read(frame, to, ambient),
            Rvalue::List(_) => self.compose(to, args, |_| Part::Items),
            Rvalue::Make(tag, _) => self.compose(to, args, |at| Part::Field(*tag, at)),
            Rvalue::Get(_, tag, at) => self.project(to, args[0], Part::Field(*tag, *at)),
            Rvalue::Choose(_) => self.project(to, args[0], Part::Items),
            Rvalue::Is(..) | Rvalue::NodeIs(..) => {}
        }
        None
    }

    /// Records an operation, and returns its outline.
    fn apply(&mut self, operation: Operation<'p>, span: Span) -> Option<Effect> {
        let result = operation.result;
        let sum = operation.as_sum();
        if let Some((operand, _)) = sum {
            self.origins.add_copy(result, operand);
        } else if operation.op.info().result != SigTy::Bool {
            self.origins.add_opaque(result, &operation.args);
        }
        self.operations.push(operation);

        let (operand, amount) = sum.filter(|(_, amount)| *amount > 0)?;
        let raise = Raise { span, operand, result, amount };
        self.origins.add_sink(operand);
        self.raises.push(raise);
        Some(Effect::Raise(raise))
    }

    fn compose(&mut self, to: Place, args: &[Place], part: impl Fn(u32) -> Part) {
        for (at, arg) in (0..).zip(args) {
            self.places.join_part(to, part(at), *arg);
            self.origins.add_opaque(to, &[*arg]);
        }
    }

    pub(super) fn project(&mut self, to: Place, whole: Place, part: Part) {
        self.places.join_part(whole, part, to);
        self.origins.add_opaque(to, &[whole]);
    }

    fn read(&mut self, frame: &Frame<'_>, to: Place, ambient: &Ambient) {
        let item = match ambient {
            Ambient::SelfNode | Ambient::Timers(_) => return,
            Ambient::Field(field) => return self.load(to, frame.own_field(*field)),
            Ambient::NodeField(_, kind, field) => {
                // A monitor reads the world after the step, in which a crash may have reset the field.
                let is_volatile = self.program.kinds[*kind].fields[*field].durability == Durability::Volatile;
                if is_volatile && !self.program.observers.is_empty() {
                    self.origins.add_opaque(to, &[]);
                }
                return self.load(to, WorldPlace::Field(*kind, *field));
            }
            Ambient::Var(var) => return self.load(to, WorldPlace::Var(*var)),
            Ambient::Inputs(_) => self.invocation(),
            Ambient::Packets | Ambient::DistinctPackets | Ambient::Heads => self.stored(WorldPlace::Packet),
            Ambient::Trace => self.event,
            Ambient::Monitor(id) => self.stored(WorldPlace::Monitor(*id)),
        };
        self.places.join_part(to, Part::Items, item);
    }

    fn load(&mut self, to: Place, from: WorldPlace) {
        let from = self.stored(from);
        self.copy(to, from);
    }
}
