// What `kotoba.status()` yields, kept fresh.

import { computed, signal } from "@preact/signals";
import { learnMembers, records, SYSTEM } from "../database";
import { failedBy, keepFresh, type Reading, WAITING } from "../reading";

export interface Member {
  id: bigint;
  name: string;
  zone: string;
  version: string;
  state: string;
  health: string;
  clientAddress: string;
  httpAddress: string | null;
  replicas: bigint;
  leaders: bigint;
  dataBytes: bigint;
  diskAvailableBytes: bigint;
  isDiskFull: boolean;
  waitingFor: string;
  /** The running backups of the cluster. Only the member that answers has this list. */
  backups?: { id: string; heldUntilMs: bigint }[];
}

export interface Partition {
  id: bigint;
  leaderId: bigint | null;
  replicas: { memberId: bigint; role: string; lagEntries: bigint | null; isOutOfSync: boolean; hasDiverged: boolean }[];
}

export interface Status {
  clusterId: string;
  memberId: bigint;
  leaderId: bigint | null;
  isHealthy: boolean;
  findings: string[];
  members: Member[];
  partitions: Partition[];
  moves: { partition: bigint; fromId: bigint | null; toId: bigint | null; step: string }[];
}

/** The samples are left out, because they are large and only the charts need them. */
const STATUS = `CALL kotoba.status() YIELD clusterId, memberId, leaderId, isHealthy, findings, members, partitions, moves
  RETURN clusterId, memberId, leaderId, isHealthy, findings, partitions, moves,
    [member IN members | member {.*, samples: null}] AS members`;

/** The beginning of the finding of a member that answers from its own copy. `leaderId` may still name the last leader. */
const NO_LEADER = "no leader of the meta group answers";

export const status = signal<Reading<Status>>(WAITING);
/** The last answer, however old it is. */
export const lastStatus = signal<Status | undefined>(undefined);
/** The status, if the leader of the meta group has given it. Otherwise its moves and backups may be out of date. */
export const agreedStatus = computed(() =>
  status.value.state === "known" && status.value.value.findings.some((finding) => finding.startsWith(NO_LEADER))
    ? failedBy("No leader of the meta group answers.")
    : status.value,
);

async function readStatus(): Promise<Status> {
  const [now] = await records<Status>(STATUS, {}, SYSTEM);
  learnMembers(now.members.flatMap((member) => member.httpAddress ?? []));
  lastStatus.value = now;
  return now;
}

export function watchStatus(): () => void {
  return keepFresh(status, readStatus, 1_500);
}
