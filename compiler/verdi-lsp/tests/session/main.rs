//! Sessions with the language server, as an editor has them.

#![expect(clippy::expect_used, reason = "a failed expectation fails the test")]

mod client;
mod features;
mod files;
mod programs;
mod protocol;
