//! The results of proofs.

use super::{Certified, Uncovered, Unprovable, clocks};
use crate::results::Row;
use smol_str::SmolStr;
use verdi_core::{ColdSort, PropertyKind, Span};
use verdi_explore::StopReason;
use verdi_hir::hir::{Check, Members};
use verdi_prove::{Assumed, Limits, Obstacle, Outcome, Refusal, SearchEnd};

/// Names of parameters, each with the text of its argument.
pub type NamedArguments = Vec<(SmolStr, String)>;

/// The results for a system under a network.
#[derive(Clone, Debug)]
pub struct ProofReport {
    /// The system.
    pub system: SmolStr,
    /// Where it is declared.
    pub span: Span,
    /// The network.
    pub network: SmolStr,
    /// What the checks assume about time, if they have `clocks`.
    pub clocks: Option<Assumed>,
    /// The arguments that the results are for.
    pub arguments: NamedArguments,
    /// The other parameters that no number of nodes depends on. A proof covers all their values.
    pub open: Vec<SmolStr>,
    /// Whether a number of nodes depends on a parameter. If not, the results are for the nodes that the system declares.
    pub has_any_size: bool,
    /// Its properties, in source order.
    pub properties: Vec<ProofRow>,
    /// The other claims and the assertions of a proof by hand that have failed, or those that were asked for.
    pub claims: Vec<ProofRow>,
    /// The name of a `refines` among its properties that says nothing about inputs and outputs.
    pub states_only: Option<SmolStr>,
    /// How the search for more invariants ended.
    pub search: SearchEnd,
    /// The invariants that the proofs need besides those of the system.
    pub found: Vec<String>,
    /// Those that a search has found for the arguments of the check, if the report is for all arguments.
    pub(super) found_for_claimed: Option<Vec<String>>,
    /// What cannot be translated in the system or the network, and where it is.
    pub refused: Option<(Span, String)>,
    /// The first run that was found.
    pub counterexample: Option<Box<Counterexample>>,
    /// Whether this run violates an invariant that had a proof, which is a bug of the prover.
    pub is_refuted: bool,
    /// The invariants that are known to have no proof.
    pub unprovable: Vec<Unprovable>,
    /// What the interpreter has computed and the translation excludes, which is a bug of the prover, too.
    pub mistranslated: Option<String>,
    /// The translated branches that have not run in a step that was compared with the interpreter.
    pub unvalidated: Vec<Span>,
    /// Why the work ended early, if it did.
    pub stopped: Option<StopReason>,
    /// What became of the certificates, if there are any.
    pub certified: Option<Certified>,
    /// Whether a step of a small instance can fault. Proofs are about runs without faults.
    pub faults: bool,
    /// What the system requires of its parameters, as it is written. Proofs take it for granted.
    pub assumptions: Vec<String>,
    /// The services that have `strict: false` in all instances that proofs cover.
    pub lenient_services: Vec<SmolStr>,
    /// The inputs that proofs assume not to occur.
    pub limits: Limits,
    /// Why the proofs say nothing of the check that claims them.
    pub uncovered: Option<Uncovered>,
    /// The solvers that the proofs rest on besides the built-in one.
    pub solvers: Vec<&'static str>,
    /// What else is to be known about the results.
    pub notes: Vec<String>,
}

impl ProofReport {
    /// A report without results.
    pub(super) fn new(system: &SmolStr, span: Span, network: &SmolStr) -> Self {
        Self {
            system: system.clone(),
            span,
            network: network.clone(),
            clocks: None,
            arguments: Vec::new(),
            open: Vec::new(),
            has_any_size: true,
            properties: Vec::new(),
            claims: Vec::new(),
            states_only: None,
            search: SearchEnd::Complete,
            found: Vec::new(),
            found_for_claimed: None,
            refused: None,
            counterexample: None,
            is_refuted: false,
            unprovable: Vec::new(),
            mistranslated: None,
            unvalidated: Vec::new(),
            stopped: None,
            certified: None,
            faults: false,
            assumptions: Vec::new(),
            lenient_services: Vec::new(),
            limits: Limits::default(),
            uncovered: None,
            solvers: Vec::new(),
            notes: Vec::new(),
        }
    }

    /// Those of its properties, and then of its claims.
    pub fn rows(&self) -> impl Iterator<Item = &ProofRow> {
        self.properties.iter().chain(&self.claims)
    }

    /// Whether a row is a refinement that is proved for states, but not for inputs and outputs.
    pub fn proves_states_only(&self, row: &ProofRow) -> bool {
        row.is_proved() && self.states_only.as_ref() == Some(&row.name)
    }

    /// Why an inconclusive invariant cannot be proved, if a run shows that.
    pub fn why_unprovable(&self, row: &ProofRow) -> Option<&Unprovable> {
        self.unprovable.iter().find(|it| row.is_open() && it.run.row.property == *row.name)
    }

    /// The inconclusive properties that may still have a proof.
    pub(crate) fn unexplained(&self) -> impl Iterator<Item = &ProofRow> {
        self.properties.iter().filter(|row| row.is_open() && self.why_unprovable(row).is_none())
    }

    /// Keeps a run unless an earlier one violates an invariant, and notes why the check may not have the run.
    pub(super) fn add_violation(&mut self, run: Box<Counterexample>, check: &Check) {
        if self.counterexample.as_ref().is_none_or(|it| it.row.property == PropertyKind::NO_FAULT) {
            self.counterexample = Some(run);
        }

        let order = "A proof lets messages arrive in any order that the network allows: it does not assume `ordered`.";
        let constraints = "A proof also covers the worlds that a `constraint` of the check excludes.";
        for (applies, note) in
            [(!check.ordered.is_empty(), order), (!check.constraints.is_empty(), constraints)]
        {
            if applies && self.notes.iter().all(|known| known != note) {
                self.notes.push(note.to_owned());
            }
        }
    }

    /// The system with the arguments that the results are for.
    pub fn subject(&self) -> String {
        match (self.arguments.is_empty(), self.system.ends_with(')')) {
            (true, _) => self.system.to_string(),
            (false, false) => format!("{}({})", self.system, listed(&self.arguments)),
            (false, true) => format!("{} with {}", self.system, listed(&self.arguments)),
        }
    }

    /// The network with the clocks that the results are for.
    pub fn surroundings(&self) -> String {
        format!("{}{}", self.network, self.clocks.map(clocks::title_part).unwrap_or_default())
    }

    /// The instances that its proofs cover.
    pub fn scope(&self) -> &'static str {
        if self.has_any_size { "for any number of nodes" } else { "for any number of packets and steps" }
    }

    /// What its proofs cover and rest on, as the rest of a sentence about them. `None` if nothing is proved.
    pub fn basis(&self) -> Option<String> {
        self.properties.iter().find(|row| row.is_proved())?;
        let values = match self.open.as_slice() {
            _ if !self.arguments.is_empty() => format!(" with `{}`", listed(&self.arguments)),
            [] => String::new(),
            [only] => format!(" for all values of `{only}`"),
            _ => " for all arguments".to_owned(),
        };
        let assumed: String = self.assumptions.iter().map(|it| format!(", assume `{it}`")).collect();
        let lenient: String =
            self.lenient_services.iter().map(|it| format!(", assume `strict: false` for `{it}`")).collect();
        let time = self.clocks.map(clocks::basis_part).unwrap_or_default();
        let without: String = self.limits.without.iter().map(|it| format!(" or the input `{it}`")).collect();
        let solvers: String = self.solvers.iter().map(|it| format!(" and `{it}`")).collect();
        Some(format!(
            "cover runs without a runtime error{without}{values}{assumed}{lenient}{time}, ignore the \
             overflow of ints, and trust the translation and solver of `verdic`{solvers}"
        ))
    }

    /// The first lines of the branches that were not validated, if there are any.
    pub(crate) fn unvalidated_lines(&self, files: &verdi_diagnostics::Files) -> Option<String> {
        // The most lines with branches that were not validated which it lists.
        const UNVALIDATED_MAX: usize = 8;
        lines_of(&self.unvalidated, files, UNVALIDATED_MAX)
    }

    /// Whether the prover was found to be wrong about this system.
    pub fn shows_bug(&self) -> bool {
        self.is_refuted || self.mistranslated.is_some()
    }

    /// Why it is incomplete, as a sentence without its full stop.
    pub fn why_stopped(&self) -> Option<&'static str> {
        Some(match self.stopped? {
            StopReason::Time => "the proof reached the time limit",
            StopReason::Memory => "the proof reached the memory limit",
            _ => "the proof was interrupted",
        })
    }

    /// Records that the system or the network cannot be translated, with a row for each of these properties.
    pub(super) fn refuse(&mut self, names: impl Iterator<Item = SmolStr>, refusal: Refusal) {
        let verdict = ProofVerdict::Refused(refusal.span, refusal.what.clone());
        self.properties.extend(names.map(|name| ProofRow { name, verdict: verdict.clone() }));
        self.refused = Some((refusal.span, refusal.what));
    }

    /// Puts the rows in source order, with monitors after the others. Those of undeclared properties come last.
    pub(super) fn sort_rows(&mut self, members: &Members) {
        let position = |row: &ProofRow| {
            let monitors = members.monitors.iter().map(|it| &it.name);
            members.properties.iter().map(|it| &it.name).chain(monitors).position(|it| *it == row.name)
        };
        self.properties.cold_sort_by_key(|row| position(row).unwrap_or(usize::MAX));
    }

    /// Makes everything inconclusive that is proved.
    pub(super) fn withdraw_proofs(&mut self) {
        let proved = self.properties.iter_mut().filter(|row| row.is_proved());
        proved.for_each(|row| row.verdict = ProofVerdict::Inconclusive(None));
        self.found.clear();
        self.unvalidated.clear();
        self.certified = None;
    }

    /// Whether it proves or refutes something that another report of the same system does not.
    pub(super) fn decides_more_than(&self, other: &Self) -> bool {
        let is_decided = |row: &&ProofRow| {
            matches!(row.verdict, ProofVerdict::Proved | ProofVerdict::Follows | ProofVerdict::Violated)
        };
        let is_known = |row: &ProofRow| {
            other.rows().any(|it| it.name == row.name && it.verdict.name() == row.verdict.name())
        };
        let has_all = !self.properties.is_empty() && self.rows().all(ProofRow::is_proved);
        !self.rows().filter(is_decided).all(is_known) || has_all && !other.claims.is_empty()
    }
}

/// The lines of some places that are in order, by file, if there are any. So many at most are listed.
pub(super) fn lines_of(places: &[Span], files: &verdi_diagnostics::Files, most: usize) -> Option<String> {
    let mut lines = Vec::from_iter(places.iter().map(|it| (it.file, files.position(it.file, it.start).0)));
    lines.dedup();
    let shown = lines[..lines.len().min(most)].chunk_by(|one, other| one.0 == other.0).map(|lines| {
        let numbers = Vec::from_iter(lines.iter().map(|it| it.1.to_string()));
        format!("{}:{}", files.name(lines[0].0), numbers.join(", "))
    });
    let more = (lines.len() > most).then(|| format!("and {} more", lines.len() - most));
    (!lines.is_empty()).then(|| Vec::from_iter(shown.chain(more)).join(", "))
}

/// The result for an invariant.
#[derive(Clone, Debug)]
pub struct ProofRow {
    /// Its name.
    pub name: SmolStr,
    /// What was found.
    pub verdict: ProofVerdict,
}

impl ProofRow {
    pub(crate) fn is_proved(&self) -> bool {
        matches!(self.verdict, ProofVerdict::Proved)
    }

    pub(crate) fn obstacle(&self) -> Option<&Obstacle> {
        if let ProofVerdict::Inconclusive(obstacle) = &self.verdict { obstacle.as_deref() } else { None }
    }

    pub(crate) fn is_open(&self) -> bool {
        matches!(self.verdict, ProofVerdict::Inconclusive(_))
    }
}

/// See [`ProofRow`].
#[derive(Clone, Debug)]
pub enum ProofVerdict {
    /// It holds in every world of every run without faults, for any number of nodes from 1 on.
    Proved,
    /// It is a claim of a proof by hand, and holds if all the others do. Those were not checked.
    Follows,
    /// A run violates it.
    Violated,
    /// There is neither a proof nor a run that violates it. With the reason, if one is known.
    Inconclusive(Option<Box<Obstacle>>),
    /// It uses something that cannot be translated, at this place.
    Refused(Span, String),
}

impl ProofVerdict {
    /// The word for it in reports.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Proved => "proved",
            Self::Follows => "follows",
            Self::Violated => "violated",
            Self::Inconclusive(_) => "inconclusive",
            Self::Refused(..) => "refused",
        }
    }
}

impl From<Outcome> for ProofVerdict {
    fn from(outcome: Outcome) -> Self {
        match outcome {
            Outcome::Proved => Self::Proved,
            Outcome::Open(obstacle) => Self::Inconclusive(obstacle),
            Outcome::Refused(refusal) => Self::Refused(refusal.span, refusal.what),
        }
    }
}

/// A run that violates an invariant, or that faults.
#[derive(Clone, Debug)]
pub struct Counterexample {
    /// The result for the invariant, with the run.
    pub row: Row,
    /// The arguments of the instance.
    pub arguments: NamedArguments,
}

/// What a [refusal](Refusal::what) is about, and what to write instead.
pub(crate) fn split_refusal(what: &str) -> (&str, Option<&str>) {
    what.split_once('\n').map_or((what, None), |(what, instead)| (what, Some(instead)))
}

/// Arguments as a check writes them.
pub(crate) fn listed(arguments: &NamedArguments) -> String {
    arguments.iter().map(|(name, value)| format!("{name}: {value}")).collect::<Vec<_>>().join(", ")
}
