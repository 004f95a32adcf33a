//! Full-text search: one round for the statistics, and then the matches in growing pages.

use kotoba_graph::schema::{Analyzer, Method};
use kotoba_search::text::{Statistics, parse, stop_words};
use kotoba_search::{Ask, Hit, Reply};

use super::index::Index;
use crate::datum::Datum;
use crate::error::{Result, quoted};
use crate::run::procedure::Invocation;

/// Each partition gives at most so many hits in the first page, and in any page.
const FIRST_PAGE: usize = 32;
const LAST_PAGE: usize = 8_192;
/// Parsing and analyzing a byte of a query takes about as long as touching so many bytes.
const PARSE_COST: usize = 64;

struct Options {
    skip: usize,
    limit: usize,
    analyzer: Option<Analyzer>,
}

pub async fn query(call: &Invocation<'_>, of_edges: bool) -> Result<()> {
    let (text, options) = (call.text(1)?, Options::of(call)?);
    let index = Index::open(call, false, of_edges).await?;
    let Method::Text(analyzer) = index.method else {
        unreachable!("a full-text index was opened");
    };
    call.context.work_on(PARSE_COST * text.len()).await;
    let query = parse(
        text,
        &index.rule.definition.properties,
        options.analyzer.unwrap_or(analyzer),
    );
    // Libraries recognize a malformed query by the name of Lucene's exception.
    let malformed = |problem| {
        call.failure(format!(
            "{problem} (org.apache.lucene.queryparser.classic.ParseException)"
        ))
    };
    let query = query.map_err(malformed)?;

    let mut statistics = Statistics::default();
    for reply in index.ask(Ask::Statistics(query.clone())).await? {
        if let Reply::Statistics(part) = reply {
            statistics.add(part);
        }
    }

    let end = options.skip.saturating_add(options.limit);
    let (mut passed, mut page, mut after) = (0, FIRST_PAGE, None);
    while passed < end {
        let limit = page.min(end - passed);
        let ask = Ask::Matches {
            query: query.clone(),
            statistics: statistics.clone(),
            after,
            limit,
        };
        let hits;
        (hits, after) = merge(index.hits(ask).await?, limit);
        let mut charge = call.context.meter.open();
        charge.add(hits.iter().map(|hit| size_of_val(hit) + hit.locator.len()).sum())?;
        for hit in hits.iter().take(end - passed).skip(options.skip.saturating_sub(passed)) {
            call.give([index.entity_of(hit)?.into_datum(), Datum::Float(-hit.rank)])
                .await?;
        }
        if after.is_none() {
            break;
        }
        passed += hits.len();
        page = LAST_PAGE.min(8 * page);
    }
    Ok(())
}

/// Sorts the hits of all replies. A full reply may have left out hits behind its last one, so the result ends at the first such
/// hit, which is returned too.
fn merge(replies: Vec<Vec<Hit>>, limit: usize) -> (Vec<Hit>, Option<Hit>) {
    let full = replies.iter().filter(|hits| hits.len() >= limit);
    let lasts = full.filter_map(|hits| hits.iter().max_by(|one, other| one.compare(other)));
    let last = lasts.min_by(|one, other| one.compare(other)).cloned();
    let is_certain = |hit: &Hit| last.as_ref().is_none_or(|last| hit.compare(last).is_le());
    let mut hits = Vec::from_iter(replies.into_iter().flatten().filter(is_certain));
    hits.sort_unstable_by(Hit::compare);
    (hits, last)
}

impl Options {
    fn of(call: &Invocation<'_>) -> Result<Self> {
        let mut options = Options {
            skip: 0,
            limit: usize::MAX,
            analyzer: None,
        };
        if call.arguments[2].is_null() {
            return Err(call.failure("options must not be null"));
        }
        for (name, value) in call.arguments[2].as_entries() {
            let invalid = |what: &str| call.failure(format!("the option {} must be {what}", quoted(name)));
            let count = || {
                let count = value.as_truncated_integer().and_then(|count| count.try_into().ok());
                count.ok_or_else(|| invalid("an integer that is not negative"))
            };
            match name.as_str() {
                _ if value.is_null() => {}
                "skip" => options.skip = count()?,
                "limit" => options.limit = count()?,
                "analyzer" => {
                    let analyzer = Analyzer::named(value.as_str().ok_or_else(|| invalid("a string"))?);
                    options.analyzer = Some(analyzer.map_err(|problem| call.failure(problem))?);
                }
                // Neo4j ignores other options.
                _ => {}
            }
        }
        Ok(options)
    }
}

pub async fn list_analyzers(call: &Invocation<'_>) -> Result<()> {
    for analyzer in Analyzer::all() {
        let description = match analyzer {
            Analyzer::StandardNoStopWords => "Finds words by the rules of Unicode, in lower case. This is the default.",
            Analyzer::Standard => "Finds words by the rules of Unicode, in lower case, without English stop words.",
            Analyzer::StandardFolding => "Works like standard, and removes the accents of Latin letters.",
            Analyzer::English => "Works like standard, and reduces English words to their stems.",
            Analyzer::Cjk => "Works like standard, and indexes Chinese, Japanese and Korean as pairs of characters.",
            Analyzer::Simple => "Finds runs of letters, in lower case.",
            Analyzer::Whitespace => "Splits the text at white space, and keeps its case.",
            Analyzer::Keyword => "Indexes the whole value as one term.",
            Analyzer::Of(_) | Analyzer::Arabic | Analyzer::Hindi | Analyzer::Indonesian => {
                "Finds the words of its language, in lower case, and reduces them to their stems."
            }
            Analyzer::Stop => "Finds runs of letters, in lower case, without English stop words.",
            Analyzer::UnicodeWhitespace => "Works like whitespace, and also splits at spaces that do not break a line.",
            Analyzer::Classic => "Works like standard, and keeps addresses of email and product numbers whole.",
            Analyzer::Email | Analyzer::Url | Analyzer::UrlOrEmail => {
                "Works like standard, and keeps URLs and addresses of email whole."
            }
            Analyzer::Persian => "Finds Persian words, and unifies the variants of their letters.",
            Analyzer::Thai => "Finds Thai words by a dictionary.",
        };
        let words = stop_words(analyzer).iter().map(|word| Datum::from(*word));
        call.give([analyzer.name().into(), description.into(), words.collect()])
            .await?;
    }
    Ok(())
}
