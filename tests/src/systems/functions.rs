//! Functions as arguments, `let … else`, and names that `await until` binds.

use super::Writer;
use super::types::Type;

/// The functions at the top of the file, which take functions or are passed as one.
pub(super) const DECLARATIONS: &str = "
fn apply<T, U>(value: T, change: fn(T): U): U { change(value) }
fn twice(value: int, change: fn(int): int): int { apply(apply(value, change), fn(once) { change(once) }) }
fn successor(value: int): int { (value + 1) % 3 }
";

impl Writer {
    /// A function parameter in scope.
    pub(super) fn function_parameter(&self) -> Option<String> {
        self.scope.iter().find(|(_, ty)| *ty == Type::Function).map(|(name, _)| name.clone())
    }

    /// An int that a function argument computes.
    pub(super) fn applied(&mut self, depth: usize) -> String {
        let value = self.expression(&Type::Int, depth);
        if let Some(parameter) = self.function_parameter().filter(|_| self.one_in(2)) {
            return format!("{parameter}({value})");
        }

        self.uses(if self.sees_worlds { "function in a property" } else { "function for a fn" });
        let callee = ["apply", "twice"][self.random.below(2)];
        let function = self.named_function().unwrap_or_else(|| self.function_literal(depth));
        format!("{callee}({value}, {function})")
    }

    /// A function for a call or proc. It captures no function, which could be itself after a cycle of calls.
    pub(super) fn kept_function(&mut self, depth: usize) -> String {
        self.uses("function for a call or proc");
        if let Some(name) = self.named_function() {
            return name;
        }

        let scope = self.scope.clone();
        self.scope.retain(|(_, ty)| *ty != Type::Function);
        let literal = self.function_literal(depth);
        self.scope = scope;
        literal
    }

    /// Sometimes a function parameter or a declared function.
    fn named_function(&mut self) -> Option<String> {
        match (self.random.below(6), self.function_parameter()) {
            (0, _) => {
                self.uses("declared function as an argument");
                Some("successor".to_owned())
            }
            (1..=3, Some(parameter)) => {
                self.uses("function that is passed on");
                Some(parameter)
            }
            _ => None,
        }
    }

    fn function_literal(&mut self, depth: usize) -> String {
        let captured = self.named(&Type::Int).unwrap_or_else(|| "1".to_owned());
        let name = self.name();
        let parameter = [(name.clone(), Type::Int)];
        let value = self.within(parameter, |it| it.purely(|it| it.expression(&Type::Int, depth)));

        match self.random.below(4) {
            0 => {
                self.uses("return in a literal");
                format!("fn({name}) {{ if {name} == 1 {{ return {captured} }}; {value} }}")
            }
            1 => format!("fn {}({name}: int) {{ {value} }}", name.to_uppercase()),
            _ => format!("fn({name}) {{ ({name} + {captured} + {value}) % 3 }}"),
        }
    }

    /// Sometimes a statement with one of the three forms, if the system has them.
    pub(super) fn function_or_binding(&mut self) -> Option<String> {
        if !self.has_functions {
            return None;
        }
        match self.random.below(12) {
            0 => Some(self.let_else()),
            1 if self.waits.left > 0 => Some(self.binding_wait()),
            2..=5 if self.function_parameter().is_some() => {
                let value = self.applied(1);
                Some(format!("{} := {value}", self.tally()))
            }
            _ => None,
        }
    }

    fn let_else(&mut self) -> String {
        self.uses("let else");
        let test = self.expression(&Type::Bool, 1);
        let (subject, ty) = self.subject(1);
        let exit = if self.is_in_loop {
            ["break", "continue"][self.random.below(2)].to_owned()
        } else {
            let result = self.waits.result.clone().map(|ty| self.expression(&ty, 1));
            format!("return {}", result.unwrap_or_default())
        };

        let (pattern, bound) = self.pattern(&ty, 1);
        self.scope.extend(bound);
        format!("let Some({pattern}) = (if {test} {{ Some({subject}) }} else {{ None }}) else {{ {exit} }}")
    }

    fn binding_wait(&mut self) -> String {
        self.uses("name from await until");
        self.count_wait();
        let tally = self.tally();
        let name = self.name();
        let excluded = self.random.below(3);

        self.scope.push((name.clone(), Type::Int));
        let condition = format!("Some({tally}) is Some({name}) && {name} != {excluded}");
        format!("await until {condition}\n{tally} := ({name} + 1) % 3")
    }
}
