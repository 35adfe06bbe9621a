//! Emits a system as a Rust crate, with readable handlers that use the data types of `verdi-runtime`.
//!
//! The input is HIR and not Core, so that the code keeps the names, nesting and in-place changes of the source. Tests compare its
//! behaviour with that of Core.

mod advice;
mod applying;
mod body;
mod canonical;
mod compatibility;
mod data;
mod earlier;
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
mod members;
mod names;
mod package;
mod predecessor;
mod procs;
mod replicated_log;
mod reserved;
mod service;
mod signature;
mod simplify;
mod source;
mod succession;
mod system;
mod tokens;
mod upgrade;

pub use compatibility::Compatibility;
pub use earlier::Earlier;
pub use names::crate_name;
pub use package::{LOCK, Package, Runtime, Workspace};
pub use source::Source;

use data::DataTypes;
use extern_kinds::ExternKinds;
use external::ExternMachine;
use functions::Functions;
use names::{NameScope, Names, constant, snake};
use predecessor::Predecessor;
use procs::Procs;
use rustc_hash::FxHashMap;
use succession::Succession;
use upgrade::Upgrade;
use verdi_core::{KindId, Value};
use verdi_diagnostics::render::markdown::doc_comment;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_hir::hir::{self, Ty, TyParamId};
use verdi_hir::lower::LoweredSystem;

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
    let kinds = program.systems[applied.system].members.kinds.values().map(ghosts::without_ghosts).collect();
    let mut program = program.clone();
    let mut names = Names::new(&program, &program.systems[applied.system]);
    let extern_kinds = ExternKinds::of(&program.systems[applied.system], source.extern_kinds, &mut names)?;
    let machine = ExternMachine::of(&mut program, applied.system, &mut names)?;
    program.fns.values_mut().for_each(|def| simplify::simplify(&mut def.code, None));
    let mut emitter = Emitter::new(&program, applied, source, names, machine);
    emitter.extern_kinds = extern_kinds;
    if let Some(earlier) = earlier {
        emitter.take_over(earlier).map_err(|reason| vec![emitter.irreplaceable(&reason)])?;
    }
    let kinds: Vec<hir::Kind> = match kinds {
        Ok(kinds) => kinds,
        Err((span, what)) => {
            emitter.unsupported(span, what);
            return Err(emitter.errors);
        }
    };
    let modules = emitter.modules(&kinds, layout);
    if emitter.errors.is_empty() { Ok(modules) } else { Err(emitter.errors) }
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
    /// The earlier program, if there is one whose nodes differ only in how the machine handles inputs.
    upgrade: Option<Upgrade>,
    /// The earlier program, if there is one with other types, or other handlers around the machine.
    succession: Option<Succession>,
    /// The earlier program, if there is one and the system has no machine.
    predecessor: Option<Predecessor>,
    /// The `FIRST_STATES` of the earlier program.
    earlier_first_states: Vec<u64>,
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
        let mut emitter = Self {
            program,
            applied,
            system,
            ty_args: applied.ty_args.iter().cloned().collect(),
            source,
            names,
            data: DataTypes::new(machine.as_ref()),
            functions: Functions::default(),
            procs: Procs::default(),
            reserved: reserved::names(program, applied.system, source.files),
            extern_kinds: None,
            machine,
            upgrade: None,
            succession: None,
            predecessor: None,
            earlier_first_states: Vec::new(),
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

    /// Prepares to take over from an earlier crate.
    fn take_over(&mut self, earlier: &Earlier) -> Result<(), String> {
        let Some(machine) = verdi_hir::Replicated::outermost(self.program, self.applied.system) else {
            self.predecessor = Some(Predecessor::new(&mut self.names, earlier)?);
            return Ok(());
        };
        self.earlier_first_states = earlier.first_states();

        let difference = if !earlier.has_protocol(&self.protocol()) || earlier.defers() != machine.defers {
            "its types differ from those of this system"
        } else if !self.has_handlers_of(earlier) {
            "the code or the parameters of its transformer differ, so that this program would replay its data folders differently"
        } else {
            self.upgrade = Some(Upgrade::new(earlier)?);
            return Ok(());
        };
        if self.machine.is_some() {
            return Err(format!("{difference}, and its machine is `extern`"));
        }
        self.succession = Some(Succession::new(self.program, self.applied.system, &mut self.names, earlier)?);
        Ok(())
    }

    /// Reports why the nodes of the earlier program cannot be replaced.
    fn irreplaceable(&self, reason: &str) -> Diagnostic {
        let message = format!("the earlier program cannot be replaced node by node: {reason}");
        let machine = verdi_hir::innermost(self.program, self.applied.system);
        Diagnostic::error(codes::V0762, self.program.systems[machine].span, message)
    }

    fn modules(&mut self, kinds: &'a [hir::Kind], layout: Layout) -> Modules {
        let kinds: Vec<(String, String)> = kinds
            .iter()
            .zip(self.system.members.kinds.keys())
            .map(|(kind, id)| (self.names.kinds[&id].module.clone(), self.kind(id, kind)))
            .collect();
        let succeeding = self.machine_functions();
        let mut modules = vec![("system".to_owned(), self.system_module())];
        let machine = self.machine_files();
        let functions = self.functions_module();
        modules.extend(self.before_module().map(|text| (upgrade::LOGIC_BEFORE.to_owned(), text)));
        modules.extend(self.predecessor.as_ref().map(Predecessor::module));
        modules.extend(kinds);
        modules.extend(functions.map(|text| (self.names.functions.clone(), text)));
        modules.push(("types".to_owned(), self.types_module()));
        modules.push(("service".to_owned(), self.service_module()));

        let mut notes = self.advice();
        if let Some(functions) = succeeding {
            match self.succession_modules(&functions, &modules) {
                Ok(successors) => {
                    modules.extend(successors.modules);
                    notes.extend(successors.notes);
                }
                Err(reason) => self.errors.push(self.irreplaceable(&reason)),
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
        let files = modules.into_iter().map(|(name, text)| (names::file_name(&name), text)).collect();
        Modules { files, own, test, stubs: externs.stubs, notes }
    }

    /// Reports something that cannot be emitted.
    fn unsupported(&mut self, span: Span, what: &str) {
        let error = Diagnostic::error(codes::V0760, span, format!("{what} cannot be written as Rust yet"));
        self.errors.push(error);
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
