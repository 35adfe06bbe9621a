//! Replicas whose clocks are disputed, and leaders whose followers do not catch up.

use super::tests::settings;
use super::{Engine, Packet, Refusal, Report, Visit, Welcome};
use crate::disk::Simulated;
use crate::folders::Folders;
use crate::journal::doubt::Reach;
use crate::process::{Effects, Handled, Identity, Leadership, LogEnd};
use crate::testing::{Resend, Server};
use crate::{Caller, Event, Fault, Node, Process, Time};
use serde::{Deserialize, Serialize};
use std::time::Duration;

const ME: Server = Server(2);

/// The index of the last entry, which is the only one of term 2.
const LAST: i64 = 99;

/// A replica in term 2. A message may replace its state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Replica {
    leader: Option<Server>,
    commit: i64,
}

impl Process for Replica {
    type Node = Server;
    type Message = Option<Self>;
    type Input = ();
    type Output = ();
    type Timer = Resend;

    const SYSTEM: &'static str = "Replica";
    const PROTOCOL: u64 = 1;
    const DURABLE: bool = true;
    const READS_CLOCK: bool = true;

    fn new(_: Server) -> Result<Self, Fault> {
        Ok(Self::default())
    }

    fn timers(&self) -> &'static [Resend] {
        &[]
    }

    fn start(&mut self, _: &mut Effects<Self>) -> Handled {
        Ok(true)
    }

    fn input(&mut self, (): (), _: Caller, _: &mut Effects<Self>) -> Handled {
        Ok(true)
    }

    fn message(&mut self, new: Option<Self>, _: Server, _: &mut Effects<Self>) -> Handled {
        *self = new.unwrap_or(*self);
        Ok(true)
    }

    fn timeout(&mut self, _: Resend, _: &mut Effects<Self>) -> Handled {
        Ok(true)
    }

    fn reboot(&mut self, _: &mut Effects<Self>) -> Handled {
        self.leader = None;
        Ok(true)
    }

    fn crash(&mut self) -> Result<(), Fault> {
        Ok(())
    }

    fn take_changed(&mut self) -> bool {
        false
    }

    fn leadership(&self) -> Leadership<Server> {
        Leadership {
            is_leader: Some(self.leader == Some(ME)),
            term: Some(2),
            leader: self.leader,
            joining: None,
        }
    }

    fn replicated_log(&self) -> Option<LogEnd> {
        Some(LogEnd { term: 2, index: LAST, commit: self.commit })
    }

    fn term_at(&self, index: i64) -> Option<i64> {
        Some(entry(index).term)
    }

    fn promises(&self) -> Option<[i64; 3]> {
        Some([2, 0, 0])
    }
}

fn entry(index: i64) -> Reach {
    Reach { term: if index < LAST { 1 } else { 2 }, index }
}

/// The engine of a node that has restarted, and its time.
struct Member {
    engine: Engine<Replica, Simulated, ()>,
    now: Duration,
}

impl Member {
    fn new() -> Self {
        let engine = Engine::start(Node::new(ME, 0).unwrap(), false, Simulated::new(0), settings()).unwrap();
        Self { engine, now: Duration::ZERO }
    }

    fn set_state(&mut self, leader: Option<Server>, commit: i64) {
        let message = Some(Replica { leader, commit });
        self.engine.happen(Event::Message { source: ME, message }, self.now);
    }

    /// Visits a node whose log ends at `index`, and whose clock is `ahead`.
    fn visit(&mut self, node: Server, index: i64, ahead: Duration) {
        let own = Folders::open(Simulated::new(0), 7, false).unwrap().standing(node.name(), false, &[]);
        let clock = Time::from_micros((self.now + ahead).as_micros() as i64);
        let report = Report { reach: entry(index), host: clock, clock, ..Report::default() };
        let visit = Visit::Answered(Box::new(Welcome { own, refusal: None }), report);
        self.engine.visited(node, visit, self.now);
    }

    /// Leads for five seconds, in each of which the logs of the others end at `ends`. Returns whether the
    /// node has stepped down.
    fn lead(&mut self, first_answers: bool, ends: impl Fn(i64) -> [i64; 2]) -> bool {
        self.set_state(Some(ME), LAST);
        for second in 0..5 {
            self.now += Duration::from_secs(1);
            if first_answers {
                self.engine.packet(Server(0), Packet::Message(None), self.now);
            }
            for (node, index) in (0..).zip(ends(second)) {
                self.visit(Server(node), index, Duration::ZERO);
            }
        }
        !self.engine.leads()
    }
}

#[test]
fn a_node_with_a_disputed_clock_is_ready_only_if_it_takes_inputs() {
    let other = Some(Server(0));
    for (leader, commit, serves) in
        [(Some(ME), LAST, false), (None, LAST, false), (other, 1, false), (other, LAST, true)]
    {
        let mut member = Member::new();
        member.visit(Server(0), LAST, Duration::from_secs(60));
        member.set_state(leader, commit);

        let reason = (!serves).then(|| "no majority has confirmed its clock yet".to_owned());
        assert_eq!(member.engine.unready(), reason, "{leader:?}, {commit}");
        assert_eq!(member.engine.input((), 0, (), false, member.now).err(), reason.map(Refusal::NotNow));

        member.visit(Server(1), LAST, Duration::ZERO);
        assert_eq!(member.engine.unready(), None);
    }
}

#[test]
fn a_leader_makes_way_once_each_time_a_follower_is_stuck() {
    let mut member = Member::new();
    for _ in 0..2 {
        assert!(member.lead(true, |_| [5, LAST]));
        assert!(!member.lead(true, |_| [5, LAST]));
        assert!(!member.lead(true, |_| [LAST, LAST]));
    }
}

#[test]
fn a_leader_stays_if_an_election_would_not_help() {
    assert!(!Member::new().lead(true, |second| [second, LAST]), "the follower is only slow");
    assert!(!Member::new().lead(false, |_| [5, LAST]), "the follower is cut off");
    assert!(!Member::new().lead(true, |_| [5, 5]), "the next leader might lack the entries");
}
