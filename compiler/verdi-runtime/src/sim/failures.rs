use super::operator::Operator;
use super::server::{SIZES, Server};
use super::{Arrival, Next, World};
use crate::Random;
use crate::process::Process;
use std::time::Duration;

/// What can fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "net", derive(clap::ValueEnum))]
pub enum Failure {
    /// For a while, the network loses some messages.
    Loss,
    /// For a while, some messages arrive twice.
    Repetition,
    /// For a while, some messages take up to 200 times as long.
    Delay,
    /// For a while, some nodes cannot reach others, perhaps one way only.
    Partition,
    /// A node is suspended for a while, and then continues.
    Pause,
    /// For a while, a clock is up to 10 % too fast or too slow.
    Drift,
    /// A process ends, possibly in the middle of an operation of its disk, and is started again.
    Crash,
    /// The same, but some or all data that was not synced is lost.
    PowerCut,
    /// All nodes lose their power at once.
    Blackout,
    /// For a while, some disks take up to a hundred times as long.
    SlowDisks,
    /// A write fails.
    WriteError,
    /// A sync fails, and the data that it should have synced is lost at the next power cut.
    SyncError,
    /// For a while, a disk is full, or nearly.
    FullDisk,
    /// Any block of any file is damaged while the node is down, after a clean stop or a crash. This happens to only one node.
    Damage,
    /// A node loses its disk. It is removed from the members of the system, and added again with an empty disk. This happens to one node at
    /// a time.
    LostDisk,
    /// A node is down for up to half a minute. Meanwhile, the others may drop what it has missed.
    Absence,
    /// A backup is made of the nodes that run, or the last one is restored, by any program. Then everything after it is lost.
    Restore,
    /// For a while, a disk reports successful syncs without writing anything. A system can only guarantee something if enough other disks
    /// work.
    Lie,
    /// The operator adds or removes any node, or lets it lead.
    Members,
    /// The operator starts the next program on one node after the other.
    Upgrade,
    /// The operator starts a node, or all, with an earlier or later program, or with one that does not belong to the cluster.
    WrongProgram,
    /// A node is put back to a copy of its folder from before its last start, or to a backup of its own.
    OldCopy,
    /// All nodes but one lose their disks.
    LostMajority,
    /// For a while, the date of a machine is up to two seconds ahead or behind.
    Skew,
    /// A clock stands still for up to a second, or jumps that far ahead.
    Slip,
    /// Any one call to the file system fails.
    IoError,
    /// For a while, a node can open no files.
    NoDescriptors,
    /// For a while, the date of a machine is hours ahead or behind. This happens to only one machine.
    WrongDate,
}

impl Failure {
    /// What only matters to a system that reads the clock.
    pub const OF_CLOCKS: &'static [Self] = &[Self::Skew, Self::Slip];

    /// What an operator does to a system with members.
    pub const OF_MEMBERS: &'static [Self] = &[
        Self::LostDisk,
        Self::Members,
        Self::Upgrade,
        Self::WrongProgram,
        Self::OldCopy,
        Self::LostMajority,
    ];

    /// The failures that any system must survive without violating its guarantees. One with durable state must also survive
    /// [`Failure::Restore`], and one with members [`Failure::LostDisk`].
    pub const SURVIVABLE: &'static [Self] = &[
        Self::Loss,
        Self::Repetition,
        Self::Delay,
        Self::Partition,
        Self::Pause,
        Self::Drift,
        Self::Crash,
        Self::PowerCut,
        Self::Blackout,
        Self::SlowDisks,
        Self::WriteError,
        Self::SyncError,
        Self::FullDisk,
        Self::Damage,
        Self::Absence,
        Self::IoError,
        Self::NoDescriptors,
    ];
}

/// A random selection of failures for a run, with random average times. Some bugs only show without certain other failures (A. Groce et
/// al., "Swarm Testing", ISSTA 2012).
pub fn mix(failures: &[Failure], seed: u64) -> Vec<(Failure, Duration)> {
    let mut random = Random::new(!seed);
    let chosen: Vec<Failure> = failures.iter().copied().filter(|_| random.chance(0.5)).collect();
    let mean = |_: &Failure| Duration::from_millis(1_000 << random.below(5));
    let means: Vec<Duration> = chosen.iter().map(mean).collect();
    chosen.into_iter().zip(means).collect()
}

/// Draws when each failure happens.
pub(super) fn plan<P: Process>(world: &mut World<P>) {
    let mut steps = Vec::new();
    for (failure, mean) in world.settings.failures.clone() {
        let mut at = world.between(Duration::ZERO, mean * 2);
        while at < world.settings.time {
            steps.push((at, failure, world.random.draw()));
            at += world.between(Duration::from_micros(1), mean * 2);
        }
    }
    steps.sort();
    for (step, (at, failure, seed)) in steps.into_iter().enumerate() {
        if world.settings.only.as_ref().is_none_or(|only| only.contains(&step)) {
            world.arrange(at, Next::Fail { step, failure, seed });
        }
    }
}

pub(super) fn fail<P: Process>(
    step: usize,
    failure: Failure,
    seed: u64,
    operator: &mut Operator,
    servers: &mut [Server<P>],
    world: &mut World<P>,
) {
    let others = std::mem::replace(&mut world.random, Random::new(seed));
    let node = world.random.below(servers.len() as u64);
    let node = if failure == Failure::WrongDate { world.settings.seed % servers.len() as u64 } else { node }
        as usize;
    let happened = if failure == Failure::Restore || Failure::OF_MEMBERS.contains(&failure) {
        operator.act(failure, node, servers, world)
    } else {
        begin(failure, node, servers, world).then(|| {
            let lasts = world.between(Duration::from_millis(10), Duration::from_secs(5));
            let lasts = lasts.min(world.settings.time - world.now);
            world.arrange(lasts, Next::Mend { failure, node });
            describe(failure, &servers[node].me.to_string())
        })
    };
    if let Some(what) = happened {
        world.count(failure);
        world.steps.push((step, format!("{:6.2} s  {what}", world.now.as_secs_f64())));
    }
    world.random = others;
}

/// A failure by its name on the command line, with its node if it has one.
fn describe(failure: Failure, node: &str) -> String {
    use Failure::{Blackout, Delay, Loss, Partition, Repetition, SlowDisks};
    let name = crate::service::hyphenated(&format!("{failure:?}"));
    if matches!(failure, Loss | Repetition | Delay | Partition | Blackout | SlowDisks) {
        name
    } else {
        format!("{name} at {node}")
    }
}

/// Starts a failure of a machine or of the network. Returns whether it was possible.
fn begin<P: Process>(failure: Failure, node: usize, servers: &mut [Server<P>], world: &mut World<P>) -> bool {
    let probability = world.random.below(60) as f64 / 100.0;
    let server = &mut servers[node];
    match failure {
        Failure::Loss => world.links.loss = probability,
        Failure::Repetition => world.links.repetition = probability,
        Failure::Delay => world.links.delay = probability,
        Failure::Partition => part(world),
        Failure::Pause => {
            server.paused_until = world.now + world.between(Duration::ZERO, Duration::from_secs(3))
        }
        Failure::Drift => server.clock.set_speed(900_000 + world.random.below(200_001), world.now),
        Failure::Skew => server.clock.skew_us = world.random.below(4_000_001) as i64 - 2_000_000,
        Failure::WrongDate => {
            let hours = (1 + world.random.below(12) as i64) * if world.random.chance(0.7) { 1 } else { -1 };
            server.clock.skew_us = hours * 3_600_000_000;
        }
        Failure::Slip => {
            let by = world.between(Duration::from_millis(1), Duration::from_secs(1));
            if world.random.chance(0.5) {
                server.clock.stand_still(by, world.now)
            } else {
                server.clock.jump(by)
            }
            if let Some(life) = server.running() {
                world.arrange(Duration::ZERO, Next::Arrive { node, arrival: Arrival::Turn { life } });
            }
        }
        Failure::Crash | Failure::PowerCut => {
            let Some(life) = server.running() else { return false };
            server.loses_power |= failure == Failure::PowerCut;
            server.disk.stop_after(1 + world.random.below(8));
            let latest = world.between(Duration::ZERO, Duration::from_millis(50));
            world.arrange(latest, Next::End { node, life });
        }
        Failure::Absence => {
            let Some(life) = server.running() else { return false };
            let longest = Duration::from_secs(30).min(world.settings.time - world.now);
            server.absence = world.between(longest / 6, longest);
            world.arrange(Duration::ZERO, Next::End { node, life });
        }
        Failure::Blackout => {
            // The machines may hold out for a moment, and fail in the middle of their next writes.
            let moment = Duration::from_millis(if world.random.chance(0.5) { 30 } else { 0 });
            for (node, server) in servers.iter_mut().enumerate() {
                let Some(life) = server.running() else { continue };
                server.loses_power = true;
                server.disk.stop_after(1 + world.random.below(3));
                world.arrange(moment, Next::End { node, life });
            }
        }
        Failure::SlowDisks => {
            for server in servers {
                server.slow_disk = world.random.chance(0.6);
            }
        }
        Failure::WriteError => server.disk.fail_write(),
        Failure::SyncError => server.disk.fail_sync(),
        Failure::IoError => {
            let mut calls = 8;
            if world.random.chance(0.5) && server.running().is_some() {
                // Most kinds of calls are only made at a start.
                server.restart(world, |_| {});
                calls = 60;
            }
            server.disk.fail_call(1 + world.random.below(calls));
        }
        Failure::NoDescriptors => server.disk.set_descriptors(false),
        Failure::FullDisk if world.random.chance(0.3) => server.disk.set_room(SIZES.segment),
        Failure::FullDisk => server.disk.set_full(true),
        Failure::Lie => server.disk.set_lying(true),
        Failure::Damage => {
            let is_well = |other: &Server<P>| !other.damaged && other.spoiled.is_none();
            let others_well = servers.iter().enumerate().all(|(at, other)| at == node || is_well(other));
            let server = &mut servers[node];
            if others_well && server.running().is_some() && world.random.chance(0.3) {
                server.interrupt(world);
            }
            let can = others_well
                && server.running().is_none()
                && if world.random.chance(0.2) {
                    server.disk.damage().is_some()
                } else {
                    server.disk.damage_block()
                };
            server.damaged |= can;
            return can;
        }
        _ => return false,
    }
    true
}

/// Divides the nodes into two groups. Messages from the first group to the second are lost, and usually also those in the other direction.
fn part<P: Process>(world: &mut World<P>) {
    let (groups, both_ways) = (world.random.draw(), world.random.chance(0.7));
    let group = |node: usize| groups >> (node % 64) & 1;
    for (from, row) in world.links.cut.iter_mut().enumerate() {
        for (to, is_cut) in row.iter_mut().enumerate() {
            *is_cut = group(from) < group(to) || both_ways && group(from) != group(to);
        }
    }
}

/// Ends a failure.
pub(super) fn mend<P: Process>(
    failure: Failure,
    node: usize,
    servers: &mut [Server<P>],
    world: &mut World<P>,
) {
    let server = &mut servers[node];
    match failure {
        Failure::Loss => world.links.loss = 0.0,
        Failure::Repetition => world.links.repetition = 0.0,
        Failure::Delay => world.links.delay = 0.0,
        Failure::Partition => world.links.cut.iter_mut().for_each(|row| row.fill(false)),
        Failure::Drift => server.clock.set_speed(1_000_000, world.now),
        Failure::Skew | Failure::WrongDate => server.clock.skew_us = 0,
        Failure::NoDescriptors => server.disk.set_descriptors(true),
        Failure::SlowDisks => servers.iter_mut().for_each(|server| server.slow_disk = false),
        Failure::FullDisk => {
            server.disk.set_full(false);
            server.disk.set_room(u64::MAX);
        }
        Failure::Lie => server.disk.set_lying(false),
        _ => {}
    }
}
