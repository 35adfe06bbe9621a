//! The values that handlers choose. A firing runs again for each sequence of them.

use super::Machine;
use super::draw::FIRINGS_MAX;
use crate::{Choice, Fault, World};
use smol_str::format_smolstr;
use verdi_core::{FaultKind, TyId, Value};

/// Answers each `choose` of a step.
#[derive(Default)]
pub(crate) struct Chooser<'a> {
    /// The values that are still to be given, as [`Choice::args`] has them.
    given: &'a [Value],
    /// What the first `choose` after these could have taken, without repetitions.
    open: Option<Vec<Value>>,
    /// Whether it takes the first element where nothing is given.
    takes_first: bool,
    /// The positions that a log has recorded, which it takes before that.
    logged: &'a [u32],
    /// The positions of the elements that the current event has chosen.
    pub(super) positions: Vec<u32>,
    /// See [`crate::Env::is_trial`].
    pub(crate) is_trial: bool,
}

impl<'a> Chooser<'a> {
    pub(crate) fn new(given: &'a [Value]) -> Self {
        Self { given, ..Self::default() }
    }

    pub(crate) fn first() -> Self {
        Self { takes_first: true, ..Self::default() }
    }

    /// Takes the first element where these values end.
    pub(crate) fn at_least(given: &'a [Value]) -> Self {
        Self { given, ..Self::first() }
    }

    pub(crate) fn logged(positions: &'a [u32]) -> Self {
        Self { logged: positions, ..Self::first() }
    }

    pub(crate) fn choose(&mut self, ty: TyId, among: &[Value]) -> Option<Value> {
        let position = self.position(ty, among)?;
        self.positions.push(position as u32);
        among.get(position).cloned()
    }

    fn position(&mut self, ty: TyId, among: &[Value]) -> Option<usize> {
        // A test has said nothing of the fairness of handlers.
        let is_unsaid =
            self.takes_first && self.given.first().is_some_and(|next| Choice::untyped(next).0 != ty);
        if !is_unsaid && let Some(next) = self.given.split_off_first() {
            return among.iter().position(|value| value == Choice::untyped(next).1);
        }
        if self.takes_first {
            return Some(self.logged.split_off_first().map_or(0, |position| *position as usize));
        }
        let distinct: indexmap::IndexSet<&Value> = among.iter().collect();
        self.open = Some(distinct.into_iter().map(|value| Choice::typed(ty, value.clone())).collect());
        None
    }

    /// Makes it a fault that there was nothing to choose from, for an event that cannot be put off.
    pub(crate) fn insist(&mut self) {
        self.open.take_if(|open| open.is_empty());
    }
}

/// Calls `run` for each sequence of values that it can choose, the first elements first. Returns those for which it comes to an end, with
/// their results, or `None` if it runs too often.
pub(crate) fn outcomes<T>(mut run: impl FnMut(&mut Chooser<'_>) -> T) -> Option<Vec<(Vec<Value>, T)>> {
    let (mut found, mut todo) = (Vec::new(), vec![Vec::new()]);
    for _ in 0..FIRINGS_MAX {
        let Some(given) = todo.pop() else { return Some(found) };
        let mut chooser = Chooser::new(&given);
        let result = run(&mut chooser);
        match chooser.open {
            Some(open) => todo.extend(open.into_iter().rev().map(|next| [&given[..], &[next]].concat())),
            None => found.push((given, result)),
        }
    }
    None
}

impl Machine {
    /// A firing with each sequence of values that its handler can choose. There is none if it has nothing to choose from.
    pub(super) fn variants(&self, world: &World, firing: &Choice) -> Result<Vec<Choice>, Fault> {
        let found = outcomes(|chooser| {
            chooser.is_trial = true;
            drop(self.run_body(&mut world.clone(), firing, chooser));
        });
        let found = found.ok_or_else(|| self.chooses_too_much(firing))?;
        Ok(found.into_iter().map(|(chosen, ())| firing.choosing(&chosen)).collect())
    }

    pub(crate) fn chooses_too_much(&self, firing: &Choice) -> Fault {
        let rule = &self.program().network.rules[firing.rule];
        let detail = format_smolstr!("a step of `{}` can choose in more than {FIRINGS_MAX} ways", rule.name);
        Fault { kind: FaultKind::TooLarge, span: rule.span, detail }
    }
}
