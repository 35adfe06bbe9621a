//! Tables of functions, methods, values and types of other languages, with their counterparts in Verdi.
//!
//! Functions and methods share a table: the receiver is the first operand. The counterpart of a call is a template in
//! which `$0`, `$1` and `$2` are its operands and `$*` all of them. If the last operand is a function, `$x` are its
//! parameters and `$e` is its body. `$[` opens a collection of the same type as the first operand.

/// The form of a type with a reported error. It matches every form.
pub(crate) const ANY_FORM: &str = "?";

/// Names, the number of operands, the possible forms of the first operand (empty for any), and the template.
type Row = (&'static [&'static str], usize, &'static [&'static str], &'static str);

const CALLS: &[Row] = &[
    (
        &["len", "length", "size", "count", "Len", "Cardinality", "sizeof"],
        1,
        &["List", "Set", "Map", "string"],
        "$0.len()",
    ),
    (
        &["has", "includes", "contains", "contains_key", "containsKey", "has_key", "member"],
        2,
        &["List", "Set", "Map"],
        "$0.contains($1)",
    ),
    (&["empty", "isEmpty", "is_empty"], 1, &["List", "Set", "Map", "string"], "$0.is_empty()"),
    (&["append", "add", "push_back", "enqueue", "put", "Append"], 2, &["List"], "$0.push($1)"),
    (&["add", "put", "append", "push"], 2, &["Set"], "$0.insert($1)"),
    (&["put", "set"], 3, &["Map"], "$0.insert($1, $2)"),
    (&["delete", "discard", "erase"], 2, &["Set", "Map"], "$0.remove($1)"),
    (&["pop_back", "removeLast"], 1, &["List"], "$0.pop()"),
    (&["shift", "dequeue", "popleft", "removeFirst"], 1, &["List"], "$0.pop_front()"),
    (&["head", "front", "peek", "Head"], 1, &["List"], "$0.first()"),
    (&["back"], 1, &["List"], "$0.last()"),
    (&["tail", "Tail"], 1, &["List"], "$0.drop(1)"),
    (&["find", "indexOf", "index", "position"], 2, &["List"], "$0.index_of($1)"),
    (&["sort", "sorted"], 1, &["List"], "$0.sorted()"),
    (&["reversed", "reverse", "Reverse"], 1, &["List"], "$0.reverse()"),
    (&["concat", "extend", "addAll", "plus"], 2, &["List", "string"], "$0 ++ $1"),
    (&["union", "addAll", "update", "extend"], 2, &["Set"], "$0 | $1"),
    (&["intersect", "intersection"], 2, &["Set"], "$0 & $1"),
    (&["exclude", "difference", "minus", "setminus", "without"], 2, &["Set"], "$0 - $1"),
    (&["subseteq", "issubset", "isSubsetOf"], 2, &["Set"], "$0.is_subset($1)"),
    (&["powerset", "SUBSET"], 1, &["Set"], "$0.subsets()"),
    (&["domain", "keySet", "DOMAIN"], 1, &["Map"], "$0.keys()"),
    (&["get_or", "getOrDefault", "getOrElse", "setdefault"], 3, &["Map"], "$0.get($1, $2)"),
    (&["unwrap_or", "or_else", "orElse", "getOrElse", "unwrapOr"], 2, &["Option"], "$0.or($1)"),
    (&["is_some", "isSome", "isPresent"], 1, &["Option"], "$0 is Some(_)"),
    (&["is_none", "isNone"], 1, &["Option"], "$0 is None"),
    (&["in"], 2, &[], "$1.contains($0)"),
    (&["notin"], 2, &[], "!$1.contains($0)"),
    (&["default"], 1, &["Set"], "set[]"),
    (&["default"], 1, &["Map"], "map[]"),
    (&["default"], 1, &["List"], "[]"),
    (
        &[
            "iter",
            "into_iter",
            "items",
            "entries",
            "collect",
            "clone",
            "copied",
            "cloned",
            "copy",
            "to_vec",
            "toList",
        ],
        1,
        &[],
        "$0",
    ),
    (&["list", "tuple", "Array"], 1, &["List"], "$0"),
    (&["list", "sorted", "toArray"], 1, &["Set"], "[x for x in $0]"),
    (&["set", "toSet", "to_set", "Set"], 1, &["List"], "set[x for x in $0]"),
    (&["range"], 1, &["int"], "0..$0"),
    (&["range"], 2, &["int"], "$0..$1"),
    (&["to"], 2, &["int"], "$0..=$1"),
    (&["abs"], 1, &["int"], "max($0, -$0)"),
    (&["sum"], 1, &["List", "Set"], "sum(x for x in $0)"),
    (&["max"], 1, &["List", "Set"], "max(x for x in $0)"),
    (&["min"], 1, &["List", "Set"], "min(x for x in $0)"),
    (&["implies"], 2, &["bool"], "$0 ==> $1"),
    (&["and"], 2, &["bool"], "$0 && $1"),
    (&["or"], 2, &["bool"], "$0 || $1"),
    (&["iff"], 2, &["bool"], "$0 == $1"),
    (&["not"], 1, &["bool"], "!$0"),
];

/// Calls whose last operand is a function.
const WITH_FUNCTION: &[Row] = &[
    (&["filter", "where", "select", "retain"], 2, &["List", "Set", "Map"], "$[$x for $x in $0 if $e]"),
    (&["map", "collect"], 2, &["List", "Set", "Map"], "$[$e for $x in $0]"),
    (&["any", "some", "exists"], 2, &["List", "Set", "Map"], "exists $x in $0: $e"),
    (&["all", "every", "forall"], 2, &["List", "Set", "Map"], "forall $x in $0: $e"),
    (&["find", "detect", "first"], 2, &["List"], "[$x for $x in $0 if $e].first()"),
    (&["count"], 2, &["List", "Set", "Map"], "count($x in $0 if $e)"),
    (&["sum", "sumOf"], 2, &["List", "Set", "Map"], "sum($e for $x in $0)"),
    (&["max", "maxOf"], 2, &["List", "Set", "Map"], "max($e for $x in $0)"),
    (&["min", "minOf"], 2, &["List", "Set", "Map"], "min($e for $x in $0)"),
    (&["mapBy", "associateWith"], 2, &["List", "Set"], "map[$x: $e for $x in $0]"),
];

/// Calls that make a collection, with templates for any number of elements.
const COLLECTION_LITERALS: &[Row] = &[
    (&["List", "Seq", "list", "Array"], 0, &[], "[$*]"),
    (&["Set", "set", "HashSet"], 0, &[], "set[$*]"),
    (&["Map", "dict", "HashMap"], 0, &[], "map[$*]"),
];

/// Notes for calls without a single counterpart.
const NOTES: &[(&[&str], &str)] = &[
    (
        &["fold", "reduce", "foldl", "foldr", "inject", "Fold"],
        "write a fold as a loop that changes a variable: `var total = 0`, then `for x in xs { total := total + x }`; \
         to add numbers, use `sum(x for x in xs)`",
    ),
    (&["forEach", "for_each", "each"], "to do something for each element, use a loop: `for x in xs { … }`"),
    (
        &["flatMap", "flat_map", "flatten"],
        "a comprehension can draw from several collections: `[y for x in xs, y in x]`",
    ),
    (&["to_string", "toString", "str", "String", "format", "repr", "int", "parse"], NO_CONVERSION),
    (&["enumerate", "zip"], "loop over the positions: `for i in 0..xs.len() { … xs[i] … }`"),
    (&["gather", "allSettled", "race"], PARALLEL),
    (&["Mutex", "RWMutex", "RLock", "Semaphore"], MUTEX),
    (&["uuid", "uuid4", "randomUUID"], IDS),
    (
        &["unwrap", "expect"],
        "take the value out of an `Option` with `if let Some(x) = … { … }`, or with `.or(default)`",
    ),
    (
        &["print", "println", "printf", "log", "echo", "Print", "PrintT"],
        "Verdi has no `print`: runs show every change of state; use `output` to report a value",
    ),
    (
        &["oneOf", "oneof", "choose", "choice", "random", "randint", "CHOOSE"],
        "a nondeterministic choice is a statement of its own, `choose x in [1, 2]`; a check tries every element",
    ),
    (
        &["sleep", "setTimeout", "now", "time"],
        "a node reads its clock as `now`, and waits with `sleep 150ms` or with `timer t after 150ms` and `on timeout t`",
    ),
    (&["receive", "recv"], RECEIVE),
    (
        &["send", "tell", "emit", "broadcast"],
        "write `send Message(…) to Node`, or `broadcast Message(…) to Nodes`",
    ),
    (&["spawn"], SPAWN),
    (&["while"], LOOP),
    (&["waiting"], "only a property can read `waiting(n)`: a node counts its own handlers in a field"),
];

/// The note for a number or another value that is to become part of a string.
pub(crate) const NO_CONVERSION: &str = "strings and numbers cannot be converted into each other: keep the original value. A key can be a tuple, such as \
     `(\"lock\", id)`";

const PARALLEL: &str = "to do things side by side, `spawn` a `proc` for each, and `await until` they are done. To ask \
                        several nodes of a kind at once, write `await all of Replica.Read`";

const MUTEX: &str = "code between two waits is atomic. A lock that spans waits is a field `locked: bool`: take it with \
                     `await until !locked; locked := true`, and release it with `locked := false`";

const CLOCK: &str = "a node reads its clock as `now`, and waits with `sleep 1s`. Time passes in a check with the clause \
                     `clocks`";

const IDS: &str = "make an id from a counter in a field, and from `self.index`";

const SPAWN: &str = "a thread is started with `spawn name(…)`, for a `proc`";

const LOOP: &str = "a loop has its `{` on the same line: `while c { … }`, `loop { … }`";

const RECEIVE: &str = "to wait for an answer, declare `on call Name` and write `await n.Name(…)`; any other message is handled by \
                       `on message … { … }`";

const VALUES: &[(&[&str], &str)] =
    &[(&["True", "TRUE"], "true"), (&["False", "FALSE"], "false"), (&["this", "me"], "self")];

const ABSENT: &[&str] = &["null", "nil", "undefined", "NULL", "Nothing", "nullptr", "none"];

/// The note for `null` and the like if no `Option` is expected.
pub(crate) const ABSENT_NOTE: &str = "only an `Option<T>` may have no value: it is `None`, or `Some(x)`";

const NO_VALUES: &[(&[&str], &str)] = &[
    (&["break", "continue"], "this is a keyword only inside a loop; `return` ends a handler or proc"),
    (&["loop", "while"], LOOP),
    (&["spawn"], SPAWN),
    (&["receive"], RECEIVE),
    (&["pass", "skip"], "an empty block is written `{ }`"),
    (&["Date", "datetime", "time", "Instant", "performance"], CLOCK),
    (&["Promise", "asyncio", "WaitGroup", "errgroup", "threading"], PARALLEL),
    (&["Mutex", "RWMutex", "sync"], MUTEX),
    (&["uuid", "crypto"], IDS),
    (
        &["random", "rand"],
        "a random value is a statement of its own, `choose x in [1, 2]`; a check tries every element",
    ),
    (&["Math", "math"], "write `max(a, b)` and `min(a, b)`, and `a / b` to divide integers"),
    (&["JSON", "json"], "values are sent and stored as they are, so remove the conversion"),
    (
        &["console", "System", "fmt", "logger", "logging"],
        "Verdi has no `print`: runs show every change of state; use `output` to report a value",
    ),
];

const TYPES: &[(&[&str], &str)] = &[
    (
        &[
            "Vec",
            "VecDeque",
            "Array",
            "ArrayList",
            "Seq",
            "Sequence",
            "Deque",
            "Queue",
            "seq",
            "list",
            "array",
        ],
        "List",
    ),
    (&["HashSet", "BTreeSet", "set", "ReadonlySet"], "Set"),
    (&["HashMap", "BTreeMap", "Dict", "dict", "map", "Record"], "Map"),
    (
        &[
            "i8", "i16", "i32", "i64", "i128", "isize", "u8", "u16", "u32", "u64", "u128", "usize", "Int",
            "integer", "Integer", "Nat", "nat", "number", "Number", "long", "uint", "byte", "bigint",
            "short",
        ],
        "int",
    ),
    (&["str", "String", "Str", "char", "text"], "string"),
    (&["boolean", "Boolean", "Bool", "BOOLEAN"], "bool"),
    (&["Optional", "Maybe"], "Option"),
    (&["machine", "Address", "Pid", "ProcessId"], "Node"),
];

const NO_TYPES: &[(&[&str], &str)] = &[
    (
        &["float", "double", "f32", "f64", "real", "Real", "decimal"],
        "Verdi has no floating-point numbers: use a smaller unit",
    ),
    (&["Mutex", "RWMutex", "Lock", "RLock", "Semaphore"], MUTEX),
    (
        &["Promise", "Future", "Awaitable"],
        "write the type of the result itself: every handler and `proc` can wait",
    ),
    (&["Date", "datetime", "Instant"], "an instant has the type `Time`, and `now` reads the clock"),
    (
        &["error", "Error", "Result", "Exception"],
        "declare the outcomes yourself: `type Outcome = Done | Failed`",
    ),
    (&["void", "unit", "never"], "if there is no result, omit the type"),
    (
        &["any", "object", "Any", "unknown"],
        "every value has a single type; for several forms, declare `type Value = Number(n: int) | Text(s: string)`",
    ),
];

fn find<T: Copy>(table: &[(&[&str], T)], name: &str) -> Option<T> {
    table.iter().find(|(names, _)| names.contains(&name)).map(|(_, found)| *found)
}

/// The note for a function or method without a counterpart.
pub(crate) fn note(name: &str) -> Option<&'static str> {
    find(NOTES, name)
}

/// The counterpart of a value.
pub(crate) fn value(name: &str) -> Option<&'static str> {
    find(VALUES, name)
}

/// The note for a name that is not a value in Verdi.
pub(crate) fn value_note(name: &str) -> Option<&'static str> {
    find(NO_VALUES, name)
}

/// Whether a name means that there is no value, as `null` does.
pub(crate) fn is_absent(name: &str) -> bool {
    ABSENT.contains(&name)
}

/// The counterpart of a type.
pub(crate) fn type_name(name: &str) -> Option<&'static str> {
    find(TYPES, name)
}

/// The note for a type without a counterpart.
pub(crate) fn type_note(name: &str) -> Option<&'static str> {
    find(NO_TYPES, name)
}

/// The operands of a call.
pub(crate) struct Operands<'t> {
    /// Their source, without a function that is passed last.
    pub(crate) texts: Vec<String>,
    /// The outermost constructor of the first one's type.
    pub(crate) form: &'t str,
    /// The parameters and the body of a function that is passed last.
    pub(crate) function: Option<(String, String)>,
}

/// The template for a call; `None` if it has no counterpart for these operands.
pub(crate) fn template(name: &str, operands: &Operands<'_>) -> Option<&'static str> {
    let count = operands.texts.len() + usize::from(operands.function.is_some());
    let table = if operands.function.is_some() { WITH_FUNCTION } else { CALLS };
    let fits = |row: &&Row| {
        let form = row.2.is_empty() || row.2.contains(&operands.form) || operands.form == ANY_FORM;
        form && row.0.contains(&name) && row.1 == count
    };
    table.iter().find(fits).map(|row| row.3)
}

/// The template for a call that makes a collection.
pub(crate) fn collection_literal(name: &str) -> Option<&'static str> {
    COLLECTION_LITERALS.iter().find(|row| row.0.contains(&name)).map(|row| row.3)
}

/// The template with its operands filled in.
pub(crate) fn fill(template: &str, operands: &Operands<'_>) -> String {
    let mut out = template.replace("$*", &operands.texts.join(", "));
    out = out.replace("$[", if operands.form == "Set" { "set[" } else { "[" });
    for (at, text) in operands.texts.iter().enumerate() {
        let whole = template == "$0"
            || template.contains(&format!("in ${at}"))
            || template.contains(&format!("(${at}"));
        let text = if whole { text.clone() } else { operand(text) };
        out = out.replace(&format!("${at}"), &text);
    }
    if let Some((params, body)) = &operands.function {
        out = out.replace("$x", params).replace("$e", body);
    }
    out
}

/// A text, in parentheses if it needs them before a `.` or beside an operator.
pub(super) fn operand(text: &str) -> String {
    if has_operator(text) { format!("({text})") } else { text.to_owned() }
}

/// Whether a text has spaces outside brackets.
fn has_operator(text: &str) -> bool {
    let mut depth = 0_i32;
    text.chars().any(|c| {
        match c {
            '(' | '[' | '{' => depth += 1,
            ')' | ']' | '}' => depth -= 1,
            _ => {}
        }
        c == ' ' && depth == 0
    })
}
