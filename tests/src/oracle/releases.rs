//! A naive implementation of the releases that [`verdi_core::Calls`] describes.

use super::{Scene, pair};
use verdi_core::NodeId;
use verdi_machine::Fault;
use verdi_values::Value;

/// The end of one wait of a node for a peer, or of all.
pub(super) struct Release {
    pub(super) asker: u32,
    pub(super) peer: u32,
    /// The message that stands for it. Its field is `Some` ticket, or `None` for all.
    pub(super) message: Value,
}

impl Scene<'_> {
    /// Releases all tickets of a node that has crashed.
    pub(super) fn release_all(&mut self, asker: u32) -> Result<(), Fault> {
        let Some(calls) = &self.program().calls else { return Ok(()) };
        let message = Value::data(calls.release, vec![Value::unit(0)]);
        let mut peers = 0..self.world.nodes.len() as u32;
        peers.try_for_each(|peer| self.release(Release { asker, peer, message: message.clone() }))
    }

    /// Applies a release to the packets in flight and to the peer.
    pub(super) fn release(&mut self, release: Release) -> Result<(), Fault> {
        for packet in std::mem::take(&mut self.world.packets) {
            if let Some(packet) = self.survivor(&release, packet) {
                self.put(packet);
            }
        }
        let program = self.program();
        let kind = program.nodes[NodeId::from_u32(release.peer)].kind;
        if program.calls.iter().any(|calls| calls.holders.contains(&kind)) {
            let args = [Value::Node(release.asker), release.message.clone()];
            self.run(release.peer, 0, |kind| kind.on_message, &args)?;
        }
        self.releases.push(release);
        Ok(())
    }

    /// Hands packets to the rule. A new request may equal one that was drawn before a release, so each packet
    /// gets an allocation of its own, whose address tells when it was read.
    pub(super) fn read_packets(&self, mut packets: Vec<Value>) -> Value {
        if !self.releases.is_empty() {
            for packet in &mut packets {
                *packet = Value::tuple(packet.fields().to_vec());
                self.packets_read.borrow_mut().push((packet.clone(), self.releases.len()));
            }
        }
        Value::list(packets)
    }

    /// What the releases of the step have made of a packet since the rule drew or read it.
    pub(super) fn current(&self, packet: Value) -> Option<Value> {
        let packets_read = self.packets_read.borrow();
        let read = packets_read.iter().find(|(read, _)| std::ptr::eq(read.fields(), packet.fields()));
        let applied = read.map_or(0, |(_, releases)| *releases);
        self.releases[applied..].iter().try_fold(packet, |packet, release| self.survivor(release, packet))
    }

    /// A released answer is gone, and a released request has no ticket. After a crash, a request to a watcher
    /// also says that its process is dead. So does a statement, which is gone once its handle is released.
    fn survivor(&self, release: &Release, packet: Value) -> Option<Value> {
        let body = &packet.fields()[2];
        let calls = self.program().calls.as_ref();
        let Some(calls) = calls.filter(|calls| calls.first <= body.tag() && body.tag() < calls.release)
        else {
            return Some(packet);
        };
        let (last, others) = body.fields().split_last().expect("the message of a call has a ticket");
        let is_released = |ticket: &Value| release.message.fields()[0].fields().iter().all(|it| it == ticket);
        let is_request = (body.tag() - calls.first).is_multiple_of(2);
        if !is_request {
            return (pair(&packet) != (release.peer, release.asker) || !is_released(last)).then_some(packet);
        }
        let is_statement = calls.statements.contains(&body.tag());
        if is_statement && last.fields().is_empty() {
            let of_handle = Value::data(verdi_core::HANDLE_TICKET, others[0].fields()[1..].to_vec());
            return (pair(&packet) != (release.peer, release.asker) || !is_released(&of_handle))
                .then_some(packet);
        }
        if pair(&packet) != (release.asker, release.peer) || !last.fields().iter().all(is_released) {
            return Some(packet);
        }

        let mut fields = [others, &[Value::unit(0)]].concat();
        let is_crash = release.message.fields()[0].fields().is_empty();
        if (is_crash || is_statement) && calls.watched.contains(&(release.asker, release.peer)) {
            fields[others.len() - 1] = Value::Bool(true);
        }
        let body = Value::data(body.tag(), fields);
        Some(Value::tuple(vec![Value::Node(release.asker), Value::Node(release.peer), body]))
    }
}
