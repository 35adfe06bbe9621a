use crate::Emitter;
use verdi_core::Value;
use verdi_hir::known;

/// Parameters of the library's `raft` with values that suit checks, but no deployed system.
const UNSUITABLE: [(&str, Value, &str); 2] = [
    (
        known::raft::PRE_VOTE,
        Value::Bool(false),
        "`pre_vote` is off: a node that rejoins after a partition forces a new election. Write `pre_vote: true`",
    ),
    (
        known::raft::SNAPSHOT_EVERY,
        Value::Int(0),
        "`snapshot_every` is 0: the log of each node grows forever. Write `snapshot_every: 20_000`",
    ),
];

impl Emitter<'_> {
    /// What an operator should know about the parameters of a system's transformers, and about its waits.
    pub(crate) fn advice(&self) -> Vec<String> {
        let has = |name: &str, value: &Value| {
            (0..self.system.params.len() as u32).any(|at| {
                let (param, found) = self.param(at);
                param.name == name && found == value
            })
        };
        let unsuitable = UNSUITABLE.iter().filter(|(name, value, _)| has(name, value));
        unsuitable.map(|(_, _, advice)| (*advice).to_owned()).chain(self.unlimited_waits()).collect()
    }

    /// A note on the waits that a lost packet blocks. There is none under a transformer, which may resend it.
    fn unlimited_waits(&self) -> Option<String> {
        let lines: Vec<String> = self.system.members.unlimited_waits.iter().map(u32::to_string).collect();
        let place = if lines.len() == 1 { "line" } else { "lines" };
        (self.system.transformed.is_none() && !lines.is_empty()).then(|| {
            format!(
                "`await` has no `within` in {place} {}: it waits forever if a packet is lost, as at a restart",
                lines.join(", ")
            )
        })
    }
}
