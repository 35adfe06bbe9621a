//! Conservation laws: equations between quantities that no step changes, such as that each request is in flight or answered.
//!
//! In the worlds that small instances reach, the quantities of a system are the rows of a matrix. Every vector of its null space is an
//! equation that holds in all of these worlds, and the proof shows whether it always does.

use crate::evaluator::Result;
use crate::numbers::Numbers;
use crate::options::SearchOptions;
use crate::search::{NODES_MAX, observations};
use crate::subject::Subject;
use crate::vocabulary::quantities;
use std::collections::BTreeSet;
use verdi_hir::hir::{self, ExprKind, Ty};

/// Matrices are reduced modulo this prime. The coefficients of laws are small, so they can be read off.
const PRIME: i64 = (1 << 31) - 1;
const COEFFICIENT_MAX: i64 = 4;
/// The most quantities of an equation.
const TERMS_MAX: usize = 8;
/// The most equations that are tried, if there are not more to begin with.
const LAWS_MAX: usize = 20;
/// The most kinds of nodes whose number an equation is tried with.
const SIZES_MAX: usize = 3;

/// The network on which nothing is lost, repeated or sent again.
const KIND_NETWORK: &str = "async";

/// What holds in all worlds that were looked at, in Verdi. On a network that loses packets, an equation may still hold in one
/// direction.
pub(crate) fn laws(subject: Subject<'_>, search: SearchOptions<'_>) -> Result<Vec<String>> {
    let SearchOptions { check, network, extend, .. } = search;
    let quantities = quantities(subject.program, subject.system, subject.network);
    let constants = constants(subject.system);
    let Some(numbers) = Numbers::read(subject, quantities.iter().chain(&constants), extend) else {
        return Ok(Vec::new());
    };
    let mut weaker = Vec::new();
    let laws = equations(subject, check, network, &numbers, &quantities, &constants)?;
    let mut networks = subject.program.networks.iter();
    if let Some((kind, declared)) = networks.find(|(_, network)| network.name == KIND_NETWORK)
        && kind != network
    {
        let subject = Subject { network: declared, ..subject };
        for equation in equations(subject, check, kind, &numbers, &quantities, &constants)? {
            if !laws.contains(&equation) {
                weaker.push(equation);
            }
        }
    }
    let text = |[left, right]: &[String; 2], op: &str| format!("{left} {op} {right}");
    let weaker = weaker.iter().flat_map(|law| ["<=", ">="].map(|op| text(law, op)));
    Ok(laws.iter().map(|law| text(law, "==")).chain(weaker).collect())
}

/// The parameters that are numbers, but not those of nodes.
fn constants(system: &hir::System) -> Vec<String> {
    let is_size = |position: usize| {
        let counts = system.members.kinds.values().filter_map(|kind| kind.count.as_ref());
        counts
            .into_iter()
            .any(|count| matches!(count.body.kind, ExprKind::Param(it) if it as usize == position))
    };
    let params = system.params.iter().enumerate();
    let constants = params.filter(|(position, param)| param.ty == Ty::Int && !is_size(*position));
    constants.map(|(_, param)| param.name.to_string()).collect()
}

/// The numbers of nodes of each kind. Instances have the same number of each.
pub(crate) fn sizes(system: &hir::System) -> Vec<String> {
    let kinds = system.members.kinds.values();
    let sizes = kinds.filter_map(|kind| match kind.count.as_ref()?.body.kind {
        ExprKind::Param(param) => Some(system.params[param as usize].name.to_string()),
        _ => Some(format!("{}.len()", kind.name)),
    });
    sizes.take(SIZES_MAX).collect()
}

/// Equations between quantities under a network. The numbers are these, and then the constants.
fn equations(
    subject: Subject<'_>,
    check: &hir::Check,
    network: hir::NetworkId,
    numbers: &Numbers,
    quantities: &[String],
    constants: &[String],
) -> Result<Vec<[String; 2]>> {
    let mut rows = BTreeSet::new();
    let mut values = Vec::new();
    for mut observation in observations(subject, check, network, NODES_MAX)? {
        let Some(nodes) = observation.nodes else { continue };
        for mut row in observation.numbers(numbers)? {
            values = row.split_off(quantities.len());
            rows.insert([1, i64::from(nodes)].into_iter().chain(row).collect());
        }
    }
    let named: Vec<(i64, &str)> = values.into_iter().zip(constants.iter().map(String::as_str)).collect();
    let mut found = Vec::new();
    let basis = null_space(rows.into_iter().collect()).iter().filter_map(|law| small(law)).collect();
    for coefficients in with_combinations(basis) {
        for size in if coefficients[1] == 0 { vec![String::new()] } else { sizes(subject.system) } {
            found.push(equation(&coefficients, &size, quantities, &[]));
            // A constant of the instance may be a parameter.
            if named.iter().any(|(value, _)| coefficients[..2].iter().any(|it| it.abs() == *value)) {
                found.push(equation(&coefficients, &size, quantities, &named));
            }
        }
    }
    Ok(found)
}

/// Vectors whose products with all rows are 0. Each has one column that no other has.
fn null_space(rows: Vec<Vec<i64>>) -> Vec<Vec<i64>> {
    let Some(columns) = rows.first().map(Vec::len) else { return Vec::new() };
    // For each pivot its column, and a row with 1 there and 0 in the columns of the others.
    let mut reduced: Vec<(usize, Vec<i64>)> = Vec::new();
    let subtract = |row: &mut [i64], factor: i64, other: &[i64]| {
        for (value, other) in row.iter_mut().zip(other) {
            *value = (*value - factor * other % PRIME).rem_euclid(PRIME);
        }
    };
    for mut row in rows {
        row.iter_mut().for_each(|value| *value = value.rem_euclid(PRIME));
        for (pivot, known) in &reduced {
            let factor = row[*pivot];
            subtract(&mut row, factor, known);
        }
        let Some(pivot) = row.iter().position(|value| *value != 0) else { continue };
        let inverse = power(row[pivot], PRIME - 2);
        row.iter_mut().for_each(|value| *value = *value * inverse % PRIME);
        for (_, known) in &mut reduced {
            let factor = known[pivot];
            subtract(known, factor, &row);
        }
        reduced.push((pivot, row));
    }
    let free = (0..columns).filter(|column| reduced.iter().all(|(pivot, _)| pivot != column));
    let vector = |column: usize| {
        let mut vector = vec![0; columns];
        vector[column] = 1;
        reduced.iter().for_each(|(pivot, row)| vector[*pivot] = (PRIME - row[column]) % PRIME);
        vector
    };
    free.map(vector).collect()
}

/// `base` to some power, modulo [`PRIME`].
fn power(mut base: i64, mut exponent: i64) -> i64 {
    let mut result = 1;
    while exponent > 0 {
        if exponent % 2 == 1 {
            result = result * base % PRIME;
        }
        base = base * base % PRIME;
        exponent /= 2;
    }
    result
}

/// The simplest equations among some, and the sums and differences of two of them: which ones are preserved by every step does not
/// depend on how they were found.
fn with_combinations(laws: Vec<Vec<i64>>) -> Vec<Vec<i64>> {
    let mut all = laws.clone();
    for (position, one) in laws.iter().enumerate() {
        for other in &laws[position + 1..] {
            for sign in [1, -1] {
                let sum: Vec<i64> = one.iter().zip(other).map(|(a, b)| a + sign * b).collect();
                all.extend((terms(&sum) <= TERMS_MAX).then_some(sum));
            }
        }
    }
    // The sort is stable, so the result does not depend on anything else.
    all.sort_by_key(|law| terms(law));
    all.truncate(laws.len().max(LAWS_MAX));
    all
}

fn terms(law: &[i64]) -> usize {
    law.iter().filter(|it| **it != 0).count()
}

/// The coefficients of a simple equation. They may be fractions with a common denominator.
fn small(vector: &[i64]) -> Option<Vec<i64>> {
    let small = |value: i64, factor: i64| {
        let product = value * factor % PRIME;
        [product, product - PRIME].into_iter().find(|it| it.abs() <= COEFFICIENT_MAX)
    };
    let scaled = |factor| vector.iter().map(|value| small(*value, factor)).collect::<Option<Vec<i64>>>();
    let coefficients = (1..=COEFFICIENT_MAX).find_map(scaled)?;
    (terms(&coefficients) <= TERMS_MAX).then_some(coefficients)
}

/// The two sides of an equation. The first two coefficients are a constant and that of the number of nodes. For these, `named` numbers stand
/// with their names.
fn equation(coefficients: &[i64], size: &str, quantities: &[String], named: &[(i64, &str)]) -> [String; 2] {
    let name = |value: i64| match named.iter().find(|(number, _)| *number == value) {
        Some((_, name)) => (*name).to_owned(),
        None => value.to_string(),
    };
    let term = |position: usize, factor: i64| match (position, factor) {
        (0, factor) => name(factor),
        (1, factor) if name(factor) == "1" => size.to_owned(),
        (1, factor) => format!("{} * {size}", name(factor)),
        (_, 1) => quantities[position - 2].clone(),
        (_, factor) => format!("{factor} * {}", quantities[position - 2]),
    };
    // Constants stand last.
    let order = (2..coefficients.len()).chain([1, 0]).filter(|position| coefficients[*position] != 0);
    let (left, right): (Vec<usize>, Vec<usize>) = order.partition(|position| coefficients[*position] > 0);
    [left, right].map(|side| {
        let terms: Vec<String> =
            side.iter().map(|position| term(*position, coefficients[*position].abs())).collect();
        if terms.is_empty() { "0".to_owned() } else { terms.join(" + ") }
    })
}

/// A comparison of the two sides of an equation.
pub(crate) fn text_of_sides(coefficients: &[i64], size: &str, quantities: &[String], op: &str) -> String {
    let [left, right] = equation(coefficients, size, quantities, &[]);
    format!("{left} {op} {right}")
}

#[cfg(test)]
mod tests {
    use super::{equation, null_space, small};

    /// The equations for some rows: each has 1, the number of nodes, and the quantities.
    fn equations(rows: Vec<Vec<i64>>, quantities: &[&str], named: &[(i64, &str)]) -> Vec<[String; 2]> {
        let quantities: Vec<String> = quantities.iter().map(|it| (*it).to_owned()).collect();
        let laws = null_space(rows);
        laws.iter().filter_map(|law| Some(equation(&small(law)?, "nodes", &quantities, named))).collect()
    }

    #[test]
    fn laws_are_found_in_observed_quantities() {
        // What is sent is in flight or answered.
        let rows = vec![[1, 1, 0, 0, 0], [1, 2, 1, 1, 0], [1, 3, 2, 1, 1], [1, 1, 3, 2, 1], [1, 2, 5, 2, 3]];
        let rows = rows.into_iter().map(Vec::from).collect();
        let laws = equations(rows, &["sent", "in_flight", "answered"], &[]);
        assert_eq!(laws, [["in_flight + answered", "sent"]]);
    }

    #[test]
    fn coefficients_can_be_fractions_and_parameters() {
        // `2 * b == 3 * a + 4 * n`
        let rows = vec![[1, 1, 0, 2], [1, 2, 2, 7], [1, 1, 4, 8], [1, 3, 2, 9]];
        let rows = rows.into_iter().map(Vec::from).collect();
        let laws = equations(rows, &["a", "b"], &[(4, "each")]);
        assert_eq!(laws, [["2 * b", "3 * a + each * nodes"]]);
    }
}
