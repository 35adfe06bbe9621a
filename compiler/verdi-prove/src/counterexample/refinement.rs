//! A step of a transformer that its subject cannot follow.

use super::instance::lowered;
use super::replay::Claim;
use super::shown::Shown;
use crate::violation::{SubjectStep, Violation};
use verdi_core::{FuncId, Value};
use verdi_interp::Interp;
use verdi_logic::scope::Example;
use verdi_logic::transformer::{Happening, Misfit, PacketChange, Runnable};
use verdi_machine::{Choice, Effect, Event, Machine, Model, Step, World};

/// The interpreter with a transformer around any subject.
struct Replay<'r> {
    transformer: &'r Runnable<'r>,
    machine: Machine,
    lift: FuncId,
}

/// The step, if the interpreter finds one in an example.
pub(super) fn misfit_in(claim: &Claim<'_>, example: &Example) -> Option<Violation> {
    let transformer = claim.transformer?;
    let conditions = claim.declared.iter().map(|it| it.code.clone()).collect();
    let lowered = lowered(claim.subject, example, conditions, vec![transformer.lift.clone()])?;
    let lift = lowered.probes[0];
    let replay = Replay { transformer, machine: Machine::without_keys(Interp::new(lowered.program)), lift };
    let machine = &replay.machine;

    let breaks =
        |world: &World, choice: &Choice| replay.misfit(world, &machine.step(world, choice)).is_some();
    let (before, choice) = claim.simplest_step(machine, example, 0..0, &breaks)?;
    let step = machine.step(&before, &choice);
    let (change, misfit) = replay.misfit(&before, &step)?;

    let worlds = [&machine.initial().ok()?, &before, step.after.as_ref().ok()?];
    let shown = Shown::new(machine.program(), worlds, Some(&step), Vec::new(), Some(transformer));
    let arguments = claim.open_arguments(machine.program(), example);
    Some(Violation {
        arguments,
        of_subject: Some(replay.described(&change, &misfit)),
        ..shown.violation(None)
    })
}

impl Replay<'_> {
    /// What a step from a world does to the subject's packets, if the subject's network cannot do that.
    fn misfit(&self, before: &World, step: &Step<World>) -> Option<(PacketChange, Misfit)> {
        let lifted =
            |world: &World| Some(self.machine.evaluate(world, self.lift, &[]).ok()?.as_list().to_vec());
        let after = lifted(step.after.as_ref().ok()?)?;
        let mut change = PacketChange { before: lifted(before)?, after, taken: None, sent: None };

        for ran in &step.ran {
            if let Event::Input { body, .. } = &ran.event
                && let Happening::Send(body, dst) = self.transformer.happening(body)
            {
                change.sent = Some(Value::tuple(vec![Value::Node(ran.node), dst.clone(), body.clone()]));
            }
            for effect in &ran.effects {
                let Effect::Output { body, .. } = effect else { continue };
                // Two deliveries in one step are not a matter of packets.
                if change.taken.replace(self.transformer.delivered(ran.node, body)?).is_some() {
                    return None;
                }
            }
        }

        let rule = &self.machine.program().network.rules[step.choice.rule];
        let misfit = self.transformer.misfit(&rule.name, &change)?;
        Some((change, misfit))
    }

    fn described(&self, change: &PacketChange, misfit: &Misfit) -> SubjectStep {
        let network = &self.transformer.any.inner_network().name;
        let packet = |packet: &Value| {
            let [src, dst, body] =
                [0, 1, 2].map(|at| self.machine.program().node_name(packet.fields()[at].as_node()));
            format!("{body} from {src} to {dst}")
        };
        SubjectStep {
            before: change.before.iter().map(packet).collect(),
            taken: change.taken.as_ref().map(packet),
            after: change.after.iter().map(packet).collect(),
            reason: match misfit {
                Misfit::NotInFlight(it) => format!("{} is delivered, but is not in flight", packet(it)),
                Misfit::Lost(it) => format!("`{network}` cannot lose {}", packet(it)),
                Misfit::Added(it) => format!("`{network}` cannot add {}", packet(it)),
                Misfit::Reordered(it) => format!("`{network}` cannot let {} overtake a packet", packet(it)),
            },
        }
    }
}
