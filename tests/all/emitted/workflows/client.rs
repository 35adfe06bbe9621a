//! Files claims, and checks that each of them is paid once.

use super::program::{BANK, BATCH_MS, OFFICE};
use crate::emitted::remote::Remote;
use serde_json::json;
use verdi_runtime::Random;

const POLL_MS: u64 = 250;

/// Enough for a loop to take every claim through all steps, and for lost packets to be sent again.
const PATIENCE_MS: u64 = 60_000;

/// Enough for a step that is repeated to show.
const SETTLING_MS: u64 = 1_000;

pub(super) struct Client {
    /// The node that takes the input `Statement`.
    teller: &'static str,
    /// The claims from 1 to this one were accepted.
    last: i64,
    random: Random,
}

impl Client {
    pub(super) fn new(teller: &'static str, seed: u64) -> Self {
        Self { teller, last: 0, random: Random::new(seed) }
    }

    /// Leaves claims at many steps: some are not approved, and the timer that collects them is armed. If it
    /// `cuts_bank`, others wait for a call whose request is lost.
    pub(super) fn leave_work(&mut self, cluster: &mut Remote, cuts_bank: bool) -> Result<(), String> {
        self.file(cluster, 2)?;
        self.approve(cluster)?;
        cluster.wait(self.random.below(1_000))?;

        cluster.order(&json!({ "Cut": cuts_bank.then_some(BANK) }))?;
        self.file(cluster, 2)?;
        self.approve(cluster)?;
        cluster.wait(BATCH_MS + 100)?;

        self.file(cluster, 1)?;
        self.approve(cluster)?;
        cluster.wait(self.random.below(BATCH_MS / 2))?;
        self.file(cluster, 2)?;
        cluster.order(&json!({ "Cut": null })).map(drop)
    }

    /// Checks that the accepted claims are finished, and then that new ones are. A new claim could restart a
    /// timer that was lost.
    pub(super) fn check(&mut self, cluster: &mut Remote) -> Result<(), String> {
        self.finish_work(cluster)?;
        self.file(cluster, 2)?;
        self.finish_work(cluster)
    }

    /// Approves all claims. Each must then be paid and closed exactly once, with at most one fee.
    pub(super) fn finish_work(&self, cluster: &mut Remote) -> Result<(), String> {
        let accepted = Vec::from_iter(1..=self.last);
        self.approve(cluster)?;
        for _ in 0..PATIENCE_MS / POLL_MS {
            let [closed, paid] = self.books(cluster)?;
            if accepted.iter().all(|claim| closed.contains(claim) && paid.contains(claim)) {
                break;
            }
            cluster.wait(POLL_MS)?;
        }

        cluster.wait(SETTLING_MS)?;
        let [closed, payments] = self.books(cluster)?;
        let (fees, paid): (Vec<i64>, Vec<i64>) = payments.into_iter().partition(|id| *id < 0);
        if closed != accepted || paid != accepted || fees.windows(2).any(|pair| pair[0] == pair[1]) {
            let last = self.last;
            return Err(format!(
                "of {last} claims, {paid:?} are paid and {closed:?} closed, with fees {fees:?}"
            ));
        }

        // A statement may have been a call, whose answer is still to be acknowledged.
        cluster.wait(POLL_MS)
    }

    fn file(&mut self, cluster: &mut Remote, count: usize) -> Result<(), String> {
        for _ in 0..count {
            self.last += 1;
            cluster.ask(OFFICE, &json!({ "File": { "id": self.last } }))?;
        }
        Ok(())
    }

    fn approve(&self, cluster: &mut Remote) -> Result<(), String> {
        cluster.ask(OFFICE, &json!({ "Approve": { "up_to": self.last } })).map(drop)
    }

    /// The closed claims and the payments, sorted.
    fn books(&self, cluster: &mut Remote) -> Result<[Vec<i64>; 2], String> {
        let mut list = |node: &str, input: &str, output: &str| -> Result<Vec<i64>, String> {
            let answer = cluster.ask(node, &json!(input))?;
            let mut ids: Vec<i64> = serde_json::from_value(answer[output]["ids"].clone()).unwrap();
            ids.sort_unstable();
            Ok(ids)
        };
        Ok([list(OFFICE, "Closed", "Finished")?, list(self.teller, "Statement", "Paid")?])
    }
}
