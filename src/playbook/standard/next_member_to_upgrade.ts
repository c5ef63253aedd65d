/**
 * For plugins whose service is upgraded from one version directly to another: which members to upgrade next.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { type Member, memberText, type Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { Upgrade } from "../contract/plugin.ts";
import { broughtVersions, isProgram, type ProgramSources, sourceOf } from "./install_source.ts";
import {
  below,
  compareVersions,
  minorOf,
  parseVersion,
  type Version,
  versionsIn,
  versionText,
} from "../formats/version.ts";
import type { DetailsOf } from "../contract/details.ts";

/** What a plugin declares of its service's upgrades. */
export interface Upgrades {
  /** The service's name in texts, e.g. "ZooKeeper". */
  readonly called: string;
  /**
   * Pairs of minor versions whose members can serve together, and of which the later one reads the data of the earlier one,
   * such as `[["3.8", "3.9"]]`. Patch releases of one minor version need no entry.
   */
  readonly paths: readonly (readonly [from: string, to: string])[];
  /** The earlier version reads what the later one has written, so an upgrade can be abandoned until its last member is upgraded. */
  readonly mayGiveUp?: true;
  /** The earlier version cannot start on data that the later one has opened, so a member cannot be rolled back after its restart. */
  readonly noWayBack?: true;
  readonly sources: ProgramSources;
  /** For a plugin without upgrade marks in its `details`: the key of a node's settings that has the mark `failed`. */
  readonly failed?: string;
  /** The advice if a member does not report its version. */
  readonly ifSilent: AdviceText | ((member: Member) => AdviceText);
  /** The advice for a node on which a version did not start. */
  readonly ifFailed: (node: string) => AdviceText;
}

/** The version in the config. `3.9` means any 3.9.x. */
interface Wanted {
  readonly text: string;
  readonly minor: number;
  readonly fits: (version: Version) => boolean;
  /** The newest such version that the config has a source for. */
  readonly to: Version | undefined;
}

/** Whether `version` is `prefix`, or one of its patch releases. */
const belongsTo = (version: string, prefix: string): boolean => `${version}.`.startsWith(`${prefix}.`);

function wantedOf(text: string, sources: ProgramSources): Wanted | undefined {
  const version = /^\d+\.\d+(?:\.\d+)?$/.test(text) ? parseVersion(text) : undefined;
  if (version === undefined) return undefined;
  const fits = (version: Version): boolean => belongsTo(versionText(version), text);
  const to = broughtVersions(sources).filter(fits).toSorted(compareVersions).at(-1);
  return { text, minor: minorOf(version), fits, to };
}

/**
 * The `upgrades` of a plugin: the members to upgrade next, or why the upgrade cannot begin.
 *
 * @example
 * ```ts
 * import { upgradesBy } from "quorate";
 *
 * const next = upgradesBy({
 *   called: "kv",
 *   paths: [["1.0", "1.1"]],
 *   sources: { installCommands: { "1.1.0": "apt-get install -y kv=1.1.0" } },
 *   ifSilent: "run `quorate restart`",
 *   ifFailed: (node) => `see the log on ${node}`,
 * }, []);
 * console.log(typeof next); // function
 * ```
 */
export function upgradesBy(upgrades: Upgrades, nodes: readonly HostNode[]) {
  return (text: string, seen: Observation, mayGoBack = false): readonly Upgrade[] | Refusal => {
    const wanted = wantedOf(text, upgrades.sources);
    if (wanted === undefined) {
      const example = upgrades.paths.at(-1)?.[1] ?? "1.2";
      const evidence = `the config asks for ${upgrades.called} ${text}, which is not a valid version`;
      return unsupported(
        "version",
        evidence,
        advise({ set: `\`version:\` to a version such as "${example}"` }),
        text,
      );
    }
    const due: Upgrade[] = [];
    // Quorate does not manage observers, and cannot read their versions.
    for (const member of seen.members.filter(({ role }) => role !== "observer")) {
      const result = upgradeOf(member, { upgrades, nodes, wanted, seen, mayGoBack });
      if (result === undefined) continue;
      if ("rule" in result) return result;
      due.push(result);
    }
    const endsMinorUpgrade = (upgrade: Upgrade): boolean =>
      due.length === 1 && !upgrade.down && !isPatch(upgrade);
    return due.map((upgrade) => endsMinorUpgrade(upgrade) ? { ...upgrade, last: true } : upgrade);
  };
}

interface UpgradeContext {
  readonly upgrades: Upgrades;
  readonly nodes: readonly HostNode[];
  readonly wanted: Wanted;
  readonly seen: Observation;
  /** The policy permits a downgrade. */
  readonly mayGoBack: boolean;
}

const marksOf: DetailsOf = (facts) => facts?.details ?? {};

const isPatch = ({ from, to }: Upgrade): boolean => {
  const [former, next] = [parseVersion(from), parseVersion(to)];
  return former !== undefined && next !== undefined && minorOf(former) === minorOf(next);
};

/** In a plan, a member can be healthy before it has ever run. Its version is then the installed one. */
function versionOf({ node = "", version }: Member, { nodes }: Observation): string | undefined {
  const facts = nodes[node];
  return version ?? (facts?.view?.linearizable === "yes" ? undefined : facts?.installed);
}

/** Undefined if the member needs no upgrade now. */
function upgradeOf(member: Member, context: UpgradeContext): Upgrade | Refusal | undefined {
  const { upgrades, nodes, wanted, seen } = context;
  const version = parseVersion(versionOf(member, seen));
  if (version === undefined) return unknownVersion(member, context);
  if (wanted.fits(version)) return undefined;

  const from = versionText(version);
  const isDowngrade = minorOf(version) > wanted.minor ||
    (wanted.to !== undefined && below(wanted.to, version));
  const forbidden = isDowngrade ? forbiddenDowngrade(member, version, context) : undefined;
  if (forbidden !== undefined) return forbidden;
  const [earlier, later] = isDowngrade ? [wanted.text, from] : [from, wanted.text];
  const hasPath = upgrades.paths.some(([first, last]) => belongsTo(earlier, first) && belongsTo(later, last));
  if (minorOf(version) !== wanted.minor && !hasPath) return noPath(member, from, context);

  const node = nodes.find(({ name }) => name === member.node);
  if (node === undefined) {
    const name = memberText(member);
    const evidence = `${name} is not on any node in the config, so it cannot be upgraded to ${wanted.text}`;
    return unsupported(
      "memberElsewhere",
      evidence,
      advise({ listHost: "its host" }),
      wanted.text,
      member.node,
    );
  }
  if (wanted.to === undefined) return noSource(node, context);
  const to = versionText(wanted.to);
  const upgrade: Upgrade = {
    member,
    node,
    from,
    to,
    ...upgrades.noWayBack === true && { noWayBack: true },
    ...isDowngrade && { down: true },
  };
  return noSourceForRollback(upgrade, upgrades) ?? earlierFailure(to, context) ?? upgrade;
}

function unknownVersion(member: Member, { upgrades, wanted }: UpgradeContext): Refusal | undefined {
  // S26 refuses the upgrade anyway while a member is unhealthy.
  if (member.health !== "healthy") return undefined;
  const evidence = `${memberText(member)} does not report its version of ${upgrades.called}`;
  const unblock = typeof upgrades.ifSilent === "string" ? upgrades.ifSilent : upgrades.ifSilent(member);
  return unsupported("versionUnknown", evidence, unblock, wanted.text, member.node);
}

const versionPhrase = (member: Member, version: string, { called }: Upgrades): string =>
  member.version === undefined ? `has ${called} ${version} installed` : `runs ${called} ${version}`;

function forbiddenDowngrade(member: Member, version: Version, context: UpgradeContext): Refusal | undefined {
  const { upgrades, wanted, seen, mayGoBack } = context;
  const isUnfinished = seen.members.some((other) => versionsIn([other.version]).some(wanted.fits));
  const canAbandon = upgrades.mayGiveUp === true && isUnfinished;
  if (canAbandon && mayGoBack) return undefined;
  const present = versionPhrase(member, versionText(version), upgrades);
  const evidence = `${
    memberText(member)
  } ${present}, but the config asks for the older version ${wanted.text}`;
  const unblock = advise(
    { set: `\`version:\` to "${version[0]}.${version[1]}"` },
    "or",
    { removeKey: "it" },
    canAbandon
      ? { to: "abandon this upgrade", set: "`downgrade: true` under policy.upgrade" }
      : { note: `Quorate does not downgrade ${upgrades.called}` },
  );
  return unsupported("downgrade", evidence, unblock, wanted.text, member.node);
}

function noPath(member: Member, from: string, { upgrades, wanted }: UpgradeContext): Refusal {
  const { called, paths } = upgrades;
  const fromHere = paths.filter(([first]) => belongsTo(from, first));
  const intermediate = fromHere.map(([, to]) => to).findLast((to) => leadsTo(paths, to, wanted.text));
  const known = (fromHere.length > 0 ? fromHere : paths).map((path) => `from ${path.join(" to ")}`).join(
    ", ",
  );
  const evidence = `Quorate cannot upgrade ${called} from ${from} to ${wanted.text}. ` +
    `Quorate can upgrade only ${known}, or to a later patch release`;
  const unblock = intermediate === undefined
    ? advise(
      { set: "`version:` to another version" },
      "alternatively",
      { removeKey: "it" },
      "and",
      { upgrade: "each member", with: "`quorate maintain NODE -- COMMAND`" },
    )
    : advise({ set: `\`version:\` to "${intermediate}" first` });
  return unsupported("path", evidence, unblock, wanted.text, member.node);
}

function noSource({ name }: HostNode, { upgrades, wanted }: UpgradeContext): Refusal {
  const evidence =
    `${name} needs ${upgrades.called} ${wanted.text}, but the config does not say how to install that version`;
  const unblock = advise(
    { add: ["the packages of that version", "options.archives"] },
    "or",
    { set: "an install command in options.installCommands" },
  );
  return unsupported("noProgram", evidence, unblock, wanted.text, name);
}

function noSourceForRollback({ member, node, from, to }: Upgrade, upgrades: Upgrades): Refusal | undefined {
  if (sourceOf(upgrades.sources, from) !== undefined) return undefined;
  const present = versionPhrase(member, from, upgrades);
  const evidence = `${node.name} ${present}, but the config does not say how to reinstall that version. ` +
    `Quorate needs it for a rollback if ${to} does not start`;
  const unblock = advise({ add: [from, `options.archives or options.installCommands, beside ${to}`] });
  return unsupported("noFormer", evidence, unblock, from, node.name);
}

/** A build that was rolled back on one node is not tried on another. */
function earlierFailure(version: string, { upgrades, seen }: UpgradeContext): Refusal | undefined {
  const { called, sources, failed: settingKey, ifFailed } = upgrades;
  const failedOn = Object.values(seen.nodes).find((facts) => {
    const failedBuild = settingKey === undefined ? marksOf(facts).failed : facts.settings?.[settingKey];
    return isProgram(failedBuild, sources, version);
  })?.node;
  if (failedOn === undefined) return undefined;
  const evidence = `${called} ${version} did not work on ${failedOn}, but the previous version works`;
  return unsupported("failedBefore", evidence, ifFailed(failedOn), version, failedOn);
}

/** Whether any number of upgrades leads from this minor version to that version. */
const leadsTo = (paths: Upgrades["paths"], minor: string, to: string): boolean =>
  paths.some(([from, next]) => from === minor && (belongsTo(to, next) || leadsTo(paths, next, to)));

const unsupported = (
  what: string,
  evidence: string,
  unblock: AdviceText,
  version: string,
  node?: string,
): Refusal => ({
  rule: "S22",
  evidence,
  unblock,
  reason: { kind: "unsupported", what, node, version },
  preconditions: [
    node === undefined ? { kind: "configured", key: "version" } : { kind: "installed", node, version },
  ],
});
