//! What the guide tells an operator to do about a cluster in trouble. Once failures have stopped, that must make it serve again.

use super::clients::Crowd;
use super::operator::{Operator, instruct, logic_of};
use super::server::Server;
use super::{Next, World};
use crate::members::Change;
use crate::process::{Identity, Process};
use std::time::Duration;

/// The longest pause between two looks at the cluster.
const LOOK: Duration = Duration::from_secs(2);

/// How long a cluster without a majority is left alone before it is restored.
const HOPE: Duration = Duration::from_secs(10);

/// How long a cluster may take to serve again.
const RECOVERY: Duration = Duration::from_secs(120);

impl Operator {
    /// Looks after the cluster. While there are failures, that is only about nodes without their data.
    pub(super) fn tend<P: Process>(
        &mut self,
        servers: &mut [Server<P>],
        crowd: &Crowd<P>,
        world: &mut World<P>,
    ) {
        let pause = world.between(LOOK / 4, LOOK);
        world.arrange(pause, Next::Tend);
        self.is_founded |=
            servers.iter().all(|server| server.engine().is_some_and(|it| it.epoch().is_some()));
        if !self.is_recovering {
            return;
        }
        for node in 0..servers.len() {
            self.tend_node(node, servers, world);
        }
        if !world.is_calm() {
            return;
        }
        let last = logic_of::<P>(self.target).len().saturating_sub(1);
        let is_well = |server: &Server<P>| {
            server.engine().is_some_and(|it| it.unready().is_none() && it.generation() == last)
        };
        if servers.iter().all(is_well) {
            self.is_recovering = !crowd.was_served_since(*self.healthy_since.get_or_insert(world.now));
        } else if world.now > self.acted_at + HOPE && has_lost_majority(servers) {
            self.acted_at = world.now;
            // If no node is left that has everything, no protocol can help.
            self.is_recovering = self.back_up(servers, world).is_some()
                && self.restore(self.target, None, servers, world).is_some();
        }
        if self.is_recovering && world.now > world.settings.time + RECOVERY {
            self.is_recovering = false;
            let conditions: Vec<String> = servers.iter().map(condition).collect();
            world.referee.object(format!("the cluster did not recover. {}", conditions.join("; ")));
        }
    }

    /// A node with the wrong program gets the right one. One whose folder is of no use gets an empty one, is removed, and is added again.
    fn tend_node<P: Process>(&mut self, node: usize, servers: &mut [Server<P>], world: &mut World<P>) {
        let others_have_data =
            servers.iter().enumerate().any(|(at, other)| at != node && other.spoiled.is_none());
        let server = &mut servers[node];
        let (me, refuses_to_start) = (server.me, server.stopped().is_some_and(|why| why.rightly));
        if server.program != logic_of::<P>(self.target) && (world.is_calm() || refuses_to_start) {
            self.acted_at = self.acted_at.max(world.now);
            return self.install(self.target, server, world);
        }
        let is_refused =
            server.engine().is_some_and(|it| it.epoch().is_some() && !it.status(0).waits_for.is_empty());
        if others_have_data && (refuses_to_start || is_refused && server.spoiled.is_some()) {
            self.acted_at = self.acted_at.max(world.now);
            return server.lose_disk(world);
        }
        let Some(engine) = server.engine() else { return };
        let (is_new, serves) = (engine.epoch().is_none(), engine.unready().is_none());
        if serves {
            server.spoiled = None;
        }
        if server.spoiled.is_some() && is_new {
            instruct(Change::Remove(me), world.now, servers, world);
        } else if server.spoiled.is_some() || world.is_calm() {
            instruct(Change::Add(me), world.now, servers, world);
        }
    }
}

/// Whether nodes have lost their data, and the others cannot elect a leader.
fn has_lost_majority<P: Process>(servers: &[Server<P>]) -> bool {
    let leads = |server: &Server<P>| {
        server.engine().is_some_and(|it| it.unready().is_none() && it.status(0).leads().is_some())
    };
    servers.iter().any(|server| server.spoiled.is_some()) && !servers.iter().any(leads)
}

fn condition<P: Process>(server: &Server<P>) -> String {
    let Some(engine) = server.engine() else { return format!("{} is down", server.me) };
    let (reason, members) =
        (engine.unready().unwrap_or_else(|| "ready".into()), engine.status(0).relies_on.join(", "));
    format!("{} (generation {}, members {members}): {reason}", server.me.name(), engine.generation())
}
