//! The files of the editor. Those that are open are read from it, and all others from the disk.

use crate::text::{Encoding, Lines};
use crate::uri;
use lsp_types::{TextDocumentContentChangeEvent, Uri};
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use verdi_driver::fs::{Disk, FileSystem};

/// An open file.
#[derive(Clone, Debug)]
pub(crate) struct Document {
    pub(crate) uri: Uri,
    pub(crate) text: Arc<str>,
    pub(crate) version: i32,
}

/// All open files, by canonical path.
#[derive(Clone, Debug, Default)]
pub(crate) struct Documents(BTreeMap<PathBuf, Document>);

impl Documents {
    pub(crate) fn open(&mut self, uri: Uri, version: i32, text: String) {
        let path = Disk.canonical(&uri::to_path(&uri));
        self.0.insert(path, Document { uri, text: text.into(), version });
    }

    pub(crate) fn close(&mut self, uri: &Uri) {
        self.0.remove(&Disk.canonical(&uri::to_path(uri)));
    }

    /// Applies changes in order. Each refers to the text after the one before.
    pub(crate) fn change(
        &mut self,
        uri: &Uri,
        version: i32,
        changes: Vec<TextDocumentContentChangeEvent>,
        encoding: Encoding,
    ) {
        let Some(document) = self.0.get_mut(&Disk.canonical(&uri::to_path(uri))) else { return };
        document.version = version;
        for change in changes {
            document.text = match change.range {
                None => change.text.into(),
                Some(range) => {
                    let mut lines = Lines::new(Arc::clone(&document.text), encoding);
                    for end in [range.start, range.end] {
                        lines = lines.split_at(end);
                    }
                    let text = lines.text();
                    let (start, end) = (lines.offset(range.start) as usize, lines.offset(range.end) as usize);
                    let (before, after) = (&text[..start], &text[end.max(start)..]);
                    format!("{before}{}{after}", change.text).into()
                }
            };
        }
    }

    /// An open file by its path.
    pub(crate) fn get(&self, path: &Path) -> Option<&Document> {
        self.0.get(&Disk.canonical(path))
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&Path, &Document)> {
        self.0.iter().map(|(path, document)| (path.as_path(), document))
    }

    /// The same files with other texts for some.
    #[must_use]
    pub(crate) fn with(&self, texts: impl IntoIterator<Item = (PathBuf, String)>) -> Self {
        let mut changed = self.clone();
        for (path, text) in texts {
            let path = Disk.canonical(&path);
            let known = changed.0.get(&path).cloned();
            let Some(uri) = known.map(|known| known.uri).or_else(|| uri::from_path(&path)) else { continue };
            changed.0.insert(path, Document { uri, text: text.into(), version: 0 });
        }
        changed
    }
}

impl FileSystem for Documents {
    fn read(&self, path: &Path) -> io::Result<Vec<u8>> {
        match self.get(path) {
            Some(document) => Ok(document.text.as_bytes().to_vec()),
            None => Disk.read(path),
        }
    }

    fn canonical(&self, path: &Path) -> PathBuf {
        Disk.canonical(path)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use lsp_types::{Position, Range};
    use std::str::FromStr;

    #[test]
    fn changes_apply_in_order() {
        let uri = Uri::from_str("untitled:a").unwrap();
        let mut documents = Documents::default();
        documents.open(uri.clone(), 1, "one\ntwo\n".to_owned());
        let at = |line, from, to| {
            Some(Range { start: Position { line, character: from }, end: Position { line, character: to } })
        };
        let change = |range, text: &str| TextDocumentContentChangeEvent {
            range,
            range_length: None,
            text: text.to_owned(),
        };
        let changes = vec![change(at(1, 0, 3), "zwei"), change(at(1, 4, 4), "!"), change(at(0, 1, 2), "")];
        documents.change(&uri, 2, changes, Encoding::Utf16);
        assert_eq!(&*documents.get(Path::new("untitled:a")).unwrap().text, "oe\nzwei!\n");
        documents.change(&uri, 3, vec![change(None, "new")], Encoding::Utf16);
        assert_eq!(documents.read(Path::new("untitled:a")).unwrap(), b"new");
    }
}
