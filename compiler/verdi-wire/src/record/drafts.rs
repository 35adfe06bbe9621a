//! What has passed, as rules to copy.

use crate::lines::shape::{shape, verb, without_columns};
use crate::network::{Passed, Sighting};
use crate::rules::{NodeId, Rules, first_reading};
use crate::term::Term;

/// The most answers of one draft, and the most characters of a line.
const ANSWERS_MAX: usize = 3;
const LINE_MAX: usize = 1000;

/// What follows one request of the driver, however often that is sent. Nodes are the first of their kinds.
pub(super) struct Section {
    /// `after POST /pay`.
    title: String,
    /// The calls of the model on a run without faults, each with its service.
    expected: Vec<(NodeId, Term)>,
    drafts: Vec<Draft>,
    /// Where the next request is looked for. `None` if the order does not matter.
    next: Option<usize>,
    /// The responses, with their processes and the rules that match them already.
    responses: Vec<(NodeId, String, Option<usize>)>,
}

/// A request, at one place of its section.
struct Draft {
    service: NodeId,
    shape: String,
    line: String,
    answers: Vec<String>,
    /// The rule that matches it already.
    rule: Option<usize>,
}

impl Section {
    /// A section that lists each shape of request once.
    pub(super) fn new(title: String, expected: Vec<(NodeId, Term)>) -> Self {
        Self { title, expected, drafts: Vec::new(), next: None, responses: Vec::new() }
    }

    /// From now on, requests are listed in their order. They are matched with those of earlier rounds.
    pub(super) fn begin_round(&mut self) {
        self.next = Some(0);
    }

    /// Returns whether the request has a new shape.
    pub(super) fn add_exchange(&mut self, rules: &Rules, passed: &Passed) -> bool {
        let service = rules.first_of_kind(passed.service);
        let shape = shape(rules.nodes[service].protocol(), &passed.line.text);
        let line = general(&without_columns(&passed.line.text, "..."));
        let is_like =
            |draft: &Draft| (draft.service, &draft.shape, draft.rule) == (service, &shape, passed.rule);
        let is_new = !self.drafts.iter().any(is_like);
        let from = self.next.unwrap_or(0);
        let at = self.drafts[from..].iter().position(is_like).map(|at| from + at).unwrap_or_else(|| {
            let at = self.next.unwrap_or(self.drafts.len());
            self.drafts.insert(
                at,
                Draft { service, shape, line: line.clone(), answers: Vec::new(), rule: passed.rule },
            );
            at
        });
        self.next = self.next.map(|_| at + 1);
        let draft = &mut self.drafts[at];
        draft.line = merged(&draft.line, &line);
        let answer = general(&passed.answer);
        let head = |line: &str| line.split(" (").next().map(str::to_owned);
        match draft.answers.iter().position(|known| head(known) == head(&answer)) {
            Some(known) => draft.answers[known] = merged(&draft.answers[known], &answer),
            None if draft.answers.len() < ANSWERS_MAX => draft.answers.push(answer),
            None => {}
        }
        is_new
    }

    pub(super) fn add_response(&mut self, rules: &Rules, response: &Sighting) {
        let line = general(&response.line.text);
        match self
            .responses
            .iter_mut()
            .find(|(node, known, _)| *node == response.from && verb(known) == verb(&line))
        {
            Some((_, known, _)) => *known = merged(known, &line),
            None => self.responses.push((
                response.from,
                line,
                first_reading(&rules.nodes[response.from].outputs, &response.line),
            )),
        }
    }

    /// Its lines for a node. If the model has as many calls as there are drafts, they get these names, in order.
    fn lines(&self, id: NodeId, rules: &Rules) -> Vec<String> {
        let node = &rules.nodes[id];
        let calls: Vec<&Term> =
            self.expected.iter().filter(|(own, _)| *own == id).map(|(_, call)| call).collect();
        let drafts: Vec<&Draft> = self.drafts.iter().filter(|draft| draft.service == id).collect();
        let listed: Vec<String> = calls.iter().map(ToString::to_string).collect();
        let mut lines =
            Vec::from_iter((!calls.is_empty()).then(|| format!("// The model calls: {}", listed.join(", "))));
        for (at, draft) in drafts.iter().enumerate() {
            let answers: Vec<String> =
                draft.answers.iter().map(|answer| format!("_ = {}", literal(answer))).collect();
            let sides = format!("{} {{ {} }}", literal(&draft.line), answers.join(", "));
            lines.push(match draft.rule {
                Some(rule) => format!("// {} matches {sides}", node.calls[rule].source.name),
                None if calls.len() == drafts.len() => format!("call {} = {sides}", calls[at].name()),
                None => format!("call _ = {sides}"),
            });
        }
        for (_, line, rule) in self.responses.iter().filter(|(from, ..)| *from == id) {
            lines.push(match rule {
                Some(at) => format!("// {} matches {}", node.outputs[*at].source.name, literal(line)),
                None => format!("output _ = {}", literal(line)),
            });
        }
        lines
    }
}

/// The drafts of all sections, node by node.
pub(super) fn text(sections: &[Section], rules: &Rules) -> String {
    let mut out =
        "// Copy the lines that the model has into the `program`. Write its names and values for `_`.\n"
            .to_owned();
    for id in rules.ids().filter(|id| rules.first_of_kind(*id) == *id) {
        let kind = rules.name(id).split('[').next().unwrap_or_default();
        for section in sections {
            let lines = section.lines(id, rules);
            if !lines.is_empty() {
                out += &format!("\n// node {kind}, {}\n{}\n", section.title, lines.join("\n"));
            }
        }
        let is_used = sections.iter().flat_map(|section| &section.drafts).any(|draft| draft.service == id);
        if !is_used && !rules.nodes[id].is_process() {
            out += &format!(
                "\n// Nothing has gone to {kind}. Does a process get `{{{kind}}}` as its address?\n"
            );
        }
    }
    out
}

/// A line with `...` for what a program generates, such as keys and times, and for the end of a long one.
fn general(line: &str) -> String {
    const GENERATED_MIN: usize = 10;
    let is_part = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | ':' | '.' | '+');
    let word = |piece: &str| {
        let word = piece.trim_end_matches(|c| !is_part(c));
        let is_generated =
            word.len() >= GENERATED_MIN && word.bytes().filter(u8::is_ascii_digit).count() >= 4;
        if is_generated { format!("...{}", &piece[word.len()..]) } else { piece.to_owned() }
    };
    let line: String = line.split_inclusive(|c| !is_part(c)).map(word).collect();
    let cut = line[..line.floor_char_boundary(LINE_MAX)].rfind(' ').filter(|_| line.len() > LINE_MAX);
    tidied(&cut.map_or_else(|| line.clone(), |cut| format!("{} ...", &line[..cut])))
}

/// A pattern that matches the lines of two.
fn merged(one: &str, other: &str) -> String {
    const SEPARATORS: [char; 6] = [' ', '=', ',', ';', ')', '}'];
    let (own, theirs): (Vec<&str>, Vec<&str>) =
        (one.split_inclusive(SEPARATORS).collect(), other.split_inclusive(SEPARATORS).collect());
    let pairs = || own.iter().zip(&theirs);
    let end = |piece: &str| piece[piece.trim_end_matches(SEPARATORS).len()..].to_owned();
    let pattern: String = if own.len() == theirs.len() && pairs().all(|(own, theirs)| end(own) == end(theirs))
    {
        pairs()
            .map(|(own, theirs)| if own == theirs { (*own).to_owned() } else { format!("...{}", end(own)) })
            .collect()
    } else {
        pairs().take_while(|(own, theirs)| own == theirs).map(|(own, _)| *own).chain(["..."]).collect()
    };
    tidied(&pattern)
}

fn tidied(pattern: &str) -> String {
    let mut pattern = pattern.to_owned();
    while pattern.contains("... ...") {
        pattern = pattern.replace("... ...", "...");
    }
    pattern
}

/// A text as a string of the language. A name in braces would be a hole.
fn literal(text: &str) -> String {
    let mut parts = text.split('{');
    let first = parts.next().unwrap_or_default().to_owned();
    let is_hole = |rest: &str| {
        rest.split_once('}').is_some_and(|(inside, _)| {
            !inside.is_empty() && inside.chars().all(|c| c.is_alphanumeric() || c == '_')
        })
    };
    let text = parts.fold(first, |text, rest| text + if is_hole(rest) { "{ " } else { "{" } + rest);
    format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\"").replace(char::is_control, " "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_values_that_vary_are_left_open() {
        assert_eq!(
            merged("WHERE name='a' AND (n = 1)", "WHERE name='b' AND (n = 2)"),
            "WHERE name=... AND (n = ...)"
        );
        assert_eq!(merged("IN (1) x", "IN (1, 2) x"), "IN ...");
        assert_eq!(general("key: 0b7e5f1a-93c2; at 12"), "key: ...; at 12");
    }
}
