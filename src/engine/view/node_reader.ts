/**
 * Gives a plugin read access to the files of a node.
 *
 * @module
 */
import type { Fleet } from "../../model/io/fleet.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { preambleFor } from "../../node/shell.ts";
import type { NodeReader } from "../../playbook/contract/node_reader.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import { quote, renderCommand } from "../../playbook/dsl/render.ts";
import type { Clock } from "../clock.ts";

/** `timeoutMs` applies to each command, so that a slow link makes the reading slow, but not fail. */
export function nodeReader(
  fleet: Fleet,
  service: Service,
  node: HostNode,
  timeoutMs: number,
): NodeReader {
  const placed = placedOn(service, node);
  return async (command) => {
    const text = renderCommand(command, () => "");
    const script = `${preambleFor(text, placed, true)}\ndir=${quote(placed.dataDir)}\n${text}\n`;
    // An idle script has a channel of its own, so its output does not count against that of the checks.
    const reply = await fleet.run(node.name, script, { timeoutMs, isIdle: true });
    if (reply.kind === "timedOut") throw new Error(`reading the files on ${node.name} has timed out`);
    if (reply.kind !== "exited") throw new Error(`${node.name} does not answer`);
    if (reply.code === 0) return reply.stdout;
    const why = new TextDecoder().decode(reply.stderr).trim().split("\n").at(-1);
    throw new Error(why || `a command on ${node.name} has exited with ${reply.code}`);
  };
}

/** Begins no command after `deadline`, for reading that keeps a run from other work. */
export const readerUntil = (read: NodeReader, clock: Clock, deadline: number): NodeReader => (command) =>
  clock.now() < deadline ? read(command) : Promise.reject(new Error("reading the files has taken too long"));
