//! The networks: those of the library, and others whose rules read or change what postponed steps depend on.

use super::Writer;

/// A network that a check can name.
pub(super) struct Network {
    pub(super) name: &'static str,
    /// Its text, or nothing for one of the library.
    pub(super) declaration: String,
    /// The rules besides `input` that may need a bound.
    pub(super) rules: Vec<&'static str>,
    /// A condition on its variables.
    pub(super) condition: Option<&'static str>,
}

/// A network that adds to one of the library.
struct Extension {
    base: &'static str,
    members: &'static [&'static str],
    /// The rules that it adds and that need a bound.
    rules: &'static [&'static str],
    condition: Option<&'static str>,
}

const EXTENSIONS: &[Extension] = &[
    // A partition stops the packets from a node too.
    Extension {
        base: "flaky",
        members: &[
            "var off: Set<Node> = set[]",
            "rule cut(n in nodes) when off.is_empty() { off.insert(n) }",
            "fair rule heal when !off.is_empty() { off.clear() }",
            "restrict deliver(p) when p.src not in off && p.dst not in off",
        ],
        rules: &["cut"],
        condition: Some("off.is_empty()"),
    },
    // The guards are those of `crash`, but the rule that makes them false causes no event.
    Extension {
        base: "flaky",
        members: &[
            "var off: Set<Node> = set[]",
            "rule halt(n in nodes) when n not in off { off.insert(n) }",
            "restrict deliver(p) when p.dst not in off",
            "restrict input(n, i) when n not in off",
            "restrict timeout(n, t) when n not in off",
        ],
        rules: &["halt"],
        condition: Some("exists c in Client: c in off"),
    },
    // A step at one node disables steps at all others.
    Extension {
        base: "flaky",
        members: &[
            "var closed: bool = false",
            "rule close when !closed { closed := true }",
            "restrict input(n, i) when !closed",
            "restrict timeout(n, t) when !closed",
        ],
        rules: &[],
        condition: Some("closed"),
    },
    Extension {
        base: "crash",
        members: &["restrict input(n, i) when down.is_empty()"],
        rules: &[],
        condition: Some("down.is_empty()"),
    },
    Extension {
        base: "crash",
        members: &["restrict timeout(n, t) when !down.is_empty()"],
        rules: &[],
        condition: Some("down.is_empty()"),
    },
    // No variable tells of a crash.
    Extension {
        base: "flaky",
        members: &["rule crash(n in nodes) { crash n }"],
        rules: &["crash"],
        condition: None,
    },
    Extension {
        base: "flaky",
        members: &["rule crash(n in nodes) { crash n }", "rule restart(n in nodes) { reboot n }"],
        rules: &["crash", "restart"],
        condition: None,
    },
    Extension {
        base: "flaky",
        members: &[
            "rule crash(n in nodes) { for p in packets { if p.src == n { packets.remove(p) } }; crash n }",
        ],
        rules: &["crash"],
        condition: None,
    },
    // Guards read packets, timers and waits.
    Extension {
        base: "flaky",
        members: &["restrict timeout(n, t) when packets.is_empty()"],
        rules: &[],
        condition: None,
    },
    Extension {
        base: "flaky",
        members: &["restrict deliver(p) when timers(p.src).is_empty()"],
        rules: &[],
        condition: None,
    },
    // An event comes with a change of a variable, or without the loss of its packet.
    Extension {
        base: "async",
        members: &[
            "var fired: bool = false",
            "fair rule timeout(n in nodes, t in timers(n)) { fired := true; timeout t at n }",
            "restrict input(n, i) when !fired",
        ],
        rules: &["timeout"],
        condition: Some("fired"),
    },
    Extension {
        base: "flaky",
        members: &["rule repeat(p in packets) { deliver p }"],
        rules: &["repeat"],
        condition: None,
    },
];

impl Writer {
    pub(super) fn network(&mut self) -> Network {
        if self.one_in(3) {
            let extension = self.random.pick(EXTENSIONS);
            let Extension { base, members, .. } = extension;
            Network {
                name: "custom",
                declaration: format!("network custom extends {base} {{\n  {}\n}}\n\n", members.join("\n  ")),
                rules: [rules_of(base), extension.rules].concat(),
                condition: extension.condition,
            }
        } else {
            let weighted =
                ["async", "flaky", "flaky", "flaky", "busy", "busy", "crash", "crash", "crash", "crash"];
            let name = if self.one_in(40) { "sync" } else { self.pick(&weighted) };
            let condition = (name == "crash").then_some("exists c in Client: c in down");
            Network { name, declaration: String::new(), rules: rules_of(name).to_vec(), condition }
        }
    }
}

fn rules_of(library_network: &str) -> &'static [&'static str] {
    match library_network {
        "flaky" => &["drop", "timeout"],
        "busy" => &["drop", "timeout", "duplicate"],
        "crash" => &["drop", "timeout", "duplicate", "crash"],
        _ => &[],
    }
}
