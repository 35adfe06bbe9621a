use super::programs::{Fields, Member, Node};
use super::*;
use crate::disk::Simulated;
use crate::journal::{Journal, Opened};
use crate::process::Wire;
use crate::{Caller, Duration, Event, List, Map, Set, Text};
use serde::{Deserialize, Serialize};

const SIZES: Sizes = Sizes { segment: 512, log: 1 << 20 };

macro_rules! data {
    ($($item:item)*) => {
        $(#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)] $item)*
    };
}

mod options;

data! {
    struct First { balance: i64, fees: i64 }
    struct Second<const UPGRADES: bool> { fees: i64, note: Text, balance: i64 }
    struct Renamed { balance: i64, charges: i64 }
    struct One<T, const HANDLERS: u64> { value: T }
    enum Order { #[default] Open, Paid { amount: i64, by: Node }, Lost }
    enum LaterOrder { Sent, Paid { by: Node, amount: i64 }, #[default] Open }
}

impl Fields for First {
    const HANDLERS: u64 = 1;

    fn deposit(&mut self, amount: i64) {
        self.balance += amount - 1;
        self.fees += 1;
    }
}

impl<const UPGRADES: bool> Fields for Second<UPGRADES> {
    const HANDLERS: u64 = 2;
    const PREDECESSOR: Option<Predecessor> =
        if UPGRADES { Some(Predecessor::of::<Member<First>>()) } else { None };

    fn deposit(&mut self, amount: i64) {
        self.balance += amount - 5;
        self.fees += 5;
    }
}

impl Fields for Renamed {
    const HANDLERS: u64 = 3;
}

impl<T: Wire + Default, const HANDLERS: u64> Fields for One<T, HANDLERS> {
    const HANDLERS: u64 = HANDLERS;
}

fn open<F: Fields>(disk: &Simulated) -> Result<Opened<Member<F>, Simulated>, JournalError> {
    Journal::open_sized(disk.clone(), "test", Node(0), 1, SIZES)
}

fn fields<F: Fields>(disk: &Simulated) -> F {
    open::<F>(disk).unwrap().node.process().fields()
}

/// Starts a program, and makes three deposits of 100.
fn run<F: Fields>(disk: &Simulated) -> Opened<Member<F>, Simulated> {
    let mut opened = open::<F>(disk).unwrap();
    let first = if opened.fresh { Event::Start } else { Event::Reboot };
    let deposits = (1..=3).map(|caller| Event::Input { caller: Caller(caller), input: 100 });
    for event in [first].into_iter().chain(deposits) {
        opened.node.handle(event, std::time::Duration::ZERO).unwrap();
    }
    opened.journal.append(&opened.node.take_batch().unwrap()).unwrap();
    opened
}

fn stop<F: Fields>(mut opened: Opened<Member<F>, Simulated>) -> Result<(), JournalError> {
    opened.journal.close_with(Snapshot::of(&opened.node))
}

fn stopped_first() -> Simulated {
    let disk = Simulated::new(0);
    stop(run::<First>(&disk)).unwrap();
    disk
}

/// The error with which a program refuses a folder, which must not change.
fn refusal<F: Fields>(disk: &Simulated) -> String {
    let contents = |name: String| (disk.change(&name, |bytes| bytes.clone()), name);
    let files = || Vec::from_iter(disk.list().unwrap().into_iter().map(contents));
    let before = files();
    let error = open::<F>(disk).unwrap_err();
    assert_eq!(files(), before);
    error.to_string()
}

/// A folder whose only durable field has a value.
fn storing<T: Wire + Default>(value: T) -> Simulated {
    let disk = Simulated::new(0);
    Journal::begin_with(
        disk.clone(),
        "test",
        Node(0),
        &Snapshot::new(1, Member::with(One::<T, 4> { value })),
        SIZES,
    )
    .unwrap();
    disk
}

#[test]
fn a_clean_stop_lets_other_handlers_and_fields_go_on() {
    let disk = stopped_first();
    assert_eq!(fields::<Second<false>>(&disk), Second { fees: 3, note: Text::default(), balance: 297 });

    drop(run::<Second<false>>(&disk));
    stop(run::<Second<false>>(&disk)).unwrap();
    assert_eq!(fields::<Second<false>>(&disk).balance, 297 + 2 * 285);
}

#[test]
fn after_a_crash_only_the_earlier_handlers_replay() {
    for disk in [Simulated::new(0), stopped_first()] {
        let balance = run::<First>(&disk).node.process().fields().balance;
        assert!(refusal::<Second<false>>(&disk).contains("other handlers"));
        assert_eq!(fields::<Second<true>>(&disk.fork()).balance, balance);

        stop(open::<First>(&disk).unwrap()).unwrap();
        assert_eq!(fields::<Second<false>>(&disk).balance, balance);
    }
}

#[test]
fn a_field_that_is_gone_needs_a_decision() {
    let error = refusal::<Renamed>(&stopped_first());
    assert!(error.contains("`migrate --node 'Bank' --discard 'Bank.fees'`"), "{error}");

    let discard = Changes { discarded: vec!["Bank.fees".into()], ..Changes::default() };
    let rename = Changes { renamed: [("Bank.fees".into(), "charges".into())].into(), ..Changes::default() };
    for (changes, charges) in [(discard, 0), (rename, 3)] {
        let disk = stopped_first();
        let plan = Plan::<Member<Renamed>>::new(&disk, "test", Node(0), &changes).unwrap();
        let Plan::Migration(migration) = plan else { panic!("{changes:?} is not enough") };
        migration.apply(&disk, SIZES).unwrap();
        assert_eq!(fields::<Renamed>(&disk), Renamed { balance: 297, charges });
    }
}

#[test]
fn constructors_and_their_fields_are_matched_by_name() {
    let disk = storing(Set::from_iter([Order::Open, Order::Paid { amount: -7, by: Node(0) }]));
    let wanted = Set::from_iter([LaterOrder::Open, LaterOrder::Paid { amount: -7, by: Node(0) }]);
    assert_eq!(fields::<One<Set<LaterOrder>, 5>>(&disk).value, wanted);
}

#[test]
fn a_value_of_another_type_is_refused_by_name() {
    for (error, reason) in [
        (refusal::<One<Time, 5>>(&storing(7_i64)), "an `int` where this program has a `Time`"),
        (refusal::<One<Time, 5>>(&storing(Duration::default())), "a `Duration`"),
        (refusal::<One<Set<i64>, 5>>(&storing(List::from_iter([1_i64, 1]))), "a list"),
        (
            refusal::<One<Second<false>, 5>>(&storing(First::default())),
            "a `First` without the new field `note`",
        ),
    ] {
        assert!(error.contains(&format!("does not fit: it holds {reason}")), "{error}");
        assert!(error.contains("--discard 'Bank.value'"), "{error}");
    }
}

/// The value after a migration with the options `--rename` and `--discard`, and what was discarded.
fn migrated<T: Wire + Default>(
    disk: &Simulated,
    renamed: &[(&str, &str)],
    discarded: &[&str],
) -> Result<(T, Vec<(String, u64)>), String> {
    let changes = Changes::new(renamed, discarded);
    match Plan::<Member<One<T, 5>>>::new(disk, "test", Node(0), &changes).unwrap() {
        Plan::Unchanged => panic!("the programs differ"),
        Plan::Misfits(misfits) => Err(misfits.advice("migrate", &changes)),
        Plan::Migration(migration) => {
            let discarded = Vec::from_iter(migration.discarded.clone());
            migration.apply(disk, SIZES).unwrap();
            Ok((fields::<One<T, 5>>(disk).value, discarded))
        }
    }
}

#[test]
fn a_removed_constructor_costs_only_the_entries_that_hold_it() {
    type Orders<T> = (Map<i64, T>, Option<T>);
    let stored =
        || storing::<Orders<Order>>(([(1, Order::Lost), (2, Order::Open)].into(), Some(Order::Lost)));

    let advice = migrated::<Orders<LaterOrder>>(&stored(), &[], &[]).unwrap_err();
    assert!(advice.contains("run `migrate --rename 'Lost=Sent'`"), "{advice}");
    assert!(advice.contains("To give up 2 values, run `migrate --discard 'Lost'`"), "{advice}");

    let rest: Orders<LaterOrder> = ([(2, LaterOrder::Open)].into(), None);
    assert_eq!(migrated(&stored(), &[], &["Lost"]), Ok((rest, vec![("Lost".into(), 2)])));

    let all: Orders<LaterOrder> =
        ([(1, LaterOrder::Sent), (2, LaterOrder::Open)].into(), Some(LaterOrder::Sent));
    assert_eq!(migrated(&stored(), &[("LaterOrder.Lost", "Sent")], &[]), Ok((all, Vec::new())));
}

#[test]
fn keys_of_a_map_are_never_merged() {
    let disk = storing::<Map<Order, i64>>([(Order::Open, 1), (Order::Lost, 2)].into());
    let advice = migrated::<Map<LaterOrder, i64>>(&disk, &[("Lost", "Open")], &[]).unwrap_err();
    assert!(advice.contains("different keys would become equal"), "{advice}");
}

#[test]
fn a_field_of_a_record_is_renamed_and_going_back_undoes_that() {
    let first = First { balance: 1, fees: 2 };
    let disk = storing(first.clone());
    let advice = migrated::<Renamed>(&disk, &[], &[]).unwrap_err();
    assert!(advice.contains("run `migrate --rename 'First.fees=charges'`"), "{advice}");

    let (renamed, _) = migrated::<Renamed>(&disk, &[("First.fees", "charges")], &[]).unwrap();
    assert_eq!(renamed, Renamed { balance: 1, charges: 2 });
    stop(open::<One<Renamed, 5>>(&disk).unwrap()).unwrap();
    assert_eq!(fields::<One<First, 4>>(&disk).value, first);
}

#[test]
fn large_collections_that_share_memory_are_kept() {
    type Large = (List<Option<Text>>, List<Option<Text>>, List<Map<i64, List<i64>>>);
    let list: List<Option<Text>> = (0..700).map(|n| (n % 3 > 0).then(|| n.to_string().into())).collect();
    let map: Map<i64, List<i64>> = (0..900).map(|n| (n, List::from_iter([n, i64::MIN]))).collect();
    let mut changed = map.clone();
    changed.remove(&5);
    changed.insert(6, (0..600).collect());
    changed.insert(-1, List::new());

    let value: Large = (list.clone(), list, List::from_iter([map, changed.clone(), changed]));
    assert_eq!(fields::<One<Large, 5>>(&storing(value.clone())).value, value);
}

#[test]
fn a_stop_and_two_migrations_can_be_interrupted_anywhere() {
    data! { struct Third { note: Text, balance: i64, fees: i64 } }
    impl Fields for Third {
        const HANDLERS: u64 = 6;
        const PREDECESSOR: Option<Predecessor> = Some(Predecessor::of::<Member<Second<true>>>());
    }

    for seed in 0..4 {
        for operations in 0.. {
            let disk = Simulated::new(seed);
            let opened = run::<First>(&disk);
            disk.stop_after(operations);
            let has_ended =
                stop(opened).is_ok() && open::<Second<false>>(&disk).is_ok() && open::<Third>(&disk).is_ok();
            if seed > 0 {
                disk.cut_power();
            }
            disk.restart();

            assert_eq!(fields::<Third>(&disk).balance, 297, "{seed}, {operations}");
            if has_ended {
                break;
            }
        }
    }
}

#[test]
fn damage_to_any_byte_of_the_snapshot_is_noticed() {
    let disk = stopped_first();
    let name = snapshot::name(4);
    for at in 0..disk.change(&name, |bytes| bytes.len()).unwrap() {
        let copy = disk.fork();
        copy.change(&name, |bytes| bytes[at] ^= 0x10);
        assert!(refusal::<First>(&copy).contains("is damaged"), "{at}");
        assert!(refusal::<Second<false>>(&copy).contains("is damaged"), "{at}");
    }
}

#[test]
fn inputs_inside_inputs_are_kept() {
    data! {
        enum Input { Wrap { inner: Box<Input> }, Batch { all: List<Input> }, #[default] Ping }
        enum Later { #[default] Ping, Pong, Batch { all: List<Later> }, Wrap { inner: Box<Later> } }
    }
    let wrap = |inner: Input| Input::Wrap { inner: Box::new(inner) };
    let stored = wrap(Input::Batch { all: List::from_iter([Input::Ping, wrap(wrap(Input::Ping))]) });

    let read = fields::<One<Later, 5>>(&storing(stored.clone())).value;
    assert_eq!(format!("{read:?}"), format!("{stored:?}"));
}

#[test]
fn only_its_upgrade_opens_a_folder_of_unknown_handlers() {
    data! { struct Upgrade { note: Text, value: i64 } }
    impl Fields for Upgrade {
        const HANDLERS: u64 = 6;
        const PREDECESSOR: Option<Predecessor> = Some(Predecessor::of::<Member<One<i64, 0>>>());
    }

    let disk = Simulated::new(0);
    let first = Snapshot::new(1, Member::with(One::<i64, 0> { value: 7 }));
    Journal::begin_with(disk.clone(), "test", Node(0), &first, SIZES).unwrap();

    for error in [refusal::<One<i64, 5>>(&disk), refusal::<Second<true>>(&disk)] {
        assert!(error.contains("did not record them") && error.contains("--upgrade-from"), "{error}");
    }
    assert_eq!(fields::<Upgrade>(&disk).value, 7);
}

#[test]
fn inputs_and_outputs_inside_each_other_are_kept() {
    data! {
        enum Input { #[default] Ping, Leaf { n: i64 }, Has { output: Box<Output> } }
        enum Output { #[default] Pong, Nest { output: Box<Output> }, Back { input: Box<Input> } }
    }
    let back = Output::Back { input: Box::new(Input::Leaf { n: 7 }) };
    let stored = Input::Has { output: Box::new(Output::Nest { output: Box::new(back) }) };
    assert_eq!(fields::<One<Input, 5>>(&storing(stored.clone())).value, stored);
}
