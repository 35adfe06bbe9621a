use super::*;
use crate::disk::Simulated;

type Node = Folders<Simulated>;

fn open(disk: &Simulated, mark: u64, is_new: bool) -> Node {
    Folders::open(disk.clone(), mark, is_new).unwrap()
}

fn running(mark: u64) -> Node {
    open(&Simulated::new(0), mark, false)
}

/// Lets `b` show its folder to `a`, and returns whether it may take part.
fn meets(a: &mut Node, b: &mut Node, is_new: bool, relies_on: bool) -> bool {
    let is_accepted = a.judge(&b.standing("b", is_new, &[]), false, relies_on, &[]).unwrap().is_ok();
    if is_accepted {
        b.shown().unwrap();
    }
    is_accepted
}

#[test]
fn a_folder_goes_on_through_restarts() {
    let (mut a, disk) = (running(1), Simulated::new(0));
    for mark in 0..3 * MARKS as u64 {
        assert!(meets(&mut a, &mut open(&disk, mark, mark == 0), mark == 0, true), "start {mark}");
        if mark % 5 == 0 {
            // Nobody sees this start.
            open(&disk, 1000 + mark, false);
        }
    }
}

#[test]
fn new_folders_and_old_copies_are_recognized() {
    let (mut a, disk) = (running(1), Simulated::new(0));
    assert!(meets(&mut a, &mut open(&disk, 2, true), true, true));
    let copy = disk.fork();
    assert!(meets(&mut a, &mut open(&disk, 3, false), false, true));
    for mark in 4..40 {
        assert!(!meets(&mut a, &mut open(&copy, mark, false), false, true), "a copy at its start {mark}");
    }
    let mut new = open(&Simulated::new(0), 50, true);
    assert!(!meets(&mut a, &mut new, true, true));
    // A node that nobody relies on may come back without its data.
    assert!(meets(&mut a, &mut new, true, false));
    assert!(!meets(&mut a, &mut open(&disk, 6, false), false, false), "the folder that was replaced");
}

#[test]
fn a_node_that_missed_a_replacement_accepts_it_once_it_has_joined() {
    let (mut leader, mut away, mut b) = (running(1), running(2), running(3));
    assert!(meets(&mut leader, &mut b, false, true) && meets(&mut away, &mut b, false, true));
    let mut new = open(&Simulated::new(0), 4, true);
    assert!(meets(&mut leader, &mut new, true, false));
    new.join("b", &leader.standing("a", false, &[])).unwrap();
    assert!(meets(&mut leader, &mut new, false, true) && !meets(&mut away, &mut new, false, true));
    new.joined().unwrap();
    assert!(meets(&mut away, &mut new, false, true) && !meets(&mut away, &mut b, false, true));
}

#[test]
fn a_promise_binds_the_folder_and_its_company() {
    let (mut a, b) = (running(1), running(2));
    a.admit_program(&[5, 6], ["b"].into_iter()).unwrap();
    let talks = |a: &Node, theirs: &[u64]| a.judge_program(&b.standing("b", false, theirs), &[5, 6]).is_ok();
    assert!(talks(&a, &[5]) && talks(&a, &[5, 7]) && !talks(&a, &[6]));
    assert!(a.admit_program(&[5], [].into_iter()).is_ok(), "one node can go back");
    assert!(a.admit_program(&[6], [].into_iter()).is_err(), "other handlers would rewrite the past");
    a.promise(&[5, 6]).unwrap();
    assert!(talks(&a, &[5, 6, 7]) && !talks(&a, &[5]) && !talks(&a, &[5, 7]));
    assert!(a.admit_program(&[5], [].into_iter()).is_err());
}

#[test]
fn restored_clusters_stay_apart() {
    let restored = |backup, me, random| {
        let disk = Simulated::new(0);
        Folders::restore(disk.clone(), backup, me, &["a", "b"], &[], random).unwrap();
        open(&disk, random, false)
    };
    let (mut a, mut b, mut again) = (restored(7, "a", 10), restored(7, "b", 20), restored(7, "b", 30));
    assert_ne!(b.epoch(), again.epoch());
    assert!(!meets(&mut a, &mut running(2), true, true), "the folder of `b` is not empty");
    assert!(meets(&mut a, &mut b, false, true));
    assert!(!meets(&mut a, &mut again, false, true), "`b` has run since");
    assert!(!meets(&mut a, &mut restored(8, "b", 40), false, true), "another backup");
    assert!(!meets(&mut running(4), &mut b, false, true), "another cluster");
}

#[test]
fn two_restores_of_a_backup_stay_apart_though_their_nodes_have_never_met() {
    let restored = |me, random| {
        let disk = Simulated::new(0);
        Folders::restore(disk.clone(), 7, me, &["a", "b", "c"], &[], random).unwrap();
        open(&disk, random, false)
    };
    let accepts = |own: &mut Node, name, other: &Node| {
        own.judge(&other.standing(name, false, &[]), false, true, &[]).unwrap()
    };
    let (mut b, mut c, unused) = (restored("b", 10), restored("c", 20), restored("c", 30));
    assert_ne!(restored("a", 30).epoch(), unused.epoch(), "each folder has its own");
    accepts(&mut b, "a", &restored("a", 10)).unwrap();
    accepts(&mut c, "a", &restored("a", 20)).unwrap();
    assert!(accepts(&mut b, "c", &c).unwrap_err().explain("c", true).contains("restored more than once"));
    accepts(&mut b, "c", &unused).unwrap();
}

#[test]
fn a_replacement_is_accepted_by_a_node_that_has_seen_more_starts_than_the_leader() {
    let (mut leader, mut away, disk) = (running(1), running(2), Simulated::new(0));
    assert!(meets(&mut leader, &mut open(&disk, 3, false), false, true));
    (4..9).for_each(|mark| assert!(meets(&mut away, &mut open(&disk, mark, false), false, true)));
    let mut new = open(&Simulated::new(0), 9, true);
    assert!(meets(&mut leader, &mut new, true, false));
    new.join("b", &leader.standing("a", false, &[])).unwrap();
    new.joined().unwrap();
    assert!(meets(&mut away, &mut new, false, true));
}

#[test]
fn a_folder_refuses_another_first_state_of_a_promised_logic() {
    let admits =
        |node: &mut Node, own: &[(u64, u64)]| node.admit_first_states(FirstStates(own.to_vec())).is_ok();
    let mut a = running(1);
    a.promise(&[5]).unwrap();

    assert!(admits(&mut a, &[(5, 10)]), "a folder of an earlier release does not say");
    assert!(!admits(&mut a, &[(5, 500)]));
    assert!(admits(&mut a, &[(5, 10), (6, 1)]) && admits(&mut a, &[(5, 10), (6, 2)]));

    a.promise(&[5, 6]).unwrap();
    assert!(!admits(&mut a, &[(5, 10), (6, 1)]), "a new field has another initial value");
    assert!(admits(&mut a, &[(5, 0), (6, 2)]), "an upgrade of a crate of an earlier release does not say");
}

#[test]
fn a_node_that_a_program_has_removed_can_be_added_again() {
    let mut a = running(1);
    assert!(meets(&mut a, &mut running(2), false, true));
    let mut added = open(&Simulated::new(0), 3, true);

    a.retain_nodes(&["b", "a"]).unwrap();
    assert!(!meets(&mut a, &mut added, true, true));
    a.retain_nodes(&["a"]).unwrap();
    assert!(meets(&mut a, &mut added, true, true));
}

#[test]
fn a_node_can_be_added_to_a_restored_cluster() {
    let mut a = Folders::restore(Simulated::new(0), 7, "a", &["a"], &[], 10).unwrap();
    let mut added = open(&Simulated::new(0), 3, true);
    assert!(meets(&mut a, &mut added, true, true) && !meets(&mut a, &mut added, false, true));

    added.adopt_backup(7).unwrap();
    assert!(meets(&mut a, &mut added, false, true));
}
