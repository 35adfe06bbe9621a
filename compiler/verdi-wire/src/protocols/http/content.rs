//! Turns the content of a body into text: undoes its compression, and decodes its charset.

use super::head::Headers;
use crate::protocols::text_of;
use encoding_rs::{Encoding, UTF_8};
use flate2::bufread::{DeflateDecoder, MultiGzDecoder, ZlibDecoder};
use ruzstd::decoding::StreamingDecoder;
use std::io::Read;

/// Only so many bytes of a body are looked at, before and after each decompression. Patterns see fewer.
pub(super) const CONTENT_MAX: usize = 16 << 20;

/// The most compressions of one body.
const CODINGS_MAX: usize = 8;

/// `None` if the content is damaged, or has an unknown coding.
pub(super) fn text(headers: &Headers, mut content: Vec<u8>) -> Option<String> {
    if content.is_empty() {
        return Some(String::new());
    }

    let mut codings = [headers.list("content-encoding"), headers.list("transfer-encoding")].concat();
    codings.retain(|coding| coding != "identity" && coding != "chunked");
    if codings.len() > CODINGS_MAX {
        return None;
    }
    for coding in codings.iter().rev() {
        content = decompress(coding, &content)?;
    }

    let kind = headers.get("content-type").unwrap_or_default().to_lowercase();
    let charset = kind.split(';').find_map(|parameter| parameter.trim().strip_prefix("charset="));
    let text = decode(charset.unwrap_or_default().trim_matches('"'), &content);
    Some(text.unwrap_or_else(|| text_of(&content)))
}

fn decompress(coding: &str, bytes: &[u8]) -> Option<Vec<u8>> {
    const BUFFER_BYTES: usize = 4096;
    match coding {
        "gzip" | "x-gzip" => append(Vec::new(), MultiGzDecoder::new(bytes)),
        // Some servers leave out the wrapper of zlib (RFC 9110, 8.4.1.2).
        "deflate" => append(Vec::new(), ZlibDecoder::new(bytes))
            .or_else(|| append(Vec::new(), DeflateDecoder::new(bytes))),
        "br" => append(Vec::new(), brotli_decompressor::Decompressor::new(bytes, BUFFER_BYTES)),
        "zstd" => zstd_frames(bytes),
        _ => None,
    }
}

fn zstd_frames(mut bytes: &[u8]) -> Option<Vec<u8>> {
    let mut content = Vec::new();
    while !bytes.is_empty() && content.len() < CONTENT_MAX {
        // A skippable frame has only metadata.
        if let [0x50..=0x5f, 0x2a, 0x4d, 0x18, rest @ ..] = bytes {
            let (length, rest) = rest.split_first_chunk::<4>()?;
            bytes = rest.get(u32::from_le_bytes(*length) as usize..)?;
        } else {
            content = append(content, StreamingDecoder::new(&mut bytes).ok()?)?;
        }
    }
    Some(content)
}

/// Adds the output of a decoder, up to [`CONTENT_MAX`].
fn append(mut content: Vec<u8>, decoder: impl Read) -> Option<Vec<u8>> {
    let room = CONTENT_MAX - content.len();
    decoder.take(room as u64).read_to_end(&mut content).ok()?;
    Some(content)
}

/// The text without its byte-order mark. `None` if the bytes are not text in the charset.
fn decode(charset: &str, bytes: &[u8]) -> Option<String> {
    // Browsers do not know Python's label, and disagree with RFC 2781 about the order of bytes.
    let label = match charset {
        "latin-1" => "latin1",
        "utf-16" => "utf-16be",
        other => other,
    };

    // UTF-8 under another label is common, and other text is hardly ever valid UTF-8.
    let declared = Encoding::for_label_no_replacement(label.as_bytes())
        .filter(|encoding| !encoding.is_ascii_compatible() || str::from_utf8(bytes).is_err());
    let (text, _, has_errors) = declared.unwrap_or(UTF_8).decode(bytes);

    // The limit may have cut a character in two.
    let whole =
        text.strip_suffix('\u{fffd}').filter(|rest| bytes.len() == CONTENT_MAX && !rest.contains('\u{fffd}'));
    if has_errors { whole.map(str::to_owned) } else { Some(text.into_owned()) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use flate2::Compression;
    use flate2::bufread::{DeflateEncoder, GzEncoder, ZlibEncoder};

    /// `7` in Brotli and in Zstandard.
    const BROTLI: &[u8] = b"\x0b\x00\x807\x03";
    const ZSTD: &[u8] = b"\x28\xb5\x2f\xfd\x00\x58\x09\x00\x007";

    fn read(name: &str, value: &str, content: &[u8]) -> Option<String> {
        text(&Headers(vec![(name.to_owned(), value.to_owned())]), content.to_vec())
    }

    fn gzip(bytes: &[u8]) -> Vec<u8> {
        append(Vec::new(), GzEncoder::new(bytes, Compression::fast())).unwrap()
    }

    #[test]
    fn each_coding_is_undone() {
        let seven: &[u8] = b"7";
        let skippable: &[u8] = b"\x50\x2a\x4d\x18\x01\0\0\0x";
        let zlib = append(Vec::new(), ZlibEncoder::new(seven, Compression::fast())).unwrap();
        let raw = append(Vec::new(), DeflateEncoder::new(seven, Compression::fast())).unwrap();
        for (coding, content, expected) in [
            ("GZIP", gzip(seven).repeat(2), Some("77")),
            ("deflate", zlib, Some("7")),
            ("deflate", raw, Some("7")),
            ("br, identity, gzip", gzip(BROTLI), Some("7")),
            ("zstd", [ZSTD, skippable, ZSTD].concat(), Some("77")),
            ("gzip", Vec::new(), Some("")),
            ("gzip", gzip(seven)[..12].to_vec(), None),
            ("br", BROTLI[..4].to_vec(), None),
            ("zstd", ZSTD[..9].to_vec(), None),
            ("compress", seven.to_vec(), None),
        ] {
            assert_eq!(read("content-encoding", coding, &content).as_deref(), expected, "{coding}");
        }
        assert_eq!(read("transfer-encoding", "gzip, chunked", &gzip(seven)).unwrap(), "7");
    }

    #[test]
    fn decompression_stops_at_the_limit() {
        let content = gzip("€".repeat(100_000).as_bytes()).repeat(1000);
        assert_eq!(read("content-encoding", "gzip", &content).unwrap().len(), CONTENT_MAX / 3 * 3);
    }

    #[test]
    fn a_charset_is_decoded() {
        let cases: [(&str, &[u8]); 8] = [
            ("latin-1", b"\xe9"),
            ("windows-1250", b"\xe9"),
            ("utf-16", b"\0\xe9"),
            ("ISO-8859-1", b"\xe9"),
            ("ISO-8859-1", b"\xc3\xa9"),
            ("utf-8", b"\xef\xbb\xbf\xc3\xa9"),
            ("\"utf-16\"", b"\xff\xfe\xe9\0"),
            ("utf-16be", b"\0\xe9"),
        ];
        for (charset, content) in cases {
            assert_eq!(
                read("content-type", &format!("text/plain; charset={charset}"), content).unwrap(),
                "é"
            );
        }
        assert_eq!(read("content-type", "image/png", b"\xe9").unwrap(), "\\xe9");
    }
}
