//! Reads errors and notes as an operator does.

/// The commands and options that a message advises.
pub(super) fn commands_in(message: &str) -> Vec<String> {
    let is_command = |text: &&str| {
        ["migrate ", "replace ", "restore ", "--rename ", "--discard "].iter().any(|it| text.starts_with(it))
    };
    message.split('`').skip(1).step_by(2).filter(is_command).map(Into::into).collect()
}

/// Splits a command as a shell does. The names of waits contain spaces, so they are in single quotes.
pub(super) fn words(command: &str) -> Vec<String> {
    let mut words = Vec::new();
    for (position, part) in command.split('\'').enumerate() {
        if position % 2 == 1 {
            words.push(part.to_owned());
        } else {
            words.extend(part.split_whitespace().map(str::to_owned));
        }
    }
    words
}

/// The names of the stored values and of the waits for which a program refuses a folder or a backup.
pub(super) fn misfits_in(refusal: &str) -> Vec<&str> {
    let parts: Vec<&str> = refusal.split('`').collect();
    let is_misfit = |after: &str| after.starts_with(", and cannot go on") || after.contains(") does not fit");
    parts.windows(2).skip(1).step_by(2).filter(|pair| is_misfit(pair[1])).map(|pair| pair[0]).collect()
}

#[test]
fn names_and_commands_are_found_in_a_refusal() {
    let refusal = "2 handlers wait at `spawn pay`, and cannot go on: it lacks `id`; `Bank.fees` (1 value) \
                   does not fit. If you have renamed this, run `migrate --rename 'spawn pay=spawn settle'`";

    assert_eq!(misfits_in(refusal), ["spawn pay", "Bank.fees"]);
    assert_eq!(words(&commands_in(refusal)[0]), ["migrate", "--rename", "spawn pay=spawn settle"]);
}
