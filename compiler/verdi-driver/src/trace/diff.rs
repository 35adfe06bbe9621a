//! Differences between two values, as small as possible: the elements that changed instead of whole collections.

use super::Change;
use super::printer::{ValuePrinter, record};
use std::collections::BTreeMap;
use verdi_core::{DataStyle, Ty, TyId, Value};
use verdi_machine::Source;

/// Two values that are not longer than this together are shown in full.
const WHOLE: usize = 64;

/// Stands for a value that is not shown.
pub(super) const FOLDED: &str = "..";

/// Stands for the value of a key that a map lacks.
const ABSENT: &str = "(absent)";

/// A part in which two values differ.
pub(super) struct Difference {
    /// The path to the part from where the comparison began.
    pub(super) path: String,
    pub(super) before: String,
    pub(super) after: String,
}

impl Difference {
    /// The difference as a change of a node's state or, without a node, of a variable of the network.
    pub(super) fn at(self, node: Option<usize>, source: Option<Source>) -> Change {
        Change { node, source, path: self.path, before: self.before, after: self.after }
    }
}

impl Change {
    /// Whether a map gains or loses the part.
    pub(crate) fn adds_or_removes(&self) -> bool {
        self.before == ABSENT || self.removes()
    }

    /// Whether a map loses the part.
    pub(crate) fn removes(&self) -> bool {
        self.after == ABSENT
    }
}

/// The parts in which two values of a type differ, in order. `path` leads to the values.
pub(super) fn differences(
    printer: ValuePrinter<'_>,
    ty: TyId,
    path: String,
    before: &Value,
    after: &Value,
) -> Vec<Difference> {
    if before == after {
        return Vec::new();
    }
    if printer.shorthand.folds.contains(&ty) {
        return vec![Difference { path, before: FOLDED.into(), after: FOLDED.into() }];
    }
    if let (Ty::Map(key, ty), Value::Map(old), Value::Map(new)) =
        (printer.program.types.get(ty), before, after)
        && printer.program.is_ticket(*key)
    {
        // Only the waits that have begun, changed or ended.
        let [before, after] = [(old, new), (new, old)].map(|(these, those)| {
            let own = these.iter().filter(|wait| !those.contains(wait));
            let shown: Vec<String> = own.map(|(_, wait)| printer.show(*ty, wait)).collect();
            if shown.is_empty() { "-".to_owned() } else { shown.join(", ") }
        });
        return vec![Difference { path, before, after }];
    }
    let whole = Difference { before: printer.show(ty, before), after: printer.show(ty, after), path };
    if whole.before.len() + whole.after.len() <= WHOLE {
        return vec![whole];
    }
    let parts = match (printer.program.types.get(ty), before, after) {
        (Ty::Map(key, ty), Value::Map(a), Value::Map(b)) => entries(printer, (*key, *ty), &whole.path, a, b),
        (Ty::List(ty), Value::List(a), Value::List(b)) => list(printer, *ty, &whole.path, a, b),
        (Ty::Set(ty), Value::Set(a), Value::Set(b)) => vec![set(printer, *ty, &whole.path, a, b)],
        (Ty::Data(id), Value::Data(a, old), Value::Data(b, new)) if a == b => {
            let data = printer.program.types.data(*id);
            let named = data.style == DataStyle::Named;
            let fields = data.ctors.get(*a as usize).map_or(&[][..], |ctor| &ctor.fields);
            let labelled = fields.iter().all(|(label, _)| !label.is_empty());
            let parts = fields.iter().zip(old.iter().zip(new.iter())).filter(|_| named && labelled);
            parts
                .flat_map(|((label, ty), (old, new))| {
                    differences(printer, *ty, format!("{}.{label}", whole.path), old, new)
                })
                .collect()
        }
        _ => Vec::new(),
    };
    if parts.is_empty() { vec![whole] } else { parts }
}

/// The differences in a field that a service keeps to itself. A map has them for each field of each entry, and
/// blank fields are left out of entries that come or go.
pub(super) fn internal_differences(
    printer: ValuePrinter<'_>,
    ty: TyId,
    path: String,
    before: &Value,
    after: &Value,
) -> Vec<Difference> {
    let (Ty::Map(key, ty), Value::Map(old), Value::Map(new)) = (printer.program.types.get(ty), before, after)
    else {
        return differences(printer, ty, path, before, after);
    };
    let mut found = Vec::new();
    for (k, values) in paired(old, new) {
        let path = format!("{path}[{}]", printer.show(*key, k));
        match (values, record(printer.program, *ty)) {
            ([old, new], _) if old == new => {}
            ([Some(old), Some(new)], Some(record)) => {
                for ((label, ty), (old, new)) in
                    record.fields.iter().zip(old.fields().iter().zip(new.fields()))
                {
                    found.extend(differences(printer, *ty, format!("{path}.{label}"), old, new));
                }
            }
            _ => {
                let [before, after] =
                    values.map(|it| it.map_or(ABSENT.into(), |it| printer.without_blanks(*ty, it)));
                found.push(Difference { path, before, after });
            }
        }
    }
    found
}

type Entry = (Value, Value);

/// The keys of two maps, each with its value in either.
fn paired<'v>(old: &'v [Entry], new: &'v [Entry]) -> BTreeMap<&'v Value, [Option<&'v Value>; 2]> {
    let mut pairs: BTreeMap<_, [Option<&Value>; 2]> = BTreeMap::new();
    for (side, entries) in [old, new].into_iter().enumerate() {
        for (key, value) in entries {
            pairs.entry(key).or_default()[side] = Some(value);
        }
    }
    pairs
}

fn entries(
    printer: ValuePrinter<'_>,
    (key, ty): (TyId, TyId),
    path: &str,
    old: &[Entry],
    new: &[Entry],
) -> Vec<Difference> {
    paired(old, new)
        .into_iter()
        .flat_map(|(k, values)| {
            let path = format!("{path}[{}]", printer.show(key, k));
            if let [Some(a), Some(b)] = values {
                return differences(printer, ty, path, a, b);
            }
            let [before, after] = values.map(|it| it.map_or(ABSENT.into(), |it| printer.show(ty, it)));
            vec![Difference { path, before, after }]
        })
        .collect()
}

fn list(printer: ValuePrinter<'_>, ty: TyId, path: &str, old: &[Value], new: &[Value]) -> Vec<Difference> {
    let shown = |items: &[Value]| -> String {
        let items: Vec<String> = items.iter().map(|item| printer.show(ty, item)).collect();
        format!("[{}]", items.join(", "))
    };
    let one = |before: String, after: String| vec![Difference { path: path.to_owned(), before, after }];
    if new.starts_with(old) {
        return one(elements(old.len()), format!("… ++ {}", shown(&new[old.len()..])));
    }
    if old.ends_with(new) {
        return one(format!("{} ++ …", shown(&old[..old.len() - new.len()])), elements(new.len()));
    }
    if old.starts_with(new) {
        return one(format!("… ++ {}", shown(&old[new.len()..])), elements(new.len()));
    }
    if old.len() != new.len() {
        return Vec::new();
    }
    let pairs = old.iter().zip(new).enumerate();
    pairs.flat_map(|(i, (a, b))| differences(printer, ty, format!("{path}[{i}]"), a, b)).collect()
}

fn set(printer: ValuePrinter<'_>, ty: TyId, path: &str, old: &[Value], new: &[Value]) -> Difference {
    let only = |these: &[Value], those: &[Value]| -> String {
        let items: Vec<String> = these
            .iter()
            .filter(|item| those.binary_search(item).is_err())
            .map(|item| printer.show(ty, item))
            .collect();
        items.join(", ")
    };
    let (gone, come) = (only(old, new), only(new, old));
    let before = elements(old.len());
    let after = match (gone.is_empty(), come.is_empty()) {
        (true, _) => format!("… | set[{come}]"),
        (false, true) => format!("… - set[{gone}]"),
        (false, false) => format!("… - set[{gone}] | set[{come}]"),
    };
    Difference { path: path.to_owned(), before, after }
}

fn elements(count: usize) -> String {
    if count == 1 { "1 element".to_owned() } else { format!("{count} elements") }
}
