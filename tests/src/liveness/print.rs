//! Writes a system of the family as a program. A tick is a second.

use super::family::{
    Action, Atom, Check, Claim, Condition, Event, Fairness, Form, Handler, Network, Role, Room, Rule, System,
    THREADS_MAX,
};

/// The name of the invariant.
pub(super) const INVARIANT: &str = "safe";

/// The name of the liveness property at a position.
pub(super) fn claim_name(at: usize) -> String {
    format!("live{at}")
}

/// The title of the check at a position.
pub(super) fn check_title(at: usize) -> String {
    format!("check {at}")
}

/// The network, the system and its checks. Every check claims that its properties hold.
pub(super) fn program(system: &System) -> String {
    let field = if system.has_instants { "(at: Time)" } else { "" };
    let mut members = vec![format!("message Tell0{field} | Tell1{field}")];
    members.extend([Role::Server, Role::Client].map(|role| node(system, role)));
    members.push(format!("invariant {INVARIANT}: forall c in Client: {}", any_of(&system.invariant)));
    members.extend(system.claims.iter().enumerate().map(|(at, it)| claim(at, it)));
    let mut items = vec![network(&system.network), block("system Generated", &members)];
    items.extend(system.checks.iter().enumerate().map(|(at, it)| check(system, at, *it)));
    items.join("\n\n") + "\n"
}

/// A head, followed by indented items in braces.
fn block(head: &str, items: &[String]) -> String {
    let lines: Vec<String> =
        items.iter().flat_map(|item| item.lines()).map(|it| format!("  {it}\n")).collect();
    format!("{head} {{\n{}}}", lines.concat())
}

/// The words before `rule` or `on`.
fn modifier(fairness: Fairness) -> &'static str {
    match fairness {
        Fairness::Unfair => "unfair ",
        Fairness::Weak => "fair ",
        Fairness::Strong => "strong fair ",
    }
}

const LINK: &str = "\
var is_cut: bool = false
rule cut when !is_cut { is_cut := true }
fair rule mend when is_cut { is_cut := false }
restrict deliver(p) when !is_cut";

pub(super) const CRASHES: &str = "\
var down: Set<Node> = set[]
rule crash(n in nodes) when n not in down { down.insert(n); crash n }
fair rule reboot(n in down) { down.remove(n); reboot n }
restrict deliver(p) when p.dst not in down
restrict input(n, i) when n not in down
restrict timeout(n, t) when n not in down";

fn network(network: &Network) -> String {
    let (store, drawn) = if network.is_fifo { ("fifo", "packets.heads()") } else { ("bag", "packets") };
    let removal = if network.keeps { "" } else { "packets.remove(p); " };
    let mut items = vec![
        format!("packets: {store}"),
        "fair rule input(n in nodes, i in inputs(n)) { input i at n }".to_owned(),
        format!("{}rule deliver(p in {drawn}) {{ {removal}deliver p }}", modifier(network.deliver)),
    ];
    if let Some(fairness) = network.timeout.map(modifier) {
        items.push(format!("{fairness}rule timeout(n in nodes, t in timers(n)) {{ timeout t at n }}"));
    }
    let faults = [
        (Rule::Drop, format!("rule drop(p in {drawn}) {{ packets.remove(p) }}")),
        (Rule::Duplicate, format!("rule duplicate(p in {drawn}) {{ packets.add(p) }}")),
        (Rule::Link, LINK.to_owned()),
        (Rule::Crash, CRASHES.to_owned()),
    ];
    items.extend(faults.into_iter().filter(|(fault, _)| network.has(*fault)).map(|(_, text)| text));
    if let Room::Guard(most) = network.room {
        let mut rules = vec!["input(n, i)", "timeout(n, t)"];
        if network.has(Rule::Duplicate) {
            rules.push("duplicate(p)");
        }
        items.extend(rules.iter().map(|rule| format!("restrict {rule} when packets.len() < {most}")));
    }
    block("network net", &items)
}

fn node(system: &System, role: Role) -> String {
    let (head, kind) = match role {
        Role::Server => ("node Server".to_owned(), &system.server),
        Role::Client => (format!("node Client[{}]", system.clients), &system.client),
    };
    let mut items: Vec<String> = kind.inputs().map(|input| format!("input Go{input}")).collect();
    items.push("state x: int = 0".to_owned());
    items.push("state busy: int = 0".to_owned());
    if system.has_instants {
        items.push("state kept: Time = now".to_owned());
    }
    items.extend(kind.timers.iter().enumerate().map(|(timer, period)| match period {
        Some(period) => format!("timer t{timer} every {period}s"),
        None => format!("timer t{timer}"),
    }));
    for handler in &kind.handlers {
        let body = handler_body(system, role, handler);
        items.push(block(&handler_head(system, role, handler), &body));
        if handler.event == Event::Start && system.network.has(Rule::Crash) {
            items.push(block("on reboot", &body));
        }
    }
    block(&head, &items)
}

fn handler_head(system: &System, role: Role, handler: &Handler) -> String {
    let event = match handler.event {
        Event::Start => "start".to_owned(),
        Event::Input(input) => format!("input Go{input}"),
        Event::Timeout(timer) => format!("timeout t{timer}"),
        Event::Message(tag) => format!("message Tell{tag}{}", instant(system, "at")),
        Event::Call(tag) => format!("call Ask{tag}{}: int", instant(system, "at: Time")),
    };
    let sender = if role == Role::Server && handler.event.is_packet() { " from sender: Client" } else { "" };
    let conditions: Vec<String> = handler.guard.iter().copied().map(condition).collect();
    let guard =
        if conditions.is_empty() { String::new() } else { format!(" when {}", conditions.join(" && ")) };
    format!("{}on {event}{sender}{guard}", handler.fairness.map_or("", modifier))
}

fn handler_body(system: &System, role: Role, handler: &Handler) -> Vec<String> {
    let peer = match role {
        Role::Client => "Server",
        Role::Server if handler.event.is_packet() => "sender",
        Role::Server => "Client[0]",
    };
    let mut lines = Vec::new();
    if handler.body.iter().any(|statement| matches!(statement.action, Action::Call(..))) {
        lines.push("var got: Option<int> = None".to_owned());
    }
    for statement in &handler.body {
        let text = action(system, statement.action, peer);
        lines.push(match statement.condition {
            Some(it) => format!("if {} {{ {text} }}", condition(it)),
            None => text,
        });
    }
    lines
}

/// The argument or parameter of a packet, if the system has instants.
fn instant(system: &System, text: &str) -> String {
    if system.has_instants { format!("({text})") } else { String::new() }
}

fn condition(condition: Condition) -> String {
    match condition {
        Condition::Is(value) => format!("x == {value}"),
        Condition::PacketIsFresh(age) => format!("now - at < {age}s"),
        Condition::KeptIsFresh(age) => format!("now - kept < {age}s"),
        Condition::IsFree => format!("busy < {THREADS_MAX}"),
        Condition::Answered => "got != None".to_owned(),
        Condition::TimedOut => "got == None".to_owned(),
        Condition::Got(value) => format!("got == Some({value})"),
    }
}

fn action(system: &System, action: Action, peer: &str) -> String {
    let now = instant(system, "now");
    match action {
        Action::Set(value) => format!("x := {value}"),
        Action::Flip => "x := 1 - x".to_owned(),
        Action::Enter => "busy += 1".to_owned(),
        Action::Leave => "busy -= 1".to_owned(),
        Action::KeepNow => "kept := now".to_owned(),
        Action::KeepPacket => "kept := max(kept, at)".to_owned(),
        Action::Start(timer, after) => format!("start t{timer} after {after}s"),
        Action::SendNow(tag) => format!("send Tell{tag}{now} to {peer}"),
        Action::SendKept(tag) => format!("send Tell{tag}(kept) to {peer}"),
        Action::Call(tag, None) => format!("got := Some(await {peer}.Ask{tag}{now})"),
        Action::Call(tag, Some(within)) => format!("got := await {peer}.Ask{tag}{now} within {within}s"),
        Action::Sleep(duration) => format!("sleep {duration}s"),
        Action::Until(value) => format!("await until x == {value}"),
        Action::Yield => "yield".to_owned(),
        Action::AnswerState => "x".to_owned(),
        Action::AnswerZero => "0".to_owned(),
    }
}

/// An atom about the client `c`.
fn atom(atom: Atom) -> String {
    let name = |role: Role| if role == Role::Server { "Server" } else { "c" };
    match atom {
        Atom::Is(role, value) => format!("{}.x == {value}", name(role)),
        Atom::KeptIsFresh(role, age) => format!("{0}.now - {0}.kept < {age}s", name(role)),
        Atom::WaitsAtMost(role, most) => format!("waiting({}) <= {most}", name(role)),
        Atom::PacketsAtMost(most) => format!("packets.len() <= {most}"),
    }
}

fn any_of(atoms: &[Atom]) -> String {
    atoms.iter().copied().map(atom).collect::<Vec<_>>().join(" || ")
}

fn claim(at: usize, claim: &Claim) -> String {
    let form = match claim.form {
        Form::LeadsFrom(trigger) => format!("{} ~>", atom(trigger)),
        Form::Eventually => "eventually".to_owned(),
        Form::AlwaysEventually => "always eventually".to_owned(),
        Form::EventuallyAlways => "eventually always".to_owned(),
    };
    format!("liveness {}(c in Client): {form} {}", claim_name(at), any_of(&claim.goal))
}

fn check(system: &System, at: usize, check: Check) -> String {
    let mut clauses = vec!["under net".to_owned()];
    if let Some(clocks) = system.clocks {
        let delay = clocks.delay.map_or_else(String::new, |delay| format!(", delay: {delay}s"));
        let late = clocks.late.map_or_else(String::new, |late| format!(", late: {late}s"));
        clauses.push(format!("clocks(tick: 1s{delay}{late})"));
    }
    let bounds = system.network.bounds.iter();
    clauses.extend(bounds.map(|(rule, most)| format!("bound {rule:?} <= {most}").to_lowercase()));
    if let Room::Horizon(most) = system.network.room {
        clauses.push(format!("bound packets <= {most}"));
    }
    clauses.extend(check.ticks_max.map(|most| format!("bound tick <= {most}")));
    clauses.push(format!("holds {INVARIANT}"));
    if check.claims_liveness {
        clauses.extend((0..system.claims.len()).map(|at| format!("holds {}", claim_name(at))));
        if system.reduces {
            clauses.push("reduce".to_owned());
        }
    }
    if check.claims_no_deadlock {
        clauses.push("deadlock free".to_owned());
    }
    block(&format!("check \"{}\" Generated", check_title(at)), &clauses)
}
