/**
 * Brings the record of the clients up to date. The node check shows who is connected. The state and the list of a unit need a
 * survey, which costs a round trip.
 *
 * @module
 */
import type { ClientRecord } from "../../model/clients.ts";
import { endpointIn } from "../../model/endpoint.ts";
import type { HostNode } from "../../model/node.ts";
import type { Memory, Observation } from "../../model/observation.ts";
import { checkTimeoutMs } from "../../node/check.ts";
import { askClientUnits, readClientUnits, resolvedIn } from "../../node/client_units.ts";
import { askConnections, readConnections } from "../../node/connections.ts";
import { type ClientCheck, trackClients } from "../../observe/clients/track.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import { canonicalIp } from "../../playbook/formats/ip_address.ts";
import type { ServiceRun } from "../outside.ts";

const checkOf = ({ target, outside }: ServiceRun, seen: Observation): ClientCheck => ({
  target,
  seen,
  wallMs: outside.clock.wall(),
  publishes: outside.publish !== undefined,
  hasLease: outside.leases !== undefined,
});

/** Returns the same object if nothing has changed, so that a steady run writes nothing. */
export const withRecord = (memory: Memory, clients: ClientRecord | undefined): Memory =>
  clients === undefined || JSON.stringify(clients) === JSON.stringify(memory.clients)
    ? memory
    : { ...memory, clients };

/** The record after this check alone. */
export const checkedClients = (
  run: ServiceRun,
  seen: Observation,
  memory: Memory,
): ClientRecord | undefined => trackClients(memory.clients, checkOf(run, seen));

/** The memory after this check and a survey of the hosts. */
export async function withSurveyedClients(
  run: ServiceRun,
  seen: Observation,
  memory: Memory,
): Promise<Memory> {
  const record = checkedClients(run, seen, memory);
  if (record === undefined || seen.state !== "held") return withRecord(memory, record);
  const { nodes } = run.target;
  const answers = (await Promise.all(nodes.map((node) => surveyHost(run, seen, record, node))))
    .filter((answer) => answer !== undefined);
  const survey = {
    units: Object.fromEntries(answers.map(({ facts, units }) => [facts.node, units])),
    resolved: Object.fromEntries(
      nodes.map(({ name, address }) => [name, answers.flatMap(({ asks }) => resolvedIn(asks, address))]),
    ),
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
) {
  const facts = seen.nodes[node.name];
  if (!facts?.reached || facts.notRoot) return undefined;
  const units = record.clients.flatMap((client) => client.node === node.name ? client.unit ?? [] : []);
  const urls = seen.members.flatMap(({ clientUrls }) => clientUrls);
  const ports = [...new Set(urls.flatMap((url) => endpointIn(url)?.ports ?? []))];
  const names = units.length === 0
    ? []
    : target.desired.map(({ address }) => address).filter((host) => !canonicalIp(host));
  const lines = [askClientUnits(service, { units, ports, names })];
  // A run checks a host without a member only once, so its connections may have changed since.
  if (facts.process === "no") lines.push("pid=", askConnections(service, node));
  const asks = await outside.ask?.(service, node, lines.join("\n"), checkTimeoutMs);
  if (asks === undefined) return undefined;
  const memberUnit = facts.unit.name ?? placedOn(service, node).unit;
  const connections = facts.connections && readConnections(asks, memberUnit);
  return {
    asks,
    facts: { ...facts, ...connections && { connections } },
    units: readClientUnits(asks, node, memberUnit),
  };
}

/**
 * For a read-only check. Only the list of a known unit can change the verdict. Without one, `early` is ready at once, and the search
 * for failed units runs beside the other tests.
 */
export async function beginClientSurvey(
  run: ServiceRun,
  seen: Observation,
  memory: Memory,
): Promise<{ readonly early: Memory; readonly complete: Promise<Memory> }> {
  const complete = withSurveyedClients(run, seen, memory);
  const record = checkedClients(run, seen, memory);
  const hasUnits = record?.clients.some(({ unit }) => unit !== undefined);
  return { early: hasUnits ? await complete : withRecord(memory, record), complete };
}
