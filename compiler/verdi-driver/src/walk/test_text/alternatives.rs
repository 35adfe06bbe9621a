//! Finds which of the firings that a line of a test matches is the step of the walk.

use super::draft::Draft;
use super::refusal;
use crate::player::{Failure, Player, keep_oldest};
use crate::session::Session;
use crate::session::constants::evaluate;
use crate::trace::{Builder, Layer, trace_of};
use crate::walk::Walkable;
use anyhow::anyhow;
use verdi_hir::{Tickets, lower};
use verdi_interp::Interp;
use verdi_machine::{Choice, Machine};

/// What a step is and does, in terms that do not depend on how waits are told apart.
struct Likeness {
    /// The number that the test gives to the step which sent its packet. It is 0 before the check begins.
    sent_in: Option<usize>,
    /// Its headline and its effects.
    words: Vec<String>,
    thread: Option<String>,
}

impl Likeness {
    /// That of a step which follows a run. `renumber` translates the numbers of the run's steps.
    fn of(machine: &Machine, run: &Builder<'_>, choice: &Choice, renumber: impl Fn(usize) -> usize) -> Self {
        let trace = trace_of(machine, &[run.choices(), std::slice::from_ref(choice)].concat(), Layer::All);
        let full = trace.in_full();
        let mut words: Vec<String> = Vec::new();
        if let Some(step) = full.steps.last() {
            words = full.effects(step);
            words.sort_unstable();
            words.push(full.headline(step));
        }

        let sent_in: Option<usize> = run.drawn_packet(choice).map(|packet| renumber(packet.sent_in));
        Self { sent_in, words, thread: trace.steps.last().and_then(|step| step.thread.clone()) }
    }

    /// Less for more similar steps.
    fn distance(&self, other: &Self) -> [bool; 3] {
        [self.words != other.words, self.sent_in != other.sent_in, self.thread != other.thread]
    }
}

impl Walkable {
    /// Plays a draft beside its walk. Each line that would not take the walk's step by itself gets the
    /// alternative that does. `compiled` has loaded the draft.
    pub(super) fn name_alternatives(
        &self,
        compiled: &Session,
        choices: &[Choice],
        draft: &mut Draft,
    ) -> anyhow::Result<()> {
        let lowered =
            lower::lower_test(&compiled.program, draft.test_in(compiled)?, Tickets::Ordered, &evaluate)
                .map_err(|errors| refusal(&errors))?;
        let machine = Machine::new(Interp::new(lowered.program));
        let mut player = Player::new(compiled, &machine, &lowered.steps);
        let mut walk = Builder::for_people(&self.machine);
        let before: usize = draft.lines.iter().filter(|line| line.step.is_none()).count();
        // For each step of the walk, its number in the test. The two differ, because a leap has many lines.
        let mut numbers: Vec<usize> = vec![0];

        for (line, step) in draft.lines.iter_mut().zip(&lowered.steps) {
            let Some(at) = line.step else {
                player.fire(step).map_err(impossible)?;
                continue;
            };
            for earlier in &choices[walk.choices().len()..at] {
                walk.step(earlier);
                numbers.resize(walk.trace().steps.len(), player.run().trace().len());
            }

            // A check may have choices that a test lacks, such as which of equal packets in a queue is meant.
            let matching = player.matching(step).or_else(|_| {
                line.forget_values();
                player.matching(&lower::Step { choosing: Vec::new(), ..step.clone() })
            });
            let matching: Vec<Choice> = matching.map_err(impossible)?;
            let mut usual: Vec<&Choice> = matching.iter().collect();
            keep_oldest(machine.program(), &mut usual);
            let is_usual = |choice: &Choice| usual == [choice];
            let all: Vec<Choice> = player.oldest_first(matching.clone());

            let mut position: usize = 0;
            if all.len() > 1 {
                let meant = Likeness::of(&self.machine, &walk, &choices[at], |sent| numbers[sent]);
                let distance = |choice: &Choice| {
                    let own =
                        Likeness::of(&machine, player.run(), choice, |it| if it > before { it } else { 0 });
                    (own.distance(&meant), !is_usual(choice))
                };
                position = (0..all.len()).min_by_key(|it| distance(&all[*it])).unwrap_or_default();
            }
            line.select(position, is_usual(&all[position]));

            // The last step may have a runtime error.
            if let Err(failure) = player.take(&all[position])
                && at + 1 < choices.len()
            {
                return Err(impossible(failure));
            }
        }
        Ok(())
    }
}

fn impossible((message, details): Failure) -> anyhow::Error {
    anyhow!("no test can take these steps: {message} {}", details.join(" "))
}
