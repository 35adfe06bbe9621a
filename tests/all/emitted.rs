//! Emitted handlers do what the interpreter does: on every program, on generated ones, and for every operation.
//!
//! All systems are written into a few crates, which are built side by side. They then repeat runs of the model, event by event.

mod advice;
mod edits;
mod judge;
mod releases;
mod remote;
mod rollouts;
mod stored;
mod translations;
mod workflows;

use serde_json::json;
use std::collections::BTreeSet;
use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::process::Command;
use verdi_core::{FaultKind, Op, Program};
use verdi_driver::emission::{Earlier, modules};
use verdi_driver::fs::{Disk, Memory};
use verdi_driver::trace::values::emitted::to_plain;
use verdi_driver::{Session, script};
use verdi_interp::Interp;
use verdi_machine::{Event, Machine, Model, NodeEvent};
use verdi_tests::{assert_reached, models, operations, programs, root, seeds, shard, shown, systems, timed};

/// The number of random runs of each check, and the greatest number of steps in a run.
const RUNS: u64 = 8;
const STEPS: usize = 60;

/// The number of systems that are emitted for a file. Any others only differ in their parameters or transformers.
const SYSTEMS: usize = 2;

/// The number of crates that are filled with systems at a time, so that they are built side by side.
const PARTS: usize = 2;

/// The length of code at which a crate is full. For one of 25 MB, rustc needs more than 8 GB.
const PART_BYTES: usize = 4 << 20;

/// Only the root of a crate may have this attribute.
const RECURSION_LIMIT: &str = "#![recursion_limit = \"2048\"]\n";

/// The end of the workspace's manifest. Code that unwinds would take a third longer to compile.
const PROFILE: &str = r#"
[profile.dev]
debug = false
debug-assertions = false
incremental = false
overflow-checks = true
panic = "abort"

[workspace]
"#;

/// The names and texts of the files of an emitted system.
type Modules = Vec<(String, String)>;

/// A crate with some of the systems.
#[derive(Default)]
struct Part {
    attributes: &'static str,
    modules: String,
    cases: String,
    /// The length of all modules.
    size: usize,
}

/// The crates, to which systems are added.
struct Batch {
    folder: PathBuf,
    /// All batches use one folder in turn, so that their dependencies are compiled once.
    _lock: std::fs::File,
    parts: Vec<Part>,
    /// The system of each script.
    names: Vec<String>,
    /// The number of events in all scripts, but for those that fault.
    events: usize,
}

impl Batch {
    fn new() -> Self {
        let folder = &Path::new(env!("CARGO_TARGET_TMPDIR")).join("emitted");
        let lock =
            std::fs::File::create(folder.with_extension("lock")).expect("the folder can be written to");
        lock.lock().expect("files can be locked");

        // Only what an earlier run has built is used again.
        for entry in std::fs::read_dir(folder).into_iter().flatten().flatten() {
            if entry.file_name() != "target" {
                let _ = std::fs::remove_dir_all(entry.path());
            }
        }
        std::fs::create_dir_all(folder.join("scripts")).expect("a folder for scripts");
        Self { folder: folder.to_owned(), _lock: lock, parts: Vec::new(), names: Vec::new(), events: 0 }
    }

    /// Adds the systems of a file's checks, with random runs.
    fn add(&mut self, session: &Session, from: &str, earlier: Option<&Earlier>) {
        if session.has_errors() {
            return;
        }
        let mut seen = Vec::new();
        for check in session.program.checks.iter().filter(|check| session.roots.contains(&check.span.file)) {
            let scripts = (0..RUNS).map(|seed| script::random(session, check, seed, STEPS));
            let Ok(scripts) = scripts.collect::<Result<Option<Vec<_>>, _>>() else { continue };
            let Some(scripts) = scripts else { continue };
            if seen.len() == SYSTEMS && !seen.iter().any(|(subject, _)| *subject == check.subject_text) {
                continue;
            }
            let (part, module) = match seen.iter().find(|(subject, _)| *subject == check.subject_text) {
                Some((_, place)) => *place,
                None => {
                    let module = self.names.len();
                    let place = (self.module(session, check, module, from, earlier), module);
                    seen.push((check.subject_text.clone(), place));
                    place
                }
            };
            let number = self.names.len();
            self.names.push(format!("{from}: {}", check.title));
            for (run, text) in scripts.iter().enumerate() {
                self.script(&format!("{number}_{run}"), text);
            }
            self.case(part, module, number);
        }
    }

    /// Lets a system repeat the scripts with a number.
    fn case(&mut self, part: usize, module: usize, number: usize) {
        let _ = writeln!(self.parts[part].cases, "    run::<s{module}::Member>({number});");
    }

    /// Emits the system of a check, and adds it. Returns its part.
    fn module(
        &mut self,
        session: &Session,
        check: &verdi_hir::hir::Check,
        number: usize,
        from: &str,
        earlier: Option<&Earlier>,
    ) -> usize {
        let modules = modules(session, &check.subject, &check.subject_text, earlier)
            .unwrap_or_else(|errors| panic!("{from}: {errors:?}"));
        self.add_modules(number, modules)
    }

    /// Adds a system to the smallest part. Returns this part.
    fn add_modules(&mut self, number: usize, modules: Modules) -> usize {
        if self.parts.iter().all(|part| part.size >= PART_BYTES) {
            self.parts.resize_with(self.parts.len() + PARTS, Part::default);
        }
        let place = (0..self.parts.len()).min_by_key(|part| self.parts[*part].size).unwrap_or_default();
        let part = &mut self.parts[place];
        let folder = self.folder.join(format!("part{place}/src/s{number}"));
        std::fs::create_dir_all(&folder).expect("a folder for a system");
        for (name, text) in modules {
            part.size += text.len();
            if text.contains(RECURSION_LIMIT) {
                part.attributes = RECURSION_LIMIT;
            }
            std::fs::write(folder.join(name), text.replace(RECURSION_LIMIT, "")).expect("a module");
        }
        let _ = writeln!(part.modules, "#[path = \"s{number}/lib.rs\"]\npub mod s{number};");
        place
    }

    /// Adds the program of all operations, with each input that its check allows.
    fn add_operations(&mut self) {
        let text = operations::program();
        let (_, program) = models::of_text(&text).remove(0);
        let core = program.to_string();
        let unused: Vec<&Op> = Op::ALL.iter().filter(|op| !core.contains(&format!("{op:?}("))).collect();
        assert!(unused.is_empty(), "the program of all operations does not use {unused:?}");
        let seen = self.add_inputs("the operations", &text);
        for op in Op::ALL {
            let faults =
                op.info().faults.iter().filter(|fault| !operations::is_limit_of_checks(*op, **fault));
            let missing: Vec<_> =
                faults.filter(|fault| !seen.contains(&(format!("{op:?}"), **fault))).collect();
            assert!(missing.is_empty(), "no input makes {op:?} fault with {missing:?}");
        }
    }

    /// Adds a program that takes over from one whose types differ, which takes over from others.
    fn add_successor(&mut self) {
        let mut earlier: Option<Earlier> = None;
        for (version, more) in
            ["", "| Reset", "| Reset | Add(n: int)", "| Reset | Add(n: int)"].iter().enumerate()
        {
            let text = successor(version, more);
            let fs = Memory::new().with("successor.verdi", text.as_str());
            let session = Session::load(&fs, &[PathBuf::from("successor.verdi")]);
            assert!(!session.has_errors(), "{:?}", session.diagnostics);
            if version == 3 {
                self.add(&session, "a program that takes over", earlier.as_ref());
            }
            let check = &session.program.checks[0];
            let files = modules(&session, &check.subject, &check.subject_text, earlier.as_ref());
            earlier = Some(as_earlier(files.expect("it can take over")));
        }
    }

    /// Adds a copy of `raft` with one more durable field, for which the runtime needs one more method.
    fn add_copy_of_raft(&mut self) {
        let copy = include_str!("../../stdlib/transformers/raft.verdi")
            .replace("transformer raft(", "transformer copy(")
            .replace("state role:", "durable state notes: List<int> = []\nstate role:");
        let text = copy + successor(0, "").replace("raft(", "copy(").as_str();

        let fs = Memory::new().with("copy.verdi", text.as_str());
        let session = Session::load(&fs, &[PathBuf::from("copy.verdi")]);
        assert!(!session.has_errors(), "{:?}", session.diagnostics);
        let before = self.events;
        self.add(&session, "a copy of raft", None);
        assert_reached("events of the copy", self.events - before, 100);
    }

    /// Adds the program about the order of evaluation, whose random runs would end at its first fault.
    fn add_order(&mut self) {
        let file = "tests/suite/lang/emitted/order.verdi";
        self.add_inputs(file, &std::fs::read_to_string(root().join(file)).expect("the program is there"));
    }

    /// Adds a program. Its random runs must have more events than `least`.
    fn add_file(&mut self, file: &str, least: usize) {
        let before = self.events;
        self.add(&Session::load(&Disk, &[root().join(file)]), file, None);
        assert!(self.events > before + least, "{file} has only {} events", self.events - before);
    }

    /// Adds a program, with each input that its first check allows in the first world. Returns the inputs that fault, by name.
    fn add_inputs(&mut self, from: &str, text: &str) -> BTreeSet<(String, FaultKind)> {
        let fs = Memory::new().with("program.verdi", text);
        let session = Session::load(&fs, &[PathBuf::from("program.verdi")]);
        let (_, program) = models::of_text(text).remove(0);
        let number = self.names.len();
        let part = self.module(&session, &session.program.checks[0], number, from, None);
        self.names.push(from.to_owned());
        let machine = Machine::new(Interp::new(program));
        let first = machine.initial().expect("the program starts");
        let (mut steps, mut faults, mut seen) = (String::new(), String::new(), BTreeSet::new());
        for choice in machine.choices(&first).enabled {
            let step = machine.step(&first, &choice);
            match step.after {
                Ok(_) => steps.push_str(&(script::of_choices(&machine, [choice]) + "\n")),
                Err(fault) => {
                    let ran = step.ran.last().expect("a handler has faulted");
                    let (input, event) = event(machine.program(), ran);
                    let _ = writeln!(faults, "{}\t{event}", fault.kind);
                    seen.insert((input, fault.kind));
                }
            }
        }
        self.script(&format!("{number}_0"), &steps);
        std::fs::write(self.folder.join(format!("scripts/{number}_faults")), faults).expect("a script");
        self.case(part, number, number);
        seen
    }

    fn script(&mut self, name: &str, text: &str) {
        self.events += text.lines().filter(|line| !line.is_empty()).count();
        std::fs::write(self.folder.join("scripts").join(name), text).expect("a script");
    }

    /// Writes a crate.
    fn package(&self, folder: &str, dependencies: &str, file: &str, text: &str) {
        let folder = self.folder.join(folder);
        std::fs::create_dir_all(folder.join("src")).expect("a folder for sources");
        let name = folder.file_name().and_then(|name| name.to_str()).expect("a name");
        let manifest = format!(
            "[package]\nname = \"{name}\"\nversion = \"0.0.0\"\nedition = \"2024\"\n\n[dependencies]\n{dependencies}"
        );
        std::fs::write(folder.join("Cargo.toml"), manifest).expect("a manifest");
        std::fs::write(folder.join("src").join(file), text).expect("a source file");
    }

    /// Writes the crates, whose parts begin with `prelude`. Returns a command that runs Cargo on them.
    fn write_crates(&self, runtime: &Path, prelude: &str) -> Command {
        let libraries = format!(
            "serde = {{ version = \"1\", features = [\"derive\"] }}\nverdi-runtime = {{ path = {runtime:?}, default-features = false }}\n"
        );
        let (mut parts, mut calls) = (String::new(), String::new());
        for (number, part) in self.parts.iter().enumerate() {
            let Part { attributes, cases, modules, .. } = part;
            let text = format!("{attributes}{prelude}\npub fn all() {{\n{cases}}}\n\n{modules}");
            self.package(&format!("part{number}"), &libraries, "lib.rs", &text);
            let _ = writeln!(parts, "part{number} = {{ path = \"part{number}\" }}");
            let _ = writeln!(calls, "    part{number}::all();");
        }
        parts.push_str(PROFILE);
        self.package("", &parts, "main.rs", &format!("fn main() {{\n{calls}}}\n"));
        let lock = root().join("Cargo.lock");
        std::fs::copy(lock, self.folder.join("Cargo.lock")).expect("the same versions as here");

        let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
        cargo.current_dir(&self.folder);
        cargo
    }

    /// Builds the crates and runs them.
    fn run(&self) {
        let mut cargo = self.write_crates(&root().join("compiler/verdi-runtime"), RUN);
        let out = cargo.args(["run", "--quiet"]).output().expect("cargo");
        let (out, err) = (String::from_utf8_lossy(&out.stdout), String::from_utf8_lossy(&out.stderr));
        assert!(
            !err.contains("error") && !err.contains("warning"),
            "the emitted code does not build cleanly:\n{err}"
        );
        let wrong: Vec<String> = out
            .lines()
            .filter_map(|line| line.strip_prefix("wrong "))
            .map(|line| {
                let (number, what) = line.split_once(' ').unwrap_or((line, ""));
                let name = number.parse().ok().and_then(|number: usize| self.names.get(number));
                format!("{}: {}", name.map_or("?", String::as_str), what.replace("\\n", "\n"))
            })
            .collect();
        assert!(
            wrong.is_empty(),
            "{} of {} checks differ:\n{}",
            wrong.len(),
            self.names.len(),
            wrong.join("\n")
        );
        let events =
            out.lines().filter_map(|line| line.strip_prefix("events ")?.parse::<usize>().ok()).sum::<usize>();
        assert_eq!(events, self.events, "not every event was compared with the model: {err}");
    }
}

/// What `--upgrade-from` reads of an emitted system.
fn as_earlier(files: Modules) -> Earlier {
    let read = |wanted: &str| files.iter().find(|(name, _)| name == wanted).map(|(_, text)| text.clone());
    Earlier::read(|name| read(name).ok_or_else(|| format!("there is no `{name}`"))).unwrap()
}

/// A replicated counter, which has more state and more inputs with each version.
fn successor(version: usize, more: &str) -> String {
    let fields: String =
        (0..version).map(|field| format!("    state more{field}: int = {field}\n")).collect();
    let handlers = [
        "    on input Reset {\n      more0 := sum\n      sum := 0\n      output Sum(more0)\n    }\n",
        "    on input Add(n) {\n      more1 := more1 + n\n      output Sum(more1)\n    }\n",
    ];
    format!(
        "system Counter {{
  node Store {{
    input Next {more}
    output Sum(n: int)
    state sum: int = 0
{fields}
    on input Next {{
      sum := sum + 1
      output Sum(sum)
    }}
{}
  }}
}}
check \"a counter\" raft(Counter, replicas: 3, snapshot_every: 2) {{
  under crash
  {}
  bound input <= 3
}}
",
        handlers[..version.min(2)].concat(),
        if version >= 2 { "domain Add.n = [1]" } else { "" }
    )
}

/// The name of an input that a node gets, and that event as a line of a script.
fn event(program: &Program, ran: &NodeEvent) -> (String, String) {
    let Event::Input { caller, body } = &ran.event else { panic!("{ran:?} is not an input") };
    let input = to_plain(program, program.special.input, body);
    let name = input.as_object().and_then(|input| input.keys().next()).cloned();
    let event = json!({ "Input": { "caller": caller, "input": input } });
    let line = json!({ "node": program.node_name(ran.node), "event": event, "then": null });
    (name.expect("an input with fields"), line.to_string())
}

const RUN: &str = r#"
use verdi_runtime::replay::check;

/// Repeats the scripts of a system. A file may have several, with empty lines between them.
fn run<P: verdi_runtime::Process>(number: usize) {
    for run in 0.. {
        let Ok(scripts) = std::fs::read_to_string(format!("scripts/{number}_{run}")) else { break };
        for script in scripts.split("\n\n") {
            match check::<P>(script) {
                Ok(events) => println!("events {events}"),
                Err(error) => {
                    let event = script.lines().nth(error.line.saturating_sub(1)).unwrap_or_default();
                    wrong(number, &format!("run {run}, {error}"), event);
                }
            }
        }
    }
    // Each line is the fault of the model, a tab, and the event.
    let faults = std::fs::read_to_string(format!("scripts/{number}_faults")).unwrap_or_default();
    for (fault, event) in faults.lines().filter_map(|line| line.split_once('\t')) {
        let found = match check::<P>(event) {
            Err(divergence) => divergence.what,
            Ok(_) => "the handler does not fault".to_owned(),
        };
        if !found.starts_with(&format!("the handler has a runtime error: {fault} at ")) {
            wrong(number, &format!("the model faults with {fault}: {found}"), event);
        }
    }
}

fn wrong(number: usize, what: &str, event: &str) {
    let event = event.split(",\"then\"").next().unwrap_or_default();
    println!("wrong {number} {}\\n  {event}", what.replace('\n', "\\n"));
}
"#;

/// A generator of systems, what it is called, and its number of seeds.
type Generated = (fn(u64) -> systems::System, &'static str, u64);

/// This shard of the programs in some folders, and of some generated systems.
fn batch(folders: &[&str], generated: &[Generated]) -> Batch {
    let mut batch = Batch::new();
    let is_right = |path: &PathBuf| !shown(path).contains("bug");
    for path in folders.iter().flat_map(|folder| shard(programs(folder).into_iter().filter(is_right))) {
        batch.add(&Session::load(&Disk, std::slice::from_ref(&path)), &shown(&path), None);
    }
    let generated = generated.iter().flat_map(|(write, sort, count)| {
        seeds(*count).into_iter().map(move |seed| (format!("{sort} generated system {seed}"), write(seed)))
    });
    let (mut refused, mut written) = (0, 0);
    for (name, system) in generated {
        let fs = Memory::new().with("generated.verdi", system.text.as_str());
        let session = Session::load(&fs, &[PathBuf::from("generated.verdi")]);
        refused += usize::from(session.has_errors());
        written += 1;
        batch.add(&session, &name, None);
    }
    assert!(refused <= written / 10, "{refused} of {written} generated systems are wrong");
    assert_reached("events", batch.events, 150);
    batch
}

#[test]
fn emitted_handlers_do_what_the_interpreter_does() {
    let generated: [Generated; 3] = [
        (systems::write, "large", 8),
        (systems::write_small, "small", 64),
        (systems::write_with_threads, "threaded", 8),
    ];
    batch(&["examples", "tests/suite/lang"], &generated).run();
}

#[test]
#[ignore = "long"]
fn emitted_operations_and_corner_cases_do_what_the_interpreter_does() {
    let mut batch = Batch::new();
    batch.add_operations();
    batch.add_order();
    batch.add_file("tests/suite/lang/emitted/clashes.verdi", 8);
    batch.add_file("tests/suite/lang/emitted/literals.verdi", 40);
    batch.add_file("tests/suite/lang/emitted/guards.verdi", 8);
    batch.add_file("tests/suite/lang/services_eviction.verdi", 8);
    batch.add_file("compiler/verdic/tests/system/deployed/clocks.verdi", 100);
    batch.run();
}

#[test]
#[ignore = "long"]
fn emitted_replicas_do_what_the_interpreter_does() {
    let mut batch = Batch::new();
    batch.add_successor();
    batch.add_copy_of_raft();
    batch.run();
}

/// The runs that emitted handlers repeat say which timers are armed, but not when they are due.
#[test]
fn a_timer_that_is_started_again_keeps_its_deadline_if_that_can_be_noticed() {
    for (more, keeping) in
        [("", [false, false]), ("start long after 10s", [true, false]), ("seen := Some(now)", [true, true])]
    {
        let text = format!(
            "system Patient {{
               node A {{
                 state seen: Option<Time> = None
                 timer long after 1s
                 timer short after 1s
                 on start {{
                   {more}
                   start long
                   start short
                 }}
                 on timeout long {{}}
                 on timeout short {{}}
               }}
             }}
             check \"c\" Patient {{
               under flaky
               clocks
             }}"
        );
        let fs = Memory::new().with("patient.verdi", text.as_str());
        let session = Session::load(&fs, &[PathBuf::from("patient.verdi")]);
        assert!(!session.has_errors(), "{:?}", session.diagnostics);
        let check = &session.program.checks[0];
        let files = modules(&session, &check.subject, &check.subject_text, None).expect("it can be emitted");
        let (_, code) = files.iter().find(|(name, _)| name == "a.rs").expect("the module of the node");
        let calls = |method: &str, timer: &str| code.contains(&format!("fx.{method}(Timer::{timer})"));
        let keeps = |timer: &str| calls("keep_armed", timer) && !calls("arm", timer);
        assert_eq!(["Long", "Short"].map(keeps), keeping, "{code}");
    }
}

#[test]
#[ignore = "soak"]
fn many_more_emitted_handlers_do() {
    let folders = ["tests/suite/net", "tests/suite/peers", "tests/suite/transformers"];
    batch(&folders, &[(systems::write, "large", 100), (systems::write_small, "small", 3_000)]).run();
}

#[test]
#[ignore = "long"]
fn emitted_handlers_that_wait_or_read_clocks_do() {
    let count = if verdi_sample::is_soak() { 64 } else { 24 };
    let generated: [Generated; 4] = [
        (systems::write_with_waits, "waiting", count),
        (systems::write_with_functions, "higher-order", count),
        (systems::write_with_threads, "threaded", count),
        (timed::write, "timed", count),
    ];
    batch(&["tests/suite/contract", "tests/suite/applications"], &generated).run();
}

#[test]
#[ignore = "long"]
fn emitted_services_that_take_functions_do() {
    let mut batch = Batch::new();
    for name in ["comments", "tickets", "billing"] {
        batch.add_file(&format!("tests/suite/contract/fourth_{name}.verdi"), 50);
    }
    batch.run();
}
