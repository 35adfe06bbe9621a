use super::*;
use std::fs;

/// The path of a file for one test.
fn path_for(name: &str) -> PathBuf {
    std::env::temp_dir().join(format!("verdi-{}-{name}.checkpoint", std::process::id()))
}

fn identity() -> SearchIdentity {
    vec![("program".into(), digest("a program")), ("order".into(), String::new())]
}

fn write(out: &mut WordWriter) -> io::Result<()> {
    out.word(3)?;
    out.bytes(b"the ids of parts")?;
    out.numbers(&[1, 2, 3])?;
    out.flags(&[true, false, true])?;
    out.numbers(&[])
}

#[test]
fn a_checkpoint_is_read_back() {
    let file = path_for("read");
    let mut checkpoints = Checkpoints::new(identity()).save_to(&file, Duration::ZERO);
    assert!(checkpoints.due());
    checkpoints.write(write);
    assert!(checkpoints.failure().is_none(), "{:?}", checkpoints.failure());
    let mut checkpoints = Checkpoints::new(identity()).resume(&file).unwrap();
    let (mut from, ids) = checkpoints.take_saved().unwrap().unwrap();
    assert_eq!((from.kind.to_word(), &ids[..]), (3, &b"the ids of parts"[..]));
    assert_eq!(from.body.numbers().unwrap(), [1, 2, 3]);
    assert_eq!(from.body.flags(3).unwrap(), [true, false, true]);
    assert!(from.body.numbers().unwrap().is_empty());
    assert!(matches!(from.body.word(), Err(CheckpointError::Damaged)), "that was all");
    assert!(checkpoints.take_saved().unwrap().is_none(), "a search begins once");
    fs::remove_file(&file).unwrap();
}

#[test]
fn a_failed_write_keeps_the_previous_checkpoint() {
    let file = path_for("left");
    let mut checkpoints = Checkpoints::new(identity()).save_to(&file, Duration::ZERO);
    checkpoints.write(write);
    let before = fs::read(&file).unwrap();
    checkpoints.write(|out| {
        out.word(1)?;
        Err(io::Error::other("no more"))
    });
    assert_eq!(checkpoints.failure().map(ToString::to_string).as_deref(), Some("no more"));
    assert_eq!(fs::read(&file).unwrap(), before);
    checkpoints.write(write);
    assert!(checkpoints.failure().is_none());
    fs::remove_file(&file).unwrap();
}

#[test]
fn digests_differ() {
    let texts = ["", "a", "b", "ab", "a\0", "a program of some length", "a program of some lengtH"];
    for (at, text) in texts.iter().enumerate() {
        assert_eq!(digest(text).len(), 32);
        assert!(texts[..at].iter().all(|other| digest(other) != digest(text)), "{text}");
    }
}
