use super::check;
use crate::Folder;

const HUGE: &str = "n := (0..n * 9000000).len()";

#[test]
fn a_checkpoint_remembers_a_limit_of_the_checker() {
    let text = format!(
        "system Long {{
           node Needle {{
             input Rise | Drop
             state n: int = 0
             on input Rise when n < 3000 {{ n += 1 }}
             on input Drop {{ assert n > 0; if n == 2 {{ {HUGE} }} }}
           }}
           invariant up: Needle.n >= 0
         }}
         check \"long\" Long {{ under async }}"
    );
    let folder = Folder::new();
    let saved = folder.path("saved");
    check(&text, &["--checkpoint", &saved, "--max-worlds", "500"]).assert_says("--resume");
    check(&text, &["--resume", &saved]).assert_says("the checker's limit on");
}
