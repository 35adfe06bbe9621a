//! Codes of passes that may mislead.

use super::codes;

codes! {
    V0750 "loop is not restarted after a crash" r#"
A crash ends all threads of its node, and `on start` does not run again. Here it ended a thread in a `loop`, and
the node has no `on reboot`. The check therefore says nothing about a worker that is restarted, which may repeat
what it was doing:

```verdi
on start { spawn work() }
on reboot { spawn work() }
```

If the real node does not restart the thread either, say so with an empty `on reboot {}`.
"#;
    V0751 "a thread hangs" r#"
`deadlock free` holds as long as anything can still happen, such as a heartbeat, a fault, or the timer
`disconnect` of a `Database`. But a run without faults leads to a world in which one thread is blocked
forever, even with as many more inputs as the check allows. Often the thread waits for a lock that is never released.
If no other thread can go on either, `deadlock free` is inconclusive.

An idle worker is not reported. A thread counts as idle at the first wait of a `loop` or of a timer's handler,
unless it takes a lock or a connection there. A thread that needs many more inputs, such as one at a large barrier,
is reported. Raise `bound input` in that case.
"#;
    V0755 "rows are locked in an order that no query gives" r#"
A query without `ORDER BY` answers with a map, and `for` visits a map by ascending key. A real server may return
the rows in any order. Two transactions that lock them one by one can then deadlock, and the model hides that.

If your query has `ORDER BY` on the key, loop over a list: `[key for key in found.keys()]`. Otherwise lock the rows
with one `UpdateWhere` or `DeleteWhere`, which tries every order.
"#;
    V0756 "transaction is never committed" r#"
After this write, the handler can end without a commit. So no row changes, and an invariant about the rows holds for that
reason alone. Many libraries commit at the end of a block. A model has to say so:

```verdi
let t = await Db.Begin
await Db.Write(t, "stock", 0)
await Db.Commit(t)
```

If the writes are meant to be undone, end the transaction with `Rollback`.
"#;
}
