//! Functions that turn the values of one program into those of another.
//!
//! Until the new program takes over the machine, the earlier one applies the inputs in the log. So nodes must
//! keep each of its inputs and outputs exactly. One that has no exact counterpart travels in a *carrier*: an
//! extra variant of `Input` and `Output`.

use super::pairing::{Counterpart, Pairing, candidates};
use crate::data::CARRIER;
use crate::names::{NameScope, snake};
use crate::takeover::Refusal;
use crate::takeover::types::{Constructor, Side, Type};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

/// The direction of a translation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Way {
    /// From the earlier program to the new one, without what the options discard.
    Forward,
    /// As `Forward`, but a value that would lose a part has no translation. Keys are translated in this way.
    Whole,
    /// As `Forward`, but inputs and outputs lose nothing.
    Keep,
    /// From the new program to the earlier one, if nothing is lost.
    Back,
    /// As `Back`, but new fields are left out. Earlier clients get outputs in this way.
    Reply,
}

/// Types of `verdi-runtime` and Rust whose values are the same in both programs, if those of their arguments
/// are.
const SAME: &[&str] = &["bool", "i64", "Text", "Option", "List", "Set", "Map", "Box", "()"];

/// The names of the functions that the module has besides the translations.
const RESERVED: [&str; 7] = ["apply", "advance", "due", "unknown", "node", "node_before", "current_output"];

/// Writes the functions that are needed. Each returns `None` if the other program does not have the value.
pub(super) struct Translator<'s> {
    pub(super) before: &'s Side,
    pub(super) now: &'s Side,
    pub(super) pairing: Pairing<'s>,
    has_carriers: bool,
    functions: BTreeMap<(Way, Type, Type), String>,
    names: NameScope,
    /// What is being translated, for errors.
    pub(super) at: String,
    /// Whether that is part of the machine's state.
    pub(super) is_in_state: bool,
    /// The number of places so far that give different values the same translation, and the functions that
    /// do.
    merges: usize,
    merging: BTreeSet<String>,
    /// Whether some values have no exact counterpart in the new program.
    pub(super) is_lossy: bool,
    pub(super) text: String,
    /// What changes, for the user.
    pub(super) notes: BTreeSet<String>,
}

/// A constructor of one program, with its type.
#[derive(Clone, Copy)]
pub(super) struct Case<'c> {
    pub(super) ty: &'c Type,
    pub(super) constructor: &'c Constructor,
}

impl Way {
    pub(super) fn is_forward(self) -> bool {
        matches!(self, Self::Forward | Self::Whole | Self::Keep)
    }

    /// Whether a collection or an `Option` goes on without a part that has no translation.
    fn drops_parts(self) -> bool {
        matches!(self, Self::Forward | Self::Keep)
    }

    /// The way for the keys of a map, and for the elements of a set.
    fn of_keys(self) -> Self {
        if self == Self::Forward { Self::Whole } else { self }
    }
}

impl<'s> Translator<'s> {
    /// # Errors
    /// If nodes are gone.
    pub(super) fn new(
        before: &'s Side,
        now: &'s Side,
        pairing: Pairing<'s>,
        has_carriers: bool,
    ) -> Result<Self, Refusal> {
        if !now.nodes.starts_with(&before.nodes) {
            let nodes = before.nodes.join(", ");
            return Err(format!("it has the nodes {nodes}, which must also be the first ones of the new program, in this order").into());
        }

        let mut notes = BTreeSet::new();
        if let Some(added) = now.nodes.get(before.nodes.len()..).filter(|added| !added.is_empty()) {
            notes.insert(format!(
                "new nodes: {}. Start them when all others run this program",
                added.join(", ")
            ));
        }
        let node = |name: &str, from: &Side, to: &Side| {
            format!(
                "fn {name}(it: &{}) -> Option<{to}> {{ <{to} as verdi_runtime::process::Identity>::from_index(verdi_runtime::process::Identity::index(*it)) }}\n\n",
                from.path("Node"),
                to = to.path("Node")
            )
        };

        Ok(Self {
            before,
            now,
            pairing,
            has_carriers,
            functions: BTreeMap::new(),
            names: NameScope::from_iter(RESERVED),
            at: String::new(),
            is_in_state: false,
            merges: 0,
            merging: BTreeSet::new(),
            is_lossy: false,
            text: node("node", before, now) + &node("node_before", now, before),
            notes,
        })
    }

    /// The program that values come from, and the one that they are for.
    pub(super) fn sides(&self, way: Way) -> (&'s Side, &'s Side) {
        if way.is_forward() { (self.before, self.now) } else { (self.now, self.before) }
    }

    /// Whether a value is the same in both programs.
    fn is_same(&self, ty: &Type) -> bool {
        let is_caller = ty.name == "Caller" && self.before.nodes.len() == self.now.nodes.len();
        let is_time = ["Time", "Duration"].contains(&ty.name.as_str())
            && [self.before, self.now].iter().all(|side| !side.declares(ty));
        (is_caller || is_time || SAME.contains(&ty.name.as_str()))
            && ty.args.iter().all(|arg| self.is_same(arg))
    }

    /// An expression for the translated value of a place. It may return `None` from the function that it is
    /// in.
    pub(super) fn value(&mut self, way: Way, from: &Type, to: &Type, place: &str) -> Result<String, Refusal> {
        if from == to && self.is_same(from) {
            return Ok(format!("{place}.clone()"));
        }

        let (old, new) = if way.is_forward() { (from, to) } else { (to, from) };
        if old.name == self.before.machine && new.name == self.now.machine {
            return Ok(match way.is_forward() {
                true => format!("Versioned::before({place}.clone())"),
                false => format!(
                    "match &{place} {{ Versioned::Before(before, _) => before.clone(), _ => return None }}"
                ),
            });
        }

        let (from_side, to_side) = self.sides(way);
        match (from.name.as_str(), to.name.as_str()) {
            ("Node", "Node") => {
                Ok(format!("self::node{}(&{place})?", if way.is_forward() { "" } else { "_before" }))
            }
            ("Caller", "Caller") => {
                Ok(format!("{place}.renumbered({}, {})?", from_side.nodes.len(), to_side.nodes.len()))
            }
            // A field needs a box only while its type is recursive.
            ("Box", _) => self.value(way, &from.args[0], to, &format!("(*{place}.as_ref())")),
            (_, "Box") => Ok(format!("Box::new({})", self.value(way, from, &to.args[0], place)?)),
            (name, other) if name == other && SAME.contains(&name) && from.args.len() == to.args.len() => {
                self.container(way, from, to, place)
            }
            _ if from_side.declares(from) && to_side.declares(to) => {
                Ok(format!("{}(&{place})?", self.function(way, from, to)?))
            }
            _ => Err(Refusal {
                reason: format!("{} was `{old}` and is now `{new}`", self.at),
                advice: vec!["keep the field as it was, and add another one with the new type".to_owned()],
            }),
        }
    }

    /// Translates the parts of a collection, a tuple or an `Option`. On the way forward, a collection
    /// loses the elements that hold a discarded constructor, and an `Option` becomes `None`.
    fn container(&mut self, way: Way, from: &Type, to: &Type, place: &str) -> Result<String, Refusal> {
        let part =
            |this: &mut Self, at: usize, place: &str| this.value(way, &from.args[at], &to.args[at], place);
        let key = |this: &mut Self| this.value(way.of_keys(), &from.args[0], &to.args[0], "k");
        let name = from.name.as_str();
        let collected = |pattern: &str, element: String| match way.drops_parts() {
            true => format!(
                "{place}.iter().filter_map(|{pattern}| Some({element})).collect::<verdi_runtime::{name}<{}>>()",
                from.holes()
            ),
            false => format!(
                "{place}.iter().map(|{pattern}| Some({element})).collect::<Option<verdi_runtime::{name}<{}>>>()?",
                from.holes()
            ),
        };

        Ok(match name {
            "Option" if way.drops_parts() => {
                format!("{place}.as_ref().and_then(|x| Some({}))", part(self, 0, "x")?)
            }
            "Option" => {
                format!("match &{place} {{ Some(x) => Some({}), None => None }}", part(self, 0, "x")?)
            }
            "List" => collected("x", part(self, 0, "x")?),
            "Set" => collected("k", key(self)?),
            "Map" => {
                let merges = self.merges;
                let key = key(self)?;
                if self.merges > merges {
                    return Err(format!("different keys of {} would become equal", self.at).into());
                }
                collected("(k, v)", format!("({key}, {})", part(self, 1, "v")?))
            }
            _ => {
                let mut parts = String::new();
                for at in 0..from.args.len() {
                    let _ = write!(parts, "{}, ", part(self, at, &format!("{place}.{at}"))?);
                }
                format!("({parts})")
            }
        })
    }

    /// The path of the function for a type that is declared in both programs.
    ///
    /// # Errors
    /// What cannot be translated, here and below.
    pub(super) fn function(&mut self, way: Way, from: &Type, to: &Type) -> Result<String, Refusal> {
        let way = match way {
            Way::Keep if !self.has_carriers => Way::Forward,
            Way::Back if from.name == "Output" => Way::Reply,
            way => way,
        };
        let key = (way, from.clone(), to.clone());
        if let Some(known) = self.functions.get(&key) {
            self.merges += usize::from(self.merging.contains(known));
            return Ok(known.clone());
        }

        let suffix = match way {
            Way::Forward => "",
            Way::Whole => "_whole",
            Way::Keep => "_kept",
            Way::Back => "_before",
            Way::Reply => "_for_before",
        };
        let name = self.names.unique(snake(&(to.name.clone() + suffix)));
        // A variable may have the same name.
        let path = format!("self::{name}");
        self.functions.insert(key, path.clone());

        let at = std::mem::take(&mut self.at);
        let merges = self.merges;
        let body = match way {
            Way::Keep if from.is_interface() => self.carried(from, to)?,
            Way::Forward | Way::Whole | Way::Keep => self.forward(way, from, to)?,
            Way::Back | Way::Reply => self.back(way, from, to)?,
        };
        if self.merges > merges {
            self.merging.insert(path.clone());
        }
        self.at = at;

        let (from_side, to_side) = self.sides(way);
        let (from, to) = (from_side.written(from), to_side.written(to));
        let _ = writeln!(self.text, "fn {name}(it: &{from}) -> Option<{to}> {{ {body} }}\n");
        Ok(path)
    }

    /// The code that translates an input or an output, or puts it into a carrier if that would change it.
    fn carried(&mut self, from: &Type, to: &Type) -> Result<String, Refusal> {
        let merges = self.merges;
        let forward = self.function(Way::Forward, from, to)?;
        let back = self.function(Way::Back, to, from)?;
        self.merges = merges;
        Ok(format!(
            "let exact = {forward}(it).filter(|now| {back}(now).as_ref() == Some(it));\n\
             Some(exact.unwrap_or_else(|| {}::{CARRIER} {{ value: Box::new(it.clone()) }}))",
            self.now.path(&to.name)
        ))
    }

    fn constructors(&self, old: &Type, new: &Type) -> Result<(Vec<Constructor>, Vec<Constructor>), Refusal> {
        let both = self.before.constructors(old).zip(self.now.constructors(new));
        both.ok_or_else(|| format!("`{old}` is not known").into())
    }

    /// The code that translates a value of the earlier program.
    fn forward(&mut self, way: Way, from: &Type, to: &Type) -> Result<String, Refusal> {
        let (olds, news) = self.constructors(from, to)?;
        let counterparts: Vec<Counterpart> =
            olds.iter().map(|old| self.pairing.constructor(old, &news, [from, to])).collect();
        let is_added = |at: &usize| !counterparts.contains(&Counterpart::At(*at));
        let added: Vec<String> = (0..news.len()).filter(is_added).map(|at| news[at].label.clone()).collect();
        if from.name == "Input" && !added.is_empty() {
            let added = added.join("`, `");
            self.notes.insert(format!(
                "new inputs: `{added}`. Nodes decline them until all members run this program"
            ));
        }

        let mut arms = String::new();
        for (position, (old, counterpart)) in olds.iter().zip(&counterparts).enumerate() {
            if let Counterpart::At(at) = *counterpart {
                self.note_merge(counterparts[..position].contains(counterpart));
                let new = Case { ty: to, constructor: &news[at] };
                arms += &self.forward_arm(way, Case { ty: from, constructor: old }, new)?;
            } else if *counterpart == Counterpart::Discarded {
                self.notes.insert(format!("the values that hold a `{}` are discarded", old.label));
            } else if self.is_in_state || !from.is_interface() {
                let new_names = if added.is_empty() {
                    news.iter().map(|new| new.label.clone()).chain([String::new()]).collect()
                } else {
                    added.clone()
                };
                self.pairing.note_missing(from, &old.label, new_names);
            } else if from.name == "Input" {
                self.notes.insert(format!(
                    "the input `{}` is gone. Nodes decline it once all members run this program",
                    old.label
                ));
            }
        }

        let is_partial =
            counterparts.iter().any(|it| !matches!(it, Counterpart::At(_))) || self.before.has_carrier(from);
        self.is_lossy |= is_partial;
        Ok(matching(&arms, is_partial))
    }

    fn note_merge(&mut self, is_merge: bool) {
        self.merges += usize::from(is_merge);
        self.is_lossy |= is_merge;
    }

    /// Pairs the fields of two constructors.
    fn fields(&mut self, old: Case<'_>, new: Case<'_>) -> Result<Vec<Counterpart>, Refusal> {
        let qualified = format!("{}.{}", old.ty.name, old.constructor.label);
        let owners = [&old.constructor.label, &new.constructor.label, &new.ty.name, &qualified];
        self.pairing.fields(
            old.ty,
            &old.constructor.fields,
            &new.constructor.fields,
            &owners.map(String::as_str),
        )
    }

    fn forward_arm(&mut self, way: Way, old: Case<'_>, new: Case<'_>) -> Result<String, Refusal> {
        let counterparts = self.fields(old, new)?;
        let (owner, olds, news) = (&old.constructor.label, &old.constructor.fields, &new.constructor.fields);
        for (field, counterpart) in olds.iter().zip(&counterparts) {
            let name = format!("{owner}.{}", field.label);
            match counterpart {
                Counterpart::At(_) => continue,
                Counterpart::Discarded => {
                    self.notes.insert(format!("the values of `{name}` are discarded"));
                }
                Counterpart::Missing => {
                    self.pairing.note_missing(old.ty, &name, candidates(field, news, &counterparts));
                }
            }
            self.note_merge(true);
        }

        let mut fields = String::new();
        for (at, field) in news.iter().enumerate() {
            self.at = format!("`{}.{}`", new.constructor.label, field.label);
            let value = match (counterparts.iter().position(|it| *it == Counterpart::At(at)), &field.default)
            {
                (Some(source), _) => self.value(way, &olds[source].ty, &field.ty, &format!("f{source}"))?,
                (None, Some(default)) => format!("{default}()"),
                // The upgrade is refused anyway, and this field may be the missing one.
                (None, None) if counterparts.contains(&Counterpart::Missing) => "unknown()".to_owned(),
                (None, None) => {
                    return Err(Refusal {
                        reason: format!("{} is new, and stored values lack it", self.at),
                        advice: vec![format!("give it a default, as in `{}: {} = …`", field.label, field.ty)],
                    });
                }
            };
            let _ = write!(fields, "{}: {value}, ", field.name);
        }
        Ok(format!("{} => {} {{ {fields} }},\n", old.pattern(self.before), new.path(self.now)))
    }

    /// The code that translates a value of the new program.
    fn back(&mut self, way: Way, from: &Type, to: &Type) -> Result<String, Refusal> {
        let (mut olds, news) = self.constructors(to, from)?;
        // Of several constructors that were merged, the one that has kept its name comes first.
        olds.sort_by_key(|old| news.iter().all(|new| new.label != old.label));

        let mut arms = String::new();
        let mut covered = BTreeSet::new();
        for old in &olds {
            if let Counterpart::At(at) = self.pairing.constructor(old, &news, [to, from])
                && covered.insert(at)
            {
                arms += &self.back_arm(
                    way,
                    Case { ty: to, constructor: old },
                    Case { ty: from, constructor: &news[at] },
                )?;
            }
        }
        if self.has_carriers && from.is_interface() {
            let _ =
                writeln!(arms, "{}::{CARRIER} {{ value }} => (**value).clone(),", self.now.path(&from.name));
        }
        Ok(matching(&arms, covered.len() < news.len()))
    }

    fn back_arm(&mut self, way: Way, old: Case<'_>, new: Case<'_>) -> Result<String, Refusal> {
        let counterparts = self.fields(old, new)?;
        let news = &new.constructor.fields;
        let pattern = new.pattern(self.now);

        let mut checks = String::new();
        for (at, field) in
            news.iter().enumerate().filter(|(at, _)| !counterparts.contains(&Counterpart::At(*at)))
        {
            if let (Way::Back, Some(default)) = (way, &field.default) {
                let _ = writeln!(checks, "if *f{at} != {default}() {{ return None; }}");
            }
        }

        let mut fields = String::new();
        for (field, counterpart) in old.constructor.fields.iter().zip(&counterparts) {
            self.at = format!("`{}.{}`", old.constructor.label, field.label);
            let value = match (counterpart, &field.default) {
                (Counterpart::At(at), _) => self.value(way, &news[*at].ty, &field.ty, &format!("f{at}"))?,
                (_, Some(default)) => format!("{default}()"),
                (_, None) => return Ok(format!("{pattern} => return None,\n")),
            };
            let _ = write!(fields, "{}: {value}, ", field.name);
        }
        Ok(format!("{pattern} => {{ {checks}{} {{ {fields} }} }}\n", old.path(self.before)))
    }

    /// The functions for messages, inputs and outputs.
    ///
    /// # Errors
    /// What cannot be translated.
    pub(super) fn unions(&mut self) -> Result<String, Refusal> {
        let mut text = String::new();
        for (name, method) in [("Message", "message"), ("Input", "input"), ("Output", "output")] {
            let ty = Type::named(name);
            let (old, new) = (self.before.path(name), self.now.path(name));
            let now = self.function(Way::Keep, &ty, &ty)?;
            let back = self.function(Way::Back, &ty, &ty)?;
            let _ = write!(
                text,
                "fn {method}_now(it: &{old}) -> Option<{new}> {{ {now}(it) }}\n\nfn {method}_before(it: &{new}) -> Option<{old}> {{ {back}(it) }}\n\n"
            );
        }
        Ok(text)
    }
}

impl Case<'_> {
    fn path(self, side: &Side) -> String {
        let ty = side.path(&self.ty.name);
        if self.constructor.is_struct() { ty } else { format!("{ty}::{}", self.constructor.name) }
    }

    /// The pattern that binds its fields to `f0`, `f1` and so on.
    fn pattern(self, side: &Side) -> String {
        let mut fields = String::new();
        for (at, field) in self.constructor.fields.iter().enumerate() {
            let _ = write!(fields, "{}: f{at}, ", field.name);
        }
        format!("{} {{ {fields} }}", self.path(side))
    }
}

/// The body of a function that matches `it`. If the arms are partial, other values have no translation.
fn matching(arms: &str, is_partial: bool) -> String {
    if arms.is_empty() {
        return "None".to_owned();
    }
    format!("Some(match it {{ {arms}{} }})", if is_partial { "_ => return None," } else { "" })
}
