//! A generator of random systems with any number of nodes, made of what proofs can translate.
//!
//! A system has a hub `H` and peers `P`, which have the same few fields. Code is derived from a grammar: `$int` stands for an expression
//! of this sort, `@n` for a field of some node, and `%n` for a field of the node that runs the handler. `#` is a new variable.

mod collections;

use crate::mutate::Random;
use std::sync::LazyLock;

pub use collections::write_collections;

/// The fields that nodes may have: name, type and first value.
const FIELDS: [(&str, &str, &str); 8] = [
    ("n", "int", "0"),
    ("b", "bool", "false"),
    ("o", "Option<P>", "None"),
    ("s", "Set<P>", "set[]"),
    ("z", "Set<int>", "set[]"),
    ("q", "List<P>", "[]"),
    ("l", "List<int>", "[0, 1, 2]"),
    ("m", "Map<P, int>", "map[]"),
];

/// Each line has a sort and some of its productions.
const GRAMMAR: &str = "
k: 0 ¦ 1 ¦ 2 ¦ 3
cmp: == ¦ != ¦ < ¦ <= ¦ > ¦ >=
int: $k ¦ @n ¦ @n ¦ @n ¦ peers ¦ ($int + $int) ¦ ($int - $int) ¦ (($int - $k) / 2) ¦ (($int - $k) % 3) ¦ (($int + $k) % peers)
int: ($int * 2) ¦ min($int, $int) ¦ max($int, $int) ¦ $peer.index ¦ (if $bool { $int } else { $int })
int: @s.len() ¦ (@s | $peers).len() ¦ @z.len() ¦ @q.len() ¦ @l.len() ¦ @m.len() ¦ @m.get($peer, $k) ¦ @m[$peer]
int: @l[$k] ¦ @l.get($int).or($k) ¦ @l.last().or($k) ¦ @l.first().or($k) ¦ (@l ++ $list).get($int).or($k) ¦ @l.drop($int).len()
int: count(# in @l if # > $k) ¦ count(# in @q if # == $peer) ¦ count(# in @z if # > $k) ¦ max(# for # in @z)
bool: true ¦ @b ¦ @b ¦ !$bool ¦ ($int $cmp $int) ¦ ($int $cmp $k) ¦ ($bool && $bool) ¦ ($bool || $bool) ¦ ($peer == $peer)
bool: (@o == Some($peer)) ¦ (@o == None) ¦ ($peer in @s) ¦ @s.is_empty() ¦ @s.is_subset($peers) ¦ (@s == $peers)
bool: (@s.len() * 2 > peers) ¦ (@s.len() == peers) ¦ ($int in @z) ¦ (@z == $ints) ¦ ($peer in @q) ¦ (@q == $queue)
bool: ($k in @l) ¦ ($int in @l) ¦ (@l == $list) ¦ ($peer in @m) ¦ (@m == @m) ¦ (exists # in @l: # $cmp $int)
bool: (forall # in @z: # $cmp $int) ¦ (exists # in @s: # != $peer) ¦ (exists # in @q: # != $peer)
bool: (forall # in 0..@l.len(): @l.get(#) != Some($k))
peer: P[0] ¦ P[($peer.index + 1) % peers] ¦ @o.or($peer) ¦ @q.first().or($peer) ¦ @q.last().or($peer) ¦ @q.get($k).or($peer)
peers: @s ¦ set[$peer] ¦ (@s | $peers) ¦ (@s & $peers) ¦ (@s - $peers) ¦ @m.keys() ¦ set[# for # in @s if # != $peer]
ints: @z ¦ set[$int] ¦ (@z | $ints) ¦ (@z & $ints) ¦ (@z - $ints)
list: @l ¦ [$int] ¦ [$k, $int, $k] ¦ (@l ++ $list).take(6) ¦ $list.take($int) ¦ $list.drop($int) ¦ ([$int] ++ @l)
queue: @q ¦ [$peer, $peer, $peer] ¦ (@q ++ $queue).take(6) ¦ @q.take($int) ¦ @q.drop($int)
message: Ping ¦ Ping ¦ Num($int) ¦ Who($peer)
send: send $message to H ¦ send $message to $peer ¦ broadcast $message to P ¦ broadcast $message to @s
send: for # in @s { send Ping to # } ¦ for # in @z { send Num(#) to H }
do: %n := $int ¦ %n := %n + 1 ¦ %n := %n - 1 ¦ %b := $bool ¦ %b := !%b ¦ %o := Some($peer) ¦ %o := None
do: %s.insert($peer) ¦ %s.insert($peer) ¦ %s.remove($peer) ¦ %s := $peers ¦ %z.insert($int) ¦ %z.remove($int) ¦ %z := $ints
do: %q.push($peer) ¦ %q.push($peer) ¦ %q.pop_front() ¦ %q.pop() ¦ %q := $queue ¦ %q[$k] := $peer
do: %l.push($int) ¦ %l.push($k) ¦ %l.pop_front() ¦ %l.pop() ¦ %l := $list ¦ %l[$k] := $int
do: %m[$peer] := $int ¦ %m[$peer] := $k ¦ %m.remove($peer) ¦ if $bool { $do } else { $do }
total: count(# in P if $bool) ¦ count(# in P if #.b) ¦ count(# in P if #.n == $k) ¦ count(# in P if # in H.s) ¦ sum(#.n for # in P)
total: count(# in P if #.n >= H.n) ¦ sum(H.m.get(#, 0) for # in P) ¦ sum($int for # in P) ¦ packets.len() ¦ $int ¦ ($total + $total)
total: count(# in packets if #.body == Ping) ¦ count(# in packets if #.dst == $peer) ¦ count(# in packets if #.body == Num($int))
total: sum(match #.body { Num(v) => v, _ => 0 } for # in packets)
claim: $bool ¦ $bool ¦ (forall # in P: $bool) ¦ (forall # in P: $claim) ¦ (exists # in P: $claim) ¦ ($claim ==> $claim)
claim: (exists # in P if $bool: $bool) ¦ (max($int for # in P) $cmp $k) ¦ set[# for # in P if $bool].is_empty()
claim: (forall # in P: #.n >= 0) ¦ ($total $cmp $int) ¦ (forall # in packets: #.body == $message ==> $bool)
claim: (exists # in packets: #.src == $peer && #.dst == $peer && #.body == $message)
";

/// Further productions, for loops that are left early.
const JUMPS: &str = "
jump: break ¦ break ¦ continue ¦ return
do: for # in @z { if # > $k { $jump }; $do } ¦ for # in @l { $do; if # $cmp $k { $jump }; $do }
do: for # in P { if $bool { $do; $jump }; send Ping to # } ¦ for # in @s { if # == $peer { $jump }; $do }; $do
do: for # in [0, 1, 2] { if # == $int { $jump }; $do; if $bool { $jump }; $send }
do: for # in 0..peers { if # == $k { $jump }; if $bool { $jump }; send Num(#) to H }; $send
do: for # in @q { %n := %n + 1; if # == $peer { $jump } } ¦ for # in P { if # in @s { $jump }; %s.insert(#) }
";

/// Further productions, for functions as arguments, `let … else` and names that `await until` binds.
const FUNCTIONS: &str = "
change: fn(#) { # + $int } ¦ fn(#) { if $bool { return $int }; # } ¦ fn(#) { # - @n } ¦ successor
int: apply($int, $change) ¦ twice($k, $change) ¦ apply($peer, fn(#) { @m.get(#, $k) })
bool: apply($int, fn(#) { # $cmp $int }) ¦ has(@l, fn(#) { # $cmp $int }) ¦ has(@q, fn(#) { # != $peer })
do: let Some(#) = @o else { return }; send Ping to # ¦ let Some(#) = @l.get($k) else { $do; return }; %l.push(#)
do: let (true, #) = ($bool, $int) else { return }; send Num(#) to H ¦ send Num(twice($int, $change)) to H
do: await until @o is Some(#); send Ping to # ¦ await until Some($int) is Some(#) && # > 0; send Num(#) to H
claim: (forall # in P: apply($k, $change) $cmp $int)
";

/// The functions that [`FUNCTIONS`] names.
const DECLARATIONS: &str = "
fn apply<T, U>(value: T, change: fn(T): U): U { change(value) }
fn twice(value: int, change: fn(int): int): int { apply(apply(value, change), fn(once) { change(once) }) }
fn has<T>(items: List<T>, fits: fn(T): bool): bool { exists item in items: fits(item) }
fn successor(value: int): int { value + 1 }
";

/// How deep productions nest before only the simplest are chosen.
const DEPTH: usize = 2;

/// The system of a seed, with a check. Each of its claims about a world is an invariant, and so is the opposite.
pub fn write(seed: u64) -> String {
    write_from(seed, GRAMMAR)
}

/// Such a system with `break` and `continue`.
pub fn write_with_jumps(seed: u64) -> String {
    static WITH_JUMPS: LazyLock<String> = LazyLock::new(|| [GRAMMAR, JUMPS, JUMPS].concat());
    write_from(seed, &WITH_JUMPS)
}

/// Such a system with function literals, `let … else` and names that `await until` binds.
pub fn write_with_functions(seed: u64) -> String {
    static WITH_FUNCTIONS: LazyLock<String> = LazyLock::new(|| [GRAMMAR, FUNCTIONS].concat());
    write_from(seed, &WITH_FUNCTIONS) + DECLARATIONS
}

fn write_from(seed: u64, grammar: &'static str) -> String {
    let mut random = Random::new(seed);
    let chosen = [(); 2].map(|()| random.below(FIELDS.len()));
    let fields = chosen.iter().map(|at| FIELDS[*at].0).collect();
    let mut writer = Writer { grammar, random, fields, variables: Vec::new(), is_property: false, names: 0 };
    let (hub, peer) = (writer.node("H"), writer.node("P"));
    let invariants = writer.invariants();
    let network = ["async", "async", "busy", "crash"][writer.random.below(4)];
    format!(
        "system S(peers: int = 3) {{\nmessage Ping | Num(v: int) | Who(w: P)\n\
         node H {{\n{hub}}}\nnode P[peers] {{\n{peer}}}\n{invariants}}}\n\
         check \"generated\" S {{\nunder {network}\nbound input <= 3\n}}\n"
    )
}

struct Writer {
    grammar: &'static str,
    random: Random,
    fields: Vec<&'static str>,
    /// The variables in scope, after their sorts.
    variables: Vec<(&'static str, String)>,
    is_property: bool,
    names: usize,
}

impl Writer {
    fn node(&mut self, kind: &str) -> String {
        let fields = FIELDS.iter().filter(|(name, ..)| self.fields.contains(name));
        let mut text: String =
            fields.map(|(name, ty, first)| format!("state {name}: {ty} = {first}\n")).collect();
        text += &format!("input {kind}Go | {kind}Stop\n");
        let events: [(&str, &[(&str, &str)]); 6] = [
            ("start", &[]),
            (&format!("input {kind}Go"), &[]),
            (&format!("input {kind}Stop"), &[]),
            ("message Ping from src: P", &[("peer", "src")]),
            ("message Num(v)", &[("int", "v")]),
            ("message Who(w)", &[("peer", "w")]),
        ];
        for (event, variables) in events {
            if !event.ends_with("Go") && self.random.below(2) == 0 {
                continue;
            }
            let variables = variables.iter().copied().chain((kind == "P").then_some(("peer", "self")));
            self.variables = variables.map(|(sort, name)| (sort, name.to_owned())).collect();
            let body = ["$do", "$do; $do", "$do; $send", "if $bool { $send }; $do"][self.random.below(4)];
            text += &format!("on {event} {{ {} }}\n", self.expand(body, DEPTH));
        }
        text
    }

    fn invariants(&mut self) -> String {
        self.variables.clear();
        self.is_property = true;
        let mut claims: Vec<String> = (0..2).map(|_| self.expand("$claim", DEPTH + 1)).collect();
        let total = self.expand("$total", DEPTH);
        claims.extend([0, 1, 3].map(|bound| format!("({total} <= {bound})")));
        let both = |(at, claim): (usize, &String)| {
            format!("invariant is{at}: {claim}\ninvariant not{at}: !{claim}\n")
        };
        claims.iter().enumerate().map(both).collect()
    }

    /// Whether the system has the fields that a production names.
    fn has_fields(&self, production: &str) -> bool {
        let names = |field: &str| {
            ["@", "%", "#.", "H."].iter().any(|before| {
                let mut after = production.split(before).skip(1);
                after.any(|after| split_word(after).0 == field)
            })
        };
        FIELDS.iter().all(|(field, ..)| self.fields.contains(field) || !names(field))
    }

    fn variable(&mut self, sort: &str) -> Option<String> {
        let of_sort: Vec<_> = self.variables.iter().filter(|(it, _)| *it == sort).collect();
        self.random.of(&of_sort).map(|(_, name)| name.clone())
    }

    fn derive(&mut self, sort: &str, depth: usize) -> String {
        if let Some(variable) = self.variable(sort).filter(|_| self.random.below(3) > 0) {
            return variable;
        }
        let lines = self.grammar.lines().filter_map(|line| line.strip_prefix(sort)?.strip_prefix(": "));
        let mut productions: Vec<&str> = lines.flat_map(|line| line.split(" ¦ ")).collect();
        productions.retain(|production| self.has_fields(production));
        if depth == 0 {
            let parts = |production: &&str| production.replace("$k", "").matches('$').count();
            let fewest = productions.iter().map(parts).min();
            productions.retain(|production| Some(parts(production)) == fewest);
        }
        let production = self.random.of(&productions).expect("every sort has a production");
        self.expand(production, depth.saturating_sub(1))
    }

    fn expand(&mut self, production: &str, depth: usize) -> String {
        self.names += 1;
        let (variable, known) = (format!("x{}", self.names), self.variables.len());
        if production.contains("# in P") {
            self.variables.push(("peer", variable.clone()));
        }
        let (mut text, mut rest) = (String::new(), production);
        while let Some(at) = rest.find(['$', '@', '%', '#']) {
            let (word, after) = split_word(&rest[at + 1..]);
            text += &rest[..at];
            text += &match &rest[at..=at] {
                "$" => self.derive(word, depth),
                "#" => variable.clone(),
                "@" if self.is_property => format!("{}.{word}", self.owner()),
                "%" if word.is_empty() => "%".to_owned(),
                _ => word.to_owned(),
            };
            rest = after;
        }
        self.variables.truncate(known);
        text + rest
    }

    /// A node whose field a property reads.
    fn owner(&mut self) -> String {
        let bound = self.variable("peer").filter(|_| self.random.below(3) > 0);
        bound.unwrap_or_else(|| ["H", "H", "H", "P[0]"][self.random.below(4)].to_owned())
    }
}

/// The word that a text begins with, and the rest.
fn split_word(text: &str) -> (&str, &str) {
    text.split_at(text.find(|it: char| !it.is_ascii_lowercase()).unwrap_or(text.len()))
}
