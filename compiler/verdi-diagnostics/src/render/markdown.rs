//! Text of the user within Markdown, for editors and rustdoc.

use super::printable;

/// A code block that nothing in `text` can end.
pub fn code_block(language: &str, text: &str) -> String {
    let longest = text.split(|c| c != '`').map(str::len).max().unwrap_or(0);
    let fence = "`".repeat(longest.max(2) + 1);
    let lines: Vec<_> = text.lines().map(printable).collect();
    format!("{fence}{language}\n{}\n{fence}", lines.join("\n"))
}

/// A doc comment as Markdown. Prose with emphasis and inline code stays as it is. If Markdown would find more in it, such as
/// a code block (which rustdoc compiles), a link, an image or HTML, all of it is put into a block of plain text.
pub fn doc_comment(text: &str) -> String {
    if !text.lines().all(is_prose) {
        return code_block("text", text);
    }
    text.lines().map(printable).collect::<Vec<_>>().join("\n")
}

fn is_prose(line: &str) -> bool {
    // An item of a list and a quotation can begin with a code block too, so these may be anywhere in the line.
    let may_be_block =
        line.starts_with(' ') || ["\t", "    ", "``", "~~~"].iter().any(|mark| line.contains(mark));
    let has_markup = |outside: &str| {
        let tags = outside.split('<').skip(1).any(|rest| !rest.starts_with([' ', '=']));
        tags || outside.contains(['[', '\\', '$']) || (outside.contains('&') && outside.contains(';'))
    };
    let closes_code = line.matches('`').count().is_multiple_of(2);
    !may_be_block && closes_code && !line.split('`').step_by(2).any(has_markup)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prose_stays() {
        let prose = "Whether `xs[0] <b` is *small*: a < b && b <= c.\n\n- an item";
        assert_eq!(doc_comment(prose), prose);
        assert_eq!(doc_comment("a\u{202e}b"), r"a\u{202e}b");
    }

    #[test]
    fn markup_becomes_text() {
        for text in [
            "a\n\n    curl",
            "-     curl",
            "> ~~~",
            "<img src=x>",
            "![a](b)",
            "`a\n\n<b>`",
            "\\`<b>`",
            "&lt;",
        ] {
            assert_eq!(doc_comment(text), format!("```text\n{text}\n```"));
        }
        assert_eq!(doc_comment("````\nx\n````"), "`````text\n````\nx\n````\n`````");
    }
}
