/**
 * The facts of the file systems that a service uses: their mounts and their free space.
 *
 * @module
 */
import { FULL_BYTES } from "../../model/advice/precondition.ts";
import { bytes } from "../../report/format.ts";
import type { Fact } from "./fact.ts";
import { type Gathered, linesOf } from "./gather.ts";

const LOW_SHARE = 0.05;
const FEWEST_INODES = 8;
/** A large write fails before the disk counts as full, and the service may then delete the partial file. */
const LACKS_SPACE =
  /no space|ENOSPC|(insufficient|not enough) (free |disk |storage )?space|levels of available (storage )?space/i;
/** The mount options that can stop a service, or slow it down. */
const HARMFUL_OPTION = /^(ro|noexec|emergency_ro|shutdown|sync)$/;

interface Usage {
  readonly totalBytes: number;
  readonly freeBytes: number;
  readonly lacksInodes: boolean;
}

/** The facts about each file system. If several directories share a file system, its free space is reported once. */
export function diskFacts({ asks }: Gathered): readonly Fact[] {
  const facts: Fact[] = [];
  const measured = new Set<string>();
  for (const line of linesOf(asks.disks?.out)) {
    const [path = "", numbers = "", mount = ""] = line.split("|");
    const usage = usageOf(numbers);
    if (usage.totalBytes === 0) continue;
    const [mountPoint = "", type, options = ""] = mount.split(" ");
    if (mountPoint !== "") facts.push(mountFact(path, `${type} on ${mountPoint}`, options));
    if (mountPoint === "" || !measured.has(mountPoint)) facts.push(spaceFact(path, usage));
    measured.add(mountPoint);
  }
  return facts;
}

function usageOf(numbers: string): Usage {
  const [blockBytes = 0, blocks = 0, freeBlocks = 0, inodes = 0, freeInodes = 0] = numbers.split(" ").map(
    Number,
  );
  return {
    totalBytes: blocks * blockBytes,
    freeBytes: freeBlocks * blockBytes,
    lacksInodes: inodes > 0 && freeInodes < FEWEST_INODES,
  };
}

function mountFact(path: string, mount: string, options: string): Fact {
  const harmful = options.split(",").filter((option) => HARMFUL_OPTION.test(option)).map((option) =>
    option === "ro" ? "read-only" : option
  );
  return {
    topic: "disk",
    path,
    isOptional: true,
    name: `mount of ${path}`,
    value: [mount, ...harmful].join(", "),
  };
}

function spaceFact(path: string, usage: Usage): Fact {
  const value = spaceState(usage);
  const shown = `${value}, ${bytes(usage.freeBytes)} of ${bytes(usage.totalBytes)} free`;
  const isAbnormal = value !== "sufficient" && value !== "low";
  return {
    topic: "disk",
    path,
    isOptional: true,
    name: `space for ${path}`,
    value,
    shown,
    ...isAbnormal && { isAbnormal },
    ...value === "low" && { abnormalIf: LACKS_SPACE },
  };
}

function spaceState({ totalBytes, freeBytes, lacksInodes }: Usage): string {
  if (lacksInodes) return "out of inodes";
  if (freeBytes < FULL_BYTES) return "used up";
  return freeBytes / totalBytes < LOW_SHARE ? "low" : "sufficient";
}
