/**
 * Surveys an etcd cluster that has lost its quorum (S19). The end of each disk's log is read without etcd,
 * because a member that was started without a quorum answers no request. The survey also finds out whether
 * etcd still answers on hosts that the management node cannot reach.
 *
 * @module
 */
import {
  type Asked,
  askHosts,
  type Asks,
  below,
  type DiskLoad,
  hostsProbed,
  outputOf,
  parseVersion,
  quote,
  readyIn,
  sh,
  type Survey,
  type Surveyed,
  type Tri,
} from "quorate";
import { toolsPath } from "../tools_dir.ts";
import { failsTest } from "../check/damage.ts";
import { type EtcdOptions, portsOn } from "../options.ts";
import { storedMembers } from "../check/member_list.ts";
import { versionInOutput } from "../versions/version.ts";

export const etcdSurvey = (options: EtcdOptions): Survey => ({
  ask: (_, silent) =>
    [
      toolsPath(options),
      'ask log 0 etcd_log_survey "$dir" &',
      'ask ahead 0 etcd_snaps_ahead "$dir" &',
      'ask whole 0 etcd_has_whole_log "$dir" &',
      'ask ages 0 etcd_data_ages "$dir" &',
      'ask v2 0 etcd_has_v2_keys "$dir" &',
      'ask members 0 etcd_disk_members "$dir" &',
      'ask revision 0 etcd_database_revision "$dir/member/snap/db" &',
      `ask errors 0 etcd_database_errors ${quote(options.unit)} "$dir/member/snap/db" &`,
      `ask version 0 etcd_version 3 ${quote(options.binary)} &`,
      'ask ready 0 quorate_ready "$dir" etcd_disk_id &',
      ...silent.flatMap((node) => askHosts([node], portsOn(node, options))),
      "wait",
    ].join("\n"),
  read: (asks, silent) => ({
    ...logOf(asks.log),
    ...membersOf(asks),
    ...databaseOf(asks),
    ...isReplayable(asks) && { replayable: true, caveat: replayCaveat(asks) },
    ...ageOf(asks),
    details: { v2Keys: outputOf(asks.v2)?.trim() },
    ready: readyIn(asks.ready),
    ...hostsProbed(asks, silent),
  }),
});

export const etcdLoad = (service: string, options: EtcdOptions): DiskLoad => ({
  command: () => sh`etcd_load ${service} ${options.unit} ${options.dataDir} ${options.binary}`,
  read(line) {
    const [, term, index] = /term (\d+), index (\d+)$/.exec(line) ?? [];
    return term === undefined || index === undefined
      ? {}
      : { log: { term: BigInt(term), index: BigInt(index) } };
  },
});

/** Whether this disk has keys of the v2 API. */
export function v2KeysIn({ details = {} }: Surveyed): Tri {
  const found = "v2Keys" in details ? details.v2Keys : undefined;
  return found === "yes" || found === "no" ? found : "unknown";
}

const isDatabaseDamaged = (asks: Asks): boolean => failsTest(asks.errors?.out ?? "");

function replayCaveat(asks: Asks): string {
  const fault = isDatabaseDamaged(asks) ? "damaged" : "older than its newest .snap file";
  return `the database on this disk is ${fault}. etcd rebuilds a copy of the database from the log`;
}

function isReplayable(asks: Asks): boolean {
  if (logOf(asks.log).gap !== undefined) return false;
  if (!isDatabaseDamaged(asks)) return asks.ahead?.code === 0;
  // The replay has to reach the revision of the damaged database.
  return asks.whole?.code === 0 && asks.revision?.code === 0;
}

/**
 * Estimates the time since the last write from the ages of the log and the database. Each write changes both
 * files, but a vote changes only the log. The age of a database that has lost writes is ignored.
 */
function ageOf(asks: Asks): Pick<Surveyed, "ageMs"> {
  const [, log, database] = /^(-?\d+) (-?\d+)$/m.exec(outputOf(asks.ages) ?? "") ?? [];
  if (log === undefined) return {};
  return { ageMs: 1000 * Math.max(0, Number(log), isReplayable(asks) ? 0 : Number(database)) };
}

/** The exit code of `etcd_log_survey` for a disk without a log. */
const NO_LOG = 1;
/**
 * The output of `etcd_log_survey` begins with the last entry's term and index. A line `gap` follows if later
 * entries are unreadable.
 */
const LOG_END = /^(\d+) (\d+) .+ \d+ \d+\n(gap\n)?$/;

function logOf(asked: Asked | undefined): Pick<Surveyed, "log" | "why" | "gap"> {
  if (asked?.code === NO_LOG) return { log: "none" };
  const [, term, index, gap] = LOG_END.exec(asked?.code === 0 ? asked.out : "") ?? [];
  if (term === undefined || index === undefined) {
    const lastError = asked?.err.trim().split("\n").at(-1);
    return { log: "unknown", why: lastError || "the end of the member's write-ahead log cannot be read" };
  }
  const log = { term: BigInt(term), index: BigInt(index) };
  if (gap === undefined) return { log };
  return {
    log,
    gap: `the member's write-ahead log is unreadable after index ${index}, and all later writes are lost`,
  };
}

/**
 * Reads the state of the database. A failed start replaces a missing database with an empty database. If the
 * integrity test has no result, the database is not ruled out.
 */
function databaseOf(asks: Asks): Pick<Surveyed, "revision" | "database"> {
  const revision = /^\d+$/m.exec(outputOf(asks.revision) ?? "")?.[0];
  if (revision === undefined) return {};
  const isUseless = revision === "0" || failsTest(asks.errors?.out ?? "");
  return { revision: BigInt(revision), ...(isUseless ? {} : { database: "member/snap/db" }) };
}

/** etcd 3.5 before 3.5.24 does not store promotions in its database, so a learner in there may be a voter. */
function membersOf({ members, version }: Asks): Pick<Surveyed, "members"> {
  const stored = storedMembers(members);
  if (stored === undefined) return {};
  const installed = parseVersion(versionInOutput(version?.out));
  const hasRoles = installed !== undefined && (below(installed, [3, 5, 1]) || !below(installed, [3, 5, 24]));
  return { members: hasRoles ? stored : stored.map((m) => ({ ...m, role: "voter" })) };
}
