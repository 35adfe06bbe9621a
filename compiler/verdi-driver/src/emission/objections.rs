//! The reasons for which `verdic emit` writes no crate, although it could.

use super::{applied, broken_variant, heading, unchecked_faults};
use crate::session::{Overrides, Session};
use verdi_diagnostics::{Diagnostic, Severity, Span, codes};
use verdi_hir::hir::{Check, ExprKind, Kind, System, Transformer, WaitFor};
use verdi_hir::known;
use verdi_hir::visit::{TreeNode, preorder};

/// The transformers of the library that assume that no node ever stops: what a restart then does, and the
/// remedy.
const FORGETFUL: [(&str, &str, &str); 4] = [
    (known::RELIABLE, "messages are then lost, or dropped as duplicates", "write `reliable_durable` instead"),
    (known::SEQ_NUM, "messages are then dropped, or delivered twice", "write `reliable_durable` instead"),
    (
        known::IN_ORDER,
        "messages are then never delivered",
        "put `logged` around it, as in `reliable_durable(logged(in_order(S)))`",
    ),
    (
        known::PRIMARY_BACKUP,
        "the state of the machine is then lost",
        "write `primary_backup_durable` instead",
    ),
];

/// The transformers of the library that leave a lost packet lost. Any other may resend it.
const NOT_RESENDING: [&str; 3] = [known::LOGGED, known::SEQ_NUM, known::IN_ORDER];

/// What the user has chosen for a deployment.
#[derive(Clone, Copy, Debug)]
pub struct Choices<'a> {
    /// Whether they have named the system. They then accept the faults that it may not tolerate.
    pub is_system_named: bool,
    /// The kinds whose calls their code answers.
    pub extern_kinds: &'a [String],
    /// The kinds that are to run their models.
    pub model_kinds: &'a [String],
}

/// Why the system of a check is not deployed.
#[derive(Clone, Debug)]
pub struct Objections {
    /// There is at least one.
    pub errors: Vec<Diagnostic>,
    /// The systems that the user could name, each after what it is for, as in `to deploy it as it is`.
    pub systems: Vec<(&'static str, String)>,
    /// The library services that are neither extern nor meant as models.
    pub services: Vec<String>,
}

/// `None` if the system of a check may be deployed, or if lowering reports an error in it.
pub fn objections(session: &Session, check: &Check, choices: &Choices<'_>) -> Option<Objections> {
    let deployed = Deployed::of(session, check)?;
    let mut errors = deployed.forgetful_transformers();
    let mut waits = deployed.endless_waits(choices.extern_kinds);
    let can_be_named = errors.is_empty() && waits.iter().all(|wait| !wait.is_extern);
    waits.retain(|wait| wait.is_extern || !choices.is_system_named);

    let doubts = if choices.is_system_named { Vec::new() } else { doubts(session, check) };
    // A system that is in doubt needs more than a `within`, and the transformers make that needless.
    if doubts.is_empty() || !can_be_named {
        errors.extend(waits.iter().map(EndlessWait::error));
    }
    errors.extend(doubts);

    let modelled = deployed.modelled_services(choices);
    let services = Vec::from_iter(modelled.iter().map(|kind| kind.name.to_string()));
    let can_be_named = can_be_named && deployed.endless_waits(&services).iter().all(|wait| !wait.is_extern);

    let mut systems = Vec::new();
    if !errors.is_empty() && !choices.is_system_named {
        let checked = checked_system(session, check);
        let durable = deployed.durable().filter(|it| Some(it) != checked.as_ref());
        systems.extend(checked.map(|it| ("to deploy a system that a check covers", it)));
        systems.extend(durable.map(|it| ("to deploy it with stored state and resent packets", it)));
        systems.extend(can_be_named.then(|| ("to deploy it as it is", check.subject_text.to_string())));
    }

    errors.extend(modelled.into_iter().map(only_a_model));
    (!errors.is_empty()).then_some(Objections { errors, systems, services })
}

fn only_a_model(Kind { name, span, .. }: &Kind) -> Diagnostic {
    Diagnostic::error(codes::V0769, *span, format!("`{name}` is only a model of a service"))
        .note(format!("to call the real service from your own code, add `--extern {name}`"))
        .note(format!("to run the model, which connects to nothing, add `--model {name}`"))
}

/// An error if the file says that the system of a check is broken, and one if no check covers its faults.
fn doubts(session: &Session, check: &Check) -> Vec<Diagnostic> {
    let unchecked = unchecked_faults(session, check).map(|it| Diagnostic { severity: Severity::Error, ..it });
    broken_variant(session, check).into_iter().chain(unchecked).collect()
}

/// Another form of the system of a check that is in no doubt.
fn checked_system(session: &Session, check: &Check) -> Option<String> {
    let mut others = session.related_checks(check).into_iter().map(|(_, other)| other);
    let found = others.find(|other| {
        other.subject_text != check.subject_text
            && Deployed::of(session, other).is_some_and(|it| it.forgetful_transformers().is_empty())
            && doubts(session, other).is_empty()
    });
    found.map(|other| other.subject_text.to_string())
}

/// The system of a check, in its layers.
struct Deployed<'a> {
    session: &'a Session,
    check: &'a Check,
    /// From the outermost one.
    transformers: Vec<&'a Transformer>,
    innermost: &'a System,
}

impl<'a> Deployed<'a> {
    fn of(session: &'a Session, check: &'a Check) -> Option<Self> {
        let program = &session.program;
        let mut innermost =
            &program.systems[applied(session, &check.subject, &check.subject_text).ok()?.system];
        let mut transformers = Vec::new();
        while let Some((transformer, subject)) = innermost.transformed {
            transformers.push(&program.transformers[transformer]);
            innermost = &program.systems[subject];
        }
        Some(Self { session, check, transformers, innermost })
    }

    /// Whether a transformer is the one of the library with a name.
    fn is(&self, transformer: &Transformer, name: &str) -> bool {
        transformer.name == name && self.session.program.library_files.contains(&transformer.span.file)
    }

    /// An error for each transformer that loses its state at a restart.
    fn forgetful_transformers(&self) -> Vec<Diagnostic> {
        let exposed: Vec<_> = self.transformers.iter().take_while(|it| !it.hides_crashes).collect();
        let used = FORGETFUL.iter().filter(|(name, ..)| exposed.iter().any(|it| self.is(it, name)));
        used.map(|(name, harm, remedy)| {
            let message = format!("`{name}` does not survive the restart of a node, even a clean one");
            Diagnostic::error(codes::V0768, heading(self.session, self.check), message)
                .note(*harm)
                .note(*remedy)
        })
        .collect()
    }

    /// The instances of library services about which the user has not decided.
    fn modelled_services(&self, choices: &Choices<'_>) -> Vec<&'a Kind> {
        let members = &self.innermost.members;
        let is_of_service = |span: Span| self.session.files.name(span.file).contains(known::services::FOLDER);

        let mut kinds = Vec::new();
        for (id, kind) in &members.kinds {
            let name = kind.name.as_str();
            let is_decided = choices.extern_kinds.iter().chain(choices.model_kinds).any(|it| it == name);
            if !is_decided && members.calls.iter().any(|call| call.kind == id && is_of_service(call.span)) {
                kinds.push(kind);
            }
        }
        kinds
    }

    /// The waits for an answer that one lost packet blocks forever.
    fn endless_waits(&self, extern_kinds: &[String]) -> Vec<EndlessWait> {
        let may_resend =
            self.transformers.iter().any(|it| !NOT_RESENDING.iter().any(|name| self.is(it, name)));
        let Some(written) = self.innermost.written.as_ref().filter(|_| !may_resend) else {
            return Vec::new();
        };
        let members = &written.members;

        let handlers = members.kinds.values().flat_map(|kind| &kind.handlers).map(|it| &it.code);
        let procs = members.kinds.values().flat_map(|kind| kind.procs.values()).map(|it| &it.code);
        let mut waits = Vec::new();
        for code in members.calls.iter().map(|call| &call.code).chain(handlers).chain(procs) {
            preorder(&code.body, |node| {
                if let TreeNode::Expr(expr) = node
                    && let ExprKind::Wait(wait, _) = &expr.kind
                    && let WaitFor::Answer(call) | WaitFor::Answers(call, _) = wait.until
                    && wait.timeout_us.is_none()
                {
                    let callee = members.kinds[members.calls[call as usize].kind].name.to_string();
                    waits.push(EndlessWait {
                        span: expr.span,
                        is_extern: extern_kinds.contains(&callee),
                        callee,
                    });
                }
            });
        }

        // The instances of a reusable node have the same code.
        waits.sort_by_key(|wait| (wait.span.start, !wait.is_extern));
        waits.dedup_by_key(|wait| wait.span);
        waits
    }

    /// The system inside the transformers that hide all faults of a deployment, if they suit it.
    fn durable(&self) -> Option<String> {
        let is_complete = |it: &&Transformer| it.machine || self.is(it, known::RELIABLE_DURABLE);
        if self.transformers.iter().any(is_complete) || self.innermost.external {
            return None;
        }

        let mut text = self.check.subject_text.to_string();
        if !self.transformers.first().is_some_and(|it| it.hides_crashes) {
            text = format!("{}({text})", known::LOGGED);
        }
        let text = format!("{}({text})", known::RELIABLE_DURABLE);
        let is_valid = !self.session.reload(&Overrides::deployed(Some(&text))).has_errors();
        is_valid.then_some(text)
    }
}

/// An `await` of a call without `within`.
struct EndlessWait {
    span: Span,
    /// The kind that it calls.
    callee: String,
    is_extern: bool,
}

impl EndlessWait {
    fn error(&self) -> Diagnostic {
        let callee = &self.callee;
        let cause = match self.is_extern {
            true => format!("your code for `{callee}` returns an error"),
            false => format!("`{callee}` restarts, or a packet is lost"),
        };
        Diagnostic::error(codes::V0770, self.span, format!("this waits forever if {cause}"))
            .label("nothing repeats this call")
            .note("add a `within` and handle `None`, or deploy `reliable_durable(logged(…))`")
    }
}
