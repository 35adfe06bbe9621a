//! Answers that are maps, like those of `UpdateWhere` in the library's `Database`.

use super::stage::Stage;

#[test]
#[ignore = "needs python"]
fn a_map_matches_the_number_of_its_entries() {
    let stage = Stage::new();
    stage.assert("maps.verdi --check single", 0, &["agrees"]);
    stage.assert("maps.verdi --check none", 1, &["differs", "200 1"]);
}
