//! The texts of a `program`, and the names in braces that they contain.

use crate::build;
use crate::check::body::BodyChecker;
use crate::check::body::build::make;
use crate::check::resolve::suggest::{did_you_mean, listed};
use crate::hir::{Code, ExprKind, Hole, Piece, Template};
use smol_str::SmolStr;
use std::ops::Range;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

/// Where a text stands. That decides which names it knows besides variables, parameters and `index`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Setting {
    /// A command or a variable of its environment: `port`, and the nodes.
    Process,
    /// The command of a timer: `chosen`.
    Timer,
    /// A line of a log: `self`.
    Log,
    /// A line of a log with a message: `self`, `from` and `to`.
    LoggedMessage,
    /// A line of a log with an input or an output: `self` and `caller`.
    LoggedRequest,
    /// The rule `key`: `self` and `key`.
    LoggedKey,
    /// Any other line.
    Line,
}

impl Setting {
    /// The words that are holes only here, apart from those of a process.
    fn own_names(self) -> &'static [&'static str] {
        match self {
            Self::Timer => &["chosen"],
            Self::Log => &["self"],
            Self::LoggedMessage => &["self", "from", "to"],
            Self::LoggedRequest => &["self", "caller"],
            Self::LoggedKey => &["self", "key"],
            Self::Process | Self::Line => &[],
        }
    }
}

/// What stands between the braces of a hole: `#name`, or `name[index].port`.
struct Written<'t> {
    name: &'t str,
    is_generated: bool,
    index: Option<u32>,
    is_port: bool,
}

impl<'t> Written<'t> {
    /// `None` if the braces are text.
    fn read(inside: &'t str, setting: Setting) -> Option<Self> {
        let generated = inside.strip_prefix('#');
        let mut written = Self {
            name: generated.unwrap_or(inside),
            is_generated: generated.is_some(),
            index: None,
            is_port: false,
        };
        if setting == Setting::Process && inside.starts_with(|c: char| c.is_ascii_uppercase()) {
            if let Some(node) = written.name.strip_suffix(".port") {
                written.name = node;
                written.is_port = true;
            }
            if let Some((kind, index)) = written.name.strip_suffix(']').and_then(|it| it.split_once('[')) {
                written.name = kind;
                written.index = Some(index.parse().ok()?);
            }
        }
        let is_name = written.name.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
            && written.name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
        is_name.then_some(written)
    }
}

/// The holes of a string, with their braces. `${NAME}` reads the environment in a command, and in a message
/// of HTTP that `is_sent`. There, `${amount}` is a dollar sign and a value.
fn holes(text: &str, setting: Setting, is_sent: bool) -> impl Iterator<Item = (Range<usize>, Written<'_>)> {
    text.match_indices('{').filter_map(move |(open, _)| {
        let close = open + 1 + text[open + 1..].find(['{', '}'])?;
        let is_capital = text[open + 1..].starts_with(|c: char| c.is_ascii_uppercase());
        let is_of_shell =
            (setting == Setting::Process || is_sent && is_capital) && text[..open].ends_with('$');
        let written = Written::read(&text[open + 1..close], setting)?;
        (text[close..].starts_with('}') && !is_of_shell).then_some((open..close + 1, written))
    })
}

impl BodyChecker<'_, '_> {
    /// Resolves the holes of a text. The parameters that it reads are added to `parameters`.
    pub(crate) fn template(
        &mut self,
        text: &ast::Text,
        (setting, is_sent): (Setting, bool),
        parameters: &mut Vec<Code>,
    ) -> Template {
        let mut pieces = Vec::new();
        let mut plain = String::new();
        for (string, span) in &text.strings {
            let source = &self.checker.sources[self.env.module].text[span.start as usize..span.end as usize];
            let mut end = 0;
            let mut source_end = 0;
            for (range, written) in holes(string, setting, is_sent) {
                plain.push_str(&string[end..range.start]);
                end = range.end;
                // Escapes can spell a hole that the source does not show.
                let found = source[source_end..].find(&string[range.clone()]).map(|at| source_end + at);
                source_end = found.map_or(source_end, |at| at + range.len());
                let place = found.map_or(*span, |at| {
                    let start = span.start + (at + 1 + usize::from(written.is_generated)) as u32;
                    Span { start, end: start + written.name.len() as u32, ..*span }
                });
                if let Some(hole) = self.hole(&written, place, setting, parameters) {
                    pieces.extend([Piece::Text(std::mem::take(&mut plain)), Piece::Hole(hole)]);
                }
            }
            plain.push_str(&string[end..]);
        }
        pieces.push(Piece::Text(plain));
        pieces
    }

    fn hole(
        &mut self,
        written: &Written<'_>,
        place: Span,
        setting: Setting,
        parameters: &mut Vec<Code>,
    ) -> Option<Hole> {
        let name = written.name;
        if let Some(local) = self.find_local(name) {
            self.checker.refer(place, self.locals[local].span);
            return Some(if written.is_generated {
                Hole::Generated(local, name.into())
            } else {
                Hole::Variable(local)
            });
        }
        let found = match (name, setting) {
            _ if written.is_generated => None,
            ("port", Setting::Process) => Some(Hole::Port),
            ("chosen", Setting::Timer) => Some(Hole::Chosen),
            ("self", _) if setting.own_names().contains(&name) => Some(Hole::Writer),
            ("key", Setting::LoggedKey) => Some(Hole::Key),
            ("caller", Setting::LoggedRequest) => {
                self.parameter(name, place, parameters).or(Some(Hole::Caller))
            }
            ("from", Setting::LoggedMessage) => Some(Hole::Sender),
            ("to", Setting::LoggedMessage) => Some(Hole::Receiver),
            ("index", _) => Some(Hole::Index),
            _ => self.parameter(name, place, parameters).or_else(|| self.address(written, place, setting)),
        };
        if found.is_none() {
            self.unknown_hole(written, place, setting);
        }
        found
    }

    fn parameter(&mut self, name: &str, place: Span, parameters: &mut Vec<Code>) -> Option<Hole> {
        let declared = self.checker.value_params(self.env.owner);
        let at = declared.iter().position(|param| param.name == name)?;
        let declaration = declared[at].span;
        parameters.push(build::code(make(place, declared[at].ty.clone(), ExprKind::Param(at as u32))));
        self.checker.refer(place, declaration);
        self.checker.used.params.insert((self.env.owner, at as u32));
        Some(Hole::Parameter(parameters.len() - 1))
    }

    fn address(&mut self, written: &Written<'_>, place: Span, setting: Setting) -> Option<Hole> {
        let kinds = &self.checker.members(self.env.owner).filter(|_| setting == Setting::Process)?.kinds;
        let (kind, declared) = kinds.iter().find(|(_, kind)| kind.name == written.name)?;
        let is_ambiguous = declared.count.is_some() && written.index.is_none();
        self.checker.refer(place, declared.span);
        if is_ambiguous {
            let report =
                Diagnostic::error(codes::V0531, place, format!("`{}` has several nodes", written.name));
            self.report(report.fix(format!("name one: `{{{}[0]}}`", written.name), place.after(), "[0]"));
        }
        Some(Hole::Address { kind, index: written.index.unwrap_or(0), is_port: written.is_port })
    }

    fn unknown_hole(&mut self, written: &Written<'_>, place: Span, setting: Setting) {
        let mut known: Vec<SmolStr> = self.scopes.iter().flat_map(|scope| scope.keys().cloned()).collect();
        if !written.is_generated {
            if setting == Setting::Process {
                known.push("port".into());
                let kinds = self.checker.members(self.env.owner).into_iter().flat_map(|it| it.kinds.values());
                known.extend(kinds.map(|kind| kind.name.clone()));
            }
            known.extend(setting.own_names().iter().copied().map(SmolStr::from));
            known.extend(self.checker.value_params(self.env.owner).iter().map(|param| param.name.clone()));
            known.push("index".into());
        }
        let names = || known.iter().map(SmolStr::as_str);
        let report =
            Diagnostic::error(codes::V0531, place, format!("there is no `{}` in this rule", written.name));
        let report = did_you_mean(report, place, written.name, names()).note(match known.is_empty() {
            true => "bind it in the pattern before `=`".to_owned(),
            false => format!("a string here can contain {}", listed(names())),
        });
        self.report(
            report
                .note("braces are literal text if a space follows the opening brace, or if `++` splits them"),
        );
    }
}
