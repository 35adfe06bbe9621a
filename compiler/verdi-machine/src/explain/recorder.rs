use super::{Read, Source};
use crate::Env;
use crate::env::WorldEnv;
use std::cell::{Cell, RefCell};
use verdi_core::{FieldId, FuncId, KindId, LocalId, ObserverId, Value, VarId};

/// An element that a loop took: the function, the loop's local, and the element.
type Element = (FuncId, LocalId, Value);

/// Forwards all reads to a [`WorldEnv`], and records which of them led to the result.
///
/// A loop that is left early was decided by its last iteration, so the reads of earlier iterations are
/// dropped. A loop that runs to its end depends on all its elements, so all reads are kept. When an enclosing
/// loop takes its next element, the decisions of inner loops are dropped.
pub(super) struct Recorder<'a> {
    env: WorldEnv<'a>,
    reads: RefCell<Vec<Read>>,
    open: Vec<OpenLoop>,
    /// The elements of all open loops when a loop was last left early.
    decided: Vec<Element>,
    /// Whether nothing has happened since `decided` was set, except that further loops were left.
    leaving: Cell<bool>,
}

struct OpenLoop {
    element: Element,
    /// The number of reads at the start of the loop, and at the start of the current iteration.
    reads_before: usize,
    reads_before_iteration: usize,
}

impl<'a> Recorder<'a> {
    pub(super) fn new(env: WorldEnv<'a>) -> Self {
        Self {
            env,
            reads: RefCell::default(),
            open: Vec::new(),
            decided: Vec::new(),
            leaving: Cell::new(false),
        }
    }

    /// The elements and the reads that led to the result. Loops that are still open contain the fault.
    pub(super) fn finish(self) -> (Vec<Element>, Vec<Read>) {
        let mut reads = self.reads.into_inner();
        for open in self.open.iter().rev() {
            reads.drain(open.reads_before..open.reads_before_iteration);
        }
        let faulted: Vec<Element> = self.open.into_iter().map(|open| open.element).collect();
        let elements = if faulted.is_empty() { self.decided } else { faulted };
        let mut distinct: Vec<Read> = Vec::new();
        for read in reads {
            if !distinct.contains(&read) {
                distinct.push(read);
            }
        }
        (elements, distinct)
    }

    fn read(&self, source: Source, value: Value) -> Value {
        self.leaving.set(false);
        self.reads.borrow_mut().push(Read { source, value: value.clone() });
        value
    }
}

impl Env for Recorder<'_> {
    fn node_field(&self, node: u32, kind: KindId, field: FieldId) -> Value {
        self.read(Source::Field(node, kind, field), self.env.node_field(node, kind, field))
    }

    fn timers(&self, node: u32) -> Value {
        self.read(Source::Timers(node), self.env.timers(node))
    }

    fn inputs(&self, node: u32) -> Value {
        self.env.inputs(node)
    }

    fn var(&self, var: VarId) -> Value {
        self.read(Source::Var(var), self.env.var(var))
    }

    fn packets(&self) -> Value {
        self.read(Source::Packets, self.env.packets())
    }

    fn distinct_packets(&self) -> Value {
        self.read(Source::Packets, self.env.distinct_packets())
    }

    fn heads(&self) -> Value {
        self.read(Source::Packets, self.env.heads())
    }

    fn trace(&self) -> Value {
        self.read(Source::Trace, self.env.trace())
    }

    fn monitor(&self, observer: ObserverId) -> Value {
        self.read(Source::Monitor(observer), self.env.monitor(observer))
    }

    fn observes_loops(&self) -> bool {
        true
    }

    fn enter_loop(&mut self, func: FuncId, local: LocalId, value: &Value) {
        let reads_before_iteration = self.reads.borrow().len();
        let element = (func, local, value.clone());
        self.leaving.set(false);
        match self.open.last_mut() {
            // Functions are not recursive, so a local belongs to at most one open loop.
            Some(open) if (open.element.0, open.element.1) == (func, local) => {
                open.element = element;
                open.reads_before_iteration = reads_before_iteration;
                self.decided.clear();
            }
            _ => self.open.push(OpenLoop {
                element,
                reads_before: reads_before_iteration,
                reads_before_iteration,
            }),
        }
    }

    fn exit_loop(&mut self, is_early: bool) {
        if is_early && !self.leaving.get() {
            self.decided = self.open.iter().map(|open| open.element.clone()).collect();
        }
        self.leaving.set(is_early);
        if let Some(closed) = self.open.pop()
            && is_early
        {
            self.reads.borrow_mut().drain(closed.reads_before..closed.reads_before_iteration);
        }
    }
}
