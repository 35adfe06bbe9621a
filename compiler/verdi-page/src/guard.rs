//! Refuses requests that other pages make, or make others send. A page in the same browser can reach this machine's
//! loopback interface, directly or with a name that it resolves to it.

use hyper::body::Incoming;
use hyper::{Method, Request};
use std::net::SocketAddr;

/// Why a request is refused, if it is.
pub(crate) fn refusal(request: &Request<Incoming>, address: SocketAddr) -> Option<&'static str> {
    let header = |name: &'static str| {
        let found = request.headers().get(name);
        found.map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned())
    };
    let origin = Headers {
        host: header("Host"),
        origin: header("Origin"),
        site: header("Sec-Fetch-Site"),
        content: header("Content-Type"),
    };
    origin.refusal(request.method() == Method::POST, address.port())
}

/// The headers that say where a request comes from.
#[derive(Default)]
struct Headers {
    host: Option<String>,
    origin: Option<String>,
    site: Option<String>,
    content: Option<String>,
}

impl Headers {
    fn refusal(&self, posts: bool, port: u16) -> Option<&'static str> {
        let own = [format!("127.0.0.1:{port}"), format!("localhost:{port}")];
        if !self.host.as_ref().is_some_and(|host| own.contains(host)) {
            return Some("this server only accepts requests to 127.0.0.1 or localhost");
        }
        let is_own = |origin: &String| own.iter().any(|host| *origin == format!("http://{host}"));
        if self.origin.as_ref().is_some_and(|origin| !is_own(origin)) {
            return Some("this server rejects cross-origin requests");
        }
        // A link on another page may lead here, but no other page may ask questions.
        if posts && self.site.as_deref().is_some_and(|site| site != "same-origin" && site != "none") {
            return Some("this server rejects cross-origin requests");
        }
        // Other pages cannot send this type without asking first.
        let is_json = |kind: &String| kind.starts_with("application/json");
        if posts && !self.content.as_ref().is_some_and(is_json) {
            return Some("the request must have `Content-Type: application/json`");
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn headers(host: &str, origin: &str, site: &str) -> Headers {
        let some = |text: &str| (!text.is_empty()).then(|| text.to_owned());
        Headers {
            host: some(host),
            origin: some(origin),
            site: some(site),
            content: some("application/json"),
        }
    }

    #[test]
    fn only_the_own_page_can_ask() {
        let accepted = [
            headers("127.0.0.1:80", "", ""),
            headers("localhost:80", "http://localhost:80", "same-origin"),
            headers("127.0.0.1:80", "http://127.0.0.1:80", "same-origin"),
        ];
        for headers in accepted {
            assert_eq!(headers.refusal(true, 80), None);
        }
        let refused = [
            headers("", "", ""),
            headers("evil.example:80", "", ""),
            headers("127.0.0.1:81", "", ""),
            headers("127.0.0.1:80", "http://evil.example", "cross-site"),
            headers("127.0.0.1:80", "null", ""),
            headers("127.0.0.1:80", "http://localhost:9999", "same-site"),
            headers("127.0.0.1:80", "", "cross-site"),
            Headers { content: Some("text/plain".to_owned()), ..headers("127.0.0.1:80", "", "") },
        ];
        for headers in refused {
            assert!(headers.refusal(true, 80).is_some(), "{:?} {:?}", headers.host, headers.origin);
        }
    }
}
