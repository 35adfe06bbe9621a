use crate::Fault;
use crate::data::Data;
use serde::de::DeserializeOwned;
use serde::ser::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::sync::{Arc, OnceLock};

/// The state of a machine that can go on from one of an earlier program.
pub trait Continues<B>: Data + Serialize + DeserializeOwned {
    /// The state of a machine without inputs.
    ///
    /// # Errors
    /// The fault of an initial value, here and below.
    fn initial() -> Result<Self, Fault>;

    /// The state that corresponds to one of the earlier program. New fields have their initial values.
    fn continuing(before: &B) -> Result<Self, Fault>;
}

/// The state of a machine that several programs have applied inputs to, one after the other.
///
/// All replicas must apply an input in the same way. So the state stays that of the earlier program until the first input that was taken
/// when all of them ran the new one.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Versioned<B, S> {
    /// There have been no inputs.
    #[default]
    Initial,
    /// The earlier program applies the inputs.
    Before(B, Continued<S>),
    /// The new program does.
    Now(S),
}

impl<B: Clone, S: Continues<B>> Versioned<B, S> {
    /// A state of the earlier program.
    pub fn before(state: B) -> Self {
        Self::Before(state, Continued::default())
    }

    /// The state in the new program.
    ///
    /// # Errors
    /// The fault of an initial value.
    pub fn now(self) -> Result<S, Fault> {
        match self {
            Self::Initial => S::initial(),
            Self::Before(before, continued) => continued.of(&before),
            Self::Now(state) => Ok(state),
        }
    }
}

/// What a state of the earlier program corresponds to, once that has been computed. Clones share it, because inputs that only read use a
/// clone of the state each. It is not part of the value.
#[derive(Clone, Debug)]
pub struct Continued<S>(Arc<OnceLock<S>>);

impl<S> Continued<S> {
    fn of<B>(&self, before: &B) -> Result<S, Fault>
    where
        S: Continues<B>,
    {
        if let Some(known) = self.0.get() {
            return Ok(known.clone());
        }
        let state = S::continuing(before)?;
        Ok(self.0.get_or_init(|| state).clone())
    }
}

impl<S> Default for Continued<S> {
    fn default() -> Self {
        Self(Arc::default())
    }
}

impl<S> PartialEq for Continued<S> {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl<S> Eq for Continued<S> {}

impl<S> PartialOrd for Continued<S> {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl<S> Ord for Continued<S> {
    fn cmp(&self, _: &Self) -> std::cmp::Ordering {
        std::cmp::Ordering::Equal
    }
}

impl<S> std::hash::Hash for Continued<S> {
    fn hash<H: std::hash::Hasher>(&self, _: &mut H) {}
}

/// How a state is stored.
#[derive(Serialize, Deserialize)]
enum Form<B, S> {
    Initial,
    Before(B),
    Now(S),
}

/// In human-readable formats, this is the state in the new program.
impl<B: Clone + Serialize, S: Continues<B>> Serialize for Versioned<B, S> {
    fn serialize<T: Serializer>(&self, serializer: T) -> Result<T::Ok, T::Error> {
        if serializer.is_human_readable() {
            return self.clone().now().map_err(T::Error::custom)?.serialize(serializer);
        }
        match self {
            Self::Initial => Form::Initial,
            Self::Before(before, _) => Form::Before(before),
            Self::Now(state) => Form::Now(state),
        }
        .serialize(serializer)
    }
}

impl<'de, B: Clone + DeserializeOwned, S: Continues<B>> Deserialize<'de> for Versioned<B, S> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        if deserializer.is_human_readable() {
            return S::deserialize(deserializer).map(Self::Now);
        }
        Ok(match Form::<B, S>::deserialize(deserializer)? {
            Form::Initial => Self::Initial,
            Form::Before(before) => Self::before(before),
            Form::Now(state) => Self::Now(state),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
    struct Counter {
        count: i64,
        step: i64,
    }

    impl Continues<i64> for Counter {
        fn initial() -> Result<Self, Fault> {
            Ok(Self { count: 0, step: 1 })
        }

        fn continuing(before: &i64) -> Result<Self, Fault> {
            Ok(Self { count: *before, ..Self::initial()? })
        }
    }

    #[test]
    fn a_state_is_stored_as_that_of_its_program_and_shown_as_that_of_the_new_one() {
        type State = Versioned<i64, Counter>;
        for (state, count) in
            [(State::Initial, 0), (State::before(7), 7), (State::Now(Counter { count: 8, step: 2 }), 8)]
        {
            assert_eq!(state.clone().now().unwrap().count, count);
            let bytes = postcard::to_vec(&state).unwrap();
            assert_eq!(postcard::from_bytes::<State>(&bytes).unwrap(), state);
            let shown = serde_json::to_value(&state).unwrap();
            assert_eq!(shown["count"], count);
            let read = serde_json::from_value::<State>(shown).unwrap();
            assert_eq!(read, State::Now(state.now().unwrap()));
        }
    }
}
