//! Compares the algorithms with the answers that `tests/oracle/record.py` has recorded.
//!
//! The graphs have loops, parallel relationships and isolated nodes. What the library leaves to chance is not compared: the
//! numbers of components, and the choice among equally good paths, trees and neighbours.

use std::collections::BTreeMap;

use fixedbitset::FixedBitSet;
use kotoba_algorithms::Node;
use kotoba_algorithms::centrality::{Betweenness, Closeness, Degree, Eigenvector, PageRank, Ranks};
use kotoba_algorithms::community::{
    Cores, CutSearch, KMeans, LabelPropagation, Louvain, Modularity, Start, StrongComponents, TriangleCount,
    WeakComponents, clustering_coefficient,
};
use kotoba_algorithms::graph::{Adjacency, Aggregation, Orientation, Property, RelationshipList, Relationships};
use kotoba_algorithms::paths::{Dijkstra, Order, Path, SpanningTree, Traversal, Yen};
use kotoba_algorithms::scaling::Scaler;
use kotoba_algorithms::similarity::{
    Feature, Filters, NearestNeighbours, NeighbourhoodMetric, NodeSimilarity, SetMetric, VectorMetric,
};
use serde_json::{Value, from_value, json};

use crate::support::{run, usual, with_job};

/// One recorded call.
struct Case<'a> {
    recorded: &'a Value,
    properties: &'a Value,
    graph: Adjacency,
}

#[test]
fn the_algorithms_answer_as_the_library_does() {
    let mut properties = Value::Null;
    let mut projection = None;
    let mut differences = Vec::new();
    let mut cases = 0;
    for (number, line) in include_str!("../oracle/answers.jsonl").lines().enumerate() {
        let recorded: Value = serde_json::from_str(line).unwrap();
        if let Some(graph) = recorded.get("graph") {
            properties = graph.clone();
        } else if let Some(words) = recorded.get("projection") {
            projection = Some(project(&properties, words));
        } else {
            let weight = recorded["options"].get("relationshipWeightProperty").map(|_| 0);
            let case = Case {
                recorded: &recorded,
                properties: &properties,
                graph: projection.as_ref().unwrap().adjacency(weight),
            };
            let [actual, expected] = case.answers();
            let tolerance = if ["knn", "kmeans"].contains(&case.procedure()) {
                1e-6
            } else {
                1e-12
            };
            if !are_close(&actual, &expected, tolerance) {
                let call = format!("line {}, {} {}", number + 1, case.procedure(), recorded["options"]);
                differences.push(format!("{call}\n  actual   {actual}\n  expected {expected}"));
            }
            cases += 1;
        }
    }
    assert!(cases > 300 && differences.is_empty(), "{}", differences.join("\n"));
}

fn are_close(actual: &Value, expected: &Value, tolerance: f64) -> bool {
    match (actual, expected) {
        (Value::Array(actual), Value::Array(expected)) => {
            let mut pairs = actual.iter().zip(expected);
            actual.len() == expected.len() && pairs.all(|(actual, expected)| are_close(actual, expected, tolerance))
        }
        (Value::Number(_), Value::Number(_)) => {
            (float(actual) - float(expected)).abs() <= tolerance * float(expected).abs().max(1.0)
        }
        _ => actual == expected,
    }
}

fn float(value: &Value) -> f64 {
    value.as_f64().unwrap()
}

fn orientation(word: &Value) -> Orientation {
    match word.as_str() {
        Some("REVERSE") => Orientation::Reverse,
        Some("UNDIRECTED") => Orientation::Undirected,
        _ => Orientation::Natural,
    }
}

fn project(graph: &Value, words: &Value) -> Relationships {
    let relationships: Vec<(Node, Node, f64)> = from_value(graph["relationships"].clone()).unwrap();
    let weights = Property {
        values: relationships.iter().map(|(.., weight)| *weight).collect(),
        aggregation: match words[1].as_str().unwrap() {
            "SUM" => Aggregation::Sum,
            "MIN" => Aggregation::Min,
            "MAX" => Aggregation::Max,
            _ => Aggregation::Single,
        },
    };
    let list = RelationshipList {
        pairs: relationships
            .iter()
            .map(|(source, target, _)| [*source, *target])
            .collect(),
        properties: vec![weights],
        orientation: orientation(&words[0]),
        merges_parallel: words[1] != "NONE",
    };
    with_job(1, |job| list.build(graph["group"].as_array().unwrap().len(), job))
}

/// Replaces each label by the first node that has it.
fn by_first_node(labels: impl IntoIterator<Item = u64>) -> Value {
    let mut firsts = BTreeMap::new();
    let labels = labels.into_iter().enumerate();
    labels
        .map(|(node, label)| *firsts.entry(label).or_insert(node))
        .collect()
}

fn sorted(values: impl IntoIterator<Item = Value>) -> Value {
    let mut values = Vec::from_iter(values);
    values.sort_by_key(|value| value.get(0).unwrap_or(value).as_u64());
    values.into()
}

impl Case<'_> {
    fn procedure(&self) -> &str {
        self.recorded["procedure"].as_str().unwrap()
    }

    fn option(&self, name: &str) -> &Value {
        &self.recorded["options"][name]
    }

    fn number(&self, name: &str, default: f64) -> f64 {
        self.option(name).as_f64().unwrap_or(default)
    }

    fn node(&self, name: &str) -> Node {
        float(self.option(name)) as Node
    }

    fn nodes(&self, name: &str) -> Vec<Node> {
        from_value(self.option(name).clone()).unwrap_or_default()
    }

    fn rows(&self) -> impl Iterator<Item = &Value> {
        self.recorded["rows"].as_array().unwrap().iter()
    }

    /// Returns the second column of the rows. The first is the node.
    fn column(&self) -> Value {
        self.rows().map(|row| row[1].clone()).collect()
    }

    fn groups(&self) -> Value {
        by_first_node(self.rows().map(|row| row[1].as_u64().unwrap()))
    }

    /// Returns our answer and the recorded one, in the same form.
    fn answers(&self) -> [Value; 2] {
        let graph = &self.graph;
        let column = |values: Value| [values, self.column()];
        let groups = |labels: Vec<u32>| [by_first_node(labels.into_iter().map(u64::from)), self.groups()];
        let triangles = TriangleCount {
            max_degree: self.number("maxDegree", f64::MAX) as usize,
        };
        match self.procedure() {
            "degree" => {
                let orientation = orientation(self.option("orientation"));
                column(run(Degree { orientation }, graph).into())
            }
            "pageRank" | "articleRank" | "eigenvector" => {
                let mut ranks = self.ranks();
                self.scale(&mut ranks.scores);
                let summary = json!([ranks.iterations, ranks.has_converged]);
                [
                    json!([summary, ranks.scores]),
                    json!([self.recorded["summary"], self.column()]),
                ]
            }
            "betweenness" => column(
                run(
                    Betweenness {
                        sampling_size: None,
                        seed: 0,
                    },
                    graph,
                )
                .into(),
            ),
            "closeness" if self.option("useWassermanFaust") == true => {
                column(run(Closeness::WassermanFaust, graph).into())
            }
            "closeness" => column(run(Closeness::Plain, graph).into()),
            "closeness.harmonic" => column(run(Closeness::Harmonic, graph).into()),
            "wcc" => groups(run(
                WeakComponents {
                    threshold: self.option("threshold").as_f64(),
                },
                graph,
            )),
            "scc" => groups(run(StrongComponents, graph)),
            "kcore" => column(run(Cores, graph).into()),
            "triangleCount" => column(run(triangles, graph).into()),
            "localClusteringCoefficient" => {
                let counts = graph.nodes().zip(run(triangles, graph));
                column(
                    counts
                        .map(|(node, count)| clustering_coefficient(graph, node, count))
                        .collect(),
                )
            }
            "articulationPoints" => {
                let points = run(CutSearch, graph).articulation_points.into_ones();
                [points.collect(), sorted(self.rows().map(|row| row[0].clone()))]
            }
            "bridges" => {
                let recorded: Vec<[Node; 2]> = from_value(self.recorded["rows"].clone()).unwrap();
                [run(CutSearch, graph).bridges, recorded].map(|mut bridges| {
                    bridges.sort_unstable();
                    json!(bridges)
                })
            }
            "modularity" => {
                let communities: Vec<u32> = from_value(self.properties["group"].clone()).unwrap();
                let shares = run(
                    Modularity {
                        communities: &communities,
                    },
                    graph,
                );
                column(self.rows().map(|row| shares[float(&row[0]) as usize]).collect())
            }
            "labelPropagation" => self.label_propagation(),
            "louvain" | "leiden" => self.communities(),
            "nodeSimilarity" | "nodeSimilarity.filtered" => self.node_similarity(),
            "knn" => self.nearest_neighbours(),
            "kmeans" => self.k_means(),
            "scaleProperties" => {
                let mut masses: Vec<f64> = from_value(self.properties["mass"].clone()).unwrap();
                self.scale(&mut masses);
                column(masses.into_iter().map(|mass| json!([mass])).collect())
            }
            "bfs" | "dfs" => self.traversal(),
            "spanningTree" => self.spanning_tree(),
            _ => self.paths(),
        }
    }

    fn ranks(&self) -> Ranks {
        let page_rank = PageRank {
            damping_factor: self.number("dampingFactor", 0.85),
            tolerance: self.number("tolerance", 1e-7),
            max_iterations: self.number("maxIterations", 20.0) as usize,
            sources: self.nodes("sourceNodes"),
            is_article_rank: self.procedure() == "articleRank",
        };
        if self.procedure() != "eigenvector" {
            return run(page_rank, &self.graph);
        }
        let eigenvector = Eigenvector {
            tolerance: page_rank.tolerance,
            max_iterations: page_rank.max_iterations,
            sources: page_rank.sources,
        };
        run(eigenvector, &self.graph)
    }

    fn scale(&self, column: &mut [f64]) {
        let scaler = match self.option("scaler").as_str() {
            None => return,
            Some("MinMax") => Scaler::MinMax,
            Some("Max") => Scaler::Max,
            Some("Mean") => Scaler::Mean,
            Some("Center") => Scaler::Center,
            Some("StdScore") => Scaler::StandardScore,
            Some("L1Norm") => Scaler::L1Norm,
            Some("L2Norm") => Scaler::L2Norm,
            Some(_) => Scaler::Log(0.0),
        };
        scaler.scale(column);
    }

    fn k_means(&self) -> [Value; 2] {
        let table = |rows: &Value| from_value::<Vec<Vec<f32>>>(rows.clone()).unwrap().concat();
        let algorithm = KMeans {
            values: &table(&self.properties["vector"]),
            dimensions: 3,
            k: 3,
            max_iterations: self.number("maxIterations", 10.0) as usize,
            delta_threshold: 0.05,
            runs: 1,
            start: Start::Given(&table(self.option("seedCentroids"))),
            seed: 0,
        };
        [
            json!(run(algorithm, &self.graph).members),
            self.rows().map(|row| json!([row[1], row[2]])).collect(),
        ]
    }

    fn label_propagation(&self) -> [Value; 2] {
        let property = |option: &str| self.option(option).as_str().map(|name| self.properties[name].clone());
        let seeds: Option<Vec<u32>> = property("seedProperty").map(|values| from_value(values).unwrap());
        let node_weights: Option<Vec<f64>> = property("nodeWeightProperty").map(|values| from_value(values).unwrap());
        let algorithm = LabelPropagation {
            max_iterations: self.number("maxIterations", 10.0) as usize,
            seeds: seeds.as_deref(),
            node_weights: node_weights.as_deref(),
        };
        let result = run(algorithm, &self.graph);
        let groups = by_first_node(result.labels.into_iter().map(u64::from));
        [
            json!([[result.iterations, result.has_converged], groups]),
            json!([self.recorded["summary"], self.groups()]),
        ]
    }

    /// The modularity may be better than the library's, and at most 1 % worse.
    fn communities(&self) -> [Value; 2] {
        let usual = if self.procedure() == "leiden" {
            usual::LEIDEN
        } else {
            usual::LOUVAIN
        };
        let resolution = self.number("gamma", 1.0);
        let modularity = run(Louvain { resolution, ..usual }, &self.graph)
            .modularities
            .pop()
            .unwrap();
        let least = 0.99 * float(&self.recorded["summary"][0]);
        [modularity.min(least).into(), least.into()]
    }

    fn node_similarity(&self) -> [Value; 2] {
        let set = |name: &str| {
            Some(FixedBitSet::from_iter(
                self.nodes(name).into_iter().map(|node| node as usize),
            ))
        };
        let [sources, targets] =
            ["sourceNodeFilter", "targetNodeFilter"].map(|name| set(name).filter(|set| !set.is_clear()));
        let algorithm = NodeSimilarity {
            metric: match self.option("similarityMetric").as_str() {
                Some("OVERLAP") => NeighbourhoodMetric::Overlap,
                Some("COSINE") => NeighbourhoodMetric::Cosine,
                _ => NeighbourhoodMetric::Jaccard,
            },
            k: self.number("bottomK", self.number("topK", 10.0)) as usize,
            is_ascending: !self.option("bottomK").is_null(),
            cutoff: self.number("similarityCutoff", 1e-42),
            degrees: self.number("degreeCutoff", 1.0) as usize..=self.number("upperDegreeCutoff", f64::MAX) as usize,
            filters: Filters {
                sources: sources.as_ref(),
                targets: targets.as_ref(),
            },
        };
        let similar = run(algorithm, &self.graph);
        let actual = similar.pairs().map(|pair| json!([pair.source, pair.similarity]));
        [actual.collect(), sorted(self.rows().map(|row| json!([row[0], row[2]])))]
    }

    fn nearest_neighbours(&self) -> [Value; 2] {
        let masses: Vec<f64> = from_value(self.properties["mass"].clone()).unwrap();
        let lists: &Vec<Vec<i64>> = &from_value(self.properties["tags"].clone()).unwrap();
        let values = &from_value::<Vec<Vec<f32>>>(self.properties["vector"].clone())
            .unwrap()
            .concat();
        let of_set = |metric| Feature::Set { lists, metric };
        let of_vector = |metric| Feature::Vector {
            values,
            dimensions: 3,
            metric,
        };
        let feature = |named: &Value| match named.as_object().unwrap().values().next().unwrap().as_str().unwrap() {
            "JACCARD" => of_set(SetMetric::Jaccard),
            "OVERLAP" => of_set(SetMetric::Overlap),
            "COSINE" => of_vector(VectorMetric::Cosine),
            "EUCLIDEAN" => of_vector(VectorMetric::Euclidean),
            "PEARSON" => of_vector(VectorMetric::Pearson),
            _ => Feature::Number(&masses),
        };
        let features = Vec::from_iter(self.option("nodeProperties").as_array().unwrap().iter().map(feature));
        let algorithm = NearestNeighbours {
            k: self.number("topK", 10.0) as usize,
            cutoff: self.number("similarityCutoff", 0.0),
            ..usual::nearest(&features)
        };
        let similar = run(algorithm, &self.graph).similar;
        let actual = similar.pairs().map(|pair| json!([pair.source, pair.similarity]));
        [actual.collect(), sorted(self.rows().map(|row| json!([row[0], row[2]])))]
    }

    fn traversal(&self) -> [Value; 2] {
        let algorithm = Traversal {
            order: if self.procedure() == "bfs" {
                Order::BreadthFirst
            } else {
                Order::DepthFirst
            },
            source: self.node("sourceNode"),
            targets: &self.nodes("targetNodes"),
            max_depth: self.option("maxDepth").as_u64().map(|depth| depth as u32),
        };
        [run(algorithm, &self.graph).into(), self.recorded["rows"][0][0].clone()]
    }

    fn spanning_tree(&self) -> [Value; 2] {
        let algorithm = SpanningTree {
            source: self.node("sourceNode"),
            is_maximum: self.option("objective") == "maximum",
        };
        let branches = run(algorithm, &self.graph);
        let nodes = Vec::from_iter(self.graph.nodes().filter(|node| branches[*node as usize].is_some()));
        let weight: f64 = branches.iter().flatten().map(|branch| branch.weight).sum();
        let recorded_weight: f64 = self.rows().map(|row| float(&row[2])).sum();
        [
            json!([nodes, weight]),
            json!([sorted(self.rows().map(|row| row[0].clone())), recorded_weight]),
        ]
    }

    fn paths(&self) -> [Value; 2] {
        let source = self.node("sourceNode");
        let paths: Vec<Path> = if self.procedure() == "shortestPath.yens" {
            let target = self.node("targetNode");
            run(
                Yen {
                    source,
                    target,
                    k: self.number("k", 1.0) as usize,
                },
                &self.graph,
            )
        } else {
            let targets = &self.nodes("targetNodes");
            let tree = run(
                Dijkstra {
                    source,
                    targets,
                    estimate: None,
                },
                &self.graph,
            );
            let wanted = self
                .graph
                .nodes()
                .filter(|node| targets.is_empty() || targets.contains(node));
            wanted.filter_map(|node| tree.path_to(node)).collect()
        };
        for path in &paths {
            assert_eq!((path.nodes[0], path.costs[0]), (source, 0.0));
            for (step, &position) in path.relationships.iter().enumerate() {
                assert!(self.graph.positions(path.nodes[step]).contains(&position));
                assert_eq!(self.graph.target(position), path.nodes[step + 1]);
                assert_eq!(path.costs[step] + self.graph.weight(position), path.costs[step + 1]);
            }
        }
        let actual = paths.iter().map(|path| json!([path.nodes.last(), path.total_cost()]));
        [actual.collect(), sorted(self.rows().map(|row| json!([row[0], row[1]])))]
    }
}
