/**
 * Security settings that need the metadata log. A controller loads that log only once there is a leader, so these settings work until
 * all controllers have stopped, and then prevent the election.
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  type Asks,
  type HostNode,
  lastErrorOf,
  type Notice,
  type Objection,
  outputOf,
  type Problem,
} from "quorate";
import { overridesIn } from "../adopt/start.ts";
import { listIn } from "../broker/broker.ts";
import { answersIn } from "../check/answers.ts";
import { settingsIn } from "../check/settings.ts";
import { detailsOf } from "../details.ts";
import type { KafkaKraftOptions } from "../options.ts";
import { runningPeers } from "../settings/joiner.ts";
import type { PeersContext } from "../settings/like_peers.ts";
import { ERRORS } from "../wire/errors.ts";
import { protocolIn, scramIn } from "./security.ts";

type Settings = Readonly<Record<string, string>>;

interface ColdStartProblem extends Problem {
  /** Whether the controller has just rejected the node check with the error that this problem causes. */
  readonly isActive: boolean;
  readonly unblock: AdviceText;
}

/** `voters`: how many the quorum has, if that is known. A single voter elects itself, and needs no login for that. */
export function coldStartNotices(
  asks: Asks,
  settings: Settings,
  voters: number | undefined,
  options: KafkaKraftOptions,
): readonly Notice[] {
  const isAlone = (voters ?? listIn(settings["controller.quorum.voters"]).length) === 1;
  if (isAlone || !listIn(settings["process.roles"]).includes("controller")) return [];
  return [...scramProblems(asks, settings, options), ...authorizerProblems(asks, settings, options)].map(
    noticeOf,
  );
}

function noticeOf({ evidence, unblock, isActive }: ColdStartProblem): Notice {
  const common = { certainty: isActive ? "proven" : "probable", effect: { does: "restarts" } } as const;
  if (isActive) {
    return {
      code: "unit",
      ...common,
      text: evidence,
      cure: advise(unblock, "and", { restart: "the controller" }),
    };
  }
  const text =
    `after a stop of all controllers, the quorum cannot form again: ${evidence}. To fix it: ${unblock}`;
  return { code: "coldStart", ...common, text };
}

/** KAFKA-15513, seen on 4.4.0. `format --add-scram` does not help: the first leader writes those credentials. */
function scramProblems(
  asks: Asks,
  settings: Settings,
  options: KafkaKraftOptions,
): readonly ColdStartProblem[] {
  const mechanism = scramIn(settings, options);
  return mechanism === undefined ? [] : [{
    evidence:
      `the controllers log in to each other with ${mechanism}, but Kafka loads SCRAM credentials only ` +
      "once a quorum exists, so until then it rejects even the right password (KAFKA-15513)",
    unblock: advise(
      { use: "client certificates or PLAIN between the controllers" },
      { to: "use PLAIN", add: ["it", "sasl.enabled.mechanisms"], in: options.config },
      ",",
      { set: `listener.name.${options.listener.toLowerCase()}.plain.sasl.jaas.config` },
      ",",
      { set: "sasl.mechanism.controller.protocol=PLAIN" },
    ),
    isActive: lastErrorOf(asks.quorum)?.includes("(SASL_AUTHENTICATION_FAILED)") === true,
  }];
}

/**
 * Until it has loaded the ACLs, the authorizer throws AuthorizerNotReadyException for everyone except super
 * users, regardless of its other settings.
 */
function authorizerProblems(
  asks: Asks,
  settings: Settings,
  options: KafkaKraftOptions,
): readonly ColdStartProblem[] {
  const authorizerSettings = (asks.authorizer && settingsIn({ settings: asks.authorizer })) ?? {};
  const users = authorizerSettings["super.users"] ?? "";
  // `${…}` refers to a config provider, whose value Quorate cannot read.
  const isSetElsewhere = users.includes("${") || overridesIn(asks).has("super.users");
  if (!authorizerSettings["authorizer.class.name"]?.endsWith(".StandardAuthorizer") || isSetElsewhere) {
    return [];
  }
  const isActive = answersIn(asks.quorum).own?.error === ERRORS.UNKNOWN_SERVER_ERROR;
  const principal = principalOf(asks, protocolIn(settings, options));
  if (principal === undefined || isAmong(users, principal)) return [];

  const list = users === "" ? "super.users" : `super.users=${users}`;
  const finding = `the controllers reach each other as ${principal}, which is not in ${list}`;
  const add = advise({ add: [principal, "super.users"], in: `${options.config} (separated by ";")` });
  return [{
    evidence: `${finding}. Until a quorum exists, the authorizer admits only super users`,
    unblock: principal === ANONYMOUS
      ? advise(
        { give: [`the listener ${options.listener}`, "a login whose user is in super.users"] },
        "or",
        { do: add, which: "gives all rights to every client without a login" },
      )
      : add,
    isActive,
  }];
}

const isAmong = (users: string | undefined, principal: string | undefined): boolean =>
  users?.split(";").some((user) => user.trim() === principal) === true;

const ANONYMOUS = "User:ANONYMOUS";

/** The principal with which the node logs in. Undefined if a builder or mapping rules decide it. */
function principalOf({ user, authorizer }: Asks, protocol: string): string | undefined {
  const keys = Object.keys((authorizer && settingsIn({ settings: authorizer })) ?? {});
  if (keys.some((key) => key.endsWith("principal.builder.class"))) return undefined;
  if (protocol === "PLAINTEXT") return ANONYMOUS;
  const name = /^([ -~]+)\n$/.exec(outputOf(user) ?? "")?.[1];
  return name && `User:${name}`;
}

/** The principal of the node's certificate, if the node has an authorizer and no SASL. */
export const certificatePrincipal = (
  asks: Asks,
  settings: Settings,
  options: KafkaKraftOptions,
): string | undefined => protocolIn(settings, options) === "SSL" ? principalOf(asks, "SSL") : undefined;

/**
 * With a certificate for each host, ACLs can admit a new controller that the voters do not list as a super user. After a few
 * replacements, no majority would then accept each other at a cold start. A voter that does not list itself has a notice already.
 */
export function unlistedPrincipal(node: HostNode, { seen, options }: PeersContext): Objection | undefined {
  const { principal } = detailsOf(seen.nodes[node.name]);
  if (principal === undefined || isAmong(options.settings["super.users"], principal)) return undefined;
  const lacking = runningPeers(node, seen).filter((peer) => {
    const users = peer.running?.["super.users"]?.value;
    return peer.running?.["authorizer.class.name"]?.value.endsWith(".StandardAuthorizer") &&
      isAmong(users, detailsOf(peer).principal) && !isAmong(users, principal);
  }).map((peer) => peer.node).join(", ");
  return lacking === "" ? undefined : {
    rule: "S12",
    evidence: `${node.name} logs in as ${principal}, which is not in super.users on ${lacking}. ` +
      "After a stop of all controllers, only super users can take part in the election",
    unblock: advise({ add: [principal, "super.users"], on: "each controller" }, "andThen", {
      run: "quorate restart",
    }),
    reason: { kind: "unsupported", what: "listenerSecurity", node: node.name, setting: "super.users" },
    preconditions: [{ kind: "hostSetting", setting: "super.users" }],
  };
}
