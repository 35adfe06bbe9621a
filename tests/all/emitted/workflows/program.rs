//! Generates programs in which an office accepts claims, and has a bank pay them later.
//!
//! The office answers `File` at once, takes each claim through some steps, and then closes it. `Closed` and
//! `Statement` list the claims that were closed and paid, with any repetitions.

use verdi_runtime::Random;

pub(super) const OFFICE: &str = "Office";
pub(super) const BANK: &str = "Bank";

/// The delay of the timer that collects claims.
pub(super) const BATCH_MS: u64 = 500;

/// The period of the timer that can fail.
pub(super) const AUDIT_MS: u64 = 300;

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Workflow {
    pub(super) is_logged: bool,
    /// Whether `reliable_durable` is around it.
    pub(super) is_reliable: bool,
    pub(super) intake: Intake,
    /// No two are equal, and exactly one pays the claim.
    pub(super) steps: Vec<Step>,
    /// Whether the bank is a reusable node, with an internal field. Such a node has only calls.
    pub(super) has_reusable_bank: bool,
    /// Whether the office has a periodic timer, which fails after a negative approval.
    pub(super) has_audit: bool,
    /// Whether `on reboot` starts the timer that collects claims.
    pub(super) has_reboot: bool,
    /// Edits of the text, in their order.
    pub(super) replacements: Vec<(&'static str, &'static str)>,
}

/// Which thread takes a claim through the steps.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Intake {
    /// The handler of the input.
    Handler,
    /// A thread that this handler spawns.
    Spawn,
    /// An endless loop, one claim after the other.
    Loop,
    /// A thread that a timer spawns, or the timer's handler if no step waits.
    Batch,
    /// The handler of a timer, one claim after the other.
    Rounds,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Step {
    Approval,
    Sleep,
    /// A call with a timeout.
    Verify,
    Reserve,
    /// Makes the call of [`Self::Pay`] for the negated claim.
    Fee,
    Pay,
    /// Pays with a message, and so does not wait.
    Transfer,
}

impl Step {
    /// The steps that a workflow can do without. All of them wait.
    pub(super) const OPTIONAL: [Self; 5] =
        [Self::Approval, Self::Sleep, Self::Verify, Self::Reserve, Self::Fee];

    fn text(self) -> &'static str {
        match self {
            Self::Approval => "await until claim <= approved",
            Self::Sleep => "sleep 400ms",
            Self::Verify => "await Bank.Verify(claim) within 700ms",
            Self::Reserve => "await Bank.Reserve(claim)",
            Self::Fee => "await Bank.Pay(-claim)",
            Self::Pay => "await Bank.Pay(claim)",
            Self::Transfer => "send Transfer(claim) to Bank",
        }
    }
}

impl Workflow {
    /// A workflow under both transformers, without any options.
    pub(super) fn new(intake: Intake, steps: &[Step]) -> Self {
        Self {
            is_logged: true,
            is_reliable: true,
            intake,
            steps: steps.to_vec(),
            has_reusable_bank: false,
            has_audit: false,
            has_reboot: false,
            replacements: Vec::new(),
        }
    }

    pub(super) fn draw(random: &mut Random) -> Self {
        let intake =
            *pick(random, &[Intake::Handler, Intake::Spawn, Intake::Loop, Intake::Batch, Intake::Rounds]);
        let has_reusable_bank = random.chance(0.25);

        let mut steps = Step::OPTIONAL.to_vec();
        steps.sort_by_cached_key(|_| random.draw());
        steps.truncate(random.below(5) as usize);
        let payment = if has_reusable_bank || random.chance(0.5) { Step::Pay } else { Step::Transfer };
        let position = if random.chance(0.7) { steps.len() } else { steps.len() / 2 };
        steps.insert(position, payment);

        // Without `logged`, the first restart would end a loop for good.
        let is_logged = intake == Intake::Loop || random.chance(0.9);
        Self {
            is_logged,
            is_reliable: !is_logged || random.chance(0.95),
            has_reusable_bank,
            has_audit: random.chance(0.5),
            has_reboot: !is_logged && intake == Intake::Batch,
            ..Self::new(intake, &steps)
        }
    }

    pub(super) fn system(&self) -> String {
        let subject = if self.is_logged { "logged(Claims)" } else { "Claims" };
        if self.is_reliable { format!("reliable_durable({subject})") } else { subject.to_owned() }
    }

    /// Whether it promises to finish its claims although its nodes restart.
    pub(super) fn survives_restarts(&self) -> bool {
        let recovers = self.intake == Intake::Handler || self.has_reboot;
        self.is_reliable && (self.is_logged || recovers && !self.has_waiting_step())
    }

    pub(super) fn has_batch_timer(&self) -> bool {
        matches!(self.intake, Intake::Batch | Intake::Rounds)
    }

    /// The node that takes the input `Statement`.
    pub(super) fn teller(&self) -> &'static str {
        if self.has_reusable_bank { OFFICE } else { BANK }
    }

    fn has_waiting_step(&self) -> bool {
        self.steps != [Step::Transfer]
    }

    pub(super) fn text(&self) -> String {
        let office = self.office();
        let text = if self.has_reusable_bank {
            format!(
                "node Account {{\n{ACCOUNT}}}\n\
                 system Claims {{\nnode Office {{\n{office}{RELAYED_STATEMENT}}}\nnode Bank = Account\n}}\n"
            )
        } else {
            format!(
                "system Claims {{\nmessage Transfer(id: int)\nnode Office {{\n{office}}}\n\
                 node Bank {{\n{ACCOUNT}{COUNTER}}}\n}}\n"
            )
        };
        self.replacements.iter().fold(text, |text, (old, new)| text.replace(*old, new))
    }

    /// The members of the office.
    fn office(&self) -> String {
        let (filing, members) = self.intake_code();
        let mut text =
            format!("{DESK}on input File(claim) {{\nfiled += 1\noutput Done\n{filing}\n}}\n{members}");

        if self.has_batch_timer() {
            text += &format!("timer batch after {BATCH_MS}ms\n");
        }
        if self.has_reboot {
            text += "on reboot { start batch }\n";
        }
        if self.has_audit {
            text += &format!("timer audit every {AUDIT_MS}ms\non timeout audit {{ assert approved >= 0 }}\n");
        }
        text
    }

    /// What the handler of `File` does with a claim, and the members that do the rest.
    fn intake_code(&self) -> (String, String) {
        let steps =
            Vec::from_iter(self.steps.iter().map(|step| step.text())).join("\n") + "\nclosed.push(claim)";
        let settle = format!("proc settle(claim: int) {{\n{steps}\n}}\n");
        let next = format!("let claim = tray[0]\ntray.pop_front()\n{steps}");
        let collect = "tray.push(claim)\nstart batch".to_owned();

        match self.intake {
            Intake::Handler => (steps, String::new()),
            Intake::Spawn => ("spawn settle(claim)".into(), settle),
            Intake::Loop => {
                let body = format!("loop {{\nawait until !tray.is_empty()\n{next}\n}}");
                (
                    "tray.push(claim)".into(),
                    format!("on start {{ spawn settle() }}\nproc settle() {{\n{body}\n}}\n"),
                )
            }
            Intake::Batch => {
                let spawn = if self.has_waiting_step() { "spawn " } else { "" };
                let body = format!("for claim in tray {{ {spawn}settle(claim) }}\ntray.clear()");
                (collect, format!("on timeout batch {{\n{body}\n}}\n{settle}"))
            }
            Intake::Rounds => {
                (collect, format!("on timeout batch {{\nwhile !tray.is_empty() {{\n{next}\nyield\n}}\n}}\n"))
            }
        }
    }
}

pub(super) fn pick<'a, T>(random: &mut Random, all: &'a [T]) -> &'a T {
    &all[random.below(all.len() as u64) as usize]
}

/// The members that every office has.
const DESK: &str = "\
input File(id: int) | Approve(up_to: int) | Closed
output Done | Finished(ids: List<int>)
durable state filed: int = 0
durable state approved: int = 0
durable state tray: List<int> = []
durable state closed: List<int> = []
on input Approve(up_to) {
approved := up_to
output Done
}
on input Closed { output Finished(closed) }
";

/// The members that every bank has.
const ACCOUNT: &str = "\
durable state _paid: List<int> = []
on call Verify(id: int): bool { id > 0 }
on call Reserve(id: int): bool { id > 0 }
on call Pay(id: int) { _paid.push(id) }
on call Payments: List<int> { _paid }
";

/// The further members of a bank that is not reusable.
const COUNTER: &str = "\
input Statement
output Paid(ids: List<int>)
on message Transfer(id) { _paid.push(id) }
on input Statement { output Paid(_paid) }
";

/// The members with which the office speaks for a reusable bank.
const RELAYED_STATEMENT: &str = "\
input Statement
output Paid(ids: List<int>)
on input Statement { output Paid(await Bank.Payments) }
";
