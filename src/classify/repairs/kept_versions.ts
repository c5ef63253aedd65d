/**
 * While an upgrade is paused, a repair gives each member the version that it had. A reinstalled host or a spare may have
 * another one, which would end the canary, or add a second one.
 *
 * The installation is a change of its own. It touches only a node without a running member, so it cannot cost a vote,
 * and the rules judge the join afterwards with the version that is then installed. It is tried once, because a voter
 * with the wrong version is better than a missing one.
 *
 * The exceptions are a version that the cluster would reject, one without a source in the config or whose
 * installation has failed, and a later Ceph release on the host, which its OSDs may already need. The versions are
 * recorded in the state directory; without that record, a reinstalled host keeps what it has.
 *
 * @module
 */
import type { Change } from "../../model/runs/change.ts";
import { tryKey } from "../../model/runs/change_key.ts";
import type { Memory, Observation, Target } from "../../model/facts/observation.ts";
import { compareVersions, versionsIn, versionText } from "../../playbook/formats/version.ts";
import { isPlannedWork } from "../../rules/policy/planned_work.ts";
import { due, type Finding, type Input, isChangeOf } from "../input.ts";
import { policyObjections } from "../objections.ts";
import { memberOrNone, requestedTask } from "../upkeep/requests.ts";

type Join = Extract<Change, { readonly case: "add" | "replace" | "repairWiped" }>;

const mayBePaused = ({ version, policy }: Target): boolean =>
  version !== undefined && policy.upgrade?.pause !== undefined;

/** Records the version of each healthy member, while the config can pause an upgrade. Returns the same object if nothing changed. */
export function withMemberVersions(memory: Memory, seen: Observation, target: Target): Memory {
  const { versions: before, ...rest } = memory;
  if (!mayBePaused(target)) return before === undefined ? memory : rest;
  if (seen.state !== "held") return memory;
  // A desired node keeps its entry between its removal and its join.
  const nodes = [
    ...seen.members.flatMap(({ node }) => node ?? []),
    ...target.desired.map(({ name }) => name),
  ];
  const versions = Object.fromEntries(
    nodes.toSorted().flatMap((node) => {
      const healthy = seen.members.find((member) => member.node === node && member.health === "healthy");
      const version = healthy?.version ?? before?.[node];
      return version === undefined ? [] : [[node, version]];
    }),
  );
  return JSON.stringify(versions) === JSON.stringify(before) ? memory : { ...rest, versions };
}

/** Puts the installation of the right version before each join that repairs a member. */
export const withKeptVersions = (input: Input, findings: readonly Finding[]): readonly Finding[] =>
  mayBePaused(input.target)
    ? findings.flatMap((finding) =>
      isChangeOf(finding, "add", "replace", "repairWiped")
        ? joinWithVersion(input, finding.change)
        : [finding]
    )
    : findings;

function joinWithVersion(input: Input, join: Join): readonly Finding[] {
  const { seen, memory, judge: { joinerVersion } } = input;
  const { node } = join;
  const facts = seen.nodes[node.name];
  const formerNode = join.case === "replace" ? join.member.node : node.name;
  const recorded = memory.versions?.[formerNode ?? ""];
  // A host that has only lost its data still has the member's binary.
  const had = recorded ?? (join.case === "repairWiped" ? facts?.installed : undefined);
  const others = seen.members.filter((member) => member.node !== formerNode && member.node !== node.name)
    .flatMap((member) => member.version ?? memory.versions?.[member.node ?? ""] ?? []);
  const isMixed = others.some((version) => version !== had);
  if (joinerVersion === undefined || had === undefined || !isMixed || isPlannedWork(input, join)) {
    return [due(join)];
  }

  const newest = versionsIn(others).toSorted(compareVersions).map(versionText).at(-1) ?? had;
  const isRejected = joinerVersion.isRejected?.(had, others, join) === true;
  const version = isRejected ? newest : had;
  const rejection = `the cluster would reject ${had} now, so ${node.name} gets ${version}`;
  const noted = (versionNote: string): Finding => due({ ...join, versionNote });
  const plainJoin = isRejected ? noted(rejection) : due(join);
  if (facts?.installed === version) return [plainJoin];

  const why = `${formerNode} is down, and ${isRejected ? rejection : `it ran ${had} in the paused upgrade`}`;
  const install = requestedTask("install", memberOrNone(seen, node), node, why, { do: "install", version });
  const isInUse = facts?.process !== "no" && facts?.data.state !== "pristine";
  // The repair matters more than the version, so a failed installation is not tried again.
  const isPossible = !isInUse && !(tryKey(install) in memory.attempts) &&
    joinerVersion.install(node, version, seen).length > 0;
  if (!isPossible) {
    return [isRejected ? plainJoin : noted(`${had}, which ${formerNode} ran, cannot be installed first`)];
  }
  return policyObjections(input, join).length > 0 ? [plainJoin] : [due(install), plainJoin];
}
