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
  node,
  type NodeFacts,
  not,
  type Objection,
  type Observation,
  quorumHeld,
  recorded,
  run,
  type ServiceLayout,
  sh,
  starts,
  step,
} from "quorate";
import { addressesOf, type CephMonOptions, monitorOn } from "./options.ts";
import { detailsOf } from "./details.ts";

/** Nobody waits for the monitor on this node. */
export const isNoMember = (n: HostNode) => all(quorumHeld, not(recorded(n)));

/** Its unit is enabled once it has joined, as in every join. */
export const startSecond = (n: HostNode, o: CephMonOptions, first: string, k: ServiceLayout) =>
  step(
    `start:${n.name}`,
    run(
      sh`ceph_rejoin ${monitorOn(n, o)} ${first} ${
        addressesOf(n, o)
      } && quorate_unfence ${k.unit} ${k.service} && quorate_start ${k.unit} later`,
    ),
    {
      title:
        `start the monitor on ${n.name} again: ${first} already counts that monitor, and needs it for a quorum`,
      on: node(n),
      effect: starts(n, "itself"),
      onlyIf: not(isNoMember(n)),
    },
  );

/** It ended before it had joined. */
export const hasBegun = (f: NodeFacts | undefined): boolean =>
  f?.joining === true && f.data.state === "blank";

/** The lone monitor that this one may be joining at this very moment, although it is in no list yet. */
export function joinsAlone(n: HostNode, seen: Observation): string | undefined {
  const [first, ...more] = seen.members;
  const f = seen.nodes[n.name];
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
  };
}

const isHarmless = (f: NodeFacts): boolean =>
  f.reached && f.process === "no" && (f.data.state === "empty" || f.fenced === "yes");
