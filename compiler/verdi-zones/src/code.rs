//! Runs Core on terms. A comparison that is still open is a choice: the code runs again for each answer.
//! It never sees a zone, so its results serve all zones of a shape.

mod operations;
mod packet_order;
pub(crate) mod term;

use crate::work::{Halt, Work};
use crate::zone::{Atom, NOW, TICKS_MAX, Ticks, is_satisfiable};
use crate::{Obstacle, Reason};
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use term::Term;
use verdi_core::{Clocks, FaultKind, FuncId, Op, Operand, Program, Span, Value};
use verdi_interp::{Interp, Tracer};
use verdi_machine::{Engine, Env, Fault, Milestones};

/// The most paths of a rule or a claim in one shape.
const PATHS_MAX: usize = 1 << 14;

/// The work of a path, apart from its statements.
const PATH_WORK: usize = 2_500;
const STATEMENT_WORK: usize = 80;

/// The ticks from `min` to `max`, inclusive.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Range {
    pub(crate) min: Ticks,
    pub(crate) max: Ticks,
}

/// What one run of some code has assumed and done.
#[derive(Clone, Debug, Default)]
pub(crate) struct Path {
    /// The answers to its comparisons.
    pub(crate) guard: Vec<Atom>,
    /// The tests under which all offsets of loose clocks give these answers.
    pub(crate) certain: Vec<Atom>,
    /// The flags of the milestones that it has passed.
    pub(crate) flags: Vec<usize>,
    /// If this is given, its result means nothing.
    pub(crate) obstacle: Option<Obstacle>,
}

impl Path {
    pub(crate) fn is_loose(&self) -> bool {
        self.guard != self.certain
    }
}

/// One of several answers.
struct Decision {
    taken: usize,
    count: usize,
}

/// A depth-first enumeration of paths.
#[derive(Default)]
struct Oracle {
    path: Path,
    decisions: Vec<Decision>,
    /// How many of the decisions the current path has passed.
    depth: usize,
    statements: usize,
    /// The pairs of nodes whose clocks were compared on any path, in both orders.
    compared_clocks: BTreeSet<(u32, u32)>,
}

impl Oracle {
    fn decide(&mut self, count: usize) -> usize {
        if self.depth == self.decisions.len() {
            self.decisions.push(Decision { taken: 0, count });
        }
        self.depth += 1;
        self.decisions[self.depth - 1].taken
    }

    fn allows(&mut self, atom: Atom) -> bool {
        self.statements += self.path.guard.len();
        self.path.guard.push(atom);
        let is_allowed = is_satisfiable(&self.path.guard);
        self.path.guard.pop();
        is_allowed
    }

    /// Prepares for the next path. Returns whether there is one.
    fn advance(&mut self) -> bool {
        self.depth = 0;
        while self.decisions.pop_if(|it| it.taken + 1 == it.count).is_some() {}
        self.decisions.last_mut().map(|it| it.taken += 1).is_some()
    }
}

/// The engine that computes with terms.
pub(crate) struct Code {
    interp: Interp,
    /// The flags of the current path.
    milestones: Arc<Milestones>,
    pub(crate) clocks: Clocks,
    /// With *loose* clocks, the offsets that each node's clock may have. Each comparison may assume other
    /// ones, which over-approximates the runs. Otherwise this is empty, and offsets are constants of a shape.
    pub(crate) offsets: Vec<Range>,
    /// Whether code needs the packets in the machine's order.
    sorts_packets: bool,
    oracle: Mutex<Oracle>,
}

impl Code {
    pub(crate) fn new(milestones: &Milestones, offsets: &[Range]) -> Self {
        let Some(clocks) = milestones.program().clocks.clone() else { unreachable!("zones need clocks") };
        let milestones = Arc::new(milestones.blank_copy());
        let interp = Interp::recording(&milestones);
        let sorts_packets = packet_order::may_skip_packets(milestones.program());
        Self {
            interp,
            milestones,
            clocks,
            offsets: offsets.to_vec(),
            sorts_packets,
            oracle: Mutex::default(),
        }
    }

    fn oracle(&self) -> MutexGuard<'_, Oracle> {
        self.oracle.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// An obstacle that has no place of its own.
    pub(crate) fn obstacle(&self, reason: Reason) -> Obstacle {
        Obstacle { span: self.clocks.span, reason }
    }

    /// Calls `run` once for each way in which the code at `span` can compare and pick.
    pub(crate) fn paths<T>(
        &self,
        span: Span,
        work: &Work<'_>,
        mut run: impl FnMut() -> T,
    ) -> Result<Vec<(Path, T)>, Halt> {
        self.oracle().decisions.clear();
        let mut found = Vec::new();
        while found.len() < PATHS_MAX {
            let result = run();

            let mut oracle = self.oracle();
            let path = Path { flags: self.milestones.take_flags(), ..std::mem::take(&mut oracle.path) };
            found.push((path, result));
            let has_next = oracle.advance();
            work.spend(PATH_WORK + STATEMENT_WORK * std::mem::take(&mut oracle.statements))?;
            if !has_next {
                return Ok(found);
            }
        }
        Err(Obstacle { span, reason: Reason::TooManyPaths }.into())
    }

    /// Within [`Self::paths`], takes each of some values.
    pub(crate) fn pick(&self, among: &[Value]) -> Option<Value> {
        among.first()?;
        let mut oracle = self.oracle();
        oracle.statements += among.len() / 4;
        Some(among[oracle.decide(among.len())].clone())
    }

    pub(crate) fn ticks(&self, us: i64) -> Result<Ticks, Reason> {
        let ticks = us / self.clocks.step;
        let is_in_range = us % self.clocks.step == 0 && (-TICKS_MAX..=TICKS_MAX).contains(&ticks);
        is_in_range.then_some(ticks).ok_or(Reason::Range)
    }

    /// What a term adds to its variables.
    pub(crate) fn range_of(&self, term: Term) -> Result<Range, Reason> {
        if let Some((one, other)) = term.clocks.plus.zip(term.clocks.minus) {
            self.oracle().compared_clocks.extend([(one, other), (other, one)]);
        }

        let offset = |clock: Option<u32>| clock.map_or(Range::default(), |node| self.offsets[node as usize]);
        let ticks = self.ticks(term.us)?;
        let plus = offset(term.clocks.plus);
        let minus = offset(term.clocks.minus);
        Ok(Range { min: ticks + plus.min - minus.max, max: ticks + plus.max - minus.min })
    }

    /// Whether the current path has assumed some offsets so far.
    pub(crate) fn is_path_loose(&self) -> bool {
        self.oracle().path.is_loose()
    }

    /// The pairs of nodes whose clocks were compared so far, in both orders.
    pub(crate) fn compared_clocks(&self) -> BTreeSet<(u32, u32)> {
        self.oracle().compared_clocks.clone()
    }

    /// Whether `one <= other` on the current path. All decisions about time are made here.
    pub(crate) fn is_at_most(&self, one: Term, other: Term) -> Result<bool, Reason> {
        let gap = one.minus(other)?;
        if gap.is_constant() {
            return Ok(gap.us <= 0);
        }
        let (plus, minus) = match (gap.vars.plus, gap.vars.minus) {
            (Some(plus), Some(minus)) => (plus, minus),
            (None, None) => (NOW, NOW),
            _ => return Err(Reason::FixedInstant),
        };

        let range = self.range_of(gap)?;
        let yes = Atom { plus, minus, max: -range.min };
        let no = Atom { plus, minus, max: -range.max }.negated();
        let mut oracle = self.oracle();
        let may_be_yes = oracle.allows(yes);
        if !may_be_yes || !oracle.allows(no) {
            return Ok(may_be_yes);
        }

        let is_yes = oracle.decide(2) == 0;
        oracle.path.guard.push(if is_yes { yes } else { no });
        oracle.path.certain.push(if is_yes { no } else { yes }.negated());
        Ok(is_yes)
    }
}

/// A call of the interpreter.
struct Call<'a> {
    code: &'a Code,
    statements: usize,
}

impl Tracer for Call<'_> {
    fn ran(&mut self, _func: FuncId, _stmt: u32) {
        self.statements += 1;
    }

    fn entered(&mut self, _func: FuncId, _stmt: u32) {}

    fn arrange_packets(&mut self, packets: Value, span: Span) -> Value {
        if !self.code.sorts_packets {
            return packets;
        }

        let mut sorted = packets.as_list().to_vec();
        if let Err(reason) = self.code.sort_packets(&mut sorted) {
            self.code.oracle().path.obstacle.get_or_insert(Obstacle { span, reason });
        }
        Value::list(sorted)
    }

    fn intercept(
        &mut self,
        op: Op,
        operands: &[Operand],
        args: &[Value],
        span: Span,
    ) -> Option<Result<Value, Fault>> {
        let result = operations::reads_term(op, args).then(|| self.code.apply(op, operands, args))?;
        Some(result.map_err(|reason| {
            self.code.oracle().path.obstacle.get_or_insert(Obstacle { span, reason });
            // The fault only ends the call.
            Fault { kind: FaultKind::Assert, span, detail: Default::default() }
        }))
    }
}

impl Engine for Code {
    fn program(&self) -> &Program {
        self.interp.program()
    }

    fn call(&self, func: FuncId, args: &[Value], env: &mut dyn Env) -> Result<Option<Value>, Fault> {
        let mut call = Call { code: self, statements: 0 };
        let result = self.interp.call_traced(func, args, env, &mut call);
        self.oracle().statements += call.statements;
        result
    }

    fn another(&self, program: &Arc<Program>) -> Arc<dyn Engine> {
        self.interp.another(program)
    }

    fn milestones(&self) -> Option<&Arc<Milestones>> {
        Some(&self.milestones)
    }
}
