//! The shapes of the lines that no rule maps, and a draft rule for each.
//!
//! A word with a digit is taken for a value at once. Any other word becomes one if it varies between lines
//! that are otherwise alike, unless it is what tells the statements of a program apart.

mod shape;

use crate::records::Record;
use indexmap::IndexMap;
use shape::{Part, Shape};
use verdi_diagnostics::render::clip;
use verdi_driver::numbers::amount;

/// The most shapes that are told apart, and the most that are drafted.
const SHAPES_MAX: usize = 10_000;
const DRAFTS_MAX: usize = 60;

/// A word varies if it has so many forms. Fewer are often those of an enumeration, such as `leader`.
const FORMS_MIN: usize = 4;

const HEADER: &str = "\
// Copy the rules that matter into the `program`. Write the model's name for `_`, and `input`, `output`,
// `message` or `call` before it. Write `...` for a value that the model lacks.
";

pub(super) struct Shapes {
    /// Each with the number of its lines.
    shapes: IndexMap<Shape, u64>,
    pub(super) count: u64,
    /// The most lines that are looked at.
    count_max: u64,
}

impl Shapes {
    pub(super) fn new(count_max: u64) -> Self {
        Self { shapes: IndexMap::new(), count: 0, count_max }
    }

    pub(super) fn add(&mut self, record: &Record) {
        self.count += 1;
        if self.count > self.count_max {
            return;
        }

        let shape = Shape::of(record);
        let has_room = self.shapes.len() < SHAPES_MAX || self.shapes.contains_key(&shape);
        if has_room && !shape.parts.is_empty() {
            *self.shapes.entry(shape).or_default() += 1;
        }
    }

    /// The shapes after similar ones are joined, the most frequent first.
    fn ranked(&self) -> IndexMap<Shape, u64> {
        let mut shapes = self.shapes.clone();
        let longest = shapes.keys().map(|shape| shape.parts.len()).max().unwrap_or_default();
        for at in 0..longest {
            shapes = joined_at(shapes, at);
        }
        shapes.sort_by(|_, one, _, other| other.cmp(one));
        shapes
    }

    /// The start of the most frequent shape.
    pub(super) fn commonest(&self) -> Option<String> {
        self.ranked().first().map(|(shape, _)| clip(&shape.pattern().0, 70, false))
    }

    /// A rule to copy for each shape. `mapped` is the number of the other lines.
    pub(super) fn drafts(&self, mapped: u64) -> String {
        let mut out = HEADER.to_owned();
        if mapped > 0 {
            out += &format!("// The rules already map {}.\n", amount(mapped, "line"));
        }

        let ranked = self.ranked();
        for (shape, count) in ranked.iter().take(DRAFTS_MAX) {
            let (pattern, names) = shape.pattern();
            let fields = if names.is_empty() { String::new() } else { format!("({})", names.join(", ")) };
            let literal = pattern.replace('\\', "\\\\").replace('"', "\\\"");
            out += &format!("_{fields} = \"{literal}\" // {}\n", amount(*count, "line"));
        }

        let drafted: u64 = ranked.values().take(DRAFTS_MAX).sum();
        if drafted < self.count {
            out += &format!("// Left out: {} of rarer shapes.\n", amount(self.count - drafted, "line"));
        }
        out
    }
}

/// Joins the shapes that differ only in one part, where that has enough forms.
///
/// The parts after it may vary too, so they only have to be of the same sort.
fn joined_at(shapes: IndexMap<Shape, u64>, at: usize) -> IndexMap<Shape, u64> {
    let mut forms: IndexMap<Shape, Vec<&Part>> = IndexMap::new();
    for shape in shapes.keys() {
        if let Some(family) = shape.family_at(at) {
            let known = forms.entry(family).or_default();
            let is_new = known.len() < FORMS_MIN && !known.contains(&&shape.parts[at]);
            known.extend(is_new.then_some(&shape.parts[at]));
        }
    }

    let mut joined = IndexMap::new();
    for (shape, count) in &shapes {
        let forms_min = || if shape.is_introduced(at) { 2 } else { FORMS_MIN };
        let varies = shape.family_at(at).is_some_and(|family| forms[&family].len() >= forms_min());
        *joined.entry(if varies { shape.with_value_at(at) } else { shape.clone() }).or_default() += count;
    }
    joined
}
