//! The results for histories, which the renderers show.

/// The result for a history.
#[derive(Clone, Debug)]
pub struct HistoryReport {
    /// The path of the file.
    pub file: String,
    /// The name of the machine.
    pub machine: String,
    /// The number of operations.
    pub calls: usize,
    /// The number of operations that did not return.
    pub open: usize,
    /// The number of further operations that did not happen.
    pub failed: usize,
    /// The number of entries that are not about operations.
    pub passed_over: usize,
    /// The number of operations whose answer was not recorded. Such a history is never linearizable.
    pub not_compared: usize,
    /// The number of independent parts that were searched, such as one for each key.
    pub parts: usize,
    /// The number of sets of operations that the searches remembered.
    pub remembered: u64,
    /// The verdict.
    pub verdict: HistoryVerdict,
    /// What the verdict depends on, besides the entries.
    pub notes: Vec<String>,
}

impl HistoryReport {
    /// The report of a file that is not read yet.
    pub(super) fn unread(file: String, machine: String) -> Self {
        Self {
            file,
            machine,
            calls: 0,
            open: 0,
            failed: 0,
            passed_over: 0,
            not_compared: 0,
            parts: 0,
            remembered: 0,
            verdict: HistoryVerdict::Inconclusive("the history is not read yet".into()),
            notes: Vec::new(),
        }
    }
}

/// Whether a history is linearizable.
#[derive(Clone, Debug)]
pub enum HistoryVerdict {
    /// In some order, the machine gives the recorded answers.
    Linearizable,
    /// No order of the operations explains the answers.
    NotLinearizable(Box<Counterexample>),
    /// A limit stopped the search, for this reason.
    Inconclusive(String),
}

/// Why a history is not linearizable: the longest order that the search found, and why none of the remaining operations
/// can follow.
#[derive(Clone, Debug)]
pub struct Counterexample {
    /// The operations around the blocked one, in the order of their invocations.
    pub lanes: Vec<Lane>,
    /// The number of operations before these.
    pub left_out: usize,
    /// The last operations of the longest order.
    pub order: Vec<OrderedOperation>,
    /// The length of that order.
    pub order_length: usize,
    /// The state of the machine after it.
    pub state: String,
    /// The operations that could be next, and why they cannot.
    pub next: Vec<Candidate>,
    /// The blocked operation: no order includes it before it returns.
    pub blocked: String,
    /// The line of its invocation.
    pub line: usize,
}

/// An operation in time.
#[derive(Clone, Debug)]
pub struct Lane {
    /// The process.
    pub process: String,
    /// The input and the answer.
    pub text: String,
    /// The moment of the invocation: a position among the moments of all lanes.
    pub from: usize,
    /// The moment of the return.
    pub to: Option<usize>,
    /// The position in the longest order, from 1 on.
    pub place: Option<usize>,
    /// Whether it is the blocked operation.
    pub blocked: bool,
}

/// An operation in the longest order.
#[derive(Clone, Debug)]
pub struct OrderedOperation {
    /// The position, from 1 on.
    pub place: usize,
    /// The process.
    pub process: String,
    /// The input.
    pub text: String,
    /// The state of the machine after it.
    pub state: String,
}

/// An operation that could follow the longest order.
#[derive(Clone, Debug)]
pub struct Candidate {
    /// The process.
    pub process: String,
    /// The input.
    pub text: String,
    /// The recorded answer.
    pub recorded: String,
    /// The answer of the machine.
    pub machine: String,
    /// Whether the answers agree, so that the operation can follow but leads to nothing new.
    pub agrees: bool,
}
