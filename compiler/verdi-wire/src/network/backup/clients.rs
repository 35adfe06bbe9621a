//! Notices the clients of a database that do not go through the driver.
//!
//! A server does not say who has written a row or a key, but it counts its logins. If the driver accounts for
//! all new logins, and the connections from before have stayed idle, then the driver has seen every write.

use super::{Source, postgres, redis};
use anyhow::Result;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::{Duration, Instant};
use verdi_hir::hir::Protocol;

/// How long a client that has just been active gets to leave. It has probably loaded the fixtures.
const LEAVING_TIME: Duration = Duration::from_millis(300);

/// What a server says about its connections.
pub(super) trait ClientList {
    /// Names this connection.
    fn set_name(&mut self, name: &str) -> Result<()>;

    /// The number of connections with a name.
    fn count_named(&mut self, name: &str) -> Result<usize>;

    fn census(&mut self) -> Result<Census>;
}

pub(super) struct Census {
    /// The number of logins so far.
    pub(super) logins: u64,
    /// For how long each other connection has at least been idle, by its id.
    pub(super) idle_times: BTreeMap<i64, Duration>,
}

impl Source {
    pub(super) fn client_list(&self) -> Result<Box<dyn ClientList>> {
        if self.is_redis() {
            Ok(Box::new(redis::Activity::connect(self)?))
        } else {
            Ok(Box::new(postgres::Activity::connect(self)?))
        }
    }
}

/// What one counter of logins covers: a database of PostgreSQL, or a whole server of Redis.
type Scope = (SocketAddr, String);

fn scope(protocol: Protocol, socket: SocketAddr, database: &str) -> Scope {
    (socket, if protocol == Protocol::Redis { String::new() } else { database.to_owned() })
}

/// The logins of the driver, both its own and those for processes.
#[derive(Clone, Default)]
pub(in crate::network) struct Logins(Rc<RefCell<BTreeMap<Scope, u64>>>);

impl Logins {
    pub(in crate::network) fn count(&self, protocol: Protocol, socket: SocketAddr, database: &str) {
        *self.0.borrow_mut().entry(scope(protocol, socket, database)).or_default() += 1;
    }
}

impl Source {
    fn scope(&self) -> Scope {
        scope(self.protocol, self.socket, &self.database)
    }

    /// The logins of a census that are not those of the driver.
    fn other_logins(&self, census: &Census) -> u64 {
        census.logins.wrapping_sub(self.logins.0.borrow().get(&self.scope()).copied().unwrap_or(0))
    }
}

/// Watches the databases of a drive. A watch is `None` if its server does not tell enough.
#[derive(Default)]
pub(in crate::network) struct Visitors(BTreeMap<Scope, Option<Baseline>>);

struct Baseline {
    list: Box<dyn ClientList>,
    since: Instant,
    other_logins: u64,
    /// The connections of other clients.
    connected: Vec<i64>,
}

impl Visitors {
    /// Begins to watch a database, unless it is watched. `own` has the ids of the connections of processes.
    pub(in crate::network) fn watch(&mut self, source: &Source, own: &[i32]) {
        let baseline = || -> Result<Baseline> {
            let mut list = source.client_list()?;
            let began = Instant::now();
            loop {
                let since = Instant::now();
                let mut census = list.census()?;
                census.idle_times.retain(|id, _| own.iter().all(|own| i64::from(*own) != *id));

                if began.elapsed() > LEAVING_TIME
                    || census.idle_times.values().all(|idle| *idle > LEAVING_TIME)
                {
                    let connected = census.idle_times.keys().copied().collect();
                    return Ok(Baseline {
                        list,
                        since,
                        other_logins: source.other_logins(&census),
                        connected,
                    });
                }
                std::thread::sleep(LEAVING_TIME / 50);
            }
        };
        self.0.entry(source.scope()).or_insert_with(|| baseline().ok());
    }

    /// Ends the watch of a database that is about to be dropped.
    pub(in crate::network) fn forget(&mut self, source: &Source) {
        self.0.remove(&source.scope());
    }

    /// Whether another client may have used a database since its watch began.
    pub(in crate::network) fn may_have_come(&mut self, source: &Source) -> bool {
        let Some(Some(baseline)) = self.0.get_mut(&source.scope()) else { return true };
        let Ok(census) = baseline.list.census() else { return true };

        let elapsed = baseline.since.elapsed();
        let has_stayed_idle = |id: &i64| census.idle_times.get(id).is_some_and(|idle| *idle >= elapsed);
        source.other_logins(&census) != baseline.other_logins
            || !baseline.connected.iter().all(has_stayed_idle)
    }
}
