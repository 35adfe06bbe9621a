//! Which systems are proved, under which networks and for which arguments.

use super::clocks::name_part;
use super::{ProofRow, ProofVerdict, ProveOptions};
use crate::check::prepare::network_for;
use crate::session::Session;
use crate::session::networks::find_network;
use anyhow::bail;
use smol_str::SmolStr;
use std::collections::BTreeMap;
use verdi_core::Span;
use verdi_hir::hir::{
    self, Check, ClaimKind, NetworkId, Program, PropertyKind, PropertyRef, Subject, SystemId,
};
use verdi_prove::{Arguments, Limits, Timing, without_aliases};

/// What is to be proved of a system under a network.
pub(super) struct Goal<'a> {
    /// For all arguments.
    pub(super) general: Target<'a>,
    /// For those of each check. There are none if all parameters are numbers of nodes.
    pub(super) variants: Vec<Target<'a>>,
    /// Whether a check expects a violation with other arguments, so that there is no proof for all.
    pub(super) is_switched: bool,
}

/// A system under a network, with some arguments.
#[derive(Clone)]
pub(super) struct Target<'a> {
    pub(super) system: SystemId,
    pub(super) network: NetworkId,
    /// A check of the system, which says how to make instances of it.
    pub(super) check: &'a Check,
    /// The subjects of all checks that it stands for, as they are written.
    pub(super) written: Vec<hir::Subject>,
    /// Those arguments of the check that the proof is for.
    pub(super) arguments: Arguments,
    /// What its checks say about time.
    pub(super) timing: Timing<'a>,
    /// Which of the variants of its goal it is, from 1 on.
    variant: Option<usize>,
    /// Invariants that were found under networks which allow all steps of this one.
    pub(super) hints: Vec<String>,
    /// Whether a search has found these for its arguments, so that another would be in vain.
    pub(super) is_searched: bool,
    /// The arguments of its check, if it is for all arguments and has variants.
    pub(super) claimed: Option<Arguments>,
    /// The properties to prove.
    properties: BTreeMap<SmolStr, Provable>,
    /// Whether its check expects one of them to be violated.
    has_violated: bool,
}

/// Whether there are proofs for a property.
#[derive(Clone, Debug)]
enum Provable {
    /// It is an invariant or a monitor.
    Yes,
    /// It is something else, which is declared here.
    No(Span, &'static str),
}

impl<'a> Target<'a> {
    /// Invariants of a system.
    pub(super) fn of<'n>(
        system: SystemId,
        network: NetworkId,
        (check, timing): (&'a Check, Timing<'a>),
        invariants: impl Iterator<Item = &'n SmolStr>,
    ) -> Self {
        let properties = invariants.map(|name| (name.clone(), Provable::Yes)).collect();
        Self {
            system,
            network,
            check,
            written: vec![check.subject.clone()],
            arguments: Arguments::default(),
            timing,
            variant: None,
            properties,
            hints: Vec::new(),
            is_searched: false,
            claimed: None,
            has_violated: false,
        }
    }

    /// The same as a part of the proof of an `outer` target: for the arguments of its check if that one is.
    pub(super) fn within(self, program: &hir::Program, outer: &Target<'_>) -> Self {
        let arguments = (!outer.arguments.is_empty()).then(|| Arguments::of(program, &self.check.subject));
        let own = |subject: &hir::Subject| match self.system == outer.system {
            true => subject.clone(),
            false => inner_subject(program, subject, self.system),
        };
        let written = outer.written.iter().map(own).collect();
        Self { arguments: arguments.unwrap_or_default(), variant: outer.variant, written, ..self }
    }

    /// Its check, with arguments that are known to fulfil what a proof by hand requires.
    pub(super) fn check_within(&self, limits: &Limits) -> Check {
        let written = self.written.first().filter(|_| !limits.params.is_empty());
        Check { subject: written.unwrap_or(&self.check.subject).clone(), ..self.check.clone() }
    }

    /// What its cache and its certificates are called.
    pub(super) fn file_name(&self, program: &hir::Program) -> String {
        let variant = self.variant.map(|number| format!(".{number}")).unwrap_or_default();
        let (system, network) = (&program.systems[self.system].name, &program.networks[self.network].name);
        format!("{system}.{network}{}{variant}", name_part(self.timing.assumed))
    }

    pub(super) fn wants(&self, invariant: &str) -> bool {
        matches!(self.properties.get(invariant), Some(Provable::Yes))
    }

    /// Whether a check of its system and network expects a violation of one of its invariants.
    fn is_violated_by(&self, program: &hir::Program, check: &Check) -> bool {
        let properties = || program.systems[self.system].members.safety_properties();
        let is_wanted = |kind: &ClaimKind| matches!(kind, ClaimKind::Violates(violated) if properties().any(|it| it.1 == *violated && self.wants(it.0)));
        (program.system_of(&check.subject), check.network) == (Some(self.system), Some(self.network))
            && check.claims.iter().any(|claim| is_wanted(&claim.kind))
    }

    /// A row for each property that is no invariant: where it is declared, and what it is.
    pub(super) fn refused_rows(&self) -> impl Iterator<Item = ProofRow> {
        self.properties.iter().filter_map(|(name, provable)| match provable {
            Provable::Yes => None,
            Provable::No(span, what) => Some(ProofRow {
                name: name.clone(),
                verdict: ProofVerdict::Refused(*span, (*what).to_owned()),
            }),
        })
    }
}

impl<'a> Goal<'a> {
    /// The goal of some checks, given by a target for each. They have the same system, network and clocks.
    fn of(session: &Session, checks: &[Target<'a>]) -> Option<Self> {
        let program = &session.program;
        // A claim that is expected to fail does not say for which arguments the system is meant to be right.
        let has_right = checks.iter().any(|target| !target.has_violated);
        let is_meant = |target: &&Target<'_>| !has_right || !target.has_violated;
        let mut general =
            checks.iter().filter(is_meant).min_by_key(|it| expects_violation(it.check))?.clone();
        general.properties = checks.iter().flat_map(|target| target.properties.clone()).collect();
        general.written = checks.iter().filter(is_meant).map(|target| target.check.subject.clone()).collect();
        let mut variants: Vec<Target<'a>> = Vec::new();
        for target in checks.iter().filter(is_meant) {
            let (arguments, variant) =
                (Arguments::of(program, &target.check.subject), Some(variants.len() + 1));
            match variants.iter_mut().find(|known| known.arguments == arguments) {
                Some(known) => {
                    known.properties.extend(target.properties.clone());
                    known.written.push(target.check.subject.clone());
                }
                None => variants.push(Target { arguments, variant, ..target.clone() }),
            }
        }
        if variants.iter().all(|variant| variant.arguments.is_empty()) {
            variants.clear();
        }
        general.claimed = (!variants.is_empty()).then(|| Arguments::of(program, &general.check.subject));
        let is_switched = variants.iter().any(|variant| {
            let mut checks = session.checks();
            checks.any(|check| {
                general.is_violated_by(program, check)
                    && Arguments::of(program, &check.subject) != variant.arguments
            })
        });
        Some(Self { general, variants, is_switched })
    }

    /// Whether its reports cover the system and the arguments of a check, even if there is no proof for all
    /// arguments.
    pub(super) fn has_subject_of(&self, program: &hir::Program, check: &Check) -> bool {
        let arguments = Arguments::of(program, &check.subject);
        program.system_of(&check.subject) == Some(self.general.system)
            && (self.variants.is_empty() || self.variants.iter().any(|it| it.arguments == arguments))
    }
}

pub(super) fn expects_violation(check: &Check) -> bool {
    check.claims.iter().any(|claim| matches!(claim.kind, ClaimKind::Violates(_)))
}

/// Whether a check claims that an invariant or a monitor holds. One that names no property claims all.
pub(super) fn claims_to_hold(members: &hir::Members, check: &Check, name: &str) -> bool {
    let is_named = |claim: &hir::Claim| matches!(claim.kind, ClaimKind::Holds(_) | ClaimKind::Violates(_));
    let holds = |property: &PropertyRef| {
        check.claims.iter().any(|claim| matches!(&claim.kind, ClaimKind::Holds(it) if it == property))
    };
    let mut declared = members.safety_properties();
    declared.any(|(own, property, _)| own == name && (holds(&property) || !check.claims.iter().any(is_named)))
}

/// Those invariants that are `wanted` of what a check claims with `proves`. `None` if there are none.
pub(super) fn goal_of<'a>(
    session: &Session,
    (check, timing): (&'a Check, Timing<'a>),
    network: NetworkId,
    wanted: &dyn Fn(&str) -> bool,
) -> Option<Goal<'a>> {
    let system = session.program.system_of(&check.subject)?;
    let target =
        Target::of(system, network, (check, timing), check.proves.iter().filter(|name| wanted(name)));
    Goal::of(session, &[target]).filter(|goal| !goal.general.properties.is_empty())
}

/// The systems that the checks of a session name. A `violates` counts only if there is nothing else to prove.
pub(super) fn goals<'a>(session: &'a Session, options: &ProveOptions) -> anyhow::Result<Vec<Goal<'a>>> {
    let under = options.under.as_deref().map(|name| find_network(session, name)).transpose();
    let under = under.map_err(anyhow::Error::msg)?;
    let found = Some(of_checks(session, options, under)?).filter(|targets| !targets.is_empty());
    match (found, &options.only) {
        (Some(targets), _) => Ok(targets.iter().filter_map(|checks| Goal::of(session, checks)).collect()),
        (None, Some(only)) => bail!("no system that is checked has a property `{only}`"),
        (None, None) if session.with_proofs().is_some() && session.checks().next().is_none() => {
            bail!(
                "there is nothing to prove: along with the file that has the `proof`, pass a file with a check of its system"
            )
        }
        (None, None) => {
            bail!(
                "there is nothing to prove: `prove` takes the invariants of systems that a check names, and leaves \
                 other claims to `verdic check`"
            )
        }
    }
}

/// The checks of the systems that the options select, each with its system.
pub(super) fn selected_checks<'a>(
    session: &'a Session,
    options: &ProveOptions,
) -> Vec<(&'a Check, SystemId)> {
    let program = &session.program;
    let is_selected = |system: &SystemId| {
        options.system.as_ref().is_none_or(|name| *name == program.systems[*system].name.as_str())
    };
    session
        .checks()
        .filter_map(|check| Some((check, program.system_of(&check.subject).filter(is_selected)?)))
        .collect()
}

/// Whether proofs are tried for all properties of a check, and not only for its invariants under `holds`. If
/// it expects a violation, they are only under another network, or if there is nothing else to prove.
pub(super) fn is_proved_for(session: &Session, options: &ProveOptions, check: &Check) -> bool {
    let has_goal = |(other, system): (&Check, SystemId)| {
        let members = &session.program.systems[system].members;
        !expects_violation(other) && !claimed_properties(members, options, other).is_empty()
    };
    options.under.is_some()
        || !expects_violation(check)
        || !selected_checks(session, options).into_iter().any(has_goal)
}

/// The declared properties that the options ask for, or else those that a check claims.
fn claimed_properties(
    members: &hir::Members,
    options: &ProveOptions,
    check: &Check,
) -> BTreeMap<SmolStr, Provable> {
    let named = Vec::from_iter(check.claims.iter().filter_map(|claim| match &claim.kind {
        ClaimKind::Holds(property) | ClaimKind::Violates(property) => Some(property),
        _ => None,
    }));
    properties(members)
        .filter(|(name, property, _)| match &options.only {
            Some(only) => **name == **only,
            // A check that names no property claims all of them.
            None => options.under.is_some() || named.is_empty() || named.contains(&property),
        })
        .map(|(name, _, provable)| (name.clone(), provable))
        .collect()
}

/// A target for each check that has something to prove, grouped by system, network and clocks.
fn of_checks<'a>(
    session: &'a Session,
    options: &ProveOptions,
    under: Option<NetworkId>,
) -> anyhow::Result<Vec<Vec<Target<'a>>>> {
    let mut targets: Vec<Vec<Target<'a>>> = Vec::new();
    for (check, system) in selected_checks(session, options) {
        let network = under.map(|network| network_for(session, check, network)).or(check.network);
        let Some(network) = network else { continue };
        let members = &session.program.systems[system].members;
        let mut properties = claimed_properties(members, options, check);
        let has_all = is_proved_for(session, options, check);
        properties.retain(|name, _| has_all || claims_to_hold(members, check, name));
        if properties.is_empty() {
            continue;
        }
        let Some(timing) = Timing::of(&session.program, check, network) else {
            bail!("the check \"{}\" has an error under this network, which `verdic check` shows", check.title)
        };
        let has_violated = has_all && expects_violation(check);
        let target = Target {
            properties,
            has_violated,
            ..Target::of(system, network, (check, timing), std::iter::empty())
        };
        let key = |it: &Target<'_>| (it.system, it.network, it.timing.assumed);
        match targets.iter_mut().find(|known| key(&known[0]) == key(&target)) {
            Some(known) => known.push(target),
            None => targets.push(vec![target]),
        }
    }
    Ok(targets)
}

/// The properties and monitors that a system declares.
fn properties(members: &hir::Members) -> impl Iterator<Item = (&SmolStr, PropertyRef, Provable)> {
    let declared = (0..).zip(&members.properties).map(|(position, property)| {
        let provable = match property.kind {
            PropertyKind::Invariant { .. } => Provable::Yes,
            PropertyKind::Settled { ref words, .. } => Provable::No(words[0], "`settled`"),
            PropertyKind::LeadsTo(..) | PropertyKind::Eventually(..) => {
                Provable::No(property.span, "a liveness property")
            }
        };
        (&property.name, PropertyRef::Property(position), provable)
    });
    let monitors = (0..)
        .zip(&members.monitors)
        .map(|(position, monitor)| (&monitor.name, PropertyRef::Monitor(position), Provable::Yes));
    declared.chain(monitors)
}

/// The subject of a transformed one, as a check would name it.
pub(super) fn inner_subject(program: &Program, subject: &Subject, system: SystemId) -> Subject {
    match without_aliases(program, subject) {
        Subject::Transformed(_, inner, _) => *inner,
        Subject::System(..) | Subject::Error => {
            Subject::System(system, Vec::new(), vec![None; program.systems[system].params.len()])
        }
    }
}
