//! Facts that some node exists, `z`, of which something is true.

use super::{Name, Vocabulary, written};
use verdi_hir::hir::{self, Expr, ExprKind, Ty};
use verdi_hir::visit::{TreeNode, preorder};

/// That there is a node of a kind of which a claim is true.
fn exists(kind: &str, claim: &str) -> String {
    format!("(exists z in {kind}: {claim})")
}

/// The kind and the claim of such a fact.
pub(super) fn parts_of_exists(fact: &str) -> Option<(&str, &str)> {
    fact.strip_prefix("(exists z in ")?.strip_suffix(')')?.split_once(": ")
}

/// A place in a claim where something else can stand: a variable, or an int that the node has for which it stands.
#[derive(PartialEq)]
struct Hole {
    variable: hir::LocalId,
    field: Option<String>,
}

impl Vocabulary<'_> {
    /// Facts that some node is in a state, or has reached something, such as a majority, and stands for a value; and what the properties
    /// say exists.
    pub(super) fn somebody(&self, names: &[Name]) -> Vec<String> {
        let mut facts = Vec::new();
        if names.iter().filter(|name| name.is_variable()).count() <= 1 {
            facts.extend(self.states_of_somebody());
        }
        for (id, kind) in self.system.members.kinds.iter().filter(|(_, kind)| kind.count.is_some()) {
            for guard in self.guards(id) {
                let guard = guard.replace('\0', "z");
                for field in
                    kind.fields.values().filter(|field| matches!(field.ty, Ty::Data(..) | Ty::Kind(..)))
                {
                    let mut values = Vec::new();
                    self.value(&format!("z.{}", field.name), &field.ty, names, &mut values, &mut Vec::new());
                    let values = values.into_iter().filter(|value| !value.ends_with("None"));
                    facts.extend(values.map(|value| exists(&kind.name, &format!("{guard} && {value}"))));
                }
            }
        }
        for property in &self.system.members.properties {
            if let hir::PropertyKind::Invariant { code, .. } = &property.kind {
                preorder(&code.body, |it| {
                    if let TreeNode::Expr(expr) = it {
                        facts.extend(self.what_exists(code, expr, names));
                    }
                });
            }
        }
        facts.sort();
        facts.dedup();
        facts
    }

    /// For each value of a field with few values, that some node has it.
    fn states_of_somebody(&self) -> Vec<String> {
        let mut facts = Vec::new();
        for kind in self.system.members.kinds.values().filter(|kind| kind.count.is_some()) {
            for field in kind.fields.values() {
                let values = self.values(&field.ty).unwrap_or_default();
                let has = |value: String| exists(&kind.name, &format!("z.{} == {value}", field.name));
                facts.extend(values.into_iter().map(has));
            }
        }
        facts
    }

    /// What a property says exists, of everything that has the right type.
    fn what_exists(&self, code: &hir::Code, expr: &Expr, names: &[Name]) -> Vec<String> {
        let ExprKind::Quantifier(false, clauses, body) = &expr.kind else { return Vec::new() };
        let [(hir::Pattern { kind: hir::PatternKind::Bind(bound), .. }, domain)] = clauses.binders.as_slice()
        else {
            return Vec::new();
        };
        let (ExprKind::Nodes(Some(kind)), None) = (&domain.kind, &clauses.filter) else { return Vec::new() };
        let kind = &self.system.members.kinds[*kind];
        let mut holes: Vec<Hole> = Vec::new();
        let Some(text) = self.claim(body, *bound, &mut holes) else { return Vec::new() };
        let mut texts = vec![text];
        for (position, Hole { variable, field }) in holes.iter().enumerate() {
            let mut values = self.elements(&code.locals[*variable].ty, names);
            if let Some(field) = field {
                values.iter_mut().for_each(|node| *node = format!("{node}.{field}"));
                values.extend(self.elements(&Ty::Int, names));
            }
            let hole = format!("\0{position}\0");
            texts =
                texts.iter().flat_map(|text| values.iter().map(|value| text.replace(&hole, value))).collect();
        }
        texts.iter().map(|text| exists(&kind.name, text)).collect()
    }

    /// A claim about a bound variable, with holes for the others.
    fn claim(&self, expr: &Expr, bound: hir::LocalId, holes: &mut Vec<Hole>) -> Option<String> {
        let mut hole = |variable: hir::LocalId, field: Option<String>| {
            let hole = Hole { variable, field };
            let position = holes.iter().position(|known| *known == hole).unwrap_or(holes.len());
            if position == holes.len() {
                holes.push(hole);
            }
            format!("\0{position}\0")
        };
        Some(match &expr.kind {
            ExprKind::Int(value) => value.to_string(),
            ExprKind::Bool(value) => value.to_string(),
            ExprKind::Local(local) if *local == bound => "z".to_owned(),
            ExprKind::Local(local) => hole(*local, None),
            ExprKind::NodeField(node, kind, field) => {
                let field = &self.system.members.kinds[*kind].fields[*field];
                match &node.kind {
                    ExprKind::Local(local) if *local != bound && field.ty == Ty::Int => {
                        hole(*local, Some(field.name.to_string()))
                    }
                    _ => format!("{}.{}", self.claim(node, bound, holes)?, field.name),
                }
            }
            ExprKind::And(a, b) => {
                format!("{} && {}", self.claim(a, bound, holes)?, self.claim(b, bound, holes)?)
            }
            ExprKind::Op(op, args) => written(*op, args, |arg| self.claim(arg, bound, holes))?,
            _ => return None,
        })
    }
}
