//! Codes of the emission of systems as Rust.

use super::codes;

codes! {
    V0760 "cannot be written as Rust" r#"`verdic emit` writes the handlers of a system as Rust. It supports
nearly all of the language, but not this construct. Checks and runs are not affected. If the system is to be
deployed, write this differently, for example with a `match` in a function of its own."#;
    V0761 "extern machine without a transformer to run it" r#"Your own code replaces a machine that is
declared `extern`. It is run by a transformer that takes a machine: `raft`, `primary_backup`, `sessions`, or
one of your own with `S: machine`. Here, the machine is used alone, or inside a transformer that takes any
system and therefore needs to know its handlers.

Deploy it inside a transformer that takes a machine: `verdic emit store.verdi --system 'raft(KV)'`. To deploy
the machine as it was checked, remove `extern`."#;
    V0762 "the earlier program cannot be replaced node by node" r#"With `--upgrade-from DIR`, the nodes of a
running cluster can be replaced one by one, although the new program handles inputs differently. Until all nodes
run it, it applies inputs as the program in `DIR` does. For this, the program in `DIR` must contain a machine that a
transformer such as `raft` replicates, and the new one must have a place for all its data:

- A new field of a constructor, an input or an output needs a default, as in `age: int = 0`.
- A renamed field or constructor needs an option, such as `--rename Table.users=accounts` or `--rename Open=Pending`.
- A removed field or constructor needs one too, such as `--discard Table.users`. Its stored values are then deleted.
- No field can change its type, and no node or transformer can be removed.
- A state machine that uses no clock or timers cannot start using them. If it is `extern`, only its code can change.

Without `--upgrade-from`, the new program is for a new cluster.

A system without such a machine can take over only from a program that has none either. Under `logged`, its waiting
handlers and armed timers are stored too, so the same options name waits, as in
`--discard 'Shop, on input Order, after Charge'`, their variables, and timers, as in `--rename Shop.retry=resend`.
`on reboot` never runs under `logged`. If you have changed it, accept that with `--discard 'Shop, on reboot'`."#;
    V0763 "the emitted system is claimed to be broken" r#"Without `--system`, `verdic emit` writes the system of
the first check, with its arguments. A file that shows a bug and its fix often begins with the bug, and here a
check says `violates` about that system. So nothing is written.

Name the system that you want to deploy: `verdic emit store.verdi --system 'Store(fixed: true)'`. A system that
is named in this way is written, whatever the file claims about it."#;
    V0764 "no check covers the faults of a deployment" r#"An emitted program runs on a real network: packets are lost or arrive twice,
timers fire, and nodes crash. That is the network `crash`. No check of the emitted system allows the faults that the
message names, so nothing shows that the system tolerates them.

Without `--system`, this is an error, and nothing is written. The commands below it name the systems that you can
deploy: `reliable_durable(logged(S))`, which stores the state of `S` and resends its packets, or `S` as it is. With
`--system`, this is a warning, and the crate is written.

The first command checks the faults. If it finds a violation, `verdic check --ladder` may suggest a transformer. The
message goes away once the file has a check of the system with these faults.

A check counts if it allows inputs, claims no violation, and its system differs from the emitted one only in arguments
of type `int`. Each invariant of these checks must be claimed with each fault, and a fault counts only if it is
allowed for every node. An invariant under `proves` is claimed with all faults of the network, whatever the bounds.
`verdic emit` does not run the checks."#;
    V0765 "the runtime does not recognize all of `raft`" r#"The runtime of a deployed node reads the state of
`raft` to repair a damaged log, to change members and to restore backups. It finds this state by the names and
types that the library gives it. Here, a copy of `raft` declares something differently, or another transformer
is applied around `raft`. The crate is still written, but lacks the feature that the warning names.

Declare what the warning expects, and make `raft` the outermost transformer. A copy may have additional fields,
messages and constructors: to remember who got a vote, keep `voted` and add a durable field beside it."#;
    V0766 "this kind of node cannot be extern" r#"With `verdic emit --extern KIND`, your own code answers the
calls of a kind of node. That code can only return answers. So the kind must have an `on call`, and must not have
inputs or outputs, handle or send messages, or make calls. The only transformers around the system may be
the library's `logged`, `reliable_durable`, `reliable`, `seq_num` and `in_order`.

Move the calls that need I/O to a kind of their own, and name that kind.

A kind is also extern if it is so in the crate that is overwritten, or in that of `--upgrade-from`. If you have
removed the kind, or want to run its model, say so with `--model KIND`. If you have renamed it, pass
`--model OLD --extern NEW`, and move your code to the new file in `src/externs/`."#;
    V0767 "a deployed node notices a crash only after the restart" r#"In a check, `on down` runs some time after
each crash of a caller. A deployed node learns of the crash from the caller's next process, so it never notices a
caller that stays down. The crate is still written.

Restart crashed nodes, for example with a service manager. If what a caller holds must be freed without that, give
it a lease."#;
    V0768 "this transformer does not survive a restart" r#"`reliable`, `seq_num` and `in_order` number the packets
between two nodes, and `primary_backup` copies a machine. They keep all of that in memory, but every deployed node
restarts some day, if only for an upgrade. It then counts from 0 again, and its peers ignore what it sends.

Write `reliable_durable` instead of `reliable` or `seq_num`, and `primary_backup_durable` instead of
`primary_backup`. Or put `logged` around the transformer, which stores its state:
`reliable_durable(logged(in_order(S)))`. Checks and runs are not affected."#;
    V0769 "a service is only a model" r#"A node of `std.services`, such as a `Database`, describes how a server
behaves. It is not that server, and does not connect to one. So `verdic emit` asks what the deployed node should do.

With `--extern KIND`, your own code answers its calls, and can use the real service. With `--model KIND`, the node
runs the model, which is enough for `verdic simulate` or a demonstration. Pass `--model` each time you emit."#;
    V0770 "a call may wait forever" r#"A deployed node loses a request or its answer if the called node restarts, if
the network fails, or if the code of an extern node returns an error. Unless a transformer repeats the call, an
`await` without `within` then never ends. A check of invariants does not notice that.

Limit the wait, as in `await Bank.Charge(sum) within 5s`, and handle the result `None`. Or deploy
`reliable_durable(logged(S))`, which repeats each call until it is answered.

If you name the system with `--system`, only the calls of extern nodes are refused, and `verdic emit` lists the
other waits."#;
}
