//! Changes in place: assignments, and methods that change their receiver.
//!
//! Verdi evaluates the indices of a place first, from left to right, then the values, and only then reads and changes the place. The
//! emitted code must do the same if a difference could be observed. Also, Rust cannot read what it has borrowed mutably. So statements
//! before the change evaluate operands if necessary.

use super::ops::{Method, Passing};
use super::uses::ReadSet;
use super::{Body, Site};
use crate::data::Shape;
use crate::members::ticket_counter;
use crate::names::labels;
use verdi_core::FieldRole;
use verdi_hir::hir::{CtorRef, Expr, Place, PlaceRoot, PlaceStepKind};

/// An index of a place, or a value for it.
struct Operand {
    text: String,
    passing: Passing,
    /// The name of its variable, if it gets one.
    name: &'static str,
    /// Whether it reads the variable or field that the change borrows mutably.
    conflicts: bool,
    /// Whether it can fault or have effects.
    fallible: bool,
}

impl<'a> Body<'_, 'a> {
    /// `place.push(e)`.
    pub(super) fn update(&mut self, place: &'a Place, (method, passing): Method, args: &'a [Expr]) -> String {
        self.in_pattern_scope(|body| {
            body.prevent_moves(place, args);
            let steps = place.path.len();
            let mut operands = body.indices(place, steps);
            operands.extend(args.iter().map(|arg| match passing {
                Passing::Reference => body.operand(arg, passing, "key", place, steps),
                Passing::Value => body.operand(arg, passing, "value", place, steps),
            }));
            let (lead, operands) = body.in_order(operands, true, steps);
            let (indices, args) = operands.split_at(operands.len() - args.len());
            let target = body.target(place, steps, indices);
            format!("{lead}{target}.{method}({});\n", args.join(", "))
        })
    }

    /// `place := value`.
    pub(super) fn assign(&mut self, place: &'a Place, value: &'a Expr) -> String {
        self.in_pattern_scope(|body| {
            body.prevent_moves(place, std::slice::from_ref(value));
            let Some(last) = place.path.last() else { return body.assign_root(place, value) };
            let steps = place.path.len() - 1;
            let mut operands = body.indices(place, steps);
            operands.push(body.operand(value, Passing::Value, "value", place, steps));
            let inserts = matches!(last.kind, PlaceStepKind::MapKey(_));
            let (lead, operands) = body.in_order(operands, inserts, steps);
            let value = &operands[operands.len() - 1];
            let target = body.target(place, steps, &operands);
            match &last.kind {
                PlaceStepKind::Field(ctor, field) => {
                    let name = body.label(*ctor, *field);
                    format!("{lead}{target}.{name} = {value};\n")
                }
                PlaceStepKind::ListIndex(_) => {
                    let element = body.checked(&format!("{target}.at_mut"), &operands[operands.len() - 2]);
                    format!("{lead}*{} = {value};\n", element.text())
                }
                PlaceStepKind::MapKey(_) => {
                    format!("{lead}{target}.insert({}, {value});\n", operands[operands.len() - 2])
                }
            }
        })
    }

    /// An assignment to a whole field or variable.
    fn assign_root(&mut self, place: &'a Place, value: &'a Expr) -> String {
        let value = self.owned(value).text();
        if let PlaceRoot::Local(local) = place.root
            && !self.names.contains_key(&local)
        {
            self.uses.count(local);
            let name = self.bind(local);
            return format!("let mut {name} = {value};\n");
        }
        if let (PlaceRoot::Field(field), Site::Node(kind)) = (&place.root, self.site)
            && kind.fields[*field].role == FieldRole::Tickets
            && let Some(counter) = ticket_counter(kind)
        {
            return format!("self.{counter} = {value};\n");
        }
        format!("{} = {value};\n", self.target(place, 0, &[]))
    }

    /// Prevents moves of variables that both indices and values use. The emitted code may evaluate these in another order than Verdi, so
    /// the last use in the source may not be the last one in Rust.
    fn prevent_moves(&mut self, place: &Place, values: &[Expr]) {
        let mut keys = ReadSet::default();
        for step in &place.path {
            if let PlaceStepKind::ListIndex(at) | PlaceStepKind::MapKey(at) = &step.kind {
                keys.add(at);
            }
        }
        let mut read = ReadSet::default();
        values.iter().for_each(|value| read.add(value));
        self.borrowed_by_patterns
            .extend(keys.locals().filter(|local| read.locals().any(|other| other == *local)));
    }

    /// The indices of a place. The change applies to what the first `steps` steps lead to. If the last step is not among them, the change
    /// inserts its key into a map, and so needs to own it.
    fn indices(&mut self, place: &'a Place, steps: usize) -> Vec<Operand> {
        let mut operands = Vec::new();
        for (at, step) in place.path.iter().enumerate() {
            operands.extend(match &step.kind {
                PlaceStepKind::Field(..) => None,
                PlaceStepKind::ListIndex(index) => {
                    Some(self.operand(index, Passing::Value, "at", place, steps))
                }
                PlaceStepKind::MapKey(key) => {
                    let passing = if at < steps { Passing::Reference } else { Passing::Value };
                    Some(self.operand(key, passing, "key", place, steps))
                }
            });
        }
        operands
    }

    /// An operand of a change to what the first `steps` steps of a place lead to.
    fn operand(
        &mut self,
        e: &'a Expr,
        passing: Passing,
        name: &'static str,
        place: &Place,
        steps: usize,
    ) -> Operand {
        let reads_root = ReadSet::of(e).contains(&place.root);
        // A value for a method can read the variable that is its receiver: Rust borrows that only for the call.
        let is_receiver =
            matches!(place.root, PlaceRoot::Local(_)) && steps == 0 && passing == Passing::Value;
        let before = std::mem::take(&mut self.faults);
        let text = match passing {
            Passing::Reference if !reads_root => self.borrowed(e),
            Passing::Reference | Passing::Value => self.owned(e).text(),
        };
        let fallible = self.faults;
        self.faults |= before;
        Operand { text, passing, name, conflicts: reads_root && !is_receiver, fallible }
    }

    /// The operands for use in the change, and the statements before it that evaluate some of them.
    ///
    /// If the change calls a method, Rust follows the steps to the receiver first, which can fault, and then evaluates the operands in
    /// order. Otherwise the change is an assignment, and Rust evaluates the value first.
    fn in_order(&mut self, operands: Vec<Operand>, is_call: bool, steps: usize) -> (String, Vec<String>) {
        let is_in_order = is_call && steps == 0 && !operands.iter().any(|operand| operand.conflicts);
        let fallible = operands.iter().filter(|operand| operand.fallible).count();
        let order_matters = !is_in_order && fallible + usize::from(is_call && steps > 0) > 1;
        let mut lead = String::new();
        let texts = operands.into_iter().map(|operand| {
            if !(operand.conflicts || operand.fallible && order_matters) {
                return operand.text;
            }
            let variable = self.fresh(operand.name);
            lead.push_str(&format!("let {variable} = {};\n", operand.text));
            if operand.conflicts && operand.passing == Passing::Reference {
                format!("&{variable}")
            } else {
                variable
            }
        });
        let texts = texts.collect();
        (lead, texts)
    }

    /// The place that the first steps of a path lead to.
    fn target(&mut self, place: &Place, steps: usize, indices: &[String]) -> String {
        let mut target = match &place.root {
            PlaceRoot::Field(field) => self.field(*field),
            PlaceRoot::Local(local) => {
                self.uses.count(*local);
                self.name(*local)
            }
            PlaceRoot::NetVar(_) => self.unsupported(self.code.body.span, "a variable of a network").text(),
        };
        let mut indices = indices.iter();
        for step in &place.path[..steps] {
            match &step.kind {
                PlaceStepKind::Field(ctor, field) => {
                    target.push('.');
                    target.push_str(&self.label(*ctor, *field));
                }
                PlaceStepKind::ListIndex(_) | PlaceStepKind::MapKey(_) => {
                    let index = indices.next().map_or("", String::as_str);
                    target = self.checked(&format!("{target}.at_mut"), index).text();
                }
            }
        }
        target
    }

    fn label(&mut self, ctor: CtorRef, field: u32) -> String {
        match self.emitter.shape(ctor) {
            Shape::Struct(_, variant) => labels(&variant.fields)[field as usize].clone(),
            // The type checker allows changes only to fields of records.
            Shape::Option | Shape::Variant(..) | Shape::Foreign => {
                self.unsupported(self.code.body.span, "a change to a part of a union").text()
            }
        }
    }
}
