//! Why a node does not accept the folder or the program of another.

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Objection {
    /// The other node has run before, in another folder.
    NewFolder,
    OldCopy,
    /// The other node was removed, and this one has discarded what it knew of it.
    Retired,
    /// The cluster file of this node marks the other as spare.
    Spare,
    Other(String),
}

impl Objection {
    /// The reason and the remedy. `has_members` is whether an operator can remove and add nodes.
    pub(crate) fn explain(self, node: &str, has_members: bool) -> String {
        let replace = format!("run `replace '{node}'` on its host");
        match self {
            Self::NewFolder if has_members => format!(
                "{node} has run before, but its data folder is new. If its disk was lost, remove it from the \
                 members first"
            ),
            Self::NewFolder => {
                format!(
                    "{node} has run before, but its data folder is new. If its disk was lost, stop it and {replace}"
                )
            }
            Self::OldCopy => format!(
                "the data folder of {node} is not the one that it last used. An old copy may lack votes or \
                 writes that other nodes rely on"
            ),
            Self::Retired => format!(
                "{node} was removed, and the values about it were discarded. To add it again, stop it, move its \
                 folder away, and {replace}"
            ),
            Self::Spare => format!(
                "{node} is marked as spare. To let it take part, remove its `spare = true` from all cluster \
                 files, and restart the other nodes one at a time"
            ),
            Self::Other(reason) => reason,
        }
    }
}
