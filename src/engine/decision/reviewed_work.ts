/**
 * The differences between the config and the cluster that a plan's id stands for. They are read from the nodes, and not
 * from the planned changes, so a member that is stopped, wiped or being repaired does not alter them. Pure.
 *
 * @module
 */
import {
  type Member,
  memberOn,
  memberText,
  type Observation,
  voters,
} from "../../model/facts/observation.ts";
import type { Change } from "../../model/runs/change.ts";
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import { type Input, isDesired } from "../../classify/input.ts";
import { namesIn } from "../../playbook/contract/capabilities/configuration.ts";
import { isRejoining } from "../../rules/membership/rejoining.ts";

/** The entries of `ApprovedPlan.work` that the config asks for. `changes` show which members a spare is about to replace. */
export const reviewedWork = (input: Input, changes: readonly Change[]): readonly string[] => [
  ...membershipWork(input, changes),
  ...input.target.desired.flatMap((node) => settingNames(input, node)).map((name) => `set ${name}`),
  ...versionWork(input),
];

function membershipWork(input: Input, changes: readonly Change[]): readonly string[] {
  const { seen, target } = input;
  const isSpare = ({ name }: HostNode): boolean => target.spares?.some((one) => one.name === name) === true;
  // Each state directory has to give the same id.
  const fromNodes = { ...input, memory: { attempts: {} } };
  const isRepaired = (node: HostNode): boolean => isSpare(node) || isRejoining(fromNodes, node.name);
  const getsSpare = ({ id }: Member): boolean =>
    changes.some((one) => one.case === "replace" && one.dead && one.member.id === id && isSpare(one.node));
  const joining = target.desired.filter((node) =>
    memberOn(seen, node.name)?.role !== "voter" && !isRepaired(node)
  );
  const leaving = voters(seen).filter((member) => !isDesired(input, member.node) && !getsSpare(member));
  const rejoining = target.nodes.map(({ name }) => name)
    .filter((name) => !isDesired(input, name) && isRejoining(fromNodes, name));
  return [
    ...joining.map(({ name }) => `join ${name}`),
    ...[...leaving.map(memberText), ...rejoining].map((name) => `remove ${name}`),
  ];
}

/** Such a host has lost the settings and the version of its member, and a repair restores them. */
const isReinstalled = (facts: NodeFacts | undefined): boolean => typeof facts?.latch !== "object";

/** The settings that the config changes on this node. Their values are left out: the digest has them, and they may be secrets. */
export function settingNames({ seen, judge }: Input, node: HostNode): readonly string[] {
  const facts = seen.nodes[node.name];
  const member = memberOn(seen, node.name);
  if (member?.role !== "voter" || !facts?.reached) return [];
  if (member.health !== "healthy" && isReinstalled(facts)) return [];
  const drift = judge.drift(facts, node, member, seen);
  if (drift.repairs || drift.mayStop) return [];
  return [...namesIn(drift), ...drift.peerUrl === undefined ? [] : ["the peer URL"]];
}

/** The voters whose version is known. A member that is down has the version with which it will start. */
export const withVersions = (seen: Observation): readonly Member[] =>
  voters(seen).flatMap((member) => {
    const facts = seen.nodes[member.node ?? ""];
    const version = member.version ?? (isReinstalled(facts) ? undefined : facts?.installed);
    return version === undefined ? [] : { ...member, version };
  });

function versionWork({ seen, judge, target: { version, policy } }: Input): readonly string[] {
  if (version === undefined) return [];
  const known = { ...seen, members: withVersions(seen) };
  const upgrades = judge.upgrades?.(version, known, policy.upgrade?.downgrade === true) ?? [];
  return "rule" in upgrades
    ? []
    : upgrades.map(({ down }) => `${down ? "downgrade" : "upgrade"} to ${version}`);
}
