//! Expressions with patterns.

use super::Writer;
use super::types::Type;

impl Writer {
    /// An expression of a type that matches or binds another value first.
    pub(super) fn with_pattern(&mut self, ty: &Type, depth: usize) -> String {
        let (subject, of) = self.subject(depth);
        let (pattern, bound) = self.pattern(&of, 2);
        match self.random.below(4) {
            0 => {
                self.uses("nested pattern in a match");
                let value = self.within(bound, |it| it.expression(ty, depth));
                format!("(match {subject} {{ {pattern} => {value}, _ => {} }})", self.expression(ty, depth))
            }
            1 => {
                self.uses("if let as a value");
                let value = self.within(bound, |it| it.expression(ty, depth));
                let other = self.expression(ty, depth);
                format!("(if let {pattern} = {subject} {{ {value} }} else {{ {other} }})")
            }
            2 => {
                self.uses("chain of patterns");
                let (next, beside) = self.subject(depth);
                let (another, more) = self.pattern(&beside, 1);
                let bound = [bound, more].concat();
                let value = self.within(bound, |it| it.expression(ty, depth));
                let other = self.expression(ty, depth);
                format!("(if {subject} is {pattern} && {next} is {another} {{ {value} }} else {{ {other} }})")
            }
            _ => {
                self.uses("block as a value");
                let name = self.name();
                let value = self.within([(name.clone(), of)], |it| it.expression(ty, depth));
                format!("({{ let {name} = {subject}; {value} }})")
            }
        }
    }

    /// A value for a pattern, alone or in a tuple.
    pub(super) fn subject(&mut self, depth: usize) -> (String, Type) {
        let number = self.expression(&Type::Int, depth.min(1));
        match self.named_that(|_| true) {
            Some((name, ty)) if self.one_in(2) => (name, ty),
            Some((name, ty)) => {
                (format!("({name}, {number})"), Type::Pair(Box::new(ty), Box::new(Type::Int)))
            }
            None => (number, Type::Int),
        }
    }

    /// A pattern for a type, and the variables that it binds.
    pub(super) fn pattern(&mut self, ty: &Type, depth: usize) -> (String, Vec<(String, Type)>) {
        if depth == 0 || self.one_in(4) {
            let name = self.name();
            return if self.one_in(4) {
                ("_".into(), vec![])
            } else {
                (name.clone(), vec![(name, ty.clone())])
            };
        }
        let depth = depth - 1;
        match ty {
            Type::Bool | Type::Int | Type::Text if self.one_in(2) => (self.literal(ty), vec![]),
            Type::Int => ("0 | 2".into(), vec![]),
            Type::Option(_) if self.one_in(3) => ("None".into(), vec![]),
            Type::Option(of) => self.around("Some(", &[of], ")", depth),
            Type::List(_) if self.one_in(4) => ("[]".into(), vec![]),
            Type::List(of) => match self.random.below(3) {
                0 => self.around("[", &[of], "]", depth),
                1 => self.around("[", &[of], ", ..]", depth),
                _ => {
                    let rest = self.name();
                    let (text, mut bound) = self.around("[", &[of], &format!(", ..{rest}]"), depth);
                    bound.push((rest, ty.clone()));
                    (text, bound)
                }
            },
            Type::Pair(first, second) => self.around("(", &[first, second], ")", depth),
            Type::Variant if self.one_in(3) => ("V0".into(), vec![]),
            Type::Variant => {
                let payload = self.variant[1].fields[0].clone();
                self.around("V1(", &[&payload], ")", depth)
            }
            Type::Record => {
                let second = self.record[1].1.clone();
                self.around("R(", &[&Type::Int, &second], ")", depth)
            }
            _ => self.pattern(ty, 0),
        }
    }

    /// Several patterns, separated by commas.
    fn around(
        &mut self,
        before: &str,
        parts: &[&Type],
        after: &str,
        depth: usize,
    ) -> (String, Vec<(String, Type)>) {
        let (texts, bound): (Vec<_>, Vec<_>) = parts.iter().map(|part| self.pattern(part, depth)).unzip();
        (format!("{before}{}{after}", texts.join(", ")), bound.concat())
    }
}
