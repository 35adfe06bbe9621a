//! What a command is about: pairs of a check and a program, and the model of each.

use crate::model::Graph;
use crate::options::DriveOptions;
use crate::rules::{NodeId, Rules};
use crate::watch::Watch;
use anyhow::{anyhow, bail, ensure};
use smol_str::SmolStr;
use std::path::{Path, PathBuf};
use verdi_core::PropertyId;
use verdi_diagnostics::{Diagnostic, codes};
use verdi_driver::fs::FileSystem;
use verdi_driver::prepare::{lowering_options, prepare};
use verdi_driver::session::programs::{program_titles, select_titled};
use verdi_driver::session::{Overrides, Purpose, select_checks};
use verdi_driver::{Error, Session};
use verdi_hir::hir::{Check, Hole, Mapping, Piece, Program, Protocol, Role, Ty};
use verdi_hir::known::services::{TRANSACTION, TRANSACTION_FIELDS};
use verdi_interp::Interp;
use verdi_lines::term::Term;
use verdi_machine::Machine;

/// A check, and the program that is compared with it.
#[derive(Clone, Copy)]
pub struct Subject<'s> {
    pub(crate) session: &'s Session,
    pub(crate) check: &'s Check,
    pub(crate) mapping: &'s Mapping,
}

/// A check as a transition system, with the rules for its nodes.
pub(crate) struct Instance {
    pub(crate) machine: Machine,
    pub(crate) rules: Rules,
    guarded: Vec<(NodeId, SmolStr)>,
}

/// Loads the files of a drive. For a recording, a program without a check gets an implicit one.
///
/// # Errors
/// There is no program to record, or its system needs arguments that only a check can give.
pub fn load(fs: &dyn FileSystem, paths: &[PathBuf], options: &DriveOptions) -> anyhow::Result<Session> {
    let mut session = Session::load(fs, paths);
    // An outline has inputs without handlers.
    let is_expected = |it: &Diagnostic| options.record && it.code == codes::V0608;
    session.diagnostics.retain(|it| !is_expected(it));
    if !options.record || options.check.is_some() || session.has_errors() {
        return Ok(session);
    }

    let mappings = select_programs(&session.program.mappings, options.program.as_deref())?;
    let checked: Vec<_> = session.checks().filter_map(|it| session.program.system_of(&it.subject)).collect();
    if mappings.iter().any(|mapping| checked.contains(&mapping.system)) {
        return Ok(session);
    }

    let system = &session.program.systems[mappings[0].system];
    let name = &system.name;
    if let Some(parameter) = system.params.iter().find(|parameter| parameter.default.is_none()) {
        bail!(
            "`--record` needs a value for the parameter `{}` of `{name}`; give it a default, or add \
             `check \"record\" {name}(…) {{ under async }}`",
            parameter.name
        );
    }
    let overrides =
        Overrides { system: Some(name.to_string()), purpose: Purpose::RandomRun, ..Overrides::default() };
    let mut session = Session::load_for(fs, paths, &overrides);
    session.diagnostics.retain(|it| !is_expected(it));
    Ok(session)
}

/// The checks that the options select, each with its program.
///
/// # Errors
/// There is none, or a check has several programs.
pub fn subjects<'s>(session: &'s Session, options: &DriveOptions) -> anyhow::Result<Vec<Subject<'s>>> {
    let mappings = select_programs(&session.program.mappings, options.program.as_deref())?;
    let mut subjects = Vec::new();
    for check in select_checks(session, options.check.as_deref())? {
        let system = session.program.system_of(&check.subject);
        let own: Vec<&Mapping> =
            mappings.iter().copied().filter(|mapping| Some(mapping.system) == system).collect();
        ensure!(
            own.len() < 2,
            "the check \"{}\" has several programs; name one with `--program`:\n{}",
            check.title,
            program_titles(&own)
        );
        subjects.extend(own.first().map(|mapping| Subject { session, check, mapping }));
    }
    let system = &session.program.systems[mappings[0].system].name;
    ensure!(
        !subjects.is_empty(),
        "the program \"{}\" is for `{system}`, but no selected check is; `drive` needs a check to know \
         which runs to test",
        mappings[0].title
    );
    Ok(subjects)
}

fn select_programs<'m>(all: &'m [Mapping], text: Option<&str>) -> anyhow::Result<Vec<&'m Mapping>> {
    let driven = Vec::from_iter(all.iter().filter(|it| it.logs.is_empty()));
    ensure!(!all.is_empty(), "there is no `program` to drive; `verdic explain V0530` shows one");
    ensure!(!driven.is_empty(), "each `program` here is for logs; check these with `verdic trace check`");
    select_titled(driven, text)
}

impl Subject<'_> {
    /// The folder in which the commands run.
    pub(crate) fn folder(&self) -> PathBuf {
        let folder = Path::new(self.session.file_of(self.mapping.span)).parent();
        folder.filter(|folder| folder.components().next().is_some()).unwrap_or(Path::new(".")).to_owned()
    }

    /// The command that drives it again.
    pub(crate) fn command(&self, options: &DriveOptions) -> String {
        let mut files = vec![self.session.file_of(self.check.span), self.session.file_of(self.mapping.span)];
        files.dedup();
        let program = (self.session.program.mappings.len() > 1).then(|| self.mapping.title.as_str());
        options.command(&files, &self.check.title, program)
    }

    pub(crate) fn instance(&self, options: &DriveOptions) -> Result<Instance, Error> {
        let mut lowering = lowering_options(self.session, &options.of_search(&self.check.title, 1))?;
        lowering.probes.clone_from(&self.mapping.parameters);
        let lowered = prepare(self.session, self.check, &lowering)?.lowered;
        let calls = &self.session.program.systems[self.mapping.system].members.calls;
        let refusal = match &lowered.program {
            program if program.clocks.is_some() => {
                Some(("has `clocks`", "a real program keeps its own time; use `under timed` instead"))
            }
            program if program.prefix.is_some() => {
                Some(("begins with a test", "a real program starts from its initial state; remove `from`"))
            }
            program if program.calls.is_none() && !calls.is_empty() => Some((
                "has a network that creates or stores packets",
                "on the wire, a request can only be held or lost",
            )),
            _ => None,
        };
        if let Some((what, why)) = refusal {
            let head =
                verdi_core::Span { end: self.check.span.start + "check".len() as u32, ..self.check.span };
            return Err(Diagnostic::error(
                codes::V0530,
                head,
                format!("a check that {what} cannot be driven"),
            )
            .note(why)
            .into());
        }
        let machine = Machine::new(Interp::new(lowered.program));
        let program = machine.program();
        let world = machine
            .initial_step()
            .1
            .map_err(|_| anyhow!("the model has a runtime error at its start; `verdic check` shows it"))?;
        let parameter = |probe: &verdi_core::FuncId| {
            let value = machine.evaluate(&world, *probe, &[]).ok().zip(program.functions[*probe].result);
            value.map_or_else(Term::unit, |(value, ty)| Term::of(program, ty, &value))
        };
        let system = &self.session.program.systems[self.mapping.system];
        let rules = Rules::new(self.mapping, system, program, lowered.probes.iter().map(parameter).collect());
        self.refuse_absent_nodes(&rules)?;
        refuse_unset_variables(&rules)?;
        // The guards of the library's services stand for the pool of the client, and for the order of a connection.
        // So do those on transactions in a user's copy of the database.
        let is_own = |call: &&verdi_hir::hir::Call| {
            let mut types = call.request.fields.iter().map(|(_, ty)| ty).chain(&call.result);
            call.guard.is_some()
                && !self.session.program.library_files.contains(&call.span.file)
                && !types.any(|ty| is_transaction(&self.session.program, ty))
        };
        let servers = rules.ids().filter(|node| rules.nodes[*node].protocol() != Protocol::Http);
        let of_server = |node: NodeId| {
            let kind = rules.nodes[node].mapped.kind;
            calls
                .iter()
                .filter(is_own)
                .filter(move |call| call.kind == kind)
                .map(move |call| (node, call.request.name.clone()))
        };
        let guarded = servers.flat_map(of_server).collect();
        Ok(Instance { machine, rules, guarded })
    }

    fn refuse_absent_nodes(&self, rules: &Rules) -> anyhow::Result<()> {
        for mapped in &self.mapping.kinds {
            let Role::Process(command) = &mapped.role else { continue };
            for piece in mapped.environment.iter().flat_map(|(_, text)| text).chain(command) {
                if let Piece::Hole(Hole::Address { kind, index, .. }) = piece
                    && rules.node_of(*kind, *index).is_none()
                {
                    let name = &self.session.program.systems[self.mapping.system].members.kinds[*kind].name;
                    bail!(
                        "the program needs the address of `{name}[{index}]`, but the check \"{}\" has no such node",
                        self.check.title
                    );
                }
            }
        }
        Ok(())
    }
}

fn refuse_unset_variables(rules: &Rules) -> anyhow::Result<()> {
    for node in rules.processes() {
        for request in rules.requests(node) {
            if let Some(name) = request.unset_variable() {
                bail!(
                    "a request to `{}` reads `{name}`, which is not set; set it, or give a default: `${{{name}:-value}}`",
                    rules.name(node)
                );
            }
        }
    }
    Ok(())
}

/// Whether a type is the handle of a database's transaction.
fn is_transaction(program: &Program, ty: &Ty) -> bool {
    let Ty::Data(id, _) = ty else { return false };
    let [ctor] = program.types[*id].ctors.as_slice() else { return false };
    ctor.name == TRANSACTION && ctor.fields.iter().map(|(label, _)| label).eq(&TRANSACTION_FIELDS)
}

impl Instance {
    /// Its graph, which notes where the `watched` properties fail.
    pub(crate) fn graph<'a, 'w>(&'a self, watched: Vec<PropertyId>, watch: &'a Watch<'w>) -> Graph<'a, 'w> {
        Graph::new(&self.machine, &self.rules, self.guarded.clone(), watched, watch)
    }
}
