//! The table of what goes with what: the book shows it, and each pair that it allows gives right verdicts.

mod model;

use model::Case;
use std::collections::BTreeMap;
use verdi_driver::report::Verdict;
use verdi_explore::{Feature, Plan};
use verdi_tests::{on_all_cores, root, run, shard_by};

/// The features that the book's table has a row for, with their names.
const ROWS: [(Feature, &str); 23] = [
    (Feature::RandomRuns, "random runs"),
    (Feature::Swarm, "`--swarm`"),
    (Feature::Disk, "`--disk`"),
    (Feature::Checkpoint, "checkpoints"),
    (Feature::Hosts, "`--hosts`"),
    (Feature::Zones, "zones"),
    (Feature::ZonesOnly, "`--zones only`"),
    (Feature::Abstract, "the abstract search"),
    (Feature::Rounds, "rounds"),
    (Feature::Symbolic, "the symbolic search"),
    (Feature::ReducedWaits, "lazy steps"),
    (Feature::EagerSteps, "eager steps"),
    (Feature::Pruning, "leaving out dead code"),
    (Feature::Slicing, "leaving out unread data"),
    (Feature::Symmetry, "symmetry"),
    (Feature::AutomaticSymmetry, "automatic symmetry"),
    (Feature::Ids, "swapping node ids"),
    (Feature::DomainValues, "swapping input values"),
    (Feature::Collapse, "`--collapse drops` or `duplicates`"),
    (Feature::CollapseIfSound, "leaving out drops and duplicates"),
    (Feature::DeadPackets, "`--collapse dead`"),
    (Feature::DeadPacketsIfWorthwhile, "skipping dead packets and futile steps"),
    (Feature::SecondTry, "restarting with `reduce`"),
];

/// The features that are only obstacles.
const OBSTACLES: [(Feature, &str); 21] = [
    (Feature::Liveness, "liveness"),
    (Feature::TimeHorizon, "liveness with `bound tick`"),
    (Feature::History, "`trace`"),
    (Feature::WorldRules, "rules that read the world"),
    (Feature::PacketContents, "claims about packets"),
    (Feature::OnlyRuns, "only `violates` and `reaches`"),
    (Feature::Deadlocks, "`deadlock free`"),
    (Feature::Waits, "waits"),
    (Feature::Tickets, "calls"),
    (Feature::Ordered, "`ordered`"),
    (Feature::Clocks, "`clocks`"),
    (Feature::EndlessTime, "`clocks` without `bound tick`"),
    (Feature::Skew, "`skew`"),
    (Feature::DepthBound, "`bound depth`"),
    (Feature::Beginning, "`from`"),
    (Feature::Refinement, "`refines`"),
    (Feature::Interpreter, "`--engine interp`"),
    (Feature::DepthFirst, "`--search dfs`"),
    (Feature::AllWorlds, "`--no-reduce`, `--count-all`"),
    (Feature::Coverage, "`--coverage`"),
    (Feature::WorldLimit, "`--max-worlds`"),
];

/// The features that no user sees, or that share the row of another.
const INTERNAL: [Feature; 4] = [Feature::FutileSteps, Feature::Columns, Feature::Words, Feature::MoreParents];

#[test]
fn the_book_has_the_table_of_the_code() {
    let names = BTreeMap::from_iter(ROWS.into_iter().chain(OBSTACLES));
    let exclusions = Plan::exclusions();
    for exclusion in &exclusions {
        let has_row = ROWS.iter().any(|(feature, _)| *feature == exclusion.feature);
        assert!(has_row || INTERNAL.contains(&exclusion.feature), "the book has no row for {exclusion:?}");
    }

    let mut table =
        "| Search or reduction | Is an error with | Is left out with |\n|---|---|---|\n".to_owned();
    for (feature, name) in ROWS {
        let [errors, others] = [true, false].map(|is_error| {
            let own = exclusions.iter().filter(|it| (it.feature, it.is_error) == (feature, is_error));
            Vec::from_iter(own.map(|it| names[&it.obstacle])).join(", ")
        });
        table += &format!("| {name} | {errors} | {others} |\n").replace("  ", " ");
    }

    let page = std::fs::read_to_string(root().join("spec/src/searching/combinations.md")).unwrap();
    assert!(page.contains(&format!("\n{table}\n")), "the page should have this table:\n{table}");
}

/// Checks the model with some features. Returns what is wrong, or else the notes.
fn check(features: &[Feature]) -> Result<String, String> {
    let folder = tempfile::tempdir().unwrap();
    let case = Case::new(features, folder.path());
    let checked = run::check_text(&case.text(), &case.options);

    // Zones leave the other claims to ticks.
    let is_left_to_ticks = |line: &String| case.has(Feature::Clocks) && line.contains("ends is inconclusive");
    let mut faults = checked.surprises();
    faults.retain(|line| !is_left_to_ticks(line));

    let rows = Vec::from_iter(checked.report.checks.iter().flat_map(|check| &check.rows));
    if !rows.iter().any(|row| row.verdict == Verdict::Violated && row.trace.is_some()) {
        faults.push("no run is shown".to_owned());
    }
    if !faults.is_empty() {
        return Err(format!("{features:?}: {}", faults.join("; ")));
    }

    let check = &checked.report.checks[0];
    Ok(format!("{:?} counts_zones: {}", check.notes, check.work.counts_zones))
}

#[test]
fn the_model_uses_each_search_and_reduction() {
    for (feature, sign) in [
        (Feature::Zones, "counts_zones: true"),
        (Feature::Abstract, "Piles"),
        (Feature::Symbolic, "Symbolic {"),
        (Feature::ReducedWaits, "ReducedWaits"),
        (Feature::Slicing, "Sliced {"),
        (Feature::Symmetry, "kinds: [\"Client\"]"),
        (Feature::Ids, "kinds: [\"Client\"]"),
        (Feature::DomainValues, "domains: [\"Buy.item\"]"),
        (Feature::Collapse, "DropsLeftOut"),
        (Feature::CollapseIfSound, "DropsLeftOut"),
        (Feature::DeadPackets, "DeadPackets"),
    ] {
        let notes = check(&[feature]).unwrap();
        assert!(notes.contains(sign), "{feature:?}: {notes}");
    }
}

#[test]
fn each_allowed_pair_shows_a_run_and_passes_a_claim() {
    let mut pairs = Vec::new();
    for (at, one) in model::FEATURES.iter().enumerate() {
        pairs.extend(model::FEATURES[..at].iter().map(|other| [*other, *one]).filter(model::is_allowed));
    }
    assert!(pairs.len() > 200, "{} pairs", pairs.len());

    let pairs = shard_by(pairs, |pair| format!("{pair:?}"));
    let results = on_all_cores(&pairs, |pair| check(pair));
    let faults = Vec::from_iter(results.into_iter().filter_map(Result::err));
    assert!(faults.is_empty(), "{} pairs fail:\n{}", faults.len(), faults.join("\n"));
}

#[test]
fn a_search_that_begins_again_keeps_its_folder() {
    let pairs = model::FEATURES.map(|other| [Feature::Disk, other]);
    for pair in pairs.into_iter().filter(model::is_allowed) {
        check(&pair).unwrap();
    }
}

#[test]
#[ignore = "long"]
fn a_short_run_is_shown_although_the_search_reaches_its_time_limit() {
    let folder = tempfile::tempdir().unwrap();
    let mut case = Case::new(&[Feature::Abstract, Feature::AllWorlds], folder.path());
    case.options.time = Some(std::time::Duration::from_secs(3));

    let checked = run::check_text(&case.text(), &case.options);
    let rows = &checked.report.checks[0].rows;
    assert_eq!([rows[0].verdict, rows[1].verdict], [Verdict::Inconclusive, Verdict::Violated]);
    assert!(rows[1].trace.is_some(), "{:?}", rows[1].reason);
}
