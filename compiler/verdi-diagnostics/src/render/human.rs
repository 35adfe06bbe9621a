use super::excerpt::Excerpt;
use super::{Paint, Style, printable, wrap};
use crate::{Diagnostic, FileId, Files, Label, Severity, Span};
use ariadne::{CharSet, Color, Config, IndexType, ReportKind, Source};

/// The maximum number of diagnostics to show. Further ones are only counted.
const SHOWN_MAX: usize = 60;

/// The maximum number of labels of a diagnostic.
const LABELS_MAX: usize = 12;

/// Renders diagnostics with the labelled lines of the source, 100 columns wide.
pub fn human(files: &Files, diagnostics: &[Diagnostic], color: bool) -> String {
    human_styled(files, diagnostics, &Style { color, ..Style::PLAIN })
}

/// Renders diagnostics with the labelled lines of the source. If there are too many, the report ends in the number of those
/// that it does not show.
pub fn human_styled(files: &Files, diagnostics: &[Diagnostic], style: &Style) -> String {
    let mut out = String::new();
    for diagnostic in diagnostics.iter().take(SHOWN_MAX) {
        one(&mut out, files, diagnostic, style);
        out.push('\n');
    }
    let hidden = diagnostics.len().saturating_sub(SHOWN_MAX);
    if hidden > 0 {
        let rest = summary(&diagnostics[SHOWN_MAX..]);
        out.push_str(&style.paint(Paint::Faint, &format!("and {rest} more, which are not shown")));
        out.push_str("\n\n");
    }
    out
}

/// The numbers by severity, such as `2 errors, 1 warning`, or `no problems`.
pub fn summary(diagnostics: &[Diagnostic]) -> String {
    let count = |severity| diagnostics.iter().filter(|d| d.severity == severity).count();
    let parts: Vec<String> =
        [(Severity::Error, "error"), (Severity::Warning, "warning"), (Severity::Note, "note")]
            .into_iter()
            .filter_map(|(severity, word)| match count(severity) {
                0 => None,
                1 => Some(format!("1 {word}")),
                n => Some(format!("{n} {word}s")),
            })
            .collect();
    if parts.is_empty() { "no problems".to_owned() } else { parts.join(", ") }
}

fn one(out: &mut String, files: &Files, diagnostic: &Diagnostic, style: &Style) {
    let (word, paint) = match diagnostic.severity {
        Severity::Error => ("error", Paint::Bad),
        Severity::Warning => ("warning", Paint::Doubt),
        Severity::Note => ("note", Paint::Help),
    };
    let head = format!("{word}[{}]", diagnostic.code);
    let message = &diagnostic.message;
    for (i, line) in wrap(&format!("{head}: {message}"), style.width).iter().enumerate() {
        let line = match line.strip_prefix(&head) {
            Some(rest) if i == 0 => style.paint(paint, &head) + &style.paint(Paint::Strong, rest),
            _ => style.paint(Paint::Strong, line),
        };
        out.push_str(&line);
        out.push('\n');
    }
    let body = excerpt(files, diagnostic, style).unwrap_or_else(|| plain_place(files, diagnostic));
    with_notes(out, &body, diagnostic, style);
}

/// The place and label of a diagnostic whose source cannot be shown.
fn plain_place(files: &Files, diagnostic: &Diagnostic) -> String {
    let span = diagnostic.primary.span;
    let (line, column) = files.position(span.file, span.start);
    let name = printable(files.name(span.file)).into_owned();
    let place = if files.text(span.file).is_empty() { name } else { format!("{name}:{line}:{column}") };
    let label = printable(&diagnostic.primary.text);
    format!("  --> {place}\n{}", if label.is_empty() { String::new() } else { format!("      {label}\n") })
}

/// The excerpts of all labelled files, rendered by ariadne. Its first line, the message, is removed: ariadne does not wrap it,
/// so [`one`] writes the message instead.
fn excerpt(files: &Files, diagnostic: &Diagnostic, style: &Style) -> Option<String> {
    // The file is empty or could not be read.
    if files.text(diagnostic.primary.span.file).is_empty() {
        return None;
    }
    let labels = ordered_labels(files, diagnostic);
    let mut by_file: Vec<FileId> = labels.iter().map(|(label, _)| label.span.file).collect();
    by_file.dedup();
    let mut sources = Vec::new();
    let mut renames = Vec::new();
    let mut drawn = Vec::new();
    let mut primary = None;
    for &file in &by_file {
        let here: Vec<&(&Label, bool)> = labels.iter().filter(|(label, _)| label.span.file == file).collect();
        let spans: Vec<Span> = here.iter().map(|(label, _)| label.span).collect();
        let shown = Excerpt::new(files, file, &spans, style.width.saturating_sub(10))?;
        let name = printable(files.name(file)).into_owned();
        for (place, (label, is_primary)) in shown.places.iter().zip(&here) {
            renames.push((
                format!("{name}:{}:{} ", place.line, place.shown_column),
                format!("{name}:{}:{} ", place.line, place.column),
            ));
            if *is_primary {
                primary = Some((name.clone(), place.chars.clone()));
            }
            drawn.push(label_of((name.clone(), place.chars.clone()), label, *is_primary, diagnostic, style));
        }
        sources.push((name, Source::from(shown.text)));
    }
    let config = Config::new()
        .with_color(style.color)
        .with_index_type(IndexType::Char)
        .with_char_set(if style.ascii { CharSet::Ascii } else { CharSet::Unicode });
    let report = ariadne::Report::build(ReportKind::Error, primary?).with_config(config).with_labels(drawn);
    let mut bytes = Vec::new();
    report.finish().write(Cache(sources), &mut bytes).ok()?;
    let text = String::from_utf8(bytes).ok()?;
    let mut body = text.split_once('\n')?.1.to_owned();
    for (from, to) in renames {
        if from != to {
            body = body.replacen(&from, &to, 1);
        }
    }
    Some(body)
}

/// The labels, sorted by file and line, starting with the file of the primary label. The flag marks the primary label. With
/// unsorted labels, ariadne shows a file several times.
fn ordered_labels<'a>(files: &Files, diagnostic: &'a Diagnostic) -> Vec<(&'a Label, bool)> {
    let known = |label: &&Label| (label.span.file.0 as usize) < files.ids().count();
    let mut labels: Vec<(&Label, bool)> = std::iter::once((&diagnostic.primary, true))
        .chain(diagnostic.secondary.iter().filter(known).take(LABELS_MAX).map(|label| (label, false)))
        .collect();
    let home = diagnostic.primary.span.file;
    labels.sort_by_key(|(label, _)| {
        let Span { file, start, end } = label.span;
        (file != home, file, files.position(file, start).0, start, end)
    });
    labels
}

type Place = (String, std::ops::Range<usize>);

fn label_of(
    place: Place,
    label: &Label,
    is_primary: bool,
    diagnostic: &Diagnostic,
    style: &Style,
) -> ariadne::Label<Place> {
    let color = match (is_primary, diagnostic.severity) {
        (false, _) | (_, Severity::Note) => Color::Blue,
        (_, Severity::Warning) => Color::Yellow,
        (_, Severity::Error) => Color::Red,
    };
    let mut drawn = ariadne::Label::new(place).with_priority(i32::from(is_primary));
    if style.color {
        drawn = drawn.with_color(color);
    }
    // Ariadne underlines only labels with a message.
    drawn.with_message(printable(if label.text.is_empty() { "here" } else { &label.text }))
}

struct Cache(Vec<(String, Source<String>)>);

impl ariadne::Cache<String> for Cache {
    type Storage = String;

    fn fetch(&mut self, id: &String) -> Result<&Source<String>, impl std::fmt::Debug> {
        self.0
            .iter()
            .find(|(name, _)| name == id)
            .map(|(_, source)| source)
            .ok_or("a file of another session")
    }

    fn display<'a>(&self, id: &'a String) -> Option<impl std::fmt::Display + 'a> {
        Some(id)
    }
}

/// Inserts notes and fixes before the last line of the excerpt.
fn with_notes(out: &mut String, body: &str, diagnostic: &Diagnostic, style: &Style) {
    let lines: Vec<&str> = body.lines().map(str::trim_end).collect();
    let tail = lines.last().copied().filter(|line| line.contains(['─', '-']) && lines.len() > 1);
    let indent = tail.map_or(2, |line| line.matches(['─', '-']).count());
    let bar = if tail.is_none() {
        " "
    } else if style.ascii {
        "|"
    } else {
        "│"
    };
    let margin = format!("{}{} ", " ".repeat(indent), style.paint(Paint::Faint, bar));
    for line in &lines[..lines.len() - usize::from(tail.is_some())] {
        out.push_str(line);
        out.push('\n');
    }
    let notes = diagnostic.notes.iter().map(|note| ("note", note.as_str()));
    let fixes = diagnostic.fix.iter().map(|fix| ("help", fix.help.as_str()));
    for (i, (word, text)) in notes.chain(fixes).enumerate() {
        if i == 0 && tail.is_some() {
            out.push_str(margin.trim_end());
            out.push('\n');
        }
        for (i, line) in wrap(text, style.width.saturating_sub(indent + 8)).iter().enumerate() {
            let head =
                if i == 0 { style.paint(Paint::Help, &format!("{word}:")) } else { "     ".to_owned() };
            out.push_str(&format!("{margin}{head} {line}\n"));
        }
    }
    if let Some(tail) = tail {
        out.push_str(tail);
        out.push('\n');
    }
}
