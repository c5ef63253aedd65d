/**
 * Decides whether the data of a node is present, wiped, damaged, unmounted or a package's default.
 *
 * @module
 */
import type { DataFacts, DataPlace, Latch } from "../model/node.ts";
import type { Tri } from "../model/tri.ts";
import type { Asked, Asks, NodeReading, Service } from "../playbook/contract/plugin.ts";
import { contradictionOfEmpty } from "./contradicted_data.ts";
import { memoryType } from "./disk_and_clock.ts";
import type { Fence } from "./marks.ts";
import { type FoundPlace, whyNotGone } from "./mount_proof.ts";

interface Marks {
  readonly latch: Latch | "none" | "unknown";
  readonly started: DataPlace | "none" | "unknown";
  readonly fence: Fence | "none" | "unknown";
  readonly process: Tri;
}

/**
 * S3: data that says whose it is, is there, wherever it was latched. Only emptiness needs a proof of place (`mount_proof.ts`),
 * because an unmounted disk looks just like a wiped one. So does one on which a member was started since, which has its ids
 * then, and nothing that it knew.
 */
export function dataOf(
  asks: Asks,
  sight: NodeReading,
  service: Service,
  marks: Marks,
  booted: number | undefined,
): DataFacts {
  const own = placeOf(asks);
  const log = service.logDir === undefined ? undefined : placeOf(asks, "log-");
  const place = own && log ? { ...own, log } : own;
  const unknown = (why: string): DataFacts => ({ state: "unknown", identity: sight.disk, place, why });
  if (place === undefined) return unknown(unplaced("data", asks["disk-free"], 3));
  if (service.logDir !== undefined && log === undefined) {
    return unknown(unplaced("log", asks["log-disk-free"], 2));
  }
  const elsewhere = usesAnother("the service uses", sight.dataPath, service.dataDir, place) ??
    usesAnother("the service keeps its transaction log in", sight.logPath, service.logDir, log);
  if (elsewhere !== undefined) return unknown(elsewhere);
  const was = marks.latch === "none" ? marks.started : marks.latch;
  const isAsMarked = typeof was !== "string" && was.dataPath === place.dataPath && was.fsId === place.fsId;
  if (
    sight.damage !== undefined && sight.disk !== "none" && sight.blank !== true && sight.unwritten !== true
  ) {
    const latched = typeof marks.latch !== "string" && isAsMarked
      ? { clusterId: marks.latch.clusterId, memberId: marks.latch.memberId }
      : "unknown";
    return {
      state: "damaged",
      identity: sight.disk === "unknown" ? latched : sight.disk,
      place,
      why: sight.damage,
    };
  }
  if (sight.disk === "unknown") {
    const isThere = asks.disk?.code !== "timedOut" && (isAsMarked || was === "none");
    return {
      ...unknown(lastLine(asks.disk?.err) || "the data could not be read"),
      ...(isThere ? { unreadable: true } : {}),
    };
  }
  const isBlank = sight.blank === true && (marks.process === "no" || sight.impostor !== undefined);
  // An installer has formatted the directory, perhaps for a cluster id of its own. No member has used those ids.
  if (isBlank && marks.latch === "none" && typeof marks.fence !== "string" && marks.fence.provisioning) {
    return { state: "pristine", identity: "none", place };
  }
  if (sight.disk !== "none" && !isBlank) {
    const untouched = sight.unwritten === true && marks.process === "no" && marks.latch === "none" ||
      sight.view?.pristine === "yes" &&
        sight.view.identity?.memberId === sight.disk.memberId ||
      // Fenced while it was pristine: nobody could write to it since.
      typeof marks.fence !== "string" && marks.fence.pristine === sight.disk.memberId &&
        marks.process === "no" && asks.fence?.code === 0;
    const common = sight.common === true ? { common: true as const } : {};
    return { state: untouched ? "pristine" : "present", identity: sight.disk, place, ...common };
  }
  if (was === "unknown") return unknown("Quorate's files on the node cannot be read");
  const bare = sight.disk === "none" ? "empty" : "blank";
  const found = bare === "empty"
    ? `${place.dataPath} is empty`
    : log === undefined
    ? `the transaction log in ${place.dataPath} holds nothing`
    : `${place.dataPath} or ${log.dataPath} is empty, so the data is incomplete`;
  const unmounted = lastLine(asks.unmounted?.out);
  if (unmounted !== "") return unknown(`${found}, and the disk that belongs at ${unmounted} is not mounted`);
  const why = was === "none" ? undefined : whyNotGone(was, foundPlace(place, asks, booted)) ??
    (log && whyLogNotGone(was, foundPlace(log, asks, booted, "log-")));
  if (why !== undefined) return unknown(`${found}, and ${why}`);
  const contradiction = bare === "empty" &&
    contradictionOfEmpty(asks, sight, service, marks.latch !== "none");
  if (contradiction) {
    const why =
      `the plugin ${service.plugin} finds no data in ${place.dataPath}, but ${contradiction}; the plugin or its data directory may be wrong`;
    return { state: "unknown", identity: "unknown", place, why, unreadable: true };
  }
  return { state: bare, identity: sight.disk, place };
}

const unplaced = (what: string, free: Asked | undefined, seconds: number): string =>
  free?.code === "timedOut"
    ? `the file system did not answer within ${seconds} s: the disk hangs, or the host is overloaded`
    : `where the ${what} directory is stored could not be determined`;

/** The process uses another path than the config says; `what` says how. */
function usesAnother(
  what: string,
  path: string | undefined,
  said: string | undefined,
  found: DataPlace | undefined,
): string | undefined {
  if (path === undefined || said === undefined) return undefined;
  const used = trimmed(path);
  return used === trimmed(said) || used === found?.dataPath
    ? undefined
    : `${what} ${used}, but Quorate expects ${said}`;
}

const whyLogNotGone = ({ log }: DataPlace, now: FoundPlace): string | undefined =>
  log === undefined
    ? `the transaction log was not in ${now.dataPath} when the member last had data`
    : whyNotGone(log, now);

export function placeOf(asks: Asks, prefix: "" | "log-" = ""): DataPlace | undefined {
  const [path, free] = [asks[`${prefix}path`], asks[`${prefix}disk-free`]];
  const dataPath = path?.code === 0 ? path.out : "";
  const fsId = free?.code === 0 ? free.out.split(" ")[0] ?? "" : "";
  return dataPath.startsWith("/") && /^[0-9a-f]+$/.test(fsId) ? { dataPath, fsId } : undefined;
}

/** What `look_place` tells: `KEY=VALUE` lines. */
function foundPlace(
  place: DataPlace,
  asks: Asks,
  booted: number | undefined,
  prefix: "" | "log-" = "",
): FoundPlace {
  const asked = asks[`${prefix}disk-place`];
  const lines = asked?.code === 0 ? asked.out.split("\n") : [];
  const get = (key: string) =>
    lines.find((line) => line.startsWith(`${key}=`))?.slice(key.length + 1) || undefined;
  const [mount, fsUuid] = [get("mount"), get("fsUuid")];
  // Seconds: when the mounted file system was made and last changed, then the same of the mark.
  const [made = NaN, , , marked = NaN] = get("times")?.split(" ").map(Number) ?? [];
  return {
    ...place,
    ...(mount === undefined ? {} : { mount }),
    ...(fsUuid === undefined ? {} : { fsUuid }),
    attached: get("attached")?.split(" ") ?? [],
    isNewer: made > marked,
    sameBoot: booted !== undefined && marked * 1000 > booted,
    holdsMark: get("holdsMark") === "yes",
    inMemory: memoryType(asks[`${prefix}disk-free`]) !== undefined,
  };
}

/** Without slashes at its end. By hand: an expression takes the square of the length, and the text is a node's. */
export function trimmed(path: string): string {
  let end = path.length;
  while (end > 1 && path[end - 1] === "/") end--;
  return path.slice(0, end);
}
const lastLine = (text: string | undefined): string => text?.trim().split("\n").at(-1) ?? "";
