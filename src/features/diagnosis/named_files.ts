/**
 * The owner and mode of the files that a member's errors name. This needs no peer, so it also finds a fault that all hosts share.
 *
 * @module
 */
import { isoTime } from "./fact.ts";
import { type Stat, statOf, statsOf } from "./file_facts.ts";
import { type Gathered, linesOf, propertiesOf, sectionsOf } from "./gather.ts";
import type { Ranked } from "./ranking.ts";

interface Account {
  /** The user in the unit's `User=`, if it has one. The process may still switch to another user, as Ceph's does. */
  readonly user: string | undefined;
  readonly groups: readonly string[];
}

const READ = 4;
const WRITE = 2;
const SEARCH = 1;
/** An error with which a service reports that it has no access to a file. */
export const DENIED = /permission denied|AccessDenied|not (writable|readable)|cannot write to/i;
const SCORES = { barred: 100, accessible: 15 } as const;
const MOST_FILES = 3;

/**
 * Adds the files that the errors name to the differences. An existing comparison of the same file is kept instead,
 * because it is more informative.
 */
export function withNamedFiles(
  differs: readonly Ranked[],
  host: Gathered,
  errors: readonly string[],
): readonly Ranked[] {
  const account = accountOf(host);
  const all = [...differs];
  for (const { stat, score } of namedFiles(host, errors)) {
    const same = all.find(({ about }) => about?.topic === "file" && about.name === stat.path);
    const finding = findingOf(stat, account, score);
    if (same === undefined && all.length < differs.length + MOST_FILES) all.push(finding);
    if (same !== undefined && score === SCORES.barred) {
      all[all.indexOf(same)] = {
        ...finding,
        text: same.text,
        brief: finding.text,
        score: Math.max(same.score, score),
      };
    }
  }
  return all;
}

/** The files and directories whose modes deny the service access to the files that the errors name. */
export function barredFiles(
  host: Gathered,
  errors: readonly string[],
): readonly { readonly path: string; readonly text: string }[] {
  const barred = namedFiles(host, errors).filter(({ score }) => score === SCORES.barred);
  return [...new Map(barred.map(({ stat }) => [stat.path, stat])).values()]
    .map((stat) => ({ path: stat.path, text: findingOf(stat, accountOf(host), SCORES.barred).text }));
}

/** The first path in these texts that the host has found missing. */
export function missingFile(host: Gathered, texts: readonly string[]): string | undefined {
  const missing = allStats(host).filter(({ access }) => access === undefined).map(({ path }) => path);
  return texts.flatMap(pathsIn).find((path) => missing.includes(path));
}

const allStats = (host: Gathered): readonly Stat[] => [
  ...statsOf(host, "named"),
  ...statsOf(host, "data"),
  ...(sectionsOf(host.asks, "logs").get("paths") ?? []).map(statOf),
];

function namedFiles(
  host: Gathered,
  errors: readonly string[],
): readonly { readonly stat: Stat; readonly score: number }[] {
  const stats = allStats(host).filter(({ access }) => access !== undefined);
  const account = accountOf(host);
  return errors.flatMap((error) =>
    pathsIn(error).flatMap((path) => {
      const chain = stats.filter((stat) => `${path}/`.startsWith(`${stat.path}/`))
        .toSorted((a, b) => a.path.length - b.path.length);
      const barrier = barrierIn(chain, account, DENIED.test(error));
      const stat = barrier ?? chain.find((one) => one.path === path);
      return stat === undefined ? [] : [{ stat, score: barrier ? SCORES.barred : SCORES.accessible }];
    })
  ).toSorted((a, b) => b.score - a.score);
}

const pathsIn = (error: string): readonly string[] => error.match(/(?<![\w/])\/[\w.@+/-]*\w/g) ?? [];

function accountOf({ asks }: Gathered): Account {
  const { User, Group = "", SupplementaryGroups = "" } = propertiesOf(linesOf(asks.state?.out));
  const groups = propertiesOf(sectionsOf(asks, "system").get("host") ?? [])[`account ${User}`] ?? "";
  return { user: User || undefined, groups: `${groups} ${Group} ${SupplementaryGroups}`.split(" ") };
}

/**
 * The first directory on a file's path, or the file itself, whose mode denies the service access. An ACL may still
 * grant access, so this only affects the ranking.
 */
function barrierIn(chain: readonly Stat[], account: Account, isDenied: boolean): Stat | undefined {
  if (account.user === "root" || (account.user === undefined && !isDenied)) return undefined;
  const closed = chain.find((stat) => !permits(stat, account, stat.isDirectory ? SEARCH : READ));
  if (closed !== undefined || !isDenied) return closed;
  const last = chain.at(-1);
  return last === undefined || last.isProgram || permits(last, account, WRITE) ? undefined : last;
}

function permits({ owner, group = "", mode = 0 }: Stat, { user, groups }: Account, right: number): boolean {
  const mayOwn = user === undefined ? owner !== "root" : owner === user;
  if (mayOwn) return (mode >> 6 & right) !== 0;
  const mayBeInGroup = user === undefined ? group !== "root" : groups.includes(group);
  return ((mayBeInGroup ? mode >> 3 : mode) & right) !== 0;
}

function findingOf({ path, access = "", changedMs }: Stat, { user }: Account, score: number): Ranked {
  return {
    kind: "differs",
    topic: "file",
    text: `${path} is ${access}${user === undefined ? "" : ` (the service runs as ${user})`}`,
    ...changedMs !== undefined && { time: isoTime(changedMs) },
    about: { topic: "file", name: path, value: access, ...score === SCORES.barred && { isAbnormal: true } },
    score,
  };
}
