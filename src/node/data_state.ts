/**
 * Decides whether the data of a node is present, wiped, damaged, unmounted or a package's default.
 *
 * @module
 */
import type { DataFacts, DataPlace, Latch } from "../model/facts/node.ts";
import type { Tri } from "../model/facts/tri.ts";
import type { Asked, Asks, NodeReading, Service } from "../playbook/contract/plugin.ts";
import { contradictionOfEmpty } from "./contradicted_data.ts";
import { foundPlace, placeOf, withoutFinalSlashes } from "./data_place.ts";
import type { Fence } from "./marks.ts";
import { type FoundPlace, isSuccessor, whyNotGone } from "./mount_proof.ts";

/** How long check.sh waits for each file system. These values are only for messages. */
const DATA_STAT_SECONDS = 3;
const LOG_STAT_SECONDS = 2;

interface Marks {
  readonly latch: Latch | "none" | "unknown";
  readonly started: DataPlace | "none" | "unknown";
  readonly fence: Fence | "none" | "unknown";
  readonly process: Tri;
}

/** The facts of a node whose directories were found where the config says. */
interface Evidence {
  readonly asks: Asks;
  readonly reading: NodeReading;
  readonly service: Service;
  readonly marks: Marks;
  readonly place: DataPlace;
  readonly bootedMs: number | undefined;
}

/**
 * Decides the state of a node's data (S3). Data that names its member is present, wherever the latch recorded it. Only
 * missing data needs a proof (`mount_proof.ts`), because an unmounted disk looks like a wiped one. That includes
 * `blank` data: a member that has started on an empty directory has its ids again, but none of its writes.
 */
export function dataOf(
  asks: Asks,
  reading: NodeReading,
  service: Service,
  marks: Marks,
  bootedMs: number | undefined,
): DataFacts {
  const dataPlace = placeOf(asks);
  const log = service.logDir === undefined ? undefined : placeOf(asks, "log-");
  const place = dataPlace && log ? { ...dataPlace, log } : dataPlace;
  const unknown = (why: string): DataFacts => ({ state: "unknown", identity: reading.disk, place, why });
  if (place === undefined) return unknown(whyNoPlace("data", asks["disk-free"], DATA_STAT_SECONDS));
  if (service.logDir !== undefined && log === undefined) {
    return unknown(whyNoPlace("log", asks["log-disk-free"], LOG_STAT_SECONDS));
  }
  const mismatch = pathMismatch("the service uses", reading.dataPath, service.dataDir, place) ??
    pathMismatch("the service keeps its transaction log in", reading.logPath, service.logDir, log);
  if (mismatch !== undefined) return { ...unknown(mismatch), isElsewhere: true };
  return judgeContent({ asks, reading, service, marks, place, bootedMs });
}

function judgeContent(evidence: Evidence): DataFacts {
  const { asks, reading, marks, place } = evidence;
  // To a plugin, the files in a directory that cannot be read seem to be missing.
  if (asks.denied !== undefined) return unreadData(evidence, `permission denied for ${asks.denied.out}`);

  const { disk, damage } = reading;
  const mayHaveWrites = disk !== "none" && reading.blank !== true && reading.unwritten !== true;
  if (damage !== undefined && mayHaveWrites) {
    const identity = disk === "unknown" ? latchedIdentity(evidence) : disk;
    return { state: "damaged", identity, place, why: damage };
  }
  if (disk === "unknown") {
    return unreadData(evidence, lastLine(asks.disk?.err) || "the data could not be read");
  }

  const isBlank = reading.blank === true && (marks.process === "no" || reading.impostor !== undefined);
  const isBeingProvisioned = typeof marks.fence !== "string" && marks.fence.provisioning;
  // An installer has formatted the directory, perhaps for a cluster id of its own. No member has used those ids.
  if (isBlank && marks.latch === "none" && isBeingProvisioned) {
    return { state: "pristine", identity: "none", place };
  }
  if (disk === "none" || isBlank) return missingData(evidence);

  const state = isPristine(disk.memberId, evidence) ? "pristine" : "present";
  return { state, identity: disk, place, ...reading.common === true && { common: true } };
}

/** Where the data was when Quorate last recorded it. */
const markedPlace = ({ latch, started }: Marks): Marks["started"] => latch === "none" ? started : latch;

function isAtMarkedPlace({ marks, place }: Evidence): boolean {
  const marked = markedPlace(marks);
  return typeof marked !== "string" && marked.dataPath === place.dataPath && marked.fsId === place.fsId;
}

/** The identity in the latch, for data that is too damaged to name its member. */
function latchedIdentity(evidence: Evidence): DataFacts["identity"] {
  const { latch } = evidence.marks;
  if (typeof latch === "string" || !isAtMarkedPlace(evidence)) return "unknown";
  return { clusterId: latch.clusterId, memberId: latch.memberId };
}

function unreadData(evidence: Evidence, why: string): DataFacts {
  const { asks, marks, place } = evidence;
  const isExpectedDisk = isAtMarkedPlace(evidence) || markedPlace(marks) === "none";
  const unreadable = isExpectedDisk && asks.disk?.code !== "timedOut";
  return { state: "unknown", identity: "unknown", place, why, ...unreadable && { unreadable } };
}

/** Whether the data is a package's default that no client has written to. */
function isPristine(memberId: string, { asks, reading, marks }: Evidence): boolean {
  const { view } = reading;
  if (view?.pristine === "yes" && view.identity?.memberId === memberId) return true;
  if (marks.process !== "no") return false;
  if (reading.unwritten === true && marks.latch === "none") return true;
  // Data that was pristine when the node was fenced is still pristine, because no client can write to a fenced member.
  const wasPristineAtFence = typeof marks.fence !== "string" && marks.fence.pristine === memberId;
  return wasPristineAtFence && asks.fence?.code === 0;
}

function missingData(evidence: Evidence): DataFacts {
  const { asks, reading, service, marks, place } = evidence;
  const identity = reading.disk;
  const doubt = whyLossIsUnproven(evidence);
  if (doubt !== undefined) return { state: "unknown", identity, place, why: doubt };
  if (identity !== "none") return { state: "blank", identity, place };

  const contradiction = contradictionOfEmpty(asks, reading, service, marks.latch !== "none");
  if (contradiction === undefined) {
    const marked = markedPlace(marks);
    const isOnNewDisk = typeof marked !== "string" &&
      isSuccessor(marked, foundPlace(place, asks, evidence.bootedMs));
    return { state: "empty", identity, place, ...isOnNewDisk && { isOnNewDisk } };
  }
  const why =
    `the plugin ${service.plugin} finds no data in ${place.dataPath}, but ${contradiction}; the plugin or its data directory may be wrong`;
  return { state: "unknown", identity: "unknown", place, why, unreadable: true };
}

function whyLossIsUnproven(evidence: Evidence): string | undefined {
  const { asks, marks, place, bootedMs } = evidence;
  const marked = markedPlace(marks);
  if (marked === "unknown") return "Quorate's files on the node cannot be read";
  const found = emptinessText(evidence);
  const unmounted = lastLine(asks.unmounted?.out);
  if (unmounted !== "") return `${found}, and the disk that belongs at ${unmounted} is not mounted`;
  if (marked === "none") return undefined;
  const why = whyNotGone(marked, foundPlace(place, asks, bootedMs)) ??
    (place.log && whyLogNotGone(marked, foundPlace(place.log, asks, bootedMs, "log-")));
  return why && `${found}, and ${why}`;
}

function emptinessText({ reading, place: { dataPath, log } }: Evidence): string {
  if (reading.disk === "none") return `${dataPath} is empty`;
  if (log === undefined) return `the transaction log in ${dataPath} holds nothing`;
  return `${dataPath} or ${log.dataPath} is empty, so the data is incomplete`;
}

const whyNoPlace = (what: string, free: Asked | undefined, seconds: number): string =>
  free?.code === "timedOut"
    ? `the file system did not answer within ${seconds} s: the disk hangs, or the host is overloaded`
    : `where the ${what} directory is stored could not be determined`;

/**
 * Reports that the process uses another path than the config says, as a sentence that begins with `what`. Undefined if
 * the paths match.
 */
function pathMismatch(
  what: string,
  path: string | undefined,
  configured: string | undefined,
  found: DataPlace | undefined,
): string | undefined {
  if (path === undefined || configured === undefined) return undefined;
  const used = withoutFinalSlashes(path);
  return used === withoutFinalSlashes(configured) || used === found?.dataPath
    ? undefined
    : `${what} ${used}, but Quorate expects ${configured}`;
}

const whyLogNotGone = ({ log }: DataPlace, now: FoundPlace): string | undefined =>
  log === undefined
    ? `the transaction log was not in ${now.dataPath} when the member last had data`
    : whyNotGone(log, now);

const lastLine = (text: string | undefined): string => text?.trim().split("\n").at(-1) ?? "";
