use super::*;
use crate::testing::Server;

fn written() -> String {
    template::<Server>("test", 7100).unwrap()
}

fn refused(text: &str) -> String {
    format!("{:#}", Cluster::parse::<Server>(text).unwrap_err())
}

#[test]
fn what_init_writes_can_be_read() {
    let cluster = Cluster::parse::<Server>(&written()).unwrap();
    assert_eq!(cluster.name, "test");
    assert_eq!(cluster.nodes[2].http.as_deref(), Some("127.0.0.1:7108"));
    assert_eq!(cluster.nodes[1].data, Path::new("data/server-1"));
    assert!(template::<Server>("test", 65_530).is_err(), "there are not enough ports");
}

#[test]
fn a_mistake_is_told_with_its_line_and_how_to_mend_it() {
    let text = written();
    let line =
        |part: &str| format!("line {}", text.lines().position(|line| line.contains(part)).unwrap() + 1);

    let error = refused(&text.replace("Server[1]", "Server[7]"));
    assert!(
        error.contains(&line("Server[1]")) && error.contains("Server[0], Server[1], Server[2]"),
        "{error}"
    );
    let error = refused(&text.replace("peers = \"127.0.0.1:7103\"", "peer = \"127.0.0.1:7103\""));
    assert!(error.contains(&line(":7103")) && error.contains("expected one of `peers`"), "{error}");
    let error = refused(&text.replace("7103", "7100"));
    assert!(error.contains("`127.0.0.1:7100` is given twice"), "{error}");
    let error = refused(&text.replace("\"127.0.0.1:7103\"", "\"localhost\""));
    assert!(error.contains("such as \"127.0.0.1:7100\""), "{error}");
    let error = refused(&text.replace("data/server-1", "data/server-0"));
    assert!(error.contains("two nodes on one host have the same data folder"), "{error}");
    let error = refused(text.split("[nodes.\"Server[2]\"]").next().unwrap());
    assert!(error.contains("add a table [nodes.\"Server[2]\"]"), "{error}");
}

#[test]
fn datagrams_carry_no_tls() {
    let tls = "[security.tls]\nauthority = \"a\"\ncertificate = \"b\"\nkey = \"c\"\n";
    let error = refused(&format!("transport = \"udp\"\n{}{tls}", written()));
    assert!(error.contains("use a secret"), "{error}");
}

#[test]
fn certificates_of_operators_need_tls() {
    let error = refused(&format!("{}[security]\noperator_certificates = [\"admin.pem\"]", written()));
    assert!(error.contains("needs TLS"), "{error}");
}
