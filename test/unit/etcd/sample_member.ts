/** Samples: the member on n1, and a cluster with a quorum in which the test chooses the facts of n1. */
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { Member, Observation } from "../../../src/model/facts/observation.ts";
import { quorumOf } from "../../../src/model/quorum/quorum.ts";
import { unreached } from "../../../src/node/parse.ts";
import { voterOn } from "../members.ts";
import { n1 } from "../node/host.ts";

export const member: Member = voterOn("n1", {
  id: "a1",
  peerUrls: ["http://10.9.0.11:2380"],
  clientUrls: ["http://10.9.0.11:2379"],
  version: "3.5.30",
});

export const seeing = (facts: Partial<NodeFacts>): Observation => ({
  service: "metadata",
  at: 0,
  members: [],
  clusterId: "c1",
  state: "held",
  quorum: quorumOf(3, 3),
  nodes: { n1: { ...unreached(n1, { kind: "lost", detail: "" }), ...facts } },
  conflicts: [],
});
