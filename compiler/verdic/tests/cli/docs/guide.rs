//! `verdic guide`. The tests of the book run its programs.

use crate::verdic;

#[test]
fn the_guide_is_one_page_of_plain_markdown() {
    let printed = verdic(&["guide"]);
    assert!(printed.code == 0 && printed.out.starts_with("# Verdi cheat sheet\n"), "{}", printed.err);
    let words = printed.out.split_whitespace().count();
    assert!((2_000..=5_000).contains(&words), "it has {words} words");
    assert!(printed.out.contains("```verdi\n") && !printed.out.contains("```verdi,"));
    assert!(!printed.out.contains(".md)") && !printed.out.contains(".md#"), "a terminal follows no links");
}

#[test]
fn the_guide_names_every_network_and_service_of_the_library() {
    let guide = verdic(&["guide"]).out;
    let library = verdic(&["stdlib"]).out;
    let declared = library.lines().filter_map(|line| {
        let rest = line.strip_prefix("node ").or_else(|| line.strip_prefix("network "))?;
        rest.split(|letter: char| !letter.is_alphanumeric() && letter != '_').next()
    });
    let names: Vec<&str> = declared.collect();
    let missing: Vec<&&str> = names.iter().filter(|name| !guide.contains(**name)).collect();
    assert!(names.len() >= 10 && missing.is_empty(), "of {names:?}, it lacks {missing:?}");
}
