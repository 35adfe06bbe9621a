//! `verdic worker`. The module `hosts` of `system` tests its failures.

use crate::common::workers::{Worker, hosts};
use crate::{Folder, verdic};

#[test]
fn a_worker_takes_part_in_a_search() {
    let folder = Folder::new();
    let mut worker = Worker::start(&folder, "127.0.0.1:0");
    let hosts_file = hosts(&folder, &[&worker.address]);

    // A smaller search would not ask for help.
    let file = "tests/suite/peers/two_phase.verdi";
    let ended = verdic(&["check", file, "--check", "2pc(8)", "--symmetry", "off", "--hosts", &hosts_file]);
    assert!(ended.code == 0 && ended.says("1,745,408 worlds"), "{}{}", ended.out, ended.err);

    // Once the log has ended, a missing line fails the test instead of blocking it.
    worker.process.kill().expect("the worker runs");
    worker.line_with("searching");
}
