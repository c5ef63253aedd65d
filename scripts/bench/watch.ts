/**
 * A `quorate watch` that a benchmark has started: its events, and what it costs.
 *
 * @module
 */
import { type Lab, type Running, until } from "../../test/hosts/mod.ts";
import { within } from "../../test/hosts/process.ts";
import type { Event } from "../../src/model/runs/event.ts";
import { peakOf } from "./client.ts";

const LIMIT_MS = 300_000;

export class Watch implements AsyncDisposable {
  readonly #running: Running;
  readonly #events: Event[] = [];
  #read = 0;
  #hasExited = false;

  constructor(readonly lab: Lab, program: readonly string[], config: string, state: string) {
    this.#running = lab.spawn([...program, "watch", "-c", config, "--state", state, "-o", "json"]);
    void this.#running.exited.then(() => this.#hasExited = true);
  }

  get events(): readonly Event[] {
    const text = this.#running.stdout();
    const end = text.lastIndexOf("\n") + 1;
    for (const line of text.slice(this.#read, end).split("\n").slice(0, -1)) {
      this.#events.push(JSON.parse(line));
    }
    this.#read = end;
    return this.#events;
  }

  /** Its CPU time so far, with that of its children. */
  get cpuMs(): number {
    return Deno.readTextFileSync(`/proc/${this.#running.pid}/stat`).split(") ")[1]?.split(" ").slice(11, 15)
      .reduce((ms, ticks) => ms + 10 * Number(ticks), 0) ?? NaN;
  }

  get peakMb(): number {
    return peakOf(this.#running.pid) / 1024;
  }

  /**
   * Waits until the last pass of this service has left it in sync. With `changedSince`, it also waits for a change after
   * that many events.
   */
  async inSync(service: string, changedSince?: number): Promise<void> {
    const own = () => this.events.slice(changedSince).filter((event) => event.service === service);
    await until(`watch leaves ${service} in sync`, () => {
      if (this.#hasExited) throw new Error(`watch has exited: ${this.#running.stderr()}`);
      const events = own();
      const last = events.at(-1);
      return last?.event === "runEnded" && ["steady", "converged"].includes(last.outcome) &&
        (changedSince === undefined || events.some(({ event }) => event === "changeStarted"));
    }, LIMIT_MS).catch((error: Error) => {
      throw new Error([error.message, ...own().slice(-20).map((event) => JSON.stringify(event))].join("\n"));
    });
  }

  /** Waits until `watch` has begun to wait for the exit of the member on this host. */
  awaitsExit(host: string): Promise<void> {
    return this.lab.awaits(host, "pgrep -f '[t]ail --pid|[q]uorate-await-exit'");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#running.kill("SIGTERM");
    await within(this.#running.exited, 20_000);
    await this.#running[Symbol.asyncDispose]();
  }
}
