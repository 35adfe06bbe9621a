//! Warns before the certificate of a node expires.

use crate::net::trust::{Trust, Validity};
use std::time::Duration;

/// The interval at which the certificate is looked at.
const POLL: Duration = Duration::from_secs(2);

const HOUR_SECONDS: i64 = 3600;

/// Warnings begin in the last quarter of a certificate's life, but no earlier than this before its end.
const NOTICE_SECONDS: i64 = 14 * 24 * HOUR_SECONDS;

/// Logs a warning whenever its text changes, which is once an hour. Without TLS, this ends at once.
pub(super) async fn watch(trust: Trust) {
    let mut logged = None;
    while trust.has_tls() {
        let current = trust.validity().and_then(|validity| warning(validity, validity.seconds_left()));
        if current != logged
            && let Some(text) = &current
        {
            tracing::warn!("the certificate of this node {text}: replace its files, which needs no restart");
        }
        logged = current;
        tokio::time::sleep(POLL).await;
    }
}

fn warning(validity: Validity, seconds_left: i64) -> Option<String> {
    if seconds_left < 0 {
        return Some("has expired, so new connections fail".into());
    }
    let notice = NOTICE_SECONDS.min((validity.not_after - validity.not_before) / 4);
    (seconds_left <= notice).then(|| format!("expires in less than {} h", seconds_left / HOUR_SECONDS + 1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_notice_depends_on_the_life_of_the_certificate() {
        let warn = |life_hours: i64, hours_left: i64| {
            warning(
                Validity { not_before: 0, not_after: life_hours * HOUR_SECONDS },
                hours_left * HOUR_SECONDS,
            )
        };
        assert_eq!([warn(24, 7), warn(365 * 24, 15 * 24)], [None, None]);
        assert_eq!(warn(24, 5).unwrap(), "expires in less than 6 h");
        assert!(warn(365 * 24, 13 * 24).is_some());
        assert!(warn(24, -1).unwrap().contains("has expired"));
    }
}
