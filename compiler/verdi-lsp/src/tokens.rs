//! Colours that depend on what a name refers to.

use crate::analysis::Analysis;
use crate::outline::Kind;
use lsp_types::{SemanticToken, SemanticTokenModifier, SemanticTokenType, SemanticTokensLegend};
use rustc_hash::FxHashMap;
use verdi_diagnostics::{FileId, Span};
use verdi_syntax::editor::{TokenClass, classes};

const TYPES: [SemanticTokenType; 13] = [
    SemanticTokenType::KEYWORD,
    SemanticTokenType::NUMBER,
    SemanticTokenType::STRING,
    SemanticTokenType::COMMENT,
    SemanticTokenType::TYPE,
    SemanticTokenType::CLASS,
    SemanticTokenType::ENUM_MEMBER,
    SemanticTokenType::EVENT,
    SemanticTokenType::PROPERTY,
    SemanticTokenType::PARAMETER,
    SemanticTokenType::VARIABLE,
    SemanticTokenType::FUNCTION,
    SemanticTokenType::NAMESPACE,
];

pub(crate) fn legend() -> SemanticTokensLegend {
    SemanticTokensLegend {
        token_types: TYPES.to_vec(),
        token_modifiers: vec![SemanticTokenModifier::DECLARATION],
    }
}

fn of_kind(kind: Kind) -> Option<SemanticTokenType> {
    Some(match kind {
        Kind::Type => SemanticTokenType::TYPE,
        Kind::Constructor => SemanticTokenType::ENUM_MEMBER,
        Kind::Field | Kind::State | Kind::Timer => SemanticTokenType::PROPERTY,
        Kind::Constant => SemanticTokenType::VARIABLE,
        Kind::Parameter => SemanticTokenType::PARAMETER,
        Kind::Function | Kind::Proc | Kind::Rule | Kind::Property | Kind::Monitor => {
            SemanticTokenType::FUNCTION
        }
        Kind::System | Kind::Transformer | Kind::Node => SemanticTokenType::CLASS,
        Kind::Network => SemanticTokenType::NAMESPACE,
        Kind::Message | Kind::Call | Kind::Input | Kind::Output => SemanticTokenType::EVENT,
        Kind::Handler | Kind::Proof | Kind::Check | Kind::Test | Kind::Program => return None,
    })
}

/// The tokens of a file, each relative to the one before.
pub(crate) fn tokens(analysis: &Analysis, file: FileId) -> Vec<SemanticToken> {
    let lines = analysis.lines(file);
    let names = &analysis.session.names;
    let uses = names.uses.iter().filter(|(place, _)| place.file == file);
    let uses: FxHashMap<Span, Span> = uses.copied().collect();
    let operations: FxHashMap<Span, ()> = names.operations.iter().map(|(place, _)| (*place, ())).collect();
    let of_name = |place: Span| {
        let declared = uses.get(&place).copied().unwrap_or(place);
        let known = analysis.declaration(declared).and_then(|known| of_kind(known.kind));
        known
            .or_else(|| analysis.local(declared).map(|_| SemanticTokenType::VARIABLE))
            .or_else(|| operations.get(&place).map(|()| SemanticTokenType::FUNCTION))
    };
    // Runs and tests use the name of a function literal as a constructor.
    let of_literal = |place: Span| {
        let (before, name) = lines.text().split_at_checked(place.start as usize)?;
        let is_literal = before.trim_end_matches(' ').rsplit([' ', '(', ',']).next() == Some("fn")
            && name.starts_with(char::is_uppercase);
        is_literal.then_some(SemanticTokenType::ENUM_MEMBER)
    };

    let (mut last_line, mut last_start) = (0, 0);
    let mut found = Vec::new();
    for (class, place) in classes(file, lines.text()) {
        let ty = match class {
            TokenClass::Keyword => Some(SemanticTokenType::KEYWORD),
            TokenClass::Number => Some(SemanticTokenType::NUMBER),
            TokenClass::String => Some(SemanticTokenType::STRING),
            TokenClass::Comment => Some(SemanticTokenType::COMMENT),
            TokenClass::Name => of_name(place).or_else(|| of_literal(place)),
        };
        let Some(token_type) = ty.and_then(|ty| TYPES.iter().position(|known| *known == ty)) else {
            continue;
        };
        let range = lines.range(place);
        if range.start.line != range.end.line {
            continue;
        }
        let (line, start) = (range.start.line, range.start.character);
        let declares =
            class == TokenClass::Name && !uses.contains_key(&place) && !operations.contains_key(&place);
        found.push(SemanticToken {
            delta_line: line - last_line,
            delta_start: if line == last_line { start - last_start } else { start },
            length: range.end.character - start,
            token_type: token_type as u32,
            token_modifiers_bitset: u32::from(declares),
        });
        (last_line, last_start) = (line, start);
    }
    found
}
