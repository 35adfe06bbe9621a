//! Finds the network that a flag names.

use super::Session;
use verdi_hir::hir;

/// The network of a name.
pub(crate) fn find_network(session: &Session, name: &str) -> Result<hir::NetworkId, String> {
    let name = name.split_whitespace().collect::<Vec<_>>().join(" ");
    let name = name.strip_suffix("()").unwrap_or(&name);
    let networks = &session.program.networks;
    let usable = || networks.iter().filter(|(_, network)| !network.needs_arguments);
    let found = usable().find(|(_, network)| network.name == name).map(|(id, _)| id);
    found.ok_or_else(|| {
        let names: Vec<_> = usable().map(|(_, network)| network.name.as_str()).collect();
        if networks.values().any(|network| network.name == name) {
            return format!(
                "a network with arguments must be written as in a check; the networks are {}",
                names.join(", ")
            );
        }
        format!("there is no network `{name}`; the networks are {}", names.join(", "))
    })
}
