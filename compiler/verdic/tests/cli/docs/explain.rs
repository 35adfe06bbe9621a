//! `explain` and `stdlib`: what the tool prints about the language.

use crate::verdic;

#[test]
fn every_code_is_explained() {
    let list = verdic(&["explain", "--list"]);
    assert_eq!(list.code, 0);
    let codes: Vec<&str> = list.out.lines().filter_map(|line| line.split_whitespace().next()).collect();
    assert!(codes.len() > 50, "{}", list.out);
    for code in codes {
        let ended = verdic(&["explain", code]);
        assert_eq!(ended.code, 0, "{code}");
        assert!(ended.out.lines().count() >= 3, "{code} is explained in a line: {}", ended.out);
    }
}

#[test]
fn modules_of_the_library_are_printed() {
    assert!(verdic(&["stdlib"]).out.contains("network"));
    let network = verdic(&["stdlib", "network"]).out;
    assert!(network.contains("network crash extends busy"), "{network}");
}
