//! Facts about the same variables, and the invariants that they make.

use super::somebody::parts_of_exists;
use verdi_core::KindId;
use verdi_hir::hir;

/// A node that a fact is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Term {
    /// A variable of a template, by position.
    Variable(usize),
    /// The only node of its kind.
    Single(KindId),
}

/// A field of a message in a fact.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum FieldFact {
    /// It has a value, such as `true` or `Commit`, given by its position among the values of its type.
    Is(usize),
    /// It is this node.
    Node(Term),
}

/// A fact.
#[derive(Clone, Debug)]
pub(crate) enum Fact {
    /// An expression over the variables: an element of the list in [`Template::probe`].
    Holds(usize),
    /// A packet is in flight, or several copies of it are.
    InFlight { message: u32, src: Term, dst: Term, fields: Vec<FieldFact>, several: bool },
    /// There are several copies of a packet, given by its position.
    Several(usize),
    /// Two variables are the same node.
    Same(usize, usize),
}

/// A packet in flight that a template speaks of.
#[derive(Clone, Debug)]
pub(crate) struct PacketVariable {
    pub(crate) message: u32,
    pub(crate) src: Term,
    pub(crate) dst: Term,
    /// The names of the fields. Those that are nodes are also variables.
    pub(crate) fields: Vec<String>,
    /// Whether this message also has sources, or destinations, of other kinds.
    pub(super) ambiguous: [bool; 2],
}

/// A variable for the ints in a collection of a node.
#[derive(Clone, Debug)]
pub(crate) struct Element {
    /// The collection, such as `a.done`.
    pub(super) of: String,
    /// Whether it is a map, which has the int as a key.
    pub(super) is_key: bool,
}

impl Element {
    /// Its name.
    pub(crate) const NAME: &str = "i";

    /// That the collection has it.
    pub(super) fn is_there(&self) -> String {
        format!("{} in {}", Self::NAME, self.of)
    }
}

/// Facts about the same variables.
#[derive(Clone, Debug)]
pub(crate) struct Template {
    /// The nodes: names and kinds.
    pub(crate) nodes: Vec<(String, KindId)>,
    /// How many of them are not part of a packet.
    pub(crate) free: usize,
    pub(crate) packets: Vec<PacketVariable>,
    pub(crate) element: Option<Element>,
    pub(crate) facts: Vec<(Fact, String)>,
    /// The facts that are expressions. If there is an element, the first one says that it is there.
    pub(super) expressions: Vec<String>,
}

/// The variables that a fact depends on: nodes and packets by position, and whether the element.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Named {
    pub(crate) nodes: Vec<usize>,
    pub(crate) packets: Vec<usize>,
    pub(crate) element: bool,
}

/// The names of packets.
pub(super) const PACKETS: [&str; 2] = ["p", "q"];

/// The two sides of a fact that is nothing but `a < b`.
fn sides(fact: &str) -> Option<(&str, &str)> {
    let is_whole = |side: &str| side.matches('(').count() == side.matches(')').count();
    let (one, other) = fact.split_once(" < ")?;
    (is_whole(one) && is_whole(other) && !fact.contains(['&', '|', ':'])).then_some((one, other))
}

/// The opposite of a comparison as it is usually written, such as `b <= a` for `a < b`.
fn negated(fact: &str) -> Option<String> {
    if let Some((size, "1")) = fact.rsplit_once(" > ") {
        return Some(format!("{size} <= 1"));
    }
    let (one, other) = sides(fact)?;
    Some(format!("{other} <= {one}"))
}

/// Says `a <= b` instead of `a < b || a == b`.
fn join_comparisons(facts: &mut Vec<String>) {
    let Some((position, joined)) = facts.iter().enumerate().find_map(|(position, fact)| {
        let (one, other) = sides(fact)?;
        let same = [format!("{one} == {other}"), format!("{other} == {one}")];
        facts
            .iter()
            .any(|it| same.contains(it))
            .then(|| (position, [one, other, &same[0], &same[1]].map(str::to_owned)))
    }) else {
        return;
    };
    let [one, other, same, reversed] = joined;
    facts[position] = format!("{one} <= {other}");
    facts.retain(|fact| *fact != same && *fact != reversed);
}

pub(super) fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|it: char| !it.is_alphanumeric() && it != '_')
}

/// A text with another name for a variable.
pub(crate) fn renamed(text: &str, old: &str, new: &str) -> String {
    let mut result = String::new();
    let mut rest = text;
    while let Some(at) = rest.find(old) {
        let (before, after) = (&rest[..at], &rest[at + old.len()..]);
        result += before;
        let is_part = |it: char| it.is_alphanumeric() || it == '_';
        // A field can have the same name.
        let is_other = result.ends_with(|it| is_part(it) || it == '.') || after.starts_with(is_part);
        result += if is_other { old } else { new };
        rest = after;
    }
    result + rest
}

impl Template {
    /// A property with all expressions, so that the type checker can read them.
    pub(crate) fn probe(&self, members: &hir::Members) -> String {
        let list = self.expressions.join(", ");
        let list = format!("[{}].is_empty()", if list.is_empty() { "true" } else { &list });
        self.quantified(members, &|_| true, list, "", None)
    }

    /// An invariant: one of these facts holds, or does not, as its second part says.
    pub(crate) fn clause(&self, members: &hir::Members, literals: &[(usize, bool)]) -> String {
        let same = literals.iter().enumerate().find_map(|(at, (fact, holds))| match self.facts[*fact].0 {
            Fact::Same(one, other) if !holds && !self.is_payload(&self.nodes[other].0) => {
                Some((at, one, other))
            }
            _ => None,
        });
        if let Some((at, one, other)) = same {
            let others = [&literals[..at], &literals[at + 1..]].concat();
            return self.with_one_name(one, other).clause(members, &others);
        }
        let text = |(fact, _): &(usize, bool)| self.facts[*fact].1.clone();
        let mut premises: Vec<String> = literals.iter().filter(|(_, holds)| !holds).map(text).collect();
        // That something follows if somebody exists is said of everybody: this is easier to read and to prove.
        let somebody = premises.iter_mut().find_map(|premise| {
            let (kind, claim) = parts_of_exists(premise)?;
            let binder = format!("z in {kind}");
            *premise = claim.to_owned();
            Some(binder)
        });
        let mut conclusions: Vec<String> = literals.iter().filter(|(_, holds)| *holds).map(text).collect();
        conclusions.extend(self.different().map(|(one, other)| format!("{one} == {other}")));
        if let [one, other] = self.packets.as_slice()
            && one.message == other.message
        {
            conclusions.push(format!("{} == {}", PACKETS[0], PACKETS[1]));
        }
        let bound =
            if conclusions.is_empty() { premises.iter().position(|it| negated(it).is_some()) } else { None };
        conclusions.extend(bound.and_then(|position| negated(&premises.remove(position))));
        join_comparisons(&mut conclusions);
        let facts = [premises.join(" && "), conclusions.join(" || ")].join(" ");
        let used = |name: &str| words(&facts).any(|word| word == name);
        self.quantified(members, &used, conclusions.join(" || "), &premises.join(" && "), somebody)
    }

    /// The same, where a node has the name of another one.
    fn with_one_name(&self, one: usize, other: usize) -> Self {
        let mut merged = self.clone();
        let (name, old) = (&self.nodes[one].0, &self.nodes[other].0);
        merged.nodes[other].0.clone_from(name);
        merged.facts.iter_mut().for_each(|(_, text)| *text = renamed(text, old, name));
        merged
    }

    /// Whether a variable is a field of a message.
    fn is_payload(&self, name: &str) -> bool {
        self.packets.iter().any(|packet| packet.fields.iter().any(|field| field == name))
    }

    /// What a fact depends on.
    pub(crate) fn named(&self, fact: usize) -> Named {
        let (fact, text) = &self.facts[fact];
        let is_named = |name: &str| words(text).any(|word| word == name);
        let mut nodes: Vec<usize> =
            (0..self.nodes.len()).filter(|node| is_named(&self.nodes[*node].0)).collect();
        if let Fact::Same(one, other) = fact {
            nodes = vec![*one, *other];
        }
        let packets = self.packets.iter().zip(PACKETS).enumerate().filter(|(_, (packet, name))| {
            is_named(name) || packet.fields.iter().any(|field| is_named(field))
        });
        let packets = packets.map(|(position, _)| position).collect();
        Named { nodes, packets, element: is_named(Element::NAME) }
    }

    /// The pairs of variables that stand for different nodes: without packets, all of the same kind.
    fn different(&self) -> impl Iterator<Item = (&str, &str)> {
        let nodes = if self.packets.is_empty() { self.nodes.as_slice() } else { &[] };
        nodes.iter().enumerate().flat_map(|(position, (one, kind))| {
            let others = nodes[position + 1..].iter().filter(move |(_, other)| other == kind);
            others.map(move |(other, _)| (one.as_str(), other.as_str()))
        })
    }

    fn quantified(
        &self,
        members: &hir::Members,
        used: &dyn Fn(&str) -> bool,
        conclusion: String,
        premises: &str,
        somebody: Option<String>,
    ) -> String {
        let mut binders: Vec<String> =
            PACKETS.iter().take(self.packets.len()).map(|name| format!("{name} in packets")).collect();
        let mut conditions = Vec::new();
        let tells = |position: usize| {
            self.packets.iter().any(|packet| {
                let ends = [packet.src, packet.dst].into_iter().zip(packet.ambiguous);
                ends.into_iter().any(|(end, ambiguous)| ambiguous && end == Term::Variable(position))
            })
        };
        let is_shared = |name: &str| self.nodes.iter().filter(|(other, _)| other == name).count() > 1;
        let named = |position: usize| {
            let name = &self.nodes[position].0;
            used(name) || tells(position) || is_shared(name)
        };
        for (position, (name, kind)) in self.nodes.iter().enumerate() {
            let is_new = self.nodes[..position].iter().all(|(other, _)| other != name);
            if is_new && !self.is_payload(name) && (named(position) || self.packets.is_empty()) {
                binders.push(format!("{name} in {}", members.kinds[*kind].name));
            }
        }
        if let Some(element) = self.element.as_ref().filter(|_| used(Element::NAME)) {
            let name = if element.is_key { format!("({}, _)", Element::NAME) } else { Element::NAME.into() };
            binders.push(format!("{name} in {}", element.of));
        }
        binders.extend(somebody);
        for (name, packet) in PACKETS.iter().zip(&self.packets) {
            let message = &members.messages[packet.message as usize].name;
            let fields: Vec<&str> =
                packet.fields.iter().map(|field| if used(field) { field.as_str() } else { "_" }).collect();
            conditions.push(match fields.is_empty() {
                true => format!("{name}.body == {message}"),
                false => format!("{name}.body is {message}({})", fields.join(", ")),
            });
            for (end, term, ambiguous) in
                [("src", packet.src, packet.ambiguous[0]), ("dst", packet.dst, packet.ambiguous[1])]
            {
                match term {
                    Term::Variable(position) if named(position) => {
                        conditions.push(format!("{name}.{end} == {}", self.nodes[position].0));
                    }
                    Term::Single(kind) if ambiguous => {
                        conditions.push(format!("{name}.{end} == {}", members.kinds[kind].name));
                    }
                    Term::Variable(_) | Term::Single(_) => {}
                }
            }
        }
        if !premises.is_empty() {
            conditions.push(premises.to_owned());
        }
        let conditions = conditions.join(" && ");
        let claim = match (conditions.is_empty(), conclusion.is_empty()) {
            (true, _) => conclusion,
            (false, true) => format!("!({conditions})"),
            (false, false) => format!("{conditions} ==> {conclusion}"),
        };
        if binders.is_empty() { claim } else { format!("forall {}: {claim}", binders.join(", ")) }
    }

    /// Whether it is about nothing but a node of a kind.
    pub(crate) fn is_about_one(&self, kind: KindId) -> bool {
        self.packets.is_empty()
            && self.element.is_none()
            && matches!(self.nodes.as_slice(), [(_, of)] if *of == kind)
    }

    /// How complicated what it says is, before any fact.
    pub(crate) fn level(&self) -> usize {
        let variables = match self.packets.len() {
            0 => self.free.saturating_sub(2),
            packets => packets + self.free.min(1),
        };
        variables + usize::from(self.element.is_some())
    }

    /// How complicated a clause is: the facts that it joins, the packets that it speaks of, and whether there are further nodes.
    pub(crate) fn cost(&self, literals: &[(usize, bool)]) -> usize {
        let speaks_of_packet = |fact: usize| {
            let (fact, text) = &self.facts[fact];
            matches!(fact, Fact::InFlight { .. })
                || !self.packets.is_empty() && parts_of_exists(text).is_some()
        };
        let facts = literals.iter().map(|(fact, _)| 1 + usize::from(speaks_of_packet(*fact)));
        self.level() + facts.sum::<usize>()
    }

    /// Whether a clause speaks of every variable. Otherwise a smaller template has it.
    pub(crate) fn is_whole(&self, literals: &[(usize, bool)]) -> bool {
        let free = &self.nodes[self.nodes.len() - self.free..];
        let spoken = |name: &str| {
            literals.iter().any(|(fact, _)| words(&self.facts[*fact].1).any(|word| word == name))
                || self.element.as_ref().is_some_and(|element| words(&element.of).any(|word| word == name))
        };
        free.iter().all(|(name, _)| spoken(name)) && (self.element.is_none() || spoken(Element::NAME))
    }
}
