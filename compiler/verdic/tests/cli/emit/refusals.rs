//! The deployments that `emit` refuses, and the ways out that it names.

use crate::{Ended, Folder, verdic};

const SHOP: &str = "system Shop {
  node Db {
    durable state is_sold: bool = false
    on call Take { is_sold := true }
  }
  node Front {
    input Buy
    on input Buy { await Db.Take within 1s }
  }
  invariant sane: Db.is_sold || !Db.is_sold
}
";

const FRIENDLY: &str = "check \"friendly\" Shop { under timed; bound input <= 1 }\n";
const HARSH: &str = "check \"harsh\" Shop { under crash; bound input <= 1 }\n";

const DURABLE: &str = "reliable_durable(logged(Shop))";

/// Requires an exit code, and a crate only after a success.
#[track_caller]
fn emit(code: i32, program: &str, flags: &[&str]) -> Ended {
    let folder = Folder::new();
    let file = folder.file("a.verdi", program);
    let command = ["emit", &file, "--out", &folder.path("out"), "--runtime", ".", "--width", "200"];

    let ended = verdic(&[&command[..], flags].concat());
    assert_eq!(ended.code, code, "{flags:?}\n{}{}", ended.out, ended.err);
    assert_eq!(folder.0.path().join("out").exists(), code == 0);
    ended
}

/// The systems in the commands that an error offers.
fn offered(error: &str) -> Vec<&str> {
    let commands = error.lines().filter(|line| line.starts_with("to deploy"));
    commands.filter_map(|line| Some(line.rsplit_once(" --system ")?.1.trim_matches('"'))).collect()
}

#[test]
fn a_system_that_no_check_covers_must_be_named() {
    let broken = HARSH.replace("crash;", "crash; violates sane;");
    for checks in ["", FRIENDLY, &broken] {
        let program = format!("{SHOP}{checks}");
        let error = emit(2, &program, &["--name", "till"]).err;
        assert!(error.contains("error[V0764]") && error.contains("--name till --system"), "{error}");
        assert_eq!(offered(&error), [DURABLE, "Shop"]);
    }

    for system in [DURABLE, "Shop"] {
        assert!(emit(0, SHOP, &["--system", system]).err.contains("warning[V0764]"));
    }
    assert_eq!(emit(0, &format!("{SHOP}{FRIENDLY}{HARSH}"), &[]).err, "");
}

#[test]
fn a_system_that_a_later_check_covers_is_offered_first() {
    let checked = "reliable_durable(Shop)";
    let program = format!("{SHOP}{FRIENDLY}{}", HARSH.replace("Shop", checked));
    assert_eq!(offered(&emit(2, &program, &[]).err), [checked, DURABLE, "Shop"]);
}

#[test]
fn a_transformer_that_forgets_needs_logged_around_it() {
    for (system, remedy) in [
        ("reliable(Shop)", "`reliable_durable`"),
        ("seq_num(logged(Shop))", "`reliable_durable`"),
        ("reliable_durable(in_order(Shop))", "`logged`"),
    ] {
        let error = emit(2, SHOP, &["--system", system]).err;
        assert!(error.contains("V0768") && error.contains(remedy), "{error}");
        assert!(!emit(0, SHOP, &["--system", &format!("logged({system})")]).out.contains("restart"));
    }

    let machine = "system Bell { node Cell { input Ring; output Rung; on input Ring { output Rung } } }";
    let error = emit(2, machine, &["--system", "primary_backup(Bell)"]).err;
    assert!(error.contains("V0768") && error.contains("`primary_backup_durable`"), "{error}");
}

#[test]
fn a_service_is_either_extern_or_a_model() {
    let program = "use std.services.{ObjectStore}
system Reader {
  node Bucket = ObjectStore<int>()
  node Front {
    input Read
    on input Read { await Bucket.Get(\"a\") within 1s }
  }
}
check \"harsh\" Reader { under crash; bound input <= 1 }
";
    for flags in [&[][..], &["--system", "reliable_durable(logged(Reader))"]] {
        let error = emit(2, program, flags).err;
        assert!(error.contains("V0769") && error.contains("`--extern Bucket`"), "{error}");
    }
    for flag in ["--extern", "--model"] {
        assert_eq!(emit(0, program, &[flag, "Bucket"]).err, "");
    }

    let error = emit(2, &program.replace("under crash", "under timed"), &[]).err;
    assert!(error.contains("--extern Bucket --system Reader"), "{error}");
}

#[test]
fn a_call_that_nothing_repeats_needs_a_limit() {
    let program = format!("{}{HARSH}", SHOP.replace(" within 1s", ""));
    let error = emit(2, &program, &[]).err;
    assert!(error.contains("V0770") && error.contains("`Db` restarts"), "{error}");
    assert_eq!(offered(&error), [DURABLE, "Shop"]);
    assert!(emit(0, &program, &["--system", "Shop"]).says("no `within` in line 8:"));

    for system in ["Shop", "logged(Shop)"] {
        let error = emit(2, &program, &["--system", system, "--extern", "Db"]).err;
        assert!(error.contains("V0770") && error.contains("returns an error"), "{error}");
    }
    assert_eq!(offered(&emit(2, &program, &["--extern", "Db"]).err), [DURABLE]);
    emit(0, &program, &["--system", DURABLE, "--extern", "Db"]);
}
