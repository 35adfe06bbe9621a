//! Emits a system as a Rust crate, with readable handlers that use the data types of `verdi-runtime`.
//!
//! The input is HIR and not Core, so that the code keeps the names, nesting and in-place changes of the source. Tests compare its
//! behaviour with that of Core.
//!
//! For that comparison, `verdi_driver::script` writes down what happens to each node in a run of the
//! interpreter, and `verdi_runtime::replay` repeats it. `tests/all/emitted.rs` does this for the examples and
//! for much of the suite.
//!
//! `dependencies.lock` is the `Cargo.lock` of an emitted crate without its own entry. Renew it when the
//! dependencies of `verdi-runtime` change.
//!
//! # The layers of the runtime
//!
//! - A `Process` is the state of a node with its handlers, which only compute and collect their `Effects`.
//! - A `Node` wraps a process. Events go in and log records come out. Effects are released when the disk has
//!   the records that they depend on.
//! - An `Engine` adds the rules around a node: admission, visits of other nodes, the agreement on upgrades
//!   and on the time, and votes with a log whose end is in doubt.
//! - A `Conversation` is a client. It decides which requests are sent again
//!   (`verdi-runtime/src/conversation.rs`).
//!
//! None of these has a clock or a network. `serve` and `client` provide real ones and `sim` provides
//! simulated ones, so a simulation runs the code that is deployed.
//!
//! The runtime does not know which requests of a client were applied already. `take` and `is_done` in
//! `stdlib/transformers/raft.verdi` decide that.
//!
//! A request whose guard is false disables its step in the model. An emitted node keeps the request in a
//! wait, which only emitted nodes reach. Under a transformer, the node puts the event off instead, unless it
//! is replaying a journal.
//!
//! # Stored data
//!
//! A data folder records the fingerprint of its handlers. A snapshot records its schema, which
//! `verdi-runtime/src/schema/` derives from `Deserialize`. A program without a machine never replays the
//! journal of other handlers. Instead, `verdi-runtime/src/journal/migration.rs` takes the last state from the
//! snapshot of a clean stop, or from the embedded earlier program, and reads it by name. The folder records
//! what each migration has renamed and added, so an earlier program can undo the migrations. `takeover.rs`
//! explains `--upgrade-from`. Under `logged`, waits and timers are stored values too. `logged.rs` describes
//! them, and `verdi-runtime/src/pairing.rs` decides where each goes on in another program.
//!
//! `verdi-runtime/src/maintenance/replacement.rs` brings back a node that has lost its folder. `recovery.rs`
//! emits what transformers then learn from the other nodes.
//!
//! # Compatibility with releases
//!
//! A folder that a release wrote may not say which handlers wrote it. The program that opens such a folder
//! replays it. So the library's `raft` must keep reaching the same states from the same events. Rules about
//! hosts therefore live in the engine, and use only what the model allows: they drop messages and reboot
//! nodes.
//!
//! The library's services have no such duty. After a change of one, the user's earlier crate replays its own
//! journals, and the stored fields are migrated.
//!
//! # The user's code
//!
//! An `extern` machine is emitted as a trait that the user implements. Its model is emitted too, and
//! `verdi_runtime::machine` compares the model with the implementation.
//!
//! With `--extern`, the calls of a kind also become a trait (`extern_kinds.rs`). Only `serve` starts a
//! `Process::implementation`, whose calls run on a thread pool. `verdi-runtime/src/external.rs` explains why
//! neither recovery nor a simulation can reach the user's code.

mod advice;
mod applying;
mod body;
mod canonical;
mod channels;
mod data;
mod defaults;
mod extern_kinds;
mod external;
mod fingerprint;
mod first_state;
mod forms;
mod functions;
mod ghosts;
mod handlers;
mod kinds;
mod leadership;
mod lines;
mod literal;
mod logged;
mod meanings;
mod members;
mod names;
mod package;
mod procs;
mod recovery;
mod recursion;
mod replicated_log;
mod reserved;
mod service;
mod shortcuts;
mod signature;
mod simplify;
mod source;
mod system;
mod takeover;
mod tokens;
mod waits;

// The modules `former_services`, `outline` and `pairing` of the runtime.
include!(concat!(env!("OUT_DIR"), "/shared.rs"));

pub use names::crate_name;
pub use package::{LOCK, Package, Runtime, Workspace};
pub use source::Source;
pub use takeover::{Changes, Compatibility, Earlier};

use data::DataTypes;
use defaults::Defaults;
use extern_kinds::ExternKinds;
use external::ExternMachine;
use functions::Functions;
use meanings::SentFunctions;
use names::{NameScope, Names, constant, snake};
use procs::Procs;
use recursion::Recursion;
use rustc_hash::FxHashMap;
use shortcuts::Shortcuts;
use std::collections::BTreeMap;
use takeover::{MANIFEST_FILE, Manifest, Takeover};
use verdi_core::{KindId, Value};
use verdi_diagnostics::render::markdown::doc_comment;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_hir::hir::{self, Ty, TyParamId};
use verdi_hir::lower::LoweredSystem;
use waits::DeployedKind;

/// Gives a file of Rust its final layout, as `rustfmt` does. The crate has a table of its own lines, so these must not move afterwards.
pub type Layout = fn(String) -> String;

/// The modules for a system.
#[derive(Clone, Debug)]
pub struct Modules {
    /// The names and contents of the files. `lib.rs` declares the other modules.
    pub files: Vec<(String, String)>,
    /// The name of the file for the user's code of an `extern` machine. It must not be overwritten.
    pub own: Option<String>,
    /// A test that compares this code with its model. `{library}` stands for the name of the crate.
    pub test: Option<String>,
    /// The paths and first contents of the user's files for extern kinds. They must not be overwritten.
    pub stubs: Vec<(String, String)>,
    /// What changes for the data of the earlier crate, a line each.
    pub notes: Vec<String>,
    manifest: Manifest,
}

/// Emits the modules for a system. They can take over from those of an earlier crate.
///
/// # Errors
/// If the system uses something that cannot be emitted, or cannot take over from the earlier crate.
pub fn modules(
    program: &hir::Program,
    applied: &LoweredSystem,
    source: &Source<'_>,
    earlier: Option<&Earlier>,
    layout: Layout,
) -> Result<Modules, Vec<Diagnostic>> {
    let mut program = program.clone();
    let kinds: Result<Vec<hir::Kind>, _> =
        program.systems[applied.system].members.kinds.values().map(ghosts::without_ghosts).collect();
    let mut names = Names::new(&program, &program.systems[applied.system]);
    let extern_kinds = ExternKinds::of(&program, applied.system, source, &mut names)?;
    let machine = ExternMachine::of(&mut program, applied.system, &mut names)?;
    let shortcuts = Shortcuts::extract(&mut program, &source.library);
    program.fns.values_mut().for_each(|def| simplify::simplify(&mut def.code, None));

    let members = &program.systems[applied.system].members;
    let deployed = |kind: hir::Kind| DeployedKind::new(&program, members, kind);
    let kinds = kinds.map(|kinds| Vec::from_iter(kinds.into_iter().map(deployed)));

    // Only the translation from an earlier program shows whether inputs and outputs need carriers.
    let mut has_carriers = false;
    loop {
        let mut emitter = Emitter::new(&program, applied, source, names.clone(), machine.clone());
        emitter.extern_kinds.clone_from(&extern_kinds);
        emitter.shortcuts.clone_from(&shortcuts);
        emitter.earlier = earlier;
        emitter.has_carriers = has_carriers;
        emitter.take_over().map_err(|refusal| vec![emitter.irreplaceable(refusal)])?;

        let modules = match &kinds {
            Ok(kinds) => emitter.modules(kinds, layout),
            Err((span, what)) => {
                emitter.unsupported(*span, what);
                None
            }
        };
        match modules {
            _ if !emitter.errors.is_empty() => return Err(emitter.errors),
            Some(modules) => return Ok(modules),
            None => has_carriers = true,
        }
    }
}

/// Emits the modules for one system.
struct Emitter<'a> {
    program: &'a hir::Program,
    applied: &'a LoweredSystem,
    system: &'a hir::System,
    ty_args: FxHashMap<TyParamId, Ty>,
    source: &'a Source<'a>,
    names: Names,
    data: DataTypes,
    functions: Functions,
    procs: Procs,
    /// Names that no variable can have, such as those of functions.
    reserved: NameScope,
    /// The extern kinds, if there are any.
    extern_kinds: Option<ExternKinds>,
    /// The `extern` machine, if there is one.
    machine: Option<ExternMachine>,
    recursion: Recursion,
    defaults: Defaults,
    shortcuts: Shortcuts,
    sent_functions: SentFunctions,
    /// The crate that this one takes over from, and how it does that.
    earlier: Option<&'a Earlier>,
    takeover: Option<Takeover>,
    /// Whether `Input` and `Output` have a [variant](data::CARRIER) for the values of the earlier program.
    has_carriers: bool,
    /// Its kinds, once they are being emitted.
    kinds: &'a [DeployedKind],
    /// For each kind that waits, the name of the method that reports its changes.
    change_methods: BTreeMap<KindId, String>,
    /// The code of the kinds as fingerprints see it, and whether such code is being emitted. See `waits.rs`.
    fingerprinted: String,
    is_for_fingerprint: bool,
    /// The code from the source before it is formatted, by module.
    marked: FxHashMap<String, String>,
    errors: Vec<Diagnostic>,
}

impl<'a> Emitter<'a> {
    fn new(
        program: &'a hir::Program,
        applied: &'a LoweredSystem,
        source: &'a Source<'a>,
        names: Names,
        machine: Option<ExternMachine>,
    ) -> Self {
        let system = &program.systems[applied.system];
        let ty_args = applied.ty_args.iter().cloned().collect();
        let mut emitter = Self {
            program,
            applied,
            system,
            recursion: Recursion::of(program, &system.members, &ty_args),
            ty_args,
            source,
            names,
            data: DataTypes::new(machine.as_ref()),
            functions: Functions::default(),
            procs: Procs::default(),
            reserved: reserved::names(program, applied.system, source.files),
            extern_kinds: None,
            machine,
            defaults: Defaults::default(),
            shortcuts: Shortcuts::default(),
            sent_functions: SentFunctions::default(),
            earlier: None,
            takeover: None,
            has_carriers: false,
            kinds: &[],
            change_methods: BTreeMap::new(),
            fingerprinted: String::new(),
            is_for_fingerprint: false,
            marked: FxHashMap::default(),
            errors: Vec::new(),
        };
        let mut constants = NameScope::default();
        for param in &system.params {
            let name = match emitter.is_copy(&param.ty) {
                true => constants.unique(constant(&param.name)),
                false => emitter.functions.names.unique(snake(&param.name)),
            };
            emitter.names.params.push(name);
        }
        emitter
    }

    /// `None` after an error, or if the modules must be emitted again with carriers.
    fn modules(&mut self, kinds: &'a [DeployedKind], layout: Layout) -> Option<Modules> {
        self.kinds = kinds;
        let kinds: Vec<(String, String)> = kinds
            .iter()
            .zip(self.system.members.kinds.keys())
            .map(|(kind, id)| (self.names.kinds[&id].module.clone(), self.kind(id, kind)))
            .collect();
        let succeeding = self.machine_functions();
        let (system, manifest) = self.system_module();
        let machine = self.machine_files();
        let functions = self.functions_module();
        let mut modules = vec![("system".to_owned(), system)];
        modules.extend(kinds);
        modules.extend(functions.map(|text| (self.names.functions.clone(), text)));
        modules.push(("types".to_owned(), self.types_module()));
        modules.push(("service".to_owned(), self.service_module()));

        let mut notes = self.advice();
        match self.successors(succeeding.as_ref(), &modules) {
            Ok(successors) if successors.needs_carriers && !self.has_carriers => return None,
            Ok(successors) => {
                modules.extend(successors.modules);
                notes.extend(successors.notes);
            }
            Err(refusal) => {
                self.errors.push(self.irreplaceable(refusal));
                return None;
            }
        }

        let (mut own, mut test) = (None, None);
        if let Some(machine) = machine {
            own = Some(machine.own.0.clone());
            test = Some(machine.test);
            modules.extend([machine.module, machine.own]);
        }

        let externs = self.extern_files(layout);
        modules.extend(externs.module);
        notes.extend(externs.notes);

        let mut modules: Vec<_> = modules.into_iter().map(|(name, text)| (name, layout(text))).collect();
        modules.push((self.names.lines.clone(), layout(self.lines_module(&modules))));
        let lib = layout(self.lib_module(&modules));
        let own = own.map(|own| names::file_name(&own));
        modules.insert(0, ("lib".to_owned(), lib));
        let mut files: Vec<_> =
            modules.into_iter().map(|(name, text)| (names::file_name(&name), text)).collect();
        files.push((MANIFEST_FILE.to_owned(), manifest.to_json()));
        Some(Modules { files, own, test, stubs: externs.stubs, notes, manifest })
    }

    /// Reports something that cannot be emitted.
    fn unsupported(&mut self, span: Span, what: &str) {
        let error = Diagnostic::error(codes::V0760, span, format!("{what} cannot be written as Rust yet"));
        self.errors.push(error);
    }

    /// The number of transformers around the innermost system.
    fn transformers(&self) -> usize {
        let subject = |system: &hir::SystemId| Some(self.program.systems[*system].transformed?.1);
        std::iter::successors(subject(&self.applied.system), subject).count()
    }

    /// If a transformer of the library made a system: its name and its subject.
    fn library_transformer(&self, system: hir::SystemId) -> Option<(&'a str, hir::SystemId)> {
        let (transformer, subject) = self.program.systems[system].transformed?;
        let transformer = &self.program.transformers[transformer];
        self.source.library.contains(&transformer.span.file).then_some((transformer.name.as_str(), subject))
    }

    /// A parameter of the system, and its value.
    fn param(&self, at: u32) -> (&'a hir::Param, &'a Value) {
        (&self.system.params[at as usize], &self.applied.params[at as usize])
    }

    /// The value of a parameter of the system, if it is an `int`.
    fn int_param(&self, at: u32) -> Option<i64> {
        if let Value::Int(value) = self.param(at).1 { Some(*value) } else { None }
    }

    /// The number of nodes of a kind, and whether it was declared as a single node.
    fn nodes(&self, kind: KindId) -> (usize, bool) {
        let kind = &self.applied.core.kinds[kind];
        (kind.nodes.len(), kind.single)
    }

    /// The doc comment for the declaration at a span. Without one in the source this is `otherwise`, if that is not empty.
    fn doc(&self, span: Span, otherwise: &str) -> String {
        let written = self.source.doc(span);
        let doc = if written.is_empty() { otherwise.to_owned() } else { doc_comment(&written.join("\n")) };
        doc.lines().map(|line| format!("///{}{line}\n", if line.is_empty() { "" } else { " " })).collect()
    }
}
