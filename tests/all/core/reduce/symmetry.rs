//! Which code distinguishes nodes and which does not, each in a small program of its own.

use crate::core::reduce::interchangeable::difference_among;
use crate::core::reduce::programs::{Case, checks, one};
use verdi_core::reduce::{Symmetry, symmetry};

/// A system of a hub and three clients, of which a test chooses some parts.
pub(crate) struct Text<'a> {
    pub(crate) handler: &'a str,
    pub(crate) initial: &'a str,
    pub(crate) invariant: &'a str,
    pub(crate) network: &'a str,
    pub(crate) clauses: &'a str,
}

pub(crate) const PLAIN: Text<'static> =
    Text { handler: "", initial: "0", invariant: "true", network: "async", clauses: "" };

impl Text<'_> {
    fn program(&self) -> String {
        let Self { handler, initial, invariant, network, clauses } = self;
        format!(
            "system Clubs {{
               message Ask(n: int) | Tell(who: Client)
               node Hub {{
                 output Seen
                 state seen: Set<Client> = set[]
                 state order: List<Client> = []
                 state total: int = 0
                 state votes: Map<Client, int> = map[]
                 state one: Option<Client> = None
                 timer late after 1ms..2ms
                 on message Ask(n) from c: Client {{
                   seen.insert(c)
                   votes[c] := n
                   {handler}
                 }}
                 on timeout late {{ total := 0 }}
                 proc note(x: Client) {{ seen.insert(x) }}
                 proc remember(x: Client) {{ order.push(x) }}
               }}
               node Client[3] {{
                 input Go(to: Client)
                 state n: int = {initial}
                 on input Go(to) {{ send Ask(if to == self {{ 1 }} else {{ 2 }}) to Hub }}
                 on message Tell(who) {{ n := if who == self {{ 1 }} else {{ 2 }} }}
               }}
               fn among(c: Client, all: List<Client>): bool {{ exists x in all: x == c }}
               fn pair(a: Client, b: Client): (int, Client, Client) {{ (0, a, b) }}
               fn leading(all: List<Client>): Option<Client> {{ all.first() }}
               invariant p: {invariant}
             }}
             check \"it\" Clubs {{
               under {network}
               bound input <= 1 per node
               {clauses}
               holds p
             }}"
        )
    }

    pub(crate) fn judged(&self) -> (Case, Symmetry) {
        let case = one(&self.program());
        let found = symmetry(&case.program);
        (case, found)
    }

    /// Checks that the clients are interchangeable. Returns the number of provisos.
    fn passes(&self) -> usize {
        let (case, found) = self.judged();
        assert_eq!(
            found.refused.iter().map(|refused| refused.reasons.clone()).next(),
            None,
            "{}",
            self.program()
        );
        let kinds: Vec<_> =
            found.groups.iter().map(|group| case.program.kinds[group.kind].name.as_str()).collect();
        assert_eq!(kinds, ["Client"]);
        let nodes = &case.program.kinds[found.groups[0].kind].nodes;
        let apart = nodes
            .windows(2)
            .find_map(|pair| crate::core::reduce::renamed::difference(&case.program, pair[0], pair[1], 400));
        assert_eq!(apart, None, "{}", self.program());
        found.groups[0].provisos.len()
    }

    /// Checks that the clients are distinguished, only by this text and for this reason.
    fn fails(&self, text: &str, reason: &str) {
        let (case, found) = self.judged();
        let [refused] = found.refused.as_slice() else { panic!("nothing is refused in\n{}", self.program()) };
        let [why] = refused.reasons.as_slice() else { panic!("{:?}", refused.reasons) };
        let place = case.text(why.span);
        assert!(place.contains(text) && why.text.contains(reason), "{place:?}: {}", why.text);
    }
}

#[test]
fn handlers_that_are_symmetric() {
    for handler in [
        "for x in Client { send Tell(c) to x }",
        "for x in Client { send Tell(x) to c }",
        "broadcast Tell(c) to seen",
        "for x in seen { total := total + 1 }",
        "for x in Client { if x in seen { total := total - 1 } }",
        "total := seen.len() + count(x in Client if x != c)",
        "for x in Client { votes[x] := 1 }",
        "for (x, v) in votes { votes[x] := if v > 1 { 0 } else { v } }",
        "for x in seen { if votes.contains(x) { votes[x] := votes[x] % 2 } }",
        "order.push(c); if order.first() == Some(c) { total := 1 }",
        "votes := map[x: 1 for x in Client]",
        "let pairs = map[(x, y): 1 for x in Client, y in seen]; total := pairs.len()",
        "var found = false; for x in Client { if x not in seen { found := true } }; if found { total := 1 }",
        "for x in Client { if x != c && x in seen { return } }; total := 1",
        "total := max(v for (x, v) in votes)",
        "for (x, v) in votes { if v > 1 { send Tell(x) to x; start late } }",
        "if among(c, Client) { total := 1 }",
        "for x in Client { note(x) }",
        "for x in seen { total := 1 }",
        "total := map[pair(x, c): 1 for x in Client].len()",
        "let xs = [x for x in Client if x in seen]; for x in xs ++ xs { send Tell(x) to x }",
        "seen := set[x for x in Client, y in seen if x != y]",
        "for x in seen { for y in Client { seen.remove(y) } }",
        "for n in [3, 1, 2] { total := total * 2 + n; order.push(c) }",
        "one := Some(c); if one is Some(x) && x in seen { send Tell(x) to x }",
        "let xs = [votes.get(x, 0) for x in Client].sorted(); total := xs[0]",
        "votes := map[]; for x in Client { if x == c { votes[x] := 1 } else { votes[x] := 2 } }",
    ] {
        assert_eq!(Text { handler, ..PLAIN }.passes(), 0, "{handler}");
    }
}

#[test]
fn handlers_that_distinguish_nodes() {
    for (handler, text, reason) in [
        ("total := c.index", "c.index", "`.index` tells"),
        ("send Tell(c) to Client[1]", "Client[1]", "on the position"),
        ("one := Client.first()", "Client.first()", "on the position"),
        ("one := leading(Client)", "all.first()", "on the position"),
        ("order := Client", "order := Client", "the order is kept"),
        ("order := [x for x in seen]", "order :=", "the order is kept"),
        ("for x in Client { one := Some(x) }", "Client", "the result of"),
        ("for x in Client { order := [x] }", "Client", "the result of"),
        ("for x in seen { if x in seen { send Tell(x) to c; return } }", "seen", "the result of"),
        ("for x in seen { total := total * 2 + 1 }", "total * 2", "earlier iteration"),
        ("for x in seen { if total < 2 { total := total + 1 } }", "total", "earlier iteration"),
        (
            "for x in Client { if votes[x] > 0 { return } }",
            "votes[x]",
            "a key may be missing here, in a loop",
        ),
        ("total := sum(v for (x, v) in votes)", "votes", "overflows"),
        ("let m = map[c: x for x in Client]; one := m.get(c)", "map[c", "equal keys"),
        ("for x in Client { if x in seen { start late } else { stop late } }", "stop late", "the result of"),
        ("for x in Client { total := total + 1; total := total - 1 }", "Client", "overflows"),
        ("for x in Client { seen.insert(x); seen.remove(c) }", "seen.remove(c)", "the result of"),
        ("if [x for x in seen] == order { total := 1 }", "==", "sees a list"),
        ("for x in Client { votes[c] := votes.get(x, 0) }", "votes", "earlier iteration"),
        (
            "for x in Client { for y in Client { votes[x] := if y == c { 1 } else { 2 } } }",
            "votes[x]",
            "earlier iteration",
        ),
        (
            "var t = 0; for (x, v) in votes { t := v }; for x in seen { t := t + 1 }; total := t",
            "votes",
            "the result of",
        ),
        (
            "var m: Map<Client, int> = map[]; for x in seen { for y in Client { if y not in m { m[y] := 1; one := None } } }",
            "Client",
            "depend on each other",
        ),
        (
            "var m = votes; for x in seen { m := map[x: 1] }; for x in seen { if x in m { send Tell(x) to x }; m[x] := 2 }",
            "seen",
            "depend on each other",
        ),
        (
            "let m = map[(if x in seen { pair(x, c) } else { pair(c, x) }): x for x in Client]; one := m.get(pair(c, c))",
            "map[(",
            "equal keys",
        ),
        ("for x in Client { remember(x) }", "Client", "the order is kept"),
        ("for x in Client { assert x in seen; if x == c { return } }", "assert", "may fail"),
    ] {
        let text_of = Text { handler, ..PLAIN };
        text_of.fails(text, reason);
    }
}

#[test]
fn whether_there_is_an_output_counts_for_deadlocks() {
    let (free, early) =
        (Text { clauses: "deadlock free", ..PLAIN }, "for x in seen { if x == c { return }; output Seen }");
    assert_eq!(Text { handler: early, ..PLAIN }.passes(), 0);
    Text { handler: early, ..free }.fails("seen", "the result of");
    for handler in ["for x in seen { output Seen }", "for x in seen { if x == c { output Seen; return } }"] {
        assert_eq!(Text { handler, ..free }.passes(), 0, "{handler}");
    }
}

#[test]
fn the_order_of_a_queue_counts() {
    let sync = Text { network: "sync", ..PLAIN };
    assert_eq!(
        Text { handler: "for x in Client { send Tell(c) to x; send Tell(x) to x }", ..sync }.passes(),
        0
    );
    Text { handler: "for x in Client { send Tell(x) to c }", ..sync }.fails("send", "the order in which");
    Text { handler: "for x in Client { for y in Client { send Tell(x) to y } }", ..sync }
        .fails("send", "the order in which");
}

#[test]
fn properties_may_fault_with_a_proviso() {
    for (invariant, provisos) in [
        ("forall x in Client, y in Client: x.n == y.n ==> x == y || x.n >= 0", 0),
        ("forall x in Client: Hub.votes[x] >= 0", 1),
        ("sum(x.n for x in Client) >= 0", 1),
        ("forall x in Client: x.n + 1 > 0", 1),
        ("forall x in Client: Hub.order.len() + 1 > 0", 0),
        ("forall p in packets: p.dst == Hub || p.src == Hub", 0),
        ("packets.len() <= 9 && exists x in Hub.seen.subsets(): x.len() == 0", 0),
    ] {
        assert_eq!(Text { invariant, ..PLAIN }.passes(), provisos, "{invariant}");
    }
}

#[test]
fn properties_that_distinguish_nodes() {
    for (invariant, text, reason) in [
        ("Client[0].n >= 0", "Client[0]", "on the position"),
        ("forall x in Client: x.n >= x.index", "x.index", "`.index` tells"),
        ("Hub.order == [x for x in Client] || true", "==", "sees a list"),
        ("forall e in trace: e is Event.Input(..)", "trace", "history"),
    ] {
        Text { invariant, ..PLAIN }.fails(text, reason);
    }
}

#[test]
fn first_states_and_inputs_count() {
    Text { initial: "self.index", ..PLAIN }.fails("self.index", "`.index` tells");
    assert_eq!(Text { initial: "Client.len()", ..PLAIN }.passes(), 0);
    Text { clauses: "domain Go.to = [Client[1]]", ..PLAIN }.fails("", "this is `Client[1]` and no other");
    assert_eq!(Text { clauses: "domain Go.to = [c for c in Client]", ..PLAIN }.passes(), 0);
    Text { clauses: "constraint Client[2].n == 0", ..PLAIN }.fails("Client[2]", "on the position");
}

#[test]
fn nodes_that_are_not_named_stay_interchangeable() {
    // The hub is node 0.
    let cases: [(Text<'_>, Option<&[u32]>); 10] = [
        (Text { handler: "if c == Client[0] { total := 1 }", ..PLAIN }, Some(&[2, 3])),
        (Text { handler: "for x in Client { send Tell(Client[1]) to x }", ..PLAIN }, Some(&[1, 3])),
        (Text { initial: "if self == Client[2] { 1 } else { 0 }", ..PLAIN }, Some(&[1, 2])),
        (Text { clauses: "domain Go.to = [Client[1]]", ..PLAIN }, Some(&[1, 3])),
        (Text { clauses: "domain Go.to = [Client[0], Client[1]]", ..PLAIN }, Some(&[1, 2])),
        (Text { handler: "one := Some(Client[0])", invariant: "Client[1].n < 2", ..PLAIN }, None),
        (Text { handler: "if c == Client[0] { total := c.index }", ..PLAIN }, None),
        (Text { handler: "one := Some(Client[n])", ..PLAIN }, None),
        (
            Text { handler: "if c == Client[0] { one := leading([x for x in seen if x != c]) }", ..PLAIN },
            None,
        ),
        (Text { handler: "order := [Client[0], Client[1]]", ..PLAIN }, None),
    ];
    for (text, expected) in cases {
        let (case, found) = text.judged();
        let [refused] = found.refused.as_slice() else { panic!("nothing is refused in\n{}", text.program()) };
        let unnamed = refused.unnamed(&case.program);
        assert_eq!(unnamed.as_ref().map(|group| group.nodes.as_slice()), expected, "{}", text.program());
        let apart = unnamed.as_ref().and_then(|group| difference_among(&case, group, 400));
        assert_eq!(apart, None, "{}", text.program());
    }
}

#[test]
fn declarations_are_checked() {
    let undeclared = Text { ..PLAIN }.judged();
    assert_eq!(undeclared.1.suggestion(&undeclared.0.program).len(), 1);
    assert_eq!(undeclared.1.counters, [0], "a bound per node is renamed with the nodes");
    let declared = Text { clauses: "symmetric Client", ..PLAIN }.judged();
    assert_eq!(declared.0.program.symmetric.len(), 1);
    assert!(declared.1.suggestion(&declared.0.program).is_empty());
    assert!(declared.1.unsound(&declared.0.program).is_empty());
    let wrong = Text { clauses: "symmetric Client", invariant: "Client[0].n >= 0", ..PLAIN }.program();
    let errors = checks("wrong", &wrong).map(|cases| cases.len()).expect_err("one client is named");
    let codes: Vec<_> = errors.iter().map(|error| error.code.name()).collect();
    assert_eq!(codes, ["V0727"]);
    assert!(errors[0].secondary[0].text.contains("on the position"), "{:?}", errors[0]);
}
