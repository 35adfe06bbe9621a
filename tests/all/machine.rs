//! `verdi-machine`: the steps between worlds, on values and on ids.

mod indexed;
mod leaps;
mod steps;
