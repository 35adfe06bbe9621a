//! The page as one file.

use serde_json::Value;
use std::sync::Arc;
use verdi_driver::commands::check_all;
use verdi_driver::fs::Memory;
use verdi_driver::options::CheckOptions;
use verdi_driver::{Session, SilentReporter};
use verdi_page::saved_run;

#[test]
fn the_file_needs_no_other_and_keeps_the_text_of_the_program_inert() {
    let text = r#"system S {
      node A { input Go; state said: string = ""; on input Go { said := "</script><!--" } }
      invariant silent: A.said == ""
    }
    check "c" S { under async }"#;
    let session = Arc::new(Session::load(&Memory::new().with("a.verdi", text), &["a.verdi".into()]));
    let report = check_all(&session, &CheckOptions::default(), &mut SilentReporter).unwrap().report;
    let html = saved_run(&session, &report.checks[0], &report.checks[0].rows[0]).unwrap();
    assert!(!html.contains("/style.css") && !html.contains("/app.js") && !html.contains("<!--"));
    assert_eq!(html.matches("</script").count(), 2);
    let data = html.split_once(r#"id="saved">"#).unwrap().1.split_once("</script>").unwrap().0;
    let data: Value = serde_json::from_str(data).unwrap();
    assert_eq!(data["moments"][1]["world"]["nodes"][0]["fields"][0]["value"], "\"</script><!--\"");
    assert_eq!(data["moments"][1]["why"]["silent"]["headline"], "silent fails");
    assert_eq!(data["formulas"]["silent"]["worlds"][0]["value"], "true");
}
