//! Codes of checks, networks and tests.

use super::codes;

codes! {
    V0501 "unknown property" r#"The check names a property that its system does not declare. Properties are
the `invariant`, `liveness` and `monitor` declarations of the system, and the built-in `no_fault` and
`deadlock_free`."#;
    V0502 "unknown rule" r#"The network has no rule with this name, so the rule cannot be bounded, restricted
or fired. In the library, `timed` adds `timeout`, `flaky` adds `drop`, `busy` adds `duplicate`, and `crash`
adds `crash` and `reboot`."#;
    V0503 "no network" r#"A check must name the network it runs under. The same system may be correct if
packets are only reordered, and wrong if they are lost.

```verdi
check "it is safe" LockServ(clients: 3) { under async }
```"#;
    V0504 "bound cannot be per node" r#"A bound `per node` limits how often the rule fires on each node. This
is not possible here: the rule acts on no node (it draws neither a node nor a packet), or the bound is on the
depth or on the packets of the whole world. Remove `per node`."#;
    V0505 "unknown input or field" r#"A `domain` clause names an input of the system and one of its fields:
`domain Put.key = ["a", "b"]`. This input or field does not exist."#;
    V0506 "missing domain" r#"The checker tries every input that a client could send. A field of type `int` or
`string`, or of a list or map type, has too many values for that, so the check must list the values to try:

```verdi
domain Put.key = ["a", "b"]
domain Put.value = [0, 1]
```

Bools, nodes, and variants and records of them need no domain. An input with an empty domain,
`domain Put.key = []`, is left out of the check, and its other fields need no domain."#;
    V0507 "property named twice" r#"The check names the same property twice, or says both that it holds and
that it is violated. Remove one of them."#;
    V0508 "duplicate clause" r#"This clause can occur only once in a check. A second `under` or `clients`, or
a second bound on the same rule, would contradict the first."#;
    V0509 "test step does not match its rule" r#"How a test fires a rule depends on what the rule draws (the values in its parentheses):

- an input: `input Acquire at Client[0]`
- one packet: `deliver Lock from Client[0] to Server`
- a timer: `timeout t at n`
- anything else, with its values: `crash Server`, `cut(a, b)`, `heal`"#;
    V0510 "network extends itself" r#"The networks extend one another in a cycle. `extends` must name another
network, whose rules and variables this one adds to."#;
    V0511 "duplicate rule" r#"The network already has a rule with this name, its own or an inherited one. To
make an inherited rule fire less often, restrict it:

```verdi
restrict deliver(p) when p.dst not in down
```"#;
    V0512 "wrong names in a restriction" r#"`restrict` needs one name for each value that the rule draws, in
the same order. For `rule input(n in nodes, i in inputs(n))`, write `restrict input(n, i) when …`."#;
    V0513 "missing or unknown kind of packets" r#"A network that extends no other must declare how packets in
flight are kept:

- `packets: bag`: a multiset
- `packets: fifo`: a queue for each ordered pair of nodes
- `packets: set`: everything that was ever sent can be delivered, any number of times"#;
    V0514 "missing argument of a system" r#"The system has a parameter without a default value, and this
parameter is not given. Add it: `LockServ(clients: 3)`."#;
    V0515 "wrong kind of system" r#"A transformer takes a system with nodes as its first argument. `raft` and
`primary_backup` take a machine: a system of one node that sends nothing. If the machine reads `now` or has timers,
the transformer must let time pass with `S.advance`, as `raft` and `sessions` do. `refines` needs a transformed
system, or a mapping `by { … }`."#;
    V0516 "variable of another network" r#"The property reads a variable that the network of this check does
not have. Check the property under a network that declares the variable, or name other properties in `holds`."#;
    V0517 "no queues to take heads from" r#"`packets.heads()` gives the first packet of each queue, so it
needs a network with `packets: fifo`. In a bag or set, any packet can be next: draw from `packets` instead."#;
    V0518 "unknown node kind" r#"`symmetric` must name a node kind of the system whose nodes are
interchangeable: `symmetric Client`."#;
    V0519 "negative bound" r#"A bound is the maximum number of times that something may happen, so it cannot
be negative. `bound drop <= 0` means never."#;
    V0520 "circular system definition" r#"`system A = B` gives a name to an application of another system. This
definition leads back to itself. Name a system that does not depend on this one."#;
    V0521 "extern system is not a machine" r#"`extern system KV { node Store { … } }` means that your own Rust
code runs in place of `KV` when the system is deployed. This requires a machine: a system of one node that
takes inputs and answers, sends no messages, has no clock or timers and does not know which node it is. Its handlers
are the model of your code.

A system of several nodes is deployed as it was checked. Declare the machine inside it as extern instead, such
as `KV` in `raft(KV)`."#;
    V0522 "no invariant to prove" r#"`proves p` asks for a proof that `p` holds for any number of nodes. Only
invariants and monitors can be proved. Write `holds p` to search for a run that violates a liveness property,
`deadlock_free`, `linearizable` or `no_fault`."#;
    V0523 "nothing for a bound to count" r#"A bound can count just some firings of a rule, such as the drops of one message. After the
rule, name a message if the rule draws a packet, an input if it draws one, a timer if it draws one, or a kind of node:

```verdi
bound drop Ack <= 1
bound input Put <= 2
bound timeout election <= 2
bound crash Worker <= 1
```"#;
    V0524 "invalid parameterized check" r#"`check "…" S(n) for n in [2, 3] { … }` stands for one check for each value. The
values must come from a list, set or map that does not depend on a system, and must give between 1 and 1,000
checks. Bind each value to a name, or unpack a tuple: `for (n, quorum) in [(3, 2), (5, 3)]`."#;
    V0525 "a check cannot begin with this test" r#"`from "a test"` begins a check in the world in which a test of the same file ends:

```text
test "a leader is elected" for Cluster(3) under flaky { … }
check "it stays the only one" Cluster(3) { under flaky; from "a leader is elected" }
```

The check replays the steps of the test, so the two must agree:

- The test must pass, and use the same system, arguments and network as the check.
- With `clocks`, both need the same `tick`, `delay` and `late`. The check cannot have `skew`, because a test
  begins with clocks that agree.
- The check needs at least as many `clients` as the test has callers, and cannot have `refines`.
- With `linearizable`, each caller in the test must get its answer before it begins another operation."#;
    V0526 "invalid use of `clocks`" r#"`clocks` lets time pass in a check or a test. In a test, it is the first line. Its arguments have labels:

```verdi
clocks(tick: 1s, skew: 2s, delay: 3s, late: 1s)
```

The clause adds the rules `tick` and `slip`. If the network fires no timers, it also adds `timeout`. The network
cannot have its own rules with the names of the added ones. A rule that
fires a timer must always fire the timer that it draws. With `delay`, each packet has an age: the network has to deliver and remove the packets that it
draws, and cannot keep packets in a set or in its variables. `refines` cannot be checked with `clocks`."#;
    V0527 "the tick does not divide a duration" r#"Time passes in steps of one tick, so every duration of a check and its system has to be a multiple of it.
If you leave out `tick:`, the longest tick that divides all durations is used. A shorter tick explores more
interleavings, but makes the state space larger."#;
    V0528 "no time passes" r#"A system that reads `now` needs the clause `clocks` in each of its checks and tests:

```verdi
check "leases do not overlap" Lease() {
  under async
  clocks(skew: 1s)
}
```"#;
    V0529 "time needs a bound" r#"A check with `clocks` needs no bound on time, because it forgets instants that are too old to matter. That is
impossible if a program compares such instants with each other, keeps them in a set or as keys of a map, or computes with their age.
The search with zones (symbolic time) can compare old instants, but cannot check liveness or deadlocks.

Compare with `now` instead, as in `now - last > timeout`, or count with an `int`. Otherwise, limit the time that passes: `bound tick <= 10`."#;
    V0530 "a `program` does not match its system" r#"A `program` tells `verdic drive` whether each node kind is a real process, a real server, or
played by the model. The rules for a node kind must fit that role:

```text
program "wallet" for Wallet {
  node Web runs "python3 wallet.py {port}" { … }   // env, start, input, output, call, reset, state, timeout
  node Db is postgres "5432" { … }                 // input, call, reset, state, timeout
  node Bank is http { … }                          // call: the model plays it
}
```

`verdic drive` sends HTTP requests to a process, such as `"POST /pay amount=10"`. For a service that the model plays, it sends
responses, such as `"200 {}"`."#;
    V0531 "unknown name in braces" r#"In the strings of a `program`, `{x}` stands for a variable of the rule's patterns, for a parameter of the system, or
for `index`, the position of the node in its kind. A command and its `env` can also use `{port}` and the addresses of nodes: `{Db}`, `{Db.port}`,
`{Replica[1]}`. The command of a timer can use `{chosen}`.

The rules of a log can use `{self}`, `{from}`, `{to}` and `{caller}`. A rule `key` must have `{key}`, and a rule
`ignore` has no names.

Braces around anything but a name are text. To write a name in braces as text, split it: `"{" ++ "print}"`."#;
    V0532 "the threads of a halted node keep running" r#"The network withholds packets, and inputs or timeouts, from some nodes
without crashing them. It does not restrict `resume`, the rule that begins spawned threads and ends `yield`
and `await until`. So these threads would keep running, as would `on down`, and a check could pass only because
they finish their work.

The threads that `logged` keeps through a crash wait for the reboot. They need the restriction too if the
network records a crash in a variable, but does not clearly keep the node down until a reboot. For example, a
rule may bring the node back without `reboot`.

Add a restriction such as `restrict resume(n) when n not in halted`. If the threads should keep running, write
`restrict resume(n) when true`."#;
    V0533 "invalid mapping of a refinement" r#"`refines Spec under async by { … }` says which state of `Spec` each world of
the design stands for. It gives every field of `Spec` exactly once, as `Kind.field = e`, or as `Kind[i].field = e` if
the kind has several nodes. The expression reads the design, as an invariant does. `Spec.Name` is a node or a
constructor of the specification. `steps = n` lets one step of the design be up to `n` steps of the specification.

A specification has no timers, calls or waits. Inputs and outputs that both systems declare must have the same
fields, and these cannot be nodes. Fields are matched by name. Those whose names differ are matched in order, unless
two of them have the same type."#;
}
