//! Recorded answers, and whether the machine gives them.

use std::collections::BTreeSet;
use verdi_core::reduce::outcomes;
use verdi_core::{Ctor, Program, TyId, Value, show};

/// The name of the output for an operation that changed nothing.
pub(super) const FAILED: &str = "Failed";

/// What a history records about the answer to a call.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Answer {
    /// Nothing, so any answer agrees.
    Any,
    /// The answer is one of these outputs.
    OneOf(Vec<Value>),
    /// The answer is any output except `Failed`.
    Done,
    /// The answer is `Failed`.
    Failed,
}

impl Answer {
    /// Whether the machine's outputs agree with the recorded answer.
    pub(super) fn agrees(&self, program: &Program, outputs: &[Value]) -> bool {
        match (self, outputs) {
            (Self::Any, _) => true,
            (Self::OneOf(recorded), [output]) => recorded.contains(output),
            (_, [output]) => self.may_be(program, output.tag()),
            _ => false,
        }
    }

    /// Whether an output of this constructor can agree with the recorded answer.
    pub(super) fn may_be(&self, program: &Program, tag: u32) -> bool {
        let is_failed = || outputs(program).get(tag as usize).is_some_and(|ctor| ctor.name == FAILED);
        match self {
            Self::Any => true,
            Self::OneOf(recorded) => recorded.iter().any(|recorded| recorded.tag() == tag),
            Self::Done => !is_failed(),
            Self::Failed => is_failed(),
        }
    }

    /// The recorded answer as text.
    pub(super) fn show(&self, program: &Program) -> String {
        match self {
            Self::Any => "?".into(),
            Self::OneOf(values) => {
                let all = values.iter().map(|value| show(program, program.special.output, value));
                all.collect::<Vec<_>>().join(" or ")
            }
            Self::Done => "ok".into(),
            Self::Failed => FAILED.into(),
        }
    }
}

/// The outputs that can answer an input.
#[derive(Clone, Debug)]
pub(super) struct Possible {
    /// Their constructors, but for `Failed`.
    pub(super) done: Vec<u32>,
    /// Whether `Failed` is among them.
    pub(super) can_fail: bool,
    /// Whether some of them have fields.
    pub(super) has_fields: bool,
    /// Whether the handlers show them. Otherwise all outputs of the machine are listed.
    pub(super) is_known: bool,
}

impl Possible {
    /// The outputs for each constructor of inputs.
    pub(super) fn of(program: &Program) -> Vec<Self> {
        let all = outputs(program);
        let possible = outcomes(program, false).into_iter().map(|outcomes| {
            let known: Option<BTreeSet<u32>> =
                outcomes.and_then(|outcomes| outcomes.iter().map(|outcome| outcome.output).collect());
            let is_known = known.is_some();
            let tags = known.unwrap_or_else(|| (0..all.len() as u32).collect()).into_iter();
            let (done, failed): (Vec<u32>, Vec<u32>) =
                tags.partition(|tag| Answer::Done.may_be(program, *tag));
            let has_fields = done.iter().any(|tag| !all[*tag as usize].fields.is_empty());
            Self { done, can_fail: !failed.is_empty(), has_fields, is_known }
        });
        possible.collect()
    }

    /// Whether success says all about the answer.
    pub(super) fn is_certain(&self) -> bool {
        self.done.len() <= 1 && !self.has_fields
    }
}

pub(super) fn ctors(program: &Program, ty: TyId) -> &[Ctor] {
    program.types.as_data(ty).map(|(_, data)| &data.ctors[..]).unwrap_or_default()
}

pub(super) fn outputs(program: &Program) -> &[Ctor] {
    ctors(program, program.special.output)
}
