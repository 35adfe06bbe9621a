//! The same records give the same verdict in every form of file, and a damaged one never passes.

use super::{assert_ends, assert_says, check};
use serde_json::{Value as Json, json};

const TAKE: &str = r#"input Take(user) = "... take user={user}""#;
const TEXT: &str = r#"output Issued(number) = "... issued number={number}""#;
const FIELDS: &str = r#"
    input Take(user) = "event: take; user: {user};"
    output Issued(number) = "event: issued; number: {number};""#;

const RIGHT: [u32; 3] = [1, 2, 3];
const WRONG: [u32; 3] = [1, 2, 2];
const TIME: &str = "2027-01-04T10:00:00.000Z";

fn tickets(rules: &str) -> String {
    format!(
        r#"
system Tickets {{
  node Desk {{
    input Take(user: string)
    output Issued(number: int)
    state last: int = 0
    on input Take(_) {{ last += 1; output Issued(last) }}
  }}
}}
program "p" for Tickets {{ node Desk is log {{
{rules}
}} }}"#
    )
}

fn text_rules() -> String {
    format!("{TAKE}\n{TEXT}")
}

fn objects(numbers: [u32; 3]) -> Vec<Json> {
    let pair = |number| {
        [
            json!({ "time": TIME, "event": "take", "user": "u" }),
            json!({ "time": TIME, "event": "issued", "number": number }),
        ]
    };
    numbers.into_iter().flat_map(pair).collect()
}

fn texts(numbers: [u32; 3]) -> Vec<String> {
    let pair = |number| [format!("{TIME} INFO take user=u"), format!("{TIME} INFO issued number={number}")];
    numbers.into_iter().flat_map(pair).collect()
}

fn joined(lines: impl IntoIterator<Item = impl ToString>) -> String {
    lines.into_iter().map(|line| line.to_string() + "\n").collect()
}

/// Each wrapper, with whole lines and with lines in two parts. A line of the other stream may stand between
/// these.
fn wrapped(lines: &[String]) -> Vec<String> {
    let docker = |text: &str, stream: &str| json!({ "log": text, "stream": stream, "time": TIME });
    let journal = |text: Json, end: &str| json!({ "__REALTIME_TIMESTAMP": "1799056800000000", "MESSAGE": text, "_LINE_BREAK": end });
    let each = |wrap: &dyn Fn(&str, &str) -> String| {
        // The first part ends with a space.
        joined(
            lines
                .iter()
                .map(|line| line.split_at(line.rfind(' ').map_or(9, |at| at + 1)))
                .map(|(a, b)| wrap(a, b)),
        )
    };
    vec![
        each(&|a, b| docker(&format!("{a}{b}\n"), "stdout").to_string()),
        each(&|a, b| {
            joined([docker(a, "stdout"), docker("noise\n", "stderr"), docker(&format!("{b}\n"), "stdout")])
        }),
        each(&|a, b| json!({ "log": format!("{a}{b}"), "stream": "stdout", "kubernetes": {} }).to_string()),
        each(&|a, b| journal(json!(format!("{a}{b}")), "").to_string()),
        each(&|a, b| format!("{:#}", journal(json!(format!("\x1b[1m{a}{b}").as_bytes()), ""))),
        each(&|a, b| joined([journal(json!(a), "line-max"), journal(json!(b), "")])),
        each(&|a, b| format!("{TIME} stdout F {a}{b}")),
        each(&|a, b| format!("{TIME} stdout P {a}\n{TIME} stderr F noise\n{TIME} stdout F {b}")),
    ]
}

fn forms_of_fields(numbers: [u32; 3]) -> Vec<String> {
    let objects = objects(numbers);
    let pairs = |object: &Json| {
        Vec::from_iter(
            object.as_object().expect("an object").iter().map(|(name, value)| format!("{name}={value}")),
        )
        .join(" ")
    };
    let mut forms = vec![
        joined(&objects),
        joined(objects.chunks(2).map(|two| format!("{}{}", two[0], two[1]))),
        joined(objects.chunks(2).map(|two| format!("INFO got {} gave {}", two[0], two[1]))),
        json!(objects).to_string(),
        format!("{:#}", json!(objects)),
        joined(objects.iter().map(|object| format!("{object:#}"))),
        joined(objects.iter().map(|object| format!("INFO {object:#}"))),
        joined(objects.iter().map(|object| json!({ "message": object.to_string() }))),
        joined(objects.iter().map(pairs)),
        joined(objects.iter().map(|object| pairs(object).replace('"', ""))),
    ];
    forms.extend(wrapped(&Vec::from_iter(objects.iter().map(Json::to_string))));
    forms
}

/// Writes a log with some numbers in several forms.
type Forms = fn([u32; 3]) -> Vec<String>;

#[test]
fn every_form_gives_the_same_verdict() {
    let of_text = |numbers| wrapped(&texts(numbers));
    let cases: [(String, Forms); 2] = [(text_rules(), of_text), (FIELDS.to_owned(), forms_of_fields)];
    for (rules, forms) in cases {
        for (right, wrong) in forms(RIGHT).iter().zip(forms(WRONG)) {
            assert_ends(&tickets(&rules), right, 0, "6 mapped lines");
            assert_ends(&tickets(&rules), &wrong, 1, "`number` is 3 in the model, but 2 in the line");
        }
    }
}

#[test]
fn a_record_has_the_number_of_its_first_line() {
    let pretty = joined(objects(WRONG).iter().map(|object| format!("{object:#}")));
    assert_ends(&tickets(FIELDS), &pretty, 1, "0.log:26: {");
}

#[test]
fn a_pattern_sees_the_content_of_a_string_and_the_fields_of_a_wrapper() {
    let rules =
        r#"input Take(user) = "msg: {user} asks;"; output Issued(number) = "msg: {number} ... was issued;""#;
    let log = "{\"msg\": \"u asks\"}\n{\"msg\": \"2 for the desk was issued\"}\n";
    assert_ends(&tickets(rules), log, 1, "0.log:2");

    let docker = &wrapped(&texts(WRONG))[0];
    assert_ends(&tickets(&format!("lines = \"stream: stdout;\"\n{}", text_rules())), docker, 1, "0.log:6");
    assert_ends(
        &tickets(&format!("lines = \"stream: stderr;\"\n{}", text_rules())),
        docker,
        3,
        "no rule maps",
    );
}

#[test]
fn a_line_that_has_gained_a_word_does_not_pass() {
    let program = tickets(&text_rules());
    let mut lines = texts(WRONG);
    lines[5] += " desk=1";
    assert_says(&check(&program, &[joined(&lines).as_bytes()], &[]), 3, &["0.log:6", TEXT]);
    lines[1] += " desk=1";
    lines[3] += " desk=1";
    assert_says(&check(&program, &[joined(&lines).as_bytes()], &[]), 3, &["0.log:2", TEXT]);

    // The rule of the step still maps this line.
    let both = r#"input Take = "take ..."; output Issued(number) = "take number={number}""#;
    assert_ends(&tickets(both), "take number=1\ntake number=7 desk=1\n", 3, "0.log:2");
}

#[test]
fn a_failure_after_a_missed_step_is_not_known() {
    let mut lines = texts(RIGHT);
    lines[2] += " desk=1";
    assert_ends(&tickets(&text_rules()), &joined(&lines), 3, "was not read may be the cause");

    let mut lines = texts([7, 2, 3]);
    lines[2] += " desk=1";
    assert_ends(&tickets(&text_rules()), &joined(&lines), 1, "unexplained");
}

#[test]
fn a_torn_record_does_not_pass() {
    let whole = joined(objects(WRONG));
    let torn = whole.trim_end().strip_suffix('}').unwrap();
    let cri = format!("{TIME} stdout F {}\n{TIME} stdout P {{", objects(RIGHT)[0]);
    let long = "{\"__REALTIME_TIMESTAMP\": \"1\", \"MESSAGE\": null}";
    for (log, part) in [
        (format!("{torn}\n{{\"event\": \"the disk has space again\"}}\n"), "0.log:6"),
        (torn.to_owned(), "does not parse"),
        (joined(objects(RIGHT)) + "INFO {\"event\": \"take\", \"x\": NaN}\n", "its JSON does not parse"),
        (whole.replace("\"number\":2", "\"ticket\":2"), "with a further field, it would match"),
        (
            format!("{whole}INFO {{\"event\": \"iss\n").replacen("2}\nINFO", "3}\nINFO", 1),
            "its JSON does not parse",
        ),
        (json!(objects(RIGHT)).to_string().replace(']', ","), "is cut off"),
        (cri, "a part of its text is missing"),
        (joined(objects(RIGHT)) + long, "--all"),
    ] {
        assert_ends(&tickets(FIELDS), &log, 3, part);
    }
}

#[test]
fn a_cut_or_unread_file_does_not_pass() {
    let program = tickets(&text_rules());
    let text = joined(&texts(RIGHT)[..4]);
    // One stored block of gzip, which announces more than it has.
    let cut = [b"\x1f\x8b\x08\0\0\0\0\0\0\x03\x01\xff\x0f\0\xf0", text.as_bytes()].concat();
    assert_says(&check(&program, &[&cut], &[]), 3, &["0.log` is cut off"]);
    assert_says(
        &check(&program, &[text.as_bytes(), b"hello\n"], &[]),
        3,
        &["no rule maps any line of", "1.log"],
    );

    for (start, name) in [
        (&b"\x28\xb5\x2f\xfd"[..], "zstd"),
        (b"\xfd7zXZ\0", "xz"),
        (b"BZh91AY&SY", "bzip2"),
        (b"PK\x03\x04", "zip"),
    ] {
        assert_says(&check(&program, &[&[start, text.as_bytes()].concat()], &[]), 2, &[name]);
    }
}

#[test]
fn a_stack_trace_is_noise_or_can_be_ignored() {
    let with = |trace: &str| {
        let mut lines = texts(RIGHT);
        lines.insert(4, trace.to_owned());
        joined(lines)
    };
    let program = tickets(&text_rules());
    assert_ends(
        &program,
        &with("java.io.IOException: {closed}\n\tat a.B.c(B.java:31)\n\t... 12 more\n{\n[\n"),
        0,
        "explained",
    );

    let quoting = with("Traceback (most recent call last):\nTimeoutError: no answer to: issued number=2");
    assert_says(
        &check(&program, &[quoting.as_bytes()], &[]),
        1,
        &["0.log:6", "has no timestamp", "`ignore`"],
    );
    assert_ends(
        &tickets(&format!("{}\nignore = \"TimeoutError: ...\"", text_rules())),
        &quoting,
        0,
        "ignored: 1 line",
    );
}
