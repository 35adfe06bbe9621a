//! Makes sure that a name in a rule means the table that it means to the processes.

use super::Network;
use super::address::Account;
use super::link::Link;
use super::servers::Query;
use super::writes::words;
use crate::rules::NodeId;
use crate::watch::Halt;
use anyhow::anyhow;

impl Network<'_, '_> {
    /// Checks the logins that have sent a mapped request, and have other `options` than the driver.
    pub(super) fn compare_search_paths(&mut self) -> Result<(), Halt> {
        let logins: Vec<_> = self.links.values().filter_map(|link| self.other_options(link)).collect();
        for (server, options) in logins {
            if let Some(database) = self.hub.database(server)
                && self.compared_options.insert((server, options.clone()))
            {
                self.compare_search_path(server, &database, options)?;
            }
        }
        Ok(())
    }

    fn other_options(&self, link: &Link) -> Option<(NodeId, Option<String>)> {
        let login = link.login().filter(|_| link.open.iter().any(|it| it.rule.is_some()))?;
        let options = Account::of_session(login).options;
        (options != self.accounts.get(&link.service)?.options).then_some((link.service, options))
    }

    fn compare_search_path(
        &mut self,
        server: NodeId,
        database: &str,
        options: Option<String>,
    ) -> Result<(), Halt> {
        let query = Query::sql(&format!(
            "SELECT (pg_identify_object('pg_class'::regclass, to_regclass(quote_ident(name)), 0)).identity
             FROM unnest('{{{}}}'::text[]) name",
            self.unqualified_names(server).join(",")
        ));
        let session = self.session(server, database)?;
        let own = self.query_on(session, &query)?.cells;

        let link = self.log_in(server, database, options)?;
        let used = self.query_on(link, &query)?.cells;
        self.links.remove(&link);

        let mut pairs = own.into_iter().zip(used).filter_map(|(own, used)| own.zip(used));
        let Some((own, used)) = pairs.find(|(own, used)| own != used) else { return Ok(()) };
        let name = self.hub.rules.name(server);
        Err(anyhow!(
            "the `search_path` of a process leads to `{used}`, but the rules of `{name}` use `{own}`; write the schema in the rules, or end the address of `{name}` with `?options=-csearch_path%3DSCHEMA`"
        )
        .into())
    }

    /// The words of `reset` and `state` rules that could be tables without a schema, in double quotes.
    fn unqualified_names(&self, server: NodeId) -> Vec<String> {
        let rules = self.hub.rules;
        let mapped = &rules.nodes[server].mapped;
        let mut names = Vec::new();
        for rule in mapped.resets.iter().chain(mapped.states.iter().map(|(_, query)| query)) {
            let sql = rules.scope(server).fill(rule).sql();
            for word in words(&sql).filter(|word| !word.contains('.')) {
                let name = if word.contains('"') { word.replace('"', "") } else { word.to_lowercase() };
                if !name.is_empty() {
                    names.push(format!("\"{name}\""));
                }
            }
        }
        names
    }
}
