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

export const status = signal<Status | undefined>(undefined);

export function watchStatus() {
  poll(async () => {
    const [now] = await records<Status>("CALL kotoba.status()");
    learnMembers(now.members.flatMap((member) => member.httpAddress ?? []));
    status.value = now;
  }, 1_500);
}
