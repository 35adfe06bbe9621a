//! Ghost state must not decide whether a real effect happens.

use crate::{Ended, Folder, verdic};

fn check_handler(body: &str) -> Ended {
    let text = format!(
        "system Mail {{
          node App {{
            state sent: int = 0
            ghost state seen: bool = false
            proc mail(): bool {{ sent += 1; true }}
            proc note(): bool {{ seen := true; true }}
            proc pause(): bool {{ yield; true }}
            on start {{ {body} }}
          }}
        }}
        check \"mail\" Mail {{ under async }}"
    );
    let folder = Folder::new();
    verdic(&["check", &folder.file("a.verdi", text)])
}

#[test]
fn ghost_state_cannot_skip_an_effect() {
    for body in [
        "if seen && mail() {}",
        "if seen && sent == 0 && mail() {}",
        "seen := seen && mail()",
        "seen := seen || mail()",
        "seen := seen ==> mail()",
        "seen := seen || await pause()",
        "seen := seen || (if sent == 0 { return } else { true })",
        "let copy = seen; seen := copy || (sent == 0 && mail())",
        "if seen {} else if mail() {}",
        "seen := match seen { true => mail(), false => false }",
    ] {
        let ended = check_handler(body);
        assert!(ended.err.contains("V0409"), "{body}: {}", ended.err);
    }
}

#[test]
fn effects_that_ghost_state_does_not_decide_are_allowed() {
    for body in [
        "seen := mail() && seen",
        "seen := seen || note()",
        "seen := seen || sent > 0; sent += 1",
        "seen := seen == (sent == 0 && mail())",
    ] {
        let ended = check_handler(body);
        assert_eq!(ended.code, 0, "{body}: {}", ended.err);
    }
}
