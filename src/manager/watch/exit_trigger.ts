/**
 * Starts a pass when the process of a member exits. One command on each member's node waits for that, so nothing is
 * installed there. A trigger proves nothing: the pass checks everything again. Each node also gets a `PulseTrigger`,
 * for faults without an exit.
 *
 * @module
 */
import type { ServiceRun } from "../../engine/outside.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { preambleFor } from "../../node/shell.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import { quote } from "../../playbook/dsl/render.ts";
import awaitExit from "./await_exit.sh" with { type: "text" };
import { PulseTrigger } from "./pulse_trigger.ts";

/** The waiting command ends after this time, so that it is not left behind for long if the manager dies. */
const WAIT_S = 300;

/** The script prints `exited` when the process exits, `none` if no process is running, and nothing after a timeout. */
function scriptFor({ service }: ServiceRun, node: HostNode): string {
  const placed = placedOn(service, node);
  const words = [placed.unit, placed.process, placed.dataDir].map(quote).join(" ");
  const call = `${awaitExit}await_exit ${words} ${WAIT_S}`;
  return `{\n${preambleFor(call, placed)}${call} || echo none\n} </dev/null 2>/dev/null | head -n 1\n`;
}

type Run = ServiceRun & { readonly configPath: string };

export class ExitTrigger {
  /** By service: each of its nodes, with the run. All services of a config share one `PulseTrigger` for each node. */
  readonly #places: ReadonlyMap<string, readonly { run: Run; node: HostNode; pulse: PulseTrigger }[]>;
  /** The keys (`SERVICE NODE`) of the commands that are waiting. */
  readonly #waiting = new Set<string>();
  /** The keys whose last command reported that the member had exited. */
  readonly #exited = new Set<string>();

  /**
   * `wake` starts a pass for a service. Its `source` is the node's name, followed by the symptom unless that is an
   * exit. Flapping is counted per source. `onLate` gets a node that is late with a sample, but not silent yet.
   */
  constructor(
    runs: readonly Run[],
    readonly wake: (service: string, source: string) => void,
    onLate: (service: string, node: string) => void,
    readonly stop: AbortSignal,
  ) {
    const placements = runs.flatMap((run) =>
      [...run.target.desired, ...run.target.spares ?? []].map((node) => ({ run, node }))
    );
    const byNode = Map.groupBy(placements, ({ run, node }) => `${run.configPath} ${node.name}`);
    const places = [...byNode.values()].flatMap((onNode) => {
      const node = onNode[0]?.node;
      if (node === undefined) return [];
      const onSymptom = (service: string, symptom: string): void => wake(service, `${node.name} ${symptom}`);
      const pulse = new PulseTrigger(
        onNode.map(({ run }) => run),
        node,
        onSymptom,
        (service) => onLate(service, node.name),
        stop,
      );
      return onNode.map((place) => ({ ...place, pulse }));
    });
    this.#places = Map.groupBy(places, ({ run }) => run.service.name);
  }

  /** Starts a waiting command on each node of this service that has none. An exit wakes only this service. */
  arm(service: string): void {
    for (const { run, node, pulse } of this.#places.get(service) ?? []) {
      pulse.arm();
      const key = `${service} ${node.name}`;
      if (this.#waiting.has(key)) continue;
      this.#waiting.add(key);
      void this.#await(key, run, node).finally(() => this.#waiting.delete(key));
    }
  }

  async #await(key: string, run: ServiceRun, node: HostNode): Promise<void> {
    const { fleet, clock } = run.outside;
    while (!this.stop.aborted) {
      const began = clock.now();
      const reply = await fleet.run(node.name, scriptFor(run, node), {
        timeoutMs: (WAIT_S + 30) * 1000,
        isIdle: true,
      });
      const answer = reply.kind === "exited" && reply.code === 0
        ? new TextDecoder().decode(reply.stdout).trim()
        : undefined;
      // Wait again after a timeout. An early empty answer means that the node cannot wait, for example because its
      // `tail` has no --pid.
      if (answer === "" && clock.now() - began > 1_000 * WAIT_S / 2) continue;
      // A lost connection may mean that the host has died. If no process was running, the next pass calls `arm` again.
      const mayHaveExited = reply.kind === "lost" || answer === "exited";
      // A member that was repaired may have exited again before this command began.
      const isStillDown = this.#exited.delete(key) && answer === "none";
      if (answer === "exited") this.#exited.add(key);
      if ((mayHaveExited || isStillDown) && !this.stop.aborted) this.wake(run.service.name, node.name);
      return;
    }
  }
}
