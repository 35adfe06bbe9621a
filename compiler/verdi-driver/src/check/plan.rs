//! Flags as the features of a [`Plan`], and what it leaves out in words.

use crate::options::{CheckOptions, CollapseUse, EngineKind, SearchOrder, SymmetryUse};
use anyhow::bail;
use verdi_core::{Program, Span};
use verdi_diagnostics::{Diagnostic, codes};
use verdi_explore::{Feature, LeftOut, Plan};

/// What the flags want of a search.
pub(super) fn wanted(options: &CheckOptions) -> [(Feature, bool); 17] {
    let is_auto = options.reduce || options.collapse == CollapseUse::Auto;
    [
        (Feature::Interpreter, options.engine == EngineKind::Interp),
        (Feature::DepthFirst, options.search == SearchOrder::Dfs),
        (Feature::RandomRuns, matches!(options.search, SearchOrder::Random(_))),
        (Feature::Swarm, matches!(options.search, SearchOrder::Swarm(_))),
        (Feature::Disk, options.disk.is_some()),
        (Feature::Checkpoint, options.checkpoint.is_some() || options.resume.is_some()),
        (Feature::Hosts, options.hosts.is_some()),
        (Feature::Collapse, matches!(options.collapse, CollapseUse::Drops | CollapseUse::Duplicates)),
        (Feature::CollapseIfSound, is_auto),
        (Feature::DeadPackets, options.collapse == CollapseUse::Dead),
        (Feature::DeadPacketsIfWorthwhile, is_auto),
        (Feature::FutileSteps, is_auto),
        (Feature::PromptAnswers, is_auto),
        // Which sort of symmetry it is depends on the analysis.
        (Feature::Symmetry, options.symmetry != SymmetryUse::Off),
        (Feature::WiderSymmetry, true),
        (Feature::SecondTry, true),
        (Feature::WorldLimit, options.worlds_max.is_some()),
    ]
}

/// The plan for the search of a program.
pub(super) fn plan(program: &Program, options: &CheckOptions) -> Plan {
    let has_liveness = program.properties.values().any(|property| property.kind.is_live());
    Plan::new(wanted(options).into_iter().chain([
        (Feature::Liveness, has_liveness),
        (Feature::History, program.keeps_trace),
        (Feature::Ordered, program.ordered.is_some()),
        (Feature::Beginning, program.prefix.is_some()),
        (Feature::Clocks, program.clocks.is_some()),
        (Feature::EndlessTime, super::time::is_endless(program)),
        (Feature::Waits, program.chooses_or_releases()),
    ]))
}

/// Whether the flags choose the fast search.
pub(super) fn is_fast(options: &CheckOptions) -> bool {
    Plan::new(wanted(options)).is_fast()
}

/// Checks that the flags go together.
///
/// # Errors
/// Two of them do not.
pub(crate) fn validate(options: &CheckOptions) -> anyhow::Result<()> {
    match Plan::new(wanted(options)).conflict() {
        Some(conflict) => bail!("{}, because {}", cannot_be_combined(conflict), conflict.reason),
        None => Ok(()),
    }
}

/// The error for a flag that does not go with the program of the check at `span`.
pub(super) fn conflict(plan: &Plan, program: &Program, span: Span) -> Option<Diagnostic> {
    let error =
        Diagnostic::error(codes::V0706, span, cannot_be_combined(plan.conflict()?)).label("in this check");
    let is_live = plan.conflict()?.obstacle == Feature::Liveness;
    let live = program.properties.values().find(|property| is_live && property.kind.is_live());
    Some(live.into_iter().fold(error, |error, live| {
        error.also(live.span, format!("`{}` is a claim about whole runs", live.name))
    }))
}

fn cannot_be_combined(LeftOut { feature, obstacle, .. }: LeftOut) -> String {
    format!("{} cannot be combined with {}", name(feature), name(obstacle))
}

/// A note for each reason for which some of the features that the user has asked for are left out.
pub(super) fn notes(plan: &Plan, is_asked: impl Fn(Feature) -> bool) -> Vec<String> {
    let asked: Vec<&LeftOut> = plan.left_out.iter().filter(|left_out| is_asked(left_out.feature)).collect();
    let note = |same: &[&LeftOut]| {
        let names: Vec<&str> = same.iter().map(|left_out| name(left_out.feature)).collect();
        let LeftOut { obstacle, reason, .. } = same[0];
        format!("with {}, the search goes without {}: {reason}", name(*obstacle), names.join(" or "))
    };
    asked.chunk_by(|one, next| (one.obstacle, one.reason) == (next.obstacle, next.reason)).map(note).collect()
}

/// What the user knows a feature as.
fn name(feature: Feature) -> &'static str {
    match feature {
        Feature::Liveness => "a liveness property",
        Feature::History => "a property that reads `trace`",
        Feature::WorldRules => "a rule that reads the world",
        Feature::Waits => "`await`, `choose`, `ordered` or a fair handler",
        Feature::PromptAnswers => "answers that arrive at once",
        Feature::Clocks => "`clocks`",
        Feature::EndlessTime => "`clocks` without `bound tick`",
        Feature::Ordered => "`ordered`",
        Feature::Beginning => "`from`",
        Feature::PacketContents => "a property that reads the packets",
        Feature::Refinement => "`refines`",
        Feature::Interpreter => "`--engine interp`",
        Feature::DepthFirst => "`--search dfs`",
        Feature::RandomRuns => "random runs",
        Feature::Swarm => "`--swarm`",
        Feature::Disk => "`--disk`",
        Feature::Checkpoint => "`--checkpoint` or `--resume`",
        Feature::Hosts => "`--hosts`",
        Feature::WorldLimit => "`--max-worlds`",
        Feature::Collapse => "`--collapse`",
        Feature::CollapseIfSound => "leaving out drops and duplicates",
        Feature::DeadPackets => "`--collapse dead`",
        Feature::DeadPacketsIfWorthwhile => "removing dead packets",
        Feature::FutileSteps => "skipping futile steps",
        Feature::Symmetry | Feature::AutomaticSymmetry | Feature::Columns => "symmetry",
        Feature::WiderSymmetry => "a part of its symmetry",
        Feature::Symbolic | Feature::SymbolicRuns => "`--symbolic`",
        Feature::SecondTry => "a second try",
        Feature::Words => "packed worlds",
        Feature::MoreParents => "recording the way to expected runs",
        Feature::Tickets => "calls",
    }
}
