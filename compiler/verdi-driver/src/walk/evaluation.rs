//! The value of a property or of any expression in each world of a path, with the values of its parts.
//!
//! The result is `{ "worlds": [part] }`, with `null` for a step that has no world. A part has its `text`, its `value`
//! or `fault`, and its `parts`. It may have `bindings`, the values of the variables that it adds, and `more`, the
//! number of cases that are not listed.

use super::formula::{Cases, Child, Part, settled_words, split};
use super::{Path, Walkable};
use crate::Session;
use crate::check::prepare::prepare;
use crate::trace::fault_text;
use anyhow::Context;
use serde_json::{Value as Json, json};
use verdi_core::{FuncId, Ty, TyId, Value, show};
use verdi_diagnostics::{Diagnostic, Files};
use verdi_hir::hir::{self, ClaimKind, Code, PropertyKind};
use verdi_hir::lower;
use verdi_interp::Interp;
use verdi_machine::{Fault, Machine, World};
use verdi_syntax::ast::{TestStep, TestStepKind};
use verdi_syntax::one_line;

/// The most cases of a quantifier or sum that are listed.
const CASES_MAX: usize = 9;

/// After this many parts in one world, no further cases are listed, except those that settle a quantifier.
const PARTS_MAX: usize = 150;

/// An expression is parsed as the step of a script that expects it.
const PREFIX: &str = "expect ";

impl Walkable {
    /// Evaluates an invariant or `reaches` claim along a path.
    ///
    /// # Errors
    /// There is no such property, or a step is not possible.
    pub fn evaluate_property(&self, path: &Path, name: &str) -> anyhow::Result<Json> {
        let code = self.code_of(name).with_context(|| format!("there is no formula `{name}`"))?;
        let mut evaluation: Json = self.evaluate(path, code, &self.session)?;
        if settled_words(code, &self.session.files).is_empty() {
            return Ok(evaluation);
        }

        let mut claimed = self.machine.program().properties.iter();
        let Some((id, property)) = claimed.find(|(_, property)| property.name == name) else {
            return Ok(mistake(&format!(
                "`{name}` is about settled worlds, and this check does not claim it"
            )));
        };
        let run = self.follow(path)?;
        let if_unsettled: bool = property.kind.is_invariant();
        for (steps, whole) in evaluation["worlds"].as_array_mut().into_iter().flatten().enumerate() {
            let value: Option<bool> = whole["value"].as_str().and_then(|it| it.parse().ok());
            if !whole.is_null() && value != Some(if_unsettled) {
                let truth: Option<bool> = self.truth_after(id, &run, steps);
                *whole = truth.map(|it| with_settled(whole.take(), it, it != if_unsettled)).into();
            }
        }
        Ok(evaluation)
    }

    /// Evaluates an expression along a path. It can read all that a property can, or be the name of a
    /// property. If it has a mistake, the result is `{ "error": { "message", "notes" } }`.
    ///
    /// # Errors
    /// A step is not possible.
    pub fn evaluate_expression(&self, path: &Path, text: &str) -> anyhow::Result<Json> {
        let mut session = Session::clone(&self.session);
        let Session { files, program, .. } = &mut session;
        let file = files.add("expression", format!("{PREFIX}{text}"));
        let (steps, diagnostics) = verdi_syntax::parse_steps(file, files.text(file));
        if let Some(error) = first_error(&diagnostics) {
            return Ok(self.evaluate_name(path, text.trim())?.unwrap_or(error));
        }
        let expr = match steps.as_slice() {
            [TestStep { kind: TestStepKind::Expect(expr), choosing, .. }] if choosing.is_empty() => expr,
            _ => return Ok(mistake("expected a single expression")),
        };
        let check = &self.check;
        let network = self.lowering.network.or(check.network);
        let (code, diagnostics) =
            verdi_hir::check_expression(program, &check.subject, network, (expr, files.text(file)));
        match first_error(&diagnostics) {
            Some(error) => Ok(self.evaluate_name(path, text.trim())?.unwrap_or(error)),
            None => self.evaluate(path, &code, &session),
        }
    }

    /// Evaluates the property of this name, if there is one. One without a formula has no parts.
    fn evaluate_name(&self, path: &Path, name: &str) -> anyhow::Result<Option<Json>> {
        if self.code_of(name).is_some() {
            return self.evaluate_property(path, name).map(Some);
        }

        let run = self.follow(path)?;
        let properties: Vec<Json> = self.properties(&run, &self.claims_after(&run.choices));
        let truth = properties.iter().find(|it| it["name"] == name).and_then(|it| it["truth"].as_array());
        let part = |truth: &Json| truth.as_bool().map(|it| leaf(name, it));
        Ok(truth.map(|all| json!({ "worlds": all.iter().map(part).collect::<Vec<_>>() })))
    }

    /// The source of an invariant or `reaches` claim.
    pub(super) fn source_of(&self, name: &str) -> Option<&str> {
        Some(self.session.files.slice(self.code_of(name)?.body.span)).filter(|source| !source.is_empty())
    }

    /// The code of an invariant or `reaches` claim. It has `true` for the word `settled`.
    pub(super) fn code_of(&self, name: &str) -> Option<&Code> {
        let program = &self.session.program;
        let claimed = self.check.claims.iter().find_map(|claim| match &claim.kind {
            ClaimKind::Reaches(known, code) | ClaimKind::ReachesSettled(known, code) if known == name => {
                Some(code)
            }
            _ => None,
        });
        let system = program.system_of(&self.check.subject);
        let properties = system.into_iter().flat_map(|system| &program.systems[system].members.properties);
        let declared = properties.filter(|property| property.name == name).find_map(|property| {
            let (PropertyKind::Invariant { code, .. } | PropertyKind::Settled { code, .. }) = &property.kind
            else {
                return None;
            };
            Some(code)
        });
        claimed.or(declared)
    }

    /// Lowers the check again with the probes of some code, and follows the path there. The worlds of that model may
    /// have more than those of the check, such as a history for `trace`, but the same steps are possible.
    fn evaluate(&self, path: &Path, code: &Code, session: &Session) -> anyhow::Result<Json> {
        let files = &session.files;
        let (whole, probes) = split(code, files);
        // An expression may tell nodes apart.
        let check = hir::Check { symmetric: Vec::new(), ..self.check.clone() };
        let lowered = match prepare(session, &check, &lower::Options { probes, ..self.lowering.clone() }) {
            Ok(prepared) => prepared.lowered,
            Err(diagnostics) => {
                return first_error(&diagnostics).context("the expression cannot be evaluated");
            }
        };
        let machine = &Machine::new(Interp::new(lowered.program));
        let worlds = self.follow_in(machine, path)?.worlds;
        let values = worlds.iter().map(|world| {
            let world = world.as_ref().filter(|world| machine.has_started(world))?;
            let mut evaluation = Evaluation { machine, probes: &lowered.probes, files, world, parts: 0 };
            Some(evaluation.part(&whole, &[]))
        });
        Ok(json!({ "worlds": values.collect::<Vec<_>>() }))
    }
}

/// A condition without parts.
fn leaf(text: &str, truth: bool) -> Json {
    json!({ "text": text, "value": truth.to_string(), "parts": [] })
}

/// A claim whose `truth` depends on whether the world is settled. `whole` was evaluated as if it were.
fn with_settled(mut whole: Json, truth: bool, is_settled: bool) -> Json {
    let others = whole["parts"].as_array().filter(|_| is_settled).into_iter().flatten().cloned();
    let parts: Json = std::iter::once(leaf("settled", is_settled)).chain(others).collect();
    if !is_settled {
        whole = leaf(whole["text"].as_str().unwrap_or_default(), truth);
    }
    whole["parts"] = parts;
    whole
}

fn mistake(message: &str) -> Json {
    json!({ "error": { "message": message, "notes": [] } })
}

fn first_error(diagnostics: &[Diagnostic]) -> Option<Json> {
    let error = diagnostics.iter().find(|diagnostic| diagnostic.is_error())?;
    let fix = error.fix.iter().map(|fix| &fix.help);
    let notes = [&error.primary.text].into_iter().chain(&error.notes).chain(fix);
    let notes: Vec<&String> = notes.filter(|note| !note.is_empty()).collect();
    Some(json!({ "error": { "message": error.message, "notes": notes } }))
}

/// Evaluates the parts of a formula in one world.
struct Evaluation<'a> {
    machine: &'a Machine,
    probes: &'a [FuncId],
    files: &'a Files,
    world: &'a World,
    /// The number of parts so far.
    parts: usize,
}

impl Evaluation<'_> {
    fn value(&self, probe: usize, args: &[Value]) -> Result<Value, Fault> {
        self.machine.evaluate(self.world, self.probes[probe], args)
    }

    fn ty(&self, probe: usize) -> Option<TyId> {
        self.machine.program().functions[self.probes[probe]].result
    }

    fn part(&mut self, part: &Part, args: &[Value]) -> Json {
        self.parts += 1;
        let mut json = json!({ "text": one_line(self.files.slice(part.span)) });
        match self.value(part.probe, args) {
            Ok(value) => {
                json["value"] = self.ty(part.probe).map(|ty| show(self.machine.program(), ty, &value)).into()
            }
            Err(fault) => json["fault"] = fault_text(&fault).into(),
        }
        let mut parts: Vec<Json> = Vec::new();
        for child in &part.children {
            match child {
                Child::Alternative(_) if parts.last().is_none_or(|left| left["value"] != "false") => {}
                Child::Operand(operand) | Child::Alternative(operand) => parts.push(self.part(operand, args)),
                Child::Cases(cases) => {
                    let (listed, more) = self.cases(cases, args);
                    parts.extend(listed);
                    if more > 0 {
                        json["more"] = more.into();
                    }
                }
            }
        }
        // `Leader` is `Leader`.
        parts.retain(|part| part["value"] != part["text"]);
        json["parts"] = parts.into();
        json
    }

    /// The case that settles a quantifier, or else the first cases and the number of the others.
    fn cases(&mut self, cases: &Cases, args: &[Value]) -> (Vec<Json>, usize) {
        // The part that has these cases reports the fault.
        let Ok(all) = self.value(cases.probe, args) else { return (Vec::new(), 0) };
        let all = all.as_list();
        let settles = |case: &&Value| match self.value(cases.body.probe, &[args, case.fields()].concat()) {
            Ok(value) => cases.decisive.is_some_and(|decisive| value == Value::Bool(decisive)),
            Err(_) => true,
        };
        if let Some(case) = all.iter().find(settles) {
            return (vec![self.case(cases, args, case)], 0);
        }
        let mut listed = Vec::new();
        for case in all.iter().take(CASES_MAX) {
            if listed.is_empty() || self.parts < PARTS_MAX {
                listed.push(self.case(cases, args, case));
            }
        }
        let more = all.len() - listed.len();
        (listed, more)
    }

    fn case(&mut self, cases: &Cases, args: &[Value], case: &Value) -> Json {
        let program = self.machine.program();
        let mut json = self.part(&cases.body, &[args, case.fields()].concat());
        let tuple = self.ty(cases.probe).and_then(|list| match program.types.get(list) {
            Ty::List(tuple) => program.types.as_data(*tuple)?.1.ctors.first(),
            _ => None,
        });
        let values = tuple.into_iter().flat_map(|tuple| &tuple.fields).zip(case.fields());
        let bindings: Vec<String> = (cases.names.iter().zip(values))
            .filter(|(name, _)| !name.is_empty() && !verdi_core::is_hidden(name))
            .map(|(name, ((_, ty), value))| format!("{name} = {}", show(program, *ty, value)))
            .collect();
        if !bindings.is_empty() {
            json["bindings"] = bindings.into();
        }
        json
    }
}
