//! An operator who gives the commands of the guide in any order, and makes mistakes.

use super::asker::Asker;
use super::history::Restored;
use super::server::{CLUSTER, SIZES, Server};
use super::{Failure, Next, World};
use crate::backup::beginning::Beginning;
use crate::backup::format::{Head, Section, write_line};
use crate::disk::{Disk, Simulated};
use crate::engine::{self};
use crate::members::Change;
use crate::process::{Identity, Process};
use crate::status::Status;
use anyhow::Result;
use std::time::Duration;

/// The pause before a command is repeated, and how long it is repeated.
const PAUSE: Duration = Duration::from_millis(100);
const PATIENCE: Duration = Duration::from_secs(4);

/// After this time, every node has noticed that another one does not take part.
const NOTICED: Duration = Duration::from_secs(5);

/// The programs that the operator has, by the logics that they add to those of the simulated one. They have its handlers: the
/// [referee](super::referee) tells them apart. The last does not take over from it at all.
const PROGRAMS: [(&str, &[u64]); 5] = [
    ("the first program", &[]),
    ("the second program", &[1]),
    ("the third program", &[1, 2]),
    ("another second program", &[3]),
    ("a program that was emitted without --upgrade-from", &[4]),
];
pub(super) const LATEST: usize = 2;
const FORK: usize = 3;
const FOREIGN: usize = 4;

pub(super) fn logic_of<P: Process>(program: usize) -> Vec<u64> {
    [if program == FOREIGN { &[] } else { P::LOGIC }, PROGRAMS[program].1].concat()
}

struct Backup {
    file: Vec<u8>,
    at: Duration,
    /// The least generation of its nodes.
    generation: usize,
    /// Whether one node can be restored from it by mistake, and the others notice. Its only member would be a cluster of its own.
    is_noticed: bool,
}

pub(super) struct Operator {
    /// The program that all nodes should run in the end, and the one of the last upgrade.
    pub(super) target: usize,
    upgraded: usize,
    backup: Option<Backup>,
    pub(super) restored: Vec<Restored>,
    /// By node: a copy of its disk, and the newest mark on it.
    copies: Vec<Option<(Simulated, u64)>>,
    /// Whether all nodes have run. Before that, the operator leaves them alone.
    pub(super) is_founded: bool,
    /// Whether the run must go on, because the cluster has yet to serve again.
    pub(super) is_recovering: bool,
    /// Since when all nodes are as they should be, and when the operator last had to change a disk or a program.
    pub(super) healthy_since: Option<Duration>,
    pub(super) acted_at: Duration,
}

impl Operator {
    pub(super) fn new<P: Process>(world: &mut World<P>) -> Self {
        world.arrange(Duration::from_millis(500), Next::Tend);
        Self {
            target: 0,
            upgraded: 0,
            backup: None,
            restored: Vec::new(),
            copies: vec![None; P::Node::NAMES.len()],
            is_founded: false,
            is_recovering: !world.settings.members.is_empty(),
            healthy_since: None,
            acted_at: world.settings.time,
        }
    }

    /// Does something to the cluster. Returns what, if it was possible.
    pub(super) fn act<P: Process>(
        &mut self,
        failure: Failure,
        node: usize,
        servers: &mut [Server<P>],
        world: &mut World<P>,
    ) -> Option<String> {
        if !self.is_founded || failure != Failure::Restore && world.settings.members.is_empty() {
            return None;
        }
        let me = servers[node].me;
        let is_intact = servers.iter().all(|server| server.spoiled.is_none() && !server.damaged);
        match failure {
            Failure::Restore if self.backup.is_none() || world.random.chance(0.4) => {
                self.back_up(servers, world)
            }
            Failure::Restore => {
                let program = if self.target == 0 {
                    0
                } else {
                    [0, 1, LATEST, FOREIGN][world.random.below(4) as usize]
                };
                // An operator who forgets that the nodes belong together restores only one of them.
                let only = servers.first().map(|server| server.me).filter(|_| world.settings.forgetful);
                self.restore(program, only, servers, world)
            }
            Failure::LostDisk if is_intact => {
                servers[node].lose_disk(world);
                Some(format!("{me} loses its disk"))
            }
            Failure::LostMajority if is_intact && world.referee.is_complete(servers[node].state()?) => {
                servers
                    .iter_mut()
                    .filter(|server| server.me != me)
                    .for_each(|server| server.lose_disk(world));
                Some(format!("all but {me} lose their disks"))
            }
            Failure::OldCopy if is_intact => self.put_back(node, servers, world),
            Failure::Members => {
                let commands = [
                    (Change::Add(me), "add-server"),
                    (Change::Remove(me), "remove-server"),
                    (Change::Lead(me), "transfer"),
                ];
                let (change, command) = commands[world.random.below(3) as usize];
                instruct(change, world.now + PATIENCE, servers, world);
                Some(format!("{command} {me}"))
            }
            Failure::Upgrade if !P::LOGIC.is_empty() => {
                (self.target, self.upgraded) = (LATEST, LATEST.min(self.upgraded + 1));
                let mut after = Duration::ZERO;
                for next in (node..servers.len()).chain(0..node) {
                    let node = Next::Install { node: next, program: self.upgraded };
                    world.arrange(after, node);
                    after += world.between(Duration::ZERO, Duration::from_secs(2));
                }
                Some(format!("upgrade to {}, beginning with {me}", PROGRAMS[self.upgraded].0))
            }
            Failure::WrongProgram if !P::LOGIC.is_empty() => {
                self.target = LATEST;
                let program = world.random.below(PROGRAMS.len() as u64) as usize;
                let is_all = program != FORK && world.random.chance(0.3);
                for server in servers.iter_mut().filter(|server| is_all || server.me == me) {
                    self.install(program, server, world);
                }
                Some(format!(
                    "start {} with {}",
                    if is_all { "all nodes" } else { me.name() },
                    PROGRAMS[program].0
                ))
            }
            _ => None,
        }
    }

    pub(super) fn install<P: Process>(&self, program: usize, server: &mut Server<P>, world: &mut World<P>) {
        server.restart(world, |server| server.program = logic_of::<P>(program));
    }

    /// Copies the folder of a node, or lets the node go back: to its copy, or to the last backup. This happens only if all others can
    /// notice it, because nothing else can be survived.
    fn put_back<P: Process>(
        &mut self,
        node: usize,
        servers: &mut [Server<P>],
        world: &mut World<P>,
    ) -> Option<String> {
        let me = servers[node].me;
        if self.backup.as_ref().is_some_and(|backup| backup.is_noticed) && world.random.chance(0.3) {
            return self.restore(self.upgraded, Some(me), servers, world);
        }
        let mark = *servers[node].engine()?.standing().folder.marks.last.last()?;
        let Some((copy, _)) = self.copies[node].take().filter(|(_, copied)| *copied != mark) else {
            // The only member asks nobody, and goes on from any copy. A change in its log may make it that.
            let standing = servers[node].engine()?.standing();
            let is_alone = standing.relies_on == [me.name()] || standing.is_changing;
            self.copies[node] = (!is_alone).then(|| (servers[node].disk.fork(), mark));
            servers[node].restart(world, |_| {});
            return Some(format!("stop {me}, and copy its folder"));
        };
        let has_seen =
            |other: &Server<P>| other.me == me || other.engine().is_some_and(|it| it.has_seen(me, mark));
        servers.iter().all(has_seen).then(|| {
            servers[node].replace_disk(copy, world);
            servers[node].spoiled = Some(world.now);
            format!("start {me} on the old copy of its folder")
        })
    }

    /// Backs up the nodes that take part. Without a replicated log, that must be all. With one, the backup is dropped unless it has all that
    /// was committed, because it is known that a minority may not.
    pub(super) fn back_up<P: Process>(
        &mut self,
        servers: &mut [Server<P>],
        world: &mut World<P>,
    ) -> Option<String> {
        let (mut nodes, mut copies, mut logic) = (Vec::new(), Vec::new(), Vec::new());
        let (mut generation, mut is_complete) = (usize::MAX, false);
        for server in servers.iter_mut().filter(|server| server.spoiled.is_none()) {
            let copy =
                server.with_engine(world, |engine, now| engine.hold(now).then(|| engine.copy(now)).flatten());
            let (Some(Some(copy)), Some(engine)) = (copy, server.engine()) else { continue };
            nodes.push(server.me);
            copies.push(copy);
            generation = generation.min(engine.generation());
            if engine.promised().len() > logic.len() {
                logic = engine.promised().to_vec();
            }
            let state = engine.node().process();
            is_complete |= state.replicated_log().is_some() && world.referee.is_complete(state);
        }
        if !is_complete && nodes.len() < servers.len() {
            return None;
        }
        let leads_all = |status: Status| status.leads().is_some() && status.relies_on.len() == servers.len();
        let is_noticed =
            servers.len() > 2 && servers.iter().filter_map(Server::engine).any(|it| leads_all(it.status(0)));
        let (mut file, scratch) = (Vec::new(), Simulated::new(0));
        let mut write = || -> Result<()> {
            write_line(&mut file, &Head::new::<P>(CLUSTER, world.random.draw(), &nodes, &logic))?;
            for (node, copy) in nodes.iter().zip(&copies) {
                let written = copy.write_to(&scratch, node.name())?;
                write_line(
                    &mut file,
                    &Section { node: node.name().to_owned(), at: written.position(), bytes: written.bytes() },
                )?;
                std::io::copy(&mut scratch.open(node.name())?, &mut file)?;
            }
            Ok(())
        };
        if let Err(error) = write() {
            world.referee.object(format!("a backup cannot be written: {error:#}"));
        }
        self.backup = Some(Backup { file, at: world.now, generation, is_noticed });
        Some(format!("back up {}", nodes.iter().map(|node| node.name()).collect::<Vec<_>>().join(", ")))
    }

    /// Replaces all nodes by the last backup, or `only` one.
    pub(super) fn restore<P: Process>(
        &mut self,
        program: usize,
        only: Option<P::Node>,
        servers: &mut [Server<P>],
        world: &mut World<P>,
    ) -> Option<String> {
        let (backup, logic) = (self.backup.as_mut()?, logic_of::<P>(program));
        let nodes: Vec<P::Node> =
            engine::all::<P>().filter(|node| only.is_none_or(|only| only == *node)).collect();
        // A program that cannot go on from it refuses it.
        let beginning =
            Beginning::<P>::read(&mut backup.file.as_slice(), "backup", &nodes, &logic, &Default::default())
                .ok()?;
        for node in &nodes {
            let server = &mut servers[node.index()];
            server.replace_disk(Simulated::new(world.random.draw()), world);
            server.program.clone_from(&logic);
            server.spoiled = only.map(|_| world.now).filter(|_| !world.settings.forgetful);
        }
        if let Err(error) = beginning
            .write(CLUSTER, SIZES, world.random.draw(), |node| Ok(servers[node.index()].disk.clone()))
        {
            world.referee.object(format!("a backup cannot be restored: {error:#}"));
        }
        if let Some(node) = only {
            return Some(format!("restore only {node}"));
        }
        // The connections of the nodes before are gone, and nothing that was on them arrives.
        world.agenda.retain(|_, next| !matches!(next, Next::Answer { .. } | Next::Arrive { .. }));
        world.referee.restored(backup.generation);
        backup.is_noticed = false;
        self.restored.push(Restored { backup: backup.at..backup.at, at: world.now });
        self.copies.fill(None);
        Some(format!("restore the backup with {}", PROGRAMS[program].0))
    }
}

/// Offers a change to one node after the other, as the command line does, and repeats that until it is done or the time has come.
pub(super) fn instruct<P: Process>(
    change: Change<P::Node>,
    until: Duration,
    servers: &mut [Server<P>],
    world: &mut World<P>,
) {
    let answers = |server: &&Server<P>| server.paused_until <= world.now;
    let status = |server| Some(server).filter(answers)?.engine().map(|engine| engine.status(0));
    let statuses: Vec<Option<Status>> = servers.iter().map(status).collect();
    let Some(input) = change.input::<P>().filter(|_| !change.is_done(&statuses)) else { return };
    let is_out = |node: P::Node| {
        let waits = statuses[node.index()].as_ref().is_some_and(|status| !status.waits_for.is_empty());
        waits && servers[node.index()].spoiled.is_some_and(|since| since + NOTICED < world.now)
    };
    let out: Vec<P::Node> = engine::all::<P>().filter(|node| is_out(*node)).collect();
    for (server, status) in servers.iter_mut().zip(&statuses) {
        let Some(status) = status else { continue };
        let taken = server
            .with_engine(world, |engine, now| engine.input(input.clone(), 0, Asker::default(), false, now));
        if matches!(taken, Some(Ok(_))) {
            let left = || {
                engine::all::<P>()
                    .filter(|node| status.has_member(node.name()) && change != Change::Remove(*node))
            };
            if let Change::Remove(node) = change
                && status.has_member(node.name())
                && 2 * left().filter(|node| out.contains(node)).count() >= left().count()
            {
                world.referee.object(format!("{node} was removed, though no majority was left"));
            }
            break;
        }
    }
    if world.now < until {
        world.arrange(PAUSE, Next::Instruct { change, until });
    }
}
