//! Proofs with the invariants that [`verdi_infer`] proposes.

use crate::arguments::{Arguments, set_argument, sizes};
use crate::exact::{Effort, Query};
use crate::instance::{add_texts, argument, next, set_numbers, unbounded};
use crate::options::SearchOptions;
use crate::outcome::SearchEnd;
use crate::structure::{claims_of, invariants};
use crate::subject::Subject;
use crate::timing::lower_timed;
use verdi_core::Value;
use verdi_hir::hir::{Check, Expr, ExprKind, NetworkId};
use verdi_hir::lower;
use verdi_infer::{Ended, Instance, Proposal, Task, all_threads, propose};
use verdi_interp::Interp;
use verdi_logic::Proof;
use verdi_logic::finite::Goal;
use verdi_logic::transformer::repeats_packets;
use verdi_machine::Machine;

/// For each instance: the nodes of its kinds in turn, and the numbers in its inputs.
const INSTANCES: [([usize; 2], &[i64]); 10] = [
    ([1, 1], &[0, 1, 2, 3]),
    ([2, 2], &[1, 2]),
    ([2, 3], &[-1, 0, 1, 5]),
    ([3, 3], &[0, 1, 2]),
    ([3, 1], &[-2, 1, 3, 4]),
    ([3, 2], &[1, 2]),
    ([1, 3], &[1, 2]),
    ([4, 3], &[1, 2, 3]),
    ([5, 2], &[1, 2]),
    ([5, 5], &[0, 1, 7]),
];

/// How many choices of arguments are tried for each. Most may violate what the system requires.
const TRIES: usize = 6;
const PACKETS_MAX: u64 = 24;

/// A proof of the declared invariants, and then of some that were found.
#[derive(Clone)]
pub(crate) struct Supported {
    pub(crate) proof: Proof,
    /// In Verdi. All of them are proved.
    pub(crate) found: Vec<String>,
}

impl Supported {
    /// How many of the invariants at some positions it proves.
    pub(crate) fn count(&self, goals: &[usize]) -> usize {
        goals.iter().filter(|at| self.proof.verdicts[**at].is_proved()).count()
    }

    /// Takes another proof if that proves more of them.
    pub(crate) fn improve(&mut self, other: Self, goals: &[usize]) {
        if other.count(goals) > self.count(goals) {
            *self = other;
        }
    }

    /// `None` if the additional invariants cannot be read or translated.
    fn by(
        found: &[String],
        subject: Subject<'_>,
        query: Query<'_>,
        search: SearchOptions<'_>,
    ) -> Option<Self> {
        let (own, program) = (invariants(&subject.system.members), (search.extend)(found)?);
        let (system, network) = (subject.system_in(&program)?, &program.networks[search.network]);
        let wanted = &|name: &str| own.iter().any(|it| it.name == name) && (query.wanted)(name);
        let mut proof =
            Query { wanted, ..query }.ask(Subject { program: &program, system, network, ..subject }).ok()?;
        let added = proof.verdicts.split_off(own.len()).into_iter().zip(found.iter().cloned());
        let (verdicts, found): (Vec<_>, _) = added.filter(|it| it.0.is_proved()).unzip();
        proof.verdicts.extend(verdicts);
        Some(Self { proof, found })
    }
}

/// The positions of the invariants that a query wants.
fn goals_of(subject: Subject<'_>, query: Query<'_>) -> Vec<usize> {
    let own = invariants(&subject.system.members);
    (0..own.len()).filter(|at| (query.wanted)(own[*at].name)).collect()
}

/// Tries some invariants that an earlier proof has needed.
pub(crate) fn remember(
    best: &mut Supported,
    remembered: &[String],
    subject: Subject<'_>,
    query: Query<'_>,
    search: SearchOptions<'_>,
) {
    let is_readable = |text: &&String| (search.extend)(std::slice::from_ref(*text)).is_some();
    let readable: Vec<String> = match remembered.is_empty() || (search.extend)(remembered).is_some() {
        true => remembered.to_vec(),
        false => remembered.iter().filter(is_readable).cloned().collect(),
    };
    if !readable.is_empty()
        && let Some(proof) =
            Supported::by(&readable, subject, Query { effort: Effort::Full, ..query }, search)
    {
        best.improve(proof, &goals_of(subject, query));
    }
}

/// Searches with the claimed arguments, and then with all unless that has failed. Returns how it has ended,
/// and what it has found for the former.
pub(crate) fn improve_by_stages(
    best: &mut Supported,
    subject: Subject<'_>,
    query: Query<'_>,
    search: SearchOptions<'_>,
) -> (SearchEnd, Option<Vec<String>>) {
    let Some(arguments) = search.claimed else { return (improve(best, subject, query, search), None) };
    let mut claimed = best.clone();
    let end = improve(&mut claimed, Subject { arguments, ..subject }, query, search);

    let goals = goals_of(subject, query);
    let general = Vec::from_iter(claimed.found.iter().map(|text| with_parameters(text, subject, arguments)));
    remember(best, &general, subject, query, search);
    if general != claimed.found && best.count(&goals) < goals.len() {
        remember(best, &claimed.found, subject, query, search);
    }

    let own = invariants(&subject.system.members);
    let helped = Vec::from_iter(goals.into_iter().filter(|at| !own[*at].inductive));
    let may_hold_for_all = claimed.count(&helped) == helped.len();
    (if may_hold_for_all { improve(best, subject, query, search) } else { end }, Some(claimed.found))
}

/// An invariant with the names of parameters in the place of their arguments. 0 and 1 mostly mean themselves.
fn with_parameters(text: &str, subject: Subject<'_>, arguments: &Arguments) -> String {
    let parameter = |word: &str| {
        let number = Value::Int(word.parse().ok().filter(|number| *number > 1)?);
        let has_number =
            |at: &usize| arguments.get(*at).and_then(|it| literal(&it.body)).as_ref() == Some(&number);
        Some(subject.system.params[(0..subject.system.params.len()).find(has_number)?].name.as_str())
    };
    Vec::from_iter(text.split(' ').map(|word| parameter(word).unwrap_or(word))).join(" ")
}

/// Looks for new invariants with which more of the wanted ones are proved.
fn improve(
    best: &mut Supported,
    subject: Subject<'_>,
    query: Query<'_>,
    search: SearchOptions<'_>,
) -> SearchEnd {
    let own = invariants(&subject.system.members);
    let goals = goals_of(subject, query);
    // Nothing helps those that are `inductive`.
    let helped: Vec<usize> = goals.iter().copied().filter(|at| !own[*at].inductive).collect();
    if best.count(&helped) == helped.len() {
        return SearchEnd::Complete;
    }
    let first = Vec::from_iter(all_threads(subject.system));
    let program = (!first.is_empty()).then(|| (search.extend)(&first)).flatten();
    let with_threads = program.as_ref().and_then(|program| {
        Some(Subject {
            program,
            system: subject.system_in(program)?,
            network: &program.networks[search.network],
            ..subject
        })
    });
    let searched = with_threads.unwrap_or(subject);
    let codes = invariants(&searched.system.members).into_iter().take(own.len());
    let declared = Vec::from_iter(
        codes.enumerate().map(|(at, it)| (it.name, Goal::Invariant(it.code.clone()), helped.contains(&at))),
    );
    let read = &|texts: &[String]| {
        let program = (search.extend)(&[&first, texts].concat())?;
        let all = invariants(&subject.system_in(&program)?.members);
        Some(all[own.len() + first.len()..].iter().map(|it| it.code.clone()).collect())
    };
    let mut accept = |Proposal { declared, found, uses, is_likely }: &Proposal| {
        let supported = Vec::from_iter(declared.iter().copied().filter(|at| helped.contains(at)));
        let is_supported = |name: &str| supported.iter().any(|at| own[*at].name == name);
        let query = match is_likely {
            true => Query { effort: Effort::Full, uses, ..query },
            false => Query { wanted: &is_supported, uses, ..query },
        };
        Supported::by(found, subject, query, search).is_some_and(|proof| {
            let is_accepted = proof.count(&supported) == supported.len();
            best.improve(proof, &goals);
            is_accepted
        })
    };
    let mut with = |instances: &[Instance], needs_all| {
        searched.with_problem(|problem| {
            propose(Task { problem, declared: &declared, instances, needs_all, read }, &mut accept)
        })
    };
    // If the goals survive repeated packets, so do the simplest reasons for them. Others only distract the search.
    let first = repeating_instances(subject, search).map(|instances| with(&instances, true));
    let end = first
        .filter(|it| *it == Ended::Proved)
        .unwrap_or_else(|| with(&instances(subject, search.check, search.network), false));
    if end == Ended::AtLimit { SearchEnd::Limit } else { SearchEnd::Complete }
}

/// The instances under a network that also repeats packets. `None` if the network does that anyway.
fn repeating_instances(subject: Subject<'_>, search: SearchOptions<'_>) -> Option<Vec<Instance>> {
    if subject.network.rules.iter().any(repeats_packets) || subject.system.members.messages.is_empty() {
        return None;
    }
    let rule = subject.program.networks.values().flat_map(|it| &it.rules).find(|it| repeats_packets(it))?;
    let mut program = subject.program.clone();
    program.networks[search.network].rules.push(rule.clone());
    let (system, network) = (subject.system_in(&program)?, &program.networks[search.network]);
    Some(instances(Subject { program: &program, system, network, ..subject }, search.check, search.network))
}

/// Instances with other values for the parameters that the proof leaves open. That of the check takes the place of those that do not exist.
pub(crate) fn instances(subject: Subject<'_>, check: &Check, network: NetworkId) -> Vec<Instance> {
    let mut random = 1;
    let mut instance = |(nodes, numbers): ([usize; 2], &[i64])| {
        let checks =
            (0..TRIES).map(|attempt| with_other_arguments(subject, check, nodes, attempt, &mut random));
        checks.chain([unbounded(check)]).find_map(|check| instance(subject, network, check, numbers))
    };
    INSTANCES.into_iter().filter_map(&mut instance).collect()
}

fn with_other_arguments(
    subject: Subject<'_>,
    check: &Check,
    counts: [usize; 2],
    attempt: usize,
    random: &mut u64,
) -> Check {
    let (Subject { program, system, .. }, mut check) = (subject, unbounded(check));
    let sizes = sizes(program, system);
    for (at, param) in system.params.iter().enumerate().filter(|it| subject.arguments.get(it.0).is_none()) {
        let nodes = counts[0].max(counts[1]);
        let number = match sizes.iter().position(|it| *it == at) {
            Some(kind) if attempt == 0 => counts[kind % 2],
            Some(_) => 1 + next(random, nodes + attempt / 2),
            None => next(random, nodes + 2),
        };
        if let Some(value) =
            argument(system, &param.ty, (number, subject.time.unit_us), sizes.contains(&at), random)
        {
            set_argument(program, &mut check.subject, at, value);
        }
    }
    check
}

/// The instance of a check, with all invariants and these numbers in its inputs. `None` if there is none, or if it lacks a kind of nodes.
fn instance(subject: Subject<'_>, network: NetworkId, mut check: Check, numbers: &[i64]) -> Option<Instance> {
    let Subject { program, system, .. } = subject;
    check.claims = claims_of(&system.members, check.span, |_, _| true);
    set_numbers(system, &mut check, numbers);
    add_texts(&mut check);
    let options = lower::Options {
        network: Some(network),
        packets_max: Some(PACKETS_MAX),
        ..lower::Options::default()
    };
    let lowered = lower_timed(program, &check, subject.time, options)?.program;
    let arguments = Arguments::all(program, &check.subject);
    let params = (0..system.params.len()).map(|at| literal(&arguments.get(at)?.body)).collect();
    let has_nodes = lowered.kinds.values().all(|kind| !kind.nodes.is_empty());
    has_nodes.then(|| Instance { machine: Machine::without_keys(Interp::new(lowered)), params })
}

/// The value of an expression that needs no computation. A duration is its microseconds.
fn literal(expr: &Expr) -> Option<Value> {
    match &expr.kind {
        ExprKind::Int(number) | ExprKind::Duration(number) => Some(Value::Int(*number)),
        ExprKind::Bool(truth) => Some(Value::Bool(*truth)),
        ExprKind::List(elements) => Some(Value::list(elements.iter().map(literal).collect::<Option<_>>()?)),
        _ => None,
    }
}
