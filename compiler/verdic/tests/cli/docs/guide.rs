//! `verdic guide`. The tests of the book run its programs.

use crate::verdic;

/// The essentials, and then each topic that they list.
fn pages() -> Vec<String> {
    let essentials = verdic(&["guide"]).out;
    let table = essentials.lines().skip_while(|line| !line.starts_with("| topic")).skip(2);
    let topics = table.map_while(|row| row.split('`').nth(1)).map(|topic| verdic(&["guide", topic]).out);
    [essentials.clone()].into_iter().chain(topics).collect()
}

#[test]
fn the_guide_has_short_pages_of_plain_markdown() {
    let pages = pages();
    assert_eq!(pages.len(), 8);
    for page in pages {
        let words = page.split_whitespace().count();
        assert!(page.starts_with("# ") && (150..=3_600).contains(&words), "{words} words in {page}");
        assert!(!page.contains("```verdi,") && !page.contains("```text,"));
        assert!(!page.contains(".md)") && !page.contains(".md#"), "a terminal follows no links");
    }
}

#[test]
fn the_guide_names_every_network_and_service_of_the_library() {
    let guide = pages().concat();
    let library = verdic(&["stdlib"]).out;
    let declared = library.lines().filter_map(|line| {
        let rest = line.strip_prefix("node ").or_else(|| line.strip_prefix("network "))?;
        rest.split(|letter: char| !letter.is_alphanumeric() && letter != '_').next()
    });
    let names: Vec<&str> = declared.collect();
    let missing: Vec<&&str> = names.iter().filter(|name| !guide.contains(**name)).collect();
    assert!(names.len() >= 10 && missing.is_empty(), "of {names:?}, it lacks {missing:?}");
}
