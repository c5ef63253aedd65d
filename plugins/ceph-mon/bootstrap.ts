/**
 * The steps that create a new Ceph cluster, which begins with its monitors. All data of the cluster is
 * permanently tied to its fsid. So an operator has to ask for the creation, and a trace of another cluster on
 * any of the hosts forbids it.
 *
 * @module
 */
import {
  advise,
  anyVoter,
  type ChangeOf,
  decide,
  effect,
  followProcedure,
  given,
  type HostNode,
  markedStarted,
  node,
  nothing,
  type Objection,
  type Observation,
  run,
  sh,
  starts,
  step,
} from "quorate";
import { type Context, monitors } from "./context.ts";
import { detailsOf } from "./details.ts";
import { addressesOf, type CephMonOptions, monitorOn } from "./options.ts";

/** S1: why no storage cluster may be created now. */
export function mayNotCreate({ createCluster }: CephMonOptions, seen: Observation): Objection | undefined {
  if (!createCluster) {
    return {
      rule: "S1",
      evidence:
        "no node has a monitor, and Quorate creates a storage cluster only if the config asks for one",
      unblock: advise(
        { to: "manage an existing cluster", run: "quorate init --from HOST" },
        { if: "there is no cluster yet", set: "`createCluster: true` under `options:`" },
      ),
      remedies: [{ do: "set", key: "options.createCluster", value: true }],
      reason: { kind: "unsupported", what: "newCluster" },
    };
  }
  for (const { node, latch, details } of Object.values(seen.nodes)) {
    const { trace } = detailsOf({ details });
    const hasLatch = typeof latch !== "string";
    const hasNoCephFiles = trace === "";
    if (hasLatch || hasNoCephFiles) continue;
    if (trace === undefined) {
      return {
        rule: "S1",
        evidence: `whether ${node} belongs to a storage cluster is unknown`,
        unblock: advise({ check: "/etc/ceph and /var/lib/ceph", on: node }),
        reason: { kind: "unreadable", node, what: "data" },
      };
    }
    return {
      rule: "S1",
      evidence: `${node} belongs to a storage cluster: Quorate found ${trace}`,
      ...decide(
        advise({ findOut: "what has become of that cluster" }),
        "any data of that cluster that you give up",
        ["it is still needed", advise({ start: "its monitors" }, "and", { run: "quorate init --from HOST" })],
        [
          "it was destroyed on purpose, or never created",
          followProcedure("move-file-aside", `for ${trace} on ${node}`),
        ],
      ),
      reason: { kind: "holdsData", node },
    };
  }
  return undefined;
}

const byName = (nodes: readonly HostNode[]): readonly HostNode[] =>
  nodes.toSorted((a, b) => a.name < b.name ? -1 : 1);

/**
 * The "seed" is the key and the initial monmap. It is created once, on the founder, and all other nodes get it from there. Each
 * node keeps it until the cluster is formed, so a resumed bootstrap uses the seed of a monitor that has started. There is no
 * founder if the others have finished the bootstrap: then the monitors in the quorum supply their monmap.
 */
function founderOf(change: ChangeOf<"bootstrap">, { seen, desired }: Context): HostNode | undefined {
  const started = change.nodes.find(({ name }) => seen.nodes[name]?.started !== "none");
  if (started !== undefined) return started;
  if (seen.state === "held") return undefined;
  return byName(desired).find((host) => change.nodes.some(({ name }) => name === host.name));
}

/**
 * Creates the seed. This is only for nodes that have never started, because a founder that has started
 * already has its seed.
 */
export function createSeed(host: HostNode, context: Context, change: ChangeOf<"bootstrap">) {
  const map = byName(context.desired).flatMap((
    member,
  ) => [monitorOn(member, context.options), addressesOf(member, context.options)]);
  return given(founderOf(change, context)?.name === host.name, () => [
    step(`found:${host.name}`, run(sh`ceph_found ${context.service} ${map}`), {
      title: `create the monitor key and the initial monmap of a new storage cluster on ${host.name}`,
      on: node(host),
      effect: nothing,
      idempotent: true,
    }),
  ]);
}

export function startNew(host: HostNode, context: Context, change: ChangeOf<"bootstrap">) {
  const founder = founderOf(change, context);
  const seed = founder === undefined
    ? { of: sh`ceph_hand ${monitors}`, on: anyVoter() }
    : { of: sh`cat ${`/var/lib/quorate/${context.service}/seed`}`, on: node(founder) };
  return [
    step(
      `start-new:${host.name}`,
      run(sh`ceph_start_new ${context.service} ${monitorOn(host, context.options)}`, seed),
      {
        title:
          `mark ${host.name} as started, then create an empty store and start the monitor in the new cluster`,
        on: node(host),
        effect: starts(host, "new"),
        unless: markedStarted(host),
      },
    ),
  ];
}

export const clearSeed = (host: HostNode, context: Context) => [
  step(`formed:${host.name}`, run(sh`quorate_unmark ${context.service} seed intent`), {
    title:
      `delete the bootstrap intent and the temporary copy of the monitor key and the initial monmap on ${host.name}`,
    on: node(host),
    effect: effect("formed", host),
    idempotent: true,
  }),
];
