//! Decides whether a program has kept the data of another. It compares states as JSON, by name, and knows
//! nothing of the schemas and fingerprints that the runtime uses.

use super::stored::{Executable, ProgramId, copy, files_in};
use serde::Deserialize;
use serde_json::{Value, json};
use std::fs;
use std::path::Path;

const DURABLE: &str = "durable state";

/// The field of a replica with the state of its machine.
const MACHINE: &str = "machine";

/// The counter of a node's waits. It may skip numbers, but must not repeat one.
const TICKETS: &str = "#tickets";

/// The field in which the `Database` of version 0.4.0 and earlier took turns with its handles. It has no
/// data.
const TURNS: &str = "#_turns";

/// What a program has left behind.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Source {
    /// Folders after a crash, with events only.
    Log,
    /// Folders after a crash, with a snapshot and later events.
    Snapshot,
    /// Folders after a clean stop.
    Stopped,
    Backup,
}

impl Source {
    fn folder(self) -> &'static str {
        match self {
            Self::Log => "log",
            Self::Snapshot => "snapshot",
            Self::Stopped => "stopped",
            Self::Backup => "backup",
        }
    }
}

/// The refusals that are right.
#[derive(Clone, Copy, Debug)]
pub(super) enum MayRefuse {
    Never,
    /// A journal that a crash has left, or a stored field that is gone, which the message must name.
    JournalOrLostField,
    /// Anything, if the message advises `--upgrade-from`.
    UntilUpgraded,
}

#[derive(Debug, PartialEq)]
pub(super) enum Verdict {
    /// Every node has its state. Contains the outputs, if the program has run on.
    Kept(Vec<Value>),
    /// A node has refused for a right reason, and has changed no file.
    Refused,
}

/// The states of the nodes that wrote the data.
#[derive(Deserialize)]
struct Recorded {
    initial: Vec<Value>,
    last: Vec<Value>,
}

/// What the program that opened the data has found.
#[derive(Deserialize)]
struct Report {
    initial: Vec<Value>,
    outcomes: Vec<Outcome>,
    #[serde(default)]
    resumed: Vec<Value>,
    #[serde(default)]
    outputs: Vec<Value>,
}

#[derive(Deserialize)]
enum Outcome {
    /// The state at the first start, and at the second.
    Opened([Value; 2]),
    Refused {
        message: String,
        is_other_handlers: bool,
    },
}

/// A program that opens the data of another.
pub(super) struct Reader {
    pub(super) program: ProgramId,
    pub(super) may_refuse: MayRefuse,
    /// The inputs with which it runs on.
    pub(super) inputs: Value,
}

impl Reader {
    /// Opens a copy of a source in the folder `data`. An error says what went wrong.
    pub(super) fn judge(
        &self,
        executable: &Executable,
        data: &Path,
        source: Source,
    ) -> Result<Verdict, String> {
        let recorded: Recorded =
            serde_json::from_slice(&fs::read(data.join("states.json")).unwrap()).unwrap();
        if !recorded.has_data() {
            return Err("the inputs have stored nothing".into());
        }

        let original = data.join(source.folder());
        let scratch = tempfile::tempdir().unwrap();
        let folder = scratch.path().join("data");
        copy(&original, &folder);
        fs::write(folder.join("inputs.json"), self.inputs.to_string()).unwrap();
        let report: Report = serde_json::from_str(&executable.run(self.program, &folder)?).unwrap();
        assert_eq!(report.outcomes.len(), recorded.last.len());

        let mut is_refused = false;
        for (node, outcome) in report.outcomes.iter().enumerate() {
            let Outcome::Refused { message, is_other_handlers } = outcome else { continue };
            let is_right = match self.may_refuse {
                MayRefuse::Never => false,
                MayRefuse::JournalOrLostField if *is_other_handlers => {
                    matches!(source, Source::Log | Source::Snapshot)
                }
                MayRefuse::JournalOrLostField => recorded.names_lost_field(message, &report.initial),
                MayRefuse::UntilUpgraded => message.contains("--upgrade-from"),
            };
            if !is_right {
                return Err(format!("node {node} may refuse {:?}, but says: {message}", self.may_refuse));
            }
            if files_in(&original.join(node.to_string())) != files_in(&folder.join(node.to_string())) {
                return Err(format!("node {node} changes its files, and then refuses: {message}"));
            }
            is_refused = true;
        }

        recorded.compare_states(&report, source)?;
        Ok(if is_refused { Verdict::Refused } else { Verdict::Kept(report.outputs) })
    }
}

impl Recorded {
    /// Whether a program that forgets everything would be noticed.
    fn has_data(&self) -> bool {
        self.last.iter().zip(&self.initial).any(|(last, initial)| match last.get(MACHINE) {
            Some(machine) => *machine != initial[MACHINE],
            None => fields(&last[DURABLE]).any(|(name, value)| *value != initial[DURABLE][name]),
        })
    }

    /// Whether a message names a stored field that a program with these initial states lacks.
    fn names_lost_field(&self, message: &str, initial: &[Value]) -> bool {
        self.last.iter().zip(initial).any(|(last, initial)| {
            fields(&last[DURABLE])
                .any(|(name, _)| initial[DURABLE].get(name).is_none() && message.contains(name))
        })
    }

    fn compare_states(&self, report: &Report, source: Source) -> Result<(), String> {
        for (node, (last, initial)) in self.last.iter().zip(&report.initial).enumerate() {
            let Outcome::Opened(starts) = &report.outcomes[node] else { continue };
            let compare_field = |name: &str, found: &Value| {
                // A node without durable state lacks the field.
                let [stored, found] =
                    [last, found].map(|state| state.get(name).cloned().unwrap_or_else(|| json!({})));
                compare(&format!("node {node}: {name}"), &stored, &found, initial.get(name))
            };

            // A restore gives every replica the log of one, so only their machines stay the same.
            if source != Source::Backup || last.get(MACHINE).is_none() {
                for found in starts {
                    compare_field(DURABLE, found)?;
                }
            }

            // An equal log must also lead to an equal machine.
            if let Some(resumed) = report.resumed.get(node) {
                compare_field(MACHINE, resumed)?;
            }
        }
        Ok(())
    }
}

/// The fields of an object, but for the tickets and the turns.
fn fields(object: &Value) -> impl Iterator<Item = (&str, &Value)> {
    let all = object.as_object().into_iter().flatten();
    all.map(|(name, value)| (name.as_str(), value)).filter(|(name, _)| ![TICKETS, TURNS].contains(name))
}

/// Checks that `found` has every stored field, and that its other fields have their initial values.
fn compare(path: &str, stored: &Value, found: &Value, initial: Option<&Value>) -> Result<(), String> {
    if stored == found {
        return Ok(());
    }
    if !stored.is_object() || !found.is_object() {
        return Err(format!("{path} was {stored}, and is {found}"));
    }
    if found.get(TICKETS).is_some_and(|tickets| tickets.as_i64() < stored[TICKETS].as_i64()) {
        return Err(format!("{path} will use a ticket again"));
    }

    let initial_of = |name: &str| initial.and_then(|initial| initial.get(name));
    for (name, stored) in fields(stored) {
        let found = found.get(name).ok_or_else(|| format!("{path}.{name} is lost"))?;
        compare(&format!("{path}.{name}"), stored, found, initial_of(name))?;
    }
    for (name, found) in fields(found) {
        if stored.get(name).is_none() && initial_of(name) != Some(found) {
            return Err(format!("{path}.{name} is new, but {found} is not its initial value"));
        }
    }
    Ok(())
}

#[test]
fn lost_swapped_and_invented_values_are_noticed() {
    let stored = json!({ "a": 1, "b": 2, "#tickets": 5 });
    let initial = json!({ "a": 0, "b": 0, "c": 7 });
    let is_kept = |found: Value| compare("", &stored, &found, Some(&initial)).is_ok();

    assert!(is_kept(json!({ "c": 7, "b": 2, "a": 1, "#tickets": 9 })));
    assert!(!is_kept(json!({ "a": 1 })));
    assert!(!is_kept(json!({ "a": 2, "b": 1 })));
    assert!(!is_kept(json!({ "a": 1, "b": 2, "c": 0 })));
    assert!(!is_kept(json!({ "a": 1, "b": 2, "#tickets": 4 })));
}
