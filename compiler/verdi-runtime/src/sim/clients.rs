use super::asker::Asker;
use super::server::Server;
use super::{Arrival, Moment, Next, What, World};
use crate::conversation::{self, CallError, Conversation, Payload, UNKNOWN};
use crate::engine::Answer;
use crate::process::{Identity, Process};
use crate::service::{Number, Service, Told};
use std::sync::Arc;
use std::time::Duration;

/// The pause before a client tries the next node, and the interval at which it looks at the time.
const BACK_OFF: Duration = Duration::from_millis(20);
const TICK: Duration = Duration::from_millis(100);

/// The probability that a client switches to another node without need. This tests that the answers of different nodes are consistent.
const ROVING: f64 = 0.05;

/// Clients in a closed loop: each sends an input, waits for the answer, and sends the next.
#[derive(Clone, Debug)]
pub struct Clients<P: Process> {
    /// The number of clients.
    pub count: usize,
    /// The inputs that they choose from at random.
    pub inputs: Arc<[P::Input]>,
    /// Whether an output means that the input had no effect, and that another node should be tried.
    pub refused: fn(&P::Output) -> bool,
    /// The longest pause between an answer and the next input.
    pub pause: Duration,
    /// How long a client waits for an answer.
    pub patience: Duration,
    /// How they use the sessions of the system. Without this, they send each input as it is, and only once.
    pub sessions: Option<Sessions<P>>,
}

/// The part of a [`Service`] that clients need to repeat inputs.
#[derive(Clone, Debug)]
pub struct Sessions<P: Process> {
    register: P::Input,
    told: fn(&P::Output) -> Option<Told>,
    /// The input within a session. `None` if it needs none.
    numbered: fn(&P::Input, Number) -> Option<P::Input>,
}

impl<S: Service> Sessions<S> {
    /// Those of a system, if it has any.
    pub fn of_system() -> Option<Self> {
        let numbered = |input: &S::Input, number| {
            let command: S::Command = serde_json::from_value(serde_json::to_value(input).ok()?).ok()?;
            S::is_numbered(&command).then(|| S::numbered(command, number))
        };
        Some(Self { register: S::register()?, told: S::told, numbered })
    }
}

impl<P: Process> Clients<P> {
    /// `count` clients, which pause for up to 100 ms, and wait for an answer for up to a second.
    pub fn new(count: usize, inputs: impl IntoIterator<Item = P::Input>) -> Self {
        let (pause, patience) = (Duration::from_millis(100), Duration::from_secs(1));
        Self {
            count,
            inputs: inputs.into_iter().collect(),
            refused: |_| false,
            pause,
            patience,
            sessions: None,
        }
    }
}

/// The running clients. Each has the [`Conversation`] of a real one.
pub(super) struct Crowd<P: Process> {
    clients: Vec<Client<P>>,
    history: Vec<Moment<P>>,
    /// The last number that was used for a call, a connection or a process.
    last: u64,
}

struct Client<P: Process> {
    conversation: Conversation<P::Input, P::Output, ()>,
    process: u64,
    /// The node that it sends inputs to; the number of its connection there, and of the process at the other end.
    node: usize,
    connection: Option<(u64, u64)>,
    /// The number of its call, the input, and when it gives up.
    asked: Option<(u64, P::Input, Duration)>,
    /// When it goes on by itself.
    wake_at: Duration,
}

impl<P: Process> Crowd<P> {
    pub(super) fn new(world: &mut World<P>) -> Self {
        let Clients { count, patience, sessions, .. } = world.settings.clients.clone();
        let clients = (0..count).map(|client| {
            let node = world.random.below(P::Node::NAMES.len() as u64) as usize;
            world.arrange(Duration::ZERO, Next::Client { client });
            let sessions =
                sessions.clone().map(|it| conversation::Sessions { register: it.register, told: it.told });
            let conversation = Conversation::new(sessions, patience / 4);
            Client {
                conversation,
                process: client as u64,
                node,
                connection: None,
                asked: None,
                wake_at: Duration::ZERO,
            }
        });
        Self { clients: clients.collect(), history: Vec::new(), last: count as u64 }
    }

    /// Lets a client go on whose time has come.
    pub(super) fn wake(&mut self, at: usize, servers: &[Server<P>], world: &mut World<P>) {
        if self.clients[at].wake_at != world.now {
            return;
        }
        self.last += 1;
        let client = &mut self.clients[at];
        if client.asked.is_none() {
            let inputs = &world.settings.clients.inputs;
            let Some(input) = inputs.get(world.random.below(inputs.len() as u64) as usize).cloned() else {
                return;
            };
            if world.random.chance(ROVING) {
                client.leave("it roves", world);
            }
            self.history.push(Moment {
                at: world.now,
                process: client.process,
                what: What::Invoke(input.clone()),
            });
            client.asked = Some((self.last, input, world.now + world.settings.clients.patience));
            client.call(world);
        }
        let server = &servers[client.node];
        let stays = match (client.connection, server.running()) {
            (Some((_, life)), running) if running == Some(life) => client.conversation.tick(world.now),
            (None, Some(life)) => {
                client.connection = Some((self.last, life));
                let epoch = server.engine().and_then(|engine| engine.epoch());
                client.conversation.connected(epoch.unwrap_or(UNKNOWN), world.now)
            }
            _ => Err("the node is down"),
        };
        self.go_on(at, stays, world);
    }

    pub(super) fn answer(&mut self, asker: Asker, answer: Answer<P::Output>, world: &mut World<P>) {
        let Some(client) = self.clients.get_mut(asker.client) else { return };
        if client.connection == Some((asker.connection, asker.life)) && client.asked.is_some() {
            client.conversation.answered(asker.number, answer, world.now);
            let stays = client.conversation.may_stay();
            self.go_on(asker.client, stays, world);
        }
    }

    /// Sends what there is to send, and records the end of the call.
    fn go_on(&mut self, at: usize, stays: Result<(), &str>, world: &mut World<P>) {
        let client = &mut self.clients[at];
        if let Err(reason) = stays {
            client.leave(reason, world);
        }
        let Some((call, ..)) = client.asked else { return };
        while let Some((connection, life)) = client.connection
            && let Some((number, input)) = client.conversation.next_input()
        {
            let registers = world.settings.clients.sessions.as_ref().is_some_and(|it| it.register == input);
            let asker = Asker { client: at, connection, number, life, call: (!registers).then_some(call) };
            let after = world.between(world.settings.network.from, world.settings.network.to);
            world.arrange(after, Next::Arrive { node: client.node, arrival: Arrival::Input(asker, input) });
        }
        let what = match client.conversation.next_result() {
            Some(((), Ok(output))) if (world.settings.clients.refused)(&output) => {
                world.referee.failed(call);
                client.leave("the node refers to another", world);
                client.call(world);
                None
            }
            Some(((), Ok(output))) => Some(What::Ok(output)),
            Some(((), Err(CallError::Declined(_)))) => Some(What::Fail),
            Some(((), Err(CallError::Unknown(_)))) => Some(What::Info),
            None => None,
        };
        let mut pause = if client.connection.is_some() { TICK } else { BACK_OFF };
        if let Some(what) = what {
            world.referee.ended(call, what == What::Fail);
            client.asked = None;
            let process = client.process;
            if what == What::Info {
                // The operation may still take effect, so the next one must belong to a new process.
                self.last += 1;
                client.process = self.last;
                client.leave("there was no answer", world);
            }
            self.history.push(Moment { at: world.now, process, what });
            pause = world.between(Duration::from_micros(1), world.settings.clients.pause);
        }
        client.wake_at = world.now + pause;
        world.arrange(pause, Next::Client { client: at });
    }

    /// Whether an input was answered after a time.
    pub(super) fn was_served_since(&self, time: Duration) -> bool {
        let mut later = self.history.iter().rev().take_while(|moment| moment.at > time);
        self.clients.is_empty() || later.any(|moment| matches!(moment.what, What::Ok(_)))
    }

    /// The history. Calls that are still open may take effect.
    pub(super) fn into_history(self) -> Vec<Moment<P>> {
        self.history
    }
}

impl<P: Process> Client<P> {
    fn call(&mut self, world: &World<P>) {
        let Some((_, input, until)) = self.asked.clone() else { return };
        let payload = match world.settings.clients.sessions.as_ref().map(|sessions| sessions.numbered) {
            None => Payload::Once(input),
            Some(numbered) if numbered(&input, Number { client: 0, number: 0, done: 0 }).is_some() => {
                Payload::Numbered(Box::new(move |number| {
                    numbered(&input, number).unwrap_or_else(|| input.clone())
                }))
            }
            Some(_) => Payload::Repeatable(input),
        };
        self.conversation.call(payload, (), until, world.now);
    }

    /// Closes the connection, and chooses another node.
    fn leave(&mut self, reason: &str, world: &mut World<P>) {
        let nodes = P::Node::NAMES.len();
        self.conversation.disconnected(reason, world.now);
        self.connection = None;
        self.node = (self.node + 1 + world.random.below(nodes as u64 - 1) as usize) % nodes;
    }
}
