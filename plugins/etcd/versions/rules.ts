/**
 * The rules of etcd's versions, as data (S22). They are checked before each start of etcd on a node: when a
 * member joins, restarts for its settings, or starts after a crash. Its binary may have been replaced
 * meanwhile, and then the start is an upgrade.
 *
 * An unknown version forbids nothing here. A new member that cannot start stays a learner and is evicted,
 * which does not affect the quorum.
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  below,
  type Change,
  type HostNode,
  minorOf,
  type NodeFacts,
  type Observation,
  parseVersion,
  type Refusal,
  type SnapshotSight,
  type Version,
  versionsIn,
  versionText,
} from "quorate";
import { etcdFaults } from "./advisories.ts";
import { silentVoterForbids } from "./unhealthy_cluster.ts";
import { detailsOf } from "../details.ts";

/** A start of etcd on a node, beside members that run. */
interface Start {
  /**
   * `join` is the member's first start. `restart` applies to a running member, and `start` to a stopped
   * member.
   */
  readonly how: "join" | "restart" | "start";
  /** The version that starts. */
  readonly next: Version;
  /** The versions of all running members, including one that restarts. */
  readonly running: readonly Version[];
  /** The target of an enabled downgrade. */
  readonly downgrade: Version | undefined;
  /** Whether the members are known to require passwords. */
  readonly passwords: boolean;
}

/** A rule that forbids a combination of versions, or an action with a certain version. */
interface VersionRule {
  /** A stable identifier for JSON output. */
  readonly code: string;
  readonly when: (start: Start) => boolean;
  readonly rule: string;
  readonly why: string;
  readonly unblock: (node: string) => AdviceText;
  readonly source: string;
}

/**
 * The patch release that all members need before the first member is upgraded to a minor version. Source:
 * etcd's upgrade guides of 3.6 and 3.7.
 */
export const patchBefore: Readonly<Record<number, Version>> = { 306: [3, 5, 32], 307: [3, 6, 11] };

/** Whether this is the first start of a newer minor version in the cluster. */
const upgradesTo = ({ next, running }: Start, minor: number): boolean =>
  minorOf(next) === minor && running.length > 0 && running.every((v) => minorOf(v) < minor);

export const versionRules: readonly VersionRule[] = [
  {
    code: "learners",
    when: ({ how, next, running }) => how === "join" && [...running, next].some((v) => below(v, [3, 4, 0])),
    rule: "learners need etcd 3.4 on every member",
    why: "without learners, a new member raises the quorum size before it has any data",
    unblock: () => advise({ upgrade: "the members to 3.4 or later first, one at a time" }),
    source: "https://etcd.io/docs/v3.4/learning/design-learner/",
  },
  {
    code: "oneMinorApart",
    when: ({ next, running }) => running.some((v) => Math.abs(minorOf(v) - minorOf(next)) > 1),
    rule: "minor versions in a cluster must not differ by more than one",
    why: "etcd upgrades and downgrades one minor version at a time",
    unblock: (on) => advise({ install: "the members' version of etcd", on }),
    source: "https://etcd.io/docs/v3.6/upgrades/upgrading-etcd/",
  },
  {
    code: "notOlder",
    // A stopped member may always start, because in an upgrade it may be the last member with the old
    // version. If it cannot run, etcd reports that.
    when: ({ how, next, running, downgrade }) =>
      how !== "start" && running.length > 0 && running.every((v) => minorOf(v) > minorOf(next)) &&
      (downgrade === undefined || minorOf(next) < minorOf(downgrade)),
    rule: "a member's version must not be older than the cluster version",
    why: "etcd refuses to start if its version is older than the version that the cluster has agreed on",
    unblock: (on) => advise({ install: "the members' version of etcd", on }),
    source: "https://etcd.io/docs/v3.6/upgrades/upgrading-etcd/",
  },
  {
    code: "passwords",
    when: ({ next, running, passwords }) =>
      passwords && minorOf(next) === 305 && running.some((v) => minorOf(v) === 304),
    rule: "etcd 3.4 and 3.5 must not be mixed while authentication is on",
    why: "these versions store changes to user accounts differently, so the members' data would diverge",
    unblock: (on) =>
      advise(
        { install: "etcd 3.4", on },
        ".",
        { note: "the upgrade needs a stop of all members, or authentication turned off until it is done" },
      ),
    source: "https://etcd.io/docs/v3.7/upgrades/upgrade_3_5/",
  },
  {
    code: "memberStore",
    when: ({ next, running }) => minorOf(next) >= 306 && running.some((v) => below(v, [3, 5, 26])),
    rule: "etcd 3.6 requires 3.5.26 first",
    why:
      "etcd 3.6 reads the member list from the v3 store, but older versions leave removed members in that store",
    unblock: (on) =>
      advise(
        { upgrade: "the members to 3.5.32 or later first, one at a time" },
        "or",
        { install: "3.5", on },
      ),
    source: "https://etcd.io/blog/2025/zombie_members_upgrade/",
  },
  {
    code: "beforeUpgrade",
    when: (start) =>
      start.how !== "start" &&
      Object.entries(patchBefore).some(([minor, patch]) =>
        upgradesTo(start, Number(minor)) && start.running.some((v) => below(v, patch))
      ),
    rule: "etcd 3.6 requires 3.5.32 first, and 3.7 requires 3.6.11 first",
    why: "older patch releases do not prepare the data for the next minor version",
    unblock: (on) =>
      advise(
        { upgrade: "the members to the newest patch release of their minor version first, one at a time" },
        "alternatively",
        { install: "that patch release", on },
      ),
    source: "https://etcd.io/docs/v3.7/upgrades/upgrade_3_7/",
  },
  {
    code: "removedLearnerPanic",
    when: ({ how, next }) => how === "restart" && minorOf(next) === 306 && below(next, [3, 6, 4]),
    rule: "members on etcd 3.6.0 through 3.6.3 must not be restarted",
    why: "these versions fail to restart after the removal of a member that joined as a learner",
    unblock: (on) => advise({ install: "etcd 3.6.4 or later", on }),
    source: "https://github.com/etcd-io/etcd/issues/20340",
  },
  {
    code: "oldEntries",
    when: ({ how, next, running }) =>
      how !== "start" && minorOf(next) === 307 && below(next, [3, 7, 4]) &&
      running.some((v) => minorOf(v) < 307),
    rule: "etcd 3.7.0 through 3.7.3 must not be the target of an upgrade",
    why: "these versions may fail to start if the write-ahead log still holds entries from etcd 3.5",
    unblock: (on) => advise({ install: "etcd 3.7.4 or later", on }),
    source: "https://github.com/etcd-io/etcd/blob/main/CHANGELOG/CHANGELOG-3.7.md",
  },
];

/** The one node on which a change starts etcd, and how. */
export function startOf(change: Change): { readonly node: HostNode; readonly how: Start["how"] } | undefined {
  switch (change.case) {
    case "add":
    case "replace":
    case "repairWiped":
      return { node: change.node, how: "join" };
    case "repairConfig":
      return change.latchOnly ? undefined : { node: change.node, how: "restart" };
    case "upgrade":
    case "downgrade":
      return { node: change.node, how: "restart" };
    case "repairCrashed":
      return { node: change.node, how: "start" };
    default:
      return undefined;
  }
}

const changesMembers = (change: Change): boolean =>
  change.case === "add" || change.case === "remove" || change.case === "replace" ||
  change.case === "repairWiped";

/** Why the installed and running versions forbid this change, or undefined. */
export function etcdForbids(change: Change, seen: Observation): Refusal | undefined {
  return learnerForbidsUpdate(change, seen) ?? versionMixForbids(change, seen) ??
    knownFaultForbids(change, seen) ??
    silentVoterForbids(change, seen);
}

const running = (seen: Observation): readonly Version[] => versionsIn(seen.members.map((m) => m.version));

/** The first versions in which a member update keeps a learner a learner; 3.7 always does. */
const KEEPS_LEARNERS: Readonly<Record<number, Version>> = { 305: [3, 5, 31], 306: [3, 6, 12] };

function learnerForbidsUpdate(change: Change, seen: Observation): Refusal | undefined {
  const learner = seen.members.find((m) => m.role === "learner");
  if (change.case !== "repairConfig" || change.peerUrl === undefined || learner === undefined) {
    return undefined;
  }
  const allKeepLearners = seen.members.every((member) => {
    const version = parseVersion(member.version);
    if (version === undefined) return false;
    return minorOf(version) >= 307 || !below(version, KEEPS_LEARNERS[minorOf(version)] ?? [3, 7, 0]);
  });
  return allKeepLearners ? undefined : {
    rule: "S22",
    evidence: `${learner.id} is a learner, and a member update makes etcd forget that ` +
      "(https://github.com/etcd-io/etcd/issues/21694)",
    unblock: advise({ nothing: "the peer URL is updated once the learner is promoted or removed" }),
    reason: { kind: "unsupported", what: "peerUrlOfLearner", member: learner.id },
    actionable: false,
  };
}

/** Refuses a change with a version whose known fault would make it harmful. */
function knownFaultForbids(change: Change, seen: Observation): Refusal | undefined {
  const upgrades = change.case === "upgrade" || change.case === "downgrade";
  if (!changesMembers(change) && !upgrades) return undefined;
  const start = startOf(change);
  const next = versionsIn([start === undefined ? undefined : seen.nodes[start.node.name]?.installed]);
  for (const version of upgrades ? next : [...running(seen), ...next]) {
    const fault = etcdFaults.of(version).find((a) => a.how === "refused");
    if (fault === undefined) continue;
    const fixed = etcdFaults.mendedIn(version, [fault]);
    // `includes` compares by identity. If a member has the same version, that object is found first, and the
    // new node is not blamed.
    const joining = !upgrades && next.includes(version) ? start?.node : undefined;
    return {
      rule: "S22",
      evidence: `etcd ${versionText(version)} ${fault.what} (${fault.source})`,
      unblock: advise({
        upgrade: `etcd to ${
          fixed === undefined ? "a later version" : `${versionText(fixed)} or later`
        } before members change: on nodes that join, and on one member at a time (\`version:\` in the config does that)`,
      }),
      reason: { kind: "unsupported", what: fault.code, ...(joining && { node: joining.name }) },
      preconditions: [{ kind: "installed", node: joining?.name, version: fixed && versionText(fixed) }],
    };
  }
  return undefined;
}

/** Refuses a start that breaks one of `versionRules`. */
function versionMixForbids(change: Change, seen: Observation): Refusal | undefined {
  const starts = startOf(change);
  const facts = starts === undefined ? undefined : seen.nodes[starts.node.name];
  const next = parseVersion(facts?.installed);
  if (starts === undefined || next === undefined) return undefined;
  const { node, how } = starts;
  const downgrade = change.case === "downgrade" ? next : parseVersion(
    Object.values(seen.nodes).map((f) => detailsOf(f).downgrade).find((to) => to !== undefined),
  );
  const passwords = Object.values(seen.nodes).some((f) => detailsOf(f).passwords !== undefined);
  // The restart of the last member with 3.4 ends the mix. A member of unknown version may have 3.4 too.
  const others = seen.members.filter((m) => m.node !== node.name).map((m) => parseVersion(m.version));
  const endsMix = how === "restart" && (others.length > 0 || seen.state === "held") &&
    others.every((v) => v !== undefined && minorOf(v) === 305);
  const broken = versionRules.find((rule) =>
    !(endsMix && rule.code === "passwords") &&
    rule.when({ how, next, running: running(seen), downgrade, passwords })
  );
  if (broken === undefined) return undefined;
  const versions = [...new Set(seen.members.flatMap((m) => m.version ?? []))].sort().join(", ");
  const subject = how === "join" ? "the node that joins" : `the binary that starts on ${node.name}`;
  return {
    rule: "S22",
    evidence: `${broken.rule}. The members run ${versions || "an unknown version"}, and ` +
      `${subject} has version ${facts?.installed}. The reason for this rule: ${broken.why} (${broken.source})`,
    unblock: broken.unblock(node.name),
    reason: { kind: "unsupported", what: broken.code, node: node.name },
    preconditions: [{ kind: "installed", node: node.name }],
  };
}

/** Refuses a snapshot of a newer minor version, because an older etcd exits when it reads that. */
export function cannotRestore(
  { version }: SnapshotSight,
  { node, installed }: NodeFacts,
): Refusal | undefined {
  const ofSnapshot = parseVersion(version);
  const onNode = parseVersion(installed);
  if (ofSnapshot === undefined || onNode === undefined || minorOf(ofSnapshot) <= minorOf(onNode)) {
    return undefined;
  }
  return {
    rule: "S22",
    evidence: `the snapshot is from etcd ${version}, and ${node} has the older ${installed}`,
    unblock: advise(
      { install: `etcd ${ofSnapshot[0]}.${ofSnapshot[1]}`, on: "the nodes" },
      "or",
      { choose: "an older snapshot (see quorate snapshots)" },
    ),
    reason: { kind: "unsupported", what: "snapshotNewer", node },
    preconditions: [{ kind: "installed", version: `${ofSnapshot[0]}.${ofSnapshot[1]}` }],
  };
}
