/**
 * The facts of the files that a service names or keeps: owners, modes, attributes and checksums.
 *
 * @module
 */
import { type Fact, MISSING } from "./fact.ts";
import { type Gathered, linesOf, sectionsOf, startedMsOf } from "./gather.ts";
import { isPath } from "./secrets.ts";
import { HIDDEN } from "../../model/text/scrub.ts";

export interface Stat {
  readonly path: string;
  /** The file's owner and mode. Omitted if the file does not exist. */
  readonly access?: string;
  /** For a dangling symbolic link: the path that it points to. */
  readonly target?: string;
  readonly owner?: string;
  readonly group?: string;
  readonly mode?: number;
  /** For an empty file: the value that `access` would have if the file had content. */
  readonly whenFilled?: string;
  readonly isDirectory?: boolean;
  readonly isProgram?: boolean;
  readonly writtenMs?: number;
  readonly changedMs?: number;
}

export const statsOf = ({ asks }: Gathered, section: "named" | "data"): readonly Stat[] =>
  (sectionsOf(asks, "files").get(section) ?? []).map(statOf);

/** Reads a line in the `stat_format` of gather.sh. */
export function statOf(line: string): Stat {
  const [path = "", owners = "", mode = "", type = "", , written, changed] = line.split("|");
  if (owners === MISSING) return { path, ...isPath(mode) && { target: mode } };
  const [owner = "", group = ""] = owners.split(":");
  const rights = `owned by ${owners}, mode ${mode}`;
  const isFile = type.startsWith("regular");
  const kind = type === "regular file" || type === "directory" ? "" : `, ${type.replace("regular ", "")}`;
  return {
    path,
    access: `${rights}${kind}`,
    owner,
    group,
    mode: parseInt(mode, 8),
    ...type === "regular empty file" && { whenFilled: rights },
    isDirectory: type === "directory",
    isProgram: isFile && (/[1357]/.test(mode.slice(-3)) || path.endsWith(".jar")),
    ...isFile && { writtenMs: Number(written) * 1000 },
    // Every write also updates ctime. So ctime dates a change of owner or mode only if it is later than the last write.
    ...Number(changed) > Number(written) && { changedMs: Number(changed) * 1000 },
  };
}

/**
 * Replaces the number in a file name with a wildcard, because log segments and snapshots are numbered differently on
 * each member.
 */
const unnumbered = (path: string): string =>
  path.replace(/[^/]*$/, (name) => name.replaceAll(/(?<![a-z])[\da-f]*\d[\da-f]*/g, "*"));

/**
 * Matches files that exist only while the process runs, so their absence is a result of the fault, not its cause. A
 * process may release its lock long before it exits.
 */
const WHILE_RUNNING = /[./_-](lock|pid|a?sock|socket|tmp)$(?<!^(\/var)?\/tmp)/;

const DROP_IN = /\/systemd\/.*\.d(\/|$)/;

export function fileFacts(host: Gathered): readonly Fact[] {
  const named = statsOf(host, "named").filter((stat) => stat.access !== undefined || isMissed(stat, host));
  const data = statsOf(host, "data");
  const dataGroups = Map.groupBy(data, ({ path }) => unnumbered(path));
  const attributes = sectionsOf(host.asks, "files").get("attributes") ?? [];
  return [
    ...[...dataGroups].map(([name, stats]) => accessFact(name, stats)),
    // Skip systemd drop-ins here, because they are compared by their directives.
    // A link among the data would also be listed as its target, on a host whose log or record names it.
    ...named.filter(({ path }) => !DROP_IN.test(path) && !dataGroups.has(path)).map((stat) =>
      accessFact(stat.path, [stat])
    ),
    ...attributes.map(attributeFact),
    ...contentFacts(host, [...named, ...data]),
  ];
}

/** Whether the absence of this file is worth comparing. */
function isMissed({ path }: Stat, { pid }: Gathered): boolean {
  // Skip a value that only resembles a path, because it may be a secret.
  if (!isPath(path)) return false;
  if (!WHILE_RUNNING.test(path)) return true;
  return pid !== undefined && !path.endsWith("lock");
}

const listed = (values: readonly string[]): string => [...new Set(values)].sort().join(" and ");

/** The owner and the mode of one file, or of all numbered files that `name` matches. */
function accessFact(name: string, stats: readonly Stat[]): Fact {
  // A numbered file comes and goes: it may be new and empty, and its mode depends on the tool that made it.
  const isNumbered = name.includes("*");
  const accessOf = ({ access = MISSING, owner, group, mode = 0 }: Stat): string => {
    const isUsableByOwner = mode >= 0o600 && mode <= 0o777;
    return isNumbered && isUsableByOwner ? `owned by ${owner}:${group}` : access;
  };
  const changedMs = Math.max(0, ...stats.map((stat) => stat.changedMs ?? 0));
  const owner = listed(stats.flatMap((stat) => stat.owner ?? []));
  const { target, whenFilled } = stats[0] ?? {};
  return {
    topic: "file",
    name,
    value: listed(stats.map(accessOf)),
    isOptional: true,
    ...changedMs > 0 && { changedMs },
    ...owner && { owner },
    ...whenFilled && !isNumbered && { whenFilled },
    ...target && { shown: `a link to ${target}, which is missing` },
  };
}

/** Reads a line of `lsattr`. */
function attributeFact(line: string): Fact {
  const [flags = "", path] = line.split(" ");
  const value = flags.includes("i") ? "immutable (chattr +i)" : "append-only (chattr +a)";
  return { topic: "file", name: `attribute of ${path}`, value, isAbnormal: true };
}

function contentFacts(host: Gathered, stats: readonly Stat[]): readonly Fact[] {
  return linesOf(host.asks.checksums?.out).flatMap((line): readonly Fact[] => {
    const [sum, size, name = ""] = line.split(" ");
    const stat = stats.find(({ path }) => path === name);
    const isData = name.startsWith(`${host.dataDir}/`);
    // Skip data files that the running process has written. They hold its own state, such as its last vote.
    if (isData && (stat?.writtenMs ?? 0) > (startedMsOf(host) ?? Infinity)) return [];
    return [{
      topic: "content",
      name,
      value: `checksum ${sum}, ${size} bytes`,
      isOptional: true,
      // Hide the checksum unless the file is a binary. A short file or script may contain little more than a password,
      // which its checksum could reveal.
      ...(!stat?.isProgram || name.endsWith(".sh")) && { shown: HIDDEN, isSecret: true },
      ...stat?.writtenMs !== undefined && { changedMs: stat.changedMs ?? stat.writtenMs },
      ...isData && { isIndividual: true },
    }];
  });
}
