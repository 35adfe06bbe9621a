//! `verdic guide`.

use crate::book;
use crate::console::Console;
use verdi_driver::report::Exit;

pub(crate) fn run(console: &Console) -> Exit {
    console.out(&book::plain(book::page!("guide")));
    Exit::AsExpected
}
