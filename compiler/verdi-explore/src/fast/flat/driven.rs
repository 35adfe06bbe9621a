//! Takes the steps that packets drive.

use super::expand::{CurrentWorld, ExpansionContext, Worker};
use super::steps::{DrivenFiring, NONE};
use std::sync::Arc;
use verdi_machine::{Firing, Firings};

impl ExpansionContext<'_> {
    /// Takes the steps of all packets of a bag or set, each distinct packet once.
    pub(super) fn take_packet_steps(&self, worker: &mut Worker, current: CurrentWorld<'_>, vars: u32) {
        let mut previous = NONE;
        for &packet in &current.record[self.layout.header_len()..] {
            if packet != previous && !self.postpones_packet(current, packet) {
                previous = packet;
                self.take_driven(worker, current, (vars, packet));
            }
        }
    }

    /// Takes the steps of all packets in queues.
    pub(super) fn take_queue_steps(&self, worker: &mut Worker, current: CurrentWorld<'_>, vars: u32) {
        for pair in current.record[self.layout.header_len()..].chunks_exact(2) {
            let content = self.queues.content(pair[0] as usize, pair[1]);
            for (at, &packet) in content.iter().enumerate() {
                if content[..at].contains(&packet) || self.postpones_packet(current, packet) {
                    continue;
                }
                if at == 0 {
                    self.take_driven(worker, current, (vars, packet));
                } else {
                    let firings = self.step_builder().behind_head(&mut worker.steps, vars, packet);
                    self.take_firings(worker, current, (vars, packet), &firings.firings);
                    self.report_faults(worker, &firings);
                }
            }
        }
    }

    /// Takes the steps of a packet that is the first of its queue, or in none. `driver` is the variables and the packet.
    #[inline(always)]
    fn take_driven(&self, worker: &mut Worker, current: CurrentWorld<'_>, driver: (u32, u32)) {
        let (vars, packet) = driver;
        let driven = match worker.steps.driven(vars, packet) {
            Some(driven) => driven,
            None => self.step_builder().driven(&mut worker.steps, vars, packet),
        };
        let ((from, to), faults) = (driven.range, driven.faults);
        worker.local.note_all_held_back(driven.held_back);
        for at in from..to {
            let DrivenFiring { firing, target } = worker.steps.driven_firings[at as usize];
            let Some(step) = worker.steps.cache.get(firing, self.layout.target_state(current.record, target))
            else {
                return self.take_uncached(worker, current, driver, at - from);
            };
            let step = *step;
            if step.simple
                && !current.skips_successors
                && let Some(fingerprint) = self.after_simple(worker, current, step.delta, step.fingerprint)
            {
                worker.local.enabled = true;
                worker.local.transitions += 1;
                self.push_successor(worker, current, step.delta, fingerprint);
            } else {
                self.take_step(worker, current, step.delta);
            }
        }
        if faults {
            self.report_driven_faults(worker, driver);
        }
    }

    /// Takes the steps of a packet from the `skip`th on, which is not cached yet.
    #[cold]
    fn take_uncached(&self, worker: &mut Worker, current: CurrentWorld<'_>, driver: (u32, u32), skip: u32) {
        let Some(driven) = worker.steps.driven(driver.0, driver.1) else { return };
        let firings = Arc::clone(&driven.firings);
        self.take_firings(worker, current, driver, &firings.firings[skip as usize..]);
        self.report_faults(worker, &firings);
    }

    #[cold]
    fn report_driven_faults(&self, worker: &mut Worker, (vars, packet): (u32, u32)) {
        if let Some(driven) = worker.steps.driven(vars, packet) {
            let firings = Arc::clone(&driven.firings);
            self.report_faults(worker, &firings);
        }
    }

    fn report_faults(&self, worker: &mut Worker, firings: &Firings) {
        for (rule, fault) in &firings.faults {
            worker.local.rule_fault(&self.shared.properties, *rule, fault.clone());
        }
    }

    fn take_firings(
        &self,
        worker: &mut Worker,
        current: CurrentWorld<'_>,
        driver: (u32, u32),
        firings: &[Firing],
    ) {
        for firing in firings {
            let delta = self.delta_of(worker, current, driver, firing);
            self.take_step(worker, current, delta);
        }
    }

    /// The delta of a firing that a packet drives.
    pub(super) fn delta_of(
        &self,
        worker: &mut Worker,
        current: CurrentWorld<'_>,
        (vars, packet): (u32, u32),
        firing: &Firing,
    ) -> u32 {
        let state = self.layout.target_state(current.record, firing.target.unwrap_or(NONE));
        match worker.steps.cache.get(firing.id, state) {
            Some(step) => step.delta,
            None => self.step_builder().learn(&mut worker.steps, (vars, state, packet), firing),
        }
    }
}
