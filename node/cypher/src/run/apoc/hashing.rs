//! The fingerprints of `apoc.hashing.*`.
//!
//! A fingerprint is the digest of a text. A list gives the texts of its elements. A map gives each key, in sorted order, and
//! the fingerprint of its value. A node gives its labels and properties. A relationship gives its type, the fingerprints of
//! its ends, and its properties.

use std::collections::{BTreeMap, BTreeSet};

use data_encoding::HEXUPPER;
use kotoba_graph::value::Value;
use sha2::Digest;

use super::options::Config;
use super::subgraph::Element;
use super::{failure, text_of};
use crate::datum::{Datum, Map};
use crate::error::{Result, quoted};
use crate::run::native::Group;
use crate::run::{Boxed, Context, Invocation};

pub const GROUP: Group = Group {
    functions: &[],
    procedures: &[("kotoba.fingerprint", |call| Box::pin(give_fingerprint(call)))],
};

type Names<'a> = BTreeSet<&'a str>;

struct Fingerprinter<'a> {
    context: &'a Context,
    digest: fn(&str) -> String,
    /// If this is false, only the labels, types and properties that the options name count.
    is_eager: bool,
    of_maps: Keys<'a>,
    of_nodes: Selection<'a>,
    of_edges: Selection<'a>,
}

/// The keys that count. If none is allowed, all count that are not disallowed.
#[derive(Clone)]
struct Keys<'a> {
    allowed: Names<'a>,
    disallowed: Names<'a>,
}

/// The properties of nodes that count, or those of relationships.
struct Selection<'a> {
    of_all: Keys<'a>,
    /// These are listed by label or by type.
    allowed: BTreeMap<&'a str, Names<'a>>,
    disallowed: BTreeMap<&'a str, Names<'a>>,
}

async fn give_fingerprint(call: &Invocation<'_>) -> Result<()> {
    call.context.work_on(call.arguments[1].size()).await;
    let config = Config(call.arguments[1].as_entries());
    let algorithms = ["MD5", "SHA-1", "SHA-256", "SHA-384", "SHA-512"];
    let fingerprinter = Fingerprinter {
        context: call.context,
        digest: match config.choice("digestAlgorithm", &algorithms)? {
            "MD5" => digest::<md5::Md5>,
            "SHA-1" => digest::<sha1::Sha1>,
            "SHA-256" => digest::<sha2::Sha256>,
            "SHA-384" => digest::<sha2::Sha384>,
            _ => digest::<sha2::Sha512>,
        },
        is_eager: config.choice("strategy", &["LAZY", "EAGER"])? == "EAGER",
        of_maps: Keys::of(config, "map")?,
        of_nodes: Selection::of(config, "allNodes", "node")?,
        of_edges: Selection::of(config, "allRels", "rel")?,
    };
    call.give([fingerprinter.fingerprint(&call.arguments[0]).await?.into()])
        .await
}

fn digest<D: Digest>(text: &str) -> String {
    HEXUPPER.encode(&D::digest(text))
}

fn names_in(list: &Datum) -> Names<'_> {
    list.as_elements().iter().filter_map(Datum::as_str).collect()
}

/// Java compares strings by their code units in UTF-16.
fn sorted<'n>(names: impl Iterator<Item = &'n String>) -> Vec<&'n String> {
    let mut names = Vec::from_iter(names);
    names.sort_by(|one, other| one.encode_utf16().cmp(other.encode_utf16()));
    names
}

fn conflict(name: &str) -> Result<()> {
    Err(failure(format!("{} is both allowed and disallowed", quoted(name))))
}

impl<'a> Keys<'a> {
    fn of(config: Config<'a>, prefix: &str) -> Result<Self> {
        let listed = |suffix| config.list(&format!("{prefix}{suffix}")).map(names_in);
        let allowed = listed("AllowList")?;
        let disallowed = listed("DisallowList")?;
        allowed.intersection(&disallowed).copied().try_for_each(conflict)?;
        Ok(Keys { allowed, disallowed })
    }

    fn admit(&self, key: &str) -> bool {
        (self.allowed.is_empty() || self.allowed.contains(key)) && !self.disallowed.contains(key)
    }
}

impl<'a> Selection<'a> {
    fn of(config: Config<'a>, prefix_of_lists: &str, prefix_of_maps: &str) -> Result<Self> {
        let listed = |suffix| -> Result<BTreeMap<&'a str, Names<'a>>> {
            let lists = config.map(&format!("{prefix_of_maps}{suffix}"))?.iter();
            Ok(lists.map(|(name, keys)| (name.as_str(), names_in(keys))).collect())
        };
        let allowed = listed("AllowMap")?;
        let disallowed = listed("DisallowMap")?;
        let in_both = allowed.keys().filter(|name| disallowed.contains_key(*name));
        in_both.copied().try_for_each(conflict)?;
        Ok(Selection {
            of_all: Keys::of(config, prefix_of_lists)?,
            allowed,
            disallowed,
        })
    }

    fn mentions(&self, name: &str) -> bool {
        self.allowed.contains_key(name) || self.disallowed.contains_key(name)
    }

    fn keys_for(&self, names: &[String]) -> Keys<'a> {
        let mut keys = self.of_all.clone();
        for name in names.iter().map(String::as_str) {
            keys.allowed.extend(self.allowed.get(name).into_iter().flatten());
            keys.disallowed.extend(self.disallowed.get(name).into_iter().flatten());
        }
        keys
    }
}

impl Fingerprinter<'_> {
    async fn fingerprint(&self, value: &Datum) -> Result<String> {
        let mut text = String::new();
        self.write(value, &mut text).await?;
        self.context.work_on(text.len()).await;
        Ok((self.digest)(&text))
    }

    fn write<'s>(&'s self, value: &'s Datum, text: &'s mut String) -> Boxed<'s, Result<()>> {
        Box::pin(async move {
            self.context.work(1).await;
            match value {
                Datum::Null => {}
                Datum::Node(_) | Datum::Edge(_) => self.write_entity(value, text).await?,
                Datum::Map(map) => self.write_map(map, text).await?,
                Datum::List(_) => {
                    for element in value.as_elements() {
                        self.write(element, text).await?;
                    }
                }
                Datum::Path(path) => {
                    let edges = path.edges.iter().cloned().map(Datum::Edge);
                    let entities = Datum::from_iter(path.nodes().map(Datum::Node).chain(edges));
                    self.write(&entities, text).await?;
                }
                _ => match value.as_other() {
                    Some(Value::Bytes(bytes)) => text.extend(bytes.iter().map(|byte| byte.cast_signed().to_string())),
                    _ => text.push_str(&text_of(value)),
                },
            }
            self.context.meter.check(text.len())
        })
    }

    async fn write_map(&self, map: &Map, text: &mut String) -> Result<()> {
        let keys = sorted(map.keys().filter(|key| self.of_maps.admit(key)));
        for key in keys {
            text.push_str(key);
            text.push_str(&self.fingerprint(map.get(key).unwrap_or(&Datum::Null)).await?);
        }
        Ok(())
    }

    async fn write_entity(&self, entity: &Datum, text: &mut String) -> Result<()> {
        let element = Element::read(self.context, entity).await?;
        let selection = if element.is_node() {
            &self.of_nodes
        } else {
            &self.of_edges
        };
        let names = sorted(
            element
                .names
                .iter()
                .filter(|name| self.is_eager || selection.mentions(name)),
        );
        text.extend(names.iter().map(|name| name.as_str()));
        if let Some(ends) = element.ends.filter(|_| !names.is_empty()) {
            for end in ends {
                text.push_str(&self.fingerprint(&Datum::Node(end)).await?);
            }
        }
        let keys = selection.keys_for(&element.names);
        let listed_keys = keys.allowed.len() + keys.disallowed.len() + self.of_maps.disallowed.len();
        self.context.work(listed_keys).await;
        if self.is_eager || listed_keys > 0 {
            let properties = Map::from_iter(element.properties.into_iter().filter(|(key, _)| keys.admit(key)));
            self.write_map(&properties, text).await?;
        }
        Ok(())
    }
}
