//! What an expression has to do with ghost state.

use verdi_diagnostics::Span;

/// The places where an expression first reads ghost state.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Taint {
    /// A read on which its value depends.
    pub(crate) value: Option<Span>,
    /// Any read, including those by the statements of its blocks and procs.
    any: Option<Span>,
}

impl Taint {
    pub(crate) fn read_at(span: Span) -> Self {
        Self { value: Some(span), any: Some(span) }
    }

    /// The reads of both.
    pub(crate) fn or(self, later: Self) -> Self {
        Self { value: self.value.or(later.value), any: self.any.or(later.any) }
    }

    /// Attributes these reads to another place.
    pub(crate) fn moved_to(self, span: Span) -> Self {
        Self { value: self.value.and(Some(span)), any: self.any.and(Some(span)) }
    }

    /// The taint of a `var` with this initial value. Any read makes it ghost, so that it may be assigned
    /// ghost state later.
    pub(crate) fn of_variable(self) -> Self {
        self.any.map_or(self, Self::read_at)
    }
}
