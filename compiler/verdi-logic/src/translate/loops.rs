//! Loops. One round runs for all elements at once, and begins with unknown values in what the loop assigns.
//!
//! Afterwards, the packets that were sent are known exactly. An int has changed by the total of its changes. A set or map that each round changes
//! only at its own element has the entries that these rounds have left. Whatever else the loop changes is unknown, but for what it
//! `keeps`.

use super::statement::Slot;
use super::{Faults, Translator, World};
use crate::logic::total::total;
use crate::logic::{Family, Head, Sort, Term, any, exists, give_up, solved};
use crate::value::{Part, Table, Type, Value, contains};
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::Op;
use verdi_hir::hir::{
    Expr, ExprKind, Keeps, Label, LocalId, Pattern, PatternKind, Place, PlaceStepKind, ProcId, StmtKind, Ty,
};
use verdi_hir::visit::{TreeNode, preorder};

/// The name of the unknown values of what a loop assigns.
pub(crate) const ASSIGNED: &str = "assigned";

/// What some code may change, by its text. Its own variables do not count.
#[derive(Default)]
pub(super) struct Writes {
    /// Each with its type, and the variable that is the only key at which it changes, if there is one.
    pub(super) slots: BTreeMap<Slot, (Type, Option<LocalId>)>,
    pub(super) sends: bool,
    pub(super) outputs: bool,
    /// Whether a rule adds or removes packets.
    packets: bool,
    pub(super) fires: bool,
    pub(super) returns: bool,
    /// The scopes around it that it leaves. For the body of a loop, that is at most the one of its `break`.
    leaves: BTreeSet<Label>,
}

impl Writes {
    pub(super) fn of(translator: &Translator<'_>, code: &Expr) -> Self {
        let mut writes = Self { leaves: code.leaves(), ..Self::default() };
        writes.add(translator, code, None, &mut BTreeSet::new());
        writes
    }

    pub(super) fn are_none(&self) -> bool {
        self.slots.is_empty() && !(self.sends || self.outputs || self.packets || self.fires || self.jumps())
    }

    /// Whether it may return, or leave a scope around it.
    pub(super) fn jumps(&self) -> bool {
        self.returns || !self.leaves.is_empty()
    }

    /// The code of a proc has other variables. Some of its parameters are `passed` those of the first code.
    fn add(
        &mut self,
        translator: &Translator<'_>,
        code: &Expr,
        passed: Option<&Passed>,
        called: &mut BTreeSet<(ProcId, Passed)>,
    ) {
        let is_own = passed.is_none();
        let (mut declared, mut procs) = (Vec::new(), Vec::new());
        let ghost_code =
            translator.proof().map(|proof| proof.annotations.statements_in(code)).unwrap_or_default();
        let next = [TreeNode::Expr(code)].into_iter().chain(ghost_code.into_iter().map(TreeNode::Stmt));
        let mut visit = |node: TreeNode<'_>| match node {
            TreeNode::Pattern(Pattern { kind: PatternKind::Bind(local), .. }) => {
                declared.push(local.as_u32() as usize)
            }
            TreeNode::Expr(Expr { kind: ExprKind::CallProc(id, args), .. }) => {
                procs.push((*id, Vec::from_iter(args.iter().map(|arg| variable(arg, passed)))));
            }
            TreeNode::Expr(_) | TreeNode::Pattern(_) | TreeNode::Place(_) => {}
            TreeNode::Stmt(statement) => match &statement.kind {
                StmtKind::Assign(place, _) => self.add_place(translator, place, None, passed),
                StmtKind::Update(place, op, args) => {
                    let has_key = matches!(op, Op::SetInsert | Op::SetRemove | Op::MapInsert | Op::MapRemove);
                    self.add_place(translator, place, args.first().filter(|_| has_key), passed);
                }
                StmtKind::Start(timer) | StmtKind::Stop(timer) => {
                    self.slots.insert(translator.timer_slot(*timer), (Type::Atom(Sort::Bool), None));
                }
                StmtKind::Countdown(..) => {}
                StmtKind::Send(..) | StmtKind::Broadcast(..) => self.sends = true,
                StmtKind::Output(..) => self.outputs = true,
                StmtKind::AddPacket(_) | StmtKind::RemovePacket(_) => self.packets = true,
                StmtKind::Fire(_) => self.fires = true,
                StmtKind::Return(_) => self.returns |= is_own,
                StmtKind::Let(..) | StmtKind::Expr(_) | StmtKind::For(..) | StmtKind::Assert(..) => {}
                StmtKind::Leave(_) => {}
                StmtKind::Loop(_) | StmtKind::Spawn { .. } => give_up("a wait that is not rewritten"),
            },
        };
        next.for_each(|tree| preorder(tree, &mut visit));
        self.slots.retain(|slot, _| !matches!(slot, Slot::Local(at) if is_own && declared.contains(at)));
        let kind = translator.node.as_ref().map(|it| &translator.problem.system.members.kinds[it.kind]);
        for (id, args) in procs {
            let Some(code) = kind.map(|kind| &kind.procs[id].code) else { continue };
            let passed: Passed =
                code.params.iter().zip(args).filter_map(|(param, arg)| Some((*param, arg?))).collect();
            if called.insert((id, passed.clone())) {
                self.add(translator, &code.body, Some(&passed), called);
            }
        }
    }

    /// `argument` is the key of an operation on the place.
    fn add_place(
        &mut self,
        translator: &Translator<'_>,
        place: &Place,
        argument: Option<&Expr>,
        passed: Option<&Passed>,
    ) {
        let key = match place.path.first().map(|step| &step.kind) {
            None => argument,
            Some(PlaceStepKind::MapKey(key)) => Some(key),
            Some(PlaceStepKind::Field(..) | PlaceStepKind::ListIndex(_)) => None,
        };
        let (key, slot) = (key.and_then(|key| variable(key, passed)), translator.slot(&place.root));
        if passed.is_none() || !matches!(slot, Slot::Local(_)) {
            let known = &mut self.slots.entry(slot).or_insert_with(|| (translator.ty(&place.ty), key)).1;
            *known = known.filter(|known| Some(*known) == key);
        }
    }
}

/// Parameters of a proc, each with the variable of the first code whose value it has.
type Passed = BTreeMap<LocalId, LocalId>;

/// The variable of the first code that an expression reads.
fn variable(expr: &Expr, passed: Option<&Passed>) -> Option<LocalId> {
    let ExprKind::Local(local) = expr.kind else { return None };
    passed.map_or(Some(local), |passed| passed.get(&local).copied())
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
    /// For everything that is assigned: its values at their start and at their end. The trace comes last, if
    /// the text of the loop has an output.
    values: Vec<(Value, Value)>,
    /// Those that return, with their results as elements.
    returning: Part,
    /// When one of them breaks.
    breaks: Term,
    facts: Vec<Term>,
}

/// The `break` of a loop.
struct Break {
    label: Label,
    /// Whether any round comes to it.
    happens: Term,
    family: Family,
}

#[derive(Clone, Copy)]
struct Loop<'l> {
    pattern: &'l Pattern,
    parts: &'l [Part],
    body: &'l Expr,
    writes: &'l Writes,
    /// See [`key_of`].
    key: Option<LocalId>,
    /// The conditions that it keeps, with its collection and whether that is a map.
    kept: Option<(&'l Keeps, &'l Value, bool)>,
    /// Whether it is known that no round changes a variable or field, whatever values these have.
    is_steady: bool,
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

        let writes = Writes::of(self, body);
        if writes.sends {
            self.send_in_loop();
        }
        let keeps = self.proof().and_then(|proof| proof.annotations.loops.get(&body.span));
        if let (Value::List(list), None, true) =
            (&collection, keeps, self.node.is_some() && !self.has_subject())
            && self.waiting_loop(pattern, source, list, body)
        {
            return;
        }
        let key = key_of(pattern, source);
        if writes.fires {
            return self.skip(&writes);
        }
        let parts = match &collection {
            Value::List(list) if keeps.is_some() => vec![list.by_position()],
            _ => Self::parts(&collection, &source.ty),
        };
        let kept = keeps
            .filter(|it| !it.conditions.is_empty())
            .map(|keeps| (keeps, &collection, matches!(source.ty, Ty::Map(..))));
        let this_loop = Loop { pattern, parts: &parts, body, writes: &writes, key, kept, is_steady: false };
        if keeps.is_none() || kept.is_some() {
            self.run_loop(&this_loop);
            return;
        }
        // A loop that only sends needs no cut.
        let (before, assertions) = (self.saved(), self.obligations.assertions.len());
        self.known.is_trial = true;
        let (changes, _) = self.apart(|this| this.run_loop(&this_loop));
        let is_steady = !changes;
        self.restore(before);
        self.obligations.assertions.truncate(assertions);
        match is_steady {
            true => _ = self.run_loop(&Loop { is_steady, ..this_loop }),
            false => self.cut(pattern, &parts, body, &writes),
        }
    }

    /// Proves what a loop keeps, when it has come so far.
    fn demand_kept(&mut self, keeps: &Keeps, progress: Value, when: &str) {
        self.frame.locals[keeps.progress.as_u32() as usize] = Some(progress);
        if self.path != Term::FALSE {
            keeps.conditions.iter().for_each(|claim| _ = self.demand(claim, when));
        }
    }

    /// Returns whether it may change a variable or field.
    fn run_loop(&mut self, this_loop: &Loop<'_>) -> bool {
        let Loop { pattern, parts, writes, key, kept, is_steady, .. } = *this_loop;
        if let Some((keeps, collection, _)) = kept {
            for (local, value) in &keeps.olds {
                self.frame.locals[local.as_u32() as usize] = Some(self.without_faults(value));
            }
            self.demand_kept(keeps, whole_progress(collection).ty().filler(), ", before the loop");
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
        let breaks = self.unknown_break(writes);
        let stops = breaks.as_ref().map_or(returns, |it| returns | it.happens);
        let trace = self.world.trace.clone();
        let mut rounds = Vec::new();
        for part in parts.iter().map(Part::opened) {
            let part = part.only_if(self.bind(pattern, &part.element));
            if part.guard != Term::FALSE {
                rounds.push(self.rounds(&part, this_loop, &assigned, stops));
            }
        }
        // The rounds of one part may come after those of another, so only now their facts are known. Only packets and results mention them.
        if writes.sends || writes.jumps() {
            self.known.facts.extend(rounds.iter().flat_map(|it| it.facts.iter().copied()));
        }
        let mut changed = Vec::new();
        for (at, it) in assigned.iter().enumerate() {
            let is_changed =
                !is_steady && rounds.iter().any(|rounds| rounds.values[at].0 != rounds.values[at].1);
            let after = if is_changed { self.after_loop(it, at, &rounds) } else { it.before.clone() };
            self.stored(it.slot).into_iter().for_each(|stored| stored.clone_from(&after));
            changed.extend(is_changed.then_some((it, after)));
        }

        // The trace is treated like an assigned variable: each round began with any trace, so if no round has
        // changed it, neither has the loop. Otherwise only the `keeps` describe it.
        self.world.trace = trace;
        if rounds.iter().filter_map(|it| it.values.get(assigned.len())).any(|(start, end)| start != end) {
            self.forget_trace();
        }

        if let Some((keeps, collection, _)) = kept {
            self.frame.locals[keeps.progress.as_u32() as usize] = Some(whole_progress(collection));
            let slots: Vec<Slot> = changed.iter().map(|it| it.0.slot).collect();
            self.when(!stops, |this| this.assume_conditions(&keeps.conditions, &slots));
        }
        for (it, after) in &changed {
            let (path, stored) = (self.path, self.stored(it.slot));
            stored
                .into_iter()
                .for_each(|kept| *kept = Value::select(path, &Value::select(stops, after, kept), &it.before));
        }
        self.forget_packets(writes);
        if let (Some(_), true) = (kept, writes.jumps()) {
            // The round that returns or breaks leaves the last values.
            let last = |it: &Rounds| Part {
                element: Value::tuple(Vec::from_iter(it.values.iter().map(|it| it.1.clone()))),
                guard: it.returning.guard | it.breaks,
                ..it.returning.clone()
            };
            let now = Value::tuple(self.loop_values(&assigned, writes));
            self.known
                .facts
                .push((self.path & stops).implies(contains(&Vec::from_iter(rounds.iter().map(last)), &now)));
        }
        let any_breaks = any(rounds.iter().map(|it| exists(&it.keys.variables, it.breaks)));
        if writes.returns {
            let returning: Vec<Part> =
                rounds.into_iter().map(|it| it.returning).filter(|it| it.guard != Term::FALSE).collect();
            family.add_fact(returns.equals(any(returning.iter().map(|it| exists(&it.variables, it.guard)))));
            if let Some(ty) = returning.iter().map(|it| it.element.ty()).reduce(|all, ty| all.join(&ty)) {
                let (result, family) = ty.unknown("result", &self.scope);
                family.add_fact(returns.implies(contains(&returning, &result)));
                self.when(returns, |this| this.return_with(Some(result)));
            }
        }
        if let Some(Break { label, happens, family }) = breaks {
            family.add_fact(happens.equals(any_breaks));
            self.when(happens, |this| this.leave(label));
        }
        !changed.is_empty()
    }

    fn unknown_break(&self, writes: &Writes) -> Option<Break> {
        let label = *writes.leaves.first()?;
        if writes.leaves.len() > 1 {
            give_up("a loop with several exits");
        }
        let (happens, family) = Type::Atom(Sort::Bool).unknown("breaks", &self.scope);
        Some(Break { label, happens: happens.term(), family })
    }

    /// `stops`: whether any round of the loop returns or breaks. Then it is not known which ones run.
    fn rounds(&mut self, part: &Part, this_loop: &Loop<'_>, assigned: &[Assigned], stops: Term) -> Rounds {
        let (Loop { body, writes, key, kept, is_steady, .. }, facts) = (*this_loop, self.known.facts.len());
        let outer = (std::mem::replace(&mut self.frame.returned, Term::FALSE), self.frame.result.take());
        let not_left = self.frame.left.iter().map(|(label, _)| (*label, Term::FALSE)).collect();
        let left_before = std::mem::replace(&mut self.frame.left, not_left);
        let key =
            key.and_then(|key| self.frame.locals[key.as_u32() as usize].clone()).unwrap_or_else(Value::unit);
        let (runs, values) = self.for_all(part, |this| {
            this.path = this.path & (!stops | this.unknown(&Type::Atom(Sort::Bool), "is_reached").term());
            this.forget_world(writes);
            let start =
                |it: &Assigned| if is_steady { it.before.clone() } else { this.at_round_start(it, &key) };
            let (runs, starts) = (this.path, Vec::from_iter(assigned.iter().map(start)));
            for (it, start) in assigned.iter().zip(&starts) {
                this.stored(it.slot).into_iter().for_each(|stored| stored.clone_from(start));
            }
            let kept =
                kept.map(|(keeps, collection, is_map)| (keeps, this.progress(collection, part, is_map)));
            if let Some((keeps, [before, _])) = &kept {
                this.frame.locals[keeps.progress.as_u32() as usize] = Some(before.clone());
                this.assume_conditions(&keeps.conditions, &Vec::from_iter(assigned.iter().map(|it| it.slot)));
            }
            let starts = this.loop_values(assigned, writes);
            let outer = this.changing.replace(assigned.iter().map(|it| it.slot).collect());
            this.expr(body);
            this.changing = outer;
            if let Some((keeps, [_, after])) = kept {
                this.demand_kept(keeps, after, ", after a round of the loop");
            }
            (runs, starts.into_iter().zip(this.loop_values(assigned, writes)).collect())
        });
        let of = |guard, element| Part { variables: part.variables.clone(), guard, element };
        let returning = of(self.frame.returned, self.frame.result.take().unwrap_or_else(Value::unit));
        let breaks = any(writes.leaves.iter().map(|label| *self.left(*label)));
        (self.frame.returned, self.frame.result) = outer;
        self.frame.left = left_before;
        Rounds { keys: of(runs, key), values, returning, breaks, facts: self.known.facts.split_off(facts) }
    }

    /// The current values of what a loop may change, in the order of [`Rounds::values`].
    fn loop_values(&mut self, assigned: &[Assigned], writes: &Writes) -> Vec<Value> {
        let trace = writes.outputs.then(|| self.world.trace.clone());
        let value = |it: &Assigned| self.stored(it.slot).cloned().unwrap_or_else(|| it.before.clone());
        assigned.iter().map(value).chain(trace).collect()
    }

    /// Does not run some code. Afterwards, nothing is known of what it may change.
    pub(super) fn skip(&mut self, writes: &Writes) {
        if self.has_subject() {
            give_up("effects in a quantifier or events in a loop, around any system");
        }
        if self.records.is_some() {
            give_up("effects in a quantifier or events in a loop, in a proof of linearizability");
        }
        self.errors.iter_mut().for_each(|known| _ = known.insert(self.place.get()));
        self.add_faults(Faults { possible: Term::TRUE, certain: Term::FALSE });
        for (slot, (ty, _)) in &writes.slots {
            let ty = self.stored(*slot).map_or(ty.clone(), |it| it.ty().join(ty));
            self.assign(*slot, &self.unknown(&ty, ASSIGNED));
        }
        if writes.fires {
            self.world = World::select(self.path, &self.unknown_world(), &self.world);
        } else if writes.sends {
            self.world.packets.extend(self.any_packets().iter().map(|it| it.only_if(self.path)));
        }
        self.forget_world(writes);
        self.note_any_events(writes);
        if writes.jumps() {
            give_up("`return` in a quantifier, or in a loop with events");
        }
    }

    fn forget_world(&mut self, writes: &Writes) {
        if writes.outputs {
            self.world.trace = self.unknown(&self.trace_type(), "trace");
        }
        self.forget_packets(writes);
    }

    /// Makes the trace unknown if the current code runs.
    pub(super) fn forget_trace(&mut self) {
        let unknown = self.unknown(&self.trace_type(), "trace");
        self.world.trace = Value::select(self.path, &unknown, &self.world.trace);
    }

    fn forget_packets(&mut self, writes: &Writes) {
        if writes.packets {
            self.world.packets = self.any_packets();
        }
    }

    fn at_round_start(&self, it: &Assigned, own: &Value) -> Value {
        let unknown = self.unknown(&it.ty, ASSIGNED);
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
            return self.unknown(&it.ty, ASSIGNED);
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
        if is_exact { after.into() } else { self.unknown(&it.ty, ASSIGNED) }
    }
}

/// `rounds` or `visited` after a loop.
fn whole_progress(collection: &Value) -> Value {
    match collection {
        Value::List(list) => list.len().into(),
        _ => Table::set(&collection.table().key, |key| collection.table().has(key)).into(),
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
