//! The search for linearizations agrees with the definition on small random histories, and respects its
//! limits.

use proptest::prelude::*;
use verdi_logs::linearize::{Call, Effect, GivenUp, LinearizeBudget, Linearized, Specification, linearize};

/// An operation on a register, with its answer.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Operation {
    Write(u32),
    Read(u32),
    /// Compare and swap: the expected value, the new value, and whether it succeeded.
    Swap(u32, u32, bool),
    /// Increments the value modulo 4.
    Step,
    /// Sets a value that depends on the whole history.
    Stir(u32),
}

/// The times of a call's invocation and return.
type Times = (u64, Option<u64>);

/// A register whose state is its value. A call that has not returned may have any answer.
struct Register {
    operations: Vec<(Operation, bool)>,
}

impl Specification for Register {
    fn initial(&mut self) -> u32 {
        0
    }

    fn effect(&self, operation: u32) -> Effect {
        match self.operations[operation as usize] {
            (Operation::Read(_), _) | (Operation::Swap(_, _, false), false) => Effect::Reads,
            (Operation::Write(_), _) => Effect::Overwrites,
            (Operation::Swap(..), _) => Effect::Sets,
            (Operation::Step | Operation::Stir(_), _) => Effect::Changes,
        }
    }

    fn can_agree(&mut self, state: u32, operation: u32) -> bool {
        let changes = |operation: &Operation| matches!(operation, Operation::Step | Operation::Stir(_));
        let has_steps = self.operations.iter().any(|(operation, _)| changes(operation));
        has_steps || self.apply(state, operation).is_some()
    }

    fn apply(&mut self, state: u32, operation: u32) -> Option<u32> {
        let (operation, is_open) = self.operations[operation as usize];
        let agrees = |agrees: bool, after: u32| (agrees || is_open).then_some(after);
        match operation {
            Operation::Write(value) => Some(value),
            Operation::Read(value) => agrees(value == state, state),
            Operation::Swap(from, to, done) if from == state => agrees(done, to),
            Operation::Swap(_, _, done) => agrees(!done, state),
            Operation::Step => Some((state + 1) % 4),
            Operation::Stir(by) => Some((state * 31 + by) % 1009),
        }
    }
}

fn register(history: &[(Operation, Times)]) -> (Register, Vec<Call>) {
    let mut register = Register { operations: Vec::new() };
    let calls = history.iter().map(|(operation, (invoked, returned))| {
        let operation = (*operation, returned.is_none());
        let existing = register.operations.iter().position(|existing| *existing == operation);
        let id = existing.unwrap_or(register.operations.len());
        if existing.is_none() {
            register.operations.push(operation);
        }
        Call { invoked: *invoked, returned: *returned, operation: id as u32, follows: false }
    });
    let calls = calls.collect();
    (register, calls)
}

fn search(history: &[(Operation, Times)], remembered_max: u64) -> Linearized {
    let (mut register, calls) = register(history);
    let mut budget = LinearizeBudget { remembered_max, stop: &mut || false };
    linearize(&calls, &mut register, &mut budget).0
}

/// The state after an order of calls, if their times and the register allow it.
fn after(history: &[(Operation, Times)], order: &[usize]) -> Option<u32> {
    let (mut register, calls) = register(history);
    let is_late = |(position, call): (usize, &usize)| {
        let invoked = calls[*call].invoked;
        order[position + 1..].iter().any(|later| calls[*later].returned.is_some_and(|end| end < invoked))
    };
    if order.iter().enumerate().any(is_late) {
        return None;
    }
    order.iter().try_fold(0, |state, call| register.apply(state, calls[*call].operation))
}

/// Whether an order contains every call that returned before a moment.
fn has_all(history: &[(Operation, Times)], order: &[usize], until: u64) -> bool {
    let returned = |call: &usize| history[*call].1.1.is_some_and(|returned| returned < until);
    (0..history.len()).filter(returned).all(|call| order.contains(&call))
}

/// The definition: tries every order. Calls that return at `until` or later may be missing.
fn by_definition(history: &[(Operation, Times)], until: u64, order: &mut Vec<usize>) -> bool {
    has_all(history, order, until)
        || (0..history.len()).any(|call| {
            let can_be_next = !order.contains(&call) && {
                let invoked = history[call].1.0;
                has_all(history, order, invoked)
            };
            if !can_be_next {
                return false;
            }
            order.push(call);
            let found = after(history, order).is_some() && by_definition(history, until, order);
            order.pop();
            found
        })
}

fn operation() -> impl Strategy<Value = Operation> {
    prop_oneof![
        3 => (1..4_u32).prop_map(Operation::Write),
        3 => (0..4_u32).prop_map(Operation::Read),
        2 => (0..3_u32, 0..3_u32, any::<bool>()).prop_map(|(from, to, done)| Operation::Swap(from, to, done)),
        1 => Just(Operation::Step),
    ]
}

/// Up to seven operations with moments in any order, or with each moment close to the previous one.
fn history() -> impl Strategy<Value = Vec<(Operation, Times)>> {
    let moments = prop_oneof![
        Just((0..14_u64).collect::<Vec<_>>()).prop_shuffle(),
        prop::collection::vec(0..5_u64, 14).prop_map(|steps| {
            let mut moments: Vec<usize> = (0..14).collect();
            moments.sort_by_key(|at| (*at as u64 / 2 * 2 + steps[*at] * (*at as u64 % 2 + 1), *at));
            let mut positions = vec![0; 14];
            for (position, at) in moments.into_iter().enumerate() {
                positions[at] = position as u64;
            }
            positions
        }),
    ];
    (prop::collection::vec((operation(), 0..6_u8), 0..=7), moments).prop_map(|(operations, moments)| {
        let spans = moments.chunks(2).map(|pair| (pair[0].min(pair[1]), pair[0].max(pair[1])));
        let times = |fate: u8, (invoked, end)| (invoked, (fate > 0).then_some(end));
        operations
            .into_iter()
            .zip(spans)
            .map(|((operation, fate), span)| (operation, times(fate, span)))
            .collect()
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 4000, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn agrees_with_the_definition(history in history()) {
        let is_linearizable = |until| by_definition(&history, until, &mut Vec::new());
        match search(&history, u64::MAX) {
            Linearized::Yes(order) => {
                prop_assert!(after(&history, &order).is_some() && has_all(&history, &order, u64::MAX), "{order:?}");
            }
            Linearized::No(dead_end) => {
                let end = history[dead_end.blocked].1.1.unwrap_or(u64::MAX);
                prop_assert!(!is_linearizable(end + 1) && is_linearizable(end), "{dead_end:?}");
                prop_assert!(!dead_end.order.contains(&dead_end.blocked) && has_all(&history, &dead_end.order, end), "{dead_end:?}");
                prop_assert_eq!(after(&history, &dead_end.order), Some(dead_end.state), "{:?}", dead_end);
                prop_assert!(dead_end.candidates.contains(&dead_end.blocked));
            }
            Linearized::GivenUp(why) => prop_assert!(false, "{why:?}"),
        }
    }
}

fn at(operation: Operation, invoked: u64, returned: u64) -> (Operation, Times) {
    (operation, (invoked, Some(returned)))
}

#[test]
fn a_write_that_changes_nothing_now_may_be_needed_later() {
    let operations = [
        at(Operation::Write(2), 0, 1),
        at(Operation::Write(2), 2, 9),
        at(Operation::Write(1), 3, 4),
        at(Operation::Read(2), 5, 6),
    ];
    assert!(matches!(search(&operations, u64::MAX), Linearized::Yes(_)));
}

#[test]
fn a_stale_read_is_where_every_order_ends() {
    let operations = [
        at(Operation::Write(1), 0, 1),
        at(Operation::Write(2), 2, 3),
        at(Operation::Read(1), 4, 5),
        at(Operation::Read(2), 6, 7),
    ];
    let Linearized::No(dead_end) = search(&operations, u64::MAX) else { panic!("it is not linearizable") };
    assert_eq!(
        (dead_end.blocked, dead_end.order, dead_end.state, dead_end.candidates),
        (2, vec![0, 1], 2, vec![2])
    );
}

/// Concurrent calls whose every order leads to another value, and a read that returns none of them.
fn hard(width: u32) -> Vec<(Operation, Times)> {
    let mut operations: Vec<_> =
        (0..width).map(|n| at(Operation::Stir(n), u64::from(n), u64::from(1000 + n))).collect();
    operations.push(at(Operation::Read(9999), 500, 5000));
    operations
}

#[test]
fn a_search_that_is_too_long_is_given_up() {
    assert_eq!(search(&hard(40), 20_000), Linearized::GivenUp(GivenUp::Memory));
    assert!(matches!(search(&hard(6), 20_000), Linearized::No(_)));
    let (mut register, calls) = register(&hard(40));
    let mut budget = LinearizeBudget { remembered_max: u64::MAX, stop: &mut || true };
    let found = linearize(&calls, &mut register, &mut budget).0;
    assert_eq!(found, Linearized::GivenUp(GivenUp::Stopped));
}

/// Writes that never return, each followed by a write and a read that do. Every tenth one is read much later.
fn unanswered(count: u32) -> Vec<(Operation, Times)> {
    let mut operations = Vec::new();
    for n in 0..count {
        let (moment, value) = (u64::from(n) * 10, n * 2 + 2);
        operations.push((Operation::Write(value), (moment, None)));
        operations.push(at(Operation::Write(value + 1), moment + 1, moment + 2));
        operations.push(at(Operation::Read(value + 1), moment + 3, moment + 4));
        if n % 10 == 9 {
            operations.push(at(Operation::Read(value - 10), moment + 5, moment + 6));
        }
    }
    operations
}

#[test]
fn calls_without_an_answer_cost_little() {
    let mut operations = unanswered(60);
    assert!(matches!(search(&operations, 10_000), Linearized::Yes(_)));
    let end = 60 * 10;
    operations.push(at(Operation::Read(u32::MAX), end, end + 1));
    assert!(matches!(search(&operations, 100_000), Linearized::No(_)));
}
