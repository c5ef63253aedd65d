/**
 * Reads the settings that a running member actually uses: its listening sockets, and the values that its plugin can
 * query.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import type { EffectiveSettings } from "../../model/settings/settings.ts";
import { portOf, readSockets } from "../../node/listening_sockets.ts";
import type { ServiceRun } from "../outside.ts";

/** The timeout is short, because this query serves only a report, and may delay a repair. */
const TIMEOUT_MS = 5_000;

/** Queries the member's sockets and settings. Undefined if the process in `seen` gave no answer. */
export async function readEffectiveSettings(
  { service, outside }: ServiceRun,
  node: HostNode,
  seen: Observation,
): Promise<EffectiveSettings | undefined> {
  const facts = seen.nodes[node.name];
  const member = memberOn(seen, node.name);
  // `run` identifies one start of the process, and begins with "PID@".
  const pid = /^\d+(?=@)/.exec(facts?.activity?.run ?? "")?.[0];
  if (pid === undefined || member === undefined) return undefined;
  const { effective } = service;
  // Right after a start, the check may have seen only a wrapper script, which listens on nothing.
  const askSockets = 'quorate_is_shell "$pid" || ask sockets 0 look_sockets "$pid"';
  const text = `pid=${pid}\n${effective?.ask(node) ?? ""}\n${askSockets}\n`;
  const asks = await outside.ask?.(service, node, text, TIMEOUT_MS) ?? {};
  const ownPorts = service.ports?.(node).map(({ port }) => port) ?? [];
  const sockets = readSockets(asks.sockets, ownPorts);
  const values = effective?.read(asks);
  // Ignore ports that are not always open. A leader's ports open and close with elections, and the other role of a
  // shared process, such as a Kafka broker, opens its ports long after the member serves.
  const isRelevant = (port: number): boolean =>
    !service.leaderPorts?.(node).includes(port) && (!facts?.sharesProcess || ownPorts.includes(port));
  return sockets && {
    ...values && { values },
    sockets: sockets.filter((socket) => isRelevant(portOf(socket))),
    advertised: [...new Set([...member.peerUrls, ...member.clientUrls])].sort(),
  };
}
