mod renewal;
mod validity;

pub(crate) use validity::Validity;

use super::Stream;
use crate::cluster::{Secret, Security, Tls};
use anyhow::{Context, Result, bail};
use renewal::Renewing;
use ring::hmac;
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::ServerCertVerifier;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::{ClientCertVerifierBuilder, WebPkiClientVerifier};
use rustls::{CertificateError, ClientConfig, RootCertStore, ServerConfig};
use std::path::Path;
use std::sync::Arc;
use tokio::net::TcpStream;
use tokio_rustls::{TlsAcceptor, TlsConnector};

/// A certificate for TLS.
pub(crate) type Certificate = CertificateDer<'static>;

/// The secret and the certificates that show that the other end of a connection belongs to the cluster.
#[derive(Clone)]
pub(crate) struct Trust {
    pub(crate) secret: Option<hmac::Key>,
    tls: Option<Arc<Renewing>>,
}

/// The ends of connections with TLS.
#[derive(Clone)]
struct Ends {
    connector: TlsConnector,
    acceptor: TlsAcceptor,
    /// It also takes a client that shows no certificate.
    lenient: TlsAcceptor,
    /// The dates of the certificate in the chain that expires first.
    validity: Option<Validity>,
}

impl Trust {
    /// Reads the files that a cluster file names.
    ///
    /// # Errors
    /// If one of them cannot be used.
    pub(crate) fn new(security: &Security) -> Result<Self> {
        Self::load(security, tls)
    }

    /// Reads the files of a node, whose certificate must be fit for both ends of a connection.
    ///
    /// # Errors
    /// If one of them cannot be used.
    pub(crate) fn of_node(security: &Security) -> Result<Self> {
        Self::load(security, |files| check_uses(files).and_then(|()| tls(files)))
    }

    fn load(security: &Security, load_tls: fn(&Tls) -> Result<Ends>) -> Result<Self> {
        let secret =
            security.secret.as_ref().map(|secret| key(secret, "the cluster's secret")).transpose()?;
        let renewing = security.tls.as_ref().map(|files| Renewing::new(files, load_tls)).transpose()?;
        Ok(Self { secret, tls: renewing.map(Arc::new) })
    }

    fn ends(&self) -> Option<Ends> {
        self.tls.as_deref().map(Renewing::current)
    }

    /// The dates of the certificate that the next connection would use.
    pub(crate) fn validity(&self) -> Option<Validity> {
        self.ends()?.validity
    }

    /// Connects to `host:port`.
    pub(crate) async fn connect(&self, address: &str) -> Result<Box<dyn Stream>> {
        let stream = super::connect(address).await?;
        let Some(Ends { connector, .. }) = self.ends() else { return Ok(Box::new(stream)) };
        let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
        let host = ServerName::try_from(host.trim_matches(['[', ']']).to_owned())?;
        let stream = connector.connect(host, stream).await;
        Ok(Box::new(stream.with_context(|| format!("the TLS handshake with {address} failed"))?))
    }

    /// Accepts an incoming connection. With TLS, also returns the certificate of the other end.
    pub(crate) async fn accept(&self, stream: TcpStream) -> Result<(Box<dyn Stream>, Option<Certificate>)> {
        accept(self.ends().map(|ends| ends.acceptor), stream).await
    }

    /// The same, but the other end need not show a certificate.
    pub(crate) async fn accept_anybody(
        &self,
        stream: TcpStream,
    ) -> Result<(Box<dyn Stream>, Option<Certificate>)> {
        accept(self.ends().map(|ends| ends.lenient), stream).await
    }

    pub(crate) fn has_tls(&self) -> bool {
        self.tls.is_some()
    }
}

async fn accept(
    acceptor: Option<TlsAcceptor>,
    stream: TcpStream,
) -> Result<(Box<dyn Stream>, Option<Certificate>)> {
    super::tune(&stream)?;
    let Some(acceptor) = acceptor else { return Ok((Box::new(stream), None)) };
    let stream = acceptor.accept(stream).await.context("the TLS handshake failed")?;
    let certificate = stream.get_ref().1.peer_certificates().and_then(<[_]>::first).cloned();
    Ok((Box::new(stream), certificate))
}

/// Reads a secret. `name` is what errors call it.
pub(super) fn key(secret: &Secret, name: &str) -> Result<hmac::Key> {
    let text = match secret {
        Secret::Text(text) => text.clone(),
        Secret::File(path) => std::fs::read_to_string(path).with_context(|| {
            format!("cannot read {name} from `{}`; copy it from where `init` wrote it", path.display())
        })?,
    };
    if text.trim().len() < 16 {
        bail!("{name} is too short: use at least 16 characters, or better 32 random ones");
    }
    Ok(hmac::Key::new(hmac::HMAC_SHA256, text.trim().as_bytes()))
}

/// Whether two keys are made of the same secret. The time for this does not depend on their contents.
pub(crate) fn is_same(one: &hmac::Key, other: &hmac::Key) -> bool {
    hmac::verify(one, b"same", hmac::sign(other, b"same").as_ref()).is_ok()
}

/// TLS in which both ends need a certificate signed by the authority of the cluster.
fn tls(files: &Tls) -> Result<Ends> {
    #[expect(
        deprecated,
        reason = "the provider that knows post-quantum algorithms takes a C compiler and minutes to build"
    )]
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let roots = authority(files)?;
    let chain = certificates(&files.certificate)?;
    let validity = chain.iter().filter_map(|der| Validity::of(der)).min_by_key(|dates| dates.not_after);
    let key = PrivateKeyDer::from_pem_file(&files.key).with_context(|| unusable(&files.key))?;
    let verifier = WebPkiClientVerifier::builder_with_provider(roots.clone(), provider.clone());
    let accepting = |verifier: ClientCertVerifierBuilder| -> Result<TlsAcceptor> {
        let server = ServerConfig::builder_with_provider(provider.clone())
            .with_safe_default_protocol_versions()?
            .with_client_cert_verifier(verifier.build().context("no verifier")?)
            .with_single_cert(chain.clone(), key.clone_key());
        Ok(Arc::new(server.with_context(|| unusable(&files.certificate))?).into())
    };
    let (acceptor, lenient) = (accepting(verifier.clone())?, accepting(verifier.allow_unauthenticated())?);
    let client = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots)
        .with_client_auth_cert(chain, key)
        .with_context(|| unusable(&files.certificate))?;
    Ok(Ends { connector: Arc::new(client).into(), acceptor, lenient, validity })
}

/// Checks that a certificate allows both uses that a node has for it: others connect to the node, and it connects to others.
///
/// # Errors
/// The use that it does not allow.
fn check_uses(files: &Tls) -> Result<()> {
    #[expect(deprecated, reason = "as in `tls`")]
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let (roots, chain) = (authority(files)?, certificates(&files.certificate)?);
    let Some((own, others)) = chain.split_first() else { return Ok(()) };
    let (now, name) = (UnixTime::now(), ServerName::try_from("node")?);
    let clients = WebPkiClientVerifier::builder_with_provider(roots.clone(), provider.clone()).build()?;
    let servers = WebPkiServerVerifier::builder_with_provider(roots, provider).build()?;
    let as_client = clients.verify_client_cert(own, others, now).err();
    let as_server = servers.verify_server_cert(own, others, &name, &[], now).err();
    for (error, role) in [(as_client, "client"), (as_server, "server")] {
        // Any other error is found by those who connect.
        if let Some(rustls::Error::InvalidCertificate(
            CertificateError::InvalidPurpose | CertificateError::InvalidPurposeContext { .. },
        )) = error
        {
            bail!(
                "the certificate `{}` cannot be used by a {role}. Nodes connect to each other, so their certificates must allow \
                 both `serverAuth` and `clientAuth`",
                files.certificate.display()
            );
        }
    }
    Ok(())
}

fn authority(files: &Tls) -> Result<Arc<RootCertStore>> {
    let mut roots = RootCertStore::empty();
    for certificate in certificates(&files.authority)? {
        roots.add(certificate).with_context(|| unusable(&files.authority))?;
    }
    Ok(Arc::new(roots))
}

pub(super) fn certificates(path: &Path) -> Result<Vec<Certificate>> {
    let certificates = CertificateDer::pem_file_iter(path).with_context(|| unusable(path))?;
    let certificates = certificates.collect::<Result<Vec<_>, _>>().with_context(|| unusable(path))?;
    if certificates.is_empty() {
        bail!("there is no certificate in `{}`: it must be in PEM format", path.display());
    }
    Ok(certificates)
}

fn unusable(path: &Path) -> String {
    format!("cannot use `{}`", path.display())
}
