use crate::core::reduce::programs::{Case, repository};
use crate::core::reduce::renamed::difference;
use verdi_core::reduce::{Group, symmetry};
use verdi_core::{KindId, NodeId};
use verdi_tests::assert_reached;

/// The most worlds of a check that are compared with their images.
const WORLDS: usize = 1500;

fn difference_in(case: &Case, kind: KindId) -> Option<String> {
    let nodes = &case.program.kinds[kind].nodes;
    nodes.windows(2).find_map(|pair| difference(&case.program, pair[0], pair[1], WORLDS))
}

/// How two nodes of a group behave differently in the first few worlds, if they do.
pub(crate) fn difference_among(case: &Case, group: &Group, worlds: usize) -> Option<String> {
    let nodes: Vec<NodeId> = group.nodes.iter().copied().map(NodeId::from_u32).collect();
    nodes.windows(2).find_map(|pair| difference(&case.program, pair[0], pair[1], worlds))
}

#[test]
#[ignore = "long"]
fn interchangeable_nodes_behave_the_same() {
    let (mut found, mut refused, mut partly, mut needlessly) = (0, 0, 0, Vec::new());
    for case in repository() {
        let symmetry = symmetry(&case.program);
        for group in &symmetry.groups {
            found += 1;
            assert_eq!(difference_in(&case, group.kind), None, "{}", case.title);
        }
        for kind in &symmetry.refused {
            assert!(!kind.reasons.is_empty());
            refused += 1;
            if let Some(group) = kind.unnamed(&case.program) {
                partly += 1;
                assert_eq!(difference_among(&case, &group, WORLDS), None, "{}", case.title);
            }
            if difference_in(&case, kind.kind).is_none() {
                needlessly.push(case.title.clone());
            }
        }
    }
    println!("{found} found, {refused} refused, of these {} without need: {needlessly:#?}", needlessly.len());
    assert_reached("interchangeable kinds", found, 1);
    assert_reached("kinds with some interchangeable nodes", partly, 1);
    assert_reached("refused kinds whose nodes differ", refused - needlessly.len(), 1);
}
