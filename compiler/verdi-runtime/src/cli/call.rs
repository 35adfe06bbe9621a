use crate::client::{self, CallError, Client};
use crate::cluster::Cluster;
use crate::engine::Refusal;
use crate::members::Change;
use crate::net::handshake::{Introduction, send};
use crate::net::operators::{Credentials, NoOperator};
use crate::net::request::Request;
use crate::process::{Identity, Process};
use crate::serve::operator::conditions;
use crate::service::{Constructor, JSON, Kind, Number, Service};
use crate::stored::FieldDefault;
use anyhow::{Context, Result, anyhow, bail};
use clap::{Arg, ArgMatches, Args, Command, CommandFactory};
use serde::Serialize;
use serde_json::Value;
use std::io::Write;
use std::time::Duration;

/// Whom to ask, and how long.
#[derive(Debug, Args)]
pub(super) struct Asking {
    /// Send the input only to this node [default: try each node in turn]
    #[arg(long)]
    node: Option<String>,
    /// Give up after this many seconds
    #[arg(long, default_value_t = 10.0, value_name = "SECONDS")]
    timeout: f64,
}

/// The pause before all nodes are asked again.
const PAUSE: Duration = Duration::from_millis(100);
/// A change that is refused as harmful this often in a row is given up. A node may only have been away for a moment.
const REFUSALS: usize = 15;
/// How long a node may take to say how it is.
const PATIENCE: Duration = Duration::from_secs(1);

impl Asking {
    fn patience(&self) -> Result<Duration> {
        Duration::try_from_secs_f64(self.timeout).map_err(|error| anyhow!("--timeout: {error}"))
    }
}

/// Commands that give their names to inputs. Then they have new names, with this prefix.
const YIELDING: [&str; 5] = ["backup", "migrate", "replace", "restore", "status"];
pub(super) const RENAMED: &str = "cluster-";

/// The prefix of an input's command whose name is taken.
const INPUT_PREFIX: &str = "input-";

/// The name of each input's command. No other command of the program has the same name.
fn verbs(inputs: &[Constructor]) -> Vec<String> {
    let wanted: Vec<String> = inputs.iter().map(Constructor::verb).collect();
    let program = super::Cli::command();
    let mut taken = vec!["help".to_owned()];
    for name in program.get_subcommands().map(Command::get_name) {
        let yields = YIELDING.contains(&name) && wanted.iter().any(|verb| verb == name);
        taken.push(if yields { format!("{RENAMED}{name}") } else { name.to_owned() });
    }

    let built_in = taken.len();
    for own in &wanted {
        let mut verb = own.clone();
        while taken.contains(&verb) || verb != *own && wanted.contains(&verb) {
            verb.insert_str(0, INPUT_PREFIX);
        }
        taken.push(verb);
    }
    taken.split_off(built_in)
}

/// The id of a field's argument. The ids of options are Rust identifiers, so they have no hyphen.
fn field_id(name: &str) -> String {
    format!("field-{name}")
}

/// Adds a command for each input that clients can send.
pub(super) fn add_verbs<S: Service>(program: Command) -> Command {
    add_inputs(program, S::COMMANDS, S::DEFAULTS)
}

/// The number of fields of an input that a command line must have. Those after them have defaults.
fn required_fields(input: &Constructor, defaults: &[FieldDefault]) -> usize {
    let has_default = |field: &str| {
        defaults.iter().any(|it| (it.rust_type, it.constructor, it.field) == ("Input", input.name, field))
    };
    input.fields.iter().rposition(|(field, _)| !has_default(field)).map_or(0, |last| last + 1)
}

fn add_inputs(program: Command, inputs: &[Constructor], defaults: &[FieldDefault]) -> Command {
    inputs.iter().zip(verbs(inputs)).fold(program, |mut program, (constructor, verb)| {
        if program.find_subcommand(&verb).is_some() {
            program = program.mut_subcommand(&verb, |command| command.name(format!("{RENAMED}{verb}")));
        }

        let required = required_fields(constructor, defaults);
        let fields = constructor.fields.iter().enumerate().map(|(position, (name, kind))| {
            let kind = *kind;
            Arg::new(field_id(name))
                .required(position < required)
                .value_name(name.to_uppercase())
                .help(match kind {
                    Kind::Json => format!("JSON: {JSON}"),
                    Kind::Duration => "A duration, such as 500ms or 2s".to_owned(),
                    Kind::Int | Kind::Bool | Kind::Text => String::new(),
                })
                .allow_negative_numbers(true)
                .value_parser(move |text: &str| kind.parse(text))
        });
        let doc = if constructor.doc.is_empty() {
            format!("Send {}", constructor.name)
        } else {
            constructor.doc.trim_end_matches('.').into()
        };
        program.subcommand(Asking::augment_args(Command::new(verb).args(fields)).about(doc))
    })
}

/// The input that a command line asks for, if its command is one that [`add_verbs`] added.
pub(super) fn command<S: Service>(verb: &str, fields: &ArgMatches) -> Option<Result<S::Command>> {
    let constructor = S::COMMANDS.get(verbs(S::COMMANDS).iter().position(|known| known == verb)?)?;
    let fields =
        constructor.fields.iter().filter_map(|(name, _)| fields.get_one::<Value>(&field_id(name)).cloned());
    let value = constructor.value(fields);
    let has_json = constructor.fields.iter().any(|(_, kind)| *kind == Kind::Json);
    let hint = if has_json { format!(" ({JSON})") } else { String::new() };
    let invalid = || format!("this is not a valid {}{hint}", constructor.name);
    Some(serde_json::from_value(value).with_context(invalid))
}

/// Sends a command and prints the output.
pub(super) fn call<S: Service>(cluster: &Cluster, command: S::Command, asking: &Asking) -> Result<()> {
    if !S::is_numbered(&command) {
        let input = S::numbered(command.clone(), Number { client: 0, number: 0, done: 0 });
        if !S::may_answer(&input) {
            return instruct::<S>(cluster, &input, asking);
        }
    }
    ask(cluster, asking, async |client: Client<S>| client.call(command).await)
}

/// Sends an input that never has an output to one node after the other, until one accepts it. If the input is to change the members or
/// the leader, waits until that is done.
fn instruct<S: Service>(cluster: &Cluster, input: &S::Input, asking: &Asking) -> Result<()> {
    let operator = &client::operator::<S>(cluster)?;
    let only = asking.node.as_ref().map(|name| super::find::<S>(name)).transpose()?;
    let change = Change::of::<S>(input);
    let credentials = &change.map(|_| Credentials::new(&cluster.security)).transpose()?.unwrap_or_default();
    let input = &postcard::to_vec(input)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let patience = asking.patience()?;
    let mut told = Told::default();
    let instructed = async {
        let mut harmful = 0;
        loop {
            if let Some(change) = change
                && change.is_done(&conditions(operator, cluster, PATIENCE).await)
            {
                return anyhow::Ok(Some(change.to_string()));
            }
            // A leader may have accepted it at a moment when it could not follow it. While it does, it declines it.
            offer::<S>(cluster, operator, credentials, only, input, &mut told).await?;
            if let (Some(name), None) = (told.accepted_by, change) {
                return Ok(Some(format!("accepted by {name}; `status` shows what changes")));
            }
            harmful = if matches!(told.refusal, Some(Refusal::Harmful(_))) { harmful + 1 } else { 0 };
            if harmful == REFUSALS {
                return Ok(None);
            }
            tokio::time::sleep(PAUSE).await;
        }
    };
    // The timer needs the runtime.
    let instructed = runtime.block_on(async { tokio::time::timeout(patience, instructed).await });
    if let Some(done) = instructed.unwrap_or(Ok(None))? {
        return Ok(writeln!(std::io::stdout(), "{done}")?);
    }
    let reason = told.refusal.map(|refusal| format!(": {refusal}")).unwrap_or_default();
    match (told.accepted_by, change) {
        (Some(name), Some(change)) => bail!(
            "{name} has accepted this, but after {} s it is not true yet that {change}{reason}. `status` shows which nodes take \
             part, and --timeout waits for longer",
            asking.timeout
        ),
        _ if told.unanswered > 0 => {
            bail!("a node did not answer: it is unknown whether the input took effect")
        }
        _ => bail!("no node accepts the input now, and it had no effect{reason}"),
    }
}

/// What nodes have said to an input so far.
#[derive(Default)]
struct Told {
    accepted_by: Option<&'static str>,
    /// The most telling reason of the last round.
    refusal: Option<Refusal>,
    /// The number of times that it was sent without an answer.
    unanswered: usize,
}

/// Sends an input to one node after the other, until one accepts it. Only one node is asked if `only` is given.
async fn offer<S: Service>(
    cluster: &Cluster,
    operator: &Introduction,
    credentials: &Credentials,
    only: Option<S::Node>,
    input: &[u8],
    told: &mut Told,
) -> Result<()> {
    let mut refusals = Vec::new();
    let nodes = S::Node::NAMES.iter().enumerate();
    for (index, name) in nodes.filter(|(index, _)| only.is_none_or(|only| only.index() == *index)) {
        let asked = async {
            let mut greeted = tokio::time::timeout(PATIENCE, operator.greet_node(cluster, index)).await??;
            credentials.show(&mut greeted).await?;
            let translated = greeted.before.map(|before| (before.input_before)(input));
            let input = translated.unwrap_or_else(|| Some(input.to_vec()));
            let input = input.context("its program does not have this input")?;
            send(&mut greeted.writer, &Request::Instruct(input)).await?;
            told.unanswered += 1;
            let answer = greeted.frames.read::<Result<(), Refusal>>().await?;
            told.unanswered -= 1;
            anyhow::Ok(answer)
        };
        match asked.await {
            Ok(Ok(())) => {
                (told.accepted_by, told.refusal) = (Some(*name), None);
                return Ok(());
            }
            Err(error) if error.is::<NoOperator>() => return Err(error.context(format!("{name} refuses"))),
            Ok(Err(Refusal::NotNow(reason))) => {
                refusals.push(Refusal::NotNow(format!("{name} says that {reason}")))
            }
            Ok(Err(Refusal::Unhandled)) | Err(_) => {}
            Ok(Err(harmful)) => refusals.insert(0, harmful),
        }
    }
    told.refusal = refusals.into_iter().next();
    Ok(())
}

/// Sends an input as it is, and prints the output.
pub(super) fn input<S: Service>(cluster: &Cluster, input: S::Input, asking: &Asking) -> Result<()> {
    if !S::may_answer(&input) {
        return instruct::<S>(cluster, &input, asking);
    }
    ask(cluster, asking, async |client: Client<S>| client.input(input).await)
}

fn ask<S: Service>(
    cluster: &Cluster,
    asking: &Asking,
    ask: impl AsyncFnOnce(Client<S>) -> Result<<S as Process>::Output, CallError>,
) -> Result<()> {
    let mut cluster = cluster.clone();
    if let Some(node) = &asking.node {
        let index = super::find::<S>(node)?.index();
        cluster.nodes = cluster.nodes.into_iter().skip(index).take(1).collect();
    }
    let patience = asking.patience()?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(async {
        let client = Client::new(&cluster, client::Options { patience, ..client::Options::default() })?;
        let output = ask(client.clone()).await?;
        let written = writeln!(std::io::stdout(), "{}", show(&output)?);
        client.close().await;
        Ok(written?)
    })
}

/// A value in the notation of the language: `Found(value: "1")`.
pub(super) fn show<T: Serialize>(value: &T) -> Result<String> {
    Ok(match serde_json::to_value(value)? {
        Value::String(name) => name,
        Value::Object(one) if one.len() == 1 => {
            let fields = one.iter().map(|(name, fields)| match fields {
                Value::Object(fields) => {
                    let fields: Vec<String> =
                        fields.iter().map(|(name, value)| format!("{name}: {value}")).collect();
                    format!("{name}({})", fields.join(", "))
                }
                value => format!("{name}({value})"),
            });
            fields.collect()
        }
        other => other.to_string(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::Cli;

    fn input(name: &'static str) -> Constructor {
        let fields =
            &[("timeout", Kind::Int), ("node", Kind::Int), ("cluster", Kind::Int), ("help", Kind::Int)];
        Constructor { name, doc: "", fields }
    }

    #[test]
    fn fields_may_have_the_names_of_options() {
        let words = "program lease 1 2 3 4 --timeout 9 --cluster file".split(' ');
        let matches = add_inputs(Cli::command(), &[input("Lease")], &[]).try_get_matches_from(words).unwrap();
        let fields = matches.subcommand_matches("lease").unwrap();
        assert_eq!(fields.get_one::<Value>(&field_id("timeout")), Some(&Value::from(1)));
        assert_eq!(fields.get_one::<f64>("timeout"), Some(&9.0));
    }

    #[test]
    fn every_input_has_a_command_of_its_own() {
        let inputs = ["Up", "InputUp", "Help", "Migrate", "ClusterStatus", "Status", "AB", "A_b"].map(input);
        let expected = "input-input-up input-up input-help migrate input-cluster-status status a-b input-a-b";
        assert_eq!(verbs(&inputs).join(" "), expected);
        add_inputs(Cli::command(), &inputs, &[]).debug_assert();
    }
}
