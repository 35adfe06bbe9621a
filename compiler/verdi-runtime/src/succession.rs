//! Programs that take over from an earlier one whose types differ.
//!
//! The new program contains the earlier one. So it can read a data folder or a backup that the earlier one wrote, and understands nodes and
//! clients that still run it. Inputs that both know can be sent from the start. All others are declined until every node runs the new
//! program.

#![cfg_attr(
    not(feature = "net"),
    allow(dead_code, reason = "only nodes on real hosts talk to other programs")
)]

mod versioned;

pub use crate::translation::Translation;
pub use versioned::{Continues, Versioned};

use crate::disk::Folder;
use crate::folders::{self, first_states::FirstStates};
use crate::journal::{self, JournalError, Sizes};
use crate::maintenance;
use crate::process::{Caller, Identity, Process, Wire};
use crate::translation::Unreadable;
use serde::ser::SerializeTuple;
use serde::{Serialize, Serializer};

/// A program that takes over from an earlier one. Each function returns `None` if the other program does not have such a value.
pub trait Successor: Process {
    /// The earlier program.
    type Before: Process;

    /// A node with the durable state of a node of the earlier program. `None` if that cannot be expressed.
    ///
    /// # Errors
    /// The fault of an initial value.
    fn state(before: &Self::Before) -> Result<Option<Self>, crate::Fault>;

    /// A node of the earlier program with the durable state of this one.
    ///
    /// # Errors
    /// The fault of an initial value.
    fn state_before(&self) -> Result<Option<Self::Before>, crate::Fault> {
        Ok(None)
    }

    /// A message of the earlier program.
    fn message_now(before: &<Self::Before as Process>::Message) -> Option<Self::Message>;

    /// A message for the earlier program.
    fn message_before(message: &Self::Message) -> Option<<Self::Before as Process>::Message>;

    /// An input of the earlier program.
    fn input_now(before: &<Self::Before as Process>::Input) -> Option<Self::Input>;

    /// An input for the earlier program.
    fn input_before(input: &Self::Input) -> Option<<Self::Before as Process>::Input>;

    /// An output of the earlier program.
    fn output_now(before: &<Self::Before as Process>::Output) -> Option<Self::Output>;

    /// An output for the earlier program.
    fn output_before(output: &Self::Output) -> Option<<Self::Before as Process>::Output>;
}

impl Translation {
    /// That of a program.
    pub const fn of<S: Successor>() -> Self {
        Self {
            protocol: S::Before::PROTOCOL,
            nodes: (<S::Before as Process>::Node::NAMES.len(), S::Node::NAMES.len()),
            message: |bytes| translate(bytes, S::message_now),
            message_before: |bytes| translate(bytes, S::message_before),
            input: |bytes| translate(bytes, S::input_now),
            input_before: |bytes| translate(bytes, S::input_before),
            output: |bytes| translate(bytes, S::output_now),
            output_before: |bytes| translate(bytes, S::output_before),
            take_over: take_over::<S>,
            hand_back: hand_back::<S>,
            knows: knows::<S::Before>,
            state: |protocol, snapshot| {
                let state = S::state(&read_state(protocol, snapshot)?).map_err(Unreadable::Fault)?;
                Ok(Box::new(state.ok_or(Unreadable::NoPlace)?))
            },
        }
    }

    /// The caller that the earlier program knows by this number.
    pub(crate) fn caller(&self, before: Caller) -> Option<Caller> {
        before.renumbered(self.nodes.0, self.nodes.1)
    }

    /// The number by which the earlier program knows a caller.
    pub(crate) fn caller_before(&self, caller: Caller) -> Option<Caller> {
        caller.renumbered(self.nodes.1, self.nodes.0)
    }
}

/// Makes the folder of a node ready for [`journal::Journal::open`], or refuses it unchanged. If it was the
/// folder of an earlier program, returns what to add to the log's line about that. The initial values of new
/// fields read [`crate::Time::now`].
pub(crate) fn prepare_folder<P: Process>(
    folder: &Folder,
    cluster: &str,
    me: P::Node,
) -> Result<Option<String>, JournalError> {
    folders::check_program(folder, P::LOGIC)?;
    folders::check_first_states(folder, &FirstStates::of::<P>())?;
    match P::BEFORE {
        Some(before) => Ok((before.take_over)(folder, cluster, me.index())?.then(String::new)),
        None => maintenance::migrate_at_start::<P>(folder, cluster, me),
    }
}

/// Checks that the node of a folder has not promised to stay with this program.
pub(crate) fn check_unpromised<P: Process>(folder: &Folder) -> anyhow::Result<()> {
    anyhow::ensure!(
        folders::promised_in(folder)? < P::LOGIC.len(),
        "all members have run this program, and it has taken over the machine in `{folder}`. To undo the change, \
         emit the earlier source with `--upgrade-from` and this crate, and deploy that as an upgrade"
    );
    Ok(())
}

/// Whether a protocol is that of a program, or of one that it takes over from, directly or through others.
pub(crate) fn knows<P: Process>(protocol: u64) -> bool {
    protocol == P::PROTOCOL || P::BEFORE.is_some_and(|before| (before.knows)(protocol))
}

/// The state in a snapshot of the program with a protocol that this one [`knows`].
pub(crate) fn read_state<P: Process>(protocol: u64, snapshot: Vec<u8>) -> Result<P, Unreadable> {
    if protocol == P::PROTOCOL {
        return journal::state_in(snapshot).ok_or(Unreadable::Damaged);
    }
    let state = (P::BEFORE.ok_or(Unreadable::NoPlace)?.state)(protocol, snapshot)?;
    state.downcast().map(|state| *state).map_err(|_| Unreadable::NoPlace)
}

fn translate<A: Wire, B: Wire>(bytes: &[u8], translated: impl Fn(&A) -> Option<B>) -> Option<Vec<u8>> {
    match postcard::take_from_bytes(bytes) {
        Ok((value, [])) => postcard::to_vec(&translated(&value)?).ok(),
        _ => None,
    }
}

fn take_over<S: Successor>(folder: &Folder, cluster: &str, me: usize) -> Result<bool, JournalError> {
    let (Some(before), Some(now)) = (<S::Before as Process>::Node::from_index(me), S::Node::from_index(me))
    else {
        return Ok(false);
    };
    if let Some(earlier) = S::Before::BEFORE {
        (earlier.take_over)(folder, cluster, me)?;
    }
    journal::take_over::<S, Folder>(folder, cluster, before, now, Sizes::default())
}

fn hand_back<S: Successor>(folder: &Folder, cluster: &str, me: usize) -> anyhow::Result<bool> {
    let (Some(before), Some(now)) = (<S::Before as Process>::Node::from_index(me), S::Node::from_index(me))
    else {
        return Ok(false);
    };
    check_unpromised::<S>(folder)?;
    journal::hand_back::<S, Folder>(folder, cluster, before, now, Sizes::default())
}

/// A value that is in postcard's format already.
#[derive(Debug)]
pub(crate) struct Encoded(pub(crate) Vec<u8>);

impl Serialize for Encoded {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        // Postcard writes the bytes of a tuple as they are, without a length.
        let mut bytes = serializer.serialize_tuple(self.0.len())?;
        self.0.iter().try_for_each(|byte| bytes.serialize_element(byte))?;
        bytes.end()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{Add, Message, Numbers};

    #[test]
    fn values_are_translated_in_their_stored_form() {
        let translation = Translation::of::<Numbers<true, 2>>();
        assert_eq!(translation.protocol, 1);
        let message = postcard::to_vec(&Message::Have { count: 3 }).unwrap();
        assert_eq!((translation.message)(&message), Some(message.clone()));
        assert_eq!((translation.message)(&message[1..]), None, "not a message");
        let input = |number| (translation.input_before)(&postcard::to_vec(&Add(number)).unwrap());
        assert!(input(1).is_some() && input(-1).is_none());
        let encoded = Encoded(message.clone());
        assert_eq!(postcard::to_vec(&(7_u8, encoded)).unwrap(), [&[7], message.as_slice()].concat());
    }

    #[test]
    fn callers_keep_their_nodes() {
        let time = 1 << 50;
        for node in 0..3 {
            let caller = Caller(time * 3 + node).with_generation(2);
            let later = caller.renumbered(3, 5).unwrap();
            assert_eq!((later.number() % 5, later.generation()), (node, 2));
            assert_eq!(later.renumbered(5, 3), Some(caller));
        }
        assert_eq!(Caller(time * 5 + 3).renumbered(5, 3), None);
        assert_eq!(Caller::ANYBODY.renumbered(3, 5), Some(Caller::ANYBODY));
    }
}
