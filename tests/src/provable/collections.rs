//! Systems that have comprehensions wherever a collection may stand, and invariants that fail only with many nodes or packets.
//!
//! A handler or rule that is refused ends all proofs of its system, so each system has only one that draws from a collection. Sorts that
//! begin with `w` read the world, and so are for invariants.

use super::{DEPTH, FIELDS, Writer};
use crate::mutate::Random;

const GRAMMAR: &str = "
k: 1 ¦ 2 ¦ 3 ¦ 4 ¦ 4
some: P ¦ set[# for # in P if #.index != $k] ¦ set[P[(#.index + 1) % P.len()] for # in P] ¦ set[P[#.index / 2] for # in P]
some: set[# for # in $some] ¦ [# for # in $some] ¦ set[# for # in P, other# in P if other#.index > #.index + 3]
nums: [v, 1] ¦ set[# / 100 for # in [v, 1]] ¦ set[0 - # for # in [v, 1]] ¦ set[#.index for # in P] ¦ [#.index for # in $some]
nums: set[# for # in $nums] ¦ set[#.index - 4 for # in P] ¦ set[# for # in set[inner#.index / 5 for inner# in P]]
do: broadcast Ping to $some ¦ broadcast Ping to $some ¦ for # in $some { send Ping to # } ¦ for # in $nums { send Num(#) to H }
do: n := 0; for _ in $nums { n := n + 1 } ¦ n := 0; for _ in set[# / 100 for # in [v, 1]] { n := n + 1 }
do: n := 0; for # in P { send Who(#) to hub() } ¦ n := 0; for # in $some { send Num(next()) to # }
do: n := count(# in $nums if # >= 0) ¦ n := sum(1 for # in $nums) ¦ n := max(# for # in $nums) ¦ n := $some.len()
do: b := (exists # in $nums: # > 3) ¦ b := !(forall # in $some: #.index < 4) ¦ b := 1 in $nums ¦ n := next() + n - n
do: n := n - 1 ¦ n := n - 1 ¦ send Ping to H ¦ send Ping to H ¦ send Ping to H ¦ send Ping to P[0] ¦ n := next() - n
do: output Done(next())
drawn: nodes ¦ [# for # in nodes if #.index > 3] ¦ set[# for # in nodes if #.index > 3]
drawn: [# for # in nodes, other# in nodes if other# != # && other#.index > 3 && #.index > 0]
drawn: set[# for # in nodes, other# in nodes if #.index > 0 && other# != # && other#.index > $k]
wsome: P ¦ [# for # in P if #.b] ¦ set[# for # in P if #.b] ¦ [#.src for # in packets] ¦ set[#.dst for # in packets]
wnums: ids ¦ ids ¦ [#.index for # in P if #.b] ¦ set[#.n for # in P] ¦ [#.index for # in $wsome] ¦ [# for # in $wnums if # >= 0]
wnums: set[# for # in $wnums] ¦ [1 for # in packets] ¦ [ids[#.index] for # in P]
wany: $wsome ¦ $wnums ¦ [#.body for # in packets] ¦ [# for # in packets if #.body == Ping]
wclaim: forall a in $wnums, c in $wnums: a == c ¦ forall a in $wnums, c in $wnums: a == c || !H.b ¦ forall a in $wnums: a <= H.n + 5
wclaim: forall a in $wnums: a < 4 || H.n == 2 ¦ !(exists a in $wnums: a > H.n + $k) ¦ forall a in $wsome: a.index < 4 || H.n == 2
wclaim: count(a in $wany) <= $k ¦ count(a in $wany) <= $k ¦ sum(1 for a in $wany) <= $k ¦ max(a for a in $wnums) <= 4 || H.n == 2
wclaim: 7 % (H.n + $k) < 7 || true ¦ forall a in P: a.index % (H.n + $k) >= 0 || true ¦ 7 / (H.n + $k) < 7 || true
";

/// What a wrong translation of a handler or rule would leave true.
const WATCHERS: [&str; 7] = [
    "H.n <= 4",
    "H.n == 2",
    "H.n > 0",
    "!H.b",
    "forall p in packets: p.dst.index < 4",
    "forall p in packets: p.body != Num(1) && p.body != Num(0)",
    "cut.is_empty()",
];

/// The system of a seed, with a network and a check.
pub fn write_collections(seed: u64) -> String {
    let fields = FIELDS.map(|(name, ..)| name).into();
    let mut writer = Writer {
        grammar: GRAMMAR,
        random: Random::new(seed),
        fields,
        variables: Vec::new(),
        is_property: false,
        names: 0,
    };
    let (handler, rule) = match writer.random.below(6) {
        0 => (String::new(), writer.expand("rule isolate(lost in $drawn) { cut.insert(lost) }", DEPTH)),
        _ => (writer.expand("$do", DEPTH + 1), String::new()),
    };
    let claims = (0..4).map(|_| writer.expand("$wclaim", DEPTH + 1)).chain(WATCHERS.map(str::to_owned));
    let invariants: String =
        claims.enumerate().map(|(at, claim)| format!("  invariant is{at}: {claim}\n")).collect();
    format!(
        "network cutting extends async {{
  var cut: Set<Node> = set[]
  {rule}
}}
system S(ids: List<int> = [1, 2]) {{
  requires ids.len() > 0
  requires forall id in ids: id <= 7
  message Ping | Num(v: int) | Who(w: P)
  node H {{
    input Go(v: int)
    state n: int = 2
    state b: bool = false
    output Done(v: int)
    on input Go(v) {{ {handler} }}
    proc next(): int {{ n := n + 1; n }}
    proc hub(): Node {{ n := n + 1; H }}
  }}
  node P[ids.len()] {{
    input Rise
    state n: int = 0
    state b: bool = false
    on input Rise {{ n := self.index; b := true }}
  }}
{invariants}}}
check \"generated\" S {{ under cutting; domain Go.v = [0] }}
"
    )
}
