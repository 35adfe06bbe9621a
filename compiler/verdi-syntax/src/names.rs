//! The names in a piece of source, as far as its tokens tell.

use crate::lexer;
use crate::token::Tok;
use verdi_diagnostics::FileId;

/// All names in a text, with repetitions. Soft keywords count as names.
pub fn names(text: &str) -> impl Iterator<Item = &str> {
    let is_name = |tok| matches!(tok, Tok::LowerName | Tok::UpperName);
    lexer::raw(text)
        .filter(move |(tok, ..)| is_name(*tok))
        .map(|(_, start, end)| &text[start as usize..end as usize])
}

/// The names that some code calls, in order, without those of methods and of what it spawns.
pub fn called_names(code: &str) -> Vec<&str> {
    let tokens = lexer::lex(FileId::default(), code).tokens;
    let text = |lexeme: &lexer::Lexeme| &code[lexeme.start as usize..lexeme.end as usize];
    let calls = tokens.windows(3).filter(|it| {
        let is_spawned = text(&it[0]) == "spawn" && !it[1].starts_line;
        it[1].tok == Tok::LowerName && it[2].tok == Tok::LParen && it[0].tok != Tok::Dot && !is_spawned
    });
    calls.map(|it| text(&it[1])).collect()
}

/// The names in an expression that refer to something outside of it. A name that it binds anywhere is left out, and so
/// are those of fields, methods and labels.
pub fn free_names(expression: &str) -> Vec<&str> {
    let tokens = lexer::lex(FileId::default(), expression).tokens;
    let (mut used, mut bound) = (Vec::new(), Vec::new());
    // Whether the current token is in a binder or a pattern, and whether a comma would begin another binder.
    let (mut is_binding, mut has_binders) = (false, false);
    let mut is_in_parameters = false;
    for (at, lexeme) in tokens.iter().enumerate() {
        let text = &expression[lexeme.start as usize..lexeme.end as usize];
        let before = at.checked_sub(1).map(|at| tokens[at].tok);
        let after = tokens.get(at + 1).map(|it| it.tok);
        match lexeme.tok {
            Tok::Fn if before != Some(Tok::Dot) && after != Some(Tok::Colon) => is_in_parameters = true,
            Tok::LBrace if is_in_parameters => (is_in_parameters, is_binding) = (false, false),
            Tok::LowerName if is_in_parameters => bound.push(text),
            _ if is_in_parameters => {}
            Tok::Forall | Tok::Exists | Tok::For => (is_binding, has_binders) = (true, true),
            Tok::LowerName if text == "count" && after == Some(Tok::LParen) => {
                (is_binding, has_binders) = (true, true)
            }
            Tok::Is | Tok::Let => is_binding = true,
            Tok::Comma if has_binders => is_binding = true,
            Tok::Colon | Tok::If if has_binders => (is_binding, has_binders) = (false, false),
            Tok::In | Tok::AndAnd | Tok::OrOr | Tok::Implies | Tok::Assign | Tok::LBrace => {
                is_binding = false
            }
            Tok::LowerName if before == Some(Tok::Dot) => {}
            Tok::LowerName
                if after == Some(Tok::Colon) && matches!(before, Some(Tok::LParen | Tok::Comma)) => {}
            Tok::LowerName if is_binding => bound.push(text),
            Tok::LowerName => used.push(text),
            _ => {}
        }
    }
    used.retain(|name| !bound.contains(name));
    used
}
