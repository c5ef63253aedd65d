/**
 * S6 and S24 for the restart of members that run with expired certificates.
 *
 * @module
 */
import type { Refusal } from "../../model/problems/refusal.ts";
import { NO_VISIBLE_QUORUM } from "../steps/effects.ts";
import type { RuleInput } from "../rule.ts";
import { forbidsJointRestart } from "./s06_joint_restart.ts";

/** Refuses to restart members one at a time without a quorum. Only a joint restart is possible then. */
export function forbidsExpiredRestart({ seen, jointly }: RuleInput): Refusal | undefined {
  if (jointly !== undefined) return forbidsJointRestart(seen, jointly);
  return seen.state === "held" ? undefined : NO_VISIBLE_QUORUM;
}
