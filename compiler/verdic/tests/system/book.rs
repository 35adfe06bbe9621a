//! The outputs in the book and the README are those of the tool.
//!
//! A block `text,printed` has the output of the `sh` block before it. The test runs the commands in a folder with the programs
//! of the tutorial and the page, where a block `verdi,name=X` is the file `X.verdi`. A line `…` stands for omitted lines.
//! The charts that commands write to `charts/` must be those of the book.

mod links;

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use crate::Folder;
use crate::common::book::reader::Reader;
use crate::common::book::{TUTORIAL, blocks, shell, shows, tutorial};
use crate::common::root;

fn pages(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).expect("the book has this folder");
    let mut found = Vec::new();
    for path in entries.map(|entry| entry.expect("it can be read").path()) {
        if path.is_dir() {
            found.extend(pages(&path));
        } else if path.extension().is_some_and(|extension| extension == "md") {
            found.push(path);
        }
    }
    found.sort();
    found
}

fn printed_by(commands: &str, folder: &Path) -> String {
    let output = shell(commands, folder).output().expect("there is a shell");
    String::from_utf8(output.stdout).expect("it prints UTF-8")
}

fn pictures(folder: &Path) -> Vec<(String, String)> {
    let entries = fs::read_dir(folder).expect("there is a folder of pictures");
    let mut found: Vec<_> = entries
        .map(|entry| entry.expect("it can be read"))
        .map(|entry| {
            let picture = fs::read_to_string(entry.path()).expect("a picture is text");
            (entry.file_name().to_string_lossy().into_owned(), picture)
        })
        .collect();
    found.sort();
    found
}

/// Runs the commands of a page in a new folder. Returns the number of outputs, and a description of each that differs.
fn differences(page: &Path, charts: &Path) -> (usize, Vec<String>) {
    let mut reader = Reader::updating();
    symlink(charts, reader.path().join("charts")).expect("links can be made");
    for block in tutorial() {
        reader.save(&block);
    }

    reader.follow(&blocks(page));
    let described = reader.differences.iter().map(|difference| format!("{}:\n{difference}", page.display()));
    (reader.compared, described.collect())
}

/// `deployed::tutorial` goes on to build and start the emitted crate.
#[test]
fn the_tutorial_leads_from_an_empty_folder_to_a_crate() {
    let mut reader = Reader::updating();
    reader.follow(&tutorial());
    assert!(reader.differences.is_empty(), "{}", reader.differences.join("\n"));
    assert!(reader.path().join("service/Cargo.toml").is_file());

    let checked = reader.run("verdic emit service.verdi --out service");
    assert!(checked.code == 0 && checked.err.is_empty(), "{}", checked.err);
    let unchecked = reader.run("verdic emit lock.verdi --out lock");
    assert!(unchecked.code == 2 && unchecked.err.contains("--under crash"), "{}", unchecked.err);
}

/// An installed `verdic` comes without these folders.
#[test]
fn no_command_of_the_book_needs_the_repository() {
    for page in pages(&root().join("spec/src")) {
        for script in blocks(&page).iter().filter(|block| block.opening == "sh") {
            let needs_it =
                ["examples/", "stdlib/", "tests/"].iter().any(|folder| script.text.contains(folder));
            assert!(!needs_it, "{}: use `verdic new --example` in\n{}", page.display(), script.text);
        }
    }
}

#[test]
fn outputs_in_the_book_are_those_of_the_tool() {
    let charts = Folder::new();
    let charts = charts.0.path();
    let (mut count, mut wrong) = (0, Vec::new());
    for page in pages(&root().join("spec/src")).into_iter().chain([root().join("README.md")]) {
        // The tutorial has a test of its own.
        if page.ends_with(TUTORIAL) {
            continue;
        }
        let (printed, differing) = differences(&page, charts);
        count += printed;
        wrong.extend(differing);
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(count >= 15, "the book shows {count} outputs that are compared");
    let (drawn, shown) = (pictures(charts), pictures(&root().join("spec/src/charts")));
    let names = |pictures: &[(String, String)]| -> Vec<String> {
        pictures.iter().map(|(name, _)| name.clone()).collect()
    };
    assert_eq!(names(&drawn), names(&shown), "the pictures that commands draw, and those of the book");
    for ((name, drawn), (_, shown)) in drawn.iter().zip(&shown) {
        assert!(drawn == shown, "charts/{name} has changed:\n{drawn}");
    }
}

/// Most of these need a server, a crate or a file of the reader. With `--help` at the end, only their options are read.
#[test]
fn commands_have_only_options_that_exist() {
    let mut count = 0;
    for page in pages(&root().join("spec/src")).into_iter().chain([root().join("README.md")]) {
        let scripts = blocks(&page).into_iter().filter(|block| block.opening == "sh");
        for script in scripts.map(|block| block.text.replace("\\\n", " ")) {
            for (_, rest) in script.lines().filter_map(|line| line.rsplit_once("verdic ")) {
                let ends = [" #", " >", " |", " &", " -- "].into_iter().filter_map(|end| rest.find(end));
                let arguments = &rest[..ends.min().unwrap_or(rest.len())];
                // `install -D …/verdic ~/…` copies the program.
                if arguments.starts_with('~') {
                    continue;
                }
                let help = printed_by(&format!("verdic {arguments} --help 2>&1 && echo accepted"), &root());
                assert!(help.ends_with("accepted\n"), "{}: verdic {arguments}\n{help}", page.display());
                count += 1;
            }
        }
    }
    assert!(count >= 50, "the book has {count} commands");
}

#[test]
fn every_code_can_be_looked_up() {
    let page = fs::read_to_string(root().join("spec/src/diagnostics.md")).expect("the book has this page");
    let listed = crate::verdic(&["explain", "--list"]).out;
    assert!(page.contains(&format!("```text,printed\n{listed}```")), "the page does not have:\n{listed}");
}

#[test]
fn omitted_lines_do_not_change_the_order() {
    let output = "a\nb \nc\nd\n";
    assert!(shows(output, "a\nb\n") && shows(output, "b\n…\nd\n") && shows(output, "…\nc\nd\n"));
    assert!(!shows(output, "a\nc\n") && !shows(output, "c\n…\na\n") && !shows(output, "b\n…\nb\n"));
}

#[test]
fn a_block_is_rewritten_in_its_own_place() {
    let page = |texts: [&str; 3]| texts.map(|text| ["\n```text,printed\n", text, "```\n"].concat()).concat();
    let folder = Folder::new();
    let found = blocks(Path::new(&folder.file("page.md", page(["old\n"; 3]))));

    found[1].rewrite("two \nlines\n");
    found[2].rewrite("last");
    assert_eq!(folder.read("page.md"), page(["old\n", "two\nlines\n", "last\n"]));
}
