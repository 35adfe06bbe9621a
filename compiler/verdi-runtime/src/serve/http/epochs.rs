//! Keeps a client from using the session or the lease of another one. A cluster that was restored or founded
//! again gives out the same numbers as the one before it.

use super::{Host, Reply, declined, text};
use crate::engine::Refusal;
use crate::process::{Process, has_machine};
use hyper::StatusCode;
use hyper::header::HeaderValue;

/// The header with the number that tells these clusters apart.
pub(super) const EPOCH: &str = "verdi-epoch";

/// The value of the header [`EPOCH`], once the node has started.
pub(super) fn epoch<P: Process>(host: &Host<P>) -> Option<HeaderValue> {
    host.engine.borrow().epoch().map(HeaderValue::from)
}

/// The answer to an input that may be meant for another cluster. `shown` is the request's header.
pub(super) fn refusal<P: Process>(
    host: &Host<P>,
    shown: Option<HeaderValue>,
    input: &P::Input,
) -> Option<Reply> {
    let own = epoch(host);
    match shown {
        Some(_) if own.is_none() => Some(declined(&Refusal::NotNow("it has not started yet".into()))),
        Some(_) if shown == own => None,
        Some(_) => {
            let reason = "this cluster was restored or founded again since that `Verdi-Epoch`: register again, and \
                          forget the numbers that it gave you\n";
            Some(text(StatusCode::PRECONDITION_FAILED, reason.into()))
        }
        None if has_machine::<P>() && host.engine.borrow().is_restored() => {
            // Only a machine that knows the time can have leases.
            let lease = || host.issued_numbers.field_in(input).filter(|_| P::READS_CLOCK);
            let field = if P::is_in_session(input) { "client" } else { lease()? };
            let reason = format!(
                "this cluster was restored from a backup, so the number in `{field}` may be another client's. Send \
                 the header `Verdi-Epoch` of the response that gave you the number. If you have not kept it, ask \
                 for a new number. If it is no session or lease, send the header of this response\n"
            );
            Some(text(StatusCode::PRECONDITION_REQUIRED, reason))
        }
        None => None,
    }
}
