//! The subject of a check: layers of transformers around a system, and its nodes.

use smol_str::SmolStr;
use verdi_syntax::ast::{
    Arg, Event, Expr, ExprKind, MonitorDecl, NetworkDecl, NetworkItem, NodeDecl, NodeHead, NodeItem, Param,
    RestrictDecl, RuleDecl, SystemBody, SystemDecl, SystemItem,
};

use super::evaluator::{Access, Evaluator, Namespace};
use super::names::Program;
use super::time::Clocks;
use super::value::{Fields, Outcome, Value, unsupported};
use super::world::World;

/// A system or transformer with its parameters.
#[derive(Clone)]
pub(super) struct Layer<'a> {
    pub(super) file: usize,
    pub(super) items: &'a [SystemItem],
    pub(super) params: Fields,
}

/// A node. One layer declares its kind, and the layers outside that one wrap it.
pub(super) struct Node<'a> {
    pub(super) kind: &'a str,
    /// The layer that declares its kind.
    pub(super) home: usize,
    pub(super) index: usize,
    /// Whether its kind has no count, so that the name of the kind refers to the node.
    pub(super) single: bool,
    /// The node at the top of a file that it is an instance of, with its parameters.
    pub(super) library: Option<Layer<'a>>,
    /// The parameters for which the instance has an argument, and the calls that its system makes.
    pub(super) given: Vec<SmolStr>,
    /// Whether it has `strict: false`, although its node is strict by default.
    pub(super) is_lenient: bool,
}

/// A network with the networks that it extends, starting with the outermost base, and their files. Then the parameters of each.
#[derive(Clone, Default)]
pub(super) struct Network<'a>(pub(super) Vec<(usize, &'a NetworkDecl)>, pub(super) Vec<Fields>);

/// The parts of a check that are the same in all worlds.
pub(super) struct System<'a> {
    pub(super) program: &'a Program,
    /// The values of the check's `for`.
    pub(super) row: Fields,
    /// The outermost first.
    pub(super) layers: Vec<Layer<'a>>,
    pub(super) nodes: Vec<Node<'a>>,
    pub(super) network: Network<'a>,
    /// The possible inputs of each node, with their callers.
    pub(super) inputs: Vec<Vec<Value>>,
    /// The monitors that the check uses, with their layers.
    pub(super) monitors: Vec<(usize, &'a MonitorDecl)>,
    /// The machine of a `linearizable` clause.
    pub(super) machine: Option<Box<System<'a>>>,
    /// Whether worlds include the history of inputs and outputs.
    pub(super) records_trace: bool,
    pub(super) clocks: Option<Clocks>,
}

impl<'a> System<'a> {
    /// The system that an expression in a file refers to.
    pub(super) fn apply(program: &'a Program, row: &Fields, subject: &'a Expr) -> Outcome<Self> {
        let mut system = Self { row: row.clone(), ..Self::of(program, layers(program, 0, row, subject)?) };
        system.nodes = nodes(&system, 0)?;
        for node in 0..system.nodes.len() {
            system.instantiate(node)?;
        }
        Ok(system)
    }

    /// Gives a node its declarations and parameters, if it is an instance.
    fn instantiate(&mut self, node: usize) -> Outcome<()> {
        let home = self.nodes[node].home;
        let Some(instance) = self.declaration(home, node).and_then(|decl| decl.instance.as_ref()) else {
            return Ok(());
        };
        let Some((file, SystemDecl { params, body: SystemBody::Members(items), .. })) =
            self.program.system(self.layers[home].file, &instance.name.text)
        else {
            return unsupported(format!("the node {}", instance.name.text));
        };

        let mut library = Layer { file, items, params: Fields::new() };
        self.nodes[node].library = Some(library.clone());
        for (at, param) in params.iter().enumerate() {
            let name = &param.name.text;
            let given = argument_for(at, param, &instance.args);
            let Some(e) = given.or(param.default.as_ref()) else {
                return unsupported(format!("no value for {name}"));
            };

            // An argument is in the scope of the system, and a default in that of the node.
            let value = {
                let mut evaluator =
                    Evaluator::new(self, World::default(), Namespace::Layer(home), Access::Nothing);
                evaluator.frame.node = given.is_none().then_some(node);
                evaluator.value(e)?
            };
            let is_true_by_default =
                param.default.as_ref().is_some_and(|it| self.program.text(it.span) == "true");
            self.nodes[node].is_lenient |=
                name == "strict" && is_true_by_default && value == Value::Bool(false);
            library.params.insert(name.clone(), value);
            self.nodes[node].library = Some(library.clone());
            self.nodes[node].given.extend(given.map(|_| name.clone()));
        }

        // Without types, every capitalized name after a dot counts as a call of this node.
        let declarations = self.layers[home].items;
        for item in declarations {
            let SystemItem::Node(decl) = item else { continue };
            let tails =
                self.program.text(decl.span).split('.').filter(|it| it.starts_with(char::is_uppercase));
            let names = tails.filter_map(|tail| tail.split(|c: char| !c.is_alphanumeric()).next());
            self.nodes[node].given.extend(names.map(SmolStr::new));
        }
        Ok(())
    }

    /// Whether one client may make a call of an instance in several threads or places.
    pub(super) fn is_concurrent(&self, node: usize, call: &str) -> bool {
        self.layers[self.nodes[node].home].items.iter().any(|item| {
            let SystemItem::Node(decl) = item else { return false };
            let text = self.program.text(decl.span);
            let places = text.matches(format!(".{call}").as_str()).count();

            let mut starts = false;
            let mut threads = 0_usize;
            for member in &decl.items {
                let NodeItem::Handler(handler) = member else { continue };
                match handler.event {
                    Event::Start { .. } | Event::Reboot { .. } => starts = true,
                    Event::Timeout { .. } => threads += 1,
                    _ => threads += 2,
                }
            }
            let has_threads = threads + usize::from(starts) > 1 || text.contains("spawn ");
            let returns_answer = text.contains(format!(".{call} }}").as_str());
            places > 1 || (places == 1 && (has_threads || returns_answer))
        })
    }

    fn of(program: &'a Program, layers: Vec<Layer<'a>>) -> Self {
        Self {
            program,
            row: Fields::new(),
            layers,
            nodes: Vec::new(),
            network: Network::default(),
            inputs: Vec::new(),
            monitors: Vec::new(),
            machine: None,
            records_trace: false,
            clocks: None,
        }
    }

    /// The declaration of a node in a layer: that of its kind, or a `node for` that wraps it.
    pub(super) fn declaration(&self, layer: usize, node: usize) -> Option<&'a NodeDecl> {
        let Node { kind, home, ref library, .. } = self.nodes[node];
        if let Some(Layer { items: [SystemItem::Node(decl)], .. }) =
            library.as_ref().filter(|_| layer == home)
        {
            return Some(decl);
        }
        self.layers[layer].items.iter().find_map(|item| match item {
            SystemItem::Node(decl) => match &decl.head {
                NodeHead::Kind(name, _) => (home == layer && name.text == kind).then_some(decl),
                NodeHead::For(_) => (home > layer).then_some(decl),
            },
            _ => None,
        })
    }

    /// The nodes that a layer declares or wraps.
    pub(super) fn nodes_of(&self, layer: usize) -> impl Iterator<Item = usize> {
        (0..self.nodes.len()).filter(move |node| self.nodes[*node].home >= layer)
    }
}

/// The layers of a subject. Its arguments may use `params`.
fn layers<'a>(
    program: &'a Program,
    file: usize,
    params: &Fields,
    subject: &'a Expr,
) -> Outcome<Vec<Layer<'a>>> {
    let (name, args): (_, &[Arg]) = match &subject.kind {
        ExprKind::Name(name) => (name, &[]),
        ExprKind::Call(callee, args) => match &callee.kind {
            ExprKind::Name(name) => (name, args),
            _ => return unsupported("a system without a name"),
        },
        _ => return unsupported("a system without a name"),
    };
    let here = Layer { file, items: &[], params: params.clone() };
    if let Some((home, system)) = program.system(file, &name.text) {
        let items = match &system.body {
            SystemBody::Members(items) => items.as_slice(),
            SystemBody::Application(_) => &[],
        };
        let there = Layer { file: home, items, params: Fields::new() };
        let there = arguments(program, |e| constant(program, &here, e), there, &system.params, args)?;
        return match &system.body {
            SystemBody::Members(_) => Ok(vec![there]),
            SystemBody::Application(inner) => layers(program, home, &there.params, inner),
        };
    }
    let Some((home, transformer)) = program.transformer(file, &name.text) else {
        return unsupported(format!("the system {}", name.text));
    };
    if transformer.subject.1.text != "system" {
        return unsupported("a transformer of machines");
    }
    let (subject, args) = args.split_first().map_or_else(|| unsupported("no subject"), Ok)?;
    let there = Layer { file: home, items: &transformer.items, params: Fields::new() };
    let outer = arguments(program, |e| constant(program, &here, e), there, &transformer.params, args)?;
    let inner = layers(program, file, params, &subject.value)?;
    Ok(std::iter::once(outer).chain(inner).collect())
}

/// Evaluates the parameters of a layer: arguments in the scope of the application, defaults in that of the declaration.
fn arguments<'a>(
    program: &'a Program,
    argument: impl Fn(&'a Expr) -> Outcome,
    mut there: Layer<'a>,
    params: &'a [Param],
    args: &'a [Arg],
) -> Outcome<Layer<'a>> {
    for (at, param) in params.iter().enumerate() {
        let value = match (argument_for(at, param, args), &param.default) {
            (Some(given), _) => argument(given)?,
            (None, Some(default)) => constant(program, &there, default)?,
            (None, None) => return unsupported(format!("no value for {}", param.name.text)),
        };
        there.params.insert(param.name.text.clone(), value);
    }
    Ok(there)
}

/// The argument for the parameter at a position.
fn argument_for<'a>(at: usize, param: &Param, args: &'a [Arg]) -> Option<&'a Expr> {
    let labelled =
        args.iter().find(|arg| arg.label.as_ref().is_some_and(|label| label.text == param.name.text));
    labelled.or_else(|| args.get(at).filter(|arg| arg.label.is_none())).map(|arg| &arg.value)
}

/// Evaluates an expression that uses only parameters and functions.
fn constant<'a>(program: &'a Program, layer: &Layer<'a>, e: &'a Expr) -> Outcome {
    let system = System::of(program, vec![layer.clone()]);
    Evaluator::new(&system, World::default(), Namespace::Layer(0), Access::Nothing).value(e)
}

/// The values of a check's `for`, for each check that it stands for.
pub(super) fn rows<'a>(
    program: &'a Program,
    check: &'a verdi_syntax::ast::CheckDecl,
) -> Outcome<Vec<Fields>> {
    let mut rows = vec![Fields::new()];
    for (pattern, domain) in &check.binders {
        for before in std::mem::take(&mut rows) {
            let system = System::of(program, vec![Layer { file: 0, items: &[], params: before.clone() }]);
            let mut evaluator =
                Evaluator::new(&system, World::default(), Namespace::Layer(0), Access::Nothing);
            for value in evaluator.value(domain)?.elements()? {
                evaluator.matches(pattern, &value);
                let row: Fields = before.clone().into_iter().chain(evaluator.locals.drain(..)).collect();
                rows.extend((!rows.contains(&row)).then_some(row));
            }
        }
    }
    Ok(rows)
}

/// The nodes of a layer and the layers inside it, in the order of declaration.
fn nodes<'a>(system: &System<'a>, layer: usize) -> Outcome<Vec<Node<'a>>> {
    let mut found = Vec::new();
    for item in system.layers[layer].items {
        let SystemItem::Node(decl) = item else { continue };
        match &decl.head {
            NodeHead::For(_) => found.extend(nodes(system, layer + 1)?),
            NodeHead::Kind(name, count) => {
                let many = match count {
                    Some(count) => constant(system.program, &system.layers[layer], count)?.as_int()?,
                    None => 1,
                };
                let single = count.is_none();
                found.extend((0..many as usize).map(|index| Node {
                    kind: &name.text,
                    home: layer,
                    index,
                    single,
                    library: None,
                    given: Vec::new(),
                    is_lenient: false,
                }));
            }
        }
    }
    Ok(found)
}

impl<'a> Network<'a> {
    /// A network with its arguments, which may read `params`.
    pub(super) fn find(
        program: &'a Program,
        file: usize,
        params: &Fields,
        used: &'a verdi_syntax::ast::NetworkUse,
    ) -> Outcome<Self> {
        let Some((home, decl)) = program.network(file, &used.name.text) else {
            return unsupported(format!("the network {}", used.name.text));
        };
        let here = Layer { file, items: &[], params: params.clone() };
        let there = Layer { file: home, items: &[], params: Fields::new() };
        let params =
            arguments(program, |e| constant(program, &here, e), there, &decl.params, &used.args)?.params;
        let base = decl.extends.as_ref().map(|base| Self::find(program, home, &params, base));
        let mut found = base.transpose()?.unwrap_or_default();
        found.0.push((home, decl));
        found.1.push(params);
        Ok(found)
    }

    /// Adds the rule `timeout`, unless a rule fires timers.
    pub(super) fn add_timeouts(&mut self, program: &'a Program) {
        if !self.rules().any(|(_, rule)| program.text(rule.body.span).contains("timeout ")) {
            self.0.extend(program.timeouts());
            self.1.push(Fields::new());
        }
    }

    /// The items of all declarations, each with the position of its declaration.
    pub(super) fn items(&self) -> impl Iterator<Item = (usize, &'a NetworkItem)> {
        self.0.iter().enumerate().flat_map(|(at, (_, decl))| decl.items.iter().map(move |item| (at, item)))
    }

    pub(super) fn rules(&self) -> impl Iterator<Item = (usize, &'a RuleDecl)> {
        self.items().filter_map(|(at, item)| match item {
            NetworkItem::Rule(rule) => Some((at, rule)),
            _ => None,
        })
    }

    pub(super) fn restrictions(&self, rule: &SmolStr) -> impl Iterator<Item = (usize, &'a RestrictDecl)> {
        self.items().filter_map(move |(at, item)| match item {
            NetworkItem::Restrict(restriction) if restriction.rule.text == *rule => Some((at, restriction)),
            _ => None,
        })
    }

    /// `bag`, `fifo` or `set`.
    pub(super) fn packets(&self) -> &'a str {
        let mut kinds = self.items().filter_map(|(_, item)| match item {
            NetworkItem::Packets(kind) => Some(kind.text.as_str()),
            _ => None,
        });
        kinds.next().unwrap_or("bag")
    }
}
