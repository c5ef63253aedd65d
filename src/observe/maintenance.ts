/**
 * Combines the nodes' copies of the mark `maintenance`. A mark is written to a majority of the voters while their locks are held
 * (S20). Every manager that changes something has checked a majority under the same locks, so it sees the mark.
 *
 * @module
 */
import type { NodeFacts } from "../model/facts/node.ts";
import { formerClusters, type Observation } from "../model/facts/observation.ts";
import type { Hold, Maintenance, MaintenanceEntry } from "../model/policy/maintenance.ts";
import { quorumOver } from "../model/network/network.ts";

/**
 * Adds the maintenance state to an observation. A member in maintenance counts as unhealthy even while it runs, because
 * the operator may stop it at any moment.
 */
export function withMaintenance(seen: Observation): Observation {
  if (Object.values(seen.nodes).every((facts) => facts.maintenanceMark === undefined)) return seen;
  const maintenance = newestEntries(holdersIn(seen), formerClusters(seen.nodes));
  const holdOf = (node = ""): Hold | undefined => activeHold(maintenance[node]);
  const members = seen.members.map((member) =>
    holdOf(member.node) === undefined
      ? member
      : { ...member, health: "unhealthy", caughtUp: "no", maintenance: true } as const
  );
  const nodes = Object.fromEntries(
    Object.entries(seen.nodes).map(([name, facts]) => {
      const hold = holdOf(name);
      return [name, hold === undefined ? facts : { ...facts, hold }];
    }),
  );
  const quorum = seen.state === "held" ? quorumOver(members, seen.blocked) : seen.quorum;
  return { ...seen, members, nodes, quorum, maintenance };
}

function activeHold(entry: MaintenanceEntry | undefined): Hold | undefined {
  if (!entry?.expired) return entry?.hold;
  return entry.hold?.isOpenEnded ? { ...entry.hold, isOverdue: true } : undefined;
}

/** The nodes whose copies of the mark count. A former member is excluded, because its copy may be outdated. */
export const holdersIn = ({ state, members, nodes }: Observation): readonly NodeFacts[] =>
  state === "held"
    ? members.flatMap((member) => member.role === "voter" ? nodes[member.node ?? ""] ?? [] : [])
    : Object.values(nodes);

function newestEntries(holders: readonly NodeFacts[], former: ReadonlySet<string>): Maintenance {
  const all = holders.flatMap((facts) => Object.entries(facts.maintenanceMark ?? {}));
  return Object.fromEntries([...Map.groupBy(all, ([node]) => node)].map(([node, found]) => {
    const entries = found.map(([, entry]): MaintenanceEntry =>
      entry.hold && former.has(entry.hold.cluster) ? { seq: entry.seq } : entry
    );
    const newest = entries.reduce((a, b) => compare(a, b) >= 0 ? a : b);
    const copies = entries.filter((one) => compare(one, newest) === 0);
    // A majority of the nodes decides whether the maintenance has expired, so that one wrong clock neither ends nor
    // prolongs it.
    const isExpired = 2 * copies.filter((one) => one.expired).length > copies.length;
    const { expired: _, ...entry } = newest;
    return [node, { ...entry, copies: copies.length, ...(isExpired ? { expired: true } : {}) }];
  }));
}

/**
 * Orders two entries by their sequence number. Two interrupted writes may have the same number, and then an active
 * maintenance wins.
 */
function compare(first: MaintenanceEntry, second: MaintenanceEntry): number {
  if (first.seq !== second.seq) return first.seq - second.seq;
  const firstToken = first.hold?.token ?? "";
  const secondToken = second.hold?.token ?? "";
  if (firstToken === secondToken) return 0;
  return firstToken > secondToken ? 1 : -1;
}
