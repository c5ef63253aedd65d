/**
 * Reports the clients that have failed, have not reconnected, or would not find the cluster at their next start. An
 * alert is sent only after an outage, the removal of a member, or a failed connection test.
 *
 * @module
 */
import { advise, adviseAll } from "../../model/advice/advise.ts";
import type { Warning } from "../../model/problems/assessment.ts";
import {
  type Client,
  type ClientRecord,
  listedAtNextStart,
  type ListedMembers,
  listedMembers,
} from "../../model/network/clients.ts";
import type { Problem } from "../../model/problems/problem.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { quote } from "../../playbook/dsl/render.ts";
import type { RuleInput } from "../rule.ts";
import { desiredEndpoints, isTooShort, needsAddress } from "./lists.ts";
import { namesText, strandedText, updateAdvice, updatedCommand } from "../../model/network/client_text.ts";

type State = Pick<RuleInput, "target" | "seen" | "memory" | "judge" | "wallMs">;

/** How long a connected client is reported, if its list is only assumed. A newer member among its connections speaks against that list. */
const ASSUMED_MS = { unopposed: 86_400_000, opposed: 600_000 } as const;

/** The record of the clients. Undefined without a quorum, because no client can connect then. */
const recordOf = ({ seen, memory }: State): ClientRecord | undefined =>
  seen.state === "held" ? memory.clients : undefined;

/**
 * The client problems that send an alert. A failed unit counts only if it has not reconnected since an outage or a
 * removal, because any other failure may be unrelated.
 */
export const clientProblems = (state: State): readonly Refusal[] =>
  problemsWith(state, ({ isMissing }) => isMissing === true);

/**
 * The client problems that a report shows on its first screen. They include every failed unit, because without a stored
 * history, as in `audit --from`, its cause is unknown.
 */
export const shownClientProblems = (state: State): readonly Refusal[] => problemsWith(state, () => true);

/**
 * Collects the client problems. Outdated address lists come first, because a failed unit may need its new list to
 * start.
 */
function problemsWith(state: State, failureCounts: (client: Client) => boolean): readonly Refusal[] {
  const record = recordOf(state);
  if (record === undefined) return [];
  return [
    ...failedConnections(state, record),
    ...outdatedLists(state, record, record.clients.filter((client) => isStranded(client, record))),
    ...failedUnits(record.clients.filter((client) => client.hasFailed && failureCounts(client))),
  ];
}

/** The warnings that `problems` do not already state. */
export function clientWarnings(state: State, problems: readonly Problem[]): readonly Warning[] {
  const record = recordOf(state);
  if (record === undefined) return [];
  const { clients } = record;
  const named = problems.flatMap(({ reason }) => reason?.kind === "lastAddress" ? reason.clients : []);
  const outdated = clients.filter((client) =>
    hasOutdatedList(client, record) && !isStranded(client, record) && !named.includes(client.name)
  );
  return [
    ...outdatedLists(state, record, outdated),
    ...notReconnected(state, clients.filter(({ hasFailed, isMissing }) => isMissing && !hasFailed)),
  ].map(({ evidence, unblock = "", certainty }: Problem) => ({
    code: "client",
    nodes: [],
    evidence,
    unblock,
    ...certainty && { certainty },
  }));
}

/**
 * The address list to report for a client. An assumed list of a running process is only a lower bound, so it is
 * reported only if it names no member any more. Otherwise the list for the next start is reported.
 */
function reportedList(client: Client, voters: ClientRecord["voters"]): ListedMembers {
  const listed = listedMembers(client, voters);
  const isLowerBound = listed.isRunning && listed.origin === "assumed" && listed.members.length > 0;
  return isLowerBound ? listedAtNextStart(client, voters) : listed;
}

/**
 * Whether the client's list has lost members, and now has too few. A list that has always named only one member is the
 * operator's choice.
 */
export function hasOutdatedList(client: Client, { voters }: ClientRecord): boolean {
  const listed = reportedList(client, voters);
  const connects = client.config?.result?.connects;
  // A failed connection test is reported separately. A list that works although it names no member points to a proxy,
  // or to another cluster.
  if (connects === "no" || (connects === "yes" && listed.members.length === 0)) return false;
  if (!needsAddress(client) || !isTooShort(listed, voters.length)) return false;
  return listed.members.length < client.mostListed ||
    (listed.members.length === 0 && listed.origin === "read");
}

/**
 * Whether to report that this client's list is outdated. A list that has never named a member may point to a proxy, and
 * a client that was seen only briefly may never return.
 */
function isStranded(client: Client, record: ClientRecord): boolean {
  if (!hasOutdatedList(client, record) || client.mostListed === 0) return false;
  if (client.list.origin !== "read" && !client.isRegular && !(client.unit && client.running)) return false;
  // The client is connected, and knows a newer member. So either the assumed list is wrong, or the client discovers new
  // members.
  if (client.knowsNewerMember && client.connectedTo.length > 0) return false;
  return client.lostDeadMember === true || listedMembers(client, record.voters).members.length === 0;
}

function outdatedLists(
  state: State,
  { voters }: ClientRecord,
  outdated: readonly Client[],
): readonly Refusal[] {
  const clients = outdated.filter((client) => {
    const { connectedTo, knowsNewerMember, shortenedMs = state.wallMs } = client;
    if (reportedList(client, voters).origin === "read" || connectedTo.length === 0) return true;
    return state.wallMs - shortenedMs < ASSUMED_MS[knowsNewerMember ? "opposed" : "unopposed"];
  });
  if (clients.length === 0) return [];
  const stranded = clients.map((client) => ({ name: client.name, ...reportedList(client, voters) }));
  const endpoints = desiredEndpoints(state);
  const isProven = clients.some((client) =>
    reportedList(client, voters).origin === "read" && client.mostListed > 0
  );
  const when = stranded.some(({ isRunning }) => isRunning) ? "" : " after a restart";
  return [{
    rule: "S31",
    evidence: `a client needs the new addresses: ${
      strandedText(stranded)
    }, and may not find the cluster${when}`,
    certainty: isProven ? "proven" : "probable",
    unblock: updateAdvice(state.target.service, { stranded, ...endpoints !== undefined && { endpoints } }),
    // The reason omits the clients' names, so that updating one client does not trigger a new alert for the others.
    reason: { kind: "clientStranded" },
    preconditions: [{ kind: "changedByHand", what: "clientList" }],
  }];
}

function failedConnections(state: State, { clients, voters }: ClientRecord): readonly Refusal[] {
  const failures = clients.flatMap((client) => {
    const { node = "", list, config } = client;
    if (config?.result?.connects !== "no" || config.isIgnored) return [];
    const listed = listedMembers({ ...client, followsPublished: false }, voters).members.join(", ") ||
      "no member";
    const file = list.files?.join(", ");
    const setting = client.name.slice(0, -` on ${node}`.length);
    const which = setting === file ? "which" : `whose ${setting}`;
    return { node, cause: `${file}, ${which} lists ${listed}: ${config.result.why}` };
  });
  if (failures.length === 0) return [];
  const clauses = [...Map.groupBy(failures, ({ cause }) => cause)].map(([cause, group]) =>
    `a new client on ${namesText(group.map(({ node }) => node))} cannot connect with ${cause}`
  );
  const endpoints = desiredEndpoints(state);
  return [{
    rule: "node",
    evidence: clauses.join("; "),
    unblock: advise(
      { check: "that file, its credentials, and the network to the members" },
      endpoints !== undefined && { note: `the full list is \`${endpoints}\`` },
    ),
    reason: { kind: "clientCannotConnect" },
    preconditions: [{ kind: "changedByHand", what: "clientList" }],
  }];
}

function failedUnits(clients: readonly Client[]): readonly Refusal[] {
  const hosts = [...Map.groupBy(clients, ({ node = "" }) => node)].map(([node, failed]) => {
    const units = failed.map(({ unit = "" }) => quote(unit)).join(" ");
    return {
      do: "run",
      node,
      command: `systemctl reset-failed ${units} && systemctl start ${units}`,
    } as const;
  });
  const [first, ...others] = hosts;
  if (first === undefined) return [];
  const names = namesText(clients.map(({ name }) => name));
  return [{
    rule: "node",
    evidence: clients.length === 1 ? `the client ${names} has failed` : `the clients ${names} have failed`,
    unblock: adviseAll(hosts.map(({ node, command }) => advise({ shell: command, on: node }))),
    reason: { kind: "clientFailed" },
    remedies: [first, ...others],
  }];
}

function notReconnected({ target }: State, clients: readonly Client[]): readonly Problem[] {
  if (clients.length === 0) return [];
  const [has, it] = clients.length === 1 ? ["has", "it"] : ["have", "them"];
  return [{
    evidence: `${
      namesText(clients.map(({ name }) => name))
    } ${has} not reconnected since the last outage or change of members`,
    certainty: "probable",
    unblock: advise(
      { if: "`quorate status` still shows this after a minute", restart: it },
      "or",
      { to: `forget ${it}`, run: updatedCommand(target.service) },
    ),
  }];
}
