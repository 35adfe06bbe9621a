//! Explanations of failed properties: the variables and the parts of the world that decided the result.

mod names;
mod recorder;

use crate::{Env, Fault, Machine, World, env::WorldEnv};
use recorder::Recorder;
use smol_str::SmolStr;
use std::sync::Arc;
use verdi_core::{FieldId, KindId, NodeId, ObserverId, Program, PropertyId, Span, TyId, Value, VarId, show};

/// The reason why a property does not hold in a world.
#[derive(Clone, Debug)]
pub struct Explanation {
    /// The position of the failing part among the parts of the property.
    pub part: usize,
    /// The source of that part.
    pub span: Span,
    /// The elements at which quantifiers and loops decided the result, the outermost first. Empty if a
    /// quantifier tried all elements without success.
    pub bindings: Vec<Binding>,
    /// The values that were read and led to the decision, in order and without repetition. If an iteration of
    /// a loop decided, the reads of earlier iterations are left out.
    pub reads: Vec<Read>,
    /// The fault, if the evaluation faulted.
    pub fault: Option<Fault>,
}

/// A variable of a quantifier or loop.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Binding {
    /// The variable.
    pub name: SmolStr,
    /// Its type.
    pub ty: TyId,
    /// Its value.
    pub value: Value,
}

/// A value that a property read of the world.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Read {
    /// The part of the world.
    pub source: Source,
    /// Its value.
    pub value: Value,
}

/// A part of a world that properties can read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// A field of a node of a kind.
    Field(u32, KindId, FieldId),
    /// The armed timers of a node.
    Timers(u32),
    /// A variable of the network.
    Var(VarId),
    /// The packets in flight.
    Packets,
    /// The history.
    Trace,
    /// The state of a monitor, as a list that is empty once it has failed.
    Monitor(ObserverId),
}

impl Machine {
    /// Explains why a property does not hold in a world; `None` if it holds.
    pub fn explain(&self, property: PropertyId, world: &World) -> Option<Explanation> {
        for (at, part) in self.program().properties[property].parts.iter().enumerate() {
            let mut recorder = Recorder::new(WorldEnv::new(&self.tables, world));
            let fault = match self.engine().call(part.func, &[], &mut recorder) {
                Ok(Some(Value::Bool(true)) | None) => continue,
                Ok(Some(_)) => None,
                Err(fault) => Some(fault),
            };
            let (elements, reads) = recorder.finish();
            let functions = &self.program().functions;
            let named = |(func, local, value)| names::bindings(&functions[func], local, value);
            let bindings = elements.into_iter().flat_map(named).collect();
            return Some(Explanation { part: at, span: part.span, bindings, reads, fault });
        }
        None
    }

    /// Whether the parts of a property would hold in a world if a field of a node had another value.
    pub fn would_hold(
        &self,
        property: PropertyId,
        world: &World,
        node: u32,
        field: FieldId,
        value: &Value,
    ) -> bool {
        // The id of the state is wrong now, but functions read only values.
        let mut edited = world.clone();
        Arc::make_mut(&mut edited.nodes[node as usize].value).fields[field.as_u32() as usize] = value.clone();
        self.explain(property, &edited).is_none()
    }

    /// Lends the environment in which World functions read a world, so that a caller can trace them.
    pub fn with_env<T>(&self, world: &World, evaluate: impl FnOnce(&mut dyn Env) -> T) -> T {
        evaluate(&mut WorldEnv::new(&self.tables, world))
    }

    /// The reads that decide a part of a property in a world, whether the part is true or false.
    pub fn part_reads(&self, property: PropertyId, part: usize, world: &World) -> Vec<Read> {
        let func = self.program().properties[property].parts[part].func;
        let mut recorder = Recorder::new(WorldEnv::new(&self.tables, world));
        // The reads before a fault count too.
        let _ = self.engine().call(func, &[], &mut recorder);
        recorder.finish().1
    }
}

impl Source {
    /// A field of a node.
    pub fn field(program: &Program, node: u32, field: FieldId) -> Self {
        Self::Field(node, program.nodes[NodeId::from_u32(node)].kind, field)
    }

    /// The text of a value that it has.
    pub fn show(self, program: &Program, value: &Value) -> String {
        let list = |item: TyId| {
            format!(
                "[{}]",
                Vec::from_iter(value.as_list().iter().map(|it| show(program, item, it))).join(", ")
            )
        };
        match self {
            Self::Field(_, kind, field) => show(program, program.kinds[kind].fields[field].ty, value),
            Self::Var(var) => show(program, program.network.vars[var].ty, value),
            Self::Timers(_) => list(program.special.timer),
            Self::Packets => list(program.special.packet),
            Self::Trace => list(program.special.event),
            Self::Monitor(observer) => {
                let Some(state) = value.as_list().first() else { return "failed".to_owned() };
                let fields = program.monitor_fields(observer).zip(state.fields());
                let fields = fields.map(|((name, ty), it)| format!("{name}: {}", show(program, ty, it)));
                format!("({})", Vec::from_iter(fields).join(", "))
            }
        }
    }
}
