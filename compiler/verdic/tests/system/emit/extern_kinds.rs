//! `verdic emit --extern`.

use crate::{Ended, Folder, verdic};

const MODEL: &str = "
system Office {
  message Ping

  node Mailer {
    state sent: int = 0
    on call New(ticket: int, urgent: bool): int { sent += 1; sent }
    on call Flush {}
    on reboot { sent := 1 }
  }
  node Desk {
    input Go
    on input Go { await Mailer.New(1, true) within 1s }
  }
  node Listener { on message Ping {} }
  node Sender {
    on call Notify { notify() }
    proc notify() { send Ping to Listener }
  }
  node Proxy { on call Pass { await Mailer.Flush within 1s } }
  node Printer {
    output Printed
    on call Print { output Printed }
  }
  node Idle {}
}
";

fn emit(folder: &Folder, system: &str, out: &str, flags: &[&str]) -> Ended {
    let file = folder.file("office.verdi", MODEL);
    let out = folder.path(out);
    let command = ["emit", &file, "--system", system, "--out", &out, "--runtime", "compiler/verdi-runtime"];
    verdic(&[&command[..], &["--width", "200"], flags].concat())
}

#[test]
fn a_kind_that_does_more_than_answer_calls_is_rejected() {
    let folder = Folder::new();
    for (system, kind, reason) in [
        ("Office", "Desk", "it has an input"),
        ("Office", "Listener", "it handles a message"),
        ("Office", "Sender", "it sends a message"),
        ("Office", "Proxy", "it makes a call"),
        ("Office", "Printer", "it has an output"),
        ("Office", "Idle", "it has no calls"),
        ("Office", "Mail", "the system has no such kind"),
        ("ghost(Office)", "Mailer", "`ghost` handles the messages"),
    ] {
        let Ended { code, err, .. } = emit(&folder, system, "out", &["--extern", kind]);
        assert!(code == 2 && err.contains("V0766"), "{err}");
        assert!(err.contains(&format!("`{kind}` cannot be extern: {reason}")), "{err}");
    }
    assert!(!folder.0.path().join("out").exists());
}

#[test]
fn the_model_and_the_files_of_the_user_stay_as_they_are() {
    let folder = Folder::new();
    let succeed = |out: &str, flags: &[&str]| {
        let ended = emit(&folder, "Office", out, flags);
        assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
    };
    let model = || ["out/src/mailer.rs", "out/src/types.rs"].map(|file| folder.read(file));

    succeed("out", &[]);
    let plain = model();
    succeed("out", &["--extern", "Mailer", "--extern", "Mailer"]);
    assert_eq!(model(), plain);
    let method = "fn new_2(&self, asker: Node, ticket_2: i64, urgent: bool) -> Result<i64>;";
    assert!(folder.read("out/src/externs.rs").contains(method));

    folder.file("out/src/externs/mailer.rs", "// mine");
    folder.file("out/Cargo.toml", "# mine");
    for (flags, is_extern) in [
        (&[][..], true),
        (&["--model", "Mailer"][..], false),
        (&[][..], false),
        (&["--extern", "Mailer"][..], true),
    ] {
        succeed("out", flags);
        assert_eq!(folder.read("out/src/lib.rs").contains("mod externs;"), is_extern, "{flags:?}");
        assert_eq!(folder.read("out/src/externs/mailer.rs"), "// mine");
        assert_eq!(folder.read("out/Cargo.toml"), "# mine");
    }
}

#[test]
fn an_upgrade_keeps_extern_kinds_with_their_code_and_dependencies() {
    let folder = Folder::new();
    assert_eq!(emit(&folder, "Office", "old", &["--extern", "Mailer"]).code, 0);
    for name in ["old/src/externs/mailer", "old/inside", "beside"] {
        std::fs::create_dir(folder.path(name)).expect("the folder can be written to");
    }
    folder.file("old/src/externs/mailer.rs", "mod smtp;");
    folder.file("old/src/externs/mailer/smtp.rs", "// mine");
    let more = "[dependencies.ureq]\nversion = '3'\nfeatures = ['json']\n\
                [dependencies.inside]\npath = 'inside'\n[dependencies.beside]\npath = '../beside'\n";
    folder.file("old/Cargo.toml", folder.read("old/Cargo.toml") + more);

    let upgrade = ["--upgrade-from", &folder.path("old")];
    let ended = emit(&folder, "Office", "new", &upgrade);
    assert!(ended.says("`Mailer` is extern") && ended.says("took your"), "{}{}", ended.out, ended.err);
    assert_eq!(folder.read("new/src/externs/mailer.rs"), "mod smtp;");
    assert_eq!(folder.read("new/src/externs/mailer/smtp.rs"), "// mine");
    let manifest = folder.read("new/Cargo.toml");
    for part in ["ureq = {", r#"features = ["json"]"#, r#"beside = { path = "../beside" }"#, "inside = {"] {
        assert!(manifest.contains(part), "{manifest}");
    }
    assert!(!manifest.contains(r#"path = "inside""#), "{manifest}");

    folder.file("new/src/externs/mailer.rs", "// newer");
    assert_eq!(emit(&folder, "Office", "new", &upgrade).code, 0);
    assert_eq!(folder.read("new/src/externs/mailer.rs"), "// newer");
    assert_eq!(folder.read("new/Cargo.toml"), manifest);
}

#[test]
fn a_renamed_extern_kind_does_not_become_its_model() {
    let folder = Folder::new();
    assert_eq!(emit(&folder, "Office", "out", &["--extern", "Mailer"]).code, 0);
    let file = folder.file("renamed.verdi", MODEL.replace("Mailer", "Post"));
    let out = folder.path("out");
    let command = ["emit", &file, "--system", "Office", "--out", &out, "--runtime", ".", "--width", "200"];

    let refused = verdic(&command);
    assert!(refused.code == 2 && refused.err.contains("`--model Mailer`"), "{}", refused.err);
    let ended = verdic(&[&command[..], &["--model", "Mailer", "--extern", "Post"]].concat());
    assert!(ended.says("`Post` is extern"), "{}{}", ended.out, ended.err);
}

#[test]
fn a_choice_of_kinds_that_is_unclear_is_rejected() {
    let folder = Folder::new();
    std::fs::create_dir_all(folder.path("out/src/externs")).expect("the folder can be written to");
    for (flags, reason) in [
        (&[][..], "which kinds are extern"),
        (&["--model", "Mail"][..], "names no kind"),
        (&["--model", "Mailer", "--extern", "Mailer"][..], "exclude each other"),
    ] {
        let Ended { code, err, .. } = emit(&folder, "Office", "out", flags);
        assert!(code == 2 && err.contains(reason), "{err}");
    }
}
