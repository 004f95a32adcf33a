//! Vector search. The partitions name candidates with bounds on their distances, and the statement reads records until no
//! bound can beat what it has found.

use kotoba_graph::query::Test;
use kotoba_graph::schema::{Definition, Indexed, Kind, MAX_DIMENSIONS, Method, Search, Similarity};
use kotoba_graph::value::Value;
use kotoba_search::vector::{Vector, score};
use kotoba_search::{Ask, Hit};

use super::index::Index;
use crate::command::{Argument, Command};
use crate::datum::Datum;
use crate::error::{Result, quoted};
use crate::function::{VECTOR_RULE, vector_elements};
use crate::run::join::join;
use crate::run::procedure::Invocation;
use crate::run::request::Request;

/// The candidates of one partition have to fit into one message.
const MAX_NEIGHBOURS: usize = 10_000;
/// Each partition names twice the wanted number of candidates, and so many more.
const EXTRA_CANDIDATES: usize = 256;
/// The statement reads twice the wanted number of records, and at most so many more.
const EXTRA_RECORDS: usize = 1_000;
const MIN_RECORDS_AT_ONCE: usize = 16;

pub async fn query(call: &Invocation<'_>, of_edges: bool) -> Result<()> {
    let count = call.arguments[1].as_integer().filter(|count| *count >= 1);
    let count = count.ok_or_else(|| call.failure("numberOfNearestNeighbours must be at least 1"))?;
    let index = Index::open(call, true, of_edges).await?;
    give_nearest(call, &index, count, Vec::new()).await
}

/// Runs a SEARCH clause. Its filters are lists of a property, an operator and an operand.
pub async fn search(call: &Invocation<'_>) -> Result<()> {
    let count = call.arguments[1].as_integer().filter(|count| *count >= 0);
    let count = count.ok_or_else(|| call.failure("the LIMIT of SEARCH must be an integer that is not negative"))?;
    let of_edges = matches!(call.arguments[4], Datum::Boolean(true));
    let index = Index::open(call, true, of_edges).await?;
    let filters = call.arguments[3].as_elements().iter();
    let filters = filters
        .map(|filter| filter_of(call, &index, filter))
        .collect::<Result<_>>()?;
    if count == 0 || call.arguments[2].is_null() {
        return Ok(());
    }
    give_nearest(call, &index, count, filters).await
}

fn filter_of(call: &Invocation<'_>, index: &Index, filter: &Datum) -> Result<(usize, Test)> {
    let malformed = || call.failure("a filter must be a list of a property, an operator and an operand");
    let [property, operator, operand] = filter.as_elements() else {
        return Err(malformed());
    };
    let (property, operator) = property.as_str().zip(operator.as_str()).ok_or_else(malformed)?;
    let position = index.rule.definition.properties[1..]
        .iter()
        .position(|own| own == property);
    let position = position.ok_or_else(|| {
        call.failure(format!(
            "the index {} cannot filter by {}: name that property behind WITH in CREATE VECTOR INDEX",
            quoted(&index.rule.name),
            quoted(property)
        ))
    })?;
    let value = || operand.to_value().unwrap_or(Value::Null);
    call.context.check_level_of(&value())?;
    let test = match operator {
        "=" => Test::Equal(value()),
        "<" => Test::Less(value()),
        "<=" => Test::LessOrEqual(value()),
        ">" => Test::Greater(value()),
        ">=" => Test::GreaterOrEqual(value()),
        "IN" if operand.is_null() || operand.as_list().is_some() => {
            Test::In(operand.as_elements().iter().filter_map(Datum::to_value).collect())
        }
        "IN" => return Err(call.failure("a list must follow IN")),
        "IS NOT NULL" => Test::Exists,
        _ => return Err(malformed()),
    };
    Ok((position, test))
}

async fn give_nearest(call: &Invocation<'_>, index: &Index<'_>, count: i64, filters: Vec<(usize, Test)>) -> Result<()> {
    let Method::Vector { dimensions, similarity } = index.method else {
        unreachable!("a vector index was opened");
    };
    let query = query_vector(call, dimensions, similarity)?;
    let is_huge = count > MAX_NEIGHBOURS as i64;
    let returned = count as usize;
    let factor = index.rule.definition.search().map_or(1.0, Search::expansion_factor);
    let count = MAX_NEIGHBOURS.min((count as f64 * factor).ceil() as usize);
    let ask = Ask::Nearest {
        vector: query.elements().to_vec(),
        filters,
        limit: 2 * count + EXTRA_CANDIDATES,
    };
    let mut candidates = Vec::from_iter(index.hits(ask).await?.into_iter().flatten());
    if is_huge && candidates.len() > MAX_NEIGHBOURS {
        return Err(call.failure(format!(
            "a search can return at most {MAX_NEIGHBOURS} neighbours: ask for fewer"
        )));
    }
    let max_records = 2 * count + EXTRA_RECORDS;
    if candidates.len() > max_records {
        candidates.select_nth_unstable_by(max_records, Hit::compare);
        candidates.truncate(max_records);
        candidates.shrink_to_fit();
    }
    candidates.sort_unstable_by(Hit::compare);
    let mut charge = call.context.meter.open();
    charge.add(2 * size_of_val(&candidates[..]))?;

    let (mut nearest, mut unread) = (Vec::<Hit>::new(), &candidates[..]);
    loop {
        if let Some(last) = nearest.get(count - 1) {
            unread = &unread[..unread.partition_point(|candidate| candidate.compare(last).is_lt())];
        }
        let wanted = MIN_RECORDS_AT_ONCE.max(count).max(candidates.len().min(nearest.len()));
        let size = wanted.min(call.context.batch_rows()).min(unread.len());
        let Some(batch) = unread.split_off(..size).filter(|batch| !batch.is_empty()) else {
            break;
        };
        let measured = batch
            .iter()
            .map(|candidate| measure(call, index, candidate, &query, similarity));
        nearest.extend(join(measured).await?.into_iter().flatten());
        nearest.sort_by(Hit::compare);
    }
    for hit in nearest.iter().take(returned) {
        let score = Datum::Float(score(hit.rank, similarity));
        call.give([index.entity_of(hit)?.into_datum(), score]).await?;
    }
    Ok(())
}

fn query_vector(call: &Invocation<'_>, dimensions: Option<u16>, similarity: Similarity) -> Result<Vector> {
    let invalid = || call.failure(format!("the query is not a vector: {VECTOR_RULE}"));
    let elements = vector_elements(&call.arguments[2]).ok_or_else(invalid)?;
    let length = elements.len();
    match dimensions.map(usize::from) {
        Some(expected) if length != expected => Err(call.failure(format!(
            "the query vector has {length} dimensions, but the index has {expected}"
        ))),
        _ if length > MAX_DIMENSIONS.into() => Err(call.failure(format!(
            "the query vector has {length} dimensions, but an index has at most {MAX_DIMENSIONS}"
        ))),
        _ if !similarity.accepts(&elements) => {
            Err(call.failure("a vector of zeros has no direction, so it has no cosine similarity"))
        }
        _ => Ok(Vector::new(elements)),
    }
}

/// Replaces the bound of a candidate by its exact distance.
async fn measure(
    call: &Invocation<'_>,
    index: &Index<'_>,
    candidate: &Hit,
    query: &Vector,
    similarity: Similarity,
) -> Result<Option<Hit>> {
    let entity = index.entity_of(candidate)?;
    let names = &index.rule.definition.properties;
    let Some(record) = call.context.record_with(&entity, Some(names)).await? else {
        return Ok(None);
    };
    Ok(match index.rule.definition.indexed(&entity.decode(&record)?) {
        Some(Indexed::Vector { elements, .. }) if elements.len() == query.elements().len() => Some(Hit {
            rank: Vector::new(elements).squared_distance(query, similarity),
            ..candidate.clone()
        }),
        _ => None,
    })
}

pub async fn create_index(call: &Invocation<'_>) -> Result<()> {
    let mut search = Search::of_vectors();
    for (option, argument) in ["vector.dimensions", "vector.similarity_function"]
        .iter()
        .zip(&call.arguments[3..])
    {
        let value = argument.to_value().unwrap_or(Value::Null);
        search
            .configure(option, &value)
            .map_err(|problem| call.failure(problem))?;
    }
    let command = Command::Create {
        name: Some(Argument::Literal(call.text(0)?.to_owned())),
        definition: Definition {
            kind: Kind::Search(Box::new(search)),
            of_edges: false,
            label: call.text(1)?.to_owned(),
            properties: vec![call.text(2)?.to_owned()],
        },
        options: None,
        if_not_exists: false,
    };
    call.context.ask(Request::Command(Box::new(command))).await;
    Ok(())
}
