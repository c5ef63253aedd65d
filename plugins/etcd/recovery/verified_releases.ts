/**
 * The releases whose files Quorate was tested with. `recover` reads etcd's log and appends to a copy of it, so an unknown format
 * could lose writes without an error.
 *
 * @module
 */
import { advise, type Change, minorOf, type Observation, parseVersion, type Refusal } from "quorate";

// etcd 3.4 and 3.7, as `minorOf` encodes them.
const FIRST_MINOR = 304;
const LAST_MINOR = 307;

/** Whether Quorate knows the file format of this version. An unknown version is accepted. */
export function hasKnownFormat(installed: string | undefined): boolean {
  const version = parseVersion(installed);
  return version === undefined || (minorOf(version) >= FIRST_MINOR && minorOf(version) <= LAST_MINOR);
}

/** Refuses `recover` on other releases. A recovery that was interrupted after its data was prepared may finish. */
export function unverifiedRecovery(change: Change, seen: Observation): Refusal | undefined {
  if (change.case !== "recover" || change.decided) return undefined;
  const { name } = change.node;
  const installed = seen.nodes[name]?.installed;
  return hasKnownFormat(installed) ? undefined : {
    rule: "S22",
    evidence: `${name} has etcd ${installed}, and \`quorate recover\` is verified only for etcd 3.4 to 3.7`,
    unblock: advise(
      { install: `a release of Quorate that supports etcd ${installed}` },
      "alternatively",
      { to: "start from a snapshot", run: `quorate restore ${seen.service}` },
      "or",
      {
        to: "start from a disk by hand",
        manual: ["recovery.md", "Restore etcd without Quorate"],
        which: "loses the writes that are only in the log",
      },
    ),
    reason: { kind: "unsupported", what: "recoverUnverified", node: name },
    remedies: [{ do: "quorate", args: ["restore", seen.service] }],
  };
}
