//! The commands that print documentation.

mod explain;
mod guide;
mod help;
