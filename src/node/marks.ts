/**
 * Parses the marks in `/var/lib/quorate/SERVICE/` on a node. Each is a file of `key=value` lines, and begins with
 * `quorate=1`. `quorate_mark` and `quorate_mark_place` write them. A mark that exists but is incomplete is
 * `unknown`, never `none`: taking a torn latch for a missing one would let a wiped disk pass for a fresh one.
 *
 * | mark | lines |
 * |---|---|
 * | `latch` | `mount` `fsUuid` `dataPath` `fsId` `clusterId` `memberId` `voters` (node names with commas between), and `former` (cluster ids) that this cluster has replaced; `roster` and `history` (JSON); plugins may add lines |
 * | `intent` | `token` `members` (node names with commas between) |
 * | `started` | `mount` `fsUuid` `dataPath` `fsId` |
 * | `fenced` | `unit`; `pristine` (a member id) where a package's default was fenced; `decider` (a node) on which a recovery creates the new cluster; `provisioning` until the `provision` command has succeeded |
 *
 * If the log has its own directory, its place follows: `log.mount` `log.fsUuid` `log.dataPath` `log.fsId`.
 *
 * A mark without `mount` and `fsUuid` is complete too.
 *
 * @module
 */
import type { DataPlace, Intent, Latch } from "../model/facts/node.ts";
import type { Asked } from "../playbook/contract/plugin.ts";
import { readHistory } from "./history_line.ts";
import { readRoster } from "./roster_line.ts";

/** The content of the mark `fenced`. */
export interface Fence {
  readonly unit: string;
  /** If the node had a package's default data, never written to, when it was fenced: the member id of that data. */
  readonly pristine: string | undefined;
  /** The node on which a recovery creates the new cluster. */
  readonly decider: string | undefined;
  /** The config's `provision` command has begun, and has not succeeded yet. */
  readonly provisioning?: true;
}

type Lines = ReadonlyMap<string, string>;

/** The lines of one mark. Only the error "No such file" proves that the mark does not exist. */
function linesOf(asked: Asked | undefined): Lines | "none" | "unknown" {
  if (asked?.code === 1 && asked.err.trimEnd().endsWith(": No such file or directory")) return "none";
  if (asked?.code !== 0 || !asked.out.startsWith("quorate=1\n") || !asked.out.endsWith("\n")) {
    return "unknown";
  }
  const lines = asked.out.slice(0, -1).split("\n");
  const pairs = lines.flatMap((line) => {
    const at = line.indexOf("=");
    return at < 1 ? [] : [[line.slice(0, at), line.slice(at + 1)] as const];
  });
  const found = new Map(pairs);
  return found.size === lines.length ? found : "unknown";
}

const read = <T>(asked: Asked | undefined, make: (lines: Lines) => T | undefined): T | "none" | "unknown" => {
  const lines = linesOf(asked);
  return typeof lines === "string" ? lines : make(lines) ?? "unknown";
};

const placeOf = (lines: Lines): DataPlace | undefined => {
  const place = placeIn(lines, "");
  const log = placeIn(lines, "log.");
  return place && log ? { ...place, log } : place;
};
function placeIn(lines: Lines, prefix: string): DataPlace | undefined {
  const [dataPath, fsId, mount, fsUuid] = ["dataPath", "fsId", "mount", "fsUuid"].map((key) =>
    lines.get(prefix + key)
  );
  return dataPath?.startsWith("/") && fsId
    ? { dataPath, fsId, ...(mount ? { mount } : {}), ...(fsUuid ? { fsUuid } : {}) }
    : undefined;
}
const names = (list: string | undefined): readonly string[] | undefined =>
  list === undefined ? undefined : list.split(",").filter((name) => name !== "");

export const readLatch = (asked: Asked | undefined): Latch | "none" | "unknown" =>
  read(asked, (lines) => {
    const place = placeOf(lines);
    const clusterId = lines.get("clusterId");
    const memberId = lines.get("memberId");
    const voters = names(lines.get("voters"));
    const former = names(lines.get("former")) ?? [];
    if (!place || !clusterId || !memberId || !voters) return undefined;
    const roster = readRoster(lines.get("roster"));
    const history = readHistory(lines.get("history"), clusterId);
    const latch = {
      ...place,
      clusterId,
      memberId,
      voters,
      ...roster && { roster },
      ...history && { history },
      ...former.length > 0 && { former },
    };
    return place.mount === undefined ? { ...latch, outdated: true } : latch;
  });

export const readIntent = (asked: Asked | undefined): Intent | "none" | "unknown" =>
  read(asked, (lines) => {
    const token = lines.get("token");
    const members = names(lines.get("members"));
    return token && members?.length ? { token, members } : undefined;
  });

export const readStarted = (asked: Asked | undefined): DataPlace | "none" | "unknown" => read(asked, placeOf);

export const readFence = (asked: Asked | undefined): Fence | "none" | "unknown" =>
  read(asked, (lines) => {
    const unit = lines.get("unit");
    const hold = lines.has("provisioning") && { provisioning: true } as const;
    return unit
      ? { unit, pristine: lines.get("pristine"), decider: lines.get("decider"), ...hold }
      : undefined;
  });
