/**
 * Starts a pass when a member is frozen or inactive, or its host does not answer. One shell on each node reads a few
 * counters on request. A late answer does not close the connection: the host may only be slow, and a repair may be
 * using the same connection.
 *
 * @module
 */
import type { ServiceRun } from "../../engine/outside.ts";
import type { HostNode } from "../../model/node.ts";
import { preambleFor } from "../../node/shell.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import { quote } from "../../playbook/dsl/render.ts";
import pulseShell from "./pulse.sh" with { type: "text" };
import { Pulse, type Sign } from "./pulse.ts";

/**
 * The sampling interval. A symptom shows within three samples. Sampling faster would cost an idle host more than the
 * passes do.
 */
const SAMPLE_MS = 1_500;
/**
 * How long an answer may take before the host counts as silent. A sample starts no process, but a search for the
 * member's process queries the supervisor, and takes longer.
 */
const SILENT_MS = { sample: SAMPLE_MS, search: 2 * SAMPLE_MS } as const;

/** Defines the shell function `answer`. Given a non-empty request, it first searches for any missing member process. */
function pulseScript(services: readonly ServiceRun["service"][], node: HostNode): string {
  const searches = services.map((service, index) => {
    const placed = placedOn(service, node);
    const call = `quorate_pids ${[placed.process, placed.unit, placed.dataDir].map(quote).join(" ")}`;
    return `pulse_search_${index}() (\n${
      preambleFor(call, placed)
    }${call} | head -n 1\n)\npid${index}='' cpu${index}=''\n`;
  });
  const reads = services.map((_, index) =>
    `[ -z "$1" ] || [ -e "/proc/\${pid${index}:-none}" ] || ` +
    `{ pid${index}=$(pulse_search_${index} </dev/null); cpu${index}=$(pulse_cpu_file "$pid${index}"); }\n` +
    `pulse_read "$pid${index}" "$cpu${index}"\n`
  );
  return `exec 2>/dev/null\n${pulseShell}${searches.join("")}answer() {\n${reads.join("")}}\n`;
}

/** Samples the members of these services on one node. */
export class PulseTrigger {
  readonly #pulses: readonly Pulse[];
  #isRunning = false;
  #shouldSearch = true;

  constructor(
    readonly runs: readonly ServiceRun[],
    readonly node: HostNode,
    readonly wake: (service: string, sign: Sign) => void,
    readonly stop: AbortSignal,
  ) {
    this.#pulses = runs.map(() => new Pulse());
  }

  /** Called after a pass, which may have started a member or connected to the node again. */
  arm(): void {
    this.#shouldSearch = true;
    if (this.#isRunning) return;
    this.#isRunning = true;
    void this.#follow().finally(() => this.#isRunning = false);
  }

  async #follow(): Promise<void> {
    const { runs, node, stop } = this;
    if (runs[0] === undefined) return;
    const { fleet, clock } = runs[0].outside;
    const dialog = await fleet.converse?.(node.name, pulseScript(runs.map((run) => run.service), node));
    if (dialog === undefined) return;
    const report = (signOf: (pulse: Pulse, index: number) => Sign | undefined): void =>
      this.#pulses.forEach((pulse, index) => {
        const sign = signOf(pulse, index);
        const run = runs[index];
        if (sign !== undefined && run !== undefined && !stop.aborted) this.wake(run.service.name, sign);
      });
    while (!stop.aborted) {
      const answer = dialog.ask(this.#shouldSearch ? "search" : "");
      const silentMs = this.#shouldSearch ? SILENT_MS.search : SILENT_MS.sample;
      this.#shouldSearch = false;
      const overdue = setTimeout(() => report((pulse) => pulse.missed(clock.now())), silentMs);
      const samples = (await answer)?.split(";");
      clearTimeout(overdue);
      // Stop sampling if the connection is lost. The exit trigger reports that.
      if (samples === undefined) break;
      report((pulse, i) => pulse.sampled(clock.now(), samples[i] ?? ""));
      await clock.sleep(SAMPLE_MS, stop);
    }
    dialog.close();
  }
}
