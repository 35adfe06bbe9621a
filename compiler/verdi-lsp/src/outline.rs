//! What a file declares, with the text and documentation of each declaration.

use verdi_diagnostics::Span;
use verdi_syntax::ast::{
    Doc, Event, FieldDecl, FnDecl, Handler, Item, Module, MonitorDecl, Name, NetworkItem, NodeDecl, NodeHead,
    NodeItem, Param, ProcDecl, ProofItem, StateDecl, SystemBody, SystemItem, TypeBody, TypeDecl, VariantDecl,
};

/// What a declaration declares.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "each is the thing of its name")]
pub(crate) enum Kind {
    Type,
    Constructor,
    Field,
    Parameter,
    Function,
    Constant,
    Proc,
    System,
    Transformer,
    Network,
    Rule,
    Node,
    State,
    Message,
    Call,
    Input,
    Output,
    Timer,
    Handler,
    Property,
    Monitor,
    Proof,
    Check,
    Test,
    Program,
}

/// A declaration.
#[derive(Clone, Debug)]
pub(crate) struct Declaration {
    pub(crate) kind: Kind,
    /// Its name as people say it: for a handler, `on message Lock`.
    pub(crate) name: String,
    /// The name in the source; for a handler, everything before its body.
    pub(crate) place: Span,
    /// All of it.
    pub(crate) whole: Span,
    /// Without the body.
    pub(crate) head: Span,
    pub(crate) doc: Doc,
    /// What it contains.
    pub(crate) children: Vec<Declaration>,
}

/// The declarations of a file, in order.
pub(crate) fn outline(module: &Module, text: &str) -> Vec<Declaration> {
    let outline = Outline { text };
    module.items.iter().filter_map(|item| outline.item(item)).collect()
}

struct Outline<'t> {
    text: &'t str,
}

impl Outline<'_> {
    fn named(
        &self,
        kind: Kind,
        name: &Name,
        whole: Span,
        doc: &Doc,
        children: Vec<Declaration>,
    ) -> Declaration {
        let head = self.without_body(whole);
        let name_text = name.text.to_string();
        Declaration { kind, name: name_text, place: name.span, whole, head, doc: doc.clone(), children }
    }

    /// The part of a declaration before its braces, or all of it if it has none.
    fn without_body(&self, whole: Span) -> Span {
        let text = self.text.get(whole.start as usize..whole.end as usize).unwrap_or_default();
        let head = text.find('{').map_or(text, |at| &text[..at]).trim_end();
        Span { end: whole.start + head.len() as u32, ..whole }
    }

    /// Everything from `whole` to a body.
    fn before(&self, whole: Span, body: Span) -> Span {
        let text = self.text.get(whole.start as usize..body.start as usize).unwrap_or_default();
        Span { end: whole.start + text.trim_end().len() as u32, ..whole }
    }

    fn item(&self, item: &Item) -> Option<Declaration> {
        Some(match item {
            Item::Use(_) | Item::Error(_) => return None,
            Item::Type(decl) => self.ty(decl),
            Item::Fn(decl) => self.function(decl),
            Item::Constant(decl) => Declaration {
                head: decl.span,
                ..self.named(Kind::Constant, &decl.name, decl.span, &decl.doc, Vec::new())
            },
            Item::System(decl) => {
                let mut children = self.params(&decl.params);
                if let SystemBody::Members(items) = &decl.body {
                    items.iter().for_each(|item| self.member(item, &mut children));
                }
                self.named(Kind::System, &decl.name, decl.span, &decl.doc, children)
            }
            Item::Transformer(decl) => {
                let mut children = vec![self.plain(Kind::Parameter, &decl.subject.0, decl.subject.0.span)];
                children.extend(self.params(&decl.params));
                decl.items.iter().for_each(|item| self.member(item, &mut children));
                self.named(Kind::Transformer, &decl.name, decl.span, &decl.doc, children)
            }
            Item::Network(decl) => {
                let mut children = self.params(&decl.params);
                children.extend(decl.items.iter().filter_map(|item| self.network_item(item)));
                self.named(Kind::Network, &decl.name, decl.span, &decl.doc, children)
            }
            Item::Proof(decl) => {
                let children = decl.items.iter().filter_map(|item| self.proof_item(item)).collect();
                let name = Name {
                    text: format!("proof {}", decl.subject.text).into(),
                    span: Span { end: decl.subject.span.start, ..decl.span },
                };
                self.named(Kind::Proof, &name, decl.span, &decl.doc, children)
            }
            Item::Check(decl) => {
                let name = Name { text: decl.title.0.clone(), span: decl.title.1 };
                self.named(Kind::Check, &name, decl.span, &decl.doc, Vec::new())
            }
            Item::Test(decl) => {
                let name = Name { text: decl.title.0.clone(), span: decl.title.1 };
                self.named(Kind::Test, &name, decl.span, &decl.doc, Vec::new())
            }
            Item::Program(decl) => {
                let name = Name { text: decl.title.0.clone(), span: decl.title.1 };
                self.named(Kind::Program, &name, decl.span, &decl.doc, Vec::new())
            }
        })
    }

    fn plain(&self, kind: Kind, name: &Name, whole: Span) -> Declaration {
        self.named(kind, name, whole, &Doc::new(), Vec::new())
    }

    fn params(&self, params: &[Param]) -> Vec<Declaration> {
        params.iter().map(|param| self.plain(Kind::Parameter, &param.name, param.span)).collect()
    }

    fn ty(&self, decl: &TypeDecl) -> Declaration {
        let mut children: Vec<Declaration> =
            decl.params.iter().map(|param| self.plain(Kind::Parameter, param, param.span)).collect();
        match &decl.body {
            TypeBody::Alias(_) => {}
            TypeBody::Record(fields) => children.extend(self.fields(fields)),
            TypeBody::Variants(variants) => {
                children.extend(variants.iter().map(|variant| self.variant(Kind::Constructor, variant)));
            }
        }
        self.named(Kind::Type, &decl.name, decl.span, &decl.doc, children)
    }

    fn fields(&self, fields: &[FieldDecl]) -> Vec<Declaration> {
        let field =
            |field: &FieldDecl| self.plain(Kind::Field, &field.name, field.name.span.to(field.ty.span));
        fields.iter().map(field).collect()
    }

    fn variant(&self, kind: Kind, decl: &VariantDecl) -> Declaration {
        self.named(kind, &decl.name, decl.span, &decl.doc, self.fields(&decl.fields))
    }

    fn function(&self, decl: &FnDecl) -> Declaration {
        let types = decl.type_params.iter().map(|param| self.plain(Kind::Parameter, param, param.span));
        let children = types.chain(self.params(&decl.params)).collect();
        let head = self.before(decl.span, decl.body.span);
        Declaration { head, ..self.named(Kind::Function, &decl.name, decl.span, &decl.doc, children) }
    }

    fn procedure(&self, decl: &ProcDecl) -> Declaration {
        let head = self.before(decl.span, decl.body.span);
        let children = self.params(&decl.params);
        Declaration { head, ..self.named(Kind::Proc, &decl.name, decl.span, &decl.doc, children) }
    }

    fn handler(&self, decl: &Handler) -> Declaration {
        let head = self.before(decl.span, decl.body.span);
        if let Event::Call { call, .. } = &decl.event {
            let fields = self.fields(&call.fields).into_iter();
            let children = fields.map(|field| Declaration { kind: Kind::Parameter, ..field }).collect();
            return Declaration {
                head,
                ..self.named(Kind::Call, &call.name, decl.span, &decl.doc, children)
            };
        }
        let name = self.text.get(head.start as usize..head.end as usize).unwrap_or_default();
        Declaration {
            kind: Kind::Handler,
            name: name.split_whitespace().collect::<Vec<_>>().join(" "),
            place: head,
            whole: decl.span,
            head,
            doc: decl.doc.clone(),
            children: Vec::new(),
        }
    }

    fn proof_item(&self, item: &ProofItem) -> Option<Declaration> {
        match item {
            ProofItem::Type(decl) => Some(self.ty(decl)),
            ProofItem::Fn(decl) => Some(self.function(decl)),
            ProofItem::State(decl) => Some(self.state(decl)),
            ProofItem::Claim(decl) => {
                Some(self.named(Kind::Property, &decl.name, decl.span, &decl.doc, Vec::new()))
            }
            ProofItem::Node(..)
            | ProofItem::Requires(_)
            | ProofItem::Without(_)
            | ProofItem::Annotation(_)
            | ProofItem::Error(_) => None,
        }
    }

    fn member(&self, item: &SystemItem, into: &mut Vec<Declaration>) {
        match item {
            SystemItem::Type(decl) => into.push(self.ty(decl)),
            SystemItem::Fn(decl) => into.push(self.function(decl)),
            SystemItem::Message(variants) => {
                into.extend(variants.iter().map(|variant| self.variant(Kind::Message, variant)));
            }
            SystemItem::Node(decl) => into.push(self.node(decl)),
            SystemItem::Property(decl) => {
                into.push(self.named(Kind::Property, &decl.name, decl.span, &decl.doc, Vec::new()));
            }
            SystemItem::Monitor(decl) => into.push(self.monitor(decl)),
            SystemItem::Requires(_) | SystemItem::Lift(_) | SystemItem::Error(_) => {}
        }
    }

    fn monitor(&self, decl: &MonitorDecl) -> Declaration {
        let children = decl.state.iter().map(|state| self.state(state)).collect();
        self.named(Kind::Monitor, &decl.name, decl.span, &decl.doc, children)
    }

    fn state(&self, decl: &StateDecl) -> Declaration {
        Declaration {
            head: decl.span,
            ..self.named(Kind::State, &decl.name, decl.span, &decl.doc, Vec::new())
        }
    }

    fn node(&self, decl: &NodeDecl) -> Declaration {
        let mut children = Vec::new();
        for item in &decl.items {
            match item {
                NodeItem::Input(variants) => {
                    children.extend(variants.iter().map(|variant| self.variant(Kind::Input, variant)));
                }
                NodeItem::Output(variants) => {
                    children.extend(variants.iter().map(|variant| self.variant(Kind::Output, variant)));
                }
                NodeItem::State(decl) => children.push(self.state(decl)),
                NodeItem::Timer(decl) => {
                    children.push(self.named(Kind::Timer, &decl.name, decl.span, &decl.doc, Vec::new()));
                }
                NodeItem::Handler(decl) => children.push(self.handler(decl)),
                NodeItem::Proc(decl) => children.push(self.procedure(decl)),
                NodeItem::Fn(decl) => children.push(self.function(decl)),
                NodeItem::DurableInner(_) | NodeItem::Error(_) => {}
            }
        }
        let name = match &decl.head {
            NodeHead::Kind(name, _) => name.clone(),
            NodeHead::For(ty) => Name { text: "Node".into(), span: ty.span },
        };
        self.named(Kind::Node, &name, decl.span, &decl.doc, children)
    }

    fn network_item(&self, item: &NetworkItem) -> Option<Declaration> {
        Some(match item {
            NetworkItem::Var(decl) => self.state(decl),
            NetworkItem::Fn(decl) => self.function(decl),
            NetworkItem::Rule(decl) => {
                let head = self.before(decl.span, decl.body.span);
                Declaration { head, ..self.named(Kind::Rule, &decl.name, decl.span, &decl.doc, Vec::new()) }
            }
            NetworkItem::Packets(_) | NetworkItem::Restrict(_) | NetworkItem::Error(_) => return None,
        })
    }
}

/// Calls `f` for each declaration and those inside it, with the one around it.
pub(crate) fn visit<'d>(
    declarations: &'d [Declaration],
    parent: Option<&'d Declaration>,
    f: &mut impl FnMut(&'d Declaration, Option<&'d Declaration>),
) {
    for declaration in declarations {
        f(declaration, parent);
        visit(&declaration.children, Some(declaration), f);
    }
}
