//! The page as one file.

use serde_json::Value;
use std::sync::Arc;
use verdi_driver::commands::check_all;
use verdi_driver::fs::Memory;
use verdi_driver::options::CheckOptions;
use verdi_driver::{Session, SilentReporter};
use verdi_page::saved_run;

/// The file for the first run in the report of a program.
fn saved(text: &str, options: &CheckOptions) -> Option<String> {
    let session = Arc::new(Session::load(&Memory::new().with("a.verdi", text), &["a.verdi".into()]));
    let report = check_all(&session, options, &mut SilentReporter).ok()?.report;
    let check = report.checks.first()?;
    saved_run(&session, check, check.rows.iter().find(|row| row.trace.is_some())?, None).ok()
}

fn data_of(html: &str) -> Option<Value> {
    serde_json::from_str(html.split_once(r#"id="saved">"#)?.1.split_once("</script>")?.0).ok()
}

#[test]
fn the_file_needs_no_other_and_keeps_the_text_of_the_program_inert() {
    let text = r#"system S {
      node A { input Go; state said: string = ""; on input Go { said := "</script><!--" } }
      invariant silent: A.said == ""
    }
    check "c" S { under async }"#;
    let html = saved(text, &CheckOptions::default()).unwrap();
    assert!(!html.contains("/style.css") && !html.contains("/app.js") && !html.contains("<!--"));
    assert_eq!(html.matches("</script").count(), 2);
    let data = data_of(&html).unwrap();
    assert_eq!(data["moments"][1]["world"]["nodes"][0]["fields"][0]["value"], "\"</script><!--\"");
    assert_eq!(data["moments"][1]["why"]["silent"]["headline"], "silent fails");
    assert_eq!(data["formulas"]["silent"]["worlds"][0]["value"], "true");
}

#[test]
fn the_run_has_the_clocks_of_the_command_line() {
    let text = r#"system S {
      node A { state began: Time = now }
      invariant early: A.now <= A.began
    }
    check "c" S { under async; clocks(tick: 2s) }"#;
    let options = CheckOptions { clocks: Some("tick=1s".parse().unwrap()), ..CheckOptions::default() };
    let data = data_of(&saved(text, &options).unwrap()).unwrap();
    assert_eq!(data["view"]["steps"][0]["at_ms"], 1000.0);
    assert_eq!(data["run"]["clocks"], "tick=1s");
}

#[test]
fn a_loop_closes_although_time_passes() {
    let text = r#"system S {
      message Ping
      node A { timer t every 1s; on timeout t { send Ping to B } }
      node B { state got: bool = false; on message Ping { got := true } }
      liveness arrives: eventually B.got
    }
    check "c" S { under flaky; clocks(delay: 1s, late: 0s) }"#;
    let data = data_of(&saved(text, &CheckOptions::default()).unwrap()).unwrap();
    let ending = &data["view"]["endings"][0];
    assert_eq!(ending["headline"], "arrives fails");
    assert!(!ending["fair"].as_array().unwrap().is_empty());
}
