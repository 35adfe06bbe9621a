//! The likely causes when a process does not do what the model expects. No verdict rests on them.

use super::Run;
use super::belief::Explanation;
use crate::model::{Call, Effect};
use crate::rules::NodeId;
use verdi_diagnostics::render::clip;
use verdi_hir::hir::{Piece, Protocol};
use verdi_lines::Line;

/// The most columns of a request that a cause quotes.
const QUOTE_MAX: usize = 200;

impl Run<'_, '_, '_> {
    /// Why the first effect that a process owes has not come, the most likely cause first.
    pub(super) fn likely_causes(&self, explanation: &Explanation) -> Vec<String> {
        for effect in self.missing(explanation) {
            if let Some(node) = effect.sender().filter(|node| self.rules.nodes[*node].is_process()) {
                let call = if let Effect::Request(call) = effect { Some(call) } else { None };
                return self.causes_at(node, call);
            }
        }
        Vec::new()
    }

    /// Why a process does not make a call, or does not respond if there is no `call`.
    pub(super) fn causes_at(&self, node: NodeId, call: Option<&Call>) -> Vec<String> {
        let name = self.rules.name(node);
        let mut causes = Vec::new();
        causes.extend(call.and_then(|call| self.near_miss(call)));
        causes.extend(self.contention(node, call));
        let is_explained = !causes.is_empty();
        causes.extend(call.and_then(|call| self.bypass(call)));
        if is_explained {
            return causes;
        }

        let connections = self.network.connections_of(node);
        if let Some((service, request)) =
            connections.iter().find_map(|it| Some((it.service, it.pending.as_ref()?)))
        {
            let service = self.rules.name(service);
            causes.push(format!("{name} waits for {service} to answer `{request}`, which no rule maps"));
        }
        if self.has_responded(node) {
            causes.push(format!(
                "{name} has already responded, so its code may take a different branch from the model"
            ));
        }
        causes.push(format!(
            "{name} sleeps or works for longer than `--patience`; shorten its pauses, or raise that limit"
        ));
        causes
    }

    /// Names the unmapped statement that has taken the snapshot of a transaction, if there is one.
    pub(super) fn early_snapshot(&self) -> Option<String> {
        let (node, statement) = self.network.hub.early_snapshot.as_ref()?;
        Some(format!(
            "`{}` of {} took the snapshot of its transaction before the model's `Begin`; give it a rule, and a \
             call in the model",
            clip(statement, QUOTE_MAX, false),
            self.rules.name(*node)
        ))
    }

    /// How many requests a process has got, and has yet to respond to.
    fn open_requests(&self, node: NodeId) -> usize {
        self.network.open_stimuli(node) + self.network.open_calls(node)
    }

    /// Whether a process has responded to its last open request in this step.
    fn has_responded(&self, node: NodeId) -> bool {
        self.open_requests(node) == 0
            && self.network.hub.sightings.iter().any(|it| it.from == node && it.to.is_none())
    }

    /// The ways in which a request that the run holds can block the rest of its process.
    fn contention(&self, node: NodeId, call: Option<&Call>) -> Vec<String> {
        let name = self.rules.name(node);
        let connections = self.network.connections_of(node);
        let held = connections.iter().filter(|it| it.is_held).filter_map(|it| it.pending.as_deref());
        let held = Vec::from_iter(held).join("` or `");
        if held.is_empty() {
            return Vec::new();
        }

        let is_concurrent = self.open_requests(node) > 1;
        let mut causes = vec![if is_concurrent {
            format!(
                "{name} is a server with one thread, or too few: another of its requests is held at `{held}`; \
                 give it more threads, or use one node for each request"
            )
        } else {
            format!(
                "{name} waits for the answer to `{held}`, which is held, while the model goes on without it"
            )
        }];

        if let Some(call) = call.filter(|call| self.rules.nodes[call.service].protocol() != Protocol::Http) {
            let pool: Vec<_> = connections.iter().filter(|it| it.service == call.service).collect();
            if !pool.is_empty() && pool.iter().all(|it| it.pending.is_some() || it.is_in_transaction) {
                let size = if pool.len() == 1 {
                    "one connection".to_owned()
                } else {
                    format!("{} connections", pool.len())
                };
                let service = self.rules.name(call.service);
                causes.push(format!(
                    "{name} has a pool with {size} to {service}, and none is free; enlarge the pool"
                ));
            }
        }
        if is_concurrent {
            causes.push(format!("the held request owns a lock inside {name}; add that lock to the model"));
        }
        causes
    }

    fn bypass(&self, call: &Call) -> Option<String> {
        let name = self.rules.name(call.asker);
        let service = self.rules.name(call.service);
        (!self.network.has_connected(call.asker, call.service)).then(|| {
            format!(
                "{name} has never connected to {service} through the proxy; it must use the address `{{{service}}}` \
                 from `runs` or `env`"
            )
        })
    }

    /// The unmapped request of this step that is most like a rule for the call.
    pub(super) fn near_miss(&self, call: &Call) -> Option<String> {
        let name = call.request.name();
        let mut misses = Vec::new();
        for passed in &self.network.hub.passed {
            if passed.asker == call.asker && passed.service == call.service && passed.rule.is_none() {
                for rule in self.rules.nodes[call.service].calls.iter().filter(|it| it.source.name == name) {
                    misses
                        .extend(lacking_words(&rule.source.line, &passed.line).map(|words| (words, passed)));
                }
            }
        }

        let (lacking, passed) = misses.into_iter().min_by_key(|(words, _)| words.len())?;
        let request = self.rules.show_request(call.service, passed.line.qualified());
        let request = clip(&request, QUOTE_MAX, false);
        let difference = match lacking.first() {
            Some(word) => format!("it lacks `{word}`"),
            None => "a pattern must match the whole line".to_owned(),
        };
        Some(format!("`{request}` nearly matches the rule for {name}, but {difference}"))
    }
}

/// The words of a pattern that a line lacks. `None` if these are more than half of them.
fn lacking_words<'p>(pattern: &'p [Piece], line: &Line) -> Option<Vec<&'p str>> {
    let mut wanted = Vec::new();
    for piece in pattern {
        if let Piece::Text(text) = piece {
            wanted.extend(words(text));
        }
    }

    let count = wanted.len();
    let mut present = Vec::from_iter(words(&line.qualified().text));
    present.extend(line.header_texts().flat_map(words));
    wanted.retain(|word| !present.iter().any(|found| found.eq_ignore_ascii_case(word)));
    (count > 0 && 2 * wanted.len() <= count).then_some(wanted)
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|sign: char| !sign.is_alphanumeric() && sign != '_').filter(|word| !word.is_empty())
}
