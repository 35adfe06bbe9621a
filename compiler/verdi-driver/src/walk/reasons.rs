//! What the run of a path needs in order to fail.

use super::{Followed, Walkable};
use crate::check::why::explain;
use crate::trace::{Trace, steps_json};
use serde_json::{Value as Json, json};
use verdi_core::{Property, PropertyId, PropertyKind};

impl Walkable {
    /// The reasons for the failure at the end of a run, each with its heading. The other order of a race is a
    /// path. `ending` is the runtime error or the loop of the run, if it has one.
    pub(super) fn reasons(&self, run: &Followed, trace: &Trace, ending: &Json) -> Vec<Json> {
        let program = self.machine.program();
        let mut trace = trace.clone();
        let back =
            ending["loop"].as_u64().map(|back| (back as usize).saturating_sub(program.uncounted_steps()));

        let find = |is_meant: &dyn Fn(&Property) -> bool| {
            program.properties.iter().find(|(_, property)| is_meant(property)).map(|(id, _)| id)
        };
        let property = match (self.newly_false(run), back) {
            (Some(property), _) => Some(property),
            (None, Some(_)) => {
                trace.back = back;
                find(&|property| ending["property"] == property.name.as_str())
            }
            (None, None) => find(&|property| property.kind == PropertyKind::NoFault && !ending.is_null()),
        };
        let Some(property) = property else { return Vec::new() };
        explain(&self.session, program, property, &mut trace);

        let path =
            |other: &Trace| json!(self.path_of(steps_json(other).as_array().map_or(&[], Vec::as_slice)));
        let mut reasons = Vec::new();
        for reason in &trace.reasons {
            let mut json = reason.json(path);
            json["heading"] = trace.heading_of(reason.kind).into();
            reasons.push(json);
        }
        reasons
    }

    /// The first property that the last step of a run makes false.
    fn newly_false(&self, run: &Followed) -> Option<PropertyId> {
        let last = run.choices.len();
        let before = last.checked_sub(1)?;
        let mut claims = self.machine.program().properties.iter().filter(|(_, it)| !it.kind.is_reach());
        let is_false = |id: PropertyId, steps: usize| self.truth_after(id, run, steps) == Some(false);
        claims.find(|(id, _)| is_false(*id, last) && !is_false(*id, before)).map(|(id, _)| id)
    }
}
