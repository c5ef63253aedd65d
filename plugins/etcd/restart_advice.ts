/**
 * Wording that all advice shares if it stops or restarts a working member.
 *
 * @module
 */

/** For a service that has a config. */
export const ONE_AT_A_TIME =
  "one member at a time, and only while `quorate status` shows all others as healthy";

/** The same before `init --from` has written a config. */
export const ONE_AT_A_TIME_BY_HAND =
  "one member at a time, and only while `etcdctl endpoint health --cluster` shows all others as healthy";
