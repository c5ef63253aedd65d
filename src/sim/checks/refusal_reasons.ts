/**
 * Checks the refusals that remain after the faults have ended. Each must give a true reason that needs an
 * operator, and must not have prevented a change that would have helped.
 *
 * @module
 */
import type { Reason, ReasonKind } from "../../model/problems/reason.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { Host } from "../host.ts";
import { votersOf } from "../peer.ts";
import { DAMAGE_ERROR } from "../world.ts";
import {
  disk,
  hasJustRun,
  hosts,
  isDiverged,
  isEmpty,
  isSound,
  isUnproven,
  listsDiffer,
  lost,
  mark,
  record,
  serves,
  sorted,
  type Truth,
  votes,
} from "./true_state.ts";

/** What is wrong with a refusal, or undefined if it is true. Only its reason is judged, not its text. */
export function untrue(refusal: Refusal, truth: Truth): string | undefined {
  const { rule, reason } = refusal;
  const shown = `${rule} ${JSON.stringify(reason)}`;
  if (reason === undefined || !PERMANENT[rule]?.includes(reason.kind)) {
    return `that is nothing that stays: ${shown}`;
  }
  return isTrue(reason, truth, rule) ? undefined : `that is not so: ${shown}`;
}

/** Whether the member's node still has the mark of a join. */
export function isUnconfirmed(truth: Truth, id: string): boolean {
  const member = record(truth).find((one) => one.id === id);
  const node = member && truth.world.nodeOf(member);
  return truth.world.hosts.get(node?.name ?? "")?.marks.has("witnesses") === true;
}

/** The limits of a plugin that follow from the options alone, so that no host can contradict them. */
const LIMITS: readonly string[] = [
  "container",
  "initScript",
  "options",
  "manifest",
  "portsDiffer",
  "noSuchNode",
  "nameTwice",
];

/** The config forbids a whole kind of change, so an operator has to make it by hand. */
export const isLimit = ({ reason }: Refusal): boolean =>
  reason?.kind === "readOnly" || (reason?.kind === "unsupported" && LIMITS.includes(reason.what));

/** By rule: the reasons that may block a change for good, although hosts and network are healthy. */
const PERMANENT: Readonly<Partial<Record<Refusal["rule"], readonly ReasonKind[]>>> = {
  S1: [
    "latched",
    "holdsData",
    "notThisService",
    "runs",
    "twoBootstraps",
    "otherBootstrap",
    "bootstrapLostData",
    "unreadable",
    "unsupported",
  ],
  S3: [
    "dataMissing",
    "unreadable",
    "wrongData",
    "contradicts",
    "foreignData",
    "memberTwice",
    "twoClusters",
    "twoLeaders",
    "joinerServedAlone",
  ],
  S5: ["notServing"],
  S6: ["serverNeeded", "quorumAtRisk", "restartStopsAll", "listsApart"],
  // The last two reasons mean that a server cannot be stopped yet. The refusal that says why must be reported with them.
  S7: ["marginAtRisk", "stillCounted", "listNotSeen"],
  S8: ["reverted", "triedInVain", "triedJustNow", "joinUnderWay"],
  S9: ["enoughRemoved"],
  S10: ["keepsNobody"],
  S12: ["wrongStep", "unsupported"],
  S13: ["undeclaredEffect"],
  S15: ["unreadable", "holdsData", "dataDamaged", "damageUnproven", "lastCopy"],
  S16: ["wrongStep"],
  S18: ["wrongStep"],
  S19: ["quorumLost"],
  S22: ["unsupported"],
  S23: ["paused", "notAllowed", "deferred", "planDiffers", "readOnly", "upgradePaused"],
  // Members that wait for a quorum during their start answer nothing, for up to `policy.joinTimeout`.
  S24: ["quorumUnknown"],
  S26: ["marginAtRisk", "joinUnderWay"],
  S27: ["diverged"],
  S28: ["pathBlocked"],
  alarm: ["refusesWrites"],
  masked: ["heldByPerson"],
  node: ["unsupported"],
  playbook: ["wrongStep", "stepForbids"],
};

/** Whether a reason is true. */
function isTrue(reason: Reason, truth: Truth, rule: Refusal["rule"]): boolean {
  const at = (node: string): Host | undefined => truth.world.hosts.get(node);
  switch (reason.kind) {
    case "notServing": {
      // A server whose list lacks the leader cannot follow it, and no list is changed while the data is in dispute (S27).
      const peer = at(reason.node)?.peer;
      return peer !== undefined && !serves(truth, peer.id) && listsDiffer(truth) && isDiverged(truth, []);
    }
    case "latched":
      return mark(at(reason.node), "latch", "memberId") === reason.member &&
        mark(at(reason.node), "latch", "clusterId") === reason.cluster && lost(truth);
    case "holdsData": {
      const d = disk(at(reason.node));
      // With a cluster, the data belongs to no member. Without a cluster, the data blocks a bootstrap.
      if (rule === "S15") {
        // Data without a cluster id is reported with the id that it would get.
        return d !== undefined && record(truth).every((member) => member.id !== d.memberId) &&
          (reason.member === undefined ||
            (d.memberId === reason.member && [reason.cluster, ""].includes(d.clusterId)));
      }
      // A package's default that started on a latched node is data like any other.
      const stored = at(reason.node)?.volume.disk;
      const seemsDamaged = stored?.damage !== undefined || at(reason.node)?.lastError === DAMAGE_ERROR;
      const isUnnamed = seemsDamaged && reason.member === undefined;
      return (isUnnamed ||
        (stored !== undefined && stored.memberId === reason.member && stored.clusterId === reason.cluster)) &&
        lost(truth);
    }
    case "notThisService": {
      const members = votersOf(record(truth)).map((member) => truth.world.nodeOf(member)?.name);
      const mine = truth.target.desired.filter((node) => members.includes(node.name)).length;
      return hosts(truth).every((host) => !host.marks.has("latch")) &&
        2 * mine <= truth.target.desired.length;
    }
    case "runs":
      return at(reason.node)?.process === true || at(reason.node)?.returns === true;
    case "twoBootstraps":
      return new Set(hosts(truth).flatMap((host) => mark(host, "intent", "token") ?? [])).size > 1;
    case "otherBootstrap":
      return sorted(reason.wanted) === sorted(truth.target.desired.map((node) => node.name)) &&
        hosts(truth).some((host) => host.marks.has("started")) &&
        hosts(truth).some((host) =>
          sorted((mark(host, "intent", "members") ?? "").split(",")) === sorted(reason.begun)
        );
    case "bootstrapLostData":
      return reason.nodes.length > 0 &&
        reason.nodes.map(at).every((host) =>
          host === undefined || isEmpty(truth, host) || disk(host)?.damage !== undefined
        );
    case "unreadable":
      if (reason.what === "owner") return mark(at(reason.node), "latch", "memberId") === undefined;
      return reason.what === "data" && isUnproven(truth, at(reason.node));
    case "dataMissing":
      return isUnproven(truth, at(reason.node)) &&
        record(truth).some((member) => member.id === reason.member);
    case "wrongData":
      return reason.holds !== undefined && at(reason.node)?.volume.disk?.memberId === reason.holds &&
        reason.holds !== reason.member && record(truth).some((member) => member.id === reason.member);
    case "contradicts": {
      const host = at(reason.node);
      const says = [host?.peer?.id, host?.volume.disk?.memberId, mark(host, "latch", "memberId")];
      const [one, other] = reason.members;
      // A Ceph monitor has the same name in every cluster.
      const clusters = [host?.volume.disk?.clusterId, mark(host, "latch", "clusterId")];
      const isApart = new Set(reason.clusters).size > 1 &&
        reason.clusters.every((id) => clusters.includes(id));
      return (one !== other || isApart) && says.includes(one) && says.includes(other);
    }
    case "foreignData":
      return reason.cluster !== reason.own &&
        [at(reason.node)?.volume.disk?.clusterId, mark(at(reason.node), "latch", "clusterId")]
          .includes(reason.cluster);
    case "memberTwice":
      return reason.nodes.length > 1 && reason.nodes.every((node) => {
        const named = record(truth).find((member) => member.id === reason.member);
        return at(node)?.own.disk?.memberId === reason.member ||
          mark(at(node), "latch", "memberId") === reason.member ||
          (named !== undefined && truth.world.nodeOf(named)?.name === node);
      });
    case "joinerServedAlone":
      return at(reason.node)?.ownCluster !== undefined;
    case "twoLeaders":
      return truth.world.leaders().length > 1;
    case "twoClusters":
      return new Set(truth.world.leaders().map((l) => l.disk.realm)).size > 1;
    case "serverNeeded": {
      if (reason.without !== undefined) {
        return reason.members.filter((id) => id !== reason.without && votes(truth, id)).length <
          reason.needed;
      }
      const up = reason.members.filter((id) => serves(truth, id)).length;
      // A joining member is expected to serve, and a member with diverged data may be stopped first.
      const sound = reason.members.filter((id) => isSound(truth, id)).length;
      return reason.healthy - 1 < reason.needed && sound <= reason.healthy && up >= reason.healthy - 1;
    }
    case "quorumAtRisk": {
      const voters = votersOf(record(truth));
      return voters.length === reason.voters &&
        reason.healthy <= voters.filter((member) => serves(truth, member.id)).length &&
        reason.healthy >= voters.filter((member) => isSound(truth, member.id)).length;
    }
    case "restartStopsAll": {
      const host = at(reason.node);
      const has = host === undefined ? {} : truth.world.cluster.settings(host);
      // A setting that is already in the file takes effect only with the pending restart.
      const due = host?.marks.has("restart") === true;
      const differ = Object.entries(reason.settings).filter(([key, value]) => due || has[key] !== value);
      return differ.length === Object.keys(reason.settings).length &&
        reason.voters <= 2 && votersOf(record(truth)).length === reason.voters;
    }
    case "marginAtRisk":
      return reason.members.length > 0 &&
        reason.members.every((id) => record(truth).some((member) => member.id === id) && !isSound(truth, id));
    case "listsApart": {
      // Some server uses one list of voters while the member list has the other, and each list could elect its own leader.
      // The second list may also have the server that is to join next.
      const [one, other] = reason.lists;
      const recorded = votersOf(record(truth)).map((member) => member.id);
      const majorities = [one, other].map((list) => Math.floor(list.length / 2) + 1);
      return majorities.reduce((a, b) => a + b) <= new Set([...one, ...other]).size &&
        recorded.every((id) => other.includes(id)) && other.length <= recorded.length + 1 &&
        [...truth.world.cluster.peers].some((peer) =>
          sorted(votersOf(peer.electorate).map((member) => member.id)) === sorted(one)
        );
    }
    case "stillCounted":
    case "listNotSeen":
      return listsDiffer(truth);
    case "lastCopy": {
      const voters = votersOf(record(truth));
      return 2 * voters.filter(({ id }) => id !== reason.member && isSound(truth, id)).length <=
        voters.length;
    }
    case "undeclaredEffect":
      // Quorate cannot distinguish the effect of its step from a simultaneous change by an operator.
      return [...truth.world.faults.keys()].some((kind) => kind.startsWith("another hand"));
    case "reverted":
      return truth.world.host(reason.node).edits >= 2;
    case "triedInVain":
      return (truth.failed.get(reason.change) ?? 0) >= reason.tries &&
        reason.tries >= truth.target.policy.repairTries;
    case "triedJustNow":
      return (truth.failed.get(reason.change) ?? 0) >= reason.tries;
    case "joinUnderWay":
      // The join of a sound member is confirmed with its latch, which waits while the servers of a static ensemble use different lists.
      return record(truth).some((member) =>
        member.id === reason.member && (member.role === "learner" || !truth.world.cluster.started(member) ||
          ((!isSound(truth, member.id) || (truth.world.cluster.goesBy !== undefined && listsDiffer(truth))) &&
            isUnconfirmed(truth, member.id)))
      );
    case "keepsNobody":
      return votersOf(record(truth)).every((member) =>
        truth.target.desired.every((node) => node.name !== truth.world.nodeOf(member)?.name)
      );
    case "damageUnproven":
    case "dataDamaged":
      return disk(at(reason.node))?.damage !== undefined || at(reason.node)?.lastError === DAMAGE_ERROR;
    case "stepForbids":
      return truth.world.lacks("rebuild") && hosts(truth).some((host) => disk(host)?.damage !== undefined);
    case "diverged":
      return isDiverged(truth, reason.minority);
    case "pathBlocked":
      return !truth.world.connects(reason.from, reason.to);
    case "quorumLost":
      return lost(truth);
    case "quorumUnknown":
      return truth.world.record() === undefined && reason.nodes.every((node) => hasJustRun(truth, at(node)));
    case "paused":
      return truth.target.policy.paused;
    case "notAllowed":
      return truth.target.policy.allow?.some((kind) => reason.kinds.includes(kind)) === false;
    case "deferred":
      return (truth.target.policy.window ?? truth.target.policy.planId) !== undefined;
    case "planDiffers":
      return truth.target.policy.planId === reason.id;
    case "readOnly":
      return truth.target.policy.readOnly !== undefined;
    case "upgradePaused":
      return truth.target.policy.upgrade?.pause !== undefined &&
        hosts(truth).every((host) =>
          record(truth).every((member) => member.id !== host.peer?.id) ||
          isNewer(reason.version, truth.world.cluster.view(host).version) === (host.name === reason.node)
        );
    case "refusesWrites":
      return hosts(truth).some((host) =>
        host.process && truth.world.cluster.view(host).alarms.includes(reason.alarm)
      );
    case "heldByPerson":
      return at(reason.node)?.unit.enabled === false;
    // The next run continues, and needs no operator.
    case "enoughRemoved":
    // A playbook's own refusal does not depend on the hosts, so no host can contradict it.
    case "wrongStep":
      return true;
    case "unsupported": {
      const host = reason.node === undefined ? undefined : at(reason.node);
      const { cluster } = truth.world;
      // Archives and settings are in the config, so no host can contradict these reasons.
      if (["noProgram", "noFormer", "setting", ...LIMITS].includes(reason.what)) return true;
      // The service can only be adopted, and none exists.
      if (reason.what === "newCluster") return hosts(truth).every((other) => disk(other) === undefined);
      if (reason.what === "failedBefore") {
        return host !== undefined && cluster.details(host).failed?.startsWith(`${reason.version} `) === true;
      }
      if (reason.what === "silentVoter") return !serves(truth, reason.member ?? "");
      if (reason.what === "start") return host?.broken !== undefined;
      if (reason.what === "downgrade") {
        // If a member does not answer, its installed version counts, because it will run that version.
        return host !== undefined &&
          isNewer(cluster.view(host).version ?? cluster.installed(host), reason.version);
      }
      return host === undefined || cluster.unsuited === undefined ||
        cluster.unsuited(host, reason.version) !== undefined;
    }
    default:
      return false;
  }
}

/** Whether `runs` is newer than `wanted`, which may be a minor version without a patch. */
function isNewer(runs: string | undefined, wanted: string | undefined): boolean {
  const [own = [], asked = []] = [runs, wanted].map((v) => v?.split(".").map(Number));
  const at = asked.findIndex((part, i) => part !== own[i]);
  return at >= 0 && (own[at] ?? 0) > (asked[at] ?? 0);
}
