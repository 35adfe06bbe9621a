//! The steps of a [sketch](verdi_hir::hir::Proof::is_sketch). They only propose: no verdict rests on them.

use super::{Assertion, Notes, Step, Translator, World};
use crate::logic::{Term, all};
use crate::value::Part;
use verdi_hir::hir::{Expr, Pattern};

impl Translator<'_> {
    pub(super) fn is_sketch(&self) -> bool {
        self.proof().is_some_and(|proof| proof.is_sketch)
    }

    /// Assumes the claims of a sketch before each step. Adds a step for each way in which an assertion can
    /// fail, which clears the assertion's flag: the variable that has its span.
    pub(super) fn sketched(&mut self, mut steps: Vec<Step>, before: &World) -> Vec<Step> {
        for Assertion { span, title, since, given, goal } in std::mem::take(&mut self.obligations.assertions)
        {
            let flag = self.variables.iter().position(|it| it.span == span);
            let Some(flag) = flag.filter(|_| since.is_some()) else { continue };
            let mut after = before.clone();
            after.vars[flag] = Term::FALSE.into();
            steps.push(Step { title, since, given: given & !goal, after, notes: Notes::default() });
        }

        let claims = self.proof().into_iter().flat_map(|proof| &proof.claims);
        let assumed = all(claims.map(|claim| self.holds(&claim.code, before)));
        for step in &mut steps {
            step.given = step.given & assumed;
        }
        steps
    }

    /// Runs at most one round of a loop with `keeps invariants`, which is what the invariants must survive.
    pub(super) fn sketch_round(&mut self, pattern: &Pattern, parts: &[Part], body: &Expr) {
        for part in parts {
            let Part { guard, element, .. } = part.any();
            let matches = self.bind(pattern, &element);
            self.branch(guard & matches, body);
        }
    }
}
