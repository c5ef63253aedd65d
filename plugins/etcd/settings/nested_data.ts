/**
 * Finds data directories that cannot be renamed as a whole. Quorate renames the directory of a member that leaves, so it
 * must hold all data of that member, and no other data:
 *
 * - Another etcd may run with a directory inside. It would lose its data, so the fence counts its process as the member's.
 * - A log (`ETCD_WAL_DIR`) that `options.walDir` does not name would stay behind, where the next member on that node would find it.
 *
 * Both are refused before a change begins, not half-way.
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  adviseOn,
  type Change,
  followProcedure,
  type HostNode,
  isPath,
  type Observation,
  type Problem,
  type Refusal,
} from "quorate";
import { ONE_AT_A_TIME } from "../restart_advice.ts";
import type { EtcdOptions } from "../options.ts";
import { inEffect } from "./effective.ts";
import { type EtcdSettings, NESTED } from "./sources.ts";

/** Quorate renames the data and the log one after the other, so neither may contain the other. */
export const isSeparateLog = (log: string, dataDir: string): boolean =>
  isPath(log) && !`${log}/`.startsWith(`${dataDir}/`) && !`${dataDir}/`.startsWith(`${log}/`);

/** The procedure for a log that `options.walDir` cannot name. test/lab/separate_log_test.ts follows it. */
export const movingLogBack = (log: string, dataDir: string): AdviceText =>
  advise(
    { procedure: ["move-data", `from ${log} to ${dataDir}/member/wal`] },
    "and",
    { unset: ["wal-dir", "the settings"] },
  );

/** What an operator must correct before the data directory can be renamed. */
export function layoutProblem(
  settings: EtcdSettings,
  { dataDir, walDir }: EtcdOptions,
): Problem & { readonly unblock: AdviceText; readonly kind: "nestedData" | "logElsewhere" } | undefined {
  const inner = settings[NESTED];
  if (inner !== undefined) {
    return {
      evidence: `another etcd runs there with its data in ${inner}, inside this data directory`,
      unblock: followProcedure(
        "move-data",
        `for that other etcd, from ${inner} to a directory outside ${dataDir}`,
      ),
      kind: "nestedData",
    };
  }
  const own = walDir ?? `${dataDir}/member/wal`;
  const setting = inEffect(settings, "ETCD_WAL_DIR");
  const log = setting?.value.replace(/\/+$/, "") ?? own;
  if (log === own) return undefined;
  const kind = "logElsewhere";
  const evidence = `${setting?.name} puts the write-ahead log in ${log}, but Quorate expects it in ${own}`;
  const ifUnused = advise({ correct: "that setting if the log is not there" });
  if (isSeparateLog(log, dataDir)) {
    return {
      kind,
      evidence,
      unblock: advise({ set: `options.walDir: ${log} in the config` }, "or", ifUnused),
    };
  }

  return {
    kind,
    evidence,
    unblock: advise(
      ifUnused,
      "otherwise",
      movingLogBack(log, dataDir),
      { workOn: ONE_AT_A_TIME },
      walDir !== undefined && { once: "no member has a separate log", removeKey: "options.walDir" },
    ),
    effect: { does: "stops", otherwise: ifUnused },
  };
}

/**
 * Refuses to remove a member from a node whose data directory cannot be renamed as a whole. Also refuses to start a member in a
 * directory that contains another etcd's.
 */
export function unmovableData(options: EtcdOptions, change: Change, seen: Observation): Refusal | undefined {
  const { leaving, joining } = touched(change);
  for (const { name } of [...leaving, ...joining]) {
    const problem = layoutProblem(seen.nodes[name]?.settings ?? {}, options);
    if (problem === undefined) continue;
    // The check also identifies the owner of a separate log, so that does not prevent a join.
    const isLeaving = leaving.some((node) => node.name === name);
    if (problem.kind === "logElsewhere" && !isLeaving) continue;
    return {
      rule: "node",
      evidence: `Quorate would not be able to rename etcd's data directory on ${name}: ${problem.evidence}`,
      unblock: adviseOn(name, problem.unblock),
      ...problem.effect && { effect: { ...problem.effect, nodes: [name] } },
      reason: { kind: "unsupported", what: problem.kind, node: name },
      preconditions: [{ kind: "changedByHand", what: problem.kind, node: name }],
    };
  }
}

/** The nodes whose data a change sets aside, and the nodes on which it starts a new member. */
function touched(
  change: Change,
): { readonly leaving: readonly HostNode[]; readonly joining: readonly HostNode[] } {
  switch (change.case) {
    case "bootstrap":
      return { leaving: [], joining: change.nodes };
    case "add":
    case "repairWiped":
      return { leaving: [], joining: [change.node] };
    case "retire":
    case "rebuild":
      return { leaving: [change.node], joining: [] };
    case "remove":
      return { leaving: change.node === undefined ? [] : [change.node], joining: [] };
    case "replace":
      return { leaving: change.oldNode === undefined ? [] : [change.oldNode], joining: [change.node] };
    case "recover":
    case "restore":
      return { leaving: [change.node, ...change.others], joining: [] };
    default:
      return { leaving: [], joining: [] };
  }
}
