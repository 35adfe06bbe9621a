//! The values that handlers choose. A firing runs again for each sequence of them.

mod cache;

use super::Machine;
use super::draw::FIRINGS_MAX;
use crate::{Alternatives, Choice, Fault, TooManyFirstWorlds, World};
pub(crate) use cache::{CachedLists, ListCache};
use smol_str::format_smolstr;
use verdi_core::{FaultKind, Program, RuleId, TyId, Value};

/// Takes one of some values of a type, or `None` if there are none.
pub(super) type Pick<'a> = &'a dyn Fn(TyId, &[Value]) -> Option<Value>;

/// Answers each `choose` of a step.
#[derive(Default)]
pub(crate) struct Chooser<'a> {
    /// The values that are still to be given, as [`Choice::args`] has them.
    given: &'a [Value],
    /// Given while all sequences are enumerated. Then `chosen` has the values of this run, in the same form.
    alternatives: Option<&'a mut Alternatives<Value>>,
    chosen: Vec<Value>,
    /// Given if the caller answers each `choose` by itself.
    pick: Option<Pick<'a>>,
    /// Whether the event happens even if there is nothing to choose from, which is then a fault.
    is_forced: bool,
    /// Whether it takes the first element where nothing is given.
    takes_first: bool,
    /// The positions that a log has recorded, which it takes before that.
    logged: &'a [u32],
    /// The ticket of the wait that a log says was ended, with its type. It has no position there.
    logged_wait: Option<(TyId, Value)>,
    /// The positions of the elements that the current event has chosen.
    pub(super) positions: Vec<u32>,
    /// See [`crate::Env::is_trial`].
    pub(crate) is_trial: bool,
    /// Whether the handler that it answered has ended in a fault.
    pub(crate) has_handler_failed: bool,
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

    pub(super) fn picking(pick: Pick<'a>) -> Self {
        Self { pick: Some(pick), ..Self::default() }
    }

    pub(crate) fn logged(positions: &'a [u32]) -> Self {
        Self { logged: positions, ..Self::first() }
    }

    /// Lets the next choice among tickets take the one with a number.
    pub(crate) fn ending_wait(self, program: &Program, number: Option<i64>) -> Self {
        let ticket_ty = || program.types.all().find(|ty| program.is_ticket(*ty));
        let logged_wait = number.and_then(|it| Some((ticket_ty()?, Value::data(0, vec![Value::Int(it)]))));
        Self { logged_wait, ..self }
    }

    /// See [`crate::Env::can_repeat_choice`].
    pub(crate) fn can_repeat(&self) -> bool {
        self.alternatives.as_ref().is_some_and(|alternatives| alternatives.can_repeat())
    }

    /// See [`crate::Env::repeat_choice`].
    pub(crate) fn repeat(&mut self, ty: TyId) -> Option<(Value, u64)> {
        let (element, fuel) = self.alternatives.as_mut()?.repeat()?;
        self.chosen.push(Choice::typed(ty, element[0].clone()));
        Some((element[0].clone(), fuel))
    }

    /// See [`crate::Env::choose`].
    pub(crate) fn choose(&mut self, ty: TyId, among: &[Value], fuel: u64) -> Option<Value> {
        if let Some(alternatives) = &mut self.alternatives {
            let element = &alternatives.choose(among, among.len(), fuel)?[0];
            self.chosen.push(Choice::typed(ty, element.clone()));
            return Some(element.clone());
        }
        if let Some(pick) = self.pick {
            return pick(ty, among);
        }
        let position = self.position(ty, among)?;
        self.positions.push(position as u32);
        among.get(position).cloned()
    }

    /// Whether all sequences of values are being enumerated.
    pub(super) fn is_enumerating(&self) -> bool {
        self.alternatives.is_some()
    }

    /// Chooses from a list of which only the first element is known. The caller has to validate the result.
    pub(super) fn choose_unlisted(&mut self, ty: TyId, first: &Value) -> Option<Value> {
        let given = self.given.first().map(Choice::untyped).filter(|(its, _)| *its == ty);
        let candidate = given.map_or(first, |(_, value)| value).clone();
        self.choose(ty, &[candidate], 0)
    }

    fn position(&mut self, ty: TyId, among: &[Value]) -> Option<usize> {
        if let Some((_, ticket)) = self.logged_wait.take_if(|(of, _)| *of == ty) {
            return among.iter().position(|value| *value == ticket);
        }

        // A test has said nothing of the fairness of handlers.
        let is_unsaid =
            self.takes_first && self.given.first().is_some_and(|next| Choice::untyped(next).0 != ty);
        if !is_unsaid && let Some(next) = self.given.split_off_first() {
            let wanted = Choice::untyped(next).1;
            return position_if_sorted(among, wanted)
                .or_else(|| among.iter().position(|value| value == wanted));
        }
        self.takes_first.then(|| self.logged.split_off_first().map_or(0, |position| *position as usize))
    }

    /// Makes it a fault that there was nothing to choose from, for an event that cannot be put off.
    pub(crate) fn force(&mut self) {
        self.is_forced = true;
    }
}

/// Finds a value by binary search, since most long lists are sorted. In other lists it may miss the value.
fn position_if_sorted(among: &[Value], wanted: &Value) -> Option<usize> {
    Some(among.partition_point(|value| value < wanted)).filter(|at| among.get(*at) == Some(wanted))
}

impl Machine {
    /// Calls `run` for each sequence of values that it can choose, the first elements first. Returns those for which it comes to an end, with
    /// their results, or `None` if there are too many.
    pub(crate) fn outcomes<T>(
        &self,
        mut run: impl FnMut(&mut Chooser<'_>) -> T,
    ) -> Option<Vec<(Vec<Value>, T)>> {
        let (mut found, mut alternatives) = (Vec::new(), Alternatives::default());
        loop {
            let mut chooser = Chooser { alternatives: Some(&mut alternatives), ..Chooser::default() };
            let result = run(&mut chooser);
            let Chooser { chosen, is_forced, .. } = chooser;
            if !alternatives.is_counting() && (is_forced || !alternatives.is_put_off()) {
                found.push((chosen, result));
            }
            if !alternatives.advance(self.budget()).ok()? {
                return Some(found);
            }
        }
    }

    /// A firing with each sequence of values that its handler can choose. There is none if it has nothing to choose from.
    pub(super) fn variants(&self, world: &World, firing: &Choice) -> Result<Vec<Choice>, Fault> {
        if self.program().start == Some(firing.rule) {
            self.limit_first_worlds().map_err(TooManyFirstWorlds::into_fault)?;
        }
        let found = self.outcomes(|chooser| {
            chooser.is_trial = true;
            drop(self.run_body(&mut world.clone(), firing, chooser));
        });
        let found = found.ok_or_else(|| self.chooses_too_much(firing.rule))?;
        Ok(found.into_iter().map(|(chosen, ())| firing.choosing(&chosen)).collect())
    }

    /// The fault of a rule whose step can choose in too many ways.
    pub fn chooses_too_much(&self, rule: RuleId) -> Fault {
        let rule = &self.program().network.rules[rule];
        let detail = format_smolstr!("a step of `{}` can choose in more than {FIRINGS_MAX} ways", rule.name);
        Fault { kind: FaultKind::TooLarge, span: rule.span, detail }
    }
}
