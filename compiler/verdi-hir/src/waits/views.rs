//! What properties read of waiting threads. These functions are defined again whenever a system gets other tickets, and have the same
//! values with all of them.

use super::rest::Locals;
use super::{REPLY, Rewriter, Root, Site};
use crate::build::{self, and, ctor_pattern, fresh, get, is, op, pair, wildcard};
use crate::hir::{
    Clauses, Code, CtorRef, Event, Expr, ExprKind, Kept, KindId, Pattern, PatternKind, Program, Span,
    ThreadOrigin, ThreadView, Ty, WaitFor, WaitLevel, WaitPlace, Written,
};
use rustc_hash::FxHashSet;
use smol_str::{SmolStr, format_smolstr};
use verdi_core::Op;

/// What the place is called at which a spawned thread waits for its first step.
const BEGIN: &str = "begin";

impl Rewriter<'_> {
    pub(super) fn origin(&self, event: &Event) -> ThreadOrigin {
        match event {
            Event::Start | Event::Reboot | Event::Down(_) => ThreadOrigin::Node,
            Event::Timeout(Some(timer)) => ThreadOrigin::Timer(*timer),
            Event::Message(Pattern { kind: PatternKind::Ctor(CtorRef::Message(tag), _), .. }, _)
                if *tag >= self.system.first =>
            {
                ThreadOrigin::Call((tag - self.system.first) / 2)
            }
            Event::Input(_) | Event::Message(..) | Event::Timeout(None) => ThreadOrigin::Event,
        }
    }

    /// The waits that have a text in the source are left without one.
    pub(super) fn describe_places(&mut self, kind: KindId) {
        let calls: FxHashSet<Span> = self.system.calls.iter().map(|call| call.span).collect();
        let is_of_guard = |site: &Site| calls.contains(&site.span);
        let sites = (0..self.roots.len())
            .flat_map(|root| self.roots[root].sites.clone().map(move |site| (root, site)));
        let sites = sites.filter(|(_, site)| !is_of_guard(&self.sites[*site]));
        let places = Vec::from_iter(sites.map(|(root, site)| self.described(kind, root, site)));
        self.system.described.extend(places);
    }

    fn described(&self, kind: KindId, root: usize, site: usize) -> WaitPlace {
        let (Root { sites, origin, spawned }, Site { wait, ctor, saved, ghosts, rests, .. }) =
            (&self.roots[root], &self.sites[site]);
        let fields = Vec::from_iter(saved.iter().filter(|it| self.is_in_place(it)));
        let positions = ghosts.move_back(Vec::from_iter(0..self.system.places[*ctor as usize].fields.len()));
        let variables = fields.iter().enumerate().filter(|it| it.1.name != REPLY);
        let mut variables = Vec::from_iter(variables.map(|(at, it)| Kept {
            name: it.name.clone(),
            ty: it.ty.clone(),
            field: positions[at],
            is_ghost: ghosts.0.contains(&at),
        }));
        let mut levels = Vec::from_iter(rests.iter().rev().map(|rest| WaitLevel {
            span: self.kind.procs[rest.proc].span,
            text: SmolStr::default(),
            variables: saved[..rest.saved].iter().filter(|it| it.name != REPLY).count(),
        }));
        let server = |call: u32| Ty::Kind(self.system.id, self.system.calls[call as usize].kind);
        let added = |name: &str, ty: Ty, at: usize| Kept {
            name: name.into(),
            ty,
            field: positions[fields.len() + at],
            is_ghost: false,
        };
        match wait.until {
            WaitFor::Answer(call) => variables.push(added("#asked", server(call), 0)),
            WaitFor::Answers(call, _) => {
                variables.extend([
                    added("#asked", Ty::Set(Box::new(server(call))), 0),
                    added("#needed", Ty::Int, 2),
                ]);
            }
            WaitFor::Proc(_) | WaitFor::Condition | WaitFor::Step => {}
        }
        levels.last_mut().into_iter().for_each(|own| own.variables = variables.len());
        if let Some(name) = spawned {
            if site == sites.start {
                levels.push(WaitLevel { text: BEGIN.into(), ..levels[0].clone() });
                levels[0].variables = 0;
            }
            levels[0].text = format_smolstr!("spawn {name}");
        }
        WaitPlace {
            kind,
            ctor: *ctor,
            until: wait.until,
            levels,
            variables,
            answers: matches!(wait.until, WaitFor::Answers(..)).then(|| positions[fields.len() + 1]),
            reply: fields.iter().position(|it| it.name == REPLY).map(|at| positions[at]),
            root,
            origin: *origin,
        }
    }
}

/// Gives the functions of a view their code. Its system is rewritten.
pub(crate) fn define_view(program: &mut Program, view: &ThreadView) {
    let Some(ticket) = program.systems[view.system].written.as_ref().map(|it| it.ticket) else { return };
    // Proofs know nothing of the order of lists. So none can rest on the order of tickets, which is another in a check.
    program.types[view.record].ctors[0].fields[1].1 = Ty::List(Box::new(Ty::Data(ticket, Vec::new())));
    let Some(written) = program.systems[view.system].written.as_deref() else { return };
    let builder =
        || Builder { program, written, view, span: program.fns[view.list].span, locals: Locals::new() };
    let mut codes = vec![(view.list, builder().threads())];
    if let Some([requests, answers]) = view.packets {
        codes.extend([(requests, builder().requests()), (answers, builder().answers())]);
    }
    codes.into_iter().for_each(|(id, code)| program.fns[id].code = code);
}

struct Builder<'b> {
    program: &'b Program,
    written: &'b Written,
    view: &'b ThreadView,
    span: Span,
    locals: Locals,
}

/// A thread that waits for a call.
struct Asking {
    node: Expr,
    ticket: Expr,
    call: u32,
    /// If it has asked several nodes: that it still waits, which binds those that have not answered, and the answers so far.
    several: Option<(Expr, Expr, Expr)>,
}

/// Each packet in flight, taken for a request or an answer.
struct AnyPacket {
    binder: (Pattern, Expr),
    ends: [Expr; 2],
    ctor: CtorRef,
    /// Without the ticket.
    fields: Vec<Expr>,
    /// Whether it is one of the thread. This binds the fields.
    is_own: Expr,
}

impl Builder<'_> {
    fn fresh(&mut self, ty: Ty) -> (Expr, Pattern) {
        fresh(&mut self.locals, "#part", self.span, ty)
    }

    fn expr(&self, ty: Ty, kind: ExprKind) -> Expr {
        Expr { span: self.span, ty, kind }
    }

    /// With the first variable as its parameter.
    fn code(self, body: Expr) -> Code {
        Code { params: self.locals.keys().take(1).collect(), locals: self.locals, body }
    }

    fn list(&self, element: Expr, binder: (Pattern, Expr), filter: Option<Expr>) -> Expr {
        let clauses = Clauses { binders: vec![binder], filter: filter.map(Box::new) };
        self.expr(Ty::List(Box::new(element.ty.clone())), ExprKind::Comprehension(Box::new(element), clauses))
    }

    fn option(&self, ty: Ty) -> (Ty, [CtorRef; 2]) {
        let option = self.program.builtin.option.unwrap_or_default();
        (Ty::Data(option, vec![ty]), [0, 1].map(|tag| CtorRef::Data(option, tag)))
    }

    fn ticket_ty(&self) -> Ty {
        Ty::Data(self.written.ticket, Vec::new())
    }

    fn record_fields(&self) -> Vec<Ty> {
        self.program.types[self.view.record].ctors[0].fields.iter().map(|it| it.1.clone()).collect()
    }

    /// The waits of a node. `None` if it has no place.
    fn waits(&self, node: &Expr) -> Option<Expr> {
        let kind = &self.program.systems[self.view.system].members.kinds[self.view.kind];
        let field = kind.waits().filter(|_| !self.view.places.is_empty())?;
        Some(self.expr(
            kind.fields[field].ty.clone(),
            ExprKind::NodeField(Box::new(node.clone()), self.view.kind, field),
        ))
    }

    /// A pattern for the places of the view. It binds some fields of each, which `fields` gives by position.
    fn places(&self, binds: &[Pattern], fields: impl Fn(&WaitPlace, &[usize]) -> Vec<usize>) -> Pattern {
        let ty = Ty::Data(self.written.wait, Vec::new());
        let alternative = |(at, variables): &(usize, Vec<usize>)| {
            let place = &self.written.places.0[*at];
            let all = &self.program.types[self.written.wait].ctors[place.ctor as usize].fields;
            let mut patterns = Vec::from_iter(all.iter().map(|it| wildcard(self.span, it.1.clone())));
            fields(place, variables)
                .into_iter()
                .zip(binds)
                .for_each(|(at, binds)| patterns[at] = binds.clone());
            ctor_pattern(self.span, ty.clone(), CtorRef::Data(self.written.wait, place.ctor), patterns)
        };
        let kind = PatternKind::Or(self.view.places.iter().map(alternative).collect());
        Pattern { span: self.span, ty, kind }
    }

    fn threads(mut self) -> Code {
        let (fields, record) = (self.record_fields(), Ty::Data(self.view.record, Vec::new()));
        let node = self.fresh(fields[0].clone()).0;
        let Some(waits) = self.waits(&node) else {
            let none = self.expr(Ty::List(Box::new(record)), ExprKind::List(Vec::new()));
            return self.code(none);
        };
        let (ticket, binds_ticket) = self.fresh(self.ticket_ty());
        let (wait, binds_wait) = self.fresh(Ty::Data(self.written.wait, Vec::new()));
        let (variables, binds): (Vec<_>, Vec<_>) =
            fields[2..].iter().map(|ty| self.fresh(ty.clone())).unzip();
        let places =
            self.places(&binds, |place, all| all.iter().map(|at| place.variables[*at].field).collect());
        let values =
            [vec![node, self.expr(fields[1].clone(), ExprKind::List(vec![ticket]))], variables].concat();
        let thread = self.expr(record, ExprKind::Make(CtorRef::Data(self.view.record, 0), values));
        let body = self.list(thread, (pair(binds_ticket, binds_wait), waits), Some(is(wait, places)));
        self.code(body)
    }

    fn asking(&mut self) -> Asking {
        let (fields, ctor) = (self.record_fields(), CtorRef::Data(self.view.record, 0));
        let thread = self.fresh(Ty::Data(self.view.record, Vec::new())).0;
        let [node, tickets] = [0, 1].map(|at| get(&thread, ctor, at as u32, fields[at].clone()));
        let ticket = op(self.ticket_ty(), Op::ListIndex, vec![tickets, build::int(self.span, 0)]);
        let place = &self.written.places.0[self.view.places[0].0];
        let several = place.answers.zip(self.waits(&node)).map(|(at, waits)| {
            let all = &self.program.types[self.written.wait].ctors[place.ctor as usize].fields;
            let [(asked, binds_asked), (answers, binds_answers)] =
                [at - 1, at].map(|at| self.fresh(all[at].1.clone()));
            let places = self.places(&[binds_asked, binds_answers], |it, _| {
                it.answers.into_iter().flat_map(|at| [at - 1, at]).collect()
            });
            let (ty, [_, some]) = self.option(places.ty.clone());
            let wait = op(ty.clone(), Op::MapGet, vec![waits, ticket.clone()]);
            (is(wait, ctor_pattern(self.span, ty, some, vec![places])), asked, answers)
        });
        Asking { node, ticket, call: place.call().unwrap_or_default(), several }
    }

    fn packet(&mut self, asking: &Asking, is_answer: bool) -> AnyPacket {
        let members = &self.program.systems[self.view.system].members;
        let tag = members.first_request() + 2 * asking.call + u32::from(is_answer);
        let (packet, binds) = self.fresh(Ty::Packet);
        let ends = [0, 1].map(|at| get(&packet, CtorRef::Packet, at, Ty::Node));
        let declared = members.messages[tag as usize].fields.split_last().into_iter().flat_map(|it| it.1);
        let (values, mut patterns): (Vec<_>, Vec<_>) = declared.map(|it| self.fresh(it.1.clone())).unzip();
        let ((ticket, binds_ticket), (ty, [_, some])) =
            (self.fresh(self.ticket_ty()), self.option(self.ticket_ty()));
        patterns.push(if is_answer {
            binds_ticket
        } else {
            ctor_pattern(self.span, ty, some, vec![binds_ticket])
        });
        let body = get(&packet, CtorRef::Packet, 2, Ty::Message);
        let (own, peer) = (ends[usize::from(is_answer)].clone(), ends[usize::from(!is_answer)].clone());
        let tests = [
            op(Ty::Bool, Op::Eq, vec![own, asking.node.clone()]),
            op(Ty::Bool, Op::Eq, vec![ticket, asking.ticket.clone()]),
            self.expr(
                Ty::Bool,
                ExprKind::NodeIs(Box::new(peer.clone()), members.calls[asking.call as usize].kind),
            ),
        ];
        // A check forgets what goes to a node that has answered, or comes from it.
        let is_asked =
            asking.several.iter().map(|it| op(Ty::Bool, Op::SetContains, vec![it.1.clone(), peer.clone()]));
        let is_of_call = is(body, ctor_pattern(self.span, Ty::Message, CtorRef::Message(tag), patterns));
        let is_own = tests.into_iter().chain(is_asked).fold(is_of_call, and);
        let packets = self.expr(Ty::List(Box::new(Ty::Packet)), ExprKind::Packets);
        AnyPacket { binder: (binds, packets), ends, ctor: CtorRef::Message(tag), fields: values, is_own }
    }

    fn finish(self, asking: Asking, all: Expr) -> Code {
        let none = self.expr(all.ty.clone(), ExprKind::List(Vec::new()));
        self.code(match asking.several {
            Some((waits, ..)) => build::either(all.ty.clone(), waits, all, none),
            None => all,
        })
    }

    fn requests(mut self) -> Code {
        let asking = self.asking();
        let AnyPacket { binder, ends: [source, destination], ctor, mut fields, is_own } =
            self.packet(&asking, false);
        let (ty, [none, _]) = self.option(self.ticket_ty());
        fields.push(self.expr(ty, ExprKind::Make(none, Vec::new())));
        let body = self.expr(Ty::Message, ExprKind::Make(ctor, fields));
        let packet = self.expr(Ty::Packet, ExprKind::Make(CtorRef::Packet, vec![source, destination, body]));
        let all = self.list(packet, binder, Some(is_own));
        self.finish(asking, all)
    }

    fn answers(mut self) -> Code {
        let asking = self.asking();
        let AnyPacket { binder, ends: [source, _], mut fields, is_own, .. } = self.packet(&asking, true);
        let server = Ty::Kind(
            self.view.system,
            self.program.systems[self.view.system].members.calls[asking.call as usize].kind,
        );
        let value = fields.pop().unwrap_or_else(|| build::nothing(self.span));
        let value_ty = value.ty.clone();
        let answer = build::tuple(self.span, vec![Expr { ty: server.clone(), ..source }, value]);
        let mut all = self.list(answer, binder, Some(is_own));
        if let Some((_, _, received)) = &asking.several {
            // The type of the stored map allows keys of any kind, but that of the result does not.
            let (peer, binds_peer) = self.fresh(Ty::Node);
            let (value, binds_value) = self.fresh(value_ty);
            let kind = self.program.systems[self.view.system].members.calls[asking.call as usize].kind;
            let is_server = self.expr(Ty::Bool, ExprKind::NodeIs(Box::new(peer.clone()), kind));
            let answer = build::tuple(self.span, vec![Expr { ty: server, ..peer }, value]);
            let binder = (pair(binds_peer, binds_value), received.clone());
            all = op(all.ty.clone(), Op::ListConcat, vec![self.list(answer, binder, Some(is_server)), all]);
        }
        self.finish(asking, all)
    }
}
