//! The book's saga, which calls an HTTP service and is killed halfway through an order.

use std::net::TcpStream;
use std::process::Command;

use rustix::process::Signal;

use super::cluster::Cluster;
use super::{cargo, emit_crate, shared_target};
use crate::common::book::{shell, texts};
use crate::ports::free_ports;
use crate::servers::{PATIENCE, Server, free_port};
use crate::{Ended, Folder};

const PAGE: &str = "spec/src/deploying/extern.md";

#[test]
fn a_saga_that_is_killed_halfway_undoes_its_calls_and_repeats_none() {
    let saga = Saga::build();
    let printed = texts(PAGE, "text,deployed");
    let mut service = saga.start_service();

    // A simulation runs the model.
    succeed(&mut saga.program(&["simulate", "--seeds", "1", "--faults", "none"]));
    assert_eq!(saga.requests(), "");

    succeed(&mut saga.program(&["init", "--port", &free_ports(9).to_string()]));
    let serve = |node| Server::start(&mut saga.program(&["serve", node]), Signal::KILL);
    let mut nodes = ["Shop", "Bank", "Warehouse"].map(serve);
    nodes[0].connect(|| saga.is_ready().then_some(()));

    succeed(&mut saga.program(&["order", "--node", "Shop", "--timeout", &PATIENCE.as_secs().to_string()]));
    service.connect(|| (saga.requests() == printed[0]).then_some(()));

    // The bank's call blocks, but its node serves operators. A backup is refused if the host stalls.
    let status = nodes[1].connect(|| Some(saga.status()).filter(|it| it.matches("takes part").count() == 3));
    assert!(status.contains("status Running") && !status.contains("undone"), "{status}");
    nodes[1].connect(|| (run(&mut saga.program(&["backup", "halfway"])).code == 0).then_some(()));

    drop(nodes);
    let mut restarted = Server::start(&mut saga.program(&["up"]), Signal::INT);
    restarted.connect(|| saga.status().contains("status Cancelled").then_some(()));

    // On a slow host, the shop repeats a compensation.
    let requests = saga.requests();
    let later = requests.strip_prefix(printed[0].as_str()).expect("the service only appends");
    assert!(printed[1].lines().all(|line| later.contains(line)) && !later.contains("/do"), "{requests}");
}

const TILL: &str = "system Till {
  node Shop {
    input Buy
    output Paid | Late
    on input Buy {
      if await Bank.Charge within 1s == Some(true) { output Paid } else { output Late }
    }
  }
  node Bank {
    on call Charge: bool { true }
  }
}";

/// The stub of `Bank` fails every call, so only the model lets a customer pay.
#[test]
#[ignore = "long"]
fn a_torture_runs_the_model_of_an_extern_node() {
    for (name, system) in
        [("tortured_till", "Till"), ("tortured_logged_till", "reliable_durable(logged(Till))")]
    {
        let mut cluster = Cluster::new();
        cluster.build(name, TILL, &["--system", system, "--extern", "Bank"], |_| {});
        cluster.install(name);

        cluster.succeed(&["torture", "--minutes", "0.01", "--seed", "9", "buy"]);
        assert!(cluster.folder.read("torture/history.jsonl").contains("Paid"), "{system}");
    }
}

/// The folder in which the page is followed.
struct Saga {
    folder: Folder,
    service_port: u16,
}

impl Saga {
    fn build() -> Self {
        let folder = Folder::new();
        succeed(&mut shell(&texts(PAGE, "sh")[0], folder.0.path()));
        let model = folder.path("orders.verdi");
        let path = emit_crate(&folder, "orders", &[&model, "--extern", "Bank", "--extern", "Warehouse"]);

        // Each stub moves into a submodule, so that one build compiles it as well.
        for (kind, code) in ["Bank", "Warehouse"].into_iter().zip(texts(PAGE, "rust")) {
            let file = format!("orders/src/externs/{}.rs", kind.to_lowercase());
            let stub = folder.read(&file).replace("impl super::", "impl crate::externs::");
            folder.file(&file, format!("{code}\npub mod stub {{\n{stub}}}\n"));
        }

        // Cargo builds the program for the crate's integration tests.
        let Ended { code, out, err } = cargo(&path, &["test", "--test", "model_tests"]);
        assert_eq!(code, 0, "{out}{err}");
        Self { folder, service_port: free_port() }
    }

    fn start_service(&self) -> Server {
        self.folder.file("service.py", &texts(PAGE, "python")[0]);
        let mut command = shell("exec python3 service.py > requests", self.folder.0.path());
        let mut service =
            Server::start(command.env("SERVICE_PORT", self.service_port.to_string()), Signal::KILL);
        service.connect(|| TcpStream::connect(("127.0.0.1", self.service_port)).ok());
        service
    }

    /// What the service has printed.
    fn requests(&self) -> String {
        self.folder.read("requests")
    }

    fn program(&self, args: &[&str]) -> Command {
        let mut command = Command::new(shared_target().join("debug/orders"));
        command
            .args(args)
            .current_dir(self.folder.0.path())
            .env("SERVICE_PORT", self.service_port.to_string());
        command
    }

    fn status(&self) -> String {
        run(&mut self.program(&["status"])).out
    }

    fn is_ready(&self) -> bool {
        let status = self.status();
        ["takes part", "connected 2"].into_iter().all(|phrase| status.matches(phrase).count() == 3)
    }
}

fn run(command: &mut Command) -> Ended {
    command.output().expect("the program exists").into()
}

fn succeed(command: &mut Command) {
    let Ended { code, out, err } = run(command);
    assert_eq!(code, 0, "{command:?}\n{out}{err}");
}
