/**
 * Updates the record of the clients. The node check already shows who is connected. Reading a client unit's state and
 * address list, and testing a client configuration, need a survey: an extra script that costs a round trip.
 *
 * @module
 */
import type { ClientRecord } from "../../model/network/clients.ts";
import { endpointIn } from "../../model/network/endpoint.ts";
import type { HostNode } from "../../model/facts/node.ts";
import type { Memory, Observation } from "../../model/facts/observation.ts";
import { checkTimeoutMs } from "../../node/check.ts";
import { askClientUnits, readClientProcess, readClientUnits, resolvedIn } from "../../node/client_units.ts";
import { askConnections, readConnections } from "../../node/connections.ts";
import { askNewClient, CONNECT_TIMEOUT_MS, newClientOn, readNewClient } from "../../node/new_client.ts";
import { configOn, isConfigUntested, lacksOwnMember } from "../../observe/clients/configs.ts";
import { clientName } from "../../observe/clients/connected.ts";
import { type ClientCheck, trackClients } from "../../observe/clients/track.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import { canonicalIp, isLoopbackAddress } from "../../playbook/formats/ip_address.ts";
import type { ServiceRun } from "../outside.ts";

/** The maximum number of client processes without a systemd unit that a survey reads on one host. */
const MOST_PROCESSES = 20;

const checkOf = (
  { target, outside, service, afterRecovery }: ServiceRun,
  seen: Observation,
): ClientCheck => ({
  target,
  seen,
  wallMs: outside.clock.wall(),
  publishes: outside.publish !== undefined,
  hasLease: outside.leases !== undefined,
  afterRecovery,
  declaredUnitsFollow: service.clientConfig?.followsMembers,
});

/**
 * Puts the record of the clients into the memory. Returns the same object if nothing has changed, so that a steady run
 * writes nothing.
 */
export const withRecord = (memory: Memory, clients: ClientRecord | undefined): Memory =>
  clients === undefined || JSON.stringify(clients) === JSON.stringify(memory.clients)
    ? memory
    : { ...memory, clients };

/** The record of the clients, updated from the node check alone, without a survey. */
export const checkedClients = (
  run: ServiceRun,
  seen: Observation,
  memory: Memory,
): ClientRecord | undefined => trackClients(memory.clients, checkOf(run, seen));

/**
 * Returns the memory with the clients updated from this check and from a survey of the hosts. `connectsFrom` selects
 * the hosts that test their client configuration.
 */
export async function withSurveyedClients(
  run: ServiceRun,
  seen: Observation,
  memory: Memory,
  connectsFrom: (node: string) => boolean = () => true,
): Promise<Memory> {
  const record = checkedClients(run, seen, memory);
  if (record === undefined || seen.state !== "held") return withRecord(memory, record);
  const { nodes } = run.target;
  const answers =
    (await Promise.all(nodes.map((node) => surveyHost(run, seen, record, node, connectsFrom(node.name)))))
      .filter((answer) => answer !== undefined);
  const survey = {
    units: Object.fromEntries(answers.map(({ facts, units }) => [facts.node, units])),
    resolved: Object.fromEntries(
      nodes.map(({ name, address }) => [name, answers.flatMap(({ asks }) => resolvedIn(asks, address))]),
    ),
    processes: Object.fromEntries(answers.flatMap(({ processes }) => processes)),
    configs: Object.fromEntries(answers.map(({ facts, config }) => [facts.node, config])),
    tested: answers.map(({ facts }) => facts.node).filter(connectsFrom),
  };
  const current = { ...seen.nodes, ...Object.fromEntries(answers.map(({ facts }) => [facts.node, facts])) };
  return withRecord(
    memory,
    trackClients(memory.clients, { ...checkOf(run, { ...seen, nodes: current }), survey }),
  );
}

async function surveyHost(
  { service, target, outside }: ServiceRun,
  seen: Observation,
  record: ClientRecord,
  node: HostNode,
  connects: boolean,
) {
  const facts = seen.nodes[node.name];
  if (!facts?.reached || facts.notRoot) return undefined;
  const units = record.clients.flatMap((client) => client.node === node.name ? client.unit ?? [] : []);
  const urls = seen.members.flatMap(({ clientUrls }) => clientUrls);
  const ports = [...new Set(urls.flatMap((url) => endpointIn(url)?.ports ?? []))];
  const programs = (facts.connections?.outgoing ?? []).flatMap(({ to, program, pid, isUnit }) =>
    isUnit || !pid || isLoopbackAddress(to) ? [] : [[clientName(program, node.name), pid] as const]
  );
  // If several processes have the same name, read the one with the lowest pid, so that every survey reads the same
  // process.
  const pids = [...new Map(programs.sort(([, one], [, other]) => other - one))].slice(-MOST_PROCESSES);
  const newClient = newClientOn(service, node);
  const names = units.length + pids.length === 0 && newClient === undefined
    ? []
    : target.desired.map(({ address }) => address).filter((host) => !canonicalIp(host));
  const lines = [askClientUnits(service, { units, pids: pids.map(([, pid]) => pid), ports, names })];
  // A run checks a host without a member only once, so its connections may have changed since.
  if (facts.process === "no") lines.push("pid=", askConnections(service, node));
  const known = configOn(record, node.name);
  const mustFail = known !== undefined && lacksOwnMember(seen, known);
  if (newClient !== undefined) lines.push(askNewClient(newClient, connects && !mustFail, seen.clusterId));
  const timeoutMs = checkTimeoutMs + (newClient !== undefined && connects ? CONNECT_TIMEOUT_MS : 0);
  const asks = await outside.ask?.(service, node, lines.join("\n"), timeoutMs);
  if (asks === undefined) return undefined;
  const memberUnit = facts.unit.name ?? placedOn(service, node).unit;
  const connections = facts.connections && readConnections(asks, memberUnit);
  return {
    asks,
    facts: { ...facts, ...connections && { connections } },
    units: readClientUnits(asks, node, memberUnit),
    processes: pids.map(([name, pid]) => [name, readClientProcess(asks, node, pid)] as const),
    config: newClient && readNewClient(asks, newClient, node),
  };
}

/** Whether a managed host has a client or a client configuration, whose list a survey may read. */
export const hasReadableLists = (record: ClientRecord, seen: Observation): boolean =>
  record.clients.some(({ node }) => node !== undefined) ||
  Object.keys(seen.nodes).some((node) => isConfigUntested(record, seen, node));

/**
 * Starts the survey of the clients for a read-only check. The verdict depends only on address lists on managed hosts.
 * If there are none, `early` resolves at once, and the search for failed units runs in parallel with the other tests.
 */
export async function beginClientSurvey(
  run: ServiceRun,
  seen: Observation,
  memory: Memory,
): Promise<{ readonly early: Memory; readonly complete: Promise<Memory> }> {
  const complete = withSurveyedClients(run, seen, memory);
  const record = checkedClients(run, seen, memory);
  const hasLists = record !== undefined && hasReadableLists(record, seen);
  return { early: hasLists ? await complete : withRecord(memory, record), complete };
}
