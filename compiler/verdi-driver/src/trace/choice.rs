//! Choices of a rule and its arguments: as text, and as JSON that can be read back.

use super::printer::ValuePrinter;
use super::values::{is_name, json_name, json_to_value, value_to_json};
use crate::numbers::amount;
use serde_json::Value as Json;
use verdi_core::{Program, RuleId, Value, show};
use verdi_machine::Choice;

/// The most choices that a message lists.
const LISTED_MAX: usize = 8;

/// What the binders of a choice drew and what its handler chose, as JSON.
pub fn choice_args(program: &Program, choice: &Choice) -> Vec<Json> {
    let binders = &program.network.rules[choice.rule].binders;
    let drawn =
        binders.iter().zip(&choice.args).map(|(binder, value)| value_to_json(program, binder.ty, value));
    let chosen = |(ty, value)| {
        let (name, value) = (json_name(&program.ty_name(ty)), value_to_json(program, ty, value));
        serde_json::json!({ "type": name, "chosen": value })
    };
    drawn.chain(choice.chosen(program).map(chosen)).collect()
}

/// What a step has chosen, other than the wait to end: ` choosing 1, true`, or nothing. A step of `down`
/// first chooses the node that has crashed.
pub(crate) fn choosing(program: &Program, choice: &Choice) -> String {
    let noticed = choice.noticed(program).map(|node| program.node_name(node).to_owned());
    choosing_after(noticed, ValuePrinter { program, shorthand: Default::default() }, choice)
}

/// What the handler of a step has chosen, in the words of a printer.
pub(super) fn choosing_with(printer: ValuePrinter<'_>, choice: &Choice) -> String {
    choosing_after(None, printer, choice)
}

fn choosing_after(first: Option<String>, printer: ValuePrinter<'_>, choice: &Choice) -> String {
    if choice.is_leap(printer.program) {
        return String::new();
    }

    let program = printer.program;
    let chosen = choice.chosen(program).filter(|(ty, _)| !program.is_hidden_ty(*ty));
    let mut shown: Vec<String> =
        first.into_iter().chain(chosen.map(|(ty, value)| printer.show(ty, value))).collect();
    let time = choice.logged_time(program).and_then(|_| shown.pop());

    let values = if shown.is_empty() { String::new() } else { format!(" choosing {}", shown.join(", ")) };
    values + &time.map_or(String::new(), |time| format!(" (now = {time})"))
}

/// The name of a rule in reports.
pub fn rule_name(program: &Program, rule: RuleId) -> &str {
    program.network.rules[rule].name.trim_start_matches(verdi_core::HIDDEN)
}

fn chosen_from(program: &Program, json: &Json) -> Result<Value, String> {
    let name = json["type"].as_str().unwrap_or_default();
    let mut types = program.types.all().filter(|ty| is_name(name, &program.ty_name(*ty)));
    let chosen =
        types.find_map(|ty| Some(Choice::typed(ty, json_to_value(program, ty, &json["chosen"]).ok()?)));
    chosen.ok_or_else(|| format!("no handler chooses {json}"))
}

/// Reads a choice from the name of its rule and what the binders drew.
///
/// # Errors
/// The network has no such rule, or the values do not fit its binders.
pub fn choice_from(program: &Program, rule: &str, args: &[Json]) -> Result<Choice, String> {
    let found: Option<RuleId> =
        program.network.rules.keys().find(|id| rule_name(program, *id) == rule && program.start != Some(*id));
    let found = program.start.filter(|_| rule == "start" && found.is_none()).or(found);
    let id = found.ok_or_else(|| format!("the network `{}` has no rule `{rule}`", program.network.name))?;
    let binders = &program.network.rules[id].binders;
    let (args, chosen) = args.split_at(args.len() - args.iter().rev().take_while(|it| is_chosen(it)).count());
    if binders.len() != args.len() {
        return Err(format!(
            "the rule `{rule}` takes {}, but the trace has {}",
            amount(binders.len() as u64, "value"),
            args.len()
        ));
    }
    let args: Result<Vec<Value>, String> = binders
        .iter()
        .zip(args)
        .map(|(binder, json)| json_to_value(program, binder.ty, json))
        .chain(chosen.iter().map(|json| chosen_from(program, json)))
        .collect();

    let choice = Choice { rule: id, args: args? };
    if choice.is_leap(program) && choice.tick_count(program) == 0 {
        return Err("the number of ticks must be a positive integer".to_owned());
    }
    Ok(choice)
}

fn is_chosen(json: &Json) -> bool {
    json.get("chosen").is_some() && json.get("type").is_some()
}

/// Several choices in one line, with the number of those that are not listed.
pub(crate) fn list(program: &Program, choices: &[Choice]) -> String {
    let shown: Vec<String> =
        choices.iter().take(LISTED_MAX).map(|choice| describe(program, choice)).collect();
    let more = choices.len().saturating_sub(LISTED_MAX);
    let more = if more > 0 { format!("; and {more} more") } else { String::new() };
    format!("{}{more}", shown.join("; "))
}

/// A choice in one line: `deliver Lock from Client[0] to Server`, `crash(Server)`.
pub(crate) fn describe(program: &Program, choice: &Choice) -> String {
    format!("{}{}", firing(program, choice), choosing(program, choice))
}

fn firing(program: &Program, choice: &Choice) -> String {
    if choice.is_leap(program) {
        return amount(choice.tick_count(program), "tick");
    }

    let rule = &program.network.rules[choice.rule];
    if let ([binder], [Value::Data(_, fields)]) = (rule.binders.as_slice(), choice.drawn(program))
        && binder.ty == program.special.packet
        && let [src, dst, body, ..] = &**fields
    {
        let node = |value: &Value| program.node_name(value.as_node()).to_owned();
        let body = show(program, program.special.message, body);
        return format!("{} {body} from {} to {}", rule.name, node(src), node(dst));
    }
    let args: Vec<String> = rule
        .binders
        .iter()
        .zip(&choice.args)
        .map(|(binder, value)| match value {
            Value::Data(_, fields) if binder.ty == program.special.invocation && fields.len() == 2 => {
                show(program, program.special.input, &fields[1])
            }
            value => show(program, binder.ty, value),
        })
        .collect();
    if args.is_empty() {
        rule_name(program, choice.rule).to_owned()
    } else {
        format!("{}({})", rule.name, args.join(", "))
    }
}

/// See [`super::Step::timers`].
pub(super) fn drawn_timers(program: &Program, choice: &Choice) -> Vec<(usize, u32)> {
    let drawn = program.network.rules[choice.rule].binders.iter().zip(&choice.args).enumerate();
    drawn
        .filter(|(_, (binder, _))| binder.ty == program.special.timer)
        .map(|(at, (_, it))| (at, it.tag()))
        .collect()
}

impl super::Step {
    /// Its choice in another program of the same system.
    pub(crate) fn choice_in(&self, program: &Program) -> Result<Choice, String> {
        let mut choice = choice_from(program, &self.rule, &self.choice)?;
        for &(binder, timer) in &self.timers {
            choice.args[binder] = Value::unit(timer);
        }
        Ok(choice)
    }
}
