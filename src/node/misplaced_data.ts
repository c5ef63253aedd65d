/**
 * Compares the directories that a running member uses with its latch.
 *
 * @module
 */
import type { NodeFacts, Notice } from "../model/facts/node.ts";
import type { Asks, NodeReading, Service } from "../playbook/contract/plugin.ts";
import { withoutFinalSlashes } from "./data_place.ts";

type Layout = Pick<Service, "dataDir" | "logDir">;
type Paths = Pick<NodeReading, "dataPath" | "logPath">;

/**
 * The paths that the running member really uses. Its open files (open_data.sh) take precedence, because the plugin's
 * paths may come from a file that was edited after the start.
 */
function usedPaths(asks: Asks, reading: Paths, { logDir }: Layout): Paths {
  const open = asks["open-data"]?.out;
  if (!open) return reading;
  return logDir === undefined ? { dataPath: open } : { dataPath: undefined, logPath: open };
}

/**
 * The paths by which the state of the data is judged. That state is unknown if either the process or its settings use
 * another path than the config.
 */
export function pathsToJudge(asks: Asks, reading: Paths, layout: Layout): Paths {
  const isAsConfigured = asks["open-data"]?.out === (layout.logDir ?? layout.dataDir);
  return isAsConfigured ? reading : usedPaths(asks, reading, layout);
}

type Facts = Pick<NodeFacts, "latch" | "data">;

/**
 * The directory that the member uses instead of the one in its latch. A directory that the config names is no mismatch:
 * the operator has moved the data, and the next `apply` updates the latch.
 */
function mismatch(paths: Paths, layout: Layout, { latch, data }: Facts): NodeFacts["misplaced"] {
  if (typeof latch === "string") return undefined;
  const parts = [
    { used: paths.dataPath, latched: latch.dataPath, configured: [layout.dataDir, data.place?.dataPath] },
    {
      used: paths.logPath,
      latched: latch.log?.dataPath,
      configured: [layout.logDir, data.place?.log?.dataPath],
    },
  ];
  for (const { used, latched, configured } of parts) {
    if (used === undefined || latched === undefined) continue;
    const isExpected = [latched, ...configured].some((path) =>
      withoutFinalSlashes(path ?? "") === withoutFinalSlashes(used)
    );
    if (!isExpected) return { used, latched };
  }
  return undefined;
}

/** Set if the member serves, and its data is not where its latch says. */
export function readMisplaced(
  asks: Asks,
  reading: NodeReading,
  layout: Layout,
  facts: Facts,
): Pick<NodeFacts, "misplaced"> {
  const { latch, data } = facts;
  // Skip a node that runs a separate cluster, and a container without a volume. Both are reported as other problems.
  if (reading.view?.local !== "yes" || reading.impostor || reading.volatile || typeof latch === "string") {
    return {};
  }
  const misplaced = mismatch(usedPaths(asks, reading, layout), layout, facts);
  if (misplaced !== undefined) return { misplaced };
  const isGone = data.identity === "none" && data.place?.dataPath === latch.dataPath;
  return isGone ? { misplaced: { latched: latch.dataPath } } : {};
}

/** Warns if the member runs on its own data, but its settings have been changed to another directory. */
export function nextStartNotices(
  asks: Asks,
  reading: Paths,
  layout: Layout,
  facts: Facts,
): readonly Notice[] {
  const next = mismatch(reading, layout, facts);
  if (next === undefined || mismatch(usedPaths(asks, reading, layout), layout, facts) !== undefined) {
    return [];
  }
  return [{
    code: "disk",
    certainty: "probable",
    text:
      `the member's settings name ${next.used}, but its data is in ${next.latched}: correct them before its next start`,
  }];
}
