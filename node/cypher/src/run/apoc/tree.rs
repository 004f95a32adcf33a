//! `apoc.convert.toTree` and `apoc.paths.toJsonTree`, which turn paths into nested maps.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kotoba_graph::id::EntityId;

use super::options::Config;
use crate::changes::Entity;
use crate::datum::{Datum, Edge, Map, Path};
use crate::error::Result;
use crate::run::native::Group;
use crate::run::{Boxed, Invocation, entries};

pub const GROUP: Group = Group {
    functions: &[],
    procedures: &[
        ("apoc.convert.toTree", |call| Box::pin(to_tree(call))),
        ("apoc.paths.toJsonTree", |call| Box::pin(to_json_tree(call))),
    ],
};

/// Each relationship adds a list and a map, and values nest at most 64 levels.
const MAX_LENGTH: usize = 30;

struct Builder<'a> {
    call: &'a Invocation<'a>,
    lowers_types: bool,
    /// The keys that are wanted or, with a minus sign, left out. They are listed by label, and by type.
    node_keys: &'a Map,
    edge_keys: &'a Map,
}

/// A place at which a node appears in the result of `apoc.paths.toJsonTree`.
struct Branch<'p> {
    node: EntityId,
    depth: usize,
    /// The position of the branch above this one, and the edge from there.
    parent: Option<(usize, &'p Arc<Edge>)>,
}

/// Follows each path from its beginning, whatever the directions of its relationships are.
async fn to_tree(call: &Invocation<'_>) -> Result<()> {
    let builder = Builder::of(call)?;
    let paths = paths_of(call)?;
    if paths.is_empty() {
        return call.give([Map::new().into()]).await;
    }
    if paths.iter().any(|path| path.edges.len() > MAX_LENGTH) {
        return Err(call.failure(format!("it takes paths of at most {MAX_LENGTH} relationships")));
    }
    for group in grouped(&paths, |path| Some(path.start)) {
        call.give([builder.subtree(group[0].start, &group, 0).await?.into()])
            .await?;
    }
    Ok(())
}

/// Follows each relationship once, from its start to its end.
async fn to_json_tree(call: &Invocation<'_>) -> Result<()> {
    let builder = Builder::of(call)?;
    let paths = paths_of(call)?;
    if paths.is_empty() {
        return call.give([Map::new().into()]).await;
    }
    let branches = branches_of(call, &paths).await?;
    let mut charge = call.context.meter.open();
    let mut children = BTreeMap::<usize, BTreeMap<String, Vec<Datum>>>::new();
    let mut roots = Vec::new();
    // A branch comes after its parent, so this loop completes it first.
    for (position, branch) in branches.iter().enumerate().rev() {
        let mut map = builder.node(branch.node).await?;
        if map.get("_type").is_none() {
            map.insert("_type".to_owned(), "".into());
        }
        charge.add(map.iter().map(|(key, value)| key.len() + value.size()).sum())?;
        for (name, list) in children.remove(&position).unwrap_or_default() {
            map.insert(name, list.into_iter().rev().collect());
        }
        let siblings = match branch.parent {
            Some((parent, edge)) => {
                let name = builder.add_edge(edge, &mut map).await?;
                children.entry(parent).or_default().entry(name).or_default()
            }
            None => &mut roots,
        };
        siblings.push(map.into());
    }
    call.give_all(roots.into_iter().rev().map(|root| vec![root]).collect())
        .await
}

/// The relationships that leave a node belong to the first branch of that node.
async fn branches_of<'p>(call: &Invocation<'_>, paths: &[&'p Path]) -> Result<Vec<Branch<'p>>> {
    let mut branches = Vec::new();
    let mut first_branches = BTreeMap::new();
    let mut known_edges = BTreeSet::new();
    for path in paths {
        call.context.work(1 + path.edges.len()).await;
        let lone_node = path.edges.is_empty().then_some((path.start, None));
        let edges = path.edges.iter().filter(|edge| known_edges.insert(edge.id));
        for (node, edge) in edges.map(|edge| (edge.locator.source, Some(edge))).chain(lone_node) {
            let parent = *first_branches.entry(node).or_insert(branches.len());
            if parent == branches.len() {
                branches.push(Branch {
                    node,
                    depth: 0,
                    parent: None,
                });
            }
            let Some(edge) = edge else { continue };
            let depth = branches[parent].depth + 1;
            if depth > MAX_LENGTH {
                return Err(call.failure(format!("a tree can be at most {MAX_LENGTH} relationships deep")));
            }
            first_branches.entry(edge.locator.target).or_insert(branches.len());
            branches.push(Branch {
                node: edge.locator.target,
                depth,
                parent: Some((parent, edge)),
            });
        }
    }
    Ok(branches)
}

/// Returns the paths in the order in which they are added to a tree.
fn paths_of<'c>(call: &'c Invocation<'_>) -> Result<Vec<&'c Path>> {
    let mut paths = Vec::<&Path>::new();
    for value in call.arguments[0].as_elements() {
        match value {
            Datum::Path(path) => paths.push(path),
            _ => return Err(call.failure("it takes a list of paths")),
        }
    }
    if !paths.is_empty() && Config(call.arguments[2].as_entries()).flag("sortPaths", true)? {
        paths.sort_by_key(|path| Reverse(path.edges.len()));
    }
    Ok(paths)
}

/// Groups the paths that have a key, in the order in which the keys first occur.
fn grouped<'p>(paths: &[&'p Path], key_of: impl Fn(&Path) -> Option<EntityId>) -> Vec<Vec<&'p Path>> {
    let mut positions = BTreeMap::new();
    let mut groups = Vec::<Vec<&Path>>::new();
    for path in paths {
        let Some(key) = key_of(path) else { continue };
        let position = *positions.entry(key).or_insert(groups.len());
        if position == groups.len() {
            groups.push(Vec::new());
        }
        groups[position].push(path);
    }
    groups
}

impl<'a> Builder<'a> {
    fn of(call: &'a Invocation<'a>) -> Result<Self> {
        let config = Config(call.arguments[2].as_entries());
        Ok(Builder {
            call,
            lowers_types: call.arguments[1].truth()?.unwrap_or(true),
            node_keys: config.map("nodes")?,
            edge_keys: config.map("rels")?,
        })
    }

    /// The paths have the same first `depth` edges, which lead to the node.
    fn subtree<'s>(&'s self, node: EntityId, paths: &'s [&'s Path], depth: usize) -> Boxed<'s, Result<Map>> {
        Box::pin(async move {
            let context = self.call.context;
            context.work(paths.len()).await;
            let mut children = BTreeMap::<String, Vec<Datum>>::new();
            let mut charge = context.meter.open();
            for group in grouped(paths, |path| Some(path.edges.get(depth)?.id)) {
                let edge = &group[0].edges[depth];
                let mut child = self.subtree(edge.other_end(node), &group, depth + 1).await?;
                let name = self.add_edge(edge, &mut child).await?;
                let child = Datum::from(child);
                charge.add(child.converted_bytes())?;
                children.entry(name).or_default().push(child);
            }
            let mut map = self.node(node).await?;
            map.extend(children.into_iter().map(|(name, list)| (name, list.into())));
            Ok(map)
        })
    }

    async fn node(&self, id: EntityId) -> Result<Map> {
        let entity = Entity::Node(id);
        let record = self.call.context.live_record(&entity).await?;
        let labels = entity.decode(&record)?.labels;
        let keys = labels.iter().find_map(|label| self.node_keys.get(label));
        let mut map = self.described(&Datum::Node(id), id, keys).await?;
        if !labels.is_empty() {
            map.insert("_type".to_owned(), labels.join(":").into());
        }
        Ok(map)
    }

    /// Adds the properties of an edge to the map of the node that it leads to. Returns the key under which that map belongs.
    async fn add_edge(&self, edge: &Arc<Edge>, child: &mut Map) -> Result<String> {
        let mut name = edge.locator.edge_type.clone();
        if self.lowers_types {
            name = name.to_lowercase();
        }
        let described = self
            .described(&Datum::Edge(edge.clone()), edge.id, self.edge_keys.get(&name))
            .await?;
        child.extend(
            described
                .into_iter()
                .map(|(key, value)| (format!("{name}.{key}"), value)),
        );
        Ok(name)
    }

    async fn described(&self, entity: &Datum, id: EntityId, keys: Option<&Datum>) -> Result<Map> {
        let keys = Vec::from_iter(keys.into_iter().flat_map(Datum::as_elements).filter_map(Datum::as_str));
        let excludes = keys.first().is_none_or(|key| key.starts_with('-'));
        let all = entries(self.call.context, entity).await?.into_owned();
        let is_kept = |key: &str| keys.iter().any(|listed| listed.trim_start_matches('-') == key) != excludes;
        let mut map = Map::from_iter(all.into_iter().filter(|(key, _)| is_kept(key)));
        map.insert("_id".to_owned(), Datum::Integer(id.to_signed_short()));
        map.insert("_elementId".to_owned(), id.to_signed_short().to_string().into());
        Ok(map)
    }
}
