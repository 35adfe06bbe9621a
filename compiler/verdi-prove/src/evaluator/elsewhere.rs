//! What quantifiers say of nodes that are not considered.
//!
//! A step changes only nodes that are considered. So as long as a quantifier reads the same from those, it says the same of the others.

use super::{Evaluator, combinations};
use crate::bit::Bit;
use crate::structure::preorder_with_calls;
use crate::value::Value;
use std::collections::BTreeSet;
use verdi_core::KindId;
use verdi_hir::hir::{Clauses, Expr, ExprKind, LocalId, Pattern, PatternKind};
use verdi_hir::visit::{TreeNode, preorder};

/// The most combinations of values that are told apart.
const CASES_MAX: usize = 16;

/// Whether a quantifier has examples that are not considered.
#[derive(Debug)]
pub(crate) struct Elsewhere {
    /// `None` if it reads more than that.
    reads: Option<Reads>,
    answers: Vec<Answer>,
}

/// What an expression reads.
#[derive(Debug)]
pub(crate) struct Reads {
    /// The variables that are bound outside it.
    variables: BTreeSet<LocalId>,
    /// Fields of the nodes that these variables stand for.
    own_fields: BTreeSet<(LocalId, KindId, usize)>,
    /// Fields of any nodes, by their kind.
    fields: BTreeSet<(KindId, usize)>,
}

/// Whether there is an example for some values of what is read.
#[derive(Debug)]
struct Answer {
    read: Vec<Value>,
    possible: Bit,
    found: Bit,
}

impl Evaluator<'_> {
    /// Whether there is an example that is not considered. That is only `possible` under a condition.
    pub(super) fn found_elsewhere(&mut self, clauses: &Clauses, body: &Expr, possible: Bit) -> Bit {
        // A generic function has other types in another call.
        if self.exact || !self.ty_args.is_empty() {
            return self.free_if(possible);
        }
        let quantifier = std::ptr::from_ref(body) as usize;
        if !self.elsewhere.contains_key(&quantifier) {
            let new = Elsewhere { reads: self.reads_of_quantifier(clauses, body), answers: Vec::new() };
            self.elsewhere.insert(quantifier, new);
        }
        let known = &self.elsewhere[&quantifier];
        let Some(read) = known.reads.as_ref().and_then(|reads| self.read_now(reads)) else {
            return self.free_if(possible);
        };
        let alternatives: Vec<_> = read.iter().map(Value::alternatives).collect();
        let Some(cases) = combinations(alternatives.iter().map(Vec::as_slice), CASES_MAX) else {
            return self.free_if(possible);
        };
        let mut found = Bit::FALSE;
        for case in cases {
            let (read, when): (Vec<Value>, Vec<Bit>) = case.into_iter().unzip();
            let when = self.circuit.all(when);
            let here = self.found_with(quantifier, read, possible);
            let here = self.circuit.and(here, when);
            found = self.circuit.or(found, here);
        }
        found
    }

    /// The same where a quantifier reads certain values.
    fn found_with(&mut self, quantifier: usize, read: Vec<Value>, possible: Bit) -> Bit {
        if !read.iter().all(Value::is_precise) {
            return self.free_if(possible);
        }
        let known = self.elsewhere.get(&quantifier).into_iter().flat_map(|known| &known.answers);
        if let Some(same) = known.into_iter().find(|it| it.possible == possible && it.read == read) {
            return same.found;
        }
        let found = self.free_if(possible);
        if let Some(known) = self.elsewhere.get_mut(&quantifier) {
            known.answers.push(Answer { read, possible, found });
        }
        found
    }

    /// The values of what is read. `None` if equal ones can stand for different things.
    pub(crate) fn read_now(&self, reads: &Reads) -> Option<Vec<Value>> {
        let variables =
            reads.variables.iter().map(|variable| self.locals[variable.as_u32() as usize].clone());
        let of_all = |kind: KindId, field: usize| {
            let states = &self.world.nodes[kind.as_u32() as usize];
            states.iter().map(move |state| Some(state.fields[field].clone()))
        };
        let own_fields = reads.own_fields.iter().flat_map(|(variable, kind, field)| {
            let node = match &self.locals[variable.as_u32() as usize] {
                Some(Value::Node(nodes)) => nodes.single().copied(),
                _ => None,
            };
            match node.and_then(|node| self.world.node(node)) {
                Some(state) => vec![Some(state.fields[*field].clone())],
                None => of_all(*kind, *field).collect(),
            }
        });
        let fields = reads.fields.iter().flat_map(|(kind, field)| of_all(*kind, *field));
        let values: Option<Vec<Value>> = variables.chain(own_fields).chain(fields).collect();
        values.filter(|values| values.iter().all(Value::is_precise))
    }

    fn reads_of_quantifier(&self, clauses: &Clauses, body: &Expr) -> Option<Reads> {
        let patterns: Vec<&Pattern> = clauses.binders.iter().map(|(pattern, _)| pattern).collect();
        let domains = clauses.binders.iter().map(|(_, domain)| domain);
        let parts: Vec<&Expr> = domains.chain(clauses.filter.as_deref()).chain([body]).collect();
        let example = match clauses.binders.as_slice() {
            [(Pattern { kind: PatternKind::Bind(example), .. }, domain)]
                if matches!(domain.kind, ExprKind::Nodes(_)) =>
            {
                Some(*example)
            }
            _ => None,
        };
        self.reads_of(&patterns, &parts, example)
    }

    /// What some expressions read besides the variables that these patterns bind, and the state of a node that is not considered: no
    /// step changes it. `None` if it is more than that.
    pub(crate) fn reads_of(
        &self,
        patterns: &[&Pattern],
        parts: &[&Expr],
        unchanged: Option<LocalId>,
    ) -> Option<Reads> {
        // A fault counts only where a property has to hold.
        if parts.iter().any(|part| self.can_fault(part)) {
            return None;
        }
        let (mut variables, mut own) = (BTreeSet::new(), BTreeSet::new());
        // Functions that are called have variables of their own.
        let (mut of_variables, mut known) = (BTreeSet::new(), BTreeSet::new());
        let mut note = |it: TreeNode<'_>| match it {
            TreeNode::Expr(Expr { kind: ExprKind::Local(local), .. }) => _ = variables.insert(*local),
            TreeNode::Expr(expr @ Expr { kind: ExprKind::NodeField(node, kind, field), .. }) => {
                if let ExprKind::Local(local) = node.kind {
                    of_variables.insert((local, *kind, field.as_u32() as usize));
                    known.insert(std::ptr::from_ref(expr));
                }
            }
            TreeNode::Pattern(Pattern { kind: PatternKind::Bind(local), .. }) => _ = own.insert(*local),
            _ => {}
        };
        patterns.iter().for_each(|pattern| preorder(*pattern, &mut note));
        parts.iter().for_each(|part| preorder(*part, &mut note));
        // A variable that is bound here stands for any node.
        let (of_any, own_fields): (BTreeSet<_>, BTreeSet<_>) = of_variables
            .into_iter()
            .filter(|(variable, ..)| Some(*variable) != unchanged)
            .partition(|(variable, ..)| own.contains(variable));
        let mut fields: BTreeSet<(KindId, usize)> =
            of_any.into_iter().map(|(_, kind, field)| (kind, field)).collect();
        let mut is_all = true;
        preorder_with_calls(self.program, parts.iter().copied(), |it| {
            let TreeNode::Expr(expr) = it else { return };
            if let ExprKind::NodeField(_, kind, field) = &expr.kind
                && !known.contains(&std::ptr::from_ref(expr))
            {
                fields.insert((*kind, field.as_u32() as usize));
            }
            is_all &= is_function_of_nodes(&expr.kind);
        });
        let variables = variables.difference(&own).copied().collect();
        is_all.then_some(Reads { variables, own_fields, fields })
    }
}

/// Whether the value of an expression depends on nothing but its parts, the fields of nodes, and what never changes.
fn is_function_of_nodes(kind: &ExprKind) -> bool {
    match kind {
        ExprKind::Int(_) | ExprKind::Bool(_) | ExprKind::Str(_) | ExprKind::Local(_) | ExprKind::Param(_) => {
            true
        }
        ExprKind::NodeField(..) | ExprKind::NodeIs(..) | ExprKind::Nodes(_) | ExprKind::SingleNode(_) => true,
        ExprKind::Tuple(_) | ExprKind::List(_) | ExprKind::Set(_) | ExprKind::Map(_) => true,
        ExprKind::Comprehension(..) | ExprKind::MapComprehension(..) | ExprKind::Count(_) => true,
        ExprKind::Fold(..) | ExprKind::Quantifier(..) | ExprKind::FirstCaller => true,
        ExprKind::Make(..) | ExprKind::Copy(..) | ExprKind::Get(..) | ExprKind::Op(..) => true,
        ExprKind::And(..) | ExprKind::Or(..) | ExprKind::Implies(..) | ExprKind::Is(..) => true,
        ExprKind::If(..) | ExprKind::Match(..) | ExprKind::Block(..) | ExprKind::Call(..) => true,
        ExprKind::Packets | ExprKind::DistinctPackets | ExprKind::Heads | ExprKind::Trace => false,
        ExprKind::Timers(_) | ExprKind::Inputs(_) | ExprKind::NetVar(_) => false,
        ExprKind::SelfNode | ExprKind::Field(_) | ExprKind::CallProc(..) => false,
        ExprKind::EffectsField(..) | ExprKind::InnerState(_) | ExprKind::InnerHandler(..) => false,
        ExprKind::Machine(..) | ExprKind::Error => false,
    }
}
