// What `kotoba.status()` yields, kept fresh.

import { signal } from "@preact/signals";
import { learnMembers, poll, records } from "../database";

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

export const status = signal<Status | undefined>(undefined);

export function watchStatus() {
  poll(async () => {
    const [now] = await records<Status>(STATUS, {}, { inDatabase: "system" });
    learnMembers(now.members.flatMap((member) => member.httpAddress ?? []));
    status.value = now;
  }, 1_500);
}
