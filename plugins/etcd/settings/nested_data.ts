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
import type { Change, HostNode, Observation, Problem, Refusal } from "quorate";
import { ONE_AT_A_TIME } from "../restart_advice.ts";
import type { EtcdOptions } from "../options.ts";
import { inEffect } from "./effective.ts";
import { type EtcdSettings, NESTED } from "./sources.ts";

/** What an operator should correct before a member has to go; undefined if its data directory is whole and its own. */
export function layoutProblem(
  settings: EtcdSettings,
  { dataDir, walDir }: EtcdOptions,
): Problem & { readonly kind: "nestedData" | "logElsewhere" } | undefined {
  const inner = settings[NESTED];
  if (inner !== undefined) {
    return {
      evidence: `another etcd runs there with its data in ${inner}, inside this data directory`,
      unblock:
        `stop that other etcd, move ${inner} out of the data directory, and start the other etcd with the new path. Do this only while the cluster of the other etcd can lose a member`,
      kind: "nestedData",
    };
  }
  const own = walDir ?? `${dataDir}/member/wal`;
  const setting = inEffect(settings, "ETCD_WAL_DIR");
  const log = setting?.value.replace(/\/+$/, "") ?? own;
  return log === own ? undefined : {
    evidence: `${setting?.name} puts the write-ahead log in ${log}, but Quorate expects it in ${own}`,
    unblock:
      `set options.walDir: ${log} in the config. Alternatively, stop etcd, move ${log} to ${own} if that log is in use, and remove the setting. Then start etcd if it was running before. Do this ${ONE_AT_A_TIME}`,
    effect: { does: "stops", otherwise: `set options.walDir: ${log} in the config` },
    kind: "logElsewhere",
  };
}

/**
 * Refuses to take a member from a node whose data directory cannot be renamed as a whole, or to put one where another etcd's lies
 * inside. A log elsewhere is no reason not to join: whose it is was seen, too.
 */
export function notWhole(options: EtcdOptions, change: Change, seen: Observation): Refusal | undefined {
  const { left, begun } = touched(change);
  for (const { name } of [...left, ...begun]) {
    const problem = layoutProblem(seen.nodes[name]?.settings ?? {}, options);
    if (problem === undefined || (problem.kind === "logElsewhere" && !left.some((n) => n.name === name))) {
      continue;
    }
    return {
      rule: "node",
      evidence: `Quorate would not be able to rename etcd's data directory on ${name}: ${problem.evidence}`,
      unblock: `on ${name}: ${problem.unblock}`,
      ...problem.effect && { effect: { ...problem.effect, nodes: [name] } },
      reason: { kind: "unsupported", what: problem.kind, node: name },
      preconditions: [{ kind: "changedByHand", what: problem.kind, node: name }],
    };
  }
}

/** The nodes whose data a change sets aside, and those on which it begins a member. */
function touched(
  change: Change,
): { readonly left: readonly HostNode[]; readonly begun: readonly HostNode[] } {
  switch (change.case) {
    case "bootstrap":
      return { left: [], begun: change.nodes };
    case "add":
    case "repairWiped":
      return { left: [], begun: [change.node] };
    case "retire":
    case "rebuild":
      return { left: [change.node], begun: [] };
    case "remove":
      return { left: change.node === undefined ? [] : [change.node], begun: [] };
    case "replace":
      return { left: change.oldNode === undefined ? [] : [change.oldNode], begun: [change.node] };
    case "recover":
    case "restore":
      return { left: [change.node, ...change.others], begun: [] };
    default:
      return { left: [], begun: [] };
  }
}
