//! A generator of tiny systems in which sources send instants to a sink.
//!
//! They have what those of [`super::write()`] lack: stored measurements, `ordered`, lossy queues, `on step`,
//! maps from interchangeable nodes to instants, constraints and `bound tick`.

use crate::mutate::Random;

const GRAMMAR: &str = include_str!("relays.txt");

/// The program of a seed, which has one check.
pub fn write(seed: u64) -> String {
    expand("program", &mut Random::new(seed)) + "\n"
}

fn expand(name: &str, random: &mut Random) -> String {
    let rule = GRAMMAR.split("\n@").find(|rule| rule.lines().next() == Some(name));
    let alternatives: Vec<&str> = rule.expect("the grammar has the rule").split("\n|").skip(1).collect();
    let mut rest = random.pick(&alternatives).trim();

    let mut text = String::new();
    while let Some((before, hole)) = rest.split_once("<<") {
        let (inner, after) = hole.split_once(">>").expect("the name has an end");
        text.push_str(before);
        text.push_str(&expand(inner, random));
        rest = after;
    }
    text + rest
}
