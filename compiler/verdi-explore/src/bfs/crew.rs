//! Threads that help with one task after the other.
//!
//! A level may take less than a millisecond. A thread that is started or woken for it comes late, and often on the core of the thread that
//! called it. So helpers stay, and keep their cores for a moment between two tasks.

#![expect(unsafe_code, reason = "threads that outlive a task borrow from its caller")]

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::mpsc::{Receiver, Sender, TryRecvError, channel};
use std::thread::{self, JoinHandle};
use std::time::Duration;
use verdi_machine::platform::Instant;

/// How long a thread waits before it sleeps.
const PATIENCE: Duration = Duration::from_millis(1);

type Task<'a> = Box<dyn FnOnce() + Send + 'a>;

/// Up to some number of threads, the first of which is the caller's. The others start when they are first needed.
#[derive(Debug)]
pub(crate) struct Crew {
    size: usize,
    helpers: Vec<Helper>,
}

#[derive(Debug)]
struct Helper {
    tasks: Sender<Task<'static>>,
    ends: Receiver<thread::Result<()>>,
    thread: JoinHandle<()>,
}

impl Crew {
    pub(crate) fn new(size: usize) -> Self {
        Self { size, helpers: Vec::new() }
    }

    /// How many threads share some work if each should get at least `least` of it.
    pub(crate) fn threads_for(&self, work: usize, least: usize) -> usize {
        (work / least).clamp(1, self.size)
    }

    /// Calls `work` with each item, all at the same time. The items at one position always go to the same thread.
    pub(crate) fn for_each<T: Send>(&mut self, items: impl IntoIterator<Item = T>, work: impl Fn(T) + Sync) {
        let mut items = items.into_iter();
        let Some(first) = items.next() else { return };
        self.beside(items, &work, || work(first));
    }

    /// Lets a helper call `work` with each item, while this thread does its `own` work. Returns when all are done, and passes on a panic.
    pub(crate) fn beside<T: Send>(
        &mut self,
        items: impl Iterator<Item = T>,
        work: &(impl Fn(T) + Sync),
        own: impl FnOnce(),
    ) {
        let mut items = items.peekable();
        if items.peek().is_none() {
            return own();
        }
        let taken = cores::current();
        let task = |item| {
            Box::new(move || {
                cores::leave(taken);
                work(item);
            }) as Task<'_>
        };
        let tasks: Vec<Task<'_>> = items.map(task).collect();
        self.helpers.resize_with(tasks.len().max(self.helpers.len()), Helper::start);
        let busy = &self.helpers[..tasks.len()];
        for (helper, task) in busy.iter().zip(tasks) {
            // SAFETY: only the lifetime changes. Nothing below unwinds before each helper has reported that its task has ended.
            let task = unsafe { std::mem::transmute::<Task<'_>, Task<'static>>(task) };
            // A helper receives as long as the crew exists.
            let _ = helper.tasks.send(task);
        }
        // A helper that is on this core gets the chance to leave it.
        thread::yield_now();
        let own = catch_unwind(AssertUnwindSafe(own));
        let ends: Vec<_> = busy.iter().filter_map(|helper| receive(&helper.ends)).collect();
        ends.into_iter().fold(own, Result::and).unwrap_or_else(|panic| resume_unwind(panic));
    }
}

impl Helper {
    fn start() -> Self {
        let ((tasks, given), (report, ends)) = (channel::<Task<'static>>(), channel());
        let thread = thread::spawn(move || {
            while let Some(task) = receive(&given) {
                let _ = report.send(catch_unwind(AssertUnwindSafe(task)));
            }
        });
        Self { tasks, ends, thread }
    }
}

impl Drop for Crew {
    fn drop(&mut self) {
        // Helpers end when their channels are closed.
        let threads: Vec<_> = self.helpers.drain(..).map(|helper| helper.thread).collect();
        threads.into_iter().for_each(|thread| drop(thread.join()));
    }
}

/// Waits until something is done, or until `poll` returns false. Returns whether it is done.
pub(crate) fn wait_until(is_done: impl Fn() -> bool, poll: &mut dyn FnMut() -> bool) -> bool {
    let begun = Instant::now();
    while !is_done() {
        if begun.elapsed() < PATIENCE {
            thread::yield_now();
        } else if poll() {
            thread::sleep(PATIENCE / 10);
        } else {
            return false;
        }
    }
    true
}

/// The next message; `None` if there will be none. Meanwhile, any other thread that is ready may have the core.
fn receive<T>(from: &Receiver<T>) -> Option<T> {
    let begun = Instant::now();
    loop {
        match from.try_recv() {
            Err(TryRecvError::Empty) if begun.elapsed() < PATIENCE => thread::yield_now(),
            Err(TryRecvError::Empty) => return from.recv().ok(),
            received => return received.ok(),
        }
    }
}

/// Linux may leave two busy threads on one core for tens of milliseconds, while another one is idle.
#[cfg(target_os = "linux")]
mod cores {
    pub(crate) use rustix::thread::sched_getcpu as current;
    use rustix::thread::{sched_getaffinity, sched_setaffinity};

    /// Moves this thread to another core if it is on this one. Afterwards it may run on the same cores as before.
    pub(crate) fn leave(core: usize) {
        if current() == core
            && let Ok(allowed) = sched_getaffinity(None)
        {
            let mut others = allowed;
            others.unset(core);
            // It fails if there is no other core.
            let _ = sched_setaffinity(None, &others).and_then(|()| sched_setaffinity(None, &allowed));
        }
    }
}

#[cfg(not(target_os = "linux"))]
mod cores {
    pub(crate) fn current() -> usize {
        0
    }

    pub(crate) fn leave(_: usize) {}
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Barrier;

    #[test]
    fn items_are_worked_on_at_once_and_each_by_its_own_thread() {
        let (mut crew, mut threads, together) = (Crew::new(3), [const { Vec::new() }; 3], Barrier::new(3));
        for pause in [Duration::ZERO, 3 * PATIENCE, Duration::ZERO] {
            crew.for_each(&mut threads, |seen| {
                together.wait();
                seen.push(thread::current().id());
            });
            thread::sleep(pause);
        }
        assert!(threads.iter().all(|seen| *seen == [seen[0]; 3]));
        assert_eq!(threads[0][0], thread::current().id());
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn a_thread_that_has_left_a_core_may_return_to_it() {
        let allowed = || rustix::thread::sched_getaffinity(None).unwrap();
        let before = allowed();
        // The system may move the thread back at once.
        let has_left = (0..100).any(|_| {
            let core = cores::current();
            cores::leave(core);
            cores::current() != core
        });
        assert_eq!(has_left, before.count() > 1);
        assert_eq!(allowed(), before);
    }

    #[test]
    fn a_panic_reaches_the_caller_after_all_others_are_done() {
        let mut crew = Crew::new(3);
        for failing in 0..3 {
            let mut done = [false; 3];
            let work = |(at, done): (usize, &mut bool)| {
                assert_ne!(at, failing);
                thread::sleep(3 * PATIENCE);
                *done = true;
            };
            let ended = catch_unwind(AssertUnwindSafe(|| crew.for_each(done.iter_mut().enumerate(), work)));
            assert!(ended.is_err());
            assert_eq!(done, [0, 1, 2].map(|at| at != failing));
        }
    }
}
