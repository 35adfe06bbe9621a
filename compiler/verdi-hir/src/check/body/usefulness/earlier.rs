//! The patterns before an arm or a handler, as a trie. A pattern is compared only with those that it may overlap, so
//! thousands of arms take linear time.

use super::{Con, Pat, alternatives, strip};
use crate::hir::Pattern;
use indexmap::IndexMap;

/// The most constructors of a key.
const KEY_MAX: usize = 8;

/// Patterns with their positions, by their keys. A key has the constructors of a pattern in preorder, up to its first
/// wildcard or alternative. Two patterns can match the same value only if one's key begins with the other's.
#[derive(Default)]
pub(crate) struct Earlier {
    here: Vec<(usize, Pat)>,
    longer: IndexMap<Con, Self>,
}

impl Earlier {
    /// Adds a pattern, unless it has an error.
    pub(crate) fn add(&mut self, at: usize, pattern: &Pattern) {
        for pat in strip(pattern).into_iter().flat_map(alternatives) {
            let node = key(&pat).fold(&mut *self, |node, con| node.longer.entry(con.clone()).or_default());
            node.here.push((at, pat));
        }
    }

    /// The patterns that may match a value that `pat` matches.
    pub(super) fn near(&self, pat: &Pat) -> Vec<&(usize, Pat)> {
        let (mut node, mut found) = (self, Vec::new());
        for con in key(pat) {
            found.extend(&node.here);
            let Some(next) = node.longer.get(con) else { return found };
            node = next;
        }
        let mut below = vec![node];
        while let Some(node) = below.pop() {
            found.extend(&node.here);
            below.extend(node.longer.values());
        }
        found
    }
}

fn key(pat: &Pat) -> impl Iterator<Item = &Con> {
    let mut rest = vec![pat];
    let next = move || {
        let Pat::Con(con, args) = rest.pop()? else { return None };
        rest.extend(args.iter().rev());
        Some(con)
    };
    std::iter::from_fn(next).take(KEY_MAX)
}
