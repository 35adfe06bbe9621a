//! Loops. One round runs for all elements at once, and begins with unknown values in what the loop assigns.
//!
//! Afterwards, the packets that were sent are known exactly. An int has changed by the total of its changes. A set or map that each round changes
//! only at its own element has the entries that these rounds have left. Whatever else the loop assigns is unknown.

use super::Translator;
use super::statement::Slot;
use crate::logic::total::total;
use crate::logic::{Head, Sort, Term, any, exists, give_up, solved};
use crate::value::{Part, Table, Type, Value, contains};
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::Op;
use verdi_hir::hir::{
    Expr, ExprKind, LocalId, Pattern, PatternKind, Place, PlaceStepKind, ProcId, StmtKind, Ty,
};
use verdi_hir::visit::{TreeNode, preorder};

/// What some code may change, by its text. Its own variables do not count.
#[derive(Default)]
pub(super) struct Writes {
    /// Each with its type, and the variable that is the only key at which it changes, if there is one.
    slots: BTreeMap<Slot, (Type, Option<LocalId>)>,
    sends: bool,
    outputs: bool,
    /// Whether a rule adds or removes packets.
    packets: bool,
    fires: bool,
    returns: bool,
}

impl Writes {
    pub(super) fn of(translator: &Translator<'_>, code: &Expr) -> Self {
        let mut writes = Self::default();
        writes.add(translator, code, true, &mut BTreeSet::new());
        writes
    }

    pub(super) fn are_none(&self) -> bool {
        self.slots.is_empty() && !(self.sends || self.outputs || self.packets || self.fires || self.returns)
    }

    /// Code that is not `own` is that of a proc, and has other variables.
    fn add(&mut self, translator: &Translator<'_>, code: &Expr, is_own: bool, called: &mut BTreeSet<ProcId>) {
        let (mut declared, mut procs) = (Vec::new(), Vec::new());
        preorder(code, |node| match node {
            TreeNode::Pattern(Pattern { kind: PatternKind::Bind(local), .. }) => {
                declared.push(local.as_u32() as usize)
            }
            TreeNode::Expr(Expr { kind: ExprKind::CallProc(id, _), .. }) => procs.push(*id),
            TreeNode::Expr(_) | TreeNode::Pattern(_) | TreeNode::Place(_) => {}
            TreeNode::Stmt(statement) => match &statement.kind {
                StmtKind::Assign(place, _) => self.add_place(translator, place, None, is_own),
                StmtKind::Update(place, op, args) => {
                    let has_key = matches!(op, Op::SetInsert | Op::SetRemove | Op::MapInsert | Op::MapRemove);
                    self.add_place(translator, place, args.first().filter(|_| has_key), is_own);
                }
                StmtKind::Start(timer) | StmtKind::Stop(timer) => {
                    self.slots.insert(translator.timer_slot(*timer), (Type::Atom(Sort::Bool), None));
                }
                StmtKind::Send(..) | StmtKind::Broadcast(..) => self.sends = true,
                StmtKind::Output(..) => self.outputs = true,
                StmtKind::AddPacket(_) | StmtKind::RemovePacket(_) => self.packets = true,
                StmtKind::Fire(_) => self.fires = true,
                StmtKind::Return(_) => self.returns |= is_own,
                StmtKind::Let(..) | StmtKind::Expr(_) | StmtKind::For(..) | StmtKind::Assert(..) => {}
            },
        });
        self.slots.retain(|slot, _| !matches!(slot, Slot::Local(at) if is_own && declared.contains(at)));
        let kind = translator.node.as_ref().map(|it| &translator.problem.system.members.kinds[it.kind]);
        for id in procs {
            if let Some(kind) = kind.filter(|_| called.insert(id)) {
                self.add(translator, &kind.procs[id].code.body, false, called);
            }
        }
    }

    /// `argument` is the key of an operation on the place.
    fn add_place(
        &mut self,
        translator: &Translator<'_>,
        place: &Place,
        argument: Option<&Expr>,
        is_own: bool,
    ) {
        let key = match place.path.first().map(|step| &step.kind) {
            None => argument,
            Some(PlaceStepKind::MapKey(key)) => Some(key),
            Some(PlaceStepKind::Field(..) | PlaceStepKind::ListIndex(_)) => None,
        };
        let key = match key.map(|key| &key.kind) {
            Some(ExprKind::Local(local)) if is_own => Some(*local),
            _ => None,
        };
        let slot = translator.slot(&place.root);
        if is_own || !matches!(slot, Slot::Local(_)) {
            let known = &mut self.slots.entry(slot).or_insert_with(|| (translator.ty(&place.ty), key)).1;
            *known = known.filter(|known| Some(*known) == key);
        }
    }
}

/// Something that a loop assigns.
struct Assigned {
    slot: Slot,
    ty: Type,
    before: Value,
    /// Whether each round changes it only at its own key.
    is_keyed: bool,
}

/// The rounds for the elements of a part.
struct Rounds {
    /// Those that run, with their keys as elements.
    keys: Part,
    /// For everything that is assigned: its values at their start and at their end.
    values: Vec<(Value, Value)>,
    /// Those that return, with their results as elements.
    returning: Part,
}

impl Translator<'_> {
    pub(super) fn for_loop(&mut self, pattern: &Pattern, source: &Expr, body: &Expr) {
        let collection = self.expr(source);
        if let Value::List(list) = &collection
            && let Some(elements) = list.elements()
        {
            for element in elements {
                let matches = self.bind(pattern, &element);
                self.branch(matches, body);
            }
            return;
        }
        let (writes, key) = (Writes::of(self, body), key_of(pattern, source));
        if writes.fires {
            give_up("an event in a loop");
        }
        let mut assigned = Vec::new();
        for (slot, (ty, only_key)) in &writes.slots {
            let before = self.stored(*slot).cloned();
            let before = before.unwrap_or_else(|| give_up("a name that has no value here"));
            assigned.push(Assigned {
                slot: *slot,
                ty: ty.join(&before.ty()),
                before,
                is_keyed: key.is_some() && *only_key == key,
            });
        }
        let (returns, family) = Type::Atom(Sort::Bool).unknown("returns", &self.scope);
        let returns = if writes.returns { returns.term() } else { Term::FALSE };
        let mut rounds = Vec::new();
        for part in Self::parts(&collection, &source.ty).iter().map(Part::opened) {
            let part = part.only_if(self.bind(pattern, &part.element));
            if part.guard != Term::FALSE {
                rounds.push(self.rounds(&part, body, (&writes, &assigned), key, returns));
            }
        }
        for (at, it) in assigned.iter().enumerate() {
            let after = self.after_loop(it, at, &rounds);
            self.stored(it.slot).into_iter().for_each(|stored| stored.clone_from(&it.before));
            self.assign(it.slot, &after);
        }
        self.forget_world(&writes);
        if writes.returns {
            let returning: Vec<Part> =
                rounds.into_iter().map(|it| it.returning).filter(|it| it.guard != Term::FALSE).collect();
            family.add_fact(returns.equals(any(returning.iter().map(|it| exists(&it.variables, it.guard)))));
            let Some(ty) = returning.iter().map(|it| it.element.ty()).reduce(|all, ty| all.join(&ty)) else {
                return;
            };
            let (result, family) = ty.unknown("result", &self.scope);
            family.add_fact(returns.implies(contains(&returning, &result)));
            self.when(returns, |this| this.return_with(Some(result)));
        }
    }

    /// `returns`: whether any round of the loop does. Then it is not known which ones run.
    fn rounds(
        &mut self,
        part: &Part,
        body: &Expr,
        (writes, assigned): (&Writes, &[Assigned]),
        key: Option<LocalId>,
        returns: Term,
    ) -> Rounds {
        let outer = (std::mem::replace(&mut self.frame.returned, Term::FALSE), self.frame.result.take());
        let key =
            key.and_then(|key| self.frame.locals[key.as_u32() as usize].clone()).unwrap_or_else(Value::unit);
        let (runs, values) = self.for_all(part, |this| {
            this.path = this.path & (!returns | this.unknown(&Type::Atom(Sort::Bool), "is_reached").term());
            this.forget_world(writes);
            let (runs, starts) =
                (this.path, assigned.iter().map(|it| this.at_round_start(it, &key)).collect::<Vec<_>>());
            for (it, start) in assigned.iter().zip(&starts) {
                this.stored(it.slot).into_iter().for_each(|stored| stored.clone_from(start));
            }
            this.expr(body);
            let ends =
                assigned.iter().map(|it| this.stored(it.slot).cloned().unwrap_or_else(|| it.before.clone()));
            (runs, starts.into_iter().zip(ends).collect())
        });
        let of = |guard, element| Part { variables: part.variables.clone(), guard, element };
        let returning = of(self.frame.returned, self.frame.result.take().unwrap_or_else(Value::unit));
        (self.frame.returned, self.frame.result) = outer;
        Rounds { keys: of(runs, key), values, returning }
    }

    fn forget_world(&mut self, writes: &Writes) {
        if writes.outputs {
            self.world.trace = self.unknown(&self.trace_type(), "trace");
        }
        if writes.packets {
            self.world.packets = self.any_packets();
        }
    }

    fn at_round_start(&self, it: &Assigned, own: &Value) -> Value {
        let unknown = self.unknown(&it.ty, "assigned");
        match it.is_keyed {
            true => merged(&unknown.table(), &it.before.table(), |key| key.equals(own)).into(),
            false => unknown,
        }
    }

    fn after_loop(&self, it: &Assigned, at: usize, all_rounds: &[Rounds]) -> Value {
        if it.ty == Type::Atom(Sort::Int) {
            let changes = all_rounds.iter().map(|Rounds { keys, values, .. }| {
                let change = difference(values[at].1.term(), values[at].0.term(), keys.guard);
                total(&keys.variables, keys.guard.select(change, Term::ZERO))
            });
            return changes.fold(it.before.term(), |sum, change| sum + change).into();
        }
        let (Type::Table(key_type, _), true) = (&it.ty, it.is_keyed) else {
            return self.unknown(&it.ty, "assigned");
        };
        let mut is_exact = true;
        let after = Table::new(key_type, |key, _| {
            all_rounds.iter().fold(
                it.before.table().entry(key),
                |(has, value), Rounds { keys, values, .. }| {
                    let is_own = keys.element.equals(key);
                    let round = solved(&keys.variables, is_own);
                    if round.len() < keys.variables.len() {
                        is_exact &= is_own == Term::FALSE;
                        return (has, value);
                    }
                    let (runs, end) = (
                        (keys.guard & is_own).replace(&round),
                        values[at].1.replace(&round).table().entry(key),
                    );
                    (runs.select(end.0, has), Value::select(runs, &end.1, &value))
                },
            )
        });
        if is_exact { after.into() } else { self.unknown(&it.ty, "assigned") }
    }
}

/// The variable of a loop's pattern that has another value in each round, if there is one.
fn key_of(pattern: &Pattern, source: &Expr) -> Option<LocalId> {
    let is_distinct = matches!(source.ty, Ty::Set(_) | Ty::Map(..))
        || matches!(source.kind, ExprKind::Nodes(_) | ExprKind::Op(Op::Range | Op::RangeInclusive, _));
    match (&pattern.kind, &source.ty) {
        (PatternKind::Bind(local), _) if is_distinct => Some(*local),
        (PatternKind::Tuple(fields), Ty::Map(..)) if let PatternKind::Bind(local) = fields[0].kind => {
            Some(local)
        }
        _ => None,
    }
}

/// A table with the entries of a second one at some keys.
fn merged(table: &Table, second: &Table, is_second: impl Fn(&Value) -> Term) -> Table {
    Table::new(&table.key, |key, _| {
        let (is_second, own, second) = (is_second(key), table.entry(key), second.entry(key));
        (is_second.select(second.0, own.0), Value::select(is_second, &second.1, &own.1))
    })
}

/// `end - start` where `runs` holds, such that `start` cancels out in each branch.
fn difference(end: Term, start: Term, runs: Term) -> Term {
    let node = end.node();
    let of = |term: Term| difference(term, start, runs);
    match &node.head {
        Head::If if node.args[0] == runs => of(node.args[1]),
        // The branches share their parts, so a large term stays whole.
        Head::If
            if end
                .subterms(|it| it.node().head != Head::And)
                .iter()
                .filter(|it| it.node().head == Head::If)
                .count()
                <= 8 =>
        {
            node.args[0].select(of(node.args[1]), of(node.args[2]))
        }
        _ => end - start,
    }
}
