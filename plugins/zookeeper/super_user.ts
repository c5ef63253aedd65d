/**
 * Refuses a change of members if Quorate cannot log in, or has no user that may reconfigure the ensemble (S22).
 *
 * @module
 */
import { type Change, type Observation, type Refusal, voters } from "quorate";
import { giveRights } from "./manual_advice.ts";
import type { ZooKeeperOptions } from "./options.ts";
import { votersIn } from "./restart_advice.ts";
import { detailsOf } from "./details.ts";

/** Nobody can log in to a server from its node: a change through it would stop half-way. One that leaves is not needed. */
export function loggedOut(change: Change, seen: Observation): Refusal | undefined {
  const leaves = change.case === "remove" ? change.member.node : undefined;
  const out = Object.values(seen.nodes).filter((f) =>
    f.node !== leaves && detailsOf(f).loginError !== undefined
  );
  return out.length === 0 ? undefined : {
    rule: "S22",
    evidence: `Quorate cannot log in to ZooKeeper: ${
      out.map((f) => `${f.node} (${detailsOf(f).loginError})`).join(", ")
    }`,
    unblock: "fix the login error, and apply again; no server has to be restarted",
    reason: { kind: "unsupported", what: "noLogin", nodes: out.map((f) => f.node) },
    preconditions: [{ kind: "configured", key: "options.clientSasl" }],
  };
}

/** A server that the change may be made through has not at hand who may reconfigure: it would be refused half-way. */
export function nobodyMay(options: ZooKeeperOptions, change: Change, seen: Observation): Refusal | undefined {
  const leaves = change.case === "remove" ? change.member.id : undefined;
  const through = voters(seen).filter((m) => m.health === "healthy" && m.id !== leaves)
    .flatMap((m) => m.node ?? [])
    .filter((name) => detailsOf(seen.nodes[name]).noSuperUser === true);
  if (through.length === 0) return undefined;
  const reason = { kind: "unsupported", what: "noSuperUser", nodes: through } as const;
  if (options.clientSasl !== undefined && options.auth === undefined) {
    return {
      rule: "S22",
      evidence: `the user that Quorate logs in as on ${
        through.join(", ")
      } (${options.clientSasl}) is not allowed to change the members`,
      unblock: giveRights(votersIn(seen)),
      effect: { does: "restarts" },
      reason,
      preconditions: [{ kind: "hostSetting", setting: "superUser" }],
    };
  }
  return {
    rule: "S22",
    evidence: `Quorate has no super user to change the members with on ${through.join(", ")}: ${
      options.auth === undefined
        ? "options.auth is not set, and Quorate has not created a super user on these servers"
        : `the file ${options.auth} (options.auth) does not exist or cannot be read`
    }`,
    unblock:
      "put `digest super:PASSWORD`, with the password of the servers' super user (superDigest), into a " +
      `file of mode 600 on each host${
        options.auth === undefined ? ", and set options.auth to its path" : `, at ${options.auth}`
      }`,
    reason,
    preconditions: [{ kind: "configured", key: "options.auth" }],
  };
}
