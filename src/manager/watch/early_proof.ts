/**
 * Asks the peers about a member as soon as its host is late with a sample. Their "no" takes a timeout, which then runs
 * while `watch` still waits for that sample. The pass that follows judges the report like any other (`peer_reports.ts`).
 *
 * @module
 */
import type { ServiceRun } from "../../engine/outside.ts";
import type { PeerQuery } from "../../engine/view/peer_reports.ts";
import { memberOn, type Observation, voters } from "../../model/facts/observation.ts";
import { peerReportsOf } from "../compose.ts";

/** The query that a check would send if `node` stayed silent. Undefined if no replacement could follow from it. */
export function queryAbout(
  { service, target }: Pick<ServiceRun, "service" | "target">,
  seen: Observation,
  node: string,
): PeerQuery | undefined {
  const member = memberOn(seen, node);
  if (target.spares === undefined || seen.state !== "held" || member === undefined) return undefined;
  const peers = voters(seen).filter((voter) => voter.id !== member.id && voter.health === "healthy");
  const from = target.nodes.filter(({ name }) => peers.some((peer) => peer.node === name));
  return { service, members: [member], from };
}

/** Begins that query. `seen` is the observation with which the last pass has ended. */
export function beginProof(run: ServiceRun, seen: Observation, node: string): void {
  const query = queryAbout(run, seen, node);
  if (query !== undefined) peerReportsOf(run.outside.fleet).anticipate(query);
}
