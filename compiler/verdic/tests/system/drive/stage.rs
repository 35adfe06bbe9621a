//! A folder with copies of the programs, and the servers that they use.

use std::ffi::OsString;
use std::io::{BufRead, BufReader};
use std::net::{Ipv4Addr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use rustix::process::Signal;

use crate::servers::postgres::{Postgres, tool_path};
use crate::servers::{PATIENCE, Server, free_port, installed};
use crate::{Ended, Folder};

pub(super) struct Stage {
    environment: Vec<(&'static str, OsString)>,
    postgres: Option<Postgres>,
    servers: Vec<Server>,
    pub(super) folder: Folder,
}

impl Stage {
    /// A stage without servers.
    pub(super) fn new() -> Self {
        // What the path has may be the script of a version manager, which takes longer than a run.
        let mut python = Command::new(installed("python3", []));
        let found = python.args(["-S", "-c", "import sys; print(sys.executable)"]).output();
        let python = PathBuf::from(Ended::from(found.expect("it is installed")).out.trim());

        let folder = Folder::new();
        let first = [PathBuf::from(folder.path("venv/bin")), python.with_file_name("")];
        let others = std::env::var_os("PATH").unwrap_or_default();
        let path = std::env::join_paths(first.into_iter().chain(std::env::split_paths(&others)));
        let environment = vec![
            ("PATH", path.expect("no folder has a colon")),
            ("XDG_STATE_HOME", folder.path("state").into()),
            ("VARIANT", OsString::new()),
            ("PASSWORD", OsString::new()),
        ];
        let stage = Self { environment, postgres: None, servers: Vec::new(), folder };
        stage.copy("programs");
        stage
    }

    /// Copies the files of a folder that is beside this file.
    pub(super) fn copy(&self, name: &str) {
        let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/system/drive").join(name);
        let entries = std::fs::read_dir(source).expect("the folder exists").flatten();
        for entry in entries.filter(|entry| entry.path().is_file()) {
            std::fs::copy(entry.path(), self.folder.0.path().join(entry.file_name())).expect("there is room");
        }
    }

    /// Sets a variable for all later commands.
    pub(super) fn set(&mut self, name: &'static str, value: impl Into<OsString>) {
        self.environment.push((name, value.into()));
    }

    /// Adds PostgreSQL. `$PG_PORT` is its port, and `$PG` its URL without the password.
    pub(super) fn with_postgres(mut self, password: Option<&str>) -> Self {
        let postgres = Postgres::on_loopback(password);
        self.set("PG_PORT", postgres.port.to_string());
        self.set("PG", format!("postgres://app@127.0.0.1:{}/app", postgres.port));
        self.postgres = Some(postgres);
        self
    }

    /// The port of PostgreSQL.
    pub(super) fn postgres_port(&self) -> u16 {
        self.postgres.as_ref().expect("it was added").port
    }

    /// Adds a database to PostgreSQL. The user `app` owns it.
    pub(super) fn create_database(&mut self, name: &str) {
        let postgres = self.postgres.as_mut().expect("it was added");
        postgres.connect().query(&format!("CREATE DATABASE {name} OWNER app"));
    }

    /// Runs SQL as the superuser, in the database `postgres`.
    pub(super) fn administer(&mut self, sql: &str) {
        self.postgres.as_mut().expect("it was added").connect().query(sql);
    }

    /// Runs a tool such as `psql` as the user `app`, and returns what it prints.
    pub(super) fn postgres_tool(&self, tool: &str, database: &str, arguments: &[&str]) -> String {
        let url = format!("postgres://app@127.0.0.1:{}/{database}", self.postgres_port());
        let output = self.program(tool_path(tool)).args(arguments).args(["-d", &url]).output();
        let ended = Ended::from(output.expect("it is installed"));
        assert_eq!(ended.code, 0, "{}", ended.err);
        ended.out
    }

    /// What `pg_dump` prints for a database, without its random key.
    pub(super) fn dump_postgres(&self, database: &str) -> String {
        let dump = self.postgres_tool("pg_dump", database, &[]);
        let is_key = |line: &str| line.starts_with("\\restrict") || line.starts_with("\\unrestrict");
        dump.split_inclusive('\n').filter(|line| !is_key(line)).collect()
    }

    /// Adds Redis. `$REDIS` is its port.
    pub(super) fn with_redis(mut self) -> Self {
        let port = self.start_redis("");
        self.set("REDIS", port.to_string());
        self
    }

    /// Starts Redis, and returns its port. An empty password is none.
    pub(super) fn start_redis(&mut self, password: &str) -> u16 {
        let mut redis = self.program(installed("redis-server", []));
        redis.args(["--bind", "127.0.0.1", "--save", "", "--requirepass", password, "--port"]);
        self.serve(&mut redis)
    }

    /// Starts a server whose last argument is its port, and returns that.
    pub(super) fn serve(&mut self, command: &mut Command) -> u16 {
        let port = free_port();
        let mut server = Server::start(command.arg(port.to_string()), Signal::KILL);
        server.connect(|| TcpStream::connect((Ipv4Addr::LOCALHOST, port)).ok());
        self.servers.push(server);
        port
    }

    /// A command that runs in the folder, with the variables.
    pub(super) fn program(&self, program: impl Into<OsString>) -> Command {
        let program: OsString = program.into();
        let mut command = Command::new(program);
        command.current_dir(self.folder.0.path()).envs(self.environment.iter().cloned());
        command.env_remove("RUST_BACKTRACE").stdin(Stdio::null());
        command
    }

    /// Starts `verdic drive`. The line has its arguments, after any variables: `VARIANT=x a.verdi --restart`.
    /// Unless it has `--patience`, there is enough for a busy machine.
    pub(super) fn start(&self, line: &str) -> Child {
        self.drive(line).spawn().expect("the binary was built for this test")
    }

    /// The command that [`Self::start`] starts.
    pub(super) fn drive(&self, line: &str) -> Command {
        let words: Vec<&str> = line.split(' ').collect();
        let variables: Vec<(&str, &str)> = words.iter().map_while(|word| word.split_once('=')).collect();
        let mut command = self.program(env!("CARGO_BIN_EXE_verdic"));
        command.arg("drive").args(&words[variables.len()..]).envs(variables);
        if !words.contains(&"--patience") {
            command.args(["--patience", &PATIENCE.as_secs().to_string()]);
        }
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        command
    }

    /// Writes `a.verdi`, in which `Web` runs `snippet.py` once. `rules` has the role and the rules of `Db`.
    pub(super) fn write_snippet_model(&self, service: &str, calls: &str, property: &str, rules: &str) {
        let text = format!(
            r#"system S {{
              node Db {{ {service} }}
              node Web {{ on start {{ {calls} }} }}
              {property}
            }}
            check "a" S {{ under async }}
            program "a" for S {{
              node Web runs "python3 -S snippet.py {{port}}" {{
                env DB = "{{Db}}"; env REDIS = "{{Db}}"; start = "POST /run"
              }}
              node Db is {rules}
            }}"#
        );
        self.folder.file("a.verdi", text);
    }

    /// Drives `a.verdi` with some statements of Python. It must end as [`assert_ends`] says.
    #[track_caller]
    pub(super) fn assert_snippet(&self, flags: &str, snippet: &str, code: i32, parts: &[&str]) -> Ended {
        let mut drive = self.drive(format!("a.verdi {flags}").trim_end());
        assert_ends(
            drive.env("CODE", snippet).spawn().expect("the binary was built for this test"),
            code,
            parts,
        )
    }

    /// Runs `verdic drive` with a line as for [`Self::start`]. It must end as [`assert_ends`] says.
    #[track_caller]
    pub(super) fn assert(&self, line: &str, code: i32, parts: &[&str]) -> Ended {
        assert_ends(self.start(line), code, parts)
    }
}

/// Requires an exit code, and that the output has all the parts. Gaps and line ends count as one space.
#[track_caller]
pub(super) fn assert_ends(child: Child, code: i32, parts: &[&str]) -> Ended {
    let ended = Ended::from(child.wait_with_output().expect("the binary ends"));
    let printed = format!("{}{}", ended.out, ended.err);
    assert_eq!(ended.code, code, "{printed}");
    let words = printed.split_whitespace().collect::<Vec<_>>().join(" ");
    for part in parts {
        assert!(words.contains(part), "`{part}` is missing in\n{printed}");
    }
    ended
}

/// Waits until a drive shows some progress.
#[track_caller]
pub(super) fn await_progress(child: &mut Child, text: &str) {
    let mut lines = BufReader::new(child.stderr.as_mut().expect("it is piped")).lines().map_while(Result::ok);
    assert!(lines.any(|line| line.contains(text)), "the drive has ended without `{text}`");
}
