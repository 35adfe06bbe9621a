use crate::exchange::Connected;
use crate::message::{Job, Reply, Request, SearchId, SharedOptions, prepare, receive, send, version};
use crate::reports::Reports;
use crate::{Hosts, Saves, Secret};
use anyhow::{Context, anyhow};
use std::net::{TcpStream, ToSocketAddrs};
use std::sync::Arc;
use std::time::{Duration, Instant};
use verdi_core::Program;
use verdi_explore::{Coverage, Go, Options, Outcome, Phase, SavedLevel, Stats, StopReason};
use verdi_search::Searcher;

/// How long it may take to connect to a worker.
const CONNECT: Duration = Duration::from_secs(5);

/// How long a search waits for a worker that was lost.
const RETURN: Duration = Duration::from_secs(60);

/// After how many losses in a row a search ends: a worker that needs too much memory would be lost again and again.
const LOSSES_MAX: usize = 5;

/// After a search has run for so long, earlier losses do not count any more.
const STABLE: Duration = Duration::from_secs(600);

/// The result of a search with workers.
#[derive(Debug)]
pub struct Searched {
    /// The outcome.
    pub outcome: Outcome,
    /// What the user should know.
    pub incidents: Vec<Incident>,
    /// Whether the search was stopped, and can continue from its files.
    pub is_saved: bool,
}

/// Something that has happened to a search with workers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Incident {
    /// A checkpoint could not be written, for this reason.
    NotSaved(String),
    /// A worker was lost, and came back.
    WorkerReturned,
    /// Workers were lost so often that the search ended.
    WorkerLostRepeatedly,
    /// A worker was lost and did not come back, for this reason.
    WorkerUnreachable(String),
}

/// Searches a program together with the workers, unless it is small. If a worker is lost, the search waits until it is back, and continues after
/// the last level that all processes saved; they save it as often as `every` allows.
///
/// # Errors
/// The workers or the files cannot be used.
pub fn search(
    hosts: &Hosts,
    title: &str,
    program: &Arc<Program>,
    options: &Options,
    (saves, every): (Saves<'_>, Duration),
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> anyhow::Result<Searched> {
    let reports = Reports::new(&options.budget, progress);
    let (progress, gives_up) = (&mut |stats: &Stats| reports.report(stats), &|| reports.gives_up());
    let anchors = match Searcher::new(program).fast_if_small(options, progress) {
        // A small search is never saved, so below, the files turn out to be missing or those of another one.
        Ok(outcome)
            if matches!(saves, Saves::From(_)) && !matches!(outcome.coverage, Coverage::Stopped(_)) =>
        {
            Vec::new()
        }
        Ok(outcome) => return Ok(Searched { outcome, incidents: Vec::new(), is_saved: false }),
        Err(anchors) => anchors,
    };
    let temporary = tempfile::tempdir().context("cannot create a temporary folder")?;
    let base = match saves {
        Saves::Temporary => &temporary.path().join("part"),
        Saves::To(base) | Saves::From(base) => base,
    };
    let job = Job {
        version: version(),
        search: SearchId::default(),
        title: title.to_owned(),
        index: 0,
        workers: hosts.workers.clone(),
        program: Program::clone(program),
        anchors,
        options: SharedOptions::of(options),
        reduces_waits: (options.reduces_waits != verdi_explore::WaitReduction::Never)
            .then(|| options.small_groups.clone()),
        checkpoint_every: every,
        is_kept: !matches!(saves, Saves::Temporary),
    };
    let files = job.files(base);
    let levels = saves.open(&files)?;
    let ended = |outcome: Outcome, incidents: Vec<Incident>| {
        let is_saved = job.is_kept && matches!(outcome.coverage, Coverage::Stopped(_)) && files.exist();
        Ok(Searched { outcome, incidents, is_saved })
    };
    let (mut losses, mut incidents) = (0, Vec::new());
    let without_answers =
        |reason: StopReason| Outcome::stopped(program.properties.len(), reason, reports.stats());
    let Some((mut sockets, saved)) =
        reports.wait_for(Phase::Search, connection(hosts, &job, Duration::ZERO))?
    else {
        return ended(without_answers(reports.stop_reason()), incidents);
    };
    saves.check_workers(levels, &hosts.workers, &saved)?;
    loop {
        let begun = Instant::now();
        let outcome = match Connected::new(0, sockets, gives_up) {
            Ok(peers) => {
                Searcher::new(program).fast_with_peers(options, &job.anchors, peers, &files, progress)
            }
            Err(_) => without_answers(StopReason::PeerLost),
        };
        if outcome.coverage != Coverage::Stopped(StopReason::PeerLost) {
            incidents.extend(files.failure().map(|why| Incident::NotSaved(why.to_string())));
            return ended(outcome, incidents);
        }
        incidents = vec![Incident::WorkerReturned];
        losses = if begun.elapsed() < STABLE { losses + 1 } else { 1 };
        if losses == LOSSES_MAX {
            return ended(outcome, vec![Incident::WorkerLostRepeatedly]);
        }
        sockets = match reconnect(hosts, &job, &reports) {
            Ok(Some(sockets)) => sockets,
            Ok(None) => {
                return ended(
                    Outcome { coverage: Coverage::Stopped(reports.stop_reason()), ..outcome },
                    Vec::new(),
                );
            }
            Err(error) => return ended(outcome, vec![Incident::WorkerUnreachable(format!("{error:#}"))]),
        };
    }
}

/// A connection to each process but this one.
type Sockets = Vec<Option<TcpStream>>;

/// These connections, and the levels that each worker has saved.
type Connection = (Sockets, Vec<Vec<SavedLevel>>);

/// Connects to the workers after one of them was lost. `None` if the search is stopped first.
///
/// # Errors
/// Why they have not come back in time.
fn reconnect(hosts: &Hosts, job: &Job, reports: &Reports<'_>) -> anyhow::Result<Option<Sockets>> {
    let since = Instant::now();
    loop {
        match reports.wait_for(Phase::Reconnect, connection(hosts, job, Duration::from_secs(1))) {
            Ok(connection) => return Ok(connection.map(|(sockets, _)| sockets)),
            Err(error) if since.elapsed() > RETURN => return Err(error),
            Err(_) => {}
        }
    }
}

/// The work of a thread that connects after some delay.
fn connection(
    hosts: &Hosts,
    job: &Job,
    delay: Duration,
) -> impl FnOnce() -> anyhow::Result<Connection> + use<> {
    let (hosts, mut job) = (hosts.clone(), job.clone());
    move || {
        std::thread::sleep(delay);
        connect(&hosts, &mut job)
    }
}

/// Begins a search on all workers.
fn connect(hosts: &Hosts, job: &mut Job) -> anyhow::Result<Connection> {
    getrandom::fill(&mut job.search).map_err(|error| anyhow!("cannot generate random numbers: {error}"))?;
    let (mut sockets, mut saved) = (vec![None], Vec::new());
    for (index, worker) in (1..).zip(&hosts.workers) {
        job.index = index;
        let mut socket = call(&hosts.secret, worker, &Request::Search)?;
        send(&mut socket, job).with_context(|| format!("the worker `{worker}` closed the connection"))?;
        sockets.push(Some(socket));
    }
    // They connect to each other before they answer.
    for (worker, socket) in hosts.workers.iter().zip(sockets.iter_mut().flatten()) {
        let reply = receive(socket).with_context(|| format!("the worker `{worker}` does not answer"))?;
        let why = match reply {
            Reply::Ready(levels) => {
                saved.push(levels);
                continue;
            }
            Reply::Busy => "is busy with another search".to_owned(),
            Reply::OtherVersion(other) => format!("runs verdic {other}, but this host runs {}", version()),
            Reply::Unreachable { worker, why } => format!("cannot reach the worker `{worker}`: {why}"),
        };
        return Err(anyhow!("the worker `{worker}` {why}"));
    }
    Ok((sockets, saved))
}

/// Sends a request to a worker.
pub(crate) fn call(secret: &Secret, worker: &str, request: &Request) -> anyhow::Result<TcpStream> {
    let mut stream = open(worker).with_context(|| format!("cannot connect to the worker `{worker}`"))?;
    let refused = |refusal| anyhow!("the worker `{worker}` cannot be used: {refusal}");
    secret.call(&mut stream).map_err(refused)?;
    send(&mut stream, request).with_context(|| format!("the worker `{worker}` closed the connection"))?;
    Ok(stream)
}

fn open(address: &str) -> std::io::Result<TcpStream> {
    let mut last = std::io::ErrorKind::AddrNotAvailable.into();
    for address in address.to_socket_addrs()? {
        match TcpStream::connect_timeout(&address, CONNECT) {
            Ok(stream) => return prepare(&stream).map(|()| stream),
            Err(error) => last = error,
        }
    }
    Err(last)
}
