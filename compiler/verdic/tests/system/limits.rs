//! `--memory`, `--time` and Ctrl-C on systems with infinitely many worlds, and counts beyond 64 bits.

use crate::{Ended, Folder, interrupt, verdic};
use std::fs::{self, File};
use std::process::{Child, Command};
use std::thread::sleep;
use std::time::{Duration, Instant};

pub(crate) const ENDLESS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/system/limits/endless.verdi");

/// A command has to end within a second. The long tests allow more, for a job that runs beside them.
pub(crate) const DELAY_MAX: Duration = Duration::from_secs(5);

/// A command that runs for this long is taken to hang.
pub(crate) const HANG_TIMEOUT: Duration = Duration::from_secs(300);

/// A command that runs with 4 GiB of address space. It ends with the test.
pub(crate) struct Capped {
    process: Child,
    folder: Folder,
    args: String,
    /// The largest resident size so far, in bytes.
    peak: u64,
}

impl Capped {
    pub(crate) fn start(args: &[&str]) -> Self {
        let folder = Folder::new();
        let output = |name| File::create(folder.path(name)).expect("the folder can be written to");
        let process = Command::new("sh")
            .args(["-c", "ulimit -v 4194304; exec \"$0\" \"$@\"", env!("CARGO_BIN_EXE_verdic")])
            .args(args)
            .stdout(output("out"))
            .stderr(output("err"))
            .spawn()
            .expect("there is a shell");
        Self { process, folder, args: args.join(" "), peak: 0 }
    }

    /// Waits until it has printed a text a number of times, to either stream.
    pub(crate) fn wait_for(&mut self, text: &str, times: usize) {
        let begun = Instant::now();
        while !["out", "err"].iter().any(|name| {
            fs::read(self.folder.path(name))
                .is_ok_and(|all| String::from_utf8_lossy(&all).matches(text).count() >= times)
        }) {
            assert!(begun.elapsed() < HANG_TIMEOUT, "no `{text}`: {}", self.folder.read("err"));
            sleep(Duration::from_millis(10));
        }
    }

    /// Checks the peak of the resident size, if there is a bound for it.
    fn assert_peak(&self, peak_max_mib: Option<u64>) {
        if let Some(mib) = peak_max_mib {
            assert!((1..=(mib << 20)).contains(&self.peak), "`{}`: {} MiB", self.args, self.peak >> 20);
        }
    }

    pub(crate) fn interrupt(&self) {
        interrupt(&self.process);
    }

    /// Waits until it ends, which it must within some time.
    pub(crate) fn end_within(&mut self, time: Duration) -> Ended {
        let begun = Instant::now();
        loop {
            let status =
                fs::read_to_string(format!("/proc/{}/status", self.process.id())).unwrap_or_default();
            let kib = status
                .lines()
                .find_map(|line| line.strip_prefix("VmHWM:")?.strip_suffix("kB")?.trim().parse::<u64>().ok());
            self.peak = self.peak.max(kib.unwrap_or(0) << 10);
            if let Some(status) = self.process.try_wait().expect("it can be asked") {
                let (out, err) = (self.folder.read("out"), self.folder.read("err"));
                return Ended { code: status.code().unwrap_or_else(|| panic!("{status}: {err}")), out, err };
            }
            assert!(begun.elapsed() < time, "`{}` still runs after {time:?}", self.args);
            sleep(Duration::from_millis(2));
        }
    }
}

impl Drop for Capped {
    fn drop(&mut self) {
        // It may have ended already.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// The searches, each with a check that soon fills its memory. `DIR` stands for a folder.
const SEARCHES: [&str; 15] = [
    "lock",
    "lock --reduce",
    "lock --symbolic on",
    "values --checkpoint DIR/saved",
    "refined",
    "ever",
    "values",
    "values --collapse dead",
    "values --disk DIR",
    "values --engine interp",
    "values --search dfs",
    "values --simulate --runs 1000000000 --steps 1000000000",
    "values --swarm",
    "values --coverage",
    "values --ladder",
];

/// Starts `verdic check` for one of [`SEARCHES`], or `verdic run`.
fn start(search: Option<&str>, folder: &Folder, limit: &[&str]) -> Capped {
    let words = match search {
        Some(search) => format!("check --workers 2 --check {search}"),
        None => "run --check values --steps 1000000000".to_owned(),
    };
    let words: Vec<String> = words.split(' ').map(|word| word.replace("DIR", &folder.path("."))).collect();
    Capped::start(
        &words.iter().map(String::as_str).chain([ENDLESS]).chain(limit.iter().copied()).collect::<Vec<_>>(),
    )
}

fn fill_memory(mib: u64, peak_max_mib: Option<u64>) {
    for search in SEARCHES.map(Some).into_iter().chain([None]) {
        let folder = Folder::new();
        let mut command = start(search, &folder, &["--memory", &format!("{mib}M")]);
        let ended = command.end_within(HANG_TIMEOUT);
        assert!(ended.says("memory limit"), "{search:?}: {}{}", ended.out, ended.err);
        command.assert_peak(peak_max_mib);
    }
}

#[test]
#[ignore = "long"]
fn every_search_stops_at_its_memory() {
    fill_memory(64, None);
}

#[test]
#[ignore = "long"]
fn every_search_keeps_to_its_memory() {
    // The process may need 64 MiB and 4 MiB for each of its two threads, and then a quarter more.
    fill_memory(64, Some(90));
    fill_memory(100, Some(125));
}

#[test]
#[ignore = "soak"]
fn every_search_keeps_to_much_memory() {
    for mib in [232, 500] {
        fill_memory(mib, Some(mib / 4 * 5));
    }
}

fn search_on_disk(memory: &str, peak_max_mib: Option<u64>) {
    let folder = Folder::new();
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/suite/peers/two_phase.verdi");
    let limits = ["--memory", memory, "--max-worlds", "1500000", "--disk", &folder.path(".")];
    let mut command =
        Capped::start(&[&["check", file, "--check", "2pc(10)", "--workers", "2"][..], &limits].concat());
    let ended = command.end_within(HANG_TIMEOUT);
    assert!(ended.out.contains("limit on worlds") && ended.out.contains("stored on disk"), "{}", ended.out);
    command.assert_peak(peak_max_mib);
}

#[test]
fn a_search_goes_on_on_disk_when_its_memory_is_full() {
    // The build with assertions takes 40 MiB before it searches.
    search_on_disk("72M", None);
}

#[test]
#[ignore = "long"]
fn a_search_on_disk_goes_on_within_its_memory() {
    search_on_disk("48M", Some(60));
}

fn run_out_of_time(delay_max: Duration) {
    for search in SEARCHES.into_iter().chain(["slow", "served"]).map(Some).chain([None]) {
        let folder = Folder::new();
        let ended = start(search, &folder, &["--time", "0.1"]).end_within(delay_max);
        assert!(ended.says("time limit"), "{search:?}: {}{}", ended.out, ended.err);
    }
}

#[test]
#[ignore = "long"]
fn every_search_stops_at_its_time() {
    run_out_of_time(HANG_TIMEOUT);
}

#[test]
#[ignore = "long"]
fn every_search_keeps_to_its_time() {
    run_out_of_time(DELAY_MAX);
}

fn interrupt_a_search_and_a_run(delay_max: Duration) {
    for (search, begun) in [(Some("slow"), "worlds"), (None, " steps")] {
        let mut command = start(search, &Folder::new(), &[]);
        command.wait_for(begun, 1);
        command.interrupt();
        let ended = command.end_within(delay_max);
        assert!(ended.code == 3 && ended.out.contains("was interrupted"), "{search:?}: {}", ended.err);
    }
}

#[test]
fn the_first_interrupt_ends_a_search_or_a_run() {
    interrupt_a_search_and_a_run(HANG_TIMEOUT);
}

#[test]
#[ignore = "long"]
fn an_interrupt_takes_effect_at_once() {
    interrupt_a_search_and_a_run(DELAY_MAX);
}

/// A step with a million ways to choose, and a million first worlds.
const CHOICES: &str = "system Step {
  node Player {
    input Roll
    state faces: List<int> = []
    on input Roll { choose a in 0..1000; choose b in 0..1000; faces := [a + b * n for n in 0..3000] }
  }
  invariant few: Player.faces.len() <= 3000
}
system Start {
  node Player[6] { state face: int in 0..10 }
  invariant sane: Player[0].face < 10
}
check \"step\" Step { under async }
check \"start\" Start { under async }";

fn list_choices(delay_max: Duration, peak_max_mib: Option<u64>) {
    let folder = Folder::new();
    let file = folder.file("choices.verdi", CHOICES);
    for search in ["step", "step --engine interp", "step --simulate", "start"] {
        let start = |limit: &[&str]| {
            Capped::start(
                &[&["check", &file], limit, &["--check"], &Vec::from_iter(search.split(' '))].concat(),
            )
        };
        let ended = start(&["--time", "0.1"]).end_within(delay_max);
        assert!(ended.code == 3 && ended.out.contains("time limit"), "{search}: {}{}", ended.out, ended.err);
        let mut command = start(&["--memory", "64M"]);
        let ended = command.end_within(HANG_TIMEOUT);
        assert!(ended.out.contains("memory limit"), "{search}: {}{}", ended.out, ended.err);
        command.assert_peak(peak_max_mib);
    }
}

#[test]
#[ignore = "long"]
fn limits_stop_the_listing_of_choices() {
    list_choices(HANG_TIMEOUT, None);
}

#[test]
#[ignore = "long"]
fn limits_hold_while_choices_are_listed() {
    list_choices(DELAY_MAX, Some(80));
}

#[test]
fn a_choice_among_many_is_explored() {
    let text = "system Dice {
      node Player {
        input Roll
        state face: int = 0
        on input Roll when face == 0 { choose v in 1..=40000 if v % 2 == 0; face := v }
      }
      invariant even: Player.face % 2 == 0
    }
    check \"faces\" Dice { under async; bound input <= 1 }";
    let folder = Folder::new();
    let file = folder.file("dice.verdi", text);
    assert_eq!(verdic(&["check", &file, "--json"]).json()["checks"][0]["distinct"], 20_001);
}

#[test]
fn what_was_found_before_a_limit_is_kept() {
    let text = "system Late {
      node Player {
        input Step | Roll
        state steps: int = 0
        state faces: List<int> = []
        on input Step when steps < 5 { steps += 1 }
        on input Roll when steps == 5 { choose a in 0..1000; choose b in 0..1000; faces := [a + b * n for n in 0..3000] }
      }
      invariant early: Player.steps < 2
      invariant few: Player.faces.len() <= 3000
    }
    check \"late\" Late { under async }";
    let folder = Folder::new();
    let file = folder.file("late.verdi", text);
    for engine in ["jit", "interp"] {
        let ended = verdic(&["check", &file, "--engine", engine, "--memory", "64M", "--json"]);
        let rows = &ended.json()["checks"];
        assert_eq!(
            (ended.code, &rows[0]["length"], &rows[1]["verdict"]),
            (1, &2.into(), &"inconclusive".into()),
            "{engine}"
        );
    }
}

#[test]
fn a_search_without_progress_only_reports_its_result() {
    let ended =
        start(Some("slow"), &Folder::new(), &["--time", "2", "--no-progress"]).end_within(HANG_TIMEOUT);
    assert_eq!((ended.code, &*ended.err), (3, ""));
    assert!(ended.out.contains("`input` can happen again"), "{}", ended.out);
}

#[test]
fn a_long_search_names_unbounded_rules_while_it_runs_and_its_counts_move() {
    let mut command = start(Some("slow"), &Folder::new(), &[]);
    command.wait_for("generated", 2);
    command.wait_for("there is no bound on `input`", 1);
    command.interrupt();

    let ended = command.end_within(HANG_TIMEOUT);
    assert_eq!(ended.err.matches("there is no bound on `input`").count(), 1, "{}", ended.err);
    let number = |text: &str| text.replace(',', "").parse::<u64>().expect("it is a number");
    let lines: Vec<Vec<&str>> = ended
        .err
        .lines()
        .filter(|line| line.contains("generated"))
        .map(|line| line.split([' ', '(']).collect())
        .collect();
    let generated: Vec<u64> = lines.iter().map(|words| number(words[4])).collect();
    assert!(generated.is_sorted() && generated.first() < generated.last(), "{}", ended.err);
}

#[test]
fn counts_beyond_64_bits_are_exact() {
    let text = "system Many {
      node Client[20] {
        input Work | Idle(n: int)
        state done: int = 0
        on input Work when done < 5 { done := done + 1 }
      }
      invariant few: forall c in Client: c.done <= 5
    }
    check \"twenty\" Many { under async; domain Idle.n = 0..299; holds few }";
    let folder = Folder::new();
    let file = folder.file("many.verdi", text);
    let ended = verdic(&["check", &file]);
    assert!(
        ended.out.contains("3,656,158,440,062,976 worlds · 21,936,950,640,377,856,000 steps"),
        "{}",
        ended.out
    );
    let ended = verdic(&["check", &file, "--json"]);
    // 6 to the power of 20 worlds, each with 6,000 steps.
    assert!(
        ended.out.contains(r#""distinct":3656158440062976,"transitions":21936950640377856000,"#),
        "{}",
        ended.out
    );
    assert_eq!(ended.json()["checks"][0]["verdict"], "bounded");
}

/// A check of a system inside so many transformers. The innermost ten are in an alias.
fn layered(layers: usize) -> String {
    let around =
        |system: &str, layers: usize| format!("{}{system}{}", "seq_num(".repeat(layers), ")".repeat(layers));
    let system = "system S {\n  message Hi\n  node A { on start { send Hi to A }; on message Hi {} }\n}";
    format!(
        "{system}\nsystem T = {}\ncheck \"deep\" {} {{ under async }}",
        around("S", 10),
        around("T", layers - 10)
    )
}

#[test]
fn too_many_transformers_are_refused() {
    let folder = Folder::new();
    let ended = Capped::start(&["check", &folder.file("a.verdi", layered(65))]).end_within(HANG_TIMEOUT);
    assert!(ended.code == 2 && ended.err.contains("at most 64 transformers"), "{}", ended.err);

    let endless = "system A = seq_num(B)\nsystem B = A\ncheck \"endless\" A { under async }";
    let ended = Capped::start(&["check", &folder.file("b.verdi", endless)]).end_within(HANG_TIMEOUT);
    assert!(ended.code == 2 && ended.err.contains("V0520"), "{}", ended.err);
}

#[test]
fn compiling_keeps_to_the_limits() {
    // Each function has twice as many instances as the one before.
    let function = |n| format!("fn f{n}<T>(x: T): int {{ f{0}([x]) + f{0}(Some(x)) }}\n", n + 1);
    let generic = (0..30).map(function).collect::<String>()
        + "fn f30<T>(_x: T): int { 1 }\nsystem S { node N { state n: int = f0(1) } }\ncheck \"wide\" S { under async }";

    let folder = Folder::new();
    for text in [layered(64), generic] {
        let file = folder.file("a.verdi", text);
        for (command, limit, amount) in [("check", "memory", "64M"), ("run", "time", "0.1")] {
            let ended = Capped::start(&[command, &file, &format!("--{limit}"), amount, "--json"])
                .end_within(HANG_TIMEOUT);
            assert_eq!((ended.code, &ended.json()["exit_code"]), (3, &3.into()), "{}", ended.err);
            assert!(
                ended.out.contains("compiling") && ended.out.contains(&format!("{limit} limit")),
                "{}",
                ended.out
            );
        }
    }
}

fn search_for_warnings(delay_max: Duration) {
    let folder = Folder::new();
    let file = folder.file(
        "slow.verdi",
        "system Log {
           message M
           node Writer {
             input Step(by: bool)
             state key: int = 1
             state entries: List<int> = 0..10000
             on input Step(by) {
               key := (2 * key + (if by { 1 } else { 0 })) % 1000000007
               entries := [e + key for e in entries]
               if key == 0 { send M to Writer }
             }
             on message M { }
           }
           invariant positive: Writer.key >= 0 && Writer.entries.len() > 0
         }
         check \"busy\" Log { under busy; holds positive }",
    );

    let ended = Capped::start(&["check", &file, "--time", "0.3"]).end_within(delay_max);
    assert!(ended.code == 3 && ended.says("time limit"), "{}{}", ended.out, ended.err);
}

#[test]
fn the_searches_for_warnings_stop_at_the_time() {
    search_for_warnings(HANG_TIMEOUT);
}

#[test]
#[ignore = "long"]
fn the_searches_for_warnings_keep_to_the_time() {
    search_for_warnings(DELAY_MAX);
}

#[test]
#[ignore = "long"]
fn a_refinement_takes_no_memory_from_the_other_claims() {
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/system/limits/refinement.verdi");
    let ended = verdic(&["check", file, "--workers=1", "--memory=160M"]);
    assert_eq!(ended.code, 0, "{}", ended.out);
}

/// A value of 27 billion numbers that share their memory, and operations that visit them all.
const GRID: &str = "fn grid(): List<List<List<int>>> {
  let row = [i for i in 0..3000]
  let plane = [row for _ in 0..3000]
  [plane for _ in 0..3000]
}
system Stored {
  node Board { state cells: List<List<List<int>>> = []; on start { cells := grid() } }
  invariant filled: Board.cells.len() > 0
}
system Compared {
  node Board { state is_same: bool = false; on start { is_same := grid() == grid() } }
  invariant same: Board.is_same
}
check \"stored\" Stored { under async }
check \"compared\" Compared { under async }";

fn check_grid(check: &str, delay_max: Duration) -> Ended {
    let folder = Folder::new();
    let file = folder.file("grid.verdi", GRID);
    let ended = Capped::start(&["check", &file, "--check", check, "--time", "0.3"]).end_within(delay_max);
    let says_why = ended.says("time limit") || ended.err.contains("time limit");
    assert!(ended.code == 3 && says_why, "{}{}", ended.out, ended.err);
    ended
}

#[test]
#[ignore = "long"]
fn a_search_that_cannot_be_stopped_hides_no_earlier_failure() {
    let failing = "system Bad { node A { state x: int = 1 }; invariant zero: A.x == 0 }\ncheck \"bad\" Bad { under async }";
    let folder = Folder::new();
    let file = folder.file("grid.verdi", format!("{failing}\n{GRID}"));
    let ended = Capped::start(&["check", &file, "--time", "0.3"]).end_within(HANG_TIMEOUT);
    assert!(ended.code == 1 && ended.err.contains("a check has failed"), "{}{}", ended.out, ended.err);
}

#[test]
fn the_hashing_of_a_huge_value_stops_at_the_time() {
    assert!(check_grid("stored", HANG_TIMEOUT).out.contains("inconclusive"));
}

#[test]
#[ignore = "long"]
fn operations_on_a_huge_value_keep_to_the_time() {
    check_grid("stored", DELAY_MAX);
    assert!(check_grid("compared", 3 * DELAY_MAX).err.contains("cannot be stopped"));
}
