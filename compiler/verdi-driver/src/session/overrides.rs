//! `--system` and `--under`: what the command line changes in the checks of a session.
//!
//! The clauses of a check are typed against its system, so a system is replaced in the syntax tree. The text of each flag is a
//! file of the session, and an error points into the flag or into the user's file.
//!
//! `session/overrides/implicit.rs` makes a check for a system that has none.
//! `verdi-hir/src/check/items/domains.rs` finds the fields of inputs that lack a domain, and
//! `verdi-hir/src/lower/inputs/samples.rs` supplies values for them.

mod flags;
mod implicit;

use super::fs::FileSystem;
use super::networks::find_network;
use super::{Session, select_checks, stdlib};
use crate::options::CheckOptions;
use anyhow::Context;
use std::path::PathBuf;
use std::sync::OnceLock;
use verdi_diagnostics::Span;
use verdi_hir::hir;
use verdi_syntax::ast::{self, CheckOrigin, ClauseKind, Item};

/// The flags that a session has to know when it is loaded.
#[derive(Clone, Debug, Default)]
pub struct Overrides {
    /// `--check`: selects the checks whose system is replaced.
    pub check: Option<String>,
    /// `--system`.
    pub system: Option<String>,
    /// `--under`. Loading only makes the network known: lowering puts it in the place of a check's own.
    pub under: Option<String>,
    /// What the command does.
    pub purpose: Purpose,
}

/// What a session is loaded for. All purposes but the first need one system, and so may get an implicit check.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Purpose {
    /// The checks and tests of its files.
    #[default]
    Checks,
    /// A run with random inputs.
    RandomRun,
    /// A run whose inputs a script gives.
    Script,
    /// An emitted program, whose inputs come from real clients.
    Deployment,
}

impl Overrides {
    /// For the checks that run with some options.
    pub fn of(options: &CheckOptions) -> Self {
        let CheckOptions { check, system, under, .. } = options.clone();
        Self { check, system, under, purpose: Purpose::Checks }
    }

    /// For the program that is emitted of a system, by default that of the first check.
    pub fn deployed(system: Option<&str>) -> Self {
        Self { system: system.map(str::to_owned), purpose: Purpose::Deployment, ..Self::default() }
    }
}

impl Session {
    /// Like [`Self::load`], with the changes of a command line. If `--check` selects nothing, no system is replaced.
    pub fn load_for(fs: &dyn FileSystem, paths: &[PathBuf], overrides: &Overrides) -> Self {
        let texts = overrides.system.iter().chain(&overrides.under);
        let mut names: Vec<&str> = texts.flat_map(|text| verdi_syntax::names(text)).collect();
        let session = Self::open_all(fs, paths, &names).overridden(overrides);
        if session.has_errors()
            || overrides.under.as_ref().is_none_or(|name| find_network(&session, name).is_ok())
        {
            return session;
        }

        // The error about an unknown network lists all networks of the library.
        for transformer in stdlib::transformers() {
            names.push(transformer);
        }
        Self::open_all(fs, paths, &names).overridden(overrides)
    }

    /// The changes that the session was loaded with.
    pub fn overrides(&self) -> &Overrides {
        &self.overrides
    }

    /// The check of a command that needs one system.
    ///
    /// # Errors
    /// `--check` selects no check, or the file has no system.
    pub fn main_check(&self) -> anyhow::Result<&hir::Check> {
        let checks = select_checks(self, self.overrides.check.as_deref())?;
        let position = if self.overrides.check.is_some() { 0 } else { self.main_position };
        checks.get(position).copied().with_context(|| {
            let file = self.roots.first().map_or("", |file| self.files.name(*file));
            format!("there is no system in `{file}`: name one with --system")
        })
    }

    /// Analyses a session that is only parsed.
    fn overridden(mut self, overrides: &Overrides) -> Self {
        self.overrides = overrides.clone();
        let system = overrides.system.as_deref().and_then(|text| self.parse_system(text));
        let network = overrides.under.as_deref().and_then(|text| self.parse_network(text));
        if self.has_errors() {
            return self.analysed();
        }

        let mut has_checks = false;
        for item in self.root_items() {
            if let Item::Check(check) = item {
                check.other_network.clone_from(&network);
                has_checks = true;
            }
        }

        let needs_system = overrides.purpose != Purpose::Checks;
        let selects_checks = has_checks && (!needs_system || overrides.check.is_some());
        match system.or_else(|| self.first_system().filter(|_| needs_system && !has_checks)) {
            Some(system) if selects_checks => self.with_system_in_selected_checks(&system, network.as_ref()),
            Some(system) => self.with_check_for(&system, network.as_ref()),
            None => self.analysed(),
        }
    }

    fn with_system_in_selected_checks(&self, system: &ast::Expr, network: Option<&ast::NetworkUse>) -> Self {
        // The titles of a check with `for` are known only after an analysis.
        let written = self.parsed_copy().analysed();
        if written.has_errors() {
            return written;
        }

        let selected = select_checks(&written, self.overrides.check.as_deref()).unwrap_or_default();
        // Reports name an implicit check by its title, in the command that repeats it.
        if selected.is_empty() && self.overrides.check.as_deref() == Some(implicit::TITLE) {
            return self.with_check_for(system, network);
        }

        let declarations: Vec<Span> = selected.iter().map(|check| check.span).collect();
        let mut session = self.with_system_in(&declarations, system);

        // Each check reports the mistakes of the flag, and other errors follow from these.
        let is_in_flag =
            |it: &verdi_diagnostics::Diagnostic| it.is_error() && it.primary.span.file == system.span.file;
        if session.diagnostics.iter().any(is_in_flag) {
            session.diagnostics.retain(is_in_flag);
        }
        for error in session.diagnostics.iter_mut().filter(|it| it.is_error() && !is_in_flag(it)) {
            error.fix = None;
            error.notes.push(
                "this does not fit the system of `--system`; `--check` can select another check".into(),
            );
        }
        session
    }

    /// An analysed copy in which some checks have another system, as do the tests that they begin with.
    fn with_system_in(&self, checks: &[Span], system: &ast::Expr) -> Self {
        let mut session = self.parsed_copy();

        let mut beginnings = Vec::new();
        for item in session.root_items() {
            if let Item::Check(check) = item
                && checks.contains(&check.span)
            {
                check.subject = system.clone();
                check.origin = CheckOrigin::Replaced;
                beginnings.extend(check.clauses.iter().filter_map(|clause| match &clause.kind {
                    ClauseKind::From { title: (title, span), .. } => Some((span.file, title.clone())),
                    _ => None,
                }));
            }
        }

        for item in session.root_items() {
            if let Item::Test(test) = item
                && beginnings.contains(&(test.span.file, test.title.0.clone()))
            {
                test.subject = system.clone();
            }
        }
        session.analysed()
    }

    fn root_items(&mut self) -> impl Iterator<Item = &mut Item> {
        self.units.iter_mut().filter(|unit| unit.root).flat_map(|unit| &mut unit.module.items)
    }

    /// A copy of a session that is only parsed.
    pub(super) fn parsed_copy(&self) -> Self {
        Self {
            files: self.files.clone(),
            diagnostics: self.diagnostics.clone(),
            program: hir::Program::default(),
            names: verdi_hir::editor::Names::default(),
            roots: self.roots.clone(),
            units: self.units.clone(),
            overrides: self.overrides.clone(),
            flags: self.flags.clone(),
            main_position: 0,
            library_proofs: self.library_proofs.clone(),
            with_proofs: OnceLock::new(),
        }
    }
}
