//! `use`: names of other files.

use super::suggest::{did_you_mean, listed};
use crate::check::Checker;
use crate::check::body::foreign_services::service;
use verdi_diagnostics::{Diagnostic, codes};
use verdi_syntax::ast::{self, UseSource};

const NETWORK_MODULE: &[&str] = &["std", "network"];
const TRANSFORMER_MODULE: &[&str] = &["std", "transformers"];

impl<'a> Checker<'a> {
    /// Brings imported names into the scope of their files.
    pub(crate) fn import(&mut self) {
        let uses = std::mem::take(&mut self.declared.uses);
        for (module, decl) in uses {
            match &decl.source {
                UseSource::Path(path) => {
                    let segments: Vec<&str> = path.iter().map(|name| name.text.as_str()).collect();
                    let files = self.imported(module, &segments.join("."));
                    if files.is_empty() {
                        self.import_library(path, decl);
                    } else {
                        decl.names.iter().for_each(|name| self.import_name(module, &files, name));
                    }
                }
                UseSource::File(path, _) => {
                    // A file that could not be loaded was reported then.
                    let files = self.imported(module, path);
                    if !files.is_empty() {
                        decl.names.iter().for_each(|name| self.import_name(module, &files, name));
                    }
                }
            }
        }
    }

    /// The files that were loaded for a `use`. A module of the library may have several.
    fn imported(&self, module: usize, written: &str) -> Vec<usize> {
        let imports = self.sources[module].imports.iter().filter(|(known, _)| known == written);
        imports.filter_map(|(_, file)| self.sources.iter().position(|source| source.file == *file)).collect()
    }

    /// Adds to the error for an unknown type or function which of the used files declares it, if one does.
    pub(crate) fn with_import_hint(&self, report: Diagnostic, module: usize, name: &str) -> Diagnostic {
        let Some(source) = self.sources.get(module) else { return report };
        for (written, _) in &source.imports {
            let mut scopes = self.imported(module, written).into_iter().map(|from| &self.modules[from]);
            if scopes.any(|scope| scope.types.contains_key(name) || scope.fns.contains_key(name)) {
                let note = format!("`{written}` declares it: add `{name}` to the names in its `use`");
                return Diagnostic { fix: None, ..report.note(note) };
            }
        }
        report
    }

    fn import_library(&mut self, path: &[ast::Name], decl: &ast::Use) {
        let segments: Vec<&str> = path.iter().map(|name| name.text.as_str()).collect();
        let names: Vec<String> = if segments == NETWORK_MODULE {
            self.library().flat_map(|m| m.networks.keys().map(ToString::to_string)).collect()
        } else if segments == TRANSFORMER_MODULE {
            self.library().flat_map(|m| m.transformers.keys().map(ToString::to_string)).collect()
        } else {
            let span = path.first().zip(path.last()).map_or(decl.span, |(a, b)| a.span.to(b.span));
            let written = segments.join(".");
            let error = Diagnostic::error(codes::V0209, span, format!("there is no module `{written}`"))
                .note("the library's modules are `std.network`, `std.services`, `std.machines` and `std.transformers`; the \
                       name of a file is in quotes: `use \"other.verdi\".{A}`");
            self.report(did_you_mean(
                error,
                span,
                &written,
                ["std.network", "std.services", "std.machines", "std.transformers"],
            ));
            return;
        };
        for name in &decl.names {
            if !names.iter().any(|known| *known == name.text.as_str()) {
                let message = format!("`{}` has no `{}`", segments.join("."), name.text);
                let error = Diagnostic::error(codes::V0209, name.span, message)
                    .note(format!("it has {}", listed(names.iter().map(String::as_str))));
                self.report(did_you_mean(error, name.span, &name.text, names.iter().map(String::as_str)));
            }
        }
    }

    fn import_name(&mut self, module: usize, files: &[usize], name: &ast::Name) {
        for from in files {
            self.offer_exported(name, *from);
        }

        let key = &name.text;
        let found = files.iter().find_map(|from| Some((*from, self.declared_span(*from, key)?)));
        let Some((from, declaration)) = found else {
            let names: Vec<String> = files.iter().flat_map(|from| self.exported(*from)).collect();
            let error = Diagnostic::error(codes::V0209, name.span, format!("that file declares no `{key}`"));
            self.report(match service(key).filter(|it| names.iter().any(|known| known == it)) {
                Some(service) => {
                    error.fix(format!("the library models it as `{service}`"), name.span, service)
                }
                None => did_you_mean(error, name.span, key, names.iter().map(String::as_str)),
            });
            return;
        };

        let known = self.declared_span(module, key);
        let source = &self.modules[from];
        let (ty, function) = (source.types.get(key).copied(), source.fns.get(key).copied());
        let (system, network) = (source.systems.get(key).copied(), source.networks.get(key).copied());
        let transformer = source.transformers.get(key).copied();
        if from != module && !self.is_new(known, name, "name") {
            return;
        }
        self.refer(name.span, declaration);
        let scope = &mut self.modules[module];
        ty.map(|ty| scope.types.insert(key.clone(), ty));
        function.map(|id| scope.fns.insert(key.clone(), id));
        system.map(|id| scope.systems.insert(key.clone(), id));
        network.map(|id| scope.networks.insert(key.clone(), id));
        transformer.map(|id| scope.transformers.insert(key.clone(), id));
    }

    fn exported(&self, module: usize) -> Vec<String> {
        let scope = &self.modules[module];
        let types = scope.types.keys().chain(scope.fns.keys()).chain(scope.systems.keys());
        types.chain(scope.networks.keys()).chain(scope.transformers.keys()).map(ToString::to_string).collect()
    }

    fn declared_span(&self, module: usize, key: &str) -> Option<verdi_diagnostics::Span> {
        let scope = &self.modules[module];
        let ty = scope.types.get(key).map(|name| self.type_name_span(*name));
        let function = || scope.fns.get(key).map(|id| self.program.fns[*id].span);
        let system = || scope.systems.get(key).map(|id| self.program.systems[*id].span);
        let network = || scope.networks.get(key).map(|id| self.program.networks[*id].span);
        let transformer = || scope.transformers.get(key).map(|id| self.program.transformers[*id].span);
        ty.or_else(function).or_else(system).or_else(network).or_else(transformer)
    }
}
