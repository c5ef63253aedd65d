/**
 * A client on the management side that reports when a member serves, and fills a database. witness_main.ts is its program.
 *
 * @module
 */
import type { Lab } from "../../test/hosts/mod.ts";
import { Session } from "../../test/drivers/session.ts";
import { deno } from "./manager.ts";

const LIMIT_MS = 1_800_000;

type Service = "etcd" | "zookeeper";

/** The client's process ends with the lab. */
export class Witness {
  readonly #session: Session;

  constructor(lab: Lab) {
    this.#session = new Session(lab.spawn.bind(lab), deno("witness_main.ts"), LIMIT_MS);
  }

  /** The time of day at which the member at this address serves a linearizable read as a voter. */
  async serves(service: Service, address: string): Promise<number> {
    return Number(await this.#session.ask("serves", service, address));
  }

  /** Writes random values, which raise the size of the database from `from` to `to` megabytes. */
  async fill(service: Service, address: string, from: number, to: number): Promise<void> {
    await this.#session.ask("fill", service, address, from, to);
  }
}
