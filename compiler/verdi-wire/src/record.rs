//! `--record`: sends each input, holds nothing, and writes what passes as draft rules.

use crate::chooser::{Chooser, Course, Goal};
use crate::drive::failure;
use crate::lines::shape::{shape, verb, without_columns};
use crate::model::{Action, Edge, EdgeId, Effect, Graph, ROOT};
use crate::network::{Network, Passed, Restart, Seen, TICK};
use crate::options::DriveOptions;
use crate::rules::{Node, NodeId, Rules, first_reading};
use crate::subject::Subject;
use crate::term::Term;
use crate::watch::{Halt, Watch};
use std::collections::BTreeSet;
use std::time::{Duration, Instant};
use verdi_driver::{Error, Reporter};

/// Each request is sent so often, since the second often takes another branch.
const ROUNDS: usize = 2;

/// A process has done its work when nothing has passed for so long.
const QUIET_TIME: Duration = Duration::from_millis(300);

/// The most answers of one draft, and the most characters of a line.
const ANSWERS_MAX: usize = 3;
const LINE_MAX: usize = 160;

/// Requests of one shape.
struct Draft {
    service: NodeId,
    shape: String,
    line: String,
    answers: Vec<String>,
    /// The rule that matches them already.
    rule: Option<usize>,
}

#[derive(Default)]
struct Recording {
    drafts: Vec<Draft>,
    /// The responses of each process, with the rules that match them already.
    responses: Vec<(NodeId, String, Option<usize>)>,
    /// The calls of the model on runs without faults, in the order of their first appearance.
    expected: Vec<(NodeId, Term)>,
}

/// Runs the program of a check, and returns draft rules for what it has sent.
///
/// # Errors
/// The check cannot be driven, or a process or server is unusable.
pub fn record(
    subject: Subject<'_>,
    options: &DriveOptions,
    reporter: &mut dyn Reporter,
) -> Result<String, Error> {
    let instance = subject.instance(options)?;
    let watch = Watch::new(reporter, None);
    let mut graph = instance.graph(Vec::new(), &watch);
    let mut network = Network::open(&instance.rules, subject.folder(), options, &watch)?;
    let mut recording = Recording::default();
    match recording.make(&mut graph, &mut network, &instance.rules, options) {
        Err(Halt::Failed(error)) => Err(failure(&error, &[], &network.outputs()).into()),
        _ => {
            recording.take(&mut network, &instance.rules);
            let kinds = &instance.machine.program().kinds;
            Ok(recording
                .text(&instance.rules, |node| kinds[instance.rules.nodes[node].mapped.kind].name.as_str()))
        }
    }
}

impl Recording {
    fn make(
        &mut self,
        graph: &mut Graph<'_, '_>,
        network: &mut Network<'_, '_>,
        rules: &Rules,
        options: &DriveOptions,
    ) -> Result<(), Halt> {
        let mut requests = Vec::new();
        self.follow(graph, rules, Vec::new())?;
        let self_starting: Vec<NodeId> = graph.self_starting()?;
        for node in rules.processes().filter(|node| rules.nodes[*node].index == 0) {
            let mapped = &rules.nodes[node].mapped;
            requests.extend(mapped.start.iter().map(|start| (node, rules.scope(node).fill(start))));
            for rule in &mapped.inputs {
                let scope = |edge: &Edge| match &edge.action {
                    Action::Input { node: at, input } if *at == node => rules.bind(node, rule, input),
                    _ => None,
                };
                let Some(path) = graph.path(ROOT, |_, edge| scope(edge).is_some(), &BTreeSet::new())? else {
                    continue;
                };
                requests.extend(
                    path.last()
                        .and_then(|id| scope(&graph.edges[*id]))
                        .map(|scope| (node, scope.fill(&rule.line))),
                );
                self.follow(graph, rules, path)?;
            }
            requests
                .extend(mapped.timeouts.iter().map(|(_, request)| (node, rules.scope(node).fill(request))));
        }
        network.reset(&Restart { stale: Vec::new(), self_starting: self_starting.clone() })?;
        for node in &self_starting {
            network.start(*node, true)?;
        }
        self.await_quiet(network, rules, options, !self_starting.is_empty())?;
        for (node, request) in std::iter::repeat_n(&requests, ROUNDS).flatten() {
            network.stimulate(*node, request, true)?;
            self.await_quiet(network, rules, options, false)?;
        }
        let Some(time) = options.time else { return Ok(()) };
        let place =
            |node: NodeId| Some(format!("{} at http://{}", rules.name(node), network.address_of(node)?));
        let places: Vec<String> = rules.processes().filter_map(place).collect();
        network.watch.advise(&format!(
            "recording for {}s, or until Ctrl-C: {}",
            time.as_secs_f64(),
            places.join(", ")
        ));
        network.idle(time)
    }

    /// Notes what the model does on a path, and until all has ended that it begins.
    fn follow(&mut self, graph: &mut Graph<'_, '_>, rules: &Rules, path: Vec<EdgeId>) -> Result<(), Halt> {
        let (mut chooser, mut course) = (Chooser::new(0), Course::new(Goal::Repeat(path)));
        let mut state = Some(ROOT);
        while let Some(id) = state.map(|state| chooser.next(graph, state, &mut course)).transpose()?.flatten()
        {
            for effect in &graph.edges[id].effects {
                let Effect::Request(call) = effect else { continue };
                let first_of_kind = call.service - rules.nodes[call.service].index as usize;
                let known = |(service, own): &(NodeId, Term)| {
                    *service == first_of_kind && own.name() == call.request.name()
                };
                if !self.expected.iter().any(known) {
                    self.expected.push((first_of_kind, call.request.clone()));
                }
            }
            state = graph.edges[id].target;
        }
        Ok(())
    }

    /// Waits until the processes have responded, and nothing passes. If they `must_act`, something has to pass first.
    fn await_quiet(
        &mut self,
        network: &mut Network<'_, '_>,
        rules: &Rules,
        options: &DriveOptions,
        mut must_act: bool,
    ) -> Result<(), Halt> {
        let began = Instant::now();
        let mut last = began;
        while began.elapsed() < options.patience {
            let is_owed = rules.processes().any(|node| network.owes_response(node));
            if !is_owed && !must_act && last.elapsed() > QUIET_TIME {
                break;
            }
            network.pump(TICK, || "recording".to_owned())?;
            must_act &= network.hub.passed.is_empty();
            // A process that polls is never silent, but says nothing new.
            if self.take(network, rules) || is_owed {
                last = Instant::now();
            }
        }
        Ok(())
    }

    /// Adds what has passed. Returns whether a request had a new shape.
    fn take(&mut self, network: &mut Network<'_, '_>, rules: &Rules) -> bool {
        let before = self.drafts.len();
        network.hub.passed.drain(..).for_each(|passed| self.add(rules, &passed));
        for response in network.hub.sightings.extract_if(.., |it| matches!(it.what, Seen::Response { .. })) {
            let status = verb(&response.line.text);
            let line = general(&response.line.text);
            match self
                .responses
                .iter_mut()
                .find(|(node, known, _)| *node == response.from && verb(known) == status)
            {
                Some((_, known, _)) => *known = merged(known, &line),
                None => self.responses.push((
                    response.from,
                    line,
                    first_reading(&rules.nodes[response.from].outputs, &response.line),
                )),
            }
        }
        self.drafts.len() > before
    }

    fn add(&mut self, rules: &Rules, passed: &Passed) {
        let node = &rules.nodes[passed.service];
        let service = passed.service - node.index as usize;
        let (shape, line) =
            (shape(node.protocol(), &passed.line.text), general(&without_columns(&passed.line.text, "...")));
        let at = self
            .drafts
            .iter()
            .position(|draft| (draft.service, &draft.shape, draft.rule) == (service, &shape, passed.rule));
        let at = at.unwrap_or_else(|| {
            self.drafts.push(Draft {
                service,
                shape,
                line: line.clone(),
                answers: Vec::new(),
                rule: passed.rule,
            });
            self.drafts.len() - 1
        });
        let draft = &mut self.drafts[at];
        draft.line = merged(&draft.line, &line);
        let answer = general(&passed.answer);
        let head = |line: &str| line.split(" (").next().map(str::to_owned);
        match draft.answers.iter().position(|known| head(known) == head(&answer)) {
            Some(known) => draft.answers[known] = merged(&draft.answers[known], &answer),
            None if draft.answers.len() < ANSWERS_MAX => draft.answers.push(answer),
            None => {}
        }
    }

    fn text<'k>(&self, rules: &Rules, kind: impl Fn(NodeId) -> &'k str) -> String {
        let mut out =
            "// Copy the lines that the model has into the `program`. Write its names and values for `_`.\n"
                .to_owned();
        for id in rules.ids().filter(|id| rules.nodes[*id].index == 0) {
            let node = &rules.nodes[id];
            let mut lines = self.calls(id, node);
            for (_, line, rule) in self.responses.iter().filter(|(from, ..)| *from == id) {
                lines.push(match rule {
                    Some(at) => format!("// {} matches {}", node.outputs[*at].source.name, literal(line)),
                    None => format!("output _ = {}", literal(line)),
                });
            }
            if !node.is_process() && self.drafts.iter().all(|draft| draft.service != id) {
                lines.push(format!(
                    "// Nothing has passed. Does a process get `{{{}}}` as its address?",
                    kind(id)
                ));
            }
            if !lines.is_empty() {
                out += &format!("\n// node {}\n{}\n", kind(id), lines.join("\n"));
            }
        }
        out
    }

    /// The drafts for a service. If the model has as many calls, they get the names of these, in order.
    fn calls(&self, service: NodeId, node: &Node) -> Vec<String> {
        let calls: Vec<&Term> =
            self.expected.iter().filter(|(own, _)| *own == service).map(|(_, call)| call).collect();
        let drafts: Vec<&Draft> = self.drafts.iter().filter(|draft| draft.service == service).collect();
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
        lines
    }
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
    let (own, theirs): (Vec<&str>, Vec<&str>) = (one.split(' ').collect(), other.split(' ').collect());
    let pairs = || own.iter().zip(&theirs);
    let any = |word: &str| format!("...{}", &word[word.trim_end_matches([',', ';', ')', '}']).len()..]);
    let words: Vec<String> = if own.len() == theirs.len() {
        pairs().map(|(own, theirs)| if own == theirs { (*own).to_owned() } else { any(own) }).collect()
    } else {
        pairs()
            .take_while(|(own, theirs)| own == theirs)
            .map(|(own, _)| (*own).to_owned())
            .chain([any("")])
            .collect()
    };
    tidied(&words.join(" "))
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
