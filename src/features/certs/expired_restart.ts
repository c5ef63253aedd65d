/**
 * Finds the members that run with expired certificates, and builds the step that restarts them.
 *
 * If the voters with valid certificates can hold the quorum, members restart one at a time. An expired leader comes
 * first, because a restarted follower could not reconnect to it. Otherwise all expired members restart at once, which
 * needs a reachable majority with valid files on disk.
 *
 * @module
 */
import {
  type CertificateState,
  chooseExpiredRestarts,
  type Restarts,
} from "../../classify/repairs/expired_restart.ts";
import type { HostNode } from "../../model/facts/node.ts";
import type { Certificates } from "../../playbook/contract/capabilities/certificates.ts";
import { type Command, sh } from "../../playbook/dsl/command.ts";
import type { JointRestart } from "../../playbook/dsl/effect.ts";
import { type Step, step } from "../../playbook/dsl/step.ts";
import { flawOf, type Inventory, loadedUntil, runsExpired } from "./inventory.ts";
import { filesOn, type ManagedRun } from "./situation.ts";

/** Chooses the members to restart because of expired certificates. `inventories` covers only the nodes that are locked. */
export function expiredRestarts(
  input: Parameters<typeof chooseExpiredRestarts>[0],
  certificates: Certificates,
  inventories: readonly Inventory[],
): Restarts {
  const states = inventories.map((inventory): CertificateState => {
    const { node, running } = inventory;
    const facts = input.seen.nodes[node.name];
    // Use the earlier of the two clocks, so that a manager whose clock is ahead does not treat valid certificates as
    // expired.
    const nowMs = input.wallMs + Math.min(0, facts?.clockOffsetMs ?? 0);
    return {
      node,
      isRunning: running,
      isExpired: running && loadedUntil(certificates, inventory) <= nowMs,
      needsRestart: runsExpired(inventory, nowMs),
      isUsable: flawOf(certificates, inventory, input.wallMs) === undefined && facts?.hold === undefined,
    };
  });
  return chooseExpiredRestarts(input, states);
}

/** The step that restarts a member. With `jointly`, it restarts all of these members at the same time. */
export function restartStep(
  run: ManagedRun,
  nodes: readonly [HostNode, ...HostNode[]],
  jointly?: JointRestart,
): Step<"restart"> {
  const commandOn = (node: HostNode): Command => {
    const { own, files } = filesOn(run, node);
    return sh`${files} && { ( ${own.restart(node)} ) || certs_still_starting; } && certs_loaded`;
  };
  const [first, ...others] = nodes;
  const alongside = others.map((n) => ({ node: n.name, command: commandOn(n) }));
  return step("restart", { do: "run", command: commandOn(first), ...jointly && { alongside } }, {
    title: `restart the service on ${nodes.map((n) => n.name).join(",")}: it runs with expired certificates`,
    on: { on: "node", node: first.name },
    effect: { does: "restarts", node: first.name, elects: true, ...jointly && { jointly } },
    idempotent: true,
    timeoutMs: 120_000,
  });
}
