use crate::Secret;
use crate::coordinator::call;
use crate::exchange::Connected;
use crate::message::{Job, Reply, Request, SearchId, prepare, receive, send, version};
use anyhow::{Context, bail};
use std::fs;
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::PathBuf;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant};
use verdi_explore::{Coverage, Go, LevelFiles, Options, StopReason, WaitReduction, digest};
use verdi_machine::{Budget, MemoryLimit};
use verdi_search::Searcher;

/// How long a worker waits for the connections of the others.
const PATIENCE: Duration = Duration::from_secs(10);

/// The stack of a thread that may run a search. Only what is used takes memory.
const STACK_BYTES: usize = 256 << 20;

/// Prints a line.
type Log<'a> = &'a (dyn Fn(&str) + Sync);

/// The start of the names of files in which searches are saved.
const FILES: &str = "verdic-part-";

/// What a worker may use.
#[derive(Clone, Debug)]
pub struct Limits {
    /// The number of threads.
    pub threads: usize,
    /// The memory of a search in bytes.
    pub memory: u64,
    /// The memory of the whole process.
    pub resident: Option<MemoryLimit>,
    /// The folder in which a search is saved. No other worker may use it. Default: a temporary one for its address.
    pub folder: Option<PathBuf>,
}

/// A process that takes part in the searches of others, one after the other.
pub struct Worker {
    listener: TcpListener,
    secret: Secret,
    limits: Limits,
    folder: PathBuf,
    state: Mutex<State>,
    arrived: Condvar,
}

#[derive(Default)]
struct State {
    is_busy: bool,
    /// Connections from other workers, for searches that have not begun here.
    waiting: Vec<Waiting>,
}

struct Waiting {
    search: SearchId,
    from: usize,
    stream: TcpStream,
    since: Instant,
}

/// Lets the worker take part in the next search.
struct Turn<'a>(&'a Worker);

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        self.0.state().is_busy = false;
    }
}

impl Worker {
    /// Waits for searches at an address.
    ///
    /// # Errors
    /// The address cannot be used.
    pub fn bind(address: &str, secret: Secret, limits: Limits) -> anyhow::Result<Self> {
        let listener = TcpListener::bind(address).with_context(|| format!("cannot listen on `{address}`"))?;
        let port = listener.local_addr()?.port();
        let temporary = || std::env::temp_dir().join(format!("verdic-worker-{port}"));
        let folder = limits.folder.clone().unwrap_or_else(temporary);
        fs::create_dir_all(&folder)
            .with_context(|| format!("cannot create the folder `{}`", folder.display()))?;
        let (state, arrived) = Default::default();
        Ok(Self { listener, secret, limits, folder, state, arrived })
    }

    /// The address at which it listens.
    ///
    /// # Errors
    /// The system does not know it.
    pub fn address(&self) -> std::io::Result<SocketAddr> {
        self.listener.local_addr()
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Takes part in searches forever. `log` gets a line for each of them, and for each connection that is refused.
    pub fn serve(&self, log: Log<'_>) {
        thread::scope(|scope| {
            for stream in self.listener.incoming() {
                let Ok(stream) = stream else {
                    // Too many files may be open.
                    thread::sleep(Duration::from_millis(100));
                    continue;
                };
                let handle = || {
                    let from = stream.peer_addr().map_or_else(|_| "?".to_owned(), |from| from.to_string());
                    if let Err(error) = self.handle(stream, log) {
                        log(&format!("{from}: {error:#}"));
                    }
                };
                let builder = thread::Builder::new().name("search".into()).stack_size(STACK_BYTES);
                if let Err(error) = builder.spawn_scoped(scope, handle) {
                    log(&format!("closed a connection because too many are open: {error}"));
                }
            }
        });
    }

    fn handle(&self, mut stream: TcpStream, log: Log<'_>) -> anyhow::Result<()> {
        prepare(&stream)?;
        if let Err(refusal) = self.secret.answer(&mut stream) {
            bail!("refused: {refusal}");
        }
        match receive(&mut stream)? {
            Request::Search => {
                let job = receive(&mut stream)?;
                self.take_part(job, stream, log)
            }
            Request::Peer { search, from } => {
                let mut state = self.state();
                state.waiting.retain(|waiting| waiting.since.elapsed() < PATIENCE);
                state.waiting.push(Waiting { search, from, stream, since: Instant::now() });
                self.arrived.notify_all();
                Ok(())
            }
        }
    }

    fn take_part(&self, job: Job, mut caller: TcpStream, log: Log<'_>) -> anyhow::Result<()> {
        if job.version != version() {
            return send(&mut caller, &Reply::OtherVersion(version()));
        }
        if std::mem::replace(&mut self.state().is_busy, true) {
            return send(&mut caller, &Reply::Busy);
        }
        let turn = Turn(self);
        let mut sockets = match self.connect(&job) {
            Ok(sockets) => sockets,
            Err((worker, why)) => return send(&mut caller, &Reply::Unreachable { worker, why }),
        };
        let files = self.files(&job);
        send(&mut caller, &Reply::Ready(files.present()))?;
        sockets[0] = Some(caller);
        let peers = Connected::new(job.index, sockets, &|| false).context("a connection was lost")?;
        log(&format!("`{}`: searching with {} others", job.title, job.workers.len()));
        let limits = Options {
            workers: self.limits.threads,
            memory_max: Some(self.limits.memory),
            budget: Budget { memory: self.limits.resident, ..Budget::default() },
            reduces_waits: if job.reduces_waits.is_some() {
                WaitReduction::Always
            } else {
                WaitReduction::Never
            },
            small_groups: job.reduces_waits.unwrap_or_default(),
            ..Options::default()
        };
        let (program, options) = (Arc::new(job.program), job.options.with(limits));
        let outcome =
            Searcher::new(&program).fast_with_peers(&options, &job.anchors, peers, &files, &mut |_| Go::On);
        drop(turn);
        if let Some(why) = files.failure() {
            log(&format!("`{}`: a checkpoint could not be written: {why}", job.title));
        }
        log(&match outcome.coverage {
            Coverage::Stopped(StopReason::PeerLost) => format!("`{}`: a connection was lost", job.title),
            Coverage::Stopped(_) => format!("`{}`: stopped early", job.title),
            _ => format!("`{}`: done, {} worlds in all", job.title, outcome.stats.distinct),
        });
        Ok(())
    }

    /// The files of a search. Those of other searches are removed if nobody can resume these.
    fn files(&self, job: &Job) -> LevelFiles {
        let named = |name: &str| job.files(&self.folder.join(FILES.to_owned() + name));
        let temporary = named("temporary");
        for path in temporary.of_other_searches() {
            // A file that stays only takes up space.
            let _ = fs::remove_file(path);
        }
        if !job.is_kept {
            return temporary;
        }
        named(&digest(&format!("{:?}", job.identity())))
    }

    /// Connects to the workers after this one, and waits for those before it. An error names a worker that cannot be reached.
    fn connect(&self, job: &Job) -> Result<Vec<Option<TcpStream>>, (String, String)> {
        let mut sockets: Vec<Option<TcpStream>> = (0..=job.workers.len()).map(|_| None).collect();
        for (to, worker) in (1..).zip(&job.workers).skip(job.index) {
            let request = Request::Peer { search: job.search, from: job.index };
            sockets[to] = Some(
                call(&self.secret, worker, &request)
                    .map_err(|error| (worker.clone(), format!("{error:#}")))?,
            );
        }
        let until = Instant::now() + PATIENCE;
        let mut state = self.state();
        while let Some(missing) = (1..job.index).find(|from| sockets[*from].is_none()) {
            for waiting in state.waiting.extract_if(.., |waiting| waiting.search == job.search) {
                if let Some(socket) = sockets.get_mut(waiting.from) {
                    *socket = Some(waiting.stream);
                }
            }
            if sockets[missing].is_none() {
                let Some(left) = until.checked_duration_since(Instant::now()) else {
                    return Err((job.workers[missing - 1].clone(), "it does not connect".to_owned()));
                };
                state = self.arrived.wait_timeout(state, left).unwrap_or_else(PoisonError::into_inner).0;
            }
        }
        Ok(sockets)
    }
}
