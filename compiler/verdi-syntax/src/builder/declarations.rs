//! Declarations.

use smol_str::SmolStr;
use verdi_diagnostics::codes::{V0116, V0117, V0118};
use verdi_diagnostics::{Diagnostic, Span};

use super::{Builder, LiftItem, MonitorItem, capitalised};
use crate::ast::{
    Clauses, Durability, Expr, ExprKind, FieldDecl, Item, LiftDecl, MonitorDecl, Name, NetworkDecl,
    NetworkItem, NetworkUse, Param, PropertyDecl, PropertyKind, StateDecl, SystemBody, SystemDecl,
    SystemItem, TestStepKind, TransformerDecl, Type, TypeKind, VariantDecl,
};
use crate::slips::initial_value;

impl Builder<'_> {
    /// Reports a name that should start with a capital.
    pub(crate) fn capital(&mut self, mut name: Name, what: &str) -> Name {
        if name.text.starts_with(|c: char| !c.is_ascii_uppercase()) {
            let fixed = capitalised(name.text.trim_start_matches('_'));
            let mut error = Diagnostic::error(
                V0116,
                name.span,
                format!("{what}'s name must start with a capital letter"),
            );
            if !fixed.is_empty() {
                name.text = SmolStr::new(&fixed);
                error = error.fix(format!("write `{fixed}`"), name.span, fixed);
            }
            self.report(error);
        }
        name
    }

    fn lower_case(&mut self, name: &Name, what: &str) {
        if name.text.starts_with(|c: char| c.is_ascii_uppercase()) {
            let mut fixed = name.text.to_string();
            fixed[..1].make_ascii_lowercase();
            self.report(
                Diagnostic::error(
                    V0116,
                    name.span,
                    format!("{what}'s name must start with a lower-case letter"),
                )
                .fix(format!("write `{fixed}`"), name.span, fixed),
            );
        }
    }

    pub(crate) fn system(
        &mut self,
        l: u32,
        r: u32,
        (external, name): (bool, Name),
        type_params: Vec<Name>,
        params: Vec<Param>,
        body: SystemBody,
    ) -> Item {
        let name = self.capital(name, "a system");
        let params = self.typed_params(params);
        let (span, doc) = (self.span(l, r), self.doc(l));
        Item::System(SystemDecl { span, doc, external, is_node: false, name, type_params, params, body })
    }

    /// A `node` at the top of a file.
    pub(crate) fn library_node(
        &mut self,
        l: u32,
        r: u32,
        name: Name,
        type_params: Vec<Name>,
        params: Vec<Param>,
        items: Vec<crate::ast::NodeItem>,
    ) -> Item {
        let (span, doc, name) = (self.span(l, r), self.doc(l), self.capital(name, "a node kind"));
        let params = self.typed_params(params);
        let head = crate::ast::NodeHead::Kind(name.clone(), None);
        let node = crate::ast::NodeDecl { span, doc: doc.clone(), head, items, instance: None };
        let body = SystemBody::Members(vec![SystemItem::Node(node)]);
        Item::System(SystemDecl {
            span,
            doc,
            external: false,
            is_node: true,
            name,
            type_params,
            params,
            body,
        })
    }

    pub(crate) fn network(
        &mut self,
        l: u32,
        r: u32,
        name: Name,
        params: Vec<Param>,
        extends: Option<NetworkUse>,
        items: Vec<NetworkItem>,
    ) -> Item {
        self.lower_case(&name, "a network");
        let params = self.typed_params(params);
        Item::Network(NetworkDecl { span: self.span(l, r), doc: self.doc(l), name, params, extends, items })
    }

    pub(crate) fn transformer(
        &mut self,
        l: u32,
        r: u32,
        name: Name,
        params: Vec<Param>,
        claim: Option<(Name, Name)>,
        items: Vec<SystemItem>,
    ) -> Item {
        self.lower_case(&name, "a transformer");
        let span = self.span(l, r);
        let mut params = params.into_iter();
        let subject = match params.next() {
            Some(Param {
                name,
                ty: Some(Type { kind: TypeKind::Named(kind, args), .. }),
                default: None,
                ..
            }) if args.is_empty() => (name, kind),
            first => {
                let at = first.as_ref().map_or(name.span, |p| p.span);
                self.report(
                    Diagnostic::error(
                        V0117,
                        at,
                        format!("`{}` does not name the system that it transforms", name.text),
                    )
                    .label("the first parameter must be the subject")
                    .note(
                        "write `S: system` for any system, or `S: machine` for a machine that it replicates",
                    ),
                );
                return Item::Error(span);
            }
        };
        let params = self.typed_params(params.collect());
        let (from, to) = claim.unzip();
        Item::Transformer(TransformerDecl { span, doc: self.doc(l), name, subject, params, from, to, items })
    }

    pub(crate) fn param(
        &mut self,
        l: u32,
        r: u32,
        name: Name,
        ty: Option<Type>,
        default: Option<Expr>,
    ) -> Param {
        Param { span: self.span(l, r), name, ty, default }
    }

    /// Reports parameters without types.
    pub(crate) fn typed_params(&mut self, params: Vec<Param>) -> Vec<Param> {
        for param in params.iter().filter(|param| param.ty.is_none()) {
            let message = format!("parameter `{}` has no type", param.name.text);
            self.report(
                Diagnostic::error(V0117, param.name.span, message)
                    .label(format!("write `{}: int`, or whatever its type is", param.name.text)),
            );
        }
        params
    }

    pub(crate) fn variant(&mut self, l: u32, r: u32, name: Name, fields: Vec<FieldDecl>) -> VariantDecl {
        VariantDecl {
            span: self.span(l, r),
            doc: self.line_doc(l),
            name: self.capital(name, "a constructor"),
            fields,
        }
    }

    pub(crate) fn state(
        &mut self,
        l: u32,
        r: u32,
        durability: Durability,
        name: Name,
        ty: Option<Type>,
        init: Option<Expr>,
    ) -> StateDecl {
        let example = format!("write `{}: int = 0`, or whatever its type and initial value are", name.text);
        let after = name.span.after();
        let error = |what: &str| {
            let message = format!("field `{}` has no {what}", name.text);
            Diagnostic::error(V0117, name.span, message)
        };
        match (&ty, &init) {
            (None, Some(init)) => {
                let error = error("type");
                self.report(match literal_type(init) {
                    Some(ty) => error.fix(format!("write `{}: {ty}`", name.text), after, format!(": {ty}")),
                    None => error.label(example),
                });
            }
            (None, None) => self.report(error("type").label(example)),
            (Some(ty), None) => {
                let error = error("initial value");
                let value = match &ty.kind {
                    TypeKind::Named(name, _) => initial_value(&name.text),
                    _ => None,
                };
                self.report(match value {
                    Some(value) => {
                        error.fix(format!("write `= {value}`"), ty.span.after(), format!(" = {value}"))
                    }
                    None => error.label(example),
                });
            }
            (Some(_), Some(_)) => {}
        }
        StateDecl { span: self.span(l, r), doc: self.doc(l), durability, name, ty, init, is_chosen: false }
    }

    pub(crate) fn property(
        &mut self,
        l: u32,
        r: u32,
        (name, cases): (Name, Option<Clauses>),
        kind: PropertyKind,
    ) -> SystemItem {
        SystemItem::Property(PropertyDecl { span: self.span(l, r), doc: self.doc(l), name, cases, kind })
    }

    pub(crate) fn monitor(&mut self, l: u32, r: u32, name: Name, items: Vec<MonitorItem>) -> SystemItem {
        let mut monitor = MonitorDecl {
            span: self.span(l, r),
            doc: self.doc(l),
            name,
            state: Vec::new(),
            handlers: Vec::new(),
        };
        for item in items {
            match item {
                MonitorItem::State(state) => monitor.state.push(state),
                MonitorItem::Handler(handler) => monitor.handlers.push(handler),
                MonitorItem::Error => {}
            }
        }
        SystemItem::Monitor(monitor)
    }

    pub(crate) fn lift(&mut self, l: u32, r: u32, items: Vec<LiftItem>) -> SystemItem {
        let mut lift = LiftDecl { span: self.span(l, r), states: Vec::new(), packets: None };
        let mut first: Option<Span> = None;
        for item in items {
            match item {
                LiftItem::State(binder, value) => lift.states.push((binder, value)),
                LiftItem::Packets(at, value) => {
                    if let Some(first) = first {
                        self.report(
                            Diagnostic::error(V0118, at, "this `lift` defines `packets` twice")
                                .also(first, "first defined here"),
                        );
                    }
                    first = Some(at);
                    lift.packets = Some(value);
                }
                LiftItem::Error => {}
            }
        }
        SystemItem::Lift(lift)
    }

    /// `cut(a, b)` has two arguments, like a call. `cut (a, b), c` has a pair and another argument.
    pub(crate) fn rule_step(&mut self, rule: Name, mut args: Vec<Expr>) -> TestStepKind {
        if let [Expr { span, kind: ExprKind::Tuple(parts), .. }] = args.as_mut_slice()
            && span.start == rule.span.end
        {
            args = std::mem::take(parts);
        }
        TestStepKind::Rule { rule, args }
    }
}

/// The type of a literal.
fn literal_type(e: &Expr) -> Option<&'static str> {
    match e.kind {
        ExprKind::Int(_) => Some("int"),
        ExprKind::Bool(_) => Some("bool"),
        ExprKind::Str(_) => Some("string"),
        _ => None,
    }
}
