//! An invariant on `packets.queued()` gets no verdict under a network without queues.

use crate::{Ended, Folder, verdic};

fn run(command: &str, check: &str, flags: &[&str]) -> Ended {
    let text = format!(
        "system Notes {{
           message Note(number: int)
           node Desk {{
             state last: int = 0
             on start {{ send Note(1) to self; send Note(2) to self }}
             on message Note(number) {{ last := number }}
           }}
           invariant is_first: forall (p, ahead) in packets.queued(): p.body == Note(1) ==> ahead.is_empty()
           invariant is_small: Desk.last <= 2
         }}
         {check}"
    );
    let folder = Folder::new();
    verdic(&[&[command, &folder.file("a.verdi", text)], flags].concat())
}

#[test]
fn the_network_that_a_check_runs_under_counts() {
    let refused = run("check", "check \"c\" Notes { under sync }", &["--under", "async"]);
    assert!(refused.code == 2 && refused.err.contains("V0613"), "{}", refused.err);
    assert_eq!(run("check", "check \"c\" Notes { under async }", &["--under", "sync"]).code, 0);
}

#[test]
fn a_ladder_decides_the_other_claims() {
    for claims in ["", "holds is_first, is_small", "holds is_first"] {
        let ended = run("check", &format!("check \"c\" Notes {{ under sync; {claims} }}"), &["--ladder"]);
        assert_eq!(ended.code, 3, "{}{}", ended.out, ended.err);
        assert!(
            ended.says("not decided under async, flaky, busy, crash (it reads the order"),
            "{}",
            ended.out
        );
        assert_eq!(ended.says("is_small: holds"), claims != "holds is_first", "{}", ended.out);
    }
}

#[test]
fn a_run_without_a_check_leaves_it_out() {
    let ended = run("run", "", &[]);
    assert!(ended.code == 0 && ended.says("`is_first` is not checked"), "{}{}", ended.out, ended.err);

    let ended = run("run", "", &["--under", "sync"]);
    assert!(ended.code == 0 && !ended.says("not checked"), "{}{}", ended.out, ended.err);
}
