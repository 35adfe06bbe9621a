//! Codes of lowering. These errors depend on the values of parameters, bounds and domains.

use super::codes;

codes! {
    V0720 "constant has no value" r#"The arguments of a system, its node counts, bounds, domains and default
values are computed before the search starts. This one cannot be computed: it divides by zero, overflows, or
reads an element that a collection does not have.

```verdi
check "no ring" Ring(size: 10 / 0) { under async }
```

Change the expression, or the argument it is computed from."#;
    V0721 "count out of range" r#"Numbers of nodes and callers, and bounds, cannot be negative. A system can
have at most a thousand nodes.

```verdi
node Client[clients - 3]   // with `clients: 2`, this is -1
```

Give a larger (or smaller) argument, or change the expression."#;
    V0722 "too many inputs" r#"The search explores every value of an input in every world. The fields of this
input have too many combinations of values for that. List the few values that matter:

```verdi
domain Put.key = ["a", "b"]
```"#;
    V0723 "no values to explore for a field of an input" r#"The checker tries every value of an input's
fields. `bool`, nodes, and types made of them have few enough values to list. An `int`, a `string` or a `List`
does not, so the check must say which values to explore:

```verdi
check "two keys" Store {
  under async
  domain Put.key = ["a", "b"]
  domain Put.value = 0..2
  bound input <= 3
}
```"#;
    V0724 "world read before it exists" r#"Arguments, bounds, domains and the inputs in the steps of a test
are computed before the initial world exists. They cannot read the state of a node, `packets` or `trace`. Write
the value itself, or compare it in an `expect`."#;
    V0725 "variable missing in this network" r#"A property may read the variables of the network it is checked
under, such as `down` of `crash`. This network does not declare the variable, so the property has no meaning
under it. Check the property under a network that declares the variable, or remove the variable from the
property."#;
    V0726 "no such step" r#"Each step of a test fires a rule of the test's network:
`deliver Lock from Client[0] to Server`, `drop …`, `timeout t at n`, `crash n`, or `name(args)` for a rule of
your own, with a value for each of its binders. This network has no such rule, or the rule draws other values.
`verdic stdlib` shows the rules of the library's networks."#;
    V0727 "nodes declared `symmetric` are not interchangeable" r#"`symmetric Client` says that the clients are
interchangeable, so that worlds that differ only by swapping clients are treated as one. That would be wrong
here, because something distinguishes the clients: their `index`, a name such as `Client[0]`, a result that
depends on their order, or the history.

```verdi
check "one at a time" LockServ(clients: 3) {
  under async
  symmetric Client
  holds mutual_exclusion
  reaches second_turn: Client[1].held   // names one client
}
```

Write the property about some client or about all of them (`exists c in Client: c.held`), move it to a check
of its own, or remove the `symmetric` clause. Without the clause the check is the same, only slower."#;
    V0728 "nothing to refine" r#"`refines S under A` checks a transformed system against `S`, the system that
was transformed. Seen through the transformer's `lift`, each step must correspond to no step of `S`, or to
steps that `A` allows, with the same inputs and outputs.

`S` must therefore be what the outermost transformer was applied to, with the same arguments, and this
transformer must have a `lift`. For `reliable(seq_num(S))`, check that it refines `seq_num(S)`, and in another
check that `seq_num(S)` refines `S`."#;

    V0729 "operations do not match the machine" r#"`linearizable as Register` checks the answers that clients
get against a machine, a system of one node. Inputs and outputs of the system are matched with those of the
machine by name. Their fields must then have the same types, and are matched by name too:

```verdi
check "one register" Replicas {
  under async
  clients 2
  linearizable as Register
}
```

An input or output that the machine does not have is not an operation or an answer. At least one input and one
output must belong to the machine. The nodes of the system are not nodes of the machine, so fields that name
nodes never match. If you expect the claim to fail, write `violates linearizable`."#;
}
