//! What a step of the model does that the rules leave out.

use super::steps::{Call, Message, Translator};
use crate::rules::NodeId;
use crate::uncompared::{Member, Uncompared, Unread};
use verdi_core::{Durability, FieldId, FieldRole};
use verdi_hir::hir::{Hole, LineRule, LocalId, Pattern, PatternKind, Piece};
use verdi_hir::known::services::LATER_BREAKS;
use verdi_lines::term::Term;
use verdi_machine::{Effect, Event, NodeEvent, Step, World};

impl Translator<'_> {
    /// The name of a field, unless only the model has it.
    pub(super) fn real_field(&self, node: NodeId, field: FieldId) -> Option<Member> {
        let info = &self.program.kind_of(node as u32).fields[field];
        let is_declared = info.role == FieldRole::Plain && info.durability != Durability::Ghost;
        (is_declared && !self.rules.nodes[node].is_played()).then(|| self.member(node, field))
    }

    /// Whether a field is ghost state of a process. It then records what the real process is taken to have
    /// done.
    pub(super) fn is_ghost_of_process(&self, node: NodeId, field: FieldId) -> bool {
        let info = &self.program.kind_of(node as u32).fields[field];
        info.role == FieldRole::Plain
            && info.durability == Durability::Ghost
            && self.rules.nodes[node].is_process()
    }

    pub(super) fn member(&self, node: NodeId, field: FieldId) -> Member {
        Member::new(self.program, node, &self.program.kind_of(node as u32).fields[field].name)
    }

    pub(super) fn has_state_rule(&self, node: NodeId, field: FieldId) -> bool {
        let own = &self.program.kind_of(node as u32).fields[field].name;
        self.rules.nodes[node].mapped.states.iter().any(|(name, _)| name == own)
    }

    pub(super) fn guard_of(&self, call: &Call) -> Uncompared {
        Uncompared::Guard(Member::new(self.program, call.service, call.request.name()))
    }

    /// The input of a step in which a real node ignores it.
    pub(super) fn ignored_input(&self, step: &Step<World>) -> Option<Uncompared> {
        let ran = step.ran.first().filter(|ran| !self.rules.nodes[ran.node as usize].is_played())?;
        let Event::Input { body, .. } = &ran.event else { return None };
        let input = Term::of(self.program, self.program.special.input, body);
        Some(Uncompared::IgnoredInput(Member::new(self.program, ran.node as usize, input.name())))
    }

    /// Whether a step dooms a later request to a real database. The driver can only abort a transaction at
    /// once.
    pub(super) fn breaks_connection_later(&self, step: &Step<World>) -> bool {
        let is_real = step.ran.first().is_some_and(|ran| !self.rules.nodes[ran.node as usize].is_played());
        let mut chosen = step.choice.chosen(self.program).filter(|(ty, _)| !self.program.is_hidden_ty(*ty));
        is_real && chosen.any(|(ty, value)| LATER_BREAKS.contains(&Term::of(self.program, ty, value).name()))
    }

    /// The fields that a step changes in a real node, and that no rule reads.
    pub(super) fn unread_fields(&self, before: &World, step: &Step<World>) -> Vec<Uncompared> {
        let Ok(after) = &step.after else { return Vec::new() };
        let mut found = Vec::new();
        for node in step.ran.iter().map(|ran| ran.node) {
            for field in self.program.kind_of(node).fields.keys() {
                if before.node(node).field(field) != after.node(node).field(field)
                    && !self.has_state_rule(node as usize, field)
                    && let Some(member) = self.real_field(node as usize, field)
                {
                    found.push(Uncompared::Field(member, Unread::NoRule));
                }
            }
        }
        found
    }

    /// What real nodes send in some events without a pattern for its value.
    pub(super) fn unmatched_effects(&self, ran: &[NodeEvent]) -> Vec<Uncompared> {
        let mut found = Vec::new();
        for event in ran.iter().filter(|it| !self.rules.nodes[it.node as usize].is_played()) {
            found.extend(event.effects.iter().filter_map(|effect| self.unmatched(event.node, effect)));
        }
        found
    }

    fn unmatched(&self, node: u32, effect: &Effect) -> Option<Uncompared> {
        let id = node as usize;
        let mapped = &self.rules.nodes[id].mapped;
        match effect {
            Effect::Output { body, .. } => {
                let output = Term::of(self.program, self.program.special.output, body);
                self.skips_values(id, &mapped.outputs, &output)
                    .then(|| Uncompared::Output(Member::new(self.program, id, output.name())))
            }
            Effect::Send { to, body } => match self.message(node, *to, body)? {
                Message::Request(Call { service, request, .. }) => self
                    .skips_values(service, &self.rules.nodes[service].mapped.calls, &request)
                    .then(|| Uncompared::Argument(Member::new(self.program, service, request.name()))),
                Message::Answer(reply) => {
                    let mut rules = mapped.calls.iter().filter(|rule| rule.name == reply.call);
                    rules
                        .any(|rule| self.skips_answer(id, rule, &reply.value))
                        .then(|| Uncompared::Answer(Member::new(self.program, id, &reply.call)))
                }
            },
            Effect::StartTimer(_) | Effect::StopTimer(_) | Effect::Release { .. } => None,
        }
    }

    /// Whether a call or an output has no rule, or a field for which its rule takes anything.
    fn skips_values(&self, node: NodeId, rules: &[LineRule], value: &Term) -> bool {
        let Some((rule, _)) = self.rules.first_for(node, rules, value) else { return true };
        let LineRule { fields, line, answers, .. } = &rules[rule];
        let pieces: Vec<Piece> = line.iter().chain(answers.iter().flat_map(|it| &it.1)).cloned().collect();
        omits_any(fields, &pieces, value.fields())
    }

    /// Whether the line that a rule expects for an answer could also stand for another answer.
    fn skips_answer(&self, node: NodeId, rule: &LineRule, value: &Term) -> bool {
        let answers = &rule.answers;
        let Some((pattern, line)) = answers.iter().find(|it| self.rules.scope(node).bind(&it.0, value))
        else {
            return answers.is_empty() && is_data(value);
        };

        let is_repeated = answers.iter().filter(|it| it.1 == *line).count() > 1;
        let has_both_flags = matches!(value, Term::Bool(_)) && answers.len() > 1;
        is_repeated || !has_both_flags && omits(pattern, line, value)
    }
}

/// Whether a pattern accepts anything for a part of a value, and its line does not contain that part.
fn omits(pattern: &Pattern, line: &[Piece], value: &Term) -> bool {
    let is_named = |local: LocalId| {
        line.iter()
            .any(|it| matches!(it, Piece::Hole(Hole::Variable(id) | Hole::Generated(id, _)) if *id == local))
    };
    match &pattern.kind {
        PatternKind::Wildcard => is_data(value),
        PatternKind::Bind(local) => is_data(value) && !is_named(*local),
        PatternKind::Ctor(_, parts) | PatternKind::Tuple(parts) => omits_any(parts, line, value.fields()),
        PatternKind::List(front, rest) => {
            rest.is_some_and(|local| !local.is_some_and(is_named))
                || matches!(value, Term::List(items) if omits_any(front, line, items))
        }
        PatternKind::Or(_) => true,
        PatternKind::Int(_) | PatternKind::Bool(_) | PatternKind::Str(_) | PatternKind::Error => false,
    }
}

fn omits_any(patterns: &[Pattern], line: &[Piece], values: &[Term]) -> bool {
    patterns.iter().zip(values).any(|(pattern, value)| omits(pattern, line, value))
        || values.iter().skip(patterns.len()).any(is_data)
}

/// Whether a line could show a value. A handle of a transaction is compared by its connection instead.
fn is_data(value: &Term) -> bool {
    *value != Term::unit() && value.transactions() != [value]
}
