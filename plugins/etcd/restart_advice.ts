/**
 * Shared wording for all advice that stops or restarts a working member.
 *
 * @module
 */

import { oneAtATime, type Wishes } from "quorate";
/** The advice to restart one member at a time, for a service that already has a config. */
export const ONE_AT_A_TIME = oneAtATime("quorate status");

/** etcdctl as an operator has to call it on the hosts. */
export const etcdctlIn = ({ toolsDir }: Wishes): string =>
  toolsDir === undefined ? "etcdctl" : `${toolsDir}/etcdctl`;
