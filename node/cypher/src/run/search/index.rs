//! Finds the index of a search, and puts questions to all of its rows.

use std::sync::Arc;

use kotoba_graph::id::{EntityId, Slot};
use kotoba_graph::key::index::Prefix;
use kotoba_graph::read::{self, Read, SlotScan};
use kotoba_graph::record::Locator;
use kotoba_graph::schema::{Method, Rule};
use kotoba_search::{Ask, Hit, Question, Reply, Rows};

use super::own_rows::OwnRows;
use crate::changes::{Entity, damaged};
use crate::datum::Edge;
use crate::error::{ErrorKind, Result, quoted};
use crate::run::context::{Context, lock};
use crate::run::join::{join, until};
use crate::run::procedure::Invocation;
use crate::run::request::{self, Request};

/// A partition answers the searches of one step in one request. This limit keeps that request short.
const MAX_SEARCHES_AT_ONCE: usize = 8;

/// What the searches of one statement share.
#[derive(Default)]
pub struct Searches {
    running: usize,
    pub(super) own_rows: OwnRows,
}

/// An index as one search sees it.
pub struct Index<'a> {
    context: &'a Context,
    pub rule: &'a Rule,
    pub method: Method,
    hidden: Vec<EntityId>,
    own_rows: Rows,
}

/// A place among the running searches. It is freed also if the search is dropped.
struct Turn<'a>(&'a Context);

impl<'a> Index<'a> {
    /// Opens the index that the first argument names. It waits for an index that is being built.
    pub async fn open(call: &Invocation<'a>, of_vectors: bool, of_edges: bool) -> Result<Self> {
        let (context, name) = (call.context, call.text(0)?);
        let kind = if of_vectors { "vector" } else { "fulltext" };
        // Libraries look for Neo4j's words in this message.
        let missing = || call.failure(format!("There is no such {kind} schema index: {}", quoted(name)));
        let known = context.schema.named(name);
        if !known.is_some_and(|rule| context.schema.is_usable(rule))
            && let request::Reply::Succeeded(false) = context.ask(Request::AwaitIndex(name.to_owned())).await
        {
            return Err(missing());
        }
        let rule = match known {
            Some(rule) if !rule.definition.kind.has_entries() || context.is_complete(rule.id).await? => rule,
            _ => {
                context.ask(Request::RefuseSnapshot(name.to_owned())).await;
                return Err(missing());
            }
        };
        let search = rule
            .definition
            .search()
            .filter(|search| search.is_of_vectors() == of_vectors);
        let method = search.ok_or_else(missing)?.method;
        if rule.definition.of_edges != of_edges {
            let [held, wanted] = if of_edges {
                ["nodes", "relationships"]
            } else {
                ["relationships", "nodes"]
            };
            return Err(call.failure(format!("the index {} holds {held}, not {wanted}", quoted(name))));
        }
        Ok(Index {
            own_rows: OwnRows::of(context, rule, method).await?,
            ..Index::of_stored_rows(context, rule, method).await
        })
    }

    /// Opens an index without the entities that the transaction has created or changed.
    pub async fn of_stored_rows(context: &'a Context, rule: &'a Rule, method: Method) -> Self {
        let hidden = lock(&context.changes).changed_stored_ids(rule.definition.of_edges);
        context.work_on(size_of_val(&hidden[..])).await;
        Index {
            context,
            rule,
            method,
            hidden,
            own_rows: Rows::default(),
        }
    }

    /// Returns replies that together cover every row once.
    pub async fn ask(&self, ask: Ask) -> Result<Vec<Reply>> {
        let context = self.context;
        let _turn = Turn::wait(context).await;
        let own = self.own_rows.answer(Slot::FIRST..=Slot::LAST, &[], &ask);
        let mut replies = vec![own.map_err(|problem| ErrorKind::ProcedureFailed.error(problem))?];
        let question = Question {
            index: self.rule.id,
            definition: self.rule.definition.clone(),
            hidden: self.hidden.clone(),
            ask,
        };
        let question = question.encode();
        context.work_on(question.len() + self.own_rows.bytes()).await;
        let mut reads = vec![Read::Search {
            entries: SlotScan::everywhere(Prefix::of_search(self.rule.id).range(&[]), 0, false),
            question: question.into(),
        }];
        while !reads.is_empty() {
            for page in join(reads.drain(..).map(|read| context.page(read))).await? {
                let (pairs, more) = page.parts()?;
                for (_, reply) in pairs {
                    replies.push(Reply::decode(reply).ok_or(read::Error::AnswerKind)?);
                }
                reads.extend_from_slice(more);
            }
        }
        Ok(replies)
    }

    /// Returns the hits of each reply.
    pub async fn hits(&self, ask: Ask) -> Result<Vec<Vec<Hit>>> {
        let hits = |reply| match reply {
            Reply::Hits(hits) => Ok(hits),
            Reply::Statistics(_) => Err(read::Error::AnswerKind.into()),
        };
        self.ask(ask).await?.into_iter().map(hits).collect()
    }

    pub fn entity_of(&self, hit: &Hit) -> Result<Entity> {
        if !self.rule.definition.of_edges {
            return Ok(Entity::Node(hit.id));
        }
        let locator = Locator::decode(&hit.locator).map_err(damaged)?;
        Ok(Entity::Edge(Arc::new(Edge { id: hit.id, locator })))
    }
}

impl<'a> Turn<'a> {
    async fn wait(context: &'a Context) -> Self {
        until(|| (lock(&context.searches).running < MAX_SEARCHES_AT_ONCE).then_some(())).await;
        lock(&context.searches).running += 1;
        Turn(context)
    }
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        lock(&self.0.searches).running -= 1;
    }
}
