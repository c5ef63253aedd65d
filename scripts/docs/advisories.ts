/**
 * Generates docs/advisories.md from the plugins' lists of known bugs.
 *
 * @module
 */
import { etcdFaults } from "../../plugins/etcd/versions/advisories.ts";
import { zookeeperFaults } from "../../plugins/zookeeper/versions/advisories.ts";
import type { Fault, KnownFaults } from "../../src/playbook/checks/advisories.ts";
import { compareVersions, versionsIn, versionText } from "../../src/playbook/formats/version.ts";
import { row } from "./markdown.ts";

const how: Readonly<Record<Fault["how"], string>> = {
  refused: "refuses to change members",
  reported: "reports it",
  listed: "",
};

const ranges = ({ affected }: Fault): string =>
  affected.map(([from, fixed]) => {
    const [major = 0, minor = 0, patch = 0] = fixed.split(".").map(Number);
    // If the first fixed version ends in .0, the whole previous minor version is affected.
    if (patch === 0) {
      const last = `${major}.${minor - 1}`;
      return from === `${last}.0` ? `all of ${last}` : `all of ${from.slice(0, -2)} to ${last}`;
    }
    const last = `${major}.${minor}.${patch - 1}`;
    return last === from ? from : `${from} to ${last}`;
  }).join(", ");

/**
 * Returns one service's section: the recommended versions, the unmaintained versions, and the list of known
 * bugs.
 */
function partOf(faults: KnownFaults): readonly string[] {
  const minors = versionsIn(faults.all.flatMap((a) => a.affected.map(([from]) => from)))
    .filter((v) => faults.ended[`${v[0]}.${v[1]}`] === undefined).map((v) => versionText([v[0], v[1], 0]));
  const best = versionsIn([...new Set(minors)]).toSorted(compareVersions).flatMap((version) => {
    const fixed = faults.mendedIn(version);
    return fixed === undefined ? [] : [versionText(fixed)];
  });
  const ended = Object.entries(faults.ended).map(([minor, since]) => `${minor} since ${since}`).join(", ");
  return [
    `## ${faults.service}`,
    `Versions without these faults: ${best.join(", ")} and later patches. No fixes any more: ${ended}.`,
    [
      row("versions", faults.service, "Quorate", "source"),
      row("---", "---", "---", "---"),
      ...faults.all.map((a) => row(ranges(a), a.what, how[a.how], `[source](${a.source})`)),
    ].join("\n"),
  ];
}

export const advisoriesPage = (): string =>
  [
    "# Known faults of versions",
    "<!-- Made by `deno task docs` of plugins/etcd/versions/advisories.ts and plugins/zookeeper/versions/advisories.ts. -->",
    "`quorate status` reports the most serious known fault of the running version. If a fault makes membership changes unsafe, Quorate " +
    "refuses such changes until the service is upgraded. The other faults appear only in `status`, and send no alert.",
    ...partOf(etcdFaults),
    "[Upgrades](etcd.md#upgrades) have further rules.",
    ...partOf(zookeeperFaults),
    "A distribution may have fixed a fault in its package without changing the version.",
  ].join("\n\n");
