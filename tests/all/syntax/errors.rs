//! Errors of texts that are no programs: files in another encoding, files that are too large, and scripts.

use verdi_diagnostics::FileId;

#[test]
fn errors_of_scripts_have_their_places() {
    let script = "input A at b\ndeliver A form b to c\ncrash b c\nexpect a == b == c\n";
    let (_, diagnostics) = verdi_syntax::parse_steps(FileId(0), script);
    let found: Vec<String> =
        diagnostics.iter().map(|d| format!("{} {}: {}", d.primary.span.start, d.code, d.message)).collect();
    assert_eq!(
        found,
        [
            "23 V0101: expected `from`, found `form`",
            "43 V0101: expected `,` or `choosing`, found `c`",
            "59 V0110: `==` cannot follow another comparison",
        ]
    );
}

#[test]
fn bytes_that_are_no_text_are_located() {
    let error = verdi_syntax::decode(FileId(0), b"ok\n\xff").unwrap_err();
    assert_eq!(error.code.name(), "V0113");
    assert_eq!(error.message, "this file is not UTF-8: the byte at offset 3 (line 2) is 0xFF");
    let error = verdi_syntax::decode(FileId(0), b"caf\xc3").unwrap_err();
    assert!(error.message.contains("offset 3"), "{}", error.message);
    assert_eq!(verdi_syntax::decode(FileId(0), "é".as_bytes()).unwrap(), "é");
}

#[test]
fn large_files_are_refused() {
    let text = " ".repeat(verdi_syntax::FILE_BYTES_MAX + 1);
    let parse = verdi_syntax::parse(FileId(0), &text);
    assert_eq!(parse.diagnostics.iter().map(|d| d.code.name()).collect::<Vec<_>>(), ["V0112"]);
    assert!(verdi_syntax::parse(FileId(0), &text[1..]).diagnostics.is_empty());
}

#[test]
fn errors_are_counted_and_cut() {
    let text = "fn f(): int { a b }\n".repeat(150);
    let parse = verdi_syntax::parse(FileId(0), &text);
    assert_eq!(parse.diagnostics.len(), verdi_syntax::ERRORS_MAX + 1);
    assert_eq!(parse.diagnostics.last().unwrap().code.name(), "V0114");
}

#[test]
fn all_words_that_start_a_statement_have_one_name() {
    let text = "system S {\n  node A {\n    on start {\n      % 1\n    }\n  }\n}\n";
    let messages: Vec<_> =
        verdi_syntax::parse(FileId(0), text).diagnostics.into_iter().map(|d| d.message).collect();
    assert_eq!(messages, ["expected a statement or `}`, found `%`"]);
}
