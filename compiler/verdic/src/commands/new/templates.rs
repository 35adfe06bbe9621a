//! The templates of `verdic new`.
//!
//! `verdi-playground` compiles this file too, so it must use nothing else of this crate.

/// A model to start from.
pub(crate) struct Template {
    pub(crate) name: &'static str,
    pub(crate) about: &'static str,
    pub(crate) text: fn() -> String,
}

/// The first model on a page of the book.
macro_rules! model_of_page {
    ($($path:literal),+) => {
        first_block(include_str!(concat!(env!("VERDI_BOOK"), "/", $($path,)+ ".md")))
    };
}

/// The model of a recipe of the book.
macro_rules! recipe {
    ($name:literal, $about:literal) => {
        Template { name: $name, about: $about, text: || model_of_page!("recipes/", $name) }
    };
}

pub(crate) const TEMPLATES: [Template; 15] = [
    Template { name: "counter", about: "a lost update", text: || include_str!("counter.verdi").to_owned() },
    Template { name: "lock", about: "the lock server of the tutorial", text: || model_of_page!("tutorial") },
    Template {
        name: "transformer",
        about: "a system that a faulty network breaks and a transformer repairs",
        text: || include_str!("transformer.verdi").to_owned(),
    },
    recipe!("retries", "a request that is sent twice"),
    recipe!("database", "transactions and their isolation"),
    recipe!("queue", "workers that take messages from a FIFO queue"),
    recipe!("log", "a consumer group that reads a Kafka topic"),
    recipe!("cache", "a cache in front of a database"),
    recipe!("saga", "steps across services, with compensation"),
    recipe!("lease", "a lease that expires while its holder still works"),
    recipe!("socket", "a connection that breaks and reconnects"),
    recipe!("membership", "a cluster whose members change"),
    recipe!("disk", "writes that a crash loses"),
    recipe!("threads", "threads in one process"),
    recipe!("byzantine", "a node that lies"),
];

/// The contents of the first code block of a page.
fn first_block(page: &str) -> String {
    let is_no_fence = |line: &&str| !line.starts_with("```");
    let lines = page.lines().skip_while(is_no_fence).skip(1).take_while(is_no_fence);
    lines.flat_map(|line| [line, "\n"]).collect()
}
