//! A node that stores nothing runs `on start` only once, even if it comes back with an empty folder.

use super::tests::settings;
use super::*;
use crate::disk::Simulated;
use crate::process::{Effects, Handled};
use crate::testing::{Resend, Server};

/// Remembers its first event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
enum Kiosk {
    New,
    Started,
    Rebooted,
}

impl Process for Kiosk {
    type Node = Server;
    type Message = ();
    type Input = ();
    type Output = ();
    type Timer = Resend;

    const SYSTEM: &'static str = "Kiosk";
    const PROTOCOL: u64 = 1;
    const DURABLE: bool = true;

    fn new(_: Server) -> Result<Self, Fault> {
        Ok(Self::New)
    }

    fn timers(&self) -> &'static [Resend] {
        &[]
    }

    fn start(&mut self, _: &mut Effects<Self>) -> Handled {
        *self = Self::Started;
        Ok(true)
    }

    fn reboot(&mut self, _: &mut Effects<Self>) -> Handled {
        *self = Self::Rebooted;
        Ok(true)
    }

    fn input(&mut self, (): (), _: Caller, _: &mut Effects<Self>) -> Handled {
        Ok(false)
    }

    fn message(&mut self, (): (), _: Server, _: &mut Effects<Self>) -> Handled {
        Ok(false)
    }

    fn timeout(&mut self, _: Resend, _: &mut Effects<Self>) -> Handled {
        Ok(false)
    }

    fn crash(&mut self) -> Result<(), Fault> {
        Ok(())
    }

    fn take_changed(&mut self) -> bool {
        false
    }

    fn keeps_state(_: Server) -> bool {
        false
    }
}

type Host = Engine<Kiosk, Simulated, ()>;

const NOW: Duration = Duration::ZERO;

fn with_empty_folder(node: Server, mark: u64) -> Result<Host, JournalError> {
    let node = Node::new(node, 0).expect("a kiosk has a first state");
    Engine::start(node, true, Simulated::new(0), Settings { mark, ..settings() })
}

fn visit(visitor: &mut Host, host: &mut Host) {
    let welcome = host.receive(visitor.standing(), NOW);
    visitor.visited(host.node().me(), Visit::Answered(Box::new(welcome), Report::default()), NOW);
}

#[test]
fn a_visit_that_arrives_late_does_not_make_a_node_start_again() -> Result<(), JournalError> {
    let mut first = with_empty_folder(Server(0), 1)?;
    let mut second = with_empty_folder(Server(1), 2)?;
    let mut third = with_empty_folder(Server(2), 3)?;
    visit(&mut first, &mut second);
    visit(&mut first, &mut third);
    visit(&mut third, &mut first);
    visit(&mut third, &mut second);
    assert_eq!([first.node().process(), third.node().process()], [&Kiosk::Started; 2]);

    // Only the first node survives. It sets out on a visit before it hears of the new folders.
    let mut second = with_empty_folder(Server(1), 4)?;
    let mut third = with_empty_folder(Server(2), 5)?;
    let late = first.standing();
    visit(&mut third, &mut first);
    third.receive(late, NOW);
    assert_eq!(third.node().process(), &Kiosk::New);

    visit(&mut third, &mut second);
    assert_eq!(third.node().process(), &Kiosk::Rebooted);
    Ok(())
}
