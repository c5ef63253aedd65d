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
import { serves } from "../../model/member_lists.ts";
import { hasFailed } from "../../model/member_process.ts";
import type { HostNode, NodeFacts } from "../../model/node.ts";
import { formerClusters, type Observation, type Target } from "../../model/observation.ts";
import type { Reason } from "../../model/reason.ts";
import type { Refusal, RuleName } from "../../model/refusal.ts";
import { quorate } from "../../model/remedy.ts";
import { votersOf } from "../../model/voters.ts";
import type { Surveyed } from "../../playbook/contract/plugin.ts";
import { holdsLog } from "../../playbook/survey/survivors.ts";
import { unqueriedMembers } from "./s19_unqueried.ts";

/** A refusal once it has advice, or if its reason is a physical one. */
export const s19 = <const R extends Reason>(
  reason: R,
  evidence: string,
  unblock: string,
  rule: RuleName = "S19",
) => ({ rule, evidence, unblock, reason } as const);

/** The host may have data or a process of the service. */
export const holdsSomething = (f: NodeFacts): boolean =>
  (f.data.state !== "empty" && f.data.state !== "pristine") || f.process !== "no" || f.view !== undefined;

/** The last check before a recovery commits to its new cluster: no member serves, and every node that could is fenced. */
export function nobodyElse(seen: Observation, node: string): Refusal | undefined {
  const serving = servesNow(seen);
  if (serving !== undefined) return serving;
  const free = Object.values(seen.nodes).find((f) =>
    f.node !== node && (f.heard || (f.reached && holdsSomething(f) && f.fenced !== "yes"))
  );
  return free === undefined ? undefined : {
    ...s19(
      { kind: "notFenced", node: free.node },
      `${free.node} is not fenced, and could serve clients at the same time as ${node}`,
      "run the command again: it starts with a new check of the hosts",
    ),
    remedies: [{ do: "again", args: [] }],
  };
}

/**
 * Refuses while any member serves or may serve, even one of a replaced cluster. `replaced`: the clusters that this manager knows to be
 * replaced.
 */
export function servesNow(seen: Observation, replaced: readonly string[] = []): Refusal | undefined {
  const serving = Object.values(seen.nodes).filter((f) => serves(f.view));
  const [first] = serving;
  if (seen.state !== "held" && first === undefined) return unqueriedMembers(seen);
  const nodes = serving.map((f) => f.node);
  const on = nodes.join(", ");
  const id = first?.view?.identity?.clusterId ?? seen.clusterId;
  const isReplaced = id !== undefined && (formerClusters(seen.nodes).has(id) || replaced.includes(id));
  const refusal = s19(
    { kind: "quorumHeld", cluster: id, nodes },
    `the quorum is held: cluster ${id} serves${on === "" ? "" : ` on ${on}`}`,
    isReplaced && hasOnlyUnstartedSuccessor(seen, id)
      ? "a recovery was interrupted before its new cluster started. To finish the recovery, " +
        `stop the old cluster on ${on} and run this command again. That loses all writes since the recovery began. To keep the old ` +
        "cluster, delete the latch of the new cluster, then run quorate apply to bring all members back"
      : isReplaced
      ? "this cluster was replaced in an earlier recovery, and lacks all writes since. Bring the hosts of the new cluster " +
        `back. If those hosts are gone for good, stop the service on ${on}, and run this command again`
      : "the cluster works, so there is nothing to recover. To go back to a snapshot anyway, first set `policy.paused: true`, " +
        "so that no run starts the members again. Then stop the service on all hosts",
  );
  return isReplaced
    ? {
      ...refusal,
      preconditions: [
        { kind: "serviceStopped", node: first?.node ?? "" },
        ...nodes.slice(1).map((node) => ({ kind: "serviceStopped", node } as const)),
      ],
    }
    : { ...refusal, remedies: [quorate("apply", seen.service)] };
}

/** A latch names a successor of this cluster, but no other member has joined that successor, and no disk has its data. */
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
 * Refuses for hosts whose data is unknown and that were not declared gone, and for hosts that were wrongly declared gone. `logs`:
 * the end of each log must be known too.
 */
export function unaccounted(
  target: Target,
  seen: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
  gone: readonly string[],
  logs = true,
): readonly Refusal[] {
  const known = new Set(target.nodes.map((n) => n.name));
  const voters = votersOf(seen);
  const wrong = gone.filter((name) => !known.has(name) && !voters.includes(name)).map((name) =>
    s19(
      { kind: "noSuchHost", node: name },
      `${name} is not under \`nodes:\`, and was not a voter of the lost cluster`,
      "check the name: --gone takes a node from the config, or a voter of the lost cluster",
    )
  );
  const strangers = voters.filter((name) => !known.has(name) && !gone.includes(name)).map((name) => {
    // A member that has never started has no name.
    const url = seen.members.find(({ id }) => id === name)?.peerUrls[0];
    return orGone(
      name,
      s19(
        { kind: "notInConfig", node: name },
        `${name} was a voter and is not under \`nodes:\`, so Quorate cannot fence it`,
        `add ${
          url === undefined ? `${name} under nodes: again` : `its host, that of ${url}, under nodes:`
        }; or, if it is gone for good with its disk, add --gone ${name}`,
      ),
    );
  });
  const hosts = target.nodes.flatMap((n) =>
    accounted(n, seen, surveyed, gone, logs).map((r) =>
      r.reason?.kind === "unreachable" ? orGone(n.name, r) : r
    )
  );
  return [...wrong, ...strangers, ...hosts];
}

/** The hosts for which these objections of `unaccounted` offer `--gone`. */
export const toDeclareGone = (open: readonly Refusal[]): readonly string[] =>
  open.flatMap(({ remedies = [] }) => remedies).flatMap((one) => one.do === "again" ? one.args.slice(1) : []);

const orGone = (node: string, r: Refusal): Refusal => ({
  ...r,
  remedies: [{ do: "again", args: ["--gone", node] }],
});

function accounted(
  n: HostNode,
  seen: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
  gone: readonly string[],
  logs: boolean,
): readonly Refusal[] {
  const f = seen.nodes[n.name];
  const isGone = gone.includes(n.name);
  if (f === undefined || !f.reached) {
    const heard = Object.entries(surveyed).filter(([, s]) => s.answering.includes(n.name)).map(([name]) =>
      name
    );
    if (heard.length > 0) {
      return [s19(
        { kind: "reachedByOthers", node: n.name, by: heard },
        `${n.name} cannot be reached from here, but ${
          heard.join(", ")
        } can reach it, so it may still serve together with other members`,
        `make ${n.name} reachable over SSH, so that it can be fenced`,
      )];
    }
    if (isGone && f?.heard) {
      return [{
        ...s19(
          { kind: "notGone", node: n.name },
          `${n.name} is not gone: SSH reaches it, although the check failed: ${f.trouble?.detail}`,
          "run the command again",
        ),
        preconditions: [{ kind: "hostUp", node: n.name }],
      }];
    }
    return isGone ? [] : [s19(
      { kind: "unreachable", node: n.name, trouble: f?.trouble?.code },
      `${n.name} cannot be asked: ${f?.trouble?.detail ?? "it was not checked"}`,
      `${f?.trouble?.unblock ?? `make ${n.name} reachable`}; or, if it is gone for good with its disk, add ` +
        `--gone ${n.name}`,
    )];
  }
  const readable = holdsLog(f, surveyed[n.name]);
  if (isGone) {
    return readable || runs(f)
      ? [
        s19(
          { kind: "notGone", node: n.name },
          `${n.name} is not gone: SSH reaches it, and it ${readable ? "holds its data" : "runs the service"}`,
          `leave --gone ${n.name} out`,
        ),
      ]
      : [];
  }
  if (f.latch === "unknown") {
    return [s19(
      { kind: "unreadable", node: n.name, what: "latch" },
      `the latch on ${n.name} cannot be read`,
      `look at /var/lib/quorate on ${n.name}`,
      "S24",
    )];
  }
  const nothing = f.data.state !== "present" && f.data.state !== "unknown";
  if (readable || !logs || nothing) return [];
  const why = f.data.why ?? surveyed[n.name]?.why ?? "its owner is unknown";
  const unread = s19(
    { kind: "unreadable", node: n.name, what: "data" },
    `the data on ${n.name} cannot be read, and may be newer than the data on other hosts: ${why}`,
    `make it readable; or, if it is lost for good, ${
      runs(f) ? "stop the service there and " : ""
    }add --gone ${n.name}`,
    "S24",
  );
  // Nothing would prove that a stop has worked.
  if (f.process === "unknown") {
    return [{ ...unread, preconditions: [{ kind: "readable", node: n.name, what: "processes" }] }];
  }
  return [
    runs(f) ? { ...unread, remedies: [{ do: "unit", node: n.name, verb: "stop" }] } : orGone(n.name, unread),
  ];
}

const runs = (f: NodeFacts): boolean => f.process !== "no" && !hasFailed(f);

export { voterLists, votersOf } from "../../model/voters.ts";

export { holdsLog } from "../../playbook/survey/survivors.ts";
