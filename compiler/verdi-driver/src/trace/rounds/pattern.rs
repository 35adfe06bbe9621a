//! Separates what rounds have in common from their counters, instants and tickets.
//!
//! A trace has only text, so two steps are alike if they read alike.

use crate::trace::{Act, Step, Trace};
use std::collections::BTreeSet;

/// All that is shown of a step.
#[derive(Default)]
pub(super) struct Pattern {
    /// Its text, with `#` for each number or list of numbers.
    pub(super) text: String,
    /// Its time and lateness, and the numbers of its text. Durations are in microseconds.
    pub(super) numbers: Vec<i64>,
}

impl Pattern {
    /// `in_flight` has the ids of the packets that never arrive.
    pub(super) fn of_step(trace: &Trace, step: &Step, in_flight: &BTreeSet<usize>) -> Self {
        let mut pattern = Self::default();
        pattern.numbers.extend(step.moment.iter().flat_map(|moment| [moment.at, moment.late]));

        pattern.add_line(&trace.headline(step));
        for effect in trace.effects(&Step { moment: None, ..step.clone() }) {
            pattern.add_line(&effect);
        }
        if step.acts.iter().any(|act| matches!(act, Act::Send(packet) if in_flight.contains(&packet.id))) {
            pattern.add_line("still in flight");
        }
        pattern
    }

    fn add_line(&mut self, line: &str) {
        let mut rest = line;
        while let Some(start) = rest.find(|c: char| c.is_ascii_digit()) {
            let (before, tail) = rest.split_at(start);
            let end = tail.find(|c: char| !c.is_ascii_alphanumeric()).unwrap_or(tail.len());
            let (word, after) = tail.split_at(end);
            rest = after;

            let Some(number) = value_of(word).filter(|_| !begins_name(before)) else {
                self.text.extend([before, word]);
                continue;
            };
            self.numbers.push(number);
            let continues_list = before == ", " && self.text.ends_with('#');
            if !continues_list {
                self.text.extend([before, "#"]);
            }
        }
        self.text.extend([rest, "\n"]);
    }
}

/// Whether digits after a text name something: `Worker[1]`, `Phase2`, `line 13`.
fn begins_name(text: &str) -> bool {
    let stem = text.strip_suffix('[').unwrap_or(text);
    let word = stem.rsplit(|c: char| !c.is_alphanumeric()).next().unwrap_or_default();
    word.starts_with(char::is_uppercase) || text.ends_with(" line ") || text.ends_with("(line ")
}

/// The value of `12` or `100ms`.
fn value_of(word: &str) -> Option<i64> {
    word.parse().ok().or_else(|| i64::try_from(verdi_syntax::duration(word)?).ok())
}

#[cfg(test)]
mod tests {
    use super::Pattern;

    #[test]
    fn counters_and_durations_vary_but_names_do_not() {
        let mut pattern = Pattern::default();
        pattern.add_line("Worker[1] line 13: Phase2(t7, [1, 2, 3]) → 2ms");
        assert_eq!(pattern.text, "Worker[1] line 13: Phase2(t#, [#]) → #\n");
        assert_eq!(pattern.numbers, [7, 1, 2, 3, 2000]);
    }
}
