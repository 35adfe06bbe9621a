//! Edits of the text of a program. Some results do not compile, or change another system of the file.

/// The name of what an edit adds or renames.
pub(crate) const NEW_NAME: &str = "novel";

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Edit {
    Constant,
    InitialValue,
    Add(Item),
    Move(Item),
    Rename(Item),
    Ghost,
    Comment,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Item {
    Field,
    Timer,
    Variable,
}

impl Edit {
    pub(crate) fn all() -> Vec<Self> {
        let mut all = vec![Self::Constant, Self::InitialValue, Self::Ghost, Self::Comment];
        for item in [Item::Field, Item::Timer, Item::Variable] {
            all.extend([Self::Add(item), Self::Move(item), Self::Rename(item)]);
        }
        all
    }

    /// The results of this edit at each line of a node where it applies, with the number of the line.
    pub(crate) fn candidates(self, text: &str, is_machine: bool) -> Vec<(usize, String)> {
        let lines: Vec<&str> = text.lines().collect();
        let mut candidates = Vec::new();
        let mut node_end = None;

        for (at, line) in lines.iter().enumerate() {
            if opens(line, "node ") {
                node_end = line.split_once("node ").map(|(indent, _)| format!("{indent}}}"));
            } else if node_end.as_deref() == Some(*line) {
                node_end = None;
            }
            if node_end.is_some() && !line.contains("//") {
                candidates.extend(self.apply(&lines, at, is_machine).map(|edited| (at + 1, edited)));
            }
        }
        candidates
    }

    fn apply(self, lines: &[&str], at: usize, is_machine: bool) -> Option<String> {
        let line = lines[at];
        let is_field = Item::Field.declared_in(line).is_some();
        let is_among_members = is_field || opens(line, "node ");
        let assigns = [":=", "+=", "-=", "let "].iter().any(|sign| line.contains(*sign));
        let durable = if is_machine { "" } else { "durable " };
        let mut edited: Vec<String> = lines.iter().map(|line| (*line).to_owned()).collect();

        match self {
            Self::Constant if assigns => edited[at] = change_literal(line)?,
            Self::InitialValue if is_field => edited[at] = change_literal(line)?,
            Self::Add(Item::Field) if is_among_members => {
                edited.insert(at + 1, format!("{durable}state {NEW_NAME}: int = 7007"));
            }
            // A first timer would turn a machine into one with time.
            Self::Add(Item::Timer) if is_among_members && !is_machine => {
                edited.insert(at + 1, format!("timer {NEW_NAME} every 1s\non timeout {NEW_NAME} {{}}"));
            }
            Self::Add(Item::Variable) if assigns && !line.contains('{') => {
                let (target, value) = line.split_once("= ")?;
                edited[at] = format!("let {NEW_NAME} = {value}\n{target}= {NEW_NAME}");
            }
            Self::Move(item) => {
                item.declared_in(line)?;
                let is_code = |line: &str| !line.is_empty() && !line.starts_with("//");
                let next = (at + 1..lines.len()).find(|next| is_code(lines[*next].trim()))?;
                item.declared_in(lines[next])?;
                edited.swap(at, next);
            }
            Self::Rename(item) => {
                let name = item.declared_in(line)?;
                if lines.iter().any(|line| item.has_namesake_in(line, name)) {
                    return None;
                }
                edited = lines.iter().map(|line| rename(line, name)).collect();
            }
            Self::Ghost if is_among_members => {
                edited.insert(at + 1, format!("ghost state {NEW_NAME}: Option<Novel> = None"));
                edited.push("type Novel = NovelOne | NovelTwo(n: int)".into());
            }
            Self::Comment => edited.insert(at, "// A remark.".into()),
            _ => return None,
        }
        Some(edited.join("\n") + "\n")
    }
}

impl Item {
    /// The name that a line declares, if it declares such an item.
    pub(crate) fn declared_in(self, line: &str) -> Option<&str> {
        let keyword = match self {
            Self::Field => "state ",
            Self::Timer => "timer ",
            Self::Variable => "let ",
        };
        let rest = line.trim_start().trim_start_matches("durable ").strip_prefix(keyword)?;
        tokens(rest).first().copied().filter(|name| name.starts_with(char::is_lowercase))
    }

    /// Whether a line gives the name of this item to something else, such as the field of a record.
    fn has_namesake_in(self, line: &str, name: &str) -> bool {
        self.declared_in(line) != Some(name)
            && tokens(line).windows(2).any(|pair| pair[0] == name && [":", "("].contains(&pair[1]))
    }
}

/// Whether a line begins with a keyword and opens a block.
fn opens(line: &str, keyword: &str) -> bool {
    line.trim_start().starts_with(keyword) && line.ends_with('{')
}

/// Splits a line into words, strings and single characters.
pub(crate) fn tokens(mut line: &str) -> Vec<&str> {
    let is_in_word = |letter: char| letter.is_alphanumeric() || letter == '_';
    let mut tokens = Vec::new();
    while let Some(first) = line.chars().next() {
        let length = match first {
            '"' => line[1..].find('"').map(|end| end + 2),
            _ if is_in_word(first) => line.find(|letter: char| !is_in_word(letter)),
            _ => Some(first.len_utf8()),
        };
        let (token, rest) = line.split_at(length.unwrap_or(line.len()));
        tokens.push(token);
        line = rest;
    }
    tokens
}

fn rename(line: &str, name: &str) -> String {
    tokens(line).into_iter().map(|token| if token == name { NEW_NAME } else { token }).collect()
}

/// Changes the last number or truth value of a line.
fn change_literal(line: &str) -> Option<String> {
    let tokens = tokens(line);
    tokens.iter().enumerate().rev().find_map(|(at, token)| {
        let changed = match token.parse::<bool>() {
            Ok(truth) => (!truth).to_string(),
            Err(_) => (token.parse::<i64>().ok()? + 4).to_string(),
        };
        Some(format!("{}{changed}{}", tokens[..at].concat(), tokens[at + 1..].concat()))
    })
}
