//! Type inference: unification with subtyping.
//!
//! A kind of node is a subtype of `Node`, and values are immutable, so every type constructor is covariant. An
//! inference variable is *soft* while the call that introduced it is being checked: its type may still be widened to
//! a supertype, since nothing depends on it yet.

use crate::hir::{Ty, TyParamId};
use rustc_hash::FxHashSet;

/// The most types that a type may consist of. Only programs that double a type repeatedly exceed it.
pub(crate) const PARTS_MAX: u32 = 2000;

struct Var {
    ty: Option<Ty>,
    soft: bool,
}

/// The inference variables of one body.
#[derive(Default)]
pub(crate) struct Infer {
    vars: Vec<Var>,
    fuel: u32,
}

impl Infer {
    /// A new variable.
    pub(crate) fn fresh(&mut self) -> Ty {
        self.vars.push(Var { ty: None, soft: false });
        Ty::Infer(self.vars.len() as u32 - 1)
    }

    /// A new soft variable: see [`Infer::harden`].
    pub(crate) fn fresh_soft(&mut self) -> Ty {
        self.vars.push(Var { ty: None, soft: true });
        Ty::Infer(self.vars.len() as u32 - 1)
    }

    /// Ends the widening of these variables.
    pub(crate) fn harden(&mut self, vars: &[Ty]) {
        for var in vars {
            if let Ty::Infer(var) = var {
                self.vars[*var as usize].soft = false;
            }
        }
    }

    /// Ends the widening of all variables that a type depends on.
    pub(crate) fn harden_within(&mut self, ty: &Ty) {
        let mut seen = FxHashSet::default();
        let mut open = vec![ty.clone()];
        while let Some(ty) = open.pop() {
            if let Ty::Infer(var) = ty
                && seen.insert(var)
            {
                self.vars[var as usize].soft = false;
                open.extend(self.vars[var as usize].ty.clone());
            }
            open.extend(ty.parts().cloned());
        }
    }

    /// `ty` with an outermost inference variable replaced by its type, if known.
    pub(crate) fn shallow(&self, ty: &Ty) -> Ty {
        let mut ty = ty;
        while let Ty::Infer(var) = ty {
            match &self.vars[*var as usize].ty {
                Some(bound) => ty = bound,
                None => break,
            }
        }
        ty.clone()
    }

    /// `ty` with all inference variables replaced by their types, if known.
    pub(crate) fn resolve(&mut self, ty: &Ty) -> Ty {
        self.fuel = PARTS_MAX;
        self.deep(ty)
    }

    /// Whether the last type was too large to be resolved.
    pub(crate) fn exhausted(&self) -> bool {
        self.fuel == 0
    }

    fn spend(&mut self) -> bool {
        self.fuel = self.fuel.saturating_sub(1);
        self.fuel > 0
    }

    fn deep(&mut self, ty: &Ty) -> Ty {
        if !self.spend() {
            return Ty::Error;
        }
        let mut ty = self.shallow(ty);
        for part in ty.parts_mut() {
            *part = self.deep(part);
        }
        ty
    }

    fn occurs(&mut self, var: u32, ty: &Ty) -> bool {
        if !self.spend() {
            return true;
        }
        match self.shallow(ty) {
            Ty::Infer(other) => other == var,
            ty => ty.parts().any(|part| self.occurs(var, part)),
        }
    }

    fn bind(&mut self, var: u32, ty: Ty) -> bool {
        if self.occurs(var, &ty) {
            return false;
        }
        self.vars[var as usize].ty = Some(ty);
        true
    }

    /// The last variable of a chain of variables.
    fn last_var(&self, mut var: u32) -> u32 {
        while let Some(Ty::Infer(next)) = self.vars[var as usize].ty {
            var = next;
        }
        var
    }

    /// Whether a value of type `from` can be used as one of type `to`. Binds inference variables accordingly.
    pub(crate) fn coerce(&mut self, from: &Ty, to: &Ty) -> bool {
        self.fuel = PARTS_MAX;
        self.fits(from, to)
    }

    fn fits(&mut self, from: &Ty, to: &Ty) -> bool {
        if !self.spend() {
            return false;
        }
        if let Ty::Infer(var) = to {
            return self.fits_var(from, self.last_var(*var));
        }
        let from = self.shallow(from);
        match (&from, to) {
            (Ty::Error, _) | (_, Ty::Error) => true,
            (Ty::Infer(var), _) => self.bind(*var, to.clone()),
            (Ty::Kind(..) | Ty::Wrapper(..), Ty::Node) => true,
            (Ty::List(a), Ty::List(b)) | (Ty::Set(a), Ty::Set(b)) => self.fits(a, b),
            (Ty::Map(k, v), Ty::Map(l, w)) => self.fits(k, l) && self.fits(v, w),
            (Ty::Tuple(a), Ty::Tuple(b)) => {
                a.len() == b.len() && a.iter().zip(b).all(|(a, b)| self.fits(a, b))
            }
            (Ty::Data(x, a), Ty::Data(y, b)) => x == y && a.iter().zip(b).all(|(a, b)| self.fits(a, b)),
            (a, b) => a == b,
        }
    }

    fn fits_var(&mut self, from: &Ty, var: u32) -> bool {
        let from = self.shallow(from);
        if from == Ty::Infer(var) {
            return true;
        }
        let Some(bound) = self.vars[var as usize].ty.clone() else {
            return self.bind(var, from);
        };
        if !self.vars[var as usize].soft {
            return self.fits(&from, &bound);
        }
        match self.meet_upwards(&bound, &from) {
            Some(wider) => {
                self.vars[var as usize].ty = Some(wider);
                true
            }
            None => false,
        }
    }

    /// The least common supertype, if there is one.
    pub(crate) fn join(&mut self, a: &Ty, b: &Ty) -> Option<Ty> {
        self.fuel = PARTS_MAX;
        self.meet_upwards(a, b)
    }

    fn meet_upwards(&mut self, a: &Ty, b: &Ty) -> Option<Ty> {
        if !self.spend() {
            return None;
        }
        let (a, b) = (self.shallow(a), self.shallow(b));
        Some(match (&a, &b) {
            _ if a == b => a,
            (Ty::Error, _) => b,
            (_, Ty::Error) => a,
            (Ty::Infer(var), _) => self.bind(*var, b.clone()).then_some(b)?,
            (_, Ty::Infer(var)) => self.bind(*var, a.clone()).then_some(a)?,
            (Ty::Kind(..) | Ty::Wrapper(..) | Ty::Node, Ty::Kind(..) | Ty::Wrapper(..) | Ty::Node) => {
                Ty::Node
            }
            (Ty::List(x), Ty::List(y)) => Ty::List(Box::new(self.meet_upwards(x, y)?)),
            (Ty::Set(x), Ty::Set(y)) => Ty::Set(Box::new(self.meet_upwards(x, y)?)),
            (Ty::Map(k, v), Ty::Map(l, w)) => {
                Ty::Map(Box::new(self.meet_upwards(k, l)?), Box::new(self.meet_upwards(v, w)?))
            }
            (Ty::Tuple(x), Ty::Tuple(y)) if x.len() == y.len() => Ty::Tuple(self.meet_all(x, y)?),
            (Ty::Data(x, xs), Ty::Data(y, ys)) if x == y => Ty::Data(*x, self.meet_all(xs, ys)?),
            _ => return None,
        })
    }

    fn meet_all(&mut self, a: &[Ty], b: &[Ty]) -> Option<Vec<Ty>> {
        a.iter().zip(b).map(|(a, b)| self.meet_upwards(a, b)).collect()
    }
}

/// `ty` with type parameters replaced by their arguments. Those without one stay.
pub(crate) fn subst(ty: &Ty, args: &[(TyParamId, Ty)]) -> Ty {
    let mut ty = ty.clone();
    if !args.is_empty() {
        ty.replace(&|ty| match ty {
            Ty::Param(id) => args.iter().find(|(param, _)| param == id).map(|(_, arg)| arg.clone()),
            _ => None,
        });
    }
    ty
}
