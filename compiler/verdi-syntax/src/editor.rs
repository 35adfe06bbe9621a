//! What editors need of the tokens of a text: their classes, and the words that can begin a line.

use crate::blocks::BlockKind;
use crate::token::Tok;
use crate::{brackets, layout, lexer};
use verdi_diagnostics::{FileId, Span};

/// The class of a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TokenClass {
    /// A keyword. Most keywords are names in other places.
    Keyword,
    /// A name.
    Name,
    /// A number or a duration.
    Number,
    /// A string.
    String,
    /// A comment.
    Comment,
}

/// The tokens of a text in order, without punctuation.
pub fn classes(file: FileId, text: &str) -> Vec<(TokenClass, Span)> {
    let lexed = lexer::lex(file, text);
    let brackets = brackets::match_brackets(file, text, &lexed.tokens);
    let tokens = layout::layout(text, &lexed.tokens, &brackets, BlockKind::File);
    let words = tokens.into_iter().filter_map(|(start, tok, end)| Some((class(tok)?, start, end)));
    let comments = lexer::raw(text).filter(|(tok, ..)| matches!(tok, Tok::Comment | Tok::Doc));
    let comments = comments.map(|(_, start, end)| (TokenClass::Comment, start, end));
    let mut classes: Vec<(TokenClass, Span)> =
        words.chain(comments).map(|(class, start, end)| (class, Span::new(file, start, end))).collect();
    classes.sort_by_key(|(_, span)| *span);
    classes
}

fn class(tok: Tok) -> Option<TokenClass> {
    Some(match tok {
        Tok::LowerName | Tok::UpperName | Tok::RuleName | Tok::PacketRule => TokenClass::Name,
        Tok::Int | Tok::Duration => TokenClass::Number,
        Tok::Str => TokenClass::String,
        Tok::Underscore => return None,
        tok if tok.is_word() || matches!(tok, Tok::NotIn | Tok::LetElse) => TokenClass::Keyword,
        _ => return None,
    })
}

/// The words that can begin the line that a token begins. `None` if it does not begin a line.
pub fn first_words(text: &str, offset: u32) -> Option<Vec<&'static str>> {
    let file = FileId::default();
    let lexed = lexer::lex(file, text);
    let at = lexed.tokens.iter().position(|lexeme| lexeme.start == offset)?;
    let brackets = brackets::match_brackets(file, text, &lexed.tokens);
    let block = layout::block_of_line(text, &lexed.tokens, &brackets, at)?;
    let soft = block.line_keywords().iter().map(|tok| tok.text());
    Some(soft.chain(other_words(block).iter().copied()).collect())
}

/// The first words of lines that [`BlockKind::line_keywords`] does not have.
fn other_words(block: BlockKind) -> &'static [&'static str] {
    match block {
        BlockKind::File => &["fn", "let"],
        BlockKind::System | BlockKind::Node | BlockKind::Network => &["fn"],
        BlockKind::Proof => &["fn", "for"],
        BlockKind::Monitor | BlockKind::Lift | BlockKind::Check => &[],
        BlockKind::Program | BlockKind::Mapping | BlockKind::Answers => &[],
        BlockKind::Refinement => &["steps"],
        BlockKind::Steps => &["clocks"],
        BlockKind::Statements => &[
            "let",
            "var",
            "if",
            "match",
            "for",
            "loop",
            "while",
            "break",
            "continue",
            "send",
            "broadcast",
            "output",
            "start",
            "stop",
            "assert",
            "return",
            "await",
            "sleep",
            "yield",
            "spawn",
            "choose",
        ],
        BlockKind::Rules => {
            &["let", "var", "if", "match", "for", "input", "deliver", "timeout", "crash", "reboot", "assert"]
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_are_keywords_or_names_by_their_place() {
        let text = "system S { node N { state output: int = 1 // one\n } }";
        let words: Vec<(TokenClass, &str)> = classes(FileId(0), text)
            .into_iter()
            .map(|(class, span)| (class, &text[span.start as usize..span.end as usize]))
            .collect();
        use TokenClass::{Comment, Keyword, Name, Number};
        let expected = [
            (Keyword, "system"),
            (Name, "S"),
            (Keyword, "node"),
            (Name, "N"),
            (Keyword, "state"),
            (Name, "output"),
            (Name, "int"),
            (Number, "1"),
            (Comment, "// one"),
        ];
        assert_eq!(words, expected);
    }

    #[test]
    fn the_first_words_of_a_line_depend_on_its_block() {
        let at = |text: &str| first_words(&text.replace('|', "here"), text.find('|').unwrap() as u32);
        assert!(at("|").unwrap().contains(&"system"));
        assert!(at("system S {\n  |\n}").unwrap().contains(&"invariant"));
        assert!(at("system S { node N {\n    |\n  }\n}").unwrap().contains(&"on"));
        assert!(at("system S { node N { on start {\n    |\n  }\n} }").unwrap().contains(&"send"));
        assert!(at("check \"a\" S {\n  under async\n  |\n}").unwrap().contains(&"holds"));
        assert_eq!(at("system S {\n  invariant |\n}"), None);
    }
}
