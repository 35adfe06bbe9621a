//! Codes of files and the command line.

use super::codes;

codes! {
    V0801 "cannot read file" r#"
The file could not be read. The message includes the reason given by the operating system. The usual causes
are a mistyped path, a folder where a file is expected, or missing permissions. The path in
`use "path/to/other.verdi".{X}` is relative to the folder of the file that contains it.
"#;
}
