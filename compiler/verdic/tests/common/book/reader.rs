//! Follows a page as a reader does who has `verdic`, but not the repository.

use std::fs;
use std::path::{Path, PathBuf};

use super::{Block, shell, shows};
use crate::common::{Ended, Folder};

pub(crate) struct Reader {
    pub(crate) folder: Folder,
    /// The file that a `diff` block changes.
    last_saved: Option<PathBuf>,
    /// The number of `text,printed` blocks that were compared.
    pub(crate) compared: usize,
    /// A description of each block that differs from the output of its commands.
    pub(crate) differences: Vec<String>,
    /// Whether a block that differs and has no line `…` is replaced by the output.
    rewrites: bool,
}

impl Reader {
    /// A reader in an empty folder.
    pub(crate) fn new() -> Self {
        Self {
            folder: Folder::new(),
            last_saved: None,
            compared: 0,
            differences: Vec::new(),
            rewrites: false,
        }
    }

    /// A reader that also regenerates blocks, if `INSTA_UPDATE` is `always`.
    pub(crate) fn updating() -> Self {
        Self { rewrites: std::env::var("INSTA_UPDATE").is_ok_and(|value| value == "always"), ..Self::new() }
    }

    pub(crate) fn path(&self) -> &Path {
        self.folder.0.path()
    }

    pub(crate) fn run(&self, commands: &str) -> Ended {
        shell(commands, self.path()).output().expect("there is a shell").into()
    }

    /// Saves and edits the files that the blocks show, and runs the commands whose output they show.
    pub(crate) fn follow(&mut self, blocks: &[Block]) {
        let mut commands = String::new();
        let mut output = None;

        for block in blocks {
            match block.opening.as_str() {
                "sh" => {
                    commands = self.run_new(&block.text);
                    output = None;
                }
                "text,printed" => {
                    let Ended { out, err, .. } = output.get_or_insert_with(|| self.run(&commands));
                    self.compared += 1;
                    if shows(out, &block.text) {
                        continue;
                    }

                    // An empty block would match every output, and so hide a command that has failed.
                    if self.rewrites && !out.is_empty() && block.text.lines().all(|line| line != "…") {
                        block.rewrite(out);
                    } else {
                        self.differences
                            .push(format!("{commands}\nprints\n\n{out}{err}\nnot\n\n{}", block.text));
                    }
                }
                "diff" => self.edit(&block.text),
                _ => self.save(block),
            }
        }
    }

    /// Writes a block `verdi,name=X` to `X.verdi`.
    pub(crate) fn save(&mut self, block: &Block) {
        let words = block.opening.strip_prefix("verdi,").unwrap_or_default();
        if let Some(name) = words.split(',').find_map(|word| word.strip_prefix("name=")) {
            self.last_saved = Some(self.folder.file(&format!("{name}.verdi"), &block.text).into());
        }
    }

    /// Runs the `verdic new` commands of a script, because later blocks may need their files. Returns the other commands.
    fn run_new(&self, script: &str) -> String {
        let mut others = String::new();
        for line in script.split_inclusive('\n') {
            let Some(arguments) = line.strip_prefix("verdic new ") else {
                others.push_str(line);
                continue;
            };

            // A recipe first shows its model, and then the command that writes it.
            let name = arguments.split_whitespace().next().unwrap_or_default();
            let _ = fs::remove_file(self.path().join(format!("{name}.verdi")));

            let ended = self.run(line);
            assert_eq!(ended.code, 0, "{line}{}", ended.err);
        }
        others
    }

    /// Replaces each line `-` of a diff with the line `+` that follows it.
    fn edit(&self, diff: &str) {
        let path = self.last_saved.as_ref().expect("a diff follows the file that it changes");
        let mut text = fs::read_to_string(path).expect("the file was saved");

        let removed = diff.lines().filter_map(|line| line.strip_prefix('-'));
        let added = diff.lines().filter_map(|line| line.strip_prefix('+'));
        for (old, new) in removed.zip(added) {
            assert_eq!(text.matches(old).count(), 1, "{} must have this line once: {old}", path.display());
            text = text.replace(old, new);
        }
        fs::write(path, text).expect("the folder can be written to");
    }
}
