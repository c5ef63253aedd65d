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
import { checkUnitStartsBinary, copyVersion, installVersion, verifyLaterArchives } from "./install.ts";
import { minorIn } from "./next_version.ts";
import { renameOn } from "./renamed_variables.ts";
import {
  checkDiskSpace,
  deleteFormerBinaries,
  hasReachedVersion,
  lastMemberWarning,
  recordUpgradeSuccess,
  restartWithNewVersion,
  transferBeforeUpgrade,
  waitForClusterVersion,
} from "./steps.ts";
import {
  checkDataForUpgrade,
  rewriteVotersForUpgrade,
  writeKeyBeforeUpgrade,
} from "./v2_store_and_learners.ts";

type Upgrade = PhaseFacts<"upgrade", Bound>;
type Downgrade = PhaseFacts<"downgrade", Bound>;
type VersionChange = Upgrade | Downgrade;

/** The minor version that a downgrade goes back to, if it is an earlier one. A member whose version is unknown may run any. */
function earlierMinor({ from, to }: VersionChange): number | undefined {
  const next = minorIn(to) ?? 0;
  return (minorIn(from) ?? Infinity) > next ? next : undefined;
}

/** For each other member, whether it already runs the new version. */
const othersDone = (change: VersionChange): readonly boolean[] =>
  change.seen.members.filter((m) => m.id !== change.member.id).map(({ version }) => {
    if (change.case === "upgrade") return hasReachedVersion(version, change.from, change.to);
    const minor = earlierMinor(change);
    return version === change.to || (minor !== undefined && minorIn(version) === minor);
  });
const isFirst = (change: VersionChange): boolean => !othersDone(change).includes(true);
const isLast = (change: VersionChange): boolean =>
  !othersDone(change).includes(false) && (change.case === "downgrade" || othersDone(change).length > 0);
const isInstalled = ({ seen, node, to }: VersionChange): boolean => seen.nodes[node.name]?.installed === to;

export const upgradePhases = {
  checkUnit: (change: VersionChange, context: Context) =>
    checkUnitStartsBinary(change.node, change.to, context),
  cancelDowngrade: (change: Upgrade, context: Context) => cancelDowngrade(context, change.node),
  checkFiles: (change: VersionChange, context: Context) =>
    given(isFirst(change) && !isInstalled(change) && sourceOf(context.options, change.to), () => [
      ...given(change.case === "upgrade", () => verifyLaterArchives(change.to, context.version, context)),
      ...checkDiskSpace(context),
    ]),
  // An operator may have upgraded the first member, so each later member is checked too.
  checkData: (change: Upgrade, context: Context) =>
    isFirst(change)
      ? [...checkDataForUpgrade(change, context), ...writeKeyBeforeUpgrade(change, context)]
      : checkDataForUpgrade(change, { ...context, nodes: [change.node] }),
  snapshotOnce: (change: VersionChange, context: Context) => given(isFirst(change), () => snapshot(context)),
  copy: (change: VersionChange, context: Context) =>
    given(!isInstalled(change), () => copyVersion(change.node, change.to, context, change.from)),
  // If one member already runs the earlier version, the downgrade is enabled.
  enableDowngrade: (change: Downgrade, context: Context) =>
    given(isFirst(change) && earlierMinor(change), (minor) => enableDowngrade(minor, change, context)),
  install: (change: VersionChange, context: Context) =>
    given(!isInstalled(change), () => installVersion(change.node, change.to, context, change.from)),
  prepareCluster: (change: Upgrade, context: Context) => [
    ...given(isFirst(change), () => waitForClusterVersion(change, context)),
    ...rewriteVotersForUpgrade(change, context),
  ],
  adaptSettings: (change: VersionChange, context: Context) => [
    ...renameOn(change.node, change.to, context),
    ...clearForceNewCluster(change.node, context.seen, context.options),
  ],
  switchVersion: (change: VersionChange, context: Context) => [
    ...transferBeforeUpgrade(change.member, context),
    restartWithNewVersion(
      change,
      context,
      change.case === "upgrade" && isLast(change) ? lastMemberWarning(change.from, change.to) : "",
    ),
    waitSettled("wait-all", [change.node], context.seen),
  ],
  endUpgrade: (change: VersionChange, context: Context) =>
    isLast(change) ? deleteFormerBinaries(context) : [recordUpgradeSuccess(change.node, change.to, context)],
};
