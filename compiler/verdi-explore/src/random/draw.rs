use super::rng::RunRng;
use verdi_machine::Choice;

/// Draws choices from a seeded generator: first a rule, then one of its choices, each with the same
/// probability. So a rule with a thousand choices does not starve one with a single choice.
pub(crate) struct Draw {
    rng: RunRng,
    /// The positions that are not drawn yet, ascending. The choices of a rule are adjacent.
    remaining: Vec<usize>,
}

impl Draw {
    pub(crate) fn new(seed: u64, run: u64) -> Self {
        Self { rng: RunRng::new(seed, run), remaining: Vec::new() }
    }

    /// Starts to draw from the choices of another world.
    pub(crate) fn set_choices(&mut self, enabled: &[Choice]) {
        self.remaining.clear();
        self.remaining.extend(0..enabled.len());
    }

    /// Draws one of the remaining positions.
    pub(crate) fn next(&mut self, enabled: &[Choice]) -> Option<usize> {
        let groups: Vec<&[usize]> =
            self.remaining.chunk_by(|&a, &b| enabled[a].rule == enabled[b].rule).collect();
        if groups.is_empty() {
            return None;
        }
        let group = groups[self.rng.below(groups.len())];
        let drawn = group[self.rng.below(group.len())];
        self.remaining.retain(|&position| position != drawn);
        Some(drawn)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use verdi_core::RuleId;

    fn choices(rules: &[u32]) -> Vec<Choice> {
        rules.iter().map(|&rule| Choice { rule: RuleId::from_u32(rule), args: Vec::new() }).collect()
    }

    #[test]
    fn a_rule_with_many_choices_does_not_starve_another() {
        let mut rules = vec![0; 99];
        rules.push(1);
        let enabled = choices(&rules);
        let mut draw = Draw::new(7, 0);
        let mut rare = 0;
        for _ in 0..1000 {
            draw.set_choices(&enabled);
            rare += u32::from(draw.next(&enabled) == Some(99));
        }
        assert!((400..600).contains(&rare), "drawn {rare} times of 1000");
    }

    #[test]
    fn each_choice_is_drawn_once() {
        let enabled = choices(&[0, 0, 0, 2, 5, 5]);
        let mut draw = Draw::new(1, 3);
        draw.set_choices(&enabled);
        let mut drawn: Vec<usize> = std::iter::from_fn(|| draw.next(&enabled)).collect();
        drawn.sort_unstable();
        assert_eq!(drawn, [0, 1, 2, 3, 4, 5]);
    }

    #[test]
    fn seed_and_run_make_the_stream() {
        let enabled = choices(&[0; 64]);
        let first = |seed, run| {
            let mut draw = Draw::new(seed, run);
            draw.set_choices(&enabled);
            [draw.next(&enabled), draw.next(&enabled), draw.next(&enabled)]
        };
        assert_eq!(first(1, 2), first(1, 2));
        assert_ne!(first(1, 2), first(1, 3));
        assert_ne!(first(1, 2), first(2, 2));
    }
}
