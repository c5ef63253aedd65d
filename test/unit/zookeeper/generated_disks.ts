/**
 * Generates the life of one server, with the files that it leaves and the transactions that were really committed.
 *
 * It leaves out the one damage that no reader can see: the last records of an epoch vanish without a trace, and a later epoch follows.
 *
 * @module
 */
import fc from "fast-check";
import { type Disk, log, record, snapshot, zeros, zxidOf } from "./data_files.ts";

export interface GeneratedDisk {
  readonly disk: Disk;
  readonly committed: readonly bigint[];
  /** Nothing has happened but writes, snapshots, power losses, refills and snapshots from a leader. */
  readonly isSound: boolean;
}

interface Entry {
  readonly zxid: bigint;
  bytes: Uint8Array;
  isIntact: boolean;
}

const entryOf = (zxid: bigint, data?: Uint8Array): Entry => ({
  zxid,
  bytes: record(zxid, data),
  isIntact: true,
});

function zero(entry: Entry): void {
  entry.bytes = zeros(entry.bytes.length);
  entry.isIntact = false;
}

class Server {
  readonly committed: bigint[] = [];
  readonly logs = new Map<bigint, Entry[]>();
  readonly snapshots = new Map<bigint, Uint8Array>([[0n, snapshot()]]);
  isSound = true;
  #epoch = 1;
  #counter = 0;
  #open: Entry[] | undefined;

  #commit(): bigint {
    const zxid = zxidOf(this.#epoch, ++this.#counter);
    this.committed.push(zxid);
    return zxid;
  }
  #append(entry: Entry): void {
    if (this.#open === undefined) this.logs.set(entry.zxid, this.#open = []);
    this.#open.push(entry);
  }
  #elect(): void {
    this.#epoch++;
    this.#counter = 0;
  }
  #takeSnapshot(): void {
    this.snapshots.set(this.committed.at(-1) ?? 0n, snapshot(this.committed));
  }
  /** The intact records of these logs that another intact record follows. */
  #inner(logs: readonly Entry[][]): readonly Entry[] {
    return logs.flatMap((entries) => entries.filter(({ isIntact }) => isIntact).slice(0, -1));
  }

  write(count: number): void {
    for (let written = 0; written < count; written++) this.#append(entryOf(this.#commit()));
  }
  /** The data of a znode has the record of a far later transaction. */
  writeLookalike(): void {
    this.#append(entryOf(this.#commit(), record(zxidOf(90, 9))));
  }
  roll(): void {
    this.#takeSnapshot();
    this.#open = undefined;
  }
  /** The power fails during a write that nobody has acknowledged. */
  tear(count: number): void {
    const entry = entryOf(zxidOf(this.#epoch, this.#counter + 1));
    this.#append({ ...entry, bytes: entry.bytes.subarray(0, count * 13), isIntact: false });
    this.#open = undefined;
    this.#elect();
  }
  /** The power fails after the disk has stored some such writes, but not the first. */
  strand(count: number): void {
    const entries = Array.from(
      { length: count + 1 },
      (_, at) => entryOf(zxidOf(this.#epoch, this.#counter + 1 + at)),
    );
    entries.slice(0, 1).forEach(zero);
    entries.forEach((entry) => this.#append(entry));
    this.#open = undefined;
    this.#elect();
    this.write(1);
  }
  /** A committed record is lost in a power failure, and the server fetches it and the later ones again. */
  refill(count: number): void {
    this.write(count + 2);
    const lost = this.#open?.slice(-count - 1) ?? [];
    lost.slice(0, 1).forEach(zero);
    this.#open = undefined;
    lost.forEach(({ zxid }) => this.#append(entryOf(zxid)));
  }
  /** The server misses transactions, gets the leader's snapshot, and continues its log. */
  catchUp(count: number): void {
    this.#commit();
    if (count % 2 === 0) this.#elect();
    if (count > 2) this.#commit();
    this.#takeSnapshot();
  }
  /** The log misses a transaction that the server has in memory. */
  skip(): void {
    this.#commit();
    this.write(1);
    this.isSound = false;
  }

  rot(choice: number): void {
    const inner = this.#inner([...this.logs.values()]);
    inner.slice(choice % inner.length).slice(0, 1).forEach(zero);
  }
  flip(choice: number): void {
    const inner = this.#inner([...this.logs.values()]);
    const entry = inner[choice % inner.length];
    if (entry !== undefined) entry.bytes = entry.bytes.with(-3, 0);
  }
  cutSnapshot(choice: number): void {
    const intact = [...this.snapshots].filter(([zxid, bytes]) =>
      zxid > 0n && bytes.at(-1) === 47 && bytes[40] !== 9
    );
    const [zxid, bytes] = intact.at(-1) ?? [];
    if (zxid === undefined || bytes === undefined) return;
    this.snapshots.set(zxid, choice % 2 === 0 ? bytes.subarray(0, -20) : bytes.with(40, 9));
  }
}

const EVENTS = [
  "write",
  "write",
  "writeLookalike",
  "roll",
  "tear",
  "strand",
  "refill",
  "catchUp",
  "skip",
] as const;
const DAMAGES = ["rot", "flip", "cutSnapshot", "cutSnapshot"] as const;

export const generatedDisks: fc.Arbitrary<GeneratedDisk> = fc.tuple(
  fc.array(fc.tuple(fc.constantFrom(...EVENTS), fc.integer({ min: 1, max: 4 })), {
    minLength: 1,
    maxLength: 10,
  }),
  fc.array(fc.tuple(fc.constantFrom(...DAMAGES), fc.nat(50)), { maxLength: 2 }),
).map(([events, damages]) => {
  const server = new Server();
  for (const [event, count] of events) server[event](count);
  for (const [damage, choice] of damages) server[damage](choice);
  const logs = [...server.logs].map(([zxid, entries]) => [
    `log.${zxid.toString(16)}`,
    log(...entries.map(({ bytes }) => bytes)),
  ]);
  const snapshots = [...server.snapshots].map(([zxid, bytes]) => [`snapshot.${zxid.toString(16)}`, bytes]);
  return {
    disk: Object.fromEntries([...logs, ...snapshots]),
    committed: server.committed,
    isSound: server.isSound && damages.length === 0,
  };
});
