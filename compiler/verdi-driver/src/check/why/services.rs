//! Steps that a model of a service allows, although the real one may not.

use super::Case;
use crate::trace::{Event, Reason, ReasonKind, Step};
use verdi_core::Value;
use verdi_hir::known::services::RECEIVES;

impl Case<'_> {
    /// A `Receive` that takes a message after its wait has timed out.
    pub(super) fn abandoned_receive(&self) -> Option<Reason> {
        let [receive, try_receive] = RECEIVES;
        let calls = self.program().calls.as_ref()?;
        let is_abandoned = |step: &&Step| {
            let Some(request) = step.request().filter(|it| self.trace.is_service[it.dst]) else {
                return false;
            };
            let between = &self.trace.steps[request.sent_in..step.number];
            let has_crashed = between.iter().any(|it| it.event == Event::Crash { at: request.src });
            let mut packets = self.trace.choice(step.number).packets(self.program());
            !has_crashed
                && packets.any(|it| self.call_name(it) == receive && calls.ticket(&it.fields()[2]).is_none())
        };

        let number = self.trace.steps.iter().find(is_abandoned)?.number;
        let text = format!(
            "in step {number}, a `{receive}` takes a message although nobody waits for it any more; if your poll \
             ends at the server, use `{try_receive}`"
        );
        Some(Reason::new(ReasonKind::Remark, text, vec![number], Vec::new()))
    }

    fn call_name(&self, packet: &Value) -> &str {
        let program = self.program();
        let messages = program.types.as_data(program.special.message);
        messages.map_or("", |(_, data)| data.ctors[packet.fields()[2].tag() as usize].shown_name())
    }
}
