//! Functions that turn the values of one program into those of another.

use super::types::{Constructor, Side, Type};
use crate::names::{NameScope, snake};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

/// From the earlier program to the new one, or back.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Way {
    Forward,
    Back,
}

/// Types of `verdi-runtime` and Rust whose values are the same in both programs, if those of their arguments are.
const SAME: &[&str] = &["bool", "i64", "Text", "Option", "List", "Set", "Map", "Box", "()"];

/// Writes the functions that are needed. Each returns `None` if the other program does not have the value.
pub(super) struct Translator<'s> {
    before: &'s Side,
    now: &'s Side,
    functions: BTreeMap<(Way, Type, Type), String>,
    names: NameScope,
    /// What is being translated, for errors.
    at: String,
    pub(super) text: String,
    /// What changes, for the user.
    pub(super) notes: BTreeSet<String>,
}

impl<'s> Translator<'s> {
    /// # Errors
    /// If nodes are gone.
    pub(super) fn new(before: &'s Side, now: &'s Side) -> Result<Self, String> {
        if !now.nodes.starts_with(&before.nodes) {
            return Err(format!(
                "it has the nodes {}, which must also be the first ones of the new program, in this order",
                before.nodes.join(", ")
            ));
        }
        let mut notes = BTreeSet::new();
        if let Some(added) = now.nodes.get(before.nodes.len()..).filter(|added| !added.is_empty()) {
            notes.insert(format!(
                "new nodes: {}. Start them when all others run this program",
                added.join(", ")
            ));
        }
        let names = NameScope::from_iter(["apply", "advance", "due", "unknown", "node", "node_before"]);
        let node = |name: &str, from: &Side, to: &Side| {
            format!(
                "fn {name}(it: &{}) -> Option<{to}> {{ <{to} as verdi_runtime::process::Identity>::from_index(verdi_runtime::process::Identity::index(*it)) }}\n\n",
                from.path("Node"),
                to = to.path("Node")
            )
        };
        let text = node("node", before, now) + &node("node_before", now, before);
        Ok(Self { before, now, functions: BTreeMap::new(), names, at: String::new(), text, notes })
    }

    /// The program that values come from, and the one that they are for.
    fn sides(&self, way: Way) -> (&'s Side, &'s Side) {
        match way {
            Way::Forward => (self.before, self.now),
            Way::Back => (self.now, self.before),
        }
    }

    /// Whether a value is the same in both programs.
    fn is_same(&self, ty: &Type) -> bool {
        let is_caller = ty.name == "Caller" && self.before.nodes.len() == self.now.nodes.len();
        let is_time = ["Time", "Duration"].contains(&ty.name.as_str())
            && [self.before, self.now].iter().all(|side| !side.types.contains_key(&ty.name));
        (is_caller || is_time || SAME.contains(&ty.name.as_str()))
            && ty.args.iter().all(|arg| self.is_same(arg))
    }

    /// An expression for the translated value of a place. It may return `None` from the function that it is in.
    fn value(&mut self, way: Way, from: &Type, to: &Type, place: &str) -> Result<String, String> {
        let (before, now) = (self.before, self.now);
        if from == to && self.is_same(from) {
            return Ok(format!("{place}.clone()"));
        }
        let (old, new) = if way == Way::Forward { (from, to) } else { (to, from) };
        if old.name == before.machine && new.name == now.machine {
            return Ok(match way {
                Way::Forward => format!("Versioned::before({place}.clone())"),
                Way::Back => {
                    format!(
                        "match &{place} {{ Versioned::Before(before, _) => before.clone(), _ => return None }}"
                    )
                }
            });
        }
        let mismatch = || format!("{} was `{old}` and is now `{new}`", self.at);
        if (from.name == to.name) && from.args.len() == to.args.len() {
            let each = |this: &mut Self, names: &[&str]| -> Result<Vec<String>, String> {
                let pairs = from.args.iter().zip(&to.args).zip(names);
                pairs.map(|((from, to), name)| this.value(way, from, to, name)).collect()
            };
            match from.name.as_str() {
                "Node" => {
                    return Ok(format!(
                        "{}(&{place})?",
                        if way == Way::Forward { "node" } else { "node_before" }
                    ));
                }
                "Caller" => {
                    let (from, to) = self.sides(way);
                    return Ok(format!("{place}.renumbered({}, {})?", from.nodes.len(), to.nodes.len()));
                }
                "Option" => {
                    let x = each(self, &["x"])?.concat();
                    return Ok(format!("match &{place} {{ Some(x) => Some({x}), None => None }}"));
                }
                "Box" => return Ok(format!("Box::new({})", each(self, &[&format!("(*{place})")])?.concat())),
                name @ ("List" | "Set") => {
                    let x = each(self, &["x"])?.concat();
                    return Ok(format!(
                        "{place}.iter().map(|x| Some({x})).collect::<Option<verdi_runtime::{name}<_>>>()?"
                    ));
                }
                "Map" => {
                    let parts = each(self, &["k", "v"])?.join(", ");
                    return Ok(format!(
                        "{place}.iter().map(|(k, v)| Some(({parts}))).collect::<Option<verdi_runtime::Map<_, _>>>()?"
                    ));
                }
                "()" => {
                    let places: Vec<String> =
                        (0..from.args.len()).map(|at| format!("{place}.{at}")).collect();
                    let places: Vec<&str> = places.iter().map(String::as_str).collect();
                    let parts: String = each(self, &places)?.iter().map(|part| format!("{part}, ")).collect();
                    return Ok(format!("({parts})"));
                }
                _ => {}
            }
        }
        let (from_side, to_side) = self.sides(way);
        if from_side.types.contains_key(&from.name) && to_side.types.contains_key(&to.name) {
            return Ok(format!("{}(&{place})?", self.function(way, from, to)?));
        }
        Err(mismatch())
    }

    /// The function for a type that is declared in both programs.
    ///
    /// # Errors
    /// What cannot be translated, here and below.
    pub(super) fn function(&mut self, way: Way, from: &Type, to: &Type) -> Result<String, String> {
        let key = (way, from.clone(), to.clone());
        if let Some(known) = self.functions.get(&key) {
            return Ok(known.clone());
        }
        let suffix = if way == Way::Forward { "" } else { "_before" };
        let name = self.names.unique(snake(&to.name) + suffix);
        self.functions.insert(key, name.clone());
        let (from_side, to_side) = self.sides(way);
        let at = std::mem::take(&mut self.at);
        let (olds, news) = (from_side.constructors(from), to_side.constructors(to));
        let (Some(olds), Some(news)) = (olds, news) else { return Err(format!("`{from}` is not known")) };
        if way == Way::Forward && from.name == "Input" {
            let added = news.iter().filter(|new| olds.iter().all(|old| old.name != new.name));
            let added: Vec<String> = added.map(|new| format!("`{}`", new.name)).collect();
            if !added.is_empty() {
                self.notes.insert(format!(
                    "new inputs: {}. Nodes decline them until all members run this program",
                    added.join(", ")
                ));
            }
        }
        let arms: Result<String, String> =
            olds.iter().map(|old| self.arm(way, (from, to), old, &news)).collect();
        let arms = arms?;
        // A reference to a type without values has none either, but Rust wants to see that.
        let it = if olds.is_empty() { "*it" } else { "it" };
        let _ = writeln!(
            self.text,
            "fn {name}(it: &{}) -> Option<{}> {{ Some(match {it} {{ {arms} }}) }}\n",
            from_side.written(from),
            to_side.written(to)
        );
        self.at = at;
        Ok(name)
    }

    /// The arm of a `match` that translates the values with one constructor.
    fn arm(
        &mut self,
        way: Way,
        (from, to): (&Type, &Type),
        old: &Constructor,
        news: &[Constructor],
    ) -> Result<String, String> {
        let path = |side: &Side, ty: &Type, constructor: &Constructor| match constructor.name.as_str() {
            "" => side.path(&ty.name),
            name => format!("{}::{name}", side.path(&ty.name)),
        };
        let (from_side, to_side) = self.sides(way);
        let old_path = path(from_side, from, old);
        let Some(new) = counterpart(old, news) else {
            return match way {
                Way::Forward => Err(format!(
                    "`{}` of `{from}` was removed, but stored data may contain it. Keep it, even if nothing uses it",
                    old.name
                )),
                Way::Back => Ok(format!("{old_path} {{ .. }} => return None,\n")),
            };
        };
        if way == Way::Forward {
            self.note_dropped(from, old, new);
        }
        let pattern: String =
            old.fields.iter().enumerate().map(|(at, (name, _))| format!("{name}: f{at}, ")).collect();
        let mut fields = String::new();
        for (name, ty) in &new.fields {
            let shown = if new.name.is_empty() { &to.name } else { &new.name };
            self.at = format!("`{shown}.{name}`");
            let Some(at) = old.fields.iter().position(|(old, _)| old == name) else {
                return Err(match way {
                    Way::Forward => {
                        format!("{} is new, and only fields of a state have initial values", self.at)
                    }
                    Way::Back => format!("{} was removed, but the earlier program needs it", self.at),
                });
            };
            let value = self.value(way, &old.fields[at].1, ty, &format!("f{at}"))?;
            let _ = write!(fields, "{name}: {value}, ");
        }
        Ok(format!("{old_path} {{ {pattern} }} => {} {{ {fields} }},\n", path(to_side, to, new)))
    }

    /// An expression for a state of the new program that goes on from one of the earlier program. `initial` is its initial value, from
    /// which new fields come.
    pub(super) fn state(
        &mut self,
        from: &Type,
        to: &Type,
        place: &str,
        initial: &str,
    ) -> Result<String, String> {
        let structs = (self.before.constructors(from), self.now.constructors(to));
        let (Some(olds), Some(news)) = structs else { return self.value(Way::Forward, from, to, place) };
        let ([old], [new]) = (olds.as_slice(), news.as_slice()) else {
            return self.value(Way::Forward, from, to, place);
        };
        if !old.name.is_empty() || !new.name.is_empty() {
            return self.value(Way::Forward, from, to, place);
        }
        if let (Some(old), Some(new)) = (clock_fields(old), clock_fields(new))
            && old != new
        {
            return Err(format!(
                "`{to}` gains or loses a field `now` or `started`, names that its clock has too. Use another name"
            ));
        }
        if let Some(name) = taken_deadline(old, new).or_else(|| taken_deadline(new, old)) {
            return Err(format!(
                "`{to}` gains or loses a field `{name}`, a name that the deadline of its timer has too. Use another name"
            ));
        }
        let (mut fields, mut is_whole) = (String::new(), true);
        for (name, ty) in &new.fields {
            match old.fields.iter().find(|(old, _)| old == name) {
                Some((_, old)) => {
                    self.at = format!("`{to}.{name}`");
                    let value =
                        self.state(old, ty, &format!("{place}.{name}"), &format!("{initial}.{name}"))?;
                    let _ = write!(fields, "{name}: {value}, ");
                }
                None => {
                    is_whole = false;
                    self.notes.insert(format!("`{name}` of `{to}` begins with its initial value"));
                }
            }
        }
        self.note_dropped(from, old, new);
        let rest = if is_whole { String::new() } else { format!("..{initial}") };
        Ok(format!("{} {{ {fields} {rest} }}", self.now.path(&to.name)))
    }

    /// Notes the fields of a constructor that the new program does not have.
    fn note_dropped(&mut self, of: &Type, old: &Constructor, new: &Constructor) {
        for (name, _) in old.fields.iter().filter(|(old, _)| new.fields.iter().all(|(new, _)| new != old)) {
            self.notes.insert(format!("`{name}` of `{of}` was removed, so its value is dropped"));
        }
    }

    /// The functions for messages, inputs and outputs.
    ///
    /// # Errors
    /// What cannot be translated.
    pub(super) fn unions(&mut self) -> Result<String, String> {
        let mut text = String::new();
        for (name, method) in [("Message", "message"), ("Input", "input"), ("Output", "output")] {
            let ty = Type::named(name);
            let (old, new) = (self.before.path(name), self.now.path(name));
            let now = self.function(Way::Forward, &ty, &ty)?;
            let back = self.function(Way::Back, &ty, &ty)?;
            let _ = write!(
                text,
                "fn {method}_now(it: &{old}) -> Option<{new}> {{ {now}(it) }}\n\nfn {method}_before(it: &{new}) -> Option<{old}> {{ {back}(it) }}\n\n"
            );
        }
        Ok(text)
    }

    /// The function that takes over the durable state of a node.
    ///
    /// # Errors
    /// What cannot be translated.
    pub(super) fn members(&mut self) -> Result<String, String> {
        let member = Type::named("Member");
        let kinds = (self.before.constructors(&member), self.now.constructors(&member));
        let (before, now) = (kinds.0.unwrap_or_default(), kinds.1.unwrap_or_default());
        let mut arms = String::new();
        for kind in &before {
            let (Some((_, old)), Some(new)) =
                (kind.fields.first(), now.iter().find(|new| new.name == kind.name))
            else {
                return Err(format!("the nodes `{}` are gone", kind.name));
            };
            let Some((_, new)) = new.fields.first() else { continue };
            let durable = |ty: &Type| Type::named(&format!("{}Durable", ty.name));
            let (old_durable, new_durable) = (durable(old), durable(new));
            let keeps = match self.before.types.contains_key(&old_durable.name)
                && self.now.types.contains_key(&new_durable.name)
            {
                true => {
                    let state = self.state(&old_durable, &new_durable, "it.durable", "new")?;
                    format!(
                        "let new = (*successor.durable).clone();\nlet state = || Some({state});\nlet Some(state) = state() else {{ return Ok(None) }};\n*successor.durable = state;\n"
                    )
                }
                false => String::new(),
            };
            let _ = writeln!(
                arms,
                "{}::{}(it) => {{\nlet Some(me) = node(&it.me) else {{ return Ok(None) }};\nlet mut successor = {}::new(me)?;\n{keeps}Ok(Some(Self::{}(successor)))\n}}",
                self.before.path("Member"),
                kind.name,
                self.now.path(&new.name),
                kind.name,
            );
        }
        Ok(format!(
            "fn state(before: &Self::Before) -> Result<Option<Self>, Fault> {{ match before {{ {arms} }} }}"
        ))
    }
}

/// If this is the state of a timed machine: the fields for its clock and for whether it has started. Their names depend on the others.
fn clock_fields(state: &Constructor) -> Option<[&str; 2]> {
    let mut fields =
        state.fields.iter().map(|(name, _)| name.as_str()).rev().skip_while(|name| name.contains("_due"));
    let (started, now) = (fields.next()?, fields.next()?);
    (now.starts_with("now") && started.starts_with("started")).then_some([now, started])
}

/// A field that is the deadline of a timer in the state of one machine, and that the other machine declares.
fn taken_deadline<'c>(one: &'c Constructor, other: &Constructor) -> Option<&'c str> {
    let declared = |state: &Constructor| {
        let [now, _] = clock_fields(state)?;
        state.fields.iter().position(|(name, _)| name == now)
    };
    let (hidden, declared) = (&one.fields[declared(one)?..], &other.fields[..declared(other)?]);
    hidden.iter().map(|(name, _)| name.as_str()).find(|name| declared.iter().any(|it| it.0 == *name))
}

/// The constructor that a value has in the other program. A type with a single constructor is a struct, so its name is not known: then
/// the fields decide.
fn counterpart<'c>(of: &Constructor, all: &'c [Constructor]) -> Option<&'c Constructor> {
    if let [only] = all
        && only.name.is_empty()
        && of.name.is_empty()
    {
        return Some(only);
    }
    let labels = |constructor: &Constructor| -> Vec<String> {
        constructor.fields.iter().map(|(name, _)| name.clone()).collect()
    };
    if of.name.is_empty() || all.iter().any(|other| other.name.is_empty()) {
        let mut alike = all.iter().filter(|other| labels(other) == labels(of));
        return alike.next().filter(|_| alike.next().is_none());
    }
    all.iter().find(|other| other.name == of.name)
}
