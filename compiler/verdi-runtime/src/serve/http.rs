use super::Host;
use super::metrics;
use super::requests::{Answer, Asker};
use crate::net::trust::Trust;
use crate::process::Process;
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::{Bytes, Incoming};
use hyper::header::{AUTHORIZATION, CONTENT_TYPE};
use hyper::{Method, Request, Response, StatusCode};
use hyper_util::rt::{TokioIo, TokioTimer};
use serde::Serialize;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::{Semaphore, oneshot};

type Reply = Response<Full<Bytes>>;

/// A connection is closed if its request takes longer to arrive.
const PATIENCE: Duration = Duration::from_secs(10);

/// The body of a request must arrive within this time.
const BODY: Duration = Duration::from_secs(30);

/// The number of connections beyond the limit of the cluster file. On these, only health and metrics are available, so that operators can
/// see what is wrong.
const SPARE: usize = 16;

/// Serves HTTP requests: `POST /input`, `GET /health`, `GET /ready`, `GET /metrics` and, if the cluster file allows it, `GET /state`.
pub(super) async fn accept<P: Process>(host: Rc<Host<P>>, listener: TcpListener, trust: Trust) {
    let free = Arc::new(Semaphore::new(host.cluster.limits.connections));
    let spare = Arc::new(Semaphore::new(SPARE));
    loop {
        // The semaphores are never closed.
        let Ok(last) = spare.clone().acquire_owned().await else { return };
        let (stream, address) = super::next_connection(&listener).await;
        let (permit, is_full) = match free.clone().try_acquire_owned() {
            Ok(permit) => (permit, false),
            Err(_) => (last, true),
        };
        let (host, trust) = (host.clone(), trust.clone());
        tokio::task::spawn_local(async move {
            let stream = match tokio::time::timeout(PATIENCE, trust.accept(stream)).await {
                Ok(Ok(stream)) => stream,
                refused => {
                    host.counters.strangers.add(1);
                    let reason = refused.map_or("it was too slow".into(), |error| {
                        error.err().map_or_else(String::new, |error| format!("{error:#}"))
                    });
                    tracing::warn!("refused {address} at the port for HTTP: {reason}");
                    return;
                }
            };
            let answer = hyper::service::service_fn(|request| answer(&host, &trust, request, is_full));
            let mut server = hyper::server::conn::http1::Builder::new();
            server.timer(TokioTimer::new()).header_read_timeout(PATIENCE).keep_alive(!is_full);
            if let Err(error) = server.serve_connection(TokioIo::new(stream), answer).await {
                tracing::debug!("a connection over HTTP ended: {error}");
            }
            drop(permit);
        });
    }
}

async fn answer<P: Process>(
    host: &Host<P>,
    trust: &Trust,
    request: Request<Incoming>,
    is_full: bool,
) -> hyper::Result<Reply> {
    let reply = match (request.method(), request.uri().path()) {
        (&Method::GET, "/health") => health(host),
        (&Method::GET, "/ready") => ready(host),
        (&Method::GET, "/metrics") => {
            let is_allowed = allowed(trust, &request);
            let state = if is_allowed { host.engine.borrow().node.process().summary() } else { Vec::new() };
            text(StatusCode::OK, metrics::render(&host.counters, &host.gauges(), &state))
        }
        _ if is_full => text(
            StatusCode::SERVICE_UNAVAILABLE,
            "this node has as many connections as it takes: try another\n".into(),
        ),
        _ if !allowed(trust, &request) => {
            let reason = "this cluster has a secret: send `Authorization: Bearer SECRET`\n";
            text(StatusCode::UNAUTHORIZED, reason.into())
        }
        (&Method::POST, "/input") => input(host, request).await,
        (&Method::GET, "/state") if host.cluster.log.state => state(host).await,
        (&Method::GET, "/state") => {
            text(StatusCode::NOT_FOUND, "the state is not shown: set `state = true` in [log]\n".into())
        }
        _ => text(
            StatusCode::NOT_FOUND,
            "there are POST /input, GET /health, GET /ready, GET /metrics and GET /state\n".into(),
        ),
    };
    Ok(reply)
}

/// Whether a request is authorized. Health, readiness and metrics need no authorization, except for metrics of the state.
fn allowed(trust: &Trust, request: &Request<Incoming>) -> bool {
    let Some(secret) = &trust.secret else { return true };
    let shown =
        request.headers().get(AUTHORIZATION).and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "));
    // The secrets are compared as keys, so that the time does not depend on their contents.
    shown.is_some_and(|shown| {
        let shown = ring::hmac::Key::new(ring::hmac::HMAC_SHA256, shown.trim().as_bytes());
        ring::hmac::verify(secret, b"http", ring::hmac::sign(&shown, b"http").as_ref()).is_ok()
    })
}

/// Whether the node takes part.
fn ready<P: Process>(host: &Host<P>) -> Reply {
    let reason = host.waits_for.borrow();
    if host.engine.borrow().is_running() && reason.is_empty() {
        return text(StatusCode::OK, "ready\n".into());
    }
    text(StatusCode::SERVICE_UNAVAILABLE, format!("the node does not take part. {reason}\n"))
}

/// The state of the node. Writing a large one takes long, so another thread does it, for one request after the other.
async fn state<P: Process>(host: &Host<P>) -> Reply {
    let _turn = host.shows_state.lock().await;
    let process = host.engine.borrow().node.process().clone();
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
    let events = host.engine.borrow().node.at();
    let node = host.me.to_string();
    json(StatusCode::OK, &Health { system: P::SYSTEM, node, events, connected: host.peers.connected() })
}

async fn input<P: Process>(host: &Host<P>, request: Request<Incoming>) -> Reply {
    let body = Limited::new(request.into_body(), host.cluster.limits.input_bytes).collect();
    let body = match tokio::time::timeout(BODY, body).await {
        Ok(Ok(body)) => body.to_bytes(),
        Ok(Err(error)) => {
            return text(StatusCode::PAYLOAD_TOO_LARGE, format!("cannot read the input: {error}\n"));
        }
        Err(_) => {
            let reason = format!("the input did not arrive within {} seconds\n", BODY.as_secs());
            return text(StatusCode::REQUEST_TIMEOUT, reason);
        }
    };
    let input = match serde_json::from_slice(&body) {
        Ok(input) => input,
        Err(error) => {
            return text(StatusCode::BAD_REQUEST, format!("this is no input of the system: {error}\n"));
        }
    };
    host.can_answer().await;
    let (asker, answer) = oneshot::channel();
    host.engine.borrow_mut().input(input, Asker::Http(asker));
    host.wake.notify_one();
    match answer.await {
        Ok(Answer::Output(output)) => json(StatusCode::OK, &output),
        Ok(Answer::Declined) => text(
            StatusCode::SERVICE_UNAVAILABLE,
            "this node does not take the input now: try another\n".into(),
        ),
        Ok(Answer::Accepted) => text(StatusCode::ACCEPTED, "accepted; this input has no output\n".into()),
        Ok(Answer::Failed(fault)) => text(StatusCode::UNPROCESSABLE_ENTITY, format!("{fault}\n")),
        Ok(Answer::TimedOut) => text(
            StatusCode::GATEWAY_TIMEOUT,
            "there was no output in time; whether the input took effect is unknown\n".into(),
        ),
        Err(_) => text(StatusCode::SERVICE_UNAVAILABLE, "the node stops\n".into()),
    }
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

fn reply(status: StatusCode, kind: &'static str, body: Vec<u8>) -> Reply {
    let mut reply = Response::new(Full::new(Bytes::from(body)));
    *reply.status_mut() = status;
    reply.headers_mut().insert(CONTENT_TYPE, hyper::header::HeaderValue::from_static(kind));
    reply
}
