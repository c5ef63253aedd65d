/**
 * S1: a bootstrap needs proof that no cluster exists. A service that does not answer may still exist, and a bootstrap beside a running
 * cluster, or over the disks of a stopped one, loses every key. So a bootstrap needs proof from every host of the config,
 * and one unreachable host stops it. The manager's stored state can forbid a bootstrap, but never permit one.
 *
 * Source: etcd-druid#361, cozystack#355 (a bootstrap over existing members).
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { type AdviceStep, advise } from "../../model/advice/advise.ts";
import { decide, whoseData } from "../../model/advice/decision.ts";
import { findCause } from "../../model/problems/diagnosis.ts";
import { ONLY_ON_OWN_DATA } from "../../model/advice/manual_work.ts";
import { serves } from "../../model/quorum/member_lists.ts";
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import {
  memberOn,
  type Memory,
  type Observation,
  type Target,
  voters,
} from "../../model/facts/observation.ts";
import { whereaboutsOf } from "../../model/history/old_cluster.ts";
import { quorumOf } from "../../model/quorum/quorum.ts";
import type { Reason } from "../../model/problems/reason.ts";
import type { Decision, Refusal } from "../../model/problems/refusal.ts";
import { quorate } from "../../model/advice/remedy.ts";
import { toFindData, toIdentifyHolder, toReach } from "../../model/advice/usual_advice.ts";
import { judgeForget } from "./s01_forget.ts";
import { answersText } from "../quorum/s24_unknown_quorum.ts";

export const bootstrapRefusal = <const R extends Reason>(
  reason: R,
  evidence: string,
  unblock: AdviceText,
) => ({ rule: "S1", evidence, unblock, reason } as const);

export const bootstrapDecision = <const R extends Reason>(
  reason: R,
  evidence: string,
  decision: Decision,
) => ({ rule: "S1", evidence, ...decision, reason } as const);

export const FORMER_CLUSTER = "all data of the former cluster, if there was one";

const CORRECT_HOSTS: AdviceStep = { correct: "the hosts under `nodes:`" };

const ifDestroyed = (service: string, cluster: string): AdviceStep => ({
  if: "the cluster was destroyed on purpose",
  run: `quorate forget ${service} --cluster-id ${cluster}`,
});

/** All reasons why this service must not be bootstrapped now. An empty list proves that the cluster has never existed. */
export function bootstrapObjections(
  target: Target,
  seen: Observation,
  memory: Memory,
  hasRestore = true,
): readonly Refusal[] {
  const wanted = new Set(target.desired.map((node) => node.name));
  // The remembered cluster may be Quorate's own bootstrap, which stopped before its latches were written.
  const isOwnBootstrap = target.nodes.some((node) => {
    const facts = seen.nodes[node.name];
    return isStarted(facts) && typeof facts?.data.identity === "object" &&
      facts.data.identity.clusterId === memory.clusterId;
  });
  const orRestore = hasRestore &&
    advise({ if: "a backup is left", run: `quorate restore ${target.service}` });
  const traces = target.nodes.flatMap((node) =>
    tracesOn(target.service, node, seen.nodes[node.name], wanted.has(node.name))
  )
    .map((refusal) => withAdviceForLostData(target, seen, refusal, orRestore));
  const restore = quorate("restore", target.service, "--dry-run");
  if (traces.length === 0 && target.servesElsewhere !== undefined) {
    return [secondCluster(target.service, target.servesElsewhere, hasRestore)];
  }
  // Quorate reports that the data has vanished only if every host was checked, and none has a trace of it.
  if (traces.length === 0 && target.policy.existing) {
    const startEmpty = { do: "set", key: "existing", value: false } as const;
    return [{
      ...bootstrapDecision(
        { kind: "vanished" },
        `${target.service} is expected to exist, but no host has any of its data`,
        decide(
          advise({ check: "that the config has every host of the cluster, because others may still serve" }),
          `${FORMER_CLUSTER}${hasRestore ? "; with `restore`, any write that the backup lacks" : ""}`,
          [
            "the cluster has never had data, or is to start empty",
            advise({ removeKey: "`existing: true`" }, "and", { run: "quorate apply" }),
          ],
          ["it has had data", advise({ findOut: "where the data went" }, orRestore)],
        ),
      ),
      remedies: hasRestore ? [restore, startEmpty] : [startEmpty],
    }];
  }
  if (traces.length > 0 || memory.clusterId === undefined || isOwnBootstrap) return traces;
  const hasOldData = Object.values(seen.nodes).some(({ aside }) =>
    aside.some(({ clusterId }) => clusterId === memory.clusterId)
  );
  const finding = hasOldData ? "only data that was set aside is left" : "no host has any trace of it";
  const where = target.unlistedCluster === undefined
    ? `but now ${finding}`
    : `and ${whereaboutsOf(target.unlistedCluster)}`;
  return [{
    ...bootstrapRefusal(
      { kind: "vanished", cluster: memory.clusterId },
      `${target.service} existed before (cluster ${memory.clusterId}), ${where}`,
      advise(
        { findOut: "where the data went" },
        orRestore,
        ifDestroyed(target.service, memory.clusterId),
        { to: "start a second cluster beside it", choose: "another service name" },
      ),
    ),
    remedies: [hasRestore ? restore : quorate("forget", target.service, "--cluster-id", memory.clusterId)],
  }];
}

/** The refusal for empty hosts beside a serving cluster, whose `publish:` and backup targets the config may have copied. */
function secondCluster(
  service: string,
  { clusterId, hosts }: NonNullable<Target["servesElsewhere"]>,
  hasRestore: boolean,
): Refusal {
  return {
    ...bootstrapRefusal(
      { kind: "vanished", cluster: clusterId },
      `the hosts of this config are empty, and ${service} already serves on ${
        hosts.join(", ")
      } (cluster ${clusterId})`,
      advise(
        { to: "start a second, empty cluster", choose: "another service name, or another --state" },
        hasRestore &&
          {
            to: "make a copy of that cluster",
            run: `quorate restore ${service} --foreign`,
            with: "this config",
          },
      ),
    ),
    preconditions: [{ kind: "configured", key: "services" }],
    loses: null,
  };
}

/**
 * Adds the advice for a cluster of which only the latches are left. Its members cannot be started, so it can only be
 * restored or forgotten.
 */
function withAdviceForLostData(
  target: Target,
  seen: Observation,
  refusal: Refusal,
  orRestore: AdviceText | false,
): Refusal {
  const { reason } = refusal;
  if (reason?.kind !== "latched" || judgeForget(target, seen, reason.cluster).refusals.length > 0) {
    return refusal;
  }
  return {
    ...refusal,
    evidence: `${refusal.evidence}, but has none of its data`,
    unblock: advise(
      { findOut: "where the data went" },
      orRestore,
      ifDestroyed(target.service, reason.cluster),
    ),
    remedies: [quorate("forget", target.service, "--cluster-id", reason.cluster)],
    ...orRestore !== false &&
      { loses: "with `restore`, any write that the backup lacks; with `forget`, all data of the cluster" },
  };
}

/** The signs on this host that the cluster exists, or the reason why the host cannot prove its absence. */
function tracesOn(
  service: string,
  node: HostNode,
  facts: NodeFacts | undefined,
  desired: boolean,
): readonly Refusal[] {
  if (facts === undefined || !facts.reached) {
    return [bootstrapRefusal(
      { kind: "unreachable", node: node.name, trouble: facts?.trouble?.code },
      `${node.name} cannot be asked: ${facts?.trouble?.detail ?? "it was not checked"}`,
      advise(
        toReach(node.name, facts?.trouble),
        "or",
        !desired && facts?.trouble === undefined && { unset: ["it", "`nodes:`"] },
      ),
    )];
  }
  if (typeof facts.latch !== "string") {
    const { memberId, clusterId } = facts.latch;
    return [bootstrapDecision(
      { kind: "latched", node: node.name, member: memberId, cluster: clusterId },
      `${node.name} was member ${memberId} of cluster ${clusterId} (according to its identity record)`,
      decide(
        advise({ findOut: "what has become of that cluster" }),
        "all data of that cluster, if you forget it",
        ["it is still needed", advise({ start: "its members again" })],
        [
          "it was destroyed on purpose",
          advise({ run: `quorate forget ${service} --cluster-id ${clusterId}` }),
        ],
      ),
    )];
  }
  if (facts.latch === "unknown" || facts.intent === "unknown" || facts.started === "unknown") {
    return [bootstrapRefusal(
      { kind: "unreadable", node: node.name, what: "marks" },
      `Quorate's files on ${node.name} cannot be read`,
      advise({ check: "/var/lib/quorate", on: node.name }),
    )];
  }
  if (facts.view !== undefined && facts.view.pristine !== "yes" && facts.intent === "none") {
    return [alreadyAnswers(node.name, facts)];
  }
  if (facts.data.state === "unknown") {
    return [bootstrapRefusal(
      { kind: "unreadable", node: node.name, what: "data" },
      `the data directory of ${node.name} cannot be checked: ${facts.data.why ?? "it could not be read"}`,
      toFindData(node.name),
    )];
  }
  // Quorate writes the marks `intent` and `started` before it starts a node in a bootstrap. So if a node has both, its
  // data belongs to that bootstrap.
  const isOwnBootstrap = facts.intent !== "none" && isStarted(facts);
  const hasData = facts.data.state === "present" || facts.data.state === "blank";
  if (facts.data.state === "damaged" || (hasData && !isOwnBootstrap)) return [holdsData(facts)];
  return [];
}

function alreadyAnswers(node: string, { process, view }: NodeFacts): Refusal {
  const unblock = advise(
    { identify: "that service" },
    { if: "nobody needs it", stop: "it", on: node },
    "otherwise",
    CORRECT_HOSTS,
  );
  const detail = view?.trouble === undefined ? "" : `: ${view.trouble}`;
  if (process === "no") {
    const evidence = `something answers on ${node}${detail}`;
    return bootstrapRefusal({ kind: "answers", node }, evidence, toIdentifyHolder(node));
  }
  return bootstrapRefusal({ kind: "runs", node }, `the service already answers on ${node}${detail}`, unblock);
}

function holdsData(facts: NodeFacts): Refusal {
  const { node, data: { state, identity } } = facts;
  const [member, cluster] = typeof identity === "string" ? [] : [identity.memberId, identity.clusterId];
  const reason = { kind: "holdsData", node, member, cluster } as const;
  const owner = member === undefined ? "" : ` (member ${member} of cluster ${cluster})`;
  if (state === "blank") {
    return bootstrapDecision(
      reason,
      `${node} holds data${owner} without any history: it has never been in a quorum, or it was wiped`,
      whoseData(
        facts,
        advise(
          { start: "this member only if no other node can have the cluster's data" },
          ":",
          { note: "the members without a history could outvote that node" },
        ),
      ),
    );
  }
  return bootstrapDecision(
    reason,
    `${node} holds data${owner}`,
    whoseData(facts, advise({ start: "this member together with the other members" }, ONLY_ON_OWN_DATA)),
  );
}

/**
 * Without any latch, a cluster that answers may belong to another service. Quorate adopts it only if a majority of the configured
 * members are its voters. Otherwise the other configured nodes would join a cluster that the operator never meant.
 */
export function unrelatedCluster(target: Target, seen: Observation): readonly Refusal[] {
  if (seen.state !== "held" || Object.values(seen.nodes).some((facts) => typeof facts.latch !== "string")) {
    return [];
  }
  // A learner or an observer can be registered for any host, so only voters count.
  const voterNodes = target.nodes.filter((node) => voters(seen).some((member) => member.node === node.name));
  const desired = voterNodes.filter((node) => target.desired.some((wanted) => wanted.name === node.name));
  // Nor does a learner count against the cluster: its unfinished join would otherwise block the adoption.
  const settled = target.desired.filter(({ name }) => memberOn(seen, name)?.role !== "learner");
  if (desired.length >= quorumOf(settled.length, 0).needed) return [];
  const nodes = voterNodes.map((node) => node.name);
  const names = nodes.join(", ");
  return [{
    ...bootstrapRefusal(
      { kind: "notThisService", nodes, cluster: seen.clusterId },
      `a service already answers on ${names || "a host"} (cluster ${seen.clusterId}). ` +
        `Quorate has never managed it as ${target.service}, and no majority of the configured ` +
        "members belongs to that cluster",
      advise(
        { if: `that cluster is ${target.service}`, set: `exactly its members under members: (${names})` },
        "and",
        { run: "quorate apply", soThat: "Quorate records them before you change that list" },
        "otherwise",
        CORRECT_HOSTS,
        "or",
        { if: "nobody needs that cluster", stop: "it" },
      ),
    ),
    ...nodes.length === 0
      ? { preconditions: [{ kind: "configured", key: "members" }] }
      : { remedies: [{ do: "set", key: "members", value: nodes }] },
  }];
}

/**
 * The refusal if some of `names` have served a linearizable read, but no latch, cluster id or member list shows that
 * their cluster is this service.
 */
export function unidentifiedCluster(
  { service }: Target,
  seen: Observation,
  names: readonly string[],
): Refusal | undefined {
  const serving = names.flatMap((name) => seen.nodes[name] ?? []).filter(({ view }) => serves(view));
  if (serving[0] === undefined) return undefined;
  const { node, view } = serving[0];
  const refusal = bootstrapRefusal(
    { kind: "runs", node },
    `a cluster serves requests, but Quorate cannot identify it on ${answersText(serving)}`,
    advise(
      {
        if: `that cluster is ${service}`,
        do: view?.trouble === undefined
          ? findCause(node)
          : advise({ fix: `the problem reported for ${node}` }),
      },
      "otherwise",
      CORRECT_HOSTS,
    ),
  );
  // Replace the default precondition, which is to stop the service, because this cluster may have clients.
  return { ...refusal, preconditions: [{ kind: "serviceWorks", node }] };
}

/**
 * Refuses to start a voter as `new` once the cluster has latches, unless its node has the intent of an unfinished
 * bootstrap. On an empty disk, such a voter would form a second cluster, or vote without its former log.
 */
export function newBesideLatched(seen: Observation, node: string): Refusal | undefined {
  const latched = Object.entries(seen.nodes).find(([, facts]) => typeof facts.latch !== "string");
  if (latched === undefined || seen.nodes[node]?.intent !== "none") return undefined;
  if (memberOn(seen, node)?.role !== "voter") return undefined;
  const [other, { latch }] = latched;
  if (typeof latch === "string") return undefined;
  const refusal = bootstrapRefusal(
    { kind: "latched", node: other, member: latch.memberId, cluster: latch.clusterId },
    `${node} would start as a member of a new cluster, although cluster ${latch.clusterId} exists (according to the identity record on ${other})`,
    advise({
      correct: "the playbook",
      soThat: "it starts the member as `existing`: the member then joins the cluster or uses its own data",
    }),
  );
  return { ...refusal, preconditions: [{ kind: "playbookAllows", place: "start" }] };
}

export const isStarted = (facts: NodeFacts | undefined): boolean =>
  facts !== undefined && typeof facts.started !== "string";
