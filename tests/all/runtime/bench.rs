//! The load generator with a healthy cluster.

use crate::runtime::cluster::Running;
use crate::runtime::store::{LEADER, Store};
use crate::runtime::{found, get};
use std::time::Duration;
use verdi_runtime::bench::{Load, Report, Template, run};

fn load(templates: &[&str]) -> Load<Store> {
    Load {
        templates: templates.iter().map(|text| Template::parse::<Store>(text).unwrap()).collect(),
        keys: 100,
        clients: 8,
        connections: 2,
        rate: None,
        warm_up: Duration::ZERO,
        time: Duration::from_secs(60),
        count: None,
        node: Some(LEADER),
    }
}

fn measure(nodes: &Running, load: &Load<Store>) -> Report {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(run(&nodes.cluster, load)).unwrap()
}

#[test]
fn every_key_is_stored_once_in_turn() {
    let nodes = Running::start("");
    let report = measure(&nodes, &Load { count: Some(100), ..load(&["put $next full"]) });
    assert_eq!((report.failed, report.rows[0].outputs), (0, 100));
    for key in ["key-00000000", "key-00000099"] {
        assert_eq!(nodes.call(get(key)), Ok(found("full")));
    }
}

#[test]
fn kinds_are_mixed_by_weight_and_counted_apart() {
    let nodes = Running::start("");
    let report = measure(&nodes, &Load { count: Some(2000), ..load(&["put $key $value:8", "9*get $key"]) });
    let outputs: Vec<u64> = report.rows.iter().map(|row| row.outputs).collect();
    assert_eq!(outputs[2], 2000);
    assert!((100..300).contains(&outputs[0]), "{outputs:?}");
    assert!(
        report
            .rows
            .iter()
            .all(|row| 0.0 < row.p50_ms && row.p50_ms <= row.p99_ms && row.p99_ms <= row.max_ms)
    );
}

#[test]
#[ignore = "long"]
fn an_open_loop_counts_from_when_an_input_was_due() {
    let mut nodes = Running::start("");
    let open = Load {
        rate: Some(500.0),
        connections: 1,
        count: Some(1000),
        ..load(&[r#"{"Put":{"key":"$key","value":"$value:128"}}"#])
    };
    let cluster = nodes.cluster.clone();
    let measured = std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(run(&cluster, &open)).unwrap()
    });
    // Half a second without a majority: inputs that are due in this time have to wait.
    while nodes.http(0, "GET /metrics", "").1.contains("\nverdi_inputs_total 0\n") {
        std::thread::sleep(Duration::from_millis(10));
    }
    nodes.stop(1).unwrap();
    nodes.stop(2).unwrap();
    std::thread::sleep(Duration::from_millis(500));
    nodes.resume(1);
    let report = measured.join().unwrap();
    assert!(report.rows[0].outputs >= 600, "{report}");
    assert!(report.rows[0].max_ms >= 500.0, "{report}");
}

#[test]
fn what_is_no_input_is_refused_before_the_load() {
    let told = |text: &str| format!("{:#}", Template::parse::<Store>(text).unwrap_err());
    assert!(told("push 1").contains("the inputs are put, get, assert"));
    assert!(told("put a").contains("has no value"));
    assert!(told("get a b").contains("`b` is an extra argument"));
    assert!(told("get $kee").contains("use $key, $next"));
    assert!(told(r#"{"Got":1}"#).contains("is not an input of the system"));
}
