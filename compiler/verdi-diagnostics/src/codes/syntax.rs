//! Codes of the lexer and the parser.

use super::codes;

codes! {
    V0101 "unexpected token" r#"The text does not match the grammar at this point. The message says what was
found and what is allowed there. The mistake is often just before the marked place: a missing `,`, `)` or
operator, or two statements on one line without a `;` between them.

```verdi
on input Acquire {
  let n = 1 send Lock to Server   // two statements on one line
}
```

Put each statement on its own line, or separate them with `;`. Some words are keywords only in certain places
and cannot be names there: choose another name, or use the word where an expression is expected."#;
    V0102 "unclosed bracket" r#"An opening `{`, `(` or `[` has no matching closing bracket. The mark is on the
bracket that is probably unclosed. In an indented file, the indentation decides which one that is.

```verdi
on message Lock from c {
  queue.push(c            // `(` is never closed
}
```

Add the closing bracket. Inside `(` and `[`, a line break does not end a statement, so one missing bracket can
swallow the lines that follow."#;
    V0103 "unmatched closing bracket" r#"A `}`, `)` or `]` closes nothing. Either there is one too many, or
the bracket it should close is of another kind.

```verdi
on start {
  send Ping to Server)
}
```

Remove it, or add the missing opening bracket."#;
    V0104 "unterminated string" r#"A string starts with `"` and must end with `"` on the same line.

```verdi
assert ok, "the queue is empty
```

Add the closing quote. Inside a string, write `\n` for a line break, `\"` for a quote and `\\` for a
backslash."#;
    V0105 "invalid character" r#"This character is not allowed outside strings and comments. Names consist of
the letters `a` to `z` and `A` to `Z`, digits and `_`.

```verdi
let größe = 1     // write: let size = 1
let a = b ? c : d // write: let a = if b { c } else { d }
```

Characters that only look right (a curly quote, a long dash) often come from a word processor.
Type them again."#;
    V0106 "number out of range" r#"An `int` is a 64-bit signed integer, from -9223372036854775808 to
9223372036854775807. This number is outside that range.

```verdi
let n = 9_223_372_036_854_775_808   // one too many
```

Use a smaller number. If arithmetic leaves this range while a program runs, that is a runtime error."#;
    V0107 "unknown escape in a string" r#"A backslash in a string must be followed by `n` (line break), `t`
(tab), `"`, `\`, or `u{…}` with the one to six hexadecimal digits of a Unicode character.

```verdi
let path = "C:\dir"    // write: "C:\\dir"
let e = "\u{e9}"       // é
```

To write a backslash itself, double it."#;
    V0108 "comment syntax of another language" r#"A comment starts with `//` and ends at the end of the line.
`///` documents the declaration that follows. There is no `/* … */`, `# …` or `(* … *)`.

```verdi
// not: /* a comment */
```

Put `//` before each line."#;
    V0109 "string in single quotes" r#"Strings are written in double quotes.

```verdi
let name = "x"     // not: 'x'
```

There is no separate type for characters: a character is a string of length one."#;
    V0110 "chained comparison" r#"`a < b < c` would compare the `bool` result of `a < b` with `c`, which is
hardly ever intended. Comparisons (`==`, `!=`, `<`, `<=`, `>`, `>=`, `in`, `not in`, `is`) therefore cannot be
chained. Join them with `&&`, or add parentheses:

```verdi
invariant ordered: 0 <= x && x < 10      // not: 0 <= x < 10
invariant agree: (a == b) == (c == d)    // parentheses say that bools are compared
```"#;
    V0111 "nesting too deep" r#"Expressions, blocks, types and patterns can be nested at most 200 levels deep.
In a chain such as `a + b + c + …`, each operator counts as a level. So does each branch of an `else if`
chain.

```verdi
let total = sum(x for x in xs)     // instead of x1 + x2 + x3 + … 300 times
```

Name parts with `let`, move them into functions, or use `match`, `sum(… for …)` or `[… for …]`."#;
    V0112 "file too large" r#"A source file can have at most 16 MiB. This file is larger, and none of it was
read.

Give the data for a check as a comprehension in a `domain` clause, such as
`domain Put.key = [i for i in 0..100]`. Definitions can be split into several files with
`use "other.verdi".{…}`."#;
    V0113 "file is not UTF-8" r#"Source files must be UTF-8 text. The message gives the offset of the first
invalid byte.

Save the file as UTF-8; most editors call this "save with encoding". Convert files in Latin-1 or UTF-16, for
example with `iconv -f latin1 -t utf-8`."#;
    V0114 "too many errors" r#"Only the first hundred errors in a file are shown. Many errors often have the
same few causes: fix the first ones and check the file again."#;
    V0115 "wrong operator for an assignment or a comparison" r#"`=` gives a new name its value (`let`, `var`,
`state`, `type`), `:=` changes an existing value, and `==` compares.

```verdi
let n = 1
held := true
if n == 1 { held := false }
```"#;
    V0116 "wrong letter case" r#"Types, node kinds, constructors, messages and systems start with a capital
letter. Everything else (variables, fields, functions, networks, transformers, properties) starts with a small
letter.

```verdi
type Term = int
message Lock | Unlock
network lossy { packets: bag }
```

In a pattern, the first letter distinguishes a constructor from a variable: `None` matches the constructor,
`none` binds a variable."#;
    V0117 "incomplete declaration" r#"Parameters and fields must declare their type. A field of a node's state
also needs an initial value. The first parameter of a transformer is the system it transforms.

```verdi
state held: bool = false
fn twice(n: int): int { n + n }
transformer logged(S: system) from async to async { … }
```"#;
    V0118 "construct not allowed here" r#"The text is well formed but has no meaning at this place. Examples
are a comprehension as the argument of a function other than `sum`, `max`, `min` and `count`, and two
`packets =` lines in one `lift`.

```verdi
let longest = max(q.len() for q in queues)
let total = size([q for q in queues])     // other functions take a list
```"#;
    V0119 "notation of another language" r#"The logical operators are `&&`, `||` and `!`; `not` occurs only in
`not in`. The result type of a function follows a `:`, and an arm of a `match` uses `=>`.

```verdi
if held && !waiting { … }
fn next(n: int): int { n + 1 }
match role { Leader => 1, _ => 0 }
```

Common notation of other languages is recognized, and the error shows the Verdi form:

```verdi
n := n + 1                 // not: n++, n' = n + 1
a && b || !c               // not: a /\ b \/ ~c
forall x in s: p           // not: \A x \in s : p
if c { a } else { b }      // not: c ? a : b, IF c THEN a ELSE b
[x for x in xs if x > 1]   // not: xs.filter(x => x > 1)
fn(x) { x > 1 }            // not: x => x > 1, |x| x > 1
set[1, 2]                  // not: {1, 2}
state log: List<int> = []  // not: int[], [int], List[int]
```"#;
    V0120 "keyword of another language" r#"Declare a function with `fn`, and a procedure that may change the
state of its node with `proc`. Write `else if` for a further condition, `var` for a variable, `let` for a
constant, `for x in xs { … }`, `while c { … }` or `loop { … }` for a loop, and `spawn name(…)` to
start a thread.

```verdi
fn twice(n: int): int { n + n }
if n == 0 { … } else if n == 1 { … } else { … }
```"#;
    V0121 "keyword used as a name" r#"Some words are always keywords: `if`, `else`, `match`, `for`, `in`,
`is`, `not`, `let`, `var`, `fn`, `return`, `when`, `forall`, `exists`, `self`, `true`, `false`. They can be
names only after a `.` and as labels of arguments. Other words (`to`, `state`, `input`, `message`, …) are
keywords only where a declaration, clause or statement uses them. Choose another name:

```verdi
let when_held = 1     // not: let when = 1
```"#;
    V0122 "missing braces" r#"The bodies of `if`, `else`, `for`, handlers, functions and rules are enclosed in
braces. The opening brace must be on the same line as the construct it belongs to.

```verdi
if held { send Unlock to Server }     // not: if held send Unlock to Server
on start {                            // not on the next line
  send Hello to Server
}
```"#;
    V0123 "number with an unknown suffix" r#"A duration is a number followed directly by `us`, `ms`, `s` or
`min`. All other numbers are decimal and have no suffix.

```verdi
timer resend every 150ms
timer election after 1s..2s
let n = 255              // not: 0xff
```"#;
    V0124 "unexpected end of file" r#"The file or script ends in the middle of a construct. The message says
what could follow.

```verdi
system Counter(n: int)
```

Complete the last declaration, or remove it."#;
}
