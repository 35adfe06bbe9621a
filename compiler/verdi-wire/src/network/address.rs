//! Where a real server is, and how the driver logs in there.

use crate::lines::fill::{with_encoded_variables, with_variables};
use crate::protocols::Session;
use anyhow::{Context, bail, ensure};
use percent_encoding::percent_decode_str;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, ToSocketAddrs};
use url::Url;
use verdi_hir::hir::Protocol;

#[derive(Debug)]
pub(super) struct Address {
    pub(super) socket: SocketAddr,
    /// `host:port`, as the user names it.
    pub(super) name: String,
    pub(super) account: Account,
}

/// What is known of a login.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Account {
    pub(super) user: Option<String>,
    pub(super) password: Option<String>,
    pub(super) database: Option<String>,
    /// The `options` of a login at PostgreSQL, such as `-csearch_path=test`.
    pub(super) options: Option<String>,
}

impl Address {
    /// The address of the node at `index` among `count` of its kind. One outside loopback must be `allowed`.
    pub(super) fn of(
        written: &str,
        protocol: Protocol,
        index: usize,
        count: usize,
        allowed: &[String],
    ) -> anyhow::Result<Self> {
        let words: Vec<String> = written.split_whitespace().map(expanded).collect::<anyhow::Result<_>>()?;
        let all: Vec<&str> = words.iter().flat_map(|word| word.split_whitespace()).collect();
        ensure!(
            all.len() == count,
            "it needs one address for each node, with spaces between them, and has {} for {count}",
            all.len()
        );
        let url = match all[index] {
            port if port.bytes().all(|byte| byte.is_ascii_digit()) => format!("tcp://127.0.0.1:{port}"),
            url if url.contains("://") => url.to_owned(),
            host => format!("tcp://{host}"),
        };
        let form = "write a port, `host:port`, or a URL";
        let url = Url::parse(&url).with_context(|| format!("its address cannot be read; {form}"))?;
        ensure!(
            !["https", "rediss"].contains(&url.scheme()),
            "its address asks for TLS, which `drive` does not support"
        );
        let host = url.host_str().with_context(|| format!("its address has no host; {form}"))?;
        let port = url.port().unwrap_or(match protocol {
            Protocol::Postgres => 5432,
            Protocol::Redis => 6379,
            Protocol::Http => 80,
        });
        let name = format!("{host}:{port}");
        let ip = if host == "localhost" {
            Some(Ipv4Addr::LOCALHOST.into())
        } else {
            host.trim_matches(['[', ']']).parse::<IpAddr>().ok()
        };
        let socket = match ip.filter(IpAddr::is_loopback) {
            Some(ip) => SocketAddr::new(ip, port),
            None if allowed.iter().any(|it| *it == name || it == host) => name
                .to_socket_addrs()
                .ok()
                .and_then(|mut all| all.next())
                .with_context(|| format!("the host `{host}` cannot be resolved"))?,
            None => bail!(
                "`{name}` is not on loopback, and a drive changes and deletes data; if that is acceptable \
                 on this server, add `--allow-server {name}`"
            ),
        };
        Ok(Self { socket, name, account: Account::in_url(&url) })
    }
}

/// An address with its variables. A password may contain any signs, and `$` before a name that is not set.
fn expanded(written: &str) -> anyhow::Result<String> {
    let (login, rest) = written.split_at(written.rfind('@').filter(|_| written.contains("://")).unwrap_or(0));
    let ((login, unset_in_login), (rest, unset)) = (with_encoded_variables(login), with_variables(rest));
    let is_whole =
        |name: &&str| [format!(":${name}"), format!(":${{{name}}}")].iter().any(|end| login.ends_with(end));
    if let Some(name) = unset.into_iter().chain(unset_in_login.into_iter().filter(is_whole)).next() {
        bail!("the variable `{name}` is not set");
    }
    Ok(login + &rest)
}

/// The `options` among the parameters of a URL or a login. Some clients give the `search_path` separately.
fn options(parameter: impl Fn(&str) -> Option<String>) -> Option<String> {
    let path = parameter("search_path").or_else(|| parameter("currentSchema"));
    let path = path.map(|path| format!("-csearch_path={}", path.replace('\\', "\\\\").replace(' ', "\\ ")));
    let all: Vec<String> = parameter("options").into_iter().chain(path).collect();
    Some(all.join(" ")).filter(|all| !all.is_empty())
}

/// The value of `options=…` or `options='… …'` among the settings of libpq.
fn options_setting(text: &str) -> Option<String> {
    let (_, rest) = text.split_once(" options=")?;
    let value = match rest.strip_prefix('\'') {
        Some(quoted) => quoted.split('\'').next(),
        None => rest.split([' ', '\'', '"']).next(),
    };
    value.filter(|value| value.contains('=')).map(str::to_owned)
}

impl Account {
    fn in_url(url: &Url) -> Self {
        let decoded = |text: &str| {
            Some(percent_decode_str(text).decode_utf8_lossy().into_owned()).filter(|it| !it.is_empty())
        };
        let parameter =
            |name: &str| url.query_pairs().find(|(key, _)| key == name).map(|(_, value)| value.into_owned());
        Self {
            user: decoded(url.username()).or_else(|| parameter("user")),
            password: url.password().and_then(decoded).or_else(|| parameter("password")),
            database: parameter("dbname")
                .or_else(|| decoded(url.path().trim_matches('/')))
                .or_else(|| parameter("db")),
            options: options(parameter),
        }
    }

    /// What the connection of a process shows.
    pub(super) fn of_session(session: &Session) -> Self {
        let parameter =
            |name: &str| session.options.iter().find(|(key, _)| key == name).map(|(_, value)| value.clone());
        Self {
            user: session.user.clone(),
            password: None,
            database: session.database.clone(),
            options: options(parameter),
        }
    }

    /// What a command or a variable says of the server at a port: in a URL, or as `port=… user=… dbname=…`.
    pub(super) fn in_text(text: &str, port: u16) -> Self {
        let words = || text.split_whitespace().map(|word| word.trim_matches(['\'', '"']));
        let urls =
            words().filter_map(|word| Url::parse(&format!("tcp://{}", word.split_once("://")?.1)).ok());
        let setting = |name: &str| {
            words().find_map(|word| word.strip_prefix(name)?.strip_prefix('=')).map(str::to_owned)
        };
        match urls.into_iter().find(|url| url.port() == Some(port)) {
            Some(url) => Self::in_url(&url),
            None if setting("port") == Some(port.to_string()) => Self {
                user: setting("user"),
                password: setting("password"),
                database: setting("dbname"),
                options: options_setting(text),
            },
            None => Self::default(),
        }
    }

    /// What the variables of libpq say.
    pub(super) fn in_variables(value: impl Fn(&str) -> Option<String>) -> Self {
        Self {
            user: value("PGUSER"),
            password: value("PGPASSWORD"),
            database: value("PGDATABASE"),
            options: value("PGOPTIONS"),
        }
    }

    /// Takes what it lacks from another.
    pub(super) fn or(self, other: Self) -> Self {
        Self {
            user: self.user.or(other.user),
            password: self.password.or(other.password),
            database: self.database.or(other.database),
            options: self.options.or(other.options),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(text: &str) -> anyhow::Result<Address> {
        Address::of(text, Protocol::Postgres, 0, 1, &[])
    }

    #[test]
    fn only_loopback_needs_no_flag() {
        for (text, name) in
            [("7", "127.0.0.1:7"), ("localhost", "localhost:5432"), ("postgres://a:b@[::1]:8/c", "[::1]:8")]
        {
            assert_eq!(address(text).unwrap().name, name);
        }
        for text in ["192.0.2.1", "0.0.0.0:1", "localhost.invalid", "postgres://127.0.0.1:1@db.invalid/c"] {
            assert!(address(text).unwrap_err().to_string().contains("--allow-server"), "{text}");
        }
    }

    #[test]
    fn an_account_is_read_where_the_program_gets_it() {
        let expected = Account {
            user: Some("a".into()),
            password: Some("p@".into()),
            database: Some("d".into()),
            options: None,
        };
        for text in [
            "run --cache redis://x:y@127.0.0.1:8/0 --db='postgresql+asyncpg://a:p%40@127.0.0.1:7/d'",
            "jdbc:postgresql://127.0.0.1:7/d?user=a&password=p%40",
            "host=127.0.0.1 port=7 user=a password=p@ dbname=d",
        ] {
            assert_eq!(Account::in_text(text, 7), expected, "{text}");
        }
    }
}
