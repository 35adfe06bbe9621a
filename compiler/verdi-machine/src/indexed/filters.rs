//! Recognizes *filters*: rules whose bodies read the packets in flight only to drop some of them.
//!
//! A *packet list* is a local that holds `packets`, or a selection of them. A *pass* is a loop over a packet
//! list. In a filter, each iteration of a pass can only remove its own packet or add it to a packet list, and
//! nothing but a pass looks into such a list. So the body does what it would do with no packets in flight,
//! and also drops all copies of some packets. Whether it drops a packet does not depend on the other packets.

use super::footprint::Footprint;
use std::collections::BTreeSet;
use verdi_core::{
    Ambient, Block, Context, Function, Label, LocalId, Op, Operand, Program, Rule, RuleAction, Rvalue, Stmt,
    StmtKind,
};

/// When a filter drops its packets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Filter {
    /// Before the rule causes its event and adds packets.
    First,
    /// After the rule has caused its event and added packets.
    Last,
}

impl Filter {
    /// The filter that a rule is, if any. `body` is the footprint of its body.
    pub(super) fn of(program: &Program, rule: &Rule, body: &Footprint) -> Option<Self> {
        let function = &program.functions[rule.body];
        let reads_more = body.reads_trace || !body.states.is_empty();
        if !body.reads_packets || reads_more || !has_pure_callees(program, function) {
            return None;
        }

        let analysis = Analysis::of(function);
        if !analysis.only_filters(&function.body) {
            return None;
        }
        analysis.order()
    }
}

/// Whether the body of a rule is a filter that adds, removes and delivers no packet outside its passes.
pub fn is_plain_filter(program: &Program, rule: &Rule) -> bool {
    let function = &program.functions[rule.body];
    let analysis = Analysis::of(function);
    has_pure_callees(program, function)
        && analysis.only_filters(&function.body)
        && !analysis.handles_other_packets(&function.body)
}

fn has_pure_callees(program: &Program, function: &Function) -> bool {
    let mut callees = function.body.walk().filter_map(Stmt::callee);
    callees.all(|callee| program.functions[callee].context == Context::Pure)
}

/// The body of a rule, and its packet lists.
struct Analysis<'a> {
    function: &'a Function,
    lists: BTreeSet<LocalId>,
}

impl<'a> Analysis<'a> {
    fn of(function: &'a Function) -> Self {
        let mut analysis = Self { function, lists: BTreeSet::new() };
        loop {
            let known = analysis.lists.len();
            for stmt in function.body.walk() {
                analysis.add_lists(stmt);
            }
            if analysis.lists.len() == known {
                return analysis;
            }
        }
    }

    /// Adds the packet lists that a statement fills.
    fn add_lists(&mut self, stmt: &Stmt) {
        match &stmt.kind {
            StmtKind::Assign(local, _) if self.reads_list(stmt) => {
                self.lists.insert(*local);
            }
            StmtKind::For { element, body, .. } if self.reads_list(stmt) => {
                let appends = self.appends(*element, body);
                self.lists.extend(appends.into_iter().filter_map(Stmt::assigns));
            }
            _ => {}
        }
    }

    /// Whether the statement itself reads `packets` or a packet list.
    fn reads_list(&self, stmt: &Stmt) -> bool {
        let is_list = |it: &Operand| matches!(it, Operand::Local(local) if self.lists.contains(local));
        matches!(
            stmt.kind,
            StmtKind::Assign(_, Rvalue::Read(Ambient::Packets | Ambient::DistinctPackets | Ambient::Heads))
        ) || stmt.operands().iter().any(is_list)
    }

    /// Whether a block outside all passes uses packet lists only as a filter may.
    fn only_filters(&self, block: &Block) -> bool {
        block.stmts.iter().all(|stmt| match &stmt.kind {
            _ if !self.reads_list(stmt) => stmt.blocks().all(|inner| self.only_filters(inner)),
            StmtKind::For { element, body, .. } => self.has_independent_iterations(*element, body),
            StmtKind::Assign(_, value) => keeps_all_copies(value),
            _ => false,
        })
    }

    /// Whether a block adds, removes or delivers a packet outside all passes.
    fn handles_other_packets(&self, block: &Block) -> bool {
        block.stmts.iter().any(|stmt| match &stmt.kind {
            StmtKind::Rule(action) => action.packet().is_some(),
            _ => !self.reads_list(stmt) && stmt.blocks().any(|inner| self.handles_other_packets(inner)),
        })
    }

    /// Whether each iteration of a pass sees only its own packet, and affects nothing else.
    fn has_independent_iterations(&self, element: LocalId, body: &Block) -> bool {
        let appends = self.appends(element, body);
        let has_label = |label: Label| {
            body.walk().any(|stmt| match stmt.kind {
                StmtKind::Scope(own, _) | StmtKind::For { label: own, .. } => own == label,
                _ => false,
            })
        };

        body.walk().all(|stmt| match &stmt.kind {
            _ if appends.iter().any(|append| std::ptr::eq(*append, stmt)) => true,
            _ if self.reads_list(stmt) => false,
            StmtKind::Assign(local, _) | StmtKind::For { element: local, .. } => {
                self.is_private(*local, body)
            }
            StmtKind::Rule(RuleAction::RemovePacket(packet)) => is_copy_of(*packet, element, body),
            StmtKind::Leave(label) => has_label(*label),
            StmtKind::Rule(_) | StmtKind::Node(_) | StmtKind::Return(_) => false,
            StmtKind::If(..) | StmtKind::Scope(..) | StmtKind::Call(..) | StmtKind::Assert(..) => true,
        })
    }

    /// The statements of a loop's body that append its element to a list, in place or through a temporary.
    fn appends<'b>(&self, element: LocalId, body: &'b Block) -> Vec<&'b Stmt> {
        let mut found = Vec::new();
        for block in body.walk().flat_map(|stmt| stmt.blocks()).chain([body]) {
            for (at, stmt) in block.stmts.iter().enumerate() {
                if let StmtKind::Assign(longer, Rvalue::Op(Op::ListPush, args)) = &stmt.kind
                    && let [Operand::Local(list), item] = args[..]
                    && is_copy_of(item, element, body)
                {
                    let store = StmtKind::Assign(list, Rvalue::Use(Operand::Local(*longer)));
                    if list == *longer {
                        found.push(stmt);
                    } else if let Some(next) = block.stmts.get(at + 1)
                        && next.kind == store
                        && self.is_private(*longer, body)
                    {
                        found.extend([stmt, next]);
                    }
                }
            }
        }
        found
    }

    /// Whether only the body of a loop assigns a local. A local is assigned before it is read, so it then
    /// carries nothing out of an iteration.
    fn is_private(&self, local: LocalId, body: &Block) -> bool {
        local.as_u32() as usize >= self.function.params
            && assignments(local, body).count() == assignments(local, &self.function.body).count()
    }

    /// Whether the filter sees none of the step's new packets, or all. Other removals commute with it.
    fn order(&self) -> Option<Filter> {
        let walk = || self.function.body.walk();
        let alternates = walk().any(|stmt| match &stmt.kind {
            StmtKind::For { body, .. } => {
                body.walk().any(may_add) && body.walk().any(|it| self.reads_list(it))
            }
            _ => false,
        });
        let reads_after_adding = walk().skip_while(|it| !may_add(it)).any(|it| self.reads_list(it));
        let adds_after_reading = walk().skip_while(|it| !self.reads_list(it)).any(may_add);

        if alternates || reads_after_adding && adds_after_reading {
            return None;
        }
        Some(if reads_after_adding { Filter::Last } else { Filter::First })
    }
}

/// Whether a value is a list with every copy of the packets that it is made of.
fn keeps_all_copies(value: &Rvalue) -> bool {
    matches!(value, Rvalue::Read(Ambient::Packets) | Rvalue::Use(_) | Rvalue::Op(Op::ListConcat, _))
}

/// Whether a statement may put packets in flight, or change those that are.
fn may_add(stmt: &Stmt) -> bool {
    matches!(stmt.kind, StmtKind::Rule(RuleAction::AddPacket(_) | RuleAction::Fire(_)))
}

/// Whether an operand is the element of a loop, or a copy that the loop's body makes and does not change.
fn is_copy_of(operand: Operand, element: LocalId, body: &Block) -> bool {
    let mut copies = Vec::new();
    if assignments(element, body).next().is_none() {
        copies.push(Operand::Local(element));
    }
    for stmt in body.walk() {
        if let StmtKind::Assign(local, Rvalue::Use(source)) = &stmt.kind
            && copies.contains(source)
            && assignments(*local, body).count() == 1
        {
            copies.push(Operand::Local(*local));
        }
    }
    copies.contains(&operand)
}

fn assignments(local: LocalId, block: &Block) -> impl Iterator<Item = &Stmt> {
    block.walk().filter(move |stmt| stmt.assigns() == Some(local))
}
