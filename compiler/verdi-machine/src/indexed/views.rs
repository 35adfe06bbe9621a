//! The questions to an indexed model that take no step. A model that wraps another one passes them on as a whole.

use super::{Mentions, WorldPart};

/// What becomes of the ids of a model when nodes are swapped.
pub trait Renaming {
    /// The state with each node `i` replaced by `renaming[i]`. A renaming is a permutation of the nodes that
    /// exchanges only nodes of the same kind.
    fn renamed_state(&self, renaming: &[u32], kind: u32, state: u32) -> u32;

    /// The packet with each node `i` replaced by `renaming[i]`.
    fn renamed_packet(&self, renaming: &[u32], packet: u32) -> u32;

    /// The network's variables with each node `i` replaced by `renaming[i]`.
    fn renamed_vars(&self, renaming: &[u32], vars: u32) -> u32;

    /// The trace with each node `i` replaced by `renaming[i]`.
    fn renamed_history(&self, renaming: &[u32], trace: u32) -> u32;

    /// The choice with each node `i` replaced by `renaming[i]`.
    fn renamed_choice(&self, renaming: &[u32], choice: u32) -> u32;

    /// The client event with each node `i` replaced by `renaming[i]`.
    fn renamed_event(&self, renaming: &[u32], event: u32) -> u32;

    /// The firing of the renamed choice under the renamed variables. Its rule runs again, so its effect need not be the renamed one.
    fn renamed_firing(&self, renaming: &[u32], firing: u32) -> u32;

    /// The predicate that says of the renamed world what this one says of a world. It is another one only for
    /// the cases of a liveness property, such as `served(c in Client)`.
    fn renamed_predicate(&self, renaming: &[u32], predicate: u32) -> u32;

    /// The [target](super::Firing::target) of a firing.
    fn target(&self, firing: u32) -> Option<u32>;

    /// Whether two traces are equal, apart from the faults with which observers have failed.
    fn traces_agree(&self, one: u32, other: u32) -> bool;

    /// How a part of a world mentions interchangeable nodes. `groups` has the number of each node's group, if it is
    /// interchangeable with others. `None` if that is unknown.
    /// The hashes are the same for every model of the program.
    fn mentions(&self, _part: WorldPart, _groups: &[Option<u32>]) -> Option<Mentions> {
        None
    }
}

/// The ids of a model as bytes.
pub trait Storage {
    /// A part of a world as bytes, which mean the same to every model of the program.
    fn export(&self, part: WorldPart) -> Vec<u8>;

    /// The part that another model exported. `None` if the bytes are malformed.
    fn import(&self, bytes: &[u8]) -> Option<WorldPart>;

    /// A hash of a node's state in which interchangeable nodes have the same name; `groups` is that of [`Renaming::mentions`](super::Renaming::mentions). It is the same for
    /// every model of the program. It only spreads worlds over processes, so different states may share it.
    fn hash_without_names(&self, kind: u32, state: u32, groups: &[Option<u32>]) -> u64;

    /// The number of states of a kind of node that have an id.
    fn state_count(&self, kind: u32) -> u32;

    /// Serializes all ids for [`IndexedMachine::load`](super::IndexedMachine::load). Other threads may use the model meanwhile.
    fn save(&self) -> Vec<u8>;
}
