/**
 * Replaces the wire between the management side of a lab and its hosts with delay.py. The hosts reach each other as before.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import type { Lab, Running } from "../../../test/hosts/mod.ts";
import { MGMT, placeOf } from "../../../test/hosts/place.ts";
import { sh, until } from "../../../test/hosts/process.ts";

/** The new device takes the name and the addresses of the old one. */
const REWIRE = `
  mac=$(ip netns exec $1 cat /sys/class/net/eth0/address)
  ip -n $1 link del eth0
  ip -n $1 link set near name eth0 address $mac
  ip -n $1 link set far netns $2
  ip -n $2 link set far master br0 up
  ip -n $1 addr add $3/24 dev eth0
  ip -n $1 link set eth0 up`;

/** A link with an adjustable delay. Its process ends with the lab. */
export class SlowLink {
  readonly #input = new TransformStream<Uint8Array<ArrayBuffer>>();
  readonly #writer = this.#input.writable.getWriter();
  readonly #running: Running;

  private constructor(lab: Lab) {
    const program = fileURLToPath(new URL("delay.py", import.meta.url));
    this.#running = lab.spawn(["/usr/bin/python3", program, "near", "far"], { stdin: this.#input.readable });
  }

  static async insert(lab: Lab): Promise<SlowLink> {
    const link = new SlowLink(lab);
    const place = placeOf(lab.name);
    await link.delay(0);
    await sh(REWIRE, [place.netns(MGMT), place.bridge, `${place.subnet}.1`]);
    return link;
  }

  /** Sets the round-trip time. */
  async delay(ms: number): Promise<void> {
    const from = this.#running.stdout().length;
    await this.#writer.write(new TextEncoder().encode(`${ms}\n`));
    await until("the delay is set", () => {
      if (this.#running.stderr() !== "") throw new Error(`Cannot delay the link: ${this.#running.stderr()}`);
      return this.#running.stdout().includes("delay", from);
    });
  }

  /** The number of sequential round trips that began between these times of day. */
  trips(from: number, to: number): number {
    return [...this.#running.stdout().matchAll(/^trip (\d+)$/gm)].filter(([, at]) =>
      Number(at) >= from && Number(at) < to
    )
      .length;
  }
}
