//! Divides nested maps into the nodes and relationships that `apoc.graph.fromDocument` then makes.

use std::collections::{BTreeMap, BTreeSet};

use super::options::Config;
use super::{failure, text_of};
use crate::datum::{Datum, Map, Ordered};
use crate::error::{Result, quoted};
use crate::meter::Charge;
use crate::run::{Boxed, Context, Invocation};

const ROOT: &str = "$";
/// A node takes about so much memory beside its values, together with the relationship that leads to it.
const PART_BYTES: usize = 512;

type Properties = BTreeMap<String, Datum>;

/// What a text such as `Person:Reader{!name, @address, *}` says about the objects at one path.
struct Mapping<'a> {
    labels: Vec<&'a str>,
    /// The listed keys, or none if all keys are kept.
    kept: Option<BTreeSet<&'a str>>,
    /// The keys with `!`, which identify a node.
    ids: Vec<&'a str>,
    /// The keys with `@`, whose maps become properties instead of nodes.
    flattened: BTreeSet<&'a str>,
}

struct Options<'a> {
    label_field: &'a str,
    id_field: &'a str,
    default_label: Option<&'a str>,
    generates_ids: bool,
    validates: bool,
    mappings: BTreeMap<&'a str, Mapping<'a>>,
    /// The types of relationships, by the keys that they stand for.
    types: Config<'a>,
}

struct Node {
    labels: BTreeSet<String>,
    identity: Map,
    /// The identifying property that still needs a random value.
    generated: Option<String>,
    properties: Properties,
}

struct Parts<'a> {
    context: &'a Context,
    options: &'a Options<'a>,
    nodes: Vec<Node>,
    /// The positions of the nodes, by their labels and identities.
    positions: BTreeMap<(BTreeSet<String>, Ordered), usize>,
    links: BTreeSet<(usize, String, usize)>,
    charge: Charge,
}

pub async fn give_parts(call: &Invocation<'_>) -> Result<()> {
    call.context.work_on(call.arguments[1].size()).await;
    let options = Options::of(Config(call.arguments[1].as_entries()))?;
    let mut parts = Parts {
        context: call.context,
        options: &options,
        nodes: Vec::new(),
        positions: BTreeMap::new(),
        links: BTreeSet::new(),
        charge: call.context.meter.open(),
    };
    if call.arguments[0].is_null() {
        return Err(call.failure("the document must not be null"));
    }
    for object in call.arguments[0].as_elements() {
        parts.add(object, ROOT).await?;
    }
    let nodes = parts.nodes.into_iter().map(|node| {
        Datum::map_of([
            ("generated", node.generated.map(Datum::from).unwrap_or_default()),
            ("identity", node.identity.into()),
            ("labels", node.labels.into_iter().map(Datum::from).collect()),
            ("properties", Map::from_iter(node.properties).into()),
        ])
    });
    let links = parts.links.into_iter().map(|(source, name, target)| {
        Datum::map_of([
            ("source", Datum::of_count(source)),
            ("target", Datum::of_count(target)),
            ("type", name.into()),
        ])
    });
    let row = [Datum::from_iter(nodes), Datum::from_iter(links)];
    call.give(row).await
}

impl<'a> Options<'a> {
    fn of(config: Config<'a>) -> Result<Self> {
        let mut mappings = BTreeMap::new();
        for (path, text) in config.map("mappings")?.iter() {
            let invalid = || failure(format!("the mapping of {} must be like Label{{!id, *}}", quoted(path)));
            let mapping = text.as_str().and_then(Mapping::parse).ok_or_else(invalid)?;
            mappings.insert(path.as_str(), mapping);
        }
        Ok(Options {
            label_field: config.text("labelField")?.unwrap_or("type"),
            id_field: config.text("idField")?.unwrap_or("id"),
            default_label: config.text("defaultLabel")?.filter(|label| !label.is_empty()),
            generates_ids: config.flag("generateId", true)?,
            validates: !config.flag("skipValidation", false)?,
            mappings,
            types: Config(config.map("relMapping")?),
        })
    }
}

impl<'a> Mapping<'a> {
    fn parse(text: &'a str) -> Option<Self> {
        let (labels, keys) = text.trim().strip_suffix('}')?.split_once('{')?;
        let labels = Vec::from_iter(labels.split(':').map(str::trim));
        let keys = Vec::from_iter(keys.split(',').map(str::trim));
        let marked = |mark: char| keys.iter().filter_map(move |key| key.strip_prefix(mark));
        let names = keys.iter().map(|key| key.trim_start_matches(['!', '@']));
        (!labels.contains(&"")).then(|| Mapping {
            labels,
            kept: (!keys.contains(&"*")).then(|| names.collect()),
            ids: marked('!').collect(),
            flattened: marked('@').collect(),
        })
    }
}

impl Parts<'_> {
    /// Adds an object and those inside it, and returns the position of its node. Values nest at most 64 levels.
    fn add<'s>(&'s mut self, object: &'s Datum, path: &'s str) -> Boxed<'s, Result<usize>> {
        Box::pin(async move {
            let Datum::Map(_) = object else {
                let kind = object.kind();
                return Err(failure(format!(
                    "the value at {} must be a map, not {kind}",
                    quoted(path)
                )));
            };
            self.context.work_on(object.size() + path.len()).await;
            let options = self.options;
            let mapping = options.mappings.get(path);
            let kept = mapping.and_then(|mapping| mapping.kept.as_ref());
            let mut properties = Properties::new();
            let mut children = Vec::new();
            for (key, value) in object.as_entries().iter() {
                match value.as_elements().first() {
                    _ if kept.is_some_and(|kept| !kept.contains(key.as_str())) => {}
                    _ if mapping.is_some_and(|mapping| mapping.flattened.contains(key.as_str())) => {
                        self.flatten(key.clone(), value, &mut properties)?;
                    }
                    Some(Datum::Map(_)) => children.push((key, value)),
                    _ => self.flatten(key.clone(), value, &mut properties)?,
                }
            }
            let position = self.merge(self.node_of(object.as_entries(), path, properties)?)?;
            for (key, value) in children {
                let name = options
                    .types
                    .text(key)?
                    .map_or_else(|| key.to_uppercase(), str::to_owned);
                let path = format!("{path}.{key}");
                for child in value.as_elements() {
                    let target = self.add(child, &path).await?;
                    self.charge.add(name.len())?;
                    self.links.insert((position, name.clone(), target));
                }
            }
            Ok(position)
        })
    }

    /// Adds a value to some properties. A map becomes one property for each of its keys.
    fn flatten(&mut self, key: String, value: &Datum, properties: &mut Properties) -> Result<()> {
        self.charge.add(key.len() + size_of::<(String, Datum)>())?;
        if let Datum::Map(map) = value {
            let mut entries = map.iter();
            return entries.try_for_each(|(inner, value)| self.flatten(format!("{key}.{inner}"), value, properties));
        }
        self.charge.add(value.size())?;
        if !value.is_null() {
            properties.insert(key, value.clone());
        }
        Ok(())
    }

    fn node_of(&self, object: &Map, path: &str, properties: Properties) -> Result<Node> {
        let options = self.options;
        let mapping = options.mappings.get(path);
        let lacks = |key: &str| {
            failure(format!(
                "an object at {} must have the key {}",
                quoted(path),
                quoted(key)
            ))
        };

        let mapped_labels = mapping.iter().flat_map(|mapping| &mapping.labels);
        let mut labels = BTreeSet::from_iter(mapped_labels.map(|label| capitalized(label)));
        labels.extend(
            properties
                .get(options.label_field)
                .map(|name| capitalized(&text_of(name))),
        );
        if labels.is_empty() {
            labels.extend(options.default_label.map(capitalized));
        }
        if labels.is_empty() && options.validates {
            return Err(lacks(options.label_field));
        }

        let mapped_ids = mapping.map(|mapping| &mapping.ids[..]).filter(|ids| !ids.is_empty());
        let ids = mapped_ids.unwrap_or(std::slice::from_ref(&options.id_field));
        let mut identity = Map::new();
        let mut generated = None;
        for id in ids.iter().copied() {
            // As in APOC, an inner object without an id is valid only if a mapping has dropped that id.
            let may_generate = path == ROOT || !options.validates || object.get(id).is_some();
            if let Some(value) = properties.get(id) {
                identity.insert(id.to_owned(), value.clone());
            } else if id == ids[0] && options.generates_ids && may_generate {
                generated = Some(id.to_owned());
            } else if options.validates {
                return Err(lacks(id));
            }
        }
        Ok(Node {
            labels,
            identity,
            generated,
            properties,
        })
    }

    /// Returns the position of a node. An earlier node with the same labels and identity takes its properties, unless they
    /// have no label.
    fn merge(&mut self, node: Node) -> Result<usize> {
        let label_bytes: usize = node.labels.iter().map(String::len).sum();
        self.charge.add(PART_BYTES + 2 * label_bytes)?;
        let mut position = self.nodes.len();
        if node.generated.is_none() && !node.labels.is_empty() {
            let key = (node.labels.clone(), Ordered(node.identity.clone().into()));
            position = *self.positions.entry(key).or_insert(position);
        }
        match self.nodes.get_mut(position) {
            Some(earlier) => earlier.properties.extend(node.properties),
            None => self.nodes.push(node),
        }
        Ok(position)
    }
}

/// Turns `music_artist` and `MUSIC ARTIST` into `MusicArtist`.
fn capitalized(name: &str) -> String {
    let mut label = String::new();
    for word in name.to_lowercase().split([' ', '_']) {
        let mut letters = word.chars();
        label.extend(letters.next().into_iter().flat_map(char::to_uppercase));
        label.extend(letters);
    }
    label
}
