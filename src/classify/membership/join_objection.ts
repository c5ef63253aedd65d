/**
 * Decides whether a node can become a member. A join must not replace data or a process that may still be needed (S3, S15).
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import { whoseData } from "../../model/advice/decision.ts";
import { markAside } from "../../model/advice/procedures.ts";
import { formerClusters } from "../../model/facts/observation.ts";
import { caseKey } from "../../model/runs/change_key.ts";
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import { allObjections, needsOperator, type Refusal } from "../../model/problems/refusal.ts";
import { toFindData, toIdentifyHolder, toReadFiles } from "../../model/advice/usual_advice.ts";
import { fewerVotersText } from "../../rules/membership/leaving.ts";
import { isFullyChecked, noRoomFor } from "../../rules/hosts/node_fit.ts";
import { foreignJoin } from "./foreign_join.ts";
import { backoff, type Input } from "../input.ts";
import { nodeObjection } from "../objections.ts";
import { despiteProvision, provisionFailed, provisionReason } from "./provision.ts";
import { mayBeCopy } from "../../rules/identity/s03_possible_copy.ts";
import { joinExclusionOf } from "../../model/runs/exclusions.ts";

/** Every reason why this node must not join now. */
export function cannotJoin(input: Input, node: HostNode): Refusal | undefined {
  if (provisionReason(input, node) !== undefined) return provisionFailed(input, node);
  const facts = input.seen.nodes[node.name];
  const toHost = allObjections([
    nodeObjection(node, facts, "start"),
    noRoomFor({ case: "add", node }, facts),
  ]);
  const refusal = despiteProvision(input, node, toHost ?? joinExclusionOf(input, node.name)) ??
    backoff(input, caseKey("add", node.name));
  if (refusal === undefined) return facts && occupied(input, node, facts);
  if (refusal.reason?.kind === "unreachable") {
    return {
      ...refusal,
      unblock: advise(unreachableAdvice(input, node.name, refusal), fewerVotersText(input, node.name)),
      remedies: [{ do: "removeMember", node: node.name, replace: true }],
    };
  }
  if (facts === undefined || !isFullyChecked(facts) || !needsOperator(refusal)) return refusal;

  // Also report data that is in the way, so that the operator sees all obstacles at once. A former member's data is no
  // obstacle, because Quorate sets it aside.
  const occupation = occupied(input, node, facts);
  const cluster = occupation?.reason?.kind === "holdsData" ? occupation.reason.cluster : undefined;
  const isOwnData = cluster !== undefined && cluster === input.seen.clusterId;
  return isOwnData ? refusal : allObjections([refusal, occupation]);
}

/**
 * The advice for an unreachable node. It needs a caution if a recovery has given the host up: such hosts still have the
 * old cluster's data, and that cluster serves again if a majority of them returns.
 */
function unreachableAdvice({ seen, target }: Input, node: string, { unblock }: Refusal): AdviceText {
  const list = target.spares?.some(({ name }) => name === node) ? "`spares:`" : "`members:`";
  const ifGone = advise({ if: `${node} is gone for good`, unset: ["it", list] });
  if (formerClusters(seen.nodes).size === 0) return advise(unblock, ";", ifGone);
  return advise(
    ifGone,
    "or",
    { add: ["another node", "that list in its place"] },
    { if: `a recovery has given ${node} up`, keep: ["it", "powered off"] },
    "otherwise",
    unblock,
  );
}

function occupied(input: Input, node: HostNode, facts: NodeFacts): Refusal | undefined {
  const { data } = facts;
  const copy = mayBeCopy(input.seen, facts);
  if (copy !== undefined) return copy;
  if (data.state === "present" || data.state === "damaged") return hasData(input, node, facts);
  if (data.state !== "unknown") return hasProcess(facts);
  return {
    rule: "S3",
    evidence: `the data directory of ${node.name} cannot be checked: ${data.why ?? "it could not be read"}`,
    unblock: toCheckData(input.target.service, facts),
    reason: { kind: "unreadable", node: node.name, what: "data" },
  };
}

function toCheckData(service: string, facts: NodeFacts): AdviceText {
  const { node, data, latch, started } = facts;
  // Each of these marks records where the data was.
  const marks = Object.entries({ latch, started }).flatMap(([name, mark]) =>
    typeof mark === "object" ? name : []
  );
  if (data.identity === "none" && marks.length > 0) {
    return advise(
      { mount: "the data disk" },
      "or",
      { correct: "the service's options" },
      { if: "the data is gone for good", do: markAside(service, [node], ...marks) },
    );
  }
  return data.unreadable ? toReadFiles(facts) : toFindData(node);
}

function hasData(input: Input, node: HostNode, facts: NodeFacts): Refusal | undefined {
  const { data, sharesProcess } = facts;
  const { seen } = input;
  const { name } = node;
  const { memberId: member, clusterId: cluster } = typeof data.identity === "object" ? data.identity : {};
  const isFormerMember = cluster !== undefined && cluster === seen.clusterId &&
    seen.members.every(({ id }) => id !== member);
  // A process with another role, such as a Kafka broker, keeps its data when its member leaves, and joins again with
  // that data.
  if (isFormerMember && sharesProcess && data.state === "present") return undefined;
  const joining = foreignJoin(input, node);
  if (joining !== undefined) return joining.refusal;

  const reason = { kind: "holdsData", node: name, member, cluster } as const;
  if (isFormerMember) {
    return {
      rule: "S15",
      evidence: `${name} still holds the data of its former member ${member}`,
      unblock: advise({
        note: `Quorate sets that data aside first, once no other refusal keeps it from retiring ${name}`,
      }),
      reason,
      preconditions: [{ kind: "foreignDataRemoved", node: name }],
    };
  }
  return {
    rule: "S15",
    evidence: `${name} holds data that is not from a former member of this cluster`,
    ...whoseData(facts, advise({ choose: "another host under `members:`" })),
    reason,
  };
}

function hasProcess({ node, process, view, lock }: NodeFacts): Refusal | undefined {
  if (process === "no" && view === undefined) return undefined;
  // A package's default instance has no data to lose.
  if (view?.pristine === "yes") return undefined;
  const stop = process === "no"
    ? toIdentifyHolder(node)
    : advise({ identify: "that process" }, "and", { stop: "it", on: node });
  const unblock = lock === "held"
    ? advise({ wait: "for another run, which may be adding this node" }, { if: "nothing changes", do: stop })
    : stop;
  if (process === "no") {
    return {
      rule: "S3",
      evidence: `${node} is in use: ${view?.trouble}`,
      unblock,
      reason: { kind: "answers", node },
    };
  }
  return {
    rule: "S3",
    evidence: `the service runs on ${node}, which is not a member`,
    unblock,
    reason: { kind: "runs", node },
  };
}
