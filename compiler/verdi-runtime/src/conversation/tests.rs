use super::*;

/// An input is the number of its client, or [`REGISTER`]. A positive output is the number of a new session.
type Client = Conversation<i64, i64, &'static str>;

const REGISTER: i64 = -1;
const NOW: Duration = Duration::ZERO;
const END: Duration = Duration::from_secs(10);

fn new() -> Client {
    let told = |output: &i64| (*output > 0).then_some(Told::Registered(*output));
    Client::new(Some(Sessions { register: REGISTER, told }), Duration::from_secs(1))
}

fn put(client: &mut Client, ticket: &'static str, until: Duration) {
    client.call(Payload::Numbered(Box::new(|number| number.client)), ticket, until, NOW);
}

fn register(client: &mut Client, number: i64) {
    let (id, input) = client.next_input().unwrap();
    assert_eq!((input, client.next_input()), (REGISTER, None));
    client.answered(id, Answer::Output(number), NOW);
}

/// A client with the number 7, and the call `a` that it has sent.
fn with_open_call() -> (Client, u64) {
    let mut client = new();
    put(&mut client, "a", END);
    client.connected(0, NOW).unwrap();
    register(&mut client, 7);
    let (id, input) = client.next_input().unwrap();
    assert_eq!(input, 7);
    (client, id)
}

fn switch(client: &mut Client, cluster: u64) {
    client.disconnected("lost", NOW);
    client.connected(cluster, NOW).unwrap();
}

#[test]
fn a_call_had_no_effect_only_if_every_attempt_was_declined() {
    for first in [None, Some(Answer::TimedOut), Some(Answer::Declined)] {
        for last in [Answer::Declined, Answer::Failed("why".into())] {
            let (mut client, id) = with_open_call();
            let error =
                if first == Some(Answer::Declined) { CallError::Declined } else { CallError::Unknown };
            if let Some(first) = first.clone() {
                client.answered(id, first, NOW);
                assert!(client.may_stay().is_err());
            }
            switch(&mut client, 0);
            assert_eq!(client.next_input(), Some((id, 7)));
            client.answered(id, last.clone(), NOW);
            assert_eq!(client.is_idle(), last != Answer::Declined, "a fault is not tried again");
            client.disconnected("why", END);
            assert_eq!(client.next_result(), Some(("a", Err(error("why".into())))), "{first:?}, {last:?}");
        }
    }
}

#[test]
fn only_calls_without_effect_move_to_a_restored_cluster() {
    let (mut client, _) = with_open_call();
    client.disconnected("lost", NOW);
    put(&mut client, "b", END);
    client.connected(5, NOW).unwrap();
    assert!(matches!(client.next_result(), Some(("a", Err(CallError::Unknown(_))))));
    register(&mut client, 2);
    let (id, input) = client.next_input().unwrap();
    assert_eq!(input, 2);
    client.answered(id, Answer::Output(0), NOW);
    assert_eq!(client.next_result(), Some(("b", Ok(0))));
}

#[test]
fn a_node_that_does_not_know_its_cluster_gets_nothing() {
    let (mut client, id) = with_open_call();
    client.disconnected("lost", NOW);
    assert!(client.connected(UNKNOWN, NOW).is_err());
    assert_eq!(client.next_input(), None);
    switch(&mut client, 0);
    assert_eq!(client.next_input(), Some((id, 7)));
}

#[test]
fn a_client_stays_until_inputs_that_are_sent_once_are_answered() {
    let mut client = Client::new(None, END);
    client.connected(0, NOW).unwrap();
    let [a, b] = ["a", "b"].map(|ticket| {
        client.call(Payload::Once(0), ticket, END, NOW);
        client.next_input().unwrap().0
    });
    client.answered(a, Answer::Declined, NOW);
    assert!(client.may_stay().is_ok());
    client.answered(b, Answer::Output(0), NOW);
    assert!(client.may_stay().is_err());
    switch(&mut client, 0);
    assert_eq!((client.next_result(), client.next_input()), (Some(("b", Ok(0))), Some((a, 0))));
    switch(&mut client, 0);
    assert_eq!(client.next_result(), Some(("a", Err(CallError::Unknown("lost".into())))));
}

#[test]
fn each_call_that_waits_for_the_session_has_its_own_time() {
    let mut client = new();
    put(&mut client, "a", END);
    put(&mut client, "b", 2 * END);
    client.connected(0, END).unwrap();
    assert_eq!(client.next_result(), Some(("a", Err(CallError::Declined(LATE.into())))));
    register(&mut client, 7);
    assert!(client.next_input().is_some() && client.next_result().is_none());
}

/// A client whose inputs are the `done` of its requests, and which has had an answer of this size.
fn with_answer(bytes: usize) -> Conversation<i64, String, ()> {
    let told = |output: &String| output.parse().ok().map(Told::Registered);
    let mut client = Conversation::new(Some(Sessions { register: REGISTER, told }), Duration::from_secs(1));
    client.call(Payload::Numbered(Box::new(|number| number.done)), (), END, NOW);
    client.connected(0, NOW).unwrap();
    for (input, output) in [(REGISTER, "7".to_owned()), (2, "v".repeat(bytes))] {
        let (id, sent) = client.next_input().unwrap();
        assert_eq!(sent, input);
        client.answered(id, Answer::Output(output), NOW);
    }
    assert!(client.next_result().is_some());
    client
}

#[test]
fn an_idle_client_releases_large_answers() {
    for (bytes, release) in [(10, None), (10_000, Some((3, 3)))] {
        let mut client = with_answer(bytes);
        client.tick(Duration::from_secs(2)).unwrap();
        assert_eq!(client.next_input(), release);
        client.answered(3, Answer::Output("v".repeat(bytes)), NOW);
        client.release(NOW);
        assert!(client.is_idle() && client.next_result().is_none());
    }
}

#[test]
fn a_restored_cluster_gets_no_release_for_a_session_that_is_gone() {
    for is_made in [false, true] {
        let mut client = with_answer(10_000);
        if is_made {
            client.release(NOW);
        }
        client.disconnected("lost", NOW);
        client.connected(1, NOW).unwrap();
        client.release(NOW);
        assert_eq!(client.next_input(), None);
    }
}
