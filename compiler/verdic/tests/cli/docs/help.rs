//! Help texts: how long they are, what they list, and that the book has the same commands.

use crate::{Folder, verdic};
use std::process::Command;

const PAGE: &str = include_str!("../../../../../spec/src/cli.md");

/// The help of a command, as a terminal of this width shows it.
fn help(command: &str, flag: &str, columns: usize) -> String {
    let output = Command::new(env!("CARGO_BIN_EXE_verdic"))
        .args(command.split_whitespace())
        .arg(flag)
        .env("COLUMNS", columns.to_string())
        .output()
        .expect("the binary was built for this test");
    assert!(output.status.success(), "{command} {flag}");
    String::from_utf8(output.stdout).expect("it prints UTF-8")
}

/// `--name` at the start of a text.
fn flag_at(text: &str) -> Option<&str> {
    let end = text.find(|c: char| c != '-' && !c.is_ascii_alphanumeric()).unwrap_or(text.len());
    Some(&text[..end]).filter(|flag| flag.starts_with("--"))
}

#[test]
fn summaries_fit_a_screen() {
    let commands = ["", "check", "run", "emit", "simulate", "torture", "replay", "trace check", "fmt"];
    for command in commands.into_iter().chain(["explain", "stdlib", "new", "history"]) {
        let text = help(command, "-h", 80);
        // The commands have four more headings, each after an empty line.
        let headings = if command.is_empty() { 8 } else { 0 };
        assert!(text.lines().count() <= 30 + headings, "{command}:\n{text}");
        assert!(text.lines().all(|line| line.chars().count() <= 80), "{command}:\n{text}");
        assert!(
            text.trim_end().lines().last().is_some_and(|line| line.contains("--help")),
            "{command}:\n{text}"
        );
    }
}

/// The options that the long help of a command describes.
fn listed(command: &str) -> Vec<String> {
    let text = help(command, "--help", 80);
    // The description of an option is indented further.
    text.lines().filter_map(|line| flag_at(line.strip_prefix("      ")?)).map(str::to_owned).collect()
}

#[test]
fn options_that_select_a_method_work_without_being_listed() {
    let mut shown = listed("check");
    shown.sort();
    let expected = "--all-steps --bound --chart --check --clocks --color --coverage --deny-warnings --depth --faults \
                    --json --junit --ladder --max-worlds --memory --no-progress --no-tests --only-types --out --reduce \
                    --replay --runs --sarif --seed --show --simulate --steps --system --time --under --verbose --workers";
    assert_eq!(shown.join(" "), expected);
    assert!(help("check", "--help", 100).trim_end().ends_with("\"All options\" in the book."));

    let folder = Folder::new();
    let file = folder.file("a.verdi", "system S { node N {} }\ncheck \"a\" S { under async }\n");
    assert_eq!(verdic(&["check", &file, "--engine", "interp", "--symmetry", "off"]).code, 0);
}

#[test]
fn a_command_lists_only_the_options_that_affect_it() {
    for command in ["", "guide", "man"] {
        assert_eq!(listed(command), ["--color"], "{command}");
    }
    for command in ["new", "fmt", "trace check"] {
        assert!(!listed(command).iter().any(|it| it == "--all-steps" || it == "--show"), "{command}");
    }
    assert!(listed("run").iter().any(|it| it == "--all-steps"));
    assert_eq!(verdic(&["guide", "--all-steps"]).code, 0);
}

#[test]
fn the_book_describes_commands_as_the_help_does() {
    let text = help("", "-h", 100).to_lowercase();
    let (_, block) = PAGE.split_once("```text\n").expect("the page begins with the commands");
    let (block, _) = block.split_once("```").expect("the block ends");
    for line in block.lines() {
        let (command, what) = line.split_once("  ").expect("two columns");
        let what = what.trim().to_lowercase();
        let name = command.split_whitespace().nth(1).expect("the name of the command");
        assert!(
            text.lines().any(|line| line.trim_start().starts_with(name) && line.ends_with(&what)),
            "{line}\n{text}"
        );
    }
}

#[test]
fn wrong_commands_lead_to_the_right_ones() {
    let meant = [
        (vec!["chek", "a.verdi"], "'check'"),
        (vec!["a.verdi"], "`verdic check a.verdi`"),
        (vec!["test", "a.verdi"], "`verdic check FILE`"),
        (vec!["typecheck", "a.verdi"], "`verdic check --only-types FILE`"),
        (vec!["simulate", "a.verdi"], "`verdic check --simulate a.verdi`"),
        (vec!["simulate", "--runs", "3", "a.verdi"], "`verdic check --simulate a.verdi`"),
        (vec!["--ascii", "torture", "a.verdi"], "`verdic check --simulate a.verdi`"),
        (vec!["replay", "a.json"], "`verdic check FILE --replay TRACE`"),
    ];
    for (args, tip) in meant {
        let ended = verdic(&args);
        assert_eq!(ended.code, 2, "{args:?}");
        assert!(ended.err.contains(tip), "{args:?}: {}", ended.err);
    }
}

#[test]
fn wrong_options_lead_to_the_right_ones() {
    let meant = [
        (vec!["check", "a.verdi", "--network", "flaky"], "--under flaky"),
        (vec!["run", "--network=flaky", "a.verdi"], "--under flaky"),
        (vec!["trace", "check", "a.verdi", "--network"], "--under"),
        (vec!["check", "a.verdi", "--threads", "--json"], "--workers"),
        (vec!["check", "a.verdi", "--max-depth", "9"], "--depth 9"),
        (vec!["check", "a.verdi", "--max-states", "9"], "--max-worlds 9"),
        (vec!["prove", "a.verdi", "--max-memory", "1G"], "--memory 1G"),
    ];
    for (args, option) in meant {
        let ended = verdic(&args);
        assert_eq!(ended.code, 2, "{args:?}");
        assert!(ended.err.contains(&format!("did you mean `{option}`?")), "{args:?}: {}", ended.err);
        assert_eq!(ended.err.matches("tip:").count(), 1, "{args:?}: {}", ended.err);
    }
}

#[test]
fn tips_that_do_not_apply_are_left_out() {
    let misleading = [
        (vec!["fmt", "a.verdi", "--network", "flaky"], "--under"),
        (vec!["simulate", "service"], "--simulate"),
        (vec!["simulate", "--as", "a.verdi"], "--simulate"),
        (vec!["simulate", "service", "--traces=a.verdi"], "--simulate"),
        (vec!["emit", "a.verdi"], "--simulate"),
    ];
    for (args, tip) in misleading {
        let ended = verdic(&args);
        assert_eq!(ended.code, 2, "{args:?}");
        assert!(!ended.err.contains(tip), "{args:?}: {}", ended.err);
    }
}

#[cfg(unix)]
#[test]
#[ignore = "needs bash"]
fn bash_completes_commands_and_options() {
    let folder = Folder::new();
    let script = folder.file("verdic.bash", verdic(&["completions", "bash"]).out);
    let complete = r#"source "$1"; COMP_WORDS=(verdic check --lad); COMP_CWORD=2; _verdic verdic --lad check; echo "${COMPREPLY[@]}""#;
    let output = Command::new("bash").args(["-c", complete, "bash", &script]).output().expect("bash runs");
    assert_eq!(String::from_utf8_lossy(&output.stdout), "--ladder\n");
}

#[test]
fn each_shell_gets_its_completions() {
    for shell in ["bash", "zsh", "fish", "powershell", "elvish"] {
        let ended = verdic(&["completions", shell]);
        assert!(ended.code == 0 && ended.out.contains("ladder"), "{shell}: {}", ended.err);
    }
}

#[test]
fn each_command_has_a_manual_page() {
    let folder = Folder::new();
    assert_eq!(verdic(&["man", &folder.path("man1")]).code, 0);
    for (page, word) in
        [("verdic", "verdic\\-check"), ("verdic-check", "ladder"), ("verdic-trace-check", "LOG")]
    {
        let text = std::fs::read_to_string(folder.path(&format!("man1/{page}.1"))).expect("it was written");
        assert!(text.contains(word), "{page}:\n{text}");
    }

    for page in std::fs::read_dir(folder.path("man1")).unwrap() {
        let name = page.unwrap().file_name();
        assert!(!name.to_string_lossy().contains("help"), "{name:?}");
    }
}
