/** Sample hosts and voters, for tests of pure decisions. */
import type { HostNode } from "../../src/model/facts/node.ts";
import type { Member } from "../../src/model/facts/observation.ts";

export const hostOf = (name: string): HostNode => ({ name, host: name, address: name, labels: {} });

export const voterOn = (name: string, more: Partial<Member> = {}): Member => ({
  id: `id-${name}`,
  name,
  node: name,
  role: "voter",
  peerUrls: [],
  clientUrls: [],
  leader: false,
  health: "healthy",
  caughtUp: "no",
  version: undefined,
  ...more,
});
