/**
 * Runs the steps with which `quorate check --on` reserves a host, causes faults, and cleans up.
 *
 * @module
 */
import type { Happening } from "../../model/runs/event.ts";
import type { Fleet, SessionReply } from "../../model/io/fleet.ts";
import type { HostNode } from "../../model/facts/node.ts";
import type { Command } from "../../playbook/dsl/command.ts";
import { run as runCommand, step } from "../../playbook/dsl/step.ts";
import { node as onNode } from "../../playbook/dsl/where.ts";
import { viewOf } from "../view/view.ts";
import { nodeLocksOnly } from "../locks/lease.ts";
import { nodeLocks } from "../locks/node_locks.ts";
import type { ServiceRun } from "../outside.ts";
import { runChange } from "./change.ts";

/**
 * Takes the lock that `quorate check --on` holds from start to end. If a host is reserved but this lock is free, that
 * check was interrupted.
 */
export const lockForTests = (fleet: Fleet, node: string): Promise<SessionReply> =>
  fleet.lock(node, "/run/quorate/check.lock");

/** Runs one idempotent command under the lock of its node, and returns why it has failed. No signal interrupts it. */
export async function runTestStep(
  whole: ServiceRun,
  { id, node, command }: { readonly id: string; readonly node: HostNode; readonly command: Command },
  emit: (event: Happening) => void,
): Promise<string | undefined> {
  const run = { ...whole, target: { ...whole.target, nodes: [node], desired: [node] } };
  const view = viewOf(run);
  const locks = nodeLocks(run, [node.name]);
  const stop = new AbortController().signal;
  const only = step(`${id}:${node.name}`, runCommand(command), {
    on: onNode(node),
    effect: { does: "tests", node: node.name },
    idempotent: true,
    timeoutMs: 180_000,
  });
  try {
    await view.observe();
    const execution = { run, view, locks, lease: nodeLocksOnly(), emit, stop, deadlineAt: Infinity };
    const end = await runChange(execution, { case: "task", subject: `${id} ${node.name}` }, [only]);
    switch (end.kind) {
      case "done":
        return undefined;
      case "failed":
        return end.failure.output || end.failure.what;
      case "refused":
        return end.refusal.evidence;
      case "yielded":
        return `another run holds its lock: ${end.holder}`;
      default:
        return "the command was interrupted";
    }
  } finally {
    await locks.close();
  }
}
