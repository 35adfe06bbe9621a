//! Operators, comments and words of other languages, and their equivalents.
//!
//! If a word or operator can have no other meaning, it is read as its equivalent, so that its line has no further
//! errors. The lexer does this for operators ([`operator`]), the layout for the first words of declarations
//! ([`keyword`], reported by [`report_keywords`]). Words that can also be names are looked up where the parser stops
//! ([`word`]).

use verdi_diagnostics::codes::V0120;
use verdi_diagnostics::{Diagnostic, FileId, Span};

use crate::blocks::BlockKind;
use crate::token::{Spanned, Tok};

/// The note for format strings.
pub(crate) const NO_FORMAT: &str = "Verdi has no string interpolation: use a tuple or a constructor as a key, and give a message or output a \
     field for each value";

/// The note for the channels of Go.
pub const CHANNELS: &str = "a channel is a field `jobs: List<int>`: send with `jobs.push(job)`, and receive with \
                            `await until jobs is [job, ..]` and then `jobs.pop_front()`";

/// Whether the braces after a word have a syntax of their own in another language, and no statements.
pub(crate) fn opens_foreign_block(word: &str) -> bool {
    matches!(word, "select" | "struct")
}

/// The equivalent of an operator.
pub(crate) fn operator(text: &str) -> Option<Tok> {
    Some(match text {
        "/\\" | "\\land" | "∧" => Tok::AndAnd,
        "\\/" | "\\lor" | "∨" => Tok::OrOr,
        "~" | "\\lnot" | "\\neg" | "¬" => Tok::Bang,
        "\\A" | "∀" => Tok::Forall,
        "\\E" | "∃" => Tok::Exists,
        "\\in" | "∈" => Tok::In,
        "\\notin" | "∉" => Tok::NotIn,
        "===" => Tok::EqEq,
        "!==" | "<>" | "#" | "\\neq" | "≠" => Tok::NotEq,
        "\\leq" | "≤" => Tok::Le,
        "\\geq" | "≥" => Tok::Ge,
        "⇒" => Tok::Implies,
        "\\union" | "\\cup" | "∪" => Tok::Bar,
        "\\intersect" | "\\cap" | "∩" => Tok::Amp,
        "\\" => Tok::Minus,
        "\\o" | "\\circ" => Tok::PlusPlus,
        "\\div" => Tok::Slash,
        _ => return None,
    })
}

/// The delimiters of comments in other languages.
const COMMENTS: &[(&str, &str)] = &[("/*", "*/"), ("(*", "*)"), ("\"\"\"", "\"\"\""), ("\\*", ""), ("#", "")];

/// The opening delimiter of a comment.
pub(crate) fn comment_opening(text: &str) -> &'static str {
    COMMENTS.iter().map(|(open, _)| *open).find(|open| text.starts_with(open)).unwrap_or_default()
}

/// A comment with `//` before each line. `None` if it has no end.
pub(crate) fn comment(text: &str, indent: &str) -> Option<String> {
    let (open, close) = COMMENTS.iter().find(|(open, _)| text.starts_with(open))?;
    let inner = text[open.len()..].strip_suffix(close)?;
    let lines = inner.trim().lines().map(|line| line.trim().trim_start_matches('*').trim_start());
    let lines: Vec<String> = lines.map(|line| format!("// {line}").trim_end().to_owned()).collect();
    let indent: String = indent.chars().take_while(|c| c.is_whitespace()).collect();
    Some(if lines.is_empty() { "//".to_owned() } else { lines.join(&format!("\n{indent}")) })
}

/// The equivalent of the first word of a declaration. `proc` is whether it declares something without a result type.
pub(crate) fn keyword(block: BlockKind, text: &str, proc: bool) -> Option<Tok> {
    Some(match (block, text) {
        (BlockKind::Node, "def" | "fun" | "func" | "function" | "method" | "void") if proc => Tok::KwProc,
        (
            BlockKind::File | BlockKind::System | BlockKind::Node | BlockKind::Network,
            "def" | "fun" | "func" | "function" | "procedure",
        ) => Tok::Fn,
        (
            BlockKind::File | BlockKind::System,
            "struct" | "record" | "enum" | "interface" | "union" | "data",
        ) => Tok::KwType,
        (BlockKind::File, "module") => Tok::KwSystem,
        (BlockKind::System, "machine" | "actor" | "process" | "role" | "class") => Tok::KwNode,
        (BlockKind::System, "event" | "events" | "messages") => Tok::KwMessage,
        (BlockKind::System, "spec") => Tok::KwMonitor,
        (BlockKind::System, "property" | "safety" | "always") => Tok::KwInvariant,
        (BlockKind::System, "temporal") => Tok::KwLiveness,
        (BlockKind::System, "require" | "assume" | "assumes") => Tok::KwRequires,
        (BlockKind::Node, "val" | "const" | "field" | "private" | "variable") => Tok::KwState,
        _ => return None,
    })
}

/// The message that explains the equivalent keyword.
fn purpose(keyword: Tok) -> &'static str {
    match keyword {
        Tok::Fn => "a function is declared with `fn`",
        Tok::KwProc => "a procedure that can change a node's state is declared with `proc`",
        Tok::KwType => "records and variants are declared with `type`",
        Tok::KwSystem => "nodes, their messages and properties are declared in a `system`",
        Tok::KwNode => "the participants of a system are declared with `node`",
        Tok::KwMessage => "messages between nodes are declared with `message`",
        Tok::KwMonitor => "an observer that does not take part in a run is declared with `monitor`",
        Tok::KwInvariant => "a claim that must always hold is declared with `invariant`",
        Tok::KwLiveness => "a claim that must eventually hold is declared with `liveness`",
        Tok::KwRequires => "a condition on the parameters of a system is declared with `requires`",
        Tok::KwState => "the state of a node is declared with `state`",
        _ => "",
    }
}

/// Reports the words that were read as keywords.
pub(crate) fn report_keywords(file: FileId, text: &str, tokens: &[Spanned]) -> Vec<Diagnostic> {
    let written = |token: &Spanned| text.get(token.0 as usize..token.2 as usize).unwrap_or_default();
    let foreign =
        tokens.iter().filter(|token| !purpose(token.1).is_empty() && written(token) != token.1.text());
    let told = foreign.map(|token| {
        let (word, span) = (written(token), Span::new(file, token.0, token.2));
        Diagnostic::error(V0120, span, format!("{}, not `{word}`", purpose(token.1))).fix(
            format!("write `{}`", token.1.text()),
            span,
            token.1.text(),
        )
    });
    told.collect()
}

/// A word of another language at which the parser stopped: its replacement, if there is one, and an explanation.
pub(crate) fn word(block: BlockKind, text: &str) -> Option<(Option<&'static str>, &'static str)> {
    let declaring = !matches!(block, BlockKind::Statements | BlockKind::Rules | BlockKind::Steps);
    let table = if declaring { DECLARATIONS } else { STATEMENTS };
    table.iter().find(|(words, ..)| words.contains(&text)).map(|(_, fix, why)| (*fix, *why))
}

type Row = (&'static [&'static str], Option<&'static str>, &'static str);

const STATEMENTS: &[Row] = &[
    (&["elif", "elsif", "elseif"], Some("else if"), "another condition is written `else if`"),
    (
        &["fun", "func", "def", "function"],
        Some("fn"),
        "a function is declared with `fn`, beside the handlers",
    ),
    (&["procedure"], Some("proc"), "a procedure is declared with `proc`"),
    (&["const", "val", "final", "auto"], Some("let"), "a name for a value is declared with `let`"),
    (&["mut"], None, "a variable that changes is declared with `var` instead of `let`"),
    (&["repeat"], None, "a loop is written `while c { … }`, `loop { … }` or `for x in xs { … }`"),
    (&["go", "fork", "launch"], Some("spawn"), "a thread is started with `spawn name(…)`, for a `proc`"),
    (&["foreach"], Some("for"), "a loop is written `for x in xs { … }`"),
    (&["of"], Some("in"), "a loop is written `for x in xs { … }`"),
    (&["do"], None, "a loop is written `for x in xs { … }`, `while c { … }` or `loop { … }`"),
    (&["then", "THEN"], None, "a condition is followed by its block: `if c { … } else { … }`"),
    (&["switch", "when"], Some("match"), "pattern matching is written `match e { pattern => … }`"),
    (&["case"], Some(""), "the arms of a `match` are written `pattern => …`"),
    (&["default"], Some("_"), "the last arm of a `match` is written `_ => …`"),
    (
        &["goto", "become"],
        None,
        "there are no states to go to: store what the node is doing in a field, and use it in `when`, as in `on \
         message Ack when waiting { … }`",
    ),
    (
        &["announce"],
        None,
        "a monitor sees every input and output automatically: use `output …` for everything that it should see",
    ),
    (
        &["raise", "throw", "panic"],
        None,
        "there are no exceptions: end the request with `return`, after an `output` that reports the error. Use `assert` \
         only for what must never happen",
    ),
    (
        &["try", "except", "catch", "finally"],
        None,
        "there are no exceptions: a call reports a failure in its answer, and `within 1s` makes a timeout `None`. Test \
         the answer with `if`, and `return` where your code raises an error",
    ),
    (
        &["defer"],
        None,
        "nothing runs at the end of a handler: write the call on each path, also before each `return`",
    ),
    (
        &["select"],
        None,
        "to wait for one of several events, write `await until a || b`; to limit the wait for a call, add `within 1s`",
    ),
    (
        &["receive"],
        None,
        "to wait for an answer, declare `on call Name` and write `await n.Name(…)`; any other message is handled by \
         `on message … { … }`",
    ),
    (
        &["either"],
        None,
        "choose between branches with `choose first in [true, false]`, and then `if first { … } else { … }`",
    ),
    (
        &["with", "nondet", "oneof"],
        None,
        "a nondeterministic choice is written `choose x in xs`; a check tries every element",
    ),
    (&["new"], Some(""), NO_NEW),
    (&["UNCHANGED"], Some(""), "fields that a handler does not assign keep their values: remove this"),
    (
        &["EXCEPT"],
        None,
        "an entry of a map is changed in place: `m[key] := value`. A changed copy of a record is `Name(..old, field: value)`",
    ),
    (
        &["lambda"],
        None,
        "a function is passed as `fn(x) { x > 1 }`, and a list is filtered with `[x for x in xs if x > 1]`",
    ),
    (&["pass", "skip"], None, "an empty block is written `{ }`"),
    (&["delete", "del"], None, "an element is removed with `m.remove(key)`"),
];

const NO_NEW: &str = "a constructor is called without `new`, and all nodes exist from the start";

const DECLARATIONS: &[Row] = &[
    (&["new"], Some(""), NO_NEW),
    (&["def", "fun", "func", "function"], Some("fn"), "a function is declared with `fn`"),
    (
        &["import", "include", "open", "EXTENDS", "INSTANCE"],
        None,
        "names are imported from another file with `use \"other.verdi\".{…}`; numbers, lists, sets and maps are \
         always available",
    ),
    (
        &["const", "let", "val", "final", "static", "CONSTANT", "CONSTANTS"],
        None,
        "a constant is declared outside of systems, `let quorum = 2`, or is a parameter, `system S(quorum: int = 2)`",
    ),
    (
        &["var", "VARIABLE", "VARIABLES", "variables"],
        None,
        "variables belong to a node: `node Server { state x: int = 0 }`",
    ),
    (&["MODULE", "module"], None, "everything belongs to a `system Name { … }`"),
    (&["do"], Some(""), "the body of a handler follows its event"),
    (&["UNCHANGED"], None, "fields that a handler does not assign keep their values: remove this"),
    (
        &["machine", "actor", "process", "class", "event", "spec"],
        None,
        "nodes, messages and monitors are declared in a `system Name { … }`",
    ),
    (
        &["ASSUME", "THEOREM", "assume", "assert"],
        None,
        "a claim that must always hold is an `invariant`, and a `check` verifies it",
    ),
    (
        &["async"],
        Some(""),
        "every handler and `proc` can wait, and a `fn` cannot: remove this, and call a proc with `await name(…)`",
    ),
    (
        &["pure", "public", "pub", "export", "private", "abstract"],
        Some(""),
        "declarations have no modifiers: remove this",
    ),
    (
        &["entry", "Init", "init", "action", "initial"],
        None,
        "a node begins with `on start { … }`, and the declaration of a field contains its initial value",
    ),
    (
        &["receive", "handle", "defer", "ignore"],
        None,
        "a message is handled by `on message Name { … }`; a message that no handler takes is ignored",
    ),
];
