//! A generator of random systems. They are well typed, have few worlds, and use most of the language.

mod checks;
mod disguise;
mod expressions;
mod functions;
mod handlers;
mod library;
mod loops;
mod networks;
mod patterns;
mod statements;
mod types;
mod waits;

use std::collections::BTreeSet;

use crate::mutate::Random;
use networks::Network;
use types::{Constructor, Type};
use waits::Waits;

/// A generated program.
#[derive(Clone, Debug)]
pub struct System {
    /// One system and one check, and a network if the check does not use one of the library.
    pub text: String,
    /// The names of the features that it uses.
    pub uses: BTreeSet<&'static str>,
}

impl System {
    /// The same in the standard layout. Formatting takes about as long as a small search.
    #[must_use]
    pub fn formatted(self) -> Self {
        Self { text: verdi_syntax::format(&self.text).unwrap_or(self.text), ..self }
    }
}

/// The system of a seed.
pub fn write(seed: u64) -> System {
    Writer::new(seed).all().formatted()
}

/// A system of a seed that permits reductions: nothing but the rules of the network sees packets, and nothing counts steps. In half of the
/// systems, the code rarely distinguishes nodes of the first kind.
pub fn write_reducible(seed: u64) -> System {
    Writer::reducible(seed).all().formatted()
}

/// Such a system whose nodes count their inputs. Many of these only send a message.
pub fn write_with_requests(seed: u64) -> System {
    Writer { has_requests: true, ..Writer::reducible(seed) }.all().formatted()
}

/// A system of a seed whose handlers wait and choose. Its check has no bound on the depth. Every fourth system permits reductions, and
/// rarely distinguishes nodes of the first kind. Its text is not formatted.
pub fn write_with_waits(seed: u64) -> System {
    let writer = if seed.is_multiple_of(4) { Writer::reducible(seed) } else { Writer::new(seed) };
    Writer { has_waits: true, ..writer }.all()
}

/// Such a system with `loop`, `while`, `break`, `continue` and `spawn`.
pub fn write_with_threads(seed: u64) -> System {
    let writer = if seed.is_multiple_of(4) { Writer::reducible(seed) } else { Writer::new(seed) };
    Writer { has_waits: true, has_loops: true, ..writer }.all()
}

/// A system with threads that also has functions as arguments, `let … else` and names from `await until`.
pub fn write_with_functions(seed: u64) -> System {
    let writer = if seed.is_multiple_of(4) { Writer::reducible(seed) } else { Writer::new(seed) };
    let mut system = Writer { has_waits: true, has_loops: true, has_functions: true, ..writer }.all();
    system.text += functions::DECLARATIONS;
    system
}

/// A small system of a seed for tests of emission. Its names and strings are difficult to write in Rust.
pub fn write_small(seed: u64) -> System {
    let mut writer = Writer::new(seed);
    writer.small = true;
    writer.network.name = "async";
    let text = writer.system() + &writer.check();
    let text = disguise::disguise(&text, &mut writer.random);
    System { text, uses: writer.uses }.formatted()
}

/// A kind of node.
struct Kind {
    name: &'static str,
    /// The number of nodes, or `None` for a kind without a count.
    count: Option<usize>,
    fields: Vec<(String, Type)>,
    /// The ghost fields.
    ghosts: Vec<(String, Type)>,
    /// The timers, and whether they run from the start.
    timers: Vec<(String, bool)>,
    inputs: Vec<Constructor>,
    outputs: Vec<Constructor>,
    /// The type of the parameter of its procedure, if it has one.
    procedure: Option<Type>,
    /// Whether it is an instance of a node at the top of the file.
    is_instance: bool,
}

/// Writes a program.
struct Writer {
    random: Random,
    uses: BTreeSet<&'static str>,
    /// Whether the system has only one declaration of each kind, and no properties.
    small: bool,
    /// Whether properties must not see packets or steps.
    is_reducible: bool,
    /// Whether code avoids to name nodes.
    is_symmetric: bool,
    /// Whether the handlers of inputs count them.
    has_requests: bool,
    /// Whether handlers wait and choose. If not, no random number is drawn for that, so seeds keep their systems.
    has_waits: bool,
    /// Whether handlers jump, repeat and spawn. The same holds for random numbers.
    has_loops: bool,
    /// Whether code has the forms of [`functions`]. If not, no random number is drawn for them.
    has_functions: bool,
    /// Whether the current statement is in a loop.
    is_in_loop: bool,
    waits: Waits,
    network: Network,
    kinds: Vec<Kind>,
    messages: Vec<Constructor>,
    variant: Vec<Constructor>,
    record: Vec<(String, Type)>,
    /// The expressions that can be read at the current position, with their types.
    scope: Vec<(String, Type)>,
    /// The kind of the current handler.
    here: Option<usize>,
    /// Whether the current code is a property.
    sees_worlds: bool,
    /// The variable with the sender of the current message or input.
    sender: Option<String>,
    names: usize,
    /// The number of packets that the current handler may still send.
    sends: usize,
}

impl Writer {
    fn new(seed: u64) -> Self {
        Self {
            random: Random::new(seed),
            uses: BTreeSet::new(),
            small: false,
            is_reducible: false,
            is_symmetric: false,
            has_requests: false,
            has_waits: false,
            has_loops: false,
            has_functions: false,
            is_in_loop: false,
            waits: Waits::default(),
            network: Network::default(),
            kinds: Vec::new(),
            messages: Vec::new(),
            variant: Vec::new(),
            record: Vec::new(),
            scope: Vec::new(),
            here: None,
            sees_worlds: false,
            sender: None,
            names: 0,
            sends: 0,
        }
    }

    fn reducible(seed: u64) -> Self {
        Self { is_reducible: true, is_symmetric: seed.is_multiple_of(2), ..Self::new(seed) }
    }

    /// A network, a system and a check.
    fn all(mut self) -> System {
        let text = [self.network(), self.system(), self.library(), self.check()].concat();
        System { text, uses: self.uses }
    }

    fn one_in(&mut self, n: usize) -> bool {
        self.random.below(n) == 0
    }

    /// A number from a range.
    fn between(&mut self, low: usize, high: usize) -> usize {
        low + self.random.below(high + 1 - low)
    }

    fn pick<T: Clone>(&mut self, all: &[T]) -> Option<T> {
        self.random.of(all).cloned()
    }

    fn uses(&mut self, what: &'static str) {
        self.uses.insert(what);
    }

    /// A new name.
    fn name(&mut self) -> String {
        self.names += 1;
        format!("x{}", self.names)
    }

    /// Writes with further expressions in scope.
    fn within<T>(
        &mut self,
        names: impl IntoIterator<Item = (String, Type)>,
        write: impl FnOnce(&mut Self) -> T,
    ) -> T {
        let before = self.scope.len();
        self.scope.extend(names);
        let written = write(self);
        self.scope.truncate(before);
        written
    }

    fn system(&mut self) -> String {
        self.declare();
        self.scope.push(("p0".into(), Type::Int));
        let types = self.declared_types();
        let function = self.function();
        let messages: Vec<String> = self.messages.iter().map(Constructor::declaration).collect();
        let messages = messages.join(" | ");
        let nodes: String = (0..self.kinds.len()).map(|kind| self.node(kind)).collect();
        self.sees_worlds = true;
        let (invariants, monitor) =
            if self.small { (String::new(), String::new()) } else { (self.invariants(), self.monitor()) };
        self.scope.clear();
        format!(
            "system S(p0: int = 2) {{\n{types}message {messages}\n{function}{nodes}{invariants}{monitor}}}\n"
        )
    }

    /// Chooses all declarations before any code that may use them is written.
    fn declare(&mut self) {
        let kinds = if self.small { 1 } else { self.between(1, 3) };
        let mut left = if self.has_waits { 3 } else { 4 };
        for name in ["A", "B", "C"].into_iter().take(kinds) {
            let most: usize = if self.kinds.len() + 1 < kinds { 2 } else { 3 };
            let count = self.between(1, most.min(left).max(1));
            left = left.saturating_sub(count);
            let count = match count {
                _ if self.is_symmetric => self.kinds.is_empty().then(|| self.between(2, 3)),
                1 if !self.one_in(4) => None,
                _ => Some(count),
            };
            self.kinds.push(Kind {
                name,
                count,
                fields: Vec::new(),
                ghosts: Vec::new(),
                timers: Vec::new(),
                inputs: Vec::new(),
                outputs: Vec::new(),
                procedure: None,
                is_instance: false,
            });
        }
        self.declare_types();
        for number in 0..if self.small { 1 } else { self.between(1, 4) } {
            let message = self.constructor(format!("M{number}"), 2);
            self.messages.push(message);
        }
        for kind in 0..kinds {
            if self.has_waits && kind + 1 < kinds && self.one_in(4) {
                self.declare_instance(kind);
                continue;
            }
            self.declare_kind(kind, kind + 1 == kinds);
            if self.has_waits {
                self.declare_calls(kind);
            }
        }
    }

    /// Chooses the declarations of a kind of node. With `driven`, it has inputs.
    fn declare_kind(&mut self, kind: usize, driven: bool) {
        let prefix = self.kinds[kind].name.to_lowercase();
        let mut fields: Vec<_> =
            (0..self.between(1, 3)).map(|at| (format!("{prefix}{at}"), self.field_type())).collect();
        let ghosts = (0..usize::from(self.one_in(4)))
            .map(|at| (format!("{prefix}ghost{at}"), self.field_type()))
            .collect();
        let timers = (0..[0, 0, 1, 1, 2][self.random.below(5)])
            .map(|at| (format!("{prefix}t{at}"), self.one_in(2)))
            .collect();
        let inputs = if driven { self.between(1, 2) } else { self.random.below(2) };
        // With fewer inputs, a search of the same size has longer runs.
        let inputs = if self.has_waits && !self.one_in(4) { usize::from(driven) } else { inputs };
        let inputs =
            (0..inputs).map(|at| self.constructor(format!("{}In{at}", self.kinds[kind].name), 1)).collect();
        let outputs = (0..self.random.below(2))
            .map(|at| self.constructor(format!("{}Out{at}", self.kinds[kind].name), 1))
            .collect();
        let procedure = if self.has_functions && self.one_in(2) {
            Some(Type::Function)
        } else {
            self.one_in(4).then(|| self.simple_type())
        };
        if self.has_requests && self.one_in(4) {
            fields.push((handlers::COUNTS[0].to_owned(), Type::Int));
        }
        let known = &mut self.kinds[kind];
        (known.fields, known.ghosts, known.timers) = (fields, ghosts, timers);
        (known.inputs, known.outputs, known.procedure) = (inputs, outputs, procedure);
    }

    /// A function of the system.
    fn function(&mut self) -> String {
        let parameters = [("x0".to_owned(), Type::Int), ("y0".to_owned(), Type::Bool)];
        let body = self.within(parameters, |writer| writer.expression(&Type::Int, 2));
        format!("fn f(x0: int, y0: bool): int {{ {body} }}\n")
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_same_seed_writes_the_same_system() {
        assert_eq!(super::write(3).text, super::write(3).text);
        assert!((0..9).any(|seed| super::write(seed).text != super::write(3).text));
    }
}
