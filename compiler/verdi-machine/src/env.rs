//! The environments of Core functions, one for each context: Pure, Node, World and Rule.

mod node;
mod rule;
mod world;

pub(crate) use node::{GhostVars, NodeEnv};
pub(crate) use rule::{RuleEnv, delivery, input};
pub(crate) use world::WorldEnv;

use crate::Env;

/// The environment of Pure functions, which read and change nothing.
pub(crate) struct PureEnv;

impl Env for PureEnv {}
