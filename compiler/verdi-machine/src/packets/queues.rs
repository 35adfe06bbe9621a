use std::sync::Arc;
use verdi_values::{List, Value};

/// The queues that are not empty, sorted by source and destination.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Queues(Arc<Vec<Queue>>);

#[derive(Clone, Debug, PartialEq)]
struct Queue {
    src: u32,
    dst: u32,
    packets: List,
    ids: Vec<u32>,
}

impl Queues {
    fn find(&self, packet: &Value) -> Result<usize, usize> {
        let (src, dst) = ends(packet);
        self.0.binary_search_by_key(&(src, dst), |queue| (queue.src, queue.dst))
    }

    pub(crate) fn of(&self, packet: &Value) -> &[Value] {
        self.find(packet).map_or(&[], |at| &self.0[at].packets)
    }

    pub(crate) fn insert(&mut self, place: usize, packet: Value, id: u32) {
        let found = self.find(&packet);
        let queues = Arc::make_mut(&mut self.0);
        match found {
            Ok(at) => {
                Arc::make_mut(&mut queues[at].packets).insert(place, packet);
                queues[at].ids.insert(place, id);
            }
            Err(at) => {
                let (src, dst) = ends(&packet);
                queues.insert(at, Queue { src, dst, packets: Arc::new(vec![packet]), ids: vec![id] });
            }
        }
    }

    /// Removes the first copy from its queue.
    pub(crate) fn remove(&mut self, packet: &Value) {
        if let Some(place) = self.of(packet).iter().position(|other| other == packet) {
            self.remove_at(place, packet);
        }
    }

    pub(crate) fn remove_at(&mut self, place: usize, packet: &Value) {
        let Ok(at) = self.find(packet) else { return };
        let queues = Arc::make_mut(&mut self.0);
        Arc::make_mut(&mut queues[at].packets).remove(place);
        queues[at].ids.remove(place);
        if queues[at].ids.is_empty() {
            queues.remove(at);
        }
    }

    pub(crate) fn total(&self) -> u64 {
        self.0.iter().map(|queue| queue.ids.len() as u64).sum()
    }

    pub(crate) fn copies(&self, packet: &Value) -> u64 {
        self.of(packet).iter().filter(|other| *other == packet).count() as u64
    }

    pub(crate) fn all(&self) -> List {
        Arc::new(self.0.iter().flat_map(|queue| queue.packets.iter().cloned()).collect())
    }

    pub(crate) fn each(&self, visit: &mut dyn FnMut(&Value, u32)) {
        let packets = self.0.iter().flat_map(|queue| queue.packets.iter().zip(&queue.ids));
        packets.for_each(|(packet, id)| visit(packet, *id));
    }

    pub(crate) fn heads(&self) -> List {
        Arc::new(self.0.iter().map(|queue| queue.packets[0].clone()).collect())
    }

    pub(crate) fn key(&self, words: &mut Vec<u32>) {
        for queue in self.0.iter() {
            words.extend([queue.src, queue.dst, queue.ids.len() as u32]);
            words.extend_from_slice(&queue.ids);
        }
    }
}

/// The source and the destination of a packet.
fn ends(packet: &Value) -> (u32, u32) {
    (packet.fields()[0].as_node(), packet.fields()[1].as_node())
}
