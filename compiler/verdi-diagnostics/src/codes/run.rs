//! Codes of checks that cannot run, or not completely.

use super::codes;

codes! {
    V0702 "unbounded rule" r#"
A rule of the network puts packets in flight and removes none, and nothing limits how often it fires. The
state space is infinite. A search can often end anyway, by forgetting how many copies of a packet are in
flight. Here it may end as `inconclusive`, for one of these reasons:

- The check has a liveness property or uses `settled`.
- A property counts packets, or a rule or monitor reads them.
- The network keeps its packets in queues.
- An option asks for exact worlds, such as `--no-reduce`, `--count-all`, `--disk`, `--checkpoint`, `--hosts`
  or `--engine interp`.

Remove the reason, or bound the rule in the check:

```
check "one duplicate is survived" LockServ(clients: 2) {
  under busy
  bound duplicate <= 1
  holds mutual_exclusion
}
```

`bound packets <= n` and `bound depth <= n` make the state space finite too. If the `packets` of the
network are a `set`, adding a packet that is already there changes nothing, and no bound is needed.

Do not bound `timeout` in a check with `late`, where that can stop time, or with liveness or `settled`, where
it can make the property fail. Let the node stop sending instead. A bound on an `unfair` timer does neither.
"#;
    V0703 "no checks" r#"
The files are well formed, but none has a `check` or a `test`. Nothing was explored, so the run fails. To look only
for errors, pass `--only-types`. A check names a system, a network and the
expected results:

```
check "the lock server is safe" LockServ(clients: 2) {
  under async
  bound input <= 2 per node
  holds mutual_exclusion
}
```
"#;
    V0704 "trace cannot be replayed" r#"
The trace contains a step that is not possible in the world it has reached, or that the bounds of the check do
not allow. Usually the program was changed after the trace was written, or the trace belongs to another check,
network or set of bounds.

`verdic check FILE --replay TRACE` takes the check, the network and the bounds from the trace, unless
`--check`, `--under` or `--bound` override them.
"#;
    V0705 "reduction not shown to be sound" r#"
A flag requests a reduction, which leaves worlds out of the search. It cannot be shown that every verdict
stays the same without these worlds. The report lists what prevents it.

`--collapse drops` leaves out rules that only remove a packet from flight. A packet that is never delivered
has the same effect, unless something counts packets, looks at which packets are in flight, or asks whether
anything can still happen.

`--collapse duplicates` keeps everything that was ever sent in flight. This requires that any packet can be
copied any number of times:

```
check "no fault hurts" LockServ(clients: 2) {
  under busy
  bound input <= 2 per node
  bound duplicate <= 1    // counts what `--collapse duplicates` would leave out
  holds mutual_exclusion
}
```

`--collapse dead` takes packets out of flight that have no effect any more. Only rules that draw a single
packet may see packets: no property, no constraint, no monitor and no other rule. It is also prevented by
`bound packets` and by queues.

Remove the flag, set it to `auto` to use only what is sound in each check, or remove what prevents the
reduction.
"#;
    V0706 "liveness needs every world" r#"
A liveness property (`p ~> q`, `eventually p`) is about whole infinite runs, and about which steps are fair in
them. A search that leaves out worlds or steps preserves what happens in single worlds, but not liveness:

- `--collapse` leaves out steps that could continue forever.
- Random runs and `--swarm` follow no run to its end.
- `--disk` saves worlds without the steps between them.

Put the liveness property into a check of its own, and run that check without these options:

```
system Counter() {
  node Server {
    input Tick
    state n: int = 0
    on input Tick when n < 3 { n := n + 1 }
  }
  invariant small: Server.n <= 3
  liveness counted: eventually Server.n == 3
}

check "it stays small" Counter() {
  under async
  holds small
}

check "it is counted to the end" Counter() {
  under async
  holds counted
}
```
"#;
    V0707 "requirement violated" r#"
These arguments violate a `requires` clause of the system. Nothing was explored, because the system is not meant
to work with them.

```
system Ring(ids: List<int> = [2, 3, 1]) {
  requires forall p in Process, q in Process: ids[p.index] == ids[q.index] ==> p == q

  node Process[ids.len()] { }
}

check "equal numbers" Ring(ids: [2, 2, 1]) { under async }   // error
```

Change the arguments. If the system should support them, change the requirement.
"#;
    V0708 "too many initial worlds" r#"
A search begins by listing all initial worlds. Each value that a node chooses at its start, and each clock that `skew`
lets begin at another time, multiplies their number. It must stay below 1,048,576. Nothing was explored.
The search with zones (symbolic time) does not enumerate clock values, but cannot check liveness or deadlocks.

```
system Fleet {
  node Server[5] { state booted: Time = now }
  liveness past: eventually forall s in Server: s.booted <= s.now
}

check "a second of skew" Fleet { under async; clocks(tick: 1ms, skew: 1s) }   // error
```

Choose among fewer values, or use fewer nodes. With `clocks`, make `tick` as long as the durations of the system allow:
with `tick: 500ms`, this check has 211 initial worlds.
"#;
}
