//! Checks whose instance a proof does not cover. A claim of such a check is never called proved.

use super::instances::has_setting_of;
use super::subject::{Target, claims_to_hold};
use super::{ProofReport, ProofVerdict, ProveOptions};
use crate::prepare::prepare;
use crate::session::Session;
use smol_str::SmolStr;
use std::fmt::{self, Display};
use verdi_hir::hir::{Check, Domain, ExprKind, Program, SystemId, TestStep, TestStepKind, Ty};
use verdi_hir::lower;
use verdi_prove::Arguments;

/// Why a proof says nothing of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Uncovered {
    /// The check has no node of some kind.
    NoNodes,
    /// The check may give this input, which a proof by hand leaves out.
    Input(SmolStr),
}

impl Display for Uncovered {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoNodes => f.write_str("proofs require at least one node of each kind"),
            Self::Input(name) => {
                write!(f, "the proof covers only runs without the input `{name}`, which this check allows")
            }
        }
    }
}

impl Uncovered {
    /// `None` if the proofs of a report cover a check of their system.
    pub(super) fn of(
        session: &Session,
        system: SystemId,
        check: &Check,
        report: &ProofReport,
    ) -> Option<Self> {
        let program = &session.program;
        let inputs = (0..).zip(&program.systems[system].members.inputs);
        let mut left_out = inputs.filter(|(_, input)| report.limits.without.contains(&input.name));
        match left_out.find(|(at, _)| !never_gives(program, check, *at)) {
            Some((_, input)) => Some(Self::Input(input.name.clone())),
            None => lacks_assumed_nodes(session, system, check).then_some(Self::NoNodes),
        }
    }
}

/// Whether a check has no node of a kind for which proofs assume one. They cover an expression that is zero.
fn lacks_assumed_nodes(session: &Session, system: SystemId, check: &Check) -> bool {
    let system = &session.program.systems[system];
    let Ok(prepared) = prepare(session, check, &lower::Options::default()) else { return false };
    let mut kinds = system.members.kinds.values().zip(prepared.lowered.program.kinds.values());
    // The proof of a transformer assumes nodes whatever their number is written as.
    kinds.any(|(declared, lowered)| {
        lowered.nodes.is_empty() && (declared.is_counted_by_parameter() || system.transformed.is_some())
    })
}

/// The checks that a report of a target is taken to speak of.
pub(super) fn checks_of<'s>(
    session: &'s Session,
    options: &ProveOptions,
    target: &Target<'_>,
) -> Vec<&'s Check> {
    let is_meant = |check: &&Check| {
        has_setting_of(session, target, check)
            && (options.under.is_some() || check.network == Some(target.network))
            && (target.arguments.is_empty()
                || Arguments::of(&session.program, &check.subject) == target.arguments)
    };
    session.checks().filter(is_meant).collect()
}

/// Makes each proved row inconclusive that an uncovered check claims, and says why.
pub(super) fn withdraw(
    session: &Session,
    options: &ProveOptions,
    target: &Target<'_>,
    report: &mut ProofReport,
) {
    let members = &session.program.systems[target.system].members;
    for check in checks_of(session, options, target) {
        let is_claimed = |name: &str| claims_to_hold(members, check, name);
        if !report.properties.iter().any(|row| row.is_proved() && is_claimed(&row.name)) {
            continue;
        }
        let Some(why) = Uncovered::of(session, target.system, check, report) else { continue };

        for row in report.properties.iter_mut().filter(|row| row.is_proved() && is_claimed(&row.name)) {
            row.verdict = ProofVerdict::Inconclusive(None);
        }
        let remedy = match &why {
            Uncovered::NoNodes => "Use `verdic check` for it.".to_owned(),
            Uncovered::Input(name) => format!("Leave out `{name}` there with `only`, or use `verdic check`."),
        };
        report
            .notes
            .push(format!("There is a proof, but not for the check \"{}\": {why}. {remedy}", check.title));
    }
}

/// Whether neither a check nor the test that it begins with gives the input at a position.
fn never_gives(program: &Program, check: &Check, input: u32) -> bool {
    let is_empty = |it: &Domain| matches!(&it.values.body.kind, ExprKind::List(values) if values.is_empty());
    let gives_others = |step: &TestStep| match &step.kind {
        TestStepKind::Input { input: given, .. } => {
            matches!(given.body.kind, ExprKind::Make(ctor, _) if ctor.tag() != input)
        }
        TestStepKind::Rule { args, .. } => args.iter().all(|it| it.body.ty != Ty::Invocation),
        TestStepKind::Expect(_) | TestStepKind::Claim { .. } | TestStepKind::Start => true,
        TestStepKind::Packet { .. } | TestStepKind::Timeout { .. } => true,
    };
    let mut steps = check.from.iter().filter_map(|from| program.test_of(from)).flat_map(|test| &test.steps);
    (check.leaves_out(input) || check.domains.iter().any(|it| it.input == input && is_empty(it)))
        && steps.all(gives_others)
}
