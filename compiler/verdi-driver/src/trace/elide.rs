//! Shortens the text of a change by leaving out what both of its values have in common.
//!
//! Only a renderer knows how much room a change has, and a renderer has only text. Files for other tools keep
//! the values in full.

use super::{Change, Step};
use std::collections::BTreeSet;
use verdi_core::Field;
use verdi_diagnostics::render::width;

/// Stands for parts that have not changed.
const ELLIPSIS: &str = "…";

/// The number of unchanged characters that a string keeps on each side of a change.
const CONTEXT_CHARS: usize = 12;

impl Step {
    /// The step with only the changed parts of the changes that are too long.
    pub(crate) fn elided(mut self, is_too_long: impl Fn(&Change) -> bool) -> Self {
        for change in &mut self.changes {
            // Reports show only one of the values of a change to the waits.
            if change.path != Field::WAITS_LABEL && is_too_long(change) {
                [change.before, change.after] = changed_parts(&change.before, &change.after);
            }
        }
        self
    }
}

impl Change {
    /// The columns that the longer value takes.
    pub(crate) fn value_width(&self) -> usize {
        width(&self.before).max(width(&self.after))
    }
}

/// Two values without their common parts: `Job(…, tries: 1)` and `Job(…, tries: 2)`.
fn changed_parts(before: &str, after: &str) -> [String; 2] {
    match (Group::split(before), Group::split(after)) {
        (Some(old), Some(new)) if old.opening == new.opening => {
            let is_unordered = old.opening.ends_with("set[") || old.opening.ends_with("map[");
            let changed = if is_unordered { changed_members } else { changed_items };
            changed(&old.items, &new.items).map(|mut items| {
                items.dedup_by(|one, other| one.as_str() == ELLIPSIS && other.as_str() == ELLIPSIS);
                format!("{}{}{}", old.opening, items.join(", "), old.closing)
            })
        }
        _ if before.ends_with('"') && after.ends_with('"') => changed_characters(before, after),
        _ => [before.to_owned(), after.to_owned()],
    }
}

/// The items of two sets or maps, with an ellipsis for each item that both have, at whatever position.
fn changed_members(old: &[&str], new: &[&str]) -> [Vec<String>; 2] {
    let [mut before, mut after] = [(old, new), (new, old)].map(|(items, others)| {
        let others: BTreeSet<&str> = others.iter().copied().collect();
        let shown = items.iter().map(|&item| if others.contains(item) { ELLIPSIS } else { item });
        shown.map(str::to_owned).collect::<Vec<String>>()
    });

    if old.len() == new.len() {
        let removed = before.iter_mut().filter(|item| item.as_str() != ELLIPSIS);
        let added = after.iter_mut().filter(|item| item.as_str() != ELLIPSIS);
        for (removed, added) in removed.zip(added) {
            [*removed, *added] = changed_parts(removed, added);
        }
    }
    [before, after]
}

/// Two lists of items, with an ellipsis for each item that has stayed.
fn changed_items(old: &[&str], new: &[&str]) -> [Vec<String>; 2] {
    if old.len() == new.len() {
        let pairs = old.iter().zip(new).map(|(old, new)| match old == new {
            true => [ELLIPSIS; 2].map(str::to_owned),
            false => changed_parts(old, new),
        });
        let (before, after): (Vec<String>, Vec<String>) =
            pairs.map(|[before, after]| (before, after)).unzip();
        return [before, after];
    }

    let (prefix, suffix) = common_ends(old, new);
    [old, new].map(|items| {
        let changed = prefix..items.len() - suffix;
        let shown =
            items.iter().enumerate().map(|(at, &item)| if changed.contains(&at) { item } else { ELLIPSIS });
        shown.map(str::to_owned).collect()
    })
}

/// Two strings without the middle of their common prefix and of their common suffix.
fn changed_characters(before: &str, after: &str) -> [String; 2] {
    let [old, new] = [before, after].map(|text| text.chars().collect::<Vec<char>>());
    let (prefix, suffix) = common_ends(&old, &new);
    [old, new].map(|chars| {
        let end = chars.len() - suffix;
        let changed = String::from_iter(&chars[prefix..end]);
        format!("{}{changed}{}", without_middle(&chars[..prefix]), without_middle(&chars[end..]))
    })
}

fn without_middle(chars: &[char]) -> String {
    if chars.len() <= 2 * CONTEXT_CHARS {
        return String::from_iter(chars);
    }
    let first = String::from_iter(&chars[..CONTEXT_CHARS]);
    let last = String::from_iter(&chars[chars.len() - CONTEXT_CHARS..]);
    format!("{first}{ELLIPSIS}{last}")
}

/// The lengths of the common prefix and the common suffix, which do not overlap.
fn common_ends<T: PartialEq>(old: &[T], new: &[T]) -> (usize, usize) {
    let prefix = old.iter().zip(new).take_while(|(a, b)| a == b).count();
    let from_end = old[prefix..].iter().rev().zip(new[prefix..].iter().rev());
    (prefix, from_end.take_while(|(a, b)| a == b).count())
}

/// A text that ends with items in brackets, such as `job: Job(id: 1, tries: 2)`.
struct Group<'a> {
    /// The text before the first item.
    opening: &'a str,
    items: Vec<&'a str>,
    closing: &'a str,
}

impl<'a> Group<'a> {
    fn split(text: &'a str) -> Option<Self> {
        let body = text.strip_suffix([')', ']'])?;

        // For each open bracket, the positions at which its items begin.
        let mut open: Vec<Vec<usize>> = Vec::new();
        let mut is_in_string = false;
        let mut chars = body.char_indices();
        while let Some((at, c)) = chars.next() {
            match c {
                '\\' => _ = chars.next(),
                '"' => is_in_string = !is_in_string,
                _ if is_in_string => {}
                '(' | '[' => open.push(vec![at + 1]),
                ')' | ']' => drop(open.pop()),
                ',' => open.last_mut()?.push(at + 1),
                _ => {}
            }
        }

        let starts = open.pop()?;
        let ends = starts[1..].iter().map(|start| start - 1).chain([body.len()]);
        let items = starts.iter().zip(ends).map(|(&start, end)| body[start..end].trim());
        let items = items.filter(|item| !item.is_empty()).collect();
        Some(Self { opening: &body[..starts[0]], items, closing: &text[body.len()..] })
    }
}

#[cfg(test)]
mod tests {
    use super::changed_parts;

    #[test]
    fn common_items_are_left_out() {
        for (before, after, expected) in [
            ("Some(J(a: 1, b: 2, c: 3))", "Some(J(a: 1, b: 2, c: 4))", "Some(J(…, c: 3)) → Some(J(…, c: 4))"),
            ("(1, 2, 3)", "(0, 2, 4)", "(1, …, 3) → (0, …, 4)"),
            ("[1, 1]", "[1, 1, 1]", "[…] → […, 1]"),
            ("[1, 2, 3]", "[1, 3]", "[…, 2, …] → […]"),
            ("Some(set[0, 1, 2])", "Some(set[1, 2, 3])", "Some(set[0, …]) → Some(set[…, 3])"),
            ("map[0: 5, 1: 6]", "map[1: 6, 2: 7, 3: 8]", "map[0: 5, …] → map[…, 2: 7, 3: 8]"),
            ("map[]", "map[N[0]: 1]", "map[] → map[N[0]: 1]"),
            ("map[N[0]: (1, 2)]", "map[N[0]: (1, 3)]", "map[N[0]: (…, 2)] → map[N[0]: (…, 3)]"),
            (r#"("é\", (", 1)"#, r#"("é\", (", 2)"#, "(…, 1) → (…, 2)"),
            ("Old(1, 2)", "New(1, 2)", "Old(1, 2) → New(1, 2)"),
        ] {
            assert_eq!(changed_parts(before, after).join(" → "), expected);
        }
    }

    #[test]
    fn a_string_keeps_the_characters_around_its_change() {
        let [before, after] = [1, 2].map(|end| format!("\"{}{end}\"", "é".repeat(100)));
        let expected = [1, 2].map(|end| format!("\"{}…{}{end}\"", "é".repeat(11), "é".repeat(12)));
        assert_eq!(changed_parts(&before, &after), expected);
    }
}
