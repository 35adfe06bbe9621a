//! Traffic that is easy to misread: the programs of `misleading.py`.

use super::stage::Stage;

const POSTGRES: &str = r#"is postgres "$PG""#;
const REDIS: &str = r#"is redis "$REDIS""#;

/// A node `Peer` that the processes of `App` call.
#[derive(Clone, Copy)]
struct Model<'m> {
    /// The declarations of the system.
    system: &'m str,
    claims: &'m str,
    /// Each kind of process, with its route and further rules.
    processes: &'m [(&'m str, &'m str, &'m str)],
    role: &'m str,
    rules: &'m str,
}

impl Model<'_> {
    #[track_caller]
    fn assert(self, stage: &Stage, options: &str, code: i32, parts: &[&str]) {
        let Self { system, claims, processes, role, rules } = self;
        let mut nodes = format!("node Peer {role} {{ {rules} }}");
        for (kind, route, rules) in processes {
            nodes += &format!(
                r#"
                node {kind} runs "python3 -S misleading.py {{port}}" {{
                  env DB = "{{Peer}}"; env REDIS = "{{Peer}}"; env API = "{{Peer}}"
                  start = "POST /{route}"
                  {rules}
                }}"#
            );
        }

        let imports =
            if system.contains("Database") { "use std.services.{Database, Isolation, Reply}" } else { "" };
        let text = format!(
            "{imports}\nsystem S {{ {system} }}\ncheck \"a\" S {{ under async\n{claims} }}\n\
             program \"a\" for S {{ {nodes} }}"
        );
        stage.folder.file("a.verdi", text);
        stage.assert(format!("a.verdi {options}").trim(), code, parts);
    }
}

fn stage_with_an_item() -> Stage {
    let stage = Stage::new().with_postgres(None);
    stage.postgres_tool("psql", "app", &["-c", "CREATE TABLE items AS SELECT 1 AS id, 0 AS n"]);
    stage
}

#[test]
#[ignore = "needs python, postgresql"]
fn only_a_response_shows_that_a_process_has_counted() {
    let system = "
        node Peer = Database<int, int>(ReadCommitted, initial: map[1: 0])
        node App[2] {
          output Redeemed
          state count: int = 0
          on start {
            let t = await Peer.Begin
            var is_found = await Peer.Read(t, 1) is Ok(Some(_))
            if is_found { await Peer.Delete(t, 1); count += 1 }
            await Peer.Commit(t)
            if is_found { output Redeemed }
          }
        }
        invariant once: sum(app.count for app in App) <= 1";
    let rules = r#"
        call Begin = "BEGIN"
        call Read = "SELECT n FROM items" { Ok(None) = "SELECT 0", Ok(Some(n)) = "SELECT 1 (n = {n})" }
        call Delete = "DELETE ..." { Ok(true) = "DELETE 1 ...", Ok(false) = "DELETE 0" }
        call Commit = "COMMIT" { true = "COMMIT" }
        state rows = "SELECT id, n FROM items""#;
    let model =
        Model { system, claims: "violates once", processes: &[("App", "redeem", "")], role: POSTGRES, rules };
    let stage = stage_with_an_item();

    let advice = "no compared response shows that the process went on to change `App.count`";
    model.assert(&stage, "", 3, &["? undecided once", advice, "add `output` rules"]);
    let processes = &[("App", "redeem", r#"output Redeemed = "200""#)];
    Model { processes, ..model }.assert(&stage, "", 1, &["✗ differs", "409"]);
}

#[test]
#[ignore = "needs python, postgresql"]
fn only_a_response_shows_that_a_process_has_reached_a_mark() {
    let system = "
        node Peer = Database<int, int>(ReadCommitted, initial: map[1: 0])
        node App[2] {
          state is_done: bool = false
          on start { if await Peer.Get(1) != None { await Peer.Remove(1); is_done := true } }
        }
        invariant once: !(App[0].is_done && App[1].is_done)";
    let rules = r#"
        call Get = "SELECT n FROM items" { None = "SELECT 0", Some(n) = "SELECT 1 (n = {n})" }
        call Remove = "DELETE ..." { true = "DELETE 1 ...", false = "DELETE 0" }
        state rows = "SELECT id, n FROM items""#;
    let model =
        Model { system, claims: "violates once", processes: &[("App", "take", "")], role: POSTGRES, rules };
    model.assert(&stage_with_an_item(), "", 3, &["? undecided once", "`App.is_done`", "add `output` rules"]);
}

#[test]
#[ignore = "needs python, redis"]
fn a_worker_starts_again_in_each_run() {
    let stage = Stage::new().with_redis();
    let model = r#"
system Jobs {
  node Queue { on call Ask {} }
  node Worker[2] { on start { await Queue.Ask } }
}
check "a" Jobs { under async }
program "a" for Jobs {
  node Worker runs "python3 -S -c 'import resp; resp.Connection().call(\"GET\", \"a\")'" { env REDIS = "{Queue}" }
  node Queue is redis "$REDIS" { call Ask = "GET a" }
}"#;
    stage.folder.file("a.verdi", model);

    let out = stage.assert("a.verdi", 0, &["agrees"]).out;
    let count = |unit: &str| -> u64 {
        let before = out.split_once(unit).unwrap().0;
        before.rsplit(' ').next().unwrap().parse().unwrap()
    };
    assert_eq!(count(" process starts"), 2 * count(" runs"), "{out}");
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_pattern_may_name_the_schema() {
    let system = "node Peer { on call Pay {} }\nnode App { on start { await Peer.Pay } }";
    let model =
        |rules| Model { system, claims: "", processes: &[("App", "prefix", "")], role: POSTGRES, rules };
    let stage = stage_with_an_item();

    model(r#"call Pay = "UPDATE public.items SET n = 1""#).assert(&stage, "", 0, &["agrees"]);
    let cause = "`UPDATE public.items SET n = 1` nearly matches the rule for Pay, but it lacks `other`";
    model(r#"call Pay = "UPDATE other.items SET n = 1""#).assert(&stage, "--patience 1", 3, &[cause]);
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_difference_names_the_statement_that_took_the_snapshot() {
    let system = "
        node Peer = Database<int, int>(RepeatableRead, initial: map[1: 0])
        node App[2] {
          on start {
            let t = await Peer.Begin
            if await Peer.Read(t, 1) is Ok(_) { await Peer.UpdateWhere(t, fn(_, _) { true }, fn(n) { n + 1 }) }
            await Peer.Commit(t)
          }
        }";
    let rules = r#"
        call Begin = "BEGIN"
        call Read = "SELECT n FROM items" { Ok(Some(n)) = "SELECT 1 (n = {n})" }
        call UpdateWhere = "UPDATE ..." { Ok(rows) = "UPDATE {rows}", Aborted = "ERROR 40001 ..." }
        call Commit = "COMMIT" { true = "COMMIT", false = "ROLLBACK" }"#;
    let model = Model { system, claims: "", processes: &[("App", "snapshot", "")], role: POSTGRES, rules };
    let cause = "likely cause: `SELECT set_config('…', '…', true)` of App[";
    model.assert(&stage_with_an_item(), "", 1, &["differs", cause, "took the snapshot"]);
}

#[test]
#[ignore = "needs python, redis"]
fn an_error_inside_a_transaction_is_an_error() {
    let system = "node Peer { on call Count {} }\nnode App { on start { await Peer.Count } }";
    let rules = r#"reset = "SET name text"; call Count = "MULTI; INCR name; EXEC""#;
    let model = Model { system, claims: "", processes: &[("App", "transaction", "")], role: REDIS, rules };
    model.assert(&Stage::new().with_redis(), "", 1, &["differs", "not an integer"]);
}

#[test]
#[ignore = "needs python, redis"]
fn a_reply_with_several_values_is_a_list() {
    let system = r#"node Peer { on call Read: List<string> { ["a b", "c"] } }
                    node App { on start { await Peer.Read } }"#;
    let rules = r#"reset = "DEL names"; reset = "RPUSH names 'a b' c"
                   call Read = "LRANGE names 0 -1" { names = "{names}" }"#;
    let model = Model { system, claims: "", processes: &[("App", "read", "")], role: REDIS, rules };
    model.assert(&Stage::new().with_redis(), "", 0, &["agrees"]);
}

#[test]
#[ignore = "needs python"]
fn a_rule_may_name_a_secret_header() {
    let system = "node Peer { on call List(_token: int) {} }\nnode App { on start { await Peer.List(7) } }";
    let rules = r#"call List(token) = "POST /orders authorization: Bearer {token};""#;
    let model = Model { system, claims: "", processes: &[("App", "bearer", "")], role: "is http", rules };
    model.assert(&Stage::new(), "", 0, &["agrees"]);
    Model { system: &system.replace('7', "8"), ..model }.assert(&Stage::new(), "", 1, &["differs"]);
}

#[test]
#[ignore = "needs python, redis"]
fn the_timeout_of_a_blocking_command_is_no_difference() {
    let system = "
        node Peer {
          state jobs: int = 0
          on call Count {}
          on call Push { jobs += 1 }
          on call Pop when jobs > 0 { jobs -= 1 }
        }
        node App { on start { await Peer.Count; await Peer.Push } }
        node Worker { on start { await Peer.Pop } }";
    let rules =
        r#"call Count = "INCR ..."; call Push = "LPUSH ..."; call Pop = "BRPOP ..." { _ = "[jobs, ...]" }"#;
    let processes = &[("App", "push", ""), ("Worker", "pop", "")];
    let model = Model { system, claims: "", processes, role: REDIS, rules };
    model.assert(&Stage::new().with_redis(), "", 3, &["undecided", "the timeout of Pop of Worker ended"]);
}

#[test]
#[ignore = "needs python, redis"]
fn a_cause_lists_every_held_request() {
    let system = "
        node Peer {
          on call Poll when false {}
          on call Save {}
          on call First {}
          on call Second {}
        }
        node App {
          proc poll() { await Peer.Poll }
          proc save() { await Peer.Save }
          on start { spawn poll(); spawn save(); await Peer.First; await Peer.Second }
        }";
    let rules = r#"call Poll = "BRPOP ..."; call Save = "SET ..."
                   call First = "GET first"; call Second = "GET second""#;
    let model = Model { system, claims: "", processes: &[("App", "held", "")], role: REDIS, rules };
    model.assert(&Stage::new().with_redis(), "--patience 1", 3, &["likely cause", "`BRPOP` or `SET`"]);
}
