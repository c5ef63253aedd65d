/**
 * A client on the management side that says when a member serves, and fills a database. witness_main.ts is its program.
 *
 * @module
 */
import type { Lab, Running } from "../lab/mod.ts";
import { deno } from "./manager.ts";

const LIMIT_MS = 1_800_000;

type Service = "etcd" | "zookeeper";

/** It ends with the lab. */
export class Witness {
  readonly #input = new TransformStream<Uint8Array<ArrayBuffer>>();
  readonly #writer = this.#input.writable.getWriter();
  readonly #running: Running;
  #asked = 0;

  constructor(lab: Lab) {
    this.#running = lab.spawn(deno("witness_main.ts"), { stdin: this.#input.readable });
  }

  /** The time of day at which the member at this address serves a linearizable read as a voter. */
  serves(service: Service, address: string): Promise<number> {
    return this.#ask(`serves ${service} ${address}`);
  }

  /** Writes random values, which raise the size of the database from `from` to `to` megabytes. */
  async fill(service: Service, address: string, from: number, to: number): Promise<void> {
    await this.#ask(`fill ${service} ${address} ${from} ${to}`);
  }

  async #ask(line: string): Promise<number> {
    const id = this.#asked++;
    await this.#writer.write(new TextEncoder().encode(`${id} ${line}\n`));
    const [, time] = await this.#running.says(new RegExp(`^${id} (\\d+)\n`, "m"), LIMIT_MS);
    return Number(time);
  }
}
