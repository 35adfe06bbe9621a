//! The response to each request.

use crate::api::{Api, error_json};
use crate::{BUG, HTML, SCRIPT, STYLE, guard};
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::{Bytes, Incoming};
use hyper::header::{self, HeaderValue};
use hyper::{Method, Request, Response, StatusCode};
use std::net::SocketAddr;
use std::sync::{Arc, LazyLock};
use std::time::SystemTime;
use verdi_driver::internal::on_large_stack;

/// The most bytes of a request.
const BODY_MAX: usize = 4 << 20;

/// Only this server can be asked by the page, and nothing else can run in it.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; \
                      img-src 'self' data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

const JSON: &str = "application/json; charset=utf-8";

/// Tells this process from others that have served the same address, so that their pages reload.
static SERVER: LazyLock<u64> =
    LazyLock::new(|| SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_micros() as u64);

type Reply = Response<Full<Bytes>>;

pub(crate) async fn respond(request: Request<Incoming>, api: Arc<Api>, address: SocketAddr) -> Reply {
    if let Some(reason) = guard::refusal(&request, address) {
        return error(StatusCode::FORBIDDEN, reason);
    }
    let (head, body) = request.into_parts();
    let accepts_json = head.headers.get(header::ACCEPT).is_some_and(|kind| kind == "application/json");
    match (&head.method, head.uri.path()) {
        (&Method::GET, "/") => reply("text/html; charset=utf-8", HTML),
        (&Method::GET, "/app.js") => reply("text/javascript; charset=utf-8", SCRIPT),
        (&Method::GET, "/style.css") => reply("text/css; charset=utf-8", STYLE),
        (&Method::POST, path) => match path.strip_prefix("/api/") {
            Some(name) => answer(api, name.to_owned(), body, accepts_json).await,
            None => missing(),
        },
        _ => missing(),
    }
}

/// Answers a question on another thread, because that can take seconds. If it cannot be answered, the
/// reason is plain text, unless the client `accepts_json`. Headers name the server, and the version of the
/// program once the answer is known.
async fn answer(api: Arc<Api>, name: String, body: Incoming, accepts_json: bool) -> Reply {
    let question = match Limited::new(body, BODY_MAX).collect().await {
        Ok(body) => body.to_bytes(),
        Err(reason) => return error(StatusCode::BAD_REQUEST, reason.to_string()),
    };
    let work =
        move || on_large_stack(|| (api.answer(&name, &String::from_utf8_lossy(&question)), api.version()));
    let Some((answer, version)) = tokio::task::spawn_blocking(work).await.ok().flatten() else {
        return error(StatusCode::INTERNAL_SERVER_ERROR, BUG);
    };

    let mut response: Reply = match answer {
        Ok(Some(value)) => reply(JSON, value.to_string()),
        Ok(None) => missing(),
        Err(reason) if accepts_json => json_error(&reason),
        Err(reason) => error(StatusCode::BAD_REQUEST, format!("{reason:#}")),
    };
    response.headers_mut().insert("verdi-server", HeaderValue::from(*SERVER));
    response.headers_mut().insert("verdi-version", HeaderValue::from(version));
    response
}

fn reply(content_type: &'static str, content: impl Into<Bytes>) -> Reply {
    let mut response = Response::new(Full::new(content.into()));
    let headers = [
        (header::CONTENT_TYPE, content_type),
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::REFERRER_POLICY, "no-referrer"),
        (header::CACHE_CONTROL, "no-store"),
    ];
    response.headers_mut().extend(headers.map(|(name, value)| (name, HeaderValue::from_static(value))));
    response
}

fn error(status: StatusCode, reason: impl Into<Bytes>) -> Reply {
    let mut response = reply("text/plain; charset=utf-8", reason);
    *response.status_mut() = status;
    response
}

fn json_error(reason: &anyhow::Error) -> Reply {
    let mut response = reply(JSON, error_json(reason).to_string());
    *response.status_mut() = StatusCode::BAD_REQUEST;
    response
}

fn missing() -> Reply {
    error(StatusCode::NOT_FOUND, "there is nothing here")
}
