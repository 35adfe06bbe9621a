//! Invariants that follow by induction over the order of nodes.
//!
//! That no two ballots choose different values cannot be proved for one ballot after the other. That no later ballot *proposes* another
//! value than the one that is chosen can: it adopts the value of an earlier ballot, of which the same is true. So where handlers
//! compare nodes, the search looks for the weakest condition on later nodes under which they have the value of a node that has reached
//! something: a flag is set, or it has a majority.

use super::InvariantSearch;
use crate::evaluator::Result;
use crate::options::Extend;
use crate::subject::Subject;
use crate::vocabulary::{Vocabulary, renamed};
use std::cmp::Reverse;
use verdi_core::KindId;
use verdi_hir::hir::{PropertyKind, Ty};

impl InvariantSearch<'_> {
    /// Such invariants, as far as they hold in all worlds that were seen, and that these conditions are weaker.
    pub(super) fn inherited(&mut self, subject: Subject<'_>, extend: Extend<'_>) -> Result<Vec<String>> {
        let vocabulary = Vocabulary::new(subject.program, subject.system, subject.network);
        let mut found = Vec::new();
        for kind in vocabulary.compared_kinds() {
            let declared = &subject.system.members.kinds[kind];
            let name = &declared.name;
            let flags = declared.fields.values().filter(|field| field.ty == Ty::Bool);
            let flags = flags.map(|field| format!("\0.{}", field.name));
            for reached in flags.chain(vocabulary.guards(kind)) {
                let reached = reached.replace('\0', "a");
                let weaker = self.weaker(kind, &reached)?;
                for field in declared.fields.values().filter(|field| matches!(field.ty, Ty::Data(..))) {
                    let text = |later: &String| {
                        let later = renamed(later, "a", "b");
                        let premise = format!("a.index < b.index && {reached} && {later}");
                        format!("forall a in {name}, b in {name}: {premise} ==> a.{0} == b.{0}", field.name)
                    };
                    let texts: Vec<String> = weaker.iter().map(text).collect();
                    if let Some(first) = self.first_that_holds(subject, &texts, extend)? {
                        found.push(texts[first].clone());
                        found.push(format!("forall a in {name}: {reached} ==> {}", weaker[first]));
                    }
                }
            }
        }
        Ok(found)
    }

    /// What is true of a node `a` whenever something else is: first what is true most often.
    fn weaker(&mut self, kind: KindId, than: &str) -> Result<Vec<String>> {
        let is_about_one = |probe: &super::Probe| probe.template.is_about_one(kind);
        let Some(position) = self.probes.iter().position(is_about_one) else { return Ok(Vec::new()) };
        self.observe(position)?;
        let (facts, Some(seen)) = (&self.probes[position].template.facts, &self.seen[position]) else {
            return Ok(Vec::new());
        };
        let Some(strong) = facts.iter().position(|(_, text)| text == than) else { return Ok(Vec::new()) };
        let mut found = Vec::new();
        for (fact, (_, text)) in facts.iter().enumerate().filter(|(fact, _)| *fact != strong) {
            for holds in [true, false] {
                if seen.allows(&vec![(strong, false), (fact, holds)]) {
                    let text = if holds { text.clone() } else { format!("!({text})") };
                    found.push((seen.count(fact, holds), text));
                }
            }
        }
        found.sort_by_key(|(count, _)| Reverse(*count));
        Ok(found.into_iter().map(|(_, text)| text).collect())
    }

    /// The position of the first of some invariants that hold in all worlds which were seen.
    fn first_that_holds(
        &mut self,
        subject: Subject<'_>,
        texts: &[String],
        extend: Extend<'_>,
    ) -> Result<Option<usize>> {
        let Some(program) = extend(texts) else { return Ok(None) };
        let Some(system) = subject.system_in(&program) else { return Ok(None) };
        let properties = &system.members.properties;
        for (position, property) in properties[properties.len() - texts.len()..].iter().enumerate() {
            let PropertyKind::Invariant { code, .. } = &property.kind else { continue };
            let mut holds = true;
            for observation in &mut self.observations {
                holds = holds && observation.hold(code)?;
            }
            if holds {
                return Ok(Some(position));
            }
        }
        Ok(None)
    }
}
