/**
 * Warns about a node on which another version of Ceph is installed than its monitor runs.
 *
 * @module
 */
import type { Notice } from "quorate";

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
      certainty: "proven",
      text:
        `the monitor has not served since Ceph ${installed} replaced ${former}. If the monitor cannot start, install ` +
        `${former} again on its node, and run \`quorate rebuild\` for that node`,
    }];
  }
  const release = (version: string): number => Number(version.split(".")[0]);
  const what = release(installed) > release(runs)
    ? "the next start is an upgrade, which cannot be undone"
    : release(installed) < release(runs)
    ? `the installed version cannot read the monitor's store, so install Ceph ${
      release(runs)
    } again before the monitor's next start`
    : "the next start uses the installed version";
  return [{
    code: "version",
    certainty: "proven",
    text: `Ceph ${runs} runs, and ${installed} is installed: ${what}`,
  }];
}
