use crate::nodes::{Nodes, Place, processor};
use crate::store::{KEY, Load, Make, Measured, Store, key};
use anyhow::{Context, Result, bail, ensure};
use serde_json::Value;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// Starts clusters of the emitted store.
pub struct Maker<'a> {
    program: PathBuf,
    place: &'a Place,
    port: u16,
}

impl<'a> Maker<'a> {
    pub fn new(store: &Path, place: &'a Place, port: u16) -> Result<Self> {
        let program = if store.is_dir() { build(store)? } else { store.to_owned() };
        let program =
            program.canonicalize().with_context(|| format!("there is no `{}`", program.display()))?;
        Ok(Self { program, place, port })
    }
}

/// Builds a crate. Gives its program.
fn build(folder: &Path) -> Result<PathBuf> {
    let mut cargo = Command::new("cargo");
    cargo.args(["build", "--release", "--message-format=json-render-diagnostics"]).current_dir(folder);
    let built = cargo.stderr(Stdio::inherit()).output().context("cannot run cargo")?;
    ensure!(built.status.success(), "the crate in `{}` does not build", folder.display());
    let messages = built.stdout.split(|byte| *byte == b'\n');
    let mut programs = messages.filter_map(|message| {
        let message: Value = serde_json::from_slice(message).ok()?;
        message.get("executable")?.as_str().map(PathBuf::from)
    });
    programs.next_back().with_context(|| format!("the crate in `{}` has no program", folder.display()))
}

impl Make for Maker<'_> {
    fn name(&self) -> &'static str {
        "verdi"
    }

    fn make(&self) -> Result<Box<dyn Store>> {
        let folder = self.place.folder()?;
        let program = Program { path: self.program.clone(), cluster: folder.path().join("cluster.toml") };
        program.run(&["init", "--port", &self.port.to_string()])?;
        let text = std::fs::read_to_string(&program.cluster)?.replace("[log]", "[log]\nstate = true");
        std::fs::write(&program.cluster, text)?;
        let arguments = (0..3).map(|node| ["serve".to_owned(), node.to_string()].into()).collect();
        let nodes = Nodes::start(folder, &self.program, arguments)?;
        let put = program.run(&["put", KEY, "0"]);
        put.with_context(|| format!("the store does not start: {}", nodes.reason()))?;
        Ok(Box::new(Ours { program, port: self.port, nodes }))
    }
}

struct Ours {
    program: Program,
    port: u16,
    nodes: Nodes,
}

/// The emitted program as a client of a cluster.
struct Program {
    path: PathBuf,
    cluster: PathBuf,
}

impl Program {
    fn run(&self, arguments: &[&str]) -> Result<Vec<u8>> {
        self.run_watched(arguments, Duration::ZERO).map(|(output, _)| output)
    }

    /// Runs it, and tells the processor time that it took in its last seconds.
    fn run_watched(&self, arguments: &[&str], last: Duration) -> Result<(Vec<u8>, Duration)> {
        let mut child = Command::new(&self.path)
            .args(arguments)
            .arg("--cluster")
            .arg(&self.cluster)
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .with_context(|| format!("cannot run `{}`", self.path.display()))?;
        let cost = if last.is_zero() { Duration::ZERO } else { watch(&mut child, last)? };
        let output = child.wait_with_output()?;
        let said = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success(), "`{}` failed: {said}", arguments.join(" "));
        Ok((output.stdout, cost))
    }
}

/// Waits for the end of a process that writes little. Gives the processor time that it took in its last seconds.
fn watch(child: &mut Child, last: Duration) -> Result<Duration> {
    let mut samples = Vec::new();
    loop {
        samples.push((Instant::now(), processor(child.id())?));
        if child.try_wait()?.is_some() {
            break;
        }
        std::thread::sleep(Duration::from_millis(20));
    }
    let (end, total) = samples[samples.len() - 1];
    let before = samples.iter().find(|(at, _)| end - *at <= last).map_or(total, |(_, before)| *before);
    Ok(total - before)
}

impl Store for Ours {
    fn nodes(&mut self) -> &mut Nodes {
        &mut self.nodes
    }

    fn leader(&mut self) -> Result<usize> {
        let secret = std::fs::read_to_string(self.program.cluster.with_file_name("secret"))?;
        let start = Instant::now();
        while start.elapsed() < Duration::from_secs(10) {
            for node in 0..3 {
                let state = state(self.port + 3 * node + 2, secret.trim());
                if state.is_ok_and(|it| it.contains("\"role\":\"Leader\"")) {
                    return Ok(node.into());
                }
            }
        }
        bail!("the store has no leader: {}", self.nodes.reason())
    }

    fn fill(&mut self, keys: u64) -> Result<()> {
        let count = keys.to_string();
        let options =
            ["--keys", &count, "--count", &count, "--clients", "256", "--seconds", "3600", "--warm-up", "0"];
        self.program.run(&[&["bench", "put $next $value:128"], &options[..]].concat())?;
        let last = self.program.run(&["get", &key(keys - 1)])?;
        ensure!(last.len() > 128, "the store does not have what was put in");
        Ok(())
    }

    fn settle(&mut self) -> Result<()> {
        Ok(())
    }

    fn measure(&mut self, load: Load, time: Duration) -> Result<Measured> {
        let (puts, bytes) = load.work.puts();
        let inputs = [format!("{puts}*put $key $value:{bytes}"), format!("{}*get $key", 10 - puts)];
        let inputs: Vec<&str> =
            inputs.iter().map(String::as_str).filter(|it| !it.starts_with("0*")).collect();
        let connections = if load.apart { load.clients } else { 1 };
        let [keys, clients, connections] = [load.work.keys() as usize, load.clients, connections].map(|n| n.to_string());
        let [seconds, warm_up] = [time, time / 5].map(|time| time.as_secs_f64().to_string());
        let options = ["--keys", &keys, "--clients", &clients, "--connections", &connections];
        let times = ["--seconds", &seconds, "--warm-up", &warm_up];
        let arguments = [&["bench", "--json"], &inputs[..], &options, &times].concat();
        let (output, cost) = self.program.run_watched(&arguments, time)?;
        let report: Value = serde_json::from_slice(&output).context("`bench --json` writes no JSON")?;
        // The last row has all inputs together.
        let row = report["rows"].as_array().and_then(|rows| rows.last()).context("`bench` tells nothing")?;
        let number = |name: &str| row[name].as_f64().with_context(|| format!("`bench` does not tell {name}"));
        let per_second = number("per_second")?;
        Ok(Measured {
            per_second,
            p50_ms: number("p50_ms")?,
            p99_ms: number("p99_ms")?,
            client_us: cost.as_secs_f64() * 1e6 / (per_second * time.as_secs_f64()),
            failed: report["failed"].as_u64().context("`bench` does not tell what failed")?,
        })
    }

    fn put_without(&mut self, _dead: usize) -> Result<()> {
        self.program.run(&["put", KEY, "0", "--timeout", "60"]).map(drop)
    }

    /// A load of one request asks one node only, and waits while it recovers; a client would leave it for a while.
    fn get_at(&mut self, node: usize) -> Result<()> {
        let node = node.to_string();
        let load = ["bench", "get $next", "--keys", "1", "--count", "1", "--clients", "1", "--json"];
        let arguments = [&load[..], &["--node", &node, "--warm-up", "0", "--seconds", "60"]].concat();
        let start = Instant::now();
        loop {
            let answered = self.program.run(&arguments).and_then(|output| {
                let report: Value = serde_json::from_slice(&output)?;
                ensure!(report["rows"][0]["outputs"] == 1, "the node has no output");
                Ok(())
            });
            if answered.is_ok() || start.elapsed() > Duration::from_secs(60) {
                return answered;
            }
            std::thread::sleep(Duration::from_millis(5));
        }
    }
}

/// The state of the node whose HTTP port this is.
fn state(port: u16, secret: &str) -> Result<String> {
    let mut stream = TcpStream::connect(("127.0.0.1", port))?;
    stream.set_read_timeout(Some(Duration::from_secs(5)))?;
    let headers = format!("Host: localhost\r\nAuthorization: Bearer {secret}\r\nConnection: close");
    stream.write_all(format!("GET /state HTTP/1.1\r\n{headers}\r\n\r\n").as_bytes())?;
    let mut state = String::new();
    stream.read_to_string(&mut state)?;
    Ok(state)
}
