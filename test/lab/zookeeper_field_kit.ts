/**
 * Faults that ZooKeeper operators have reported, reproduced on real hosts: edits of a transaction log, and a
 * client that writes continuously.
 *
 * @module
 */
import assert from "node:assert/strict";
import { adler32 } from "../unit/zookeeper/data_files.ts";
import { type Lab, SMALL_JVM } from "../hosts/mod.ts";
import { DATA } from "./zookeeper_kit.ts";

export const THREE = ["n1", "n2", "n3"];

/** Small logs. */
export const OPTIONS = {
  jvm: `-Xmx128m ${SMALL_JVM} -Dzookeeper.preAllocSize=64`,
};

/** The record of a log that contains `text`: checksum, length, transaction and end marker. */
function recordWith(log: Uint8Array, text: string): { readonly from: number; readonly to: number } {
  const view = new DataView(log.buffer);
  for (let from = 16, to; (to = from + 13 + view.getUint32(from + 8)) > from + 13; from = to) {
    if (new TextDecoder().decode(log.subarray(from, to)).includes(text)) return { from, to };
  }
  return assert.fail(`no transaction has ${text}`);
}

/** Edits of the transaction that contains a text. */
const edits = {
  /** A bit flips, and the checksum shows it. */
  flip: (record: Uint8Array): Uint8Array => record.with(-2, (record.at(-2) ?? 0) ^ 1),
  /** The transaction is missing, and nothing shows it. */
  drop: (): Uint8Array => new Uint8Array(0),
  /** A hole of zeros, which ZooKeeper takes for the end of the log. */
  zero: (record: Uint8Array): Uint8Array => new Uint8Array(record.length),
  /** `before` becomes `BEFORE`, with a correct checksum. */
  alter(record: Uint8Array): Uint8Array {
    const altered = record.slice();
    altered.set(new TextEncoder().encode("BEFORE"), String.fromCharCode(...record).indexOf("before"));
    new DataView(altered.buffer).setUint32(4, adler32(altered.subarray(12, -1)));
    return altered;
  },
} as const;

/** Edits the transaction that contains `text` in the log on this host. By default, it first stops the server. */
export async function editLog(
  lab: Lab,
  host: string,
  how: keyof typeof edits,
  text: string,
  dir = DATA,
  server: "stop" | "keepRunning" = "stop",
): Promise<void> {
  if (server === "stop") await lab.must(host, "systemctl stop zookeeper");
  const file = (await lab.must(host, `grep -la '${text}' ${dir}/version-2/log.*`)).trim();
  const log = Uint8Array.fromBase64((await lab.must(host, `base64 -w 0 ${file}`)).trim());
  const { from, to } = recordWith(log, text);
  const edited = edits[how](log.slice(from, to)).toBase64();
  await lab.must(
    host,
    `{ head -c ${from} ${file}; echo '${edited}' | base64 -d; tail -c +${
      to + 1
    } ${file}; } >/root/log; cat /root/log >${file}`,
  );
}

/** Starts the server of this host, and waits until it has failed. */
export async function startAndFail(lab: Lab, host: string): Promise<void> {
  await lab.must(host, "systemctl start zookeeper");
  await lab.awaits(host, "systemctl is-failed zookeeper", 60_000);
}

const int = (value: number): number[] => [value >>> 24, value >> 16 & 255, value >> 8 & 255, value & 255];
const string = (text: string): number[] => [...int(text.length), ...new TextEncoder().encode(text)];
const packet = (...bytes: readonly number[]): string =>
  [...int(bytes.length), ...bytes].map((byte) => `\\${byte.toString(8).padStart(3, "0")}`).join("");

/** A client on this host creates a few hundred znodes a second until the result is disposed. */
export async function writer(lab: Lab, host: string): Promise<AsyncDisposable> {
  const hello = packet(
    ...Array<number>(12).fill(0),
    ...int(30_000),
    ...int(0),
    ...int(0),
    ...string("\0".repeat(16)),
    0,
  );
  const acl = [...int(1), ...int(31), ...string("world"), ...string("anyone")];
  // The znodes are ephemeral and sequential.
  const create = packet(...int(1), ...int(1), ...string("/load"), ...string("x"), ...acl, ...int(3));
  await lab.must(
    host,
    `cat >/root/writer <<'END'
exec 3<>/dev/tcp/127.0.0.1/2181
cat <&3 >/dev/null &
printf '${hello}' >&3
while printf '${create}${create}${create}' >&3; do sleep 0.005; done
END
systemd-run -q --unit=writer bash /root/writer`,
  );
  return { [Symbol.asyncDispose]: async () => void await lab.on(host, "systemctl stop writer") };
}
