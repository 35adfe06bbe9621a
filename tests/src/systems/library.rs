//! A node at the top of the file, and a kind that is an instance of it.

use super::Writer;
use super::types::{Constructor, Type};
use super::waits::Call;

impl Writer {
    /// Makes a kind an instance of the node.
    pub(super) fn declare_instance(&mut self, kind: usize) {
        self.uses("node from a library");
        let kept = [Type::Bool, Type::Int, Type::Text, Type::Variant][self.random.below(4)].clone();
        let known = &mut self.kinds[kind];
        known.is_instance = true;
        known.fields = vec![("kept".into(), kept.clone()), ("swaps".into(), Type::Int)];
        known.timers = vec![("forget".into(), false)];
        for (name, fields) in [("Get", Vec::new()), ("Swap", vec![kept.clone()])] {
            let request = Constructor { name: name.into(), fields };
            self.waits.calls.push(Call { kind, request, result: Some(kept.clone()) });
        }
    }

    /// What follows the name and count of the instance.
    pub(super) fn instance(&mut self, kind: usize) -> String {
        let kept = self.kinds[kind].fields[0].1.clone();
        let most = ["", ", 1", ", p0: p0 + 1"][self.random.below(3)];
        let change = if self.has_functions && !self.one_in(3) {
            self.uses("function for a node");
            [", change: successor", ", change: fn(x) { (x + p0) % 3 }"][self.random.below(2)]
        } else {
            ""
        };
        format!("= Cell<{kept}>({}{most}{change})", self.literal(&kept))
    }

    /// The node, if a kind is an instance of it. A parameter and a function have the names of those of the system.
    pub(super) fn library(&mut self) -> String {
        if !self.kinds.iter().any(|kind| kind.is_instance) {
            return String::new();
        }
        let durable = ["", "durable "][self.random.below(2)];
        let swaps = ["= 0", "= 0", "in 0..2"][self.random.below(3)];
        let pause = ["", "", "yield", "await until swaps != 1", "await self.Get"][self.random.below(5)];
        let store = ["kept := f0", "choose value in [f0, first]\nkept := value"][self.random.below(2)];
        let (change, counted) = match self.has_functions {
            true => (
                ", change: fn(int): int = fn(x) { x * p0 }",
                "if is_given(change) { change(swaps) } else { f(twice(swaps, change)) }",
            ),
            false => ("", "f(swaps)"),
        };
        format!(
            "node Cell<T>(first: T, p0: int = 2{change}) {{
               {durable}state kept: T = first
               state swaps: int {swaps}
               timer forget after 10ms
               fn f(x: int): int {{ (x + 1) % 3 }}
               on call Get: T {{ kept }}
               on call Swap(f0: T): T when swaps < p0 {{
                 let old = kept
                 {pause}
                 {store}
                 swaps := {counted}
                 start forget
                 old
               }}
               on timeout forget {{ kept := first }}
             }}\n"
        )
    }
}
