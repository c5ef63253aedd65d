/**
 * The format of the mark `approval`, which has one `ApprovedPlan`. Its texts are percent-encoded, and commas separate
 * the entries of `work`.
 *
 * @module
 */
import type { ApprovedPlan } from "../model/approval_record.ts";
import type { NodeFacts } from "../model/node.ts";

export const APPROVAL_MARK = "approval";

const MARK =
  /^id=(\w+)\nserial=(\d{1,15})\ncluster=(\S+)\nconfig=(\w+)\nwork=(\S+)\nstate=(open|finished)\n/m;

export const approvalLines = (plan: ApprovedPlan): readonly string[] => [
  `id=${plan.id}`,
  `serial=${plan.serial}`,
  `cluster=${encodeURIComponent(plan.clusterId)}`,
  `config=${plan.configDigest}`,
  `work=${plan.work.map(encodeURIComponent).join()}`,
  `state=${plan.isFinished ? "finished" : "open"}`,
];

/** Parses the mark. A damaged one counts as missing: it approves nothing, and is replaced with another voter's copy. */
export function readApproval(text = ""): Pick<NodeFacts, "approvedPlan"> {
  const [, id, serial, cluster = "", configDigest = "", list = "", state] = MARK.exec(text) ?? [];
  if (id === undefined) return {};
  try {
    const clusterId = decodeURIComponent(cluster);
    const work = list.split(",").map(decodeURIComponent);
    const isFinished = state === "finished";
    return { approvedPlan: { id, serial: Number(serial), clusterId, configDigest, work, isFinished } };
  } catch (error) {
    if (error instanceof URIError) return {};
    throw error;
  }
}
