//! Programs in the form that `verdic emit` writes, which differ in their durable fields and their fee.

use crate::journal::Predecessor;
use crate::process::{Effects, Handled, Schedule, Wire};
use crate::stored::FieldDefault;
use crate::{Caller, Durable, Fault, List, Process};
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Node(pub(super) u32);

crate::identity!(Node, ["Bank"]);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) enum Never {}

impl crate::process::Timer for Never {
    const ALL: &'static [Self] = &[];

    fn name(self) -> &'static str {
        match self {}
    }

    fn schedule(self) -> Schedule {
        match self {}
    }
}

/// The durable fields of a program, and its handler.
pub(super) trait Fields: Wire + Default {
    const HANDLERS: u64;
    const PREDECESSOR: Option<Predecessor> = None;
    const RENAMED: &'static [(&'static str, &'static str)] = &[];
    const DEFAULTS: &'static [FieldDefault] = &[];

    fn deposit(&mut self, _amount: i64) {}
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Member<F> {
    Bank(Bank<F>),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Bank<F> {
    #[serde(rename = "self")]
    me: Node,
    #[serde(rename = "durable state")]
    durable: Durable<F>,
    impossible: List<(Never, i64)>,
}

impl<F: Fields> Member<F> {
    pub(super) fn with(fields: F) -> Self {
        Self::Bank(Bank { me: Node(0), durable: Durable::new(fields), impossible: List::new() })
    }

    pub(super) fn fields(&self) -> F {
        let Self::Bank(bank) = self;
        F::clone(&bank.durable)
    }
}

impl<F: Fields> Process for Member<F> {
    type Node = Node;
    type Message = Never;
    type Input = i64;
    type Output = Never;
    type Timer = Never;

    const SYSTEM: &'static str = "Account";
    const PROTOCOL: u64 = 1;
    const HANDLERS: u64 = F::HANDLERS;
    const PREDECESSOR: Option<Predecessor> = F::PREDECESSOR;
    const RENAMED: &'static [(&'static str, &'static str)] = F::RENAMED;
    const DEFAULTS: &'static [FieldDefault] = F::DEFAULTS;
    const DURABLE: bool = true;

    fn new(_: Node) -> Result<Self, Fault> {
        Ok(Self::with(F::default()))
    }

    fn timers(&self) -> &'static [Never] {
        &[]
    }

    fn start(&mut self, _: &mut Effects<Self>) -> Handled {
        Ok(false)
    }

    fn input(&mut self, amount: i64, _: Caller, _: &mut Effects<Self>) -> Handled {
        let Self::Bank(bank) = self;
        bank.durable.deposit(amount);
        Ok(true)
    }

    fn message(&mut self, message: Never, _: Node, _: &mut Effects<Self>) -> Handled {
        match message {}
    }

    fn timeout(&mut self, timer: Never, _: &mut Effects<Self>) -> Handled {
        match timer {}
    }

    fn reboot(&mut self, _: &mut Effects<Self>) -> Handled {
        Ok(false)
    }

    fn crash(&mut self) -> Result<(), Fault> {
        Ok(())
    }

    fn take_changed(&mut self) -> bool {
        let Self::Bank(bank) = self;
        bank.durable.take_changed()
    }
}
