//! What a crate tells the runtime about its waiting handlers, so that an event looks only at those that it
//! can wake. `verdi-runtime/src/waits.rs` is the other side.
//!
//! The model's timer tests all waits. An emitted one tests only the wait that its node offers, and no code
//! arms it. Neither changes what a journal replays to, so fingerprints are made of the code without these
//! changes.

pub(crate) mod conditions;

use crate::Emitter;
use crate::body::{Body, Site};
use crate::ghosts::without_wait_timers;
use crate::members::field_path;
use crate::names::NameScope;
use conditions::{Access, Condition, Watch};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use verdi_hir::hir::{
    Arm, Countdown, CtorRef, Expr, ExprKind, Kind, KindId, Members, PatternKind, Program, Stmt, StmtKind, Ty,
    TypeId, Variant,
};
use verdi_hir::visit::{TreeNode, preorder};

/// A kind without its ghost state.
pub(crate) struct DeployedKind {
    /// With the code of the model.
    pub(crate) modelled: Kind,
    /// Without the code that arms the timers of waits.
    pub(crate) emitted: Kind,
    /// The places at which it waits, by their constructors. Those that a timer ends have an ending.
    places: BTreeMap<u32, Option<Ending>>,
}

/// How a timer ends the waits at a place.
struct Ending {
    timer: u32,
    condition: Condition,
}

/// The fields that the conditions of a kind read, as code, and how. Their positions are their numbers.
#[derive(Default)]
struct Sources(Vec<(String, Access)>);

impl Sources {
    fn number(&mut self, code: String, access: Access) -> usize {
        let source = (code, access);
        self.0.iter().position(|known| *known == source).unwrap_or_else(|| {
            self.0.push(source);
            self.0.len() - 1
        })
    }
}

impl DeployedKind {
    pub(crate) fn new(program: &Program, members: &Members, modelled: Kind) -> Self {
        let emitted = without_wait_timers(&modelled, members);
        let mut places = BTreeMap::new();
        let wait = wait_type(&emitted);
        let handlers = emitted.handlers.iter().map(|handler| &handler.code);

        for code in handlers.chain(emitted.procs.values().map(|proc| &proc.code)) {
            preorder(&code.body, |node| match node {
                TreeNode::Expr(Expr { kind: ExprKind::Make(CtorRef::Data(ty, ctor), _), .. })
                    if Some(*ty) == wait =>
                {
                    places.entry(*ctor).or_insert(None);
                }
                TreeNode::Expr(Expr { kind: ExprKind::Block(stmts, _), .. }) => {
                    for (timer, arm) in tests_of_waits(stmts) {
                        let PatternKind::Ctor(CtorRef::Data(_, ctor), fields) = &arm.pattern.kind else {
                            continue;
                        };
                        let condition = Condition::of(program, &emitted, (code, fields), &arm.body);
                        places.insert(*ctor, Some(Ending { timer, condition }));
                    }
                }
                _ => {}
            });
        }
        Self { modelled, emitted, places }
    }
}

/// If some statements choose the wait that a timer ends: the arms that say whether one is ready, with the
/// timer.
fn tests_of_waits(stmts: &[Stmt]) -> impl Iterator<Item = (u32, &Arm)> {
    let found = stmts.windows(2).find_map(|pair| {
        if let StmtKind::Countdown(timer, Countdown::Require(_)) = pair[1].kind
            && let StmtKind::Let(_, Expr { kind: ExprKind::Choose(ready), .. }) = &pair[0].kind
            && let ExprKind::Comprehension(_, clauses) = &ready.kind
            && let ExprKind::Match(_, arms) = &clauses.filter.as_ref()?.kind
        {
            return Some(arms.iter().map(move |arm| (timer, arm)));
        }
        None
    });
    found.into_iter().flatten()
}

/// The type with a constructor for each place, if a kind waits.
pub(crate) fn wait_type(kind: &Kind) -> Option<TypeId> {
    let Some(Ty::Data(wait, _)) = kind.fields[kind.waits()?].ty.parts().last() else { return None };
    Some(*wait)
}

/// The name of a constructor in stored data.
pub(crate) fn stored_name(variant: &Variant) -> &str {
    variant.role.place_names().map_or(&variant.name, |names| &names.stored)
}

impl<'a> Emitter<'a> {
    /// The items of `Process` that describe the waits. Empty if no handler waits.
    pub(crate) fn wait_items(&self) -> String {
        let Some(wait) = self.kinds.iter().find_map(|kind| wait_type(&kind.emitted)) else {
            return String::new();
        };

        let mut places = String::new();
        for (ctor, variant) in (0..).zip(&self.program.types[wait].ctors) {
            let ending = self.kinds.iter().find_map(|kind| kind.places.get(&ctor)?.as_ref());
            let timer =
                ending.map_or_else(|| "None".to_owned(), |it| format!("Some({})", self.timer(it.timer)));
            let name = stored_name(variant);
            let source = self.source.line_of(variant.span);
            let _ = write!(places, "{PLACE} {{ name: {name:?}, source: {source:?}, timer: {timer} }},");
        }

        let mut arms = String::new();
        for (id, method) in &self.change_methods {
            let ty = &self.names.kinds[id].ty;
            let _ = writeln!(
                arms,
                "(Self::{ty}(node), Some(Self::{ty}(before))) => node.{method}(Some(before), changes),\n\
                 (Self::{ty}(node), _) => node.{method}(None, changes),"
            );
        }
        arms.extend((self.change_methods.len() < self.kinds.len()).then_some("_ => {}"));
        format!(
            "\nconst PLACES: &'static [{PLACE}<Timer>] = &[{places}];\n\n\
             fn note_changes(&self, before: Option<&Self>, changes: &mut {CHANGES}) {{ \
             match (self, before) {{ {arms} }} }}\n"
        )
    }

    /// The method of a kind that compares its state with an earlier one. Empty if it does not wait.
    pub(crate) fn changes_method(
        &mut self,
        id: KindId,
        kind: &'a DeployedKind,
        methods: &mut NameScope,
    ) -> String {
        let (Some(field), Some(wait)) = (kind.emitted.waits(), wait_type(&kind.emitted)) else {
            return String::new();
        };
        let name = methods.unique("note_changes".to_owned());
        self.change_methods.insert(id, name.clone());

        let mut sources = Sources::default();
        let mut arms = String::new();
        for (ctor, ending) in &kind.places {
            let mut fields =
                vec!["_".to_owned(); self.program.types[wait].ctors[*ctor as usize].fields.len()];
            let watches = match ending {
                Some(Ending { condition, .. }) => {
                    self.watches(&kind.emitted, condition, &mut fields, &mut sources)
                }
                None => String::new(),
            };
            let binding = if watches.is_empty() { "" } else { "let condition = " };
            let pattern = self.ctor_pattern(CtorRef::Data(wait, *ctor), &fields);
            let _ = writeln!(arms, "{pattern} => {{ {binding}changes.begin(ticket, {ctor}); {watches} }}");
        }

        let mut comparisons = String::new();
        for (number, (code, access)) in sources.0.iter().enumerate() {
            let earlier = code.replacen("self.", "before.", 1);
            let _ = writeln!(comparisons, "changes.{}({number}, {earlier}, {code});", access.method());
        }
        if !comparisons.is_empty() {
            comparisons = format!("if let Some(before) = before {{ {comparisons} }}");
        }

        let waits = field_path(&kind.emitted, field);
        format!(
            "/// Reports the waits that have begun or ended, and the changes that may meet their conditions.\n\
             pub fn {name}(&self, before: Option<&Self>, changes: &mut {CHANGES}) {{\n\
             for (ticket, wait) in changes.waits(before.map(|it| &it.{waits}), &self.{waits}, |it| it.number) {{\n\
             match &wait {{ {arms} _ => {{}} }} }} {comparisons} }}\n\n"
        )
    }

    /// The statements that describe a condition. They read the `fields` of its wait that get names.
    fn watches(
        &mut self,
        kind: &'a Kind,
        condition: &'a Condition,
        fields: &mut [String],
        sources: &mut Sources,
    ) -> String {
        let mut body = Body::new(self, &condition.code, Site::Node(kind));
        body.reserve(&["before", "changes", "condition", "ticket"]);
        for (position, variable) in &condition.variables {
            fields[*position] = body.reference(*variable);
        }

        let reads = BTreeSet::from_iter(condition.reads.iter().map(|value| body.borrowed(value)));
        let mut lines = Vec::from_iter(reads.iter().map(|value| format!("condition.reads({value});")));
        for watch in &condition.watches {
            let line = match watch {
                Watch::Clock => "condition.watch_clock();".to_owned(),
                Watch::Instant(instant) => {
                    format!("condition.watch_instant(|| Ok({}));", body.value_of(instant))
                }
                Watch::Field { state, access, operand } => {
                    let number = sources.number(body.borrowed(state), *access);
                    let method = if *access == Access::Number { "watch_limit" } else { "watch_key" };
                    match operand {
                        Some(it) => {
                            let ty = body.emitter.ty(&it.ty);
                            let value = body.value_of(it);
                            format!("condition.{method}::<{ty}>({number}, || Ok({value}));")
                        }
                        None => format!("condition.watch_field({number});"),
                    }
                }
            };
            lines.extend((!lines.contains(&line)).then_some(line));
        }
        lines.concat()
    }
}

const PLACE: &str = "verdi_runtime::waits::Place";
const CHANGES: &str = "verdi_runtime::waits::Changes";
