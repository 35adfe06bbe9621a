use crate::machine::chooser::{CachedLists, Chooser};
use crate::{Effect, Env, NodeState};
use std::sync::Arc;
use verdi_core::{FieldId, Value, VarId};

/// The environment of a handler. The state of the node is copied at the first write if it is shared.
pub(crate) struct NodeEnv<'a, 'c> {
    node: u32,
    /// The receiver of outputs that name no caller.
    caller: u32,
    state: Arc<NodeState>,
    effects: Vec<Effect>,
    chooser: &'a mut Chooser<'c>,
    lists: Option<CachedLists<'a>>,
    vars: Option<GhostVars<'a>>,
}

/// The variables of the network in a handler. Only the ghost code of a proof reads and writes them there,
/// in the runs that propose invariants.
pub(crate) struct GhostVars<'a> {
    pub(crate) before: &'a [Value],
    /// All variables, once one of them was written.
    pub(crate) written: &'a mut Option<Vec<Value>>,
}

impl<'a, 'c> NodeEnv<'a, 'c> {
    pub(crate) fn new(node: u32, caller: u32, state: Arc<NodeState>, chooser: &'a mut Chooser<'c>) -> Self {
        Self { node, caller, state, effects: Vec::new(), chooser, lists: None, vars: None }
    }

    /// Lets the handler use the lists that earlier runs of its event have chosen from.
    pub(crate) fn with_lists(self, lists: Option<CachedLists<'a>>) -> Self {
        Self { lists, ..self }
    }

    /// Lets ghost code use the variables of the network.
    pub(crate) fn with_vars(self, vars: GhostVars<'a>) -> Self {
        Self { vars: Some(vars), ..self }
    }

    /// The state and the effects of the handler.
    pub(crate) fn finish(self) -> (Arc<NodeState>, Vec<Effect>) {
        (self.state, self.effects)
    }
}

impl Env for NodeEnv<'_, '_> {
    fn choose(&mut self, ty: verdi_core::TyId, among: &[Value], fuel: u64) -> Option<Value> {
        match &mut self.lists {
            Some(lists) => lists.choose(self.chooser, ty, among, fuel),
            None => self.chooser.choose(ty, among, fuel),
        }
    }

    fn repeat_choice(&mut self, ty: verdi_core::TyId) -> Option<(Value, u64)> {
        match &mut self.lists {
            Some(lists) => lists.repeat(self.chooser),
            None => self.chooser.repeat(ty),
        }
    }

    fn can_repeat_choice(&self) -> bool {
        self.chooser.can_repeat() || self.lists.as_ref().is_some_and(CachedLists::can_repeat)
    }

    fn is_trial(&self) -> bool {
        self.chooser.is_trial
    }

    fn self_node(&self) -> u32 {
        self.node
    }

    fn field(&self, field: FieldId) -> Value {
        self.state.field(field).clone()
    }

    fn take_field(&mut self, field: FieldId) -> Value {
        match Arc::get_mut(&mut self.state) {
            Some(state) => state.fields[field.as_u32() as usize].take(),
            None => self.field(field),
        }
    }

    fn store_field(&mut self, field: FieldId, value: Value) {
        Arc::make_mut(&mut self.state).fields[field.as_u32() as usize] = value;
    }

    fn var(&self, var: VarId) -> Value {
        let Some(vars) = &self.vars else { unreachable!("ghost code runs only in handlers") };
        vars.written.as_deref().unwrap_or(vars.before)[var.as_u32() as usize].clone()
    }

    fn store_var(&mut self, var: VarId, value: Value) {
        let Some(GhostVars { before, written }) = &mut self.vars else {
            unreachable!("ghost code runs only in handlers")
        };
        written.get_or_insert_with(|| before.to_vec())[var.as_u32() as usize] = value;
    }

    fn effect(&mut self, effect: Effect) {
        self.effects.push(match effect {
            Effect::Output { to, body } => Effect::Output { to: to.or(Some(self.caller)), body },
            effect => effect,
        });
    }
}
