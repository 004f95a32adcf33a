//! State, rules, transition relation and invariants.
//!
//! Each partition is one linear log whose entries are applied atomically
//! (leadership is atomic); everything a leader does outside the log (reads,
//! latches, max_read) is a separate step. A coordinator crash is "no further
//! step of that coordinator": every invariant is checked in every state, and
//! pushers/resolvers may act in every state, so each crash point is covered.

pub const T: usize = 4; // transactions
pub const K: usize = 6; // keys
pub const P: usize = 3; // partitions

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Op1 {
    /// commit_ts taken by the coordinator, no leader check (as first proposed)
    Plain,
    /// same, but the leader refuses commit_ts <= max_read_ts (volatile)
    MaxRead,
    /// leader latches the written keys, then takes commit_ts, then proposes
    Latch,
}

#[derive(Clone, Copy, Debug)]
pub struct Rules {
    // Prepare
    pub a_write_version: bool,
    pub b_read_at_prepare: bool,
    pub c_write_intent: bool,
    pub d_conditions: bool,
    pub d_cond_intent: bool,
    pub d_cond_refresh: bool,
    pub ts_after_prepare: bool,
    pub prepare_readonly: bool, // Prepare also goes to partitions only read
    // refresh
    pub refresh_readonly: bool,
    pub refresh_writeparts: bool,
    pub refresh_intents: bool,
    pub refresh_latches: bool,
    pub refresh_barrier: bool,
    pub validate_absent: bool, // ranges: gaps are validated too
    // records
    pub tombstone: bool,
    pub commit_checks_record: bool,
    pub giveup_safe: bool,
    pub gc_after_resolve: bool,
    pub gc_floor: bool,     // a collected record refuses late Prepares
    pub gone_is_final: bool, // follower may trust "no record" (wrong)
    pub push_ts: bool,
    pub commit_checks_min: bool,
    pub re_refresh: bool, // a new commit_ts needs a new refresh
    // reads
    pub read_intents: bool,
    pub read_barrier: bool,
    pub read_wait_latch: bool, // waits for latches / proposals in the log
    /// A reader passes later latches only if its snapshot does not depend on when it reads.
    pub pass_at_snapshot: bool,
    pub read_bumps: bool,
    pub intent_min: bool, // intents carry min_commit_ts = max_read+1
    pub reader_past_only: bool, // S <= issued timestamps
    // one phase
    pub op1: Op1,
    pub op_ts_after_latch: bool,
    pub op_epoch: bool,
    pub op_floor: bool, // new leader takes max_read from the TSO
    pub op_closed: bool,
    pub op_cond_ts: bool,
    pub op_dedupe: bool,
    pub op_fail_tombstone: bool,
    pub op_latch_check: bool, // remote-read one-phase: latch still held when proposed
    // closed timestamps
    pub closed_past_only: bool,
    pub follower_closed: bool,
    pub follower_intents: bool,
    // TSO
    pub tso_fence: bool,   // deposed TSO leader cannot answer
    pub tso_persist: bool, // new TSO leader starts above the old window
    pub tso_no_cache: bool, // nodes never use timestamps fetched before the request
    // MVCC garbage collection
    pub vgc_check: bool,
    /// no transaction latches what a one-phase transaction reads or requires beside its writes, while it holds latches
    pub op_local: bool,
    // last participant: the primary gets no Prepare; it commits in one phase when all others are prepared
    pub last: bool,
    pub last_waits: bool, // the primary is asked only after the last Prepare
    pub last_checks_min: bool, // the one-phase part obeys min_commit_ts pushed by readers
    // A large transaction stages all its writes in pieces, at the primary too. Its reads are checked outside the log.
    pub large_refresh_newest: bool,  // its refresh also refuses versions above commit_ts
    pub large_refresh_primary: bool, // its reads at the primary are refreshed too
    pub large_conditions_last: bool, // its conditions are checked after its intents are in place
    // unchanged reads: at a known timestamp, valid if nothing that is read was committed above it
    pub un_newest: bool,  // the newest version of each key decides, not the one at the snapshot
    pub un_intents: bool, // no intent is passed
    pub un_latches: bool, // a leader shows nothing under an earlier latch, and tells no index while it holds any
    pub un_index: bool,   // a follower must have applied what its leader had, when asked after the query began
    pub un_floor: bool,   // deletions above the snapshot are still there
    // A statement reads a follower at its own timestamp.
    pub local_index: bool,    // the follower has applied the read index
    pub local_latches: bool,  // the leader gives the index only after the earlier latches are gone
    pub local_after_ts: bool, // the index is asked for after the timestamp was issued
    // A read index comes with the keys that are latched, and does not wait for them.
    pub latched_tested: bool, // the reader asks the leader for these keys
    pub latched_first: bool,  // the leader copies the keys before it reads its index
    // read leases: a follower shows the present without asking
    pub lease_index: bool,   // only once it has applied what its leader had
    pub lease_latch: bool,   // a latch waits until leases are back
    pub lease_prepare: bool, // and so does a Prepare
    pub lease_turns: bool,   // none is given while a Prepare is under way in the log
    pub lease_free: bool,    // nor while a latch is held
    pub lease_void: bool,    // one that was given up does not come back by a late answer
    pub lease_promise: bool, // nobody else leads before it is over
    pub holder_fence: bool,  // a commit that does not refresh a unique lookup checks the fence
    pub holder_record: bool, // such a commit has the holder's record among its reads
}

impl Rules {
    /// The corrected protocol.
    pub fn fixed() -> Rules {
        Rules {
            a_write_version: true,
            b_read_at_prepare: true,
            c_write_intent: true,
            d_conditions: true,
            d_cond_intent: true,
            d_cond_refresh: true,
            ts_after_prepare: true,
            prepare_readonly: false,
            refresh_readonly: true,
            refresh_writeparts: true,
            refresh_intents: true,
            refresh_latches: true,
            refresh_barrier: true,
            validate_absent: true,
            tombstone: true,
            commit_checks_record: true,
            giveup_safe: true,
            gc_after_resolve: true,
            gc_floor: true,
            gone_is_final: false,
            push_ts: false,
            commit_checks_min: true,
            re_refresh: true,
            read_intents: true,
            read_barrier: true,
            read_wait_latch: true,
            pass_at_snapshot: true,
            read_bumps: true,
            intent_min: false,
            reader_past_only: true,
            op1: Op1::Latch,
            op_ts_after_latch: true,
            op_epoch: true,
            op_floor: true,
            op_closed: true,
            op_cond_ts: true,
            op_dedupe: true,
            op_fail_tombstone: true,
            op_latch_check: true,
            closed_past_only: true,
            follower_closed: true,
            follower_intents: true,
            tso_fence: true,
            tso_persist: true,
            tso_no_cache: true,
            vgc_check: true,
            op_local: true,
            last: std::env::var("LAST").is_ok(),
            last_waits: true,
            last_checks_min: true,
            large_refresh_newest: true,
            large_refresh_primary: true,
            large_conditions_last: true,
            un_newest: true,
            un_intents: true,
            un_latches: true,
            un_index: true,
            un_floor: true,
            local_index: true,
            local_latches: true,
            local_after_ts: true,
            latched_tested: true,
            latched_first: true,
            lease_index: true,
            lease_latch: true,
            lease_prepare: true,
            lease_turns: true,
            lease_free: true,
            lease_void: true,
            lease_promise: true,
            holder_fence: true,
            holder_record: true,
        }
    }
    /// The protocol as it was proposed (the silent points read charitably,
    /// except those that the proposal states).
    pub fn proposed() -> Rules {
        let mut r = Rules::fixed();
        r.b_read_at_prepare = true;
        r.prepare_readonly = true;
        r.d_cond_intent = false; // "against the latest committed version"
        r.d_cond_refresh = false;
        r.op1 = Op1::Plain; // commit_ts before the proposal
        r.refresh_latches = false;
        r.op_epoch = false;
        r.op_cond_ts = false;
        r.op_dedupe = false;
        r.op_fail_tombstone = false;
        r.tombstone = false;
        r.gc_floor = false;
        r.gone_is_final = true;
        r.tso_no_cache = false; // "batched"
        r.vgc_check = false;
        r
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Kind {
    Rw,
    One,
    Reader,
    FReader,
    /// one request to one partition, no timestamp: newest committed state
    Now,
    /// the present, read at any issued timestamp, as long as nothing that is read has changed since; from leaders and followers
    Unchanged,
    /// The newest version of one key. Its snapshot is that of the version, or the newest timestamp issued before it began.
    Newest,
    /// It takes a timestamp, and reads each partition at its leader or at a follower that has applied a read index.
    Local,
}

#[derive(Clone, Copy, Debug)]
pub struct Prog {
    pub kind: Kind,
    pub reads: u8,
    pub writes: u8,
    pub dels: u8,
    pub exists: u8,
    pub absent: u8,
    pub guarded: u8, // conditions that are not refreshed
    pub need_absent: u8, // keys the application must have read as absent (plain delete), else it writes nothing
    pub need_present: u8, // keys the application must have read as present, else it writes nothing
    pub implied: u8, // reads of unique entries that are not validated
    pub fence: u8, // the absent key that only orders the commit in its partition's log
    pub primary: u8,
}

#[derive(Clone, Debug)]
pub struct Scen {
    pub name: &'static str,
    pub nk: usize,
    pub np: usize,
    pub part: [u8; K],
    pub init: u8, // keys present at timestamp 0
    pub progs: Vec<Prog>,
    pub edges: Vec<(u8, u8)>, // edge key, node key
    pub lead_changes: u8,
    pub closes: u8,
    pub gcs: u8,
    pub dups: u8,
    pub retries: u8,
    pub followers: bool,
    pub names_latched: bool, // read indexes come with the latched keys
    pub pushes: bool,
    pub giveups: bool,
    pub tso_failover: u8,
    pub tso_window: u8,
    pub node_cache: u8, // mask of txns whose node holds a cached batch
    pub vgcs: u8,
    pub future_reader: u8, // mask: readers that ask for S in the future
    pub expires: u8, // latch expiries
    pub leases: u8,  // read leases that leaders give
    pub large: u8,   // mask: transactions that commit in pieces of one key each
    pub stale_start: u8, // mask: write-only txns that use an old issued timestamp (1) as start_ts
}

#[repr(C)]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Kv {
    pub ver: [[u8; T]; K], // commit_ts of the version of key k written by txn t
    pub intent: [u8; K],   // t+1
    pub imin: [u8; K],
    pub purged: u8,
}

#[repr(C)]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Tx {
    pub ph: u8,
    pub start: u8,
    pub cts: u8,
    pub rdone: u8, // partitions read
    pub obs: [u8; K],
    pub earlier: u8,     // transactions that have held their latches since this one began to read
    pub seen: u8,        // blocking txns the reader has met
    pub known: [u8; T],  // 0 unknown 1 committed 2 aborted 3 gone 4 pushed above S
    pub pstat: [u8; P],  // 0 none 1 in flight 2 ok 3 failed
    pub pdup: u8,        // partitions where the Prepare may be delivered again
    pub staged: u8,      // keys whose pieces were acknowledged
    pub rok: u8,         // partitions refreshed at cts
    pub cmsg: u8,        // Commit message: 0 none 1 in flight 2 delivered
    pub cmsg_ts: u8,
    pub stamp: u8,
    pub g_on: u8, // ghost attempt of a one-phase commit
    pub g_ts: u8,
    pub g_stamp: u8,
    pub done: u8, // truth: commit_ts at the commit point
    pub view: [u8; P], // unchanged reads: entries in the view that was read, and one more; PRESENT
    pub told: [u8; P], // entries that the leader had when it was asked, and one more
    pub copied: u8,    // partitions whose leaders have copied their latched keys for this reader
    pub latched: u8,   // the keys in these copies
}

#[repr(C)]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct St {
    pub tso: u8,
    pub tso_old: u8, // deposed TSO leader: next value, 0 = none
    pub tso_old_end: u8,
    pub kv: Kv,
    pub fkv: Kv,
    pub fclosed: [u8; P],
    pub closed: [u8; P],
    pub epoch: [u8; P],
    pub maxread: [u8; P],
    pub vgc: [u8; P],
    pub latch: [u8; K],
    pub rec: [u8; T], // 0 none 1 pending 2 committed 3 aborted 4 gone
    pub rec_ts: [u8; T],
    pub rec_min: [u8; T],
    pub tx: [Tx; T],
    pub b_lead: u8,
    pub b_close: u8,
    pub b_gc: u8,
    pub b_dup: u8,
    pub b_retry: u8,
    pub b_tso: u8,
    pub b_vgc: u8,
    pub b_exp: u8,
    // unchanged reads only: entries of each log
    pub entries: [u8; P],
    pub fentries: [u8; P],
    pub fvgc: [u8; P],
    // read leases: as the leader sees it; its answer on the way; as the follower holds it (entries, and one more)
    pub lease: [u8; P],
    pub lease_sent: [u8; P],
    pub lease_held: [u8; P],
    pub b_lease: u8,
    pub err: u8,
}

impl St {
    pub fn bytes(&self) -> &[u8] {
        // all fields are u8: no padding
        unsafe { std::slice::from_raw_parts(self as *const St as *const u8, std::mem::size_of::<St>()) }
    }
}

pub const NONE: u8 = 0;
pub const PEND: u8 = 1;
pub const COMM: u8 = 2;
pub const ABRT: u8 = 3;
pub const GONE: u8 = 4;

pub const IDLE: u8 = 0;
pub const READ: u8 = 2;
pub const PREP: u8 = 3;
pub const REFR: u8 = 5;
pub const COMMIT: u8 = 6;
pub const ACKC: u8 = 8;
pub const ACKA: u8 = 9;
pub const O_SENT: u8 = 20;
pub const O_LATCHED: u8 = 21;
pub const O_TS: u8 = 22;
pub const O_LOG: u8 = 24;

const PROPOSED: u8 = 4; // pstat: the Prepare is in the log, and not applied
const PRESENT: u8 = 255;

pub const ERR_RT: u8 = 1;
pub const ERR_TWICE: u8 = 2;

const ABSENT: u8 = 0xE;

macro_rules! kinds { ($($n:ident = $v:expr),* $(,)?) => {
    $(pub const $n: u16 = $v;)*
    pub fn kind_name(k: u16) -> &'static str { match k { $($v => stringify!($n),)* _ => "?" } }
}}
kinds! {
    BEGIN = 1, READP = 2, PEEK = 3, STATUS = 4, PREPARE = 5, PREPARE_DUP = 6, GET_TS = 7, REFRESH = 8,
    SEND_COMMIT = 9, COMMIT_AT_PRIMARY = 10, ACK = 11, GIVE_UP = 12, PUSH = 13, RESOLVE = 14, GC_RECORD = 15,
    LATCH = 16, OP_TS = 17, OP_APPEND = 18, OP_APPLY = 19, OP_APPLY_OLD_ATTEMPT = 20, OP_RETRY = 21,
    LEADER_CHANGE = 22, CLOSE_TS = 23, FOLLOWER_SYNC = 24, TSO_FAILOVER = 25, BEGIN_OLD_TSO = 26,
    GET_TS_OLD_TSO = 27, VERSION_GC = 28, PUSH_TS = 29, READ_STALE = 30, REFRESH_STALE = 31,
    LATCH_EXPIRES = 32, ASK_LAST = 33,
    READ_FOLLOWER = 34, ASK_INDEX = 35, PROPOSE = 36, GIVE_LEASE = 37, TAKE_LEASE = 38, END_LEASE = 39,
    STAGE = 40, STAGE_DUP = 41, STAGE_CONDITIONS = 42, RESOLVE_PIECE = 43, COPY_LATCHED = 44,
}
pub fn act(k: u16, a: usize, b: usize) -> u16 {
    (k << 8) | ((a as u16) << 4) | b as u16
}

pub struct Model {
    pub sc: Scen,
    pub r: Rules,
}

impl Model {
    pub fn n(&self) -> usize {
        self.sc.progs.len()
    }
    pub fn pmask(&self, p: usize) -> u8 {
        let mut m = 0;
        for k in 0..self.sc.nk {
            if self.sc.part[k] as usize == p {
                m |= 1 << k;
            }
        }
        m
    }
    pub fn parts_of(&self, mask: u8) -> u8 {
        let mut m = 0;
        for k in 0..self.sc.nk {
            if mask >> k & 1 == 1 {
                m |= 1 << self.sc.part[k];
            }
        }
        m
    }
    /// t writes on several partitions, and its primary takes part last
    fn last(&self, t: usize) -> bool {
        let pr = &self.sc.progs[t];
        let wp = self.parts_of(pr.writes);
        self.is_large(t) || (self.r.last && pr.kind == Kind::Rw && wp >> pr.primary & 1 == 1 && wp.count_ones() > 1)
    }
    fn is_large(&self, t: usize) -> bool {
        self.sc.large >> t & 1 == 1 && self.r.op1 == Op1::Latch
    }
    /// Returns the keys that the commit entry of t checks and writes. That of a large transaction only records the outcome.
    fn entry_keys(&self, t: usize) -> u8 {
        if self.is_large(t) { 0 } else { self.pmask(self.sc.progs[t].primary as usize) }
    }
    /// Adds the steps that stage the pieces of a large transaction. Each may arrive late, or twice.
    fn next_pieces(&self, s: &St, t: usize, p: usize, out: &mut Vec<(u16, St)>) {
        let x = &s.tx[t];
        let writes = self.sc.progs[t].writes & self.pmask(p);
        for k in self.keys(writes).filter(|_| x.pstat[p] != 0) {
            let is_repeated = x.staged >> k & 1 == 1;
            let is_refused = s.vgc[p] > x.start || self.newer(&s.kv, k, x.start, 255) || s.kv.intent[k] != 0;
            if is_refused || (is_repeated && s.b_dup == 0) {
                continue;
            }
            let mut z = *s;
            z.b_dup -= u8::from(is_repeated);
            z.tx[t].staged |= 1 << k;
            z.kv.intent[k] = t as u8 + 1;
            z.kv.imin[k] = if self.r.intent_min { s.maxread[p] + 1 } else { 0 };
            out.push((act(if is_repeated { STAGE_DUP } else { STAGE }, t, k), z));
        }
        let is_due = writes & !x.staged == 0 || !self.r.large_conditions_last;
        if x.pstat[p] == 1 && is_due && self.conds(s, t, self.pmask(p), 0) {
            let mut z = *s;
            z.tx[t].pstat[p] = 2;
            out.push((act(STAGE_CONDITIONS, t, p), z));
        }
    }
    /// keys that are written in one phase, at the primary
    fn own(&self, t: usize) -> u8 {
        self.sc.progs[t].writes & self.entry_keys(t)
    }
    /// what a one-phase transaction reads or requires at its partition, beside its writes and what is guarded anyway
    fn guards(&self, s: &St, t: usize) -> u8 {
        let pr = &self.sc.progs[t];
        if !self.r.op_local {
            return 0;
        }
        (self.vreads(s, t) | ((pr.exists | pr.absent) & !pr.guarded)) & !pr.writes & self.entry_keys(t)
    }
    /// t may take its latches: none of them, and nothing it guards, is latched by another, and no other guards what it writes
    fn can_latch(&self, s: &St, t: usize) -> bool {
        let own = self.own(t);
        let guarded = (0..self.n())
            .filter(|&o| o != t && s.latch.contains(&(o as u8 + 1)))
            .any(|o| self.guards(s, o) & own != 0);
        !guarded && self.keys(own | self.guards(s, t)).all(|k| self.foreign_latch(s, k, t).is_none())
    }
    fn keys(&self, mask: u8) -> impl Iterator<Item = usize> {
        let nk = self.sc.nk;
        (0..nk).filter(move |k| mask >> k & 1 == 1)
    }
    pub fn init(&self) -> St {
        let mut s = St { tso: 1, ..Default::default() };
        // every node with a cached batch holds timestamps 1..=4
        if self.sc.node_cache != 0 && !self.r.tso_no_cache {
            s.tso = 5;
        }
        if self.sc.stale_start != 0 {
            s.tso = 2;
        }
        s.b_lead = self.sc.lead_changes;
        s.b_close = self.sc.closes;
        s.b_gc = self.sc.gcs;
        s.b_dup = self.sc.dups;
        s.b_retry = self.sc.retries;
        s.b_tso = self.sc.tso_failover;
        s.b_vgc = self.sc.vgcs;
        s.b_exp = self.sc.expires;
        s.b_lease = self.sc.leases;
        s
    }
    fn is_del(&self, t: usize, k: usize) -> bool {
        self.sc.progs[t].dels >> k & 1 == 1
    }
    /// latest version of k in kv with ts <= lim: (ts, writer or T for initial)
    fn latest(&self, kv: &Kv, k: usize, lim: u8) -> (u8, usize) {
        let mut best = (0, T);
        for t in 0..self.n() {
            let v = kv.ver[k][t];
            if v != 0 && v <= lim && v > best.0 {
                best = (v, t);
            }
        }
        best
    }
    fn value(&self, kv: &Kv, k: usize, w: usize) -> u8 {
        if w == T {
            if self.sc.init >> k & 1 == 1 && kv.purged >> k & 1 == 0 {
                1
            } else {
                ABSENT
            }
        } else if self.is_del(w, k) {
            ABSENT
        } else {
            w as u8 + 2
        }
    }
    fn newer(&self, kv: &Kv, k: usize, lo: u8, hi: u8) -> bool {
        (0..self.n()).any(|t| kv.ver[k][t] > lo && kv.ver[k][t] <= hi)
    }
    fn foreign(&self, kv: &Kv, k: usize, t: usize) -> Option<usize> {
        let i = kv.intent[k];
        if i != 0 && i as usize - 1 != t {
            Some(i as usize - 1)
        } else {
            None
        }
    }
    fn foreign_latch(&self, s: &St, k: usize, t: usize) -> Option<usize> {
        let i = s.latch[k];
        if i != 0 && i as usize - 1 != t {
            Some(i as usize - 1)
        } else {
            None
        }
    }
    /// Whether the reader t has to wait for a latch on one of the keys m.
    fn waits_for_latch(&self, s: &St, t: usize, m: u8) -> bool {
        let waits_for_all = self.sc.progs[t].kind == Kind::Now && self.r.pass_at_snapshot;
        let mut holders = self.keys(m).filter_map(|k| self.foreign_latch(s, k, t));
        holders.any(|o| waits_for_all || s.tx[t].earlier >> o & 1 == 1)
    }
    /// Keeps `earlier` up to date in the successors of s.
    ///
    /// A read arrives at a leader at some time after its transaction began. The model takes the earliest such time, at which
    /// the reader waits for the fewest latches, so it covers every later arrival too.
    fn note_earlier_latches(&self, s: &St, out: &mut [(u16, St)]) {
        for (_, z) in out {
            for t in 0..self.n() {
                let holders = self.keys(self.sc.progs[t].reads).filter_map(|k| self.foreign_latch(z, k, t));
                let held = holders.fold(0, |mask, o| mask | 1 << o);
                z.tx[t].earlier = match (s.tx[t].ph, z.tx[t].ph) {
                    (IDLE, READ) => held,
                    (READ, READ) => held & s.tx[t].earlier,
                    _ => 0,
                };
            }
        }
    }
    /// Ok(value) or Err(blocking txn)
    fn eval(&self, s: &St, kv: &Kv, t: usize, k: usize, snap: u8, follower: bool) -> Result<u8, usize> {
        let use_intents = if follower { self.r.follower_intents } else { self.r.read_intents };
        if use_intents {
            if let Some(o) = self.foreign(kv, k, t) {
                let possible = s.tx[o].start < snap && (!self.r.intent_min || kv.imin[k] <= snap);
                if possible {
                    match s.tx[t].known[o] {
                        0 => return Err(o),
                        1 => {
                            if s.tx[o].done <= snap && s.tx[o].done != 0 {
                                return Ok(if self.is_del(o, k) { ABSENT } else { o as u8 + 2 });
                            }
                        }
                        3 if follower && !self.r.gone_is_final => return Err(o), // must go to the leader
                        _ => {}
                    }
                }
            }
        }
        let (_, w) = self.latest(kv, k, snap);
        Ok(self.value(kv, k, w))
    }
    fn falsifies(&self, o: usize, k: usize, exists: bool) -> bool {
        // would o's write of k make the condition false?
        self.sc.progs[o].writes >> k & 1 == 1 && (self.is_del(o, k) == exists)
    }
    fn cond_val(&self, kv: &Kv, k: usize, lim: u8, exists: bool) -> bool {
        let (_, w) = self.latest(kv, k, lim);
        (self.value(kv, k, w) != ABSENT) == exists
    }
    /// conditions of t on partition keys m, against the latest committed version
    fn conds(&self, s: &St, t: usize, m: u8, cts: u8) -> bool {
        let pr = &self.sc.progs[t];
        let fence = if self.r.holder_fence { pr.fence } else { 0 };
        for (mask, ex) in [(pr.exists, true), (pr.absent | fence, false)] {
            for k in self.keys(mask & m) {
                if !self.cond_val(&s.kv, k, 255, ex) {
                    return false;
                }
                if self.r.d_cond_intent {
                    if let Some(o) = self.foreign(&s.kv, k, t) {
                        if self.falsifies(o, k, ex) {
                            return false;
                        }
                    }
                }
                if cts != 0 && self.r.op_cond_ts && self.newer(&s.kv, k, cts, 254) {
                    return false;
                }
            }
        }
        true
    }
    /// read keys that have to be validated
    fn vreads(&self, s: &St, t: usize) -> u8 {
        let pr = &self.sc.progs[t];
        let mut m = pr.reads & !pr.writes & !pr.implied;
        if pr.implied != 0 && !self.r.holder_record {
            m = 0;
        }
        if !self.r.validate_absent {
            for k in self.keys(m) {
                if s.tx[t].obs[k] == ABSENT {
                    m &= !(1 << k);
                }
            }
        }
        m
    }
    fn refresh_keys(&self, s: &St, t: usize, p: usize) -> (u8, u8) {
        let pr = &self.sc.progs[t];
        let wp = self.parts_of(pr.writes);
        let pm = self.pmask(p);
        let on = if wp >> p & 1 == 1 { self.r.refresh_writeparts } else { self.r.refresh_readonly };
        let reads = if on { self.vreads(s, t) & pm } else { 0 };
        let conds = if self.r.d_cond_refresh { (pr.exists | pr.absent) & !pr.guarded & !pr.writes & pm } else { 0 };
        (reads, conds)
    }
    fn refresh_parts(&self, s: &St, t: usize) -> u8 {
        (0..self.sc.np).filter(|&p| self.refresh_keys(s, t, p) != (0, 0)).fold(0, |a, p| a | 1 << p)
    }
    fn refresh_ok(&self, s: &St, kv: &Kv, t: usize, p: usize) -> bool {
        let (rk, ck) = self.refresh_keys(s, t, p);
        let (st, c) = (s.tx[t].start, s.tx[t].cts);
        if self.r.vgc_check && s.vgc[p] > st {
            return false;
        }
        for k in self.keys(rk) {
            let until = if self.is_large(t) && self.r.large_refresh_newest { 255 } else { c };
            if self.newer(kv, k, st, until) {
                return false;
            }
            if self.r.refresh_intents && self.foreign(kv, k, t).is_some() {
                return false;
            }
            if self.r.refresh_latches && self.foreign_latch(s, k, t).is_some() {
                return false;
            }
        }
        let pr = &self.sc.progs[t];
        for (mask, ex) in [(pr.exists, true), (pr.absent, false)] {
            for k in self.keys(mask & ck) {
                if !self.cond_val(kv, k, c, ex) {
                    return false;
                }
                for o in [self.foreign(kv, k, t), self.foreign_latch(s, k, t)].into_iter().flatten() {
                    if self.falsifies(o, k, ex) {
                        return false;
                    }
                }
            }
        }
        true
    }
    fn tso_get(&self, s: &mut St, t: usize, begin: bool) -> u8 {
        if self.sc.node_cache >> t & 1 == 1 && !self.r.tso_no_cache {
            // cached batch 1..=4 of this node (one txn per node): start then commit
            return if begin { 1 } else { 2 };
        }
        let v = s.tso;
        s.tso += 1;
        v
    }
    fn finish_reads(&self, s: &mut St, t: usize) {
        let pr = &self.sc.progs[t];
        let need = self.parts_of(pr.reads);
        if s.tx[t].rdone != need {
            return;
        }
        // forget what is only needed while reading
        s.tx[t].seen = 0;
        s.tx[t].told = [0; P];
        s.tx[t].copied = 0;
        s.tx[t].latched = 0;
        s.tx[t].known = [0; T];
        let is_absent = |k: usize| s.tx[t].obs[k] == ABSENT;
        if !self.keys(pr.need_absent).all(is_absent) || self.keys(pr.need_present).any(is_absent) {
            s.tx[t].ph = ACKA;
            return;
        }
        match pr.kind {
            Kind::Reader | Kind::FReader | Kind::Now | Kind::Unchanged | Kind::Newest | Kind::Local => s.tx[t].ph = ACKC,
            Kind::One => s.tx[t].ph = O_SENT,
            Kind::Rw => {
                let mut ps = self.parts_of(pr.writes);
                if self.r.prepare_readonly {
                    ps |= need;
                }
                if self.last(t) && !self.is_large(t) {
                    ps &= !(1 << pr.primary);
                }
                for p in 0..self.sc.np {
                    if ps >> p & 1 == 1 {
                        s.tx[t].pstat[p] = 1;
                    }
                }
                s.tx[t].ph = PREP;
            }
        }
    }
    /// a one-phase proposal with commit_ts <= lim is in the leader's log
    fn in_log(&self, s: &St, p: usize, lim: u8) -> bool {
        (0..self.n()).any(|o| {
            let x = &s.tx[o];
            let live = |stamp: u8| stamp == s.epoch[p]; // an older one sits in a deposed leader's queue
            self.sc.progs[o].primary as usize == p
                && ((x.ph == O_LOG && x.cts <= lim && live(x.stamp)) || (x.g_on == 1 && x.g_ts <= lim && live(x.g_stamp)))
        })
    }
    /// the proposal is out of the coordinator's hands
    fn queued(&self, x: &Tx) -> bool {
        x.ph == O_LOG || (x.ph == O_TS && self.r.op1 == Op1::Plain)
    }
    fn abort_record(&self, s: &mut St, t: usize) {
        s.rec[t] = ABRT;
        let pm = self.entry_keys(t);
        for k in self.keys(pm) {
            if s.kv.intent[k] == t as u8 + 1 {
                s.kv.intent[k] = 0;
                s.kv.imin[k] = 0;
            }
        }
    }
    fn write_versions(&self, s: &mut St, t: usize, m: u8, c: u8) {
        for k in self.keys(self.sc.progs[t].writes & m) {
            if s.kv.intent[k] == t as u8 + 1 {
                s.kv.intent[k] = 0;
                s.kv.imin[k] = 0;
            } else if self.sc.progs[t].kind == Kind::Rw {
                continue; // no intent: nothing to turn into a version
            }
            s.kv.ver[k][t] = c;
        }
    }
    fn prepare(&self, s: &mut St, t: usize, p: usize) -> u8 {
        let pr = &self.sc.progs[t];
        let pm = self.pmask(p);
        let st = s.tx[t].start;
        let w = pr.writes & pm;
        let prim = pr.primary as usize == p;
        if prim && (s.rec[t] == ABRT || s.rec[t] == GONE) {
            return 3;
        }
        if w != 0 && self.keys(w).all(|k| s.kv.intent[k] == t as u8 + 1) {
            return 2; // duplicate
        }
        if self.r.vgc_check && s.vgc[p] > st {
            return 3;
        }
        for k in self.keys(w) {
            if self.r.a_write_version && self.newer(&s.kv, k, st, 255) {
                return 3;
            }
            if self.foreign(&s.kv, k, t).is_some() {
                if self.r.c_write_intent {
                    return 3;
                }
            }
        }
        if self.r.b_read_at_prepare {
            for k in self.keys(self.vreads(s, t) & pm) {
                if self.newer(&s.kv, k, st, 255) || self.foreign(&s.kv, k, t).is_some() {
                    return 3;
                }
            }
        }
        if self.r.d_conditions && !self.conds(s, t, pm, 0) {
            return 3;
        }
        for k in self.keys(w) {
            s.kv.intent[k] = t as u8 + 1;
            s.kv.imin[k] = if self.r.intent_min { s.maxread[p] + 1 } else { 0 };
        }
        if prim && s.rec[t] == NONE {
            s.rec[t] = PEND;
        }
        2
    }
    fn truth_commit(&self, s: &mut St, t: usize, c: u8) {
        if s.tx[t].done != 0 && s.tx[t].done != c {
            s.err = ERR_TWICE;
        }
        s.tx[t].done = c;
    }
    /// CommitOnePhase applied. `old` = the earlier attempt of a retried request
    fn op_apply(&self, s: &mut St, t: usize, old: bool) {
        let pr = self.sc.progs[t];
        let p = pr.primary as usize;
        let pm = self.entry_keys(t);
        let (c, stamp) = if old { (s.tx[t].g_ts, s.tx[t].g_stamp) } else { (s.tx[t].cts, s.tx[t].stamp) };
        // 0 retry, 1 committed, 2 refused for good
        let res = if (self.r.op_dedupe || self.r.tombstone) && (s.rec[t] == ABRT || s.rec[t] == GONE) {
            2
        } else if self.r.op_dedupe && s.rec[t] == COMM {
            1
        } else if self.r.op_epoch && stamp != s.epoch[p] {
            0
        } else if self.r.op_closed && c <= s.closed[p] {
            0
        } else if self.last(t) && self.r.last_checks_min && c < s.rec_min[t] {
            0
        } else {
            let st = s.tx[t].start;
            let mut ok = !(self.r.vgc_check && s.vgc[p] > st);
            for k in self.keys(pr.writes & pm) {
                ok &= !(self.r.a_write_version && self.newer(&s.kv, k, st, 255));
                ok &= !(self.r.c_write_intent && self.foreign(&s.kv, k, t).is_some());
            }
            for k in self.keys(self.vreads(s, t) & pm) {
                ok &= !self.newer(&s.kv, k, st, 255) && self.foreign(&s.kv, k, t).is_none();
            }
            ok &= !self.r.d_conditions || self.conds(s, t, pm, c);
            if ok {
                1
            } else {
                2
            }
        };
        let other = if old { s.tx[t].ph >= O_SENT } else { s.tx[t].g_on == 1 };
        match res {
            1 => {
                if s.rec[t] != COMM || !self.r.op_dedupe {
                    if self.last(t) {
                        for k in self.keys(pr.writes & pm) {
                            s.kv.ver[k][t] = c;
                        }
                    } else {
                        self.write_versions(s, t, pr.writes, c);
                    }
                    self.truth_commit(s, t, c);
                    s.rec[t] = COMM;
                    s.rec_ts[t] = c;
                }
            }
            2 => {
                if self.r.op_fail_tombstone && s.rec[t] == NONE {
                    s.rec[t] = ABRT;
                }
            }
            _ => {}
        }
        if !other || (res != 0 && (self.r.op_fail_tombstone || res == 1)) {
            for k in 0..self.sc.nk {
                if s.latch[k] == t as u8 + 1 {
                    s.latch[k] = 0;
                }
            }
        }
        if old {
            s.tx[t].g_on = 0;
            s.tx[t].g_ts = 0;
            s.tx[t].g_stamp = 0;
        } else {
            s.tx[t].ph = match res {
                1 => COMMIT, // reply on the way
                2 => ACKA,   // the client is told "aborted"
                _ => O_SENT,
            };
            if res != 1 {
                s.tx[t].cts = 0;
                s.tx[t].rok = 0;
            }
        }
    }
    fn must_see(&self, s: &St) -> u8 {
        (0..self.n())
            .filter(|&t| s.tx[t].ph == ACKC && matches!(self.sc.progs[t].kind, Kind::Rw | Kind::One))
            .map(|t| s.tx[t].done)
            .max()
            .unwrap_or(0)
    }
    fn sync(&self, s: &mut St, p: usize) -> bool {
        let before = (s.fkv, s.fclosed, s.fentries);
        for k in self.keys(self.pmask(p)) {
            s.fkv.ver[k] = s.kv.ver[k];
            s.fkv.intent[k] = s.kv.intent[k];
            s.fkv.imin[k] = s.kv.imin[k];
            s.fkv.purged = (s.fkv.purged & !(1 << k)) | (s.kv.purged & (1 << k));
        }
        s.fclosed[p] = s.closed[p];
        s.fentries[p] = s.entries[p];
        s.fvgc[p] = if self.has_unchanged() { s.vgc[p] } else { 0 };
        before != (s.fkv, s.fclosed, s.fentries)
    }

    fn has_unchanged(&self) -> bool {
        self.sc.progs.iter().any(|pr| matches!(pr.kind, Kind::Unchanged | Kind::Local))
    }
    fn has_latches(&self, s: &St, p: usize) -> bool {
        self.keys(self.pmask(p)).any(|k| s.latch[k] != 0)
    }
    /// What an unchanged read finds in a view; none where an intent is in the way, or something was committed above its timestamp.
    fn unchanged(&self, kv: &Kv, vgc: u8, t: usize, m: u8, snap: u8) -> Option<[u8; K]> {
        if self.r.un_floor && vgc > snap {
            return None;
        }
        let mut vals = [0; K];
        for k in self.keys(m) {
            if self.r.un_intents && self.foreign(kv, k, t).is_some() {
                return None;
            }
            let (since, w) = self.latest(kv, k, if self.r.un_newest { 255 } else { snap });
            if since > snap {
                return None;
            }
            vals[k] = self.value(kv, k, w);
        }
        Some(vals)
    }
    /// Returns the state after the leader of p has copied its latched keys for the reader t, if that step is still to come.
    fn copy_latched(&self, s: &St, t: usize, p: usize) -> Option<St> {
        if !self.sc.names_latched || s.tx[t].copied >> p & 1 == 1 {
            return None;
        }
        let mut z = *s;
        z.tx[t].copied |= 1 << p;
        for k in self.keys(self.sc.progs[t].reads & self.pmask(p)).filter(|&k| s.latch[k] != 0) {
            z.tx[t].latched |= 1 << k;
        }
        Some(z)
    }
    /// Whether the leader of p may tell its index now. `is_unlatched` is the rule for a message without latched keys.
    fn may_tell_index(&self, x: &Tx, p: usize, is_unlatched: bool) -> bool {
        if self.sc.names_latched { x.copied >> p & 1 == 1 || !self.r.latched_first } else { is_unlatched }
    }
    /// Whether the read index of p holds for the keys that the reader wants there.
    fn index_holds(&self, x: &Tx, p: usize) -> bool {
        let is_blocked = self.r.latched_tested && x.latched & self.pmask(p) != 0;
        !self.sc.names_latched || (x.copied >> p & 1 == 1 && !is_blocked)
    }
    /// Whether all was read, and each view is known to show the present.
    fn settle(&self, s: &mut St, t: usize) {
        let need = self.parts_of(self.sc.progs[t].reads);
        let x = &s.tx[t];
        let stands = |p: usize| x.view[p] == PRESENT || !self.r.un_index || (x.told[p] != 0 && x.told[p] <= x.view[p] && self.index_holds(x, p));
        if x.rdone == need && (0..self.sc.np).all(|p| need >> p & 1 == 0 || stands(p)) {
            s.tx[t].ph = ACKC;
            s.tx[t].view = [0; P];
            s.tx[t].copied = 0;
            s.tx[t].latched = 0;
            s.tx[t].told = [0; P];
        }
    }
    fn next_unchanged(&self, s: &St, t: usize, out: &mut Vec<(u16, St)>) {
        let x = &s.tx[t];
        let reads = self.sc.progs[t].reads;
        let need = self.parts_of(reads);
        for p in (0..self.sc.np).filter(|p| need >> p & 1 == 1) {
            let free = !self.r.un_latches || !self.has_latches(s, p);
            if x.rdone >> p & 1 == 0 {
                let m = reads & self.pmask(p);
                let leased = s.lease_held[p] != 0 && (!self.r.lease_index || s.lease_held[p] <= s.fentries[p] + 1);
                let follower = if leased { PRESENT } else { s.fentries[p] + 1 };
                for (code, may, kv, vgc, view) in [
                    (READP, free || !self.waits_for_latch(s, t, m), &s.kv, s.vgc[p], PRESENT),
                    (READ_FOLLOWER, self.sc.followers, &s.fkv, s.fvgc[p], follower),
                ] {
                    if let Some(vals) = self.unchanged(kv, vgc, t, m, x.start).filter(|_| may) {
                        let mut z = *s;
                        for k in self.keys(m) {
                            z.tx[t].obs[k] = vals[k];
                        }
                        z.tx[t].rdone |= 1 << p;
                        z.tx[t].view[p] = view;
                        self.settle(&mut z, t);
                        out.push((act(code, t, p), z));
                    }
                }
            }
            if let Some(mut z) = self.copy_latched(s, t, p).filter(|_| x.view[p] != PRESENT) {
                self.settle(&mut z, t);
                out.push((act(COPY_LATCHED, t, p), z));
            }
            if self.sc.followers && self.may_tell_index(x, p, free) && x.told[p] == 0 && x.view[p] != PRESENT {
                let mut z = *s;
                z.tx[t].told[p] = s.entries[p] + 1;
                self.settle(&mut z, t);
                out.push((act(ASK_INDEX, t, p), z));
            }
        }
    }
    /// Adds the steps by which a statement reads followers. An intent that may matter sends it to the leader.
    fn next_local(&self, s: &St, t: usize, out: &mut Vec<(u16, St)>) {
        let x = &s.tx[t];
        for p in (0..self.sc.np).filter(|p| x.rdone >> p & 1 == 0) {
            let m = self.sc.progs[t].reads & self.pmask(p);
            let may_ask = x.ph == READ || (x.ph == IDLE && !self.r.local_after_ts);
            if let Some(z) = self.copy_latched(s, t, p).filter(|_| may_ask) {
                out.push((act(COPY_LATCHED, t, p), z));
            }
            let is_unlatched = !(self.r.local_latches && self.waits_for_latch(s, t, m));
            if may_ask && x.told[p] == 0 && self.may_tell_index(x, p, is_unlatched) {
                let mut z = *s;
                z.tx[t].told[p] = s.entries[p] + 1;
                out.push((act(ASK_INDEX, t, p), z));
            }
            let is_complete = x.told[p] != 0 && (x.told[p] <= s.fentries[p] + 1 || !self.r.local_index);
            if x.ph != READ || m == 0 || !is_complete || !self.index_holds(x, p) || s.fvgc[p] > x.start {
                continue;
            }
            let mut z = *s;
            if self.keys(m).all(|k| self.eval(s, &s.fkv, t, k, x.start, true).map(|v| z.tx[t].obs[k] = v).is_ok()) {
                z.tx[t].rdone |= 1 << p;
                self.finish_reads(&mut z, t);
                out.push((act(READ_FOLLOWER, t, p), z));
            }
        }
    }
    fn next_lease(&self, s: &St, p: usize, out: &mut Vec<(u16, St)>) {
        let proposed = (0..self.n()).any(|t| s.tx[t].pstat[p] == PROPOSED);
        let free = !(self.r.lease_turns && proposed || self.r.lease_free && self.has_latches(s, p));
        if s.b_lease > 0 && s.lease[p] == 0 && free {
            let mut z = *s;
            z.b_lease -= 1;
            z.lease[p] = 1;
            z.lease_sent[p] = s.entries[p] + 1;
            out.push((act(GIVE_LEASE, 0, p), z));
        }
        if s.lease_sent[p] != 0 {
            let mut z = *s;
            z.lease_held[p] = s.lease_sent[p];
            z.lease_sent[p] = 0;
            out.push((act(TAKE_LEASE, 0, p), z));
        }
        // it is over, or given up: first at the holder, then at the leader
        if s.lease[p] != 0 {
            let mut z = *s;
            z.lease[p] = 0;
            z.lease_held[p] = 0;
            if self.r.lease_void {
                z.lease_sent[p] = 0;
            }
            out.push((act(END_LEASE, 0, p), z));
        }
    }
    /// Counts entries that changed a partition.
    fn count_entries(&self, s: &St, out: &mut [(u16, St)]) {
        for (_, z) in out {
            for p in 0..self.sc.np {
                let same = |k: usize| {
                    let purged = |kv: &Kv| kv.purged >> k & 1;
                    s.kv.ver[k] == z.kv.ver[k] && s.kv.intent[k] == z.kv.intent[k] && purged(&s.kv) == purged(&z.kv)
                };
                if !self.keys(self.pmask(p)).all(same) || s.vgc[p] != z.vgc[p] {
                    z.entries[p] += 1;
                }
            }
        }
    }

    pub fn next(&self, s: &St, out: &mut Vec<(u16, St)>) {
        self.steps(s, out);
        self.note_earlier_latches(s, out);
        if self.has_unchanged() {
            self.count_entries(s, out);
        }
    }
    fn steps(&self, s: &St, out: &mut Vec<(u16, St)>) {
        out.clear();
        if s.err != 0 {
            return;
        }
        let n = self.n();
        let np = self.sc.np;
        macro_rules! go { ($k:expr,$a:expr,$b:expr,$s:ident,$body:block) => {{
            #[allow(unused_mut)]
            let mut $s = *s;
            $body
            out.push((act($k,$a,$b), $s));
        }}}
        for t in 0..n {
            let pr = self.sc.progs[t];
            let x = &s.tx[t];
            let prim = pr.primary as usize;
            if pr.kind == Kind::Local {
                self.next_local(s, t, out);
            }
            let pend_record = s.rec[t] == NONE || s.rec[t] == PEND;
            match x.ph {
                IDLE if pr.kind == Kind::Unchanged => {
                    for known in 0..s.tso {
                        go!(BEGIN, t, known as usize, z, {
                            z.tx[t].start = known;
                            z.tx[t].cts = s.tso - 1;
                            z.tx[t].ph = READ;
                        });
                    }
                }
                IDLE => {
                    let fut = self.sc.future_reader >> t & 1 == 1 && !self.r.reader_past_only;
                    go!(BEGIN, t, 0, z, {
                        if pr.kind == Kind::FReader || pr.kind == Kind::Newest {
                            // any issued timestamp (bounded staleness); here the newest
                            z.tx[t].start = z.tso - 1;
                        } else if pr.kind == Kind::Now {
                            z.tx[t].cts = self.must_see(s);
                        } else if self.sc.stale_start >> t & 1 == 1 {
                            z.tx[t].start = 1;
                        } else if fut {
                            z.tx[t].start = z.tso + 2;
                        } else {
                            z.tx[t].start = self.tso_get(&mut z, t, true);
                            if z.tx[t].start <= self.must_see(s) {
                                z.err = ERR_RT;
                            }
                        }
                        z.tx[t].ph = READ;
                        if pr.kind == Kind::Rw && !self.r.ts_after_prepare {
                            z.tx[t].cts = self.tso_get(&mut z, t, false);
                        }
                        self.finish_reads(&mut z, t);
                    });
                    if s.tso_old != 0 && !self.r.tso_fence && s.tso_old < s.tso_old_end {
                        go!(BEGIN_OLD_TSO, t, 0, z, {
                            z.tx[t].start = z.tso_old;
                            z.tso_old += 1;
                            if z.tx[t].start <= self.must_see(s) {
                                z.err = ERR_RT;
                            }
                            z.tx[t].ph = READ;
                            self.finish_reads(&mut z, t);
                        });
                    }
                }
                READ if pr.kind == Kind::Unchanged => self.next_unchanged(s, t, out),
                READ if pr.kind == Kind::Newest => {
                    let k = pr.reads.trailing_zeros() as usize;
                    let waits = self.r.read_wait_latch && self.waits_for_latch(s, t, pr.reads);
                    if !waits && self.foreign(&s.kv, k, t).is_none() {
                        go!(READP, t, prim, z, {
                            let (since, writer) = self.latest(&s.kv, k, 255);
                            z.tx[t].obs[k] = self.value(&s.kv, k, writer);
                            z.tx[t].start = x.start.max(since);
                            z.tx[t].ph = ACKC;
                        });
                    }
                }
                READ => {
                    let need = self.parts_of(pr.reads);
                    // no version is above the newest issued timestamp
                    let snap = if pr.kind == Kind::Now { s.tso - 1 } else { x.start };
                    for p in 0..np {
                        if (need & !x.rdone) >> p & 1 == 0 {
                            continue;
                        }
                        let follower = pr.kind == Kind::FReader;
                        if self.r.vgc_check && s.vgc[p] > snap {
                            continue;
                        }
                        let m = pr.reads & self.pmask(p);
                        let mut views: Vec<(u16, &Kv, bool)> = vec![];
                        if follower {
                            if !self.r.follower_closed || s.fclosed[p] >= x.start {
                                views.push((READP, &s.fkv, true));
                            }
                        } else {
                            // latches / one-phase proposals in the leader's log
                            let wait = self.r.read_wait_latch
                                && match self.r.op1 {
                                    Op1::Latch => self.waits_for_latch(s, t, m),
                                    _ => self.in_log(s, p, snap),
                                };
                            if !wait {
                                views.push((READP, &s.kv, false));
                            }
                            if !self.r.read_barrier {
                                views.push((READ_STALE, &s.fkv, false));
                            }
                        }
                        for (code, kv, fol) in views {
                            let mut vals = [0u8; K];
                            let mut block = 0u8;
                            for k in self.keys(m) {
                                match self.eval(s, kv, t, k, snap, fol) {
                                    Ok(v) => vals[k] = v,
                                    Err(o) => block |= 1 << o,
                                }
                            }
                            if block == 0 {
                                go!(code, t, p, z, {
                                    for k in self.keys(m) {
                                        z.tx[t].obs[k] = vals[k];
                                    }
                                    z.tx[t].rdone |= 1 << p;
                                    if pr.kind == Kind::Now {
                                        z.tx[t].start = snap;
                                        if snap < x.cts {
                                            z.err = ERR_RT;
                                        }
                                    }
                                    if self.r.read_bumps
                                        && !fol
                                        && (self.r.op1 == Op1::MaxRead || self.r.intent_min)
                                    {
                                        z.maxread[p] = z.maxread[p].max(snap);
                                    }
                                    self.finish_reads(&mut z, t);
                                });
                            } else if code == READP && block & !x.seen != 0 {
                                go!(PEEK, t, p, z, {
                                    z.tx[t].seen |= block;
                                });
                            }
                        }
                    }
                    for o in 0..n {
                        if x.seen >> o & 1 == 1 && x.known[o] == 0 {
                            let kn = match s.rec[o] {
                                COMM => 1,
                                ABRT => 2,
                                GONE => 3,
                                NONE if !self.r.tombstone => 2, // "no record: aborted"
                                _ => 0,
                            };
                            if kn != 0 {
                                go!(STATUS, t, o, z, {
                                    z.tx[t].known[o] = kn;
                                });
                            } else if self.r.push_ts && pr.kind != Kind::Now && s.rec_min[o] <= x.start {
                                go!(PUSH_TS, t, o, z, {
                                    z.rec_min[o] = x.start + 1;
                                    z.tx[t].known[o] = 4;
                                });
                            } else if self.r.push_ts && pr.kind != Kind::Now {
                                go!(STATUS, t, o, z, {
                                    z.tx[t].known[o] = 4;
                                });
                            }
                        }
                    }
                }
                PREP => {
                    let is_staged = !self.is_large(t) || x.staged == pr.writes;
                    let ok = is_staged && (0..np).all(|p| x.pstat[p] == 0 || x.pstat[p] == 2);
                    if self.last(t) {
                        if ok || !self.r.last_waits {
                            go!(ASK_LAST, t, prim, z, { z.tx[t].ph = O_SENT });
                        }
                    } else if ok {
                        let f = |z: &mut St| {
                            z.tx[t].ph = REFR;
                            if self.r.re_refresh {
                                z.tx[t].rok = 0;
                            }
                        };
                        if self.r.ts_after_prepare {
                            go!(GET_TS, t, 0, z, {
                                z.tx[t].cts = self.tso_get(&mut z, t, false);
                                f(&mut z);
                            });
                            if s.tso_old != 0 && !self.r.tso_fence && s.tso_old < s.tso_old_end {
                                go!(GET_TS_OLD_TSO, t, 0, z, {
                                    z.tx[t].cts = z.tso_old;
                                    z.tso_old += 1;
                                    f(&mut z);
                                });
                            }
                        } else {
                            go!(GET_TS, t, 0, z, { f(&mut z) });
                        }
                    }
                }
                REFR => {
                    let need = self.refresh_parts(s, t);
                    for p in 0..np {
                        if (need & !x.rok) >> p & 1 == 1 {
                            let wait = self.r.op1 != Op1::Latch && self.r.read_wait_latch && self.in_log(s, p, x.cts);
                            if !wait && self.refresh_ok(s, &s.kv, t, p) {
                                go!(REFRESH, t, p, z, {
                                    z.tx[t].rok |= 1 << p;
                                    if self.r.op1 == Op1::MaxRead && self.r.read_bumps {
                                        z.maxread[p] = z.maxread[p].max(x.cts);
                                    }
                                });
                            }
                            if !self.r.refresh_barrier && self.refresh_ok(s, &s.fkv, t, p) {
                                go!(REFRESH_STALE, t, p, z, {
                                    z.tx[t].rok |= 1 << p;
                                });
                            }
                        }
                    }
                    if x.rok == need {
                        go!(SEND_COMMIT, t, 0, z, {
                            z.tx[t].ph = COMMIT;
                            z.tx[t].cmsg = 1;
                            z.tx[t].cmsg_ts = x.cts;
                        });
                    }
                }
                COMMIT => {
                    if s.rec[t] == COMM || (s.rec[t] == GONE && x.done != 0) {
                        go!(ACK, t, 0, z, {
                            z.tx[t].ph = ACKC;
                        });
                    }
                }
                O_SENT => {
                    if self.r.op1 == Op1::Latch {
                        if self.r.op_ts_after_latch {
                            if self.can_latch(s, t) && (s.lease[prim] == 0 || !self.r.lease_latch) {
                                go!(LATCH, t, prim, z, {
                                    for k in self.keys(self.own(t)) {
                                        z.latch[k] = t as u8 + 1;
                                    }
                                    z.tx[t].stamp = z.epoch[prim];
                                    z.tx[t].ph = O_LATCHED;
                                });
                            }
                        } else {
                            go!(OP_TS, t, 0, z, {
                                z.tx[t].cts = self.tso_get(&mut z, t, false);
                                z.tx[t].ph = O_LATCHED;
                            });
                        }
                    } else {
                        go!(OP_TS, t, 0, z, {
                            z.tx[t].cts = self.tso_get(&mut z, t, false);
                            z.tx[t].ph = O_TS;
                        });
                    }
                }
                O_LATCHED => {
                    if self.r.op_ts_after_latch {
                        go!(OP_TS, t, 0, z, {
                            z.tx[t].cts = self.tso_get(&mut z, t, false);
                            z.tx[t].ph = O_TS;
                        });
                    } else if self.can_latch(s, t) {
                        go!(LATCH, t, prim, z, {
                            for k in self.keys(self.own(t)) {
                                z.latch[k] = t as u8 + 1;
                            }
                            z.tx[t].stamp = z.epoch[prim];
                            z.tx[t].ph = O_TS;
                        });
                    }
                }
                O_TS => {
                    if self.r.op1 == Op1::Latch {
                        // reads on other partitions are refreshed at commit_ts while the latch is held
                        let in_entry = if self.is_large(t) && self.r.large_refresh_primary { 0 } else { 1 << prim };
                        let need = self.refresh_parts(s, t) & !in_entry;
                        for p in 0..np {
                            if (need & !x.rok) >> p & 1 == 1 && self.refresh_ok(s, &s.kv, t, p) {
                                go!(REFRESH, t, p, z, {
                                    z.tx[t].rok |= 1 << p;
                                });
                            }
                        }
                        let held = self.keys(self.own(t)).all(|k| s.latch[k] == t as u8 + 1);
                        if x.rok == need && (held || !self.r.op_latch_check) {
                            // handed to Raft: may still sit in a queue when the leader changes
                            go!(OP_APPEND, t, prim, z, {
                                z.tx[t].ph = O_LOG;
                            });
                        } else if !held {
                            go!(OP_APPEND, t, prim, z, {
                                z.tx[t].ph = O_SENT; // refused: start again
                                z.tx[t].cts = 0;
                                z.tx[t].rok = 0;
                            });
                        }
                        if held && s.b_exp > 0 {
                            go!(LATCH_EXPIRES, t, prim, z, {
                                z.b_exp -= 1;
                                for k in self.keys(self.own(t)) {
                                    z.latch[k] = 0;
                                }
                            });
                        }
                    } else if self.r.op1 == Op1::MaxRead && x.cts <= s.maxread[prim] {
                        go!(OP_APPEND, t, prim, z, {
                            z.tx[t].ph = O_SENT; // refused: take a new timestamp
                            z.tx[t].cts = 0;
                        });
                    } else {
                        go!(OP_APPEND, t, prim, z, {
                            z.tx[t].stamp = z.epoch[prim];
                            z.tx[t].ph = O_LOG;
                        });
                    }
                }
                O_LOG => {
                    go!(OP_APPLY, t, prim, z, { self.op_apply(&mut z, t, false) });
                }
                _ => {}
            }
            // a retry of the one-phase request while the first is still under way
            if s.b_retry > 0 && x.g_on == 0 && pr.kind == Kind::One && self.queued(x) {
                go!(OP_RETRY, t, 0, z, {
                    z.b_retry -= 1;
                    z.tx[t].g_on = 1;
                    z.tx[t].g_ts = x.cts;
                    z.tx[t].g_stamp = x.stamp;
                    z.tx[t].cts = 0;
                    z.tx[t].stamp = 0;
                    z.tx[t].rok = 0;
                    z.tx[t].ph = O_SENT;
                });
            }
            if x.g_on == 1 {
                go!(OP_APPLY_OLD_ATTEMPT, t, prim, z, { self.op_apply(&mut z, t, true) });
            }
            // network: Prepare
            for p in 0..np {
                let leased = s.lease[p] != 0 && self.r.lease_prepare;
                if self.is_large(t) {
                    self.next_pieces(s, t, p, out);
                } else if x.pstat[p] == 1 && self.sc.leases > 0 {
                    if !leased {
                        go!(PROPOSE, t, p, z, { z.tx[t].pstat[p] = PROPOSED });
                    }
                } else if x.pstat[p] == 1 || x.pstat[p] == PROPOSED {
                    go!(PREPARE, t, p, z, {
                        z.tx[t].pstat[p] = self.prepare(&mut z, t, p);
                    });
                } else if x.pstat[p] >= 2 && s.b_dup > 0 && !leased {
                    let mut z = *s;
                    z.b_dup -= 1;
                    let before = z.kv;
                    let rb = z.rec;
                    self.prepare(&mut z, t, p);
                    if z.kv != before || z.rec != rb {
                        out.push((act(PREPARE_DUP, t, p), z));
                    }
                }
            }
            // network: Commit at the primary
            if x.cmsg == 1 {
                go!(COMMIT_AT_PRIMARY, t, prim, z, {
                    z.tx[t].cmsg = 2;
                    let c = x.cmsg_ts;
                    let ok = s.rec[t] == PEND || (!self.r.commit_checks_record && s.rec[t] != COMM);
                    if ok && (c >= s.rec_min[t] || !self.r.commit_checks_min) {
                        z.rec[t] = COMM;
                        z.rec_ts[t] = c;
                        self.truth_commit(&mut z, t, c);
                        self.write_versions(&mut z, t, self.pmask(prim), c);
                    } else if ok && x.ph == COMMIT {
                        // pushed: new timestamp, new refresh
                        z.tx[t].ph = PREP;
                        z.tx[t].cts = 0;
                        z.tx[t].cmsg = 0;
                        z.tx[t].cmsg_ts = 0;
                    }
                });
            }
            // coordinator gives up (timeout, failed Prepare, failed refresh)
            if self.sc.giveups {
                match x.ph {
                    READ if pr.kind == Kind::Rw || pr.kind == Kind::One => {
                        go!(GIVE_UP, t, 0, z, { z.tx[t].ph = ACKA })
                    }
                    PREP | REFR => go!(GIVE_UP, t, 0, z, { z.tx[t].ph = ACKA }),
                    COMMIT | O_SENT | O_LATCHED | O_TS | O_LOG if s.rec[t] != COMM && s.rec[t] != GONE => {
                        go!(GIVE_UP, t, 0, z, {
                            if self.r.giveup_safe {
                                self.abort_record(&mut z, t); // through the log
                            }
                            if x.ph >= O_SENT {
                                // the request itself is still under way
                                if self.queued(x) {
                                    z.tx[t].g_on = 1;
                                    z.tx[t].g_ts = x.cts;
                                    z.tx[t].g_stamp = x.stamp;
                                } else {
                                    for k in 0..self.sc.nk {
                                        if z.latch[k] == t as u8 + 1 {
                                            z.latch[k] = 0;
                                        }
                                    }
                                }
                            }
                            z.tx[t].ph = ACKA;
                        })
                    }
                    COMMIT if s.rec[t] == GONE && x.done == 0 && x.cmsg == 2 => {
                        go!(GIVE_UP, t, 0, z, { z.tx[t].ph = ACKA }) // the refusal arrives
                    }
                    READ if pr.kind != Kind::Now && (0..np).any(|p| s.vgc[p] > x.start) => {
                        go!(GIVE_UP, t, 0, z, { z.tx[t].ph = ACKA }) // snapshot too old
                    }
                    _ => {}
                }
            }
            // pushers: any transaction that met an intent of t may abort t at its primary
            let has_intent = (0..self.sc.nk).any(|k| s.kv.intent[k] == t as u8 + 1);
            if self.sc.pushes && has_intent && pend_record && pr.kind == Kind::Rw {
                if s.rec[t] == PEND || self.r.tombstone {
                    go!(PUSH, t, prim, z, { self.abort_record(&mut z, t) });
                }
            }
            // resolvers
            if has_intent {
                let fin = matches!(s.rec[t], COMM | ABRT | GONE) || (s.rec[t] == NONE && !self.r.tombstone && self.sc.pushes);
                if fin && self.is_large(t) {
                    for k in self.keys(pr.writes).filter(|&k| s.kv.intent[k] == t as u8 + 1) {
                        go!(RESOLVE_PIECE, t, k, z, {
                            if s.rec[t] == COMM {
                                z.kv.ver[k][t] = s.rec_ts[t];
                            }
                            z.kv.intent[k] = 0;
                            z.kv.imin[k] = 0;
                        });
                    }
                } else if fin {
                    for p in 0..np {
                        let pm = self.pmask(p);
                        if self.keys(pm).any(|k| s.kv.intent[k] == t as u8 + 1) {
                            go!(RESOLVE, t, p, z, {
                                if s.rec[t] == COMM {
                                    self.write_versions(&mut z, t, pm, s.rec_ts[t]);
                                } else {
                                    for k in self.keys(pm) {
                                        if z.kv.intent[k] == t as u8 + 1 {
                                            z.kv.intent[k] = 0;
                                            z.kv.imin[k] = 0;
                                        }
                                    }
                                }
                            });
                        }
                    }
                }
            }
            // record collection
            if s.b_gc > 0 && (s.rec[t] == ABRT || (s.rec[t] == COMM && pr.kind == Kind::Rw)) {
                let resolved = !has_intent;
                if s.rec[t] == ABRT || resolved || !self.r.gc_after_resolve {
                    go!(GC_RECORD, t, 0, z, {
                        z.b_gc -= 1;
                        z.rec[t] = if self.r.gc_floor || s.rec[t] == COMM { GONE } else { NONE };
                        z.rec_ts[t] = 0;
                    });
                }
            }
        }
        for p in 0..np {
            self.next_lease(s, p, out);
            if s.b_lead > 0 && (s.lease[p] == 0 || !self.r.lease_promise) {
                go!(LEADER_CHANGE, 0, p, z, {
                    z.b_lead -= 1;
                    z.lease[p] = 0;
                    for x in &mut z.tx {
                        if x.pstat[p] == PROPOSED {
                            x.pstat[p] = 1; // lost; one that is not was applied before
                        }
                    }
                    z.epoch[p] += 1;
                    for k in self.keys(self.pmask(p)) {
                        z.latch[k] = 0;
                    }
                    if self.r.op1 == Op1::MaxRead || self.r.intent_min {
                        z.maxread[p] = if self.r.op_floor { z.tso - 1 } else { 0 };
                    }
                });
            }
            // The leader first waits for earlier latches, but only for a while, so an entry may come at any time.
            if s.b_close > 0 {
                let c = if self.r.closed_past_only { s.tso - 1 } else { s.tso + 1 };
                if c > s.closed[p] {
                    go!(CLOSE_TS, 0, p, z, {
                        z.b_close -= 1;
                        z.closed[p] = c;
                    });
                }
            }
            if self.sc.followers {
                let mut z = *s;
                if self.sync(&mut z, p) {
                    out.push((act(FOLLOWER_SYNC, 0, p), z));
                }
            }
            if s.b_vgc > 0 {
                let g = s.tso - 1;
                let mut z = *s;
                let mut ch = false;
                for k in self.keys(self.pmask(p)) {
                    let (ts, w) = self.latest(&s.kv, k, 255);
                    if w != T && self.is_del(w, k) && ts <= g && s.kv.intent[k] == 0 {
                        z.kv.ver[k] = [0; T];
                        z.kv.purged |= 1 << k;
                        ch = true;
                    }
                }
                if ch {
                    z.b_vgc -= 1;
                    z.vgc[p] = g;
                    out.push((act(VERSION_GC, 0, p), z));
                }
            }
        }
        if s.b_tso > 0 {
            go!(TSO_FAILOVER, 0, 0, z, {
                z.b_tso -= 1;
                let end = s.tso + self.sc.tso_window;
                if self.r.tso_persist {
                    z.tso_old = s.tso;
                    z.tso_old_end = end;
                    z.tso = end;
                    if self.r.tso_fence {
                        z.tso_old = 0;
                        z.tso_old_end = 0;
                    }
                } else if s.tso > 1 {
                    z.tso = s.tso - 1; // last value was not in the log
                }
            });
        }
    }

    fn truth_at(&self, s: &St, k: usize, lim: u8, not: usize) -> usize {
        let mut best = (0, T);
        for t in 0..self.n() {
            let c = s.tx[t].done;
            if t != not && c != 0 && c <= lim && self.sc.progs[t].writes >> k & 1 == 1 && c > best.0 {
                best = (c, t);
            }
        }
        best.1
    }
    fn truth_val(&self, s: &St, k: usize, lim: u8, not: usize) -> u8 {
        self.value(&Kv::default(), k, self.truth_at(s, k, lim, not))
    }

    pub fn check(&self, s: &St) -> Option<&'static str> {
        match s.err {
            ERR_RT => return Some("real-time order: start_ts <= commit_ts of an acknowledged transaction"),
            ERR_TWICE => return Some("a transaction committed at two timestamps"),
            _ => {}
        }
        let n = self.n();
        for t in 0..n {
            let x = &s.tx[t];
            let pr = &self.sc.progs[t];
            if pr.kind == Kind::Unchanged {
                let wrong = |k, ts| x.obs[k] != self.truth_val(s, k, ts, t);
                if x.ph == ACKC && self.keys(pr.reads).any(|k| wrong(k, x.start) || wrong(k, x.cts)) {
                    return Some("an unchanged read is not what was committed when it began");
                }
            } else if x.start != 0 || pr.kind == Kind::FReader {
                for k in self.keys(pr.reads) {
                    if x.obs[k] != 0 && x.obs[k] != self.truth_val(s, k, x.start, t) {
                        return Some("snapshot: a read at S does not equal the committed state at S");
                    }
                }
            }
            if x.done != 0 {
                let c = x.done;
                for o in 0..n {
                    if o != t && s.tx[o].done == c {
                        return Some("two transactions share a commit_ts");
                    }
                }
                for k in self.keys(pr.reads) {
                    if x.obs[k] != 0 && x.obs[k] != self.truth_val(s, k, c - 1, t) {
                        return Some("serializability: a committed read is not the newest version below commit_ts");
                    }
                }
                for (m, ex) in [(pr.exists, true), (pr.absent, false)] {
                    for k in self.keys(m) {
                        if (self.truth_val(s, k, c - 1, t) != ABSENT) != ex {
                            return Some("condition does not hold at commit_ts");
                        }
                    }
                }
            }
            // atomicity and durability
            for k in self.keys(pr.writes) {
                let v = s.kv.ver[k][t];
                if s.kv.purged >> k & 1 == 1 {
                    continue;
                }
                if x.done == 0 && v != 0 {
                    return Some("half-committed: a version of an uncommitted transaction");
                }
                if x.done != 0 && v != x.done {
                    let held = s.kv.intent[k] == t as u8 + 1;
                    if v != 0 {
                        return Some("version at another timestamp than the commit_ts");
                    }
                    if !held {
                        return Some("half-committed: a committed write has neither intent nor version");
                    }
                    if s.rec[t] != COMM {
                        return Some("half-committed: intent left but the commit record is lost");
                    }
                }
            }
            if x.ph == ACKC && matches!(pr.kind, Kind::Rw | Kind::One) && x.done == 0 {
                return Some("acknowledged commit is not committed");
            }
            if x.ph == ACKA && x.done != 0 {
                return Some("client was told aborted, transaction is committed");
            }
        }
        if !self.sc.edges.is_empty() {
            for ts in 0..s.tso {
                for &(e, nd) in &self.sc.edges {
                    if self.truth_val(s, e as usize, ts, T) != ABSENT && self.truth_val(s, nd as usize, ts, T) == ABSENT {
                        return Some("dangling edge");
                    }
                }
            }
        }
        None
    }

    /// Every coordinator dies and every message is lost: pushers and resolvers
    /// alone must reach a state without intents that keeps all invariants.
    pub fn recovers(&self, s: &St) -> Option<&'static str> {
        if s.kv.intent == [0; K] {
            return None;
        }
        let mut z = *s;
        for t in 0..self.n() {
            let mine = |z: &St| (0..self.sc.nk).any(|k| z.kv.intent[k] == t as u8 + 1);
            if mine(&z) && (z.rec[t] == NONE || z.rec[t] == PEND) {
                self.abort_record(&mut z, t);
            }
            if !mine(&z) {
                continue;
            }
            if z.rec[t] == COMM {
                let c = z.rec_ts[t];
                self.write_versions(&mut z, t, 255, c);
            } else {
                for k in 0..self.sc.nk {
                    if z.kv.intent[k] == t as u8 + 1 {
                        z.kv.intent[k] = 0;
                    }
                }
            }
        }
        self.check(&z)
    }
    /// nothing can happen any more, yet a transaction has no outcome
    pub fn stuck(&self, s: &St) -> bool {
        (0..self.n()).any(|t| s.tx[t].ph != ACKC && s.tx[t].ph != ACKA && !matches!(self.sc.progs[t].kind, Kind::FReader | Kind::Unchanged))
    }

    pub fn show(&self, a: u16, s: &St) -> String {
        let k = a >> 8;
        let x = (a >> 4 & 15) as usize;
        let y = (a & 15) as usize;
        let t = |i: usize| format!("T{i}");
        match k {
            BEGIN | BEGIN_OLD_TSO => format!("{} {} start_ts={}", kind_name(k), t(x), s.tx[x].start),
            READP | READ_STALE | READ_FOLLOWER => {
                let vals: Vec<String> = self
                    .keys(self.sc.progs[x].reads & self.pmask(y))
                    .map(|k| {
                        let v = s.tx[x].obs[k];
                        let v = match v {
                            1 => "initial".into(),
                            ABSENT => "absent".into(),
                            w => format!("by T{}", w - 2),
                        };
                        format!("k{k}={v}")
                    })
                    .collect();
                format!("{} {} on p{y}: {}", kind_name(k), t(x), vals.join(" "))
            }
            PEEK => format!("{} meets intents on p{y}", t(x)),
            STATUS => format!("{} asks the primary of T{y}: known={}", t(x), s.tx[x].known[y]),
            PUSH_TS => format!("{} pushes min_commit_ts of T{y} to {}", t(x), s.rec_min[y]),
            PREPARE | PREPARE_DUP => format!("{} {} on p{y}: {}", kind_name(k), t(x), if k == PREPARE_DUP { "applied again" } else if s.tx[x].pstat[y] == 2 { "ok" } else { "refused" }),
            GET_TS | GET_TS_OLD_TSO => format!("{} {} commit_ts={}", kind_name(k), t(x), s.tx[x].cts),
            OP_TS => format!("OP_TS {} commit_ts={}", t(x), s.tx[x].cts),
            REFRESH | REFRESH_STALE => format!("{} {} on p{y} ok", kind_name(k), t(x)),
            OP_APPLY | OP_APPLY_OLD_ATTEMPT => format!("{} {} on p{y}: committed at {} phase {}", kind_name(k), t(x), s.tx[x].done, s.tx[x].ph),
            COMMIT_AT_PRIMARY => format!("{} {}: {}", kind_name(k), t(x), if s.tx[x].done != 0 { format!("committed at {}", s.tx[x].done) } else { "refused".into() }),
            LEADER_CHANGE | FOLLOWER_SYNC | VERSION_GC | GIVE_LEASE | TAKE_LEASE | END_LEASE => format!("{} p{y}", kind_name(k)),
            CLOSE_TS => format!("{} p{y} = {}", kind_name(k), s.closed[y]),
            STAGE | STAGE_DUP | RESOLVE_PIECE => format!("{} {} k{y}", kind_name(k), t(x)),
            TSO_FAILOVER => format!("{} next={}", kind_name(k), s.tso),
            _ => format!("{} {} (p{y})", kind_name(k), t(x)),
        }
    }
}
