//! Slicing: data that nothing reads becomes a constant, so worlds that differ only in it are one (M. Weiser,
//! "Program Slicing", 1981).
//!
//! Data is *relevant* if it can flow into a claim, a monitor, a rule, a condition, a `choose`, a destination,
//! an output, a key, an element of a set, the variables of a wait, or an operation that can fault. The size
//! of a collection is relevant once an operation has it. The slice has the statements of the program, but
//! stores a constant in place of each irrelevant value.
//!
//! Let two worlds *agree* if they differ only in irrelevant data. In such worlds, both programs take the same
//! branches, have the same runtime errors and values of claims, and lead to worlds that agree again. So
//! agreement is a bisimulation, with one exception: the slice does not raise an irrelevant counter, which
//! could overflow after [`COUNTED_STEPS`].
//!
//! - **Liveness** needs whole packets. Two packets that are dropped in turn would merge into one that is
//!   always in flight, and a fair run would become unfair.
//! - **Settled worlds.** Each settled world of the program agrees with a settled world of the slice, so a
//!   pass holds.
//! - **Deadlocks** are not kept, because a step may change only irrelevant data.
//!
//! | module | job |
//! | --- | --- |
//! | `reads` | what each statement and the machine read, in the classes of [`super::flow`] |
//! | `spread` | how many values a class may have, and how large they are |
//! | `relevance` | the classes that are read, directly or not |
//! | `rewrite` | puts constants in place of the others |

mod reads;
mod relevance;
mod rewrite;
mod spread;

use super::flow::{Flow, Place, Walk, WorldPlace};
use crate::{CtorRole, FieldRole, Part, Program, Value};
use reads::Reads;
use relevance::Relevance;
use spread::Spreads;
use std::collections::BTreeSet;
use std::sync::Arc;

/// No counter that a slice leaves out can overflow in a run of so many steps.
pub const COUNTED_STEPS: u64 = 100_000_000;

/// A program without its irrelevant data.
pub struct Slice {
    /// The program. Only the operands of its statements differ from those of the original.
    pub program: Arc<Program>,
    /// The names of the fields and messages that have lost some data.
    pub holders: Vec<String>,
    /// Whether it leaves out a counter.
    pub has_lost_counter: bool,
    relevance: Relevance,
    packet: Place,
}

impl Slice {
    /// Whether two packets differ only in irrelevant data.
    pub fn packets_agree(&self, one: &Value, other: &Value) -> bool {
        self.relevance.agree(self.packet, one, other)
    }
}

/// The slice of a program, if it can have fewer worlds. It keeps all claims but `deadlock free`.
pub fn slice(program: &Program) -> Option<Slice> {
    let mut flow = Flow::of(program, Walk::ByUse);
    let packet = flow.stored(WorldPlace::Packet);
    let holders = named_holders(&mut flow);
    let mut reads = Reads::of(&mut flow);

    let spreads = Spreads::of(&flow, &reads);
    // Any other sum may overflow.
    for counter in &reads.counters {
        if !spreads.is_small(&flow.places, counter.operand) {
            reads.whole.push(counter.operand);
        }
    }

    let relevance = Relevance::of(std::mem::take(&mut flow.places), &reads);
    let mut names = BTreeSet::new();
    for (name, holder) in holders {
        if relevance.irrelevant_in(holder).into_iter().any(|class| spreads.varies(class)) {
            names.insert(name);
        }
    }
    if names.is_empty() {
        return None;
    }

    Some(Slice {
        program: Arc::new(rewrite::rewritten(program, &flow.statements, &relevance)),
        holders: names.into_iter().collect(),
        has_lost_counter: reads.counters.iter().any(|counter| !relevance.is_relevant(counter.result)),
        relevance,
        packet,
    })
}

/// The declared fields, and the fields of messages. Answers seldom stay in flight, and the internal fields of
/// a service seldom tell worlds apart, so neither makes a slice worthwhile.
fn named_holders(flow: &mut Flow<'_>) -> Vec<(String, Place)> {
    let program = flow.program;
    let mut holders = Vec::new();
    for (id, kind) in &program.kinds {
        for (at, field) in kind.fields.iter().filter(|(_, field)| field.role == FieldRole::Plain) {
            holders.push((format!("{}.{}", kind.name, field.name), flow.stored(WorldPlace::Field(id, at))));
        }
    }

    let message = flow.message();
    let ctors = program.types.as_data(program.special.message).into_iter().flat_map(|(_, data)| &data.ctors);
    for (tag, ctor) in (0..).zip(ctors).filter(|(_, ctor)| !matches!(ctor.role, CtorRole::Answer(_))) {
        for at in 0..ctor.fields.len() as u32 {
            holders.push((ctor.shown_name().to_owned(), flow.places.part(message, Part::Field(tag, at))));
        }
    }
    holders
}
