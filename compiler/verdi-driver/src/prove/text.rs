//! The text of a system and of its arguments, and the system with more invariants.

use super::NamedArguments;
use crate::session::Session;
use std::path::PathBuf;
use verdi_core::{FileId, Micros, Span};
use verdi_hir::hir::{self, Expr, ExprKind, SystemId};
use verdi_prove::Arguments;
use verdi_syntax::ast::{Item, SystemBody};

/// Where invariants are added to a system or a transformer.
pub(super) struct SystemText {
    pub(super) file: FileId,
    /// The position of its closing brace. If it has a proof by hand, the end of the file with that proof.
    pub(super) end: usize,
    proof: Option<ProofBlock>,
}

/// The new `proof` block that gets the invariants of a system with a proof by hand. They may read ghost state
/// or depend on `requires` and `without`, so they cannot stand in the system.
struct ProofBlock {
    system: String,
    /// Whether a claim of the proof has `uses`.
    has_uses: bool,
    /// The names of its claims, which may be in other files.
    claims: Vec<String>,
}

impl SystemText {
    /// The text of a system. `None` if a transformer made it, or if the library has it.
    pub(super) fn of(session: &Session, system: Span) -> Option<Self> {
        let text = session.user_files().find_map(|file| {
            let declared = session.module(file)?.items.iter().find_map(|item| match item {
                Item::System(declared) if declared.name.span == system => Some(declared),
                _ => None,
            })?;
            let has_members = matches!(declared.body, SystemBody::Members(_));
            has_members.then_some(Self { file, end: declared.span.end as usize - 1, proof: None })
        })?;
        Some(Self::of_proof(session, system).unwrap_or(text))
    }

    /// The text of a transformer. `None` if the library has it.
    pub(super) fn of_transformer(session: &Session, transformer: Span) -> Option<Self> {
        session.user_files().find_map(|file| {
            session.module(file)?.items.iter().find_map(|item| match item {
                Item::Transformer(declared) if declared.name.span == transformer => {
                    Some(Self { file, end: declared.span.end as usize - 1, proof: None })
                }
                _ => None,
            })
        })
    }

    /// The end of the last file with a `proof` of a system. `None` if the system has no proof by hand.
    fn of_proof(session: &Session, system: Span) -> Option<Self> {
        let declared = session.with_proofs()?.systems.values().find(|it| it.span == system)?;
        let proof = declared.members.proof.as_ref()?;
        let block = ProofBlock {
            system: declared.name.to_string(),
            has_uses: proof.uses.values().any(|names| !names.is_empty()),
            claims: proof.claims.iter().map(|it| it.name.to_string()).collect(),
        };

        let is_block =
            |item: &Item| matches!(item, Item::Proof(block) if block.subject.text == declared.name);
        let has_block = |file: &FileId| session.module(*file).is_some_and(|it| it.items.iter().any(is_block));
        let others = session.roots.iter().copied().filter(|file| *file != system.file);
        let file = others.rev().find(has_block).unwrap_or(system.file);
        Some(Self { file, end: session.files.text(file).len(), proof: Some(block) })
    }

    /// The text of the file with more invariants at the end of the system.
    pub(super) fn with(&self, text: &str, added: &[String]) -> String {
        let (before, after) = text.split_at(if self.proof.is_some() { text.len() } else { self.end });
        let prefix =
            (0..).map(|number| if number == 0 { "found".to_owned() } else { format!("found{number}") });
        let claims = || self.proof.iter().flat_map(|block| &block.claims);
        let is_taken = |start: &str| text.contains(start) || claims().any(|name| name.starts_with(start));
        let prefix = prefix.into_iter().find(|prefix| !is_taken(&format!("{prefix}_"))).unwrap_or_default();

        let mut lines = "\n\n".to_owned();
        if let Some(ProofBlock { system, has_uses, .. }) = &self.proof {
            let names = Vec::from_iter((1..=added.len()).map(|number| format!("{prefix}_{number}")));
            let uses = (*has_uses && !names.is_empty()).then(|| format!(" uses {}", names.join(", ")));
            lines.push_str(&format!("proof {system}{} {{\n", uses.unwrap_or_default()));
        }
        for (position, invariant) in added.iter().enumerate() {
            lines.push_str(&format!("  invariant {prefix}_{}: {invariant}\n", position + 1));
        }
        if self.proof.is_some() {
            lines.push_str("}\n");
        }

        let line_end = if text.contains("\r\n") { "\r\n" } else { "\n" };
        format!("{}{}{after}", before.trim_end(), lines.replace('\n', line_end))
    }

    /// The program with more invariants at the end of the system. `None` unless each text is just one invariant: a line of a cache could
    /// also declare something else, such as a requirement.
    pub(super) fn reload(&self, session: &Session, added: &[String]) -> Option<hir::Program> {
        let text = self.with(session.files.text(self.file), added);
        let path = PathBuf::from(session.files.name(self.file));
        let changed = session.reload_edited(path, text);
        let (items, members) = declarations(session);
        let expected = (items + usize::from(self.proof.is_some()), members + added.len());
        if changed.has_errors() || declarations(&changed) != expected {
            return None;
        }
        if self.proof.is_some() { changed.with_proofs().cloned() } else { Some(changed.program) }
    }
}

/// How many items the user's files have, and how many members their systems, transformers and proofs have.
fn declarations(session: &Session) -> (usize, usize) {
    let items =
        || session.user_files().filter_map(|file| session.module(file)).flat_map(|module| &module.items);
    let members = |item: &Item| match item {
        Item::System(declared) => match &declared.body {
            SystemBody::Members(members) => members.len(),
            SystemBody::Application(_) => 0,
        },
        Item::Transformer(declared) => declared.items.len(),
        Item::Proof(block) => block.items.len(),
        _ => 0,
    };
    (items().count(), items().map(members).sum())
}

/// Some arguments of a system, in the order of its parameters.
pub(super) fn arguments_text(session: &Session, system: SystemId, arguments: &Arguments) -> NamedArguments {
    let params = session.program.systems[system].params.iter().enumerate();
    params
        .filter_map(|(at, param)| Some((param.name.clone(), value_text(session, &arguments.get(at)?.body))))
        .collect()
}

/// The source of an expression, on one line. The arguments of instances that a proof makes have no source.
fn value_text(session: &Session, expr: &Expr) -> String {
    match &expr.kind {
        ExprKind::Int(value) => value.to_string(),
        ExprKind::Duration(us) => Micros::exact(*us).to_string(),
        ExprKind::Bool(value) => value.to_string(),
        ExprKind::List(parts) => {
            format!("[{}]", parts.iter().map(|part| value_text(session, part)).collect::<Vec<_>>().join(", "))
        }
        _ => one_line(session, expr.span),
    }
}

/// A piece of the source, on one line.
pub(super) fn one_line(session: &Session, span: Span) -> String {
    verdi_syntax::one_line(session.files.slice(span))
}
