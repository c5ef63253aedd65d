/**
 * The format of the mark `approval`, which has one `ApprovedPlan`. Its texts are percent-encoded, and commas separate
 * the entries of `work`. The lines after `state` are optional. A release that ignores them reads a scheduled plan as one
 * that needs `--plan`, and a withdrawn plan as a finished one.
 *
 * @module
 */
import type { ApprovedPlan } from "../model/policy/approval_record.ts";
import type { NodeFacts } from "../model/facts/node.ts";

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
  ...plan.isScheduled ? ["scheduled=yes"] : [],
  ...plan.approvedBy === undefined ? [] : [`by=${encodeURIComponent(plan.approvedBy)}`],
  ...plan.withdrawnBy === undefined ? [] : [`withdrawn=${encodeURIComponent(plan.withdrawnBy)}`],
  ...plan.sinceMs === undefined ? [] : [`since=${plan.sinceMs}`],
];

/** Parses the mark. A damaged one counts as missing: it approves nothing, and is replaced with another voter's copy. */
export function readApproval(text = ""): Pick<NodeFacts, "approvedPlan"> {
  const [, id, serial, cluster = "", configDigest = "", list = "", state] = MARK.exec(text) ?? [];
  if (id === undefined || !text.endsWith("\n")) return {};
  const [, by] = /^by=(\S+)\n/m.exec(text) ?? [];
  const [, withdrawn] = /^withdrawn=(\S+)\n/m.exec(text) ?? [];
  const [, since] = /^since=(\d{1,14})\n/m.exec(text) ?? [];
  try {
    const approvedPlan: ApprovedPlan = {
      id,
      serial: Number(serial),
      clusterId: decodeURIComponent(cluster),
      configDigest,
      work: list.split(",").map(decodeURIComponent),
      isFinished: state === "finished",
      ...text.includes("\nscheduled=yes\n") && { isScheduled: true },
      ...by !== undefined && { approvedBy: decodeURIComponent(by) },
      ...withdrawn !== undefined && { withdrawnBy: decodeURIComponent(withdrawn) },
      ...since !== undefined && { sinceMs: Number(since) },
    };
    return { approvedPlan };
  } catch (error) {
    if (error instanceof URIError) return {};
    throw error;
  }
}
