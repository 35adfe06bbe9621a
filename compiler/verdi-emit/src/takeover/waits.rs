//! What becomes of the waits and timers that an earlier program under `logged` may have stored.
//!
//! The emitter cannot see whether any handler waits. So it lists what a node would refuse.

use super::types::{Constructor, Field, Side};
use super::{Earlier, Refusal};
use crate::Emitter;
use crate::outline::{KindOutline, Outline, Place, TimerOutline, is_spawn};
use crate::pairing::{Counterpart, FORCED, Objection, Pairing, Renames};
use verdi_hir::hir::PlaceRoot;
use verdi_hir::visit::{TreeNode, preorder};

/// What follows the name of a kind in the option that accepts its changed `on reboot`.
const ON_REBOOT: &str = ", on reboot";

pub(super) struct StoredWaits<'e, 'a> {
    emitter: &'e Emitter<'a>,
    earlier: &'e Earlier,
    old_types: &'e Side,
    new_types: &'e Side,
    old: Outline,
    new: Outline,
}

/// Whether an option names `on reboot`. Nothing of that is stored.
pub(super) fn is_reboot_handler(name: &str) -> bool {
    name.ends_with(ON_REBOOT)
}

impl<'e, 'a> StoredWaits<'e, 'a> {
    pub(super) fn new(
        emitter: &'e Emitter<'a>,
        earlier: &'e Earlier,
        old_types: &'e Side,
        new_types: &'e Side,
    ) -> Self {
        let old = earlier.manifest.outline.clone().unwrap_or_else(|| inferred(earlier, old_types));
        Self { emitter, earlier, old_types, new_types, old, new: emitter.outline() }
    }

    /// Whether the earlier program has a wait, a variable of a wait, a timer or a kind's `on reboot` with a
    /// name.
    pub(super) fn has(&self, name: &str) -> bool {
        let (owner, part) = name.rsplit_once('.').unwrap_or_default();
        self.old.kinds.iter().any(|(kind, outline)| {
            let has_variable =
                |place: &Place| place.name == owner && place.variables.iter().any(|it| it.name == part);
            name.strip_suffix(ON_REBOOT) == Some(kind)
                || owner == kind && outline.timers.contains_key(part)
                || places(outline).any(|place| place.name == name || has_variable(place))
        })
    }

    /// Checks that the new names in the options exist, and that no `on reboot` was edited in vain.
    pub(super) fn check(&self) -> Result<(), Refusal> {
        for (old, new) in self.earlier.changes.renamed.iter().filter(|(old, _)| self.has(old)) {
            let is_it = |place: &Place| {
                place.name == new.trim_end_matches(FORCED) || place.variables.iter().any(|it| it.name == *new)
            };
            if !self.new.kinds.values().any(|kind| kind.timers.contains_key(new) || places(kind).any(is_it)) {
                return Err(Refusal::unknown_new_name(old, new));
            }
        }

        for kind in self.new.kinds.keys().filter(|kind| self.has_new_reboot(kind)) {
            let name = format!("{kind}{ON_REBOOT}");
            if !self.earlier.changes.discarded.contains(&name) {
                return Err(Refusal {
                    reason: format!("`on reboot` of `{kind}` has changed, but never runs under `logged`"),
                    advice: vec![
                        "to fill a new field, do so in the handler of an input, and send that input after the upgrade"
                            .to_owned(),
                        format!("if the handler need not run, add `--discard '{name}'`"),
                    ],
                });
            }
        }
        Ok(())
    }

    /// Whether a kind is `logged` in both programs, and has an `on reboot` that the earlier one lacks.
    fn has_new_reboot(&self, kind: &str) -> bool {
        let (Some(old), Some(new)) = (self.old.kinds.get(kind), self.new.kinds[kind].reboot) else {
            return false;
        };
        if self.earlier.manifest.outline.is_some() {
            return old.reboot != Some(new);
        }

        // The crates of version 0.4.0 have no trace of the handler. It is new if it fills a new field.
        let stored = self.old_types.durable_fields();
        let Some(own) = self.emitter.innermost().members.kinds.values().find(|it| it.name == kind) else {
            return false;
        };
        let mut fills_new_field = false;
        for code in self.emitter.reboot_code(kind) {
            preorder(code, |node| {
                if let TreeNode::Place(place) = node
                    && let PlaceRoot::Field(field) = place.root
                    && own.fields[field].durability != verdi_core::Durability::Ghost
                {
                    fills_new_field |= !stored.iter().any(|it| {
                        it.kind == kind
                            && it.name == own.fields[field].name.trim_start_matches(verdi_core::HIDDEN)
                    });
                }
            });
        }
        fills_new_field
    }

    /// A line for each wait and each timer that cannot go on, and that no option gives up.
    pub(super) fn notes(&self) -> Vec<String> {
        let changes = &self.earlier.changes;
        let renames = Renames { forward: changes.renamed.clone(), ..Renames::default() };
        let mut notes = Vec::new();
        for (kind, stored) in &self.old.kinds {
            let new = self.new.kinds.get(kind);
            let is_converted = new.is_some() && self.old_types.has_former_database(kind, self.new_types);
            let pairing = Pairing { kind, stored, new, renames: &renames };
            for place in places(stored).filter(|place| !changes.discarded.contains(&place.name)) {
                if is_converted || self.is_spawn_of_other_kind(kind, place) {
                    continue;
                }
                let found =
                    pairing.counterpart(&place.name).and_then(|it| self.compare_types(kind, place, &it));
                notes.extend(found.err().map(|objection| wait_note(place, objection, new.is_some())));
            }

            for (timer, _) in stored.timers.iter().filter(|(_, timer)| timer.period_us.is_none()) {
                let name = format!("{kind}.{timer}");
                if new.is_none_or(|new| !new.timers.contains_key(timer))
                    && changes.old_names().all(|it| *it != name)
                {
                    let renaming =
                        if new.is_some() { format!("`--rename '{name}=NAME'` or ") } else { String::new() };
                    notes.push(format!(
                        "the new program does not keep the timer `{name}`, so a node will not start while it is \
                         armed. Wait until it has fired, or emit again with {renaming}`--discard '{name}'`"
                    ));
                }
            }
        }
        notes
    }

    /// The types of version 0.4.0 do not say which kind spawns a thread, so each kind seems to have its wait.
    fn is_spawn_of_other_kind(&self, kind: &str, place: &Place) -> bool {
        let mut others = self.new.kinds.iter().filter(|(name, _)| *name != kind);
        self.earlier.manifest.outline.is_none()
            && is_spawn(&place.name)
            && others.any(|(_, other)| places(other).any(|it| it.name == place.name))
    }

    /// Objects if a variable has another type at the new place. As with fields, only a node compares what is
    /// inside the declared types, because that depends on the values that it has stored.
    fn compare_types(&self, kind: &str, stored: &Place, new: &Counterpart<'_>) -> Result<(), Objection> {
        let variables = |types: &Side, place: &Place| {
            let mut constructors = wait_constructors(types, kind).into_iter().flatten();
            constructors.find(|it| it.label == place.name).map(|it| it.fields).unwrap_or_default()
        };

        let old_variables = variables(self.old_types, stored);
        for (variable, source) in variables(self.new_types, new.place).iter().zip(&new.sources) {
            if let Some(old) = old_variables.get(*source).filter(|old| !old.ty.is_similar(&variable.ty)) {
                let name = old.label.trim_start_matches('#');
                return Err(
                    format!("its variable `{name}` is `{}`, and was `{}`", variable.ty, old.ty).into()
                );
            }
        }
        Ok(())
    }
}

fn durable_fields(types: &Side, kind: &str) -> Vec<Field> {
    let durable = types.kinds().into_iter().find(|it| it.label == kind).and_then(|it| it.durable);
    durable.and_then(|ty| types.record(&ty)).map(|it| it.fields).unwrap_or_default()
}

/// A constructor for each place. `None` if the kind stores no waits.
fn wait_constructors(types: &Side, kind: &str) -> Option<Vec<Constructor>> {
    let waits = durable_fields(types, kind).into_iter().find(|field| field.label.ends_with("#waits"))?;
    types.constructors(waits.ty.args.last()?)
}

/// `keeps_waits` says whether the new program has any wait to rename this one to.
fn wait_note(
    Place { name, .. }: &Place,
    Objection { reason, renaming }: Objection,
    keeps_waits: bool,
) -> String {
    let (old, new) = renaming.unwrap_or_else(|| (name.clone(), "WAIT".to_owned()));
    let renaming = if keeps_waits { format!("`--rename '{old}={new}'` or ") } else { String::new() };
    format!(
        "a node will not start while handlers wait at `{name}`: {reason}. `status` shows whether any do. Let them \
         finish, or emit again with {renaming}`--discard '{name}'`"
    )
}

fn places(kind: &KindOutline) -> impl Iterator<Item = &Place> {
    kind.handlers.iter().flat_map(|handler| &handler.steps).filter_map(|step| step.place.as_ref())
}

/// What the types of a crate of version 0.4.0 show of its waits and timers.
fn inferred(earlier: &Earlier, types: &Side) -> Outline {
    let name = earlier.system().lines().find(|line| line.contains("const SYSTEM:")).unwrap_or_default();
    let is_logged = name.contains("logged(");
    let mut outline = Outline::default();
    for kind in types.kinds() {
        let fields = durable_fields(types, &kind.label);
        let waits = wait_constructors(types, &kind.label);
        let labels = |it: &Constructor| it.fields.iter().map(|field| field.label.clone()).collect();
        let names = waits.iter().flatten().map(|it| (it.label.clone(), labels(it)));
        let mut own = KindOutline::inferred(&kind.label, names);

        let timers = fields.iter().filter_map(|field| Some(field.label.split_once("#armed_")?.1));
        let timers = timers
            .map(|name| name.trim_start_matches("inner."))
            .filter(|name| !["sleep", "within"].contains(name));
        own.timers.extend(timers.map(|name| (name.to_owned(), TimerOutline::default())));

        if waits.is_some() || !own.timers.is_empty() || is_logged {
            outline.kinds.insert(kind.label, own);
        }
    }
    outline
}
