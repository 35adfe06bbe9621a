//! The abstract search by itself, for tests. Beside the fast search, its mistakes show only in deep runs.

use super::rounds::Rounds;
use super::serials::Gaps;
use super::{Analysis, Context, Forgotten, IfEndless};
use crate::{Coverage, Options, Outcome, StopReason};
use verdi_machine::{IndexedModel, Machine};

/// Searches the abstract worlds of a model, with all its serials renumbered. `reference` makes its machine.
/// It stops with [`StopReason::Endless`] after about `work_max` steps, or if no precision is enough. `None`
/// if there is no initial world.
pub fn explore_abstract(
    model: &dyn IndexedModel,
    reference: &dyn Fn() -> Machine,
    options: &Options,
    work_max: u64,
) -> Option<(Outcome, Forgotten)> {
    let machine = reference();
    let program = machine.program();
    let analysis = Analysis::of(program);
    let context = Context {
        question: IfEndless { program, reference, are_witnesses_real: &|| true },
        options,
        analysis: &analysis,
        real: &move || model,
        scratch: model,
        groups: &options.symmetric,
    };
    let all = analysis.serials.families.iter().enumerate();
    let families = all.filter_map(|(family, serial)| Some((family, Gaps::least(serial)?))).collect();

    let mut rounds = Rounds::new(context, families)?;
    let mut end = None;
    while end.is_none() && rounds.work() < work_max {
        end = rounds.advance().break_value();
    }
    Some(rounds.outcome(end.flatten().unwrap_or(Coverage::Stopped(StopReason::Endless))))
}
