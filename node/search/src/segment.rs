//! Segments, and the builder that makes them from rows.

use std::mem;
use std::ops::{Range, RangeInclusive};

use kotoba_graph::id::{EntityId, Slot};
use kotoba_graph::schema::{Definition, Digest, Indexed, Method, Quantization, Search};

use crate::best::Hit;
use crate::rows::Rows;
use crate::strings::Strings;
use crate::text::{Texts, TextsBuilder};
use crate::vector::{Vectors, VectorsBuilder};

/// The weight of a segment is the number of its rows, or more if the rows are large. Postings have 12 bits for a row.
pub(crate) const MAX_WEIGHT: usize = 4_096;
const BYTES_PER_WEIGHT: usize = 4_096;

pub(crate) struct Segment {
    /// These ascend, so the rows of a slot stand together.
    pub ids: Vec<EntityId>,
    pub digests: Vec<Digest>,
    /// This is empty in an index of nodes.
    pub locators: Vec<Vec<u8>>,
    pub content: Content,
    pub weight: usize,
    pub bytes: usize,
}

pub(crate) enum Content {
    Vectors(Vectors),
    Texts(Texts),
    Strings(Strings),
}

impl Segment {
    pub fn hit(&self, row: usize, rank: f64) -> Hit {
        Hit {
            rank,
            id: self.ids[row],
            locator: self.locators.get(row).cloned().unwrap_or_default(),
        }
    }

    pub fn rows_in(&self, slots: &RangeInclusive<Slot>) -> Range<usize> {
        let start = self.ids.partition_point(|id| id.slot() < *slots.start());
        start..self.ids.partition_point(|id| id.slot() <= *slots.end())
    }
}

/// Adds rows to [`Rows`], a segment at a time.
pub struct Builder {
    method: Method,
    quantization: Quantization,
    ids: Vec<EntityId>,
    digests: Vec<Digest>,
    locators: Vec<Vec<u8>>,
    content: Option<ContentBuilder>,
    input_bytes: usize,
    finished_weight: usize,
}

enum ContentBuilder {
    Vectors(VectorsBuilder),
    Texts(TextsBuilder),
    Strings(Strings),
}

impl Builder {
    pub fn new(method: Method) -> Self {
        Builder {
            method,
            quantization: Quantization::default(),
            ids: Vec::new(),
            digests: Vec::new(),
            locators: Vec::new(),
            content: None,
            input_bytes: 0,
            finished_weight: 0,
        }
    }

    #[must_use]
    pub fn with_options_of(self, definition: &Definition) -> Self {
        Builder {
            quantization: definition.search().map(Search::quantization).unwrap_or_default(),
            ..self
        }
    }

    /// Adds a live row. The ids must ascend, and the row is in `rows` after [`Builder::finish`] at the latest.
    pub fn add(&mut self, rows: &mut Rows, id: EntityId, digest: Digest, locator: &[u8], values: Indexed) {
        assert!(self.ids.last().is_none_or(|last| *last < id));
        let content = self.content.get_or_insert_with(|| match self.method {
            Method::Vector { similarity, .. } => ContentBuilder::Vectors(VectorsBuilder::new(similarity)),
            Method::Text(analyzer) => ContentBuilder::Texts(TextsBuilder::new(analyzer)),
            Method::Substrings => ContentBuilder::Strings(Strings::default()),
        });
        self.input_bytes += match content {
            ContentBuilder::Vectors(vectors) => vectors.add(self.ids.len(), values),
            ContentBuilder::Texts(texts) => texts.add(self.ids.len(), &values),
            ContentBuilder::Strings(strings) => strings.add(&values),
        };
        self.ids.push(id);
        self.digests.push(digest);
        if !locator.is_empty() {
            self.locators.push(locator.to_vec());
        }
        if self.weight() >= MAX_WEIGHT {
            self.finish(rows);
        }
    }

    fn weight(&self) -> usize {
        self.ids.len().max(self.input_bytes / BYTES_PER_WEIGHT)
    }

    /// Returns whether the rows so far nearly fill a segment. A request that has built so much answers for the slots it has.
    pub fn has_built_enough(&self) -> bool {
        self.finished_weight + self.weight() >= MAX_WEIGHT / 8 * 7
    }

    pub fn finish(&mut self, rows: &mut Rows) {
        let (content, content_bytes) = match self.content.take() {
            None => return,
            Some(ContentBuilder::Vectors(vectors)) => {
                let vectors = vectors.finish(self.quantization);
                let bytes = vectors.bytes();
                (Content::Vectors(vectors), bytes)
            }
            Some(ContentBuilder::Texts(texts)) => {
                let texts = texts.finish();
                let bytes = texts.bytes();
                (Content::Texts(texts), bytes)
            }
            Some(ContentBuilder::Strings(mut strings)) => {
                let bytes = strings.shrink();
                (Content::Strings(strings), bytes)
            }
        };
        let weight = self.weight();
        self.finished_weight += weight;
        self.input_bytes = 0;
        let name_bytes = self.ids.capacity() * size_of::<(EntityId, Digest)>();
        let locator_bytes: usize = self.locators.iter().map(|bytes| size_of_val(bytes) + bytes.len()).sum();
        rows.add(Segment {
            ids: mem::take(&mut self.ids),
            digests: mem::take(&mut self.digests),
            locators: mem::take(&mut self.locators),
            content,
            weight,
            bytes: size_of::<Segment>() + name_bytes + locator_bytes + content_bytes,
        });
    }
}
