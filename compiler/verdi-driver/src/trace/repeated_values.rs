//! Short names, as handles have them, for long records that a run shows again and again.

use super::{Act, Event, Trace};
use indexmap::IndexMap;
use std::ops::Range;

/// A record gets a name if its text has so many bytes, and is shown so many times.
const LENGTH_MIN: usize = 40;
const COUNT_MIN: usize = 2;

/// The most records that get a name.
const NAMES_MAX: usize = 6;

impl Trace {
    /// Replaces such records by names, and adds these to the legend.
    pub(super) fn name_repeated_values(&mut self) {
        for _ in 0..NAMES_MAX {
            let Some(record) = self.repeated_record() else { return };
            let name = self.unused_name(&record);
            for text in self.texts_with_values() {
                *text = replaced(text, &record, &name);
            }
            self.handles.push((name, record));
        }
    }

    /// The first record that is long and frequent enough.
    fn repeated_record(&self) -> Option<String> {
        let mut counts: IndexMap<String, usize> = IndexMap::new();
        for row in self.rows() {
            for text in [self.headline(&row.step)].into_iter().chain(self.effects(&row.step)) {
                for record in records(&text).into_iter().filter(|record| record.len() >= LENGTH_MIN) {
                    *counts.entry(text[record].to_owned()).or_default() += 1;
                }
            }
        }
        counts.into_iter().find(|(_, count)| *count >= COUNT_MIN).map(|(record, _)| record)
    }

    /// The first letter of a record, and a number.
    fn unused_name(&self, record: &str) -> String {
        let letter = record.chars().take(1).collect::<String>().to_lowercase();
        let mut names = (1..).map(|number| format!("{letter}{number}"));
        names.find(|name| self.handles.iter().all(|(used, _)| used != name)).unwrap_or(letter)
    }

    fn texts_with_values(&mut self) -> Vec<&mut String> {
        let mut texts: Vec<&mut String> = self.in_flight.iter_mut().map(|packet| &mut packet.body).collect();
        texts.extend(self.reasons.iter_mut().map(|reason| &mut reason.text));
        for step in &mut self.steps {
            texts.push(&mut step.choosing);
            if let Some(call) = &mut step.call {
                texts.extend([&mut call.request, &mut call.answer]);
            }
            if let Event::Deliver(packet) = &mut step.event {
                texts.push(&mut packet.body);
            }
            for change in &mut step.changes {
                texts.extend([&mut change.before, &mut change.after]);
            }
            for act in &mut step.acts {
                if let Act::Send(packet) | Act::Add(packet) | Act::Lose(packet) = act {
                    texts.push(&mut packet.body);
                }
            }
        }
        texts
    }
}

/// A text with a name in place of each copy of a record.
fn replaced(text: &str, record: &str, name: &str) -> String {
    let mut text = text.to_owned();
    let copies: Vec<Range<usize>> =
        records(&text).into_iter().filter(|at| text[at.clone()] == *record).collect();
    for copy in copies.into_iter().rev() {
        text.replace_range(copy, name);
    }
    text
}

/// The places of the records with labels in a text, such as `Job(id: 1)`, in the order of their ends. Strings
/// contain none.
fn records(text: &str) -> Vec<Range<usize>> {
    let is_in_name = |c: char| c.is_alphanumeric() || c == '_';
    let mut found = Vec::new();
    let mut open = Vec::new();
    let mut is_in_string = false;

    let mut chars = text.char_indices();
    while let Some((at, c)) = chars.next() {
        match c {
            '\\' => _ = chars.next(),
            '"' => is_in_string = !is_in_string,
            _ if is_in_string => {}
            '(' => open.push(at),
            ')' => {
                let Some(bracket) = open.pop() else { continue };
                let start = text[..bracket].trim_end_matches(is_in_name).len();
                let has_label = text[bracket + 1..].trim_start_matches(is_in_name).starts_with(':');
                if has_label && text[start..].starts_with(char::is_uppercase) {
                    found.push(start..at + 1);
                }
            }
            _ => {}
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::replaced;

    #[test]
    fn only_whole_records_outside_strings_get_a_name() {
        let text = r#"Put(Job(id: 1), "é\" Job(id: 1)", MyJob(id: 1), [Job(id: 1)])"#;
        assert_eq!(replaced(text, "Job(id: 1)", "j1"), r#"Put(j1, "é\" Job(id: 1)", MyJob(id: 1), [j1])"#);
    }
}
