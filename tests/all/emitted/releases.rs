//! Today's programs open the folders and backups that the releases wrote, which are in `tests/data/releases`.

use super::as_earlier;
use super::judge::{MayRefuse, Reader, Source, Verdict};
use super::stored::{Executable, ProgramId, Programs, copy, emit, files_in, output_of};
use serde_json::{Value, json};
use std::fs;
use std::ops::RangeInclusive;
use std::path::Path;
use std::process::Command;
use tempfile::TempDir;
use verdi_driver::emission::Earlier;
use verdi_tests::{root, shard_by};

const LATEST: u32 = 6;
const FIRST_WITH_BACKUPS: u32 = 2;
const FIRST_WITH_CLEAN_STOPS: u32 = 5;
const FIRST_WITH_WAITS: u32 = 6;

/// The system that each program declares.
const SYSTEM: &str = "Stored";

/// The name of a program, and the releases whose data is opened.
type Case = (&'static str, RangeInclusive<u32>);

fn read_crate(folder: &Path) -> Earlier {
    let files = files_in(folder).into_iter();
    as_earlier(files.map(|(name, bytes)| (name, String::from_utf8(bytes).unwrap())).collect())
}

fn source_of(name: &str) -> String {
    fs::read_to_string(root().join(format!("tests/data/releases/{name}.verdi"))).unwrap()
}

fn unpack_archives() -> TempDir {
    let unpacked = tempfile::tempdir().unwrap();
    for release in 1..=LATEST {
        let archive = root().join(format!("tests/data/releases/release-{release}.tar.gz"));
        output_of(Command::new("tar").arg("-xzf").arg(archive).current_dir(unpacked.path())).unwrap();
    }
    unpacked
}

/// Lets a program open a copy of a folder, and run on with some inputs. Returns its report.
fn resume(executable: &Executable, program: ProgramId, original: &Path, inputs: &Value) -> Value {
    let scratch = tempfile::tempdir().unwrap();
    let folder = scratch.path().join("data");
    copy(original, &folder);
    fs::write(folder.join("inputs.json"), inputs.to_string()).unwrap();
    executable.run(program, &folder).unwrap().parse().unwrap()
}

fn open_stored_data(cases: &[Case]) {
    let unpacked = unpack_archives();
    let mut programs = Programs::new();
    let mut readers = Vec::new();
    for (name, releases) in cases {
        let text = source_of(name);
        let plain = programs.add(emit(&text, SYSTEM, None).unwrap(), "resume");

        for release in releases.clone() {
            let data = unpacked.path().join(format!("release-{release}/{name}"));
            let upgrade = emit(&text, SYSTEM, Some(&read_crate(&data.join("src"))));
            let upgrade = upgrade.unwrap_or_else(|error| panic!("{name} of release {release}: {error}"));
            let upgraded = programs.add(upgrade, "resume");

            // The library has changed since the earlier releases, and its services since all of them. No
            // release has recorded what its functions mean.
            let has_names = release >= 5 || release == 4 && *name == "machine";
            let is_known = has_names && ["plain", "machine"].contains(name);
            let directly = if is_known { MayRefuse::Never } else { MayRefuse::UntilUpgraded };
            for (mode, program, may_refuse) in
                [("plain", plain, directly), ("upgraded", upgraded, MayRefuse::Never)]
            {
                let reader = Reader { program, may_refuse, inputs: json!([["0", "Load"]]) };
                readers.push((format!("{name} of release {release}, {mode}"), release, data.clone(), reader));
            }
        }
    }

    let executable = programs.build();
    let mut faults = Vec::new();
    for (name, release, data, reader) in readers {
        let backup = (release >= FIRST_WITH_BACKUPS).then_some(Source::Backup);
        let stopped = (release >= FIRST_WITH_CLEAN_STOPS).then_some(Source::Stopped);
        for source in [Source::Log, Source::Snapshot].into_iter().chain(backup).chain(stopped) {
            match reader.judge(&executable, &data, source) {
                Ok(Verdict::Kept(outputs)) if outputs != [json!({ "Loaded": { "sum": 42 } })] => {
                    faults.push(format!("{name}, {source:?}: the outputs are {outputs:?}"));
                }
                Ok(_) => {}
                Err(fault) => faults.push(format!("{name}, {source:?}: {fault}")),
            }
        }
    }
    assert!(faults.is_empty(), "{} faults:\n{}", faults.len(), faults.join("\n"));
}

/// After the third release, `Broker` gained a field and kept its protocol, and `Watched` got a new one.
#[test]
fn durable_state_and_changed_services_of_releases_are_kept() {
    open_stored_data(&[("plain", 1..=LATEST), ("broker", 3..=3), ("watched", 3..=3)]);
}

#[test]
#[ignore = "long"]
fn all_services_and_machines_of_releases_are_kept() {
    let cases: [Case; 9] = [
        ("machine", 1..=LATEST),
        ("broker", 3..=LATEST),
        ("cache", 3..=LATEST),
        ("database", 3..=LATEST),
        ("object_store", 3..=LATEST),
        ("watched", 3..=LATEST),
        ("persistent_cache", 4..=LATEST),
        ("corrected", 4..=4),
        ("functions", 5..=LATEST),
    ];
    open_stored_data(&shard_by(cases, |case| case.0));
}

/// The program `functions`, with the same meaning and the branches of its `if` in the other order.
fn swapped_functions() -> String {
    let [large, small] = ["b + n }", "b + n * n / 2 }"];
    let swapped =
        source_of("functions").replace("n > 10", "n <= 10").replace(large, "LARGE").replace(small, large);
    swapped.replace("LARGE", small)
}

#[test]
fn functions_are_stored_under_the_names_that_a_release_knows_them_by() {
    let unpacked = unpack_archives();
    let earlier = read_crate(&unpacked.path().join("release-5/functions/src"));
    let stored_names = |text: &str| {
        let modules = emit(text, SYSTEM, Some(&earlier)).unwrap();
        let (_, system) = modules.into_iter().find(|(name, _)| name == "system.rs").unwrap();
        let names = system.split(".stored_as(\"").skip(1).filter_map(|rest| rest.split(['"', '#']).next());
        Vec::from_iter(names.map(str::to_owned))
    };

    assert!(stored_names(&source_of("functions")).is_empty());
    let mut swapped = stored_names(&swapped_functions());
    swapped.sort();
    assert_eq!(swapped, ["AppSaveChange", "AppSaveChange2"]);
    assert_eq!(stored_names(&source_of("functions").replace("b + n }", "b - n }")), ["AppSaveChange"]);
}

#[test]
#[ignore = "long"]
fn functions_that_a_release_has_stored_keep_their_meanings_in_swapped_branches() {
    let swapped = swapped_functions();
    let unpacked = unpack_archives();
    let data = unpacked.path().join("release-5/functions");
    let mut programs = Programs::new();
    let plain = programs.add(emit(&swapped, SYSTEM, None).unwrap(), "resume");
    let upgraded =
        programs.add(emit(&swapped, SYSTEM, Some(&read_crate(&data.join("src")))).unwrap(), "resume");
    let executable = programs.build();

    for source in ["log", "snapshot", "stopped", "backup"] {
        let report = |program| resume(&executable, program, &data.join(source), &json!([["0", "Load"]]));

        assert_eq!(report(upgraded)["outputs"], json!([{ "Loaded": { "sum": 42 } }]), "{source}");
        let refusal = report(plain)["outcomes"][0]["Refused"]["message"].to_string();
        assert!(refusal.contains("--upgrade-from"), "{source}: {refusal}");
    }
}

/// Requires that the stored handlers of a program still wait, and that each goes on once after the input
/// `Open`. They add their numbers to `sums` fields.
fn resume_waiting_handlers(name: &str, sums: usize) {
    let unpacked = unpack_archives();
    let text = source_of(name);
    let mut programs = Programs::new();
    let plain = programs.add(emit(&text, SYSTEM, None).unwrap(), "resume");
    let mut upgrades = Vec::new();
    for release in FIRST_WITH_WAITS..=LATEST {
        let data = unpacked.path().join(format!("release-{release}/{name}"));
        let modules = emit(&text, SYSTEM, Some(&read_crate(&data.join("src")))).unwrap();
        upgrades.push((data, programs.add(modules, "resume")));
    }

    let executable = programs.build();
    let inputs = json!([["0", "Load"], ["0", "Open"], ["0", "Load"]]);
    let loaded = |sum: i64| json!({ "Loaded": { "sums": vec![sum; sums] } });
    let expected = json!([loaded(0), loaded(42)]);
    for (data, upgraded) in upgrades {
        for source in ["log", "snapshot", "stopped", "backup"] {
            let folder = data.join(source);
            let report = resume(&executable, upgraded, &folder, &inputs);
            assert_eq!(report["outputs"], expected, "{}, upgraded: {report}", folder.display());

            // Only the handlers that wrote a journal can replay it.
            let report = resume(&executable, plain, &folder, &inputs);
            let has_journal = ["log", "snapshot"].contains(&source);
            if !has_journal || report["outcomes"][0]["Refused"]["is_other_handlers"] != true {
                assert_eq!(report["outputs"], expected, "{}, plain: {report}", folder.display());
            }
        }
    }
}

#[test]
fn handlers_that_a_release_has_left_waiting_go_on() {
    resume_waiting_handlers("waiting", 3);
}

/// The upgrade rolls the transaction back, so the statements that wait for its lock go on.
#[test]
fn a_database_that_a_release_has_left_with_an_open_transaction_goes_on() {
    let unpacked = unpack_archives();
    let data = unpacked.path().join("release-6/open_transaction");
    let modules = emit(&source_of("open_transaction"), SYSTEM, Some(&read_crate(&data.join("src")))).unwrap();
    let mut programs = Programs::new();
    let upgraded = programs.add(modules, "resume");
    let executable = programs.build();

    for source in ["log", "snapshot", "stopped", "backup"] {
        let report =
            resume(&executable, upgraded, &data.join(source), &json!([["0", "Open"], ["0", "Load"]]));

        assert_eq!(report["outputs"], json!([{ "Loaded": { "sums": [42, 42] } }]), "{source}: {report}");
    }
}

#[test]
#[ignore = "long"]
fn handlers_at_the_only_wait_of_a_release_go_on() {
    resume_waiting_handlers("one_wait", 1);
}
