//! The book, and the commands that print documentation.

#[cfg(unix)]
mod book;
mod explain;
mod guide;
mod help;
