//! `--generic`: checks a transformer around the most general system of the library.

use crate::session::fs::{Disk, FileSystem};
use crate::session::{Session, stdlib};
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use verdi_core::Fairness;
use verdi_hir::hir::{NetworkId, Program, Rule, Transformer, Ty};

/// The name of the file that contains the generated checks.
const FILE: &str = "generic.verdi";

/// Loads the checks that a transformer, applied to the most general system or machine, refines it under the
/// networks that the transformer names. The transformer is in the library or in `files`.
///
/// # Errors
/// There is no such transformer, or it does not say what it refines.
pub fn load(files: &[PathBuf], name: &str) -> anyhow::Result<Session> {
    let session = with(&Disk, String::new(), files, &[name]);
    if session.has_errors() {
        return Ok(session);
    }
    let program = &session.program;
    let Some(transformer) = program.transformers.values().rfind(|known| known.name == name) else {
        let mut known: Vec<&str> = stdlib::transformers().collect();
        known.extend(program.transformers.values().map(|known| known.name.as_str()));
        known.sort_unstable();
        known.dedup();
        anyhow::bail!("there is no transformer `{name}`; the transformers are {}", known.join(", "));
    };
    let (Some(from), Some(to)) = (transformer.from, transformer.to) else {
        anyhow::bail!("`{name}` does not name its networks: write `from A to B` after its parameters");
    };
    if transformer.lift.is_none() {
        anyhow::bail!(
            "`{name}` has no `lift`, which defines the worlds of its subject that its own worlds correspond to"
        );
    }
    let subject = if transformer.machine { "AnyMachine" } else { "Anything" };
    let text = imports(&session, transformer, subject) + &text(program, transformer, (from, to), subject);
    Ok(with(&Disk, text, &[], &[]))
}

/// Loads a check of a transformer of a session around a subject of `std.generic`. It claims nothing of it,
/// and has no bounds. `None` if the transformer does not accept the subject, or needs arguments.
pub(crate) fn around_sample(
    files: &dyn FileSystem,
    session: &Session,
    transformer: &Transformer,
    subject: &str,
) -> Option<Session> {
    let (name, network) = (&transformer.name, &session.program.networks[transformer.to?].name);
    let check = format!(
        "check \"sample\" {name}({subject}) {{\n  under {network}\n{}}}\n",
        empty_domains(transformer)
    );
    let sample = with(files, imports(session, transformer, subject) + &check, &[], &[]);
    (!sample.has_errors()).then_some(sample)
}

/// The text that imports a subject, and a transformer with its networks. The other files may have its proof.
fn imports(session: &Session, transformer: &Transformer, subject: &str) -> String {
    let mut text = format!("use std.generic.{{{subject}}}\n");
    let networks = [transformer.from, transformer.to].into_iter().flatten();
    let networks = networks.map(|it| &session.program.networks[it]).map(|it| (it.span.file, &*it.name));
    let mut names = Vec::from_iter([(transformer.span.file, &*transformer.name)].into_iter().chain(networks));
    names.dedup();
    for file in session.user_files().filter(|file| session.files.name(*file) != FILE) {
        let names = Vec::from_iter(names.iter().filter(|it| it.0 == file).map(|it| it.1));
        let _ = writeln!(text, "use {:?}.{{{}}}", session.files.name(file), names.join(", "));
    }
    text
}

fn with(others: &dyn FileSystem, text: String, files: &[PathBuf], needed: &[&str]) -> Session {
    let mut roots = vec![PathBuf::from(FILE)];
    roots.extend(files.iter().cloned());
    Session::load_with(&Overlay { others, text: text.into_bytes() }, &roots, needed)
}

/// The rule that fires timers. It is fair, but needs a bound: it may fire forever.
const TIMEOUT: &str = "timeout";

/// The text of the checks. Packets of the start and of inputs together would be too many worlds, so each have
/// their own check.
fn text(
    program: &Program,
    transformer: &Transformer,
    networks: (NetworkId, NetworkId),
    subject: &str,
) -> String {
    let (from, to) = networks;
    let (of_inputs, mut bounded): (Vec<&Rule>, Vec<&Rule>) = program.networks[to]
        .rules
        .iter()
        .partition(|rule| rule.binders.iter().any(|(_, ty)| *ty == Ty::Invocation));
    bounded.retain(|rule| rule.fairness == Fairness::None || rule.name == TIMEOUT);

    // With two inputs, one can overtake the other. If the network has several kinds of faults, that would be too many
    // worlds.
    let inputs = if bounded.len() > 1 { 1 } else { 2 };
    let mut checks = vec![("around", subject.to_owned(), inputs)];
    if !transformer.machine {
        checks.push(("at the start of", format!("{subject}(greets: true)"), 0));
    }

    let name = &transformer.name;
    let mut text = String::new();
    for (place, subject, inputs) in checks {
        let _ = writeln!(text, "check \"{name} {place} the most general system\" {name}({subject}) {{");
        let _ = writeln!(text, "  under {}", program.networks[to].name);
        for (rule, limit) in of_inputs.iter().map(|it| (it, inputs)).chain(bounded.iter().map(|it| (it, 1))) {
            let _ = writeln!(text, "  bound {} <= {limit}", rule.name);
        }
        text += &empty_domains(transformer);
        let _ = writeln!(text, "  refines {subject} under {}\n}}", program.networks[from].name);
    }
    text
}

/// The clauses that leave out those inputs of a transformer that have fields.
fn empty_domains(transformer: &Transformer) -> String {
    let fields =
        transformer.members.inputs.iter().filter_map(|input| Some((&input.name, &input.fields.first()?.0)));
    fields.map(|(input, field)| format!("  domain {input}.{field} = []\n")).collect()
}

/// Some files, and the generated one.
struct Overlay<'o> {
    others: &'o dyn FileSystem,
    text: Vec<u8>,
}

impl FileSystem for Overlay<'_> {
    fn read(&self, path: &Path) -> std::io::Result<Vec<u8>> {
        if path == Path::new(FILE) { Ok(self.text.clone()) } else { self.others.read(path) }
    }

    fn canonical(&self, path: &Path) -> PathBuf {
        if path == Path::new(FILE) { path.to_owned() } else { self.others.canonical(path) }
    }
}
