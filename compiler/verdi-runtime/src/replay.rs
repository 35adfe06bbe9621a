//! Compares emitted handlers with a run of the model that they were emitted from.
//!
//! Each line of a script is an event at a node, with the effects of the model's handler and the state after it. The emitted handler must
//! do the same. `verdic replay --binary` and `verdic emit --test` write scripts.

use crate::choices::Choices;
use crate::machine::record;
use crate::process::{Caller, Effects, Identity, Process, Timer};
use crate::{Fault, Time, clock};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::HashMap;
use std::fmt;

/// The field that contains the model's state of an `extern` machine. It is not compared, because the program has a state of the user's own
/// type instead.
const EXTERNAL: &str = "extern state";

/// A line of a script.
#[derive(Deserialize)]
#[serde(bound = "")]
struct Line<P: Process> {
    node: P::Node,
    event: Value,
    /// The positions of what the handler chooses.
    #[serde(default)]
    chose: Vec<u32>,
    /// The clock of the node. Without it, no time passes.
    #[serde(default)]
    now: Time,
    then: Value,
}

#[derive(Deserialize)]
#[serde(bound = "")]
enum Event<P: Process> {
    Start,
    Input { caller: Caller, input: P::Input },
    Message { source: P::Node, message: P::Message },
    Timeout(P::Timer),
    Crash,
    Reboot,
}

/// The first difference between the handlers and the model.
#[derive(Clone, Debug, PartialEq)]
pub struct Divergence {
    /// The line of the script, from 1.
    pub line: usize,
    /// What differs, such as the state; or why there is nothing to compare.
    pub what: String,
    /// The value of the model.
    pub model: Value,
    /// The value of the handlers.
    pub found: Value,
}

impl fmt::Display for Divergence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.what)?;
        self.differences().iter().try_for_each(|difference| write!(f, "\n  {difference}"))
    }
}

impl Divergence {
    /// The values of the model and of the program, one line for each part in which they differ.
    pub fn differences(&self) -> Vec<String> {
        let mut differences = Vec::new();
        differ(&self.model, &self.found, String::new(), &mut differences);
        differences
    }
}

impl std::error::Error for Divergence {}

/// Runs a script, starting from the initial states of all nodes. Returns the number of events.
///
/// # Errors
/// The first difference.
pub fn check<P: Process>(script: &str) -> Result<usize, Box<Divergence>> {
    let nothing = |line: usize, what: String| {
        Box::new(Divergence { line, what, model: Value::Null, found: Value::Null })
    };
    let nodes = (0..P::Node::NAMES.len()).filter_map(P::Node::from_index);
    let mut nodes: Vec<P> =
        nodes.map(P::new).collect::<Result<_, Fault>>().map_err(|f| nothing(0, f.to_string()))?;
    let mut events = 0;
    // The messages that contain a state of the user's own type, by the message that the model sent instead.
    let mut own: HashMap<String, P::Message> = HashMap::new();
    for (at, text) in script.lines().enumerate().filter(|(_, text)| !text.trim().is_empty()) {
        let unknown = |error| nothing(at + 1, format!("this is not an event of the system: {error}"));
        let Line { node, event, chose, now, then } =
            serde_json::from_str::<Line<P>>(text).map_err(unknown)?;
        let event = match own.get(&event["Message"]["message"].to_string()) {
            Some(message) => Event::Message {
                source: P::Node::deserialize(&event["Message"]["source"]).map_err(unknown)?,
                message: message.clone(),
            },
            None => Event::deserialize(event).map_err(unknown)?,
        };
        let process = &mut nodes[node.index()];
        let asked = if let Event::Input { caller, .. } = event { caller } else { Caller::ANYBODY };
        let mut fx = Effects::new();
        let mut applied = Vec::new();
        // A node survives a fault of its machine, but a run of the model ends there.
        let handle = || clock::during(now, || run(node, process, event, &mut fx)).0;
        record(&mut applied, || Choices::given(&chose).during(handle))
            .and_then(|()| applied.into_iter().find_map(|input| input.fault).map_or(Ok(()), Err))
            .map_err(|fault| nothing(at + 1, format!("the handler has a runtime error: {fault}")))?;
        let found = json!({
            "sends": fx.sends,
            "outputs": fx.outputs.iter().map(|(to, output)| (to.unwrap_or(asked), output)).collect::<Vec<_>>(),
            "timers": fx.timers.iter().map(|(timer, armed)| json!([timer.name(), armed])).collect::<Vec<_>>(),
            "state": &*process,
        });
        for what in ["sends", "outputs", "timers", "state"] {
            let (model, found) = (then[what].clone(), found[what].clone());
            let what = format!("the {what} {}", if what == "state" { "differs" } else { "differ" });
            let divergence = Divergence { line: at + 1, what, model, found };
            if !divergence.differences().is_empty() {
                return Err(Box::new(divergence));
            }
        }
        for (sent, (_, message)) in then["sends"].as_array().into_iter().flatten().zip(fx.sends) {
            let sent = sent[1].to_string();
            if sent.contains(EXTERNAL) {
                own.insert(sent, message);
            }
        }
        events += 1;
    }
    Ok(events)
}

fn run<P: Process>(me: P::Node, process: &mut P, event: Event<P>, fx: &mut Effects<P>) -> Result<(), Fault> {
    match event {
        Event::Start => crate::node::start(me, process, fx)?,
        Event::Input { caller, input } => process.input(input, caller, fx)?,
        Event::Message { source, message } => process.message(message, source, fx)?,
        Event::Timeout(timer) => process.timeout(timer, fx)?,
        Event::Crash => return process.crash(),
        Event::Reboot => process.reboot(fx)?,
    };
    Ok(())
}

/// Adds a line for each part in which two values differ.
fn differ(model: &Value, found: &Value, path: String, into: &mut Vec<String>) {
    match (model, found) {
        _ if model == found => {}
        (Value::Object(a), _) if a.contains_key(EXTERNAL) => {}
        (Value::Object(a), Value::Object(b)) if a.keys().eq(b.keys()) => {
            for (name, value) in a {
                differ(value, &b[name], format!("{path}.{name}"), into);
            }
        }
        (Value::Array(a), Value::Array(b)) if a.len() == b.len() => {
            for (at, (a, b)) in a.iter().zip(b).enumerate() {
                differ(a, b, format!("{path}[{at}]"), into);
            }
        }
        _ => into.push(format!(
            "{}: the model has {model}, the program has {found}",
            path.trim_start_matches('.')
        )),
    }
}
