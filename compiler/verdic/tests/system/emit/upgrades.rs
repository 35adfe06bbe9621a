//! `verdic emit --upgrade-from`.

use crate::{Folder, verdic};

/// A replicated counter. `step` is what an input adds, and `more` belongs to its state.
fn counter(step: &str, more: &str) -> String {
    format!(
        "system Counter {{
  node Store {{
    input Add
    output Sum(n: int)
    state sum: int = 0
    {more}
    on input Add {{
      sum := sum + {step}
      output Sum(sum)
    }}
  }}
}}
"
    )
}

fn emit(folder: &Folder, program: &str, to: &str, from: Option<&str>) -> crate::Ended {
    emit_as(folder, program, "raft(Counter)", to, from)
}

fn emit_as(folder: &Folder, program: &str, system: &str, to: &str, from: Option<&str>) -> crate::Ended {
    let file = folder.file("counter.verdi", program);
    let (out, from) = (folder.path(to), from.map(|from| folder.path(from)));
    let mut args = vec!["emit", &file, "--system", system, "--out", &out];
    args.extend(from.iter().flat_map(|from| ["--upgrade-from", from]));
    args.extend(["--runtime", "compiler/verdi-runtime"]);
    verdic(&args)
}

/// The fingerprints in an emitted crate.
fn logic(folder: &Folder, of: &str) -> Vec<String> {
    let system = folder.read(&format!("{of}/src/system.rs"));
    let (_, rest) = system.split_once("const LOGIC: &'static [u64] = &[").expect("it has some");
    rest.split(']').next().unwrap_or_default().split(',').map(|number| number.trim().to_owned()).collect()
}

#[test]
fn a_new_program_knows_how_the_earlier_ones_apply_inputs() {
    let folder = Folder::new();
    for (to, from, step) in [
        ("one", None, "1"),
        ("same", None, "1"),
        ("two", Some("one"), "2"),
        ("three", Some("two"), "1 / sum"),
    ] {
        let ended = emit(&folder, &counter(step, ""), to, from);
        assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
    }
    let (one, two, three) = (logic(&folder, "one"), logic(&folder, "two"), logic(&folder, "three"));
    assert_eq!((one.len(), &one), (1, &logic(&folder, "same")));
    assert!(two.len() == 2 && two[..1] == one[..] && two[1] != one[0], "{two:?}");
    assert!(three.len() == 3 && three[..2] == two[..], "{three:?}");
    let before = folder.read("three/src/logic_before.rs");
    assert!(before.contains("add(sum, 2)") && before.contains("add(sum, 1)"), "{before}");
}

/// The services have the functions `holders` and `overlay`. Releases had only the second.
#[test]
fn a_new_function_of_the_library_renames_no_variable_of_a_machine() {
    let folder = Folder::new();
    let program = counter("step(sum, 1)", "")
        + "use std.services.{Reply}\nfn step(holders: int, overlay: int): int { holders + overlay }\n";
    let ended = emit(&folder, &program, "one", None);
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);

    let functions = folder.read("one/src/functions.rs");
    assert!(functions.contains("fn step(holders: i64, overlay_2: i64)"), "{functions}");
}

#[test]
fn a_program_with_more_types_takes_over() {
    let folder = Folder::new();
    assert_eq!(emit(&folder, &counter("1", ""), "one", None).code, 0);
    let program =
        counter("1", "state more: int = 7").replace("    input Add\n", "    input Add | Ask(n: int)\n");
    let ended = emit(&folder, &program, "two", Some("one"));
    assert_eq!(ended.code, 0, "{}", ended.err);
    assert!(ended.out.contains("  `Store.more` begins with its initial value\n"), "{}", ended.out);
    assert!(ended.out.contains("  new inputs: `Ask`. "), "{}", ended.out);
    let (one, two) = (logic(&folder, "one"), logic(&folder, "two"));
    assert!(two.len() == 2 && two[0] == one[0], "{two:?}");
    // Even without any change, the data is that of a program which has taken over.
    let ended = emit(&folder, &program, "three", Some("two"));
    assert!(ended.code == 0 && !ended.out.contains("initial value"), "{}", ended.out);
    assert_eq!(logic(&folder, "three").len(), 3);
}

#[test]
fn a_program_without_a_place_for_the_data_cannot_take_over() {
    let folder = Folder::new();
    let color = "state color: Color = Red";
    let program = format!("type Color = Red | Green(shade: int)\n{}", counter("1", color));
    assert_eq!(emit(&folder, &program, "one", None).code, 0);
    for (from, to, reason) in [
        (" | Green(shade: int)", " | Blue", "add `--rename 'Green=Blue'`"),
        ("shade: int", "shade: int, tone: int", "`Green.tone` is new, and stored values lack it"),
        (color, "state color: int = 0", "`Store.color` was `Color` and is now `int`"),
        ("sum", "total", "add `--rename 'Store.sum=total'`"),
        (color, "", "add `--discard 'Store.color'`"),
        ("shade", "tone", "add `--rename 'Green.shade=tone'`"),
    ] {
        let ended = emit(&folder, &program.replace(from, to), "two", Some("one"));
        let shown = ended.err.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(
            ended.code == 2 && shown.contains("V0762") && shown.contains(reason),
            "{reason}: {}",
            ended.err
        );
        assert!(ended.err.contains("counter.verdi:"), "it points at the machine: {}", ended.err);
    }
    let ended = emit(&folder, &counter("1", ""), "two", Some("nowhere"));
    assert!(
        ended.code == 2 && ended.err.contains("is not a crate that `verdic emit` wrote"),
        "{}",
        ended.err
    );
}

#[test]
fn options_must_name_what_has_changed() {
    let folder = Folder::new();
    let program = counter("1", "durable state spare: int = 0");
    let renamed = program.replace("spare", "extra");

    for system in ["raft(Counter)", "reliable_durable(Counter)"] {
        assert_eq!(emit_as(&folder, &program, system, "one", None).code, 0);
        for (option, value, code, phrase) in [
            ("--rename", "Store.spare=extra", 0, "wrote"),
            ("--discard", "Store.spare", 0, "wrote"),
            ("--rename", "Store.sparse=extra", 2, "an option names `Store.sparse`"),
            ("--rename", "Store.spare=exrta", 2, "has no `exrta`"),
            ("--rename", "Store.spare", 2, "needs two names"),
        ] {
            let (found, shown) = upgrade(&folder, &renamed, system, &[option, value]);
            assert!(found == code && shown.contains(phrase), "{system} {option} {value}: {shown}");
        }
    }
}

#[test]
fn no_option_is_advised_for_the_fields_of_a_transformer() {
    let folder = Folder::new();
    let program = counter("1", "");
    assert_eq!(emit_as(&folder, &program, "raft(sessions(Counter))", "one", None).code, 0);

    let ended = emit(&folder, &program, "two", Some("one"));
    assert!(
        ended.code == 2 && ended.err.contains("V0762") && !ended.err.contains("--discard"),
        "{}",
        ended.err
    );
}

/// Emits an upgrade of the crate `one`. Returns the exit code, and all that it prints as one line.
fn upgrade(folder: &Folder, program: &str, system: &str, options: &[&str]) -> (i32, String) {
    let file = folder.file("edited.verdi", program);
    let paths = ["--out", &folder.path("two"), "--upgrade-from", &folder.path("one")];
    let ended = verdic(&[&["emit", &file, "--system", system], &paths[..], options].concat());
    let words = ended.out.split_whitespace().chain(ended.err.split_whitespace());
    (ended.code, Vec::from_iter(words.filter(|word| *word != "│")).join(" "))
}

#[test]
fn a_log_keeps_its_times() {
    let folder = Folder::new();
    let timed = counter("1", "timer tick every 1s\n on timeout tick { sum += 1 }");
    assert_eq!(emit(&folder, &timed, "one", None).code, 0);

    for options in [&[][..], &["--discard", "Store.tick_due", "--discard", "Clock"]] {
        let (code, shown) = upgrade(&folder, &counter("1", ""), "raft(Counter)", options);
        assert!(code == 2 && shown.contains("keep one timer") && !shown.contains("--discard"), "{shown}");
    }

    let idle = counter("1", "timer tick\n on timeout tick {}");
    let (code, shown) = upgrade(&folder, &idle, "raft(Counter)", &[]);
    assert_eq!(code, 0, "{shown}");
}

#[test]
fn an_option_applies_to_one_type() {
    let folder = Folder::new();
    let fields = "durable state status: Status = Paid\n durable state door: Door = Shut";
    let program =
        format!("type Status = Open | Paid\ntype Door = Open | Ajar | Shut\n{}", counter("1", fields));
    let edited = program.replace("Open | Paid", "Ajar | Paid");

    for system in ["Counter", "raft(Counter)"] {
        assert_eq!(emit_as(&folder, &program, system, "one", None).code, 0);
        let (code, shown) = upgrade(&folder, &edited, system, &["--rename", "Open=Ajar"]);
        assert!(code == 2 && shown.contains("write `Door.Open` or `Status.Open`"), "{shown}");
        assert_eq!(upgrade(&folder, &edited, system, &["--rename", "Status.Open=Ajar"]).0, 0);
    }

    let (_, shown) = upgrade(&folder, &edited, "raft(Counter)", &[]);
    assert!(shown.contains("--rename 'Status.Open=Ajar'"), "{shown}");
}

#[test]
fn an_option_means_the_name_of_the_user_if_a_transformer_has_it_too() {
    let folder = Folder::new();
    let system = "raft(sessions(Counter))";
    let program = format!("type Entry(term: int)\n{}", counter("1", "state sessions: List<Entry> = []"));
    assert_eq!(emit_as(&folder, &program, system, "one", None).code, 0);

    let edited = program.replace("term", "year").replace("sessions", "logins");
    let options = ["--rename", "Entry.term=year", "--rename", "Store.sessions=logins"];
    let (code, shown) = upgrade(&folder, &edited, system, &options);
    assert_eq!(code, 0, "{shown}");
}

#[test]
fn an_option_means_the_type_if_the_system_has_its_name() {
    let folder = Folder::new();
    let program =
        format!("type Counter(id: int, sum: int)\n{}", counter("1", "state all: List<Counter> = []"));
    assert_eq!(emit(&folder, &program, "one", None).code, 0);

    let edited = program.replace(", sum: int)", ")");
    let (code, shown) = upgrade(&folder, &edited, "raft(Counter)", &["--discard", "Counter.sum"]);
    assert!(code == 0 && !shown.contains("Store.sum"), "{shown}");
}

#[test]
fn the_transformers_of_a_machine_are_found_without_a_manifest() {
    const ORDERS: &str = "type OrderState(n: int)\nfn order_init(): OrderState { OrderState(0) }\n";
    const FIELD: &str = "state order: OrderState = order_init()\n";
    let folder = Folder::new();
    let program = format!("{ORDERS}/// Counts.\n{}", counter("1", FIELD));
    assert_eq!(emit_as(&folder, &program, "raft(sessions(Counter))", "one", None).code, 0);
    folder.file("one/src/lib.rs", folder.read("one/src/lib.rs").replace("manifest.json", "Nothing"));

    let edited = program.replace(FIELD, &format!("{FIELD} state more: int = 0"));
    let (code, shown) = upgrade(&folder, &edited, "raft(sessions(Counter))", &[]);
    assert_eq!(code, 0, "{shown}");
    assert!(upgrade(&folder, &edited, "raft(Counter)", &[]).1.contains("has other transformers"));
}

#[test]
fn the_meaning_of_a_function_is_the_code_that_it_reaches() {
    const BANK: &str = "
type Pass = Unused | Used
fn to_price(pass: Pass): int { match pass { Unused => 10, Used => 0 } }
system Bank {
  node Vault {
    durable state sum: int = 0
    on call Apply(change: fn(int): int) { sum := change(sum) }
  }
  node Teller {
    input Pay(pass: Pass)
    proc twice(f: fn(int): int) { await Vault.Apply(fn(b) { f(f(b)) }) }
    on input Pay(pass) { await twice(fn(b) { b + to_price(pass) }) }
  }
}";
    let folder = Folder::new();
    let meanings = |program: &str| {
        assert_eq!(emit_as(&folder, program, "Bank", "one", None).code, 0);
        let manifest = folder.read("one/src/manifest.json");
        let lines = manifest.lines().filter(|line| line.contains("\"meaning\""));
        std::collections::BTreeSet::from_iter(lines.map(str::to_owned))
    };

    assert_ne!(meanings(BANK), meanings(&BANK.replace("10", "500")));
    assert_eq!(meanings(BANK), meanings(&BANK.replace("twice", "repeat")));
}

#[test]
fn the_manifest_counts_only_if_the_crate_names_it() {
    let folder = Folder::new();
    assert_eq!(emit(&folder, &counter("1", ""), "one", None).code, 0);
    folder.file("one/src/manifest.json", "{");
    let ended = emit(&folder, &counter("2", ""), "two", Some("one"));
    assert!(ended.code == 2 && ended.err.contains("`manifest.json` is damaged"), "{}", ended.err);

    // An earlier release has overwritten the crate.
    folder.file("one/src/lib.rs", folder.read("one/src/lib.rs").replace("manifest.json", ""));
    assert_eq!(emit(&folder, &counter("2", ""), "two", Some("one")).code, 0);
    assert_eq!(logic(&folder, "two")[0], logic(&folder, "one")[0]);
}

#[test]
#[ignore = "long"]
fn other_parameters_of_raft_leave_old_folders_to_the_earlier_program() {
    let (folder, program) = (Folder::new(), counter("1", ""));
    let is_succession = |program: &str, system: &str| {
        let ended = emit_as(&folder, program, system, "two", Some("one"));
        assert_eq!(ended.code, 0, "{}", ended.err);
        folder.read("two/src/system.rs").contains("const BEFORE")
    };
    assert_eq!(emit_as(&folder, &program, "raft(sessions(Counter))", "one", None).code, 0);
    for has_fingerprint in [true, false] {
        if !has_fingerprint {
            folder.file("one/src/lib.rs", folder.read("one/src/lib.rs").replace("manifest.json", ""));
            let system = folder.read("one/src/system.rs");
            folder.file("one/src/system.rs", system.replace("const HANDLERS", "const OTHER"));
        }
        let moved = format!("fn latest(n: int): int {{ n }}\n{}", counter("latest(2)", ""));
        assert!(!is_succession(&moved, "raft(sessions(Counter, clients: 5))"));
        assert!(is_succession(&program, "raft(sessions(Counter), pre_vote: true)"));
    }
    let program = format!("extern {program}");
    assert_eq!(emit(&folder, &program, "own", None).code, 0);
    let ended = emit_as(&folder, &program, "raft(Counter, reads: true)", "other", Some("own"));
    assert!(ended.code == 2 && ended.err.contains("parameters"), "{}", ended.err);
}

#[test]
fn only_a_machine_that_may_fault_is_cloned() {
    let folder = Folder::new();
    let safe = counter("1", "").replace("sum + 1", "1");
    for (program, to, from, expected) in [
        (&safe, "safe", None, "machine::applying("),
        (&counter("1", ""), "overflows", None, "machine::attempting("),
        (&safe, "corrected", Some("overflows"), "machine::attempting("),
    ] {
        assert_eq!(emit_as(&folder, program, "raft(sessions(Counter))", to, from).code, 0);
        assert!(folder.read(&format!("{to}/src/functions.rs")).contains(expected), "{to}");
    }
    let functions = folder.read("overflows/src/functions.rs");
    let line = 1 + functions.lines().position(|line| line.contains("add(sum, 1)")).expect("it adds");
    let table = folder.read("overflows/src/source_lines.rs");
    assert!(table.contains(&format!("(\"functions.rs\", {line}, \"counter.verdi:8\")")), "{table}");
}

/// The counter with a timer, a `Duration` as a parameter, and a type whose name a function of every timed machine has.
fn timed_counter(step: &str, more: &str) -> String {
    let timer = format!(
        "{more}; state last: Due = Due(0); timer tick; on start {{ start tick after pause }}; on timeout tick {{ last := Due({step}) }}"
    );
    format!("type Due(n: int)\n{}", counter("1", &timer).replace("Counter", "Counter(pause: Duration = 1s)"))
}

#[test]
fn the_names_and_parameters_of_a_timed_machine_survive_an_upgrade() {
    let (folder, field) = (Folder::new(), "state other: int = 0");
    let first = timed_counter("1", field);
    assert_eq!(emit(&folder, &first, "one", None).code, 0);
    let ended = emit(&folder, &first.replace("sum + 1", "sum + 2"), "two", Some("one"));
    assert_eq!(ended.code, 0, "{}", ended.err);

    assert_eq!(emit(&folder, &timed_counter("2", field), "three", Some("one")).code, 0);
    let code = std::fs::read_to_string(folder.path("three/src/succession.rs")).unwrap();
    assert_eq!(code.matches("fn due(").count(), 1, "{code}");

    let ended =
        emit(&folder, &timed_counter("1", "state tick_due: Option<Time> = None"), "four", Some("one"));
    assert!(ended.code == 2 && ended.err.contains("`tick_due`"), "{}", ended.err);
}
