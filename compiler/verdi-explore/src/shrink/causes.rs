//! Follows a run after a gap, although its data changes.
//!
//! When a run loses an election or a request, the numbers in all later packets change. But the same steps
//! still enable each other. So a step is known by its *cause*, the step since which it has been enabled.

use rustc_hash::FxHashMap;
use verdi_core::Value;
use verdi_machine::{Choice, Model};

/// Constructors have to be equal down to this depth, which is that of the message in a packet.
const OUTLINE_DEPTH: u32 = 2;

/// For each choice of a run, the position of its cause. `None` if it has been enabled from the start.
pub(super) fn causes<M: Model>(model: &M, choices: &[Choice], worlds: &[M::World]) -> Vec<Option<usize>> {
    let enabled = Vec::from_iter(worlds[..choices.len()].iter().map(|world| enabled_in(model, world)));
    let cause = |at: usize| enabled[..at].iter().rposition(|all| all.binary_search(&choices[at]).is_err());
    (0..choices.len()).map(cause).collect()
}

fn enabled_in<M: Model>(model: &M, world: &M::World) -> Vec<Choice> {
    let mut enabled = model.choices(world).enabled;
    enabled.sort_unstable();
    enabled
}

/// Takes steps that stand for those of another run.
#[derive(Default)]
pub(super) struct Imitator {
    /// By position in the other run: what the step that has stood for it has enabled.
    effects: FxHashMap<usize, Vec<Choice>>,
    /// In the current world, once that is known.
    enabled: Option<Vec<Choice>>,
}

impl Imitator {
    /// Takes the step that stands for the choice at a position, if one is enabled. `world` has to be the
    /// result of the last such step.
    pub(super) fn step<M: Model>(
        &mut self,
        model: &M,
        world: &M::World,
        (at, choice, cause): (usize, &Choice, Option<usize>),
    ) -> Option<(Choice, M::World)> {
        let before = self.enabled.get_or_insert_with(|| enabled_in(model, world));
        let effects = cause.and_then(|cause| self.effects.get(&cause)).into_iter().flatten();
        let alike = effects.filter(|other| other.rule == choice.rule && before.binary_search(other).is_ok());
        let ranked = alike.filter_map(|other| Some((differences(&other.args, &choice.args, 0)?, other)));
        let choice = ranked.min().map_or(choice, |(_, other)| other).clone();
        let next = crate::step(model, world, &choice).ok()?;

        let after = enabled_in(model, &next);
        let effects = after.iter().filter(|other| before.binary_search(other).is_err()).cloned().collect();
        self.effects.insert(at, effects);
        self.enabled = Some(after);
        Some((choice, next))
    }
}

/// The number of places at which some values differ. `None` if their outlines do.
fn differences(one: &[Value], other: &[Value], depth: u32) -> Option<usize> {
    let mut count = one.len().abs_diff(other.len());
    for pair in one.iter().zip(other).filter(|(one, other)| one != other) {
        count += match pair {
            (Value::Data(tag, one), Value::Data(other_tag, other)) if tag == other_tag => {
                differences(one, other, depth + 1)?
            }
            (Value::Data(..) | Value::Node(_), _) if depth < OUTLINE_DEPTH => return None,
            _ => 1,
        };
    }
    Some(count)
}
