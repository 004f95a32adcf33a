// The cluster: its health, its members, where each partition is, and what moves.

import { link } from "../database";
import { Known } from "../reading";
import { counted, printable } from "../text";
import { Charts } from "./charts";
import { agreedStatus, lastStatus, type Member, type Partition, type Status, status } from "./status";

const MARKS = { leader: "●", follower: "○", learner: "◌", behind: "▲", diverged: "✕" };

function size(bytes: bigint): string {
  if (bytes === 0n) return "";
  return bytes < 1n << 30n
    ? `${Math.ceil(Number(bytes) / 2 ** 20)} MiB`
    : `${(Number(bytes) / 2 ** 30).toFixed(1)} GiB`;
}

function nameOf(member: Member): string {
  return printable(member.name || `member ${member.id}`);
}

function Health({ now }: { now: Status }) {
  const isCurrent = link.value.isUp && status.value.state === "known";
  return (
    <section aria-label="Health" aria-live="polite">
      <h2 class={now.isHealthy && isCurrent ? "good" : "bad"}>
        {!isCurrent ? "No member answers; this is the last that was heard" : now.isHealthy ? "Healthy" : "Not healthy"}
      </h2>
      <p class="quiet">
        {printable(now.clusterId)}: {counted(now.members.length, "member")},{" "}
        {counted(now.partitions.length, "partition")}
      </p>
      <ul>
        {now.findings.map((finding) => (
          <li>{printable(finding)}</li>
        ))}
      </ul>
    </section>
  );
}

function Members({ now }: { now: Status }) {
  const columns = ["Member", "Id", "Health", "State", "Zone", "Address", "Copies", "Leads", "Data", "Free", "Version"];
  return (
    <section aria-label="Members" tabIndex={0}>
      <h2>Members</h2>
      {agreedStatus.value.state === "failed" && (
        <p class="warn">These states, and the partitions below, may be out of date.</p>
      )}
      <table>
        <tr>
          {columns.map((name) => (
            <th>{name}</th>
          ))}
        </tr>
        {now.members.map((member) => (
          <tr>
            <th scope="row">
              {nameOf(member)} {member.id === now.leaderId && <small>leads the meta group</small>}
            </th>
            <td>{String(member.id)}</td>
            <td class={{ alive: "good", suspected: "warn" }[member.health] ?? "bad"}>{member.health}</td>
            <td>
              {member.state} <small>{printable(member.waitingFor)}</small>
            </td>
            <td>{printable(member.zone)}</td>
            <td>{printable(member.clientAddress)}</td>
            <td>{String(member.replicas)}</td>
            <td>{String(member.leaders)}</td>
            <td>{size(member.dataBytes)}</td>
            <td class={member.isDiskFull ? "bad" : ""}>
              {member.isDiskFull ? "full" : size(member.diskAvailableBytes)}
            </td>
            <td>{printable(member.version)}</td>
          </tr>
        ))}
      </table>
    </section>
  );
}

function Copy({ partition, member }: { partition: Partition; member: Member }) {
  const copy = partition.replicas.find(({ memberId }) => memberId === member.id);
  if (!copy) return <td />;
  const role = partition.leaderId === member.id ? "leader" : copy.role === "learner" ? "learner" : "follower";
  const kind = copy.hasDiverged ? "diverged" : copy.isOutOfSync && role !== "learner" ? "behind" : role;
  const lag = copy.lagEntries ? `, ${counted(copy.lagEntries, "entry", "entries")} to get` : "";
  const words = `partition ${partition.id}: ${kind}${lag}`;
  return (
    <td class={kind} title={words} aria-label={words}>
      {MARKS[kind]}
    </td>
  );
}

function Partitions({ now }: { now: Status }) {
  return (
    <section aria-label="Partitions" tabIndex={0}>
      <h2>Partitions</h2>
      <table class="placement">
        <tr>
          <td />
          {now.partitions.map(({ id, leaderId }) => (
            <th class={leaderId === null ? "bad" : ""}>{String(id)}</th>
          ))}
        </tr>
        {now.members.map((member) => (
          <tr>
            <th scope="row">{nameOf(member)}</th>
            {now.partitions.map((partition) => (
              <Copy partition={partition} member={member} />
            ))}
          </tr>
        ))}
      </table>
      <p class="key quiet">
        {Object.entries(MARKS).map(([kind, mark]) => (
          <span>
            <b class={kind}>{mark}</b> {kind === "behind" ? "behind or silent" : kind}
          </span>
        ))}
      </p>
    </section>
  );
}

function MoveList({ now }: { now: Status }) {
  const place = (word: string, id: bigint | null) => {
    const member = now.members.find((member) => member.id === id);
    return member ? ` ${word} ${nameOf(member)}` : "";
  };
  const remaining = ({ partition, toId }: Status["moves"][number]) => {
    const replicas = now.partitions.find(({ id }) => id === partition)?.replicas;
    const lag = replicas?.find(({ memberId }) => memberId === toId)?.lagEntries;
    return lag ? `, ${counted(lag, "log entry", "log entries")} behind` : "";
  };
  if (now.moves.length === 0) return <p class="quiet">No partition is moving.</p>;
  return (
    <ul>
      {now.moves.map((move) => (
        <li>{`Partition ${move.partition}${place("from", move.fromId)}${place("to", move.toId)}: ${printable(move.step)}${remaining(move)}`}</li>
      ))}
    </ul>
  );
}

export function Moves() {
  return (
    <section aria-label="Moves">
      <h2>Moves</h2>
      <Known reading={agreedStatus.value}>{(now) => <MoveList now={now} />}</Known>
    </section>
  );
}

export function ClusterView() {
  const now = lastStatus.value;
  return (
    <main class="page">
      {now ? (
        [Health, Charts, Members, Partitions, Moves].map((Part) => <Part now={now} />)
      ) : (
        <Known reading={status.value}>{() => null}</Known>
      )}
    </main>
  );
}
