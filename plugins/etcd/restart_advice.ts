/**
 * Wording that all advice shares if it stops or restarts a working member.
 *
 * @module
 */

import { oneAtATime } from "quorate";
/** For a service that has a config. */
export const ONE_AT_A_TIME = oneAtATime("quorate status");

/** The same before `init --from` has written a config. */
export const ONE_AT_A_TIME_BY_HAND = oneAtATime("etcdctl endpoint health --cluster");
