//! Shortens the Lua scripts in lines of Redis, so that there is room for their keys.

use super::quoted;
use super::words::strings;
use std::ops::Range;

/// The scripts of a line: the place of each, with its quotes, and its text.
pub fn scripts(line: &str) -> Vec<(Range<usize>, String)> {
    let is_script = |before: &str| {
        let rest = before.strip_suffix("EVAL ").or_else(|| before.strip_suffix("EVAL_RO "));
        rest.is_some_and(|rest| rest.is_empty() || rest.ends_with("; "))
    };
    strings(line, &['\'']).into_iter().filter(|(place, _)| is_script(&line[..place.start])).collect()
}

/// A line with `dots` in place of the comments of each script, and of the middle of a script that has more
/// than `code_max` bytes of code. With `...`, the result is a pattern that matches the line.
pub fn abridged(line: &str, dots: &str, code_max: usize) -> String {
    let mut text = line.to_owned();
    for (place, script) in scripts(line).into_iter().rev() {
        let code = without_comments(&script, dots);
        let code = without_middle(&single_spaced(&code, dots), dots, code_max);
        text.replace_range(place, &quoted(&single_spaced(&code, dots)));
    }
    text
}

/// A text without repeated spaces or `dots`.
fn single_spaced(text: &str, dots: &str) -> String {
    let mut words: Vec<&str> = text.split_whitespace().collect();
    words.dedup_by(|one, other| *one == dots && *other == dots);
    words.join(" ")
}

fn without_middle(code: &str, dots: &str, code_max: usize) -> String {
    const BREAKS: [char; 3] = [' ', '(', ','];
    if code.len() <= code_max {
        return code.to_owned();
    }

    let head = &code[..code.floor_char_boundary(code_max * 2 / 3)];
    let head = head.trim_end_matches(|sign: char| !BREAKS.contains(&sign));
    let tail = &code[code.floor_char_boundary(code.len() - code_max / 3)..];
    let tail = tail.split_once(BREAKS).map_or("", |(_, tail)| tail);
    format!("{head} {dots} {tail}")
}

fn without_comments(mut rest: &str, dots: &str) -> String {
    let mut code = String::new();
    while let Some(first) = rest.chars().next() {
        if let Some(comment) = rest.strip_prefix("--") {
            let length = long_bracket_length(comment).or_else(|| comment.find('\n'));
            rest = &comment[length.unwrap_or(comment.len())..];
            // Patterns see `1--a` as one word, so no space may come between the code and the dots.
            code.extend([if code.ends_with('.') { " " } else { "" }, dots, " "]);
            continue;
        }

        let length = match first {
            '\'' | '"' => string_length(rest, first),
            _ => long_bracket_length(rest).unwrap_or(first.len_utf8()),
        };
        code.push_str(&rest[..length]);
        rest = &rest[length..];
    }
    code
}

/// The length of the `[[…]]` or `[==[…]==]` at the start of a text.
fn long_bracket_length(text: &str) -> Option<usize> {
    let level = text.strip_prefix('[')?.bytes().take_while(|byte| *byte == b'=').count();
    let content = text[level + 1..].strip_prefix('[')?;
    let close = format!("]{}]", "=".repeat(level));
    Some(content.find(&close).map_or(text.len(), |at| at + 2 * close.len()))
}

/// The length of the string at the start of a text, with both quotes.
fn string_length(text: &str, quote: char) -> usize {
    let mut signs = text.char_indices().skip(1);
    while let Some((at, sign)) = signs.next() {
        if sign == quote {
            return at + 1;
        }
        if sign == '\\' {
            signs.next();
        }
    }
    text.len()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Dialect, Line, Pattern};
    use verdi_hir::hir::Piece;

    fn line() -> String {
        let script = "--[=[ It's ]]\n long ]=]\n-- two\nlocal a = '--' -- three\nlocal b = [[--]]\nreturn a";
        format!("MULTI; EVAL {} 1 'a -- key'; EXEC", quoted(script))
    }

    #[test]
    fn a_script_loses_its_comments_and_keeps_its_keys() {
        assert_eq!(
            abridged(&line(), "…", 100),
            "MULTI; EVAL '… local a = ''--'' … local b = [[--]] return a' 1 'a -- key'; EXEC"
        );
        assert_eq!(abridged(&line(), "…", 27), "MULTI; EVAL '… local a = … return a' 1 'a -- key'; EXEC");
    }

    #[test]
    fn an_abridged_line_is_a_pattern_for_the_whole() {
        for code_max in 0..60 {
            let text = abridged(&line(), "...", code_max);
            let pattern = Pattern::new(&[Piece::Text(text.clone())], Dialect::Plain);
            assert!(pattern.reads(&Line::new(line())), "{text}");
        }
    }
}
