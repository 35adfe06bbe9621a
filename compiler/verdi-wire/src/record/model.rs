//! Makes calls and handlers of a recording.
//!
//! Each round of a request is a *path*: the calls that the process has made, and its response. Where the
//! paths of a request part, the handler branches on the last answer that has differed. No verdict rests on
//! this.

use super::answers::{Answers, Grain};
use super::drafts::{NamedEntry, answer_templates, drafts, name_entries};
use super::names::snake_case;
use super::section::Section;
use super::statements::{Part, TakenNames, call_name, output_name, part};
use super::template::{Sample, Template};
use crate::lines::shape::verb;
use crate::rules::{NodeId, Rules};
use indexmap::{IndexMap, IndexSet};
use std::collections::BTreeMap;
use verdi_core::ColdSort;
use verdi_hir::hir::Protocol;

/// The lines that a recording adds to a node, in its system and in its program.
#[derive(Default)]
pub(super) struct Additions {
    pub(super) declarations: Vec<String>,
    pub(super) rules: Vec<String>,
}

/// The requests that one pattern matches.
struct Call<'e> {
    service: NodeId,
    line: Template,
    /// Empty unless a path has it.
    name: String,
    samples: Vec<&'e Sample<'e>>,
    /// Only if a handler branches on it.
    answers: Option<(Grain, Answers)>,
    /// Whether a worker uses its service. The answers then depend on work that the model lacks.
    has_worker: bool,
}

#[derive(Clone, PartialEq, Eq, Hash)]
enum Event {
    Call(usize),
    /// A response, by its status.
    Output(String),
}

struct Step<'e> {
    event: Event,
    answer: Option<&'e Sample<'e>>,
}

type Path<'e> = Vec<Step<'e>>;

struct Model<'e> {
    rules: &'e Rules,
    /// The most specific pattern is first, as in the rules.
    calls: Vec<Call<'e>>,
    /// The name of each status, by process.
    outputs: IndexMap<(NodeId, String), String>,
}

/// What each node gets. `handlers` has the process and the event for the sections with requests. `None` if
/// these have led to no call.
pub(super) fn additions(
    sections: &[Section],
    handlers: &BTreeMap<usize, (NodeId, String)>,
    rules: &Rules,
    names: &mut TakenNames,
) -> Option<BTreeMap<NodeId, Additions>> {
    let entries = name_entries(sections, rules);
    let mut model = Model::new(sections, rules);
    let mut paths = Vec::new();
    for (section, (process, _)) in handlers {
        // In the first rounds, the processes are new, and may do what they never do again.
        let rounds = entries[*section].chunk_by(|a, b| a.entry.round == b.entry.round);
        let warm = rounds.filter(|round| round[0].entry.round > sections[*section].cold_rounds);
        paths.push(Vec::from_iter(warm.map(|round| model.path(*process, round, names))));
    }
    if model.calls.iter().all(|call| call.name.is_empty()) {
        return None;
    }
    model.type_answers(&paths);

    let mut added: BTreeMap<NodeId, Additions> = BTreeMap::new();
    for ((process, status), name) in &model.outputs {
        let own = added.entry(*process).or_default();
        own.declarations.push(format!("output {name}"));
        own.rules.push(format!("output {name} = \"{status} ...\""));
    }
    for ((process, event), paths) in handlers.values().zip(&paths) {
        let mut lines = vec![String::new(), format!("on {event} {{")];
        model.write_paths(*process, Vec::from_iter(paths), Vec::new(), &mut lines);
        added.entry(*process).or_default().declarations.extend(lines.into_iter().chain(["}".to_owned()]));
    }

    let steps = paths.iter().flatten().flatten();
    let in_order: IndexSet<&Event> = steps.map(|step| &step.event).collect();
    for event in in_order {
        if let Event::Call(at) = event {
            added
                .entry(model.calls[*at].service)
                .or_default()
                .declarations
                .push(model.calls[*at].declaration());
        }
    }
    for call in model.calls.iter().filter(|call| !call.name.is_empty()) {
        added.entry(call.service).or_default().rules.push(call.rule(rules));
    }
    Some(added)
}

impl<'e> Model<'e> {
    fn new(sections: &[Section], rules: &'e Rules) -> Self {
        let mut calls: Vec<Call<'e>> = Vec::new();
        let drafts = drafts(sections, rules);
        let of_workers = Vec::from_iter(drafts.iter().filter(|it| !rules.nodes[it.kind.sender].listens()));
        for draft in drafts.iter().filter(|draft| !draft.is_repeated) {
            if let Some(service) = draft.kind.service {
                let line = draft.line.keeping(|_| false);
                let has_worker = of_workers.iter().any(|it| it.kind.service == Some(service));
                calls.push(Call {
                    service,
                    line,
                    name: String::new(),
                    samples: Vec::new(),
                    answers: None,
                    has_worker,
                });
            }
        }

        // A pattern that also matches the requests of another one has to follow that.
        let hidden = |call: &Call<'_>| {
            let others = calls.iter().filter(|it| it.service == call.service && it.line != call.line);
            others.filter(|it| call.line.reads(&it.line.text())).count()
        };
        let counts = Vec::from_iter(calls.iter().map(hidden));
        let mut ranked = Vec::from_iter(counts.into_iter().zip(calls));
        ranked.cold_sort_by_key(|(count, _)| *count);
        Self { rules, calls: ranked.into_iter().map(|(_, call)| call).collect(), outputs: IndexMap::new() }
    }

    /// The path of a process in one round. A transaction counts only if it touches data.
    fn path(&mut self, process: NodeId, round: &'e [NamedEntry<'e>], names: &mut TakenNames) -> Path<'e> {
        let mut kept: Vec<&NamedEntry<'_>> = Vec::new();
        let mut begins: BTreeMap<NodeId, (usize, bool)> = BTreeMap::new();
        for named in round.iter().filter(|it| it.entry.place.kind.sender == process) {
            let Some(service) = named.entry.place.kind.service else {
                kept.push(named);
                continue;
            };
            match part(self.rules.nodes[service].protocol(), &named.entry.line) {
                Part::Begin => _ = begins.insert(service, (kept.len(), false)),
                Part::Data => _ = begins.entry(service).and_modify(|(_, has_data)| *has_data = true),
                Part::Setup => continue,
                Part::End => match begins.remove(&service) {
                    Some((_, true)) => {}
                    Some((begin, false)) => {
                        kept.remove(begin);
                        continue;
                    }
                    None => continue,
                },
            }
            kept.push(named);
        }
        kept.into_iter().filter_map(|named| self.step(process, named, names)).collect()
    }

    fn step(
        &mut self,
        process: NodeId,
        named: &'e NamedEntry<'e>,
        names: &mut TakenNames,
    ) -> Option<Step<'e>> {
        let Some(service) = named.entry.place.kind.service else {
            let status = verb(&named.entry.line);
            self.outputs
                .entry((process, status.clone()))
                .or_insert_with(|| names.fresh(&output_name(&status)));
            return Some(Step { event: Event::Output(status), answer: None });
        };

        let at =
            self.calls.iter().position(|it| it.service == service && it.line.reads(&named.entry.line))?;
        let call = &mut self.calls[at];
        if call.name.is_empty() {
            call.name = names.fresh(&call_name(self.rules.nodes[service].protocol(), &call.line.text()));
        }
        call.samples.extend(&named.answer);
        Some(Step { event: Event::Call(at), answer: named.answer.as_ref() })
    }

    fn protocol(&self, call: usize) -> Protocol {
        self.rules.nodes[self.calls[call].service].protocol()
    }

    /// Gives a type to the answers after which two paths part.
    fn type_answers(&mut self, requests: &[Vec<Path<'e>>]) {
        let mut grains: BTreeMap<usize, Grain> = BTreeMap::new();
        for paths in requests {
            for (one, other) in paths.iter().flat_map(|one| paths.iter().map(move |other| (one, other))) {
                if let Some((call, grain)) = self.cause_of_parting(one, other) {
                    grains.entry(call).and_modify(|known| *known = grain.max(*known)).or_insert(grain);
                }
            }
        }
        for (at, grain) in grains {
            let answers = Answers::of(self.protocol(at), grain, &self.calls[at].samples);
            self.calls[at].answers = Some((grain, answers));
        }
    }

    fn cause_of_parting(&self, one: &Path<'e>, other: &Path<'e>) -> Option<(usize, Grain)> {
        let common = Vec::from_iter(one.iter().zip(other).take_while(|(a, b)| a.event == b.event));
        if common.len() == one.len().max(other.len()) {
            return None;
        }
        [Grain::Outcome, Grain::Values].into_iter().find_map(|grain| {
            common.iter().rev().find_map(|(a, b)| {
                let Event::Call(call) = a.event else { return None };
                let protocol = self.protocol(call);
                (grain.key(protocol, a.answer?) != grain.key(protocol, b.answer?)).then_some((call, grain))
            })
        })
    }

    /// The answer of a step in the model, if its call has one.
    fn value(&self, step: &Step<'e>) -> Option<&str> {
        let Event::Call(call) = step.event else { return None };
        let (grain, answers) = self.calls[call].answers.as_ref()?;
        answers.values.get(&grain.key(self.protocol(call), step.answer?)).map(String::as_str)
    }

    /// Writes the rest of some paths. `written` has the line of each step that they have taken together.
    fn write_paths(
        &self,
        process: NodeId,
        mut paths: Vec<&Path<'e>>,
        mut written: Vec<usize>,
        lines: &mut Vec<String>,
    ) {
        loop {
            let mut branches: IndexMap<Option<&Event>, Vec<&Path<'e>>> = IndexMap::new();
            for path in paths {
                branches.entry(path.get(written.len()).map(|step| &step.event)).or_default().push(path);
            }

            // The longest branch goes on without indentation.
            let mut branches = Vec::from_iter(branches.into_values());
            branches.cold_sort_by_key(|paths| paths.iter().map(|path| path.len()).max());
            let conditions = self.conditions(&branches, &written, lines);
            let Some(longest) = branches.pop() else { return };
            for (branch, condition) in branches.into_iter().zip(conditions) {
                lines.push(format!("if {condition} {{"));
                self.write_paths(process, branch, written.clone(), lines);
                lines.extend(["return".to_owned(), "}".to_owned()]);
            }

            let Some(step) = longest[0].get(written.len()) else { return };
            written.push(lines.len());
            lines.push(match &step.event {
                Event::Call(at) => {
                    let Call { service, name, .. } = &self.calls[*at];
                    format!("await {}.{name}", self.rules.name(*service))
                }
                Event::Output(status) => format!("output {}", self.outputs[&(process, status.clone())]),
            });
            paths = longest;
        }
    }

    /// The condition of each branch, if there are several. The answer that they test gets a variable.
    fn conditions(
        &self,
        branches: &[Vec<&Path<'e>>],
        written: &[usize],
        lines: &mut Vec<String>,
    ) -> Vec<String> {
        if branches.len() < 2 {
            return Vec::new();
        }
        let values_at = |at: usize| {
            let of_branch = |paths: &Vec<&Path<'e>>| paths.iter().map(|path| self.value(&path[at])).collect();
            let values: Vec<IndexSet<&str>> = branches.iter().map(of_branch).collect::<Option<_>>()?;
            let all: IndexSet<&&str> = values.iter().flatten().collect();
            (all.len() == values.iter().map(IndexSet::len).sum::<usize>()).then(|| values.clone())
        };
        let Some((at, values)) = (0..written.len()).rev().find_map(|at| Some((at, values_at(at)?))) else {
            lines.push("// No recorded answer explains this branch.".to_owned());
            lines.push(format!("choose branch in 0..{}", branches.len()));
            return (0..branches.len()).map(|number| format!("branch == {number}")).collect();
        };

        let line = &mut lines[written[at]];
        let variable = match line.strip_prefix("let ").and_then(|rest| rest.split_once(' ')) {
            Some((known, _)) => known.to_owned(),
            None => {
                let variable = format!("{}_answer", snake_case(line.rsplit('.').next().unwrap_or_default()));
                line.insert_str(0, &format!("let {variable} = "));
                variable
            }
        };
        let test = |value: &&str| match *value {
            "true" => variable.clone(),
            "false" => format!("!{variable}"),
            number => format!("{variable} == {number}"),
        };
        values.iter().map(|own| Vec::from_iter(own.iter().map(test)).join(" || ")).collect()
    }
}

impl Call<'_> {
    fn declaration(&self) -> String {
        let Some((_, Answers { ty, values, .. })) = &self.answers else {
            return format!("on call {} {{}}", self.name);
        };
        let values = Vec::from_iter(values.values().map(String::as_str)).join(", ");
        format!("on call {}: {ty} {{ choose recorded in [{values}]; recorded }}", self.name)
    }

    fn rule(&self, rules: &Rules) -> String {
        let service = &rules.nodes[self.service];
        let says_nothing = |sample: &&Sample<'_>| {
            sample.words.len() == 1 && sample.line.parse::<i64>().is_err() && sample.line != "nil"
        };
        let answers = match &self.answers {
            Some((_, answers)) => answers.rules.clone(),
            None if service.is_played() || self.has_worker || self.samples.iter().all(says_nothing) => {
                Vec::new()
            }
            None => {
                let templates = answer_templates(service.protocol(), &self.samples);
                templates.iter().map(|it| format!("_ = {}", it.keeping(|_| false).literal())).collect()
            }
        };

        let head = format!("call {} = {}", self.name, self.line.literal());
        if answers.is_empty() { head } else { format!("{head} {{\n{}\n}}", answers.join("\n")) }
    }
}
