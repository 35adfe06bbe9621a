//! Steps of a service that a reader may not expect, or that the real one may not allow.

use super::Case;
use super::rerun::Change;
use crate::trace::{Event, Reason, ReasonKind, Step};
use verdi_core::{Span, Value};
use verdi_hir::known::services::{COMMITS, INFORMER_READS, INFORMERS, RECEIVES};
use verdi_machine::{Choice, Fired, Model, World};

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

    /// A `Commit` that has failed, after which the handler goes on as if it had not.
    pub(super) fn ignored_commit(&self) -> Option<Reason> {
        self.trace.steps.iter().rev().find_map(|step| {
            let call = step.call.as_ref().filter(|it| it.answer == "false")?;
            let line = self.user_line(step.span?).filter(|_| call.request.starts_with(&format!("{}(", COMMITS[0])))?;
            let files = &self.session.files;
            let whole = files.line(line.span.file, line.number);
            let before = files.slice(Span { end: line.span.start.max(whole.start), ..whole }).trim_end();

            // The wait is a statement of its own, and something follows it.
            let goes_on = !step.changes.is_empty() || !step.acts.is_empty();
            let is_ignored = before.is_empty() || before.ends_with([';', '{']);
            let text = format!(
                "`Commit` failed in step {}, and line {} ignores its answer. If your driver raises an error there, \
                 write `if !{} {{ return }}`",
                step.number,
                line.number,
                files.slice(line.span)
            );
            (goes_on && is_ignored).then(|| Reason::new(ReasonKind::Remark, text, vec![step.number], Vec::new()))
        })
    }

    /// The last read in which an informer goes back to an older version, if the run needs that.
    pub(super) fn older_informer(&self) -> Option<Reason> {
        self.trace.steps.iter().rev().find_map(|step| self.informer_goes_back(step))
    }

    fn informer_goes_back(&self, step: &Step) -> Option<Reason> {
        let program = self.program();
        let number = step.number;
        let request = step.request().filter(|it| self.trace.is_service[it.dst])?;
        let choice = self.trace.choice(number);
        let packet = choice.packets(program).find(|it| INFORMER_READS.contains(&self.call_name(it)))?;

        let store = request.dst as u32;
        let (field, _) = program.kind_of(store).fields.iter().find(|(_, it)| it.name == INFORMERS)?;
        let name = &packet.fields()[2].fields()[0];
        let key = Value::tuple(vec![packet.fields()[0].clone(), name.clone()]);
        let version = |world: &World| {
            let entry = world.node(store).field(field).as_map().iter().find(|(known, _)| *known == key);
            entry.map_or(0, |(_, version)| version.as_int())
        };
        let now = version(self.worlds.get(number)?);
        let before = self.worlds[..number].iter().map(version).rfind(|it| *it > 0).filter(|it| *it > now)?;

        let world = &self.worlds[number - 1];
        let drawn = Choice { rule: choice.rule, args: choice.drawn(program).to_vec() };
        let stays = |other: &Choice| matches!(self.machine.fire(world, other), Fired::World(it) if version(&it) == before);
        let choice = &self.machine.enabled_like(world, &drawn).into_iter().find(stays)?;
        self.rerun(Change::Replace { step: number, choice }).ok()?;

        let text = format!(
            "an informer that goes back: \"{}\" of {} has seen version {before}, but reads version {now} in step {number}",
            name.as_str(),
            self.trace.node(request.src),
        );
        Some(Reason::new(ReasonKind::Fault, text, vec![number], Vec::from_iter(self.line_of(step))))
    }

    fn call_name(&self, packet: &Value) -> &str {
        let program = self.program();
        let messages = program.types.as_data(program.special.message);
        messages.map_or("", |(_, data)| data.ctors[packet.fields()[2].tag() as usize].shown_name())
    }
}
