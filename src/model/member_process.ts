/**
 * What the facts of a node say about its member's process.
 *
 * @module
 */
import type { NodeFacts } from "./node.ts";

/** systemd waits for its unit to be up: it loads its data, or looks for the others. */
export const isStarting = (f: NodeFacts): boolean => f.process === "yes" && f.unit.active === "activating";

/**
 * systemd starts it again and again: each time it ends, or takes longer than its unit allows. A start of ours gives it as long
 * as `policy.joinTimeout` says, and counts its restarts from 0: so this is true once for each start that fails.
 */
export const startsInVain = (f: NodeFacts): boolean => isStarting(f) && (f.unit.restarts ?? 0) > 0;

/** The unit has failed, or systemd keeps restarting it. */
export const hasFailed = (f: NodeFacts): boolean =>
  f.unit.active === "failed" || (f.process === "no" && f.unit.active === "activating") || startsInVain(f);

/** The process runs but does not respond, not even with "no leader". The process or its disk hangs. */
export const isMute = (f: NodeFacts | undefined): boolean =>
  f?.process === "yes" && f.view?.local === "unknown";

/** The member has an address that its host no longer has. */
export const hasMoved = (f: NodeFacts | undefined): boolean => f?.staleAddress !== undefined;

export const movedText = ({ node, staleAddress }: NodeFacts): string =>
  `the member on ${node} has the address ${staleAddress}, which its host no longer has`;

/** The error that suggests that the data on a node is damaged. */
export const damageError = (f: NodeFacts | undefined): string | undefined =>
  f?.data.state === "damaged" ? f.data.why : f?.activity?.damage ?? f?.activity?.crashLoop?.line;
