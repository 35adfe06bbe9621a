//! Values of the translation in a model: gives them a known value, compares them with one, and reads them.
//!
//! Known values are [encoded](super::instance::Encoding::value): their atoms are bools and ints, and sets are
//! maps.

use super::model::{Env, Model, all_until_false, open_formula, same};
use crate::logic::{Head, Substitution, Term, all, any};
use crate::value::{List, Part, Table, Value};
use verdi_core::Value as Known;

/// The most elements of a list that is read.
const LENGTH_MAX: i128 = 256;

fn constant(known: &Known) -> Option<Term> {
    match known {
        Known::Bool(truth) => Some(Term::bool(*truth)),
        Known::Int(number) => Some(Term::int(*number)),
        _ => None,
    }
}

fn pairs(table: &Table) -> Vec<Part> {
    table.parts(|key, value| Value::tuple([key, value.clone()]))
}

impl Model<'_> {
    /// Defines the unknown functions of which a value consists, so that it is a known one. What is computed
    /// stays.
    pub(super) fn define(&mut self, value: &Value, known: &Known, env: &Env) {
        match (value, known) {
            (Value::Atom(term), _) => {
                constant(known).into_iter().for_each(|it| self.define_term(*term, it, env))
            }
            (Value::Data(_), Known::Data(tag, fields)) => {
                let Some(case) = value.case(*tag) else { return };
                case.when.conjuncts().into_iter().for_each(|it| self.define_term(it, Term::TRUE, env));
                case.fields
                    .iter()
                    .zip(fields.iter())
                    .for_each(|(field, known)| self.define(field, known, env));
            }
            (Value::List(list), Known::List(elements)) => {
                self.define_term(list.len(), Term::int(elements.len() as i64), env);
                let part = list.by_position();
                for (index, known) in (0..).zip(elements.iter()) {
                    let env = self.at_index(list, &part, index, env);
                    self.define(&part.element, known, &env);
                }
            }
            (Value::Table(table), Known::Map(entries)) => {
                for part in pairs(table) {
                    let (key, value) = (part.element.field(0), part.element.field(1));
                    self.define_part(&part, env, |model| {
                        let of_shape = entries.iter().filter_map(|(own, known)| {
                            let mut env = env.to_vec();
                            model.bind_key(&key, own, &mut env).then_some((env, value.clone(), known.clone()))
                        });
                        of_shape.collect()
                    });
                }
            }
            _ => {}
        }
    }

    /// Defines a part whose guard is an unknown function of its variables. `elements` has the values of these
    /// for which it holds, each with something to define.
    pub(super) fn define_part(
        &mut self,
        part: &Part,
        env: &Env,
        elements: impl FnOnce(&mut Self) -> Vec<(Substitution, Value, Known)>,
    ) {
        let guard = part.guard.node();
        let (Head::Apply(symbol), Some(first)) = (&guard.head, guard.args.strip_suffix(&part.variables[..]))
        else {
            return;
        };
        if first.iter().any(|it| it.mentions(&part.variables)) || self.rows(*symbol).1 {
            return;
        }
        for (env, value, known) in elements(self) {
            self.define_term(part.guard, Term::TRUE, &env);
            self.define(&value, &known, &env);
        }
        let first = first.iter().map(|it| self.ground(*it, env)).collect();
        self.add_row(*symbol, first, Term::FALSE);
    }

    /// Gives the variables of a key of a table their values. Returns whether the known key has its shape.
    fn bind_key(&mut self, key: &Value, known: &Known, env: &mut Substitution) -> bool {
        match (key, known) {
            (Value::Atom(term), Known::Bool(truth)) => *term == Term::bool(*truth),
            (Value::Atom(variable), Known::Int(number)) => {
                env.push((*variable, Term::int(*number)));
                true
            }
            (Value::Data(_), Known::Data(tag, fields)) => key.case(*tag).is_some_and(|case| {
                case.fields.iter().zip(fields.iter()).all(|(key, known)| self.bind_key(key, known, env))
            }),
            // A collection is a function of its code.
            _ => {
                let code = Term::int(self.numbers.of(known));
                env.extend(key.free_variables().into_iter().map(|it| (it, code)));
                self.define(key, known, env);
                true
            }
        }
    }

    /// `env` with the position of an element. `part` has the list by its positions.
    fn at_index(&mut self, list: &List, part: &Part, index: i64, env: &Env) -> Substitution {
        [env, &[(part.variables[0], self.ground(list.start(), env) + Term::int(index))]].concat()
    }

    /// The ground formula that a value is a known one.
    pub(super) fn is(&mut self, value: &Value, known: &Known, env: &Env) -> Term {
        match (value, known) {
            (Value::Atom(term), _) => {
                constant(known).map_or(Term::FALSE, |it| same(self.ground(*term, env), it))
            }
            (Value::Data(_), Known::Data(tag, fields)) => {
                let Some(case) = value.case(*tag) else { return Term::FALSE };
                let when = self.ground(case.when, env);
                let fields =
                    case.fields.iter().zip(fields.iter()).map(|(field, known)| self.is(field, known, env));
                all_until_false([when].into_iter().chain(fields))
            }
            (Value::List(list), Known::List(elements)) => {
                let (part, len) = (list.by_position(), self.ground(list.len(), env));
                let each = (0..).zip(elements.iter()).map(|(index, known)| {
                    let env = self.at_index(list, &part, index, env);
                    self.is(&part.element, known, &env)
                });
                all_until_false([same(len, Term::int(elements.len() as i64))].into_iter().chain(each))
            }
            (Value::Table(table), Known::Map(entries)) => {
                let entries =
                    entries.iter().map(|(key, value)| Known::tuple(vec![key.clone(), value.clone()]));
                self.has_elements(&pairs(table), &Vec::from_iter(entries), false, env)
            }
            _ => Term::FALSE,
        }
    }

    /// The ground formula that some parts have these elements and no others. If they are `counted`, each is
    /// there as often.
    pub(super) fn has_elements(
        &mut self,
        parts: &[Part],
        elements: &[Known],
        counted: bool,
        env: &Env,
    ) -> Term {
        let (mut claims, mut copies) = (Vec::new(), vec![Term::ZERO; elements.len()]);
        let mut are_listed = true;
        for part in parts {
            let bindings = self.bindings(&part.variables, part.guard, env);
            are_listed &= bindings.is_some();
            for binding in bindings.unwrap_or_default() {
                let is_there = binding.is_new & self.ground(part.guard, &binding.env);
                if is_there == Term::FALSE {
                    continue;
                }
                let matches =
                    Vec::from_iter(elements.iter().map(|it| self.is(&part.element, it, &binding.env)));
                for (copies, matches) in copies.iter_mut().zip(&matches) {
                    *copies = *copies + (is_there & *matches).select(Term::ONE, Term::ZERO);
                }
                claims.push(is_there.implies(any(matches)));
            }
        }
        let has_all =
            elements.iter().zip(copies).filter(|_| are_listed).map(|(known, copies)| match counted {
                true => Term::int(elements.iter().filter(|it| *it == known).count() as i64).equals(copies),
                false => Term::ONE.at_most(copies),
            });
        // What was not listed may differ.
        claims.extend((!are_listed).then(open_formula));
        all(claims.into_iter().chain(has_all))
    }

    /// `None` if some of it is unknown.
    pub(super) fn read(&mut self, value: &Value, env: &Env) -> Option<Known> {
        Some(match value {
            Value::Atom(term) => match self.ground(*term, env) {
                Term::TRUE => Known::Bool(true),
                Term::FALSE => Known::Bool(false),
                number => Known::Int(number.as_int()?.try_into().ok()?),
            },
            Value::Data(cases) => {
                let case = cases.iter().find(|case| self.ground(case.when, env) == Term::TRUE)?;
                Known::data(case.tag, case.fields.iter().map(|it| self.read(it, env)).collect::<Option<_>>()?)
            }
            Value::List(list) => {
                let (part, len) = (list.by_position(), self.ground(list.len(), env).as_int()?);
                let elements = (0..Some(len).filter(|it| *it <= LENGTH_MAX)? as i64).map(|index| {
                    let env = self.at_index(list, &part, index, env);
                    self.read(&part.element, &env)
                });
                Known::list(elements.collect::<Option<_>>()?)
            }
            Value::Table(table) => {
                let pairs = self.read_elements(&pairs(table), env)?;
                Known::map(pairs.iter().map(|it| (it.fields()[0].clone(), it.fields()[1].clone())).collect())
            }
        })
    }

    /// The elements of some parts, with their copies. `None` if some of them are unknown.
    pub(super) fn read_elements(&mut self, parts: &[Part], env: &Env) -> Option<Vec<Known>> {
        let mut elements = Vec::new();
        for part in parts {
            for binding in self.bindings(&part.variables, part.guard, env)? {
                match binding.is_new & self.ground(part.guard, &binding.env) {
                    Term::TRUE => elements.push(self.read(&part.element, &binding.env)?),
                    Term::FALSE => {}
                    _ => return None,
                }
            }
        }
        Some(elements)
    }
}
