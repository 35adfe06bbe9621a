//! The book's `extern` machine, with the code that replaces it.

use super::{cargo, emit_crate, shared_target};
use crate::common::book::texts;
use crate::{Ended, Folder, verdic};

const PAGE: &str = "spec/src/deploying/own.md";

#[test]
#[ignore = "long"]
fn code_of_the_user_replaces_the_model() {
    let folder = Folder::new();
    let model = folder.file("seats.verdi", texts(PAGE, "verdi,name=seats").remove(0));
    let path = emit_crate(&folder, "booking", &[&model, "--system", "Booking"]);
    let test = |args: &[&str]| {
        let Ended { code, out, err } = cargo(&path, &[&["test"], args].concat());
        (code == 0, format!("{out}{err}"))
    };

    let (passed, told) = test(&[]);
    assert!(passed, "the model is not as itself: {told}");

    let own = texts(PAGE, "rust").remove(0);
    folder.file("booking/src/seats.rs", own.as_str());
    let (passed, told) = test(&[]);
    assert!(passed && told.contains("the_leader_answers_once_a_majority_knows ... ok"), "{told}");

    // Cargo has built the program for the crate's integration tests.
    let program = shared_target().join("debug/booking").display().to_string();
    let ended = verdic(&["replay", &model, "--binary", &program]);
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
    assert!(ended.out.contains("was not compared"), "{}", ended.out);

    let wrong = own.replace("self.people.remove(&seat);", "");
    assert_ne!(own, wrong);
    folder.file("booking/src/seats.rs", wrong);
    let (passed, told) = test(&["--test", "seats"]);
    assert!(!passed && told.contains("the model answers [Booked], but the code answers [Taken]"), "{told}");
    assert!(told.contains("  3. Book") && !told.contains("  4. "), "{told}");
}
