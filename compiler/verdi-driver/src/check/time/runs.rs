//! The same run with another memory of instants.

use verdi_core::{DataStyle, Micros, Program, Ty, TyId, Value};
use verdi_machine::{Choice, Machine, Model, World};

/// A step that is being translated: the world before it, and the choices that are still to be tried.
type Attempt = (World, Vec<Choice>);

/// The choices of `to` that take the steps of a run of `from`, and whose last world `is_end` accepts. The programs of both differ only in
/// their [memory](verdi_core::Clocks::memory). The last step may fault.
///
/// A forgotten instant may stand for several. The latest is tried first, because the earlier ones also fit whatever that fits.
pub(crate) fn translate(
    (from, run): (&Machine, &[Choice]),
    to: &Machine,
    is_end: &dyn Fn(&World) -> bool,
) -> Option<Vec<Choice>> {
    if run.is_empty() {
        return Some(Vec::new());
    }
    let mut worlds = vec![from.initial().ok()?];
    for choice in run {
        worlds.extend(from.step(worlds.last()?, choice).after.ok());
    }
    let attempt = |at: usize, world: World| -> Option<Attempt> {
        let mut choices = matching_choices((from, worlds.get(at)?), &run[at], (to, &world));
        choices.sort_unstable();
        Some((world, choices))
    };
    let (mut attempts, mut found) = (vec![attempt(0, to.initial().ok()?)?], Vec::new());
    while let Some((world, choices)) = attempts.last_mut() {
        let next = choices.pop().map(|choice| (to.step(world, &choice).after, choice));
        let Some((after, choice)) = next else {
            attempts.pop();
            continue;
        };
        found.truncate(attempts.len() - 1);
        found.push(choice);
        match after {
            Ok(world) if found.len() < run.len() => attempts.push(attempt(found.len(), world)?),
            Ok(world) if worlds.len() > run.len() && is_end(&world) => return Some(found),
            Err(_) if found.len() == run.len() && worlds.len() == run.len() => return Some(found),
            Ok(_) | Err(_) => {}
        }
    }
    None
}

/// The enabled choices of a world of `to` that may be the same step as a choice in the same world of `from`.
pub(crate) fn matching_choices(
    (from, its_world): (&Machine, &World),
    choice: &Choice,
    (to, world): (&Machine, &World),
) -> Vec<Choice> {
    let shift = to.clock(world, 0).unwrap_or(0) - from.clock(its_world, 0).unwrap_or(0);
    let matching = Matching { program: to.program(), shift: Some(shift) };
    let binders = &to.program().network.rules[choice.rule].binders;
    let drawn = choice.drawn(to.program());
    let may_match = |other: &[Value]| matching.all(binders.iter().map(|binder| binder.ty), drawn, other);

    let mut choices = match choice.is_start_or_leap(to.program()) {
        true => to.enabled_like(world, choice),
        false => to.rule_choices(world, choice.rule, &may_match).enabled,
    };
    choices.retain(|other| matching.choices(choice, other));
    choices
}

/// Whether two choices are equal but for their instants and durations, and the ages and waits of their packets.
pub(crate) fn differ_only_in_time(program: &Program, one: &Choice, other: &Choice) -> bool {
    Matching { program, shift: None }.choices(&one.without_tickets(program), &other.without_tickets(program))
}

/// Compares values in two worlds.
struct Matching<'a> {
    program: &'a Program,
    /// How much later instants are in the second. Without it, all instants and durations match.
    shift: Option<i64>,
}

impl Matching<'_> {
    fn choices(&self, one: &Choice, other: &Choice) -> bool {
        let binders = self.program.network.rules[one.rule].binders.iter().map(|binder| binder.ty);
        one.rule == other.rule
            && one.args.len() == other.args.len()
            && self.all(binders, &one.args, &other.args)
            && one
                .chosen(self.program)
                .zip(other.chosen(self.program))
                .all(|((ty, a), (its, b))| ty == its && self.values(ty, a, b))
    }

    fn all(&self, tys: impl Iterator<Item = TyId>, one: &[Value], other: &[Value]) -> bool {
        one.len() == other.len() && tys.zip(one.iter().zip(other)).all(|(ty, (a, b))| self.values(ty, a, b))
    }

    fn values(&self, ty: TyId, one: &Value, other: &Value) -> bool {
        let types = &self.program.types;
        match (types.get(ty), one, other) {
            _ if types.is_time(ty) => {
                let Some(shift) = self.shift else { return true };
                let shift = if types.style(ty) == Some(DataStyle::Time) { shift } else { 0 };
                let (one, other) = (Micros::of(one), Micros::of(other));
                one.covers(other.us - shift) || other.covers(one.us + shift)
            }
            (
                Ty::List(item) | Ty::Set(item),
                Value::List(a) | Value::Set(a),
                Value::List(b) | Value::Set(b),
            ) => self.all(std::iter::repeat(*item), a, b),
            (Ty::Map(key, item), Value::Map(a), Value::Map(b)) => {
                let mut pairs = a.iter().zip(b.iter());
                a.len() == b.len()
                    && pairs.all(|(a, b)| self.values(*key, &a.0, &b.0) && self.values(*item, &a.1, &b.1))
            }
            (Ty::Data(id), Value::Data(tag, a), Value::Data(its, b)) => {
                tag == its
                    && self.all(types.data(*id).ctors[*tag as usize].fields.iter().map(|it| it.1), a, b)
            }
            _ => one == other,
        }
    }
}
