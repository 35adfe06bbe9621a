//! Steps, packets and changes as text.

use super::{Act, Change, Event, Fate, Moment, Packet, Step, ThreadChange, Trace};
use verdi_core::Micros;
use verdi_diagnostics::render::{clip, printable, width};

/// A text in at most `columns`. It ends between words if it can: `Vote(term: 1, …`.
pub(crate) fn shorten(text: &str, columns: usize, ascii: bool) -> String {
    let text = printable(text);
    if width(&text) <= columns {
        return text.into_owned();
    }
    let ends = text.match_indices([' ', '(']).map(|(at, _)| at + 1);
    match ends.take_while(|end| width(&text[..*end]) < columns).last() {
        Some(end) => format!("{}{}", &text[..end], if ascii { '~' } else { '…' }),
        None => clip(&text, columns, ascii),
    }
}

/// What a watcher does in a step of `down`.
pub(crate) fn notice_text(crashed: &str) -> String {
    format!("notices that {crashed} has crashed")
}

/// A tick or a leap. A slip has the name of its node, and how far that clock advances.
pub(crate) fn passing_text(passes_us: i64, slip: Option<(&str, i64)>) -> String {
    let time = Micros::exact(passes_us).to_string();
    let is_one = time.trim_end_matches(char::is_alphabetic) == "1";
    match slip {
        None => format!("{time} {}", if is_one { "passes" } else { "pass" }),
        Some((node, 0)) => format!("slip: {node} loses {time}"),
        Some((node, _)) => format!("slip: {node} gains {time}"),
    }
}

impl Trace {
    /// For an infinite run: how it continues after the last step.
    pub fn continuation(&self) -> Option<String> {
        let back = self.back?;
        Some(match self.len().saturating_sub(back) {
            0 => "from here on, nothing more happens".to_owned(),
            1 => format!("from here on, step {} repeats forever", self.len()),
            _ => format!("from here on, steps {} to {} repeat forever", back + 1, self.len()),
        })
    }

    /// A step in one line: `deliver Lock  Client[0] → Server`.
    pub fn headline(&self, step: &Step) -> String {
        format!("{}{}", self.call(step).unwrap_or_else(|| self.firing(step)), step.choosing)
    }

    /// The call whose answer a step brings: `Worker[0] line 22: Db.Write(1, None) → true`.
    fn call(&self, step: &Step) -> Option<String> {
        let (call, Event::Deliver(answer)) = (step.call.as_ref()?, &step.event) else { return None };
        let thread = self.thread_name(step).map_or_else(String::new, |thread| format!(" in {thread}"));
        let (caller, callee) = (self.node(answer.dst), self.node(answer.src));
        Some(format!("{caller} {}{thread}: {callee}.{} → {}", call.place, call.request, call.answer))
    }

    /// The name of the thread that a step continues, unless that of its node is enough.
    fn thread_name<'s>(&self, step: &'s Step) -> Option<&'s str> {
        step.thread.as_deref().filter(|_| step.event.node().is_some_and(|at| self.has_threads(at)))
    }

    fn has_threads(&self, node: usize) -> bool {
        self.has_threads.get(node) == Some(&true)
    }

    /// What the names of handles stand for: `t1 is Transaction(client: A, connection: 0)`.
    pub fn handle_lines(&self) -> Vec<String> {
        self.handles.iter().map(|(name, value)| format!("{name} is {value}")).collect()
    }

    fn firing(&self, step: &Step) -> String {
        let rule = &step.rule;
        match &step.event {
            Event::Start => rule.clone(),
            Event::Input { at, caller, body } => {
                let from = caller.map_or(String::new(), |caller| format!(" from caller {caller}"));
                format!("{rule} {body} at {}{from}", self.node(*at))
            }
            Event::Deliver(packet) => format!("{rule} {}", self.packet(packet)),
            Event::Timeout { at, timer } if timer.is_empty() => match (step.noticed, &step.thread) {
                (Some(crashed), _) => format!("{} {}", self.node(*at), notice_text(self.node(crashed))),
                (None, Some(thread)) => format!("{rule} {thread} at {}", self.node(*at)),
                (None, None) => format!("{rule} {}", self.node(*at)),
            },
            Event::Timeout { at, timer } => match self.thread_name(step) {
                Some(thread) => format!("{rule} {timer} for {thread} at {}", self.node(*at)),
                None => format!("{rule} {timer} at {}", self.node(*at)),
            },
            Event::Crash { at } | Event::Reboot { at } => format!("{rule} {}", self.node(*at)),
            Event::Network => self.passing_time(step).unwrap_or_else(|| self.quiet_headline(step)),
            Event::Rounds(text) => text.clone(),
            Event::Folded { steps: 1, of } => format!("(1 step of {of})"),
            Event::Folded { steps, of } => format!("({steps} steps of {of})"),
        }
    }

    /// The headline of a tick or slip.
    fn passing_time(&self, step: &Step) -> Option<String> {
        let moment = step.moment.as_ref().filter(|moment| moment.passes > 0)?;
        Some(passing_text(moment.passes, moment.slip.map(|(node, advance)| (self.node(node), advance))))
    }

    /// What the clocks say after a step that sets them or lets time pass, and how late its timer is.
    fn time_effect(&self, step: &Step) -> Option<String> {
        let Moment { clocks, passes, late, .. } = step.moment.as_ref()?;
        let agree = clocks.iter().all(|clock| *clock == clocks[0]);
        let each = || {
            clocks
                .iter()
                .enumerate()
                .map(|(node, clock)| format!("{} {}", self.node(node), Micros::exact(*clock)))
        };
        match (*passes > 0, agree) {
            _ if *late > 0 => Some(format!("{} late", Micros::exact(*late))),
            (true, true) => Some(format!("now {}", Micros::exact(*clocks.first()?))),
            (passes, false) if passes || step.event == Event::Start => {
                Some(format!("now: {}", each().collect::<Vec<_>>().join(", ")))
            }
            _ => None,
        }
    }

    fn quiet_headline(&self, step: &Step) -> String {
        if let [Act::Lose(packet) | Act::Add(packet)] = step.acts.as_slice() {
            return format!("{} {}", step.rule, self.packet(packet));
        }
        let args: Vec<&str> = step.args.iter().map(|(_, shown)| shown.as_str()).collect();
        if args.is_empty() { step.rule.clone() } else { format!("{}({})", step.rule, args.join(", ")) }
    }

    /// A packet: `Lock  Client[0] → Server`.
    pub fn packet(&self, packet: &Packet) -> String {
        format!("{}  {} → {}", packet.body, self.node(packet.src), self.node(packet.dst))
    }

    /// What a step did, in short sentences. Changes of state come first.
    pub fn effects(&self, step: &Step) -> Vec<String> {
        let mut out = self.changes(step);
        out.extend(self.time_effect(step));
        // The headline already names the packet.
        let named = matches!(step.event, Event::Network) && step.acts.len() == 1;
        for act in &step.acts {
            match act {
                Act::Send(p) => {
                    out.push(format!("{} sends {} to {}", self.node(p.src), p.body, self.node(p.dst)))
                }
                Act::Add(_) if named => out.push("one more copy in flight".to_owned()),
                Act::Lose(_) if named => out.push("lost".to_owned()),
                Act::Add(packet) => out.push(format!("one more copy in flight: {}", self.packet(packet))),
                Act::Lose(packet) => out.push(format!("lost: {}", self.packet(packet))),
                Act::Output { at, caller, body } => {
                    let to = caller.map_or(String::new(), |caller| format!(" to caller {caller}"));
                    out.push(format!("{} outputs {body}{to}", self.node(*at)));
                }
                Act::StartTimer(at, timer) => out.push(format!("{} starts {timer}", self.node(*at))),
                Act::StopTimer(at, timer) => out.push(format!("{} stops {timer}", self.node(*at))),
            }
        }
        if step.ignored {
            out.push("no handler takes it".to_owned());
        }
        if step.unsent {
            out.push("no such message was in flight".to_owned());
        }
        if let Some(fault) = &step.fault {
            out.push(format!("runtime error: {fault}"));
        }
        out
    }

    /// The changes that a step makes to state and to threads.
    pub fn changes(&self, step: &Step) -> Vec<String> {
        let threads = step.thread_changes.iter().map(|change| self.thread_change(step, change));
        step.changes.iter().map(|change| self.change(change)).chain(threads).collect()
    }

    /// What a step does to a thread: `App spawns index(3)`, `Upload waits at line 12`.
    pub(crate) fn thread_change(&self, step: &Step, change: &ThreadChange) -> String {
        let ThreadChange { thread, fate, place, .. } = change;
        let (node, is_named) = (self.node(change.node), self.has_threads(change.node));
        let subject = match is_named {
            false => node.to_owned(),
            true if step.event.node() == Some(change.node) => thread.clone(),
            true => format!("{thread} at {node}"),
        };
        let place = place.as_ref().map_or_else(String::new, |place| format!(" at {place}"));
        match fate {
            Fate::Spawned => format!("{node} spawns {thread}"),
            Fate::Waits => format!("{subject} waits{place}"),
            Fate::Ends if is_named => format!("{subject} ends"),
            Fate::Lost if is_named => format!("{subject} is lost{place}"),
            Fate::Ends => format!("{subject} finishes"),
            Fate::Lost => format!("{subject} no longer waits{place}"),
        }
    }

    /// A change: `Server.queue: [] → [Client[0]]`.
    pub fn change(&self, change: &Change) -> String {
        if let Some(node) = change.node.filter(|_| change.path == verdi_core::Field::WAITS_LABEL) {
            return match change.after.as_str() {
                "-" => format!("{} no longer waits at {}", self.node(node), change.before),
                after => format!("{} waits at {after}", self.node(node)),
            };
        }
        let owner = change.node.map_or(String::new(), |node| format!("{}.", self.node(node)));
        format!("{owner}{}: {} → {}", change.path, change.before, change.after)
    }
}
