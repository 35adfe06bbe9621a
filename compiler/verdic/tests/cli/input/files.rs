//! Files as editors save them, folders, and files that must not be replaced.

use crate::{Folder, verdic, verdic_with};

const DOOR: &str = r#"// A door with a switch.
system Door {
  /// It has no state.
  node Switch {
    input Press
    on input Press { send Open to Motor }
  }

  message Open

  node Motor {
    state open: bool = false  // at first it is shut
    on message Open { open := true }
  }

  invariant shut: !Motor.open
}

check "the door opens" Door {
  under async
  bound input <= 2
  holds shut
}
"#;

/// A text with other line ends, and with a byte order mark.
fn variants(text: &str) -> [String; 4] {
    [
        text.replace('\n', "\r"),
        text.replace('\n', "\r\n"),
        text.replacen('\n', "\r", 1),
        format!("\u{feff}{text}"),
    ]
}

#[test]
fn line_ends_and_marks_change_nothing() {
    let folder = Folder::new();
    let (file, script) = (folder.path("door.verdi"), folder.path("script.txt"));
    let wrong = format!("fn f(): int {{ x }}\n{}", DOOR.replace(":= true", ":= tru"));
    let (check, run) = (["check", &file], ["run", &file, "--script", &script]);
    for (name, text, args, code) in [
        ("door.verdi", wrong.as_str(), &check[..], 2),
        ("door.verdi", DOOR, &check, 1),
        ("script.txt", "// it has not arrived\ninput Press at Switch\nexpect Motor.open\n", &run, 1),
    ] {
        folder.file(name, text);
        let plain = verdic(args);
        assert_eq!(plain.code, code, "{}{}", plain.out, plain.err);
        for variant in variants(text) {
            folder.file(name, &variant);
            let ended = verdic(args);
            assert_eq!((ended.code, &ended.out, &ended.err), (code, &plain.out, &plain.err), "{variant:?}");
        }
    }
    for variant in variants(DOOR) {
        assert_eq!(verdic_with(&["fmt", "-"], variant.as_bytes()).out, DOOR);
    }
}

#[test]
fn files_whose_lines_cannot_be_found_are_refused_with_the_cause() {
    let folder = Folder::new();
    let door = folder.file("door.verdi", DOOR);
    let counter = folder.file(
        "counter.verdi",
        "system Counter { node Server { input Add(n: int); on input Add(n) when n > 0 {} } }
         program \"counter\" for Counter { node Server is log { input Add(n) = \"... add {n}\" } }",
    );
    let events = std::fs::read_to_string("../../tests/data/events/server.jsonl").expect("the log is there");

    // Read as one line, the history would be a comment, and the log would have only its last input.
    let readers: [(&[&str], &str); 4] = [
        (&["history", "--as", "Register"], "; a comment\n{:process 0, :type :invoke, :f :read}\n"),
        (&["trace", "check", &counter], "add 0\nadd 1\n"),
        (&["trace", "check", "examples/lock_server.verdi", "--system", "LockServ(clients: 2)"], &events),
        (&["check", &door, "--replay"], "{\n}\n"),
    ];
    for (command, text) in readers {
        let unmarked: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let with_cr = text.replace('\n', "\r").into_bytes();
        for (bytes, cause) in
            [(unmarked, "UTF-16 without a byte-order mark"), (with_cr, "a CR that no LF follows")]
        {
            let ended = verdic(&[command, &[&folder.file("saved", bytes)]].concat());
            assert!(ended.code == 2 && ended.err.contains(cause), "{command:?}: {}{}", ended.out, ended.err);
        }
    }
}

#[test]
fn traces_are_read_with_a_byte_order_mark() {
    let folder = Folder::new();
    let (file, trace) = (folder.file("door.verdi", DOOR), folder.path("trace.json"));
    verdic(&["check", &file, "--out", &trace]);
    let marked = format!("\u{feff}{}", folder.read("trace.json"));
    let utf16 = |bytes: fn(u16) -> [u8; 2]| marked.encode_utf16().flat_map(bytes).collect();
    for bytes in [utf16(u16::to_le_bytes), utf16(u16::to_be_bytes), marked.clone().into_bytes()] {
        folder.file("trace.json", bytes);
        let ended = verdic(&["check", &file, "--replay", &trace]);
        assert_eq!(ended.code, 1, "{}", ended.err);
    }
    let emitted = verdic(&[
        "emit",
        &file,
        "--system",
        "Door",
        "--out",
        &folder.path("door"),
        "--test",
        &trace,
        "--runtime",
        ".",
    ]);
    assert_eq!(emitted.code, 0, "{}", emitted.err);
}

#[test]
#[cfg(unix)]
fn endless_inputs_are_refused() {
    let folder = Folder::new();
    let file = folder.file("door.verdi", DOOR);
    for args in [["check", &file, "--replay", "/dev/zero"], ["run", &file, "--script", "/dev/zero"]] {
        assert_eq!(verdic(&args).code, 2, "{args:?}");
    }
}

#[test]
fn a_folder_stands_for_the_programs_below_it() {
    let folder = Folder::new();
    for name in ["sub/deep", ".hidden", "target", "empty"] {
        std::fs::create_dir_all(folder.path(name)).expect("the folder can be written to");
    }
    let ugly = DOOR.replace("the door opens", "deep").replace("  node", "node");
    let (deep, top) = (folder.file("sub/deep/b.verdi", &ugly), folder.file("z.verdi", DOOR));
    for name in [".hidden/a.verdi", ".#a.verdi", "target/a.verdi", "target/CACHEDIR.TAG", "notes.txt"] {
        folder.file(name, "no program");
    }
    let all = folder.path("");
    let ended = verdic(&["check", &all, "--json"]);
    let checks = ended.json()["checks"].as_array().cloned().unwrap_or_default();
    let files: Vec<&str> = checks.iter().filter_map(|check| check["file"].as_str()).collect();
    assert_eq!((ended.code, files), (1, vec![deep.as_str(), top.as_str()]));
    assert_eq!(verdic(&["fmt", "--check", &all]).out, format!("{deep}\n"));
    assert_eq!(verdic(&["fmt", &all]).code, 0);
    assert_eq!(folder.read("sub/deep/b.verdi"), DOOR.replace("the door opens", "deep"));
    let empty = verdic(&["fmt", &folder.path("empty")]);
    assert!(empty.code == 2 && empty.err.contains("no `.verdi` file"), "{}", empty.err);
}

#[test]
fn reports_replace_no_program_and_no_input() {
    let folder = Folder::new();
    let (file, other) = (folder.file("door.verdi", DOOR), folder.file("other.verdi", DOOR));
    for flag in ["--out", "--chart", "--junit", "--sarif", "--coverage"] {
        let ended = verdic(&["check", &format!("{flag}={other}"), &file]);
        assert_eq!((ended.code, folder.read("other.verdi").as_str()), (2, DOOR), "{flag}");
    }
    let script = folder.file("script.txt", "input Press at Switch");
    assert_eq!(verdic(&["run", &file, "--script", &script, "--chart", &script]).code, 2);
    assert_eq!(folder.read("script.txt"), "input Press at Switch");
}

#[test]
fn no_report_is_lost_to_another() {
    let folder = Folder::new();
    let program =
        "system S { node A { state x: int = 0 }; invariant one: A.x == 1 }\ncheck \"c\" S { under async }";
    let (file, trace) = (folder.file("s.verdi", program), folder.file("run.json", ""));
    assert_eq!(verdic(&["check", &file, "--out", &trace]).code, 1);
    let written = folder.read("run.json");
    for flags in [&["--junit", &trace][..], &["--replay", &trace, "--format", "html"]] {
        assert_eq!(verdic(&[&["check", &file, "--out", &trace], flags].concat()).code, 2, "{flags:?}");
        assert_eq!(folder.read("run.json"), written);
    }
    let (junit, nowhere) = (folder.file("junit.xml", ""), format!("{trace}/run.json"));
    assert_eq!(verdic(&["check", &file, "--out", &nowhere, "--junit", &junit]).code, 2);
    assert!(folder.read("junit.xml").contains("<failure"));
}

#[test]
fn a_dash_is_standard_output() {
    let folder = Folder::new();
    let (file, trace) = (folder.file("door.verdi", DOOR), folder.path("run.txt"));
    verdic(&["check", &file, "--out", &trace]);
    let ended = verdic(&["check", &file, "--out", "-", "--format", "text"]);
    assert_eq!((ended.code, ended.out), (1, folder.read("run.txt")));
    assert!(ended.err.contains("the door opens"), "{}", ended.err);
    assert!(verdic(&["check", &file, "--out", "-"]).json().is_object());
    assert!(verdic(&["check", &file, "--chart", "-"]).out.starts_with("<svg"));
    for other in ["--json", "--junit=-"] {
        assert_eq!(verdic(&["check", &file, "--out", "-", other]).code, 2, "{other}");
    }
}

#[test]
fn emit_replaces_only_what_it_wrote() {
    let folder = Folder::new();
    let (file, out) = (folder.file("door.verdi", DOOR), folder.path("door"));
    let emit = || verdic(&["emit", &file, "--system", "Door", "--out", &out, "--runtime", "."]);
    let exists = |name: &str| std::fs::exists(folder.path(name)).expect("the folder can be read");
    let remove = |name: &str| std::fs::remove_file(folder.path(name)).expect("it exists");
    std::fs::create_dir(&out).expect("the folder can be written to");
    folder.file("door/README.md", "mine");
    let refused = emit();
    assert!(refused.code == 2 && refused.err.contains("`README.md`"), "{}", refused.err);
    assert!(folder.read("door/README.md") == "mine" && !exists("door/src"));
    remove("door/README.md");
    assert_eq!(emit().code, 0);
    // A new kind of node needs a file that the user has written meanwhile.
    folder.file("door/src/engine.rs", "mine");
    folder.file("door.verdi", DOOR.replace("Motor", "Engine"));
    assert_eq!((emit().code, folder.read("door/src/engine.rs").as_str()), (2, "mine"));
    remove("door/src/engine.rs");
    assert_eq!(emit().code, 0);
    // A crate of an earlier version has no list of its files.
    remove("door/.verdic-emit");
    folder.file("door.verdi", DOOR);
    assert_eq!(emit().code, 0);
    assert!(folder.read("door/src/lib.rs").contains("mod motor"));
}

#[test]
fn emit_adopts_the_recorded_runs_of_a_crate_without_a_list() {
    let folder = Folder::new();
    let (file, out) = (folder.file("door.verdi", DOOR), folder.path("door"));
    let emit = || verdic(&["emit", &file, "--system", "Door", "--out", &out, "--runtime", "."]).code;
    assert_eq!(emit(), 0);
    std::fs::remove_file(folder.path("door/.verdic-emit")).expect("it was written");
    std::fs::create_dir_all(folder.path("door/tests/bug")).expect("the folder can be written to");
    for name in ["bug/door.jsonl", "bug.rs", "mine.rs"] {
        folder.file(&format!("door/tests/{name}"), "");
    }
    assert_eq!(emit(), 0);
    let list = folder.read("door/.verdic-emit");
    assert!(list.contains("tests/bug.rs\ntests/bug/door.jsonl\n") && !list.contains("mine"), "{list}");
}
