//! Exhaustiveness and reachability of patterns, with the algorithm of L. Maranget, "Warnings for pattern matching"
//! (JFP 2007).

mod earlier;

pub(crate) use earlier::Earlier;

use super::infer::subst;
use crate::check::Checker;
use crate::check::resolve::suggest::listed;
use crate::hir::{CtorRef, Expr, Members, Pattern, PatternKind, Program, Ty};
use rustc_hash::FxHashMap;
use smol_str::SmolStr;
use verdi_diagnostics::{Diagnostic, codes};

/// A pattern without variables.
#[derive(Clone, Debug, PartialEq)]
enum Pat {
    Any,
    Con(Con, Vec<Pat>),
    Or(Vec<Pat>),
}

/// The outermost constructor of a value. A list is `Nil` or `Cons`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Con {
    Bool(bool),
    Int(i64),
    Str(SmolStr),
    Ctor(CtorRef),
    Tuple,
    Nil,
    Cons,
}

/// The most steps for one question. Beyond it the patterns are accepted.
const WORK_MAX: u32 = 100_000;

struct Matrix<'m> {
    program: &'m Program,
    /// The declarations of the messages, inputs and outputs that patterns can name.
    members: Option<&'m Members>,
    work: u32,
}

impl<'m> Matrix<'m> {
    fn of(checker: &'m Checker<'_>) -> Self {
        Self { program: &checker.program, members: checker.members(checker.pattern_owner), work: WORK_MAX }
    }

    /// The number of constructors of a type; `None` if there are too many to list.
    fn form_count(&self, ty: &Ty) -> Option<usize> {
        let members = self.members;
        Some(match ty {
            Ty::Tuple(_) => 1,
            Ty::Bool | Ty::List(_) | Ty::Event => 2,
            Ty::Data(id, _) => self.program.types[*id].ctors.len(),
            // The requests and answers of calls are messages too, and have no patterns.
            Ty::Message => members.filter(|members| members.calls.is_empty())?.messages.len(),
            Ty::Input => members?.inputs.len(),
            Ty::Output => members?.outputs.len(),
            _ => return None,
        })
    }

    /// The types of the fields of a constructor of a type.
    fn fields_of(&self, con: &Con, ty: &Ty) -> Vec<Ty> {
        let declared = |ctor: &CtorRef| {
            let variant = self.program.variant(self.members, *ctor);
            variant.into_iter().flat_map(|variant| &variant.fields).map(|(_, ty)| ty)
        };
        match (con, ty) {
            (Con::Tuple, Ty::Tuple(parts)) => parts.clone(),
            (Con::Cons, Ty::List(t)) => vec![t.as_ref().clone(), ty.clone()],
            (Con::Ctor(CtorRef::Event(0)), Ty::Event) => vec![Ty::Node, Ty::Caller, Ty::Input],
            (Con::Ctor(CtorRef::Event(_)), Ty::Event) => vec![Ty::Node, Ty::Caller, Ty::Output],
            (Con::Ctor(ctor), Ty::Data(id, args)) => {
                let params = &self.program.types[*id].params;
                let map: Vec<_> = params.iter().copied().zip(args.iter().cloned()).collect();
                declared(ctor).map(|ty| subst(ty, &map)).collect()
            }
            (Con::Ctor(ctor), Ty::Message | Ty::Input | Ty::Output) => declared(ctor).cloned().collect(),
            _ => Vec::new(),
        }
    }

    /// A witness that `row` is useful: values of these types that it matches and no row of `rows` does.
    fn useful(&mut self, rows: &[Vec<Pat>], row: &[Pat], types: &[Ty]) -> Option<Vec<Pat>> {
        self.work = self.work.saturating_sub(1 + rows.len() as u32);
        if self.work == 0 {
            return None;
        }
        let (Some(first), Some(ty)) = (row.first(), types.first()) else {
            return rows.is_empty().then(Vec::new);
        };
        match first {
            Pat::Or(alternatives) => alternatives.iter().find_map(|alternative| {
                let mut row = row.to_vec();
                row[0] = alternative.clone();
                self.useful(rows, &row, types)
            }),
            Pat::Con(con, _) => {
                let fields = self.fields_of(con, ty);
                self.useful_with(rows, row, types, con, &fields)
            }
            Pat::Any => self.useful_any(rows, row, types, ty),
        }
    }

    fn useful_with<'r>(
        &mut self,
        rows: impl IntoIterator<Item = &'r Vec<Pat>>,
        row: &[Pat],
        types: &[Ty],
        con: &Con,
        fields: &[Ty],
    ) -> Option<Vec<Pat>> {
        let rows: Vec<Vec<Pat>> =
            rows.into_iter().flat_map(|row| specialise(row, con, fields.len())).collect();
        let row = specialise(row, con, fields.len()).into_iter().next()?;
        let mut inner = fields.to_vec();
        inner.extend_from_slice(&types[1..]);
        let mut witness = self.useful(&rows, &row, &inner)?;
        let rest = witness.split_off(fields.len().min(witness.len()));
        let mut result = vec![Pat::Con(con.clone(), witness)];
        result.extend(rest);
        Some(result)
    }

    fn useful_any(&mut self, rows: &[Vec<Pat>], row: &[Pat], types: &[Ty], ty: &Ty) -> Option<Vec<Pat>> {
        let mut used = Heads::default();
        rows.iter().for_each(|row| heads(&row[0], row, &mut used));
        let count = self.form_count(ty);
        let forms = || (0..count.unwrap_or(0)).map(|at| form(ty, at as u32));
        let missing = forms().find(|con| !used.contains_key(con));
        if count.is_some() && missing.is_none() {
            let open: Vec<&Vec<Pat>> = rows.iter().filter(|row| !default_rows(row).is_empty()).collect();
            return forms().find_map(|con| {
                let rows = used[&con].iter().chain(&open).copied();
                self.useful_with(rows, row, types, &con, &self.fields_of(&con, ty))
            });
        }
        let defaults: Vec<Vec<Pat>> = rows.iter().flat_map(|row| default_rows(row)).collect();
        let rest = self.useful(&defaults, &row[1..], &types[1..])?;
        let head = match missing {
            Some(con) if !used.is_empty() => {
                let fields = vec![Pat::Any; self.fields_of(&con, ty).len()];
                Pat::Con(con, fields)
            }
            _ if *ty == Ty::Int && !used.is_empty() => Pat::Con(unused_int(&used), vec![]),
            _ => Pat::Any,
        };
        let mut witness = vec![head];
        witness.extend(rest);
        Some(witness)
    }

    fn show(&self, pat: &Pat) -> String {
        match pat {
            Pat::Any | Pat::Or(_) => "_".into(),
            Pat::Con(con, args) => self.show_con(con, args),
        }
    }

    fn show_con(&self, con: &Con, args: &[Pat]) -> String {
        let list = |args: &[Pat]| args.iter().map(|arg| self.show(arg)).collect::<Vec<_>>().join(", ");
        match con {
            Con::Bool(b) => b.to_string(),
            Con::Int(i) => i.to_string(),
            Con::Str(s) => format!("{s:?}"),
            Con::Tuple => format!("({})", list(args)),
            Con::Nil => "[]".into(),
            Con::Cons => self.show_list(args),
            Con::Ctor(ctor) => {
                let name = match ctor {
                    CtorRef::Event(0) => "Event.Input".into(),
                    CtorRef::Event(_) => "Event.Output".into(),
                    _ => self
                        .program
                        .variant(self.members, *ctor)
                        .map(|v| v.name.to_string())
                        .unwrap_or_default(),
                };
                if args.is_empty() { name } else { format!("{name}({})", list(args)) }
            }
        }
    }

    fn show_list(&self, args: &[Pat]) -> String {
        let mut parts = Vec::new();
        let mut args = args;
        while let [head, tail] = args {
            parts.push(self.show(head));
            match tail {
                Pat::Con(Con::Cons, more) => args = more,
                Pat::Con(Con::Nil, _) => break,
                _ => {
                    parts.push("..".into());
                    break;
                }
            }
        }
        format!("[{}]", parts.join(", "))
    }
}

/// The constructor at a position of a type that has a [`Matrix::form_count`].
fn form(ty: &Ty, at: u32) -> Con {
    match ty {
        Ty::Bool => Con::Bool(at == 1),
        Ty::List(_) if at == 0 => Con::Nil,
        Ty::List(_) => Con::Cons,
        Ty::Data(id, _) => Con::Ctor(CtorRef::Data(*id, at)),
        Ty::Message => Con::Ctor(CtorRef::Message(at)),
        Ty::Input => Con::Ctor(CtorRef::Input(at)),
        Ty::Output => Con::Ctor(CtorRef::Output(at)),
        Ty::Event => Con::Ctor(CtorRef::Event(at)),
        _ => Con::Tuple,
    }
}

/// The least natural number that is not among these constructors.
fn unused_int(used: &Heads<'_>) -> Con {
    let free = (0..).map(Con::Int).find(|con| !used.contains_key(con));
    free.unwrap_or(Con::Int(0))
}

/// `pat` with integers replaced by wildcards: one missing integer represents all others.
fn any_int(pat: Pat) -> Pat {
    match pat {
        Pat::Con(Con::Int(_), _) => Pat::Any,
        Pat::Con(con, args) => Pat::Con(con, args.into_iter().map(any_int).collect()),
        other => other,
    }
}

/// Rows by the outermost constructors that their first patterns name.
type Heads<'r> = FxHashMap<Con, Vec<&'r Vec<Pat>>>;

/// Adds a row under the outermost constructors of its first pattern.
fn heads<'r>(pat: &Pat, row: &'r Vec<Pat>, into: &mut Heads<'r>) {
    match pat {
        Pat::Any => {}
        Pat::Con(con, _) => {
            let rows = into.entry(con.clone()).or_default();
            if !rows.last().is_some_and(|last| std::ptr::eq(*last, row)) {
                rows.push(row);
            }
        }
        Pat::Or(alternatives) => alternatives.iter().for_each(|pat| heads(pat, row, into)),
    }
}

/// Specialisation: what is left of a row if its first value has the constructor `con`.
fn specialise(row: &[Pat], con: &Con, arity: usize) -> Vec<Vec<Pat>> {
    let with = |fields: Vec<Pat>| {
        let mut new = fields;
        new.extend_from_slice(&row[1..]);
        vec![new]
    };
    match &row[0] {
        Pat::Any => with(vec![Pat::Any; arity]),
        Pat::Con(known, args) if known == con => {
            let mut args = args.clone();
            args.resize(arity, Pat::Any);
            with(args)
        }
        Pat::Con(..) => Vec::new(),
        Pat::Or(alternatives) => alternatives
            .iter()
            .flat_map(|alternative| {
                let mut row = row.to_vec();
                row[0] = alternative.clone();
                specialise(&row, con, arity)
            })
            .collect(),
    }
}

/// The default matrix: what is left of a row if its first value has a constructor that no row names.
fn default_rows(row: &[Pat]) -> Vec<Vec<Pat>> {
    match &row[0] {
        Pat::Any => vec![row[1..].to_vec()],
        Pat::Con(..) => Vec::new(),
        Pat::Or(alternatives) => alternatives
            .iter()
            .flat_map(|alternative| {
                let mut row = row.to_vec();
                row[0] = alternative.clone();
                default_rows(&row)
            })
            .collect(),
    }
}

/// A pattern without its variables; `None` if it contains an error.
fn strip(pattern: &Pattern) -> Option<Pat> {
    let all = |ps: &[Pattern]| ps.iter().map(strip).collect::<Option<Vec<Pat>>>();
    Some(match &pattern.kind {
        PatternKind::Wildcard | PatternKind::Bind(_) => Pat::Any,
        PatternKind::Int(i) => Pat::Con(Con::Int(*i), vec![]),
        PatternKind::Bool(b) => Pat::Con(Con::Bool(*b), vec![]),
        PatternKind::Str(s) => Pat::Con(Con::Str(s.clone()), vec![]),
        PatternKind::Ctor(ctor, ps) => Pat::Con(Con::Ctor(*ctor), all(ps)?),
        PatternKind::Tuple(ps) => Pat::Con(Con::Tuple, all(ps)?),
        PatternKind::List(ps, rest) => {
            let end = if rest.is_some() { Pat::Any } else { Pat::Con(Con::Nil, vec![]) };
            all(ps)?.into_iter().rev().fold(end, |tail, head| Pat::Con(Con::Cons, vec![head, tail]))
        }
        PatternKind::Or(ps) => Pat::Or(all(ps)?),
        PatternKind::Error => return None,
    })
}

/// The most values that are found which no pattern matches.
const MISSING_MAX: usize = 20;

/// The most of them that a message names.
const NAMED_MAX: usize = 4;

/// Something that no pattern matches.
struct Missing {
    /// A value.
    value: String,
    /// A pattern for it and all like it, with other numbers in it.
    pattern: String,
}

/// What of a type no pattern matches.
fn uncovered(checker: &Checker<'_>, ty: &Ty, patterns: &[Pat]) -> Vec<Missing> {
    let mut rows: Vec<Vec<Pat>> = patterns.iter().map(|pat| vec![pat.clone()]).collect();
    let mut found = Vec::new();
    let mut matrix = Matrix::of(checker);
    while found.len() < MISSING_MAX {
        let Some(witness) = matrix.useful(&rows, &[Pat::Any], std::slice::from_ref(ty)) else { break };
        let Some(first) = witness.into_iter().next() else { break };
        let value = matrix.show(&first);
        let all = any_int(first);
        found.push(Missing { value, pattern: matrix.show(&all) });
        rows.push(vec![all]);
    }
    found
}

/// Whether some patterns together match every value of the input at a position. In doubt, they do not.
pub(crate) fn cover_input(program: &Program, members: &Members, patterns: &[&Pattern], input: u32) -> bool {
    let rows: Vec<Vec<Pat>> = patterns.iter().filter_map(|pattern| Some(vec![strip(pattern)?])).collect();
    let any_value = Pat::Con(Con::Ctor(CtorRef::Input(input)), Vec::new());

    let mut matrix = Matrix { program, members: Some(members), work: WORK_MAX };
    matrix.useful(&rows, &[any_value], &[Ty::Input]).is_none() && matrix.work > 0
}

/// Reports missing cases and unreachable arms of a `match`.
pub(crate) fn check_match(checker: &mut Checker<'_>, whole: &Expr, subject: &Expr, patterns: &[&Pattern]) {
    let (span, ty) = (subject.span, &subject.ty);
    let Some(pats) = patterns.iter().map(|pattern| strip(pattern)).collect::<Option<Vec<Pat>>>() else {
        return;
    };
    if *ty == Ty::Error {
        return;
    }
    let missing = uncovered(checker, ty, &pats);
    if !missing.is_empty() {
        let shown = listed(missing.iter().take(NAMED_MAX).map(|missing| missing.value.as_str()));
        let message = format!("this `match` does not cover {shown}");
        let report = Diagnostic::error(codes::V0310, span, message).note("`_ => …` covers everything else");
        let patterns: Vec<String> = missing.into_iter().map(|missing| missing.pattern).collect();
        checker.report(checker.with_arms(report, whole.span, &whole.ty, &patterns));
    }
    let mut earlier = Earlier::default();
    for (at, pattern) in patterns.iter().enumerate() {
        if shadowing(checker, ty, &[&earlier], pattern).is_none() {
            earlier.add(at, pattern);
        } else {
            checker.report(
                Diagnostic::warning(codes::V0605, pattern.span, "this arm is never reached")
                    .label("the arms before this one match every such value"),
            );
        }
    }
}

/// If earlier patterns match everything that `pattern` does: the position of the first that may match some of it.
pub(crate) fn shadowing(
    checker: &Checker<'_>,
    ty: &Ty,
    earlier: &[&Earlier],
    pattern: &Pattern,
) -> Option<usize> {
    let first_over = |pat: Pat| {
        let near: Vec<&(usize, Pat)> = earlier.iter().flat_map(|earlier| earlier.near(&pat)).collect();
        let first = near.iter().map(|(at, _)| *at).min()?;
        let rows: Vec<Vec<Pat>> = near.iter().map(|(_, pat)| vec![pat.clone()]).collect();
        let mut matrix = Matrix::of(checker);
        (matrix.useful(&rows, &[pat], std::slice::from_ref(ty)).is_none() && matrix.work > 0).then_some(first)
    };
    let firsts: Option<Vec<usize>> = alternatives(strip(pattern)?).into_iter().map(first_over).collect();
    firsts?.into_iter().min()
}

/// The outermost alternatives of a pattern.
fn alternatives(pat: Pat) -> Vec<Pat> {
    match pat {
        Pat::Or(all) => all.into_iter().flat_map(alternatives).collect(),
        pat => vec![pat],
    }
}

/// Warns about an `if let` or `let … else` whose pattern matches every value.
pub(crate) fn check_if_let(checker: &mut Checker<'_>, pattern: &Pattern, ty: &Ty) {
    let Some(pat) = strip(pattern) else { return };
    if *ty != Ty::Error && uncovered(checker, ty, &[pat]).is_empty() {
        checker.report(
            Diagnostic::warning(codes::V0605, pattern.span, "this pattern matches every value")
                .note("use a plain `let` instead"),
        );
    }
}

/// Reports a pattern of a `let` or `for` that does not match every value.
pub(crate) fn check_irrefutable(checker: &mut Checker<'_>, pattern: &Pattern, what: &str) {
    let Some(report) = refutation(checker, pattern, what) else { return };
    let written = checker.text_of(pattern.span);
    checker.report(report.note(format!(
        "destructure the value with `let {written} = value else {{ … }}`, `if let` or `match`"
    )));
}

/// The error for the pattern of `what`, if there is a value that it does not match.
pub(crate) fn refutation(checker: &mut Checker<'_>, pattern: &Pattern, what: &str) -> Option<Diagnostic> {
    let pat = strip(pattern).filter(|_| pattern.ty != Ty::Error)?;
    let missing = uncovered(checker, &pattern.ty, &[pat]);
    let value = &missing.first()?.value;
    let message = format!("the pattern of {what} must match every value, but `{value}` is not matched");
    Some(Diagnostic::error(codes::V0311, pattern.span, message))
}
