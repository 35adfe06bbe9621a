mod browsers;
mod epochs;

use super::metrics;
use super::{Host, contacts};
use crate::engine::{Answer, Refusal};
use crate::net::operators::NoOperator;
use crate::net::trust::{Trust, is_same};
use crate::process::{Identity, Process};
use epochs::{EPOCH, epoch};
use http_body_util::{BodyExt, Full, LengthLimitError, Limited};
use hyper::body::{Body, Bytes, Incoming};
use hyper::header::{
    ALLOW, AUTHORIZATION, CONNECTION, CONTENT_TYPE, HOST, HeaderValue, RETRY_AFTER, WWW_AUTHENTICATE,
};
use hyper::{Method, Request, Response, StatusCode, Version};
use hyper_util::rt::{TokioIo, TokioTimer};
use ring::hmac;
use serde::Serialize;
use std::cell::Cell;
use std::collections::VecDeque;
use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, oneshot};

type Reply = Response<Full<Bytes>>;

/// A connection is closed if its request takes longer to arrive.
const PATIENCE: Duration = Duration::from_secs(10);

/// The body of a request must arrive within this time.
const BODY: Duration = Duration::from_secs(30);

/// The number of connections beyond the limit of the cluster file. On these, only health and metrics are available, so that operators can
/// see what is wrong.
const SPARE: usize = 16;

/// The methods of RFC 9110, and PATCH.
const METHODS: [Method; 9] = [
    Method::GET,
    Method::HEAD,
    Method::POST,
    Method::PUT,
    Method::DELETE,
    Method::CONNECT,
    Method::OPTIONS,
    Method::TRACE,
    Method::PATCH,
];

const ROUTES: &str = "there are POST /input, GET /health, GET /ready, GET /metrics and GET /state\n";

/// Serves HTTP requests: `POST /input`, `GET /health`, `GET /ready`, `GET /metrics` and, if the cluster file allows it, `GET /state`.
pub(super) async fn accept<P: Process>(host: Rc<Host<P>>, listener: TcpListener, trust: Trust) {
    let free = Arc::new(Semaphore::new(host.cluster.limits.connections));
    let spare = Arc::new(Semaphore::new(SPARE));
    // Dropping one of these closes a spare connection.
    let mut surplus: VecDeque<oneshot::Sender<()>> = VecDeque::new();
    loop {
        surplus.retain(|open| !open.is_closed());
        if spare.available_permits() == 0 {
            // The oldest makes room, so that silent connections cannot keep out a probe.
            surplus.pop_front();
        }
        // The semaphores are never closed.
        let Ok(last) = spare.clone().acquire_owned().await else { return };
        let (stream, address) = super::next_connection(&listener).await;
        let (permit, is_full) = match free.clone().try_acquire_owned() {
            Ok(permit) => (permit, false),
            Err(_) => (last, true),
        };
        let (open, closed) = oneshot::channel();
        surplus.extend(is_full.then_some(open));
        let (host, trust) = (host.clone(), trust.clone());
        host.tasks.clone().spawn(async move {
            tokio::select! {
                biased;
                () = serve(&host, &trust, stream, address, is_full) => {}
                _ = closed, if is_full => {}
            }
            drop(permit);
        });
    }
}

/// Answers the requests on a connection.
async fn serve<P: Process>(
    host: &Host<P>,
    trust: &Trust,
    stream: TcpStream,
    address: SocketAddr,
    is_surplus: bool,
) {
    let accepted = tokio::time::timeout(PATIENCE, trust.accept_anybody(stream)).await;
    let (mut stream, certificate) = match accepted.unwrap_or_else(|_| Err(anyhow::anyhow!("it was too slow")))
    {
        Ok(accepted) => accepted,
        Err(error) => {
            host.counters.strangers.add(1);
            return tracing::warn!("refused {address} at the port for HTTP: {error:#}");
        }
    };
    let visitor = Visitor {
        is_surplus,
        is_stranger: trust.has_tls() && certificate.is_none(),
        is_operator: host.operators.admit(certificate.as_ref()),
        sends_too_much: Cell::new(false),
    };
    let answer = hyper::service::service_fn(|request| answer(host, trust, request, &visitor));
    let mut server = hyper::server::conn::http1::Builder::new();
    server
        .timer(TokioTimer::new())
        .header_read_timeout(PATIENCE)
        .keep_alive(!is_surplus && !visitor.is_stranger)
        .half_close(true);
    if let Err(error) = server.serve_connection(TokioIo::new(&mut stream), answer).await {
        tracing::debug!("a connection over HTTP ended: {error}");
    }
    if visitor.sends_too_much.get() {
        // Closing with unread bytes resets the connection, and the client may never see the answer.
        let mut nowhere = tokio::io::sink();
        let _ = tokio::time::timeout(PATIENCE, tokio::io::copy(&mut stream, &mut nowhere)).await;
    }
}

/// What is known of a connection.
struct Visitor {
    /// Whether it is beyond the limit of the cluster file.
    is_surplus: bool,
    /// Whether it lacks the certificate that the cluster asks for, as the probes of load balancers do.
    is_stranger: bool,
    /// Whether it may give operators' commands without their secret.
    is_operator: bool,
    /// Whether a body was refused for its length. The rest of it may still be on its way.
    sends_too_much: Cell<bool>,
}

async fn answer<P: Process>(
    host: &Host<P>,
    trust: &Trust,
    request: Request<Incoming>,
    visitor: &Visitor,
) -> hyper::Result<Reply> {
    let own = host.cluster.nodes[host.me.index()].http.as_deref().unwrap_or_default();
    if let Some(reason) = browsers::refusal(request.headers(), own, host.cluster.security.admits_anybody()) {
        host.counters.strangers.add(1);
        return Ok(text(StatusCode::FORBIDDEN, format!("{reason}\n")));
    }

    let token = token(&request);
    let has_operators_secret = token.as_ref().is_some_and(|token| host.operators.is_secret(token));
    let is_allowed = has_operators_secret
        || trust.secret.as_ref().is_none_or(|secret| token.is_some_and(|token| is_same(secret, &token)));
    // hyper leaves out the body of the answer to HEAD.
    let reads = matches!(*request.method(), Method::GET | Method::HEAD);
    let mut reply = match request.uri().path() {
        _ if !names_host(&request) => text(StatusCode::BAD_REQUEST, "send one `Host` header\n".into()),
        _ if !METHODS.contains(request.method()) => text(StatusCode::NOT_IMPLEMENTED, ROUTES.into()),
        path if visitor.is_stranger && !matches!(path, "/health" | "/ready") => {
            host.counters.strangers.add(1);
            text(StatusCode::FORBIDDEN, "without a certificate, there are only /health and /ready\n".into())
        }
        "/health" | "/ready" | "/metrics" | "/state" if !reads => other_method("GET, HEAD"),
        "/input" if request.method() != Method::POST => other_method("POST"),
        "/health" => health(host),
        "/ready" => ready(host),
        "/metrics" => metrics(host, is_allowed),
        _ if visitor.is_surplus => text(
            StatusCode::SERVICE_UNAVAILABLE,
            "this node has as many connections as it takes: try another\n".into(),
        ),
        _ if !is_allowed => {
            let reason = "this cluster has a secret: send `Authorization: Bearer SECRET`\n";
            text(StatusCode::UNAUTHORIZED, reason.into())
        }
        "/input" => input(host, request, visitor.is_operator || has_operators_secret).await,
        "/state" if host.cluster.log.state => state(host).await,
        "/state" => {
            text(StatusCode::NOT_FOUND, "the state is not shown: set `state = true` in [log]\n".into())
        }
        _ => text(StatusCode::NOT_FOUND, ROUTES.into()),
    };
    if let Some(epoch) = epoch(host).filter(|_| is_allowed && !visitor.is_stranger) {
        reply.headers_mut().insert(EPOCH, epoch);
    }
    visitor.sends_too_much.set(reply.status() == StatusCode::PAYLOAD_TOO_LARGE);
    Ok(reply)
}

/// Whether a request has as many `Host` headers as RFC 9112, 3.2 asks for.
fn names_host(request: &Request<Incoming>) -> bool {
    match request.headers().get_all(HOST).iter().count() {
        0 => request.version() == Version::HTTP_10,
        count => count == 1,
    }
}

/// The secret that a request shows, as a key.
fn token(request: &Request<Incoming>) -> Option<hmac::Key> {
    let (scheme, token) =
        str::from_utf8(request.headers().get(AUTHORIZATION)?.as_bytes()).ok()?.split_once(' ')?;
    scheme.eq_ignore_ascii_case("Bearer").then(|| hmac::Key::new(hmac::HMAC_SHA256, token.trim().as_bytes()))
}

/// The answer to a method that a route does not have.
fn other_method(allowed: &'static str) -> Reply {
    let mut reply = text(StatusCode::METHOD_NOT_ALLOWED, ROUTES.into());
    reply.headers_mut().insert(ALLOW, HeaderValue::from_static(allowed));
    reply
}

/// The metrics. Only those of the state need authorization.
fn metrics<P: Process>(host: &Host<P>, is_allowed: bool) -> Reply {
    match metrics::of(host, is_allowed) {
        Ok(body) => reply(StatusCode::OK, metrics::FORMAT, body.into_bytes()),
        Err(error) => {
            text(StatusCode::INTERNAL_SERVER_ERROR, format!("the metrics cannot be shown: {error}\n"))
        }
    }
}

/// Whether the node takes part.
fn ready<P: Process>(host: &Host<P>) -> Reply {
    let expired = host.introduction.trust.validity().filter(|validity| validity.has_expired());
    let reason = expired.map(|_| "its certificate has expired".to_owned());
    match reason.or_else(|| contacts::refusal(host)).or_else(|| host.engine.borrow().unready()) {
        None => text(StatusCode::OK, "ready\n".into()),
        Some(reason) => {
            text(StatusCode::SERVICE_UNAVAILABLE, format!("the node does not take part: {reason}\n"))
        }
    }
}

/// The state of the node. Writing a large one takes long, so another thread does it, for one request after the other.
async fn state<P: Process>(host: &Host<P>) -> Reply {
    let _turn = host.shows_state.lock().await;
    let process = host.engine.borrow().node().process().clone();
    let shown = tokio::task::spawn_blocking(move || json(StatusCode::OK, &process)).await;
    shown.unwrap_or_else(|_| text(StatusCode::INTERNAL_SERVER_ERROR, "the state cannot be shown\n".into()))
}

fn health<P: Process>(host: &Host<P>) -> Reply {
    #[derive(Serialize)]
    struct Health<'a> {
        system: &'a str,
        node: String,
        events: u64,
        connected: usize,
    }
    let events = host.engine.borrow().node().at();
    let node = host.me.to_string();
    json(StatusCode::OK, &Health { system: P::SYSTEM, node, events, connected: host.peers.connected() })
}

async fn input<P: Process>(host: &Host<P>, request: Request<Incoming>, is_operator: bool) -> Reply {
    let shown = request.headers().get(EPOCH).cloned();
    let (body, limit) = (request.into_body(), host.cluster.limits.input_bytes);
    // Reading the body would ask for it with `100 Continue`.
    if body.size_hint().lower() > limit as u64 {
        return text(StatusCode::PAYLOAD_TOO_LARGE, format!("`input_bytes` allows {limit} bytes\n"));
    }
    let body = Limited::new(body, limit).collect();
    let body = match tokio::time::timeout(BODY, body).await {
        Ok(Ok(body)) => body.to_bytes(),
        Ok(Err(error)) => {
            let is_long = error.is::<LengthLimitError>();
            let status = if is_long { StatusCode::PAYLOAD_TOO_LARGE } else { StatusCode::BAD_REQUEST };
            return text(status, format!("cannot read the input: {error}\n"));
        }
        Err(_) => {
            let reason = format!("the input did not arrive within {} seconds\n", BODY.as_secs());
            return text(StatusCode::REQUEST_TIMEOUT, reason);
        }
    };
    let input = match crate::schema::read_input::<P::Input>(&body) {
        Ok(input) => input,
        Err(error) => {
            return text(StatusCode::BAD_REQUEST, format!("this is no input of the system: {error}\n"));
        }
    };

    if !is_operator && host.operators.is_command(&input) {
        super::operator::log_refusal("a command");
        return text(StatusCode::FORBIDDEN, format!("{NoOperator}\n"));
    }
    if let Some(refusal) = epochs::refusal(host, shown, &input) {
        return refusal;
    }

    let answer = match host.call(input, body.len()).await {
        Ok(answer) => answer.ok_or(()),
        Err(Refusal::Harmful(reason)) => return text(StatusCode::CONFLICT, format!("{reason}\n")),
        Err(refusal @ Refusal::Misplaced) => return text(StatusCode::BAD_REQUEST, format!("{refusal}\n")),
        Err(refusal) => return declined(&refusal),
    };
    match answer {
        Ok(Answer::Output(output)) => json(StatusCode::OK, &output),
        Ok(Answer::Declined) => declined(&Refusal::Unhandled),
        Ok(Answer::Accepted) => text(StatusCode::ACCEPTED, "accepted; this input has no output\n".into()),
        Ok(Answer::Failed(fault)) => text(StatusCode::UNPROCESSABLE_ENTITY, format!("{fault}\n")),
        Ok(Answer::TimedOut) => text(
            StatusCode::GATEWAY_TIMEOUT,
            "there was no output in time; whether the input took effect is unknown\n".into(),
        ),
        Err(()) => text(
            StatusCode::GATEWAY_TIMEOUT,
            "the node stops; whether the input took effect is unknown\n".into(),
        ),
    }
}

fn declined(refusal: &Refusal) -> Reply {
    text(
        StatusCode::SERVICE_UNAVAILABLE,
        format!("this node does not take the input now ({refusal}): try another\n"),
    )
}

fn json<T: Serialize>(status: StatusCode, value: &T) -> Reply {
    match serde_json::to_vec(value) {
        Ok(mut body) => {
            body.push(b'\n');
            reply(status, "application/json", body)
        }
        Err(error) => text(StatusCode::INTERNAL_SERVER_ERROR, format!("JSON cannot say it: {error}\n")),
    }
}

fn text(status: StatusCode, body: String) -> Reply {
    reply(status, "text/plain; charset=utf-8", body.into_bytes())
}

/// An answer, with the header that its status calls for.
fn reply(status: StatusCode, kind: &'static str, body: Vec<u8>) -> Reply {
    let mut reply = Response::new(Full::new(Bytes::from(body)));
    *reply.status_mut() = status;
    reply.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(kind));
    let (name, value) = match status {
        StatusCode::UNAUTHORIZED => (WWW_AUTHENTICATE, "Bearer realm=\"verdi\""),
        StatusCode::SERVICE_UNAVAILABLE => (RETRY_AFTER, "1"),
        // The rest of the request is not read.
        StatusCode::REQUEST_TIMEOUT | StatusCode::PAYLOAD_TOO_LARGE => (CONNECTION, "close"),
        _ => return reply,
    };
    reply.headers_mut().insert(name, HeaderValue::from_static(value));
    reply
}
