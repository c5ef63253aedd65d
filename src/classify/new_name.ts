/**
 * Gives an empty node another name if its member id is its name, and a disk with that id could return.
 *
 * @module
 */
import { tryKey } from "../model/change_key.ts";
import { firstName, generationOf, nextName } from "../model/member_name.ts";
import type { HostNode } from "../model/node.ts";
import type { Member } from "../model/observation.ts";
import { backoff, dueUnless, type Finding, type Input } from "./input.ts";
import { nodeObjection } from "./objections.ts";
import { memberOrNone, requestedTask } from "./requests.ts";

/** Undefined unless the node would join with the name of this member, or with an earlier one. */
export function findNewName(input: Input, node: HostNode, { id }: Member): Finding | undefined {
  const name = input.judge.renaming?.nameOn(node, input.seen);
  if (name === undefined || firstName(name) !== firstName(id)) return undefined;
  if (generationOf(name) > generationOf(id)) return undefined;
  return rename(
    input,
    node,
    nextName(id),
    `the former disk of ${id} could return, so its name is not reused`,
  );
}

/** `rebuild` keeps the member's name, which a reinstalled node no longer knows. */
export function findLostName(input: Input, node: HostNode, { id }: Member): Finding | undefined {
  const name = input.judge.renaming?.nameOn(node, input.seen);
  if (name === undefined || name === id || firstName(name) !== firstName(id)) return undefined;
  return rename(input, node, id, `its member is called ${id}`);
}

function rename(input: Input, node: HostNode, name: string, why: string): Finding {
  const change = requestedTask("rename", memberOrNone(input.seen, node), node, why, { do: "rename", name });
  const refusal = nodeObjection(node, input.seen.nodes[node.name], "start") ?? backoff(input, tryKey(change));
  return dueUnless(refusal, change);
}
