use crate::Random;
use crate::process::Wire;
use crate::service::{Constructor, Kind, Service};
use anyhow::{Context, Result, anyhow, bail, ensure};
use serde_json::{Map, Value};

/// Inputs are drawn in advance. If their values have more letters than this in total, no more are drawn.
const LETTERS: u64 = 64 << 20;

/// The most inputs that are drawn besides those with `$next`, while these go through the keys.
const BESIDES: u128 = 10_000_000;

/// An input with variables, written as on the command line (`put $key $value:128`) or in JSON. It may have a weight, by which it is
/// drawn more often than others: `9*get $key`.
///
/// `$key` is a random key, `$next` each key in turn, `$value:N` a string of N random letters, and `$int:N` a number below N.
#[derive(Clone, Debug, PartialEq)]
pub struct Template {
    /// The source of the template.
    pub text: String,
    weight: u32,
    value: Value,
}

impl Template {
    /// Reads a template.
    ///
    /// # Errors
    /// If it does not describe an input of the system.
    pub fn parse<S: Service>(text: &str) -> Result<Self> {
        let (weight, input) = match text.split_once('*').map(|(weight, input)| (weight.trim().parse(), input))
        {
            Some((Ok(weight), input)) => (weight, input.trim()),
            _ => (1, text.trim()),
        };
        let value = match serde_json::from_str(input) {
            Ok(value) => value,
            Err(error) if input.starts_with('{') => bail!("`{input}` is not JSON: {error}"),
            Err(_) => words::<S>(input)?,
        };
        let template = Self { text: text.to_owned(), weight, value };
        // The template is an input if a value drawn from it is one.
        template.fill::<S::Command>(&mut Draw::new(1))?;
        ensure!(
            template.takes_next() || !input.contains("$next"),
            "`$next` must be a whole value, but in `{input}` it is part of one"
        );
        Ok(template)
    }

    /// Templates for all inputs that consist of numbers and strings. The first string is a key, so that inputs affect each other. The
    /// other fields are random, so that inputs can be distinguished. Two kinds of inputs are left out: those that name nodes, because
    /// they are for operators; and changes that are the same each time, such as deleting a key, because an unanswered one would
    /// explain any loss.
    pub fn of_system<S: Service>() -> Vec<Self> {
        let text = |constructor: &Constructor| {
            let is_key = |at: usize| constructor.fields[..at].iter().all(|(_, kind)| *kind != Kind::Text);
            let fields = constructor.fields.iter().enumerate().map(|(at, (_, kind))| match kind {
                Kind::Text if is_key(at) => Some(" $key"),
                Kind::Text => Some(" $value:8"),
                Kind::Int | Kind::Duration => Some(" $int:1000000"),
                Kind::Bool | Kind::Json => None,
            });
            Some(constructor.verb() + &fields.collect::<Option<String>>()?)
        };
        let templates =
            S::COMMANDS.iter().filter_map(|constructor| Self::parse::<S>(&text(constructor)?).ok());
        let is_blind = |template: &Self| {
            let command = template.fill::<S::Command>(&mut Draw::new(1));
            !template.text.contains(':') && command.is_ok_and(|command| S::is_numbered(&command))
        };
        templates.filter(|template| !is_blind(template)).collect()
    }

    /// Whether it has the variable `$next`.
    fn takes_next(&self) -> bool {
        let mut draw = Draw::new(1);
        draw.fill(&self.value).is_ok() && draw.next > 0
    }

    fn fill<T: Wire>(&self, draw: &mut Draw) -> Result<T> {
        let value = draw.fill(&self.value)?;
        serde_json::from_value(value)
            .with_context(|| format!("`{}` is not an input of the system", self.text))
    }
}

fn words<S: Service>(input: &str) -> Result<Value> {
    let mut words = input.split_whitespace();
    let verb = words.next().unwrap_or_default();
    let constructor =
        S::COMMANDS.iter().find(|constructor| constructor.verb() == verb).with_context(|| {
            let verbs: Vec<String> = S::COMMANDS.iter().map(|constructor| constructor.verb()).collect();
            format!("there is no input `{verb}`; the inputs are {}", verbs.join(", "))
        })?;
    let fields = constructor.fields.iter().map(|(name, kind)| {
        let word = words.next().with_context(|| format!("`{input}` has no {name}"))?;
        if word.starts_with('$') { Ok(word.into()) } else { kind.parse(word).map_err(|error| anyhow!(error)) }
    });
    let value = constructor.value(fields.collect::<Result<Vec<_>>>()?);
    match words.next() {
        Some(word) => bail!("`{word}` is an extra argument in `{input}`"),
        None => Ok(value),
    }
}

/// Draws `count` inputs or commands over `keys` keys, each with the index of its template. If a template contains `$next`, one is
/// drawn for each key instead. The same arguments always draw the same values, whether they are read as inputs or as commands.
///
/// # Errors
/// If a template does not fit the type, or there is none, or those with `$next` are too rare.
pub(crate) fn draw<T: Wire>(templates: &[Template], keys: u64, count: usize) -> Result<Vec<(usize, T)>> {
    let mut draw = Draw::new(keys);
    let weight = |template: &Template| u64::from(template.weight);
    let weights: u64 = templates.iter().map(weight).sum();
    ensure!(weights > 0, "no input has a weight above 0");
    let turns: u64 = templates.iter().filter(|template| template.takes_next()).map(weight).sum();
    let in_turn = turns > 0;
    ensure!(
        !in_turn || u128::from(draw.keys) * u128::from(weights - turns) <= BESIDES * u128::from(turns),
        "inputs with `$next` are too rare to reach all keys: give them more weight, or use fewer keys"
    );
    let mut inputs = Vec::new();
    while if in_turn { draw.next < draw.keys } else { inputs.len() < count && draw.letters < LETTERS } {
        let mut at = draw.random.below(weights);
        for (kind, template) in templates.iter().enumerate() {
            if at < weight(template) {
                inputs.push((kind, template.fill(&mut draw)?));
                break;
            }
            at -= weight(template);
        }
    }
    Ok(inputs)
}

/// Fills in the variables of templates, in the same way on every run.
struct Draw {
    random: Random,
    keys: u64,
    next: u64,
    /// The number of random letters drawn so far.
    letters: u64,
}

impl Draw {
    fn new(keys: u64) -> Self {
        Self { random: Random::new(1), keys: keys.max(1), next: 0, letters: 0 }
    }

    fn fill(&mut self, value: &Value) -> Result<Value> {
        Ok(match value {
            Value::String(text) if text.starts_with('$') => self.variable(text)?,
            Value::Array(items) => items.iter().map(|item| self.fill(item)).collect::<Result<_>>()?,
            Value::Object(fields) => {
                let fields = fields.iter().map(|(name, value)| Ok((name.clone(), self.fill(value)?)));
                Value::Object(fields.collect::<Result<Map<_, _>>>()?)
            }
            other => other.clone(),
        })
    }

    fn variable(&mut self, text: &str) -> Result<Value> {
        let (name, size) = text.split_once(':').unwrap_or((text, "0"));
        let size: u64 = size.parse().with_context(|| format!("`{text}` needs a number after the colon"))?;
        Ok(match name {
            "$key" => key(self.random.below(self.keys)),
            "$next" => {
                self.next += 1;
                key((self.next - 1) % self.keys)
            }
            "$value" => {
                ensure!(size <= 1 << 30, "`{text}` is longer than a gigabyte");
                self.letters += size;
                (0..size).map(|_| (b'a' + self.random.below(26) as u8) as char).collect::<String>().into()
            }
            "$int" => self.random.below(size).into(),
            _ => bail!("`{text}` is unknown: use $key, $next, $value:N or $int:N"),
        })
    }
}

fn key(number: u64) -> Value {
    format!("key-{number:08}").into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Text;

    #[test]
    fn drawing_ends_whatever_has_next() {
        let drawn = |all: &[(u32, &str)]| {
            let template =
                |&(weight, text): &(u32, &str)| Template { value: text.into(), text: text.into(), weight };
            draw::<Text>(&all.iter().map(template).collect::<Vec<_>>(), 5, 20).ok().map(|all| all.len())
        };
        assert_eq!(drawn(&[(1, "$next")]), Some(5));
        assert_eq!(drawn(&[(1, "f$next")]), Some(20));
        assert_eq!(drawn(&[(0, "$next"), (1, "$key")]), Some(20));
        assert_eq!(drawn(&[(1, "$next"), (u32::MAX, "$key")]), None);
    }

    #[test]
    fn long_values_are_few() {
        let drawn = |size: u64| {
            let text = format!("$value:{size}");
            let template = Template { value: text.as_str().into(), text, weight: 1 };
            draw::<Text>(&[template], 1, 1_000).unwrap().len()
        };
        assert_eq!((drawn(8), drawn(1_000_000)), (1_000, 68));
    }
}
