//! `--record`, from a model with empty nodes to rules that agree.

use super::stage::Stage;

/// The finished model of `recorded.py`. It places one more order than a recording does.
const MODEL: &str = r#"
system Shop {
  node Web {
    input Order
    state orders: int = 0
    state is_busy: bool = false
    on input Order when !is_busy {
      is_busy := true
      orders += 1
      let id = await Db.Create(orders)
      let _ = await Db.Add(id)
      await Db.Assign(id)
      let ticket = await Cache.Next
      await Cache.Put(ticket, orders)
      await Cache.Remove(ticket, orders)
      await Mail.Thank(id)
      is_busy := false
    }
  }
  node Db {
    on call Create(key: int): int { key + 10 }
    on call Add(id: int): int { id + 10 }
    on call Assign(_id: int) {}
  }
  node Cache {
    state tickets: int = 30
    on call Next: int { tickets += 1; tickets }
    on call Put(_ticket: int, _key: int) {}
    on call Remove(_ticket: int, _key: int) {}
  }
  node Mail { on call Thank(_id: int) {} }
}

check "orders" Shop { under async; bound input <= 3 }
"#;

/// The calls of [`MODEL`], in order.
const CALLS: [(&str, &str); 7] = [
    ("Db", "Create"),
    ("Db", "Add"),
    ("Db", "Assign"),
    ("Cache", "Next"),
    ("Cache", "Put"),
    ("Cache", "Remove"),
    ("Mail", "Thank"),
];

/// The finished model, and its program with the drafts of a recording.
fn pasted(stage: &Stage, recording: &str) -> String {
    let start = stage.folder.read("recorded.verdi");
    let mut text = format!("{MODEL}{}", &start[start.find("program ").expect("it has one")..]);
    for (draft, (node, call)) in recording.lines().filter(|line| line.starts_with("call ")).zip(CALLS) {
        let mark = format!("// rules of {node}");
        let rule = draft.replace("call _", &format!("call {call}"));
        text = text.replace(&mark, &format!("{rule}\n{mark}"));
    }
    text
}

#[test]
#[ignore = "needs python, postgresql, redis"]
fn drafts_name_generated_values_and_agree_when_pasted() {
    let stage = Stage::new().with_postgres(None).with_redis();

    let of_empty_nodes = stage.assert(
        "recorded.verdi --record",
        0,
        &[
            "call _(key) = \"INSERT INTO orders (key = '{#key}', user_id = 1, at = '...') RETURNING id\"",
            "{ order_id = \"INSERT 1 (id = {#order_id})\" } // from Web[0]",
            "(order_id = {#order_id}, n = 1) RETURNING id\" { item_id =",
            "SET user_id = 1 WHERE id = {#order_id}",
            "\"INCR tickets\" { number = \"{#number}\" }",
            "' 1 ticket:{#number} {#key}\"",
            "POST /orders/{#order_id}",
            "output _(order_id) =",
        ],
    );
    assert!(of_empty_nodes.out.lines().all(|line| line.len() < 300), "{}", of_empty_nodes.out);
    stage.folder.file("pasted.verdi", pasted(&stage, &of_empty_nodes.out));
    stage.assert("pasted.verdi", 0, &["✓ agrees"]);

    stage.folder.file("pasted.verdi", pasted(&stage, ""));
    let of_calls = stage.assert("pasted.verdi --record", 0, &["call Remove = ", "with names:"]);
    stage.folder.file("pasted.verdi", pasted(&stage, &of_calls.out));
    stage.assert("pasted.verdi", 0, &["✓ agrees"]);
}

#[test]
#[ignore = "needs python"]
fn empty_workers_are_recorded_even_if_one_starts_late() {
    let stage = Stage::new();
    let model = r#"
system Jobs {
  node Worker[2] {}
  node Mail {}
}

program "worker" for Jobs {
  node Worker runs "python3 -S worker.py {Mail} {index}" {}
  node Mail is http {}
}
"#;
    stage.folder.file(
        "worker.py",
        "import sys, time, web\ntime.sleep(2 * int(sys.argv[2]))\nweb.post(sys.argv[1], '/send')\n",
    );
    stage.folder.file("worker.verdi", model);
    stage.assert(
        "worker.verdi --record",
        0,
        &["call _ = \"POST /send\" { _ = \"200 {}\" } // from Worker[0], Worker[1]"],
    );
}
