//! The state of a connection as the server has confirmed it. It tells which replies answer a command.

use super::DEFAULT_DATABASE;
use super::replies::Reply;
use crate::protocols::text_of;
use std::collections::BTreeSet;

/// What a command does to its connection, if the server accepts it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Effect {
    #[default]
    None,
    Select(String),
    Multi,
    Exec,
    Discard,
    Reset,
    Hello,
    Monitor,
    Quit,
    /// `CLIENT REPLY`.
    Replies(Replies),
    /// Subscribes or unsubscribes. Each channel is confirmed separately, and a count of 0 stands for all.
    Subscription {
        family: Family,
        count: usize,
    },
}

/// Which replies the client wants.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Replies {
    #[default]
    On,
    Off,
    Skip,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Family {
    Channels,
    Patterns,
    Shards,
}

#[derive(Debug, Default)]
pub(super) struct Connection {
    /// `None` before the first `SELECT`.
    pub(super) selected: Option<String>,
    /// The effects of the commands that the server has queued since `MULTI`.
    queued: Option<Vec<Effect>>,
    /// The subscriptions of each [`Family`].
    subscriptions: [BTreeSet<Vec<u8>>; 3],
    is_resp3: bool,
    is_monitor: bool,
    replies: Replies,
}

impl Effect {
    /// The effect of a command whose name is in upper case.
    pub(super) fn of(name: &str, arguments: &[String]) -> Self {
        match (name, arguments) {
            ("SELECT", [database]) => Self::Select(database.clone()),
            ("MULTI", []) => Self::Multi,
            ("EXEC", _) => Self::Exec,
            ("DISCARD", []) => Self::Discard,
            ("RESET", []) => Self::Reset,
            ("HELLO", _) => Self::Hello,
            ("MONITOR", []) => Self::Monitor,
            ("QUIT", _) => Self::Quit,
            ("CLIENT", [reply, mode]) if reply.eq_ignore_ascii_case("REPLY") => {
                match mode.to_ascii_uppercase().as_str() {
                    "ON" => Self::Replies(Replies::On),
                    "OFF" => Self::Replies(Replies::Off),
                    "SKIP" => Self::Replies(Replies::Skip),
                    _ => Self::None,
                }
            }
            _ => Family::of(name)
                .map_or(Self::None, |family| Self::Subscription { family, count: arguments.len() }),
        }
    }
}

impl Family {
    /// The family of a command that subscribes or unsubscribes, or of its confirmation.
    fn of(name: &str) -> Option<Self> {
        match name.to_ascii_lowercase().as_str() {
            "subscribe" | "unsubscribe" => Some(Self::Channels),
            "psubscribe" | "punsubscribe" => Some(Self::Patterns),
            "ssubscribe" | "sunsubscribe" => Some(Self::Shards),
            _ => None,
        }
    }
}

impl Connection {
    pub(super) fn database(&self) -> &str {
        self.selected.as_deref().unwrap_or(DEFAULT_DATABASE)
    }

    pub(super) fn is_in_transaction(&self) -> bool {
        self.queued.is_some()
    }

    /// Whether the server would not reply to a command at all.
    pub(super) fn ignores(&self, effect: &Effect) -> bool {
        *effect == Effect::Monitor && self.is_monitor && !self.is_in_transaction()
    }

    pub(super) fn is_subscribed(&self, family: Family) -> bool {
        !self.subscriptions[family as usize].is_empty()
    }

    /// Whether a reply is a message, a confirmation of a subscription, or a line of `MONITOR`.
    pub(super) fn is_push(&self, reply: &Reply, awaited: &Effect) -> bool {
        let first = reply.values.first().and_then(|value| value.as_deref()).unwrap_or_default();
        match reply.kind {
            b'>' => true,
            b'+' => self.is_monitor && first.first().is_some_and(u8::is_ascii_digit),
            // In RESP2, a subscriber cannot read data, and only `PING` gives it an array.
            b'*' if !self.is_resp3 => {
                let is_subscriber = self.subscriptions.iter().any(|names| !names.is_empty());
                (is_subscriber || matches!(awaited, Effect::Subscription { .. })) && first != b"pong"
            }
            _ => false,
        }
    }

    /// Records the change of a subscription, if that is what a push confirms. Returns its family.
    pub(super) fn confirm(&mut self, push: &[Option<Vec<u8>>]) -> Option<Family> {
        let [Some(command), channel, _] = push else { return None };
        let family = Family::of(&text_of(command))?;

        let names = &mut self.subscriptions[family as usize];
        match channel {
            Some(channel) if command.ends_with(b"unsubscribe") => {
                names.remove(channel);
            }
            _ => names.extend(channel.clone()),
        }
        Some(family)
    }

    /// Records the server's reply to a command. Returns whether the client wants that reply.
    pub(super) fn complete(&mut self, effect: Effect, reply: &Reply) -> bool {
        let mut is_skipped = self.replies == Replies::Skip;
        if is_skipped {
            self.replies = Replies::On;
        }

        match (effect, &mut self.queued) {
            (Effect::Exec, queued) => {
                let effects = queued.take().unwrap_or_default();
                for (effect, values) in effects.into_iter().zip(reply.elements()) {
                    self.apply(effect, values);
                }
            }
            _ if reply.is_error() => {}
            (effect, Some(queued)) if reply.line == "QUEUED" => queued.push(effect),
            (Effect::Replies(replies), _) => {
                is_skipped = false;
                if (self.replies, replies) != (Replies::Off, Replies::Skip) {
                    self.replies = replies;
                }
            }
            (effect, _) => self.apply(effect, &reply.values),
        }
        !is_skipped && self.replies == Replies::On
    }

    /// Applies the effect of a command that has run, with the values of its reply.
    fn apply(&mut self, effect: Effect, values: &[Option<Vec<u8>>]) {
        match effect {
            // The command has failed inside a transaction.
            _ if matches!(values, [None]) => {}
            Effect::Select(database) => self.selected = Some(database),
            Effect::Multi => self.queued = Some(Vec::new()),
            Effect::Discard => self.queued = None,
            Effect::Reset => *self = Self::default(),
            Effect::Monitor => self.is_monitor = true,
            Effect::Hello => {
                let resp3 = [Some(b"proto".to_vec()), Some(b"3".to_vec())];
                self.is_resp3 = values.windows(2).any(|pair| pair == resp3);
            }
            Effect::Subscription { .. } => {
                self.confirm(values);
            }
            Effect::None | Effect::Exec | Effect::Quit | Effect::Replies(_) => {}
        }
    }
}
