//! `--generic`: checks a transformer around the most general system of the library.

use crate::session::fs::{Disk, FileSystem};
use crate::session::{Session, stdlib};
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use verdi_core::Fairness;
use verdi_hir::hir::{NetworkId, Program, Rule, SubjectTy, Transformer, Ty, Variant};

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
        domains(&session.program, transformer).0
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

/// The inputs of the check that has those of the transformer. At most one of them is for the subject.
const WITH_OWN_INPUTS: u32 = 3;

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
    let mut checks = vec![("around", subject.to_owned(), inputs, 1)];
    if !transformer.machine {
        checks.push(("at the start of", format!("{subject}(greets: true)"), 0, 1));
    }

    // Its own inputs must not take the place of the subject's, so they have a check without faults.
    let (domains, left_out) = domains(program, transformer);
    if !transformer.machine && left_out.len() < transformer.members.inputs.len() {
        checks.push(("with its own inputs, around", subject.to_owned(), WITH_OWN_INPUTS, 0));
    }
    let without =
        if left_out.is_empty() { String::new() } else { format!(", without {}", left_out.join(", ")) };

    let name = &transformer.name;
    let mut text = String::new();
    for (place, subject, inputs, faults) in checks {
        let _ =
            writeln!(text, "check \"{name} {place} the most general system{without}\" {name}({subject}) {{");
        let _ = writeln!(text, "  under {}", program.networks[to].name);
        let others = bounded.iter().map(|it| (it, if it.name == TIMEOUT { 1 } else { faults }));
        for (rule, limit) in of_inputs.iter().map(|it| (it, inputs)).chain(others) {
            let _ = writeln!(text, "  bound {} <= {limit}", rule.name);
        }
        if inputs == WITH_OWN_INPUTS {
            text += "  bound input Go <= 1\n";
        }
        text += &domains;
        let _ = writeln!(text, "  refines {subject} under {}\n}}", program.networks[from].name);
    }
    text
}

/// The clauses with the values for the inputs of a transformer, and the names of the inputs that get none.
/// Those of a replicated machine would make too many worlds.
fn domains<'t>(program: &Program, transformer: &'t Transformer) -> (String, Vec<&'t str>) {
    let mut clauses = String::new();
    let mut left_out = Vec::new();
    for Variant { name, fields, .. } in &transformer.members.inputs {
        let given = fields.iter().map(|(field, ty)| {
            let values = match ty {
                _ if transformer.machine => return None,
                _ if is_enumerable(program, ty) => return Some(String::new()),
                Ty::Int => "[0, 1, 2]",
                Ty::Str => r#"["a", "b"]"#,
                Ty::Duration => "[1s]",
                _ => return None,
            };
            Some(format!("  domain {name}.{field} = {values}\n"))
        });
        clauses += &given.collect::<Option<String>>().unwrap_or_else(|| {
            left_out.push(name.as_str());
            format!("  domain {name}.{} = []\n", fields[0].0)
        });
    }
    (clauses, left_out)
}

/// Whether a check is certain to try all values of a type by itself.
fn is_enumerable(program: &Program, ty: &Ty) -> bool {
    match ty {
        Ty::Bool | Ty::Node | Ty::Subject(SubjectTy::Node) => true,
        Ty::Tuple(_) | Ty::Set(_) => ty.parts().all(|part| is_enumerable(program, part)),
        Ty::Data(id, args) if Some(*id) == program.builtin.option => is_enumerable(program, &args[0]),
        Ty::Data(id, _) => program.types[*id].ctors.iter().all(|ctor| ctor.fields.is_empty()),
        _ => false,
    }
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
