//! Certificates of nodes and clients.

use crate::runtime::cluster::{Running, failed_call};
use crate::runtime::store::{Output, Server, Store};
use crate::runtime::{found, get, put};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, ExtendedKeyUsagePurpose, IsCa, KeyPair};
use std::path::{Path, PathBuf};
use tempfile::TempDir;
use verdi_runtime::client::CallError;
use verdi_runtime::cluster::Tls;
use verdi_runtime::process::Identity;
use verdi_runtime::serve::serve_until;

/// The files of an authority, and of a certificate for this machine that it signed. Without `uses`, the certificate allows all.
fn certify(folder: &Path, name: &str, uses: &[ExtendedKeyUsagePurpose]) -> Tls {
    let file = |kind: &str, text: String| -> PathBuf {
        let path = folder.join(format!("{name}-{kind}.pem"));
        std::fs::write(&path, text).unwrap();
        path
    };
    let mut params = CertificateParams::new(Vec::new()).unwrap();
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let authority = CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap();
    let key = KeyPair::generate().unwrap();
    let mut params = CertificateParams::new(vec!["127.0.0.1".into()]).unwrap();
    params.extended_key_usages = uses.to_vec();
    let node = params.signed_by(&key, &authority).unwrap();
    Tls {
        authority: file("authority", authority.pem()),
        certificate: file("certificate", node.pem()),
        key: file("key", key.serialize_pem()),
    }
}

#[test]
fn only_who_has_a_certificate_is_served() {
    let folder = TempDir::new().unwrap();
    let ours = certify(folder.path(), "ours", &[]);
    // HTTP needs a certificate as well.
    let nodes = Running::start_some(
        &format!(
            "[security]\ntls = {{ authority = {:?}, certificate = {:?}, key = {:?} }}",
            ours.authority, ours.certificate, ours.key
        ),
        &[0, 1, 2],
    );
    assert_eq!(nodes.call(put("a", "1")), Ok(Output::Stored));
    assert_eq!(nodes.call(get("a")), Ok(found("1")));

    let mut stranger = nodes.cluster.clone();
    stranger.security.tls = None;
    assert!(matches!(failed_call(&stranger, get("a")), CallError::Declined(_)), "without TLS");
    let theirs = certify(folder.path(), "theirs", &[]);
    stranger.security.tls = Some(Tls { authority: ours.authority.clone(), ..theirs });
    assert!(matches!(failed_call(&stranger, get("a")), CallError::Declined(_)), "signed by somebody else");
}

#[test]
fn a_certificate_for_one_use_is_refused() {
    let folder = TempDir::new().unwrap();
    let nodes = Running::start("");
    for (use_, other) in
        [(ExtendedKeyUsagePurpose::ServerAuth, "client"), (ExtendedKeyUsagePurpose::ClientAuth, "server")]
    {
        let mut cluster = nodes.cluster.clone();
        cluster.security.tls = Some(certify(folder.path(), other, &[use_]));
        let error = serve_until::<Store>(cluster, Server::from_index(0).unwrap(), async {}).unwrap_err();
        assert!(format!("{error:#}").contains(&format!("cannot be used by a {other}")), "{error:#}");
    }
}
