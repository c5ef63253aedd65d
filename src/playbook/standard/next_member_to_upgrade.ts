/**
 * For plugins whose service is upgraded from one version directly to another: which members to upgrade next.
 *
 * @module
 */
import { oneAtATime } from "../../model/manual_work.ts";
import type { HostNode } from "../../model/node.ts";
import { type Member, memberText, type Observation } from "../../model/observation.ts";
import type { Refusal } from "../../model/refusal.ts";
import type { Upgrade } from "../contract/plugin.ts";
import { broughtVersions, programId, type ProgramSources, sourceOf } from "./install_source.ts";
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
   * Pairs of minor versions whose members serve together, and of which the later one reads the data of the earlier one, e.g.
   * `[["3.8", "3.9"]]`. Patches of one minor version always do.
   */
  readonly paths: readonly (readonly [from: string, to: string])[];
  /** The earlier one also reads what the later one has written: an upgrade can be given up until its last member is upgraded. */
  readonly mayGiveUp?: true;
  /** The earlier one cannot even start on what the later one has opened: the first restart of a member ends its way back. */
  readonly noWayBack?: true;
  readonly sources: ProgramSources;
  /** For a plugin without upgrade marks in its `details`: the key of a node's settings that has the mark `failed`. */
  readonly failed?: string;
  /** What helps if a member does not report its version. */
  readonly ifSilent: string | ((member: Member) => string);
  /** What helps on a node where a version did not start. */
  readonly ifFailed: (node: string) => string;
}

/** The version in the config. `3.9` means any 3.9.x. */
interface Wanted {
  readonly text: string;
  readonly minor: number;
  readonly fits: (version: Version) => boolean;
  /** The newest such version that the config has a source for. */
  readonly to: Version | undefined;
}

function wantedOf(text: string, sources: ProgramSources): Wanted | undefined {
  const version = /^\d+\.\d+(?:\.\d+)?$/.test(text) ? parseVersion(text) : undefined;
  if (version === undefined) return undefined;
  const fits = (version: Version): boolean => `${versionText(version)}.`.startsWith(`${text}.`);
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
 *   ifSilent: "restart it",
 *   ifFailed: (node) => `see the log on ${node}`,
 * }, []);
 * console.log(typeof next); // function
 * ```
 */
export const upgradesBy = (
  by: Upgrades,
  nodes: readonly HostNode[],
) =>
(text: string, seen: Observation, mayGoBack = false): readonly Upgrade[] | Refusal => {
  const wanted = wantedOf(text, by.sources);
  if (wanted === undefined) {
    const example = by.paths.at(-1)?.[1] ?? "1.2";
    const evidence = `the config asks for ${by.called} ${text}, which is not a valid version`;
    return no("version", evidence, `set \`version:\` to a version such as "${example}"`, text);
  }
  // Observers are not managed, and lie on no node that could tell their version.
  const managed = seen.members.filter((m) => m.role !== "observer");
  const steps = managed.flatMap((member): readonly (Upgrade | Refusal)[] => {
    const version = parseVersion(runs(member, seen));
    if (version !== undefined) {
      return wanted.fits(version) ? [] : [upgradeOf(by, nodes, member, version, wanted, seen, mayGoBack)];
    }
    // An unhealthy member is left out: S26 refuses the upgrade anyway.
    if (member.health !== "healthy") return [];
    const evidence = `${memberText(member)} does not report its version of ${by.called}`;
    const unblock = typeof by.ifSilent === "string" ? by.ifSilent : by.ifSilent(member);
    return [no("versionUnknown", evidence, unblock, text, member.node)];
  });
  const due = steps.flatMap((step) => "rule" in step ? [] : [step]);
  return steps.find((step) => "rule" in step) ??
    due.map((step) => due.length === 1 && !step.down && !isPatch(step) ? { ...step, last: true } : step);
};

const marksOf: DetailsOf = (facts) => facts?.details ?? {};

const isPatch = ({ from, to }: Upgrade): boolean => {
  const [former, next] = [parseVersion(from), parseVersion(to)];
  return former !== undefined && next !== undefined && minorOf(former) === minorOf(next);
};

/** In the projection of a plan, a member can be healthy before it has ever run: it will run what is installed. */
function runs({ node = "", version }: Member, { nodes }: Observation): string | undefined {
  const facts = nodes[node];
  return version ?? (facts?.view?.linearizable === "yes" ? undefined : facts?.installed);
}

function upgradeOf(
  { called, paths, mayGiveUp, noWayBack, sources, failed, ifFailed }: Upgrades,
  nodes: readonly HostNode[],
  member: Member,
  version: Version,
  { text, minor, fits, to }: Wanted,
  seen: Observation,
  mayGoBack: boolean,
): Upgrade | Refusal {
  const node = nodes.find((n) => n.name === member.node);
  const from = versionText(version);
  const has = member.version === undefined ? `has ${called} ${from} installed` : `runs ${called} ${from}`;
  const refuse = (what: string, evidence: string, unblock: string, about = text): Refusal =>
    no(what, evidence, unblock, about, member.node);
  const down = minorOf(version) > minor || (to !== undefined && below(to, version));
  // The upgrade is not over as long as another member runs that version.
  const half = mayGiveUp === true && seen.members.some((m) => versionsIn([m.version]).some(fits));
  if (down && !(half && mayGoBack)) {
    return refuse(
      "downgrade",
      `${memberText(member)} ${has}, but the config asks for the older version ${text}`,
      `set \`version:\` to "${version[0]}.${version[1]}" or remove it` +
        (half
          ? "; to abandon this upgrade, set `downgrade: true` under policy.upgrade"
          : `: Quorate does not downgrade ${called}`),
    );
  }
  const leads = ([first, last]: readonly [string, string]): boolean => {
    const [earlier, later] = down ? [text, from] : [from, text];
    return `${earlier}.`.startsWith(`${first}.`) && `${later}.`.startsWith(`${last}.`);
  };
  if (minorOf(version) !== minor && !paths.some(leads)) {
    const near = paths.filter(([first]) => `${from}.`.startsWith(`${first}.`));
    const first = near.map(([, to]) => to).findLast((to) => leadsTo(paths, to, text));
    const known = (near.length > 0 ? near : paths).map((path) => `from ${path.join(" to ")}`).join(", ");
    return refuse(
      "path",
      `Quorate cannot upgrade ${called} from ${from} to ${text}. Quorate can upgrade only ${known}, or to a later patch release`,
      first === undefined
        ? `set \`version:\` to another version, or upgrade the service by hand, ${oneAtATime()}`
        : `set \`version:\` to "${first}" first`,
    );
  }
  if (node === undefined) {
    const evidence = `${
      memberText(member)
    } is not on any node in the config, so it cannot be upgraded to ${text}`;
    return refuse("memberElsewhere", evidence, "add its host under `nodes:`");
  }
  if (to === undefined) {
    return refuse(
      "noProgram",
      `${node.name} needs ${called} ${text}, but the config does not say how to install that version`,
      "list the packages of that version in options.archives, or set an install command in options.installCommands",
    );
  }
  const next = versionText(to);
  if (sourceOf(sources, from) === undefined) {
    return refuse(
      "noFormer",
      `${node.name} ${has}, but the config does not say how to reinstall that version. Quorate needs it for a rollback if ${next} does not start`,
      `add ${from} beside ${next} in options.archives or options.installCommands`,
      from,
    );
  }
  const tried = Object.values(seen.nodes).find((f) =>
    (failed === undefined ? marksOf(f).failed : f.settings?.[failed]) === programId(sources, next)
  );
  const step = { member, node, from, to: next, ...(noWayBack === true ? { noWayBack } : {}) };
  return tried === undefined ? down ? { ...step, down } : step : no(
    "failedBefore",
    `${called} ${next} did not work on ${tried.node}, but the previous version works`,
    ifFailed(tried.node),
    next,
    tried.node,
  );
}

/** Whether upgrades lead from this minor version to that version, however many. */
const leadsTo = (paths: Upgrades["paths"], minor: string, to: string): boolean =>
  paths.some(([from, next]) =>
    from === minor && (`${to}.`.startsWith(`${next}.`) || leadsTo(paths, next, to))
  );

const no = (what: string, evidence: string, unblock: string, version: string, node?: string): Refusal => ({
  rule: "S22",
  evidence,
  unblock,
  reason: { kind: "unsupported", what, node, version },
  preconditions: [
    node === undefined ? { kind: "configured", key: "version" } : { kind: "installed", node, version },
  ],
});
