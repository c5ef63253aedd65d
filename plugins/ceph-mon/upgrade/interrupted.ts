/**
 * Warns about a node on which another version of Ceph is installed than its monitor runs.
 *
 * @module
 */
import type { Notice } from "quorate";

/** `runs`: the version of the running monitor. `former`: the version before an unfinished upgrade. */
export function versionNotices(
  runs: string | undefined,
  installed: string | undefined,
  former: string | undefined,
): readonly Notice[] {
  if (installed === undefined || runs === installed) return [];
  if (runs === undefined) {
    return former === undefined || former === installed ? [] : [{
      code: "version",
      certainty: "proven",
      text:
        `the monitor has not served since Ceph ${installed} replaced ${former}. If the monitor cannot start, install ` +
        `${former} again on its node, and run \`quorate rebuild\` for that node`,
    }];
  }
  const text = `Ceph ${runs} runs, and ${installed} is installed: ${effectOfNextStart(runs, installed)}`;
  return [{ code: "version", certainty: "proven", text }];
}

const releaseOf = (version: string): number => Number(version.split(".")[0]);

function effectOfNextStart(runs: string, installed: string): string {
  const running = releaseOf(runs);
  if (releaseOf(installed) > running) return "the next start is an upgrade, which cannot be undone";
  if (releaseOf(installed) < running) {
    return `the installed version cannot read the monitor's store, so install Ceph ${running} again before the monitor's next start`;
  }
  return "the next start uses the installed version";
}
