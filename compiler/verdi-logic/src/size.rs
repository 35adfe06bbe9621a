//! Whether a system is small enough for a proof. No proof rests on the answer.

use crate::Problem;
use crate::logic::with_store;
use crate::translate::Translator;

/// The most work for one translation of all steps. A proof translates them many times.
const WORK_OF_TRANSLATION: u64 = 20_000_000;

/// Whether the translation of the steps takes too much work.
pub fn is_too_large(problem: Problem<'_>) -> bool {
    // TEMP
    let limit: Option<u64> = std::env::var("VERDI_SIZE").ok().and_then(|it| it.parse().ok());
    problem.work.afresh().with_at_most(limit.unwrap_or(WORK_OF_TRANSLATION), |work| {
        let translated = with_store(|| {
            let mut translator = Translator::new(Problem { work, ..problem });
            let before = translator.any_world();
            translator.steps(&before);
        });
        // TEMP
        if let Some(limit) = limit {
            eprintln!("size {} {} {translated:?}", problem.system.name, limit - work.left());
            std::process::exit(0);
        }
        translated.is_err() && work.left() == 0
    })
}
