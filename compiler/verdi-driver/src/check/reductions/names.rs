//! Numbers that only name nodes: the search has nodes in their place, and its runs get the numbers back.

use crate::internal::assert_verified;
use std::sync::Arc;
use verdi_core::reduce::symmetry::{NameDecoder, with_nodes_for_names};
use verdi_core::{KindId, Program};
use verdi_explore::{Answer, FaultSite, Run, replay};
use verdi_interp::Interp;
use verdi_machine::{Choice, Fired, Machine, Model};

/// The way back from a program with nodes for names.
pub(super) struct Names {
    original: Arc<Program>,
    decoder: NameDecoder,
}

impl Names {
    /// The program with nodes for its names and for the values of some domains, if it has any.
    pub(super) fn replace(program: &Program, domains: &[usize]) -> Option<(Program, Self)> {
        let (rewritten, decoder) = with_nodes_for_names(program, domains)?;
        assert_verified(&rewritten);
        Some((rewritten, Self { original: Arc::new(program.clone()), decoder }))
    }

    /// Whether the nodes of a kind stand for the values of a domain.
    pub(super) fn is_domain(&self, kind: KindId) -> bool {
        !self.original.kinds.is_valid(kind)
    }

    /// Turns the runs that a search has found into runs of the original program.
    pub(super) fn restore<'a>(&self, answers: impl Iterator<Item = &'a mut Answer>, fault: Option<&mut Run>) {
        for answer in answers {
            match answer {
                Answer::Found(run) => self.restore_run(run),
                Answer::Lasso(lasso) => self.restore_choices(&mut lasso.choices),
                Answer::NotFound | Answer::Untraced | Answer::Unknown(_) => {}
            }
        }
        if let Some(run) = fault {
            self.restore_run(run);
        }
    }

    fn restore_run(&self, run: &mut Run) {
        self.restore_choices(&mut run.choices);

        // The text of a fault may show a name.
        let Some((fault, FaultSite::Step)) = &mut run.fault else { return };
        let machine = Machine::new(Interp::new(Arc::clone(&self.original)));
        if let Some((last, earlier)) = run.choices.split_last()
            && let Ok(worlds) = replay(&machine, earlier)
            && let Fired::Fault(original) = machine.fire(&worlds[earlier.len()], last)
        {
            *fault = original;
        }
    }

    fn restore_choices(&self, choices: &mut [Choice]) {
        for choice in choices {
            let mut args = self.decoder.drawn(choice.rule, choice.drawn(&self.original));
            for (ty, value) in choice.chosen(&self.original) {
                let (ty, value) = self.decoder.chosen(ty, value);
                args.push(Choice::typed(ty, value));
            }
            choice.args = args;
        }
    }
}
