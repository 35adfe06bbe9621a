//! Writes a history in the forms that people and tools use.

use super::model::{End, Input, Machine, Operation, Output};
use crate::history::Random;
use serde_json::{Map, Value as Json, json};

/// What is special about a file. The notation and the encoding are drawn for each.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Form {
    Plain,
    /// `input` and `output`, as deployed nodes have them.
    Deployed,
    /// Two objects, as `[key value]`.
    PairedKeys,
    /// Two objects, with `key`.
    SeparateKeys,
    AnswersInInvocations,
    /// A `fail` that did not happen has no `error`.
    BareFails,
    /// Processes are `0.0`.
    Doubles,
    /// Keys are ints, and an empty string is `nil`.
    IntKeysAndNil,
    Drains,
    NoBreakSpaces,
    /// The entries of one process after the other, with their times.
    JoinedWithTimes,
    /// The same with their positions.
    JoinedWithIndexes,
    /// Answers are under an unknown key.
    MisspelledValue,
    MisspelledOutput,
}

impl Form {
    pub(super) const ALL: [Self; 14] = [
        Self::Plain,
        Self::Deployed,
        Self::PairedKeys,
        Self::SeparateKeys,
        Self::AnswersInInvocations,
        Self::BareFails,
        Self::Doubles,
        Self::IntKeysAndNil,
        Self::Drains,
        Self::NoBreakSpaces,
        Self::JoinedWithTimes,
        Self::JoinedWithIndexes,
        Self::MisspelledValue,
        Self::MisspelledOutput,
    ];

    /// Whether an error is a right result too.
    pub(super) fn is_damaged(self) -> bool {
        matches!(
            self,
            Self::JoinedWithTimes | Self::JoinedWithIndexes | Self::MisspelledValue | Self::MisspelledOutput
        )
    }

    /// Whether it can say that the answer is `Failed`.
    pub(super) fn has_outputs(self) -> bool {
        matches!(self, Self::Deployed | Self::MisspelledOutput)
    }

    pub(super) fn keys(self, machine: Machine) -> u64 {
        if machine == Machine::KV || matches!(self, Self::PairedKeys | Self::SeparateKeys) { 2 } else { 1 }
    }
}

/// The bytes of a file.
pub(super) fn write(random: &mut Random, machine: Machine, form: Form, history: &[Operation]) -> Vec<u8> {
    let has_separate_keys = form == Form::SeparateKeys
        || machine == Machine::KV && form != Form::PairedKeys && random.below(2) == 0;
    let writer = Writer { machine, form, has_separate_keys };
    let both =
        history.iter().flat_map(|operation| [(operation.invoked, operation), (operation.ended, operation)]);
    let mut entries: Vec<_> = both.collect();
    entries.sort_by_key(|(time, _)| *time);
    let mut entries: Vec<_> = entries.into_iter().enumerate().collect();
    if matches!(form, Form::JoinedWithTimes | Form::JoinedWithIndexes) {
        entries.sort_by_key(|(_, (_, operation))| operation.process);
    }
    let entries: Vec<_> =
        entries.into_iter().map(|(index, (time, operation))| writer.entry(operation, index, time)).collect();
    let is_log = |entry: &Map<String, Json>| {
        entry.keys().all(|key| ["process", "type", "f", "value", "error"].contains(&&**key))
    };
    let text = match random.below(if entries.iter().all(is_log) { 7 } else { 5 }) {
        notation if notation == 0 || form.has_outputs() => lines(&entries, |entry| json!(entry).to_string()),
        1 => format!("{:#}", json!(entries)),
        2 => lines(&entries, |entry| format!("{} ; an entry", edn(entry))),
        3 => format!("; a history\n[{}]", lines(&entries, |entry| edn(entry).replace(", ", "\n "))),
        4 => lines(&entries, |entry| format!("#jepsen.history.Op{}", edn(entry))),
        5 => lines(&entries, logged),
        _ => lines(&entries, |entry| {
            format!("INFO the disk is full :info follows\nINFO jepsen.print: {}", logged(entry))
        }),
    };
    let text = match form {
        Form::NoBreakSpaces if !text.contains("\"type\"") => text.replace([' ', '\t'], "\u{a0}"),
        _ if random.below(3) == 0 => text.replace('\n', "\r\n"),
        _ => text,
    };
    let marked = format!("\u{feff}{text}");
    match random.below(6) {
        0 => marked.into_bytes(),
        1 => marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        2 => marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        _ => text.into_bytes(),
    }
}

struct Writer {
    machine: Machine,
    form: Form,
    has_separate_keys: bool,
}

impl Writer {
    fn entry(&self, operation: &Operation, index: usize, time: u64) -> Map<String, Json> {
        let (form, is_invoke) = (self.form, time == operation.invoked);
        let kind = match operation.end {
            _ if is_invoke => "invoke",
            End::Answered(_) => "ok",
            End::NotHappened => "fail",
            End::Unknown => "info",
        };
        let process =
            if form == Form::Doubles { json!(operation.process as f64) } else { json!(operation.process) };
        let mut entry = Map::from_iter([("process".into(), process), ("type".into(), json!(kind))]);
        let mut set = |key: &str, value: Json| entry.insert(key.into(), value);
        match (form.has_outputs(), &operation.end) {
            (true, _) if is_invoke => set("input", self.input(operation)),
            (true, End::Answered(output)) => set(
                if form == Form::MisspelledOutput { "result" } else { "output" },
                self.output(operation.input, output),
            ),
            (true, _) => None,
            (false, _) => {
                set("f", json!(name(operation.input).to_lowercase()));
                let is_misspelled = form == Form::MisspelledValue && kind == "ok";
                set(if is_misspelled { "valeu" } else { "value" }, self.value(operation, is_invoke));
                self.has_separate_keys.then(|| set("key", self.key(operation))).flatten()
            }
        };
        match form {
            Form::JoinedWithTimes => set("time", json!(time)),
            Form::JoinedWithIndexes => set("index", json!(index)),
            _ => None,
        };
        if kind == "fail" && form != Form::BareFails {
            set("error", json!("refused"));
        }
        entry
    }

    fn key(&self, operation: &Operation) -> Json {
        if self.form == Form::IntKeysAndNil { json!(operation.key) } else { json!(["a", "b"][operation.key]) }
    }

    fn arguments(&self, input: Input) -> Json {
        match input {
            Input::Write(value) | Input::Enqueue(value) => json!(value),
            Input::Put(value) | Input::Append(value) => json!(format!("{value},")),
            Input::Cas(from, to) => json!([from, to]),
            Input::Read | Input::Get | Input::Dequeue | Input::Drain | Input::Acquire | Input::Release => {
                Json::Null
            }
        }
    }

    fn answer(&self, input: Input, values: &[u64]) -> Json {
        match input {
            Input::Get if values.is_empty() && self.form == Form::IntKeysAndNil => Json::Null,
            Input::Get => json!(values.iter().map(|value| format!("{value},")).collect::<String>()),
            Input::Drain => json!(values),
            _ => json!(values.first()),
        }
    }

    fn value(&self, operation: &Operation, is_invoke: bool) -> Json {
        let is_paired = !self.has_separate_keys && self.form.keys(self.machine) > 1;
        let has_answer = !is_invoke || self.form == Form::AnswersInInvocations && !is_paired;
        let value = match &operation.end {
            End::Answered(Output::Values(values)) if has_answer => self.answer(operation.input, values),
            _ => self.arguments(operation.input),
        };
        if is_paired { json!([self.key(operation), value]) } else { value }
    }

    fn input(&self, operation: &Operation) -> Json {
        let (name, key, value) =
            (name(operation.input), self.key(operation), self.arguments(operation.input));
        match operation.input {
            Input::Get => json!({ name: { "key": key } }),
            Input::Put(_) | Input::Append(_) => json!({ name: { "key": key, "value": value } }),
            Input::Write(_) | Input::Enqueue(_) => json!({ name: { "value": value } }),
            Input::Cas(from, to) => json!({ name: { "from": from, "to": to } }),
            _ => json!(name),
        }
    }

    fn output(&self, input: Input, output: &Output) -> Json {
        match (output, input) {
            (Output::Values(values), _) => json!({ "Value": { "value": self.answer(input, values) } }),
            (Output::Failed, _) => json!("Failed"),
            (_, Input::Write(_)) => json!("Written"),
            (_, Input::Cas(..)) => json!("Swapped"),
            (_, Input::Enqueue(_)) => json!("Enqueued"),
            (_, Input::Acquire) => json!("Acquired"),
            (_, Input::Release) => json!("Released"),
            _ => json!("Stored"),
        }
    }
}

fn name(input: Input) -> String {
    format!("{input:?}").chars().take_while(char::is_ascii_alphabetic).collect()
}

fn lines(entries: &[Map<String, Json>], line: impl Fn(&Map<String, Json>) -> String) -> String {
    entries.iter().map(|entry| line(entry) + "\n").collect()
}

/// The value of a key in EDN.
fn term(key: &str, value: &Json) -> String {
    match value {
        Json::Null => "nil".into(),
        Json::String(name) if ["type", "f", "error"].contains(&key) => format!(":{name}"),
        Json::Array(items) => {
            format!("[{}]", items.iter().map(|item| term(key, item)).collect::<Vec<_>>().join(" "))
        }
        value => value.to_string(),
    }
}

fn edn(entry: &Map<String, Json>) -> String {
    let pairs: Vec<_> = entry.iter().map(|(key, value)| format!(":{key} {}", term(key, value))).collect();
    format!("{{{}}}", pairs.join(", "))
}

fn logged(entry: &Map<String, Json>) -> String {
    entry.iter().map(|(key, value)| term(key, value)).collect::<Vec<_>>().join("\t")
}
