//! Which systems are proved, under which networks.

use super::ProveOptions;
use crate::check::prepare::{find_network, network_for};
use crate::session::Session;
use anyhow::bail;
use smol_str::SmolStr;
use std::collections::BTreeMap;
use verdi_core::Span;
use verdi_hir::hir::{self, Check, ClaimKind, NetworkId, PropertyKind, PropertyRef, SystemId};

/// A system under a network.
pub(super) struct Target<'a> {
    pub(super) system: SystemId,
    pub(super) network: NetworkId,
    /// A check of the system, which says how to make instances of it.
    pub(super) check: &'a Check,
    /// Invariants that were found under networks which allow all steps of this one.
    pub(super) hints: Vec<String>,
    /// The properties to prove.
    properties: BTreeMap<SmolStr, Provable>,
}

/// Whether there are proofs for a property.
#[derive(Clone, Debug)]
enum Provable {
    /// It is an invariant.
    Yes,
    /// It is something else, which is declared here.
    No(Span, &'static str),
}

impl<'a> Target<'a> {
    /// Invariants of a system.
    pub(super) fn of<'n>(
        system: SystemId,
        network: NetworkId,
        check: &'a Check,
        invariants: impl Iterator<Item = &'n SmolStr>,
    ) -> Self {
        let properties = invariants.map(|name| (name.clone(), Provable::Yes)).collect();
        Self { system, network, check, properties, hints: Vec::new() }
    }

    pub(super) fn wants(&self, invariant: &str) -> bool {
        matches!(self.properties.get(invariant), Some(Provable::Yes))
    }

    /// The properties that are no invariants: where each is declared, and what it is.
    pub(super) fn others(&self) -> impl Iterator<Item = (&SmolStr, Span, &'static str)> {
        self.properties.iter().filter_map(|(name, provable)| match provable {
            Provable::Yes => None,
            Provable::No(span, what) => Some((name, *span, *what)),
        })
    }
}

/// Those invariants that are `wanted` of what a check claims with `proves`. `None` if there are none.
pub(super) fn target_of<'a>(
    program: &hir::Program,
    check: &'a Check,
    network: NetworkId,
    wanted: &dyn Fn(&str) -> bool,
) -> Option<Target<'a>> {
    let system = program.system_of(&check.subject)?;
    let target = Target::of(system, network, check, check.proves.iter().filter(|name| wanted(name)));
    (!target.properties.is_empty()).then_some(target)
}

/// The systems that the checks of a session name. Checks that expect a violation count only if there is nothing else to prove.
pub(super) fn targets<'a>(session: &'a Session, options: &ProveOptions) -> anyhow::Result<Vec<Target<'a>>> {
    let under = options.under.as_deref().map(|name| find_network(session, name)).transpose();
    let under = under.map_err(anyhow::Error::msg)?;
    let mut attempts = [false, true].into_iter().map(|all| of_checks(session, options, under, all));
    match (attempts.find(|targets| !targets.is_empty()), &options.only) {
        (Some(targets), _) => Ok(targets),
        (None, Some(only)) => bail!("no system that is checked has a property `{only}`"),
        (None, None) => {
            bail!("there is nothing to prove: `prove` takes the invariants of systems that a check names")
        }
    }
}

/// The systems of `all` checks, or of those that expect no violation.
fn of_checks<'a>(
    session: &'a Session,
    options: &ProveOptions,
    under: Option<NetworkId>,
    all: bool,
) -> Vec<Target<'a>> {
    let mut targets: Vec<Target<'a>> = Vec::new();
    for check in session.checks() {
        let Some(system) = session.program.system_of(&check.subject) else { continue };
        if options.system.as_ref().is_some_and(|name| *name != session.program.systems[system].name.as_str())
        {
            continue;
        }
        let expects_violation = check.claims.iter().any(|claim| matches!(claim.kind, ClaimKind::Violates(_)));
        let network = match (under, check.network) {
            (Some(network), _) => network_for(session, check, network),
            (None, Some(network)) if all || !expects_violation => network,
            (None, _) => continue,
        };
        let claims = |wanted: PropertyRef| {
            let named = || {
                check.claims.iter().filter_map(|claim| match &claim.kind {
                    ClaimKind::Holds(property) | ClaimKind::Violates(property) => Some(property),
                    _ => None,
                })
            };
            // A check that names no property claims all of them.
            under.is_some() || named().next().is_none() || named().any(|property| *property == wanted)
        };
        let properties: BTreeMap<SmolStr, Provable> = properties(&session.program.systems[system].members)
            .filter(|(name, property, _)| match &options.only {
                Some(only) => **name == **only,
                None => claims(property.clone()),
            })
            .map(|(name, _, provable)| (name.clone(), provable))
            .collect();
        if properties.is_empty() {
            continue;
        }
        match targets.iter_mut().find(|target| (target.system, target.network) == (system, network)) {
            Some(target) => target.properties.extend(properties),
            None => targets.push(Target { system, network, check, properties, hints: Vec::new() }),
        }
    }
    targets
}

/// The properties and monitors that a system declares.
fn properties(members: &hir::Members) -> impl Iterator<Item = (&SmolStr, PropertyRef, Provable)> {
    let declared = (0..).zip(&members.properties).map(|(position, property)| {
        let provable = match property.kind {
            PropertyKind::Invariant { .. } => Provable::Yes,
            PropertyKind::LeadsTo(..) | PropertyKind::Eventually(..) => {
                Provable::No(property.span, "a liveness property")
            }
        };
        (&property.name, PropertyRef::Property(position), provable)
    });
    let monitors = (0..).zip(&members.monitors).map(|(position, monitor)| {
        (&monitor.name, PropertyRef::Monitor(position), Provable::No(monitor.span, "a monitor"))
    });
    declared.chain(monitors)
}
