//! What properties say of calls and waits: `threads(n, "await …")`, the requests and answers of a thread, and patterns for requests.
//!
//! What a thread keeps is known only once its system is rewritten, which needs all bodies. So a program that reads this is checked twice.

use crate::check::Checker;
use crate::check::body::build::{error, make};
use crate::check::body::{BodyChecker, Context};
use crate::check::items::constants::constant_def;
use crate::check::proofs::proof::on_one_line;
use crate::check::resolve::collect::no_code;
use crate::check::resolve::owner::Owner;
use crate::check::resolve::suggest::listed;
use crate::hir::{
    Expr, ExprKind, FnDef, FnId, FnRole, KindId, Pattern, Program, System, SystemId, ThreadView, Ty, TypeDef,
    Variant, WaitName, WaitPlaces,
};
use smol_str::SmolStr;
use std::collections::BTreeSet;
use verdi_core::{CtorRole, DataRole};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

/// The most waits that an error lists.
const LISTED_MAX: usize = 8;

/// What the checker knows of the waits of systems that it has not rewritten yet.
#[derive(Default)]
pub(crate) struct Foresight {
    /// The program of the first run, once its systems were rewritten.
    pub(crate) earlier: Option<Program>,
    /// Whether the systems of this run are.
    pub(crate) is_late: bool,
    /// Whether this run has lacked that.
    pub(crate) is_needed: bool,
}

impl Checker<'_> {
    /// A system as it is after the rewriting. `None` if that is not known yet, or the program has errors.
    pub(crate) fn rewritten(&mut self, id: SystemId) -> Option<&System> {
        let Foresight { earlier, is_late, is_needed } = &mut self.foresight;
        *is_needed |= !*is_late && earlier.is_none();
        if *is_late { Some(&self.program.systems[id]) } else { Some(&earlier.as_ref()?.systems[id]) }
    }

    /// Gives the waits of a system that is rewritten their texts.
    pub(crate) fn quote_waits(&mut self, id: SystemId) {
        let Some(mut written) = self.program.systems[id].written.take() else { return };
        for level in written.places.0.iter_mut().flat_map(|it| &mut it.levels).filter(|it| it.text.is_empty())
        {
            level.text = self.text_of(level.span);
        }
        self.program.systems[id].written = Some(written);
    }

    /// The function for the threads at some places, each with the number of its variables that are known.
    fn thread_list(
        &mut self,
        span: Span,
        (system, kind): (SystemId, KindId),
        all: &WaitPlaces,
        named: &[(usize, usize)],
    ) -> FnId {
        let known = |(at, count): &(usize, usize)| {
            let place = &all.0[*at];
            Vec::from_iter(
                place.names(*count).into_iter().zip(place.variables.iter().map(|it| it.ty.clone())),
            )
        };
        let known = Vec::from_iter(named.iter().map(known));
        let mut common = known.first().cloned().unwrap_or_default();
        common.retain(|it| known.iter().all(|others| others.contains(it)));
        // The types for functions come after the properties that would read them.
        let rewritten = self.foresight.earlier.as_ref().filter(|_| !self.foresight.is_late);
        common.retain(|(_, ty)| !rewritten.unwrap_or(&self.program).stands_for_functions(ty));
        let positions = |own: &[(SmolStr, Ty)]| {
            common.iter().filter_map(|it| own.iter().position(|own| own == it)).collect()
        };
        let places = Vec::from_iter(named.iter().zip(&known).map(|((at, _), own)| (*at, positions(own))));
        let node = Ty::Kind(system, kind);
        let fields = [vec![("#node".into(), node), ("#ticket".into(), Ty::Int)], common].concat();
        let is_same = |it: &&ThreadView| {
            (it.system, it.kind) == (system, kind)
                && it.places == places
                && self.program.types[it.record].ctors[0].fields[2..] == fields[2..]
        };
        if let Some(view) = self.program.thread_views.iter().find(is_same) {
            return view.list;
        }
        let (name, params) = (SmolStr::new_static("thread"), Vec::new());
        let ctors = vec![Variant { name: name.clone(), role: CtorRole::Plain, span, fields }];
        let record = self.program.types.push(TypeDef {
            name,
            role: DataRole::Plain,
            span,
            system: Some(system),
            params,
            ctors,
        });
        let forms = BTreeSet::from_iter(
            named.iter().map(|(at, _)| (all.0[*at].call(), all.0[*at].answers.is_some())),
        );
        let call = forms.first().and_then(|it| it.0).filter(|_| forms.len() == 1);
        let call = call.and_then(|call| Some(self.rewritten(system)?.members.calls[call as usize].clone()));
        let mut function = |name: &str, role: FnRole, element: Ty| {
            let (system, result) = (Some(system), Ty::List(Box::new(element)));
            let def = FnDef {
                role,
                system,
                of_node: true,
                is_constant: false,
                reads_world: true,
                result,
                code: no_code(),
                ..constant_def(name.into(), span)
            };
            self.program.fns.push(def)
        };
        let list = function("#threads", FnRole::Plain, Ty::Data(record, Vec::new()));
        let packets = call.map(|call| {
            let answer =
                Ty::Tuple(vec![Ty::Kind(system, call.kind), call.result.unwrap_or(Ty::Tuple(Vec::new()))]);
            [Ty::Packet, answer]
                .map(|element| function("#packets of a thread", FnRole::ThreadPackets, element))
        });
        let view = ThreadView { system, kind, places, record, list, packets };
        crate::waits::define_view(&mut self.program, &view);
        self.program.thread_views.push(view);
        list
    }
}

impl BodyChecker<'_, '_> {
    fn call_of_view(&mut self, span: Span, id: FnId, argument: Expr) -> Expr {
        self.effects.world.get_or_insert(span);
        make(
            span,
            self.checker.program.fns[id].result.clone(),
            ExprKind::Call(id, Vec::new(), vec![argument]),
        )
    }

    /// `threads(n, "await …", …)`.
    pub(crate) fn threads(&mut self, span: Span, args: &[ast::Arg]) -> Expr {
        let Some((node, names)) = args.split_first() else {
            self.error(
                codes::V0303,
                span,
                "`threads` takes a node, and the first words of a wait: `threads(n, \"await Db.Read\")`",
            );
            return error(span);
        };
        let node = self.positional(node, None);
        let (system, kind) = match self.infer.resolve(&node.ty) {
            Ty::Kind(system, kind) => (system, kind),
            Ty::Error => return error(span),
            other => {
                let message = format!(
                    "`threads` needs a node of a known kind, but this is of type `{}`",
                    self.show(&other)
                );
                self.error(codes::V0419, node.span, message);
                return error(span);
            }
        };
        let declared = &self.checker.program.systems[system];
        if declared.transformed.is_some() || declared.is_node || self.checker.declared.systems.is_empty() {
            let report = Diagnostic::error(codes::V0419, span, "`threads` cannot be used here");
            self.report(
                report.note("use it in a function or a property of the system that declares the node"),
            );
            return error(span);
        }
        let Some(names) = self.wait_names(names) else { return error(span) };
        let Some(rewritten) = self.checker.rewritten(system) else { return error(span) };
        let places = rewritten.written.as_ref().map(|it| it.places.clone()).unwrap_or_default();
        let named = places.named(kind, &names);
        if named.is_empty() {
            // A program with errors is not rewritten.
            if !self.checker.foresight.is_late || !self.checker.diagnostics.iter().any(Diagnostic::is_error) {
                self.report(no_such_wait(
                    span,
                    &self.checker.program.systems[system].members.kinds[kind].name,
                    &places,
                    kind,
                ));
            }
            return error(span);
        }
        let list = self.checker.thread_list(span, (system, kind), &places, &named);
        self.call_of_view(span, list, node)
    }

    /// Reports what is neither a string nor the number after one.
    fn wait_names(&mut self, args: &[ast::Arg]) -> Option<Vec<WaitName>> {
        let mut names: Vec<WaitName> = Vec::new();
        for arg in args {
            match (&self.positional(arg, None).kind, names.last_mut()) {
                (ExprKind::Str(text), _) => {
                    names.push(WaitName { text: on_one_line(text).into(), number: None })
                }
                (ExprKind::Int(number @ 1..), Some(WaitName { number: own @ None, .. })) => {
                    *own = Some(*number as usize)
                }
                (ExprKind::Error, _) => return None,
                _ => {
                    let report = Diagnostic::error(
                        codes::V0419,
                        arg.span,
                        "the first words of a wait are expected here, in quotes",
                    );
                    self.report(report.note("if several waits begin with these words, select one by its number, starting at 1: `threads(n, \"yield\", 2)`"));
                    return None;
                }
            }
        }
        Some(names)
    }

    /// `t.requests()` or `t.answers()`, if this is one.
    pub(crate) fn packets_of_thread(
        &mut self,
        span: Span,
        thread: &Expr,
        name: &ast::Name,
        args: &[ast::Arg],
    ) -> Option<Expr> {
        let Ty::Data(record, _) = self.infer.shallow(&thread.ty) else { return None };
        let at = ["requests", "answers"].iter().position(|it| *it == name.text)?;
        let packets = self.checker.program.thread_views.iter().find(|it| it.record == record)?.packets;
        self.call_args(&format!("`{}`", name.text), span, &[], args);
        let Some(packets) = packets else {
            let report =
                Diagnostic::error(codes::V0419, name.span, "these threads do not all wait for the same call");
            self.report(report.note("name the wait for the call: `threads(n, \"await Db.Read\")`"));
            return Some(error(span));
        };
        Some(self.call_of_view(span, packets[at], thread.clone()))
    }

    /// In a property: the pattern for a request, if it names a call and no message, or a call with its kind.
    pub(crate) fn request_pattern(&mut self, pattern: &ast::Pattern, ty: &Ty) -> Option<Pattern> {
        let (ast::PatternKind::Constructor { qualifier, name, args, rest }, Owner::System(id)) =
            (&pattern.kind, self.env.owner)
        else {
            return None;
        };
        let (owner, system) = (self.env.owner, &self.checker.program.systems[id]);
        let reads_world = matches!(self.env.context, Context::World | Context::Monitor | Context::Fn);
        if !reads_world
            || !matches!(self.infer.shallow(ty), Ty::Message | Ty::Error)
            || system.transformed.is_some()
        {
            return None;
        }
        let server = match qualifier {
            Some(kind) if self.type_named(&kind.text).is_none() => {
                Some(*self.checker.owner(owner)?.kinds.get(&kind.text)?)
            }
            None if self.checker.events_named(owner, &name.text)[0].is_none() => None,
            _ => return None,
        };
        let calls = system
            .members
            .calls
            .iter()
            .filter(|it| it.request.name == name.text && server.is_none_or(|kind| kind == it.kind));
        let kinds = Vec::from_iter(calls.map(|it| it.kind));
        if let [first, _, ..] = kinds[..] {
            let whole = format!("{}.{}", system.members.kinds[first].name, name.text);
            let report = Diagnostic::error(
                codes::V0420,
                name.span,
                format!("several nodes have a call `{}`", name.text),
            );
            self.report(report.fix(format!("say which one is meant: `{whole}`"), name.span, whole));
        }
        let (kind, known) = (*kinds.first()?, self.checker.rewritten(id).map(|it| it.members.clone()));
        let tag = known.and_then(|members| {
            let at = members.calls.iter().position(|it| it.kind == kind && it.request.name == name.text)?;
            Some(members.first_request() + 2 * at as u32)
        });
        let members = self.checker.members(owner)?;
        let request = members.calls[self.checker.call_named(owner, kind, &name.text)?].request.clone();
        self.checker.refer(name.span, request.span);
        let fields = self.fields_of_call(pattern.span, &request, args.as_deref().unwrap_or_default(), *rest);
        if tag.is_none() && self.checker.foresight.earlier.is_some() {
            self.error(codes::V0420, name.span, format!("no node makes the call `{}`", name.text));
        }
        Some(tag.map_or(crate::build::wildcard(pattern.span, Ty::Message), |tag| {
            crate::build::ctor_pattern(pattern.span, Ty::Message, crate::hir::CtorRef::Message(tag), fields)
        }))
    }
}

fn no_such_wait(span: Span, name: &str, places: &WaitPlaces, kind: KindId) -> Diagnostic {
    let texts = BTreeSet::from_iter(
        places.of(kind).flat_map(|it| &it.1.levels).map(|it| (it.span, it.text.as_str())),
    );
    if texts.is_empty() {
        return Diagnostic::error(codes::V0419, span, format!("`{name}` never waits"));
    }
    let more = if texts.len() > LISTED_MAX { ", among others" } else { "" };
    Diagnostic::error(codes::V0419, span, format!("no thread of `{name}` waits there"))
        .note(format!("it waits at {}{more}", listed(texts.iter().map(|it| it.1).take(LISTED_MAX))))
        .note("for nested waits, first name the `await` of the proc, and then the wait inside that proc")
}
