//! A check whose search has ended, and the short searches of its variants. Each has an agenda of its own.

use crate::check::agenda::decide_properties;
use crate::check::first_worlds::limit_first_worlds;
use crate::check::prepare::prepare;
use crate::check::reductions::Reductions;
use crate::check::request::Request;
use crate::check::result::SearchResult;
use crate::check::rows::row;
use crate::check::search::target::{Search, defers_first_worlds};
use crate::options::{CheckOptions, ZoneUse};
use crate::reporter::Reporter;
use crate::results::{Row, Verdict};
use crate::session::Session;
use std::sync::Arc;
use verdi_explore::WaitReduction;
use verdi_hir::hir::{self, ClaimKind};
use verdi_hir::lower;

/// The most worlds of a repeated check. They take about a second at most.
pub(super) const WORLDS_MAX: u64 = 100_000;

/// A check whose search has ended.
#[derive(Clone, Copy)]
pub(crate) struct FollowUp<'a> {
    pub(crate) session: &'a Session,
    pub(crate) check: &'a hir::Check,
    pub(crate) lowering: &'a lower::Options,
    pub(crate) request: &'a Request,
    pub(crate) result: &'a SearchResult,
}

/// A variant of a check that has been searched.
pub(super) struct Variant {
    pub(super) result: SearchResult,
    /// One for each property.
    pub(super) rows: Vec<Row>,
}

impl FollowUp<'_> {
    /// A short search of a variant of the check, with ticks. `None` if it is refused.
    pub(super) fn repeat(
        self,
        check: hir::Check,
        lowering: &lower::Options,
        worlds_max: u64,
    ) -> Option<Variant> {
        let options =
            CheckOptions { worlds_max: Some(worlds_max), zones: ZoneUse::Off, ..CheckOptions::default() };
        let mut request = Request::new(&options, &Unobserved).for_check(&check);
        request.reductions.waits = WaitReduction::Always;
        request.base.budget = self.request.base.budget.clone();
        request.base.memory_max = self.request.base.memory_max;
        self.search(check, lowering, request)
    }

    /// Searches a variant of the check without its refinements. `None` if it is refused.
    pub(super) fn search(
        self,
        mut check: hir::Check,
        lowering: &lower::Options,
        request: Request,
    ) -> Option<Variant> {
        let Self { session, .. } = self;
        check.claims.retain(|claim| !matches!(claim.kind, ClaimKind::Refines(..)));
        let request = &Request { wants_advice: false, has_rounds: false, watched: None, ..request };
        let budget = &request.base.budget;
        let prepared = budget.spend(|| prepare(session, &check, lowering)).ok()?.ok()?;

        let program = Arc::new(prepared.lowered.program);
        let reductions = Reductions::of(&program, request, request.reductions, check.span).ok()?;
        if request.zones != ZoneUse::Only && !defers_first_worlds(&program, &check, request) {
            limit_first_worlds(&program, &check, budget).ok()?;
        }

        let network = &prepared.network;
        let search = Search {
            request,
            check: &check,
            files: &session.files,
            title: &check.title,
            network,
            with_clocks: None,
        };
        let result = decide_properties(search, &program, &reductions, &mut Unobserved).ok()?;
        let rows =
            program.properties.keys().map(|id| row(session, &result, id, self.request.layer)).collect();
        Some(Variant { result, rows })
    }
}

struct Unobserved;

impl Reporter for Unobserved {
    fn takes_advice(&self) -> bool {
        false
    }
}

/// Whether a complete search has found no violation.
pub(super) fn is_pass(row: &Row) -> bool {
    matches!(row.verdict, Verdict::Exhaustive | Verdict::Bounded)
}

/// Makes a verdict inconclusive.
pub(super) fn withdraw(row: &mut Row, reason: String) {
    row.verdict = Verdict::Inconclusive;
    row.expected = false;
    row.reason = Some(reason);
}
