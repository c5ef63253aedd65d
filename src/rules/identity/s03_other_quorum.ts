/**
 * S3: a cluster is not adopted while a second quorum with its id serves elsewhere. A member that was created again may
 * have elected itself, and then looks like a healthy cluster of one. Its member list no longer leads to the real cluster,
 * but its settings still do.
 *
 * A quorum counts as a second one only if it has the same id, and its leader is not in the member list. Silence proves
 * nothing, because such settings are often outdated. A repair is never blocked, even if it writes the first latches.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Change } from "../../model/runs/change.ts";
import { decide, WHICH_CLUSTER } from "../../model/advice/decision.ts";
import {
  formerClusters,
  isAdopted,
  memberText,
  type Observation,
  originalClusters,
} from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { NamedMember, ServingQuorum } from "../../playbook/contract/plugin.ts";
import type { Step } from "../../playbook/dsl/step.ts";

/** The answer from a host that the settings on `node` name. */
export interface NamedQuorum extends Pick<NamedMember, "host" | "setting">, ServingQuorum {
  readonly node: string;
}

/** Whether the change would write the cluster's first latch. A repair does not count, because nothing may delay it. */
export function adopts(change: Change, steps: readonly Step[], seen: Observation): boolean {
  if (isAdopted(seen) || isRepair(change)) return false;
  return steps.some(({ effect }) => effect.does === "latches");
}

function isRepair(change: Change): boolean {
  if (change.case === "replace") return change.dead;
  return ["restart", "repairCrashed", "repairWiped", "rebuild"].includes(change.case);
}

/** Refuses the adoption if one of these answers comes from a second quorum. */
export function otherQuorumServes(seen: Observation, answers: readonly NamedQuorum[]): Refusal | undefined {
  const explained = new Set([...formerClusters(seen.nodes), ...originalClusters(seen.nodes)]);
  const other = answers.find((answer) => !explained.has(answer.clusterId) && hasForeignLeader(seen, answer));
  if (other === undefined) return undefined;
  const { host, setting, node } = other;
  const own = seen.members.map(memberText).join(", ");
  const theirs = other.members.map(({ name, id }) => name || id).join(", ");
  return {
    rule: "S3",
    evidence: `two clusters serve with the same id, each with its own data. One runs on ${own}. ` +
      `The other lists ${theirs}, and answers at ${host}, which ${setting} on ${node} names`,
    ...decide(
      WHICH_CLUSTER,
      "the writes of the cluster that you give up",
      [
        `it is the one at ${host}`,
        advise({ stop: "the service", on: own }, "and", { run: `quorate audit --from ${host}` }),
      ],
      [
        `it is the one on ${own}`,
        advise(
          { stop: "the other cluster" },
          "or",
          { if: "it has to keep running", unset: ["its hosts", setting] },
        ),
      ],
    ),
    reason: {
      kind: "twoClusters",
      clusters: [...new Set([seen.clusterId ?? other.clusterId, other.clusterId])],
      nodes: [node],
    },
    preconditions: [{ kind: "serviceStopped", node: host }],
  };
}

/**
 * Whether a quorum's leader is not a member of this cluster. A setting may name one of this cluster's members by another
 * address, and the two member lists may overlap, so neither the address nor the list would decide that.
 */
function hasForeignLeader(seen: Observation, { members, leaderId }: ServingQuorum): boolean {
  const urls = members.find(({ id }) => id === leaderId)?.peerUrls ?? [];
  return urls.length > 0 && !seen.members.some(({ peerUrls }) => peerUrls.some((url) => urls.includes(url)));
}
