//! Core as data: what the verifier accepts and refuses, and how programs and values are printed.

mod print;
mod sample;
mod verify;
mod walk;
