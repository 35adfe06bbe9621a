//! Finds the values of the environment in any text, and other likely secrets where no rule says what to show:
//! in drafts, and in what processes print.

use super::credentials::{credentials, is_path};
use super::escapes::{Spellings, ends_with_escape};
use super::labels::{is_secret_label, secret_fields, suggests_secret};
use super::urls::url_passwords;
use super::values::{Value, is_trivial};
use percent_encoding::percent_decode_str;
use std::collections::BTreeSet;
use std::ops::Range;

/// Shorter values of variables would be found by accident.
const VARIABLE_MIN: usize = 6;
const SECRET_VARIABLE_MIN: usize = 4;
const SHORT_VARIABLE_MAX: usize = 8;

const PATH_TOKEN_MIN: usize = 20;

/// The values of the environment, which the processes inherit.
pub(crate) struct Secrets {
    variables: Vec<Spellings>,
    /// The plain words in variables with harmless names, such as the name of a user.
    words: BTreeSet<String>,
}

impl Secrets {
    pub(crate) fn new(environment: impl Iterator<Item = (String, String)>) -> Self {
        let mut secrets = Self { variables: Vec::new(), words: BTreeSet::new() };
        for (name, value) in environment {
            let is_of_session =
                name.starts_with("XDG_") || ["PWD", "DESKTOP_SESSION", "GDMSESSION"].contains(&name.as_str());
            if !is_of_session {
                secrets.inherit(&name, &value);
            }
        }
        secrets
    }

    fn inherit(&mut self, name: &str, value: &str) {
        if suggests_secret(name) {
            self.insert(value, true);
            // These have a user and a password, as in `ada:a` or `ada/a`.
            let is_pair = ["AUTH", "CREDENTIALS"].iter().any(|it| name.to_ascii_uppercase().ends_with(it));
            if is_pair && let Some((_, password)) = value.split_once([':', '/']) {
                self.insert_part(password.trim(), true);
            }
        } else if !is_path(value) {
            self.insert(value, false);
        } else if let Some((_command, arguments)) = value.split_once(' ') {
            self.insert_credentials(arguments, false);
        }
    }

    /// Adds the value of a variable that a request reads. It is secret whatever the variable's name.
    pub(crate) fn add(&mut self, value: &str) {
        self.insert(value, true);
    }

    /// Adds a value, and the parts that a program may use alone: its lines, passwords and tokens.
    fn insert(&mut self, value: &str, is_secret: bool) {
        for line in value.lines() {
            self.insert_credentials(line, is_secret);
            self.insert_part(line.trim(), is_secret);
        }
        self.insert_part(value.trim(), is_secret);
    }

    fn insert_credentials(&mut self, line: &str, is_secret: bool) {
        for credential in credentials(line) {
            self.insert_part(&credential.text, is_secret || !credential.is_default);
        }
    }

    /// Lines show URLs decoded, so a part that a program puts there unchanged has a second form.
    fn insert_part(&mut self, part: &str, is_secret: bool) {
        let length_min = if is_secret { SECRET_VARIABLE_MIN } else { VARIABLE_MIN };
        for form in [part, &percent_decode_str(part).decode_utf8_lossy()] {
            if form.len() < length_min || is_trivial(form) {
                continue;
            }
            if !is_secret && form.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_') {
                self.words.insert(form.to_owned());
            } else if self.variables.iter().all(|known| known.value != form) {
                self.variables.push(Spellings::of(form));
            }
        }
    }

    /// Whether a text contains the value of a variable that is more than a plain word.
    pub(crate) fn is_in(&self, text: &str) -> bool {
        !self.variables_in(text).is_empty()
    }

    /// Where a text has such values. A short one counts only as a whole word.
    pub(crate) fn variables_in(&self, text: &str) -> Vec<Range<usize>> {
        let mut found = Vec::new();
        for spellings in &self.variables {
            let value = &spellings.value;
            let counts = |it: &Range<usize>| value.len() > SHORT_VARIABLE_MAX || is_whole(value, text, it);
            found.extend(spellings.occurrences(text).into_iter().filter(counts));
        }
        found
    }

    /// The parts of a line that a draft must not show, given its values. If it `is_suspect`, any may be
    /// secret.
    pub(crate) fn among(&self, line: &str, values: &[Value<'_>], is_suspect: bool) -> Vec<Range<usize>> {
        // A variable may span several values, such as the segments of a path.
        let mut found = self.variables_in(line);
        for Value { range, label, is_name } in values {
            let text = &line[range.clone()];
            let is_variable = self.is_in(text) || !is_name && self.words.contains(text);
            let is_labelled = match label {
                Some(label) => is_secret_label(label, &line[..range.start]),
                // XML and the parts of a form have their labels inside.
                None => (text.contains("</") || text.contains("form-data")) && suggests_secret(text),
            };
            // A token in a path need not have a label.
            let is_token = line[..range.start].ends_with('/') && text.len() >= PATH_TOKEN_MIN;
            if is_variable || (is_labelled || is_suspect || is_token) && !is_name && !is_trivial(text) {
                found.push(range.clone());
            } else {
                found.extend(
                    self.in_text(text).into_iter().map(|it| range.start + it.start..range.start + it.end),
                );
            }
        }
        found
    }

    /// A text with `…` for the values of variables. Once it is cut or shortened, they cannot be found.
    pub(crate) fn without_variables(&self, text: &str) -> String {
        masked(text, self.variables_in(text))
    }

    /// Any text, with `…` for its likely secrets.
    pub(crate) fn scrub(&self, text: &str) -> String {
        masked(text, self.in_text(text))
    }

    /// Like [`Self::scrub`], but only a variable may span several lines.
    pub(crate) fn scrub_lines(&self, text: &str) -> String {
        let mut found = self.unlabelled_in(text);
        let mut start = 0;
        for line in text.split('\n') {
            let values = secret_fields(line).into_iter().map(|field| field.value);
            found.extend(values.map(|value| start + value.start..start + value.end));
            start += line.len() + 1;
        }
        masked(text, found)
    }

    fn in_text(&self, text: &str) -> Vec<Range<usize>> {
        let mut found = self.unlabelled_in(text);
        found.extend(secret_fields(text).into_iter().map(|field| field.value));
        found
    }

    fn unlabelled_in(&self, text: &str) -> Vec<Range<usize>> {
        let mut found = self.variables_in(text);
        found.extend(url_passwords(text));
        found
    }
}

/// Whether an occurrence of a value in a text is no part of a longer word.
fn is_whole(value: &str, text: &str, occurrence: &Range<usize>) -> bool {
    let before = &text[..occurrence.start];
    let after = &text[occurrence.end..];
    let joins_before = value.starts_with(char::is_alphanumeric) && before.ends_with(char::is_alphanumeric);
    let joins_after = value.ends_with(char::is_alphanumeric) && after.starts_with(char::is_alphanumeric);
    (!joins_before || ends_with_escape(before)) && !joins_after
}

/// A text with `…` in place of some of its parts, which may overlap.
pub(crate) fn masked(text: &str, mut parts: Vec<Range<usize>>) -> String {
    parts.retain(|part| !part.is_empty());
    parts.sort_by_key(|part| part.start);

    let mut out = String::new();
    let mut end = 0;
    for (at, part) in parts.into_iter().enumerate() {
        if at == 0 || part.start > end {
            out.extend([&text[end..part.start], "…"]);
        }
        end = end.max(part.end);
    }
    out + &text[end..]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn output_loses_its_likely_secrets() {
        let variables =
            [("A", "hunter22"), ("PGPASSWORD", "word"), ("USER", "postgres"), ("PWD", "/srv/app")];
        let secrets =
            Secrets::new(variables.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())));
        for (text, expected) in [
            ("postgres in /srv/app: é hunter22, word", "postgres in /srv/app: é …, …"),
            ("401 for http://a:b@c/d?key=e&page=300", "401 for http://a:…@c/d?key=…&page=300"),
            (
                r#"{"apiKey": "a b", 'lock_key': 'c', token: 1}"#,
                r#"{"apiKey": "…", 'lock_key': 'c', token: 1}"#,
            ),
            ("no route to redis://a:b/c/d@e/0", "no route to redis://a:…@e/0"),
            (
                "http://a:80/@b http://[::1]/@c http://d/e:f@g",
                "http://a:80/@b http://[::1]/@c http://d/e:f@g",
            ),
            (r#"{"a":"http://b","c":"d/e@f"}"#, r#"{"a":"http://b","c":"d/e@f"}"#),
            ("file://C:/a/@b http://c:${PORT}/d@e", "file://C:/a/@b http://c:${PORT}/d@e"),
            ("<a>http://b:80</a><c>d@e</c>", "<a>http://b:80</a><c>d@e</c>"),
            ("postgres://db:5432/shop?user=a@b", "postgres://db:5432/shop?user=a@b"),
            (r#"{"token":"a\"b\é","page":"c"}"#, r#"{"token":"…","page":"c"}"#),
            ("docker://hub:5000/app@sha256:ab", "docker://hub:5000/app@sha256:ab"),
            ("WHERE key = 'theme'", "WHERE key = 'theme'"),
            ("Authorization: Token YTpi", "Authorization: …"),
            ("ran sync --password Kite3 --token --all", "ran sync --password … --token --all"),
            ("KeyError: 'author'", "KeyError: 'author'"),
        ] {
            assert_eq!(secrets.scrub(text), expected);
        }
    }

    #[test]
    fn a_variable_is_secret_in_every_encoding() {
        for (value, forms) in [
            (
                "it's \"a\"",
                &["it''s \"a\"", "it%27s+%22a%22", "it&apos;s &quot;a&#34;", r#"it's \\\"a\\\""#][..],
            ),
            ("correct horse/battery\n", &["correct horse'/battery", r"correct horse\/battery"]),
            ("two\tcolumns", &[r"two\tcolumns", "two columns"]),
            ("müller/ab+c", &[r"m\u00fcller/ab+c", r"m\\u00fcller/ab+c", "m%C3%BCller%2Fab%2Bc"]),
            ("Zebra\"x\\y", &[r#"Zebra\"x\\y"#, "Zebra%5C%22x%5C%5Cy"]),
            ("!Passw0rd!", &["%21Passw0rd%21", "%2521Passw0rd%2521"]),
            ("Winter!2", &["Winter%212", "Winter&#x21;2"]),
            ("Z!q#7$%^", &["Z%21q%237%24%25%5E"]),
            ("a%21b\\n", &["a%21b\\n", "a%2521b%5Cn"]),
            ("Tr0ub\"4dor&3", &["Tr0ub\"\"4dor&3", r"Tr0ub\u0026quot;4dor\u0026amp;3"]),
            ("Tr0ub\"4dor&3", &["Tr0ub%26quot%3B4dor%26amp%3B3", "Tr0ub%255C%25224dor%25263"]),
            ("Grüße", &[r"Gr\xc3\xbc\xc3\x9fe", "GrÃ¼Ã\u{9f}e"]),
            ("smtp://ada:Tiger%40Lily@mail.example", &["Tiger%40Lily", "Tiger@Lily"]),
            ("-----BEGIN KEY-----\nMC4CAQAwBQYD\n-----END KEY-----", &["MC4CAQAwBQYD"]),
            ("key🔑", &[r"key\ud83d\udd11", "key%F0%9F%94%91", r"key\U0001f511"]),
            ("Zeb\u{a0}ra", &[r"Zeb\xa0ra"]),
            ("two\tcolumns", &["two%5Ctcolumns"]),
            ("Zebra9+Quux7", &["Zebra9 Quux7"]),
            ("Zebra9%2BQuux7%3D", &["Zebra9+Quux7="]),
            ("/Zebra9Quux7", &["%2FZebra9Quux7"]),
            ("https://hooks.example/services/Quux7Kite3?wait=1", &["Quux7Kite3"]),
        ] {
            let inherited = Secrets::new([("SETTING".to_owned(), value.to_owned())].into_iter());
            let mut of_request = Secrets::new(std::iter::empty());
            of_request.add(value);

            for secrets in [inherited, of_request] {
                for form in forms {
                    for before in ["GET /", "GET /a%3Fp%3D", r"one\n"] {
                        assert_eq!(secrets.scrub(&format!("{before}{form} b")), format!("{before}… b"));
                    }
                    assert!(secrets.among(form, &[], false).contains(&(0..form.len())), "{form}");
                }
            }
        }
    }

    #[test]
    fn settings_stay_and_secrets_go_whatever_their_variables_are_called() {
        let cases = [
            ("ADMIN_SESSION", "Zebra9Quux7", "v=Zebra9Quux7", "v=…"),
            ("DESKTOP_SESSION", "gnome-xorg", "gnome-xorg", "gnome-xorg"),
            ("PREFIX", "/oauth2/v1", "GET /oauth2/v1/user", "GET /oauth2/v1/user"),
            ("API", "https://id.example/.well-known/jwks", "GET /.well-known/jwks", "GET /.well-known/jwks"),
            ("API_KEYS", "sk_live_a1B2\nsk_live_c3D4", "bad sk_live_c3D4", "bad …"),
            ("LOGIN", "swordfish redis://u:swordfish@h", "swordfish", "…"),
            ("BROKER", "amqp://guest:guest@localhost", "POST /guest/cart", "POST /guest/cart"),
            ("DB", "postgresql://app:postgres@localhost", "role postgres", "role postgres"),
            ("BROKERS", "amqp://a:tiger@one,amqp://a:tiger@two", "tiger", "…"),
            ("BROKER_SECRET", "amqp://tiger:tiger@localhost", "bad tiger", "bad …"),
            ("DB", "postgresql+asyncpg://app:postgres@localhost", "role postgres", "role postgres"),
            ("DB", "cockroachdb://app:cockroach@localhost", "bad cockroach", "bad …"),
            ("DB", "postgresql://db/app?user=app&password=Zebra9Quux7", "bad Zebra9Quux7", "bad …"),
            ("DB", "host=db user=app password=swordfish", "bad swordfish for app", "bad … for app"),
            ("CONFIG", r#"{"mq":"amqp://app:Otter8@mq","admin":"ops@example.com"}"#, "bad Otter8", "bad …"),
            ("CONFIG", r#"{"api_token": "Otter8"}"#, "bad Otter8", "bad …"),
            ("MQ", "amqp://app:Ze@bra\"9@mq", "bad Ze@bra\"9", "bad …"),
            ("DB", "user=postgres password=postgres", "role postgres", "role postgres"),
            ("DB", "mongodb://db/app?authSource=admin", "POST /admin/orders", "POST /admin/orders"),
            ("MQ", "exchange=shop routing_key=orders", "GET /orders", "GET /orders"),
            ("USERS", "http://auth:8080", "port 8080", "port 8080"),
            ("PGOPTIONS", "-c idle_session_timeout=5000", "amount=5000", "amount=5000"),
            ("TITLE", "token: orders need a login", "a login", "a login"),
            ("CONFIG", r#"{"cacheKey":"orders"}"#, "GET /orders", "GET /orders"),
            ("HEADER", "Authorization: Basic YTpiY2Q1", "bad YTpiY2Q1", "bad …"),
            ("DSN", "https://9f8e7d6c5b4a39281706@errors.example/1", "bad 9f8e7d6c5b4a39281706", "bad …"),
            ("ARGS", "-u app:Zebra9Quux7 --retry 3", "bad Zebra9Quux7 for app", "bad … for app"),
            ("HEADERS", "x-team=Key%20Zebra9Quux7", "bad Zebra9Quux7", "bad …"),
            ("PGOPTIONS", "-c default_transaction_isolation=SERIALIZABLE", "SERIALIZABLE", "SERIALIZABLE"),
            ("CONTACT", "mailto:admin@example.com", "GET /admin", "GET /admin"),
            ("CONTACT", "Reply-To: admin@example.com", "role admin", "role admin"),
            ("IMAGE", "shop:latest@sha256:ab", "GET /latest", "GET /latest"),
            ("DB", "guest:guest@tcp(db)/shop", "GET /guest", "GET /guest"),
            ("CONFIG", r#"{"key":"orders"}"#, "GET /orders", "GET /…"),
            ("NEO4J_AUTH", "neo4j/swordfish", "bad swordfish", "bad …"),
            ("HEADERS", "x-team=QwErTyUiOpAsDfGh", "bad QwErTyUiOpAsDfGh", "bad …"),
            ("IMAGE", "docker://hub/shop:latest@sha256:ab", "GET /latest", "GET /latest"),
            ("ARGS", "--no-password orders", "GET /orders", "GET /orders"),
            ("PGOPTIONS", "-c search_path=tenant_2024_orders", "tenant_2024_orders", "tenant_2024_orders"),
            ("SINCE", "2026-01-01T00:00:00Z", "2026-01-01T00:15:00Z", "2026-01-01T00:15:00Z"),
            ("TOKEN_SCOPE", "read:orders", "GET /orders", "GET /orders"),
            ("CONFIG", "security:\n  authorization: enabled", "enabled", "enabled"),
            ("ARGS", "--dsn guest:guest@tcp(db)/shop", "GET /guest", "GET /guest"),
            ("JOB", "PostgreSQL tests", "PostgreSQL 18", "PostgreSQL 18"),
            ("PLAN", "Basic support", "GET /support", "GET /support"),
            ("LOGIN", "ada\ncorrect horse battery", "bad correct horse battery", "bad …"),
        ];

        for (name, value, text, expected) in cases {
            let secrets = Secrets::new([(name.to_owned(), value.to_owned())].into_iter());
            assert_eq!(secrets.scrub(text), expected, "{name}");
        }
    }

    #[test]
    fn a_password_may_contain_the_signs_of_the_text_around_it() {
        for (value, text, expected) in [
            ("user: app\npassword: two words # old", "bad two words", "bad …"),
            ("user: app\npassword: swordfish # old", "bad swordfish", "bad …"),
            ("user: app\npassword: a&b,c)d", "bad a&b,c)d", "bad …"),
            ("Uid=app;Pwd=two words;Server=db", "bad two words", "bad …"),
            ("Uid=app;Pwd={two;words};", "bad two;words", "bad …"),
            ("user: app\npassword: ab;Otter8", "bad ab;Otter8", "bad …"),
            ("postgres://app:two words@db/shop", "bad two words", "bad …"),
            (
                "postgres://app:12/a?b@db",
                "no route to postgres://app:12/a?b@10.0.0.1",
                "no route to postgres://app:…@10.0.0.1",
            ),
            ("https://app:12/a/b@api.example/v1", "bad 12/a/b", "bad …"),
            ("app:p@ss/word@tcp(db:3306)/shop", "bad p@ss/word", "bad …"),
            ("postgres://app:ab\",Otter8@db/shop", "bad ab\",Otter8", "bad …"),
            ("https://app:Ot/ter8@Kite@host/@scope/pkg", "bad Ot/ter8@Kite", "bad …"),
            ("postgres://app:12/Ab@db", "bad 12/Ab", "bad …"),
            ("postgres://app:p@ss/word@db/shop", "bad p@ss/word in shop", "bad … in shop"),
            ("postgres://app:Otter8@db/a@b", "bad Otter8", "bad …"),
            ("smtp://ada@example.com:Ab/cd@mail", "bad Ab/cd", "bad …"),
            ("postgres://app:7+Ab/cd@db", "bad 7+Ab/cd", "bad …"),
            ("host=db password=Xk9,fT2)q user=app", "bad Xk9,fT2)q", "bad …"),
            (r#"{"password":"ab\"Otter8"}"#, "bad ab\"Otter8", "bad …"),
            ("password: 'it''sOtter8'", "bad it'sOtter8", "bad …"),
            ("Pwd={ab}}Otter8};Uid=app", "bad ab}Otter8", "bad …"),
            (r"Pwd={two;words\};Driver={x}", r"bad two;words\", "bad …"),
            (r"{password: 'Otter8\', user: 'app'}", r"bad Otter8\", "bad …"),
            ("postgresql://app:Otter/8+a@db/shop", "bad Otter/8+a in shop", "bad … in shop"),
        ] {
            let secrets = Secrets::new([("SETTING".to_owned(), value.to_owned())].into_iter());
            assert_eq!(secrets.scrub(text), expected, "{value}");
        }
    }

    #[test]
    fn a_password_inside_a_variable_is_secret_by_itself() {
        let values = [
            "host=db password = Otter8 user=app",
            r#"{"password" : "Otter8"}"#,
            "{'password': 'Otter8'}",
            "user: app\npassword: Otter8",
            "Driver=x;Uid=app;Pwd=Otter8;",
            "https://api.example/v1?api_key=Otter8",
            r#"{"apiKey":"Otter8"}"#,
            "AccountName=a;AccountKey=Otter8",
            "Bearer Otter8",
            "Authorization: Token Otter8",
            "Authorization: Basic Otter8",
            r#"{"Authorization": "Otter8", "Accept": "text/plain"}"#,
            "app:Otter8@tcp(db:3306)/shop",
            "--user app --password Otter8 --verbose",
            "/usr/bin/redis-server --requirepass 'Otter8'",
            r#"{"dsn":"app:Otter8@tcp(db)/shop"}"#,
            "dsn: app:Otter8@tcp(db)/shop",
            "--listen :8080 --dsn app:Otter8@tcp(db)/shop",
            "--authorization Otter8 --verbose",
            "--key=Otter8",
            "docker://app:Otter8@hub/shop@sha256:ab",
            "cookie=a; cookie=b; cookie=c; cookie=d; cookie=e; cookie=f; cookie=g; cookie=h; pwd=Otter8",
            "Authorization=Bearer%20Otter8,x-team=a",
            "jdbc:oracle:thin:app/Otter8@//db:1521/shop",
            "Endpoint=sb://bus.example/;Key=Otter8",
            "https://maps.example/api?key=Otter8&zoom=3",
            "HOST=db\nKEY=Otter8",
            r#"{"Jwt": {"Key": "Otter8"}}"#,
            r#"{"key":"Otter8"}"#,
            "password: Otter8 # of the test server",
            "{ password: Otter8 }",
            "password: Otter8 is the default",
            r#"{"mq":{"url":"amqp://app:Otter8@mq"},"admin":"ops@example.com"}"#,
        ];

        for value in values {
            for password in ["Otter8", "swordfish"] {
                let value = value.replace("Otter8", password);
                let secrets = Secrets::new([("SETTING".to_owned(), value.clone())].into_iter());
                assert_eq!(secrets.scrub(&format!("bad {password}")), "bad …", "{value}");
            }
        }
    }

    #[test]
    fn a_long_passphrase_is_masked_as_a_whole() {
        let passphrase = ["correct horse battery staple"; 20].join(" ");
        let value = format!("user: app\npassphrase: {passphrase}");
        let secrets = Secrets::new([("SETTING".to_owned(), value)].into_iter());
        assert_eq!(secrets.scrub(&format!("bad {passphrase}")), "bad …");
    }

    #[test]
    fn a_label_that_is_the_value_of_a_variable_still_hides_what_follows() {
        let mut secrets = Secrets::new(std::iter::empty());
        secrets.add("password");
        secrets.add("Bearer");
        assert_eq!(
            secrets.scrub_lines("é\npassword=Kite3 Bearer Crane1\ncookie:\ta b\nnext"),
            "é\n…=… … …\ncookie:\t…\nnext"
        );
    }

    #[test]
    fn a_text_with_only_the_words_of_a_variable_stays() {
        let mut secrets = Secrets::new(std::iter::empty());
        secrets.add("user-1");
        for text in
            ["FROM users LIMIT 1", "WHERE user_id = 1", "INCRBY user:count:1 1", "user-17", "superuser-1"]
        {
            assert_eq!(secrets.scrub(text), text);
        }
    }
}
