//! The cases of a liveness property, such as `served(c in Client)`.
//!
//! The parts of a case name its nodes, so a renaming does not leave their values as they are: it turns one
//! case into another. The constants that a part assigns to locals outside of any block are its *arguments*.
//! If all cases have the same code otherwise, and this cannot tell the nodes apart whatever the arguments
//! are, then a case has the same value in `w` as the case with the renamed arguments has in `π(w)`.

use crate::{ConstId, LocalId, Operand, Program, Property, PropertyPart, Rvalue, Stmt, StmtKind, Value};

/// The local and the argument that a statement of a part assigns. A list is none, because a renaming may
/// shuffle it.
pub(super) fn argument(program: &Program, stmt: &Stmt) -> Option<(LocalId, ConstId)> {
    let StmtKind::Assign(local, Rvalue::Use(Operand::Const(id))) = stmt.kind else { return None };
    (!matches!(program.consts[id].value, Value::List(_))).then_some((local, id))
}

/// For each case of a liveness property, the arguments of all its parts. Other properties have no cases.
pub fn case_arguments(program: &Program, property: &Property) -> Vec<Vec<Value>> {
    let Some(each) = property.kind.case_parts() else { return Vec::new() };
    let of_case = |parts: &[PropertyPart]| {
        let stmts = parts.iter().flat_map(|part| &program.functions[part.func].body.stmts);
        stmts.filter_map(|stmt| Some(program.consts[argument(program, stmt)?.1].value.clone())).collect()
    };
    property.parts.chunks(each).map(of_case).collect()
}

/// Whether each renaming of some nodes turns each case of a property into a case with the same code.
pub(super) fn are_permuted(program: &Program, property: &Property, renaming: &super::Renaming<'_>) -> bool {
    let Some(each) = property.kind.case_parts() else { return false };
    let code = |part: &PropertyPart| {
        let stmts = program.functions[part.func].body.stmts.iter();
        stmts.map(|stmt| argument(program, stmt).map(|(local, _)| local).ok_or(stmt))
    };
    let have_same_code =
        property.parts.iter().enumerate().all(|(at, part)| code(part).eq(code(&property.parts[at % each])));
    let mut cases: Vec<Value> = case_arguments(program, property).into_iter().map(Value::list).collect();
    cases.sort();
    let is_case = |image: &Value| cases.binary_search(image).is_ok();
    have_same_code && cases.iter().all(|case| renaming.images(case).iter().all(is_case))
}
