/**
 * Tests from the nodes of the config whether a member's port answers at its recorded address.
 *
 * @module
 */
import { endpointIn } from "../../model/endpoint.ts";
import type { Path } from "../../model/network.ts";
import type { HostNode, PossibleCopy } from "../../model/node.ts";
import type { Observation } from "../../model/observation.ts";
import type { ServiceRun } from "../outside.ts";
import { resultsOf } from "./network_paths.ts";

/** Three nodes include a healthy voter, if there is one, and a node beside the one in question. */
const MOST_SOURCES = 3;

/** `near` is a node of the config, whose own address the recorded one is not. A member without endpoints is `silent`. */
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
