/**
 * Chooses the members to upgrade or downgrade next, on the way to the version in the config. Nothing begins unless every
 * version on the way is available.
 *
 * @module
 */
import {
  broughtVersions,
  compareVersions,
  type HostNode,
  isProgram,
  type Member,
  minorOf,
  type Observation,
  parseVersion,
  type Refusal,
  sourceOf,
  type Upgrade,
  type Version,
  versionsIn,
  versionText,
} from "quorate";
import type { EtcdOptions } from "../options.ts";
import { detailsOf } from "../details.ts";
import {
  fits,
  laterStages,
  stageOf,
  type UpgradeStage,
  type VersionRange,
  wantedOf,
} from "./next_version.ts";
import {
  cancellation,
  downgradeForbids,
  downgradeUnfinished,
  failedBefore,
  formerVersionMissing,
  laterVersionMissing,
  nextVersionMissing,
  noSuchVersion,
  notInConfig,
  type RunningMember,
  versionUnknown,
} from "./refusals.ts";

/** The members to upgrade next, each with its next version; or why the upgrade cannot begin. */
export function upgradesOf(
  options: EtcdOptions,
  nodes: readonly HostNode[],
  text: string,
  seen: Observation,
  mayGoBack: boolean,
): readonly Upgrade[] | Refusal {
  const wanted = wantedOf(text);
  if (wanted === undefined) return noSuchVersion(text);
  const members = seen.members.map((member) => ({
    member,
    version: parseVersion(member.version ?? willRun(member, seen)),
  }));
  const running = members.filter((r): r is RunningMember => r.version !== undefined);
  // An unhealthy member is left out: S26 refuses the upgrade anyway.
  const unknown = members.find((r) => r.version === undefined && r.member.health === "healthy")?.member;
  if (unknown !== undefined) {
    return unknown.node === undefined ? notInConfig(unknown, wanted) : versionUnknown(unknown);
  }
  const stage = stageOf(running.map((r) => r.version), wanted);
  const firstDue = running.find(({ version }) => stage.due(version));
  if (firstDue !== undefined && (stage.down || minorOf(firstDue.version) > wanted.minor)) {
    const refusal = downgradeForbids(firstDue, wanted, mayGoBack);
    if (refusal !== undefined) return refusal;
  }
  const downgradeTarget = Object.values(seen.nodes).map((f) => detailsOf(f).downgrade).find((to) =>
    to !== undefined
  );
  if (firstDue === undefined && downgradeTarget !== undefined && minorIn(downgradeTarget) < wanted.minor) {
    return downgradeUnfinished(downgradeTarget, wanted, cancellation(options, nodes, seen));
  }
  const missing = laterStages(stage, wanted).find((range) => newestAvailable(options, range) === undefined);
  const outcomes = running.filter(({ version }) => stage.due(version)).map(({ member, version }) => {
    const node = nodes.find((n) => n.name === member.node);
    if (node === undefined) return notInConfig(member, wanted);
    const installed = seen.nodes[node.name]?.installed;
    const to = nextVersionOn(options, installed, stage);
    if (to === undefined) return nextVersionMissing(node, stage, installed);
    if (missing !== undefined) return laterVersionMissing(node, missing, wanted, stage);
    const failed = Object.values(seen.nodes).find((facts) =>
      isProgram(detailsOf(facts).failed, options, versionText(to))
    );
    if (failed !== undefined) return failedBefore(failed.node, versionText(to), options);
    if (!canReinstallFormer(options, installed, versionText(version), versionText(to))) {
      return formerVersionMissing(node, versionText(version), versionText(to));
    }
    const upgrade = { member, node, from: versionText(version), to: versionText(to) };
    return stage.down ? { ...upgrade, down: true } as const : upgrade;
  });
  const refusal = outcomes.find((outcome) => "rule" in outcome);
  if (refusal !== undefined) return refusal;
  const due = outcomes.flatMap((outcome) => "rule" in outcome ? [] : [outcome]);
  return due.map((outcome) => {
    const completesMinorUpgrade = due.length === 1 && stage.minor > minorIn(outcome.from);
    return completesMinorUpgrade ? { ...outcome, last: true } : outcome;
  });
}

const minorIn = (version: string): number => minorOf(parseVersion(version) ?? [0, 0, 0]);

/** In the projection of a plan, a member can be healthy before it has ever run: it has no running version then. */
const willRun = ({ node = "", health }: Member, { nodes }: Observation): string | undefined =>
  health === "healthy" ? nodes[node]?.installed : undefined;

/** The newest version in this range for which the config has a source. */
export const newestAvailable = (options: EtcdOptions, programs: VersionRange): Version | undefined =>
  broughtVersions(options).filter((v) => fits(v, programs)).toSorted(compareVersions).at(-1);

/** The newest acceptable version that is already installed on the node, or that the config has a source for. */
const nextVersionOn = (
  options: EtcdOptions,
  installed: string | undefined,
  stage: UpgradeStage,
): Version | undefined =>
  [versionsIn([installed]).find((v) => fits(v, stage)), newestAvailable(options, stage)]
    .filter((v) => v !== undefined).toSorted(compareVersions).at(-1);

/** Whether the package manager could install the former version again: see install.ts. */
const canReinstallFormer = (
  options: EtcdOptions,
  installed: string | undefined,
  from: string,
  to: string,
): boolean => {
  const source = sourceOf(options, to);
  const usesPackageManager = installed !== to && source !== undefined && source.by !== "archive";
  return !usesPackageManager || sourceOf(options, from) !== undefined;
};
