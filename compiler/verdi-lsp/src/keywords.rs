//! What the keywords and the built-in names mean.

/// Keywords that are explained together, how they are written, and what that means.
const KEYWORDS: &[(&str, &str, &str)] = &[
    (
        "use",
        "use \"file.verdi\".{Name, …}",
        "Imports names from another file, or from a module of the library.",
    ),
    ("type", "type Name = …", "Declares a type: variants, a record, or another name for a type."),
    (
        "fn",
        "fn name(…): Type { … }\nfn(x) { … }\nfn(Type): Type",
        "Declares a function. It only computes a value, and cannot be recursive. A literal `fn(x) { … }` is the \
         argument for a parameter with a function type, and copies the variables that it reads.",
    ),
    (
        "system",
        "system Name(…) { … }",
        "Declares a system: its messages, its kinds of nodes and its properties.",
    ),
    (
        "extern",
        "extern system Name { … }",
        "Declares a machine whose deployed code you write yourself. The declaration is its model.",
    ),
    (
        "transformer",
        "transformer name(S: system) from a to b { … }",
        "Declares a transformer, which turns a system written for one network into a system that tolerates \
         another.",
    ),
    (
        "lift",
        "lift { … }",
        "Defines which world of the subject a world of the transformed system stands for.",
    ),
    (
        "proof",
        "proof Name { … }",
        "Declares invariants, lemmas and ghost code for the proof of a system. Checks and emitted code \
         ignore them.",
    ),
    (
        "lemma",
        "lemma name uses a, b: condition",
        "In a proof: states what follows from the invariants in the same world.",
    ),
    (
        "uses",
        "invariant name uses a, b: condition",
        "In a proof: names the invariants and lemmas that a solver gets first.",
    ),
    (
        "without",
        "without drop, duplicate\nwithout name, Input",
        "In a check: these rules never fire. In a proof: leaves out invariants of the system, or runs with an input.",
    ),
    (
        "before",
        "before \"statement\" { … }",
        "In a proof: adds ghost code to the statement that begins with this text.",
    ),
    ("keeps", "keeps condition", "For a proof: states what holds before and after each iteration of a loop."),
    ("ensures", "ensures condition", "For a proof: states what holds after each call of a proc."),
    ("inner", "inner", "The wrapped node, in the handlers of a transformer."),
    (
        "requires",
        "requires condition",
        "States a condition on the parameters, which is checked before the initial world.",
    ),
    (
        "message",
        "message Name(…) | …\non message Name(…) { … }",
        "A message between nodes: its declaration, or its handler.",
    ),
    (
        "node",
        "node Name[count] { … }\nnode Name = Library<Type>(…)",
        "Declares a kind of node with its state and handlers. Without a count, there is one such node.",
    ),
    (
        "input",
        "input Name(…) | …\non input Name(…) { … }\ninput Name(…) at node",
        "A request from a client: its declaration, its handler, or the event in a rule or a test.",
    ),
    (
        "output",
        "output Name(…) | …\noutput Name(…) to caller",
        "An answer to a client: its declaration, or the statement that gives it.",
    ),
    (
        "state",
        "state name: Type = value\nstate name: Type in values",
        "Declares a field. A crash resets it unless it is `durable`.",
    ),
    (
        "durable",
        "durable state name: Type = value",
        "Declares a field that survives a crash. `durable inner` keeps a whole wrapped node.",
    ),
    (
        "ghost",
        "ghost state name: Type = value",
        "Declares a field for properties only. Nothing that a deployed node does can depend on it.",
    ),
    (
        "timer every after",
        "timer name every 50ms\ntimer name after 150ms..300ms\ntimer name",
        "Declares a timer. With `every` it fires repeatedly; otherwise once after each `start`, which may give the duration.",
    ),
    (
        "on",
        "on event when guard { … }",
        "Declares a handler. The first one whose pattern and guard accept an event runs.",
    ),
    (
        "when",
        "on event when guard { … }\nrule name(…) when guard { … }",
        "A guard: the handler or rule applies only if it is true.",
    ),
    (
        "proc",
        "proc name(…) { … }",
        "Declares a procedure of a node. Like a handler, it can change state and send.",
    ),
    (
        "start",
        "on start { … }\nstart timer\nstart timer after duration",
        "The event with which a node begins, or the statement that arms a timer. Starting an armed timer \
         has no effect unless you give `after`.",
    ),
    ("stop", "stop timer", "Disarms a timer."),
    ("timeout", "on timeout timer { … }\ntimeout timer at node", "The event that occurs when a timer fires."),
    ("crash", "crash node", "A node crashes, and loses all state that is not `durable`."),
    ("reboot", "on reboot { … }\nreboot node", "The event that occurs when a node restarts after a crash."),
    (
        "send",
        "send message to node",
        "Puts a packet in flight. The network decides whether and when it arrives.",
    ),
    (
        "call",
        "on call Name(…): Type { … }",
        "Declares a remote procedure call (RPC) that this node answers. The value of the body is the answer.",
    ),
    (
        "await",
        "await node.Name(…)\nawait name(…)",
        "Waits for the answer to a call, or runs a proc that waits. Meanwhile, the node handles other events.",
    ),
    (
        "of majority all",
        "await majority of nodes.Name(…)\nawait all of nodes.Name(…)\nawait 2 of nodes.Name(…)",
        "Calls all these nodes, and waits until the given number of them have answered. The value is a map \
         of their answers.",
    ),
    (
        "within",
        "await node.Name(…) within 1s",
        "Gives a call a timeout. If the call times out, the value is `None`, and the call may or may not \
         have taken effect.",
    ),
    ("until", "await until condition", "Waits for a later step in which the condition is true."),
    ("sleep", "sleep 1s", "Waits for a timeout. Meanwhile, the node handles other events."),
    ("yield", "yield", "Continues in a later step. Meanwhile, the node handles other events."),
    (
        "spawn",
        "spawn name(arguments)",
        "Starts a `proc` of this node as a thread. It begins in a later step.",
    ),
    ("loop", "loop { … }", "Repeats until `break` or `return`. Every path to the next iteration must wait."),
    (
        "while",
        "while condition { … }",
        "Repeats while the condition is true. Every path to the next iteration must wait.",
    ),
    ("break", "break", "Leaves the innermost loop."),
    ("continue", "continue", "Begins the next iteration of the innermost loop."),
    (
        "resume",
        "bound resume <= n\nresume node",
        "The rule that lets a handler continue after a `yield` or an `await until`, and a spawned thread begin.",
    ),
    (
        "down",
        "on down caller { … }\non down caller for Call { … }",
        "Runs some time after a caller has crashed, and before any request of its next process.",
    ),
    (
        "is_given",
        "is_given(parameter): bool",
        "In a node at the top of a file: whether the instance has an argument for the parameter.",
    ),
    (
        "is_called",
        "is_called(Name): bool",
        "In a node at the top of a file: whether the system makes this call of the instance.",
    ),
    (
        "has_queues",
        "has_queues(): bool",
        "In a node at the top of a file: whether a request that stays in flight may block later ones in this check.",
    ),
    (
        "has_timeout",
        "has_timeout(Name): bool",
        "In a node at the top of a file: whether some caller may go on without the answer to this call.",
    ),
    (
        "is_down",
        "is_down(caller): bool",
        "In `on call`: whether the process that sent the request has crashed, and `on down` has run since.",
    ),
    (
        "is_concurrent",
        "is_concurrent(Name): bool",
        "In a node at the top of a file: whether one client may have several answers to this call at once.",
    ),
    ("waiting", "waiting(node): int", "In a property: the number of handlers that wait at a node."),
    (
        "threads",
        "threads(node, \"await Db.Read\")",
        "In a property: the threads of a node at the wait that begins with these words, each with its variables, `requests()` and `answers()`.",
    ),
    (
        "choose",
        "choose x in xs if condition",
        "Chooses an element nondeterministically: a check tries every element. If there is none, the step \
         cannot happen.",
    ),
    ("choosing", "input Name at node choosing a, b", "In a test: the values that a step chooses, in order."),
    (
        "answer",
        "deliver answer Name from server to node",
        "In a test: the answer to a call, and not its request.",
    ),
    ("broadcast", "broadcast message to nodes", "Sends a message to every node of a collection."),
    (
        "assert",
        "assert condition, \"message\"",
        "A runtime error if the condition is false. A check reports the run that leads there.",
    ),
    (
        "from",
        "on message Name from source { … }\ntransformer name(…) from a to b\nfrom \"a test\"",
        "Names the source of an event, the network that the subject of a transformer assumes, or the test at whose end a check begins.",
    ),
    (
        "to",
        "send message to node\ntransformer name(…) from a to b",
        "Names a destination, or the network that a transformed system tolerates.",
    ),
    ("at", "input Name(…) at node", "Names the node where an event happens."),
    ("self", "self", "The node that runs this code."),
    (
        "let",
        "let pattern = value\nlet pattern = value else { … }",
        "Gives a name to a value that does not change. If the pattern does not match, the `else` block runs.",
    ),
    ("var", "var name = value", "Declares a variable, which `:=` changes."),
    (
        "else",
        "if condition { … } else { … }\nlet pattern = value else { … }",
        "Runs if the condition is false, or the pattern does not match. After `let`, the block must leave by \
         `return`, `break` or `continue`.",
    ),
    (
        "if",
        "if condition { … } else { … }",
        "Branches on a condition. With `let`, the condition is that a value matches a pattern.",
    ),
    (
        "match",
        "match value { pattern => …, … }",
        "Chooses the first arm whose pattern matches. The arms must cover every value.",
    ),
    (
        "for",
        "for x in xs { … }\n[f(x) for x in xs]\ntest \"title\" for System under network { … }",
        "Iterates over a collection, or names the system of a test.",
    ),
    ("in", "x in xs", "Whether a collection contains a value, or the collection that a name draws from."),
    ("not", "x not in xs", "Whether a collection does not contain a value."),
    ("is", "value is pattern", "Whether a value matches a pattern."),
    ("return", "return value", "Ends a function, a proc or a handler."),
    ("true false", "bool", "A Boolean value."),
    ("forall", "forall x in xs: condition", "Whether the condition is true for every element."),
    ("exists", "exists x in xs: condition", "Whether the condition is true for some element."),
    ("count", "count(x in xs if condition)", "The number of elements for which the condition is true."),
    ("set", "set[a, b]\nset[f(x) for x in xs]", "Makes a set."),
    ("map", "map[key: value]\nmap[x: f(x) for x in xs]", "Makes a map."),
    (
        "invariant",
        "invariant name: condition",
        "Declares a property that must be true in every reachable world.",
    ),
    (
        "inductive",
        "inductive invariant name: condition",
        "Declares an invariant that every step preserves, from any world in which the inductive invariants hold.",
    ),
    (
        "liveness eventually always",
        "liveness name: p ~> q\nliveness name: eventually q\nliveness name: always eventually q\nliveness name: eventually always q",
        "Declares that on every fair run `q` becomes true: after each world with `p`, at least once, \
         infinitely often, or permanently.",
    ),
    (
        "monitor",
        "monitor Name { … }",
        "Declares an observer of inputs, outputs and steps. It has its own state, and is violated if an `assert` in it fails.",
    ),
    ("step", "on step { … }", "The handler of a monitor that runs after every step."),
    (
        "settled",
        "settled ==> …",
        "Restricts a claim to the worlds in which the system has finished all that it can finish without further inputs or faults.",
    ),
    ("trace", "trace", "The inputs and outputs of the run so far."),
    (
        "network extends",
        "network name extends other { … }",
        "Declares a network: the rules for what can happen next. It inherits those of the network that it extends.",
    ),
    (
        "packets",
        "packets\npackets: bag",
        "The packets in flight, or how a network stores them: as a `bag`, `fifo` or `set`.",
    ),
    (
        "rule",
        "rule name(x in xs) when guard { … }",
        "Declares a kind of step of a network. It can happen for every value that it can draw.",
    ),
    (
        "fair strong",
        "fair rule name(…) { … }\nstrong fair rule name(…) { … }\nfair on event { … }\nstrong fair on event { … }",
        "Liveness assumes that such a rule or handler runs if it stays possible; with `strong`, also if it is possible again and again.",
    ),
    (
        "unfair",
        "unfair on event { … }",
        "Liveness does not assume that this handler ever runs, even if the rule of its event is fair.",
    ),
    ("restrict", "restrict rule(…) when guard", "Adds a guard to an inherited rule."),
    ("deliver", "deliver packet", "The event that occurs when a packet arrives at its destination."),
    (
        "check",
        "check \"title\" System { … }",
        "Declares a search of the state space of a system under a network, and the expected verdicts.",
    ),
    (
        "under",
        "under network",
        "Names the network that is assumed. The library has `sync`, `async`, `timed`, `flaky`, `busy` and `crash`.",
    ),
    (
        "bound per",
        "bound rule <= n\nbound rule <= n per node\nbound drop Message <= n",
        "Limits how often a rule fires in a run, in total or at each node. `depth` and `packets` can be \
         bounded too.",
    ),
    ("domain", "domain Input.field = [a, b]", "Lists the values that are tried for a field of an input."),
    ("only", "only Put, Get", "Leaves out all other inputs, which then need no domains."),
    (
        "ordered",
        "ordered Added, Deleted",
        "Between two nodes, these messages arrive in the order in which they were sent.",
    ),
    ("quiet", "from \"a test\" quiet", "Begins where the test ends, but without packets in flight."),
    (
        "clocks",
        "clocks\nclocks(tick: 1s, skew: 2s, delay: 3s, late: 1s)",
        "Lets time pass in a check or a test. Nodes can read `now`, and timers fire only when they are due.",
    ),
    (
        "now",
        "now: Time\nnode.now: Time",
        "The clock of the node that runs this code; in a property, that of any node. A check or test needs `clocks` for it.",
    ),
    (
        "tick",
        "clocks(tick: 1s)\ntick",
        "The step in which time passes, and the rule that advances every clock by one step.",
    ),
    ("skew", "clocks(skew: 2s)", "At first, no two clocks differ by more than this."),
    ("delay", "clocks(delay: 3s)", "A packet is delivered within this time, unless it is lost."),
    (
        "late",
        "clocks(late: 1s)",
        "A timer or a wait that is due fires within this time, unless it is `unfair`.",
    ),
    (
        "slip",
        "bound slip <= n",
        "A tick in which the clock of one node stands still or advances by two steps. Clocks slip only if \
         the check has this bound.",
    ),
    ("clients", "clients n", "Sets the number of callers that inputs can come from."),
    (
        "constraint",
        "constraint condition",
        "Worlds in which the condition is false are checked, but not explored further.",
    ),
    (
        "symmetric",
        "symmetric Kind",
        "Claims that the nodes of a kind are interchangeable, so that the search visits fewer worlds.",
    ),
    ("reduce", "reduce", "Lets the search visit as few worlds as possible, as `--reduce` does."),
    ("holds", "holds property", "Claims that no run of the check violates the property."),
    (
        "proves",
        "proves invariant",
        "Claims that the invariant holds, and that it can be proved for any number of nodes.",
    ),
    ("violates", "violates property", "Claims that some run of the check violates the property."),
    ("reaches", "reaches name: condition", "Claims that the condition is true in some reachable world."),
    (
        "deadlock free",
        "deadlock free",
        "Claims that in every reachable world, some step can change something.",
    ),
    (
        "refines",
        "refines System under network",
        "Claims that every run of the checked system stands for a run of this one.",
    ),
    (
        "by",
        "refines Spec under network by { Kind.field = value }",
        "Says which state of the specification each world of the checked system stands for.",
    ),
    (
        "linearizable as",
        "linearizable as Machine",
        "Claims that clients see the system as this machine, which applies one input at a time.",
    ),
    (
        "test",
        "test \"title\" for System under network { … }",
        "Declares one run, step by step, with the conditions to check along the way.",
    ),
    ("expect", "expect condition", "Fails the test if the condition is false in the current world."),
    (
        "program",
        "program \"title\" for System { … }",
        "Maps real processes and servers to the nodes of a system. Only `verdic drive` runs its commands.",
    ),
    ("runs", "node Kind runs \"command {port}\" { … }", "Starts a process for each node of the kind."),
    ("env", "env NAME = \"…{Db}…\"", "Sets a variable in the environment of the process."),
    (
        "reset",
        "reset = \"command\"",
        "Prepares a server or process for each run. Without `reset`, `drive` restores the data of \
         PostgreSQL and Redis.",
    ),
    ("lines", "lines = \"… {self} …\"", "Says which lines of a log a node has written."),
    ("receives", "receives = \"… {from} …\"", "Says in which lines of a log the node receives a message."),
    ("sends", "sends = \"… {to} …\"", "Says in which lines of a log the node has sent a message."),
    ("key", "key = \"… {key} …\"", "Splits a log into independent parts, which are checked one by one."),
    ("ignore", "ignore = \"…\"", "Drops the lines of a log that match, before any other rule sees them."),
];

/// How a keyword is written, and what that means.
pub(crate) fn explanation(word: &str) -> Option<(&'static str, &'static str)> {
    let row = KEYWORDS.iter().find(|(words, ..)| words.split(' ').any(|known| known == word));
    row.map(|(_, form, meaning)| (*form, *meaning))
}

#[cfg(test)]
mod tests {
    #[test]
    fn every_keyword_is_explained() {
        let mut keywords = verdi_syntax::keywords();
        keywords.retain(|word| super::explanation(word).is_none());
        assert_eq!(keywords, [""; 0]);
    }
}
