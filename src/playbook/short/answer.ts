/**
 * Reads the answer to `status`, and says why a question of the short form has failed.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { ServiceView } from "../../model/facts/node.ts";
import { lastErrorOf } from "../checks/answers.ts";
import type { Asked } from "../contract/plugin.ts";
import { isId } from "./identity.ts";
import type { BaseOptions, OnNode, RaftStatus, Spec } from "./spec.ts";
import { secondsFor } from "./timeouts.ts";

type On = OnNode<BaseOptions>;

/** Why a question has no answer, and what an operator has to do if the login was refused. */
type QuestionFailure = Pick<ServiceView, "trouble" | "toQuery" | "missingPathOption">;
export type StatusAnswer = { readonly status: RaftStatus } | { readonly failure: QuestionFailure };

/** The exit code of `timeout`. */
const TIMED_OUT = 124;
/** Truncates an error, because a client library may append the server's whole reply. */
const LONG_ERROR = /^(.{200}).+/;
const REFUSED_LOGIN =
  /(un|not )(authori[sz]ed|authenticated)|requires auth|auth\w* (has |is )?(failed|required)|access denied|forbidden|(error|status|code):? 40[13]\b/i;

const hasTimedOut = (asked: Asked | undefined): boolean =>
  asked?.code === "timedOut" || asked?.code === TIMED_OUT;

export const lacking = (field: keyof RaftStatus): string =>
  `\`parse\` of the plugin returned no valid \`${field}\``;

/** Describes a failed command. `name` is the plugin function that returned the command. */
export function failureOf(spec: Spec, name: string, asked: Asked | undefined, on: On): QuestionFailure {
  if (hasTimedOut(asked)) {
    const seconds = secondsFor("status", spec, on.options);
    return { trouble: `\`${name}\` of the plugin timed out after ${seconds} s (options.statusTimeout)` };
  }
  const error = lastErrorOf(asked)?.replace(LONG_ERROR, "$1…") ?? `exit code ${asked?.code ?? "unknown"}`;
  return {
    trouble: `\`${name}\` of the plugin failed: ${error}`,
    ...loginAdvice(spec, `${asked?.out}\n${asked?.err}`, on),
  };
}

function loginAdvice(spec: Spec, output: string, { options }: On): Omit<QuestionFailure, "trouble"> {
  const { refused = REFUSED_LOGIN, option } = spec.login ?? {};
  if (output.search(refused) === -1) return {};
  if (option === undefined) {
    return { toQuery: advise({ give: ["the plugin's commands", "a login that the service accepts"] }) };
  }
  if (option in options && Reflect.get(options, option) !== "") {
    return {
      toQuery: advise({ correct: "the login", in: `options.${option}`, which: "the service has refused" }),
    };
  }
  return {
    toQuery: advise({ set: `options.${option}, because the service requires a login` }),
    ...spec.options?.[option]?.kind === "path" && { missingPathOption: option },
  };
}

export function answerOf(spec: Spec, asked: Asked | undefined, on: On): StatusAnswer {
  if (asked?.code !== 0) return { failure: failureOf(spec, "status", asked, on) };
  try {
    const status = spec.parse(asked.out, on);
    return isId(status.memberId) ? { status } : { failure: { trouble: lacking("memberId") } };
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error);
    return {
      failure: { trouble: `\`parse\` of the plugin failed: ${message}`, ...loginAdvice(spec, message, on) },
    };
  }
}
