//! The state of the evaluation of code: names in scope, variables, the world, and effects.

use smol_str::SmolStr;
use verdi_syntax::ast::{
    Block, FnDecl, MonitorDecl, NetworkItem, NodeItem, Param, ProcDecl, StateDecl, SystemItem, TypeDecl,
};

use super::system::{Layer, System};
use super::value::{Fields, Outcome, Stop, Value, unsupported};
use super::waits::Run;
use super::world::World;
use crate::oracle::picks::Picks;

/// The declaration whose names are in scope.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Namespace {
    File(usize),
    Layer(usize),
    /// One of the declarations that the network extends, by position.
    Network(usize),
    /// A check in a file. The names of all layers are in scope; outer layers hide those inside.
    Check(usize),
}

/// What code may read besides variables and parameters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Access {
    Nothing,
    /// The fields of the node that runs it.
    Node,
    /// All nodes, the packets, the history and the variables of the network.
    World,
    /// The same, and the fields of the monitor at this position.
    Monitor(usize),
    /// The packets, the variables of the network, and the inputs and timers of nodes.
    Rule,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Frame {
    pub(super) namespace: Namespace,
    pub(super) access: Access,
    pub(super) node: Option<usize>,
    /// The caller whose input is handled.
    pub(super) caller: Option<usize>,
}

/// The messages and outputs of a handler.
#[derive(Clone, Debug, Default)]
pub(super) struct Effects {
    /// Messages with their destinations.
    pub(super) sends: Vec<(Value, usize)>,
    /// Outputs with their callers, if the handler states them.
    pub(super) outputs: Vec<(Value, Option<usize>)>,
}

/// Evaluates expressions and runs statements.
pub(super) struct Evaluator<'a> {
    pub(super) system: &'a System<'a>,
    pub(super) world: World,
    pub(super) frame: Frame,
    /// The variables in scope. Later ones hide earlier ones.
    pub(super) locals: Vec<(SmolStr, Value)>,
    pub(super) effects: Effects,
    /// The inputs and outputs of the current step.
    pub(super) events: Vec<Value>,
    pub(super) picks: Picks,
    /// The handler that is running.
    pub(super) run: Option<Run>,
    /// The number of the next wait. No packet has it yet.
    pub(super) waits_made: usize,
    /// Whether the current step is one before which no more time may pass.
    pub(super) is_urgent: bool,
    /// The number of the wait that `resume` has ended in the current step.
    pub(super) resumed: Option<usize>,
}

/// A function or procedure.
pub(super) enum Callee<'a> {
    Fn(Namespace, &'a FnDecl),
    Proc(&'a ProcDecl),
}

impl<'a> Evaluator<'a> {
    pub(super) fn new(system: &'a System<'a>, world: World, namespace: Namespace, access: Access) -> Self {
        let frame = Frame { namespace, access, node: None, caller: None };
        let waits_made = world.nodes.iter().map(|node| node.waits.len()).sum();
        let (effects, picks) = (Effects::default(), Picks::default());
        Self {
            system,
            world,
            frame,
            locals: Vec::new(),
            effects,
            events: Vec::new(),
            picks,
            run: None,
            waits_made,
            is_urgent: false,
            resumed: None,
        }
    }

    /// The declarations and parameters that code of a layer sees. A node from a library sees only its own.
    pub(super) fn scope(&self, layer: usize) -> &'a Layer<'a> {
        let node = self.frame.node.map(|node| &self.system.nodes[node]).filter(|node| node.home == layer);
        node.and_then(|node| node.library.as_ref()).unwrap_or(&self.system.layers[layer])
    }

    pub(super) fn file(&self) -> usize {
        match self.frame.namespace {
            Namespace::File(file) | Namespace::Check(file) => file,
            Namespace::Layer(layer) => self.scope(layer).file,
            Namespace::Network(at) => self.system.network.0[at].0,
        }
    }

    /// The layers whose names are in scope.
    pub(super) fn layers(&self) -> std::ops::Range<usize> {
        match self.frame.namespace {
            Namespace::Layer(layer) => layer..layer + 1,
            Namespace::Check(_) => 0..self.system.layers.len(),
            Namespace::File(_) | Namespace::Network(_) => 0..0,
        }
    }

    /// The outermost layer whose names are in scope.
    pub(super) fn layer(&self) -> usize {
        self.layers().start
    }

    /// The declarations of the layers in scope.
    pub(super) fn items(&self) -> impl Iterator<Item = (usize, &'a SystemItem)> + use<'a> {
        let (system, first) = (self.system, self.layer());
        let own = self.layers().next().map_or(&[][..], |layer| self.scope(layer).items);
        let items = move |layer: usize| if layer == first { own } else { system.layers[layer].items };
        self.layers().flat_map(move |layer| items(layer).iter().map(move |item| (layer, item)))
    }

    /// The declarations of the current node in its layer.
    fn node_items(&self) -> &'a [NodeItem] {
        let Namespace::Layer(layer) = self.frame.namespace else { return &[] };
        let decl = self.frame.node.and_then(|node| self.system.declaration(layer, node));
        decl.map_or(&[], |decl| &decl.items)
    }

    /// The function or procedure that a name refers to.
    pub(super) fn callee(&self, name: &str) -> Option<Callee<'a>> {
        let namespace = self.frame.namespace;
        let of_node = self.node_items().iter().find_map(|item| match item {
            NodeItem::Proc(decl) if decl.name.text == name => Some(Callee::Proc(decl)),
            NodeItem::Fn(decl) if decl.name.text == name => Some(Callee::Fn(namespace, decl)),
            _ => None,
        });
        let of_system = || {
            self.items().find_map(|(layer, item)| match item {
                SystemItem::Fn(decl) if decl.name.text == name => {
                    Some(Callee::Fn(Namespace::Layer(layer), decl))
                }
                _ => None,
            })
        };
        let of_network = || {
            let Namespace::Network(_) = namespace else { return None };
            self.system.network.items().find_map(|(at, item)| match item {
                NetworkItem::Fn(decl) if decl.name.text == name => {
                    Some(Callee::Fn(Namespace::Network(at), decl))
                }
                _ => None,
            })
        };
        let of_file = || {
            let (file, decl) = self.system.program.function(self.file(), name)?;
            Some(Callee::Fn(Namespace::File(file), decl))
        };
        of_node.or_else(of_system).or_else(of_network).or_else(of_file)
    }

    /// The types in scope, starting with the innermost scope.
    pub(super) fn types(&self) -> impl Iterator<Item = &'a TypeDecl> + use<'a> {
        let own = self.items().filter_map(|(_, item)| match item {
            SystemItem::Type(decl) => Some(decl),
            _ => None,
        });
        own.chain(self.system.program.types(self.file()))
    }

    /// Calls a function or procedure.
    pub(super) fn call(&mut self, callee: &Callee<'a>, values: Vec<Value>) -> Outcome {
        let (params, body, frame): (&'a [Param], &'a Block, Frame) = match callee {
            Callee::Proc(decl) if decl.name.text == "_fresh_handle" => return unsupported("fresh handles"),
            Callee::Proc(decl) => (&decl.params, &decl.body, self.frame),
            Callee::Fn(namespace, decl) => {
                let access = match self.frame.access {
                    Access::World | Access::Monitor(_) => Access::World,
                    Access::Nothing | Access::Node | Access::Rule => Access::Nothing,
                };
                (&decl.params, &decl.body, Frame { namespace: *namespace, access, ..self.frame })
            }
        };
        let has_result = match callee {
            Callee::Proc(decl) => decl.result.is_some(),
            Callee::Fn(..) => true,
        };
        self.keep_locals();
        let locals = params.iter().map(|param| param.name.text.clone()).zip(values).collect();
        self.in_frame(frame, locals, |evaluator| match has_result {
            true => evaluator.block(body, &[]),
            false => evaluator.run(body).map(|()| Value::unit()),
        })
    }

    /// Runs code in another frame, up to its `return`.
    pub(super) fn in_frame(
        &mut self,
        frame: Frame,
        locals: Vec<(SmolStr, Value)>,
        run: impl FnOnce(&mut Self) -> Outcome,
    ) -> Outcome {
        let before = (self.frame, std::mem::replace(&mut self.locals, locals));
        self.frame = frame;
        let result = run(self);
        (self.frame, self.locals) = before;
        match result {
            Err(Stop::Return(value)) => Ok(value),
            other => other,
        }
    }

    /// Runs code in a new scope.
    pub(super) fn scoped<T>(&mut self, run: impl FnOnce(&mut Self) -> Outcome<T>) -> Outcome<T> {
        let before = self.locals.len();
        let result = run(self);
        self.locals.truncate(before);
        result
    }

    /// The fields that are in scope by their bare names.
    pub(super) fn own_fields(&mut self) -> Option<&mut Fields> {
        match (self.frame.access, self.frame.namespace) {
            (Access::Node, Namespace::Layer(layer)) => {
                self.world.nodes[self.frame.node?].layers.get_mut(layer)
            }
            (Access::Monitor(at), _) => self.world.monitors[at].as_mut(),
            _ => None,
        }
    }

    /// The state of a node in a layer and the layers inside it.
    pub(super) fn state(&self, node: usize, layer: usize) -> Value {
        let layers = self.world.nodes[node].layers.iter().enumerate();
        Value::State(
            layers.map(|(at, fields)| if at < layer { Fields::new() } else { fields.clone() }).collect(),
        )
    }

    /// Sets the fields of a node that are selected to their initial values.
    pub(super) fn initialise(
        &mut self,
        node: usize,
        is_selected: impl Fn(&StateDecl) -> bool,
    ) -> Outcome<()> {
        for layer in 0..=self.system.nodes[node].home {
            let Some(decl) = self.system.declaration(layer, node) else {
                return unsupported("a node without a declaration");
            };
            for item in &decl.items {
                let NodeItem::State(field) = item else { continue };
                if let (true, Some(init)) = (is_selected(field), &field.init) {
                    let frame = Frame {
                        namespace: Namespace::Layer(layer),
                        access: Access::Nothing,
                        node: Some(node),
                        caller: None,
                    };
                    let types = self.types_in_frame(frame, field.ty.as_ref());
                    let mut value =
                        self.in_frame(frame, Vec::new(), |evaluator| evaluator.value_as(init, &types))?;
                    if field.is_chosen {
                        value = self.choose(&value.elements()?)?;
                    }
                    self.world.nodes[node].layers[layer].insert(field.name.text.clone(), value);
                }
            }
        }
        Ok(())
    }

    /// The initial state of a monitor.
    pub(super) fn initial_monitor_state(&mut self, decl: &'a MonitorDecl) -> Outcome<Fields> {
        let mut fields = Fields::new();
        for field in &decl.state {
            if let Some(init) = &field.init {
                fields.insert(field.name.text.clone(), self.value(init)?);
            }
        }
        Ok(fields)
    }
}
