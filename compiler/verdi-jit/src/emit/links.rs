//! The addresses outside of compiled code that it refers to.

use crate::helpers::{self, HelperCall};
use crate::shared::Shared;
use std::fmt::Write as _;
use std::sync::atomic::AtomicUsize;
use verdi_core::FuncId;

/// Something that code refers to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Address {
    /// The helpers of `ops`.
    RunHelper,
    Intern,
    Equal,
    GrowEffects,
    /// A table with a word for each node, at this address.
    NodeIndex(usize),
    NodeKind(usize),
    /// An interned collection, by its word.
    Object(u64),
    /// The description of a helper's call, by its position.
    HelperCall(usize),
    /// The place that holds a function's address.
    Function(FuncId),
}

/// What compiled code refers to.
#[derive(Default)]
pub(crate) struct Links {
    /// Boxed, because compiled code holds their addresses.
    #[expect(clippy::vec_box, reason = "a call must not move when another is added")]
    helper_calls: Vec<Box<HelperCall>>,
    /// The address of a table that holds the address of each compiled function.
    functions: usize,
    /// For code that is printed: names in place of addresses, which would differ from run to run.
    names: Option<Vec<Address>>,
}

impl Links {
    /// For code that is run. `functions` has a word for each function.
    pub(crate) fn to_run(functions: &[AtomicUsize]) -> Self {
        Self { functions: functions.as_ptr() as usize, ..Self::default() }
    }

    /// For code that is printed.
    pub(crate) fn to_print() -> Self {
        Self { names: Some(Vec::new()), ..Self::default() }
    }

    pub(crate) fn add_helper_call(&mut self, call: HelperCall) -> Address {
        self.helper_calls.push(Box::new(call));
        Address::HelperCall(self.helper_calls.len() - 1)
    }

    pub(crate) fn address(&mut self, address: Address) -> i64 {
        let Some(names) = &mut self.names else { return self.real_address(&address) };
        let known = names.iter().position(|known| *known == address);
        let at = known.unwrap_or_else(|| {
            names.push(address);
            names.len() - 1
        });
        NAMES_FROM + at as i64
    }

    fn real_address(&self, address: &Address) -> i64 {
        let at = match address {
            Address::RunHelper => helpers::run as *const () as usize,
            Address::Intern => helpers::intern as *const () as usize,
            Address::Equal => helpers::equal as *const () as usize,
            Address::GrowEffects => helpers::grow_effects as *const () as usize,
            Address::NodeIndex(at) | Address::NodeKind(at) => *at,
            Address::Object(word) => *word as usize,
            Address::HelperCall(at) => std::ptr::from_ref::<HelperCall>(&self.helper_calls[*at]) as usize,
            Address::Function(func) => self.functions + size_of::<AtomicUsize>() * func.as_u32() as usize,
        };
        at as i64
    }

    /// Explains the numbers in printed code, a line each.
    pub(crate) fn legend(&self, shared: &Shared) -> String {
        let mut legend = String::new();
        for (at, name) in self.names.iter().flatten().enumerate() {
            let what = match name {
                Address::HelperCall(at) => {
                    let call = &self.helper_calls[*at];
                    format!("{:?} to {}", call.helper, shared.program.ty_name(call.result))
                }
                Address::Function(func) => {
                    format!("the address of `{}`", shared.program.functions[*func].name)
                }
                Address::Object(_) => "a constant".into(),
                Address::RunHelper => "runs an operation".into(),
                Address::Intern => "makes a collection canonical".into(),
                Address::Equal => "compares collections".into(),
                Address::GrowEffects => "makes room for effects".into(),
                Address::NodeIndex(_) => "the positions of nodes in their kinds".into(),
                Address::NodeKind(_) => "the kinds of nodes".into(),
            };
            // Writing to a string does not fail.
            let _ = writeln!(legend, "; {:#x}: {what}", NAMES_FROM + at as i64);
        }
        legend
    }
}

/// Numbers from here on stand for addresses in printed code.
const NAMES_FROM: i64 = 0x7000_0000_0000;
