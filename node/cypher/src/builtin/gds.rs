//! The entries of the Graph Data Science library that follow from others: estimates, and the names of older versions.

use super::Builtin;
use super::entry::read_all;

pub const PREFIX: &str = "gds.";
const ALGORITHMS: &str = include_str!("../run/gds/algorithms.cypher");

/// The beginnings of older names, with what has replaced them. All are in lower case, and lack the prefix.
const OLDER_NAMES: [(&str, &str); 24] = [
    ("alpha.allshortestpaths.", "allshortestpaths."),
    ("alpha.graph.nodelabel.", "graph.nodelabel."),
    ("alpha.graph.project", "graph.project"),
    ("alpha.knn.filtered.", "knn.filtered."),
    ("alpha.modularity.", "modularity."),
    ("alpha.nodesimilarity.filtered.", "nodesimilarity.filtered."),
    ("alpha.scaleproperties.", "scaleproperties."),
    ("alpha.scc.", "scc."),
    ("beta.closeness.", "closeness."),
    ("beta.graph.project.subgraph", "graph.filter"),
    ("beta.graph.relationships.", "graph.relationships."),
    ("beta.kmeans.", "kmeans."),
    ("beta.leiden.", "leiden."),
    ("beta.listprogress", "listprogress"),
    ("beta.node2vec.", "node2vec."),
    ("beta.spanningtree.", "spanningtree."),
    ("graph.deleterelationships", "graph.relationships.drop"),
    ("graph.removenodeproperties", "graph.nodeproperties.drop"),
    ("graph.streamnodeproperties", "graph.nodeproperties.stream"),
    ("graph.streamnodeproperty", "graph.nodeproperty.stream"),
    (
        "graph.streamrelationshipproperties",
        "graph.relationshipproperties.stream",
    ),
    ("graph.streamrelationshipproperty", "graph.relationshipproperty.stream"),
    ("graph.writenodeproperties", "graph.nodeproperties.write"),
    ("graph.writerelationship", "graph.relationship.write"),
];

/// Returns the present name of a function or procedure that was renamed. Both names are in lower case.
pub fn present_name(name: &str) -> Option<String> {
    let name = name.strip_prefix(PREFIX)?;
    let renamed = |(older, present): &(&str, &str)| Some(format!("{PREFIX}{present}{}", name.strip_prefix(older)?));
    OLDER_NAMES.iter().find_map(renamed)
}

/// Returns the procedures of the algorithms, each with its estimate.
pub fn algorithms() -> Vec<Builtin> {
    let mut procedures = read_all(ALGORITHMS);
    let entry = |procedure: &Builtin| {
        format!(
            "\n\n// READ {0}.estimate(graphNameOrConfiguration :: ANY, algoConfiguration :: MAP) :: (requiredMemory :: STRING, \
             treeView :: STRING, mapView :: MAP, bytesMin :: INTEGER, bytesMax :: INTEGER, nodeCount :: INTEGER, \
             relationshipCount :: INTEGER, heapPercentageMin :: FLOAT, heapPercentageMax :: FLOAT)\n\
             // Returns the memory that `{0}` would reserve.",
            procedure.name
        )
    };
    let estimates = format!(
        "// [Graph algorithms]{}",
        String::from_iter(procedures.iter().map(entry))
    );
    // The catalogue lives as long as the process.
    procedures.extend(read_all(estimates.leak()));
    procedures
}
