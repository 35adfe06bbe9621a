//! Codes of effects, ghost state, and statements that are not allowed.

use super::codes;

codes! {
    V0401 "effect not allowed here" r#"Only handlers and procs can send messages, give outputs, start timers
and change the state of a node. Functions, guards, comprehensions and properties only compute a value. Move
the effect into a `proc` of the node:

```verdi
proc grant(c: Client) { send Locked to c }
```"#;
    V0402 "statement not allowed here" r#"`input … at`, `deliver`, `timeout … at`, `crash`, `reboot` and
`packets.add` make things happen in the world, so they are allowed only in the rules of a network. `return` is
allowed only in functions, procs and handlers."#;
    V0403 "value cannot be changed" r#"Only these can be changed:

- fields of the node's own state
- variables declared with `var`
- entries of a map or list in one of these, and fields of a record in one of these

Parameters, and names bound by `let` or in a pattern, keep their value. They are copies: to change an element of a
list, write `jobs[i].attempts += 1`.

```verdi
var best = 0
for x in xs { if x > best { best := x } }
```"#;
    V0404 "state of another node" r#"A handler can read only the fields of its own node, by their plain names.
In a distributed system, a node cannot look into another one. Let the other node send the value in a message.
Properties can read the state of every node: `n.field`. Initial values cannot, because they are computed before
there is a world."#;
    V0405 "not an input or output of this node" r#"The node does not declare this input or output. Each node
kind declares its own:

```verdi
node Client[2] {
  input  Acquire
  output Acquired
}
```"#;
    V0407 "timer of another node" r#"The timer belongs to another node kind. A node can start, stop and handle
only its own timers."#;
    V0408 "recursion" r#"Functions and procs cannot call themselves, directly or through others. This
guarantees that every step terminates. To process a collection, use a comprehension, `sum(…)`, `max(…)`, or
a `for` loop with a `var`.

A function counts as calling whatever its function literals call, and every `fn` that it passes as an argument.
A literal also cannot capture itself, which could happen if it uses a function parameter and is passed back to
that parameter through a cycle of calls."#;
    V0409 "ghost state affects the system" r#"Ghost fields exist only for properties: a deployed node does not
have them. A handler may write any value to them, but nothing else may depend on them: no field that is not
ghost, no message, output, timer, assertion or guard, and no `if` that controls any of these.

```verdi
ghost state log: List<int> = []
log.push(x)                              // fine
if log.len() > 3 { send Stop to n }      // error
```"#;
    V0410 "the world cannot be read here" r#"Only properties can read the whole world: `packets`, `trace` and
the state of every node. A node knows its own state and what messages tell it. A network knows the packets and
its own variables. A function that reads the world can be called only from a property. Only invariants and the
claims of a proof can read the state of a monitor."#;
    V0412 "unused value" r#"The statement computes a value and discards it, so it has no effect. To change a
field, write `x := e` or `xs.push(e)`. To send a message, write `send Lock to n`. If this is a comparison, use
its result."#;
    V0413 "allowed only in a transformer" r#"`inner`, `node for S.Node`, `on timeout inner t`, `durable inner` and
`lift` are allowed only in a transformer, whose nodes wrap the nodes of the system it transforms."#;
    V0414 "no `self` here" r#"`self` is the node that runs a handler or proc, or the node whose field gets its
initial value. A function does not run on a node: pass the node to it as an argument."#;
    V0415 "contents cannot be read here" r#"A network works for every system, and a transformer for every
system it is applied to. They do not know what messages, inputs and nodes contain. They can compare, copy and
move these values, but not look inside them."#;
    V0416 "more than one event" r#"Firing a rule of a network is one step of the world and runs at most one
handler. Each path through the rule can therefore have only one `input … at`, `deliver`, `timeout … at`,
`crash` or `reboot`, and none of them can be in a loop. For two events, write two rules."#;
    V0417 "requirement depends on more than parameters" r#"`requires` states which parameter values a system supports.
It is checked before there is an initial world, so it can read the parameters of the system and name its nodes, but
not their state, the packets, the variables of the network or the trace:

```verdi
system Ring(ids: List<int>) {
  requires forall p in Process, q in Process: ids[p.index] == ids[q.index] ==> p == q
  node Process[ids.len()] { … }
}
```

Write an `invariant` for what must hold in every world."#;
    V0418 "invalid part of a proof" r#"A `proof` is about a system or transformer, and refers to it in
several ways. `uses` names invariants and lemmas, and a lemma can only use the lemmas before it. `without` names
invariants and inputs of the system. `before`, `after`, `for` and `proc` give the beginning of the text of
exactly one statement or proc:

```verdi
proof Election {
  ghost state ballots: Map<Voter, int> = map[]
  after "voted := true" in "on message Ask" { ballots[self] := term }
  for "v in votes" { keeps total == rounds }
  proc "lead" { keeps invariants }
}
```

`ghost` statements belong in handlers and procs, and `keeps` directly in the body of a loop. `requires`, `ensures`
and `keeps invariants` belong directly in the body of a proc that does not wait."#;
    V0419 "invalid or missing `await`" r#"A handler or proc of a system waits for the answer to a call, for a proc that waits, or for
a condition. Each such place has `await`, since other events can happen there:

```verdi
on input Add {
  let value = await Db.Read within 1s
  let votes = await majority of Replica.Vote(term)
  await store(value)
  await until !is_busy
}
```

`of` needs a list or set of nodes of one kind. The nodes of a transformer cannot wait.

A property names a wait by its first words: `threads(n, "await Db.Read")`."#;
    V0420 "unknown call" r#"A kind of node declares the calls that it answers:

```verdi
node Db {
  state value: int = 0
  on call Read: int { value }
}
```

A message has no answer, and is sent with `send`."#;
    V0421 "invalid use of a library node" r#"A library node is declared outside any system, and has state, timers, procs and calls. A system gives it a name, its
types and its arguments:

```verdi
node Cell<T>(first: T) {
  state value: T = first
  on call Get: T { value }
}

system Counter {
  node Count = Cell<int>(0)
}
```

Import the nodes of the standard library first: `use std.services.{Cache}`."#;
    V0422 "a loop can repeat without waiting" r#"Every step of a node has to end. So each path from one iteration of a `loop` or `while` to the next
must wait:

```verdi
loop {
  if await Db.Save within 1s != None { break }
}
while !is_done { sleep 1s }
```

A wait that may not happen does not count: one in a `for`, `await all of`, `await n of` unless `n` is
a positive constant, and a `proc` that can return at once. Add `yield` on such a path. To repeat within
one step, write `for _ in 0..n`, and leave it with `break`."#;
    V0423 "this cannot be spawned" r#"`spawn` starts a `proc` of the same node as a thread:

```verdi
on input Upload(file) { spawn index(file) }
proc index(file: int) { await Search.Add(file) }
```

The thread has no result. To make a call or to run a block in the background, put it into a `proc`."#;
    V0424 "`settled` cannot be used here" r#"A world is settled if the system has finished all that it can finish
without further inputs or faults. That depends on everything that can follow the world, so only the search of a
check can tell. `settled` restricts a whole invariant or `reaches` claim to such worlds:

```verdi
invariant all_done: settled ==> Worker.done == Shop.sent
reaches lost: settled && Worker.done < Shop.sent
```

It cannot be negated, and functions, monitors, liveness properties, constraints, tests and proofs cannot use it.
In a test, take the steps that finish the work, and then `expect` the condition alone.
"#;
}
