//! The steps of which transactions consist, both as Cypher and as operations on plain maps.
//!
//! The graph has a fixed set of lists, users that come and go, and relationships from lists to users. It also has tags, whose
//! keys change, and are unique only while their constraint exists. Whatever a transaction writes holds its number, so every
//! value that is read names its writer.

use std::collections::BTreeMap;

pub const LISTS: usize = 8;
/// Each driver has two further lists, so that no conflict with another client delays it.
pub const ALL_LISTS: usize = LISTS + 2 * DRIVERS;
pub const DRIVERS: usize = 4;
pub const USERS: usize = 5;
pub const TAG_KEYS: usize = 3;
/// This many values of 324 kB make a transaction large, because they lie in the partition of one node.
pub const LARGE_PARTS: usize = 7;

/// Every step returns a list of integers.
pub type Values = Vec<i64>;

#[derive(Clone, Copy, Debug)]
pub enum Step {
    ReadList {
        list: usize,
    },
    ReadOutgoing {
        list: usize,
    },
    /// This step reads no property of the relationships, so it can use their packed list.
    ReadNeighbours {
        list: usize,
    },
    ReadTags {
        key: usize,
    },
    ReadIncoming {
        user: usize,
    },
    /// This is a range, which an index serves while it exists.
    ReadCreators,
    Append {
        list: usize,
    },
    Link {
        list: usize,
        user: usize,
    },
    Unlink {
        list: usize,
    },
    MergeUser {
        user: usize,
    },
    DeleteUser {
        user: usize,
    },
    CreateTag {
        key: usize,
    },
    MoveTags {
        from: usize,
        to: usize,
    },
    DeleteTags {
        key: usize,
    },
    Lock {
        list: usize,
    },
    WriteLargeValues,
}

impl Step {
    pub fn random_read() -> Self {
        let list = rand::random_range(0..LISTS);
        let user = rand::random_range(0..USERS);
        match rand::random_range(0..30) {
            // Without the index, this visits every slot, which costs as much as many other steps.
            0 => Step::ReadCreators,
            1..6 => Step::ReadOutgoing { list },
            6..11 => Step::ReadIncoming { user },
            11..15 => Step::ReadNeighbours { list },
            15..19 => Step::ReadTags { key: any_tag_key() },
            _ => Step::ReadList { list },
        }
    }

    pub fn random() -> Self {
        let list = rand::random_range(0..LISTS);
        let user = rand::random_range(0..USERS);
        match rand::random_range(0..24) {
            0 => Step::DeleteUser { user },
            1 => Step::Unlink { list },
            2..4 => Step::MergeUser { user },
            4..7 => Step::Link { list, user },
            7..13 => Step::Append { list },
            13..15 => Step::random_change_of_tags(),
            _ => Step::random_read(),
        }
    }

    pub fn random_change_of_tags() -> Self {
        let key = any_tag_key();
        match rand::random_range(0..3) {
            0 => Step::CreateTag { key },
            1 => Step::MoveTags {
                from: key,
                to: any_tag_key(),
            },
            _ => Step::DeleteTags { key },
        }
    }

    pub fn reads_of_everything() -> Vec<Self> {
        let lists = (0..LISTS).flat_map(|list| [Step::ReadList { list }, Step::ReadOutgoing { list }]);
        let users = (0..USERS).map(|user| Step::ReadIncoming { user });
        let tags = (0..TAG_KEYS).map(|key| Step::ReadTags { key });
        lists.chain(users).chain(tags).chain([Step::ReadCreators]).collect()
    }

    /// Returns a statement that has one row and one column. `$n` is the number of the transaction.
    pub fn cypher(self) -> String {
        const NUMBERS: &str = "WITH r.number AS number ORDER BY number RETURN collect(number)";
        match self {
            Step::ReadList { list } => format!("MATCH (l:List {{key: {list}}}) RETURN l.values"),
            Step::ReadOutgoing { list } => {
                format!("MATCH (:List {{key: {list}}})-[r]->() WHERE r.number > 0 {NUMBERS}")
            }
            Step::ReadNeighbours { list } => {
                format!("MATCH (:List {{key: {list}}})-[:TO]->(r) WHERE r.number > 0 {NUMBERS}")
            }
            Step::ReadTags { key } => format!("MATCH (r:Tag {{key: {key}}}) {NUMBERS}"),
            Step::ReadIncoming { user } => format!("MATCH (:User {{key: {user}}})<-[r]-() {NUMBERS}"),
            Step::ReadCreators => format!("MATCH (r:User) WHERE r.number >= 0 {NUMBERS}"),
            Step::Append { list } => format!("MATCH (l:List {{key: {list}}}) SET l.values = l.values + $n RETURN []"),
            Step::Link { list, user } => format!(
                "MATCH (l:List {{key: {list}}}), (u:User {{key: {user}}}) CREATE (l)-[:TO {{number: $n}}]->(u) \
                 RETURN [count(*)]"
            ),
            Step::Unlink { list } => {
                format!("MATCH (:List {{key: {list}}})-[r]->() WHERE r.number > 0 DELETE r RETURN [count(*)]")
            }
            Step::MergeUser { user } => {
                format!("MERGE (u:User {{key: {user}}}) ON CREATE SET u.number = $n RETURN collect(u.number)")
            }
            Step::DeleteUser { user } => format!("MATCH (u:User {{key: {user}}}) DETACH DELETE u RETURN [count(*)]"),
            Step::CreateTag { key } => format!("CREATE (:Tag {{key: {key}, number: $n}}) RETURN []"),
            Step::MoveTags { from, to } => format!("MATCH (t:Tag {{key: {from}}}) SET t.key = {to} RETURN [count(*)]"),
            Step::DeleteTags { key } => format!("MATCH (t:Tag {{key: {key}}}) DELETE t RETURN [count(*)]"),
            Step::Lock { list } => {
                format!("MATCH (l:List {{key: {list}}}) SET l._lock = true REMOVE l._lock RETURN []")
            }
            Step::WriteLargeValues => format!(
                "CREATE (a:Whole) WITH a UNWIND range(1, {LARGE_PARTS}) AS i \
                 CREATE (a)-[:PART {{text: apoc.text.repeat(randomUUID(), 9000)}}]->(a) RETURN [count(*)]"
            ),
        }
    }
}

#[derive(Clone, Debug, Default)]
pub struct Graph {
    pub lists: [Values; ALL_LISTS],
    /// Each user has the number of the transaction that created it.
    users: BTreeMap<usize, i64>,
    links: Vec<Link>,
    /// For each key, these are the numbers of the transactions that created its tags.
    tags: [Values; TAG_KEYS],
    pub large_writes: usize,
}

#[derive(Clone, Debug)]
struct Link {
    list: usize,
    user: usize,
    number: i64,
}

impl Graph {
    pub fn run(&mut self, number: i64, steps: &[Step]) -> Vec<Values> {
        steps.iter().map(|step| self.run_step(number, *step)).collect()
    }

    pub fn has_unique_tags(&self) -> bool {
        self.tags.iter().all(|tags| tags.len() <= 1)
    }

    fn run_step(&mut self, number: i64, step: Step) -> Values {
        match step {
            Step::ReadList { list } => self.lists[list].clone(),
            Step::ReadOutgoing { list } => self.numbers_of_links(|link| link.list == list),
            Step::ReadNeighbours { list } => {
                let links = self.links.iter().filter(|link| link.list == list);
                sorted(links.map(|link| self.users[&link.user]))
            }
            Step::ReadTags { key } => sorted(self.tags[key].iter().copied()),
            Step::ReadIncoming { user } => self.numbers_of_links(|link| link.user == user),
            Step::ReadCreators => sorted(self.users.values().copied()),
            Step::Append { list } => {
                self.lists[list].push(number);
                Vec::new()
            }
            Step::Link { list, user } => {
                let exists = self.users.contains_key(&user);
                self.links.extend(exists.then_some(Link { list, user, number }));
                vec![exists.into()]
            }
            Step::Unlink { list } => vec![self.links.extract_if(.., |link| link.list == list).count() as i64],
            Step::MergeUser { user } => vec![*self.users.entry(user).or_insert(number)],
            Step::DeleteUser { user } => {
                self.links.retain(|link| link.user != user);
                vec![self.users.remove(&user).is_some().into()]
            }
            Step::CreateTag { key } => {
                self.tags[key].push(number);
                Vec::new()
            }
            Step::MoveTags { from, to } => {
                let moved = std::mem::take(&mut self.tags[from]);
                self.tags[to].extend(&moved);
                vec![moved.len() as i64]
            }
            Step::DeleteTags { key } => vec![std::mem::take(&mut self.tags[key]).len() as i64],
            Step::Lock { .. } => Vec::new(),
            Step::WriteLargeValues => {
                self.large_writes += 1;
                vec![LARGE_PARTS as i64]
            }
        }
    }

    fn numbers_of_links(&self, is_wanted: impl Fn(&&Link) -> bool) -> Values {
        sorted(self.links.iter().filter(is_wanted).map(|link| link.number))
    }
}

fn any_tag_key() -> usize {
    rand::random_range(0..TAG_KEYS)
}

fn sorted(numbers: impl Iterator<Item = i64>) -> Values {
    let mut numbers = Vec::from_iter(numbers);
    numbers.sort_unstable();
    numbers
}
