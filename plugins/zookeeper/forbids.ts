/**
 * Refuses changes that the servers' settings do not allow (S22).
 *
 * @module
 */
import {
  advise,
  allObjections,
  type Change,
  type HostNode,
  memberOn,
  type Objection,
  type Observation,
  type Refusal,
} from "quorate";
import { inShell } from "./manual_advice.ts";
import { derive } from "./late_values.ts";
import { staticForbids } from "./static/change_refusals.ts";
import { isStatic, PLAIN, type ZooKeeperOptions } from "./options.ts";
import { ownAddressForbids, wildcardIn } from "./settings/wildcard_address.ts";
import { isTrue } from "./check/member_list.ts";
import { LOCAL, provesNoQuorum } from "./check/read.ts";
import { restartsByHand } from "./restart_advice.ts";
import { weighedForbids } from "./settings/weights.ts";
import { joinSettingsForbid } from "./settings/join_settings.ts";
import { listedTlsPortForbids } from "./settings/listed_tls_port.ts";
import { numbersForbid } from "./settings/numbers.ts";
import { switchedAtOnce } from "./settings/tls_sasl_switch.ts";
import { failedLoginForbids, missingSuperUserForbids } from "./super_user.ts";
import { beforeItsName, isUnnamed } from "./adopt/ensemble_name.ts";
import { limitingSettingsForbid } from "./limiting_settings.ts";
import { standaloneForbids } from "./standalone_mode.ts";
import { fipsModeForbids } from "./upgrade/fips_mode.ts";
import { idsAreWritten, noId, plannedHighestId } from "./server_ids.ts";

/** The refusal for ports that differ between servers. */
export const PORTS = {
  evidence:
    "the ports differ between the servers, but Quorate writes only one set of ports into the lists of servers",
  change: advise({ give: ["all servers", "the same ports, in every list of servers"] }),
} as const;

/** Refuses every change if the ports differ between nodes. */
export function portsForbid(all: readonly ZooKeeperOptions[]): Refusal | undefined {
  return new Set(all.map((o) => `${o.clientPort} ${o.quorumPort} ${o.electionPort}`)).size < 2 ? undefined : {
    rule: "S22",
    evidence: PORTS.evidence,
    unblock: advise(PORTS.change, "alternatively", { set: "policy.readOnly" }),
    reason: { kind: "unsupported", what: "portsDiffer" },
    preconditions: [{ kind: "changedByHand", what: "portsDiffer" }],
  };
}

/** Why the servers' settings forbid this change, or undefined. */
export function zookeeperForbids(
  options: ZooKeeperOptions,
  nodes: readonly HostNode[],
  change: Change,
  seen: Observation,
): Objection | undefined {
  if (options.initScript && ["bootstrap", "upgrade", "downgrade"].includes(change.case)) {
    return {
      rule: "S22",
      evidence: `Quorate does not ${
        change.case === "bootstrap" ? "form an ensemble" : "change the version of a server"
      } that an init script starts`,
      unblock: advise(
        {
          to: "replace the init script with a systemd unit",
          manual: ["zookeeper.md", "Debian's zookeeperd"],
        },
        "and",
        {
          removeKey: "options.initScript",
        },
      ),
      reason: { kind: "unsupported", what: "initScript" },
      preconditions: [{ kind: "changedByHand", what: "initScript" }],
    };
  }
  const writesSettings = change.case === "bootstrap" || change.case === "repairConfig" || joins(change);
  return allObjections([
    ...writesSettings
      ? [numbersForbid(options, installedVersions(change, seen)), ...unwritable(options)]
      : [],
    serversForbid(options, nodes, change, seen),
  ]);
}

/** The versions that will read the settings: those of the members, and of the nodes that the change starts. */
function installedVersions(change: Change, seen: Observation): readonly string[] {
  const names = seen.members.flatMap(({ node }) => node ?? []);
  if (change.case === "bootstrap") names.push(...change.nodes.map(({ name }) => name));
  if (joins(change)) names.push(change.node.name);
  return names.flatMap((name) => seen.nodes[name]?.installed ?? []);
}

const unwritable = ({ settings }: ZooKeeperOptions): readonly Refusal[] =>
  Object.entries(settings).filter(([, value]) => !PLAIN.test(value)).map(([key]) => ({
    rule: "S22",
    evidence: `options.settings.${key} has a value with spaces, quotes or other characters ` +
      "that Quorate cannot write into zoo.cfg",
    unblock: advise({ unset: ["that key", "options.settings"] }, "and", { set: "it in zoo.cfg by hand" }),
    reason: { kind: "unsupported", what: "settingNotPlain", setting: key },
    preconditions: [{ kind: "configured", key: `options.settings.${key}` }],
  }));

/** Without a proven quorum, a login and a name of the ensemble, the later rules have no facts to judge. */
function serversForbid(
  options: ZooKeeperOptions,
  nodes: readonly HostNode[],
  change: Change,
  seen: Observation,
): Objection | undefined {
  const withLocalSessions = Object.values(seen.nodes).find((f) => provesNoQuorum(f.settings, options));
  if (withLocalSessions !== undefined && change.case !== "restart" && change.case !== "repairCrashed") {
    return {
      rule: "S22",
      evidence: `${withLocalSessions.node} has localSessionsEnabled: ${LOCAL.evidence}`,
      unblock: LOCAL.change,
      reason: { kind: "unsupported", what: "localSessions", node: withLocalSessions.node },
      preconditions: [{
        kind: "hostSetting",
        node: withLocalSessions.node,
        setting: "localSessionsEnabled",
        value: null,
      }],
    };
  }
  const loginRefusal = goesThroughServers(options, change, seen)
    ? failedLoginForbids(change, seen)
    : undefined;
  if (loginRefusal !== undefined) return loginRefusal;
  const nameRefusal = plannedHighestId(options, seen) === undefined
    ? beforeItsName(change, seen, options)
    : undefined;
  // Advice for a manual restart needs no ensemble name, but the restart must keep the quorum. So report both
  // objections.
  if (nameRefusal !== undefined) return allObjections([nameRefusal, weighedForbids(change, seen)]);
  const unsupported = allObjections([
    change.case === "repairConfig" && !change.latchOnly ? switchedAtOnce(change, seen) : undefined,
    weighedForbids(change, seen),
    listedTlsPortForbids(options, change, seen),
    joinSettingsForbid(options, nodes, change, seen),
    ownAddressForbids(options, nodes, change, seen),
    limitingSettingsForbid(options, change, seen),
    standaloneForbids(options, change, seen),
    fipsModeForbids(options, nodes, change, seen),
  ]);
  if (unsupported !== undefined) return unsupported;
  if (change.case === "repairConfig" && change.peerUrl !== undefined) {
    const { id, peerUrls } = change.member;
    return {
      rule: "S22",
      evidence: `server ${id} runs on ${change.node.name}, but the list of servers gives it the address ${
        peerUrls.join(", ")
      }`,
      unblock: advise(
        {
          if: "the other servers hold the quorum without this server",
          do: inShell(`reconfig -remove ${id}`),
        },
        ".",
        {
          note:
            `the next apply retires the data on ${change.node.name}, and that node joins again with a new id`,
        },
      ),
      reason: { kind: "unsupported", what: "otherAddress", node: change.node.name, member: id },
      preconditions: [{ kind: "changedByHand", what: "otherAddress", node: change.node.name }],
    };
  }
  if (!joins(change) && change.case !== "remove") {
    return isStatic(options) ? staticForbids(options, nodes, change, seen) : undefined;
  }
  // A recorded server already has an id.
  const needsId = joins(change) && memberOn(seen, change.node.name) === undefined;
  if (needsId && seen.state === "held" && derive("nextId", seen, options, nodes) === undefined) {
    return noId(options, seen);
  }
  // Each change of a static ensemble writes its list after the highest id, which an interrupted bootstrap may not
  // have recorded.
  const knowsIds = idsAreWritten(seen) || plannedHighestId(options, seen) !== undefined;
  if (isStatic(options) && seen.state === "held" && !knowsIds) return noId(options, seen);
  if (isStatic(options)) return staticForbids(options, nodes, change, seen);
  const joinRefusal = change.case === "replace" ? behindAnotherJoin(change.node, seen) : undefined;
  return joinRefusal ?? reconfigDisabled(seen) ?? missingSuperUserForbids(options, change, seen);
}

function reconfigDisabled(seen: Observation): Refusal | undefined {
  const withoutReconfig = seen.members.find((member) => {
    const settings = member.node === undefined ? undefined : seen.nodes[member.node]?.settings;
    // A server that a plan only expects has no id yet, and no zoo.cfg.
    return member.health === "healthy" && /^\d+$/.test(member.id) && settings !== undefined &&
      !isTrue(settings.reconfigEnabled);
  });
  const useStatic = advise(
    { set: "membership: static" },
    "and",
    { note: "Quorate changes the list in each zoo.cfg" },
  );
  if (withoutReconfig === undefined) return undefined;
  return {
    rule: "S22",
    evidence:
      `${withoutReconfig.node} runs without reconfigEnabled=true, so the members of this ensemble cannot be changed while it runs`,
    unblock: useStatic,
    ...wildcardIn(seen) === undefined && {
      unblock: advise(
        useStatic,
        "alternatively",
        {
          set: "reconfigEnabled=true and standaloneEnabled=false",
          in: "each zoo.cfg",
          which: "needs a restart",
        },
      ),
      effect: restartsByHand(useStatic),
    },
    remedies: [{ do: "set", key: "options.membership", value: "static" }],
    reason: { kind: "unsupported", what: "reconfigDisabled", node: withoutReconfig.node },
  };
}

/**
 * S8: a replacement registers the new server first, even if the old server is dead. So it cannot begin while
 * another server joins.
 */
function behindAnotherJoin({ name }: HostNode, seen: Observation): Refusal | undefined {
  const other = seen.members.find((m) => m.role === "learner" && m.node !== name);
  return other && {
    rule: "S8",
    evidence: `${name} has to wait: ${other.node ?? `server ${other.id}`} has joined and is not a voter yet`,
    unblock: advise({ nothing: "a later run promotes or removes the server that has joined" }),
    reason: { kind: "joinUnderWay", member: other.id, node: name },
    actionable: false,
  };
}

/** Whether the change edits the member list or `/quorate`, which is done through any healthy server. */
const goesThroughServers = (options: ZooKeeperOptions, change: Change, seen: Observation): boolean =>
  joins(change) || change.case === "remove" ||
  (change.case === "repairConfig" && (isStatic(options) || isUnnamed(seen)));

const joins = (change: Change): change is Extract<Change, { readonly case: "add" | "replace" }> =>
  change.case === "add" || change.case === "replace";
