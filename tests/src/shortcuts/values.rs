//! Programs whose packets, states and queues hold many values that are nearly equal. A hash that mixes up two of them loses worlds.

use crate::mutate::Random;

/// The number of values in a program.
const VALUES: usize = 32;

enum Type {
    Int,
    Text,
    Node,
    Variant,
    Option(Box<Type>),
    List(Box<Type>),
    Set(Box<Type>),
    Pair(Box<Type>, Box<Type>),
    Map(Box<Type>, Box<Type>),
}

impl Type {
    fn draw(random: &mut Random, depth: usize) -> Self {
        let (choice, mut inner) =
            (random.below(if depth == 0 { 5 } else { 11 }), || Box::new(Self::draw(random, depth - 1)));
        match choice {
            0 => Self::Int,
            1 => Self::Text,
            2 | 3 => Self::Node,
            4 | 5 => Self::Variant,
            6 => Self::Option(inner()),
            7 => Self::List(inner()),
            8 => Self::Set(inner()),
            9 => Self::Pair(inner(), inner()),
            _ => Self::Map(inner(), inner()),
        }
    }

    fn name(&self) -> String {
        match self {
            Self::Int => "int".into(),
            Self::Text => "string".into(),
            Self::Node => "Peer".into(),
            Self::Variant => "Change".into(),
            Self::Option(item) => format!("Option<{}>", item.name()),
            Self::List(item) => format!("List<{}>", item.name()),
            Self::Set(item) => format!("Set<{}>", item.name()),
            Self::Pair(first, second) => format!("({}, {})", first.name(), second.name()),
            Self::Map(key, value) => format!("Map<{}, {}>", key.name(), value.name()),
        }
    }

    /// A value, which may name the nodes `a` and `b`. Most of its parts are zero or empty.
    fn value(&self, random: &mut Random) -> String {
        let several = |random: &mut Random, one: &dyn Fn(&mut Random) -> String| {
            (0..random.below(3)).map(|_| one(random)).collect::<Vec<_>>().join(", ")
        };
        match self {
            Self::Int => int(random),
            Self::Text => {
                let letters: String = (0..random.below(3))
                    .map(|_| *random.pick(&["\\u{0}", "\\u{1}", "a", "abcdefgh"]))
                    .collect();
                format!("\"{letters}\"")
            }
            Self::Node => (*random.pick(&["a", "b"])).to_owned(),
            Self::Variant => format!("{}({})", random.pick(&["Grow", "Shrink", "Move"]), int(random)),
            Self::Option(_) if random.below(4) == 0 => "None".into(),
            Self::Option(item) => format!("Some({})", item.value(random)),
            Self::List(item) => format!("[{}]", several(random, &|random| item.value(random))),
            Self::Set(item) => format!("set[{}]", several(random, &|random| item.value(random))),
            Self::Pair(first, second) => format!("({}, {})", first.value(random), second.value(random)),
            Self::Map(key, value) => {
                format!(
                    "map[{}]",
                    several(random, &|random| format!("{}: {}", key.value(random), value.value(random)))
                )
            }
        }
    }
}

/// Zero, a small number, or one at any position of the word.
fn int(random: &mut Random) -> String {
    let small = 1 + random.below(3) as i64;
    match random.below(8) {
        0..=2 => 0,
        3 => small * random.pick(&[1, -1]),
        _ => small << random.below(61),
    }
    .to_string()
}

/// The program of a seed. One of the values travels to a store, alone or behind a second one.
pub fn with_nearly_equal_values(seed: u64) -> String {
    let random = &mut Random::new(seed);
    let ty = Type::draw(random, 3);
    let values: Vec<String> = (0..VALUES)
        .map(|at| {
            format!("{} => {}", if at + 1 < VALUES { at.to_string() } else { "_".into() }, ty.value(random))
        })
        .collect();
    let (name, values) = (ty.name(), values.join("\n      "));
    let to = *random.pick(&["Other", "Other", "a", "self"]);
    let second = format!("send Put(value({VALUES} - 1 - at, a, self)) to {to}");
    let second = random.pick(&["", &second]).to_owned();
    let (packets, next) = random.pick(&[("bag", "packets"), ("fifo", "packets.heads()")]);
    let store = format!("state kept: Option<{name}> = None\n    on message Put(it) {{ kept := Some(it) }}");
    // Only the first world has inputs, so that searches need not list them again and again.
    format!(
        "network picky {{
  packets: {packets}
  var has_picked: bool = false
  rule pick(n in nodes, i in inputs(n)) when !has_picked {{ has_picked := true; input i at n }}
  rule deliver(p in {next}) {{ packets.remove(p); deliver p }}
}}
system Values {{
  type Change = Grow(by: int) | Shrink(by: int) | Move(by: int)
  message Put(value: {name})
  fn value(at: int, a: Peer, b: Peer): {name} {{
    match at {{
      {values}
    }}
  }}
  node Peer[3] {{
    input Pick(at: int, a: Peer)
    {store}
    on input Pick(at, a) {{ send Put(value(at, a, self)) to {to}; {second} }}
  }}
  node Other {{
    {store}
  }}
}}
check \"values\" Values {{ under picky; domain Pick.at = 0..{VALUES} }}
"
    )
}
