//! Text in several lines.

use verdi_diagnostics::render::{Paint, Style, wrap};

/// The lines as one text. Each begins with `indent` blanks, and those after the first with `hang` more.
pub(super) fn indented(lines: &[String], indent: usize, hang: usize) -> String {
    let blanks = |at: usize| " ".repeat(if at == 0 { indent } else { indent + hang });
    lines.iter().enumerate().map(|(at, line)| blanks(at) + line + "\n").collect()
}

/// A text in painted lines that leave `margin` columns of the terminal free.
pub(super) fn wrap_painted(text: &str, margin: usize, paint: Paint, style: &Style) -> Vec<String> {
    wrap(text, style.width.saturating_sub(margin)).iter().map(|line| style.paint(paint, line)).collect()
}
