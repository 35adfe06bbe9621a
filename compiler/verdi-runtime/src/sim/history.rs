use crate::json::to_json;
use crate::process::Process;
use serde_json::json;
use std::collections::BTreeMap;
use std::io::{Result, Write};
use std::ops::Range;
use std::time::Duration;

/// An entry of a history.
#[derive(Clone, Debug, PartialEq)]
pub struct Moment<P: Process> {
    /// The time.
    pub at: Duration,
    /// The client process, which performs one operation at a time.
    pub process: u64,
    /// What happened to its operation.
    pub what: What<P>,
}

/// What happens to an operation.
#[derive(Clone, Debug, PartialEq)]
pub enum What<P: Process> {
    /// It starts.
    Invoke(P::Input),
    /// It ends with an output.
    Ok(P::Output),
    /// It did not take effect, and will not.
    Fail,
    /// There is no answer. It may have taken effect, or may still do so.
    Info,
}

/// A cluster that was restored from a backup, which has lost what happened after the backup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Restored {
    /// When the backup was made. What was answered before is in it, and what was asked for afterwards is not.
    pub(crate) backup: Range<Duration>,
    /// When the nodes before had ended, and those of the backup had not started yet.
    pub(crate) at: Duration,
}

impl Restored {
    /// The history as the restored cluster knows it, without the operations that it has lost. One that ran while the backup was made may
    /// have taken effect in it.
    pub(crate) fn remember<P: Process>(&self, history: Vec<Moment<P>>) -> Vec<Moment<P>> {
        let mut open = BTreeMap::new();
        let mut what: Vec<Option<What<P>>> = history.iter().map(|moment| Some(moment.what.clone())).collect();
        for (at, moment) in history.iter().enumerate() {
            if matches!(moment.what, What::Invoke(_)) {
                open.insert(moment.process, at);
            } else if let Some(begin) = open.remove(&moment.process)
                && moment.at > self.backup.start
                && moment.at <= self.at
            {
                if history[begin].at >= self.backup.end {
                    (what[begin], what[at]) = (None, None);
                } else if moment.what != What::Fail {
                    what[at] = Some(What::Info);
                }
            }
        }
        // After an operation without an answer, its client goes on as another process.
        let mut next = history.iter().map(|moment| moment.process + 1).max().unwrap_or_default();
        let mut names = BTreeMap::new();
        let remembered = history.into_iter().zip(what).filter_map(|(moment, what)| {
            let process = *names.get(&moment.process).unwrap_or(&moment.process);
            let what = what?;
            if what == What::Info {
                names.insert(moment.process, next);
                next += 1;
            }
            Some(Moment { at: moment.at, process, what })
        });
        remembered.collect()
    }
}

/// Writes a history in the form that `verdic history` reads. Each line is a JSON object; `at` is the time in microseconds.
///
/// # Errors
/// Those of the writer.
pub fn write_history<P: Process>(history: &[Moment<P>], mut to: impl Write) -> Result<()> {
    for Moment { at, process, what } in history {
        let mut line = match what {
            What::Invoke(input) => json!({"type": "invoke", "input": to_json(input)?}),
            What::Ok(output) => json!({"type": "ok", "output": to_json(output)?}),
            What::Fail => json!({"type": "fail"}),
            What::Info => json!({"type": "info"}),
        };
        line["process"] = (*process).into();
        line["at"] = (at.as_micros() as u64).into();
        writeln!(to, "{line}")?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{Add, Answer, Numbers};

    #[test]
    fn a_restored_cluster_has_lost_what_came_after_the_backup() {
        let moment = |at, process, what| Moment::<Numbers> { at: Duration::from_secs(at), process, what };
        let done = |place| What::Ok(Answer::Added { place });
        let history = vec![
            moment(0, 0, What::Invoke(Add(0))),
            moment(1, 1, What::Invoke(Add(1))),
            moment(2, 0, done(0)),
            moment(4, 1, done(1)),
            moment(6, 1, What::Invoke(Add(2))),
            moment(7, 1, done(2)),
            moment(8, 1, What::Invoke(Add(3))),
            moment(11, 1, done(2)),
        ];
        let restored =
            Restored { backup: Duration::from_secs(3)..Duration::from_secs(5), at: Duration::from_secs(9) };
        assert_eq!(
            restored.remember(history.clone()),
            [
                history[0].clone(),
                history[1].clone(),
                history[2].clone(),
                moment(4, 1, What::Info),
                moment(8, 2, What::Invoke(Add(3))),
                moment(11, 2, done(2)),
            ]
        );
    }
}
