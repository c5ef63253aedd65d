/**
 * S1 absent means proven absent. A service that does not answer may still exist, and a bootstrap beside a running
 * cluster, or over the disks of a stopped one, loses every key. So a bootstrap needs proof from every host of the config,
 * and one unreachable host stops it. The manager's stored state can forbid a bootstrap, but never permit one.
 *
 * Source: etcd-druid#361, cozystack#355 (a bootstrap over existing members).
 *
 * @module
 */
import { movingDataAside, ONLY_ON_OWN_DATA } from "../model/manual_work.ts";
import type { HostNode, Intent, NodeFacts } from "../model/node.ts";
import { memberOn, type Memory, type Observation, type Target, voters } from "../model/observation.ts";
import { quorumOf } from "../model/quorum.ts";
import type { Reason } from "../model/reason.ts";
import type { Refusal } from "../model/refusal.ts";
import { quorate } from "../model/remedy.ts";
import { forgetting } from "./s01_forget.ts";

const s1 = <const R extends Reason>(
  reason: R,
  evidence: string,
  unblock: string,
) => ({ rule: "S1", evidence, unblock, reason } as const);

/** Every reason why this service must not be bootstrapped now; none means that it was proven never to have existed. */
export function absentMeansProvenAbsent(
  target: Target,
  seen: Observation,
  memory: Memory,
  hasRestore = true,
): readonly Refusal[] {
  const wanted = new Set(target.desired.map((n) => n.name));
  // Our own bootstrap, seen with a quorum once and then stopped before it was latched: its data is there.
  const ours = target.nodes.some((n) => {
    const f = seen.nodes[n.name];
    return isStarted(f) && typeof f?.data.identity === "object" &&
      f.data.identity.clusterId === memory.clusterId;
  });
  const traces = target.nodes.flatMap((n) => trace(target.service, n, seen.nodes[n.name], wanted.has(n.name)))
    .map((r) => orForget(target, seen, r));
  const restore = quorate("restore", target.service, "--dry-run");
  const orRestore = hasRestore ? `. If a backup is left, run \`quorate restore ${target.service}\`` : "";
  // What a host says, or that it cannot be asked, comes first: only then is "no trace" true.
  if (traces.length === 0 && target.policy.existing) {
    const startEmpty = { do: "set", key: "existing", value: false } as const;
    return [{
      ...s1(
        { kind: "vanished" },
        `${target.service} is expected to exist, but no host has any of its data`,
        "first check that the config has every host of the cluster, because others may still serve. If the cluster has " +
          "never formed, or is to start empty, delete `existing: true` from the config. Otherwise find out where the " +
          `data went${orRestore}`,
      ),
      remedies: hasRestore ? [restore, startEmpty] : [startEmpty],
    }];
  }
  if (traces.length > 0 || memory.clusterId === undefined || ours) return traces;
  return [{
    ...s1(
      { kind: "vanished", cluster: memory.clusterId },
      `${target.service} existed before (cluster ${memory.clusterId}), but now no host has any trace of it`,
      `find out where the data went${orRestore}. If the cluster was ` +
        `destroyed on purpose, run \`quorate forget ${target.service} --cluster-id ${memory.clusterId}\``,
    ),
    remedies: [hasRestore ? restore : quorate("forget", target.service, "--cluster-id", memory.clusterId)],
  }];
}

/** `quorate forget` is a remedy for a latch only if nothing else is left of its cluster. */
function orForget(target: Target, seen: Observation, r: Refusal): Refusal {
  const { reason } = r;
  return reason?.kind === "latched" && forgetting(target, seen, reason.cluster).refusals.length === 0
    ? { ...r, remedies: [quorate("forget", target.service, "--cluster-id", reason.cluster)] }
    : r;
}

/** What one host says against a bootstrap. */
function trace(
  service: string,
  n: HostNode,
  f: NodeFacts | undefined,
  desired: boolean,
): readonly Refusal[] {
  if (f === undefined || !f.reached) {
    return [s1(
      { kind: "unreachable", node: n.name, trouble: f?.trouble?.code },
      `${n.name} cannot be asked: ${f?.trouble?.detail ?? "it was not checked"}`,
      f?.trouble?.unblock ??
        (desired ? `make ${n.name} reachable` : `make ${n.name} reachable, or remove it from \`nodes:\``),
    )];
  }
  if (typeof f.latch !== "string") {
    return [s1(
      { kind: "latched", node: n.name, member: f.latch.memberId, cluster: f.latch.clusterId },
      `${n.name} was member ${f.latch.memberId} of cluster ${f.latch.clusterId} (according to its latch)`,
      "start the old members again; or, if that cluster was destroyed on purpose, run " +
        `\`quorate forget ${service} --cluster-id ${f.latch.clusterId}\``,
    )];
  }
  if (f.latch === "unknown" || f.intent === "unknown" || f.started === "unknown") {
    return [s1(
      { kind: "unreadable", node: n.name, what: "marks" },
      `Quorate's files on ${n.name} cannot be read`,
      `look at /var/lib/quorate on ${n.name}`,
    )];
  }
  if (f.view !== undefined && f.view.pristine !== "yes" && f.intent === "none") {
    return [
      s1(
        { kind: f.process === "no" ? "answers" : "runs", node: n.name },
        f.process === "no"
          ? `something answers on ${n.name}: ${f.view.trouble}`
          : `the service already answers on ${n.name}${
            f.view.trouble === undefined ? "" : `: ${f.view.trouble}`
          }`,
        `identify that service; if nobody needs it, ${movingDataAside(n.name)}`,
      ),
    ];
  }
  if (f.data.state === "unknown") {
    return [s1(
      { kind: "unreadable", node: n.name, what: "data" },
      `the data directory of ${n.name} cannot be checked: ${f.data.why ?? "it could not be read"}`,
      `make the data directory readable, mount its disk, or name the same directory in the options and in the service's own settings on ${n.name}`,
    )];
  }
  // Data under an intent is that of our own unfinished bootstrap, if that node was marked before its start.
  if (
    f.data.state === "damaged" || (f.data.state === "present" || f.data.state === "blank") &&
      (f.intent === "none" || typeof f.started === "string")
  ) {
    const { identity } = f.data;
    const [member, cluster] = typeof identity === "string" ? [] : [identity.memberId, identity.clusterId];
    const whose = member === undefined ? "" : ` (member ${member} of cluster ${cluster})`;
    const start = f.data.state === "blank"
      ? "start this member only if no other node can have the cluster's data: members without a history could outvote that node"
      : `start this member together with the other members. ${ONLY_ON_OWN_DATA}`;
    return [
      s1(
        { kind: "holdsData", node: n.name, member, cluster },
        `${n.name} holds data${whose}${
          f.data.state === "blank"
            ? " without any history: it has never been in a quorum, or it was wiped"
            : ""
        }`,
        `${start}. If nobody needs the data, ${movingDataAside(n.name)}`,
      ),
    ];
  }
  return [];
}

/**
 * A service that answers where none was ever latched may be anybody's. Its members are taken for this service's if
 * they are a majority of the desired ones; fewer prove no more than a stray disk does, and making them a quorum of the
 * desired nodes would hand those to a service that a person never meant.
 */
export function serviceOfAnother(target: Target, seen: Observation): readonly Refusal[] {
  if (seen.state !== "held" || Object.values(seen.nodes).some((f) => typeof f.latch !== "string")) return [];
  // Anybody can register a learner or an observer anywhere: only who has a vote proves something.
  const found = target.nodes.filter((n) => voters(seen).some((m) => m.node === n.name));
  const desired = found.filter((n) => target.desired.some((d) => d.name === n.name));
  if (desired.length >= quorumOf(target.desired.length, 0).needed) return [];
  const nodes = found.map((n) => n.name);
  const names = nodes.join(", ");
  return [{
    ...s1(
      { kind: "notThisService", nodes, cluster: seen.clusterId },
      `a service already answers on ${
        names || "a host"
      } (cluster ${seen.clusterId}). Quorate has never managed it as ` +
        `${target.service}, and no majority of the configured members belongs to that cluster`,
      `if that cluster is ${target.service}, list exactly its members under members: (${names}), and run quorate apply before you change that list` +
        (target.policy.existing
          ? ""
          : `. Otherwise, if nobody needs that cluster, ${movingDataAside(names || "each of its hosts")}`),
    ),
    ...nodes.length === 0
      ? { preconditions: [{ kind: "configured", key: "members" }] }
      : { remedies: [{ do: "set", key: "members", value: nodes }] },
  }];
}

/**
 * Who starts as `new` on an empty disk forms a cluster by what its settings say, or votes again without what it knew. Once a
 * cluster has latches, only a voter that an unfinished bootstrap has marked may do so.
 */
export function newBesideLatched(seen: Observation, node: string): Refusal | undefined {
  const latched = Object.entries(seen.nodes).find(([, f]) => typeof f.latch !== "string");
  if (latched === undefined || seen.nodes[node]?.intent !== "none") return undefined;
  if (memberOn(seen, node)?.role !== "voter") return undefined;
  const [other, { latch }] = latched;
  if (typeof latch === "string") return undefined;
  return s1(
    { kind: "latched", node: other, member: latch.memberId, cluster: latch.clusterId },
    `${node} would start as a member of a new cluster, although cluster ${latch.clusterId} exists (the latch on ${other} says so)`,
    "change the playbook to start the member as `existing`, so that the member joins the cluster or uses its own data",
  );
}

interface Resumption {
  /** Nodes that may start: never started ones as `new`, started ones on their own data. */
  readonly startable: readonly HostNode[];
  readonly token: string | undefined;
  readonly refusals: readonly Refusal[];
}

/**
 * What an unfinished bootstrap of ours allows. `new` only where the intent is and `started` is not: a node that was
 * started and is empty has lost acknowledged data, and one without an intent beside a started one has lost its whole
 * disk. The rest may go on if it is a majority: nothing was ever acknowledged without one.
 */
export function resumeBootstrap(target: Target, seen: Observation): Resumption {
  const facts = target.desired.map((n) => ({ n, f: seen.nodes[n.name] }));
  // An intent on a node that is not desired and never started is of an attempt that came to nothing.
  const intents = target.nodes
    .filter((n) => target.desired.some((d) => d.name === n.name) || isStarted(seen.nodes[n.name]))
    .flatMap((n) => intentOf(seen.nodes[n.name]));
  const tokens = [...new Set(intents.map((i) => i.token))];
  const anyStarted = target.nodes.some((n) => isStarted(seen.nodes[n.name]));
  const refuse = (r: Refusal): Resumption => ({ startable: [], token: undefined, refusals: [r] });
  if (!anyStarted) return { startable: target.desired, token: tokens[0], refusals: [] };
  if (tokens.length > 1) {
    return refuse({
      ...s1(
        { kind: "twoBootstraps", tokens },
        `two unfinished bootstraps were found (tokens ${tokens.join(", ")})`,
        "two management nodes each began a bootstrap. Choose which bootstrap to continue. On the nodes that are not part of that bootstrap, delete /var/lib/quorate/SERVICE",
      ),
      preconditions: [{ kind: "changedByHand", what: "twoBootstraps" }],
    });
  }
  // What those who started were told is what they run as; an earlier attempt that came to nothing may have lent its token.
  const begun = target.nodes.map((n) => seen.nodes[n.name]).filter(isStarted).flatMap(intentOf);
  const unlike = (begun.length > 0 ? begun : [intents[0]])
    .map((intent) => unlikeIntent(target, intent)).find((r) => r !== undefined);
  if (unlike !== undefined) return refuse(unlike);
  const startable = facts.filter(({ f }) =>
    f !== undefined && intentOf(f).length > 0 && (f.started === "none" || f.data.state === "present")
  ).map(({ n }) => n);
  const { needed } = quorumOf(facts.length, 0);
  // Data that only a logged error calls damaged may be intact. `trace` refuses because of it, and advises a start.
  const wiped = facts.filter(({ n, f }) => !startable.includes(n) && !f?.data.suspected).map(({ n }) =>
    n.name
  );
  if (facts.length - wiped.length >= needed) return { startable, token: tokens[0], refusals: [] };
  const holders = facts.filter(({ f }) => isStarted(f) && f?.data.state === "present").map(({ n }) => n.name);
  // If members were removed since, fewer are enough than the intent says.
  const orStart = holders.length === 0
    ? ""
    : `. Otherwise delete nothing on any node, and start the service on ${holders.join(", ")}: ` +
      "that restores the quorum if they are a majority of the remaining members";
  return refuse(s1(
    { kind: "bootstrapLostData", nodes: wiped },
    `an unfinished bootstrap started the service on ${
      wiped.join(", ")
    }, but there is no usable data now. The member has not stored any yet, the data has been lost, ` +
      "or the member was removed. Starting again could lose acknowledged writes",
    `if nothing was written yet, ${
      movingDataAside("each node")
    }, and also /var/lib/quorate/${target.service}. ` +
      `Then run the command again${orStart}`,
  ));
}

/** A bootstrap that has begun ends with the members that it began with: another list makes another cluster id. */
export function unlikeIntent(target: Target, intent: Intent | undefined): Refusal | undefined {
  const [wants, began] = [target.desired.map((n) => n.name).sort(), [...(intent?.members ?? [])].sort()];
  const [wanted, begun] = [wants.join(","), began.join(",")];
  if (wanted === begun) return undefined;
  return {
    ...s1(
      { kind: "otherBootstrap", begun: began, wanted: wants },
      `a bootstrap with ${begun} has started, and the config now lists ${wanted}`,
      `set members: back to [${begun}], let the bootstrap finish, and then change the members`,
    ),
    remedies: [{ do: "set", key: "members", value: began }],
  };
}

const intentOf = (f: NodeFacts | undefined): readonly Intent[] =>
  f === undefined || typeof f.intent === "string" ? [] : [f.intent];
const isStarted = (f: NodeFacts | undefined): boolean => f !== undefined && typeof f.started !== "string";
