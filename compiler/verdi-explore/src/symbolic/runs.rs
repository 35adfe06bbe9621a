//! The runs to what the symbolic search found.

use super::controls::NODES;
use super::diagram::Bags;
use super::search::{SymbolicSearch, Worlds};
use super::steps::Attempt;
use crate::findings::Findings;
use crate::{Coverage, Outcome, Run};

impl SymbolicSearch<'_> {
    /// Its counts, and the runs to what it found in the levels that are complete.
    pub(super) fn into_outcome(mut self, coverage: Coverage) -> Outcome {
        let stats = self.stats();
        let mut findings = Findings::new(&self.model.shape().properties);
        let answers = std::mem::take(&mut self.tally.answers);
        findings.answers = answers.into_iter().map(|finding| self.run_to(finding?.world)).collect();
        findings.into_outcome(coverage, stats)
    }

    /// A shortest run to a control state, if it is in a level.
    fn run_to(&mut self, control: u32) -> Option<Run> {
        let in_level =
            |(at, level): (usize, &Vec<Worlds>)| Some((at, *level.iter().find(|it| it.control == control)?));
        let (distance, worlds) = self.levels.iter().enumerate().find_map(in_level)?;
        let mut world = Worlds { control, bags: self.diagram.one_of(worlds.bags) };
        let mut choices = Vec::with_capacity(distance);
        for level in (0..distance).rev() {
            let found =
                (0..self.levels[level].len()).find_map(|at| self.step_between(self.levels[level][at], world));
            let Some((choice, before)) = found else {
                unreachable!("a step from the level before leads to each world")
            };
            choices.push(self.model.choice(choice));
            world = before;
        }
        choices.reverse();
        Some(Run { choices, fault: None })
    }

    /// A choice that leads to a single world from one of some others, and this one.
    fn step_between(&mut self, from: Worlds, to: Worlds) -> Option<(u32, Worlds)> {
        let (model, shape) = (&*self.model, self.model.shape());
        let (before, goal) = (self.controls.words(from.control), self.controls.words(to.control));
        let changed = (NODES..NODES + shape.kinds.len()).filter(|node| before[*node] != goal[*node]);
        if changed.count() > 1 || self.is_excluded(from.control) {
            return None;
        }
        let (diagram, mut listed) = (&mut self.diagram, Vec::new());
        self.steps.list(model, diagram, (before, from.bags), &mut listed).ok()?;
        listed.into_iter().find_map(|(step, bags)| {
            let (step, mut after) = (&self.steps.all[step as usize], before.to_vec());
            let change = &self.steps.moves[step.control_move as usize];
            if change.attempt(model, shape, before) != Attempt::Enabled {
                return None;
            }
            change
                .apply(model, shape, self.is_counted, before, |at, word| after[at] = word)
                .ok()
                .filter(|()| after == goal)?;
            let rest = step.added.iter().fold(to.bags, |bag, packet| diagram.take(bag, *packet));
            (rest != Bags::NONE && diagram.difference(rest, bags) == Bags::NONE).then(|| {
                let bags = diagram.add_all(rest, step.driver.as_slice());
                (step.choice, Worlds { control: from.control, bags })
            })
        })
    }
}
