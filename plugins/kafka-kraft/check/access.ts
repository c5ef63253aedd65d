/**
 * Reads whether a controller has no leader (S19), and what Quorate needs in order to query it.
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  type Asks,
  oneAtATime,
  outputOf,
  type ServiceView,
  type Tri,
} from "quorate";
import type { Unsupported } from "../details.ts";
import { ERRORS } from "../wire/errors.ts";
import type { Answers } from "./answers.ts";

/** The exit codes of a shell for a program that it cannot run. */
const NOT_EXECUTABLE = 126;
const NOT_FOUND = 127;

export function accessOf(
  asks: Asks,
  answers: Answers,
  unsupported: Unsupported | undefined,
): Pick<ServiceView, "leaderless" | "toQuery"> {
  const toQuery = accessAdvice(asks, answers, unsupported);
  return { leaderless: leaderlessOf(asks, answers), ...toQuery !== undefined && { toQuery } };
}

/**
 * Whether the controller has no leader. From Kafka 4.0 on, a follower that cannot win a pre-vote keeps naming
 * its last leader forever. That name does not count if the named controller denies that it leads, or accepts
 * no connection from the follower's host. A controller that does lead names itself, so it never counts as
 * leaderless.
 */
function leaderlessOf(asks: Asks, { own, first }: Answers): Tri {
  if (own === undefined || own.error !== 0) return "unknown";
  if (own.leader === undefined || first === ERRORS.NOT_LEADER_OR_FOLLOWER) return "yes";
  const namesItself = outputOf(asks.disk)?.includes(` ${own.leader}:`);
  const connection = outputOf(asks["leader-port"])?.trim();
  return !namesItself && connection && connection !== "open" ? "yes" : "no";
}

/** What an operator must do so that queries work. Undefined if the controller answers, is starting, or may hang. */
function accessAdvice(
  { quorum }: Asks,
  { own }: Answers,
  unsupported: Unsupported | undefined,
): AdviceText | undefined {
  if (quorum === undefined) return undefined;
  if (quorum.code === NOT_EXECUTABLE || quorum.code === NOT_FOUND) return advise({ install: "bash" });
  if (quorum.err.includes("python3")) return advise({ install: "python3" });
  if (unsupported?.what === "listenerSecurity" || unsupported?.what === "idleInterval") {
    return unsupported.unblock;
  }
  const hidesListener = unsupported?.what === "listener" || unsupported?.what === "unreadable";
  if (own !== undefined || !hidesListener) return undefined;
  // The rules cannot count the votes of controllers that Quorate cannot query.
  return advise(unsupported.unblock, unsupported.effect && { workOn: oneAtATime() });
}
