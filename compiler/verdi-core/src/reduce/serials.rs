//! Finds the *serials* of a program: families of ints that are only copied, compared, and raised by
//! constants. Versions, terms and request numbers are serials. A search can renumber them.
//!
//! Let two worlds differ only by a strictly monotone map of a family's numbers. Let the map fix all numbers
//! up to [`Serial::floor`], keep each gap of at most [`Serial::stride`] between neighbours, and keep larger
//! gaps larger than the stride. The floor counts as a number. Then both worlds have the same steps, faults
//! other than overflow, and values of properties, and their successors correspond.
//!
//! The reason is that each number that a step computes is a stored number or a constant, plus at most the
//! stride. Two such sums compare alike in both worlds, and nothing but comparisons reads them.
//!
//! A family is a class of [`super::flow`] that some statement raises, and that nothing pins.
//!
//! - `stride` adds up the raises of a step.
//! - `shapes` finds the serials in a value.

mod shapes;
mod stride;

use super::flow::{Flow, Place, Starts, Walk, WorldPlace};
use crate::{FieldId, FieldRole, KindId, Op, Part, Program, Span, Value, is_hidden};
use shapes::Shapes;
use std::collections::BTreeMap;

/// The greatest stride of a family. No search could tell larger gaps apart.
const STRIDE_MAX: i64 = 1 << 16;

/// The greatest floor of a family. No search could count beyond it, and sums stay far from overflow.
const FLOOR_MAX: i64 = 1 << 40;

/// The serials of a program.
#[derive(Clone, Debug)]
pub struct Serials {
    /// The families that some statement raises, and that a world can hold.
    pub families: Vec<Serial>,
    shapes: Shapes,
}

/// A family of serials.
#[derive(Clone, Debug)]
pub struct Serial {
    /// Its name in reports, such as `Api.version`.
    pub name: String,
    /// A statement that raises it.
    pub span: Span,
    /// Its greatest constant, or 0 if that is greater.
    pub floor: i64,
    /// A limit on what one step or property adds to a stored number or a constant. It is at least 1.
    pub stride: i64,
    /// The node and the int field from whose value before the step each chain of raises starts. Gaps do not
    /// matter in a world in which this field has the family's greatest number.
    pub source: Option<(u32, FieldId)>,
}

/// A part of a world that can hold serials.
pub type SerialPlace = WorldPlace;

impl Serials {
    /// The value at a place, with each serial replaced by `change(family, number)`. A family is given by its
    /// position in [`Self::families`]. `change` must be strictly monotone for each family.
    pub fn map(&self, place: SerialPlace, value: &Value, change: &mut dyn FnMut(usize, i64) -> i64) -> Value {
        self.shapes.map(place, value, change)
    }
}

/// Finds the serials of a program, in about linear time.
pub fn serials(program: &Program) -> Serials {
    let mut flow = Flow::of(program, Walk::ByCall);
    follow_uses(&mut flow);
    let floors = floors(&flow);
    let holders = named_holders(&mut flow);

    // Families that no world holds, such as the counters of loops, need no renumbering.
    let names = flow.places.first_holders(holders.iter().map(|(_, place)| *place));
    let pinned = flow.places.pinned();
    let family_of =
        |place| Some(flow.places.class(place)).filter(|it| names.contains_key(it) && !pinned.contains(it));

    let mut raises_by_class: BTreeMap<Place, Vec<_>> = BTreeMap::new();
    for raise in &flow.raises {
        if let Some(class) = family_of(raise.operand) {
            raises_by_class.entry(class).or_default().push(*raise);
        }
    }

    let carried = flow.origins.carried();
    let strides = stride::strides(&flow.step, &flow.bodies, &family_of, &carried);

    let mut families = Vec::new();
    let mut classes = Vec::new();
    for (class, raises) in raises_by_class {
        let floor = floors.get(&class).copied().unwrap_or(0);
        let stride = strides.get(&class).copied().unwrap_or(1);
        if floor > FLOOR_MAX || stride > STRIDE_MAX {
            continue;
        }

        let starts = flow.origins.starts(raises.iter().map(|raise| raise.operand));
        let name = starts.fields.iter().find_map(|(kind, field)| field_name(program, *kind, *field));
        let name = name.unwrap_or_else(|| holders[names[&class]].0.clone());
        let shown = raises.iter().find(|raise| carried.contains(&raise.result)).unwrap_or(&raises[0]);
        families.push(Serial { name, span: shown.span, floor, stride, source: source(program, &starts) });
        classes.push(class);
    }

    Serials { families, shapes: Shapes::new(&flow.places, &flow.world, &classes) }
}

/// Joins the places of each family, and pins those whose exact numbers matter.
fn follow_uses(flow: &mut Flow<'_>) {
    for operation in &flow.operations {
        if let Some((operand, _)) = operation.as_sum() {
            // Any other sum pins its operands. A number that falls could cross the floor.
            flow.places.join(operation.result, operand);
        } else if matches!(operation.op, Op::Range | Op::RangeInclusive)
            && let Some(end) = &operation.known[1]
        {
            // The elements of a range are constants if its end is one.
            flow.places.pin(operation.args[0]);
            flow.constants.push((operation.result, Value::list(vec![end.clone()])));
        } else {
            // For `take_bytes`, all ints have the same size.
            operation.follow_signature(&mut flow.places);
        }
    }

    // The history is not renumbered, and a specification is another program, which may compute anything.
    let program = flow.program;
    if program.keeps_trace || program.limits_operations() {
        flow.places.pin(flow.event);
    }
}

/// The greatest constant of each class that has one, or 0 if that is greater. Renumbering does not reach the
/// code, so it must fix these numbers.
fn floors(flow: &Flow<'_>) -> BTreeMap<Place, i64> {
    let mut floors = BTreeMap::new();
    for (place, constant) in &flow.constants {
        flow.places.visit_leaves(*place, constant, |class, leaf| {
            if let Value::Int(number) = leaf {
                let floor = floors.entry(class).or_default();
                *floor = i64::max(*floor, *number);
            }
        });
    }
    floors
}

/// See [`Serial::source`].
fn source(program: &Program, starts: &Starts) -> Option<(u32, FieldId)> {
    let (kind, field) = *starts.fields.first()?;
    let kind = &program.kinds[kind];

    // A raise of any number but the greatest lands in a gap, whose size then matters.
    let is_sole = !starts.has_others && starts.fields.len() == 1 && kind.nodes.len() == 1;

    // A reboot resets such a field, and then runs a handler in the same step.
    let is_reset = program.starts_from_clock(&kind.fields[field]);

    (is_sole && !is_reset).then(|| (kind.nodes[0].as_u32(), field))
}

/// Places that cover the whole world, each with a name for the families in it. Better names come first.
fn named_holders(flow: &mut Flow<'_>) -> Vec<(String, Place)> {
    let program = flow.program;
    let mut named = Vec::new();
    let mut unnamed = Vec::new();

    for (holder, place) in flow.world.clone() {
        match holder {
            SerialPlace::Field(kind, field) => match field_name(program, kind, field) {
                Some(name) => named.push((name, place)),
                None => unnamed.push((program.kinds[kind].name.to_string(), place)),
            },
            SerialPlace::Packet => unnamed.push(("packets".to_owned(), place)),
            SerialPlace::Var(var) => named.push((program.network.vars[var].name.to_string(), place)),
            SerialPlace::Monitor(id) => {
                for (at, (field, _)) in (0..).zip(program.monitor_fields(id)) {
                    let name = format!("{}.{field}", program.observers[id].name);
                    named.push((name, flow.places.part(place, Part::Field(0, at))));
                }
            }
        }
    }

    // The variables of waits and the fields of messages have labels.
    let message = (program.special.message, flow.message());
    for (ty, place) in flow.shared_types.clone().into_iter().chain([message]) {
        let ctors = program.types.as_data(ty).into_iter().flat_map(|(_, data)| &data.ctors);
        for (tag, ctor) in (0..).zip(ctors) {
            let owner = if ty == message.0 { format!("{}.", ctor.shown_name()) } else { String::new() };
            for (at, (label, _)) in (0..).zip(&ctor.fields) {
                if !label.is_empty() && !is_hidden(label) {
                    named.push((format!("{owner}{label}"), flow.places.part(place, Part::Field(tag, at))));
                }
            }
        }
    }

    named.extend(unnamed);
    named
}

/// The name of a field with its kind, unless the compiler has added the field.
fn field_name(program: &Program, kind: KindId, field: FieldId) -> Option<String> {
    let kind = &program.kinds[kind];
    let field = &kind.fields[field];
    let name = if field.role == FieldRole::Plain { field.name.as_str() } else { field.declared_name()? };
    (!is_hidden(name)).then(|| format!("{}.{name}", kind.name))
}
