//! Scenarios, mutations and the command line.
use crate::bfs;
use crate::proto::*;

fn p(kind: Kind, reads: u8, writes: u8, primary: u8) -> Prog {
    Prog { kind, reads, writes, dels: 0, exists: 0, absent: 0, guarded: 0, need_absent: 0, need_present: 0, implied: 0, fence: 0, primary }
}
fn base(name: &'static str, part: &[u8], init: u8, progs: Vec<Prog>) -> Scen {
    let mut a = [0; K];
    a[..part.len()].copy_from_slice(part);
    Scen {
        name,
        nk: part.len(),
        np: part.iter().max().unwrap().to_owned() as usize + 1,
        part: a,
        init,
        progs,
        edges: vec![],
        lead_changes: 0,
        closes: 0,
        gcs: 0,
        dups: 0,
        retries: 0,
        followers: false,
        names_latched: false,
        pushes: true,
        giveups: true,
        tso_failover: 0,
        tso_window: 3,
        node_cache: 0,
        vgcs: 0,
        future_reader: 0,
        expires: 0,
        leases: 0,
        large: 0,
        stale_start: 0,
    }
}
const A: u8 = 1; // key 0 ...
const B: u8 = 2;
const C: u8 = 4;
const D: u8 = 8;
use Kind::*;

pub fn scenarios() -> Vec<Scen> {
    let mut v = vec![];
    // two transfers over two partitions and a snapshot reader
    v.push(base("transfer", &[0, 1], A | B, vec![p(Rw, A | B, A | B, 0), p(Rw, A | B, A | B, 1), p(Reader, A | B, 0, 0)]));
    // write skew over two partitions, reader sees the order
    v.push(base("skew", &[0, 1], A | B, vec![p(Rw, A | B, A, 0), p(Rw, A | B, B, 1), p(Reader, A | B, 0, 0)]));
    // skew with a write participant that also holds a read-only key
    v.push(base("skew-mixed", &[0, 0, 1, 1], A | B | C | D, vec![p(Rw, B, A | C, 0), p(Rw, A, B | D, 0), p(Reader, A | B, 0, 0)]));
    // cycle through three partitions
    v.push(base("cycle3", &[0, 1, 2], A | B | C, vec![p(Rw, A, B, 1), p(Rw, B, C, 2), p(Rw, C, A, 0)]));
    v.push(base("chain3", &[0, 1, 2], A | B | C, vec![p(Rw, A, A | B, 0), p(Rw, B, B | C, 1), p(Reader, A | B | C, 0, 0)]));
    // blind one-phase against a two-phase reader-writer and a reader
    v.push(base("one-phase", &[0, 1], A | B, vec![p(Rw, A | B, B, 1), p(One, A, A, 0), p(Reader, A | B, 0, 0)]));
    v.push(base("one-phase-both", &[0, 1], A | B, vec![p(Rw, A, A | B, 1), p(One, 0, A, 0), p(Reader, A | B, 0, 0)]));
    v.push(base("one-phase-two", &[0, 0, 1], A | B | C, vec![p(One, A, B, 0), p(One, B, A, 0), p(Rw, A, B | C, 1)]));
    // causality across partitions: T1 after T0, reader must not see T1 without T0
    v.push(base("one-phase-causal", &[0, 1], A | B, vec![p(One, 0, A, 0), p(One, 0, B, 1), p(Reader, A | B, 0, 0)]));
    let mut s = base("one-phase-leader", &[0, 1], A | B, vec![p(One, 0, A, 0), p(Rw, A, B, 1), p(Reader, A | B, 0, 0)]);
    s.lead_changes = 2;
    s.retries = 1;
    v.push(s);
    let mut s = base("one-phase-retry", &[0], A, vec![p(One, A, A, 0), p(One, A, A, 0), p(Reader, A, 0, 0)]);
    s.lead_changes = 1;
    s.retries = 2;
    v.push(s);
    // one-phase retried against a two-phase intent that is rolled back
    let mut s = base("one-phase-retry-2pc", &[0, 1], A | B, vec![p(One, 0, A, 0), p(Rw, 0, A | B, 1), p(Reader, A, 0, 0)]);
    s.retries = 1;
    v.push(s);
    // one-phase with reads on another partition (latch + remote refresh), write skew shape
    let mut s = base("one-remote", &[0, 1], A | B, vec![p(One, A | B, A, 0), p(One, A | B, B, 1), p(Reader, A | B, 0, 0)]);
    s.expires = 1;
    s.lead_changes = 1;
    v.push(s);
    let mut s = base("one-remote-2pc", &[0, 1, 2], A | B | C, vec![p(One, B, A, 0), p(Rw, A, B | C, 1), p(Reader, A | B, 0, 0)]);
    s.expires = 1;
    v.push(s);
    // write-only transactions with a stale (but issued) start_ts
    let mut s = base("stale-start", &[0, 1], A | B, vec![p(Rw, 0, A | B, 0), p(One, 0, A, 0), p(Rw, A, B, 1), p(Reader, A | B, 0, 0)]);
    s.stale_start = 0b11;
    s.giveups = false;
    v.push(s);
    // reads of one partition without a timestamp
    v.push(base("now", &[0, 0, 1], A | B | C, vec![p(Rw, 0, A | C, 1), p(Rw, 0, B | C, 1), p(Now, A | B, 0, 0)]));
    v.push(base("now-1p", &[0, 0, 1], A | B | C, vec![p(Rw, 0, A | C, 1), p(One, A, B, 0), p(Now, A | B, 0, 0), p(Now, C, 0, 1)]));
    // A scan passes a writer that latches after it has arrived, also where the leader changes and a request is repeated.
    let mut s = base("later-latch", &[0, 0], A | B, vec![p(One, 0, A, 0), p(One, 0, B, 0), p(Reader, A | B, 0, 0)]);
    s.lead_changes = 1;
    s.retries = 1;
    s.giveups = false;
    v.push(s);
    v.push(base("later-latch-now", &[0], A, vec![p(One, 0, A, 0), p(Now, A, 0, 0)]));
    let mut s = base("newest", &[0, 1], A | B, vec![p(One, 0, A, 0), p(Rw, 0, A | B, 1), p(Newest, A, 0, 0)]);
    s.lead_changes = 1;
    v.push(s);
    // phantom: range {0,1} on p0, key 1 absent; T1 inserts it
    v.push(base("phantom", &[0, 0, 1], A | C, vec![p(Rw, A | B, C, 1), p(Rw, C, B, 0), p(Reader, A | B | C, 0, 0)]));
    // graph: node n=k0 and out-edge k1 on p0; node m=k2 and in-edge k3 on p1
    let edge = Prog { exists: A | C, guarded: A | C, ..p(Rw, 0, B | D, 0) };
    let del2 = Prog { dels: A, need_absent: B, ..p(Rw, B, A, 0) };
    let del1 = Prog { dels: A, need_absent: B, ..p(One, B, A, 0) };
    let delm = Prog { dels: C, need_absent: D, ..p(One, D, C, 1) };
    let edges = vec![(1u8, 0u8), (3, 2), (1, 2), (3, 0)];
    let mut s = base("edge-vs-delete", &[0, 0, 1, 1], A | C, vec![edge, del2, p(Reader, A | B | C | D, 0, 0)]);
    s.edges = edges.clone();
    v.push(s.clone());
    s.name = "edge-vs-delete-stale";
    s.stale_start = 1;
    v.push(s);
    let mut s = base("edge-vs-delete-1p", &[0, 0, 1, 1], A | C, vec![edge, del1, p(Reader, A | B | C | D, 0, 0)]);
    s.edges = edges.clone();
    v.push(s);
    let mut s = base("edge-vs-two-deletes", &[0, 0, 1, 1], A | C, vec![edge, del2, delm]);
    s.edges = edges.clone();
    v.push(s);
    // both edge ends and both nodes: detach delete (T1 deletes an existing edge with its node)
    let detach = Prog { dels: A | B | D, ..p(Rw, B, A | B | D, 0) };
    let edge_b = Prog { exists: A | C, guarded: A | C, ..p(Rw, 0, (1 << 4) | (1 << 5), 1) };
    let detach = Prog { reads: B | (1 << 4), need_absent: 1 << 4, ..detach };
    let mut s = base("detach-delete", &[0, 0, 1, 1, 0, 1], A | B | C | D, vec![edge_b, detach, p(Reader, A | B | D | (1 << 4), 0, 0)]);
    s.edges = vec![(1, 0), (3, 0), (4, 0), (5, 0), (4, 2), (5, 2)];
    v.push(s);
    // one-phase edge inside one partition against a delete and a re-create of the node
    let edge1 = Prog { exists: A, guarded: A, ..p(One, 0, B, 0) };
    let create1 = Prog { absent: A, ..p(One, 0, A, 0) };
    let mut s = base("edge-1p", &[0, 0, 1], A, vec![edge1, del1, create1]);
    s.edges = vec![(1, 0)];
    v.push(s);
    // node creation racing with edge creation (exists must not be satisfied from the future)
    let edge1 = Prog { exists: A, guarded: A, ..p(One, 0, B, 0) };
    let create2 = Prog { absent: A, ..p(Rw, 0, A | C, 1) };
    let mut s = base("edge-1p-create", &[0, 0, 1], 0, vec![edge1, create2, p(Reader, A | B, 0, 0)]);
    s.edges = vec![(1, 0)];
    v.push(s);
    // generic condition: T0 inserts C if A is absent on p0; T1 writes A and reads nothing
    let cond = Prog { absent: A, ..p(Rw, 0, B | C, 1) };
    v.push(base("condition", &[0, 0, 1], B, vec![cond, p(One, 0, A, 0), p(Reader, A | B | C, 0, 0)]));
    let cond = Prog { exists: A, ..p(Rw, 0, B | C, 1) };
    let delg = Prog { dels: A, ..p(Rw, 0, A, 0) };
    v.push(base("condition-2pc", &[0, 0, 1], A, vec![cond, delg, p(Reader, A | B | C, 0, 0)]));
    // condition on a partition that is not written
    let cond = Prog { exists: A, ..p(Rw, 0, B | C, 1) };
    v.push(base("condition-remote", &[0, 1, 2], A, vec![cond, Prog { dels: A, ..p(One, 0, A, 0) }, p(Reader, A | B | C, 0, 0)]));
    // a read on a write partition overtaken by a blind writer after the Prepare
    v.push(base("overtake", &[0, 0, 1], A | B | C, vec![p(Rw, A, B | C, 0), p(One, 0, A, 0), p(Reader, A | B | C, 0, 0)]));
    v.push(base("overtake-2pc", &[0, 0, 1], A | B | C, vec![p(Rw, A, B | C, 1), p(Rw, 0, A | C, 0), p(Reader, A | B | C, 0, 0)]));
    // duplicates and late messages, record collection
    let mut s = base("late", &[0, 1], A | B, vec![p(Rw, 0, A | B, 0), p(Rw, B, A | B, 1)]);
    s.dups = 2;
    s.gcs = 2;
    v.push(s);
    let mut s = base("late-reader", &[0, 1], A | B, vec![p(Rw, 0, A | B, 0), p(Reader, A | B, 0, 0)]);
    s.dups = 2;
    s.gcs = 2;
    s.followers = true;
    v.push(s);
    // followers
    let mut s = base("follower", &[0, 1], A | B, vec![p(Rw, 0, A | B, 0), p(One, 0, B, 1), p(FReader, A | B, 0, 0)]);
    s.followers = true;
    s.closes = 2;
    s.giveups = false;
    v.push(s);
    let mut s = base("follower-gc", &[0, 1], A | B, vec![p(Rw, 0, A | B, 0), p(FReader, A | B, 0, 0)]);
    s.followers = true;
    s.closes = 2;
    s.gcs = 1;
    v.push(s);
    // stale leaders (only a mutation can use them)
    let mut s = base("barrier", &[0, 1], A | B, vec![p(Rw, A, B, 1), p(Rw, B, A, 0), p(Reader, A | B, 0, 0)]);
    s.followers = true;
    s.giveups = false;
    s.pushes = false;
    v.push(s);
    // one phase with reads beside its writes, overtaken by a writer of what it read
    v.push(base("one-local", &[0, 0], A | B, vec![p(One, A, B, 0), p(One, A, A, 0), p(Reader, A | B, 0, 0)]));
    let cond = Prog { absent: A, ..p(One, 0, B, 0) };
    v.push(base("one-local-condition", &[0, 0], B, vec![cond, p(One, 0, A, 0), p(Reader, A | B, 0, 0)]));
    // the primary takes part last: leader changes, expiring latches, late messages, followers, reads elsewhere
    let mut s = base("last-leader", &[0, 1], A | B, vec![p(Rw, A, A | B, 0), p(One, 0, A, 0), p(Reader, A | B, 0, 0)]);
    s.lead_changes = 1;
    s.expires = 1;
    v.push(s);
    let mut s = base("last-crossing", &[0, 1], A | B, vec![p(Rw, A, A | B, 0), p(Rw, B, A | B, 1), p(Reader, A | B, 0, 0)]);
    s.lead_changes = 1;
    v.push(s);
    let mut s = base("last-remote", &[0, 1, 2], A | B | C, vec![p(Rw, C, A | B, 0), p(Rw, A, B | C, 1), p(Reader, A | B, 0, 0)]);
    s.expires = 1;
    v.push(s);
    // what is read, or required, at a partition that is prepared
    v.push(base("last-overtake", &[0, 0, 1], A | B | C, vec![p(Rw, A, B | C, 1), p(One, 0, A, 0), p(Reader, A | B | C, 0, 0)]));
    let edge = Prog { exists: A | C, guarded: A | C, ..p(Rw, 0, B | D, 1) };
    let del = Prog { dels: A, need_absent: B, ..p(Rw, B, A | (1 << 4), 1) };
    let mut s = base("last-edge-delete", &[0, 0, 1, 1, 1], A | C, vec![edge, del, p(Reader, A | B | C | D, 0, 0)]);
    s.edges = vec![(1, 0), (3, 2), (1, 2), (3, 0)];
    v.push(s);
    let mut s = base("last-late", &[0, 1], A | B, vec![p(Rw, 0, A | B, 0), p(Rw, B, A | B, 1)]);
    s.dups = 2;
    s.gcs = 2;
    s.lead_changes = 1;
    v.push(s);
    let mut s = base("last-follower", &[0, 1], A | B, vec![p(Rw, 0, A | B, 0), p(Rw, B, A | B, 1), p(FReader, A | B, 0, 0)]);
    s.followers = true;
    s.closes = 2;
    s.gcs = 1;
    v.push(s);
    // Large transactions meet small ones and each other.
    let mut s = base("large-overtake", &[0, 0, 0], A | B | C, vec![p(Rw, A, B | C, 0), p(One, B, A, 0), p(Reader, A | B | C, 0, 0)]);
    s.large = 1;
    s.lead_changes = 1;
    v.push(s);
    let mut s = base("large-skew", &[0, 1], A | B, vec![p(Rw, A | B, A, 0), p(Rw, A | B, B, 1), p(Reader, A | B, 0, 0)]);
    s.large = 0b11;
    v.push(s);
    for (name, large) in [("large-edge", 0b01), ("large-delete", 0b10), ("large-edge-delete", 0b11)] {
        let delete = Prog { dels: A, need_absent: B, ..p(if large == 0b01 { One } else { Rw }, B, A, 0) };
        let mut s = base(name, &[0, 0, 1, 1], A | C, vec![edge, delete]);
        s.edges = edges.clone();
        s.large = large;
        v.push(s);
    }
    let mut s = base("large-delete-1p", &[0, 0], A, vec![edge1, del2, p(Reader, A | B, 0, 0)]);
    s.edges = vec![(1, 0)];
    s.large = 0b10;
    v.push(s);
    let mut s = base("large-late", &[0, 0, 1], A | B | C, vec![p(Rw, 0, A | B | C, 0), p(Rw, B, B | C, 1)]);
    s.large = 1;
    s.dups = 2;
    s.gcs = 2;
    v.push(s);
    let mut s = base("large-follower", &[0, 0, 1], A | B | C, vec![p(Rw, 0, A | B | C, 0), p(FReader, A | B | C, 0, 0)]);
    s.large = 1;
    s.followers = true;
    s.closes = 2;
    s.gcs = 1;
    v.push(s.clone());
    s.name = "large-unchanged";
    s.progs[1].kind = Unchanged;
    s.closes = 0;
    v.push(s);
    // the present, at a timestamp that was not taken for it
    let mut s = base("unchanged", &[0, 1], A | B, vec![p(Rw, A, A | B, 0), p(One, 0, A, 0), p(Unchanged, A | B, 0, 0)]);
    s.followers = true;
    s.giveups = false;
    s.pushes = false;
    v.push(s);
    let mut s = base("unchanged-leader", &[0, 1], A | B, vec![p(Rw, A, A | B, 0), p(Unchanged, A | B, 0, 0)]);
    s.followers = true;
    s.lead_changes = 1;
    s.expires = 1;
    v.push(s);
    let del = Prog { dels: A, ..p(One, 0, A, 0) };
    let mut s = base("unchanged-gc", &[0, 1], A | B, vec![del, p(One, 0, B, 1), p(Unchanged, A | B, 0, 0)]);
    s.followers = true;
    s.vgcs = 1;
    v.push(s);
    let mut s = base("lease", &[0, 1], A | B, vec![p(Rw, A, A | B, 0), p(Unchanged, A | B, 0, 0)]);
    s.followers = true;
    s.leases = 2;
    s.lead_changes = 1;
    s.pushes = false;
    v.push(s);
    let mut s = base("lease-one-phase", &[0, 1], A | B, vec![p(One, 0, A, 0), p(One, 0, B, 1), p(Unchanged, A | B, 0, 0)]);
    s.followers = true;
    s.leases = 2;
    s.lead_changes = 1;
    s.giveups = false;
    v.push(s);
    // A statement reads followers at its own timestamp.
    let mut s = base("local", &[0, 1], A | B, vec![p(Rw, 0, A | B, 0), p(One, 0, B, 1), p(Local, A | B, 0, 0)]);
    s.followers = true;
    s.giveups = false;
    s.pushes = false;
    v.push(s);
    let mut s = base("local-leader", &[0, 1], A | B, vec![Prog { dels: B, ..p(Rw, A, A | B, 0) }, p(Local, A | B, 0, 0)]);
    s.followers = true;
    s.lead_changes = 1;
    s.gcs = 1;
    s.vgcs = 1;
    v.push(s.clone());
    s.name = "local-large";
    s.large = 1;
    v.push(s);
    // A read index comes with the latched keys. One writer takes one phase, and the other two.
    for (name, with_new_leader, reader) in [("latched", "latched-leader", Local), ("latched-unchanged", "latched-unchanged-leader", Unchanged)] {
        let mut s = base(name, &[0, 0, 1], A | B | C, vec![p(One, 0, A, 0), p(Rw, 0, B | C, 0), p(reader, B | C, 0, 0)]);
        s.followers = true;
        s.names_latched = true;
        s.giveups = false;
        s.pushes = false;
        v.push(s.clone());
        s.name = with_new_leader;
        s.progs = vec![p(One, 0, A, 0), p(reader, A | B, 0, 0)];
        s.lead_changes = 2;
        s.retries = 1;
        v.push(s);
    }
    // The keys A, B and C are the entries of one unique value. Two transactions claim it by a condition, and one by a read.
    let claim = Prog { absent: B | C, ..p(One, 0, A, 0) };
    let prepared_claim = Prog { absent: A | C, ..p(Rw, 0, B | D, 1) };
    let read_claim = Prog { need_absent: A | B, ..p(One, A | B, C, 0) };
    let mut s = base("claims", &[0, 0, 0, 1], 0, vec![claim, prepared_claim, read_claim]);
    s.stale_start = 0b11;
    s.lead_changes = 1;
    v.push(s);
    v.push(base("claims-delete", &[0, 0, 0, 1], C, vec![claim, prepared_claim, Prog { dels: C, ..p(One, C, C, 0) }]));
    // A unique lookup has found node A through the entry C, and is not refreshed. B and D are the fences of the two partitions.
    let found = Prog { implied: C, fence: B, ..p(One, A | C, 1 << 4, 0) };
    v.push(base("holder-changes", &[0, 0, 1, 1, 0], A | C, vec![found, p(Rw, A, A | C, 1), p(Rw, A, A | C, 0)]));
    // Only a writer that knows of the fence of a dropped constraint can give the value to another node.
    let duplicate = Prog { need_present: D, ..p(One, D, C, 1) };
    for (name, primary) in [("holder-drop-here", 0), ("holder-drop-there", 1)] {
        v.push(base(name, &[0, 0, 1, 1, 0], A | C, vec![found, p(Rw, 0, B | D, primary), duplicate]));
    }
    // TSO
    let mut s = base("tso-failover", &[0, 1], A | B, vec![p(Rw, A, A | B, 0), p(Rw, B, B | A, 1), p(Reader, A | B, 0, 0)]);
    s.tso_failover = 1;
    s.giveups = false;
    v.push(s);
    let mut s = base("tso-cache", &[0, 1], A | B, vec![p(Rw, 0, A | B, 0), p(Reader, A | B, 0, 0)]);
    s.node_cache = 1;
    v.push(s);
    let mut s = base("tso-cache-reader", &[0, 1], A | B, vec![p(Rw, 0, A | B, 0), p(Reader, A | B, 0, 0)]);
    s.node_cache = 2;
    v.push(s);
    // a client asks for a snapshot in the future
    let mut s = base("future", &[0, 1], A | B, vec![p(Rw, 0, A | B, 0), p(Reader, A | B, 0, 0)]);
    s.future_reader = 2;
    v.push(s);
    // collection of old versions
    let del = Prog { dels: A, ..p(One, A, A, 0) };
    let mut s = base("version-gc", &[0, 1], A | B, vec![p(Rw, A, A | B, 0), del, p(Reader, A | B, 0, 0)]);
    s.vgcs = 1;
    v.push(s);
    let mut s = base("version-gc-refresh", &[0, 1], A | B, vec![p(Rw, A, B, 1), del, p(Rw, B, A, 0)]);
    s.vgcs = 1;
    s.pushes = false;
    v.push(s);
    v
}

/// Larger mixes for random walks (and bounded search).
pub fn big() -> Vec<Scen> {
    let mut v = vec![];
    let edge = Prog { exists: A | C, guarded: A | C, ..p(Rw, 0, B | D, 0) };
    let del1 = Prog { dels: A, need_absent: B, ..p(One, B, A, 0) };
    let mut s = base(
        "mix-graph",
        &[0, 0, 1, 1],
        A | C,
        vec![edge, del1, Prog { dels: C, need_absent: D, ..p(Rw, D, C, 1) }, p(Reader, A | B | C | D, 0, 0)],
    );
    s.edges = vec![(1, 0), (3, 2), (1, 2), (3, 0)];
    s.lead_changes = 1;
    s.gcs = 2;
    s.dups = 1;
    s.retries = 1;
    v.push(s);
    let mut s = base(
        "mix-3p",
        &[0, 1, 2],
        A | B | C,
        vec![p(Rw, A | B, B | C, 1), p(Rw, C, A | C, 2), p(One, B, B, 1), p(Reader, A | B | C, 0, 0)],
    );
    s.lead_changes = 1;
    s.gcs = 2;
    s.dups = 1;
    s.retries = 1;
    s.tso_failover = 1;
    v.push(s);
    let mut s = base(
        "mix-follower",
        &[0, 1, 2],
        A | B | C,
        vec![p(Rw, A, B | C, 1), p(One, 0, A, 0), p(Rw, B, A | B, 0), p(FReader, A | B | C, 0, 0)],
    );
    s.followers = true;
    s.closes = 4;
    s.gcs = 2;
    s.dups = 1;
    s.retries = 1;
    s.lead_changes = 1;
    v.push(s);
    v
}

type Mut = (&'static str, fn(&mut Rules));
pub fn mutations() -> Vec<Mut> {
    vec![
        ("(a) no newer version on written keys", |r| r.a_write_version = false),
        ("(b) reads of a write partition checked in Prepare (guarded conditions lean on it)", |r| r.b_read_at_prepare = false),
        ("(c) no foreign intent on written keys", |r| r.c_write_intent = false),
        ("(d) conditions", |r| r.d_conditions = false),
        ("(d') condition refuses a falsifying foreign intent", |r| r.d_cond_intent = false),
        ("(d'') unguarded conditions are refreshed at commit_ts", |r| r.d_cond_refresh = false),
        ("commit_ts only after all Prepares", |r| r.ts_after_prepare = false),
        ("refresh of read-only partitions", |r| r.refresh_readonly = false),
        ("refresh of read-only keys on write partitions", |r| r.refresh_writeparts = false),
        ("refresh refuses foreign intents", |r| r.refresh_intents = false),
        ("refresh refuses foreign latches", |r| r.refresh_latches = false),
        ("refresh on the leader after a barrier", |r| r.refresh_barrier = false),
        ("range gaps validated (phantoms)", |r| r.validate_absent = false),
        ("rollback tombstone on push of an absent record", |r| r.tombstone = false),
        ("Commit needs a pending record", |r| r.commit_checks_record = false),
        ("no 'aborted' after Commit was sent unless the tombstone is written", |r| r.giveup_safe = false),
        ("record collected only after every intent is resolved", |r| r.gc_after_resolve = false),
        ("record floor refuses late Prepares", |r| r.gc_floor = false),
        ("'no record' is not 'aborted' on a lagging follower", |r| r.gone_is_final = true),
        ("readers resolve intents", |r| r.read_intents = false),
        ("read barrier", |r| r.read_barrier = false),
        ("readers wait for latches", |r| r.read_wait_latch = false),
        ("later latches are passed only at a snapshot that was issued before", |r| r.pass_at_snapshot = false),
        ("latch before commit_ts (one-phase)", |r| r.op_ts_after_latch = false),
        ("one-phase carries the leader epoch", |r| r.op_epoch = false),
        ("one-phase refuses commit_ts <= closed_ts", |r| r.op_closed = false),
        ("one-phase conditions: no version above commit_ts", |r| r.op_cond_ts = false),
        ("one-phase is idempotent by txn id", |r| r.op_dedupe = false),
        ("latch still held when a one-phase with remote reads is proposed", |r| r.op_latch_check = false),
        ("a refused one-phase leaves a tombstone", |r| r.op_fail_tombstone = false),
        ("closed_ts <= issued timestamps", |r| r.closed_past_only = false),
        ("follower waits for closed_ts >= S", |r| r.follower_closed = false),
        ("follower resolves intents", |r| r.follower_intents = false),
        ("readers only at issued timestamps", |r| r.reader_past_only = false),
        ("deposed TSO leader is fenced", |r| r.tso_fence = false),
        ("TSO window is in the log before use", |r| r.tso_persist = false),
        ("no node-local timestamp batches", |r| r.tso_no_cache = false),
        ("version-GC floor refuses older transactions", |r| r.vgc_check = false),
        ("large: the refresh refuses versions above commit_ts", |r| r.large_refresh_newest = false),
        ("large: reads at the primary are refreshed", |r| r.large_refresh_primary = false),
        ("large: conditions are checked after the intents", |r| r.large_conditions_last = false),
        ("unchanged: the newest version decides", |r| r.un_newest = false),
        ("unchanged: no intent is passed", |r| r.un_intents = false),
        ("unchanged: nothing is shown or told beside a latch", |r| r.un_latches = false),
        ("unchanged: a follower is as far as its leader was", |r| r.un_index = false),
        ("unchanged: no deletion above the snapshot was collected", |r| r.un_floor = false),
        ("local: the follower has applied the read index", |r| r.local_index = false),
        ("local: the read index waits for earlier latches", |r| r.local_latches = false),
        ("local: the read index is asked for after the timestamp", |r| r.local_after_ts = false),
        ("latched: the reader asks the leader for latched keys", |r| r.latched_tested = false),
        ("latched: the keys are copied before the index is read", |r| r.latched_first = false),
        ("holder: the commit checks the fence of the schema", |r| r.holder_fence = false),
        ("holder: the node's record is validated", |r| r.holder_record = false),
        ("lease: the follower is as far as its leader was", |r| r.lease_index = false),
        ("lease: a latch waits until it is back", |r| r.lease_latch = false),
        ("lease: a Prepare waits until it is back", |r| r.lease_prepare = false),
        ("lease: none beside a Prepare in the log", |r| r.lease_turns = false),
        ("lease: none beside a latch", |r| r.lease_free = false),
        ("lease: a late answer brings none back", |r| r.lease_void = false),
        ("lease: nobody else leads before it is over", |r| r.lease_promise = false),
    ]
}
fn mr(r: &mut Rules) {
    r.op1 = Op1::MaxRead;
    r.op_ts_after_latch = false;
    r.op_epoch = true;
}
/// mutations of the max_read variant of one-phase
pub fn mutations_maxread() -> Vec<Mut> {
    vec![
        ("max_read: leader refuses commit_ts <= max_read_ts", |r| {
            mr(r);
            r.op1 = Op1::Plain
        }),
        ("max_read: reads (and refreshes) raise max_read_ts", |r| {
            mr(r);
            r.read_bumps = false
        }),
        ("max_read: reads wait for proposals in the log", |r| {
            mr(r);
            r.read_wait_latch = false
        }),
        ("max_read: new leader starts from a fresh timestamp", |r| {
            mr(r);
            r.op_floor = false
        }),
        ("max_read: leader epoch", |r| {
            mr(r);
            r.op_epoch = false
        }),
        ("push_ts: Commit needs commit_ts >= min_commit_ts", |r| {
            r.push_ts = true;
            r.commit_checks_min = false
        }),
        ("one-phase: reads beside the writes are guarded", |r| r.op_local = false),
        ("last: the primary is asked after the last Prepare", |r| {
            r.last = true;
            r.last_waits = false
        }),
        ("last: push_ts: the one-phase part needs commit_ts >= min_commit_ts", |r| {
            r.last = true;
            r.push_ts = true;
            r.last_checks_min = false
        }),
        ("push_ts: a new commit_ts needs a new refresh", |r| {
            r.push_ts = true;
            r.re_refresh = false
        }),
    ]
}

fn line(sc: &Scen, rep: &bfs::Report) {
    let v = match &rep.bad {
        None if rep.full => "ok".to_string(),
        None => "ok up to the limit".to_string(),
        Some((w, tr)) => format!("VIOLATION after {} steps: {w}", tr.len()),
    };
    println!(
        "{:<22} states {:>9} transitions {:>10} depth {:>3} {:>6.1}s committed {:04b}{} {v}",
        sc.name,
        rep.states,
        rep.transitions,
        rep.depth,
        rep.secs,
        rep.committed,
        if rep.all_committed { " all" } else { "    " }
    );
    if rep.stuck > 0 {
        println!("{:<22} {} final states with an unfinished transaction", "", rep.stuck);
    }
}

/// Returns false if the protocol violates an invariant, or if a mutation is not detected.
pub fn cli(a: Vec<String>) -> bool {
    let mut passed = true;
    let cmd = a.first().map(String::as_str).unwrap_or("help");
    let filter = a.get(1).cloned().unwrap_or_default();
    let limit: usize = std::env::var("LIMIT").ok().and_then(|x| x.parse().ok()).unwrap_or(12_000_000);
    let variant = |name: &str| {
        let mut r = Rules::fixed();
        match name {
            "fixed" => {}
            "prepall" => r.prepare_readonly = true,
            "maxread" => mr(&mut r),
            "intentmin" => r.intent_min = true,
            "pushts" => r.push_ts = true,
            "last" => r.last = true,
            "lastopt" => {
                r.last = true;
                r.intent_min = true;
                r.push_ts = true;
            }
            "allopt" => {
                r.intent_min = true;
                r.push_ts = true;
            }
            "proposed" => r = Rules::proposed(),
            t => mutations().into_iter().chain(mutations_maxread()).find(|m| m.0.contains(t)).expect("variant").1(&mut r),
        }
        r
    };
    match cmd {
        "check" => {
            // check VARIANT [SCENARIO]
            let r = variant(&filter);
            let only = a.get(2).cloned().unwrap_or_default();
            let (mut st, mut tr, mut bad) = (0usize, 0u64, 0);
            for sc in scenarios() {
                if (!only.is_empty() && sc.name != only) || (r.op1 != Op1::Latch && sc.name.starts_with("one-remote")) {
                    continue;
                }
                let m = Model { sc: sc.clone(), r };
                let rep = bfs::run(&m, limit, u32::MAX);
                line(&sc, &rep);
                if let Some((_, t)) = &rep.bad {
                    bad += 1;
                    if !only.is_empty() || std::env::var("TRACE").is_ok() {
                        for l in t {
                            println!("      {l}");
                        }
                    }
                }
                st += rep.states;
                tr += rep.transitions;
            }
            println!("total states {st} transitions {tr} violations {bad}");
            passed = bad == 0 && st > 0;
        }
        "mutate" => {
            // every rule removed from the corrected protocol, one at a time
            let mut list = mutations();
            list.extend(mutations_maxread());
            for (name, f) in list {
                if !filter.is_empty() && !name.contains(&filter) {
                    continue;
                }
                let mut r = Rules::fixed();
                f(&mut r);
                let prefix = a.get(2).map_or("", String::as_str);
                let mut chosen = scenarios();
                // Only the variant with latches has remote reads.
                chosen.retain(|sc| sc.name.starts_with(prefix) && (r.op1 == Op1::Latch || !sc.name.starts_with("one-remote")));
                // Any counterexample will do, so the scenarios of the rule's own topic and the short searches come first.
                let topic = name.split(':').next().unwrap_or_default();
                let of_topic = chosen.iter().filter(|sc| sc.name.starts_with(topic)).map(|sc| (sc, 3_000_000));
                let others = [10_000, 100_000, 3_000_000].into_iter().flat_map(|most| chosen.iter().map(move |sc| (sc, most)));
                let mut states = 0;
                let found = of_topic.chain(others).find_map(|(sc, most)| {
                    let rep = bfs::run(&Model { sc: sc.clone(), r }, limit.min(most), u32::MAX);
                    states += rep.states;
                    rep.bad.map(|(w, t)| (sc.name, w, t))
                });
                match found {
                    Some((sc, w, t)) => {
                        println!("WITHOUT {name}: {w} [{sc}, {} steps]", t.len());
                        for l in t {
                            println!("      {l}");
                        }
                    }
                    None => {
                        println!("WITHOUT {name}: nothing found ({states} states)");
                        passed = false;
                    }
                }
            }
        }
        "ladder" => {
            // the proposal, repaired step by step
            let fixes: Vec<(&str, fn(&mut Rules))> = vec![
                ("rollback tombstone for an absent record (2PC and one-phase)", |r| r.tombstone = true),
                ("one-phase idempotent by txn id", |r| r.op_dedupe = true),
                ("no node-local timestamp batches", |r| r.tso_no_cache = true),
                ("one-phase: latch, then commit_ts, then propose; readers wait on latches", |r| r.op1 = Op1::Latch),
                ("refresh refuses foreign latches", |r| r.refresh_latches = true),
                ("one-phase carries the leader epoch", |r| r.op_epoch = true),
                ("refused one-phase leaves a tombstone", |r| r.op_fail_tombstone = true),
                ("condition refuses a falsifying intent", |r| r.d_cond_intent = true),
                ("unguarded conditions refreshed at commit_ts", |r| r.d_cond_refresh = true),
                ("one-phase condition: no version above commit_ts", |r| r.op_cond_ts = true),
                ("'no record' is not 'aborted' on a lagging follower", |r| r.gone_is_final = false),
                ("record floor refuses late Prepares", |r| r.gc_floor = true),
                ("version-GC floor", |r| r.vgc_check = true),
                ("no Prepare on partitions that are only read (saves Raft rounds)", |r| r.prepare_readonly = false),
            ];
            let mut r = Rules::proposed();
            for i in 0..=fixes.len() {
                let mut best: Option<(usize, &'static str, String, Vec<String>)> = None;
                let (mut states, mut nbad) = (0, 0);
                for sc in scenarios() {
                    if r.op1 != Op1::Latch && sc.name.starts_with("one-remote") {
                        continue;
                    }
                    let rep = bfs::run(&Model { sc: sc.clone(), r }, limit.min(3_000_000), best.as_ref().map_or(u32::MAX, |b| b.0 as u32));
                    states += rep.states;
                    if let Some((w, t)) = rep.bad {
                        nbad += 1;
                        if best.as_ref().map_or(true, |b| t.len() < b.0) {
                            best = Some((t.len(), sc.name, w, t));
                        }
                    }
                }
                match best {
                    Some((n, sc, w, t)) => {
                        println!("  at least {nbad} scenarios fail; shortest: {w} [{sc}, {n} steps]");
                        for l in t {
                            println!("        {l}");
                        }
                    }
                    None => println!("  no violation ({states} states)"),
                }
                if i < fixes.len() {
                    println!("FIX {}: {}", i + 1, fixes[i].0);
                    fixes[i].1(&mut r);
                }
            }
        }
        "walk" => {
            let secs: f64 = a.get(2).and_then(|x| x.parse().ok()).unwrap_or(30.0);
            let r = variant(&filter);
            for sc in big() {
                let m = Model { sc: sc.clone(), r };
                let (runs, steps, bad) = bfs::walk(&m, 0xC0FFEE, secs);
                println!("{:<14} walks {runs} steps {steps} {}", sc.name, if bad.is_some() { "VIOLATION" } else { "ok" });
                if let Some((w, t)) = bad {
                    passed = false;
                    println!("  {w}");
                    for l in t {
                        println!("      {l}");
                    }
                }
            }
        }
        "big" => {
            let r = variant(&filter);
            for sc in big() {
                let m = Model { sc: sc.clone(), r };
                let rep = bfs::run(&m, limit, u32::MAX);
                line(&sc, &rep);
                if let Some((_, t)) = &rep.bad {
                    passed = false;
                    for l in t {
                        println!("      {l}");
                    }
                }
            }
        }
        _ => println!("txmodel check VARIANT [SCENARIO] | mutate [TEXT] | walk VARIANT [SECS] | big VARIANT\nvariants: fixed prepall maxread intentmin pushts allopt proposed; LIMIT=n caps states"),
    }
    passed
}
