//! The dates of an X.509 certificate (RFC 5280, section 4.1), which rustls checks but does not expose. They
//! are read from the node's own certificate, and only to tell operators.

use std::time::SystemTime;

// Tags of DER.
const INTEGER: u8 = 0x02;
const UTC_TIME: u8 = 0x17;
const GENERALIZED_TIME: u8 = 0x18;
const SEQUENCE: u8 = 0x30;
const VERSION: u8 = 0xa0;

/// When a certificate is valid, in seconds since 1970.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Validity {
    pub(crate) not_before: i64,
    pub(crate) not_after: i64,
}

impl Validity {
    /// Reads the dates of a certificate in DER. `None` if it is malformed.
    pub(super) fn of(mut der: &[u8]) -> Option<Self> {
        let mut certificate = take(&mut der, SEQUENCE)?;
        let mut fields = take(&mut certificate, SEQUENCE)?;

        // The version, the serial number, the algorithm and the issuer come first.
        for tag in [VERSION, INTEGER, SEQUENCE, SEQUENCE] {
            take(&mut fields, tag)?;
        }

        let mut dates = take(&mut fields, SEQUENCE)?;
        Some(Self { not_before: take_time(&mut dates)?, not_after: take_time(&mut dates)? })
    }

    /// The seconds until the certificate expires, by the clock of this host.
    pub(crate) fn seconds_left(self) -> i64 {
        self.not_after - SystemTime::UNIX_EPOCH.elapsed().map_or(0, |now| now.as_secs() as i64)
    }

    pub(crate) fn has_expired(self) -> bool {
        self.seconds_left() < 0
    }
}

/// Removes the next element if it has this tag, and returns its contents.
fn take<'a>(der: &mut &'a [u8], tag: u8) -> Option<&'a [u8]> {
    let bytes: &'a [u8] = der;
    let (&first, rest) = bytes.strip_prefix(&[tag])?.split_first()?;
    let (len, rest) = if first < 0x80 {
        (usize::from(first), rest)
    } else {
        let (digits, rest) = rest.split_at_checked(usize::from(first - 0x80))?;
        (digits.iter().fold(0_usize, |len, digit| (len << 8) | usize::from(*digit)), rest)
    };

    let (contents, rest) = rest.split_at_checked(len)?;
    *der = rest;
    Some(contents)
}

/// Removes a time, which is `YYMMDDhhmmssZ` or `YYYYMMDDhhmmssZ`.
fn take_time(der: &mut &[u8]) -> Option<i64> {
    let text = take(der, UTC_TIME).or_else(|| take(der, GENERALIZED_TIME))?;
    let pairs = text.strip_suffix(b"Z")?.chunks(2).map(|pair| str::from_utf8(pair).ok()?.parse::<i64>().ok());
    let pairs = pairs.collect::<Option<Vec<i64>>>()?;

    let (year, &[month, day, hour, minute, second]) = pairs.split_last_chunk::<5>()?;
    let year = match *year {
        [year] if year < 50 => 2000 + year,
        [year] => 1900 + year,
        [century, year] => 100 * century + year,
        _ => return None,
    };
    Some(((days_since_1970(year, month, day) * 24 + hour) * 60 + minute) * 60 + second)
}

fn days_since_1970(year: i64, month: i64, day: i64) -> i64 {
    /// The days from 1 March of the year 0 to 1 January 1970.
    const EPOCH: i64 = 719_468;

    // In a year that begins in March, the leap day is the last, and every five months have 153 days.
    let year = year - i64::from(month <= 2);
    let day_of_year = (153 * ((month + 9) % 12) + 2) / 5 + day - 1;
    365 * year + year / 4 - year / 100 + year / 400 + day_of_year - EPOCH
}

#[cfg(test)]
mod tests {
    use super::Validity;
    use rcgen::{CertificateParams, KeyPair, date_time_ymd};
    use std::time::Duration;

    #[test]
    fn dates_are_read_as_they_were_issued() {
        let key = KeyPair::generate().unwrap();
        for (year, month, day) in [(1999, 12, 31), (2028, 2, 29), (2049, 8, 1), (2050, 1, 1), (2100, 3, 1)] {
            let mut params = CertificateParams::new(Vec::new()).unwrap();
            params.not_after = date_time_ymd(year, month, day) + Duration::from_secs(45_296);
            let issued = Validity {
                not_before: params.not_before.unix_timestamp(),
                not_after: params.not_after.unix_timestamp(),
            };

            let der = params.self_signed(&key).unwrap().der().to_vec();
            assert_eq!(Validity::of(&der), Some(issued));
            assert!((0..der.len()).all(|len| Validity::of(&der[..len]).is_none()));
        }
    }
}
