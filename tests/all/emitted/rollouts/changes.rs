//! Edits that leave the writes of a system as they are, and what their author means by them.

use super::Subject;
use crate::emitted::advice::{self, commands_in};
use crate::emitted::edits::generator::{Edit, Item, NEW_NAME, tokens};

const NEW_CONSTRUCTOR: &str = "Novel";

/// The names that the operator uses as a client.
const INTERFACE: [&str; 5] = ["Save", "id", "Report", "Holds", "ids"];

/// The field that each system has in order to lose it.
const SPARE: &str = "spare";

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Change {
    /// An edit that keeps the names of all stored values.
    Harmless(Edit),
    RenameState,
    RemoveState,
    /// Adds a field that every write changes.
    AddUsedState,
    RenameField,
    /// Adds a field with a default to a constructor, a message, an input or an output.
    AddField,
    RenameConstructor,
    MoveConstructor,
    /// Adds a constructor, and stores it in place of another.
    SplitConstructor,
    AddInput,
    SwapBranches,
    /// Gives a function literal another body with the same results.
    RewriteFunction,
    RemoveNode,
    AddFailingTimer,
}

/// What the author of an edit knows about the stored values.
#[derive(Clone, Debug)]
pub(super) enum Intent {
    /// All values keep their names.
    Keep,
    /// Values have another name now.
    Rename,
    /// The values with this name may go.
    Remove(String),
    /// There are new values with this name.
    Add(String),
    /// Some values of this constructor have the new one now.
    Split(String),
    /// The values of the new constructor belong to this one again.
    Merge(String),
}

pub(super) struct Edited {
    pub(super) line: usize,
    pub(super) text: String,
    pub(super) system: String,
    pub(super) intent: Intent,
}

impl Change {
    /// The changes for which a subject has a place.
    pub(super) fn of(subject: Subject) -> Vec<Self> {
        let harmless =
            [Edit::Add(Item::Field), Edit::Move(Item::Field), Edit::Rename(Item::Variable), Edit::Ghost];
        let mut all = Vec::from(harmless.map(Self::Harmless));
        all.extend([Self::RenameState, Self::RemoveState, Self::AddUsedState, Self::RenameField]);
        all.extend([Self::AddField, Self::AddField, Self::AddInput]);

        match subject.file {
            "bank" => all.extend([Self::SwapBranches, Self::RewriteFunction]),
            _ => all.extend([Self::RenameConstructor, Self::MoveConstructor, Self::SplitConstructor]),
        }
        all.extend((subject.file == "jobs").then_some(Self::RemoveNode));
        all.extend((!subject.is_machine).then_some(Self::AddFailingTimer));
        all
    }

    /// The results of this change at each place where it applies. Some do not compile.
    pub(super) fn candidates(self, text: &str, subject: Subject) -> Vec<Edited> {
        let system = match self {
            Self::RemoveNode => subject.system.replace('3', "2"),
            _ => subject.system.to_owned(),
        };
        let edited =
            |line: usize, text: String, intent: Intent| Edited { line, text, system: system.clone(), intent };

        if let Self::Harmless(edit) = self {
            let intent = Intent::Add(NEW_NAME.into());
            let all = edit.candidates(text, subject.is_machine).into_iter();
            return all.map(|(line, text)| edited(line, text, intent.clone())).collect();
        }

        let mut candidates = Vec::new();
        for (at, line) in text.lines().enumerate().filter(|(_, line)| !line.contains("//")) {
            for (text, intent) in self.apply(text, line, subject) {
                candidates.push(edited(at + 1, text, intent));
            }
        }
        candidates
    }

    fn apply(self, text: &str, line: &str, subject: Subject) -> Vec<(String, Intent)> {
        let with_line = |new: &str| text.replacen(line, new, 1);
        let words: Vec<&str> = tokens(line.trim()).into_iter().filter(|word| *word != " ").collect();
        let is_declaration = matches!(words.first(), Some(&("type" | "message" | "input" | "output")));
        let state = Item::Field.declared_in(line);
        let constructors = match words[..] {
            ["type", _, "=", first, "|", second] => vec![first, second],
            _ => Vec::new(),
        };
        let added = || Intent::Add(NEW_NAME.into());

        match self {
            Self::RenameState => {
                Vec::from_iter(state.map(|name| (rename(text, name, NEW_NAME), Intent::Rename)))
            }
            Self::RemoveState if state == Some(SPARE) => {
                let kept = text.split_inclusive('\n').filter(|line| !line.contains(SPARE));
                vec![(kept.collect(), Intent::Remove(SPARE.into()))]
            }
            Self::AddUsedState if state == Some(SPARE) => {
                let doubled = |line: &str| line.to_owned() + &line.replace(SPARE, NEW_NAME);
                let lines = text.split_inclusive('\n');
                vec![(
                    lines.map(|it| if it.contains(SPARE) { doubled(it) } else { it.into() }).collect(),
                    added(),
                )]
            }
            Self::RenameField if is_declaration => {
                let labels = words.windows(2).filter(|pair| pair[1] == ":" && !INTERFACE.contains(&pair[0]));
                labels.map(|pair| (rename(text, pair[0], NEW_NAME), Intent::Rename)).collect()
            }
            Self::AddField if is_declaration => {
                let with_field =
                    |end: usize| format!("{}, {NEW_NAME}: int = 7{}", &line[..end], &line[end..]);
                line.match_indices(')').map(|(end, _)| (with_line(&with_field(end)), added())).collect()
            }
            Self::RenameConstructor => constructors
                .iter()
                .map(|name| (rename(text, name, NEW_CONSTRUCTOR), Intent::Rename))
                .collect(),
            Self::MoveConstructor if !constructors.is_empty() => {
                vec![(with_line(&format!("type {} = {} | {}", words[1], words[5], words[3])), Intent::Keep)]
            }
            // Reports compare only with the first constructor.
            Self::SplitConstructor if !constructors.is_empty() => {
                let text = rename(text, words[5], NEW_CONSTRUCTOR);
                let both = format!("| {} | {NEW_CONSTRUCTOR}", words[5]);
                vec![(
                    text.replacen(&format!("| {NEW_CONSTRUCTOR}"), &both, 1),
                    Intent::Split(words[5].into()),
                )]
            }
            Self::AddInput if words.first() == Some(&"input") => {
                let handler = format!("on input {NEW_CONSTRUCTOR} {{}}");
                vec![(with_line(&format!("{line} | {NEW_CONSTRUCTOR}\n{handler}")), Intent::Keep)]
            }
            Self::SwapBranches => Vec::from_iter(swapped(line).map(|new| (with_line(&new), Intent::Keep))),
            Self::RewriteFunction if line.contains("{ b + id }") => {
                vec![(text.replace("{ b + id }", "{ id + b }"), Intent::Keep)]
            }
            Self::RemoveNode if line.contains("[workers]") => {
                vec![(text.to_owned(), Intent::Remove("Worker[2]".into()))]
            }
            Self::AddFailingTimer if state.is_some() && !subject.is_machine => {
                let timer = format!("timer {NEW_NAME} every 700ms\non timeout {NEW_NAME} {{ assert false }}");
                vec![(with_line(&format!("{line}\n{timer}")), Intent::Keep)]
            }
            _ => Vec::new(),
        }
    }
}

fn rename(text: &str, old: &str, new: &str) -> String {
    tokens(text).into_iter().map(|token| if token == old { new } else { token }).collect()
}

/// Turns a statement `if c { a } else { b }` into `if !c { b } else { a }`.
fn swapped(line: &str) -> Option<String> {
    let (condition, branches) = line.trim().strip_prefix("if ")?.split_once(" { ")?;
    let (first, second) = branches.strip_suffix(" }")?.split_once(" } else { ")?;
    Some(format!("if !({condition}) {{ {second} }} else {{ {first} }}"))
}

impl Intent {
    /// The intent of the edit that takes this one back.
    pub(super) fn reversed(&self) -> Self {
        match self.clone() {
            Self::Remove(name) => Self::Add(name),
            Self::Add(name) => Self::Remove(name),
            Self::Split(name) => Self::Merge(name),
            Self::Merge(name) => Self::Split(name),
            same @ (Self::Keep | Self::Rename) => same,
        }
    }

    /// The words of a command or of some options that an error advises. The author of the edit prefers advice
    /// that suits this intent, and otherwise trusts the first.
    pub(super) fn choose_advice(&self, error: &str) -> Option<Vec<String>> {
        let mut advice = commands_in(error);
        if let Self::Merge(name) = self {
            advice = advice.iter().map(|command| command.replace("=NAME", &format!("={name}"))).collect();
        }
        advice.retain(|command| !command.contains("=NAME") && !command.contains("=NEW"));

        let suits = |command: &&String| match self {
            Self::Rename | Self::Merge(_) => !command.contains("--discard"),
            Self::Remove(name) => command.contains("--discard") && command.contains(name.as_str()),
            Self::Keep | Self::Add(_) | Self::Split(_) => false,
        };
        let chosen = advice.iter().find(suits).or(advice.first())?;
        Some(advice::words(chosen))
    }
}
