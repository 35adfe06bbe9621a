//! `loop`, `while`, `break`, `continue` and `spawn`.

use super::Writer;
use super::types::Type;

impl Writer {
    /// Sometimes one of these statements, if the system has them.
    pub(super) fn control(&mut self, depth: usize) -> Option<String> {
        if !self.has_loops {
            return None;
        }
        match self.random.below(9) {
            0..=2 if self.is_in_loop => Some(self.jump()),
            3 | 4 if depth > 0 && self.waits.left > 0 => Some(self.waiting_loop(depth - 1)),
            5 if depth > 0 => Some(self.repetition(depth - 1)),
            6 => self.spawn(),
            _ => None,
        }
    }

    /// The body of a loop.
    pub(super) fn round(&mut self, depth: usize) -> String {
        let outer = std::mem::replace(&mut self.is_in_loop, true);
        let body = self.statements(2 + usize::from(self.has_loops), depth);
        self.is_in_loop = outer;
        body
    }

    fn jump(&mut self) -> String {
        let word = ["break", "continue"][self.random.below(2)];
        self.uses(word);
        let test = self.expression(&Type::Bool, 1);
        if !self.one_in(3) {
            return format!("if {test} {{ {word} }}");
        }
        self.uses("jump in an operand");
        let (name, [first, second]) = (self.name(), [(); 2].map(|()| self.expression(&Type::Int, 1)));
        self.scope.push((name.clone(), Type::Int));
        format!("let {name} = ({first} + (match {test} {{ true => {second}, false => {word} }})) % 3")
    }

    fn waiting_loop(&mut self, depth: usize) -> String {
        self.count_wait();
        let (tally, test) = (self.tally(), self.purely(|it| it.expression(&Type::Bool, 1)));
        let (wait, counter, limit) = (self.certain_wait(), self.name(), self.random.below(3));
        let body = self.round(depth);
        match self.random.below(5) {
            0 => {
                self.uses("loop");
                format!("loop {{\nif {test} {{ break }}\n{wait}\n{body}\n}}")
            }
            1 => {
                self.uses("loop");
                format!(
                    "loop {{\n{wait}\n{body}\n{tally} := ({tally} + 1) % 3\nif {tally} == {limit} {{ break }}\n}}"
                )
            }
            2 => {
                self.uses("wait in the condition of while");
                format!("while {test} && ({{ {wait}; {tally} != {limit} }}) {{\n{body}\n}}")
            }
            3 => {
                self.uses("while");
                // The number may come without a wait.
                let number = self.purely(|it| it.awaited_number());
                format!("while {number} != {limit} {{\n{wait}\n{body}\n}}")
            }
            _ => {
                self.uses("while");
                let round = format!("{counter} += 1\n{wait}\n{body}");
                format!("var {counter} = 0\nwhile {counter} < 2 {{\n{round}\n}}\n{tally} := {counter}")
            }
        }
    }

    /// A statement that waits on every path.
    fn certain_wait(&mut self) -> String {
        let call = self.pick(&self.waits.calls.clone()).expect("there is a call");
        let within = if self.has_timeouts() && self.one_in(2) { " within 1s" } else { "" };
        match self.random.below(5) {
            0 if self.has_timeouts() => "sleep 1s".to_owned(),
            0 | 1 => "yield".to_owned(),
            form => self.purely(|it| {
                let (node, request) = (it.expression(&Type::Kind(call.kind), 0), it.built(&call.request, 1));
                let whom = if form == 2 { format!("majority of [{node}]") } else { node };
                format!("await {whom}.{request}{within}")
            }),
        }
    }

    fn spawn(&mut self) -> Option<String> {
        let parameter = self.here.and_then(|kind| self.kinds[kind].procedure.clone());
        let (name, ty) = match parameter {
            Some(ty) if !self.waits.has_ask || self.one_in(2) => ("tell", ty),
            _ if self.waits.has_ask => ("ask", Type::Int),
            _ => return None,
        };
        self.uses("spawn");
        Some(format!("spawn {name}({})", self.expression(&ty, 1)))
    }
}
