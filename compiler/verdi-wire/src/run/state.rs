//! Compares the fields of the model with what their `state` rules read.

use super::Run;
use super::belief::Belief;
use crate::lines::labels::suggests_secret;
use crate::lines::values::is_trivial;
use crate::model::Reading;
use crate::rules::NodeId;
use crate::uncompared::{Member, Skip, Uncompared};
use crate::watch::{Halt, Sides};
use verdi_core::show;
use verdi_hir::hir::Protocol;
use verdi_lines::Line;
use verdi_lines::term::{Cell, Term, is_optional_string};

impl Run<'_, '_, '_> {
    /// Runs the `state` rules that can run now, and returns what they have read.
    pub(crate) fn compare_state(&mut self) -> Result<Vec<String>, Halt> {
        if self.graph.is_horizon(self.state()) {
            self.tally.uncompared.insert(Uncompared::Horizon);
        }

        let rules = self.rules;
        let mut facts = Vec::new();
        for (id, node) in rules.nodes.iter().enumerate() {
            for (name, query) in &node.mapped.states {
                let mut skip = self.reason_to_skip(id);
                if skip.is_none() {
                    match self.network.read(id, &rules.scope(id).fill(query))? {
                        Some(answer) => facts.push(self.compare_field(id, name, &answer.cells)?),
                        None => skip = Some(Skip::UnknownDatabase),
                    }
                }
                self.tally.note_reading(Member::new(self.graph.machine.program(), id, name), skip);
            }
        }
        Ok(facts)
    }

    fn reason_to_skip(&self, node: NodeId) -> Option<Skip> {
        if self.graph.is_horizon(self.state()) {
            return Some(Skip::Horizon);
        }
        let is_down = self.rules.nodes[node].is_process() && !self.network.is_running(node);
        (is_down || self.busy().contains(&node)).then_some(Skip::Busy)
    }

    /// Keeps the beliefs in which a field has the value that its query has read.
    fn compare_field(&mut self, node: NodeId, name: &str, cells: &[Cell]) -> Result<String, Halt> {
        let program = self.graph.machine.program();
        let Some((field, info)) =
            program.kind_of(node as u32).fields.iter().find(|(_, field)| field.name == name)
        else {
            unreachable!("the checker has found the field")
        };
        let value = |belief: &Belief| match self.graph.world(belief.state) {
            Some(world) => world.node(node as u32).field(field),
            None => unreachable!("the nodes have started"),
        };
        let shown = |belief: &Belief| show(program, info.ty, value(belief));
        // A query may also write the value as the language does, unless that could be the text of a string.
        let is_literal = !is_optional_string(program, info.ty);
        // PostgreSQL and Redis have their own `NULL`, so the text `null` is a string there.
        let may_be_json = is_literal || self.rules.nodes[node].protocol() == Protocol::Http;
        let is_result = if may_be_json { Term::is_result } else { Term::has_rows };
        let is_real = |belief: &Belief| {
            is_result(&Term::of(program, info.ty, value(belief)), cells)
                || is_literal && cells == [Some(shown(belief))]
        };

        let place = format!("{}.{name}", self.rules.name(node));
        if !self.beliefs.iter().any(is_real) {
            let (model, program) = (
                format!("{place} is {}", shown(&self.beliefs[0])),
                format!("its query reads {}", self.cells_text(node, cells, &shown(&self.beliefs[0]))),
            );
            return Err(Halt::Differs(Sides { model, program, ..Sides::default() }));
        }
        self.beliefs.retain(is_real);
        self.readings.push(Reading { transitions: self.planned.len(), node, field });
        Ok(format!("{place} is really {}", shown(&self.beliefs[0])))
    }

    /// What a report shows of the result of a query, given the model's value as text. A query may read more
    /// than the field, so texts are masked unless the field has some.
    fn cells_text(&self, node: NodeId, cells: &[Cell], model: &str) -> String {
        let secrets = &self.rules.secrets;
        let has_texts = model.contains(['"', '[']);

        let mut texts = Vec::new();
        let mut label = "";
        for (position, cell) in cells.iter().enumerate() {
            let text = cell.as_deref().unwrap_or("NULL");
            let is_of_other_key = model.starts_with("map[") && position % 2 == 1 && !model.contains(label);
            let is_wanted =
                !is_of_other_key && (has_texts || cells.len() == 1 || text.parse::<f64>().is_ok());
            texts.push(
                if self.rules.nodes[node].protocol() == Protocol::Http && text.starts_with('{') && !has_texts
                {
                    self.rules
                        .show_answer(node, None, &Line::new(format!("200 {text}")))
                        .split_off("200 ".len())
                } else if is_trivial(text) || is_wanted && !suggests_secret(label) {
                    secrets.scrub(text)
                } else {
                    "…".to_owned()
                },
            );
            label = text;
        }
        if texts.is_empty() { "nothing".to_owned() } else { texts.join(", ") }
    }
}
