//! Builders that write Core: for tests, and for code that generates code.

use crate::*;
use crate::{CtorRole, DataRole, FunctionRole};
use cranelift_entity::{EntityRef, PrimaryMap};
use smol_str::SmolStr;

impl Program {
    /// A program without nodes, rules and properties. Its message, input, output and timer types have no constructors
    /// yet; see [`Types::set_data`].
    pub fn empty(name: &str) -> Self {
        let mut types = Types::default();
        let special = SpecialTypes::intern(&mut types);
        let network = Network {
            name: "none".into(),
            packets: PacketStore::Bag,
            vars: PrimaryMap::new(),
            rules: PrimaryMap::new(),
        };

        Self {
            name: name.into(),
            types,
            special,
            consts: PrimaryMap::new(),
            functions: PrimaryMap::new(),
            kinds: PrimaryMap::new(),
            nodes: PrimaryMap::new(),
            timers: Vec::new(),
            network,
            properties: PrimaryMap::new(),
            bounds: Vec::new(),
            packets_max: None,
            depth_max: None,
            constraint: None,
            symmetric: Vec::new(),
            domain_limited: false,
            short_domains: None,
            only_inputs: Vec::new(),
            lenient_services: Vec::new(),
            keeps_trace: false,
            time_of_steps: None,
            observers: PrimaryMap::new(),
            transformed: None,
            calls: None,
            restarted_timers: Default::default(),
            restarts: Default::default(),
            change_logs: Vec::new(),
            library_files: Default::default(),
            wait_spans: Default::default(),
            start: None,
            prefix: None,
            ordered: None,
            clocks: None,
        }
    }

    /// A constant as an operand. Equal constants are added once.
    pub fn constant(&mut self, ty: TyId, value: Value) -> Operand {
        let constant = Const { ty, value };
        let known = self.consts.iter().find(|(_, known)| **known == constant).map(|(id, _)| id);
        Operand::Const(known.unwrap_or_else(|| self.consts.push(constant)))
    }

    /// An `int` constant.
    pub fn int(&mut self, n: i64) -> Operand {
        self.constant(self.special.int, Value::Int(n))
    }

    /// A `bool` constant.
    pub fn bool(&mut self, b: bool) -> Operand {
        self.constant(self.special.bool, Value::Bool(b))
    }
}

impl SpecialTypes {
    /// Adds the special types. The message, input, output and timer types have no constructors yet.
    pub fn intern(types: &mut Types) -> Self {
        let (bool, int) = (types.intern(Ty::Bool), types.intern(Ty::Int));
        let (node, caller) = (types.intern(Ty::Node), types.intern(Ty::Caller));
        let named = |types: &mut Types, name: &str, ctors: Vec<Ctor>| {
            let id = types.add_data(Data {
                name: name.into(),
                role: DataRole::Plain,
                style: DataStyle::Named,
                ctors,
            });
            types.intern(Ty::Data(id))
        };
        let [message, input, output, timer] =
            ["Message", "Input", "Output", "Timer"].map(|name| named(types, name, Vec::new()));
        let packet = Ctor::new("packet", &[("src", node), ("dst", node), ("body", message)]);
        let invocation = Ctor::new("Invocation", &[("caller", caller), ("body", input)]);
        let events = vec![
            Ctor::new("Input", &[("at", node), ("from", caller), ("body", input)]),
            Ctor::new("Output", &[("at", node), ("to", caller), ("body", output)]),
        ];
        Self {
            bool,
            int,
            node,
            caller,
            message,
            input,
            output,
            timer,
            packet: named(types, "Packet", vec![packet]),
            invocation: named(types, "Invocation", vec![invocation]),
            event: named(types, "Event", events),
        }
    }
}

impl Ctor {
    /// A constructor with labelled fields.
    pub fn new(name: &str, fields: &[(&str, TyId)]) -> Self {
        let fields = fields.iter().map(|(label, ty)| ((*label).into(), *ty)).collect();
        Self { name: name.into(), role: CtorRole::Plain, fields }
    }
}

/// Builds a function, statement by statement.
#[derive(Debug)]
pub struct FunctionBuilder {
    function: Function,
    /// The blocks that are open, the innermost last.
    blocks: Vec<Vec<Stmt>>,
    labels: u32,
    span: Span,
}

impl FunctionBuilder {
    /// A function with these parameters. All its statements have the same `span`.
    pub fn new(
        name: &str,
        context: Context,
        params: &[(&str, TyId)],
        result: Option<TyId>,
        span: Span,
    ) -> Self {
        let locals = params.iter().map(|(name, ty)| Local { name: (*name).into(), ty: *ty }).collect();
        let body = Block::default();
        let function = Function {
            name: name.into(),
            role: FunctionRole::Plain,
            span,
            context,
            params: params.len(),
            locals,
            result,
            body,
        };
        Self { function, blocks: vec![Vec::new()], labels: 0, span }
    }

    /// A parameter.
    pub fn param(&self, at: usize) -> Operand {
        Operand::Local(LocalId::new(at))
    }

    /// A new local.
    pub fn local(&mut self, name: &str, ty: TyId) -> LocalId {
        self.function.locals.push(Local { name: SmolStr::new(name), ty })
    }

    /// A new label.
    pub fn label(&mut self) -> Label {
        self.labels += 1;
        Label(self.labels - 1)
    }

    /// Adds a statement.
    pub fn stmt(&mut self, kind: StmtKind) {
        let span = self.span;
        if let Some(block) = self.blocks.last_mut() {
            block.push(Stmt { span, kind });
        }
    }

    /// Assigns to a local.
    pub fn assign(&mut self, local: LocalId, value: Rvalue) {
        self.stmt(StmtKind::Assign(local, value));
    }

    /// Assigns to a new temporary and returns it.
    pub fn temp(&mut self, ty: TyId, value: Rvalue) -> Operand {
        let local = self.local("", ty);
        self.assign(local, value);
        Operand::Local(local)
    }

    /// Assigns the result of an operation to a new temporary and returns it.
    pub fn op(&mut self, ty: TyId, op: Op, args: &[Operand]) -> Operand {
        self.temp(ty, Rvalue::Op(op, args.to_vec()))
    }

    /// Adds a statement that returns a value.
    pub fn ret(&mut self, value: Operand) {
        self.stmt(StmtKind::Return(Some(value)));
    }

    /// Adds a branch.
    pub fn branch(&mut self, cond: Operand, then: impl FnOnce(&mut Self), other: impl FnOnce(&mut Self)) {
        let (then, other) = (self.block(then), self.block(other));
        self.stmt(StmtKind::If(cond, then, other));
    }

    /// Adds a branch without an alternative.
    pub fn when(&mut self, cond: Operand, then: impl FnOnce(&mut Self)) {
        self.branch(cond, then, |_| {});
    }

    /// Adds a loop over a list. `body` gets its label and element.
    pub fn each(
        &mut self,
        name: &str,
        ty: TyId,
        list: Operand,
        body: impl FnOnce(&mut Self, Label, Operand),
    ) {
        let (label, element) = (self.label(), self.local(name, ty));
        let body = self.block(|b| body(b, label, Operand::Local(element)));
        self.stmt(StmtKind::For { label, element, list, body });
    }

    /// Adds a scope. `body` gets its label.
    pub fn scope(&mut self, body: impl FnOnce(&mut Self, Label)) {
        let label = self.label();
        let body = self.block(|b| body(b, label));
        self.stmt(StmtKind::Scope(label, body));
    }

    fn block(&mut self, write: impl FnOnce(&mut Self)) -> Block {
        self.blocks.push(Vec::new());
        write(self);
        Block { stmts: self.blocks.pop().unwrap_or_default() }
    }

    /// Adds the function to a program.
    pub fn finish(mut self, program: &mut Program) -> FuncId {
        self.function.body = Block { stmts: self.blocks.pop().unwrap_or_default() };
        program.functions.push(self.function)
    }
}
