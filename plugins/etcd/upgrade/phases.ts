/**
 * The phases of `upgrade` and `downgrade`, which change one member. Some have steps only for the first or the last member.
 *
 * @module
 */
import { given, type PhaseFacts, sourceOf, waitSettled } from "quorate";
import type { Bound, Context } from "../context.ts";
import { clearForceNewCluster } from "../settings/force_new_cluster.ts";
import { snapshot } from "../shared_steps.ts";
import { cancelDowngrade } from "./cancel.ts";
import { enableDowngrade } from "./downgrade.ts";
import { copyVersion, installVersion, startsIt, wholeWay } from "./install.ts";
import { minorIn } from "./next_version.ts";
import { renameOn } from "./renamed_variables.ts";
import { agreement, cleaned, isThere, lastOne, restarted, room, works, yielded } from "./steps.ts";
import { readable, readAsVoters, written } from "./v2_store_and_learners.ts";

type Upgrade = PhaseFacts<"upgrade", Bound>;
type Downgrade = PhaseFacts<"downgrade", Bound>;
type Either = Upgrade | Downgrade;

/** The minor version that a downgrade goes back to, if it is an earlier one. A member whose version is unknown may run any. */
function earlierMinor({ from, to }: Either): number | undefined {
  const next = minorIn(to) ?? 0;
  return (minorIn(from) ?? Infinity) > next ? next : undefined;
}

/** For each other member, whether it already runs the new version. */
const progress = (f: Either): readonly boolean[] =>
  f.seen.members.filter((m) => m.id !== f.member.id).map(({ version }) =>
    f.case === "upgrade"
      ? isThere(version, f.from, f.to)
      : version === f.to || (earlierMinor(f) !== undefined && minorIn(version) === earlierMinor(f))
  );
const isFirst = (f: Either): boolean => !progress(f).includes(true);
const isLast = (f: Either): boolean =>
  !progress(f).includes(false) && (f.case === "downgrade" || progress(f).length > 0);
const isInstalled = ({ seen, node, to }: Either): boolean => seen.nodes[node.name]?.installed === to;

export const upgradePhases = {
  checkUnit: (f: Either, c: Context) => startsIt(f.node, f.to, c),
  cancelDowngrade: (f: Upgrade, c: Context) => cancelDowngrade(c, f.node),
  checkFiles: (f: Either, c: Context) =>
    given(isFirst(f) && !isInstalled(f) && sourceOf(c.options, f.to), () => [
      ...given(f.case === "upgrade", () => wholeWay(f.to, c.version, c)),
      ...room(c),
    ]),
  // An operator may have upgraded the first member, so each later member is checked too.
  checkData: (f: Upgrade, c: Context) =>
    isFirst(f) ? [...readable(f, c), ...written(f, c)] : readable(f, { ...c, nodes: [f.node] }),
  snapshotOnce: (f: Either, c: Context) => given(isFirst(f), () => snapshot(c)),
  copy: (f: Either, c: Context) => given(!isInstalled(f), () => copyVersion(f.node, f.to, c, f.from)),
  // If one member already runs the earlier version, the downgrade is enabled.
  enableDowngrade: (f: Downgrade, c: Context) =>
    given(isFirst(f) && earlierMinor(f), (minor) => enableDowngrade(minor, f, c)),
  install: (f: Either, c: Context) => given(!isInstalled(f), () => installVersion(f.node, f.to, c, f.from)),
  prepareCluster: (f: Upgrade, c: Context) => [
    ...given(isFirst(f), () => agreement(f, c)),
    ...readAsVoters(f, c),
  ],
  adaptSettings: (f: Either, c: Context) => [
    ...renameOn(f.node, f.to, c),
    ...clearForceNewCluster(f.node, c.seen, c.options),
  ],
  switchVersion: (f: Either, c: Context) => [
    ...yielded(f.member, c),
    restarted(f, c, f.case === "upgrade" && isLast(f) ? lastOne(f.from, f.to) : ""),
    waitSettled("wait-all", [f.node], c.seen),
  ],
  endUpgrade: (f: Either, c: Context) => isLast(f) ? cleaned(c) : [works(f.node, f.to, c)],
};
