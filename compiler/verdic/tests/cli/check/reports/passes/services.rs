use crate::{Folder, verdic};

#[test]
fn connections_that_no_client_uses_add_no_worlds() {
    let worlds = |connections: u32| {
        let text = format!(
            "use std.services.{{Database, Isolation}}
             system Sweeping {{
               node Db = Database<int, int>(ReadCommitted, connections: {connections}, initial: map[1: 0, 2: 1])
               node Sweeper[3] {{
                 on start {{
                   loop {{
                     let t = await Db.Begin
                     await Db.DeleteWhere(t, fn(_, life) {{ life == 0 }})
                     await Db.Commit(t)
                   }}
                 }}
               }}
               invariant keeps_new: 2 in Db.rows
             }}
             check \"sweeps\" Sweeping {{ under timed }}"
        );
        let folder = Folder::new();
        let report = verdic(&["check", &folder.file("a.verdi", text)]).out;
        assert!(report.contains("exhaustive"), "{report}");
        report.lines().find(|line| line.contains(" worlds ")).expect("it counts them").to_owned()
    };

    assert_eq!(worlds(1), worlds(10));
}

#[test]
fn emit_warns_that_a_caller_must_restart_to_be_noticed() {
    let text = "system Presence {
      node Server {
        state online: Set<Node> = set[]
        on call Hello from c { if !is_down(c) { online.insert(c) } }
        on down c { online.remove(c) }
      }
      node Client { on start { await Server.Hello } }
    }";
    let folder = Folder::new();
    let file = folder.file("a.verdi", text);
    let emitted =
        verdic(&["emit", &file, "--system", "Presence", "--out", &file.replace("a.verdi", "presence")]);
    assert!(emitted.err.contains("V0767"), "{}", emitted.err);
}
