//! APOC's filters of relationships, such as `KNOWS>|<LIKES|NEAR`.

use std::sync::Arc;

use kotoba_graph::id::EntityId;

use crate::datum::Edge;
use crate::error::Result;
use crate::run::{Context, EdgePattern, Sweep};
use crate::syntax::tree::Direction;

const PAGE_EDGES: usize = 1_024;

/// The types that are followed in each direction. Only a loop can pass in two of them.
pub struct EdgeFilter(Vec<(Direction, Vec<String>)>);

impl EdgeFilter {
    pub fn parse(text: &str) -> Self {
        // Each direction has the named types, or none if it takes all.
        let (mut outgoing, mut incoming) = (Some(Vec::new()), Some(Vec::new()));
        for part in text.split('|') {
            let name = part.replace(['<', '>', ':', '`'], "").trim().to_owned();
            for (types, other_sign) in [(&mut outgoing, '<'), (&mut incoming, '>')] {
                match types {
                    _ if part.contains(other_sign) => {}
                    _ if name.is_empty() => *types = None,
                    Some(types) if !types.contains(&name) => types.push(name.clone()),
                    _ => {}
                }
            }
        }
        let by_direction = if outgoing == incoming {
            vec![(Direction::Both, outgoing)]
        } else {
            vec![(Direction::Out, outgoing), (Direction::In, incoming)]
        };
        let followed = by_direction
            .into_iter()
            .filter(|(_, types)| types.as_ref().is_none_or(|types| !types.is_empty()));
        EdgeFilter(
            followed
                .map(|(direction, types)| (direction, types.unwrap_or_default()))
                .collect(),
        )
    }

    /// Without types, the filter takes all.
    pub fn of_types(direction: Direction, types: &[String]) -> Self {
        EdgeFilter(vec![(direction, types.to_vec())])
    }

    pub fn edges_of<'a>(&'a self, context: &'a Context, node: EntityId) -> Edges<'a> {
        let sweep = |(direction, types): &'a (Direction, Vec<String>)| {
            Sweep::new(context, EdgePattern::new(context, *direction, types), vec![node])
        };
        Edges {
            context,
            outgoing: match &self.0[..] {
                [(Direction::Out, types), _] => Some(types),
                _ => None,
            },
            sweeps: self.0.iter().rev().map(sweep).collect(),
        }
    }
}

pub struct Edges<'a> {
    context: &'a Context,
    /// The outgoing types, if incoming edges are followed after them.
    outgoing: Option<&'a [String]>,
    /// The next one is the last.
    sweeps: Vec<Sweep<'a>>,
}

impl Edges<'_> {
    /// Returns some edges, each with the node at its other end, or none after the last one.
    pub async fn next(&mut self) -> Result<Option<Vec<(Arc<Edge>, EntityId)>>> {
        self.sweeps.pop_if(|sweep| sweep.is_done());
        let Some(sweep) = self.sweeps.last_mut() else {
            return Ok(None);
        };
        let page = sweep.page(PAGE_EDGES).await?;
        let unpacked = page
            .iter()
            .map(|swept| (self.context.edge_types.unpack(swept.edge), swept.to()));
        let followed_before = self.outgoing.filter(|_| self.sweeps.len() == 1);
        let is_repeated = |edge: &Edge| {
            let has_type = |types: &[String]| types.is_empty() || types.contains(&edge.locator.edge_type);
            edge.locator.source == edge.locator.target && followed_before.is_some_and(has_type)
        };
        Ok(Some(unpacked.filter(|(edge, _)| !is_repeated(edge)).collect()))
    }
}
