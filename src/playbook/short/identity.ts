/**
 * Identifies the data of a member (S3). An id that the service does not store in a readable form is recorded in a hidden file
 * beside the data: before the first start if it is known then, and otherwise with the latch.
 *
 * @module
 */
import type { Identity } from "../../model/facts/node.ts";
import { outputOf } from "../checks/answers.ts";
import type { Asks, NodeReading } from "../contract/plugin.ts";
import type { ServiceLayout } from "../contract/service_layout.ts";
import { quote } from "../dsl/render.ts";
import type { PlanContext } from "../standard/steps.ts";
import confinedShell from "./confined.sh" with { type: "text" };
import raftShell from "./raft.sh" with { type: "text" };
import { dataScript } from "./scripts.ts";
import type { BaseOptions, Spec } from "./spec.ts";
import { secondsFor } from "./timeouts.ts";

export const DISK_ID = "raft_disk_id";
/** The exit codes of the shell function `raft_disk_id`. */
const NO_DATA = 1;
const IDS_UNKNOWN = 2;
/** A recorded id that is not known yet. */
export const PENDING = "-";
/**
 * The cluster id of an adopted cluster whose service has no such id. Two such clusters can still be distinguished by their
 * leaders and member lists (S3).
 */
const UNNAMED = "unnamed";

/** Ids come from the nodes and go into commands, so they are plain words. */
export const isId = (value: unknown): value is string =>
  typeof value === "string" && /^[\w.:@+=-]+$/.test(value) && value !== PENDING;

export const recordsIds = ({ data }: Spec): boolean => !data.clusterId || !data.memberId;

export const idsFileOf = ({ data }: Spec): string => `.${data.sharesDir ? data.file : "member"}.quorate-ids`;

export const layoutOf = (
  { process }: Spec,
  { service, options }: PlanContext<BaseOptions>,
): ServiceLayout => ({
  service,
  unit: options.unit,
  dataDir: options.dataDir,
  process,
  diskId: DISK_ID,
});

/** The shell functions of the plugin. */
export function shellOf(spec: Spec, options: BaseOptions): string {
  const { data } = spec;
  // The empty quotes keep a line of the author from looking like a comment, or like the end of the function.
  const scriptOf = (name: "clusterId" | "memberId"): string =>
    quote(dataScript(spec, name, options)).replaceAll("\n", "\n''");
  const idSeconds = secondsFor("status", spec, options);
  const copySeconds = secondsFor("copy", spec, options);
  return `${raftShell}
${confinedShell}
raft_settings() {
\traft_file=${quote(data.file)} raft_ids_file=${idsFileOf(spec)}
\traft_id_seconds=${idSeconds} raft_copy_seconds=${copySeconds}
\traft_shared_file=${quote(data.sharesDir ? data.file : "")} raft_needs_copy=${data.needsCopy ? "yes" : "''"}
\traft_cluster_script=${scriptOf("clusterId")}
\traft_member_script=${scriptOf("memberId")}
}
`;
}

const idsIn = (output: string | undefined): readonly string[] => output?.trim().split(" ") ?? [];

/** The cluster id of a service that reports none. */
export function assignedClusterId(asks: Asks): string | undefined {
  const [recorded] = idsIn(outputOf(asks.disk) ?? outputOf(asks["recorded-ids"]));
  if (recorded !== PENDING) return recorded;
  // The recorded ids may be gone, because a member keeps running when its directory is deleted. The latch still has the
  // cluster id.
  return /^clusterId=(.+)$/m.exec(outputOf(asks.latch) ?? "")?.[1] ?? UNNAMED;
}

/** Whose data the node has. Until its ids are recorded, the data belongs to the member that is running on it. */
export function readDisk(
  asks: Asks,
  running: Identity | undefined,
): Pick<NodeReading, "disk" | "latchOutdated"> {
  if (asks.disk?.code === NO_DATA) return { disk: "none" };
  const [clusterId, memberId] = idsIn(outputOf(asks.disk));
  if (isId(clusterId) && isId(memberId)) return { disk: { clusterId, memberId } };
  const isPending = asks.disk?.code === IDS_UNKNOWN &&
    idsIn(outputOf(asks["recorded-ids"])).includes(PENDING);
  return isPending && running ? { disk: running, latchOutdated: true } : { disk: "unknown" };
}
