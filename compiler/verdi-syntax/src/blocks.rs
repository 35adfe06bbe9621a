//! The kinds of blocks, and the keywords that can begin a line in each.

use crate::token::Tok;

/// What the lines of a block are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BlockKind {
    /// The items of a file.
    File,
    /// Members of a system or transformer.
    System,
    /// Members of a node.
    Node,
    /// Members of a network.
    Network,
    /// Members of a monitor.
    Monitor,
    /// Lines of a `lift`.
    Lift,
    /// Members of a proof.
    Proof,
    /// Clauses of a check.
    Check,
    /// Lines of `refines … by`.
    Refinement,
    /// Steps of a test or script.
    Steps,
    /// The nodes of a program.
    Program,
    /// The rules for a node of a program.
    Mapping,
    /// The answers of such a rule.
    Answers,
    /// Statements, or the arms of a `match`.
    Statements,
    /// The same in a rule of a network.
    Rules,
}

impl BlockKind {
    /// The blocks in which every line begins with a keyword.
    pub(crate) const DECLARATIONS: [Self; 10] = [
        Self::File,
        Self::System,
        Self::Node,
        Self::Network,
        Self::Monitor,
        Self::Lift,
        Self::Check,
        Self::Proof,
        Self::Program,
        Self::Mapping,
    ];

    /// The kind of a block that belongs to a line of this block. The line begins with `head`.
    pub(crate) fn nested(self, head: Option<Tok>) -> Self {
        match (self, head) {
            (Self::File, Some(Tok::KwExtern | Tok::KwSystem | Tok::KwTransformer)) => Self::System,
            (Self::File, Some(Tok::KwNetwork)) => Self::Network,
            (Self::File, Some(Tok::KwProof)) => Self::Proof,
            (Self::File, Some(Tok::KwCheck)) => Self::Check,
            (Self::File, Some(Tok::KwTest)) => Self::Steps,
            (Self::File, Some(Tok::KwProgram)) => Self::Program,
            (Self::Program, Some(Tok::KwNode)) => Self::Mapping,
            (Self::Check, Some(Tok::KwRefines | Tok::KwViolates)) => Self::Refinement,
            (Self::Mapping, _) => Self::Answers,
            (Self::File | Self::System | Self::Proof, Some(Tok::KwNode)) => Self::Node,
            (Self::System, Some(Tok::KwMonitor)) => Self::Monitor,
            (Self::System, Some(Tok::KwLift)) => Self::Lift,
            (Self::Network, Some(Tok::KwRule | Tok::KwFair | Tok::KwStrong)) | (Self::Rules, _) => {
                Self::Rules
            }
            _ => Self::Statements,
        }
    }

    /// The token that makes the grammar read one line of such a block.
    pub(crate) fn start_token(self) -> Tok {
        match self {
            Self::File => Tok::StartItem,
            Self::System => Tok::StartSystem,
            Self::Node => Tok::StartNode,
            Self::Network => Tok::StartNetwork,
            Self::Monitor => Tok::StartMonitor,
            Self::Lift => Tok::StartLift,
            Self::Proof => Tok::StartProof,
            Self::Check => Tok::StartClause,
            Self::Refinement => Tok::StartRefinement,
            Self::Steps => Tok::StartStep,
            Self::Program => Tok::StartProgram,
            Self::Mapping => Tok::StartMapping,
            Self::Answers => Tok::StartAnswer,
            Self::Statements | Self::Rules => Tok::StartStmt,
        }
    }

    /// The soft keywords that can begin a line. None for blocks of statements.
    pub(crate) fn line_keywords(self) -> &'static [Tok] {
        match self {
            Self::File => &[
                Tok::KwUse,
                Tok::KwType,
                Tok::KwExtern,
                Tok::KwSystem,
                Tok::KwNode,
                Tok::KwNetwork,
                Tok::KwTransformer,
                Tok::KwCheck,
                Tok::KwTest,
                Tok::KwProof,
                Tok::KwProgram,
            ],
            Self::System => &[
                Tok::KwType,
                Tok::KwMessage,
                Tok::KwNode,
                Tok::KwInvariant,
                Tok::KwInductive,
                Tok::KwLiveness,
                Tok::KwMonitor,
                Tok::KwLift,
                Tok::KwRequires,
            ],
            Self::Node => &[
                Tok::KwInput,
                Tok::KwOutput,
                Tok::KwState,
                Tok::KwDurable,
                Tok::KwGhost,
                Tok::KwTimer,
                Tok::KwOn,
                Tok::KwFair,
                Tok::KwStrong,
                Tok::KwUnfair,
                Tok::KwProc,
            ],
            Self::Network => &[Tok::KwPackets, Tok::KwFair, Tok::KwStrong, Tok::KwRule, Tok::KwRestrict],
            Self::Monitor => &[Tok::KwState, Tok::KwDurable, Tok::KwGhost, Tok::KwOn],
            Self::Lift => &[Tok::KwState, Tok::KwPackets],
            Self::Proof => &[
                Tok::KwType,
                Tok::KwGhost,
                Tok::KwNode,
                Tok::KwRequires,
                Tok::KwWithout,
                Tok::KwInvariant,
                Tok::KwLemma,
                Tok::KwBefore,
                Tok::KwAfter,
                Tok::KwProc,
            ],
            Self::Check => &[
                Tok::KwUnder,
                Tok::KwBound,
                Tok::KwWithout,
                Tok::KwOnly,
                Tok::KwOrdered,
                Tok::KwFrom,
                Tok::KwDomain,
                Tok::KwClients,
                Tok::KwConstraint,
                Tok::KwSymmetric,
                Tok::KwReduce,
                Tok::KwClocks,
                Tok::KwHolds,
                Tok::KwProves,
                Tok::KwViolates,
                Tok::KwReaches,
                Tok::KwDeadlock,
                Tok::KwRefines,
                Tok::KwLinearizable,
            ],
            Self::Steps => &[Tok::KwExpect, Tok::KwInput, Tok::KwTimeout],
            Self::Program => &[Tok::KwNode],
            Self::Mapping => &[
                Tok::KwEnv,
                Tok::KwStart,
                Tok::KwInput,
                Tok::KwOutput,
                Tok::KwCall,
                Tok::KwReset,
                Tok::KwState,
                Tok::KwTimeout,
                Tok::KwMessage,
                Tok::KwCrash,
                Tok::KwLines,
                Tok::KwReceives,
                Tok::KwSends,
                Tok::KwKey,
                Tok::KwIgnore,
            ],
            Self::Refinement | Self::Answers | Self::Statements | Self::Rules => &[],
        }
    }

    /// The name of a line, for messages.
    pub(crate) fn line_name(self) -> &'static str {
        match self {
            Self::File => "an item",
            Self::System => "a member of a system",
            Self::Node => "a member of a node",
            Self::Network => "a member of a network",
            Self::Monitor => "a member of a monitor",
            Self::Lift => "a line of a `lift`",
            Self::Proof => "a member of a proof",
            Self::Check => "a clause",
            Self::Refinement => "a line of a mapping",
            Self::Steps => "a step",
            Self::Program => "a node of a program",
            Self::Mapping => "a rule of a program",
            Self::Answers => "an answer",
            Self::Statements | Self::Rules => "a statement",
        }
    }

    /// Whether a line of this block can begin with a keyword.
    pub(crate) fn can_begin_with(self, keyword: Tok) -> bool {
        self.line_keywords().contains(&keyword)
    }
}
