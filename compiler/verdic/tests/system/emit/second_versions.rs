//! What `verdic emit` writes for an edited program, and beside other crates.

use crate::{Folder, verdic};

const TILL: &str = "system Till(rate: int = 2, limit: int = 9) {
  node Prices {
    on call Quote: int { 7 }
  }
  node Desk {
    input Sell(count: int) | Ask
    output Total(n: int)
    durable state sold: int = 0
    durable state earned: int = 0
    on input Sell(count) {
      let units = count * rate
      let price = await Prices.Quote
      sold += units
      earned += price
    }
    on input Ask { output Total(await Prices.Quote) }
  }
  invariant small: Desk.sold <= limit
}
";

const TANK: &str = "system Tank {
  node Gauge {
    input Draw
    output Level(n: int)
    state level: int = 10
    on input Draw { level -= 1; output Level(level) }
  }
}
";

/// Emits a system into the folder `to`, and returns what went to standard error.
fn emit(folder: &Folder, program: &str, system: &str, to: &str, from: Option<&str>) -> String {
    let file = folder.file("a.verdi", program);
    let out = folder.path(to);
    let from = from.map(|from| folder.path(from));
    let mut args = vec!["emit", &file, "--system", system, "--out", &out];
    args.extend(from.iter().flat_map(|from| ["--upgrade-from", from]));

    let ended = verdic(&args);
    assert_eq!(ended.code, 0, "{}", ended.err);
    ended.err
}

fn constant(folder: &Folder, of: &str, name: &str) -> String {
    let system = folder.read(&format!("{of}/src/system.rs"));
    let (_, rest) = system.split_once(&format!("const {name}:")).expect("it is emitted");
    rest.split(['=', ';']).nth(1).unwrap_or_default().trim().to_owned()
}

#[test]
fn handlers_differ_only_if_a_journal_would() {
    let folder = Folder::new();
    let handlers = |program: &str| {
        emit(&folder, program, "Till", "till", None);
        constant(&folder, "till", "HANDLERS")
    };
    let first = handlers(TILL);

    for (from, to, differs) in [
        ("system Till", "// A comment.\nsystem Till", false),
        ("units", "pieces", false),
        ("= 9", "= 8", false),
        ("on input Ask", "ghost state last: Option<int> = None\non input Ask", false),
        ("= 2", "= 3", true),
        ("+= price", "+= units", true),
        ("earned", "gained", true),
        ("sold: int = 0", "sold: int = 1", true),
        ("Prices", "Rates", true),
    ] {
        assert_eq!(handlers(&TILL.replace(from, to)) != first, differs, "{to}");
    }
}

#[test]
fn nodes_and_clients_compare_only_what_travels() {
    let folder = Folder::new();
    let wire = |program: &str| {
        emit(&folder, program, "Till", "till", None);
        constant(&folder, "till", "WIRE")
    };
    let first = wire(TILL);

    assert_eq!(wire(&TILL.replace("units", "pieces").replace("earned", "gained")), first);
    assert_ne!(wire(&TILL.replace("| Ask", "| Ask | Close")), first);
    assert_ne!(wire(&TILL.replace("Prices", "Rates")), first);

    // These constructors have the names of types that do not travel.
    let named = TILL.replace("| Ask", "| Ask | Wait | Timer");
    let edited = named.replace("on input Ask {", "\non input Ask { sleep 1s;");
    assert_eq!(wire(&edited), wire(&named));

    let nested =
        format!("type Coin = Small | Large\n{}", TILL.replace("| Ask", "| Ask | Pay(coins: List<Coin>)"));
    assert_ne!(wire(&nested.replace("Large", "Large | Huge")), wire(&nested));
}

#[test]
fn an_overwritten_crate_of_a_release_is_kept_for_an_upgrade() {
    let folder = Folder::new();
    let edited = TILL.replace("= 2", "= 3");
    emit(&folder, TILL, "Till", "till", None);
    assert!(!emit(&folder, TILL, "Till", "till", None).contains("the new program"));
    assert!(emit(&folder, &edited, "Till", "till", None).contains("stop its nodes cleanly"));

    let [library, system] = ["till/src/lib.rs", "till/src/system.rs"];
    folder.file(library, folder.read(library).replace("manifest.json", ""));
    folder.file(system, folder.read(system).replace("const HANDLERS", "const OTHER"));
    assert!(emit(&folder, TILL, "Till", "till", None).contains("--upgrade-from"));

    emit(&folder, TILL, "Till", "two", Some("till/replaced/2"));
    assert!(!emit(&folder, TILL, "Till", "two", Some("two")).contains("the new program"));
    let before = folder.read("two/src/before.rs");
    assert!(before.contains("const PREDECESSOR") && before.contains("RATE: i64 = 3"), "{before}");
    for name in ["PROTOCOL", "HANDLERS"] {
        assert_eq!(constant(&folder, "two", name), constant(&folder, "till", name));
    }
}

#[test]
fn an_upgrade_keeps_the_first_state() {
    let folder = Folder::new();
    let first_states = |program: &str, to: &str, from: Option<&str>| {
        emit(&folder, program, "raft(Tank)", to, from);
        constant(&folder, to, "FIRST_STATES").trim_end_matches(']').to_owned()
    };
    let first = first_states(TANK, "one", None);
    let fuller = TANK.replace("10", "500");
    assert_ne!(first_states(&fuller, "other", None), first);

    assert!(first_states(&fuller, "two", Some("one")).starts_with(&first));
    let functions = folder.read("two/src/functions.rs");
    assert!(functions.contains("logic_before::functions::s_init()"), "{functions}");

    let wider = fuller.replace("500", "500; state more: int = 1");
    assert!(first_states(&wider, "three", Some("one")).starts_with(&first));
    let succession = folder.read("three/src/succession.rs");
    assert!(succession.contains("continuing(&before::functions::s_init())"), "{succession}");

    let timed = TANK.replace("10", "10; timer drip every 1s; on timeout drip { level += 2 }");
    assert_ne!(
        first_states(&timed, "slow", None),
        first_states(&timed.replace("+= 2", "+= 3"), "fast", None)
    );
}

#[test]
fn a_crate_fits_the_workspace_around_it() {
    let folder = Folder::new();
    let manifest = |to: &str| {
        emit(&folder, TANK, "Tank", to, None);
        folder.read(&format!("{to}/Cargo.toml"))
    };
    folder
        .file("Cargo.toml", "[workspace]\nmembers = [\"crates/*\"]\n[dependencies]\nb = { path = \"b\" }\n");

    assert!(manifest("stranger").contains("[workspace]"));
    assert!(folder.read("stranger/runtime/Cargo.toml").contains("+stranger\""));
    assert!(folder.read("stranger/Cargo.lock").contains("+stranger\""));

    let first = manifest("crates/a");
    assert!(!first.contains("[workspace]") && !first.contains("package = "), "{first}");
    let second = manifest("b");
    assert!(!second.contains("[workspace]") && second.contains("package = \"verdi-runtime-b\""), "{second}");
    assert_eq!(manifest("crates/a"), first);
}

#[test]
fn the_fault_of_a_waiting_condition_goes_to_the_runtime() {
    let folder = Folder::new();
    let program = TANK.replace("level -= 1", "await until level + 1 > 5; level -= 1");
    emit(&folder, &program, "Tank", "tank", None);

    assert!(folder.read("tank/src/gauge.rs").contains("choices::condition("));
}

/// Emits [`TILL`] into the folder `to`.
fn emit_till(folder: &Folder, to: &str, flags: &[&str]) {
    let file = folder.file("a.verdi", TILL);
    let out = folder.path(to);
    let mut args = vec!["emit", &file, "--system", "reliable_durable(Till)", "--out", &out];
    args.extend_from_slice(flags);

    let ended = verdic(&args);
    assert_eq!(ended.code, 0, "{}", ended.err);
}

#[test]
fn a_member_with_extern_code_finds_its_runtime() {
    let folder = Folder::new();
    folder.file("Cargo.toml", "[workspace]\nmembers = [\"first\", \"kept\", \"fresh\"]\n");
    emit_till(&folder, "first", &[]);
    emit_till(&folder, "kept", &[]);

    for member in ["kept", "fresh"] {
        emit_till(&folder, member, &["--extern", "Prices"]);
        for path in ["Cargo.toml", "runtime/Cargo.toml"] {
            let manifest = folder.read(&format!("{member}/{path}"));
            assert!(manifest.contains(&format!("verdi-runtime-{member}")), "{manifest}");
        }
    }
}

#[test]
fn a_workspace_is_found_in_any_spelling_of_toml() {
    for (member, manifest) in [
        ("a#b", "\u{feff}[ workspace ]\r\nmembers = [\"a#b\"] # the only one\r\n"),
        ("old", "[workspace]\n[dev-dependencies]\n[dev_dependencies]\nold = { path = 'old' }"),
        ("crates/a/b-gen-1", "[workspace]\nmembers = ['crates/**/[a-z]-gen-*']"),
        ("kv", "[workspace.dependencies]\nkv.path = 'kv'\n[dependencies]\nkv.workspace = true"),
        ("dotted", "workspace.members = ['dotted']"),
        ("unix", "[workspace]\n[target.'cfg(unix)'.dev-dependencies.unix]\npath = 'unix'"),
    ] {
        let folder = Folder::new();
        folder.file("Cargo.toml", manifest);
        emit_till(&folder, member, &[]);
        let emitted = folder.read(&format!("{member}/Cargo.toml"));
        assert!(!emitted.contains("[workspace]") && !emitted.contains("[profile"), "{manifest}\n{emitted}");
    }
}

#[test]
fn a_crate_that_the_workspace_excludes_is_no_member() {
    let folder = Folder::new();
    folder.file(
        "Cargo.toml",
        r#"
        [package]
        exclude = ["crates/matched"]

        [workspace]
        members = ["crates/*", "emitted/listed"]
        exclude = ["crates/excluded", "./emitted/"]
        dependencies.unused.path = "unused"

        [dependencies]
        used = { path = "emitted/used" }
        "#,
    );

    for member in ["crates/matched", "emitted/listed"] {
        emit_till(&folder, member, &[]);
        let manifest = folder.read(&format!("{member}/Cargo.toml"));
        assert!(!manifest.contains("[workspace]"), "{manifest}");
    }

    emit_till(&folder, "unused", &[]);
    assert!(folder.read("unused/Cargo.toml").contains("[workspace]"));

    // A dependent crate finds the runtime by its usual name.
    for excluded in ["crates/excluded", "emitted/used"] {
        emit_till(&folder, excluded, &[]);
        let manifest = folder.read(&format!("{excluded}/Cargo.toml"));
        assert!(manifest.contains("[profile.release]") && !manifest.contains("package = "), "{manifest}");
    }
}

#[test]
fn the_lock_file_follows_the_runtime_and_keeps_the_rest() {
    let folder = Folder::new();
    emit_till(&folder, "one", &[]);
    let lock = format!("# Edited.\n{}", folder.read("one/Cargo.lock"));

    folder.file("one/Cargo.lock", lock.replace("+one", "").replace("verdi-runtime", "verdi-runtime-old"));
    emit_till(&folder, "one", &[]);
    assert_eq!(folder.read("one/Cargo.lock"), lock);

    emit_till(&folder, "two", &["--runtime", &folder.path("one/runtime")]);
    assert!(folder.read("two/Cargo.lock").contains("+one\""));
}
