/**
 * controller.quorum.voters of a static quorum, and how it follows a voter that has moved to another host.
 *
 * A repaired voter has the mark `successor`, with its endpoint and those of its former hosts. Only these entries are changed, so a list
 * that names the hosts differently than the config stays as it is.
 *
 * @module
 */
import {
  advise,
  type Asked,
  type Asks,
  type NodeFacts,
  type Notice,
  type Observation,
  outputOf,
  type Settings,
  voters,
} from "quorate";
import { overridesIn } from "../adopt/start.ts";
import { listIn } from "../broker/broker.ts";
import { type KafkaKraftOptions, nodeIdIn } from "../options.ts";

/** The exit code of `kafka_last_voters` if the log records no voters, as in a static quorum. */
const NO_VOTERS_RECORD = 1;

export const VOTERS = "controller.quorum.voters";

export type SuccessorMark = NonNullable<NodeFacts["tookOver"]>;

/** The mark `successor`, if it is about this node id. `since` is the leader's offset at the start of this disk. */
export function successionIn(
  mark: Asked | undefined,
  nodeId: string | undefined,
): (SuccessorMark & { readonly since: number }) | undefined {
  const field = (key: string): string | undefined =>
    new RegExp(`^${key}=(.+)$`, "m").exec(outputOf(mark) ?? "")?.[1];
  const to = field("to");
  if (to === undefined || field("voter") !== nodeId) return undefined;
  const from = field("from")?.split(",").filter((former) => former !== "") ?? [];
  return { to, from, since: Number(field("since") ?? 0) };
}

/** One entry of a list such as `1@n1:9093, 2@n2:9093`. */
const ENTRY = /[^,\s]+/g;

/**
 * Returns `list` with this node id's entry at its new endpoint, if the entry has one of the former endpoints.
 */
export function moved(list: string, id: string, { from, to }: SuccessorMark): string {
  const formerEntries = from.map((former) => `${id}@${former}`);
  return list.replace(ENTRY, (entry) => formerEntries.includes(entry) ? `${id}@${to}` : entry);
}

/** `list` after all moves that the voters' nodes have recorded. */
const afterMoves = (list: string, seen: Observation): string =>
  voters(seen).reduce((text, member) => {
    const succession = seen.nodes[member.node ?? ""]?.tookOver;
    return succession === undefined ? text : moved(text, nodeIdIn(member.id), succession);
  }, list);

/** The voter list for a node that has none, which is the leader's list. */
export function voterList(seen: Observation): string | undefined {
  const list = seen.nodes[seen.members.find((member) => member.leader)?.node ?? ""]?.settings?.[VOTERS];
  return list ? afterMoves(list, seen) : undefined;
}

/** The endpoints that any node has for this node id. */
export const endpointsOf = (id: string, seen: Observation): readonly string[] => [
  ...new Set(
    Object.values(seen.nodes).flatMap(({ settings }) => settings?.[VOTERS]?.split(/[,\s]+/) ?? [])
      .flatMap((entry) => entry.startsWith(`${id}@`) ? [entry.slice(id.length + 1)] : []),
  ),
];

/** The voter list that this node needs, if its own list still names the former host of a voter. */
export function outdatedList({ settings }: NodeFacts, seen: Observation): Settings {
  const list = settings?.[VOTERS] ?? "";
  const wanted = afterMoves(list, seen);
  return wanted === list ? {} : { [VOTERS]: wanted };
}

/**
 * A controller without a leader that knows no voters: its data is that of a static quorum, and its settings have no list. An empty log
 * proves nothing, because a controller that joins a dynamic quorum has one too.
 */
export function missingList(
  asks: Asks,
  settings: NodeFacts["settings"],
  options: KafkaKraftOptions,
): readonly Notice[] {
  const hasLog = !outputOf(asks.disk)?.endsWith(" blank\n");
  const isStatic = asks.static !== undefined && asks.voters?.code === NO_VOTERS_RECORD && hasLog;
  const isController = listIn(settings?.["process.roles"]).includes("controller");
  const hasList = Boolean(settings?.[VOTERS]) || overridesIn(asks).has(VOTERS);
  if (!isStatic || !isController || hasList) return [];
  return [{
    code: "unit",
    certainty: "proven",
    text:
      `the controller knows no voters: its data is that of a static quorum (kraft.version=0), and ${VOTERS} is not set`,
    cure: advise(
      { restore: `the former ${VOTERS}=ID@HOST:PORT,…`, in: options.config },
      "and",
      { restart: "the controller" },
      ".",
      { note: "the bootstrap servers do not replace that list" },
      { doNot: ["format", "anything"] },
    ),
    effect: { does: "restarts" },
  }];
}
