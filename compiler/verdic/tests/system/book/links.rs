//! Links between the pages of the repository lead to a file, and to a heading in it.

use std::fs;
use std::path::Path;

use super::{pages, root};

/// The lines of a page that are not in a fenced block.
fn prose(page: &Path) -> Vec<String> {
    let text = fs::read_to_string(page).expect("a page is readable text");
    let mut is_code = false;
    let lines = text.lines().filter(|line| {
        is_code ^= line.starts_with("```");
        !is_code
    });
    lines.map(str::to_owned).collect()
}

/// The anchor that mdBook and GitHub give to a heading.
fn anchor(heading: &str) -> String {
    let kept = heading.trim().chars().filter(|c| c.is_alphanumeric() || matches!(c, ' ' | '-' | '_'));
    kept.collect::<String>().replace(' ', "-").to_lowercase()
}

fn leads_somewhere(page: &Path, link: &str) -> bool {
    let (file, wanted) = link.split_once('#').unwrap_or((link, ""));
    let target = if file.is_empty() { page.to_owned() } else { page.with_file_name(file) };
    let is_wanted = |line: &String| line.starts_with('#') && anchor(line.trim_start_matches('#')) == wanted;
    target.exists() && (wanted.is_empty() || prose(&target).iter().any(is_wanted))
}

#[test]
fn no_link_is_broken() {
    let others = [
        "README.md",
        "CHANGELOG.md",
        "CONTRIBUTING.md",
        "compiler/ARCHITECTURE.md",
        "compiler/bench/README.md",
        "compiler/bench/stores/README.md",
        "compiler/verdi-runtime/README.md",
        "examples/README.md",
        "spec/README.md",
        ".github/RELEASING.md",
    ];
    let (mut count, mut broken) = (0, Vec::new());
    let book = ["spec/src", "spec/releases"].into_iter().flat_map(|folder| pages(&root().join(folder)));
    for page in book.chain(others.map(|page| root().join(page))) {
        for line in prose(&page) {
            let without_code: String = line.split('`').step_by(2).collect();
            let links = without_code.split("](").skip(1).filter_map(|rest| rest.split(')').next());
            for link in links.filter(|link| !link.contains("://")) {
                count += 1;
                if !leads_somewhere(&page, link) {
                    broken.push(format!("{}: {link}", page.display()));
                }
            }
        }
    }
    assert!(broken.is_empty(), "{}", broken.join("\n"));
    assert!(count >= 300, "{count} links were followed");
}

#[test]
fn a_link_needs_its_file_and_its_heading() {
    let leads = |link| leads_somewhere(&root().join("README.md"), link);
    assert!(leads("#installing") && leads("spec/src/cli.md#verdic-check") && leads("spec/src"));
    assert!(!leads("#install") && !leads("spec/src/cli.md#check") && !leads("cli.md"));
}

#[test]
fn old_addresses_lead_to_pages() {
    let settings = std::fs::read_to_string(root().join("spec/book.toml")).unwrap();
    let redirects =
        Vec::from_iter(settings.lines().filter_map(|line| line.strip_prefix("\"/")?.split_once("\" = \"")));
    assert!(!redirects.is_empty());
    for (old, new) in redirects {
        let old = root().join("spec/src").join(old.replace(".html", ".md"));
        let link = new.trim_end_matches('"').trim_start_matches("../").replace(".html", ".md");
        assert!(!old.exists() && leads_somewhere(&root().join("spec/src/SUMMARY.md"), &link), "{new}");
    }
}
