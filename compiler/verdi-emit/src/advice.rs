use crate::Emitter;
use verdi_core::Value;
use verdi_hir::hir::SystemId;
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

/// Transformers of the library that assume that no node ever stops: what a restart does to them, and the one to use instead.
const FORGETFUL: [(&str, &str, &str); 3] = [
    (known::RELIABLE, "messages are then lost, or dropped as duplicates", known::RELIABLE_DURABLE),
    (known::SEQ_NUM, "messages are then dropped as duplicates, or delivered twice", known::RELIABLE_DURABLE),
    (known::PRIMARY_BACKUP, "the state of the machine is then lost", known::PRIMARY_BACKUP_DURABLE),
];

impl Emitter<'_> {
    /// What an operator should know about the transformers of a system, their parameters, its services and its waits.
    pub(crate) fn advice(&self) -> Vec<String> {
        let has = |name: &str, value: &Value| {
            (0..self.system.params.len() as u32).any(|at| {
                let (param, found) = self.param(at);
                param.name == name && found == value
            })
        };
        let unsuitable = UNSUITABLE.iter().filter(|(name, value, _)| has(name, value));
        let subject = |system: &SystemId| Some(self.program.systems[*system].transformed?.1);
        let layers = std::iter::successors(Some(self.applied.system), subject);
        let used: Vec<&str> = layers.filter_map(|layer| Some(self.library_transformer(layer)?.0)).collect();
        let forgetful = FORGETFUL.iter().filter(|(name, ..)| used.contains(name)).map(|(name, harm, other)| {
            format!("`{name}` does not survive the restart of a node, even a clean one: {harm}. Write `{other}`")
        });
        let unsuitable = unsuitable.map(|(_, _, advice)| (*advice).to_owned());
        forgetful.chain(unsuitable).chain(self.modelled_services()).chain(self.unlimited_waits()).collect()
    }

    /// A note for each kind that is an instance of one of the library's services.
    fn modelled_services(&self) -> Vec<String> {
        let system = verdi_hir::innermost(self.program, self.applied.system);
        let members = &self.program.systems[system].members;
        let mut notes = Vec::new();
        for (id, kind) in members.kinds.iter().filter(|(_, kind)| !self.is_extern_kind(kind)) {
            let mut calls = members.calls.iter().filter(|call| call.kind == id);
            if calls.any(|call| self.source.files.name(call.span.file).contains(known::services::FOLDER)) {
                notes.push(format!(
                    "`{}` is only a model of a service: the crate runs that model, and connects to no real one without `--extern`",
                    kind.name
                ));
            }
        }
        notes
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
