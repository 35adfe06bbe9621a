//! SARIF logs conform to the standard and to the requirements of code-scanning services.
//!
//! `data/sarif-2.1.0.json` has the parts of the [schema] by OASIS for the objects in the logs: their required and optional
//! properties, with types.
//!
//! [schema]: https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json

use serde_json::Value;
use std::path::Path;
use verdi_diagnostics::codes::{V0101, V0801};
use verdi_diagnostics::render::{Finding, FindingStep, sarif};
use verdi_diagnostics::{Diagnostic, Files, Severity, Span};

/// The errors in a value of a kind, such as `#result`, `[#result]`, `string`, `integer 1` or `a|b`.
fn wrong(schema: &Value, kind: &str, value: &Value, at: &str) -> Vec<String> {
    let all = |ok: bool| if ok { Vec::new() } else { vec![format!("{at} is no {kind}: {value}")] };
    if let Some(element) = kind.strip_prefix('[').and_then(|kind| kind.strip_suffix(']')) {
        let Some(elements) = value.as_array() else { return all(false) };
        let each = |(n, element_value)| wrong(schema, element, element_value, &format!("{at}[{n}]"));
        return elements.iter().enumerate().flat_map(each).collect();
    }
    if let Some(name) = kind.strip_prefix('#') {
        let (Some(object), definition) = (value.as_object(), &schema[name]) else { return all(false) };
        let names = |list: &str| -> Vec<&str> {
            definition[list].as_array().into_iter().flatten().map(|name| name.as_str().unwrap()).collect()
        };
        let mut found: Vec<String> = names("required")
            .iter()
            .filter(|n| !object.contains_key(**n))
            .map(|n| format!("{at} has no {n}"))
            .collect();
        let choice = names("one_of");
        if !choice.is_empty() && !choice.iter().any(|name| object.contains_key(*name)) {
            found.push(format!("{at} has none of {choice:?}"));
        }
        for (name, inner) in object {
            match definition["properties"][name].as_str() {
                Some(kind) => found.extend(wrong(schema, kind, inner, &format!("{at}.{name}"))),
                None => found.push(format!("{at} may not have {name}")),
            }
        }
        return found;
    }
    match kind.split_once(' ').unwrap_or((kind, "")) {
        ("string", _) => all(value.is_string()),
        ("boolean", _) => all(value.is_boolean()),
        ("integer", least) => {
            all(value.as_i64().is_some_and(|n| least.parse().map_or(true, |least: i64| n >= least)))
        }
        ("{string}", _) => all(value.as_object().is_some_and(|object| object.values().all(Value::is_string))),
        _ => all(value.as_str().is_some_and(|text| kind.split('|').any(|choice| choice == text))),
    }
}

/// The violated requirements of code-scanning services that go beyond the standard.
fn unfit(log: &Value) -> Vec<String> {
    let run = &log["runs"][0];
    let mut found = Vec::new();
    for rule in run["tool"]["driver"]["rules"].as_array().unwrap() {
        for part in ["shortDescription", "fullDescription", "help"] {
            let text = rule[part]["text"].as_str().unwrap_or("");
            if text.is_empty() || part != "help" && text.chars().count() > 1024 {
                found.push(format!("{} has no fitting {part}", rule["id"]));
            }
        }
    }
    for result in run["results"].as_array().unwrap() {
        let flows = result["codeFlows"].as_array().into_iter().flatten();
        let steps = flows.flat_map(|flow| flow["threadFlows"][0]["locations"].as_array().unwrap());
        let places: Vec<&Value> = result["locations"]
            .as_array()
            .unwrap()
            .iter()
            .chain(steps.map(|step| &step["location"]))
            .collect();
        if places.is_empty() || !result["partialFingerprints"]["primaryLocationLineHash"].is_string() {
            found.push(format!("it is not known again: {result}"));
        }
        for place in places {
            let physical = &place["physicalLocation"];
            let uri = physical["artifactLocation"]["uri"].as_str().unwrap_or("/");
            let region = |name: &str| physical["region"][name].as_u64().unwrap_or(0);
            let (start, end) =
                ((region("startLine"), region("startColumn")), (region("endLine"), region("endColumn")));
            if uri.starts_with(['/', '.']) || uri.contains(":") || start.0 == 0 || start.1 == 0 || end < start
            {
                found.push(format!("no place in a file of the project: {place}"));
            }
        }
    }
    found
}

const TEXT: &str = "é\t one\n\ttwo <b>&amp;\u{1F600}x\n";

fn log(name: &str) -> Value {
    let mut files = Files::new();
    let file = files.add(name, TEXT);
    let x = TEXT.find('x').unwrap() as u32;
    let span = Span::new(file, x, x + 1);
    let diagnostics = [
        Diagnostic::error(V0101, span, "`<b>` & \"quotes\"").label("a label").note("a note").fix(
            "write `y`",
            span,
            "y",
        ),
        Diagnostic::warning(V0801, Span::new(file, TEXT.len() as u32, TEXT.len() as u32), "at the end")
            .also(span, "another"),
    ];
    let steps = [Some(span), None].map(|span| FindingStep { text: "deliver".into(), span });
    let finding = Finding {
        rule: "violated",
        rule_title: "a property is violated",
        severity: Severity::Error,
        message: "small is violated".into(),
        span: Span::new(file, 0, 2),
        steps: steps.into(),
        reasons: Vec::new(),
    };
    sarif(&files, &diagnostics, &[finding], "0.1.0", Path::new("/home/me/project"))
}

#[test]
fn logs_conform_to_the_standard_and_to_services() {
    let schema: Value = serde_json::from_str(include_str!("data/sarif-2.1.0.json")).unwrap();
    for name in ["a.verdi", "./dir/ü b.verdi", "/home/me/project/dir/a.verdi"] {
        let log = log(name);
        assert_eq!(wrong(&schema, "#log", &log, "log"), Vec::<String>::new());
        assert_eq!(unfit(&log), Vec::<String>::new());
    }
    let broken = serde_json::json!({ "version": "2.0", "runs": [{ "tool": {}, "colour": 1 }] });
    assert_eq!(wrong(&schema, "#log", &broken, "log").len(), 3);
}

#[test]
fn columns_are_one_based_and_count_characters() {
    let log = log("a.verdi");
    let region = &log["runs"][0]["results"][0]["locations"][0]["physicalLocation"]["region"];
    // A tab is one column. So is a character with two units in UTF-16.
    assert_eq!([&region["startLine"], &region["startColumn"], &region["endColumn"]], [2, 15, 16]);
    assert_eq!(log["runs"][0]["columnKind"], "unicodeCodePoints");
}

#[test]
fn a_long_run_is_cut_in_the_middle() {
    let mut files = Files::new();
    let span = Span::new(files.add("a.verdi", TEXT), 0, 2);
    let finding = Finding {
        rule: "violated",
        rule_title: "a property is violated",
        severity: Severity::Error,
        message: "small is violated".into(),
        span,
        steps: (0..=10_000)
            .map(|number| FindingStep { text: format!("step {number}"), span: None })
            .collect(),
        reasons: Vec::new(),
    };
    let log = sarif(&files, &[], &[finding], "0.1.0", Path::new("/"));

    let steps =
        log["runs"][0]["results"][0]["codeFlows"][0]["threadFlows"][0]["locations"].as_array().unwrap();
    let text = |at: usize| steps[at]["location"]["message"]["text"].as_str().unwrap();
    assert_eq!(steps.len(), 1000);
    assert_eq!([text(0), text(499), text(999)], ["step 0", "9002 steps are left out", "step 10000"]);
}
