//! Clauses as Verdi.

use crate::shape::Constructor;
use crate::term::{Answer, Binder, Clause, Literal, Term, Total};
use crate::threads::{OfThread, Stage};
use std::rc::Rc;
use verdi_core::{HIDDEN, Micros, Value};
use verdi_hir::hir::{Kind, KindId};
use verdi_logic::Problem;

/// Stands for the names of a wait until the variables have their final names.
const WAIT: char = '\0';

/// The text of a clause. Its last literal is the conclusion.
pub(crate) fn text(clause: &Clause, problem: Problem<'_>) -> String {
    let (names, binders, waits) = Default::default();
    let mut writer = Writer { problem, clause, levels: vec![Level::default()], names, binders, waits };
    for (at, binder) in clause.binders.iter().enumerate() {
        let has_position =
            clause.literals.iter().any(|it| it.0.has(&|it| matches!(it, Term::Key(own) if *own == at)));
        writer.bind(binder, has_position, true);
    }
    let mut conclusion = None;
    if let Some(((atom, truth), premises)) = clause.literals.split_last() {
        premises.iter().for_each(|it| writer.require(it));
        conclusion = Some(writer.literal(atom, !truth));
    }
    let quantified = |body: Option<String>, level: Level| {
        let body = match (level.conditions(), body) {
            (premises, body) if premises.is_empty() => body.unwrap_or_else(|| "false".to_owned()),
            (premises, Some(body)) => format!("{premises} ==> {body}"),
            (premises, None) => format!("!({premises})"),
        };
        Some(if level.binders.is_empty() {
            body
        } else {
            format!("forall {}: {body}", level.binders.join(", "))
        })
    };
    let text = writer.levels.into_iter().rfold(conclusion, quantified).unwrap_or_default();
    // The compiler warns of a variable that is not used.
    let words = || text.split_inclusive(|it: char| !it.is_alphanumeric() && !"_.".contains(it));
    let name = |word: &str| {
        word.trim_start_matches("0..")
            .split(|it: char| !it.is_alphanumeric() && it != '_')
            .next()
            .map(str::to_owned)
    };
    let is_unused = |word: &str| {
        name(word).is_some_and(|it| writer.names.contains(&it))
            && words().filter(|it| name(it) == name(word)).count() == 1
    };
    let text: String =
        words().map(|word| if is_unused(word) { format!("_{word}") } else { word.to_owned() }).collect();
    writer
        .waits
        .iter()
        .enumerate()
        .fold(text, |text, (at, names)| text.replace(&format!("{WAIT}{at})"), &format!("{names})")))
}

/// A quantifier with its premises. A collection that a pattern names needs a new one.
#[derive(Default)]
struct Level {
    binders: Vec<String>,
    conditions: Vec<Condition>,
}

enum Condition {
    Text(String),
    /// An end of a packet, and the node that it is.
    End(String, String),
    /// `value is Constructor(names)`.
    Pattern(String, String, Vec<Option<String>>),
}

impl Level {
    fn conditions(&self) -> String {
        let text = |condition: &Condition| match condition {
            Condition::Text(text) => text.clone(),
            Condition::End(end, node) => format!("{end} == {node}"),
            Condition::Pattern(value, constructor, names) => {
                format!("{value} is {}", pattern(constructor, names))
            }
        };
        self.conditions.iter().map(text).collect::<Vec<_>>().join(" && ")
    }
}

fn pattern(constructor: &str, names: &[Option<String>]) -> String {
    let names: Vec<&str> = names.iter().map(|it| it.as_deref().unwrap_or("_")).collect();
    if names.is_empty() { constructor.to_owned() } else { format!("{constructor}({})", names.join(", ")) }
}

struct Writer<'p> {
    problem: Problem<'p>,
    clause: &'p Clause,
    levels: Vec<Level>,
    /// The variables so far.
    names: Vec<String>,
    binders: Vec<Bound>,
    /// What [`WAIT`] stands for, by the number that follows it.
    waits: Vec<String>,
}

/// The texts for the parts of a binder.
#[derive(Clone)]
struct Bound {
    key: String,
    /// Of a thread: its request, or the value of its answer.
    entry: String,
    /// Of a packet or a thread, each with whether it is known to be of its kind.
    ends: [(String, bool); 2],
}

impl<'p> Writer<'p> {
    fn kind(&self, kind: KindId) -> &'p Kind {
        &self.problem.system.members.kinds[kind]
    }

    /// A new variable: the first of some letters that is free.
    fn name(&mut self, letters: &str) -> String {
        let Problem { program, system, network, .. } = self.problem;
        let declared = || {
            let params =
                system.params.iter().map(|it| &it.name).chain(network.vars.iter().map(|it| &it.name));
            params.chain(program.fns.values().map(|it| &it.name))
        };
        let names = (1..).flat_map(|round| {
            letters.chars().map(move |it| if round == 1 { it.into() } else { format!("{it}{round}") })
        });
        let name = names
            .filter(|name: &String| network.vars.iter().all(|it| it.ghost_name() != Some(name.as_str())))
            .find(|name| !self.names.contains(name) && declared().all(|it| it != name))
            .unwrap_or_default();
        self.names.push(name.clone());
        name
    }

    fn level(&mut self) -> &mut Level {
        let last = self.levels.len() - 1;
        &mut self.levels[last]
    }

    fn require(&mut self, (atom, truth): &Literal) {
        if let (Term::All(literals), true) = (&**atom, *truth) {
            return literals.iter().for_each(|it| self.require(it));
        }
        let text = self.literal(atom, *truth);
        self.level().conditions.push(Condition::Text(text));
    }

    fn bind(&mut self, binder: &Binder, has_position: bool, may_nest: bool) {
        let (text, key, entry) = match binder {
            Binder::Packet(message, _) if let Some(thread) = &message.thread => {
                return self.bind_thread(thread);
            }
            Binder::Node(kind) => {
                let name = self.name("abcd");
                (format!("{name} in {}", self.kind(*kind).name), name, String::new())
            }
            Binder::Packet(..) => {
                let name = self.name("pqr");
                (format!("{name} in packets"), name, String::new())
            }
            Binder::Element(collection, is_list, has_values) => {
                let all = self.term(collection);
                let has_pattern =
                    collection.has(&|it| matches!(it, Term::Part(..) | Term::Get(..) | Term::Last(_)));
                if may_nest && has_pattern {
                    self.levels.push(Level::default());
                }
                let name = self.name(if *is_list && has_position { "ij" } else { "xyzw" });
                match (is_list, has_values) {
                    (true, _) if has_position => {
                        (format!("{name} in 0..{all}.len()"), name.clone(), format!("{all}[{name}]"))
                    }
                    (false, true) => {
                        let value = self.name("vuw");
                        (format!("({name}, {value}) in {all}"), name, value)
                    }
                    _ => (format!("{name} in {all}"), name.clone(), name),
                }
            }
        };
        self.level().binders.push(text);
        let ends = ["src", "dst"].map(|end| (format!("{key}.{end}"), false));
        self.binders.push(Bound { key: key.clone(), entry, ends });
        if let Binder::Packet(message, ends) = binder {
            let names = vec![None; message.fields.len()];
            self.level().conditions.push(Condition::Pattern(
                format!("{key}.body"),
                message.name.to_string(),
                names,
            ));
            for (end, kind) in ends.iter().enumerate().filter_map(|(end, kind)| Some((end, (*kind)?))) {
                self.term(&Term::End(self.binders.len() - 1, end, kind));
            }
        }
    }

    fn bind_thread(&mut self, of: &OfThread) {
        let kind = self.kind(of.kind);
        let node = if kind.count.is_some() { self.name("abcd") } else { kind.name.to_string() };
        let (key, mut binders) = (self.name("tu"), Vec::new());
        binders.extend(kind.count.as_ref().map(|_| format!("{node} in {}", kind.name)));
        self.waits.push(of.names.clone());
        binders.push(format!("{key} in threads({node}{WAIT}{})", self.waits.len() - 1));
        let (entry, peer) = match of.stage {
            Stage::Waiting => Default::default(),
            Stage::Requested(_) => {
                let packet = self.name("pqr");
                binders.push(format!("{packet} in {key}.requests()"));
                (packet.clone(), (format!("{packet}.dst"), false))
            }
            Stage::Answered => {
                let (peer, value) =
                    (if of.peer.is_some() { self.name("abcd") } else { "_".to_owned() }, self.name("vw"));
                binders.push(format!("({peer}, {value}) in {key}.answers()"));
                (value, (peer, true))
            }
        };
        self.level().binders.extend(binders);
        self.binders.push(Bound { key, entry, ends: [(node, true), peer] });
    }

    /// A field of the constructor for some threads.
    fn of_thread(&mut self, binder: usize, (of, thread): (&Constructor, &OfThread), at: usize) -> String {
        let (Bound { key, entry, .. }, first) = (&self.binders[binder], 1 + thread.variables.len());
        match &thread.stage {
            _ if at == 0 => key.clone(),
            _ if at < first => format!("{key}.{}", of.fields[at].0),
            Stage::Requested(name) => self.field(
                format!("{entry}.body"),
                name,
                (at - first, of.fields.len() - first),
                &of.fields[at].0,
            ),
            Stage::Waiting | Stage::Answered => entry.clone(),
        }
    }

    /// The name of a field of a value that has a constructor.
    fn field(
        &mut self,
        value: String,
        constructor: &str,
        (at, fields): (usize, usize),
        label: &str,
    ) -> String {
        let find = |levels: &[Level]| {
            let is_own = |it: &Condition| matches!(it, Condition::Pattern(own, of, _) if *own == value && of == constructor);
            levels
                .iter()
                .enumerate()
                .find_map(|(level, it)| Some((level, it.conditions.iter().position(is_own)?)))
        };
        let (level, position) = find(&self.levels).unwrap_or_else(|| {
            self.level().conditions.push(Condition::Pattern(
                value.clone(),
                constructor.to_owned(),
                vec![None; fields],
            ));
            (self.levels.len() - 1, self.level().conditions.len() - 1)
        });
        if let Condition::Pattern(_, _, names) = &self.levels[level].conditions[position]
            && let Some(name) = &names[at]
        {
            return name.clone();
        }
        let name = self
            .name(label.get(..1).filter(|it| it.chars().all(|it| it.is_ascii_lowercase())).unwrap_or("vuw"));
        if let Condition::Pattern(_, _, names) = &mut self.levels[level].conditions[position] {
            names[at] = Some(name.clone());
        }
        name
    }

    /// A node of a kind at the end of a packet.
    fn end(&mut self, end: String, kind: &Kind) -> String {
        let mut conditions = self.levels.iter().flat_map(|it| &it.conditions);
        let known = conditions.find_map(|it| match it {
            Condition::End(own, name) if *own == end => Some(name),
            _ => None,
        });
        if let Some(name) = known {
            return name.clone();
        }
        let name = if kind.count.is_some() { self.name("abcd") } else { kind.name.to_string() };
        self.level().binders.extend(kind.count.as_ref().map(|_| format!("{name} in {}", kind.name)));
        self.level().conditions.push(Condition::End(end, name.clone()));
        name
    }

    /// The option from which a term is read.
    fn option(&mut self, term: &Term) -> String {
        match term {
            Term::Get(list, key) if matches!(**key, Term::Constant(Value::Int(0))) => {
                format!("{}.first()", self.term(list))
            }
            Term::Get(collection, key) => format!("{}.get({})", self.term(collection), self.term(key)),
            Term::Last(list) => format!("{}.last()", self.term(list)),
            Term::Part(option, ..) => self.term(option),
            other => self.term(other),
        }
    }

    fn term(&mut self, term: &Term) -> String {
        match term {
            Term::Key(binder) => self.binders[*binder].key.clone(),
            Term::Entry(binder) => self.binders[*binder].entry.clone(),
            Term::End(binder, end, kind) => match self.binders[*binder].ends[*end].clone() {
                (node, true) => node,
                (end, false) => self.end(end, self.kind(*kind)),
            },
            Term::Body(binder) => format!("{}.body", self.binders[*binder].key),
            Term::Constant(Value::Str(text)) => format!("{text:?}"),
            Term::Constant(number) => number.as_int().to_string(),
            Term::Duration(us) => Micros::exact(*us).to_string(),
            Term::Param(at) => self.problem.system.params[*at].name.to_string(),
            Term::NetVar(at) => {
                let variables = self.problem.variables();
                variables[*at].ghost_name().unwrap_or(&variables[*at].name).to_owned()
            }
            Term::Single(kind) => self.kind(*kind).name.to_string(),
            Term::Count(kind) => format!("{}.len()", self.kind(*kind).name),
            Term::State(node, kind, at) => match self.kind(*kind).fields.values().nth(*at) {
                Some(field) => format!("{}.{}", self.term(node), field.name.trim_start_matches(HIDDEN)),
                None => format!("!timers({}).is_empty()", self.term(node)),
            },
            Term::Clock(node) => format!("{}.now", self.term(node)),
            Term::Difference(a, b) => format!("{} - {}", self.term(a), self.term(b)),
            Term::Index(node, _) => format!("{}.index", self.term(node)),
            Term::Part(whole, of, at) if let (Term::Body(binder), Some(thread)) = (&**whole, &of.thread) => {
                self.of_thread(*binder, (of, thread), *at)
            }
            Term::Part(whole, of, at)
                if of.is_only && !of.name.is_empty() && !matches!(**whole, Term::Body(_)) =>
            {
                format!("{}.{}", self.term(whole), of.fields[*at].0)
            }
            Term::Part(whole, of, at) => {
                let whole = self.term(whole);
                self.field(whole, &of.name, (*at, of.fields.len()), &of.fields[*at].0)
            }
            Term::Get(..) | Term::Last(_) => {
                let option = self.option(term);
                self.field(option, "Some", (0, 1), "")
            }
            Term::GetOrZero(map, key) => format!("{}.get({}, 0)", self.term(map), self.term(key)),
            Term::Len(collection) => format!("{}.len()", self.term(collection)),
            Term::Make(constructor, fields) => {
                pattern(&constructor.name, &fields.iter().map(|it| Some(self.term(it))).collect::<Vec<_>>())
            }
            Term::Sum(terms, constant) => self.sum(terms, *constant),
            Term::Total(total) => self.total(total),
            Term::OneIf((atom, truth)) => format!("(if {} {{ 1 }} else {{ 0 }})", self.literal(atom, *truth)),
            Term::Copies(binder) => self.copies(*binder),
            _ => self.literal(term, true),
        }
    }

    /// The number of copies of the packet of a binder. Requests are compared field by field, because `==`
    /// would also compare their tickets.
    fn copies(&mut self, binder: usize) -> String {
        let copy = self.name("qr");
        let packet = self.binders[binder].key.clone();
        let request = match &self.clause.binders[binder] {
            Binder::Packet(message, _) if message.is_request => Rc::clone(message),
            _ => return format!("count({copy} in packets if {copy} == {packet})"),
        };

        let mut tests = Vec::from(["src", "dst"].map(|end| format!("{copy}.{end} == {packet}.{end}")));
        let mut names = Vec::new();
        for at in 0..request.fields.len() {
            let original = self.term(&Term::Part(Rc::new(Term::Body(binder)), Rc::clone(&request), at));
            let name = self.name("xyzw");
            tests.push(format!("{name} == {original}"));
            names.push(Some(name));
        }

        let body = pattern(&request.name, &names);
        format!("count({copy} in packets if {copy}.body is {body} && {})", tests.join(" && "))
    }

    fn sum(&mut self, terms: &[(i64, Rc<Term>)], constant: i64) -> String {
        let product = |(factor, term): &(i64, Rc<Term>)| match factor {
            1 => self.term(term),
            _ => format!("{factor} * {}", self.term(term)),
        };
        let mut parts: Vec<String> = terms.iter().map(product).collect();
        parts.extend((constant != 0 || parts.is_empty()).then(|| constant.to_string()));
        parts.join(" + ")
    }

    /// The binders, the filter and the weight of a total.
    fn clauses(
        &mut self,
        Total { binder, filter, weight, outer }: &Total,
    ) -> (String, String, Option<String>) {
        outer.iter().for_each(|it| _ = self.term(it));
        self.levels.push(Level::default());
        self.bind(binder, false, false);
        filter.iter().for_each(|it| self.require(it));
        let weight = weight.as_ref().map(|it| self.term(it));
        let level = self.levels.pop().unwrap_or_default();
        self.binders.pop();
        self.names.retain(|name| level.binders.iter().all(|it| !it.starts_with(&format!("{name} in "))));
        (level.binders.join(", "), level.conditions(), weight)
    }

    fn total(&mut self, total: &Total) -> String {
        let (binders, filter, weight) = self.clauses(total);
        let filter = if filter.is_empty() { filter } else { format!(" if {filter}") };
        match weight {
            Some(weight) => format!("sum({weight} for {binders}{filter})"),
            None => format!("count({binders}{filter})"),
        }
    }

    /// That a thread has an answer, in parentheses.
    fn has_answer(&mut self, Answer { thread, node, filter, .. }: &Answer) -> String {
        let thread = self.binders[*thread].clone();
        let peer = self.name("sr");
        let value = self.name("vw");
        let level = Level {
            binders: vec![format!("({peer}, {value}) in {}.answers()", thread.key)],
            conditions: vec![Condition::Text(format!("{peer} == {}", self.binders[*node].key))],
        };

        self.binders.push(Bound { entry: value, ..thread });
        let text = self.conjunction(level, filter.as_slice());
        self.binders.pop();
        text
    }

    /// That some values of the binders of a level satisfy its conditions and some literals, in parentheses.
    fn conjunction(&mut self, level: Level, literals: &[Literal]) -> String {
        self.levels.push(level);
        literals.iter().for_each(|it| self.require(it));
        let level = self.levels.pop().unwrap_or_default();
        if level.binders.is_empty() {
            format!("({})", level.conditions())
        } else {
            format!("(exists {}: {})", level.binders.join(", "), level.conditions())
        }
    }

    /// A term that is only compared, so that the kind of a node need not be known.
    fn compared(&mut self, term: &Term) -> String {
        if let Term::End(binder, end, _) = term {
            self.binders[*binder].ends[*end].0.clone()
        } else {
            self.term(term)
        }
    }

    fn literal(&mut self, atom: &Term, truth: bool) -> String {
        let (equals, not) = if truth { ("==", "") } else { ("!=", "!") };
        match atom {
            Term::Is(value, constructor) => self.test(value, constructor, truth),
            Term::Equal(a, b) => format!("{} {equals} {}", self.compared(a), self.compared(b)),
            Term::IsSome(a, b) => format!("{} {equals} Some({})", self.option(a), self.term(b)),
            Term::Exists(total) => {
                let (binders, filter, _) = self.clauses(total);
                format!("{not}(exists {binders}: {filter})")
            }
            Term::HasAnswer(answer) => format!("{not}{}", self.has_answer(answer)),
            Term::All(literals) => match literals.as_slice() {
                [(only, own)] if !only.is_partial() => self.literal(only, *own == truth),
                _ => format!("{not}{}", self.conjunction(Level::default(), literals)),
            },
            Term::AtMost(a, b) if matches!(**a, Term::Constant(_) | Term::Duration(_)) => {
                format!("{} {} {}", self.term(b), if truth { ">=" } else { "<" }, self.term(a))
            }
            Term::AtMost(a, b) => {
                format!("{} {} {}", self.term(a), if truth { "<=" } else { ">" }, self.term(b))
            }
            Term::Between(all) => {
                let [a, b, c] = all.each_ref().map(|it| self.term(it));
                format!("{not}(if {a} < {c} {{ {a} < {b} && {b} < {c} }} else {{ {a} < {b} || {b} < {c} }})")
            }
            Term::Contains(all, key) => {
                format!("{} {} {}", self.term(key), if truth { "in" } else { "not in" }, self.term(all))
            }
            Term::IsEmpty(all) => format!("{not}{}.is_empty()", self.term(all)),
            other => format!("{not}{}", self.term(other)).trim_start_matches("!!").to_owned(),
        }
    }

    fn test(&mut self, value: &Term, constructor: &Constructor, truth: bool) -> String {
        let (value, pattern) =
            (self.term(value), pattern(&constructor.name, &vec![None; constructor.fields.len()]));
        match (constructor.fields.is_empty(), truth) {
            (true, _) => format!("{value} {} {pattern}", if truth { "==" } else { "!=" }),
            (false, true) => format!("{value} is {pattern}"),
            (false, false) => format!("!({value} is {pattern})"),
        }
    }
}
