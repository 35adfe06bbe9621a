//! Which writes each read of a history may see.

use super::{Call, Effect, Specification};
use indexmap::{IndexMap, IndexSet};
use rustc_hash::FxHashMap;

/// The calls that always lead to the same state, and that state; `None` if it is unknown.
fn writes(
    calls: &[Call],
    spec: &mut impl Specification,
    stop: &mut dyn FnMut() -> bool,
) -> Option<Vec<(usize, Option<u32>)>> {
    let writes = |spec: &mut _, call: &Call| {
        matches!(Specification::effect(spec, call.operation), Effect::Overwrites | Effect::Sets)
    };
    let all: Vec<usize> = (0..calls.len()).filter(|call| writes(spec, &calls[*call])).collect();
    let mut remaining: IndexMap<u32, bool> =
        all.iter().map(|call| (calls[*call].operation, calls[*call].returned.is_some())).collect();
    let mut found = FxHashMap::default();
    let mut states = IndexSet::from([spec.initial()]);
    let (mut tried, mut is_stopped) = (0, false);
    // Every reached state may make further operations possible.
    while let Some(&state) = states.get_index(tried) {
        tried += 1;
        remaining.retain(|operation, has_returned| {
            is_stopped |= stop();
            if is_stopped {
                return false;
            }
            let after = spec.apply(state, *operation).filter(|after| *after != state || *has_returned);
            if let Some(after) = after {
                found.insert(*operation, after);
                states.insert(after);
            }
            after.is_none()
        });
    }
    let is_all = calls.iter().all(|call| spec.effect(call.operation) != Effect::Changes);
    let writes = all.into_iter().map(|call| (call, found.get(&calls[call].operation).copied()));
    (!is_stopped).then(|| writes.filter(|(_, after)| after.is_some() || !is_all).collect())
}

/// For each call that reads, the writes that may be the last one before it: no other write lies completely
/// between the two, and the read can give its answer after it. `None` if `stop` ends the work.
pub(super) fn sources(
    calls: &[Call],
    spec: &mut impl Specification,
    stop: &mut dyn FnMut() -> bool,
) -> Option<Vec<Vec<usize>>> {
    let mut writes = writes(calls, spec, stop)?;
    writes.sort_unstable_by_key(|(call, _)| calls[*call].invoked);
    // `ends`: for each write, the latest return among it and the earlier ones. `can_begin`: by return, the
    // latest invocation so far.
    let end = |call: usize| calls[call].returned.unwrap_or(u64::MAX);
    let ends = running_max(writes.iter().map(|(call, _)| end(*call)));
    let mut returns: Vec<(u64, u64)> =
        writes.iter().map(|(call, _)| (end(*call), calls[*call].invoked)).collect();
    returns.sort_unstable();
    let can_begin = running_max(returns.iter().map(|(_, invoked)| *invoked));
    let mut sources = vec![Vec::new(); calls.len()];
    for (read, call) in calls.iter().enumerate() {
        let Call { invoked, returned: Some(returned), operation, .. } = *call else { continue };
        if stop() {
            return None;
        }
        if spec.effect(operation) != Effect::Reads {
            continue;
        }
        let before = returns.partition_point(|(end, _)| *end < invoked);
        // A write that returned before this moment has another one after it.
        let last = before.checked_sub(1).map_or(0, |before| can_begin[before]);
        let begun = writes.partition_point(|(write, _)| calls[*write].invoked < returned);
        let recent = (0..begun).rev().take_while(|at| ends[*at] >= last).map(|at| writes[at]);
        let can_be_last = recent.filter(|(write, _)| end(*write) >= last);
        let can_agree =
            can_be_last.filter(|(_, after)| after.is_none_or(|after| spec.can_agree(after, operation)));
        sources[read] = can_agree.map(|(write, _)| write).collect();
    }
    Some(sources)
}

fn running_max(moments: impl Iterator<Item = u64>) -> Vec<u64> {
    let max = moments.scan(0, |max, moment| {
        *max = moment.max(*max);
        Some(*max)
    });
    max.collect()
}
