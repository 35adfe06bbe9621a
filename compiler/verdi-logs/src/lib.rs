//! Checks what deployed systems have recorded.
//!
//! | module | job |
//! | --- | --- |
//! | [`histories`] | `verdic history`: recorded histories of clients against a machine |
//! | [`linearize`] | the search for an order of calls, which knows no machine and no format |
//! | [`conformance`] | `verdic trace check`: the event logs of nodes against their model |
//! | `records` | the files of any program's log, as timed records |
//! | [`decoded`] | logs in other encodings than UTF-8 |

pub mod conformance;
pub mod decoded;
pub mod histories;
pub mod linearize;
mod records;
