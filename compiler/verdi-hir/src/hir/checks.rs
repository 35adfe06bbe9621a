//! Checks and tests, and the systems that they are about.

use super::{Code, Expect, FieldId, KindId, NetworkId, Rule, Span, SystemId, TransformerId, Ty};
use smol_str::SmolStr;
use verdi_core::TransformedSystem;
pub use verdi_syntax::ast::CheckOrigin;

/// A system with its arguments.
#[derive(Clone, Debug)]
pub enum Subject {
    /// `LockServ(clients: 3)`: type arguments, then one argument for each parameter; `None` takes the default.
    System(SystemId, Vec<Ty>, Vec<Option<Code>>),
    /// `reliable(…)`: the subject of the transformer, then its other arguments.
    Transformed(TransformerId, Box<Subject>, Vec<Option<Code>>),
    /// Its error was reported.
    Error,
}

// ---- checks ----

/// A check.
#[derive(Clone, Debug)]
pub struct Check {
    /// Its title, followed by the values of its `row`.
    pub title: SmolStr,
    /// Which one it is, if its declaration has a `for`.
    pub row: Option<TableRow>,
    /// The whole check.
    pub span: Span,
    /// Whether the command line has changed or made it.
    pub origin: CheckOrigin,
    /// Its system.
    pub subject: Subject,
    /// The source of `subject`, on one line.
    pub subject_text: SmolStr,
    /// Its network; `None` if the clause is missing, which was reported.
    pub network: Option<NetworkId>,
    /// `bound rule <= n`.
    pub bounds: Vec<Bound>,
    /// `bound packets <= n`.
    pub packets_max: Option<Code>,
    /// `bound depth <= n`.
    pub depth_max: Option<Code>,
    /// `domain Put.key = e`.
    pub domains: Vec<Domain>,
    /// The fields that need a domain and have no clause, as positions of an input and of its field. Each has a domain of another
    /// check, or else sample values. A written check has none.
    pub assumed_domains: Vec<(u32, u32)>,
    /// `only Put, Get`, by position in [`Members::inputs`](super::Members::inputs).
    pub only: Option<Vec<u32>>,
    /// `ordered Added, Deleted`, by position in [`Members::messages`](super::Members::messages).
    pub ordered: Vec<u32>,
    /// `from "a test"`.
    pub from: Option<Beginning>,
    /// `clocks(…)`.
    pub clocks: Option<Clocks>,
    /// `clients n`.
    pub clients: Option<Code>,
    /// `constraint e`, each a `bool` over the world.
    pub constraints: Vec<Code>,
    /// `symmetric K`.
    pub symmetric: Vec<(KindId, Span)>,
    /// `reduce`: its search visits as few worlds as possible.
    pub reduce: bool,
    /// `proves p`: the invariants that have to hold for any number of nodes. Each is also a claim that it holds.
    pub proves: Vec<SmolStr>,
    /// What it expects, in order. If it names no property, it expects that all properties of the system hold.
    pub claims: Vec<Claim>,
}

/// The clause `clocks`. Its arguments are durations.
#[derive(Clone, Debug)]
pub struct Clocks {
    /// The clause.
    pub span: Span,
    /// The step in which time passes.
    pub tick: Option<Code>,
    /// How far the clocks may be apart at first.
    pub skew: Option<Code>,
    /// The time within which a packet is delivered.
    pub delay: Option<Code>,
    /// The time within which a timer that is due fires.
    pub late: Option<Code>,
    /// The rules `timeout`, `tick` and `slip`. The first is for a network that fires no timers.
    pub rules: Box<[Rule; 3]>,
}

/// The test at whose end a check begins.
#[derive(Clone, Debug)]
pub struct Beginning {
    /// Its title.
    pub title: SmolStr,
    /// The title in the check.
    pub span: Span,
    /// Whether the packets that it leaves in flight are taken out.
    pub is_quiet: bool,
}

impl super::Program {
    /// What the system of a subject declares, with transformers applied and aliases followed.
    pub fn members_of(&self, subject: &Subject) -> Option<&super::Members> {
        crate::elaborate::resolve(self, subject).map(|(system, _)| &self.systems[system].members)
    }

    /// The test of that title in the file of the check.
    pub fn test_of(&self, from: &Beginning) -> Option<&Test> {
        self.tests.iter().find(|test| test.title == from.title && test.span.file == from.span.file)
    }
}

impl Check {
    /// Whether it has `holds` or `violates`. If not, it claims all properties of its system.
    pub fn names_properties(&self) -> bool {
        self.claims.iter().any(|claim| matches!(claim.kind, ClaimKind::Holds(_) | ClaimKind::Violates(_)))
    }

    /// Whether `only` leaves out the input at a position.
    pub fn leaves_out(&self, input: u32) -> bool {
        self.only.as_ref().is_some_and(|only| !only.contains(&input))
    }

    /// Its system as it is declared, with the names of `for` instead of their values.
    pub fn declared_subject(&self) -> &str {
        self.row.as_ref().map_or(&self.subject_text, |row| &row.subject_text)
    }

    /// Its title as it is declared.
    pub fn declared_title(&self) -> &str {
        self.row.as_ref().map_or(&self.title, |row| &row.title)
    }
}

/// One of the checks that a declaration with `for` stands for.
#[derive(Clone, Debug)]
pub struct TableRow {
    /// The title of the declaration.
    pub title: SmolStr,
    /// The source of its system, on one line.
    pub subject_text: SmolStr,
    /// The names of `for`, each with its value as it would be written.
    pub values: Vec<(SmolStr, SmolStr)>,
}

/// The firings that a bound counts, if it does not count all. Positions are those in [`Members`](super::Members).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Counted {
    /// Those that draw a packet with one of these messages.
    Messages(Vec<u32>),
    /// Those that draw this input.
    Input(u32),
    /// Those that draw one of these timers, which have the same name.
    Timers(Vec<u32>),
    /// Those that act on a node of this kind.
    Kind(KindId),
}

impl Bound {
    /// Its rule and what it counts, as in `drop` or `crash Db`.
    pub fn name(&self) -> SmolStr {
        match &self.only {
            Some((only, _)) => smol_str::format_smolstr!("{} {only}", self.rule),
            None => self.rule.clone(),
        }
    }

    /// Whether it counts all firings of its rule that draw the input at a position.
    pub fn counts_input(&self, input: u32) -> bool {
        self.only.as_ref().is_none_or(|(_, only)| *only == Counted::Input(input))
    }
}

/// `bound rule <= n per node`.
#[derive(Clone, Debug)]
pub struct Bound {
    /// The rule, which exists in the check's network.
    pub rule: SmolStr,
    /// The name after the rule, and its meaning.
    pub only: Option<(SmolStr, Counted)>,
    /// An `int`.
    pub limit: Code,
    /// Whether firings are counted for each node separately.
    pub per_node: bool,
    /// The clause.
    pub span: Span,
}

/// `domain Put.key = e`.
#[derive(Clone, Debug)]
pub struct Domain {
    /// The input, by position in [`Members::inputs`](super::Members::inputs).
    pub input: u32,
    /// The field of the input.
    pub field: u32,
    /// A list or set of the field's type.
    pub values: Code,
    /// The clause.
    pub span: Span,
}

/// What a check expects.
#[derive(Clone, Debug)]
pub struct Claim {
    /// The clause, or the name in it.
    pub span: Span,
    /// What it expects.
    pub kind: ClaimKind,
}

/// See [`Claim`].
#[derive(Clone, Debug)]
pub enum ClaimKind {
    /// `holds p`.
    Holds(PropertyRef),
    /// `violates p`.
    Violates(PropertyRef),
    /// `reaches name: e`.
    Reaches(SmolStr, Code),
    /// `reaches name: settled && e`. The code has `true` for the word.
    ReachesSettled(SmolStr, Code),
    /// `deadlock free`.
    DeadlockFree,
    /// `refines S under n`, or `violates refines S under n`. Without `by { … }`, a `lift` is the mapping.
    Refines(Subject, Option<NetworkId>, Expect, Option<StateMapping>),
    /// `linearizable as M`.
    Linearizable(Subject),
}

/// `by { … }`: the state of a specification, in terms of a world of the design.
#[derive(Clone, Debug, Default)]
pub struct StateMapping {
    /// The value of each field. Its parameters are the index of the field's node, and then for each kind of
    /// the specification its only node or the list of its nodes.
    pub fields: Vec<(KindId, FieldId, Code)>,
    /// The most steps of the specification for one step of the design, if that is not 1.
    pub steps: Option<Code>,
    /// The domains of the inputs that only the specification has.
    pub domains: Vec<Domain>,
}

/// A property that a claim names.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum PropertyRef {
    /// A property of the system, by position in [`Members::properties`](super::Members::properties).
    Property(u32),
    /// A monitor, by position in [`Members::monitors`](super::Members::monitors).
    Monitor(u32),
    /// The check's own `linearizable as M`.
    Linearizable,
    /// The built-in `no_fault`.
    NoFault,
    /// The built-in `deadlock_free`.
    DeadlockFree,
}

/// The name that a property was declared with. In a transformed system the subject's properties are prefixed with
/// `inner.` if the transformer has one of the same name.
pub fn declared_name(property: &str) -> &str {
    property.trim_start_matches(TransformedSystem::INNER)
}

// ---- tests ----

/// A test.
#[derive(Clone, Debug)]
pub struct Test {
    /// Its title.
    pub title: SmolStr,
    /// The whole test.
    pub span: Span,
    /// Its system.
    pub subject: Subject,
    /// The source of `subject`, on one line.
    pub subject_text: SmolStr,
    /// The network.
    pub network: Option<NetworkId>,
    /// `clocks(…)`.
    pub clocks: Option<Clocks>,
    /// Its steps.
    pub steps: Vec<TestStep>,
}

/// A step of a test or script.
#[derive(Clone, Debug)]
pub struct TestStep {
    /// The whole step.
    pub span: Span,
    /// What it is.
    pub kind: TestStepKind,
    /// What its handler chooses first.
    pub choosing: Vec<Code>,
    /// `choosing alternative(n)`: which of the firings that match it is taken, from 0 for the oldest.
    pub alternative: Option<usize>,
}

/// See [`TestStep`]. All code reads the world as properties do.
#[derive(Clone, Debug)]
pub enum TestStepKind {
    /// A `bool` that must hold.
    Expect(Code),
    /// `expect p` or `expect !p`, where `p` is the name of some invariants or monitors, or `deadlock_free`.
    Claim {
        /// The properties of that name.
        properties: Vec<PropertyRef>,
        /// Whether all of them must hold, or not all.
        holds: bool,
    },
    /// `start`: what the nodes choose in the initial world.
    Start,
    /// An input at a node.
    Input {
        /// The input, of type [`Ty::Input`].
        input: Code,
        /// The node.
        at: Code,
        /// The number of the caller, an `int`; 0 by default.
        from: Option<Code>,
    },
    /// A rule whose one binder is a packet.
    Packet {
        /// The rule.
        rule: SmolStr,
        /// Whether a message, the parameter, matches the pattern of the step.
        matches: Code,
        /// The source.
        from: Code,
        /// The destination.
        to: Code,
    },
    /// `timeout t at n`.
    Timeout {
        /// The timers of this name, by position in [`Members::timers`](super::Members::timers).
        timers: Vec<u32>,
        /// The node.
        at: Code,
    },
    /// Any other rule, with values for its binders in order.
    Rule {
        /// The rule.
        rule: SmolStr,
        /// One for each binder, or none to match any.
        args: Vec<Code>,
    },
}
