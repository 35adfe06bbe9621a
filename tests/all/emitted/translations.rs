//! A replicated machine takes over the state of an earlier one, whatever its types are.

use super::as_earlier;
use super::stored::{Programs, emit, emit_with};

const SYSTEM: &str = "raft(Shop)";

/// Each upgrade renames `Old0`, so inputs and outputs can contain those of all earlier programs.
const SHOP: &str = "
system Shop {
  type Status = Void | Open | Paid
  type Door = Open | Shut

  node Store {
    input Later(next: Option<Input>) | Echo(said: Output) | Old0
    output Many(all: List<Output>) | Old0Done

    state by: Map<Option<Status>, int> = map[None: 5, Some(Void): 7]
    state groups: Set<List<Status>> = set[[Void, Paid], [Status.Open]]
    state last: List<Option<Status>> = [Some(Void), Some(Paid)]
    state door: Door = Door.Open

    on input Later(_) { output Old0Done }
    on input Echo(said) { output Many([said]) }
    on input Old0 { output Old0Done }
  }
}
";

#[test]
#[ignore = "long"]
fn a_chain_of_upgrades_loses_only_the_entries_that_hold_a_discarded_constructor() {
    let mut modules = emit(SHOP, SYSTEM, None).unwrap();
    let mut text = SHOP.replace("Void | Open", "Pending").replace("Status.Open", "Pending");
    text = text.replace("Void", "Paid").replace("| Old0Done", "| Old0Done | Was(given: Input)");
    let mut options = ["--discard", "Void", "--rename", "Status.Open=Pending"].map(str::to_owned).to_vec();

    for version in 1..=6 {
        text = text.replace(&format!("Old{}", version - 1), &format!("Old{version}"));
        modules = emit_with(&text, SYSTEM, Some(&as_earlier(modules)), &options).unwrap();
        options.clear();
    }

    let mut programs = Programs::new();
    let program = programs.add_with(modules, |number| {
        let state =
            format!("<s{number}::types::ShopState as verdi_runtime::succession::Continues<_>>::initial()");
        format!("offer({number}, |_| print!(\"{{:?}}\", {state}.unwrap()))")
    });
    assert_eq!(
        programs.build().run(program, "".as_ref()).unwrap(),
        "ShopState { by: {None: 5}, groups: {[Pending]}, last: [None, Some(Paid)], door: Open }"
    );
}
