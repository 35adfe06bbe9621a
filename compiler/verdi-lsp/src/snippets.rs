//! Lines to fill in, by their first words.

/// For the first word of a line: what is shown, and the text with its gaps.
const LINES: &[(&str, &str, &str)] = &[
    ("system", "system Name { … }", "system ${1:Name} {\n  $0\n}"),
    ("node", "node Name { … }", "node ${1:Name} {\n  $0\n}"),
    (
        "check",
        "check \"…\" System { … }",
        "check \"${1:what holds}\" ${2:System} {\n  under ${3:async}\n  bound input <= ${4:2}\n  $0\n}",
    ),
    (
        "test",
        "test \"…\" for System under network { … }",
        "test \"${1:what happens}\" for ${2:System} under ${3:async} {\n  $0\n}",
    ),
    (
        "program",
        "program \"…\" for System { … }",
        "program \"${1:name}\" for ${2:System} {\n  node ${3:Web} runs \"${4:command} {port\\}\" {\n    $0\n  }\n}",
    ),
    ("network", "network name extends other { … }", "network ${1:name} extends ${2:async} {\n  $0\n}"),
    ("invariant", "invariant name: …", "invariant ${1:name}: $0"),
    ("liveness", "liveness name: p ~> q", "liveness ${1:name}: ${2:p} ~> ${3:q}"),
    ("state", "state name: type = value", "state ${1:name}: ${2:int} = ${3:0}"),
    ("durable", "durable state name: type = value", "durable state ${1:name}: ${2:int} = ${3:0}"),
    ("timer", "timer name every 50ms", "timer ${1:name} every ${2:50ms}"),
    ("on", "on message … from … { … }", "on message ${1:Message} from ${2:source} {\n  $0\n}"),
    ("proc", "proc name(…) { … }", "proc ${1:name}($2) {\n  $0\n}"),
    ("fn", "fn name(…): type { … }", "fn ${1:name}($2): ${3:int} {\n  $0\n}"),
    ("type", "type Name = …", "type ${1:Name} = $0"),
    ("send", "send … to …", "send ${1:Message} to ${2:node}"),
    ("broadcast", "broadcast … to …", "broadcast ${1:Message} to ${2:nodes}"),
    ("await", "await node.Call", "await ${1:Node}.$0"),
    ("choose", "choose … in …", "choose ${1:x} in ${2:xs}"),
    ("clocks", "clocks(tick: …)", "clocks(tick: ${1:1s})"),
    ("bound", "bound rule <= n", "bound ${1:drop} <= ${2:1}"),
    ("domain", "domain Input.field = […]", "domain ${1:Input}.${2:field} = [$0]"),
    ("reaches", "reaches name: …", "reaches ${1:name}: $0"),
    ("let", "let … = … else { … }", "let ${1:Some(x)} = ${2:value} else { ${3:return} }"),
    ("if", "if … { … }", "if ${1:condition} {\n  $0\n}"),
    ("for", "for … in … { … }", "for ${1:x} in ${2:xs} {\n  $0\n}"),
    ("match", "match … { … }", "match ${1:value} {\n  $0\n}"),
];

/// A function literal: what is shown, and the text with its gaps.
pub(crate) const LITERAL: (&str, &str) = ("fn(…) { … }", "fn($1) { $0 }");

/// What a line can look like that begins with a word.
pub(crate) fn of_line(word: &str) -> Option<(&'static str, &'static str)> {
    LINES.iter().find(|(first, ..)| *first == word).map(|(_, shown, text)| (*shown, *text))
}

/// The words of which one must follow a word.
const AFTER: &[(&str, &[&str])] = &[
    ("on", &["message", "call", "input", "timeout", "start", "reboot", "down", "output", "step"]),
    ("durable", &["state", "inner"]),
    ("ghost", &["state"]),
    ("inductive", &["invariant"]),
    ("deadlock", &["free"]),
    ("per", &["node"]),
    ("fair", &["rule", "on"]),
    ("unfair", &["on"]),
    ("strong", &["fair"]),
    ("extern", &["system"]),
    ("linearizable", &["as"]),
    ("violates", &["refines"]),
];

/// The words that can come later in a line, by its first word.
const LATER: &[(&str, &[&str])] = &[
    ("let", &["else"]),
    ("send", &["to"]),
    ("broadcast", &["to"]),
    ("output", &["to"]),
    ("await", &["of", "within"]),
    ("on", &["from", "when", "at"]),
    ("timer", &["every", "after"]),
    ("bound", &["per node"]),
    ("test", &["for", "under"]),
    ("refines", &["under", "by"]),
    ("network", &["extends"]),
    ("transformer", &["from", "to"]),
    ("deliver", &["from", "to"]),
    ("input", &["at", "from"]),
    ("timeout", &["at"]),
];

fn find(table: &'static [(&str, &'static [&str])], word: &str) -> &'static [&'static str] {
    table.iter().find(|(known, _)| *known == word).map_or(&[], |(_, next)| next)
}

/// The keywords of which one must come next in a statement.
pub(crate) fn required_words(before: &str) -> &'static [&'static str] {
    find(AFTER, before.split_whitespace().last().unwrap_or_default())
}

/// The keywords that can come after the first words of a statement.
pub(crate) fn later_words(before: &str) -> &'static [&'static str] {
    // A wait may be a part of another statement.
    let wait = before.find(" await ").map(|at| &before[at..]);
    let mut words = wait.unwrap_or(before).split_whitespace();
    let first = words.next().unwrap_or_default();
    if words.next().is_some() { find(LATER, first) } else { &[] }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_word_is_a_keyword() {
        let keywords = verdi_syntax::keywords();
        let first = LINES.iter().map(|(word, ..)| *word);
        let tables = AFTER
            .iter()
            .chain(LATER)
            .flat_map(|(word, next)| std::iter::once(*word).chain(next.iter().copied()));
        for word in first.chain(tables).flat_map(str::split_whitespace) {
            assert!(keywords.contains(&word), "{word}");
        }
    }
}
