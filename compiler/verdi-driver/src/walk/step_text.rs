//! A next step in words: for people, and as tests write it.

use crate::trace::{Builder, Event, choosing, notice_text, passing_text, rule_name};
use verdi_core::{CtorRole, DataStyle, Program, Ty, TyId, Value, is_hidden, show};
use verdi_machine::{Choice, Machine};

/// A step that can follow a run, in the words that the run's chart has for its values.
pub(super) fn shown_step(machine: &Machine, run: &Builder<'_>, choice: &Choice) -> String {
    let program = machine.program();
    let node = || program.node_name(choice.args[0].as_node());
    if let Some(crashed) = choice.noticed(program) {
        return format!("{} {}{}", node(), notice_text(program.node_name(crashed)), run.choosing(choice));
    }
    if let Some(clocks) = program.clocks.as_ref().filter(|_| program.passes_time(choice.rule)) {
        let slip = (clocks.slip == Some(choice.rule)).then(|| (node(), choice.args[1].as_int()));
        return passing_text(clocks.step, slip);
    }

    // The chart has the first clocks in another column, but here they tell the starts apart.
    let sets_clocks: bool = program.start == Some(choice.rule) && machine.offset_count() > 0;
    let chosen: String = if sets_clocks { choosing(program, choice) } else { run.choosing(choice) };
    firing(program, choice, "from caller", &|body| run.message(body)) + &chosen
}

/// When the packet of a next step was sent, and whether its sender has crashed since.
pub(super) fn origin_text(run: &Builder<'_>, choice: &Choice) -> Option<String> {
    let packet = run.drawn_packet(choice)?;
    let sent: String = match packet.sent_in {
        0 => "sent at the start".to_owned(),
        step => format!("sent in step {step}"),
    };

    let mut later = run.trace().steps.iter().skip(packet.sent_in + 1);
    Some(match later.any(|step| step.event == Event::Crash { at: packet.src }) {
        true => format!("{sent}, before {} crashed", run.trace().node(packet.src)),
        false => sent,
    })
}

/// A step of a test.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Spelling {
    /// The rule and what it draws: `deliver Lock from Client[0] to Server`.
    pub(super) firing: String,
    /// Such as ` choosing 1`. May be empty.
    pub(super) choosing: String,
    /// Whether it has only the name of its rule, and so has to name an alternative.
    pub(super) is_bare: bool,
}

/// The ways in which a test may write a step, from the most exact one on. The later ones leave out
/// values that the test's file may be unable to write.
pub(super) fn spellings(program: &Program, choice: &Choice) -> Vec<Spelling> {
    let chosen: String = choosing(program, choice);
    let message: TyId = program.special.message;

    let mut all: Vec<Spelling> = Vec::new();
    for depth in [usize::MAX, 2, 1, 0] {
        let firing: String = firing(program, choice, "from", &|body| pattern(program, message, body, depth));
        for choosing in [chosen.clone(), String::new()] {
            let spelling = Spelling { firing: firing.clone(), choosing, is_bare: false };
            if !all.contains(&spelling) {
                all.push(spelling);
            }
        }
    }

    let rule: String = rule_name(program, choice.rule).to_owned();
    all.push(Spelling { firing: rule, choosing: String::new(), is_bare: true });
    all
}

/// A rule and what it draws. The words `from` precede the number of a caller.
fn firing(program: &Program, choice: &Choice, from: &str, message: &dyn Fn(&Value) -> String) -> String {
    let rule: &str = rule_name(program, choice.rule);
    let special = &program.special;
    let types: Vec<TyId> = program.network.rules[choice.rule].binders.iter().map(|it| it.ty).collect();
    let node = |value: &Value| show(program, special.node, value);

    if let ([ty], [Value::Data(_, packet)]) = (types.as_slice(), choice.drawn(program))
        && *ty == special.packet
        && let [src, dst, body, ..] = &**packet
    {
        return format!("{rule} {} from {} to {}", message(body), node(src), node(dst));
    }
    if let ([at, drawn], [place, value]) = (types.as_slice(), choice.drawn(program))
        && *at == special.node
    {
        if *drawn == special.invocation
            && let Value::Data(_, invocation) = value
            && let [caller, input] = &**invocation
        {
            let from = match caller {
                Value::Caller(number) if *number > 0 => format!(" {from} {number}"),
                _ => String::new(),
            };
            return format!("{rule} {} at {}{from}", show(program, special.input, input), node(place));
        }
        if *drawn == special.timer {
            return format!("{rule} {} at {}", show(program, special.timer, value), node(place));
        }
    }

    let args: Vec<String> =
        types.iter().zip(&choice.args).map(|(ty, value)| show(program, *ty, value)).collect();
    match args.as_slice() {
        [] => rule.to_owned(),
        [one] => format!("{rule} {one}"),
        several => format!("{rule}({})", several.join(", ")),
    }
}

/// A pattern that matches a value, with at most `depth` levels of constructors. There are no patterns for
/// nodes, callers, times, functions, sets and maps.
fn pattern(program: &Program, ty: TyId, value: &Value, depth: usize) -> String {
    match (program.types.get(ty), value) {
        (Ty::Bool | Ty::Int | Ty::Str, value) => show(program, ty, value),
        (Ty::List(ty), Value::List(items)) => {
            let items: Vec<String> = items.iter().map(|item| pattern(program, *ty, item, depth)).collect();
            format!("[{}]", items.join(", "))
        }
        (Ty::Data(id), Value::Data(tag, fields)) if depth > 0 => {
            let data = program.types.data(*id);
            let ctor = data.ctors.get(*tag as usize).filter(|it| !matches!(it.role, CtorRole::Function(_)));
            let Some(ctor) = ctor else { return "_".to_owned() };

            let declared = ctor.fields.iter().zip(&**fields).filter(|((label, _), _)| !is_hidden(label));
            let parts: Vec<String> =
                declared.map(|((_, ty), it)| pattern(program, *ty, it, depth - 1)).collect();
            match (data.style, parts.is_empty()) {
                (DataStyle::Time | DataStyle::Duration, _) => "_".to_owned(),
                (DataStyle::Tuple, _) => format!("({})", parts.join(", ")),
                (DataStyle::Named, true) => ctor.shown_name().to_owned(),
                (DataStyle::Named, false) => format!("{}({})", ctor.shown_name(), parts.join(", ")),
            }
        }
        _ => "_".to_owned(),
    }
}
