use super::Machine;
use super::draw::draw;
use crate::{Choice, Choices, World};
use verdi_core::{RuleId, Value};

impl Machine {
    /// The enabled firings of some rules in a world.
    pub(crate) fn choices_of(&self, world: &World, rules: impl Iterator<Item = RuleId>) -> Choices {
        self.choices_where(world, rules, &|_| true)
    }

    /// The enabled firings of a rule whose binders have values that `is_wanted` accepts. The handlers of
    /// other firings are not tried. A rule that the program does not have has no firings.
    pub fn rule_choices(&self, world: &World, rule: RuleId, is_wanted: &dyn Fn(&[Value]) -> bool) -> Choices {
        let rules = self.program().network.rules.keys().filter(|id| *id == rule);
        self.choices_where(world, rules, is_wanted)
    }

    /// The firings that the network allows in a world. No handler is tried, so a random run can pick one, and
    /// pay only for its [completions](Self::completions).
    pub fn allowed_firings(&self, world: &World) -> Vec<Choice> {
        let rules = self.program().network.rules.keys();
        self.draw_firings(world, rules, |firing, choices| choices.enabled.push(firing)).enabled
    }

    /// The enabled choices of an [allowed firing](Self::allowed_firings). There are none if its handler
    /// refuses the event.
    pub fn completions(&self, world: &World, firing: Choice) -> Choices {
        let mut choices = Choices::default();
        self.add_completions(world, firing, &mut choices);
        choices
    }

    fn choices_where(
        &self,
        world: &World,
        rules: impl Iterator<Item = RuleId>,
        is_wanted: &dyn Fn(&[Value]) -> bool,
    ) -> Choices {
        self.draw_firings(world, rules, |firing, choices| {
            if is_wanted(&firing.args) {
                self.add_completions(world, firing, choices);
            }
        })
    }

    /// Calls `add` with each firing of some rules whose guard holds.
    fn draw_firings(
        &self,
        world: &World,
        rules: impl Iterator<Item = RuleId>,
        add: impl Fn(Choice, &mut Choices),
    ) -> Choices {
        let mut choices = Choices::default();
        let is_start = |id: &RuleId| self.program().start == Some(*id);
        let is_time_held = std::cell::LazyCell::new(|| self.is_time_held(world));
        let is_held = |id: &RuleId| self.program().passes_time(*id) && *is_time_held;
        for id in rules.filter(|id| is_start(id) != self.has_started(world) && !is_held(id)) {
            let drawn =
                draw(&self.program().network.rules[id], &[], &|func, args| self.evaluate(world, func, args));
            choices.faults.extend(drawn.faults.into_iter().map(|fault| (id, fault)));
            for args in drawn.enabled {
                add(Choice { rule: id, args }, &mut choices);
            }
        }
        choices.held_back.sort_unstable();
        choices.held_back.dedup();
        choices
    }

    /// Adds a firing with each sequence of values that its handler can choose.
    fn add_completions(&self, world: &World, firing: Choice, choices: &mut Choices) {
        let id = firing.rule;
        if self.program().passes_time(id) || !self.tables.chooses && self.program().start != Some(id) {
            return self.enabled(world, firing, choices);
        }
        if self.overtakes(world, &firing) {
            return;
        }
        match self.variants(world, &firing) {
            Ok(all) => all.into_iter().for_each(|choice| self.enabled(world, choice, choices)),
            Err(fault) => choices.faults.push((id, fault)),
        }
    }

    /// The firings that the network allows, but whose handler refuses the event or has nothing to choose from.
    pub fn refused(&self, world: &World) -> Vec<Choice> {
        let rules = self.program().network.rules.iter().filter(|(id, _)| !self.program().passes_time(*id));
        let firings = rules.filter(|(id, _)| self.program().start != Some(*id)).flat_map(|(id, rule)| {
            let drawn = draw(rule, &[], &|func, args| self.evaluate(world, func, args));
            drawn.enabled.into_iter().map(move |args| Choice { rule: id, args })
        });
        let is_refused = |firing: &Choice| self.variants(world, firing).is_ok_and(|all| all.is_empty());
        firings.filter(|firing| !self.overtakes(world, firing) && is_refused(firing)).collect()
    }

    /// Adds a firing whose guard holds, or the bounds that hold it back.
    fn enabled(&self, world: &World, choice: Choice, choices: &mut Choices) {
        let held_back = choices.held_back.len();
        for (bound, counter) in self.tables.bounds.counters(choice.rule, &choice.args) {
            if world.remaining[counter] == 0 {
                choices.held_back.push(bound);
            }
        }
        if choices.held_back.len() == held_back {
            choices.enabled.push(choice);
        }
    }
}
