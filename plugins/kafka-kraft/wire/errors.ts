/**
 * The error codes of Kafka's protocol that a node check can get. security/relay.py has those of a login.
 *
 * @module
 */

export const ERRORS = {
  UNKNOWN_SERVER_ERROR: -1,
  NOT_LEADER_OR_FOLLOWER: 6,
  REQUEST_TIMED_OUT: 7,
  CLUSTER_AUTHORIZATION_FAILED: 31,
  UNSUPPORTED_VERSION: 35,
  NOT_CONTROLLER: 41,
  INVALID_REQUEST: 42,
  INCONSISTENT_CLUSTER_ID: 104,
} as const;

/** The code with the name that Kafka's logs and documentation use. */
export function errorText(code: number): string {
  const [name] = Object.entries(ERRORS).find(([, knownCode]) => knownCode === code) ?? [];
  return name === undefined ? `error ${code}` : `error ${code} (${name})`;
}
