/// The capabilities of the terminal or file that text is written to, and how much is shown there.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Style {
    /// Whether it supports ANSI colours.
    pub color: bool,
    /// The number of columns.
    pub width: usize,
    /// Whether it supports only ASCII.
    pub ascii: bool,
    /// Whether runs are shown in full: with every round and every change, and also if a check expects them.
    pub all_steps: bool,
    /// Whether the notes on how a search went are shown.
    pub verbose: bool,
    /// How a counterexample is shown, if the user has said so.
    pub run_form: Option<RunForm>,
}

/// A way to show a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RunForm {
    /// A numbered list of steps.
    List,
    /// A sequence chart.
    Chart,
}

impl Style {
    /// Unicode without colours, 100 columns wide. The style for pipes and files.
    pub const PLAIN: Style =
        Style { color: false, width: 100, ascii: false, all_steps: false, verbose: false, run_form: None };

    /// `text` in the colour of `paint`, or unchanged without colours.
    pub fn paint(&self, paint: Paint, text: &str) -> String {
        if !self.color || text.is_empty() {
            return text.to_owned();
        }
        format!("\x1b[{}m{text}\x1b[0m", paint.ansi())
    }

    /// The length of the escape sequence that `text` begins with, if it sets a colour and this style has colours.
    pub fn color_at(&self, text: &str) -> Option<usize> {
        let parameters = text.strip_prefix("\x1b[").filter(|_| self.color)?;
        let length = parameters.find(|c: char| !c.is_ascii_digit() && c != ';')?;
        // A colour of the palette of 256, which the excerpts of diagnostics have, or one of `Paint`.
        let is_color = |code: &str| matches!(code.parse(), Ok(0..=2 | 31..=39_u8));
        let codes = &parameters[..length];
        let from_palette = codes.strip_prefix("38;5;").is_some_and(|color| color.parse::<u8>().is_ok());
        (parameters[length..].starts_with('m') && (from_palette || codes.split(';').all(is_color)))
            .then_some(length + 3)
    }
}

impl Default for Style {
    fn default() -> Self {
        Self::PLAIN
    }
}

/// The role of a text, which determines its colour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Paint {
    /// Emphasised.
    Strong,
    /// Less important.
    Faint,
    /// An error or an unexpected result.
    Bad,
    /// An expected result.
    Good,
    /// A warning or an inconclusive result.
    Doubt,
    /// A name or a place.
    Name,
    /// A help or a note.
    Help,
}

impl Paint {
    fn ansi(self) -> &'static str {
        match self {
            Self::Strong => "1",
            Self::Faint => "2",
            Self::Bad => "1;31",
            Self::Good => "32",
            Self::Doubt => "33",
            Self::Name => "36",
            Self::Help => "34",
        }
    }
}
