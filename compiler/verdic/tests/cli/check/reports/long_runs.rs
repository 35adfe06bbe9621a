//! The repeated rounds of long runs are folded.

use crate::{Folder, verdic};

/// Step 101 adds more than the others.
const COUNT: &str = r#"system Count {
  node Counter {
    input Add
    state total: int = 0

    on input Add { total += if total == 100 { 7 } else { 1 } }
  }

  invariant small: Counter.total < 200
}

check "count" Count {
  under async
  violates small
}
"#;

/// Two activities with different periods, and a list that grows.
const BEATS: &str = r#"system Beats {
  message Beat(n: int)

  node Leader {
    state sent: int = 0

    on start {
      loop {
        sleep 2s
        sent += 1
        send Beat(sent) to Follower
      }
    }
  }

  node Follower {
    state seen: List<int> = []
    state sweeps: int = 0

    on message Beat(n) { seen := seen ++ [n] }

    on start {
      loop {
        sleep 7s
        sweeps += 1
      }
    }
  }

  invariant few: Leader.sent < 100
}

check "beats" Beats {
  under async
  clocks(delay: 1s, late: 0s)
  violates few
}
"#;

const FOLD: &str = "98 more rounds";

#[test]
fn a_fold_says_what_has_changed_and_ends_before_an_odd_step() {
    let folder = Folder::new();
    let file = folder.file("count.verdi", COUNT);

    let out = verdic(&["check", &file, "--show", "list"]).out;
    for text in ["steps 2 to 99: 98 more rounds of Add at Counter", "1 → 99", "100 → 107", "199 → 200"]
    {
        assert!(out.contains(text), "{text}: {out}");
    }
    assert!(out.lines().count() < 60, "{out}");

    let all = verdic(&["check", &file, "--all-steps"]).out;
    assert!(all.contains("50 → 51") && !all.contains(FOLD), "{all}");
}

#[test]
fn files_for_people_have_the_same_folds() {
    let folder = Folder::new();
    let file = folder.file("count.verdi", COUNT);
    let written = |flags: &[&str], name: &str| {
        let path = folder.path(name);
        verdic(&[&["check", file.as_str()][..], flags, &[path.as_str()][..]].concat());
        folder.read(name)
    };

    for (flag, name) in [("--chart", "run.svg"), ("--out", "run.mmd"), ("--out", "run.txt")] {
        assert!(written(&[flag], name).contains(FOLD), "{name}");
        assert!(!written(&["--all-steps", flag], name).contains(FOLD), "{name}");
    }
    assert!(written(&["--out"], "run.html").contains(FOLD));
    assert_eq!(written(&["--out"], "run.json").matches("input Add at Counter").count(), 194);
}

#[test]
fn interleaved_activities_share_a_fold() {
    let folder = Folder::new();
    let file = folder.file("beats.verdi", BEATS);

    let out = verdic(&["check", &file, "--width", "200", "--show", "list"]).out;
    for text in ["more rounds of sleep at Leader, ", " of sleep at Follower, in ", "Follower.seen (last of "]
    {
        assert!(out.contains(text), "{text}: {out}");
    }
    assert!(out.lines().count() < 300, "{out}");
}
