//! The options and help texts that several commands have.

use clap::{ValueEnum, value_parser};
use std::path::PathBuf;
use verdi_driver::options::Layer;

/// The heading of options on what is printed and written.
pub(crate) const OUTPUT: &str = "Output";

/// The end of `--help` for commands that use all exit codes.
pub(crate) const EXIT_CODES: &str = "Exit codes:
  0  every result is as expected
  1  a property, an expectation or a test failed
  2  the input or the command line is wrong, or output cannot be written
  3  something could not be decided
  4  internal error";

/// Options of every command. They are the last ones under their heading.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = OUTPUT, next_display_order = 1000)]
pub(crate) struct OutputArgs {
    /// When to use colours
    ///
    /// `auto` uses colours in a terminal, unless NO_COLOR is set.
    #[arg(long, global = true, value_enum, default_value_t = Color::Auto, value_name = "WHEN", hide_short_help = true)]
    pub(crate) color: Color,
    /// Draw with ASCII characters only
    #[arg(long, global = true, hide_short_help = true)]
    pub(crate) ascii: bool,
    /// Show runs in full, with every round and change, as a list and as a chart
    #[arg(long, global = true, hide_short_help = true)]
    pub(crate) all_steps: bool,
    /// Show counterexamples in this form [default: a chart for a few nodes without calls, or else a list]
    #[arg(long, global = true, value_enum, value_name = "FORM", hide_short_help = true)]
    pub(crate) show: Option<Show>,
    /// Also print the notes on how a search went
    #[arg(long, global = true, hide_short_help = true)]
    pub(crate) verbose: bool,
    /// Number of columns to draw in [default: width of the terminal, or 100]
    #[arg(
        long,
        global = true,
        value_name = "COLUMNS",
        value_parser = value_parser!(u16).range(20..),
        hide_short_help = true
    )]
    pub(crate) width: Option<u16>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Color {
    Auto,
    Always,
    Never,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Show {
    List,
    Chart,
}

/// How `check` and `run` show a trace.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = OUTPUT)]
pub(crate) struct TraceArgs {
    /// Draw the counterexample (or run) as a chart
    ///
    /// The file is a sequence chart in SVG.
    #[arg(long, value_name = "FILE.svg")]
    pub(crate) chart: Option<PathBuf>,
    /// Layers of a transformed system to show in traces
    #[arg(long, value_enum, default_value_t, value_name = "LAYERS", hide_short_help = true)]
    pub(crate) layer: Layer,
}

/// The system that a command is about.
#[derive(Debug, clap::Args)]
pub(crate) struct SystemArgs {
    /// File that declares the system
    #[arg(value_name = "FILE")]
    pub(crate) file: PathBuf,
    /// System, such as `LockServ(clients: 2)` [default: the first check's system]
    #[arg(long, value_name = "EXPR")]
    pub(crate) system: Option<String>,
}
