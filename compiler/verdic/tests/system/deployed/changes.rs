//! Edits, rollbacks and lost disks, with real processes and the commands that an operator types.

use std::ops::Range;

use rustix::process::Signal;

use super::cluster::Cluster;

const JOBS: &str = "system Jobs(workers: int) {
  message Job(id: int)

  node Front {
    input Submit(id: int)

    durable state taken: int = 0

    on input Submit(id) when id >= 0 {
      taken += 1
      send Job(id) to Worker[id % workers]
    }
  }

  node Worker[workers] {
    input List
    output Ran(ids: Set<int>)

    durable state ran: Set<int> = set[]

    on message Job(id) { ran.insert(id) }
    on input List { output Ran(ran) }
  }
}";

const TILL: &str = "system Till {
  node Gateway {
    durable state charges: int = 0

    on call Charge: bool {
      charges += 1
      true
    }
  }

  node Shop {
    input Buy
    output Bought(is_paid: bool)

    durable state sold: int = 0

    on input Buy {
      sold += 1
      output Bought(await Gateway.Charge within 2s == Some(true))
    }
  }

  node Kiosk {
    input Ask
    output Told(is_new: bool)

    state is_new: bool = false

    on start { is_new := true }
    on input Ask { if await Gateway.Charge within 2s == Some(true) { output Told(is_new) } }
  }
}";

const TWO_WORKERS: [&str; 2] = ["--system", "reliable_durable(Jobs(2))"];

/// A running cluster of `Front` and two workers.
fn two_workers(name: &str) -> Cluster {
    let mut cluster = Cluster::new();
    cluster.build(name, JOBS, &TWO_WORKERS, |_| {});
    cluster.install(name);
    cluster.start(&[0, 1, 2]);
    cluster
}

fn submit(cluster: &Cluster, ids: Range<i64>) {
    for id in ids {
        assert_eq!(cluster.input(0, &format!(r#"{{"Submit":{{"id":{id}}}}}"#)), 202);
    }
}

#[track_caller]
fn await_jobs(cluster: &Cluster, node: u16, ids: &str) {
    cluster.await_output(node, r#""List""#, &format!(r#"{{"Ran":{{"ids":[{ids}]}}}}"#));
}

#[test]
#[ignore = "long"]
fn an_input_is_acknowledged_on_the_disk_or_declined_at_once() {
    let mut cluster = two_workers("acknowledging");
    assert_eq!(cluster.input(0, r#"{"Submit":{"id":-1}}"#), 503);
    assert_eq!(cluster.input(0, r#""List""#), 503);

    cluster.stop(&[0, 1, 2]);
    for id in 0..10 {
        cluster.launch(0, Signal::KILL);
        cluster.await_readiness(0, 200, "ready");
        submit(&cluster, 2 * id..2 * id + 1);
        cluster.stop(&[0]);
    }
    cluster.start(&[0, 1, 2]);
    await_jobs(&cluster, 1, "0,2,4,6,8,10,12,14,16,18");
}

#[test]
#[ignore = "long"]
fn a_removed_worker_is_named_counted_and_copied() {
    let mut cluster = Cluster::new();
    cluster.build("three_workers", JOBS, &["--system", "reliable_durable(Jobs(3))"], |_| {});
    cluster.build("two_workers", JOBS, &TWO_WORKERS, |_| {});
    cluster.install("three_workers");
    cluster.start(&[0, 1, 2, 3]);
    submit(&cluster, 0..6);
    await_jobs(&cluster, 3, "2,5");
    cluster.stop(&[3]);
    submit(&cluster, 8..9);
    cluster.stop(&[0, 1, 2]);

    // The front has a counter and an undelivered job for the worker.
    cluster.install("two_workers");
    let refusal = cluster.run(&["migrate"]).err;
    assert!(refusal.contains("To give up 2 values, run `migrate --discard 'Worker[2]'`"), "{refusal}");
    let refusal = cluster.run(&["migrate", "--discard", "Worker[2]", "--discard", "Front.next"]).err;
    assert!(refusal.contains("a transformer needs it"), "{refusal}");

    let report = cluster.succeed(&["migrate", "--discard", "Worker[2]"]);
    assert!(
        report.contains("Front: migrated; discarded 2 values of `Worker[2]`; the earlier files are in"),
        "{report}"
    );
    assert!(cluster.folder.read("data/front/before-migration-1/identity").contains("Jobs(3)"));

    cluster.start(&[0, 1, 2]);
    submit(&cluster, 10..14);
    await_jobs(&cluster, 1, "0,3,10,12");
    await_jobs(&cluster, 2, "1,4,11,13");
}

#[test]
#[ignore = "long"]
fn lost_nodes_are_replaced_and_messages_flow_again() {
    let mut cluster = two_workers("replaced");
    submit(&cluster, 0..4);
    await_jobs(&cluster, 1, "0,2");
    await_jobs(&cluster, 2, "1,3");
    cluster.stop(&[1]);
    assert!(cluster.run(&["replace", "Worker[0]"]).err.contains("has data"));

    cluster.remove_data("worker-0");
    submit(&cluster, 4..6);
    cluster.launch(1, Signal::TERM);
    cluster.await_readiness(1, 503, "`replace 'Worker[0]'`");
    cluster.stop(&[1]);
    let report = cluster.succeed(&["replace", "Worker[0]"]);
    assert!(report.contains("Lost: the values of `ran`."), "{report}");
    cluster.start(&[1]);
    await_jobs(&cluster, 1, "4");

    // The sender and a receiver are lost, and the survivor is stopped.
    await_jobs(&cluster, 2, "1,3,5");
    cluster.stop(&[0, 1, 2]);
    cluster.remove_data("front");
    cluster.remove_data("worker-0");
    assert!(cluster.run(&["replace", "Front"]).err.contains("`--also-lost 'Worker[0]'`"));
    cluster.succeed(&["replace", "Front", "--also-lost", "Worker[0]"]);
    cluster.succeed(&["replace", "Worker[0]"]);

    cluster.start(&[0, 1, 2]);
    submit(&cluster, 6..8);
    await_jobs(&cluster, 1, "6");
    await_jobs(&cluster, 2, "1,3,5,7");
}

#[test]
#[ignore = "long"]
fn a_program_goes_back_after_a_failing_timer_or_a_kill() {
    let mut cluster = two_workers("reverted");
    let timer = "durable state added: int = 5\ntimer tick every 3s\non timeout tick { assert false }\n";
    let edited =
        JOBS.replace("taken", "count").replace("    on input Submit", &format!("{timer}on input Submit"));
    let earlier = cluster.folder.path("reverted");
    let upgrade = ["--upgrade-from", &earlier, "--rename", "Front.taken=count"];
    cluster.build("failing", &edited, &[&TWO_WORKERS[..], &upgrade].concat(), |_| {});

    submit(&cluster, 0..2);
    cluster.stop(&[0]);
    cluster.install("failing");
    assert_eq!(cluster.run(&["serve", "Front"]).code, 3);
    cluster.install("reverted");
    cluster.start(&[0]);
    submit(&cluster, 2..4);
    await_jobs(&cluster, 1, "0,2");

    cluster.stop(&[1]);
    cluster.install("failing");
    cluster.launch(1, Signal::KILL);
    submit(&cluster, 4..5);
    await_jobs(&cluster, 1, "0,2,4");
    cluster.stop(&[1]);
    cluster.succeed(&["migrate", "--back", "--node", "Worker[0]"]);
    cluster.install("reverted");
    cluster.start(&[1]);
    await_jobs(&cluster, 1, "0,2,4");
    assert!(cluster.succeed(&["status"]).contains("taken 5"));
}

#[test]
#[ignore = "long"]
fn only_the_node_with_another_program_is_not_ready() {
    let volatile = JOBS.replace("durable ", "");
    for (name, source) in [("durable_jobs", JOBS), ("volatile_jobs", &volatile)] {
        let other = format!("other_{name}");
        let mut cluster = Cluster::new();
        cluster.build(name, source, &["--system", "Jobs(2)"], |_| {});
        cluster.build(
            &other,
            &source.replace("input List", "input Ping | List").replace("on input Ping | ", "on input "),
            &["--system", "Jobs(2)"],
            |_| {},
        );
        cluster.install(name);
        cluster.start(&[0, 1, 2]);

        cluster.stop(&[0]);
        cluster.install(&other);
        cluster.launch(0, Signal::TERM);
        cluster.await_readiness(0, 503, "Refused by Worker[0], Worker[1]");
        cluster.await_readiness(1, 200, "ready");

        cluster.stop(&[1]);
        cluster.start(&[1]);
        cluster.await_readiness(0, 200, "ready");
        cluster.await_readiness(2, 503, "Refused by Front, Worker[0]");
    }
}

#[test]
#[ignore = "long"]
fn nodes_that_store_nothing_start_with_any_folder() {
    let mut cluster = Cluster::new();
    for (name, source) in [("till", TILL.to_owned()), ("edited_till", TILL.replace("charges", "captures"))] {
        cluster.build(name, &source, &["--system", "Till", "--extern", "Gateway"], |folder| {
            let stub = format!("{name}/src/externs/gateway.rs");
            folder.file(
                &stub,
                folder.read(&stub).replace(r#"Err("it is not implemented".into())"#, "Ok(true)"),
            );
        });
    }
    let buy = |cluster: &Cluster| cluster.await_output(1, r#""Buy""#, r#"{"Bought":{"is_paid":true}}"#);
    cluster.install("till");
    cluster.start(&[0, 1, 2]);
    cluster.await_output(2, r#""Ask""#, r#"{"Told":{"is_new":true}}"#);

    // A node that comes back has rebooted.
    cluster.stop(&[0, 2]);
    cluster.remove_data("gateway");
    cluster.remove_data("kiosk");
    cluster.launch(0, Signal::KILL);
    cluster.start(&[2]);
    cluster.await_output(2, r#""Ask""#, r#"{"Told":{"is_new":false}}"#);
    buy(&cluster);

    cluster.stop(&[0]);
    cluster.install("edited_till");
    cluster.start(&[0]);
    buy(&cluster);

    cluster.install("till");
    cluster.succeed(&["backup", "partial", "--without", "Gateway"]);
    cluster.stop(&[0, 1, 2]);
    cluster.remove_data("");
    assert!(cluster.succeed(&["restore", "partial"]).contains("starts with an empty folder"));
    cluster.start(&[0, 1, 2]);
    buy(&cluster);
}
