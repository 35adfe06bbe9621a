//! Picks up renewed certificates. The files are compared before each handshake, which costs far more than
//! reading them. So clients and embedded nodes, which get no signals, are renewed too.

use super::Ends;
use crate::cluster::Tls;
use anyhow::Result;
use std::sync::{Mutex, PoisonError};

/// A configuration of TLS that follows its files.
pub(super) struct Renewing {
    files: Tls,
    load: fn(&Tls) -> Result<Ends>,
    loaded: Mutex<Loaded>,
}

struct Loaded {
    ends: Ends,
    /// The files just before `ends` was loaded from them.
    contents: Contents,
    /// The error that was logged last.
    error: Option<String>,
}

type Contents = [Option<Vec<u8>>; 3];

/// Reads regular files only: a pipe gives its bytes once, and then blocks.
fn read_contents(files: &Tls) -> Contents {
    [&files.authority, &files.certificate, &files.key]
        .map(|path| if path.is_file() { std::fs::read(path).ok() } else { None })
}

impl Renewing {
    pub(super) fn new(files: &Tls, load: fn(&Tls) -> Result<Ends>) -> Result<Self> {
        let contents = read_contents(files);
        let loaded = Mutex::new(Loaded { ends: load(files)?, contents, error: None });
        Ok(Self { files: files.clone(), load, loaded })
    }

    /// The newest usable configuration. Halfway through a renewal, a file may be missing or not fit the key.
    pub(super) fn current(&self) -> Ends {
        let mut loaded = self.loaded.lock().unwrap_or_else(PoisonError::into_inner);
        let contents = read_contents(&self.files);
        if contents == loaded.contents || contents.contains(&None) {
            return loaded.ends.clone();
        }

        match (self.load)(&self.files) {
            Ok(ends) => {
                tracing::info!("the files of `tls` have changed, and new connections use them");
                *loaded = Loaded { ends, contents, error: None };
            }
            Err(error) => {
                let error = format!("{error:#}");
                if loaded.error.as_ref() != Some(&error) {
                    tracing::warn!("the files of `tls` have changed, but the old ones stay in use: {error}");
                    loaded.error = Some(error);
                }
            }
        }
        loaded.ends.clone()
    }
}

#[cfg(test)]
mod tests {
    use crate::cluster::{Security, Tls};
    use crate::net::trust::Trust;
    use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair, date_time_ymd};
    use std::fs;
    use tokio::net::TcpListener;

    async fn connects(client: &Trust, node: &Trust) -> bool {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let accepting = async { node.accept(listener.accept().await.unwrap().0).await };
        let (connected, accepted) = tokio::join!(client.connect(&address), accepting);
        connected.is_ok() && accepted.is_ok()
    }

    #[tokio::test]
    async fn both_ends_use_a_renewed_certificate_once_its_key_is_there() {
        let folder = tempfile::tempdir().unwrap();
        let path = |name: &str| folder.path().join(name);
        let files = Tls { authority: path("ca"), certificate: path("certificate"), key: path("key") };

        let mut params = CertificateParams::new(Vec::new()).unwrap();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let authority = CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap();
        fs::write(&files.authority, authority.pem()).unwrap();
        let issue_until = |year| {
            let key = KeyPair::generate().unwrap();
            let mut params = CertificateParams::new(vec!["127.0.0.1".into()]).unwrap();
            params.not_after = date_time_ymd(year, 1, 1);
            fs::write(&files.certificate, params.signed_by(&key, &authority).unwrap().pem()).unwrap();
            key.serialize_pem()
        };

        fs::write(&files.key, issue_until(2000)).unwrap();
        let security = Security { tls: Some(files.clone()), ..Security::default() };
        let node = Trust::of_node(&security).unwrap();
        let client = Trust::new(&security).unwrap();
        assert!(!connects(&client, &node).await);

        let key = issue_until(3000);
        assert!(node.validity().unwrap().has_expired());

        fs::write(&files.key, key).unwrap();
        assert!(connects(&client, &node).await);
        assert!(!node.validity().unwrap().has_expired());

        fs::write(&files.certificate, "").unwrap();
        assert!(connects(&client, &node).await);
    }
}
