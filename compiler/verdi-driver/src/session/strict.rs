//! A copy of a session in which the services are `strict`, unless their instances say otherwise.

use super::Session;
use verdi_diagnostics::Span;
use verdi_hir::hir;
use verdi_hir::known::services::STRICT;
use verdi_syntax::ast::{self, Item, SystemBody, SystemDecl, SystemItem};

/// A session whose services were made strict.
#[derive(Clone)]
pub(crate) struct StrictSession {
    pub(crate) session: Session,
    /// The instances that have got the argument.
    instances: Vec<Span>,
}

/// A check of such a session.
pub(crate) struct StrictCheck<'s> {
    pub(crate) session: &'s Session,
    pub(crate) check: &'s hir::Check,
    /// The name of each instance in its system that has got the argument, and where it is declared.
    pub(crate) services: Vec<(&'s str, Span)>,
}

impl Session {
    /// A check with strict services. `None` if its system has no service that could be stricter.
    pub(crate) fn with_strict_services(&self, check: &hir::Check) -> Option<StrictCheck<'_>> {
        let StrictSession { session, instances } =
            self.strict.get_or_init(|| self.strict_copy()).as_deref()?;
        let check = session.same_check(check)?;

        let systems = &session.program.systems;
        let layers = std::iter::successors(session.program.system_of(&check.subject), |it| {
            Some(systems[*it].transformed?.1)
        });
        let kinds =
            systems[layers.last()?].members.kinds.values().filter(|kind| instances.contains(&kind.span));
        let services = Vec::from_iter(kinds.map(|kind| (kind.name.as_str(), kind.span)));
        (!services.is_empty()).then_some(StrictCheck { session, check, services })
    }

    fn strict_copy(&self) -> Option<Box<StrictSession>> {
        // Most programs have no service, and copying a session takes a while.
        self.program.systems.values().find(|node| self.position_of_strict(node).is_some())?;
        let mut session = self.parsed_copy();
        session.diagnostics.clear();

        let mut instances = Vec::new();
        for unit in &mut session.units {
            for item in &mut unit.module.items {
                let Item::System(SystemDecl { body: SystemBody::Members(members), .. }) = item else {
                    continue;
                };
                for member in members {
                    let SystemItem::Node(ast::NodeDecl {
                        head: ast::NodeHead::Kind(name, _),
                        instance: Some(instance),
                        ..
                    }) = member
                    else {
                        continue;
                    };
                    if self.may_be_stricter(instance) {
                        instance.args.push(strict_argument(instance.name.span));
                        instances.push(name.span);
                    }
                }
            }
        }

        let session = (!instances.is_empty()).then(|| session.analysed()).filter(|it| !it.has_errors())?;
        Some(Box::new(StrictSession { session, instances }))
    }

    /// Whether an instance is of a service that has the parameter, and has no argument for it.
    fn may_be_stricter(&self, instance: &ast::Instance) -> bool {
        let mut nodes =
            self.program.systems.values().filter(|node| node.is_node && node.name == instance.name.text);
        let Some(position) = nodes.next_back().and_then(|node| self.position_of_strict(node)) else {
            return false;
        };
        let gives_it =
            |(at, arg): (usize, &ast::Arg)| arg.label.as_ref().map_or(at == position, |it| it.text == STRICT);
        !instance.args.iter().enumerate().any(gives_it)
    }

    /// The position of the parameter, if this is a service of the library that has it.
    fn position_of_strict(&self, node: &hir::System) -> Option<usize> {
        let is_service = node.is_node && self.program.library_files.contains(&node.span.file);
        node.params.iter().position(|param| is_service && param.name == STRICT)
    }
}

fn strict_argument(span: Span) -> ast::Arg {
    let value = ast::Expr { span, depth: 1, kind: ast::ExprKind::Bool(true) };
    ast::Arg { span, label: Some(ast::Name { text: STRICT.into(), span }), spread: false, value }
}
