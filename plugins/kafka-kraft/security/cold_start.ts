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
  lastErrorOf,
  type Notice,
  outputOf,
  type Problem,
} from "quorate";
import { overridesIn } from "../adopt/start.ts";
import { listIn } from "../broker/broker.ts";
import { answersIn } from "../check/answers.ts";
import { settingsIn } from "../check/settings.ts";
import type { KafkaKraftOptions } from "../options.ts";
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
  const common = { certainty: "probable", effect: { does: "restarts" } } as const;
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
  const hasBuilder = Object.keys(authorizerSettings).some((key) => key.endsWith("principal.builder.class"));
  const principal = hasBuilder ? undefined : principalOf(asks, protocolIn(settings, options));
  // If the principal is unknown, only a refused request shows the problem.
  if (principal === undefined && !isActive) return [];
  if (users.split(";").some((user) => user.trim() === principal)) return [];

  const list = users === "" ? "super.users" : `super.users=${users}`;
  const finding = principal === undefined
    ? `the controller refuses its own principal, which may be missing from ${list}`
    : `the controllers reach each other as ${principal}, which is not in ${list}`;
  const add = advise({
    add: [principal ?? "the principals of all controllers", "super.users"],
    in: `${options.config} (separated by ";")`,
  });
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

const ANONYMOUS = "User:ANONYMOUS";

/**
 * The principal with which the node logs in. Undefined for a certificate, because Kafka's mapping rules
 * decide its principal.
 */
function principalOf({ user }: Asks, protocol: string): string | undefined {
  if (protocol === "PLAINTEXT") return ANONYMOUS;
  const name = /^([ -~]+)\n$/.exec(outputOf(user) ?? "")?.[1];
  return name && `User:${name}`;
}
