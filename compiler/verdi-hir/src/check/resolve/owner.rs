//! The owners of declarations.

use crate::hir::{NetworkId, SystemId, TransformerId};

/// What declares a name: a file, or one of its systems, transformers or networks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) enum Owner {
    Module,
    System(SystemId),
    Transformer(TransformerId),
    Network(NetworkId),
}

impl Owner {
    pub(crate) fn system(self) -> Option<SystemId> {
        match self {
            Self::System(id) => Some(id),
            Self::Module | Self::Transformer(_) | Self::Network(_) => None,
        }
    }

    pub(crate) fn transformer(self) -> Option<TransformerId> {
        match self {
            Self::Transformer(id) => Some(id),
            Self::Module | Self::System(_) | Self::Network(_) => None,
        }
    }
}
