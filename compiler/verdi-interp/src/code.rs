use std::collections::BTreeSet;
use verdi_core::{FieldId, FuncId, LocalId, NodeAction, Operand, RuleAction, Rvalue, Span};

/// The instructions of a function. The last one is a [`Instr::Return`].
#[derive(Clone, Debug, Default)]
pub(crate) struct Code {
    pub(crate) instrs: Vec<Instr>,
    /// The source of each instruction.
    pub(crate) spans: Vec<Span>,
    /// The statement that each instruction comes from, identified as [`crate::Tracer`] does, or [`NO_STMT`].
    pub(crate) stmts: Vec<u32>,
    /// The locals that each instruction reads for the last time; see [`crate::last`].
    pub(crate) last: Vec<Vec<LocalId>>,
    /// See [`verdi_core::Function::accumulators`].
    pub(crate) accumulators: BTreeSet<LocalId>,
}

/// In place of a statement, for instructions that come from none.
pub(crate) const NO_STMT: u32 = u32::MAX;

/// The position of an instruction in its [`Code`].
pub(crate) type At = usize;

/// An instruction: a statement of Core, or a jump that replaces structured control flow.
#[derive(Clone, Debug)]
pub(crate) enum Instr {
    /// Assigns any value but the result of a call.
    Assign(LocalId, Rvalue),
    /// Moves a field of the own state to a local. The field is written before anything reads it again.
    TakeField(LocalId, FieldId),
    /// Calls a function, and assigns its result if there is a local for it.
    Call(Option<LocalId>, FuncId, Vec<Operand>),
    /// Continues at another instruction, and leaves this many loops early.
    Jump {
        to: At,
        leaves: usize,
    },
    /// Continues at the next instruction if the operand is true, else at another.
    Branch {
        cond: Operand,
        otherwise: At,
    },
    /// Precedes one of the [`candidate_lists`](verdi_core::Function::candidate_lists). If the environment knows what is chosen from it, assigns
    /// that and continues after the `choose`. It costs no fuel of its own.
    RepeatChoice {
        chosen: LocalId,
        end: At,
    },
    /// Sets the flag at a position of the interpreter's milestones. It costs no fuel.
    SetFlag(usize),
    /// Opens a loop over a list.
    LoopStart(Operand),
    /// Assigns the next element. If there is none, closes the loop and continues at `end`.
    LoopNext {
        element: LocalId,
        end: At,
    },
    Return(Option<Operand>),
    Assert(Operand, smol_str::SmolStr),
    Node(NodeAction),
    Rule(RuleAction),
}
