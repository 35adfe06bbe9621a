//! `verdic new`.

use crate::{Folder, verdic};
use std::path::Path;

#[test]
fn the_first_model_shows_a_counterexample() {
    let folder = Folder::new();
    let written = verdic(&["new", &folder.path("models/orders.v2")]);
    let path = folder.path("models/orders.v2.verdi");
    let unquoted = written.out.replace('"', "");
    assert!(written.code == 0 && unquoted.contains(&format!("verdic check {path}")), "{}", written.err);
    let checked = verdic(&["check", &path]);
    assert!(checked.code == 1 && checked.out.contains("nothing_is_lost"), "{}{}", checked.out, checked.err);
    assert_eq!(verdic(&["fmt", "--check", &path]).code, 0);
}

#[test]
fn the_skill_is_in_its_format_and_points_to_what_exists() {
    let folder = Folder::new();
    assert_eq!(verdic(&["new", "--skill", &folder.path("skills")]).code, 0);
    let skill = folder.read("skills/verdi/SKILL.md");
    let description = skill.lines().find_map(|line| line.strip_prefix("description: ")).unwrap();
    assert!(
        skill.starts_with("---\nname: verdi\n") && description.len() <= 1024 && !description.contains(": ")
    );

    for code in skill.split('`').skip(1).step_by(2) {
        if code.starts_with("verdic guide") {
            assert_eq!(verdic(&Vec::from_iter(code.split(' ').skip(1))).code, 0, "{code}");
        }
        assert!(
            !code.starts_with("assets/") || Path::new(&folder.path(&format!("skills/verdi/{code}"))).exists()
        );
    }
    let model = folder.path("skills/verdi/assets/coupon.verdi");
    assert_eq!(verdic(&["check", &model, "--deny-warnings"]).code, 0);
    assert_eq!(verdic(&["fmt", "--check", &model]).code, 0);

    folder.file("skills/verdi/SKILL.md", "edited");
    assert_eq!(verdic(&["new", "--skill", &folder.path("skills")]).code, 2);
    assert_eq!(folder.read("skills/verdi/SKILL.md"), "edited");
}

#[test]
fn every_template_has_a_bug_that_its_check_finds() {
    let folder = Folder::new();
    let refused = verdic(&["new", &folder.path("a"), "--template", "none"]).err;
    let names = refused.split_once("[possible values: ").and_then(|(_, rest)| rest.split_once(']'));
    let (names, _) = names.expect("the error lists the templates");
    for name in names.split(',').map(str::trim) {
        let path = folder.path(&format!("{name}.verdi"));
        assert_eq!(verdic(&["new", &path, "--template", name]).code, 0, "{name}");
        let checked = verdic(&["check", &path]);
        assert!(checked.code == 1 && !checked.err.contains("warning"), "{name}: {}", checked.err);
        assert_eq!(verdic(&["fmt", "--check", &path]).code, 0, "{name}");
    }
}

#[test]
fn the_template_with_a_transformer_is_ready_to_deploy() {
    let folder = Folder::new();
    let path = folder.path("bank.verdi");
    assert_eq!(verdic(&["new", &path, "--template", "transformer"]).code, 0);

    for (check, code) in [("reordering", 0), ("duplicate", 1), ("transformer", 0)] {
        assert_eq!(verdic(&["check", &path, "--check", check]).code, code, "{check}");
    }

    let emitted = verdic(&["emit", &path, "--system", "Deployed", "--out", &folder.path("bank")]);
    assert!(emitted.code == 0 && emitted.err.is_empty(), "{}", emitted.err);
}

#[test]
fn every_example_of_the_repository_is_listed_and_written() {
    let folder = Folder::new();
    let listed = verdic(&["new", "--example"]).out;
    let examples = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../examples");

    let mut count = 0;
    for entry in std::fs::read_dir(&examples).expect("there are examples") {
        let file = entry.expect("it can be read").file_name().to_string_lossy().into_owned();
        let Some(name) = file.strip_suffix(".verdi") else { continue };

        assert!(listed.contains(name), "{name}: {listed}");
        assert_eq!(verdic(&["new", &folder.path(name), "--example", name]).code, 0, "{name}");
        assert_eq!(folder.read(&file), std::fs::read_to_string(examples.join(&file)).expect("it is text"));
        count += 1;
    }
    assert!(count >= 60, "there are {count} examples");
}

#[test]
fn an_example_can_be_written_again_unless_it_was_changed() {
    let folder = Folder::new();
    let write = || verdic(&["new", &folder.path("mine"), "--example", "wallet"]);
    assert_eq!(write().code, 0);
    assert_eq!(write().out.matches("is up to date").count(), 2);

    folder.file("mine/wallet.verdi", "// mine\n");
    std::fs::remove_file(folder.path("mine/wallet.py")).expect("it was written");
    let refused = write();
    assert!(refused.code == 2 && refused.err.contains("already exists"), "{}", refused.err);
    assert_eq!(folder.read("mine/wallet.verdi"), "// mine\n");
    assert!(!Path::new(&folder.path("mine/wallet.py")).exists(), "nothing is written");
}

#[test]
fn no_file_is_replaced() {
    let folder = Folder::new();
    let path = folder.file("mine.verdi", "// mine\n");
    for (name, why) in
        [("mine.verdi", "already exists"), ("mine", "already exists"), ("mine/", "is a folder")]
    {
        let ended = verdic(&["new", &folder.path(name)]);
        assert!(ended.code == 2 && ended.err.contains(why), "{name}: {}", ended.err);
    }
    assert_eq!(std::fs::read_to_string(path).expect("it is there"), "// mine\n");
}

#[test]
fn the_suggested_command_quotes_the_file() {
    let folder = Folder::new();
    let path = folder.path("my model.verdi");
    let written = verdic(&["new", &path]);
    assert!(written.out.contains(&format!("verdic check \"{path}\"")), "{}", written.out);
}

#[test]
#[cfg(unix)]
fn the_suggested_command_does_not_take_the_file_for_an_option() {
    let folder = Folder::new();
    let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_verdic"));
    let written: crate::Ended =
        command.args(["new", "-"]).current_dir(folder.path("")).output().expect("it runs").into();
    assert!(written.out.contains("`verdic check ./-.verdi`"), "{}{}", written.out, written.err);
    assert!(std::fs::exists(folder.path("-.verdi")).expect("the folder can be read"));
}
