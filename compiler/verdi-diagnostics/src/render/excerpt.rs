use crate::{FileId, Files, Span};
use unicode_width::UnicodeWidthChar;

/// Files with more lines than this have no excerpts.
const LINES_MAX: usize = 200_000;

/// The lines of a file that a report shows: those with labels, in printable characters and shortened to the part around the
/// labels. All other lines are empty, so that line numbers stay correct.
pub(crate) struct Excerpt {
    /// The text of the excerpt.
    pub(crate) text: String,
    /// The place of each span, in the given order. Each has at least one character and is on one line.
    pub(crate) places: Vec<Place>,
}

/// The place of a span in an excerpt.
pub(crate) struct Place {
    /// Characters of [`Excerpt::text`].
    pub(crate) chars: std::ops::Range<usize>,
    /// The one-based line.
    pub(crate) line: usize,
    /// The one-based column in the file.
    pub(crate) column: usize,
    /// The one-based column in [`Excerpt::text`].
    pub(crate) shown_column: usize,
}

impl Excerpt {
    /// The excerpt of `file` for these spans, with lines of at most `columns`. Returns `None` if a line number exceeds the
    /// maximum.
    pub(crate) fn new(files: &Files, file: FileId, spans: &[Span], columns: usize) -> Option<Self> {
        let lines: Vec<usize> = spans.iter().map(|span| files.position(file, span.start).0).collect();
        let last = lines.iter().copied().max().unwrap_or(1);
        if last > LINES_MAX {
            return None;
        }
        let mut text = String::new();
        let mut chars = 0;
        let mut places: Vec<Option<Place>> = spans.iter().map(|_| None).collect();
        for number in 1..=last {
            if lines.contains(&number) {
                let line = files.line(file, number);
                let here: Vec<(usize, Span)> = (0..spans.len())
                    .filter(|&i| lines[i] == number)
                    .map(|i| (i, within(spans[i], line)))
                    .collect();
                let shown = Window::new(files.slice(line), line.start, here.iter().map(|h| h.1), columns);
                for (i, span) in here {
                    let range = shown.range(span);
                    places[i] = Some(Place {
                        chars: chars + range.start..chars + range.end,
                        line: number,
                        column: files.position(file, span.start).1,
                        shown_column: range.start + 1,
                    });
                }
                text.push_str(&shown.text);
                chars += shown.text.chars().count();
            }
            text.push('\n');
            chars += 1;
        }
        Some(Self { text, places: places.into_iter().flatten().collect() })
    }
}

/// The part of a span that is on a line.
fn within(span: Span, line: Span) -> Span {
    let start = span.start.clamp(line.start, line.end);
    Span { file: line.file, start, end: span.end.clamp(start, line.end) }
}

/// A line of an excerpt.
struct Window {
    text: String,
    /// For each shown character of the source, its byte offset and the position in `text` where it begins.
    starts: Vec<(u32, usize)>,
    end: usize,
}

impl Window {
    fn new(line: &str, offset: u32, spans: impl Iterator<Item = Span>, columns: usize) -> Self {
        let columns = columns.max(24);
        let focus = spans.map(|span| (span.start - offset) as usize).min().unwrap_or(0);
        let from = if fits(line, columns) { 0 } else { window_start(line, floor(line, focus), columns) };
        let mut window = Self { text: String::new(), starts: Vec::new(), end: 0 };
        let (mut column, mut chars) = (0, 0);
        let mut push = |text: &mut String, piece: &str| {
            text.push_str(piece);
            chars += piece.chars().count();
            column += crate::render::width(piece);
            (chars, column)
        };
        if from > 0 {
            window.end = push(&mut window.text, "…").0;
        }
        let mut tab_column = 0;
        for (at, c) in line[from..].char_indices() {
            if tab_column + 1 >= columns && !fits(&line[from + at..], columns.saturating_sub(tab_column)) {
                push(&mut window.text, "…");
                break;
            }
            window.starts.push((offset + (from + at) as u32, window.end));
            (window.end, tab_column) = push(&mut window.text, &shown(c, tab_column));
        }
        window.text.push(' ');
        window
    }

    /// The characters of `text` that show a span, at least one.
    fn range(&self, span: Span) -> std::ops::Range<usize> {
        let start = self.place(span.start);
        start..self.place(span.end).max(start + 1)
    }

    fn place(&self, byte: u32) -> usize {
        let after = self.starts.partition_point(|&(start, _)| start < byte);
        self.starts.get(after).map_or(self.end, |&(_, place)| place)
    }
}

fn floor(line: &str, mut at: usize) -> usize {
    while !line.is_char_boundary(at) {
        at -= 1;
    }
    at
}

/// Whether a line fits into a number of columns. Reads no more of it than necessary.
fn fits(line: &str, columns: usize) -> bool {
    let mut used = 0;
    line.chars().all(|c| {
        used += crate::render::width(&shown(c, used));
        used <= columns
    })
}

/// The start of the part to show. A third of its columns are before `focus`.
fn window_start(line: &str, focus: usize, columns: usize) -> usize {
    let mut room = columns / 3;
    for (at, c) in line[..focus].char_indices().rev() {
        let wide = c.width().unwrap_or(8);
        if wide >= room {
            return at;
        }
        room -= wide;
    }
    0
}

/// The printable form of a character. Invisible and control characters are escaped.
fn shown(c: char, column: usize) -> String {
    match c {
        '\t' => " ".repeat(4 - column % 4),
        c if crate::render::is_formatting(c) || is_invisible(c) => c.escape_unicode().to_string(),
        c => c.to_string(),
    }
}

fn is_invisible(c: char) -> bool {
    matches!(c, '\u{ad}' | '\u{200b}'..='\u{200d}' | '\u{2060}'..='\u{206f}' | '\u{feff}')
}
