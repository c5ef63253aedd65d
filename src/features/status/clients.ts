/**
 * The clients in `status -v` and in its JSON.
 *
 * @module
 */
import {
  type Client,
  type ClientRecord,
  type ConnectResult,
  type ListedMembers,
  listedMembers,
  MOST_CLIENTS,
} from "../../model/network/clients.ts";
import { memberText, type Observation } from "../../model/facts/observation.ts";
import { blank, columns, type Line } from "../../report/lines.ts";
import { wouldBeSeen } from "../../observe/clients/connected.ts";
import { originText } from "../../model/network/client_text.ts";

export interface ClientStatus {
  readonly name: string;
  readonly node?: string;
  readonly unit?: string;
  /**
   * `missing`: the client has not reconnected after an outage or a membership change. `gone`: it has disconnected at
   * some other time.
   */
  readonly state: "connected" | "missing" | "failed" | "gone" | "unknown";
  readonly connectedTo: readonly string[];
  /** When the client was first seen, as ISO 8601 in UTC. */
  readonly firstSeen: string;
  readonly list: ListedMembers;
}

/** The service's own client configuration on one host, and whether a new client connects with it. */
export type ClientConfigStatus = ConnectResult & { readonly node: string; readonly list: ListedMembers };

export const clientConfigsOf = (
  { clients, voters }: ClientRecord,
  seen: Observation,
): readonly ClientConfigStatus[] =>
  clients.filter(({ config }) => config !== undefined).map((client) => {
    const result = seen.state === "held" ? client.config?.result : undefined;
    const untested: ConnectResult = { connects: "unknown", why: "not tested" };
    return { node: client.node ?? "", list: listedMembers(client, voters), ...result ?? untested };
  });

const listText = (list: ListedMembers): string =>
  `${list.members.join(", ") || "no member"} (${originText(list)})`;

function configLines(configs: readonly ClientConfigStatus[]): readonly Line[] {
  if (configs.length === 0) return [];
  const heading = ["NEW CLIENT ON", "STARTS FROM", "CONNECTS"].map((name) => ["dim", name] as const);
  const rows = configs.map((config) => [
    config.node,
    listText(config.list),
    config.connects === "yes" ? "yes" : `${config.connects}: ${config.why}`,
  ]);
  return [blank, ...columns([heading, ...rows], "  ")];
}

export const clientsOf = ({ clients, voters }: ClientRecord, seen: Observation): readonly ClientStatus[] =>
  clients.filter(({ config }) => config === undefined).map((client) => {
    const { name, node, unit, connectedTo, firstSeenMs } = client;
    const state = stateOf(client, seen);
    return {
      name,
      ...node !== undefined && { node },
      ...unit !== undefined && { unit },
      state,
      connectedTo: state === "connected" ? connectedTo : [],
      firstSeen: new Date(firstSeenMs).toISOString(),
      list: listedMembers(client, voters),
    };
  });

function stateOf(client: Client, seen: Observation): ClientStatus["state"] {
  const isListed = client.connectedTo.some((node) =>
    seen.nodes[node]?.connections?.incoming.includes(client.name)
  );
  if (seen.state !== "held" || !(isListed || wouldBeSeen({ seen }, client))) return "unknown";
  if (client.hasFailed) return "failed";
  if (client.connectedTo.length > 0) return "connected";
  return client.isMissing ? "missing" : "gone";
}

export function clientLines(record: ClientRecord | undefined, seen: Observation): readonly Line[] {
  if (record === undefined) return [];
  const rows = clientsOf(record, seen).map(({ name, state, connectedTo, list }) => [
    name,
    state,
    connectedTo.join(", ") || "-",
    listText(list),
  ]);
  const heading = ["CLIENT", "STATE", "CONNECTED TO", "STARTS FROM"].map((name) => ["dim", name] as const);
  const unread = seen.members.filter(({ node = "" }) => !seen.nodes[node]?.connections).map(memberText);
  const notes = [
    rows.length === 0 && "No client was seen.",
    record.clients.length >= MOST_CLIENTS && `At most ${MOST_CLIENTS} clients are recorded.`,
    unread.length > 0 && `The connections of ${unread.join(", ")} are unknown.`,
    "Short connections and proxies hide some clients.",
  ];
  return [
    blank,
    ...rows.length === 0 ? [] : columns([heading, ...rows], "  "),
    [["dim", `  ${notes.filter(Boolean).join(" ")}`]],
    ...configLines(clientConfigsOf(record, seen)),
  ];
}
