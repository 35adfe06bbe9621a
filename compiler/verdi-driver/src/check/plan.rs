//! A request as the features of a [`Plan`], and what it leaves out as errors and notes.

use super::request::{Groups, Method, Request, Wanted};
use crate::notes::{Note, SetupNote, feature_name};
use crate::options::{CollapseUse, EngineKind, ZoneUse};
use anyhow::bail;
use verdi_core::{Program, PropertyKind, Span};
use verdi_diagnostics::{Diagnostic, codes};
use verdi_explore::{Feature, LeftOut, Order, Plan, WaitReduction};

/// The features of a request with some reductions.
pub(super) fn requested(request: &Request, wanted: Wanted) -> [(Feature, bool); 19] {
    let is_auto = wanted.collapse == CollapseUse::Auto;
    [
        (Feature::Interpreter, request.engine == EngineKind::Interp),
        (Feature::DepthFirst, request.base.search == Order::DepthFirst),
        (Feature::RandomRuns, matches!(request.method, Method::Random(_))),
        (Feature::Swarm, matches!(request.method, Method::Bitstate { .. })),
        (Feature::ZonesOnly, request.zones == ZoneUse::Only),
        (Feature::AllWorlds, wanted.waits == WaitReduction::Never || request.base.count_all),
        (Feature::Coverage, request.measures_coverage),
        (Feature::Disk, request.storage.disk.is_some()),
        (Feature::Checkpoint, request.storage.has_checkpoint()),
        (Feature::Hosts, request.storage.hosts.is_some()),
        (Feature::Collapse, matches!(wanted.collapse, CollapseUse::Drops | CollapseUse::Duplicates)),
        (Feature::CollapseIfSound, is_auto),
        (Feature::DeadPackets, wanted.collapse == CollapseUse::Dead),
        (Feature::DeadPacketsIfWorthwhile, is_auto),
        (Feature::FutileSteps, is_auto),
        (Feature::ReducedWaits, wanted.waits != WaitReduction::Never),
        (Feature::EagerSteps, true),
        // Which sort of symmetry it is depends on the analysis.
        (Feature::Symmetry, wanted.symmetry != Groups::None),
        (Feature::SecondTry, true),
    ]
}

/// The features of the search of a program.
pub(super) fn features(program: &Program, request: &Request, wanted: Wanted) -> Vec<(Feature, bool)> {
    let has_liveness = program.properties.values().any(|property| property.kind.needs_graph());
    // The abstract search reports runtime errors as answers to this property.
    let has_no_fault = program.properties.values().any(|property| property.kind == PropertyKind::NoFault);
    let of_program = [
        (Feature::Zones, request.zones == ZoneUse::Auto && program.clocks.is_some()),
        (Feature::Abstract, has_no_fault),
        (Feature::Rounds, request.has_rounds),
        (Feature::Ids, wanted.symmetry != Groups::None),
        (Feature::DomainValues, wanted.symmetry != Groups::None && program.calls.is_some()),
        (Feature::Pruning, wanted.slices && program.calls.is_some()),
        (Feature::Slicing, wanted.slices && program.calls.is_some()),
        (Feature::Deadlocks, program.properties.values().any(|it| it.kind == PropertyKind::NoDeadlock)),
        (Feature::TimeHorizon, has_liveness && super::time::ticks_max(program).is_some()),
        (Feature::Skew, program.clocks.as_ref().is_some_and(|clocks| clocks.skew > 0)),
        (Feature::DepthBound, program.depth_max.is_some()),
        (Feature::Liveness, has_liveness),
        (Feature::History, program.keeps_trace),
        (Feature::Ordered, program.ordered.is_some()),
        (Feature::Beginning, program.prefix.is_some()),
        (Feature::Clocks, program.clocks.is_some()),
        (Feature::EndlessTime, super::time::is_endless(program)),
        (Feature::Waits, program.chooses_or_releases()),
    ];
    requested(request, wanted).into_iter().chain(of_program).collect()
}

/// The plan for the search of a program as it was requested.
pub(super) fn of(program: &Program, request: &Request) -> Plan {
    Plan::new(features(program, request, request.reductions))
}

/// Checks that the parts of a request go together.
///
/// # Errors
/// Two of them do not.
pub(super) fn validate(request: &Request) -> anyhow::Result<()> {
    match Plan::new(requested(request, request.reductions)).conflict() {
        Some(conflict) => bail!("{}, because {}", cannot_be_combined(conflict), conflict.reason),
        None => Ok(()),
    }
}

/// The error for a flag that does not go with the program of the check at `span`.
pub(super) fn conflict(plan: &Plan, program: &Program, span: Span) -> Option<Diagnostic> {
    let error =
        Diagnostic::error(codes::V0706, span, cannot_be_combined(plan.conflict()?)).label("in this check");
    let is_live = plan.conflict()?.obstacle == Feature::Liveness;
    let live = program.properties.values().find(|property| is_live && property.kind.needs_graph());
    Some(live.into_iter().fold(error, |error, live| {
        let why = if live.kind.is_settled() {
            "uses `settled`, which depends on every possible later step"
        } else {
            "is a claim about whole runs"
        };
        error.also(live.span, format!("`{}` {why}", live.name))
    }))
}

fn cannot_be_combined(LeftOut { feature, obstacle, .. }: LeftOut) -> String {
    format!("{} cannot be combined with {}", feature_name(feature), feature_name(obstacle))
}

/// A note for each reason for which some of the features that the user has asked for are left out.
pub(super) fn notes(plan: &Plan, is_asked: impl Fn(Feature) -> bool) -> Vec<Note> {
    let asked: Vec<&LeftOut> = plan.left_out.iter().filter(|left_out| is_asked(left_out.feature)).collect();
    let note = |same: &[&LeftOut]| {
        let LeftOut { obstacle, reason, .. } = *same[0];
        Note::Setup(SetupNote::LeftOut {
            features: same.iter().map(|left_out| left_out.feature).collect(),
            obstacle,
            reason,
        })
    };
    asked.chunk_by(|one, next| (one.obstacle, one.reason) == (next.obstacle, next.reason)).map(note).collect()
}
