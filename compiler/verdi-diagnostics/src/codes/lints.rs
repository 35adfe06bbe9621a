//! Codes of warnings about likely mistakes.

use super::codes;

codes! {
    V0601 "unused name" r#"Nothing reads this name. Remove it, or start it with an underscore to keep it. An
unused field also makes the search larger, because worlds that differ only in this field are distinguished."#;
    V0602 "unhandled message" r#"The message is sent to a node that has no handler for it, so nothing happens
when it arrives. Add a handler, or send the message elsewhere.

```verdi
on message Unlock { queue.pop_front() }
```"#;
    V0603 "message is never sent" r#"The system declares this message, but no handler sends it. Send it, or
remove the declaration."#;
    V0604 "handler never runs" r#"Handlers are tried in order, and the first one whose pattern and guard match
runs. An earlier handler takes all events of this one. Put the more specific handler first, or give the
earlier one a guard: `on message Lock when queue.is_empty() { }`. The rules of a `program` are tried in order too."#;
    V0605 "redundant pattern" r#"The arms before this one match every value that it matches, so it is never
reached. Or the pattern of an `if let` or a `let … else` matches everything, so its `else` is never reached."#;
    V0606 "unreachable code" r#"The code before this always returns, so this code never runs."#;
    V0607 "timer without effect" r#"A timer declared with `after …` runs only if a handler starts it with
`start t`. A timer that fires has an effect only if there is an `on timeout t`. One of these is missing here."#;
    V0608 "unhandled input" r#"The node declares this input, but no handler takes it. The input still happens,
without effect, and counts towards a bound on inputs."#;
    V0609 "duplicate title" r#"Two checks, or two tests, have the same title. Reports and `--check` identify
them by title, so give each its own."#;
    V0610 "a transformer does not forward this event" r#"A wrapped node only sees the events that its transformer gives
it, and only what the transformer sends leaves it. Without `inner.timeout`, no timer of the subject has an effect,
no spawned thread begins, and no `yield`, `sleep`, `within` or `await until` ends by its timer. A check then
passes without having run that code.

```verdi
on start { emit(inner.start()) }
on input i from c { emit(inner.input(i, c)) }
on timeout inner t { emit(inner.timeout(t)) }
on reboot { emit(inner.reboot()) }
```

`seq_num` and `reliable` are not meant for networks with crashes. `reliable_durable` is."#;
    V0611 "repeated key" r#"A map has one value for each key. If `map[…]` has a key twice, the later entry
replaces the earlier one. Remove one of them, or correct its key."#;
    V0612 "name keeps its earlier meaning" r#"The names that the condition of an `await until` binds are in scope
after it. But a name that already has a meaning keeps that meaning. Give the pattern another name:

```verdi
let id = 0
await until job is Some(id)        // after this, `id` is still 0
await until job is Some(next_id)   // after this, `next_id` is the job
```"#;
    V0613 "order of packets without queues" r#"`packets.queued()` gives the packets that are ahead of each
packet. Only a network with `packets: fifo` has such an order. Under any other network, the order is arbitrary,
so a verdict would say nothing about the order of deliveries. Check under `sync`, wrap the system in `in_order`,
or name the other properties of the check with `holds`."#;
    V0614 "change without effect" r#"This changes a variable, where the state of the node was probably meant. A new
variable hides a field of the same name. And all values are copies, so a change does not reach the list, map or field from which the variable has got its value. Change that one:

```verdi
for i in 0..jobs.len() { jobs[i].attempts += 1 }
```"#;
    V0615 "division in a comment" r#"`//` begins a comment, so `members // 2` is `members`. Integers are divided
with `/`, which rounds towards zero. If this is meant as a comment, add a word to it."#;
    V0616 "string is not interpolated" r#"Only the strings of a `program` replace names in braces. Elsewhere,
`"lock:{user}"` is the same text for every user. Use a value as the key: `user`, `("lock", user)`, or
`Lock(user)` with `type Key = Lock(user: int) | Seat(number: int)`."#;
    V0617 "range that is one element short" r#"A range excludes its end, unlike in TLA+. So `1..2` is `[1]`, and `1..=2` is
`[1, 2]`. `choose x in 0..1` has one outcome, and `for _ in 1..3` has two rounds."#;
    V0618 "implication inside `exists`" r#"`a ==> b` is true if `a` is false. So `exists t in Task: t.running ==>
t.leased` is true as soon as one task is not running. To say that every running task is leased, write `forall`. To
say that some task is both, write `&&`."#;
    V0619 "key that nothing has" r#"A property looks up a text that occurs nowhere else in the program. No handler
can store that key, so the property sees only the default, and holds for that reason alone. Correct the key, or give
it a name that the handlers use too: `let stock = "stock"`."#;
}
