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
        ("reliable(Office)", "Mailer", "a transformer"),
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
        ended
    };
    let model = || ["out/src/mailer.rs", "out/src/types.rs"].map(|file| folder.read(file));

    succeed("out", &[]);
    let plain = model();
    succeed("out", &["--extern", "Mailer", "--extern", "Mailer"]);
    assert_eq!(model(), plain);
    let method = "fn new_2(&self, asker: Node, ticket_2: i64, urgent: bool) -> Result<i64>;";
    assert!(folder.read("out/src/externs.rs").contains(method));

    // Forgetting the flag would deploy the model.
    folder.file("out/src/externs/mailer.rs", "// mine");
    assert!(succeed("out", &[]).err.contains("src/externs/mailer.rs is not used"));

    folder.file("out/Cargo.toml", "# mine");
    assert!(!succeed("out", &["--extern", "Mailer"]).err.contains("is not used"));
    assert_eq!(folder.read("out/src/externs/mailer.rs"), "// mine");
    assert_eq!(folder.read("out/Cargo.toml"), "# mine");

    succeed("next", &["--extern", "Mailer", "--upgrade-from", &folder.path("out")]);
}
