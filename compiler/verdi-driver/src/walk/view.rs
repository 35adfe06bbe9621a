//! A world with the steps that led to it and those that are possible, as JSON.

use super::refinement::ClaimAt;
use super::rounds::{marked_steps, with_rounds};
use super::state_ids::{reads_json, with_state_ids};
use super::step_text::{origin_text, shown_step};
use super::world::world_json;
use super::{Followed, Path, Walkable};
use crate::check::evidence::explain_run;
use crate::check::verdict::bound_text;
use crate::render::svg;
use crate::trace::{
    Builder, Fate, Layer, Names, ThreadChange, Trace, ending_json, has_internals, rule_name,
    shown_steps_json, steps_json, trace_itf, trace_of,
};
use rustc_hash::FxHashMap;
use serde_json::{Value as Json, json};
use verdi_core::{Program, PropertyId, PropertyKind, Value};
use verdi_diagnostics::render::Style;
use verdi_explore::Run;
use verdi_machine::{Choice, Fired, Model, World};

impl Walkable {
    /// The last world of a path, what is possible there, and the truth of each property in every world of the path.
    ///
    /// # Errors
    /// A step is not possible.
    pub fn view(&self, path: &Path) -> anyhow::Result<Json> {
        let program = self.machine.program();
        let run = self.follow(path)?;
        let mut builder = Builder::for_people(&self.machine);
        run.choices.iter().for_each(|choice| builder.step(choice));
        let claims = self.claims_after(&run.choices);
        let world = self.world_after(&run, path.len(), builder.names());
        let last = run.last_world().filter(|_| self.logged.is_none());
        let possible = last.map(|world| self.possible(world, &claims, &builder));
        let trace = builder.finish(Layer::All);
        let endings = json!(self.endings(&run));
        let marked = marked_steps(&endings[0], program.uncounted_steps());
        let inner = program.transformed.as_ref().and_then(|_| {
            let inner = trace_of(&self.machine, &run.choices, Layer::Inner);
            inner.view.map(|view| with_rounds(with_state_ids(steps_json(&view), &view), &view, &marked))
        });
        Ok(json!({
            "path": path,
            "uncounted": program.uncounted_steps(),
            "nodes": trace.nodes,
            "steps": with_rounds(self.steps(&trace), &trace, &marked),
            "spawned": self.spawned_at_start(&trace),
            "handles": trace.handle_lines(),
            "inner": inner,
            "fault": trace.steps.last().and_then(|step| step.fault.clone()),
            "reasons": self.reasons(&run, &trace, &endings[0]),
            "endings": endings,
            "world": world,
            "subjects": claims.iter().map(ClaimAt::world).collect::<Vec<_>>(),
            "properties": self.properties(&run, &claims),
            "possible": possible,
        }))
    }

    /// For each world of a path, the parts of its [view](Self::view) that the view of the whole path lacks: `world`,
    /// `subjects`, and in `why` the explanations of the properties that are false, by their names.
    ///
    /// # Errors
    /// A step is not possible.
    pub fn moments(&self, path: &Path) -> anyhow::Result<Vec<Json>> {
        let run = self.follow(path)?;
        let mut builder = Builder::for_people(&self.machine);
        let moment = |at: usize| {
            if at > 0 {
                builder.step(&run.choices[at - 1]);
            }
            let claims = self.claims_after(&run.choices[..at]);
            let properties = self.machine.program().properties.iter();
            let own = properties.map(|(id, property)| (property.name.to_string(), self.why(id, &run, at)));
            let all = own.chain(claims.iter().map(|claim| (claim.name(), claim.why())));
            json!({
                "world": self.world_after(&run, at, builder.names()),
                "subjects": claims.iter().map(ClaimAt::world).collect::<Vec<_>>(),
                "why": all.filter_map(|(name, why)| Some((name, why?))).collect::<serde_json::Map<_, _>>(),
            })
        };
        Ok((0..=path.len()).map(moment).collect())
    }

    /// The steps of a path as a sequence chart in SVG.
    ///
    /// # Errors
    /// A step is not possible.
    pub fn chart(&self, path: &Path) -> anyhow::Result<String> {
        let choices = self.follow(path)?.choices;
        Ok(svg(&trace_of(&self.machine, &choices, Layer::default()), &self.check.title, &Style::PLAIN))
    }

    /// The worlds of a path in the Informal Trace Format.
    ///
    /// # Errors
    /// A step is not possible.
    pub fn itf(&self, path: &Path) -> anyhow::Result<Json> {
        let choices = self.follow(path)?.choices;
        Ok(trace_itf(&trace_of(&self.machine, &choices, Layer::default()), &self.check.title))
    }

    /// The steps as traces have them, with what only the page shows.
    fn steps(&self, trace: &Trace) -> Json {
        let files = &self.session.files;
        let is_service = |node: usize| has_internals(self.machine.program().kind_of(node as u32));
        let mut steps = with_state_ids(shown_steps_json(trace), trace);
        // The start is not always among them.
        for (json, (at, step)) in
            steps.as_array_mut().into_iter().flatten().rev().zip(trace.steps.iter().enumerate().rev())
        {
            json["file"] = step.span.map(|span| files.name(span.file)).into();
            json["line"] = step.span.map(|span| files.position(span.file, span.start).0).into();
            json["ignored"] = step.ignored.into();
            json["is_answer"] = step.call.is_some().into();
            json["is_answered"] =
                trace.steps.get(at + 1).is_some_and(|next| step.is_answered_by(next)).into();
            for (json, change) in json["changes"].as_array_mut().into_iter().flatten().zip(&step.changes) {
                let is_internal = change.path.starts_with('_') && change.node.is_some_and(is_service);
                let is_of_handle: bool = change.path.contains('[') && !change.adds_or_removes();
                json["is_held"] = (is_internal && is_of_handle).into();
            }
            json["choosing"] = step.choosing.clone().into();
            let told = |change: &ThreadChange| {
                json!({
                    "text": trace.thread_change(step, change),
                    "node": trace.node(change.node),
                    "thread": change.thread,
                    "is_spawn": change.fate == Fate::Spawned,
                    "is_end": matches!(change.fate, Fate::Ends | Fate::Lost),
                    "in_service": is_service(change.node),
                })
            };
            json["threads"] = step.thread_changes.iter().map(told).collect();
            if let Some(moment) = &step.moment {
                json["at_ms"] = (moment.at as f64 / 1000.0).into();
            }
        }
        steps
    }

    /// What the nodes spawn when they start, unless the start is among the steps.
    fn spawned_at_start(&self, trace: &Trace) -> Vec<String> {
        let start = trace.steps.first().filter(|_| self.machine.program().start.is_none());
        start.map(|step| trace.changes(step)).unwrap_or_default()
    }

    pub(super) fn claims_after<'a>(&'a self, choices: &'a [Choice]) -> Vec<ClaimAt<'a>> {
        self.claims.iter().map(|claim| claim.at(&self.machine, choices)).collect()
    }

    fn world_after(&self, run: &Followed, steps: usize, names: Option<&Names<'_>>) -> Option<Json> {
        Some(world_json(self.machine.program(), run.worlds[steps].as_ref()?, run.worlds[0].as_ref()?, names))
    }

    /// Whether a property is true in a world. Liveness is about runs, so it has no value.
    fn truth(&self, id: PropertyId, world: &World) -> Option<bool> {
        if !self.machine.has_started(world) {
            return None;
        }
        match self.machine.program().properties[id].kind {
            PropertyKind::Invariant | PropertyKind::Reach => self.machine.holds(id, world).ok(),
            PropertyKind::NoDeadlock => Some(!self.machine.is_dead(world, &self.machine.choices(world))),
            PropertyKind::NoFault | PropertyKind::LeadsTo | PropertyKind::Eventually(_) => None,
            PropertyKind::SettledInvariant | PropertyKind::SettledReach => None,
        }
    }

    /// Whether a property is true after some steps of a run. Unlike [`Self::truth`], this looks ahead for
    /// `settled`.
    pub(super) fn truth_after(&self, id: PropertyId, run: &Followed, steps: usize) -> Option<bool> {
        let world = run.worlds[steps].as_ref()?;
        if self.machine.program().properties[id].kind.is_settled() && self.machine.has_started(world) {
            return crate::check::settled::value_after(&self.machine, id, &run.choices[..steps], world)?.ok();
        }
        self.truth(id, world)
    }

    /// The properties that have a value in some world of a run, and then its `claims` of refinement.
    pub(super) fn properties(&self, run: &Followed, claims: &[ClaimAt<'_>]) -> Vec<Json> {
        let properties = self.machine.program().properties.iter().filter_map(|(id, property)| {
            let truth: Vec<_> = (0..run.worlds.len()).map(|steps| self.truth_after(id, run, steps)).collect();
            truth.iter().any(Option::is_some).then(|| {
                json!({
                    "name": property.name.as_str(),
                    "reach": property.kind.is_reach(),
                    "source": self.source_of(&property.name),
                    "truth": truth,
                    "why": self.why(id, run, run.choices.len()),
                })
            })
        });
        properties.chain(claims.iter().map(ClaimAt::property)).collect()
    }

    /// Why a property is violated after some steps of a run, if it is.
    fn why(&self, id: PropertyId, run: &Followed, steps: usize) -> Option<Json> {
        let kind = self.machine.program().properties[id].kind;
        let world = run.worlds[steps].as_ref()?;
        if kind.is_reach() || self.truth_after(id, run, steps)? {
            return None;
        }
        let run = Run { choices: run.choices[..steps].to_vec(), fault: None };
        let ending = explain_run(&self.machine, &self.session.files, id, &run)?;

        let mut json = ending_json(&ending);
        if kind.is_invariant()
            && let Some(explanation) = self.machine.explain(id, world)
        {
            json["reads"] = reads_json(self.machine.program(), &explanation.reads);
        }
        Some(json)
    }

    /// The possible steps. For each, whether it changes anything, and which properties it makes false or reaches.
    /// Steps that have the same text get the `origin` of their packets.
    fn possible(&self, world: &World, claims: &[ClaimAt<'_>], run: &Builder<'_>) -> Json {
        let program = self.machine.program();
        let choices = super::numbering::listed(&self.machine, world);
        let texts: Vec<String> =
            choices.enabled.iter().map(|it| shown_step(&self.machine, run, it)).collect();
        let mut counts: FxHashMap<&str, usize> = FxHashMap::default();
        texts.iter().for_each(|text| *counts.entry(text).or_default() += 1);

        let steps: Vec<Json> = (choices.enabled.iter().zip(&texts))
            .map(|(choice, text)| {
                let (mut breaks, mut reaches) = (Vec::new(), Vec::new());
                let mut outcome = "changes";
                match self.machine.fire(world, choice) {
                    Fired::World(after) => {
                        for (id, property) in &program.properties {
                            match (property.kind, self.truth(id, &after), self.truth(id, world)) {
                                (PropertyKind::Invariant, Some(false), Some(true) | None) => {
                                    breaks.push(property.name.to_string())
                                }
                                (PropertyKind::Reach, Some(true), Some(false) | None) => {
                                    reaches.push(property.name.as_str());
                                }
                                _ => {}
                            }
                        }
                        let broken = claims.iter().filter(|claim| claim.is_broken_by(choice));
                        breaks.extend(broken.map(ClaimAt::name));
                        if self.machine.is_idle(world, choice) {
                            outcome = "idle";
                        }
                    }
                    Fired::TooManyPackets => outcome = "held back",
                    Fired::Fault(_) => outcome = "fault",
                }
                json!({
                    "rule": rule_name(program, choice.rule),
                    "text": text,
                    "origin": (counts[text.as_str()] > 1).then(|| origin_text(run, choice)),
                    "thread": run.names().and_then(|names| names.thread_of(choice)),
                    "nodes": nodes_of(program, choice),
                    "outcome": outcome,
                    "breaks": breaks,
                    "reaches": reaches,
                })
            })
            .collect();
        let held_back: Vec<String> =
            choices.held_back.iter().map(|&bound| bound_text(program, &program.bounds[bound])).collect();
        json!({ "steps": steps, "heldBack": held_back })
    }
}

/// The nodes that a step is about.
fn nodes_of<'p>(program: &'p Program, choice: &Choice) -> Vec<&'p str> {
    fn collect(value: &Value, into: &mut Vec<u32>) {
        match value {
            Value::Node(node) => into.push(*node),
            Value::Data(_, fields) => fields.iter().for_each(|field| collect(field, into)),
            _ => {}
        }
    }
    let mut nodes = Vec::new();
    choice.args.iter().for_each(|value| collect(value, &mut nodes));
    nodes.sort_unstable();
    nodes.dedup();
    nodes.into_iter().map(|node| program.node_name(node)).collect()
}
