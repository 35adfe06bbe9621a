//! A naive search, whose counts of worlds the other searches must match.
//!
//! It shares two things with the explorer: the engine that runs Core functions and, for deadlocks, the
//! analysis of which functions read packets. Worlds are plain values in an ordered set, without interning,
//! fingerprints or reductions. The effects of rules are implemented here a second time.

mod blocked;
mod order;
pub(crate) mod picks;
mod releases;
mod watch;

use std::cell::RefCell;
use std::collections::{BTreeSet, VecDeque};

use verdi_core::{
    ActsOn, Durability, Field, FieldId, FuncId, Kind, KindId, NodeId, Operand, PacketStore, Program,
    PropertyKind, Rule, RuleAction, RuleId, Stmt, StmtKind, TyId, VarId,
};
use verdi_machine::{Effect, Engine, Env, Fault};
use verdi_values::Value;

use picks::Picks;
use releases::Release;

/// A world. Equal values are the same world.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct World {
    /// The fields and running timers of each node.
    nodes: Vec<(Vec<Value>, BTreeSet<u32>)>,
    /// Sorted. The packets of a queue are adjacent and in order.
    packets: Vec<Value>,
    vars: Vec<Value>,
    /// The remaining firings of each bound: one number, or one for each node.
    remaining: Vec<Vec<u64>>,
    /// The history of inputs and outputs. Empty between steps if no property needs it.
    trace: Vec<Value>,
    /// The states of the monitors.
    watch: Vec<watch::Watch>,
}

/// The results of a complete search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Counts {
    /// Distinct worlds.
    pub distinct: u128,
    /// Firings that led to a world.
    pub transitions: u128,
    /// Levels, including that of the initial world.
    pub levels: u64,
    /// For each property, the length of a shortest run to a world that violates it, or satisfies it for `reaches`.
    /// Always `None` for `no_fault`.
    pub found: Vec<Option<u64>>,
}

/// Explores all worlds of a program, breadth first. Returns `None` if there are more than `worlds_max`, or if the program has clocks.
/// The second implementation of time is in [`crate::ast_interpreter`].
///
/// # Errors
/// Returns the fault of the initial world.
pub fn count(engine: &dyn Engine, worlds_max: u64) -> Result<Option<Counts>, Fault> {
    let program = engine.program();
    if program.clocks.is_some() {
        return Ok(None);
    }
    let first = first_world(engine)?;
    let mut visited = BTreeSet::from([first.clone()]);
    let mut frontier = VecDeque::from([(first, 0)]);
    let mut counts =
        Counts { distinct: 0, transitions: 0, levels: 0, found: vec![None; program.properties.len()] };
    while let Some((world, depth)) = frontier.pop_front() {
        counts.levels = depth + 1;
        counts.distinct = visited.len() as u128;
        if counts.distinct > worlds_max.into() {
            return Ok(None);
        }
        let expanded = may_be_expanded(engine, &world);
        let (nexts, stuck) = successors(engine, &world, &|_, _| false);
        let stuck = stuck || blocked::is_stuck(engine, &world);
        for (id, property) in &program.properties {
            // The parts after one that faults are not evaluated.
            let parts = property.parts.iter().map(|part| truth(engine, &world, part.func));
            let holds = parts.into_iter().find(|part| *part != Some(true)).unwrap_or(Some(true));
            let found = match property.kind {
                PropertyKind::Invariant => holds == Some(false) || !watch::holds(engine, &world, id),
                PropertyKind::Reach => holds == Some(true),
                PropertyKind::NoDeadlock => expanded && stuck,
                PropertyKind::NoFault | PropertyKind::LeadsTo | PropertyKind::Eventually(_) => false,
                PropertyKind::SettledInvariant | PropertyKind::SettledReach => false,
            };
            counts.found[id.as_u32() as usize] =
                counts.found[id.as_u32() as usize].or(found.then_some(depth));
        }
        if !expanded || program.depth_max == Some(depth) {
            continue;
        }
        for next in nexts {
            counts.transitions += 1;
            if visited.insert(next.clone()) {
                frontier.push_back((next, depth + 1));
            }
        }
    }
    Ok(Some(counts))
}

/// The first world. If the program has a rule that starts the nodes, it is the world before that.
fn first_world(engine: &dyn Engine) -> Result<World, Fault> {
    let program = engine.program();
    let remaining = program.bounds.iter().map(|bound| {
        let nodes = if bound.per_node { program.nodes.len() } else { 1 };
        vec![bound.limit; nodes]
    });
    let nodes = program
        .nodes
        .values()
        .map(|info| (vec![Value::Bool(false); program.kinds[info.kind].fields.len()], BTreeSet::new()));
    let world = World {
        nodes: nodes.collect(),
        packets: Vec::new(),
        vars: vec![Value::Bool(false); program.network.vars.len()],
        remaining: remaining.collect(),
        trace: Vec::new(),
        watch: Vec::new(),
    };
    let mut scene = Scene::of(engine, &world);
    for (var, declared) in &program.network.vars {
        let value = scene.value(declared.init, &[])?;
        scene.store_var(var, value);
    }
    for node in program.nodes.keys() {
        scene.node = node.as_u32();
        scene.initialise(|_| true)?;
        scene.arm_every();
    }
    if program.start.is_none() {
        scene.start()?;
    }
    scene.world.watch = watch::first(engine, &scene.world);
    watch::settle(engine, &mut scene.world, 0, false);
    Ok(scene.world)
}

/// The result of a predicate in a world, or `None` if it faults.
fn truth(engine: &dyn Engine, world: &World, func: FuncId) -> Option<bool> {
    let mut scene = Scene::of(engine, world);
    scene.value(func, &[]).ok().map(|value| value.as_bool())
}

fn may_be_expanded(engine: &dyn Engine, world: &World) -> bool {
    engine.program().constraint.is_none_or(|constraint| truth(engine, world, constraint) == Some(true))
}

/// The successors of a world, and whether the world is a deadlock: no rule is enabled, or no enabled rule changes anything.
/// A world is not a deadlock if a bound prevents a firing, or if a guard, domain or step faults.
/// A step without an output is no change if `is_in_vain` accepts its rule, and the world after it.
/// For rules that only change variables the bounds do not matter, nor for inputs while a thread waits.
fn successors(
    engine: &dyn Engine,
    world: &World,
    is_in_vain: &dyn Fn(RuleId, &World) -> bool,
) -> (Vec<World>, bool) {
    let program = engine.program();
    let mut found = Vec::new();
    let mut stuck = true;
    let mut here = Scene::of(engine, world);
    let has_started = program.start.is_none() || world.vars.last() == Some(&Value::Bool(true));
    for (id, rule) in &program.network.rules {
        let is_start = program.start == Some(id);
        if is_start == has_started {
            continue;
        }
        for args in draws(&mut here, rule) {
            let Ok(args) = args else {
                stuck = false;
                continue;
            };
            if order::overtakes(program, world, rule, &args) {
                continue;
            }
            let enabled =
                rule.guard.map_or(Ok(true), |guard| here.value(guard, &args).map(|holds| holds.as_bool()));
            if enabled != Ok(true) {
                stuck &= enabled.is_ok();
                continue;
            }
            for (mut scene, has_ended) in runs(engine, world, id, &args) {
                let taken = has_ended && scene.spend(id, &args);
                let after = &scene.world;
                let same = is_unchanged(world, after);
                let is_left_out = !taken && blocked::is_left_out(program, id, &args);
                stuck = stuck
                    && (taken && !scene.answers && same
                        || has_ended && (is_left_out || !taken && is_no_way_out(program, rule))
                        || (taken || has_ended && blocked::ignores_bounds(program, world, id))
                            && !scene.answers
                            && is_in_vain(id, after));
                if taken {
                    let fits =
                        is_start || program.packets_max.is_none_or(|most| after.packets.len() as u64 <= most);
                    watch::settle(engine, &mut scene.world, world.trace.len(), !is_start);
                    found.extend(fits.then_some(scene.world));
                }
            }
        }
    }
    (found, stuck)
}

fn is_unchanged(before: &World, after: &World) -> bool {
    (&before.nodes, &before.packets, &before.vars) == (&after.nodes, &after.packets, &after.vars)
}

/// Whether a world can be a deadlock although a bound prevents this rule: it only loses or copies packets, which handlers may refuse to take.
fn is_no_way_out(program: &verdi_core::Program, rule: &Rule) -> bool {
    let is_drawn =
        |it: &Operand| matches!(it, Operand::Local(it) if (it.as_u32() as usize) < rule.binders.len());
    let acts = |stmt: &Stmt| match &stmt.kind {
        StmtKind::Rule(RuleAction::AddPacket(packet)) => !is_drawn(packet),
        other => matches!(other, StmtKind::Rule(RuleAction::Fire(_) | RuleAction::StoreVar(..))),
    };
    !program.functions[rule.body].body.walk().any(acts)
        && match &program.ordered {
            Some(ordered) => ordered.declared != PacketStore::Fifo,
            None => program.network.packets != PacketStore::Fifo && blocked::looks_ahead(program),
        }
}

/// Runs the body of a rule for each way in which its handlers can choose. Returns the scenes, and whether each ended without a fault.
fn runs<'a>(engine: &'a dyn Engine, world: &World, rule: RuleId, args: &[Value]) -> Vec<(Scene<'a>, bool)> {
    let program = engine.program();
    let mut all = Picks::all(|picks| {
        let delivers = order::delivers(program, &program.network.rules[rule]);
        let mut scene = Scene { picks, delivers, ..Scene::of(engine, world) };
        let has_ended = engine.call(program.network.rules[rule].body, args, &mut scene).is_ok()
            && (program.start != Some(rule) || scene.start().is_ok());
        (std::mem::take(&mut scene.picks), (scene, has_ended))
    });
    all.retain(|(scene, _)| !scene.is_disabled);
    all
}

/// All values for the binders of a rule, and the faults of their domains.
fn draws(here: &mut Scene<'_>, rule: &Rule) -> Vec<Result<Vec<Value>, Fault>> {
    let mut found = vec![Ok(Vec::new())];
    for binder in &rule.binders {
        let mut longer = Vec::new();
        for args in found {
            match args.and_then(|args| here.value(binder.domain, &args).map(|domain| (args, domain))) {
                Ok((args, domain)) => {
                    let one_more =
                        |value: &Value| Ok([args.as_slice(), std::slice::from_ref(value)].concat());
                    longer.extend(domain.as_list().iter().map(one_more));
                }
                Err(fault) => longer.push(Err(fault)),
            }
        }
        found = longer;
    }
    found
}

fn node_acted_on(rule: &Rule, args: &[Value]) -> u32 {
    match rule.acts_on.expect("a bound for each node is on a rule that acts on one") {
        ActsOn::Node(at) => args[at].as_node(),
        ActsOn::PacketDst(at) => args[at].fields()[1].as_node(),
    }
}

/// The environment of a function that runs in a world.
struct Scene<'a> {
    engine: &'a dyn Engine,
    world: World,
    /// The node whose handler runs.
    node: u32,
    /// The caller of outputs without a stated one.
    caller: u32,
    /// Whether a handler gave an output.
    answers: bool,
    /// The messages of the running handler, with their destinations.
    sent: Vec<(u32, Value)>,
    /// The releases of the step so far.
    releases: Vec<Release>,
    /// The packets that the rule has read after a release, each with the number of releases by then.
    packets_read: RefCell<Vec<(Value, usize)>>,
    picks: Picks,
    /// Whether the running rule delivers a packet.
    delivers: bool,
    /// Whether a handler that can be put off had nothing to choose from.
    is_disabled: bool,
}

impl<'a> Scene<'a> {
    fn of(engine: &'a dyn Engine, world: &World) -> Self {
        Self {
            engine,
            world: world.clone(),
            node: 0,
            caller: 0,
            answers: false,
            sent: Vec::new(),
            releases: Vec::new(),
            packets_read: RefCell::default(),
            picks: Picks::default(),
            delivers: false,
            is_disabled: false,
        }
    }

    fn program(&self) -> &'a Program {
        self.engine.program()
    }

    fn value(&mut self, func: FuncId, args: &[Value]) -> Result<Value, Fault> {
        self.engine.call(func, args, self).map(|value| value.expect("the function has a result"))
    }

    fn kind(&self) -> &'a Kind {
        self.program().kind_of(self.node)
    }

    /// Runs a function at a node if its kind has the function.
    fn run(
        &mut self,
        node: u32,
        caller: u32,
        which: fn(&Kind) -> Option<FuncId>,
        args: &[Value],
    ) -> Result<(), Fault> {
        (self.node, self.caller) = (node, caller);
        if let Some(func) = which(self.kind()) {
            self.engine.call(func, args, self)?;
        }
        for (to, body) in std::mem::take(&mut self.sent) {
            if self.program().calls.iter().any(|calls| calls.release == body.tag()) {
                self.release(Release { asker: node, peer: to, message: body })?;
            } else {
                self.put(Value::tuple(vec![Value::Node(node), Value::Node(to), body]));
            }
        }
        Ok(())
    }

    /// Lets each node choose its fields and run `on start`.
    fn start(&mut self) -> Result<(), Fault> {
        self.inevitably(|scene| {
            (0..scene.world.nodes.len() as u32).try_for_each(|node| {
                scene.node = node;
                scene.initialise(|field| field.is_chosen)?;
                scene.run(node, 0, |kind| kind.on_start, &[])
            })
        })
    }

    /// Runs an event that cannot be put off. It faults if it has nothing to choose from.
    fn inevitably(&mut self, event: impl FnOnce(&mut Self) -> Result<(), Fault>) -> Result<(), Fault> {
        let result = event(self);
        self.is_disabled = false;
        result
    }

    fn put(&mut self, packet: Value) {
        let packets = &mut self.world.packets;
        let at = match self.engine.program().network.packets {
            PacketStore::Fifo => packets.partition_point(|other| pair(other) <= pair(&packet)),
            PacketStore::Bag => packets.partition_point(|other| *other < packet),
            PacketStore::Set if packets.contains(&packet) => return,
            PacketStore::Set => packets.partition_point(|other| *other < packet),
        };
        packets.insert(at, packet);
        order::arrange(self.engine.program(), packets);
    }

    fn initialise(&mut self, which: fn(&Field) -> bool) -> Result<(), Fault> {
        for (id, field) in &self.kind().fields {
            if which(field) {
                let value = self.value(field.init, &[])?;
                self.store_field(id, value);
            }
        }
        Ok(())
    }

    /// Counts a firing against every bound on its rule. Returns `false` if a bound prevents it.
    fn spend(&mut self, rule: RuleId, args: &[Value]) -> bool {
        let program = self.program();
        let counts = |bound: &verdi_core::Bound| {
            bound.rule == rule && bound.only.as_ref().is_none_or(|only| only.contains(args))
        };
        let on_it = program.bounds.iter().zip(&mut self.world.remaining).filter(|(bound, _)| counts(bound));
        on_it.fold(true, |allowed, (bound, remaining)| {
            let node =
                if bound.per_node { node_acted_on(&program.network.rules[rule], args) as usize } else { 0 };
            let any = remaining[node] > 0;
            remaining[node] = remaining[node].saturating_sub(1);
            allowed && any
        })
    }

    fn timers_here(&mut self) -> &mut BTreeSet<u32> {
        &mut self.world.nodes[self.node as usize].1
    }

    fn arm_every(&mut self) {
        let program = self.program();
        let every = self.kind().timers.iter().copied().filter(|timer| program.timers[*timer as usize].every);
        self.timers_here().extend(every);
    }

    fn record(&mut self, tag: u32, caller: u32, body: Value) {
        if self.program().notes_events() {
            self.world
                .trace
                .push(Value::data(tag, vec![Value::Node(self.node), Value::Caller(caller), body]));
        }
    }
}

/// The source and destination of a packet.
fn pair(packet: &Value) -> (u32, u32) {
    (packet.fields()[0].as_node(), packet.fields()[1].as_node())
}

impl Env for Scene<'_> {
    fn self_node(&self) -> u32 {
        self.node
    }
    fn field(&self, field: FieldId) -> Value {
        self.world.nodes[self.node as usize].0[field.as_u32() as usize].clone()
    }
    fn store_field(&mut self, field: FieldId, value: Value) {
        self.world.nodes[self.node as usize].0[field.as_u32() as usize] = value;
    }
    fn effect(&mut self, effect: Effect) {
        match effect {
            Effect::Send { to, body } => self.sent.push((to, body)),
            Effect::Output { to, body } => {
                self.answers = true;
                self.record(1, to.unwrap_or(self.caller), body);
            }
            Effect::Release { .. } => unreachable!("engines report a release as a message"),
            Effect::StartTimer(timer) => drop(self.timers_here().insert(timer)),
            Effect::StopTimer(timer) => drop(self.timers_here().remove(&timer)),
        }
    }
    fn choose(&mut self, _: TyId, among: &[Value], _: u64) -> Option<Value> {
        self.is_disabled = among.is_empty();
        self.picks.one_of(among).cloned()
    }
    fn node_field(&self, node: u32, kind: KindId, field: FieldId) -> Value {
        assert!(
            self.program().nodes[NodeId::from_u32(node)].kind == kind,
            "a node's field is read by its kind"
        );
        self.world.nodes[node as usize].0[field.as_u32() as usize].clone()
    }
    fn timers(&self, node: u32) -> Value {
        Value::list(self.world.nodes[node as usize].1.iter().map(|timer| Value::unit(*timer)).collect())
    }
    fn inputs(&self, node: u32) -> Value {
        let mut scene = Scene::of(self.engine, &self.world);
        let all = scene.value(self.program().kind_of(node).inputs, &[]);
        let all = all.unwrap_or_else(|_| Value::list(Vec::new()));
        watch::allowed(self.program(), all, &self.world.trace)
    }
    fn var(&self, var: VarId) -> Value {
        self.world.vars[var.as_u32() as usize].clone()
    }
    fn store_var(&mut self, var: VarId, value: Value) {
        self.world.vars[var.as_u32() as usize] = value;
    }
    fn packets(&self) -> Value {
        self.read_packets(self.world.packets.clone())
    }
    fn distinct_packets(&self) -> Value {
        let mut packets = self.world.packets.clone();
        packets.sort();
        packets.dedup();
        self.read_packets(packets)
    }
    fn heads(&self) -> Value {
        let mut heads = self.world.packets.clone();
        heads.dedup_by_key(|packet| pair(packet));
        self.read_packets(heads)
    }
    fn trace(&self) -> Value {
        Value::list(self.world.trace.clone())
    }
    fn monitor(&self, observer: verdi_core::ObserverId) -> Value {
        Value::list(self.world.watch[observer.as_u32() as usize].iter().cloned().collect())
    }
    fn add_packet(&mut self, packet: Value) {
        let Some(packet) = self.current(packet) else { return };
        match self.may_pick(&packet).then(|| self.copy_of(&packet)).flatten() {
            Some(at) => self.world.packets.insert(at, packet),
            None => self.put(packet),
        }
    }
    fn remove_packet(&mut self, packet: &Value) {
        if let Some(at) = self.current(packet.clone()).and_then(|packet| self.copy_of(&packet)) {
            self.world.packets.remove(at);
        }
    }
    fn fire_input(&mut self, invocation: Value, at: u32) -> Result<(), Fault> {
        let (caller, body) = (&invocation.fields()[0], &invocation.fields()[1]);
        self.node = at;
        self.record(0, caller.as_caller(), body.clone());
        self.run(at, caller.as_caller(), |kind| kind.on_input, invocation.fields())
    }
    fn fire_deliver(&mut self, packet: Value) -> Result<(), Fault> {
        let (src, dst) = pair(&packet);
        self.run(dst, 0, |kind| kind.on_message, &[Value::Node(src), packet.fields()[2].clone()])
    }
    fn fire_timeout(&mut self, timer: Value, at: u32) -> Result<(), Fault> {
        self.node = at;
        if !self.program().timers[timer.tag() as usize].every {
            self.timers_here().remove(&timer.tag());
        }
        self.run(at, 0, |kind| kind.on_timeout, &[timer])
    }
    fn fire_crash(&mut self, node: u32) -> Result<(), Fault> {
        self.node = node;
        self.timers_here().clear();
        self.inevitably(|scene| scene.initialise(|field| field.durability == Durability::Volatile))?;
        self.release_all(node)
    }
    fn fire_reboot(&mut self, node: u32) -> Result<(), Fault> {
        self.node = node;
        self.arm_every();
        self.inevitably(|scene| scene.run(node, 0, |kind| kind.on_reboot, &[]))
    }
}
