//! A rough estimate of the number of worlds of a generated program.

/// What each occurrence of a text adds to the binary logarithm of the worlds, in tenths. The weights are a
/// linear fit to 600 programs, which is typically off by a factor of seven.
const WEIGHTS: &[(&str, i32)] = &[
    ("await", 7),
    ("send ", 6),
    ("within", 5),
    ("sleep", -8),
    ("await until", -10),
    ("for _ in", 6),
    ("spawn ", 14),
    ("loop {", 6),
    ("while ", 6),
    (" of Replica", 12),
    ("Replica[3]", 23),
    ("Client[2]", 18),
    ("Client[3]", 24),
    ("node Front", 10),
    ("on start", 16),
    ("Notify(n", 13),
    (" every ", 7),
    ("Go.n = [1]\n", -7),
    ("input <= 1\n", -32),
    ("input <= 3\n", 24),
    ("input Go <= 1", -9),
    ("input Go <= 2", 22),
    ("drop <= 0", -14),
    ("under async", -23),
    ("under sync", -23),
    ("duplicate <= 1", 16),
    ("duplicate <= 2", 35),
    ("bound crash <=", 11),
    ("crash <= 2", 9),
    ("bound halt", 8),
    ("bound repeat", 12),
    ("bound restart", 12),
    ("bound depth", -25),
    ("bound packets", -10),
    ("clocks", 25),
];

/// The binary logarithm of the worlds, in tenths.
pub(super) fn estimate(program: &str) -> i32 {
    WEIGHTS.iter().fold(72, |sum, (text, weight)| program.matches(text).fold(sum, |sum, _| sum + weight))
}
