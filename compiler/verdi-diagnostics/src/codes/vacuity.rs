//! Codes of claims and code that no check tests. They are known after the checks have run.

use super::codes;

codes! {
    V0730 "implication never applies" r#"
An invariant of the form `a ==> b` says nothing about worlds in which `a` is false. Here, `a` was false every
time it was evaluated, in every world that the checks reach. The invariant holds, but it would hold for any
`b`. With `--coverage`, you also get this warning if `a` is true only while all fields have their initial values.

```verdi
invariant no_loss: forall c in Client: c.acked ==> c.id in Server.log   // and nothing ever sets `acked`
```

Either the left side is not what you meant, or the program cannot make it true, or the bounds of the check are
too small for that. To show that it can be true, add `reaches acked: exists c in Client: c.acked` to a check.
If the point is that `a` never happens, write `!a`. To make a claim about the worlds in which all work is done,
write `settled ==> b`. No world is settled while a bound prevents a step, such as a retry.
"#;
    V0731 "quantifier over an empty collection" r#"
`forall x in xs: p` is true if `xs` is empty. Here, `xs` was empty in every world in which the property was
evaluated, or none of its elements passed the `if`, so `p` was never evaluated:

```verdi
invariant answered: forall r in Server.requests: r.answered   // and nothing is ever put in `requests`
```

Check that this is the collection you meant, and that the bounds and arguments of the check allow elements in
it.

You also get this warning if a property ranges over a node kind that has no nodes, such as `Client` with
`clients: 0`. In that case, it applies to `exists` and `count` as well as to `forall`. And you get it if no
values pass the filter of a liveness property.
"#;
    V0732 "handler never ran" r#"
No check ran this handler, although the networks of the checks allow events of its kind. What the handler does
is not checked at all. The usual causes are a guard (`when`) that is never true, an earlier handler that takes
the same events, a message that is never sent within the bounds, or a timer that is never started.

`verdic check FILE --coverage` shows line by line what ran and what did not.
"#;
    V0733 "rule could never fire" r#"
A rule of a network can fire if there are values for its binders and its guard is true. No check reached such
a world, so the fault that this rule models was not explored:

```verdi
rule heal(n in cut) when n.index > 100 { cut.remove(n) }
```

Look at the guard, and at what the binders are drawn from. If a check excludes the rule on purpose, say so
with `bound heal <= 0`.
"#;
    V0734 "goal reached in the initial world" r#"
`reaches` asks whether some world can be reached. Here, the initial world already qualifies, before anything has
happened, so the result says nothing about what the system does. Ask for something that is not true initially:

```verdi
reaches released: !Client[0].held && Server.queue.is_empty() && trace.len() > 0
```
"#;
    V0735 "constraint is false in the initial world" r#"
Worlds in which a `constraint` is false are checked but not explored further. This constraint is false in the
initial world, so no other world was explored, and every verdict is about the initial world alone. A constraint
must be true in the worlds to explore:

```verdi
constraint Server.log.len() <= 3
```
"#;
    V0736 "handler for events that no check allows" r#"
The network determines which events can happen. Under `sync` and `async`, no timer fires and no node crashes,
so `on timeout` and `on reboot` never run. The verdict of such a check is about a system without these
handlers:

```verdi
check "timers are not tried" S {
  under async
  holds small
}
```

Add a check under a network that has such events. In the library, timers fire under `timed`,
`flaky`, `busy` and `crash`, and nodes crash and reboot under `crash`.
"#;
    V0737 "property that no check claims" r#"
A check that names properties with `holds`, `violates` or `proves` verifies only those properties. No check names this
property, so it may be false although every check passes:

```verdi
check "the account is sound" Bank {
  under async
  holds capped   // `never_negative` is skipped
}
```

Add it to `holds` in a check of its system, or remove it. A check that names no property claims all of them.
"#;
    V0738 "claim holds vacuously" r#"
The claim holds, but nothing happened that could have violated it:

- No run had to wait for the goal of a liveness property. `eventually p` holds at once if `p` is true initially.
  To claim that `p` becomes true again after each change, write `always eventually p`.
- An `assert` of a monitor never ran.
- No operation of a `linearizable` claim was answered.

Look for a guard that is never true, or for a bound that ends the runs too early.
"#;
    V0739 "time never passed" r#"
The check has `clocks`, but none of its runs has a tick, so no timer or `sleep` ever became due. With `late` or
`delay`, time waits for steps that are due. A thread that keeps yielding therefore stops time:

```verdi
while !expired { yield }   // write `await until expired`, or `sleep`
```

A bound on such a step, or a `constraint`, can have the same effect.
"#;
}
