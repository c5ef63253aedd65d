/**
 * Why an upgrade or a downgrade of etcd cannot begin (S22).
 *
 * @module
 */
import {
  type AdviceStep,
  advise,
  afterFailedUpgrade,
  type HostNode,
  type Member,
  memberText,
  minorOf,
  type Observation,
  quote,
  type Refusal,
  type Remedy,
  renderCommand,
  sh,
  type Version,
  versionText,
} from "quorate";
import type { EtcdOptions } from "../options.ts";
import { endpoints, etcdctl } from "../etcdctl.ts";
import { detailsOf } from "../details.ts";
import {
  minorText,
  rangeText,
  type UpgradeStage,
  type VersionRange,
  type WantedVersion,
} from "./next_version.ts";
import { ETCD_3_5 } from "../versions/minors.ts";

export interface RunningMember {
  readonly member: Member;
  readonly version: Version;
}

export const noSuchVersion = (version: string): Refusal => ({
  rule: "S22",
  evidence: `the config asks for etcd ${version}, which does not exist`,
  unblock: advise({ set: "`version:` to a version such as 3.6.17" }),
  reason: { kind: "unsupported", what: "version", version },
  preconditions: [{ kind: "configured", key: "version" }],
});

/** Refuses a downgrade without an explicit permission, because the config may just be outdated. */
export function downgradeForbids(
  { member, version }: RunningMember,
  { text, minor }: WantedVersion,
  isPermitted: boolean,
): Refusal | undefined {
  const isPossible = minor >= ETCD_3_5;
  if (isPermitted && isPossible) return undefined;
  const running = versionText(version);
  const runningMinor = minorText(minorOf(version));
  const alternative: AdviceStep = isPossible
    ? { to: "allow the downgrade", set: "`downgrade: true` under policy.upgrade" }
    : { unset: ["`version:`", "the config, because etcd cannot be downgraded to 3.4"] };
  const keepVersion: Remedy = { do: "set", key: "version", value: runningMinor };
  const permit: Remedy = { do: "set", key: "policy.upgrade.downgrade", value: true };
  return {
    rule: "S22",
    evidence: `${memberText(member)} runs etcd ${running}, but the config asks for the older version ${text}`,
    unblock: advise({ set: `\`version:\` to "${runningMinor}"` }, "or", alternative),
    reason: { kind: "unsupported", what: "downgrade", node: member.node, version: text },
    remedies: isPossible ? [keepVersion, permit] : [keepVersion],
  };
}

export const downgradeUnfinished = (
  to: string,
  { text }: WantedVersion,
  cancel: ReturnType<typeof cancellation>,
): Refusal => ({
  rule: "S22",
  evidence: `the downgrade of the cluster to etcd ${to} has begun, but the config asks for ${text}`,
  unblock: advise({ shell: cancel.command, on: cancel.node }),
  reason: { kind: "unsupported", what: "downgradeUnderWay", version: text },
  remedies: [cancel],
});

export const versionUnknown = (member: Member): Refusal => ({
  rule: "S22",
  evidence: `${memberText(member)} does not report its version of etcd`,
  unblock: advise({ findCause: member.node ?? "NODE" }),
  reason: { kind: "unsupported", what: "versionUnknown", node: member.node },
  preconditions: [{ kind: "serviceWorks", node: member.node, member: member.id }],
});

export const notInConfig = (member: Member, { text }: WantedVersion): Refusal => ({
  rule: "S22",
  evidence: `${memberText(member)} is not on any node in the config, so it cannot be upgraded to ${text}`,
  unblock: advise({ listHost: "its host" }),
  reason: { kind: "unsupported", what: "memberElsewhere", member: member.id },
  preconditions: [{ kind: "configured", key: "nodes" }],
});

export const nextVersionMissing = (
  { name }: HostNode,
  stage: UpgradeStage,
  installed: string | undefined,
): Refusal => ({
  rule: "S22",
  evidence: `${name} has etcd ${installed ?? "of an unknown version"} installed, but needs ${
    rangeText(stage)
  } next`,
  unblock: advise(
    { add: [`an archive of ${rangeText(stage)}`, "options.archives"] },
    "or",
    { install: `that version on ${name} without a restart of etcd` },
  ),
  reason: { kind: "unsupported", what: "noProgram", node: name, version: rangeText(stage) },
  preconditions: [{ kind: "installed", node: name, version: rangeText(stage) }],
});

export const failedBefore = (node: string, version: string, { binary }: EtcdOptions): Refusal => ({
  rule: "S22",
  evidence:
    `etcd ${version} did not work on ${node}: the member became healthy only after a rollback to the previous binary`,
  unblock: afterFailedUpgrade(`${binary}.quorate-failed`, node),
  reason: { kind: "unsupported", what: "failedBefore", node, version },
  remedies: [{ do: "run", node, command: `rm ${quote(`${binary}.quorate-failed`)}` }],
});

export const formerVersionMissing = ({ name }: HostNode, from: string, to: string): Refusal => ({
  rule: "S22",
  evidence:
    `${name} runs etcd ${from}, but the config does not say how to reinstall that version. Quorate needs it for a rollback if ${to} does not start`,
  unblock: advise({ add: [from, `options.archives or options.installCommands, beside ${to}`] }),
  reason: { kind: "unsupported", what: "noFormer", node: name, version: from },
  preconditions: [{ kind: "configured", key: "options.archives" }],
});

export const laterVersionMissing = (
  { name }: HostNode,
  missing: VersionRange,
  { text }: WantedVersion,
  { down }: UpgradeStage,
): Refusal => ({
  rule: "S22",
  evidence: `${down ? "a downgrade" : "an upgrade"} to etcd ${text} also needs ${
    rangeText(missing)
  }, which is missing from options.archives`,
  unblock: advise(
    { add: ["an archive of that version", "options.archives"] },
    "or",
    { set: `\`version:\` to ${down ? "a later" : "an earlier"} version first` },
  ),
  reason: { kind: "unsupported", what: "noProgram", node: name, version: rangeText(missing) },
  preconditions: [{ kind: "configured", key: "options.archives" }],
});

/** The command that cancels a downgrade, on a node that reports it. */
export function cancellation(
  options: EtcdOptions,
  nodes: readonly HostNode[],
  seen: Observation,
): Extract<Remedy, { do: "run" }> {
  const reporting = nodes.find((node) => detailsOf(seen.nodes[node.name]).downgrade !== undefined);
  const command = sh`${etcdctl(options, endpoints({ seen, nodes, options }))} downgrade cancel`;
  return { do: "run", node: reporting?.name ?? "", command: renderCommand(command, () => "") };
}
