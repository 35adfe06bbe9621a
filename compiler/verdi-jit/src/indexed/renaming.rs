//! Permutations of nodes, for symmetry reduction.

use super::CompiledMachine;
use crate::mentions::MentionWriter;
use verdi_core::{KindId, TyId};
use verdi_machine::{Mentions, WorldPart};

impl CompiledMachine<'_> {
    pub(super) fn rename_state(&self, renaming: &[u32], kind: u32, state: u32) -> u32 {
        let shared = &self.jit.shared;
        let id = KindId::from_u32(kind);
        let mut words = self.states.words(kind, state).to_vec();
        for (field, info) in &shared.program.kinds[id].fields {
            let (from, count) = shared.field(id, field);
            // SAFETY: these are the interned words of a value of this type.
            unsafe { shared.rename(info.ty, &mut words[from..from + count], renaming) };
        }
        self.states.id_of(kind, &words)
    }

    pub(super) fn rename_packet(&self, renaming: &[u32], packet: u32) -> u32 {
        let shared = &self.jit.shared;
        let mut words = self.packet_words(packet).to_vec();
        // SAFETY: these are the interned words of a packet.
        unsafe { shared.rename(shared.program.special.packet, &mut words, renaming) };
        self.packet_id(&words)
    }

    pub(super) fn rename_vars(&self, renaming: &[u32], vars: u32) -> u32 {
        let shared = &self.jit.shared;
        let mut words = self.vars_words(vars).to_vec();
        for (var, info) in &shared.program.network.vars {
            let (from, count) = shared.var(var);
            // SAFETY: these are the interned words of a value of this type.
            unsafe { shared.rename(info.ty, &mut words[from..from + count], renaming) };
        }
        self.vars_id(&words)
    }

    pub(super) fn mentions_of(&self, part: WorldPart, groups: &[Option<u32>]) -> Option<Mentions> {
        let shared = &self.jit.shared;
        let program = &shared.program;
        Some(match part {
            WorldPart::State { kind, state } => {
                let id = KindId::from_u32(kind);
                let fields =
                    program.kinds[id].fields.iter().map(|(field, info)| (info.ty, shared.field(id, field)));
                self.mentions_in(self.states.words(kind, state), fields, groups)
            }
            WorldPart::Vars(vars) => {
                let values = program.network.vars.iter().map(|(var, info)| (info.ty, shared.var(var)));
                self.mentions_in(self.vars_words(vars), values, groups)
            }
            WorldPart::Packet(packet) => {
                let words = self.packet_words(packet);
                self.mentions_in(words, [(program.special.packet, (0, words.len()))], groups)
            }
            // Nothing renames it.
            WorldPart::Trace(_) => return None,
        })
    }

    /// The mentions in some words. `values` lie one after the other at their beginning: each with its type, its position and its length.
    fn mentions_in(
        &self,
        words: &[u64],
        values: impl IntoIterator<Item = (TyId, (usize, usize))>,
        groups: &[Option<u32>],
    ) -> Mentions {
        let (mut writer, mut end) = (MentionWriter::new(&self.jit.shared, groups), 0);
        for (ty, (from, count)) in values {
            assert_eq!(from, end);
            end = from + count;
            // SAFETY: `mentions_of` passes interned words with the types of their values.
            unsafe { writer.value(ty, &words[from..end]) };
        }
        // What belongs to no value, such as the armed timers, has no nodes.
        writer.words(&words[end..]);
        writer.finish()
    }
}
