//! The entries of the Graph Data Science library that follow from others: estimates, and the names of older versions.

use super::entry::read_all;
use super::neo4j::Listed;
use super::{Builtin, Kind};

pub const PREFIX: &str = "gds.";
const ALGORITHMS: &str = include_str!("../run/gds/algorithms.cypher");

/// The beginnings of older names, with what has replaced them. All are in lower case, and lack the prefix.
const OLDER_NAMES: &[(&str, &str)] = &[
    ("alpha.allshortestpaths.", "allshortestpaths."),
    ("alpha.closeness.harmonic.stream", "closeness.harmonic.stream"),
    ("alpha.closeness.harmonic.write", "closeness.harmonic.write"),
    ("alpha.conductance.", "conductance."),
    ("alpha.graph.graphproperty.", "graph.graphproperty."),
    ("alpha.graph.nodelabel.", "graph.nodelabel."),
    ("alpha.graph.project", "graph.project"),
    ("alpha.graph.sample.rwr", "graph.sample.rwr"),
    ("alpha.hits.", "hits."),
    ("alpha.knn.filtered.", "knn.filtered."),
    ("alpha.kspanningtree.", "kspanningtree."),
    ("alpha.maxkcut.", "maxkcut."),
    ("alpha.modularity.", "modularity."),
    ("alpha.nodesimilarity.filtered.", "nodesimilarity.filtered."),
    ("alpha.scaleproperties.", "scaleproperties."),
    ("alpha.scc.", "scc."),
    ("alpha.sllpa.", "sllpa."),
    ("alpha.triangles", "triangles"),
    ("alpha.userlog", "userlog"),
    ("beta.closeness.", "closeness."),
    ("beta.collapsepath.", "collapsepath."),
    ("beta.graph.export.", "graph.export."),
    ("beta.graph.generate", "graph.generate"),
    ("beta.graph.project.subgraph", "graph.filter"),
    ("beta.graph.relationships.", "graph.relationships."),
    ("beta.hashgnn.", "hashgnn."),
    ("beta.influencemaximization.celf.", "influencemaximization.celf."),
    ("beta.k1coloring.", "k1coloring."),
    ("beta.kmeans.", "kmeans."),
    ("beta.leiden.", "leiden."),
    ("beta.listprogress", "listprogress"),
    ("beta.model.", "model."),
    ("beta.modularityoptimization.", "modularityoptimization."),
    ("beta.node2vec.", "node2vec."),
    ("beta.pipeline.drop", "pipeline.drop"),
    ("beta.pipeline.exists", "pipeline.exists"),
    ("beta.pipeline.list", "pipeline.list"),
    ("beta.spanningtree.", "spanningtree."),
    ("beta.steinertree.", "steinertree."),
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

/// The beginnings of the names of algorithms that have an estimate in released versions, although GDS has none.
const RELEASED_ESTIMATES: [&str; 3] = ["gds.allShortestPaths.", "gds.closeness.", "gds.dfs."];

/// Returns the present name of a function or procedure that was renamed. Both names are in lower case.
pub fn present_name(name: &str) -> Option<String> {
    let name = name.strip_prefix(PREFIX)?;
    let renamed = |(older, present): &(&str, &str)| Some(format!("{PREFIX}{present}{}", name.strip_prefix(older)?));
    OLDER_NAMES.iter().find_map(renamed)
}

fn has_estimate(procedure: &&Builtin) -> bool {
    Listed::find(Kind::Procedure, &format!("{}.estimate", procedure.name)).is_some()
        || RELEASED_ESTIMATES.iter().any(|start| procedure.name.starts_with(start))
}

/// Returns the procedures of the algorithms, and their estimates.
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
        String::from_iter(procedures.iter().filter(has_estimate).map(entry))
    );
    // The catalogue lives as long as the process.
    procedures.extend(read_all(estimates.leak()));
    procedures
}
