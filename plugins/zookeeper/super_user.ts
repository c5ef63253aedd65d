/**
 * Refuses a change of members if Quorate cannot log in, or has no user that may reconfigure the ensemble (S22).
 *
 * @module
 */
import { advise, type Change, type NodeFacts, type Observation, type Refusal, voters } from "quorate";
import { giveRights } from "./manual_advice.ts";
import type { ZooKeeperOptions } from "./options.ts";
import { restartsByHand } from "./restart_advice.ts";
import { detailsOf } from "./details.ts";
import { skipsAcls } from "./settings/given.ts";

/** Whether the node's server checks permissions, and Quorate has no user there that may change the members. */
export const lacksSuperUser = (facts: NodeFacts | undefined): boolean =>
  detailsOf(facts).noSuperUser === true && !skipsAcls(facts);

/** Refuses a change while the login fails on a node, because it would stop halfway. A leaving server is not needed. */
export function failedLoginForbids(change: Change, seen: Observation): Refusal | undefined {
  const leaving = change.case === "remove" ? change.member.node : undefined;
  const failing = Object.values(seen.nodes).filter((facts) =>
    facts.node !== leaving && detailsOf(facts).loginError !== undefined
  );
  return failing.length === 0 ? undefined : {
    rule: "S22",
    evidence: `Quorate cannot log in to ZooKeeper: ${
      failing.map((f) => `${f.node} (${detailsOf(f).loginError})`).join(", ")
    }`,
    unblock: advise(
      { fix: "the login error" },
      "and",
      { again: "apply" },
      { note: "no server has to be restarted" },
    ),
    reason: { kind: "unsupported", what: "noLogin", nodes: failing.map((f) => f.node) },
    preconditions: [{ kind: "configured", key: "options.clientSasl" }],
  };
}

/** Refuses a change if a node that may run it has no credentials for a reconfiguration, because it would stop halfway. */
export function missingSuperUserForbids(
  options: ZooKeeperOptions,
  change: Change,
  seen: Observation,
): Refusal | undefined {
  const leaving = change.case === "remove" ? change.member.id : undefined;
  const withoutSuperUser = voters(seen).filter((m) => m.health === "healthy" && m.id !== leaving)
    .flatMap((m) => m.node ?? [])
    .filter((name) => lacksSuperUser(seen.nodes[name]));
  if (withoutSuperUser.length === 0) return undefined;
  const names = withoutSuperUser.join(", ");
  const reason = { kind: "unsupported", what: "noSuperUser", nodes: withoutSuperUser } as const;
  if (options.clientSasl !== undefined && options.auth === undefined) {
    return {
      rule: "S22",
      evidence:
        `the user that Quorate logs in as on ${names} (${options.clientSasl}) is not allowed to change the members`,
      unblock: giveRights(),
      effect: restartsByHand(),
      reason,
      preconditions: [{ kind: "hostSetting", setting: "superUser" }],
    };
  }
  const cause = options.auth === undefined
    ? "options.auth is not set, and Quorate has not created a super user on these servers"
    : `the file ${options.auth} (options.auth) does not exist or cannot be read`;

  return {
    rule: "S22",
    evidence: `Quorate has no super user to change the members with on ${names}: ${cause}`,
    unblock: advise(
      {
        add: [
          "`digest super:PASSWORD`, with the password of the servers' super user (superDigest),",
          options.auth === undefined ? "a file of mode 600" : `the file ${options.auth}, of mode 600,`,
        ],
        on: "each host",
      },
      "and",
      options.auth === undefined && { set: "options.auth to its path" },
    ),
    reason,
    preconditions: [{ kind: "configured", key: "options.auth" }],
  };
}
