//! The command line, as an operator uses it.

use crate::runtime::cluster::free_port;
use crate::runtime::program;
use crate::runtime::store::Server;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};
use tempfile::TempDir;
use verdi_runtime::cluster::template;

/// All nodes, which stop in the end.
struct Up(Child);

impl Drop for Up {
    fn drop(&mut self) {
        // The number of a process that has ended may be that of another.
        if matches!(self.0.try_wait(), Ok(None)) {
            let _ = Command::new("kill").arg(self.0.id().to_string()).status();
        }
        let _ = self.0.wait();
    }
}

/// What a command prints, and whether it succeeds.
fn run(folder: &Path, args: &[&str]) -> (String, bool) {
    let output = Command::new(program()).args(args).current_dir(folder).output().unwrap();
    let text = [output.stdout, output.stderr].concat();
    (String::from_utf8(text).unwrap(), output.status.success())
}

/// Writes a cluster file with free ports.
fn init(folder: &Path) {
    // The ports of all nodes follow one another.
    let first = loop {
        let ports: Vec<u16> = (0..9).map(|_| free_port()).collect();
        if ports[8] == ports[0] + 8 {
            break ports[0];
        }
    };
    assert!(run(folder, &["init", "--port", &first.to_string()]).1);
}

/// Waits until a node answers. It is the only one that runs.
fn wait_for(folder: &Path, node: &mut Up) {
    let since = Instant::now();
    while !run(folder, &["status"]).0.contains("relies on") {
        assert_eq!(node.0.try_wait().unwrap(), None);
        assert!(since.elapsed() < Duration::from_secs(60), "{}", run(folder, &["status"]).0);
        std::thread::sleep(Duration::from_millis(50));
    }
}

#[test]
fn init_writes_private_secrets_and_keeps_them() {
    let folder = TempDir::new().unwrap();
    let inner = folder.path().join("inner");
    std::fs::create_dir(&inner).unwrap();
    let files = ["secret", "operator-secret"].map(|name| inner.join(name));
    let secrets_after = |cluster: &str| {
        assert!(run(folder.path(), &["init", "--cluster", cluster]).1);
        files.each_ref().map(|file| std::fs::read_to_string(file).unwrap())
    };

    let first = secrets_after("inner/first.toml");
    assert_ne!(first[0], first[1]);
    assert_eq!(secrets_after("inner/second.toml"), first);
    #[cfg(unix)]
    for file in &files {
        use std::os::unix::fs::PermissionsExt;
        assert_eq!(std::fs::metadata(file).unwrap().permissions().mode() & 0o777, 0o600);
    }
}

#[test]
fn the_cluster_file_of_another_init_gives_no_access() {
    let [own, other] = [(); 2].map(|()| TempDir::new().unwrap());
    init(own.path());
    let node = Command::new(program()).args(["serve", "0"]).current_dir(&own).stderr(Stdio::null()).spawn();
    let mut node = Up(node.unwrap());
    wait_for(own.path(), &mut node);

    init(other.path());
    std::fs::copy(own.path().join("cluster.toml"), other.path().join("cluster.toml")).unwrap();
    let (told, is_made) = run(other.path(), &["backup", "copy", "--without", "1", "--without", "2"]);
    assert!(!is_made && told.contains("does not know the cluster's secret"), "{told}");
}

#[test]
fn a_node_without_a_secret_refuses_to_listen_for_other_hosts() {
    // The node opens its port for clients first. That is taken, so it never tries the other address.
    let taken = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let text = template::<Server>("test", 7100).unwrap();
    let text = text.replace("127.0.0.1:7101", &taken.local_addr().unwrap().to_string());
    let folder = TempDir::new().unwrap();
    std::fs::write(folder.path().join("cluster.toml"), text.replace("127.0.0.1:7102", "192.0.2.1:7102"))
        .unwrap();

    let (told, has_run) = run(folder.path(), &["serve", "0"]);
    assert!(!has_run && told.contains("192.0.2.1:7102 is not a loopback address"), "{told}");
}

#[test]
fn a_node_runs_although_nobody_reads_its_log() {
    let folder = TempDir::new().unwrap();
    init(folder.path());
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let node = Command::new(program()).args(["serve", "0"]).current_dir(folder.path()).stderr(writer).spawn();
    wait_for(folder.path(), &mut Up(node.unwrap()));
}

#[test]
fn a_node_ignores_a_hangup() {
    let folder = TempDir::new().unwrap();
    init(folder.path());
    let node =
        Command::new(program()).args(["serve", "0"]).current_dir(folder.path()).stderr(Stdio::null()).spawn();
    let mut node = Up(node.unwrap());
    wait_for(folder.path(), &mut node);
    assert!(Command::new("kill").arg("-HUP").arg(node.0.id().to_string()).status().unwrap().success());
    wait_for(folder.path(), &mut node);
}

#[test]
fn an_operator_needs_no_other_tools() {
    let folder = TempDir::new().unwrap();
    let folder = folder.path();
    init(folder);
    let up = Command::new(program()).arg("up").current_dir(folder).stdout(Stdio::null()).spawn().unwrap();
    let _up = Up(up);
    let since = Instant::now();
    while run(folder, &["status"]).0.matches("takes part, and relies on Server[0]").count() < 3 {
        assert!(since.elapsed() < Duration::from_secs(60), "{}", run(folder, &["status"]).0);
        std::thread::sleep(Duration::from_millis(50));
    }
    assert_eq!(run(folder, &["put", "a", "1"]), ("Stored\n".into(), true));
    let (accepted, is_right) = run(folder, &["assert", "true"]);
    assert!(is_right && accepted.contains("accepted by Server[0]"), "{accepted}");
    let (declined, is_right) = run(folder, &["assert", "true", "--node", "1", "--timeout", "0.2"]);
    assert!(!is_right && declined.contains("no node accepts the input now"), "{declined}");
    let (copied, is_right) = run(folder, &["backup", "copy"]);
    assert!(is_right && copied.contains("wrote copy") && folder.join("copy").exists(), "{copied}");
    let (refused, is_right) = run(folder, &["restore", "copy"]);
    assert!(!is_right && refused.contains("another process is using"), "{refused}");
}

#[test]
fn a_data_folder_that_cannot_be_created_is_a_disk_error() {
    let folder = TempDir::new().unwrap();
    init(folder.path());
    std::fs::write(folder.path().join("data"), "").unwrap();
    let output = Command::new(program()).args(["serve", "0"]).current_dir(folder.path()).output().unwrap();
    assert_eq!(output.status.code(), Some(4), "{output:?}");
}

#[test]
fn a_node_logs_that_it_refuses_a_backup() {
    let folder = TempDir::new().unwrap();
    let folder = folder.path();
    init(folder);
    let log = folder.join("log");
    let errors = std::fs::File::create(&log).unwrap();
    let node = Command::new(program()).args(["serve", "0"]).current_dir(folder).stderr(errors).spawn();
    let mut node = Up(node.unwrap());
    wait_for(folder, &mut node);
    std::fs::write(folder.join("operator-secret"), "a secret that is out of date").unwrap();
    assert!(!run(folder, &["backup", "copy"]).1);
    let log = std::fs::read_to_string(log).unwrap();
    assert!(log.contains("refused a tool: only operators"), "{log}");
}
