//! Tells operators from others who may connect. An operator has one of the certificates that the cluster file lists, or proves that it
//! knows the operators' secret, with an HMAC over the greetings of its connection.

use super::handshake::{Evidence, Greeted, proof, proves, send};
use super::trust::{Certificate, Trust, certificates, is_same, key};
use crate::cluster::Security;
use crate::members::Change;
use crate::net::request::Request;
use crate::process::Process;
use anyhow::{Result, ensure};
use ring::hmac;
use std::fmt;

/// Somebody who is not an operator has given a command of one.
#[derive(Debug)]
pub(crate) struct NoOperator;

impl fmt::Display for NoOperator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(
            "only operators may do this: it needs the `operator_secret` or one of the `operator_certificates` of the nodes",
        )
    }
}

impl std::error::Error for NoOperator {}

/// How a node recognizes operators, and which inputs are theirs.
pub(crate) struct Operators<P: Process> {
    /// Whether everybody who may connect is an operator.
    is_open: bool,
    secret: Option<hmac::Key>,
    certificates: Vec<Certificate>,
    commands: Vec<P::Input>,
}

impl<P: Process> Operators<P> {
    /// Reads the files that a cluster file names.
    ///
    /// # Errors
    /// If one of them cannot be used.
    pub(crate) fn new(security: &Security, trust: &Trust) -> Result<Self> {
        let secret = secret(security)?;
        ensure!(
            !secret.as_ref().zip(trust.secret.as_ref()).is_some_and(|(one, other)| is_same(one, other)),
            "`operator_secret` is the same as `secret`, which all clients know: choose another one"
        );
        let mut pinned = Vec::new();
        for path in security.operator_certificates.iter().flatten() {
            // The rest of a chain belongs to authorities.
            pinned.extend(certificates(path)?.into_iter().next());
        }
        let commands = Change::all::<P>().map(|(_, input)| input).collect();
        Ok(Self { is_open: !security.has_operators(), secret, certificates: pinned, commands })
    }

    /// Whether only operators may send an input.
    pub(crate) fn is_command(&self, input: &P::Input) -> bool {
        self.commands.contains(input)
    }

    /// Whether a connection with this certificate, or with none, is that of an operator without further proof.
    pub(crate) fn admit(&self, certificate: Option<&Certificate>) -> bool {
        self.is_open || certificate.is_some_and(|certificate| self.certificates.contains(certificate))
    }

    /// Whether a key is made of the operators' secret.
    pub(crate) fn is_secret(&self, shown: &hmac::Key) -> bool {
        self.secret.as_ref().is_some_and(|secret| is_same(secret, shown))
    }

    /// Whether the other end of a connection has proved that it knows the operators' secret.
    pub(crate) fn is_proof(&self, evidence: &Evidence, proof: &[u8]) -> bool {
        self.secret.as_ref().is_some_and(|secret| proves(secret, &evidence.other, &evidence.own, proof))
    }
}

/// How a tool shows that it belongs to an operator. The default shows nothing.
#[derive(Default)]
pub(crate) struct Credentials {
    are_needed: bool,
    secret: Option<hmac::Key>,
}

impl Credentials {
    /// Reads the operators' secret, if the cluster file names one.
    ///
    /// # Errors
    /// If it cannot be used, and no certificate can take its place.
    pub(crate) fn new(security: &Security) -> Result<Self> {
        let secret = match secret(security) {
            Err(error) if security.operator_certificates.is_some() => {
                tracing::debug!("only the certificate is shown: {error:#}");
                None
            }
            secret => secret?,
        };
        Ok(Self { are_needed: security.has_operators(), secret })
    }

    /// Shows them to a node, if the cluster has operators.
    ///
    /// # Errors
    /// [`NoOperator`] if the node does not accept them, or why the connection broke.
    pub(crate) async fn show(&self, node: &mut Greeted) -> Result<()> {
        if self.are_needed {
            let Evidence { own, other, .. } = &node.evidence;
            let proof = self.secret.as_ref().map(|secret| proof(secret, own, other).as_ref().to_vec());
            send(&mut node.writer, &Request::Prove(proof.unwrap_or_default())).await?;
            ensure!(node.frames.read::<bool>().await?, NoOperator);
        }
        Ok(())
    }
}

fn secret(security: &Security) -> Result<Option<hmac::Key>> {
    security.operator_secret.as_ref().map(|secret| key(secret, "the operators' secret")).transpose()
}

#[cfg(test)]
mod tests;
