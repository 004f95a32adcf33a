//! Algorithms that divide a graph into groups, or say how tightly its nodes are connected.

mod components;
mod cores;
mod cuts;
mod k_means;
mod label_propagation;
mod level;
mod louvain;
mod modularity;
mod refinement;
mod silhouettes;
mod strong_components;
mod tally;
mod triangles;

pub use self::components::WeakComponents;
pub use self::cores::Cores;
pub use self::cuts::{CutSearch, Cuts};
pub use self::k_means::{Clusters, KMeans, Start};
pub use self::label_propagation::{LabelPropagation, Labels};
pub use self::louvain::{Hierarchy, Louvain};
pub use self::modularity::Modularity;
pub use self::refinement::Refinement;
pub use self::silhouettes::Silhouettes;
pub use self::strong_components::StrongComponents;
pub use self::triangles::{TriangleCount, clustering_coefficient};

/// The number of a community. It is less than the number of nodes.
pub type Community = u32;
