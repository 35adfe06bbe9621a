//! The clauses of the check that say which runs there are.

use super::Writer;
use super::networks::Network;

impl Writer {
    /// The network, the bounds and the domains for a system with the text `nodes`.
    pub(super) fn clauses(&mut self, network: &Network, nodes: &str) -> String {
        let mut clauses = vec![format!("under {}", network.name)];
        // Threads multiply the worlds, so a system with many waits gets few.
        let is_large = nodes.matches("await").count() > 5 || self.uses("Replica");
        let domain =
            self.pick(if is_large { &["[1]", "[1]", "[1, 2]"] } else { &["[1]", "[0, 1]", "[1, 2]"] });
        clauses.push(format!("domain Go.n = {domain}"));
        clauses.extend(self.input_bounds(is_large));
        for rule in &network.rules {
            clauses.extend(self.fault_bounds(rule, nodes, is_large));
        }
        clauses.extend(self.rare_clause(network, nodes));
        clauses.iter().map(|clause| format!("  {clause}\n")).collect()
    }

    fn input_bounds(&mut self, is_large: bool) -> Vec<String> {
        let shared = self.pick(if is_large { &[1, 2, 2, 2] } else { &[2, 2, 2, 3] });
        let bounds = match self.random.below(4) {
            _ if self.uses("spent") => vec![format!("Go <= {}", self.pick(&[1, 2]))],
            0 if self.uses("Other") => {
                let per_node = if self.clients == 2 && !is_large { " per node" } else { "" };
                vec![format!("Go <= {}", shared.min(2)), format!("Other <= 1{per_node}")]
            }
            1 if self.uses("Other") => vec![format!("<= {}", shared.max(2)), "Go <= 1".to_owned()],
            2 if self.clients == 2 => vec!["<= 1 per node".to_owned()],
            3 if self.clients > 1 => vec!["<= 2".to_owned(), "<= 1 per node".to_owned()],
            _ => vec![format!("<= {shared}")],
        };
        bounds.iter().map(|bound| format!("bound input {bound}")).collect()
    }

    /// The bounds on a rule. Some are so large that only long runs reach them, or none.
    fn fault_bounds(&mut self, rule: &str, nodes: &str, is_large: bool) -> Vec<String> {
        let limits: &[&str] = match rule {
            "drop" if self.one_in(3) => &[],
            "drop" => self.pick(&[
                &["<= 0"],
                &["<= 0"],
                &["<= 1"],
                &["<= 1"],
                &["<= 2"],
                &["<= 3"],
                &["<= 1 per node"],
            ]),
            "timeout" => {
                let leaves_packets = ["within", " of ", "send"].iter().any(|word| nodes.contains(word));
                if !(self.uses("t") && leaves_packets) && self.one_in(2) {
                    &[]
                } else if self.uses("t") && self.one_in(3) && !nodes.contains("every") {
                    &["<= 3", "t <= 1"]
                } else {
                    self.pick(&[&["<= 1"], &["<= 1"], &["<= 2"], &["<= 2"], &["<= 1 per node"]])
                }
            }
            "duplicate" if self.uses("crash") || is_large => {
                self.pick(&[&["<= 0"], &["<= 0"], &["<= 0"], &["<= 1"]])
            }
            "duplicate" => self.pick(&[&["<= 1"], &["<= 1"], &["<= 1"], &["<= 2"]]),
            "crash" if self.one_in(2) => &["<= 1", "Store <= 0"],
            "crash" if !is_large && self.one_in(5) => &["<= 2", "Store <= 0"],
            _ => &["<= 1"],
        };
        limits.iter().map(|limit| format!("bound {rule} {limit}")).collect()
    }

    /// In some checks, a clause that counts steps, or that rules out some reductions.
    fn rare_clause(&mut self, network: &Network, nodes: &str) -> Option<String> {
        let resumes = ["yield", "until", "spawn"].iter().any(|word| nodes.contains(word));
        let is_timed = nodes.contains("within") || nodes.contains("sleep");
        Some(match self.random.below(40) {
            0 => format!("bound packets <= {}", 1 + self.number()),
            1 => format!("bound depth <= {}", 4 + self.random.below(6)),
            2 => "deadlock free".to_owned(),
            3 | 4 => format!("bound deliver <= {}", 2 + self.random.below(9)),
            5 | 6 => {
                format!("constraint forall c in Client: c.{} != {}", self.field(), 1 + self.random.below(2))
            }
            7 => format!("constraint Store.value != {}", self.number()),
            8 if self.uses("Swap") && network.name != "sync" => "ordered Swap".to_owned(),
            9..=12 if resumes => format!("bound resume <= {}", 1 + self.number()),
            13 | 14 if self.uses("crash") && network.name == "crash" => "without reboot".to_owned(),
            15..=19 if is_timed && !self.uses("t") && network.name != "custom" => {
                let limits = self.pick(&["", ", late: 0s", ", delay: 1s, late: 0s", ", delay: 2s, late: 1s"]);
                format!("clocks(tick: 1s{limits})")
            }
            _ => return None,
        })
    }
}
