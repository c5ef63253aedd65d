/**
 * Which hosts an inventory lists, with which ids, and in which order.
 *
 * @module
 */
import { type InventoryFormat, type InventoryHost, inventoryText } from "../../model/network/inventory.ts";
import { type Member, memberText, neverStarted, type Target } from "../../model/facts/observation.ts";
import type { Service } from "../../playbook/contract/plugin.ts";

type Naming = Pick<Service, "installerIds">;

export const installerId = ({ installerIds }: Naming, member: Member): string =>
  installerIds?.of(member) ?? (member.name || member.id);

/**
 * The inventory of these members and of a `joining` node, or the reason why none can be written. Learners are left out,
 * because their join may be undone. The order is that of `nodes:`. The joining node comes last, because installers take
 * the CA from the first host, and would create a new one on a bare host.
 */
export function inventoryOf(
  { service, target, format }: { service: Naming; target: Target; format: InventoryFormat },
  members: readonly Member[],
  joining?: InventoryHost,
): ReturnType<typeof inventoryText> {
  const present = members.filter((member) => member.role !== "learner" && !neverStarted(member));
  const stranger = present.find((member) => member.node === undefined && member.role === "voter");
  if (stranger !== undefined) {
    return {
      flaw: `the member ${memberText(stranger)} is on no node of the config; add its host to \`nodes:\``,
    };
  }
  const hosts = target.nodes.filter(({ name }) => name !== joining?.node.name).flatMap((node) => {
    const member = present.find((member) => member.node === node.name);
    return member === undefined ? [] : [{ node, id: installerId(service, member) }];
  });
  return inventoryText(format, joining === undefined ? hosts : [...hosts, joining]);
}
