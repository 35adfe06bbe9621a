//! Functions as values. A closure keeps the scope in which it was written, whichever node calls it.

use smol_str::SmolStr;
use verdi_diagnostics::Span;
use verdi_syntax::ast::{Arg, FunctionLiteral};

use super::evaluator::{Access, Evaluator, Frame};
use super::value::{ConstructorType, Fields, Outcome, Value, unsupported};

/// A function with the values that it has captured.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Closure {
    code: Code,
    frame: Frame,
    captures: Fields,
    /// The types with constructors that the type of the function mentions.
    types: Vec<ConstructorType>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Code {
    Literal(Span),
    Declared(SmolStr),
}

impl<'a> Evaluator<'a> {
    /// Evaluates a literal. It copies every variable and field whose name occurs in its body.
    pub(super) fn literal(
        &mut self,
        span: Span,
        literal: &FunctionLiteral,
        types: &[ConstructorType],
    ) -> Value {
        let program = self.system.program;
        program.literal(span).get_or_init(|| literal.clone());

        let mut captures = self.own_fields().cloned().unwrap_or_default();
        if let (Access::Node, Some(node)) = (self.frame.access, self.frame.node)
            && self.layer() < self.system.nodes[node].home
        {
            captures.insert("inner".into(), self.state(node, self.layer() + 1));
        }
        captures.extend(self.locals.iter().cloned());

        let mentioned: Vec<&str> = verdi_syntax::names(program.text(literal.body.span)).collect();
        captures.retain(|name, _| mentioned.contains(&name.as_str()));
        self.closure(Code::Literal(span), captures, types)
    }

    /// A declared function as an argument.
    pub(super) fn declared_function(&self, name: &str, types: &[ConstructorType]) -> Value {
        self.closure(Code::Declared(name.into()), Fields::new(), types)
    }

    fn closure(&self, code: Code, captures: Fields, types: &[ConstructorType]) -> Value {
        // The world needs no copy: code that reads it can pass a closure only to functions, which are pure.
        let access = match self.frame.access {
            Access::Nothing | Access::Node => Access::Nothing,
            Access::World | Access::Monitor(_) => Access::World,
            Access::Rule => Access::Rule,
        };
        let frame = Frame { access, caller: None, ..self.frame };
        Value::Function(Box::new(Closure { code, frame, captures, types: types.to_vec() }))
    }

    /// The value of the function parameter with this name.
    pub(super) fn function_parameter(&self, name: &str) -> Option<Closure> {
        let locals = self.locals.iter().rev().filter(|(known, _)| known == name).map(|(_, value)| value);
        let of_node = self.layers().filter_map(|layer| self.scope(layer).params.get(name));
        locals.chain(of_node).find_map(|value| match value {
            Value::Function(closure) => Some(Closure::clone(closure)),
            _ => None,
        })
    }

    pub(super) fn call_closure(&mut self, closure: Closure, args: &'a [Arg]) -> Outcome {
        let Closure { code, frame, captures, types } = closure;
        let program = self.system.program;
        let values: Vec<Value> =
            args.iter().map(|arg| self.value_as(&arg.value, &types)).collect::<Outcome<_>>()?;

        self.in_frame(frame, captures.into_iter().collect(), |evaluator| match code {
            Code::Declared(name) => match evaluator.callee(&name) {
                Some(callee) => evaluator.call(&callee, values),
                None => unsupported(format!("the function {name}")),
            },
            Code::Literal(span) => {
                let literal = program.literal(span).get().expect("the literal has been evaluated");
                for ((pattern, _), value) in literal.params.iter().zip(&values) {
                    evaluator.matches(pattern, value);
                }
                evaluator.block(&literal.body, &types)
            }
        })
    }
}
