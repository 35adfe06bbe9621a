use crate::engine::Packet;
use crate::net::frame::{decode, malformed, undecodable};
use crate::process::Wire;
use crate::succession::Encoded;
use crate::translation::Translation;
use std::io;

impl<M: Wire, O: Wire> Packet<M, O> {
    /// Reads a packet. `before` is how to understand its sender, if that runs the program before this one.
    pub(super) fn read(bytes: &[u8], before: Option<Translation>) -> io::Result<Self> {
        let Some(before) = before else { return decode(bytes) };
        let unknown = || malformed("the program does not have it");
        match postcard::take_from_bytes(bytes).map_err(undecodable)? {
            (Packet::Message(()), message) => {
                let message = (before.message)(message).ok_or_else(unknown)?;
                Ok(Self::Message(decode(&message)?))
            }
            (Packet::Output(caller, ()), output) => {
                let output = (before.output)(output).ok_or_else(unknown)?;
                Ok(Self::Output(before.caller(caller).ok_or_else(unknown)?, decode(&output)?))
            }
        }
    }

    /// The same packet for a node that runs the program before this one. `None` if that program does not have it.
    pub(super) fn for_earlier(&self, before: &Translation) -> Option<Packet<Encoded, Encoded>> {
        Some(match self {
            Self::Message(message) => {
                Packet::Message(Encoded((before.message_before)(&postcard::to_vec(message).ok()?)?))
            }
            Self::Output(caller, output) => {
                let output = (before.output_before)(&postcard::to_vec(output).ok()?)?;
                Packet::Output(before.caller_before(*caller)?, Encoded(output))
            }
        })
    }
}
