//! Codes of name resolution.

use super::codes;

codes! {
    V0201 "unknown name" r#"There is nothing with this name in scope. What is in scope depends on the place:

- In a handler: variables, the node's own fields, the parameters and functions of the system, node kinds, and
  `self`.
- In a property: variables, the parameters and functions of the system, node kinds, `packets`, `trace`, and
  the variables of networks. A field is read through its node: `n.held`.

Check the spelling. Names of types, nodes, constructors and systems start with a capital letter, all others
with a small letter."#;
    V0202 "unknown type" r#"There is no type with this name in scope. The built-in types are `bool`, `int`,
`string`, `Node`, `List<T>`, `Set<T>`, `Map<K, V>`, `Option<T>`, tuples `(A, B)`, `Packet`, `Message`,
`Input`, `Output`, `Timer`, `Caller` and `Event`. Node kinds are types inside their system. Declare other
types with `type`:

```verdi
type Entry(term: int, command: string)
```"#;
    V0203 "unknown function or proc" r#"There is no function or proc with this name in scope. A `proc` can be
called only in its own node, and a function declared in a system only in that system. Methods are called on a
value: `xs.len()`, not `len(xs)`."#;
    V0204 "unknown constructor" r#"No type in scope has a constructor with this name, and no message, input,
output or node kind has this name.

```verdi
message Lock | Unlock
on message Lokc { }        // did you mean `Lock`?
```

Declare messages with `message` in the system, and inputs and outputs in their node."#;
    V0205 "duplicate declaration" r#"Two things of the same sort have the same name, so it is unclear which
one is meant. Rename one of them.

Two node kinds may declare the same input or output, but only with the same fields. Timers with the same name
may differ."#;
    V0206 "ambiguous constructor" r#"Several types have a constructor with this name, and nothing here
determines which one is meant. Name the type:

```verdi
type Role = Idle | Leader
type Phase = Idle | Busy

let x = Role.Idle
let y: Phase = Idle      // the declared type decides
```"#;
    V0207 "unknown field" r#"The value has no field with this name. Records have the fields they declare.
Packets have `src`, `dst` and `body`. Nodes have `index` and, in a property, the state of their kind.

A `Node` may be of any kind, so its state fields are unknown. Let the variable range over one kind instead:
`forall c in Client: c.held`."#;
    V0208 "unknown method" r#"Values of this type have no method with this name. The methods are:

- Lists: `len`, `is_empty`, `first`, `last`, `get`, `slice`, `take`, `drop`, `take_bytes`, `contains`,
  `index_of`, `reverse`, `sorted`, `push`, `pop`, `pop_front`, `clear`
- Sets: `len`, `is_empty`, `contains`, `insert`, `remove`, `clear`, `subsets`, `is_subset`
- Maps: `get`, `keys`, `values`, `len`, `is_empty`, `contains`, `insert`, `remove`, `clear`
- Options: `or`
- Strings: `len`, `is_empty`"#;
    V0209 "unknown module or import" r#"There is no such module, or the file or module does not declare this
name. The library's modules are `std.network`, `std.transformers`, `std.machines` and `std.generic`; the
networks of `std.network` are in scope everywhere. Other files are named by their path:

```verdi
use "path/to/other.verdi".{KV}
```"#;
    V0210 "unknown network" r#"There is no network with this name. The library has `sync`, `async`,
`timed`, `flaky`, `busy` and `crash`, each of which adds faults to the one before. Declare your own
with `network name extends async { … }`."#;
    V0211 "unknown system" r#"A system is expected here: its name with the arguments in parentheses, or a
transformer applied to a system.

```verdi
check "it is safe" LockServ(clients: 3) { under async }
check "it is safe" seq_num(LockServ(clients: 2)) { under busy }
```"#;
    V0212 "unknown timer" r#"The node has no timer with this name. Declare it in the node:
`timer retry every 50ms`, or `timer patience after 150ms..300ms` for a timer that is started with
`start patience`."#;
    V0213 "not a value" r#"This name does not stand for a value. It is either a function without its
arguments, or an entry of the history, which can only be matched. To call a function, add its arguments:
`is_majority(votes)`. Its name alone is allowed only as the argument for a parameter with a function type."#;
    V0214 "name in the wrong letter case" r#"Types, type parameters, node kinds, constructors, messages,
inputs, outputs and systems start with a capital letter. Everything else starts with a small letter: fields,
variables, functions, procs, timers, properties, networks and transformers. This is how readers and patterns
distinguish a constructor from a variable."#;
    V0215 "name is built in" r#"The language already defines this name, so it cannot be declared again. This
concerns built-in types such as `List` or `Packet`, and the properties `no_fault` and `deadlock_free`, which
every system has. Choose another name."#;
    V0216 "alternatives bind different names" r#"All alternatives of a pattern `p | q` must bind the same
names with the same types, because the code that follows cannot know which alternative matched.

```verdi
Follower(term) | Candidate(term, _) => term
```"#;
    V0217 "name bound twice in a pattern" r#"One pattern binds the same name twice. To require that two parts
are equal, bind them to two names and compare these:

```verdi
on message Vote(a, b) when a == b { }
```"#;
}
