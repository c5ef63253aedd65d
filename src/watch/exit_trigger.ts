/**
 * Wakes a pass when the process of a member exits. One command per node waits for that; nothing is installed there. A trigger
 * proves nothing: the pass checks everything again. Each node also gets a `PulseTrigger`, for faults without an exit.
 *
 * @module
 */
import type { ServiceRun } from "../engine/outside.ts";
import type { HostNode } from "../model/node.ts";
import { preambleFor } from "../node/shell.ts";
import { placedOn } from "../playbook/contract/placement.ts";
import { quote } from "../playbook/dsl/render.ts";
import awaitExit from "./await_exit.sh" with { type: "text" };
import { PulseTrigger } from "./pulse_trigger.ts";

/** The command ends after this time, so that none is left behind for long if the manager dies. */
const WAIT_S = 300;
/** The same if one of several services does not run, so that it is watched soon after its repair. */
const PARTLY_S = 15;

/** Prints `exited`, `none` if no process runs, or nothing after its time. */
function scriptFor(runs: readonly ServiceRun[], node: HostNode): string {
  const calls = runs.map(({ service }) => {
    const placed = placedOn(service, node);
    const call = `${awaitExit}await_exit ${
      [placed.unit, placed.process, placed.dataDir].map(quote).join(" ")
    } ${WAIT_S}`;
    return `${preambleFor(call, placed)}${call} && running=yes || missing=yes\n`;
  });
  return `{\nrunning='' missing=''\n${calls.join("")}[ -n "$running" ] || echo none\n` +
    `[ -z "$running" ] || [ -z "$missing" ] || { sleep ${PARTLY_S}; echo; } &\n} </dev/null 2>/dev/null | head -n 1\n`;
}

export class ExitTrigger {
  /** The config and the node of each command that waits. */
  readonly #waiting = new Set<string>();
  /** The same keys, where the last command ended because a member had exited. */
  readonly #exited = new Set<string>();
  readonly #pulses = new Map<string, PulseTrigger>();

  /** `source` is the node, followed by the sign if that is not an exit. Each source is judged separately for flapping. */
  constructor(readonly wake: (service: string, source: string) => void, readonly stop: AbortSignal) {}

  /** Waits on each node of these services that has no waiting command. */
  arm(runs: readonly (ServiceRun & { readonly configPath: string })[]): void {
    const all = runs.flatMap((run) =>
      [...run.target.desired, ...run.target.spares ?? []].map((node) => ({ run, node }))
    );
    for (const [key, here] of Map.groupBy(all, ({ run, node }) => `${run.configPath} ${node.name}`)) {
      const node = here[0]?.node;
      if (node === undefined) continue;
      const ofNode = here.map(({ run }) => run);
      const pulse = this.#pulses.get(key) ??
        new PulseTrigger(
          ofNode,
          node,
          (service, sign) => this.wake(service, `${node.name} ${sign}`),
          this.stop,
        );
      this.#pulses.set(key, pulse);
      pulse.arm();
      if (this.#waiting.has(key)) continue;
      this.#waiting.add(key);
      void this.#await(key, ofNode, node).finally(() => this.#waiting.delete(key));
    }
  }

  async #await(key: string, runs: readonly ServiceRun[], node: HostNode): Promise<void> {
    if (runs[0] === undefined) return;
    const { fleet, clock } = runs[0].outside;
    while (!this.stop.aborted) {
      const began = clock.now();
      const reply = await fleet.run(node.name, scriptFor(runs, node), {
        timeoutMs: (WAIT_S + 30) * 1000,
        isIdle: true,
      });
      const said = reply.kind === "exited" && reply.code === 0
        ? new TextDecoder().decode(reply.stdout).trim()
        : undefined;
      // An empty answer at once would mean that the node cannot wait, for example because its tail has no --pid.
      if (said === "" && clock.now() - began > 1_000 * (PARTLY_S - 1)) continue;
      // A connection that is lost may be a host that has died. Where nothing runs, the next pass arms this again.
      const happened = reply.kind === "lost" || said === "exited";
      // A member that was repaired may have exited again before this command began.
      const isStillDown = this.#exited.delete(key) && said === "none";
      if (said === "exited") this.#exited.add(key);
      if ((happened || isStillDown) && !this.stop.aborted) {
        runs.forEach(({ service }) => this.wake(service.name, node.name));
      }
      return;
    }
  }
}
