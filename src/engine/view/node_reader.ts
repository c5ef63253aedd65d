/**
 * Gives a plugin read access to the files of a node.
 *
 * @module
 */
import type { Fleet } from "../../model/fleet.ts";
import type { HostNode } from "../../model/node.ts";
import { preambleFor } from "../../node/shell.ts";
import type { NodeReader } from "../../playbook/contract/node_reader.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import { quote, renderCommand } from "../../playbook/dsl/render.ts";
import type { Clock } from "../clock.ts";

/** All commands of the reader together have `timeoutMs`. */
export function nodeReader(
  { fleet, clock }: { readonly fleet: Fleet; readonly clock: Clock },
  service: Service,
  node: HostNode,
  timeoutMs: number,
): NodeReader {
  const placed = placedOn(service, node);
  const deadline = clock.now() + timeoutMs;
  return async (command) => {
    const text = renderCommand(command, () => "");
    const script = `${preambleFor(text, placed, true)}\ndir=${quote(placed.dataDir)}\n${text}\n`;
    // An idle script has a channel of its own, so its output does not count against that of the checks.
    const reply = await fleet.run(node.name, script, { timeoutMs: deadline - clock.now(), isIdle: true });
    if (reply.kind === "timedOut") throw new Error(`reading the files on ${node.name} has timed out`);
    if (reply.kind !== "exited") throw new Error(`${node.name} does not answer`);
    if (reply.code === 0) return reply.stdout;
    const why = new TextDecoder().decode(reply.stderr).trim().split("\n").at(-1);
    throw new Error(why || `a command on ${node.name} has exited with ${reply.code}`);
  };
}
