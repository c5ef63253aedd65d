/**
 * Without pre-vote, a member that is cut off keeps raising its term.
 *
 * @module
 */
import { inEffect } from "./effective.ts";
import { type EtcdSettings, isOn } from "./sources.ts";

export const PRE_VOTE = "ETCD_PRE_VOTE";

/** Pre-vote is the default since 3.5. */
export function lacksPreVote(version: string, settings: EtcdSettings = {}): boolean {
  const configured = inEffect(settings, PRE_VOTE);
  return configured === undefined ? /^3\.[0-4]\./.test(version) : !isOn(configured.value);
}
