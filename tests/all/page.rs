//! `verdi-page`: the server of `verdic explore`, and its page as a file.

mod saved;
mod server;
mod written_tests;
