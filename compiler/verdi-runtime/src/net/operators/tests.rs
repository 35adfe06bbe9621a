use super::*;
use crate::cluster::{Cluster, Secret, Tls, template};
use crate::engine::Refusal;
use crate::net::request::Copied;
use crate::process::{Effects, Handled, Identity};
use crate::serve::operator::ask;
use crate::serve::{Answer, Handle, spawn};
use crate::status::Status;
use crate::testing::Server;
use crate::{Caller, Fault, client};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
use serde::{Deserialize, Serialize};
use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

const CLIENTS: &str = "the secret of all clients";
const OPERATORS: &str = "the secret of the operators";

/// A system with members, whose nodes count their inputs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Club(u64);

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
enum Input {
    Visit,
    Transfer { to: String },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
enum Never {}

impl crate::process::Timer for Never {
    const ALL: &'static [Self] = &[];

    fn name(self) -> &'static str {
        match self {}
    }

    fn schedule(self) -> crate::process::Schedule {
        match self {}
    }
}

impl Process for Club {
    type Node = Server;
    type Message = Never;
    type Input = Input;
    type Output = u64;
    type Timer = Never;

    const SYSTEM: &'static str = "Club";
    const PROTOCOL: u64 = 1;
    const DURABLE: bool = false;
    const HAS_MEMBERS: bool = true;

    fn new(_: Server) -> Result<Self, Fault> {
        Ok(Self(0))
    }

    fn timers(&self) -> &'static [Never] {
        &[]
    }

    fn start(&mut self, _: &mut Effects<Self>) -> Handled {
        Ok(false)
    }

    fn input(&mut self, _: Input, _: Caller, fx: &mut Effects<Self>) -> Handled {
        self.0 += 1;
        fx.output(self.0);
        Ok(true)
    }

    fn message(&mut self, message: Never, _: Server, _: &mut Effects<Self>) -> Handled {
        match message {}
    }

    fn timeout(&mut self, timer: Never, _: &mut Effects<Self>) -> Handled {
        match timer {}
    }

    fn reboot(&mut self, _: &mut Effects<Self>) -> Handled {
        Ok(false)
    }

    fn crash(&mut self) -> Result<(), Fault> {
        Ok(())
    }

    fn take_changed(&mut self) -> bool {
        false
    }

    fn may_answer(_: &Input) -> bool {
        false
    }
}

/// A cluster of which only the first node is started.
struct Setting {
    cluster: Cluster,
    /// Keeps the ports of the other nodes, so that the first one connects to nothing else.
    _ports: Vec<std::net::TcpListener>,
    _folder: TempDir,
}

impl Setting {
    fn new(folder: TempDir, security: &str) -> Self {
        let path = folder.path().join("cluster.toml");
        std::fs::write(&path, format!("{}[security]\n{security}", template::<Server>("test", 1).unwrap()))
            .unwrap();
        let mut cluster = Cluster::read::<Server>(&path).unwrap();
        let mut ports = Vec::new();
        for place in &mut cluster.nodes {
            for address in [&mut place.peers, &mut place.clients, place.http.as_mut().unwrap()] {
                let port = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
                *address = port.local_addr().unwrap().to_string();
                ports.push(port);
            }
        }
        Self { cluster, _ports: ports.split_off(3), _folder: folder }
    }

    async fn start(&self) -> Result<Handle<Club>> {
        spawn(self.cluster.clone(), Server(0)).await
    }
}

fn command() -> Input {
    Input::Transfer { to: Server(1).name().into() }
}

/// The status of an input over HTTP.
async fn post(cluster: &Cluster, token: &str, input: &Input) -> u16 {
    let trust = Trust::new(&cluster.security).unwrap();
    let mut stream = trust.connect(cluster.nodes[0].http.as_ref().unwrap()).await.unwrap();
    let body = serde_json::to_string(input).unwrap();
    let head = format!("host: localhost\r\nauthorization: Bearer {token}\r\ncontent-length: {}", body.len());
    stream.write_all(format!("POST /input HTTP/1.1\r\n{head}\r\n\r\n{body}").as_bytes()).await.unwrap();
    stream.flush().await.unwrap();
    let mut line = [0; 12];
    stream.read_exact(&mut line).await.unwrap();
    str::from_utf8(&line[9..]).unwrap().parse().unwrap()
}

/// Whether an input of a client that speaks the binary protocol is accepted.
async fn call(cluster: &Cluster, input: &Input) -> bool {
    let mut node =
        client::introduction::<Club>(cluster, false).unwrap().greet_node(cluster, 0).await.unwrap();
    send(&mut node.writer, &(1_u64, input)).await.unwrap();
    node.frames.read::<(u64, Answer<u64>)>().await.unwrap().1 != Answer::Declined
}

/// Whether an input of a tool is accepted.
async fn instruct(cluster: &Cluster, credentials: &Credentials, input: &Input) -> Result<bool> {
    let mut node = client::operator::<Club>(cluster)?.greet_node(cluster, 0).await?;
    credentials.show(&mut node).await?;
    send(&mut node.writer, &Request::Instruct(postcard::to_vec(input)?)).await?;
    Ok(node.frames.read::<Result<(), Refusal>>().await?.is_ok())
}

async fn backup(cluster: &Cluster) -> Result<()> {
    let (cluster, path) = (cluster.clone(), cluster.nodes[0].data.with_added_extension("backup"));
    let copy = move || crate::backup::backup::<Club>(&cluster, &path, &[Server(1), Server(2)], |_, _| {});
    tokio::task::spawn_blocking(copy).await?
}

/// Checks that all routes take ordinary inputs of somebody, and none takes a command.
async fn assert_plain(cluster: &Cluster, node: &Handle<Club>) {
    let (nothing, Club(before)) = (Credentials::default(), node.state().await.unwrap());
    for (input, is_accepted) in [(Input::Visit, true), (command(), false)] {
        assert_eq!(post(cluster, CLIENTS, &input).await, if is_accepted { 202 } else { 403 });
        assert_eq!(call(cluster, &input).await, is_accepted);
        assert_eq!(instruct(cluster, &nothing, &input).await.unwrap(), is_accepted);
    }
    assert_eq!(node.state().await, Some(Club(before + 3)));
    let tool = client::operator::<Club>(cluster).unwrap();
    assert!(!ask::<bool>(&tool, cluster, 0, &Request::Hold).await.unwrap());
    let copied = ask::<Copied>(&tool, cluster, 0, &Request::Copy).await.unwrap();
    assert_eq!(copied, Err(NoOperator.to_string()));
    ask::<Status>(&tool, cluster, 0, &Request::Status).await.unwrap();
}

#[tokio::test]
async fn commands_need_the_secret_of_the_operators() {
    let folder = TempDir::new().unwrap();
    std::fs::write(folder.path().join("operators"), OPERATORS).unwrap();
    let security = format!("secret = {{ text = {CLIENTS:?} }}\noperator_secret = {{ file = \"operators\" }}");
    let mut setting = Setting::new(folder, &security);
    let (node, mut cluster) = (setting.start().await.unwrap(), setting.cluster.clone());
    assert_eq!(post(&cluster, OPERATORS, &command()).await, 202);
    assert!(instruct(&cluster, &Credentials::new(&cluster.security).unwrap(), &command()).await.unwrap());
    backup(&cluster).await.unwrap();

    cluster.security.operator_secret = Some(Secret::File(cluster.nodes[0].data.join("missing")));
    assert_plain(&cluster, &node).await;
    assert!(backup(&cluster).await.unwrap_err().to_string().contains("cannot read the operators' secret"));
    cluster.security.operator_secret = Some(Secret::Text(CLIENTS.into()));
    assert!(backup(&cluster).await.unwrap_err().is::<NoOperator>());
    node.shutdown().await.unwrap();

    setting.cluster = cluster;
    assert!(setting.start().await.unwrap_err().to_string().contains("is the same as `secret`"));
}

#[tokio::test]
async fn commands_need_the_certificate_of_an_operator() {
    let folder = TempDir::new().unwrap();
    let mut params = CertificateParams::new(Vec::new()).unwrap();
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let authority = CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap();
    let file = |name: &str, text: String| {
        let path = folder.path().join(name);
        std::fs::write(&path, text).unwrap();
        path
    };
    let [_, admin] = ["node", "admin"].map(|name| {
        let (key, params) = (KeyPair::generate().unwrap(), CertificateParams::new(vec!["127.0.0.1".into()]));
        let certificate = params.unwrap().signed_by(&key, &authority).unwrap();
        Tls {
            authority: file("ca.pem", authority.pem()),
            certificate: file(&format!("{name}.pem"), certificate.pem()),
            key: file(&format!("{name}.key"), key.serialize_pem()),
        }
    });
    let security = "tls = { authority = \"ca.pem\", certificate = \"node.pem\", key = \"node.key\" }\n\
                    operator_certificates = [\"admin.pem\"]";
    let setting = Setting::new(folder, security);
    let (node, mut cluster) = (setting.start().await.unwrap(), setting.cluster.clone());
    assert_plain(&cluster, &node).await;
    assert!(backup(&cluster).await.unwrap_err().is::<NoOperator>());

    cluster.security.tls = Some(admin);
    cluster.security.operator_secret = Some(Secret::File(cluster.nodes[0].data.join("missing")));
    assert_eq!(post(&cluster, "", &command()).await, 202);
    assert!(call(&cluster, &command()).await);
    assert!(instruct(&cluster, &Credentials::new(&cluster.security).unwrap(), &command()).await.unwrap());
    backup(&cluster).await.unwrap();
    node.shutdown().await.unwrap();
}

#[tokio::test]
async fn without_operators_everybody_gives_commands() {
    let setting = Setting::new(TempDir::new().unwrap(), "");
    let (node, cluster) = (setting.start().await.unwrap(), &setting.cluster);
    assert_eq!(post(cluster, "", &command()).await, 202);
    assert!(call(cluster, &command()).await);
    assert!(instruct(cluster, &Credentials::default(), &command()).await.unwrap());
    node.shutdown().await.unwrap();
}
