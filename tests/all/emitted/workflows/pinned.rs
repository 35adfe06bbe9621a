//! Edits that version 0.4.0 has accepted although they lost or repeated work, or has refused without a
//! reason.

use super::changes::{Change, RENAME_INTERNAL_FIELD, RENAME_TIMER};
use super::deadlines;
use super::operator::{Operator, Passage, Plan, Report};
use super::program::{Intake, Step, Workflow};
use super::upgrade::{Edit, Originals, Upgrade};
use crate::emitted::advice::misfits_in;
use crate::emitted::stored::shared::build_once;
use crate::emitted::stored::{Executable, ProgramId, Programs};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

const AT_APPROVAL: &str = "Office, on input File, after condition";

/// The programs of all tests of workflows that always run. Compiling them together saves most of the time.
#[derive(Serialize, Deserialize)]
pub(super) struct Shared {
    upgrades: BTreeMap<String, Result<Upgrade, String>>,
    /// The program of the tests of deadlines, and its upgrade.
    pub(super) alarms: [ProgramId; 2],
}

pub(super) fn shared_programs() -> (Executable, Shared) {
    build_once("workflows", |programs: &mut Programs| {
        let mut originals = Originals::default();
        let upgrades =
            edits().map(|(name, edit)| (name.to_owned(), originals.upgrade(programs, &edit, false)));
        Shared { upgrades: upgrades.into(), alarms: deadlines::add_programs(programs) }
    })
}

fn edits() -> [(&'static str, Edit); 11] {
    let claims = Workflow::new(Intake::Handler, &[Step::Approval, Step::Pay]);
    let claims = Workflow { has_reusable_bank: true, has_audit: true, ..claims };
    let by_message = Workflow::new(Intake::Handler, &[Step::Approval, Step::Transfer]);
    let at_once = Workflow::new(Intake::Handler, &[Step::Transfer]);
    let letters = Workflow::new(Intake::Batch, &[Step::Transfer]);
    let recovering = Workflow { is_logged: false, has_reboot: true, ..letters.clone() };
    let with_fee = [Step::Approval, Step::Fee, Step::Pay];

    [
        ("internal_field_renamed", edit(&claims, RENAME_INTERNAL_FIELD, &claims.steps)),
        ("restored_at_another_wait", edit(&claims, Change::InsertWait, &with_fee)),
        ("last_wait_removed", edit(&by_message, Change::RemoveWait, &at_once.steps)),
        ("first_wait_rolled_back", edit(&at_once, Change::InsertWait, &by_message.steps)),
        ("logged_removed", edit(&claims, Change::RemoveLogged, &claims.steps)),
        ("logged_added", edit(&recovering, Change::AddLogged, &letters.steps)),
        ("timer_renamed", edit(&letters, RENAME_TIMER, &letters.steps)),
        ("timer_made_periodic", edit(&letters, Change::MakePeriodic, &letters.steps)),
        ("field_filled_on_reboot", edit(&letters, Change::FillOnReboot, &letters.steps)),
        ("fix_refused", edit(&claims, Change::FixAudit, &claims.steps)),
        ("edit_elsewhere_refused", edit(&claims, Change::EditBank, &claims.steps)),
    ]
}

/// The generated edit that results in some steps.
fn edit(old: &Workflow, change: Change, steps: &[Step]) -> Edit {
    let new = change.candidates(old).into_iter().find(|new| new.steps == steps).unwrap();
    Edit { old: old.clone(), change, new }
}

/// Deploys an edit by every plan. Returns the report of one of them.
fn deploy(name: &str, reported: Plan) -> Report {
    let (executable, shared) = shared_programs();
    let (_, edit) = edits().into_iter().find(|(known, _)| *known == name).unwrap();
    let upgrade = shared.upgrades[name].as_ref().unwrap_or_else(|fault| panic!("{fault}"));

    let reports = Plan::ALL.map(|plan| {
        let report = Operator::new(&executable, &edit, upgrade, plan, 0).run();
        (plan, report.unwrap_or_else(|fault| panic!("{plan:?}: {fault}")))
    });
    reports.into_iter().find(|(plan, _)| *plan == reported).unwrap().1
}

#[track_caller]
fn assert_accepted(passage: &Passage) {
    assert!(passage.refusals.is_empty(), "{passage:?}");
}

/// Requires that a name was refused, and that `--rename` has sufficed.
#[track_caller]
fn assert_renamed(passage: &Passage, name: &str) {
    assert!(is_refused_for(passage, name) && !passage.has_waited, "{passage:?}");
}

/// Requires that a wait was refused until its handlers had ended.
#[track_caller]
fn assert_postponed(passage: &Passage, wait: &str) {
    assert!(is_refused_for(passage, wait) && passage.has_waited && passage.has_arrived, "{passage:?}");
}

fn is_refused_for(passage: &Passage, name: &str) -> bool {
    passage.refusals.iter().any(|refusal| misfits_in(refusal).contains(&name))
}

#[test]
fn a_renamed_internal_field_is_refused_until_it_is_named() {
    assert_renamed(&deploy("internal_field_renamed", Plan::Stop).upgrade, "Bank._paid");
}

#[test]
fn a_restored_handler_goes_on_after_its_own_call() {
    assert_accepted(&deploy("restored_at_another_wait", Plan::Restore).upgrade);
}

#[test]
fn the_last_wait_is_not_removed_while_handlers_wait() {
    assert_postponed(&deploy("last_wait_removed", Plan::Stop).upgrade, AT_APPROVAL);
}

#[test]
fn the_first_wait_is_not_rolled_back_while_handlers_wait() {
    assert_postponed(&deploy("first_wait_rolled_back", Plan::Stop).rollback.unwrap(), AT_APPROVAL);
}

#[test]
fn logged_is_not_removed_while_handlers_wait() {
    assert_postponed(&deploy("logged_removed", Plan::Stop).upgrade, AT_APPROVAL);
}

#[test]
fn adding_logged_runs_on_reboot() {
    assert_accepted(&deploy("logged_added", Plan::Stop).upgrade);
}

#[test]
fn a_renamed_timer_is_refused_until_it_is_named() {
    assert_renamed(&deploy("timer_renamed", Plan::Stop).upgrade, "Office.batch");
}

#[test]
fn a_timer_that_has_become_periodic_starts() {
    assert_accepted(&deploy("timer_made_periodic", Plan::Idle).upgrade);
}

#[test]
fn a_field_is_filled_by_an_input_and_not_on_reboot() {
    assert_accepted(&deploy("field_filled_on_reboot", Plan::Stop).upgrade);
}

#[test]
fn the_fix_for_a_failing_timer_starts_while_handlers_wait() {
    assert_accepted(&deploy("fix_refused", Plan::Stop).upgrade);
}

#[test]
fn an_edit_of_another_node_leaves_handlers_waiting() {
    assert_accepted(&deploy("edit_elsewhere_refused", Plan::Stop).upgrade);
}
