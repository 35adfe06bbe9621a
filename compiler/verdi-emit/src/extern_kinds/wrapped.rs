//! Extern kinds under transformers. Their nodes run the transformers' handlers, and only the model's handlers
//! of requests give way to the user's code.

use crate::Emitter;
use std::fmt::Write;
use verdi_hir::hir::{CtorRef, EventClass, Expr, ExprKind, Kind, KindId, Proc, ProcRole, Ty};

impl Emitter<'_> {
    pub(crate) fn has_wrapped_extern_kinds(&self) -> bool {
        self.extern_kinds.is_some() && self.system.transformed.is_some()
    }

    /// The type of the messages of the innermost system.
    pub(super) fn innermost_message(&self) -> Ty {
        let depth = self.transformers();
        let mut procs = self.system.members.kinds.values().flat_map(|kind| kind.procs.values());
        let handlers =
            procs.find(|it| it.role == ProcRole::Handlers(EventClass::Message) && it.depth as usize == depth);
        handlers.map_or(Ty::Message, |it| it.code.locals[it.code.params[0]].ty.clone())
    }

    fn extern_ids(&self) -> Vec<KindId> {
        self.extern_kinds.iter().flat_map(|kinds| kinds.ids.iter().copied()).collect()
    }

    /// The code with which the model's handlers of messages begin. `params` declare the message and its
    /// source.
    pub(crate) fn answers_of_users_code(
        &mut self,
        kind: &Kind,
        handlers: &Proc,
        params: &[String],
    ) -> String {
        let is_it = |id: &KindId| self.innermost().members.kinds[*id].name == kind.name;
        let (Some(id), Some(result)) = (self.extern_ids().into_iter().find(is_it), &handlers.result) else {
            return String::new();
        };

        let mut arms = String::new();
        for (_, request) in self.requests_to(id) {
            let (ctor, fields) = self.innermost_ctor(request);
            let mut patterns = vec!["_".to_owned(); fields.len() - 1];
            patterns.push("ticket".to_owned());
            let _ =
                writeln!(arms, "{} => Some(ticket.map(|it| it.number)),", self.ctor_pattern(ctor, &patterns));
        }

        let [message, source] = [0, 1].map(|at| params[at].split(':').next().unwrap_or_default());
        let effects = self.only_sends(result);
        format!(
            "let __ticket = match &{message} {{ {arms} _ => None }};\n\
             if let Some(__ticket) = __ticket \
             && let Some(__answer) = verdi_runtime::external::answer(&{message}, [{source}, self.me], __ticket)? {{\n\
             let sends = __answer.map(|it| (it, {source})).into_iter().collect();\nreturn Ok({effects}); }}\n"
        )
    }

    /// A result of handlers with no effects but `sends`. Each further transformer pairs it with its own
    /// effects.
    fn only_sends(&mut self, result: &Ty) -> String {
        let effects = |emitter: &mut Self, ty: &Ty, sends: &str| match ty {
            Ty::Data(id, _) => {
                emitter.make(CtorRef::Data(*id, 0), vec![sends.to_owned(), "List::new()".to_owned()])
            }
            _ => String::new(),
        };
        match result {
            Ty::Tuple(parts) => {
                format!("({}, {})", self.only_sends(&parts[0]), effects(self, &parts[1], "List::new()"))
            }
            own => effects(self, own, "sends"),
        }
    }

    /// If a constructor with some fields is a request to an extern node that expects no answer: the code for
    /// its last field. Its ticket gives the call a key.
    pub(crate) fn one_way_ticket(&mut self, ctor: CtorRef, fields: &[Expr]) -> Option<String> {
        let last = fields.last().filter(|_| self.has_wrapped_extern_kinds())?;
        let (ExprKind::Make(_, content), Ty::Data(_, ticket)) = (&last.kind, &last.ty) else { return None };
        let mut requests = self.extern_ids().into_iter().flat_map(|id| self.requests_to(id));
        if !content.is_empty() || requests.all(|(_, request)| self.innermost_ctor(request).0 != ctor) {
            return None;
        }

        drop(requests);
        let ticket = self.ty(ticket.first()?);
        Some(format!("verdi_runtime::external::one_way_ticket().map(|number| {ticket} {{ number }})"))
    }
}
