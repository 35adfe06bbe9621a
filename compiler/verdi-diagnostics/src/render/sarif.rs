use super::fingerprint::Fingerprints;
use super::printable;
use crate::{Code, Diagnostic, FileId, Files, Fix, Label, Severity, Span};
use serde_json::{Value, json as object};
use std::path::Path;

/// A result of a check, such as a violated property. SARIF logs list them with the diagnostics.
#[derive(Clone, Debug)]
pub struct Finding {
    /// The identifier of its rule.
    pub rule: &'static str,
    /// A description of the rule in one line.
    pub rule_title: &'static str,
    /// How serious it is.
    pub severity: Severity,
    /// The message.
    pub message: String,
    /// The source that it is about.
    pub span: Span,
    /// The steps of the counterexample.
    pub steps: Vec<FindingStep>,
    /// What the counterexample needs in order to fail.
    pub reasons: Vec<Label>,
}

/// A step of the counterexample of a [`Finding`].
#[derive(Clone, Debug)]
pub struct FindingStep {
    /// A description in one line.
    pub text: String,
    /// The handler that ran, if one did.
    pub span: Option<Span>,
}

/// A SARIF 2.1.0 log of one run for code-scanning services, with the diagnostics followed by the findings. Paths are relative
/// to `root`, the folder of the project.
pub fn sarif(
    files: &Files,
    diagnostics: &[Diagnostic],
    findings: &[Finding],
    version: &str,
    root: &Path,
) -> Value {
    let mut rules: Vec<Value> = Code::all().map(rule_of_code).collect();
    for finding in findings {
        if !rules.iter().any(|rule| rule["id"] == finding.rule) {
            rules.push(rule(finding.rule, finding.rule_title, finding.rule_title));
        }
    }
    let index = |id: &str| rules.iter().position(|rule| rule["id"] == id);
    let mut log = Log { files, root, fingerprints: Fingerprints::default() };
    let mut results: Vec<Value> = Vec::new();
    for diagnostic in diagnostics {
        results.push(log.diagnostic(diagnostic, index(diagnostic.code.name())));
    }
    for finding in findings {
        results.push(log.finding(finding, index(finding.rule)));
    }
    object!({
        "$schema": "https://json.schemastore.org/sarif-2.1.0.json",
        "version": "2.1.0",
        "runs": [{
            "tool": { "driver": {
                "name": "verdic",
                "semanticVersion": version,
                "rules": rules,
            }},
            "columnKind": "unicodeCodePoints",
            "artifacts": files.ids().map(|id| object!({ "location": { "uri": log.uri(id) } })).collect::<Vec<_>>(),
            "results": results,
        }],
    })
}

fn rule_of_code(code: Code) -> Value {
    rule(code.name(), code.title(), code.explanation())
}

fn rule(id: &str, title: &str, help: &str) -> Value {
    // Only the first paragraph, because services shorten long texts.
    let full = help.split("\n\n").next().unwrap_or(title).split_whitespace().collect::<Vec<_>>().join(" ");
    object!({
        "id": id,
        "shortDescription": { "text": title },
        "fullDescription": { "text": full.chars().take(DESCRIPTION_CHARS_MAX).collect::<String>() },
        "help": { "text": help, "markdown": help },
    })
}

const DESCRIPTION_CHARS_MAX: usize = 1000;

/// GitHub rejects a log in which a result has more than 10,000 steps, and shows only so many.
const STEPS_MAX: usize = 1000;

/// The steps of a counterexample. One step stands for the middle of a long run.
fn abridged(steps: &[FindingStep]) -> Vec<FindingStep> {
    if steps.len() <= STEPS_MAX {
        return steps.to_vec();
    }
    let head = &steps[..STEPS_MAX / 2 - 1];
    let tail = &steps[steps.len() - STEPS_MAX / 2..];
    let text = format!("{} steps are left out", steps.len() - head.len() - tail.len());
    [head, &[FindingStep { text, span: None }], tail].concat()
}

/// A message of plain text. Even there, SARIF reads `{0}` as a placeholder (section 3.11.5) and `[a](b)` as a link (3.11.6).
/// Brackets are escaped only if they could be misread: not every viewer removes the backslashes from `Client\[0\]`.
fn message(text: &str) -> Value {
    let lines: Vec<_> = text.split('\n').map(printable).collect();
    let mut text = lines.join("\n").replace('{', "{{").replace('}', "}}");
    if ["](", "\\[", "\\]"].iter().any(|markup| text.contains(markup)) {
        text = text.replace('\\', "\\\\").replace('[', "\\[").replace(']', "\\]");
    }
    object!({ "text": text })
}

fn level(severity: Severity) -> &'static str {
    match severity {
        Severity::Note => "note",
        Severity::Warning => "warning",
        Severity::Error => "error",
    }
}

/// The context for writing results.
struct Log<'f> {
    files: &'f Files,
    root: &'f Path,
    fingerprints: Fingerprints,
}

impl Log<'_> {
    fn result(&mut self, id: &str, rule: Option<usize>, level: &str, text: &str, at: &Label) -> Value {
        let line = self.files.position(at.span.file, at.span.start).0;
        let mut result = object!({
            "ruleId": id,
            "level": level,
            "message": message(text),
            "locations": [self.location(at)],
            "partialFingerprints": {
                "primaryLocationLineHash": self.fingerprints.of_line(self.files, at.span.file, line),
            },
        });
        if let Some(index) = rule {
            result["ruleIndex"] = index.into();
        }
        result
    }

    fn diagnostic(&mut self, diagnostic: &Diagnostic, rule: Option<usize>) -> Value {
        let level = level(diagnostic.severity);
        let mut text = diagnostic.message.clone();
        for note in &diagnostic.notes {
            text.push('\n');
            text.push_str(note);
        }
        let mut result = self.result(diagnostic.code.name(), rule, level, &text, &diagnostic.primary);
        if !diagnostic.secondary.is_empty() {
            result["relatedLocations"] =
                diagnostic.secondary.iter().map(|label| self.location(label)).collect();
        }
        if let Some(fix) = &diagnostic.fix {
            result["fixes"] = object!([self.fix(fix)]);
        }
        result
    }

    fn finding(&mut self, finding: &Finding, rule: Option<usize>) -> Value {
        let here = Label { span: finding.span, text: String::new() };
        let mut result = self.result(finding.rule, rule, level(finding.severity), &finding.message, &here);
        if !finding.reasons.is_empty() {
            result["relatedLocations"] = finding.reasons.iter().map(|label| self.location(label)).collect();
        }
        if !finding.steps.is_empty() {
            // Services require a location. A step without a handler has that of the finding.
            let place = |step: &FindingStep| Label {
                span: step.span.unwrap_or(finding.span),
                text: step.text.clone(),
            };
            let steps: Vec<Value> = abridged(&finding.steps)
                .iter()
                .map(|step| object!({ "location": self.location(&place(step)) }))
                .collect();
            result["codeFlows"] = object!([{ "threadFlows": [{ "locations": steps }] }]);
        }
        result
    }

    fn location(&self, label: &Label) -> Value {
        let mut value = object!({
            "physicalLocation": {
                "artifactLocation": { "uri": self.uri(label.span.file) },
                "region": self.region(label.span),
            }
        });
        if !label.text.is_empty() {
            value["message"] = message(&label.text);
        }
        value
    }

    fn fix(&self, fix: &Fix) -> Value {
        object!({
            "description": message(&fix.help),
            "artifactChanges": [{
                "artifactLocation": { "uri": self.uri(fix.span.file) },
                "replacements": [{
                    "deletedRegion": self.region(fix.span),
                    "insertedContent": { "text": fix.text },
                }],
            }],
        })
    }

    fn region(&self, span: Span) -> Value {
        let (line, column) = self.files.position(span.file, span.start);
        let (end_line, end_column) = self.files.position(span.file, span.end.max(span.start));
        object!({
            "startLine": line,
            "startColumn": column,
            "endLine": end_line,
            "endColumn": end_column,
        })
    }

    /// The name of a file as a URI reference, relative if it is below the root.
    fn uri(&self, file: FileId) -> String {
        let name = self.files.name(file);
        let path = Path::new(name);
        let below = path.strip_prefix(self.root).unwrap_or(path);
        let below = below.strip_prefix(".").unwrap_or(below);
        let text = below.to_string_lossy().replace('\\', "/");
        if below.has_root() { file_uri(&text) } else { percent_encoded(&text) }
    }
}

/// The URI of an absolute path, which may begin with a drive or a server of Windows (RFC 8089).
fn file_uri(path: &str) -> String {
    let path = path.replacen("//?/UNC/", "//", 1);
    let path = path.strip_prefix("//?/").unwrap_or(&path);
    match path.split_once(':') {
        Some((drive, rest)) if !path.starts_with('/') => format!("file:///{drive}:{}", percent_encoded(rest)),
        _ if cfg!(windows) && path.starts_with("//") => format!("file:{}", percent_encoded(path)),
        _ => format!("file://{}", percent_encoded(path)),
    }
}

fn percent_encoded(path: &str) -> String {
    let mut encoded = String::new();
    for byte in path.bytes() {
        if byte.is_ascii_alphanumeric() || b"/.-_~".contains(&byte) {
            encoded.push(byte as char);
        } else {
            encoded.push_str(&format!("%{byte:02X}"));
        }
    }
    encoded
}

#[cfg(test)]
mod tests {
    use super::file_uri;

    #[test]
    fn only_a_drive_keeps_its_colon() {
        assert_eq!(file_uri("C:/my models/a.verdi"), "file:///C:/my%20models/a.verdi");
        assert_eq!(file_uri("//?/C:/a.verdi"), "file:///C:/a.verdi");
        assert_eq!(file_uri("/models/a:b.verdi"), "file:///models/a%3Ab.verdi");
    }
}
