//! The language server, for editors that speak the Language Server Protocol.
//!
//! A file of thousands of lines is parsed and checked within milliseconds, so nothing is incremental: after each change
//! a file is analysed as a whole when something is asked about it, and the result is kept until the next change.
//!
//! | module | purpose |
//! | --- | --- |
//! | `transport` | messages on standard input and output |
//! | `server` | the connection: notifications, requests, what the editor can do |
//! | `documents`, `text`, `uri` | open files, positions in them, and their addresses |
//! | `analysis`, `outline` | a checked file, and what it declares |
//! | `problems`, `actions` | diagnostics, and their fixes |
//! | `completion`, `snippets` | what can be written at the cursor, and the signature of the call around it |
//! | `symbols`, `navigation`, `rename`, `flow` | declarations, their uses, and the ways of messages |
//! | `hover`, `keywords`, `tokens`, `hints` | what is shown in the text |
//! | `lenses`, `runs` | checks, tests and proofs that are started from the text |
//! | `shown` | files that are written only to be shown |

mod actions;
mod analysis;
mod completion;
mod documents;
mod flow;
mod hints;
mod hover;
mod keywords;
mod lenses;
mod navigation;
mod outline;
mod problems;
mod rename;
mod runs;
mod server;
mod shown;
mod snippets;
mod symbols;
mod text;
mod tokens;
mod transport;
mod uri;

pub use server::{Ending, serve};
pub use transport::serve_stdio;
