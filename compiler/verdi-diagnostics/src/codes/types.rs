//! Codes of the type checker.

use super::codes;

codes! {
    V0301 "mismatched types" r#"The expression has one type, but another type is expected here. There are no
implicit conversions: an `int` is not a `bool`, a `T` is not an `Option<T>` (write `Some(x)`), and a `Node` is
not a `Client` (restrict the handler with `from c: Client`). Only the reverse of the last one works: a
`Client` is a `Node`, and a `List<Client>` is a `List<Node>`."#;
    V0302 "type cannot be inferred" r#"The type cannot be inferred from how the value is used. This mostly
happens with an empty collection. State the type where the value is bound:

```verdi
let xs: List<int> = []
var seen: Set<Node> = set[]
```"#;
    V0303 "wrong number of arguments" r#"A function, constructor or method gets more or fewer arguments than
it takes. The message gives the expected number."#;
    V0304 "missing argument" r#"A constructor, function or pattern leaves out a field. Give all fields, by
position or by label:

```verdi
Entry(1, "x")
Entry(term: 1, command: "x")
```

A pattern may end in `..` to ignore the remaining fields: `Entry(term: t, ..)`. To change some fields of a
record, copy it: `Entry(..e, term: 2)`."#;
    V0305 "unknown label" r#"The label before the colon is not the name of a field or parameter. The message
lists the existing ones. Methods and operators take no labels."#;
    V0306 "argument given twice" r#"A field or parameter is given twice: once by position and once by label,
or twice by label. Remove one of them."#;
    V0307 "wrong number of type arguments" r#"`List`, `Set` and `Option` take one type argument, and `Map`
takes two. A type of your own takes as many as it declares:

```verdi
type Pair<A, B>(a: A, b: B)
let p: Pair<int, bool> = Pair(1, true)
```"#;
    V0308 "operator not defined for these types" r#"The operator does not work on values of these types.

- `+`, `-`, `*`, `/` and `%` work on ints; `-` also works on sets.
- `++` joins lists or strings.
- `|` and `&` give the union and the intersection of sets.
- `[…]` indexes lists and maps.
- `&&` and `||` work on bools."#;
    V0309 "not callable" r#"Only functions, procs, methods and constructors can be called. A node kind cannot:
its first node is `Client[0]`. A variable can be called only if it is a parameter with a function type."#;
    V0310 "match is not exhaustive" r#"A `match` must handle every value. The message shows values that no arm
matches.

```verdi
match role {
  Follower => 0,
  Candidate(votes) => votes.len(),
  Leader => 1,
}
```

Add an arm for them. `_ => …` matches everything that is left."#;
    V0311 "pattern may not match" r#"The pattern of a `let` or `for` must match every value, because there is
no alternative if it does not match. Give the `let` an `else`, or use `if let` or `match`:

```verdi
let Some(next) = queue.first() else { return }
if let Some(next) = queue.first() { send Locked to next }
match queue.first() { Some(next) => …, None => … }
```"#;
    V0312 "values cannot be ordered" r#"`<`, `<=`, `>`, `>=`, `sorted`, `max` and `min` work on ints, strings
and bools, and on lists and tuples of these. Nodes have no order. Compare their indexes instead:
`a.index < b.index`."#;
    V0313 "comparison of nodes that are never equal" r#"The two nodes are of different kinds, so they are
never equal and the comparison is pointless. If a variable may hold nodes of either kind, give it the type
`Node`."#;
    V0314 "if without a value" r#"The value of this `if` is needed, but it has no `else`, or one of its
branches has no value. Every branch must end in an expression:

```verdi
let x = if held { 1 } else { 0 }
```"#;
    V0315 "missing result" r#"The function can reach its end without a result. End the body with an
expression, or `return` a value on every path.

```verdi
fn sign(x: int): int {
  if x < 0 { return 0 - 1 }
  1
}
```"#;
    V0316 "cannot iterate over this value" r#"`for`, comprehensions and `forall` iterate over a list, a set or
a map (as pairs of key and value). To count, use a range: `for i in 0..n { }`. The name of a single node
(`node Server`) stands for that node, not for a list."#;
    V0317 "pattern of another type" r#"The pattern can never match, because the value has another type. The
pattern is a constructor of a different type, a tuple of another length, or a literal of another type."#;
    V0318 "infinite or oversized type" r#"The type contains itself, is an alias of itself, or is too large.
Keep nested values in a list, and refer to each by its index. An alias must name an existing type:
`type Term = int`."#;
    V0319 "field of a type with several constructors" r#"If a type has several constructors, no field exists
in all of its values, so fields cannot be read with a dot. Use a pattern:

```verdi
type Role = Follower | Candidate(votes: Set<Node>) | Leader

if let Candidate(votes) = role { … }
role is Candidate(votes) && votes.len() > 1
```"#;
    V0321 "invalid copy of a record" r#"`Entry(..e, term: 2)` copies the record `e` and changes `term`. The
record to copy comes first, its type must have exactly one constructor, and at least one field must change."#;
    V0322 "missing type or initial value" r#"Fields, parameters and results of functions must state their
types, and fields also their initial values. Types are inferred only for variables in bodies.

```verdi
state queue: List<Client> = []
fn twice(x: int): int { 2 * x }
```"#;
    V0323 "missing or unexpected value" r#"A value is needed here, but there is none: this is a `proc` without
a result, an `if` without `else`, or a block that ends in a statement. Or a value is returned where none is
allowed."#;
    V0324 "empty timer range" r#"The range of a timer ends before it begins. Write the shorter duration first:
`timer patience after 150ms..300ms`."#;
    V0325 "default value not allowed" r#"The parameters of systems, transformers and networks can have
default values. Those of functions, procs and calls cannot: the caller always gives all arguments.

A field of a constructor, message, input or output can have a default too. Data that was stored before the
field existed gets this value, so it must be a literal: a number, a string, a duration, a constructor or a
collection of these, or a constant that is one. Numbers may be added, subtracted and multiplied.

```verdi
type User(name: string, tags: Set<string> = set[], quota: int = 10 * 1024)
```"#;
    V0326 "invalid start of a timer" r#"`start t` arms a timer with the duration in its declaration, so the declaration must have a duration. `start t after e` restarts
it with any duration, unless it is periodic:

```verdi
timer retry after 1s   // `start retry` or `start retry after 2s`
timer expiry           // only `start expiry after ttl`
timer beat every 1s    // only `start beat`
```"#;
    V0340 "function not allowed here" r#"A function can only be an argument. Only a parameter of a `fn`, a
`proc`, a call or a node from a library can have a function type. Its argument is a literal, the name of a
declared `fn`, or another such parameter.

```verdi
fn total(items: List<int>, weight: fn(int): int): int { sum(weight(item) for item in items) }

total([1, 2], fn(n) { n * n })
```

Such a parameter can be called, passed on, and used in a literal. A function cannot be compared, returned or
bound by `let`, and cannot be part of state, a message or any other type. To store a choice of functions,
declare a type with a constructor for each, and `match` on it."#;
    V0341 "type of a parameter is unknown" r#"A function literal takes the types of its parameters from the
function type that is expected. The other arguments are checked first, then the literals from left to right. If
they leave the type of a parameter open, state it:

```verdi
total([], fn(entry: Entry) { entry.term })
```"#;
    V0342 "`else` of a `let` can fall through" r#"The `else` block of a `let` runs if the pattern does not match.
The names of the pattern then have no values, so every path through the block must end in `return`, `break` or
`continue`.

```verdi
let Some(next) = queue.first() else { return }
```

To continue with a default, write `let n = numbers.first().or(0)`, or use `match`."#;
}
