//! The declarations of proofs. They are checked in a second run, so the program of the first one cannot depend on them.
//!
//! `check/proofs/ghost_code.rs` checks the ghost code in the same run. The rest of a proof by hand is handled
//! in other crates:
//!
//! - `verdi-logic/src/by_hand.rs` and `verdi-logic/src/by_hand/goals.rs` state its conditions. They use
//!   `verdi-logic/src/translate/ghost.rs`, `verdi-logic/src/translate/loops.rs` and
//!   `verdi-logic/src/translate/contracts.rs`.
//! - `verdi-logic/src/by_hand/search.rs` and `verdi-logic/src/by_hand/hints.rs` decide how solvers are asked.
//!   They only select among facts.
//! - `verdi-driver/src/prove/by_hand.rs` reports the result.
//!
//! The library's proofs are in `stdlib/proofs/`.

use crate::check::Checker;
use crate::check::body::summaries::BodyId;
use crate::check::body::{BodyChecker, Context, Env};
use crate::check::resolve::collect::no_code;
use crate::check::resolve::owner::Owner;
use crate::check::resolve::suggest::did_you_mean;
use crate::editor::Names;
use crate::hir::{Code, NetVar, Proof, ProofClaim, PropertyRef, Ty};
use smol_str::{SmolStr, format_smolstr};
use std::collections::BTreeSet;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast::{self, NodeItem, ProofItem};

/// What the checker knows of proofs.
#[derive(Default)]
pub(crate) struct Proofs<'a> {
    /// Whether this is the run that checks them.
    pub(crate) are_checked: bool,
    /// The places of their declarations and statements.
    pub(crate) text: Vec<Span>,
    /// Each with its module.
    pub(crate) declared: Vec<(usize, &'a ast::ProofDecl)>,
    /// Those whose subject is known.
    resolved: Vec<(usize, Owner, &'a ast::ProofDecl)>,
    pub(crate) anchors: Vec<Anchor<'a>>,
    /// The names in all lists of `uses`, each with the lemma that has it.
    pub(crate) used: Vec<(Owner, ast::Name, Option<SmolStr>)>,
}

/// An annotation, and the statements that it fits.
pub(crate) struct Anchor<'a> {
    pub(crate) module: usize,
    pub(crate) decl: &'a ast::Annotation,
    /// The handlers and procs in which they are looked for.
    pub(crate) bodies: Vec<Span>,
    pub(crate) found: BTreeSet<Span>,
}

/// The name of a proof's ghost state in HIR.
pub(crate) fn state_name(name: &str) -> SmolStr {
    format_smolstr!("ghost {name}")
}

pub(crate) fn contains(outer: Span, inner: Span) -> bool {
    outer.file == inner.file && outer.start <= inner.start && inner.end <= outer.end
}

pub(crate) fn on_one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

impl<'a> Checker<'a> {
    pub(crate) fn proof_mut(&mut self, owner: Owner) -> Option<&mut Proof> {
        Some(self.members_mut(owner)?.proof.get_or_insert_default())
    }

    /// Finds the subjects of the proofs, and gives them the types and functions of these.
    pub(crate) fn collect_proofs(&mut self) {
        for (module, decl) in std::mem::take(&mut self.proofs.declared) {
            let Some(owner) = self.subject_of_proof(module, &decl.subject) else { continue };
            self.proofs.resolved.push((module, owner, decl));
            for item in &decl.items {
                match item {
                    ProofItem::Type(decl) => self.collect_owned_type(module, owner, decl),
                    ProofItem::Fn(decl) => self.collect_owned_fn(module, owner, decl),
                    ProofItem::Annotation(decl) => {
                        let bodies = self.bodies_within(owner, decl.within.as_ref().map_or("", |it| &it.0));
                        self.proofs.anchors.push(Anchor { module, decl, bodies, found: BTreeSet::new() });
                    }
                    _ => {}
                }
            }
        }
    }

    fn subject_of_proof(&mut self, module: usize, name: &ast::Name) -> Option<Owner> {
        let has_members = |owner: &Owner| self.members(*owner).is_some_and(|it| !it.kinds.is_empty());
        let known: Vec<(&SmolStr, Owner)> = self
            .visible(module)
            .flat_map(|scope| {
                let systems = scope.systems.iter().map(|(name, id)| (name, Owner::System(*id)));
                systems.chain(scope.transformers.iter().map(|(name, id)| (name, Owner::Transformer(*id))))
            })
            .collect();
        let report = match known.iter().find(|it| *it.0 == name.text).map(|it| it.1) {
            Some(owner) if has_members(&owner) => {
                self.refer(name.span, self.owner_span(owner));
                return Some(owner);
            }
            Some(_) => {
                Diagnostic::error(codes::V0418, name.span, format!("`{}` declares no nodes", name.text))
                    .note("write the proof for the system or transformer that declares the nodes")
            }
            None => {
                let message = format!("there is no system or transformer `{}`", name.text);
                let report = Diagnostic::error(codes::V0418, name.span, message)
                    .note("if it is in another file, import it: `use \"other.verdi\".{Name}`");
                did_you_mean(report, name.span, &name.text, known.iter().map(|it| it.0.as_str()))
            }
        };
        self.report(report);
        None
    }

    /// The handlers and procs whose text has this beginning.
    fn bodies_within(&self, owner: Owner, beginning: &str) -> Vec<Span> {
        let nodes = self.declared.nodes.values().filter(|node| node.owner == owner);
        let bodies = nodes.flat_map(|node| &node.decl.items).filter_map(|item| match item {
            NodeItem::Handler(handler) => Some(handler.span),
            NodeItem::Proc(proc) => Some(proc.span),
            _ => None,
        });
        bodies.filter(|span| self.text_of(*span).starts_with(&on_one_line(beginning))).collect()
    }

    /// Declares ghost state, before any body reads it.
    pub(crate) fn proof_state(&mut self) {
        for (module, owner, decl) in self.proofs.resolved.clone() {
            self.proof_mut(owner);
            for item in &decl.items {
                if let ProofItem::Node(kind, items) = item {
                    self.proof_fields(module, owner, kind, items);
                }
                let ProofItem::State(state) = item else { continue };
                self.capital(&state.name, "field", false);
                let env = Env::new(module, owner, Context::Const);
                let (name, ty) = (state_name(&state.name.text), self.state_field(&env.types(), state).ty);
                let what = format!("the initial value of `{}`", state.name.text);
                let init = state.init.as_ref().map_or_else(no_code, |e| self.const_code(env, e, &ty, &what));
                let known = self.ghost_state(owner, &state.name.text).map(|it| it.span);
                if self.is_new(known, &state.name, "field")
                    && let Some(proof) = self.proof_mut(owner)
                {
                    proof.state.push(NetVar { name, span: state.name.span, ty, init });
                }
            }
        }
    }

    fn proof_fields(&mut self, module: usize, owner: Owner, name: &ast::Name, items: &'a [NodeItem]) {
        let Some(kind) = self.owner(owner).and_then(|scope| scope.kinds.get(&name.text).copied()) else {
            let message = format!("the system has no kind of node `{}`", name.text);
            return self.report(Diagnostic::error(codes::V0418, name.span, message));
        };
        for item in items {
            let NodeItem::State(state @ ast::StateDecl { durability: ast::Durability::Ghost, .. }) = item
            else {
                return self.report(Diagnostic::error(
                    codes::V0418,
                    name.span,
                    "a proof can only add `ghost state` to a node",
                ));
            };
            self.capital(&state.name, "field", false);
            let env = Env::new(module, owner, Context::Const).at_kind(kind);
            let mut field = self.state_field(&env.types(), state);
            if let Some(init) = &state.init {
                field.init =
                    self.const_code(env, init, &field.ty, &format!("the initial value of `{}`", field.name));
            }
            let mut fields = self.members(owner).into_iter().flat_map(|it| it.kinds[kind].fields.values());
            let known = fields.find(|it| it.name == field.name).map(|it| it.span);
            if self.is_new(known, &state.name, "field")
                && let Some(members) = self.members_mut(owner)
            {
                members.kinds[kind].fields.push(field);
            }
        }
    }

    pub(crate) fn is_in_proof(&self, place: Span) -> bool {
        self.proofs.text.iter().any(|text| contains(*text, place))
    }

    pub(crate) fn ghost_state(&self, owner: Owner, name: &str) -> Option<&NetVar> {
        let proof = self.members(owner)?.proof.as_ref()?;
        proof.state.iter().find(|it| it.name == state_name(name))
    }

    /// Checks the rest of all proofs, after the properties of their systems.
    pub(crate) fn proof_claims(&mut self) {
        let mut left_out = Vec::new();
        for (module, owner, decl) in self.proofs.resolved.clone() {
            let always = self.uses_of(owner, &decl.uses, None);
            self.proof_mut(owner).into_iter().for_each(|proof| proof.always_used.extend_from_slice(&always));
            for item in &decl.items {
                match item {
                    ProofItem::Claim(claim) => self.proof_claim(module, owner, claim),
                    ProofItem::Requires(e) => {
                        let env = Env::new(module, owner, Context::Requirement);
                        let code = self.const_code(env, e, &Ty::Bool, "a requirement");
                        self.proof_mut(owner).into_iter().for_each(|it| it.requires.push(code.clone()));
                    }
                    ProofItem::Without(names) => {
                        names.iter().for_each(|name| self.leave_out(owner, name));
                        left_out.extend(names.iter().map(|name| (owner, name.text.clone())));
                    }
                    _ => {}
                }
            }
        }
        for owner in self.owners.keys().copied().collect::<Vec<_>>() {
            let others = self.invariants_of(owner).into_iter();
            let others = others.filter(|it| !left_out.contains(&(owner, it.name.clone())));
            let Some(proof) = self.members_mut(owner).and_then(|it| it.proof.as_mut()) else { continue };
            let others: Vec<_> =
                others.filter(|it| proof.claims.iter().all(|own| own.name != it.name)).collect();
            proof.claims.extend(others);
        }
        self.check_uses();
        self.check_anchors();
    }

    fn invariants_of(&self, owner: Owner) -> Vec<ProofClaim> {
        let Some(members) = self.members(owner) else { return Vec::new() };
        // The monitors of a transformer see events of its subject.
        let is_provable =
            |it: &PropertyRef| matches!(owner, Owner::System(_)) || !matches!(it, PropertyRef::Monitor(_));
        let claims = members.safety_properties().filter(|it| is_provable(&it.1)).filter_map(
            |(name, property, code)| {
                let (name, span, code) = (name.clone(), members.property_span(&property)?, code.clone());
                Some(ProofClaim { name, span, is_lemma: false, is_of_system: true, code })
            },
        );
        claims.collect()
    }

    fn leave_out(&mut self, owner: Owner, name: &ast::Name) {
        let invariants = self.invariants_of(owner).into_iter().map(|it| (it.name, it.span, None));
        let inputs = self.members(owner).into_iter().flat_map(|members| (0..).zip(&members.inputs));
        let known: Vec<_> =
            invariants.chain(inputs.map(|(at, it)| (it.name.clone(), it.span, Some(at)))).collect();
        if known.iter().all(|it| it.0 != name.text) {
            let message = format!("the system has no invariant or input `{}`", name.text);
            let report = Diagnostic::error(codes::V0418, name.span, message);
            self.report(did_you_mean(report, name.span, &name.text, known.iter().map(|it| it.0.as_str())));
        }
        for (_, span, input) in known.into_iter().filter(|it| it.0 == name.text) {
            self.refer(name.span, span);
            self.proof_mut(owner).into_iter().for_each(|proof| proof.without.extend(input));
        }
    }

    fn proof_claim(&mut self, module: usize, owner: Owner, decl: &'a ast::ClaimDecl) {
        let (name, declared) = (&decl.name, self.invariants_of(owner));
        let of_system = declared.iter().find(|it| it.name == name.text);
        if of_system.is_none() {
            self.capital(name, "property", false);
        }
        let code = match (&decl.body, of_system) {
            (Some(body), _) => {
                self.is_new(of_system.map(|it| it.span), name, "property");
                self.claim_code(module, owner, decl, body)
            }
            (None, Some(invariant)) => {
                self.refer(name.span, invariant.span);
                invariant.code.clone()
            }
            (None, None) => {
                let message = format!("the system has no invariant `{}`", name.text);
                let report = Diagnostic::error(codes::V0418, name.span, message)
                    .note("a new claim needs a `:` and a condition");
                let names = declared.iter().map(|it| it.name.as_str());
                return self.report(did_you_mean(report, name.span, &name.text, names));
            }
        };
        let uses = self.uses_of(owner, &decl.uses, decl.is_lemma.then_some(&name.text));
        let claims = self.proof_mut(owner).map(|proof| &proof.claims[..]).unwrap_or_default();
        let known = claims.iter().find(|it| it.name == name.text).map(|it| it.span);
        if self.is_new(known, name, "property")
            && let Some(proof) = self.proof_mut(owner)
        {
            proof.uses.insert(name.span, uses);
            let (is_lemma, is_of_system) = (decl.is_lemma, decl.body.is_none());
            proof.claims.push(ProofClaim {
                name: name.text.clone(),
                span: name.span,
                is_lemma,
                is_of_system,
                code,
            });
        }
    }

    fn claim_code(&mut self, module: usize, owner: Owner, decl: &ast::ClaimDecl, e: &ast::Expr) -> Code {
        let env = Env { reads_monitors: true, ..Env::new(module, owner, Context::World) };
        let mut body = BodyChecker::new(self, env);
        let mut params = Vec::new();
        for param in &decl.params {
            let ty =
                param.ty.as_ref().map_or(Ty::Error, |ty| body.checker.resolve_type(&body.env.types(), ty));
            if !params.is_empty() || !decl.is_lemma || !matches!(ty, Ty::Int | Ty::Error) {
                let message = "only a lemma can have a parameter: a single int, for a proof by induction";
                body.report(
                    Diagnostic::error(codes::V0418, param.name.span, message)
                        .note("write `forall` for other values"),
                );
            }
            params.push(body.declare_param(&param.name.text, param.name.span, ty));
        }
        let expr = body.check_cond(e, format_args!("the claim `{}`", decl.name.text));
        body.finish(BodyId::Other(Context::World.class()), params, expr)
    }

    /// The names of a list of `uses`. They are checked when all claims are known.
    pub(crate) fn uses_of(
        &mut self,
        owner: Owner,
        names: &[ast::Name],
        lemma: Option<&SmolStr>,
    ) -> Vec<SmolStr> {
        self.proofs.used.extend(names.iter().map(|name| (owner, name.clone(), lemma.cloned())));
        names.iter().map(|name| name.text.clone()).collect()
    }

    fn check_uses(&mut self) {
        for (owner, name, lemma) in std::mem::take(&mut self.proofs.used) {
            let claims = self.proof_mut(owner).map(|proof| &proof.claims[..]).unwrap_or_default();
            let position = |name: &SmolStr| claims.iter().position(|it| it.name == *name);
            let report = match (position(&name.text), lemma.as_ref().and_then(position)) {
                (Some(used), Some(own)) if claims[used].is_lemma && used >= own => {
                    Diagnostic::error(codes::V0418, name.span, "a lemma can only use the lemmas before it")
                        .also(claims[used].span, "this is not one of them")
                }
                (Some(used), _) => {
                    let declaration = claims[used].span;
                    self.refer(name.span, declaration);
                    continue;
                }
                (None, _) => {
                    let message = format!("this proof has no invariant or lemma `{}`", name.text);
                    let report = Diagnostic::error(codes::V0418, name.span, message);
                    did_you_mean(report, name.span, &name.text, claims.iter().map(|it| it.name.as_str()))
                }
            };
            self.report(report);
        }
    }

    fn check_anchors(&mut self) {
        for Anchor { decl, bodies, found, .. } in std::mem::take(&mut self.proofs.anchors) {
            let error = |span, message: &str| Diagnostic::error(codes::V0418, span, message);
            let report = match (&decl.within, found.len()) {
                (_, 1) => continue,
                (Some((_, span)), _) if bodies.is_empty() => error(*span, "no handler or proc begins with this text")
                    .note("write the beginning of its text, such as \"on message Vote\" or \"proc lead\""),
                (_, 0) if decl.position == ast::Position::Proc => error(decl.statement.1, "no proc begins with this text")
                    .note("write the beginning of its text after `proc`, such as \"lead\" or \"answer(\""),
                (_, 0) => error(decl.statement.1, "no statement begins with this text")
                    .note("write the beginning of its text, as it appears in a handler or proc"),
                _ if decl.position == ast::Position::Proc => found
                    .iter()
                    .take(2)
                    .fold(error(decl.statement.1, "several procs begin with this text"), |report, span| {
                        report.also(*span, "this is one")
                    })
                    .note("write more of its text, such as the `(` after its name"),
                _ => found
                    .iter()
                    .take(2)
                    .fold(error(decl.statement.1, "several statements begin with this text"), |report, span| {
                        report.also(*span, "this is one")
                    })
                    .note("write more of its text, or add where it is: `in \"on message Vote\"`, `in \"proc lead\"`"),
            };
            self.report(report);
        }
    }

    /// Reports names outside proofs that mean something else than they do without them.
    pub(crate) fn hidden_names(&mut self, with_proofs: &Names, without: &Names) {
        for found @ (place, declaration) in &with_proofs.uses {
            if !self.is_in_proof(*place) && without.uses.binary_search(found).is_err() {
                let message = format!(
                    "a proof declares `{}`, which shadows a name that the system uses",
                    self.text_of(*place)
                );
                let report =
                    Diagnostic::error(codes::V0409, *declaration, message).label("give it another name");
                self.report(report.also(*place, "the system uses the name here"));
            }
        }
    }
}
