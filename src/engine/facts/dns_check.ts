/**
 * S12: refuses a member address that no other host can resolve. `host` may be an ssh_config alias that only the
 * management node knows, and without `address` the members would be configured with it.
 *
 * @module
 */
import { isIP } from "node:net";
import type { Change } from "../../model/change.ts";
import type { Reply } from "../../model/fleet.ts";
import type { HostNode } from "../../model/node.ts";
import type { Observation } from "../../model/observation.ts";
import type { Refusal } from "../../model/refusal.ts";
import { quote } from "../../playbook/dsl/render.ts";
import { manageable } from "../../rules/reports/refused_writes_and_alarms.ts";
import type { ServiceRun } from "../outside.ts";
import { cannotStart } from "../steps/failed_preflight.ts";

const TIMEOUT_MS = 15_000;
/** getent(1): no such name was found, maybe because no name server answers. Any other end proves nothing: a node may have no getent. */
const NOT_FOUND = 2;

/** Why this change would cut a member off, if it would. Only names are asked for that no member has yet. */
export async function unfound(
  { target, outside }: ServiceRun,
  change: Change,
  seen: Observation,
): Promise<Refusal | undefined> {
  const fresh = addressed(change).filter(({ address }) => isIP(address) === 0 && !isKnown(seen, address));
  if (fresh.length === 0) return undefined;
  const can = manageable(seen);
  const members = new Set([...target.desired.map((n) => n.name), ...seen.members.map((m) => m.node)]);
  const hosts = target.nodes.filter(({ name }) => members.has(name) && can[name]);
  const lost = await Promise.all(fresh.map(async (node) => {
    const others = hosts.filter(({ name }) => name !== node.name);
    const asked = others.length === 0 ? hosts : others;
    const script = `getent ahosts ${quote(node.address)}`;
    const said = await Promise.all(
      asked.map(({ name }) => outside.fleet.run(name, script, { timeoutMs: TIMEOUT_MS })),
    );
    return said.length > 0 && said.every(isNotFound) ? [node] : [];
  }));
  const all = lost.flat();
  const [first] = all;
  if (first === undefined) return undefined;
  const names = all.map(({ name }) => name).join(", ");
  const places = all.map(({ name, address }) => `${name} at ${address}`).join(", ");
  return cannotStart(
    first.name,
    `the members would have to reach ${places}, but the other hosts cannot resolve that host name`,
    `if the host name is an alias from ssh_config, set \`address\` of ${names} in the config to the ` +
      "address in the members' network. Otherwise fix name resolution on the hosts",
  );
}

/** Who is given the address that the config has. */
function addressed(change: Change): readonly HostNode[] {
  switch (change.case) {
    case "bootstrap":
      return change.nodes;
    case "add":
    case "replace":
    case "repairWiped":
      return [change.node];
    case "repairConfig": {
      const told = [...Object.values(change.settings), change.peerUrl ?? ""];
      return told.some((text) => text.includes(change.node.address)) ? [change.node] : [];
    }
    default:
      return [];
  }
}

const isKnown = ({ members }: Observation, address: string): boolean =>
  members.some((m) => m.peerUrls.some((url) => url.split(/[/:]+/).includes(address)));

const isNotFound = (reply: Reply): boolean => reply.kind === "exited" && reply.code === NOT_FOUND;
