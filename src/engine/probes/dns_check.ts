/**
 * S12: refuses a member address that no other host can resolve. `host` may be an ssh_config alias that only the
 * management node knows, and without `address` the members would be configured with it.
 *
 * @module
 */
import { isIP } from "node:net";
import { advise } from "../../model/advice/advise.ts";
import type { Change } from "../../model/runs/change.ts";
import type { Reply } from "../../model/io/fleet.ts";
import type { HostNode } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { quote } from "../../playbook/dsl/render.ts";
import { manageable } from "../../rules/reports/refused_writes_and_alarms.ts";
import type { ServiceRun } from "../outside.ts";
import { cannotStart } from "../steps/failed_preflight.ts";

const TIMEOUT_MS = 15_000;
/**
 * The exit code of getent(1) for a name that it cannot resolve. Any other code proves nothing: getent may not be
 * installed.
 */
const NOT_FOUND = 2;

/**
 * Refuses a change that would make a member unreachable. It tests only names that no member uses yet, so a DNS outage
 * holds up no repair.
 */
export async function unresolvableAddress(
  { target, outside }: ServiceRun,
  change: Change,
  seen: Observation,
): Promise<Refusal | undefined> {
  const withNewName = addressedNodes(change).filter(({ address }) =>
    isIP(address) === 0 && !isKnown(seen, address)
  );
  if (withNewName.length === 0) return undefined;
  const isManageable = manageable(seen);
  const members = new Set([
    ...target.desired.map((node) => node.name),
    ...seen.members.map((member) => member.node),
  ]);
  const hosts = target.nodes.filter(({ name }) => members.has(name) && isManageable[name]);
  const results = await Promise.all(withNewName.map(async (node) => {
    const others = hosts.filter(({ name }) => name !== node.name);
    const asked = others.length === 0 ? hosts : others;
    const script = `getent ahosts ${quote(node.address)}`;
    const replies = await Promise.all(
      asked.map(({ name }) => outside.fleet.run(name, script, { timeoutMs: TIMEOUT_MS })),
    );
    return replies.length > 0 && replies.every(isNotFound) ? [node] : [];
  }));
  const unresolved = results.flat();
  const [first] = unresolved;
  if (first === undefined) return undefined;
  const names = unresolved.map(({ name }) => name).join(", ");
  const places = unresolved.map(({ name, address }) => `${name} at ${address}`).join(", ");
  return cannotStart(
    first.name,
    `the members would have to reach ${places}, but the other hosts cannot resolve that host name`,
    advise(
      {
        if: "the host name is an alias from ssh_config",
        set: `\`address\` of ${names} in the config to the address in the members' network`,
      },
      "otherwise",
      { fix: "name resolution", on: "the hosts" },
    ),
  );
}

/** The nodes whose configured address this change passes to the service. */
function addressedNodes(change: Change): readonly HostNode[] {
  switch (change.case) {
    case "bootstrap":
      return change.nodes;
    case "add":
    case "replace":
    case "repairWiped":
      return [change.node];
    case "repairConfig": {
      const values = [...Object.values(change.settings), change.peerUrl ?? ""];
      return values.some((text) => text.includes(change.node.address)) ? [change.node] : [];
    }
    default:
      return [];
  }
}

const isKnown = ({ members }: Observation, address: string): boolean =>
  members.some((member) => member.peerUrls.some((url) => url.split(/[/:]+/).includes(address)));

const isNotFound = (reply: Reply): boolean => reply.kind === "exited" && reply.code === NOT_FOUND;
