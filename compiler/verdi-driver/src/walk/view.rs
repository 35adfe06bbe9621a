//! A world with the steps that led to it and those that are possible, as JSON.

use super::refinement::ClaimAt;
use super::step_text::step_text;
use super::world::world_json;
use super::{Path, Walkable};
use crate::check::evidence::explain_world;
use crate::check::verdict::bound_text;
use crate::render::svg;
use crate::trace::{Layer, steps_json, trace_itf, trace_of};
use serde_json::{Value as Json, json};
use verdi_core::{Program, PropertyId, PropertyKind, Value};
use verdi_machine::{Choice, Fired, Model, World};

impl Walkable {
    /// The last world of a path, what is possible there, and the truth of each property in every world of the path.
    ///
    /// # Errors
    /// A step is not possible.
    pub fn view(&self, path: &Path) -> anyhow::Result<Json> {
        let program = self.machine.program();
        let mut truth: Vec<Vec<Option<bool>>> = vec![Vec::new(); program.properties.len()];
        let mut first: Option<World> = None;
        let (choices, builder) = self.follow(path, |world| {
            for (id, values) in program.properties.keys().zip(&mut truth) {
                values.push(world.and_then(|world| self.truth(id, world)));
            }
            first = first.take().or_else(|| world.cloned());
        })?;
        let (trace, world) = (builder.trace(), builder.world());
        let mut steps = steps_json(trace);
        for (json, step) in steps.as_array_mut().into_iter().flatten().zip(trace.steps.iter().skip(1)) {
            json["line"] = step.span.map(|span| self.session.files.position(span.file, span.start).0).into();
            json["ignored"] = step.ignored.into();
        }
        let inner = program.transformed.as_ref().map(|_| {
            let inner = trace_of(&self.machine, &choices, Layer::Inner);
            inner.view.map(|view| steps_json(&view))
        });
        let claims: Vec<ClaimAt<'_>> =
            self.claims.iter().map(|claim| claim.at(&self.machine, &choices)).collect();
        let mut properties = self.properties(&truth, world);
        properties.extend(claims.iter().map(ClaimAt::property));
        Ok(json!({
            "path": path,
            "nodes": trace.nodes,
            "steps": steps,
            "inner": inner.flatten(),
            "fault": trace.steps.last().and_then(|step| step.fault.clone()),
            "world": world.zip(first.as_ref()).map(|(world, first)| world_json(program, world, first)),
            "subjects": claims.iter().map(ClaimAt::world).collect::<Vec<_>>(),
            "properties": properties,
            "possible": world.map(|world| self.possible(world, &claims)),
        }))
    }

    /// The steps of a path as a sequence chart in SVG.
    ///
    /// # Errors
    /// A step is not possible.
    pub fn chart(&self, path: &Path) -> anyhow::Result<String> {
        let (choices, _) = self.follow(path, |_| {})?;
        Ok(svg(&trace_of(&self.machine, &choices, Layer::default()), &self.check().title))
    }

    /// The worlds of a path in the Informal Trace Format.
    ///
    /// # Errors
    /// A step is not possible.
    pub fn itf(&self, path: &Path) -> anyhow::Result<Json> {
        let (choices, _) = self.follow(path, |_| {})?;
        Ok(trace_itf(&trace_of(&self.machine, &choices, Layer::default()), &self.check().title))
    }

    /// Whether a property is true in a world. Liveness is about runs, so it has no value.
    fn truth(&self, id: PropertyId, world: &World) -> Option<bool> {
        match self.machine.program().properties[id].kind {
            PropertyKind::Invariant | PropertyKind::Reach => self.machine.holds(id, world).ok(),
            PropertyKind::NoDeadlock => Some(!self.machine.is_dead(world, &self.machine.choices(world))),
            PropertyKind::NoFault | PropertyKind::LeadsTo | PropertyKind::Eventually(_) => None,
        }
    }

    fn properties(&self, truth: &[Vec<Option<bool>>], world: Option<&World>) -> Vec<Json> {
        let program = self.machine.program();
        let known =
            program.properties.iter().zip(truth).filter(|(_, truth)| truth.iter().any(Option::is_some));
        known
            .map(|((id, property), truth)| {
                let is_reach = property.kind == PropertyKind::Reach;
                let fails = truth.last() == Some(&Some(false)) && !is_reach;
                let why = world.filter(|_| fails).map(|world| {
                    let ending = explain_world(&self.machine, &self.session.files, id, world);
                    json!({ "headline": ending.headline, "details": ending.details })
                });
                json!({
                    "name": property.name.as_str(),
                    "reach": is_reach,
                    "source": self.source_of(&property.name),
                    "truth": truth,
                    "why": why,
                })
            })
            .collect()
    }

    /// The possible steps. For each, whether it changes anything, and which properties it makes false or reaches.
    fn possible(&self, world: &World, claims: &[ClaimAt<'_>]) -> Json {
        let program = self.machine.program();
        let choices = self.machine.choices(world);
        let steps: Vec<Json> = choices
            .enabled
            .iter()
            .map(|choice| {
                let rule = &program.network.rules[choice.rule];
                let (mut breaks, mut reaches) = (Vec::new(), Vec::new());
                let mut outcome = "changes";
                match self.machine.fire(world, choice) {
                    Fired::World(after) => {
                        for (id, property) in &program.properties {
                            match (property.kind, self.truth(id, &after), self.truth(id, world)) {
                                (PropertyKind::Invariant, Some(false), Some(true)) => {
                                    breaks.push(property.name.to_string())
                                }
                                (PropertyKind::Reach, Some(true), Some(false)) => {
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
                    "rule": rule.name.as_str(),
                    "text": step_text(program, choice),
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
