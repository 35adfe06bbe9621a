//! Programs that use the operations of the language: one for all, and a small one for each. They are generated from the table of
//! operations, so they include new rows.
//!
//! Each operation has an input with its operands as fields. The domains of the fields have empty, small and extreme values, which also
//! lead to the faults of the operation. The program of all operations has a handler for each place that an operation can have, such as
//! conditions, loops and changes in place.

use std::collections::BTreeSet;
use std::fmt::Write;

use verdi_core::{FaultKind, Op, SigTy, Surface};

/// The types that `A` and `B` stand for, in turn: the values of one are copied in Rust, those of the other are moved.
const GENERIC: [[SigTy; 2]; 2] = [[SigTy::Int, SigTy::Str], [SigTy::Str, SigTy::Int]];

/// The names of operands.
const OPERANDS: [&str; 3] = ["a", "b", "c"];

/// The program: a system with a node for the inputs and two other nodes, and a check with the domains of all fields.
///
/// # Panics
/// If there is a new operation without a syntax of its own: `internal` needs an expression that is lowered to it.
pub fn program() -> String {
    let mut writer = Writer::default();
    for (op, name, types) in instances() {
        writer.operation(op, &name, types);
    }
    let Writer { functions, node, fields, domains } = writer;
    let fields: String = fields.into_iter().collect();
    format!(
        "{REPLACED}system Operations {{\n{functions}node Main {{\n{fields}{node}{LONGEST}}}\nnode Other[2] {{}}\n}}\ncheck \"operations\" Operations {{\nunder async\n{domains}{LENGTHS}}}\n"
    )
}

/// A small program for each operation, and its name. The only handler keeps the operands and the result in fields, so a world says what
/// the operation gave for what.
///
/// # Panics
/// As [`program`].
pub fn small_programs() -> Vec<(String, String)> {
    let program = |(op, name, types): (Op, String, [SigTy; 2])| {
        let (mut typed, mut fields, mut body, mut domains) =
            (Vec::new(), String::new(), String::new(), String::new());
        for (operand, param) in OPERANDS.iter().zip(op.info().params) {
            let Type { name: ty, mut values, .. } = param.instance(types);
            // The solver can exclude nothing about the least integer, which nearly every collection has.
            for collection in values.iter_mut().filter(|value| *value != LEAST) {
                *collection = collection.replace(LEAST, "(-1)");
            }

            typed.push(format!("{operand}: {ty}"));
            let _ = writeln!(fields, "state last_{operand}: {ty} = {}", values[0]);
            let _ = writeln!(body, "last_{operand} := {operand}");
            let _ = writeln!(domains, "domain Apply.{operand} = [{}]", values.join(", "));
        }
        let operands = &OPERANDS[..typed.len()];
        let text = format!(
            "{REPLACED}system Operation {{\nnode Main {{\ninput Apply({})\n{fields}state result: Option<{}> = None\n\
             on input Apply({}) {{\n{body}result := Some({})\n}}\n}}\nnode Other[2] {{}}\n}}\n\
             check \"operation\" Operation {{\nunder async\n{domains}}}\n",
            typed.join(", "),
            op.info().result.instance(types).name,
            operands.join(", "),
            applied(op, operands),
        );
        (name, text)
    };
    instances().map(program).collect()
}

/// Each operation with a name and the types that `A` and `B` stand for. A generic one comes twice.
fn instances() -> impl Iterator<Item = (Op, String, [SigTy; 2])> {
    Op::ALL.iter().flat_map(|&op| {
        let params = op.info().params;
        let is_generic = params.iter().any(|param| param.instance(GENERIC[0]) != param.instance(GENERIC[1]));
        let kinds = GENERIC.into_iter().zip(["", "Text"]).take(if is_generic { 2 } else { 1 });
        kinds.map(move |(types, suffix)| (op, format!("{op:?}{suffix}"), types))
    })
}

/// The least integer, as an expression.
const LEAST: &str = "(-9223372036854775807 - 1)";

/// `xs[at] := x`, as an expression.
const REPLACED: &str =
    "fn replaced<T>(xs: List<T>, at: int, x: T): List<T> {\nvar changed = xs\nchanged[at] := x\nchanged\n}\n";

/// The longest list that there can be, and one that is too long.
const LONGEST: &str = "input Longest(length: int)\noutput LongestGives(length: int)\non input Longest(length) { output LongestGives((0..length).len()) }\n";
const LENGTHS: &str = "domain Longest.length = [4_194_304, 4_194_305]\n";

#[derive(Default)]
struct Writer {
    functions: String,
    node: String,
    fields: BTreeSet<String>,
    domains: String,
}

impl Writer {
    fn operation(&mut self, op: Op, name: &str, types: [SigTy; 2]) {
        let info = op.info();
        let params: Vec<Type> = info.params.iter().map(|param| param.instance(types)).collect();
        let result = info.result.instance(types);
        let operands = &OPERANDS[..params.len()];
        let typed: Vec<String> =
            operands.iter().zip(&params).map(|(name, ty)| format!("{name}: {}", ty.name)).collect();
        let typed = typed.join(", ");
        let own: Vec<String> = operands.iter().zip(&params).map(|(name, ty)| self.field(name, ty)).collect();
        let _ =
            writeln!(self.functions, "fn of{name}({typed}): {} {{ {} }}", result.name, applied(op, operands));
        let _ = writeln!(
            self.node,
            "input {name}(place: int, {typed})\noutput {name}Gives(result: {})",
            result.name
        );
        let places = Places { op, name, params: &params, result: &result, operands, own: &own }.all();
        let operands = operands.join(", ");
        for (at, body) in places.iter().enumerate() {
            let _ = writeln!(self.node, "on input {name}({at}, {operands}) {{\n{body}\n}}");
        }
        let _ = writeln!(self.domains, "domain {name}.place = 0..{}", places.len());
        for (operand, ty) in OPERANDS.iter().zip(&params) {
            // The subsets of this set would not fit into memory.
            let more =
                if op == Op::SetSubsets && types[0] == SigTy::Int { ", set[x for x in 0..40]" } else { "" };
            let _ = writeln!(self.domains, "domain {name}.{operand} = [{}{more}]", ty.values.join(", "));
        }
    }

    /// A field of the node for an operand.
    fn field(&mut self, operand: &str, ty: &Type) -> String {
        let plain: String = ty.name.chars().filter(char::is_ascii_alphanumeric).collect();
        let name = format!("{operand}{plain}");
        self.fields.insert(format!("state {name}: {} = {}\n", ty.name, ty.values[0]));
        name
    }
}

/// The places that an operation can have in a program.
struct Places<'a> {
    op: Op,
    name: &'a str,
    params: &'a [Type],
    result: &'a Type,
    /// The fields of the input.
    operands: &'a [&'a str],
    /// The fields of the node for the same values.
    own: &'a [String],
}

impl Places<'_> {
    /// The body of a handler for each place.
    fn all(&self) -> Vec<String> {
        let value = applied(self.op, self.operands);
        let from_fields = applied(self.op, self.own);
        let function = |operands: String| self.gives(&format!("of{}({operands})", self.name));
        let mut all = vec![
            self.gives(&value),
            format!("let first = {value}\n{}\n{}", self.gives(&value), self.gives("first")),
            format!("{}{}", self.set_fields(), self.gives(&from_fields)),
            format!(
                "{}{}\n{}",
                self.set_fields(),
                function(self.own.join(", ")),
                function(self.operands.join(", "))
            ),
        ];
        let literals = |at: fn(&Type) -> &String| self.params.iter().map(at).collect::<Vec<_>>();
        all.push(self.gives(&applied(self.op, &literals(|ty| &ty.values[0]))));
        all.push(self.gives(&applied(self.op, &literals(|ty| &ty.values[ty.values.len() - 1]))));
        all.extend(self.changes());
        all.extend(
            self.uses_of_the_result().into_iter().map(|(before, result)| before + &self.gives(&result)),
        );
        all
    }

    fn gives(&self, value: &str) -> String {
        format!("output {}Gives({value})", self.name)
    }

    /// Puts the operands into the fields of the node.
    fn set_fields(&self) -> String {
        self.own.iter().zip(self.operands).map(|(own, operand)| format!("{own} := {operand}\n")).collect()
    }

    /// Changes of a field, a variable and an element of a list by the operation.
    fn changes(&self) -> Vec<String> {
        let (field, set_fields, gives) = (&self.own[0], self.set_fields(), self.gives("changed"));
        let mut all = Vec::new();
        if self.params[0] == *self.result {
            let mut changed = self.operands.to_vec();
            changed[0] = "changed";
            let changed = applied(self.op, &changed);
            all.push(format!("{set_fields}{field} := {}", applied(self.op, self.own)));
            all.push(format!("var changed = a\nchanged := {changed}\n{gives}"));
        }
        if let Surface::Mutator(method) = self.op.info().surface {
            let args = self.operands[1..].join(", ");
            let elements = [self.gives("all[0]"), self.gives("all[1]")].join("\n");
            all.push(format!("{set_fields}{field}.{method}({})", self.own[1..].join(", ")));
            all.push(format!("var changed = a\nchanged.{method}({args})\n{gives}"));
            all.push(format!("var all = [a, a]\nall[1].{method}({args})\n{elements}"));
        }
        all
    }

    /// What programs do with a result: statements, and an expression after them.
    fn uses_of_the_result(&self) -> Vec<(String, String)> {
        let value = applied(self.op, self.operands);
        let plain = |value: String| (String::new(), value);
        let collected = |start: &str, statement: String| {
            (format!("var result: {} = {start}\n{statement}\n", self.result.name), "result".to_owned())
        };
        match self.result.form {
            Form::Bool => vec![
                plain(format!("!{value}")),
                plain(format!("{value} && !{value}")),
                plain(format!("if {value} {{ false }} else {{ true }}")),
            ],
            Form::Option => vec![
                plain(format!("if {value} == None {{ None }} else {{ {value} }}")),
                plain(format!("match {value} {{ None => None, Some(found) => Some(found) }}")),
                collected("None", format!("if let Some(found) = {value} {{ result := Some(found) }}")),
            ],
            Form::List => vec![
                plain(format!("[x for x in {value}]")),
                collected("[]", format!("for x in {value} {{ result.push(x) }}")),
            ],
            Form::Set => vec![
                plain(format!("set[x for x in {value}]")),
                collected("set[]", format!("for x in {value} {{ result.insert(x) }}")),
            ],
            Form::Map => vec![
                plain(format!("map[k: v for (k, v) in {value}]")),
                collected("map[]", format!("for (k, v) in {value} {{ result[k] := v }}")),
            ],
            Form::Plain => vec![plain(format!("if {value} == {value} {{ {value} }} else {{ {value} }}"))],
        }
    }
}

/// Whether a fault only happens in checks. In emitted programs, collections can grow as far as the memory allows. Only operations that
/// could use up the memory at once fault, as in a check.
pub fn is_limit_of_checks(op: Op, fault: FaultKind) -> bool {
    fault == FaultKind::TooLarge && !matches!(op, Op::Range | Op::RangeInclusive | Op::SetSubsets)
}

/// An operation as it is written.
fn applied(op: Op, operands: &[impl AsRef<str>]) -> String {
    let operands: Vec<&str> = operands.iter().map(AsRef::as_ref).collect();
    let (first, rest) = (operands[0], operands[1..].join(", "));
    match op.info().surface {
        Surface::Method(name) | Surface::Mutator(name) => format!("{first}.{name}({rest})"),
        Surface::Property(name) => format!("{first}.{name}"),
        Surface::Function(name) => format!("{name}({})", operands.join(", ")),
        Surface::Operator("[]") => format!("{first}[{rest}]"),
        Surface::Operator(sign) if rest.is_empty() => format!("({sign}{first})"),
        Surface::Operator(sign) => format!("({first} {sign} {rest})"),
        Surface::Internal => internal(op, &operands),
    }
}

/// An expression that is lowered to an operation without a syntax of its own.
fn internal(op: Op, operands: &[&str]) -> String {
    let first = operands[0];
    match op {
        Op::ListSet => format!("replaced({})", operands.join(", ")),
        Op::ListMax => format!("max(x for x in {first})"),
        Op::ListMin => format!("min(x for x in {first})"),
        Op::SetOf => format!("set[x for x in {first}]"),
        Op::SetToList => format!("[x for x in {first}]"),
        Op::MapOf => format!("map[k: v for (k, v) in {first}]"),
        Op::MapToList => format!("[(k, v) for (k, v) in {first}]"),
        _ => panic!(
            "{op:?} is not in the program of all operations: write an expression that is lowered to it here"
        ),
    }
}

/// What is done with values of a type besides passing them on.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Form {
    Bool,
    Option,
    List,
    Set,
    Map,
    Plain,
}

/// A type of a signature, as programs write it.
#[derive(Clone, Debug, PartialEq)]
struct Type {
    name: String,
    form: Form,
    /// Values that matter: the first is the plainest, the last has something in it.
    values: Vec<String>,
}

trait Instance {
    /// The type, with these in the place of `A` and `B`.
    fn instance(&self, generic: [SigTy; 2]) -> Type;
}

impl Instance for SigTy {
    fn instance(&self, generic: [SigTy; 2]) -> Type {
        let of = |ty: &Self| ty.instance(generic);
        let (name, form, values): (String, Form, Vec<String>) = match self {
            Self::Bool => ("bool".into(), Form::Bool, ["false", "true"].map(str::to_owned).into()),
            Self::Int => {
                let values = ["0", LEAST, "(-1)", "1", "2", "9223372036854775807"];
                ("int".into(), Form::Plain, values.map(str::to_owned).into())
            }
            Self::Str => {
                ("string".into(), Form::Plain, ["\"\"", "\"b\"", "\"äö\""].map(str::to_owned).into())
            }
            Self::Node => ("Node".into(), Form::Plain, ["Main", "Other[1]"].map(str::to_owned).into()),
            Self::A => return of(&generic[0]),
            Self::B => return of(&generic[1]),
            Self::List(item) => {
                let Type { name, values, .. } = of(item);
                let (x, y) = (&values[0], &values[1]);
                (
                    format!("List<{name}>"),
                    Form::List,
                    vec!["[]".into(), format!("[{y}]"), format!("[{x}, {y}, {x}]")],
                )
            }
            Self::Set(item) => {
                let Type { name, values, .. } = of(item);
                let (x, y) = (&values[0], &values[1]);
                (
                    format!("Set<{name}>"),
                    Form::Set,
                    vec!["set[]".into(), format!("set[{y}]"), format!("set[{x}, {y}]")],
                )
            }
            Self::Map(key, value) => {
                let (key, value) = (of(key), of(value));
                let (x, y) = (&key.values[0], &key.values[1]);
                let (v, w) = (&value.values[0], &value.values[1]);
                let values =
                    vec!["map[]".into(), format!("map[{y}: {w}]"), format!("map[{x}: {v}, {y}: {w}]")];
                (format!("Map<{}, {}>", key.name, value.name), Form::Map, values)
            }
            Self::Option(item) => {
                let Type { name, values, .. } = of(item);
                (format!("Option<{name}>"), Form::Option, vec!["None".into(), format!("Some({})", values[1])])
            }
            Self::Pair(a, b) => {
                let (a, b) = (of(a), of(b));
                let pair = |at: usize| format!("({}, {})", a.values[0], b.values[at]);
                (format!("({}, {})", a.name, b.name), Form::Plain, vec![pair(0), pair(1)])
            }
        };
        Type { name, form, values }
    }
}
