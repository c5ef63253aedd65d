/**
 * Parses metad's answers. Whatever cannot be read is unknown, because a default could be mistaken for a fact.
 *
 * @module
 */
import type { Asked, Asks, Identity, NodeReading, RecordedMember, ServiceView, Tri } from "quorate";

type Json = Readonly<Record<string, unknown>>;

function jsonOf(asked: Asked | undefined): Json | undefined {
  if (asked?.code !== 0) return undefined;
  try {
    const value: unknown = JSON.parse(asked.out);
    return typeof value === "object" && value !== null ? { ...value } : undefined;
  } catch {
    return undefined;
  }
}
const text = (value: unknown): string | undefined =>
  typeof value === "string" && value !== "" ? value : undefined;
const whole = (value: unknown): bigint | undefined =>
  typeof value === "number" && Number.isSafeInteger(value) ? BigInt(value) : undefined;

export function readMetad(asks: Asks): NodeReading {
  const status = jsonOf(asks.status);
  return {
    view: asks.status === undefined ? undefined : viewOf(status, asks),
    disk: diskOf(asks.disk),
    dataPath: /^METAD_DATA=(.+)$/m.exec(asks.env?.out ?? "")?.[1],
    settings: undefined,
    installed: text(status?.version),
    notices: [],
  };
}

function viewOf(status: Json | undefined, asks: Asks): ServiceView {
  const [clusterId, memberId] = [text(status?.cluster), text(status?.id)];
  const identity = clusterId && memberId ? { clusterId, memberId } : undefined;
  const leaderId = text(status?.leader);
  const read = jsonOf(asks.members);
  // The member is healthy only if a majority has confirmed a read through this very member.
  const linearizable: Tri = read !== undefined && read.by === memberId && read.cluster === clusterId
    ? "yes"
    : status !== undefined && leaderId === undefined
    ? "no"
    : "unknown";
  const role = status?.role;
  return {
    identity,
    linearizable: role === "learner" ? "no" : linearizable,
    local: status === undefined ? "unknown" : leaderId === undefined ? "no" : "yes",
    members: membersOf(linearizable === "yes" ? read?.members : status?.members),
    leaderId,
    role: role === "voter" || role === "learner" ? role : undefined,
    term: whole(status?.term),
    index: whole(status?.index),
    version: text(status?.version),
    alarms: [],
    pristine: "no",
    trouble: status === undefined ? saidBy(asks.status) : undefined,
  };
}

const saidBy = (asked: Asked | undefined): string =>
  asked?.code === "timedOut" ? "metad did not answer in time" : asked?.err.trim().split("\n").at(-1) ?? "";

/** One unreadable entry makes the whole list unknown, because that member would otherwise seem to have left. */
function membersOf(list: unknown): readonly RecordedMember[] | undefined {
  if (!Array.isArray(list) || list.length === 0) return undefined;
  const members = list.map((one: Json): RecordedMember | undefined => {
    const [id, url] = [text(one.id), text(one.url)];
    const role = one.role === "learner" || one.role === "voter" ? one.role : undefined;
    if (id === undefined || url === undefined || role === undefined) return undefined;
    // A member without a name was registered, but has never started.
    const name = text(one.name) ?? "";
    return { id, name, role, peerUrls: [url], clientUrls: name === "" ? [] : [url] };
  });
  return members.every((m) => m !== undefined) ? members : undefined;
}

/** `metad_disk_id` exits with 0 and prints both ids, or with 1 if there is no data. Any other result is unknown. */
function diskOf(asked: Asked | undefined): Identity | "none" | "unknown" {
  if (asked?.code === 1) return "none";
  const [, clusterId, memberId] = asked?.code === 0
    ? /^([0-9a-f]+) ([0-9a-f]+)\n$/.exec(asked.out) ?? []
    : [];
  return clusterId === undefined || memberId === undefined ? "unknown" : { clusterId, memberId };
}

/**
 * A member is healthy only if it has answered itself. It is down if it has never started, or has failed to answer a healthy
 * member.
 */
export const readPeers = (asks: Asks, members: readonly RecordedMember[]): Readonly<Record<string, Tri>> =>
  Object.fromEntries(members.map((m): [string, Tri] => {
    const asked = asks[`peer.${m.id}`];
    if (asked === undefined) return [m.id, m.name === "" ? "no" : "unknown"];
    if (asked.code === 0) return [m.id, jsonOf(asked)?.by === m.id ? "yes" : "unknown"];
    return [
      m.id,
      asked.code === "timedOut" || /does not answer|no leader|no majority/.test(asked.err) ? "no" : "unknown",
    ];
  }));
