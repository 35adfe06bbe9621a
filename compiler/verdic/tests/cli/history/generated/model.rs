//! Random histories of the library's machines, and their verdicts by the definition of linearizability.

use crate::history::Random;
use std::collections::VecDeque;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Machine {
    Register,
    KV,
    Queue,
    Lock,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Input {
    Read,
    Write(u64),
    Cas(u64, u64),
    Get,
    Put(u64),
    Append(u64),
    Enqueue(u64),
    Dequeue,
    /// Dequeues until the queue is empty. Other operations may come in between.
    Drain,
    Acquire,
    Release,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Output {
    Done,
    Failed,
    /// What was read or dequeued.
    Values(Vec<u64>),
}

/// How an operation ends.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum End {
    Answered(Output),
    NotHappened,
    Unknown,
}

#[derive(Clone, Debug)]
pub(super) struct Operation {
    pub(super) process: u64,
    pub(super) key: usize,
    pub(super) input: Input,
    pub(super) end: End,
    pub(super) invoked: u64,
    pub(super) ended: u64,
}

/// The state at each key: the value, the pieces of the string, the queue, or the holder.
type State = [VecDeque<u64>; 2];

fn apply(state: &mut State, operation: &Operation) -> Output {
    let values = &mut state[operation.key];
    match operation.input {
        Input::Read | Input::Get => return Output::Values(values.iter().copied().collect()),
        Input::Dequeue => return Output::Values(values.pop_front().into_iter().collect()),
        Input::Drain => return Output::Values(values.drain(..).collect()),
        Input::Cas(from, _) if values.front() != Some(&from) => return Output::Failed,
        Input::Acquire if !values.is_empty() => return Output::Failed,
        Input::Release if values.front() != Some(&operation.process) => return Output::Failed,
        Input::Write(value) | Input::Put(value) | Input::Cas(_, value) => *values = [value].into(),
        Input::Append(value) | Input::Enqueue(value) => values.push_back(value),
        Input::Acquire => values.push_back(operation.process),
        Input::Release => values.clear(),
    }
    Output::Done
}

fn input(random: &mut Random, machine: Machine, with_drain: bool) -> Input {
    let (a, b) = (1 + random.below(3), 1 + random.below(3));
    let inputs: &[Input] = match machine {
        Machine::Register => &[Input::Read, Input::Read, Input::Write(a), Input::Cas(a, b)],
        Machine::KV => &[Input::Get, Input::Get, Input::Put(a), Input::Append(a), Input::Append(a)],
        Machine::Queue if with_drain => &[Input::Enqueue(a), Input::Enqueue(a), Input::Dequeue, Input::Drain],
        Machine::Queue => &[Input::Enqueue(a), Input::Dequeue],
        Machine::Lock => &[Input::Acquire, Input::Release],
    };
    inputs[random.below(inputs.len() as u64) as usize]
}

/// A history of three clients, in which one answer may be changed. In some, most operations overlap no others.
pub(super) fn history(random: &mut Random, machine: Machine, keys: u64, with_drain: bool) -> Vec<Operation> {
    let is_sparse = random.below(3) == 0;
    let count = if is_sparse { 24 } else { 3 + random.below(6) };
    let (mut state, mut operations) = (State::default(), Vec::new());
    let (mut processes, mut free) = ([0, 1, 2], [0; 3]);
    for n in 1..=count {
        // The operation takes effect at `now`. The remainder keeps all moments distinct.
        let now = n * 10_000;
        let Some(client) =
            (random.below(3)..).take(3).map(|at| at as usize % 3).find(|at| free[*at] < now - 200)
        else {
            continue;
        };
        let reach = if is_sparse && random.below(12) > 0 { 40 } else { 250 };
        let invoked = now.saturating_sub((1 + random.below(reach)) * 100).max(free[client]) / 100 * 100 + n;
        let ended = now + (1 + random.below(reach)) * 100 + n;
        let (key, input) = (random.below(keys) as usize, input(random, machine, with_drain));
        let mut operation =
            Operation { process: processes[client], key, input, end: End::NotHappened, invoked, ended };
        free[client] = ended + 100;
        match random.below(if is_sparse { 40 } else { 10 }) {
            0 => {}
            3..6 if matches!(input, Input::Cas(..)) => {}
            fate @ (1 | 2) if input != Input::Drain => {
                if fate == 1 {
                    apply(&mut state, &operation);
                }
                operation.end = End::Unknown;
                processes[client] += 3;
            }
            _ => operation.end = End::Answered(apply(&mut state, &operation)),
        }
        operations.push(operation);
    }
    for _ in 0..random.below(4) {
        let at = random.below(operations.len() as u64) as usize;
        match &mut operations[at].end {
            End::Answered(Output::Values(values)) => {
                values.pop();
                values.extend(Some(random.below(4)).filter(|value| *value > 0));
            }
            End::Answered(output @ Output::Failed) => *output = Output::Done,
            _ => {}
        }
    }
    operations
}

/// Tries every order.
pub(super) fn is_linearizable(history: &[Operation]) -> bool {
    let single = |operation: &Operation| match (operation.input, &operation.end) {
        (_, End::NotHappened) => Vec::new(),
        (Input::Drain, End::Answered(Output::Values(values))) => {
            let answers = values.iter().map(|value| vec![*value]).chain([Vec::new()]);
            let dequeue = |values| Operation {
                input: Input::Dequeue,
                end: End::Answered(Output::Values(values)),
                ..operation.clone()
            };
            answers.map(dequeue).collect()
        }
        _ => vec![operation.clone()],
    };
    has_order(&State::default(), &history.iter().flat_map(single).collect::<Vec<_>>())
}

fn has_order(state: &State, rest: &[Operation]) -> bool {
    let has_returned = |operation: &&Operation| operation.end != End::Unknown;
    let Some(first_return) = rest.iter().filter(has_returned).map(|operation| operation.ended).min() else {
        return true;
    };
    rest.iter().enumerate().any(|(at, next)| {
        let is_later_in_drain = at > 0 && rest[at - 1].invoked == next.invoked;
        let mut state = state.clone();
        let end = End::Answered(apply(&mut state, next));
        next.invoked < first_return
            && !is_later_in_drain
            && (next.end == End::Unknown || next.end == end)
            && has_order(&state, &[&rest[..at], &rest[at + 1..]].concat())
    })
}
