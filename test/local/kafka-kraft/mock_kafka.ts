/** A listener on loopback that answers Kafka's frames, and a shell in which the plugin's functions can reach it. */
import type { Asked } from "quorate";
import { kafkaKraft } from "../../../plugins/kafka-kraft/mod.ts";
import { shellFor } from "../../../src/node/shell.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";

export interface MockKafka extends AsyncDisposable {
  readonly port: number;
  /** `HOST:PORT`. */
  readonly address: string;
  /** The requests received, in hex and without their size prefix. */
  readonly requests: readonly string[];
}

export const hexOf = (text: string): string => new TextEncoder().encode(text).toHex();
export const intOf = (bytes: number, value: number): string =>
  BigInt.asUintN(8 * bytes, BigInt(value)).toString(16).padStart(2 * bytes, "0");

/**
 * Starts a mock Kafka listener. `answer` returns the response in hex, or undefined to close the connection.
 */
export function mockKafka(
  answer: (request: string) => string | undefined,
  tls?: Deno.TlsCertifiedKeyPem,
): MockKafka {
  const at = { hostname: "127.0.0.1", port: 0 };
  const listener = tls === undefined ? Deno.listen(at) : Deno.listenTls({ ...at, ...tls });
  const requests: string[] = [];
  const served: Promise<void>[] = [];
  async function serve(connection: Deno.Conn): Promise<void> {
    const writer = connection.writable.getWriter();
    let pending = "";
    for await (const piece of connection.readable) {
      pending += piece.toHex();
      const end = 8 + 2 * parseInt(pending.slice(0, 8), 16);
      if (pending.length < Math.max(8, end)) continue;
      const request = pending.slice(8, end);
      pending = pending.slice(end);
      requests.push(request);
      const reply = answer(request);
      if (reply === undefined) return;
      await writer.write(Uint8Array.fromHex(intOf(4, reply.length / 2) + reply));
    }
  }
  const accepting = (async () => {
    // A client may close its connection at any time, as after a certificate that it rejects.
    for await (const connection of listener) served.push(serve(connection).catch(() => {}));
  })();
  const { port } = listener.addr;
  return {
    port,
    address: `127.0.0.1:${port}`,
    requests,
    async [Symbol.asyncDispose]() {
      listener.close();
      await accepting;
      await Promise.all(served);
    },
  };
}

/** Runs a command with the plugin's shell functions, as the caller's user. `config` is the node's properties file. */
export async function onNode(command: string, config = "/nonexistent"): Promise<Asked> {
  const { shell } = bound({ plugin: kafkaKraft, options: { config } }).service;
  const child = new Deno.Command("sh", {
    env: { PATH: "/usr/bin:/bin" },
    stdin: "piped",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  const script = `${shellFor(command, shell)}quorate_unit_user() { return 1; }\n${command}\n`;
  const [{ code, stdout, stderr }] = await Promise.all([
    child.output(),
    ReadableStream.from([new TextEncoder().encode(script)]).pipeTo(child.stdin),
  ]);
  return { code, out: new TextDecoder().decode(stdout), err: new TextDecoder().decode(stderr) };
}
