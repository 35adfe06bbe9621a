//! Prints drafts as rules to copy.

use super::drafts::{Draft, drafts};
use super::section::Section;
use super::template::Template;
use crate::lines::shape::verb;
use crate::model::Call;
use crate::rules::Rules;
use std::collections::BTreeSet;

/// The drafts of all sections, node by node.
pub(super) fn render(sections: &[Section], rules: &Rules) -> String {
    let drafts = drafts(sections, rules);
    let mut out =
        "// Copy the rules that matter into the `program`. Write the model's names and values for `_`.\n"
            .to_owned();
    if drafts.iter().any(|draft| !draft.names().is_empty()) {
        out += "// `{#name}` is a generated value. If the model leaves it out, write `...` instead.\n";
    }
    if drafts.is_empty() && sections.iter().all(|section| section.stimulus.is_empty()) {
        out += "\n// No request was sent. Add `start = \"POST /path\"` to a process, or send your own with `--time 60`.\n";
    }

    for id in rules.ids().filter(|id| rules.first_of_kind(*id) == *id) {
        let kind = rules.name(id).split('[').next().unwrap_or_default();
        for (at, section) in sections.iter().enumerate() {
            let own: Vec<&Draft<'_>> =
                drafts.iter().filter(|it| it.section == at && it.node() == id).collect();
            let calls: Vec<&Call> =
                section.expected.iter().filter(|it| rules.first_of_kind(it.service) == id).collect();
            let lines = section_lines(&own, &calls, rules);
            if !lines.is_empty() {
                out += &format!("\n// node {kind}, {}\n{}\n", section.title, lines.join("\n"));
            }
        }

        if !rules.nodes[id].is_process() && drafts.iter().all(|draft| draft.node() != id) {
            out += &format!("\n// No request reached {kind}.");
            out += &refusals(sections, rules)
                .unwrap_or_else(|| format!(" Does a process get `{{{kind}}}` as its address?\n"));
        }
    }
    out
}

/// The requests, if every response is an error.
fn refusals(sections: &[Section], rules: &Rules) -> Option<String> {
    let mut text = " Each request was refused:\n".to_owned();
    let mut has_any = false;
    for section in sections.iter().filter(|section| !section.sent.is_empty()) {
        let responses = section.entries.iter().filter(|entry| entry.place.kind.service.is_none());
        let statuses: BTreeSet<String> = responses.map(|entry| verb(&entry.line)).collect();
        if statuses.is_empty() || statuses.iter().any(|status| !status.starts_with(['4', '5'])) {
            return None;
        }

        let sent = rules.secrets.scrub(section.sent.trim_end()).replace(char::is_control, " ");
        text += &format!("//   {sent} → {}\n", Vec::from_iter(statuses).join(", "));
        if sent.replace("${", "").contains('$') {
            text += "//   A path or a body reads the environment only with braces: `${NAME}`.\n";
        }
        has_any = true;
    }
    has_any.then_some(text)
}

/// The lines for one node in one section.
fn section_lines(drafts: &[&Draft<'_>], calls: &[&Call], rules: &Rules) -> Vec<String> {
    let mut lines = Vec::new();
    if !calls.is_empty() {
        let listed: Vec<String> = calls.iter().map(|call| call.request.to_string()).collect();
        lines.push(format!("// The model calls: {}", listed.join(", ")));
    }

    for (at, draft) in drafts.iter().enumerate() {
        // If a process makes as many calls in the model as in the recording, they are paired in order.
        let sender = draft.kind.sender;
        let count = |drafts: &[&Draft<'_>]| {
            drafts.iter().filter(|it| it.kind.sender == sender && it.kind.service.is_some()).count()
        };
        let own = calls.iter().filter(|call| rules.first_of_kind(call.asker) == sender);
        let names: Vec<&str> = own.map(|call| call.request.name()).collect();
        let is_paired = draft.kind.service.is_some() && names.len() == count(drafts);
        lines.push(draft_text(draft, is_paired.then(|| names[count(&drafts[..at])]), rules));
    }
    lines.dedup();
    lines
}

/// `call` is the name of the model's call that the draft is paired with.
fn draft_text(draft: &Draft<'_>, call: Option<&str>, rules: &Rules) -> String {
    let node = &rules.nodes[draft.node()];
    let senders: Vec<&str> = draft.senders.iter().map(|sender| rules.name(*sender)).collect();
    let (keyword, known, from) = match draft.kind.service {
        Some(_) => ("call", &node.calls, format!(" // from {}", senders.join(", "))),
        None => ("output", &node.outputs, String::new()),
    };

    let patterns = patterns_text(draft);
    let fields = draft.line.names();
    match (draft.kind.rule, call) {
        (Some(rule), _) => format!("// {} matches {patterns}{from}", known[rule].source.name),
        _ if draft.is_repeated => format!("// Again: {patterns}{from}"),
        (None, Some(call)) if draft.names().is_empty() => format!("call {call} = {patterns}{from}"),
        // Only the user knows which field of the call a name stands for, so the rule that can be pasted has none.
        (None, Some(call)) => {
            format!(
                "call {call} = {}{from}\n//   with names: {patterns}",
                patterns_text(&draft.keeping(|_| false))
            )
        }
        (None, None) if fields.is_empty() => format!("{keyword} _ = {patterns}{from}"),
        (None, None) => format!("{keyword} _({}) = {patterns}{from}", fields.join(", ")),
    }
}

/// What follows the `=` of a rule. An answer binds the names that its request lacks.
fn patterns_text(draft: &Draft<'_>) -> String {
    let bound = draft.line.names();
    let answer = |answer: &Template| {
        let new: Vec<&str> = answer.names().into_iter().filter(|name| !bound.contains(name)).collect();
        match new[..] {
            [] => format!("_ = {}", answer.literal()),
            [name] => format!("{name} = {}", answer.literal()),
            _ => format!("({}) = {}", new.join(", "), answer.literal()),
        }
    };

    let answers: Vec<String> = draft.answers.iter().map(answer).collect();
    let line = draft.line.literal();
    if answers.is_empty() { line } else { format!("{line} {{ {} }}", answers.join(", ")) }
}
