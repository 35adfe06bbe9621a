//! Division, which rounds towards 0.

use crate::arithmetic::Linear;
use crate::bit::Bit;
use crate::evaluator::{Evaluator, Result};
use crate::value::{OneOf, Value};
use verdi_core::Span;

impl Evaluator<'_> {
    /// `a / b`, where `b` is known.
    pub(super) fn quotient(&mut self, a: &OneOf<Linear>, b: &OneOf<Linear>, span: Span) -> Result<Value> {
        let mut result = OneOf::nothing();
        for (a, when) in &a.0 {
            for (b, other) in &b.0 {
                let both = self.circuit.and(*when, *other);
                let Some(divisor) = b.constant_value() else {
                    return self.refuse(span, "a division by an unknown number");
                };
                if divisor == 0 {
                    self.fault_if(both);
                }
                let value = match a.constant_value() {
                    _ if divisor == 0 => Linear::constant(0),
                    Some(a) => Linear::constant(a.wrapping_div(divisor)),
                    None => self.divided(a, divisor),
                };
                result.add(&mut self.circuit, value, both);
            }
        }
        Ok(Value::Int(result))
    }

    /// An unknown number divided by one that is not 0.
    fn divided(&mut self, a: &Linear, divisor: i64) -> Linear {
        if let Some(known) = self.quotients.get(&(a.clone(), divisor)) {
            return known.clone();
        }
        let quotient = self.circuit.fresh_int();
        let size = divisor.saturating_abs();
        let rest = quotient.times(divisor).and_then(|product| a.plus(&product, -1));
        if let Some(rest) = rest {
            let zero = Linear::constant(0);
            let negative = self.less(a, &zero);
            // The rest has the sign of `a`.
            let limits = [
                (negative, !self.less(&rest, &zero)),
                (negative, self.less(&rest, &Linear::constant(size))),
                (!negative, !self.less(&zero, &rest)),
                (!negative, self.less(&Linear::constant(-size), &rest)),
            ];
            limits.iter().for_each(|(unless, limit)| self.circuit.require_any(&[*unless, *limit]));
        }
        self.quotients.insert((a.clone(), divisor), quotient.clone());
        quotient
    }

    /// `a % b`. If `b` is not known, `a` should be below `2 * b`; otherwise the result is anything.
    pub(super) fn remainder(&mut self, a: &OneOf<Linear>, b: &OneOf<Linear>) -> Value {
        let mut result = OneOf::nothing();
        for (a, when) in &a.0 {
            for (b, other) in &b.0 {
                let both = self.circuit.and(*when, *other);
                match (a.constant_value(), b.constant_value()) {
                    (_, Some(0)) => {
                        self.fault_if(both);
                        result.add(&mut self.circuit, Linear::constant(0), both);
                    }
                    (Some(a), Some(b)) => {
                        result.add(&mut self.circuit, Linear::constant(a.wrapping_rem(b)), both);
                    }
                    (None, Some(divisor)) => {
                        let product = self.divided(a, divisor).times(divisor);
                        let rest = product.and_then(|product| a.plus(&product, -1));
                        let rest = rest.unwrap_or_else(|| self.circuit.fresh_int());
                        result.add(&mut self.circuit, rest, both);
                    }
                    (_, None) => self.reduced(a, b, both, &mut result),
                }
            }
        }
        Value::Int(result)
    }

    /// Adds `a % b` to some alternatives, for an unknown `b`.
    fn reduced(&mut self, a: &Linear, b: &Linear, when: Bit, result: &mut OneOf<Linear>) {
        let zero = Linear::constant(0);
        let is_zero = self.equal_ints(b, &zero);
        let by_zero = self.circuit.and(when, is_zero);
        self.fault_if(by_zero);
        let (negative, below) = (self.less(a, &zero), self.less(a, b));
        let plain = self.circuit.and(!negative, below);
        let reduced = a.plus(b, -1).unwrap_or_else(|| self.circuit.fresh_int());
        let again = self.less(&reduced, b);
        let once = self.circuit.and(!below, again);
        let positive = self.less(&zero, b);
        let once = self.circuit.and(once, positive);
        let known = self.circuit.or(plain, once);
        let unknown = self.circuit.fresh_int();
        for (value, here) in [(a.clone(), plain), (reduced, once), (unknown, !known)] {
            let here = self.circuit.and(when, here);
            result.add(&mut self.circuit, value, here);
        }
    }
}
