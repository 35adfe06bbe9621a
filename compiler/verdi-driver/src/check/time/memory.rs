//! Which memory of instants a search tries next.
//!
//! Each is only a proposal: a search whose memory is too short meets a result that it cannot decide. The run
//! to that result shows which [sites](Site) have to remember more, and longer variants of it show how much.
//! Every proposal gives some site more than the one before it, and the last gives all sites the most.

use super::witness::{Replays, Undecided, Witness, decides_liveness};
use std::collections::BTreeMap;
use verdi_core::{Program, PropertyKind, Site};
use verdi_interp::Interp;
use verdi_machine::{Budget, Choice, Machine};

/// The number of ticks up to which memory grows, however short the durations of a program are.
const MEMORY_MIN: i64 = 24;

/// For how many ticks a search remembers the instants at each site.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Memory {
    /// The memory of the sites that are not listed.
    ticks: i64,
    /// The sites that have a longer one.
    longer: BTreeMap<Site, i64>,
    /// Up to how many ticks it may grow.
    ticks_max: i64,
    /// Whether all sites grow together.
    is_uniform: bool,
}

/// Whether time passes, and no bound ends that.
pub(crate) fn is_endless(program: &Program) -> bool {
    program.clocks.as_ref().is_some_and(|clocks| program.bounds_on(clocks.tick).next().is_none())
}

/// The machine of a program that neither shifts nor forgets instants.
pub(in crate::check) fn with_all_instants(program: &Program) -> Machine {
    let mut program = program.clone();
    program.clocks.iter_mut().for_each(|clocks| clocks.memory = None);
    Machine::new(Interp::new(program))
}

impl Memory {
    /// The first one that is tried. `None` if the program needs all instants, or has a bound on time.
    pub(super) fn shortest(program: &Program) -> Option<Self> {
        let clocks =
            program.clocks.as_ref().filter(|it| it.needs_all_instants.is_none() && is_endless(program))?;
        // An instant may pass through several messages and timers before it is compared.
        let ticks_max = (clocks.longest / clocks.step).saturating_add(1).saturating_mul(4).max(MEMORY_MIN);
        // In a deadlock, no step changes the world. One that copies a forgotten instant to a site with
        // another memory would seem to.
        let is_uniform = program.properties.values().any(|it| it.kind == PropertyKind::NoDeadlock);
        Some(Self { ticks: 0, longer: BTreeMap::new(), ticks_max, is_uniform })
    }

    /// The one with which instants only shift.
    pub(super) fn unlimited() -> Self {
        Self { ticks: i64::MAX, longer: BTreeMap::new(), ticks_max: i64::MAX, is_uniform: true }
    }

    /// Whether no site has its own memory.
    pub(super) fn is_same_everywhere(&self) -> bool {
        self.longer.is_empty()
    }

    /// The next one in which all sites remember more than the least does now.
    pub(super) fn longer_everywhere(&self) -> Option<Self> {
        (self.ticks < self.ticks_max).then(|| self.at_least(self.grown(self.ticks)))
    }

    /// The one to try after a search of `forgetful`, which has this one. `None` if there is none.
    pub(super) fn after(
        &self,
        forgetful: &Machine,
        undecided: &Undecided,
        replays: &Replays,
        budget: &Budget,
    ) -> Option<Self> {
        let everywhere = self.longer_everywhere()?;
        if self.is_uniform {
            return Some(everywhere);
        }
        Some(
            budget
                .spend(|| self.proposal(forgetful, undecided, replays))
                .ok()
                .flatten()
                .unwrap_or(everywhere),
        )
    }

    /// The least one that decides what a loop in a run of `exact` depends on. `None` if there is none, or if
    /// the sites of the program have no memories of their own.
    pub(super) fn for_loops(exact: &Machine, run: &[Choice]) -> Option<Self> {
        let program = exact.program();
        let shortest = Self::shortest(program).filter(|it| !it.is_uniform)?;
        let decides = |forgetful: &Machine| decides_liveness(forgetful, (exact, run));
        let longest = shortest.at_least(shortest.ticks_max);
        (!decides(&shortest.machine(program)) && decides(&longest.machine(program)))
            .then(|| shortest.least_for(program, &program.instant_sites(), &decides))
    }

    /// A program that has this memory.
    pub(super) fn applied_to(&self, program: &Program) -> Program {
        let mut program = program.clone();
        if let Some(clocks) = &mut program.clocks {
            let step = clocks.step;
            let longer = self.longer.iter().map(|(site, ticks)| (site.clone(), ticks.saturating_mul(step)));
            let us = self.ticks.saturating_mul(step);
            clocks.memory = Some(verdi_core::Memory { us, longer: longer.collect() });
        }
        program
    }

    fn machine(&self, program: &Program) -> Machine {
        Machine::new(Interp::new(self.applied_to(program)))
    }

    fn of(&self, site: &Site) -> i64 {
        self.longer.get(site).copied().unwrap_or(self.ticks)
    }

    /// The least that a memory of so many ticks grows to. The factor limits the number of searches.
    fn grown(&self, ticks: i64) -> i64 {
        self.ticks_max.min(ticks.saturating_add((ticks / 3).max(1)))
    }

    fn at_least(&self, ticks: i64) -> Self {
        let mut memory = Self { ticks, ..self.clone() };
        memory.longer.retain(|_, own| *own > ticks);
        memory
    }

    /// This memory with other numbers of ticks for some sites.
    fn with(&self, sites: &[Site], ticks: impl Fn(&Site) -> i64) -> Self {
        let mut memory = self.clone();
        memory.longer.extend(sites.iter().map(|site| (site.clone(), ticks(site))));
        memory.longer.retain(|_, own| *own > self.ticks);
        memory
    }

    /// A longer memory that decides a run and its stretched variants. `None` if the run does not tell which.
    fn proposal(&self, forgetful: &Machine, undecided: &Undecided, replays: &Replays) -> Option<Self> {
        let program = forgetful.program();
        let exact = with_all_instants(program);
        let run = Witness::of(forgetful, &exact, undecided, replays)?;
        if run.is_decided_by(forgetful)? {
            return None;
        }
        let longest = self.at_least(self.ticks_max);
        let with_longest = longest.machine(program);
        if !run.is_decided_by(&with_longest)? {
            // Only a search tells whether it has its answers before it comes to this run.
            return Some(longest);
        }
        let sites = program.instant_sites();
        let least_for = |memory: &Self, run: &Witness<'_>| {
            memory.least_for(program, &sites, &|machine: &Machine| run.is_decided_by(machine) == Some(true))
        };
        let mut memory = least_for(self, &run);
        let mut machine = memory.machine(program);
        for (at, ticks) in run.pauses_to_try(self.ticks_max) {
            let Some(run) = run.with_pause(at, ticks) else { continue };
            if run.is_decided_by(&machine) == Some(false) && run.is_decided_by(&with_longest) == Some(true) {
                memory = least_for(&memory, &run);
                machine = memory.machine(program);
            }
        }
        let raised: Vec<Site> = sites.into_iter().filter(|site| memory.of(site) > self.of(site)).collect();
        (!raised.is_empty())
            .then(|| memory.with(&raised, |site| memory.of(site).max(self.grown(self.of(site)))))
    }

    /// A memory that decides a run, in which no site is longer than it has to be for that, or than it is now.
    /// This one must not decide the run, and the longest must.
    ///
    /// All sites grow until the run is decided, so that none gets more than a uniform memory would need. Then
    /// groups of them shrink again: most have nothing to do with the run.
    fn least_for(&self, program: &Program, sites: &[Site], decides_run: &dyn Fn(&Machine) -> bool) -> Self {
        let decides = |memory: &Self| decides_run(&memory.machine(program));
        let raise =
            |memory: &Self, group: &[Site], ticks: i64| memory.with(group, |it| self.of(it).max(ticks));
        let enough = bisect(self.ticks, self.ticks_max, |ticks| decides(&raise(self, sites, ticks)));
        let mut memory = raise(self, sites, enough);
        let mut groups = vec![sites];
        while let Some(group) = groups.pop() {
            let without = raise(&memory, group, 0);
            if decides(&without) {
                memory = without;
            } else if group.len() > 1 {
                let (first, second) = group.split_at(group.len() / 2);
                groups.extend([first, second]);
            } else {
                // Mostly, this is the site for which all have grown.
                let suffices = |ticks: i64| decides(&raise(&memory, group, ticks));
                let least =
                    if suffices(enough - 1) { bisect(self.ticks, enough - 1, suffices) } else { enough };
                memory = raise(&memory, group, least);
            }
        }
        memory
    }
}

/// The least number above `too_few` that suffices, given that `enough` does.
fn bisect(mut too_few: i64, mut enough: i64, suffices: impl Fn(i64) -> bool) -> i64 {
    while enough - too_few > 1 {
        let middle = too_few + (enough - too_few) / 2;
        if suffices(middle) {
            enough = middle;
        } else {
            too_few = middle;
        }
    }
    enough
}
