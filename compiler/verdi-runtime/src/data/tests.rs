use super::apart::{self, Parts, PartsRead};
use super::{Data, List, Map, Set, Text, add, div, mul, range, rem, sub};
use crate::{Fault, FaultKind};
use proptest::prelude::*;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io::{ErrorKind, Result};
use std::rc::Rc;

fn kind<T>(result: std::result::Result<T, Fault>) -> std::result::Result<T, FaultKind> {
    result.map_err(|fault| fault.kind)
}

#[derive(Clone, Debug)]
enum Change {
    Push(i64),
    Pop,
    PopFront,
    KeepFirst(i64),
    RemoveFirst(i64),
    Append(i64),
    Set(i64, i64),
    Slice(i64, i64),
}

fn change() -> impl Strategy<Value = Change> {
    prop_oneof![
        any::<i64>().prop_map(Change::Push),
        Just(Change::Pop),
        Just(Change::PopFront),
        (-3_i64..900).prop_map(Change::KeepFirst),
        (-3_i64..40).prop_map(Change::RemoveFirst),
        (0_i64..700).prop_map(Change::Append),
        (-3_i64..900, any::<i64>()).prop_map(|(at, value)| Change::Set(at, value)),
        (-3_i64..900, -3_i64..900).prop_map(|(from, to)| Change::Slice(from, to)),
    ]
}

/// What a list and a vector do alike; `None` where both fault.
fn apply(list: &mut List<i64>, model: &mut Vec<i64>, change: Change) -> Option<()> {
    let len = model.len();
    let within = |n: i64| usize::try_from(n.max(0)).unwrap().min(len);
    match change {
        Change::Push(value) => {
            list.push(value);
            model.push(value);
        }
        Change::Pop => {
            list.pop();
            model.pop();
        }
        Change::PopFront => {
            list.pop_front();
            model.drain(..len.min(1));
        }
        Change::KeepFirst(n) => {
            list.keep_first(n);
            model.truncate(within(n));
        }
        Change::RemoveFirst(n) => {
            list.remove_first(n);
            model.drain(..within(n));
        }
        Change::Append(count) => {
            list.append(range(0, count));
            model.extend(0..count);
        }
        Change::Set(at, value) => {
            let there = usize::try_from(at).ok().and_then(|at| model.get_mut(at));
            let Some(element) = there else {
                assert_eq!(kind(list.at_mut(at)), Err(FaultKind::IndexOutOfRange));
                return None;
            };
            *element = value;
            *list.at_mut(at).unwrap() = value;
        }
        Change::Slice(from, to) => {
            if from < 0 || to < from || (len as i64) < to {
                assert_eq!(kind(list.slice(from, to)), Err(FaultKind::IndexOutOfRange));
                return None;
            }
            *list = list.slice(from, to).unwrap();
            *model = model[from as usize..to as usize].to_vec();
        }
    }
    Some(())
}

fn round_trips<T: Data + Serialize + DeserializeOwned>(value: &T) {
    assert_eq!(&postcard::from_bytes::<T>(&postcard::to_vec(value).unwrap()).unwrap(), value);
    assert_eq!(&serde_json::from_str::<T>(&serde_json::to_string(value).unwrap()).unwrap(), value);
    assert_eq!(&through_parts(value).0, value);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(200))]

    #[test]
    fn lists_are_vectors(changes in prop::collection::vec(change(), 0..40)) {
        let (mut list, mut model) = (List::new(), Vec::new());
        for change in changes {
            let before = (list.clone(), model.clone());
            apply(&mut list, &mut model, change);
            prop_assert_eq!(list.iter().copied().collect::<Vec<_>>(), model.clone());
            prop_assert_eq!(before.0.iter().copied().collect::<Vec<_>>(), before.1, "a copy has changed");
        }
        prop_assert_eq!(list.len(), model.len() as i64);
        prop_assert_eq!(list.greatest().ok(), model.iter().max().copied());
        prop_assert_eq!(list.least().ok(), model.iter().min().copied());
        prop_assert_eq!(list.index_of(&7), model.iter().position(|element| *element == 7).map(|at| at as i64));
        prop_assert!(list.reverse().iter().eq(model.iter().rev()));
        prop_assert!(list.take(5).iter().chain(&list.drop(5)).eq(&model));
        round_trips(&list);
        model.sort();
        prop_assert!(list.sorted().iter().eq(&model));
    }

    #[test]
    fn maps_are_maps(changes in prop::collection::vec((0_i64..60, any::<Option<u8>>()), 0..200)) {
        let (mut map, mut model) = (Map::new(), BTreeMap::new());
        for (key, value) in changes {
            match value {
                Some(value) => {
                    map.insert(key, value);
                    model.insert(key, value);
                }
                None => {
                    map.remove(&key);
                    model.remove(&key);
                }
            }
            prop_assert_eq!(map.get(&key), model.get(&key));
            prop_assert_eq!(kind(map.at(&key).copied()), model.get(&key).copied().ok_or(FaultKind::MissingKey));
        }
        prop_assert_eq!(map.len(), model.len() as i64);
        prop_assert!(map.iter().eq(&model));
        prop_assert!(map.keys().iter().eq(model.keys()) && map.values().iter().eq(model.values()));
        round_trips(&map);
    }

    #[test]
    fn sets_are_sets(a: BTreeSet<u8>, b: BTreeSet<u8>) {
        let [x, y]: [Set<u8>; 2] = [&a, &b].map(|set| set.iter().copied().collect());
        prop_assert!(x.union(&y).iter().eq(a.union(&b)));
        prop_assert!(x.intersection(&y).iter().eq(a.intersection(&b)));
        prop_assert!(x.difference(&y).iter().eq(a.difference(&b)));
        prop_assert_eq!(x.is_subset(&y), a.is_subset(&b));
        prop_assert_eq!(x.cmp(&y), a.cmp(&b));
        round_trips(&x);
    }

    #[test]
    fn ints_fault_where_they_leave_64_bits(a: i64, b in prop_oneof![any::<i64>(), -2_i64..3]) {
        let exact = |value: i128| i64::try_from(value).map_err(|_| FaultKind::Overflow);
        let (x, y) = (i128::from(a), i128::from(b));
        prop_assert_eq!(kind(add(a, b)), exact(x + y));
        prop_assert_eq!(kind(sub(a, b)), exact(x - y));
        prop_assert_eq!(kind(mul(a, b)), exact(x * y));
        prop_assert_eq!(kind(div(a, b)), if b == 0 { Err(FaultKind::DivisionByZero) } else { exact(x / y) });
        prop_assert_eq!(kind(rem(a, b)).is_err(), b == 0 || (a == i64::MIN && b == -1));
    }
}

#[test]
fn subsets_are_all() {
    let set: Set<i64> = range(0, 5).to_set();
    assert_eq!(set.subsets().len(), 32);
    assert!(set.subsets().iter().all(|subset| subset.is_subset(&set)));
    assert_eq!(kind(set.all_subsets()), Ok(set.subsets()));
    assert_eq!(kind(range(0, 19).to_set().all_subsets()), Err(FaultKind::TooLarge));
    assert_eq!(kind(range(0, 1_000).to_set().all_subsets()), Err(FaultKind::TooLarge));
}

/// Parts in memory, and the bytes that there ever were.
#[derive(Clone, Default)]
struct Memory(Rc<RefCell<VecDeque<Vec<u8>>>>, Rc<Cell<usize>>);

impl Parts for Memory {
    fn write(&mut self, part: &[u8]) -> Result<()> {
        self.0.borrow_mut().push_back(part.to_vec());
        self.1.set(self.1.get() + part.len());
        Ok(())
    }
}

impl PartsRead for Memory {
    fn read(&mut self, part: &mut Vec<u8>) -> Result<()> {
        *part = self.0.borrow_mut().pop_front().ok_or(ErrorKind::UnexpectedEof)?;
        Ok(())
    }
}

/// The value as it comes back, and how many bytes were in parts and in the rest.
fn through_parts<T: Serialize + DeserializeOwned>(value: &T) -> (T, usize, usize) {
    let memory = Memory::default();
    let rest = apart::to_bytes(value, Box::new(memory.clone())).unwrap();
    let read = apart::from_bytes(&rest, Box::new(memory.clone())).unwrap();
    assert!(memory.0.borrow().is_empty(), "all parts are read");
    (read, memory.1.get(), rest.len())
}

#[test]
fn maps_that_share_are_written_once_and_share_again() {
    let one: Map<i64, Text> =
        range(0, 50_000).iter().map(|n| (*n, format!("the value of {n}").into())).collect();
    let (_, alone, _) = through_parts(&one);
    let mut other = one.clone();
    other.insert(-1, "new".into());
    other.insert(7, "changed".into());
    other.remove(&40_000);
    let list = range(0, 10_000);
    let all = (one.clone(), other, Map::from([(1, one)]), (list.clone(), list));
    let (read, bytes, rest) = through_parts(&all);
    assert_eq!(read, all);
    assert!(bytes < alone + 40_000 && rest < 100, "{alone} alone, {bytes} together, {rest} in the rest");
    // What shares is written as a difference: so it does again.
    assert_eq!(through_parts(&read).1, bytes);
}

#[test]
fn large_collections_within_large_ones_come_back() {
    let inner: Map<i64, i64> = range(0, 1_000).iter().map(|n| (*n, n * n)).collect();
    let outer: Map<i64, (Map<i64, i64>, List<i64>)> =
        range(0, 600).iter().map(|n| (*n, (inner.clone(), range(0, 600)))).collect();
    assert_eq!(through_parts(&outer).0, outer);
}
