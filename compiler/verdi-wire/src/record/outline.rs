//! Completes an outline, whose nodes have only inputs, with what a recording has shown.

use super::drafts::drafts;
use super::model::{Additions, additions};
use super::section::Section;
use super::statements::{Part, TakenNames, input_name, part};
use crate::rules::{NodeId, Rules};
use crate::subject::Subject;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use verdi_core::ColdSort;
use verdi_diagnostics::Span;
use verdi_hir::hir::{CheckOrigin, Members, PatternKind, Ty};
use verdi_syntax::ast::{Item, MappedNode, MappingRuleKind};

const HEADER: &str = "\
// A model of the recorded requests. `verdic drive` compares it with the program. To find a race:
// 1. Give each service its data as `state`, and let its calls read and change that.
// 2. Add the branches that were not recorded, and an `invariant` that states the harm.
// 3. Remove `bound packets` from the check, and run `verdic check` and `verdic drive`.
// `verdic guide drive` explains each step.

";

/// The names of the language that a call or an output would hide.
const BUILT_IN: [&str; 9] = ["Node", "List", "Set", "Map", "Option", "Some", "None", "Time", "Event"];

/// A request of the driver: the process that has got it, and its input unless it is that of `start`.
pub(super) type Request = (NodeId, Option<String>);

pub(super) struct Outline<'s> {
    subject: Subject<'s>,
    members: &'s Members,
    text: &'s str,
    /// The nodes of its program.
    mapped: Vec<MappedNode>,
}

/// The parts of the text that are replaced.
type Edits = Vec<(Range<usize>, String)>;

impl<'s> Outline<'s> {
    /// `None` if the user has begun to write the model, if that is in another file than its program, or if an
    /// input cannot have the value that a recording sends.
    pub(super) fn of(subject: Subject<'s>) -> Option<Self> {
        let Subject { session, mapping, .. } = subject;
        let system = &session.program.systems[mapping.system];
        let members = &system.members;
        let is_empty = members.kinds.values().all(|kind| kind.fields.is_empty() && kind.handlers.is_empty());
        let has_events =
            !members.calls.is_empty() || !members.outputs.is_empty() || !members.timers.is_empty();
        let mut types = members.inputs.iter().flat_map(|input| &input.fields).map(|(_, ty)| ty);
        let mut patterns = mapping.kinds.iter().flat_map(|kind| &kind.inputs).flat_map(|rule| &rule.fields);
        let takes_samples = types.all(|ty| matches!(ty, Ty::Int | Ty::Str))
            && patterns.all(|it| matches!(it.kind, PatternKind::Bind(_) | PatternKind::Wildcard));
        if !is_empty || has_events || !takes_samples || system.span.file != mapping.span.file {
            return None;
        }

        let text = session.files.text(mapping.span.file);
        let mapped = verdi_syntax::parse(mapping.span.file, text).module.items.into_iter().find_map(
            |item| match item {
                Item::Program(program) if program.span == mapping.span => Some(program.nodes),
                _ => None,
            },
        )?;
        Some(Self { subject, members, text, mapped: mapped.into_iter().flatten().collect() })
    }

    /// The whole file. `requests` are by their sections. `None` if none has led to a call.
    pub(super) fn completed(
        &self,
        sections: &[Section],
        requests: &BTreeMap<usize, Request>,
        rules: &Rules,
    ) -> Option<String> {
        let kinds = self.members.kinds.values().map(|kind| kind.name.as_str());
        let declared = kinds.chain(self.members.inputs.iter().map(|input| input.name.as_str()));
        let mut names = TakenNames(declared.chain(BUILT_IN).map(str::to_owned).collect());

        let mut edits = Edits::new();
        let mut handlers = BTreeMap::new();
        let mut inputs = Vec::new();
        for (section, (process, input)) in requests {
            let name =
                input.clone().unwrap_or_else(|| names.fresh(&input_name(&sections[*section].stimulus)));
            let fields =
                self.members.inputs.iter().find(|it| it.name == name).map_or(0, |it| it.fields.len());
            let event = format!("input {name}{}", if fields > 0 { "(..)" } else { "" });
            handlers.insert(*section, (*process, event));
            inputs.push((*process, name, input.is_none()));
        }

        let mut added = additions(sections, &handlers, rules, &mut names)?;
        for (process, name, _) in inputs.iter().filter(|(.., is_start)| *is_start) {
            added.entry(*process).or_default().declarations.insert(0, format!("input {name}"));
            let own = &self.mapped_node(rules, *process)?.rules;
            let start =
                own.iter().find(|rule| matches!(rule.kind, MappingRuleKind::Start(_)))?.span.start as usize;
            edits.push((start..start + "start".len(), format!("input {name}")));
        }
        add_background(sections, rules, &mut added);
        for (node, Additions { declarations, rules: lines }) in &added {
            self.append(self.members.kinds[rules.nodes[*node].mapped.kind].span, declarations, &mut edits)?;
            self.append(self.mapped_node(rules, *node)?.kind.span, lines, &mut edits)?;
        }

        let checks = inputs.iter().map(|(_, name, _)| self.check(name, inputs.len() > 1));
        let Subject { mapping, check, .. } = self.subject;
        let is_replaced = check.origin == CheckOrigin::Written && check.span.file == mapping.span.file;
        edits.push((range(mapping.span).end..range(mapping.span).end, checks.collect()));
        if is_replaced {
            let comment = self.text[range(check.span)].replace('\n', "\n// ");
            edits.push((range(check.span), format!("// {comment}\n")));
        }

        let mut text = self.text.trim_start_matches('\u{feff}').to_owned();
        let shift = self.text.len() - text.len();
        edits.cold_sort_by_key(|(range, _)| (range.start, range.end));
        for (range, replacement) in edits.into_iter().rev() {
            text.replace_range(range.start - shift..range.end - shift, &replacement);
        }
        text.insert_str(0, HEADER);
        Some(verdi_syntax::format(&text).unwrap_or(text))
    }

    fn mapped_node(&self, rules: &Rules, node: NodeId) -> Option<&MappedNode> {
        let name = &self.members.kinds[rules.nodes[node].mapped.kind].name;
        self.mapped.iter().find(|it| it.kind.text == *name)
    }

    /// Adds lines at the end of the first braces after a name.
    fn append(&self, name: Span, lines: &[String], edits: &mut Edits) -> Option<()> {
        let tokens = verdi_syntax::tokens(name.file, self.text);
        let mut rest =
            tokens.into_iter().skip_while(|(token, span)| span.start < name.start || *token != "{");
        let open = rest.next()?.1.end as usize;
        let mut depth = 0;
        let (_, close) = rest.find(|(token, _)| {
            depth += i32::from(*token == "{") - i32::from(*token == "}");
            depth < 0
        })?;

        let inside = &self.text[open..close.start as usize];
        let end = open + inside.trim_end().len();
        let blank = inside.trim().is_empty();
        if !blank && !inside.trim_start_matches(' ').starts_with(['\n', '\r']) {
            edits.push((open..open, "\n".to_owned()));
        }
        edits.push((end..close.start as usize, format!("\n{}\n", lines.join("\n"))));
        Some(())
    }

    /// The check that sends an input twice. Its fields have the values that were recorded.
    fn check(&self, input: &str, has_others: bool) -> String {
        let title = if has_others { format!("two requests: {input}") } else { "two requests".to_owned() };
        let mut clauses = vec!["under async".to_owned(), "bound input <= 2".to_owned()];
        clauses.extend(has_others.then(|| format!("only {input}")));
        for (label, ty) in self.members.inputs.iter().filter(|it| it.name == input).flat_map(|it| &it.fields)
        {
            let sample = if *ty == Ty::Str { "\"1\"" } else { "1" };
            clauses.push(format!("domain {input}.{label} = [{sample}]"));
        }
        clauses.push(
            "bound packets <= 1  // One request after the other, as recorded. This hides every race."
                .to_owned(),
        );
        format!("\n\ncheck \"{title}\" {} {{\n{}\n}}", self.subject.check.subject_text, clauses.join("\n"))
    }
}

/// Lists the requests of workers as comments. No response shows which of them belong to an input.
fn add_background(sections: &[Section], rules: &Rules, added: &mut BTreeMap<NodeId, Additions>) {
    let mut listed = BTreeSet::new();
    for draft in drafts(sections, rules).iter().filter(|draft| !rules.nodes[draft.kind.sender].listens()) {
        let service = draft.node();
        let line = draft.line.keeping(|_| false);
        if part(rules.nodes[service].protocol(), &line.text()) == Part::Data
            && listed.insert((service, line.text()))
        {
            let comment =
                format!("// Not modelled, from {}: {}", rules.name(draft.kind.sender), line.literal());
            added.entry(service).or_default().rules.push(comment);
        }
    }
}

fn range(span: Span) -> Range<usize> {
    span.start as usize..span.end as usize
}
