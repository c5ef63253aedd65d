/**
 * Handles the join of a second monitor. A single monitor can add the second one to its map at any moment, and then has no
 * quorum without it. Stopping or losing the second one before it has joined stops the service.
 *
 * @module
 */
import {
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

/** Nobody waits for the monitor on this node. */
const isNoMember = (node: HostNode) => all(quorumHeld, not(recorded(node)));

export const mustBeNoMember = (node: HostNode) =>
  step(
    "must-be-no-member",
    must(
      isNoMember(node),
      `either ${node.name} has just become a member, or the other monitors have no quorum without it`,
      "nothing to do: the next run checks again",
      { actionable: false },
    ),
  );

/** Its unit is enabled once it has joined, as in every join. */
export function startSecond(n: HostNode, context: Context, first: string) {
  const { unit } = layout(context, n);
  const rejoin = sh`ceph_rejoin ${monitorOn(n, context.options)} ${first} ${addressesOf(n, context.options)}`;
  const command = sh`${rejoin} && quorate_unfence ${unit} ${context.service} && quorate_start ${unit} later`;
  return step(`start:${n.name}`, run(command), {
    title:
      `start the monitor on ${n.name} again: ${first} already counts that monitor, and needs it for a quorum`,
    on: node(n),
    effect: starts(n, "itself"),
    onlyIf: not(isNoMember(n)),
  });
}

/** The monitor exited before it had joined. */
const hasBegun = (facts: NodeFacts | undefined): boolean =>
  facts?.joining === true && facts.data.state === "blank";

/** The monitor that this one was joining when it exited. */
export const firstMonitor = (node: HostNode, seen: Observation): string | undefined =>
  hasBegun(seen.nodes[node.name]) ? seen.members.find((m) => m.node !== node.name)?.id : undefined;

/** The lone monitor that this one may be joining at this very moment, although it is in no list yet. */
export function joinsAlone(node: HostNode, seen: Observation): string | undefined {
  const [first, ...more] = seen.members;
  const f = seen.nodes[node.name];
  const looks = detailsOf(f).state !== undefined && f?.view?.identity?.clusterId === seen.clusterId;
  return more.length === 0 && (f?.joining === true || looks) ? first?.id : undefined;
}

/**
 * A monitor that has never been in a quorum takes the list of any that has, also an old one. So it starts by itself only where no
 * other host could have such a monitor.
 */
export function mayNotStartSecond(
  change: Extract<Change, { readonly case: "restart" }>,
  seen: Observation,
): Objection | undefined {
  const n = change.nodes.find(({ name }) => hasBegun(seen.nodes[name]));
  const first = seen.members.find((m) => m.node !== n?.name);
  if (n === undefined || first === undefined) return undefined;
  const others = Object.values(seen.nodes).filter((f) => f.node !== n.name && f.node !== first.node);
  const open = others.filter((f) => !isHarmless(f)).map((f) => f.node);
  if (open.length === 0) return undefined;
  const on = open.join(", ");
  return {
    rule: "S22",
    evidence:
      `${
        first.node ?? first.id
      } has no quorum without ${n.name}, which exited before it finished joining. Quorate does not start ${n.name} again ` +
      `until it has verified that no old monitor is on ${on}`,
    unblock:
      `check that ${on} is reachable and has no monitor data. If that host is gone for good, remove it from \`nodes:\`: ` +
      `the next run starts ${n.name}`,
    reason: { kind: "quorumLost", missing: [n.name], needed: 2, voters: 2 },
    preconditions: [{ kind: "hostUp", node: on }],
  };
}

const isHarmless = (facts: NodeFacts): boolean =>
  facts.reached && facts.process === "no" && (facts.data.state === "empty" || facts.fenced === "yes");
