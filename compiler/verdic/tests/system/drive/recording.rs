//! `--record`: a whole model from an outline, and draft rules for a model that the user has begun.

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
    let outline = stage.folder.read("recorded.verdi");
    stage.folder.file("recorded.verdi", outline.replace("node Db {}", "node Db { state _rows: int = 0 }"));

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

/// Records an outline, and requires a model without warnings with which the program agrees.
#[track_caller]
fn recorded_model(stage: &Stage, line: &str, parts: &[&str]) -> String {
    let recorded = stage.assert(&format!("{line} --record"), 0, parts);
    assert!(!recorded.err.contains("warning"), "{}", recorded.err);
    let path = stage.folder.file("model.verdi", &recorded.out);
    assert_eq!(crate::verdic(&["check", &path, "--deny-warnings"]).code, 0, "{}", recorded.out);
    assert_eq!(crate::verdic(&["fmt", "--check", &path]).code, 0, "{}", recorded.out);
    stage.assert("model.verdi", 0, &["✓ agrees"]);
    recorded.out
}

#[test]
#[ignore = "needs python, postgresql, redis"]
fn an_outline_with_three_services_becomes_a_model_that_agrees() {
    let stage = Stage::new().with_postgres(None).with_redis();
    recorded_model(
        &stage,
        "recorded.verdi",
        &["await Db.InsertOrders", "await Cache.IncrTickets", "await Mail.PostOrders"],
    );
}

#[test]
#[ignore = "needs python, redis"]
fn a_recorded_model_depends_on_no_process_id_and_on_no_worker() {
    let stage = stage_of_skill();
    let pushes =
        stage.folder.read("coupon.py").replace("claim() else", "store.rpush('jobs', os.getpid()) else");
    stage.folder.file("web.py", pushes);
    stage.folder.file(
        "worker.py",
        "import os, redis\nstore = redis.Redis.from_url(os.environ['REDIS_URL'])\nwhile True: store.blpop('jobs', 1)\n",
    );
    let outline = r#"
system Jobs {
  node Web {}
  node Worker {}
  node Redis {}
}

program "jobs" for Jobs {
  node Web runs "python3 web.py {port}" {
    env REDIS_URL = "redis://{Redis}"
    start = "POST /push"
  }
  node Worker runs "python3 worker.py" { env REDIS_URL = "redis://{Redis}" }
  node Redis is redis "$REDIS_PORT" {}
}
"#;
    stage.folder.file("jobs.verdi", outline);
    recorded_model(
        &stage,
        "jobs.verdi",
        &["call RpushJobs = \"RPUSH jobs ...\"", "Not modelled, from Worker"],
    );
}

/// A stage with the example of the skill, and with the outline of the guide.
fn stage_of_skill() -> Stage {
    let mut stage = Stage::new();
    let port = stage.start_redis("");
    stage.set("REDIS_PORT", port.to_string());
    stage.copy("../../../skill/assets");

    let guide = crate::verdic(&["guide", "drive"]).out;
    let outline = guide.split("```").nth(1).and_then(|block| block.strip_prefix("text\n"));
    stage.folder.file("outline.verdi", outline.expect("the guide begins with an outline"));
    stage
}

#[test]
#[ignore = "needs python, redis"]
fn the_guide_leads_from_an_outline_to_a_confirmed_race() {
    let stage = stage_of_skill();
    let mut model =
        recorded_model(&stage, "outline.verdi", &["if exists_claimed_answer == 1 { output Conflict"]);
    for (recorded, completed) in [
        (
            "{ choose recorded in [0, 1]; recorded }",
            "{ if claimed { 1 } else { 0 } }\nstate claimed: bool = false",
        ),
        ("on call SetClaimed {}", "on call SetClaimed { claimed := true }"),
        ("      output Done", "granted += 1; output Done"),
        ("    input Claim\n", "input Claim; ghost state granted: int = 0\n"),
        ("  node Redis {", "invariant granted_once: Web.granted <= 1\nnode Redis {"),
        ("  bound packets <= 1", ""),
    ] {
        assert_eq!(model.matches(recorded).count(), 1, "{recorded} in {model}");
        model = model.replace(recorded, completed);
    }
    stage.folder.file("model.verdi", &model);
    stage.assert("model.verdi", 1, &["✗ confirmed granted_once"]);

    let read = "await Redis.ExistsClaimed";
    stage.folder.file(
        "model.verdi",
        model.replace("await Redis.SetClaimed", &format!("{read}; {read}; await Redis.SetClaimed")),
    );
    let rest = "the model's remaining calls: ExistsClaimed, ExistsClaimed, SetClaimed the program's remaining calls: SetClaimed";
    stage.assert("model.verdi", 1, &["✗ differs", rest]);
}

#[test]
#[ignore = "needs python, redis"]
fn the_example_of_the_skill_is_driven_from_its_folder() {
    let stage = stage_of_skill();
    assert_eq!(crate::verdic(&["new", "--skill", &stage.folder.path("skills")]).code, 0);
    stage.assert("skills", 0, &["✓ confirmed granted_once", "✓ agrees"]);
}

#[test]
#[ignore = "needs python, redis"]
fn a_refused_request_is_shown_without_the_values_of_variables() {
    let stage = stage_of_skill();
    let outline = stage.folder.read("outline.verdi");
    stage.folder.file("outline.verdi", outline.replace("POST /claim", "PUT /${KIND}/$KIND"));
    let shown = "No request reached Redis. Each request was refused: // PUT /${KIND}/$KIND → 501";
    stage.assert("KIND=spring outline.verdi --record", 0, &[shown, "only with braces"]);
    stage.assert("outline.verdi --record", 2, &["reads `KIND`, which is not set"]);
}

#[test]
#[ignore = "needs python, redis"]
fn a_recording_keeps_the_check_of_an_outline_as_a_comment() {
    let stage = stage_of_skill();
    let outline = stage.folder.read("outline.verdi");
    let system = outline.split("system ").nth(1).unwrap().split(' ').next().unwrap();
    stage.folder.file("outline.verdi", format!("{outline}\ncheck \"mine\" {system} {{\n  under async\n}}\n"));
    stage.assert(
        "outline.verdi --record",
        0,
        &["// check \"mine\"", "// under async", "check \"two requests\""],
    );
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

#[test]
#[ignore = "needs python"]
fn a_call_is_recorded_in_its_place_although_its_body_is_late_and_unread() {
    let server = r#"
import socket, sys, time, web
listener = socket.create_server(('127.0.0.1', int(sys.argv[1])))
while connection := listener.accept()[0]:
    if web.Message(connection.makefile('rb')).head:
        connection.sendall(b'HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\nconnection: close\r\n\r\n')
        time.sleep(0.1)
        connection.sendall(b'2\r\nok\r\n0\r\n\r\n')
"#;
    let client = r#"
import sys, web
def notify(_):
    web.send(sys.argv[2], '/send').recv(1000)
    return 200, ''
web.serve({'/notify': notify})
"#;
    let outline = r#"
system Notices {
  node Web { input Notify }
  node Mail {}
}

program "notices" for Notices {
  node Web runs "python3 -S client.py {port} {Mail}" { input Notify = "POST /notify" }
  node Mail is http "$MAIL" {}
}
"#;

    let mut stage = Stage::new();
    for (name, text) in [("server.py", server), ("client.py", client), ("outline.verdi", outline)] {
        stage.folder.file(name, text);
    }
    let port = stage.serve(stage.program("python3").args(["-S", "server.py"]));
    stage.set("MAIL", port.to_string());
    recorded_model(&stage, "outline.verdi", &["await Mail.PostSend"]);
}
