//! The outputs in the README are those of the tool.

use crate::{Folder, verdic};

/// The fenced blocks of a language.
fn blocks(markdown: &str, language: &str) -> Vec<String> {
    let opening = format!("```{language}\n");
    let bodies = markdown.split(&opening).skip(1).filter_map(|rest| rest.split("```").next());
    bodies.map(str::to_owned).collect()
}

#[test]
fn outputs_in_the_readme_are_those_of_the_tool() {
    let readme = concat!(env!("CARGO_MANIFEST_DIR"), "/../../README.md");
    let readme = std::fs::read_to_string(readme).expect("there is a README");
    let folder = Folder::new();
    let program = blocks(&readme, "verdi");
    let file = folder.file("shop.verdi", program.first().expect("the README has a program"));
    let checked = verdic(&["check", &file]);
    assert_eq!(checked.code, 1, "{}{}", checked.out, checked.err);
    let printed = checked.out.replace(&file, "shop.verdi");
    let shown = blocks(&readme, "text");
    assert_eq!(shown.len(), 1, "the README shows a run");
    for line in shown.iter().flat_map(|block| block.lines()) {
        assert!(
            printed.lines().any(|other| other.trim_end() == line.trim_end()),
            "not printed: {line}\n{printed}"
        );
    }
}
