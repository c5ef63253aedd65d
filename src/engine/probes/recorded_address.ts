/**
 * Tests from the nodes of the config whether a member's port answers at its recorded address.
 *
 * @module
 */
import { endpointIn } from "../../model/network/endpoint.ts";
import type { Path } from "../../model/network/network.ts";
import type { HostNode, PossibleCopy } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { ServiceRun } from "../outside.ts";
import { resultsOf } from "./network_paths.ts";

/** The test runs from at most this many nodes: the node in question, and then healthy members or other desired nodes. */
const MOST_SOURCES = 3;

/**
 * Tests whether anything answers at `peerUrls`. `near` is the first node to test from, and must not have that address
 * itself. The result is `silent` if the URLs contain no usable endpoint.
 */
export async function testRecordedAddress(
  { service, target, outside }: ServiceRun,
  seen: Observation,
  near: HostNode,
  peerUrls: readonly string[],
): Promise<PossibleCopy["original"]> {
  const endpoints = peerUrls.flatMap((url) => endpointIn(url) ?? []);
  if (endpoints.length === 0) return "silent";
  const healthy = seen.members.flatMap(({ node, health }) => health === "healthy" ? node ?? [] : []);
  const sources = [...new Set([near.name, ...healthy, ...target.desired.map(({ name }) => name)])]
    .filter((name) => seen.nodes[name]?.reached).slice(0, MOST_SOURCES);
  const paths = sources.flatMap((from) =>
    endpoints.flatMap(({ host, ports }) =>
      ports.map((port): Path => ({
        from,
        to: near.name,
        address: host,
        port,
        use: "peer",
        configured: near.address,
      }))
    )
  );
  const tested = resultsOf(paths, await outside.checks.paths(service, { paths, joiners: [], listen: false }));
  if (tested.some(({ state }) => state === "open")) return "answers";
  return tested.some(({ state }) => state !== "unknown") ? "silent" : "untested";
}
