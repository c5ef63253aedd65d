/**
 * Handles the join of a second monitor. A single monitor can add the second monitor to its map at any moment,
 * and then has no quorum without it. So stopping or losing the second monitor during its join stops the
 * service.
 *
 * @module
 */
import {
  advise,
  all,
  type Change,
  type HostNode,
  must,
  node,
  type NodeFacts,
  not,
  type Objection,
  type Observation,
  quorumHeld,
  recorded,
  run,
  sh,
  starts,
  step,
} from "quorate";
import { type Context, layout } from "./context.ts";
import { addressesOf, monitorOn } from "./options.ts";
import { detailsOf } from "./details.ts";

/** The quorum is held without the monitor on this node. */
const isNoMember = (node: HostNode) => all(quorumHeld, not(recorded(node)));

export const mustBeNoMember = (node: HostNode) =>
  step(
    "must-be-no-member",
    must(
      isNoMember(node),
      `either ${node.name} has just become a member, or the other monitors have no quorum without it`,
      advise({ nothing: "the next run checks again" }),
      { actionable: false },
    ),
    { title: `check that the other monitors hold the quorum, and that ${node.name} is not a member` },
  );

/** Resumes the join of the second monitor. As in every join, its unit is enabled only afterwards. */
export function startSecond(host: HostNode, context: Context, first: string) {
  const { unit } = layout(context, host);
  const rejoin = sh`ceph_rejoin ${monitorOn(host, context.options)} ${first} ${
    addressesOf(host, context.options)
  }`;
  const command = sh`${rejoin} && quorate_unfence ${unit} ${context.service} && quorate_start ${unit} later`;
  return step(`start:${host.name}`, run(command), {
    title:
      `start the monitor on ${host.name} again: ${first} already counts that monitor, and needs it for a quorum`,
    on: node(host),
    effect: starts(host, "itself"),
    onlyIf: not(isNoMember(host)),
  });
}

/** Whether the monitor exited before it had joined. */
const hasInterruptedJoin = (facts: NodeFacts | undefined): boolean =>
  facts?.joining === true && facts.data.state === "blank";

/** The existing monitor that this node's monitor was joining when it exited. */
export const firstMonitor = (node: HostNode, seen: Observation): string | undefined =>
  hasInterruptedJoin(seen.nodes[node.name]) ? seen.members.find((m) => m.node !== node.name)?.id : undefined;

/** The only member, if the monitor on this node may be joining it right now. */
export function joinsAlone(node: HostNode, seen: Observation): string | undefined {
  if (seen.members.length !== 1) return undefined;
  const facts = seen.nodes[node.name];
  const runsInCluster = detailsOf(facts).state !== undefined &&
    facts?.view?.identity?.clusterId === seen.clusterId;
  return facts?.joining === true || runsInCluster ? seen.members[0]?.id : undefined;
}

/**
 * A monitor that has never been in a quorum accepts any monmap, even an outdated one. So Quorate starts it without a
 * quorum only if no other host can run an old monitor.
 */
export function mayNotStartSecond(
  change: Extract<Change, { readonly case: "restart" }>,
  seen: Observation,
): Objection | undefined {
  const host = change.nodes.find(({ name }) => hasInterruptedJoin(seen.nodes[name]));
  const first = seen.members.find((m) => m.node !== host?.name);
  if (host === undefined || first === undefined) return undefined;
  const others = Object.values(seen.nodes).filter((facts) =>
    facts.node !== host.name && facts.node !== first.node
  );
  const unverified = others.filter((facts) => !cannotRunOldMonitor(facts)).map((facts) => facts.node);
  if (unverified.length === 0) return undefined;
  const hosts = unverified.join(", ");
  return {
    rule: "S22",
    evidence:
      `${
        first.node ?? first.id
      } has no quorum without ${host.name}, which exited before it finished joining. Quorate does not start ${host.name} again ` +
      `until it has verified that no old monitor is on ${hosts}`,
    unblock: advise(
      { check: `that ${hosts} is reachable and has no monitor data` },
      { if: "that host is gone for good", unset: ["it", "`nodes:`"] },
      ":",
      { note: `the next run starts ${host.name}` },
    ),
    reason: { kind: "quorumLost", missing: [host.name], needed: 2, voters: 2 },
    preconditions: [{ kind: "hostUp", node: hosts }],
  };
}

const cannotRunOldMonitor = (facts: NodeFacts): boolean =>
  facts.reached && facts.process === "no" && (facts.data.state === "empty" || facts.fenced === "yes");
