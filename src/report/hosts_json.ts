/**
 * The JSON document of `hosts`. Its shape is a public interface.
 *
 * @module
 */
import { type BlockedPath, pathAdvice, pathsText } from "../model/network/network.ts";
import type { HostNode, NodeFacts } from "../model/facts/node.ts";
import { allObjections, eachOf, type Refusal } from "../model/problems/refusal.ts";
import { diskNotices } from "../node/disk_and_clock.ts";
import { nodeObjection } from "../classify/objections.ts";

/** What the node check of one service found on a host. */
interface ServiceCheck {
  readonly facts: NodeFacts;
  /** True if the config lists the host as a member of this service. */
  readonly desired: boolean;
  /** Ports of this host that other nodes of the service cannot reach. */
  readonly blocked?: readonly BlockedPath[];
}

/** A host of the config, with one check for each service that may use it. */
export interface HostLook {
  readonly node: HostNode;
  readonly glimpses: readonly ServiceCheck[];
  /** Jobs on the host that may stop several members at once. */
  readonly automatic?: readonly HostProblem[];
}

export interface HostsDocument {
  readonly schemaVersion: 1;
  readonly hosts: readonly HostStatus[];
}

export interface HostStatus {
  readonly name: string;
  /** The address for SSH. */
  readonly host: string;
  readonly manageable: boolean;
  /** What keeps Quorate from changing anything there, in the order in which a run meets it. */
  readonly troubles: readonly HostProblem[];
  /** Problems that block no change, but should be fixed. */
  readonly notices: readonly HostProblem[];
}

export interface HostProblem {
  /** A stable code for the problem, such as `hostKeyUnknown`, `notRoot` or `clock`. */
  readonly code: string;
  readonly detail: string;
  readonly unblock: string;
}

/** The hosts of all configs as one document, in config order. */
export const hostsDocument = (looks: readonly HostLook[]): HostsDocument => ({
  schemaVersion: 1,
  hosts: looks.map(statusOf),
});

function statusOf({ node, glimpses, automatic = [] }: HostLook): HostStatus {
  const desired = glimpses.filter((one) => one.desired);
  const judged = (desired.length > 0 ? desired : glimpses).map(({ facts, blocked = [] }) => {
    const troubles = obstacles(node, facts).map((refusal) => problemOf(refusal, facts));
    return { troubles, notices: [...noticesOf(node, facts, troubles), ...networkProblem(blocked)] };
  });
  // A host without a member belongs to no service yet, so it is ready if any service could use it.
  const counted = desired.length > 0
    ? judged
    : judged.toSorted((a, b) => a.troubles.length - b.troubles.length).slice(0, 1);
  const troubles = distinct(counted.flatMap((one) => one.troubles));
  const notices = distinct([...counted.flatMap((one) => one.notices), ...automatic]);
  return { name: node.name, host: node.host, manageable: troubles.length === 0, troubles, notices };
}

/** Everything for which a run would refuse to act here. */
function obstacles(node: HostNode, facts: NodeFacts): readonly Refusal[] {
  const { notRoot: _, ...asRoot } = facts;
  return eachOf(allObjections([
    nodeObjection(node, facts),
    nodeObjection(node, asRoot),
    facts.process === "yes" || facts.disk?.readOnly
      ? undefined
      : eachOf(nodeObjection(node, facts, "start")).find(({ reason }) => reason?.kind === "diskFull"),
  ]));
}

const problemOf = ({ evidence, unblock, reason }: Refusal, { trouble }: NodeFacts): HostProblem =>
  reason?.kind === "unreachable" && trouble !== undefined
    ? { code: trouble.code, detail: trouble.detail, unblock: trouble.unblock }
    : { code: reason?.kind ?? "other", detail: evidence, unblock };

/** Only the notices about the host. `status` shows those about the service. */
function noticesOf(
  { name }: HostNode,
  { notices, disk }: NodeFacts,
  troubles: readonly HostProblem[],
): readonly HostProblem[] {
  const isDiskReported = troubles.some(({ code }) => code.startsWith("disk"));
  return [
    ...notices.filter(({ code, relayed }) => code === "clock" && !relayed).map(({ code, text }) => ({
      code,
      detail: text,
      unblock: `run \`timedatectl set-ntp true\` on ${name}`,
    })),
    ...(isDiskReported ? [] : diskNotices(disk)).map(({ code, text }) => ({
      code,
      detail: text,
      unblock: `free some space on ${name}`,
    })),
  ];
}

const networkProblem = (blocked: readonly BlockedPath[]): readonly HostProblem[] =>
  blocked.length === 0 ? [] : [{
    code: "network",
    detail: pathsText(blocked),
    unblock: pathAdvice(blocked, false) || "see `quorate status`",
  }];

const distinct = (all: readonly HostProblem[]): readonly HostProblem[] => [
  ...new Map(all.map((one) => [JSON.stringify(one), one])).values(),
];
