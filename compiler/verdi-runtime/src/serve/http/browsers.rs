//! Refuses the requests that a web page can make a browser send.
//!
//! A page of another site is named in `Origin`. If that site lets its name resolve to the node (DNS
//! rebinding), the name is in `Host`. A secret or a certificate keeps such a page out, so then proxies may
//! send any `Host`.

use hyper::HeaderMap;
use hyper::header::{HOST, HeaderValue, ORIGIN};
use hyper::http::uri::{Authority, Uri};
use std::net::IpAddr;

/// Why a request is refused, if it is. `own` is the node's address for HTTP.
pub(super) fn refusal(headers: &HeaderMap, own: &str, admits_anybody: bool) -> Option<&'static str> {
    let (own_host, own_port) = own.rsplit_once(':').unwrap_or_default();
    let is_own_host = |host: &str| host.eq_ignore_ascii_case(own_host) || is_loopback(host);

    let is_own_origin = |value: &HeaderValue| {
        Uri::try_from(value.as_bytes()).is_ok_and(|origin| {
            let port =
                origin.port_u16().unwrap_or(if origin.scheme_str() == Some("https") { 443 } else { 80 });
            origin.host().is_some_and(is_own_host) && own_port.parse() == Ok(port)
        })
    };
    if !headers.get_all(ORIGIN).iter().all(is_own_origin) {
        return Some("the pages of other sites may not use this node: send no `Origin` header");
    }

    // A tunnel has another port.
    let names_node =
        |value: &HeaderValue| Authority::try_from(value.as_bytes()).is_ok_and(|it| is_own_host(it.host()));
    (admits_anybody && !headers.get_all(HOST).iter().all(names_node)).then_some(
        "the `Host` header names another host: send `Host: localhost`, or give the cluster a secret",
    )
}

fn is_loopback(host: &str) -> bool {
    host.eq_ignore_ascii_case("localhost")
        || host.trim_matches(['[', ']']).parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn foreign_origins_are_refused_and_foreign_hosts_need_a_secret() {
        for (header, value, without_secret, with_secret) in [
            (ORIGIN, "http://node.example:7102", true, true),
            (ORIGIN, "http://localhost:7102", true, true),
            (ORIGIN, "http://localhost:3000", false, false),
            (ORIGIN, "http://localhost", false, false),
            (ORIGIN, "https://other.example:7102", false, false),
            (ORIGIN, "null", false, false),
            (ORIGIN, "", false, false),
            (HOST, "Node.example:7102", true, true),
            (HOST, "localhost", true, true),
            (HOST, "127.0.0.1:9000", true, true),
            (HOST, "[::1]:7102", true, true),
            (HOST, "other.example:7102", false, true),
            (HOST, "127.0.0.1.other.example", false, true),
            (HOST, "localhost.other.example", false, true),
        ] {
            let headers = HeaderMap::from_iter([(header, HeaderValue::from_static(value))]);
            let is_served =
                [true, false].map(|is_open| refusal(&headers, "node.example:7102", is_open).is_none());
            assert_eq!(is_served, [without_secret, with_secret], "{headers:?}");
        }
    }
}
