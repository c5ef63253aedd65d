/**
 * S19: prevents two clusters from serving at once. Before a new cluster is forced:
 * - no member of the old cluster serves,
 * - every host with data of the old cluster is fenced,
 * - an operator has confirmed that all other hosts are permanently gone.
 *
 * Members that Quorate cannot reach may still form a quorum. So a host that answers any node is not gone.
 *
 * @module
 */
import { pauseCommand } from "../../model/policy/pause.ts";
import { type AdviceStep, advise } from "../../model/advice/advise.ts";
import { markAside } from "../../model/advice/procedures.ts";
import { serves } from "../../model/quorum/member_lists.ts";
import { hasFailed } from "../../model/facts/member_process.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import { formerClusters, memberOn, type Observation, type Target } from "../../model/facts/observation.ts";
import type { Precondition } from "../../model/advice/precondition.ts";
import type { Objection, Refusal } from "../../model/problems/refusal.ts";
import { quorate } from "../../model/advice/remedy.ts";
import { toReach } from "../../model/advice/usual_advice.ts";
import { votersOf } from "../../model/quorum/voters.ts";
import type { Surveyed } from "../../playbook/contract/plugin.ts";
import { holdsLog } from "../../playbook/survey/survivors.ts";
import { stopText, unqueriedMembers } from "./s19_unqueried.ts";

/** Whether the host may have data or a process of the service. */
export const holdsSomething = (facts: NodeFacts): boolean =>
  (facts.data.state !== "empty" && facts.data.state !== "pristine") || facts.process !== "no" ||
  facts.view !== undefined;

/** The last check before a recovery commits to its new cluster: no member serves, and every node that could is fenced. */
export function forbidsNewCluster(seen: Observation, node: string): Objection | undefined {
  const refusal = mayServeBeside(seen, node);
  if (refusal === undefined) return undefined;
  // A node without data is not fenced. Its unit may keep starting a process, which exits at once.
  const others = Object.entries(seen.nodes).filter(([, { data, process, view }]) =>
    data.state !== "empty" || process !== "yes" || serves(view)
  );
  const passes = mayServeBeside({ ...seen, nodes: Object.fromEntries(others) }, node) === undefined;
  return passes ? { ...refusal, passes } : refusal;
}

function mayServeBeside(seen: Observation, node: string): Refusal | undefined {
  const serving = servesNow(seen);
  if (serving !== undefined) return serving;
  const unfenced = Object.values(seen.nodes).find((facts) =>
    facts.node !== node && (facts.heard || (facts.reached && holdsSomething(facts) && facts.fenced !== "yes"))
  );
  if (unfenced === undefined) return undefined;
  return {
    rule: "S19",
    evidence: `${unfenced.node} is not fenced, and could serve clients at the same time as ${node}`,
    unblock: advise({ again: true }, ":", { note: "it starts with a new check of the hosts" }),
    reason: { kind: "notFenced", node: unfenced.node },
    remedies: [{ do: "again", args: [] }],
  };
}

/**
 * Refuses while any member serves or may serve, even one of a replaced cluster. `replaced`: the clusters that this manager knows to be
 * replaced. `desired`: the nodes under `members:`.
 */
export function servesNow(
  seen: Observation,
  replaced: readonly string[] = [],
  desired: Target["desired"] = [],
): Refusal | undefined {
  const serving = Object.values(seen.nodes).filter((facts) => serves(facts.view));
  const [first] = serving;
  if (seen.state !== "held" && first === undefined) return unqueriedMembers(seen);
  const nodes = serving.map((facts) => facts.node);
  const names = nodes.join(", ");
  const id = first?.view?.identity?.clusterId ?? seen.clusterId;
  const isReplaced = id !== undefined && (formerClusters(seen.nodes).has(id) || replaced.includes(id));
  const problem = {
    rule: "S19",
    evidence: `the quorum is held: cluster ${id} serves${names === "" ? "" : ` on ${names}`}`,
    reason: { kind: "quorumHeld", cluster: id, nodes },
  } as const;
  if (!isReplaced) {
    const running = Object.values(seen.nodes).filter((facts) =>
      facts.process === "yes" || serves(facts.view)
    );
    const absent = desired.map(({ name }) => name).filter((name) => memberOn(seen, name)?.role !== "voter");
    const situation = seen.state === "held" && absent.length > 0
      ? advise(
        { note: `the cluster serves, but still lacks ${absent.join(", ")}` },
        ":",
        { run: `quorate apply ${seen.service}`, which: "finishes it" },
      )
      : advise({ note: "the cluster works, so there is nothing to recover" });
    return {
      ...problem,
      unblock: advise(
        situation,
        {
          to: "go back to a snapshot anyway",
          do: advise("first", { run: pauseCommand(seen.service, "restore") }),
          soThat: "no run starts the members again",
        },
        "then",
        stopText(running),
      ),
      remedies: [quorate("apply", seen.service)],
    };
  }
  const unblock = hasOnlyUnstartedSuccessor(seen, id)
    ? advise(
      { note: "a recovery was interrupted before its new cluster started" },
      { to: "finish the recovery", stop: "the old cluster", on: names },
      "and",
      { again: "this command" },
      ".",
      { note: "that loses all writes since the recovery began" },
      { to: "keep the old cluster", do: markAside(seen.service, ["the new cluster's node"], "latch") },
      "and",
      { run: "quorate apply" },
    )
    : advise(
      { note: "this cluster was replaced in an earlier recovery, and lacks all writes since" },
      { bringBack: "the hosts of the new cluster" },
      { if: "those hosts are gone for good", stop: "the service", on: names },
      "and",
      { again: "this command" },
    );
  return { ...problem, unblock, preconditions: stoppedOn(nodes) };
}

/** The preconditions that the service is stopped on each of these nodes. */
export function stoppedOn(
  [first = "", ...others]: readonly string[],
): readonly [Precondition, ...Precondition[]] {
  const stopped = (node: string): Precondition => ({ kind: "serviceStopped", node });
  return [stopped(first), ...others.map(stopped)];
}

/**
 * Whether a latch names a successor of this cluster that never started: no other member has joined it, and no disk has
 * its data.
 */
function hasOnlyUnstartedSuccessor({ nodes }: Observation, id: string): boolean {
  const successors = Object.values(nodes).flatMap(({ latch, data }) =>
    typeof latch === "object" && latch.former?.includes(id) ? [{ latch, data }] : []
  );
  return successors.length > 0 &&
    successors.every(({ latch, data: { state, identity } }) =>
      latch.voters.length <= 1 && state !== "unknown" &&
      (typeof identity === "string" || identity.clusterId !== latch.clusterId)
    );
}

/**
 * Refuses for hosts whose data is unknown and that were not declared gone, and for hosts that were wrongly declared gone. `needsLogs`:
 * the end of each log must be known too.
 */
export function unaccounted(
  target: Target,
  seen: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
  gone: readonly string[],
  needsLogs = true,
): readonly Refusal[] {
  const configured = new Set(target.nodes.map((node) => node.name));
  const voters = votersOf(seen);
  const unknownNames = gone.filter((name) => !configured.has(name) && !voters.includes(name)).map((
    name,
  ): Refusal => ({
    rule: "S19",
    evidence: `${name} is not under \`nodes:\`, and was not a voter of the lost cluster`,
    unblock: advise(
      { check: "the name" },
      ":",
      {
        note: "`--gone` takes a node from the config, or the name or address of a voter of the lost cluster",
      },
    ),
    reason: { kind: "noSuchHost", node: name },
  }));
  const unlistedVoters = voters.filter((name) => !configured.has(name) && !gone.includes(name)).map(
    (name): Refusal => {
      // A member that has never started has no name, so identify it by its peer URL.
      const url = seen.members.find(({ id }) => id === name)?.peerUrls[0];
      return withGoneRemedy(
        name,
        {
          rule: "S19",
          evidence: `${name} was a voter and is not under \`nodes:\`, so Quorate cannot fence it`,
          unblock: advise(
            { listHost: url === undefined ? name : `its host, that of ${url},` },
            "or",
            ifGone(name),
          ),
          reason: { kind: "notInConfig", node: name },
        },
      );
    },
  );
  const hosts = target.nodes.flatMap(({ name }) => {
    const facts = seen.nodes[name];
    if (!facts?.reached) return unreachableHost(name, facts, surveyed, gone.includes(name)) ?? [];
    if (gone.includes(name)) return wronglyDeclaredGone(facts, surveyed[name]) ?? [];
    return unreadableHost(facts, surveyed[name], needsLogs) ?? [];
  });
  return [...unknownNames, ...unlistedVoters, ...hosts];
}

/** The hosts for which these objections of `unaccounted` offer `--gone`. */
export const toDeclareGone = (refusals: readonly Refusal[]): readonly string[] =>
  refusals.flatMap(({ remedies = [] }) => remedies).flatMap((remedy) =>
    remedy.do === "again" ? remedy.args.slice(1) : []
  );

const withGoneRemedy = (node: string, refusal: Refusal): Refusal => ({
  ...refusal,
  remedies: [{ do: "again", args: ["--gone", node] }],
});

/** Refuses because of an unreachable host, unless the operator has declared it gone and nothing shows that it is up. */
function unreachableHost(
  node: string,
  facts: NodeFacts | undefined,
  surveyed: Readonly<Record<string, Surveyed>>,
  isDeclaredGone: boolean,
): Refusal | undefined {
  const trouble = facts?.trouble;
  if (facts?.heard) {
    return {
      rule: "S19",
      evidence: `${node} is not gone: SSH reaches it, although the check failed: ${trouble?.detail}`,
      unblock: trouble === undefined ? advise({ again: true }) : toReach(node, trouble),
      reason: { kind: "notGone", node },
      preconditions: [{ kind: "hostUp", node }],
    };
  }
  const witnesses = Object.keys(surveyed).filter((other) => surveyed[other]?.answering.includes(node));
  const reaching = witnesses.filter((other) => !surveyed[other]?.untested?.includes(node));
  if (reaching.length > 0) {
    return {
      rule: "S19",
      evidence: `${node} cannot be reached from here, but ${reaching.join(", ")} can reach it, ` +
        "so it may still serve together with other members",
      unblock: advise({ reach: node, soThat: "it can be fenced" }),
      reason: { kind: "reachedByOthers", node, by: reaching },
    };
  }
  if (witnesses.length > 0) {
    return {
      rule: "S19",
      evidence: `${node} cannot be reached from here, and ${witnesses.join(", ")} cannot test whether it ` +
        "still serves. Its name may be unknown or a loopback address there, or the connection prohibited",
      unblock: advise(
        {
          correct: `the name resolution or the firewall of ${witnesses.join(", ")}`,
          soThat: `${node} can be reached from there`,
        },
        "or",
        { if: `${node} is gone for good with its disk`, unset: ["it", "`nodes:`, `members:` and `spares:`"] },
        "and",
        { again: true },
      ),
      reason: { kind: "unreachable", node, trouble: trouble?.code },
    };
  }
  if (isDeclaredGone) return undefined;

  return withGoneRemedy(node, {
    rule: "S19",
    evidence: `${node} cannot be asked: ${trouble?.detail ?? "it was not checked"}`,
    unblock: advise(toReach(node, trouble), "or", ifGone(node)),
    reason: { kind: "unreachable", node, trouble: trouble?.code },
  });
}

/** Refuses if a reachable host was declared gone although it has usable data or a running member. */
function wronglyDeclaredGone(facts: NodeFacts, disk: Surveyed | undefined): Refusal | undefined {
  const { node } = facts;
  const hasData = holdsLog(facts, disk);
  if (!hasData && !runs(facts)) return undefined;
  return {
    rule: "S19",
    evidence: `${node} is not gone: SSH reaches it, and it ` +
      (hasData ? "holds its data" : "runs the service"),
    unblock: advise({ omitFlags: `--gone ${node}` }),
    reason: { kind: "notGone", node },
  };
}

/**
 * Refuses because of a host whose latch or log cannot be read. The latch may name a later cluster, and the log may be
 * the newest.
 */
function unreadableHost(
  facts: NodeFacts,
  disk: Surveyed | undefined,
  needsLog: boolean,
): Refusal | undefined {
  const { node, data } = facts;
  if (facts.latch === "unknown") {
    return {
      rule: "S24",
      evidence: `the identity record on ${node} (the file \`latch\` in /var/lib/quorate) cannot be read`,
      unblock: advise({ check: "/var/lib/quorate", on: node }),
      reason: { kind: "unreadable", node, what: "latch" },
    };
  }
  const mayHaveData = data.state === "present" || data.state === "unknown";
  if (!needsLog || !mayHaveData || holdsLog(facts, disk)) return undefined;
  const why = data.why ?? disk?.why ?? "its owner is unknown";
  const stopFirst = runs(facts) && advise({ stop: "the service there" });
  const refusal: Refusal = {
    rule: "S24",
    evidence: `the data on ${node} cannot be read, and may be newer than the data on other hosts: ${why}`,
    unblock: advise(
      { make: ["it", "readable"] },
      "or",
      { if: "it is lost for good", do: advise(stopFirst, "and", { addFlags: `--gone ${node}` }) },
    ),
    reason: { kind: "unreadable", node, what: "data" },
  };
  // The processes cannot be listed, so Quorate could not verify that stopping the service has worked.
  if (facts.process === "unknown") {
    return { ...refusal, preconditions: [{ kind: "readable", node, what: "processes" }] };
  }
  return runs(facts)
    ? { ...refusal, remedies: [{ do: "unit", node, verb: "stop" }] }
    : withGoneRemedy(node, refusal);
}

const runs = (facts: NodeFacts): boolean => facts.process !== "no" && !hasFailed(facts);

const ifGone = (node: string): AdviceStep => ({
  if: "it is gone for good with its disk",
  addFlags: `--gone ${node}`,
});
