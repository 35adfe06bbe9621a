//! The [serials](Serials) in the parts of a world.

use super::{IndexedMachine, WorldPart};
use crate::NodeState;
use crate::world::ObserverState;
use std::sync::Arc;
use verdi_core::reduce::{SerialPlace, Serials};
use verdi_core::{FieldId, KindId, ObserverId, Value, VarId};

impl IndexedMachine<'_> {
    /// See [`super::Inspection::map_serials`].
    pub(super) fn with_serials(
        &self,
        serials: &Serials,
        part: WorldPart,
        change: &mut dyn FnMut(SerialPlace, usize, i64) -> i64,
    ) -> u32 {
        let mut map = |place: SerialPlace, value: &Value| {
            serials.map(place, value, &mut |family, number| change(place, family, number))
        };

        match part {
            WorldPart::State { kind, state } => {
                let old = self.states.get(kind, state);
                let place = |field: u32| SerialPlace::Field(KindId::from_u32(kind), FieldId::from_u32(field));
                let fields: Vec<Value> = (0..).zip(&old.fields).map(|(at, it)| map(place(at), it)).collect();
                if fields == old.fields {
                    return state;
                }
                self.states.id(kind, Arc::new(NodeState::new(fields, old.armed.clone())))
            }
            WorldPart::Packet(packet) => self.packets.id(map(SerialPlace::Packet, &self.packets.get(packet))),
            WorldPart::Vars(vars) => {
                let old = self.vars.get(vars);
                let new =
                    (0..).zip(old.iter()).map(|(at, it)| map(SerialPlace::Var(VarId::from_u32(at)), it));
                self.vars.id(new.collect::<Vec<Value>>())
            }
            WorldPart::Trace(trace) => {
                let Some(observers) = self.observers_id_of(trace) else { return trace };
                let old = self.traces.observers.get(observers);
                let new = (0..).zip(old.iter()).map(|(at, state)| {
                    state.clone().map(|it| map(SerialPlace::Monitor(ObserverId::from_u32(at)), &it))
                });
                self.trace_id(
                    self.history_of(trace),
                    self.traces.observers.id(new.collect::<Vec<ObserverState>>()),
                )
            }
        }
    }
}
