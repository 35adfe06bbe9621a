//! Parameters with an element for each node of a kind, such as `ids` in `node Process[ids.len()]`.

use super::quantifier::Drawn;
use super::{Evaluator, Needs, Other, Result};
use crate::arithmetic::Linear;
use crate::bit::Bit;
use crate::value::{OneOf, Value};
use verdi_core::{KindId, Span};
use verdi_hir::hir::{Code, Expr, ExprKind, Ty};

/// A list that is as long as a kind has nodes.
#[derive(Clone, Debug)]
pub(crate) struct NodeList {
    kind: KindId,
    element: Ty,
    /// The elements at the positions of the nodes that are considered.
    elements: Vec<Value>,
    /// The smallest and the largest element, if they were asked for.
    extremes: [Option<Linear>; 2],
}

impl Evaluator<'_> {
    /// The list that a parameter is: the `given` one, or any.
    pub(super) fn any_node_list(
        &mut self,
        kind: KindId,
        element: &Ty,
        given: Option<&Code>,
        span: Span,
    ) -> Result<NodeList> {
        let given = match given.map(|code| &code.body.kind) {
            Some(ExprKind::List(parts)) => parts.as_slice(),
            _ => &[],
        };
        let elements = (0..self.space(kind).exists.len()).map(|position| match given.get(position) {
            Some(part) => self.expr(part),
            None => self.any(element, span, 0),
        });
        let elements = elements.collect::<Result<_>>()?;
        Ok(NodeList { kind, element: element.clone(), elements, extremes: [None, None] })
    }

    /// Orders the numbers of nodes and those in messages, because handlers compare them.
    pub(super) fn order_numbers(&mut self) {
        let elements = self.node_lists.iter().flatten().flat_map(|list| &list.elements);
        let numbers = elements.filter_map(|element| match element {
            Value::Int(number) => number.single().cloned(),
            _ => None,
        });
        let numbers: Vec<Linear> = numbers.collect();
        if !self.exact && !numbers.is_empty() {
            self.order(&[numbers, self.ints.clone()].concat());
        }
    }

    /// The elements of all such lists, as a part of every world.
    pub(crate) fn lists(&self) -> Vec<Vec<Value>> {
        let elements =
            |list: &Option<NodeList>| list.as_ref().map_or_else(Vec::new, |list| list.elements.clone());
        self.node_lists.iter().map(elements).collect()
    }

    /// The list that an expression names.
    pub(crate) fn node_list(&self, expr: &Expr) -> Option<(usize, &NodeList)> {
        let ExprKind::Param(param) = &expr.kind else { return None };
        let list = self.node_lists.get(*param as usize)?.as_ref()?;
        Some((*param as usize, list))
    }

    /// The kind with as many nodes as a list has elements.
    pub(crate) fn kind_of_list(&self, expr: &Expr) -> Option<KindId> {
        self.node_list(expr).map(|(_, list)| list.kind)
    }

    /// `list[index]`.
    pub(crate) fn element_at(&mut self, list: &Expr, index: &OneOf<Linear>) -> Result<Option<Value>> {
        let Some((param, NodeList { kind, element, .. })) = self.node_list(list) else { return Ok(None) };
        let (kind, element, elements) = (*kind, element.clone(), self.world.lists[param].clone());
        let Value::Node(nodes) = self.node_at(kind, index) else { return Ok(None) };
        let mut result: Option<Value> = None;
        for (node, when) in nodes.0 {
            let value = match node.at {
                Some(at) => elements[at as usize].clone(),
                None => self.when(when, |this| this.any(&element, list.span, 0))?,
            };
            result = Some(match result {
                None => value,
                Some(before) => Value::select(&mut self.circuit, when, &value, &before),
            });
        }
        match result {
            Some(value) => Ok(Some(value)),
            None => self.nonsense(&element, list.span).map(Some),
        }
    }

    /// The elements of a list.
    pub(crate) fn draw_node_list(&self, list: &Expr) -> Option<Drawn> {
        let (param, list) = self.node_list(list)?;
        let space = self.space(list.kind);
        Some(Drawn {
            elements: self.world.lists[param].iter().cloned().zip(space.exists.iter().copied()).collect(),
            others: Bit::constant(!space.closed),
            repeated: Bit::FALSE,
            needs: if space.closed { Needs::default() } else { Needs::of_kind(list.kind) },
        })
    }

    /// The smallest element of a list if `least`, or the largest one. It is the same wherever it is asked for.
    pub(crate) fn extreme_of_list(&mut self, least: bool, list: &Expr) -> Option<Value> {
        let (param, list) = self.node_list(list).map(|(param, list)| (param, list.clone()))?;
        let space = self.space(list.kind).clone();
        let none = self.less(&space.count, &Linear::constant(1));
        self.fault_if(none);
        if let Some(known) = &list.extremes[usize::from(!least)] {
            return Some(Value::Int(OneOf::only(known.clone())));
        }
        let result = self.circuit.fresh_int();
        let own = OneOf::only(result.clone());
        let mut some = vec![none];
        for (value, exists) in list.elements.iter().zip(&space.exists) {
            let Value::Int(value) = value else { return None };
            let (below, above) = if least { (value, &own) } else { (&own, value) };
            let beyond = self.compare(below, above, Self::less);
            self.circuit.require_any(&[!*exists, !beyond]);
            let same = self.compare(value, &own, Self::equal_ints);
            some.push(self.circuit.and(*exists, same));
        }
        if !space.closed {
            let elsewhere = self.circuit.fresh();
            some.push(elsewhere);
            let claim = self.circuit.any(some.iter().copied());
            self.others.push(Other { bit: elsewhere, claim, needs: Needs::of_kind(list.kind) });
        }
        self.circuit.require_any(&some);
        if let Some(list) = &mut self.node_lists[param] {
            list.extremes[usize::from(!least)] = Some(result);
        }
        Some(Value::Int(own))
    }
}
