//! The random bytes that make a greeting unique. By them, a node recognizes the connections that it has
//! opened.

use anyhow::{Context, Result};
use ring::rand::{SecureRandom, SystemRandom};
use serde::{Deserialize, Serialize};
use std::sync::{Arc, Mutex, PoisonError, Weak};

/// The first bytes of a nonce. Releases up to 0.4.0 have more random bytes here.
const MARK: [u8; 4] = *b"ownd";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Nonce([u8; 16]);

impl Nonce {
    pub(super) fn draw() -> Result<Self> {
        let mut bytes = [0; 16];
        SystemRandom::new().fill(&mut bytes).ok().context("the operating system provides no random bytes")?;
        bytes[..MARK.len()].copy_from_slice(&MARK);
        Ok(Self(bytes))
    }

    /// Whether its sender is of a release that knows [`Request::Vouch`](super::request::Request::Vouch).
    pub(crate) fn is_marked(&self) -> bool {
        self.0.starts_with(&MARK)
    }
}

/// The nonces of the open connections that one end has begun. Its clones share them.
///
/// They go only to the addresses in the cluster file, so no client sees them.
#[derive(Clone, Default)]
pub(crate) struct Dialled(Arc<Mutex<Vec<Weak<Nonce>>>>);

impl Dialled {
    /// A nonce for a new connection. It counts until it is dropped.
    pub(super) fn draw(&self) -> Result<Arc<Nonce>> {
        let nonce = Arc::new(Nonce::draw()?);
        let mut open = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        open.retain(|it| it.strong_count() > 0);
        open.push(Arc::downgrade(&nonce));
        Ok(nonce)
    }

    /// Whether a nonce is one of them. It answers so only once: an eavesdropper might repeat the nonce.
    pub(crate) fn redeem(&self, nonce: &Nonce) -> bool {
        let mut open = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let found = open.iter().position(|it| it.upgrade().is_some_and(|it| *it == *nonce));
        found.map(|at| open.swap_remove(at)).is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_nonce_counts_once_and_only_while_its_connection_is_open() {
        let dialled = Dialled::default();
        let open = dialled.draw().unwrap();
        let closed = *dialled.draw().unwrap();

        assert!(!dialled.redeem(&closed) && !dialled.redeem(&Nonce::draw().unwrap()));
        assert!(dialled.clone().redeem(&open) && !dialled.redeem(&open));
    }
}
