//! The tasks of a node. Tokio ends only the task that panics, and the node would go on without it.

use anyhow::{Result, ensure};
use std::cell::Cell;
use std::rc::Rc;
use tokio::sync::Notify;

/// Starts tasks, and knows whether one of them has panicked.
#[derive(Clone)]
pub(super) struct Tasks {
    has_panicked: Rc<Cell<bool>>,
    wake: Rc<Notify>,
}

/// Reports a panic that drops it.
struct Watch(Tasks);

impl Drop for Watch {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.0.has_panicked.set(true);
            self.0.wake.notify_one();
        }
    }
}

impl Tasks {
    /// `wake` is notified when a task panics.
    pub(super) fn new(wake: Rc<Notify>) -> Self {
        Self { has_panicked: Rc::default(), wake }
    }

    /// Runs a task on this thread.
    pub(super) fn spawn(self, task: impl Future + 'static) {
        // Without a box, the block below would have room for it twice.
        let task = Box::pin(task);
        tokio::task::spawn_local(async move {
            let _watch = Watch(self);
            task.await;
        });
    }

    /// Checks that no task has panicked.
    pub(super) fn check(&self) -> Result<()> {
        ensure!(!self.has_panicked.get(), "a task has panicked, and the node stops");
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_a_task_that_panics_stops_the_node() {
        let wake = Rc::new(Notify::new());
        let tasks = Tasks::new(wake.clone());
        let local = tokio::task::LocalSet::new();
        let run = async |is_sound: bool| {
            let wake_at_end = wake.clone();
            tasks.clone().spawn(async move {
                assert!(is_sound);
                wake_at_end.notify_one();
            });
            wake.notified().await;
            tasks.check()
        };
        assert!(local.run_until(run(true)).await.is_ok());
        assert!(local.run_until(run(false)).await.is_err());
    }
}
