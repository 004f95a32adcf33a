//! Algorithms that divide a graph into groups, or say how tightly its nodes are connected.

mod colouring;
mod components;
mod conductance;
mod cores;
mod cuts;
mod k_means;
mod label_propagation;
mod level;
mod local_moving;
mod louvain;
mod max_cut;
mod modularity;
mod refinement;
mod silhouettes;
mod speaker_listener;
mod strong_components;
mod tally;
mod triangle_list;
mod triangles;

pub use self::colouring::Colouring;
pub use self::components::WeakComponents;
pub use self::conductance::Conductance;
pub use self::cores::Cores;
pub use self::cuts::{CutSearch, Cuts};
pub use self::k_means::{Clusters, KMeans, Start};
pub use self::label_propagation::{LabelPropagation, Labels};
pub use self::level::Sweeps;
pub use self::local_moving::{LocalMoving, Moved};
pub use self::louvain::{Hierarchy, Louvain};
pub use self::max_cut::{Cut, MaxCut};
pub use self::modularity::Modularity;
pub use self::refinement::Refinement;
pub use self::silhouettes::Silhouettes;
pub use self::speaker_listener::{Memberships, SpeakerListener};
pub use self::strong_components::StrongComponents;
pub use self::triangle_list::{TriangleList, Triangles};
pub use self::triangles::{TriangleCount, clustering_coefficient};
use crate::Cancelled;
use crate::graph::Adjacency;
use crate::job::Worker;

/// The number of a community. It is less than the number of nodes.
pub type Community = u32;

/// Returns the graph, and a second adjacency for its incoming relationships if it is directed.
fn both_directions(graph: &Adjacency, worker: &mut Worker) -> Result<Vec<Adjacency>, Cancelled> {
    let mut adjacencies = vec![graph.clone()];
    if !graph.shape().is_undirected {
        adjacencies.push(graph.reversed(worker)?);
    }
    Ok(adjacencies)
}
