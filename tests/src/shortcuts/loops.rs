//! Programs with loops over nodes: nested ones, with accumulators, outputs and early exits. Many depend on the order of the nodes, and
//! differ in little from those that do not.

use crate::mutate::Random;

/// A variable: its name, its type, and its first value.
type Variable = (&'static str, &'static str, &'static str);

const INT: Variable = ("n", "int", "0");
const FLAG: Variable = ("flag", "bool", "false");
const SET: Variable = ("chosen", "Set<Peer>", "set[]");
const MAP: Variable = ("marks", "Map<Peer, int>", "map[]");
const LIST: Variable = ("sizes", "List<int>", "[]");

/// Where the loops stand.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Site {
    /// In a handler that stores a result.
    Handler,
    /// In a handler that changes nothing, so that its outputs and messages decide about deadlocks.
    Observer,
    /// In a function that a property calls.
    Property,
}

struct Writer {
    random: Random,
    site: Site,
    /// The variables that the loops may use. The first one is the result.
    variables: Vec<Variable>,
    /// The nodes that the enclosing loops have drawn.
    nodes: Vec<String>,
    has_jumps: bool,
}

/// The program of a seed. Peers tell a boss their sizes, and the boss loops over what it has heard.
pub fn with_loops_over_nodes(seed: u64) -> String {
    program(seed, false)
}

/// Such a program whose early exits are `break` and `continue`.
pub fn with_jumps_in_loops(seed: u64) -> String {
    program(seed, true)
}

fn program(seed: u64, has_jumps: bool) -> String {
    let mut random = Random::new(seed);
    let site = *random.pick(&[Site::Handler, Site::Handler, Site::Observer, Site::Property]);
    let result = *random.pick(&[INT, INT, FLAG, SET, MAP, LIST]);
    let mut variables = vec![result];
    variables.extend(
        Some(*random.pick(&[INT, FLAG, SET, MAP, MAP, MAP]))
            .filter(|other| *other != result && random.below(3) > 0),
    );
    let mut writer = Writer { random, site, variables, nodes: Vec::new(), has_jumps };
    let declared = writer.variables.iter().map(|(name, ty, first)| format!("var {name}: {ty} = {first}; "));
    let mut body: String = declared.collect();
    body += &(writer.for_loop(Writer::block) + "; ");
    // A second loop goes on from what the first one has left.
    match writer.random.below(4) {
        0 => body += &(writer.for_loop(Writer::block) + "; "),
        1 | 2 => body += &(writer.for_loop(|writer| writer.update_of(writer.variables[0])) + "; "),
        _ => {}
    }
    let (name, ty, first) = result;
    // The order of a list is always refused, unless it is sorted.
    let value = if result == LIST && writer.random.below(4) > 0 { "sizes.sorted()" } else { name };
    let (run, function, holds) = match site {
        Site::Handler => (
            format!("when !done {{ done := true; {body}result := {value} }}"),
            String::new(),
            "true".to_owned(),
        ),
        Site::Observer => (format!("{{ {body}}}"), String::new(), "true".to_owned()),
        Site::Property => (
            "{ }".to_owned(),
            format!(
                "fn outcome(wants: Map<Peer, int>, here: Set<Peer>, last: Option<Peer>): {ty} {{ {body}{value} }}"
            ),
            format!("outcome(Boss.wants, Boss.here, Boss.last) == {first}"),
        ),
    };
    let network = writer.random.pick(&["async", "async", "sync"]);
    let deadlock = if site == Site::Observer { "deadlock free" } else { "" };
    let constraint = if site == Site::Observer { "constraint packets.len() < 3" } else { "" };
    format!(
        "system Loops {{
  message Want(size: int) | Note(n: int)
  node Peer[3] {{
    input Tell(big: bool)
    state told: bool = false
    on input Tell(big) when !told {{ told := true; send Want(if big {{ 2 }} else {{ 0 }}) to Boss }}
    on message Note(_) {{ }}
  }}
  node Boss {{
    input Run
    output Said(n: int)
    state wants: Map<Peer, int> = map[]
    state here: Set<Peer> = set[]
    state last: Option<Peer> = None
    state done: bool = false
    state result: {ty} = {first}
    on message Want(size) from p: Peer {{ wants[p] := size; here.insert(p); last := Some(p) }}
    on input Run {run}
  }}
  {function}
  invariant unchanged: Boss.result == {first}
  invariant judged: {holds}
}}
check \"loops\" Loops {{ under {network}; holds unchanged, judged; {deadlock}\n{constraint} }}
"
    )
}

impl Writer {
    fn for_loop(&mut self, body: fn(&mut Self) -> String) -> String {
        let node = format!("p{}", self.nodes.len());
        let head = match self.random.below(4) {
            0 => format!("{node} in Peer"),
            1 => format!("{node} in here"),
            2 => format!("({node}, _) in wants"),
            _ => format!("{node} in [x for x in here if last != Some(x)]"),
        };
        self.nodes.push(node);
        let body = body(self);
        self.nodes.pop();
        format!("for {head} {{ {body} }}")
    }

    fn block(&mut self) -> String {
        let count = 1 + usize::from(self.random.below(3) == 0 || self.site == Site::Observer);
        (0..count).map(|_| self.statement()).collect::<Vec<_>>().join("; ")
    }

    fn statement(&mut self) -> String {
        if self.has_jumps && self.random.below(4) == 0 {
            return format!("if {} {{ {} }}; {}", self.condition(), self.exit(), self.update());
        }
        match self.random.below(10) {
            0 | 1 if self.nodes.len() < 2 => self.for_loop(Self::block),
            2 => format!("if {} {{ {} }}", self.condition(), self.statement()),
            3 => format!("if {} {{ {} }}", self.condition(), self.exit()),
            4 if self.variables.contains(&MAP) => self.once_for_each(),
            5 | 7 if self.variables.contains(&MAP) && self.nodes.len() < 2 => {
                self.for_loop(Self::once_for_each)
            }
            4..=6 if self.site == Site::Observer => self.effect(),
            6 if self.site == Site::Handler && self.random.below(3) == 0 => self.effect(),
            _ if self.site == Site::Observer => format!("if {} {{ {} }}", self.condition(), self.exit()),
            _ => self.update(),
        }
    }

    /// Something that happens only the first time that a loop draws a node.
    fn once_for_each(&mut self) -> String {
        let (node, update) = (self.nodes[self.nodes.len() - 1].clone(), self.update_of(self.variables[0]));
        format!("if {node} not in marks {{ marks[{node}] := 1; {update} }}")
    }

    fn exit(&mut self) -> String {
        let (name, _, first) = self.variables[0];
        let exit = match self.site {
            _ if self.has_jumps => (*self.random.pick(&["break", "break", "continue"])).to_owned(),
            Site::Property => format!("return {}", self.random.pick(&[name, first])),
            Site::Handler | Site::Observer => "return".to_owned(),
        };
        match self.random.below(3) {
            0 => format!("{}; {exit}", self.update()),
            1 if self.site != Site::Property && self.random.below(2) == 0 => {
                format!("{}; {exit}", self.effect())
            }
            _ => exit,
        }
    }

    fn effect(&mut self) -> String {
        match self.random.below(4) {
            0 => format!("send Note({}) to {}", self.int(), self.node()),
            _ => format!("output Said({})", self.int()),
        }
    }

    fn update(&mut self) -> String {
        let variable = *self.random.pick(&self.variables);
        self.update_of(variable)
    }

    fn update_of(&mut self, variable: Variable) -> String {
        let (node, int) = (self.node(), self.int());
        let forms = match variable {
            INT => vec![
                format!("n := {int}"),
                "n := n + 1".into(),
                format!("n := max(n, {int})"),
                format!("n := n + {int} % 3"),
            ],
            FLAG => {
                vec!["flag := true".into(), "flag := false".into(), format!("flag := {}", self.condition())]
            }
            SET => vec![
                format!("chosen.insert({node})"),
                format!("chosen.insert({node})"),
                format!("chosen.remove({node})"),
            ],
            MAP => vec![
                format!("marks[{node}] := {int}"),
                format!("marks[{node}] := max(marks.get({node}, 0), {int})"),
            ],
            _ => vec![format!("sizes.push({int})")],
        };
        self.random.pick(&forms).clone()
    }

    fn condition(&mut self) -> String {
        let node = self.node();
        let mut forms = vec![
            format!("last == Some({node})"),
            format!("wants.get({node}, 0) > 0"),
            format!("{node} in here"),
        ];
        match *self.random.pick(&self.variables) {
            INT => forms.push("n > 0".into()),
            FLAG => forms.push("!flag".into()),
            SET => forms.push(format!("{node} not in chosen")),
            MAP => forms.push(format!("marks.get({node}, 0) == 0")),
            _ => {}
        }
        self.random.pick(&forms).clone()
    }

    fn int(&mut self) -> String {
        if self.random.below(4) == 0 { "1".to_owned() } else { format!("wants.get({}, 1)", self.node()) }
    }

    fn node(&mut self) -> String {
        self.random.pick(&self.nodes).clone()
    }
}
