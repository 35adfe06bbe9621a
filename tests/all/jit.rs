//! Compares the native engine with the interpreter.

mod cold;
mod dice;
mod files;
mod fuel;
mod indexed;
mod machines;
mod random;
mod surroundings;
mod types;
mod write;
