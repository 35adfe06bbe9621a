//! The files and programs that every command reads, and the errors about them.

mod codes;
mod files;
mod ghost_control;
mod halting;
mod malformed_input;
mod many_waits;
mod newcomers;
mod requirements;
mod service_copies;
mod users_text;
