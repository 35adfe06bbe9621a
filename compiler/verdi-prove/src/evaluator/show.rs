//! Values in words.

use super::Evaluator;
use crate::value::{Key, Value};
use verdi_hir::hir::{Ty, Variant};

impl Evaluator<'_> {
    /// A value of a type that is the same in all worlds.
    pub(crate) fn show(&self, value: &Value, ty: &Ty) -> String {
        let list = |parts: Vec<String>| parts.join(", ");
        let ty = &self.resolve(ty);
        match (value, ty) {
            (Value::Bool(bit), _) => bit.known().map_or_else(|| "?".to_owned(), |value| value.to_string()),
            (Value::Int(choice), _) => {
                let value = choice.single().and_then(crate::arithmetic::Linear::constant_value);
                value.map_or_else(|| "?".to_owned(), |value| value.to_string())
            }
            (Value::Text(choice), _) => {
                choice.single().map_or_else(|| "?".to_owned(), |text| format!("{text:?}"))
            }
            (Value::Node(choice), _) => {
                choice.single().map_or_else(|| "?".to_owned(), |node| self.name_of(*node).to_string())
            }
            (Value::Data(packet), Ty::Packet) => {
                let Some((_, parts)) = packet.single() else { return "?".to_owned() };
                let [src, dst, body] = parts.as_slice() else { return "?".to_owned() };
                let (src, dst) = (self.show(src, &Ty::Node), self.show(dst, &Ty::Node));
                format!("{} from {src} to {dst}", self.show(body, &Ty::Message))
            }
            (Value::Data(invocation), Ty::Invocation) => {
                let body = invocation.single().and_then(|(_, parts)| parts.get(1));
                body.map_or_else(|| "?".to_owned(), |body| self.show(body, &Ty::Input))
            }
            (Value::Data(timer), Ty::Timer) => {
                let declared = timer.single().map(|(at, _)| &self.system.members.timers[*at as usize].name);
                declared.map_or_else(|| "?".to_owned(), ToString::to_string)
            }
            (Value::Data(constructors), ty) => {
                let Some((tag, fields)) = constructors.single() else { return "?".to_owned() };
                let types = self.constructors(ty).unwrap_or_default();
                let types = types.get(*tag as usize).cloned().unwrap_or_default();
                let fields = fields.iter().zip(&types).map(|(field, ty)| self.show(field, ty)).collect();
                let name = self
                    .variants(ty)
                    .and_then(|variants| variants.get(*tag as usize))
                    .map(|it| it.name.as_str());
                match (name, types.is_empty()) {
                    (Some(name), true) => name.to_owned(),
                    (Some(name), false) => format!("{name}({})", list(fields)),
                    (None, _) => format!("({})", list(fields)),
                }
            }
            (Value::Set(set), Ty::Set(element)) => {
                let there = set.elements.iter().zip(&set.has).filter(|(_, has)| has.known() == Some(true));
                format!("set[{}]", list(there.map(|(key, _)| self.show_key(key, element)).collect()))
            }
            (Value::Map(map), Ty::Map(key, of)) => {
                let there =
                    map.keys.iter().zip(&map.entries).filter(|(_, (has, _))| has.known() == Some(true));
                let entry = |(at, (_, value)): (&Key, &(_, Option<Value>))| {
                    let value = value.as_ref().map_or_else(|| "?".to_owned(), |value| self.show(value, of));
                    format!("{}: {value}", self.show_key(at, key))
                };
                format!("map[{}]", list(there.map(entry).collect()))
            }
            (Value::List(items), Ty::List(element)) => {
                let there = items.first.iter().filter(|(has, _)| has.known() == Some(true));
                let mut parts: Vec<String> =
                    there.filter_map(|(_, value)| Some(self.show(value.as_ref()?, element))).collect();
                if items.more.known() != Some(false) {
                    parts.push("…".to_owned());
                }
                format!("[{}]", list(parts))
            }
            _ => "?".to_owned(),
        }
    }

    pub(crate) fn show_key(&self, key: &Key, ty: &Ty) -> String {
        self.show(&key.value(), ty)
    }

    fn variants(&self, ty: &Ty) -> Option<&[Variant]> {
        let members = &self.system.members;
        match ty {
            Ty::Data(id, _) => Some(&self.program.types[*id].ctors),
            Ty::Message => Some(&members.messages),
            Ty::Input => Some(&members.inputs),
            Ty::Output => Some(&members.outputs),
            _ => None,
        }
    }
}
