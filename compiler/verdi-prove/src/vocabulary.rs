//! What invariants can speak of: facts about nodes and packets in flight, with the text that says each in Verdi.

mod guards;
mod positions;
mod quantities;
mod rings;
mod somebody;
mod template;
mod values;
mod votes;

use crate::evaluator::world::{Route, routes};
use crate::packet_rules::repeats_packets;
use crate::structure::{
    OrderOfLists, handler_parts, invariant_parts, is_ring, occurrences, preorder_with_calls,
};
pub(crate) use quantities::quantities;
use somebody::parts_of_exists;
use std::collections::BTreeSet;
pub(crate) use template::{Element, Fact, FieldFact, Named, PacketVariable, Template, Term, renamed};
use template::{PACKETS, words};
use verdi_core::{Durability, KindId, Op, PacketStore, Surface};
use verdi_hir::hir::{self, CtorRef, Expr, ExprKind, NetworkId, Ty};
use verdi_hir::visit::TreeNode;
pub(crate) use votes::votes;

const NODES: [&str; 8] = ["a", "b", "c", "d", "e", "f", "g", "h"];
/// The most nodes of a template that has no packets.
pub(crate) const FREE_MAX: usize = 3;
/// The most facts of a template.
const FACTS_MAX: usize = 120;
/// The most kinds of packets in a system for which pairs of packets are looked at.
const PAIRS_MAX: usize = 5;

/// The templates for a system: up to three nodes, an int in a collection of a node with up to one more node, a packet with up to
/// one more node, and two packets.
pub(crate) fn templates(
    program: &hir::Program,
    system: &hir::System,
    network: &hir::Network,
) -> Vec<Template> {
    let vocabulary = Vocabulary::new(program, system, network);
    let kinds = system.members.kinds.iter();
    let open: Vec<KindId> = kinds.filter(|(_, kind)| kind.count.is_some()).map(|(id, _)| id).collect();
    let template = |packets: &[Route], free: &[KindId]| {
        vocabulary.template(packets, free, None, Vocabulary::expressions)
    };
    let mut templates = vec![template(&[], &[])];
    templates.extend(open.iter().map(|kind| template(&[], &[*kind])));
    for (position, kind) in open.iter().enumerate() {
        templates.extend(open[position..].iter().map(|other| template(&[], &[*kind, *other])));
    }
    for (position, kind) in open.iter().enumerate() {
        for (next, other) in open.iter().enumerate().skip(position) {
            for last in &open[next..] {
                templates.push(vocabulary.template(
                    &[],
                    &[*kind, *other, *last],
                    None,
                    Vocabulary::relations,
                ));
            }
        }
    }
    for (owner, kind) in &system.members.kinds {
        let first: Vec<KindId> = open.iter().copied().filter(|kind| *kind == owner).collect();
        for collection in kind.fields.values().filter(|field| has_ints(&field.ty)) {
            let others = open.iter().map(|other| [first.as_slice(), &[*other]].concat());
            templates.extend([first.clone()].into_iter().chain(others).map(|free| {
                vocabulary.template(&[], &free, Some((owner, collection)), Vocabulary::expressions)
            }));
        }
    }
    let routes: Vec<Route> = vocabulary.routes.iter().copied().collect();
    for route in &routes {
        templates.push(template(&[*route], &[]));
        templates.extend(open.iter().map(|kind| template(&[*route], &[*kind])));
    }
    if routes.len() <= PAIRS_MAX {
        for (position, route) in routes.iter().enumerate() {
            templates.extend(routes[position..].iter().map(|other| template(&[*route, *other], &[])));
        }
    }
    for kind in open.iter().filter(|kind| is_ring(program, system, **kind)) {
        for route in routes.iter().filter(|(_, from, to)| [from, to] == [kind; 2]) {
            for free in [&[*kind][..], &[*kind; 2]] {
                templates.push(vocabulary.template(&[*route], free, None, Vocabulary::round));
            }
        }
    }
    templates
}

/// For each number that nodes store or send that it is not negative. The search does not find these, because small instances
/// have no other numbers.
pub(crate) fn signs(members: &hir::Members) -> Vec<String> {
    let mut texts = Vec::new();
    for kind in members.kinds.values() {
        for field in kind.fields.values().filter(|field| field.ty == Ty::Int) {
            texts.push(match kind.count {
                Some(_) => format!("forall a in {}: a.{} >= 0", kind.name, field.name),
                None => format!("{}.{} >= 0", kind.name, field.name),
            });
        }
    }
    for message in &members.messages {
        for position in (0..message.fields.len()).filter(|position| message.fields[*position].1 == Ty::Int) {
            let name = |at| if at == position { "v" } else { "_" };
            let fields: Vec<&str> = (0..message.fields.len()).map(name).collect();
            texts.push(format!(
                "forall p in packets: p.body is {}({}) ==> v >= 0",
                message.name,
                fields.join(", ")
            ));
        }
    }
    texts
}

/// Something that a fact can name: a node or a field of a message.
struct Name {
    text: String,
    ty: Ty,
    node: Option<(Term, KindId)>,
    /// Whether it can be the same node as another variable.
    may_coincide: bool,
}

impl Name {
    /// Whether it is a variable for a node.
    fn is_variable(&self) -> bool {
        matches!(self.node, Some((Term::Variable(_), _)))
    }
}

/// What can be said of a system.
pub(crate) struct Vocabulary<'a> {
    program: &'a hir::Program,
    system: &'a hir::System,
    network: &'a hir::Network,
    routes: BTreeSet<Route>,
    order_of_lists: OrderOfLists,
}

impl<'a> Vocabulary<'a> {
    pub(crate) fn new(program: &'a hir::Program, system: &'a hir::System, network: &'a hir::Network) -> Self {
        let order_of_lists = OrderOfLists::of(program, system);
        Self { program, system, network, routes: routes(&system.members), order_of_lists }
    }
}

impl Vocabulary<'_> {
    /// A template about some packets, further nodes, and an int in a collection of the first of these or of the only node of a kind, with
    /// the facts that `expressions` gives.
    fn template(
        &self,
        packets: &[Route],
        free: &[KindId],
        collection: Option<(KindId, &hir::Field)>,
        expressions: fn(&Self, &[Name]) -> Vec<String>,
    ) -> Template {
        let kinds = &self.system.members.kinds;
        let mut template = Template {
            nodes: Vec::new(),
            free: free.len(),
            packets: Vec::new(),
            element: None,
            facts: Vec::new(),
            expressions: Vec::new(),
        };
        let mut names: Vec<Name> = Vec::new();
        let add_node = |template: &mut Template, names: &mut Vec<Name>, text: String, kind: KindId| {
            let term = Term::Variable(template.nodes.len());
            template.nodes.push((text.clone(), kind));
            let may_coincide = !packets.is_empty();
            names.push(Name { text, ty: self.kind_ty(kind), node: Some((term, kind)), may_coincide });
            term
        };
        for (position, (message, from, to)) in packets.iter().enumerate() {
            let end = |template: &mut Template, names: &mut Vec<Name>, kind: KindId| {
                if kinds[kind].count.is_none() {
                    return Term::Single(kind);
                }
                let name = NODES[template.nodes.len()].to_owned();
                add_node(template, names, name, kind)
            };
            let (src, dst) = (end(&mut template, &mut names, *from), end(&mut template, &mut names, *to));
            let mut fields = Vec::new();
            for (at, (_, ty)) in self.system.members.messages[*message as usize].fields.iter().enumerate() {
                let text = format!("{}{}", ["v", "w"][position], at + 1);
                fields.push(text.clone());
                match ty {
                    Ty::Kind(_, kind) if kinds[*kind].count.is_some() => {
                        add_node(&mut template, &mut names, text, *kind);
                    }
                    ty => names.push(Name { text, ty: ty.clone(), node: None, may_coincide: false }),
                }
            }
            let others = |end: fn(&Route) -> KindId, kind: KindId| {
                self.routes.iter().any(|route| route.0 == *message && end(route) != kind)
            };
            let ambiguous = [others(|route| route.1, *from), others(|route| route.2, *to)];
            template.packets.push(PacketVariable { message: *message, src, dst, fields, ambiguous });
        }
        for kind in free {
            let name = NODES[template.nodes.len()].to_owned();
            add_node(&mut template, &mut names, name, *kind);
        }
        if self.counts_copies() {
            for (position, name) in PACKETS.iter().enumerate().take(packets.len()) {
                let text = format!("count(r in packets if r == {name}) > 1");
                template.facts.push((Fact::Several(position), text));
            }
        }
        if !packets.is_empty() {
            for (one, (name, kind)) in template.nodes.iter().enumerate() {
                for (other, (other_name, other_kind)) in template.nodes.iter().enumerate().skip(one + 1) {
                    if kind == other_kind {
                        template.facts.push((Fact::Same(one, other), format!("{name} == {other_name}")));
                    }
                }
            }
        }
        if let Some((owner, field)) = collection {
            let owner = if kinds[owner].count.is_some() { NODES[0] } else { &kinds[owner].name };
            let element =
                Element { of: format!("{owner}.{}", field.name), is_key: matches!(field.ty, Ty::Map(..)) };
            names.push(Name { text: Element::NAME.into(), ty: Ty::Int, node: None, may_coincide: false });
            template.expressions.push(element.is_there());
            template.element = Some(element);
        }
        let singles = kinds.iter().filter(|(_, kind)| kind.count.is_none());
        names.extend(singles.map(|(id, kind)| Name {
            text: kind.name.to_string(),
            ty: self.kind_ty(id),
            node: Some((Term::Single(id), id)),
            may_coincide: false,
        }));
        let mut expressions = expressions(self, &names);
        expressions.retain(|text| !template.expressions.contains(text));
        for text in expressions.into_iter().take(FACTS_MAX - template.facts.len()) {
            template.facts.push((Fact::Holds(template.expressions.len()), text.clone()));
            template.expressions.push(text);
        }
        if packets.is_empty() && free.len() < FREE_MAX && collection.is_none() {
            self.packets(&names, &mut template);
            template.facts.truncate(FACTS_MAX);
        }
        template
    }

    fn kind_ty(&self, kind: KindId) -> Ty {
        let systems = self.program.systems.iter();
        let id = systems.into_iter().find(|(_, system)| std::ptr::eq(*system, self.system)).map(|(id, _)| id);
        id.map_or(Ty::Node, |id| Ty::Kind(id, kind))
    }

    /// All facts about these that are expressions.
    fn expressions(&self, names: &[Name]) -> Vec<String> {
        let mut facts = Vec::new();
        let mut ints: Vec<String> = Vec::new();
        for (position, name) in names.iter().enumerate() {
            let Some((_, kind)) = name.node else {
                if name.ty == Ty::Int {
                    ints.push(name.text.clone());
                } else {
                    self.value(&name.text, &name.ty, &names[position + 1..], &mut facts, &mut ints);
                }
                continue;
            };
            for field in self.system.members.kinds[kind].fields.values() {
                self.value(&format!("{}.{}", name.text, field.name), &field.ty, names, &mut facts, &mut ints);
            }
            if self.has_passing_timers(kind) {
                facts.push(format!("timers({}).is_empty()", name.text));
            }
            if self.forgets_a_part(kind) {
                facts.extend(self.sets_of_nodes().map(|set| format!("{} in {set}", name.text)));
            }
            facts.extend(self.guards(kind).into_iter().map(|guard| guard.replace('\0', &name.text)));
            facts.extend(self.guards_about_numbers(kind, &name.text, names));
        }
        facts.extend(self.equal_bools(names));
        facts.extend(self.earlier(names));
        // Of nodes in an order, those that others name say more than that somebody exists.
        if self.names_ordered() {
            facts.extend(self.positions(names));
        } else {
            facts.extend(self.somebody(names));
            facts.extend(self.order(names));
        }
        let numbers = self.numbers(names);
        if numbers.is_empty() {
            facts.extend(ints.iter().map(|one| format!("{one} == 0")));
        }
        ints.extend(numbers);
        let own = ints.clone();
        ints.extend(self.extremes());
        facts.extend(compared(&ints));
        if self.has_successors() {
            let pairs = own.iter().flat_map(|one| own.iter().map(move |other| (one, other)));
            facts.extend(
                pairs.filter(|(one, other)| one != other).map(|(one, other)| format!("{one} + 1 < {other}")),
            );
        }
        facts
    }

    /// Whether nodes of a kind have timers that are not always armed.
    fn has_passing_timers(&self, kind: KindId) -> bool {
        let members = &self.system.members;
        members.kinds[kind].timers.iter().any(|timer| !members.timers[*timer as usize].every)
    }

    /// Whether nodes of a kind lose a part of their state in a crash. What holds between the parts may then depend on whether a node is down.
    fn forgets_a_part(&self, kind: KindId) -> bool {
        let fields = || self.system.members.kinds[kind].fields.values();
        [Durability::Durable, Durability::Volatile]
            .into_iter()
            .all(|durability| fields().any(|field| field.durability == durability))
    }

    /// The network's sets of nodes, such as those that are down. An invariant can name one only if all networks of the program have it.
    fn sets_of_nodes(&self) -> impl Iterator<Item = &str> {
        let has = |network: NetworkId, set: &hir::NetVar| {
            self.program.networks[network].vars.iter().any(|var| (&var.name, &var.ty) == (&set.name, &set.ty))
        };
        let networks = || {
            let checks = self.program.checks.iter().filter_map(|check| check.network);
            checks.chain(self.program.tests.iter().filter_map(|test| test.network))
        };
        let sets = self.network.vars.iter().filter(|var| var.ty == Ty::Set(Box::new(Ty::Node)));
        sets.filter(move |set| networks().all(|network| has(network, set))).map(|set| set.name.as_str())
    }

    /// For each number that nodes store, which of two nodes has the lower one, if handlers compare positions: logical clocks are
    /// ordered in this way.
    fn earlier(&self, names: &[Name]) -> Vec<String> {
        if self.compared_kinds().is_empty() {
            return Vec::new();
        }
        let mut facts = Vec::new();
        let variables: Vec<&Name> = names.iter().filter(|name| name.is_variable()).collect();
        for (position, one) in variables.iter().enumerate() {
            for other in variables[position + 1..].iter().filter(|other| other.ty == one.ty) {
                let Some((_, kind)) = one.node else { continue };
                let fields = self.system.members.kinds[kind].fields.values();
                let (a, b) = (&one.text, &other.text);
                facts.extend(fields.filter(|field| field.ty == Ty::Int).map(|field| {
                    let f = &field.name;
                    format!("({a}.{f} < {b}.{f} || {a}.{f} == {b}.{f} && {a}.index < {b}.index)")
                }));
            }
        }
        facts
    }

    /// Whether handlers or invariants look for the number after another one, or send it.
    fn has_successors(&self) -> bool {
        let is_successor = |expr: &Expr| match &expr.kind {
            ExprKind::Op(Op::Add, args) => args.iter().any(|arg| matches!(arg.kind, ExprKind::Int(1))),
            _ => false,
        };
        let uses_one = |expr: &ExprKind| match expr {
            ExprKind::Op(Op::Eq | Op::Ne | Op::Lt | Op::Le | Op::Gt | Op::Ge, sides) => {
                sides.iter().any(is_successor)
            }
            ExprKind::Make(CtorRef::Message(_), fields) => fields.iter().any(is_successor),
            _ => false,
        };
        let mut found = false;
        let parts = handler_parts(self.system).chain(invariant_parts(self.system));
        preorder_with_calls(self.program, parts, |it| {
            found |= matches!(it, TreeNode::Expr(expr) if uses_one(&expr.kind));
        });
        found
    }

    /// Which `bool`s are equal, if handlers compare some: so a bit in a message is compared with the state of a node.
    fn equal_bools(&self, names: &[Name]) -> Vec<String> {
        let compares = |expr: &ExprKind| match expr {
            ExprKind::Op(Op::Eq | Op::Ne, sides) => {
                sides.iter().all(|side| side.ty == Ty::Bool && !matches!(side.kind, ExprKind::Bool(_)))
            }
            _ => false,
        };
        if occurrences(self.program, self.system, compares) == 0 {
            return Vec::new();
        }
        let mut bools: Vec<String> = Vec::new();
        for name in names {
            match name.node {
                Some((_, kind)) => {
                    let fields = self.system.members.kinds[kind].fields.values();
                    let fields = fields.filter(|field| field.ty == Ty::Bool);
                    bools.extend(fields.map(|field| format!("{}.{}", name.text, field.name)));
                }
                None if name.ty == Ty::Bool => bools.push(name.text.clone()),
                None => {}
            }
        }
        let pairs =
            bools.iter().enumerate().flat_map(|(at, one)| bools[at + 1..].iter().map(move |it| (one, it)));
        pairs.map(|(one, other)| format!("{one} == {other}")).collect()
    }

    /// All facts that are about two nodes or more.
    fn relations(&self, names: &[Name]) -> Vec<String> {
        let nodes: Vec<&str> =
            names.iter().filter(|it| it.is_variable()).map(|it| it.text.as_str()).collect();
        let mut facts = self.expressions(names);
        facts.retain(|fact| {
            let named: BTreeSet<&str> = words(fact).filter(|word| nodes.contains(word)).collect();
            named.len() > 1 && parts_of_exists(fact).is_none()
        });
        facts
    }

    /// Whether it matters how many copies of a packet are in flight. If any packet can be repeated, there can always be more.
    fn counts_copies(&self) -> bool {
        self.network.packets != PacketStore::Set && !repeats_packets(self.network)
    }

    /// Facts about packets between the nodes of a template.
    fn packets(&self, names: &[Name], template: &mut Template) {
        let members = &self.system.members;
        for (message, from, to) in &self.routes {
            let variant = &members.messages[*message as usize];
            let of = |wanted: KindId| {
                let nodes = names.iter().filter_map(|name| Some((name.node?, name.text.as_str())));
                nodes.filter(move |((_, kind), _)| *kind == wanted).map(|((term, _), text)| (term, text))
            };
            // For each field what can be said of it, and how.
            let mut rows: Vec<(Vec<FieldFact>, Vec<String>)> = vec![(Vec::new(), Vec::new())];
            for (_, ty) in &variant.fields {
                let values = self.values(ty).unwrap_or_default();
                let mut facts: Vec<(FieldFact, String)> =
                    values.into_iter().enumerate().map(|(at, text)| (FieldFact::Is(at), text)).collect();
                if let Ty::Kind(_, kind) = ty {
                    facts.extend(of(*kind).map(|(term, name)| (FieldFact::Node(term), name.to_owned())));
                }
                // What has neither a few values nor a name is for templates with packets.
                let extended = rows.iter().flat_map(|(row, texts)| {
                    facts.iter().map(move |(fact, text)| {
                        let row = row.iter().chain([fact]).cloned().collect();
                        (row, texts.iter().chain([text]).cloned().collect())
                    })
                });
                rows = extended.collect();
            }
            for (src, src_name) in of(*from) {
                for (dst, dst_name) in of(*to) {
                    for (fields, texts) in &rows {
                        let body = match texts.is_empty() {
                            true => variant.name.to_string(),
                            false => format!("{}({})", variant.name, texts.join(", ")),
                        };
                        let condition =
                            format!("p.src == {src_name} && p.dst == {dst_name} && p.body == {body}");
                        let fact = |several| Fact::InFlight {
                            message: *message,
                            src,
                            dst,
                            fields: fields.clone(),
                            several,
                        };
                        template.facts.push((fact(false), format!("(exists p in packets: {condition})")));
                        if self.counts_copies() {
                            let text = format!("count(p in packets if {condition}) > 1");
                            template.facts.push((fact(true), text));
                        }
                    }
                }
            }
        }
    }
}

/// Whether a collection has ints that stand for something.
fn has_ints(ty: &Ty) -> bool {
    matches!(ty, Ty::Set(element) | Ty::List(element) | Ty::Map(element, _) if **element == Ty::Int)
}

/// How each of some numbers compares with the others.
fn compared(ints: &[String]) -> Vec<String> {
    let pairs =
        ints.iter().enumerate().flat_map(|(at, one)| ints[at + 1..].iter().map(move |other| (one, other)));
    pairs.flat_map(|(one, other)| [format!("{one} < {other}"), format!("{one} == {other}")]).collect()
}

/// How tightly an operation holds its operands.
fn precedence(op: Op) -> u8 {
    match op {
        Op::Eq | Op::Ne | Op::Lt | Op::Le | Op::Gt | Op::Ge => 0,
        Op::SetContains | Op::ListContains | Op::MapContains => 0,
        Op::Mul | Op::Div | Op::Rem => 2,
        _ if matches!(op.info().surface, Surface::Operator(_)) => 1,
        _ => 3,
    }
}

/// An operation as it is written, if `text` can write its operands.
fn written(op: Op, args: &[Expr], mut text: impl FnMut(&Expr) -> Option<String>) -> Option<String> {
    let operand = |(position, arg): (usize, &Expr)| {
        let is_loose = match arg.kind {
            ExprKind::Op(inner, _) if position == 0 => precedence(inner) < precedence(op).max(1),
            ExprKind::Op(inner, _) => precedence(inner) <= precedence(op) && precedence(op) < 3,
            ExprKind::And(..) => true,
            _ => false,
        };
        text(arg).map(|text| if is_loose { format!("({text})") } else { text })
    };
    let args: Vec<String> = args.iter().enumerate().map(operand).collect::<Option<_>>()?;
    Some(match (op.info().surface, args.as_slice()) {
        (Surface::Operator(name), [a, b]) if name != "[]" => format!("{a} {name} {b}"),
        (Surface::Method("contains"), [a, element]) => format!("{element} in {a}"),
        (Surface::Method(name), [a, rest @ ..]) => format!("{a}.{name}({})", rest.join(", ")),
        (Surface::Property(name), [a]) => format!("{a}.{name}"),
        _ => return None,
    })
}
