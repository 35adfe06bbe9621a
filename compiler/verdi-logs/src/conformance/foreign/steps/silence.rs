//! Finds the outputs, messages and fields of a run for which a rule exists that has matched no line. The
//! program has then logged them in another way, or not at all, and they were not compared.

use super::super::rules::Rule;
use super::super::state::State;
use super::Stepper;
use std::rc::Rc;
use verdi_hir::hir::LogRole;

impl<'a> Stepper<'a> {
    /// Whether some rule could be silent.
    pub(in super::super) fn may_have_silent_rules(&self) -> bool {
        let lacks_answer = |rule: &Rule<'_>| rule.reported_answers.borrow().len() < rule.source.answers.len();
        self.rules.kinds.iter().any(|kind| {
            let reports = |rule: &Rule<'_>| {
                matches!(rule.role, LogRole::Output | LogRole::State) || kind.maps_send(rule)
            };
            kind.rules.iter().any(|rule| reports(rule) && !rule.has_reported.get() || lacks_answer(rule))
        })
    }

    /// The rules that are silent about the step to a state, each with what it should have reported.
    pub(in super::super) fn silent_rules(
        &self,
        before: Option<&State>,
        state: &State,
    ) -> Vec<(&'a Rule<'a>, String)> {
        let mut silent = Vec::new();
        for (node, last) in (0..).zip(&state.last) {
            let Some(kind) = self.rules.of(node) else { continue };
            if before.is_some_and(|before| Rc::ptr_eq(&before.last[node as usize], last)) {
                continue;
            }

            let name = self.program().node_name(node);
            for effect in &last.unreported {
                let rules = Vec::from_iter(self.rules_about(kind, effect));
                if let Some((rule, _)) =
                    rules.first().filter(|_| !rules.iter().any(|(rule, at)| rule.has_matched(*at)))
                {
                    silent.push((*rule, format!("{name} {}", self.effect_text(effect))));
                }
            }

            let changed = before.map(|before| self.changed_fields(node, &before.world, &state.world));
            for (field, _) in changed.as_ref().unwrap_or(&last.old) {
                let field = &self.program().kind_of(node).fields[*field].name;
                let rules = || kind.with_role(LogRole::State).filter(|rule| rule.source.name == *field);
                if let Some(rule) = rules().next().filter(|_| !rules().any(|rule| rule.has_matched(None))) {
                    silent.push((rule, format!("{name} changes `{field}`")));
                }
            }
        }
        silent
    }
}
