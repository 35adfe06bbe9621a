//! A PostgreSQL server, and a client for the simple queries of its protocol.

use std::io::{BufRead, BufReader, Read, Write};
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use rustix::process::{Signal, geteuid};

use crate::servers::{PATIENCE, Server, free_port, installed};

/// The user and group that run the server instead of root, which PostgreSQL refuses.
const NOBODY: u32 = 65534;

const PROTOCOL_VERSION: u32 = 3 << 16;

/// The rows of a result, or the SQLSTATE of an error.
pub(crate) type Rows = Result<Vec<Vec<i64>>, String>;

/// A program that comes with the server.
pub(crate) fn tool_path(name: &str) -> PathBuf {
    // Debian keeps the programs of the server off the path.
    let versions = std::fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten();
    let initdb = installed("initdb", versions.map(|version| version.path().join("bin")));
    initdb.canonicalize().expect("it was found").with_file_name(name)
}

/// A program of the server, for the data below a folder.
fn command(name: &str, folder: &Path) -> Command {
    let mut command = Command::new(tool_path(name));
    command.current_dir(folder).args(["-D", "data"]);
    if geteuid().is_root() {
        std::os::unix::fs::chown(folder, Some(NOBODY), Some(NOBODY)).expect("root may do this");
        command.uid(NOBODY).gid(NOBODY);
    }
    command
}

/// The data of a new server. It is made once, because `initdb` takes longer than many tests.
fn empty_data() -> PathBuf {
    let version = Command::new(tool_path("initdb")).arg("--version").output().expect("it is installed");
    let parent = Path::new(env!("CARGO_TARGET_TMPDIR"));
    let kept = parent.join(String::from_utf8_lossy(&version.stdout).trim());

    if !kept.exists() {
        let folder = tempfile::tempdir().expect("there is room for a folder");
        let options = ["--username=verdi", "--auth=trust", "--no-sync", "--no-locale", "--encoding=UTF8"];
        let created = command("initdb", folder.path()).args(options).output().expect("it is installed");
        assert!(created.status.success(), "{}", String::from_utf8_lossy(&created.stderr));

        // Another test may have been faster. Then its data is kept.
        let whole = tempfile::tempdir_in(parent).expect("there is room for a folder");
        copy(&folder.path().join("data"), whole.path());
        assert!(std::fs::rename(whole.path(), &kept).is_ok() || kept.exists());
    }
    kept.join("data")
}

/// Copies a folder into another, with its owner and its permissions.
fn copy(from: &Path, into: &Path) {
    assert!(Command::new("cp").arg("-Rp").args([from, into]).status().expect("Unix has it").success());
}

pub(crate) struct Postgres {
    server: Server,
    folder: tempfile::TempDir,
    pub(crate) port: u16,
}

impl Postgres {
    /// Starts a server without data. It listens only on a Unix socket.
    pub(crate) fn start() -> Self {
        Self::launch(None)
    }

    /// Starts a server that also listens on loopback. There it admits `app`, who owns the database of
    /// that name and is no superuser, but has the right that `drive` needs to restore data.
    /// A test that needs a second user may create `keeper`.
    pub(crate) fn on_loopback(password: Option<&str>) -> Self {
        let mut postgres = Self::launch(Some(if password.is_some() { "scram-sha-256" } else { "trust" }));
        let password = password.map_or_else(|| "NULL".to_owned(), |password| format!("'{password}'"));
        let mut connection = postgres.connect();
        connection.query(&format!("CREATE ROLE app LOGIN PASSWORD {password}"));
        connection.query("CREATE DATABASE app OWNER app");
        connection.query("GRANT SET ON PARAMETER session_replication_role TO app");
        postgres
    }

    /// `login` is the method by which `app` logs in on loopback, if it may.
    fn launch(login: Option<&str>) -> Self {
        let folder = tempfile::tempdir().expect("there is room for a folder");
        copy(&empty_data(), folder.path());

        if let Some(login) = login {
            let rules = format!("local all all trust\nhost all app,keeper 127.0.0.1/32 {login}\n");
            std::fs::write(folder.path().join("data/pg_hba.conf"), rules).expect("initdb has made it");
        }

        let port = free_port();
        let host = if login.is_some() { "127.0.0.1" } else { "" };
        let mut postgres = command("postgres", folder.path());
        postgres.args(["-h", host, "-p", &port.to_string(), "-k"]).arg(folder.path());
        postgres.args([
            "--password_encryption=scram-sha-256",
            "--fsync=off",
            "--max_prepared_transactions=4",
            "--autovacuum=off",
            "--deadlock_timeout=1ms",
        ]);
        // With the index, `Serializable` tracks single rows, and so commits as much as it can.
        postgres.args(["--enable_seqscan=off", "--jit=off"]);
        Self { server: Server::start(&mut postgres, Signal::INT), folder, port }
    }

    /// Tells libpq how to log in through the Unix socket.
    pub(crate) fn connection_string(&self) -> String {
        format!("host='{}' port={} user=verdi dbname=postgres", self.folder.path().display(), self.port)
    }

    pub(crate) fn connect(&mut self) -> Connection {
        let socket = self.folder.path().join(format!(".s.PGSQL.{}", self.port));
        self.server.connect(|| Connection::open(&socket))
    }
}

pub(crate) struct Connection {
    stream: BufReader<UnixStream>,
    /// The process that serves this connection.
    pub(crate) backend: i64,
}

impl Connection {
    fn open(socket: &Path) -> Option<Self> {
        let stream = UnixStream::connect(socket).ok()?;
        stream.set_read_timeout(Some(PATIENCE)).expect("it is not zero");
        let mut connection = Self { stream: BufReader::new(stream), backend: 0 };
        connection.write(
            b"",
            &[&PROTOCOL_VERSION.to_be_bytes(), &b"user\0verdi\0database\0postgres\0\0"[..]].concat(),
        );
        // A server that is still starting answers with an error.
        if connection.read().0 == b'E' {
            return None;
        }
        connection.receive().ok()?;
        connection.backend = connection.query("SELECT pg_backend_pid()")[0][0];
        Some(connection)
    }

    /// Runs statements that neither wait nor fail.
    pub(crate) fn query(&mut self, sql: &str) -> Vec<Vec<i64>> {
        self.send(sql);
        self.receive().unwrap_or_else(|state| panic!("error {state} in {sql}"))
    }

    pub(crate) fn send(&mut self, sql: &str) {
        self.write(b"Q", format!("{sql}\0").as_bytes());
    }

    /// Whether the answer has begun to arrive.
    pub(crate) fn has_answer(&mut self) -> bool {
        self.stream.get_ref().set_nonblocking(true).expect("the socket is open");
        let arrived = self.stream.fill_buf().is_ok();
        self.stream.get_ref().set_nonblocking(false).expect("the socket is open");
        arrived
    }

    /// Reads until the server is ready for the next query.
    pub(crate) fn receive(&mut self) -> Rows {
        let mut result = Ok(Vec::new());
        loop {
            match (self.read(), &mut result) {
                ((b'Z', _), _) => return result,
                ((b'D', row), Ok(rows)) => rows.push(integers(&row)),
                ((b'E', fields), _) => {
                    let state = fields.split(|&byte| byte == 0).find_map(|field| field.strip_prefix(b"C"));
                    result = Err(String::from_utf8_lossy(state.expect("every error has one")).into_owned());
                }
                _ => {}
            }
        }
    }

    fn write(&mut self, tag: &[u8], body: &[u8]) {
        let length = u32::try_from(body.len() + 4).expect("queries are short").to_be_bytes();
        self.stream.get_mut().write_all(&[tag, &length, body].concat()).expect("the server runs");
    }

    fn read(&mut self) -> (u8, Vec<u8>) {
        let mut header = [0; 5];
        self.stream.read_exact(&mut header).expect("the server answers");
        let [tag, length @ ..] = header;
        let mut body = vec![0; u32::from_be_bytes(length) as usize - 4];
        self.stream.read_exact(&mut body).expect("the server answers");
        (tag, body)
    }
}

/// The columns of a `DataRow`: after their number, each has a length and a text.
fn integers(row: &[u8]) -> Vec<i64> {
    let mut columns = Vec::new();
    let mut rest = &row[2..];
    while let Some((length, after)) = rest.split_first_chunk() {
        let (text, after) = after.split_at(u32::from_be_bytes(*length) as usize);
        columns.push(String::from_utf8_lossy(text).parse().expect("all columns are integers"));
        rest = after;
    }
    columns
}
