//! Turns the files of any program's log into timed records. Rules never see the form of a file.
//!
//! | module | job |
//! | --- | --- |
//! | `rotation` | which files are one log, and their order |
//! | `file` | the lines of files, which may be compressed, coloured or cut off |
//! | `entries` | the objects of JSON in lines: each is an entry, however it is laid out |
//! | `wrappers` | what a program has printed, inside the entries of Docker, journald and CRI |
//! | `fields` | the named values of a record |
//! | `time`, `timeline` | timestamps; the instants that they mean in a log |

mod entries;
mod fields;
mod file;
pub(crate) mod rotation;
pub(crate) mod time;
mod timeline;
mod wrappers;

pub(crate) use fields::{Field, Origin};
pub(crate) use file::name_of;
pub(crate) use timeline::Timeline;

use entries::Entries;
use file::FileLines;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use std::cell::OnceCell;
use std::ops::Range;
use std::path::PathBuf;
use std::rc::Rc;
use wrappers::{Unwrapped, Wrapper};

/// Where a record begins.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
pub(crate) struct Place {
    /// The position of its file among all files.
    pub(crate) file: usize,
    pub(crate) line: u64,
}

/// Why a record may not be what the program has written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Damage {
    /// It is the last of its file, and has no line break.
    Unfinished,
    /// It begins as JSON, and does not parse.
    Torn,
    /// An object of JSON after its first words does not parse.
    TornInside,
    /// Its wrapper announces a further part, or has left the text out.
    PartMissing,
    /// It has no text, and marks where compressed data or an array ends too early.
    CutOff,
}

/// A line of a file or of a wrapper, or the part of it that is one entry.
#[derive(Clone, Debug, Default)]
struct Line {
    place: Place,
    text: String,
    damage: Option<Damage>,
    wrapper: Option<Rc<Wrapper>>,
    /// Its object of JSON, and the bytes of that in the text.
    object: Option<(Json, Range<usize>)>,
}

/// One thing that a program has logged.
pub(crate) struct Record {
    line: Line,
    fields: OnceCell<Vec<Field>>,
}

/// The records of a log's files, which are given oldest first with their positions. `-` is standard input.
pub(crate) fn read(files: Vec<(usize, PathBuf)>) -> impl Iterator<Item = anyhow::Result<Record>> {
    let outer = Entries::new(FileLines::new(files), |line| !wrappers::is_cri(&line.text));
    let inner = Entries::new(Unwrapped::new(outer), |line| line.wrapper.is_some());
    inner.map(|line| Ok(Record { line: line?, fields: OnceCell::new() }))
}

impl Record {
    pub(crate) fn place(&self) -> Place {
        self.line.place
    }

    pub(crate) fn text(&self) -> &str {
        &self.line.text
    }

    pub(crate) fn damage(&self) -> Option<Damage> {
        self.line.damage
    }

    /// The object of JSON that the program has written in it.
    pub(crate) fn object(&self) -> Option<&Json> {
        self.line.object.as_ref().map(|(object, _)| object)
    }

    pub(crate) fn fields(&self) -> &[Field] {
        self.fields.get_or_init(|| fields::of(&self.line))
    }

    /// Its timestamp. That of a wrapper comes first, because every record of its file has one.
    pub(crate) fn time(&self) -> Option<time::Stamp> {
        let of_wrapper = self.line.wrapper.as_ref().and_then(|wrapper| wrapper.time);
        let of_object = || time::in_object(self.object()?);
        of_wrapper.or_else(of_object).or_else(|| time::in_text(self.text()))
    }
}
