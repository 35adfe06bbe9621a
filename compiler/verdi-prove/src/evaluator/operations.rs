//! Operations: those on ints and nodes, and which function has each of the others.

mod division;
mod lists;
mod maps;
mod positions;
mod sets;

use super::{Evaluator, Result};
use crate::arithmetic::Linear;
use crate::bit::Bit;
use crate::value::{Node, OneOf, Value};
use verdi_core::{KindId, Op, Span};
use verdi_hir::hir::{Expr, ExprKind, Ty};

impl Evaluator<'_> {
    pub(crate) fn operation(&mut self, op: Op, args: &[Expr], expr: &Expr) -> Result<Value> {
        if let Some(value) = self.operation_on_nodes(op, args, expr)? {
            return Ok(value);
        }
        let values: Vec<Value> = args.iter().map(|arg| self.expr(arg)).collect::<Result<_>>()?;
        let sized = match (op, values.as_slice()) {
            (Op::SetLen, [Value::Set(set)]) => Some(set.clone()),
            (Op::MapLen, [Value::Map(map)]) => Some(maps::keys(map)),
            _ => None,
        };
        if let Some(set) = sized
            && let Ty::Set(member) | Ty::Map(member, _) = self.resolve(&args[0].ty)
        {
            return Ok(Value::Int(self.set_size(&set, &member)));
        }
        if let (Op::Mul, [Value::Int(a), Value::Int(b)]) = (op, values.as_slice())
            && let (Some(a), Some(b)) = (a.single(), b.single())
            && args.iter().all(is_fixed)
        {
            let product = self.product(a, b).unwrap_or_else(|| self.circuit.fresh_int());
            return Ok(Value::Int(OneOf::only(product)));
        }
        self.apply(op, &values, expr.span, &expr.ty)
    }

    /// The operations on lists of all nodes and of all packets, which are not values.
    fn operation_on_nodes(&mut self, op: Op, args: &[Expr], expr: &Expr) -> Result<Option<Value>> {
        let Some(list) = args.first() else { return Ok(None) };
        if let Some(kind) = self.kind_of_list(list) {
            return match op {
                Op::ListLen => Ok(Some(Value::Int(OneOf::only(self.space(kind).count.clone())))),
                Op::ListIndex => {
                    let Value::Int(index) = self.expr(&args[1])? else { return Ok(None) };
                    self.element_at(list, &index)
                }
                _ => Ok(None),
            };
        }
        Ok(match (&list.kind, op) {
            (ExprKind::Nodes(Some(kind)), Op::ListLen) => {
                Some(Value::Int(OneOf::only(self.space(*kind).count.clone())))
            }
            (ExprKind::Nodes(Some(kind)), Op::ListIndex) => {
                let Value::Int(index) = self.expr(&args[1])? else { return Ok(None) };
                Some(self.node_at(*kind, &index))
            }
            (ExprKind::Timers(node), Op::ListIsEmpty) => {
                let armed = self.armed_timers(node)?.into_iter().map(|(_, armed)| armed);
                Some(Value::Bool(!self.circuit.any(armed)))
            }
            (ExprKind::Packets, Op::ListIsEmpty | Op::ListLen) => {
                let size = self.size_of_drawn(list, None, expr)?;
                Some(match op {
                    Op::ListLen => Value::Int(size),
                    _ => {
                        let none = OneOf::only(Linear::constant(0));
                        Value::Bool(self.compare(&size, &none, Self::equal_ints))
                    }
                })
            }
            _ => None,
        })
    }

    /// `Kind[index]`.
    pub(crate) fn node_at(&mut self, kind: KindId, index: &OneOf<Linear>) -> Value {
        let mut nodes = OneOf::nothing();
        let space = self.space(kind).clone();
        for (index, when) in &index.0 {
            // The position of a node that is considered, as it is named.
            if let Some(at) = space.index.iter().position(|own| own == index) {
                nodes.add(&mut self.circuit, Node { kind, at: Some(at as u32) }, *when);
                continue;
            }
            let mut other = *when;
            for ((node, exists), own) in self.nodes(kind).zip(&space.index) {
                let same = self.equal_ints(own, index);
                let here = self.circuit.all([*when, exists, same]);
                nodes.add(&mut self.circuit, node, here);
                other = self.circuit.and(other, !here);
            }
            let (negative, below) = (self.less(index, &Linear::constant(0)), self.less(index, &space.count));
            let outside = self.circuit.or(negative, !below);
            let outside = self.circuit.and(*when, outside);
            self.fault_if(outside);
            nodes.add(&mut self.circuit, Node { kind, at: None }, other);
        }
        Value::Node(nodes)
    }

    /// The result of an operation that does not read the world.
    pub(crate) fn apply(&mut self, op: Op, args: &[Value], span: Span, ty: &Ty) -> Result<Value> {
        Ok(match (op, args) {
            (Op::Add, [Value::Int(a), Value::Int(b)]) => Value::Int(self.combine(a, b, |a, b| a.plus(b, 1))),
            (Op::Sub, [Value::Int(a), Value::Int(b)]) => Value::Int(self.combine(a, b, |a, b| a.plus(b, -1))),
            (Op::Neg, [Value::Int(a)]) => {
                Value::Int(self.combine(&OneOf::only(Linear::constant(0)), a, |a, b| a.plus(b, -1)))
            }
            (Op::Mul, [Value::Int(a), Value::Int(b)]) => {
                let constants =
                    |choice: &OneOf<Linear>| choice.0.iter().all(|(it, _)| it.constant_value().is_some());
                let (a, b) = if constants(a) { (b, a) } else { (a, b) };
                if !constants(b) {
                    return self.refuse(span, "a product of two unknown numbers");
                }
                Value::Int(self.combine(a, b, |a, b| a.times(b.constant_value()?)))
            }
            (Op::Div, [Value::Int(a), Value::Int(b)]) => self.quotient(a, b, span)?,
            (Op::Rem, [Value::Int(a), Value::Int(b)]) => self.remainder(a, b),
            (Op::Not, [Value::Bool(a)]) => Value::Bool(!*a),
            (Op::Eq, [a, b]) => Value::Bool(self.same(a, b)?),
            (Op::Ne, [a, b]) => Value::Bool(!self.same(a, b)?),
            (Op::Lt, [Value::Int(a), Value::Int(b)]) => Value::Bool(self.compare(a, b, Self::less)),
            (Op::Gt, [Value::Int(a), Value::Int(b)]) => Value::Bool(self.compare(b, a, Self::less)),
            (Op::Le, [Value::Int(a), Value::Int(b)]) => Value::Bool(!self.compare(b, a, Self::less)),
            (Op::Ge, [Value::Int(a), Value::Int(b)]) => Value::Bool(!self.compare(a, b, Self::less)),
            (Op::Min, [Value::Int(a), Value::Int(b)]) => {
                let less = self.compare(a, b, Self::less);
                Value::select(&mut self.circuit, less, &args[0], &args[1])
            }
            (Op::Max, [Value::Int(a), Value::Int(b)]) => {
                let less = self.compare(a, b, Self::less);
                Value::select(&mut self.circuit, less, &args[1], &args[0])
            }
            (Op::NodeIndex, [Value::Node(nodes)]) => {
                let mut result = OneOf::nothing();
                for (node, when) in &nodes.0 {
                    let index = match node.at {
                        Some(at) => self.space(node.kind).index[at as usize].clone(),
                        None => self.circuit.fresh_int(),
                    };
                    result.add(&mut self.circuit, index, *when);
                }
                Value::Int(result)
            }
            (Op::OptionOr, [Value::Data(_), default]) => {
                let Some(some) = self.field(&args[0], 1, 0) else { return Ok(default.clone()) };
                let Value::Data(option) = &args[0] else { return Ok(some) };
                let is_some =
                    option.0.iter().find(|((tag, _), _)| *tag == 1).map_or(Bit::FALSE, |(_, when)| *when);
                Value::select(&mut self.circuit, is_some, &some, default)
            }
            (_, [Value::Set(set), rest @ ..]) => self.set_operation(op, set, rest, span)?,
            (_, [Value::Map(map), rest @ ..]) => self.map_operation(op, map, rest, span, ty)?,
            (_, [Value::List(list), rest @ ..]) => self.list_operation(op, list, rest, span, ty)?,
            _ => return self.refuse(span, format!("`{}` here", written(op))),
        })
    }

    fn combine(
        &mut self,
        a: &OneOf<Linear>,
        b: &OneOf<Linear>,
        f: impl Fn(&Linear, &Linear) -> Option<Linear>,
    ) -> OneOf<Linear> {
        let mut result = OneOf::nothing();
        for (a, when) in &a.0 {
            for (b, other) in &b.0 {
                let both = self.circuit.and(*when, *other);
                let value = f(a, b).unwrap_or_else(|| self.circuit.fresh_int());
                result.add(&mut self.circuit, value, both);
            }
        }
        result
    }
}

/// How an operation is written.
fn written(op: Op) -> &'static str {
    match op.info().surface {
        verdi_core::Surface::Method(name)
        | verdi_core::Surface::Mutator(name)
        | verdi_core::Surface::Property(name)
        | verdi_core::Surface::Function(name)
        | verdi_core::Surface::Operator(name) => name,
        verdi_core::Surface::Internal => op.info().name,
    }
}

/// Whether a number depends on nothing but the parameters, such as the number of nodes.
fn is_fixed(expr: &Expr) -> bool {
    match &expr.kind {
        ExprKind::Int(_) | ExprKind::Param(_) => true,
        ExprKind::Op(Op::ListLen, args) => matches!(args[0].kind, ExprKind::Nodes(_) | ExprKind::Param(_)),
        ExprKind::Op(Op::Add | Op::Sub | Op::Mul, args) => args.iter().all(is_fixed),
        _ => false,
    }
}
