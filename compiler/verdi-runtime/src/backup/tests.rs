use super::beginning::Beginning;
use super::format::{Head, Section, write_line};
use crate::disk::{Disk, Simulated};
use crate::journal::{Journal, JournalError, Sizes, Snapshot};
use crate::process::{Effects, Handled, Identity, LogEnd};
use crate::succession::{Successor, Translation};
use crate::testing::{Resend, Server};
use crate::{Caller, Fault, Node, Process};
use anyhow::Result;
use serde::{Deserialize, Serialize};

const SIZES: Sizes = Sizes { segment: 600, log: 10_000 };
const ALL: [Server; 3] = [Server(0), Server(1), Server(2)];

/// The end of a log, which is replicated unless its term is 0. Each version takes over from the one before, and adds 100 to the index.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Log<const VERSION: usize> {
    me: Server,
    term: i64,
    index: i64,
    /// The number of members, which are the first nodes. Version 2 has all until a reboot, and then one.
    members: usize,
}

impl<const VERSION: usize> Process for Log<VERSION> {
    type Node = Server;
    type Message = ();
    type Input = ();
    type Output = ();
    type Timer = Resend;

    const SYSTEM: &'static str = "Log";
    const PROTOCOL: u64 = VERSION as u64;
    const LOGIC: &'static [u64] = [11, 12, 13].split_at(VERSION).0;
    const BEFORE: Option<Translation> = match VERSION {
        2 => Some(Translation::of::<Log<2>>()),
        3 => Some(Translation::of::<Log<3>>()),
        _ => None,
    };
    const DURABLE: bool = true;

    fn new(me: Server) -> Result<Self, Fault> {
        Ok(Self { me, term: 0, index: 0, members: 3 })
    }

    fn timers(&self) -> &'static [Resend] {
        &[]
    }

    fn start(&mut self, _: &mut Effects<Self>) -> Handled {
        Ok(false)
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

    fn reboot(&mut self, _: &mut Effects<Self>) -> Handled {
        self.members = if VERSION == 2 { 1 } else { 3 };
        Ok(false)
    }

    fn relies_on(&self, node: Server) -> bool {
        node.index() < self.members
    }

    fn crash(&mut self) -> Result<(), Fault> {
        Ok(())
    }

    fn take_changed(&mut self) -> bool {
        false
    }

    fn replicated_log(&self) -> Option<LogEnd> {
        (self.term > 0).then_some(LogEnd { term: self.term, index: self.index, commit: 0 })
    }

    fn copy_for(&self, me: Server) -> Option<Self> {
        Some(Self { me, ..*self })
    }
}

macro_rules! successor {
    ($before:literal, $now:literal, $($translation:ident),*) => {
        impl Successor for Log<$now> {
            type Before = Log<$before>;

            fn state(&Log { me, term, index, .. }: &Log<$before>) -> Result<Option<Self>, Fault> {
                Ok(Some(Self { me, term, index: index + 100, members: 3 }))
            }

            $(fn $translation((): &()) -> Option<()> {
                Some(())
            })*
        }
    };
}

successor!(1, 2, message_now, message_before, input_now, input_before, output_now, output_before);
successor!(2, 3, message_now, message_before, input_now, input_before, output_now, output_before);

/// A backup of the first nodes, whose logs end with these terms and indices.
fn backup<const VERSION: usize>(ends: &[(i64, i64)]) -> Vec<u8> {
    let mut file = Vec::new();
    write_line(&mut file, &Head::new::<Log<VERSION>>("old", 7, &ALL[..ends.len()], Log::<VERSION>::LOGIC))
        .unwrap();
    for (me, &(term, index)) in ALL.into_iter().zip(ends) {
        let (node, disk) =
            (Node::restored(me, Log::<VERSION> { me, term, index, members: 3 }, 5, 0), Simulated::new(0));
        let bytes = Snapshot::of(&node).write_to(&disk, "state").unwrap().bytes();
        write_line(&mut file, &Section { node: me.name().into(), at: 5, bytes }).unwrap();
        std::io::copy(&mut disk.open("state").unwrap(), &mut file).unwrap();
    }
    file
}

fn restore<const VERSION: usize>(mut file: &[u8], disks: &[Simulated; 3]) -> Result<Beginning<Log<VERSION>>> {
    let beginning =
        Beginning::<Log<VERSION>>::read(&mut file, "file", &ALL, Log::<VERSION>::LOGIC, &Default::default())?;
    beginning.write("new", SIZES, 1, |node| Ok(disks[node.index()].clone()))?;
    Ok(beginning)
}

fn disks(seed: u64) -> [Simulated; 3] {
    [0, 1, 2].map(|index| Simulated::new(seed * 3 + index))
}

/// Starts a node, and returns the end of its log.
fn start<const VERSION: usize>(disk: &Simulated, me: Server) -> Result<(i64, i64), JournalError> {
    let opened = Journal::open_sized::<Log<VERSION>>(disk.clone(), "new", me, 0, SIZES)?;
    let state = opened.node.process();
    assert_eq!(state.me, me);
    Ok((state.term, state.index))
}

fn ends<const VERSION: usize>(disks: &[Simulated; 3]) -> [(i64, i64); 3] {
    ALL.map(|me| start::<VERSION>(&disks[me.index()], me).unwrap())
}

#[test]
fn all_nodes_begin_with_the_latest_replicated_log() {
    for (copied, latest) in
        [(&[(1, 9), (2, 4), (2, 3)][..], (2, 4)), (&[(1, 2), (1, 3)], (1, 3)), (&[(1, 2)], (1, 2))]
    {
        let disks = disks(0);
        let beginning = restore::<1>(&backup::<1>(copied), &disks).unwrap();
        assert_eq!((beginning.missing.len(), beginning.is_of_minority), (0, copied.len() == 1));
        assert_eq!(ends::<1>(&disks), [latest; 3]);
    }
}

#[test]
fn without_a_replicated_log_each_node_begins_with_its_own_state() {
    let disks = disks(0);
    assert_eq!(restore::<1>(&backup::<1>(&[(0, 1), (0, 2)]), &disks).unwrap().missing, [Server(2)]);
    assert!(disks[2].list().unwrap().is_empty());
    assert_eq!(ends::<1>(&disks), [(0, 1), (0, 2), (0, 0)]);
}

#[test]
fn backups_of_earlier_programs_are_translated() {
    for (file, index) in [(backup::<1>(&[(1, 2)]), 202), (backup::<2>(&[(1, 2)]), 102)] {
        let disks = disks(0);
        restore::<3>(&file, &disks).unwrap();
        assert_eq!(ends::<3>(&disks), [(1, index); 3]);
    }
    let error = restore::<2>(&backup::<3>(&[(1, 2)]), &disks(0)).err().unwrap().to_string();
    assert!(error.contains("applies inputs differently"), "{error}");
}

#[test]
fn a_minority_is_one_of_the_members_that_a_reboot_finds() {
    assert!(!restore::<2>(&backup::<1>(&[(1, 2)]), &disks(0)).unwrap().is_of_minority);
}

#[test]
fn the_program_must_know_how_inputs_were_applied() {
    let file = backup::<2>(&[(1, 2)]);
    let (head, rest) = file.split_at(file.iter().position(|byte| *byte == b'\n').unwrap());
    let with = |logic: &str| {
        let head = str::from_utf8(head).unwrap().replace(r#""logic":[11,12],"#, logic);
        restore::<2>(&[head.as_bytes(), rest].concat(), &disks(0)).map(|_| ())
    };
    with("").unwrap();
    with(r#""logic":[11],"#).unwrap();
    for logic in [r#""logic":[11,99],"#, r#""logic":[11,12,13],"#] {
        assert!(with(logic).unwrap_err().to_string().contains("applies inputs differently"));
    }
}

#[test]
fn a_damaged_backup_leaves_the_folders_empty() {
    let (mut file, disks) = (backup::<1>(&[(1, 2), (1, 3)]), disks(0));
    assert!((0..file.len()).all(|len| restore::<1>(&file[..len], &disks).is_err()));
    let in_state = file.len() - 9;
    file[in_state] ^= 1;
    assert!(restore::<1>(&file, &disks).err().unwrap().to_string().contains("damaged"));
    assert!(disks.iter().all(|disk| disk.list().unwrap().is_empty()));
}

#[test]
fn an_interrupted_restore_is_refused_by_nodes_and_can_be_repeated() {
    let (file, mut refused) = (backup::<1>(&[(1, 2)]), 0);
    for seed in 0..6 {
        for operations in 1.. {
            let disks = disks(seed);
            disks[seed as usize % 3].stop_after(operations);
            let has_ended = restore::<1>(&file, &disks).is_ok();
            for (disk, me) in disks.iter().zip(ALL) {
                disk.cut_power();
                match start::<1>(&disk.fork(), me) {
                    Ok(end) => assert!(end == (1, 2) || disk.list().unwrap().is_empty()),
                    Err(JournalError::PartlyRestored { .. }) => refused += 1,
                    Err(error) => panic!("{error}"),
                }
            }
            restore::<1>(&file, &disks).unwrap();
            assert_eq!(ends::<1>(&disks), [(1, 2); 3]);
            assert!(restore::<1>(&file, &disks).err().unwrap().to_string().contains("contains data"));
            if has_ended {
                break;
            }
        }
    }
    assert!(refused > 100, "{refused}");
}
