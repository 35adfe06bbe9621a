//! Finds the objects of JSON in lines. Each is an entry, whether it shares a line, spans lines or stands in
//! an array. Any other line is an entry too.

use super::{Damage, Line};
use serde_json::{Deserializer, Value as Json};
use std::collections::VecDeque;
use std::io::{self, Read};
use std::ops::Range;

/// So many braces of a line are tried as the start of an object.
const STARTS_MAX: usize = 4;

pub(super) struct Entries<L> {
    lines: L,
    /// Whether a line is searched for objects. The others are passed on as they are.
    is_searched: fn(&Line) -> bool,
    /// The lines that were read ahead.
    ahead: VecDeque<Line>,
    /// The entries that have been found, and not passed on.
    found: VecDeque<Line>,
    /// The last entry of an array that has not ended, without its text.
    open_array: Option<Line>,
}

impl<L: Iterator<Item = anyhow::Result<Line>>> Entries<L> {
    pub(super) fn new(lines: L, is_searched: fn(&Line) -> bool) -> Self {
        Self { lines, is_searched, ahead: VecDeque::new(), found: VecDeque::new(), open_array: None }
    }

    fn read(&mut self) -> anyhow::Result<Option<Line>> {
        while self.found.is_empty() {
            let Some(line) = self.next_line()? else {
                let cut = self.open_array.take().map(|last| Line { damage: Some(Damage::CutOff), ..last });
                return Ok(cut);
            };
            if !(self.is_searched)(&line) {
                return Ok(Some(line));
            }
            self.split(line)?;
        }
        Ok(self.found.pop_front())
    }

    fn next_line(&mut self) -> anyhow::Result<Option<Line>> {
        self.ahead.pop_front().map(Ok).or_else(|| self.lines.next()).transpose()
    }

    /// Adds the entries of a line.
    fn split(&mut self, mut line: Line) -> anyhow::Result<()> {
        line.text.truncate(line.text.trim_end().len());
        if line.text.is_empty() {
            let is_mark = line.damage.is_some_and(|damage| damage != Damage::Unfinished);
            self.found.extend(is_mark.then_some(line));
            return Ok(());
        }

        let mut at = self.after_separators(&line, 0)?;
        while begins_object(&line.text[at..]) {
            let Some((object, end)) = self.object_at(&mut line, at)? else {
                let next = self.ahead.front().map_or("", |next| next.text.trim_start());
                if line.text[at..].contains('"') || next.starts_with('"') {
                    line.damage = Some(Damage::Torn);
                }
                self.found.push_back(Line { text: line.text.split_off(at), ..line });
                return Ok(());
            };

            // Words after an object belong to its entry.
            let next = self.after_separators(&line, end)?;
            if next < line.text.len() && !begins_object(&line.text[next..]) {
                break;
            }
            self.add_object(&line, at..end, object, 0..end - at);
            line.place.line += line.text[at..next].matches('\n').count() as u64;
            at = next;
        }

        if at < line.text.len() {
            self.split_text(Line { text: line.text.split_off(at), ..line })?;
        }
        Ok(())
    }

    /// Adds the entries of a line with words. The first has the whole text.
    fn split_text(&mut self, mut line: Line) -> anyhow::Result<()> {
        let mut objects = Vec::new();
        let mut at = 0;
        let mut failures = 0;
        while let Some(start) = line.text[at..].find('{').map(|offset| at + offset) {
            let is_object = begins_object(&line.text[start..]);
            if is_object && let Some((object, end)) = self.object_at(&mut line, start)? {
                objects.push((object, start..end));
                at = end;
                continue;
            }

            // An object inside a torn one is not the line's own.
            if line.text[start..].starts_with("{\"") {
                line.damage = line.damage.filter(|it| *it != Damage::Unfinished).or(Some(Damage::TornInside));
                break;
            }
            failures += usize::from(is_object);
            at = if failures < STARTS_MAX { start + 1 } else { line.text.len() };
        }

        let mut objects = objects.into_iter();
        let Some((first, bytes)) = objects.next() else {
            self.found.push_back(line);
            return Ok(());
        };
        self.add_object(&line, 0..line.text.len(), first, bytes);
        for (object, _) in objects {
            self.add_object(&line, 0..0, object, 0..0);
        }
        Ok(())
    }

    /// Adds an entry with a part of a line as its text. `bytes` is the object's place in that text.
    fn add_object(&mut self, line: &Line, text: Range<usize>, object: Json, bytes: Range<usize>) {
        let entry = Line {
            place: line.place,
            object: Some((object, bytes)),
            text: line.text[text].to_owned(),
            // An object shows where it ends.
            damage: line.damage.filter(|damage| *damage != Damage::Unfinished),
            wrapper: line.wrapper.clone(),
        };
        if let Some(last) = &mut self.open_array {
            last.place = line.place;
        }
        self.found.push_back(entry);
    }

    /// Skips what stands between objects: spaces, and the commas and brackets of an array.
    fn after_separators(&mut self, line: &Line, mut at: usize) -> anyhow::Result<usize> {
        loop {
            let rest = line.text[at..].trim_start();
            let is_separator = match rest.as_bytes().first() {
                Some(b',') => self.open_array.is_some() || rest.len() == 1 || begins_object(&rest[1..]),
                Some(b']') => self.open_array.take().is_some(),
                Some(b'[') if self.begins_array(&rest[1..])? => {
                    self.open_array = Some(Line { place: line.place, ..Line::default() });
                    true
                }
                _ => false,
            };
            if !is_separator {
                // A line of words keeps its indentation.
                return Ok(if rest.is_empty() || begins_object(rest) {
                    line.text.len() - rest.len()
                } else {
                    at
                });
            }
            at = line.text.len() - rest.len() + 1;
        }
    }

    /// Whether an object follows a bracket, in the rest of its line or in the next one.
    fn begins_array(&mut self, rest: &str) -> anyhow::Result<bool> {
        if !rest.is_empty() {
            return Ok(begins_object(rest));
        }
        if self.ahead.is_empty() {
            self.ahead.extend(self.lines.next().transpose()?);
        }
        Ok(self.ahead.front().is_some_and(|next| begins_object(&next.text)))
    }

    /// The object at a byte of a line, and its end. If it spans further lines, these are appended.
    fn object_at(&mut self, line: &mut Line, at: usize) -> anyhow::Result<Option<(Json, usize)>> {
        match first_value(&line.text[at..]) {
            Ok((object, length)) => return Ok(Some((object, at + length))),
            Err(error) if !error.is_eof() => return Ok(None),
            Err(_) => {}
        }

        let start = io::Cursor::new(line.text.as_bytes()[at..].to_vec());
        let mut further = FurtherLines { entries: self, current: start, taken: Vec::new(), error: None };
        let mut values = Deserializer::from_reader(&mut further).into_iter::<Json>();
        let object = values.next().and_then(Result::ok).map(|object| (object, at + values.byte_offset()));

        let FurtherLines { taken, error, .. } = further;
        if let Some(error) = error {
            return Err(error);
        }
        if object.is_some() {
            line.text.extend(taken.iter().flat_map(|next| ["\n", next.text.trim_end()]));
        } else {
            taken.into_iter().rev().for_each(|next| self.ahead.push_front(next));
        }
        Ok(object)
    }
}

impl<L: Iterator<Item = anyhow::Result<Line>>> Iterator for Entries<L> {
    type Item = anyhow::Result<Line>;

    fn next(&mut self) -> Option<Self::Item> {
        self.read().transpose()
    }
}

/// The rest of a line and the lines after it, as bytes. A line is taken only when the parser needs it.
struct FurtherLines<'e, L> {
    entries: &'e mut Entries<L>,
    current: io::Cursor<Vec<u8>>,
    taken: Vec<Line>,
    error: Option<anyhow::Error>,
}

impl<L: Iterator<Item = anyhow::Result<Line>>> Read for FurtherLines<'_, L> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let is_used_up = self.current.position() == self.current.get_ref().len() as u64;
        let is_damaged = self.taken.last().is_some_and(|line| line.damage.is_some());
        if is_used_up && !is_damaged {
            match self.entries.next_line() {
                Ok(Some(line)) => {
                    self.current = io::Cursor::new(format!("\n{}", line.text.trim_end()).into_bytes());
                    self.taken.push(line);
                }
                Ok(None) => {}
                Err(error) => self.error = Some(error),
            }
        }
        self.current.read(buffer)
    }
}

/// Whether a text begins like an object with a field.
pub(super) fn begins_object(text: &str) -> bool {
    let inside = text.trim_start().strip_prefix('{').map(str::trim_start);
    inside.is_some_and(|inside| inside.is_empty() || inside.starts_with('"'))
}

/// The value at the beginning of a text that is not blank, and its length.
pub(super) fn first_value(text: &str) -> serde_json::Result<(Json, usize)> {
    let mut values = Deserializer::from_str(text).into_iter();
    let value = values.next().unwrap_or_else(|| serde_json::from_str(text))?;
    Ok((value, values.byte_offset()))
}
