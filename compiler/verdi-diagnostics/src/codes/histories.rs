//! Codes of machines, recorded histories, and logs of deployed systems.

use super::codes;

codes! {
    V0740 "not a machine" r#"
Histories are checked against a machine (a sequential specification): a system of one node that answers each input at once. The machine
defines what every operation does when it happens alone.

```verdi
system Register {
  node Store {
    input  Read | Write(value: int)
    output Value(value: int) | Written

    state value: int = 0

    on input Read         { output Value(value) }
    on input Write(fresh) { value := fresh; output Written }
  }
}
```

A system of several nodes is not a machine. Neither is one that sends messages, uses timers, reads `now`, or gives
outputs at start: its answers would depend on more than its state and the input. Name the one-node system that
defines what your system is meant to do.
"#;
    V0741 "unreadable history" r#"
`verdic history` reads JSON, EDN and logs of Jepsen, and detects which of them a file is
(`--history-format` sets it):

```text
{"process": 0, "type": "invoke", "input": {"Write": {"value": 1}}}     JSON, one after the other or in an array
{"process": 0, "type": "ok", "output": "Written"}

{:process 0, :type :invoke, :f :write, :value 1}                        EDN, one after the other or in a vector
{:process 0, :type :ok, :f :write, :value 1}

INFO  jepsen.util - 0   :invoke :write 1                                a log of Jepsen, or its history.txt
INFO  jepsen.util - 0   :ok     :write 1
```

An operation begins with `invoke`. It ends with `ok` (it happened, with this answer), `fail` (it did not
happen) or `info` (unknown: it may take effect at any later moment, or never). A file in which no operation
begins is not a history.
"#;
    V0742 "history does not match" r#"
An entry does not fit the entries before it, or the machine that the history is checked against. It answers an
operation that its process has not begun, begins an operation while another one is open, or names an input or
output that the machine does not have.

Names are those of the machine's inputs, in any letter case: `:read` is `Read`. The value at `:key` is the
first field of the input, and the value at `:value` gives the other fields. Choose the machine with `--as`;
`verdic stdlib machines` prints those of the library.
"#;
    V0743 "event not possible in the model" r#"
`verdic trace check` makes the model follow the logs of a deployed system, node by node. A log contains an
event that no rule of the network allows, or whose handler does something else in the model. This is the first
such event; later mismatches may just be its consequences. Possible causes:

- The message was never sent, or arrived more often than it was sent, and the network given by `--under` does
  not do that. The default is `crash`, which loses, repeats and reorders messages, and under which nodes
  crash.
- The sender crashed and forgot that it had sent the message: the message left the node before the data it
  depends on was on disk.
- The handler behaves differently: the program was emitted from another version of the file, or changed by
  hand. `verdic replay` shows more about that.
- The logs are from several clusters, or from data folders that were removed in between.
"#;
    V0744 "ambiguous history" r#"
The history can be read, but a verdict would rest on a guess. The report names the entry and what to change.

- **An answer is not recorded.** The machine answers an operation with a value, but its `ok` has none, repeats
  the input, or has the answer under an unknown key. Record the answer as `value` or `output`. If the clients
  never see it, use a machine that does not give it.
- **Something would be dropped.** An entry has a key, a value or a field for which the machine has no place.
  To check independent objects, write each value as `[key value]`, or give each entry a `key`.
- **The order is unclear.** The order of the entries is the order in which things happened. If their `index`
  or `time` runs backwards, the logs of several clients were probably joined. Sort the entries by a clock that
  all clients share.
- **One value has two spellings**, such as `3` and `"3"` for a string. Use one of them.
"#;
}
