//! What the runtime needs to know of a system whose nodes survive a crash whole, as under `logged`.

mod effects;
mod flow;

use crate::Emitter;
use crate::fingerprint::hash;
use crate::handlers::without_layout;
use crate::outline::{KindOutline, Outline, TimerOutline};
use std::fmt::Write;
use verdi_core::{FieldRole, Span, TimerRole};
use verdi_hir::hir::{
    Event, EventClass, Expr, Kind, KindId, Members, ProcId, ProcRole, Stmt, StmtKind, System,
};
use verdi_hir::visit::{TreeNode, preorder};

/// Whether the current event is the first one of a node since its system got `logged`.
pub(crate) const IS_NEWLY_LOGGED: &str = "verdi_runtime::stored::is_newly_logged()";

impl<'a> Emitter<'a> {
    /// The number of transformers around the outermost one that says `durable inner`, if any does.
    pub(crate) fn logged_depth(&self) -> Option<u32> {
        let mut layers = std::iter::successors(self.system.transformed, |(_, subject)| {
            self.program.systems[*subject].transformed
        });
        layers
            .position(|(transformer, _)| self.program.transformers[transformer].hides_crashes)
            .map(|at| at as u32)
    }

    /// The system without its transformers.
    pub(crate) fn innermost(&self) -> &'a System {
        &self.program.systems[verdi_hir::innermost(self.program, self.applied.system)]
    }

    /// The procs that run other ones instead in the first event after `logged` was added. To the earlier
    /// program, its stop was a crash. So the transformer starts, and its subject reboots.
    pub(crate) fn first_event_detours(&self, kind: &Kind) -> Vec<(ProcId, ProcId)> {
        let Some(depth) = self.logged_depth().filter(|_| !self.is_for_fingerprint) else { return Vec::new() };
        let handlers = |depth: u32, class: EventClass| {
            let mut procs = kind.procs.iter();
            procs.find(|(_, it)| it.depth == depth && it.role == ProcRole::Handlers(class)).map(|(id, _)| id)
        };

        let own = handlers(depth, EventClass::Reboot).zip(handlers(depth, EventClass::Start));
        let subject = handlers(depth + 1, EventClass::Start).zip(handlers(depth + 1, EventClass::Reboot));
        own.into_iter().chain(subject).collect()
    }

    /// Whether the methods `start` and `reboot` of a kind are those of the transformer with such a detour.
    pub(crate) fn has_outer_detour(&self) -> bool {
        self.logged_depth() == Some(0) && !self.is_for_fingerprint
    }

    /// The items of `Process` that say what survives a crash.
    pub(crate) fn logged_items(&self, outline: &Outline) -> String {
        let json = serde_json::to_string(outline).unwrap_or_default();
        let mut text = format!("\nconst OUTLINE: Option<&'static str> = Some({json:?});\n");
        if self.logged_depth().is_none() {
            return text;
        }

        let mut timers =
            Vec::from_iter(self.system.members.kinds.values().flat_map(|kind| self.kept_timers(kind)));
        timers.sort_unstable();
        timers.dedup();
        let timers =
            Vec::from_iter(timers.iter().map(|(timer, name)| format!("({}, {name:?})", self.timer(*timer))));
        let _ = writeln!(text, "const IS_LOGGED: bool = true;");
        let _ =
            writeln!(text, "const KEPT_TIMERS: &'static [(Timer, &'static str)] = &[{}];", timers.join(", "));
        text
    }

    /// The declared timers that a crash keeps, with their names in stored data.
    fn kept_timers<'k>(&self, kind: &'k Kind) -> Vec<(u32, &'k str)> {
        let mut timers = Vec::new();
        for field in kind.fields.values() {
            if let FieldRole::Armed(timer) = field.role
                && self.system.members.timers[timer as usize].role == TimerRole::Declared
            {
                timers.extend(field.name.split_once('_').map(|(_, name)| (timer, name)));
            }
        }
        timers
    }

    /// What other programs need in order to take over its waits and timers.
    pub(crate) fn outline(&self) -> Outline {
        let mut outline = Outline::default();
        if self.logged_depth().is_none() {
            return outline;
        }

        for kind in self.system.members.kinds.values() {
            let mut own = KindOutline::default();
            let id =
                self.innermost().members.kinds.iter().find(|(_, it)| it.name == kind.name).map(|(id, _)| id);
            for (timer, name) in self.kept_timers(kind) {
                let declared = &self.applied.core.timers[timer as usize];
                let can_stop = id.is_some_and(|id| self.can_stop(id, name));
                own.timers.insert(
                    name.to_owned(),
                    TimerOutline { period_us: declared.every.then_some(declared.to_us), can_stop },
                );
            }

            own.handlers = id.map(|id| flow::handlers(self, id)).unwrap_or_default();
            let texts =
                Vec::from_iter(self.reboot_code(&kind.name).map(|code| self.source.files.slice(code.span)));
            own.reboot = (!texts.is_empty()).then(|| hash(&without_layout(&texts.join("\n"))));
            outline.kinds.insert(kind.name.to_string(), own);
        }
        outline
    }

    /// The hash of some source without its layout.
    fn hash_of(&self, span: Span) -> u64 {
        hash(&without_layout(self.source.files.slice(span)))
    }

    /// The bodies of the handlers `on reboot` that the user has written for a kind.
    pub(crate) fn reboot_code(&self, kind: &str) -> impl Iterator<Item = &'a Expr> {
        let kinds = as_written(self.innermost()).kinds.values().filter(move |it| it.name == kind);
        let handlers = kinds.flat_map(|kind| &kind.handlers).filter(|it| matches!(it.event, Event::Reboot));
        handlers.filter(|it| !self.source.library.contains(&it.span.file)).map(|it| &it.code.body)
    }

    /// Whether the source has a `stop` for a timer of a kind.
    fn can_stop(&self, id: KindId, name: &str) -> bool {
        let members = as_written(self.innermost());
        let mut can_stop = false;
        for code in members.code_of(id) {
            preorder(&code.body, |node| {
                if let TreeNode::Stmt(Stmt { kind: StmtKind::Stop(timer), .. }) = node {
                    can_stop |= members.timers[*timer as usize].name == name;
                }
            });
        }
        can_stop
    }
}

/// The members of a system with their calls and waits as they are written.
pub(crate) fn as_written(system: &System) -> &Members {
    system.written.as_ref().map_or(&system.members, |written| &written.members)
}
