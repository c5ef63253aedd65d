/**
 * What of an upgrade is seen on a node.
 *
 * @module
 */
import type { Asks, Notice } from "quorate";

/** The upgrade of this monitor is not over: the version before. */
export const FORMER = "former";
/** A version that could not serve a copy of the store. */
export const FAILED = "failed";
/** The store is of LevelDB, which Ceph 17 and later cannot open. */
export const LEVELDB = "leveldb";

export function upgradeIn({ former, failed, leveldb }: Asks): Readonly<Record<string, string>> {
  const version = /^version=(.*)$/m.exec(former?.out ?? "")?.[1];
  const program = /^program=(.*)$/m.exec(failed?.out ?? "")?.[1];
  return {
    ...(version === undefined ? {} : { [FORMER]: version }),
    ...(program === undefined ? {} : { [FAILED]: program }),
    ...(leveldb?.code === 0 ? { [LEVELDB]: "yes" } : {}),
  };
}

/** Another version was installed than the monitor runs, or has served with. */
export function exchanged(
  runs: string | undefined,
  installed: string | undefined,
  former: string | undefined,
): readonly Notice[] {
  if (installed === undefined || runs === installed) return [];
  if (runs === undefined) {
    return former === undefined || former === installed ? [] : [{
      code: "version",
      text:
        `the monitor has not served since Ceph ${installed} replaced ${former}. If it cannot start, install ` +
        `${former} again there, and run \`quorate rebuild\` for that node`,
    }];
  }
  const release = (version: string): number => Number(version.split(".")[0]);
  const what = release(installed) > release(runs)
    ? "the next start is an upgrade, which cannot be taken back"
    : release(installed) < release(runs)
    ? `that cannot read the monitor's store, so install Ceph ${release(runs)} again before its next start`
    : "the next start runs it";
  return [{ code: "version", text: `Ceph ${runs} runs, and ${installed} is installed: ${what}` }];
}
