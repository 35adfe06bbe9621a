//! Parses the values of `--system` and `--under`.

use crate::session::Session;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast::{Expr, ExprKind, NetworkUse, TestStep, TestStepKind};

/// The name under which diagnostics show a flag.
const FILE: &str = "command line";

impl Session {
    /// The value of `--system`; reports if it is no expression.
    pub(super) fn parse_system(&mut self, value: &str) -> Option<Expr> {
        let span = match self.parse_flag("--system", value) {
            Ok(system) => return Some(system),
            Err(span) => span,
        };
        let error = Diagnostic::error(codes::V0211, span, "this cannot be read as a system");
        self.diagnostics
            .push(error.note("write it as in a check: `--system 'seq_num(LockServ(clients: 2))'`"));
        None
    }

    /// The value of `--under`, if it has the form of a network. Any other text is reported as an unknown network later.
    pub(super) fn parse_network(&mut self, value: &str) -> Option<NetworkUse> {
        let Expr { span, kind, .. } = self.parse_flag("--under", value).ok()?;
        let (callee, args) = match kind {
            ExprKind::Call(callee, args) => (callee.kind, args),
            name => (name, Vec::new()),
        };
        let ExprKind::Name(name) = callee else { return None };
        Some(NetworkUse { span, name, args })
    }

    /// Adds a flag to the files, and parses its value.
    ///
    /// # Errors
    /// The place of the first mistake.
    fn parse_flag(&mut self, flag: &str, value: &str) -> Result<Expr, Span> {
        let value = value.trim();
        let text = format!("{flag} {value}");
        let file = self.files.add(FILE, &*text);
        self.flags.push(file);

        // The step `expect` takes one expression. Its keyword is padded to the length of the flag, so that the spans agree.
        let (steps, diagnostics) =
            verdi_syntax::parse_steps(file, &format!("{:1$} {value}", "expect", flag.len()));
        if let Some(error) = diagnostics.iter().find(|it| it.is_error()) {
            return Err(error.primary.span);
        }
        match steps.as_slice() {
            [TestStep { kind: TestStepKind::Expect(expr), choosing, .. }] if choosing.is_empty() => {
                Ok(expr.clone())
            }
            _ => Err(Span::new(file, 0, text.len() as u32)),
        }
    }
}
