/**
 * Starts a pass when a member is frozen or inactive, or its host does not answer. One shell on each node reads a few
 * counters on request. A late answer does not close the connection: the host may only be slow, and a repair may be
 * using the same connection.
 *
 * @module
 */
import type { Clock, ServiceRun } from "../../engine/outside.ts";
import type { Dialog } from "../../model/io/fleet.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { preambleFor } from "../../node/shell.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import { quote } from "../../playbook/dsl/render.ts";
import pulseShell from "./pulse.sh" with { type: "text" };
import { AnswerTimes, Pulse, type Sign } from "./pulse.ts";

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
  readonly #answerTimes = new AnswerTimes();
  #isRunning = false;
  #shouldSearch = true;

  /** `onLate` is called before a host counts as silent, and starts no pass. */
  constructor(
    readonly runs: readonly ServiceRun[],
    readonly node: HostNode,
    readonly wake: (service: string, sign: Sign) => void,
    readonly onLate: (service: string) => void,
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
      const samples = (await this.#sample(dialog, clock, () => report((pulse) => pulse.missed(clock.now()))))
        ?.split(";");
      // Stop sampling if the connection is lost. The exit trigger reports that.
      if (samples === undefined) break;
      report((pulse, i) => pulse.sampled(clock.now(), samples[i] ?? ""));
      await clock.sleep(SAMPLE_MS, stop);
    }
    dialog.close();
  }

  /** Asks for one sample, and waits for it however long it takes. */
  async #sample(dialog: Dialog, clock: Clock, onSilent: () => void): Promise<string | undefined> {
    const isSearch = this.#shouldSearch;
    this.#shouldSearch = false;
    const silentMs = isSearch ? SILENT_MS.search : SILENT_MS.sample;
    const lateMs = Math.min(isSearch ? SILENT_MS.sample : this.#answerTimes.lateMs, silentMs);
    const askedAt = clock.now();
    let overdue = setTimeout(() => {
      if (!this.stop.aborted) this.runs.forEach(({ service }) => this.onLate(service.name));
      overdue = setTimeout(onSilent, silentMs - lateMs);
    }, lateMs);
    const answer = await dialog.ask(isSearch ? "search" : "");
    clearTimeout(overdue);
    if (!isSearch) this.#answerTimes.record(Math.min(clock.now() - askedAt, silentMs));
    return answer;
  }
}
