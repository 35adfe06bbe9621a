//! What reports say of the clocks of a proof, and when clocks make no difference.

use verdi_core::Micros;
use verdi_hir::hir::{Expr, ExprKind, Network, Program, PropertyKind, System};
use verdi_hir::lower::fired_timer;
use verdi_hir::visit::{TreeNode, preorder_with_calls};
use verdi_prove::Assumed;

/// The arguments of `clocks` that are given, and the bound on slips: each with its name.
fn settings(Assumed { skew_us, slips, delay_us, late_us }: Assumed) -> Vec<(&'static str, String)> {
    let durations = [("skew", Some(skew_us).filter(|us| *us > 0)), ("delay", delay_us), ("late", late_us)];
    let given = durations.into_iter().filter_map(|(name, us)| Some((name, Micros::exact(us?).to_string())));
    let bound = if slips == u64::MAX { "any".to_owned() } else { slips.to_string() };
    given.chain((slips > 0).then_some(("slips", bound))).collect()
}

/// What follows the network in the names of caches and certificates.
pub(super) fn name_part(assumed: Option<Assumed>) -> String {
    let each = |it| settings(it).iter().map(|(name, value)| format!("-{name}-{value}")).collect::<String>();
    assumed.map(|it| format!(".clocks{}", each(it))).unwrap_or_default()
}

/// What follows it in the title of a report.
pub(super) fn title_part(assumed: Assumed) -> String {
    let all = Vec::from_iter(settings(assumed).iter().map(|(name, value)| format!("{name}: {value}")));
    if all.is_empty() { " with clocks".to_owned() } else { format!(" with clocks ({})", all.join(", ")) }
}

/// What proofs assume about time and what they do not, for [`ProofReport::basis`](super::ProofReport::basis).
pub(super) fn basis_part(assumed: Assumed) -> String {
    let clocks = match (Micros::exact(assumed.skew_us), assumed.slips > 0) {
        (Micros { us: 0, .. }, false) => "agree and never slip".to_owned(),
        (skew, false) => format!("are at most {skew} apart and never slip"),
        (Micros { us: 0, .. }, true) => "agree at first and slip any number of times".to_owned(),
        (skew, true) => format!("are at most {skew} apart at first and slip any number of times"),
    };
    format!(
        ", assume clocks that {clocks}, rely on neither `tick`, `delay`, `late` nor the durations of timers"
    )
}

/// What a check assumes and a proof does not, if there is any such thing. It may be why there is no proof.
pub(super) fn unused_note(assumed: Assumed, has_timers: bool) -> Option<String> {
    let unused = [
        (assumed.slips > 0, "the bound on slips"),
        (assumed.delay_us.is_some(), "`delay`"),
        (assumed.late_us.is_some(), "`late`"),
        (has_timers, "the durations of timers and waits"),
    ];
    let unused = Vec::from_iter(unused.into_iter().filter(|it| it.0).map(|it| it.1));
    (!unused.is_empty()).then(|| super::unprovable::caveat(&unused.join(", nor on ")))
}

/// Whether `clocks` only takes runs away from a system: it reads no clock, and the clause adds no rule that fires its timers.
pub(super) fn is_timeless(program: &Program, system: &System, network: &Network) -> bool {
    let mut code: Vec<&Expr> = Vec::new();
    for kind in system.members.kinds.values() {
        code.extend(kind.handlers.iter().flat_map(|it| it.guard.iter().chain([&it.code.body])));
        code.extend(kind.procs.values().map(|it| &it.code.body));
        code.extend(kind.fields.values().map(|it| &it.init.body));
    }
    code.extend(system.members.properties.iter().filter_map(|it| match &it.kind {
        PropertyKind::Invariant { code, .. } => Some(&code.body),
        PropertyKind::Settled { .. } | PropertyKind::LeadsTo(..) | PropertyKind::Eventually(..) => None,
    }));
    let mut reads_clock = false;
    preorder_with_calls(program, code, |it| {
        reads_clock |= matches!(it, TreeNode::Expr(Expr { kind: ExprKind::Now(_), .. }));
    });
    let fires_timers = network.rules.iter().any(|rule| fired_timer(rule).is_some());
    !reads_clock && (fires_timers || system.members.timers.is_empty())
}
