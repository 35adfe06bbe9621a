//! The declarations of `raft` that the runtime of a deployed node relies on.
//!
//! [`Replica`] has a method for each feature of the runtime. The emitter writes code for the features that
//! match, and `verdic emit` warns about the rest. A copy may have additional declarations.

use crate::hir::{
    Code, CtorRef, Durability, Field, Kind, Members, Program, Span, StmtKind, Ty, TypeId, Variant,
};
use crate::visit::{self, TreeNode};
use smol_str::SmolStr;

/// The parameter that makes a replica ask before it stands for election.
pub const PRE_VOTE: &str = "pre_vote";
/// The parameter for the number of entries between snapshots.
pub const SNAPSHOT_EVERY: &str = "snapshot_every";
/// The field with the members of the cluster.
pub const MEMBERS: &str = "members";
/// The field with the role of a node.
pub const ROLE: &str = "role";
/// The constructor for the role of a leader.
pub const LEADING: &str = "Leader";
/// The field with the current term.
pub const TERM: &str = "term";
/// The field with the leader that a node follows.
pub const LEADER: &str = "leader";
/// The field with the node that a leader is about to add.
pub const JOINING: &str = "joining";

/// The durable fields of the library's replica.
const DURABLE: [&str; 6] = ["term", "voted", "snapshot", "log", "base", "reserved"];

/// Fields of the library's replica that a Raft written from the paper would hardly have together.
const DISTINCTIVE: [&str; 7] = ["snapshot", "base", "reserved", "joining", "heir", "confirming", "asking"];

/// A declaration that differs from the library's.
#[derive(Clone, Debug)]
pub struct Mismatch {
    /// The declaration, or its parent if it is missing.
    pub span: Span,
    /// What the library has there, as a noun phrase.
    pub expected: String,
}

impl Mismatch {
    fn new(span: Span, expected: impl Into<String>) -> Self {
        Self { span, expected: expected.into() }
    }
}

/// The kind of node that `raft` declares, or a changed copy of it.
pub struct Replica<'a> {
    program: &'a Program,
    members: &'a Members,
    kind: &'a Kind,
}

impl<'a> Replica<'a> {
    /// The first kind that has the log of `raft`, or most of its distinctive fields.
    pub fn find(program: &'a Program, members: &'a Members) -> Option<Self> {
        members.kinds.values().map(|kind| Self { program, members, kind }).find(|replica| {
            let shared = DISTINCTIVE.iter().filter(|name| replica.field(name).is_some()).count();
            2 * shared > DISTINCTIVE.len() || replica.log().is_ok()
        })
    }

    /// Matches the replicated log, which every other feature needs. Returns the constructor for requests.
    ///
    /// # Errors
    /// The first declaration that differs.
    pub fn log(&self) -> Result<CtorRef, Mismatch> {
        if let Some(other) = self.members.kinds.values().find(|kind| kind.name != self.kind.name) {
            return Err(Mismatch::new(other.span, format!("no kind of node besides `{}`", self.kind.name)));
        }
        self.state(Some(Durability::Volatile), "commit", "int", int)?;
        self.durable("reserved", "int", int)?;

        let position = self.durable("base", "Position", |ty| self.record(ty))?;
        part(position, "index", "int", int)?;
        part(position, "term", "int", int)?;

        let snapshot = self.durable("snapshot", "Snapshot", |ty| self.record(ty))?;
        let session = part(snapshot, "sessions", "Map<Replica, Session>", |ty| {
            let Ty::Map(key, value) = ty else { return None };
            node(key).and(self.record(value))
        })?;
        part(session, "low", "int", int)?;
        part(session, "answers", "Map<int, List<S.Output>>", |ty| {
            let Ty::Map(key, _) = ty else { return None };
            int(key)
        })?;

        let (ctor, command) = self.constructor(self.item_type()?, "Command")?;
        part(command, "by", "Replica", node)?;
        part(command, "number", "int", int)?;
        Ok(ctor)
    }

    /// Matches the entries that change the members. Returns their constructor.
    ///
    /// # Errors
    /// The first declaration that differs.
    pub fn change_of_members(&self) -> Result<CtorRef, Mismatch> {
        let (ctor, change) = self.constructor(self.item_type()?, "Members")?;
        part(change, "replicas", "Set<Replica>", node_set)?;
        Ok(ctor)
    }

    /// Matches the field [`MEMBERS`].
    ///
    /// # Errors
    /// The field is missing, or is neither a set of nodes nor a list of such sets.
    pub fn current_members(&self) -> Result<(), Mismatch> {
        let sets = |ty: &Ty| if let Ty::List(set) = ty { node_set(set) } else { node_set(ty) };
        self.state(None, MEMBERS, "List<Set<Replica>>", sets)?;
        Ok(())
    }

    /// Matches the votes and the requests for them. Returns the durable fields that the library lacks.
    ///
    /// A leader can repair only the log, so the runtime must store these fields as carefully as a vote.
    ///
    /// # Errors
    /// The first declaration that differs.
    pub fn elections(&self) -> Result<Vec<&'a Field>, Mismatch> {
        self.durable("term", "int", int)?;
        self.durable("voted", "bool", |ty| (*ty == Ty::Bool).then_some(()))?;

        let position = self.durable("base", "Position", Some)?;
        let request = self.members.messages.iter().find(|message| message.name == "RequestVote");
        let request = request.ok_or_else(|| Mismatch::new(self.kind.span, "a message `RequestVote`"))?;
        part(request, "last", "Position", |ty| (ty == position).then_some(()))?;

        if !self.members.timers.iter().any(|timer| timer.name == "election") {
            return Err(Mismatch::new(self.kind.span, "`timer election`"));
        }

        let durable = self.kind.fields.values().filter(|field| field.durability == Durability::Durable);
        Ok(durable.filter(|field| !DURABLE.contains(&field.name.as_str())).collect())
    }

    /// Matches the fields that say who leads.
    ///
    /// # Errors
    /// The first declaration that differs.
    pub fn leadership(&self) -> Result<(), Mismatch> {
        let (_, roles) = self.state(None, ROLE, "Role", |ty| self.enumeration(ty))?;
        self.constructor(roles, LEADING)?;
        // The status that a node sends to operators has no values with parts.
        if let Some(ctor) = self.program.types[roles].ctors.iter().find(|ctor| !ctor.fields.is_empty()) {
            return Err(Mismatch::new(ctor.span, "a role without fields"));
        }

        self.state(None, TERM, "int", int)?;
        self.state(None, LEADER, "Option<Replica>", |ty| self.optional_node(ty))?;
        self.state(None, JOINING, "Option<Replica>", |ty| self.optional_node(ty))?;
        Ok(())
    }

    /// Matches the assertion that the leader has all committed entries. Returns its reason, however worded.
    ///
    /// # Errors
    /// The proc `compare` is missing, or does not have exactly one assertion with a reason of its own.
    pub fn loss_assertion(&self) -> Result<SmolStr, Mismatch> {
        let mismatch = |span| Mismatch::new(span, "`proc compare` with one `assert`");
        let compare = self.kind.procs.values().find(|proc| proc.name == "compare");
        let compare = compare.ok_or_else(|| mismatch(self.kind.span))?;

        let [reason] =
            <[SmolStr; 1]>::try_from(assertions(&compare.code)).map_err(|_| mismatch(compare.span))?;

        // A fault has only its reason to tell it from that of another assertion.
        let handlers = self.kind.handlers.iter().map(|handler| &handler.code);
        let procs = self.kind.procs.values().filter(|proc| proc.span != compare.span).map(|proc| &proc.code);
        let functions = self.program.fns.values().map(|function| &function.code);
        if handlers.chain(procs).chain(functions).flat_map(assertions).any(|other| other == reason) {
            return Err(Mismatch::new(compare.span, "an `assert` whose reason no other one has"));
        }
        Ok(reason)
    }

    /// The type of the content of the log's entries.
    fn item_type(&self) -> Result<TypeId, Mismatch> {
        let entry = self.durable("log", "List<Entry>", |ty| {
            let Ty::List(entry) = ty else { return None };
            self.record(entry)
        })?;
        part(entry, "term", "int", int)?;
        part(entry, "item", "Item", |ty| self.enumeration(ty))
    }

    /// A field that deployed nodes have.
    fn field(&self, name: &str) -> Option<&'a Field> {
        self.kind.fields.values().find(|field| field.name == name && field.durability != Durability::Ghost)
    }

    /// A field, and what `matcher` finds in its type. Without a `durability`, it may be volatile or durable.
    fn state<T>(
        &self,
        durability: Option<Durability>,
        name: &str,
        type_name: &str,
        matcher: impl FnOnce(&'a Ty) -> Option<T>,
    ) -> Result<(&'a Field, T), Mismatch> {
        let keyword = if DURABLE.contains(&name) { "durable state" } else { "state" };
        let mismatch = |span| Mismatch::new(span, format!("`{keyword} {name}: {type_name}`"));

        let field = self.field(name).ok_or_else(|| mismatch(self.kind.span))?;
        match matcher(&field.ty) {
            Some(found) if durability.is_none_or(|wanted| wanted == field.durability) => Ok((field, found)),
            _ => Err(mismatch(field.span)),
        }
    }

    /// What `matcher` finds in the type of a durable field.
    fn durable<T>(
        &self,
        name: &str,
        type_name: &str,
        matcher: impl FnOnce(&'a Ty) -> Option<T>,
    ) -> Result<T, Mismatch> {
        self.state(Some(Durability::Durable), name, type_name, matcher).map(|(_, found)| found)
    }

    fn constructor(&self, id: TypeId, name: &str) -> Result<(CtorRef, &'a Variant), Mismatch> {
        let def = &self.program.types[id];
        match (0_u32..).zip(&def.ctors).find(|(_, ctor)| ctor.name == name) {
            Some((index, ctor)) => Ok((CtorRef::Data(id, index), ctor)),
            None => Err(Mismatch::new(def.span, format!("a constructor `{name}`"))),
        }
    }

    /// Matches a type with one constructor.
    fn record(&self, ty: &Ty) -> Option<&'a Variant> {
        let Ty::Data(id, _) = ty else { return None };
        let [only] = self.program.types[*id].ctors.as_slice() else { return None };
        Some(only)
    }

    /// Matches a type with several constructors.
    fn enumeration(&self, ty: &Ty) -> Option<TypeId> {
        let Ty::Data(id, _) = ty else { return None };
        (self.program.types[*id].ctors.len() > 1).then_some(*id)
    }

    fn optional_node(&self, ty: &Ty) -> Option<()> {
        let Ty::Data(id, args) = ty else { return None };
        args.first().filter(|_| self.program.builtin.option == Some(*id)).and_then(node)
    }
}

/// The reasons of the assertions in a body.
fn assertions(code: &Code) -> Vec<SmolStr> {
    let mut reasons = Vec::new();
    visit::preorder(&code.body, |tree| {
        if let TreeNode::Stmt(stmt) = tree
            && let StmtKind::Assert(_, reason) = &stmt.kind
        {
            reasons.push(reason.clone());
        }
    });
    reasons
}

/// What `matcher` finds in the type of a constructor's field.
fn part<'a, T>(
    ctor: &'a Variant,
    name: &str,
    type_name: &str,
    matcher: impl FnOnce(&'a Ty) -> Option<T>,
) -> Result<T, Mismatch> {
    let found = ctor.fields.iter().find(|(label, _)| label.as_str() == name).and_then(|(_, ty)| matcher(ty));
    found.ok_or_else(|| Mismatch::new(ctor.span, format!("a field `{name}: {type_name}`")))
}

fn int(ty: &Ty) -> Option<()> {
    (*ty == Ty::Int).then_some(())
}

fn node(ty: &Ty) -> Option<()> {
    matches!(ty, Ty::Node | Ty::Kind(..) | Ty::Wrapper(..)).then_some(())
}

fn node_set(ty: &Ty) -> Option<()> {
    let Ty::Set(element) = ty else { return None };
    node(element)
}
