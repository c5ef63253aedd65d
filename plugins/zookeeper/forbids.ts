/**
 * What ZooKeeper's own settings do not allow (S22).
 *
 * @module
 */
import {
  type Change,
  type HostNode,
  type Member,
  memberOn,
  type Objection,
  type Observation,
  type Refusal,
  voters,
} from "quorate";
import { giveRights, inShell } from "./manual_advice.ts";
import { derive } from "./late_values.ts";
import { bySasl, cutOff, unseenVoter } from "./settings/quorum_tls.ts";
import { staticForbids } from "./static/forbids.ts";
import { isStatic, type ZooKeeperOptions } from "./options.ts";
import { ownAddressForbids, wildcardIn } from "./settings/wildcard_address.ts";
import { isTrue } from "./check/member_list.ts";
import { LOCAL, sessionsAreLocal } from "./check/read.ts";
import { votersIn, withRestarts } from "./restart_advice.ts";
import { weighedForbids } from "./settings/weights.ts";
import { detailsOf } from "./details.ts";

/** What zoo.cfg takes as it is. */
export const PLAIN = /^[A-Za-z0-9_./:=,@%+*-]*$/;

/** Why this change must not be made with the settings that are there, or undefined. */
export function zookeeperForbids(
  o: ZooKeeperOptions,
  nodes: readonly HostNode[],
  change: Change,
  seen: Observation,
): Objection | undefined {
  const odd = Object.entries(o.settings).find(([, value]) => !PLAIN.test(value));
  if (odd !== undefined && (change.case === "bootstrap" || change.case === "repairConfig" || joins(change))) {
    return {
      rule: "S22",
      evidence: `options.settings.${odd[0]} has a value with blanks, quotes or other characters ` +
        "that Quorate cannot write into zoo.cfg",
      unblock: "remove that key from options.settings, and set it in zoo.cfg by hand",
      reason: { kind: "unsupported", what: "settingNotPlain", setting: odd[0] },
    };
  }
  const local = Object.values(seen.nodes).find((f) => sessionsAreLocal(f.settings));
  if (local !== undefined && change.case !== "restart" && change.case !== "repairCrashed") {
    return {
      rule: "S22",
      evidence: `${local.node} has localSessionsEnabled: ${LOCAL.evidence}`,
      unblock: withRestarts(LOCAL.change, votersIn(seen)),
      reason: { kind: "unsupported", what: "localSessions", node: local.node },
    };
  }
  const unheard = goesThroughServers(o, change, seen) ? loggedOut(change, seen) : undefined;
  if (unheard !== undefined) return unheard;
  const early = beforeItsName(change, seen);
  if (early !== undefined) return early;
  const talks = change.case === "repairConfig" && !change.latchOnly
    ? switchedAtOnce(change, seen)
    : undefined;
  if (talks !== undefined) return talks;
  const weighed = weighedForbids(change, seen) ?? ownAddressForbids(o, nodes, change, seen);
  if (weighed !== undefined) return weighed;
  if (change.case === "repairConfig" && change.peerUrl !== undefined) {
    const { id, peerUrls } = change.member;
    return {
      rule: "S22",
      evidence: `server ${id} runs on ${change.node.name}, but the list of servers gives it the address ${
        peerUrls.join(", ")
      }`,
      unblock:
        `if the others hold the quorum without it, ${
          inShell(`reconfig -remove ${id}`)
        }. The next apply retires the data on ` +
        `${change.node.name}, and it joins again under another id`,
      reason: { kind: "unsupported", what: "otherAddress", node: change.node.name, member: id },
    };
  }
  if (!joins(change) && change.case !== "remove") {
    return isStatic(o) ? staticForbids(o, nodes, change, seen) : undefined;
  }
  // Who is recorded already has an id.
  const comes = joins(change) && memberOn(seen, change.node.name) === undefined;
  if (comes && seen.state === "held" && derive("nextId", seen, o, nodes) === undefined) return noId(o, seen);
  // Each change of a static ensemble writes the list beside the ids: a bootstrap that was broken off may have left none.
  if (isStatic(o) && seen.state === "held" && !idsAreWritten(seen)) return noId(o, seen);
  if (isStatic(o)) return staticForbids(o, nodes, change, seen);
  const waits = change.case === "replace" ? behindAnotherJoin(change.node, seen) : undefined;
  if (waits !== undefined) return waits;
  const fixed = seen.members.find((m) => {
    const there = m.node === undefined ? undefined : seen.nodes[m.node]?.settings;
    // A server that a plan only expects has no id yet, and no zoo.cfg.
    return m.health === "healthy" && /^\d+$/.test(m.id) && there !== undefined &&
      !isTrue(there.reconfigEnabled);
  });
  return fixed === undefined ? nobodyMay(o, change, seen) : {
    rule: "S22",
    evidence:
      `${fixed.node} runs without reconfigEnabled=true, so the members of this ensemble cannot be changed while it runs`,
    unblock: `set membership: static, and Quorate changes the list in each zoo.cfg${
      wildcardIn(seen) !== undefined
        ? ""
        : `. Or ${
          withRestarts("set reconfigEnabled=true and standaloneEnabled=false in zoo.cfg", votersIn(seen))
        }`
    }`,
    remedies: [{ do: "set", key: "options.membership", value: "static" }],
    reason: { kind: "unsupported", what: "reconfigDisabled", node: fixed.node },
  };
}

/** S8: a replacement registers the new server first, even for a dead one, so it cannot begin while another server joins. */
function behindAnotherJoin({ name }: HostNode, seen: Observation): Refusal | undefined {
  const other = seen.members.find((m) => m.role === "learner" && m.node !== name);
  return other && {
    rule: "S8",
    evidence: `${name} has to wait: ${other.node ?? `server ${other.id}`} has joined and is not a voter yet`,
    unblock: "nothing to do: a later run promotes it or removes it",
    reason: { kind: "joinUnderWay", member: other.id, node: name },
    actionable: false,
  };
}

/** One server after the other would lose the others, until none of them finds a majority. */
function switchedAtOnce(
  { node, settings }: Extract<Change, { readonly case: "repairConfig" }>,
  seen: Observation,
): Refusal | undefined {
  const there = seen.nodes[node.name]?.settings;
  if (there === undefined) return undefined;
  const stranger = Object.keys(settings).some((key) => key.startsWith("quorum.auth."))
    ? cutOff(node.name, { ...there, ...settings }, seen, bySasl)
    : undefined;
  if (stranger !== undefined) {
    return {
      rule: "S22",
      evidence:
        `with these settings ${node.name} could not talk to ${stranger}: only one of them would use SASL`,
      unblock:
        "turn SASL on in three applies. In each apply, set the next of these to true: quorum.auth.enableSasl, " +
        "quorum.auth.learnerRequireSasl, quorum.auth.serverRequireSasl. Turn it off in the opposite order",
      reason: { kind: "unsupported", what: "saslAtOnce", node: node.name },
    };
  }
  if ((settings.sslQuorum ?? settings.portUnification) === undefined) return undefined;
  const silent = unseenVoter(node.name, seen);
  if (silent !== undefined) {
    const who = silent.node ?? `server ${silent.id}`;
    if (detailsOf(seen.nodes[who]).noConfig !== undefined) {
      return {
        rule: "S22",
        evidence: `zoo.cfg on ${who} is missing or has no dataDir, so it is unknown whether ${who} uses TLS`,
        unblock:
          `write zoo.cfg on ${who} by hand, with the settings that its server runs with, and apply again`,
        reason: { kind: "unsupported", what: "configLost", node: who },
      };
    }
    return {
      rule: "S24",
      evidence: `${who} cannot be asked whether it uses TLS, and all servers must switch together`,
      unblock: `bring ${who} back, or put its host under nodes:`,
      reason: { kind: "memberSilent", member: silent.id, node: silent.node },
    };
  }
  const other = cutOff(node.name, { ...there, ...settings }, seen);
  return other === undefined ? undefined : {
    rule: "S22",
    evidence:
      `with these settings ${node.name} could not talk to ${other}: one of them would use TLS, and the other would not`,
    unblock:
      'set both under options.settings, sslQuorum: "true" and portUnification: "false" (or "false" and "false", ' +
      "without TLS): Quorate then switches all servers over in rounds",
    reason: { kind: "unsupported", what: "tlsAtOnce", node: node.name },
    ...(settings.sslQuorum !== undefined && settings.portUnification === undefined
      ? { remedies: [{ do: "set", key: "options.settings.portUnification", value: "false" }] }
      : {}),
  };
}

/** Changes of the list, and of `/quorate`, are made through any healthy server. */
const goesThroughServers = (o: ZooKeeperOptions, change: Change, seen: Observation): boolean =>
  joins(change) || change.case === "remove" ||
  (change.case === "repairConfig" && (isStatic(o) || isUnnamed(seen)));

/** Nobody can log in to a server from its node: a change through it would stop half-way. One that leaves is not needed. */
function loggedOut(change: Change, seen: Observation): Refusal | undefined {
  const leaves = change.case === "remove" ? change.member.node : undefined;
  const out = Object.values(seen.nodes).filter((f) =>
    f.node !== leaves && detailsOf(f).loginError !== undefined
  );
  return out.length === 0 ? undefined : {
    rule: "S22",
    evidence: `Quorate cannot log in to ZooKeeper: ${
      out.map((f) => `${f.node} (${detailsOf(f).loginError})`).join(", ")
    }`,
    unblock: "correct that, and apply again; no server has to be restarted",
    reason: { kind: "unsupported", what: "noLogin", nodes: out.map((f) => f.node) },
  };
}

/** A server that the change may be made through has not at hand who may reconfigure: it would be refused half-way. */
function nobodyMay(o: ZooKeeperOptions, change: Change, seen: Observation): Refusal | undefined {
  const leaves = change.case === "remove" ? change.member.id : undefined;
  const through = voters(seen).filter((m) => m.health === "healthy" && m.id !== leaves)
    .flatMap((m) => m.node ?? [])
    .filter((name) => detailsOf(seen.nodes[name]).noSuperUser === true);
  if (through.length === 0) return undefined;
  const reason = { kind: "unsupported", what: "noSuperUser", nodes: through } as const;
  if (o.clientSasl !== undefined && o.auth === undefined) {
    return {
      rule: "S22",
      evidence: `the user that Quorate logs in as on ${
        through.join(", ")
      } (${o.clientSasl}) may not change the members`,
      unblock: giveRights(votersIn(seen)),
      reason,
    };
  }
  return {
    rule: "S22",
    evidence: `Quorate has no super user to change the members with on ${through.join(", ")}: ${
      o.auth === undefined
        ? "options.auth is not set, and Quorate has not created a super user on these servers"
        : `the file ${o.auth} (options.auth) does not exist or cannot be read`
    }`,
    unblock:
      "put `digest super:PASSWORD`, of the super user that the servers were started with (superDigest), into a " +
      `file of mode 600 on each host${o.auth === undefined ? ", and name it: options.auth" : `, ${o.auth}`}`,
    reason,
  };
}

/**
 * An ensemble that others built gets its name once, for good. Who reads another list of members, or is down, may be of
 * another ensemble, and its own data lie somewhere: so a name is given only where each voter was heard on its own host to
 * serve the same list (S2 has compared them), and nothing else is done before.
 */
function beforeItsName(change: Change, seen: Observation): Refusal | undefined {
  if (!isUnnamed(seen)) return undefined;
  const serves = (m: Member): boolean =>
    m.health === "healthy" && m.node !== undefined && seen.nodes[m.node]?.view?.identity?.memberId === m.id;
  const away = seen.members.filter((m) => m.role !== "observer" && !serves(m));
  const latches = change.case === "repairConfig" && change.latchOnly;
  if (latches && away.length === 0) return undefined;
  return {
    rule: "S22",
    evidence: "the ensemble has no name yet, and Quorate can name it only while all its voters serve" +
      (away.length === 0 ? "" : `; not seen to serve: ${away.map((m) => m.node ?? m.name).join(", ")}`),
    unblock: away.length === 0
      ? "set members: to the ensemble's current servers, and apply; then change the list"
      : "start ZooKeeper there, or remove that server from the ensemble by hand; then apply",
    reason: { kind: "unsupported", what: "unnamed", nodes: away.map((m) => m.node ?? m.name) },
    ...(away.length === 0
      ? { remedies: [{ do: "set", key: "members", value: voters(seen).flatMap((m) => m.node ?? []) }] }
      : {}),
  };
}

/** `/quorate` is not there, and never was; or a plan has not yet made it. */
export const isUnnamed = (seen: Observation): boolean =>
  Object.values(seen.nodes).some((f) => detailsOf(f).unnamed !== undefined);

const joins = (c: Change): c is Extract<Change, { readonly case: "add" | "replace" }> =>
  c.case === "add" || c.case === "replace";

const idsAreWritten = (seen: Observation): boolean =>
  Object.values(seen.nodes).some((f) => detailsOf(f).highest !== undefined);

/** One that joins needs an id that nobody ever had. */
function noId(o: ZooKeeperOptions, seen: Observation): Refusal {
  const written = idsAreWritten(seen);
  // In a static ensemble the list of servers follows.
  const more = `${isStatic(o) ? " followed by the rest of its old value" : ""}, where HIGHEST is`;
  const set = (verb: string, rest = more) => inShell(`${verb} /quorate "${seen.clusterId} HIGHEST"${rest}`);
  return {
    rule: "S22",
    evidence: written
      ? "all 255 server ids have been used, and a new server needs an unused one"
      : "/quorate does not say which server ids have been used, and Quorate needs that list to change members",
    unblock: written
      ? `make sure that no disk of a former server can come back; then, ${set("set")} the highest id in use`
      : `${set("create", ", where HIGHEST is")} the highest id that a server of this ensemble ever had`,
    reason: { kind: "unsupported", what: written ? "allIdsGiven" : "idsNotWritten" },
  };
}
