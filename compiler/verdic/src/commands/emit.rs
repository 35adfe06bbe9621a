//! `verdic emit`.

mod externs;
mod lock;
mod manifest;
mod record;
mod replaced;
mod workspace;

use crate::console::Console;
use crate::files::read_trace;
use crate::options::SystemArgs;
use anyhow::Context;
use externs::Externs;
use replaced::Replaced;
use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use verdi_diagnostics::{Diagnostic, codes};
use verdi_driver::Error;
use verdi_driver::Session;
use verdi_driver::emission::{
    Changes, Check, Choices, Earlier, LOCK, Objections, Package, PackageOptions, Regression, Runtime,
    check_with_faults, crate_name, emit, kind_names, objections, regressions, unchecked_faults,
    unnoticed_crashes, unrecognized_raft,
};
use verdi_driver::fs::Disk;
use verdi_driver::options::quote;
use verdi_driver::report::Exit;
use verdi_driver::session::Overrides;

#[derive(Debug, clap::Args)]
pub(crate) struct EmitArgs {
    #[command(flatten)]
    system: SystemArgs,
    /// Folder to write the crate to
    ///
    /// Files that an earlier `emit` wrote there are replaced. Your own files are kept: if `emit` would
    /// overwrite one of them, it writes nothing.
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
    /// Name of the crate and its program [default: name of the folder]
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// Folder of `verdi-runtime`, or `vendored` for a copy inside the crate
    #[arg(long, value_name = "DIR|vendored", default_value = "vendored")]
    runtime: String,
    /// Allow a rolling upgrade from the deployed crate in this folder
    ///
    /// You can then upgrade the running nodes one at a time, even if the new program handles inputs
    /// differently. If the system has no replicated machine, the new program opens the data folders and
    /// backups of that crate, but you may have to replace all nodes at once.
    #[arg(long, value_name = "DIR")]
    upgrade_from: Option<PathBuf>,
    /// Keep what is stored under a name that has changed
    ///
    /// Name a field or a timer with its kind, as in `Table.users=accounts`, the field of a constructor with
    /// that, and a constructor alone, as in `Open=Pending`.
    ///
    /// Handlers that wait go on at the wait that you name, as in `'Shop, on input Order, after Charge=Shop,
    /// on input Order, after Pay'`. Name a variable with its wait, as in `'Shop, on input Order, after
    /// Charge.sum=total'`. This flag can be given several times.
    #[arg(long, value_name = "OLD=NEW", requires = "upgrade_from")]
    rename: Vec<String>,
    /// Delete what is stored under a name that is gone
    ///
    /// Nothing is deleted unless you name it: a field or a timer, as in `Table.users`, or a constructor or a
    /// node, with the values that hold it.
    ///
    /// A wait, as in `'Shop, on input Order, after Charge'`, ends the handlers that wait there. `'Shop, on
    /// reboot'` accepts that a changed `on reboot` never runs under `logged`. This flag can be given several
    /// times.
    #[arg(long, value_name = "NAME", requires = "upgrade_from")]
    discard: Vec<String>,
    /// Answer the calls of this kind of node with your own code
    ///
    /// The calls become a Rust trait, which you implement in `src/externs/`. Simulations and tests still run
    /// the model. The kind stays extern when you emit into the same folder again, or upgrade from it. This
    /// flag can be given several times.
    #[arg(long = "extern", value_name = "KIND")]
    extern_kinds: Vec<String>,
    /// Run the model of a service, or of a kind that was extern
    ///
    /// The node then answers as it does in a check, and connects to nothing real. This flag can be given
    /// several times.
    #[arg(long = "model", value_name = "KIND")]
    model_kinds: Vec<String>,
    /// Add a counterexample as a regression test
    ///
    /// TRACE is a file that `verdic check --out FILE.json` wrote. This flag can be given several
    /// times.
    #[arg(long = "test", value_name = "TRACE")]
    tests: Vec<PathBuf>,
}

pub(crate) fn run(args: &EmitArgs, console: &Console) -> anyhow::Result<Exit> {
    let overrides = Overrides::deployed(args.system.system.as_deref());
    let session = Session::load_for(&Disk, std::slice::from_ref(&args.system.file), &overrides);
    console.diagnostics(&session.files, &session.diagnostics);
    if session.has_errors() {
        return Ok(Exit::BadInput);
    }
    let check = session.main_check()?;
    let folder = args.out.file_name().map(|name| name.to_string_lossy().into_owned());
    let name = crate_name(&args.name.clone().or(folder).unwrap_or_default());
    let runtime = match args.runtime.as_str() {
        "vendored" => Runtime::Vendored,
        path => Runtime::Path(absolute(path)?),
    };
    let changes = Changes::parse(&args.rename, &args.discard).map_err(anyhow::Error::msg)?;
    let earlier = args.upgrade_from.as_deref().map(earlier).transpose()?;
    let earlier = earlier.map(|earlier| earlier.with_changes(changes));
    let externs = Externs::choose(args, earlier.as_ref(), &kind_names(&session, check))?;
    let choices = Choices {
        is_system_named: args.system.system.is_some(),
        extern_kinds: &externs.kinds,
        model_kinds: &args.model_kinds,
    };
    if let Some(objections) = objections(&session, check, &choices) {
        object(&session, check, &objections, console);
        return Ok(Exit::BadInput);
    }

    let layout = |text: String| rustfmt(&text).unwrap_or(text);
    let formatted = |(path, text): (String, String)| match path.ends_with(".rs") {
        true => (path, layout(text)),
        false => (path, text),
    };
    let options = PackageOptions { name: &name, extern_kinds: &externs.kinds, runtime, earlier, layout };
    let package = emit(&session, check, &options).map_err(|errors| externs.explain(errors));
    let package = package.map_err(Error::from).and_then(|mut package| {
        package.files.extend(tests(&session, check, &name, args)?.into_iter().map(formatted));
        Ok(package)
    });
    let package = match package {
        Ok(package) => package,
        Err(error) => return console.reject(&session.files, error),
    };

    let warnings = unrecognized_raft(&session, check).into_iter().chain(unnoticed_crashes(&session, check));
    report(&session, check, &Vec::from_iter(warnings.chain(unchecked_faults(&session, check))), console);
    save(args, &name, package, options.earlier.as_ref(), check, console)?;
    Ok(Exit::AsExpected)
}

/// Writes the crate `name` to its folder. It takes over from the `upgraded` one.
fn save(
    args: &EmitArgs,
    name: &str,
    mut package: Package,
    upgraded: Option<&Earlier>,
    check: &Check,
    console: &Console,
) -> anyhow::Result<()> {
    fs::create_dir_all(&args.out)
        .with_context(|| format!("cannot create the folder `{}`", args.out.display()))?;
    let manifest = fs::read_to_string(args.out.join(manifest::FILE)).ok();
    externs::keep_manifest(&args.out, &mut package);
    package.fit_into(workspace::around(&args.out), name, manifest.as_deref());

    let replaced = Replaced::find(&args.out, &package, upgraded);
    let stubs: Files = package.files.iter().filter(|(path, _)| package.own.contains(path)).cloned().collect();
    let is_kept = |path: &String| package.own.contains(path) && args.out.join(path).exists();
    let (kept, written): (Files, Files) = package.files.into_iter().partition(|(path, _)| is_kept(path));
    let list = record::updated(&args.out, &written, &package.own)?;
    if let Some(replaced) = replaced {
        console.err(&replaced.preserve(&args.out)?);
    }

    // The record comes first, so that an `emit` that was interrupted can be repeated.
    write(&args.out.join(record::NAME), &list)?;
    for (path, text) in &written {
        write(&args.out.join(path), text)?;
    }
    let copied = match &args.upgrade_from {
        Some(from) => externs::carry_over(from, &args.out, &stubs)?,
        None => Vec::new(),
    };
    if let Some(text) = lock::updated(&args.out) {
        write(&args.out.join(LOCK), &text)?;
    }
    crate::emitted::source::record(&args.out, &args.system.file)?;

    let out = args.out.display();
    console.out(&format!("wrote {} to {out}; {out}/README.md says how to run it\n", check.subject_text));
    for note in &package.notes {
        console.out(&format!("  {note}\n"));
    }
    report_own_files(args, &kept, &copied, console);
    Ok(())
}

/// Says which of the user's files were in the folder already, and which come from the earlier crate.
fn report_own_files(args: &EmitArgs, kept: &Files, copied: &[String], console: &Console) {
    let kept = kept.iter().map(|(path, _)| path).filter(|path| *path != LOCK && !copied.contains(path));
    let kept: Vec<&str> = kept.map(String::as_str).collect();
    if !kept.is_empty() {
        console.out(&format!("kept your {}\n", kept.join(" and ")));
    }

    let Some(from) = &args.upgrade_from else { return };
    if !copied.is_empty() {
        console.out(&format!("took your {} from `{}`\n", copied.join(" and "), from.display()));
    }
    for name in kept.into_iter().filter(|name| name.starts_with("src/")) {
        let [own, earlier] = [&args.out, from].map(|folder| folder.join(name));
        if fs::read(&earlier).is_ok_and(|code| fs::read(&own).is_ok_and(|it| it != code)) {
            console.out(&format!("  {} differs from {}\n", own.display(), earlier.display()));
        }
    }
}

/// Prints why no crate is written, and this command with each system that the user could name.
fn object(session: &Session, check: &Check, objections: &Objections, console: &Console) {
    report(session, check, &objections.errors, console);

    let mut words = Vec::from_iter(std::env::args_os().skip(1).map(|word| quote(&word.to_string_lossy())));
    words.extend(objections.services.iter().map(|kind| format!("--extern {kind}")));
    for (purpose, system) in &objections.systems {
        console.err(&format!("{purpose}: verdic {} --system {}\n", words.join(" "), quote(system)));
    }
}

/// Prints the reasons to doubt the system of a check.
fn report(session: &Session, check: &Check, reasons: &[Diagnostic], console: &Console) {
    console.diagnostics(&session.files, reasons);
    // A note of the diagnostic would be wrapped, and could not be pasted.
    if reasons.iter().any(|reason| reason.code == codes::V0764)
        && let Some(command) = check_with_faults(session, check)
    {
        console.err(&format!("to check these faults: {command}\n\n"));
    }
}

/// The crate in a folder, which the new one takes over from.
pub(super) fn earlier(folder: &Path) -> anyhow::Result<Earlier> {
    let read = |name: &str| {
        let path = folder.join("src").join(name);
        fs::read_to_string(&path).map_err(|error| format!("cannot read `{}`: {error}", path.display()))
    };
    let earlier = Earlier::read(read).map_err(anyhow::Error::msg);
    earlier.with_context(|| format!("`{}` is not a crate that `verdic emit` wrote", folder.display()))
}

/// Names of files, with their text.
type Files = Vec<(String, String)>;

/// The tests of the crate: those of the file that are about its system, and the counterexamples of the
/// command line.
fn tests(session: &Session, check: &Check, name: &str, args: &EmitArgs) -> Result<Files, Error> {
    let source = args.system.file.file_name().unwrap_or_default().to_string_lossy();
    let tests = Regression::of_tests(session, check)?;
    let mut files = regressions(name, "model_tests", &format!("The tests of `{source}`."), &tests);
    for path in &args.tests {
        let test = Regression::of_trace(session, check, &read_trace(path)?);
        let test =
            test.map_err(|error| error.context(format!("cannot write a test of `{}`", path.display())))?;
        let target = path.file_stem().unwrap_or_default().to_string_lossy();
        files.extend(regressions(name, &target, "A run that a check has found.", &[test]));
    }
    Ok(files)
}

fn write(path: &Path, content: &(impl AsRef<[u8]> + ?Sized)) -> anyhow::Result<()> {
    let name = path.display();
    let folder = path.parent().map_or(Ok(()), fs::create_dir_all);
    folder.with_context(|| format!("cannot create the folder of `{name}`"))?;
    verdi_driver::saving::save(path, content)
}

/// Formats a file with `rustfmt`, if it is installed; the text is readable without. `rustfmt` gets the text
/// and not the path, because it would also format the modules that a file names, whoever wrote them.
fn rustfmt(text: &str) -> Option<String> {
    let mut command = Command::new("rustfmt");
    command.args(["--edition", "2024"]).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut child = command.spawn().ok()?;
    child.stdin.take()?.write_all(text.as_bytes()).ok()?;
    let output = child.wait_with_output().ok().filter(|output| output.status.success())?;
    String::from_utf8(output.stdout).ok()
}

/// The absolute path of the runtime: a relative one would not be found from the folder of the crate.
fn absolute(path: &str) -> anyhow::Result<String> {
    let full = fs::canonicalize(path).with_context(|| format!("cannot find verdi-runtime in `{path}`"))?;
    // On Windows, a canonical path begins with `\\?\`, which many build tools cannot read.
    let full = if cfg!(windows) { std::path::absolute(path)? } else { full };
    Ok(full.display().to_string())
}
