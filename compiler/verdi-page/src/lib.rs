//! The page of `verdic explore`, the server behind it, and the same page as one file for `verdic check --out run.html`.
//!
//! The page is in `web/`: a small program that npm builds into `web/dist/`. The result is committed and embedded here,
//! so building `verdic` needs no npm.
//!
//! The server keeps nothing about its clients: a request names a check and a path through its worlds. It reads the
//! program again when its files change, and each answer says which server and version it is from. It listens
//! on the loopback interface only, and refuses the requests of pages from other origins (`guard`).
//!
//! The playground has no server: it calls [`Api`] in the browser.

mod api;
#[cfg(not(target_family = "wasm"))]
mod guard;
mod jobs;
mod program;
mod proofs;
#[cfg(not(target_family = "wasm"))]
mod routes;
mod saved;
#[cfg(not(target_family = "wasm"))]
mod server;

pub use api::{Api, error_json};
pub use jobs::progress_json;
pub use program::run_json;
pub use saved::{saved_log, saved_run};
#[cfg(not(target_family = "wasm"))]
pub use server::{PORT, Page};

const HTML: &str = include_str!("../web/src/index.html");
const SCRIPT: &str = include_str!("../web/dist/app.js");
const STYLE: &str = include_str!("../web/dist/style.css");

/// What the page says after a panic.
const BUG: &str = "This is a bug in verdic. The terminal in which verdic was started has the details.";
