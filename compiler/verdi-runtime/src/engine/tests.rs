use super::*;
use crate::disk::Simulated;
use crate::process::{Effects, Handled, Leadership, LogEnd, Promise};
use crate::testing::{Resend, Server};

/// What a replica knows of its log. A message replaces it. The program counts all nodes as members at first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Replica {
    /// The index of an entry that makes it a member.
    added_at: Option<i64>,
    commit: i64,
    follows: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
enum Input {
    AddServer { replica: String },
}

impl Process for Replica {
    type Node = Server;
    type Message = Self;
    type Input = Input;
    type Output = ();
    type Timer = Resend;

    const SYSTEM: &'static str = "Replica";
    const PROTOCOL: u64 = 1;
    const DURABLE: bool = true;
    const HAS_MEMBERS: bool = true;

    fn new(_: Server) -> Result<Self, Fault> {
        Ok(Self::default())
    }

    fn timers(&self) -> &'static [Resend] {
        &[Resend]
    }

    fn start(&mut self, _: &mut Effects<Self>) -> Handled {
        Ok(true)
    }

    fn input(&mut self, _: Input, _: Caller, _: &mut Effects<Self>) -> Handled {
        Ok(false)
    }

    fn message(&mut self, new: Self, _: Server, fx: &mut Effects<Self>) -> Handled {
        *self = new;
        fx.timers.push((Resend, true));
        Ok(true)
    }

    fn timeout(&mut self, _: Resend, _: &mut Effects<Self>) -> Handled {
        Ok(true)
    }

    fn leadership(&self) -> Leadership<Server> {
        Leadership {
            is_leader: None,
            term: Some(1),
            leader: self.follows.then_some(Server(0)),
            joining: None,
        }
    }

    fn reboot(&mut self, _: &mut Effects<Self>) -> Handled {
        self.follows = false;
        Ok(true)
    }

    fn crash(&mut self) -> Result<(), Fault> {
        Ok(())
    }

    fn take_changed(&mut self) -> bool {
        true
    }

    fn replicated_log(&self) -> Option<LogEnd> {
        Some(LogEnd { term: 1, index: 9, commit: self.commit })
    }

    fn promises(&self) -> Option<[i64; 3]> {
        Some([1, 0, 0])
    }

    fn extra_promises(&self) -> Vec<Promise> {
        vec![Promise::of(&self.added_at)]
    }

    fn last_change(&self, after: i64) -> Option<(i64, bool)> {
        self.added_at.filter(|index| *index > after).map(|index| (index, true))
    }
}

/// The last node, which has begun to join at index 3.
struct Joiner(Engine<Replica, Simulated, ()>);

const NOW: Duration = Duration::ZERO;

pub(super) fn settings() -> Settings {
    Settings {
        logic: Vec::new(),
        spare: Vec::new(),
        request_time: Duration::from_secs(1),
        pending_bytes: 1,
        started_us: 1,
        date: Time::default(),
        mark: 1,
        events: None,
        runs_extern_code: false,
        forgetful: false,
    }
}

fn start(disk: Simulated, is_new: bool) -> Engine<Replica, Simulated, ()> {
    Engine::start(Node::new(Server(2), 0).unwrap(), is_new, disk, settings()).unwrap()
}

impl Joiner {
    fn new() -> Self {
        Self::on(Simulated::new(0))
    }

    fn on(disk: Simulated) -> Self {
        let mut this = Self(start(disk, true));
        this.meet(2, 3, false);
        assert_eq!(this.0.folders.joins(), Some(3));
        this.meet(2, 3, false);
        this
    }

    /// It visits the others, which count the first nodes as members. The very first leads.
    fn meet(&mut self, members: usize, commit: i64, is_changing: bool) {
        for other in 0..2 {
            let relies_on = Server::NAMES[..members].iter().map(|name| (*name).to_owned()).collect();
            let folder = Folders::open(Simulated::new(0), 7, false).unwrap().standing(
                Server(other).name(),
                false,
                &[],
            );
            let own = Standing { relies_on, leads: other == 0, commit, is_changing, ..folder };
            self.0.visited(
                Server(other),
                Visit::Answered(Box::new(Welcome { own, refusal: None }), Report::default()),
                NOW,
            );
        }
    }

    fn learn(&mut self, added_at: Option<i64>, commit: i64) {
        self.0.packet(Server(0), Packet::Message(Replica { added_at, commit, follows: true }), NOW);
    }

    /// Takes a turn, and stores its events.
    fn turn(&mut self, now: Duration) {
        let mut actions = Vec::new();
        self.0.turn(now, &mut actions).unwrap();
        for action in actions {
            if let Action::Write(batch, _) = action {
                self.0.stored(batch.up_to);
            }
        }
    }

    fn is_joining(&self) -> bool {
        self.0.standing().is_joining
    }
}

#[test]
fn a_node_joins_until_its_addition_is_committed_and_stored() {
    let mut joiner = Joiner::new();
    joiner.learn(Some(4), 3);
    joiner.meet(3, 3, true);
    joiner.turn(NOW);
    assert!(joiner.is_joining() && !joiner.0.hold(NOW));
    assert!(joiner.0.next_timer().is_some(), "the others may need it as their leader");
    joiner.learn(None, 5);
    joiner.turn(NOW);
    assert!(joiner.is_joining() && joiner.0.next_timer().is_none(), "a new leader has dropped the entry");
    joiner.learn(Some(6), 6);
    joiner.meet(3, 6, false);
    assert!(joiner.is_joining());
    joiner.turn(NOW);
    assert!(!joiner.is_joining() && joiner.0.hold(NOW));
}

#[test]
fn a_visit_that_arrives_late_does_not_make_a_removed_node_a_founder() {
    let mut removed = start(Simulated::new(0), true);
    for other in [Server(0), Server(1)] {
        let with_members = |count: usize| {
            let folder =
                Folders::open(Simulated::new(0), 7, false).unwrap().standing(other.name(), false, &[]);
            let relies_on = Server::NAMES[..count].iter().map(|name| (*name).to_owned()).collect();
            Standing { relies_on, ..folder }
        };
        let welcome = Welcome { own: with_members(2), refusal: None };
        removed.visited(other, Visit::Answered(Box::new(welcome), Report::default()), NOW);
        removed.receive(with_members(3), NOW);
    }
    assert!(removed.is_new, "it has to wait for a leader, and join");
}

#[test]
fn a_node_that_gets_its_addition_in_a_snapshot_believes_a_leader() {
    let mut joiner = Joiner::new();
    joiner.learn(None, 7);
    joiner.turn(NOW);
    joiner.meet(3, 8, false);
    assert!(joiner.is_joining(), "it may lack the entry");
    joiner.meet(3, 7, false);
    assert!(!joiner.is_joining());
}

#[test]
fn a_member_that_does_not_catch_up_is_not_ready() {
    let mut member = Joiner::new();
    member.learn(Some(4), 4);
    member.meet(3, 9, false);
    let mut unready_at = |seconds, commit| {
        member.learn(Some(4), commit);
        member.turn(Duration::from_secs(seconds));
        member.0.unready()
    };
    assert_eq!([unready_at(1, 4), unready_at(4, 5)], [None, None]);
    assert_eq!(unready_at(7, 5).as_deref(), Some("it is not catching up with its leader"));
    assert_eq!(unready_at(10, 9), None);
}

#[test]
fn a_node_that_has_missed_its_addition_forgets_a_leader_that_is_gone() {
    let mut joiner = Joiner::new();
    joiner.learn(None, 3);
    joiner.meet(3, 3, true);
    let mut follows_at = |seconds, is_gone| {
        if is_gone {
            joiner.0.disconnected(Server(0));
        }
        joiner.0.reconsider(Duration::from_secs(seconds));
        joiner.0.node().process().follows
    };
    assert!(follows_at(0, false) && follows_at(5, false) && follows_at(6, true) && !follows_at(8, true));
}

/// What the first node shows after its second start.
fn restarted() -> Standing {
    let mut standing =
        Folders::open(Simulated::new(0), 7, false).unwrap().standing(Server(0).name(), false, &[]);
    standing.folder.marks.last.push(8);
    standing
}

/// A suspended node finds old visits in its queue, so it may meet the other before its election.
#[test]
fn a_restarted_node_is_not_heard_before_it_has_answered_whether_it_leads() {
    for leads in [false, true] {
        let disk = Simulated::new(0);
        let Joiner(mut engine) = Joiner::on(disk.clone());
        let candidate = Standing { term: Some(1), ..restarted() };
        let mut late = Standing { leads: true, ..candidate.clone() };
        late.folder.marks.last.pop();
        for visitor in [candidate.clone(), late, candidate.clone()] {
            engine.receive(visitor, NOW);
        }
        engine.turn(NOW, &mut Vec::new()).expect("it may have led the term before its restart");
        assert!(!engine.talks_to(Server(0)));

        let answer = Welcome { own: Standing { leads, ..candidate }, refusal: None };
        engine.visited(Server(0), Visit::Answered(Box::new(answer), Report::default()), NOW);
        assert_eq!(engine.turn(NOW, &mut Vec::new()).is_err(), leads);
        assert_eq!(engine.talks_to(Server(0)), !leads);
        assert_eq!(start(disk, false).folders.is_witness(), leads);
    }
}

#[test]
fn a_node_stops_if_its_term_has_a_second_leader_and_then_talks_to_nobody() {
    for (term, stops) in [(2, false), (1, true)] {
        let disk = Simulated::new(0);
        let Joiner(mut engine) = Joiner::on(disk.clone());
        let leader = Standing { leads: true, term: Some(term), ..restarted() };
        engine.receive(leader.clone(), NOW);
        assert_eq!(engine.turn(NOW, &mut Vec::new()).is_err(), stops, "term {term}");

        let mut engine = start(disk, false);
        engine.visited(
            Server(0),
            Visit::Answered(Box::new(Welcome { own: leader, refusal: None }), Report::default()),
            NOW,
        );
        engine.turn(NOW, &mut Vec::new()).unwrap();
        assert_eq!(engine.talks_to(Server(0)), !stops, "term {term}");
        assert_eq!(engine.unready().is_some_and(|reason| reason.contains(LOST)), stops, "term {term}");
    }
}

#[test]
fn a_write_that_changes_an_extra_promise_is_not_repairable() {
    let mut joiner = Joiner::new();
    joiner.learn(Some(4), 3);
    joiner.0.begin_writing();

    joiner.learn(Some(4), 4);
    assert!(joiner.0.begin_writing().is_some());

    joiner.learn(Some(5), 4);
    assert!(joiner.0.begin_writing().is_none());
    assert!(joiner.0.begin_writing().is_some());
}
