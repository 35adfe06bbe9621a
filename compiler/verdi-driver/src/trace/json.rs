//! Traces as JSON, in our own format, which can be replayed.

use super::{Act, Ending, Event, Packet, Step, Trace, Waiter};
use serde_json::{Value as Json, json};

/// The steps after the start. `rule` and `args` are enough to replay a step; the rest is for people. Values are
/// written in full.
pub fn steps_json(trace: &Trace) -> Json {
    steps_in_words_of(trace.in_full(), trace)
}

/// Like [`steps_json`], with the names of threads and handles in all texts.
pub(crate) fn shown_steps_json(trace: &Trace) -> Json {
    steps_in_words_of(trace, trace)
}

fn steps_in_words_of(words: &Trace, trace: &Trace) -> Json {
    // The start is a step only if the nodes have chosen how to begin.
    let steps = words.steps.iter().enumerate().filter(|(at, step)| *at > 0 || !step.choice.is_empty());
    let json = steps.map(|(at, step)| {
        let mut json = step_json(words, step);
        if let Some(thread) = &trace.steps[at].thread {
            json["thread"] = thread.as_str().into();
        }
        json
    });
    json.collect()
}

/// The explanation of the end of a run. It has `waiting` only if it lists threads.
pub(crate) fn ending_json(ending: &Ending) -> Json {
    let mut json = json!({ "headline": ending.headline, "details": ending.details });
    let waiter = |it: &Waiter| {
        json!({
            "node": it.node,
            "thread": it.thread,
            "file": it.file,
            "line": it.line,
            "source": it.source,
            "forever": it.is_forever,
            "text": it.text,
            "reasons": it.reasons,
        })
    };
    if !ending.waiting.is_empty() {
        json["waiting"] = ending.waiting.iter().map(waiter).collect();
    }
    json
}

/// The steps of the view of one layer, if there is one. They cannot be replayed.
pub fn view_json(trace: &Trace) -> Option<Json> {
    trace.view.as_deref().map(steps_json)
}

fn step_json(trace: &Trace, step: &Step) -> Json {
    let mut value = json!({
        "step": step.number,
        "rule": step.rule,
        "args": step.choice,
        "text": trace.headline(step),
        "event": event_name(&step.event),
    });
    if let Some(node) = step.event.node() {
        value["node"] = trace.node(node).into();
    }
    match &step.event {
        Event::Input { caller, body, .. } => {
            value["body"] = body.clone().into();
            value["caller"] = caller.unwrap_or(0).into();
        }
        Event::Deliver(packet) => value["packet"] = packet_json(trace, packet),
        Event::Timeout { timer, .. } => value["timer"] = timer.clone().into(),
        Event::Folded { steps, of } => {
            value["steps"] = (*steps).into();
            value["of"] = of.clone().into();
        }
        Event::Start | Event::Crash { .. } | Event::Reboot { .. } | Event::Network | Event::Rounds(_) => {}
    }
    value["handlers"] = step
        .handlers
        .iter()
        .map(|(node, handler)| json!({ "node": trace.node(*node), "handler": handler }))
        .collect();
    value["acts"] = step.acts.iter().map(|act| act_json(trace, act)).collect();
    value["changes"] = step
        .changes
        .iter()
        .map(|change| {
            json!({
                "node": change.node.map(|node| trace.node(node)),
                "field": change.path,
                "before": change.before,
                "after": change.after,
            })
        })
        .collect();
    if let Some(moment) = &step.moment {
        value["time_us"] = moment.at.into();
        value["clocks_us"] = moment.clocks.clone().into();
        if moment.late > 0 {
            value["late_us"] = moment.late.into();
        }
    }
    if step.ticks > 1 {
        value["ticks"] = step.ticks.into();
    }
    if step.unsent {
        value["unsent"] = true.into();
    }
    if let Some(fault) = &step.fault {
        value["fault"] = fault.clone().into();
    }
    value
}

fn event_name(event: &Event) -> &'static str {
    match event {
        Event::Start => "start",
        Event::Input { .. } => "input",
        Event::Deliver(_) => "deliver",
        Event::Timeout { .. } => "timeout",
        Event::Crash { .. } => "crash",
        Event::Reboot { .. } => "reboot",
        Event::Network => "network",
        Event::Rounds(_) | Event::Folded { .. } => "folded",
    }
}

fn act_json(trace: &Trace, act: &Act) -> Json {
    match act {
        Act::Send(packet) => json!({ "act": "send", "packet": packet_json(trace, packet) }),
        Act::Add(packet) => json!({ "act": "add", "packet": packet_json(trace, packet) }),
        Act::Lose(packet) => json!({ "act": "lose", "packet": packet_json(trace, packet) }),
        Act::Output { at, caller, body } => {
            json!({ "act": "output", "node": trace.node(*at), "caller": caller.unwrap_or(0), "body": body })
        }
        Act::StartTimer(at, timer) => json!({ "act": "start", "node": trace.node(*at), "timer": timer }),
        Act::StopTimer(at, timer) => json!({ "act": "stop", "node": trace.node(*at), "timer": timer }),
    }
}

/// A packet. `copy` identifies the copy and stays the same from the step that sends it on.
pub(crate) fn packet_json(trace: &Trace, packet: &Packet) -> Json {
    json!({
        "copy": packet.id,
        "src": trace.node(packet.src),
        "dst": trace.node(packet.dst),
        "body": packet.body,
        "sent_in": packet.sent_in,
    })
}
