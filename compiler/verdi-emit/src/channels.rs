//! What the runtime knows of the library's transformers that number packets.

use crate::Emitter;
use verdi_hir::hir::{CtorRef, Ty};
use verdi_hir::known;

impl Emitter<'_> {
    /// The items of `Process` with which a node resends only what is lost, and keeps the order of calls.
    pub(crate) fn channel_items(&mut self) -> String {
        let mut layers = Vec::new();
        let mut layer = self.applied.system;
        while let Some((name, subject)) = self.library_transformer(layer) {
            layers.push(name);
            layer = subject;
        }

        let mut text = String::new();
        if self.has_wrapped_extern_kinds() && layers.contains(&known::IN_ORDER) {
            text.push_str("\nconst KEEPS_ORDER: bool = true;\n");
        }

        // `logged` has no timers, and only wraps each message.
        let wrappers = layers.iter().take_while(|name| **name == known::LOGGED).count();
        if let Some(&(known::RELIABLE | known::RELIABLE_DURABLE)) = layers.get(wrappers) {
            let [data, ack] = [0, 1].map(|position| self.numbered_pattern(&Ty::Message, wrappers, position));
            text += &format!(
                "\nconst RESEND: Option<Timer> = Some({});\n\n\
                 fn as_numbered(message: &Message) -> Option<{NUMBERED}> {{ match message {{\n\
                 {data} => Some({NUMBERED}::Data(*number)),\n{ack} => Some({NUMBERED}::Ack(*number)), }} }}\n",
                self.timer(0)
            );
        }
        text
    }

    /// A pattern that binds the `number` of the message at a position, inside so many wrappers.
    fn numbered_pattern(&mut self, ty: &Ty, wrappers: usize, position: u32) -> String {
        let at = if wrappers == 0 { position } else { 0 };
        let (ctor, variants) = match ty {
            Ty::Data(id, _) => (CtorRef::Data(*id, at), &self.program.types[*id].ctors),
            _ => (CtorRef::Message(at), &self.system.members.messages),
        };
        let first = match wrappers {
            0 => "number".to_owned(),
            _ => self.numbered_pattern(&variants[0].fields[0].1, wrappers - 1, position),
        };
        self.ctor_pattern(ctor, &[first])
    }
}

const NUMBERED: &str = "verdi_runtime::process::Numbered";
