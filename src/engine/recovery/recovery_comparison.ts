/**
 * Compares a new proposal for a recovery with the one that the operator has confirmed. Pure.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { nodesAhead } from "../../playbook/survey/lost_writes.ts";
import type { Proposal } from "./recovery_proposal.ts";

/** Whether the results of loading the disks select another disk, or show a greater loss than the operator has confirmed. */
export function contradicts(now: Proposal, shown: Proposal): boolean {
  const confirmed = risksOf(shown);
  return now.begins.node.name !== shown.begins.node.name || lastIndexOf(now) < lastIndexOf(shown) ||
    risksOf(now).some((risk) => !confirmed.includes(risk));
}

function lastIndexOf({ begins }: Proposal): bigint {
  if (begins.kind !== "disk") return 0n;
  return begins.survivors.find(({ node }) => node.name === begins.node.name)?.log.index ?? 0n;
}

const risksOf = ({ begins, change, consequences: { drops = [] } }: Proposal): readonly string[] => [
  ...begins.kind === "disk" ? nodesAhead(begins).map((node) => `ahead ${node}`) : [],
  ...change.case === "recover" && change.behind ? ["behind"] : [],
  ...drops.filter(({ present }) => present !== "no").map(({ what }) => `drops ${what}`),
];

export const STATE_CHANGED: Refusal = {
  rule: "S19",
  evidence: "the state of the hosts has changed since the confirmation prompt was shown",
  unblock: advise({ again: true }, "and", { check: "what it would do now" }),
  reason: { kind: "changedMeanwhile" },
  remedies: [{ do: "again", args: [] }],
};

/**
 * A key for what the operator has confirmed. It includes the ends of the logs: a log cannot grow without a quorum, so a
 * longer log shows that the old cluster has served since.
 */
export const identityOf = ({ begins, logs }: Proposal): string =>
  [
    begins.kind,
    begins.node.name,
    begins.memberId,
    ...begins.others.map((node) => node.name),
    ...begins.former,
    ...logs,
  ].join(" ");
