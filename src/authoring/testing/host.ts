/**
 * One host of a fake fleet, and its entry in the member list.
 *
 * @module
 */
import type { HostNode, Intent, Latch, RecordedMember } from "../../model/facts/node.ts";

export class FakeHostState {
  reached = true;
  running = false;
  fenced = false;
  enabled = false;
  started = false;
  data: string | undefined;
  latch: Latch | undefined;
  intent: Intent | undefined;

  constructor(readonly node: HostNode) {}
}

export const urlOf = (node: string): string => `fake://${node}`;
export const nodeOf = (member: RecordedMember): string => member.peerUrls[0]?.slice("fake://".length) ?? "";
