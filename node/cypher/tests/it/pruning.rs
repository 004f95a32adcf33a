//! `ACYCLIC` and `allReduce` end a search early. The complete graph here has far too many trails to filter them afterwards.

use crate::examples::rows_text;
use crate::memory::Memory;

fn count_in_complete_graph(clause: &str) -> String {
    let mut memory = Memory::default();
    memory.run("FOR i IN range(1, 6) CREATE ({i: i})").unwrap();
    memory
        .run("MATCH (a), (b) WHERE a <> b CREATE (a)-[:T {w: 1}]->(b)")
        .unwrap();
    let plan = memory.compile(&format!("{clause} RETURN count(*)")).unwrap();
    assert!(format!("{plan:?}").contains("PathSearch"), "{clause}");
    rows_text(&memory.run_with(plan, &Default::default()).unwrap())
}

#[test]
fn an_acyclic_search_does_not_follow_cycles() {
    for pattern in ["({i: 1})-->+()", "()-[*]->({i: 1})", "({i: 1})-->()(()-->())*"] {
        let paths = 5 + 5 * 4 + 5 * 4 * 3 + 2 * (5 * 4 * 3 * 2);
        assert_eq!(
            count_in_complete_graph(&format!("MATCH ACYCLIC {pattern}")),
            paths.to_string()
        );
    }
}

#[test]
fn a_search_ends_where_its_invariant_fails() {
    for (pattern, list) in [
        ("({i: 1})-[r]->+()", "r"),
        ("()-[r*]->({i: 1})", "r"),
        ("({i: 1})(()-[r]->())+", "r"),
        ("p = ({i: 1})-->()-->*()", "relationships(p)"),
        ("p = ()-->*()-->({i: 1})", "relationships(p)"),
        ("p = ()-->()-->*({i: 1})", "relationships(p)"),
    ] {
        let clause = format!("MATCH {pattern} WHERE allReduce(sum = 0, x IN {list} | sum + x.w, sum <= 2)");
        assert_eq!(count_in_complete_graph(&clause), (5 + 5 * 5).to_string(), "{clause}");
    }
}
