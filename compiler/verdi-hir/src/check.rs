//! Type checking: from syntax trees to [`hir`]. Resolves names, infers types, and checks effects and ghost state.
//!
//! There are three passes. [`resolve::collect`] gives every declaration an id, so their order does not
//! matter. [`resolve::signatures`] resolves the types that declarations state. Then [`items`] has each
//! [`body`] checked on its own. [`functions`], [`waits`] and [`proofs`] add their parts of the language, and
//! [`editor`] records what editors ask for.
//!
//! Every error is reported once: what could not be resolved gets the type [`hir::Ty::Error`], which is compatible
//! with every type.

mod body;
mod editor;
mod functions;
mod items;
mod proofs;
mod resolve;
mod waits;

use crate::editor::{Completion, Names};
use crate::hir::{self, Program};
use crate::lower::Evaluate;
pub use body::flow::diverges;
pub(crate) use body::flow::diverges_stmt;
pub(crate) use body::infer::subst;
pub(crate) use body::usefulness::cover_input;
use indexmap::IndexMap;
pub(crate) use items::recursion::cycles;
pub(crate) use items::refines::differs_between_systems;
use resolve::owner::Owner;
use resolve::scope::{Aliases, ModuleScope, OwnerScope, UsedNames};
pub(crate) use resolve::types::size;
use rustc_hash::FxHashMap;
use smol_str::SmolStr;
use verdi_diagnostics::{Diagnostic, FileId, Span};
use verdi_syntax::ast;

/// A loaded file.
pub struct Source<'a> {
    /// Its id.
    pub file: FileId,
    /// Its tree.
    pub module: &'a ast::Module,
    /// Its text.
    pub text: &'a str,
    /// For each `use` of another file: the path as written, and the file that was loaded for it. A module of
    /// the library has an entry for each of its files.
    pub imports: Vec<(SmolStr, FileId)>,
    /// Whether it is part of the library.
    pub role: Role,
    /// Whether the user named it, rather than another file importing it. Only these files have their checks and tests
    /// resolved and are linted.
    pub root: bool,
}

/// Whether a [`Source`] is part of the library.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// The library: its names are in scope everywhere.
    Library,
    /// A module of the library that needs a `use`.
    Imported,
    /// A user's file.
    User,
}

/// A checked session.
#[derive(Clone, Debug, Default)]
pub struct Checked {
    /// The program. It may be lowered if no diagnostic is an error.
    pub program: Program,
    /// Errors and warnings, sorted by file and position.
    pub diagnostics: Vec<Diagnostic>,
    /// What its names refer to.
    pub names: Names,
    /// Whether a file has anything for a proof.
    pub has_proofs: bool,
}

/// Checks all files of a session, as if they had nothing for proofs. Checks with `for` or `if` need to `evaluate` these, and are left out
/// otherwise. Nothing may be evaluated if a file has a syntax error.
pub fn check(sources: &[Source<'_>], evaluate: Option<Evaluate<'_>>) -> Checked {
    checked(Checker::new(sources), evaluate, None)
}

/// The same with their proofs, given the names that [`check()`] has found. This program is only for proving. Its declared systems, its transformers and its
/// networks have the same ids as in the other one, and its checks the same positions.
pub fn check_proofs(sources: &[Source<'_>], evaluate: Evaluate<'_>, without_proofs: &Names) -> Checked {
    let mut checker = Checker::new(sources);
    checker.proofs.are_checked = true;
    checked(checker, Some(evaluate), Some(without_proofs))
}

fn checked(checker: Checker<'_>, evaluate: Option<Evaluate<'_>>, without_proofs: Option<&Names>) -> Checked {
    let mut checker = run(checker, evaluate);
    let names = std::mem::take(&mut checker.uses).finish();
    without_proofs.into_iter().for_each(|without| checker.hidden_names(&names, without));
    resolve::holes::forgive(checker.sources, &mut checker.diagnostics);
    verdi_diagnostics::sort(&mut checker.diagnostics);
    let has_proofs = !checker.proofs.text.is_empty();
    Checked { program: checker.program, diagnostics: checker.diagnostics, names, has_proofs }
}

/// What can be written at the place of a name, whether or not the name that stands there exists.
pub fn complete(sources: &[Source<'_>], evaluate: Option<Evaluate<'_>>, name: Span) -> Completion {
    let mut checker = Checker::new(sources);
    checker.cursor = Some(editor::offers::Cursor::new(name));
    checker.proofs.are_checked = true;
    run(checker, evaluate).cursor.map(editor::offers::Cursor::finish).unwrap_or_default()
}

fn run<'a>(checker: Checker<'a>, evaluate: Option<Evaluate<'_>>) -> Checker<'a> {
    let mut second = Checker::new(checker.sources);
    (second.proofs.are_checked, second.cursor) = (checker.proofs.are_checked, checker.cursor.clone());
    let mut checker = up_to_waits(checker);
    if checker.foresight.is_needed && !checker.diagnostics.iter().any(Diagnostic::is_error) {
        second.foresight.earlier = Some(checker.program);
        checker = up_to_waits(second);
    }
    checker.foresight.is_late = true;
    checker.externs();
    checker.mark_world_readers();
    checker.apply_transformers();
    let tables = checker.checks_and_tests();
    checker.recursion();
    if let Some(evaluate) = evaluate.filter(|_| !tables.is_empty()) {
        checker.tables(&tables, evaluate);
        checker.recursion();
    }
    checker.translate_functions_of_networks();
    checker.beginnings();
    checker.lints();
    checker
}

/// Checks all declarations but checks and tests, and rewrites the systems that wait.
fn up_to_waits(mut checker: Checker<'_>) -> Checker<'_> {
    checker.collect();
    checker.import();
    checker.collect_proofs();
    checker.resolve_aliases();
    checker.signatures();
    checker.instance_signatures();
    checker.index_constructors();
    checker.constants();
    checker.check_field_defaults();
    checker.networks();
    checker.proof_state();
    checker.bodies();
    checker.reject_alias_cycles();
    checker.delay_bodies();
    checker.proof_claims();
    checker.instance_bodies();
    checker.translate_functions();
    checker.mappings();
    checker.rewrite_waits();
    checker
}

/// Checks the steps of a script that runs on `subject` under `network` and `clocks`, all of `program`.
/// The program gets the functions that the steps pass.
pub fn check_steps(
    program: &mut Program,
    subject: &hir::Subject,
    (network, clocks): (Option<hir::NetworkId>, Option<&hir::Clocks>),
    steps: &[ast::TestStep],
) -> (Vec<hir::TestStep>, Vec<Diagnostic>) {
    let mut checker = Checker::of_program(std::mem::take(program));
    let steps = checker.script(subject, (network, clocks), steps);
    *program = checker.program;
    let mut diagnostics = checker.diagnostics;
    verdi_diagnostics::sort(&mut diagnostics);
    (steps, diagnostics)
}

/// Checks an expression of any type that reads a world of `subject` under `network`, both of `program`. `text` is that of
/// the expression's file. The program gets the functions that the expression passes.
pub fn check_expression(
    program: &mut Program,
    subject: &hir::Subject,
    network: Option<hir::NetworkId>,
    (expr, text): (&ast::Expr, &str),
) -> (hir::Code, Vec<Diagnostic>) {
    let module = &ast::Module::default();
    let sources =
        [Source { file: expr.span.file, module, text, imports: Vec::new(), role: Role::User, root: false }];
    let mut checker = Checker { sources: &sources, ..Checker::of_program(std::mem::take(program)) };
    let scope = checker.scope(0, subject.clone(), network);
    let code = checker.chosen(&scope, expr);
    *program = checker.program;
    verdi_diagnostics::sort(&mut checker.diagnostics);
    (code, checker.diagnostics)
}

/// The state of type checking.
pub(crate) struct Checker<'a> {
    sources: &'a [Source<'a>],
    program: Program,
    diagnostics: Vec<Diagnostic>,
    modules: Vec<ModuleScope>,
    owners: IndexMap<Owner, OwnerScope>,
    aliases: Aliases<'a>,
    declared: resolve::collect::Declarations<'a>,
    index: resolve::index::NameIndex,
    used: UsedNames,
    uses: editor::uses::Uses,
    /// Where an editor asks what can be written.
    cursor: Option<editor::offers::Cursor>,
    effects: body::summaries::EffectSummaries,
    /// Applications of transformers that elaboration has still to carry out, with the source of the subject.
    applications: Vec<(hir::TransformerId, hir::Subject, Span)>,
    /// Applications that were rejected with an error.
    refused: Vec<(hir::TransformerId, hir::SystemId)>,
    /// The system or transformer that declares the messages and inputs in the patterns that are being checked.
    pattern_owner: Owner,
    functions: functions::PassedFunctions,
    proofs: proofs::proof::Proofs<'a>,
    foresight: waits::threads::Foresight,
    /// The values of `for` in the check that is being checked.
    row: items::table::Row,
    /// The durations of timers that are not literals.
    delays: Vec<body::time::ComputedDelay<'a>>,
    /// The positions of the line breaks in the files that [`Self::line_of`] was asked about.
    line_ends: FxHashMap<FileId, Vec<usize>>,
}

impl<'a> Checker<'a> {
    fn new(sources: &'a [Source<'a>]) -> Self {
        let mut checker = Self {
            sources,
            program: Program::default(),
            diagnostics: Vec::new(),
            modules: Vec::new(),
            owners: IndexMap::new(),
            aliases: Aliases::default(),
            declared: resolve::collect::Declarations::default(),
            index: resolve::index::NameIndex::default(),
            used: UsedNames::default(),
            uses: editor::uses::Uses::default(),
            cursor: None,
            effects: body::summaries::EffectSummaries::default(),
            applications: Vec::new(),
            refused: Vec::new(),
            pattern_owner: Owner::Module,
            functions: functions::PassedFunctions::default(),
            proofs: proofs::proof::Proofs::default(),
            foresight: waits::threads::Foresight::default(),
            row: items::table::Row::default(),
            delays: Vec::new(),
            line_ends: FxHashMap::default(),
        };
        let library = sources.iter().filter(|source| source.role != Role::User);
        checker.program.library_files = library.map(|source| source.file).collect();
        checker.declare_builtins();
        checker
    }

    fn has_errors(&self) -> bool {
        self.diagnostics.iter().any(Diagnostic::is_error)
    }

    fn report(&mut self, diagnostic: Diagnostic) {
        self.diagnostics.push(diagnostic);
    }
}
