//! Types.

use super::{Builder, WithDepth, unnest};
use crate::ast::{Name, Type, TypeKind};

impl Builder<'_> {
    fn ty(&mut self, l: u32, r: u32, kind: TypeKind, deepest: u16) -> WithDepth<Type> {
        let span = self.span(l, r);
        match self.deeper(span, deepest) {
            Some(depth) => WithDepth { node: Type { span, kind }, depth },
            None => WithDepth { node: Type { span, kind: TypeKind::Error }, depth: 1 },
        }
    }

    pub(crate) fn named_type(
        &mut self,
        l: u32,
        r: u32,
        name: Name,
        args: Vec<WithDepth<Type>>,
    ) -> WithDepth<Type> {
        let (args, deepest) = unnest(args);
        self.ty(l, r, TypeKind::Named(name, args), deepest)
    }

    pub(crate) fn member_type(&mut self, l: u32, r: u32, of: Name, name: Name) -> WithDepth<Type> {
        self.ty(l, r, TypeKind::Member(of, name), 0)
    }

    pub(crate) fn function_type(
        &mut self,
        l: u32,
        r: u32,
        params: Vec<WithDepth<Type>>,
        result: WithDepth<Type>,
    ) -> WithDepth<Type> {
        let (params, deepest) = unnest(params);
        let deepest = deepest.max(result.depth);
        self.ty(l, r, TypeKind::Function(params, Box::new(result.node)), deepest)
    }

    /// A single type in parentheses is not a tuple.
    pub(crate) fn tuple_type(&mut self, l: u32, r: u32, mut parts: Vec<WithDepth<Type>>) -> WithDepth<Type> {
        if parts.len() == 1
            && let Some(only) = parts.pop()
        {
            return only;
        }
        let (parts, deepest) = unnest(parts);
        self.ty(l, r, TypeKind::Tuple(parts), deepest)
    }
}
