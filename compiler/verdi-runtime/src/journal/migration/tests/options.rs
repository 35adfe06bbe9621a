//! `--rename` and `--discard` apply to exactly what they name, and going back undoes them.

use super::*;
use crate::stored::{FieldDefault, encoded};

/// Migrates a folder to a program, with some renamings.
fn rename<F: Fields>(disk: &Simulated, renamed: &[(&str, &str)]) {
    let plan = Plan::<Member<F>>::new(disk, "test", Node(0), &Changes::new(renamed, &[])).unwrap();
    let Plan::Migration(migration) = plan else { panic!("{renamed:?} is not enough") };
    migration.apply(disk, SIZES).unwrap();
    stop(open::<F>(disk).unwrap()).unwrap();
}

/// A folder that a program has created with some fields.
fn created<F: Fields>(fields: F) -> Simulated {
    let disk = Simulated::new(0);
    Journal::begin_with(disk.clone(), "test", Node(0), &Snapshot::new(1, Member::with(fields)), SIZES)
        .unwrap();
    disk
}

#[test]
fn a_key_is_dropped_whole() {
    type Keyed<T> = (Map<Option<T>, i64>, Set<List<T>>);
    let lists = Set::from_iter([List::from([Order::Open, Order::Lost])]);
    let disk = storing::<Keyed<Order>>(([(None, 5), (Some(Order::Lost), 7)].into(), lists));

    let rest: Keyed<LaterOrder> = ([(None, 5)].into(), Set::new());
    assert_eq!(migrated(&disk, &[], &["Lost"]), Ok((rest, vec![("Lost".into(), 2)])));
}

#[test]
fn all_values_of_a_field_that_is_reset_are_counted() {
    let disk = storing((Order::Lost, List::from([1_i64, 2, 3])));
    let advice = migrated::<(LaterOrder, List<i64>)>(&disk, &[], &[]).unwrap_err();
    assert!(advice.contains("To give up 4 values"), "{advice}");
}

#[test]
fn an_option_applies_to_one_type() {
    data! { enum Key { #[default] Lost, Sent, Found } }
    let stored = (Order::Lost, Key::Lost, Key::Sent);
    let disk = storing(stored.clone());
    type Later = (LaterOrder, Key, Key);

    let advice = migrated::<Later>(&disk, &[("Lost", "Sent")], &[]).unwrap_err();
    assert!(advice.contains("several types have `Lost`"), "{advice}");
    assert!(advice.contains("run `migrate --rename 'LaterOrder.Lost=Sent'`"), "{advice}");

    let (later, _) = migrated::<Later>(&disk, &[("LaterOrder.Lost", "Sent")], &[]).unwrap();
    assert_eq!(later, (LaterOrder::Sent, Key::Lost, Key::Sent));
}

#[test]
fn a_request_for_a_node_that_stays_is_never_dropped() {
    data! {
        struct Sender<T, const HANDLERS: u64> { unacked: T, #[serde(rename = "inner.n")] n: i64 }
    }
    impl<T: Wire + Default, const HANDLERS: u64> Fields for Sender<T, HANDLERS> {
        const HANDLERS: u64 = HANDLERS;
    }

    let disk = created(Sender::<Map<i64, Order>, 4> { unacked: [(0, Order::Lost)].into(), n: 1 });
    let changes = Changes::new(&[], &["Lost"]);
    let plan =
        Plan::<Member<Sender<Map<i64, LaterOrder>, 5>>>::new(&disk, "test", Node(0), &changes).unwrap();
    let Plan::Misfits(misfits) = plan else { panic!("the request is lost") };
    let advice = misfits.advice("migrate", &changes);
    assert!(advice.contains("until its requests are delivered") && !advice.contains("--discard"), "{advice}");
}

#[test]
fn going_back_undoes_all_later_migrations() {
    data! { struct Version<const NUMBER: u64> { balance: i64, fees: i64 } }
    impl<const NUMBER: u64> Fields for Version<NUMBER> {
        const HANDLERS: u64 = NUMBER;
    }

    let disk = stopped_first();
    rename::<Version<7>>(&disk, &[("Bank.balance", "fees"), ("Bank.fees", "balance")]);
    stop(open::<Version<8>>(&disk).unwrap()).unwrap();

    let first = First { balance: 297, fees: 3 };
    assert_eq!(fields::<First>(&disk.fork()), first);
    assert_eq!(fields::<Version<7>>(&disk), Version { balance: 3, fees: 297 });
    stop(open::<Version<7>>(&disk).unwrap()).unwrap();
    assert_eq!(fields::<First>(&disk), first);
}

#[test]
fn types_of_one_shape_are_told_apart_by_their_names() {
    data! {
        enum Door { #[default] Open, Shut }
        enum Valve { #[default] Open, Shut }
        enum Gate { #[default] Open, Shut }
    }
    let disk = storing((Door::Open, Valve::Open));
    let advice = migrated::<(Gate, Valve)>(&disk, &[("Open", "Shut")], &[]).unwrap_err();
    assert!(advice.contains("several types have `Open`"), "{advice}");

    let (later, _) = migrated::<(Gate, Valve)>(&disk, &[("Door.Open", "Shut")], &[]).unwrap();
    assert_eq!(later, (Gate::Shut, Valve::Open));
}

#[test]
fn a_field_of_a_node_is_not_one_of_a_constructor_with_its_name() {
    data! { enum Role { #[default] Guest, Bank { value: i64 } } }
    data! { struct Staff<const HANDLERS: u64> { value: i64, role: Role } }
    impl<const HANDLERS: u64> Fields for Staff<HANDLERS> {
        const HANDLERS: u64 = HANDLERS;
    }

    let disk = created(Staff::<4> { value: 1, role: Role::Bank { value: 2 } });
    let plan = Plan::<Member<Staff<5>>>::new(&disk, "test", Node(0), &Changes::new(&[], &["Bank.value"]));
    let Ok(Plan::Migration(migration)) = plan else { panic!("the role does not fit") };
    migration.apply(&disk, SIZES).unwrap();
    assert_eq!(fields::<Staff<5>>(&disk), Staff { value: 0, role: Role::Bank { value: 2 } });
}

#[test]
fn sets_as_keys_are_never_merged() {
    data! { enum Letter { #[default] X, Y, Z } }
    let keys = [[Letter::X, Letter::Y], [Letter::Y, Letter::Z]].map(Set::from_iter);
    let disk = storing::<Map<Set<Letter>, i64>>(keys.into_iter().zip(1..).collect());
    let advice = migrated::<Map<Set<Letter>, i64>>(&disk, &[("X", "Z")], &[]).unwrap_err();
    assert!(advice.contains("different keys would become equal"), "{advice}");
}

#[test]
fn going_back_drops_an_untouched_field_under_any_name() {
    data! {
        struct Reusing { fees: i64, charges: i64, balance: i64 }
        struct Noting { note: i64, charges: i64, balance: i64 }
    }
    impl Fields for Reusing {
        const HANDLERS: u64 = 7;
    }
    impl Fields for Noting {
        const HANDLERS: u64 = 8;
    }

    let disk = stopped_first();
    rename::<Reusing>(&disk, &[("Bank.fees", "charges")]);
    assert_eq!(fields::<First>(&disk.fork()), First { balance: 297, fees: 3 });
    rename::<Noting>(&disk, &[("Bank.fees", "note")]);
    assert_eq!(fields::<First>(&disk), First { balance: 297, fees: 3 });
}

#[test]
fn going_back_compares_a_field_with_the_default_of_its_own_type() {
    mod old {
        use super::*;
        data! { pub(super) enum Op { #[default] Skip, Put { key: i64 } } }
    }
    data! { enum Op { #[default] Skip, Put { key: i64, ttl: i64 } } }
    data! { struct Later { value: Op } }
    impl Fields for Later {
        const HANDLERS: u64 = 7;
        const DEFAULTS: &'static [FieldDefault] = &[
            FieldDefault::new("Op", "Put", "ttl", || encoded(&0_i64)),
            FieldDefault::new("Cmd", "Put", "ttl", || encoded(&60_i64)),
        ];

        fn deposit(&mut self, _: i64) {
            self.value = Op::Put { key: 1, ttl: 60 };
        }
    }

    let disk = storing(old::Op::Put { key: 1 });
    rename::<Later>(&disk, &[]);
    assert_eq!(fields::<One<old::Op, 4>>(&disk.fork()).value, old::Op::Put { key: 1 });
    stop(run::<Later>(&disk)).unwrap();
    assert!(refusal::<One<old::Op, 4>>(&disk).contains("`Put.ttl` (1 value) does not fit"));
}

#[test]
fn going_back_restores_the_names_in_a_folder_that_the_later_program_has_created() {
    data! { struct Swapped { balance: i64, fees: i64 } }
    impl Fields for Swapped {
        const HANDLERS: u64 = 7;
        const PREDECESSOR: Option<Predecessor> = Some(Predecessor::of::<Member<First>>());
        const RENAMED: &'static [(&'static str, &'static str)] =
            &[("Bank.balance", "fees"), ("Bank.fees", "balance")];
    }

    let disk = created(Swapped { balance: 2, fees: 1 });
    assert_eq!(fields::<First>(&disk), First { balance: 1, fees: 2 });
}
