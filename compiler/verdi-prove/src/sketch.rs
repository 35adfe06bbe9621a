//! An incomplete proof by hand as an ordinary system, for which invariants and counterexamples are searched.
//!
//! Claims become invariants of the system, and global ghost state becomes variables of the network. Each
//! open `assert`, `keeps` or `requires` becomes the invariant that a flag is never cleared.
//!
//! This system is the *sketch* of the proof, and `verdi-logic/src/translate/sketch.rs` translates it. A
//! search of the sketch only proposes invariants. `verdi-driver/src/prove/by_hand/completion.rs` checks what
//! it finds.

use crate::arguments::constant;
use smol_str::{SmolStr, format_smolstr};
use verdi_core::{ColdSort, FileId, HIDDEN, Span};
use verdi_hir::hir::{
    Code, Expr, ExprKind, NetVar, NetworkId, Program, Proof, ProofClaim, Property, PropertyKind, SystemId, Ty,
};
use verdi_logic::{Finding, Gap};

/// What is left to prove of a proof by hand.
#[derive(Debug)]
pub struct Sketch {
    /// See [`Self::is_exact`].
    is_exact: bool,
    /// The names of the claims to prove.
    goals: Vec<SmolStr>,
    /// The names of the claims that are proved, and of the lemmas that follow from other claims.
    assumed: Vec<SmolStr>,
    /// The name of the flag of each open assertion, and the place of the assertion.
    flags: Vec<(SmolStr, Span)>,
}

impl Sketch {
    /// The sketch of a proof that was checked. `None` if it is complete, apart from invariants of the system
    /// that are not `wanted`.
    pub fn of(proof: &Proof, findings: &[Finding], wanted: &dyn Fn(&str) -> bool) -> Option<Self> {
        let (of_claims, of_assertions) = findings.split_at_checked(proof.claims.len())?;
        let claims = || proof.claims.iter().zip(of_claims);
        let is_wanted = |claim: &ProofClaim| !claim.is_of_system || wanted(&claim.name);
        let gaps = Vec::from_iter(claims().filter(|it| is_wanted(it.0)).filter_map(|it| it.1.gap.as_ref()));
        if gaps.is_empty() {
            return None;
        }

        let is_exact = has_only_invariants(proof);
        let mut goals = Vec::new();
        let mut assumed = Vec::new();
        for (at, (claim, finding)) in claims().enumerate() {
            if !is_exact && (finding.gap.is_none() || claim.is_lemma && !finding.is_undecided()) {
                assumed.push(claim.name.clone());
            } else if is_wanted(claim) || !is_exact && gaps.contains(&&Gap::RestsOn(at)) {
                goals.push(claim.name.clone());
            }
        }

        let open = of_assertions.iter().filter(|it| it.is_undecided()).enumerate();
        let flags = open.map(|(at, it)| (format_smolstr!("assertion{HIDDEN}{at}"), it.span)).collect();
        Some(Self { is_exact, goals, assumed, flags })
    }

    /// Whether the proof has only what the system could declare itself: invariants and requirements. Then
    /// nothing is assumed, so an induction proves its claims. Otherwise the induction only proposes.
    pub fn is_exact(&self) -> bool {
        self.is_exact
    }

    /// Whether the invariant of this name is to be proved.
    pub fn wants(&self, name: &str) -> bool {
        self.goals.iter().chain(self.flags.iter().map(|it| &it.0)).any(|it| it == name)
    }

    /// Replaces the proof of a system. The claims in the `last` file become the last invariants.
    pub fn apply(&self, mut program: Program, system: SystemId, network: NetworkId, last: FileId) -> Program {
        let system = &mut *program.systems[system];
        let mut proof = system.members.proof.take().unwrap_or_default();
        let vars = &mut program.networks[network].vars;
        vars.append(&mut proof.state);

        let mut added = Vec::new();
        for (name, span) in &self.flags {
            let code = |kind| constant(Expr { span: *span, ty: Ty::Bool, kind });
            vars.push(NetVar {
                name: name.clone(),
                span: *span,
                ty: Ty::Bool,
                init: code(ExprKind::Bool(true)),
            });
            added.push(invariant(name, *span, code(ExprKind::NetVar(name.clone()))));
        }
        // No run can evaluate a lemma for all values of its parameter.
        let mut own =
            Vec::from_iter(proof.claims.iter().filter(|it| !it.is_of_system && it.code.params.is_empty()));
        own.cold_sort_by_key(|it| it.span.file == last);
        added.extend(own.into_iter().map(|it| invariant(&it.name, it.span, it.code.clone())));

        // Runs rewrite the waits again, from the members as they are written.
        let requires = std::mem::take(&mut proof.requires);
        for members in system.written.iter_mut().map(|it| &mut it.members).chain([&mut system.members]) {
            members
                .properties
                .retain(|it| proof.claims.iter().any(|claim| claim.is_of_system && claim.name == it.name));
            members.properties.extend_from_slice(&added);
            members.requires.extend_from_slice(&requires);
        }

        proof.claims.retain(|it| self.assumed.contains(&it.name));
        proof.is_sketch = true;
        system.members.proof = (!self.is_exact).then_some(proof);
        program
    }
}

fn has_only_invariants(proof: &Proof) -> bool {
    let Proof { state, without, claims, annotations, .. } = proof;
    state.is_empty()
        && without.is_empty()
        && claims.iter().all(|it| !it.is_lemma)
        && annotations.statements.values().all(Vec::is_empty)
        && annotations.loops.is_empty()
        && annotations.contracts.is_empty()
}

fn invariant(name: &SmolStr, span: Span, code: Code) -> Property {
    let kind = PropertyKind::Invariant { inductive: false, code };
    Property { name: name.clone(), span, doc: String::new(), kind }
}
