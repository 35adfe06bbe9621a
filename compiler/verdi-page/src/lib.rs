//! The page of `verdic explore`, the server behind it, and the same page as one file for `verdic check --out run.html`.
//!
//! The page is in `web/`: a small program that npm builds into `web/dist/`. The result is committed and embedded here,
//! so building `verdic` needs no npm.
//!
//! The server keeps nothing about its clients: a request names a check and a path through its worlds. It reads the
//! program again when its files change. It listens on the loopback interface only, and refuses the requests of pages
//! from other origins (`guard`).

mod api;
mod guard;
mod jobs;
mod program;
mod routes;
mod saved;
mod server;

pub use saved::saved_run;
pub use server::{PORT, Page};

const HTML: &str = include_str!("../web/src/index.html");
const SCRIPT: &str = include_str!("../web/dist/app.js");
const STYLE: &str = include_str!("../web/dist/style.css");

/// What the page says after a panic.
const BUG: &str = "This is a bug in verdic. The terminal in which verdic was started has the details.";
