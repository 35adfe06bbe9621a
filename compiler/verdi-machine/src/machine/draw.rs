//! Enumeration of the values that a rule's binders can have in a world.
//!
//! A rule can fire if its binders have values that satisfy its guard, and if the bounds of the check allow
//! the step. `machine/choices.rs` applies the bounds. In indexed models, `verdi-explore/src/conditions.rs`
//! tests the guards that read the world.

use crate::Fault;
use smol_str::format_smolstr;
use verdi_core::{FaultKind, FuncId, Rule, Value};
use verdi_values::List;

/// The maximum number of firings of one rule in one world. A rule that exceeds it faults, so that it cannot
/// exhaust the memory.
pub(crate) const FIRINGS_MAX: usize = 1 << 20;

/// The firings of a rule.
#[derive(Default)]
pub(crate) struct Drawn {
    /// The values of the binders for which the guard holds, in order.
    pub(crate) enabled: Vec<Vec<Value>>,
    /// The faults of domains and of the guard, without repetition.
    pub(crate) faults: Vec<Fault>,
}

/// Evaluates a World function.
pub(crate) type Evaluate<'a> = &'a dyn Fn(FuncId, &[Value]) -> Result<Value, Fault>;

/// Enumerates all values of a rule's binders, given the first ones.
pub(crate) fn draw(rule: &Rule, given: &[Value], evaluate: Evaluate<'_>) -> Drawn {
    let mut draw = Draw { rule, evaluate, found: Drawn::default(), drawn: 0 };
    draw.run(given);
    draw.found
}

struct Draw<'a> {
    rule: &'a Rule,
    evaluate: Evaluate<'a>,
    found: Drawn,
    drawn: usize,
}

impl Draw<'_> {
    fn run(&mut self, given: &[Value]) {
        let mut args: Vec<Value> = Vec::with_capacity(self.rule.binders.len());
        args.extend_from_slice(given);
        // The domain of each binder that is being enumerated, and the position of its next value.
        let mut open: Vec<(List, usize)> = Vec::with_capacity(self.rule.binders.len());
        loop {
            match self.rule.binders.get(args.len()) {
                Some(binder) => open.push((self.domain(binder.domain, &args), 0)),
                None if self.drawn == FIRINGS_MAX => return self.add_too_many(),
                None => self.check_guard(&args),
            }
            loop {
                let Some((domain, next)) = open.last_mut() else { return };
                let drawn = domain.get(*next).cloned();
                *next += 1;
                args.truncate(given.len() + open.len() - 1);
                match drawn {
                    Some(value) => break args.push(value),
                    None => open.pop(),
                };
            }
        }
    }

    fn domain(&mut self, domain: FuncId, args: &[Value]) -> List {
        match (self.evaluate)(domain, args) {
            Ok(values) => values.as_list().clone(),
            Err(fault) => {
                self.add_fault(fault);
                List::default()
            }
        }
    }

    fn check_guard(&mut self, args: &[Value]) {
        self.drawn += 1;
        match self.rule.guard.map_or(Ok(Value::Bool(true)), |guard| (self.evaluate)(guard, args)) {
            Ok(enabled) if enabled.as_bool() => self.found.enabled.push(args.to_vec()),
            Ok(_) => {}
            Err(fault) => self.add_fault(fault),
        }
    }

    fn add_too_many(&mut self) {
        let detail = format_smolstr!("rule `{}` can fire in more than {FIRINGS_MAX} ways", self.rule.name);
        self.add_fault(Fault { kind: FaultKind::TooLarge, span: self.rule.span, detail });
    }

    fn add_fault(&mut self, fault: Fault) {
        if !self.found.faults.contains(&fault) {
            self.found.faults.push(fault);
        }
    }
}
