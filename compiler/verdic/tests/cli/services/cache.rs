//! `Cache` against Redis. What Redis answers becomes a Verdi test, which takes the same steps.

use std::io::{BufRead, BufReader, Write};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::Command;

use rustix::process::Signal;

use crate::services::check;
use crate::services::server::{PATIENCE, Server, installed};

const KEYS: [i64; 2] = [1, 2];

/// The script with which the manual of Redis releases a lock.
const DELETE_IF_EQUAL: &str =
    "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end";

const SYSTEM: &str = "
use std.services.{Cache}

type Call = Get(k: int) | Set(k: int, v: int) | SetIfAbsent(k: int, v: int) | Delete(k: int) | DeleteIfEqual(k: int, v: int)

system Cached {
  node Redis = Cache<int, int>()

  node Client {
    input Ask(request: Call)
    on input Ask(Get(k)) { await Redis.Get(k) }
    on input Ask(Set(k, v)) { await Redis.Set(k, v) }
    on input Ask(SetIfAbsent(k, v)) { await Redis.SetIfAbsent(k, v) }
    on input Ask(Delete(k)) { await Redis.Delete(k) }
    on input Ask(DeleteIfEqual(k, v)) { await Redis.DeleteIfEqual(k, v) }
  }
}
";

#[derive(Clone, Copy, Debug)]
enum Call {
    Get(i64),
    Set(i64, i64),
    SetIfAbsent(i64, i64),
    Delete(i64),
    DeleteIfEqual(i64, i64),
}

struct Redis {
    stream: BufReader<UnixStream>,
    _server: Server,
}

impl Redis {
    fn start(program: &Path, folder: &Path) -> Self {
        let socket = folder.join("socket");
        let mut command = Command::new(program);
        command.current_dir(folder).args(["--port", "0", "--save", "", "--unixsocket"]).arg(&socket);
        let mut server = Server::start(command.args(["--maxmemory-policy", "volatile-random"]), Signal::KILL);
        let stream = server.connect(|| UnixStream::connect(&socket).ok());
        stream.set_read_timeout(Some(PATIENCE)).expect("it is not zero");
        Self { stream: BufReader::new(stream), _server: server }
    }

    /// Sends an inline command. Returns the text of the reply, unless it is nil.
    fn ask(&mut self, command: &str) -> Option<String> {
        self.stream.get_mut().write_all(format!("{command}\r\n").as_bytes()).expect("the server runs");
        let mut lines = (&mut self.stream).lines().map(|line| line.expect("the server answers"));
        match lines.next().expect("the server answers").split_at(1) {
            ("$", "-1") => None,
            ("$", _) => lines.next(),
            ("+" | ":", text) => Some(text.to_owned()),
            (_, error) => panic!("{command}: {error}"),
        }
    }

    /// Makes a call. Returns the steps of a test that makes it too, and gets the same answer.
    fn call(&mut self, call: Call) -> String {
        let one = Some("1".to_owned());
        let answer = match call {
            Call::Get(k) => self.ask(&format!("GET {k}")).map_or("(None)".into(), |v| format!("(Some({v}))")),
            Call::Set(k, v) => self.ask(&format!("SET {k} {v}")).map(|_| String::new()).expect("it is OK"),
            Call::SetIfAbsent(k, v) => format!("({})", self.ask(&format!("SET {k} {v} NX")).is_some()),
            Call::Delete(k) => format!("({})", self.ask(&format!("DEL {k}")) == one),
            Call::DeleteIfEqual(k, v) => {
                format!("({})", self.ask(&format!("EVAL \"{DELETE_IF_EQUAL}\" 1 {k} {v}")) == one)
            }
        };
        let request = format!("{call:?}");
        let (name, _) = request.split_once('(').expect("every call has a key");
        format!(
            "input Ask({request}) at Client\n\
             deliver {request} from Client to Redis\n\
             deliver answer {name}{answer} from Redis to Client\n"
        )
    }

    fn read_all(&mut self) -> String {
        KEYS.map(|key| self.call(Call::Get(key))).concat()
    }

    /// Makes memory so short that Redis evicts a key. Its policy evicts only keys that can expire.
    fn evict(&mut self, key: i64) -> String {
        self.ask(&format!("EXPIRE {key} 3600"));
        self.ask("CONFIG SET maxmemory 1");
        assert_eq!(self.ask(&format!("GET {key}")), None);
        self.ask("CONFIG SET maxmemory 0");
        format!("timeout evict at Redis choosing {key}\n")
    }
}

fn assert_repeats(steps: &str) {
    let program = format!("{SYSTEM}\ntest \"as Redis\" for Cached under crash {{\n{steps}}}\n");
    check(&program).unwrap_or_else(|report| panic!("{report}"));
}

#[test]
fn every_call_in_every_state_answers_as_redis() {
    let Some(program) = installed("redis-server", []) else { return };
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let mut redis = Redis::start(&program, folder.path());
    let put = |key, value: Option<i64>| value.map_or(Call::Delete(key), |value| Call::Set(key, value));
    let mut steps = String::new();
    for first in [None, Some(7), Some(8)] {
        for second in [None, Some(7)] {
            for call in [
                Call::Get(1),
                Call::Set(1, 7),
                Call::SetIfAbsent(1, 7),
                Call::Delete(1),
                Call::DeleteIfEqual(1, 7),
            ] {
                steps += &[put(1, first), put(2, second), call].map(|call| redis.call(call)).concat();
                steps += &redis.read_all();
            }
        }
    }
    assert_repeats(&steps);
}

#[test]
fn evictions_and_crashes_lose_what_redis_loses() {
    let Some(program) = installed("redis-server", []) else { return };
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let mut redis = Redis::start(&program, folder.path());
    let mut steps = String::new();
    for key in KEYS {
        steps += &KEYS.map(|key| redis.call(Call::SetIfAbsent(key, 7))).concat();
        steps += &redis.evict(key);
        steps += &redis.read_all();
    }
    drop(redis);
    steps += "crash Redis\nreboot Redis\n";
    steps += &Redis::start(&program, folder.path()).read_all();
    assert_repeats(&steps);
}
