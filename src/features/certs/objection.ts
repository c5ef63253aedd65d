/**
 * Asks whether TLS files may be written, for both the plan and the run.
 *
 * @module
 */

import { certificateChange } from "../../classify/repairs/expired_restart.ts";
import type { Input } from "../../classify/input.ts";
import { objectionsTo, pauseObjections, policyObjections } from "../../classify/objections.ts";
import { plain, type Refusal } from "../../model/problems/refusal.ts";
import type { Inventory } from "./inventory.ts";

/**
 * The objection to writing the TLS files. It does not check the cluster's identity, which the run does later, under its
 * locks.
 */
export function objectionToInstallation(
  input: Input,
  inventories: readonly Inventory[],
): Refusal | undefined {
  const onPath = { ...input, path: "certificates" } as const;
  const changes = inventories.map(({ node }) => certificateChange(input.seen, node, false));
  const [objection] = [
    ...pauseObjections(onPath),
    ...changes.flatMap((change) => [...objectionsTo(onPath, change), ...policyObjections(onPath, change)]),
  ];
  return objection && plain(objection);
}
