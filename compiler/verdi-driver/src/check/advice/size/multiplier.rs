//! Finds the component of worlds that multiplies them most, and names it in the user's terms.

use crate::check::verdict::bound_text;
use crate::notes::{Note, SizeNote};
use std::sync::Arc;
use verdi_core::{Ctor, CtorRole, Field, FieldRole, Fire, Program, RuleAction, Stmt, StmtKind, VarId};
use verdi_explore::{Go, Options};
use verdi_machine::Component;
use verdi_search::Searcher;

/// A component is named if at least so many percent of the worlds differ only in it.
const PERCENT_MIN: usize = 25;

/// The note on the first worlds of a program, if a component stands out.
pub(super) fn multiplier(program: &Arc<Program>, limits: &Options) -> Option<Note> {
    let (worlds, without) = Searcher::new(program).census(limits, &mut |_| Go::On)?;
    let (component, left) = without.into_iter().min_by_key(|(_, left)| *left)?;
    let component = describe(program, component)?;
    let percent = 100 * (worlds - left) / worlds;
    (percent >= PERCENT_MIN).then_some(Note::Size(SizeNote::Multiplier { percent, worlds, component }))
}

/// The words for a component. They have no name that the compiler has made up.
fn describe(program: &Program, component: Component) -> Option<String> {
    Some(match component {
        Component::Packets(tag) => {
            let (_, messages) = program.types.as_data(program.special.message)?;
            describe_packets(&messages.ctors[tag as usize])
        }
        Component::Field(kind, field) => {
            describe_field(&program.kinds[kind].name, &program.kinds[kind].fields[field])
        }
        Component::Var(var) if program.is_start_flag(var) => "whether the nodes have started".to_owned(),
        Component::Var(var) if has_crashed_nodes(program, var) => "which nodes have crashed".to_owned(),
        Component::Var(var) => format!("the network's `{}`", program.network.vars[var].name),
        Component::Bound(at) => {
            format!("what is left of `bound {}`", bound_text(program, &program.bounds[at]))
        }
        Component::Trace => "the history, or in what monitors remember of it".to_owned(),
    })
}

/// Whether a variable is the `down` of the library's `crash`, or of a network that is written like it.
fn has_crashed_nodes(program: &Program, var: VarId) -> bool {
    let writes = |stmt: &Stmt| matches!(stmt.kind, StmtKind::Rule(RuleAction::StoreVar(it, _)) if it == var);
    program.network.vars[var].name == "down"
        && program.network.rules.iter().any(|(id, rule)| {
            program.fires(id, |fire| matches!(fire, Fire::Crash(_)))
                && program.functions[rule.body].body.walk().any(writes)
        })
}

pub(super) fn describe_packets(message: &Ctor) -> String {
    match &message.role {
        CtorRole::Answer(call) => format!("answers to `{call}`"),
        CtorRole::Release => "the packets of calls".to_owned(),
        _ => format!("`{}` packets", message.shown_name()),
    }
}

/// The words for a field of a kind, also for one that the compiler has added.
pub(crate) fn describe_field(kind: &str, field: &Field) -> String {
    match field.role {
        FieldRole::Plain => format!("`{kind}.{}`", field.name),
        FieldRole::Waits | FieldRole::Tickets | FieldRole::Deadlines | FieldRole::Pauses => {
            format!("the waits of `{kind}`")
        }
        FieldRole::Replies => format!("the calls that `{kind}` has yet to answer"),
        FieldRole::Countdowns | FieldRole::Held(_) | FieldRole::Armed(_) => {
            format!("the timers of `{kind}`")
        }
        FieldRole::Clock => format!("the clock of `{kind}`"),
        FieldRole::Crashed | FieldRole::Notices | FieldRole::Processes => {
            format!("the crashes that `{kind}` has yet to handle")
        }
        FieldRole::Running | FieldRole::Up | FieldRole::Process => format!("the restarts of `{kind}`"),
        FieldRole::Internal => format!("the internal state of `{kind}`"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::prepare::prepare;
    use crate::fs::Memory;
    use crate::session::Session;
    use verdi_hir::lower;

    #[test]
    fn no_component_has_a_hidden_name() {
        let text = "
            use std.services.{Database, Isolation}
            system Shop {
              node Db = Database<int, int>(ReadCommitted)
              node Stock { on call Count: int { yield; 1 } }
              node Client {
                state seen: int = 0
                timer poll every 2s
                on timeout poll { seen := await Stock.Count; sleep 1s }
              }
              invariant few: Client.seen < 2
            }
            check \"c\" Shop { under crash; clocks(late: 1s); bound drop <= 1 }";
        let session = Session::load(&Memory::new().with("a.verdi", text), &["a.verdi".into()]);
        let [.., check] = &session.program.checks[..] else { panic!("{:?}", session.diagnostics) };
        let program = prepare(&session, check, &lower::Options::default()).unwrap().lowered.program;
        let (_, messages) = program.types.as_data(program.special.message).unwrap();
        let mut components: Vec<Component> =
            (0..messages.ctors.len() as u32).map(Component::Packets).collect();
        for (id, kind) in program.kinds.iter() {
            components.extend(kind.fields.keys().map(|field| Component::Field(id, field)));
        }
        components.extend(program.network.vars.keys().map(Component::Var));
        let names: Vec<String> = components.into_iter().map(|it| describe(&program, it).unwrap()).collect();
        assert!(!names.iter().any(|name| verdi_core::is_hidden(name)), "{names:?}");
        for name in [
            "answers to `Count`",
            "the waits of `Client`",
            "the internal state of `Db`",
            "`Client.seen`",
            "which nodes have crashed",
        ] {
            assert!(names.iter().any(|it| it == name), "{name}: {names:?}");
        }
    }
}
