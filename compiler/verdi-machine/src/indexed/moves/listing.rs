//! The firings of a rule in a world, before any handler runs.

use super::cache::cached;
use super::{Expansion, NeedsValues};
use crate::indexed::classes::{Class, ClassifiedRule};
use crate::indexed::env::IndexedWorldEnv;
use crate::indexed::table::HeapSize;
use crate::indexed::{PacketOp, Script};
use crate::machine::draw::draw;
use crate::machine::result;
use crate::{Choice, Fault};
use std::cell::RefCell;
use std::sync::Arc;
use verdi_core::{RuleId, Value};

/// A firing, and what does not depend on the state of its node.
pub(super) struct Listed {
    /// Tells it from the others in its cache.
    pub(super) id: u32,
    pub(super) choice: Choice,
    pub(super) choice_id: u32,
    pub(super) script: Script,
    /// The positions of its bounds, and of their counters.
    pub(super) counters: Vec<(usize, usize)>,
    /// The packets that have to be the first of their queues.
    pub(super) in_order: Vec<u32>,
    /// Whether it may have to choose a copy of a packet that keeps its order.
    picks_copies: bool,
}

/// Firings in the order of their domains, and the faults of domains and guards without repetition.
#[derive(Default)]
pub(super) struct Listing {
    pub(super) firings: Vec<Arc<Listed>>,
    pub(super) faults: Vec<Fault>,
}

impl Listing {
    fn append(&mut self, more: &Self) {
        self.firings.extend_from_slice(&more.firings);
        for fault in &more.faults {
            if !self.faults.contains(fault) {
                self.faults.push(fault.clone());
            }
        }
    }
}

/// All that a part of a listing depends on.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct ListingKey {
    rule: RuleId,
    vars: u32,
    /// The open operations, if the rule draws inputs.
    open: u64,
    first: Option<FirstBinder>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum FirstBinder {
    Packet(u32),
    Node { node: u32, state: u32 },
}

impl Expansion<'_> {
    pub(super) fn list(&mut self, rule: &ClassifiedRule) -> Result<Listing, NeedsValues> {
        let (model, world) = (self.model, self.world);
        let open = match rule.waits {
            true => *self.cache.open.entry(world.trace).or_insert_with(|| model.open_after(world.trace)),
            false => 0,
        };
        let key = |first| ListingKey { rule: rule.id, vars: world.vars, open, first };
        let mut all = Listing::default();
        match rule.listed_by.ok_or(NeedsValues)? {
            Class::World => all = self.draw(rule, &[]),
            Class::Free => self.add_part(rule, key(None), &mut all),
            Class::Driven { heads } => {
                for packet in self.drawn_packets(heads) {
                    self.add_part(rule, key(Some(FirstBinder::Packet(packet))), &mut all);
                }
            }
            Class::Anchored => {
                for node in self.anchors(rule.id)?.as_list().iter().map(Value::as_node) {
                    let first = FirstBinder::Node { node, state: world.nodes[node as usize] };
                    self.add_part(rule, key(Some(first)), &mut all);
                }
            }
        }
        if all.firings.iter().any(|firing| firing.picks_copies) { Err(NeedsValues) } else { Ok(all) }
    }

    /// The domain of the first binder of an anchored rule.
    fn anchors(&mut self, rule: RuleId) -> Result<Value, NeedsValues> {
        let (model, world) = (self.model, self.world);
        cached(&mut self.cache.anchors, (rule, world.vars), || {
            let domain = model.machine.program().network.rules[rule].binders[0].domain;
            let nodes = result(model.machine.engine(), domain, &[], &mut IndexedWorldEnv::new(model, world));
            // A list of its own, whose reference count no other thread changes.
            nodes.map(|nodes| Value::list(nodes.as_list().to_vec())).map_err(|_| NeedsValues)
        })
    }

    fn add_part(&mut self, rule: &ClassifiedRule, key: ListingKey, all: &mut Listing) {
        if let Some(known) = self.cache.listings.get(&key) {
            return all.append(known);
        }
        let first = key.first.map(|first| match first {
            FirstBinder::Packet(packet) => Value::clone(&self.model.packets.get(packet)),
            FirstBinder::Node { node, .. } => Value::Node(node),
        });
        let part = self.draw(rule, first.as_slice());
        all.append(&part);
        self.cache.owned_bytes += size_of_val(part.firings.as_slice()) as u64;
        self.cache.listings.insert(key, part);
    }

    fn draw(&mut self, rule: &ClassifiedRule, given: &[Value]) -> Listing {
        let (machine, env) = (self.model.machine, RefCell::new(IndexedWorldEnv::new(self.model, self.world)));
        let drawn = draw(&machine.program().network.rules[rule.id], given, &|func, args| {
            result(machine.engine(), func, args, &mut *env.borrow_mut())
        });
        let firings = drawn.enabled.into_iter().map(|args| self.listed(rule, Choice { rule: rule.id, args }));
        Listing { firings: firings.collect(), faults: drawn.faults }
    }

    fn listed(&mut self, rule: &ClassifiedRule, choice: Choice) -> Arc<Listed> {
        let (model, machine, vars) = (self.model, self.model.machine, self.world.vars);
        let (id, choice_id) = (self.cache.firings.len() as u32, model.choice_to_id(&choice));
        let known = self.cache.firings.entry((rule.vars.then_some(vars), choice_id)).or_insert_with(|| {
            let script = model.script(&choice, vars, &model.vars.get(vars));
            let picks_copies = machine.program().ordered.as_ref().is_some_and(|ordered| {
                let mut ops = script.before.iter().chain(&script.after);
                !machine.delivers(&choice)
                    && ops.any(|(PacketOp::Add(it) | PacketOp::Remove(it))| {
                        ordered.has(&model.packets.get(*it))
                    })
            });
            let in_order =
                machine.delivered_in_order(&choice).map(|it| model.packets.id(it.clone())).collect();
            let counters = machine.tables.bounds.counters(rule.id, &choice.args).collect();
            self.cache.owned_bytes += size_of::<Listed>() as u64 + script.bytes();
            Arc::new(Listed { id, choice, choice_id, script, counters, in_order, picks_copies })
        });
        Arc::clone(known)
    }
}
