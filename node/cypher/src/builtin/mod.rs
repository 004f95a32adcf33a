//! The procedures that every cluster has: those of Neo4j and of APOC that its tools call, and a few of our own.
//!
//! Most are written in Cypher, and are bound in the place of their call. Their inputs are variables.

use kotoba_graph::count::Counted;

use crate::datum::Kinds;

#[derive(Debug)]
pub struct Builtin {
    pub name: &'static str,
    pub inputs: &'static [(&'static str, Kinds)],
    /// Of the inputs; the others are null where they are missing.
    pub required: usize,
    /// Divided by blanks.
    outputs: &'static str,
    pub body: Body,
}

#[derive(Clone, Copy, Debug)]
pub enum Body {
    Cypher(&'static str),
    Native(Native),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Native {
    Atomic(Atomic),
    Candidates,
    CheckIndexes,
    Constraints,
    Counts(Counted),
    CreateEdge,
    CurrentUser,
    Functions,
    Indexes,
    Lock,
    Procedures,
    Status,
    Terminate,
    Transactions,
    Validate,
    VirtualEdge,
    VirtualNode,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Atomic {
    Add,
    Concat,
    Insert,
    Remove,
    Subtract,
    Update,
}

pub const TRANSACTION_OUTPUTS: &str = "database transactionId currentQueryId connectionId clientAddress username \
    currentQuery startTime status elapsedTime metaData currentQueryStatus currentQueryElapsedTime waitTime idleTime memberId";
pub const TERMINATION_OUTPUTS: &str = "transactionId username message";
const ATOMIC_OUTPUTS: &str = "container property oldValue newValue";
pub const STATUS_OUTPUTS: &str = "clusterId memberId leaderId isHealthy findings members partitions moves";
const CONFIG: (&str, Kinds) = ("config", Kinds::MAP);
const CONTAINER: (&str, Kinds) = ("container", Kinds::ANY);
const PROPERTY: (&str, Kinds) = ("propertyName", Kinds::STRING);
/// This input is accepted and ignored, because a change under a lock needs no second attempt.
const RETRIES: (&str, Kinds) = ("retryAttempts", Kinds::INTEGER);
const IDS: (&str, Kinds) = ("ids", Kinds::STRING.or(Kinds::LIST));

pub const BUILTINS: &[Builtin] = &[
    cypher(
        "db.labels",
        "label",
        "CALL kotoba.labelCounts() YIELD label RETURN label",
    ),
    cypher(
        "db.relationshipTypes",
        "relationshipType",
        "CALL kotoba.relationshipCounts() YIELD type RETURN type AS relationshipType",
    ),
    cypher("db.propertyKeys", "propertyKey", include_str!("property_keys.cypher")),
    cypher(
        "db.schema.nodeTypeProperties",
        "nodeType nodeLabels propertyName propertyTypes mandatory",
        include_str!("node_type_properties.cypher"),
    ),
    cypher(
        "db.schema.relTypeProperties",
        "relType propertyName propertyTypes mandatory",
        include_str!("rel_type_properties.cypher"),
    ),
    native(
        "db.indexes",
        "id name state populationPercent type entityType labelsOrTypes properties indexProvider owningConstraint lastRead readCount trackedSince options failureMessage createStatement",
        Native::Indexes,
    ),
    native(
        "db.constraints",
        "id name type entityType labelsOrTypes properties ownedIndex propertyType options createStatement",
        Native::Constraints,
    ),
    cypher(
        "db.info",
        "id name creationDate",
        "RETURN null AS id, 'neo4j' AS name, null AS creationDate",
    ),
    cypher("db.ping", "success", "RETURN true AS success"),
    cypher(
        "db.create.setNodeVectorProperty",
        "",
        "SET node[key] = [x IN vector | toFloat(x)]",
    )
    .taking(
        3,
        &[("node", Kinds::NODE), ("key", Kinds::STRING), ("vector", Kinds::LIST)],
    ),
    cypher(
        "db.create.setRelationshipVectorProperty",
        "",
        "SET relationship[key] = [x IN vector | toFloat(x)]",
    )
    .taking(
        3,
        &[
            ("relationship", Kinds::EDGE),
            ("key", Kinds::STRING),
            ("vector", Kinds::LIST),
        ],
    ),
    // Tools choose their statements by this version.
    cypher(
        "dbms.components",
        "name versions edition",
        "RETURN 'Neo4j Kernel' AS name, ['5.26.0'] AS versions, 'community' AS edition",
    ),
    cypher(
        "dbms.databases",
        "name type aliases access currentStatus default home",
        "RETURN 'neo4j' AS name, 'standard' AS type, ['kotoba'] AS aliases, 'read-write' AS access, 'online' AS currentStatus, true AS default, true AS home",
    ),
    // Neo4j has no column `user`. It remains for the statements that were written for earlier releases.
    cypher(
        "dbms.showCurrentUser",
        "username roles flags user",
        "CALL kotoba.currentUser() YIELD user, roles RETURN user AS username, roles, [] AS flags, user",
    ),
    native("dbms.procedures", "name signature", Native::Procedures),
    native("dbms.functions", "name", Native::Functions),
    native("apoc.atomic.add", ATOMIC_OUTPUTS, Native::Atomic(Atomic::Add))
        .taking(3, &[CONTAINER, PROPERTY, ("number", Kinds::NUMBER), RETRIES]),
    native("apoc.atomic.concat", ATOMIC_OUTPUTS, Native::Atomic(Atomic::Concat))
        .taking(3, &[CONTAINER, PROPERTY, ("string", Kinds::STRING), RETRIES]),
    native("apoc.atomic.insert", ATOMIC_OUTPUTS, Native::Atomic(Atomic::Insert)).taking(
        4,
        &[
            CONTAINER,
            PROPERTY,
            ("position", Kinds::INTEGER),
            ("value", Kinds::ANY),
            RETRIES,
        ],
    ),
    native("apoc.atomic.remove", ATOMIC_OUTPUTS, Native::Atomic(Atomic::Remove))
        .taking(3, &[CONTAINER, PROPERTY, ("position", Kinds::INTEGER), RETRIES]),
    native("apoc.atomic.subtract", ATOMIC_OUTPUTS, Native::Atomic(Atomic::Subtract))
        .taking(3, &[CONTAINER, PROPERTY, ("number", Kinds::NUMBER), RETRIES]),
    native("apoc.atomic.update", ATOMIC_OUTPUTS, Native::Atomic(Atomic::Update))
        .taking(3, &[CONTAINER, PROPERTY, ("operation", Kinds::STRING), RETRIES]),
    cypher(
        "apoc.create.addLabels",
        "node",
        "UNWIND nodes AS node SET node:$(labels) RETURN node",
    )
    .taking(2, &[("nodes", Kinds::NODE.or(Kinds::LIST)), ("labels", Kinds::LIST)]),
    cypher(
        "apoc.create.node",
        "node",
        "CREATE (node) SET node:$(labels), node += props RETURN node",
    )
    .taking(2, &[("labels", Kinds::LIST), ("props", Kinds::MAP)]),
    native("apoc.create.relationship", "rel", Native::CreateEdge).taking(
        4,
        &[
            ("from", Kinds::NODE),
            ("relType", Kinds::STRING),
            ("props", Kinds::MAP),
            ("to", Kinds::NODE),
        ],
    ),
    native("apoc.create.vNode", "node", Native::VirtualNode)
        .taking(2, &[("labels", Kinds::LIST), ("props", Kinds::MAP)]),
    native("apoc.create.vRelationship", "rel", Native::VirtualEdge).taking(
        4,
        &[
            ("from", Kinds::NODE),
            ("relType", Kinds::STRING),
            ("props", Kinds::MAP),
            ("to", Kinds::NODE),
        ],
    ),
    native("apoc.lock.all", "", Native::Lock).taking(2, &[("nodes", Kinds::LIST), ("rels", Kinds::LIST)]),
    native("apoc.lock.nodes", "", Native::Lock).taking(1, &[("nodes", Kinds::LIST)]),
    native("apoc.lock.rels", "", Native::Lock).taking(1, &[("rels", Kinds::LIST)]),
    cypher("apoc.merge.node", "node", include_str!("merge_node.cypher")).taking(
        2,
        &[
            ("labels", Kinds::LIST),
            ("identProps", Kinds::MAP),
            ("onCreateProps", Kinds::MAP),
            ("onMatchProps", Kinds::MAP),
        ],
    ),
    cypher(
        "apoc.merge.relationship",
        "rel",
        include_str!("merge_relationship.cypher"),
    )
    .taking(
        5,
        &[
            ("startNode", Kinds::NODE),
            ("relType", Kinds::STRING),
            ("identProps", Kinds::MAP),
            ("onCreateProps", Kinds::MAP),
            ("endNode", Kinds::NODE),
            ("onMatchProps", Kinds::MAP),
        ],
    ),
    cypher("apoc.refactor.mergeNodes", "node", include_str!("merge_nodes.cypher"))
        .taking(1, &[("nodes", Kinds::LIST), CONFIG]),
    cypher(
        "apoc.meta.data",
        "label property count unique index existence type array sample left right other otherLabels elementType",
        include_str!("meta_data.cypher"),
    )
    .taking(0, &[CONFIG]),
    cypher(
        "apoc.meta.graph",
        "nodes relationships",
        include_str!("meta_graph.cypher"),
    )
    .taking(0, &[CONFIG]),
    cypher(
        "apoc.schema.nodes",
        "name label properties status type size valuesSelectivity",
        include_str!("schema_nodes.cypher"),
    )
    .taking(0, &[CONFIG]),
    cypher(
        "apoc.schema.properties.distinct",
        "value",
        "CALL kotoba.candidates(label, {}) YIELD node RETURN collect(DISTINCT node[key]) AS value",
    )
    .taking(2, &[("label", Kinds::STRING), ("key", Kinds::STRING)]),
    native("apoc.util.validate", "", Native::Validate).taking(
        2,
        &[
            ("predicate", Kinds::BOOLEAN),
            ("message", Kinds::STRING),
            ("params", Kinds::LIST),
        ],
    ),
    // The nodes with a label that may have these properties, by an index where there is one; the caller tests them.
    native("kotoba.candidates", "node", Native::Candidates).taking(
        2,
        &[
            ("label", Kinds::STRING),
            ("properties", Kinds::MAP),
            ("limit", Kinds::INTEGER),
        ],
    ),
    native(
        "kotoba.checkIndexes",
        "name entries missing surplus",
        Native::CheckIndexes,
    ),
    native("kotoba.currentUser", "user roles", Native::CurrentUser),
    native(
        "kotoba.relationshipCounts",
        "type count",
        Native::Counts(Counted::EdgeTypes),
    ),
    native("kotoba.labelCounts", "label count", Native::Counts(Counted::Labels)),
    native("kotoba.status", STATUS_OUTPUTS, Native::Status),
    native("kotoba.terminateTransactions", TERMINATION_OUTPUTS, Native::Terminate).taking(1, &[IDS]),
    native("kotoba.transactions", TRANSACTION_OUTPUTS, Native::Transactions).taking(0, &[IDS]),
];

const fn cypher(name: &'static str, outputs: &'static str, text: &'static str) -> Builtin {
    Builtin {
        name,
        inputs: &[],
        required: 0,
        outputs,
        body: Body::Cypher(text),
    }
}

const fn native(name: &'static str, outputs: &'static str, native: Native) -> Builtin {
    Builtin {
        body: Body::Native(native),
        ..cypher(name, outputs, "")
    }
}

impl Builtin {
    const fn taking(self, required: usize, inputs: &'static [(&'static str, Kinds)]) -> Self {
        Builtin {
            inputs,
            required,
            ..self
        }
    }

    pub fn named(name: &str) -> Option<&'static Builtin> {
        BUILTINS.iter().find(|builtin| builtin.name.eq_ignore_ascii_case(name))
    }

    pub fn outputs(&self) -> impl Iterator<Item = &'static str> + use<> {
        self.outputs.split_whitespace()
    }
}
