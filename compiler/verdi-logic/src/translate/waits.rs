//! What is likely to hold of calls and waits because of the way in which they are rewritten. Each of these claims is proved before it is
//! used, so none has to be true.
//!
//! Other modules add to what a proof knows of waits:
//!
//! - `verdi-hir/src/waits/unmade.rs` finds the calls that are never made.
//! - `translate/waiting_loops.rs` handles a `for` that waits.
//! - `seen_packets` in `translate/world.rs` gives the packets that properties see.
//! - `translate/step.rs` makes one step for each place of a wait.
//! - `translate/thread_views.rs` translates `threads(…)`.
//! - `verdi-infer/src/threads.rs` and `verdi-infer/src/quorums.rs` propose invariants about threads.

use super::{Translator, World};
use crate::logic::{Sort, Term, all, any, forall};
use crate::transformer::repeats_packets;
use crate::value::{Case, Part, Value, size};
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::FieldRole;
use verdi_hir::hir::{KindId, Quorum, ThreadOrigin, Ty, WaitFor, WaitPlace, WaitPlaces};

/// Any thread of any node of a kind.
#[derive(Clone)]
struct Thread {
    variables: Vec<Term>,
    exists: Term,
    node: Value,
    ticket: Term,
    wait: Value,
}

impl Thread {
    fn at(&self, place: &WaitPlace) -> Option<&Case> {
        self.wait.case(place.ctor)
    }

    fn is_at<'p>(&self, places: impl Iterator<Item = &'p WaitPlace>) -> Term {
        any(places.filter_map(|it| self.at(it)).map(|it| it.when))
    }

    fn always(&self, claim: Term) -> Term {
        forall(&self.variables, self.exists.implies(claim))
    }
}

/// Any request, answer, or thread that owes an answer.
struct Token {
    variables: Vec<Term>,
    exists: Term,
    asker: Value,
    server: Value,
    ticket: Term,
    /// The arguments of the call that it still has, by their positions.
    arguments: BTreeMap<usize, Value>,
}

fn each_token(tokens: &[Token], holds: impl Fn(&Token) -> Term) -> Term {
    all(tokens.iter().map(|it| forall(&it.variables, it.exists.implies(holds(it)))))
}

fn ticket(number: Term) -> Value {
    Value::data(0, vec![number.into()])
}

fn is_of(node: &Value, kind: KindId) -> Term {
    node.case(kind.as_u32()).map_or(Term::FALSE, |it| it.when)
}

struct Facts<'f> {
    translator: &'f Translator<'f>,
    places: &'f WaitPlaces,
    world: &'f World,
}

impl Translator<'_> {
    pub(super) fn wait_places(&self) -> Option<&WaitPlaces> {
        self.problem.system.written.as_deref().filter(|_| !self.has_subject()).map(|it| &it.places)
    }

    /// In four stages, of which each may need the earlier ones: those of each kind, who calls whom, those of
    /// each call, and what ties the tokens of each call to their threads.
    pub(crate) fn facts_of_waits(&self, world: &World) -> Vec<Vec<Vec<Term>>> {
        let Some(places) = self.wait_places() else { return Vec::new() };
        let facts = Facts { translator: self, places, world };
        let calls = BTreeSet::from_iter(places.0.iter().filter_map(WaitPlace::call));
        let of_kinds = self.problem.system.members.kinds.keys().map(|kind| facts.of_kind(kind));
        vec![
            of_kinds.collect(),
            vec![vec![facts.routes()]],
            calls.iter().map(|call| facts.of_call(*call)).collect(),
            calls
                .iter()
                .map(|call| [facts.are_awaited(*call), facts.keep_arguments(*call)].concat())
                .collect(),
        ]
    }

    /// For each kind that waits: whether any node has any ticket, and the number of its last one.
    pub(crate) fn tickets(&self, world: &World) -> Vec<(Term, Term)> {
        let facts = Facts { translator: self, places: &WaitPlaces::default(), world };
        let of_kind = |kind: KindId| {
            let (node, number) = (self.any_node(kind).element, ticket(Term::variable(Sort::Int)));
            let node = &node.cases()[0];
            Some((facts.waits(node)?.table().has(&number), facts.field(node, FieldRole::Tickets)?.term()))
        };
        self.problem.system.members.kinds.keys().filter_map(of_kind).collect()
    }
}

impl Facts<'_> {
    fn field(&self, node: &Case, role: FieldRole) -> Option<Value> {
        let kind = &self.translator.problem.system.members.kinds[KindId::from_u32(node.tag)];
        self.world.read(node, kind.fields.values().position(|it| it.role == role && it.depth == 0)?)
    }

    fn waits(&self, node: &Case) -> Option<Value> {
        self.field(node, FieldRole::Waits)
    }

    /// With fresh variables.
    fn thread_of(&self, nodes: &Part) -> Option<Thread> {
        let number = Term::variable(Sort::Int);
        let (has, wait) = self.waits(&nodes.element.cases()[0])?.table().entry(&ticket(number));
        let variables = [&nodes.variables[..], &[number]].concat();
        Some(Thread {
            variables,
            exists: nodes.guard & has,
            node: nodes.element.clone(),
            ticket: number,
            wait,
        })
    }

    /// That a node is of a kind that makes a call.
    fn is_asker(&self, node: &Value, call: u32) -> Term {
        let askers =
            BTreeSet::from_iter(self.places.0.iter().filter(|it| it.call() == Some(call)).map(|it| it.kind));
        any(askers.into_iter().map(|kind| is_of(node, kind)))
    }

    /// That requests go from the kinds that make a call to the one that has it, and answers go back.
    fn routes(&self) -> Term {
        let members = &self.translator.problem.system.members;
        let is_routed = |packet: &Value, body: &Case| {
            let position = body.tag.checked_sub(members.first_request())?;
            let (call, is_answer) = (position / 2, position as usize % 2);
            let is_served = is_of(&packet.field(1 - is_answer), members.calls.get(call as usize)?.kind);
            Some(body.when.implies(self.is_asker(&packet.field(is_answer), call) & is_served))
        };
        let of_packets =
            self.world.packets.iter().map(Part::opened).map(|Part { variables, guard, element }| {
                let bodies = element.field(2);
                forall(
                    &variables,
                    guard.implies(all(bodies.cases().iter().filter_map(|it| is_routed(&element, it)))),
                )
            });
        let of_threads = self.places.0.iter().filter_map(|place| {
            let (ThreadOrigin::Call(call), thread) =
                (place.origin, self.thread_of(&self.translator.any_node(place.kind))?)
            else {
                return None;
            };
            // One that will never answer has forgotten who has asked.
            let at = thread.at(place).filter(|_| place.reply.is_some())?;
            Some(thread.always(at.when.implies(self.is_asker(at.fields.first()?, call))))
        });
        all(of_packets.chain(of_threads))
    }

    /// That a node has given out a ticket.
    fn is_given(&self, node: &Value, number: Term) -> Term {
        let is_given = |node: &Case| {
            self.field(node, FieldRole::Tickets).map_or(Term::FALSE, |last| number.at_most(last.term()))
        };
        any(node.cases().iter().map(|node| node.when & is_given(node)))
    }

    fn of_kind(&self, kind: KindId) -> Vec<Term> {
        let nodes = self.translator.any_node(kind);
        let (Some(thread), Some(other)) = (self.thread_of(&nodes), self.thread_of(&nodes)) else {
            return Vec::new();
        };
        let places = || self.places.of(kind).map(|it| it.1);
        let mut facts = vec![
            thread.always(self.is_given(&thread.node, thread.ticket)),
            thread.always(thread.is_at(places())),
        ];
        let is_alone = |places: &[&WaitPlace]| {
            let both =
                other.exists & thread.is_at(places.iter().copied()) & other.is_at(places.iter().copied());
            thread.always(forall(&[other.ticket], both.implies(thread.ticket.equals(other.ticket))))
        };
        let own = Vec::from_iter(places());
        for root in own.chunk_by(|a, b| a.root == b.root) {
            match root[0].origin {
                ThreadOrigin::Node => facts.push(is_alone(root)),
                ThreadOrigin::Timer(timer) => {
                    let holds = self.holds_timer(&thread.node.cases()[0], timer);
                    facts.extend([
                        is_alone(root),
                        thread.always(thread.is_at(root.iter().copied()).implies(holds)),
                    ]);
                }
                ThreadOrigin::Call(_) | ThreadOrigin::Event => {}
            }
        }
        if own.iter().all(|it| it.origin == ThreadOrigin::Node) && own.iter().any(|it| it.root != own[0].root)
        {
            facts.push(is_alone(&own));
        }
        // The nodes that are down, whatever a network calls them.
        let vars = self.translator.problem.network.vars.iter().zip(&self.world.vars);
        let sets = vars.filter(|it| it.0.ty == Ty::Set(Box::new(Ty::Node))).filter(|_| !own.is_empty());
        facts.extend(sets.map(|(_, nodes)| thread.always(!nodes.table().has(&thread.node))));
        facts.push(thread.always(all(places().filter_map(|it| self.has_asked_server(&thread, it)))));
        facts.extend(places().flat_map(|place| self.of_quorum(&thread, place)));
        facts
    }

    /// That a timer of a node cannot fire, because its handler waits.
    fn holds_timer(&self, node: &Case, timer: u32) -> Term {
        let members = &self.translator.problem.system.members;
        let held = self.field(node, FieldRole::Held(timer));
        let armed =
            self.world.read(node, members.kinds[KindId::from_u32(node.tag)].fields.len() + timer as usize);
        held.zip(armed).map_or(Term::TRUE, |(held, armed)| {
            held.case(1).map_or(Term::FALSE, |it| it.when) & !armed.term()
        })
    }

    /// That the one node which a thread has asked is of the kind that has the call.
    fn has_asked_server(&self, thread: &Thread, place: &WaitPlace) -> Option<Term> {
        let (WaitFor::Answer(call), at) = (place.until, thread.at(place)?) else { return None };
        let server = self.translator.problem.system.members.calls[call as usize].kind;
        Some(at.when.implies(is_of(&at.fields[place.variables.last()?.field], server)))
    }

    /// Whom a thread has asked, and how many answers it needs.
    fn of_quorum(&self, thread: &Thread, place: &WaitPlace) -> Vec<Term> {
        let (WaitFor::Answers(call, quorum), Some(at)) = (place.until, place.answers) else {
            return Vec::new();
        };
        let server = self.translator.problem.system.members.calls[call as usize].kind;
        let Some(Case { when, fields, .. }) = thread.at(place) else { return vec![Term::TRUE; 3] };
        let (asked, answers, needed) = (fields[at - 1].table(), fields[at].table(), fields[at + 1].term());
        let is_server = |node: &Value| is_of(node, server);
        let each = |parts: Vec<Part>, holds: &dyn Fn(&Value) -> Term| {
            all(parts
                .iter()
                .map(Part::opened)
                .map(|it| forall(&it.variables, it.guard.implies(holds(&it.element)))))
        };
        let are_apart =
            each(asked.keys(), &|it| is_server(it) & !answers.has(it)) & each(answers.keys(), &is_server);
        let is_enough = match quorum {
            Quorum::Majority => self.translator.nodes(server).len().less_than(needed + needed),
            Quorum::All => (size(&asked.keys()) + size(&answers.keys())).at_most(needed),
            Quorum::Count => Term::TRUE,
        };
        let needs_whole_kind = match quorum {
            Quorum::All => self.translator.nodes(server).len().at_most(needed),
            Quorum::Majority | Quorum::Count => Term::TRUE,
        };
        [are_apart, is_enough, needs_whole_kind].map(|it| thread.always(when.implies(it))).into()
    }

    /// With fresh variables, and always in the same order.
    fn tokens(&self, call: u32) -> Vec<Token> {
        let (request, mut tokens) =
            (self.translator.problem.system.members.first_request() + 2 * call, Vec::new());
        for Part { variables, guard, element } in self.world.packets.iter().map(Part::opened) {
            let [source, destination, body] = [0, 1, 2].map(|at| element.field(at));
            let mut add =
                |exists: Term, [asker, server]: [&Value; 2], ticket: &Value, arguments: &[Value]| {
                    let (asker, server, ticket) = (asker.clone(), server.clone(), ticket.field(0).term());
                    tokens.push(Token {
                        variables: variables.clone(),
                        exists: guard & exists,
                        asker,
                        server,
                        ticket,
                        arguments: arguments.iter().cloned().enumerate().collect(),
                    });
                };
            if let Some(Case { when, fields, .. }) = body.case(request)
                && let Some(given) = fields[fields.len() - 1].case(1)
            {
                add(
                    *when & given.when,
                    [&source, &destination],
                    &given.fields[0],
                    &fields[..fields.len() - 1],
                );
            }
            if let Some(Case { when, fields, .. }) = body.case(request + 1) {
                add(*when, [&destination, &source], &fields[fields.len() - 1], &[]);
            }
        }
        let owing = |place: &WaitPlace| {
            let thread = self.thread_of(&self.translator.any_node(place.kind))?;
            let at = thread.at(place)?;
            let reply = at.fields[place.reply?].case(1)?;
            // The first variable of a call is the node that has made it.
            let (asker, ticket) = (at.fields[0].clone(), reply.fields[0].field(1).field(0).term());
            let exists = thread.exists & at.when & reply.when;
            let parameters = &self.translator.problem.system.members.calls[call as usize].request.fields;
            let arguments = parameters.iter().enumerate().filter_map(|(position, (name, ty))| {
                let kept = place.variables.iter().find(|it| it.name == *name && it.ty == *ty)?;
                Some((position, at.fields[kept.field].clone()))
            });
            let arguments: BTreeMap<usize, Value> = arguments.collect();
            Some(Token { variables: thread.variables, exists, asker, server: thread.node, ticket, arguments })
        };
        tokens.extend(
            self.places.0.iter().filter(|it| it.origin == ThreadOrigin::Call(call)).filter_map(owing),
        );
        tokens
    }

    fn of_call(&self, call: u32) -> Vec<Term> {
        let (problem, tokens) = (self.translator.problem, self.tokens(call));
        let mut facts = vec![each_token(&tokens, |it| self.is_given(&it.asker, it.ticket))];
        if problem.system.members.kinds[problem.system.members.calls[call as usize].kind].count.is_some() {
            facts.push(each_token(&tokens, |it| self.is_for_asked(it, call)));
        }
        if !problem.network.rules.iter().any(repeats_packets) {
            let others = self.tokens(call);
            let pairs = (0..tokens.len()).flat_map(|a| (a..tokens.len()).map(move |b| (a, b)));
            facts.push(all(pairs.map(|(a, b)| are_apart(&tokens[a], &others[b], a == b))));
        }
        facts
    }

    /// That a token is at the one node that its thread has asked, if that still waits.
    fn is_for_asked(&self, token: &Token, call: u32) -> Term {
        let places = self.places.0.iter().filter(|it| it.until == WaitFor::Answer(call));
        all(places.filter_map(|place| {
            let at = self.asker_at(token, place)?;
            Some(at.when.implies(at.fields[place.variables.last()?.field].equals(&token.server)))
        }))
    }

    /// When the thread that has asked for a token waits at a place, and what it keeps there.
    fn asker_at(&self, token: &Token, place: &WaitPlace) -> Option<Case> {
        let node = token.asker.case(place.kind.as_u32())?;
        let (has, wait) = self.waits(node)?.table().entry(&ticket(token.ticket));
        let at = wait.case(place.ctor)?;
        Some(Case { when: node.when & has & at.when, ..at.clone() })
    }

    /// That each request of a call has a ticket, and so is a token.
    fn have_tickets(&self, call: u32) -> Term {
        let request = self.translator.problem.system.members.first_request() + 2 * call;
        all(self.world.packets.iter().map(Part::opened).filter_map(|packet| {
            let body = packet.element.field(2);
            let request = body.case(request)?;
            let has_ticket = request.fields.last()?.case(1).map_or(Term::FALSE, |it| it.when);
            Some(forall(&packet.variables, (packet.guard & request.when).implies(has_ticket)))
        }))
    }

    /// For each kind that makes a call: that a thread waits for each of its tokens. This is false if a
    /// timeout, a crash, a quorum or a repeated packet can end the wait first.
    fn are_awaited(&self, call: u32) -> Vec<Term> {
        let problem = self.translator.problem;
        if problem.network.rules.iter().any(repeats_packets) {
            return Vec::new();
        }

        let tokens = self.tokens(call);
        let mut facts = vec![self.have_tickets(call)];
        for kind in problem.system.members.kinds.keys() {
            let places =
                Vec::from_iter(self.places.of(kind).map(|it| it.1).filter(|it| it.call() == Some(call)));
            if places.is_empty() || places.iter().any(|it| it.answers.is_some()) {
                continue;
            }
            facts.push(each_token(&tokens, |token| {
                let askers = places.iter().filter_map(|place| self.asker_at(token, place));
                is_of(&token.asker, kind).implies(any(askers.map(|it| it.when)))
            }));
        }
        facts
    }

    /// If the handler of a call waits: that an argument equals a variable of the thread that has asked, for
    /// each pair of the same type. No invariant can say this, because none can tell whom a handler serves.
    fn keep_arguments(&self, call: u32) -> Vec<Term> {
        if self.places.0.iter().all(|it| it.origin != ThreadOrigin::Call(call)) {
            return Vec::new();
        }

        let tokens = self.tokens(call);
        let parameters = &self.translator.problem.system.members.calls[call as usize].request.fields;
        let mut facts = Vec::new();
        for place in self.places.0.iter().filter(|it| it.call() == Some(call)) {
            for (position, (_, ty)) in parameters.iter().enumerate() {
                for kept in place.variables.iter().filter(|it| it.ty == *ty) {
                    facts.push(each_token(&tokens, |token| {
                        match (self.asker_at(token, place), token.arguments.get(&position)) {
                            (Some(at), Some(argument)) => {
                                at.when.implies(at.fields[kept.field].equals(argument))
                            }
                            _ => Term::TRUE,
                        }
                    }));
                }
            }
        }
        facts
    }
}

/// That two tokens are not for the same ticket and server, unless they are the same one.
fn are_apart(one: &Token, other: &Token, may_be_same: bool) -> Term {
    let is_same =
        all(one.variables.iter().zip(&other.variables).filter(|_| may_be_same).map(|(a, b)| a.equals(*b)));
    let collide =
        one.asker.equals(&other.asker) & one.server.equals(&other.server) & one.ticket.equals(other.ticket);
    let variables = [&one.variables[..], &other.variables].concat();
    forall(&variables, (one.exists & other.exists & collide).implies(Term::bool(may_be_same) & is_same))
}
