/**
 * Wording that all advice shares if it stops or restarts a working member.
 *
 * @module
 */

import { oneAtATime, type Wishes } from "quorate";
/** For a service that has a config. */
export const ONE_AT_A_TIME = oneAtATime("quorate status");

/** etcdctl as an operator has to call it on the hosts. */
export const etcdctlIn = ({ toolsDir }: Wishes): string =>
  toolsDir === undefined ? "etcdctl" : `${toolsDir}/etcdctl`;
