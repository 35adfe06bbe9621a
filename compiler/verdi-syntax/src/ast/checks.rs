//! Checks and tests.

use super::{Arg, Doc, Expr, Name, NetworkUse, Pattern};
use smol_str::SmolStr;
use verdi_diagnostics::Span;

/// A check.
#[derive(Clone, Debug)]
pub struct CheckDecl {
    /// The whole declaration.
    pub span: Span,
    /// Its documentation.
    pub doc: Doc,
    /// Its title.
    pub title: (SmolStr, Span),
    /// Its system: a name, or an application of a system or transformer.
    pub subject: Expr,
    /// `for x in e`: there is one check for each combination of values.
    pub binders: Vec<(Pattern, Expr)>,
    /// Its assumptions and expectations.
    pub clauses: Vec<Clause>,
    /// Whether the command line has changed or made it.
    pub origin: CheckOrigin,
    /// A network that the command line names, to be resolved in the scope of this check.
    pub other_network: Option<NetworkUse>,
}

/// Where a check and its system come from. Only a written check has to state its domains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CheckOrigin {
    /// The check is as its file has it.
    Written,
    /// `--system` has replaced its system.
    Replaced,
    /// No file has the check: it runs a system without bounds or claims.
    Implicit,
}

/// A clause of a check.
#[derive(Clone, Debug)]
pub struct Clause {
    /// The clause without its condition.
    pub span: Span,
    /// What it says.
    pub kind: ClauseKind,
    /// `if e`.
    pub condition: Option<Expr>,
}

/// See [`Clause`].
#[derive(Clone, Debug)]
pub enum ClauseKind {
    /// `under async`.
    Under(NetworkUse),
    /// `bound drop <= e per node`; the name may be `depth` or `packets`.
    Bound {
        /// The rule, `depth` or `packets`.
        what: Name,
        /// The message, input, timer or kind of node whose firings are counted.
        only: Option<Name>,
        /// The most that is allowed.
        limit: Expr,
        /// Whether firings are counted for each node separately.
        per_node: bool,
    },
    /// `without drop, duplicate`.
    Without(Vec<Name>),
    /// `only Put, Get`.
    Only(Vec<Name>),
    /// `ordered Added, Deleted`.
    Ordered(Vec<Name>),
    /// `from "a test"`.
    From {
        /// The title of the test.
        title: (SmolStr, Span),
        /// Whether `quiet` follows.
        is_quiet: bool,
    },
    /// `domain Put.key = e`: the input, its field, the values.
    Domain(Name, Name, Expr),
    /// `clients n`.
    Clients(Expr),
    /// `constraint e`.
    Constraint(Expr),
    /// `symmetric Client`.
    Symmetric(Vec<Name>),
    /// `reduce`.
    Reduce,
    /// `clocks(skew: 2s)`.
    Clocks(Vec<Arg>),
    /// `holds p, q`.
    Holds(Vec<Name>),
    /// `proves p, q`.
    Proves(Vec<Name>),
    /// `violates p`.
    Violates(Vec<Name>),
    /// `reaches name: e`.
    Reaches(Name, Expr),
    /// `deadlock free`.
    DeadlockFree,
    /// `refines S under async`, or `violates refines S under async`.
    Refines {
        /// The subject of the transformer, or with `by` any specification.
        subject: Expr,
        /// Its network.
        network: NetworkUse,
        /// The lines of `by { … }`.
        mapping: Option<Vec<RefinementLine>>,
        /// Whether the refinement is expected to be violated.
        violates: bool,
    },
    /// `linearizable as KV`.
    Linearizable(Expr),
    /// Could not be parsed.
    Error,
}

/// A test.
#[derive(Clone, Debug)]
pub struct TestDecl {
    /// The whole declaration.
    pub span: Span,
    /// Its documentation.
    pub doc: Doc,
    /// Its title.
    pub title: (SmolStr, Span),
    /// The system.
    pub subject: Expr,
    /// The network.
    pub network: NetworkUse,
    /// Its steps, in order.
    pub steps: Vec<TestStep>,
}

/// A step of a test: a rule that fires, or an expectation.
#[derive(Clone, Debug)]
pub struct TestStep {
    /// The whole step.
    pub span: Span,
    /// What it is.
    pub kind: TestStepKind,
    /// The values after `choosing`.
    pub choosing: Vec<Expr>,
}

/// See [`TestStep`].
#[derive(Clone, Debug)]
pub enum TestStepKind {
    /// `expect e`.
    Expect(Expr),
    /// `clocks(late: 0s)`, which is a clause of the test rather than a step. Without labels, it is read as a [`Self::Rule`], because a
    /// network may have a rule of that name.
    Clocks(Vec<Arg>),
    /// `input P at n`, or `input P at n from 1` with the number of the caller.
    Input {
        /// The input: a constructor call.
        input: Expr,
        /// The node.
        at: Expr,
        /// The caller; by default the first.
        from: Option<Expr>,
    },
    /// `deliver P from a to b`, and any rule whose binder is one packet: `drop P from a to b`.
    Packet {
        /// The rule.
        rule: Name,
        /// Whether `answer` precedes the message, which then names a call.
        is_answer: bool,
        /// The message.
        message: Pattern,
        /// Its source.
        from: Expr,
        /// Its destination.
        to: Expr,
    },
    /// `timeout t at n`.
    Timeout {
        /// The timer.
        timer: Name,
        /// The node.
        at: Expr,
    },
    /// `crash n`, `reboot n`, `heal`, `cut(a, b)`: any other rule, with its arguments.
    Rule {
        /// The rule.
        rule: Name,
        /// Values for its binders, in order.
        args: Vec<Expr>,
    },
    /// Could not be parsed.
    Error,
}

/// A line of `refines … by { … }`.
#[derive(Clone, Debug)]
pub enum RefinementLine {
    /// `Kind.field = e`, or `Kind[i].field = e`.
    Field {
        /// A kind of the specification.
        kind: Name,
        /// The variable for the index of its node.
        index: Option<Name>,
        /// A field of that kind.
        field: Name,
        /// Its value in a world of the design.
        value: Expr,
    },
    /// `steps = n`.
    Setting(Name, Expr),
    /// Could not be parsed.
    Error,
}
