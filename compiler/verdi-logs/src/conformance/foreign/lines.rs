//! The lines of one search. They are loaded when it needs them, and dropped when it is past them.

use super::keys::Part;
use super::spool::{MappedLine, Spool};
use std::collections::VecDeque;
use std::rc::Rc;

pub(super) struct Lines<'a> {
    spool: &'a Spool<'a>,
    part: &'a Part,
    /// For each stream: the position of its first loaded line, and these lines.
    windows: Vec<(usize, VecDeque<Rc<MappedLine<'a>>>)>,
}

impl<'a> Lines<'a> {
    pub(super) fn new(spool: &'a Spool<'a>, part: &'a Part, streams: usize) -> Self {
        Self { spool, part, windows: vec![(0, VecDeque::new()); streams] }
    }

    /// A line of a stream, or `None` after its last. A line is shown to `notice` when it is loaded.
    pub(super) fn get(
        &mut self,
        stream: usize,
        position: usize,
        notice: &mut dyn FnMut(&MappedLine<'a>),
    ) -> anyhow::Result<Option<Rc<MappedLine<'a>>>> {
        let (first, loaded) = &mut self.windows[stream];
        while *first + loaded.len() <= position {
            let Some(id) = self.part.get(stream, *first + loaded.len()) else { return Ok(None) };
            let line = self.spool.get(id)?;
            notice(&line);
            loaded.push_back(Rc::new(line));
        }
        Ok(Some(Rc::clone(&loaded[position - *first])))
    }

    /// Forgets the lines of each stream before a position.
    pub(super) fn drop_before(&mut self, positions: &[usize]) {
        for ((first, loaded), position) in self.windows.iter_mut().zip(positions) {
            loaded.drain(..position - *first);
            *first = *position;
        }
    }
}
