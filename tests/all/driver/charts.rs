//! The geometry of charts in SVG: no label covers a line, a symbol or another label.

use verdi_core::Program;
use verdi_diagnostics::render::{Style, width};
use verdi_driver::render::svg;
use verdi_driver::trace::{Layer, Trace, trace_of};
use verdi_explore::Walk;
use verdi_interp::Interp;
use verdi_machine::{Choice, Machine};
use verdi_tests::{models, sample, seeds, waiting};

/// The widest character of the usual monospaced fonts, and how far their lines reach above and below the baseline, at
/// 12 pixels.
const CHARACTER: f64 = 7.25;
const ASCENT: f64 = 11.0;
const DESCENT: f64 = 3.0;

#[derive(Clone, Copy, Debug)]
struct Area {
    left: f64,
    top: f64,
    right: f64,
    bottom: f64,
}

impl Area {
    fn meets(self, other: Self) -> bool {
        self.left < other.right
            && other.left < self.right
            && self.top < other.bottom
            && other.top < self.bottom
    }
}

fn number(element: roxmltree::Node<'_, '_>, name: &str) -> f64 {
    element.attribute(name).expect("it has the attribute").parse().expect("it is a number")
}

/// A rectangle around an element. A curve stays between its control points.
fn area(element: roxmltree::Node<'_, '_>) -> Area {
    let number = |name| number(element, name);
    match element.tag_name().name() {
        "text" => {
            let (x, y, length) = (number("x"), number("y"), width(element.text().unwrap_or_default()) as f64);
            Area { left: x, top: y - ASCENT, right: x + length * CHARACTER, bottom: y + DESCENT }
        }
        "circle" => {
            let (x, y, r) = (number("cx"), number("cy"), number("r") + 1.0);
            Area { left: x - r, top: y - r, right: x + r, bottom: y + r }
        }
        "path" => {
            let words = element.attribute("d").expect("a path has one").split(['M', 'L', 'C', ' ']).skip(1);
            let numbers: Vec<f64> =
                words.map(|word| word.parse().expect("coordinates are absolute")).collect();
            let axis = |first: usize| numbers.iter().copied().skip(first).step_by(2);
            let [left, top] = [0, 1].map(|first| axis(first).fold(f64::MAX, f64::min) - 1.0);
            let [right, bottom] = [0, 1].map(|first| axis(first).fold(f64::MIN, f64::max) + 1.0);
            Area { left, top, right, bottom }
        }
        other => panic!("the extent of a `{other}` is not known"),
    }
}

/// Returns the number of labels.
pub(super) fn assert_legible(trace: &Trace, title: &str) -> usize {
    let text = svg(trace, title, &Style::PLAIN);
    let document = roxmltree::Document::parse(&text).expect("it is well formed");
    let [right, bottom] = ["width", "height"].map(|name| number(document.root_element(), name));
    let is_drawn =
        |it: &roxmltree::Node<'_, '_>| !["", "svg", "title", "rect", "g"].contains(&it.tag_name().name());
    let drawn: Vec<_> = document.descendants().filter(is_drawn).map(|it| (it, area(it))).collect();
    for (element, own) in &drawn {
        let is_inside = own.left >= 0.0 && own.top >= 0.0 && own.right <= right && own.bottom <= bottom;
        assert!(is_inside, "{title}: {element:?} leaves the picture");
    }
    let labels = drawn.iter().filter(|(it, _)| it.has_tag_name("text"));
    for (label, own) in labels.clone() {
        let covered = drawn.iter().find(|(other, area)| other != label && own.meets(*area));
        assert!(covered.is_none(), "{title}: {:?} covers {covered:?}", label.text());
    }
    labels.count()
}

fn assert_random_runs_are_legible(title: &str, program: Program) -> usize {
    let machine = Machine::new(Interp::new(program));
    let Ok(walk) = Walk::new(&machine, 1) else { return 0 };
    let choices: Vec<Choice> = walk.take(30).collect();
    [Layer::All, Layer::Inner]
        .map(|layer| assert_legible(&trace_of(&machine, &choices, layer), title))
        .iter()
        .sum()
}

#[test]
fn labels_cover_nothing_in_runs_of_the_examples() {
    let paths = [sample("examples"), sample("tests/suite/applications")].concat();
    let checks = paths.iter().flat_map(|path| models::of(path).into_iter().take(2));
    let labels: usize = checks.map(|(title, program)| assert_random_runs_are_legible(&title, program)).sum();
    assert!(labels > 200, "{labels}");
}

#[test]
fn labels_cover_nothing_in_runs_of_systems_that_wait() {
    let checks = seeds(320).into_iter().flat_map(|seed| models::of_text(&waiting::write(seed)));
    let labels: usize = checks.map(|(title, program)| assert_random_runs_are_legible(&title, program)).sum();
    assert!(labels > 200, "{labels}");
}
