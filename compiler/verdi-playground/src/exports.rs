//! The interface to JavaScript. Messages are JSON in UTF-8, and the module owns every buffer.

#![allow(unsafe_code)]

use crate::Engine;
use serde_json::{Value as Json, json};
use std::cell::RefCell;
use std::panic;

#[link(wasm_import_module = "host")]
unsafe extern "C" {
    /// Copies the request to `buffer`.
    fn read_request(buffer: *mut u8);
    /// Passes a message to the host, which copies it.
    fn send_message(text: *const u8, length: usize);
}

thread_local! {
    static ENGINE: RefCell<Engine> = RefCell::default();
}

/// Serves a request of `length` bytes. An instance that has trapped must not be used again.
#[unsafe(no_mangle)]
extern "C" fn serve(length: usize) {
    panic::set_hook(Box::new(|info| send(json!({ "panic": info.to_string() }))));

    let mut request = vec![0; length];
    // SAFETY: The host writes the `length` bytes that it has announced.
    unsafe { read_request(request.as_mut_ptr()) };
    ENGINE.with_borrow_mut(|engine| engine.serve(&request, &send));
}

fn send(message: Json) {
    let text = message.to_string();
    // SAFETY: The host only reads these bytes, and only during the call.
    unsafe { send_message(text.as_ptr(), text.len()) };
}
