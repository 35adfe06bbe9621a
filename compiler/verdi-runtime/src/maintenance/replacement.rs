//! Writes a data folder for a node that has lost its own, in a system without a replicated log.
//!
//! The node begins as if it had never run, except for what its transformers learn from the other nodes. This
//! is outside the model, so the report says what is lost.

use crate::choices::Choices;
use crate::disk::Folder;
use crate::folders::first_states::FirstStates;
use crate::folders::{Folders, Standing};
use crate::journal::{Journal, Sizes, Snapshot, restoring, stopped};
use crate::node::{first_deadlines, tickets};
use crate::process::{Effects, Identity, Process};
use crate::schema::Schema;
use crate::{Time, clock};
use anyhow::{Result, ensure};

/// Another node of the cluster, which has forgotten all packets of the lost node.
pub(crate) struct Survivor<P> {
    pub(crate) standing: Standing,
    pub(crate) state: P,
}

/// Checks that a node can be replaced in a folder. It changes nothing.
pub(crate) fn check_replaceable<P: Process>(folder: &Folder, me: P::Node) -> Result<()> {
    ensure!(
        P::new(me)?.replicated_log().is_none(),
        "the other nodes have the data of {me}: start it with an empty folder, and run `remove-server` and \
         `add-server` for it"
    );
    ensure!(
        P::keeps_state(me) && P::DURABLE,
        "{me} stores nothing, so it needs no `replace`: start it with an empty folder"
    );
    ensure!(
        !stopped::has_run(folder)? || restoring::is_unfinished(folder)?,
        "`{folder}` has data. If it is damaged or out of date, move the folder away and run `replace` again"
    );
    Ok(())
}

/// Writes the folder of a replacement. `random` must differ each time. Handlers read [`Time::now`].
pub(crate) fn replace<P: Process>(
    folder: &Folder,
    cluster: &str,
    me: P::Node,
    survivors: &[Survivor<P>],
    random: u64,
) -> Result<Vec<String>> {
    check_replaceable::<P>(folder, me)?;

    let mut state = P::new(me)?;
    let mut gaps = Vec::new();
    for Survivor { standing, state: other } in survivors {
        if !state.recover_from(other) {
            gaps.push(&standing.folder.node);
        }
    }
    tickets::skip_to_time(&mut state, Time::now());
    let mut fx = Effects::new();
    clock::during(Time::now(), || Choices::open(random).during(|| state.start(&mut fx))).0?;
    let mut first = Snapshot::new(1, state);
    first.deadlines = first_deadlines(me, &first.process, &fx, Time::now());

    let standings: Vec<&Standing> = survivors.iter().map(|survivor| &survivor.standing).collect();
    restoring::begin(folder)?;
    Folders::replace(folder.clone(), me.name(), &standings, random)?
        .admit_first_states(FirstStates::of::<P>())?;
    Journal::begin_with(folder.clone(), cluster, me, &first, Sizes::default())?;
    restoring::finish(folder, random)?;

    let mut lines = losses::<P>(me, !survivors.is_empty());
    for node in gaps {
        lines.push(format!(
            "Some messages to {node} are known to be lost. From now on, {node} stores a number for each message from {me}."
        ));
    }
    lines.push(format!("{me} can be started."));
    Ok(lines)
}

/// Says what a replacement lacks.
fn losses<P: Process>(me: P::Node, has_survivors: bool) -> Vec<String> {
    let mut own = Vec::new();
    let mut of_transformers = Vec::new();
    let fields = Schema::of::<P>().map(|schema| schema.durable_fields(me.name())).unwrap_or_default();
    for field in fields.iter().filter(|field| !has_survivors || !P::RECOVERED.contains(&field.label.as_str()))
    {
        match &field.name_in_source {
            Some(name) => own.push(format!("`{name}`")),
            None => of_transformers.push(format!("`{}`", field.label)),
        }
    }

    let mut lines = vec![format!(
        "Lost: the messages that {me} had not delivered, and the inputs that it had not answered."
    )];
    if P::IS_LOGGED {
        lines.push(format!("Lost: the handlers that waited on {me}, and its armed timers."));
    }
    if !own.is_empty() {
        lines.push(format!(
            "Lost: the values of {}. These fields have their initial values again, so claims that relate them to \
             other nodes may be false.",
            own.join(", ")
        ));
    }
    if !of_transformers.is_empty() {
        lines.push(format!(
            "Lost: the values of {}, which belong to a transformer. Its guarantees may no longer hold.",
            of_transformers.join(", ")
        ));
    }
    lines
}
