//! Numbers that are written in Verdi, and their values in the worlds of small instances.

use crate::arithmetic::Linear;
use crate::evaluator::world::World;
use crate::evaluator::{Evaluator, Result};
use crate::options::Extend;
use crate::subject::Subject;
use crate::value::Value;
use verdi_hir::hir::{Code, ExprKind, PropertyKind};

/// Some numbers, as the type checker read them: in a list that a property has.
pub(crate) struct Numbers(Code);

impl Numbers {
    /// `None` if they cannot be read.
    pub(crate) fn read<'t>(
        subject: Subject<'_>,
        texts: impl Iterator<Item = &'t String>,
        extend: Extend<'_>,
    ) -> Option<Self> {
        let texts: Vec<&str> = texts.map(String::as_str).collect();
        let extended = extend(&[format!("[{}].is_empty()", texts.join(", "))])?;
        match &subject.system_in(&extended)?.members.properties.last()?.kind {
            PropertyKind::Invariant { code, .. } => Some(Self(code.clone())),
            PropertyKind::LeadsTo(..) | PropertyKind::Eventually(..) => None,
        }
    }

    /// Their values in a world, if all are known.
    pub(crate) fn in_world(&self, evaluator: &mut Evaluator<'_>, world: &World) -> Result<Option<Vec<i64>>> {
        let ExprKind::Op(_, args) = &self.0.body.kind else { return Ok(None) };
        let ExprKind::List(expressions) = &args[0].kind else { return Ok(None) };
        evaluator.world.clone_from(world);
        evaluator.locals = vec![None; self.0.locals.len()];
        let mut numbers = Vec::new();
        for expression in expressions {
            let Value::Int(number) = evaluator.expr(expression)? else { return Ok(None) };
            let Some(number) = number.single().and_then(Linear::constant_value) else { return Ok(None) };
            numbers.push(number);
        }
        Ok(Some(numbers))
    }
}
