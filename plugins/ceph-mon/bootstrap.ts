/**
 * A new storage cluster begins with its monitors. Its fsid is that of all its data for ever, so one that lives anywhere on these
 * hosts forbids another, and a person has to ask for it.
 *
 * @module
 */
import {
  anyVoter,
  effect,
  enableFormed,
  type Facts,
  given,
  type HostNode,
  markedStarted,
  node,
  nothing,
  type Objection,
  type Observation,
  run,
  sh,
  startOwn,
  starts,
  step,
  waitFormed,
  writeIntent,
} from "quorate";
import { addressesOf, type CephMonOptions, monitorOn } from "./options.ts";
import { kept, latchOn, monitors, type Scene, stage } from "./shared_steps.ts";
import { detailsOf } from "./details.ts";

/** S1: why no storage cluster may be made now. */
export function mayNotCreate({ createCluster }: CephMonOptions, seen: Observation): Objection | undefined {
  if (!createCluster) {
    return {
      rule: "S1",
      evidence:
        "no node has a monitor, and Quorate creates a storage cluster only if the config asks for one",
      unblock:
        "to manage an existing cluster, run `quorate init --from HOST`. If there is no cluster yet, set " +
        "`createCluster: true` under `options:`",
      remedies: [{ do: "set", key: "options.createCluster", value: true }],
      reason: { kind: "unsupported", what: "newCluster" },
    };
  }
  for (const { node, latch, details } of Object.values(seen.nodes)) {
    const { trace } = detailsOf({ details });
    if (typeof latch !== "string" || trace === "") continue;
    return trace === undefined
      ? {
        rule: "S1",
        evidence: `whether ${node} belongs to a storage cluster is unknown`,
        unblock: `inspect /etc/ceph and /var/lib/ceph on ${node}`,
        reason: { kind: "unreadable", node, what: "data" },
      }
      : {
        rule: "S1",
        evidence: `${node} belongs to a storage cluster: Quorate found ${trace}`,
        unblock:
          "start the monitors of that cluster, and take them over: `quorate init --from HOST`. If that " +
          `cluster was destroyed on purpose or was never created, move ${trace} on ${node} away`,
        reason: { kind: "holdsData", node },
      };
  }
  return undefined;
}

/**
 * Key and first map are made once, on one node, and all others get them from there. Each node keeps them until the cluster is
 * formed, so an interrupted bootstrap goes on with those of a monitor that has started.
 */
export function bootstrap<B>(f: Facts<"bootstrap", B>, s: Scene) {
  const members = [...f.desired].sort((a, b) => (a.name < b.name ? -1 : 1));
  const fresh = f.nodes.filter((n) => f.seen.nodes[n.name]?.started === "none");
  const begun = f.nodes.find((n) => !fresh.includes(n));
  // Where the others have finished without them the first map is gone, and the monitors in quorum give theirs.
  const founder = begun ??
    (f.seen.state === "held" ? undefined : members.find((n) => f.nodes.some((one) => one.name === n.name)));
  const seed = `/var/lib/quorate/${s.service}/seed`;
  const map = members.flatMap((n) => [monitorOn(n, s.options), addressesOf(n, s.options)]);
  const startNew = (n: HostNode) =>
    step(
      `start-new:${n.name}`,
      run(
        sh`ceph_start_new ${s.service} ${monitorOn(n, s.options)}`,
        founder === undefined
          ? { of: sh`ceph_hand ${monitors}`, on: anyVoter() }
          : { of: sh`cat ${seed}`, on: node(founder) },
      ),
      {
        title:
          `mark ${n.name} as started, then create an empty store and start the monitor in the new cluster`,
        on: node(n),
        effect: starts(n, "new"),
        unless: markedStarted(n),
      },
    );
  return [
    ...fresh.map((n) => stage(n, s)),
    ...fresh.map((n) => writeIntent(n, f.desired, f.token, kept(n, s))),
    ...given(begun === undefined && founder, (n) => [
      step(`found:${n.name}`, run(sh`ceph_found ${s.service} ${map}`), {
        title: `create the monitor key and the initial monmap of a new storage cluster on ${n.name}`,
        on: node(n),
        effect: nothing,
        idempotent: true,
      }),
    ]),
    ...fresh.map(startNew),
    ...f.nodes.filter((n) => !fresh.includes(n)).map((n) => startOwn(n, f.seen, kept(n, s))),
    waitFormed(f.nodes),
    ...f.nodes.map((n) => enableFormed(n, kept(n, s))),
    ...f.nodes.map((n) => latchOn(n, s)),
    ...f.nodes.map((n) =>
      step(`formed:${n.name}`, run(sh`quorate_unmark ${s.service} seed intent`), {
        title:
          `delete the bootstrap intent and the temporary copy of the monitor key and the initial monmap on ${n.name}`,
        on: node(n),
        effect: effect("formed", n),
        idempotent: true,
      })
    ),
  ];
}
